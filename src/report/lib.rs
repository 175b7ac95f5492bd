//! Statistical analysis of results, and the figures and reports that are generated from them.
//!
//! This crate runs no trials. It only reads result files, and the same files always produce
//! identical output. [`folder::RunFolder`] turns the directory of a run into verdicts, figures and
//! a report.
//!
//! The source directories form layers, each of which imports only earlier ones:
//!
//! 1. `format` and `statistics`: number formatting, escaping and tables; tests on paired trials.
//! 2. `trials`: results with parsed parameters.
//! 3. `points`: the table of points, which has every estimate and note once.
//! 4. `comparisons`: the rule that finds a point's baseline, and the ratio between the two.
//! 5. `names`: the names of systems, conditions and metrics.
//! 6. `figures`: the rows that each figure selects from the table of points.
//! 7. `analysis`: trends, configurations, predictions and the quality of a run, as typed values.
//! 8. `text`: the wording of captions, answers and tables.
//! 9. `model`: the report, which holds all of the above for one run.
//! 10. `render`: the rendering of a figure as a drawing and as tables.
//! 11. `output`: the terminal, Markdown, HTML, LaTeX and JSON outputs of the report.
//! 12. [`folder`]: reading a run and writing its files.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

mod analysis;
mod comparisons;
mod figures;
pub mod folder;
mod format;
mod model;
mod names;
mod output;
mod points;
mod render;
mod statistics;
#[cfg(test)]
mod tests;
mod text;
mod trials;

pub use analysis::costs::Prices;
pub use analysis::regression::{CompareVerdict, Criterion, RunComparison};
pub use analysis::reproduction::{Agreement, Reproduction};
pub use format::number_text;
pub use format::table::terminal_table;
pub use text::explanation::forecast;
pub use text::reproduction::reproduction_table;
