//! Writes every figure that has results: SVG, PNG and (feature `pdf`) PDF, with the plotted points
//! as CSV and a LaTeX table.
//!
//! Figures depend on results alone: the same results give the same bytes.

use super::across::Across;
use super::caption;
use super::data::{self, FigureData, Mixed, Row};
use super::draw;
use super::result::{ResultError, TrialResult, write_atomically};
use super::table::Table;
use distkv_experiment::spec::Experiment;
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
    std::fs::create_dir_all(dir)
        .map_err(|source| ResultError::Io { path: dir.to_owned(), source })?;
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let mut drawn = Vec::new();
    for experiment in experiments {
        for spec in &experiment.figures {
            let mixed =
                |Mixed { one, other }| FigureError::Mixed { id: spec.id.clone(), one, other };
            let data = FigureData::of(experiment, spec, &rows).map_err(mixed)?;
            let Some(data) = data else { continue };
            let drawing = draw::draw(&data)?;
            let table = Table::of(&data);
            let file = |ending: &str| dir.join(format!("{}.{ending}", data.id));
            write_atomically(&file("svg"), drawing.svg.as_bytes())?;
            write_atomically(&file("png"), &drawing.png)?;
            if let Some(pdf) = &drawing.pdf {
                write_atomically(&file("pdf"), pdf)?;
            }
            write_atomically(&file("csv"), table.csv().as_bytes())?;
            let title = format!("{} ({}); {}", data.title, data.id, caption::note(&data));
            write_atomically(&file("tex"), Across::of(&data).tex(&title).as_bytes())?;
            drawn.push(data);
        }
    }
    Ok(drawn)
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
