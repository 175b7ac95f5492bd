//! Brings a dispersed value to the leader, if a member needs shards that it was not given (rule 28).
//!
//! The leader asks all members for their shards, and then the entry node for the whole value. After
//! that it sends shards as for any value. If too few come, its ballot may propose nothing else in that
//! slot (rule 6), so it campaigns again, and phase 1 decides the slot.

use super::{Leader, Resend};
use crate::mutant::LaterMutant;
use crate::paxos::acceptor::is_sound;
use crate::paxos::message::{DispersalId, DispersalMessage};
use crate::paxos::{Paxos, Role};
use crate::time::{Duration, Instant};
use crate::types::{Bytes, NodeSet, Shard, Slot, ValueId};

/// A proposed value of which the leader has only some shards.
#[derive(Debug)]
pub(in crate::paxos) struct Dispersed {
    pub(super) id: DispersalId,
    /// The nodes that held shards when it was proposed.
    pub(super) holders: NodeSet,
    recall: Option<Recall>,
}

#[derive(Clone, Copy, Debug)]
struct Recall {
    /// True once the entry node was asked for the whole value.
    is_all: bool,
    /// The nodes that have not answered, and the end of the wait for them.
    awaited: NodeSet,
    until: Instant,
}

impl Dispersed {
    pub(super) const fn new(id: DispersalId, holders: NodeSet) -> Self {
        Self { id, holders, recall: None }
    }
}

impl Leader {
    /// The open proposal of `value` with the shards that the leader has, while these are too few.
    fn dispersed(&mut self, value: ValueId) -> Option<(&mut Dispersed, &mut Vec<Shard>)> {
        let proposal = self.in_flight.get_mut(value.slot)?;
        let is_open = proposal.meta.id == value && !proposal.is_chosen;
        Some((proposal.dispersed.as_deref_mut().filter(|_| is_open)?, &mut proposal.shards))
    }
}

impl Paxos {
    /// Begins to recall `value`, unless that has begun.
    pub(in crate::paxos) fn recall(&mut self, now: Instant, value: ValueId) {
        let Role::Leader(leader) = &mut self.role else { return };
        if leader.dispersed(value).is_none_or(|(dispersed, _)| dispersed.recall.is_some()) {
            return;
        }
        if LaterMutant::GivesUpSlot.breaks() {
            return self.replace_by_no_op(now, value.slot);
        }
        self.dispersals.recalled_count += 1;
        self.trace(|| format!("recalls {value}"));
        if !self.finish_recall(now, value) {
            self.ask_back(now, value, false);
        }
    }

    fn ask_back(&mut self, now: Instant, value: ValueId, is_all: bool) {
        let timeouts = &self.settings.timeouts;
        let wait = if is_all { timeouts.recall_from_entry } else { timeouts.recall_from_members };
        let until = now + wait + self.grace();
        let Role::Leader(leader) = &mut self.role else { return };
        let peers: NodeSet = leader.peers.keys().copied().filter(|to| *to != self.own).collect();
        leader.lateness.watch(now, timeouts);
        let Some((dispersed, _)) = leader.dispersed(value) else { return };
        let id = dispersed.id;
        let awaited = if is_all { NodeSet::one(id.entry) } else { peers };
        dispersed.recall = Some(Recall { is_all, awaited, until });
        for to in awaited.iter() {
            self.tell(to, id, DispersalMessage::Recall { value, is_all });
        }
    }

    pub(in crate::paxos) fn handle_recalled(
        &mut self,
        now: Instant,
        from: u8,
        value: ValueId,
        mut shards: Vec<Shard>,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        let proposal = leader.in_flight.get(value.slot);
        if !proposal.is_some_and(|proposal| is_sound(&proposal.meta, &shards)) {
            shards.clear();
        }
        let Some((Dispersed { recall: Some(recall), .. }, known)) = leader.dispersed(value) else {
            return;
        };
        // The entry node's answer to the first question may come after the second was asked.
        if !recall.is_all || shards.is_empty() {
            recall.awaited.remove(from);
        }
        shards.retain(|new| known.iter().all(|old| old.index != new.index));
        known.append(&mut shards);
        self.finish_recall(now, value);
    }

    /// Rebuilds `value`, and sends what is missing of it. False if too few shards are here.
    fn finish_recall(&mut self, now: Instant, value: ValueId) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        let Some(proposal) = leader.in_flight.get_mut(value.slot) else { return false };
        let (code, kind) = (proposal.meta.code, proposal.meta.protection.kind);
        if proposal.shards.len() < usize::from(code.k()) {
            return false;
        }
        let Some(payload) = self.coders.decode(&proposal.meta, &proposal.shards) else {
            return false;
        };
        (proposal.shards, proposal.dispersed) = (self.coders.encode(code, kind, &payload), None);
        self.send_again(now, Resend::Only(value.slot));
        true
    }

    /// Recalls the values that depend on a silent holder, and goes on with recalls that are stuck.
    pub(super) fn tick_recalls(&mut self, now: Instant) {
        let Role::Leader(leader) = &self.role else { return };
        let least = self.settings.timeouts.lateness(leader.rules().policy, true);
        let timeout = leader.lateness.timeout(now, least);
        let silent_for = |span: Duration| -> NodeSet {
            let peers = leader.peers.iter();
            peers
                .filter(|(_, p)| !p.is_able() || p.silence >= span)
                .map(|(node, _)| *node)
                .collect()
        };
        // A campaign costs more than a recall, and so waits for a longer silence.
        let (silent, gone) = (silent_for(timeout), silent_for(timeout * 2));
        let (members, quorums) = (leader.configuration.ids(), leader.rules().quorums());
        let (ballot, mut steps) = (leader.ballot, Vec::new());
        for (_, proposal) in leader.in_flight.iter().filter(|(_, proposal)| !proposal.is_chosen) {
            let Some(Dispersed { holders, recall, .. }) = proposal.dispersed.as_deref() else {
                continue;
            };
            let is_left =
                |node: &u8| !silent.contains(*node) || !proposal.acks.of(*node).is_empty();
            let left: NodeSet = holders.intersection(members).iter().filter(is_left).collect();
            let needed = quorums.acks_needed(proposal.meta.code.k().into(), proposal.c.into());
            let is_due = match recall {
                None => {
                    left.count() < needed && !holders.intersection(members).without(left).is_empty()
                }
                Some(Recall { awaited, until, .. }) => {
                    gone.contains_all(*awaited)
                        || now >= *until && !self.is_receiving_from(*awaited)
                }
            };
            steps.extend(is_due.then(|| (proposal.meta.id, recall.map(|recall| recall.is_all))));
        }
        for (value, has_asked_all) in steps {
            match has_asked_all {
                None => self.recall(now, value),
                Some(false) => self.ask_back(now, value, true),
                Some(true) => {
                    self.step_down(now, "too few shards of a dispersed value are left");
                    return self.campaign(self.next_ballot(), ballot);
                }
            }
        }
    }

    /// What only a mutant does: it proposes a second value in a slot.
    fn replace_by_no_op(&mut self, now: Instant, slot: Slot) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(proposal) = leader.in_flight.get_mut(slot) else { return };
        let kind = proposal.meta.protection.kind;
        (proposal.meta.header, proposal.dispersed) = (Bytes::new(), None);
        let nothing = Bytes::from(vec![0; proposal.meta.payload_bytes as usize]);
        proposal.meta.digest = kind.payload(&nothing);
        proposal.shards = self.coders.encode(proposal.meta.code, kind, &nothing);
        self.send_again(now, Resend::Only(slot));
    }
}
