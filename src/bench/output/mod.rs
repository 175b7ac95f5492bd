//! What is written of a run: its report, histogram logs and histories.

pub(super) mod call;
pub(super) mod history;
pub(super) mod history_file;
pub(super) mod hlog;
mod layout;
pub(super) mod merge;
pub(super) mod recorder;
pub(super) mod report;
