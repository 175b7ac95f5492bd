//! The page `report.html`: one screen with all answers, a section for each with its figures, table and
//! method, the environment, and the sanity checks. Each figure is there once, with its data and
//! command. A run with an evaluation chapter begins with its summary and its sections instead.
//!
//! The page is one file that fetches nothing: styles, script and figures are inline, and its
//! content security policy forbids all else. The same files of a run give the same bytes.

use crate::analysis::predictions::Prediction;
use crate::figures::{Figure, FigureError};
use crate::format::table::Table;
use crate::format::{escape, trials_text};
use crate::model::{ExperimentReport, Report, Summary, Unfinished};
use crate::render::plot::{InlineSvg, Theme};
use crate::render::tables::data_table;
use crate::text::caption::Caption;
use crate::text::{environment, predictions, quality};
use askama::Template;
use askama::filters::Escaper;
use distkv_experiment::atomic_file::write_generated;
use distkv_experiment::figure::Width;
use distkv_experiment::{Experiment, text};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = include_str!("page.js");
const PHONE_WIDTH_CM: f64 = 10.0;

/// The drawing of each figure, by its id.
type Drawings<'a> = BTreeMap<&'a str, InlineSvg>;

#[derive(Template)]
#[template(path = "page.html")]
struct Page<'a> {
    report: &'a Report<'a>,
    tallies: String,
    /// The sanity checks, and the predictions of experiments without a section.
    checks: Table,
    /// None for a run without a chapter.
    overview: Option<Overview<'a>>,
    chapter: Vec<Section<'a>>,
    /// The experiments outside the chapter.
    sections: Vec<Section<'a>>,
}

/// The first screen of a run with a chapter.
struct Overview<'a> {
    text: String,
    recommendations: Option<Table>,
    figure: Option<FigureElement<'a>>,
    /// The drawing that replaces that of the figure on a phone.
    narrow: Option<&'a InlineSvg>,
}

struct Section<'a> {
    results: &'a ExperimentReport<'a>,
    profile: Option<&'a str>,
    predictions: Table,
    /// The figure beside the answer's table.
    first: Option<FigureElement<'a>>,
    further: Vec<FigureElement<'a>>,
}

/// One figure of the page: drawing, controls, caption, data and command.
#[derive(Template)]
#[template(path = "figure.html")]
struct FigureElement<'a> {
    experiment: &'a Experiment,
    figure: &'a Figure,
    drawing: &'a InlineSvg,
    /// The command that reproduces it.
    command: String,
    caption: &'a Caption,
    method: &'a str,
}

/// Writes `report.html` into `out`, and returns its path.
pub fn write(out: &Path, report: &Report<'_>, theme: &Theme) -> Result<PathBuf, FigureError> {
    let mut drawings = Drawings::new();
    for figure in report.figures.iter().map(|report| report.figure) {
        let drawing = theme.draw_inline(figure, true);
        drawings.insert(&figure.id, drawing.map_err(|error| FigureError::draw(&figure.id, error))?);
    }
    let path = out.join("report.html");
    write_generated(
        &path,
        page(report, &drawings, phone_drawing(report, theme).as_ref()).as_bytes(),
    )?;
    Ok(path)
}

/// The figure of the summary at the width of a phone; None if there is none, or it needs more room.
fn phone_drawing(report: &Report<'_>, theme: &Theme) -> Option<InlineSvg> {
    let figure = Summary::new(report)?.first.figures.first()?.figure;
    let mut theme = theme.clone();
    theme.width_cm = Some(PHONE_WIDTH_CM);
    theme.draw_inline(figure, true).ok()
}

fn page(report: &Report<'_>, drawings: &Drawings<'_>, narrow: Option<&InlineSvg>) -> String {
    let answered = report.answered();
    let has_section = |id: &str| answered.iter().any(|results| results.experiment.id == id);
    let checks: Vec<&Prediction> = report
        .predictions
        .iter()
        .filter(|prediction| prediction.is_check || !has_section(&prediction.experiment))
        .collect();
    let overview = Summary::new(report).map(|summary| Overview {
        text: summary.sentences.join(" "),
        recommendations: summary.table(),
        figure: Section::new(report, summary.first, drawings).first,
        narrow,
    });
    let (chapter, sections) = answered
        .iter()
        .map(|results| Section::new(report, results, drawings))
        .partition(|section| overview.is_some() && section.results.experiment.is_section);
    let page = Page {
        report,
        tallies: predictions::tallies(report.predictions).join(" "),
        checks: predictions::table(&checks),
        overview,
        chapter,
        sections,
    };
    page.to_string() + "\n"
}

/// How far an unfinished run has come.
fn progress(state: &Unfinished) -> String {
    text!(
        if state.stopped { "page-stopped" } else { "page-in-progress" },
        done = state.done,
        planned = state.planned,
        percent = 100 * state.done / state.planned.max(1),
    )
}

impl<'a> Section<'a> {
    fn new(
        report: &Report<'_>,
        results: &'a ExperimentReport<'a>,
        drawings: &'a Drawings<'a>,
    ) -> Self {
        let mut figures = results.figures.iter().filter_map(|shown| {
            let figure = shown.figure;
            Some(FigureElement {
                experiment: results.experiment,
                figure,
                drawing: drawings.get(figure.id.as_str())?,
                command: report.command_for(results, figure),
                caption: &shown.caption,
                method: &shown.method,
            })
        });
        Self {
            results,
            profile: results.profile.map(|narrowest| results.given_profile.unwrap_or(narrowest)),
            predictions: predictions::table(&results.predictions),
            first: figures.next(),
            further: figures.collect(),
        }
    }

    /// The id of its element. That is the id of its experiment, unless a figure has the same.
    fn anchor(&self) -> String {
        let id = &self.results.experiment.id;
        let is_taken = self.results.figures.iter().any(|shown| shown.figure.id == *id);
        if is_taken { format!("{id}.answer") } else { id.clone() }
    }
}

impl FigureElement<'_> {
    /// The drawing after its opening `<svg `, to which the template adds attributes.
    fn drawing_after_tag_name(&self) -> &str {
        self.drawing.markup.strip_prefix("<svg ").unwrap_or_default()
    }

    /// The names of the series that can be switched on and off.
    fn switches(&self) -> Vec<&str> {
        let names = self.figure.legend();
        if names.len() > 1 && self.drawing.has_series { names } else { Vec::new() }
    }

    /// The end of the slider over the plotted values.
    const fn last_point(&self) -> Option<usize> {
        self.drawing.point_count.checked_sub(1)
    }

    /// The rows are in the order of the points in the drawing.
    fn table(&self) -> String {
        data_table(self.figure).html()
    }

    fn is_wide(&self) -> bool {
        self.figure.style.width == Width::Text
    }
}

/// Escapes all text in the templates (`askama.toml`).
#[derive(Clone, Copy)]
pub struct HtmlEscaper;

impl Escaper for HtmlEscaper {
    fn write_escaped_str<W: fmt::Write>(&self, mut to: W, text: &str) -> fmt::Result {
        to.write_str(&escape::html(text))
    }
}
