//! Index snapshots of this node: taken, written in parts, or installed from peers; and rule 14.
//!
//! An applied slot is garbage if its value is not the current one of any key: it was superseded, or
//! never was current (a no-op, a failed compare-and-set, a repeated request, a delete). The log may
//! drop garbage at or below the floor, which is never above the slot of the latest durable
//! snapshot. A snapshot holds the configuration in force and the whole state, but no shards.

use super::garbage::Garbage;
use super::snapshot_contents::{IndexEncoder, SnapshotContents};
use super::{Output, Replica, ReplicaError};
use crate::config::{Epochs, Limits};
use crate::kv::{Applied, Entry, Execution, State, StorageStatus};
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::Paxos;
use crate::storage::{IndexSnapshot, Recovered, RecoveredEntry};
use crate::time::{Duration, Instant};
use crate::types::{Bytes, DecodeError, Record, Slot, ValueMeta};
use std::collections::{BTreeSet, VecDeque};

/// The snapshots and the garbage of one node.
#[derive(Debug, Default)]
pub(super) struct Snapshots {
    /// Slot of the latest durable snapshot whose garbage has been collected.
    durable: Slot,
    /// Slot of the last snapshot begun.
    begun: Slot,
    /// The snapshot that is being encoded.
    encoder: Option<IndexEncoder>,
    /// Parts that are still to be persisted.
    parts: VecDeque<Record>,
    garbage: Garbage,
    /// The approximate size in the log of the garbage since the last snapshot began.
    garbage_bytes: u64,
    /// Floors with slots for the log to drop.
    reclaims: VecDeque<(Slot, Vec<Slot>)>,
    /// Slots for the log to drop now, up to a floor.
    dropping: Option<(Slot, Vec<Slot>)>,
    /// Times of the next step of the encoder, and of the next slots to drop. A million keys at once
    /// would keep clients waiting.
    encode_at: Instant,
    drop_at: Instant,
    /// The last slot applied before the encoder's last step.
    applied_at_step: Slot,
    reclaimed_count: u64,
    restored_count: u64,
    /// The slots (after the first, up to the second) that were taken over from a peer's snapshot.
    /// This node may lack its shards of values in them.
    pub(super) skipped: Option<(Slot, Slot)>,
    /// Slots of current values whose records were lost here and are not restored yet.
    pub(super) lost: BTreeSet<Slot>,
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
        let is_other = |entry: &&RecoveredEntry| {
            entry.meta.slot() <= covered && !state.is_current(&entry.meta)
        };
        let others = recovered.entries.iter().filter(is_other);
        let others = others.map(|entry| (entry.meta.slot(), entry.meta.payload_bytes));
        // A slot with a current value is kept even if the log holds another value: the scrub
        // restores it.
        let current: BTreeSet<Slot> = state.after(None).map(|(_, entry)| entry.version).collect();
        snapshots.garbage.add_except(others, &current);
        let is_faulty = |slot: &Slot| recovered.faulty.contains(slot);
        let is_found = |entry: &&RecoveredEntry| state.is_current(&entry.meta);
        let found = recovered.entries.iter().filter(is_found).map(|entry| entry.meta.slot());
        snapshots.lost = current;
        // A slot with a damaged record may have another one, with fewer shards.
        for slot in found.filter(|slot| !is_faulty(slot)) {
            snapshots.lost.remove(&slot);
        }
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
        self.skipped.is_some() || !self.lost.is_empty()
    }
}

impl Replica {
    /// Records the garbage that the applied value `meta` leaves.
    pub(super) fn note_garbage(&mut self, meta: &ValueMeta, execution: Option<Execution>) {
        let k = self.parts_of_value();
        let snapshots = &mut self.snapshots;
        if !execution.is_some_and(|execution| execution.is_current) {
            snapshots.garbage.add(meta.slot(), meta.payload_bytes);
            snapshots.garbage_bytes += disk_bytes(meta.payload_bytes, k);
        }
        if let Some(Entry { version, payload_bytes, .. }) =
            execution.and_then(|execution| execution.superseded)
        {
            snapshots.garbage.add(version, payload_bytes);
            snapshots.garbage_bytes += disk_bytes(payload_bytes, k);
        }
        if let Some(Applied::Mismatch { current }) = execution.map(|execution| execution.applied)
            && current > 0
            && breaks(Mutant::ForgetsMet)
        {
            snapshots.garbage.add(Slot(current), 0);
        }
    }

    /// The fraction of each value that this node's log holds, as its inverse.
    pub(super) fn parts_of_value(&self) -> u64 {
        let has_copies = self.config.cluster.leader_copy && self.is_leader();
        if has_copies { 1 } else { u64::from(self.paxos.epoch().code.k()) }
    }

    /// Handles a snapshot that has become durable, and begins the next one when it is due.
    pub(super) fn advance_snapshots(&mut self, now: Instant) {
        let stored = self.paxos.stored_index();
        if stored > self.snapshots.durable {
            self.snapshots.durable = stored;
            // On a nearly full disk, free space matters more than catching up slot by slot.
            let floor = if self.is_low {
                self.state.applied()
            } else {
                self.snapshots.garbage.floor(&self.state, &self.config.cluster.limits)
            };
            let is_covered = enforced(Rule::SnapshotCoversFloor, floor <= stored);
            self.snapshots.forget(if is_covered { floor } else { stored });
        }
        if self.snapshots.encoder.is_some() {
            self.continue_snapshot(now);
        } else if self.is_snapshot_due(now) {
            self.begin_snapshot();
        }
        self.snapshots.drop_next(now);
    }

    /// Drops all garbage that the durable snapshot covers, although peers that are behind may need
    /// it to catch up slot by slot. On a nearly full disk, free space matters more.
    pub(super) fn forget_covered(&mut self) {
        let floor = self.snapshots.durable.min(self.state.applied());
        self.snapshots.forget(floor);
    }

    fn is_snapshot_due(&self, now: Instant) -> bool {
        let (snapshots, limits) = (&self.snapshots, &self.config.cluster.limits);
        let applied = self.state.applied();
        if snapshots.installed > snapshots.begun {
            return true;
        }
        if snapshots.begun > snapshots.durable {
            return false;
        }
        let since = applied.0 - snapshots.begun.0;
        let k = self.parts_of_value();
        let keys = self.state.key_count();
        let index_bytes = keys * RECORD_BYTES;
        let live_bytes = self.state.live_bytes() / k + index_bytes;
        let garbage_max = limits.garbage_bytes.max(live_bytes);
        let is_wanted = since >= limits.snapshot_slots.max(keys / 2)
            || self.paxos.wanted_index() > snapshots.begun
            || (since >= SLOTS_MIN && snapshots.garbage_bytes >= garbage_max)
            || (since >= SLOTS_MIN && self.is_low && !snapshots.garbage.is_empty())
            || (since > 0 && self.is_low && snapshots.garbage_bytes > index_bytes);
        is_wanted && !self.paxos.is_serving_index(now)
    }

    fn begin_snapshot(&mut self) {
        let (epochs, skipped) = (self.paxos.applied_epochs(), self.snapshots.skipped);
        let part_bytes = self.config.cluster.limits.page_bytes.max(PART_BYTES_MIN);
        let encoder = IndexEncoder::new(epochs, skipped, &mut self.state, part_bytes);
        self.snapshots.encoder = Some(encoder);
        let applied = self.state.applied();
        (self.snapshots.begun, self.snapshots.applied_at_step) = (applied, applied);
        self.snapshots.garbage_bytes = 0;
    }

    /// Encodes the next keys. After the last one, the parts are persisted a few at a time.
    fn continue_snapshot(&mut self, now: Instant) {
        let snapshots = &mut self.snapshots;
        let Some(encoder) = snapshots.encoder.as_mut().filter(|_| snapshots.encode_at <= now)
        else {
            return;
        };
        snapshots.encode_at = now + STEP_INTERVAL;
        // Each slot applied since the last step may have added a key to what is left.
        let added = self.state.applied().0 - snapshots.applied_at_step.0;
        snapshots.applied_at_step = self.state.applied();
        let keys_max = (self.state.key_count() / STEPS + 1).min(KEYS_AT_ONCE) + added;
        let keys_max = usize::try_from(keys_max).unwrap_or(usize::MAX);
        let Some(parts) = encoder.step(&mut self.state, keys_max) else { return };
        snapshots.encoder = None;
        let slot = snapshots.begun;
        let bytes: usize = parts.iter().map(Bytes::len).sum();
        let large_bytes = self.config.cluster.limits.index_bytes;
        if bytes >= large_bytes {
            self.notices.push_back(format!(
                "the index has {bytes} bytes: a peer needs about twice as much memory to take it \
                 over (limits.index_bytes = {large_bytes} is the size from which this is reported)"
            ));
        }
        let count = u32::try_from(parts.len()).unwrap_or(u32::MAX);
        self.trace(|| format!("index snapshot of {slot}: {count} parts"));
        let record =
            |(part, bytes)| Record::Index { slot, part, parts: count, bytes, floor: Slot::ZERO };
        self.snapshots.parts = (0..).zip(parts).map(record).collect();
        self.persist_parts();
    }

    /// Persists the next parts: few at once, so that a large snapshot does not delay other records.
    pub(super) fn persist_parts(&mut self) {
        let parts = &mut self.snapshots.parts;
        if parts.is_empty() {
            return;
        }
        let records: Vec<Record> = parts.drain(..parts.len().min(PARTS_AT_ONCE)).collect();
        let is_last = parts.is_empty();
        self.paxos.persist_index(self.snapshots.begun, records, is_last);
    }

    /// Installs an index snapshot from a peer.
    pub(super) fn take_in_restored(&mut self, now: Instant) {
        let Some(index) = self.paxos.poll_restored() else { return };
        let contents = match decode(&index) {
            Ok(contents) => contents,
            Err(error) => {
                self.trace(|| format!("the index snapshot of {} is none: {error}", index.slot));
                return;
            }
        };
        let (before, last) = (self.state.applied(), self.paxos.last());
        if !self.paxos.install(now, index.slot, contents.epochs) {
            return;
        }
        let old = std::mem::replace(&mut self.state, contents.state);
        let snapshots = &mut self.snapshots;
        // This node's own snapshot in progress is of an older state. A new one begins at once.
        snapshots.encoder = None;
        snapshots.parts.clear();
        snapshots.restored_count += 1;
        snapshots.installed = index.slot;
        let low = snapshots.skipped.map_or(before, |(low, _)| low.min(before));
        snapshots.skipped = Some((low, index.slot));
        // The log's records of these slots may be useless, and formerly current values may be
        // superseded. Only current values are kept.
        let held = (before.0 + 1..=last.0.min(index.slot.0)).map(|slot| (Slot(slot), 0));
        let held = held.chain(old.after(None).map(|(_, of)| (of.version, of.payload_bytes)));
        let current: BTreeSet<Slot> =
            self.state.after(None).map(|(_, entry)| entry.version).collect();
        let is_kept = |slot: &Slot| *slot <= before && breaks(Mutant::KeepsReplaced);
        snapshots.garbage.add_except(held.filter(|(slot, _)| !is_kept(slot)), &current);
        self.scrub.begin_repair(now);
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
        let gone = self.garbage.take_up_to(floor);
        // Without any garbage, too, the log must learn whether a slot is in doubt (rule 19).
        if floor > Slot::ZERO || self.durable > Slot::ZERO {
            self.reclaims.push_back((floor, gone));
        }
    }

    /// When the next step is due.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let encode_at = self.encoder.is_some().then_some(self.encode_at);
        let drop_at = (!self.reclaims.is_empty()).then_some(self.drop_at);
        encode_at.into_iter().chain(drop_at).min()
    }

    /// Takes the next slots for the log to drop.
    fn drop_next(&mut self, now: Instant) {
        if self.drop_at > now || self.dropping.is_some() {
            return;
        }
        if let Some((floor, slots)) = self.reclaims.front_mut() {
            let mut gone = slots.split_off(slots.len().saturating_sub(SLOTS_AT_ONCE));
            // Neighbours share pages of the log's index.
            gone.sort_unstable();
            self.dropping = Some((*floor, gone));
            self.drop_at = now + STEP_INTERVAL;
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
        assert!(self.parts.is_empty() || self.begun > self.durable, "parts of a durable snapshot");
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
/// Fewest slots between two snapshots.
const SLOTS_MIN: u64 = 16;
/// Smaller parts would cost more for their records than they hold.
const PART_BYTES_MIN: usize = 1024;
const PARTS_AT_ONCE: usize = 4;
/// A small index is encoded in about so many steps, a large one in steps of so many keys.
const STEPS: u64 = 50;
const KEYS_AT_ONCE: u64 = 2000;
const STEP_INTERVAL: Duration = Duration::from_millis(1);
/// The log drops so many slots in less than a millisecond.
const SLOTS_AT_ONCE: usize = 2000;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paxos::{self, Message};
    use crate::replica::encode_index;
    use crate::replica::testing::{first_of_three, put_values, value_of};
    use crate::types::{Ballot, ShardSet};

    impl Snapshots {
        /// Breaks an invariant, to test that it is checked.
        pub(in crate::replica) fn miscount(&mut self) {
            self.durable = self.begun.next();
        }
    }

    #[test]
    fn a_disk_that_gets_full_forgets_what_the_last_snapshot_covers() {
        let mut replica = first_of_three();
        put_values(&mut replica, 30, 100);
        (replica.snapshots.begun, replica.snapshots.durable) = (Slot(20), Slot(20));
        replica.snapshots.garbage.add(Slot(5), 100);
        replica.snapshots.garbage.add(Slot(25), 100);
        // A nearly full disk accepts no put that would make another snapshot due.
        replica.handle_space(Instant::ZERO, true);
        assert_eq!(replica.snapshots.reclaims, [(Slot(20), vec![Slot(5)])]);
        assert_eq!(replica.snapshots.garbage.take_up_to(Slot(30)), [Slot(25)]);
    }

    #[test]
    fn a_snapshot_ends_however_fast_keys_are_put() {
        let mut replica = first_of_three();
        put_values(&mut replica, 30, 100);
        let (code, mut slot) = (replica.paxos.epoch().code, 30);
        replica.begin_snapshot();
        for step in 0..100 {
            for _ in 0..10 {
                slot += 1;
                replica.state.apply(&value_of(slot, code, 100)).expect("a put");
            }
            replica.continue_snapshot(Instant::ZERO + STEP_INTERVAL * step);
        }
        assert!(replica.snapshots.encoder.is_none());
    }

    #[test]
    fn a_snapshot_from_a_peer_ends_the_encoding_of_an_older_one() {
        let (mut replica, mut peer, now) = (first_of_three(), first_of_three(), Instant::ZERO);
        put_values(&mut replica, 30, 100);
        put_values(&mut peer, 40, 100);
        replica.begin_snapshot();
        replica.continue_snapshot(now);
        assert!(replica.snapshots.encoder.is_some(), "no key is left to encode");
        // The peer has dropped the next slot, and sends its snapshot instead.
        let (slot, missing, entries) = (Slot(40), vec![Slot(1)], Vec::new());
        let bytes = encode_index(peer.paxos.applied_epochs(), None, &peer.state);
        replica.paxos.bar(now, false);
        for message in [
            Message::Shards { applied: slot, floor: slot, missing, entries },
            Message::IndexPart { slot, part: 0, parts: 1, bytes },
        ] {
            replica.paxos.handle_message(now, 1, message);
        }
        replica.take_in_restored(now);
        // The older encoding would end here without its other keys, and be stored.
        let mut stored = Vec::new();
        for step in 0..100 {
            let now = now + STEP_INTERVAL * step;
            replica.advance_snapshots(now);
            while let Some(output) = replica.paxos.poll_output(now) {
                let paxos::Output::Persist { records, .. } = output else { continue };
                for record in records {
                    let Record::Index { slot, bytes, .. } = record else { continue };
                    let contents = decode(&IndexSnapshot { slot, bytes });
                    stored.push(contents.map(|contents| contents.state.applied()));
                }
            }
        }
        assert_eq!(stored, [Ok(slot)], "one whole snapshot must be stored");
    }

    #[test]
    fn many_slots_are_dropped_in_steps_of_a_timer() {
        let (mut snapshots, mut paxos) = (Snapshots::default(), first_of_three().paxos);
        let count = 2 * SLOTS_AT_ONCE + 1;
        snapshots.reclaims.push_back((Slot::ZERO, vec![Slot::ZERO; count]));
        let (mut now, mut dropped) = (Instant::ZERO, 0);
        while let Some(due) = snapshots.poll_timeout() {
            now = now.max(due);
            snapshots.drop_next(now);
            snapshots.drop_next(now + STEP_INTERVAL);
            let Some(Output::Reclaim { slots, is_last, .. }) = snapshots.poll_reclaim(&mut paxos)
            else {
                panic!("nothing is dropped at {now:?}");
            };
            dropped += slots.len();
            assert_eq!(is_last, dropped == count);
            assert!(slots.len() <= SLOTS_AT_ONCE && snapshots.poll_reclaim(&mut paxos).is_none());
        }
        assert_eq!(dropped, count);
    }

    #[test]
    fn parts_make_the_snapshot_of_the_first_moment() {
        for part_bytes in [1, 7, 100, 1 << 20] {
            let mut replica = first_of_three();
            put_values(&mut replica, 30, 100);
            let epochs = replica.paxos.applied_epochs();
            let skipped = Some((Slot(1), Slot(2)));
            let whole = encode_index(epochs, skipped, &replica.state);
            let mut encoder = IndexEncoder::new(epochs, skipped, &mut replica.state, part_bytes);
            let mut slot = 30;
            let parts = std::iter::from_fn(|| {
                slot += 1;
                let value = value_of(slot, replica.paxos.epoch().code, 100);
                replica.state.apply(&value).expect("a put");
                Some(encoder.step(&mut replica.state, 3))
            });
            assert_eq!(parts.flatten().next().expect("an end").concat(), whole);
        }
    }

    #[test]
    fn a_current_value_whose_record_is_gone_is_a_loss() {
        let mut replica = first_of_three();
        put_values(&mut replica, 3, 100);
        let code = replica.paxos.epoch().code;
        let bytes = encode_index(replica.paxos.applied_epochs(), None, &replica.state);
        let restored = |slots: &[u64]| {
            let entry = |slot: &u64| RecoveredEntry {
                ballot: Ballot { round: 1, node: 0 },
                meta: value_of(*slot, code, 100),
                shards: ShardSet::one(0),
            };
            let recovered = Recovered {
                index: Some(IndexSnapshot { slot: Slot(3), bytes: bytes.clone() }),
                entries: slots.iter().map(entry).collect(),
                ..Recovered::default()
            };
            let restored = Restored::new(&recovered, &Limits::default()).expect("a state");
            restored.snapshots.is_repair_outstanding()
        };
        assert!(!restored(&[2, 3]), "the session needs no record");
        assert!(restored(&[3]) && restored(&[]));
    }
}
