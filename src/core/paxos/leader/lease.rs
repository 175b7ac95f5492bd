//! Leases, and leadership transfers.
//!
//! Rule: a node that answers a heartbeat refuses every Prepare for one lease, unless the leader
//! that it granted to has released it. The leader counts from sending that heartbeat, less the
//! drift that clocks may have. While more than N - Q1 nodes are bound, each Q1 contains one of
//! them, so no other node can be elected. The leader's applied state is then current once it has
//! applied all that it knows to be chosen, since followers may have applied that, and answered. A
//! grant is not stored: after a restart a node refuses every Prepare for one whole lease, because
//! it cannot name the leader that it granted to.

use super::Leader;
use crate::config::Timing;
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::message::Message;
use crate::paxos::{Paxos, Role};
use crate::time::{Duration, Instant};
use crate::types::{Ballot, NodeSet, Slot};
use std::collections::VecDeque;

#[derive(Clone, Copy, Debug)]
pub(in crate::paxos) struct Granted {
    ballot: Ballot,
    until: Instant,
    /// The end of the lease that binds it after a start, whatever it had granted before.
    silent_until: Instant,
}

impl Granted {
    pub(in crate::paxos) fn at_start(now: Instant, lease: Duration) -> Self {
        Self { ballot: Ballot::ZERO, until: now, silent_until: now + lease }
    }

    /// True if a Prepare must be refused, although the leader of `released` has released its lease.
    pub(in crate::paxos) fn binds(&self, now: Instant, released: Ballot) -> bool {
        let is_silent = !enforced(Rule::SilentAfterRestart, now >= self.silent_until);
        let is_granted = now < self.until && self.ballot != released;
        is_silent || !enforced(Rule::PromisesWithoutGrant, !is_granted)
    }
}

/// A leadership transfer.
#[derive(Clone, Copy, Debug)]
pub(in crate::paxos) struct Transfer {
    pub(in crate::paxos) to: u8,
    /// The time at which it is given up, unless the values in flight make progress before.
    until: Instant,
    /// The commit at the last such progress.
    commit: Slot,
}

/// The sending times of a leader's recent heartbeats.
#[derive(Clone, Debug, Default)]
pub(in crate::paxos) struct HeartbeatTimes {
    times: VecDeque<(u64, Instant)>,
}

impl HeartbeatTimes {
    pub(super) fn push(&mut self, sequence: u64, at: Instant, keep: Duration) {
        while self.times.front().is_some_and(|(_, sent)| at.since(*sent) > keep) {
            self.times.pop_front();
        }
        self.times.push_back((sequence, at));
    }

    fn at(&self, sequence: u64) -> Option<Instant> {
        let place = self.times.binary_search_by_key(&sequence, |(sequence, _)| *sequence).ok()?;
        self.times.get(place).map(|(_, at)| *at)
    }
}

impl Paxos {
    /// Grants the leader of `ballot` one lease from now on.
    pub(in crate::paxos) fn grant_lease(&mut self, now: Instant, ballot: Ballot) {
        let lease = self.config.timing.lease();
        if !lease.is_zero() {
            self.granted.ballot = ballot;
            self.granted.until = now + lease;
        }
    }

    /// True if this node may answer a read from its applied state alone.
    pub fn holds_lease(&self, now: Instant) -> bool {
        let (applied, timing) = (self.acceptor.applied, &self.config.timing);
        self.view().leading().is_some_and(|leader| leader.holds_lease(now, applied, timing))
    }

    /// Starts to hand the leadership to the member `to`, or keeps it if that is this node. False if
    /// this node does not lead, or the other one is dead or far behind.
    pub fn transfer(&mut self, now: Instant, to: u8) -> bool {
        let until = now + self.settings.timeouts.hand_over + self.grace();
        let own = self.own;
        let Role::Leader(leader) = &mut self.role else { return false };
        if to == own {
            leader.transfer = None;
            return true;
        }
        if !leader.configuration.is_member(to) || !self.health.followers.able().contains(to) {
            return false;
        }
        // Nothing new is proposed until the other has applied everything, or time is up.
        if leader.transfer.is_none_or(|transfer| transfer.to != to) {
            leader.transfer = Some(Transfer { to, until, commit: leader.commit });
            leader.is_heartbeat_due = true;
        }
        true
    }

    /// Transfers the leadership to the best member, unless a transfer is in progress. A member to which
    /// one has failed is tried again only after all others.
    pub(in crate::paxos) fn hand_over(&mut self, now: Instant) {
        let Role::Leader(leader) = &mut self.role else { return };
        if leader.transfer.is_some() {
            return;
        }
        let (followers, own) = (&self.health.followers, NodeSet::one(self.own));
        let able = followers.able().intersection(leader.configuration.ids()).without(own);
        let with_room = able.without(followers.low());
        let candidates = if with_room.is_empty() { able } else { with_room };
        if candidates.without(leader.failed_successors).is_empty() {
            leader.failed_successors = NodeSet::EMPTY;
        }
        let untried = candidates.without(leader.failed_successors);
        let untried = leader.voters().filter(|(node, _)| untried.contains(*node));
        if let Some((best, _)) = untried.max_by_key(|(_, peer)| peer.applied) {
            self.transfer(now, best);
        }
    }

    /// Hands over while this node lacks what was chosen before it led, if another member has applied
    /// much more. Clients would be answered only after this node has caught up.
    pub(super) fn leave_if_behind(&mut self, now: Instant) {
        let Role::Leader(leader) = &self.role else { return };
        let applied = self.acceptor.applied;
        if applied >= leader.recovered_until {
            return;
        }
        let fit = self.health.followers.able().without(self.health.followers.low());
        let others = leader.voters().filter(|(node, _)| fit.contains(*node));
        let most = others.map(|(_, peer)| peer.applied.0).max().unwrap_or(0);
        if most.saturating_sub(applied.0) > self.limits().gathers.min(BEHIND_SLOTS_MAX) as u64 {
            self.hand_over(now);
        }
    }

    /// Completes a transfer when the other node has everything, or gives it up when time is up.
    pub(in crate::paxos) fn advance_transfer(&mut self, now: Instant) {
        if self.view().leading().is_none_or(|leader| leader.transfer.is_none()) {
            return;
        }
        let patience = self.settings.timeouts.hand_over + self.grace();
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(transfer) = &mut leader.transfer else { return };
        let (to, health) = (transfer.to, &self.health);
        // Both end soon, because nothing new is proposed. Fetched values might flow for minutes.
        let is_receiving =
            health.links.receivers.contains(to) && !health.reports.is_catching_up(to);
        if leader.commit > transfer.commit || is_receiving {
            (transfer.commit, transfer.until) = (leader.commit, now + patience);
        }
        if now >= transfer.until {
            leader.transfer = None;
            leader.failed_successors.insert(to);
            let what = "keeps the leadership, because its successor has not caught up in time";
            return self.events.warn_sparingly(what, Some(to), || format!("n{to}"));
        }
        if leader.has_all(to) {
            let ballot = leader.ballot;
            // This lease serves no more reads, so the next leader may campaign before it ends.
            if breaks(Mutant::LeadsAfterTransfer) {
                leader.transfer = None;
            } else {
                self.step_down(now, "transfers leadership");
            }
            self.send(to, Message::TakeOver { ballot });
        }
    }

    /// Campaigns, because the leader of `ballot` hands over and has released its lease.
    pub(in crate::paxos) fn handle_take_over(&mut self, now: Instant, from: u8, ballot: Ballot) {
        let is_own = ballot.owner().0 == from && self.view().has_vote();
        let is_behind = self.acceptor.is_stateless() || self.catch_up.restoring.is_under_way();
        if !is_own || ballot != self.acceptor.promised || is_behind {
            return;
        }
        self.trace(|| format!("takes over from {ballot}"));
        self.leader = None;
        self.elections.forget_leader();
        self.reset_election(now);
        self.campaign(self.next_ballot(), ballot);
    }
}

impl Leader {
    /// True if enough nodes are bound to this leader, whose node has `applied` so much.
    fn holds_lease(&self, now: Instant, applied: Slot, timing: &Timing) -> bool {
        let (usable, lease) = (timing.usable_lease(), timing.lease());
        // Followers may have applied, and answered from, everything up to the commit.
        let is_current = applied >= self.recovered_until.max(self.commit);
        enforced(Rule::ReadsAfterRecovery, is_current)
            && self.transfer.is_none()
            && self.heartbeats.at(self.confirmed(applied)).is_some_and(|sent| {
                let age = now.since(sent);
                let is_valid = age < lease && enforced(Rule::LeaseAllowsForDrift, age < usable);
                enforced(Rule::LeaseEnds, is_valid)
            })
    }

    /// True if everything that was proposed is chosen, and applied by the node `to`.
    fn has_all(&self, to: u8) -> bool {
        let applied = self.peers.get(&to).map_or(Slot::ZERO, |peer| peer.applied);
        self.recovered.is_empty() && applied.next() >= self.next_slot
    }
}

/// A new leader that lacks more slots hands over, since their values may be large.
pub(in crate::paxos) const BEHIND_SLOTS_MAX: usize = 32;
