//! A table, and its writer for each format: exact in CSV and JSON for programs, and rounded for people
//! in LaTeX (booktabs), HTML, Markdown and a terminal.

mod data;
mod latex;
mod pivot;
mod terminal;
#[cfg(test)]
mod tests;
mod text;

pub use latex::{PageLayout, Tabular};
pub use pivot::Pivot;
pub use terminal::terminal_table;
pub use text::TERMINAL_WIDTH;

use super::{Bounded, number_text};
use serde_json::Value;

/// A table of results, such as the data of a figure.
#[derive(Clone, Debug, PartialEq)]
pub struct Table {
    /// Names and headings of the columns.
    pub columns: Vec<Column>,
    /// Rows with one field for each column.
    pub rows: Vec<Vec<Field>>,
}

/// A column, which may appear in machine-readable output, in human-readable output, or in both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    /// The name in CSV, including the unit. Empty if the column is not exported.
    pub name: String,
    /// The heading in human-readable output. Empty if the column is only exported.
    pub heading: String,
}

/// The content of a table cell.
#[derive(Clone, Debug, PartialEq)]
pub enum Field {
    /// Text that is the same in all output formats.
    Text(String),
    /// A number, which is rounded in human-readable output.
    Number(f64),
    /// A machine-readable value and its display text.
    Named(Value, String),
    /// A missing value, such as a confidence limit for a single trial.
    Empty,
}

impl Table {
    /// A table whose columns are for people alone.
    pub(crate) fn for_people(
        headings: impl IntoIterator<Item = impl AsRef<str>>,
        rows: impl IntoIterator<Item = Vec<Field>>,
    ) -> Self {
        let columns = headings.into_iter().map(|text| Column::for_people(text.as_ref())).collect();
        Self { columns, rows: rows.into_iter().collect() }
    }

    /// The same table, in which people do not see the columns without any value.
    pub(crate) fn without_empty_columns(&self) -> Self {
        let mut table = self.clone();
        for (index, column) in table.columns.iter_mut().enumerate() {
            if self.rows.iter().all(|row| row[index] == Field::Empty) {
                column.heading.clear();
            }
        }
        table
    }

    /// The same table without the columns that only programs read.
    pub(crate) fn visible(&self) -> Self {
        let (_, rows) = self.read_by_people();
        Self {
            columns: self.columns.iter().filter(|column| column.is_visible()).cloned().collect(),
            rows: rows.into_iter().map(|row| row.into_iter().cloned().collect()).collect(),
        }
    }

    /// Returns the headings and rows of the columns that appear in human-readable output.
    pub fn read_by_people(&self) -> (Vec<&str>, Vec<Vec<&Field>>) {
        let visible = self.columns.iter().filter(|column| column.is_visible());
        let headings = visible.map(|column| column.heading.as_str()).collect();
        let rows = self.rows.iter().map(|row| self.select(row, Column::is_visible)).collect();
        (headings, rows)
    }

    /// The fields of `row` in the columns for which `is_wanted` holds.
    fn select<'a>(&self, row: &'a [Field], is_wanted: fn(&Column) -> bool) -> Vec<&'a Field> {
        let cells = self.columns.iter().zip(row);
        cells.filter(|(column, _)| is_wanted(column)).map(|(_, field)| field).collect()
    }
}

impl Column {
    pub(crate) fn new(name: &str, heading: &str) -> Self {
        Self { name: name.to_owned(), heading: heading.to_owned() }
    }

    pub(crate) fn for_programs(name: &str) -> Self {
        Self::new(name, "")
    }

    pub(crate) fn for_people(heading: &str) -> Self {
        // An empty heading would hide the column.
        Self::new("", if heading.is_empty() { " " } else { heading })
    }

    /// True if people see the column.
    pub(crate) const fn is_visible(&self) -> bool {
        !self.heading.is_empty()
    }

    /// True if programs see the column.
    const fn is_exported(&self) -> bool {
        !self.name.is_empty()
    }
}

impl Field {
    pub(crate) fn plain(text: &str) -> Self {
        Self::Text(text.to_owned())
    }

    /// A cell in which nothing is missing, and which leaves a column of numbers numeric.
    pub(crate) fn blank() -> Self {
        Self::Named(0.into(), String::new())
    }

    pub(crate) fn count(count: usize) -> Self {
        Self::Named(count.into(), count.to_string())
    }

    /// A number that people read without decimals if it is whole. One that is missing or not finite
    /// leaves the field empty.
    pub(crate) fn measured(number: Option<f64>) -> Self {
        match number {
            Some(whole) if whole.fract() == 0.0 => Self::Named(whole.into(), whole.to_string()),
            Some(number) if number.is_finite() => Self::Number(number),
            Some(_) | None => Self::Empty,
        }
    }

    /// The same number, which people read with the sign of its bound.
    pub(crate) fn bounded(self, bounded: Bounded) -> Self {
        if bounded == Bounded::Exact {
            return self;
        }
        let text = format!("{}{}", bounded.sign(), self.text());
        match self {
            Self::Number(number) => Self::Named(number.into(), text),
            Self::Named(value, _) => Self::Named(value, text),
            Self::Text(_) | Self::Empty => self,
        }
    }

    /// Returns the display text of the field.
    pub fn text(&self) -> String {
        match self {
            Self::Text(text) | Self::Named(_, text) => text.clone(),
            Self::Number(number) => number_text(*number),
            Self::Empty => "-".to_owned(),
        }
    }
}
