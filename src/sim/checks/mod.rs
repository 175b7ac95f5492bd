//! Checks a run from outside the machines.

pub(super) mod disks;
pub(super) mod executed_log;

use super::world::World;
use crate::world::load::index;
use crate::world::node::{SEGMENT_BYTES, SimNode};
use crate::world::phase::SimPhase;
use distkv_core::history::{RecordedOperation, Search, search};
use distkv_core::replica::Replica;
use distkv_core::time::Duration;
use std::collections::BTreeMap;

impl World {
    /// Checks that nodes which have applied the same slots are in the same state, by the same
    /// values.
    pub(super) fn check_agreement(&mut self, rank: usize) -> Result<(), String> {
        let id = self.nodes[rank].id;
        while let Some(executed) = self.nodes[rank].poll_executed() {
            self.check_service(&executed.meta)?;
            self.executed.note(id, executed)?;
        }
        let Some(replica) = self.nodes[rank].replica() else { return Ok(()) };
        let (slot, digest) = replica.state_digest();
        if self.checked_at[rank] == (slot, digest) {
            return Ok(());
        }
        self.checked_at[rank] = (slot, digest);
        let first = *self.digests.entry(slot).or_insert(digest);
        if first == digest {
            return Ok(());
        }
        Err(format!("{id} is in another state after {slot} than another node was"))
    }

    /// Checks the whole history of the present cluster.
    pub(super) fn check_history(&mut self) -> Result<(), String> {
        // The search below goes by values, so it must not need the recodings.
        let mut versioned = self.history.clone();
        versioned.operations.extend(self.executed.recodings(&self.keys));
        versioned.check().map_err(|violation| violation.to_string())?;
        let key_of = |key| self.keys[index(key)].clone();
        self.executed.check(&self.history.operations, &self.scans, key_of)?;
        self.executed.check(&self.uncertain_reads, &[], key_of)?;
        self.search_keys()
    }

    /// Checks that each connection's commands on one key took effect in the order in which they
    /// were sent, also when one was sent before the answer to another.
    fn check_connections(&mut self) -> Result<(), String> {
        let clients = self.clients.iter_mut();
        let connections = clients.flat_map(|client| client.answered.values_mut());
        for operations in connections.flat_map(BTreeMap::values_mut) {
            // Those of one command were kept in their order.
            operations.sort_by_key(|(position, _)| *position);
            for ((_, earlier), (_, later)) in operations.iter().zip(&operations[1..]) {
                // A write has a slot of its own.
                if later.slot < earlier.slot + u64::from(later.is_write()) {
                    return Err(format!(
                        "a command overtook an earlier one of its connection:\n    {later}\n    \
                         {earlier}"
                    ));
                }
            }
        }
        Ok(())
    }

    /// Checks all histories and the end of the run.
    pub(super) fn check(&mut self) -> Result<(), String> {
        self.check_former_clusters()?;
        self.check_history()?;
        self.check_connections()?;
        if self.is_beyond_recovery {
            return Ok(());
        }
        self.check_level_reads()?;
        self.check_storage()?;
        self.check_claims()?;
        self.check_states()?;
        for replica in self.nodes.iter().filter_map(SimNode::replica) {
            self.totals.elections += replica.elections_won();
            let status = replica.status(self.now);
            self.totals.rebuilt += status.rebuilt_count;
            self.totals.reclaimed += status.storage.reclaimed_count;
            self.totals.restored += status.storage.restored_count;
            self.totals.repaired += status.storage.repaired_count;
            self.totals.slots = self.totals.slots.max(replica.state_digest().0.0);
        }
        self.count_clocks();
        self.totals.starts = self.nodes.iter().map(|node| node.boots).sum();
        self.count_effects();
        Ok(())
    }

    /// Checks that, once all nodes are level, every answer shows everything written before.
    fn check_level_reads(&self) -> Result<(), String> {
        let SimPhase::Level { applied } = self.phase else { return Ok(()) };
        let since = self.phase_timeout.began();
        let reads = self.history.operations.iter().filter(|read| read.invoked >= since);
        match reads.into_iter().find(|read| read.is_served() && read.slot < applied.0) {
            Some(read) => Err(format!("all were level at {applied}, and this came later: {read}")),
            None => Ok(()),
        }
    }

    /// Counts the clocks that differ from the first one, and those that run at another rate than
    /// the world.
    fn count_clocks(&mut self) {
        let Some(first) = self.nodes.first().map(|node| node.clock.local(self.now)) else { return };
        let apart = |node: &&SimNode| {
            let shown = node.clock.local(self.now);
            Duration::from_nanos(shown.as_nanos().abs_diff(first.as_nanos())) >= APART
        };
        let counts = [
            ("fast or slow", self.nodes.iter().filter(|node| !node.clock.is_steady()).count()),
            ("a tenth of a second apart", self.nodes.iter().filter(apart).count()),
        ];
        self.totals.clocks = counts.map(|(kind, count)| (kind, count as u64)).into();
    }

    /// Checks the size of the log files: a multiple of the live data, plus the slots that may wait
    /// for a snapshot, plus a few segments. Runs are skipped if their limits let the log drop
    /// hardly anything, or if data was damaged, because damaged segments stay until they are
    /// repaired.
    fn check_storage(&mut self) -> Result<(), String> {
        let limits = &self.scenario.cluster.limits;
        let (snapshot_slots, kept_slots) = (limits.snapshot_slots, limits.kept_slots);
        if snapshot_slots.max(kept_slots) > JUDGED_SLOTS_MAX || !self.damaged.is_untouched() {
            return Ok(());
        }
        let record_bytes = self.scenario.value_bytes_max + RECORD_BYTES;
        for rank in self.final_members().unwrap_or_default() {
            let node = &self.nodes[rank];
            let Some((usage, replica)) = node.log_usage().zip(node.replica()) else { continue };
            let status = replica.status(self.now);
            if status.storage.repairing.is_some() || status.storage.restoring.is_some() {
                continue;
            }
            let lives = status.live_bytes + status.keys * RECORD_BYTES + usage.snapshot_bytes;
            // The slots of the snapshot under way, and of the next one.
            let mut waiting_slots = 2 * snapshot_slots.max(status.keys / 2) + kept_slots;
            // While a peer fetches a node's snapshot, the node takes no other, so everything
            // applied since then waits (rule 14), however much that is.
            if replica.is_serving_index(node.clock.local(self.now)) {
                let above_floor = status.applied.0 - status.storage.floor.0;
                waiting_slots = waiting_slots.max(above_floor);
                self.totals.judged_serving += 1;
            }
            // Slots applied together, or while the last snapshot had to stay, wait for the one
            // under way. Later slots do not count, or a snapshot that never ends would excuse any
            // size.
            if let Some(begun) = replica.snapshot_under_way()
                && status.applied.0 - begun.0 <= waiting_slots
            {
                waiting_slots = waiting_slots.max(status.applied.0 - status.storage.snapshot.0);
            }
            let allowed =
                STORAGE_MULTIPLE * lives + waiting_slots * record_bytes + STORAGE_SLACK_BYTES;
            let taken = usage.allocated_bytes;
            if taken > allowed {
                let id = node.id;
                return Err(format!(
                    "{id} takes {taken} bytes of disk for {lives} that live: above the bound on \
                     storage, {allowed} ({usage:?})"
                ));
            }
            self.totals.judged += 1;
        }
        Ok(())
    }

    /// Searches for a linear order of each key's operations without trusting the slots in answers.
    fn search_keys(&mut self) -> Result<(), String> {
        let mut keys: BTreeMap<u64, Vec<&RecordedOperation>> = BTreeMap::new();
        for operation in self.history.operations.iter().filter(|op| !op.is_eventual()) {
            keys.entry(operation.key).or_default().push(operation);
        }
        for (key, operations) in keys {
            self.totals.searched += 1;
            match search(&operations) {
                Search::Linearizable => {}
                Search::GaveUp => self.totals.gave_up += 1,
                Search::NotLinearizable { stuck } => {
                    let stuck: Vec<String> = stuck.iter().map(ToString::to_string).collect();
                    let stuck = stuck.join("\n    ");
                    return Err(format!(
                        "no linear order explains key {key}; none can come next of:\n    {stuck}"
                    ));
                }
            }
        }
        Ok(())
    }

    fn count_effects(&mut self) {
        let changes = self.executed.policies();
        let transfers = self.operator.handed_over;
        for (kind, count) in [("policy change", changes), ("leadership transfer", transfers)] {
            if count > 0 {
                *self.totals.effects.entry(kind).or_default() += count;
            }
        }
        self.count_bounds();
        let stats = self.netem.stats();
        self.totals.network = BTreeMap::from([
            ("lost", stats.lost),
            ("duplicated", stats.duplicated),
            ("reordered", stats.reordered),
            ("corrupted", stats.corrupted),
            ("cut off", stats.partitioned),
            ("throttled", stats.throttled),
            ("overflowed", stats.overflowed),
            ("delayed", stats.delayed),
            ("by an outsider", self.outsider.as_ref().map_or(0, |outsider| outsider.injected)),
        ]);
        for disk in self.nodes.iter().map(|node| node.disk.stats()) {
            for (left, count) in [
                ("whole", disk.writes_kept),
                ("lost", disk.writes_lost),
                ("torn", disk.writes_torn),
            ] {
                *self.totals.power_cut_writes.entry(left).or_default() += count;
            }
        }
    }

    /// Counts the run if its cluster file has narrow bounds.
    fn count_bounds(&mut self) {
        let limits = &self.scenario.cluster.limits;
        let mut replicas = self.nodes.iter().filter_map(SimNode::replica);
        // A place was given to another peer, or given back.
        let is_place_free = replicas.any(|replica| replica.transport_stats().peers_evicted > 0);
        let bounds = [
            ("few places for clients", self.scenario.max_peers().is_some(), is_place_free),
            ("lengths at their bounds", self.scenario.is_at_bounds(), true),
            ("least bytes of promises", limits.promise_bytes == limits.value_bytes, true),
        ];
        for (kind, is_narrow, has_effect) in bounds {
            if is_narrow {
                *self.totals.faults.entry(kind).or_default() += 1;
            }
            if is_narrow && has_effect {
                self.totals.note_effect(kind);
            }
        }
    }

    /// True if a node leads, and all members are up and have applied the same slots.
    pub(super) fn is_level(&self) -> bool {
        let Some(members) = self.final_members() else { return false };
        let state = |rank: &usize| self.nodes[*rank].replica().map(Replica::state_digest);
        let Some(Some(first)) = members.first().map(state) else { return false };
        members.iter().all(|rank| state(rank) == Some(first))
    }
}

/// The least difference at which clocks count as apart.
const APART: Duration = Duration::from_millis(100);

/// The allowed multiple of the live data. The log's own multiple is 2, and it moves records a
/// little at each sync.
const STORAGE_MULTIPLE: u64 = 3;
/// Allowed beside the multiple: the segment being written, those that wait for the next one to
/// open, and the slack within which nothing is moved.
const STORAGE_SLACK_BYTES: u64 = 8 * SEGMENT_BYTES as u64;
/// Size of a record without its payload, its key included.
const RECORD_BYTES: u64 = 512;
/// With limits above this, the log drops hardly anything within a run.
const JUDGED_SLOTS_MAX: u64 = 64;
