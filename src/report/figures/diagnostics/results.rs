//! Finds all that a figure asks for and the results do not have: values, names, its metric and
//! baselines.

use super::problem::{Problem, Selection, missing_ratios, no_ratio};
use crate::figures::build::axes::{measured_values, position, values_in_file};
use crate::figures::build::{metric_panels, peak, plots_ratios, select};
use crate::figures::{Figure, Panel, Plot, build_one, wording};
use crate::names::{event_name, is_name_part, value_spellings};
use crate::points::{Point, PointTable};
use distkv_experiment::Experiment;
use distkv_experiment::figure::{Adjusted, FigureKind, FigureSpec};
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
            let of_figure = match metric_panels::parts(spec, &points).first() {
                Some(part) => problems(experiment, &part.spec, &part.points),
                None => problems(experiment, spec, &points),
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
        let text = problem.to_string();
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

/// The problems of the figure `spec`.
fn problems(experiment: &Experiment, spec: &FigureSpec, points: &[&Point<'_>]) -> Vec<Problem> {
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
    if !is_narrower_than_file && !lacks_series(experiment, spec, points) {
        problems.extend(unknown_names(experiment, spec, points, built.ok().flatten().as_ref()));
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

/// The entries of `names` and `order` that name no series. `drawn` is the figure of `spec`.
fn unknown_names(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
    drawn: Option<&Figure>,
) -> Vec<Problem> {
    let Adjusted { names, order, facet, .. } = &spec.adjusted;
    if names.is_empty() && order.is_empty() {
        return Vec::new();
    }
    let adjusted = Adjusted { facet: facet.clone(), ..Adjusted::default() };
    let unadjusted = FigureSpec { adjusted, ..spec.clone() };
    let Ok(Some(figure)) = build_one(experiment, &unadjusted, points) else { return Vec::new() };
    let series = series_names(&figure);
    let mut others: BTreeSet<String> = experiment.baseline.iter().cloned().collect();
    others.extend(figure.series().iter().map(|series| series.name.clone()));
    others.extend(labels(&figure, spec));
    // The legend of a map contains the names that its series were given.
    others.extend(drawn.into_iter().flat_map(wording::replaceable_texts));
    // The figure of the peak has labels of its own.
    if let Some(peak_spec) = peak::spec(&unadjusted)
        && let Ok(Some(peak)) = build_one(experiment, &peak_spec, points)
    {
        others.extend(labels(&peak, spec));
    }
    let renamed = names.keys().filter(|key| !is_name_part(key)).map(|name| ("names", name));
    let is_value = |name: &&String| {
        points.iter().any(|point| spec.series.iter().any(|key| point.value(key) == *name))
    };
    let ordered = order.iter().filter(|name| !is_value(name)).map(|name| ("order", name));
    let mut problems = Vec::new();
    for (option, name) in renamed.chain(ordered) {
        if !series.contains(name) && !others.contains(name) {
            let known = series.iter().cloned().collect();
            problems.push(Problem::UnknownSeries { option, name: name.clone(), known });
        }
    }
    problems
}

/// The entries of the legend, and the series by their parameters.
fn series_names(figure: &Figure) -> BTreeSet<String> {
    let mut names: BTreeSet<String> = figure.legend().into_iter().map(str::to_owned).collect();
    for points in figure.panels.iter().filter_map(Panel::points) {
        names.extend(points.bounds.iter().map(|bound| bound.name.clone()));
    }
    for series in figure.series() {
        names.extend([series.legend.clone(), series.written_name()]);
    }
    names
}

/// All other texts that `names` can replace in the figure of `spec`, in each of their spellings.
fn labels(figure: &Figure, spec: &FigureSpec) -> Vec<String> {
    let mut labels = vec![figure.title.clone()];
    labels.extend(wording::replaceable_texts(figure));
    for panel in &figure.panels {
        let what = panel.y_quantity().name;
        labels.push(format!("{what} relative to {}", panel.baseline_name()));
        labels.extend([what, panel.baseline_name().to_owned()]);
        for axis in std::iter::once(&panel.x_axis).chain(&panel.y_axis) {
            labels.push(axis.label.clone());
            for position in &axis.values {
                labels.extend(value_spellings(&position.value, &position.text));
            }
        }
        if let (Some(_), Some(label)) = (&spec.adjusted.facet, &panel.label) {
            labels.extend(value_spellings(&label.value, &label.name));
        }
        if let Plot::Timelines(timelines) = &panel.plot {
            let events = timelines.events.iter().flatten();
            labels.extend(events.map(|event| event_name(&event.name)));
        }
        if let Plot::Stacked(bars) = &panel.plot {
            labels.extend(bars.written_parts.clone());
        }
    }
    labels
}
