//! Tries the figures of an experiment before its first trial, on stand-ins for its results.

use super::problem::{Problem, Selection, missing_ratios, no_ratio};
use crate::figures::build::{metric_panels, plots_ratios, select};
use crate::figures::{FigureError, Mixed, build_one};
use crate::points::{Point, PointTable};
use crate::trials::Trial;
use distkv_bench::Phase;
use distkv_experiment::figure::{FigureKind, FigureSpec};
use distkv_experiment::metric::Metric;
use distkv_experiment::{
    Experiment, Parameters, PhaseResult, Provenance, SCHEMA_VERSION, TrialResult, TrialTarget,
};

/// The number that every stand-in has.
const STAND_IN_METRIC: &str = "planned_count";

/// What a plan does to a figure.
enum Outlook {
    Complete,
    /// It is drawn, but some of its points have no ratio.
    Partial(Problem),
    /// Several trials would be one point.
    Mixed(Problem),
    /// The figure selects no trial.
    Unselected(Vec<Problem>),
    /// None of the selected trials records what it plots.
    Unrecorded(Problem),
    /// The selected trials give it nothing to draw.
    Empty(Problem),
}

/// Checks the figures of `planned` before any trial runs, and returns a notice for each figure that
/// will be missing or incomplete.
///
/// `file` is the same experiment without a profile or `--set` applied. Of the panels of `entry`, the
/// first that has trials stands for its figure, and a further one that would mix trials gets a notice.
///
/// # Errors
/// Returns [`FigureError::Draw`] if a figure would mix trials of different configurations, or if it
/// cannot be drawn under any profile of its file.
pub fn check_plan(planned: &Experiment, file: &Experiment) -> Result<Vec<String>, FigureError> {
    let trials = stand_ins(planned);
    let table = PointTable::new(&trials);
    let points = table.of(&planned.id);
    let mut notices = Vec::new();
    if trials.is_empty() {
        return Ok(notices);
    }
    for spec in &planned.figures {
        let id = &spec.id;
        let parts = metric_panels::parts(spec, &points);
        for part in parts.iter().skip(1) {
            if let Outlook::Mixed(problem) = outlook(planned, &part.spec, &part.points) {
                let column = &part.panel.column;
                notices.push(format!("figure {id}: panel {column} is not drawn: {problem}"));
            }
        }
        let of_figure = match parts.first() {
            Some(part) => outlook(planned, &part.spec, &part.points),
            None => outlook(planned, spec, &points),
        };
        match of_figure {
            Outlook::Complete => {}
            Outlook::Partial(problem) => notices.push(format!("figure {id}: {problem}")),
            Outlook::Unselected(_) if is_drawn_by_some_profile(file, id) => {}
            Outlook::Empty(problem) | Outlook::Unrecorded(problem)
                if file.is_general_section() || is_drawn_by_some_profile(file, id) =>
            {
                notices.push(format!("figure {id}: not drawn in this run: {problem}"));
            }
            Outlook::Unrecorded(problem) => {
                let remedy =
                    "choose another y, or trials of a kind and with operations that have it";
                return Err(FigureError::draw(id, format!("{problem}: {remedy}")));
            }
            Outlook::Unselected(problems) => {
                let reasons: Vec<String> = problems.iter().map(Problem::to_string).collect();
                return Err(FigureError::draw(id, reasons.join("; ")));
            }
            Outlook::Mixed(problem) if planned.has_overridden_parameters() => {
                let remedy = "or give it one value with a further --set";
                return Err(FigureError::draw(id, format!("{problem}, {remedy}")));
            }
            Outlook::Mixed(problem) | Outlook::Empty(problem) => {
                return Err(FigureError::draw(id, problem));
            }
        }
    }
    Ok(notices)
}

fn is_drawn_by_some_profile(file: &Experiment, id: &str) -> bool {
    let Some(spec) = file.figures.iter().find(|spec| spec.id == id) else { return false };
    let mut profiles = file.profile.keys().filter_map(|name| file.clone().under_profile(name).ok());
    profiles.any(|experiment| {
        let trials = stand_ins(&experiment);
        let outlook = outlook(&experiment, spec, &PointTable::new(&trials).of(&file.id));
        matches!(outlook, Outlook::Complete | Outlook::Partial(_))
    })
}

fn outlook(experiment: &Experiment, spec: &FigureSpec, points: &[&Point<'_>]) -> Outlook {
    let mut selected = select(spec, points);
    if selected.is_empty() {
        return Outlook::Unselected(Selection::check(experiment, spec, points).problems);
    }
    selected.retain(|point| will_record(spec, point.parameters()));
    if selected.is_empty() {
        return Outlook::Unrecorded(if spec.kind == FigureKind::Cdf {
            Problem::SamplesNotPlanned(spec.y.clone())
        } else {
            Problem::MetricNotPlanned(spec.y.clone())
        });
    }
    // Only the arrangement of the points is tried.
    let is_surface = spec.kind.y_axis().is_some();
    let arrangement = FigureSpec {
        y: Metric::Quantity(STAND_IN_METRIC.to_owned()),
        kind: if is_surface { spec.kind.clone() } else { FigureKind::Bars },
        bound: None,
        ..spec.clone()
    };
    match build_one(experiment, &arrangement, &selected) {
        Err(mixed) => Outlook::Mixed(mixed_trials(&mixed, &selected)),
        Ok(None) => Outlook::Empty(no_ratio(experiment, &arrangement, &selected)),
        Ok(Some(_)) if plots_ratios(spec) => missing_ratios(experiment, &arrangement, &selected)
            .map_or(Outlook::Complete, Outlook::Partial),
        Ok(Some(_)) => Outlook::Complete,
    }
}

/// A trial for each point of `experiment`, with a result in place of the one that it will have.
fn stand_ins(experiment: &Experiment) -> Vec<Trial> {
    let once = Experiment { repeats: 1, ..experiment.clone() };
    once.trials(0).unwrap_or_default().into_iter().map(stand_in).collect()
}

fn stand_in(trial: distkv_experiment::Trial) -> Trial {
    let simulated = trial.config.target == TrialTarget::Sim;
    let run = PhaseResult {
        name: Phase::Run.to_string(),
        numbers: [(STAND_IN_METRIC.to_owned(), 1.0)].into(),
        ..PhaseResult::default()
    };
    Trial::new(TrialResult {
        schema_version: SCHEMA_VERSION,
        id: trial.id(),
        trial,
        provenance: Provenance { simulated, ..Provenance::default() },
        phases: vec![run],
        codec: None,
        invalid_reasons: Vec::new(),
        shared_with: None,
    })
}

fn will_record(spec: &FigureSpec, parameters: &Parameters) -> bool {
    match spec.kind {
        FigureKind::Timeline => parameters.records_timeline(),
        FigureKind::Cdf if spec.y.latency().is_some() => parameters.records(&spec.y),
        FigureKind::Cdf => parameters.records_samples(&spec.y.to_string()),
        FigureKind::Lines
        | FigureKind::Bars
        | FigureKind::Stacked { .. }
        | FigureKind::Surface { .. }
        | FigureKind::LoadCurve
        | FigureKind::BreakEven { .. } => {
            spec.metrics().iter().any(|metric| parameters.records(metric))
        }
    }
}

/// Names the parameters in which the two trials of one point differ.
fn mixed_trials(mixed: &Mixed, points: &[&Point<'_>]) -> Problem {
    let find = |id: &str| points.iter().find(|point| point.first_trial().result().id == id);
    let mut keys = Vec::new();
    if let Some((first, second)) = find(&mixed.one).zip(find(&mixed.other)) {
        for (key, value) in first.values() {
            if second.values().get(key) != Some(value) && key != "costs" {
                keys.push(key.clone());
            }
        }
    }
    Problem::MixedTrials { keys }
}
