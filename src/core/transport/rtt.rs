//! The estimate of one peer's round trip, and the timeouts that follow from it.
//!
//! It follows RFC 6298, without the acknowledgement delay (RFC 9002 section 5). The timeout also allows
//! for the longest recent delay of the peer's acknowledgements, because it sends none while it syncs.

use crate::time::Duration;
use crate::transport::config::TransportConfig;

/// Timers are not reliable below this.
pub(super) const GRANULARITY: Duration = Duration::from_millis(1);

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

    /// Expects that the peer may delay an acknowledgement for so long.
    pub fn allow_for(&mut self, ack_delay: Duration) {
        self.held = self.held.max(ack_delay);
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

#[cfg(test)]
mod tests {
    use super::*;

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
