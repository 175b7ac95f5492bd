//! Gathering: collects k shards of a chosen value from nodes that have applied it.
//!
//! One mechanism serves three needs: a node that missed slots gets its own shard, decoded and coded
//! anew; a new leader gets the slots that others have applied; a read gets a value that is not at
//! hand. Only applied slots are served, so everything gathered is chosen. Digests verify each
//! shard, and the payload after decoding.

mod asking;
mod table;

pub(super) use asking::Request;
pub(super) use table::{GatherLoad, Gathers, VALUES_MIN};

use super::hedging::HedgeTimer;
use super::{Action, CatchUp, Context, Step};
use crate::config::InFlightLimit;
use crate::paxos::acceptor::is_sound;
use crate::paxos::coders::{Coders, Rebuilt};
use crate::paxos::learner::{Chosen, ChosenShards, Repair};
use crate::paxos::view::View;
use crate::time::Instant;
use crate::types::{Bytes, NodeSet, Shape, Shard, Slot};
use std::collections::BTreeMap;

#[derive(Debug)]
pub(in crate::paxos) struct Gather {
    /// True if a read waits for the payload.
    pub(super) wants_payload: bool,
    /// Set if the value is applied and this node lacks shards of it.
    repair: Option<Repair>,
    /// The length of the payload, as far as the read or repair knows it.
    payload_bytes: usize,
    began: Instant,
    meta: Option<Chosen>,
    shards: BTreeMap<u8, Shard>,
    /// The peers that were asked.
    asked: NodeSet,
    /// The peers among them that have answered anything.
    answered: NodeSet,
    /// The peers that sent shards and may hold more, and whether they were asked for those.
    givers: NodeSet,
    has_asked_givers: bool,
    /// False as long as every giver is a member that has shown one shard to be all that it holds.
    may_have_surplus: bool,
    pub(super) hedge: HedgeTimer,
    try_again_at: Instant,
    /// The number of repeated requests. Each one waits longer, to spare a slow link.
    pub(super) tries: u32,
    /// True until the own log has answered. Shards of peers count only from then on.
    is_local: bool,
    /// True as long as a read waits for all data shards, although the own shard would stand in for one.
    shuns_parity: bool,
}

/// What a peer's answer says beside its values.
#[derive(Debug)]
pub(in crate::paxos) struct Answer {
    pub(in crate::paxos) from: u8,
    pub(in crate::paxos) applied: Slot,
    /// Up to this slot its log may have dropped values.
    pub(in crate::paxos) floor: Slot,
    /// The slots that it cannot answer for.
    pub(in crate::paxos) missing: Vec<Slot>,
}

/// The result of a gather for a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gathered {
    /// The slot whose value was gathered.
    pub slot: Slot,
    /// The payload of that value.
    pub payload: Bytes,
}

/// Gathers for reads and repairs.
impl CatchUp {
    /// Starts to gather the payload of an applied slot. False if too many gathers are under way.
    pub(in crate::paxos) fn gather_for_read(
        &mut self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        payload_bytes: usize,
        is_slow_to_decode: bool,
    ) -> bool {
        assert!(slot <= context.view.acceptor.applied, "{slot} is not applied");
        if !self.gathers.has_capacity(slot, false, context.view.limits()) {
            return false;
        }
        let gather = self.gathers.remove(slot).unwrap_or_else(|| {
            self.actions.push_back(Action::ReadForGather(slot));
            let shuns_parity = is_slow_to_decode && self.can_shun_parity(context, slot);
            Gather { is_local: true, shuns_parity, ..Gather::new(now) }
        });
        self.gathers.insert(slot, Gather { wants_payload: true, payload_bytes, ..gather });
        true
    }

    pub(in crate::paxos) const fn read_limit(&self) -> &InFlightLimit {
        &self.gathers.read_limit
    }

    /// Ends the gather of an applied slot, unless a repair needs it too.
    pub(in crate::paxos) fn cancel_read(&mut self, slot: Slot) {
        if let Some(gather) = self.gathers.remove(slot).filter(|gather| gather.repair.is_some()) {
            self.gathers.insert(slot, Gather { wants_payload: false, ..gather });
        }
    }

    pub(in crate::paxos) fn poll_gathered(&mut self) -> Option<Gathered> {
        self.gathered.pop_front()
    }

    /// Starts to gather an applied value of which the log has `stored`. False if too many gathers are
    /// under way, or this node does not know its place yet.
    pub(in crate::paxos) fn gather_for_repair(
        &mut self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        payload_bytes: usize,
        stored: Option<ChosenShards>,
        repair: Repair,
    ) -> bool {
        let view = context.view;
        assert!(slot <= view.acceptor.applied, "{slot} is not applied");
        let is_new = self.gathers.get(slot).is_none();
        let window = self.missed.repair_window.values() + self.missed.stuck_repairs;
        if !view.has_place()
            || !self.gathers.has_capacity(slot, true, view.limits())
            || is_new && self.gathers.repair_count() >= window
        {
            return false;
        }
        let gather = self.gathers.remove(slot).unwrap_or_else(|| Gather::new(now));
        self.gathers.insert(slot, Gather { repair: Some(repair), payload_bytes, ..gather });
        if is_new {
            self.continue_gather(slot, stored);
        }
        true
    }

    /// Ends the repair of `slot`, and its gather unless a read needs it too.
    pub(in crate::paxos) fn cancel_repair(&mut self, slot: Slot) {
        if let Some(gather) = self.gathers.remove(slot).filter(|gather| gather.wants_payload) {
            self.gathers.insert(slot, Gather { repair: None, ..gather });
        }
    }

    pub(in crate::paxos) fn poll_repaired(&mut self) -> Option<(Slot, Shape)> {
        self.repaired.pop_front()
    }

    /// Handles the log's answer for a slot that is gathered.
    pub(in crate::paxos) fn continue_gather(&mut self, slot: Slot, stored: Option<ChosenShards>) {
        let Some(gather) = self.gathers.get_mut(slot) else { return };
        gather.is_local = false;
        if let Some(stored) = stored {
            gather.shuns_parity &= stored.shards.len() == 1;
            gather.meta = Some(stored.meta);
            gather.may_have_surplus |= stored.shards.len() > 1;
            gather.shards = stored.shards.into_iter().map(|shard| (shard.index, shard)).collect();
        }
        let otherwise = Some(Request::beside(gather.unanswered()));
        self.steps.push_back(Step::Finish { slot, otherwise });
    }
}

/// The answers of peers, and the end of a gather.
impl CatchUp {
    pub(in crate::paxos) fn handle_shards(
        &mut self,
        now: Instant,
        context: Context<'_>,
        answer: Answer,
        entries: impl IntoIterator<Item = ChosenShards>,
    ) {
        let (from, links) = (answer.from, &context.health.links);
        self.silent.remove(from);
        for value in entries {
            if let Some(gather) = self.gathers.get_mut(value.meta.slot()) {
                gather.answered.insert(from);
                // The answer of a near peer says nothing of those that are far away.
                let far = gather.unanswered().iter().map(|peer| links.distance(peer)).max();
                let least = context.view.timeouts.hedge_min + far.unwrap_or_default();
                gather.hedge.note_answered(now, least);
                self.last_answers.insert(from, gather.hedge.answer(now));
            }
            self.steps.push_back(Step::Take { from, value });
        }
        for slot in &answer.missing {
            if let Some(gather) = self.gathers.get_mut(*slot) {
                gather.answered.insert(from);
            }
        }
        self.steps.extend([Step::HandleMissing(answer), Step::CatchUp]);
    }

    pub(super) fn take_shards(
        &mut self,
        now: Instant,
        context: Context<'_>,
        from: u8,
        value: ChosenShards,
    ) {
        let (view, slot) = (context.view, value.meta.slot());
        let Some(gather) = self.gathers.get_mut(slot).filter(|gather| !gather.is_local) else {
            return;
        };
        if let Some(known) = &gather.meta {
            // Both nodes have applied the slot, so two different values mean that agreement is
            // broken.
            assert_eq!(known.id, value.meta.id, "two values chosen for {slot}");
        }
        // For an applied value the own log's record takes precedence over what a peer says.
        let meta = match &gather.meta {
            Some(known) if slot <= view.acceptor.applied => known,
            Some(_) | None => &value.meta,
        };
        if !is_sound(meta, &value.shards) {
            let (what, details) = ("has received damaged shards", format!("{slot} from n{from}"));
            self.actions.push_back(Action::Warn { what, peer: Some(from), details });
            return self.ask(now, context, slot, Request::PLAIN);
        }
        if gather.meta.is_none() && !gather.is_for_applied() {
            self.missed.note_usual(value.meta.payload_bytes);
            self.missed.note_length(value.meta.payload_bytes as usize, view.limits());
        }
        gather.givers.insert(from);
        gather.may_have_surplus |=
            value.shards.len() > 1 || !view.newest_configuration().is_member(from);
        gather.meta.get_or_insert(value.meta);
        // Two nodes may hold the same shard of a value that is older than one node's membership.
        let known_count = gather.shards.len();
        for shard in value.shards {
            gather.shards.insert(shard.index, shard);
        }
        let is_empty_handed = gather.shards.len() == known_count;
        let is_in_vain = is_empty_handed || gather.unanswered().without(self.silent).is_empty();
        self.steps
            .push_front(Step::Finish { slot, otherwise: is_in_vain.then_some(Request::PLAIN) });
    }

    /// Asks for a snapshot if the peer has dropped the next slot, and asks others for all that it
    /// lacks.
    pub(super) fn handle_missing(&mut self, now: Instant, context: Context<'_>, answer: &Answer) {
        let next = context.view.acceptor.applied.next();
        if answer.floor >= next && answer.missing.contains(&next) {
            // A peer that has lost its state may have a floor that it has not reached again.
            self.start_restore(
                now,
                context,
                answer.from,
                answer.floor.min(answer.applied).max(next),
            );
        }
        self.do_next(answer.missing.iter().copied().map(Step::AskOthers));
    }

    pub(super) fn ask_others(&mut self, now: Instant, context: Context<'_>, slot: Slot) {
        let Some(gather) = self.gathers.get(slot) else { return };
        let request = if gather.wants_payload {
            Request::PLAIN
        } else {
            // No client waits, so the shards that other peers still owe are not asked for twice.
            Request::beside(gather.unanswered().without(self.silent))
        };
        self.ask(now, context, slot, request);
    }

    /// Queues a repeat for each gather whose request is overdue.
    pub(super) fn find_overdue(&mut self, now: Instant, context: Context<'_>) {
        let (mut places, mut surplus) = (self.missed_max(context.view.limits()), Vec::new());
        let mut overdue = Vec::new();
        for (slot, gather) in self.gathers.iter() {
            let is_due = !gather.is_local && gather.try_again_at <= now && !gather.has_all();
            if !is_due || self.is_queued_at_peers(now, context, gather) {
                continue;
            }
            if !gather.is_for_applied() {
                if places == 0 {
                    // The values are longer than was expected. This one is gathered in its turn.
                    surplus.push(slot);
                    continue;
                }
                places -= 1;
            }
            overdue.push(Step::Repeat(slot));
        }
        self.steps.extend(overdue);
        for slot in surplus {
            self.gathers.remove(slot);
        }
    }

    /// Repeats the overdue request for `slot`.
    pub(super) fn repeat(&mut self, now: Instant, context: Context<'_>, slot: Slot) {
        let Some(gather) = self.gathers.get(slot) else { return };
        let (tries, answered, is_read) = (gather.tries, gather.answered, gather.wants_payload);
        let queued = if is_read { NodeSet::EMPTY } else { self.queued_at(now, context, gather) };
        let late = gather.unanswered().without(queued);
        self.silent = self.silent.union(late);
        if !is_read && let Some(gather) = self.gathers.get_mut(slot) {
            // A peer that still reports has lost the request, and may be asked again (rule 29).
            gather.asked =
                gather.asked.without(late.intersection(context.health.reports.recent(now)));
        }
        let request = if queued.is_empty() { Request::REPEATED } else { Request::beside(queued) };
        self.ask(now, context, slot, Request { is_late: true, ..request });
        if tries >= TRIES_MAX && !context.health.is_receiving_from(NodeSet::ALL) {
            self.restore_in_place_of(now, context, slot, answered);
        }
    }

    /// The gathers that have all shards and waited for a configuration to be applied.
    pub(super) fn complete_gathers(&self, view: View<'_>) -> Vec<Slot> {
        let mut complete = Vec::new();
        if !view.has_place() {
            return complete;
        }
        for (slot, gather) in self.gathers.iter() {
            let is_known =
                gather.meta.as_ref().is_some_and(|meta| meta.epoch <= view.acceptor.rules().epoch);
            if !gather.is_local && gather.has_all() && is_known {
                complete.push(slot);
            }
        }
        complete
    }

    /// Ends the gather of `slot` if that is possible now, and `otherwise` asks for more shards.
    pub(super) fn finish(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
        slot: Slot,
        otherwise: Option<Request>,
    ) {
        let Some(gather) = self.gathers.get(slot) else { return };
        if let Some(meta) = &gather.meta
            && context.view.is_overtaken(meta.id)
        {
            // This step is taken again when the node has stepped down.
            self.actions.push_back(Action::YieldTo(meta.id));
            return self.steps.push_front(Step::Finish { slot, otherwise });
        }
        if !self.try_finish(now, context, coders, slot)
            && let Some(request) = otherwise
        {
            self.ask(now, context, slot, request);
        }
    }

    /// True if the gather of `slot` has ended.
    fn try_finish(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
        slot: Slot,
    ) -> bool {
        let view = context.view;
        let Some(gather) = self.gathers.get_mut(slot) else { return true };
        let Some(meta) = gather.meta.clone() else { return false };
        let is_accepted = view.has_accepted(meta.id);
        if is_accepted && !gather.is_for_applied() {
            self.gathers.remove(slot);
            self.missed.missed_window.note_value(now, context.fetch_period());
            self.actions.push_back(Action::Learn(meta));
            return true;
        }
        if !is_accepted && view.known_home(&meta).is_none() || !gather.has_all() {
            return false;
        }
        let shards: Vec<Shard> = gather.shards.values().cloned().collect();
        let Some(value) = coders.rebuild(meta, &shards) else {
            // The shards match their own digests, but the payload does not match the value's. All
            // shards are dropped, and every peer is asked again.
            gather.shards.clear();
            gather.asked = NodeSet::EMPTY;
            let what = "has decoded a damaged value";
            self.actions.push_back(Action::Warn { what, peer: None, details: slot.to_string() });
            return false;
        };
        if let Some(gather) = self.gathers.remove(slot) {
            self.hand_over(now, context, &gather, value);
        }
        true
    }

    /// Gives the `value` that `gather` has rebuilt to all that wait for it.
    fn hand_over(
        &mut self,
        now: Instant,
        context: Context<'_>,
        gather: &Gather,
        value: Rebuilt<Chosen>,
    ) {
        let (view, links, meta) = (context.view, &context.health.links, value.meta());
        let slot = meta.slot();
        self.rebuilt_count += u64::from(meta.code.k() > 1 && !gather.givers.is_empty());
        if gather.wants_payload {
            // Answers to an earlier gather of the slot may end this one in less than a round trip.
            if let Some((round_trip, giver)) = links.farthest(gather.givers)
                && links.has_far_member()
                && now.since(gather.began) >= round_trip
            {
                let limit = &mut self.gathers.read_limit;
                limit.note_round_trip(giver.into(), round_trip);
                limit.note_ended(now, giver.into(), gather.began, value.payload().len());
            }
            self.gathered.push_back(Gathered { slot, payload: value.payload().clone() });
        } else if meta.payload_bytes > 0 {
            self.missed.k = Some(meta.code.k());
        }
        let stands_in = gather.may_have_surplus && view.may_stand_in(slot);
        if slot > view.acceptor.applied {
            self.missed.missed_window.note_value(now, context.fetch_period());
            self.actions.push_back(Action::Keep { value, stands_in });
        } else if let Some(repair) = gather.repair {
            self.missed.repair_window.note_value(now, context.fetch_period());
            self.repaired.push_back((slot, meta.shape()));
            self.actions.push_back(Action::RecordAgain { value, repair, stands_in });
        }
    }
}

impl Gather {
    /// True if a read or a repair waits for this gather, whose slot is applied.
    pub(super) const fn is_for_applied(&self) -> bool {
        self.wants_payload || self.repair.is_some()
    }

    /// The peers that were asked and have not answered.
    pub(super) fn unanswered(&self) -> NodeSet {
        self.asked.without(self.answered)
    }

    /// The time at which silent peers are given up; `None` if the gather waits for none.
    pub(super) fn gives_up_at(&self) -> Option<Instant> {
        let is_waiting = !self.is_local && !self.unanswered().is_empty() && !self.has_all();
        self.hedge.until.filter(|_| is_waiting)
    }

    /// True if all shards are here. The gather then waits for this node's place or a configuration.
    fn has_all(&self) -> bool {
        self.meta.as_ref().is_some_and(|meta| {
            meta.payload_bytes == 0 || self.usable_count() >= usize::from(meta.code.k())
        })
    }

    fn usable_count(&self) -> usize {
        let end = self.meta.as_ref().filter(|_| self.shuns_parity).map(|meta| meta.code.k());
        end.map_or(self.shards.len(), |k| self.shards.range(..k).count())
    }

    pub(super) fn new(now: Instant) -> Self {
        Self {
            wants_payload: false,
            repair: None,
            payload_bytes: 0,
            began: now,
            meta: None,
            shards: BTreeMap::new(),
            asked: NodeSet::EMPTY,
            answered: NodeSet::EMPTY,
            givers: NodeSet::EMPTY,
            has_asked_givers: false,
            may_have_surplus: false,
            hedge: HedgeTimer::new(now),
            try_again_at: now,
            tries: 0,
            is_local: false,
            shuns_parity: false,
        }
    }
}

/// The number of requests in vain after which an index snapshot takes the place of a value.
const TRIES_MAX: u32 = 3;
