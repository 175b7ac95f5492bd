//! Why a trial has no outcome.

use distkv_store::node::launcher::LaunchError;
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// The reason why a trial has no outcome.
#[derive(Clone, Debug, Error, Serialize, Deserialize)]
pub enum TrialError {
    /// The trial was cancelled.
    #[error("stopped on request")]
    Cancelled,
    /// The trial cannot run here, for the given reason. No result is stored.
    #[error("{0}")]
    Skipped(String),
    /// The trial failed, for the given reason. It is stored as an invalid result.
    #[error("{0}")]
    Failed(String),
}

impl From<LaunchError> for TrialError {
    fn from(error: LaunchError) -> Self {
        Self::Failed(error.to_string())
    }
}

pub(crate) fn failed(reason: impl std::fmt::Display) -> TrialError {
    TrialError::Failed(reason.to_string())
}

/// The beginning of the reason why a trial on a full disk does not count.
pub(crate) const DISK_FULL: &str = "the disk filled up";

/// The beginning of the reason why a trial whose leader has left its site does not count.
pub(crate) const LEADER_MOVED: &str = "the leader was in";
