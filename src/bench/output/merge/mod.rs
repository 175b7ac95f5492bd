//! Merges the results of several generators of one run into one result, without loss.

#[cfg(test)]
mod tests;

use super::report::BenchReport;
use crate::metrics::latencies::HistogramError;
use crate::metrics::measurement::Measurement;
use thiserror::Error;

/// The reason why results cannot be merged.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum MergeError {
    #[error("nothing to merge: name at least one result")]
    Nothing,
    #[error("result {index} differs from the first in its {what}: merge results of one run only")]
    Differs { index: usize, what: &'static str },
    /// The measurements of one generator would be counted twice.
    #[error(
        "result {index} overlaps with result {other}: list every generator once, and do not list \
         a merged result together with its inputs"
    )]
    Twice { index: usize, other: usize },
    #[error(transparent)]
    Histogram(#[from] HistogramError),
}

impl MergeError {
    /// Returns the position of the rejected result, starting at 1, if the error concerns a single
    /// result.
    pub const fn index(&self) -> Option<usize> {
        match self {
            Self::Differs { index, .. } | Self::Twice { index, .. } => Some(*index),
            Self::Nothing | Self::Histogram(_) => None,
        }
    }
}

impl BenchReport {
    /// Merges the results of several generators.
    ///
    /// Their measurement windows should start at the same time (`--start-at`). Otherwise, the time
    /// series are aligned by shifting them by whole intervals.
    pub fn merge(reports: &[Self]) -> Result<Self, MergeError> {
        let first = reports.first().ok_or(MergeError::Nothing)?;
        for (index, other) in reports.iter().enumerate() {
            let phases = |report: &Self| -> Vec<_> {
                report
                    .phases
                    .iter()
                    .map(|one| (one.phase, one.series_interval_seconds.to_bits()))
                    .collect()
            };
            for (what, is_same) in [
                ("schema_version", first.schema_version == other.schema_version),
                ("target", first.target == other.target),
                ("read_mode", first.read_mode == other.read_mode),
                ("update", first.update == other.update),
                ("mix of operations", first.workload.proportions == other.workload.proportions),
                ("request distribution", first.request_distribution == other.request_distribution),
                ("phases", phases(first) == phases(other)),
            ] {
                if !is_same {
                    return Err(MergeError::Differs { index: index + 1, what });
                }
            }
        }
        refuse_twice(reports)?;
        let mut merged = first.clone();
        merged.clients = reports.iter().map(|one| one.clients).sum();
        merged.merged_seeds = reports.iter().flat_map(Self::seeds).collect();
        merged.merged_of = reports.iter().flat_map(Self::sources).collect();
        let reasons: Vec<&str> =
            reports.iter().filter_map(|one| one.interrupted.as_deref()).collect();
        merged.interrupted = (!reasons.is_empty()).then(|| reasons.join("; "));
        for (at, phase) in merged.phases.iter_mut().enumerate() {
            let parts: Vec<_> = reports.iter().map(|one| one.phases[at].clone().into()).collect();
            *phase = Measurement::sum(&parts)?.into();
        }
        Ok(merged)
    }

    fn seeds(&self) -> Vec<u64> {
        if self.merged_seeds.is_empty() { vec![self.seed] } else { self.merged_seeds.clone() }
    }

    /// Identifies the generators' results in this one by their seeds and start times. A seed may be
    /// used twice, but not in the same microsecond.
    fn sources(&self) -> Vec<String> {
        if !self.merged_of.is_empty() {
            return self.merged_of.clone();
        }
        let starts = self.phases.iter().map(|phase| format!(" {:.6}", phase.window_start_unix));
        vec![format!("seed {} at{}", self.seed, starts.collect::<String>())]
    }
}

fn refuse_twice(reports: &[BenchReport]) -> Result<(), MergeError> {
    for (index, report) in reports.iter().enumerate() {
        for (before, other) in reports[..index].iter().enumerate() {
            // Results that an earlier version merged contain only the seeds.
            let is_old = |one: &BenchReport| one.merged_of.is_empty() && one.merged_seeds.len() > 1;
            let is_twice = if is_old(report) || is_old(other) {
                report.seeds().iter().any(|seed| other.seeds().contains(seed))
            } else {
                report.sources().iter().any(|source| other.sources().contains(source))
            };
            if is_twice {
                return Err(MergeError::Twice { index: index + 1, other: before + 1 });
            }
        }
    }
    Ok(())
}
