//! Collects the measurements of a phase: histograms per kind of operation, errors, and a time
//! series.
//!
//! Latencies are in nanoseconds, in HdrHistograms of three significant digits that grow for
//! latencies above 60 s. Failed operations have separate histograms. Throughput counts the
//! successful operations that *completed* inside the window, and latencies are those of operations
//! that *began* inside it, so neither the warm-up nor the drain at the end distorts them.

use super::details::IntervalCutter;
use super::latencies::{HistogramError, Latencies, LatencySummary};
use super::measurement::{Measurement, Timing, counter};
use super::plan::Phase;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, Instant};

/// The kind of operation that a latency belongs to, or a part of one. Parts are reported in
/// addition to the whole operation, never in place of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING-KEBAB-CASE")]
#[expect(missing_docs, reason = "named as YCSB names them, parts after their whole")]
pub enum OperationKind {
    Read,
    Update,
    Insert,
    Scan,
    ReadModifyWrite,
    UpdateRead,
    UpdatePut,
    ReadModifyWriteRead,
    ReadModifyWritePut,
}

impl OperationKind {
    /// All kinds, in the order in which they are printed.
    pub const ALL: [Self; 9] = [
        Self::Read,
        Self::Update,
        Self::Insert,
        Self::Scan,
        Self::ReadModifyWrite,
        Self::UpdateRead,
        Self::UpdatePut,
        Self::ReadModifyWriteRead,
        Self::ReadModifyWritePut,
    ];

    /// True for a part of another operation.
    pub fn is_part(self) -> bool {
        self > Self::ReadModifyWrite
    }
}

impl fmt::Display for OperationKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Read => "READ",
            Self::Update => "UPDATE",
            Self::Insert => "INSERT",
            Self::Scan => "SCAN",
            Self::ReadModifyWrite => "READ-MODIFY-WRITE",
            Self::UpdateRead => "UPDATE-READ",
            Self::UpdatePut => "UPDATE-PUT",
            Self::ReadModifyWriteRead => "READ-MODIFY-WRITE-READ",
            Self::ReadModifyWritePut => "READ-MODIFY-WRITE-PUT",
        })
    }
}

/// One interval of a phase's time series.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct SeriesPoint {
    /// Start of the interval, from the start of the window.
    pub start_seconds: f64,
    pub operations: u64,
    pub errors: u64,
    /// Value bytes read and written.
    pub bytes: u64,
    /// Median latency; 0 without operations.
    pub p50_us: f64,
    pub p99_us: f64,
    pub max_us: f64,
    /// The numbers of each kind of operation. Kinds without operations and errors are left out.
    #[serde(default)]
    pub kinds: Vec<KindPoint>,
}

/// One kind of operation in one interval of a phase's time series.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct KindPoint {
    pub metric: OperationKind,
    pub operations: u64,
    pub errors: u64,
    /// Median latency from the due time; 0 without operations.
    pub p50_us: f64,
    pub p99_us: f64,
    pub max_us: f64,
    /// All latencies in nanoseconds, to two significant digits. They are stored as text, because
    /// [`Latencies`] for every second of a day would take gigabytes.
    pub histogram: Option<String>,
}

impl KindPoint {
    fn of((metric, (latency, errors)): (OperationKind, &(Option<Latencies>, u64))) -> Self {
        let of = latency.as_deref().map(LatencySummary::of).unwrap_or_default();
        Self {
            metric,
            operations: of.count,
            errors: *errors,
            p50_us: of.p50_us,
            p99_us: of.p99_us,
            max_us: of.max_us,
            histogram: latency.as_ref().map(Latencies::to_string),
        }
    }

    /// The histogram, read from its text.
    pub fn latencies(&self) -> Result<Option<Latencies>, HistogramError> {
        self.histogram.clone().map(Latencies::try_from).transpose()
    }
}

impl SeriesPoint {
    pub(super) fn of(start_seconds: f64, kinds: &ByKind, bytes: u64) -> Self {
        let all = Latencies::sum(kinds.iter().filter_map(|(latency, _)| latency.as_ref()));
        let of = all.as_deref().map(LatencySummary::of).unwrap_or_default();
        let used = OperationKind::ALL.into_iter().zip(kinds);
        let used = used.filter(|(_, (latency, errors))| latency.is_some() || *errors > 0);
        Self {
            start_seconds,
            operations: of.count,
            errors: kinds.iter().map(|(_, errors)| errors).sum(),
            bytes,
            p50_us: of.p50_us,
            p99_us: of.p99_us,
            max_us: of.max_us,
            kinds: used.map(KindPoint::of).collect(),
        }
    }
}

/// For each of [`OperationKind::ALL`], the latencies of successful operations in one interval and
/// the number of failed ones.
pub(super) type ByKind = [(Option<Latencies>, u64); 9];

/// The end of an operation, or of a part of one.
pub(super) struct Sample<'a> {
    pub kind: OperationKind,
    pub due: Instant,
    pub invoked: Instant,
    pub completed: Instant,
    pub bytes: u64,
    pub error: Option<&'a Cow<'static, str>>,
}

/// Collects a phase's measurements.
pub(super) struct Recorder {
    from: Instant,
    /// End of the window, or `None` if the window ends with the last operation.
    until: Option<Instant>,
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
        self.until = Some(until);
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
        let is_in_window = sample.completed >= self.from
            && self.until.is_none_or(|until| sample.completed < until);
        let intended = sample.completed.saturating_duration_since(sample.due);
        if is_in_window {
            self.roll(sample.completed);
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
