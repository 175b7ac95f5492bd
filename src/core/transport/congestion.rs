//! Estimates of one peer's round trip, its congestion window, and pacing.
//!
//! Round trip: RFC 6298, without the acknowledgement delay (RFC 9002 section 5). The timeout also
//! allows for the longest recent delay of the peer's acknowledgements, because it sends none while
//! it syncs.
//!
//! Window: NewReno with a decrease to 0.7 at most once per round trip, and a floor. The floor is a
//! design choice: a cluster's network loses packets at random (in experiments up to 30 %), and a
//! window that shrinks with every loss would then stall on an idle path. At the floor, losses only
//! cause retransmissions. Repeated timeouts reduce the window to the floor at once. All arithmetic
//! uses integers, so that a run is the same on every machine.

use crate::time::{Duration, Instant};
use crate::transport::config::TransportConfig;

/// Timers are not reliable below this.
const GRANULARITY: Duration = Duration::from_millis(1);
/// After shorter pauses of pacing, each datagram would cost a timer and a system call of its own.
const PAUSE_MIN: Duration = Duration::from_micros(250);

/// An estimate of the round trip.
#[derive(Clone, Debug)]
pub(super) struct Rtt {
    pub smoothed: Duration,
    pub variance: Duration,
    pub latest: Duration,
    /// How long the peer recently delayed acknowledgements: a maximum that decays.
    held: Duration,
    sampled: bool,
}

impl Rtt {
    pub fn new(initial: Duration) -> Self {
        let (variance, held) = (initial / 2, Duration::ZERO);
        Self { smoothed: initial, variance, latest: initial, held, sampled: false }
    }

    /// Adds a sample. `ack_delay` is how long the peer delayed the acknowledgement.
    pub fn sample(&mut self, sample: Duration, ack_delay: Duration) {
        self.held = ack_delay.min(sample).max(self.held * 7 / 8);
        let sample = sample.saturating_sub(ack_delay).max(Duration::from_nanos(1));
        self.latest = sample;
        if !self.sampled {
            self.sampled = true;
            self.smoothed = sample;
            self.variance = sample / 2;
            return;
        }
        let deviation = self.smoothed.abs_diff(sample);
        self.variance = (self.variance * 3 + deviation) / 4;
        self.smoothed = (self.smoothed * 7 + sample) / 8;
    }

    /// Starts again from the latest sample if that is far shorter: the queue in which the earlier
    /// ones waited is gone.
    pub fn forget_queue(&mut self) {
        if self.latest * 4 < self.smoothed {
            (self.smoothed, self.variance) = (self.latest, self.latest / 2);
        }
    }

    /// The measured round trip; `None` before the first sample.
    pub fn measured(&self) -> Option<Duration> {
        self.sampled.then_some(self.smoothed)
    }

    /// The retransmission timeout after `backoff` timeouts in a row.
    pub fn pto(&self, backoff: u32, config: &TransportConfig) -> Duration {
        self.timeout(config.ack_delay(), backoff, config)
    }

    /// The first retransmission timeout on a lossless path.
    pub fn lossless_pto(&self, config: &TransportConfig) -> Duration {
        self.timeout(config.lossless_ack_delay(), 0, config)
    }

    fn timeout(&self, ack_delay: Duration, backoff: u32, config: &TransportConfig) -> Duration {
        let held = self.held.max(ack_delay);
        let base = self.smoothed + (self.variance * 4).max(GRANULARITY) + held;
        let base = base.max(Duration::from_micros(config.min_pto_us));
        let longest = Duration::from_micros(config.max_pto_us).max(self.smoothed * 2);
        base.saturating_mul(1 << backoff.min(16)).min(longest)
    }

    /// Time after which a packet below the largest acknowledged one counts as lost: `eighths` of a
    /// round trip.
    pub fn loss_delay(&self, eighths: u32) -> Duration {
        (self.smoothed.max(self.latest) * eighths / 8).max(GRANULARITY)
    }
}

/// The congestion window.
#[derive(Clone, Debug)]
pub(super) struct Congestion {
    window_bytes: usize,
    threshold_bytes: usize,
    /// Losses of packets sent before this time have already reduced the window.
    recovery_start: Option<Instant>,
    before_loss_bytes: usize,
}

impl Congestion {
    pub fn new(config: &TransportConfig) -> Self {
        Self {
            window_bytes: config.initial_window_bytes(),
            threshold_bytes: usize::MAX,
            recovery_start: None,
            before_loss_bytes: 0,
        }
    }

    pub fn window_bytes(&self) -> usize {
        self.window_bytes
    }

    /// Handles the arrival of a packet of `bytes` sent at `sent_at`. `limiting`: at least half of
    /// the window was in use.
    pub fn on_ack(
        &mut self,
        bytes: usize,
        sent_at: Instant,
        limiting: bool,
        config: &TransportConfig,
    ) {
        if !limiting || self.recovery_start.is_some_and(|start| sent_at <= start) {
            return;
        }
        let growth = if self.window_bytes < self.threshold_bytes {
            bytes
        } else {
            (config.datagram_bytes * bytes / self.window_bytes).max(1)
        };
        self.window_bytes = (self.window_bytes + growth).min(config.max_window_bytes);
    }

    /// Handles the loss of a packet sent at `sent_at`. The window shrinks at most once per round
    /// trip.
    pub fn on_loss(&mut self, now: Instant, sent_at: Instant, config: &TransportConfig) {
        if self.recovery_start.is_some_and(|start| sent_at <= start) {
            return;
        }
        self.recovery_start = Some(now);
        self.before_loss_bytes = self.window_bytes;
        self.window_bytes = (self.window_bytes / 10 * 7).max(config.min_window_bytes());
        self.threshold_bytes = self.window_bytes;
    }

    /// Undoes the last decrease, because the packet was only late.
    pub fn on_spurious_loss(&mut self) {
        self.window_bytes = self.window_bytes.max(self.before_loss_bytes);
        self.threshold_bytes = self.threshold_bytes.max(self.before_loss_bytes);
        self.before_loss_bytes = 0;
    }

    /// Reduces the window to the floor after repeated timeouts, because the path may have changed.
    pub fn on_persistent_timeout(&mut self, config: &TransportConfig) {
        self.threshold_bytes = (self.window_bytes / 2).max(config.min_window_bytes());
        self.window_bytes = config.min_window_bytes();
        self.before_loss_bytes = 0;
    }

    pub fn check_invariants(&self, config: &TransportConfig) {
        let (low, high) =
            (config.min_window_bytes().min(config.initial_window_bytes()), config.max_window_bytes);
        let window = self.window_bytes;
        assert!(window >= low && window <= high, "window {window} outside {low}..={high}");
    }
}

/// A token bucket, stored as the time at which it will be full again.
#[derive(Clone, Debug, Default)]
pub(super) struct Pacer {
    full_at: Instant,
    resume_at: Instant,
}

impl Pacer {
    /// When the next datagram may be sent; `None` for now.
    pub fn blocked_until(&self, now: Instant) -> Option<Instant> {
        (now < self.resume_at).then_some(self.resume_at)
    }

    pub fn on_sent(
        &mut self,
        now: Instant,
        bytes: usize,
        rtt: &Rtt,
        window_bytes: usize,
        config: &TransportConfig,
    ) {
        if !is_paced(rtt, config) {
            return;
        }
        self.full_at = self.full_at.max(now) + span(rtt, bytes, window_bytes);
        let burst = span(rtt, 16 * config.datagram_bytes, window_bytes).max(GRANULARITY);
        let debt = self.full_at.since(now);
        if debt > burst {
            self.resume_at = now + (debt - burst).max(PAUSE_MIN);
        }
    }
}

fn is_paced(rtt: &Rtt, config: &TransportConfig) -> bool {
    rtt.measured().is_some_and(|rtt| rtt >= Duration::from_micros(config.pacing_min_rtt_us))
}

/// Time to send `bytes` at a rate of 5/4 windows per round trip.
fn span(rtt: &Rtt, bytes: usize, window_bytes: usize) -> Duration {
    let nanos = rtt.smoothed.as_nanos() * bytes as u128 * 4 / (window_bytes as u128 * 5);
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fast_pace_is_kept_with_batches_of_datagrams() {
        let (config, mut rtt) = (TransportConfig::default(), Rtt::new(Duration::ZERO));
        rtt.sample(Duration::from_millis(5), Duration::ZERO);
        let (mut pacer, mut now, mut pauses) = (Pacer::default(), Instant::ZERO, 0);
        for _ in 0..10_000 {
            if let Some(until) = pacer.blocked_until(now) {
                (now, pauses) = (until, pauses + 1);
            }
            pacer.on_sent(now, 8000, &rtt, 4_000_000, &config);
        }
        // 80 MB at 1 GB/s, of which the first millisecond is a burst.
        assert!((78..80).contains(&now.since(Instant::ZERO).as_millis()), "{now:?}");
        assert!(pauses < 10_000 / 16, "{pauses} pauses");
    }

    #[test]
    fn window_stays_between_floor_and_maximum_and_falls_once_per_round_trip() {
        let config = TransportConfig::for_ethernet();
        let mut window = Congestion::new(&config);
        let start = window.window_bytes();
        window.on_loss(Instant::from_nanos(100), Instant::from_nanos(50), &config);
        let once = window.window_bytes();
        assert!(once < start);
        window.on_loss(Instant::from_nanos(120), Instant::from_nanos(60), &config);
        assert_eq!(window.window_bytes(), once);
        window.on_spurious_loss();
        assert_eq!(window.window_bytes(), start);
        for step in 1..100 {
            window.on_loss(
                Instant::from_nanos(step * 1000),
                Instant::from_nanos(step * 1000 - 1),
                &config,
            );
            window.check_invariants(&config);
        }
        assert_eq!(window.window_bytes(), config.min_window_bytes());
        for step in 0..100_000 {
            window.on_ack(1472, Instant::from_nanos(1_000_000 + step), true, &config);
        }
        window.check_invariants(&config);
    }

    #[test]
    fn only_a_far_shorter_sample_replaces_the_round_trip() {
        for (latest_ms, smoothed_ms) in [(8, 8), (240, 380)] {
            let mut rtt = Rtt::new(Duration::ZERO);
            rtt.sample(Duration::from_millis(400), Duration::ZERO);
            rtt.sample(Duration::from_millis(latest_ms), Duration::ZERO);
            rtt.forget_queue();
            assert_eq!(rtt.smoothed, Duration::from_millis(smoothed_ms));
        }
    }

    #[test]
    fn rtt_follows_its_samples_and_timeout_backs_off_to_its_cap() {
        let config = TransportConfig::default();
        let mut rtt = Rtt::new(Duration::from_millis(30));
        assert_eq!(rtt.measured(), None);
        for _ in 0..100 {
            rtt.sample(Duration::from_micros(400), Duration::from_micros(100));
        }
        let smoothed = rtt.measured().unwrap();
        assert!(smoothed.abs_diff(Duration::from_micros(300)) < Duration::from_micros(2));
        // 0.3 ms, the granularity of timers, and the acknowledgement delay.
        assert_eq!(rtt.pto(0, &config), Duration::from_micros(2300));
        assert_eq!(rtt.pto(1, &config), Duration::from_micros(4600));
        let floor = TransportConfig { min_pto_us: 10_000, ..config.clone() };
        assert_eq!(rtt.pto(0, &floor), Duration::from_millis(10));
        assert_eq!(rtt.pto(30, &config), Duration::from_millis(500));
    }
}
