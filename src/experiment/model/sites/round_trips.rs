//! A table of round trips between sites: the built-in one, or a user's own from a spreadsheet.

use super::site_name;
use crate::model::spelling::suggestion;
use distkv_bench::Cells;
use distkv_bench::units::Unit;
use distkv_store::system::quoting::one_line;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;

/// The source of the built-in table.
pub const CREDIT: &str =
    "Microsoft, \"Azure network round-trip latency statistics\", July 2026 (CC BY 4.0)";

/// Each region, with its median milliseconds to the regions after it.
const REGIONS: [(&str, &[f64]); 7] = [
    ("east-us", &[33.0, 73.0, 74.0, 85.0, 172.0, 235.0]),
    ("central-us", &[42.0, 103.0, 112.0, 137.0, 198.0]),
    ("west-us", &[138.0, 153.0, 110.0, 174.0]),
    ("north-europe", &[17.0, 229.0, 176.0]),
    ("west-europe", &[238.0, 174.0]),
    ("japan-east", &[72.0]),
    ("southeast-asia", &[]),
];
/// With longer round trips, the usual timeouts would elect no leader.
const LONGEST_MS: f64 = 1000.0;

/// Milliseconds by pairs of sites in alphabetical order. As text, it is `berlin/paris=20
/// paris/rome=25`.
#[derive(Clone, Debug, PartialEq)]
pub struct RoundTrips(BTreeMap<[String; 2], f64>);

/// A line of a table: its number and its cells.
type Row = (usize, Vec<String>);
/// Two sites and the round trip that a table gives them.
type Entry = ([String; 2], f64);

impl RoundTrips {
    /// The table that `text` spells out; the built-in one if it is empty.
    ///
    /// # Errors
    /// Names a word that is no pair with its round trip.
    pub fn of_text(text: &str) -> Result<Self, String> {
        if text.is_empty() {
            let entries = REGIONS.iter().enumerate().flat_map(|(at, (one, times))| {
                let others = REGIONS[at + 1..].iter().zip(*times);
                others.map(move |((other, _), ms)| (pair(one, other), *ms))
            });
            return Ok(Self(entries.collect()));
        }
        let entry = |word: &str| {
            let (sites, time) = word.split_once('=')?;
            let (one, other) = sites.split_once('/')?;
            Some((pair(one, other), millis(time).ok()??))
        };
        let entries = text.split_whitespace().map(|word| {
            entry(word).ok_or_else(|| {
                let word = one_line(word);
                format!("round_trips: '{word}' is neither a file nor a pair such as oslo/rome=45")
            })
        });
        Self::of_entries(entries.collect::<Result<_, _>>()?)
    }

    /// Reads a table from a file.
    ///
    /// # Errors
    /// Names the file, and the line that cannot be read.
    pub fn read(file: &Path) -> Result<Self, String> {
        let text = distkv_store::system::text::read(file).map_err(|error| error.to_string());
        let table = text.and_then(|text| Self::of_table(&text));
        table.map_err(|why| format!("{}: {why}", file.display()))
    }

    /// Reads a matrix with the sites above and beside it, or lines of two sites and their round trip.
    pub(super) fn of_table(text: &str) -> Result<Self, String> {
        let rows = rows(text)?;
        let is_time = |cell: &String| {
            cell.trim_start_matches('-').starts_with(|first: char| first.is_ascii_digit())
        };
        // Titles and the header have no numbers.
        let first = rows.iter().position(|(_, cells)| cells.iter().skip(1).any(is_time));
        let (above, rows) = rows.split_at(first.ok_or(FORMS)?);
        let is_list =
            rows[0].1.get(1).is_some_and(|cell| matches!(millis(cell), Err(()) if !is_time(cell)));
        if let Some(cell) =
            above.iter().flat_map(|(_, cells)| cells).find(|cell| has_other_unit(cell))
        {
            return Err(format!("'{}': give the round trips in milliseconds", one_line(cell)));
        }
        let mut entries = Vec::new();
        // The rows of a triangle may begin with one that has no number.
        let header = above.iter().rev().find(|(_, cells)| {
            cells.len() > 1 && cells[1..].iter().all(|cell| millis(cell) != Ok(None))
        });
        if header.is_some_and(|(_, names)| {
            !is_list
                && above.iter().chain(rows).filter(|row| row.1[0] == names[0]).count() > 1
                && !names[0].is_empty()
        }) {
            return Err(
                "the first row has a site above the names: begin it with an empty cell".to_owned()
            );
        }
        for (line, cells) in rows.iter().filter(|(_, cells)| cells.len() > 1) {
            let (others, times) = match header {
                _ if is_list => (&cells[1..2], &cells[2..]),
                Some((_, names)) => (&names[1..], &cells[1..]),
                None => return Err(FORMS.to_owned()),
            };
            if times.len() > others.len() || cells[0].is_empty() {
                return Err(format!("line {line} does not fit the table: {FORMS}"));
            }
            for (other, cell) in others.iter().zip(times) {
                let ms = millis(cell).map_err(|()| {
                    let cell = one_line(cell);
                    format!("line {line}: '{cell}' is no round trip of 0 to {LONGEST_MS} ms")
                })?;
                entries.extend(ms.map(|ms| (pair(&cells[0], other), ms)));
            }
        }
        Self::of_entries(entries)
    }

    /// A pair that is given for both ways gets the mean. A 0 beside a time is a cell that was left
    /// open.
    fn of_entries(entries: Vec<Entry>) -> Result<Self, String> {
        let mut all = BTreeMap::<_, Vec<f64>>::new();
        for (pair, ms) in entries {
            all.entry(pair).or_default().extend((ms > 0.0).then_some(ms));
        }
        let mean = |([one, other], mut times): ([String; 2], Vec<f64>)| {
            times.sort_by(f64::total_cmp);
            if let [least, .., most] = times[..]
                && most > 2.0 * least + 1.0
            {
                return Err(format!(
                    "{one} and {other} have {least} and {most} ms: correct one of them"
                ));
            }
            let ms = times.iter().fold(0.0, |sum, ms| sum + ms) / times.len().max(1) as f64;
            Ok(([one, other], (ms * 1e3).round() / 1e3))
        };
        all.into_iter().map(mean).collect::<Result<_, _>>().map(Self)
    }

    /// The round trip between two sites. Within one, it is 0 unless the table has it.
    pub(super) fn between(&self, one: &str, other: &str) -> Option<f64> {
        self.0.get(&pair(one, other)).copied().or((one == other).then_some(0.0))
    }

    pub(super) fn pairs(&self) -> impl Iterator<Item = (&[String; 2], f64)> {
        self.0.iter().map(|(pair, ms)| (pair, *ms))
    }

    /// The part of the table that `sites` need. It still names a site that is alone.
    pub(super) fn among(&self, sites: &BTreeSet<&str>) -> Result<Self, String> {
        let known = BTreeSet::from_iter(self.0.keys().flatten().map(String::as_str));
        if let Some(site) = sites.difference(&known).next() {
            let (near, all) = (suggestion(site, &known), Vec::from_iter(known.clone()).join(", "));
            let own = "--round-trips (round_trips) reads a table of other sites";
            return Err(format!("the site '{site}' is none of {all}; {own}{near}"));
        }
        let pairs =
            sites.iter().flat_map(|one| sites.range(*one..).map(move |other| (*one, *other)));
        let (mut part, mut missing) = (BTreeMap::new(), Vec::new());
        for (one, other) in pairs {
            match self.between(one, other) {
                Some(ms) if one == other && ms == 0.0 && sites.len() > 1 => {}
                Some(ms) => drop(part.insert(pair(one, other), ms)),
                None => missing.push(format!("{one} and {other}")),
            }
        }
        if missing.is_empty() {
            return Ok(Self(part));
        }
        Err(format!(
            "the table has no round trip between {}: add it",
            missing.join(", nor between ")
        ))
    }
}

impl fmt::Display for RoundTrips {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = self.pairs().map(|([one, other], ms)| format!("{one}/{other}={ms}"));
        f.write_str(&Vec::from_iter(words).join(" "))
    }
}

const FORMS: &str = "a table of round trips has the sites in its first row and column, or lines \
    such as oslo,rome,45";

fn pair(one: &str, other: &str) -> [String; 2] {
    let mut names = [one, other].map(site_name);
    names.sort();
    names
}

/// True for a heading or a title that names seconds or microseconds.
fn has_other_unit(cell: &str) -> bool {
    let cell = cell.to_lowercase();
    let is_bracketed =
        |unit| [format!("({unit})"), format!("[{unit}]")].iter().any(|one| cell.contains(one));
    let mut words = cell.split(|letter: char| !letter.is_alphanumeric());
    ["s", "sec", "us", "\u{b5}s"].into_iter().any(is_bracketed)
        || ["rtt_s", "rtt_us"].contains(&cell.as_str())
        || words.any(|word| ["seconds", "microseconds"].contains(&word))
}

/// The milliseconds in a cell, which may have a unit or a decimal comma; None if it is left open.
fn millis(cell: &str) -> Result<Option<f64>, ()> {
    if ["", "-", "\u{2013}", "\u{2014}", "na", "n/a", "#n/a", "x"]
        .contains(&cell.to_lowercase().as_str())
    {
        return Ok(None);
    }
    let (digits, unit) = cell.split_at(cell.find(char::is_alphabetic).unwrap_or(cell.len()));
    let number = digits.trim().replace(',', ".") + unit;
    let ms = number.parse().ok().or_else(|| Unit::Millis.read(&number));
    ms.filter(|ms| (0.0..=LONGEST_MS).contains(ms)).map(Some).ok_or(())
}

/// The lines of `text`, without the empty cells at their ends and the empty columns before the table.
fn rows(text: &str) -> Result<Vec<Row>, String> {
    let lines = || (1..).zip(text.lines()).filter(|(_, line)| !line.starts_with('#'));
    let count =
        |delimiter: u8| lines().filter(|(_, line)| line.contains(char::from(delimiter))).count();
    // With another delimiter, commas may be decimal ones. The last of equal counts wins.
    let delimiter = [b',', b';', b'\t'].into_iter().max_by_key(|delimiter| count(*delimiter));
    let delimiter = delimiter.filter(|delimiter| count(*delimiter) > 0).unwrap_or(b' ');
    let (mut cells, mut rows) = (Cells::default(), Vec::<Row>::new());
    for (number, line) in lines() {
        cells.split(line.as_bytes(), delimiter).map_err(|why| format!("line {number}: {why}"))?;
        let texts = cells.iter(line.as_bytes()).take(cells.filled(line.as_bytes()));
        rows.push((number, texts.map(|cell| String::from_utf8_lossy(cell).into_owned()).collect()));
    }
    rows.retain(|(_, cells)| !cells.is_empty());
    let indent = |(_, cells): &Row| cells.iter().take_while(|cell| cell.is_empty()).count();
    let margin = rows.iter().map(indent).min().unwrap_or(0);
    rows.iter_mut().for_each(|(_, cells)| drop(cells.drain(..margin)));
    Ok(rows)
}
