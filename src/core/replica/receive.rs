//! Incoming messages of nodes and requests of clients, each accepted or refused.

use super::greeting::Greeting;
use super::reads::read_index;
use super::writes::{Caller, entry};
use super::{Replica, relay};
use crate::events::REFUSES_PEER;
use crate::kv::{Op, Refusal, Request};
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::{Envelope, MemberStanding, Message, OLD_COPY};
use crate::time::Instant;
use crate::transport::TransportEvent;
use crate::transport::seal::Party;
use crate::types::{Bytes, NODES_MAX, NodeId};
use std::net::SocketAddr;

impl Replica {
    pub(super) fn handle_events(&mut self, now: Instant) {
        while let Some(event) = self.transport.poll_event() {
            match event {
                TransportEvent::Message { from, party, bytes } => {
                    self.handle_message(now, (from, party), bytes);
                }
                TransportEvent::PeerRestarted { peer } => {
                    if let Some(node) = self.node_at(peer) {
                        self.paxos.handle_peer_restarted(now, node);
                    }
                }
                TransportEvent::Unreachable { peer } => {
                    self.trace(|| format!("{peer} does not answer"));
                }
            }
        }
        while let Some(stranger) = self.transport.take_stranger() {
            self.notices.push_back(stranger.to_string());
        }
    }

    fn handle_message(&mut self, now: Instant, (from, party): (SocketAddr, Party), bytes: Bytes) {
        let is_taken = match bytes.first() {
            Some(
                &(Envelope::KIND | Greeting::KIND | relay::KIND | read_index::KIND | entry::KIND),
            ) if !enforced(Rule::OnlyMembersSpeakPaxos, party != Party::Client) => {
                self.false_member_count += 1;
                return;
            }
            Some(&Envelope::KIND) => match Envelope::decode(bytes) {
                Ok(envelope) => self.handle_envelope(now, from, envelope),
                Err(_) => false,
            },
            Some(&Greeting::KIND) => match Greeting::decode(bytes) {
                Ok(greeting) => self.handle_greeting(now, from, &greeting),
                Err(_) => false,
            },
            Some(&relay::KIND) => self.handle_relayed(now, from, &bytes),
            Some(&read_index::KIND) => self.handle_read_index(now, from, &bytes),
            Some(&entry::KIND) => self.handle_dispersal(now, from, &bytes),
            Some(&Request::KIND) => match Request::decode(bytes) {
                Ok(request) => {
                    self.answer(now, from, request);
                    true
                }
                Err(_) => false,
            },
            Some(_) | None => false,
        };
        if !is_taken {
            self.garbage_count += 1;
        }
    }

    /// A node that may not take part answers only about itself (rule 16). So does one that has
    /// left, because its state is never updated.
    pub(super) fn answer(&mut self, now: Instant, address: SocketAddr, request: Request) {
        let (request, from) = request.unwrapped();
        let is_of_itself = matches!(request.op, Op::Status | Op::Control { .. });
        let is_nobody = self.paxos.is_barred() || self.paxos.standing() == MemberStanding::Removed;
        if enforced(Rule::RefusedNodeIsSilent, !is_nobody || is_of_itself) {
            return self.handle_request(now, address, request, from);
        }
        let caller = Caller { address, session: request.session, sequence: request.sequence };
        self.refuse(now, caller, Refusal::NotLeader { leader: None });
    }

    /// True if `node` has moved to another address: its data directory is the same, and its old
    /// address has been silent for an election timeout.
    fn has_moved(&self, now: Instant, node: NodeId, incarnation: u64) -> bool {
        let heard = self.heard_at.get(&node.0).copied().unwrap_or(self.started_at);
        self.paxos.incarnation(node) == Some(incarnation)
            && now.since(heard) >= self.config.cluster.timing.election()
    }

    /// Records the address to which the host name of `node` leads now. A silent node is contacted
    /// there, and proves its identity by its data directory, like any node that has moved.
    pub fn handle_lookup(&mut self, now: Instant, node: NodeId, address: SocketAddr) {
        if node == self.config.node {
            return self.notice_own_name(address);
        }
        let heard = self.heard_at.get(&node.0).copied().unwrap_or(self.started_at);
        let is_silent = now.since(heard) >= self.config.cluster.timing.election();
        let known = self.paxos.address(node.0);
        if is_silent && known.is_some_and(|known| known != address) {
            self.notices
                .push_back(format!("{node} is looked for at {address}, where its name leads"));
            self.paxos.note_moved(node.0, address);
            self.expects = None;
        }
    }

    /// True if a message of `node` comes from that node's address. An unknown node may have any
    /// address: the Paxos machine asks it who it is.
    pub(super) fn is_at_home(
        &mut self,
        now: Instant,
        from: SocketAddr,
        (node, incarnation): (NodeId, u64),
    ) -> bool {
        match self.paxos.address(node.0) {
            _ if node == self.config.node => return false,
            Some(address) if address != from => {
                if !self.has_moved(now, node, incarnation) {
                    return false;
                }
                self.notices.push_back(format!("{node} has moved from {address} to {from}"));
                self.paxos.note_moved(node.0, from);
                self.expects = None;
            }
            Some(_) => {}
            None => {
                self.strangers.insert(node.0, from);
            }
        }
        true
    }

    /// Refuses a known old copy that speaks from another address than its node's. Its move is never
    /// accepted, so it would not learn of the refusal, and vote for peers that have not met it
    /// (rule 20).
    pub(super) fn refuse_moved_copy(
        &mut self,
        now: Instant,
        from: SocketAddr,
        (node, incarnation): (NodeId, u64),
    ) {
        if self.paxos.other_directory(node, incarnation) == Some(OLD_COPY) {
            self.trace(|| format!("refuse {node} at {from}: its data directory is an old copy"));
            let why = || format!("{node} at {from} has an old copy of its data directory");
            self.paxos.events.warn_sparingly(REFUSES_PEER, Some(node.0), why);
            self.send_whole(now, node.0, from, Message::Refused { incarnation: OLD_COPY });
        }
    }

    /// True if messages of a node are accepted. They are not if its data directory is not the one
    /// that has the id (rule 12), or is an old copy of it (rule 20). The node is told so, unless
    /// its message is itself a refusal (`is_refusing`).
    pub(super) fn lets_in(
        &mut self,
        now: Instant,
        (node, incarnation): (NodeId, u64),
        is_refusing: bool,
    ) -> bool {
        let other = self.paxos.other_directory(node, incarnation);
        let has_gone_back = self.greetings.has_gone_back(node, incarnation);
        if has_gone_back {
            self.paxos.renounce(node);
        }
        match other.or(has_gone_back.then_some(OLD_COPY)) {
            Some(known) if !breaks(Mutant::AcceptsLostIdentity) => {
                self.trace(|| format!("refuse {node}: its data directory is another one now"));
                let why = || format!("{node} has lost its data directory, or has an old copy");
                self.paxos.events.warn_sparingly(REFUSES_PEER, Some(node.0), why);
                if !is_refusing {
                    self.send(now, node.0, Message::Refused { incarnation: known });
                }
                return false;
            }
            Some(_) | None => self.paxos.meet(node, incarnation),
        }
        self.heard_at.insert(node.0, now);
        true
    }

    /// True if `sender` passes all checks of its address, its directory and its settings.
    pub(super) fn hears(&mut self, now: Instant, from: SocketAddr, sender: (NodeId, u64)) -> bool {
        let NodeId(node) = sender.0;
        self.is_at_home(now, from, sender)
            && self.has_greeting_from(now, node, from)
            && self.lets_in(now, sender, false)
            && !self.greetings.different.contains(node)
    }

    /// Handles a message of a node. Returns false if messages of that node are not accepted.
    pub(super) fn handle_envelope(
        &mut self,
        now: Instant,
        from: SocketAddr,
        envelope: Envelope,
    ) -> bool {
        let Envelope { from: node, incarnation, message } = envelope;
        let is_refusing = matches!(message, Message::Refused { .. });
        let sender = (node, incarnation);
        if !self.is_at_home(now, from, sender) {
            if !is_refusing {
                self.refuse_moved_copy(now, from, sender);
            }
            return false;
        }
        if !self.has_greeting_from(now, node.0, from) {
            return false;
        }
        if !self.lets_in(now, sender, is_refusing) {
            if is_refusing {
                self.suspect_own_directory(now, node);
            }
            return false;
        }
        if let Message::Refused { incarnation } = message {
            if incarnation != self.incarnation {
                let is_copy = incarnation == OLD_COPY;
                // The operator is told once, although the node is refused again whenever it asks.
                if self.admission.refuse(node.0, is_copy) {
                    self.notice_refused(node, is_copy);
                }
                self.trace(|| format!("refused by {node}: this id has another data directory"));
                self.judge(now);
            }
            return true;
        }
        if !self.greetings.different.contains(node.0) {
            self.hear_of_admission(now, node, &message);
            if matches!(message, Message::PreVote { .. }) {
                self.tell_links(now);
            }
            self.paxos.handle_message(now, node.0, message);
        }
        true
    }

    /// The node whose address is `address`.
    pub(super) fn node_at(&self, address: SocketAddr) -> Option<u8> {
        // A newcomer may have taken the address of a node that left.
        let known =
            |node: &u8| self.paxos.address(*node) == Some(address) && !self.has_lost_address(*node);
        let member = self.paxos.configuration().seats().map(|seat| seat.id.0).find(known);
        member.or_else(|| (0..NODES_MAX).find(known))
    }
}
