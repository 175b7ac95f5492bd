//! The messages between nodes: their encoding, the check of their sender, and their way out.
//!
//! A new family of messages needs a variant and a tag in `message`, an arm in
//! [`Replica::handle_peer_message`], and a file for its handler. The compiler names each missing piece.

pub(super) mod copies;
pub(super) mod greeting;
pub(super) mod message;
mod relay;
mod senders;
mod sending;
#[cfg(test)]
mod tests;
mod under_way;
pub(super) mod yielding;

use super::Replica;
use crate::paxos::{Message, OLD_COPY};
use crate::time::Instant;
use crate::types::{NodeId, Record};
use message::{PeerMessage, Sender};
use std::net::SocketAddr;

impl Replica {
    /// Handles a message that has come from the address `from`. Returns false if it is garbage.
    pub(super) fn handle_peer_message(
        &mut self,
        now: Instant,
        from: SocketAddr,
        sender: Sender,
        message: PeerMessage,
    ) -> bool {
        if !message.is_for(self.config.node) || !self.admit_sender(now, from, sender, &message) {
            return false;
        }
        let node = sender.node;
        match message {
            PeerMessage::Greeting(greeting) => self.handle_greeting(now, from, node, &greeting),
            PeerMessage::Paxos(Message::Refused { incarnation }) => {
                self.handle_refusal(now, node, incarnation);
            }
            // Rule 18. A node with other settings still campaigns, which is no garbage.
            _ if self.greetings.different.contains(node.0) => {
                return matches!(message, PeerMessage::Paxos(_));
            }
            // Rule 20.
            _ if self.copies.suspects.contains(node.0) => self.ask_suspect(now, node.0, from),
            PeerMessage::Paxos(message) => {
                self.hear_of_admission(now, node, &message);
                if matches!(message, Message::PreVote { .. }) {
                    // The vote depends on how slow the links are.
                    self.tell_links(now);
                }
                self.paxos.handle_message(now, node.0, message);
            }
            PeerMessage::Relayed { route, accept } => {
                self.handle_relayed(now, node, &route, accept)
            }
            PeerMessage::ReadIndex(message) => self.handle_read_index(now, node, message),
            PeerMessage::Dispersal(id, message) => self.handle_dispersal(now, node, id, message),
        }
        true
    }

    /// Handles the statement of `node` that this node's id belongs to the directory `incarnation`.
    fn handle_refusal(&mut self, now: Instant, node: NodeId, incarnation: u64) {
        if incarnation == self.incarnation {
            return;
        }
        let is_copy = incarnation == OLD_COPY;
        if is_copy && !self.admission.is_old_copy() {
            self.paxos.persist(Record::Refused { by: node });
            // The peers that have recorded no later state learn of the refusal from this node.
            self.copies.has_news = true;
        }
        // The operator is told once, although the node is refused again whenever it asks.
        if self.admission.refuse(node.0, is_copy) {
            self.notice_refused(node, is_copy);
        }
        self.trace(|| format!("refused by {node}: this id has another data directory"));
        self.judge(now);
    }
}
