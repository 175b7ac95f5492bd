//! Queries about messages in flight, such as whether one has been sent or has arrived.

use super::peer::Peer;
use super::{MessageId, Transport};
use crate::time::{Duration, Instant};
use std::net::SocketAddr;

impl Transport {
    /// True if a part of the message has never been sent.
    #[must_use]
    pub fn is_unsent(&self, to: SocketAddr, id: MessageId) -> bool {
        self.peer(to).is_some_and(|peer| peer.outbox.is_unsent(id.0))
    }

    /// True if no part of the message has been sent.
    pub(crate) fn is_waiting(&self, to: SocketAddr, id: MessageId) -> bool {
        self.peer(to).is_some_and(|peer| peer.outbox.is_waiting(id.0))
    }

    /// True if `to` has acknowledged the message, false if the message may have been dropped
    /// before, and `None` while it is under way.
    #[must_use]
    pub fn has_arrived(&self, to: SocketAddr, id: MessageId) -> Option<bool> {
        let Some(peer) = self.peer(to) else { return Some(false) };
        (!peer.outbox.has(id.0)).then(|| !peer.outbox.may_be_dropped(id.0))
    }

    /// True if `peer` has spoken to this side, and can be answered.
    pub(crate) fn knows(&self, peer: SocketAddr) -> bool {
        self.peer(peer).is_some_and(|peer| peer.remote_epoch.is_some())
    }

    /// True if the message is still being sent, and `to` has acknowledged something within
    /// `lately`.
    #[must_use]
    pub fn is_sending(
        &self,
        now: Instant,
        to: SocketAddr,
        id: MessageId,
        lately: Duration,
    ) -> bool {
        let is_going =
            |peer: &Peer| peer.outbox.has(id.0) && now.since(peer.last_progress) <= lately;
        self.peer(to).is_some_and(is_going)
    }

    /// True if the message has not arrived, and `to` answers but has said to wait for a send grant.
    pub(crate) fn is_in_line(&self, to: SocketAddr, id: MessageId) -> bool {
        self.peer(to).is_some_and(|peer| {
            peer.outbox.is_paused() && peer.outbox.has(id.0) && peer.in_flight.pto_count == 0
        })
    }

    /// True if less than a quarter of the queue to `to` is taken, and all queues have room for
    /// another message.
    #[must_use]
    pub fn has_room(&self, to: SocketAddr) -> bool {
        let config = &self.shared.config;
        let is_free = |peer: &Peer| peer.outbox.live_bytes() <= config.max_send_bytes_per_peer / 4;
        self.peer(to).is_none_or(is_free)
            && self.queued_bytes() + config.max_message_bytes <= config.max_send_bytes
    }

    /// Bytes that are queued or unacknowledged, for all peers.
    pub(super) fn queued_bytes(&self) -> usize {
        self.peers.iter().flatten().map(|peer| peer.outbox.live_bytes()).sum()
    }

    /// The longest time that packets to `peer` and back have lately spent in a standing queue.
    pub(crate) fn lag(&self, now: Instant, peer: SocketAddr) -> Duration {
        self.peer(peer).map_or(Duration::ZERO, |peer| peer.lag(now))
    }

    /// The same for the last round trip alone.
    pub(crate) fn standing_queue(&self, peer: SocketAddr) -> Duration {
        let queueing = self.peer(peer).map(|peer| &peer.congestion.queueing);
        queueing.map_or(Duration::ZERO, |queueing| queueing.delay_in(queueing.standing_rtt()))
    }

    /// The round trip to `peer` without queues; None before it was measured.
    pub(crate) fn base_rtt(&self, peer: SocketAddr) -> Option<Duration> {
        Some(self.peer(peer)?.congestion.queueing.base_rtt()).filter(|time| *time < Duration::MAX)
    }

    /// The time for which `peer` has owed an acknowledgement, and sent nothing at all, beyond what its
    /// path explains. So does a new queue on this side's own link, which delays the other members too:
    /// all of them are silent, or those that have answered since took long.
    pub(crate) fn silence(&self, now: Instant, peer: SocketAddr) -> Duration {
        let Some(peer) = self.peer(peer) else { return Duration::ZERO };
        let members = self.members.iter().filter_map(|at| self.peers[*at].as_deref());
        let others = members.filter(|other| other.address != peer.address);
        let of_all = others.clone().map(|other| other.owed_for(now)).min();
        let since_then = others.filter(|other| other.last_progress > peer.last_progress);
        let queue = since_then.map(Peer::latest_queue).max().max(of_all);
        peer.silence(now, queue.unwrap_or_default())
    }

    /// The time for which all members have been silent although some owe an answer, if parts of long
    /// messages have come `lately`. Their answers then probably wait behind those.
    pub(crate) fn crowded_out_for(&self, now: Instant, lately: Duration) -> Duration {
        let members = self.members.iter().filter_map(|at| self.peers[*at].as_deref());
        let silence = members.map(|member| member.owed_for(now)).min().unwrap_or_default();
        if now.since(self.shared.last_part) <= lately { silence } else { Duration::ZERO }
    }

    /// True if long messages to `to` are under way, and it has acknowledged something within `lately`.
    pub(crate) fn is_streaming(&self, now: Instant, to: SocketAddr, lately: Duration) -> bool {
        self.peer(to).is_some_and(|peer| {
            peer.outbox.has_started() && now.since(peer.last_progress) <= lately
        })
    }

    /// When the oldest unacknowledged message to `to` was queued.
    #[must_use]
    pub fn oldest_sent_at(&self, to: SocketAddr) -> Option<Instant> {
        self.peer(to)?.outbox.oldest_queued_at()
    }

    /// True if an incomplete message from `from` begins with bytes that are `wanted`.
    pub(crate) fn has_partial_with(&self, from: SocketAddr, wanted: fn(&[u8]) -> bool) -> bool {
        self.peer(from).is_some_and(|peer| peer.inbox.partial_heads().any(wanted))
    }

    pub(crate) const fn has_partials(&self) -> bool {
        self.shared.held_bytes > 0
    }

    /// True if a message of several datagrams from `from` is incomplete, and a part of it came
    /// within `lately`.
    #[must_use]
    pub fn is_receiving(&self, now: Instant, from: SocketAddr, lately: Duration) -> bool {
        let is_coming =
            |peer: &Peer| peer.inbox.has_partials() && now.since(peer.last_part) <= lately;
        self.peer(from).is_some_and(is_coming)
    }
}
