//! One line of a history file: an operation as its client saw it (`docs/history.md`).
//!
//! Unknown fields are ignored when a line is read, so that other programs may add their own.

use crate::types::ReadMode;
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// An error in a line of a history file.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum LineError {
    #[error("an operation '{op}' with outcome '{outcome}' needs the field '{field}'")]
    Missing { op: LineOp, outcome: LineOutcome, field: &'static str },
    #[error("return_ns = {returned} is before invoke_ns = {invoked}")]
    Backwards { invoked: u64, returned: u64 },
    #[error("the rows of a scan from '{start}' must ascend from there, and '{key}' does not")]
    Rows { start: String, key: String },
    #[error(
        "an acknowledged write has its slot as its version, but slot = {slot}, version = {version}"
    )]
    Slot { slot: u64, version: u64 },
}

/// The kind of operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LineOp {
    /// Reads a key.
    Get,
    /// Writes a key.
    Put,
    /// Removes a key.
    Delete,
    /// Writes a key if it has the expected version (compare-and-set).
    Cas,
    /// Reads rows in key order from a start key. A scan is checked only if its rows are recorded.
    Scan,
}

/// The outcome of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LineOutcome {
    /// The operation succeeded.
    Ok,
    /// The operation had no effect.
    Fail,
    /// No response arrived. The operation may have taken effect, or may still do so.
    Unknown,
}

/// One row of a scan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineRow {
    /// The key of the row.
    pub key: String,
    /// The slot that wrote the value.
    pub version: u64,
    /// Digest of the value.
    pub value_digest: String,
}

/// One line of a history file: an operation as observed by its client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// The client id, which is local to the file.
    pub client: u64,
    /// The kind of operation.
    pub op: LineOp,
    /// The key, or the start key of a scan.
    pub key: String,
    /// The rows that a scan returned, in key order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows: Option<Vec<LineRow>>,
    /// The digest of the value that was written or read, or null if there is no value. Two digests
    /// must be equal exactly if their values are equal.
    #[serde(default)]
    pub value_digest: Option<String>,
    /// The version. For a read, this is the slot that wrote the value. For an acknowledged write,
    /// it is the write's own slot. For a failed compare-and-set, it is the key's actual version, or
    /// 0 if the key was absent.
    #[serde(default)]
    pub version: Option<u64>,
    /// The version that a compare-and-set expected, or 0 if it expected the key to be absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<u64>,
    /// The slot at which the request was served.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slot: Option<u64>,
    /// The consistency level that a read requested.
    #[serde(default, skip_serializing_if = "is_default")]
    pub mode: ReadMode,
    /// The time of the request in nanoseconds.
    pub invoke_ns: u64,
    /// The time of the response in nanoseconds, or null if no response arrived.
    pub return_ns: Option<u64>,
    /// The outcome of the operation.
    pub outcome: LineOutcome,
}

impl Line {
    /// The line as a store without versions would give it, where a compare-and-set is a put.
    pub(super) fn without_versions(&self) -> Self {
        let op = if self.op == LineOp::Cas { LineOp::Put } else { self.op };
        // A delete without a version has found no key.
        let version = self.version.filter(|_| op == LineOp::Delete).map(|_| 0);
        let mut line = Self { op, version, slot: None, expected: None, ..self.clone() };
        line.rows.iter_mut().flatten().for_each(|row| row.version = 0);
        line
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks for a reference")]
fn is_default(mode: &ReadMode) -> bool {
    *mode == ReadMode::default()
}

impl std::fmt::Display for LineOp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Get => "get",
            Self::Put => "put",
            Self::Delete => "delete",
            Self::Cas => "cas",
            Self::Scan => "scan",
        })
    }
}

impl std::fmt::Display for LineOutcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Unknown => "unknown",
        })
    }
}
