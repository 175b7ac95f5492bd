//! Print layout for the data of a figure, with one row per position on the axes and one column per
//! series. Each cell holds an estimate with its confidence interval.
//!
//! For the complete, machine-readable table, see [`super::table`].

use super::data::FigureData;
use crate::format::table::{Field, PageLayout, Table};
use crate::render::tables::print_table;
use serde_json::Value;

/// A table with a column for each series.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Across {
    /// A description of the quantity in the cells.
    pub what: String,
    /// The headings of the leading columns, which identify the position on the axes.
    pub places: Vec<String>,
    /// The headings of the remaining columns, one per series.
    pub series: Vec<String>,
    /// The rows, each with its position labels and one cell per series. Missing values are empty.
    pub rows: Vec<(Vec<String>, Vec<String>)>,
}

impl Across {
    /// Builds the table for a figure.
    pub fn of(data: &FigureData) -> Self {
        let PageLayout { table, heading, label_columns } = print_table(&data.to_figure());
        let headings = table.columns.iter().map(|column| match column.heading.as_str() {
            " " => String::new(),
            heading => heading.to_owned(),
        });
        let mut places: Vec<String> = headings.collect();
        let series = places.split_off(label_columns);
        let mut rows = Vec::new();
        for row in &table.rows {
            let mut labels: Vec<String> = row.iter().map(text_or_empty).collect();
            let values = labels.split_off(label_columns);
            rows.push((labels, values));
        }
        Self { what: heading, places, series, rows }
    }

    /// Formats the table as a LaTeX `tabular` with booktabs rules, preceded by `title` as a
    /// comment.
    ///
    /// Series that exceed the page width continue below, and rows that exceed the page height
    /// continue in another `tabular`.
    pub fn tex(&self, title: &str) -> String {
        self.to_layout().tex(title)
    }

    /// Returns the approximate width of [`Self::tex`], in characters.
    #[expect(clippy::cast_possible_truncation, reason = "a table is at most a page wide")]
    pub fn width(&self) -> usize {
        // A digit is half an em wide.
        (self.to_layout().width_em() * 2.0).ceil() as usize
    }

    fn to_layout(&self) -> PageLayout {
        let mut rows = Vec::new();
        for (labels, values) in &self.rows {
            let mut row: Vec<Field> = labels.iter().cloned().map(Field::Text).collect();
            row.resize(self.places.len(), Field::plain(""));
            row.extend(values.iter().map(|text| value_field(text)));
            row.resize(self.places.len() + self.series.len(), Field::Empty);
            rows.push(row);
        }
        let headings = self.places.iter().chain(&self.series).map(String::as_str);
        PageLayout {
            table: Table::for_people(headings, rows),
            heading: self.what.clone(),
            label_columns: self.places.len(),
        }
    }
}

fn text_or_empty(field: &Field) -> String {
    if *field == Field::Empty { String::new() } else { field.text() }
}

fn value_field(text: &str) -> Field {
    if text.is_empty() { Field::Empty } else { Field::Named(Value::Null, text.to_owned()) }
}
