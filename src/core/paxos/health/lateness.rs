//! Detects followers that hold up a value, long before an election timeout shows them to be dead.
//!
//! A follower is late if a value that enough others have acknowledged still waits for it, and its
//! transport is silent too. The leader still sends it values, but sends the others enough shards to
//! choose the values without it (rule 8). That costs bandwidth, so each false alarm doubles the
//! timeout for a while.
//!
//! A follower whose disk stalls is not silent. It is late once the leader's link has long been idle
//! for it, and until it acknowledges a value again.

use super::followers::{Follower, Followers};
use crate::paxos::spreading::Replicator;
use crate::paxos::view::View;
use crate::time::{Duration, Instant};
use crate::types::NodeSet;

#[derive(Debug, Default)]
pub(in crate::paxos) struct Lateness {
    silent: NodeSet,
    /// The followers that have received a value, and take long to store it.
    pub(super) stalled: NodeSet,
    /// The time at which the last of the false alarms is forgotten.
    calm_at: Instant,
}

impl Lateness {
    pub(in crate::paxos) const fn late(&self) -> NodeSet {
        self.silent.union(self.stalled)
    }

    /// Notes an answer of `node`.
    pub(super) fn hear(&mut self, now: Instant, node: u8, was_alive: bool) {
        if self.silent.contains(node) && was_alive {
            self.calm_at = self.calm_at.max(now) + Duration::from_secs(ALARM_SECONDS);
        }
        self.silent.remove(node);
    }

    /// The silence after which a follower is late: `least`, doubled for each recent false alarm.
    pub(in crate::paxos) fn timeout(&self, now: Instant, least: Duration) -> Duration {
        let alarms = self.calm_at.since(now).as_secs().div_ceil(ALARM_SECONDS);
        least * (1 << alarms.min(DOUBLINGS_MAX))
    }
}

impl Followers {
    /// Marks the silent or stalled members as late for which the first open value waits, although
    /// others could stand in. Returns those that were not late before.
    pub(in crate::paxos) fn find_late(
        &mut self,
        now: Instant,
        view: View<'_>,
        replicator: &Replicator,
    ) -> NodeSet {
        let Some(leader) = view.leading() else { return NodeSet::EMPTY };
        let Some((_, first)) = leader.in_flight.iter().next() else { return NodeSet::EMPTY };
        let holders = first.acks.nodes();
        if !leader.can_work_with(holders) {
            return NodeSet::EMPTY;
        }
        let least = view.timeouts.lateness(leader.rules().policy, replicator.has_offers());
        // Further shards of a long value would take longer than a short silence.
        let timeout = self.lateness.timeout(now, least) + self.skew / 4;
        let silent = self.select(|follower| follower.is_able() && follower.silence >= timeout);
        let awaited = leader.configuration.ids().without(holders);
        let before = self.lateness.late();
        self.lateness.silent = self.lateness.silent.union(silent.intersection(awaited));
        let is_sending =
            |follower: &Follower| follower.is_able() && follower.under_way_since.is_some();
        if !replicator.has_offers() && self.select(is_sending).is_empty() {
            let stalled = replicator.last_to_answer(now, leader, view.timeouts.late_stalled);
            self.lateness.stalled = self.lateness.stalled.union(stalled.intersection(self.able()));
        }
        self.lateness.late().without(before)
    }
}

/// The time for which one false alarm is remembered.
const ALARM_SECONDS: u64 = 2;
const DOUBLINGS_MAX: u64 = 5;
