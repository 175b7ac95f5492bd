//! Keeps released names and types working, by aliases and conversions to the present ones.
//!
//! The items are grouped by the module that exports them.

use crate::node::NodeReport;
use distkv_core::kv::Role;
use distkv_core::resources::{NODE, NodeResources};

pub mod node {
    pub use distkv_core::storage::LogUsage as LogReport;
}

impl NodeReport {
    /// The resources in a report of version 0.1.0, which has only the single fields.
    pub(crate) fn resources_of_fields(&self) -> NodeResources {
        NodeResources {
            role: NODE.to_owned(),
            node: u32::from(self.status.node),
            leader: self.status.role == Role::Leader,
            ballot_round: self.status.ballot.round,
            cpu_seconds: self.cpu_seconds,
            peak_rss_bytes: self.peak_rss_bytes,
            bytes_sent: self.bytes_sent,
            datagrams_sent: self.datagrams_sent,
            turns: self.turns,
            bytes_received: self.bytes_received,
            bytes_retransmitted: self.bytes_retransmitted,
            bytes_written: self.log.bytes_written,
            syncs: self.log.syncs,
            payload_bytes: self.log.payload_bytes,
            record_bytes: self.log.record_bytes,
            allocated_bytes: self.log.allocated_bytes,
            counts: std::collections::BTreeMap::new(),
        }
    }
}
