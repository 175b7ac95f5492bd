//! A figure with a panel for each of several metrics. Each panel repeats the figure of the experiment's
//! file with its own metric and trials.

use super::{assemble, panel, peak, select};
use crate::figures::bounds::{Bound, BoundPoint};
use crate::figures::{Figure, Panel, PanelLabel, Plot, Split};
use crate::trials::{Note, Trial, durability, peak_metric};
use distkv_core::types::Code;
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::metric::Metric;
use distkv_experiment::spec::catalogue::DiskFailures;
use distkv_experiment::spec::panel::{Calculated, Content, Panel as PanelSpec};
use distkv_experiment::stats::Estimate;
use distkv_experiment::{Experiment, Parameters};

/// The figure with these panels; None if none has data, or if `--set` has given it other panels.
pub fn build(
    experiment: &Experiment,
    spec: &FigureSpec,
    panel_specs: &[PanelSpec],
    trials: &[&Trial],
) -> Option<Figure> {
    if spec.adjusted.facet.is_some() {
        return None;
    }
    let mut panels = Vec::new();
    let mut selections = Vec::new();
    for panel_spec in panel_specs {
        let mut spec = spec.clone();
        spec.only.extend(panel_spec.only.clone());
        let selection = spec.only.clone();
        let Some(mut panel) = build_panel(experiment, spec, panel_spec, trials) else { continue };
        // The notes on trials that several panels show count once.
        if selections.contains(&selection) {
            panel.origin.notes.clear();
        }
        selections.push(selection);
        panels.push(panel);
    }
    let mut figure = assemble(experiment, spec, Some(Split::Metric), panels)?;
    // On a common axis, one panel with a wide range would flatten the others.
    figure.style.own_y = true;
    Some(figure)
}

fn build_panel(
    experiment: &Experiment,
    mut spec: FigureSpec,
    panel_spec: &PanelSpec,
    trials: &[&Trial],
) -> Option<Panel> {
    let selected = select(experiment, &spec, trials);
    let mut name = panel_spec.name.clone();
    if let Content::Measured(metric) = &panel_spec.content {
        spec.y = metric.clone();
        if *metric == Metric::Throughput && peak::is_measured_in_all(&selected) {
            spec.y = peak_metric();
            name.insert_str(0, "peak ");
        }
    }
    let name = spec.adjusted.shown(&name);
    spec.adjusted.y.label = Some(name.clone());
    let mut panel = panel::build(experiment, &spec, &selected).ok()??;
    panel.label = Some(PanelLabel { value: panel_spec.column.as_str().into(), name });
    if let Content::Calculated(quantity) = panel_spec.content {
        panel = calculated(panel, quantity, &selected)?;
    }
    if let Some(code) = panel_spec.spread {
        add_spread_bound(&mut panel, code, &selected);
    }
    Some(panel)
}

/// Adds the bandwidth bound of a store that spreads `code` over the most nodes of `trials`.
fn add_spread_bound(panel: &mut Panel, code: Code, trials: &[&Trial]) {
    let clusters = trials.iter().map(|trial| trial.parameters());
    let Some(largest) = clusters.max_by_key(|cluster| cluster.nodes) else { return };
    let Some(y) = largest.spread_puts_per_s(code) else { return };
    let Plot::Points(points) = &mut panel.plot else { return };
    let first_series = points.lines.iter().take(1).flat_map(|line| &line.points);
    let line = first_series.map(|point| BoundPoint { position: point.position, x: point.x, y });
    let mut bound = Bound::of_spread(code, largest.nodes, line.collect());
    bound.rename(&panel.style);
    points.bounds.push(bound);
}

/// Replaces the measured points of `panel` by what follows from the parameters of their trials. None if
/// some point has no such value.
fn calculated(mut panel: Panel, quantity: Calculated, trials: &[&Trial]) -> Option<Panel> {
    let Plot::Points(points) = &mut panel.plot else { return None };
    for line in &mut points.lines {
        let parameters = &panel.series[line.series].parameters;
        for point in &mut line.points {
            let x = &panel.x_axis.values[point.position].value;
            let trial = trials.iter().find(|trial| {
                trial.value(&panel.x_axis.key) == x
                    && parameters.iter().all(|(key, value)| trial.value(key) == value)
            })?;
            let median = calculate(quantity, trial.parameters())?;
            point.y = Estimate { median, low: None, high: None, ..point.y };
            point.ratio = None;
            point.is_hollow = false;
            point.notes = vec![Note::CALCULATED];
        }
    }
    points.bounds.clear();
    panel.metric = Metric::Quantity(format!("{}_count", quantity.name()));
    panel.calculated = Some(quantity);
    Some(panel)
}

fn calculate(quantity: Calculated, parameters: &Parameters) -> Option<f64> {
    match quantity {
        Calculated::AbsentNodes => parameters.tolerated().map(f64::from),
        Calculated::YearlyNines => {
            let code = parameters.parsed_code().ok()?;
            Some(-durability::yearly_loss(code, DiskFailures::default()).log10())
        }
    }
}
