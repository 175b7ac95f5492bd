//! Collects the measurements of a phase: histograms per kind of operation, errors, and a time
//! series.
//!
//! Latencies are in nanoseconds, in HdrHistograms of three significant digits that grow for
//! latencies above 60 s. Failed operations have separate histograms. Throughput counts the
//! successful operations that *completed* inside the window, and latencies are those of operations
//! that *began* inside it, so neither the warm-up nor the drain at the end distorts them.

use super::details::IntervalCutter;
use super::latencies::Latencies;
use super::measurement::{Measurement, Timing, counter};
use super::series::{ByKind, SeriesPoint};
use crate::workload::kinds::{OperationKind, Phase};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The end of an operation, or of a part of one.
pub(crate) struct Sample<'a> {
    pub kind: OperationKind,
    pub due: Instant,
    pub invoked: Instant,
    pub completed: Instant,
    pub bytes: u64,
    pub error: Option<&'a Cow<'static, str>>,
}

/// Collects a phase's measurements.
pub(crate) struct Recorder {
    from: Instant,
    /// End of the window, or `None` if the window ends with the last operation.
    until: Option<Instant>,
    /// With fewer operations at its end, the window lasts until the last success. Those that are
    /// under way then are too large a part of the work to be left out.
    pub enough_operations: u64,
    has_rate: bool,
    metrics: [[Option<Latencies>; 3]; 9],
    errors: BTreeMap<(OperationKind, Cow<'static, str>), u64>,
    lag: Latencies,
    pub operations: u64,
    pub failures: u64,
    pub not_started: u64,
    series: Vec<SeriesPoint>,
    interval: Duration,
    current: Current,
    /// Present if the histograms of each interval are wanted.
    pub cutter: Option<IntervalCutter>,
}

/// The current point of the time series.
#[derive(Default)]
struct Current {
    start_seconds: f64,
    /// Start of the next point, or `None` if an `Instant` cannot represent it.
    until: Option<Instant>,
    bytes: u64,
    kinds: ByKind,
}

impl Recorder {
    /// A recorder for the window from `from` to `until`, with one point of the time series per
    /// `interval`.
    pub fn new(from: Instant, until: Option<Instant>, interval: Duration, has_rate: bool) -> Self {
        Self {
            from,
            until,
            enough_operations: 0,
            has_rate,
            metrics: Default::default(),
            errors: BTreeMap::new(),
            lag: Latencies::new(3),
            operations: 0,
            failures: 0,
            not_started: 0,
            series: Vec::new(),
            interval,
            current: Current { until: from.checked_add(interval), ..Current::default() },
            cutter: None,
        }
    }

    /// Ends the window early, at `until`.
    pub fn end_at(&mut self, until: Instant) {
        (self.until, self.enough_operations) = (Some(until), 0);
    }

    pub const fn until(&self) -> Option<Instant> {
        self.until
    }

    /// Records the delay with which the generator itself started an operation.
    pub fn lag(&mut self, lag: Duration) {
        self.lags(lag, 1);
    }

    /// Records the same delay for `count` operations.
    pub fn lags(&mut self, lag: Duration, count: u64) {
        self.lag.record(lag, count);
    }

    /// Records `count` operations that were due but never sent, and had waited for `waited` when
    /// the window ended.
    pub fn not_started(&mut self, metric: OperationKind, waited: Duration, count: u64) {
        if count > 0 {
            self.latencies(metric, Timing::Due).record(waited, count);
            self.not_started += count;
        }
    }

    /// Records the end of a whole operation.
    pub fn operation(&mut self, sample: &Sample<'_>) {
        let is_late = self.until.is_some_and(|until| sample.completed >= until);
        let extends = is_late && sample.error.is_none() && self.operations < self.enough_operations;
        if extends {
            (self.until, self.enough_operations) = (Some(sample.completed), u64::MAX);
        }
        let is_in_window = sample.completed >= self.from && (extends || !is_late);
        let intended = sample.completed.saturating_duration_since(sample.due);
        if is_in_window {
            // The end of a window belongs to its last interval.
            self.roll(sample.completed - Duration::from_nanos(extends.into()));
            let (good, failed) = &mut self.current.kinds[sample.kind as usize];
            if sample.error.is_some() {
                self.failures += 1;
                *failed += 1;
            } else {
                self.operations += 1;
                self.current.bytes += sample.bytes;
                good.get_or_insert_with(|| Latencies::new(2)).record(intended, 1);
            }
        }
        self.latency(sample);
        if self.has_rate && sample.error.is_none() && sample.invoked >= self.from {
            self.latencies(sample.kind, Timing::Due).record(intended, 1);
        }
    }

    /// Records the latency and the error of an operation, or of a part of one, unless it was sent
    /// during the warm-up.
    pub fn latency(&mut self, sample: &Sample<'_>) {
        if sample.invoked < self.from {
            return;
        }
        let latency = sample.completed.saturating_duration_since(sample.invoked);
        let histogram = match sample.error {
            Some(_) => Timing::Failed,
            None => Timing::Sent,
        };
        self.latencies(sample.kind, histogram).record(latency, 1);
        if let Some(error) = sample.error {
            *self.errors.entry((sample.kind, error.clone())).or_default() += 1;
        }
    }

    fn latencies(&mut self, metric: OperationKind, kind: Timing) -> &mut Latencies {
        self.metrics[metric as usize][kind as usize].get_or_insert_with(|| Latencies::new(3))
    }

    /// The measurement of a window of length `wall`, as far as the recorder knows it, and the cutter.
    pub fn finish(mut self, phase: Phase, wall: Duration) -> (Measurement, IntervalCutter) {
        self.roll(self.from + wall.saturating_sub(Duration::from_nanos(1)));
        self.finish_point();
        let keys = OperationKind::ALL.map(|kind| Timing::ALL.map(|timing| (kind, timing)));
        let latencies = keys.into_iter().flatten().zip(self.metrics.into_iter().flatten());
        let errors = self.errors.into_iter();
        let counts = [
            (counter::OPERATIONS, self.operations),
            (counter::FAILURES, self.failures),
            (counter::NOT_STARTED, self.not_started),
            (counter::VALUE_BYTES, self.series.iter().map(|point| point.bytes).sum()),
        ];
        let measurement = Measurement {
            phase,
            seconds: wall.as_secs_f64(),
            latencies: latencies.filter_map(|(key, all)| Some((key, all?))).collect(),
            lag: Some(self.lag),
            errors: errors.map(|((kind, error), count)| ((kind, error.into()), count)).collect(),
            counts: counts.map(|(name, count)| (name.to_owned(), count)).into(),
            interval_seconds: self.interval.as_secs_f64(),
            series: self.series,
            ..Measurement::default()
        };
        (measurement, self.cutter.unwrap_or_default())
    }

    /// Closes points of the series until the current one covers `at`.
    fn roll(&mut self, at: Instant) {
        while self.current.until.is_some_and(|until| at >= until)
            && self.series.len() < SERIES_POINTS_MAX
        {
            self.finish_point();
        }
    }

    fn finish_point(&mut self) {
        if let Some(cutter) = &mut self.cutter {
            let kinds = OperationKind::ALL.into_iter().zip(&self.metrics);
            cutter.cut(kinds.flat_map(|(kind, all)| {
                let timed = Timing::ALL.into_iter().zip(all);
                timed.filter_map(move |(timing, total)| Some((kind, timing, total.as_ref()?)))
            }));
        }
        let points = self.series.len() + 1;
        let start_seconds = points as f64 * self.interval.as_secs_f64();
        let until = self.current.until.and_then(|until| until.checked_add(self.interval));
        let next = Current { start_seconds, until, ..Current::default() };
        let done = std::mem::replace(&mut self.current, next);
        self.series.push(SeriesPoint::of(done.start_seconds, &done.kinds, done.bytes));
    }
}

/// One day at one point per second. Later operations are added to the last point.
const SERIES_POINTS_MAX: usize = 86_400;
