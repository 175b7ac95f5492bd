//! The messages between nodes, and their encoding.
//!
//! A message starts with [`Envelope::KIND`], the sender and its incarnation. Messages about shards
//! name value ids, codes and digests (rule 10). A decoded shard is a slice of the received bytes;
//! the receiver verifies its digest before it uses the shard.

mod dispersal;
mod parts;
#[cfg(test)]
mod tests;

pub(crate) use dispersal::{Advice, DispersalId, DispersalMessage, RequestId};

use crate::config::Configuration;
use crate::types::{
    Ballot, Bytes, DecodeError, Epoch, NODES_MAX, NodeId, Reader, Shard, ShardSet, Slot, ValueId,
    ValueMeta, Writer,
};

/// A message with its sender.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// The id of the sender.
    pub from: NodeId,
    /// The sender's data directory (rule 12).
    pub incarnation: u64,
    /// The message itself.
    pub message: Message,
}

/// A message from one node to another.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// Asks whether the receiver would promise this ballot. It changes nothing at the receiver. The
    /// number tells the answers from those to earlier questions.
    PreVote { ballot: Ballot, number: u64 },
    /// Answers a `PreVote`.
    PreVoteReply {
        ballot: Ballot,
        number: u64,
        /// True if the sender would promise the ballot.
        is_granted: bool,
        /// The highest ballot that the sender has promised.
        promised: Ballot,
    },
    /// Asks for promises: phase 1 for all open slots.
    Prepare {
        ballot: Ballot,
        /// The number of the attempt, which tells the pages of repeated answers apart.
        attempt: u64,
        /// The ballot whose leader has released its lease for this candidate; zero for none.
        released: Ballot,
    },
    /// One page of the answer to a `Prepare`.
    Promise(Promise),
    /// Proposes values: phase 2 for some slots.
    Accept {
        ballot: Ballot,
        /// The last slot up to which all slots are chosen. It covers what the receiver accepted at
        /// `ballot` (rule 10).
        commit: Slot,
        /// The values with the receiver's shards.
        entries: Vec<ShardedValue>,
    },
    /// Acknowledges shards that are durable at the sender.
    Accepted {
        ballot: Ballot,
        /// The last slot that the sender has applied. All slots up to it are chosen.
        applied: Slot,
        /// The acknowledged values, with the shards that the sender holds.
        acks: Vec<Ack>,
    },
    /// Refuses a message, because the sender has promised a higher ballot.
    Nack { promised: Ballot },
    /// Tells the receiver that the leader is alive.
    Heartbeat {
        ballot: Ballot,
        /// The number of the heartbeat, which rises by one each time.
        sequence: u64,
        /// The leader's commit, as in `Accept`.
        commit: Slot,
    },
    /// Hands over the leadership of this ballot. The sender has given up its lead and its lease,
    /// and the receiver campaigns at once.
    TakeOver { ballot: Ballot },
    /// Answers a heartbeat. The sender has promised nothing above `ballot`, and is bound to that
    /// leader for one lease.
    HeartbeatReply {
        ballot: Ballot,
        sequence: u64,
        /// The last slot that the sender has applied.
        applied: Slot,
        /// The last slot up to which the sender durably holds its shards, and knows that it does.
        durable: Slot,
        /// True if the sender's disk is nearly full.
        is_low: bool,
    },
    /// Asks for the receiver's shards of these slots, if it has applied them.
    Fetch { wants: Vec<Want> },
    /// Answers a `Fetch` with chosen values.
    Shards {
        /// The last slot that the sender has applied.
        applied: Slot,
        /// Up to this slot the sender's log may have dropped superseded values. A node that misses
        /// one of these slots needs an index snapshot.
        floor: Slot,
        /// The requested slots that the sender cannot answer for.
        missing: Vec<Slot>,
        /// The other requested slots, without shards where the receiver holds the value already.
        entries: Vec<ShardedValue>,
    },
    /// Asks who the members are, and says what the sender knows and has applied. A node sends it,
    /// for example, when it hears no leader.
    Probe { epoch: Epoch, applied: Slot },
    /// Tells a node that is behind, or has left, who the members are.
    Members {
        /// The last slot that the sender has applied. All slots up to it are chosen.
        applied: Slot,
        /// The configuration in force after `applied`.
        configuration: Configuration,
        /// The first place that the receiver had in any list of members. It is the receiver's home
        /// for all values from before it joined (rule 4).
        first_place: Option<u8>,
    },
    /// Refuses the receiver, because its id belongs to this other data directory (rule 12).
    Refused { incarnation: u64 },
    /// Asks for a part of the receiver's index snapshot at this slot, or of a later one. It also
    /// asks the receiver to take one, if its own is older.
    FetchIndex { slot: Slot, part: u32 },
    /// Answers a `FetchIndex` with that part, or with part 0 of a later snapshot if it is gone.
    IndexPart {
        slot: Slot,
        part: u32,
        /// The number of all parts; 0 if there is no snapshot, or it cannot be read.
        parts: u32,
        bytes: Bytes,
    },
}

/// A value with some of its shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardedValue {
    /// The value's id, code, digests and header.
    pub meta: ValueMeta,
    /// The shards that are sent with it.
    pub shards: Vec<Shard>,
}

/// The acknowledgement of one slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ack {
    /// The id of the value, which contains the slot.
    pub id: ValueId,
    /// The shards of the value that the sender holds durably.
    pub held: ShardSet,
}

/// A request for one slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Want {
    /// The slot to fetch.
    pub slot: Slot,
    /// True to ask for all shards that the peer holds. Its home shard suffices if k nodes answer.
    pub is_all: bool,
    /// The value that the asker holds already, whose shards need not be sent.
    pub held: Option<ValueId>,
}

/// One page of a promise: everything that the acceptor has accepted above its applied slots.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Promise {
    /// The ballot promised.
    pub ballot: Ballot,
    /// The attempt of the `Prepare` that this answers.
    pub attempt: u64,
    /// The number of the page, from 0. A promise counts when all its pages have arrived.
    pub page: u32,
    /// True for the last page.
    pub is_last: bool,
    /// The last slot that the sender has applied. All slots up to it are chosen (rule 5).
    pub applied: Slot,
    /// The configuration in force after `applied` (rule 11).
    pub configuration: Configuration,
    /// The open slots: damaged ones first, then accepted values by ascending slot.
    pub entries: Vec<PromiseEntry>,
}

/// What an acceptor says of one slot.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum PromiseEntry {
    /// The acceptor has accepted a value in this slot.
    Accepted {
        ballot: Ballot,
        /// The shards that the acceptor answers for, whether or not their bytes follow.
        claimed: ShardSet,
        /// The value with the shards whose bytes are intact.
        value: ShardedValue,
    },
    /// The acceptor's record of this slot is damaged, so it cannot say what it accepted (rule 13).
    Faulty { slot: Slot },
    /// Any slot above the applied ones may be faulty: the slot of a damaged record is unknown.
    AllFaulty,
}

impl Envelope {
    /// The first byte of an encoded message. It changes with the encoding, so that nodes with
    /// different encodings ignore each other.
    pub const KIND: u8 = 4;

    /// Encodes the message as a list of parts, without a copy of the shards.
    pub fn encode(&self) -> Vec<Bytes> {
        self.message.encode_from(self.from, self.incarnation)
    }

    /// True if `head` is the beginning of an encoded `Shards`.
    pub(crate) fn begins_shards(head: &[u8]) -> bool {
        Self::tag_of(head) == Some(10)
    }

    /// True if `head` is the beginning of an encoded `IndexPart`.
    pub(crate) fn begins_index_part(head: &[u8]) -> bool {
        Self::tag_of(head) == Some(13)
    }

    /// The tag of the message, which follows the sender and its incarnation.
    fn tag_of(head: &[u8]) -> Option<u8> {
        head.get(10).copied().filter(|_| head[0] == Self::KIND)
    }

    /// Reads an encoded message.
    pub fn decode(message: Bytes) -> Result<Self, DecodeError> {
        let mut from = Reader::new(message);
        let kind = from.u8("kind")?;
        if kind != Self::KIND {
            return Err(invalid("kind", kind));
        }
        let sender = from.u8("sender")?;
        if sender >= NODES_MAX {
            return Err(invalid("sender", sender));
        }
        let incarnation = from.u64("incarnation")?;
        let message = Message::read(&mut from)?;
        from.finish()?;
        Ok(Self { from: NodeId(sender), incarnation, message })
    }
}

impl Message {
    /// Encodes the message in the envelope of the node `from`.
    pub(crate) fn encode_from(&self, from: NodeId, incarnation: u64) -> Vec<Bytes> {
        let mut to = Writer::with_room(self.list_bytes());
        to.u8(Envelope::KIND);
        to.u8(from.0);
        to.u64(incarnation);
        self.write(&mut to);
        to.finish()
    }

    #[expect(clippy::too_many_lines, reason = "an arm for each message")]
    fn write(&self, to: &mut Writer) {
        match self {
            Self::PreVote { ballot, number } => {
                to.u8(0);
                ballot.write(to);
                to.u64(*number);
            }
            Self::PreVoteReply { ballot, number, is_granted, promised } => {
                to.u8(1);
                ballot.write(to);
                to.u64(*number);
                to.u8(u8::from(*is_granted));
                promised.write(to);
            }
            Self::Prepare { ballot, attempt, released } => {
                to.u8(2);
                ballot.write(to);
                to.u64(*attempt);
                released.write(to);
            }
            Self::Promise(promise) => {
                to.u8(3);
                promise.write(to);
            }
            Self::Accept { ballot, commit, entries } => {
                to.u8(4);
                ballot.write(to);
                to.u64(commit.0);
                write_list(to, entries, ShardedValue::write);
            }
            Self::Accepted { ballot, applied, acks } => {
                to.u8(5);
                ballot.write(to);
                to.u64(applied.0);
                write_list(to, acks, Ack::write);
            }
            Self::Nack { promised } => {
                to.u8(6);
                promised.write(to);
            }
            Self::Heartbeat { ballot, sequence, commit } => {
                to.u8(7);
                ballot.write(to);
                to.u64(*sequence);
                to.u64(commit.0);
            }
            Self::HeartbeatReply { ballot, sequence, applied, durable, is_low } => {
                to.u8(8);
                ballot.write(to);
                to.u64(*sequence);
                to.u64(applied.0);
                to.u64(durable.0);
                to.u8(u8::from(*is_low));
            }
            Self::Fetch { wants } => {
                to.u8(9);
                write_list(to, wants, Want::write);
            }
            Self::TakeOver { ballot } => {
                to.u8(11);
                ballot.write(to);
            }
            Self::Probe { epoch, applied } => {
                to.u8(20);
                to.u64(epoch.0);
                to.u64(applied.0);
            }
            Self::Members { applied, configuration, first_place } => {
                to.u8(21);
                to.u64(applied.0);
                configuration.write(to);
                to.u8(u8::from(first_place.is_some()));
                first_place.iter().for_each(|place| to.u8(*place));
            }
            Self::Refused { incarnation } => {
                to.u8(22);
                to.u64(*incarnation);
            }
            Self::FetchIndex { slot, part } => {
                to.u8(12);
                to.u64(slot.0);
                to.u32(*part);
            }
            Self::IndexPart { slot, part, parts, bytes } => {
                to.u8(13);
                to.u64(slot.0);
                to.u32(*part);
                to.u32(*parts);
                to.payload(bytes);
            }
            Self::Shards { applied, floor, missing, entries } => {
                to.u8(10);
                to.u64(applied.0);
                to.u64(floor.0);
                write_list(to, missing, |slot, to| to.u64(slot.0));
                write_list(to, entries, ShardedValue::write);
            }
        }
    }

    fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        Ok(match from.u8("message")? {
            0 => Self::PreVote { ballot: Ballot::read(from)?, number: from.u64("number")? },
            1 => Self::PreVoteReply {
                ballot: Ballot::read(from)?,
                number: from.u64("number")?,
                is_granted: read_flag(from, "is_granted")?,
                promised: Ballot::read(from)?,
            },
            2 => Self::Prepare {
                ballot: Ballot::read(from)?,
                attempt: from.u64("attempt")?,
                released: Ballot::read(from)?,
            },
            11 => Self::TakeOver { ballot: Ballot::read(from)? },
            3 => Self::Promise(Promise::read(from)?),
            4 => Self::Accept {
                ballot: Ballot::read(from)?,
                commit: Slot(from.counter("commit")?),
                entries: read_list(from, "entries", VALUE_BYTES_MIN, ShardedValue::read)?,
            },
            5 => Self::Accepted {
                ballot: Ballot::read(from)?,
                applied: Slot(from.counter("applied")?),
                acks: read_list(from, "acks", 25, |from| {
                    Ok(Ack { id: ValueId::read(from)?, held: ShardSet(from.u64("held")?) })
                })?,
            },
            6 => Self::Nack { promised: Ballot::read(from)? },
            7 => Self::Heartbeat {
                ballot: Ballot::read(from)?,
                sequence: from.u64("sequence")?,
                commit: Slot(from.counter("commit")?),
            },
            8 => Self::HeartbeatReply {
                ballot: Ballot::read(from)?,
                sequence: from.u64("sequence")?,
                applied: Slot(from.counter("applied")?),
                durable: Slot(from.counter("durable")?),
                is_low: read_flag(from, "is_low")?,
            },
            9 => Self::Fetch {
                wants: read_list(from, "wants", 10, |from| {
                    let slot = Slot(from.counter("slot")?);
                    let is_all = read_flag(from, "is_all")?;
                    let held = read_flag(from, "held")?.then(|| ValueId::read(from)).transpose()?;
                    Ok(Want { slot, is_all, held })
                })?,
            },
            10 => Self::Shards {
                applied: Slot(from.counter("applied")?),
                floor: Slot(from.counter("floor")?),
                missing: read_list(from, "missing", 8, |from| Ok(Slot(from.counter("slot")?)))?,
                entries: read_list(from, "entries", VALUE_BYTES_MIN, ShardedValue::read)?,
            },
            20 => Self::Probe {
                epoch: Epoch(from.counter("epoch")?),
                applied: Slot(from.counter("applied")?),
            },
            21 => Self::Members {
                applied: Slot(from.counter("applied")?),
                configuration: Configuration::read(from)?,
                first_place: read_place(from)?,
            },
            22 => Self::Refused { incarnation: from.u64("incarnation")? },
            12 => Self::FetchIndex { slot: Slot(from.counter("slot")?), part: from.u32("part")? },
            13 => Self::IndexPart {
                slot: Slot(from.counter("slot")?),
                part: from.u32("part")?,
                parts: from.u32("parts")?,
                bytes: from.bytes("index part")?,
            },
            other => return Err(invalid("message", other)),
        })
    }
}

fn write_list<T>(to: &mut Writer, items: &[T], write: impl Fn(&T, &mut Writer)) {
    to.u32(u32::try_from(items.len()).expect("lists are bounded by windows far below 2^32"));
    for item in items {
        write(item, to);
    }
}

fn read_list<T>(
    from: &mut Reader,
    field: &'static str,
    item_bytes: usize,
    read: impl Fn(&mut Reader) -> Result<T, DecodeError>,
) -> Result<Vec<T>, DecodeError> {
    let count = from.count(field, item_bytes)?;
    let mut items = Vec::with_capacity(count.min(LIST_RESERVED_MAX));
    for _ in 0..count {
        items.push(read(from)?);
    }
    Ok(items)
}

fn read_flag(from: &mut Reader, field: &'static str) -> Result<bool, DecodeError> {
    match from.u8(field)? {
        0 => Ok(false),
        1 => Ok(true),
        other => Err(invalid(field, other)),
    }
}

fn read_place(from: &mut Reader) -> Result<Option<u8>, DecodeError> {
    let place = read_flag(from, "place")?.then(|| from.u8("place")).transpose()?;
    place.map_or(Ok(None), |place| match place {
        0..NODES_MAX => Ok(Some(place)),
        _ => Err(invalid("place", place)),
    })
}

fn invalid(field: &'static str, value: u8) -> DecodeError {
    DecodeError::Invalid { field, value: u64::from(value) }
}

const VALUE_BYTES_MIN: usize = ValueMeta::ENCODED_BYTES_MIN + 4;

/// The most list items for which memory is reserved before their bytes are read, whatever number a
/// message claims.
const LIST_RESERVED_MAX: usize = 1024;
