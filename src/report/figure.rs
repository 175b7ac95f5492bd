//! Writes every figure that has results: SVG, PNG and PDF, with the plotted points
//! as CSV and a LaTeX table.
//!
//! Figures depend on results alone: the same results give the same bytes.

use super::across::Across;
use super::caption;
use super::data::{self, FigureData, Mixed, PlanProblem, Row, plan_problem};
use super::draw::Theme;
use super::result::{ResultError, TrialResult, write_atomically};
use super::table::Table;
use distkv_experiment::spec::Experiment;
use distkv_experiment::spec::catalogue::Catalogue;
use std::path::Path;
use thiserror::Error;

pub use crate::figures::FigureError;

/// Draws into `dir` all figures of `experiments` for which `results` have points.
pub fn draw_all(
    experiments: &[Experiment],
    results: &[TrialResult],
    dir: &Path,
) -> Result<Vec<FigureData>, FigureError> {
    let drawn = data_of(experiments, results)?;
    write_all(&drawn, dir, &Theme::of(&drawn, experiments))?;
    Ok(drawn)
}

/// Writes the files of each figure into `dir`.
pub(crate) fn write_all(
    figures: &[FigureData],
    dir: &Path,
    theme: &Theme,
) -> Result<(), FigureError> {
    std::fs::create_dir_all(dir)
        .map_err(|source| ResultError::Io { path: dir.to_owned(), source })?;
    for data in figures {
        let drawing = theme.draw(data, data.adjusted.bare)?;
        let file = |ending: &str| dir.join(format!("{}.{ending}", data.id));
        write_atomically(&file("svg"), drawing.svg.as_bytes())?;
        write_atomically(&file("png"), &drawing.png)?;
        write_atomically(&file("pdf"), &drawing.pdf.unwrap_or_default())?;
        write_atomically(&file("csv"), Table::of(data).csv().as_bytes())?;
        let title = format!("{} ({}); {}", data.title, data.id, caption::note(data));
        write_atomically(
            &file("tex"),
            crate::render::tables::print_table(&data.to_figure()).tex(&title).as_bytes(),
        )?;
    }
    Ok(())
}

/// Like [`listed_data`], with the catalogue of the built-in experiments.
pub(crate) fn data_of(
    experiments: &[Experiment],
    results: &[TrialResult],
) -> Result<Vec<FigureData>, FigureError> {
    listed_data((experiments, &crate::findings::built_in_catalogue()), results)
}

/// The data of all figures of `experiments` for which `results` have points.
pub(crate) fn listed_data(
    (experiments, catalogue): (&[Experiment], &Catalogue),
    results: &[TrialResult],
) -> Result<Vec<FigureData>, FigureError> {
    let trials = crate::trials::Trial::from_results(results);
    let figures = crate::figures::build_all(experiments, catalogue, &trials)?;
    Ok(figures.iter().map(FigureData::from_figure).collect())
}

pub use crate::figures::diagnostics::check_plan;

/// Messages about selections and names in figures that match no trial. Each names the figures, the
/// key and the available values.
pub fn unmatched(experiments: &[Experiment], results: &[TrialResult]) -> Vec<String> {
    use crate::figures::diagnostics::{messages, problems};
    let trials = crate::trials::Trial::from_results(results);
    let trials: Vec<_> = trials.iter().collect();
    let mut all = Vec::new();
    for experiment in experiments {
        for spec in &experiment.figures {
            all.extend(
                problems(experiment, spec, &trials).into_iter().map(|p| (spec.id.as_str(), p)),
            );
        }
    }
    messages(all.iter().map(|(id, problem)| (*id, problem)))
}
