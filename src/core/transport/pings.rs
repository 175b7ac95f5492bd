//! When a sender asks for an acknowledgement at once, by a ping.
//!
//! Receivers answer many packets together, so a small window must ask before it is used up. On a path
//! that loses packets at random, pings also follow the last datagram of a burst: their acknowledgement
//! shows a loss after a round trip, long before a timeout would.
//!
//! Source: the tail loss probe of RFC 8985.

use crate::time::{Duration, Instant};
use crate::transport::inbox::UNACKED_MAX;

#[derive(Clone, Debug, Default)]
pub(super) struct Pings {
    /// The bytes sent since the last ping.
    unasked_bytes: usize,
    /// When the next ping is sent in a datagram of its own.
    pub due: Option<Instant>,
    /// How many more may follow that one.
    left: u32,
}

impl Pings {
    /// True if a datagram of `bytes` must ask, with which `in_flight` bytes of `window` are used.
    pub fn asks(
        &mut self,
        bytes: usize,
        in_flight: usize,
        window: usize,
        full_bytes: usize,
    ) -> bool {
        self.unasked_bytes = (self.unasked_bytes + bytes).min(in_flight);
        let step = (window / 2).max(full_bytes * 3 / 2).min(window);
        let asks = self.unasked_bytes >= step && window < 2 * UNACKED_MAX * full_bytes;
        if asks {
            self.unasked_bytes = 0;
        }
        asks
    }

    /// Lets pings follow the last datagram of a burst, the first of them at once.
    pub const fn follow_tail(&mut self, now: Instant) {
        (self.due, self.left) = (Some(now), REPEATS);
    }

    /// Notes that the ping which was due is sent.
    pub fn on_sent(&mut self, now: Instant, rtt: Duration) {
        let wait = (rtt * 3 / 2).max(WAIT_MIN) * (1 + REPEATS - self.left);
        self.due = (self.left > 0).then(|| now + wait);
        self.left = self.left.saturating_sub(1);
    }
}

const REPEATS: u32 = 3;
const WAIT_MIN: Duration = Duration::from_micros(100);
