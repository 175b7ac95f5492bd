//! The percentile plot: latency over an axis on which each further nine has the same width.

use super::baselines::Baselines;
use super::grid::Grid;
use super::points::measured_point;
use crate::figures::{Axis, AxisValue, Line, Point, Points, XKind};
use distkv_experiment::figure_spec::{FigureSpec, PERCENTILE};
use distkv_experiment::metric::{Metric, Statistic};

const PERCENTILES: [f64; 17] = [
    0.0, 25.0, 50.0, 75.0, 90.0, 95.0, 98.0, 99.0, 99.5, 99.8, 99.9, 99.95, 99.98, 99.99, 99.995,
    99.998, 99.999,
];

/// The percentiles for which every trial has enough samples of `operation`.
pub fn axis(operation: &str, grid: &Grid<'_>) -> Axis {
    let trials = grid.trials();
    let counts = trials.iter().filter_map(|trial| Some(trial.result().latencies(operation)?.len()));
    let fewest = counts.min().unwrap_or(0);
    let values = PERCENTILES
        .into_iter()
        .take_while(|percent| !Statistic::Percentile(*percent).has_too_few_samples(fewest))
        .map(|percent| AxisValue { value: percent.into(), text: format!("{percent} %") })
        .collect();
    Axis { key: PERCENTILE.to_owned(), label: "percentile (%)".to_owned(), values }
}

/// The latencies of `operation` along `axis`. Each is an estimate over trials, like any other point.
pub fn build(
    operation: &str,
    axis: &Axis,
    spec: &FigureSpec,
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
) -> Points {
    let mut lines: Vec<Line> =
        (0..grid.groups.len()).map(|series| Line { series, points: Vec::new() }).collect();
    for (position, percent) in PERCENTILES.into_iter().take(axis.values.len()).enumerate() {
        let spec = FigureSpec { y: Metric::percentile(operation, percent), ..spec.clone() };
        for line in &mut lines {
            // The grid has a single position, since a percentile is no parameter.
            if let Some(point) = measured_point(&spec, grid, baselines, line.series, 0) {
                line.points.push(Point { position, x: 100.0 / (100.0 - percent), ..point });
            }
        }
    }
    Points { x_kind: XKind::Percentile, as_bars: false, lines, bounds: Vec::new() }
}
