//! The results of the log: [`Recovered`] at the start, and [`StoredValue`] for a read.

use crate::types::{Ballot, Bytes, NodeId, Shard, ShardSet, Slot, ValueMeta};
use std::collections::BTreeMap;

/// Everything that a node's log holds at the start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// Number of starts of this data directory, this one included.
    pub boot: u64,
    /// Random name given to the data directory at its creation (rule 12).
    pub incarnation: u64,
    /// The highest promised ballot.
    pub promised: Ballot,
    /// Every slot up to this one is chosen, and its chosen value is stored here or covered by
    /// `index`.
    pub chosen: Slot,
    /// Up to this slot, records may be gone, and older ones of other values may remain.
    pub floor: Slot,
    /// The latest index snapshot, if it is complete and not below `floor`. If there is a floor but
    /// no snapshot, the node has lost its state, but not its promises or its accepted slots above
    /// the floor.
    pub index: Option<IndexSnapshot>,
    /// The latest value per slot, slots ascending.
    pub entries: Vec<RecoveredEntry>,
    /// What [`Log::open_brief`](super::Log::open_brief) leaves out of `entries`: the first slots,
    /// ascending, none of them above `floor`.
    pub settled: Vec<SettledEntry>,
    /// Slots with a damaged record: "accepted, faulty" (rule 13).
    pub faulty: Vec<Slot>,
    /// True if damaged records have unknown slots that nothing bounds: every slot above `chosen` is
    /// then faulty.
    pub unknown_damage: bool,
    /// The bounds of that damage, if known.
    pub doubt: Option<DoubtBounds>,
    /// The incarnation of each peer at the first contact.
    pub peers: BTreeMap<NodeId, u64>,
}

/// The bounds of a doubt in all open slots, from the start that found the damage. Later starts do not
/// change them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DoubtBounds {
    /// The highest slot that was accepted or known to be chosen when the damage was found. A lost
    /// record was of a slot not far above it.
    pub near: Slot,
    /// No lost record was accepted in a later round.
    pub round: u64,
}

/// An index snapshot, as it was given to the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexSnapshot {
    /// The last slot that it covers.
    pub slot: Slot,
    /// All parts, one after the other.
    pub bytes: Bytes,
}

/// A recovered slot, without the bytes of its shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveredEntry {
    /// The ballot at which the value was accepted.
    pub ballot: Ballot,
    /// The accepted value, without its payload.
    pub meta: ValueMeta,
    /// The recorded shards. Their bytes are verified when they are read.
    pub shards: ShardSet,
}

/// What a node needs of a recovered slot that it will not apply again: enough to compare it with an
/// index snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SettledEntry {
    /// The slot of the value.
    pub slot: Slot,
    /// The length of its payload.
    pub payload_bytes: u32,
    /// Its [`ValueMeta::fingerprint`].
    pub fingerprint: u32,
}

impl From<&RecoveredEntry> for SettledEntry {
    fn from(RecoveredEntry { meta, .. }: &RecoveredEntry) -> Self {
        Self {
            slot: meta.slot(),
            payload_bytes: meta.payload_bytes,
            fingerprint: meta.fingerprint(),
        }
    }
}

/// A slot's value, read from the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredValue {
    /// The ballot at which the value was accepted.
    pub ballot: Ballot,
    /// The accepted value, without its payload.
    pub meta: ValueMeta,
    /// Shards with correct digests, indexes ascending.
    pub shards: Vec<Shard>,
    /// Recorded shards whose bytes are damaged or gone.
    pub damaged: ShardSet,
}
