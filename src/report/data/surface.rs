//! A ratio to the baseline over two parameters, and the line where it is 1.

use super::compare::{Comparison, Spot, paired_ratio};
use super::grid::{Grid, parameter_text};
use super::points::x_label;
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::stats::Estimate;

/// A ratio over two parameters. Both parameters are above 0, so that logarithms can be
/// interpolated.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Surface {
    pub series: String,
    pub baseline: String,
    pub simulated: bool,
    pub x_label: String,
    pub y_label: String,
    /// (value, text), ascending.
    pub xs: Vec<(f64, String)>,
    /// (value, text), ascending.
    pub ys: Vec<(f64, String)>,
    pub cells: Vec<Cell>,
}

pub use crate::figures::Cell;

/// The median, or an end of the interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say what they are")]
pub enum Level {
    Low,
    Median,
    High,
}

impl Surface {
    /// The ratio of the series `of` (or the first series with a counterpart) to the baseline; None
    /// if both have no place in common.
    pub(super) fn of(
        compared: &Comparison<'_, '_>,
        spec: &FigureSpec,
        y_key: &str,
        series: Option<&str>,
        grid: &Grid<'_>,
    ) -> Option<Self> {
        let first = compared
            .pairs
            .iter()
            .find(|[own, _]| series.is_none_or(|series| own.group.is_named(series)))?;
        let [group, base] = first.map(|spot| spot.group);
        let axis = |key: &str, values: &[serde_json::Value]| {
            let place = |value: &serde_json::Value| {
                let number = value.as_f64().filter(|number| *number > 0.0)?;
                Some((number, parameter_text(key, value)))
            };
            values.iter().map(place).collect::<Option<Vec<_>>>()
        };
        let (mut xs, ys) = (axis(&spec.x, &grid.xs)?, axis(y_key, &grid.ys)?);
        let cell = |[Spot { x_index, y_index, trials, .. }, base]: &[Spot<'_, '_>; 2]| {
            let ratio = paired_ratio(&spec.y, trials, base.trials)?;
            // A ratio of 0, where no operation succeeded, has no logarithm and is left out.
            let least = ratio.low.unwrap_or(ratio.value()).min(ratio.value());
            if least <= 0.0 {
                return None;
            }
            Some(Cell { x: *x_index, y: *y_index, ratio })
        };
        // Simulated trials fill the columns that have no measured ones, and these say so.
        let alike = compared.pairs.iter().filter(|[own, _]| own.group.key == group.key);
        let has_first = |x: usize| {
            alike.clone().any(|[own, _]| own.x_index == x && std::ptr::eq(own.group, group))
        };
        let own = alike
            .clone()
            .filter(|[own, _]| std::ptr::eq(own.group, group) || !has_first(own.x_index));
        for (x, (_, text)) in xs.iter_mut().enumerate() {
            if !has_first(x) && own.clone().any(|[own, _]| own.x_index == x) {
                *text = super::legend_name(text, true);
            }
        }
        let is_one_base = own.clone().all(|[_, other]| other.group.key == base.key);
        let cells: Vec<Cell> = own.filter_map(cell).collect();
        (!cells.is_empty()).then(|| Self {
            series: group.legend_name(),
            baseline: if is_one_base { base.legend_name() } else { "its baseline".to_owned() },
            simulated: group.simulated,
            x_label: x_label(&spec.x, &[]),
            y_label: x_label(y_key, &[]),
            xs,
            ys,
            cells,
        })
    }

    /// The ratio at a measured place; the median if there is no interval.
    pub fn at(&self, x: usize, y: usize, level: Level) -> Option<f64> {
        let cell = self.cells.iter().find(|cell| (cell.x, cell.y) == (x, y))?;
        Some(match level {
            Level::Low => cell.ratio.low.unwrap_or(cell.ratio.value()),
            Level::Median => cell.ratio.value(),
            Level::High => cell.ratio.high.unwrap_or(cell.ratio.value()),
        })
    }

    /// The logarithm of the ratio between measured places, by bilinear interpolation over the
    /// indices. None outside a square of four measured places.
    pub fn log_ratio(&self, x: f64, y: f64, level: Level) -> Option<f64> {
        let floor = |at: f64, count: usize| {
            (0..count.checked_sub(1)?).rev().find(|index| *index as f64 <= at)
        };
        let (left, below) = (floor(x, self.xs.len())?, floor(y, self.ys.len())?);
        let (right, up) = (x - left as f64, y - below as f64);
        let log = |dx: usize, dy: usize| Some(self.at(left + dx, below + dy, level)?.ln());
        let bottom = log(0, 0)? * (1.0 - right) + log(1, 0)? * right;
        let top = log(0, 1)? * (1.0 - right) + log(1, 1)? * right;
        Some(bottom * (1.0 - up) + top * up)
    }

    /// True if all measured medians are above 1, or none is.
    pub fn is_on_one_side(&self) -> bool {
        let above = self.cells.iter().filter(|cell| cell.ratio.value() > 1.0).count();
        above == 0 || above == self.cells.len()
    }

    /// The places where the median of the ratio passes 1 along x, for each measured y: (x value, y
    /// text), by linear interpolation of logarithms.
    pub fn crossings(&self) -> Vec<(f64, String)> {
        let mut found = Vec::new();
        for (y, (_, y_text)) in self.ys.iter().enumerate() {
            for x in 1..self.xs.len() {
                let (Some(one), Some(two)) =
                    (self.at(x - 1, y, Level::Median), self.at(x, y, Level::Median))
                else {
                    continue;
                };
                if (one > 1.0) != (two > 1.0) {
                    let share = one.ln() / (one.ln() - two.ln());
                    let (from, to) = (self.xs[x - 1].0.ln(), self.xs[x].0.ln());
                    found.push(((from + share * (to - from)).exp(), y_text.clone()));
                }
            }
        }
        found
    }
}
