//! The figures as PDF with their tables, and a `main.tex` that only lists them. That is for figures
//! which are drawn without their report; a whole run gets the [`chapter`].
//!
//! Plain pdflatex compiles the file, with only geometry, graphicx and booktabs as packages. A caption
//! has the title of its figure and its conditions.

use super::{chapter, glyph_fallbacks};
use crate::figures::{Figure, FigureError};
use crate::format::escape;
use crate::format::table::PageLayout;
use crate::model::FigureReport;
use crate::output::figure_files::{create_dir, latex_table};
use crate::render::plot::Theme;
use crate::render::tables::print_table;
use crate::text::caption::{Caption, shared_setup};
use distkv_experiment::atomic_file::{ResultError, remove_generated, write_generated};
use distkv_experiment::figure::Width;
use distkv_experiment::parallel;
use std::path::{Path, PathBuf};

/// The size of the text on a page in centimetres, unless the figures need more. Its width is just
/// enough for a figure of [`Width::Text`], and that of a column for one of [`Width::Column`].
const TEXT_WIDTH_CM: f64 = 17.85;
const TEXT_HEIGHT_CM: f64 = 22.9;
const COLUMN_GAP_CM: f64 = 0.85;
const COLUMN_WIDTH_CM: f64 = (TEXT_WIDTH_CM - COLUMN_GAP_CM) / 2.0;
/// The width of the text in a thesis of the class `report` at 11 points.
const NARROW_WIDTH_CM: f64 = 12.6;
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
        if let Some(file) = table_path(figure) {
            write_generated(&dir.join(file), latex_table(figure).as_bytes())?;
        }
        write_narrow(&dir.join("narrow"), &name(figure), narrow.as_deref())?;
    }
    Ok(())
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

/// The file with the table of `figure`; None if a document of the folder has that name.
pub(super) fn table_path(figure: &Figure) -> Option<String> {
    if chapter::FILES.contains(&figure.id.as_str()) {
        return None;
    }
    Some(format!("{}.tex", figure.id))
}

/// The width at which `theme` draws `figure`, or that of the text if it is a slide.
pub(super) fn drawn_width_cm(figure: &Figure, theme: &Theme) -> f64 {
    let is_column = figure.style.width == Width::Column;
    theme.width_cm.unwrap_or(if is_column { COLUMN_WIDTH_CM } else { TEXT_WIDTH_CM })
}

/// Writes `main.tex` beside the files of [`write_figures`].
pub fn write_main(
    out: &Path,
    figures: &[FigureReport<'_>],
    theme: &Theme,
) -> Result<(), FigureError> {
    Ok(write_generated(&main_path(out), main_tex(&chosen(figures), theme).as_bytes())?)
}

/// The text of `main.tex`, which includes every figure with its caption and its table. A figure
/// keeps the size at which `theme` draws it.
fn main_tex(figures: &[&FigureReport<'_>], theme: &Theme) -> String {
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
        if table_path(figure).is_none() {
            continue;
        }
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
