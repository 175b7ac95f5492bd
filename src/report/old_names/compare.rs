//! Point-by-point comparison of two runs.
//!
//! A point is a configuration without its seed, and trials of the same repetition are paired. All
//! points form one family for Holm's correction. A difference below the threshold counts as equal,
//! regardless of its p-value.

pub use crate::analysis::regression::{CompareVerdict, Compared};

use crate::analysis::regression::{self, Criterion, RunComparison};
use crate::trials::Trial;
use distkv_experiment::metric::Metric;
use distkv_experiment::result::TrialResult;
use std::collections::BTreeMap;

/// Compares two runs at every point that both contain. Also returns the names of the points that
/// only the first run contains.
///
/// `threshold` is a fraction, such as 0.05 for 5 %. `again` is a second run of the first binary.
/// The difference between the two runs of that binary estimates how much the machine drifts between
/// runs, which repetitions within a run cannot reveal.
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
