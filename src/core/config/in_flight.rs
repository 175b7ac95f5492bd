//! The bytes that may be in flight, which follow the bandwidth-delay product of a long path.
//!
//! The product is the rate at which writes end, times the shortest time that one has taken. The limit
//! is half as much again. So it grows while it holds the rate back, and stops growing when the links
//! do. On a local network it stays at its least value.
//!
//! Invariant: the limit is within its two bounds. Source: the congestion window of BBR.

use super::ClusterConfig;
use crate::time::{Duration, Instant};

/// The limit of one leader or client.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct InFlightLimit {
    least_bytes: usize,
    most_bytes: usize,
    bytes: usize,
    shortest: Duration,
    /// The start of the present measurement, and the bytes that have ended since.
    round: (Instant, usize),
}

impl InFlightLimit {
    /// The key of the upper bound in the `[transport]` table.
    pub const KEY: &str = "max_in_flight_bytes";
    /// Unless it is set, the upper bound is so many times `limits.in_flight_bytes`.
    const GROWTH_MAX: usize = 16;
    /// A path on which a write takes less is local.
    const LONG_PATH: Duration = Duration::from_millis(10);

    /// The upper bound in a cluster's file. A new leader must be able to receive that much.
    ///
    /// # Errors
    /// Describes an impossible value.
    pub fn bound_of(cluster: &ClusterConfig) -> Result<usize, String> {
        let (limits, key) = (&cluster.limits, Self::KEY);
        let most = limits.promise_bytes;
        let Some(value) = cluster.tables.get("transport").and_then(|table| table.get(key)) else {
            return Ok(limits.in_flight_bytes.saturating_mul(Self::GROWTH_MAX).min(most));
        };
        let bytes = value.as_integer().and_then(|bytes| usize::try_from(bytes).ok());
        bytes.filter(|bytes| (1..=most).contains(bytes)).ok_or_else(|| {
            format!("{key} = {value} must be from 1 to {most}, which is limits.promise_bytes")
        })
    }

    /// The limit of the values that a leader has proposed.
    pub(crate) fn of_leader(cluster: &ClusterConfig) -> Self {
        let usual = cluster.limits.in_flight_bytes;
        let most = Self::bound_of(cluster).unwrap_or(usual);
        Self::new(usual.min(most), most)
    }

    /// The limit of a client's large writes. They fit the leader's slots in flight and its queue.
    pub(crate) fn of_client(cluster: &ClusterConfig) -> Self {
        let least = cluster.limits.waiting_bytes.max(cluster.limits.in_flight_bytes);
        let most = Self::of_leader(cluster).most_bytes + cluster.limits.waiting_bytes / 2;
        Self::new(least, least.max(most))
    }

    pub(crate) const fn new(least_bytes: usize, most_bytes: usize) -> Self {
        let (shortest, round) = (Duration::MAX, (Instant::ZERO, 0));
        Self { least_bytes, most_bytes, bytes: least_bytes, shortest, round }
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) const fn most_bytes(&self) -> usize {
        self.most_bytes
    }

    /// The factor by which the limit has grown, rounded up.
    pub(crate) fn growth(&self) -> usize {
        self.bytes.div_ceil(self.least_bytes.max(1))
    }

    /// Follows a path that has become longer: no write takes less than this.
    pub(crate) fn note_round_trip(&mut self, round_trip: Duration) {
        self.shortest = self.shortest.max(round_trip);
    }

    /// Notes that a write of `bytes` has succeeded, which began at `began`.
    pub(crate) fn note_written(&mut self, now: Instant, began: Instant, bytes: usize) {
        // An empty entry may need fewer nodes than a value.
        if bytes == 0 {
            return;
        }
        self.shortest = self.shortest.min(now.since(began));
        if self.shortest < Self::LONG_PATH {
            self.bytes = self.least_bytes;
            return;
        }
        self.round.1 = self.round.1.saturating_add(bytes.max(SLOT_BYTES));
        let span = now.since(self.round.0);
        // Writes end in bursts, of which a shorter span might see two.
        if span / 2 >= self.shortest {
            let product = self.round.1 as u128 * self.shortest.as_nanos() / span.as_nanos();
            let wanted = usize::try_from(product * 3 / 2).unwrap_or(usize::MAX);
            self.bytes = wanted.max(self.bytes / 8 * 7).clamp(self.least_bytes, self.most_bytes);
            self.round = (now, 0);
        }
    }
}

/// By default, the limit has so many bytes for each slot. Short values count as much, so that their
/// slots grow too.
const SLOT_BYTES: usize = 8 << 10;

#[cfg(test)]
mod tests {
    use super::*;

    /// The limit in MB, between 8 and 128, after a while on a path that carries `product_mb` at once.
    fn settled(took_ms: u64, product_mb: usize) -> usize {
        let (mut limit, mut now) = (InFlightLimit::new(8_000_000, 128_000_000), Instant::ZERO);
        for _ in 0..40 {
            let count = (limit.bytes() / 100_000).min(product_mb * 10);
            let took = Duration::from_millis(took_ms);
            for _ in 0..count {
                now = now + took / u32::try_from(count).unwrap() + Duration::from_nanos(1);
                limit.note_written(now + took, now, 100_000);
            }
        }
        (limit.bytes() + 500_000) / 1_000_000
    }

    #[test]
    fn the_limit_follows_a_long_path_within_its_bounds() {
        assert_eq!([2, 40, 400].map(|product_mb| settled(86, product_mb)), [8, 60, 128]);
        assert_eq!(settled(5, 40), 8);
    }
}
