//! YCSB's random number distributions with its exact formulas, from a seeded generator.
//!
//! Sources: Gray et al., "Quickly generating billion-record synthetic databases" (SIGMOD'94) for
//! Zipf, and YCSB's `generator` package for the rest. `Scrambled` is what YCSB calls zipfian: Zipf
//! over 10^10 items, hashed onto N + 1 items, which is much flatter than θ = 0.99 over N items.
//! `ZipfianTrue` is the true distribution. Invariant: a drawn key number is never above the last
//! acknowledged insert.

#[cfg(test)]
mod tests;

use super::keys::fnv_hash;
use distkv_core::rng::Rng;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// YCSB's approximate Zipf distribution over the ranks `0..items`, with θ = 0.99.
#[derive(Clone, Debug)]
pub struct Zipfian {
    items: u64,
    /// η is computed for this number even after growth, because YCSB never updates it.
    items_at_first: u64,
    zeta: f64,
    eta: f64,
}

impl Zipfian {
    /// Creates a distribution over the ranks `0..items`, computing ζ(items) in linear time.
    pub fn new(items: u64) -> Self {
        assert!(items > 0, "a Zipf distribution needs at least one item");
        Self::with_zeta(items, zeta(0, items, 0.0))
    }

    /// Creates a distribution over the ranks `0..items` from a precomputed ζ(items).
    pub fn with_zeta(items: u64, zeta: f64) -> Self {
        Self { items, items_at_first: items, zeta, eta: eta(items, zeta) }
    }

    /// Increases the number of items as YCSB does, by adding the missing terms of ζ and updating η
    /// from ζ alone.
    pub fn grow(&mut self, items: u64) {
        if items > self.items {
            self.zeta = zeta(self.items, items, self.zeta);
            self.eta = eta(self.items_at_first, self.zeta);
            self.items = items;
        }
    }

    /// Draws a rank.
    pub fn next(&self, rng: &mut Rng) -> u64 {
        let u = rng.unit();
        let uz = u * self.zeta;
        if uz < 1.0 {
            return 0;
        }
        if uz < 1.0 + HALF_POW_THETA {
            return 1.min(self.items - 1);
        }
        let rank = self.items as f64 * (self.eta * u - self.eta + 1.0).powf(ALPHA);
        floor(rank).min(self.items - 1)
    }
}

/// An exact Zipf distribution over the ranks `0..items`, with θ = 0.99.
///
/// It is sampled by rejection-inversion (Hörmann and Derflinger, 1996), which does not need ζ and
/// can therefore be created and grown in constant time. For comparison, Gray's approximation
/// assigns 69.6 % of the probability to the top tenth of 1,000 ranks, whereas the exact value is
/// 68.5 %.
#[derive(Clone, Debug)]
pub struct TrueZipfian {
    items: u64,
    integral_low: f64,
    integral_high: f64,
    shortcut: f64,
}

impl TrueZipfian {
    /// Creates a distribution over the ranks `0..items`.
    pub fn new(items: u64) -> Self {
        assert!(items > 0, "a Zipf distribution needs at least one item");
        Self {
            items,
            integral_low: integral(1.5) - 1.0,
            integral_high: integral(items as f64 + 0.5),
            shortcut: 2.0 - integral_inverse(integral(2.5) - 2_f64.powf(-THETA)),
        }
    }

    /// Increases the number of items.
    pub fn grow(&mut self, items: u64) {
        if items > self.items {
            self.items = items;
            self.integral_high = integral(items as f64 + 0.5);
        }
    }

    /// Draws a rank.
    pub fn next(&self, rng: &mut Rng) -> u64 {
        loop {
            let u = self.integral_high + rng.unit() * (self.integral_low - self.integral_high);
            let x = integral_inverse(u);
            let rank = floor(x + 0.5).clamp(1, self.items);
            let k = rank as f64;
            if k - x <= self.shortcut || u >= integral(k + 0.5) - k.powf(-THETA) {
                return rank - 1;
            }
        }
    }
}

/// The distribution of requests over existing records.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum KeyChooser {
    /// A uniform distribution over `count` record numbers, starting at `low`.
    Uniform { low: u64, count: u64 },
    /// YCSB's `zipfian` distribution, in which a hash scatters the popular records over `count`
    /// record numbers, starting at `low`.
    Scrambled {
        low: u64,
        /// Number of records, including expected inserts, plus one, as in YCSB.
        count: u64,
        /// A Zipf distribution over 10^10 items.
        zipf: Zipfian,
    },
    /// An exact Zipf distribution over the existing records, which grows with inserts. The lowest
    /// record number is the most frequent.
    ZipfianTrue { low: u64, zipf: TrueZipfian },
    /// A Zipf distribution over the existing records; the newest is the most frequent.
    Latest { zipf: Zipfian },
    /// A distribution that sends a given fraction of the requests to a hot set of records.
    Hotspot {
        low: u64,
        /// The size of the hot set, which consists of the lowest record numbers.
        hot_count: u64,
        cold_count: u64,
        /// The fraction of requests that go to the hot set, from 0 to 1.
        hot_share: f64,
    },
    /// Repeated passes over the records in ascending order.
    Sequential {
        low: u64,
        count: u64,
        /// The next record number, relative to `low`.
        next: u64,
    },
    /// Exponentially distributed distance from the newest record, at the rate
    /// γ = -ln(1 - percentile/100) / range.
    Exponential { gamma: f64 },
}

impl KeyChooser {
    /// Creates YCSB's `zipfian` distribution over `count` record numbers, starting at `low`.
    pub fn scrambled(low: u64, count: u64) -> Self {
        Self::Scrambled { low, count, zipf: Zipfian::with_zeta(SCRAMBLED_ITEMS, SCRAMBLED_ZETA) }
    }

    /// Creates a hotspot distribution over `count` record numbers, starting at `low`. The first
    /// `hot_fraction` of the records receive `hot_share` of the requests.
    pub fn hotspot(low: u64, count: u64, hot_fraction: f64, hot_share: f64) -> Self {
        let hot_count = floor(count as f64 * hot_fraction).min(count);
        // An empty set gets no requests; YCSB would divide by zero.
        let hot_share = match (hot_count, count - hot_count) {
            (0, _) => 0.0,
            (_, 0) => 1.0,
            (_, _) => hot_share,
        };
        Self::Hotspot { low, hot_count, cold_count: count - hot_count, hot_share }
    }

    /// Creates an exponential distribution in which `percentile` percent of the requests go to the
    /// newest `range` records.
    pub fn exponential(percentile: f64, range: f64) -> Self {
        Self::Exponential { gamma: -(1.0 - percentile / 100.0).ln() / range }
    }

    /// Draws a record number no greater than `last`, the last acknowledged insert.
    pub fn next(&mut self, last: u64, rng: &mut Rng) -> u64 {
        loop {
            // If the drawn record is not inserted yet, another one is drawn.
            if let Some(number) = self.draw(last, rng).filter(|number| *number <= last) {
                return number;
            }
        }
    }

    fn draw(&mut self, last: u64, rng: &mut Rng) -> Option<u64> {
        match self {
            Self::Uniform { low, count } => Some(*low + rng.below(*count)),
            Self::Scrambled { low, count, zipf } => {
                Some(*low + fnv_hash(zipf.next(rng)).unsigned_abs() % *count)
            }
            Self::ZipfianTrue { low, zipf } => {
                zipf.grow(last + 1 - *low);
                Some(*low + zipf.next(rng))
            }
            Self::Latest { zipf } => {
                zipf.grow(last.max(1));
                last.checked_sub(zipf.next(rng))
            }
            Self::Hotspot { low, hot_count, cold_count, hot_share } => {
                if rng.unit() < *hot_share {
                    Some(*low + rng.below(*hot_count))
                } else {
                    Some(*low + *hot_count + rng.below(*cold_count))
                }
            }
            Self::Sequential { low, count, next } => {
                let number = *low + *next;
                *next = (*next + 1) % *count;
                Some(number)
            }
            Self::Exponential { gamma } => last.checked_sub(exponential(*gamma, rng)),
        }
    }
}

/// A counter that assigns record numbers to inserts and tracks the number up to which all inserts
/// are acknowledged. Acknowledgements may arrive in any order.
#[derive(Clone, Debug)]
pub struct AcknowledgedCounter {
    start: u64,
    next: u64,
    /// The lowest number not acknowledged.
    floor: u64,
    /// Whether each number from `floor` on is acknowledged.
    window: VecDeque<bool>,
}

impl AcknowledgedCounter {
    /// Creates a counter that starts at `start`, which must be positive. All lower numbers count as
    /// acknowledged.
    pub fn new(start: u64) -> Self {
        assert!(start > 0, "an acknowledged counter starts above 0");
        Self { start, next: start, floor: start, window: VecDeque::new() }
    }

    /// Returns the next record number to insert. Memory usage grows with the number of inserts in
    /// flight, which the caller must limit.
    pub fn issue(&mut self) -> u64 {
        self.window.push_back(false);
        self.next += 1;
        self.next - 1
    }

    /// Returns the number of inserts issued so far.
    pub const fn issued(&self) -> u64 {
        self.next - self.start
    }

    /// Marks the insert of `number` as finished. As in YCSB, failed inserts are also acknowledged,
    /// so that they do not block later ones.
    pub fn acknowledge(&mut self, number: u64) {
        let index = number.checked_sub(self.floor).and_then(|at| usize::try_from(at).ok());
        let slot = index.and_then(|at| self.window.get_mut(at));
        let is_first = slot.is_some_and(|slot| !std::mem::replace(slot, true));
        assert!(is_first, "insert {number} is acknowledged twice, or was never given out");
        while self.window.front() == Some(&true) {
            self.window.pop_front();
            self.floor += 1;
        }
    }

    /// Returns the highest number up to which every insert is acknowledged.
    pub const fn last(&self) -> u64 {
        self.floor - 1
    }
}

/// A length distribution for published models of production workloads.
///
/// The shortest lengths have individual probabilities. The others follow a generalised Pareto
/// distribution, P(length > x) = (1 + shape·(x - location)/scale)^(-1/shape).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ParetoLengths {
    /// The probabilities of the lengths 0, 1, 2 and so on. The remaining probability belongs to the
    /// Pareto part.
    pub head: Vec<f64>,
    /// Lowest length of the Pareto part, in bytes.
    pub location: f64,
    /// Scale σ of the Pareto part, in bytes.
    pub scale: f64,
    /// Shape k of the Pareto part; 0 gives an exponential distribution.
    pub shape: f64,
}

impl ParetoLengths {
    /// Draws a length, without an upper limit.
    pub fn next(&self, rng: &mut Rng) -> u64 {
        let mut drawn = rng.unit();
        for (length, share) in self.head.iter().enumerate() {
            if drawn < *share {
                return length as u64;
            }
            drawn -= share;
        }
        // 1 - u is in (0, 1]: no power or logarithm of 0.
        let above = 1.0 - rng.unit();
        let tail = if self.shape == 0.0 {
            -above.ln()
        } else {
            (above.powf(-self.shape) - 1.0) / self.shape
        };
        floor(self.location + self.scale * tail)
    }
}

/// The distribution of lengths of fields or scans.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Length {
    /// A constant length.
    Constant(u64),
    /// A uniform distribution over `low..=high`.
    Uniform { low: u64, high: u64 },
    /// A Zipf distribution that starts at `low` and favours short lengths.
    Zipfian { low: u64, zipf: Zipfian },
    /// A histogram, sampled as in YCSB: the first bucket whose cumulative weight reaches a random
    /// number is selected. Bucket i yields `(i + 1) * block`, except that the last bucket yields
    /// the same length as the one before it.
    Histogram {
        /// The width of a bucket.
        block: u64,
        /// The cumulative weights. The last element is the total, which must be positive.
        sums: Vec<u64>,
    },
    /// A published Pareto model, clamped to `low..=high`.
    Pareto {
        lengths: ParetoLengths,
        /// The lower limit. Shorter lengths are raised to it.
        low: u64,
        /// The upper limit. Longer lengths are reduced to it.
        high: u64,
    },
}

impl Length {
    /// Creates a Zipf distribution over `low..=high`.
    pub fn zipfian(low: u64, high: u64) -> Self {
        Self::Zipfian { low, zipf: Zipfian::new(high - low + 1) }
    }

    /// Draws a length.
    pub fn next(&self, rng: &mut Rng) -> u64 {
        match self {
            Self::Constant(length) => *length,
            Self::Uniform { low, high } => rng.range(*low, *high),
            Self::Zipfian { low, zipf } => low + zipf.next(rng),
            Self::Pareto { lengths, low, high } => lengths.next(rng).clamp(*low, *high),
            Self::Histogram { block, sums } => {
                let total = sums.last().copied().unwrap_or(1);
                let drawn = rng.below(total);
                let last = sums.len().saturating_sub(1);
                let bucket = sums[..last].partition_point(|sum| *sum < drawn);
                (bucket + 1).min(last) as u64 * block
            }
        }
    }
}

/// An exponentially distributed number of rate `gamma`, rounded down.
pub fn exponential(gamma: f64, rng: &mut Rng) -> u64 {
    // 1 - u is in (0, 1]: no logarithm of 0.
    floor(-(1.0 - rng.unit()).ln() / gamma)
}

/// The integral of x^-θ from 1 to `x`.
fn integral(x: f64) -> f64 {
    ((1.0 - THETA) * x.ln()).exp_m1() * ALPHA
}

fn integral_inverse(area: f64) -> f64 {
    (((1.0 - THETA) * area).max(-1.0).ln_1p() * ALPHA).exp()
}

/// ζ(to), from ζ(from) and the terms between.
fn zeta(from: u64, to: u64, known: f64) -> f64 {
    (from..to).fold(known, |sum, index| sum + 1.0 / (index as f64 + 1.0).powf(THETA))
}

fn eta(items: u64, zeta: f64) -> f64 {
    let zeta_2 = 1.0 + HALF_POW_THETA;
    (1.0 - (2.0 / items as f64).powf(1.0 - THETA)) / (1.0 - zeta_2 / zeta)
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "float casts saturate, and negative or NaN becomes 0, which is in range here"
)]
const fn floor(number: f64) -> u64 {
    number as u64
}

const THETA: f64 = 0.99;
const ALPHA: f64 = 1.0 / (1.0 - THETA);
/// 0.5^θ.
const HALF_POW_THETA: f64 = 0.503_477_775_028_359_4;
const SCRAMBLED_ITEMS: u64 = 10_000_000_001;
/// ζ(10^10), as YCSB states it.
const SCRAMBLED_ZETA: f64 = 26.469_028_201_783_02;
