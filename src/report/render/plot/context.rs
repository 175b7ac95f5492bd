//! What a panel takes from the rest of its figure: the styles and indices of its series, and the
//! values that decide the range and the unit of its axes.

use super::sheet::{Axis, LegendEntry, Sample, Scale, ScaleStart};
use super::style::SeriesStyle;
use super::{Theme, kinds};
use crate::figures::{Figure, Panel};
use distkv_experiment::Parameter;
use distkv_experiment::figure_spec::PERCENTILE;
use distkv_experiment::metric::Unit;

pub(super) struct PanelContext<'a> {
    pub figure: &'a Figure,
    pub panel: &'a Panel,
    /// One for each line of the plot, or for each part of its bars, in the plot's order.
    pub series: Vec<StyledSeries<'a>>,
    /// For each bound of the plot, its index among those of the figure, which selects its dashes.
    pub bound_indices: Vec<usize>,
    /// The values that the x axis must include, so that panels can be compared.
    pub shared_x_values: Vec<f64>,
    /// The values that the y axis must include.
    pub y_values: Vec<f64>,
    /// The greatest y of all panels, which decides their common unit.
    pub max_y: f64,
    /// The approximate width of the panel, in units of the canvas.
    pub estimated_width: i32,
}

/// A series as the figure draws it. Series of several panels that share an entry of the legend are
/// one series of the figure.
#[derive(Clone, Copy)]
pub(super) struct StyledSeries<'a> {
    /// Its index in the figure's legend, by which the page refers to it.
    pub index: usize,
    pub label: &'a str,
    pub style: SeriesStyle,
}

impl<'a> PanelContext<'a> {
    pub fn for_all_panels(figure: &'a Figure, theme: &Theme, estimated_width: i32) -> Vec<Self> {
        let panels = || figure.panels.iter();
        let shared_x_values: Vec<f64> =
            panels().flat_map(|panel| kinds::for_panel(panel).shared_x_values()).collect();
        let all_y_values: Vec<f64> = panels().flat_map(y_values).collect();
        // The titles of panels with several metrics state the units, which must then stay as they
        // are.
        let max_y = if figure.has_several_metrics() {
            0.0
        } else {
            all_y_values.iter().copied().fold(0.0, f64::max)
        };

        let mut figure_series = Vec::new();
        let mut figure_bounds = Vec::new();
        let context = |panel| Self {
            figure,
            panel,
            series: merge_series(&mut figure_series, panel, theme),
            bound_indices: merge_bounds(&mut figure_bounds, panel),
            shared_x_values: shared_x_values.clone(),
            y_values: if figure.style.own_y { y_values(panel) } else { all_y_values.clone() },
            max_y,
            estimated_width,
        };
        panels().map(context).collect()
    }

    pub fn is_only_panel(&self) -> bool {
        self.figure.panels.len() == 1
    }

    /// The y axis of the panel's metric, or of its ratio to the baseline.
    pub fn metric_axis(&self) -> Axis {
        let quantity = self.panel.y_quantity();
        let scale = Scale::new(&self.y_values, ScaleStart::Zero, &self.panel.style.y);
        let mut axis = Axis::with_unit(scale, &quantity.name, quantity.unit, self.max_y);
        if quantity.unit == Unit::Count && self.y_values.iter().all(|count| count.fract() == 0.0) {
            axis.ticks.retain(|tick| tick.value.fract() == 0.0);
        }
        axis
    }

    /// The x axis with these `positions` of the panel's parameter as categories.
    pub fn category_axis(&self, positions: impl Iterator<Item = usize>) -> Axis {
        let names = positions.map(|position| self.panel.x_axis.tick(position));
        Axis::categorical(names, self.parameter_label())
    }

    /// The label of an x axis that shows the panel's parameter.
    pub fn parameter_label(&self) -> String {
        let axis = &self.panel.x_axis;
        let unit =
            if axis.key == PERCENTILE { Some("%") } else { Parameter::named(&axis.key).unit };
        self.x_label(&axis.label, unit)
    }

    /// The label of x that the figure's block gives, with `unit` unless it has brackets of its own.
    /// Otherwise `default`.
    pub fn x_label(&self, default: &str, unit: Option<&str>) -> String {
        match (&self.panel.style.x.label, unit) {
            (Some(given), Some(unit)) if !given.contains('(') => format!("{given} ({unit})"),
            (Some(given), _) => given.clone(),
            (None, _) => default.to_owned(),
        }
    }

    /// The label of y that the figure's block gives, or else `default`.
    pub fn y_label(&self, default: &str) -> String {
        self.panel.style.y.label.as_deref().unwrap_or(default).to_owned()
    }
}

impl StyledSeries<'_> {
    pub fn legend_entry(&self, sample: fn(SeriesStyle) -> Sample) -> LegendEntry {
        LegendEntry { sample: sample(self.style), label: self.label.to_owned() }
    }
}

fn y_values(panel: &Panel) -> Vec<f64> {
    kinds::for_panel(panel).y_values(panel)
}

/// Returns the series of `panel`, and adds the new ones among them to `figure_series`.
fn merge_series<'a>(
    figure_series: &mut Vec<StyledSeries<'a>>,
    panel: &'a Panel,
    theme: &Theme,
) -> Vec<StyledSeries<'a>> {
    let mut panel_series = Vec::new();
    for item in kinds::for_panel(panel).legend_items(panel) {
        let known = figure_series.iter().position(|known| known.label == item.label());
        let index = known.unwrap_or(figure_series.len());
        if known.is_none() {
            let style = theme.style(item.name(), item.is_simulated());
            figure_series.push(StyledSeries { index, label: item.label(), style });
        }
        panel_series.push(figure_series[index]);
    }
    panel_series
}

/// Adds the new bounds of `panel` to `figure_bounds`, and returns the indices of all its bounds.
fn merge_bounds<'a>(figure_bounds: &mut Vec<&'a str>, panel: &'a Panel) -> Vec<usize> {
    let Some(points) = panel.points() else { return Vec::new() };
    let names = points.bounds.iter().map(|bound| bound.name.as_str());
    let new_names: Vec<&str> = names.clone().filter(|name| !figure_bounds.contains(name)).collect();
    figure_bounds.extend(new_names);
    names.filter_map(|name| figure_bounds.iter().position(|known| *known == name)).collect()
}
