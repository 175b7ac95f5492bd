//! Builds the ratio of a series to its baseline over two parameters.

use super::baselines::{Baselines, Pair};
use super::grid::Grid;
use super::panel::Content;
use crate::comparisons::Ratio;
use crate::figures::{Axis, Coordinate, Place, Plot, Row, Surface};
use distkv_experiment::figure::FigureSpec;
use std::collections::BTreeSet;

/// The surface of the series with this `name`, or else of the first series with a baseline. None if
/// there is no such series.
pub fn build(
    spec: &FigureSpec,
    name: Option<&str>,
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
) -> Option<Content> {
    let all_pairs = || baselines.pairs.iter();
    let first =
        all_pairs().find(|pair| name.is_none_or(|name| pair.subject.group.is_named(name)))?;
    let series = first.subject.series;
    let mut xs = coordinates(&grid.x_axis)?;
    let ys = coordinates(&grid.y_axis)?;
    let own_columns: BTreeSet<usize> = all_pairs()
        .filter(|pair| pair.subject.series == series)
        .map(|pair| pair.subject.cell.x)
        .collect();
    let mut baseline = Some(first.baseline.series);
    let mut rows = Vec::new();
    for pair in all_pairs() {
        let column = pair.subject.cell.x;
        if pair.subject.series != series {
            // Simulated trials fill the columns that have no measured ones.
            let is_same_system = pair.subject.group.parameters == first.subject.group.parameters;
            if !is_same_system || own_columns.contains(&column) {
                continue;
            }
            xs[column].is_simulated = true;
        }
        if pair.baseline.group.parameters != first.baseline.group.parameters {
            baseline = None;
        }
        if let Some(ratio) = ratio(spec, pair) {
            let cell = pair.subject.cell;
            let row = baselines.row(pair.subject.series, cell, Place::Cell(cell.y), ratio.estimate);
            rows.push(Row { series, ratio: Some(ratio), ..row });
        }
    }
    let plot = Plot::Surface(Surface { series, baseline, xs, ys, break_even: None });
    Some(Content { plot, rows, summaries: Vec::new() })
}

/// None unless all values are numbers above 0.
fn coordinates(axis: &Axis) -> Option<Vec<Coordinate>> {
    let mut coordinates = Vec::new();
    for position in &axis.values {
        let value = position.value.as_f64().filter(|value| *value > 0.0)?;
        coordinates.push(Coordinate { value, is_simulated: false });
    }
    Some(coordinates)
}

/// A ratio of 0, where no operation succeeded, has no logarithm and is left out.
fn ratio(spec: &FigureSpec, pair: &Pair<'_, '_>) -> Option<Ratio> {
    let ratio = Ratio::paired(pair.subject.point, pair.baseline.point, &spec.y)?;
    (ratio.value() > 0.0 && ratio.estimate.low.is_none_or(|low| low > 0.0)).then_some(ratio)
}
