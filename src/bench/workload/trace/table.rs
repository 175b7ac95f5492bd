//! Traces in columns: CSV files with a header, such as Meta's, and Twitter's, which have none.

use super::Action;
use super::builder::{Builder, Row};
use super::source::unreadable;
use crate::units;
use csv::{ByteRecord, ReaderBuilder, Terminator};
use std::io::Read;
use std::time::UNIX_EPOCH;
use xxhash_rust::xxh3::xxh3_128;

/// The places of the columns.
#[derive(Clone, Copy)]
pub(super) struct Columns {
    delimiter: u8,
    has_header: bool,
    op: usize,
    key: usize,
    size: usize,
    key_size: Option<usize>,
    count: Option<usize>,
    /// The column of times, and the seconds of its unit if its name has one.
    time: Option<(usize, Option<f64>)>,
}

const TWITTER: Columns = Columns {
    delimiter: b',',
    has_header: false,
    op: 5,
    key: 1,
    size: 3,
    key_size: Some(2),
    count: None,
    time: Some((0, None)),
};
const TWITTER_COLUMNS: usize = 7;

impl Columns {
    /// The columns, if `line` is a header or a row of Twitter's.
    pub fn of(line: &[u8]) -> Option<Self> {
        b",;\t|".iter().find_map(|delimiter| {
            let mut reader = reader(*delimiter).from_reader(line);
            let record = reader.byte_records().next()?.ok()?;
            let twitter = Self { delimiter: *delimiter, ..TWITTER };
            let is_twitter = record.len() >= TWITTER_COLUMNS
                && twitter
                    .row(&record, &mut Vec::new(), true)
                    .is_ok_and(|row| row.action.is_some());
            Self::named(&record, *delimiter).or(is_twitter.then_some(twitter))
        })
    }

    fn named(header: &ByteRecord, delimiter: u8) -> Option<Self> {
        let letters = |name: &[u8]| {
            String::from_iter(
                name.iter()
                    .filter(|c| c.is_ascii_alphabetic())
                    .map(|c| char::from(c.to_ascii_lowercase())),
            )
        };
        let names = Vec::from_iter(header.iter().map(letters));
        let find =
            |known: &[&str]| known.iter().find_map(|one| names.iter().position(|name| name == one));
        let units = [
            ("", None),
            ("s", Some(1.0)),
            ("ms", Some(1e-3)),
            ("us", Some(1e-6)),
            ("ns", Some(1e-9)),
        ];
        let time = |stem: &str| {
            units.iter().find_map(|(end, unit)| Some((find(&[&format!("{stem}{end}")])?, *unit)))
        };
        Some(Self {
            delimiter,
            has_header: true,
            op: find(&["op", "operation", "opname", "command", "cmd"])?,
            key: find(&["key", "blockid"])?,
            size: find(&["size", "valuesize", "iosize", "bytes", "sizebytes", "valuebytes"])?,
            key_size: find(&["keysize", "blockidsize"]),
            count: find(&["opcount"]),
            time: ["time", "optime", "timestamp", "seconds", "ts"].into_iter().find_map(time),
        })
    }

    /// Reads the rows of `input`, above which the file has so many lines, and names the format.
    pub fn read(
        &self,
        input: impl Read,
        before: u64,
        builder: &mut Builder,
    ) -> Result<&'static str, String> {
        if builder.needs_times() && self.time.is_none() {
            return Err("it has no column 'time'; replay it without a speed".to_owned());
        }
        let mut reader = reader(self.delimiter).from_reader(input.chain(&b"\n"[..]));
        let (mut record, mut name) = (ByteRecord::new(), Vec::new());
        while !builder.is_full() && reader.read_byte_record(&mut record).map_err(unreadable)? {
            let line = before + reader.position().line() - 1;
            let text = record.as_slice().trim_ascii();
            if record.as_slice().ends_with(b"\n") {
                let line = before + record.position().map_or(0, csv::Position::line);
                return Err(format!("line {line}: a quotation mark is not closed"));
            }
            match self.row(&record, &mut name, builder.needs_times()) {
                Ok(row) => builder.push(&Row { line, ..row }),
                // Files that were joined have several headers.
                Err(_)
                    if text.is_empty()
                        || text[0] == b'#'
                        || Self::named(&record, self.delimiter).is_some() => {}
                Err(why) => return Err(format!("line {line}: {why}; correct or remove the line")),
            }
        }
        Ok(if self.has_header { "a table with a header" } else { "Twitter's format" })
    }

    fn row<'a>(
        &self,
        record: &ByteRecord,
        name: &'a mut Vec<u8>,
        needs_time: bool,
    ) -> Result<Row<'a>, &'static str> {
        // Twitter's keys may contain commas, without quotation marks.
        let commas = if self.has_header {
            0
        } else {
            let filled = record.iter().rposition(|field| !field.trim_ascii().is_empty());
            filled.map_or(0, |last| (last + 1).saturating_sub(TWITTER_COLUMNS))
        };
        let field = |at: usize| {
            record.get(at + if at > self.key { commas } else { 0 }).unwrap_or_default().trim_ascii()
        };
        let optional = |at: Option<usize>, why| {
            at.map(field)
                .filter(|text| !text.is_empty())
                .map(|text| whole(text).ok_or(why))
                .transpose()
        };
        name.clear();
        // Meta's block traces append a detail to the name.
        name.extend(field(self.op).iter().take_while(|c| **c != b'.').map(u8::to_ascii_lowercase));
        let action = action(name);
        let key = record.range(self.key).zip(record.range(self.key + commas));
        let key = key.map(|(first, last)| record.as_slice()[first.start..last.end].trim_ascii());
        let key = key.filter(|key| !name.is_empty() && (action.is_none() || !key.is_empty()));
        let key = key.ok_or("the operation or the key is missing")?;
        let bytes = optional(Some(self.size), "the size is no number of bytes")?;
        if bytes.is_none() && action == Some(Action::Put) {
            return Err("a write needs a size");
        }
        let key_bytes = optional(self.key_size, "the key's size is no number of bytes")?;
        let time = self
            .time
            .filter(|_| needs_time)
            .map_or(Some(0.0), |(at, unit)| seconds(field(at), unit));
        Ok(Row {
            line: 0,
            name,
            action,
            key: (xxh3_128(key), key_bytes.unwrap_or(key.len() as u64)),
            bytes,
            count: optional(self.count, "op_count is no whole number")?.unwrap_or(1),
            seconds: time.ok_or("the time is neither a number nor like 2026-05-01T12:00:00")?,
        })
    }
}

fn reader(delimiter: u8) -> ReaderBuilder {
    let mut builder = ReaderBuilder::new();
    builder
        .has_headers(false)
        .flexible(true)
        .delimiter(delimiter)
        .terminator(Terminator::Any(b'\n'));
    builder
}

fn action(name: &[u8]) -> Option<Action> {
    match name {
        b"get" | b"gets" | b"read" | b"r" | b"get_lease" | b"getchunkdata" => Some(Action::Get),
        b"set" | b"put" | b"write" | b"w" | b"update" | b"insert" | b"set_lease" | b"putchunk"
        | b"add" | b"replace" | b"cas" | b"append" | b"prepend" | b"incr" | b"decr" => {
            Some(Action::Put)
        }
        b"del" | b"delete" | b"remove" => Some(Action::Delete),
        _ => None,
    }
}

/// A whole number, also as spreadsheets format it: `4096.00`, `4.096`, `4,096` or `4 KiB`.
fn whole(field: &[u8]) -> Option<u64> {
    let text = str::from_utf8(field).ok()?;
    text.parse().ok().or_else(|| {
        let text = [".0", ".00", ",0", ",00"]
            .iter()
            .find_map(|end| text.strip_suffix(end))
            .unwrap_or(text);
        let groups = Vec::from_iter(text.split(|c: char| ".,'".contains(c) || c.is_whitespace()));
        let grouped = groups
            .concat()
            .parse()
            .ok()
            .filter(|_| groups[1..].iter().all(|group| group.len() == 3));
        grouped.or_else(|| units::bytes(text))
    })
}

/// A time in seconds. Without a `unit`, times since 1970 show theirs by their magnitude.
fn seconds(field: &[u8], unit: Option<f64>) -> Option<f64> {
    let text = str::from_utf8(field).ok()?;
    let Ok(number) = text.parse().or_else(|_| text.replace(',', ".").parse::<f64>()) else {
        return Some(
            humantime::parse_rfc3339_weak(text)
                .ok()?
                .duration_since(UNIX_EPOCH)
                .ok()?
                .as_secs_f64(),
        );
    };
    let by_magnitude =
        [1.0, 1e-3, 1e-6, 1e-9].into_iter().find(|unit| number.abs() * unit < 1e11)?;
    Some(number * unit.unwrap_or(by_magnitude))
}
