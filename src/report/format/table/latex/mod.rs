//! Writes a table as LaTeX with booktabs' rules, laid out to fit on a page.

mod cell;
mod layout;
mod tabular;

pub use layout::PageLayout;

use askama::Template;

/// A table with booktabs' rules, which is reduced if it is wider than the line.
#[derive(Template)]
#[template(path = "tabular.tex", syntax = "latex", escape = "none")]
pub struct Tabular<'a> {
    /// The argument of the environment.
    pub columns: &'a str,
    /// In LaTeX.
    pub rows: &'a str,
    /// True for `\footnotesize` and narrow gaps, instead of those of the document.
    pub is_small: bool,
}

/// One row of `cells`, which are LaTeX already. Without the guard, LaTeX would read a row that
/// starts with `[` or `*` as an argument of the line before.
fn latex_row(cells: impl IntoIterator<Item = String>) -> String {
    let cells: Vec<String> = cells.into_iter().collect();
    let row = cells.join(" & ");
    let guard = if row.starts_with(['[', '*']) { "{}" } else { "" };
    format!("{guard}{row} \\\\\n")
}
