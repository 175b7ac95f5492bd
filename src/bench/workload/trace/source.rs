//! Recognises the format of a file: one of the traces, YCSB's properties, or neither.

use super::builder::Builder;
use super::lines::Lines;
use super::monitor;
use super::table::Columns;
use crate::workload::read::is_known_property;
use std::collections::BTreeSet;
use std::path::Path;

pub(super) enum Format {
    Monitor,
    Table(Columns),
}

impl Format {
    fn of(line: &[u8]) -> Option<Self> {
        if monitor::is_command(line) {
            Some(Self::Monitor)
        } else {
            Columns::of(line).map(Self::Table)
        }
    }
}

/// False only for YCSB's properties. A file that is neither is refused when it is read as a trace.
pub(super) fn is_trace(path: &Path) -> bool {
    let ending = path.extension().unwrap_or_default();
    let is_named_so =
        ["csv", "tsv", "gz", "zst", "xlsx"].iter().any(|known| ending.eq_ignore_ascii_case(known));
    let Ok(lines) = Lines::open(path) else { return is_named_so };
    let (mut count, mut names, mut is_continued) = (0, Vec::new(), false);
    for line in lines.first().map(<[u8]>::trim_ascii) {
        if is_continued || !matches!(line, [] | [b'#' | b'!', ..]) {
            if count < HEAD_LINES && Format::of(line).is_some() {
                return true;
            }
            count += usize::from(!is_continued);
            names.extend(property_name(line).filter(|_| !is_continued));
            is_continued = line.ends_with(b"\\");
        }
    }
    // The keys of a table without a header may look like one property, again and again.
    let is_varied = 10 * BTreeSet::from_iter(&names).len() >= names.len();
    let has_known = names.iter().any(|name| is_known_property(name));
    lines.is_packed || 2 * names.len() < count || !is_varied || is_named_so && !has_known
}

/// The name that `line` sets, if it is a known property or has the form `name=value`.
fn property_name(line: &[u8]) -> Option<&str> {
    let is_of_name = |byte: &&u8| byte.is_ascii_alphanumeric() || b"._-".contains(byte);
    let (name, rest) = line.split_at(line.iter().take_while(is_of_name).count());
    let name = str::from_utf8(name).ok()?;
    let is_parted = matches!(rest, [] | [b':' | b' ' | b'\t', ..]);
    (rest.trim_ascii().starts_with(b"=") || is_parted && is_known_property(name)).then_some(name)
}

/// The format of the file, and its lines from the one that shows it.
pub(super) fn open(path: &Path) -> Result<(Format, Lines), String> {
    let mut lines = Lines::open(path)?;
    // A remark may be the header, but counts only if no other line shows a format.
    let found = [false, true].into_iter().find_map(|is_remark| {
        let first = (0..HEAD_LINES).zip(lines.first());
        let mut first = first.filter(|(_, line)| line.starts_with(b"#") == is_remark);
        first.find_map(|(before, line)| Some((before, Format::of(line)?)))
    });
    let (before, format) = found.ok_or_else(|| unknown(&lines.head))?;
    (0..before).try_for_each(|_| lines.advance().map(drop))?;
    Ok((format, lines))
}

/// Passes the file's rows to `builder` until that is full, and returns the name of the format.
pub(super) fn read(path: &Path, builder: &mut Builder) -> Result<&'static str, String> {
    match open(path)? {
        (Format::Monitor, lines) => monitor::read(lines, builder),
        (Format::Table(columns), lines) => columns.read(lines, builder),
    }
}

/// The reason why a file with this `head` cannot be read.
fn unknown(head: &[u8]) -> String {
    let (name, unpack) = match head {
        [] => return "it is empty".to_owned(),
        [0xfd, b'7', b'z', b'X', b'Z', ..] => ("xz", "xz -dc"),
        [b'B', b'Z', b'h', ..] => ("bzip2", "bzip2 -dc"),
        [0x04, 0x22, 0x4d, 0x18, ..] => ("lz4", "lz4 -dc"),
        [b'P', b'K', 3, 4, ..] => ("zip (save a spreadsheet as CSV)", "unzip -p"),
        _ => return NEITHER.to_owned(),
    };
    format!("it is packed with {name}; unpack it into a pipe, as in --workload <({unpack} FILE)")
}

/// A title and remarks may stand above the header, within so many lines.
const HEAD_LINES: usize = 100;
const NEITHER: &str = "it is neither a trace nor a YCSB file. A trace needs a header with the \
    columns op, key and size, and may have time; Twitter's traces and the output of 'redis-cli \
    monitor' need none. A YCSB file needs lines such as recordcount=1000";
