//! Decides whether each prediction of a run holds, fails, or has a ratio too close to its
//! threshold.
//!
//! When the runner chooses the number of pairs adaptively, the verdict is based on a confidence
//! sequence, which remains valid whenever the runner stops. With c predictions, each interval uses
//! alpha = 0.05 / c (Bonferroni correction), so that all intervals hold simultaneously. Sanity
//! checks are corrected as a separate family. Each family comprises all of its entries in the
//! prediction file, so no verdict depends on which other experiments were run.

pub use crate::analysis::predictions::Outcome;
pub use crate::analysis::predictions::claims_json::Answer;
