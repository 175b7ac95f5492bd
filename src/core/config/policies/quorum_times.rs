//! Estimates the time until some number of followers have acknowledged a value and all earlier ones.
//!
//! Estimates by node miss that time under loss, where each node is quick on average, but mostly one of
//! them holds up the log. Here it has two parts. The base is the shortest time ever, and no less than
//! the round trip. The rest, be it queues or repeats, grows with the bytes that the quorum still
//! owes.

use super::delay_model::{FADE, LONGEST_SECONDS};
use crate::time::{Duration, Instant};
use crate::types::Slot;
use std::collections::VecDeque;

/// The estimate for one size of quorum.
#[derive(Clone, Debug, Default)]
pub(super) struct QuorumTimes {
    /// The first slot that is not measured yet.
    pub next: Slot,
    base: Option<Duration>,
    /// Faded sums of the samples, of their bytes and of their seconds.
    weight: f64,
    bytes: f64,
    seconds: f64,
    /// The times of the latest answers, each with the bytes answered up to it.
    answers: VecDeque<(Instant, u64)>,
    /// The bytes that were answered when the last measured value was sent.
    answered_bytes: u64,
}

/// A value that the quorum has acknowledged.
#[derive(Clone, Copy, Debug)]
pub(super) struct Answered {
    pub slot: Slot,
    pub sent_at: Instant,
    /// The bytes that each node was sent before it, and with it.
    pub within: [u64; 2],
}

impl QuorumTimes {
    /// Measures the next value, or a later one if those before it are given up.
    pub fn add(&mut self, now: Instant, Answered { slot, sent_at, within }: Answered) {
        if std::mem::replace(&mut self.next, slot.next()) != slot {
            (self.answers, self.answered_bytes) = (VecDeque::new(), within[0]);
        }
        while let Some((_, bytes)) = self.answers.pop_front_if(|(at, _)| *at <= sent_at) {
            self.answered_bytes = bytes;
        }
        self.answers.push_back((now, within[1]));
        let (owed, took) = (within[1] - self.answered_bytes, now.since(sent_at));
        self.base = Some(self.base.map_or(took, |base| base.min(took)));
        if owed > 0 {
            self.weight = self.weight * FADE + 1.0;
            self.bytes = self.bytes * FADE + owed as f64;
            self.seconds = self.seconds * FADE + took.as_secs_f64();
        }
    }

    /// Follows a path that has become longer.
    pub fn raise_base(&mut self, round_trip: Duration) {
        self.base = self.base.map(|base| base.max(round_trip));
    }

    /// The expected time if the quorum owes so many bytes; zero without measurements.
    pub fn expected(&self, bytes: usize) -> Duration {
        let Some(base) = self.base.filter(|_| self.weight > 0.0) else { return Duration::ZERO };
        let rest = (self.seconds / self.weight - base.as_secs_f64()).max(0.0);
        let times = (bytes as f64 + FIXED_BYTES) / (self.bytes / self.weight + FIXED_BYTES);
        base + Duration::from_secs_f64((rest * times).min(LONGEST_SECONDS))
    }
}

/// The work that does not depend on the length counts as so many bytes. Without it, the noise of short
/// values would be taken for the time of their bytes.
const FIXED_BYTES: f64 = 16384.0;
