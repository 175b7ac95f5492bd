//! The cost model in a terminal: beside the points of a run, and before a sweep.

mod forecast;
mod listing;
mod processes;
mod section;
#[cfg(test)]
mod tests;

pub use forecast::forecast;
pub use section::{Section, overview};

use crate::format::table::TERMINAL_WIDTH;
use crate::format::{number_text, wrapped};

/// The cell for a number that does not exist.
const NONE: &str = "-";

fn number_cell(number: Option<f64>) -> String {
    number.map_or_else(|| NONE.to_owned(), number_text)
}

fn percent_cell(share: Option<f64>) -> String {
    share.map_or_else(|| NONE.to_owned(), |share| format!("{:.0} %", 100.0 * share))
}

/// `text` in lines that fit a terminal.
fn paragraph(text: &str) -> String {
    wrapped(text, TERMINAL_WIDTH).into_iter().map(|line| line + "\n").collect()
}
