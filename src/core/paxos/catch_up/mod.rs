//! Finds the chosen slots that this node lacks, and decides when to fetch them. `gather` does the
//! fetching.
//!
//! A slot is missed if the leader's heartbeat covers it, which stops before the values that are still
//! on their way here. The answers have an assured part of each path beside new values (rule 29).

pub(super) mod gather;
pub(super) mod hedging;
pub(super) mod reports;
pub(super) mod restore;
pub(super) mod serving;
mod window;

use super::{Message, Paxos, RoleName};
use crate::config::Limits;
use crate::time::{Duration, Instant};
use crate::types::{Ballot, Epoch, NodeSet, Slot};
use gather::{Gather, VALUES_MIN};
use window::FetchWindow;

#[derive(Clone, Copy, Debug)]
pub(super) struct CatchingUp {
    /// The time of the next look.
    pub(super) at: Instant,
    pub(super) applied_at_tick: Slot,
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
    missed_window: FetchWindow,
    repair_window: FetchWindow,
    /// The repairs whose requests were repeated at the last look. They take nothing of the link.
    stuck_repairs: usize,
    /// The follower that has passed the last value on to this node, and when.
    relay: Option<(u8, Instant)>,
    /// The k of the last value that was missed or repaired, as a guess at the next one's.
    pub(super) k: Option<u8>,
    /// True if nothing was missed since the start. What was chosen before the start is not on its
    /// way, so it is fetched as soon as this node hears of it.
    pub(super) is_new: bool,
    /// Nodes whose large messages have come in part.
    senders: NodeSet,
    /// When the last value came from a leader.
    accepted_at: Instant,
}

impl CatchingUp {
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
            senders: NodeSet::EMPTY,
            accepted_at: Instant::ZERO,
        }
    }

    /// Notes that the slots up to `until` are missed.
    pub(super) const fn begin(&mut self, until: Slot) {
        (self.until, self.began_with, self.is_left_out) = (until, until, true);
    }

    /// Notes that a leader has sent the value of `slot`.
    pub(super) fn note_accepted(&mut self, now: Instant, slot: Slot) {
        self.accepted_at = now;
        if std::mem::take(&mut self.is_left_out) {
            self.until = self.until.max(Slot(slot.0.saturating_sub(1)));
        }
    }

    /// Notes the length of a value that was accepted or fetched.
    pub(super) fn note_usual(&mut self, payload_bytes: u32) {
        self.usual_bytes = (self.usual_bytes * 15 + u64::from(payload_bytes)).div_ceil(16);
    }

    /// Moves `fitting` towards the number of such values that `limits` allow. It grows slowly,
    /// because a few short values say little about the next thousand.
    pub(super) fn note_length(&mut self, payload_bytes: usize, limits: &Limits) {
        let allowed = (limits.in_flight_bytes / payload_bytes.max(1)).min(limits.gathers);
        self.fitting = allowed.clamp(self.fitting / 2, self.fitting + 1).max(VALUES_MIN);
    }
}

impl Paxos {
    /// Sets the nodes whose large messages have come in part. The driver calls this before
    /// [`Self::handle_timeout`].
    pub const fn handle_receiving(&mut self, senders: NodeSet) {
        self.catching_up.senders = senders;
    }

    /// True while a large message of another node is coming in.
    pub(super) fn is_receiving(&self) -> bool {
        !self.catching_up.senders.is_empty()
    }

    /// True while a large message of one of `nodes` is coming in.
    pub(super) fn is_receiving_from(&self, nodes: NodeSet) -> bool {
        !self.catching_up.senders.intersection(nodes).is_empty()
    }

    /// True while a large answer of `peer` may be coming in. A leader's other messages count as
    /// proposals if one has come since `asked_at`.
    pub(super) fn is_receiving_answer(&self, peer: u8, asked_at: Instant) -> bool {
        let is_leader = self.leader.is_some_and(|ballot| ballot.owner().0 == peer);
        self.links.answerers.contains(peer)
            || self.catching_up.senders.contains(peer)
                && !(is_leader && self.catching_up.accepted_at >= asked_at)
    }

    /// True if values were chosen since catching up began.
    pub(super) fn is_leader_busy(&self) -> bool {
        self.acceptor.commit > self.catching_up.began_with
    }

    /// The most missed slots that are gathered at once. They have their own room, because reads
    /// and repairs may wait for what they bring.
    pub(super) fn missed_max(&self) -> usize {
        let CatchingUp { fitting, missed_window, .. } = self.catching_up;
        fitting.min(missed_window.values()).min(self.limits().gathers)
    }

    /// The time in which the answers to all open requests should come.
    fn fetch_period(&self) -> Duration {
        self.settings.timeouts.fetch + (self.links.common_lag + self.longest_round_trip()) * 2
    }

    /// Takes the `commit` of a heartbeat, before which nothing is on its way here.
    pub(super) fn hear_missed(&mut self, now: Instant, ballot: Ballot, commit: Slot) {
        let catching_up = &mut self.catching_up;
        catching_up.heartbeat = catching_up.heartbeat.max((ballot, commit));
        if catching_up.is_left_out || self.acceptor.applied < catching_up.until {
            self.catch_up(now);
        }
    }

    /// The last chosen slot that counts as missed. Later ones may be on their way, and to fetch them
    /// too would double the load of a slow link.
    pub(crate) fn missed_until(&self) -> Slot {
        let (ballot, told) = self.catching_up.heartbeat;
        let commit = self.acceptor.commit;
        // A node that is sent nothing need not wait for heartbeats: peers tell it of later slots.
        let gets_nothing = self.catching_up.is_left_out
            && self.acceptor.commit_mark <= (ballot, told)
            && !self.catching_up.senders.contains(ballot.owner().0);
        let commit = if self.follows(ballot) && !gets_nothing { commit.min(told) } else { commit };
        let commit = commit.min(self.last_of_older_leader().unwrap_or(commit));
        // The leader does not see the shards that an entry node sends.
        let awaited = self.first_awaited(self.catching_up.senders);
        awaited.map_or(commit, |slot| commit.min(Slot(slot.0.saturating_sub(1))))
    }

    /// The last slot that has come from a leader of an older program, while it sends a later one. Its
    /// heartbeats also cover what is on its way.
    fn last_of_older_leader(&self) -> Option<Slot> {
        let leader = self.leader?.owner().0;
        if !self.catching_up.senders.contains(leader) || self.reports.of(leader).is_some() {
            return None;
        }
        let mut newest = self.acceptor.entries().iter().rev();
        let came = newest.find(|(_, entry)| Some(entry.ballot) == self.leader);
        Some(came.map_or(self.catching_up.until, |(slot, _)| slot))
    }

    /// The number of slots up to `until` whose values are not here, and about their bytes.
    pub(crate) fn missed(&self, until: Slot) -> (u64, u64) {
        let held = self.acceptor.entries().iter().take_while(|(slot, _)| *slot <= until);
        let held_count = held.filter(|(_, entry)| entry.is_chosen).count() as u64;
        let count = until.0.saturating_sub(self.acceptor.applied.0 + held_count);
        (count, count.saturating_mul(self.catching_up.usual_bytes))
    }

    /// Notes that the follower `from` has passed a value on.
    pub(crate) const fn note_relay(&mut self, now: Instant, from: u8) {
        self.catching_up.relay = Some((from, now));
    }

    /// The percentage of a busy path that `message` is assured of, if it helps `to` to catch up.
    pub(crate) fn background_share(&self, to: u8, message: &Message) -> Option<u8> {
        let share = if let Message::Shards { entries, .. } = message {
            let is_coded = entries.first()?.meta.code.k() > 1;
            if is_coded { CODED_SHARE } else { COPIED_SHARE }
        } else if let Message::IndexPart { .. } = message {
            COPIED_SHARE
        } else {
            return None;
        };
        self.reports.is_catching_up(to).then_some(share)
    }

    /// Gathers the lowest slots that are chosen and not held, as far as there are free places.
    pub(super) fn catch_up(&mut self, now: Instant) {
        self.finish_complete(now);
        // A node without a place is a stranger to the others, and gets no answers.
        if self.home(Epoch(0)).is_none() {
            return;
        }
        let (applied, commit) = (self.acceptor.applied, self.acceptor.commit);
        self.catching_up.is_left_out &= applied < commit;
        if self.catching_up.is_left_out {
            self.catching_up.until = self.catching_up.until.max(self.missed_until());
        }
        if applied >= self.catching_up.until || self.restoring.has_begun() {
            return;
        }
        if self.is_low && self.role() != RoleName::Leader {
            return self.restore_without_room(now);
        }
        let places = self.limits().gathers.saturating_sub(self.gathers.missed_count());
        let first = applied.next();
        let near = Slot(first.0 + self.limits().accept_ahead_slots / 2);
        let until = self.catching_up.until.min(self.missed_until()).min(near);
        // Gathers above a window that has shrunk take no room in it: they may wait for these slots.
        let wanted: Vec<Slot> = (first.0..=until.0)
            .map(Slot)
            .filter(|slot| !self.acceptor.entries().get(*slot).is_some_and(|entry| entry.is_chosen))
            .take(self.missed_max())
            .filter(|slot| self.gathers.get(*slot).is_none())
            .take(places)
            .collect();
        for slot in wanted {
            self.gathers.insert(slot, Gather::new(now));
            self.ask(now, slot, false);
        }
    }
}

/// A peer serves so many values at once, however long they are.
const FIRST_FITTING: usize = 2 * VALUES_MIN;
/// New values keep a little more than half of a link that they fill.
const COPIED_SHARE: u8 = 41;
/// A coded value takes k shards to fetch, and one to receive when it is new.
const CODED_SHARE: u8 = 62;
