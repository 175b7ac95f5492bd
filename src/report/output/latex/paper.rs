//! The figures as PDF with their tables, and a `main.tex` that only lists them. That is for figures
//! which are drawn without their report; a whole run gets the [`chapter`].

use super::chapter;
use super::document::{self, Document, Paragraph, Part};
use super::floats;
use crate::analysis::systems::SystemCost;
use crate::figures::{Figure, FigureError};
use crate::model::FigureReport;
use crate::output::figure_files::{create_dir, latex_table};
use crate::render::plot::Theme;
use crate::text::caption::shared_setup;
use distkv_experiment::atomic_file::{ResultError, remove_generated, write_generated};
use distkv_experiment::figure::Width;
use distkv_experiment::{parallel, text};
use std::path::{Path, PathBuf};

/// The width of the text in a thesis of the class `report` at 11 points.
const NARROW_WIDTH_CM: f64 = 12.6;

/// The figures marked `paper = true`, or all figures if none is marked.
pub fn chosen<'r, 'a>(figures: &'r [FigureReport<'a>]) -> Vec<&'r FigureReport<'a>> {
    let has_marked = figures.iter().any(|report| report.figure.style.paper);
    figures.iter().filter(|report| report.figure.style.paper || !has_marked).collect()
}

/// The path of `main.tex` for a run that is drawn into `out`.
pub fn main_path(out: &Path) -> PathBuf {
    out.join("paper/main.tex")
}

/// Writes the drawings and tables of `figures` into `out/paper`. If they have just been `drawn` into a
/// folder, those without a title are copied from there.
pub fn write_figures<'a>(
    out: &Path,
    figures: impl IntoIterator<Item = &'a Figure>,
    theme: &Theme,
    drawn: Option<&Path>,
) -> Result<(), FigureError> {
    let dir = out.join("paper");
    create_dir(&dir)?;
    let mut narrow_theme = theme.clone();
    narrow_theme.width_cm = Some(NARROW_WIDTH_CM);
    let figures: Vec<&Figure> = figures.into_iter().collect();
    let name = |figure: &Figure| format!("{}.pdf", figure.id);
    let pdfs = parallel::try_map(&figures, |figure| -> Result<_, FigureError> {
        let pdf = match drawn {
            Some(folder) if figure.style.bare => {
                let path = folder.join(name(figure));
                std::fs::read(&path).map_err(|source| ResultError::Io { path, source })?
            }
            Some(_) | None => {
                theme.draw_bare_pdf(figure).map_err(|error| FigureError::draw(&figure.id, error))?
            }
        };
        let is_wide = theme.width_cm.is_none() && figure.style.width == Width::Text;
        // If the narrow sheet has no room for the figure, LaTeX reduces the wide one.
        let narrow = if is_wide { narrow_theme.draw_bare_pdf(figure).ok() } else { None };
        Ok((pdf, narrow))
    })?;
    for (figure, (pdf, narrow)) in figures.into_iter().zip(pdfs) {
        write_generated(&dir.join(name(figure)), &pdf)?;
        if !chapter::FILES.contains(&figure.id.as_str()) {
            write_generated(
                &dir.join(format!("{}.tex", figure.id)),
                latex_table(figure).as_bytes(),
            )?;
        }
        write_narrow(&dir.join("narrow"), &name(figure), narrow.as_deref())?;
    }
    Ok(())
}

/// Writes the diagram of `systems` into `dir`, as the drawing `id`.
pub(super) fn write_diagram(
    dir: &Path,
    id: &str,
    systems: &[SystemCost],
    theme: &Theme,
) -> Result<(), FigureError> {
    let mut narrow_theme = theme.clone();
    narrow_theme.width_cm = Some(NARROW_WIDTH_CM);
    let draw =
        |theme: &Theme| theme.draw_systems(systems).map_err(|error| FigureError::draw(id, error));
    let narrow = if theme.width_cm.is_none() { Some(draw(&narrow_theme)?) } else { None };
    let name = format!("{id}.pdf");
    write_generated(&dir.join(&name), &draw(theme)?)?;
    Ok(write_narrow(&dir.join("narrow"), &name, narrow.as_deref())?)
}

/// Without a `pdf`, removes that of an earlier drawing, which LaTeX would prefer to the new one.
fn write_narrow(dir: &Path, name: &str, pdf: Option<&[u8]>) -> Result<(), ResultError> {
    let path = dir.join(name);
    match pdf {
        Some(pdf) => {
            create_dir(dir)?;
            write_generated(&path, pdf)
        }
        None => remove_generated(&path),
    }
}

/// Writes `main.tex` beside the files of [`write_figures`].
pub fn write_main(
    out: &Path,
    figures: &[FigureReport<'_>],
    theme: &Theme,
) -> Result<(), FigureError> {
    Ok(write_generated(&main_path(out), main_tex(&chosen(figures), theme).as_bytes())?)
}

/// The text of `main.tex`, which includes every figure with its caption and its table.
fn main_tex(figures: &[&FigureReport<'_>], theme: &Theme) -> String {
    let setup = Paragraph {
        lead: Some(text!("setup-title")),
        sentences: vec![shared_setup(figures.iter().map(|report| report.figure))],
        footnote: None,
    };
    let floats = figures.iter().flat_map(|report| floats::of_figure(report, theme)).collect();
    let body =
        document::body("figures", &[Part { heading: None, paragraphs: vec![setup], floats }]);
    Document {
        name: "main",
        title: text!("latex-list-title"),
        body: Some(&body),
        references: Vec::new(),
        theme,
    }
    .to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{experiment, figure, results};

    fn main_at(width_cm: Option<f64>) -> String {
        let experiment = experiment("x = 'value_bytes'\ny = 'throughput'");
        let figures = [figure(&experiment, &results(&[(1024, 200.0)]))];
        let mut theme = Theme::new(&figures, &[]);
        theme.width_cm = width_cm;
        main_tex(&[&FigureReport::new(&figures[0])], &theme)
    }

    #[test]
    fn the_page_is_wide_enough_for_the_figures() {
        for (width_cm, page) in
            [(None, "21.00cm"), (Some(14.0), "21.00cm"), (Some(25.0), "30.10cm")]
        {
            let text = main_at(width_cm);
            assert!(text.contains(&format!("paperwidth={page}")), "{text}");
        }
    }
}
