//! Writes every figure that has results: SVG, PNG and PDF, with the plotted points
//! as CSV and a LaTeX table.
//!
//! Figures depend on results alone: the same results give the same bytes.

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

/// Draws into `dir` all figures of `experiments` for which `results` have points.
pub fn draw_all(
    experiments: &[Experiment],
    results: &[TrialResult],
    dir: &Path,
) -> Result<Vec<FigureData>, FigureError> {
    let figures = build_all(experiments, &built_in_catalogue(), &Trial::from_results(results))?;
    figure_files::write(dir, &figures, &Theme::new(&figures, experiments))?;
    Ok(figures.iter().map(FigureData::from_figure).collect())
}

/// Messages about selections and names in figures that match no trial. Each names the figures, the
/// key and the available values.
pub fn unmatched(experiments: &[Experiment], results: &[TrialResult]) -> Vec<String> {
    diagnostics::messages(&diagnostics::find_problems(experiments, &Trial::from_results(results)))
}
