//! Lets a long message yield the sender's link to more urgent ones.
//!
//! A network card sends in the order of arrival, so nothing overtakes the bytes that it has been given.
//! A message that yields therefore keeps only as many bytes in flight as its path holds without a
//! queue. It gets next to nothing of a busy link, and most of an idle one.
//!
//! Invariant: a message that yields is never stopped. Messages that fit a datagram pass it, and the
//! next long one to the same peer ends the yielding.

use super::config::ETHERNET_BYTES;
use super::{MessageId, Transport};
use crate::time::{Duration, Instant};
use std::net::SocketAddr;

/// A message that yields.
#[derive(Clone, Copy, Debug)]
pub(super) struct Yielding {
    pub id: u64,
    /// The window while that message is the next long one.
    pub window_bytes: usize,
}

impl Transport {
    /// Lets the message `id` to the member `to` yield until [`Self::end_yielding`]. Returns false, and
    /// does nothing, if bandwidth is not what limits that message.
    pub(crate) fn begin_yielding(&mut self, now: Instant, to: SocketAddr, id: MessageId) -> bool {
        if !self.shared.config.quorum_first {
            return false;
        }
        let (Some(rate), Some(rtt)) = (self.delivery_rate(now, to), self.base_rtt(to)) else {
            return false;
        };
        let Some(peer) = self.find(to).and_then(|at| self.peers[at].as_deref_mut()) else {
            return false;
        };
        let bytes_in = |span: Duration| {
            usize::try_from(u128::from(rate) * span.as_micros() / 1_000_000).unwrap_or(usize::MAX)
        };
        let least_bytes = bytes_in(TRANSFER_MIN.max(rtt * 2));
        if peer.outbox.unsent_large_bytes(id.0).is_none_or(|(_, total)| total < least_bytes) {
            return false;
        }
        // One datagram beyond what the path holds.
        let window_bytes = bytes_in(rtt) + ETHERNET_BYTES / 2;
        peer.yielding = Some(Yielding { id: id.0, window_bytes });
        self.has_yielding = true;
        true
    }

    /// Gives all messages their usual windows again. Returns true if most of a message was sent while
    /// it yielded, so that the link has had room for it.
    pub(crate) fn end_yielding(&mut self) -> bool {
        let mut had_room = false;
        self.has_yielding = false;
        for at in self.members.clone() {
            let Some(peer) = self.peers[at].as_deref_mut() else { continue };
            let Some(Yielding { id, .. }) = peer.yielding.take() else { continue };
            had_room |=
                peer.outbox.unsent_large_bytes(id).is_none_or(|(unsent, total)| unsent < total / 2);
            self.mark_ready(at);
        }
        had_room
    }
}

/// A shorter transfer takes less time than the syncs of equal disks differ by.
const TRANSFER_MIN: Duration = Duration::from_micros(300);
