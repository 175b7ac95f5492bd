//! Finds the chosen slots that this node lacks, and decides when to fetch them.
//!
//! A slot is missed if the leader's heartbeat covers it, which stops before the values that are still
//! on their way here.

use super::gather::{Gather, Request, VALUES_MIN};
use super::window::FetchWindow;
use super::{Action, CatchUp, Context, Step};
use crate::config::Limits;
use crate::paxos::MemberStanding;
use crate::paxos::view::View;
use crate::time::Instant;
use crate::types::{Ballot, NodeSet, Slot};

#[derive(Clone, Copy, Debug)]
pub(in crate::paxos) struct Missed {
    /// The time of the next check.
    at: Instant,
    applied_at_tick: Slot,
    /// The last chosen slot that is to be gathered if it is not held.
    until: Slot,
    /// The last slot that was missed when catching up began.
    began_with: Slot,
    /// True if no value has come from a leader since. What is chosen meanwhile is missed, too.
    is_left_out: bool,
    /// The ballot and the commit of the latest heartbeat.
    heartbeat: (Ballot, Slot),
    /// The number of slots whose values fit into memory at once. Their lengths are unknown, so it
    /// follows those that came last.
    fitting: usize,
    /// The faded mean length of the values that were accepted or fetched.
    usual_bytes: u64,
    pub(super) missed_window: FetchWindow,
    pub(super) repair_window: FetchWindow,
    /// The repairs whose requests were repeated at the last check. They take nothing of the link.
    pub(super) stuck_repairs: usize,
    /// The follower that has passed the last value on to this node, and when.
    pub(super) relay: Option<(u8, Instant)>,
    /// The k of the last value that was missed or repaired, as a guess at the next one's.
    pub(super) k: Option<u8>,
    /// True if nothing was missed since the start. What was chosen before the start is not on its
    /// way, so it is fetched as soon as this node hears of it.
    is_new: bool,
    /// When the last value came from a leader.
    pub(super) accepted_at: Instant,
}

impl Missed {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            at: now,
            applied_at_tick: Slot::ZERO,
            until: Slot::ZERO,
            began_with: Slot::ZERO,
            is_left_out: false,
            heartbeat: (Ballot::ZERO, Slot::ZERO),
            fitting: FIRST_FITTING,
            usual_bytes: 0,
            missed_window: FetchWindow::default(),
            repair_window: FetchWindow::default(),
            stuck_repairs: 0,
            relay: None,
            k: None,
            is_new: true,
            accepted_at: Instant::ZERO,
        }
    }

    /// Notes that the slots up to `until` are missed.
    pub(super) const fn begin(&mut self, until: Slot) {
        (self.until, self.began_with, self.is_left_out) = (until, until, true);
    }

    /// Notes that a leader has sent the value of `slot`.
    pub(in crate::paxos) fn note_accepted(&mut self, now: Instant, slot: Slot) {
        self.accepted_at = now;
        if std::mem::take(&mut self.is_left_out) {
            self.until = self.until.max(Slot(slot.0.saturating_sub(1)));
        }
    }

    /// Notes the length of a value that was accepted or fetched.
    pub(in crate::paxos) fn note_usual(&mut self, payload_bytes: u32) {
        self.usual_bytes = (self.usual_bytes * 15 + u64::from(payload_bytes)).div_ceil(16);
    }

    pub(in crate::paxos) fn usual_bytes(&self) -> u32 {
        u32::try_from(self.usual_bytes).unwrap_or(u32::MAX)
    }

    /// Moves `fitting` towards the number of such values that `limits` allow. It grows slowly,
    /// because a few short values say little about the next thousand.
    pub(super) fn note_length(&mut self, payload_bytes: usize, limits: &Limits) {
        let allowed = (limits.in_flight_bytes / payload_bytes.max(1)).min(limits.gathers);
        self.fitting = allowed.clamp(self.fitting / 2, self.fitting + 1).max(VALUES_MIN);
    }
}

impl CatchUp {
    /// Takes the `commit` of a heartbeat, before which nothing is on its way here.
    pub(in crate::paxos) fn hear_missed(
        &mut self,
        context: Context<'_>,
        ballot: Ballot,
        commit: Slot,
    ) {
        let missed = &mut self.missed;
        missed.heartbeat = missed.heartbeat.max((ballot, commit));
        if missed.is_left_out || context.view.acceptor.applied < missed.until {
            self.steps.push_back(Step::CatchUp);
        }
    }

    /// Begins to fetch, because this node has learned its place, and so is answered from now on.
    pub(in crate::paxos) fn begin_with_place(&mut self, context: Context<'_>) {
        self.missed.begin(context.view.acceptor.commit);
        self.steps.push_back(Step::CatchUp);
    }

    /// Notes that an index snapshot has applied all slots up to `slot`, while `commit` is chosen.
    pub(in crate::paxos) fn note_installed(&mut self, slot: Slot, commit: Slot) {
        self.gathers.end_missed(slot);
        self.missed.begin(commit);
    }

    /// Notes that the follower `from` has passed a value on.
    pub(in crate::paxos) const fn note_relay(&mut self, now: Instant, from: u8) {
        self.missed.relay = Some((from, now));
    }

    /// True if values were chosen since catching up began.
    pub(super) fn is_leader_busy(&self, view: View<'_>) -> bool {
        view.acceptor.commit > self.missed.began_with
    }

    /// The most missed slots that are gathered at once. They have their own limit, because reads
    /// and repairs may wait for what they bring.
    pub(super) fn missed_max(&self, limits: &Limits) -> usize {
        self.missed.fitting.min(self.missed.missed_window.values()).min(limits.gathers)
    }

    /// The last chosen slot that counts as missed. Later ones may be on their way, and to fetch them
    /// too would double the load of a slow link.
    pub(in crate::paxos) fn missed_until(&self, context: Context<'_>) -> Slot {
        let (acceptor, senders) = (context.view.acceptor, context.health.senders);
        let (ballot, heartbeat_commit) = self.missed.heartbeat;
        let mut until = acceptor.commit;
        // A node that is sent nothing need not wait for heartbeats: peers tell it of later slots.
        let gets_nothing = self.missed.is_left_out
            && acceptor.commit_mark <= (ballot, heartbeat_commit)
            && !senders.contains(ballot.owner().0);
        if context.view.follows(ballot) && !gets_nothing {
            until = until.min(heartbeat_commit);
        }
        if let Some(last) = self.last_of_unreported_leader(context) {
            until = until.min(last);
        }
        // The leader does not see the shards that an entry node sends.
        if let Some(awaited) = context.buffer.first_awaited(senders) {
            until = until.min(Slot(awaited.0.saturating_sub(1)));
        }
        until
    }

    /// The last slot that has come from a leader whose report is missing, while it sends a later one.
    /// Without an exchange of reports, its heartbeats also cover what is on its way.
    fn last_of_unreported_leader(&self, context: Context<'_>) -> Option<Slot> {
        let (view, health) = (context.view, context.health);
        let leader = view.leader_id()?;
        if !health.senders.contains(leader) || health.reports.of(leader).is_some() {
            return None;
        }
        let mut newest = view.acceptor.entries().iter().rev();
        let came = newest.find(|(_, entry)| view.follows(entry.ballot));
        Some(came.map_or(self.missed.until, |(slot, _)| slot))
    }

    /// The number of slots up to `until` whose values are not here, and about their bytes.
    pub(in crate::paxos) fn missed(&self, view: View<'_>, until: Slot) -> (u64, u64) {
        let held = view.acceptor.entries().iter().take_while(|(slot, _)| *slot <= until);
        let held_count = held.filter(|(_, entry)| entry.is_chosen).count() as u64;
        let count = until.0.saturating_sub(view.acceptor.applied.0 + held_count);
        (count, count.saturating_mul(self.missed.usual_bytes))
    }

    /// Gathers the lowest slots that are chosen and not held, as far as there are free places.
    pub(super) fn fetch_missed(&mut self, now: Instant, context: Context<'_>) {
        let (view, acceptor) = (context.view, context.view.acceptor);
        // A node without a place gets no answers.
        if !view.has_place() {
            return;
        }
        self.missed.is_left_out &= acceptor.applied < acceptor.commit;
        if self.missed.is_left_out {
            self.missed.until = self.missed.until.max(self.missed_until(context));
        }
        if acceptor.applied >= self.missed.until || self.restoring.has_begun() {
            return;
        }
        if view.is_low && view.leading().is_none() {
            return self.restore_without_space(now, context);
        }
        let places = view.limits().gathers.saturating_sub(self.gathers.missed_count());
        let first = acceptor.applied.next();
        let near = Slot(first.0 + view.limits().accept_ahead_slots / 2);
        let until = self.missed.until.min(self.missed_until(context)).min(near);
        // Gathers above a window that has shrunk take no room in it: they may wait for these slots.
        let wanted: Vec<Slot> = (first.0..=until.0)
            .map(Slot)
            .filter(|slot| !acceptor.entries().get(*slot).is_some_and(|entry| entry.is_chosen))
            .take(self.missed_max(view.limits()))
            .filter(|slot| self.gathers.get(*slot).is_none())
            .take(places)
            .collect();
        for slot in wanted {
            self.gathers.insert(slot, Gather::new(now));
            self.ask(now, context, slot, Request::PLAIN);
        }
    }

    /// When [`Self::tick`] or [`Self::tick_hedging`] is due.
    pub(in crate::paxos) fn poll_timeout(&self, view: View<'_>) -> Option<Instant> {
        let is_gathering = !self.gathers.is_empty()
            || view.acceptor.commit > view.acceptor.applied
            || self.restoring.is_asking();
        [is_gathering.then_some(self.missed.at), self.hedging_timeout()].into_iter().flatten().min()
    }

    /// Fetches chosen slots that are not applied here for a while, and repeats overdue requests.
    pub(in crate::paxos) fn tick(&mut self, now: Instant, context: Context<'_>) {
        if now < self.missed.at {
            return;
        }
        let (view, applied) = (context.view, context.view.acceptor.applied);
        let is_behind = view.acceptor.commit > applied;
        let is_idle = self.gathers.is_empty() && !self.restoring.is_asking();
        if self.missed.is_new && !is_behind && view.has_place() && is_idle {
            return;
        }
        self.missed.at = now + view.timeouts.fetch;
        let is_stuck = self.missed.is_new || applied == self.missed.applied_at_tick;
        if is_behind && is_stuck {
            self.missed.begin(self.missed_until(context));
        }
        self.missed.is_new &= !is_behind;
        self.missed.applied_at_tick = applied;
        self.gathers.end_missed(applied);
        self.tick_restore(now, context);
        // The members that this node knows may have been replaced. The new ones can help it.
        let is_in_vain = view.standing() != MemberStanding::Unknown
            && self.gathers.iter().any(|(_, gather)| gather.tries > 1);
        if !view.has_place() || is_in_vain {
            self.actions.push_back(Action::Probe);
        }
        self.missed.missed_window.advance(now, context.fetch_period());
        self.missed.repair_window.advance(now, context.fetch_period());
        self.find_overdue(now, context);
        self.steps.extend([Step::CountStuckRepairs, Step::CatchUp]);
    }

    /// Catches up by index snapshots, because the disk has no room for shards (rule 22). They tell
    /// this node which of its values were superseded, so that it can free their space.
    fn restore_without_space(&mut self, now: Instant, context: Context<'_>) {
        if self.restoring.is_resting(now) {
            return;
        }
        let (view, contacts) = (context.view, context.view.contacts());
        let asked = view.leader_id().map_or(contacts, NodeSet::one).intersection(contacts);
        self.restore_in_place_of(now, context, view.acceptor.applied.next(), asked);
    }
}

/// A peer serves so many values at once, however long they are.
const FIRST_FITTING: usize = 2 * VALUES_MIN;
