//! Closing a change of members: when the leader stops proposing values, and when it proposes the
//! closing entry.
//!
//! Clients wait in this quiet phase. It therefore begins only when all nodes that are needed keep
//! up: they hold what was chosen half to one election timeout ago, and receive the rest in the
//! phase. If an election timeout is too short for that, the phase ends, and the next one begins an
//! election timeout later at the earliest. The timeout counts from when the last open value is chosen,
//! which on a full link may itself take longer.
//!
//! A newcomer that is slower than the clients would never keep up. After a while it is therefore
//! enough that it lacks few slots. Clients then wait half of the time, in which it catches up.

use crate::config::Configuration;
use crate::mutant::{Rule, enforced};
use crate::paxos::leader::Leader;
use crate::paxos::{Paxos, Role};
use crate::time::{Duration, Instant};
use crate::types::{Bytes, NodeSet, Slot};

/// The state of closing a change of members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::paxos) enum Closing {
    /// The quiet phase does not begin before this time.
    NotBefore(Instant),
    /// Nothing new is proposed until all nodes that are needed are level, or until this time.
    Quiet { until: Instant },
}

/// The leader's commit at two earlier times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::paxos) struct CommitHistory {
    at: Instant,
    newest: Slot,
    /// The commit of one to two spans ago, or of the start of the leadership.
    pub(super) older: Slot,
}

impl CommitHistory {
    pub(in crate::paxos) const fn new(now: Instant, commit: Slot) -> Self {
        Self { at: now, newest: commit, older: commit }
    }

    /// Notes the present commit, if a `span` has passed since the last one.
    pub(in crate::paxos) fn note(&mut self, now: Instant, commit: Slot, span: Duration) {
        if now.since(self.at) >= span {
            *self = Self { at: now, newest: commit, older: self.newest };
        }
    }
}

impl Paxos {
    /// Closes the change under way when everything is ready for it.
    pub(in crate::paxos) fn advance_change(&mut self, now: Instant) {
        let election = self.config.timing.election();
        let quiet = election + self.grace();
        let Role::Leader(leader) = &self.role else { return };
        let Some(change) = leader.configuration.change else { return };
        let is_busy = leader.barrier.is_some() || !leader.recovered.is_empty();
        if is_busy || leader.transfer.is_some() || self.acceptor.applied < leader.recovered_until {
            return;
        }
        let newcomer = change.joins.and_then(|seat| self.incarnation(seat.id)).unwrap_or(0);
        let after = leader.configuration.changed(newcomer).naming(|id| self.incarnation(id));
        match leader.closing {
            Closing::NotBefore(at) if now < at => {}
            Closing::NotBefore(_) => {
                let is_patient = now.since(leader.entered_at) < election * PATIENCE_ELECTIONS;
                let near = Slot(leader.commit.0.saturating_sub(self.near_slots()));
                let enough = if is_patient { leader.commit_history.older } else { near };
                if !self.is_ready(now, leader, &after, enough) {
                    return;
                }
                if change.leaves == Some(self.node) {
                    return self.hand_over(now);
                }
                let Role::Leader(leader) = &mut self.role else { return };
                leader.closing = Closing::Quiet { until: now + quiet };
                leader.is_heartbeat_due = true;
            }
            Closing::Quiet { until } => {
                let commit = leader.commit;
                let is_quiet = commit.next() == leader.next_slot
                    && self.acceptor.applied == commit
                    && self.is_ready(now, leader, &after, commit);
                self.mark_durable();
                let Role::Leader(leader) = &mut self.role else { return };
                if is_quiet {
                    leader.closing = Closing::NotBefore(now);
                    self.propose_next(now, after.encode(), &Bytes::new());
                } else if commit.next() < leader.next_slot {
                    leader.closing = Closing::Quiet { until: now + quiet };
                } else if now >= until {
                    leader.closing = Closing::NotBefore(now + election);
                }
            }
        }
    }

    /// The distance, in slots, that a newcomer may still catch up in the quiet phase.
    fn near_slots(&self) -> u64 {
        (self.limits().in_flight_slots as u64).max(NEAR_SLOTS_MIN)
    }

    /// True if the newcomer and enough others durably hold their shards up to `slot`.
    fn is_ready(&self, now: Instant, leader: &Leader, after: &Configuration, slot: Slot) -> bool {
        let level = self.level(leader, slot);
        let silence = LOST_AFTER.max(self.config.timing.election() * PATIENCE_ELECTIONS);
        let lost =
            leader.voters().filter(|(_, peer)| !peer.is_alive && now.since(peer.heard) >= silence);
        let mut excused = excused(&leader.configuration, lost.map(|(node, _)| node).collect());
        if !excused.is_empty() {
            // A member with a full disk may lack its shards for as long as a lost one.
            let full = leader.voters().filter(|(_, peer)| peer.is_low).map(|(node, _)| node);
            excused = excused.union(full.collect());
        }
        let newcomer = leader.configuration.newcomer();
        let is_ready = newcomer.is_none_or(|seat| level.contains(seat.id.0))
            && (excused.is_empty()
                || level.intersection(after.ids()).count() >= after.rules.quorums().prepare)
            && self.lacking(&leader.configuration, after, level.union(excused)).is_none();
        enforced(Rule::ClosesWhenReady, is_ready)
    }
}

/// The `lost` members for which the change under way does not wait (rule M4). If a lost member
/// leaves, no shard leaves with it, and a newcomer restores the surplus that it had. A member that
/// still runs may hold the surplus shards that stand in for the lost ones.
pub(in crate::paxos) fn excused(configuration: &Configuration, lost: NodeSet) -> NodeSet {
    let leaves = configuration.change.and_then(|change| change.leaves);
    if leaves.is_some_and(|id| lost.contains(id.0)) { lost } else { NodeSet::EMPTY }
}

/// A member counts as lost after so long a silence, which a restart rarely takes.
const LOST_AFTER: Duration = Duration::from_secs(10);
/// The number of election timeouts after which it is enough to be near.
const PATIENCE_ELECTIONS: u32 = 16;
/// The least distance that counts as near.
const NEAR_SLOTS_MIN: u64 = 64;
/// The number of parts in an election timeout. A node keeps up if it has what was chosen one to two
/// parts ago.
pub(in crate::paxos) const PAST_PARTS: u32 = 2;
