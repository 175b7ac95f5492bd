//! Finds all that a figure asks for and the results do not have: values, names, its metric and
//! baselines.

use super::problem::{Problem, Selection, missing_ratios, no_ratio};
use crate::figures::build::axes::{measured_values, position, values_in_file};
use crate::figures::build::{default_texts, metric_panels, plots_ratios, select};
use crate::figures::{Figure, build_one, replaceable};
use crate::names::{is_name_part, refers_to};
use crate::points::{Point, PointTable};
use distkv_experiment::Experiment;
use distkv_experiment::figure::{FigureKind, FigureSpec};
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use std::collections::BTreeSet;

/// A problem of the figure with this id.
#[derive(Clone, Debug)]
pub struct FigureProblem {
    pub experiment: String,
    pub figure: String,
    pub problem: Problem,
}

/// The problems of all figures of `experiments`. The first of its panels that has trials
/// stands for a figure.
pub fn find_problems(experiments: &[Experiment], table: &PointTable<'_>) -> Vec<FigureProblem> {
    let mut found = Vec::new();
    for experiment in experiments {
        let points = table.of(&experiment.id);
        if points.is_empty() {
            continue;
        }
        for spec in &experiment.figures {
            let texts = || default_texts(experiment, spec, &points);
            let of_figure = match metric_panels::parts(spec, &points).first() {
                Some(part) => problems(experiment, &part.spec, &part.points, &texts),
                None => problems(experiment, spec, &points, &texts),
            };
            for problem in of_figure {
                let experiment = experiment.id.clone();
                found.push(FigureProblem { experiment, figure: spec.id.clone(), problem });
            }
        }
    }
    found
}

/// One message for each distinct problem, which names the figures that have it.
pub fn messages<'a>(problems: impl IntoIterator<Item = &'a FigureProblem>) -> Vec<String> {
    let mut grouped: Vec<(String, Vec<&str>)> = Vec::new();
    for FigureProblem { figure: id, problem, .. } in problems {
        let text = in_english(|| problem.to_string());
        match grouped.iter_mut().find(|(known, _)| *known == text) {
            Some((_, ids)) => ids.push(id),
            None => grouped.push((text, vec![id])),
        }
    }
    let mut messages = Vec::new();
    for (text, ids) in grouped {
        let noun = if ids.len() == 1 { "figure" } else { "figures" };
        messages.push(format!("{noun} {}: {text}", ids.join(", ")));
    }
    messages
}

/// The problems of the figure `spec`. `texts` returns those that its `names` can replace.
fn problems(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
    texts: &dyn Fn() -> Vec<String>,
) -> Vec<Problem> {
    let Selection { mut problems, is_narrower_than_file } =
        Selection::check(experiment, spec, points);
    let built = build_one(experiment, spec, points);
    match &built {
        Ok(None) => {
            let reason = why_not_drawn(experiment, spec, points);
            problems.extend(reason.map(|reason| Problem::NotDrawn(Box::new(reason))));
        }
        Ok(Some(_)) => problems.extend(why_incomplete(experiment, spec, points)),
        Err(_) => {}
    }
    // A narrower run lacks series that the figure may name.
    if let Ok(Some(drawn)) = &built
        && !is_narrower_than_file
        && !lacks_series(experiment, spec, points)
    {
        problems.extend(unknown_names(experiment, drawn, texts));
    }
    problems
}

/// None if the figure selects no trial, which its selection explains.
fn why_not_drawn(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Option<Problem> {
    let selected = select(spec, points);
    let mut measured = selected.clone();
    measured.retain(|point| !point.measurements(&spec.y).is_empty());
    if measured.iter().any(|point| point.measured(&spec.y).is_pooled) {
        let is_of_trace = points.iter().all(|point| point.parameters().is_of_trace());
        let parameter = if is_of_trace { "trace_operations" } else { "duration_ms" };
        Some(Problem::TooFewOperations { metric: spec.y.clone(), parameter })
    } else if plots_ratios(spec) && !measured.is_empty() {
        Some(no_ratio(experiment, spec, points))
    } else if selected.is_empty() {
        None
    } else {
        Some(Problem::MetricNotRecorded(spec.y.clone()))
    }
}

fn why_incomplete(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Option<Problem> {
    if plots_ratios(spec) {
        return missing_ratios(experiment, spec, points);
    }
    if !matches!(spec.kind, FigureKind::Lines | FigureKind::Bars | FigureKind::LoadCurve) {
        return None;
    }
    let problem = missing_ratios(experiment, spec, points)?;
    if spec.y.latency().is_some() {
        // A baseline that was measured may only have too few operations for a percentile.
        let of_throughput = FigureSpec { y: Metric::Throughput, ..spec.clone() };
        missing_ratios(experiment, &of_throughput, points)?;
    }
    Some(problem)
}

/// True if the experiment's file has series for the figure that the run lacks.
fn lacks_series(experiment: &Experiment, spec: &FigureSpec, points: &[&Point<'_>]) -> bool {
    spec.series.iter().filter(|key| !spec.only.contains_key(*key)).any(|key| {
        let measured = measured_values(experiment, key, points);
        values_in_file(experiment, key).iter().any(|value| position(&measured, value).is_none())
    })
}

/// The entries of `names` and `order` that name nothing in the `drawn` figure.
fn unknown_names(
    experiment: &Experiment,
    drawn: &Figure,
    default_texts: &dyn Fn() -> Vec<String>,
) -> Vec<Problem> {
    let series = drawn.series();
    let is_value = |name: &&String| {
        series.iter().any(|series| series.parameters.iter().any(|(_, value)| value == *name))
    };
    let renamed = drawn.style.names.keys().filter(|key| !is_name_part(key));
    let ordered = drawn.style.order.iter().filter(|name| !is_value(name));
    let mut unknown: Vec<(&str, &String)> =
        renamed.map(|name| ("names", name)).chain(ordered.map(|name| ("order", name))).collect();
    unknown.retain(|(_, name)| {
        experiment.baseline.as_ref() != Some(name)
            && !series.iter().any(|series| series.is_named(name))
    });
    if unknown.is_empty() {
        return Vec::new();
    }
    // The legend of a map contains the names that its series were given.
    let texts = [default_texts(), in_english(default_texts), replaceable::texts(drawn)].concat();
    unknown.retain(|(_, name)| !texts.iter().any(|text| refers_to(name, text)));
    let known: BTreeSet<String> =
        series.iter().flat_map(|series| [series.legend.clone(), series.written_name()]).collect();
    let problem = |(option, name): (&'static str, &String)| Problem::UnknownSeries {
        option,
        name: name.clone(),
        known: known.iter().cloned().collect(),
    };
    unknown.into_iter().map(problem).collect()
}
