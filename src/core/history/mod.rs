//! Histories of what clients saw of a store, and the checkers for them.
//!
//! [`History::check`] trusts the slots in answers and covers every operation. [`search`] does not
//! trust them and looks for a linear order, key by key. Eventual reads are checked for
//! monotonicity. The simulator checks its own runs, and `distkv check` the [`Recorded`] lines of
//! files (`docs/history.md`). Nothing here depends on DistKV: the checkers judge histories of any
//! linearizable store with versions.

mod eventual;
mod line;
mod linear;
mod order;
mod recorded;
#[cfg(test)]
mod tests;

pub use crate::old_names::history::*;
pub use line::{Line, LineError, LineOp, LineOutcome, LineRow};
pub use linear::{Search, search, search_from};
pub use order::{History, Outcome, RecordedOperation, Request, Violation};
pub use recorded::{FileEnd, Recorded, Summary};
