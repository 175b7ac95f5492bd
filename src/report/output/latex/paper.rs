//! The selected figures as PDF with their tables, and `main.tex`, which includes them all.
//!
//! Plain pdflatex compiles the file, with graphicx and booktabs as the only extra packages. A caption
//! has the title of its figure and its conditions.

use super::glyph_fallbacks;
use crate::figures::{Figure, FigureError};
use crate::format::escape;
use crate::format::table::PageLayout;
use crate::model::FigureReport;
use crate::output::figure_files::{create_dir, draw, latex_table};
use crate::render::plot::Theme;
use crate::render::tables::print_table;
use crate::text::caption::{Caption, shared_setup};
use distkv_experiment::figure_spec::Width;
use distkv_experiment::result::{ResultError, write_atomically};
use std::path::{Path, PathBuf};
use thiserror::Error;

/// The characters of small text across a column.
const COLUMN_CHARACTERS: usize = 50;
/// The same across a page.
const PAGE_CHARACTERS: usize = 108;
/// The number of figures after which LaTeX must place all waiting figures and tables.
const FIGURES_PER_PAGE: usize = 2;

/// The paper cannot be written.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum PaperError {
    /// Never returned, because every build draws PDFs.
    #[error("this program draws no PDFs")]
    NoPdf,
    #[error(transparent)]
    Figure(#[from] FigureError),
    #[error(transparent)]
    File(#[from] ResultError),
}

/// The figures marked `paper = true`, or all figures if none is marked.
pub fn chosen<'r, 'a>(figures: &'r [FigureReport<'a>]) -> Vec<&'r FigureReport<'a>> {
    let has_marked = figures.iter().any(|report| report.figure.style.paper);
    figures.iter().filter(|report| report.figure.style.paper || !has_marked).collect()
}

/// The path of `main.tex` for a run that is drawn into `out`.
pub fn main_path(out: &Path) -> PathBuf {
    out.join("paper/main.tex")
}

/// Writes the drawings and tables of the [`chosen`] figures into `out/paper`.
pub fn write_figures(
    out: &Path,
    figures: &[FigureReport<'_>],
    theme: &Theme,
) -> Result<(), PaperError> {
    let dir = out.join("paper");
    create_dir(&dir)?;
    for &FigureReport { figure, .. } in chosen(figures) {
        let pdf = draw(theme, figure, true)?.pdf;
        write_atomically(&dir.join(format!("{}.pdf", figure.id)), &pdf)?;
        write_atomically(&dir.join(format!("{}.tex", figure.id)), latex_table(figure).as_bytes())?;
    }
    Ok(())
}

/// Writes `main.tex` beside the files of [`write_figures`].
pub fn write_main(out: &Path, figures: &[FigureReport<'_>]) -> Result<(), PaperError> {
    Ok(write_atomically(&main_path(out), main_tex(&chosen(figures)).as_bytes())?)
}

/// The text of `main.tex`, which includes every figure with its caption and its table.
pub fn main_tex(figures: &[&FigureReport<'_>]) -> String {
    let setup = shared_setup(figures.iter().map(|report| report.figure));
    let mut body = format!("\\paragraph{{Setup.}} {}\n", escape::latex(&setup));
    // All text that the document prints, with that of the included tables.
    let mut printed = String::new();
    for (index, report) in figures.iter().enumerate() {
        let figure = report.figure;
        let table = print_table(figure);
        printed.push_str(&table.tex(&figure.title));
        printed.push_str(&report.caption.body);
        body.push_str(&figure_float(figure, &report.caption));
        if table.is_long() {
            body.push_str(&long_table(&figure.id));
            continue;
        }
        body.push_str(&table_float(&figure.id, &table));
        if (index + 1) % FIGURES_PER_PAGE == 0 {
            body.push_str("\\clearpage\n");
        }
    }
    format!(
        "% Written by distkv plot --paper. Compile with: pdflatex main.tex\n\
         \\documentclass[twocolumn]{{article}}\n\\usepackage[T1]{{fontenc}}\n\
         \\usepackage[utf8]{{inputenc}}\n\\usepackage{{graphicx}}\n\\usepackage{{booktabs}}\n{}\
         \\begin{{document}}\n\\title{{DistKV: measured figures}}\n\\date{{}}\n\\maketitle\n\
         {body}\\end{{document}}\n",
        glyph_fallbacks(&printed)
    )
}

fn figure_float(figure: &Figure, caption: &Caption) -> String {
    let id = &figure.id;
    let lead = escape::latex(&caption.lead);
    let body = escape::latex(&caption.body);
    // A closing bracket would end the optional argument.
    let short = lead.replace(']', "{]}");
    // The environments with a star span both columns.
    let (star, width) = match figure.style.width {
        Width::Column => ("", "\\columnwidth"),
        Width::Text | Width::Slide => ("*", "\\textwidth"),
    };
    format!(
        "\n\\begin{{figure{star}}}[ht]\n\\centering\n\\includegraphics[width={width}]{{{id}}}\n\
         \\caption[{short}]{{\\textbf{{{lead}.}} {body}}}\n\\label{{fig:{id}}}\n\
         \\end{{figure{star}}}\n"
    )
}

fn table_float(id: &str, table: &PageLayout) -> String {
    let star = if table.width() <= COLUMN_CHARACTERS { "" } else { "*" };
    let content = if table.width() <= PAGE_CHARACTERS {
        format!("\\footnotesize\n\\input{{{id}.tex}}")
    } else {
        format!("\\resizebox{{\\textwidth}}{{!}}{{%\n\\input{{{id}.tex}}}}")
    };
    let caption = table_caption(id);
    format!(
        "\\begin{{table{star}}}[ht]\n\\centering\n{content}\n\\caption{{{caption}}}\n\
         \\end{{table{star}}}\n"
    )
}

/// A float cannot continue over several pages, so a long table is set as text.
fn long_table(id: &str) -> String {
    let caption = table_caption(id);
    format!("\\onecolumn\n{caption}\n\n{{\\footnotesize\\input{{{id}.tex}}}}\n\\twocolumn\n")
}

fn table_caption(id: &str) -> String {
    format!("The points of Figure~\\ref{{fig:{id}}}, with any intervals in brackets.")
}
