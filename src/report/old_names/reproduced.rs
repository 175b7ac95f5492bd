//! Determines whether a second run reproduces the result of each prediction in the first.
//!
//! Predictions concern ratios within a run, so they transfer to other machines far better than the
//! absolute values that [`crate::compare`] examines.

pub use crate::analysis::reproduction::{Agreement, Reproduction};
pub use crate::folder::reproduction::compare_folders as claims;
pub use crate::text::reproduction::table;
