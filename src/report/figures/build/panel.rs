//! Builds one panel. This is where a kind of figure chooses its plot.

use super::baselines::Baselines;
use super::grid::Grid;
use super::{distributions, percentiles, points, stacks, surface, timelines};
use crate::figures::{Baseline, Mixed, Panel, Plot, Row};
use crate::names::common_setup;
use crate::points::Point;
use crate::trials::peak_metric;
use distkv_experiment::Experiment;
use distkv_experiment::figure::{FigureKind, FigureSpec, PERCENTILE};
use distkv_experiment::text;

/// The numbers of a panel, and how they are drawn.
pub struct Content {
    pub plot: Plot,
    pub rows: Vec<Row>,
    pub summaries: Vec<Row>,
}

/// The panel that `spec` plots from `points`; None if it would be empty.
pub fn build(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Result<Option<Panel>, Mixed> {
    let grid = Grid::new(experiment, spec, points)?;
    if grid.groups.is_empty() {
        return Ok(None);
    }
    let baselines = Baselines::find(experiment, spec, &grid);
    let mut x_axis = grid.x_axis.clone();
    let Content { plot, rows, summaries } = match &spec.kind {
        FigureKind::Lines | FigureKind::Bars | FigureKind::LoadCurve => match spec.y.latency() {
            Some((operation, _)) if spec.x == PERCENTILE => {
                x_axis = percentiles::axis(operation, &grid);
                percentiles::build(operation, &x_axis, spec, &grid, &baselines)
            }
            Some(_) | None => {
                let has_codec = grid.trials().iter().any(|trial| trial.result().codec.is_some());
                if has_codec && spec.x == "value_bytes" {
                    x_axis.label = spec.adjusted.shown(&text!("axis-shard-size"));
                }
                points::build(spec, &grid, &baselines)
            }
        },
        FigureKind::Stacked { parts } => stacks::build(spec, parts, &grid, &baselines),
        FigureKind::Timeline => timelines::build(&spec.y, &grid, &baselines),
        FigureKind::Cdf => distributions::build(&spec.y, &grid, &baselines),
        FigureKind::Surface { of, .. } | FigureKind::BreakEven { of } => {
            let surface = surface::build(spec, of.as_deref(), &grid, &baselines);
            let Some(content) = surface else { return Ok(None) };
            content
        }
    };
    if rows.is_empty() {
        return Ok(None);
    }
    let y_axis = matches!(plot, Plot::Surface(_)).then(|| grid.y_axis.clone());
    let mut setup = common_setup(&grid.points().map(Point::first_trial).collect::<Vec<_>>());
    setup.retain(|setting| {
        // Each peak has its own number of clients.
        let varies = setting.key == "clients" && spec.y == peak_metric();
        !varies && setting.key != grid.x_axis.key && setting.key != grid.y_axis.key
    });
    let mut panel = Panel {
        label: None,
        metric: spec.y.clone(),
        calculated: None,
        style: spec.adjusted.clone(),
        series: grid.groups.iter().map(|group| group.series()).collect(),
        x_axis,
        x_notes: Vec::new(),
        y_axis,
        plot,
        rows,
        summaries,
        baseline: baseline(experiment, spec, &grid, &baselines),
        setup,
        origin: grid.origin(&spec.y),
        invalid_count: grid.invalid_count,
        missing_points: grid.missing_points.clone(),
    };
    if spec.adjusted.ratio && panel.points().is_some() {
        replace_values_by_ratios(&mut panel);
        let pairs = || panel.rows.iter().map(|row| row.y.trials);
        let Some((fewest, most)) = pairs().min().zip(pairs().max()) else { return Ok(None) };
        panel.origin.trials_min = fewest;
        panel.origin.trials_max = most;
        if let [first, others @ ..] = baselines.unpaired.as_slice() {
            let missing =
                text!("figure-missing-baseline", point = &first.point, others = others.len());
            panel.missing_points.push(missing);
        }
    }
    Ok(Some(panel))
}

const fn has_ratios(kind: &FigureKind) -> bool {
    match kind {
        FigureKind::Lines
        | FigureKind::Bars
        | FigureKind::Surface { .. }
        | FigureKind::LoadCurve
        | FigureKind::BreakEven { .. } => true,
        FigureKind::Stacked { .. } | FigureKind::Timeline | FigureKind::Cdf => false,
    }
}

fn baseline(
    experiment: &Experiment,
    spec: &FigureSpec,
    grid: &Grid<'_>,
    baselines: &Baselines<'_, '_>,
) -> Option<Baseline> {
    let selector = experiment.baseline.as_deref()?;
    if has_ratios(&spec.kind) {
        return Some(baselines.describe(selector, spec));
    }
    // A kind of figure without ratios knows its baseline only as a series.
    let mut baseline = Baselines::default().describe(selector, spec);
    if let Some(group) = grid.groups.iter().find(|group| group.written_name() == selector) {
        baseline.name.clone_from(&group.name);
        baseline.in_sentence.clone_from(&group.name);
    }
    Some(baseline)
}

/// Plots each point's ratio, and removes what has none: points, series, and categories such as those
/// of baselines.
fn replace_values_by_ratios(panel: &mut Panel) {
    panel.rows.retain_mut(|row| {
        row.y = row.ratio.map_or(row.y, |ratio| ratio.estimate);
        row.ratio.is_some()
    });
    points::remove_empty_categories(panel);
}
