//! Comparison of two runs, point by point.
//!
//! A point is a configuration without its seed; trials of one repeat are paired. All points are one
//! family for Holm's correction. A difference below the threshold counts as equal, whatever its p
//! value.

pub use crate::analysis::regression::{CompareVerdict, Compared};

use crate::analysis::regression::{self, Criterion, RunComparison};
use crate::trials::Trial;
use distkv_experiment::metric::Metric;
use distkv_experiment::result::TrialResult;
use std::collections::BTreeMap;

/// Compares every point that both runs have; the second list names the points that only the first
/// run has.
///
/// `threshold` is a share: 0.05 for five percent. `again` is a second run of the first binary. The
/// difference between the two runs of that binary shows how much the machine itself may have
/// changed between runs, which repeats within a run cannot show.
pub fn compare(
    first: &[TrialResult],
    second: &[TrialResult],
    again: &[TrialResult],
    metric: &Metric,
    is_more_better: bool,
    threshold: f64,
) -> (Vec<Compared>, Vec<String>) {
    let RunComparison { compared, missing } = RunComparison::new(
        &Trial::from_results(first),
        &Trial::from_results(second),
        &Trial::from_results(again),
        Criterion { metric, is_more_better, threshold },
    );
    (compared, missing)
}

/// A short name for each point of `results`, by its full one: its experiment, and the parameters
/// that vary within that.
#[doc(hidden)]
pub fn short_names<'a>(results: impl Iterator<Item = &'a TrialResult>) -> BTreeMap<String, String> {
    regression::short_names(&Trial::from_results(results))
}
