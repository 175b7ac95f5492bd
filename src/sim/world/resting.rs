//! An idle phase before the last reads of some runs, in which nodes drop their surplus shards and
//! clean their logs.
//!
//! Machines lose power in the middle of that work. The phase ends only when the work is done, so a
//! cluster that never finishes it fails the check for progress. The reads and checks that follow
//! show that nothing was lost.

use super::World;
use super::node::{ArmedTrip, Death, SEGMENT_BYTES};
use distkv_core::replica::Replica;
use distkv_core::storage::TripKind;
use distkv_core::time::{Duration, Instant};
use distkv_core::types::Durability;
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(crate) struct Resting {
    /// The ranks whose disks were set to fail.
    armed: BTreeSet<usize>,
    look_at: Instant,
}

impl World {
    /// Aims crashes at nodes that begin to clean, and returns true when the phase is over.
    pub(super) fn has_rested(&mut self) -> bool {
        if self.now < self.phase_timeout.began() + CRASHES_END {
            (0..self.nodes.len()).for_each(|rank| self.aim_at_cleaning(rank));
            return false;
        }
        let Some(resting) = self.resting.as_mut().filter(|resting| resting.look_at <= self.now)
        else {
            return false;
        };
        resting.look_at = self.now + LOOK_INTERVAL;
        for rank in std::mem::take(&mut resting.armed) {
            self.nodes[rank].mend(self.now);
            self.touch(rank);
        }
        let Some(members) = self.final_members().filter(|_| self.is_level()) else { return false };
        // Surplus shards stay while a member is lost, and damaged records until they are found.
        let is_whole = self
            .leader()
            .is_some_and(|leader| leader.configuration().members.len() == members.len());
        !is_whole
            || !self.damaged.is_untouched()
            || self.is_redundant() && members.into_iter().all(|rank| self.is_clean(rank))
    }

    fn aim_at_cleaning(&mut self, rank: usize) {
        let (node, durability) = (&mut self.nodes[rank], self.scenario.cluster.durability_mode());
        // A snapshot precedes the work, because only what it covers is moved.
        let is_due = durability != Durability::Memory
            && node.replica().is_some_and(|own| own.has_snapshot_work());
        if is_due && self.resting.as_mut().is_some_and(|resting| resting.armed.insert(rank)) {
            let death =
                Death { kind: KIND, is_power_cut: durability == Durability::Sync, down: DOWN };
            node.arm(ArmedTrip { after: self.rng.below(24), trip: TripKind::Death, death });
            node.new_faults.insert(KIND);
            *self.totals.faults.entry(KIND).or_default() += 1;
        }
    }

    /// True if the leader says that only older codes keep the values from full redundancy.
    fn is_redundant(&self) -> bool {
        self.leader().and_then(Replica::redundancy).is_some_and(|redundancy| {
            redundancy.survived
                == redundancy
                    .codes
                    .iter()
                    .map(|code| code.survive)
                    .fold(redundancy.tolerated, u32::min)
        })
    }

    /// True if the node holds one shard of each live value, or a leader's copy, and little else. A
    /// newcomer may inherit one more for each removal since the value was written (rule M2).
    fn is_clean(&mut self, rank: usize) -> bool {
        let node = &mut self.nodes[rank];
        let Some(usage) = node.log_usage() else { return false };
        let (live, has_copies) = (self.executed.live(), self.scenario.cluster.leader_copy);
        let is_founder = rank < self.scenario.cluster.members.len();
        let inherited = |epoch| {
            let since = self
                .executed
                .configurations()
                .filter(|configuration| configuration.rules.epoch >= epoch);
            let changes = since.filter_map(|configuration| configuration.change);
            changes.filter(|change| change.joins.is_none() && !is_founder).count()
        };
        let allowed =
            2 * (usage.record_bytes + usage.snapshot_bytes) + 3 * u64::from(SEGMENT_BYTES);
        usage.allocated_bytes <= allowed
            && live.iter().all(|meta| {
                node.read_in_memory(meta.slot()).is_some_and(|stored| {
                    (1..=1 + inherited(meta.epoch)).contains(&stored.shards.len())
                        || has_copies && stored.ballot.owner() == node.id
                })
            })
    }
}

const KIND: &str = "crash while cleaning";
/// By this time after the last write, nodes have noticed the rest.
const CRASHES_END: Duration = Duration::from_secs(7);
const DOWN: Duration = Duration::from_millis(60);
const LOOK_INTERVAL: Duration = Duration::from_millis(250);
