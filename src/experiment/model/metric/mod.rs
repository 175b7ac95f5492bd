//! Metrics: the numbers that a figure can show of a result, with their names, labels and units.
//!
//! A name has one of four forms: an entry of a fixed list (`throughput`); a kind of operation and a
//! statistic of its latency (`get_p99`); a quantity that a trial recorded under this name, which
//! ends in its unit (`capacity_ops_per_s`); or a count of the nodes, per operation
//! (`syncs_per_op`).

mod latency;
#[cfg(test)]
mod tests;

pub use super::quantity::Unit;
pub use latency::Statistic;

use super::quantity::{self, ALL_KINDS, GET, OPERATION_KINDS};
use super::result::{NodeResources, PhaseResult, StoredLatency, TimelinePoint, TrialResult};
use super::stats::median;
use super::trial::TrialKind;
use distkv_bench::Phase;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// A number derived from one result.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Metric {
    /// Successful operations per second of the run.
    Throughput,
    /// Latency in ms of one kind of operation (`put_p50`) or, in a time line, of all kinds
    /// (`all_p99`).
    Latency {
        /// Kind of operation: `put`, `get`, `scan` or `rmw`; `all` in a time line.
        operation: String,
        /// The part of all operations that were as fast or faster.
        quantile: Quantile,
    },
    /// Share of the run's operations, tried or due, that were not served, in percent.
    ErrorShare,
    /// Payload at rest over live user bytes, after load.
    PayloadAfterLoad,
    /// Payload at rest over live user bytes, after overwrite.
    PayloadAfterRun,
    /// Records with headers over live user bytes, after load.
    RecordsAfterLoad,
    /// Records with headers over live user bytes, after overwrite.
    RecordsAfterRun,
    /// Allocated disk space over live user bytes, after load.
    AllocatedAfterLoad,
    /// Allocated disk space over live user bytes, after overwrite.
    AllocatedAfterRun,
    /// Bytes all nodes sent per user byte written.
    WirePerUserByte,
    /// Bytes the leader sent per user byte written.
    WireLeader,
    /// Bytes all followers sent per user byte written.
    WireFollowers,
    /// Bytes sent again per user byte written.
    WireRetransmitted,
    /// Share of sent bytes that were retransmissions, percent.
    RetransmittedShare,
    /// CPU microseconds of all nodes per operation.
    CpuPerOperation,
    /// Speed of encoding alone, without a cluster.
    EncodeSpeed,
    /// Speed of decoding alone, without a cluster.
    DecodeSpeed,
    /// A number that the trial recorded under this name, the median of its samples of this name, or
    /// a count of its nodes per operation. Also any other statistic of a latency: `put_p95`.
    Quantity(String),
    /// The peak resident memory of the node with the most.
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

/// Metrics without parameters: name, metric, description and unit.
static NAMED: [(&str, Metric, &str, Unit); 17] = [
    ("throughput", Metric::Throughput, "throughput", Unit::OperationsPerSecond),
    ("error_share", Metric::ErrorShare, "failed operations", Unit::Percent),
    ("payload_after_load", Metric::PayloadAfterLoad, "payload stored per user byte", Unit::PerByte),
    ("payload_after_run", Metric::PayloadAfterRun, "payload stored per user byte", Unit::PerByte),
    ("records_after_load", Metric::RecordsAfterLoad, "records stored per user byte", Unit::PerByte),
    ("records_after_run", Metric::RecordsAfterRun, "records stored per user byte", Unit::PerByte),
    ("allocated_after_load", Metric::AllocatedAfterLoad, "disk space per user byte", Unit::PerByte),
    ("allocated_after_run", Metric::AllocatedAfterRun, "disk space per user byte", Unit::PerByte),
    ("wire_per_user_byte", Metric::WirePerUserByte, "bytes sent per user byte", Unit::PerByte),
    ("wire_leader", Metric::WireLeader, "leader's bytes sent per user byte", Unit::PerByte),
    ("wire_followers", Metric::WireFollowers, "followers' bytes sent per user byte", Unit::PerByte),
    (
        "wire_retransmitted",
        Metric::WireRetransmitted,
        "bytes sent again per user byte",
        Unit::PerByte,
    ),
    ("retransmitted_share", Metric::RetransmittedShare, "retransmitted", Unit::PercentOfBytes),
    ("cpu_per_operation", Metric::CpuPerOperation, "CPU per operation", Unit::Microseconds),
    ("peak_memory", Metric::PeakMemory, "peak memory of a node", Unit::Bytes),
    ("encode_speed", Metric::EncodeSpeed, "encoding speed", Unit::GigabytesPerSecond),
    ("decode_speed", Metric::DecodeSpeed, "decoding speed", Unit::GigabytesPerSecond),
];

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

/// Descriptions of quantities whose names do not describe them.
const WORDS: [(&str, &str); 13] = [
    (quantity::ALLOCATED_AT_REST, "disk space per user byte"),
    (quantity::SNAPSHOT_TIME_SHARE, "share of time in snapshots"),
    (quantity::SNAPSHOT_THROUGHPUT_SHARE, "share of throughput left in snapshots"),
    (quantity::SNAPSHOT_DELAY_US, "latency added in snapshots"),
    (quantity::REPAIR_SECONDS, "time until level again"),
    (quantity::REPAIR_BYTES, "bytes sent for repair"),
    (quantity::STRETCHES_OPS_PER_S, "mean over the stretches"),
    (quantity::HEAL_MS, "time until all are served"),
    (quantity::FIRST_COMMIT_MS, "time to the first commit"),
    (quantity::NEW_LEADER_MS, "time to a new leader"),
    (quantity::FIRST_READ_MS, "time to the first read"),
    (quantity::STALENESS_MS, "age of a stale read"),
    (quantity::CAPACITY_OPS_PER_S, "load held"),
];

impl Metric {
    /// The names of the metrics that a time line can show.
    pub const TIMED_NAMES: &'static str = "throughput, error_share, all_p50, all_p99";

    /// Description of the metric in words.
    pub fn what(&self) -> String {
        if let Some((operation, statistic)) = self.latency() {
            return statistic.words(operation);
        }
        let Self::Quantity(name) = self else {
            return self.named().map_or("", |known| known.2).to_owned();
        };
        if let Some(known) = WORDS.iter().find(|known| known.0 == name) {
            return known.1.to_owned();
        }
        let ending = UNITS.iter().find(|unit| name.ends_with(unit.0));
        // The ending is part of the description in "cache hit rate" and "stale share".
        let cut = ending.filter(|ending| !matches!(ending.1, Unit::Share | Unit::Count));
        let stem = &name[..name.len() - cut.map_or(0, |ending| ending.0.len())];
        stem.trim_start_matches("stage_").replace('_', " ")
    }

    /// Description of the metric with its unit.
    pub fn label(&self) -> String {
        let (what, unit) = (self.what(), self.unit());
        if unit.is_empty() { what } else { format!("{what} ({unit})") }
    }

    /// The symbol of the metric's unit, such as `ms`.
    pub fn unit(&self) -> &'static str {
        self.unit_kind().symbol()
    }

    /// The metric's unit.
    pub fn unit_kind(&self) -> Unit {
        if self.latency().is_some() {
            return Unit::Milliseconds;
        }
        if let Self::Quantity(name) = self {
            let ending = UNITS.iter().find(|unit| name.ends_with(unit.0));
            return ending.map_or(Unit::Share, |unit| unit.1);
        }
        self.named().map_or(Unit::Milliseconds, |known| known.3)
    }

    /// The metric's row in [`NAMED`]; a latency and a quantity have none.
    fn named(&self) -> Option<&'static (&'static str, Self, &'static str, Unit)> {
        NAMED.iter().find(|known| known.1 == *self)
    }

    /// True if a higher value is better, false if a lower one is; None if it depends.
    pub fn more_is_better(&self) -> Option<bool> {
        let unit = self.unit_kind();
        if matches!(unit, Unit::Count | Unit::Share | Unit::PerOperation) {
            let name = self.to_string();
            let better = [
                quantity::AVAILABILITY,
                quantity::CACHE_HIT_RATE,
                quantity::SNAPSHOT_THROUGHPUT_SHARE,
            ];
            return better.contains(&name.as_str()).then_some(true);
        }
        Some(matches!(unit, Unit::OperationsPerSecond | Unit::GigabytesPerSecond))
    }

    /// True if a time line can show the metric.
    pub fn is_in_time_lines(&self) -> bool {
        let Self::Latency { operation, quantile } = self else {
            return matches!(self, Self::Throughput | Self::ErrorShare);
        };
        operation == ALL_KINDS && matches!(quantile, Quantile::P50 | Quantile::P99)
    }

    /// The metric's value in one interval of a time line, if it has one.
    pub fn at(&self, point: &TimelinePoint) -> Option<f64> {
        let operations: u64 = point.operations.values().sum();
        let tried = operations + point.errors;
        if !self.is_in_time_lines() {
            return None;
        }
        if let Self::Latency { quantile, .. } = self {
            let us = if *quantile == Quantile::P50 { point.p50_us } else { point.p99_us };
            return (operations > 0).then_some(us as f64 / 1000.0);
        }
        if *self == Self::Throughput {
            return Some(operations as f64 * 1000.0 / point.interval_ms as f64);
        }
        (tried > 0).then(|| 100.0 * point.errors as f64 / tried as f64)
    }

    /// The metric's value in a result, if it has one.
    pub fn of(&self, result: &TrialResult) -> Option<f64> {
        let run = || result.phase(Phase::Run);
        let value = match self {
            Self::Throughput => loaded(result)?.throughput_ops_per_s,
            Self::Latency { operation, quantile } if operation != ALL_KINDS => {
                quantile.of(latency(result, operation)?)
            }
            Self::ErrorShare => 100.0 * error_share(result),
            Self::PayloadAfterLoad => at_rest(result.phase(Phase::Load)?, |n| n.payload_bytes)?,
            Self::PayloadAfterRun => at_rest(run()?, |n| n.payload_bytes)?,
            Self::RecordsAfterLoad => at_rest(result.phase(Phase::Load)?, |n| n.record_bytes)?,
            Self::RecordsAfterRun => at_rest(run()?, |n| n.record_bytes)?,
            Self::AllocatedAfterLoad => at_rest(result.phase(Phase::Load)?, |n| n.allocated_bytes)?,
            Self::AllocatedAfterRun => at_rest(run()?, |n| n.allocated_bytes)?,
            Self::WirePerUserByte => wire(run()?, |n| n.bytes_sent)?,
            Self::WireLeader => led(run()?, |n| if n.leader { n.bytes_sent } else { 0 })?,
            Self::WireFollowers => led(run()?, |n| if n.leader { 0 } else { n.bytes_sent })?,
            Self::WireRetransmitted => wire(run()?, |n| n.bytes_retransmitted)?,
            Self::RetransmittedShare => {
                let again = run()?.counted_bytes(|n| n.bytes_retransmitted)?;
                100.0 * ratio(again, run()?.storing().map(|n| n.bytes_sent).sum())?
            }
            Self::CpuPerOperation => {
                // Results have 0 for what is unknown.
                let seconds: f64 = run()?.storing().map(|n| n.cpu_seconds).sum();
                let served = Some(run()?.served()).filter(|count| *count > 0)?;
                (seconds > 0.0).then_some(seconds * 1e6 / served as f64)?
            }
            Self::PeakMemory => {
                let peaks = run()?.storing().map(|n| n.peak_rss_bytes);
                peaks.max().filter(|bytes| *bytes > 0)? as f64
            }
            Self::EncodeSpeed => result.codec.as_ref()?.encode_gb_per_s,
            Self::DecodeSpeed => result.codec.as_ref()?.decode_gb_per_s,
            Self::Quantity(name) if self.latency().is_none() => quantity(result, name)?,
            Self::Quantity(_) | Self::Latency { .. } => {
                let (operation, statistic) = self.latency()?;
                statistic.of(&result.latencies(operation)?)
            }
        };
        value.is_finite().then_some(value)
    }

    /// True if there were so few operations that the quantile is the latency of the slowest one.
    pub fn is_greatest(&self, result: &TrialResult) -> bool {
        let Some((operation, statistic)) = self.latency() else { return false };
        result.latencies(operation).is_some_and(|all| statistic.is_greatest_of(all.len()))
    }

    /// The inaccuracy of [`Metric::of`] that comes from the way in which one trial measures, as the
    /// logarithm of a factor: half of the bracket for a capacity, 0 for all other metrics.
    pub fn slack(&self, result: &TrialResult) -> f64 {
        if *self != Self::Quantity(quantity::CAPACITY_OPS_PER_S.to_owned()) {
            return 0.0;
        }
        bracket(result).map_or(0.0, |(held, over)| 0.5 * (over / held).ln())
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
        f.write_str(self.named().map_or("unnamed", |known| known.0))
    }
}

impl FromStr for Metric {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        if let Some(known) = NAMED.iter().find(|known| known.0 == name) {
            return Ok(known.1.clone());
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
        let has_unit = UNITS.iter().any(|unit| name.ends_with(unit.0)) || name == "availability";
        if is_plain && has_unit || latency::parsed(name).is_some() {
            return Ok(Self::Quantity(name.to_owned()));
        }
        let names = NAMED.iter().map(|known| known.0).collect::<Vec<_>>().join(", ");
        let units = UNITS.iter().map(|unit| unit.0).collect::<Vec<_>>().join(", ");
        Err(format!(
            "unknown metric '{name}'; known: {names}; put_p50, get_p99.9, put_mean and the like; \
             recorded quantities, which end in {units}{}",
            super::spelling::suggestion(name, NAMED.iter().map(|known| known.0))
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

/// Share of the run's operations that were not served, of all that were tried or due. These are
/// failures, timeouts, and operations that were never started. The share is 1 if a cluster under
/// load served nothing.
pub fn error_share(result: &TrialResult) -> f64 {
    let not_started = result.phase(Phase::Run).map_or(0, |run| run.not_started);
    share_of(result, not_started)
}

/// As [`error_share`], but without operations that were never started, which the store never saw.
pub fn failed_share(result: &TrialResult) -> f64 {
    share_of(result, 0)
}

fn share_of(result: &TrialResult, not_started: u64) -> f64 {
    let Some(run) = result.phase(Phase::Run) else { return 0.0 };
    let failed = run.errors + run.timeouts + not_started;
    let is_load = result.trial.config.kind == TrialKind::Cluster;
    let of_none = if is_load && run.operations == 0 { 1.0 } else { 0.0 };
    ratio(failed, failed + run.operations).unwrap_or(of_none)
}

/// The run of a trial under load. Trials that kill leaders or repair nodes have no throughput.
fn loaded(result: &TrialResult) -> Option<&PhaseResult> {
    let is_loaded = matches!(result.trial.config.kind, TrialKind::Cluster | TrialKind::Capacity);
    result.phase(Phase::Run).filter(|_| is_loaded)
}

fn latency<'a>(result: &'a TrialResult, operation: &str) -> Option<&'a StoredLatency> {
    result.phase(Phase::Run)?.latency.get(operation).filter(|latency| latency.count > 0)
}

fn at_rest(phase: &PhaseResult, bytes: fn(&NodeResources) -> u64) -> Option<f64> {
    ratio(phase.counted_bytes(bytes)?, phase.live_user_bytes)
}

/// As [`wire`], but None if no leader is known, or if the leadership changed, because the last
/// leader sent only some of the leader's bytes.
fn led(phase: &PhaseResult, bytes: fn(&NodeResources) -> u64) -> Option<f64> {
    let is_known = phase.has_one_leader() && phase.nodes.iter().any(|node| node.leader);
    if is_known { wire(phase, bytes) } else { None }
}

fn wire(phase: &PhaseResult, bytes: fn(&NodeResources) -> u64) -> Option<f64> {
    ratio(phase.counted_bytes(bytes)?, phase.user_bytes_written)
}

fn ratio(above: u64, below: u64) -> Option<f64> {
    (below > 0).then(|| above as f64 / below as f64)
}

/// The share of intervals in which an operation succeeded, between the first and the last fault, or
/// in the whole run if it has fewer than two faults. A share of operations would say little,
/// because clients that wait for answers hardly submit any while no node answers.
fn availability(result: &TrialResult) -> Option<f64> {
    let stretches = stretches_of(result);
    let disturbed = match stretches.as_slice() {
        [_, disturbed @ .., _] if !disturbed.is_empty() => disturbed,
        all => all,
    };
    let whole = disturbed.first()?[0]..disturbed.last()?[1];
    let inside: Vec<&TimelinePoint> = within(result, &whole)?.collect();
    let is_served = |point: &&&TimelinePoint| point.operations.values().any(|count| *count > 0);
    ratio(inside.iter().filter(is_served).count() as u64, inside.len() as u64)
}

/// The stretches of a run between its faults, as start and end in milliseconds. A fault counts from
/// the time when it was injected, if known, which is slightly later than planned.
fn stretches_of(result: &TrialResult) -> Vec<[u64; 2]> {
    let planned = result.trial.config.faults.iter().map(|step| step.at_ms);
    let done = result.phase(Phase::Run).map(|run| run.events.as_slice()).unwrap_or_default();
    let mut bounds: Vec<u64> = if done.len() == planned.len() {
        planned.zip(done).map(|(planned, event)| planned.max(event.at_ms)).collect()
    } else {
        planned.collect()
    };
    bounds.extend([0, u64::MAX]);
    bounds.sort_unstable();
    bounds.windows(2).map(|pair| [pair[0], pair[1]]).collect()
}

/// The intervals of the run that lie completely within `span`, in milliseconds.
fn within<'a>(
    result: &'a TrialResult,
    span: &std::ops::Range<u64>,
) -> Option<impl Iterator<Item = &'a TimelinePoint>> {
    let (start, end) = (span.start, span.end);
    let is_inside = move |point: &&TimelinePoint| {
        point.at_ms >= start && point.at_ms + point.interval_ms <= end
    };
    Some(result.phase(Phase::Run)?.timeline.iter().filter(is_inside))
}

/// In a search for a capacity, the highest load that held and the lowest that did not.
fn bracket(result: &TrialResult) -> Option<(f64, f64)> {
    let numbers = &result.phase(Phase::Run)?.numbers;
    let held = *numbers.get(quantity::CAPACITY_OPS_PER_S)?;
    let over = *numbers.get(quantity::CAPACITY_ABOVE_OPS_PER_S)?;
    (held > 0.0 && over >= held).then_some((held, over))
}

/// The geometric mean of the throughputs of all stretches, so that a fast stretch does not outweigh
/// the rest. A stretch in which no operation succeeded counts as one operation.
fn stretches(result: &TrialResult) -> Option<f64> {
    let rate = |[start, end]: [u64; 2]| {
        let (count, ms) = within(result, &(start..end))?.fold((0, 0), |(count, ms), point| {
            (count + point.operations.values().sum::<u64>(), ms + point.interval_ms)
        });
        (ms > 0).then(|| count.max(1) as f64 * 1e3 / ms as f64)
    };
    let logs: Vec<f64> = stretches_of(result).into_iter().filter_map(rate).map(f64::ln).collect();
    (!logs.is_empty()).then(|| (logs.iter().sum::<f64>() / logs.len() as f64).exp())
}

/// The mean time to decode a value, divided by the median latency of a read.
fn decode_share(result: &TrialResult) -> Option<f64> {
    let decode_us = quantity(result, quantity::STAGE_DECODE_US)?;
    let get_us = latency(result, GET)?.p50_us;
    (get_us > 0).then(|| decode_us / get_us as f64)
}

/// The recorded number, the median of the samples, or a count of the nodes. The run comes first,
/// then the first phase with such a value. Derived quantities are computed from the rest of the
/// result.
fn quantity(result: &TrialResult, name: &str) -> Option<f64> {
    match name {
        quantity::AVAILABILITY => return availability(result),
        quantity::DECODE_SHARE => return decode_share(result),
        quantity::STRETCHES_OPS_PER_S => return stretches(result),
        quantity::CAPACITY_OPS_PER_S => {
            if let Some((held, over)) = bracket(result) {
                return Some((held * over).sqrt());
            }
        }
        _ => {}
    }
    let of = |phase: &PhaseResult| {
        let samples = || median(phase.samples.get(name)?);
        phase.numbers.get(name).copied().or_else(samples)
    };
    let recorded = result.phase(Phase::Run).and_then(of);
    recorded.or_else(|| result.phases.iter().find_map(of)).or_else(|| counted(result, name))
}

/// `NAME_per_op`: the count `NAME` of all processes that store data, per operation of the run.
fn counted(result: &TrialResult, name: &str) -> Option<f64> {
    let (run, name) = (result.phase(Phase::Run)?, name.strip_suffix("_per_op")?);
    let counts = run.storing().filter_map(|node| node.count(name));
    ratio(counts.reduce(|one, other| one + other)?, run.served())
}
