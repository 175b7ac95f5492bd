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

use super::Replica;
use crate::paxos::{Envelope, Message};
use crate::time::{Duration, Instant};
use crate::transport::Transmit;
use crate::types::{Bytes, NODES_MAX};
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
        self.transport.poll_transmit_within(now, self.room_bytes)
    }

    pub(super) fn send(&mut self, now: Instant, to: u8, message: Message) {
        let known = self.paxos.address(to).or_else(|| self.strangers.get(&to).copied());
        let Some(address) = known.filter(|_| !self.has_lost_address(to)) else { return };
        if !self.has_greeted(now, to, address) {
            // Messages that begin an election are kept until the greeting has arrived. All others
            // are dropped, because the protocol repeats them.
            if matches!(
                message,
                Message::PreVote { .. } | Message::PreVoteReply { .. } | Message::Prepare { .. }
            ) {
                self.held.truncate(HELD_MAX - 1);
                self.held.push_front((to, message));
            }
            return;
        }
        if !matches!(&message, Message::Accept { entries, .. } if entries.len() > 1) {
            return self.send_whole(now, to, address, message);
        }
        for page in message.paged(self.page_bytes_to(now, address)) {
            self.send_whole(now, to, address, page);
        }
    }

    /// The entry bytes of one message to `address`.
    pub(super) fn page_bytes_to(&self, now: Instant, address: SocketAddr) -> usize {
        self.transport.delivery_rate(now, address).map_or(usize::MAX, page_bytes)
    }

    /// The address of the member `to`, if it has the greeting that must precede other messages.
    pub(super) fn greeted_address(&mut self, now: Instant, to: u8) -> Option<SocketAddr> {
        let address = self.paxos.address(to).filter(|_| !self.has_lost_address(to))?;
        self.has_greeted(now, to, address).then_some(address)
    }

    /// True if the newcomer that replaces `node` listens at that one's address.
    pub(super) fn has_lost_address(&self, node: u8) -> bool {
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
    pub(super) fn resume_promise(&mut self, now: Instant) {
        let to = self.paxos.promises_to().and_then(|to| self.paxos.address(to));
        if to.is_some_and(|to| self.transport.has_room(to)) {
            self.paxos.resume_promise(now);
        }
    }

    /// Sends what waited for a greeting to arrive.
    pub(super) fn send_held(&mut self, now: Instant) {
        for (to, message) in std::mem::take(&mut self.held).into_iter().rev() {
            self.send(now, to, message);
        }
    }

    pub(super) fn send_whole(
        &mut self,
        now: Instant,
        to: u8,
        address: SocketAddr,
        message: Message,
    ) {
        self.send_behind(now, (to, address), None, message);
    }

    /// Sends `message` in its envelope, behind `head` if there is one.
    pub(super) fn send_behind(
        &mut self,
        now: Instant,
        (to, address): (u8, SocketAddr),
        head: Option<Bytes>,
        message: Message,
    ) {
        let (from, share) = (self.config.node, self.paxos.background_share(to, &message));
        let envelope = Envelope { from, incarnation: self.incarnation, message };
        let mut parts = envelope.encode();
        parts.splice(..0, head);
        match self.transport.send_with_share(now, address, &parts, share) {
            Ok(id) => {
                if let Message::Accept { entries, .. } = &envelope.message {
                    let slots = entries.iter().map(|entry| entry.meta.slot());
                    self.stages.queued(slots, address, id);
                }
            }
            // A full queue loses the message as a network would. The protocol will send it again.
            Err(error) => self.trace(|| format!("not sent to n{to}: {error}")),
        }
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
const HELD_MAX: usize = 2 * NODES_MAX as usize;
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
