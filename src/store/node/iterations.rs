//! Counts a node's loop iterations and its stalls, in total and while an index snapshot is under way.
//!
//! The rest of the same run serves as the baseline for the time in snapshots, because rates differ
//! more between runs than a snapshot changes them.

use crate::system::stalls::Stalls;
use distkv_core::replica::Counter;
use distkv_core::resources::{NANOS_IN_SNAPSHOTS, WRITES_IN_SNAPSHOTS};
use distkv_core::time::{Duration, Instant};

#[derive(Debug, Default)]
pub(super) struct Iterations {
    pub total: u64,
    long_iterations: Stalls,
    long_syncs: Stalls,
    /// The totals after the last iteration, and whether a snapshot was under way then.
    last: (Totals, bool),
    in_snapshots: Totals,
}

/// The state of a node after an iteration.
#[derive(Clone, Copy)]
pub(super) struct IterationEnd {
    pub now: Instant,
    /// The duration of the iteration without its waits for syncs.
    pub worked: Duration,
    pub long_syncs: Stalls,
    /// All writes that the node has answered as the leader.
    pub writes: u64,
    pub has_snapshot_work: bool,
}

/// Nanoseconds, writes, and the syncs and iterations over 10 and over 100 ms.
type Totals = [u64; 4];

impl Iterations {
    pub(super) fn count(&mut self, end: IterationEnd) {
        self.total += 1;
        self.long_iterations.count(end.worked);
        self.long_syncs = end.long_syncs;
        let totals = [
            end.now.as_nanos(),
            end.writes,
            self.long_syncs.over_10_ms + self.long_iterations.over_10_ms,
            self.long_syncs.over_100_ms + self.long_iterations.over_100_ms,
        ];
        let (before, had_work) = std::mem::replace(&mut self.last, (totals, end.has_snapshot_work));
        if had_work || end.has_snapshot_work {
            self.in_snapshots =
                std::array::from_fn(|at| self.in_snapshots[at] + (totals[at] - before[at]));
        }
    }

    pub(super) const fn counters(&self) -> [Counter; 8] {
        let (syncs, iterations) = (self.long_syncs, self.long_iterations);
        let [nanos, writes, over_10_ms, over_100_ms] = self.in_snapshots;
        [
            ("syncs_over_10ms", syncs.over_10_ms, ""),
            ("syncs_over_100ms", syncs.over_100_ms, "Log syncs longer than 100 ms."),
            ("turns_over_10ms", iterations.over_10_ms, ""),
            (
                "turns_over_100ms",
                iterations.over_100_ms,
                "Event loop iterations longer than 100 ms, excluding syncs.",
            ),
            (NANOS_IN_SNAPSHOTS, nanos, ""),
            (WRITES_IN_SNAPSHOTS, writes, ""),
            ("stalls_over_10ms_in_snapshots", over_10_ms, ""),
            ("stalls_over_100ms_in_snapshots", over_100_ms, ""),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_gets_the_stalls_from_its_first_iteration_to_its_last() {
        let (mut iterations, mut long_syncs) = (Iterations::default(), Stalls::default());
        // The milliseconds of work and of a sync, and whether a snapshot is under way afterwards.
        let script =
            [(200, 200, false), (20, 1, true), (1, 200, true), (20, 1, false), (20, 20, false)];
        for (number, (work_ms, sync_ms, has_snapshot_work)) in (1..).zip(script) {
            long_syncs.count(Duration::from_millis(sync_ms));
            let (now, worked) =
                (Instant::from_nanos(1000 * number), Duration::from_millis(work_ms));
            iterations.count(IterationEnd {
                now,
                worked,
                long_syncs,
                writes: 7 * number,
                has_snapshot_work,
            });
        }
        assert_eq!(iterations.counters().map(|(_, count, _)| count), [3, 2, 4, 1, 3000, 21, 3, 1]);
    }
}
