//! The kinds of plot, each with what it needs beside the rows of its panel.

use super::bounds::Bound;
use super::break_even::BreakEven;
use crate::names::Quantity;

#[derive(Clone, Debug)]
pub enum Plot {
    /// Points, drawn as lines or bars.
    Points(Points),
    /// Bars made of parts.
    Stacked(StackedBars),
    /// Values over the time of the run.
    Timelines(Timelines),
    /// Cumulative distributions.
    Distributions,
    /// A ratio over two parameters.
    Surface(Surface),
}

/// Points over x.
#[derive(Clone, Debug)]
pub struct Points {
    pub x_kind: XKind,
    pub as_bars: bool,
    pub bounds: Vec<Bound>,
}

/// What the coordinate `x` of a point is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum XKind {
    /// The value of the parameter.
    Number,
    /// An index into this list of the positions that are shown.
    Category(Vec<usize>),
    /// The number of operations of which one is slower than the percentile.
    Percentile,
    /// The throughput with the number of clients that the axis has at the point's position.
    Throughput,
}

/// A bar for each series at each position, made of parts.
#[derive(Clone, Debug)]
pub struct StackedBars {
    /// The sum of all parts.
    pub quantity: Quantity,
    /// The heading of the heights in a table, with their unit.
    pub heading: String,
    /// The names of the parts, from the axis upwards.
    pub parts: Vec<String>,
    /// The names of the sum and of the parts in the CSV file.
    pub written_quantity: String,
    pub written_parts: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct Timelines {
    /// By series, its events in order. The times are medians over the trials that had the same events.
    pub events: Vec<Vec<Event>>,
}

#[derive(Clone, Debug)]
pub struct Event {
    pub seconds: f64,
    pub name: String,
}

/// The ratio of a series to its baseline over two parameters, both of which are above 0.
#[derive(Clone, Debug)]
pub struct Surface {
    pub series: usize,
    /// None if the cells have different series as their baselines.
    pub baseline: Option<usize>,
    /// By position on the x axis, ascending.
    pub xs: Vec<Coordinate>,
    /// By position on the y axis, ascending.
    pub ys: Vec<Coordinate>,
    /// If given, it is drawn in place of the cells.
    pub break_even: Option<Box<BreakEven>>,
}

/// A column or a row of a surface.
#[derive(Clone, Copy, Debug)]
pub struct Coordinate {
    pub value: f64,
    /// True for a column that simulated trials fill, because the series has no measured ones there.
    pub is_simulated: bool,
}

impl Points {
    /// The positions that are shown, if x is a category.
    pub fn categories(&self) -> Option<&[usize]> {
        if let XKind::Category(positions) = &self.x_kind { Some(positions) } else { None }
    }
}

impl Timelines {
    /// The events of the series that has the most. A figure numbers them in this order.
    pub fn most_events(&self) -> &[Event] {
        self.events.iter().max_by_key(|events| events.len()).map_or(&[], Vec::as_slice)
    }
}

impl Surface {
    /// The name of the baseline in its `panel`.
    pub fn baseline_name<'a>(&self, panel: &'a super::Panel) -> &'a str {
        self.baseline.map_or(panel.baseline_name(), |index| &panel.series[index].legend)
    }
}
