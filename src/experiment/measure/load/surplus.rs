//! Lets the nodes drop their surplus shards before the storage after the load is taken.
//!
//! A put that does not wait for all nodes leaves more than one shard at some of them. They drop these
//! seconds later, so the storage right after a load is only a passing peak.

use super::PlainTrial;
use crate::model::error::TrialError;
use crate::model::quantity;
use crate::model::result::NodeResources;
use distkv_bench::Measurement;
use distkv_core::resources::SURPLUS_VALUES;
use std::time::Duration;

impl PlainTrial<'_> {
    /// Waits until no surplus is left, and gives `load` the bytes at rest of that moment.
    pub(super) fn await_surplus(&mut self, load: &mut Measurement) -> Result<(), TrialError> {
        let mut used = load.processes.clone();
        let mut left = self.surplus(&used);
        let held = self.records * u64::from(self.trial.nodes);
        if left * NEGLIGIBLE_IN <= held {
            return Ok(());
        }
        let peak: u64 = load.processes.iter().map(|node| node.record_bytes).sum();
        let allocated =
            |used: &[NodeResources]| used.iter().map(|node| node.allocated_bytes).sum::<u64>();
        let mut moved_at = self.tested.now();
        while self.tested.now() < moved_at + PATIENCE && !self.cancel.is_cancelled() {
            self.tested.rest(STEP)?;
            let before = std::mem::replace(&mut used, self.tested.used()?);
            let left_before = std::mem::replace(&mut left, self.surplus(&used));
            // The space of the dropped shards comes back a moment after the last one.
            if left_before == 0 && allocated(&used) == allocated(&before) {
                break;
            }
            if left < left_before {
                moved_at = self.tested.now();
            }
        }
        for node in &mut load.processes {
            let is_same = |now: &&NodeResources| (&now.role, now.node) == (&node.role, node.node);
            if let Some(now) = used.iter().find(is_same) {
                node.payload_bytes = now.payload_bytes;
                node.record_bytes = now.record_bytes;
                node.allocated_bytes = now.allocated_bytes;
            }
        }
        load.numbers.insert(quantity::PASSING_RECORD_BYTES.to_owned(), peak as f64);
        load.numbers.insert(quantity::SURPLUS_LEFT_COUNT.to_owned(), left as f64);
        Ok(())
    }

    /// The values with surplus shards, summed over the nodes. A copy at the leader is meant to stay.
    fn surplus(&self, used: &[NodeResources]) -> u64 {
        let dropping = used.iter().filter(|node| !(node.leader && self.trial.leader_copy));
        dropping.filter_map(|node| node.count(SURPLUS_VALUES)).sum()
    }
}

/// A surplus in one of so many values adds at most about 1 % to the storage, and is not awaited.
const NEGLIGIBLE_IN: u64 = 200;
const STEP: Duration = Duration::from_millis(100);
/// Nodes begin to drop after a pause of five seconds, or a longer one if they have many keys.
const PATIENCE: Duration = Duration::from_secs(30);
