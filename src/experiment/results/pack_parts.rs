//! Divides the text of a pack into parts of whole results, which can be parsed independently. The
//! text of a whole pack is never in memory.

use super::files::PACK_BYTES_MAX;
use std::io::{self, Read};

/// The amount of text that is read at once.
const BLOCK_BYTES: usize = 1 << 20;

/// An iterator over the parts, which ends after its first error.
pub(super) struct PackParts<R> {
    input: R,
    /// The text behind the last part.
    rest: Vec<u8>,
    read_bytes: u64,
    has_ended: bool,
}

impl<R: Read> PackParts<R> {
    pub(super) const fn new(input: R) -> Self {
        Self { input, rest: Vec::new(), read_bytes: 0, has_ended: false }
    }

    fn read_part(&mut self) -> io::Result<Vec<u8>> {
        let mut part = std::mem::take(&mut self.rest);
        loop {
            let start = part.len();
            part.reserve(BLOCK_BYTES);
            let count = self.input.by_ref().take(BLOCK_BYTES as u64).read_to_end(&mut part)?;
            self.read_bytes += count as u64;
            if self.read_bytes > PACK_BYTES_MAX {
                return Err(io::Error::other(format!("larger than {PACK_BYTES_MAX} bytes")));
            }
            // No text has a NUL, so the reader of this part will refuse the pack.
            if count < BLOCK_BYTES || part[start..].contains(&0) {
                self.has_ended = true;
                break;
            }
            if let Some(boundary) = last_boundary(&part[start..]) {
                self.rest = part.split_off(start + boundary);
                break;
            }
        }
        Ok(part)
    }
}

impl<R: Read> Iterator for PackParts<R> {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        let part = self.read_part();
        self.has_ended |= part.is_err();
        Some(part)
    }
}

/// The place in `text` at which the last result begins that follows another one. No string in JSON
/// has a line break, and within one value a comma would stand between the two braces.
fn last_boundary(text: &[u8]) -> Option<usize> {
    let start = text.windows(3).rposition(|bytes| bytes == b"}\n{" || bytes == b"\n}{")?;
    Some(start + 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_end_between_results_in_both_forms_of_a_pack() {
        let filler = "}{".repeat(100_000);
        for result in
            [format!("{{\"a\": \"{filler}\"}}\n"), format!("{{\n  \"a\": \"{filler}\"\n}}")]
        {
            let whole = result.repeat(20);
            let parts: Vec<Vec<u8>> =
                PackParts::new(whole.as_bytes()).map(Result::unwrap).collect();
            assert!(parts.len() > 2);
            assert!(parts.iter().all(|part| part.len() % result.len() == 0));
            assert_eq!(parts.concat(), whole.as_bytes());
        }
    }
}
