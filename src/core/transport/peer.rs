//! One peer: its outbox, packets in flight, inbox and path estimates, and their timers.
//!
//! Invariant: while anything is queued or in flight, `poll_batch` has something to send or
//! `deadline` names a time. The deadline of an idle peer is its eviction.

mod datagrams;

use crate::time::{Duration, Instant};
use crate::transport::congestion::Congestion;
use crate::transport::flight::{PacketsInFlight, PathState};
use crate::transport::inbox::{Arrival, Inbox, Taken, Urgency};
use crate::transport::line::{ASK_INTERVAL, Standing};
use crate::transport::mtu::Mtu;
use crate::transport::outbox::Outbox;
use crate::transport::pacer::Pacer;
use crate::transport::pings::Pings;
use crate::transport::rtt::Rtt;
use crate::transport::seal::Party;
use crate::transport::stats::PeerStats;
use crate::transport::wire::{self, Datagram, Frame, Header};
use crate::transport::yielding::Yielding;
use crate::transport::{LocalEnd, TransportEvent};
use std::cell::Cell;
use std::net::SocketAddr;

/// Shortest time between two challenges to an address.
const CHALLENGE_PAUSE: Duration = Duration::from_millis(5);

/// A challenge to a sender that claims to be a new incarnation of the peer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Challenge {
    pub epoch: u64,
    pub nonce: u64,
    sent_at: Instant,
}

/// The state for one remote address.
#[derive(Debug)]
pub(super) struct Peer {
    pub address: SocketAddr,
    /// The peer's previous address.
    pub moved_from: Option<SocketAddr>,
    /// The key that the peer has shown, once it is known.
    pub party: Option<Party>,
    /// True if the peer has been a member of this node's cluster.
    pub is_member: bool,
    /// The peer's incarnation, once it is known.
    pub remote_epoch: Option<u64>,
    pub outbox: Outbox,
    pub in_flight: PacketsInFlight,
    pub inbox: Inbox,
    pub standing: Standing,
    /// The packet that told the present receive window.
    window_packet: u64,
    rtt: Rtt,
    pub congestion: Congestion,
    pub yielding: Option<Yielding>,
    mtu: Mtu,
    /// The length of a full datagram in the present batch.
    datagram_bytes: usize,
    pacer: Pacer,
    pings: Pings,
    pub challenge: Option<Challenge>,
    last_heard: Instant,
    last_active: Instant,
    /// Time of the last new acknowledgement, or the end of a time in which none was owed.
    pub last_progress: Instant,
    /// Time of the last fragment received.
    pub last_part: Instant,
    is_unreachable: bool,
    /// Number of datagrams that may be sent although the window is full.
    probes: u8,
    paced_until: Option<Instant>,
    /// The time since which data has waited for the window or the pace.
    held_since: Option<Instant>,
    /// A datagram that did not fit the segment size of the last batch.
    carry: Option<Vec<u8>>,
    /// A datagram that is to be sent a second time.
    copy: Option<Vec<u8>>,
    /// True while the peer is in the transport's queue of peers that may have something to send.
    pub is_ready: bool,
    /// True if the peer may have changed since its invariants were checked.
    pub is_unchecked: Cell<bool>,
    /// The deadline that is registered with the transport.
    pub timer: Option<Instant>,
}

impl Peer {
    pub fn new(now: Instant, address: SocketAddr, first: (u64, u64), shared: &LocalEnd) -> Self {
        let (first_id, first_packet_number) = first;
        let mtu = Mtu::new(address, shared.config.datagram_bytes);
        let congestion = Congestion::new(&shared.config);
        let datagram_bytes = mtu.bytes().min(congestion.datagram_bytes());
        Self {
            address,
            moved_from: None,
            party: None,
            is_member: false,
            remote_epoch: None,
            outbox: Outbox::new(first_id, datagram_bytes, &shared.config),
            in_flight: PacketsInFlight::new(first_packet_number),
            inbox: Inbox::default(),
            standing: Standing::New,
            window_packet: 0,
            rtt: Rtt::new(Duration::from_micros(shared.config.initial_rtt_us)),
            congestion,
            yielding: None,
            mtu,
            datagram_bytes,
            pacer: Pacer::default(),
            pings: Pings::default(),
            challenge: None,
            last_heard: now,
            last_active: now,
            last_progress: now,
            last_part: now,
            is_unreachable: false,
            probes: 0,
            held_since: None,
            paced_until: None,
            carry: None,
            copy: None,
            is_ready: false,
            is_unchecked: Cell::new(true),
            timer: None,
        }
    }

    /// Handles a verified data datagram of the peer's present incarnation.
    pub fn handle_data(&mut self, now: Instant, datagram: &Datagram<'_>, shared: &mut LocalEnd) {
        if now.since(self.last_heard) > PAUSE_MIN {
            // After a time without messages, the answer to the first one is a true sample.
            let since_start = now.since(Instant::ZERO);
            self.in_flight.timed_from = Instant::ZERO + since_start.saturating_sub(PAUSE_MIN / 4);
        }
        (self.last_heard, self.last_active) = (now, now);
        let number = datagram.header.packet_number;
        if self.inbox.arrival(number) == Arrival::Duplicate {
            shared.stats.duplicate_datagrams += 1;
            if datagram.frames().any(|frame| frame.is_eliciting()) {
                self.inbox.on_duplicate_packet();
            }
            return;
        }
        let (mut urgency, mut is_refused) = (Urgency::Never, false);
        // The frames behind a refused one are still handled: they may complete a message and free
        // space.
        for frame in datagram.frames() {
            match self.handle_frame(now, number, frame, shared) {
                Some(of_frame) => urgency = urgency.max(of_frame),
                None => is_refused = true,
            }
        }
        if is_refused {
            // The packet is not recorded, and so not acknowledged: it will come again.
            shared.stats.refused_datagrams += 1;
            return;
        }
        let next_own = self.in_flight.next_packet_number();
        let urgency = (urgency, self.congestion.queueing.ack_delay(now));
        self.inbox.on_packet(now, number, next_own, urgency, &shared.config);
    }

    /// Handles the peer's first datagram. Packets that have timed out and are not acknowledged by
    /// it were sent before the peer was running. They are sent again at once, not after the
    /// timeout, which doubles each time.
    pub fn meet(&mut self, now: Instant, datagram: &Datagram<'_>, shared: &mut LocalEnd) {
        self.remote_epoch = Some(datagram.header.sender_epoch);
        self.handle_data(now, datagram, shared);
        if self.in_flight.pto_count > 0 {
            self.resend_all();
            self.in_flight.pto_count = 0;
        }
    }

    /// Handles the peer's proof that its incarnation is now `epoch`.
    pub fn switch_epoch(&mut self, epoch: u64, shared: &mut LocalEnd) {
        shared.stats.messages_dropped += self.outbox.clear() as u64;
        shared.stats.peer_restarts += 1;
        shared.push_event(TransportEvent::PeerRestarted { peer: self.address });
        self.in_flight.clear();
        self.inbox.clear(&mut shared.held_bytes);
        self.congestion = Congestion::new(&shared.config);
        self.window_packet = 0;
        self.mtu.look_again();
        (self.carry, self.copy) = (None, None);
        self.challenge = None;
        self.is_unreachable = false;
        self.remote_epoch = Some(epoch);
    }

    /// The nonce to ask a new incarnation for; `None` if it was asked a moment ago.
    pub fn challenge_for(&mut self, now: Instant, epoch: u64, nonce: u64) -> Option<u64> {
        if let Some(challenge) = self.challenge {
            if now.since(challenge.sent_at) < CHALLENGE_PAUSE {
                return None;
            }
            if challenge.epoch == epoch {
                self.challenge = Some(Challenge { sent_at: now, ..challenge });
                return Some(challenge.nonce);
            }
        }
        self.challenge = Some(Challenge { epoch, nonce, sent_at: now });
        Some(nonce)
    }

    /// True if the datagram was sent after all that have arrived.
    pub fn is_newest(&self, header: &Header) -> bool {
        self.inbox.is_newest(header.packet_number)
    }

    /// Follows the peer to a new address, and sends the packets in flight again.
    pub fn follow(&mut self, to: SocketAddr, shared: &LocalEnd) {
        self.moved_from = Some(std::mem::replace(&mut self.address, to));
        self.mtu = Mtu::new(to, shared.config.datagram_bytes);

        self.resend_all();
    }

    /// Sends everything again, because the peer did not know us and dropped it.
    pub fn resend_all(&mut self) {
        self.in_flight.lose_all(&mut self.outbox);
        (self.carry, self.copy) = (None, None);
    }

    /// True if the peer has something to send that should not wait behind other peers' large
    /// messages.
    pub fn is_urgent(&self, now: Instant) -> bool {
        self.probes > 0 || self.outbox.has_small() || self.inbox.is_ack_due(now)
    }

    /// The next long message, if it yields.
    fn next_yielding(&self) -> Option<Yielding> {
        self.yielding.filter(|yielding| self.outbox.next_large() == Some(yielding.id))
    }

    /// The window of that message, unless a short one is sent before.
    pub fn yielding_window(&self) -> Option<usize> {
        self.next_yielding().filter(|_| !self.outbox.has_small()).map(|next| next.window_bytes)
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn deadline(&self, config: &crate::transport::TransportConfig) -> Instant {
        let silence = self.inbox.has_partials().then(|| self.last_heard + config.give_up() * 2);
        let idle = self.is_idle().then(|| self.last_active + config.idle());
        let timers = [
            self.inbox.ack_deadline(),
            self.in_flight.deadline(&self.rtt, config),
            self.paced_until,
            self.ask_at(),
            self.pings.due,
            self.mtu.deadline(),
            silence,
            idle,
        ];
        // If none of these applies, packets are in flight, and their timer is in the list.
        timers.into_iter().flatten().min().unwrap_or(self.last_active + config.idle())
    }

    /// Handles due timers. Returns true if the peer's state can be dropped.
    pub fn handle_timeout(&mut self, now: Instant, shared: &mut LocalEnd) -> bool {
        self.paced_until = None;
        self.mtu.handle_timeout(now);
        if self.ask_at().is_some_and(|at| at <= now) {
            self.last_progress = now;
            self.outbox.ask_for_grant();
        }
        let mut path = PathState {
            rtt: &mut self.rtt,
            congestion: &mut self.congestion,
            mtu: &mut self.mtu,
            config: &shared.config,
            stats: &mut shared.stats,
        };
        if let Some(probes) = self.in_flight.handle_timeout(now, &mut path, &mut self.outbox) {
            self.probes = probes;
            self.pings.due = (probes == 0).then_some(now);
            self.on_probe_timeout(now, shared);
        }
        self.mtu.give_way();
        if self.inbox.has_partials() && self.last_heard + shared.config.give_up() * 2 <= now {
            // The sender has given these messages up, or is gone.
            self.inbox.drop_partials(&mut shared.held_bytes);
        }
        self.is_idle() && self.last_active + shared.config.idle() <= now
    }

    /// Returns the peer's share of common bounds before it is dropped.
    pub fn release(&mut self, shared: &mut LocalEnd) {
        self.inbox.drop_partials(&mut shared.held_bytes);
    }

    pub fn stats(&self) -> PeerStats {
        PeerStats {
            smoothed_rtt: self.rtt.measured(),
            rtt_variance: self.rtt.variance,
            window_bytes: self.congestion.window_bytes(),
            bytes_in_flight: self.in_flight.bytes_in_flight(),
            queued_bytes: self.outbox.live_bytes(),
            queued_messages: self.outbox.live_count(),
            probe_timeouts: self.in_flight.pto_count,
            datagram_bytes: self.mtu.bytes(),
        }
    }

    pub fn delivery_rate(&self, now: Instant) -> Option<u64> {
        self.in_flight.delivery_rate.bytes_per_s(now)
    }

    pub fn lag(&self, now: Instant) -> Duration {
        self.congestion.queueing.lag(now)
    }

    pub fn held_bytes(&self) -> u64 {
        self.inbox.held_bytes()
    }

    /// Returns false without any work if nothing has changed since the last check.
    pub fn check_invariants(&self, config: &crate::transport::TransportConfig) -> bool {
        // A peer in the ready queue may still change when it is polled.
        if !self.is_unchecked.replace(self.is_ready) {
            return false;
        }
        self.outbox.check_invariants(config);
        self.in_flight.check_invariants();
        self.inbox.check_invariants(config);
        self.congestion.check_invariants(config);
        self.mtu.check_invariants();
        true
    }

    /// Start of the peer's silence, by which it is evicted: its last datagram in either direction
    /// if it is idle, or the last one received if it is unreachable. `None` for any other peer.
    pub fn idle_since(&self) -> Option<Instant> {
        if self.is_idle() {
            return Some(self.last_active);
        }
        // `last_active` does not count here, because every repeated packet renews it.
        (self.is_unreachable && self.in_flight.pto_count > 0).then_some(self.last_heard)
    }

    /// When to ask for a send grant again; `None` unless messages wait for nothing else.
    fn ask_at(&self) -> Option<Instant> {
        let waits = self.outbox.is_paused() && self.in_flight.is_empty() && !self.outbox.is_empty();
        waits.then(|| self.last_progress + ASK_INTERVAL)
    }

    /// Keeps the time in the line from counting as silence of the peer, which owed no answer.
    fn note_wait(&mut self, now: Instant) {
        if self.ask_at().is_some() && self.in_flight.pto_count == 0 {
            self.last_progress = now;
        }
    }

    fn is_idle(&self) -> bool {
        self.outbox.is_empty() && self.in_flight.is_empty() && self.carry.is_none()
    }

    /// Handles one frame of the packet `number`. `None` if a bound refuses it.
    fn handle_frame(
        &mut self,
        now: Instant,
        number: u64,
        frame: Frame<'_>,
        shared: &mut LocalEnd,
    ) -> Option<Urgency> {
        let is_whole = matches!(frame, Frame::Whole { .. });
        let taken = match frame {
            Frame::Whole { id, bytes } => {
                self.inbox.take_whole(id, bytes, &mut shared.held_bytes, &shared.config)
            }
            Frame::Fragment { id, total, offset, bytes } => {
                let place = (id, total, offset);
                self.inbox.take_fragment(place, bytes, &mut shared.held_bytes, &shared.config)
            }
            Frame::Ack(ack) => {
                self.handle_ack(now, number, &ack, shared);
                return Some(Urgency::Never);
            }
            Frame::Floor { id } => {
                self.inbox.on_floor(id, &mut shared.held_bytes);
                return Some(Urgency::Never);
            }
            Frame::Reset { id } => {
                let is_taken = self.inbox.on_reset(id, &mut shared.held_bytes, &shared.config);
                return is_taken.then_some(Urgency::Soon);
            }
            Frame::Ping => return Some(Urgency::Now),
        };
        let urgency = match taken {
            Taken::Complete(_) if is_whole => Urgency::WithAnswer,
            Taken::Partly => Urgency::WithNext,
            Taken::Complete(_) | Taken::Duplicate | Taken::Invalid | Taken::Refused => {
                Urgency::Soon
            }
        };
        match taken {
            Taken::Complete(bytes) => {
                shared.stats.messages_received += 1;
                shared.stats.message_bytes_received += bytes.len() as u64;
                let (from, party) = (self.address, self.party.unwrap_or(Party::Client));
                shared.push_event(TransportEvent::Message { from, party, bytes });
            }
            Taken::Partly => (self.last_part, shared.last_part) = (now, now),
            Taken::Duplicate => shared.stats.duplicate_frames += 1,
            Taken::Invalid => shared.stats.invalid_frames += 1,
            Taken::Refused => return None,
        }
        Some(urgency)
    }

    fn handle_ack(
        &mut self,
        now: Instant,
        number: u64,
        ack: &wire::AckFrame<'_>,
        shared: &mut LocalEnd,
    ) {
        let mut path = PathState {
            rtt: &mut self.rtt,
            congestion: &mut self.congestion,
            mtu: &mut self.mtu,
            config: &shared.config,
            stats: &mut shared.stats,
        };
        let outcome = self.in_flight.on_ack(now, ack, &mut path, &mut self.outbox);
        if outcome.is_invalid {
            shared.stats.invalid_frames += 1;
            return;
        }
        if let Some((own, end)) = outcome.told {
            self.inbox.on_told(own, end);
        }
        // A late acknowledgement must not bring back a pause that has ended.
        if number >= self.window_packet {
            self.window_packet = number;
            self.note_wait(now);
            if self.outbox.is_paused() && ack.window_bytes > 0 {
                // The pace and the timeouts of an overload would waste the grant.
                self.rtt.forget_queue();
            }
            self.outbox.set_peer_window(ack.window_bytes);
        }
        self.mtu.on_ack(ack.ranges());
        self.mtu.give_way();
        if outcome.is_progress {
            self.last_progress = now;
            self.is_unreachable = false;
            self.probes = 0;
        }
    }

    /// The time that the latest round trip has spent in queues.
    pub fn latest_queue(&self) -> Duration {
        self.rtt.latest.saturating_sub(self.congestion.queueing.least_rtt())
    }

    /// The peer's silence while messages wait for it, beyond what the path or a `queue` explains.
    pub fn silence(&self, now: Instant, queue: Duration) -> Duration {
        let usual = self.rtt.measured().unwrap_or_default() + self.lag(now).max(queue) * 2;
        self.owed_for(now).saturating_sub(usual)
    }

    /// The time for which the peer has sent nothing although messages wait for it.
    pub fn owed_for(&self, now: Instant) -> Duration {
        let since =
            if self.outbox.is_empty() { now } else { self.last_progress.max(self.last_heard) };
        now.since(since)
    }

    fn on_probe_timeout(&mut self, now: Instant, shared: &mut LocalEnd) {
        let config = &shared.config;
        let is_silent = self.in_flight.pto_count >= config.unreachable_after_ptos
            && self.last_progress
                + Duration::from_millis(config.unreachable_ms)
                + self.lag(now) * 4
                <= now;
        if is_silent && !self.is_unreachable {
            self.is_unreachable = true;
            shared.push_event(TransportEvent::Unreachable { peer: self.address });
        }
        if self.last_progress + shared.config.give_up() <= now {
            shared.stats.messages_dropped += self.outbox.clear() as u64;
            self.in_flight.clear();
            (self.carry, self.copy) = (None, None);
        }
    }

    /// Handles the system's refusal to send datagrams of `bytes`: everything in flight is sent
    /// again.
    pub fn handle_refused(&mut self, bytes: usize) {
        if self.mtu.on_refused(bytes) {
            self.resend_all();
        }
    }
}

/// Probes are sent more often, so a longer silence is no queue: one side was paused or cut off.
const PAUSE_MIN: Duration = Duration::from_secs(2);
