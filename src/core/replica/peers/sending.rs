//! Messages to other nodes, cut to the size that their paths carry in a short time.
//!
//! A receiver handles a message only when all of it has arrived. Values that are proposed together
//! share one message, so that the acceptor syncs once. On a slow path, however, the first value of
//! a long message would wait for the last one, and the path would be idle until the answers come. A
//! message therefore holds at most what its path carries in [`PAGE_TIME`], which is about the time
//! of a sync.
//!
//! If little is sent, the measured rate is below what the path could carry, and messages are
//! shorter than necessary. Even then, the data of one round trip is cut into at most one message
//! for each [`PAGE_TIME`], and each message costs at most one sync.

use super::message::{PeerMessage, Sender};
use crate::paxos::Message;
use crate::replica::Replica;
use crate::time::{Duration, Instant};
use crate::transport::{MessageId, Transmit};
use crate::types::NODES_MAX;
use std::net::SocketAddr;

impl Replica {
    /// Handles the system's refusal to send a datagram of `bytes` to `to`, because it is too long
    /// for the network. Later datagrams are shorter, and their contents are sent again.
    pub fn handle_refused(&mut self, to: SocketAddr, bytes: usize) {
        self.transport.handle_refused(to, bytes);
    }

    /// The next datagrams that the driver has room for.
    pub(crate) fn poll_transmit(&mut self, now: Instant) -> Option<Transmit> {
        if self.room_bytes == 0 {
            return None;
        }
        let transmit = self.transport.poll_transmit_within(now, self.room_bytes);
        if transmit.is_none() && self.end_yielding() {
            return self.transport.poll_transmit_within(now, self.room_bytes);
        }
        transmit
    }

    /// Sends a message of Paxos, in pages if it proposes several values.
    pub(in crate::replica) fn send(&mut self, now: Instant, to: u8, message: Message) {
        let known = self.paxos.address(to).or_else(|| self.strangers.get(&to).copied());
        let Some(address) = known.filter(|_| !self.has_lost_address(to)) else { return };
        if !self.has_greeted(now, to, address) {
            // Messages that begin an election are kept until the greeting has arrived. All others
            // are dropped, because the protocol repeats them.
            if matches!(
                message,
                Message::PreVote { .. } | Message::PreVoteReply { .. } | Message::Prepare { .. }
            ) {
                self.awaiting_greeting.truncate(AWAITING_MAX - 1);
                self.awaiting_greeting.push_front((to, message));
            }
            return;
        }
        if matches!(&message, Message::Promise(promise) if promise.page == 0) {
            // The candidate counts the promise only with this node's latest records (rule 20).
            self.greet(now, to, address, true);
        }
        if !matches!(&message, Message::Accept { entries, .. } if entries.len() > 1) {
            self.send_at(now, to, address, &PeerMessage::Paxos(message));
            return;
        }
        for page in message.paged(self.page_bytes_to(now, address)) {
            self.send_at(now, to, address, &PeerMessage::Paxos(page));
        }
    }

    /// The entry bytes of one message to `address`.
    pub(in crate::replica) fn page_bytes_to(&self, now: Instant, address: SocketAddr) -> usize {
        self.transport.delivery_rate(now, address).map_or(usize::MAX, page_bytes)
    }

    /// The address of the member `to`, if it has the greeting that must precede other messages.
    pub(in crate::replica) fn greeted_address(
        &mut self,
        now: Instant,
        to: u8,
    ) -> Option<SocketAddr> {
        let address = self.paxos.address(to).filter(|_| !self.has_lost_address(to))?;
        self.has_greeted(now, to, address).then_some(address)
    }

    /// True if the newcomer that replaces `node` listens at that one's address.
    pub(in crate::replica) fn has_lost_address(&self, node: u8) -> bool {
        let change = self.paxos.newest_configuration().change;
        let replacing = change.filter(|change| change.leaves.is_some_and(|id| id.0 == node));
        replacing.and_then(|change| change.joins).is_some_and(|seat| {
            let is_there = seat.id == self.config.node
                || self.heard_at.get(&seat.id.0) > self.heard_at.get(&node);
            is_there && self.paxos.address(node) == Some(seat.address)
        })
    }

    /// Sends the next page of a long promise as soon as the queue to the candidate has room. A full
    /// queue would drop the page, and no page is sent twice.
    pub(in crate::replica) fn resume_promise(&mut self, now: Instant) {
        let to = self.paxos.promises_to().and_then(|to| self.paxos.address(to));
        if to.is_some_and(|to| self.transport.has_room(to)) {
            self.paxos.resume_promise(now);
        }
    }

    /// Sends what waited for a greeting to arrive.
    pub(in crate::replica) fn send_after_greetings(&mut self, now: Instant) {
        for (to, message) in std::mem::take(&mut self.awaiting_greeting).into_iter().rev() {
            self.send(now, to, message);
        }
    }

    /// The one way out: queues `message` for the node `to` at `address`. `None` if the queue is full,
    /// which loses the message as a network would.
    pub(in crate::replica) fn send_at(
        &mut self,
        now: Instant,
        to: u8,
        address: SocketAddr,
        message: &PeerMessage,
    ) -> Option<MessageId> {
        let of_paxos = match message {
            PeerMessage::Paxos(inner) | PeerMessage::Relayed { accept: inner, .. } => Some(inner),
            PeerMessage::Greeting(_) | PeerMessage::ReadIndex(_) | PeerMessage::Dispersal(..) => {
                None
            }
        };
        let share = of_paxos.and_then(|inner| self.paxos.background_share(to, inner));
        let parts =
            message.encode(Sender { node: self.config.node, incarnation: self.incarnation });
        let sent = self.transport.send_with_share(now, address, &parts, share);
        let id =
            sent.inspect_err(|error| self.trace(|| format!("not sent to n{to}: {error}"))).ok()?;
        if let Some(Message::Accept { entries, .. }) = of_paxos {
            self.stages.queued(entries.iter().map(|entry| entry.meta.slot()), address, id);
        }
        self.yield_if_spare(now, (to, address), id, message);
        Some(id)
    }
}

/// Entry bytes of one message on a path of `bytes_per_s`.
fn page_bytes(bytes_per_s: u64) -> usize {
    let bytes = u128::from(bytes_per_s) * PAGE_TIME.as_nanos() / 1_000_000_000;
    usize::try_from(bytes).unwrap_or(usize::MAX).max(PAGE_BYTES_MIN)
}

/// Longest time that the entries of one message take on the path.
const PAGE_TIME: Duration = Duration::from_millis(4);
/// The most messages that wait for greetings: enough for an election of the largest cluster.
const AWAITING_MAX: usize = 2 * NODES_MAX as usize;
/// Just below the default datagram size: smaller messages would share a datagram anyway.
const PAGE_BYTES_MIN: usize = 8000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_holds_what_its_path_carries_in_a_moment() {
        // The rates are 50 Mbit/s and 1 Gbit/s.
        for (bytes_per_s, page) in [(6_250_000, 25_000), (125_000_000, 500_000)] {
            assert_eq!(page_bytes(bytes_per_s), page);
        }
        assert_eq!(page_bytes(1), PAGE_BYTES_MIN);
        assert!(page_bytes(u64::MAX) > 1 << 40);
    }
}
