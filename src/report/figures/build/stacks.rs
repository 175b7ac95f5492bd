//! Builds bars that are made of parts.

use super::baselines::Baselines;
use super::grid::{Cell, Grid};
use super::panel::Content;
use crate::figures::{Place, Plot, StackedBars};
use crate::names::Quantity;
use crate::points::Point;
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::Estimate;
use distkv_experiment::text;

pub fn build(
    spec: &FigureSpec,
    parts: &[Metric],
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
) -> Content {
    let mut rows = Vec::new();
    for position in 0..grid.x_axis.values.len() {
        for (series, group) in grid.groups.iter().enumerate() {
            let Some(point) = group.point_at(position) else { continue };
            let Some(total) = total(point, parts) else { continue };
            let row = |place, height| baselines.row(series, Cell::at(position), place, height);
            for (index, part) in parts.iter().enumerate() {
                rows.extend(point.estimate(part).map(|height| row(Place::Part(index), height)));
            }
            rows.push(row(Place::Total, total));
        }
    }
    let unit = parts.first().map_or(Unit::Count, Metric::unit_kind);
    let is_latency = matches!(unit, Unit::Microseconds | Unit::Milliseconds);
    let (name, written_quantity) =
        if is_latency { ("stack-latency", "time of an operation") } else { ("stack-total", "sum") };
    let style = &spec.adjusted;
    let name = style.shown(&text!(name));
    let part_name = |part: &Metric| match style.names.get(&part.written_words()) {
        Some(name) => name.clone(),
        None => style.shown(&part.what()),
    };
    let plot = Plot::Stacked(StackedBars {
        quantity: Quantity { name: name.clone(), unit },
        heading: text!("label-with-unit", label = name, unit = unit.symbol()),
        parts: parts.iter().map(part_name).collect(),
        written_quantity: written_quantity.to_owned(),
        written_parts: parts.iter().map(|part| style.shown(&part.written_words())).collect(),
    });
    Content { plot, rows, summaries: Vec::new() }
}

/// The estimate of the sum of `parts`.
pub fn total(point: &Point<'_>, parts: &[Metric]) -> Option<Estimate> {
    let sums: Vec<f64> = point
        .trials
        .iter()
        .map(|trial| parts.iter().filter_map(|part| trial.measure(part)).sum())
        .collect();
    Estimate::of_mean(&sums)
}
