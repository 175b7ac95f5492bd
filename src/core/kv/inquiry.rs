//! Read-only queries that the command line sends to one node. They need no operators' key.
//!
//! An inquiry travels inside [`Op::Control`](super::Op::Control). An older node answers an unknown
//! inquiry with an error, whereas it would leave an unknown operation unanswered. The encoding does
//! not allow new fields, so these types grow only by variants at their ends.

use super::Admin;
use crate::types::{Bytes, NodeSet, pack, unpack};
use serde::{Deserialize, Serialize};

/// A question that a node answers from its applied state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Inquiry {
    /// Asks for up to `limit` keys from `start` on, without their values.
    Keys { start: Vec<u8>, limit: u32 },
    /// Asks the leader for those of the keys whose values are not stored as new ones would be.
    OldValues { start: Vec<u8>, limit: u32 },
    /// Asks the leader what the live values survive.
    Redundancy,
    /// Asks for the number of values whose shards the node has yet to check or fetch.
    ValuesToRepair,
    /// Asks the leader why it refuses this request.
    Objection(Admin),
    /// Says that the emulated links are new. It needs `allow_control` in `[netem]`.
    ForgetPaths,
    /// Asks the leader for whom the change of members under way waits, and why.
    Obstacle,
    /// Asks the leader for the default code of a change to so many members.
    CodeFor { nodes: u8 },
    /// Asks a node what it lacks. Unless it lags, it has no finding, or objects that it is a leader
    /// whose link is the bottleneck.
    Lag,
    /// Asks for the keys from `start` on as they were at the slot of a pin, without their values.
    PinnedKeys { pin: u64, start: Vec<u8> },
    /// Says that the write with the same session and sequence has expired. It gets no answer.
    Expired,
}

/// The answer to an [`Inquiry`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Finding {
    /// The keys that were asked for.
    Keys(KeyPage),
    /// What the live values survive.
    Redundancy(Redundancy),
    /// The number that was asked for.
    Count(u64),
    /// A reason with its remedy.
    Objection(String),
    /// The code that was asked for, such as `3+2`.
    Code(String),
    /// What a node lacks that is behind.
    Lag(Lag),
}

/// What a node lacks that is behind (rule 29).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Lag {
    /// The missed slots, and the values that a repair has yet to visit.
    pub values: u64,
    /// An estimate of their payloads.
    pub bytes: u64,
    /// The values a second by which the lack has lately shrunk; `None` if it is too early to tell.
    pub gain: Option<u64>,
    /// If its link is full and slower than those of the others, the bytes a second of both.
    pub slow_link: Option<(u64, u64)>,
}

/// What the live values survive, as far as a leader knows (rule 21).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Redundancy {
    /// The number of further failures that the worst live value survives.
    pub survived: u32,
    /// The number of failures that the present policy and code tolerate.
    pub tolerated: u32,
    /// The members that count as holding their shards.
    pub counted: NodeSet,
    /// The live values by their codes.
    pub codes: Vec<CodeUse>,
}

/// Live values that have one code, and survive equally many failures.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CodeUse {
    /// The code, such as `3+2`.
    pub code: String,
    /// The number of these values.
    pub values: u64,
    /// The number of the tolerated failures that they survive once all members hold their shards.
    pub survive: u32,
}

impl Redundancy {
    /// The values that only a recoding brings to the present tolerance.
    pub fn weak_codes(&self) -> impl Iterator<Item = &CodeUse> {
        self.codes.iter().filter(|code| code.survive < self.tolerated)
    }
}

/// A page of keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyPage {
    /// The keys in ascending order, each with the length of its value.
    pub keys: Vec<(Vec<u8>, u32)>,
    /// The number of keys that were examined for this page.
    pub examined_count: u32,
    /// The start of the next page; `None` after the last one.
    pub next: Option<Vec<u8>>,
}

impl Inquiry {
    /// The first byte of its command, with which no command for the emulated network begins.
    const KIND: u8 = 0xFF;

    /// Encodes the inquiry as a command.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        [&[Self::KIND], &pack(self)[..]].concat().into()
    }

    /// Returns the inquiry in `command`, if it holds one.
    pub(crate) fn decode(command: &[u8]) -> Option<Self> {
        unpack(command.strip_prefix(&[Self::KIND])?, "inquiry").ok()
    }
}

impl Finding {
    /// Returns the finding in a node's answer; `None` if the node does not know the inquiry, or is
    /// in no position to answer.
    #[must_use]
    pub fn decode(answer: &[u8]) -> Option<Self> {
        unpack::<Result<Self, String>>(answer, "finding").ok()?.ok()
    }
}
