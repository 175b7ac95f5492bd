//! A figure, and what holds for all its panels together.

use super::panel::{self, Axis, BaselineSize, Origin, Panel, Series};
use super::plot::{Plot, XKind};
use super::published::Publication;
use super::row::{Place, Row};
use crate::names::{Quantity, Setting};
use distkv_experiment::figure::Adjusted;
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::quantity::ALL_KINDS;
use distkv_experiment::stats::Estimate;
use distkv_experiment::text;
use serde_json::Value;
use std::num::NonZeroUsize;

/// All data of one figure.
#[derive(Clone, Debug)]
pub struct Figure {
    /// The name of its files, without their extension.
    pub id: String,
    /// The id of its experiment.
    pub experiment: String,
    pub title: String,
    /// The adjustments of its block in the experiment file.
    pub style: Adjusted,
    /// How far its series may differ and still agree; None unless its experiment asks whether they do.
    pub tolerance: Option<f64>,
    /// What tells its panels apart; None if it is a single panel without a label.
    pub split: Option<Split>,
    /// Never empty.
    pub panels: Vec<Panel>,
    pub extras: Extras,
}

/// What the options of its block add to a figure.
#[derive(Clone, Debug, Default)]
pub struct Extras {
    /// The most panels side by side.
    pub panels_per_row: Option<NonZeroUsize>,
    /// Further sentences of the caption, without their last full stop.
    pub caption: Vec<String>,
    /// The faults that all trials of a default figure have had, which its caption names.
    pub faults: Vec<distkv_experiment::FaultStep>,
    /// For a load curve of an experiment file, its throughput and its latency over the number of
    /// clients. These panels are compared and tabulated, but not drawn.
    pub by_clients: Vec<Panel>,
}

/// What tells the panels of a figure apart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Split {
    /// Each panel has one value of this parameter.
    Parameter(String),
    /// Each panel has its own metric and trials.
    Metric,
    /// One panel has our measurements, and the other those of a publication.
    Source,
}

impl Split {
    /// The name of the column that holds the panel in a table.
    pub fn key(&self) -> &str {
        match self {
            Self::Parameter(key) => key,
            Self::Metric => "quantity",
            Self::Source => "measured_by",
        }
    }
}

impl Figure {
    pub fn first_panel(&self) -> &Panel {
        &self.panels[0]
    }

    /// The metric of the first panel, which is that of all unless they are split by metric.
    pub fn metric(&self) -> &Metric {
        &self.first_panel().metric
    }

    /// The x axis of the first panel.
    pub fn x_axis(&self) -> &Axis {
        &self.first_panel().x_axis
    }

    pub fn has_several_metrics(&self) -> bool {
        self.split == Some(Split::Metric)
    }

    /// True if the title of each panel takes the place of a label at its y axis.
    pub fn has_metrics_in_titles(&self) -> bool {
        let is_surface = matches!(self.first_panel().plot, Plot::Surface(_));
        self.has_several_metrics() && self.style.y.label.is_none() && !is_surface
    }

    /// The metric of all panels in words. Mean latencies of different operations are one metric.
    pub fn metric_text(&self) -> String {
        let is_mean = |metric: &Metric| matches!(metric.latency(), Some((_, Statistic::Mean)));
        let mut metrics = self.panels.iter().map(|panel| &panel.metric);
        if metrics.clone().all(|metric| metric == self.metric()) {
            self.metric().what()
        } else if metrics.all(is_mean) {
            Metric::Quantity(format!("{ALL_KINDS}_mean")).what()
        } else {
            text!("figure-several-metrics")
        }
    }

    /// The throughput at a point of a load curve, with its interval, if the figure has that.
    pub fn throughput_at(&self, series: &Series, point: &Row) -> Option<Estimate> {
        let throughputs = self.extras.by_clients.first()?;
        let clients = self.first_panel().x_value(point);
        let is_same = |other: &&Row| {
            throughputs.series[other.series].legend == series.legend
                && throughputs.x_value(other) == clients
        };
        Some(throughputs.rows.iter().find(is_same)?.y)
    }

    pub fn is_load_curve(&self) -> bool {
        self.first_panel().points().is_some_and(|points| points.x_kind == XKind::Throughput)
    }

    /// What the y axis shows.
    pub fn y_quantity(&self) -> Quantity {
        panel::y_quantity(
            &self.style,
            self.metric(),
            &self.baseline_name(),
            self.common_value("read_share"),
        )
    }

    pub fn has_baseline(&self) -> bool {
        self.panels.iter().any(|panel| panel.baseline.is_some())
    }

    /// True if its panels differ in their baseline, or only some have one.
    pub fn has_several_baselines(&self) -> bool {
        let mut names = self.panels.iter().map(|panel| Some(&panel.baseline.as_ref()?.name));
        let first = names.next().flatten();
        names.any(|name| name != first)
    }

    /// The baseline as a sentence names it.
    pub fn baseline_name(&self) -> String {
        if self.has_several_baselines() {
            return text!("figure-baseline-of-each-panel");
        }
        self.first_panel().baseline_name().to_owned()
    }

    /// The sizes of the baselines, if these differ between systems in the same way in all panels.
    pub fn baseline_sizes(&self) -> &[BaselineSize] {
        let sizes = self.first_panel().baseline_sizes();
        if self.panels.iter().all(|panel| panel.baseline_sizes() == sizes) { sizes } else { &[] }
    }

    /// The parameters that all its trials have in common.
    pub fn setup(&self) -> Vec<&Setting> {
        let is_common =
            |setting: &&Setting| self.panels.iter().all(|panel| panel.setup.contains(setting));
        self.first_panel().setup.iter().filter(is_common).collect()
    }

    /// The value of a parameter that does not vary, as far as the figure knows it.
    pub fn common_value(&self, key: &str) -> Option<&Value> {
        panel::common_value(key, self.first_panel(), self.setup(), self.series())
    }

    /// The series of this run in all panels, each once.
    pub fn series(&self) -> Vec<&Series> {
        let mut distinct: Vec<&Series> = Vec::new();
        for series in self.panels.iter().flat_map(|panel| &panel.series) {
            let is_new = distinct.iter().all(|known| known.legend != series.legend);
            if is_new && series.publication().is_none() {
                distinct.push(series);
            }
        }
        distinct
    }

    /// The names in the legend, in order and without the bounds.
    pub fn legend(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for name in self.panels.iter().flat_map(Panel::legend) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    /// The points of all panels and series.
    pub fn all_points(&self) -> impl Iterator<Item = &Row> {
        self.panels.iter().flat_map(|panel| &panel.rows).filter(|row| row.place == Place::Point)
    }

    /// The panels whose numbers are tabulated. Those over the clients have the intervals of both
    /// coordinates of a load curve.
    pub fn tabulated_panels(&self) -> &[Panel] {
        if self.extras.by_clients.is_empty() { &self.panels } else { &self.extras.by_clients }
    }

    /// The publication whose measurements stand beside ours, if any.
    pub fn publication(&self) -> Option<Publication> {
        self.panels.iter().flat_map(|panel| &panel.series).find_map(Series::publication)
    }

    /// How the numbers of this run were produced.
    pub fn origin(&self) -> Origin {
        let origins = self.measured_panels().map(|panel| panel.origin.clone());
        origins.reduce(Origin::merged).unwrap_or_default()
    }

    /// The number of trials that are left out as invalid.
    pub fn invalid_count(&self) -> usize {
        self.measured_panels().map(|panel| panel.invalid_count).sum()
    }

    /// The points without a valid trial, in words.
    pub fn missing_points(&self) -> Vec<String> {
        let mut missing = self.first_panel().missing_points.clone();
        for panel in self.measured_panels().skip(1) {
            let points = panel.missing_points.iter();
            missing.extend(points.map(|point| format!("{point}, {}", panel.name())));
        }
        missing
    }

    fn measured_panels(&self) -> impl Iterator<Item = &Panel> {
        self.panels.iter().filter(|panel| !panel.is_published())
    }
}
