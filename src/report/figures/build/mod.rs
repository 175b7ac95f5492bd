//! Builds the figures that experiment files ask for, and those that accompany them.

pub(super) mod axes;
pub(super) mod baselines;
mod break_even;
mod distributions;
mod estimates;
pub(super) mod grid;
mod load_curve;
pub(super) mod metric_panels;
mod options;
mod panel;
pub(super) mod peak;
mod percentiles;
mod placeholders;
mod points;
mod stacks;
mod surface;
#[cfg(test)]
mod tests;
mod timelines;

use super::published::{flexraft, thesis};
use super::{Extras, Figure, FigureError, Mixed, Panel, PanelLabel, Split, replaceable};
use crate::names::{condition_text, given_text, shown_value};
use crate::points::{Point, PointTable};
use crate::trials::matches;
use distkv_experiment::figure::{FigureKind, FigureSpec};
use distkv_experiment::language;
use distkv_experiment::metric::Metric;
use distkv_experiment::{Experiment, FaultStep};
use serde_json::Value;

pub use estimates::plotted_estimates;
pub use metric_panels::build as build_metric_panels;
pub use placeholders::fill as fill_placeholders;

/// All figures of `experiments` for which `table` has points.
pub fn build_all(
    experiments: &[Experiment],
    table: &PointTable<'_>,
) -> Result<Vec<Figure>, FigureError> {
    let mut all_figures = Vec::new();
    for experiment in experiments {
        let points = table.of(&experiment.id);
        for spec in &experiment.figures {
            let spec = with_translated_names(experiment, spec, &points);
            let family = build_family(experiment, &spec, &points);
            for mut figure in family.map_err(|mixed| mixed.in_figure(&spec.id))? {
                annotate(&mut figure, experiment, &spec);
                all_figures.push(figure);
            }
        }
    }
    Ok(all_figures)
}

/// `spec`, in which each key of `names` that is an English text stands for its translation too.
fn with_translated_names(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> FigureSpec {
    let mut translated = spec.clone();
    if spec.adjusted.names.is_empty() || language::is_english() {
        return translated;
    }
    let texts = || default_texts(experiment, spec, points);
    for (english, text) in language::in_english(texts).into_iter().zip(texts()) {
        if let Some(given) = spec.adjusted.names.get(&english) {
            translated.adjusted.names.entry(text).or_insert_with(|| given.clone());
        }
    }
    translated
}

/// The texts that `names` can replace in the figures of `spec`, before any is replaced.
pub(super) fn default_texts(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Vec<String> {
    let mut plain = spec.clone();
    plain.adjusted.names.clear();
    let figures = build_family(experiment, &plain, points).unwrap_or_default();
    figures.iter().flat_map(replaceable::texts).collect()
}

/// The figure of `spec`, preceded by its peak and followed by its load curve if it has these.
fn build_family(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Result<Vec<Figure>, Mixed> {
    if matches!(spec.kind, FigureKind::BreakEven { .. }) {
        return Ok(break_even::build(experiment, spec, points)?.into_iter().collect());
    }
    let by_metric = metric_panels::build(experiment, spec, points);
    let selected = select(spec, points);
    let mut figures = Vec::new();
    if by_metric.is_none()
        && let Some(peak_spec) = peak::spec(spec)
        && peak::is_measured_in_all(&selected)
    {
        figures.extend(build_one(experiment, &peak_spec, points)?);
    }
    figures.extend(match by_metric {
        Some(figure) => Some(figure),
        None if spec.kind == FigureKind::LoadCurve => {
            load_curve::over_clients(experiment, spec, points)?
        }
        None => build_one(experiment, spec, points)?,
    });
    for figure in &mut figures {
        options::apply(figure, spec, points);
    }
    if !experiment.has_figures {
        figures.extend(load_curve::build(experiment, spec, &selected)?);
    }
    if experiment.is_sweep() {
        for figure in &mut figures {
            figure.extras.faults = common_faults(&selected, figure.metric());
        }
    }
    Ok(figures)
}

/// The faults that took place at all `points` while `metric` was measured.
fn common_faults(points: &[&Point<'_>], metric: &Metric) -> Vec<FaultStep> {
    let took_place = |point: &Point<'_>| -> Vec<FaultStep> {
        let effects = point.faults().into_iter().filter(|effect| effect.injected_count > 0);
        effects.map(|effect| effect.step.clone()).collect()
    };
    let measured = points.iter().filter(|point| {
        !point.trials.is_empty() && !point.first_trial().is_measured_before_failures(metric)
    });
    let common = measured.map(|point| took_place(point)).reduce(|mut common, steps| {
        common.retain(|step| steps.contains(step));
        common
    });
    common.unwrap_or_default()
}

/// Adds the experiment's tolerance, and the published results that its file asks for.
fn annotate(figure: &mut Figure, experiment: &Experiment, spec: &FigureSpec) {
    figure.tolerance = experiment.tolerance;
    // Others have measured only the setup of the file.
    if !experiment.overridden.is_empty() {
        return;
    }
    if experiment.is_beside_thesis && !matches!(spec.kind, FigureKind::BreakEven { .. }) {
        thesis::add_to(figure);
    }
    if experiment.is_beside_flexraft {
        flexraft::add_to(figure);
    }
}

/// The figure that `spec` plots from `points`; None if no trial has any of its data.
///
/// # Errors
/// If two trials have the same point and repeat, but other parameters.
pub fn build_one(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Result<Option<Figure>, Mixed> {
    let Some(key) = &spec.adjusted.facet else {
        let panels = panel::build(experiment, spec, points)?.into_iter().collect();
        return Ok(assemble(experiment, spec, None, panels));
    };
    let selected = select(spec, points);
    let mut panel_spec = spec.clone();
    panel_spec.adjusted.facet = None;
    let facets = axes::split_by(experiment, key, &selected);
    let values: Vec<Value> = facets.iter().map(|(value, _)| value.clone()).collect();
    let mut panels = Vec::new();
    for (value, points) in &facets {
        if let Some(mut panel) = panel::build(experiment, &panel_spec, points)? {
            let name = condition_text(key, &shown_value(key, value, &values));
            let name = given_text(&spec.adjusted, value, name);
            panel.label = Some(PanelLabel { value: value.clone(), name });
            panels.push(panel);
        }
    }
    Ok(assemble(experiment, spec, Some(Split::Parameter(key.clone())), panels))
}

/// None without panels.
fn assemble(
    experiment: &Experiment,
    spec: &FigureSpec,
    split: Option<Split>,
    panels: Vec<Panel>,
) -> Option<Figure> {
    if panels.is_empty() {
        return None;
    }
    Some(Figure {
        id: spec.id.clone(),
        experiment: experiment.id.clone(),
        title: spec.adjusted.shown(&spec.title),
        style: spec.adjusted.clone(),
        tolerance: None,
        split,
        panels,
        extras: Extras::default(),
    })
}

/// Those of an experiment's `points` that `spec` selects.
pub(super) fn select<'a>(spec: &FigureSpec, points: &[&'a Point<'a>]) -> Vec<&'a Point<'a>> {
    let mut selected = points.to_vec();
    for (key, wanted) in &spec.only {
        let wanted = serde_json::to_value(wanted).unwrap_or_default();
        selected.retain(|point| matches(point.value(key), &wanted));
    }
    selected
}

/// True if the figure plots ratios to the baseline.
pub(super) const fn plots_ratios(spec: &FigureSpec) -> bool {
    spec.adjusted.ratio
        || matches!(spec.kind, FigureKind::Surface { .. } | FigureKind::BreakEven { .. })
}
