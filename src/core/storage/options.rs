//! The settings of a log: sizes, durability and owner.

use crate::types::{Durability, NodeId};
use serde::{Deserialize, Serialize};

/// The settings of a log.
///
/// The sizes come from the `[storage]` table of the cluster file. The caller sets the cluster, the
/// node and the durability mode.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogOptions {
    /// The cluster that the data belongs to.
    #[serde(skip)]
    pub cluster: u64,
    /// The node that the data belongs to.
    #[serde(skip, default = "no_node")]
    pub node: NodeId,
    /// The durability mode, which determines when an appended record counts as durable.
    #[serde(skip)]
    pub durability: Durability,
    /// Maximum size of a segment file, from 64 KiB to 1 GiB. Segments grow with the log up to this
    /// size. A larger record gets a segment of its own.
    pub segment_bytes: u32,
    /// Maximum size of a record, which holds all shards that are appended together for one slot.
    pub record_bytes_max: u32,
    /// Size of the buffer that batches appended records into one write call.
    pub write_buffer_bytes: usize,
    /// Size of each read during recovery.
    pub scan_bytes: usize,
    /// The compaction threshold, from 1.2 to 100. Compaction starts when the log exceeds this
    /// multiple of the size of its live records by more than one segment.
    pub space_multiple: f64,
    /// Maximum payload bytes stored with durability `memory`.
    pub memory_bytes_max: u64,
}

impl Default for LogOptions {
    fn default() -> Self {
        Self {
            cluster: 1,
            node: no_node(),
            durability: Durability::default(),
            segment_bytes: 64 << 20,
            record_bytes_max: 128 << 20,
            write_buffer_bytes: 1 << 20,
            scan_bytes: 1 << 20,
            space_multiple: 1.4,
            memory_bytes_max: 4 << 30,
        }
    }
}

impl LogOptions {
    /// Validates the settings. Returns a message that names the first invalid setting and its valid
    /// range, or `None` if all are valid.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        if !(SEGMENT_BYTES_MIN..=SEGMENT_BYTES_MAX).contains(&self.segment_bytes) {
            return Some(format!(
                "storage.segment_bytes {} must be {SEGMENT_BYTES_MIN} to {SEGMENT_BYTES_MAX}",
                self.segment_bytes
            ));
        }
        if self.record_bytes_max < 4096 || self.record_bytes_max > SEGMENT_BYTES_MAX {
            return Some(format!(
                "storage.record_bytes_max {} must be 4096 to {SEGMENT_BYTES_MAX}",
                self.record_bytes_max
            ));
        }
        if self.scan_bytes < 4096 || self.write_buffer_bytes == 0 {
            return Some(
                "storage.scan_bytes must be at least 4096 and storage.write_buffer_bytes above 0"
                    .to_owned(),
            );
        }
        if !(1.2..=100.0).contains(&self.space_multiple) {
            return Some(format!(
                "storage.space_multiple {} must be 1.2 to 100",
                self.space_multiple
            ));
        }
        None
    }
}

const fn no_node() -> NodeId {
    NodeId(0)
}

pub(super) const SEGMENT_BYTES_MIN: u32 = 64 << 10;
const SEGMENT_BYTES_MAX: u32 = 1 << 30;
