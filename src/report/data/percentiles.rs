//! The percentile plot: latency over an axis on which each further nine has the same width.

use super::compare::Comparison;
use super::grid::Grid;
use super::{AxisValues, Point, Points, Ratio};
use distkv_experiment::figure_spec::{FigureSpec, PERCENTILE};
use distkv_experiment::metric::{Metric, Statistic};

/// The percentiles that are drawn, as far as every trial has enough operations for them.
const LADDER: [f64; 17] = [
    0.0, 25.0, 50.0, 75.0, 90.0, 95.0, 98.0, 99.0, 99.5, 99.8, 99.9, 99.95, 99.98, 99.99, 99.995,
    99.998, 99.999,
];

/// The points and ratios of the latencies of `operation`, and their axis. Each is an estimate over
/// trials, like any other point. Its x is the number of operations of which one is slower.
pub(super) fn of(
    operation: &str,
    spec: &FigureSpec,
    grid: &Grid<'_>,
    compared: &Comparison<'_, '_>,
) -> (Points, Vec<Ratio>, AxisValues) {
    let counts = grid.trials().filter_map(|result| Some(result.latencies(operation)?.len()));
    let fewest = counts.min().unwrap_or(0);
    let mut all = Points { categories: None, bounds: Vec::new(), ..Points::of(spec, grid, false) };
    all.series.iter_mut().for_each(|series| series.points.clear());
    all.x_label = "percentile (%)".to_owned();
    let (mut ratios, mut values) = (Vec::new(), Vec::new());
    let is_known = |percent: &f64| !Statistic::Percentile(*percent).is_greatest_of(fewest);
    for percent in LADDER.into_iter().take_while(is_known) {
        let (x, x_text) = (100.0 / (100.0 - percent), format!("{percent} %"));
        let here = FigureSpec { y: Metric::percentile(operation, percent), ..spec.clone() };
        for (series, own) in all.series.iter_mut().zip(Points::of(&here, grid, false).series) {
            let placed = |point: Point| Point { x, x_text: x_text.clone(), ..point };
            series.points.extend(own.points.into_iter().map(placed));
        }
        let placed = |ratio: Ratio| Ratio { x, x_text: x_text.clone(), ..ratio };
        ratios.extend(compared.ratios(&here, grid).into_iter().map(placed));
        values.push((x_text, percent.into()));
    }
    ratios.sort_by_key(|ratio| all.series.iter().position(|series| series.name == ratio.series));
    (all, ratios, AxisValues { key: PERCENTILE.to_owned(), values })
}
