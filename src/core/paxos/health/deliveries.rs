//! The values that are on their way to one follower, whether they are chosen or not (rule 29).

use super::flow::weight_of;
use crate::time::{Duration, Instant};
use crate::types::Slot;
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Debug, Default)]
pub(in crate::paxos) struct Deliveries {
    /// By ascending slot.
    open: VecDeque<Delivery>,
    /// The sum of their payloads.
    bytes: usize,
    /// The highest slot that has arrived from each entry node.
    latest: BTreeMap<u8, Slot>,
}

#[derive(Clone, Copy, Debug)]
pub(in crate::paxos) struct Delivery {
    pub(in crate::paxos) slot: Slot,
    pub(in crate::paxos) proposed_at: Instant,
    /// The node that sends its shards, if that is not the leader.
    pub(in crate::paxos) entry: Option<u8>,
    pub(in crate::paxos) payload_bytes: usize,
}

impl Deliveries {
    pub(super) fn push(&mut self, delivery: Delivery) {
        self.bytes += delivery.payload_bytes;
        self.open.push_back(delivery);
    }

    /// The time by which the follower trails `commit`, whose value was proposed at `chosen_at`, and the
    /// bytes that are on their way to it. Both are zero if it has all that is chosen.
    pub(super) fn behind(&self, commit: Slot, chosen_at: Instant) -> (Duration, usize) {
        let first = self.open.front().filter(|first| first.slot <= commit);
        first.map(|first| (chosen_at.since(first.proposed_at), self.bytes)).unwrap_or_default()
    }

    /// True unless the first value comes from an entry node.
    pub(super) fn is_from_leader(&self) -> bool {
        self.open.front().is_none_or(|first| first.entry.is_none())
    }

    /// The length of the first value; zero if there is none.
    pub(super) fn first_bytes(&self) -> usize {
        self.open.front().map_or(0, |first| first.payload_bytes)
    }

    /// Notes that the follower has acknowledged `slot`, and returns its weight if that was awaited.
    pub(super) fn note_arrived(&mut self, slot: Slot) -> Option<u64> {
        let at = match self.open.front() {
            Some(first) if first.slot == slot => Some(0),
            Some(_) | None => self.open.binary_search_by_key(&slot, |open| open.slot).ok(),
        };
        let arrived = self.open.remove(at?)?;
        self.bytes -= arrived.payload_bytes;
        if let Some(entry) = arrived.entry {
            let latest = self.latest.entry(entry).or_default();
            *latest = slot.max(*latest);
        }
        Some(weight_of(arrived.payload_bytes))
    }

    /// Forgets the first values until one is not `applied` there and `is_coming`, and returns their
    /// weight. The test is also told whether a later value of the same entry node has arrived.
    pub(super) fn expire(
        &mut self,
        applied: Slot,
        is_coming: impl Fn(&Delivery, bool) -> bool,
    ) -> u64 {
        let is_over = |first: &mut Delivery| {
            let latest = first.entry.and_then(|entry| self.latest.get(&entry));
            first.slot <= applied
                || !is_coming(first, latest.is_some_and(|latest| *latest > first.slot))
        };
        let mut weight = 0;
        while let Some(over) = self.open.pop_front_if(is_over) {
            self.bytes -= over.payload_bytes;
            weight += weight_of(over.payload_bytes);
        }
        weight
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// The part of `commit` that lies before all values on their way.
    pub(in crate::paxos) fn before(&self, commit: Slot) -> Slot {
        self.open.front().map_or(commit, |first| commit.min(Slot(first.slot.0 - 1)))
    }
}
