//! What the parts that steer may see of consensus (rule 8).
//!
//! `health`, `spreading` and `catch_up` get a [`View`], which has only shared references. They cannot
//! promise, accept, count or write. They return actions, which `actions` carries out.

use super::acceptor::Acceptor;
use super::catch_up::{self, CatchUp};
use super::coders::Coders;
use super::features::PeerFeatures;
use super::health::Health;
use super::leader::Leader;
use super::members::KnownNodes;
use super::members::redundancy::Census;
use super::spreading::{self, Spreading};
use super::{Paxos, Role};
use crate::config::{ClusterConfig, EpochConfig, Limits, NamedPolicy, Timeouts};
use crate::types::{Ballot, Slot};

/// A node's state of consensus, for reading. `members` and `learner` add further questions to it.
#[derive(Clone, Copy)]
pub(super) struct View<'a> {
    /// The id of this node.
    pub(super) own: u8,
    pub(super) config: &'a ClusterConfig,
    pub(super) timeouts: &'a Timeouts,
    pub(super) acceptor: &'a Acceptor,
    pub(super) role: &'a Role,
    /// The ballot of the leader that this node follows; its own ballot while it leads.
    pub(super) leader: Option<Ballot>,
    pub(super) known: &'a KnownNodes,
    pub(super) census: &'a Census,
    pub(super) features: &'a PeerFeatures,
    /// The slot of this node's latest durable index snapshot.
    pub(super) stored_index: Slot,
    /// True if this node's disk is nearly full.
    pub(super) is_low: bool,
    pub(super) is_traced: bool,
}

impl<'a> View<'a> {
    pub(super) const fn limits(self) -> &'a Limits {
        &self.config.limits
    }

    /// This node's leadership, if it leads.
    pub(super) fn leading(self) -> Option<&'a Leader> {
        match self.role {
            Role::Leader(leader) => Some(leader),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => None,
        }
    }

    /// The id of the leader that this node knows.
    pub(super) fn leader_id(self) -> Option<u8> {
        self.leader.map(|ballot| ballot.owner().0)
    }

    /// True if this node has heard from the leader of `ballot` itself, and still follows it.
    pub(super) fn follows(self, ballot: Ballot) -> bool {
        self.leader == Some(ballot)
    }

    /// The ballot of the leader that this node follows, unless it has promised a higher one.
    pub(super) fn followed(self) -> Option<Ballot> {
        let is_follower = matches!(self.role, Role::Follower);
        self.leader.filter(|ballot| is_follower && *ballot == self.acceptor.promised)
    }

    /// The epoch in force: on a leader for new proposals, else after the last applied slot.
    pub(super) fn epoch(self) -> &'a EpochConfig {
        &self.configuration().rules
    }

    /// The policy in force. A leader that has not applied its epoch yet may miss its name.
    pub(super) fn policy(self) -> NamedPolicy {
        NamedPolicy::of(self.epoch().policy, self.acceptor.epochs.policy_name.as_deref())
    }
}

/// Borrows the fields of a view one by one, which leaves the other fields free to change.
macro_rules! view_of {
    ($paxos:ident) => {
        View {
            own: $paxos.own,
            config: &$paxos.config,
            timeouts: &$paxos.settings.timeouts,
            acceptor: &$paxos.acceptor,
            role: &$paxos.role,
            leader: $paxos.leader,
            known: &$paxos.known,
            census: &$paxos.census,
            features: &$paxos.features,
            stored_index: $paxos.stored_index,
            is_low: $paxos.is_low,
            is_traced: $paxos.is_traced,
        }
    };
}

/// Each part can be changed only together with a view that cannot.
impl Paxos {
    pub(super) fn view(&self) -> View<'_> {
        view_of!(self)
    }

    pub(super) fn health_mut(&mut self) -> (&mut Health, View<'_>, &Spreading) {
        (&mut self.health, view_of!(self), &self.spreading)
    }

    pub(super) fn spreading_context(&self) -> spreading::Context<'_> {
        spreading::Context { view: self.view(), health: &self.health }
    }

    pub(super) fn spreading_mut(
        &mut self,
    ) -> (&mut Spreading, spreading::Context<'_>, &mut Coders) {
        let context = spreading::Context { view: view_of!(self), health: &self.health };
        (&mut self.spreading, context, &mut self.coders)
    }

    pub(super) fn catch_up_context(&self) -> catch_up::Context<'_> {
        catch_up::Context {
            view: self.view(),
            health: &self.health,
            buffer: &self.spreading.buffer,
        }
    }

    pub(super) fn catch_up_mut(&mut self) -> (&mut CatchUp, catch_up::Context<'_>, &mut Coders) {
        let (health, buffer) = (&self.health, &self.spreading.buffer);
        let context = catch_up::Context { view: view_of!(self), health, buffer };
        (&mut self.catch_up, context, &mut self.coders)
    }
}

#[cfg(test)]
pub(super) mod testing {
    //! One idle node, whose view lets a test drive a part by itself.

    use crate::config::{Configuration, Policy};
    use crate::paxos::leader::{Elected, Leader};
    use crate::paxos::{Paxos, Role, ShardedValue};
    use crate::replica::testing::cluster_of;
    use crate::time::Instant;
    use crate::types::{Ballot, Bytes, Epoch, NodeId, Slot, ValueId};

    pub(in crate::paxos) const BALLOT: Ballot = Ballot { round: 1, node: 0 };

    /// The node `id` of five with the code 3+2. Node 0 leads at [`BALLOT`], and the others follow it.
    pub(in crate::paxos) fn node(policy: Policy, id: u8) -> Paxos {
        let (config, state) = (cluster_of(policy, 3, 5), (Default::default(), None));
        let configuration = Configuration::first(&config);
        let backend = Default::default();
        let mut paxos =
            Paxos::new(config.into(), NodeId(id), backend, state, Instant::ZERO, 1, false);
        (paxos.acceptor.promised, paxos.leader) = (BALLOT, Some(BALLOT));
        if id == 0 {
            let (proposals, applied_by) = Default::default();
            let elected = Elected {
                ballot: BALLOT,
                applied: Slot::ZERO,
                configuration,
                proposals,
                applied_by,
            };
            paxos.role = Role::Leader(Box::new(Leader::new(Instant::ZERO, elected)));
        }
        paxos
    }

    /// A coded value of 300 bytes with all its shards.
    pub(in crate::paxos) fn value(paxos: &mut Paxos, slot: u64) -> ShardedValue {
        let (id, code) = (ValueId { origin: BALLOT, slot: Slot(slot) }, paxos.config.code);
        let (header, payload) =
            (Bytes::from_static(b"\x01"), Bytes::from_iter((0..300).map(|at| at as u8)));
        paxos.coders.new_value(&paxos.config, Epoch(0), id, code, header, &payload)
    }

    pub(in crate::paxos) fn leader(paxos: &mut Paxos) -> &mut Leader {
        let Role::Leader(leader) = &mut paxos.role else { panic!("only node 0 leads") };
        leader
    }
}
