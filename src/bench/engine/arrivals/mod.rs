//! The times at which operations are due under an offered load, and at which late ones may start.
//!
//! A schedule does not depend on delays: arrivals are neither skipped nor moved. The integral of
//! the rate over time is the expected number of arrivals. The next operation is due when this
//! integral has grown by 1 (fixed arrivals) or by an exponential random number (Poisson arrivals),
//! which is exact for every course of the rate. Source: Lewis and Shedler, "Simulation of
//! nonhomogeneous Poisson processes" (1979), time-scale transformation.

#[cfg(test)]
mod tests;

use crate::workload::choices::Arrivals;
use crate::workload::offered::OfferedLoad;
use distkv_core::rng::Rng;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The due times of operations.
pub(super) struct Schedule {
    origin: Instant,
    curve: RateCurve,
    arrivals: Arrivals,
    /// The integral of the rate at which the next operation is due.
    area: f64,
    next: Option<Instant>,
    rng: Rng,
}

enum RateCurve {
    Spans { spans: Vec<Span>, at: usize },
    Times { due_seconds: Arc<[f64]>, at: usize },
}

/// A time span in which the rate is linear.
struct Span {
    start_seconds: f64,
    /// Infinite for the last span of a load without an end.
    seconds: f64,
    from: f64,
    to: f64,
    /// The integral of the rate from the start of the load to the start of this span.
    area_before: f64,
    /// The integral over this span.
    area: f64,
}

impl Schedule {
    /// The schedule of `load` from `origin` on. A ramp takes the whole `window`.
    pub fn new(
        origin: Instant,
        load: &OfferedLoad,
        window: Option<Duration>,
        arrivals: Arrivals,
        mut rng: Rng,
    ) -> Self {
        let curve = match load {
            OfferedLoad::Constant(rate) => spans_of(&[(*rate, *rate, f64::INFINITY)]),
            OfferedLoad::Ramp { from, to } => {
                let seconds = window.map_or(0.0, |window| window.as_secs_f64());
                spans_of(&[(*from, *to, seconds), (*to, *to, f64::INFINITY)])
            }
            OfferedLoad::Steps(steps) => {
                let steps = steps.iter().map(|step| (step.rate, step.rate, step.seconds));
                spans_of(&steps.collect::<Vec<_>>())
            }
            OfferedLoad::Trace { due_seconds, .. } => {
                RateCurve::Times { due_seconds: Arc::clone(due_seconds), at: 0 }
            }
        };
        let area = match arrivals {
            Arrivals::Fixed => 0.0,
            Arrivals::Poisson => exponential(&mut rng),
        };
        let mut schedule = Self { origin, curve, arrivals, area, next: None, rng };
        schedule.next = schedule.due();
        schedule
    }

    /// The due time of the next operation, or `None` after the end of the load.
    pub const fn next_due(&self) -> Option<Instant> {
        self.next
    }

    /// Notes that the next operation has started.
    pub fn advance(&mut self) {
        match &mut self.curve {
            RateCurve::Times { at, .. } => *at += 1,
            RateCurve::Spans { .. } => {
                self.area += match self.arrivals {
                    Arrivals::Fixed => 1.0,
                    Arrivals::Poisson => exponential(&mut self.rng),
                };
            }
        }
        self.next = self.due();
    }

    /// Removes operations that are due before `until`, at most `limit`, and passes each due time
    /// with the number of operations to `each`. Returns what is left of `limit`. The cost is
    /// bounded for any rate: after the first hundred thousand, the integral of the rate gives the
    /// number of operations, which is the expected number for Poisson arrivals, and they are passed
    /// in a thousand steps.
    pub fn drain(
        &mut self,
        until: Instant,
        mut limit: u64,
        each: &mut dyn FnMut(Instant, u64),
    ) -> u64 {
        for _ in 0..WALKED_MAX {
            match self.next.filter(|due| *due < until && limit > 0) {
                Some(due) => each(due, 1),
                None => return limit,
            }
            limit -= 1;
            self.advance();
        }
        let count = self.count_before(until).min(limit);
        let step = count.div_ceil(DRAIN_STEPS).max(1);
        let mut left = count;
        while left > 0 {
            let count = step.min(left);
            let half = count / 2;
            self.skip(half);
            if let Some(due) = self.due() {
                each(due.min(until), count);
            }
            self.skip(count - half);
            left -= count;
        }
        self.next = self.due();
        limit - count
    }

    fn skip(&mut self, count: u64) {
        match &mut self.curve {
            RateCurve::Times { at, .. } => *at += usize::try_from(count).unwrap_or(usize::MAX),
            RateCurve::Spans { .. } => self.area += count as f64,
        }
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a number of arrivals, not below 0; saturates"
    )]
    fn count_before(&self, until: Instant) -> u64 {
        let seconds = until.saturating_duration_since(self.origin).as_secs_f64();
        match &self.curve {
            RateCurve::Times { due_seconds, at } => {
                due_seconds[*at..].partition_point(|due| *due < seconds) as u64
            }
            RateCurve::Spans { spans, .. } => {
                let span = spans.iter().rfind(|span| span.start_seconds <= seconds);
                let area = span.map_or(0.0, |span| span.area_at(seconds));
                (area - self.area).ceil().max(0.0) as u64
            }
        }
    }

    fn due(&mut self) -> Option<Instant> {
        let seconds = match &mut self.curve {
            RateCurve::Times { due_seconds, at } => due_seconds.get(*at).copied()?,
            RateCurve::Spans { spans, at } => {
                while spans.get(*at)?.ends_before(self.area) {
                    *at += 1;
                }
                spans.get(*at)?.seconds_at(self.area)
            }
        };
        Duration::try_from_secs_f64(seconds).ok().and_then(|span| self.origin.checked_add(span))
    }
}

impl Span {
    fn ends_before(&self, area: f64) -> bool {
        area >= self.area_before + self.area
    }

    /// The integral of the rate from the start of the load to a time that is not before this span.
    fn area_at(&self, seconds: f64) -> f64 {
        let inside = (seconds - self.start_seconds).min(self.seconds);
        self.area_before + inside * (self.from + 0.5 * self.slope() * inside)
    }

    fn slope(&self) -> f64 {
        if self.seconds.is_finite() { (self.to - self.from) / self.seconds } else { 0.0 }
    }

    /// The time at which the integral reaches `area`, within this span.
    fn seconds_at(&self, area: f64) -> f64 {
        let inside = area - self.area_before;
        if inside <= 0.0 {
            return self.start_seconds;
        }
        let slope = self.slope();
        if slope == 0.0 {
            return self.start_seconds + inside / self.from;
        }
        // The root of from·t + slope·t²/2 = inside, in a form without cancellation.
        let root = (self.from * self.from + 2.0 * slope * inside).max(0.0).sqrt();
        self.start_seconds + 2.0 * inside / (self.from + root)
    }
}

fn spans_of(shape: &[(f64, f64, f64)]) -> RateCurve {
    let (mut start_seconds, mut area_before) = (0.0, 0.0);
    let mut spans = Vec::with_capacity(shape.len());
    for (from, to, seconds) in shape {
        let area = match f64::midpoint(*from, *to) {
            mean if mean > 0.0 => mean * seconds,
            _ => 0.0,
        };
        let (from, to, seconds) = (*from, *to, *seconds);
        spans.push(Span { start_seconds, seconds, from, to, area_before, area });
        start_seconds += seconds;
        area_before += area;
    }
    RateCurve::Spans { spans, at: 0 }
}

fn exponential(rng: &mut Rng) -> f64 {
    // 1 - u is in (0, 1]: no logarithm of 0.
    -(1.0 - rng.unit()).ln()
}

/// Releases the backlog of a delayed generator at four times its rate, not at once: a burst would
/// count the generator's delay as the store's. Operations keep their due times.
#[derive(Debug, Default)]
pub(super) struct CatchUp {
    /// The beginning of the release, and the due time of its first operation.
    anchor: Option<(Instant, Instant)>,
}

impl CatchUp {
    /// The time at which an operation due at `due` may start, if a session has been free since
    /// `idle_from`. The operation may start at once if this time is not after `now`.
    pub fn release(&mut self, due: Instant, idle_from: Instant, now: Instant) -> Instant {
        // If no session is free, the store is slow, and an open system would have sent the
        // operation.
        let ready = due.max(idle_from);
        if let Some((since, first)) = self.anchor {
            let release = since + due.saturating_duration_since(first) / CATCH_UP_SPEED;
            if release > due && ready == due {
                if release + STALL > now {
                    return release;
                }
            } else {
                self.anchor = None;
            }
        }
        if now.saturating_duration_since(ready) > STALL && ready == due {
            self.anchor = Some((now, due));
            return now;
        }
        ready
    }
}

/// Number of arrivals that are removed one by one.
const WALKED_MAX: u32 = 100_000;
/// Number of due times that represent all further arrivals.
const DRAIN_STEPS: u64 = 1000;
/// The least delay that counts as a stall of the generator, and not as a late wake-up.
const STALL: Duration = Duration::from_millis(1);
/// With this factor, a generator that gets a third of a core still catches up.
const CATCH_UP_SPEED: u32 = 4;
