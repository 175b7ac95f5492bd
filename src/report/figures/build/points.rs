//! Builds the points of lines and bars, with their ratios and bounds.

use super::baselines::Baselines;
use super::grid::{Cell, Grid, Group};
use super::panel::Content;
use crate::comparisons::Ratio;
use crate::figures::bounds::{self, Bound, Case};
use crate::figures::{Line, Panel, Place, Plot, Points, Row, XKind, exactly};
use crate::points::Point;
use crate::trials::{Note, peak_metric};
use distkv_experiment::Parameters;
use distkv_experiment::figure::{BoundKind, FigureKind, FigureSpec};
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::Estimate;

pub fn build(spec: &FigureSpec, grid: &Grid<'_>, baselines: &Baselines<'_, '_>) -> Content {
    let as_bars = spec.kind == FigureKind::Bars;
    let count = grid.x_axis.values.len();
    let numbers: Option<Vec<f64>> = grid.x_axis.values.iter().map(|x| x.value.as_f64()).collect();
    let (x_kind, xs) = match numbers {
        Some(numbers) if !as_bars => (XKind::Number, numbers),
        Some(_) | None => {
            (XKind::Category((0..count).collect()), (0..count).map(|index| index as f64).collect())
        }
    };
    let is_throughput = [Metric::Throughput, peak_metric()].contains(&spec.y);
    let mut rows = Vec::new();
    for (series, group) in grid.groups.iter().enumerate() {
        for (position, &x) in xs.iter().enumerate() {
            if let Some(row) = measured_row(spec, grid, baselines, series, position) {
                rows.push(Row { x, ..row });
            } else if is_throughput && is_unavailable(grid, group, position) {
                let zero = Row::new(series, Place::Point, Estimate { trials: 0, ..exactly(0.0) });
                rows.push(Row { position, x, notes: vec![Note::UNAVAILABLE], ..zero });
            }
        }
    }
    let mut summaries = Vec::new();
    if spec.x == "offered_ops_per_s" && x_kind == XKind::Number {
        summaries.extend(Line::all(&rows).into_iter().map(served_load));
    }
    let bounds = bounds(spec, grid, baselines, &xs);
    Content { plot: Plot::Points(Points { x_kind, as_bars, bounds }), rows, summaries }
}

/// The summary of a `line` over the offered load.
fn served_load(line: Line<'_>) -> Row {
    let last_served = line.rows.iter().take_while(|row| row.is_served()).last();
    let load = exactly(last_served.map_or(0.0, |row| row.x));
    Row { pairing: line.rows[0].pairing, ..Row::new(line.series, Place::ServedLoad, load) }
}

/// The row of `series` at `position` for the metric of `spec`, at x = 0; None without trials.
pub fn measured_row(
    spec: &FigureSpec,
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
    series: usize,
    position: usize,
) -> Option<Row> {
    let metric = &spec.y;
    let point = grid.groups[series].point_at(position)?;
    let errors = point.trials.iter().map(|trial| metric.slack(trial.result()));
    let y = point.estimate(metric)?.with_slack(errors.fold(0.0, f64::max));
    let baseline = baselines.baseline_of(series, Cell::at(position));
    // A figure of ratios would show only noise, under the name of a parameter that had no effect.
    let differs = |baseline: &&Point<'_>| {
        !spec.adjusted.ratio || !point.parameters().is_equivalent_to(baseline.parameters())
    };
    Some(Row {
        ratio: baseline.filter(differs).and_then(|baseline| Ratio::paired(point, baseline, metric)),
        notes: notes(spec, point, baseline),
        ..baselines.row(series, Cell::at(position), Place::Point, y)
    })
}

fn notes(spec: &FigureSpec, point: &Point<'_>, baseline: Option<&Point<'_>>) -> Vec<Note> {
    let metric = &spec.y;
    let is_ratio = spec.adjusted.ratio;
    let mut notes = Vec::new();
    if baseline.is_some_and(|baseline| baseline.is_lower_bound(metric)) {
        notes.push(if is_ratio { Note::UPPER_BOUND } else { Note::BASELINE_IS_LOWER_BOUND });
    }
    if is_tail(metric) && point.is_simulated() {
        notes.push(Note::SIMULATED_TAIL);
    }
    notes.extend(point.notes_during(metric));
    if point.measured(metric).is_pooled {
        notes.push(Note::POOLED);
    }
    let has_wrong_baseline = baseline.is_some_and(|baseline| {
        baseline.trials.iter().any(|trial| trial.during(metric).has_remark(Note::BEYOND_BOUND))
    });
    if is_ratio && has_wrong_baseline && !notes.contains(&Note::BEYOND_BOUND) {
        notes.push(Note::BEYOND_BOUND);
    }
    notes
}

fn is_tail(metric: &Metric) -> bool {
    matches!(metric.latency(), Some((_, Statistic::Percentile(percent))) if percent > 50.0)
}

/// True if a series has no trial at `position`, where the others have more failed nodes than it
/// tolerates.
fn is_unavailable(grid: &Grid<'_>, group: &Group<'_>, position: usize) -> bool {
    let stops = |system: &Parameters, conditions: &Parameters| {
        !conditions.failed_nodes_return
            && conditions.nodes == system.nodes
            && system.tolerated().is_some_and(|most| u32::from(conditions.failed_nodes) > most)
    };
    let others: Vec<&Parameters> = grid.points_at(position).map(Point::parameters).collect();
    group.point_at(position).is_none()
        && !others.is_empty()
        && others
            .iter()
            .all(|conditions| group.points().all(|point| stops(point.parameters(), conditions)))
}

/// The bounds that `spec` asks for. `xs` has the coordinate of each position.
fn bounds(
    spec: &FigureSpec,
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
    xs: &[f64],
) -> Vec<Bound> {
    let Some(kind) = spec.bound else { return Vec::new() };
    let mut cases = Vec::new();
    for (position, &x) in xs.iter().enumerate() {
        for (series, group) in grid.groups.iter().enumerate() {
            let Some(point) = group.point_at(position) else { continue };
            let baseline = match baselines.baseline_of(series, Cell::at(position)) {
                _ if !spec.adjusted.ratio => None,
                Some(baseline) => Some(baseline.first_trial()),
                None => continue,
            };
            let case = |trial| Case { series, position, x, trial, baseline };
            cases.extend(point.trials.iter().copied().map(case));
        }
    }
    let mut found = if kind != BoundKind::LinkOfEach {
        bounds::bounds(kind, &spec.y, &cases)
    } else if spec.y.unit_kind() == Unit::OperationsPerSecond && !spec.adjusted.ratio {
        cases.sort_by_key(|case| case.series);
        let of_series = |own: &[Case<'_>]| {
            Bound::of_series(own[0].series, &grid.groups[own[0].series].series(), own)
        };
        cases.chunk_by(|case, next| case.series == next.series).filter_map(of_series).collect()
    } else {
        Vec::new()
    };
    for bound in &mut found {
        bound.rename(&spec.adjusted);
    }
    found
}

/// Removes the categories that have no point, and closes the gaps.
pub fn remove_empty_categories(panel: &mut Panel) {
    let Plot::Points(points) = &mut panel.plot else { return };
    let Some(categories) = points.categories() else { return };
    let is_used = |position: &usize| panel.rows.iter().any(|row| row.position == *position);
    let kept: Vec<usize> = categories.iter().copied().filter(is_used).collect();
    let new_x = |position: usize| kept.iter().position(|kept| *kept == position).map(|x| x as f64);
    for row in &mut panel.rows {
        row.x = new_x(row.position).unwrap_or(row.x);
    }
    for bound in &mut points.bounds {
        bound.points.retain(|point| kept.contains(&point.position));
        for point in &mut bound.points {
            point.x = new_x(point.position).unwrap_or(point.x);
        }
    }
    points.x_kind = XKind::Category(kept);
}
