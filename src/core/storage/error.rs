//! Errors of opening and using a log, each with what to do about it.

use super::disk::{DiskError, REPLACE};
use crate::types::{NodeId, Slot};
use thiserror::Error;

/// An error that prevents a node from using a data directory.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum OpenError {
    #[error("cannot open the log: {0}")]
    Disk(#[from] DiskError),
    #[error("cannot open the log: {0}")]
    Options(String),
    #[error(
        "{file} belongs to node {found}, but this is node {expected}: give each node its own data \
         directory"
    )]
    OtherNode { file: &'static str, found: NodeId, expected: NodeId },
    #[error(
        "{file} belongs to cluster {found}, but this is cluster {expected}: correct `cluster` in \
         the cluster file or use another data directory"
    )]
    OtherCluster { file: &'static str, found: u64, expected: u64 },
    #[error(
        "{file} has format version {found}, this binary reads version {expected}: start the binary \
         that wrote it, and migrate the data with its 'distkv export' and this one's 'distkv \
         import'; or {REPLACE}"
    )]
    OtherVersion { file: &'static str, found: u32, expected: u32 },
    #[error("{file} and its copy are truncated ({bytes} bytes): {REPLACE}")]
    IdentityTruncated { file: &'static str, bytes: u64 },
    #[error("{file} and its copy are damaged or were not written by DistKV: {REPLACE}")]
    IdentityDamaged { file: &'static str },
    #[error("{file} is missing, but {segments} log segments exist: {REPLACE}")]
    IdentityMissing { file: &'static str, segments: usize },
    #[error("{file} exists, but all log segments are missing: {REPLACE}")]
    LogMissing { file: &'static str },
    /// The machine has rebooted since data was written without syncing, so the data may be lost
    /// (rule 12).
    #[error(
        "the machine has restarted without a clean stop of this node, which ran with durability \
         `os`, so promises may be lost: {REPLACE}; if \
         this happened to several nodes, run 'distkv salvage' first"
    )]
    UnsyncedLost,
    #[error("cannot open the log: {0}")]
    Log(#[from] LogError),
}

/// An error in a log operation.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum LogError {
    /// The disk failed. The operation is not retried, and the node must stop. A restart recovers
    /// all durable data.
    #[error("the log has stopped: {0}")]
    Disk(#[from] DiskError),
    #[error("the log has stopped after an earlier write or sync failed: restart the node")]
    Poisoned,
    /// A record exceeds the maximum size. Nothing was appended.
    #[error(
        "the record of {slot} is {bytes} bytes, above storage.record_bytes_max {max}: raise it or \
         lower limits.value_bytes"
    )]
    RecordTooLong { slot: Slot, bytes: u64, max: u32 },
    /// The memory limit of durability mode `memory` has been reached. Nothing was appended.
    #[error(
        "{bytes} bytes of payload are above storage.memory_bytes_max {max}: raise it or use \
         durability `sync`"
    )]
    MemoryFull { bytes: u64, max: u64 },
}
