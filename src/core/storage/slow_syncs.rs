//! Emulated slow disks: how much longer a sync takes than the real disk needs.
//!
//! This module only draws the delays. Its caller waits where a slow disk would block.

use crate::rng::Rng;
use crate::time::Duration;
use crate::types::NodeId;
use serde::{Deserialize, Serialize};

/// The emulated slow disks of a cluster: `slow_syncs` in the `[storage]` table of the cluster file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct SlowSyncs {
    /// The delay in milliseconds that is added to every sync, indexed by node id. Nodes without an
    /// entry have no delay.
    pub node_delays_ms: Vec<f64>,
    /// The percentage of syncs on every node that incur the additional delay `tail_ms`.
    pub tail_percent: f64,
    /// The additional delay of those syncs in milliseconds.
    pub tail_ms: f64,
}

impl SlowSyncs {
    /// Validates the settings. Returns a message that names the first invalid setting and its valid
    /// range, or `None` if all are valid.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        if !(0.0..=100.0).contains(&self.tail_percent) {
            return Some(format!("tail_percent {} must be 0 to 100", self.tail_percent));
        }
        let mut delays = self.node_delays_ms.iter().map(|delay| ("node_delays_ms", *delay));
        let wrong = |(_, delay): &(&str, f64)| !(0.0..=DELAY_MS_MAX).contains(delay);
        let (name, delay) = delays.find(wrong).or(Some(("tail_ms", self.tail_ms)).filter(wrong))?;
        Some(format!("{name} {delay} must be 0 to {DELAY_MS_MAX}"))
    }

    /// Returns the delay generator for `node`. `seed` determines which syncs incur the tail delay.
    #[must_use]
    pub fn of_node(&self, node: NodeId, seed: u64) -> SyncDelays {
        let delay_ms = self.node_delays_ms.get(usize::from(node.0)).copied().unwrap_or(0.0);
        SyncDelays {
            each: Duration::from_secs_f64(delay_ms / 1e3),
            tail: Duration::from_secs_f64(self.tail_ms / 1e3),
            tail_share: self.tail_percent / 100.0,
            rng: Rng::new(seed ^ (u64::from(node.0) << 56)),
        }
    }
}

/// A generator of the delays that are added to the successive syncs of one node.
#[derive(Clone, Debug)]
pub struct SyncDelays {
    each: Duration,
    tail: Duration,
    tail_share: f64,
    rng: Rng,
}

impl SyncDelays {
    /// Returns the delay of the next sync.
    pub fn draw(&mut self) -> Duration {
        if self.rng.chance(self.tail_share) { self.each + self.tail } else { self.each }
    }
}

/// Longer ones would look like a failed node.
const DELAY_MS_MAX: f64 = 10_000.0;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_node_is_slow_and_so_many_syncs_of_all_are_long() {
        let slow = SlowSyncs { node_delays_ms: vec![0.0, 3.0], tail_percent: 10.0, tail_ms: 20.0 };
        assert_eq!(slow.problem(), None);
        for (node, each_ms) in [(0, 0), (1, 3), (2, 0)] {
            let mut delays = slow.of_node(NodeId(node), 7);
            let drawn: Vec<Duration> = (0..10_000).map(|_| delays.draw()).collect();
            let short = Duration::from_millis(each_ms);
            let long = drawn.iter().filter(|delay| **delay == short + Duration::from_millis(20));
            let long = long.count();
            assert!((900..1100).contains(&long), "{long}");
            assert_eq!(drawn.iter().filter(|delay| **delay == short).count(), 10_000 - long);
        }
    }

    #[test]
    fn an_impossible_delay_is_named_with_its_range() {
        for (slow, name) in [
            (SlowSyncs { tail_percent: 101.0, ..SlowSyncs::default() }, "tail_percent 101"),
            (SlowSyncs { tail_ms: -1.0, ..SlowSyncs::default() }, "tail_ms -1"),
            (
                SlowSyncs { node_delays_ms: vec![0.0, f64::NAN], ..SlowSyncs::default() },
                "node_delays_ms NaN",
            ),
        ] {
            let problem = slow.problem().unwrap();
            assert!(problem.starts_with(name) && problem.contains("must be 0 to"), "{problem}");
        }
    }
}
