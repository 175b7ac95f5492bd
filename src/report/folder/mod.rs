//! Reads the results in the directory of a run, decides its predictions, and writes its figures and
//! report.

mod benchmarks;
#[cfg(test)]
mod budget_tests;
mod comparison;
mod definitions;
mod draw;
mod error;
mod explain;
mod live;
mod older_runs;
mod read;
mod selection;
#[cfg(test)]
mod tests;
mod text;
mod verdicts;
mod wishes;

pub use benchmarks::draw_benchmarks;
pub use comparison::{compare_points, compare_predictions, compare_verdicts};
pub use definitions::Definitions;
pub use draw::{Drawn, Wanted};
pub use error::FolderError;
pub use explain::ExplainError;
pub use live::LiveReport;
pub use text::{catalogue_at, catalogue_of_run};

use crate::trials::Trial;
use distkv_experiment::effort::Efforts;
use distkv_experiment::{DefinedPoints, Overrides};
use std::path::Path;

/// The results of a run, together with the definitions of its experiments.
pub struct RunFolder<'a> {
    dir: &'a Path,
    definitions: Definitions,
    overrides: Overrides,
    efforts: Efforts,
    defined: DefinedPoints,
    /// The selected trials, including invalid ones.
    trials: Vec<Trial>,
    /// Invalid trials that were repeated.
    set_aside: Vec<Trial>,
    notice: &'a dyn Fn(&str),
}
