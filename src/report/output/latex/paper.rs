//! The selected figures as PDF with their tables, and `main.tex`, which includes them all.
//!
//! Plain pdflatex compiles the file, with only geometry, graphicx and booktabs as packages. A caption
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

/// The size of the text on a page in centimetres, unless the figures need more. Its width is just
/// enough for a figure of [`Width::Text`], and that of a column for one of [`Width::Column`].
const TEXT_WIDTH_CM: f64 = 17.85;
const TEXT_HEIGHT_CM: f64 = 22.9;
const COLUMN_GAP_CM: f64 = 0.85;
const COLUMN_WIDTH_CM: f64 = (TEXT_WIDTH_CM - COLUMN_GAP_CM) / 2.0;
const MARGIN_CM: f64 = 1.87;
/// The room that a page has for a caption below the highest figure.
const CAPTION_HEIGHT_CM: f64 = 5.0;
/// The width of a column in em of `\footnotesize`, less the wider padding that tables have in it.
const COLUMN_WIDTH_EM: f64 = 27.0;
/// Reduces only a figure that is wider than its float: a slide, or one that was drawn again at
/// another width after `main.tex` had been written.
const WIDTH_LIMIT: &str = "\\makeatletter\n\
    \\def\\drawnwidth{\\ifdim\\Gin@nat@width>\\linewidth\\linewidth\\else\\Gin@nat@width\\fi}\n\
    \\makeatother\n\\setkeys{Gin}{width=\\drawnwidth}\n";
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
pub fn write_main(
    out: &Path,
    figures: &[FigureReport<'_>],
    theme: &Theme,
) -> Result<(), PaperError> {
    Ok(write_atomically(&main_path(out), main_tex(&chosen(figures), theme).as_bytes())?)
}

/// The text of `main.tex`, which includes every figure with its caption and its table. A figure
/// keeps the size at which `theme` draws it.
pub fn main_tex(figures: &[&FigureReport<'_>], theme: &Theme) -> String {
    let setup = shared_setup(figures.iter().map(|report| report.figure));
    let mut body = format!("\\paragraph{{Setup.}} {}\n", escape::latex(&setup));
    // All text that the document prints, with that of the included tables.
    let mut printed = String::new();
    for (index, report) in figures.iter().enumerate() {
        let figure = report.figure;
        let table = print_table(figure);
        printed.push_str(&table.tex(&figure.title));
        printed.push_str(&report.caption.body);
        body.push_str(&figure_float(figure, &report.caption, theme));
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
         \\usepackage[utf8]{{inputenc}}\n\\usepackage{{graphicx}}\n\\usepackage{{booktabs}}\n\
         {}{WIDTH_LIMIT}{}\
         \\begin{{document}}\n\\title{{DistKV: measured figures}}\n\\date{{}}\n\\maketitle\n\
         {body}\\end{{document}}\n",
        page_geometry(theme),
        glyph_fallbacks(&printed)
    )
}

/// A page that is large enough for figures of the size that the user has asked for.
fn page_geometry(theme: &Theme) -> String {
    // The canvas rounds a size, so the page leaves it a millimetre.
    let text_width = theme.width_cm.map_or(0.0, |width| width + 0.1).max(TEXT_WIDTH_CM);
    let text_height =
        theme.height_cm.map_or(0.0, |height| height + CAPTION_HEIGHT_CM).max(TEXT_HEIGHT_CM);
    format!(
        "\\usepackage[paperwidth={:.2}cm,paperheight={:.2}cm,margin={MARGIN_CM}cm,\
         columnsep={COLUMN_GAP_CM}cm]{{geometry}}\n",
        MARGIN_CM.mul_add(2.0, text_width),
        MARGIN_CM.mul_add(2.0, text_height),
    )
}

fn figure_float(figure: &Figure, caption: &Caption, theme: &Theme) -> String {
    let id = &figure.id;
    let lead = escape::latex(&caption.lead);
    let body = escape::latex(&caption.body);
    // A closing bracket would end the optional argument.
    let short = lead.replace(']', "{]}");
    let fits_column = match theme.width_cm {
        Some(width) => width < COLUMN_WIDTH_CM,
        None => figure.style.width == Width::Column,
    };
    // The environments with a star span both columns.
    let star = if fits_column { "" } else { "*" };
    format!(
        "\n\\begin{{figure{star}}}[ht]\n\\centering\n\\includegraphics{{{id}}}\n\
         \\caption[{short}]{{\\textbf{{{lead}.}} {body}}}\n\\label{{fig:{id}}}\n\
         \\end{{figure{star}}}\n"
    )
}

fn table_float(id: &str, table: &PageLayout) -> String {
    let star = if table.width_em() <= COLUMN_WIDTH_EM { "" } else { "*" };
    let content = format!("\\footnotesize\n\\input{{{id}.tex}}");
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
    fn a_figure_is_included_unscaled_in_a_float_that_is_wide_enough() {
        let included = "[ht]\n\\centering\n\\includegraphics{x}\n";
        for (width_cm, float) in [(None, "figure"), (Some(7.0), "figure"), (Some(14.0), "figure*")]
        {
            let text = main_at(width_cm);
            assert!(text.contains(&format!("\\begin{{{float}}}{included}")), "{text}");
            assert!(text.contains("paperwidth=21.59cm"), "{text}");
        }
        assert!(main_at(Some(25.0)).contains("paperwidth=28.84cm"));
    }
}
