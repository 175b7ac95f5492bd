//! Selects the members that get a long value first, because they suffice to choose it (rule 37).
//!
//! If all members share the sender's link equally, all get the value at the end. So the messages to
//! the others, the spares, yield until the value is chosen. This is done only for a value that has the
//! link to itself: under load, older values go first, and no member falls behind.
//!
//! This steers what is sent when, never what counts (rule 8). Spares use what the others leave of the
//! link, so they stand in for a slow or failed member without any timeout.

use super::Spreading;
use crate::paxos::health::Links;
use crate::paxos::message::RequestId;
use crate::types::{NodeSet, Slot};

/// A value that is being spread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    /// The leader sends its shards.
    Proposal(Slot),
    /// An entry node sends them.
    Dispersal(RequestId),
}

#[derive(Debug, Default)]
pub(super) struct Precedence {
    /// The last value that had the link to itself, and its spares.
    spares: Option<(Subject, NodeSet)>,
    /// Among equally near members, the ids from this one on go first.
    first_id: u8,
    /// The first of the members that went first last time.
    last_first: u8,
}

impl Precedence {
    /// Lets `count` of the `candidates` go first, beside those that are `required` in any case.
    pub(super) fn begin(
        &mut self,
        links: &Links,
        subject: Subject,
        required: NodeSet,
        candidates: NodeSet,
        needed_count: u32,
    ) {
        let count = needed_count.saturating_sub(required.count());
        let first = links.nearest(candidates.without(required), count, self.first_id);
        let by_turn = first.iter().min_by_key(|node| node.wrapping_sub(self.first_id));
        self.last_first = by_turn.unwrap_or(self.first_id);
        let is_enough = first.count() == count;
        self.spares = is_enough.then(|| (subject, NodeSet::ALL.without(first).without(required)));
    }
}

impl Spreading {
    /// True if `subject` can be chosen without the member `to`, and others go first.
    pub(crate) fn is_spare(&self, subject: Subject, to: u8) -> bool {
        self.precedence.spares.is_some_and(|(last, spares)| last == subject && spares.contains(to))
    }

    /// Lets other members go first, because the last ones have left the link idle.
    pub(crate) const fn rotate_precedence(&mut self) {
        self.precedence.first_id = self.precedence.last_first.wrapping_add(1);
    }
}

/// The shards of a shorter value fit one datagram.
pub(super) const LONG_VALUE_BYTES: usize = 8000;
