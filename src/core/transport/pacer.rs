//! Spreads the datagrams of a congestion window over a round trip.

use crate::time::{Duration, Instant};
use crate::transport::rtt::GRANULARITY;

/// After shorter pauses of pacing, each datagram would cost a timer and a system call of its own.
const PAUSE_MIN: Duration = Duration::from_micros(250);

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
        rtt: Duration,
        (window_bytes, burst_bytes): (usize, usize),
    ) {
        self.full_at = self.full_at.max(now) + span(rtt, bytes, window_bytes);
        let burst = span(rtt, burst_bytes, window_bytes).max(GRANULARITY);
        let debt = self.full_at.since(now);
        if debt > burst {
            self.resume_at = now + (debt - burst).max(PAUSE_MIN);
        }
    }
}

/// Time to send `bytes` at a rate of 5/4 windows per round trip.
fn span(rtt: Duration, bytes: usize, window_bytes: usize) -> Duration {
    let nanos = rtt.as_nanos() * bytes as u128 * 4 / (window_bytes as u128 * 5);
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fast_pace_is_kept_with_batches_of_datagrams() {
        let rtt = Duration::from_millis(5);
        let (mut pacer, mut now, mut pauses) = (Pacer::default(), Instant::ZERO, 0);
        for _ in 0..10_000 {
            if let Some(until) = pacer.blocked_until(now) {
                (now, pauses) = (until, pauses + 1);
            }
            pacer.on_sent(now, 8000, rtt, (4_000_000, 64_000));
        }
        // 80 MB at 1 GB/s, of which the first millisecond is a burst.
        assert!((78..80).contains(&now.since(Instant::ZERO).as_millis()), "{now:?}");
        assert!(pauses < 10_000 / 16, "{pauses} pauses");
    }
}
