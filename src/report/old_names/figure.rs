//! Writes each figure that has results as SVG, PNG and PDF, and its data as CSV and as a LaTeX
//! table.
//!
//! Figures depend only on the results, so the same results always produce identical files.

pub use crate::figures::FigureError;
pub use crate::figures::diagnostics::check_plan;

use super::built_in_catalogue;
use super::data::FigureData;
use crate::figures::{build_all, diagnostics};
use crate::output::figure_files;
use crate::render::plot::Theme;
use crate::trials::Trial;
use distkv_experiment::Experiment;
use distkv_experiment::result::TrialResult;
use std::path::Path;

/// Draws every figure of `experiments` for which `results` contain data, and writes the files to
/// `dir`.
pub fn draw_all(
    experiments: &[Experiment],
    results: &[TrialResult],
    dir: &Path,
) -> Result<Vec<FigureData>, FigureError> {
    let figures = build_all(experiments, &built_in_catalogue(), &Trial::from_results(results))?;
    figure_files::write(dir, &figures, &Theme::new(&figures, experiments))?;
    Ok(figures.iter().map(FigureData::from_figure).collect())
}

/// Returns a message for each selection or name in a figure that matches no trial. The message
/// lists the affected figures, the key and the available values.
pub fn unmatched(experiments: &[Experiment], results: &[TrialResult]) -> Vec<String> {
    diagnostics::messages(&diagnostics::find_problems(experiments, &Trial::from_results(results)))
}
