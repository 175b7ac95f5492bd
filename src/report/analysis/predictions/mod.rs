//! Predictions and sanity checks, from their definitions in `claims.toml` to their verdicts.
//!
//! The [`Evidence`] for each [`Claim`] is collected from the points, and [`decide`] turns it into a
//! [`Prediction`]. [`claims_json`] stores predictions, and reads them back as the same type.

pub mod claims_json;
mod definitions;
mod evidence;
mod prediction;
mod reason;
#[cfg(test)]
mod tests;
mod threshold;
mod verdict;

pub use claims_json::{ClaimsError, Decided};
pub use definitions::{Claim, Claims, ClaimsFileError, Direction};
pub use evidence::Evidence;
pub use prediction::{
    FurtherPairs, Outcome, PairCounts, Prediction, Tally, need_trials, next_budget,
};
pub use reason::Reason;
pub use threshold::{StatedThreshold, Threshold};
pub use verdict::decide;
