//! What a leader believes of each node: whether it is there, and whether it can accept new values.

use super::deliveries::Deliveries;
use super::flow::Flow;
use super::lateness::Lateness;
use super::{ChangeOfFollowers, Health};
use crate::paxos::acceptor::is_near;
use crate::paxos::leader::{Answers, Leader};
use crate::paxos::view::View;
use crate::time::{Duration, Instant};
use crate::types::{NodeSet, Slot};
use std::collections::BTreeMap;

/// The members and the newcomer, with the same ids as [`Leader::peers`]. The leader itself is among
/// them.
#[derive(Debug, Default)]
pub(in crate::paxos) struct Followers {
    pub(super) all: BTreeMap<u8, Follower>,
    pub(in crate::paxos) lateness: Lateness,
    /// The earliest time of the next check of followers that lag.
    pub(super) next_check: Instant,
    /// The faded mean length of the values that were proposed.
    pub(super) usual_payload_bytes: usize,
    /// The time by which such values may reach equal followers apart, as of the last check.
    pub(in crate::paxos) skew: Duration,
}

#[derive(Clone, Debug)]
pub(in crate::paxos) struct Follower {
    pub(super) presence: Presence,
    pub(super) progress: Progress,
    pub(super) flow: Flow,
    pub(in crate::paxos) deliveries: Deliveries,
    /// The time at which it was last heard, or at which this leadership began, plus the time that
    /// the leader has stood still since.
    pub(in crate::paxos) heard: Instant,
    /// True if it has said that its disk is nearly full.
    pub(super) is_low: bool,
    /// The last time at which it reported free disk space, or acknowledged a payload.
    had_space_at: Instant,
    /// The sending time of the oldest message that is still on its way to it.
    pub(in crate::paxos) under_way_since: Option<Instant>,
    /// The time for which its transport has owed an acknowledgement.
    pub(in crate::paxos) silence: Duration,
}

/// Whether a node answers. Its first answer makes it `Alive` at once; all else changes with a
/// heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    /// It has not spoken, and has one election timeout to do so. It may be the leader that died.
    Expected,
    /// It has not spoken in that time.
    Missing,
    /// It has promised this ballot or answered this leader, and was heard within the election timeout.
    Alive,
    /// It was alive, and has been silent for longer.
    Dead,
}

/// Whether a node would accept new values. [`Flow`] decides how fast they go to one that does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Progress {
    Replicating,
    /// It is so far behind that it refuses them (`accept_ahead_slots`), and fetches what is chosen.
    TooFar,
    /// It is sent nothing, because its disk is full and the others suffice (rule 22).
    Spared,
}

/// What a leader finds when a heartbeat is due.
#[derive(Debug, Default)]
pub(in crate::paxos) struct Review {
    /// The nodes that are alive or still expected.
    pub(in crate::paxos) heard: NodeSet,
    pub(in crate::paxos) change: ChangeOfFollowers,
}

impl Follower {
    fn new(now: Instant, presence: Presence, is_low: bool) -> Self {
        Self {
            presence,
            progress: Progress::Replicating,
            flow: Flow::default(),
            deliveries: Deliveries::default(),
            heard: now,
            is_low,
            had_space_at: now,
            under_way_since: None,
            silence: Duration::ZERO,
        }
    }

    pub(super) fn is_alive(&self) -> bool {
        self.presence == Presence::Alive
    }

    fn has_spoken(&self) -> bool {
        matches!(self.presence, Presence::Alive | Presence::Dead)
    }

    /// True if it can accept new proposals. Only such nodes are sent them and counted on (rule 8).
    pub(in crate::paxos) fn is_able(&self) -> bool {
        self.is_alive() && self.progress == Progress::Replicating && !self.flow.is_left_out()
    }

    /// True if the node, once it has answered a heartbeat, is too far behind to accept the first slot
    /// that is not chosen. A node that fell behind counts again when half of the distance is left, so
    /// that it does not fall out at once. It can fetch what is chosen, so this never keeps it behind.
    fn is_too_far(&self, answers: &Answers, commit: Slot, ahead_slots: u64) -> bool {
        let ahead = if self.progress == Progress::TooFar { ahead_slots / 2 } else { ahead_slots };
        answers.confirmed > 0 && !is_near(answers.applied, commit.next(), ahead)
    }
}

impl Followers {
    /// The `seats` at the start of a leadership. The nodes `promised` have spoken.
    pub(super) fn new(now: Instant, seats: NodeSet, promised: NodeSet, full: NodeSet) -> Self {
        let mut all = BTreeMap::new();
        for node in seats.iter() {
            let presence =
                if promised.contains(node) { Presence::Alive } else { Presence::Expected };
            all.insert(node, Follower::new(now, presence, full.contains(node)));
        }
        Self { all, next_check: now, ..Self::default() }
    }

    /// Follows a change of the `seats`. A newcomer counts as alive until it has been silent.
    pub(in crate::paxos) fn enter(&mut self, now: Instant, seats: NodeSet) {
        self.all.retain(|node, _| seats.contains(*node));
        for node in seats.iter() {
            self.all.entry(node).or_insert_with(|| Follower::new(now, Presence::Alive, false));
        }
    }

    pub(in crate::paxos) fn get(&self, node: u8) -> Option<&Follower> {
        self.all.get(&node)
    }

    pub(in crate::paxos) fn iter(&self) -> impl Iterator<Item = (u8, &Follower)> {
        self.all.iter().map(|(node, follower)| (*node, follower))
    }

    /// The nodes that pass `test`.
    pub(in crate::paxos) fn select(&self, test: impl Fn(&Follower) -> bool) -> NodeSet {
        self.iter().filter(|(_, follower)| test(follower)).map(|(node, _)| node).collect()
    }

    pub(in crate::paxos) fn alive(&self) -> NodeSet {
        self.select(Follower::is_alive)
    }

    /// The nodes that are not alive, whether they have ever spoken or not.
    pub(in crate::paxos) fn absent(&self) -> NodeSet {
        self.select(|follower| !follower.is_alive())
    }

    pub(in crate::paxos) fn expected(&self) -> NodeSet {
        self.select(|follower| follower.presence == Presence::Expected)
    }

    pub(in crate::paxos) fn have_spoken(&self) -> NodeSet {
        self.select(Follower::has_spoken)
    }

    pub(in crate::paxos) fn able(&self) -> NodeSet {
        self.select(Follower::is_able)
    }

    /// The able nodes that are near enough to accept `slot`.
    pub(in crate::paxos) fn able_for(&self, leader: &Leader, slot: Slot, ahead: u64) -> NodeSet {
        let mut able = NodeSet::EMPTY;
        for ((node, follower), answers) in self.all.iter().zip(leader.peers.values()) {
            able.set(*node, follower.is_able() && is_near(answers.applied, slot, ahead));
        }
        able
    }

    /// The nodes whose disks are nearly full.
    pub(in crate::paxos) fn low(&self) -> NodeSet {
        self.select(|follower| follower.is_low)
    }

    /// The nodes that have been absent for `span`.
    pub(in crate::paxos) fn absent_for(&self, now: Instant, span: Duration) -> NodeSet {
        self.select(|follower| !follower.is_alive() && now.since(follower.heard) >= span)
    }

    /// The nodes whose disks have been full for `span`.
    pub(in crate::paxos) fn low_for(&self, now: Instant, span: Duration) -> NodeSet {
        self.select(|follower| follower.is_low && now.since(follower.had_space_at) >= span)
    }

    /// The nodes that have said that they fetch older values.
    pub(in crate::paxos) fn catching_up(&self) -> NodeSet {
        self.select(|follower| follower.flow.is_catching_up)
    }

    /// True if new values must wait for a follower.
    pub(in crate::paxos) fn holds_back(&self) -> bool {
        self.all.values().any(|follower| follower.flow.holds_back())
    }

    pub(in crate::paxos) fn is_any_awaited(&self) -> bool {
        self.all.values().any(|follower| follower.flow.is_awaited())
    }

    /// True if more shards would only fill the link of a follower that catches up.
    pub(in crate::paxos) fn is_any_pressed(&self) -> bool {
        self.all.values().any(|follower| follower.flow.is_pressed)
    }

    /// Notes an answer of `node`. True if it is the first one.
    pub(in crate::paxos) fn hear(&mut self, now: Instant, node: u8) -> bool {
        let Some(follower) = self.all.get_mut(&node) else { return false };
        self.lateness.hear(now, node, follower.is_alive());
        follower.heard = now;
        let is_first = !follower.has_spoken();
        if is_first {
            follower.presence = Presence::Alive;
        }
        is_first
    }

    /// Notes that `node` has acknowledged `slot`.
    pub(in crate::paxos) fn note_arrived(&mut self, now: Instant, slot: Slot, node: u8) {
        self.lateness.stalled.remove(node);
        if let Some(follower) = self.all.get_mut(&node)
            && let Some(weight) = follower.deliveries.note_arrived(slot)
        {
            follower.flow.note_arrived(now, weight);
        }
    }

    /// Notes that `node` has stored a payload.
    pub(in crate::paxos) fn note_space(&mut self, now: Instant, node: u8) {
        if let Some(follower) = self.all.get_mut(&node) {
            follower.had_space_at = now;
        }
    }

    pub(in crate::paxos) fn note_disk(&mut self, now: Instant, node: u8, is_low: bool) {
        if let Some(follower) = self.all.get_mut(&node) {
            follower.is_low = is_low;
            if !is_low {
                follower.had_space_at = now;
            }
        }
    }

    pub(in crate::paxos) fn note_under_way(&mut self, node: u8, since: Option<Instant>) {
        if let Some(follower) = self.all.get_mut(&node) {
            follower.under_way_since = since;
        }
    }

    pub(in crate::paxos) fn note_silence(&mut self, node: u8, silence: Duration) {
        if let Some(follower) = self.all.get_mut(&node) {
            follower.silence = silence;
        }
    }

    /// Notes that what was on its way to `node` is lost.
    pub(in crate::paxos) fn note_restarted(&mut self, node: u8) {
        if let Some(follower) = self.all.get_mut(&node) {
            follower.deliveries.clear();
        }
    }
}

impl Health {
    /// Judges presence and progress of every follower, when a heartbeat is due that the leader has
    /// `overslept` by so much.
    pub(in crate::paxos) fn review_followers(
        &mut self,
        now: Instant,
        view: View<'_>,
        overslept: Duration,
    ) -> Review {
        let mut review = Review::default();
        let Some(leader) = view.leading() else { return review };
        let silence_max = view.timeouts.election + self.links.grace(view.timeouts);
        let ahead_slots = view.limits().accept_ahead_slots;
        // A configuration in flight may need the quorum of other members too.
        let with_space = self.followers.able().without(self.followers.low());
        let can_spare = leader.barrier.is_none() && leader.can_work_with(with_space);
        for ((node, follower), answers) in self.followers.all.iter_mut().zip(leader.peers.values())
        {
            let (node, was_able) = (*node, follower.is_able());
            // Followers only answer, so they were not silent while the leader was too late to ask.
            follower.heard = now.min(follower.heard + overslept);
            let is_heard = node == view.own || now.since(follower.heard) < silence_max;
            follower.presence = match (follower.has_spoken(), is_heard) {
                (false, true) => Presence::Expected,
                (false, false) => Presence::Missing,
                (true, true) => Presence::Alive,
                (true, false) => Presence::Dead,
            };
            follower.progress =
                if node != view.own && follower.is_too_far(answers, leader.commit, ahead_slots) {
                    Progress::TooFar
                } else if follower.is_low && can_spare {
                    Progress::Spared
                } else {
                    Progress::Replicating
                };
            review.heard.set(node, is_heard);
            review.change.back.set(node, follower.is_able() && !was_able);
            review.change.lost.set(node, was_able && !follower.is_able());
        }
        review
    }
}
