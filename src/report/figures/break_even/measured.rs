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
        if !self.curve.is_empty() {
            return Vec::new();
        }
        let points: Vec<Option<Conditions>> =
            self.rates().into_iter().map(|rate| self.measured_crossing(rate)).collect();
        let pieces = points.split(Option::is_none).filter(|piece| !piece.is_empty());
        pieces.map(|piece| piece.iter().flatten().copied().collect()).collect()
    }

    pub fn has_measured_curve(&self) -> bool {
        !self.measured_curve().is_empty()
    }

    /// The smallest and the largest size of all brackets. Only these limits on the crossings are
    /// statistically significant.
    pub fn bracketing_sizes(&self) -> Option<[f64; 2]> {
        let points = self.rates().into_iter().filter_map(|rate| self.bracket(rate)).flatten();
        let sizes: Vec<f64> = points.map(|point| size(&point)).collect();
        Some([sizes.iter().copied().reduce(f64::min)?, sizes.iter().copied().reduce(f64::max)?])
    }

    /// The points at this bandwidth from the last size at which the baseline is clearly faster to the
    /// next one at which the subject is.
    fn bracket(&self, rate_mbit: f64) -> Option<Vec<MeasuredPoint>> {
        let mut column = self.points.clone();
        column.retain(|point| point.sample.conditions.rate_mbit == rate_mbit);
        column.sort_by(|left, right| size(left).total_cmp(&size(right)));
        let start = column.iter().rposition(|point| point.outcome == Outcome::BaselineFaster)?;
        let larger = &column[start..];
        let end = larger.iter().position(|point| point.outcome == Outcome::SubjectFaster)?;
        Some(larger[..=end].to_vec())
    }

    /// Interpolates the ratio of the latencies on logarithmic axes, where it last falls below 1 within
    /// the bracket.
    fn measured_crossing(&self, rate_mbit: f64) -> Option<Conditions> {
        let bracket = self.bracket(rate_mbit)?;
        let (_, smaller) = bracket.split_last()?;
        let log_ratio =
            |point: &MeasuredPoint| (point.sample.subject_ms / point.sample.baseline_ms).ln();
        let last_behind = smaller.iter().rposition(|point| log_ratio(point) > 0.0)?;
        let (below, above) = (&bracket[last_behind], &bracket[last_behind + 1]);
        let share = log_ratio(below) / (log_ratio(below) - log_ratio(above));
        let value_bytes = size(below) * (size(above) / size(below)).powf(share.clamp(0.0, 1.0));
        Some(Conditions { value_bytes, rate_mbit })
    }

    /// The smallest measured size from which the subject is clearly faster at every point with a
    /// bandwidth of at most `highest_rate_mbit`.
    pub fn size_of_clear_lead(&self, highest_rate_mbit: f64) -> Option<f64> {
        let mut points = self.points.clone();
        points.retain(|point| point.sample.conditions.rate_mbit <= highest_rate_mbit);
        let is_always_faster_from = |least: &f64| {
            let mut larger = points.iter().filter(|point| size(point) >= *least);
            larger.all(|point| point.outcome == Outcome::SubjectFaster)
        };
        points.iter().map(size).filter(is_always_faster_from).reduce(f64::min)
    }

    /// The largest share by which the subject is slower where the baseline is clearly faster.
    pub fn largest_loss(&self) -> Option<f64> {
        let losses = self.points.iter().filter(|point| point.outcome == Outcome::BaselineFaster);
        losses
            .map(|point| point.sample.subject_ms / point.sample.baseline_ms - 1.0)
            .reduce(f64::max)
    }
}

const fn size(point: &MeasuredPoint) -> f64 {
    point.sample.conditions.value_bytes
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
        assert_eq!(plot.size_of_clear_lead(70.0), Some(1600.0));
        assert_eq!(plot.bracketing_sizes(), Some([10.0, 1600.0]));
        assert!(plot.has_measured_curve(), "a single crossing is drawn too");
    }

    #[test]
    fn systems_that_only_tie_have_no_crossing() {
        let tie = (100.0, 1.25, Outcome::Indistinguishable);
        for other in [(1600.0, 0.8, Outcome::SubjectFaster), (10.0, 1.5, Outcome::BaselineFaster)] {
            assert!(plot(&[tie, other]).measured_crossings().is_empty());
        }
    }
}
