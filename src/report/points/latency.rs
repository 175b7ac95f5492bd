//! The latencies of a point: estimated over its trials, and pooled from their histograms.

use super::Point;
use distkv_experiment::metric::{Metric, Statistic};
use std::collections::BTreeMap;

/// Percentiles of the latency, each estimated over the trials.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Percentiles {
    pub p50_ms: Option<f64>,
    /// None if even all trials together have too few operations.
    pub p99_ms: Option<f64>,
}

/// The latencies of the operations of all trials together. A percentile is None if there are too
/// few operations for it.
#[derive(Clone, Debug, PartialEq)]
pub struct PooledLatency {
    pub count: u64,
    pub mean_ms: f64,
    pub p50_ms: f64,
    pub p90_ms: Option<f64>,
    pub p99_ms: Option<f64>,
    pub p999_ms: Option<f64>,
    pub max_us: u64,
    /// The number of operations in each bucket that is not empty.
    pub histogram: BTreeMap<Bucket, u64>,
}

/// The latencies that exceed `above_us` and are at most `up_to_us`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bucket {
    pub above_us: u64,
    pub up_to_us: u64,
}

impl Point<'_> {
    /// The latencies of one kind of operation, or of all kinds.
    pub fn percentiles(&self, kind: &str) -> Percentiles {
        let estimate = |percent| Some(self.estimate(&Metric::percentile(kind, percent))?.value());
        Percentiles { p50_ms: estimate(50.0), p99_ms: estimate(99.0) }
    }

    /// True if its load had operations of this kind.
    pub fn has_operations(&self, kind: &str) -> bool {
        self.trials.iter().any(|trial| trial.operation_count(kind) > 0)
    }
}

impl PooledLatency {
    /// None if the trials had no operation of this kind.
    pub fn new(point: &Point<'_>, kind: &str) -> Option<Self> {
        let pooled = point
            .trials
            .iter()
            .filter_map(|trial| trial.result().latencies(kind))
            .reduce(|sum, histogram| sum + histogram)?;
        let mut histogram = BTreeMap::new();
        for (value, count) in distkv_bench::recorded_values(&pooled) {
            *histogram.entry(Bucket::containing(value)).or_default() += count;
        }
        let tail = |percent: f64| {
            let statistic = Statistic::Percentile(percent);
            if statistic.has_too_few_samples(pooled.len()) {
                return None;
            }
            Some(statistic.of(&pooled))
        };
        Some(Self {
            count: pooled.len(),
            mean_ms: Statistic::Mean.of(&pooled),
            p50_ms: Statistic::Whole.of(&pooled),
            p90_ms: tail(90.0),
            p99_ms: tail(99.0),
            p999_ms: tail(99.9),
            max_us: pooled.max(),
            histogram,
        })
    }
}

impl Bucket {
    /// The bucket of a latency. Its upper end has two significant digits.
    pub(super) fn containing(us: u64) -> Self {
        let exponent = us.saturating_sub(1).max(1).ilog10();
        let width_us = 10_u64.pow(exponent.saturating_sub(1));
        let up_to_us = us.max(1).next_multiple_of(width_us);
        Self { above_us: up_to_us - width_us, up_to_us }
    }
}
