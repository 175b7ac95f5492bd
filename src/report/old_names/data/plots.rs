//! The released types of points, bars, timelines, distributions and panels.

use super::{FigureData, TimelineEstimate};
use crate::old_names::bound::Bound;
use distkv_experiment::metric::Unit;
use distkv_experiment::stats::Estimate;
use serde_json::Value;

/// The data of a line plot or bar chart.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Points {
    /// Parameter on the x axis.
    pub x_key: String,
    pub x_label: String,
    /// The labels of the x positions, or `None` for a line plot with a numeric x axis.
    pub categories: Option<Vec<String>>,
    pub as_bars: bool,
    pub series: Vec<Series>,
    /// The analytical bounds.
    pub bounds: Vec<Bound>,
}

/// The points that share one legend entry.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Series {
    pub name: String,
    pub simulated: bool,
    pub points: Vec<Point>,
}

/// The estimate for one series at one value of x.
#[derive(Clone, Debug)]
pub struct Point {
    /// The position on the x axis: a numeric value, or the index of a category.
    pub x: f64,
    /// The value of x as text, as in the table.
    pub x_text: String,
    /// The estimate with its confidence interval.
    pub y: Estimate,
    /// True if the point is drawn hollow to mark a caveat, for example because the error rate is
    /// too high, the offered load was not fully served, or a simulated value is not predictive.
    pub hollow: bool,
    /// Notes on the point for the reader.
    pub notes: Vec<&'static str>,
}

/// The data of a stacked bar chart.
#[derive(Clone, Debug)]
pub struct StackedBars {
    /// Label of the x axis.
    pub x_label: String,
    /// The name of the total of all components.
    pub y_what: String,
    /// The unit of all components.
    pub unit: String,
    pub(in crate::old_names) unit_of_parts: Unit,
    /// The name of the total, including the unit.
    pub y_label: String,
    /// The labels of the x positions.
    pub categories: Vec<String>,
    /// Names of the bars at each x.
    pub bars: Vec<String>,
    /// The components, from bottom to top.
    pub parts: Vec<BarPart>,
    /// The bars, ordered by category and then by name.
    pub stacks: Vec<Stack>,
}

/// A component of a stacked bar chart.
#[derive(Clone, Debug)]
pub struct BarPart {
    /// Name in the legend.
    pub name: String,
}

/// One stacked bar.
#[derive(Clone, Debug)]
pub struct Stack {
    /// Index into [`StackedBars::categories`].
    pub category: usize,
    /// Index into [`StackedBars::bars`].
    pub bar: usize,
    /// The estimate of each component, or `None` if it was not measured.
    pub parts: Vec<Option<Estimate>>,
    /// The estimate of the total of all components.
    pub total: Estimate,
}

/// One series over the course of the run.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Timeline {
    pub name: String,
    pub simulated: bool,
    pub points: Vec<TimelineEstimate>,
    /// The events in order, as (seconds, name). Each time is the median over the trials that had
    /// the same events.
    pub events: Vec<(f64, String)>,
}

/// The samples of one series.
#[derive(Clone, Debug)]
pub struct Distribution {
    /// Name in the legend.
    pub name: String,
    /// True for simulated trials.
    pub simulated: bool,
    /// The sorted samples of all trials; never empty. For latencies, these are equally spaced
    /// quantiles of the merged histogram of all trials.
    pub values: Vec<f64>,
    /// The median of the samples, with its confidence interval.
    pub median: Estimate,
}

/// One panel of a multi-panel figure.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Facet {
    pub value: Value,
    pub name: String,
    pub data: FigureData,
}

impl StackedBars {
    /// Returns the unit of all components. The field `unit` holds its symbol.
    pub const fn unit_kind(&self) -> Unit {
        self.unit_of_parts
    }
}

impl Distribution {
    /// Returns the smallest value such that at least the fraction `share` of the samples is less
    /// than or equal to it.
    pub fn quantile(&self, share: f64) -> f64 {
        crate::figures::quantile(&self.values, share)
    }
}
