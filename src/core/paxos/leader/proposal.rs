//! Tracks each proposed value: which shards each node has acknowledged, and whether it is chosen.

use crate::config::{Configuration, Seat};
use crate::mutant::{Mutant, breaks};
use crate::paxos::choice::is_chosen;
use crate::paxos::coders::{Coders, Rebuilt};
use crate::paxos::message::ShardedValue;
use crate::paxos::slot_window::SlotWindow;
use crate::types::{Bytes, NODES_MAX, NodeSet, Shard, ShardSet, Slot, ValueMeta};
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
    /// All shards in their order. Of a dispersed value, only the leader's own until it is recalled.
    pub(in crate::paxos) shards: Vec<Shard>,
    /// The durable shards of each node.
    pub(in crate::paxos) acks: ShardsByNode,
    next_quorum: Option<NextQuorum>,
    pub(in crate::paxos) is_chosen: bool,
}

/// The members that a configuration starts, and their Q1, if the list of members changes. The entry
/// must be chosen among the old members and among these (rule M5).
#[derive(Debug)]
pub(in crate::paxos) struct NextQuorum {
    pub(in crate::paxos) members: Arc<[Seat]>,
    pub(in crate::paxos) prepare: u32,
}

/// Some shards of a proposal. Only a proposal makes one, so no other value can get into an Accept.
#[derive(Debug)]
pub(in crate::paxos) struct Proposed(ShardedValue);

/// Shards of one value, indexed by node id. The list is only as long as the highest id needs, because
/// there is one list for each slot in flight.
#[derive(Debug, Default)]
pub(in crate::paxos) struct ShardsByNode(Vec<ShardSet>);

impl InFlight {
    pub(in crate::paxos) fn count(&self) -> usize {
        self.proposals.len()
    }

    /// The sum of the payloads.
    pub(in crate::paxos) fn bytes(&self) -> usize {
        self.bytes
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
    pub(in crate::paxos) fn open(&self) -> impl Iterator<Item = &Proposal> {
        self.iter().map(|(_, proposal)| proposal).filter(|proposal| !proposal.is_chosen)
    }

    pub(super) fn insert(&mut self, proposal: Proposal) {
        self.bytes += proposal.meta.payload_bytes as usize;
        self.proposals.insert(proposal.meta.slot(), proposal);
    }

    /// Notes that the proposals up to `last` are chosen.
    pub(super) fn choose_up_to(&mut self, last: Slot) {
        self.proposals.up_to(last).for_each(|proposal| proposal.is_chosen = true);
    }

    /// Takes the first proposal out if it is chosen, and returns its slot.
    pub(super) fn pop_chosen(&mut self) -> Option<Slot> {
        let (slot, proposal) = self.proposals.pop_first_if(|_, proposal| proposal.is_chosen)?;
        self.bytes -= proposal.meta.payload_bytes as usize;
        Some(slot)
    }

    /// Gives the proposal of a dispersed value all its shards.
    pub(in crate::paxos) fn complete(&mut self, value: Rebuilt, coders: &mut Coders) {
        let (meta, payload) = value.into_parts();
        let Some(proposal) = self.proposals.get_mut(meta.slot()) else { return };
        assert_eq!(proposal.meta, meta, "another value was recalled");
        proposal.shards = coders.encode(meta.code, meta.protection.kind, &payload);
    }

    /// What only a mutant does: it proposes a second value in a slot.
    pub(in crate::paxos) fn replace_by_no_op(&mut self, slot: Slot, coders: &mut Coders) {
        assert!(crate::mutant::is_any(), "{slot} is proposed twice");
        let Some(Proposal { meta, shards, .. }) = self.proposals.get_mut(slot) else { return };
        let nothing = Bytes::from(vec![0; meta.payload_bytes as usize]);
        (meta.header, meta.digest) = (Bytes::new(), meta.protection.kind.payload(&nothing));
        *shards = coders.encode(meta.code, meta.protection.kind, &nothing);
    }

    pub(super) fn check_invariants(&self) {
        let bytes: usize = self.iter().map(|(_, p)| p.meta.payload_bytes as usize).sum();
        assert_eq!(bytes, self.bytes, "bytes in flight");
    }

    /// Notes an acknowledgement, for a test of a part that only reads them.
    #[cfg(test)]
    pub(in crate::paxos) fn acknowledge(&mut self, slot: Slot, node: u8, shards: ShardSet) {
        self.proposals.get_mut(slot).expect("a proposal").acks.add(node, shards);
    }

    /// Breaks the invariant, so that a test sees whether it is checked.
    #[cfg(test)]
    pub(in crate::paxos) fn miscount(&mut self) {
        self.bytes += 1;
    }
}

impl Proposal {
    /// A proposal that nobody has acknowledged, among nodes with ids up to `highest`.
    pub(super) fn new(value: ShardedValue, next_quorum: Option<NextQuorum>, highest: u8) -> Self {
        let acks = ShardsByNode(Vec::with_capacity(usize::from(highest) + 1));
        Self { meta: value.meta, shards: value.shards, acks, next_quorum, is_chosen: false }
    }

    /// The same, for the models.
    #[cfg(all(test, feature = "models"))]
    pub(in crate::paxos) fn modelled(value: ShardedValue, next_quorum: Option<NextQuorum>) -> Self {
        Self::new(value, next_quorum, 0)
    }

    /// The value with those of the `wanted` shards that the leader has.
    pub(in crate::paxos) fn with_shards(&self, wanted: ShardSet) -> Proposed {
        Proposed(ShardedValue::cut(&self.meta, &self.shards, wanted))
    }

    /// True if the value is chosen among the members in force and among those that it starts.
    pub(in crate::paxos) fn is_chosen_in(&self, configuration: &Configuration) -> bool {
        let k = u32::from(self.meta.code.k());
        let is_chosen_among = |members: &[Seat], prepare: u32| {
            let mut acks = [ShardSet::EMPTY; NODES_MAX as usize];
            for (ack, seat) in acks.iter_mut().zip(members) {
                // Rule 7: only what a node acknowledged counts, whatever it was sent since.
                *ack = self.acks.of(seat.id.0);
            }
            is_chosen(&acks[..members.len()], prepare, k)
        };
        let of_old = is_chosen_among(&configuration.members, configuration.rules.quorums().prepare);
        let Some(next) = &self.next_quorum else { return of_old };
        match (of_old, is_chosen_among(&next.members, next.prepare)) {
            (true, true) => true,
            (true, false) => breaks(Mutant::ClosesByOldAlone),
            (false, true) => breaks(Mutant::ClosesByNewAlone),
            (false, false) => false,
        }
    }

    /// What only a mutant does, once the leader sends full copies.
    pub(super) fn count_singles_as_copies(&mut self, configuration: &Configuration) {
        let (k, true_acks) = (u32::from(self.meta.code.k()), self.acks.0.clone());
        for ack in &mut self.acks.0 {
            if !ack.is_empty() && ack.count() < k && breaks(Mutant::CountsSinglesAsCopies) {
                *ack = ShardSet::first(k);
            }
        }
        self.is_chosen = self.is_chosen_in(configuration);
        self.acks.0 = true_acks;
    }
}

impl Proposed {
    pub(in crate::paxos) const fn meta(&self) -> &ValueMeta {
        &self.0.meta
    }

    pub(in crate::paxos) fn into_value(self) -> ShardedValue {
        self.0
    }
}

impl ShardsByNode {
    /// The nodes that have any shard.
    pub(in crate::paxos) fn nodes(&self) -> NodeSet {
        (0..).zip(&self.0).filter(|(_, shards)| !shards.is_empty()).map(|(node, _)| node).collect()
    }

    /// The shards of `node`.
    pub(in crate::paxos) fn of(&self, node: u8) -> ShardSet {
        self.0.get(usize::from(node)).copied().unwrap_or_default()
    }

    /// Adds to the shards of `node`.
    pub(in crate::paxos) fn add(&mut self, node: u8, shards: ShardSet) {
        let at = usize::from(node);
        if self.0.len() <= at {
            self.0.resize(at + 1, ShardSet::EMPTY);
        }
        self.0[at] = self.0[at].union(shards);
    }
}
