//! Reads text files in the encodings that common editors produce.
//!
//! UTF-8 and UTF-16 are accepted with or without a byte-order mark, which covers files saved by
//! Notepad, PowerShell and spreadsheets. Line endings are normalised to `\n`. Other encodings are
//! rejected, except in property files, which Java reads as Latin-1. Because text contains no NUL
//! characters, a zero byte in the first character identifies UTF-16 without a byte-order mark.

use super::quoting::abridged;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor};
use std::path::Path;

/// Reads a text file.
///
/// # Errors
/// Fails if the file cannot be read. An unsupported encoding causes [`io::ErrorKind::InvalidData`],
/// with a message that names the encoding to use.
pub fn read(path: &Path) -> io::Result<String> {
    let bytes = std::fs::read(path)?;
    decode(&bytes).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, NO_TEXT))
}

/// Reads a property file. Text that is neither UTF-8 nor UTF-16 is read as Latin-1.
///
/// # Errors
/// Fails if the file cannot be read, and with [`io::ErrorKind::InvalidData`] if it is not text.
pub fn read_properties(path: &Path) -> io::Result<String> {
    decode_properties(&std::fs::read(path)?)
}

/// Like [`read_properties`], for the bytes of a file.
#[doc(hidden)]
pub fn decode_properties(bytes: &[u8]) -> io::Result<String> {
    match decode(bytes) {
        Some(text) => Ok(text),
        None if bytes.contains(&0) => Err(io::Error::new(io::ErrorKind::InvalidData, NO_TEXT)),
        None => Ok(even_ends(bytes.iter().map(|b| char::from(*b)).collect())),
    }
}

/// Opens a possibly very large text file for reading line by line. Only UTF-8 is streamed; a file
/// in another encoding is loaded into memory.
///
/// # Errors
/// Fails in the same cases as [`read`].
pub fn open_lines(path: &Path) -> io::Result<Box<dyn BufRead>> {
    let mut lines = BufReader::with_capacity(1 << 20, File::open(path)?);
    let start = lines.fill_buf()?;
    let has_old_ends = start.contains(&b'\r') && !start.contains(&b'\n');
    if start.starts_with(&LITTLE)
        || start.starts_with(&BIG)
        || start.iter().take(2).any(|b| *b == 0)
        || has_old_ends
    {
        return Ok(Box::new(Cursor::new(read(path)?)));
    }
    if start.starts_with(&UTF8) {
        lines.consume(UTF8.len());
    }
    Ok(Box::new(lines))
}

/// Returns the last lines of a process's output file for use in an error message, or an empty
/// string if the file cannot be read.
#[must_use]
pub fn last_lines(output: &Path) -> String {
    let bytes = std::fs::read(output).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.trim_end().lines().collect();
    abridged(lines[lines.len().saturating_sub(LAST_LINES)..].join("\n"))
}

/// The decoded text; `None` if the bytes are not text.
fn decode(bytes: &[u8]) -> Option<String> {
    let words = |rest: &[u8], word: fn([u8; 2]) -> u16| {
        let (pairs, []) = rest.as_chunks::<2>() else { return None };
        String::from_utf16(&pairs.iter().map(|pair| word(*pair)).collect::<Vec<_>>()).ok()
    };
    let text = match bytes {
        [0xFF, 0xFE, rest @ ..] => words(rest, u16::from_le_bytes)?,
        [0xFE, 0xFF, rest @ ..] => words(rest, u16::from_be_bytes)?,
        [first, 0, ..] if *first != 0 => words(bytes, u16::from_le_bytes)?,
        [0, second, ..] if *second != 0 => words(bytes, u16::from_be_bytes)?,
        _ => {
            let rest = bytes.strip_prefix(&UTF8[..]).unwrap_or(bytes);
            std::str::from_utf8(rest).ok()?.to_owned()
        }
    };
    (!text.contains('\0')).then(|| even_ends(text))
}

fn even_ends(text: String) -> String {
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
}

const LAST_LINES: usize = 15;
const UTF8: [u8; 3] = [0xEF, 0xBB, 0xBF];
const LITTLE: [u8; 2] = [0xFF, 0xFE];
const BIG: [u8; 2] = [0xFE, 0xFF];
const NO_TEXT: &str = "it is neither UTF-8 nor UTF-16 text; save it as UTF-8";

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read as _;

    fn wide(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn one_text_is_read_however_it_was_saved() {
        let text = "Größe = 5\n# µ\n";
        let file = tempfile::NamedTempFile::new().unwrap();
        let marked = [&UTF8[..], text.as_bytes()].concat();
        let forms = [
            text.as_bytes().to_vec(),
            marked,
            text.replace('\n', "\r\n").into_bytes(),
            text.replace('\n', "\r").into_bytes(),
            wide(text, u16::to_le_bytes),
            wide(&text.replace('\n', "\r\n"), u16::to_be_bytes),
            wide(text, u16::to_le_bytes)[2..].to_vec(),
            wide(text, u16::to_be_bytes)[2..].to_vec(),
        ];
        for bytes in forms {
            std::fs::write(file.path(), &bytes).unwrap();
            assert_eq!(read(file.path()).unwrap(), text, "{bytes:?}");
            assert_eq!(read_properties(file.path()).unwrap(), text, "{bytes:?}");
            let mut streamed = String::new();
            open_lines(file.path()).unwrap().read_to_string(&mut streamed).unwrap();
            assert_eq!(streamed.replace("\r\n", "\n"), text, "{bytes:?}");
        }
    }

    #[test]
    fn latin_1_is_for_properties_alone() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), b"# Gr\xF6\xDFe\r\n").unwrap();
        assert_eq!(read_properties(file.path()).unwrap(), "# Größe\n");
        assert!(read(file.path()).unwrap_err().to_string().contains("save it as UTF-8"));
        for no_text in [&b"a=1\0\0\xFF"[..], b"\xFF\xFE\0\0a\0\0\0", b"\0\0\0a", b"a\0b"] {
            std::fs::write(file.path(), no_text).unwrap();
            assert!(read_properties(file.path()).is_err(), "{no_text:?}");
        }
    }
}
