//! Metrics: the values that a figure can show for a result, with their names, labels and units.
//!
//! A metric's name has one of four forms:
//!
//! 1. A predefined metric, such as `throughput`.
//! 2. An operation and a latency statistic, such as `get_p99`.
//! 3. A quantity that the trial recorded, whose name ends in its unit, such as
//!    `capacity_ops_per_s`.
//! 4. A node counter per operation, such as `syncs_per_op`.

mod derive;
mod latency;
pub(crate) mod table;
#[cfg(test)]
mod tests;

pub use derive::{error_share, failed_share};
pub use latency::Statistic;

use super::quantity::{self, ALL_KINDS, OPERATION_KINDS, Unit};
use super::result::{StoredLatency, TimelinePoint, TrialResult};
use super::terms;
use crate::text;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use table::{METRICS, Row};

/// A value that is computed from one trial result.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Metric {
    /// The number of successful operations per second during the run.
    Throughput,
    /// A latency quantile in milliseconds, for one kind of operation (`put_p50`) or, in a timeline,
    /// for all kinds (`all_p99`).
    Latency {
        /// The kind of operation: `put`, `get`, `scan` or `rmw`, or `all` in a timeline.
        operation: String,
        /// The quantile of the latency distribution.
        quantile: Quantile,
    },
    /// The percentage of the run's operations that failed, timed out, or were scheduled but never
    /// started.
    ErrorShare,
    /// The shard bytes stored per byte of live user data, after the load phase.
    PayloadAfterLoad,
    /// The shard bytes stored per byte of live user data, after the run.
    PayloadAfterRun,
    /// The bytes of log records, including headers, per byte of live user data, after the load
    /// phase.
    RecordsAfterLoad,
    /// The bytes of log records, including headers, per byte of live user data, after the run.
    RecordsAfterRun,
    /// The allocated disk space per byte of live user data, after the load phase.
    AllocatedAfterLoad,
    /// The allocated disk space per byte of live user data, after the run.
    AllocatedAfterRun,
    /// The bytes sent by all nodes per byte of user data written.
    WirePerUserByte,
    /// The bytes sent by the leader per byte of user data written.
    WireLeader,
    /// The bytes sent by all followers per byte of user data written.
    WireFollowers,
    /// The bytes retransmitted per byte of user data written.
    WireRetransmitted,
    /// The percentage of sent bytes that were retransmissions.
    RetransmittedShare,
    /// The CPU time of all nodes per operation, in microseconds.
    CpuPerOperation,
    /// The encoding speed, measured without a cluster.
    EncodeSpeed,
    /// The decoding speed, measured without a cluster.
    DecodeSpeed,
    /// A metric that is identified by its name: a number that the trial recorded, the median of its
    /// samples, a node counter per operation, or another latency statistic such as `put_p95`.
    Quantity(String),
    /// The highest peak resident memory of any node.
    PeakMemory,
}

/// A quantile of latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "the names say what they are")]
pub enum Quantile {
    P50,
    P90,
    P99,
    P999,
}

/// Quantiles: the ending of a metric's name, the quantile and its description.
pub(crate) const QUANTILES: [(&str, Quantile, &str); 4] = [
    ("_p50", Quantile::P50, "p50"),
    ("_p90", Quantile::P90, "p90"),
    ("_p99", Quantile::P99, "p99"),
    ("_p999", Quantile::P999, "p99.9"),
];

/// Units of quantities, by the endings of their names.
const UNITS: [(&str, Unit); 11] = [
    ("_at_rest", Unit::PerByte),
    ("_us_per_op", Unit::MicrosecondsPerOperation),
    ("_per_op", Unit::PerOperation),
    ("_ops_per_s", Unit::OperationsPerSecond),
    ("_us", Unit::Microseconds),
    ("_ms", Unit::Milliseconds),
    ("_seconds", Unit::Seconds),
    ("_bytes", Unit::Bytes),
    ("_count", Unit::Count),
    ("_rate", Unit::Share),
    ("_share", Unit::Share),
];

impl Metric {
    /// The names of the metrics that a timeline can show.
    pub(crate) const TIMED_NAMES: &'static str = "throughput, error_share, all_p50, all_p99";

    /// Returns a readable name for the metric, without its unit.
    pub fn what(&self) -> String {
        if let Some((operation, statistic)) = self.latency() {
            return statistic.term(operation);
        }
        terms::entry("metric", &self.to_string(), &[]).unwrap_or_else(|| self.written_words())
    }

    /// The words by which files name the metric as a part of a stacked bar.
    pub fn written_words(&self) -> String {
        if let Some((operation, statistic)) = self.latency() {
            return statistic.words(operation);
        }
        if let Some(words) = self.row().and_then(|row| row.words) {
            return words.to_owned();
        }
        let name = self.to_string();
        let ending = UNITS.iter().find(|unit| name.ends_with(unit.0));
        // The ending is part of the description in "cache hit rate" and "stale share".
        let cut = ending.filter(|ending| !matches!(ending.1, Unit::Share | Unit::Count));
        let stem = &name[..name.len() - cut.map_or(0, |ending| ending.0.len())];
        stem.trim_start_matches("stage_").replace('_', " ")
    }

    /// Returns a readable name for the metric, followed by its unit.
    pub fn label(&self) -> String {
        let (what, unit) = (self.what(), self.unit());
        if unit.is_empty() { what } else { text!("label-with-unit", label = what, unit = unit) }
    }

    /// Returns the symbol of the metric's unit, such as `ms`.
    pub fn unit(&self) -> String {
        self.unit_kind().symbol()
    }

    /// Returns the metric's unit.
    pub fn unit_kind(&self) -> Unit {
        if self.latency().is_some() {
            return Unit::Milliseconds;
        }
        let name = self.to_string();
        let by_name = UNITS.iter().find(|unit| name.ends_with(unit.0)).map(|unit| unit.1);
        self.row().and_then(|row| row.unit).or(by_name).unwrap_or(Unit::Share)
    }

    /// The metric's row in the table, if it has one.
    pub(crate) fn row(&self) -> Option<&'static Row> {
        if let Self::Quantity(name) = self {
            return Row::named(name).filter(|row| row.variant.is_none());
        }
        METRICS.iter().find(|row| row.variant == Some(self))
    }

    /// Returns whether a higher value is better, or `None` if neither direction is better in
    /// general.
    pub fn more_is_better(&self) -> Option<bool> {
        if self.row().is_some_and(|row| row.is_more_better) {
            return Some(true);
        }
        let unit = self.unit_kind();
        if matches!(unit, Unit::Count | Unit::Share | Unit::PerOperation) {
            return None;
        }
        Some(matches!(unit, Unit::OperationsPerSecond | Unit::GigabytesPerSecond))
    }

    /// Returns true if a timeline can show the metric.
    pub(crate) fn is_in_time_lines(&self) -> bool {
        let Self::Latency { operation, quantile } = self else {
            return matches!(self, Self::Throughput | Self::ErrorShare);
        };
        operation == ALL_KINDS && matches!(quantile, Quantile::P50 | Quantile::P99)
    }

    /// Returns the metric's value in one interval of a timeline, if it has one.
    pub fn at(&self, point: &TimelinePoint) -> Option<f64> {
        let operations: u64 = point.operations.values().sum();
        let tried = operations + point.errors;
        if !self.is_in_time_lines() {
            return None;
        }
        if let Self::Latency { quantile, .. } = self {
            let (us, least) =
                if *quantile == Quantile::P50 { (point.p50_us, 1) } else { (point.p99_us, 100) };
            return (operations >= least).then_some(us as f64 / 1000.0);
        }
        if *self == Self::Throughput {
            return Some(operations as f64 * 1000.0 / point.interval_ms as f64);
        }
        (tried > 0).then(|| 100.0 * point.errors as f64 / tried as f64)
    }

    /// Returns the metric's value in `result`, if it has one.
    pub fn of(&self, result: &TrialResult) -> Option<f64> {
        let value = if let Self::Latency { operation, quantile } = self
            && operation != ALL_KINDS
        {
            quantile.of(derive::latency(result, operation)?)
        } else if let Some((operation, statistic)) = self.latency() {
            statistic.of(&result.latencies(operation)?)
        } else if let Some(derived) = self.row().and_then(|row| row.derived) {
            derived(result)?
        } else {
            derive::quantity(result, &self.to_string())?
        };
        value.is_finite().then_some(value)
    }

    /// Returns true if `result` has so few operations that this latency quantile equals the
    /// maximum.
    pub(crate) fn is_greatest(&self, result: &TrialResult) -> bool {
        let Some((operation, statistic)) = self.latency() else { return false };
        let count: u64 = result.stored_latencies(operation).map(|stored| stored.count).sum();
        count > 0 && statistic.has_too_few_samples(count)
    }

    /// Returns the systematic error of [`Metric::of`] in one trial, as the logarithm of a factor.
    ///
    /// For a capacity, this is half the logarithmic distance between the highest load that met the
    /// objective and the lowest that missed it. For all other metrics, it is 0.
    pub fn slack(&self, result: &TrialResult) -> f64 {
        if *self != Self::Quantity(quantity::CAPACITY_OPS_PER_S.to_owned()) {
            return 0.0;
        }
        derive::bracket(result).map_or(0.0, |(held, over)| 0.5 * (over / held).ln())
    }
}

impl Quantile {
    const fn percent(self) -> f64 {
        match self {
            Self::P50 => 50.0,
            Self::P90 => 90.0,
            Self::P99 => 99.0,
            Self::P999 => 99.9,
        }
    }

    /// Its latency in ms.
    pub(crate) fn of(self, latency: &StoredLatency) -> f64 {
        let us = match self {
            Self::P50 => latency.p50_us,
            Self::P90 => latency.p90_us,
            Self::P99 => latency.p99_us,
            Self::P999 => latency.p999_us,
        };
        us as f64 / 1000.0
    }
}

impl fmt::Display for Metric {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Self::Latency { operation, quantile } = self {
            let ending = QUANTILES.iter().find(|known| known.1 == *quantile);
            return write!(f, "{operation}{}", ending.map_or("", |known| known.0));
        }
        if let Self::Quantity(name) = self {
            return f.write_str(name);
        }
        f.write_str(self.row().map_or("unnamed", |row| row.name))
    }
}

impl FromStr for Metric {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        if let Some(row) = Row::named(name) {
            return Ok(row.metric());
        }
        for (ending, quantile, _) in QUANTILES {
            if let Some(operation) = name.strip_suffix(ending) {
                if !OPERATION_KINDS.contains(&operation) && operation != ALL_KINDS {
                    let known = OPERATION_KINDS.join(", ");
                    return Err(format!("metric '{name}': no operation '{operation}'; {known}"));
                }
                return Ok(Self::Latency { operation: operation.to_owned(), quantile });
            }
        }
        let is_plain =
            name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_');
        let has_unit = UNITS.iter().any(|unit| name.ends_with(unit.0));
        if is_plain && has_unit || latency::parsed(name).is_some() {
            return Ok(Self::Quantity(name.to_owned()));
        }
        let plain = METRICS.iter().filter(|row| row.unit.is_some());
        let names = plain.map(|row| row.name).collect::<Vec<_>>().join(", ");
        let units = UNITS.iter().map(|unit| unit.0).collect::<Vec<_>>().join(", ");
        Err(format!(
            "unknown metric '{name}'; known: {names}; put_p50, get_p99.9, put_mean and the like; \
             recorded quantities, which end in {units}{}",
            super::spelling::suggestion(name, METRICS.iter().map(|row| row.name))
        ))
    }
}

impl TryFrom<String> for Metric {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        name.parse()
    }
}

impl From<Metric> for String {
    fn from(metric: Metric) -> Self {
        metric.to_string()
    }
}
