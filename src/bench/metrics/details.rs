//! Keeps the details of a phase that its [`Measurement`](crate::Measurement) omits: the store's
//! error messages, and the histograms of each interval for a `.hlog` file.

use super::latencies::{HistogramError, Latencies};
use super::measurement::Timing;
use crate::workload::kinds::OperationKind;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Additional details of one phase, which are not included in `bench --json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PhaseDetails {
    /// The store's message for the first error of each kind.
    pub error_texts: BTreeMap<String, String>,
    /// For each interval of the time series, its histograms by their tags. They are text, because
    /// that takes far less memory. Empty unless the workload asks for `hdrhistogram.fileoutput`.
    pub(crate) intervals: Vec<BTreeMap<String, String>>,
}

impl PhaseDetails {
    /// Merges the details of another generator that ran concurrently.
    ///
    /// # Errors
    /// Fails if a histogram cannot be decoded.
    pub fn add(&mut self, other: Self) -> Result<(), HistogramError> {
        self.error_texts.extend(other.error_texts);
        self.intervals.resize(self.intervals.len().max(other.intervals.len()), BTreeMap::new());
        for (own, other) in self.intervals.iter_mut().zip(other.intervals) {
            for (tag, text) in other {
                let mut sum = Latencies::try_from(text)?;
                if let Some(known) = own.remove(&tag) {
                    sum.add(&known.try_into()?);
                }
                own.insert(tag, sum.to_string());
            }
        }
        Ok(())
    }
}

/// Cuts the growing histograms of a phase into intervals, so that an operation is recorded once.
#[derive(Debug, Default)]
pub(crate) struct IntervalCutter {
    /// The histograms at the end of the last interval, by their tags.
    before: BTreeMap<String, Latencies>,
    pub intervals: Vec<BTreeMap<String, String>>,
}

impl IntervalCutter {
    /// Ends an interval, at which the phase's histograms are `totals`.
    pub fn cut<'a>(
        &mut self,
        totals: impl Iterator<Item = (OperationKind, Timing, &'a Latencies)>,
    ) {
        let mut interval = BTreeMap::new();
        for (kind, timing, total) in totals {
            let Some(tag) = tag(kind, timing) else { continue };
            let before = self.before.insert(tag.clone(), total.clone());
            interval.insert(tag, total.since(before.as_ref()).to_string());
        }
        self.intervals.push(interval);
    }
}

/// The tag of a histogram in a log, as YCSB writes it. Failed operations are not logged.
pub(crate) fn tag(kind: OperationKind, timing: Timing) -> Option<String> {
    match timing {
        Timing::Sent => Some(kind.to_string()),
        Timing::Due => Some(format!("Intended-{kind}")),
        Timing::Failed => None,
    }
}
