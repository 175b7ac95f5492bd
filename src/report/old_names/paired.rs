//! Ratios of paired trials: their interval, and the test against a threshold.
//!
//! Ratios multiply, so all statistics use logarithms: Student's t on the log ratios of pairs
//! (trials of one repeat share a seed and run close together in time). Several tests at once are
//! corrected by Holm's method. One pair decides nothing, and neither do two: with one degree of
//! freedom the width of their interval is a matter of chance.

pub use crate::statistics::paired::{PAIRS_MIN, SIGNIFICANT, Tested, holm, holm_levels};

use crate::trials::Trial;
use distkv_experiment::result::TrialResult;

/// True if two trials may form a pair. False if the run was resumed between them with another
/// program or on another machine, whose difference would count for one of them, and false for
/// different models of links.
pub fn stand_together(first: &TrialResult, second: &TrialResult) -> bool {
    Trial::new(first.clone()).can_pair_with(&Trial::new(second.clone()))
}
