//! The status that a node reports.

use crate::types::{Ballot, Slot};
use serde::{Deserialize, Serialize};
use std::borrow::Borrow;
use std::net::SocketAddr;

/// The role of a node in Paxos.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The node follows a leader or is waiting for a leader to be elected.
    Follower,
    /// The node is running for election and collecting promises.
    Candidate,
    /// The node is the leader and proposes values.
    Leader,
}

/// The status of a node, as shown by `distkv status`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct NodeStatus {
    pub node: u8,
    pub role: Role,
    pub leader: Option<u8>,
    pub ballot: Ballot,
    /// The slot up to which all slots are known to be chosen.
    pub chosen: Slot,
    /// The last applied slot.
    pub applied: Slot,
    /// The last slot with an accepted value.
    pub last: Slot,
    pub keys: u64,
    pub sessions: u64,
    /// Total size of all keys and current values in bytes.
    pub live_bytes: u64,
    /// Number of times that a node has started with this data directory, including the current
    /// start.
    pub boot: u64,
    /// The leader's view of its peers.
    pub peers: Vec<PeerStatus>,
    /// Number of values reconstructed since startup, for reads or to catch up.
    pub rebuilt_count: u64,
    /// Number of invalid datagrams received since startup.
    pub garbage_count: u64,
    /// Number of elections that this node has won since startup.
    pub elections_won: u64,
    /// Number of elections that this node has started since startup. A count far above
    /// `elections_won` indicates competing candidates.
    pub campaigns: u64,
    /// Whether the free disk space is below the reserve.
    pub disk_full: bool,
    /// The current configuration epoch.
    pub epoch: u64,
    pub policy: String,
    /// The erasure code of the current epoch.
    pub code: String,
    /// The size in bytes below which the `hybrid` policy replicates a value in full.
    pub hybrid_bytes: u32,
    /// The current members, ordered by the index of their home shard.
    pub members: Vec<MemberStatus>,
    pub change: Option<ChangeStatus>,
    /// Whether every prepare quorum contains a node that has durably stored the current membership.
    /// Only the leader reports this.
    pub settled: bool,
    /// The membership state of the node.
    pub standing: Standing,
    /// The nodes that reject this node because its id belongs to a different data directory.
    pub refused_by: Vec<u8>,
    /// The status of index snapshots, shard repair and scrubbing.
    pub storage: StorageStatus,
    /// The encryption counters, or `None` if the cluster has no keys.
    #[serde(default, with = "last_or_nothing")]
    pub seal: Option<SealStatus>,
    /// The slots in which storage corruption has made the node's promises unreliable. In the packed
    /// encoding, this field requires `seal` to be present.
    #[serde(default, with = "last_or_nothing")]
    pub doubt: Option<Doubt>,
}

impl NodeStatus {
    /// Returns the status of the current leader.
    ///
    /// If several nodes report that they are the leader, the node with the highest ballot is
    /// selected. The others are partitioned or paused, and have not yet learnt of their successor.
    pub fn of_leader<S: Borrow<Self>>(statuses: impl IntoIterator<Item = S>) -> Option<S> {
        let leaders = statuses.into_iter().filter(|status| status.borrow().role == Role::Leader);
        leaders.max_by_key(|status| status.borrow().ballot)
    }
}

/// The undecided slots in which a node's promises do not count until its corrupted records are
/// repaired (rule 13).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Doubt {
    /// The number of affected slots.
    Slots(u64),
    /// All undecided slots.
    Every,
}

/// Encodes the last fields of a packed status. If they are `None` they take no byte, so that
/// programs which do not know them can read the status.
mod last_or_nothing {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<T, S>(field: &Option<T>, to: S) -> Result<S::Ok, S::Error>
    where
        T: Serialize,
        S: Serializer,
    {
        if field.is_none() && !to.is_human_readable() {
            return to.serialize_unit();
        }
        field.serialize(to)
    }

    pub fn deserialize<'a, T, D>(from: D) -> Result<Option<T>, D::Error>
    where
        T: Deserialize<'a>,
        D: Deserializer<'a>,
    {
        let is_text = from.is_human_readable();
        let field = Option::deserialize(from);
        if is_text { field } else { Ok(field.unwrap_or_default()) }
    }
}

/// The encryption counters of a node since startup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealStatus {
    /// Number of encrypted sessions established with nodes and clients.
    pub sessions: u64,
    /// Number of datagrams that arrived unencrypted.
    pub unsealed: u64,
    /// Number of handshakes with a different key, cluster or version.
    pub other_key: u64,
    /// Number of datagrams that failed authentication, belonged to an unknown session or were
    /// corrupted.
    pub forged: u64,
    /// Number of datagrams that had already been received.
    pub replayed: u64,
    /// Number of datagrams that were encrypted with a valid key but intended for a different
    /// address.
    pub misdirected: u64,
    /// Number of messages that only members may send but that were encrypted with the client key.
    pub not_member: u64,
}

/// A member or a learner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberStatus {
    /// Id of the node.
    pub node: u8,
    /// The address on which the node listens.
    pub address: SocketAddr,
}

/// A membership change in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeStatus {
    /// The learner that is joining, if any.
    pub joins: Option<MemberStatus>,
    /// The id of the member that is leaving, if any.
    pub leaves: Option<u8>,
    /// The erasure code for new values after the change.
    pub code: String,
}

/// The membership state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    /// The node is a voting member.
    Member,
    /// The node is a learner, and will become a member once it has caught up.
    Newcomer,
    /// The log does not list the node yet.
    Unknown,
    /// The node has left, or its addition was cancelled. Its id can never be used again.
    Removed,
}

/// The status of a node's index snapshots and shards.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StorageStatus {
    /// The slot of the latest durable index snapshot, or zero if there is none.
    pub snapshot: Slot,
    /// The slot up to which the log may discard entries.
    pub floor: Slot,
    /// Number of slots discarded since startup.
    pub reclaimed_count: u64,
    /// Number of index snapshots installed from peers since startup.
    pub restored_count: u64,
    /// The progress of fetching an index snapshot, as the number of parts received and the total
    /// number of parts (0 if not yet known).
    pub restoring: Option<(u32, u32)>,
    /// The progress of restoring shards after installing a peer's index snapshot, as the number of
    /// keys visited and the total number of keys.
    pub repairing: Option<(u64, u64)>,
    /// Number of complete scrub passes over all keys since startup.
    pub scrub_passes: u64,
    /// Number of values whose shards were read and verified since startup.
    pub scrubbed_count: u64,
    /// Number of values whose missing shards were restored since startup.
    pub repaired_count: u64,
    /// Number of values whose shards the last pass could not restore, because too few nodes held
    /// shards or responded.
    pub unrebuilt_count: u64,
    /// The first few keys of those values, with non-printable bytes escaped.
    pub unrebuilt_keys: Vec<String>,
}

/// A leader's view of one peer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PeerStatus {
    /// Id of the peer.
    pub node: u8,
    /// Whether the leader has heard from the peer within the failure timeout.
    pub alive: bool,
    /// The last slot that the peer reported as applied.
    pub applied: Slot,
    /// The slot up to which the peer reported its shards as durable. Peers report this only during
    /// a membership change.
    pub durable: Slot,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{pack, unpack};

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Last {
        before: u8,
        #[serde(default, with = "last_or_nothing")]
        seal: Option<SealStatus>,
        #[serde(default, with = "last_or_nothing")]
        doubt: Option<Doubt>,
    }

    #[test]
    fn a_status_with_nothing_to_say_takes_no_byte_for_it() {
        assert_eq!(pack(&Last { before: 7, seal: None, doubt: None }), [7]);
        let seal = Some(SealStatus { forged: 300, ..SealStatus::default() });
        for (seal, doubt) in [(None, None), (seal, None), (seal, Some(Doubt::Slots(3)))] {
            let last = Last { before: 7, seal, doubt };
            assert_eq!(unpack::<Last>(&pack(&last), "last").as_ref(), Ok(&last));
        }
    }
}
