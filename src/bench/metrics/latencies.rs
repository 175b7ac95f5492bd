//! Histograms of latencies in nanoseconds, and the statistics derived from them.
//!
//! In files, a histogram is text: HdrHistogram V2 in base64.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hdrhistogram::Histogram;
use hdrhistogram::serialization::{Deserializer, Serializer as _, V2Serializer};
use serde::{Deserialize, Serialize, Serializer};
use std::fmt;
use std::ops::Deref;
use std::time::Duration;
use thiserror::Error;

/// A histogram of latencies in nanoseconds, serialised as base64-encoded HdrHistogram V2.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(try_from = "String")]
pub struct Latencies(Histogram<u64>);

impl Latencies {
    /// An empty histogram of `digits` significant digits, which grows for latencies above 60 s.
    pub(super) fn new(digits: u8) -> Self {
        let mut histogram = Histogram::new_with_bounds(1, LATENCY_MAX_NS, digits)
            .expect("1 to 60e9 with at most 5 digits are valid bounds");
        histogram.auto(true);
        Self(histogram)
    }

    /// Adds `count` operations with this `latency`.
    pub(super) fn record(&mut self, latency: Duration, count: u64) {
        // `saturating_record_n` would not grow, and would record a latency above 68 s as 60 s.
        let recorded = self.0.record_n(nanos(latency), count);
        assert!(recorded.is_ok(), "a histogram that grows takes every latency: {recorded:?}");
    }

    /// The number of latencies above `latency`.
    pub(crate) fn count_above(&self, latency: Duration) -> u64 {
        self.0.count_between(nanos(latency).saturating_add(1), u64::MAX)
    }

    /// Adds the latencies of `other`.
    pub(super) fn add(&mut self, other: &Self) {
        let added = self.0.add(&other.0);
        assert!(added.is_ok(), "a histogram that grows takes every other: {added:?}");
    }

    /// The latencies that were recorded since this histogram was `earlier`.
    pub(super) fn since(&self, earlier: Option<&Self>) -> Self {
        let mut new = self.clone();
        let taken = earlier.map_or(Ok(()), |earlier| new.0.subtract(&earlier.0));
        assert!(taken.is_ok(), "a histogram has all that it had earlier: {taken:?}");
        new
    }

    /// Merges all histograms into one, or returns `None` if there are none.
    pub fn sum<'a>(all: impl IntoIterator<Item = &'a Self>) -> Option<Self> {
        let mut all = all.into_iter();
        let mut sum = all.next()?.clone();
        all.for_each(|one| sum.add(one));
        Some(sum)
    }
}

impl From<Histogram<u64>> for Latencies {
    fn from(mut nanos: Histogram<u64>) -> Self {
        nanos.auto(true);
        Self(nanos)
    }
}

impl Deref for Latencies {
    type Target = Histogram<u64>;

    fn deref(&self) -> &Histogram<u64> {
        &self.0
    }
}

impl TryFrom<String> for Latencies {
    type Error = HistogramError;

    fn try_from(text: String) -> Result<Self, HistogramError> {
        decode_histogram(&text).map(Self::from)
    }
}

impl fmt::Display for Latencies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_histogram(&self.0))
    }
}

impl Serialize for Latencies {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Summary statistics of latencies, in microseconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the usual statistics by their usual names")]
pub struct LatencySummary {
    pub count: u64,
    pub mean_us: f64,
    pub min_us: f64,
    pub p50_us: f64,
    pub p90_us: f64,
    pub p95_us: f64,
    pub p99_us: f64,
    pub p999_us: f64,
    pub max_us: f64,
}

impl LatencySummary {
    /// Summarises a histogram whose values are in nanoseconds.
    pub fn of(histogram: &Histogram<u64>) -> Self {
        if histogram.is_empty() {
            return Self::default();
        }
        let micros = |nanos: u64| nanos as f64 / 1e3;
        let at = |percent| micros(value_at_percentile(histogram, percent));
        Self {
            count: histogram.len(),
            mean_us: histogram.mean() / 1e3,
            min_us: micros(histogram.min()),
            p50_us: at(50.0),
            p90_us: at(90.0),
            p95_us: at(95.0),
            p99_us: at(99.0),
            p999_us: at(99.9),
            max_us: micros(histogram.max()),
        }
    }
}

/// The value of rank ⌈percent × count / 100⌉, as in HdrHistogram's reference implementation.
///
/// The Rust library rounds that product up even if only a floating-point error lifts it above a whole
/// number. It would return the slowest of 1,000 operations as their p99.9.
pub fn value_at_percentile(histogram: &Histogram<u64>, percent: f64) -> u64 {
    if percent <= 0.0 {
        return histogram.value_at_quantile(0.0);
    }
    let count = histogram.len().max(1) as f64;
    let rank = (percent * count / 100.0 * (1.0 - 4.0 * f64::EPSILON)).ceil();
    histogram.value_at_quantile((rank - 0.5) / count)
}

/// The highest value of each bucket that is not empty, with its count. Unlike the library's generic
/// iterator, this function is optimised also when the report calls it.
pub fn recorded_values(histogram: &Histogram<u64>) -> Vec<(u64, u64)> {
    histogram
        .iter_recorded()
        .map(|step| (step.value_iterated_to(), step.count_at_value()))
        .collect()
}

/// An error from decoding a histogram.
#[derive(Debug, Error)]
#[error("not a histogram: {0}; expected HdrHistogram V2 in base64")]
pub struct HistogramError(String);

/// Decodes a base64-encoded HdrHistogram V2.
pub fn decode_histogram(text: &str) -> Result<Histogram<u64>, HistogramError> {
    let bytes = STANDARD.decode(text).map_err(|error| HistogramError(error.to_string()))?;
    Deserializer::new()
        .deserialize(&mut bytes.as_slice())
        .map_err(|error| HistogramError(format!("{error:?}")))
}

/// Encodes a histogram as HdrHistogram V2 in base64.
pub fn encode_histogram(histogram: &Histogram<u64>) -> String {
    let mut bytes = Vec::new();
    let written = V2Serializer::new().serialize(histogram, &mut bytes);
    assert!(written.is_ok(), "a histogram of u64 serialises into memory: {written:?}");
    STANDARD.encode(bytes)
}

fn nanos(span: Duration) -> u64 {
    u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)
}

const LATENCY_MAX_NS: u64 = 60_000_000_000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_has_the_rank_of_exact_arithmetic() {
        let mut histogram = Histogram::<u64>::new(5).unwrap();
        for count in 1..=10_000_u64 {
            histogram.record(count).unwrap();
            if count % 100 > 1 && count > 200 {
                continue;
            }
            for basis_points in [1, 700, 5000, 5500, 9000, 9900, 9980, 9990, 9999, 10_000] {
                let found = value_at_percentile(&histogram, basis_points as f64 / 100.0);
                let rank = (basis_points * count).div_ceil(10_000);
                assert_eq!(found, rank, "{basis_points} of {count}");
            }
        }
    }

    #[test]
    fn latencies_of_minutes_are_recorded_in_full() {
        let mut latencies = Latencies::new(3);
        latencies.record(Duration::from_secs(300), 1);
        let max_seconds = LatencySummary::of(&latencies).max_us / 1e6;
        assert!((300.0..300.3).contains(&max_seconds), "{max_seconds}");
        latencies.record(Duration::MAX, 1);
        assert_eq!(latencies.count_above(Duration::from_secs(301)), 1);
    }
}
