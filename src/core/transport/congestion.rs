//! The congestion window of one peer. All arithmetic uses integers, so that a run is the same on every
//! machine.
//!
//! - **The longer a queue is, the less a sender may keep in it** ([`allowance`]). Heartbeats wait in
//!   the same queue, so it must stay far below an election timeout however much it could hold. All
//!   senders see the same delay, and so get equal shares.
//! - **Only the way to the peer counts.** Acknowledgements wait behind the data of the opposite
//!   direction, and a smaller window would not shorten that queue. So the rules see round trips
//!   without it, and the bytes whose acknowledgements wait there come on top of the window.
//! - **Loss is congestion if a queue stands, or if it comes in a long run.** The window then shrinks by
//!   up to three tenths in a round trip, down to two datagrams, as TCP's does. On a hop of a chain, a
//!   standing queue is no such evidence: that path has its link to itself, so its own queue always
//!   stands, and no other path would fill the gaps that a small window leaves after random loss.
//! - **So is loss that takes only the ends of bursts.** A queue may be too short to measure, but once
//!   it is full, it drops the rest of a burst. Random loss leaves holes within bursts. One such hole
//!   ends the suspicion, as does a long time without loss. Until then, bursts are kept short.
//! - **Many losses in short runs** shrink the window down to `min_window_datagrams`. So do nearly as
//!   many gaps as one acknowledgement can name, since the packets before these would count as lost.
//! - **Other loss is random**, however heavy it is. A smaller window would lose the same share.
//!
//! Source: TCP Vegas and Swift for the first rule, TCP Westwood and RFC 9002 for the second.

use crate::time::{Duration, Instant};
use crate::transport::config::{ETHERNET_BYTES, TransportConfig, USUAL_MAX_WINDOW_BYTES};
use crate::transport::one_way::{OneWay, Returning, Timestamp, micros};
use crate::transport::queueing::Queueing;

#[derive(Clone, Debug)]
pub(super) struct Congestion {
    window_bytes: usize,
    /// Below this, the window may double in a round trip.
    threshold_bytes: usize,
    /// Losses of packets sent before this time have already reduced the window.
    recovery_start: Option<Instant>,
    before_loss_bytes: usize,
    /// The bytes lost in the present round directly after another loss.
    clustered_bytes: usize,
    /// The packets lost at the ends of bursts since the last one that was lost within a burst.
    tail_losses: usize,
    /// True if the window or its pace has held data back in the present round, and in the last one.
    is_limiting: [bool; 2],
    /// The queues of the whole round trip, which timeouts follow.
    pub queueing: Queueing,
    one_way: OneWay,
    /// The queues of the way to the peer: its round trips leave out those of the way back.
    forward: Queueing,
    /// The latest of those round trips.
    forward_rtt: Duration,
    returning: Returning,
    /// Until this time, the path may queue [`WIDE_SHARES`] times as much as others.
    pub wide_until: Instant,
    /// Until this time, the path is a hop of a chain.
    pub relay_until: Instant,
}

/// Packets that were found to be lost at the same time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Losses {
    pub bytes: usize,
    /// The bytes of those that directly follow another one.
    pub clustered_bytes: usize,
    /// The number of runs that they form.
    pub gap_count: usize,
    pub last_sent_at: Instant,
    /// The most of them in a row.
    pub longest_run: usize,
    /// The number of those with which a burst of several packets ended.
    pub tail_count: usize,
    /// True if one is missing before a packet of its burst that arrived, and was no shorter.
    pub has_hole: bool,
}

impl Congestion {
    pub fn new(config: &TransportConfig) -> Self {
        Self {
            window_bytes: config.window_of(config.initial_window_datagrams),
            threshold_bytes: usize::MAX,
            recovery_start: None,
            before_loss_bytes: 0,
            clustered_bytes: 0,
            tail_losses: 0,
            is_limiting: [false; 2],
            queueing: Queueing::new(),
            one_way: OneWay::default(),
            forward: Queueing::new(),
            forward_rtt: Duration::ZERO,
            returning: Returning::default(),
            wide_until: Instant::ZERO,
            relay_until: Instant::ZERO,
        }
    }

    /// The bytes that may be unacknowledged.
    pub const fn window_bytes(&self) -> usize {
        self.window_bytes + self.returning.bytes()
    }

    /// A datagram may be sent while fewer bytes than this are in flight.
    pub fn usable_bytes(&self, now: Instant) -> usize {
        // If the way there was free, this sender has nothing to drain.
        if self.forward.is_draining(now) || self.queueing.is_draining(now) && self.forward.has_stood
        {
            ETHERNET_BYTES / 2
        } else if self.is_overflowing() {
            // The last datagram may otherwise exceed the window by most of its length.
            self.window_bytes() - (ETHERNET_BYTES * 3 / 4).min(self.window_bytes / 2)
        } else {
            self.window_bytes()
        }
    }

    /// The longest datagram that suits the window. On a slow link, a long one is a queue by itself.
    pub fn datagram_bytes(&self) -> usize {
        (1 << (self.window_bytes / 2).ilog2()).max(ETHERNET_BYTES)
    }

    /// The bytes that a paced sender may send at once.
    pub fn burst_bytes(&self, config: &TransportConfig) -> usize {
        if self.is_overflowing() {
            config.window_of(LEAST_DATAGRAMS)
        } else {
            8 * config.datagram_bytes
        }
    }

    /// The round trip over which to pace a window, if a queue stands on the way back. Acknowledgements
    /// then come in bunches, and a pace that followed each of them would pass the bunches on.
    pub fn steady_rtt(&self) -> Option<Duration> {
        let mean = self.queueing.mean_rtt();
        (mean.saturating_sub(self.forward.mean_rtt()) >= SHORTEST_QUEUE_BACK).then_some(mean)
    }

    /// Notes that a larger window would be used. Only then does it grow.
    pub const fn note_limiting(&mut self) {
        self.is_limiting[0] = true;
    }

    /// Handles the round trip of a packet. The peer may have told when it arrived.
    pub fn on_sample(
        &mut self,
        now: Instant,
        (sent_at, arrived_at): (Instant, Option<Timestamp>),
        rtt: Duration,
        config: &TransportConfig,
    ) {
        self.queueing.sample(now, sent_at, rtt, Duration::ZERO);
        let (least, mean) = (self.queueing.least_rtt(), self.queueing.mean_rtt());
        self.forward_rtt = arrived_at.map_or(rtt, |arrived_at| {
            least + self.one_way.queueing_delay(sent_at, arrived_at, rtt - least)
        });
        if self.forward.sample(now, sent_at, self.forward_rtt, mean) {
            self.returning.end_round(now);
            (self.clustered_bytes, self.is_limiting) = (0, [false, self.is_limiting[0]]);
            let (queued, allowed) = self.queued_and_allowed(now, self.forward.mean_rtt());
            let smaller = self.window_bytes - queued.saturating_sub(allowed) / 3;
            self.window_bytes = smaller.max(config.window_of(LEAST_DATAGRAMS));
        }
        // A longer queue on the way back counts at once, and a shorter one after a round.
        let back = (rtt - self.forward_rtt).max(mean.saturating_sub(self.forward.mean_rtt()));
        // After a drop in bandwidth, both ways have long queues, and the rate is still the old one.
        let excess = self.forward.delay_in(self.forward_rtt).saturating_sub(LONGEST_QUEUE);
        let room = self.most_bytes(config).saturating_sub(self.window_bytes);
        // These bytes leave in a burst when the way back clears, which a short queue cannot take.
        let is_wanted = back >= SHORTEST_QUEUE_BACK && !self.is_overflowing();
        let most_bytes = if is_wanted { room.min(2 * self.window_bytes) } else { 0 };
        self.returning.aim_at(back.saturating_sub(excess * 4), most_bytes);
    }

    /// Handles the arrival of `bytes`, after the sample of the last of them, sent at `sent_at`.
    pub fn on_ack(&mut self, bytes: usize, sent_at: Instant, config: &TransportConfig) {
        self.returning.on_ack(bytes);
        if self.is_limiting == [false; 2] || self.is_recovering(sent_at) {
            return;
        }
        let (queued, allowed) =
            self.queued_and_allowed(sent_at, self.forward_rtt.max(self.forward.mean_rtt()));
        let (window, is_free) = (self.window_bytes, !self.forward.is_standing());
        let steady = config.window_of(1) * bytes.min(window) / window;
        // A queue too short to measure overflows again where it last did, so that is neared slowly.
        let is_near_loss = window.abs_diff(self.before_loss_bytes) < self.before_loss_bytes / 5;
        // A few datagrams that mostly wait in a short queue would soon overflow it again.
        let is_crowded = self.is_overflowing()
            && window < config.window_of(CROWDED_DATAGRAMS)
            && queued * 10 > window * 3;
        let growth = match () {
            () if queued >= allowed => 0,
            () if is_crowded => steady / 8,
            () if queued >= allowed / 8 => steady,
            () if window < self.threshold_bytes => bytes,
            () if is_free && !is_near_loss => steady.max(bytes / 8),
            () => steady,
        };
        self.window_bytes = (window + growth).min(self.most_bytes(config));
    }

    /// Handles the packets that one acknowledgement or timer has shown to be lost.
    pub fn on_loss(&mut self, now: Instant, losses: Losses, config: &TransportConfig) {
        self.tail_losses =
            if losses.has_hole { 0 } else { self.tail_losses.saturating_add(losses.tail_count) };
        if self.is_recovering(losses.last_sent_at) {
            return;
        }
        self.clustered_bytes += losses.clustered_bytes;
        let window = self.window_bytes;
        let floor = config.window_of(LEAST_DATAGRAMS);
        let is_heavy = self.clustered_bytes > 4 * config.datagram_bytes + window / HEAVY_LOSS_IN
            || 2 * losses.gap_count > config.max_ack_ranges;
        let kept = if self.is_overflowing() || losses.longest_run >= OVERFLOW_RUN {
            floor
        } else if self.forward.is_standing() && now >= self.relay_until {
            let (queued, _) = self.queued_and_allowed(now, self.forward.standing_rtt());
            (window - queued).max(floor)
        } else if is_heavy {
            config.window_of(config.min_window_datagrams)
        } else {
            window
        };
        if kept < window {
            (self.recovery_start, self.before_loss_bytes) = (Some(now), window);
            self.window_bytes = kept.max(window / 10 * 7);
            self.threshold_bytes = self.window_bytes;
        }
    }

    /// Notes that the path has long lost nothing, so that no queue overflows.
    pub const fn forget_losses(&mut self) {
        self.tail_losses = 0;
    }

    /// Undoes the last decrease, because the packet was only late.
    pub fn on_spurious_loss(&mut self) {
        self.window_bytes = self.window_bytes.max(self.before_loss_bytes);
        self.threshold_bytes = self.threshold_bytes.max(self.before_loss_bytes);
        self.before_loss_bytes = 0;
    }

    /// Begins again with a small window after repeated timeouts, because the path may have changed.
    pub fn on_persistent_timeout(&mut self, config: &TransportConfig) {
        self.window_bytes =
            self.window_bytes.min(config.window_of(config.initial_window_datagrams));
        (self.threshold_bytes, self.before_loss_bytes) = (usize::MAX, 0);
        self.returning = Returning::default();
        self.forget_losses();
    }

    pub fn check_invariants(&self, config: &TransportConfig) {
        let range = config.window_of(LEAST_DATAGRAMS)..=config.max_window_bytes;
        assert!(
            range.contains(&self.window_bytes),
            "window {} outside {range:?}",
            self.window_bytes
        );
    }

    /// True if the recent losses look like those of a full queue.
    pub const fn is_overflowing(&self) -> bool {
        self.tail_losses >= OVERFLOW_TAILS
    }

    /// The largest window that is set, or else the largest that the length of the path can justify.
    fn most_bytes(&self, config: &TransportConfig) -> usize {
        if config.max_window_bytes != USUAL_MAX_WINDOW_BYTES {
            return config.max_window_bytes;
        }
        let millis = usize::try_from(self.queueing.base_rtt().as_millis()).unwrap_or(usize::MAX);
        millis
            .saturating_mul(BYTES_PER_MILLISECOND)
            .clamp(LOCAL_WINDOW_BYTES, USUAL_MAX_WINDOW_BYTES)
    }

    fn is_recovering(&self, sent_at: Instant) -> bool {
        self.recovery_start.is_some_and(|start| sent_at <= start)
    }

    /// The bytes that a full window keeps in queues at this round trip, and those that it may.
    fn queued_and_allowed(&self, now: Instant, rtt: Duration) -> (usize, usize) {
        let delay_us = micros(self.forward.delay_in(rtt));
        let queued = self.window_bytes as u64 * delay_us / micros(rtt).max(1);
        let shares = if now < self.wide_until { WIDE_SHARES } else { 1 };
        [queued, allowance(delay_us).saturating_mul(shares)]
            .map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX))
            .into()
    }
}

/// The bytes that a sender may keep in a queue: two datagrams at 128 ms, and eight times as much at
/// half the delay. Four senders then cause about 120 ms at 1 Mbit/s, and 30 ms at 200 Mbit/s.
fn allowance(delay_us: u64) -> u64 {
    (LEAST_DATAGRAMS * ETHERNET_BYTES) as u64 * micros(LONGEST_QUEUE).pow(3)
        / delay_us.saturating_pow(3).max(1)
}

const LEAST_DATAGRAMS: usize = 2;
/// A sender may keep only its least window in a queue of this length.
const LONGEST_QUEUE: Duration = Duration::from_millis(128);
/// The window itself covers a shorter queue on the way back.
const SHORTEST_QUEUE_BACK: Duration = Duration::from_millis(5);
/// On a short path, a larger window would only fill the receiver's socket.
const LOCAL_WINDOW_BYTES: usize = 4 << 20;
const BYTES_PER_MILLISECOND: usize = 2 << 20;
/// Below so many datagrams, one more in each round trip would make a tenth of them overflow.
const CROWDED_DATAGRAMS: usize = 8;
/// Enough for a path that lags to catch up with its equals.
const WIDE_SHARES: u64 = 4;
/// So many losses in a row are no chance: a queue has overflowed.
const OVERFLOW_RUN: usize = 6;
/// Nor are so many losses at the ends of bursts, without one within a burst.
const OVERFLOW_TAILS: usize = 8;
/// Loss is heavy if a few datagrams more than one in so many follow another loss in a round. Random
/// loss of a tenth does that to one in a hundred.
const HEAVY_LOSS_IN: usize = 32;
