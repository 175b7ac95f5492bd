//! The percentile plot: latency over an axis on which each further nine has the same width.

use super::baselines::Baselines;
use super::grid::Grid;
use super::panel::Content;
use super::points::measured_row;
use crate::figures::{Axis, AxisValue, Panel, Plot, Points, Row, XKind};
use crate::names::axis_label;
use crate::points::Point;
use distkv_experiment::figure::{FigureSpec, PERCENTILE};
use distkv_experiment::language::decimal;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;
use std::num::NonZeroU64;

const PERCENTILES: [f64; 17] = [
    0.0, 25.0, 50.0, 75.0, 90.0, 95.0, 98.0, 99.0, 99.5, 99.8, 99.9, 99.95, 99.98, 99.99, 99.995,
    99.998, 99.999,
];

/// The percentiles for which every trial has enough samples of `operation`. With `samples_beyond`,
/// they begin at the median, and every trial has that many slower operations.
pub fn supported<'p, 'a: 'p>(
    operation: &str,
    points: impl Iterator<Item = &'p Point<'a>>,
    samples_beyond: Option<NonZeroU64>,
) -> Vec<f64> {
    let trials = points.flat_map(|point| &point.trials);
    let counts = trials.map(|trial| trial.operation_count(operation)).filter(|count| *count > 0);
    let fewest = counts.min().unwrap_or(0);
    let (first, needed) = samples_beyond.map_or((0.0, 1), |count| (50.0, count.get()));
    let is_supported = |percent: &f64| {
        // A plot needs at least one point.
        let is_first = samples_beyond.is_some() && *percent <= first;
        is_first || fewest as f64 * (100.0 - percent) / 100.0 >= needed as f64 - 1e-8
    };
    PERCENTILES.into_iter().filter(|percent| *percent >= first).take_while(is_supported).collect()
}

/// Removes the points of a percentile plot that have too few samples beyond them. The median stays.
pub fn trim(panel: &mut Panel, plotted: &[&Point<'_>], samples_beyond: NonZeroU64) {
    let Some((operation, _)) = panel.metric.latency() else { return };
    if panel.points().is_none() {
        return;
    }
    let kept = supported(operation, plotted.iter().copied(), Some(samples_beyond));
    panel.rows.retain(|row| kept.contains(&PERCENTILES[row.position]));
}

/// The axis of all percentiles that the trials of `grid` support.
pub fn axis(operation: &str, grid: &Grid<'_>) -> Axis {
    let axis_value = |percent: f64| AxisValue {
        value: percent.into(),
        text: text!("amount", number = decimal(percent), unit = Unit::Percent.symbol()),
        tick: decimal(percent),
    };
    let values = supported(operation, grid.points(), None).into_iter().map(axis_value).collect();
    Axis { key: PERCENTILE.to_owned(), label: axis_label(PERCENTILE), values }
}

/// The latencies of `operation` along `axis`. Each is an estimate over trials, like any other point.
pub fn build(
    operation: &str,
    axis: &Axis,
    spec: &FigureSpec,
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
) -> Content {
    let mut rows = Vec::new();
    for (position, percent) in PERCENTILES.into_iter().take(axis.values.len()).enumerate() {
        let spec = FigureSpec { y: Metric::percentile(operation, percent), ..spec.clone() };
        for series in 0..grid.groups.len() {
            // The grid has a single position, since a percentile is no parameter.
            if let Some(row) = measured_row(&spec, grid, baselines, series, 0) {
                rows.push(Row { position, x: 100.0 / (100.0 - percent), ..row });
            }
        }
    }
    rows.sort_by_key(|row| row.series);
    let points = Points { x_kind: XKind::Percentile, as_bars: false, bounds: Vec::new() };
    Content { plot: Plot::Points(points), rows, summaries: Vec::new() }
}
