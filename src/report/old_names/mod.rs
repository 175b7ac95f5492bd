//! Paths and types that are kept for compatibility, as re-exports of the layers and conversions to
//! and from their types. Each public module here is re-exported at the crate root. No layer imports
//! any of them.

pub mod across;
pub mod answer;
pub mod bound;
pub mod caption;
pub mod claims;
pub mod compare;
mod conversions;
pub mod cost;
pub mod data;
pub mod draw;
pub mod figure;
pub mod findings;
pub mod page;
pub mod paired;
pub mod paper;
pub mod reproduced;
pub mod summary;
pub mod table;

pub mod benchmarks {
    //! Figures that compare the JSON results of several `distkv bench` runs.

    pub use crate::folder::benchmarks::{draw, draw_as};
}

pub mod hlog {
    //! The latency histograms of a run's trials as interval logs (`.hlog`), for other tools.

    pub use crate::output::hlog::HlogError;

    use crate::trials::Trial;
    use distkv_experiment::result::TrialResult;
    use std::path::Path;

    /// Writes `folder/EXPERIMENT-TRIAL.PHASE.hlog` for each phase of `results` that has latencies,
    /// and returns the number of files.
    ///
    /// Each file has one line per kind of operation. Values are in nanoseconds, as other tools
    /// expect.
    pub fn write_all(folder: &Path, results: &[TrialResult]) -> Result<usize, HlogError> {
        crate::output::hlog::write(folder, &Trial::from_results(results))
    }
}

use crate::figures::Figure;
use data::FigureData;
use distkv_experiment::spec::catalogue::Catalogue;

/// The released functions take no catalogue, and use that of the built-in experiments.
fn built_in_catalogue() -> Catalogue {
    Catalogue::built_in().map(|(_, catalogue)| catalogue).unwrap_or_default()
}

fn to_figures(figures: &[FigureData]) -> Vec<Figure> {
    figures.iter().map(FigureData::to_figure).collect()
}
