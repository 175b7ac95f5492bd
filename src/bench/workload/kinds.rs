//! The phases of a run, and the kinds of operation that are measured.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The kind of operation or sub-operation to which a latency belongs. Sub-operations are reported
/// in addition to the complete operation, never in place of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING-KEBAB-CASE")]
#[expect(missing_docs, reason = "named as YCSB names them, parts after their whole")]
pub enum OperationKind {
    Read,
    Update,
    Insert,
    Scan,
    ReadModifyWrite,
    UpdateRead,
    UpdatePut,
    ReadModifyWriteRead,
    ReadModifyWritePut,
}

impl OperationKind {
    /// All kinds, in the order in which they are printed.
    pub const ALL: [Self; 9] = [
        Self::Read,
        Self::Update,
        Self::Insert,
        Self::Scan,
        Self::ReadModifyWrite,
        Self::UpdateRead,
        Self::UpdatePut,
        Self::ReadModifyWriteRead,
        Self::ReadModifyWritePut,
    ];

    /// Returns true for a sub-operation.
    pub fn is_part(self) -> bool {
        self > Self::ReadModifyWrite
    }
}

impl fmt::Display for OperationKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Read => "READ",
            Self::Update => "UPDATE",
            Self::Insert => "INSERT",
            Self::Scan => "SCAN",
            Self::ReadModifyWrite => "READ-MODIFY-WRITE",
            Self::UpdateRead => "UPDATE-READ",
            Self::UpdatePut => "UPDATE-PUT",
            Self::ReadModifyWriteRead => "READ-MODIFY-WRITE-READ",
            Self::ReadModifyWritePut => "READ-MODIFY-WRITE-PUT",
        })
    }
}

/// The phase of a benchmark.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    /// The load phase, which inserts `insertcount` records.
    Load,
    /// The run phase, which executes the operation mix.
    #[default]
    Run,
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Load => "load",
            Self::Run => "run",
        })
    }
}
