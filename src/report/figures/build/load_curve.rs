//! Load curves: latency over throughput, with a point for each number of clients.

use super::build_one;
use crate::figures::{Figure, Mixed, Panel, PanelLabel, Plot, XKind, ids};
use crate::points::Point;
use distkv_experiment::figure::{Adjusted, AxisSpec, FigureKind, FigureSpec, ScaleKind, Width};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::ALL_KINDS;
use distkv_experiment::text;
use distkv_experiment::{Experiment, Parameters};
use std::collections::BTreeMap;

/// The parameters that hold for a trial, but not for the steps of its load curve.
const TIMES_OF_TRIALS: [&str; 3] = ["duration_ms", "warmup_ms", "interval_ms"];

/// The load curves of the `points` that `plain` selects, if that is a default figure of throughput.
pub fn build(
    experiment: &Experiment,
    plain: &FigureSpec,
    points: &[&Point<'_>],
) -> Result<Option<Figure>, Mixed> {
    let Some(latency_spec) = latency_spec(plain) else { return Ok(None) };
    let throughput_spec = FigureSpec { y: Metric::Throughput, ..latency_spec.clone() };
    let steps: Vec<Point<'_>> = points.iter().flat_map(|point| point.load_curve()).collect();
    let steps: Vec<&Point<'_>> = steps.iter().collect();
    // Latencies at equal numbers of clients are not what the curves compare.
    let experiment = Experiment { baseline: None, ..experiment.clone() };
    let latencies = build_one(&experiment, &latency_spec, &steps)?;
    let throughputs = build_one(&experiment, &throughput_spec, &steps)?;
    let Some((mut figure, throughputs)) = latencies.zip(throughputs) else { return Ok(None) };
    for panel in &mut figure.panels {
        let value = |panel: &Panel| panel.label.as_ref().map(|label| label.value.clone());
        if let Some(other) = throughputs.panels.iter().find(|other| value(other) == value(panel)) {
            move_to_throughputs(panel, other);
        }
        panel.origin.notes.clear();
        panel.setup.retain(|setting| !TIMES_OF_TRIALS.contains(&setting.key.as_str()));
    }
    Ok(Some(figure))
}

/// The load curves of an experiment with `clients` as an axis. `spec` plots the latency over it.
pub fn over_clients(
    experiment: &Experiment,
    spec: &FigureSpec,
    points: &[&Point<'_>],
) -> Result<Option<Figure>, Mixed> {
    let mut throughput_spec = FigureSpec { y: Metric::Throughput, ..spec.clone() };
    throughput_spec.adjusted.y = AxisSpec::default();
    let latencies = build_one(experiment, spec, points)?;
    let throughputs = build_one(experiment, &throughput_spec, points)?;
    let Some((mut figure, throughputs)) = latencies.zip(throughputs) else { return Ok(None) };
    // Only `--set` gives it panels. These keep the clients on x, where answers can compare them.
    if figure.split.is_some() {
        return Ok(Some(figure));
    }
    let panels = [("throughput", throughputs.first_panel()), ("latency", figure.first_panel())];
    let labelled = panels.map(|(column, panel)| {
        let label = PanelLabel { value: column.into(), name: panel.y_quantity().label() };
        Panel { label: Some(label), ..panel.clone() }
    });
    figure.extras.by_clients = labelled.into();
    move_to_throughputs(&mut figure.panels[0], throughputs.first_panel());
    Ok(Some(figure))
}

/// The figure of latency over the number of clients. Systems are its series, and the condition that
/// `plain` has on x gives its panels.
fn latency_spec(plain: &FigureSpec) -> Option<FigureSpec> {
    let id = ids::load_curve(&plain.id)?;
    // Curves that start from several numbers of clients would lie on each other.
    if plain.parameters().any(|key| key == "clients") {
        return None;
    }
    let x = if ["k", "m"].contains(&plain.x.as_str()) { "code" } else { &plain.x }.to_owned();
    let mut series = plain.series.clone();
    let mut facet = plain.adjusted.facet.clone();
    if !Parameters::is_compared(&x) {
        series.extend(facet);
        facet = Some(x);
    } else if !series.contains(&x) {
        series.push(x);
    }
    let adjusted = Adjusted {
        width: if facet.is_some() { Width::Text } else { Width::Column },
        y: AxisSpec { scale: Some(ScaleKind::Log), ..AxisSpec::default() },
        facet,
        own_y: true,
        names: plain.adjusted.names.clone(),
        ..Adjusted::default()
    };
    Some(FigureSpec {
        id,
        title: text!("title-load-curve"),
        x: "clients".to_owned(),
        // The median of a mixed load would jump between its kinds of operation.
        y: Metric::Quantity(format!("{ALL_KINDS}_mean")),
        series,
        only: BTreeMap::new(),
        bound: None,
        kind: FigureKind::Lines,
        adjusted,
        ..plain.clone()
    })
}

/// Moves each point of `latencies` from its number of clients to its value in `throughputs`.
fn move_to_throughputs(latencies: &mut Panel, throughputs: &Panel) {
    let Plot::Points(points) = &mut latencies.plot else { return };
    points.x_kind = XKind::Throughput;
    for row in &mut latencies.rows {
        let series = &latencies.series[row.series];
        let clients = &latencies.x_axis.values[row.position].value;
        let same_step = throughputs.rows.iter().find(|other| {
            let of_other = &throughputs.series[other.series];
            throughputs.x_value(other).value == *clients
                && of_other.parameters == series.parameters
                && of_other.source == series.source
        });
        row.x = same_step.map_or(0.0, |other| other.y.value());
    }
}
