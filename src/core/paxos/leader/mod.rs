//! The proposer while it leads: slots in flight, who holds what of them, commits, confirmations.
//!
//! The policy picks the code and the assignment of shards. An assignment grows while a value is in
//! flight if too few nodes are alive for it (rule 7). That steers what is sent, never what counts
//! (rule 8): [`super::is_chosen`] alone decides, with the Q1 of the epoch in which the leader
//! proposes. Nothing is proposed behind a configuration before it is applied (rule 11).

pub(super) mod chain;
pub(super) mod confirmers;
mod deliveries;
mod flow;
mod lateness;
pub(super) mod lease;
pub(super) mod offers;
pub(super) mod proposal;
pub(super) mod propose;
mod recall;
pub(super) mod room;
mod sending;
mod stragglers;

pub(super) use sending::Resend;

use super::acceptor::is_near;
use super::assignment::grown;
use super::candidate::promises::SlotDecision;
use super::members::closing::{Closing, CommitHistory};
use super::message::{Ack, ShardedValue};
use super::{Paxos, PeerView, Role};
use crate::config::policies::PolicyInput;
use crate::config::policies::delay_model::DelayModel;
use crate::config::{Configuration, EpochConfig, Epochs, InFlightLimit};
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::time::{Duration, Instant};
use crate::types::{Ballot, Epoch, NodeSet, Shard, ShardSet, Slot, ValueId};
use confirmers::Confirmers;
use flow::Flow;
use lease::HeartbeatTimes;
use proposal::InFlight;
use std::collections::{BTreeMap, VecDeque};

#[derive(Debug)]
pub(super) struct Leader {
    pub(super) ballot: Ballot,
    pub(super) next_slot: Slot,
    /// The last slot up to which all slots are chosen.
    pub(super) commit: Slot,
    /// The time at which the value of that slot was proposed.
    chosen_at: Instant,
    pub(super) in_flight: InFlight,
    in_flight_limit: InFlightLimit,
    /// No read is served before this slot is applied.
    pub(super) recovered_until: Slot,
    /// Members and newcomer, by id.
    pub(super) peers: BTreeMap<u8, PeerState>,
    /// The number of the last heartbeat sent.
    pub(super) sequence: u64,
    /// True if all nodes must get a heartbeat now.
    pub(super) is_heartbeat_due: bool,
    pub(super) heartbeat_at: Instant,
    pub(super) confirmers: Confirmers,
    /// The time at which the commit is sent to nodes that no Accept has told of it.
    pub(super) tell_at: Option<Instant>,
    /// The configuration in force for new proposals.
    pub(super) configuration: Configuration,
    /// The slot of a configuration in flight. Nothing is proposed before it is applied.
    pub(super) barrier: Option<Slot>,
    /// Decisions of phase 1 for the slots from `next_slot` on, which wait behind the barrier.
    pub(super) recovered: VecDeque<SlotDecision>,
    pub(super) delays: DelayModel,
    /// The node that is to take over the leadership, and the time at which this is given up.
    pub(super) transfer: Option<(u8, Instant)>,
    pub(super) closing: Closing,
    pub(super) commit_history: CommitHistory,
    /// The time at which the configuration, with the change under way, came into force here.
    pub(super) entered_at: Instant,
    pub(super) heartbeats: HeartbeatTimes,
    /// The applied slot, and since when it lacks chosen slots that no live peer has applied.
    pub(super) lacking_since: Option<(Slot, Instant)>,
    /// The commit, and since when the put behind it has lacked room.
    stuck_since: Option<(Slot, Instant)>,
    chain: chain::Chain,
    pub(super) offers: offers::Offers,
    lateness: lateness::Lateness,
    /// The earliest time of the next look at followers that lag.
    stragglers_at: Instant,
}

/// What the leader knows of one node. It has an entry for itself: alive, with its own applied slot.
#[derive(Clone, Debug)]
pub(super) struct PeerState {
    /// The time at which it was last heard, or at which this leadership began, plus the time that
    /// this node has stood still since.
    pub(super) heard: Instant,
    /// True if it has promised this ballot or answered this leader.
    pub(super) has_spoken: bool,
    /// True if it has spoken, and was heard within the election timeout.
    pub(super) is_alive: bool,
    /// True if it has not spoken yet, and this leadership is younger than an election timeout.
    is_awaited: bool,
    /// True if it is so far behind that it refuses new proposals (`accept_ahead_slots`).
    is_too_far: bool,
    pub(super) deliveries: deliveries::Deliveries,
    flow: Flow,
    pub(super) applied: Slot,
    /// The last slot up to which its shards are durable.
    pub(super) durable: Slot,
    pub(super) is_low: bool,
    /// The last time at which it said that it has room, or acknowledged a payload.
    pub(super) had_room_at: Instant,
    /// True if it is sent nothing, because its disk is full and the others suffice (rule 22).
    is_spared: bool,
    pub(super) confirmed: u64,
    /// The last commit that it was sent.
    pub(super) told: Slot,
    /// Accept entries that wait to be sent.
    pub(super) outgoing: Vec<ShardedValue>,
    /// The sending time of the oldest message that is still on its way to it.
    pub(super) under_way_since: Option<Instant>,
    /// The time for which its transport has owed an acknowledgement.
    silence: Duration,
}

impl Leader {
    /// True if no live peer has the missing chosen slots and `timeout` has passed.
    fn is_lacking(&mut self, now: Instant, own: u8, applied: Slot, timeout: Duration) -> bool {
        let mut others = self.peers.iter().filter(|(node, _)| **node != own);
        let is_there = others.any(|(_, peer)| peer.is_alive && peer.applied > applied);
        if applied >= self.commit || is_there {
            self.lacking_since = None;
            return false;
        }
        match self.lacking_since {
            Some((at, since)) if at == applied => {
                !enforced(Rule::WaitForSlotsIsBounded, now.since(since) < timeout)
            }
            Some(_) | None => {
                self.lacking_since = Some((applied, now));
                false
            }
        }
    }

    /// The newest heartbeat that more than N - Q1 nodes, itself included, have answered.
    fn confirmed(&self, own: u8) -> u64 {
        let away = self.confirmers_needed();
        let others = self.voters().filter(|(node, _)| *node != own);
        let mut others: Vec<u64> = others.map(|(_, peer)| peer.confirmed).collect();
        if away == 0 {
            return self.sequence;
        }
        others.sort_unstable_by(|a, b| b.cmp(a));
        others.get(away as usize - 1).copied().unwrap_or(0)
    }

    /// Tells [`Confirmers`] who has answered the heartbeat that it times, if these are enough.
    fn note_confirmers(&mut self, now: Instant, own: u8) {
        let Some(timed) = self.confirmers.timed() else { return };
        let others = self.voters().filter(|(node, peer)| *node != own && peer.confirmed >= timed);
        let others: NodeSet = others.map(|(node, _)| node).collect();
        if others.count() >= self.confirmers_needed() {
            self.confirmers.note_confirmed(now, others, self.sequence);
        }
    }

    /// N - Q1: with the leader, so many nodes meet every quorum that could elect another one.
    fn confirmers_needed(&self) -> u32 {
        let quorums = self.rules().quorums();
        quorums.nodes - quorums.prepare
    }

    /// True if new values may be proposed: no recovered value waits, no configuration is in flight,
    /// the leadership is not being handed over, and no change of members is about to close.
    pub(super) fn is_open(&self) -> bool {
        self.barrier.is_none()
            && self.recovered.is_empty()
            && self.transfer.is_none()
            && !matches!(self.closing, Closing::Quiet { .. })
    }

    /// Policy, code and N in force for new proposals.
    pub(super) fn rules(&self) -> &EpochConfig {
        &self.configuration.rules
    }

    /// The members, whose answers count.
    pub(super) fn voters(&self) -> impl Iterator<Item = (u8, &PeerState)> {
        let peers = self.peers.iter().map(|(node, peer)| (*node, peer));
        peers.filter(|(node, _)| self.configuration.is_member(*node))
    }

    /// Enlarges the assignments in flight as far as the nodes alive need it. True if any has grown.
    fn grow_assignments(&mut self) -> bool {
        let input = self.policy_input();
        let grown: Vec<(Slot, u8)> = self
            .in_flight
            .iter()
            .filter(|(_, proposal)| !proposal.is_chosen)
            .map(|(slot, p)| (slot, p.c, grown(&input, p.meta.code, p.c)))
            .filter(|(_, c, grown)| grown > c)
            .map(|(slot, _, grown)| (slot, grown))
            .collect();
        for (slot, c) in &grown {
            if let Some(proposal) = self.in_flight.get_mut(*slot) {
                proposal.c = *c;
            }
        }
        !grown.is_empty()
    }

    /// The state by which the policy decides.
    pub(super) fn policy_input(&self) -> PolicyInput<'_> {
        let able = self.voters().filter(|(_, peer)| peer.is_able());
        let is_pressed = self.peers.values().any(|peer| peer.flow.is_pressed);
        PolicyInput {
            epoch: self.rules(),
            quorums: self.rules().quorums(),
            alive: able.map(|(node, _)| node).collect::<NodeSet>().without(self.lateness.late),
            in_flight_bytes: self.in_flight.bytes(),
            delays: if is_pressed { DelayModel::NONE } else { &self.delays },
        }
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

impl PeerState {
    /// True if it can accept new proposals. Only such nodes are sent them and counted on (rule 8).
    pub(super) fn is_able(&self) -> bool {
        self.is_alive && !self.is_too_far && !self.is_spared && !self.flow.is_left_out()
    }

    /// Updates whether the node, once it has answered a heartbeat, is too far behind to accept the
    /// first slot that is not chosen. A node that fell behind counts again when half of the
    /// distance is left, so that it does not fall out at once. It can fetch what is chosen, so this
    /// never keeps it behind.
    fn update_too_far(&mut self, commit: Slot, accept_ahead_slots: u64) {
        let ahead = accept_ahead_slots >> u32::from(self.is_too_far);
        self.is_too_far = self.confirmed > 0 && !is_near(self.applied, commit.next(), ahead);
    }

    /// The state of a node when a leadership begins. Without `has_spoken` the node counts as alive
    /// only from its first message on, because it may be the leader that died.
    pub(super) fn new(now: Instant, applied: Slot, has_spoken: bool) -> Self {
        Self {
            heard: now,
            has_spoken,
            is_alive: has_spoken,
            is_awaited: !has_spoken,
            is_too_far: false,
            deliveries: Default::default(),
            flow: Flow::default(),
            applied,
            durable: Slot::ZERO,
            is_low: false,
            had_room_at: now,
            is_spared: false,
            confirmed: 0,
            told: Slot::ZERO,
            outgoing: Vec::new(),
            under_way_since: None,
            silence: Duration::ZERO,
        }
    }
}

impl Paxos {
    pub(super) fn handle_accepted(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        applied: Slot,
        acks: &[Ack],
    ) {
        let own = self.own;
        let Role::Leader(leader) = &mut self.role else { return };
        if ballot > leader.ballot || !enforced(Rule::AcksOfThisBallot, ballot == leader.ballot) {
            return;
        }
        let Leader {
            configuration,
            peers,
            in_flight,
            in_flight_limit,
            delays,
            chain,
            lateness,
            ..
        } = &mut **leader;
        let Some(peer) = peers.get_mut(&from) else { return };
        lateness.hear(now, from, peer.is_alive);
        let is_first = !std::mem::replace(&mut peer.has_spoken, true);
        (peer.heard, peer.is_alive) = (now, peer.is_alive || is_first);
        if from != own && applied > peer.applied {
            if is_first {
                // The call of `send_again_to` below sends this peer everything.
                peer.applied = applied;
            }
            // The slots are chosen, but perhaps with other values than this ballot's, so they are
            // fetched (rule 10).
            self.acceptor.hear_chosen(applied);
        }
        for ack in acks {
            if from != own {
                delays.handle_acknowledged(now, ack.slot(), from);
                chain.note_arrived(now, ack.slot(), from);
                if peer.deliveries.note_arrived(ack.slot()) {
                    peer.flow.note_arrived(now, 1);
                }
            }
            let Some(proposal) = in_flight.get_mut(ack.slot()) else { continue };
            if proposal.meta.id != ack.id || proposal.is_chosen {
                continue;
            }
            if proposal.meta.payload_bytes > 0 {
                peer.had_room_at = now;
            }
            proposal.acks.add(from, ack.held);
            proposal.acked_at = now;
            proposal.is_chosen = proposal.is_chosen_in(configuration);
            if proposal.is_chosen {
                let bytes = proposal.meta.payload_bytes as usize;
                in_flight_limit.note_ended(now, 0, proposal.proposed_at, bytes);
            }
        }
        self.advance_commit();
        if from != own {
            self.come_nearer(now, from, applied);
        }
        if is_first {
            self.send_again_to(now, from);
        }
    }

    /// Takes a promise that came after the decision as a sign of life, and nothing else (rule 6).
    pub(super) fn hear_late_promise(&mut self, now: Instant, from: u8, ballot: Ballot) {
        if self.leader == Some(ballot) {
            self.handle_accepted(now, from, ballot, Slot::ZERO, &[]);
        }
    }

    /// True if the chosen value `id` is another one than is in flight for its slot, or if this
    /// leader has not reached that slot.
    pub(super) fn is_overtaken(&self, id: ValueId) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        let next = leader.next_slot.0 + leader.recovered.len() as u64;
        leader.in_flight.get(id.slot).is_some_and(|proposal| proposal.meta.id != id)
            || !enforced(Rule::LeaderIsAheadOfChosen, id.slot.0 < next)
    }

    /// Moves the commit over the next slots that are chosen.
    pub(super) fn advance_commit(&mut self) {
        let Role::Leader(leader) = &mut self.role else { return };
        // A value that was gathered meanwhile is the one in flight, or this node would not lead any
        // more ([`Self::is_overtaken`]).
        let (applied, commit) = (self.acceptor.applied, self.acceptor.commit);
        let is_trusted = commit > applied && breaks(Mutant::TrustsApplied);
        leader.in_flight.choose_up_to(if is_trusted { commit } else { applied });
        let before = leader.commit;
        while let Some((slot, proposed_at)) = leader.in_flight.pop_chosen() {
            (leader.commit, leader.chosen_at) = (slot, proposed_at);
            leader.delays.handle_chosen(slot);
        }
        if leader.commit > before {
            let (ballot, commit) = (leader.ballot, leader.commit);
            self.acceptor.learn_commit(ballot, commit);
        }
    }

    /// What a linearizable read must wait for: the heartbeat that confirms this leadership (compare
    /// [`Self::confirmed_sequence`]), and the read index, the slot that must be applied. `None` if
    /// this node does not lead.
    pub fn read_point(&mut self) -> Option<(u64, Slot)> {
        let Role::Leader(leader) = &mut self.role else { return None };
        leader.confirmers.is_wanted = true;
        let is_read_early = leader.commit < leader.recovered_until;
        let slot = if is_read_early && breaks(Mutant::ReadsBeforeRecovered) {
            leader.commit
        } else {
            leader.commit.max(leader.recovered_until)
        };
        // If every node is needed to prepare, no other node can lead, and no new heartbeat is
        // needed.
        let is_next = leader.confirmers_needed() > 0
            && (leader.sequence == 0 || !breaks(Mutant::ConfirmsWithOlder));
        Some((leader.sequence + u64::from(is_next), slot))
    }

    /// Tells the followers of the commit without the usual wait, because reads of theirs need it.
    pub(crate) fn tell_commit(&mut self, now: Instant) {
        if let Role::Leader(leader) = &mut self.role {
            leader.tell_at = Some(now);
        }
    }

    /// The newest heartbeat confirmed by more than N - Q1 nodes; 0 if this node does not lead. It
    /// is also 0 while a configuration is applied but not yet in force at the leader: other members
    /// may have decided later slots already.
    pub fn confirmed_sequence(&self) -> u64 {
        let is_over =
            |leader: &Leader| leader.barrier.is_some_and(|at| at <= self.acceptor.applied);
        match &self.role {
            Role::Leader(leader) if !enforced(Rule::PresentMembersConfirm, !is_over(leader)) => 0,
            Role::Leader(leader) => leader.confirmed(self.own),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => 0,
        }
    }

    pub(super) fn handle_heartbeat_reply(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        sequence: u64,
        (applied, durable, is_low): (Slot, Slot, bool),
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        if ballot != leader.ballot || sequence > leader.sequence {
            return;
        }
        let Some(peer) = leader.peers.get_mut(&from) else { return };
        // The slot may be lower than before, because the disk may have lost what it held.
        if sequence >= peer.confirmed {
            peer.durable = durable;
        }
        peer.confirmed = peer.confirmed.max(sequence);
        if breaks(Mutant::LeaseFromReply) {
            leader.heartbeats.push(sequence, now, self.config.timing.lease());
        }
        peer.is_low = is_low;
        if !is_low {
            peer.had_room_at = now;
        }
        leader.note_confirmers(now, self.own);
        self.handle_accepted(now, from, ballot, applied, &[]);
    }

    /// What a leader knows of the others.
    pub fn peers(&self) -> Vec<PeerView> {
        match &self.role {
            Role::Leader(leader) => leader
                .peers
                .iter()
                .filter(|(node, _)| **node != self.own)
                .map(|(node, peer)| PeerView {
                    node: *node,
                    is_alive: peer.is_alive,
                    applied: peer.applied,
                    durable: peer.durable,
                    is_low: peer.is_low,
                })
                .collect(),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => Vec::new(),
        }
    }

    /// A leader's periodic work: heartbeat, who is alive, step-down, what must be sent again.
    pub(super) fn tick_leader(&mut self, now: Instant) {
        let timeouts = &self.settings.timeouts;
        let (interval, silence) = (self.heartbeat_interval(), timeouts.election + self.grace());
        let Role::Leader(leader) = &mut self.role else { return };
        if now < leader.heartbeat_at {
            return;
        }
        // Followers only answer, so they were not silent while this node was too late to ask.
        let late = now.since(leader.heartbeat_at);
        for peer in leader.peers.values_mut() {
            peer.heard = now.min(peer.heard + late);
        }
        leader.heartbeat_at = now + interval;
        leader.is_heartbeat_due = true;
        let round_trips = || self.links.round_trips.iter().map(|(time, _)| *time);
        leader.delays.handle_round_trips(round_trips());
        leader.in_flight_limit.note_round_trip(0, round_trips().next().unwrap_or_default());
        let (mut back, mut lost) = (NodeSet::EMPTY, NodeSet::EMPTY);
        let own = self.own;
        let ahead_slots = self.config.limits.accept_ahead_slots;
        let is_heard = |node: u8, peer: &PeerState| node == own || now.since(peer.heard) < silence;
        let commit = leader.commit;
        leader.commit_history.note(now, commit, timeouts.keeping_up);
        let can_spare = leader.can_spare_full_disks();
        for (node, peer) in &mut leader.peers {
            let was_able = peer.is_able();
            peer.is_spared = peer.is_low && can_spare;
            peer.is_alive = is_heard(*node, peer) && peer.has_spoken;
            peer.is_awaited = is_heard(*node, peer) && !peer.has_spoken;
            if *node != own {
                peer.update_too_far(commit, ahead_slots);
            }
            if peer.is_able() && !was_able {
                back.insert(*node);
            }
            if was_able && !peer.is_able() {
                lost.insert(*node);
            }
        }
        // A node that has not spoken yet has one election timeout to do so.
        let heard_count = leader.voters().filter(|(node, peer)| is_heard(*node, peer)).count();
        let working = leader.rules().quorums().working as usize;
        if !enforced(Rule::LeaderHearsQuorum, heard_count >= working) {
            self.step_down(now, "too few nodes are heard");
            return;
        }
        if leader.is_lacking(now, own, self.acceptor.applied, timeouts.lacking_slots) {
            // The node that had applied the missing slot is gone. Because of its promise, this
            // leader has not recovered what the others accepted there. A new campaign does so.
            let ballot = leader.ballot;
            self.step_down(now, "nobody has what was chosen before it led");
            self.campaign(self.next_ballot(), ballot);
            return;
        }
        // On its return, these old values would come before the first one that needs it.
        self.unserved = self.unserved.union(lost);
        let is_change = leader.grow_assignments() || !lost.is_empty() && leader.has_relieved();
        self.send_again(now, if is_change { Resend::Everything } else { Resend::Back(back) });
        self.send_again(now, Resend::Overdue);
        self.mark_durable();
        self.leave_full_disk(now);
        self.leave_if_behind(now);
        self.withdraw_without_room(now);
    }

    /// When [`Self::tick_leader`] is due.
    pub(super) fn leader_timeout(&self) -> Option<Instant> {
        match &self.role {
            Role::Leader(leader) => {
                let others =
                    [leader.tell_at, leader.lateness.look_at, leader.confirmers.poll_timeout()];
                Some(others.into_iter().flatten().fold(leader.heartbeat_at, Instant::min))
            }
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => None,
        }
    }
}

/// The place of `node` for a value of `epoch`: the home of a shard, whoever leads (rule 4). A
/// recovered value may belong to an earlier list of members than the leader's.
pub(super) fn place_of(now: &Configuration, epochs: &Epochs, epoch: Epoch, node: u8) -> u8 {
    let earlier = (epoch < now.rules.epoch).then(|| epochs.known_home(epoch, node)).flatten();
    earlier.or_else(|| now.place(node)).unwrap_or(node)
}

/// The shards `wanted`, of all the `shards` of a value in the order of their indexes.
pub(super) fn cut(shards: &[Shard], wanted: ShardSet) -> Vec<Shard> {
    wanted.iter().map(|index| shards[usize::from(index)].clone()).collect()
}
