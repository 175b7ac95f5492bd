//! The time series of a phase: what was measured in each interval.

use super::latencies::{HistogramError, Latencies, LatencySummary};
use crate::workload::kinds::OperationKind;
use serde::{Deserialize, Serialize};

/// One interval of a phase's time series.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct SeriesPoint {
    /// Start of the interval, relative to the start of the measurement window.
    pub start_seconds: f64,
    pub operations: u64,
    pub errors: u64,
    /// Value bytes read and written.
    pub bytes: u64,
    /// Median latency, or 0 if there were no operations.
    pub p50_us: f64,
    pub p99_us: f64,
    pub max_us: f64,
    /// The statistics for each kind of operation. Kinds with neither operations nor errors are
    /// omitted.
    #[serde(default)]
    pub kinds: Vec<KindPoint>,
}

/// The statistics for one kind of operation in one interval of a phase's time series.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct KindPoint {
    pub metric: OperationKind,
    pub operations: u64,
    pub errors: u64,
    /// Median latency from the scheduled start, or 0 if there were no operations.
    pub p50_us: f64,
    pub p99_us: f64,
    pub max_us: f64,
    /// The encoded histogram of latencies in nanoseconds, with two significant digits. It is kept
    /// as text because one [`Latencies`] per second would take gigabytes over a day.
    pub histogram: Option<String>,
}

impl KindPoint {
    fn of((metric, (latency, errors)): (OperationKind, &(Option<Latencies>, u64))) -> Self {
        let summary = latency.as_deref().map(LatencySummary::of).unwrap_or_default();
        Self {
            metric,
            operations: summary.count,
            errors: *errors,
            p50_us: summary.p50_us,
            p99_us: summary.p99_us,
            max_us: summary.max_us,
            histogram: latency.as_ref().map(Latencies::to_string),
        }
    }

    /// Decodes the histogram.
    pub fn latencies(&self) -> Result<Option<Latencies>, HistogramError> {
        self.histogram.clone().map(Latencies::try_from).transpose()
    }
}

impl SeriesPoint {
    pub(super) fn of(start_seconds: f64, kinds: &ByKind, bytes: u64) -> Self {
        let all = Latencies::sum(kinds.iter().filter_map(|(latency, _)| latency.as_ref()));
        let summary = all.as_deref().map(LatencySummary::of).unwrap_or_default();
        let used = OperationKind::ALL.into_iter().zip(kinds);
        let used = used.filter(|(_, (latency, errors))| latency.is_some() || *errors > 0);
        Self {
            start_seconds,
            operations: summary.count,
            errors: kinds.iter().map(|(_, errors)| errors).sum(),
            bytes,
            p50_us: summary.p50_us,
            p99_us: summary.p99_us,
            max_us: summary.max_us,
            kinds: used.map(KindPoint::of).collect(),
        }
    }
}

/// For each of [`OperationKind::ALL`], the latencies of successful operations in one interval and
/// the number of failed ones.
pub(super) type ByKind = [(Option<Latencies>, u64); 9];
