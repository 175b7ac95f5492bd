//! Hedged requests: when a peer is slow to send its shards, a gather asks another peer as well.
//!
//! The answers that have brought shards show how long an answer takes on these links. A peer that
//! takes more than three times as long, plus a margin, counts as dead or slow. Another peer is then
//! asked, long before the resend time is over, and the slow one is asked last until it answers. A
//! wrong guess costs as many extra shards as were missing, or all that the remaining peers hold if
//! those are fewer.
//!
//! Before the first shards arrive there is no measurement, so only the resend time applies: more
//! requests would slow down a slow link further. For the same reason, no request is repeated while
//! its peers are still answering earlier ones.

use super::gather::{Gather, Request};
use super::{CatchUp, Context, Step};
use crate::time::{Duration, Instant};
use crate::types::{NodeSet, Slot};

#[derive(Clone, Copy, Debug)]
pub(super) struct HedgeTimer {
    /// The times of the first request and of the last one.
    began_at: Instant,
    asked_at: Instant,
    /// The time that an answer may take from then on; zero before the first answer.
    lasts: Duration,
    /// The time at which silent peers are given up.
    pub(super) until: Option<Instant>,
}

/// The times of the last shards from a peer, and of the request for them.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastAnswer {
    came_at: Instant,
    asked_at: Instant,
}

impl HedgeTimer {
    pub(super) const fn new(now: Instant) -> Self {
        Self { began_at: now, asked_at: now, lasts: Duration::ZERO, until: None }
    }

    /// Notes that peers were asked just now.
    pub(super) fn note_asked(&mut self, now: Instant) {
        self.asked_at = now;
        self.until = (self.lasts > Duration::ZERO).then(|| now + self.lasts);
    }

    /// Notes that a peer has sent shards; an answer without shards comes too soon to measure
    /// anything. `least` is the time that is always allowed.
    pub(super) fn note_answered(&mut self, now: Instant, least: Duration) {
        // A late answer may belong to an earlier request, so it never shortens the time allowed.
        self.lasts = self.lasts.max(now.since(self.asked_at) * ANSWER_TIMES + least);
        self.until = Some(self.asked_at + self.lasts);
    }

    /// An answer that has come just now, perhaps to the first request.
    pub(super) const fn answer(&self, now: Instant) -> LastAnswer {
        LastAnswer { came_at: now, asked_at: self.began_at }
    }
}

impl CatchUp {
    /// True while a large answer of `peer` may be coming in. A leader's other messages count as
    /// proposals if one has come since `asked_at`.
    pub(super) fn is_receiving_answer(
        &self,
        context: Context<'_>,
        peer: u8,
        asked_at: Instant,
    ) -> bool {
        let is_proposing =
            context.view.leader_id() == Some(peer) && self.missed.accepted_at >= asked_at;
        context.health.links.answerers.contains(peer)
            || context.health.senders.contains(peer) && !is_proposing
    }

    /// True if all peers that owe `gather` an answer are sending answers to requests that are no
    /// later. Peers answer in order, so the answer to a later one shows that the request was lost.
    pub(super) fn is_queued_at_peers(
        &self,
        now: Instant,
        context: Context<'_>,
        gather: &Gather,
    ) -> bool {
        !gather.unanswered().is_empty()
            && self.queued_at(now, context, gather) == gather.unanswered()
    }

    /// Those of the peers that owe `gather` an answer which are sending such answers.
    pub(super) fn queued_at(&self, now: Instant, context: Context<'_>, gather: &Gather) -> NodeSet {
        let (health, asked_at) = (context.health, gather.hedge.asked_at);
        // On a full link, a short answer overtakes a long one.
        let is_in_order = !health.links.is_full() || now.since(asked_at) > OVERTAKEN_MAX;
        let is_old =
            !gather.wants_payload && now.since(asked_at) > context.fetch_period() * PERIODS_MAX;
        let is_queued = |peer: u8| match self.last_answers.get(&peer) {
            Some(last) if is_in_order && last.asked_at > asked_at => false,
            Some(last) if now.since(last.came_at) < context.view.timeouts.fetch => true,
            // Such a peer answers from a queue of its own, so its new values explain no long wait.
            Some(_) | None if is_old && health.reports.of(peer).is_some() => {
                health.links.answerers.contains(peer)
            }
            Some(_) | None => self.is_receiving_answer(context, peer, asked_at),
        };
        gather.unanswered().iter().filter(|peer| is_queued(*peer)).collect()
    }

    /// True while the shards of `slot` are on their way, however slowly.
    pub(in crate::paxos) fn are_shards_coming(
        &self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
    ) -> bool {
        self.gathers.get(slot).is_some_and(|gather| self.is_queued_at_peers(now, context, gather))
    }

    /// The time at which [`Self::tick_hedging`] is due.
    pub(super) fn hedging_timeout(&self) -> Option<Instant> {
        self.gathers.iter().filter_map(|(_, gather)| gather.gives_up_at()).min()
    }

    /// Finds the gathers whose peers have had their time.
    ///
    /// Invariant: after their steps no hedge timer ends at or before `now`, or the timer would stay
    /// due.
    pub(in crate::paxos) fn tick_hedging(&mut self, now: Instant) {
        for (slot, gather) in self.gathers.iter() {
            if gather.gives_up_at().is_some_and(|at| at <= now) {
                self.steps.push_back(Step::Hedge(slot));
            }
        }
    }

    /// Gives up the peers that owe shards of `slot`, and asks others in their place.
    pub(super) fn hedge(&mut self, now: Instant, context: Context<'_>, slot: Slot) {
        let view = context.view;
        // If this node's own link is full, other peers would answer no sooner.
        let is_queued =
            context.health.links.is_full() && self.are_shards_coming(now, context, slot);
        let is_busy = self.is_leader_busy(view) && view.leading().is_none();
        let Some(gather) = self.gathers.get_mut(slot) else { return };
        gather.hedge.until = None;
        // No client waits for these answers, and beside new values they differ by their queues.
        if is_queued || is_busy && !gather.wants_payload {
            return;
        }
        // A slot that was applied in the usual way meanwhile needs no request.
        if slot > view.acceptor.applied || gather.is_for_applied() {
            self.silent = self.silent.union(gather.unanswered());
            self.ask(now, context, slot, Request { is_late: true, ..Request::PLAIN });
        }
    }
}

/// The time allowed for an answer, as a multiple of the slowest answer so far.
const ANSWER_TIMES: u32 = 3;
const OVERTAKEN_MAX: Duration = Duration::from_secs(5);
/// By then a peer has heard that this node catches up.
const PERIODS_MAX: u32 = 4;
