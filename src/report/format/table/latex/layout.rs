//! Chooses how a table of any size is set, so that it fits on a page.

use super::tabular::{Grid, Row, Style, Typeset};
use crate::format::escape;
use crate::format::table::{Field, Table};

/// A table for print. Headings wrap; if that is not enough, the font is reduced, intervals move
/// below their values, and finally columns continue below. Rows that do not fit on a page continue
/// in a further `tabular`.
#[derive(Clone, Debug)]
pub struct PageLayout {
    pub table: Table,
    /// It spans all columns, and says what the values are.
    pub heading: String,
    /// The number of leading columns that name a row. The last of them is printed as a column, and
    /// the others name groups of rows.
    pub label_columns: usize,
}

impl PageLayout {
    /// The whole table, with `title` as a comment above it.
    pub fn tex(&self, title: &str) -> String {
        let tabulars = self.typeset().tabulars;
        let mut text = escape::latex_comment(title);
        if tabulars.len() > 1 {
            text.push_str("% This table is longer than a page. Include it outside of a float.\n");
        }
        text + &tabulars.join("\n\\medskip\n")
    }

    /// A `tabular` for each page.
    pub fn pages(&self) -> Vec<String> {
        self.typeset().tabulars
    }

    /// An upper estimate of its width in em.
    pub fn width_em(&self) -> f64 {
        self.typeset().width
    }

    /// The setting with the fewest bands of columns, and among those the fewest pages.
    fn typeset(&self) -> Typeset {
        let grid = self.grid();
        let mut best = best_style(&grid);
        // Series that do not fit side by side are easier to compare as rows than in several bands.
        if best.bands > 1
            && let Some(transposed) = grid.transposed()
        {
            let other = best_style(&transposed);
            if other.bands <= best.bands {
                best = other;
            }
        }
        best
    }

    fn grid(&self) -> Grid {
        let headings: Vec<String> =
            self.table.columns.iter().map(|column| column.heading.trim().to_owned()).collect();
        let (label_headings, value_headings) = headings.split_at(self.label_columns);
        let mut rows = Vec::new();
        for fields in &self.table.rows {
            let (labels, values) = fields.split_at(self.label_columns);
            let mut labels: Vec<String> = labels.iter().map(Field::text).collect();
            let label = labels.pop().unwrap_or_default();
            labels.retain(|label| !label.is_empty());
            let values = values.iter().map(|field| (*field != Field::Empty).then(|| field.text()));
            rows.push(Row { group: labels.join(", "), label, values: values.collect() });
        }
        Grid {
            title: self.heading.clone(),
            label_heading: label_headings.last().cloned().unwrap_or_default(),
            spanning_heading: String::new(),
            value_headings: value_headings.to_vec(),
            rows,
        }
    }
}

/// Of styles that are equally good, the earlier one is easier to read.
fn best_style(grid: &Grid) -> Typeset {
    let cost = |typeset: &Typeset| (typeset.bands, typeset.tabulars.len());
    let mut best = grid.typeset(Style::Plain);
    for style in [Style::Small, Style::Stacked] {
        let other = grid.typeset(style);
        if cost(&other) < cost(&best) {
            best = other;
        }
    }
    best
}
