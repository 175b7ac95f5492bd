//! Estimates of how long each node takes to acknowledge, linear in the bytes on their way to it.
//!
//! Each node has a weighted least squares fit, in which old samples fade. It steers how much is
//! sent, never what counts as chosen (rule 8). Source: Crossword's linear model of delay and
//! bandwidth, with one difference: the fit is not over a value's own bytes but over everything in
//! flight with it. In a queue a short value waits as long as the long ones ahead of it, so over its
//! own bytes the line would be flat just where the bandwidth is short.

use super::quorum_times::{Answered, QuorumTimes};
use crate::time::{Duration, Instant};
use crate::types::{NodeSet, Slot};
use std::collections::VecDeque;

/// Estimates by id.
#[derive(Clone, Debug)]
pub(crate) struct DelayModel {
    fits: Vec<Fit>,
    /// The times of one follower, of two, and so on.
    quorums: Vec<QuorumTimes>,
    /// The bytes that each node was sent in all.
    sent_bytes: u64,
    /// The faded mean of the payloads in flight that new values have found.
    usual_load_bytes: usize,
    /// The latest proposals, by slot. Chosen ones stay, to measure the slower nodes.
    sent: VecDeque<Sent>,
    in_flight_bytes: usize,
}

#[derive(Clone, Debug)]
struct Sent {
    slot: Slot,
    at: Instant,
    /// The bytes sent to each node; 0 when the value is not in flight any more.
    bytes: usize,
    /// The bytes in flight when it was sent, its own included.
    total_bytes: usize,
    /// The nodes that have answered, or were sent it again: they are not measured any more.
    is_done_by: NodeSet,
    /// The number of followers that were measured.
    answers: usize,
    /// The model's `sent_bytes` before this value, and with it.
    within: [u64; 2],
}

/// Faded sums of bytes x and seconds y. `base` is the time without a queue, in seconds.
#[derive(Clone, Copy, Debug, Default)]
struct Fit {
    weight: f64,
    x: f64,
    y: f64,
    xx: f64,
    xy: f64,
    base: f64,
}

impl DelayModel {
    /// A model without measurements, by which policies send least.
    pub(crate) const NONE: &Self = &Self {
        fits: Vec::new(),
        quorums: Vec::new(),
        sent_bytes: 0,
        usual_load_bytes: 0,
        sent: VecDeque::new(),
        in_flight_bytes: 0,
    };

    pub(crate) fn new(nodes: usize) -> Self {
        let fits = vec![Fit::default(); nodes];
        let quorums = vec![QuorumTimes::default(); nodes];
        Self {
            fits,
            quorums,
            sent_bytes: 0,
            usual_load_bytes: 0,
            sent: VecDeque::new(),
            in_flight_bytes: 0,
        }
    }

    /// Notes a proposal of which each node is sent `bytes`.
    pub(crate) fn handle_proposed(&mut self, now: Instant, slot: Slot, bytes: usize) {
        if self.sent.len() >= SENT_MAX
            && let Some(oldest) = self.sent.pop_front()
        {
            self.in_flight_bytes -= oldest.bytes;
        }
        self.in_flight_bytes += bytes;
        let (total_bytes, is_done_by) = (self.in_flight_bytes, NodeSet::EMPTY);
        let within = [self.sent_bytes, self.sent_bytes + bytes as u64];
        self.sent_bytes = within[1];
        self.sent.push_back(Sent {
            slot,
            at: now,
            bytes,
            total_bytes,
            is_done_by,
            answers: 0,
            within,
        });
    }

    /// Notes the payloads in flight before a new value.
    pub(crate) const fn handle_load(&mut self, bytes: usize) {
        self.usual_load_bytes = (self.usual_load_bytes * 31 + bytes) / 32;
    }

    pub(crate) const fn usual_load_bytes(&self) -> usize {
        self.usual_load_bytes
    }

    /// Notes that the value is chosen: what follows does not wait behind it.
    pub(crate) fn handle_chosen(&mut self, slot: Slot) {
        let bytes = self.sent(slot).map_or(0, |sent| std::mem::take(&mut sent.bytes));
        self.in_flight_bytes -= bytes;
    }

    /// Notes that the value was sent again to `nodes`.
    pub(crate) fn handle_sent_again(&mut self, slot: Slot, nodes: NodeSet) {
        if let Some(sent) = self.sent(slot) {
            sent.is_done_by = sent.is_done_by.union(nodes);
        }
    }

    /// Measures how long `node` took to acknowledge the value.
    pub(crate) fn handle_acknowledged(&mut self, now: Instant, slot: Slot, node: u8) {
        let Some(sent) = self.sent(slot).filter(|sent| !sent.is_done_by.contains(node)) else {
            return;
        };
        sent.is_done_by.insert(node);
        sent.answers += 1;
        let (bytes, took, answers) = (sent.total_bytes, now.since(sent.at), sent.answers);
        if let Some(fit) = self.fits.get_mut(usize::from(node)) {
            fit.add(bytes, took);
        }
        self.measure_quorum(now, slot, took, answers);
    }

    /// Measures the values that `answers` followers have now acknowledged without a gap. The last of
    /// these answers was for `slot`, and `took` so long.
    fn measure_quorum(&mut self, now: Instant, slot: Slot, took: Duration, answers: usize) {
        let Some(quorum) = self.quorums.get_mut(answers - 1) else { return };
        let from = |slot: Slot| self.sent.range(self.sent.partition_point(|one| one.slot < slot)..);
        let mut open = from(quorum.next);
        // A node that was away never answers for the values of that time.
        if open.clone().next().is_some_and(|first| now.since(first.at) > took + GAP_MAX) {
            open = from(slot);
        }
        for sent in open.take_while(|sent| sent.answers >= answers) {
            quorum.add(now, Answered { slot: sent.slot, sent_at: sent.at, within: sent.within });
        }
    }

    /// Notes the round trips to the followers without queues, the shortest first.
    pub(crate) fn handle_round_trips(&mut self, round_trips: impl Iterator<Item = Duration>) {
        self.quorums.iter_mut().zip(round_trips).for_each(|(quorum, time)| quorum.raise_base(time));
    }

    fn sent(&mut self, slot: Slot) -> Option<&mut Sent> {
        let at = self.sent.binary_search_by_key(&slot, |sent| sent.slot).ok()?;
        self.sent.get_mut(at)
    }

    /// The expected time of an acknowledgement with `bytes` on their way; zero without
    /// measurements, as for the leader itself or a new node.
    pub(crate) fn expected(&self, node: u8, bytes: usize) -> Duration {
        let fit = self.fits.get(usize::from(node)).filter(|fit| fit.weight > 0.0);
        fit.map_or(Duration::ZERO, |fit| fit.at(bytes))
    }

    /// As [`Self::expected`], until the leader and `followers` have a value and all earlier ones.
    pub(crate) fn expected_of_quorum(&self, followers: usize, bytes: usize) -> Duration {
        let quorum = followers.checked_sub(1).and_then(|at| self.quorums.get(at));
        quorum.map_or(Duration::ZERO, |quorum| quorum.expected(bytes))
    }
}

impl Fit {
    fn add(&mut self, bytes: usize, took: Duration) {
        let (x, y) = (bytes as f64, took.as_secs_f64());
        let is_shorter = self.weight == 0.0 || y < self.base;
        self.base += (y - self.base) * if is_shorter { 1.0 } else { 1.0 - FADE };
        for (sum, add) in [
            (&mut self.weight, 1.0),
            (&mut self.x, x),
            (&mut self.y, y),
            (&mut self.xx, x * x),
            (&mut self.xy, x * y),
        ] {
            *sum = *sum * FADE + add;
        }
    }

    fn at(&self, bytes: usize) -> Duration {
        let (mean_x, mean_y) = (self.x / self.weight, self.y / self.weight);
        let spread = self.xx / self.weight - mean_x * mean_x;
        // Values that are sent together are acknowledged together, and a busy cluster always has
        // about as much in flight. The fitted slope is then too flat, so the mean delay above the
        // shortest one sets a lower limit. The upper limit keeps expected delays from being
        // negative.
        let fitted = (self.xy / self.weight - mean_x * mean_y) / spread.max(1.0);
        let queued = (mean_y - self.base) / mean_x.max(1.0);
        let slope = fitted.max(queued).clamp(0.0, mean_y / mean_x.max(1.0));
        let seconds = mean_y + slope * (bytes as f64 - mean_x);
        Duration::from_secs_f64(seconds.clamp(0.0, LONGEST_SECONDS))
    }
}

/// The factor by which samples fade: half of the weight is gone after about 70 more.
pub(super) const FADE: f64 = 0.99;
pub(super) const LONGEST_SECONDS: f64 = 3600.0;
/// The most proposals that are remembered.
const SENT_MAX: usize = 4096;
/// A quorum gives up a value once it has acknowledged another that was sent this much later.
const GAP_MAX: Duration = Duration::from_secs(1);

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Measures one proposal of `bytes` at a time, with the delay of each node's answer.
    pub fn measure(delays: &mut DelayModel, slot: u64, bytes: usize, took: &[(u8, Duration)]) {
        delays.handle_proposed(Instant::ZERO, Slot(slot), bytes);
        for (node, took) in took {
            delays.handle_acknowledged(Instant::ZERO + *took, Slot(slot), *node);
        }
        delays.handle_chosen(Slot(slot));
    }

    #[test]
    fn a_line_is_found_and_old_lines_fade() {
        let mut delays = DelayModel::new(2);
        let line = |base: u64, bytes: u64| Duration::from_nanos(base + 10 * bytes);
        let mut slot = 0;
        for base in [1_000_000, 5_000_000] {
            for step in 0..2000_u64 {
                let bytes = step % 7 * 1000;
                slot += 1;
                measure(&mut delays, slot, bytes as usize, &[(1, line(base, bytes))]);
            }
            let expected = delays.expected(1, 20_000).as_secs_f64();
            let right = line(base, 20_000).as_secs_f64();
            assert!((expected / right - 1.0).abs() < 0.05, "{expected} is not {right}");
        }
        assert_eq!(delays.expected(0, 20_000), Duration::ZERO);
    }

    #[test]
    fn the_bandwidth_shows_though_all_values_are_of_one_size() {
        // Up to ten values of 1000 bytes queue, and a byte takes a microsecond.
        let mut delays = DelayModel::new(2);
        for round in 0..50 {
            for step in 1..=10 {
                delays.handle_proposed(Instant::ZERO, Slot(round * 10 + step), 1000);
            }
            for step in 1..=10 {
                let at = Instant::ZERO + Duration::from_millis(step);
                delays.handle_acknowledged(at, Slot(round * 10 + step), 1);
                delays.handle_chosen(Slot(round * 10 + step));
            }
        }
        let expected = delays.expected(1, 30_000).as_secs_f64();
        assert!((expected / 0.03 - 1.0).abs() < 0.05, "{expected}");
    }

    #[test]
    fn one_late_answer_delays_the_quorum_of_all_for_the_values_behind_it() {
        let mut delays = DelayModel::new(3);
        let at = |millis| Instant::ZERO + Duration::from_millis(millis);
        (1..=4).for_each(|slot| delays.handle_proposed(at(0), Slot(slot), 1));
        for (millis, node, slots) in [(20, 1, 1..=4), (20, 2, 2..=4), (40, 2, 1..=1)] {
            slots.for_each(|slot| delays.handle_acknowledged(at(millis), Slot(slot), node));
        }
        let millis = |followers| (delays.expected_of_quorum(followers, 1).as_micros() + 500) / 1000;
        assert_eq!([0, 1, 2].map(millis), [0, 20, 40]);
    }

    #[test]
    fn slow_nodes_are_measured_and_resent_values_are_not() {
        let mut delays = DelayModel::new(2);
        let at = |millis| Instant::ZERO + Duration::from_millis(millis);
        delays.handle_proposed(at(0), Slot(1), 1000);
        delays.handle_proposed(at(0), Slot(2), 1000);
        delays.handle_chosen(Slot(1));
        delays.handle_sent_again(Slot(2), NodeSet::one(1));
        delays.handle_acknowledged(at(70), Slot(1), 1);
        delays.handle_acknowledged(at(7000), Slot(2), 1);
        assert_eq!(delays.expected(1, 1000), Duration::from_millis(70));
        // Proposals that are forgotten are not in flight any more.
        for slot in 3..3 + 2 * SENT_MAX as u64 {
            delays.handle_proposed(at(0), Slot(slot), 1);
        }
        assert_eq!(delays.in_flight_bytes, SENT_MAX);
    }
}
