//! Finds the chosen slots that this node lacks, and decides when to fetch them. `gather` does the
//! fetching.
//!
//! Under load a node must gather faster than values are chosen. So it gathers as many at once as a
//! leader has in flight, and goes on without a pause until the leader sends it values again.

pub(super) mod gather;
pub(super) mod hedging;
pub(super) mod restore;
pub(super) mod serving;

use super::{Paxos, RoleName};
use crate::config::Limits;
use crate::time::Instant;
use crate::types::{Epoch, NodeSet, Slot};
use gather::{Gather, VALUES_MIN};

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
    /// The number of slots to gather at once. The lengths of their values are unknown, so it
    /// follows those that came last.
    window: usize,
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
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            at: now,
            applied_at_tick: Slot::ZERO,
            until: Slot::ZERO,
            began_with: Slot::ZERO,
            is_left_out: false,
            window: FIRST_WINDOW,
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

    /// Moves the window towards the number of such values that `limits` allow. It grows slowly,
    /// because a few short values say little about the next thousand.
    pub(super) fn note_length(&mut self, payload_bytes: usize, limits: &Limits) {
        let allowed = (limits.in_flight_bytes / payload_bytes.max(1)).min(limits.gathers);
        self.window = allowed.clamp(self.window / 2, self.window + 1).max(VALUES_MIN);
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

    /// True while a large answer of `peer` may be coming in. A leader's messages count as proposals
    /// if one has come since `asked_at`.
    pub(super) fn is_receiving_answer(&self, peer: u8, asked_at: Instant) -> bool {
        let is_leader = self.leader.is_some_and(|ballot| ballot.owner().0 == peer);
        self.catching_up.senders.contains(peer)
            && !(is_leader && self.catching_up.accepted_at >= asked_at)
    }

    /// True if values were chosen since catching up began.
    pub(super) fn is_leader_busy(&self) -> bool {
        self.acceptor.commit > self.catching_up.began_with
    }

    /// The most missed slots that are gathered at once. They have their own room, because reads
    /// and repairs may wait for what they bring.
    pub(super) fn missed_max(&self) -> usize {
        self.catching_up.window.min(self.limits().gathers)
    }

    /// The last chosen slot that counts as missed. A leader sends in the order of slots. While a
    /// large message comes in, only slots before the last one that came were missed, and the rest
    /// may be on its way. To fetch that from others would double the load of slow links.
    pub(super) fn missed_until(&self) -> Slot {
        let awaited = self.first_awaited(self.catching_up.senders);
        let before = awaited.map_or(u64::MAX, |slot| slot.0.saturating_sub(1));
        let commit = self.acceptor.commit.min(Slot(before));
        let leader = self.leader.map(|ballot| ballot.owner().0);
        if !leader.is_some_and(|leader| self.catching_up.senders.contains(leader)) {
            return commit;
        }
        // Dispersed values overtake those of the leader.
        let (dispersed, entries) = (self.dispersed_slots(), self.acceptor.entries());
        let mut newest = entries.iter().rev().filter(|(slot, _)| !dispersed.contains(slot));
        let came = newest.find(|(_, entry)| Some(entry.ballot) == self.leader);
        commit.min(came.map_or(self.catching_up.until, |(slot, _)| slot))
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
        // A dispersed value that has come does not show that the earlier ones were missed.
        let missed = if self.has_dispersals() { self.missed_until() } else { commit };
        let until = self.catching_up.until.min(missed).min(near);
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
const FIRST_WINDOW: usize = 2 * VALUES_MIN;
