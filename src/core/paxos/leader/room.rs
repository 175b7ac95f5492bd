//! What a leader does when disks are full (rules 22 and 27).
//!
//! It admits a put only if enough members have room, and hands over if only its own disk lacks it.
//! A put that was admitted may still come to depend on a full disk, because another member fails.
//! The leader then withdraws it, so that the deletes behind it can be chosen.

use super::Stall;
use crate::paxos::candidate::promises::Withdrawal;
use crate::paxos::{Paxos, Role};
use crate::time::Instant;
use crate::types::NodeSet;

/// Whether the disks have room for a put.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Room {
    Enough,
    /// This node is about to hand over, or has just been elected and has not heard all members yet.
    Soon,
    Lacking,
}

impl Paxos {
    /// Whether enough nodes have disk space for new values, as far as this node knows.
    pub(crate) fn room(&self) -> Room {
        let full = self.full_members();
        if full.is_empty() {
            return Room::Enough;
        }
        let Role::Leader(leader) = &self.role else { return Room::Lacking };
        let followers = &self.health.followers;
        let with_room = followers.alive().without(full);
        if !self.is_low && leader.can_work_with(with_room) {
            Room::Enough
        } else if leader.can_work_with(with_room.union(followers.expected().without(full))) {
            Room::Soon
        } else {
            Room::Lacking
        }
    }

    /// The nodes whose disks are below their reserve. Only a leader knows that of others.
    pub(in crate::paxos) fn full_members(&self) -> NodeSet {
        let own = if self.is_low { NodeSet::one(self.own) } else { NodeSet::EMPTY };
        let Role::Leader(leader) = &self.role else { return own };
        own.union(self.health.followers.low().intersection(leader.configuration.ids()))
    }

    /// Hands over if this disk is full and enough other nodes have space.
    pub(crate) fn leave_full_disk(&mut self, now: Instant) {
        let Role::Leader(leader) = &self.role else { return };
        let followers = &self.health.followers;
        let others = followers.able().without(followers.low()).without(NodeSet::one(self.own));
        if self.is_low && leader.can_work_with(others) {
            self.hand_over(now);
        }
    }

    /// Campaigns again without its open puts, if the first of them has lacked room for an election
    /// timeout. A value of an earlier ballot may have been answered, and must stay (rule 27).
    pub(super) fn withdraw_without_room(&mut self, now: Instant) {
        let timeout = self.settings.timeouts.withdrawal + self.grace();
        let lacks_room = self.room() == Room::Lacking;
        let Role::Leader(leader) = &mut self.role else { return };
        let (ballot, commit) = (leader.ballot, leader.commit);
        let withdrawal = Withdrawal { ballot, commit };
        let first = leader.in_flight.get(commit.next());
        if !lacks_room || !first.is_some_and(|first| withdrawal.covers(&first.meta)) {
            leader.stuck = Stall::default();
            return;
        }
        if leader.stuck.at(now, commit).is_some_and(|waited| waited >= timeout) {
            self.campaign_again(now, "withdraws puts because too few disks have free space");
            if let Role::Candidate(candidacy) = &mut self.role {
                candidacy.withdrawal = Some(withdrawal);
            }
        }
    }
}
