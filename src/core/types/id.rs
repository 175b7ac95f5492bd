//! Ids: nodes, ballots, slots, value ids and configuration epochs.

use super::{DecodeError, NODES_MAX, Reader, Writer};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The id of a node, which is less than [`NODES_MAX`]. The node's position in the member list
/// determines its home shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u8);

/// A Paxos ballot (round, node), which identifies one term of leadership. Ballots are totally
/// ordered.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Ballot {
    /// The round, which increases with every election attempt.
    pub round: u64,
    /// The id of the candidate, which distinguishes ballots of the same round.
    pub node: u8,
}

impl Ballot {
    /// A ballot that is lower than every ballot that a candidate uses.
    pub const ZERO: Self = Self { round: 0, node: 0 };

    /// Returns the candidate that owns this ballot.
    pub const fn owner(self) -> NodeId {
        NodeId(self.node)
    }

    /// Appends the encoded ballot to `to`. Messages and log records use the same encoding.
    pub fn write(self, to: &mut Writer) {
        to.u64(self.round);
        to.u8(self.node);
    }

    /// Decodes the output of [`Self::write`].
    ///
    /// # Errors
    /// [`DecodeError`] when the input is truncated or the node is [`NODES_MAX`] or more.
    pub fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        let round = from.counter("ballot round")?;
        let node = from.u8("ballot node")?;
        if node >= NODES_MAX || round == u64::MAX {
            return Err(DecodeError::Invalid { field: "ballot", value: u64::from(node) });
        }
        Ok(Self { round, node })
    }

    /// Returns the ballot of `node` in the next round.
    #[must_use]
    pub const fn next_for(self, node: NodeId) -> Self {
        Self { round: self.round + 1, node: node.0 }
    }
}

/// A position in the log, counted from 1. Slot 0 precedes the first entry.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Slot(pub u64);

impl Slot {
    /// The position before the first log entry.
    pub const ZERO: Self = Self(0);

    /// Returns the next slot.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

/// The identity of a proposed value. It never changes, even if a later leader proposes the value
/// again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ValueId {
    /// The ballot in which the value was first proposed.
    pub origin: Ballot,
    /// The slot for which the value was proposed.
    pub slot: Slot,
}

/// The number of a configuration epoch. The policy, code, prepare quorum and membership are fixed
/// within an epoch (rule 11).
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Epoch(pub u64);

impl ValueId {
    /// Appends the encoded id to `to`. Messages and log records use the same encoding.
    pub fn write(self, to: &mut Writer) {
        self.origin.write(to);
        to.u64(self.slot.0);
    }

    /// Decodes the output of [`Self::write`].
    pub fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        Ok(Self { origin: Ballot::read(from)?, slot: Slot(from.counter("slot")?) })
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.n{}", self.round, self.node)
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s{}", self.0)
    }
}

impl fmt::Display for ValueId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.slot, self.origin)
    }
}
