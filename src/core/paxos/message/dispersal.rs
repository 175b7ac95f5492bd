//! The messages about puts that a follower disperses, and their encoding (rule 28).
//!
//! Until the leader has given such a value a slot, its id has the slot 0 and the ballot of that leader.

use super::{ShardedValue, invalid, read_flag};
use crate::types::{
    Ballot, DecodeError, NodeSet, Reader, ShardSet, ValueId, ValueMeta, Writer, pack, unpack,
};
use std::net::SocketAddr;

/// Names a client's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RequestId {
    pub(crate) session: u64,
    pub(crate) sequence: u64,
}

/// Names one coding of one request. A request that is sent again may be coded anew, by any node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DispersalId {
    pub(crate) request: RequestId,
    /// The entry node, and a number that it gives only once.
    pub(crate) entry: u8,
    pub(crate) number: u64,
}

/// What a leader knows that its policy needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Advice {
    /// The nodes that can accept a value now.
    pub(crate) able: NodeSet,
    /// The shards that the policy would send each of them.
    pub(crate) c: u8,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DispersalMessage {
    /// Gives a member its shards. The leader also learns which advice was followed. Only the
    /// first message to a member names the client. It has the home shard, and offers the put.
    Disperse { value: ShardedValue, advice: Advice, client: Option<SocketAddr> },
    /// Tells the leader of `ballot` which shards the sender has in its memory.
    Buffered { ballot: Ballot, shards: ShardSet },
    /// Corrects the entry node's picture of the cluster.
    Advise { ballot: Ballot, advice: Advice },
    /// Asks the leader to decline the put, unless enough members have buffered it by now.
    Overdue,
    /// Tells the entry node that the leader will never propose this dispersal.
    Declined,
    /// An Accept without shards. `is_counted` if the leader relies on the receiver to have its own.
    AcceptBuffered { meta: ValueMeta, is_counted: bool },
    /// Answers such an Accept, if the leader has relied on the sender in vain.
    Lacking { value: ValueId },
    /// Asks for the shards that the receiver has buffered, or with `is_all` for as many as rebuild
    /// the value.
    Recall { value: ValueId, is_all: bool },
    /// Answers a `Recall`; without shards if the sender has none.
    Recalled { value: ValueId, shards: Option<ShardedValue> },
}

impl DispersalMessage {
    pub(crate) fn write(&self, id: DispersalId, to: &mut Writer) {
        to.u64(id.request.session);
        to.u64(id.request.sequence);
        to.u64(id.number);
        to.u8(id.entry);
        match self {
            Self::Disperse { value, advice, client } => {
                to.u8(0);
                advice.write(to);
                to.small(&pack(client));
                value.write(to);
            }
            Self::Buffered { ballot, shards } => {
                to.u8(1);
                ballot.write(to);
                to.u64(shards.0);
            }
            Self::Advise { ballot, advice } => {
                to.u8(2);
                ballot.write(to);
                advice.write(to);
            }
            Self::Overdue => to.u8(3),
            Self::Declined => to.u8(4),
            Self::AcceptBuffered { meta, is_counted } => {
                to.u8(5);
                meta.write(to);
                to.u8(u8::from(*is_counted));
            }
            Self::Lacking { value } => {
                to.u8(6);
                value.write(to);
            }
            Self::Recall { value, is_all } => {
                to.u8(7);
                value.write(to);
                to.u8(u8::from(*is_all));
            }
            Self::Recalled { value, shards } => {
                to.u8(8);
                value.write(to);
                to.u8(u8::from(shards.is_some()));
                shards.iter().for_each(|shards| shards.write(to));
            }
        }
    }

    pub(crate) fn read(from: &mut Reader) -> Result<(DispersalId, Self), DecodeError> {
        let id = DispersalId {
            request: RequestId { session: from.u64("session")?, sequence: from.u64("sequence")? },
            number: from.u64("number")?,
            entry: from.u8("entry")?,
        };
        if id.entry >= crate::types::NODES_MAX {
            return Err(invalid("entry", id.entry));
        }
        let message = match from.u8("message")? {
            0 => Self::Disperse {
                advice: Advice::read(from)?,
                client: unpack(&from.bytes("client")?, "client")?,
                value: ShardedValue::read(from)?,
            },
            1 => Self::Buffered {
                ballot: Ballot::read(from)?,
                shards: ShardSet(from.u64("shards")?),
            },
            2 => Self::Advise { ballot: Ballot::read(from)?, advice: Advice::read(from)? },
            3 => Self::Overdue,
            4 => Self::Declined,
            5 => Self::AcceptBuffered {
                meta: ValueMeta::read(from)?,
                is_counted: read_flag(from, "is_counted")?,
            },
            6 => Self::Lacking { value: ValueId::read(from)? },
            7 => Self::Recall { value: ValueId::read(from)?, is_all: read_flag(from, "is_all")? },
            8 => Self::Recalled {
                value: ValueId::read(from)?,
                shards: read_flag(from, "shards")?.then(|| ShardedValue::read(from)).transpose()?,
            },
            other => return Err(invalid("message", other)),
        };
        Ok((id, message))
    }
}

impl Advice {
    /// What an entry node assumes until it is advised.
    pub(crate) const NONE: Self = Self { able: NodeSet::ALL, c: 1 };

    fn write(self, to: &mut Writer) {
        to.u64(self.able.0);
        to.u8(self.c);
    }

    fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        Ok(Self { able: NodeSet(from.u64("able")?), c: from.u8("c")? })
    }
}
