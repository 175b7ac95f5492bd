//! The table of configurations for the terminal, for the summary, and as files.

use super::Choices;
use crate::markdown;
use crate::result::{ResultError, write_atomically};
use crate::table::{Field, Table};
use distkv_store::system::quoting::file_name_part;
use serde_json::{Map, Value, json};
use std::path::{Path, PathBuf};

impl Choices {
    /// The headings and the rows as people read them.
    pub fn texts(&self) -> (Vec<&str>, Vec<Vec<String>>) {
        let (headings, rows) = self.table.read_by_people();
        (headings, rows.iter().map(|row| row.iter().map(|field| field.text()).collect()).collect())
    }

    /// All notes as one paragraph.
    pub fn notes(&self) -> String {
        Vec::from_iter(self.notes.iter().map(|note| note.1.as_str())).join(" ")
    }

    /// The table for a terminal, with the notes on its columns. Those that do not fit are left out.
    pub fn plain(&self) -> String {
        let (mut table, mut left_out) = (self.table.clone(), Vec::new());
        let is_wide =
            |table: &Table| aligned(table).lines().any(|line| line.chars().count() > COLUMNS);
        for (at, column) in table.columns.iter_mut().enumerate() {
            if table.rows.iter().all(|row| matches!(row[at], Field::Empty)) {
                column.heading.clear();
            }
        }
        let mut order = LEAST_NEEDED_FIRST;
        order.sort_by_key(|name| self.asked.contains(name));
        for name in order {
            let at =
                table.columns.iter().position(|one| one.name == name && !one.heading.is_empty());
            if let Some(at) = at.filter(|_| is_wide(&table)) {
                left_out.push(std::mem::take(&mut table.columns[at].heading));
            }
        }
        let is_shown =
            |name| table.columns.iter().any(|one| one.name == name && !one.heading.is_empty());
        let notes = self.notes.iter().filter(|note| is_shown(note.0)).map(|note| note.1.clone());
        let more = (!left_out.is_empty())
            .then(|| format!("The files also have: {}.", left_out.join(", ")));
        let notes = wrapped(&Vec::from_iter(notes.chain(more)).join(" "), COLUMNS);
        format!("\n{}\n\n{}\n\n", aligned(&table), notes.join("\n"))
    }

    /// A section of `summary.md`.
    pub fn markdown(&self) -> String {
        let (headings, rows) = self.texts();
        let row = |cells: &Vec<String>| {
            format!(
                "| {} |\n",
                Vec::from_iter(cells.iter().map(|cell| markdown::text(cell))).join(" | ")
            )
        };
        format!(
            "\n## Configurations of {}\n\n| {} |\n|{}\n{}\n{}\n",
            markdown::text(&self.experiment),
            headings.join(" | "),
            " --- |".repeat(headings.len()),
            String::from_iter(rows.iter().map(row)),
            markdown::text(&self.notes())
        )
    }

    /// Writes the table into `out` as CSV, JSON and LaTeX, and returns the path of the first.
    pub fn write(&self, out: &Path) -> Result<PathBuf, ResultError> {
        let value = |field: &Field| match field {
            Field::Text(text) => json!(text),
            Field::Number(number) => json!(number),
            Field::Named(value, _) => value.clone(),
            Field::Empty => Value::Null,
        };
        let names = || self.table.columns.iter().map(|column| column.name.clone());
        let rows =
            self.table.rows.iter().map(|row| Map::from_iter(names().zip(row.iter().map(value))));
        let notes = Vec::from_iter(self.notes.iter().map(|note| &note.1));
        let json = format!("{:#}\n", json!({ "notes": notes, "rows": Vec::from_iter(rows) }));
        // So many columns are wider than a page.
        let tabular = self.table.tex(&format!("Needs booktabs and graphicx. {}", self.notes()));
        let tex = format!("\\resizebox{{\\linewidth}}{{!}}{{{}}}\n", tabular.trim_end());
        let file =
            |ending: &str| out.join(format!("{}-table.{ending}", file_name_part(&self.experiment)));
        for (ending, text) in [("csv", self.table.csv()), ("json", json), ("tex", tex)] {
            write_atomically(&file(ending), text.as_bytes())?;
        }
        Ok(file("csv"))
    }
}

/// The table in aligned columns. A heading takes as many lines as it needs above its column.
fn aligned(table: &Table) -> String {
    let (headings, rows) = table.read_by_people();
    let column = |(at, heading): (usize, &&str)| {
        let cells = Vec::from_iter(rows.iter().map(|row| row[at].text()));
        let words = cells.iter().map(String::as_str).chain(heading.split(' '));
        let width = words.map(|text| text.chars().count()).max().unwrap_or(0);
        let width = width.max(heading.chars().count() * 2 / 5);
        let is_of_numbers = cells.iter().all(|text| text == "-" || text.parse::<f64>().is_ok());
        (wrapped(heading, width), cells, width, is_of_numbers)
    };
    let columns = Vec::from_iter(headings.iter().enumerate().map(column));
    let above = columns.iter().map(|column| column.0.len()).max().unwrap_or(0);
    let mut lines = vec![String::new(); above + rows.len()];
    for (heading, cells, width, is_of_numbers) in columns {
        let texts =
            std::iter::repeat_n(String::new(), above - heading.len()).chain(heading).chain(cells);
        for (line, text) in lines.iter_mut().zip(texts) {
            *line += &if is_of_numbers {
                format!("{text:>width$}  ")
            } else {
                format!("{text:width$}  ")
            };
        }
    }
    Vec::from_iter(lines.iter().map(|line| line.trim_end())).join("\n")
}

/// The words of `text` in lines of at most `width` letters.
fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < width => {
                *line += &format!(" {word}")
            }
            Some(_) | None => lines.push(word.to_owned()),
        }
    }
    lines
}

const COLUMNS: usize = 100;
/// The columns that a terminal can do without.
const LEAST_NEEDED_FIRST: [&str; 21] = [
    "cost_of_gb_month",
    "cost_of_million",
    "yearly_loss",
    "beaten_by",
    "lost_disks",
    "get_p99_ms",
    "put_p99_ms",
    "link_use_percent",
    "absent_nodes",
    "baseline",
    "p99_ms",
    "kb_between_sites_per_op",
    "least_get_ms",
    "least_put_ms",
    "data_survives_a_site",
    "get_p50_ms",
    "put_p50_ms",
    "throughput_within_percent",
    "disk_per_user_byte",
    "p50_ms",
    "limited_by",
];
