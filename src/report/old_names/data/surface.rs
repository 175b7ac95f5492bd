//! The released type of a ratio over two parameters, and the line where that ratio is 1.

use super::Cell;

/// A ratio as a function of two parameters. Both parameters are positive, so that they can be
/// interpolated logarithmically.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Surface {
    pub series: String,
    pub baseline: String,
    pub simulated: bool,
    pub x_label: String,
    pub y_label: String,
    /// The values and labels of the x axis, in ascending order.
    pub xs: Vec<(f64, String)>,
    /// The values and labels of the y axis, in ascending order.
    pub ys: Vec<(f64, String)>,
    pub cells: Vec<Cell>,
}

/// A choice between the median and the limits of its confidence interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say what they are")]
pub enum Level {
    Low,
    Median,
    High,
}

impl Surface {
    /// Returns the ratio at a measured grid point. Falls back to the median if there is no
    /// confidence interval.
    pub fn at(&self, x: usize, y: usize, level: Level) -> Option<f64> {
        let ratio = self.cells.iter().find(|cell| cell.x == x && cell.y == y)?.ratio;
        let end = match level {
            Level::Low => ratio.low,
            Level::Median => None,
            Level::High => ratio.high,
        };
        Some(end.unwrap_or(ratio.value()))
    }

    /// Returns the logarithm of the ratio between grid points, interpolated bilinearly over the
    /// indices. Returns `None` unless all four surrounding points were measured.
    pub fn log_ratio(&self, x: f64, y: f64, level: Level) -> Option<f64> {
        let left = lower_corner(x, self.xs.len())?;
        let below = lower_corner(y, self.ys.len())?;
        let right_share = x - left as f64;
        let upper_share = y - below as f64;
        let along_x = |row: usize| {
            let from = self.at(left, row, level)?.ln();
            let to = self.at(left + 1, row, level)?.ln();
            Some(from * (1.0 - right_share) + to * right_share)
        };
        Some(along_x(below)? * (1.0 - upper_share) + along_x(below + 1)? * upper_share)
    }

    /// Returns true if either all or none of the measured medians are above 1.
    pub fn is_on_one_side(&self) -> bool {
        crate::figures::are_on_one_side(&self.cells)
    }

    /// Returns the break-even points, at which the median ratio crosses 1 along x, for each
    /// measured y. Each is a pair of an x value, interpolated logarithmically, and a y label.
    pub fn crossings(&self) -> Vec<(f64, String)> {
        let mut crossings = Vec::new();
        for (y, (_, y_text)) in self.ys.iter().enumerate() {
            for x in 1..self.xs.len() {
                if let Some(left) = self.at(x - 1, y, Level::Median)
                    && let Some(right) = self.at(x, y, Level::Median)
                    && (left > 1.0) != (right > 1.0)
                {
                    let share = left.ln() / (left.ln() - right.ln());
                    let from = self.xs[x - 1].0.ln();
                    let to = self.xs[x].0.ln();
                    crossings.push(((from + share * (to - from)).exp(), y_text.clone()));
                }
            }
        }
        crossings
    }
}

/// The index at which the interval around `coordinate` begins, on an axis of `count` values.
fn lower_corner(coordinate: f64, count: usize) -> Option<usize> {
    (0..count.checked_sub(1)?).rev().find(|index| *index as f64 <= coordinate)
}
