//! Read access to the state of the machine: role, leader, epoch, progress.

use super::{Paxos, Role, RoleName};
use crate::config::{EpochConfig, Epochs, Quorums};
use crate::types::{Ballot, NodeId, Slot};

impl Paxos {
    /// This node's role.
    pub fn role(&self) -> RoleName {
        match &self.role {
            Role::Follower => RoleName::Follower,
            Role::PreCandidate { .. } | Role::Candidate(_) => RoleName::Candidate,
            Role::Leader(_) => RoleName::Leader,
        }
    }

    /// The leader that this node knows.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader.map(Ballot::owner)
    }

    /// The epoch in force: on a leader for new proposals, else after the last applied slot.
    pub fn epoch(&self) -> EpochConfig {
        match &self.role {
            Role::Leader(leader) => *leader.rules(),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => {
                *self.acceptor.rules()
            }
        }
    }

    /// The epoch in force after the last applied slot, and the earlier ones.
    pub fn applied_epochs(&self) -> &Epochs {
        &self.acceptor.epochs
    }

    pub(super) fn quorums(&self) -> Quorums {
        self.epoch().quorums()
    }

    /// The highest ballot that this node has promised.
    pub fn promised(&self) -> Ballot {
        self.acceptor.promised
    }

    /// The last applied slot. All slots before it are applied, too.
    pub fn applied(&self) -> Slot {
        self.acceptor.applied
    }

    /// The last slot up to which all slots are known to be chosen.
    pub fn commit(&self) -> Slot {
        match &self.role {
            Role::Leader(leader) => leader.commit.max(self.acceptor.commit),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => self.acceptor.commit,
        }
    }

    /// The last slot with an accepted value.
    pub fn last(&self) -> Slot {
        let last = self.acceptor.entries().iter().next_back().map(|(slot, _)| slot);
        last.unwrap_or(self.acceptor.applied)
    }

    /// The number of values rebuilt from shards of peers since the start.
    pub fn rebuilt_count(&self) -> u64 {
        self.rebuilt_count
    }

    /// The number of requests for a value's shards that were made because a peer was late. If that
    /// peer answers after all, each costs at most the value's bytes once more.
    pub fn late_request_count(&self) -> u64 {
        self.late_request_count
    }
}
