//! How a client machine learns the members of the cluster.
//!
//! The cluster file names the first members, and every status names the present ones. The machine
//! asks for a status at its first answer and from time to time, when it is referred to an unknown
//! node, and when it makes no progress. (A client that had only spoken with one healthy node would
//! know no other when that one fails.) A node keeps its place in the list for ever, so that
//! attempts in flight stay valid. Several places have the same address if a newcomer has taken that
//! of a former member.

use super::ClientMachine;
use super::health::NodeHealth;
use super::operation::{PendingOperation, Token};
use crate::config::Member;
use crate::kv::{MemberStatus, NodeStatus, Op};
use crate::time::{Duration, Instant};
use crate::types::NodeId;
use std::net::SocketAddr;

impl ClientMachine {
    /// The present members, as far as known: those of the cluster file until a node names others.
    pub fn members(&self) -> impl Iterator<Item = &Member> {
        let members = self.members.iter().zip(&self.health);
        members.filter(|(_, health)| !health.is_gone).map(|(member, _)| member)
    }

    /// Every node that was ever known.
    #[must_use]
    pub fn known_nodes(&self) -> &[Member] {
        &self.members
    }

    pub(super) fn place_of(&self, node: NodeId) -> Option<usize> {
        self.members.iter().position(|member| member.id == node)
    }

    /// The place of the node at `address`. A member comes before a node that left, whose address it
    /// may have taken.
    pub(super) fn place_at(&self, address: SocketAddr) -> Option<usize> {
        let there = |place: &usize| self.members[*place].address == address;
        let mut places = (0..self.members.len()).rev().filter(there);
        let last = places.clone().next();
        places.find(|place| !self.health[*place].is_gone).or(last)
    }

    /// Asks `member` for the members, unless that was done recently.
    pub(super) fn refresh(&mut self, now: Instant, member: usize) {
        if self.refresh.is_none() && now >= self.refresh_at {
            self.ask_for_members(now, member);
        }
    }

    /// Asks `member` in place of any other one.
    pub(super) fn ask_for_members(&mut self, now: Instant, member: usize) {
        if let Some(pending) = self.refresh.take() {
            self.withdraw(pending);
        }
        self.refresh_at = now + self.config.backoff_max * 2;
        let deadline = now + self.config.attempt_timeout;
        let token = self.insert(PendingOperation::new(0, Op::Status, Some(member), deadline));
        self.refresh = Some(token);
        self.start_attempt(now, token);
    }

    /// Asks `member`, which has just answered, for the members if the last list is old. A question
    /// to a silent node is dropped for this, because `member` may be the only known node that is
    /// alive.
    pub(super) fn refresh_in_time(&mut self, now: Instant, member: usize) {
        if now < self.renew_at {
            return;
        }
        self.renew_at = now + RENEW_INTERVAL;
        self.ask_for_members(now, member);
    }

    /// Takes over the addresses `told` by a node, which may not know yet of a member that has moved.
    pub(super) fn follow_moved(&mut self, now: Instant, told: &[MemberStatus]) {
        for told in told {
            self.handle_lookup(now, NodeId(told.node), told.address);
        }
    }

    /// Contacts `node` at `address` from now on, if it has been silent at the address used so far.
    pub fn handle_lookup(&mut self, now: Instant, node: NodeId, address: SocketAddr) {
        let Some(place) = self.place_of(node) else { return };
        let (member, health) = (&mut self.members[place], &mut self.health[place]);
        let is_silent = now.since(health.heard) > self.config.attempt_timeout;
        if member.address != address && is_silent {
            // The member has the usual time to answer there.
            (member.address, health.heard) = (address, now);
        }
    }

    /// Contacts `node` at `address` from now on, whenever it was last heard.
    pub fn look_for(&mut self, now: Instant, node: NodeId, address: SocketAddr) {
        if let Some(place) = self.place_of(node) {
            (self.members[place].address, self.health[place].heard) = (address, now);
        }
    }

    /// Corrects the addresses of both nodes if `status`, which answers `question`, has come from
    /// another node than the `asked` one.
    pub(super) fn correct_addresses(
        &mut self,
        now: Instant,
        question: Token,
        asked: usize,
        status: &NodeStatus,
    ) {
        let sender = self.place_of(NodeId(status.node)).filter(|sender| *sender != asked);
        let Some(sender) = sender else { return };
        let Member { id, address } = self.members[asked];
        let told = status.members.iter().find(|told| told.node == id.0);
        for (place, to) in [(sender, address), (asked, told.map_or(address, |told| told.address))] {
            if self.members[place].address == to {
                continue;
            }
            self.health[place].heard = now;
            self.lose_shard_requests(now, place);
            for token in self.attempts_at(place).into_iter().filter(|token| *token != question) {
                self.lose_attempt(now, token);
                self.back_off(now, token);
            }
            self.members[place].address = to;
        }
    }

    /// Follows the leader that a node has named, if the present one has been silent for an election
    /// timeout. A leader that answers is not left for one that others still believe in.
    fn follow_if_silent(&mut self, now: Instant, named: Option<u8>) {
        let named = named.and_then(|node| self.place_of(NodeId(node)));
        let silence = now.since(self.health[self.guess].heard);
        if let Some(named) = named.filter(|named| *named != self.guess)
            && silence > self.timeouts.client_silence
            && !self.is_avoided(now, named)
        {
            self.follow(now, named);
        }
    }

    /// Takes over the members that a node has named.
    pub(super) fn learn_members(&mut self, now: Instant, status: &NodeStatus) {
        self.follow_moved(now, &status.members);
        self.follow_if_silent(now, status.leader);
        if status.epoch <= self.members_epoch || status.members.is_empty() {
            return;
        }
        self.members_epoch = status.epoch;
        let newcomer = status.change.as_ref().and_then(|change| change.joins.as_ref());
        for told in status.members.iter().chain(newcomer) {
            let id = NodeId(told.node);
            if self.place_of(id).is_none() {
                self.members.push(Member { id, address: told.address });
                self.health.push(NodeHealth::default());
            }
        }
        for (member, health) in self.members.iter().zip(&mut self.health) {
            health.is_gone = !status.members.iter().any(|told| told.node == member.id.0);
        }
    }
}

/// Members change rarely, and one at a time.
const RENEW_INTERVAL: Duration = Duration::from_secs(10);
