//! The admission window: the bytes that a leader, an entry node or a client may have in flight
//! (rule 31).
//!
//! The window is the measured delivery rate times a target latency, which is the latency without
//! queues plus a fixed queueing time, or half as much again on a long path. By Little's law, admitted
//! work then takes about that latency on any link. While operations meet the target, the window does
//! not shrink, because their rate then shows only the offered load. An unused window decays, because
//! the link may have become slower.
//!
//! Invariant: work is admitted only while the bytes in flight are below the window, or while fewer
//! operations are in flight than keep a pipeline busy. So a value of any size passes. The settings
//! remain upper limits, which [`super::InFlightLimit`] enforces beside this.
//!
//! Source: the window update of FAST TCP (Wei et al., 2006), with the rounds of BBR.

use crate::time::{Duration, Instant};

/// The window of one sender, and the work that it has admitted.
#[derive(Clone, Debug)]
pub(crate) struct AdmissionWindow {
    bytes: usize,
    /// The window before any measurement.
    initial_bytes: usize,
    queueing_time: Duration,
    target_max: Duration,
    /// The latency without queues as far as it is known, and the present round trip of the path.
    shortest: Option<Duration>,
    round_trip: Duration,
    round: Round,
    admitted_bytes: usize,
    admitted_count: usize,
}

/// An operation's share of a window. It must be returned to that window.
#[derive(Debug)]
#[must_use]
pub(crate) struct Permit {
    bytes: usize,
    admitted_at: Instant,
    round: u64,
    /// The operations in flight at its admission, itself included. Short ones count as one together.
    depth: usize,
    /// The bytes that were in flight before it.
    ahead_bytes: usize,
}

/// One measurement of the delivery rate. It lasts until all work that was in flight at its start has
/// ended, or for the target latency if that is shorter.
#[derive(Clone, Copy, Debug, Default)]
struct Round {
    number: u64,
    began: Instant,
    /// The operations of earlier rounds that are still in flight.
    earlier_count: usize,
    /// The operations that have completed, weighted by their permits and by their real lengths.
    by_permit: Latencies,
    by_length: Latencies,
}

/// The sum of some weights, and that of each weight times a latency in nanoseconds.
#[derive(Clone, Copy, Debug, Default)]
struct Latencies {
    weight: u128,
    weighted_sum: u128,
}

impl Permit {
    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) const fn admitted_at(&self) -> Instant {
        self.admitted_at
    }

    /// The time since the operation was admitted.
    pub(crate) const fn age(&self, now: Instant) -> Duration {
        now.since(self.admitted_at)
    }
}

impl Latencies {
    const fn add(&mut self, weight: usize, latency: Duration) {
        self.weight += weight as u128;
        self.weighted_sum += weight as u128 * latency.as_nanos();
    }

    fn mean_nanos(self) -> u128 {
        self.weighted_sum / self.weight.max(1)
    }
}

impl AdmissionWindow {
    /// A window that lets admitted work queue for `queueing_time`.
    pub(crate) fn new(queueing_time: Duration) -> Self {
        let millis = usize::try_from(queueing_time.as_millis()).unwrap_or(usize::MAX);
        let bytes = millis.saturating_mul(INITIAL_BYTES_PER_MS).max(LEAST_BYTES);
        Self {
            bytes,
            initial_bytes: bytes,
            queueing_time,
            target_max: Duration::MAX,
            shortest: None,
            round_trip: Duration::ZERO,
            round: Round::default(),
            admitted_bytes: 0,
            admitted_count: 0,
        }
    }

    /// The same window, but with `bytes` until the first measurement.
    pub(crate) const fn starting_at(self, bytes: usize) -> Self {
        Self { bytes, initial_bytes: bytes, ..self }
    }

    /// The same window for a sender that may mistake the queue of others for a long path.
    pub(crate) const fn with_target_max(self, target_max: Duration) -> Self {
        Self { target_max, ..self }
    }

    /// The bytes that are delivered in `span`, at the rate that the window assumes.
    pub(crate) fn bytes_in(&self, span: Duration) -> usize {
        let bytes = self.bytes as u128 * span.as_nanos() / self.target().as_nanos().max(1);
        usize::try_from(bytes).unwrap_or(usize::MAX)
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) const fn admitted_bytes(&self) -> usize {
        self.admitted_bytes
    }

    pub(crate) const fn admitted_count(&self) -> usize {
        self.admitted_count
    }

    /// True if another operation may begin. `pipeline_depth` operations always may.
    pub(crate) const fn is_open(&self, pipeline_depth: usize) -> bool {
        self.admitted_bytes < self.bytes || self.admitted_count < pipeline_depth
    }

    /// Counts an operation on `bytes` as in flight.
    pub(crate) fn admit(&mut self, now: Instant, bytes: usize) -> Permit {
        if self.admitted_count == 0 {
            let halvings = now.since(self.round.began).as_secs() / HALF_LIFE_SECONDS;
            let decayed = self.bytes.unbounded_shr(u32::try_from(halvings).unwrap_or(u32::MAX));
            self.bytes = decayed.max(self.initial_bytes).min(self.bytes);
            // Idle time says nothing about the delivery rate.
            self.begin_round(now);
        }
        self.admitted_bytes += bytes;
        self.admitted_count += 1;
        let depth = self.admitted_count.min(self.admitted_bytes.div_ceil(LEAST_BYTES));
        let ahead_bytes = self.admitted_bytes - bytes;
        Permit { bytes, admitted_at: now, round: self.round.number, depth, ahead_bytes }
    }

    /// The latency of an operation that ends `now`, reduced as far as the window has shrunk since its
    /// admission.
    pub(crate) fn latency_now(&self, now: Instant, permit: &Permit) -> Duration {
        if permit.ahead_bytes <= self.bytes {
            return permit.age(now);
        }
        let share = (self.bytes + permit.bytes) as f64 / (permit.ahead_bytes + permit.bytes) as f64;
        permit.age(now).mul_f64(share)
    }

    /// Ends an operation that says nothing about the path.
    pub(crate) const fn release(&mut self, permit: Permit) {
        self.admitted_bytes -= permit.bytes;
        self.admitted_count -= 1;
        if permit.round != self.round.number {
            self.round.earlier_count -= 1;
        }
    }

    /// Ends an operation that has missed its deadline. The window shrinks to half of what was in flight
    /// at its admission, so that operations which expire together do not each halve it again.
    pub(crate) fn expire(&mut self, permit: Permit) {
        self.bytes = self.bytes.min((permit.ahead_bytes + permit.bytes) / 2).max(LEAST_BYTES);
        self.release(permit);
    }

    /// Ends an operation whose bytes have been delivered.
    pub(crate) fn complete(&mut self, now: Instant, permit: Permit) {
        let length = permit.bytes;
        self.complete_with_length(now, permit, length);
    }

    /// The same for an operation whose `length` was unknown at its admission.
    pub(crate) fn complete_with_length(&mut self, now: Instant, permit: Permit, length: usize) {
        let (latency, in_flight_bytes) = (permit.age(now), self.admitted_bytes);
        self.shortest = Some(self.shortest.map_or(latency, |shortest| shortest.min(latency)));
        if latency > self.target() {
            // So little work explains only its share of the latency. The rest is a slower disk or a
            // longer path, which a smaller window would not shorten.
            let unqueued = match permit.depth {
                0 | 1 => latency,
                2 => latency / 2,
                _ => Duration::ZERO,
            };
            self.shortest = self.shortest.max(Some(unqueued));
        }
        self.round.by_permit.add(permit.bytes, latency);
        self.round.by_length.add(length.max(1), latency);
        self.release(permit);
        if self.round.earlier_count == 0 || now.since(self.round.began) >= self.target() {
            self.adjust(now, in_flight_bytes);
            self.begin_round(now);
        }
    }

    pub(crate) const fn set_queueing_time(&mut self, queueing_time: Duration) {
        self.queueing_time = queueing_time;
    }

    /// Follows a path that has become longer than the shortest latency so far.
    pub(crate) const fn set_round_trip(&mut self, round_trip: Duration) {
        self.round_trip = round_trip;
    }

    fn target(&self) -> Duration {
        let base = self.shortest.unwrap_or_default().max(self.round_trip);
        (base + self.queueing_time.max(base / 2)).min(self.target_max)
    }

    fn begin_round(&mut self, now: Instant) {
        let (number, earlier_count) = (self.round.number + 1, self.admitted_count);
        self.round = Round { number, began: now, earlier_count, ..Round::default() };
    }

    fn adjust(&mut self, now: Instant, in_flight_bytes: usize) {
        let Round { began, earlier_count, by_permit, by_length, .. } = self.round;
        let (target, latency) = (self.target().as_nanos(), by_length.mean_nanos());
        // Short answers overtake long ones, and must not hide the queue in which those wait. If the
        // permits have the real lengths, the two means are equal.
        let allowed =
            by_permit.weighted_sum.max(by_permit.weight).saturating_mul(target) / latency.max(1);
        let product = allowed / now.since(began).as_nanos().max(1);
        let wanted = product.min(by_permit.weight * GROWTH_MAX);
        let wanted = usize::try_from(wanted).unwrap_or(usize::MAX);
        if latency > target {
            // A single stall, such as a slow sync, halves the work in flight at most.
            self.bytes = wanted.max(in_flight_bytes / 2).min(self.bytes).max(LEAST_BYTES);
        } else if earlier_count == 0 {
            self.bytes = wanted.max(self.bytes);
        }
    }

    /// Panics unless `permits` are exactly those that are out.
    pub(crate) fn check_invariants<'a>(&self, permits: impl Iterator<Item = &'a Permit>) {
        let sum = |(count, bytes), permit: &Permit| (count + 1, bytes + permit.bytes);
        let counted = (self.admitted_count, self.admitted_bytes);
        assert_eq!(permits.fold((0, 0), sum), counted, "operations and bytes in the window");
    }
}

/// The delivery rate that is assumed before the first measurement: 8 Mbit/s.
const INITIAL_BYTES_PER_MS: usize = 1000;
/// Below this, a window would only hold back short values, whose latency is not that of their bytes.
const LEAST_BYTES: usize = 16 << 10;
/// An idle window halves in this time, down to its initial size.
const HALF_LIFE_SECONDS: u64 = 2;
/// The window is at most so many times the bytes of a round, since a short burst overstates a rate.
const GROWTH_MAX: u128 = 8;

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::VecDeque;

    const QUEUEING_TIME: Duration = Duration::from_millis(400);

    /// A sender with unlimited work, in front of a link that serves one value after another.
    struct Path {
        window: AdmissionWindow,
        now: Instant,
        link_free_at: Instant,
        hidden_delay: Duration,
        in_flight: VecDeque<(Instant, Permit)>,
    }

    impl Path {
        fn new() -> Self {
            let (window, now) = (AdmissionWindow::new(QUEUEING_TIME), Instant::ZERO);
            let (hidden_delay, in_flight) = (Duration::ZERO, VecDeque::new());
            Self { window, now, link_free_at: now, hidden_delay, in_flight }
        }

        /// Runs for 40 seconds. Returns the utilisation and the longest latency of the last 20.
        fn run(&mut self, mbit: f64, round_trip_ms: u64, bytes: usize) -> (f64, Duration) {
            let service = Duration::from_secs_f64(bytes as f64 * 8e-6 / mbit);
            let round_trip = Duration::from_millis(round_trip_ms);
            self.window.set_round_trip(round_trip);
            let [from, end] = [20, 40].map(|seconds| self.now + Duration::from_secs(seconds));
            let (mut busy, mut longest) = (Duration::ZERO, Duration::ZERO);
            while self.now < end {
                while self.window.is_open(2) {
                    self.link_free_at = self.link_free_at.max(self.now) + service;
                    let permit = self.window.admit(self.now, bytes);
                    self.in_flight
                        .push_back((self.link_free_at + round_trip + self.hidden_delay, permit));
                }
                let (ends_at, permit) = self.in_flight.pop_front().unwrap();
                self.now = self.now.max(ends_at);
                if self.now > from {
                    (busy, longest) = (busy + service, longest.max(permit.age(self.now)));
                }
                self.window.complete(self.now, permit);
            }
            self.window.check_invariants(self.in_flight.iter().map(|(_, permit)| permit));
            (busy.div_duration_f64(self.now.since(from)), longest)
        }
    }

    #[test]
    fn any_link_is_kept_busy_at_about_the_target_latency() {
        for mbit in [1.0, 10.0, 1000.0] {
            for round_trip_ms in [0, 20, 200] {
                for bytes in [8000, 64_000, 1_000_000] {
                    let (utilisation, longest) = Path::new().run(mbit, round_trip_ms, bytes);
                    let service = Duration::from_secs_f64(bytes as f64 * 8e-6 / mbit);
                    let base = service + Duration::from_millis(round_trip_ms);
                    let most = (base + QUEUEING_TIME.max(base / 2)).mul_f64(1.1) + service;
                    let case = format!("{mbit} Mbit/s, {round_trip_ms} ms, {bytes} B");
                    assert!(utilisation > 0.97, "{case}: {utilisation}");
                    assert!(longest <= most, "{case}: {longest:?}");
                }
            }
        }
    }

    #[test]
    fn an_idle_window_decays_to_its_initial_size() {
        let mut path = Path::new();
        path.run(100.0, 1, 64_000);
        path.in_flight.drain(..).for_each(|(_, permit)| path.window.release(permit));
        let after = |seconds| {
            let mut window = path.window.clone();
            let permit = window.admit(path.window.round.began + Duration::from_secs(seconds), 1);
            window.release(permit);
            window.bytes
        };
        assert!(after(1) > 4_000_000);
        assert_eq!([after(4), after(1000)], [after(1) / 4, 400_000]);
    }

    #[test]
    fn the_window_follows_a_link_that_becomes_slower_longer_or_faster() {
        let mut path = Path::new();
        for (mbit, round_trip_ms) in [(100.0, 1), (10.0, 1), (10.0, 600), (1000.0, 600)] {
            let (utilisation, longest) = path.run(mbit, round_trip_ms, 64_000);
            let most = Duration::from_millis(round_trip_ms + 550);
            assert!(utilisation > 0.97 && longest < most, "{mbit}: {utilisation}, {longest:?}");
        }
    }

    #[test]
    fn the_window_recovers_when_the_latency_rises_without_a_queue() {
        for bytes in [1000, 64_000] {
            let mut path = Path::new();
            path.run(100.0, 1, bytes);
            // Such as a slow disk, which the round trip does not show.
            path.hidden_delay = Duration::from_millis(600);
            path.run(100.0, 1, bytes);
            let (utilisation, _) = path.run(100.0, 1, bytes);
            assert!(utilisation > 0.97, "{bytes} B: {utilisation}");
        }
    }

    #[test]
    fn a_window_does_not_add_to_a_queue_that_is_too_long_already() {
        let window =
            AdmissionWindow::new(QUEUEING_TIME).with_target_max(Duration::from_millis(1500));
        let mut path = Path { window, hidden_delay: Duration::from_secs(2), ..Path::new() };
        path.run(20.0, 1, 64_000);
        assert_eq!(path.window.admitted_count(), 1);
    }

    #[test]
    fn a_light_load_does_not_shrink_the_window_and_a_missed_deadline_does() {
        let mut window = AdmissionWindow::new(QUEUEING_TIME);
        let at = |millis| Instant::ZERO + Duration::from_millis(millis);
        for second in 0..10 {
            let permit = window.admit(at(second * 1000), 1000);
            window.complete(at(second * 1000 + 1), permit);
        }
        assert_eq!(window.bytes, 400_000);
        let permit = window.admit(at(10_000), 300_000);
        window.expire(permit);
        assert_eq!((window.bytes, window.admitted_count()), (150_000, 0));
    }
}
