//! `crossword`: c shards per node, c from the value's size and the measured links.
//!
//! With more shards per node fewer acknowledgements are needed. This pays when a value is short or
//! some links are slow. Each c is judged by the expected time of its last needed acknowledgement if
//! everything in flight were spread in the same way: where values queue, a value that occupies the
//! link for longer delays all values behind it. The smallest c that is about as good as the best
//! one wins: it sends least, and a linear estimate does not show how delays grow when a link gets
//! full.

use super::EXACT_NODES_MAX;
use super::{Pick, PolicyInput, least_c};
use crate::time::Duration;
use crate::types::NODES_MAX;

pub(super) fn pick(input: &PolicyInput<'_>, payload_bytes: usize) -> Pick {
    least_good(
        input,
        payload_bytes,
        |bytes, needed| expected(input, bytes, needed),
        |best| best.saturating_mul(GAIN_MIN.0) / GAIN_MIN.1,
    )
}

/// Picks the least c whose time is within the `bound` of the best one. `expected` is the time of so
/// many acknowledgements, with so many bytes on their way to each node.
pub(super) fn least_good(
    input: &PolicyInput<'_>,
    payload_bytes: usize,
    expected: impl Fn(usize, usize) -> Duration,
    bound: impl FnOnce(Duration) -> Duration,
) -> Pick {
    let code = input.epoch.code;
    let (k, least) = (code.k(), least_c(input, code));
    if !has_steps(input) {
        return Pick { code, c: if least > 1 { k } else { 1 } };
    }
    let shard_bytes = code.shard_bytes(input.in_flight_bytes + payload_bytes);
    let expected_with = |c: u8| {
        let needed = input.quorums.acks_needed(u32::from(k), u32::from(c)) as usize;
        expected(usize::from(c) * shard_bytes, needed)
    };
    let bound = bound((least..=k).map(expected_with).min().unwrap_or(Duration::ZERO));
    let is_good = |c: &u8| expected_with(*c) <= bound;
    Pick { code, c: (least..=k).find(is_good).unwrap_or(least) }
}

/// True if c may take every value up to k. Larger clusters have only c = 1 and full copies, unless
/// their code is wide: one absent node would then multiply all bytes by k.
pub(crate) fn has_steps(input: &PolicyInput<'_>) -> bool {
    usize::from(input.epoch.nodes) <= EXACT_NODES_MAX || input.epoch.is_wide()
}

/// The expected time of the `needed`-th acknowledgement, with `bytes` on their way to each node.
fn expected(input: &PolicyInput<'_>, bytes: usize, needed: usize) -> Duration {
    let mut times = [Duration::MAX; NODES_MAX as usize];
    let times = &mut times[..input.alive.count() as usize];
    for (time, rank) in times.iter_mut().zip(input.alive.iter()) {
        *time = input.delays.expected(rank, bytes);
    }
    times.sort_unstable();
    times.get(needed.saturating_sub(1)).copied().unwrap_or(Duration::MAX)
}

/// The least ratio of old to new delay for which more shards are sent.
const GAIN_MIN: (u32, u32) = (4, 3);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::policies::delay_model::DelayModel;
    use crate::config::policies::delay_model::tests::measure;
    use crate::config::{EpochConfig, Policy};
    use crate::types::{Code, Epoch, NodeSet};

    fn picked(far: Duration, per_byte_nanos: u64, bytes: (usize, usize)) -> u8 {
        picked_by(Policy::Crossword, far, per_byte_nanos, bytes)
    }

    /// The c picked for five nodes: peers 1 and 2 are fast, 3 and 4 have a delay of `far`, every
    /// byte takes `per_byte_nanos`, and `ahead_bytes` are in flight.
    fn picked_by(
        policy: Policy,
        far: Duration,
        per_byte_nanos: u64,
        (ahead_bytes, payload_bytes): (usize, usize),
    ) -> u8 {
        let code = Code::new(3, 2).unwrap();
        let epoch = EpochConfig { epoch: Epoch(0), nodes: 5, policy, code, hybrid_bytes: 0 };
        let mut delays = DelayModel::new(5);
        for step in 0..200_u64 {
            let bytes = step * 500;
            let took = |rank: u8| {
                let delay = if rank < 3 { Duration::from_micros(100) } else { far };
                (rank, delay + Duration::from_nanos(bytes * per_byte_nanos))
            };
            let took: Vec<_> = (1..5).map(took).collect();
            measure(&mut delays, step, usize::try_from(bytes).unwrap(), &took);
        }
        let alive = NodeSet::first(5);
        let quorums = epoch.quorums();
        let in_flight_bytes = ahead_bytes;
        let input = PolicyInput { epoch: &epoch, quorums, alive, in_flight_bytes, delays: &delays };
        crate::config::NamedPolicy::from(epoch.policy).pick(&input, payload_bytes).c
    }

    #[test]
    fn slow_nodes_are_not_waited_for_when_values_are_short() {
        // One shard each needs all five nodes, a full copy each needs three.
        let far = Duration::from_millis(20);
        assert_eq!(picked(far, 40, (0, 3000)), 3);
    }

    #[test]
    fn little_gain_is_not_worth_more_bytes() {
        // The two far nodes are slower by a fifth.
        assert_eq!(picked(Duration::from_micros(120), 0, (0, 3000)), 1);
        assert_eq!(picked(Duration::from_micros(150), 0, (0, 3000)), 3);
    }

    #[test]
    fn hybrid_spends_space_on_slow_nodes_but_not_on_those_that_are_a_little_late() {
        let (late, slow) = (Duration::from_millis(2), Duration::from_millis(10));
        assert_eq!(picked(late, 0, (0, 5000)), 3);
        assert_eq!(picked_by(Policy::Hybrid, late, 0, (0, 5000)), 1);
        assert_eq!(picked_by(Policy::Hybrid, slow, 0, (0, 5000)), 3);
    }

    #[test]
    fn long_values_over_equal_links_are_divided() {
        let near = Duration::from_micros(100);
        assert_eq!(picked(near, 40, (0, 300_000)), 1);
    }

    #[test]
    fn short_values_are_divided_where_they_queue() {
        let far = Duration::from_millis(20);
        assert_eq!(picked(far, 40, (3_000_000, 3000)), 1);
    }

    #[test]
    fn without_measurements_least_is_sent() {
        let code = Code::new(3, 2).unwrap();
        let (policy, epoch) = (Policy::Crossword, Epoch(0));
        let epoch = EpochConfig { epoch, nodes: 5, policy, code, hybrid_bytes: 0 };
        let delays = DelayModel::new(5);
        let alive = NodeSet::first(5);
        let quorums = epoch.quorums();
        let input =
            PolicyInput { epoch: &epoch, quorums, alive, in_flight_bytes: 0, delays: &delays };
        assert_eq!(pick(&input, 1000).c, 1);
    }
}
