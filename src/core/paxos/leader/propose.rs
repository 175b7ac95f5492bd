//! Proposes the values that phase 1 recovered, new values, dispersed ones, and configurations.
//!
//! Slots are proposed in order, each once per ballot (rule 6). After a configuration, the leader
//! proposes nothing until that configuration is applied (rule 11).

use super::{Elected, Leader};
use crate::config::policies::Pick;
use crate::config::{EpochConfig, NamedPolicy};
use crate::events::Level;
use crate::mutant::{Mutant, breaks};
use crate::paxos::acceptor::effects::Effect;
use crate::paxos::assignment::grown;
use crate::paxos::candidate::promises::SlotDecision;
use crate::paxos::message::{DispersalId, ShardedValue};
use crate::paxos::spreading::{Plan, Replicator};
use crate::paxos::{Paxos, Role};
use crate::time::Instant;
use crate::types::{Bytes, NodeSet, Shard, ShardSet, Slot, ValueId, ValueMeta};

impl Paxos {
    /// Leads after phase 1, and proposes what may have been chosen again under the same value ids.
    pub(in crate::paxos) fn lead(&mut self, now: Instant, elected: Elected) {
        let (ballot, applied, count) = (elected.ballot, elected.applied, elected.proposals.len());
        let promised: NodeSet = elected.applied_by.keys().copied().chain([self.own]).collect();
        let leader = Leader::new(now, elected);
        self.health.begin_leading(now, leader.seats(), promised);
        self.spreading.replicator = Replicator::new(now, &self.settings);
        self.acceptor.hear_chosen(applied);
        self.leader = Some(ballot);
        self.role = Role::Leader(Box::new(leader));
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
            && let Some(decision) = leader.pop_recovered(applied)
        {
            match decision {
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
    pub fn propose_policy(
        &mut self,
        now: Instant,
        wanted: EpochConfig,
        policy: NamedPolicy,
    ) -> Option<ValueId> {
        let leader = self.view().leading()?;
        if !leader.is_open() || leader.configuration.change.is_some() {
            return None;
        }
        let next = leader.configuration.with_rules(wanted);
        self.propose(now, next.encode_with(policy.own_name()), &Bytes::new())
    }

    /// True if a value of `payload_bytes` may be proposed now.
    pub fn can_propose(&self, payload_bytes: usize) -> bool {
        self.can_order(payload_bytes)
            && (payload_bytes == 0
                || self.spreading.replicator.is_window_open(self.view(), &self.health))
    }

    /// The same for a value that needs no room on this node's link, because it is dispersed.
    pub(crate) fn can_order(&self, payload_bytes: usize) -> bool {
        self.view().leading().is_some_and(|leader| {
            leader.is_open()
                && self.spreading.replicator.has_capacity(leader, self.limits(), payload_bytes)
                && !self.health.followers.holds_back()
        })
    }

    /// Proposes a value for the next slot. `None` if this node does not lead, or if a configuration
    /// is in flight ([`Self::can_propose`]).
    pub fn propose(&mut self, now: Instant, header: Bytes, payload: &Bytes) -> Option<ValueId> {
        let leader = self.view().leading().filter(|leader| leader.is_open())?;
        let id = ValueId { origin: leader.ballot, slot: leader.next_slot };
        self.propose_next(now, header, payload);
        Some(id)
    }

    pub(in crate::paxos) fn propose_next(&mut self, now: Instant, header: Bytes, payload: &Bytes) {
        let Role::Leader(leader) = &self.role else { return };
        let input = self.spreading.replicator.policy_input(leader, &self.health.followers);
        let Pick { code, c } = self.policy().pick(&input, payload.len());
        let id = ValueId { origin: leader.ballot, slot: leader.next_slot };
        let value =
            self.coders.new_value(&self.config, leader.rules().epoch, id, code, header, payload);
        self.start(now, value, Plan { c, dispersed: None });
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
        let input = self.spreading.replicator.policy_input(leader, &self.health.followers);
        let plan = Plan { c: grown(&input, meta.code, 1), dispersed: None };
        self.start(now, ShardedValue { meta, shards }, plan);
    }

    /// Proposes a dispersed put in the next slot, if [`Self::can_order`] (rule 28).
    pub(crate) fn propose_offer(&mut self, now: Instant, id: DispersalId) -> Option<ValueId> {
        let Role::Leader(leader) = &self.role else { return None };
        let plan = self.spreading.plan_for_offer(leader, id)?;
        // The entry node has coded the put for one ballot and one epoch (rules 9 and 11).
        let own = self.spreading.buffer.value(id).filter(|own| {
            own.meta.id.origin == leader.ballot && own.meta.epoch == leader.rules().epoch
        });
        let Some(mut value) = own.cloned() else {
            self.spreading.decline(id);
            return None;
        };
        value.meta.id.slot = leader.next_slot;
        let value_id = value.meta.id;
        self.start(now, value, plan);
        Some(value_id)
    }

    /// Proposes `value`, which has all its shards, or only the leader's own if it is dispersed.
    fn start(&mut self, now: Instant, value: ShardedValue, plan: Plan) {
        let Role::Leader(leader) = &mut self.role else { return };
        let slot = value.meta.slot();
        leader.propose(value);
        let own = self.spread(now, slot, plan);
        self.accept_own(slot, own);
        self.advance_commit();
    }

    /// Lets the leader's own acceptor record `shards` of the proposal in `slot`.
    pub(in crate::paxos) fn accept_own(&mut self, slot: Slot, shards: ShardSet) {
        let Role::Leader(leader) = &self.role else { return };
        let Some(proposal) = leader.in_flight.get(slot) else { return };
        if slot <= self.acceptor.applied {
            return;
        }
        let (ballot, value) = (leader.ballot, proposal.with_shards(shards).into_value());
        if let Some(ack) = self.accept(ballot, value) {
            self.effects.hold(Effect::Ack { to: self.own, ballot, ack });
        }
    }
}
