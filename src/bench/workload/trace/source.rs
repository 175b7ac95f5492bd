//! Opens the file of a trace, unpacks it while it is read, and recognises its format.

use super::builder::Builder;
use super::monitor;
use super::table::Columns;
use crate::workload::read::is_property;
use distkv_store::system::text;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

struct Source {
    head: Vec<u8>,
    rest: Box<dyn Read>,
    is_packed: bool,
}

enum Format {
    Monitor,
    Table(Columns),
}

impl Source {
    fn open(path: &Path) -> io::Result<Self> {
        let mut file = BufReader::new(File::open(path)?);
        let (mut rest, is_packed): (Box<dyn Read>, _) = match file.fill_buf()? {
            [0x1f, 0x8b, ..] => (Box::new(flate2::bufread::MultiGzDecoder::new(file)), true),
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                let mut decoder = zstd::Decoder::with_buffer(file)?;
                // Files of `zstd --long` need this.
                decoder.window_log_max(31)?;
                (Box::new(decoder), true)
            }
            _ => (text::open_lines(path)?, false),
        };
        let mut head = Vec::new();
        rest.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        let head = head.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&head).to_vec();
        Ok(Self { head, rest, is_packed })
    }

    fn lines(&self) -> impl Iterator<Item = &[u8]> {
        self.head.split(|byte| *byte == b'\n').take(HEAD_LINES).map(<[u8]>::trim_ascii_end)
    }

    /// The format, and the number of lines before the first one that shows it.
    fn format(&self) -> Option<(u64, Format)> {
        (0..).zip(self.lines()).find_map(|(before, line)| match monitor::is_command(line) {
            true => Some((before, Format::Monitor)),
            false => Some((before, Format::Table(Columns::of(line)?))),
        })
    }
}

pub(super) fn is_trace(path: &Path) -> bool {
    let ending = path.extension().unwrap_or_default();
    let is_named_so =
        ["csv", "tsv", "gz", "zst", "xlsx"].iter().any(|known| ending.eq_ignore_ascii_case(known));
    let Ok(source) = Source::open(path) else { return is_named_so };
    let text = String::from_utf8_lossy(&source.head);
    let lines = || {
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with(['#', '!']))
    };
    let has_property =
        lines().filter_map(|line| line.split(['=', ':', ' ', '\t']).next()).any(is_property);
    let is_table = lines().filter(|line| line.contains([',', ';']) && !line.contains('=')).count()
        * 2
        > lines().count();
    source.is_packed || !has_property && (is_named_so || is_table || source.format().is_some())
}

/// Passes the file's rows to `builder` until that is full, and returns the name of the format.
pub(super) fn read(path: &Path, builder: &mut Builder) -> Result<&'static str, String> {
    let source = Source::open(path).map_err(unreadable)?;
    let (before, format) = source.format().ok_or(UNKNOWN)?;
    let mut lines = BufReader::with_capacity(1 << 18, Cursor::new(source.head).chain(source.rest));
    (0..before).try_for_each(|_| lines.skip_until(b'\n').map(drop)).map_err(unreadable)?;
    match format {
        Format::Monitor => monitor::read(lines, before, builder),
        Format::Table(columns) => columns.read(lines, before, builder),
    }
}

pub(super) fn unreadable(error: impl std::fmt::Display) -> String {
    format!("{error}; check that the file is complete")
}

/// A title and remarks may stand above the header, within these limits.
const HEAD_BYTES: u64 = 1 << 16;
const HEAD_LINES: usize = 100;
const UNKNOWN: &str = "the format is unknown. A CSV file needs a header with the columns op, key \
    and size, and may have time. Traces of Meta and Twitter and the output of 'redis-cli monitor' \
    work too, also with gzip or zstd";
