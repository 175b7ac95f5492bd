//! Builds a break-even figure, with a panel for each system that has a baseline.

use super::baselines::{Baselines, Pair};
use super::grid::Grid;
use super::{build_one, select};
use crate::figures::break_even::{BreakEven, MeasuredPoint};
use crate::figures::published::thesis_break_even;
use crate::figures::{Figure, Mixed, PanelLabel, Plot, Row, Split, Surface};
use crate::points::Point;
use crate::statistics::latency_model::{Conditions, Outcome, Sample};
use distkv_experiment::Experiment;
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::metric::Metric;

/// The figure of `spec`, which is a surface over bandwidth and value size. None if it has no ratio.
pub fn build(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Result<Option<Figure>, Mixed> {
    let mut points = select(spec, points);
    // A fit must not mix measurements with simulations.
    if points.iter().any(|point| !point.is_simulated()) {
        points.retain(|point| !point.is_simulated());
    }
    let mut spec = spec.clone();
    spec.series.extend(spec.adjusted.facet.take());
    let grid = Grid::new(experiment, &spec, &points)?;
    let mut pairs = Baselines::find(experiment, &spec, &grid).pairs;
    if let Some(name) = spec.kind.compared_series() {
        pairs.retain(|pair| pair.subject.group.is_named(name));
    }
    let mut figures = Vec::new();
    for of_system in pairs.chunk_by(|left, right| left.subject.series == right.subject.series) {
        figures.extend(of_one_system(experiment, &spec, of_system)?);
    }
    let Some(mut figure) = figures.into_iter().reduce(joined) else { return Ok(None) };
    figure.panels[0].invalid_count = grid.invalid_count;
    figure.panels[0].missing_points.clone_from(&grid.missing_points);
    let has_thesis_setup = pairs.iter().all(|Pair { subject, baseline }| {
        thesis_break_even::is_its_setup(subject.point.first_trial(), baseline.point.first_trial())
    });
    let is_sweep = !experiment.has_figures;
    if figure.panels.len() > 1 {
        figure.split = Some(Split::Parameter("system".to_owned()));
    } else {
        figure.panels[0].label = None;
        if has_thesis_setup && (experiment.is_beside_thesis || is_sweep) {
            thesis_break_even::add_to(&mut figure);
        }
    }
    Ok(Some(figure))
}

/// The figure of the `pairs` of one series, with that series as the label of its panel.
fn of_one_system(
    experiment: &Experiment,
    spec: &FigureSpec,
    pairs: &[Pair<'_, '_>],
) -> Result<Option<Figure>, Mixed> {
    let points: Vec<&Point<'_>> =
        pairs.iter().flat_map(|pair| [pair.subject.point, pair.baseline.point]).collect();
    let Some(mut figure) = build_one(experiment, spec, &points)? else { return Ok(None) };
    let panel = &mut figure.panels[0];
    let Plot::Surface(surface) = &mut panel.plot else { return Ok(None) };
    let Some(points) = measured_points(surface, &panel.rows, &spec.y, pairs) else {
        return Ok(None);
    };
    surface.break_even = Some(Box::new(BreakEven::new(points)));
    let series = &panel.series[surface.series];
    panel.label =
        Some(PanelLabel { value: series.english_legend().into(), name: series.legend.clone() });
    Ok(Some(figure))
}

/// The latencies behind the `cells` of `surface`. A ratio without an interval decides nothing.
fn measured_points(
    surface: &Surface,
    cells: &[Row],
    metric: &Metric,
    pairs: &[Pair<'_, '_>],
) -> Option<Vec<MeasuredPoint>> {
    let mut points = Vec::new();
    for cell in cells {
        let conditions = Conditions {
            value_bytes: surface.ys[cell.y_position()].value,
            rate_mbit: surface.xs[cell.position].value,
        };
        let pair = pairs.iter().find(|pair| conditions_of(pair.subject.point) == conditions)?;
        let sample = Sample {
            conditions,
            subject_ms: pair.subject.point.estimate(metric)?.value(),
            baseline_ms: pair.baseline.point.estimate(metric)?.value(),
        };
        let outcome = match cell.y.low.zip(cell.y.high) {
            Some((low, high)) => Outcome::from_interval(low - 1.0, high - 1.0),
            None => Outcome::Indistinguishable,
        };
        points.push(MeasuredPoint { sample, outcome });
    }
    Some(points)
}

fn conditions_of(point: &Point<'_>) -> Conditions {
    let parameters = point.parameters();
    Conditions { value_bytes: parameters.value_bytes as f64, rate_mbit: parameters.rate_mbit }
}

fn joined(mut figure: Figure, other: Figure) -> Figure {
    figure.panels.extend(other.panels);
    figure
}
