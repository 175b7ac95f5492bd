//! The table of configurations for the terminal, for the summary, and as files.

use super::Choices;
use crate::markdown;
use crate::result::{ResultError, write_atomically};
use crate::table::Field;
use distkv_store::system::quoting::file_name_part;
use serde_json::{Map, Value, json};
use std::path::{Path, PathBuf};

impl Choices {
    /// The headings and the rows as people read them.
    pub fn texts(&self) -> (Vec<&str>, Vec<Vec<String>>) {
        let (headings, rows) = self.table.read_by_people();
        (headings, rows.iter().map(|row| row.iter().map(|field| field.text()).collect()).collect())
    }

    /// The table in aligned columns under headings of two lines, and its notes.
    pub fn plain(&self) -> String {
        let (headings, rows) = self.texts();
        let halves =
            headings.iter().map(|heading| heading.split_once(' ').unwrap_or(("", heading)));
        let (upper, lower) =
            halves.map(|(upper, lower)| (upper.to_owned(), lower.to_owned())).unzip();
        let lines = Vec::from_iter([upper, lower].into_iter().chain(rows));
        let width =
            |at: usize| lines.iter().map(|line| line[at].chars().count()).max().unwrap_or(0);
        let widths = Vec::from_iter((0..headings.len()).map(width));
        let is_number = |text: &str| text == "-" || text.parse::<f64>().is_ok();
        let is_of_numbers = |at: &usize| lines[2..].iter().all(|line| is_number(&line[*at]));
        let numbers = Vec::from_iter((0..headings.len()).filter(is_of_numbers));
        let cell = |(at, text): (usize, &String)| match numbers.contains(&at) {
            true => format!("{text:>0$}  ", widths[at]),
            false => format!("{text:0$}  ", widths[at]),
        };
        let lines = lines
            .iter()
            .map(|line| String::from_iter(line.iter().enumerate().map(cell)).trim_end().to_owned());
        format!("\n{}\n\n{}\n\n", Vec::from_iter(lines).join("\n"), self.notes.join("\n"))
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
            markdown::text(&self.notes.join(" "))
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
        let json = format!("{:#}\n", json!({ "notes": self.notes, "rows": Vec::from_iter(rows) }));
        // So many columns are wider than a page.
        let tabular =
            self.table.tex(&format!("Needs booktabs and graphicx. {}", self.notes.join(" ")));
        let tex = format!("\\resizebox{{\\linewidth}}{{!}}{{{}}}\n", tabular.trim_end());
        let file =
            |ending: &str| out.join(format!("{}-table.{ending}", file_name_part(&self.experiment)));
        for (ending, text) in [("csv", self.table.csv()), ("json", json), ("tex", tex)] {
            write_atomically(&file(ending), text.as_bytes())?;
        }
        Ok(file("csv"))
    }
}
