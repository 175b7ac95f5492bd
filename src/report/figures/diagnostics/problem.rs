//! What can be wrong with a figure, and the checks that a plan and its results share.

use crate::figures::build::axes::{measured_values, position, split_by, values_in_file};
use crate::figures::build::baselines::{Baselines, Unpaired};
use crate::figures::build::grid::Grid;
use crate::figures::build::select;
use crate::names::policy_text;
use crate::points::Point;
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::metric::Metric;
use distkv_experiment::{Experiment, Parameter};
use serde_json::Value;

/// A reason for which a figure is missing, incomplete, or not as its block asks.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum Problem {
    #[error(
        "trials that differ in {} would be merged into one point: add that to series, \
         facet or only",
        parameter_names(.keys)
    )]
    MixedTrials { keys: Vec<String> },
    #[error(
        "no trial has {} = {}; available: {}",
        parameter_name(.key), list(.wanted), list(.measured)
    )]
    UnknownValues { key: String, wanted: Vec<Value>, measured: Vec<Value> },
    /// The experiment's file has the values, and this run does not.
    #[error(
        "no trial has {} = {}; available: {}; the run covers only part of its experiment file",
        parameter_name(.key), list(.wanted), list(.measured)
    )]
    UnmeasuredValues { key: String, wanted: Vec<Value>, measured: Vec<Value> },
    #[error("no trial has this combination of {}", parameter_names(.keys))]
    UnknownCombination { keys: Vec<String> },
    #[error("{option}: no series is named '{name}'; available: {}", .known.join("; "))]
    UnknownSeries { option: &'static str, name: String, known: Vec<String> },
    #[error("none of its trials records the {}", name_and_key(.0))]
    MetricNotPlanned(Metric),
    #[error("none of its trials records samples of the {}", name_and_key(.0))]
    SamplesNotPlanned(Metric),
    #[error("no valid trial has recorded the {}", name_and_key(.0))]
    MetricNotRecorded(Metric),
    #[error(
        "too few operations for the {}; increase the {}",
        .metric.what(), parameter_name(.parameter)
    )]
    TooFewOperations { metric: Metric, parameter: &'static str },
    #[error("a ratio needs a baseline, and {experiment} has none")]
    NoBaseline { experiment: String },
    #[error(
        "a ratio needs the baseline ({}) and another system in the same panel, as series or on x",
        policy_text(.baseline)
    )]
    NothingToCompare { baseline: String },
    #[error(
        "a surface needs positive numbers on both axes, but the {} has others",
        parameter_name(.key)
    )]
    NoPositiveAxis { key: String },
    #[error("no ratio for {}{}: {}", .first.point, and_more(*.others), .first.reason)]
    MissingRatios { first: Unpaired, others: usize },
    /// The figure is left out altogether.
    #[error("not drawn: {0}")]
    NotDrawn(Box<Problem>),
}

/// What the `only` of a figure asks for in vain.
#[derive(Default)]
pub(super) struct Selection {
    pub problems: Vec<Problem>,
    /// True if the run lacks a value that the experiment's file has.
    pub is_narrower_than_file: bool,
}

impl Selection {
    pub fn check(experiment: &Experiment, spec: &FigureSpec, points: &[&Point<'_>]) -> Self {
        let mut selection = Self::default();
        for (key, wanted) in &spec.only {
            let wanted = serde_json::to_value(wanted).unwrap_or_default();
            selection.check_key(experiment, key, &wanted, points);
        }
        if selection.problems.is_empty() && select(spec, points).is_empty() {
            let keys = spec.only.keys().cloned().collect();
            selection.problems.push(Problem::UnknownCombination { keys });
        }
        selection
    }

    fn check_key(
        &mut self,
        experiment: &Experiment,
        key: &str,
        wanted: &Value,
        points: &[&Point<'_>],
    ) {
        let measured = measured_values(experiment, key, points);
        let is_measured = |value: &Value| position(&measured, value).is_some();
        // The value of a parameter can be a list itself.
        let wanted = match wanted.as_array() {
            Some(list) if !is_measured(wanted) => list.as_slice(),
            Some(_) | None => std::slice::from_ref(wanted),
        };
        let in_file = values_in_file(experiment, key);
        let (unmeasured, unknown): (Vec<Value>, Vec<Value>) = wanted
            .iter()
            .filter(|value| !is_measured(value))
            .cloned()
            .partition(|value| position(&in_file, value).is_some());
        self.is_narrower_than_file |= !unmeasured.is_empty();
        // A profile may have only some of a list, and the figure then shows those.
        let has_some = wanted.iter().any(is_measured);
        let key = key.to_owned();
        if !unknown.is_empty() {
            let measured = measured.clone();
            self.problems.push(Problem::UnknownValues {
                key: key.clone(),
                wanted: unknown,
                measured,
            });
        }
        if !unmeasured.is_empty() && !has_some {
            self.problems.push(Problem::UnmeasuredValues { key, wanted: unmeasured, measured });
        }
    }
}

/// Why a figure of ratios has no point.
pub(super) fn no_ratio(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Problem {
    let Some(baseline) = experiment.baseline.clone() else {
        return Problem::NoBaseline { experiment: experiment.id.clone() };
    };
    if let Some(y_axis) = spec.kind.y_axis() {
        for key in [spec.x.as_str(), y_axis] {
            let is_positive =
                |point: &&Point<'_>| point.value(key).as_f64().is_some_and(|x| x > 0.0);
            if !points.iter().all(is_positive) {
                return Problem::NoPositiveAxis { key: key.to_owned() };
            }
        }
        if let Some(name) = spec.kind.compared_series()
            && let Ok(grid) = Grid::new(experiment, spec, points)
            && !grid.groups.is_empty()
            && !grid.groups.iter().any(|group| group.is_named(name))
        {
            let known = grid.groups.iter().map(|group| group.written_name()).collect();
            return Problem::UnknownSeries { option: "of", name: name.to_owned(), known };
        }
    }
    missing_ratios(experiment, spec, points).unwrap_or(Problem::NothingToCompare { baseline })
}

/// The points that have no baseline, if there are any.
pub(super) fn missing_ratios(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Option<Problem> {
    let key = spec.adjusted.facet.as_deref().unwrap_or_default();
    let mut unpaired = Vec::new();
    for (_, of_panel) in split_by(experiment, key, points) {
        let grid = Grid::new(experiment, spec, &of_panel).ok()?;
        unpaired.extend(Baselines::find(experiment, spec, &grid).unpaired);
    }
    let (first, others) = unpaired.split_first()?;
    Some(Problem::MissingRatios { first: first.clone(), others: others.len() })
}

fn parameter_name(key: &str) -> String {
    Parameter::named(key).name_and_key()
}

fn parameter_names(keys: &[String]) -> String {
    let texts: Vec<String> = keys.iter().map(|key| parameter_name(key)).collect();
    texts.join(" and ")
}

fn name_and_key(metric: &Metric) -> String {
    let (name, key) = (metric.what(), metric.to_string());
    if name == key { name } else { format!("{name} ({key})") }
}

/// Values as an experiment file has them: 50, not 50.0.
fn list(values: &[Value]) -> String {
    let texts: Vec<String> = values.iter().map(crate::names::plain_value).collect();
    texts.join(", ")
}

fn and_more(count: usize) -> String {
    if count == 0 { String::new() } else { format!(" and {count} more") }
}
