//! Finds the pairs of sites in a published table: a matrix, or a list with a pair in each line.
//!
//! Only a table whose form is unclear is refused here. A cell that cannot be read, or whose column is
//! in doubt, becomes an entry with that problem, which counts only if its pair is used.

use super::cells::{Row, is_open, millis, tables, unit_ms, unit_of_heading, unit_of_title, words};
use super::site_name;
use distkv_store::system::quoting::one_line;
use std::collections::BTreeSet;

/// Two sites, and the milliseconds that one cell gives them or its problem.
pub(super) type Entry = ([String; 2], Result<f64, String>);

/// The entries of all tables in `text`. Of several tables, those without round trips are passed over.
pub(super) fn entries(text: &str) -> Result<Vec<Entry>, String> {
    let (mut all, mut first_problem) = (Vec::new(), None);
    for rows in tables(text)? {
        match Table::of(&rows).and_then(|table| table.entries()) {
            Ok(entries) => all.extend(entries),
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
    /// The unit that a title names, or else 1.
    unit_ms: f64,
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
        let is_header =
            |row: &Row| row.cells.len() > 1 && row.cells[1..].iter().any(|cell| !is_open(cell));
        let rows_from = |start: usize| {
            Vec::from_iter(all[start..].iter().filter(|row| !row.is_comment && row.cells.len() > 1))
        };
        let widest = rows_from(first).iter().map(|row| row.cells.len()).max().unwrap_or(0);
        let above = &all[..first];
        let plain = above.iter().rposition(|row| !row.is_comment && is_header(row));
        let fits = |row: &Row| row.is_comment && (widest - 1..=widest + 1).contains(&row.width);
        let header = plain.or_else(|| above.iter().rposition(|row| is_header(row) && fits(row)));
        let titles = above.iter().enumerate().filter(|(at, _)| Some(*at) != header);
        let unit = titles.rev().find_map(|(_, row)| unit_of_title(&row.cells.join(" ")));
        Ok(Self {
            header: header.map(|at| &all[at]),
            rows: rows_from(first),
            beside: beside(&all[header.map_or(first, |at| at + 1)..]),
            unit_ms: unit.unwrap_or(1.0),
        })
    }

    fn entries(&self) -> Result<Vec<Entry>, String> {
        let second = self.rows[0].cell(1);
        let has_pairs = !is_number(second) && !is_open(second);
        let Some(header) = self.header else {
            return if has_pairs { self.of_list() } else { Err(FORMS.to_owned()) };
        };
        let is_beside = |name: &String| self.beside.contains(&site_name(name));
        let is_list = has_pairs || self.column(&TO).is_some();
        if is_list && !header.cells[1..].iter().any(is_beside) {
            return self.of_list();
        }
        if is_beside(&header.cells[0]) {
            // The header has no cell above the names of the rows.
            return self.of_matrix(&header.cells, self.unit_ms);
        }
        self.of_matrix(&header.cells[1..], unit_of_heading(header.cell(0)).unwrap_or(self.unit_ms))
    }

    fn of_matrix(&self, headings: &[String], unit_ms: f64) -> Result<Vec<Entry>, String> {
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
                    time(row, at + 1, unit_ms)
                };
                entries.extend(time.map(|time| ([site.clone(), other.clone()], time)));
            }
        }
        Ok(entries)
    }

    fn of_list(&self) -> Result<Vec<Entry>, String> {
        let widest = self.rows.iter().map(|row| row.cells.len()).max().unwrap_or(0);
        // A comment that does not fit the columns is no header.
        let header = self.header.filter(|header| !header.is_comment || header.width >= widest);
        let width = header.map_or(widest, |header| header.cells.len());
        let heading = |at: usize| header.map_or("", |header| header.cell(at));
        let ends = match (self.column(&FROM), self.column(&TO)) {
            (Some(from), Some(to)) if from != to && header.is_some() => [from, to],
            _ => [0, 1],
        };
        let is_numeric = |at: &usize| self.rows.iter().any(|row| is_number(row.cell(*at)));
        let numeric = Vec::from_iter((0..width).filter(|at| !ends.contains(at)).filter(is_numeric));
        let column = match (&numeric[..], header) {
            ([], _) => return Err(FORMS.to_owned()),
            ([only], _) => *only,
            (_, Some(header)) => time_column(header, &numeric)?,
            (_, None) => {
                return Err(format!("its lines have several numbers, and no header: {NAME_IT}"));
            }
        };
        let usual_ms = unit_of_heading(heading(column)).unwrap_or(self.unit_ms);
        let mut entries = Vec::new();
        for row in &self.rows {
            // Only remarks may be missing at the end of a line.
            let fits = row.cells.len() <= width && numeric.iter().all(|at| *at < row.width);
            let own_unit = unit_ms(row.cell(column + 1)).filter(|_| !ends.contains(&(column + 1)));
            let time = match fits {
                true => time(row, column, own_unit.unwrap_or(usual_ms)),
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

/// Of several columns of numbers, the one with the typical round trip.
fn time_column(header: &Row, numeric: &[usize]) -> Result<usize, String> {
    let mut doubtful = numeric.to_vec();
    for kind in TIMES {
        let is_it =
            |at: &usize| has_word(header.cell(*at), kind) && !has_word(header.cell(*at), &OTHERS);
        match Vec::from_iter(numeric.iter().copied().filter(is_it))[..] {
            [] => {}
            [only] => return Ok(only),
            ref several => {
                doubtful = several.to_vec();
                break;
            }
        }
    }
    let names =
        Vec::from_iter(doubtful.iter().map(|at| format!("'{}'", one_line(header.cell(*at)))));
    Err(format!("the round trips may be any of {}: {NAME_IT}", names.join(", ")))
}

fn has_word(heading: &str, known: &[&str]) -> bool {
    words(heading).iter().any(|word| known.contains(&word.as_str()))
}

fn is_number(cell: &str) -> bool {
    millis(cell, 1.0).is_some()
}

/// The time in a cell; None if it is left open.
fn time(row: &Row, column: usize, unit_ms: f64) -> Option<Result<f64, String>> {
    let cell = Some(row.cell(column)).filter(|cell| !is_open(cell))?;
    let ms = millis(cell, unit_ms).filter(|ms| ms.is_finite() && *ms >= 0.0);
    Some(ms.ok_or_else(|| format!("line {}: '{}' is no round trip", row.line, one_line(cell))))
}

fn in_doubt(row: &Row, width: usize) -> String {
    let Row { line, width: own, .. } = row;
    format!(
        "line {line} has {own} cells and the table {width}, so its columns are in doubt: write a \
         dash for each time that is missing"
    )
}

const FORMS: &str = "a table of round trips has the sites in its first row and column, or lines \
    such as oslo,rome,45";
const NAME_IT: &str = "give the right column the heading 'median'";
const FROM: [&str; 7] = ["from", "src", "source", "origin", "sender", "sending", "client"];
const TO: [&str; 8] =
    ["to", "dst", "dest", "destination", "target", "receiver", "receiving", "server"];
/// Words for the column of the round trips, the best first.
const TIMES: [&[&str]; 3] = [
    &["median", "med", "p50", "50th"],
    &["avg", "average", "mean"],
    &["rtt", "latency", "ping", "delay", "trip", "ms", "milliseconds"],
];
/// Words of columns with an extreme, a spread or another quantity.
const OTHERS: [&str; 24] = [
    "min",
    "minimum",
    "max",
    "maximum",
    "p10",
    "p25",
    "p75",
    "p90",
    "p95",
    "p99",
    "std",
    "stdev",
    "stddev",
    "mdev",
    "dev",
    "jitter",
    "loss",
    "count",
    "bandwidth",
    "throughput",
    "mbps",
    "km",
    "distance",
    "timestamp",
];
