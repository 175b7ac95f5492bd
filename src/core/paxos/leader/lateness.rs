//! Detects followers that hold up a value, long before an election timeout shows them to be dead.
//!
//! A follower is late if a value that enough others have acknowledged still waits for it, and its
//! transport is silent too. The leader still sends it values, but sends the others enough shards to
//! choose the values without it (rule 8). That costs bandwidth, so each false alarm doubles the
//! timeout for a while.

use super::{Leader, Resend};
use crate::config::Timeouts;
use crate::paxos::{Paxos, Role};
use crate::time::{Duration, Instant};
use crate::types::NodeSet;

#[derive(Debug, Default)]
pub(super) struct Lateness {
    pub(super) late: NodeSet,
    /// The time of the next look; `None` while no value depends on a single follower.
    pub(super) look_at: Option<Instant>,
    /// The time at which the last of the false alarms is forgotten.
    calm_at: Instant,
}

impl Lateness {
    /// Makes sure that a look follows.
    pub(super) fn watch(&mut self, now: Instant, timeouts: &Timeouts) {
        self.look_at.get_or_insert(now + timeouts.lateness_look);
    }

    /// Notes an answer of `node`.
    pub(super) fn hear(&mut self, now: Instant, node: u8, was_alive: bool) {
        if self.late.contains(node) && was_alive {
            self.calm_at = self.calm_at.max(now) + Duration::from_secs(ALARM_SECONDS);
        }
        self.late.remove(node);
    }

    pub(super) fn timeout(&self, now: Instant, least: Duration) -> Duration {
        least * (1 << self.calm_at.since(now).as_secs().div_ceil(ALARM_SECONDS).min(5))
    }
}

impl Leader {
    /// The silent members for which the first open value waits, although others could stand in.
    fn laggards(&self, now: Instant, timeouts: &Timeouts) -> NodeSet {
        let Some((_, first)) = self.in_flight.iter().next() else { return NodeSet::EMPTY };
        let has_it = |node: u8| !first.acks.of(node).is_empty();
        let holders = self.voters().filter(|(node, _)| has_it(*node)).count();
        if holders < self.rules().quorums().working as usize {
            return NodeSet::EMPTY;
        }
        let least = timeouts.lateness(self.rules().policy, !self.offers.is_empty());
        let timeout = self.lateness.timeout(now, least);
        let silent = self.voters().filter(|(_, peer)| peer.is_able() && peer.silence >= timeout);
        silent.map(|(node, _)| node).filter(|node| !has_it(*node)).collect()
    }
}

impl Paxos {
    /// Sets the time for which the transport of `node` has owed an acknowledgement.
    pub(crate) fn handle_silence(&mut self, node: u8, silence: Duration) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(peer) = leader.peers.get_mut(&node)
        {
            peer.silence = silence;
        }
    }

    /// Sends more shards in place of late followers, and whole values around late relays.
    pub(in crate::paxos) fn tick_lateness(&mut self, now: Instant) {
        let Role::Leader(leader) = &mut self.role else { return };
        if leader.lateness.look_at.take_if(|at| *at <= now).is_none() {
            return;
        }
        let timeouts = &self.settings.timeouts;
        let peers = leader.peers.keys().copied();
        let catching_up = peers.filter(|node| self.reports.is_catching_up(*node)).collect();
        let cut_off = leader.chain.bypass_late(now, &leader.peers, catching_up, timeouts);
        if leader.in_flight.bytes() > 0 || leader.chain.is_busy() || leader.is_held_back() {
            leader.lateness.watch(now, timeouts);
        }
        let laggards = leader.laggards(now, timeouts).without(leader.lateness.late);
        leader.lateness.late = leader.lateness.late.union(laggards);
        if !laggards.is_empty() && (leader.grow_assignments() || leader.has_relieved()) {
            self.trace(|| format!("sends more shards in place of {laggards:?}"));
            self.send_again(now, Resend::Everything);
        } else if !cut_off.is_empty() {
            self.trace(|| format!("bypasses a relay to reach {cut_off:?}"));
            self.send_again(now, Resend::To(cut_off));
        }
        self.tick_recalls(now);
    }
}

/// The time for which one false alarm is remembered.
const ALARM_SECONDS: u64 = 2;
