//! Why a combination of an experiment's parameters gives no point.

use super::assignment::TypeError;
use super::kept::UnreadableCopy;
use super::traces::TooFewOperations;
use distkv_bench::{OfferedLoad, TraceError, WorkloadError};
use thiserror::Error;

/// A combination of parameters, or a file that it names, cannot be read.
#[derive(Debug, Error)]
pub(super) enum PointError {
    #[error("{key} = {value}: {source}")]
    Type { key: String, value: toml::Value, source: TypeError },
    /// Each value is valid by itself, but the table is not.
    #[error(transparent)]
    Parameters(serde_json::Error),
    #[error(transparent)]
    Workload(WorkloadError),
    /// The workload file lacks only its `recordcount`.
    #[error("{0}; or give --set records=N")]
    NoRecordCount(WorkloadError),
    #[error("{file}: a trial offers one rate, not {load}: set offered_ops_per_s")]
    VaryingLoad { file: String, load: OfferedLoad },
    #[error(transparent)]
    Trace(#[from] TraceError),
    #[error(transparent)]
    ShortTrace(#[from] TooFewOperations),
    #[error(transparent)]
    Copy(#[from] UnreadableCopy),
    /// The sites or their round trips are invalid, for the given reason.
    #[error("{0}")]
    Sites(String),
}
