//! Writes a table as LaTeX with booktabs' rules: whole, or in pieces that fit on a page.

use super::{Field, Table};
use crate::format::escape;
use serde_json::Value;

/// Characters across the text of a LaTeX page with one column.
const PAGE_WIDTH: usize = 68;
/// Lines of a table down such a page.
const PAGE_LINES: usize = 40;
/// The space between two columns, in characters.
const COLUMN_GAP: usize = 3;

impl Table {
    /// A `tabular` with booktabs' rules, `title` as a comment above it.
    pub fn tex(&self, title: &str) -> String {
        escape::latex_comment(title) + &self.tabular(None, &[])
    }

    /// The `tabular` under a heading for all columns. Tables with as many columns continue it `below`.
    fn tabular(&self, heading: Option<&str>, below: &[Self]) -> String {
        let (headings, rows) = self.read_by_people();
        let alignment: String = (0..headings.len())
            .map(|index| if rows.iter().all(|row| is_numeric(row[index])) { 'r' } else { 'l' })
            .collect();
        let mut parts = Vec::new();
        if let Some(heading) = heading {
            let heading = escape::latex(heading);
            parts.push(format!("\\multicolumn{{{}}}{{c}}{{{heading}}} \\\\\n", headings.len()));
        }
        for table in std::iter::once(self).chain(below) {
            let (headings, rows) = table.read_by_people();
            parts.push(latex_row(headings.into_iter().map(str::to_owned)));
            let rows = rows.into_iter().map(|row| latex_row(row.into_iter().map(Field::text)));
            parts.push(rows.collect());
        }
        let parts = parts.join("\\midrule\n");
        format!(
            "\\begin{{tabular}}{{{alignment}}}\n\\toprule\n{parts}\\bottomrule\n\\end{{tabular}}\n"
        )
    }
}

/// How a table of any size is set on pages. Value columns that do not fit side by side continue
/// below, and rows that do not fit on a page continue in a further `tabular`.
#[derive(Clone, Debug)]
pub struct PageLayout {
    pub table: Table,
    /// It spans all columns, and says what the values are.
    pub heading: String,
    /// The number of leading columns that name a row. Every piece repeats them.
    pub label_columns: usize,
}

impl PageLayout {
    /// All pieces, with `title` as a comment above them.
    pub fn tex(&self, title: &str) -> String {
        let pieces = self.pieces();
        let heading = Some(self.heading.as_str());
        let tabulars = match pieces.split_first() {
            Some((first, below)) if !self.is_long() => vec![first.tabular(heading, below)],
            Some(_) | None => pieces.iter().map(|piece| piece.tabular(heading, &[])).collect(),
        };
        escape::latex_comment(title) + &tabulars.join("\n\\medskip\n")
    }

    /// True if the pieces together are longer than a page.
    pub fn is_long(&self) -> bool {
        let bands = self.value_columns().div_ceil(self.columns_per_piece());
        bands * (self.table.rows.len() + 2) > PAGE_LINES - 2
    }

    /// The approximate width in characters.
    pub fn width(&self) -> usize {
        self.width_with(self.columns_per_piece()).max(self.heading.chars().count())
    }

    fn value_columns(&self) -> usize {
        self.table.columns.len() - self.label_columns
    }

    fn pieces(&self) -> Vec<Table> {
        let count = self.columns_per_piece();
        let mut pieces = Vec::new();
        for first in (0..self.value_columns().max(1)).step_by(count) {
            let columns = self.cut(&self.table.columns, first, count);
            for rows in self.table.rows.chunks(PAGE_LINES - 4) {
                let rows = rows.iter().map(|row| self.cut(row, first, count)).collect();
                pieces.push(Table { columns: columns.clone(), rows });
            }
        }
        pieces
    }

    /// The labels of a row, followed by `count` of its values from `first` on.
    fn cut<T: Clone>(&self, row: &[T], first: usize, count: usize) -> Vec<T> {
        let (labels, values) = row.split_at(self.label_columns);
        labels.iter().chain(values.iter().skip(first).take(count)).cloned().collect()
    }

    /// The most value columns that fit side by side, and at least one.
    fn columns_per_piece(&self) -> usize {
        let mut counts = (2..=self.value_columns()).rev();
        counts.find(|count| self.width_with(*count) <= PAGE_WIDTH).unwrap_or(1)
    }

    /// The width with `count` value columns side by side.
    fn width_with(&self, count: usize) -> usize {
        let widths: Vec<usize> =
            (0..self.table.columns.len()).map(|index| self.column_width(index)).collect();
        let (labels, values) = widths.split_at(self.label_columns);
        let stacked = (0..count).filter_map(|first| values.iter().skip(first).step_by(count).max());
        labels.iter().chain(stacked).sum()
    }

    fn column_width(&self, index: usize) -> usize {
        let fields = self.table.rows.iter().map(|row| &row[index]);
        let filled = fields.filter(|field| **field != Field::Empty);
        let heading = self.table.columns[index].heading.trim().chars().count();
        filled.map(|field| field.text().chars().count()).fold(heading, usize::max) + COLUMN_GAP
    }
}

const fn is_numeric(field: &Field) -> bool {
    match field {
        Field::Number(_) | Field::Empty | Field::Named(Value::Null, _) => true,
        Field::Text(_) | Field::Named(..) => false,
    }
}

/// One row of a LaTeX table. Without the guard, LaTeX would read a row that starts with `[` or `*`
/// as an argument of the line before.
fn latex_row(fields: impl Iterator<Item = String>) -> String {
    let fields: Vec<String> = fields.map(|field| escape::latex(&field)).collect();
    let row = fields.join(" & ");
    let guard = if row.starts_with(['[', '*']) { "{}" } else { "" };
    format!("{guard}{row} \\\\\n")
}
