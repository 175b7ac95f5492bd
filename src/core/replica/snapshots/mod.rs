//! Index snapshots of this node: taken, written in parts, or installed from peers; and rule 14.
//!
//! An applied slot is garbage if its value is not the current one of any key: it was superseded, or
//! never was current (a no-op, a failed compare-and-set, a repeated request, a delete). A value that
//! an export has pinned becomes garbage when the pin ends. The log may drop garbage at or below the
//! floor, which is never above the slot of the latest durable snapshot. A snapshot holds the
//! configuration in force and the whole state, but no shards.

pub(super) mod contents;
pub(super) mod garbage;
pub(super) mod pace;
#[cfg(test)]
mod tests;

use super::healing::REST;
use super::scrub::walk::Walk;
use super::{Output, Replica, ReplicaError};
use crate::config::{Epochs, Limits};
use crate::kv::{Applied, Entry, Execution, State, StorageStatus};
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::Paxos;
use crate::storage::{IndexSnapshot, Recovered, SettledEntry};
use crate::time::{Duration, Instant};
use crate::types::{DecodeError, Slot, ValueMeta};
use contents::{IndexEncoder, SnapshotContents};
use garbage::{AscendingSlots, Garbage};
use pace::Pace;
use std::collections::{BTreeSet, VecDeque};

/// The snapshots and the garbage of one node.
#[derive(Debug, Default)]
pub(super) struct Snapshots {
    /// Slot of the latest durable snapshot whose garbage has been collected.
    durable: Slot,
    /// Slot of the last snapshot begun.
    begun: Slot,
    /// The length of that snapshot.
    begun_bytes: u64,
    /// The time at which the last snapshot at rest began.
    rested_at: Option<Instant>,
    /// The highest floor that was given to the log, or waits for that.
    floor: Slot,
    /// The snapshot that is being encoded and written.
    encoder: Option<IndexEncoder>,
    garbage: Garbage,
    /// The approximate size in the log of the garbage since the last snapshot began.
    garbage_bytes: u64,
    /// Floors with slots for the log to drop.
    reclaims: VecDeque<(Slot, AscendingSlots)>,
    /// Slots for the log to drop now, up to a floor.
    dropping: Option<(Slot, Vec<Slot>)>,
    encode_pace: Pace,
    drop_pace: Pace,
    reclaimed_count: u64,
    restored_count: u64,
    /// The slots (after the first, up to the second) that were taken over from a peer's snapshot.
    /// This node may lack its shards of values in them.
    pub(super) skipped: Option<(Slot, Slot)>,
    /// Slots of current values whose records were lost here and are not restored yet.
    pub(super) lost: BTreeSet<Slot>,
    /// Slots of current values of which this node may owe further shards (`shares`).
    pub(super) owed: BTreeSet<Slot>,
    /// The first slot with surplus shards that no snapshot covers.
    uncovered_surplus: Option<Slot>,
    /// The time at which the last snapshot began.
    begun_at: Instant,
    /// Slot of the latest snapshot installed from a peer, which this node must still store itself.
    installed: Slot,
}

/// The state that a log restores at the start.
pub(super) struct Restored {
    pub(super) state: State,
    /// The slot of its index snapshot, and the epochs up to it.
    pub(super) base: Option<(Slot, Epochs)>,
    pub(super) snapshots: Snapshots,
}

impl Restored {
    /// Restores the state. The latest garbage before the snapshot is kept, as during operation.
    pub(super) fn new(recovered: &Recovered, limits: &Limits) -> Result<Self, ReplicaError> {
        let mut snapshots = Snapshots::default();
        let (mut state, mut base) = (State::new(), None);
        if let Some(index) = &recovered.index {
            let contents =
                decode(index).map_err(|error| ReplicaError::Index { slot: index.slot, error })?;
            base = Some((index.slot, contents.epochs));
            state = contents.state;
            (snapshots.durable, snapshots.begun) = (index.slot, index.slot);
            snapshots.skipped = contents.skipped;
        }
        // Values that are not current in the state are garbage, or were never chosen. (A node that
        // lost its state has applied nothing and cannot tell, so it keeps everything.)
        let covered = state.applied();
        let later = recovered.entries.iter().map(SettledEntry::from);
        let held =
            recovered.settled.iter().copied().chain(later).filter(|entry| entry.slot <= covered);
        // A slot with a current value is kept even if the log holds another value: the scrub
        // restores it.
        let current = state.by_version();
        let sized = held.clone().map(|entry| (entry.slot, entry.payload_bytes));
        snapshots.garbage.add_except(sized, &current);
        let mut is_found = vec![false; current.len()];
        for SettledEntry { slot, fingerprint, .. } in held {
            if let Ok(at) = current.binary_search_by_key(&slot, |entry| entry.version) {
                // A slot with a damaged record may have another one, with fewer shards.
                is_found[at] =
                    current[at].fingerprint == fingerprint && !recovered.faulty.contains(&slot);
            }
        }
        let lost = current.iter().zip(is_found).filter(|(_, is_found)| !is_found);
        snapshots.lost = lost.map(|(entry, _)| entry.version).collect();
        // The log's floor lags, because it becomes durable with the next segment; the snapshot is
        // durable.
        let floor = recovered.floor.max(snapshots.garbage.floor(&state, limits));
        snapshots.forget(floor.min(covered));
        Ok(Self { state, base, snapshots })
    }
}

impl Snapshots {
    /// True if this node may lack shards that it should hold.
    pub(super) fn is_repair_outstanding(&self) -> bool {
        self.skipped.is_some() || !self.lost.is_empty() || !self.owed.is_empty()
    }

    /// True if `slot` was taken over from a peer's snapshot.
    pub(super) fn is_skipped(&self, slot: Slot) -> bool {
        self.skipped.is_some_and(|(low, high)| slot > low && slot <= high)
    }

    /// What a new pass of the scrub must visit. A disk that has lost values is searched for more.
    pub(super) fn walk(&self, state: &State) -> Walk {
        if self.is_repair_outstanding() && self.lost.iter().all(|slot| self.is_skipped(*slot)) {
            Walk::missed(state, |slot| self.is_skipped(slot) || self.owed.contains(&slot))
        } else {
            Walk::ALL
        }
    }
}

impl Replica {
    /// Records the garbage that the applied value `meta` leaves.
    pub(super) fn note_garbage(&mut self, meta: &ValueMeta, execution: Option<Execution>) {
        self.healing.note_applied(meta.payload_bytes);
        if let Some(execution) = execution {
            self.count_applied(meta, execution);
        }
        if !execution.is_some_and(|execution| execution.is_current) {
            self.add_garbage(meta.slot(), meta.payload_bytes);
        }
        if let Some(Entry { version, payload_bytes, .. }) =
            execution.and_then(|execution| execution.superseded)
        {
            if !self.state.pins.keeps(version) {
                self.add_garbage(version, payload_bytes);
            }
            self.forget_loss(version);
        }
        if let Some(Applied::Mismatch { current }) = execution.map(|execution| execution.applied)
            && current > 0
            && breaks(Mutant::ForgetsMet)
        {
            self.snapshots.garbage.add(Slot(current), 0);
        }
    }

    fn add_garbage(&mut self, slot: Slot, payload_bytes: u32) {
        self.snapshots.garbage.add(slot, payload_bytes);
        self.snapshots.garbage_bytes += disk_bytes(payload_bytes, self.parts_of_value());
    }

    /// The fraction of each value that this node's log holds, as its inverse.
    pub(super) fn parts_of_value(&self) -> u64 {
        let has_copies = self.config.cluster.leader_copy && self.is_leader();
        if has_copies { 1 } else { u64::from(self.paxos.epoch().code.k()) }
    }

    /// Handles a snapshot that has become durable, and begins the next one when it is due.
    pub(super) fn advance_snapshots(&mut self, now: Instant) {
        self.release_pinned(now);
        let stored = self.paxos.stored_index();
        // No member will ask for the garbage in slots that all of them hold.
        let unneeded = self.healing.held_by_all.min(stored).max(self.snapshots.floor);
        if stored > self.snapshots.durable {
            self.snapshots.durable = stored;
            // On a nearly full disk, free space matters more than catching up slot by slot.
            let floor = if self.is_low {
                self.state.applied()
            } else {
                self.snapshots.garbage.floor(&self.state, &self.config.cluster.limits)
            };
            let is_covered = enforced(Rule::SnapshotCoversFloor, floor <= stored);
            self.snapshots.forget(unneeded.max(if is_covered { floor } else { stored }));
        } else if unneeded > self.snapshots.floor {
            self.snapshots.forget(unneeded);
        }
        if self.snapshots.encoder.is_some() {
            self.continue_snapshot(now);
        } else if self.is_snapshot_due(now) {
            self.snapshots.rested_at = self.is_resting(now).then_some(now);
            self.snapshots.begun_at = now;
            self.begin_snapshot();
        }
        self.snapshots.drop_next(now, self.state.applied(), self.items_at_once());
    }

    /// Counts the values that exports no longer need as garbage.
    fn release_pinned(&mut self, now: Instant) {
        let released = self.state.pins.poll_released(now);
        for entry in &released {
            self.add_garbage(entry.version, entry.payload_bytes);
        }
        // A pin expires without a slot, so on a full disk no snapshot might follow.
        if self.is_low && !released.is_empty() {
            self.forget_covered();
        }
    }

    /// The keys or slots of a step. They are more if a peer, this node's recovery or a full disk
    /// waits, or if large values become garbage meanwhile.
    fn items_at_once(&self) -> u64 {
        let snapshots = &self.snapshots;
        let is_hurry = self.is_low
            || snapshots.installed.max(self.paxos.wanted_index()) > snapshots.durable
            || snapshots.garbage_bytes > self.garbage_max() / 2;
        if is_hurry { pace::ITEMS_IN_A_HURRY } else { pace::ITEMS_AT_ONCE }
    }

    /// Drops all garbage that the durable snapshot covers, although peers that are behind may need
    /// it to catch up slot by slot. On a nearly full disk, free space matters more.
    pub(super) fn forget_covered(&mut self) {
        let floor = self.snapshots.durable.min(self.state.applied());
        self.snapshots.forget(floor);
    }

    /// Asks the log for its first surplus shards behind the last snapshot.
    pub(crate) fn look_for_surplus(&mut self, surplus_after: impl FnOnce(Slot) -> Option<Slot>) {
        self.snapshots.uncovered_surplus = surplus_after(self.snapshots.begun);
    }

    /// The bytes of garbage that make a snapshot due.
    fn garbage_max(&self) -> u64 {
        let live_bytes = self.state.live_bytes() / self.parts_of_value();
        let share = self.config.cluster.limits.garbage_bytes.max(live_bytes) / GARBAGE_PARTS;
        share + GARBAGE_PER_INDEX_BYTE * self.index_bytes()
    }

    /// About the length of an index snapshot.
    pub(super) fn index_bytes(&self) -> u64 {
        self.snapshots.begun_bytes.max(self.state.key_count() * KEY_BYTES)
    }

    fn is_snapshot_due(&self, now: Instant) -> bool {
        let (snapshots, limits) = (&self.snapshots, &self.config.cluster.limits);
        let settled = self.state.settled();
        if snapshots.installed > snapshots.begun {
            return true;
        }
        if snapshots.begun > snapshots.durable || settled == snapshots.begun {
            return false;
        }
        let since = settled.0 - snapshots.begun.0;
        let keys = self.state.key_count();
        let index_bytes = keys * RECORD_BYTES;
        let pause = || REST.max(Duration::from_micros(keys * REST_MICROS_PER_KEY));
        let is_rested = || {
            self.is_resting(now) && snapshots.rested_at.is_none_or(|at| now.since(at) >= pause())
        };
        // Surplus shards can be dropped only below a snapshot.
        let is_needless = |slot| slot > snapshots.begun && slot <= self.healing.held_by_all;
        let is_wanted = since >= limits.snapshot_slots.max(keys / 2)
            || self.paxos.wanted_index() > snapshots.begun
            || is_rested()
            || (snapshots.uncovered_surplus.is_some_and(is_needless)
                && now.since(snapshots.begun_at) >= pause())
            || (since >= SLOTS_MIN && snapshots.garbage_bytes >= self.garbage_max())
            || (since >= SLOTS_MIN && self.is_low && !snapshots.garbage.is_empty())
            || (self.is_low && snapshots.garbage_bytes > index_bytes);
        // The first snapshot has the policy and members of the cluster file, which may be wrong.
        let is_confirmed = || snapshots.durable > Slot::ZERO || self.has_confirmed_settings(now);
        is_wanted && !self.paxos.is_serving_index(now) && is_confirmed()
    }

    fn begin_snapshot(&mut self) {
        let (epochs, skipped) = (self.paxos.applied_epochs(), self.snapshots.skipped);
        let part_bytes = self.config.cluster.limits.page_bytes.max(PART_BYTES_MIN);
        let encoder = IndexEncoder::new(epochs, skipped, &mut self.state, part_bytes);
        let (slot, bytes, count) = (self.state.settled(), encoder.bytes(), encoder.parts());
        let large_bytes = self.config.cluster.limits.index_bytes;
        if bytes >= large_bytes {
            self.notices.push_back(format!(
                "the index has {bytes} bytes: a peer needs about twice as much memory to load it \
                 (limits.index_bytes = {large_bytes} is the size from which this is reported)"
            ));
        }
        self.trace(|| format!("index snapshot of {slot}: {count} parts"));
        let snapshots = &mut self.snapshots;
        (snapshots.encoder, snapshots.begun, snapshots.garbage_bytes) = (Some(encoder), slot, 0);
        snapshots.begun_bytes = bytes as u64;
        snapshots.encode_pace.rest(slot);
    }

    /// Encodes the next keys, and persists the parts that they fill.
    fn continue_snapshot(&mut self, now: Instant) {
        let least = (self.state.key_count() / STEPS + 1).min(self.items_at_once());
        let snapshots = &mut self.snapshots;
        let Some(encoder) = &mut snapshots.encoder else { return };
        let keys_max = snapshots.encode_pace.step(now, self.state.applied(), least);
        let Some(keys_max) = keys_max else { return };
        let records = encoder.step(&mut self.state, keys_max);
        let is_last = snapshots.encoder.take_if(|encoder| encoder.is_done()).is_some();
        self.paxos.persist_index(snapshots.begun, records, is_last);
    }

    /// Installs an index snapshot from a peer.
    pub(super) fn take_in_restored(&mut self, now: Instant) {
        let Some(index) = self.paxos.poll_restored() else { return };
        if self.free_bytes.is_some_and(|free| free < 2 * index.bytes.len() as u64) {
            let details = || format!("it has {} bytes; add disk space", index.bytes.len());
            return self.paxos.warn_sparingly(
                "has no disk space for an index snapshot",
                None,
                details,
            );
        }
        let contents = match decode(&index) {
            Ok(contents) => contents,
            Err(error) => {
                self.trace(|| format!("the index snapshot of {} is invalid: {error}", index.slot));
                return;
            }
        };
        let (before, last) = (self.state.settled(), self.paxos.last());
        if !self.paxos.install(now, index.slot, contents.epochs) {
            return;
        }
        let old = std::mem::replace(&mut self.state, contents.state);
        let snapshots = &mut self.snapshots;
        // This node's own snapshot in progress is of an older state. A new one begins at once.
        snapshots.encoder = None;
        snapshots.restored_count += 1;
        snapshots.installed = index.slot;
        let low = snapshots.skipped.map_or(before, |(low, _)| low.min(before));
        snapshots.skipped = Some((low, index.slot));
        // The log's records of these slots may be useless, and formerly current values may be
        // superseded. Only current values are kept.
        let held = (before.0 + 1..=last.0.min(index.slot.0)).map(|slot| (Slot(slot), 0));
        let former = old.by_version().into_iter().chain(old.pins.kept());
        let held = held.chain(former.map(|entry| (entry.version, entry.payload_bytes)));
        let current = self.state.by_version();
        let is_kept = |slot: &Slot| *slot <= before && breaks(Mutant::KeepsReplaced);
        snapshots.garbage.add_except(held.filter(|(slot, _)| !is_kept(slot)), &current);
        self.scrub.begin_repair(now, snapshots.walk(&self.state));
        self.count_anew();
        self.apply_chosen(now);
    }

    /// Number of index snapshots installed from peers since the start.
    #[must_use]
    pub const fn restored_count(&self) -> u64 {
        self.snapshots.restored_count
    }

    /// The slot of the index snapshot that is being written to this node's disk.
    #[must_use]
    pub fn snapshot_under_way(&self) -> Option<Slot> {
        let (begun, durable) = (self.snapshots.begun, self.snapshots.durable);
        (begun > durable).then_some(begun)
    }

    /// True while an index snapshot is written, or the garbage that it covers is dropped.
    #[must_use]
    pub fn has_snapshot_work(&self) -> bool {
        self.snapshot_under_way().is_some() || !self.snapshots.reclaims.is_empty()
    }

    /// Number of open slots that damage of this node's log has put in doubt; `None` for all of
    /// them. Until the damage is repaired, the node's promises do not count there.
    #[must_use]
    pub fn doubted_slots(&self) -> Option<u64> {
        self.paxos.doubted_slots()
    }

    /// The status of its index snapshots and shards.
    pub fn storage_status(&self) -> StorageStatus {
        let mut status = StorageStatus {
            snapshot: self.paxos.stored_index(),
            floor: self.paxos.floor(),
            reclaimed_count: self.snapshots.reclaimed_count,
            restored_count: self.snapshots.restored_count,
            restoring: self.paxos.restore_progress(),
            ..StorageStatus::default()
        };
        let is_repair = self.snapshots.is_repair_outstanding();
        self.scrub.report(&mut status, is_repair.then(|| self.state.key_count()));
        status
    }
}

impl Snapshots {
    /// Gives the garbage up to `floor` to the log.
    fn forget(&mut self, floor: Slot) {
        self.floor = self.floor.max(floor);
        let gone = self.garbage.take_up_to(floor);
        // Without any garbage, too, the log must learn whether a slot is in doubt (rule 19).
        if floor > Slot::ZERO || self.durable > Slot::ZERO {
            self.reclaims.push_back((floor, gone));
        }
    }

    /// When the next step is due.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let encode_at = self.encoder.is_some().then_some(self.encode_pace.step_at());
        let drop_at = (!self.reclaims.is_empty()).then_some(self.drop_pace.step_at());
        encode_at.into_iter().chain(drop_at).min()
    }

    /// Takes the next slots for the log to drop: `least` or more, if it has so many.
    fn drop_next(&mut self, now: Instant, applied: Slot, least: u64) {
        let Some((floor, slots)) = self.reclaims.front_mut() else {
            return self.drop_pace.rest(applied);
        };
        if self.dropping.is_none()
            && let Some(count) = self.drop_pace.step(now, applied, least)
        {
            self.dropping = Some((*floor, slots.take(count).collect()));
            if slots.is_empty() {
                self.reclaims.pop_front();
            }
        }
    }

    pub(super) fn poll_reclaim(&mut self, paxos: &mut Paxos) -> Option<Output> {
        let (floor, mut slots) = self.dropping.take()?;
        paxos.raise_floor(floor);
        if !slots.is_empty() && breaks(Mutant::NeverFrees) {
            slots.clear();
        }
        self.reclaimed_count += slots.len() as u64;
        let is_last = self.reclaims.is_empty();
        Some(Output::Reclaim { floor, slots, is_sound: paxos.is_sound(), is_last })
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.durable <= self.begun, "{} > {}", self.durable, self.begun);
        assert!(self.encoder.is_none() || self.begun > self.durable, "a durable one is encoded");
    }
}

/// Parses an index snapshot and checks that it is of the slot under which it was stored.
fn decode(index: &IndexSnapshot) -> Result<SnapshotContents, DecodeError> {
    let contents = SnapshotContents::decode(&index.bytes)?;
    let applied = contents.state.applied();
    if applied != index.slot {
        return Err(DecodeError::Invalid { field: "index slot", value: applied.0 });
    }
    Ok(contents)
}

/// Approximate size of a value of `payload_bytes` in one node's log.
const fn disk_bytes(payload_bytes: u32, k: u64) -> u64 {
    payload_bytes as u64 / k + RECORD_BYTES
}

/// Size of a record beside its shard.
const RECORD_BYTES: u64 = 200;
/// The log takes garbage for live data until the next snapshot, so it may reach only this part of
/// the live values.
const GARBAGE_PARTS: u64 = 16;
/// Beside that, a snapshot must free so many times its own length, or small values would pay too
/// much for it.
const GARBAGE_PER_INDEX_BYTE: u64 = 16;
/// The length of a short key with its entry in a snapshot.
const KEY_BYTES: u64 = 32;
/// The pause between snapshots at rest, which keeps them below about 100 kB a second.
const REST_MICROS_PER_KEY: u64 = 500;
/// Fewest slots between two snapshots.
const SLOTS_MIN: u64 = 16;
/// Smaller parts would cost more for their records than they hold.
const PART_BYTES_MIN: usize = 1024;
/// A small index is encoded in about so many steps.
const STEPS: u64 = 50;
