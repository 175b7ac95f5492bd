//! Measures the outage that follows each fault of a trial.
//!
//! An outage is a time in which clients wait and no operation succeeds. It lasts at least
//! [`OUTAGE_MIN`], and twice as long as any such time before the first fault, so that slow links and
//! large values do not count as outages.

use crate::model::quantity;
use distkv_bench::{Measurement, TargetCompletion};
use std::time::{Duration, Instant};

/// A shorter gap may be a stall of the machine.
const OUTAGE_MIN: Duration = Duration::from_millis(100);

/// The gaps in a store's service, as its clients see them.
#[derive(Debug, Default)]
pub(super) struct Outages {
    in_flight: usize,
    /// The start of the present gap; None if no client has waited since the last success.
    waiting_since: Option<Instant>,
    /// The longest gap before the first fault.
    usual_gap: Duration,
    /// The time of each fault so far, unless it was refused, and the longest outage after it.
    faults: Vec<(Option<Instant>, Duration)>,
}

impl Outages {
    /// Notes a new operation. The clock is read only if it begins a gap.
    pub(super) fn submitted(&mut self, now: impl FnOnce() -> Instant) {
        self.in_flight += 1;
        self.waiting_since.get_or_insert_with(now);
    }

    pub(super) fn completed(&mut self, completion: &TargetCompletion) {
        self.in_flight = self.in_flight.saturating_sub(1);
        if !completion.outcome.is_bad() {
            self.end_gap(completion.completed_at);
            self.waiting_since = (self.in_flight > 0).then_some(completion.completed_at);
        }
    }

    /// Notes a fault whose injection has kept the generator busy from `start` to `end`. That time
    /// counts only within an outage that had already begun.
    pub(super) fn injected(&mut self, start: Instant, end: Instant, is_done: bool) {
        if let Some(since) = self.waiting_since
            && (self.faults.is_empty() || start.saturating_duration_since(since) < self.threshold())
        {
            self.end_gap(start);
            self.waiting_since = Some(end);
        }
        self.faults.push((is_done.then_some(end), Duration::ZERO));
    }

    /// Records the outages of a phase that has ended at `now`, if it had faults.
    pub(super) fn finish(mut self, now: Instant, noted: &mut Measurement) {
        if self.faults.is_empty() {
            return;
        }
        let millis = |length: Duration| length.as_micros() as f64 / 1e3;
        if let Some(length) = self.end_gap(now) {
            noted.numbers.insert(quantity::UNENDED_OUTAGE_MS.to_owned(), millis(length));
        }
        let lengths = self.faults.iter().map(|(_, length)| millis(*length));
        noted.samples.insert(quantity::OUTAGE_MS.to_owned(), lengths.collect());
    }

    /// Ends the present gap, and returns its length if it was an outage. That belongs to the last
    /// fault before the gap became one, and to those that came too shortly before it to be told
    /// apart.
    fn end_gap(&mut self, end: Instant) -> Option<Duration> {
        let since = self.waiting_since.take()?;
        let length = end.saturating_duration_since(since);
        if self.faults.is_empty() {
            self.usual_gap = self.usual_gap.max(length);
            return None;
        }
        let threshold = self.threshold();
        if length < threshold {
            return None;
        }
        let last =
            self.faults.iter().filter_map(|(at, _)| *at).rfind(|at| *at <= since + threshold)?;
        for (at, longest) in &mut self.faults {
            if at.is_some_and(|at| at <= last && last < at + OUTAGE_MIN) {
                *longest = length.max(*longest);
            }
        }
        Some(length)
    }

    fn threshold(&self) -> Duration {
        OUTAGE_MIN.max(2 * self.usual_gap)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_bench::TargetOutcome;

    #[derive(Clone, Copy)]
    enum Step {
        Submit,
        Succeed,
        Fail,
        /// A fault whose injection takes so many milliseconds.
        Fault(u64),
        Refused,
    }
    use Step::{Fail, Fault, Refused, Submit, Succeed};

    /// The outages of a phase of 5 s with these steps, and the length of one that has not ended.
    fn measured(steps: &[(u64, Step)]) -> (Vec<f64>, Option<f64>) {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let completion = |ms, outcome| TargetCompletion {
            client: 0,
            outcome,
            served_at: None,
            completed_at: at(ms),
        };
        let mut outages = Outages::default();
        for &(ms, step) in steps {
            match step {
                Submit => outages.submitted(|| at(ms)),
                Succeed => {
                    outages.completed(&completion(ms, TargetOutcome::Done { version: None }))
                }
                Fail => outages.completed(&completion(ms, TargetOutcome::Timeout)),
                Fault(busy_ms) => outages.injected(at(ms), at(ms + busy_ms), true),
                Refused => outages.injected(at(ms), at(ms), false),
            }
        }
        let mut noted = Measurement::default();
        outages.finish(at(5000), &mut noted);
        let unended = noted.numbers.get(quantity::UNENDED_OUTAGE_MS).copied();
        (noted.samples[quantity::OUTAGE_MS].clone(), unended)
    }

    #[test]
    fn simultaneous_faults_share_an_outage_and_a_refused_one_has_none() {
        let steps =
            [(990, Submit), (1000, Fault(0)), (1000, Fault(0)), (1000, Refused), (1500, Succeed)];
        assert_eq!(measured(&steps), (vec![500.0, 500.0, 0.0], None));
    }

    #[test]
    fn an_outage_belongs_to_the_fault_that_began_it_and_outlasts_failed_operations() {
        let steps = [
            (100, Fault(0)),
            (990, Submit),
            (1000, Fault(0)),
            (1200, Fail),
            (1200, Submit),
            (1300, Fault(50)),
            (1600, Succeed),
        ];
        assert_eq!(measured(&steps), (vec![0.0, 600.0, 0.0], None));
    }

    #[test]
    fn idle_clients_slow_operations_and_a_slow_injection_are_no_outage() {
        let idle = [(0, Submit), (5, Succeed), (10, Fault(0)), (3000, Submit), (3005, Succeed)];
        let slow = [(0, Submit), (400, Succeed), (400, Submit), (500, Fault(0)), (1000, Succeed)];
        let blocked = [(0, Submit), (10, Fault(700)), (715, Succeed)];
        for steps in [&idle[..], &slow, &blocked] {
            assert_eq!(measured(steps), (vec![0.0], None));
        }
    }

    #[test]
    fn an_outage_that_outlasts_the_trial_is_marked() {
        let steps = [(995, Submit), (1000, Fault(0)), (3000, Fail)];
        assert_eq!(measured(&steps), (vec![4000.0], Some(4000.0)));
    }
}
