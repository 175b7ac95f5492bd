//! Reliable messages over unreliable datagrams, as a pure machine without sockets or clocks.
//!
//! It carries messages, not streams: each is delivered as soon as it is complete, in any order, and
//! at most once within a pair of incarnations. The checksum only detects accidental damage. Against
//! forgers, a cluster with keys puts [`seal`] between this machine and the network.
//!
//! A connection is a remote address with the epochs of both sides. Data flows from the first
//! datagram on, whose receiver epoch may be 0 for "not known yet". A datagram for another epoch of
//! this side is dropped and answered with a hello. A new epoch of a peer is accepted only after it
//! has answered a challenge with a new nonce, so an old datagram cannot undo a restart, and epochs
//! need no order. Message ids and packet numbers never start again within one epoch, so datagrams
//! from before a restart, or from before idle state was dropped, match nothing new.
//!
//! Source: packet numbers, ranges and loss detection as in QUIC (RFC 9000, RFC 9002).

mod config;
mod congestion;
mod delivery_rate;
mod event;
mod flight;
mod inbox;
mod incarnations;
mod line;
mod lossless;
mod mtu;
mod one_way;
mod outbox;
mod outgoing;
mod pacer;
mod partial;
mod peer;
mod pings;
mod progress;
mod queueing;
mod ranges;
mod rtt;
pub mod seal;
mod stats;
mod table;
#[cfg(test)]
mod tests;
mod wire;
mod yielding;

pub use config::{TransportConfig, TransportConfigError};
pub use event::{SendError, Transmit, TransportEvent};
pub(crate) use line::HEAD_BYTES;
pub use stats::{PeerStats, TransportStats};

use crate::rng::Rng;
use crate::time::{Duration, Instant};
use crate::types::NODES_MAX;
use bytes::Bytes;
use line::Line;
use peer::Peer;
use seal::{Party, SEAL_BYTES, Seal, SealConfig, Stranger};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use wire::{Datagram, Purpose};

/// Queue that every peer may have, however full the others are.
const SMALL_QUEUE_BYTES: usize = 64 << 10;

/// A peer that acknowledges nothing for this long may have lost its session.
const SESSION_DOUBT: Duration = Duration::from_millis(100);

/// A widened path stays so for this long.
const WIDE_TIME: Duration = Duration::from_secs(1);

/// Identifies a message to one peer, so that it can be cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageId(u64);

/// The local end of all connections: the state that the peers share.
#[derive(Debug)]
struct LocalEnd {
    config: TransportConfig,
    local_epoch: u64,
    binding: u32,
    /// Bytes that sealing adds to each datagram.
    seal_bytes: usize,
    stats: TransportStats,
    events: VecDeque<TransportEvent>,
    event_bytes: usize,
    /// Reassembly charge of all peers' incomplete messages.
    held_bytes: u64,
    /// The time for which data has waited for a window or the pace, summed over all peers.
    window_wait: Duration,
    /// The bytes sent to members since the start.
    member_bytes: u64,
    /// The time of the last fragment from any peer.
    last_part: Instant,
}

impl LocalEnd {
    fn push_event(&mut self, event: TransportEvent) {
        self.event_bytes += event.charge();
        self.events.push_back(event);
    }
}

/// The transport of a node or client, for all its peers.
///
/// After each call of [`Self::handle_datagram`], [`Self::send`] or [`Self::handle_timeout`], drain
/// [`Self::poll_transmit`] and [`Self::poll_event`] to `None`, then wait until
/// [`Self::poll_timeout`].
#[derive(Debug)]
pub struct Transport {
    shared: LocalEnd,
    /// `None` without keys: datagrams are then not sealed.
    seal: Option<Box<Seal>>,
    /// Contents of the sealed datagram that was opened last; the buffer is reused.
    opened: Vec<u8>,
    rng: Rng,
    peers: Vec<Option<Box<Peer>>>,
    /// An upper bound for the bytes queued for all peers: it may include bytes acknowledged since
    /// the last count.
    queued_at_most: usize,
    free: Vec<usize>,
    by_address: BTreeMap<SocketAddr, usize>,
    last_found: Option<(SocketAddr, usize)>,
    /// Members' addresses, which always have a place in the table.
    expected: Vec<SocketAddr>,
    /// The places of those members that have one now, in the same order.
    members: Vec<usize>,
    /// Before this time, a full table is not searched for an idle peer again.
    full_until: Instant,
    /// Peers that may have something to send.
    ready: VecDeque<usize>,
    /// Counts to four. Urgent peers go first unless it is 0.
    rotation: u8,
    /// True if a message to some member may be yielding.
    has_yielding: bool,
    line: Line,
    timers: BTreeSet<(Instant, usize)>,
    control: VecDeque<(SocketAddr, Vec<u8>)>,
    /// First message id and packet number for new peers: above those of every dropped one.
    first_id: u64,
    first_packet_number: u64,
}

impl Transport {
    /// A transport of the incarnation `local_epoch`, which must not be 0 or have been used before
    /// on this address: a boot number or a random number. `seed` is used for challenges only.
    ///
    /// # Panics
    /// If `local_epoch` is 0 or the configuration is invalid: call `validate` where it is read.
    #[must_use]
    pub fn new(config: TransportConfig, local_epoch: u64, seed: u64) -> Self {
        assert!(local_epoch != 0, "epoch 0 means 'unknown'");
        if let Err(error) = config.validate() {
            panic!("{error}");
        }
        let binding = wire::binding_of(config.cluster_id);
        Self {
            shared: LocalEnd {
                window_wait: Duration::ZERO,
                member_bytes: 0,
                last_part: Instant::ZERO,
                config,
                local_epoch,
                binding,
                seal_bytes: 0,
                stats: TransportStats::default(),
                events: VecDeque::new(),
                event_bytes: 0,
                held_bytes: 0,
            },
            seal: None,
            opened: Vec::new(),
            rng: Rng::new(seed),
            peers: Vec::new(),
            queued_at_most: 0,
            free: Vec::new(),
            by_address: BTreeMap::new(),
            last_found: None,
            expected: Vec::new(),
            members: Vec::new(),
            full_until: Instant::ZERO,
            ready: VecDeque::new(),
            rotation: 0,
            has_yielding: false,
            line: Line::default(),
            timers: BTreeSet::new(),
            control: VecDeque::new(),
            first_id: 0,
            first_packet_number: wire::FIRST_PACKET_NUMBER,
        }
    }

    /// Like [`Self::new`], but seals every datagram if there are keys. `datagram_bytes` includes
    /// the seal.
    ///
    /// # Panics
    /// Under the same conditions as [`Self::new`].
    #[must_use]
    pub fn with_seal(
        config: TransportConfig,
        local_epoch: u64,
        seed: u64,
        seal: Option<SealConfig>,
    ) -> Self {
        let mut transport = Self::new(config, local_epoch, seed);
        if let Some(seal) = seal {
            let LocalEnd { config, seal_bytes, .. } = &mut transport.shared;
            config.datagram_bytes -= SEAL_BYTES;
            *seal_bytes = SEAL_BYTES;
            let seal = Seal::new(seal, config.cluster_id, config.max_peers);
            transport.seal = Some(Box::new(seal));
        }
        transport
    }

    /// A peer without this cluster's keys that tried to connect. Each kind is reported once.
    pub fn take_stranger(&mut self) -> Option<Stranger> {
        self.seal.as_mut()?.take_stranger()
    }

    /// Handles one datagram. Invalid ones are counted and never cause an error.
    pub fn handle_datagram(&mut self, now: Instant, from: SocketAddr, bytes: &[u8]) {
        self.shared.stats.datagrams_received += 1;
        self.shared.stats.bytes_received += bytes.len() as u64;
        let Some(seal) = &mut self.seal else {
            return self.handle_opened(now, from, Party::Member, bytes);
        };
        let mut opened = std::mem::take(&mut self.opened);
        if let Some((party, bytes)) = seal.handle_datagram(now, from, bytes, &mut opened) {
            self.part(from, party);
            self.handle_opened(now, from, party, &opened[..bytes]);
        }
        self.opened = opened;
    }

    /// Drops the state of a peer that now uses another key: earlier messages do not count for it.
    fn part(&mut self, from: SocketAddr, party: Party) {
        let Some(at) = self.find(from) else { return };
        let known = self.peers[at].as_deref().and_then(|peer| peer.party);
        if known.is_some_and(|known| known != party) {
            self.evict(at);
        }
    }

    fn handle_opened(&mut self, now: Instant, from: SocketAddr, party: Party, bytes: &[u8]) {
        let Ok(datagram) = wire::parse(bytes, self.shared.binding) else {
            self.shared.stats.garbage_datagrams += 1;
            return;
        };
        let header = datagram.header;
        if header.receiver_epoch != 0 && header.receiver_epoch != self.shared.local_epoch {
            self.shared.stats.stale_datagrams += 1;
            if header.purpose == Purpose::Data {
                self.push_control(from, Purpose::Hello, header.sender_epoch, 0);
            }
            return;
        }
        match header.purpose {
            Purpose::Data => self.handle_data(now, (from, party), &datagram),
            Purpose::Hello => self.handle_hello(now, from, &header),
            Purpose::Challenge => self.handle_challenge(from, &datagram),
            Purpose::Response => self.handle_response(from, &datagram),
            Purpose::Leave => self.handle_leave(from, &header),
        }
    }

    /// Queues a message. `parts` are its bytes in order; they are kept without a copy until
    /// acknowledged.
    ///
    /// # Errors
    /// [`SendError`] when a bound is reached; the message is then not queued.
    pub fn send(
        &mut self,
        now: Instant,
        to: SocketAddr,
        parts: &[Bytes],
    ) -> Result<MessageId, SendError> {
        self.send_with_share(now, to, parts, None)
    }

    /// Like [`Self::send`]. With a `share`, the message is sent in the background: such messages get
    /// that percentage of a busy path, and all that the others leave of it.
    pub(crate) fn send_with_share(
        &mut self,
        now: Instant,
        to: SocketAddr,
        parts: &[Bytes],
        share: Option<u8>,
    ) -> Result<MessageId, SendError> {
        let known = self.find(to).or_else(|| self.moved_from(to));
        let Some(at) = known.or_else(|| self.find_or_add(now, to)) else {
            return Err(SendError::TooManyPeers { limit_count: self.shared.config.max_peers });
        };
        let result = self.push(now, at, to, parts, share);
        self.shared.stats.messages_sent += u64::from(result.is_ok());
        self.mark_ready(at);
        result
    }

    fn push(
        &mut self,
        now: Instant,
        at: usize,
        to: SocketAddr,
        parts: &[Bytes],
        share: Option<u8>,
    ) -> Result<MessageId, SendError> {
        let config = &self.shared.config;
        let bytes: usize = parts.iter().map(Bytes::len).sum();
        let own = self.peers[at].as_deref().map_or(0, |peer| peer.outbox.live_bytes());
        if own + bytes > SMALL_QUEUE_BYTES && self.queued_at_most + bytes > config.max_send_bytes {
            self.queued_at_most = self.queued_bytes();
            if self.queued_at_most + bytes > config.max_send_bytes {
                return Err(SendError::AllQueuesFull { queued_bytes: self.queued_at_most });
            }
        }
        let Some(peer) = self.peers[at].as_deref_mut() else {
            return Err(SendError::TooManyPeers { limit_count: config.max_peers });
        };
        let is_first = peer.outbox.is_empty();
        let id = peer.outbox.push(now, to, parts, share, config)?;
        if is_first {
            peer.last_progress = now;
        }
        if peer.yielding.is_some()
            && share.is_none()
            && peer.outbox.unsent_large_bytes(id).is_some()
        {
            peer.yielding = None;
        }
        self.queued_at_most += bytes;
        Ok(MessageId(id))
    }

    /// Stops sending a message. Returns true if it was unacknowledged; the peer may still receive
    /// it.
    pub fn cancel(&mut self, to: SocketAddr, id: MessageId) -> bool {
        let Some(at) = self.find(to) else { return false };
        let Some(peer) = self.peers[at].as_deref_mut() else { return false };
        let cancelled = peer.outbox.cancel(id.0);
        self.mark_ready(at);
        cancelled
    }

    /// Drops the messages to `to` that are longer than a datagram and not begun. Background ones stay.
    pub(crate) fn cancel_large(&mut self, to: SocketAddr) {
        let ids = self.peer(to).map(|peer| peer.outbox.large_ids()).unwrap_or_default();
        for id in ids {
            self.cancel(to, MessageId(id));
        }
    }

    /// Handles the system's refusal to send a datagram of `bytes` to `to`, because it is too long
    /// for the network. Later datagrams are shorter, and the contents of the long ones are sent
    /// again.
    pub fn handle_refused(&mut self, to: SocketAddr, bytes: usize) {
        let Some(at) = self.find(to) else { return };
        if let Some(peer) = self.peers[at].as_deref_mut() {
            peer.handle_refused(bytes.saturating_sub(self.shared.seal_bytes));
            self.mark_ready(at);
        }
    }

    /// The next batch of datagrams, or `None` if nothing can be sent now.
    pub fn poll_transmit(&mut self, now: Instant) -> Option<Transmit> {
        self.poll_transmit_within(now, usize::MAX)
    }

    /// Like [`Self::poll_transmit`], for a network card that accepts `room_bytes` now. No batch is
    /// longer, unless it is a single datagram. Peers with small messages go first three times out
    /// of four. Invariant: a small message waits for about one datagram to each peer, however much
    /// the others receive.
    pub fn poll_transmit_within(&mut self, now: Instant, room_bytes: usize) -> Option<Transmit> {
        if self.seal.is_none() {
            return self.poll_unsealed(now, room_bytes);
        }
        loop {
            if let Some(transmit) = self.seal.as_mut()?.poll_transmit() {
                return Some(transmit);
            }
            let transmit = self.poll_unsealed(now, room_bytes)?;
            // Without a session the batch waits, and a handshake is sent next.
            if let Some(sealed) = self.seal.as_mut()?.handle_transmit(now, transmit) {
                return Some(sealed);
            }
        }
    }

    fn poll_unsealed(&mut self, now: Instant, room_bytes: usize) -> Option<Transmit> {
        if let Some((to, contents)) = self.control.pop_front() {
            self.shared.stats.datagrams_sent += 1;
            self.shared.stats.batches_sent += 1;
            self.shared.stats.bytes_sent += contents.len() as u64;
            return Some(Transmit { to, segment_bytes: contents.len(), contents });
        }
        while let Some(at) = self.pop_ready(now, room_bytes) {
            let Some(peer) = self.peers[at].as_deref_mut() else { continue };
            if let Some((contents, segment_bytes)) =
                peer.poll_batch(now, room_bytes, &mut self.shared)
            {
                let to = peer.address;
                self.ready.push_back(at);
                return Some(Transmit { to, segment_bytes, contents });
            }
            peer.is_ready = false;
            self.set_timer(at);
        }
        None
    }

    /// The next event.
    pub fn poll_event(&mut self) -> Option<TransportEvent> {
        let event = self.shared.events.pop_front()?;
        self.shared.event_bytes -= event.charge();
        Some(event)
    }

    /// When to call [`Self::handle_timeout`]; [`Instant::ZERO`] while `poll_transmit` is not
    /// drained.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        let is_sealed = self.seal.as_ref().is_some_and(|seal| seal.has_output());
        let is_ready = !self.ready.is_empty() || !self.control.is_empty() || is_sealed;
        if is_ready { Some(Instant::ZERO) } else { self.next_timer() }
    }

    /// The next timer, for a driver that does not drain `poll_transmit` now.
    #[must_use]
    pub fn next_timer(&self) -> Option<Instant> {
        let peers = self.timers.first().map(|(deadline, _)| *deadline);
        peers.into_iter().chain(self.line.deadline()).min()
    }

    /// Handles every timer that is due.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.give_grants(now);
        while let Some(&(deadline, at)) = self.timers.first()
            && deadline <= now
        {
            self.timers.pop_first();
            let Some(peer) = self.peers[at].as_deref_mut() else { continue };
            peer.timer = None;
            let is_idle = peer.handle_timeout(now, &mut self.shared);
            if let Some(seal) = &mut self.seal
                && peer.in_flight.pto_count > 0
                && peer.last_progress + SESSION_DOUBT <= now
            {
                // The peer may have restarted without our session.
                seal.begin(now, peer.address);
            }
            if is_idle {
                self.evict(at);
            } else {
                self.mark_ready(at);
            }
        }
    }

    /// Number of invalid frames since the start.
    pub(crate) fn invalid_frames(&self) -> u64 {
        self.shared.stats.invalid_frames
    }

    /// The time for which data has waited for a window or the pace, summed over all peers.
    pub(crate) const fn window_wait(&self) -> Duration {
        self.shared.window_wait
    }

    /// The bytes sent to members since the start.
    pub(crate) const fn member_bytes(&self) -> u64 {
        self.shared.member_bytes
    }

    /// Gives the path to `to` four times the usual share of a full link for a while.
    pub(crate) fn widen(&mut self, now: Instant, to: SocketAddr) {
        if let Some(peer) = self.find(to).and_then(|at| self.peers[at].as_deref_mut()) {
            peer.congestion.wide_until = now + WIDE_TIME;
        }
    }

    /// Notes that the path to `to` is a hop of a chain for a while.
    pub(crate) fn note_relay(&mut self, now: Instant, to: SocketAddr) {
        if let Some(peer) = self.find(to).and_then(|at| self.peers[at].as_deref_mut()) {
            peer.congestion.relay_until = now + WIDE_TIME;
        }
    }

    /// Counters since the start.
    #[must_use]
    pub fn stats(&self) -> TransportStats {
        let mut stats = self.shared.stats;
        if let Some(seal) = &self.seal {
            stats.seal = seal.stats();
            stats.bytes_sent += stats.seal.own_bytes;
        }
        stats
    }

    /// The statistics of one peer, if there is state for it.
    #[must_use]
    pub fn peer_stats(&self, peer: SocketAddr) -> Option<PeerStats> {
        Some(self.peer(peer)?.stats())
    }

    /// The epoch of the process at `peer`, if one has answered. A restart changes it.
    pub(crate) fn remote_epoch(&self, peer: SocketAddr) -> Option<u64> {
        self.peer(peer)?.remote_epoch
    }

    /// The highest rate in bytes per second, with headers, at which `peer` received data in the
    /// last five to ten seconds, or in the last few bursts that have queued. The path may carry
    /// more than was sent.
    #[must_use]
    pub fn delivery_rate(&self, now: Instant, peer: SocketAddr) -> Option<u64> {
        self.peer(peer)?.delivery_rate(now)
    }

    /// Number of peers with state.
    #[must_use]
    pub fn peer_count(&self) -> usize {
        self.by_address.len()
    }

    /// Panics if a bound is exceeded or an invariant is broken.
    pub fn check_invariants(&self) {
        self.seal.iter().for_each(|seal| seal.check_invariants());
        self.check_line();
        let config = &self.shared.config;
        // Former members keep their places until they are idle.
        let peers_max = config.max_peers + 2 * usize::from(NODES_MAX);
        assert!(self.by_address.len() <= peers_max, "too many peers");
        assert!(self.control.len() <= config.max_control_datagrams, "too many control datagrams");
        let (mut held_bytes, mut count) = (0, 0);
        for (at, peer) in self.peers.iter().enumerate() {
            let Some(peer) = peer else { continue };
            held_bytes += peer.held_bytes();
            count += 1;
            if peer.check_invariants(config) {
                let address = peer.address;
                assert_eq!(self.by_address.get(&address), Some(&at), "{address} is misfiled");
                let has_timer = peer.timer.is_some_and(|time| self.timers.contains(&(time, at)));
                assert!(has_timer || peer.is_ready, "{address} would be forgotten");
            }
        }
        assert_eq!(count, self.by_address.len(), "peers without an address");
        assert!(self.member_places().eq(self.members.iter().copied()), "members are misfiled");
        assert!(self.queued_bytes() <= self.queued_at_most, "more is queued than was counted");
        assert_eq!(held_bytes, self.shared.held_bytes, "reassembly bytes");
        assert!(held_bytes <= config.max_reassembly_bytes as u64, "reassembly over its bound");
        let event_bytes: usize = self.shared.events.iter().map(TransportEvent::charge).sum();
        assert_eq!(event_bytes, self.shared.event_bytes, "event bytes");
    }

    fn handle_data(
        &mut self,
        now: Instant,
        (from, party): (SocketAddr, Party),
        datagram: &Datagram<'_>,
    ) {
        if self.shared.event_bytes >= self.shared.config.max_event_bytes {
            self.shared.stats.refused_datagrams += 1;
            return;
        }
        let known = self.find(from).or_else(|| self.find_moved(from, party, &datagram.header));
        let Some(at) = known.or_else(|| self.find_or_add(now, from)) else {
            self.shared.stats.refused_datagrams += 1;
            return;
        };
        // The pause decides how much memory a new message gets.
        self.decide_pause(at);
        let epoch = datagram.header.sender_epoch;
        let Some(peer) = self.peers[at].as_deref_mut() else { return };
        peer.party = Some(party);
        let sent = peer.inbox.sent_since(datagram.header.packet_number);
        match peer.remote_epoch {
            Some(known) if known != epoch => {
                self.shared.stats.stale_datagrams += 1;
                self.challenge(now, at, epoch);
            }
            None => peer.meet(now, datagram, &mut self.shared),
            Some(_) => peer.handle_data(now, datagram, &mut self.shared),
        }
        self.line_up(at, sent);
        self.mark_ready(at);
    }
}
