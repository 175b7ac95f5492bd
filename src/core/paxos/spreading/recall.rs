//! Brings a dispersed value to the leader, if a member needs shards that it was not given (rule 28).
//!
//! The leader asks all members for their shards, and then the entry node for the whole value. After
//! that it sends shards as for any value. If too few come, its ballot may propose nothing else in that
//! slot (rule 6), so it campaigns again, and phase 1 decides the slot.

use super::{Action, Context, Replicator, Spreading};
use crate::mutant::{Mutant, breaks};
use crate::paxos::acceptor::is_sound;
use crate::paxos::coders::Coders;
use crate::paxos::leader::proposal::Proposal;
use crate::paxos::message::{DispersalId, DispersalMessage};
use crate::time::{Duration, Instant};
use crate::types::{NodeSet, Shard, ValueId};

/// A proposed value of which the leader has only some shards.
#[derive(Debug)]
pub(in crate::paxos) struct Dispersed {
    pub(super) id: DispersalId,
    /// The nodes that had buffered shards when it was proposed.
    pub(super) holders: NodeSet,
    stage: Stage,
    /// The shards that a recall has brought so far, with the leader's own.
    shards: Vec<Shard>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The holders are to acknowledge it.
    Awaited,
    /// All members were asked for their shards.
    FromMembers(Question),
    /// The entry node was asked for the whole value.
    FromEntry(Question),
}

/// The nodes that have not answered, and the end of the wait for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Question {
    awaited: NodeSet,
    until: Instant,
}

impl Dispersed {
    pub(super) const fn new(id: DispersalId, holders: NodeSet) -> Self {
        Self { id, holders, stage: Stage::Awaited, shards: Vec::new() }
    }
}

impl<'a> Context<'a> {
    /// The proposal of `value`, while it is not chosen.
    fn open_proposal(self, value: ValueId) -> Option<&'a Proposal> {
        let proposal = self.view.leading()?.in_flight.get(value.slot)?;
        (proposal.meta.id == value && !proposal.is_chosen).then_some(proposal)
    }
}

impl Replicator {
    fn dispersed(&mut self, value: ValueId) -> Option<&mut Dispersed> {
        self.open.get_mut(value.slot)?.dispersed.as_deref_mut()
    }

    /// Rebuilds the value of `proposal`, which then is an ordinary one. `None` if too few shards are
    /// here.
    fn finish_recall(&mut self, coders: &mut Coders, proposal: &Proposal) -> Option<Action> {
        let sending = self.open.get_mut(proposal.meta.slot())?;
        let shards = &sending.dispersed.as_ref()?.shards;
        if shards.len() < usize::from(proposal.meta.code.k()) {
            return None;
        }
        let value = coders.rebuild(proposal.meta.clone(), shards)?;
        sending.dispersed = None;
        Some(Action::Recalled(value))
    }
}

impl Spreading {
    /// Begins to recall `value`, unless that has begun.
    pub(super) fn recall(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
        value: ValueId,
        actions: &mut Vec<Action>,
    ) {
        let Some(proposal) = context.open_proposal(value) else { return };
        let Some(sending) = self.replicator.open.get_mut(value.slot) else { return };
        let Some(dispersed) = sending.dispersed.as_mut().filter(|one| one.stage == Stage::Awaited)
        else {
            return;
        };
        if breaks(Mutant::GivesUpSlot) {
            sending.dispersed = None;
            return actions.push(Action::GiveUpSlot(value.slot));
        }
        dispersed.shards.clone_from(&proposal.shards);
        self.recalled_count += 1;
        if context.view.is_traced {
            actions.push(Action::Trace(format!("recalls {value}")));
        }
        // The leader's own shards suffice if they are a full copy.
        match self.replicator.finish_recall(coders, proposal) {
            Some(action) => actions.push(action),
            None => self.ask_back(now, context, value),
        }
    }

    /// Takes the recall of `value` to its next stage, and asks the nodes of that.
    fn ask_back(&mut self, now: Instant, context: Context<'_>, value: ValueId) {
        let (view, timeouts) = (context.view, context.view.timeouts);
        let Some(leader) = view.leading() else { return };
        self.replicator.watch(now, timeouts);
        let Some(dispersed) = self.replicator.dispersed(value) else { return };
        let (id, is_all) = (dispersed.id, dispersed.stage != Stage::Awaited);
        let (awaited, wait) = if is_all {
            (NodeSet::one(id.entry), timeouts.recall_from_entry)
        } else {
            (leader.seats().without(NodeSet::one(view.own)), timeouts.recall_from_members)
        };
        // The answers wait behind long values.
        let until = now + wait + context.grace() + context.health.followers.skew;
        let question = Question { awaited, until };
        dispersed.stage =
            if is_all { Stage::FromEntry(question) } else { Stage::FromMembers(question) };
        for to in awaited.iter() {
            self.notify(to, id, DispersalMessage::Recall { value, is_all });
        }
    }

    pub(super) fn handle_recalled(
        &mut self,
        context: Context<'_>,
        coders: &mut Coders,
        from: u8,
        value: ValueId,
        mut shards: Vec<Shard>,
    ) -> Option<Action> {
        let proposal = context.open_proposal(value)?;
        let dispersed = self.replicator.dispersed(value)?;
        if !is_sound(&proposal.meta, &shards) {
            shards.clear();
        }
        match &mut dispersed.stage {
            Stage::Awaited => return None,
            // The entry node's answer to the first question may come after the second was asked.
            Stage::FromEntry(_) if !shards.is_empty() => {}
            Stage::FromMembers(question) | Stage::FromEntry(question) => {
                question.awaited.remove(from)
            }
        }
        shards.retain(|new| dispersed.shards.iter().all(|old| old.index != new.index));
        dispersed.shards.append(&mut shards);
        self.replicator.finish_recall(coders, proposal)
    }

    /// Recalls the values that depend on a silent holder, and goes on with recalls that are stuck.
    pub(in crate::paxos) fn tick_recalls(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        for (value, stage) in self.stuck_values(now, context) {
            match stage {
                Stage::Awaited => self.recall(now, context, coders, value, &mut actions),
                Stage::FromMembers(_) => self.ask_back(now, context, value),
                Stage::FromEntry(_) => {
                    actions.push(Action::CampaignAgain(
                        "too few shards of a dispersed value are left",
                    ));
                    break;
                }
            }
        }
        actions
    }

    /// The dispersed values that get no further in their stage.
    fn stuck_values(&self, now: Instant, context: Context<'_>) -> Vec<(ValueId, Stage)> {
        let (mut stuck, followers) = (Vec::new(), &context.health.followers);
        let Some(leader) = context.view.leading() else { return stuck };
        let least = context.view.timeouts.lateness(leader.rules().policy, true);
        let timeout = followers.lateness.timeout(now, least) + followers.skew / 4;
        let silent_for =
            |span: Duration| followers.select(|one| !one.is_able() || one.silence >= span);
        // A campaign costs more than a recall, and so waits for a longer silence.
        let (silent, gone) = (silent_for(timeout), silent_for(timeout * 2));
        for proposal in leader.in_flight.open() {
            let Some(sending) = self.replicator.open.get(proposal.meta.slot()) else { continue };
            let Some(dispersed) = &sending.dispersed else { continue };
            let is_stuck = match dispersed.stage {
                Stage::Awaited => {
                    let holders = dispersed.holders.intersection(leader.configuration.ids());
                    let failed = holders.intersection(silent).without(proposal.acks.nodes());
                    let k = proposal.meta.code.k().into();
                    let needed = leader.rules().quorums().acks_needed(k, sending.c.into());
                    !failed.is_empty() && holders.without(failed).count() < needed
                }
                Stage::FromMembers(Question { awaited, until })
                | Stage::FromEntry(Question { awaited, until }) => {
                    gone.contains_all(awaited)
                        || now >= until && !context.health.is_receiving_from(awaited)
                }
            };
            if is_stuck {
                stuck.push((proposal.meta.id, dispersed.stage));
            }
        }
        stuck
    }
}
