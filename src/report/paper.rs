//! The directory `paper/`: the selected figures as PDF with their tables, and a LaTeX file that
//! includes them all.
//!
//! Plain pdflatex compiles the file, with graphicx and booktabs as the only extra packages. A caption
//! has the title of its figure, the finding and the set-up.

use super::across::Across;
use super::caption::note;
use super::data::FigureData;
use super::draw;
use super::figure::FigureError;
use super::result::{ResultError, write_atomically};
use super::sentences::caption;
use super::table::tex_escaped;
use distkv_experiment::figure_spec::Width;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use thiserror::Error;

/// Letters of small text across a column, and across a page.
const LETTERS: [usize; 2] = [50, 108];
/// Number of figures after which LaTeX must place all waiting figures and tables.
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

/// Writes `paper/` into the directory of a run and returns the path of `main.tex`.
///
/// # Errors
/// [`PaperError`].
pub fn write(run: &Path, figures: &[FigureData]) -> Result<PathBuf, PaperError> {
    Ok(write_themed(run, figures, &draw::Theme::of(figures, &[]), true)?.0)
}

/// Like [`write()`], but leaves `main.tex` as it is. Also returns the figures written.
///
/// # Errors
/// As [`write()`].
pub fn write_figures(
    run: &Path,
    figures: &[FigureData],
) -> Result<(PathBuf, Vec<FigureData>), PaperError> {
    write_themed(run, figures, &draw::Theme::of(figures, &[]), false)
}

pub(crate) fn write_themed(
    run: &Path,
    figures: &[FigureData],
    theme: &draw::Theme,
    has_main: bool,
) -> Result<(PathBuf, Vec<FigureData>), PaperError> {
    let dir = run.join("paper");
    std::fs::create_dir_all(&dir)
        .map_err(|source| ResultError::Io { path: dir.clone(), source })?;
    let figures: Vec<FigureData> = chosen(figures.iter()).into_iter().cloned().collect();
    for data in &figures {
        let pdf = theme.draw(data, true)?.pdf.unwrap_or_default();
        write_atomically(&dir.join(format!("{}.pdf", data.id)), &pdf)?;
        let table = Across::of(data).tex(&format!("{} ({}); {}", data.title, data.id, note(data)));
        write_atomically(&dir.join(format!("{}.tex", data.id)), table.as_bytes())?;
    }
    if has_main {
        write_atomically(&dir.join("main.tex"), main_tex(&figures).as_bytes())?;
    }
    Ok((dir.join("main.tex"), figures))
}

/// The figures marked `paper = true`, or all figures if none is marked.
pub fn chosen<'a>(figures: impl Iterator<Item = &'a FigureData> + Clone) -> Vec<&'a FigureData> {
    let marked: Vec<&FigureData> = figures.clone().filter(|data| data.adjusted.paper).collect();
    if marked.is_empty() { figures.collect() } else { marked }
}

/// Lines that let pdflatex print the code of a character for which it has no glyph, where it would
/// otherwise stop.
pub(crate) fn fallbacks(all: &str) -> String {
    let line = |letter: char| {
        let code = format!("{:04X}", u32::from(letter));
        format!(
            "\\ifcsname u8:\\detokenize{{{letter}}}\\endcsname\\else\
             \\DeclareUnicodeCharacter{{{code}}}{{{{[U+{code}]}}}}\\fi\n"
        )
    };
    all.chars()
        .filter(|letter| *letter > '\u{ff}')
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(line)
        .collect()
}

/// The text of `main.tex`, which includes every figure with its caption and its table.
pub fn main_tex(figures: &[FigureData]) -> String {
    let words = |data: &FigureData| [Across::of(data).tex(&data.title), caption(data)].concat();
    let mut text = format!(
        "% Written by distkv plot --paper. Compile with: pdflatex main.tex\n\
         \\documentclass[twocolumn]{{article}}\n\\usepackage[T1]{{fontenc}}\n\
         \\usepackage[utf8]{{inputenc}}\n\\usepackage{{graphicx}}\n\\usepackage{{booktabs}}\n{}\
         \\begin{{document}}\n\\title{{DistKV: measured figures}}\n\\date{{}}\n\\maketitle\n",
        fallbacks(&String::from_iter(figures.iter().map(words)))
    );
    for (index, data) in figures.iter().enumerate() {
        let id = &data.id;
        let caption = tex_escaped(&format!("{}. {}", data.title, caption(data)));
        // The environments with a star span both columns.
        let (star, width) = match data.adjusted.width {
            Width::Column => ("", "\\columnwidth"),
            Width::Text | Width::Slide => ("*", "\\textwidth"),
        };
        let _ = write!(
            text,
            "\n\\begin{{figure{star}}}[ht]\n\\centering\n\\includegraphics[width={width}]{{{id}}}\n\
             \\caption{{{caption}}}\n\\label{{fig:{id}}}\n\\end{{figure{star}}}\n"
        );
        let table = Across::of(data);
        if table.is_long() {
            // A float cannot go on over several pages.
            let _ = write!(
                text,
                "\\onecolumn\n\
                 The points of Figure~\\ref{{fig:{id}}}, with any intervals in brackets.\n\n\
                 {{\\footnotesize\\input{{{id}.tex}}}}\n\\twocolumn\n"
            );
            continue;
        }
        let star = if table.width() <= LETTERS[0] { "" } else { "*" };
        let (before, after) = match table.width() <= LETTERS[1] {
            true => ("\\footnotesize\n", ""),
            false => ("\\resizebox{\\textwidth}{!}{%\n", "}"),
        };
        let _ = write!(
            text,
            "\\begin{{table{star}}}[ht]\n\\centering\n{before}\\input{{{id}.tex}}{after}\n\
             \\caption{{The points of Figure~\\ref{{fig:{id}}}, with any intervals in brackets.}}\n\
             \\end{{table{star}}}\n"
        );
        if (index + 1) % FIGURES_PER_PAGE == 0 {
            text.push_str("\\clearpage\n");
        }
    }
    text + "\\end{document}\n"
}
