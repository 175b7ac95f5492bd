//! The proposer while it leads: slots in flight, who holds what of them, commits, confirmations.
//!
//! [`Leader`] has all that counts. Who is sent which shards, and when, is left to `spreading`, and who
//! counts as alive to `health` (rule 8). [`super::is_chosen`] alone decides, with the Q1 of the epoch
//! in which the leader proposes. Nothing is proposed behind a configuration before it is applied
//! (rule 11).

pub(super) mod leading;
pub(super) mod lease;
pub(super) mod proposal;
mod propose;
pub(super) mod room;

use super::acceptor::{Acceptor, configuration};
use super::candidate::promises::SlotDecision;
use super::members::closing::{Closing, CommitHistory};
use super::message::{Ack, Message, ShardedValue};
use crate::config::{Configuration, EpochConfig};
use crate::mutant::{Mutant, Rule, breaks, enforced, is_any};
use crate::time::{Duration, Instant};
use crate::types::{Ballot, NodeSet, Slot, ValueId, ValueMeta};
use lease::{HeartbeatTimes, Transfer};
use proposal::{InFlight, NextQuorum, Proposal, Proposed};
use std::collections::{BTreeMap, VecDeque};

#[derive(Debug)]
pub(super) struct Leader {
    pub(super) ballot: Ballot,
    pub(super) next_slot: Slot,
    /// The last slot up to which all slots are chosen.
    pub(super) commit: Slot,
    pub(super) in_flight: InFlight,
    /// No read is served before this slot is applied.
    pub(super) recovered_until: Slot,
    /// Members and newcomer, by id. The leader has an entry for itself, with its own applied slot.
    pub(super) peers: BTreeMap<u8, Answers>,
    /// The number of the last heartbeat sent.
    pub(super) sequence: u64,
    /// True if all nodes must get a heartbeat now.
    pub(super) is_heartbeat_due: bool,
    heartbeat_at: Instant,
    heartbeats: HeartbeatTimes,
    /// The configuration in force for new proposals.
    pub(super) configuration: Configuration,
    /// The slot of a configuration in flight. Nothing is proposed before it is applied.
    pub(super) barrier: Option<Slot>,
    /// Decisions of phase 1 for the slots from `next_slot` on, which wait behind the barrier.
    pub(super) recovered: VecDeque<SlotDecision>,
    pub(super) transfer: Option<Transfer>,
    /// The members to which a transfer has timed out.
    failed_successors: NodeSet,
    pub(super) closing: Closing,
    pub(super) commit_history: CommitHistory,
    /// The time at which the configuration, with the change under way, came into force here.
    pub(super) entered_at: Instant,
    /// Set while the applied slot is followed by chosen ones that no live peer has applied.
    lacking: Stall,
    /// Set while the put behind the commit lacks room.
    stuck: Stall,
}

/// What one node has told this leader.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Answers {
    pub(super) applied: Slot,
    /// The last slot up to which its shards are durable.
    pub(super) durable: Slot,
    /// The last heartbeat that it has answered.
    pub(super) confirmed: u64,
}

/// What phase 1 has found.
pub(super) struct Elected {
    pub(super) ballot: Ballot,
    /// All slots up to this one are chosen, and `configuration` is in force after it.
    pub(super) applied: Slot,
    pub(super) configuration: Configuration,
    pub(super) proposals: Vec<SlotDecision>,
    /// The applied slot of each node that has promised.
    pub(super) applied_by: BTreeMap<u8, Slot>,
}

/// A slot at which something stands still, and the time at which that began.
#[derive(Clone, Copy, Debug, Default)]
struct Stall(Option<(Slot, Instant)>);

impl Stall {
    /// The time for which it has stood at `slot`; `None` if it begins to do so now.
    fn at(&mut self, now: Instant, slot: Slot) -> Option<Duration> {
        match self.0 {
            Some((at, since)) if at == slot => Some(now.since(since)),
            Some(_) | None => {
                self.0 = Some((slot, now));
                None
            }
        }
    }
}

impl Leader {
    pub(super) fn new(now: Instant, elected: Elected) -> Self {
        let Elected { ballot, applied, configuration, proposals, applied_by } = elected;
        let mut peers = BTreeMap::new();
        for seat in configuration.seats() {
            let applied = applied_by.get(&seat.id.0).copied().unwrap_or_default();
            peers.insert(seat.id.0, Answers { applied, ..Answers::default() });
        }
        Self {
            ballot,
            next_slot: applied.next(),
            commit: applied,
            in_flight: InFlight::default(),
            recovered_until: Slot(applied.0 + proposals.len() as u64),
            peers,
            sequence: 0,
            is_heartbeat_due: true,
            heartbeat_at: now,
            heartbeats: HeartbeatTimes::default(),
            configuration,
            barrier: None,
            recovered: proposals.into(),
            transfer: None,
            failed_successors: NodeSet::EMPTY,
            closing: Closing::NotBefore(now),
            commit_history: CommitHistory::new(now, applied),
            entered_at: now,
            lacking: Stall::default(),
            stuck: Stall::default(),
        }
    }

    /// Policy, code and N in force for new proposals.
    pub(super) fn rules(&self) -> &EpochConfig {
        &self.configuration.rules
    }

    /// The members and the newcomer.
    pub(super) fn seats(&self) -> NodeSet {
        self.peers.keys().copied().collect()
    }

    /// The members, whose answers count.
    pub(super) fn voters(&self) -> impl Iterator<Item = (u8, &Answers)> {
        let peers = self.peers.iter().map(|(node, peer)| (*node, peer));
        peers.filter(|(node, _)| self.configuration.is_member(*node))
    }

    /// True if the members among `nodes` are enough to choose values.
    pub(super) fn can_work_with(&self, nodes: NodeSet) -> bool {
        nodes.intersection(self.configuration.ids()).count() >= self.rules().quorums().working
    }

    /// True if new values may be proposed: no recovered value waits, no configuration is in flight,
    /// the leadership is not being handed over, and no change of members is about to close.
    pub(super) fn is_open(&self) -> bool {
        self.barrier.is_none()
            && self.recovered.is_empty()
            && self.transfer.is_none()
            && !matches!(self.closing, Closing::Quiet { .. })
    }

    /// The next decision of phase 1 that may be proposed now, on a node that has `applied` so much.
    fn pop_recovered(&mut self, applied: Slot) -> Option<SlotDecision> {
        while self.barrier.is_none() {
            let decision = self.recovered.pop_front()?;
            if self.next_slot > applied {
                return Some(decision);
            }
            // The slot was gathered meanwhile: it is chosen, and nothing is proposed (rule 5).
            self.commit = self.commit.max(self.next_slot);
            self.next_slot = self.next_slot.next();
        }
        None
    }

    /// Proposes `value` in the next slot. Each slot is proposed once in a ballot (rule 6).
    pub(super) fn propose(&mut self, value: ShardedValue) {
        let slot = value.meta.slot();
        assert_eq!(slot, self.next_slot, "slots are proposed in order");
        self.next_slot = slot.next();
        let next_quorum = self.raise_barrier(&value.meta);
        let highest = self.peers.last_key_value().map_or(0, |(node, _)| *node);
        self.in_flight.insert(Proposal::new(value, next_quorum, highest));
    }

    /// Lets no later slot be proposed if `meta` begins an epoch. Returns that epoch's quorum if its
    /// members are others.
    fn raise_barrier(&mut self, meta: &ValueMeta) -> Option<NextQuorum> {
        let next = configuration(meta).filter(|next| next.rules.epoch > self.rules().epoch)?;
        self.barrier = Some(meta.slot());
        let has_other_members = next.members != self.configuration.members;
        let quorum =
            NextQuorum { members: next.members.clone(), prepare: next.rules.quorums().prepare };
        if breaks(Mutant::EpochBeforeApplied) {
            (self.barrier, self.configuration) = (None, next);
        }
        has_other_members.then_some(quorum)
    }

    /// Puts `next` into force. Returns the nodes that have lost their seats.
    pub(super) fn enter(&mut self, now: Instant, next: Configuration) -> NodeSet {
        let seats: NodeSet = next.seats().map(|seat| seat.id.0).collect();
        let gone = self.seats().without(seats);
        self.peers.retain(|node, _| seats.contains(*node));
        for node in seats.iter() {
            self.peers.entry(node).or_default();
        }
        self.configuration = next;
        self.entered_at = now;
        self.is_heartbeat_due = true;
        gone
    }

    /// An Accept of this leader. It tells of no more than is chosen, whatever `commit` is asked for.
    pub(super) fn accept(&self, commit: Slot, entries: Vec<Proposed>) -> Message {
        let entries = entries.into_iter().map(Proposed::into_value).collect();
        Message::Accept { ballot: self.ballot, commit: commit.min(self.commit), entries }
    }

    /// Counts the durable shards in an acknowledgement of `from` at this ballot. Returns the proposal,
    /// unless it is of another value or was chosen before. Only a mutant asks `sends_copies`.
    fn count(
        &mut self,
        from: u8,
        ack: &Ack,
        sends_copies: impl Fn(&Proposal) -> bool,
    ) -> Option<&Proposal> {
        let proposal = self.in_flight.get_mut(ack.slot())?;
        if proposal.meta.id != ack.id || proposal.is_chosen {
            return None;
        }
        proposal.acks.add(from, ack.held);
        proposal.is_chosen = proposal.is_chosen_in(&self.configuration);
        if is_any() && sends_copies(proposal) {
            proposal.count_singles_as_copies(&self.configuration);
        }
        Some(proposal)
    }

    /// Counts the proposals as chosen whose slots `acceptor` has applied. A value that was gathered is
    /// the one in flight, or this node would not lead any more ([`Self::is_overtaken`]).
    fn choose_applied(&mut self, acceptor: &Acceptor) {
        let is_trusted = acceptor.commit > acceptor.applied && breaks(Mutant::TrustsApplied);
        self.in_flight.choose_up_to(if is_trusted { acceptor.commit } else { acceptor.applied });
    }

    /// Moves the commit over the next slot if that is chosen, and returns it.
    fn commit_next(&mut self) -> Option<Slot> {
        self.commit = self.in_flight.pop_chosen()?;
        Some(self.commit)
    }

    /// True if the chosen value `id` is another one than is in flight for its slot, or if this
    /// leader has not reached that slot.
    pub(super) fn is_overtaken(&self, id: ValueId) -> bool {
        let next = self.next_slot.0 + self.recovered.len() as u64;
        self.in_flight.get(id.slot).is_some_and(|proposal| proposal.meta.id != id)
            || !enforced(Rule::LeaderIsAheadOfChosen, id.slot.0 < next)
    }

    /// Notes that `node` has applied up to `applied`. Returns its earlier slot, if that was lower.
    pub(super) fn note_applied(&mut self, node: u8, applied: Slot) -> Option<Slot> {
        let peer = self.peers.get_mut(&node).filter(|peer| applied > peer.applied)?;
        Some(std::mem::replace(&mut peer.applied, applied))
    }

    /// True if for `timeout` none of the `alive` peers has had the chosen slots after `applied`.
    fn is_lacking(
        &mut self,
        now: Instant,
        applied: Slot,
        alive: NodeSet,
        timeout: Duration,
    ) -> bool {
        let mut peers = self.peers.iter();
        let is_there = peers.any(|(node, peer)| alive.contains(*node) && peer.applied > applied);
        if applied >= self.commit || is_there {
            self.lacking = Stall::default();
            return false;
        }
        let waited = self.lacking.at(now, applied);
        waited.is_some_and(|waited| !enforced(Rule::WaitForSlotsIsBounded, waited < timeout))
    }

    /// Gives the next heartbeat its number. A lease counts from now.
    pub(super) fn begin_heartbeat(&mut self, now: Instant, lease: Duration) {
        self.sequence += 1;
        self.heartbeats.push(self.sequence, now, lease);
    }

    /// The latest heartbeat. It tells of no more than is chosen, whatever `commit` is asked for.
    pub(super) fn heartbeat(&self, commit: Slot) -> Message {
        let (ballot, sequence) = (self.ballot, self.sequence);
        Message::Heartbeat { ballot, sequence, commit: commit.min(self.commit) }
    }

    /// Counts the answer of `from` to a heartbeat. False if this leader has not sent it that one.
    fn count_reply(&mut self, from: u8, ballot: Ballot, sequence: u64, durable: Slot) -> bool {
        if ballot != self.ballot || sequence > self.sequence {
            return false;
        }
        let Some(peer) = self.peers.get_mut(&from) else { return false };
        if sequence >= peer.confirmed {
            // The slot may be lower than before, because the disk may have lost what it held.
            (peer.confirmed, peer.durable) = (sequence, durable);
        }
        true
    }

    /// N - Q1: with the leader, so many nodes meet every quorum that could elect another one.
    pub(super) fn confirmers_needed(&self) -> u32 {
        let quorums = self.rules().quorums();
        quorums.nodes - quorums.prepare
    }

    /// The newest heartbeat that more than N - Q1 nodes, itself included, have answered. It is 0
    /// while a configuration is `applied` but not yet in force: other members may have decided later
    /// slots.
    fn confirmed(&self, applied: Slot) -> u64 {
        let is_over = self.barrier.is_some_and(|barrier| barrier <= applied);
        if !enforced(Rule::PresentMembersConfirm, !is_over) {
            return 0;
        }
        let needed = self.confirmers_needed() as usize;
        if needed == 0 {
            return self.sequence;
        }
        let others = self.voters().filter(|(node, _)| *node != self.ballot.owner().0);
        let mut others: Vec<u64> = others.map(|(_, peer)| peer.confirmed).collect();
        others.sort_unstable_by(|a, b| b.cmp(a));
        others.get(needed - 1).copied().unwrap_or(0)
    }

    /// The heartbeat that must be confirmed for a read that arrives now, and the slot that must be
    /// applied.
    fn read_point(&self) -> (u64, Slot) {
        let is_read_early = self.commit < self.recovered_until;
        let slot = if is_read_early && breaks(Mutant::ReadsBeforeRecovered) {
            self.commit
        } else {
            self.commit.max(self.recovered_until)
        };
        // If every node is needed to prepare, no other node can lead, and no new heartbeat is needed.
        let is_next = self.confirmers_needed() > 0
            && (self.sequence == 0 || !breaks(Mutant::ConfirmsWithOlder));
        (self.sequence + u64::from(is_next), slot)
    }

    pub(super) fn check_invariants(&self) {
        if let Some(barrier) = self.barrier {
            assert_eq!(self.next_slot, barrier.next(), "proposed behind a configuration");
        }
        self.in_flight.check_invariants();
        for (slot, proposal) in self.in_flight.iter() {
            assert!(slot > self.commit && slot < self.next_slot, "{slot} out of its window");
            assert_eq!(slot, proposal.meta.slot(), "misfiled proposal");
        }
    }
}
