//! An estimate of the rate at which a peer receives data.
//!
//! Each acknowledged packet gives a sample: the bytes acknowledged from the last acknowledgement
//! before the packet was sent until its own, divided by the length of this time. If sending these
//! bytes took longer, that time is the divisor, so that acknowledgements which arrive together do
//! not raise the rate. If little is sent, samples are far below what the path could carry, so the
//! estimate is the highest one of the last seconds. A burst that has queued shows what the path
//! carries, so a few such bursts replace an older estimate sooner.
//!
//! Source: the delivery rate of BBR (draft-cheng-iccrg-delivery-rate-estimation), without its marks
//! for application-limited samples, which a maximum does not need.

use crate::time::{Duration, Instant};

/// What a packet stores when it is sent.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Mark {
    delivered_bytes: u64,
    delivered_at: Instant,
    first_sent_at: Instant,
}

/// The estimate for one peer.
#[derive(Clone, Debug, Default)]
pub(super) struct DeliveryRate {
    delivered_bytes: u64,
    delivered_at: Instant,
    first_sent_at: Instant,
    /// Highest rate in bytes per second since `span_began`, and in the span before.
    highest: u64,
    highest_before: u64,
    span_began: Instant,
    /// The value of `delivered_bytes` when the path was last idle.
    delivered_when_idle: u64,
    least_round_trip: Option<Duration>,
    /// True if a packet has taken twice the least round trip since the path was last idle.
    has_queued: bool,
    /// The number of long bursts that have queued and ended since `span_began`.
    burst_count: u32,
}

impl DeliveryRate {
    /// Records that a packet is sent. `is_idle`: no other packet is in flight.
    pub fn on_sent(&mut self, now: Instant, is_idle: bool) -> Mark {
        if is_idle {
            (self.delivered_at, self.first_sent_at) = (now, now);
            let burst_bytes = self.delivered_bytes - self.delivered_when_idle;
            self.burst_count += u32::from(self.has_queued && burst_bytes >= LONG_BURST_BYTES);
            self.has_queued = false;
            self.delivered_when_idle = self.delivered_bytes;
        }
        Mark {
            delivered_bytes: self.delivered_bytes,
            delivered_at: self.delivered_at,
            first_sent_at: self.first_sent_at,
        }
    }

    /// Records that a packet of `bytes`, sent at `sent_at`, has arrived.
    pub fn on_acked(&mut self, now: Instant, bytes: usize, sent_at: Instant, mark: Mark) {
        self.delivered_bytes += bytes as u64;
        self.delivered_at = now;
        self.first_sent_at = self.first_sent_at.max(sent_at);
        let round_trip = now.since(sent_at);
        let least = self.least_round_trip.map_or(round_trip, |least| least.min(round_trip));
        self.least_round_trip = Some(least);
        self.has_queued |= round_trip > least * 2;
        let took = now.since(mark.delivered_at).max(sent_at.since(mark.first_sent_at));
        // This runs for every packet, so it uses 64 bits. Above 18 GB the rate comes out too low.
        let nanos = u64::try_from(took.as_nanos()).unwrap_or(u64::MAX).max(1);
        let delivered = self.delivered_bytes - mark.delivered_bytes;
        let rate = delivered.saturating_mul(1_000_000_000) / nanos;
        let age = now.since(self.span_began);
        if age >= SPAN || self.burst_count >= SPAN_BURSTS {
            // A span that ended long ago does not count.
            let before = if age < SPAN * 2 { self.highest } else { 0 };
            (self.highest_before, self.highest, self.span_began) = (before, 0, now);
            self.burst_count = 0;
        }
        self.highest = self.highest.max(rate);
    }

    /// The highest recent rate; `None` if nothing has arrived.
    pub fn bytes_per_s(&self, now: Instant) -> Option<u64> {
        let is_lately = now.since(self.span_began) < SPAN * 2;
        Some(self.highest.max(self.highest_before)).filter(|rate| is_lately && *rate > 0)
    }
}

/// A maximum counts for one to two spans.
const SPAN: Duration = Duration::from_secs(5);
/// A span also ends after so many long bursts that have queued.
const SPAN_BURSTS: u32 = 2;
const LONG_BURST_BYTES: u64 = 4000;

#[cfg(test)]
mod tests {
    use super::*;

    fn at(micros: u64) -> Instant {
        Instant::ZERO + Duration::from_micros(micros)
    }

    /// Sends ten packets of 1000 bytes, `apart` microseconds after one another. Each is
    /// acknowledged `round_trip` later.
    fn burst(delivery: &mut DeliveryRate, from: u64, apart: u64, round_trip: u64) {
        let sent: Vec<u64> = (0..10).map(|step| from + step * apart).collect();
        let marks: Vec<Mark> =
            sent.iter().map(|sent| delivery.on_sent(at(*sent), *sent == from)).collect();
        for (sent, mark) in sent.iter().zip(marks) {
            delivery.on_acked(at(sent + round_trip), 1000, at(*sent), mark);
        }
    }

    #[test]
    fn a_burst_gives_its_bytes_over_its_time() {
        let mut delivery = DeliveryRate::default();
        assert_eq!(delivery.bytes_per_s(at(0)), None);
        burst(&mut delivery, 1000, 100, 10_000);
        // 10,000 bytes in 10.9 ms.
        assert_eq!(delivery.bytes_per_s(at(11_900)), Some(917_431));
    }

    #[test]
    fn acknowledgements_that_come_together_make_no_path_fast() {
        // One packet is sent per millisecond. The first is acknowledged just before the last is
        // sent, and all others just after it.
        let mut delivery = DeliveryRate::default();
        let mut packets: Vec<(u64, Mark)> = Vec::new();
        for step in 0..10 {
            packets.push((step * 1000, delivery.on_sent(at(step * 1000), step == 0)));
        }
        let (sent, mark) = packets.remove(0);
        delivery.on_acked(at(9_990), 1000, at(sent), mark);
        packets.push((10_000, delivery.on_sent(at(10_000), false)));
        for (sent, mark) in packets {
            delivery.on_acked(at(10_010), 1000, at(sent), mark);
        }
        let rate = delivery.bytes_per_s(at(10_010)).unwrap();
        assert!((900_000..=1_000_000).contains(&rate), "{rate} over a path of 1,000,000");
    }

    #[test]
    fn a_few_long_bursts_show_that_the_path_has_become_slower() {
        let mut delivery = DeliveryRate::default();
        burst(&mut delivery, 0, 1, 1000);
        let fast = delivery.bytes_per_s(at(1010)).unwrap();
        for step in 1..=5 {
            burst(&mut delivery, step * 200_000, 1, 100_000);
            let rate = delivery.bytes_per_s(at(step * 200_000 + 100_010)).unwrap();
            assert_eq!(rate == fast, step < 5, "after {step} bursts: {rate}");
        }
    }

    #[test]
    fn bursts_that_fit_a_long_path_do_not_lower_its_estimate() {
        let mut delivery = DeliveryRate::default();
        burst(&mut delivery, 0, 1, 50_000);
        let first = delivery.bytes_per_s(at(50_010));
        for step in 1..=8 {
            burst(&mut delivery, step * 200_000, 1000, 50_000);
        }
        assert_eq!(delivery.bytes_per_s(at(1_700_000)), first);
    }

    #[test]
    fn the_highest_counts_until_it_is_old() {
        let mut delivery = DeliveryRate::default();
        burst(&mut delivery, 0, 1, 1000);
        let fast = delivery.bytes_per_s(at(1010)).unwrap();
        for step in 1..=40 {
            let sent_at = at(step * 250_000);
            let mark = delivery.on_sent(sent_at, true);
            delivery.on_acked(at(step * 250_000 + 100_000), 1000, sent_at, mark);
            let rate = delivery.bytes_per_s(at(step * 250_000 + 100_010)).unwrap();
            assert_eq!(rate == fast, step < 40, "after {step} quarters of a second: {rate}");
        }
        // The highest rate also expires when nothing more is sent.
        let last = 40 * 250_000;
        assert!(delivery.bytes_per_s(at(last + 9_900_000)).is_some());
        assert_eq!(delivery.bytes_per_s(at(last + 10_200_000)), None);
        // Later samples do not depend on earlier ones.
        burst(&mut delivery, last * 9, 1, 1000);
        burst(&mut delivery, last * 99, 1, 100_000);
        assert!(delivery.bytes_per_s(at(last * 99 + 100_010)).is_some_and(|rate| rate < fast / 50));
    }
}
