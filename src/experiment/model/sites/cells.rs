//! Cuts a file of round trips into tables of cells, and reads the times and the units in these.

use distkv_bench::Cells;
use std::ops::Range;
use unicode_normalization::UnicodeNormalization as _;

/// A line of a table.
#[derive(Debug)]
pub(super) struct Row {
    pub line: usize,
    /// Its cells, without the empty ones at its end.
    pub cells: Vec<String>,
    /// The number of its cells with those.
    pub width: usize,
    /// True if it began with `#`, which is taken off.
    pub is_comment: bool,
}

impl Row {
    pub(super) fn cell(&self, at: usize) -> &str {
        self.cells.get(at).map_or("", String::as_str)
    }
}

/// The tables of a page of Markdown, each with the line before it. Any other text is one table.
pub(super) fn tables(text: &str) -> Result<Vec<Vec<Row>>, String> {
    let text = String::from_iter(text.nfkc());
    let lines = Vec::from_iter(text.lines());
    let mut spans: Vec<Range<usize>> = Vec::new();
    for at in 1..lines.len() {
        let is_new = spans.last().is_none_or(|last| last.end <= at);
        if is_new && is_rule(lines[at]) && lines[at - 1].contains('|') {
            let rows = lines[at + 1..].iter().take_while(|line| line.contains('|')).count();
            let title = lines[..at - 1].iter().rposition(|line| !line.trim().is_empty());
            let title = title.filter(|title| !lines[*title].contains('|'));
            spans.push(title.unwrap_or(at - 1)..at + 1 + rows);
        }
    }
    if spans.is_empty() {
        return Ok(vec![rows(&lines, 0..lines.len(), delimiter(&lines))?]);
    }
    spans.into_iter().map(|span| rows(&lines, span, b'|')).collect()
}

/// True for the line below a header. A row whose cells are all left open has single dashes.
fn is_rule(line: &str) -> bool {
    let has_dashes = ["--", ":-", "-:", "|-|", "| - |"].iter().any(|part| line.contains(part));
    has_dashes && line.chars().all(|letter| "|-:+ \t".contains(letter))
}

fn delimiter(lines: &[&str]) -> u8 {
    let count = |delimiter: &u8| {
        let has_it = |line: &&&str| !line.starts_with('#') && line.contains(char::from(*delimiter));
        lines.iter().filter(has_it).count()
    };
    // With another delimiter, commas may be decimal ones. The last of equal counts wins.
    let most = [b',', b';', b'\t', b'|'].into_iter().max_by_key(count);
    most.filter(|most| count(most) > 0).unwrap_or(b' ')
}

/// The rows in a `span` of the `lines`, without the empty columns before the table.
fn rows(lines: &[&str], span: Range<usize>, delimiter: u8) -> Result<Vec<Row>, String> {
    let (mut found, mut rows) = (Cells::default(), Vec::new());
    for at in span.filter(|at| !is_rule(lines[*at])) {
        let (line, is_comment) = (at + 1, lines[at].starts_with('#'));
        let mut text = lines[at].trim_start_matches('#');
        if delimiter == b'|' {
            text = text.trim().strip_prefix('|').unwrap_or(text);
            text = text.trim_end().strip_suffix('|').unwrap_or(text);
        }
        match found.split(text.as_bytes(), delimiter) {
            Err(_) if is_comment => continue,
            split => split.map_err(|why| format!("line {line}: {why}"))?,
        }
        let mut cells: Vec<String> = Vec::new();
        for cell in found.iter(text.as_bytes()).map(String::from_utf8_lossy) {
            match cells.last_mut() {
                // Between blanks, a unit seems to be a cell of its own: `rtt (ms)`, or `45 ms`.
                Some(last) if delimiter == b' ' && is_unit_of(&cell, last) => {
                    *last = format!("{last} {cell}");
                }
                Some(_) | None => cells.push(without_markup(&cell)),
            }
        }
        let width = cells.len();
        cells.truncate(cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1));
        if !cells.is_empty() {
            rows.push(Row { line, cells, width, is_comment });
        }
    }
    let indent = |row: &Row| row.cells.iter().take_while(|cell| cell.is_empty()).count();
    let margin = rows.iter().filter(|row| !row.is_comment).map(indent).min().unwrap_or(0);
    for row in rows.iter_mut().filter(|row| indent(row) >= margin) {
        row.cells.drain(..margin);
        row.width -= margin;
    }
    Ok(rows)
}

fn is_unit_of(cell: &str, before: &str) -> bool {
    cell.starts_with(['(', '[']) || unit_ms(cell).is_some() && before.parse::<f64>().is_ok()
}

/// The text of a cell without Markdown's emphasis and the target of its link.
fn without_markup(cell: &str) -> String {
    let link = cell.strip_prefix('[').and_then(|rest| rest.split_once("]("));
    link.map_or(cell, |(text, _)| text).trim_matches(['*', '`', '_', ' ']).to_owned()
}

/// The words of a heading in lower case: those of `avgRTT_ms` are avg, rtt and ms.
pub(super) fn words(heading: &str) -> Vec<String> {
    let (mut spaced, mut was_lower) = (String::new(), false);
    for letter in heading.chars() {
        if was_lower && letter.is_uppercase() {
            spaced.push(' ');
        }
        was_lower = letter.is_lowercase();
        spaced.extend(letter.to_lowercase());
    }
    let all = spaced.split(|letter: char| !letter.is_alphanumeric());
    all.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The milliseconds of the unit with this name.
pub(super) fn unit_ms(name: &str) -> Option<f64> {
    Some(match name.to_lowercase().as_str() {
        "s" | "sec" | "secs" | "second" | "seconds" => 1e3,
        "ms" | "msec" | "msecs" | "millis" | "millisecond" | "milliseconds" => 1.0,
        "us" | "\u{3bc}s" | "usec" | "usecs" | "\u{3bc}sec" | "micros" | "microsecond"
        | "microseconds" => 1e-3,
        "ns" | "nsec" | "nanos" | "nanosecond" | "nanoseconds" => 1e-6,
        _ => return None,
    })
}

/// The unit that a title names: in brackets, or after the word "in".
pub(super) fn unit_of_title(title: &str) -> Option<f64> {
    let mut bracketed =
        title.split(['(', '[']).skip(1).flat_map(|rest| rest.split([')', ']']).next());
    // In capitals, it is the country.
    let unit = |name: &str| unit_ms(name.trim()).filter(|_| name != "US");
    let all = Vec::from_iter(title.split(|letter: char| !letter.is_alphanumeric()));
    let mut after_in = all.windows(2).filter(|pair| pair[0].eq_ignore_ascii_case("in"));
    bracketed.find_map(unit).or_else(|| after_in.find_map(|pair| unit(pair[1])))
}

/// The unit that the heading of a column names: as a title does, or by any of its words.
pub(super) fn unit_of_heading(heading: &str) -> Option<f64> {
    let all = words(&format!(" {heading}").replace(" US", ""));
    unit_of_title(heading).or_else(|| all.iter().rev().find_map(|word| unit_ms(word)))
}

/// True for a cell that says that nothing was measured.
pub(super) fn is_open(cell: &str) -> bool {
    let marks = ["", "-", "--", "\u{2013}", "\u{2014}", "na", "n/a", "#n/a", "nan", "null", "x"];
    marks.iter().any(|mark| cell.eq_ignore_ascii_case(mark))
}

/// The milliseconds in a cell, which may have a decimal comma. Without a unit of its own it has that
/// of `usual_ms`.
pub(super) fn millis(cell: &str, usual_ms: f64) -> Option<f64> {
    let digits = cell.trim_end_matches(char::is_alphabetic);
    let unit = if digits == cell { usual_ms } else { unit_ms(&cell[digits.len()..])? };
    // Such fine units have no fractions that matter, but thousands.
    let comma = if unit < 1.0 && digits.rsplit(',').next()?.trim().len() == 3 { "" } else { "." };
    let number: f64 = digits.trim().replace(',', comma).parse().ok()?;
    Some(number * unit)
}
