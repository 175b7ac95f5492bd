//! The kinds of plot, each in a file of its own.
//!
//! To add a kind, implement [`PlotKind`] for its data in a new file, and add an arm to
//! [`for_panel`].

mod bar_marks;
mod break_even;
mod distributions;
mod points;
mod stacked_bars;
mod surface;
mod timelines;

use super::context::PanelContext;
use super::sheet::Subplot;
use crate::figures::{Figure, Panel, Plot, Series};
use distkv_experiment::stats::Estimate;

/// The kind that draws the plot of `panel`.
pub(super) fn for_panel(panel: &Panel) -> &dyn PlotKind {
    match &panel.plot {
        Plot::Points(points) => points,
        Plot::Stacked(bars) => bars,
        Plot::Timelines(timelines) => timelines,
        Plot::Distributions => &distributions::Distributions,
        Plot::Surface(surface) => match surface.break_even.as_deref() {
            Some(break_even) => break_even,
            None => surface,
        },
    }
}

/// How the data of one kind of plot is drawn.
pub(super) trait PlotKind {
    /// What needs a style from the theme. [`PanelContext::series`] has the styles in this order.
    fn legend_items<'a>(&'a self, panel: &'a Panel) -> Vec<LegendItem<'a>> {
        panel.lines().iter().map(|line| LegendItem::Series(&panel.series[line.series])).collect()
    }

    /// The values that the x axes of all panels must include.
    fn shared_x_values(&self, _panel: &Panel) -> Vec<f64> {
        Vec::new()
    }

    /// The values that the y axis must include, unless that axis is fixed.
    fn y_values(&self, _panel: &Panel) -> Vec<f64> {
        Vec::new()
    }

    /// The axes, the legend entries and the content of the panel.
    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a>;
}

/// Something that has a style of its own.
#[derive(Clone, Copy)]
pub(super) enum LegendItem<'a> {
    Series(&'a Series),
    /// A part of stacked bars, by its name.
    Part(&'a str),
}

impl<'a> LegendItem<'a> {
    /// Its text in the legend.
    pub fn label(self) -> &'a str {
        match self {
            Self::Series(series) => &series.legend,
            Self::Part(name) => name,
        }
    }

    /// Its name without the mark of a simulation.
    pub fn name(self) -> &'a str {
        match self {
            Self::Series(series) => &series.name,
            Self::Part(name) => name,
        }
    }

    /// The same series in a panel that shows it with several codes, or else itself in its own
    /// `panel`. A panel with a single code adds that to the name, which would put the system into the
    /// legend twice.
    pub fn most_general(self, figure: &'a Figure, panel: &'a Panel) -> (Self, &'a Panel) {
        let Self::Series(series) = self else { return (self, panel) };
        for other_panel in &figure.panels {
            let has_codes = ["code", "nodes", "k", "m"].contains(&other_panel.x_axis.key.as_str());
            if !has_codes || other_panel.points().is_none() {
                continue;
            }
            for line in other_panel.lines() {
                let other = &other_panel.series[line.series];
                let is_same =
                    other.parameters == series.parameters && other.source == series.source;
                if is_same && line.rows.len() > 1 {
                    return (Self::Series(other), other_panel);
                }
            }
        }
        (self, panel)
    }

    pub fn is_simulated(self) -> bool {
        matches!(self, Self::Series(series) if series.is_simulated())
    }

    pub fn is_published(self) -> bool {
        matches!(self, Self::Series(series) if series.publication().is_some())
    }
}

/// The value of an estimate, and the ends of its interval as far as it has them.
fn value_and_interval(estimate: &Estimate) -> impl Iterator<Item = f64> + use<> {
    [estimate.low, Some(estimate.value()), estimate.high].into_iter().flatten()
}
