//! The files of each figure: SVG, PNG and PDF, with the plotted points as CSV and as a LaTeX table.
//! A break-even figure also has its fits as JSON.

use super::break_even_json;
use crate::figures::{Figure, FigureError};
use crate::render::plot::{Drawing, Theme};
use crate::render::tables::{dagger_note, data_table, print_table};
use crate::text::caption::full_method;
use askama::Template;
use distkv_experiment::atomic_file::{ResultError, write_generated};
use distkv_experiment::parallel;
use std::path::Path;

/// The file with the table of a figure.
#[derive(Template)]
#[template(path = "table.tex", syntax = "latex")]
struct TableFile {
    /// In LaTeX, with the comment above it.
    table: String,
    note: Option<String>,
}

/// Writes the files of each figure into `dir`.
pub fn write(dir: &Path, figures: &[Figure], theme: &Theme) -> Result<(), FigureError> {
    create_dir(dir)?;
    let drawings = parallel::try_map(figures, |figure| draw(theme, figure, figure.style.bare))?;
    // The list of generated files is in the order of writing, which must not vary.
    for (figure, drawing) in figures.iter().zip(&drawings) {
        write_one(dir, figure, drawing)?;
    }
    Ok(())
}

fn write_one(dir: &Path, figure: &Figure, drawing: &Drawing) -> Result<(), FigureError> {
    let path = |extension: &str| dir.join(format!("{}.{extension}", figure.id));
    write_generated(&path("svg"), drawing.svg.as_bytes())?;
    write_generated(&path("png"), &drawing.png)?;
    write_generated(&path("pdf"), &drawing.pdf)?;
    write_generated(&path("csv"), data_table(figure).csv().as_bytes())?;
    write_generated(&path("tex"), latex_table(figure).as_bytes())?;
    if let Some(json) = break_even_json::text(figure) {
        write_generated(&path("json"), json.as_bytes())?;
    }
    Ok(())
}

/// Draws `figure`; without title and footnote if it `is_bare`.
pub fn draw(theme: &Theme, figure: &Figure, is_bare: bool) -> Result<Drawing, FigureError> {
    theme.draw(figure, is_bare).map_err(|error| FigureError::draw(&figure.id, error))
}

/// The table of `figure` for print, under a comment with its title and its method.
pub(super) fn latex_table(figure: &Figure) -> String {
    let comment = format!("{} ({}); {}", figure.title, figure.id, full_method(figure));
    TableFile { table: print_table(figure).tex(&comment), note: dagger_note(figure) }.to_string()
}

pub(super) fn create_dir(dir: &Path) -> Result<(), ResultError> {
    std::fs::create_dir_all(dir).map_err(|source| ResultError::Io { path: dir.to_owned(), source })
}
