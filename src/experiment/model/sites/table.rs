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
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Two sites, and the milliseconds that one cell gives them or its problem.
pub(super) type Entry = ([String; 2], Result<f64, String>);

/// What a table says. Its size is linear in that of the table's text.
#[derive(Debug, Default)]
pub(super) struct Contents {
    pub entries: Vec<Entry>,
    pub doubts: Vec<Doubt>,
}

/// The problem of a whole row or column of a matrix, which concerns all its pairs.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Doubt {
    pub site: String,
    /// The sites along the other side of the matrix.
    pub others: Arc<BTreeSet<String>>,
    pub problem: String,
}

/// The contents of all tables in `text`. Of several tables, those without round trips are passed over,
/// and the first that has a way from one site to another counts for it.
pub(super) fn contents(text: &str) -> Result<Contents, String> {
    let (mut all, mut known, mut first_problem) = (Contents::default(), BTreeSet::new(), None);
    let tables = tables(text)?;
    for rows in &tables {
        let is_wanted = |table: &Table| {
            tables.len() == 1 || !table.titles.iter().any(|title| is_of_other(title))
        };
        let contents = Table::of(rows).and_then(|table| {
            if is_wanted(&table) { table.contents() } else { Ok(Contents::default()) }
        });
        match contents {
            Ok(Contents { mut entries, mut doubts }) => {
                entries.retain(|(way, _)| !known.contains(way));
                // An earlier table has given these sites their rows.
                let given = BTreeSet::from_iter(known.iter().map(|[from, _]: &[String; 2]| from));
                doubts.retain(|doubt| !given.contains(&doubt.site));
                known.extend(entries.iter().map(|(way, _)| way.clone()));
                all.entries.extend(entries);
                all.doubts.extend(doubts);
            }
            Err(problem) => drop(first_problem.get_or_insert(problem)),
        }
    }
    if all.entries.is_empty() && all.doubts.is_empty() {
        return Err(first_problem.unwrap_or(FORMS.to_owned()));
    }
    Ok(all)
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
        let is_untimed = untimed_pairs(&rows_from(first));
        let is_plain = |row: &Row| !row.is_comment && is_header(row) && !is_untimed(row);
        // A pair of sites that occur nowhere else may seem to be a header, but names fewer columns.
        let alike =
            (0..first).filter(|at| is_plain(&all[*at]) && all[*at].width == all[first].width);
        let named = alike.min_by_key(|at| Reverse(named_columns(&all[*at])));
        let named = named.filter(|at| is_list(&all[first]) && named_columns(&all[*at]) > 0);
        let plain = named.or_else(|| above.iter().rposition(is_plain));
        let fits = |row: &Row| row.is_comment && (widest - 1..=widest + 1).contains(&row.width);
        let header = plain.or_else(|| above.iter().rposition(|row| is_header(row) && fits(row)));
        let is_title = |(at, row): &(usize, &Row)| {
            let is_below_header = header.is_some_and(|header| *at > header);
            let is_data = is_below_header && !row.is_comment && row.cells.len() > 1;
            Some(*at) != header && !is_data
        };
        let titles = above.iter().enumerate().filter(is_title);
        Ok(Self {
            header: header.map(|at| &all[at]),
            rows: rows_from(first),
            beside: beside(&all[header.map_or(first, |at| at + 1)..]),
            titles: titles.rev().map(|(_, row)| row.cells.join(" ")).collect(),
        })
    }

    fn contents(&self) -> Result<Contents, String> {
        let has_pairs = is_list(self.rows[0]);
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
        Ok(self.of_matrix(names, self.scale(&corner.concat())?))
    }

    /// The scale that a `heading` gives its cells, or else the titles.
    fn scale(&self, heading: &str) -> Result<Scale, String> {
        let texts = || [heading].into_iter().chain(self.titles.iter().map(String::as_str));
        if is_of_other(heading) {
            let heading = one_line(heading);
            return Err(format!(
                "'{heading}' does not seem to contain round-trip times; if it does, rename it to \
                 rtt"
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

    fn of_matrix(&self, headings: &[String], scale: Scale) -> Contents {
        let names = Vec::from_iter(headings.iter().map(|heading| name_of(heading)));
        let mut columns: BTreeMap<&String, Vec<usize>> = BTreeMap::new();
        for (at, name) in names.iter().enumerate() {
            columns.entry(name).or_default().push(at);
        }
        // Only in a lower triangle do the cells of a short row have certain columns.
        let is_short = |row: &Row| row.width <= names.len();
        let ends_at_diagonal = |row: &Row| {
            let own = columns.get(&name_of(row.cell(0)));
            own.is_some_and(|own| (own[0] + 1..=own[0] + 2).contains(&row.width))
        };
        let is_triangle = self.rows.iter().all(|row| !is_short(row) || ends_at_diagonal(row));
        let above = Arc::new(BTreeSet::from_iter(names.iter().cloned()));
        let mut contents = Contents::default();
        for row in &self.rows {
            let site = name_of(row.cell(0));
            let fits = row.cells.len() <= names.len() + 1 && (is_triangle || !is_short(row));
            if !fits {
                let problem = in_doubt(row, names.len() + 1);
                contents.doubts.push(Doubt { site, others: Arc::clone(&above), problem });
                continue;
            }
            for (at, other) in names.iter().enumerate().take(row.cells.len() - 1) {
                let entry = |time| ([site.clone(), other.clone()], time);
                contents.entries.extend(time(row, at + 1, scale).map(entry));
            }
        }
        let beside =
            Arc::new(BTreeSet::from_iter(self.rows.iter().map(|row| name_of(row.cell(0)))));
        for (name, _) in columns.into_iter().filter(|(_, places)| places.len() > 1) {
            let problem = format!("two columns have the name {name}: rename one");
            contents.doubts.push(Doubt {
                site: name.clone(),
                others: Arc::clone(&beside),
                problem,
            });
        }
        contents
    }

    fn of_list(&self) -> Result<Contents, String> {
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
            entries.extend(time.map(|time| (ends.map(|at| name_of(row.cell(at))), time)));
        }
        Ok(Contents { entries, doubts: Vec::new() })
    }

    /// The first column whose heading has one of these words.
    fn column(&self, known: &[&str]) -> Option<usize> {
        self.header?.cells.iter().position(|heading| has_word(heading, known))
    }
}

/// The site that a cell names; empty if the text is too long for a name, which every entry would copy.
fn name_of(cell: &str) -> String {
    if cell.len() <= NAME_BYTES_MAX { site_name(cell) } else { String::new() }
}

/// True if a row with a time belongs to a list of pairs, and not to a matrix.
fn is_list(row: &Row) -> bool {
    !is_number(row.cell(1)) && !is_open(row.cell(1))
}

/// The number of cells that have words of headings.
fn named_columns(row: &Row) -> usize {
    let known = [&FROM[..], &TO, &TIME_WORDS, TYPICAL[0], TYPICAL[1]].concat();
    row.cells.iter().filter(|cell| has_word(cell, &known) || named_unit(cell).is_some()).count()
}

/// A test for the lines of a list that have a pair without a time, and so no number that tells them
/// from a header. Such a line is empty where the first of the other `rows` has numbers, or it has two
/// of their texts.
fn untimed_pairs(rows: &[&Row]) -> impl Fn(&Row) -> bool + use<> {
    let first = rows.first().filter(|first| is_list(first));
    let cells = first.iter().flat_map(|first| first.cells.iter().enumerate());
    let numeric = Vec::from_iter(cells.filter(|(_, cell)| is_number(cell)).map(|(at, _)| at));
    let timed = rows.iter().filter(|row| row.cells.iter().any(|cell| is_number(cell)));
    let texts = timed.flat_map(|row| &row.cells).filter(|cell| !is_open(cell) && !is_number(cell));
    let texts = BTreeSet::from_iter(texts.cloned());
    move |row| {
        let is_empty = numeric.iter().all(|at| is_open(row.cell(*at)));
        let is_alike = row.cells.iter().filter(|cell| texts.contains(*cell)).count() >= 2;
        !numeric.is_empty() && (is_empty || is_alike && named_columns(row) == 0)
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
        Some(_) | None => "is not a round-trip time",
    };
    Some(Err(format!("line {}: '{}' {problem}", row.line, one_line(cell))))
}

fn in_doubt(row: &Row, width: usize) -> String {
    let Row { line, width: own, .. } = row;
    format!(
        "line {line} has {own} cells and the table {width}, so its columns are ambiguous: write a \
         dash for each time that is missing"
    )
}

const NAME_BYTES_MAX: usize = 200;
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
