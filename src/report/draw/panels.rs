//! What the panels of a figure have in common: the looks of the series, and the range and unit of y.

use super::style::Look;
use crate::caption::panels;
use crate::data::{FigureData, Plot, Point, Stack, Timeline, TimelineEstimate};
use crate::stats::Estimate;
use serde_json::Value;

pub(super) struct Shared {
    looks: Vec<(String, Look)>,
    /// Names of the theoretical lines.
    bounds: Vec<String>,
    /// All values that the y axis must include.
    pub ys: Vec<f64>,
    /// All values that the x axis of latencies must include.
    pub xs: Vec<f64>,
    /// The ends of the x and the y axis, where the figure sets them.
    ranges: [Option<[f64; 2]>; 2],
    /// The greatest y of all panels, which decides their common unit.
    pub most: f64,
    pub is_alone: bool,
    /// Approximate width of a panel, in units of the sheet.
    pub room: i32,
}

impl Shared {
    /// The properties for the panel `one` of the figure `data`, which is `room` wide.
    pub fn of(data: &FigureData, one: &FigureData, room: i32, theme: &super::Theme) -> Self {
        let all = panels(data);
        let mut looks: Vec<(String, Look)> = Vec::new();
        let mut bounds: Vec<String> = Vec::new();
        for panel in &all {
            for Drawn { name, plain, simulated, .. } in series(panel) {
                if looks.iter().all(|known| known.0 != name) {
                    looks.push((name, theme.look(&plain, simulated)));
                }
            }
            if let Plot::Points(points) = &panel.plot {
                let new = points.bounds.iter().map(|bound| bound.name.clone());
                bounds.extend(new.filter(|name| !bounds.contains(name)).collect::<Vec<_>>());
            }
        }

        let whole: Vec<f64> = all.iter().flat_map(|panel| ys(panel)).collect();
        Self {
            looks,
            bounds,
            // The names of such panels state the units, which must then stay as they are.
            most: if data.has_several_metrics() {
                0.0
            } else {
                whole.iter().copied().fold(0.0, f64::max)
            },
            ys: if data.adjusted.own_y { ys(one) } else { whole },
            xs: all.iter().flat_map(|panel| latency_xs(panel)).collect(),
            ranges: [data.adjusted.x.range, data.adjusted.y.range],
            is_alone: all.len() == 1,
            room,
        }
    }

    /// True if any part of a series with these points is within the axes.
    pub fn is_seen(&self, points: &[Point], as_bars: bool) -> bool {
        let tops = points.iter().map(|point| (point.x, point.y.value()));
        let feet = points.iter().filter(|_| as_bars).map(|point| (point.x, 0.0));
        self.crosses(&Vec::from_iter(tops.chain(feet)))
    }

    /// True unless all of a line is beyond one end of an axis.
    pub fn crosses(&self, line: &[(f64, f64)]) -> bool {
        let reaches = |range: Option<[f64; 2]>, of: fn(&(f64, f64)) -> f64| {
            let [from, to] = range.unwrap_or([f64::NEG_INFINITY, f64::INFINITY]);
            line.iter().any(|at| of(at) >= from) && line.iter().any(|at| of(at) <= to)
        };
        reaches(self.ranges[0], |at| at.0) && reaches(self.ranges[1], |at| at.1)
    }

    pub fn look(&self, name: &str) -> Look {
        let known = self.looks.iter().find(|known| known.0 == name);
        known.map_or_else(|| Look::new(0, 0, 0, false), |known| known.1)
    }

    /// The index of a series among all series, as the page counts them.
    pub fn index(&self, name: &str) -> usize {
        self.looks.iter().position(|known| known.0 == name).unwrap_or(0)
    }

    /// The index of a theoretical line.
    pub fn bound(&self, name: &str) -> usize {
        self.bounds.iter().position(|known| known == name).unwrap_or(0)
    }
}

/// A series or a part of bars.
pub(super) struct Drawn {
    /// Its name in the legend, and that without the mark of a simulation.
    pub name: String,
    pub plain: String,
    /// The parameters decide the colour, so that a renamed series keeps it.
    pub parameters: Vec<(String, Value)>,
    pub simulated: bool,
}

pub(super) fn series(data: &FigureData) -> Vec<Drawn> {
    let look_of = |name: &str, simulated: bool| {
        let key = data.key(name);
        let plain = key.map_or(name, |key| key.plain_name()).to_owned();
        let parameters = key.map(|key| key.parameters.clone()).unwrap_or_default();
        Drawn { name: name.to_owned(), plain, parameters, simulated }
    };
    match &data.plot {
        Plot::Points(points) => {
            points.series.iter().map(|line| look_of(&line.name, line.simulated)).collect()
        }
        Plot::Stacked(bars) => bars.parts.iter().map(|part| look_of(&part.name, false)).collect(),
        Plot::Timeline(all) => all.iter().map(|one| look_of(&one.name, one.simulated)).collect(),
        Plot::Distributions(all) => {
            all.iter().map(|one| look_of(&one.name, one.simulated)).collect()
        }
        Plot::Surface(_) | Plot::Facets(_) => Vec::new(),
    }
}

/// The heights of the parts of a bar, from the axis upwards.
pub(super) fn heights(stack: &Stack) -> impl Iterator<Item = f64> {
    stack.parts.iter().map(|part| part.map_or(0.0, |part| part.value().max(0.0)))
}

/// The ends of what a distribution or a plot of percentiles has on x, so that panels can be compared.
fn latency_xs(data: &FigureData) -> Vec<f64> {
    match &data.plot {
        Plot::Distributions(all) => {
            all.iter().flat_map(|one| [one.values[0], one.quantile(1.0)]).collect()
        }
        Plot::Points(points) if points.x_key == crate::figure_spec::PERCENTILE => {
            points.series.iter().flat_map(|line| &line.points).map(|point| point.x).collect()
        }
        Plot::Points(_)
        | Plot::Stacked(_)
        | Plot::Timeline(_)
        | Plot::Surface(_)
        | Plot::Facets(_) => Vec::new(),
    }
}

fn ys(data: &FigureData) -> Vec<f64> {
    let ends = |estimate: &Estimate| {
        [
            estimate.low.unwrap_or(estimate.value()),
            estimate.value(),
            estimate.high.unwrap_or(estimate.value()),
        ]
        .into_iter()
    };
    match &data.plot {
        Plot::Points(points) => {
            let all = points.series.iter().flat_map(|line| &line.points);
            let theory = points.bounds.iter().flat_map(|bound| bound.points.iter().map(|at| at.1));
            // A ratio is compared with 1, so the axis includes 1.
            let one = data.adjusted.ratio.then_some(1.0);
            // One very wide interval must not flatten all points, so it runs off the axis instead.
            let values = || all.clone().map(|point| point.y.value());
            let least = values().fold(f64::INFINITY, f64::min) / INTERVAL_REACH;
            let reach = least..=values().fold(0.0, f64::max) * INTERVAL_REACH;
            let near = all.clone().flat_map(|point| ends(&point.y)).filter(|y| reach.contains(y));
            values().chain(near).chain(theory).chain(one).collect()
        }
        Plot::Stacked(bars) => {
            let sum = |stack: &Stack| {
                let sum = heights(stack).sum::<f64>();
                [sum, stack.total.high.unwrap_or(sum).max(sum)]
            };
            bars.stacks.iter().flat_map(sum).collect()
        }
        Plot::Timeline(all) => {
            let points = all.iter().flat_map(|timeline: &Timeline| &timeline.points);
            points.flat_map(|point: &TimelineEstimate| ends(&point.y)).collect()
        }
        Plot::Distributions(_) | Plot::Surface(_) | Plot::Facets(_) => Vec::new(),
    }
}

/// The axis includes the ends of intervals up to this factor beyond all points.
const INTERVAL_REACH: f64 = 1.6;
