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

/// A figure that cannot be made.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum FigureError {
    #[error("figure {id}: {reason}")]
    Draw { id: String, reason: String },
    #[error(
        "figure {id}: results {one} and {other} are the same point but differ in a parameter; \
         name it in the figure's series, facet or only, or give each profile or --set its own \
         --out directory"
    )]
    Mixed { id: String, one: String, other: String },
    #[error(transparent)]
    File(#[from] ResultError),
}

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
        write_atomically(&file("tex"), Across::of(data).tex(&title).as_bytes())?;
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
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let mut all = Vec::new();
    for experiment in experiments {
        let (entry, first) = (catalogue.get(&experiment.id), all.len());
        for spec in &experiment.figures {
            let mixed =
                |Mixed { one, other }| FigureError::Mixed { id: spec.id.clone(), one, other };
            let plain = FigureData::of(experiment, spec, &rows).map_err(mixed)?;
            let panels = entry.and_then(|entry| entry.panels.get(&spec.id));
            let panelled =
                panels.and_then(|all| crate::panels::figure(experiment, (spec, all), &rows));
            if let Some(twin) = crate::peak::twin(spec)
                && panelled.is_none()
                && crate::peak::is_in_all(
                    rows.iter().filter(|row| row.is_selected(experiment, spec)),
                )
            {
                all.extend(FigureData::of(experiment, &twin, &rows).map_err(mixed)?);
            }
            all.extend(panelled.or(plain));
            if entry.is_some_and(|entry| !entry.has_figures) {
                all.extend(crate::load_curve::figure(experiment, spec, &rows).map_err(mixed)?);
            }
        }
        if let Some(tolerance) = entry.and_then(|entry| entry.tolerance) {
            all[first..].iter_mut().for_each(|figure| figure.set_tolerance(tolerance));
        }
        // Others have measured only the set-up of the file.
        let entry = entry.filter(|_| experiment.overridden.is_empty());
        if entry.is_some_and(|entry| entry.is_beside_thesis) {
            all[first..].iter_mut().for_each(crate::published::thesis::add_published);
        }
        if entry.is_some_and(|entry| entry.is_beside_flexraft) {
            all[first..].iter_mut().for_each(crate::published::flexraft::add_published);
        }
    }
    Ok(all)
}

/// Tries the figures of `planned` before its first trial. `file` is the same experiment without a
/// profile or `--set`. Returns notices about figures that will be missing or incomplete.
///
/// # Errors
/// [`FigureError::Draw`] for a figure that mixes trials, or that no profile of its file can draw.
pub fn check_plan(planned: &Experiment, file: &Experiment) -> Result<Vec<String>, FigureError> {
    let points = |experiment: &Experiment| {
        Experiment { repeats: 1, ..experiment.clone() }.trials(0).unwrap_or_default()
    };
    let (trials, mut notices) = (points(planned), Vec::new());
    let is_drawn_by_file = |id: &str| {
        let spec = file.figures.iter().find(|spec| spec.id == id);
        let profiles = file.profile.keys().filter_map(|name| file.clone().under_profile(name).ok());
        let mut problems =
            profiles.filter_map(|one| Some(plan_problem(&one, spec?, &points(&one))));
        problems.any(|problem| matches!(problem, None | Some(PlanProblem::Partial(_))))
    };
    for spec in planned.figures.iter().filter(|_| !trials.is_empty()) {
        let id = spec.id.clone();
        match plan_problem(planned, spec, &trials) {
            None => {}
            Some(PlanProblem::Unselected(_)) if is_drawn_by_file(&id) => {}
            Some(PlanProblem::Empty(why) | PlanProblem::Unrecorded(why))
                if is_drawn_by_file(&id) =>
            {
                notices.push(format!("figure {id}: not drawn in this run: {why}"));
            }
            Some(PlanProblem::Unrecorded(why)) => {
                let remedy =
                    "choose another y, or trials of a kind and with operations that have it";
                return Err(FigureError::Draw { id, reason: format!("{why}: {remedy}") });
            }
            Some(PlanProblem::Partial(why)) => notices.push(format!("figure {id}: {why}")),
            Some(
                PlanProblem::Mixed(reason)
                | PlanProblem::Unselected(reason)
                | PlanProblem::Empty(reason),
            ) => {
                return Err(FigureError::Draw { id, reason });
            }
        }
    }
    Ok(notices)
}

/// Messages about selections and names in figures that match no trial. Each names the figures, the
/// key and the available values.
pub fn unmatched(experiments: &[Experiment], results: &[TrialResult]) -> Vec<String> {
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let mut found: Vec<(String, Vec<&str>)> = Vec::new();
    for experiment in experiments {
        for spec in &experiment.figures {
            for text in data::unmatched(experiment, spec, &rows) {
                match found.iter_mut().find(|known| known.0 == text) {
                    Some(known) => known.1.push(spec.id.as_str()),
                    None => found.push((text, vec![spec.id.as_str()])),
                }
            }
        }
    }
    let said = |(text, ids): (String, Vec<&str>)| {
        let word = if ids.len() == 1 { "figure" } else { "figures" };
        format!("{word} {}: {text}", ids.join(", "))
    };
    found.into_iter().map(said).collect()
}
