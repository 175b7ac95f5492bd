//! The estimates that a figure draws, from which the scheduler learns which intervals are wide.

use super::baselines::{Baselines, Pair};
use super::grid::Grid;
use super::metric_panels::{self, Part};
use super::{axes, peak, percentiles, plots_ratios, select, stacks};
use crate::comparisons::paired_estimate;
use crate::points::Point;
use distkv_experiment::figure::{FigureKind, FigureSpec, PERCENTILE};
use distkv_experiment::metric::Metric;
use distkv_experiment::panel::Content;
use distkv_experiment::stats::Estimate;
use distkv_experiment::{Experiment, Parameters};

/// Each estimate that the figure or its peak draws, with the parameters of its trials. A point may
/// have several, such as one for each percentile. The systematic error is left out, because repeats
/// do not reduce it.
pub fn plotted_estimates<'a>(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&'a Point<'a>],
) -> Vec<(&'a Parameters, Estimate)> {
    let parts = metric_panels::parts(spec, points);
    let mut estimates = Vec::new();
    for Part { spec, panel, points } in &parts {
        if matches!(panel.content, Content::Measured(_)) {
            estimates.extend(of_panel(experiment, spec, points));
        }
    }
    if !parts.is_empty() {
        return estimates;
    }
    let selected = select(spec, points);
    let mut specs = vec![spec.clone()];
    if peak::is_measured_in_all(&selected) {
        specs.extend(peak::spec(spec));
    }
    let facet = spec.adjusted.facet.as_deref().unwrap_or_default();
    for (_, of_facet) in axes::split_by(experiment, facet, &selected) {
        for spec in &specs {
            estimates.extend(of_panel(experiment, spec, &of_facet));
        }
    }
    estimates
}

fn of_panel<'a>(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&'a Point<'a>],
) -> Vec<(&'a Parameters, Estimate)> {
    let Ok(grid) = Grid::new(experiment, spec, points) else { return Vec::new() };
    let metrics = drawn_metrics(spec, &grid);
    let mut estimates = Vec::new();
    if plots_ratios(spec) {
        let mut pairs = Baselines::find(experiment, spec, &grid).pairs;
        if let FigureKind::Surface { of, .. } | FigureKind::BreakEven { of } = &spec.kind {
            let mut groups = pairs.iter().map(|pair| pair.subject.group);
            let drawn = groups.find(|group| of.as_ref().is_none_or(|name| group.is_named(name)));
            let drawn = drawn.map(|group| &group.parameters);
            pairs.retain(|pair| drawn == Some(&pair.subject.group.parameters));
        }
        for Pair { subject, baseline } in pairs {
            let ratio = |metric| paired_estimate(subject.point, baseline.point, metric);
            let ratios = metrics.iter().filter_map(ratio);
            estimates.extend(ratios.map(|ratio| (subject.point.parameters(), ratio)));
        }
        return estimates;
    }
    for point in grid.points() {
        let parameters = point.parameters();
        if let FigureKind::Stacked { parts } = &spec.kind {
            estimates.extend(stacks::total(point, parts).map(|total| (parameters, total)));
        } else {
            let mean = |metric| Estimate::of_mean(&point.measurements(metric));
            estimates.extend(metrics.iter().filter_map(mean).map(|mean| (parameters, mean)));
        }
    }
    estimates
}

/// The metrics that the panel draws of each point.
fn drawn_metrics(spec: &FigureSpec, grid: &Grid<'_>) -> Vec<Metric> {
    if spec.kind == FigureKind::LoadCurve {
        vec![spec.y.clone(), Metric::Throughput]
    } else if spec.x == PERCENTILE
        && let Some((operation, _)) = spec.y.latency()
    {
        let drawn = percentiles::supported(operation, grid.points(), spec.samples_beyond);
        drawn.into_iter().map(|percent| Metric::percentile(operation, percent)).collect()
    } else {
        vec![spec.y.clone()]
    }
}
