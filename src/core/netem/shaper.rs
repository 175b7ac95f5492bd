//! A rate with a drop-tail queue, which is stored as the time at which the queue will be empty.
//!
//! Except in the model `egress` it is a token bucket, as in tc-tbf(8): after a pause, the first
//! [`bucket_bytes`] pass at once. The bucket also makes up for timers that fire late.

use super::{CardRoom, Delivery, LinkModel};
use crate::time::{Duration, Instant};

#[derive(Clone, Debug)]
pub(super) struct Shaper {
    nanos_per_byte: f64,
    queue_bytes: u64,
    header_bytes: usize,
    bucket_bytes: f64,
    pub free_at: Instant,
}

/// The size of the token bucket at a rate: one Ethernet frame, or the bytes of 250 microseconds.
pub fn bucket_bytes(rate_mbit: f64) -> f64 {
    (rate_mbit / 8.0 * 250.0).max(1600.0)
}

impl Shaper {
    pub fn new(model: LinkModel, rate_mbit: f64, queue_bytes: u64, default_bytes: u64) -> Self {
        Self {
            nanos_per_byte: if rate_mbit > 0.0 { 8000.0 / rate_mbit } else { 0.0 },
            queue_bytes: if queue_bytes == 0 { default_bytes } else { queue_bytes },
            header_bytes: model.header_bytes(),
            bucket_bytes: if model == LinkModel::Egress { 0.0 } else { bucket_bytes(rate_mbit) },
            free_at: Instant::ZERO,
        }
    }

    pub fn is_limited(&self) -> bool {
        self.nanos_per_byte > 0.0
    }

    /// The room below a queue of [`AHEAD`], at a limited rate.
    #[expect(clippy::cast_possible_truncation, reason = "what a card sends in milliseconds")]
    pub fn room(&self, now: Instant) -> CardRoom {
        let most = self.time((self.queue_bytes as f64 - LONGEST_DATAGRAM_BYTES).max(AHEAD_BYTES));
        let ahead = self.time(AHEAD_BYTES).max(AHEAD).min(most);
        let waiting = self.free_at.since(now);
        let room = ahead.saturating_sub(waiting).as_nanos() as f64 / self.nanos_per_byte;
        // The sender resumes when half the queue is empty, so that not every datagram wakes it.
        CardRoom { bytes: room as usize, ready_at: now + waiting.saturating_sub(ahead / 2) }
    }

    /// The datagrams that may pass as one: they fit the bucket, and are a small part of the queue.
    #[expect(clippy::cast_possible_truncation, reason = "what a card sends in microseconds")]
    pub fn train_count(&self, segment_bytes: usize) -> usize {
        let bytes = self.bucket_bytes.min(self.queue_bytes as f64 / 16.0);
        bytes as usize / (segment_bytes + self.header_bytes)
    }

    /// When a delivery that arrives at `now` has passed; `None` if the queue is full.
    pub fn pass(&mut self, now: Instant, delivery: &Delivery) -> Option<Instant> {
        if !self.is_limited() {
            return Some(now);
        }
        let bytes =
            (delivery.bytes.len() + delivery.datagrams().len().max(1) * self.header_bytes) as f64;
        let owed_bytes = self.free_at.since(now).as_nanos() as f64 / self.nanos_per_byte;
        let queued_bytes = owed_bytes - self.bucket_bytes;
        if queued_bytes > 0.0 && queued_bytes + bytes > self.queue_bytes as f64 {
            return None;
        }
        self.free_at = self.free_at.max(now) + self.time(bytes);
        Some(now + self.free_at.since(now + self.time(self.bucket_bytes)))
    }

    fn time(&self, bytes: f64) -> Duration {
        Duration::from_secs_f64(bytes * self.nanos_per_byte / 1e9)
    }
}

/// A sender fills a card's queue this far ahead, so that the card stays busy while the node syncs.
const AHEAD: Duration = Duration::from_millis(20);
/// A sender may always fill the queue with this many bytes.
const AHEAD_BYTES: f64 = 8192.0;
/// Room that senders leave below the queue's bound, so that the longest datagram still fits.
const LONGEST_DATAGRAM_BYTES: f64 = 65_536.0;
