//! Writes a table as LaTeX with booktabs' rules: as it is, or laid out to fit on a page.

mod cell;
mod layout;
mod tabular;

pub use layout::PageLayout;

use super::{Field, Table};
use crate::format::escape;
use serde_json::Value;

impl Table {
    /// Formats the table as a LaTeX `tabular` with booktabs rules, preceded by `title` as a
    /// comment.
    pub fn tex(&self, title: &str) -> String {
        let (headings, rows) = self.read_by_people();
        let alignment: String = (0..headings.len())
            .map(|index| if rows.iter().all(|row| is_numeric(row[index])) { 'r' } else { 'l' })
            .collect();
        let mut body = latex_row(headings.into_iter().map(escape::latex)) + "\\midrule\n";
        for row in rows {
            body.push_str(&latex_row(row.into_iter().map(|field| escape::latex(&field.text()))));
        }
        escape::latex_comment(title) + &environment(&alignment, &body) + "\n"
    }
}

const fn is_numeric(field: &Field) -> bool {
    match field {
        Field::Number(_) | Field::Empty | Field::Named(Value::Null, _) => true,
        Field::Text(_) | Field::Named(..) => false,
    }
}

fn environment(alignment: &str, body: &str) -> String {
    format!("\\begin{{tabular}}{{{alignment}}}\n\\toprule\n{body}\\bottomrule\n\\end{{tabular}}")
}

/// One row of `cells`, which are LaTeX already. Without the guard, LaTeX would read a row that
/// starts with `[` or `*` as an argument of the line before.
fn latex_row(cells: impl IntoIterator<Item = String>) -> String {
    let cells: Vec<String> = cells.into_iter().collect();
    let row = cells.join(" & ");
    let guard = if row.starts_with(['[', '*']) { "{}" } else { "" };
    format!("{guard}{row} \\\\\n")
}
