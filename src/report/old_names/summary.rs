//! The file `summary.md`, which contains the answers of a run, their methods, and warnings about
//! its trials.

use super::data::FigureData;
use super::{built_in_catalogue, findings, to_figures};
use crate::analysis::costs::Prices;
use crate::analysis::predictions::Claims;
use crate::analysis::quality::Quality;
use crate::figures::diagnostics::find_problems;
use crate::model::{FigureReport, Report, Run, RunState};
use crate::output::summary::{self, Costs};
use crate::output::terminal;
use crate::text::quality;
use crate::trials::Trial;
use distkv_experiment::Experiment;
use distkv_experiment::effort::Efforts;
use distkv_experiment::result::TrialResult;
use distkv_experiment::spec::recorded::WorkloadSource;
use std::path::Path;

/// Returns the contents of `summary.md`, without costs. Links to figures are relative to the output
/// directory.
pub fn markdown(
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
    set_aside: &[TrialResult],
) -> String {
    priced(experiments, figures, results, set_aside, None)
}

/// Returns the summary like [`markdown`], and includes the cost of operations if `prices` is given.
pub fn priced(
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
    set_aside: &[TrialResult],
    prices: Option<&Prices>,
) -> String {
    let costs = if prices.is_some() { Costs::Shown } else { Costs::Hidden };
    let Some(prices) = prices.cloned().or_else(|| Prices::built_in().ok()) else {
        return String::new();
    };
    let trials = Trial::from_results(results);
    let figures = to_figures(figures);
    let run = Run {
        dir: Path::new(""),
        experiments,
        catalogue: &built_in_catalogue(),
        workloads: WorkloadSource::Files,
        claims: &Claims { claims: Vec::new() },
        prices: &prices,
        trials: &trials,
        set_aside: &Trial::from_results(set_aside),
        figures: &FigureReport::for_all(&figures),
        problems: &find_problems(experiments, &trials),
        predictions: &[],
        state: &RunState::default(),
        efforts: &Efforts::default(),
    };
    summary::text(&Report::new(run), costs)
}

/// Returns a paragraph for each machine condition that distorted valid trials, or an empty string
/// if there is none.
pub fn warnings(results: &[TrialResult]) -> String {
    paragraphs(quality::warnings(&Quality::new(&Trial::from_results(results))))
}

/// Returns a warning if valid trials suffered CPU steal, and an empty string otherwise.
pub fn stolen_time(results: &[TrialResult]) -> String {
    let remark = quality::cpu_steal(&Quality::new(&Trial::from_results(results)));
    paragraphs(remark.map(|remark| remark.warning.unwrap_or(remark.fact)))
}

/// Returns one line per figure, followed by the findings.
pub fn brief(figures: &[FigureData]) -> String {
    let lines = terminal::findings(&FigureReport::for_all(&to_figures(figures)));
    format!("{lines}\n{}", findings::list(figures))
}

fn paragraphs(texts: impl IntoIterator<Item = String>) -> String {
    texts.into_iter().map(|text| format!("\n{text}\n")).collect()
}
