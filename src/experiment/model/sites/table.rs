//! Finds the pairs of sites in a published table: a matrix, or a list with a pair in each line.
//!
//! Only a table whose form is unclear is refused here. A cell that cannot be read, or whose column is
//! in doubt, becomes an entry with that problem, which counts only if its pair is used.

use super::cells::{
    FILLING_WORDS, Row, TIME_WORDS, TYPICAL, is_open, millis, named_unit, tables, unit_ms, words,
};
use super::site_name;
use distkv_store::system::distance::ROUND_TRIP_MS_MAX;
use distkv_store::system::quoting::one_line;
use std::collections::BTreeSet;

/// Two sites, and the milliseconds that one cell gives them or its problem.
pub(super) type Entry = ([String; 2], Result<f64, String>);

/// The entries of all tables in `text`. Of several tables, those without round trips are passed over,
/// and the first that has a way from one site to another counts for it.
pub(super) fn entries(text: &str) -> Result<Vec<Entry>, String> {
    let (mut all, mut known, mut first_problem) = (Vec::new(), BTreeSet::new(), None);
    let tables = tables(text)?;
    for rows in &tables {
        let is_wanted = |table: &Table| {
            tables.len() == 1 || !table.titles.iter().any(|title| is_of_other(title))
        };
        let entries = Table::of(rows)
            .and_then(|table| if is_wanted(&table) { table.entries() } else { Ok(Vec::new()) });
        match entries {
            Ok(mut entries) => {
                entries.retain(|(way, _)| !known.contains(way));
                known.extend(entries.iter().map(|(way, _)| way.clone()));
                all.extend(entries);
            }
            Err(problem) => drop(first_problem.get_or_insert(problem)),
        }
    }
    if all.is_empty() { Err(first_problem.unwrap_or(FORMS.to_owned())) } else { Ok(all) }
}

struct Table<'a> {
    header: Option<&'a Row>,
    rows: Vec<&'a Row>,
    /// The names in the first column.
    beside: BTreeSet<String>,
    /// The titles and comments above it, the nearest first.
    titles: Vec<String>,
}

/// How the cells of a table are read.
#[derive(Clone, Copy)]
struct Scale {
    unit_ms: f64,
    /// 2 if the times are those of one way.
    ways: f64,
    /// True if some cell has a comma that cannot mark thousands.
    has_decimal_commas: bool,
}

impl<'a> Table<'a> {
    fn of(all: &'a [Row]) -> Result<Self, String> {
        let beside = |rows: &[Row]| {
            let rows = rows.iter().filter(|row| !row.is_comment && !row.cell(0).is_empty());
            BTreeSet::from_iter(rows.map(|row| site_name(row.cell(0))))
        };
        let has_times = |at: &usize| {
            let Row { cells, is_comment, .. } = &all[*at];
            // Numbers in a header are the names of sites.
            let names_sites = || {
                let (below, corner) = (beside(&all[at + 1..]), &cells[0]);
                let is_below = |cell: &String| below.contains(&site_name(cell));
                let is_corner = !is_number(corner) && !is_below(corner);
                corner.is_empty() || is_corner && cells[1..].iter().all(is_below)
            };
            !is_comment && cells[1..].iter().any(|cell| is_number(cell)) && !names_sites()
        };
        let first = (0..all.len()).find(has_times).ok_or(FORMS)?;
        // The rows of a triangle may begin with one that has no number.
        let is_header = |row: &Row| row.cells.len() > 1 && !is_open(row.cell(row.cells.len() - 1));
        let rows_from = |start: usize| {
            Vec::from_iter(all[start..].iter().filter(|row| !row.is_comment && row.cells.len() > 1))
        };
        let widest = rows_from(first).iter().map(|row| row.cells.len()).max().unwrap_or(0);
        let above = &all[..first];
        let plain = above.iter().rposition(|row| !row.is_comment && is_header(row));
        let fits = |row: &Row| row.is_comment && (widest - 1..=widest + 1).contains(&row.width);
        let header = plain.or_else(|| above.iter().rposition(|row| is_header(row) && fits(row)));
        let titles = above.iter().enumerate().filter(|(at, _)| Some(*at) != header);
        Ok(Self {
            header: header.map(|at| &all[at]),
            rows: rows_from(first),
            beside: beside(&all[header.map_or(first, |at| at + 1)..]),
            titles: titles.rev().map(|(_, row)| row.cells.join(" ")).collect(),
        })
    }

    fn entries(&self) -> Result<Vec<Entry>, String> {
        let second = self.rows[0].cell(1);
        let has_pairs = !is_number(second) && !is_open(second);
        let Some(header) = self.header else {
            return if has_pairs { self.of_list() } else { Err(FORMS.to_owned()) };
        };
        let is_beside = |name: &String| self.beside.contains(&site_name(name));
        let has_no_times = self.rows.iter().all(|row| !is_number(row.cell(1)));
        let is_square = header.cells[1..].iter().any(is_beside);
        if has_pairs && has_no_times || !is_square && (has_pairs || self.column(&TO).is_some()) {
            return self.of_list();
        }
        // The header may have no cell above the names of the rows.
        let (corner, names) = header.cells.split_at(usize::from(!is_beside(&header.cells[0])));
        self.of_matrix(names, self.scale(&corner.concat())?)
    }

    /// The scale that a `heading` gives its cells, or else the titles.
    fn scale(&self, heading: &str) -> Result<Scale, String> {
        let texts = || [heading].into_iter().chain(self.titles.iter().map(String::as_str));
        if is_of_other(heading) {
            let heading = one_line(heading);
            return Err(format!(
                "'{heading}' does not seem to be round trips; if it is, call it rtt"
            ));
        }
        let telling = texts().find(|text| has_word(text, &TIME_WORDS));
        let unit_ms = texts().find_map(named_unit).unwrap_or(1.0);
        let is_one_way = |text: &str| words(text).concat().contains("oneway");
        let is_decimal = |cell: &String| {
            cell.contains(',') && is_number(cell) && !may_be_thousands(cell, unit_ms)
        };
        Ok(Scale {
            unit_ms,
            ways: if telling.is_some_and(is_one_way) { 2.0 } else { 1.0 },
            has_decimal_commas: self.rows.iter().flat_map(|row| &row.cells).any(is_decimal),
        })
    }

    fn of_matrix(&self, headings: &[String], scale: Scale) -> Result<Vec<Entry>, String> {
        let names = Vec::from_iter(headings.iter().map(|heading| site_name(heading)));
        let twice = |at: usize| names.iter().filter(|name| **name == names[at]).count() > 1;
        let is_twice = Vec::from_iter((0..names.len()).map(twice));
        // Only in a lower triangle do the cells of a short row have certain columns.
        let is_short = |row: &Row| row.width <= names.len();
        let ends_at_diagonal = |row: &Row| {
            let own = names.iter().position(|name| *name == site_name(row.cell(0)));
            own.is_some_and(|own| (own + 1..=own + 2).contains(&row.width))
        };
        let is_triangle = self.rows.iter().all(|row| !is_short(row) || ends_at_diagonal(row));
        let mut entries = Vec::new();
        for row in &self.rows {
            let site = site_name(row.cell(0));
            let fits = row.cells.len() <= names.len() + 1 && (is_triangle || !is_short(row));
            for (at, other) in names.iter().enumerate() {
                let time = if !fits {
                    Some(Err(in_doubt(row, names.len() + 1)))
                } else if is_twice[at] {
                    Some(Err(format!("two columns have the name {other}: rename one")))
                } else {
                    time(row, at + 1, scale)
                };
                entries.extend(time.map(|time| ([site.clone(), other.clone()], time)));
            }
        }
        Ok(entries)
    }

    fn of_list(&self) -> Result<Vec<Entry>, String> {
        let widest = self.rows.iter().map(|row| row.cells.len()).max().unwrap_or(0);
        // Neither a pair without a time is a header, nor a comment that does not fit the columns.
        let least = |header: &Row| if header.is_comment { widest } else { 3 };
        let header = self.header.filter(|header| header.cells.len() >= least(header));
        let width = header.map_or(widest, |header| header.cells.len());
        let heading = |at: usize| header.map_or("", |header| header.cell(at));
        let ends = match (self.column(&FROM), self.column(&TO)) {
            (Some(from), Some(to)) if from != to && header.is_some() => [from, to],
            _ => [0, 1],
        };
        let is_numeric = |at: &usize| self.rows.iter().any(|row| is_number(row.cell(*at)));
        let numeric = Vec::from_iter((0..width).filter(|at| !ends.contains(at)).filter(is_numeric));
        let named = header.map(|header| time_columns(header, ends)).filter(|all| !all.is_empty());
        let column = match named.as_ref().unwrap_or(&numeric)[..] {
            [] => return Err(FORMS.to_owned()),
            [only] => only,
            _ if header.is_none() => {
                return Err(format!("its lines have several numbers, and no header: {NAME_IT}"));
            }
            ref several => {
                let names = several.iter().map(|at| format!("'{}'", one_line(heading(*at))));
                let names = Vec::from_iter(names).join(", ");
                return Err(format!("the round trips may be any of {names}: {NAME_IT}"));
            }
        };
        let (scale, units) = (self.scale(heading(column))?, self.column(&["unit", "units"]));
        let mut entries = Vec::new();
        for row in &self.rows {
            // Only remarks may be missing at the end of a line.
            let fits = row.cells.len() <= width && numeric.iter().all(|at| *at < row.width);
            let units = Some(units.unwrap_or(column + 1)).filter(|at| !ends.contains(at));
            let unit_ms = units.and_then(|at| unit_ms(row.cell(at))).unwrap_or(scale.unit_ms);
            let time = match fits {
                true => time(row, column, Scale { unit_ms, ..scale }),
                false => Some(Err(in_doubt(row, width))),
            };
            entries.extend(time.map(|time| (ends.map(|at| site_name(row.cell(at))), time)));
        }
        Ok(entries)
    }

    /// The first column whose heading has one of these words.
    fn column(&self, known: &[&str]) -> Option<usize> {
        self.header?.cells.iter().position(|heading| has_word(heading, known))
    }
}

/// The columns whose headings say only that they have the median round trip; or else the mean; or else
/// a round trip.
fn time_columns(header: &Row, ends: [usize; 2]) -> Vec<usize> {
    for kind in [TYPICAL[0], TYPICAL[1], &[]] {
        let is_fitting = |word: &String| {
            [&TIME_WORDS[..], &FILLING_WORDS, kind].concat().contains(&word.as_str())
                || unit_ms(word).is_some()
        };
        let is_it = |at: &usize| {
            let heading = header.cell(*at);
            let is_of_kind = if kind.is_empty() {
                has_word(heading, &TIME_WORDS) || named_unit(heading).is_some()
            } else {
                has_word(heading, kind)
            };
            is_of_kind && words(heading).iter().all(is_fitting) && !ends.contains(at)
        };
        let found = Vec::from_iter((0..header.cells.len()).filter(is_it));
        if !found.is_empty() {
            return found;
        }
    }
    Vec::new()
}

/// True for a heading that names another quantity of a link, and no time.
fn is_of_other(heading: &str) -> bool {
    has_word(heading, &OTHERS) && !has_word(heading, &TIME_WORDS)
}

fn has_word(heading: &str, known: &[&str]) -> bool {
    words(heading).iter().any(|word| known.contains(&word.as_str()))
}

fn is_number(cell: &str) -> bool {
    millis(cell, 1.0).is_some()
}

/// True for a cell such as `1,200`, if that many of the unit are a possible round trip.
fn may_be_thousands(cell: &str, unit_ms: f64) -> bool {
    let Some((before, after)) = cell.split_once(',') else { return false };
    let whole = millis(&format!("{before}{after}"), unit_ms);
    after.chars().take_while(char::is_ascii_digit).count() == 3
        && !before.starts_with('0')
        && whole.is_some_and(|ms| ms <= ROUND_TRIP_MS_MAX)
}

/// The round trip that a cell gives; None if it is left open.
fn time(row: &Row, column: usize, scale: Scale) -> Option<Result<f64, String>> {
    let cell = Some(row.cell(column)).filter(|cell| !is_open(cell))?;
    let problem = match millis(cell, scale.unit_ms) {
        _ if may_be_thousands(cell, scale.unit_ms) && !scale.has_decimal_commas => {
            "has a comma that may mark decimals or thousands"
        }
        Some(ms) if ms.is_finite() && ms >= 0.0 => return Some(Ok(ms * scale.ways)),
        Some(_) | None => "is no round trip",
    };
    Some(Err(format!("line {}: '{}' {problem}", row.line, one_line(cell))))
}

fn in_doubt(row: &Row, width: usize) -> String {
    let Row { line, width: own, .. } = row;
    format!(
        "line {line} has {own} cells and the table {width}, so its columns are in doubt: write a \
         dash for each time that is missing"
    )
}

const FORMS: &str = "a table of round trips has the sites in its first row and column, or lines \
    such as oslo,rome,45, and one number in each cell";
const NAME_IT: &str = "give the right column the heading 'median'";
const FROM: [&str; 7] = ["from", "src", "source", "origin", "sender", "sending", "client"];
const TO: [&str; 8] =
    ["to", "dst", "dest", "destination", "target", "receiver", "receiving", "server"];
/// Words for other quantities of a link.
const OTHERS: [&str; 11] = [
    "jitter",
    "loss",
    "bandwidth",
    "throughput",
    "bitrate",
    "mbps",
    "mbit",
    "gbps",
    "km",
    "hops",
    "ttl",
];
