//! Numbers from the stored histograms of latencies: any percentile and the mean, of any kind of
//! operation.

use super::Metric;
use crate::language::decimal;
use crate::model::quantity::{ALL_KINDS, OPERATION_KINDS};
use crate::model::result::{StoredLatency, TrialResult};
use crate::model::stats::Estimate;
use crate::model::terms::operation_name;
use crate::text;
use distkv_bench::{Phase, value_at_percentile};
use hdrhistogram::Histogram;

/// A statistic of a latency histogram.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Statistic {
    /// A percentile, from 0 to 100.
    Percentile(f64),
    /// The arithmetic mean.
    Mean,
    /// The whole distribution, as in `put_latency`. Where a single number is needed, the median is
    /// used.
    Whole,
}

impl Metric {
    /// Returns the kind of operation and the statistic, if this is a latency metric.
    pub fn latency(&self) -> Option<(&str, Statistic)> {
        if let Self::Latency { operation, quantile } = self {
            return Some((operation, Statistic::Percentile(quantile.percent())));
        }
        let Self::Quantity(name) = self else { return None };
        parsed(name)
    }

    /// The metric's value in a result, unless it is a percentile of too few operations.
    pub fn known_of(&self, result: &TrialResult) -> Option<f64> {
        let value = self.of(result)?;
        if self.lacks_operations(result) { None } else { Some(value) }
    }

    /// True for a percentile above the median that the trial has too few operations for.
    pub fn lacks_operations(&self, result: &TrialResult) -> bool {
        self.latency().is_some_and(|(_, statistic)| statistic.has_too_few_samples(2))
            && self.is_greatest(result)
    }

    /// The estimate for the trials of one point. A percentile that a trial has too few operations for
    /// is that of all together, without an interval; None if these are too few as well.
    pub fn estimate(&self, trials: &[&TrialResult]) -> Option<Estimate> {
        if !trials.iter().any(|result| self.lacks_operations(result)) {
            let values: Vec<f64> = trials.iter().filter_map(|result| self.of(result)).collect();
            return Estimate::of_mean(&values);
        }
        let (operation, statistic) = self.latency()?;
        let pooled = trials
            .iter()
            .filter_map(|result| result.latencies(operation))
            .reduce(|sum, histogram| sum + histogram)?;
        if statistic.has_too_few_samples(pooled.len()) {
            return None;
        }
        Some(Estimate {
            median: statistic.of(&pooled),
            low: None,
            high: None,
            trials: trials.len(),
        })
    }

    /// Returns the metric for a latency percentile of one kind of operation.
    pub fn percentile(operation: &str, percent: f64) -> Self {
        Self::Quantity(format!("{operation}_p{percent}"))
    }
}

/// Reads `put_mean`, `put_latency`, `put_p95` or `put_p99.99`. As in `put_p999`, the point may be left
/// out after the first two digits.
pub(super) fn parsed(name: &str) -> Option<(&str, Statistic)> {
    let (operation, rest) = name.split_once('_')?;
    let statistic = match rest {
        "mean" => Statistic::Mean,
        "latency" => Statistic::Whole,
        _ => Statistic::Percentile(parse_percent(rest.strip_prefix('p')?)?),
    };
    let is_operation = OPERATION_KINDS.contains(&operation) || operation == ALL_KINDS;
    is_operation.then_some((operation, statistic))
}

fn parse_percent(digits: &str) -> Option<f64> {
    if !digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return None;
    }
    let percent = match digits.split_at_checked(2) {
        Some((whole, part)) if digits != "100" && !digits.contains('.') => {
            format!("{whole}.{part}0").parse()
        }
        Some(_) | None => digits.parse(),
    };
    percent.ok().filter(|percent| *percent <= 100.0)
}

impl Statistic {
    /// Computes the statistic in milliseconds from a histogram of microseconds.
    pub fn of(self, histogram: &Histogram<u64>) -> f64 {
        let us = match self {
            Self::Percentile(percent) => value_at_percentile(histogram, percent) as f64,
            Self::Mean => histogram.mean(),
            Self::Whole => value_at_percentile(histogram, 50.0) as f64,
        };
        us / 1000.0
    }

    /// Returns true if `count` samples are too few to distinguish this percentile from the maximum.
    pub fn has_too_few_samples(self, count: u64) -> bool {
        let Self::Percentile(percent) = self else { return false };
        percent < 100.0 && count as f64 * (100.0 - percent) < 100.0 - 1e-6
    }

    /// The metric in words, for one kind of operation.
    pub(super) fn words(self, operation: &str) -> String {
        let operation =
            if operation == ALL_KINDS { String::new() } else { format!("{operation} ") };
        match self {
            Self::Percentile(percent) => format!("{operation}latency p{percent}"),
            Self::Mean => format!("mean {operation}latency"),
            Self::Whole => format!("{operation}latency"),
        }
    }

    /// The name for readers: `p99 write latency`.
    pub(super) fn term(self, operation: &str) -> String {
        let (entry, percent) = match self {
            Self::Percentile(percent) => ("latency-percentile", decimal(percent)),
            Self::Mean => ("latency-mean", String::new()),
            Self::Whole => ("latency", String::new()),
        };
        text!(entry, kind = operation, operation = operation_name(operation), percent = percent)
    }
}

impl TrialResult {
    /// Returns the run's latency histogram in microseconds, for one kind of operation or for `all`.
    /// Returns `None` if there are no such latencies.
    pub fn latencies(&self, operation: &str) -> Option<Histogram<u64>> {
        let mut sum: Option<Histogram<u64>> = None;
        for stored in self.stored_latencies(operation) {
            let mut histogram = stored.histogram().ok()?;
            histogram.auto(true);
            if let Some(earlier) = &sum {
                histogram.add(earlier).ok()?;
            }
            sum = Some(histogram);
        }
        sum.filter(|sum| !sum.is_empty())
    }

    /// The run's latencies as they are stored, of one kind of operation or of `all`.
    pub(super) fn stored_latencies(&self, operation: &str) -> impl Iterator<Item = &StoredLatency> {
        let kinds = self.phase(Phase::Run).into_iter().flat_map(|run| &run.latency);
        kinds
            .filter(move |(kind, _)| *kind == operation || operation == ALL_KINDS)
            .map(|(_, stored)| stored)
    }
}
