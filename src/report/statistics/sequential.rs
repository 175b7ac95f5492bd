//! Intervals that stay valid however often they are looked at, so that a run may stop as soon as it
//! knows its answer.
//!
//! They are the mixture-t confidence sequence of the log ratios (Lindon and others, arXiv:2210.08589;
//! Wang and Ramdas, arXiv:2310.03722). With probability 1 - `alpha`, the intervals of all numbers of
//! pairs hold the true ratio at once.

#[cfg(test)]
mod tests;

use super::paired::Tested;
use distkv_experiment::stats::Estimate;
use statrs::distribution::{ContinuousCDF as _, StudentsT};

/// The mixture's precision, g. It must not depend on the data.
const MIXING: f64 = 0.25;
/// A figure's point is not taken for narrow with fewer trials, which too often agree by chance.
const TRIALS_MIN: usize = 6;
/// Forecasts end at this number of pairs.
const PAIRS_MAX: usize = 10_000;

/// The distance from the mean of `count` values to the ends of its interval, in standard errors. None
/// if they are too few for any bound.
fn half_width(count: usize, alpha: f64) -> Option<f64> {
    let count = count as f64;
    let prior = MIXING / (MIXING + count);
    let root = (prior * alpha * alpha).powf(1.0 / count);
    if root > prior { Some(((count - 1.0) * (1.0 - root) / (root - prior)).sqrt()) } else { None }
}

/// What is known of a ratio and its threshold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Known {
    /// The interval excludes the threshold.
    Apart,
    /// The interval includes the threshold, and has the wanted precision.
    Near,
    /// Neither is so yet.
    Open,
}

/// The question that a sequence of pairs is to answer.
#[derive(Clone, Copy, Debug)]
pub struct Sequence {
    pub threshold: f64,
    /// The probability of a wrong interval, at any time.
    pub alpha: f64,
    /// The wanted distance from the estimate to the ends of its interval, as a share.
    pub precision: f64,
}

impl Sequence {
    /// What the pairs so far say.
    pub fn known(&self, tested: &Tested) -> Known {
        self.known_after(tested, tested.pairs)
    }

    /// The number of further pairs that an answer takes if they are like those so far.
    pub fn more_pairs(&self, tested: Option<&Tested>, pairs_so_far: usize) -> usize {
        let is_enough = |pairs: &usize| match tested {
            Some(tested) => self.known_after(tested, *pairs) != Known::Open,
            None => half_width(*pairs, self.alpha).is_some(),
        };
        let needed = (pairs_so_far + 1..PAIRS_MAX).find(is_enough).unwrap_or(PAIRS_MAX);
        needed.saturating_sub(pairs_so_far).max(1)
    }

    /// Repeats do not reduce the systematic error, so it does not count against the precision.
    fn known_after(&self, tested: &Tested, pairs: usize) -> Known {
        let error = tested.error * (tested.pairs as f64 / pairs as f64).sqrt();
        let distance = (tested.ratio / self.threshold).ln().abs() - tested.slack;
        match half_width(pairs, self.alpha).map(|errors| errors * error) {
            Some(half_width) if half_width < distance => Known::Apart,
            Some(half_width) if half_width <= self.precision.ln_1p() => Known::Near,
            Some(_) | None => Known::Open,
        }
    }
}

impl Tested {
    /// Returns the current interval of the confidence sequence, or `None` if there are too few
    /// pairs to bound the ratio.
    ///
    /// With probability at least `1 - alpha`, this interval and all earlier and later ones contain
    /// the true ratio.
    pub fn sequential(&self, alpha: f64) -> Option<[f64; 2]> {
        let factor = (half_width(self.pairs, alpha)? * self.error + self.slack).exp();
        Some([self.ratio / factor, self.ratio * factor])
    }
}

/// What one more repeat gains for the point of a figure: the fall in the square of its interval's
/// width, on a logarithmic scale. None if the point has the wanted precision.
///
/// That is judged by the confidence sequence, which is wider than the interval that is drawn. To stop
/// as soon as the drawn one is narrow would favour points whose trials agree by chance.
pub fn gain(point: &Estimate, precision: f64) -> Option<f64> {
    let Some((low, high)) = point.low.zip(point.high) else { return Some(1.0) };
    let width = if low > 0.0 { (high / low).ln() / 2.0 } else { 1.0 };
    let student = StudentsT::new(0.0, 1.0, point.trials as f64 - 1.0).ok()?;
    let error = width / student.inverse_cdf(0.975);
    let is_narrow = point.trials >= TRIALS_MIN
        && half_width(point.trials, 0.05).is_some_and(|errors| errors * error <= precision.ln_1p());
    if is_narrow || point.is_exact() {
        return None;
    }
    Some(width.min(1.0).powi(2) / (point.trials + 1) as f64)
}
