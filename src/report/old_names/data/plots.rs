//! The released types of points, bars, timelines, distributions and panels.

use super::{FigureData, TimelineEstimate};
use crate::old_names::bound::Bound;
use distkv_experiment::metric::Unit;
use distkv_experiment::stats::Estimate;
use serde_json::Value;

/// Points over x.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Points {
    /// Parameter on the x axis.
    pub x_key: String,
    pub x_label: String,
    /// Texts of the x positions; None if x is a number and the points are not bars.
    pub categories: Option<Vec<String>>,
    pub as_bars: bool,
    pub series: Vec<Series>,
    /// Theoretical lines.
    pub bounds: Vec<Bound>,
}

/// The points that share an entry of the legend.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Series {
    pub name: String,
    pub simulated: bool,
    pub points: Vec<Point>,
}

/// The trials of a series at one value of x.
#[derive(Clone, Debug)]
pub struct Point {
    /// Position: the number, or the index of the category.
    pub x: f64,
    /// The value of x as text, as in the table.
    pub x_text: String,
    /// Estimate and interval.
    pub y: Estimate,
    /// True if errors are above the bound, if the load was not served in full, or if a simulated
    /// number is no prediction.
    pub hollow: bool,
    /// Notes on the point for the reader.
    pub notes: Vec<&'static str>,
}

/// Bars made of parts.
#[derive(Clone, Debug)]
pub struct StackedBars {
    /// Label of the x axis.
    pub x_label: String,
    /// Name of the sum of all parts.
    pub y_what: String,
    /// The unit of all parts.
    pub unit: String,
    pub(in crate::old_names) unit_of_parts: Unit,
    /// Name of the sum of all parts, with the unit.
    pub y_label: String,
    /// Texts of the x positions.
    pub categories: Vec<String>,
    /// Names of the bars at each x.
    pub bars: Vec<String>,
    /// The parts from the axis upwards.
    pub parts: Vec<BarPart>,
    /// The bars by category, then by name.
    pub stacks: Vec<Stack>,
}

/// A part of stacked bars.
#[derive(Clone, Debug)]
pub struct BarPart {
    /// Name in the legend.
    pub name: String,
}

/// A bar that is made of parts, one above the other.
#[derive(Clone, Debug)]
pub struct Stack {
    /// Index into [`StackedBars::categories`].
    pub category: usize,
    /// Index into [`StackedBars::bars`].
    pub bar: usize,
    /// Estimate of each part; None when it was not measured.
    pub parts: Vec<Option<Estimate>>,
    /// Estimate of the sum of all parts.
    pub total: Estimate,
}

/// One series over the time of the run.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Timeline {
    pub name: String,
    pub simulated: bool,
    pub points: Vec<TimelineEstimate>,
    /// Events as (seconds, name) in order; medians over trials that had the same events.
    pub events: Vec<(f64, String)>,
}

/// The samples of one series.
#[derive(Clone, Debug)]
pub struct Distribution {
    /// Name in the legend.
    pub name: String,
    /// True for simulated trials.
    pub simulated: bool,
    /// All samples of all trials, sorted; never empty. Of latencies, these are equally spaced
    /// quantiles of all trials' histograms together.
    pub values: Vec<f64>,
    /// Median of the samples, with its interval.
    pub median: Estimate,
}

/// One of several panels.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Facet {
    pub value: Value,
    pub name: String,
    pub data: FigureData,
}

impl StackedBars {
    /// The unit of all parts, whose symbol is the field `unit`.
    pub const fn unit_kind(&self) -> Unit {
        self.unit_of_parts
    }
}

impl Distribution {
    /// The least value with at least this share of samples at or below it.
    pub fn quantile(&self, share: f64) -> f64 {
        crate::figures::quantile(&self.values, share)
    }
}
