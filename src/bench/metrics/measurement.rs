//! The in-memory model of a phase's measurements: histograms and named counters.
//!
//! The load generator fills it in, and a trial adds the counters of its processes. The measurements
//! of several generators can be summed. Derived values are not stored. Each file format is a
//! serialisation of this model: [`crate::PhaseReport`] for `distkv bench`, and the phases in trial
//! results.

use super::latencies::{HistogramError, Latencies};
use super::series::{ByKind, SeriesPoint};
use crate::workload::kinds::{OperationKind, Phase};
use crate::workload::offered::OfferedLoad;
use distkv_core::resources::{Leadership, NodeResources};
use std::collections::BTreeMap;

/// Names of the counters that file formats have fields for. They keep all others by name.
pub mod counter {
    /// Operations that completed successfully in the measurement window.
    pub const OPERATIONS: &str = "operations";
    /// Operations that failed or timed out in the measurement window.
    pub const FAILURES: &str = "failures";
    /// Open-loop operations that were due but found no free session before the window ended.
    pub const NOT_STARTED: &str = "not_started";
    /// Records inserted during the run phase, inside or outside the measurement window.
    pub const INSERTED: &str = "inserted";
    /// Value bytes read and written in the measurement window.
    pub const VALUE_BYTES: &str = "value_bytes";
    /// CPU time of the generator's thread, including the store's client.
    pub const THREAD_CPU_NANOS: &str = "thread_cpu_nanos";
    /// Time during which the generator's thread was runnable but waiting for a CPU.
    pub const THREAD_WAIT_NANOS: &str = "thread_wait_nanos";
    /// CPU time of the generator's process.
    pub const PROCESS_CPU_NANOS: &str = "process_cpu_nanos";

    pub(super) const ALL: [&str; 8] = [
        OPERATIONS,
        FAILURES,
        NOT_STARTED,
        INSERTED,
        VALUE_BYTES,
        THREAD_CPU_NANOS,
        THREAD_WAIT_NANOS,
        PROCESS_CPU_NANOS,
    ];
}

/// The kinds of latency histogram that are recorded for each kind of operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timing {
    /// Latencies of successful operations, measured from the time they were sent.
    Sent,
    /// Latencies of successful operations, measured from their scheduled start (open loop only).
    /// Operations that never started are included with their waiting time until the window ended.
    Due,
    /// Latencies of failed operations, including timeouts, measured from the time they were sent.
    Failed,
}

impl Timing {
    pub(crate) const ALL: [Self; 3] = [Self::Sent, Self::Due, Self::Failed];
}

/// The measurements of one phase.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Measurement {
    /// The phase that was measured.
    pub phase: Phase,
    /// Start of the measurement window, in seconds since the Unix epoch.
    pub start_unix: f64,
    /// Length of the measurement window, excluding the warm-up.
    pub seconds: f64,
    /// Length of the warm-up, whose measurements were discarded.
    pub warmup_seconds: f64,
    /// Mean offered rate in ops/s, or `None` for a closed loop.
    pub target_rate: Option<f64>,
    /// The offered load, if it is known.
    pub offered: Option<OfferedLoad>,
    /// The latency histograms of each kind of operation that occurred.
    pub latencies: BTreeMap<(OperationKind, Timing), Latencies>,
    /// The scheduling lag: how late the generator itself started operations.
    pub lag: Option<Latencies>,
    /// The number of errors, by kind of operation and kind of error.
    pub errors: BTreeMap<(OperationKind, String), u64>,
    /// The generator's counters by name. Unavailable counters are omitted.
    pub counts: BTreeMap<String, u64>,
    /// Length of an interval of the time series.
    pub interval_seconds: f64,
    /// The time series of the measurement window.
    pub series: Vec<SeriesPoint>,
    /// The reasons, if any, why the phase was limited by the generator rather than by the store.
    pub invalid: Vec<String>,
    /// The resources that each process of a trial used.
    pub processes: Vec<NodeResources>,
    /// The leader at the start of the phase, if it is part of a trial.
    pub leader_at_start: Option<Leadership>,
    /// The changes that a trial made to the store, each with its time in milliseconds since the
    /// start.
    pub events: Vec<(u64, String)>,
    /// Samples that a trial recorded for individual events, by name.
    pub samples: BTreeMap<String, Vec<f64>>,
    /// Other scalar results of a trial, by name.
    pub numbers: BTreeMap<String, f64>,
}

impl Measurement {
    /// Returns the counter `name`, or 0 if it is missing.
    pub fn count(&self, name: &str) -> u64 {
        self.counts.get(name).copied().unwrap_or(0)
    }

    /// Returns the counters that are not defined in [`counter`].
    pub fn other_counts(&self) -> impl Iterator<Item = (String, u64)> {
        let others = self.counts.iter().filter(|(name, _)| !counter::ALL.contains(&name.as_str()));
        others.map(|(name, count)| (name.clone(), *count))
    }

    /// Returns the counter `name` divided by the length of the measurement window in seconds.
    pub fn per_second(&self, name: &str) -> f64 {
        self.count(name) as f64 / self.seconds.max(1e-9)
    }

    /// Returns the number of successful operations per second.
    pub fn throughput(&self) -> f64 {
        self.per_second(counter::OPERATIONS)
    }

    /// Returns the CPU time of the generator's thread per successful operation, in microseconds.
    pub fn cpu_us_per_operation(&self) -> Option<f64> {
        let nanos = *self.counts.get(counter::THREAD_CPU_NANOS)?;
        let operations = self.count(counter::OPERATIONS);
        (operations > 0).then(|| nanos as f64 / 1e3 / operations as f64)
    }

    /// Returns the histograms for `timing`, for both complete operations and their sub-operations.
    pub fn timed(&self, timing: Timing) -> impl Iterator<Item = (OperationKind, &Latencies)> {
        let wanted = self.latencies.iter().filter(move |((_, own), _)| *own == timing);
        wanted.map(|((kind, _), latencies)| (*kind, latencies))
    }

    /// Returns the histograms for `timing`, excluding sub-operations.
    pub fn wholes(&self, timing: Timing) -> impl Iterator<Item = (OperationKind, &Latencies)> {
        self.timed(timing).filter(|(kind, _)| !kind.is_part())
    }

    /// Returns the timing that reflects the latency a user would see: from the scheduled start in
    /// an open loop, and from sending in a closed loop.
    pub const fn user_timing(&self) -> Timing {
        if self.target_rate.is_some() { Timing::Due } else { Timing::Sent }
    }

    /// Returns the numbers of failed and of timed-out operations, excluding sub-operations. Both
    /// include operations that ended after the measurement window.
    pub fn errors_and_timeouts(&self) -> (u64, u64) {
        // An error in a part of an operation is also an error of the whole operation.
        let whole = self.errors.iter().filter(|((kind, _), _)| !kind.is_part());
        whole.fold((0, 0), |(errors, timeouts), ((_, error), count)| match error.as_str() {
            TIMEOUT | LOST => (errors, timeouts + count),
            _ => (errors + count, timeouts),
        })
    }

    /// Losslessly merges the measurements that several generators made in one phase.
    ///
    /// Time series are aligned by time. A counter that is missing for any generator is missing from
    /// the sum.
    ///
    /// # Errors
    /// Fails if a histogram in a time series cannot be decoded.
    pub fn sum(parts: &[Self]) -> Result<Self, HistogramError> {
        let Some(first) = parts.first() else { return Ok(Self::default()) };
        let start_unix = parts.iter().map(|part| part.start_unix).fold(f64::INFINITY, f64::min);
        let end = parts.iter().map(|part| part.start_unix + part.seconds).fold(0.0, f64::max);
        let count = |name: &String| {
            let counts = parts.iter().map(|part| part.counts.get(name));
            Some((name.clone(), counts.sum::<Option<u64>>()?))
        };
        // Other loads than constant ones are stated only by the parts.
        let rate = |part: &Self| match part.offered.as_ref()? {
            OfferedLoad::Constant(rate) => Some(*rate),
            OfferedLoad::Ramp { .. } | OfferedLoad::Steps(_) | OfferedLoad::Trace { .. } => None,
        };
        let mut sum = Self {
            phase: first.phase,
            start_unix,
            seconds: end - start_unix,
            warmup_seconds: parts.iter().map(|part| part.warmup_seconds).fold(0.0, f64::max),
            target_rate: parts.iter().map(|part| part.target_rate).sum(),
            offered: parts.iter().map(rate).sum::<Option<f64>>().map(OfferedLoad::Constant),
            lag: Latencies::sum(parts.iter().filter_map(|part| part.lag.as_ref())),
            counts: first.counts.keys().filter_map(count).collect(),
            interval_seconds: first.interval_seconds,
            series: series(parts, start_unix)?,
            ..Self::default()
        };
        for (part, number) in parts.iter().zip(1..) {
            for (key, latencies) in &part.latencies {
                let all = sum.latencies.entry(*key).and_modify(|all| all.add(latencies));
                all.or_insert_with(|| latencies.clone());
            }
            for (key, count) in &part.errors {
                *sum.errors.entry(key.clone()).or_default() += count;
            }
            sum.invalid.extend(part.invalid.iter().map(|why| format!("generator {number}: {why}")));
        }
        Ok(sum)
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a number of points, not below 0; saturates"
)]
fn series(parts: &[Measurement], start_unix: f64) -> Result<Vec<SeriesPoint>, HistogramError> {
    let interval = parts[0].interval_seconds;
    let mut points: BTreeMap<usize, Vec<&SeriesPoint>> = BTreeMap::new();
    for part in parts {
        let shift = ((part.start_unix - start_unix) / interval).round() as usize;
        for (index, point) in part.series.iter().enumerate() {
            points.entry(shift + index).or_default().push(point);
        }
    }
    let merged = |(at, points): (usize, Vec<&SeriesPoint>)| {
        let mut kinds = ByKind::default();
        for kind in points.iter().flat_map(|point| &point.kinds) {
            let (latency, errors) = &mut kinds[kind.metric as usize];
            let both = [latency.take(), kind.latencies()?];
            *latency = Latencies::sum(both.iter().flatten());
            *errors += kind.errors;
        }
        let bytes = points.iter().map(|point| point.bytes).sum();
        Ok(SeriesPoint::of(at as f64 * interval, &kinds, bytes))
    };
    points.into_iter().map(merged).collect()
}

/// The count that is nearest to `number`; 0 for a negative one.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
pub fn nearest_count(number: f64) -> u64 {
    number.round() as u64
}

/// The counters of the generator's CPU times, given in seconds: of its thread, of that thread's
/// waits for a core, and of its process.
pub(crate) fn cpu_counts(seconds: [Option<f64>; 3]) -> impl Iterator<Item = (String, u64)> {
    let names = [counter::THREAD_CPU_NANOS, counter::THREAD_WAIT_NANOS, counter::PROCESS_CPU_NANOS];
    let all = names.into_iter().zip(seconds);
    all.filter_map(|(name, seconds)| Some((name.to_owned(), nearest_count(seconds? * 1e9))))
}

/// Kind of error: no answer within the time of an operation.
pub(crate) const TIMEOUT: &str = "timeout";
/// Kind of error: no answer before the phase ended.
pub(crate) const LOST: &str = "lost";
