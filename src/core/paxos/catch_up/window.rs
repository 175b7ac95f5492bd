//! The number of values that catching up or a repair asks for at once.
//!
//! It is the number that came in the last period, which is longer than a round trip. So it doubles with
//! each round trip until the link is full, and from then on every request is answered within a period.

use crate::time::{Duration, Instant};

#[derive(Clone, Copy, Debug, Default)]
pub(in crate::paxos) struct FetchWindow {
    began_at: Instant,
    /// The values that have come in this period, and in the one before.
    count: usize,
    earlier_count: usize,
}

impl FetchWindow {
    pub(super) fn values(&self) -> usize {
        VALUES_BESIDE + self.count.max(self.earlier_count)
    }

    /// Begins a new period if this one has ended.
    pub(super) fn advance(&mut self, now: Instant, period: Duration) {
        let lasted = now.since(self.began_at);
        if lasted >= period {
            let earlier_count = if lasted < period * 2 { self.count } else { 0 };
            *self = Self { began_at: now, count: 0, earlier_count };
        }
    }

    /// Notes that a value has come.
    pub(super) fn note_value(&mut self, now: Instant, period: Duration) {
        self.advance(now, period);
        self.count += 1;
    }
}

/// With fewer, a path would be without an answer while the next request is on its way.
const VALUES_BESIDE: usize = 6;
