//! The pace of the work on index snapshots: keys are encoded, and slots are dropped.
//!
//! A node has one thread, and all nodes take their snapshots at about the same time, so every
//! client waits for this work. It is therefore done in short steps. The steps grow with the applied
//! slots, so that the work keeps up with any load.

use crate::time::{Duration, Instant};
use crate::types::Slot;

/// The steps of one kind of work.
#[derive(Debug, Default)]
pub(super) struct Pace {
    step_at: Instant,
    /// The last slot that was applied at the last step, or while there was no work.
    applied: Slot,
}

impl Pace {
    /// When the next step is due.
    pub(super) const fn step_at(&self) -> Instant {
        self.step_at
    }

    /// Notes that there was no work up to the slot `applied`.
    pub(super) const fn rest(&mut self, applied: Slot) {
        self.applied = applied;
    }

    /// The number of keys or slots of a step now, `least` or more; `None` if none is due.
    pub(super) fn step(&mut self, now: Instant, applied: Slot, least: u64) -> Option<usize> {
        if now < self.step_at {
            return None;
        }
        let added = applied.0 - self.applied.0;
        (self.step_at, self.applied) = (now + STEP_INTERVAL, applied);
        Some(usize::try_from(least + ITEMS_PER_SLOT * added).unwrap_or(usize::MAX))
    }
}

pub(super) const STEP_INTERVAL: Duration = Duration::from_millis(1);
/// So many keys or slots take at most about a tenth of [`STEP_INTERVAL`].
pub(super) const ITEMS_AT_ONCE: u64 = 150;
/// The step of work that cannot wait. It may take most of [`STEP_INTERVAL`].
pub(super) const ITEMS_IN_A_HURRY: u64 = 2000;
/// One is for the key that a slot may add. Two more end the work before the next snapshot, which is
/// due after half as many slots as there are keys.
const ITEMS_PER_SLOT: u64 = 3;
