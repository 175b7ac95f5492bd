//! Tracks each proposed value: which shards each node has acknowledged, and whether it is chosen.

use super::PeerState;
use super::recall::Dispersed;
use crate::config::{Configuration, InFlightLimit, Limits, Seat};
use crate::mutant::{Mutant, breaks};
use crate::paxos::choice::is_chosen;
use crate::paxos::slot_window::SlotWindow;
use crate::time::Instant;
use crate::types::{NODES_MAX, Shard, ShardSet, Slot, ValueMeta};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The proposed slots above the leader's commit.
#[derive(Debug, Default)]
pub(in crate::paxos) struct InFlight {
    proposals: SlotWindow<Proposal>,
    /// The sum of their payloads.
    bytes: usize,
}

/// A proposed value with its acknowledgements.
#[derive(Debug)]
pub(in crate::paxos) struct Proposal {
    pub(in crate::paxos) meta: ValueMeta,
    /// All shards in their order, or only some while the value is `dispersed`.
    pub(in crate::paxos) shards: Vec<Shard>,
    pub(in crate::paxos) dispersed: Option<Box<Dispersed>>,
    pub(in crate::paxos) acks: Acks,
    /// The members that a configuration starts, and their Q1, if the list of members changes. The
    /// entry must be chosen among the old members and among these (rule M5).
    pub(in crate::paxos) also: Option<(Arc<[Seat]>, u32)>,
    /// The number of shards that each node is sent. It only grows.
    pub(in crate::paxos) c: u8,
    pub(in crate::paxos) proposed_at: Instant,
    /// The time of its last acknowledgement.
    pub(in crate::paxos) acked_at: Instant,
    /// The time at which the value was last sent.
    pub(in crate::paxos) sent_at: Instant,
    /// The time at which it is sent again to nodes that have not acknowledged it.
    pub(in crate::paxos) send_again_at: Instant,
    /// The number of times that it was sent again.
    pub(in crate::paxos) tries: u32,
    pub(in crate::paxos) is_chosen: bool,
}

/// Durable shards of one value, indexed by node id. The list is only as long as the highest id
/// needs, because there is one list for each slot in flight.
#[derive(Debug, Default)]
pub(in crate::paxos) struct Acks(Vec<ShardSet>);

impl InFlight {
    /// The sum of the payloads.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// True if there is no room for `payload_bytes` more. One value alone may exceed the bound.
    pub(super) fn is_full(
        &self,
        limits: &Limits,
        limit: &InFlightLimit,
        payload_bytes: usize,
    ) -> bool {
        let (count, slots) = (self.proposals.len(), limits.in_flight_slots);
        let has_no_slot = count >= slots
            && (count / slots >= limit.growth() || count as u64 >= limits.accept_ahead_slots / 4);
        has_no_slot || (count > 0 && self.bytes + payload_bytes > limit.bytes())
    }

    pub(in crate::paxos) fn get(&self, slot: Slot) -> Option<&Proposal> {
        self.proposals.get(slot)
    }

    pub(super) fn get_mut(&mut self, slot: Slot) -> Option<&mut Proposal> {
        self.proposals.get_mut(slot)
    }

    /// The proposals with their slots, ascending.
    pub(in crate::paxos) fn iter(&self) -> impl Iterator<Item = (Slot, &Proposal)> {
        self.proposals.iter()
    }

    /// The proposals that are not chosen yet, ascending.
    pub(super) fn open_mut(&mut self) -> impl Iterator<Item = &mut Proposal> {
        self.proposals.values_mut().filter(|proposal| !proposal.is_chosen)
    }

    pub(super) fn insert(&mut self, proposal: Proposal) {
        self.bytes += proposal.meta.payload_bytes as usize;
        self.proposals.insert(proposal.meta.slot(), proposal);
    }

    /// Notes that the proposals up to `last` are chosen.
    pub(super) fn choose_up_to(&mut self, last: Slot) {
        self.proposals.up_to(last).for_each(|proposal| proposal.is_chosen = true);
    }

    /// Takes the first proposal out if it is chosen, and returns its slot and the time of its proposal.
    pub(super) fn pop_chosen(&mut self) -> Option<(Slot, Instant)> {
        let (slot, proposal) = self.proposals.pop_first_if(|_, proposal| proposal.is_chosen)?;
        self.bytes -= proposal.meta.payload_bytes as usize;
        Some((slot, proposal.proposed_at))
    }

    pub(super) fn check_invariants(&self) {
        let bytes: usize = self.iter().map(|(_, p)| p.meta.payload_bytes as usize).sum();
        assert_eq!(bytes, self.bytes, "bytes in flight");
    }

    /// Breaks the invariant, so that a test sees whether it is checked.
    #[cfg(test)]
    pub(in crate::paxos) fn miscount(&mut self) {
        self.bytes += 1;
    }
}

impl Proposal {
    /// True if the value is chosen among the members in force and among those that it starts.
    pub(in crate::paxos) fn is_chosen_in(&self, configuration: &Configuration) -> bool {
        let k = u32::from(self.meta.code.k());
        let is_chosen_among = |members: &[Seat], prepare: u32| {
            let mut acks = [ShardSet::EMPTY; NODES_MAX as usize];
            for (ack, seat) in acks.iter_mut().zip(members) {
                *ack = self.acks.of(seat.id.0);
                // Rule 7: only what a node acknowledged counts, whatever it was sent since.
                let is_part = !ack.is_empty() && ack.count() < k;
                let is_sent_copy = self.c >= self.meta.code.k();
                if is_part && is_sent_copy && breaks(Mutant::CountsSinglesAsCopies) {
                    *ack = ShardSet::first(k);
                }
            }
            is_chosen(&acks[..members.len()], prepare, k)
        };
        let of_old = is_chosen_among(&configuration.members, configuration.rules.quorums().prepare);
        let Some((members, q1)) = &self.also else { return of_old };
        match (of_old, is_chosen_among(members, *q1)) {
            (true, true) => true,
            (true, false) => breaks(Mutant::ClosesByOldAlone),
            (false, true) => breaks(Mutant::ClosesByNewAlone),
            (false, false) => false,
        }
    }
}

impl Acks {
    /// An empty list with room for `peers`.
    pub(in crate::paxos) fn new(peers: &BTreeMap<u8, PeerState>) -> Self {
        let highest = peers.last_key_value().map_or(0, |(node, _)| usize::from(*node));
        Self(Vec::with_capacity(highest + 1))
    }

    /// The shards that `node` has acknowledged.
    pub(in crate::paxos) fn of(&self, node: u8) -> ShardSet {
        self.0.get(usize::from(node)).copied().unwrap_or_default()
    }

    /// Adds to the shards that `node` has acknowledged.
    pub(in crate::paxos) fn add(&mut self, node: u8, held: ShardSet) {
        let at = usize::from(node);
        if self.0.len() <= at {
            self.0.resize(at + 1, ShardSet::EMPTY);
        }
        self.0[at] = self.0[at].union(held);
    }
}
