//! Proposes the values that phase 1 recovered, new values, and configurations.
//!
//! Slots are proposed in order, each once per ballot (rule 6). After a configuration, the leader
//! proposes nothing until that configuration is applied (rule 11).

use super::chain::Chain;
use super::confirmers::Confirmers;
use super::deliveries::Delivery;
use super::lateness::Lateness;
use super::lease::HeartbeatTimes;
use super::offers::Offers;
use super::proposal::{Acks, InFlight, Proposal};
use super::recall::Dispersed;
use super::{Leader, PeerState, cut, place_of};
use crate::config::policies::Pick;
use crate::config::policies::delay_model::DelayModel;
use crate::config::{Configuration, EpochConfig, NamedPolicy, Seat};
use crate::events::Level;
use crate::mutant::{Mutant, breaks};
use crate::paxos::acceptor::effects::Effect;
use crate::paxos::acceptor::{configuration, is_near};
use crate::paxos::assignment::{due, grown, leader_copy};
use crate::paxos::candidate::promises::SlotDecision;
use crate::paxos::members::closing::{Closing, CommitHistory};
use crate::paxos::message::{DispersalMessage, ShardedValue};
use crate::paxos::{Feature, Paxos, Role};
use crate::time::Instant;
use crate::types::{
    Ballot, Bytes, Code, NODES_MAX, NodeSet, Protection, Shard, ShardSet, Slot, ValueId, ValueMeta,
};
use std::collections::BTreeMap;
use std::sync::Arc;

impl Leader {
    /// Lets no later slot be proposed if `meta` begins an epoch. Returns that epoch's members if they
    /// are others, with the number of them that must also accept it.
    fn raise_barrier(&mut self, meta: &ValueMeta) -> Option<(Arc<[Seat]>, u32)> {
        let next = configuration(meta).filter(|next| next.rules.epoch > self.rules().epoch)?;
        self.barrier = Some(meta.slot());
        let also = (next.members != self.configuration.members)
            .then(|| (next.members.clone(), next.rules.quorums().prepare));
        if breaks(Mutant::EpochBeforeApplied) {
            (self.barrier, self.configuration) = (None, next);
        }
        also
    }
}

impl Paxos {
    /// Leads after phase 1, and proposes what may have been chosen again under the same value ids.
    pub(in crate::paxos) fn lead(
        &mut self,
        now: Instant,
        ballot: Ballot,
        (applied, configuration): (Slot, Configuration),
        proposals: Vec<SlotDecision>,
        applied_by: &BTreeMap<u8, Slot>,
    ) {
        let own = self.own;
        let count = proposals.len();
        let peers = configuration.seats().map(|seat| {
            let applied = applied_by.get(&seat.id.0).copied().unwrap_or_default();
            let has_spoken = seat.id.0 == own || applied_by.contains_key(&seat.id.0);
            let is_low = self.told_full.contains(seat.id.0);
            (seat.id.0, PeerState { is_low, ..PeerState::new(now, applied, has_spoken) })
        });
        let peers = peers.collect();
        let next_slot = Slot(applied.0 + 1 + count as u64);
        self.acceptor.hear_chosen(applied);
        self.leader = Some(ballot);
        // A large message from the previous leader says nothing about what this leader lacks.
        self.handle_receiving(NodeSet::EMPTY);
        self.role = Role::Leader(Box::new(Leader {
            ballot,
            next_slot: applied.next(),
            commit: applied,
            chosen_at: now,
            in_flight: InFlight::default(),
            in_flight_limit: self.settings.in_flight.clone(),
            recovered_until: Slot(next_slot.0 - 1),
            peers,
            sequence: 0,
            is_heartbeat_due: true,
            heartbeat_at: now,
            confirmers: Confirmers::default(),
            tell_at: None,
            configuration,
            barrier: None,
            recovered: proposals.into(),
            delays: DelayModel::new(NODES_MAX.into()),
            transfer: None,
            closing: Closing::NotBefore(now),
            commit_history: CommitHistory::new(now, applied),
            entered_at: now,
            heartbeats: HeartbeatTimes::default(),
            lacking_since: None,
            stuck_since: None,
            chain: Chain::default(),
            offers: Offers::default(),
            lateness: Lateness::default(),
            stragglers_at: now,
        }));
        self.elections.note_won();
        self.trace(|| format!("leads at {ballot}: applied {applied}, {count} recovered"));
        let text = format!("leads at {ballot}, with {count} values recovered");
        self.events.push(Level::Info, text);
        self.propose_recovered(now);
        self.acceptor.apply_known();
    }

    /// Proposes what phase 1 decided, up to a configuration. The rest follows when that is applied.
    fn propose_recovered(&mut self, now: Instant) {
        let applied = self.acceptor.applied;
        while let Role::Leader(leader) = &mut self.role
            && leader.barrier.is_none()
            && let Some(proposal) = leader.recovered.pop_front()
        {
            if leader.next_slot <= applied {
                // The slot was gathered meanwhile: it is chosen, and nothing is proposed (rule 5).
                leader.commit = leader.commit.max(leader.next_slot);
                leader.next_slot = leader.next_slot.next();
                continue;
            }
            match proposal {
                SlotDecision::Value { meta, shards } => self.re_propose(now, meta, &shards),
                SlotDecision::NoOp => self.propose_next(now, Bytes::new(), &Bytes::new()),
            }
        }
    }

    /// Puts the configuration in flight into force once it is applied.
    pub(in crate::paxos) fn pass_barrier(&mut self, now: Instant) {
        let applied = self.acceptor.applied;
        let Role::Leader(leader) = &mut self.role else { return };
        if leader.barrier.is_none_or(|barrier| barrier > applied) {
            return;
        }
        leader.barrier = None;
        let next = self.acceptor.epochs.current.clone();
        self.trace(|| format!("in force: {next:?}"));
        if !self.enter_configuration(now, next) {
            return;
        }
        self.propose_recovered(now);
        if let Role::Leader(leader) = &self.role
            && leader.next_slot <= applied
        {
            self.step_down(now, "later slots are chosen already");
        }
    }

    /// Proposes an epoch with the rules of `wanted`, numbered after the one in force. `None` if
    /// this node does not lead, another configuration is in flight, or a change of members is under
    /// way. `policy` is of the family in `wanted`.
    #[doc(hidden)]
    pub fn propose_policy(
        &mut self,
        now: Instant,
        wanted: EpochConfig,
        policy: NamedPolicy,
    ) -> Option<ValueId> {
        let Role::Leader(leader) = &self.role else { return None };
        if !leader.is_open() {
            return None;
        }
        if leader.configuration.change.is_some() {
            return None;
        }
        let next = leader.configuration.with_rules(wanted);
        self.propose(now, next.encode_with(policy.own_name()), &Bytes::new())
    }

    /// True if a value of `payload_bytes` may be proposed now.
    pub fn can_propose(&self, payload_bytes: usize) -> bool {
        match &self.role {
            Role::Leader(leader) => {
                let limit = &leader.in_flight_limit;
                leader.is_open()
                    && !leader.in_flight.is_full(self.limits(), limit, payload_bytes)
                    && !leader.is_held_back()
            }
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => false,
        }
    }

    /// Proposes a value for the next slot. `None` if this node does not lead, or if a configuration
    /// is in flight ([`Self::can_propose`]).
    pub fn propose(&mut self, now: Instant, header: Bytes, payload: &Bytes) -> Option<ValueId> {
        let Role::Leader(leader) = &self.role else { return None };
        if !leader.is_open() {
            return None;
        }
        let (slot, origin) = (leader.next_slot, leader.ballot);
        self.propose_next(now, header, payload);
        Some(ValueId { origin, slot })
    }

    pub(in crate::paxos) fn propose_next(&mut self, now: Instant, header: Bytes, payload: &Bytes) {
        let Role::Leader(leader) = &self.role else { return };
        let Pick { code, c } = self.policy().pick(&leader.policy_input(), payload.len());
        let id = ValueId { origin: leader.ballot, slot: leader.next_slot };
        let ShardedValue { meta, shards } = self.code_value(id, code, header, payload);
        self.start(now, meta, shards, c, None);
    }

    /// A new value of the epoch in force, with all its shards.
    pub(in crate::paxos) fn code_value(
        &mut self,
        id: ValueId,
        code: Code,
        header: Bytes,
        payload: &Bytes,
    ) -> ShardedValue {
        let kind = self.config.digest;
        let shards = self.coders.encode(code, kind, payload);
        let has_list = self.config.cross_checksum && code.k() > 1;
        let listed = has_list.then(|| shards.iter().map(|shard| shard.digest).collect());
        let meta = ValueMeta {
            id,
            epoch: self.epoch().epoch,
            code,
            payload_bytes: u32::try_from(payload.len()).expect("values are at most 16 MiB"),
            digest: kind.payload(payload),
            protection: Protection { kind, shards: listed },
            header,
        };
        ShardedValue { meta, shards }
    }

    /// Proposes a recovered value again. It keeps its value id and its code (rule 3).
    fn re_propose(&mut self, now: Instant, mut meta: ValueMeta, known: &[Shard]) {
        let Some(payload) = self.coders.decode(&meta, known) else {
            // Each shard matches its own digest, but the payload does not match the value's: the
            // value is forged or mixed. Nothing may be proposed in its place, so this node cannot
            // lead.
            let id = meta.id;
            self.trace(|| format!("cannot rebuild {id}: its digest does not match"));
            self.step_down(now, "a recovered value does not match its digest");
            return;
        };
        let Role::Leader(leader) = &self.role else { return };
        if breaks(Mutant::RenamesValue) {
            meta.id.origin = leader.ballot;
        }
        if meta.code.k() > 1 && breaks(Mutant::RecodesValue) {
            meta.code = leader.rules().copies();
        }
        let shards = self.coders.encode(meta.code, meta.protection.kind, &payload);
        let Role::Leader(leader) = &self.role else { return };
        let c = grown(&leader.policy_input(), meta.code, 1);
        self.start(now, meta, shards, c, None);
    }

    /// Sends a value to the followers. Of a `dispersed` one, `shards` are only the leader's own.
    pub(super) fn start(
        &mut self,
        now: Instant,
        meta: ValueMeta,
        shards: Vec<Shard>,
        c: u8,
        dispersed: Option<Dispersed>,
    ) {
        let (own, ahead_slots) = (self.own, self.limits().accept_ahead_slots);
        let timeout = self.settings.timeouts.accept_resend;
        let message_bytes = self.limits().message_bytes();
        let is_relayed = meta.code.k() == 1 && meta.payload_bytes > 0 && self.policy().is_relayed();
        let Role::Leader(leader) = &mut self.role else { return };
        // Followers that disperse values of their own have no room on their links to relay others.
        let is_relayed = is_relayed && leader.offers.is_empty();
        let slot = meta.slot();
        assert_eq!(slot, leader.next_slot, "slots are proposed in order");
        leader.next_slot = slot.next();
        let also = leader.raise_barrier(&meta);
        let relieved = leader.relieved(NodeSet::EMPTY, meta.code, c);
        let Leader { configuration, peers, ballot, delays, chain, in_flight, .. } = &mut **leader;
        let ballot = *ballot;
        let epochs = &self.acceptor.epochs;
        let home = |node: u8| place_of(configuration, epochs, meta.epoch, node);
        let due_to = |node: u8| {
            let c = if relieved.contains(node) { 1 } else { c };
            due(meta.code, home(node), c, ShardSet::EMPTY)
        };
        let is_able =
            |peer: &PeerState| peer.is_able() && is_near(peer.applied, meta.slot(), ahead_slots);
        let mut served = NodeSet::one(own);
        let mut bare = Vec::new();
        if let Some(Dispersed { id, holders, .. }) = dispersed {
            served = NodeSet::ALL;
            for (to, _) in peers.iter().filter(|(to, peer)| **to != own && is_able(peer)) {
                let is_counted = holders.contains(*to);
                bare.push((
                    *to,
                    id,
                    DispersalMessage::AcceptHeld { meta: meta.clone(), is_counted },
                ));
            }
        } else if is_relayed {
            // A node that has answered a heartbeat follows this ballot.
            let able = peers.iter().filter(|(_, peer)| is_able(peer) && peer.confirmed > 0);
            let able: NodeSet = able.map(|(node, _)| *node).collect();
            let able = able.intersection(self.features.with(Feature::RelayedValues));
            let value = ShardedValue { meta: meta.clone(), shards: shards[..1].to_vec() };
            served = served.union(chain.send(now, value, able, home, &self.links));
        }
        for (to, peer) in
            peers.iter_mut().filter(|(to, peer)| !served.contains(**to) && is_able(peer))
        {
            let shards = cut(&shards, due_to(*to));
            peer.outgoing.push(ShardedValue { meta: meta.clone(), shards });
        }
        let entry = dispersed.as_ref().map(|dispersed| dispersed.id.entry);
        let payload_bytes = meta.payload_bytes as usize;
        for (_, peer) in peers.iter_mut().filter(|(to, _)| self.reports.of(**to).is_some()) {
            peer.flow.note_proposed();
            if is_able(peer) {
                peer.deliveries.push(Delivery { slot, proposed_at: now, entry, payload_bytes });
            }
        }
        if configuration.rules.policy.is_adaptive() {
            let shard_bytes = shards.first().map_or(0, |shard| shard.bytes.len());
            delays.handle_load(in_flight.bytes());
            delays.handle_proposed(now, slot, shard_bytes * usize::from(c));
        }
        // More shards on the leader do no harm: the choice rule counts what each node acknowledged.
        let copy = self.config.leader_copy.then(|| leader_copy(&meta, home(own), message_bytes));
        let is_watched = dispersed.is_some() || is_relayed || meta.code.k() > 1;
        let own = match dispersed {
            Some(_) => shards.clone(),
            None => cut(&shards, copy.unwrap_or_else(|| due_to(own))),
        };
        let proposal = Proposal {
            meta: meta.clone(),
            shards,
            dispersed: dispersed.map(Box::new),
            acks: Acks::new(peers),
            also,
            c,
            proposed_at: now,
            acked_at: now,
            sent_at: now,
            send_again_at: now + timeout,
            tries: 0,
            is_chosen: false,
        };
        leader.in_flight.insert(proposal);
        if is_watched {
            leader.lateness.watch(now, &self.settings.timeouts);
        }
        bare.into_iter().for_each(|(to, id, message)| self.tell(to, id, message));
        self.accept_own(ballot, ShardedValue { meta, shards: own });
        self.advance_commit();
    }

    pub(super) fn accept_own(&mut self, ballot: Ballot, value: ShardedValue) {
        if value.meta.slot() <= self.acceptor.applied {
            return;
        }
        if let Some(ack) = self.accept(ballot, value) {
            self.effects.hold(Effect::Ack { to: self.own, ballot, ack });
        }
    }
}
