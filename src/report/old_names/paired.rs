//! Confidence intervals and threshold tests for the ratios of paired trials.
//!
//! Trials of the same repetition form a pair, because they share a seed and run close together in
//! time. Ratios are multiplicative, so the statistics apply Student's t distribution to the log
//! ratios of the pairs. Multiple tests are corrected with Holm's method. At least three pairs are
//! required, because with a single degree of freedom the width of the interval is largely a matter
//! of chance.

pub use crate::statistics::paired::{PAIRS_MIN, SIGNIFICANT, Tested, holm, holm_levels};

use crate::trials::Trial;
use distkv_experiment::result::TrialResult;

/// Returns true if two trials may form a pair.
///
/// They may not if they used different link models, or if the run was resumed between them with a
/// different binary or on a different machine, which would bias their ratio.
pub fn stand_together(first: &TrialResult, second: &TrialResult) -> bool {
    Trial::new(first.clone()).can_pair_with(&Trial::new(second.clone()))
}
