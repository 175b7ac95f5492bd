//! The page `report.html`, which contains an overview of all answers, a section per answer with its
//! figures, table and method, the environment, and the sanity checks. Each figure appears once,
//! with its data and the command that reproduces it.
//!
//! The page is self-contained: styles, script and figures are inline, and its content security
//! policy forbids external resources. The same result files always produce an identical page.

pub use crate::analysis::predictions::ClaimsError;
pub use crate::model::{Given, RunState, Unfinished};
pub use crate::output::html::PageError;

use super::data::FigureData;
use super::{built_in_catalogue, to_figures};
use crate::analysis::costs::Prices;
use crate::analysis::predictions::Wordings;
use crate::analysis::predictions::{Claims, claims_json};
use crate::figures::Figure;
use crate::folder::{read_predictions, reword_predictions};
use crate::model::{FigureReport, Report, Run};
use crate::output::html::{self, Drawings};
use crate::render::plot::{InlineSvg, Theme};
use crate::trials::Trial;
use distkv_experiment::Experiment;
use distkv_experiment::effort::Efforts;
use distkv_experiment::result::TrialResult;
use distkv_experiment::spec::recorded::WorkloadSource;
use std::path::{Path, PathBuf};

/// The input of the page.
#[derive(Clone, Copy, Debug)]
pub struct Content<'a> {
    /// The directory of the run, as it appears in the commands on the page.
    pub run: &'a Path,
    /// All experiments, before a profile is applied.
    pub experiments: &'a [Experiment],
    /// Figures with their SVG.
    pub figures: &'a [(&'a FigureData, String)],
    /// All results, including invalid ones.
    pub results: &'a [TrialResult],
    /// The contents of `claims.json`, if it exists.
    pub claims: Option<&'a str>,
    /// The resource prices.
    pub prices: &'a Prices,
    /// The predictions in `claims.toml`, whose trials may have additional repetitions.
    pub stated_claims: &'a Claims,
}

/// Writes `report.html` into the directory of a run and returns its path. The page includes the
/// run's `claims.json` and `run.json` if they exist.
pub fn write(
    run: &Path,
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
) -> Result<PathBuf, PageError> {
    write_to(run, run, experiments, figures, results)
}

/// Writes the page like [`write()`], but into the directory `out`.
pub fn write_to(
    out: &Path,
    run: &Path,
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
) -> Result<PathBuf, PageError> {
    let prices = Prices::built_in()?;
    write_priced(out, run, experiments, figures, results, &prices, &Claims::built_in()?)
}

/// Writes the page like [`write_to`], with the given prices and predictions instead of the built-in
/// ones.
pub fn write_priced(
    out: &Path,
    run: &Path,
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
    prices: &Prices,
    stated_claims: &Claims,
) -> Result<PathBuf, PageError> {
    let figures = to_figures(figures);
    let mut predictions = read_predictions(run)?;
    reword_predictions(&mut predictions, stated_claims, &Wordings::new());
    let run = Run {
        dir: run,
        experiments,
        catalogue: &built_in_catalogue(),
        workloads: WorkloadSource::Files,
        claims: stated_claims,
        prices,
        trials: &Trial::from_results(results),
        set_aside: &[],
        figures: &FigureReport::for_all(&figures),
        problems: &[],
        predictions: &predictions,
        state: &RunState::read(run)?,
        efforts: &Efforts::read(run)?,
    };
    html::write(out, &Report::new(run), &Theme::new(&figures, experiments))
}

/// Returns the HTML of the page for a finished run.
pub fn html(content: &Content<'_>) -> Result<String, ClaimsError> {
    let figures: Vec<Figure> = content.figures.iter().map(|(data, _)| data.to_figure()).collect();
    let drawings: Drawings<'_> =
        content.figures.iter().map(|(data, svg)| (data.id.as_str(), read_drawing(svg))).collect();
    let run = Run {
        dir: content.run,
        experiments: content.experiments,
        catalogue: &built_in_catalogue(),
        workloads: WorkloadSource::Files,
        claims: content.stated_claims,
        prices: content.prices,
        trials: &Trial::from_results(content.results),
        set_aside: &[],
        figures: &FigureReport::for_all(&figures),
        problems: &[],
        predictions: &claims_json::read(content.claims)?,
        state: &RunState::default(),
        efforts: &Efforts::default(),
    };
    Ok(html::text(&Report::new(run), &drawings))
}

/// A drawing that the caller has made, with a view box so that it scales with its frame.
fn read_drawing(svg: &str) -> InlineSvg {
    let (_, rest) = svg.split_once("<svg ").unwrap_or_default();
    let attribute = |name: &str| root_attribute(rest, name).unwrap_or_default();
    let markup = if attribute("viewBox").is_empty() {
        format!("<svg viewBox=\"0 0 {} {}\" {rest}", attribute("width"), attribute("height"))
    } else {
        format!("<svg {rest}")
    };
    InlineSvg {
        markup,
        point_count: attribute("data-at").split_whitespace().count(),
        has_series: svg.contains("data-s="),
    }
}

/// The value of an attribute in the start tag that `rest` continues.
fn root_attribute<'a>(rest: &'a str, name: &str) -> Option<&'a str> {
    let tag = rest.split('>').next()?;
    let start = format!("{name}=\"");
    let value = match tag.strip_prefix(&start) {
        Some(value) => value,
        None => tag.split_once(&format!(" {start}"))?.1,
    };
    value.split('"').next()
}
