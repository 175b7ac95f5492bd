//! Decides which long messages yield this node's link, and until when (rule 37).
//!
//! Invariant: a message yields only while a client's answer waits for another message of this node.

use super::message::PeerMessage;
use crate::paxos::{DispersalMessage, Message, Subject};
use crate::replica::Replica;
use crate::time::Instant;
use crate::transport::MessageId;
use std::net::SocketAddr;

/// What messages yield to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::replica) enum Urgent {
    /// The shards for the quorum of a value, and then the answer to its client.
    Quorum(Subject),
    /// This node's acknowledgement of a value that it passes on.
    Acknowledgement { is_sent: bool },
}

impl Replica {
    /// Notes that `message` was queued as `id` for the node `to` at `address`.
    pub(super) fn yield_if_spare(
        &mut self,
        now: Instant,
        (to, address): (u8, SocketAddr),
        id: MessageId,
        message: &PeerMessage,
    ) {
        let spared = |subject: Subject| {
            self.paxos.spreading().is_spare(subject, to).then_some(Urgent::Quorum(subject))
        };
        let urgent = if let PeerMessage::Paxos(Message::Accept { entries, .. }) = message {
            entries.iter().find_map(|entry| spared(Subject::Proposal(entry.meta.slot())))
        } else if let PeerMessage::Dispersal(id, DispersalMessage::Disperse { .. }) = message {
            spared(Subject::Dispersal(id.request))
        } else if let PeerMessage::Relayed { .. } = message {
            // Behind earlier values, it would wait in any case.
            let is_alone = self.transport.oldest_sent_at(address) == Some(now);
            (is_alone && !self.is_leader()).then_some(Urgent::Acknowledgement { is_sent: false })
        } else {
            if let (
                PeerMessage::Paxos(Message::Accepted { .. }),
                Some(Urgent::Acknowledgement { is_sent }),
            ) = (message, &mut self.urgent)
            {
                *is_sent = true;
            }
            None
        };
        if urgent.is_some() && self.transport.begin_yielding(now, address, id) {
            self.urgent = urgent;
        }
    }

    /// Lets no message yield any longer if what was urgent is done, and returns true then. Call it
    /// when all that may be sent has been sent.
    pub(super) fn end_yielding(&mut self) -> bool {
        let is_done = |urgent: &mut Urgent| match *urgent {
            Urgent::Quorum(Subject::Proposal(slot)) => {
                self.state.applied() >= slot || self.led.is_none()
            }
            Urgent::Quorum(Subject::Dispersal(request)) => !self.entry.has_taken(request),
            Urgent::Acknowledgement { is_sent } => is_sent,
        };
        let Some(urgent) = self.urgent.take_if(is_done) else { return false };
        if self.transport.end_yielding() && matches!(urgent, Urgent::Quorum(_)) {
            self.paxos.rotate_precedence();
        }
        true
    }
}
