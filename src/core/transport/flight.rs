//! The unresolved packets sent to one peer: acknowledgement, loss detection, and timeouts.
//!
//! Every datagram has a new packet number. The items of a lost packet go back to the [`Outbox`] and
//! are sent in new packets (RFC 9002 section 6: packet threshold, time threshold, probe timeout).
//! Both thresholds grow when a packet that was declared lost arrives after all, so that a path
//! which reorders stops causing retransmissions. Lost packets are remembered for that purpose until
//! the front moves on. The items of all packets share one queue, which avoids an allocation per
//! packet.

use crate::time::{Duration, Instant};
use crate::transport::config::TransportConfig;
use crate::transport::congestion::{Congestion, Losses};
use crate::transport::delivery_rate::{DeliveryRate, Mark};
use crate::transport::lossless::Run;
use crate::transport::mtu::Mtu;
use crate::transport::outbox::{Item, Outbox};
use crate::transport::rtt::Rtt;
use crate::transport::stats::TransportStats;
use crate::transport::wire::AckFrame;
use std::collections::VecDeque;

const MIN_PACKET_THRESHOLD: u64 = 3;
const MAX_PACKET_THRESHOLD: u64 = 128;
const MIN_TIME_EIGHTHS: u32 = 9;
const MAX_TIME_EIGHTHS: u32 = 24;
/// After this many losses without a late packet, both thresholds are at their minimum again.
const LOSSES_IN_ORDER: u32 = 16;
/// After this many timeouts in a row the cause is not a lost tail of a burst: the window shrinks.
const PERSISTENT_PTOS: u32 = 5;
/// Lost packets are remembered for some round trips, in case they still arrive, but only while at
/// most this many packets are tracked.
const MAX_REMEMBERED_PACKETS: usize = 4096;
/// A path counts as lossy for so many packets after a loss.
const LOSSY_PACKETS: u64 = 256;
/// So many packets behind a lost one are searched for the rest of its burst.
const BURST_PACKETS: usize = 64;
/// A datagram up to this length costs little more than a ping.
pub(super) const SHORT_BYTES: usize = 400;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PacketState {
    InFlight,
    /// Later packets were acknowledged, but this one was not.
    Lost,
    /// Sent again because no answer came. This does not prove that the path lost or reordered it.
    TimedOut,
    /// Acknowledged, or in need of no acknowledgement because it only carried one.
    Done,
}

#[derive(Debug)]
struct SentPacket {
    sent_at: Instant,
    items_start: u64,
    item_count: u32,
    bytes: u32,
    state: PacketState,
    /// True if it was sent in one burst with the packet before it, and is at least as long.
    follows_at_once: bool,
    mark: Mark,
    /// It carries an acknowledgement of everything received below this number; 0 without one.
    tells_below: u64,
}

/// The result of an acknowledgement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct AckOutcome {
    pub is_progress: bool,
    /// It names a packet that was never sent.
    pub is_invalid: bool,
    /// The newest acknowledged packet that carried an acknowledgement itself: its number, and the
    /// number below which it acknowledged every received packet.
    pub told: Option<(u64, u64)>,
}

/// The unresolved packets of one peer.
#[derive(Debug)]
pub(super) struct PacketsInFlight {
    base: u64,
    packets: VecDeque<SentPacket>,
    items: VecDeque<Item>,
    items_base: u64,
    bytes_in_flight: usize,
    packets_in_flight: usize,
    largest_acked: Option<u64>,
    /// Packets from before this time have waited for a paused process, and say nothing of the path.
    pub timed_from: Instant,
    run: Run,
    loss_time: Option<Instant>,
    /// Start of the oldest wait: the first sending while nothing was in flight, the last progress,
    /// or the last timeout.
    pto_from: Instant,
    packet_threshold: u64,
    time_eighths: u32,
    /// Losses since the last packet that arrived late.
    losses_since_late: u32,
    /// The path counts as lossy until this packet is sent.
    lossy_until: u64,
    pub pto_count: u32,
    pub delivery_rate: DeliveryRate,
}

impl PacketsInFlight {
    pub fn new(first_packet_number: u64) -> Self {
        Self {
            base: first_packet_number,
            packets: VecDeque::new(),
            items: VecDeque::new(),
            items_base: 0,
            bytes_in_flight: 0,
            packets_in_flight: 0,
            largest_acked: None,
            timed_from: Instant::ZERO,
            run: Run::default(),
            loss_time: None,
            pto_from: Instant::ZERO,
            packet_threshold: MIN_PACKET_THRESHOLD,
            time_eighths: MIN_TIME_EIGHTHS,
            losses_since_late: 0,
            lossy_until: 0,
            pto_count: 0,
            delivery_rate: DeliveryRate::default(),
        }
    }

    pub fn next_packet_number(&self) -> u64 {
        self.base + self.packets.len() as u64
    }

    pub fn bytes_in_flight(&self) -> usize {
        self.bytes_in_flight
    }

    pub fn is_empty(&self) -> bool {
        self.packets_in_flight == 0
    }

    /// True if a packet was lost lately.
    pub fn is_lossy(&self) -> bool {
        self.next_packet_number() < self.lossy_until
    }

    /// The queue to which the items of the next packet are appended, before [`Self::on_sent`].
    pub fn items_mut(&mut self) -> &mut VecDeque<Item> {
        &mut self.items
    }

    /// Records a new packet, with the items appended since the last call. `tells_below`: it
    /// acknowledges everything received below this number.
    pub fn on_sent(
        &mut self,
        now: Instant,
        bytes: usize,
        tells_below: Option<u64>,
        rtt: &Rtt,
        config: &TransportConfig,
    ) {
        let items_start = self
            .packets
            .back()
            .map_or(self.items_base, |last| last.items_start + u64::from(last.item_count));
        let items_end = self.items_base + self.items.len() as u64;
        let item_count = u32::try_from(items_end - items_start).expect("a datagram's frames");
        let bytes = u32::try_from(bytes).expect("a datagram is under 64 KiB");
        let state = if item_count == 0 { PacketState::Done } else { PacketState::InFlight };
        let mark = self.delivery_rate.on_sent(now, self.packets_in_flight == 0);
        if state == PacketState::InFlight {
            // The wait counts from the first packet in flight: otherwise a constant sender would
            // never notice that no answer comes (RFC 6298 section 5).
            if self.packets_in_flight == 0 {
                self.pto_from = now;
            }
            self.bytes_in_flight += bytes as usize;
            self.packets_in_flight += 1;
        }
        let follows_at_once =
            self.packets.back().is_some_and(|last| last.sent_at == now && last.bytes <= bytes);
        self.packets.push_back(SentPacket {
            follows_at_once,
            sent_at: now,
            items_start,
            item_count,
            bytes,
            state,
            mark,
            tells_below: tells_below.unwrap_or(0),
        });
        self.pop_resolved(now, rtt, config);
    }

    /// Handles an acknowledgement and detects the losses that it shows.
    pub fn on_ack(
        &mut self,
        now: Instant,
        ack: &AckFrame<'_>,
        path: &mut PathState<'_>,
        outbox: &mut Outbox,
    ) -> AckOutcome {
        if ack.largest >= self.next_packet_number() {
            return AckOutcome { is_invalid: true, ..AckOutcome::default() };
        }
        let (before_bytes, newest_sent_at) = (self.bytes_in_flight, self.sample(now, ack, path));
        let (mut is_progress, mut told) = (false, None);
        for (start, end) in ack.ranges() {
            if end <= self.base {
                break;
            }
            for number in start.max(self.base)..end {
                let news = self.on_packet_acked(now, number, path, outbox);
                is_progress |= news.is_some();
                told = told.max(news.filter(|below| *below > 0).map(|below| (number, below)));
            }
        }
        if let Some(sent_at) = newest_sent_at {
            let bytes = before_bytes - self.bytes_in_flight;
            path.congestion.on_ack(bytes, sent_at, path.config);
        }
        if is_progress {
            self.pto_count = 0;
            self.pto_from = now;
        }
        ack.ranges().for_each(|range| self.run.note(range));
        self.largest_acked = self.largest_acked.max(Some(ack.largest));
        if !self.is_lossy() {
            path.congestion.forget_losses();
        }
        self.detect_losses(now, path, outbox);
        self.pop_resolved(now, path.rtt, path.config);
        AckOutcome { is_progress, is_invalid: false, told }
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn deadline(&self, rtt: &Rtt, config: &TransportConfig) -> Option<Instant> {
        if self.packets_in_flight == 0 {
            return None;
        }
        // What is sent again is acknowledged soon, so only the first timeout is long.
        let timeout = if self.pto_count == 0 && self.run.lets_sender_wait() {
            rtt.lossless_pto(config)
        } else {
            rtt.pto(self.pto_count, config)
        };
        Some(self.loss_time.unwrap_or(self.pto_from + timeout))
    }

    /// Handles a due loss timer or probe timeout. After a probe timeout, returns the number of packets
    /// whose items are sent again.
    pub fn handle_timeout(
        &mut self,
        now: Instant,
        path: &mut PathState<'_>,
        outbox: &mut Outbox,
    ) -> Option<u8> {
        self.deadline(path.rtt, path.config).filter(|deadline| *deadline <= now)?;
        if self.loss_time.is_some() {
            self.detect_losses(now, path, outbox);
            return None;
        }
        self.pto_count = self.pto_count.saturating_add(1);
        self.pto_from = now;
        path.stats.probe_timeouts += 1;
        if self.pto_count == PERSISTENT_PTOS {
            path.congestion.on_persistent_timeout(path.config);
        }
        // The two oldest packets serve as probes if they are short or probably lost. Otherwise they may
        // wait in a queue, which copies would lengthen.
        let is_lost = self.is_lossy() && !path.congestion.queueing.is_standing();
        let mut probes = 0;
        for at in 0..self.packets.len() {
            let bytes = self.packets[at].bytes as usize;
            if self.packets[at].state != PacketState::InFlight {
                continue;
            }
            if probes == 2 || bytes > SHORT_BYTES && !is_lost {
                break;
            }
            path.mtu.on_lost(self.base + at as u64, bytes);
            self.lose(at, PacketState::TimedOut, outbox);
            probes += 1;
        }
        Some(probes)
    }

    /// Treats every packet as lost, because the peer refused them unread.
    pub fn lose_all(&mut self, outbox: &mut Outbox) {
        for at in 0..self.packets.len() {
            if self.packets[at].state == PacketState::InFlight {
                self.lose(at, PacketState::TimedOut, outbox);
            }
        }
        self.loss_time = None;
    }

    /// Drops everything except the packet number.
    pub fn clear(&mut self) {
        let next = self.next_packet_number();
        *self = Self::new(next);
    }

    pub fn check_invariants(&self) {
        let (mut bytes, mut count, mut items) = (0, 0, 0);
        for packet in &self.packets {
            let is_in_flight = packet.state == PacketState::InFlight;
            bytes += if is_in_flight { packet.bytes as usize } else { 0 };
            count += usize::from(is_in_flight);
            items += packet.item_count as usize;
        }
        assert_eq!(bytes, self.bytes_in_flight, "bytes in flight");
        assert_eq!(count, self.packets_in_flight, "packets in flight");
        assert_eq!(items, self.items.len(), "items of tracked packets");
    }

    /// Measures the round trip of the acknowledgement's largest packet, if that is news, and returns
    /// when it was sent. Each packet has its own number, so even one that was declared lost counts.
    fn sample(
        &self,
        now: Instant,
        ack: &AckFrame<'_>,
        path: &mut PathState<'_>,
    ) -> Option<Instant> {
        let at = usize::try_from(ack.largest.checked_sub(self.base)?).ok()?;
        let sent_at = self.packets.get(at)?.sent_at;
        let took = now.since(sent_at);
        // Above `give_up`, the machine was suspended while its clock went on.
        let has_waited = sent_at < self.timed_from || took >= path.config.give_up();
        if Some(ack.largest) <= self.largest_acked || has_waited {
            return None;
        }
        // A delay that a lossless path permits must not lengthen the timeouts after a loss.
        if self.run.lets_sender_wait() && ack.delay < path.config.lossless_ack_delay() * 2 {
            path.rtt.sample(took.saturating_sub(ack.delay), Duration::ZERO);
        } else {
            path.rtt.sample(took, ack.delay);
        }
        path.congestion.on_sample(now, (sent_at, ack.arrived_at), path.rtt.latest, path.config);
        path.rtt.allow_for(path.congestion.queueing.ack_delay(now));
        Some(sent_at)
    }

    /// Returns `None` if the packet was already resolved, and otherwise what it told the peer.
    fn on_packet_acked(
        &mut self,
        now: Instant,
        number: u64,
        path: &mut PathState<'_>,
        outbox: &mut Outbox,
    ) -> Option<u64> {
        let at = usize::try_from(number - self.base).ok()?;
        let packet = self.packets.get_mut(at)?;
        let (bytes, sent_at, mark) = (packet.bytes as usize, packet.sent_at, packet.mark);
        let was = std::mem::replace(&mut packet.state, PacketState::Done);
        match was {
            PacketState::Done => return None,
            PacketState::InFlight => {
                self.bytes_in_flight -= bytes;
                self.packets_in_flight -= 1;
            }
            PacketState::TimedOut => path.stats.spurious_losses += 1,
            PacketState::Lost => {
                path.stats.spurious_losses += 1;
                path.congestion.on_spurious_loss();
                let reorder = self.largest_acked.unwrap_or(0).saturating_sub(number) + 1;
                self.packet_threshold =
                    self.packet_threshold.max(reorder).min(MAX_PACKET_THRESHOLD);
                self.time_eighths = (self.time_eighths + 1).min(MAX_TIME_EIGHTHS);
                self.losses_since_late = 0;
            }
        }
        self.delivery_rate.on_acked(now, bytes, sent_at, mark);
        path.mtu.on_arrived(number, bytes);

        let packet = &self.packets[at];
        let first = usize::try_from(packet.items_start - self.items_base).unwrap_or(usize::MAX);
        for item in self.items.range(first..first + packet.item_count as usize) {
            outbox.on_acked(*item);
        }
        Some(packet.tells_below)
    }

    fn detect_losses(&mut self, now: Instant, path: &mut PathState<'_>, outbox: &mut Outbox) {
        self.loss_time = None;
        let Some(largest_acked) = self.largest_acked else { return };
        let delay = path.rtt.loss_delay(self.time_eighths);
        let below = usize::try_from(largest_acked.saturating_sub(self.base)).unwrap_or(usize::MAX);
        let (mut losses, mut run) = (Losses::default(), 0);
        // On a path that loses packets and has reordered none, any gap is a loss.
        let is_hasty = self.is_lossy() && self.time_eighths == MIN_TIME_EIGHTHS;
        let threshold = if is_hasty { 1 } else { self.packet_threshold };
        for at in 0..below.min(self.packets.len()) {
            let packet = &self.packets[at];
            if packet.state != PacketState::InFlight {
                run = 0;
                continue;
            }
            let sent_at = packet.sent_at;
            let due = sent_at + delay;
            if self.base + at as u64 + threshold <= largest_acked || due <= now {
                path.mtu.on_lost(self.base + at as u64, packet.bytes as usize);
                run += 1;
                self.note_loss(at, run, &mut losses);
                self.lose(at, PacketState::Lost, outbox);
                path.stats.packets_lost += 1;
            } else {
                self.loss_time = Some(self.loss_time.map_or(due, |earlier| earlier.min(due)));
            }
        }
        if losses.bytes > 0 {
            path.congestion.on_loss(now, losses, path.config);
            self.lossy_until = self.next_packet_number() + LOSSY_PACKETS;
            // The path may have stopped reordering.
            self.losses_since_late += 1;
            if self.losses_since_late >= LOSSES_IN_ORDER {
                self.packet_threshold = MIN_PACKET_THRESHOLD;
                self.time_eighths = MIN_TIME_EIGHTHS;
                self.losses_since_late = 0;
            }
        }
    }

    /// Adds the packet `at`, which is the last of `run` lost ones in a row, to `losses`.
    fn note_loss(&self, at: usize, run: usize, losses: &mut Losses) {
        let lost = &self.packets[at];
        losses.bytes += lost.bytes as usize;
        if run > 1 {
            losses.clustered_bytes += lost.bytes as usize;
        } else {
            losses.gap_count += 1;
        }
        losses.last_sent_at = losses.last_sent_at.max(lost.sent_at);
        losses.longest_run = losses.longest_run.max(run);
        let is_of_burst = |packet: &&SentPacket| packet.sent_at == lost.sent_at;
        let later = self.packets.range(at + 1..).take(BURST_PACKETS).take_while(is_of_burst);
        let mut later = later.filter(|next| next.item_count > 0 && next.bytes >= lost.bytes);
        if later.any(|next| next.state == PacketState::Done) {
            losses.has_hole = true;
        } else {
            losses.tail_count += usize::from(lost.follows_at_once);
        }
    }

    fn lose(&mut self, at: usize, state: PacketState, outbox: &mut Outbox) {
        let packet = &mut self.packets[at];
        packet.state = state;
        self.bytes_in_flight -= packet.bytes as usize;
        self.packets_in_flight -= 1;
        let first = usize::try_from(packet.items_start - self.items_base).unwrap_or(usize::MAX);
        for item in self.items.range(first..first + packet.item_count as usize) {
            outbox.on_lost(*item);
        }
    }

    fn pop_resolved(&mut self, now: Instant, rtt: &Rtt, config: &TransportConfig) {
        let memory = || (rtt.smoothed * 4).max(rtt.pto(0, config) * 2);
        // The round trip is unknown until the first answer, and may be longer than `memory`.
        let is_answered = self.pto_count == 0;
        while let Some(front) = self.packets.front() {
            let is_over = match front.state {
                PacketState::InFlight => false,
                PacketState::Done => true,
                PacketState::Lost | PacketState::TimedOut => {
                    self.packets.len() > MAX_REMEMBERED_PACKETS
                        || is_answered && front.sent_at + memory() <= now
                }
            };
            if !is_over {
                return;
            }
            let count = front.item_count as usize;
            self.items.drain(..count);
            self.items_base += count as u64;
            self.packets.pop_front();
            self.base += 1;
        }
    }
}

/// The estimates that acknowledgements and losses update.
#[derive(Debug)]
pub(super) struct PathState<'a> {
    pub rtt: &'a mut Rtt,
    pub congestion: &'a mut Congestion,
    pub mtu: &'a mut Mtu,
    pub config: &'a TransportConfig,
    pub stats: &'a mut TransportStats,
}
