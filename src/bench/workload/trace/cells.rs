//! Splits one line of a table into its cells. Unlike in other CSV files, no cell goes on in the next
//! line, because a stray quotation mark would then swallow rows.

use std::ops::Range;

/// As a delimiter, it stands for any run of blanks and tabs.
pub(super) const BLANKS: u8 = b' ';

/// The places of the cells in one line.
#[derive(Debug, Default)]
pub struct Cells(Vec<Range<usize>>);

impl Cells {
    /// Finds the cells of `line`. After an error, these are the ones before it.
    pub fn split(&mut self, line: &[u8], delimiter: u8) -> Result<(), &'static str> {
        let is_end = |byte: &u8| *byte == delimiter || delimiter == BLANKS && *byte == b'\t';
        let is_blank =
            |byte: &&u8| byte.is_ascii_whitespace() && (delimiter == BLANKS || !is_end(byte));
        self.0.clear();
        let mut at = 0;
        while at <= line.len() {
            at += line[at..].iter().take_while(is_blank).count();
            let start = at;
            if delimiter == BLANKS && at == line.len() {
                break;
            }
            // A doubled mark closes the quotation and opens it again.
            while line.get(at) == Some(&b'"') {
                let length = line[at + 1..].iter().position(|byte| *byte == b'"');
                at += 2 + length.ok_or("a quotation mark is not closed")?;
            }
            at += line[at..].iter().position(is_end).unwrap_or(line.len() - at);
            if self.0.len() == CELLS_MAX {
                return Err("it has more than 65536 cells");
            }
            self.0.push(start..at);
            at += 1;
        }
        Ok(())
    }

    /// The number of cells.
    pub const fn count(&self) -> usize {
        self.0.len()
    }

    /// The number of cells up to the last one that is not empty.
    pub fn filled(&self, line: &[u8]) -> usize {
        (0..self.count()).rfind(|at| !self.text(line, *at, *at).is_empty()).map_or(0, |at| at + 1)
    }

    /// The text from cell `first` to cell `last`, without quotation marks around it.
    pub fn text<'a>(&self, line: &'a [u8], first: usize, last: usize) -> &'a [u8] {
        let both = self.0.get(first).zip(self.0.get(last));
        match both.map_or(&[][..], |(first, last)| line[first.start..last.end].trim_ascii()) {
            [b'"', quoted @ .., b'"'] => quoted.trim_ascii(),
            plain => plain,
        }
    }

    /// The texts of all cells.
    pub fn iter<'a>(&self, line: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
        (0..self.count()).map(move |at| self.text(line, at, at))
    }
}

const CELLS_MAX: usize = 1 << 16;
