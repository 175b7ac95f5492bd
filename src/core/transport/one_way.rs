//! Tells the queues on the way to a peer from those on the way back.
//!
//! An acknowledgement tells when its newest packet arrived, by the peer's clock. The difference from
//! the time of sending is the one-way delay plus the unknown offset of the clocks. Its excess over the
//! smallest difference is the time spent in queues.
//!
//! Invariant: the estimate is at most the queueing delay of the whole round trip. So a clock that
//! drifts or jumps can make a sender as careful as one that knows only round trips, but no more.
//!
//! Source: the one-way delay of LEDBAT (RFC 6817).

use crate::time::{Duration, Instant};

/// A time in microseconds, which wraps around after 71 minutes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Timestamp(pub u32);

impl Timestamp {
    #[expect(clippy::cast_possible_truncation, reason = "a timestamp wraps around")]
    pub const fn of(time: Instant) -> Self {
        Self((time.as_nanos() / 1000) as u32)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct OneWay {
    /// The difference between the times of arrival and of sending, for a packet that meets no queue.
    base_us: Option<u32>,
}

impl OneWay {
    /// The time that a packet has spent in queues on its way. Its round trip has spent `both_ways`.
    pub fn queueing_delay(
        &mut self,
        sent_at: Instant,
        arrived_at: Timestamp,
        both_ways: Duration,
    ) -> Duration {
        let difference_us = arrived_at.0.wrapping_sub(Timestamp::of(sent_at).0);
        let most_us = u32::try_from(both_ways.as_micros()).unwrap_or(u32::MAX);
        let excess_us =
            self.base_us.map_or(0, |base| difference_us.wrapping_sub(base).cast_signed());
        let delay_us = excess_us.max(0).cast_unsigned().min(most_us);
        self.base_us = Some(difference_us.wrapping_sub(delay_us));
        Duration::from_micros(delay_us.into())
    }
}

/// The bytes that have arrived, and whose acknowledgements wait in a queue on the way back.
#[derive(Clone, Debug, Default)]
pub(super) struct Returning {
    bytes: usize,
    target_bytes: usize,
    /// The rate of acknowledged bytes, smoothed over a few rounds.
    bytes_per_s: u64,
    round_began: Instant,
    round_bytes: u64,
}

impl Returning {
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Expects acknowledgements to wait for `delay`, and counts `most_bytes` at most.
    pub fn aim_at(&mut self, delay: Duration, most_bytes: usize) {
        let bytes = self.bytes_per_s.saturating_mul(micros(delay)) / 1_000_000;
        self.target_bytes = usize::try_from(bytes).unwrap_or(usize::MAX).min(most_bytes);
        self.bytes = self.bytes.min(self.target_bytes);
    }

    /// Handles the acknowledgement of `bytes`. The estimate grows only with these, so that a stall
    /// is not followed by a burst.
    pub fn on_ack(&mut self, bytes: usize) {
        self.round_bytes += bytes as u64;
        self.bytes = self.target_bytes.min(self.bytes + bytes * 3 / 4);
    }

    pub fn end_round(&mut self, now: Instant) {
        let rate = self.round_bytes * 1_000_000 / micros(now.since(self.round_began)).max(1);
        self.bytes_per_s = (self.bytes_per_s * 3 + rate) / 4;
        (self.round_began, self.round_bytes) = (now, 0);
    }
}

/// The microseconds of `time`, up to about an hour.
pub(super) fn micros(time: Duration) -> u64 {
    u64::from(u32::try_from(time.as_micros()).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// The estimate for a packet sent at `second`, by a peer whose clock is `ahead`.
    fn estimate(path: &mut OneWay, second: u64, ahead: Duration, queues_ms: [u32; 2]) -> Duration {
        let sent_at = Instant::ZERO + Duration::from_secs(second);
        let [there, back] = queues_ms.map(|millis| MS * millis);
        path.queueing_delay(sent_at, Timestamp::of(sent_at + ahead + MS * 20 + there), there + back)
    }

    #[test]
    fn only_the_queue_on_the_way_there_counts_whatever_the_clocks_show() {
        // The last offset wraps the peer's timestamps between the samples.
        for ahead in [0, 2147, 4293].map(Duration::from_secs) {
            let mut path = OneWay::default();
            assert_eq!(estimate(&mut path, 1, ahead, [0, 0]), Duration::ZERO);
            assert_eq!(estimate(&mut path, 2, ahead, [0, 80]), Duration::ZERO);
            assert_eq!(estimate(&mut path, 3, ahead, [30, 80]), MS * 30);
        }
    }

    #[test]
    fn an_idle_path_corrects_a_clock_that_has_jumped_either_way() {
        for (before, after) in [(5, 900), (900, 5)] {
            let [before, after] = [before, after].map(Duration::from_secs);
            let mut path = OneWay::default();
            estimate(&mut path, 1, before, [0, 0]);
            assert!(estimate(&mut path, 2, after, [10, 40]) <= MS * 50);
            assert_eq!(estimate(&mut path, 3, after, [0, 0]), Duration::ZERO);
            assert_eq!(estimate(&mut path, 4, after, [10, 40]), MS * 10);
        }
    }
}
