//! Tracks the open slots for which damage to the log may have destroyed an accepted value (rule
//! 13). Such a slot is "in doubt".
//!
//! Invariant: applied slots are not in doubt.

use crate::types::{Content, Slot, ValueMeta};
use std::collections::BTreeSet;

#[derive(Debug)]
pub(in crate::paxos) struct Doubts {
    /// Slots whose accepted record is damaged.
    faulty: BTreeSet<Slot>,
    /// Set if any open slot may be faulty.
    blindness: Option<Blindness>,
}

/// Doubt about all open slots, after the loss of records whose slots are unknown. It ends when
/// nothing depends on those records any more (rule 19; docs/failure-model.md).
#[derive(Clone, Copy, Debug)]
struct Blindness {
    /// No lost record belongs to a later slot.
    until: Slot,
    /// No lost record was accepted at a ballot of a later round.
    round: u64,
}

impl Blindness {
    /// True if the doubt ends once `meta` is chosen and applied. A leader proposes a command of its
    /// own only if a whole Q1 without this node had accepted nothing in that slot or above it.
    fn ends_with(&self, meta: &ValueMeta) -> bool {
        meta.content() != Content::NoOp && meta.id.origin.round > self.round
    }
}

impl Doubts {
    pub(super) fn new(faulty: BTreeSet<Slot>) -> Self {
        Self { faulty, blindness: None }
    }

    /// The slots whose own record is damaged.
    pub(in crate::paxos) fn named(&self) -> &BTreeSet<Slot> {
        &self.faulty
    }

    /// True if any open slot may be faulty.
    pub(in crate::paxos) fn is_blind(&self) -> bool {
        self.blindness.is_some()
    }

    /// True if this node may have lost what it accepted in `slot`.
    pub(in crate::paxos) fn is_faulty(&self, slot: Slot) -> bool {
        self.faulty.contains(&slot) || self.is_blind()
    }

    /// True if no slot is in doubt.
    pub(in crate::paxos) fn is_empty(&self) -> bool {
        self.faulty.is_empty() && !self.is_blind()
    }

    /// Notes that a record of the open slot `slot` is lost.
    pub(super) fn lose(&mut self, slot: Slot) {
        self.faulty.insert(slot);
    }

    /// Notes that records of unknown slots are lost. None belongs to a slot after `until` or to a
    /// round after `round`.
    pub(super) fn lose_unknown(&mut self, until: Slot, round: u64) {
        self.blindness = Some(Blindness { until, round });
    }

    /// Notes that the shards recorded since the damage suffice for `slot`.
    pub(super) fn settle(&mut self, slot: Slot) {
        self.faulty.remove(&slot);
    }

    /// Notes that the value `meta` is chosen and applied.
    pub(super) fn handle_applied(&mut self, meta: &ValueMeta) {
        self.blindness = self.blindness.filter(|blindness| !blindness.ends_with(meta));
    }

    /// Ends the doubts about the slots up to `applied`.
    pub(super) fn settle_up_to(&mut self, applied: Slot) {
        while self.faulty.first().is_some_and(|slot| *slot <= applied) {
            self.faulty.pop_first();
        }
        self.blindness = self.blindness.filter(|blindness| applied < blindness.until);
    }
}
