//! The break-even points that the measurements bracket by themselves. They stand in for the curve of
//! the model if the lead of the baseline is smaller than the error of the fit.

use super::{BreakEven, MeasuredPoint};
use crate::statistics::latency_model::{Conditions, Outcome};

impl BreakEven {
    /// The measured break-even points by ascending bandwidth; empty if the model has a curve.
    pub fn measured_crossings(&self) -> Vec<Conditions> {
        self.measured_curve().into_iter().flatten().collect()
    }

    /// The same in pieces, which end at a bandwidth without such a point.
    pub fn measured_curve(&self) -> Vec<Vec<Conditions>> {
        if !self.curve().is_empty() {
            return Vec::new();
        }
        let points: Vec<Option<Conditions>> =
            self.rates().into_iter().map(|rate| self.measured_crossing(rate)).collect();
        let pieces = points.split(Option::is_none).filter(|piece| !piece.is_empty());
        pieces.map(|piece| piece.iter().flatten().copied().collect()).collect()
    }

    /// True if some piece has two points, and so can be drawn.
    pub fn has_measured_line(&self) -> bool {
        self.measured_curve().iter().any(|piece| piece.len() > 1)
    }

    /// None unless the baseline is clearly faster at one size, and the subject at a larger one. The
    /// ratio of their latencies is interpolated on logarithmic axes, where it last falls below 1.
    fn measured_crossing(&self, rate_mbit: f64) -> Option<Conditions> {
        let size = |point: &MeasuredPoint| point.sample.conditions.value_bytes;
        let mut column = self.points.clone();
        column.retain(|point| point.sample.conditions.rate_mbit == rate_mbit);
        column.sort_by(|left, right| size(left).total_cmp(&size(right)));
        let start = column.iter().rposition(|point| point.outcome == Outcome::BaselineFaster)?;
        let larger = &column[start..];
        let end = larger.iter().position(|point| point.outcome == Outcome::SubjectFaster)?;
        let log_ratio =
            |point: &MeasuredPoint| (point.sample.subject_ms / point.sample.baseline_ms).ln();
        let last_behind = larger[..end].iter().rposition(|point| log_ratio(point) > 0.0)?;
        let (below, above) = (&larger[last_behind], &larger[last_behind + 1]);
        let share = log_ratio(below) / (log_ratio(below) - log_ratio(above));
        let value_bytes = size(below) * (size(above) / size(below)).powf(share.clamp(0.0, 1.0));
        Some(Conditions { value_bytes, rate_mbit })
    }

    /// The largest share by which the subject is slower where the baseline is clearly faster.
    pub fn largest_loss(&self) -> Option<f64> {
        let losses = self.points.iter().filter(|point| point.outcome == Outcome::BaselineFaster);
        losses
            .map(|point| point.sample.subject_ms / point.sample.baseline_ms - 1.0)
            .reduce(f64::max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::statistics::latency_model::Sample;

    /// Points at one bandwidth, which determine no model. Each has a size, a ratio and its outcome.
    fn plot(points: &[(f64, f64, Outcome)]) -> BreakEven {
        let point = |&(value_bytes, subject_ms, outcome)| {
            let conditions = Conditions { value_bytes, rate_mbit: 70.0 };
            MeasuredPoint { sample: Sample { conditions, subject_ms, baseline_ms: 1.0 }, outcome }
        };
        BreakEven::new(points.iter().map(point).collect())
    }

    #[test]
    fn a_crossing_is_interpolated_between_clear_differences() {
        let plot = plot(&[
            (1600.0, 0.8, Outcome::SubjectFaster),
            (10.0, 1.5, Outcome::BaselineFaster),
            (100.0, 1.25, Outcome::Indistinguishable),
        ]);
        let [crossing] = plot.measured_crossings()[..] else { panic!("{plot:?}") };
        assert!((crossing.value_bytes - 400.0).abs() < 1e-9, "{crossing:?}");
        assert_eq!(plot.largest_loss(), Some(0.5));
    }

    #[test]
    fn systems_that_only_tie_have_no_crossing() {
        let tie = (100.0, 1.25, Outcome::Indistinguishable);
        for other in [(1600.0, 0.8, Outcome::SubjectFaster), (10.0, 1.5, Outcome::BaselineFaster)] {
            assert!(plot(&[tie, other]).measured_crossings().is_empty());
        }
    }
}
