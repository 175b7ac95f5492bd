//! The directory `paper/`, which contains the selected figures as PDF, their tables, and a LaTeX
//! file that includes them all.
//!
//! The file compiles with pdflatex and needs only the packages geometry, graphicx and booktabs.
//! Each caption states the title of the figure and its experimental conditions.

pub use crate::output::latex::paper::PaperError;

use super::data::FigureData;
use super::to_figures;
use crate::model::FigureReport;
use crate::output::latex::paper;
use crate::render::plot::Theme;
use std::path::{Path, PathBuf};

/// Writes `paper/` into the directory of a run and returns the path of `main.tex`.
///
/// # Errors
/// Returns [`PaperError`] if a figure cannot be drawn or a file cannot be written.
pub fn write(run: &Path, figures: &[FigureData]) -> Result<PathBuf, PaperError> {
    let (main, _) = write_figures(run, figures)?;
    let figures = to_figures(figures);
    paper::write_main(run, &FigureReport::for_all(&figures), &Theme::new(&figures, &[]))?;
    Ok(main)
}

/// Writes the figures like [`write()`], but leaves `main.tex` unchanged. Also returns the figures
/// that were written.
///
/// # Errors
/// Fails in the same cases as [`write()`].
pub fn write_figures(
    run: &Path,
    figures: &[FigureData],
) -> Result<(PathBuf, Vec<FigureData>), PaperError> {
    let converted = to_figures(figures);
    let reports = FigureReport::for_all(&converted);
    let selected = paper::chosen(&reports).into_iter().map(|report| report.figure);
    paper::write_figures(run, selected, &Theme::new(&converted, &[]), None)?;
    Ok((paper::main_path(run), chosen(figures.iter()).into_iter().cloned().collect()))
}

/// Returns the figures marked `paper = true`, or all figures if none is marked.
pub fn chosen<'a>(figures: impl Iterator<Item = &'a FigureData> + Clone) -> Vec<&'a FigureData> {
    let marked: Vec<&FigureData> = figures.clone().filter(|data| data.adjusted.paper).collect();
    if marked.is_empty() { figures.collect() } else { marked }
}

/// Returns the contents of `main.tex`, which includes every figure with its caption and table.
pub fn main_tex(figures: &[FigureData]) -> String {
    let figures = to_figures(figures);
    let reports = FigureReport::for_all(&figures);
    paper::main_tex(&reports.iter().collect::<Vec<_>>(), &Theme::new(&figures, &[]))
}
