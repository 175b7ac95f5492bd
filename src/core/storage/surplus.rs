//! Dropping some shards of a value: the others are appended anew, and its old records count as
//! dead.
//!
//! The caller obeys rule 2. No record says that shards are dropped. A start that still finds the
//! old records unites them with the new one, and the surplus is dropped again. So a crash at any
//! point leaves the shards to keep, and older programs can read the log.

use super::disk::Disk;
use super::error::LogError;
use super::index::ValuePart;
use super::log::{Backing, Log};
use super::segments::SegmentLog;
use super::stored::StoredValue;
use crate::types::{Record, ShardSet, Slot};
use std::collections::BTreeSet;

impl<D: Disk> Log<D> {
    /// Visits the next values up to `until` that have several shards here, and leaves of each what
    /// `kept` says, if all of that is intact. Returns the bytes read, about `budget_bytes` at most.
    pub(crate) fn drop_surplus(
        &mut self,
        until: Slot,
        budget_bytes: u64,
        kept: impl Fn(&StoredValue) -> Option<ShardSet>,
    ) -> Result<u64, LogError> {
        let (slots, bytes) = self.next_surplus(until, budget_bytes);
        if slots.is_empty() {
            return Ok(0);
        }
        if let Backing::Disk(log) = &mut self.backing {
            let room = log.room()?;
            if !log.has_room_for(bytes, room) {
                return Ok(0);
            }
        }
        for slot in slots {
            match &mut self.backing {
                Backing::Disk(log) => log.surplus.remove(&slot),
                Backing::Memory { log, .. } => log.surplus.remove(&slot),
            };
            let Some(mut value) = self.read(slot)? else { continue };
            let intact: ShardSet = value.shards.iter().map(|shard| shard.index).collect();
            let is_less = |kept: &ShardSet| {
                intact.contains_all(*kept) && intact.union(value.damaged) != *kept
            };
            let Some(kept) = kept(&value).filter(is_less) else { continue };
            value.shards.retain(|shard| kept.contains(shard.index));
            match &mut self.backing {
                Backing::Disk(log) => log.replace(value, kept)?,
                Backing::Memory { log, .. } => log.replace(value),
            }
        }
        for slot in self.next_surplus(until, budget_bytes).0 {
            self.read_ahead(slot);
        }
        Ok(bytes)
    }

    /// Starts a new segment now if the next step of [`Self::drop_surplus`] might have to.
    pub(crate) fn make_room_for_surplus(
        &mut self,
        until: Slot,
        budget_bytes: u64,
    ) -> Result<(), LogError> {
        let (slots, bytes) = self.next_surplus(until, budget_bytes);
        let Backing::Disk(log) = &mut self.backing else { return Ok(()) };
        let room = log.room()?;
        if slots.is_empty() || !log.has_room_for(bytes, room) {
            return Ok(());
        }
        log.check_alive()?;
        let made = log.make_room(bytes);
        log.has_failed |= made.is_err();
        made
    }

    /// The first slot after `slot` that may have surplus shards here.
    pub fn surplus_after(&self, slot: Slot) -> Option<Slot> {
        self.surplus().range(slot.next()..).next().copied()
    }

    /// Does a step that gives the space of dropped shards back, and returns false if none is left.
    /// Other cleaning goes in step with the writes, of which a light load has too few.
    pub(crate) fn free_surplus(&mut self, budget_bytes: u64) -> Result<bool, LogError> {
        let Backing::Disk(log) = &mut self.backing else { return Ok(false) };
        if log.shed_bytes == 0 || log.shed_bytes < 2 * log.usual_bytes() {
            return Ok(false);
        }
        if log.compact(budget_bytes)? == 0 {
            // A log that has dropped nothing keeps no dead segment for later use.
            (log.shed_bytes, log.dropped_bytes) = (0, 0);
            let rolled = log.seal().and_then(|()| log.open_segment(0));
            log.has_failed |= rolled.is_err();
            rolled?;
        }
        Ok(true)
    }

    /// The slots that may have surplus shards here.
    pub(crate) fn surplus(&self) -> &BTreeSet<Slot> {
        match &self.backing {
            Backing::Disk(log) => &log.surplus,
            Backing::Memory { log, .. } => &log.surplus,
        }
    }

    /// The slots of the next step, and the bytes that they cost.
    fn next_surplus(&self, until: Slot, budget_bytes: u64) -> (Vec<Slot>, u64) {
        let (mut slots, mut bytes) = (Vec::new(), 0);
        for slot in self.surplus().range(..=until) {
            slots.push(*slot);
            bytes += (self.held_bytes(*slot) as u64).max(VALUE_BYTES_MIN);
            if bytes >= budget_bytes {
                break;
            }
        }
        (slots, bytes)
    }
}

impl<D: Disk> SegmentLog<D> {
    /// Sets the records of a slot's value, and notes if they have several shards.
    pub(super) fn set_parts(&mut self, slot: Slot, parts: &[ValuePart]) {
        if parts.iter().fold(ShardSet::EMPTY, |all, part| all.union(part.shards)).count() > 1 {
            self.surplus.insert(slot);
        }
        self.index.set(slot, parts);
    }

    /// Makes `value`, which has the shards `kept`, the only record of its slot.
    fn replace(&mut self, value: StoredValue, kept: ShardSet) -> Result<(), LogError> {
        let StoredValue { ballot, meta, shards, .. } = value;
        let slot = meta.slot();
        let placed = self.place_new(&Record::Accept { ballot, meta, shards });
        self.has_failed |= placed.is_err();
        let place = placed?;
        for old in self.index.places(slot) {
            self.segments.drop_record(*old);
            self.shed_bytes += u64::from(old.bytes);
        }
        self.segments.add_record(slot, place);
        self.index.set(slot, &[ValuePart { place, ballot, shards: kept }]);
        Ok(())
    }
}

/// A value costs at least the read of a block.
const VALUE_BYTES_MIN: u64 = 4096;
