//! The ratio of a system to its baseline, and what its interval allows one to say.

use crate::format::Bounded;
use crate::points::Point;
use distkv_experiment::metric::Metric;
use distkv_experiment::stats::Estimate;

/// The least factor that counts as a lead if the ratio has an interval.
const LEAD_MIN: f64 = 1.05;
/// The same for a ratio without an interval.
const LEAD_WITHOUT_INTERVAL_MIN: f64 = 1.1;
/// A tie needs an interval within this factor of 1.
const TIE_WITHIN: f64 = 1.25;
/// If one side serves nothing, the advantage must still be finite.
const RATIO_MIN: f64 = 1e-6;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Ratio {
    /// Its interval covers the random and the systematic error.
    pub estimate: Estimate,
    /// It is only a bound if one of its sides is a lower bound.
    pub bounded: Bounded,
}

/// How a system does against another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    Ahead,
    Behind,
    Tied,
    /// The numbers differ, or may do so, but the trials do not show it.
    Uncertain,
}

impl Ratio {
    /// The ratio of `metric` in paired trials. If single trials lack the operations for a percentile,
    /// it is the ratio of the pooled ones, without an interval.
    pub fn paired(point: &Point<'_>, baseline: &Point<'_>, metric: &Metric) -> Option<Self> {
        let paired = paired_estimate(point, baseline, metric)?;
        let [ours, theirs] = [point, baseline].map(|side| side.measured(metric));
        let estimate = if ours.is_pooled || theirs.is_pooled {
            let median = ours.estimate?.value() / theirs.estimate?.value();
            Estimate { median, low: None, high: None, ..paired }
        } else {
            let errors = pairs(point, baseline, |side| {
                let trials = side.trials.iter();
                trials.map(|trial| Some(metric.slack(trial.result()))).collect()
            });
            paired.with_slack(errors.iter().map(|(ours, theirs)| ours + theirs).fold(0.0, f64::max))
        };
        let bounded = Bounded::new(point.is_lower_bound(metric), baseline.is_lower_bound(metric));
        Some(Self { estimate, bounded })
    }

    /// The ratio of any other number in paired trials. `values` gives it for each trial of a point.
    pub fn paired_by(
        point: &Point<'_>,
        baseline: &Point<'_>,
        values: impl Fn(&Point<'_>) -> Vec<Option<f64>>,
    ) -> Option<Self> {
        let estimate = Estimate::of_mean_ratio(&pairs(point, baseline, values))?;
        Some(Self { estimate, bounded: Bounded::Exact })
    }

    /// The ratio of two independent estimates. Its interval excludes 1 only if theirs do not overlap.
    pub fn unpaired(dividend: &Estimate, divisor: &Estimate, bounded: Bounded) -> Option<Self> {
        let divide =
            |above: Option<f64>, below: Option<f64>| Some(above? / below?.max(f64::MIN_POSITIVE));
        let estimate = Estimate {
            median: dividend.value() / divisor.value(),
            low: divide(dividend.low, divisor.high),
            high: divide(dividend.high, divisor.low),
            trials: dividend.trials.min(divisor.trials),
        };
        (dividend.value() > 0.0 || divisor.value() > 0.0).then_some(Self { estimate, bounded })
    }

    pub const fn value(&self) -> f64 {
        self.estimate.median
    }

    /// The logarithm of the ratio, with the sign that makes more better.
    pub fn advantage(&self, is_less_better: bool) -> f64 {
        let log_ratio = self.value().clamp(RATIO_MIN, RATIO_MIN.recip()).ln();
        if is_less_better { -log_ratio } else { log_ratio }
    }

    /// A side that is only a lower bound can win, but neither lose nor tie.
    pub fn standing(&self, is_less_better: bool) -> Standing {
        match (self.bounded, self.standing_as_measured(is_less_better)) {
            (Bounded::Exact, standing)
            | (Bounded::AtLeast, standing @ Standing::Ahead)
            | (Bounded::AtMost, standing @ Standing::Behind) => standing,
            (Bounded::AtLeast | Bounded::AtMost, _) => Standing::Uncertain,
        }
    }

    /// The standing of the numbers, whether or not they are bounds.
    pub fn standing_as_measured(&self, is_less_better: bool) -> Standing {
        let advantage = self.advantage(is_less_better);
        let interval = self.estimate.low.zip(self.estimate.high);
        let lead_min = if interval.is_some() { LEAD_MIN } else { LEAD_WITHOUT_INTERVAL_MIN };
        let is_narrow =
            interval.is_none_or(|(low, high)| low >= TIE_WITHIN.recip() && high <= TIE_WITHIN);
        if advantage.abs() > lead_min.ln() && !self.may_be_one() {
            if advantage > 0.0 { Standing::Ahead } else { Standing::Behind }
        } else if is_narrow && advantage.abs() <= LEAD_MIN.ln() {
            Standing::Tied
        } else {
            Standing::Uncertain
        }
    }

    /// True if it has an interval that includes 1.
    pub fn may_be_one(&self) -> bool {
        let interval = self.estimate.low.zip(self.estimate.high);
        interval.is_some_and(|(low, high)| (low..=high).contains(&1.0))
    }

    /// True if it can neither be told from 1 nor be called a tie.
    pub fn is_noise(&self) -> bool {
        self.may_be_one() && self.standing_as_measured(false) != Standing::Tied
    }

    /// The share by which its interval extends above it; 0 without an interval.
    pub fn margin(&self) -> f64 {
        match self.estimate.high {
            Some(high) if self.value() > 0.0 => high / self.value() - 1.0,
            Some(_) | None => 0.0,
        }
    }
}

/// The ratio of `metric` in paired trials, with only the error that further repeats reduce.
pub fn paired_estimate(
    point: &Point<'_>,
    baseline: &Point<'_>,
    metric: &Metric,
) -> Option<Estimate> {
    // The latency in a growing queue depends on the length of the run, so its ratio means nothing.
    let mut trials = point.trials.iter().chain(&baseline.trials);
    if metric.latency().is_some() && trials.any(|trial| trial.is_overloaded()) {
        return None;
    }
    // Two lower bounds say nothing about the ratio.
    if point.is_lower_bound(metric) && baseline.is_lower_bound(metric) {
        return None;
    }
    Estimate::of_mean_ratio(&pairs(point, baseline, |side| side.measured(metric).values.clone()))
}

/// The indices of the valid trials of two points that have the same repeat and may form a pair.
pub fn paired_trials(point: &Point<'_>, baseline: &Point<'_>) -> Vec<(usize, usize)> {
    let mut pairs = Vec::new();
    for (ours, trial) in point.trials.iter().enumerate() {
        let found = baseline.trials.binary_search_by_key(&trial.repeat(), |other| other.repeat());
        if let Ok(theirs) = found
            && trial.can_pair_with(baseline.trials[theirs])
        {
            pairs.push((ours, theirs));
        }
    }
    pairs
}

/// The `values` of the [`paired_trials`] that both have one.
fn pairs(
    point: &Point<'_>,
    baseline: &Point<'_>,
    values: impl Fn(&Point<'_>) -> Vec<Option<f64>>,
) -> Vec<(f64, f64)> {
    let (ours, theirs) = (values(point), values(baseline));
    let pairs = paired_trials(point, baseline).into_iter();
    pairs.filter_map(|(own, other)| ours[own].zip(theirs[other])).collect()
}
