//! Decides every claim of a run: it holds, it does not, or its ratio is near its threshold.
//!
//! Where the runner chooses the number of pairs, a confidence sequence decides, which allows it to
//! stop at any time. The interval of each of c claims has alpha = 0.05 / c (Bonferroni's
//! correction), so that all intervals hold together. Checks are corrected as a separate family.
//! Each family consists of all its entries in the file of claims, so that no verdict depends on
//! what else was run.

pub use crate::analysis::predictions::Outcome;
pub use crate::analysis::predictions::claims_json::Answer;
