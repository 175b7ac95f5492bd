//! A figure with `[[figures.panels]]`. Each repeats the figure with its own metric and trials.

use super::{assemble, panel, peak, placeholders, select};
use crate::figures::bounds::{Bound, BoundPoint};
use crate::figures::{Figure, Panel, PanelLabel, Plot, Split};
use crate::points::Point;
use crate::trials::{Note, durability, matches, peak_metric};
use distkv_core::types::Code;
use distkv_experiment::figure::{AxisSpec, FigureKind, FigureSpec};
use distkv_experiment::metric::Metric;
use distkv_experiment::panel::{Calculated, Content, Panel as PanelSpec, PanelKind};
use distkv_experiment::stats::Estimate;
use distkv_experiment::text;
use distkv_experiment::{DiskFailures, Experiment, Parameters};

/// One panel, before it is built.
pub struct Part<'s, 'a> {
    /// The figure's block with the changes of the panel.
    pub spec: FigureSpec,
    pub panel: &'s PanelSpec,
    /// The points that it selects; never empty.
    pub points: Vec<&'a Point<'a>>,
}

/// The panels that select some trial. There are none if `--set` has given the figure other panels.
pub fn parts<'s, 'a>(spec: &'s FigureSpec, points: &[&'a Point<'a>]) -> Vec<Part<'s, 'a>> {
    if spec.adjusted.facet.is_some() {
        return Vec::new();
    }
    let parts = spec.panels.iter().map(|panel| Part::new(spec.clone(), panel, points));
    parts.filter(|part| !part.points.is_empty()).collect()
}

/// The figure with these panels; None if none of its [`parts`] has data.
pub fn build(experiment: &Experiment, spec: &FigureSpec, points: &[&Point<'_>]) -> Option<Figure> {
    let mut panels = Vec::new();
    let mut selections = Vec::new();
    for part in parts(spec, points) {
        let Some(mut panel) = part.build(experiment) else { continue };
        // The notes on trials that several panels show count once.
        let selection = (part.spec.only, &part.panel.except);
        if selections.contains(&selection) {
            panel.origin.notes.clear();
        }
        selections.push(selection);
        panels.push(panel);
    }
    let mut figure = assemble(experiment, spec, Some(Split::Metric), panels)?;
    // Different quantities have no common axis.
    figure.style.own_y |= figure.has_metrics_in_titles();
    Some(figure)
}

impl<'s, 'a> Part<'s, 'a> {
    fn new(mut spec: FigureSpec, panel: &'s PanelSpec, points: &[&'a Point<'a>]) -> Self {
        spec.only.retain(|key, _| !panel.except.contains_key(key));
        spec.only.extend(panel.only.clone());
        let mut points = select(&spec, points);
        for (key, unwanted) in &panel.except {
            let unwanted = serde_json::to_value(unwanted).unwrap_or_default();
            points.retain(|point| !matches(point.value(key), &unwanted));
        }
        if let Content::Measured(metric) = &panel.content {
            let is_at_peak = *metric == Metric::Throughput && peak::is_measured_in_all(&points);
            spec.y = if is_at_peak { peak_metric() } else { metric.clone() };
        }
        match panel.kind {
            Some(PanelKind::Lines) => spec.kind = FigureKind::Lines,
            Some(PanelKind::Bars) => spec.kind = FigureKind::Bars,
            None => {}
        }
        if let Some(x) = &panel.x {
            spec.x.clone_from(x);
            spec.adjusted.x = AxisSpec::default();
        }
        Self { spec, panel, points }
    }

    fn build(&self, experiment: &Experiment) -> Option<Panel> {
        let mut panel = panel::build(experiment, &self.spec, &self.points).ok()??;
        let mut plotted = self.points.clone();
        plotted.retain(|point| panel.origin.has(point));
        let is_raised_to_peak = self.panel.content == Content::Measured(Metric::Throughput)
            && panel.metric == peak_metric();
        let at_peak = |name: &str| {
            if is_raised_to_peak { text!("panel-at-peak", name = name) } else { name.to_owned() }
        };
        let title = placeholders::fill(&self.panel.name, &plotted);
        let style = &mut panel.style;
        let name = if matches!(self.spec.kind, FigureKind::Surface { .. }) {
            style.shown(&at_peak(&title))
        } else if let Some(label) = &mut style.y.label {
            *label = at_peak(label);
            style.shown(&title)
        } else {
            let name = style.shown(&at_peak(&title));
            style.y.label = Some(name.clone());
            name
        };
        panel.label = Some(PanelLabel { value: self.panel.column.as_str().into(), name });
        if let Content::Calculated(quantity) = self.panel.content {
            panel = calculated(panel, quantity, &self.points)?;
        }
        if let Some(code) = self.panel.spread {
            add_spread_bound(&mut panel, code, &self.points);
        }
        Some(panel)
    }
}

/// Adds the bandwidth bound of a store that spreads `code` over the most nodes of `selected`.
fn add_spread_bound(panel: &mut Panel, code: Code, selected: &[&Point<'_>]) {
    let clusters = selected.iter().map(|point| point.parameters());
    let Some(largest) = clusters.max_by_key(|cluster| cluster.nodes) else { return };
    let Some(y) = distkv_experiment::cost::spread_puts_per_s(largest, code) else { return };
    let Plot::Points(points) = &mut panel.plot else { return };
    let first_series = panel.rows.iter().take_while(|row| row.series == panel.rows[0].series);
    let line = first_series.map(|row| BoundPoint { position: row.position, x: row.x, y });
    let mut bound = Bound::of_spread(code, largest.nodes, line.collect());
    bound.rename(&panel.style);
    points.bounds.push(bound);
}

/// Replaces the measured points of `panel` by what follows from the parameters of their trials. None if
/// some point has no such value.
fn calculated(mut panel: Panel, quantity: Calculated, selected: &[&Point<'_>]) -> Option<Panel> {
    let Plot::Points(points) = &mut panel.plot else { return None };
    for row in &mut panel.rows {
        let parameters = &panel.series[row.series].parameters;
        let x = &panel.x_axis.values[row.position].value;
        let point = selected.iter().find(|point| {
            point.value(&panel.x_axis.key) == x
                && parameters.iter().all(|(key, value)| point.value(key) == value)
        })?;
        let median = calculate(quantity, point.parameters())?;
        row.y = Estimate { median, low: None, high: None, ..row.y };
        row.ratio = None;
        row.notes = vec![Note::CALCULATED];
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
