//! How precise the numbers of a figure are.

use crate::figures::{Figure, Place};
use distkv_experiment::stats::{Estimate, median};

/// The 95 % confidence intervals of a figure, as half their width relative to the estimate.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Precision {
    /// Deterministic points are left out, since they would flatter the others.
    Intervals { median: f64, widest: f64 },
    /// All trials of each point gave the same number.
    Deterministic,
    /// No point has enough trials for an interval.
    Unknown,
}

/// The estimates that `figure` draws, without those that follow from them or are parts of them.
pub fn estimates(figure: &Figure) -> Vec<Estimate> {
    let panels = figure.tabulated_panels().iter();
    let rows = panels.flat_map(|panel| panel.rows.iter().chain(&panel.summaries));
    rows.filter_map(|row| match row.place {
        Place::Point | Place::Cell(_) | Place::Total | Place::Interval { .. } | Place::Median => {
            Some(row.y)
        }
        Place::Part(_)
        | Place::Sample
        | Place::Phase(_)
        | Place::Quantile(_)
        | Place::ServedLoad => None,
    })
    .collect()
}

impl Precision {
    pub fn new(figure: &Figure) -> Self {
        let estimates = estimates(figure);
        let margins: Vec<f64> = estimates.iter().filter_map(relative_margin).collect();
        match median(&margins) {
            Some(median) => {
                Self::Intervals { median, widest: margins.into_iter().fold(0.0, f64::max) }
            }
            None if estimates.iter().any(Estimate::is_exact) => Self::Deterministic,
            None => Self::Unknown,
        }
    }

    pub const fn median(self) -> Option<f64> {
        if let Self::Intervals { median, .. } = self { Some(median) } else { None }
    }
}

fn relative_margin(estimate: &Estimate) -> Option<f64> {
    if estimate.is_exact() || estimate.value() == 0.0 {
        return None;
    }
    Some((estimate.high? - estimate.low?) / 2.0 / estimate.value().abs())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{experiment, figure, results};

    /// The precision of a figure whose points are 100, each with one of these `intervals`.
    fn precision(intervals: [Option<(f64, f64)>; 4]) -> Precision {
        let experiment = experiment("x = 'value_bytes'\ny = 'throughput'");
        let mut figure = figure(&experiment, &results(&[(1024, 0.0), (4096, 0.0)]));
        for (point, interval) in figure.panels[0].rows.iter_mut().zip(intervals) {
            let (low, high) = interval.unzip();
            point.y = Estimate { median: 100.0, low, high, trials: 3 };
        }
        Precision::new(&figure)
    }

    #[test]
    fn the_precision_is_the_median_half_width_of_the_points_that_vary() {
        let exact = Some((100.0, 100.0));
        let varying = [exact, Some((98.0, 102.0)), Some((96.0, 106.0)), Some((70.0, 150.0))];
        assert_eq!(precision(varying), Precision::Intervals { median: 0.05, widest: 0.4 });
        assert_eq!(precision([exact; 4]), Precision::Deterministic);
        assert_eq!(precision([None; 4]), Precision::Unknown);
    }
}
