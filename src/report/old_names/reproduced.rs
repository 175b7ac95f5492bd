//! Tells for each claim of one run whether another run has reproduced it.
//!
//! Claims are ratios within a run, so they carry over to other machines far better than the absolute
//! numbers that [`crate::compare`] looks at.

pub use crate::analysis::reproduction::{Agreement, Reproduction};
pub use crate::folder::reproduction::compare_folders as claims;
pub use crate::text::reproduction::table;
