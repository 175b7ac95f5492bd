//! The lines of a trace's file. It is unpacked and decoded while it is read, so that no more than one
//! line is in memory.

use crate::workload::pipe;
use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

pub(super) struct Lines {
    /// The beginning of the text, which shows its format.
    pub head: Vec<u8>,
    pub is_packed: bool,
    /// The number of the last line that was read.
    pub number: u64,
    /// False if the file ended within that line.
    pub is_whole: bool,
    input: BufReader<Box<dyn Read>>,
    end: u8,
    text: Vec<u8>,
}

impl Lines {
    pub fn open(path: &Path) -> Result<Self, String> {
        Self::of(pipe::open(path).map_err(|error| error.to_string())?).map_err(unreadable)
    }

    fn of(file: Box<dyn Read>) -> io::Result<Self> {
        let (magic, file) = peek(file, 4)?;
        let (input, is_packed): (Box<dyn Read>, _) = match magic[..] {
            [0x1f, 0x8b, ..] => (Box::new(flate2::read::MultiGzDecoder::new(file)), true),
            [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18] => {
                let mut decoder = zstd::Decoder::new(file)?;
                // Files of `zstd --long` need this.
                decoder.window_log_max(31)?;
                (Box::new(decoder), true)
            }
            _ => (file, false),
        };
        let (mark, mut input) = peek(input, 2)?;
        let unit: Option<fn([u8; 2]) -> u16> = match mark[..] {
            [0xff, 0xfe] | [1..=255, 0] => Some(u16::from_le_bytes),
            [0xfe, 0xff] | [0, 1..=255] => Some(u16::from_be_bytes),
            _ => None,
        };
        if let Some(unit) = unit {
            input = Box::new(Utf16 { input, unit, decoded: VecDeque::new() });
        }
        let (mut head, mut input) = peek(input, HEAD_BYTES)?;
        if head.starts_with(MARK) {
            head.drain(..MARK.len());
            input.read_exact(&mut [0; MARK.len()])?;
        }
        let end = if head.contains(&b'\r') && !head.contains(&b'\n') { b'\r' } else { b'\n' };
        let input = BufReader::with_capacity(1 << 18, input);
        Ok(Self { head, is_packed, number: 0, is_whole: true, input, end, text: Vec::new() })
    }

    /// The lines of the head, of which the last one may be cut off.
    pub fn first(&self) -> impl Iterator<Item = &[u8]> {
        self.head.split(|byte| *byte == self.end).map(<[u8]>::trim_ascii_end)
    }

    /// Moves to the next line. False at the end of the file.
    pub fn advance(&mut self) -> Result<bool, String> {
        self.text.clear();
        let mut limited = self.input.by_ref().take(LINE_BYTES_MAX + 1);
        let count = limited.read_until(self.end, &mut self.text).map_err(unreadable)? as u64;
        self.number += 1;
        self.is_whole = self.text.pop_if(|last| *last == self.end).is_some();
        if count > LINE_BYTES_MAX && !self.is_whole {
            return Err(self.refused("it is longer than the limit of 300 MB"));
        }
        Ok(count > 0)
    }

    pub fn text(&self) -> &[u8] {
        &self.text
    }

    /// The error for the present line.
    pub fn refused(&self, why: &str) -> String {
        format!("line {}: {why}; correct or remove the line", self.number)
    }
}

/// The first bytes of `input`, and a reader that begins with them again.
fn peek(mut input: Box<dyn Read>, count: u64) -> io::Result<(Vec<u8>, Box<dyn Read>)> {
    let mut first = Vec::new();
    input.by_ref().take(count).read_to_end(&mut first)?;
    Ok((first.clone(), Box::new(Cursor::new(first).chain(input))))
}

/// Reads UTF-16 as UTF-8.
struct Utf16 {
    input: Box<dyn Read>,
    unit: fn([u8; 2]) -> u16,
    decoded: VecDeque<u8>,
}

impl Read for Utf16 {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.decoded.is_empty() {
            let mut bytes = Vec::new();
            self.input.by_ref().take(HEAD_BYTES).read_to_end(&mut bytes)?;
            // The two units of one character stay together.
            if bytes.last_chunk().is_some_and(|last| (self.unit)(*last) & 0xfc00 == 0xd800) {
                self.input.by_ref().take(2).read_to_end(&mut bytes)?;
            }
            let units = Vec::from_iter(bytes.as_chunks().0.iter().copied().map(self.unit));
            self.decoded = String::from_utf16_lossy(&units).into_bytes().into();
        }
        self.decoded.read(buffer)
    }
}

fn unreadable(error: io::Error) -> String {
    if error.kind() == io::ErrorKind::NotSeekable {
        return error.to_string();
    }
    format!("{error}; check that the file is complete")
}

const MARK: &[u8] = "\u{feff}".as_bytes();
const HEAD_BYTES: u64 = 1 << 16;
/// A capture of Redis may write each byte of the largest value as four.
const LINE_BYTES_MAX: u64 = 300_000_000;
const _: () = assert!(LINE_BYTES_MAX > 4 * crate::workload::VALUE_BYTES_MAX);
