//! The resources that a process has used: the nodes' part of a measurement.
//!
//! Real and simulated nodes count them in one place, [`crate::driver::NodeDriver::resources`].
//! Node reports, `/metrics` and trial results are written from that.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Role of a process: one of our nodes.
pub const NODE: &str = "node";
/// Counter: the time in which an index snapshot was written, or its garbage dropped.
pub const NANOS_IN_SNAPSHOTS: &str = "nanos_in_snapshots";
/// Counter: the writes that a leader answered in that time.
pub const WRITES_IN_SNAPSHOTS: &str = "writes_in_snapshots";
/// Counter: the time for which data has waited for the window of a peer, summed over all peers.
pub const WINDOW_WAIT_NANOS: &str = "window_wait_nanos";
/// Counter: the time for which operations have waited for room among a node's values in flight.
pub const IN_FLIGHT_WAIT_NANOS: &str = "in_flight_wait_nanos";
/// Counter: the time for which a sync of the log has been running.
pub const SYNC_NANOS: &str = "sync_nanos";
/// Counter: the bytes that a node has sent to other emulated sites, or received from clients there.
pub const BYTES_BETWEEN_SITES: &str = "bytes_between_sites";

/// No counter, but a level: the values of which a node may hold surplus shards.
pub const SURPLUS_VALUES: &str = "surplus_values";

/// Resources that one process used.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct NodeResources {
    /// `node`, `balancer`, `generator` or `store` (a server of another store).
    pub role: String,
    /// Id of a node, or the number of another process among those of its role.
    pub node: u32,
    /// True if the node led at the end.
    pub leader: bool,
    /// Round of the highest ballot that the node had promised by the end.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub ballot_round: u64,
    /// CPU seconds, user and system.
    pub cpu_seconds: f64,
    /// Peak resident set since the process started.
    pub peak_rss_bytes: u64,
    /// Bytes sent over the network.
    pub bytes_sent: u64,
    /// Number of datagrams sent.
    #[serde(default)]
    pub datagrams_sent: u64,
    /// Iterations of the process's loop: how often it woke to work.
    #[serde(default)]
    pub turns: u64,
    /// Bytes received from the network.
    pub bytes_received: u64,
    /// Bytes sent again, a part of `bytes_sent`.
    pub bytes_retransmitted: u64,
    /// Bytes written to disk.
    pub bytes_written: u64,
    /// Number of disk syncs.
    pub syncs: u64,
    /// Bytes at rest: shards alone.
    pub payload_bytes: u64,
    /// Bytes at rest: records with headers and digests.
    pub record_bytes: u64,
    /// Bytes at rest: space allocated on disk.
    pub allocated_bytes: u64,
    /// Other counters, by name. Times are in nanoseconds.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub counts: BTreeMap<String, u64>,
}

/// The leading node, with the round of its ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Leadership {
    /// Id of the node.
    pub node: u32,
    /// Round of the node's ballot. Another round means another election.
    pub round: u64,
}

impl NodeResources {
    /// The counter or the bytes at rest with this name, which may be that of a field.
    #[must_use]
    pub fn count(&self, name: &str) -> Option<u64> {
        let at_rest = [
            ("peak_rss_bytes", self.peak_rss_bytes),
            ("payload_bytes", self.payload_bytes),
            ("record_bytes", self.record_bytes),
            ("allocated_bytes", self.allocated_bytes),
        ];
        let mut own = self.clone();
        let mut all = own.counters().map(|(name, count)| (name, *count)).chain(at_rest);
        all.find_map(|(known, count)| (known == name).then_some(count))
    }

    /// The resources used between two moments, sorted by role and number. Bytes at rest are those
    /// of the later moment.
    #[must_use]
    pub fn between(before: &[Self], mut after: Vec<Self>) -> Vec<Self> {
        let key = |used: &Self| (used.role.clone(), used.node);
        after.sort_by_key(key);
        for used in &mut after {
            let before = before.iter().find(|before| key(before) == key(used));
            // A process that has restarted counts from its start.
            if let Some(before) = before.filter(|before| before.turns <= used.turns) {
                used.cpu_seconds = (used.cpu_seconds - before.cpu_seconds).max(0.0);
                // The surplus is a level, and no sum.
                for (name, count) in used.counters().filter(|(name, _)| *name != SURPLUS_VALUES) {
                    *count = count.saturating_sub(before.count(name).unwrap_or(0));
                }
            }
        }
        after
    }

    /// All counts that rise from the start of the process, with their names.
    fn counters(&mut self) -> impl Iterator<Item = (&str, &mut u64)> {
        let fields = [
            ("bytes_sent", &mut self.bytes_sent),
            ("datagrams_sent", &mut self.datagrams_sent),
            ("turns", &mut self.turns),
            ("bytes_received", &mut self.bytes_received),
            ("bytes_retransmitted", &mut self.bytes_retransmitted),
            ("bytes_written", &mut self.bytes_written),
            ("syncs", &mut self.syncs),
        ];
        self.counts.iter_mut().map(|(name, count)| (name.as_str(), count)).chain(fields)
    }
}

impl Leadership {
    /// The leader by the newest ballot, if any node leads.
    #[must_use]
    pub fn among(nodes: &[NodeResources]) -> Option<Self> {
        let newest =
            nodes.iter().filter(|node| node.leader).max_by_key(|node| node.ballot_round)?;
        Some(Self { node: newest.node, round: newest.ballot_round })
    }
}

/// Lets serde leave out zero counts, so that files without such a count keep their older form.
#[must_use]
pub const fn is_zero(count: &u64) -> bool {
    *count == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(node: u32, count: u64) -> NodeResources {
        NodeResources {
            node,
            turns: count,
            syncs: count,
            payload_bytes: count,
            counts: [("campaigns".to_owned(), count)].into(),
            ..NodeResources::default()
        }
    }

    #[test]
    fn counters_are_subtracted_but_not_bytes_at_rest_nor_those_of_a_restarted_process() {
        let used = NodeResources::between(&[node(0, 3), node(1, 9)], vec![node(1, 4), node(0, 10)]);
        let counts = |used: &NodeResources| {
            ["syncs", "campaigns", "payload_bytes", "unknown"].map(|name| used.count(name))
        };
        assert_eq!(counts(&used[0]), [Some(7), Some(7), Some(10), None]);
        assert_eq!(counts(&used[1]), [Some(4), Some(4), Some(4), None]);
    }
}
