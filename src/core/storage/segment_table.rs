//! The segments of a log, and the sums of their sizes.
//!
//! The sums are needed after each sync, and a large log has thousands of segments. Invariant: the
//! sums are up to date, because a segment changes only through its table.

use super::emptying::SlotRuns;
use super::index::RecordPlace;
use super::log::LogUsage;
use crate::types::Slot;
use std::collections::BTreeMap;
use std::ops::{Add as _, Deref, Sub as _};

/// One segment file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Segment {
    /// Offset of the end of its records; set when the next segment is started.
    pub end: u32,
    /// Length of its file.
    pub allocated_bytes: u64,
    /// Number of records that slots still need.
    pub records: u64,
    pub record_bytes: u64,
    pub payload_bytes: u64,
    /// Size of needed parts of index snapshots.
    pub snapshot_bytes: u64,
    pub slots: SlotRuns,
    /// The highest slot of its records.
    pub last_slot: Slot,
    /// True if the segment is damaged. It is then kept until no slot is in doubt.
    pub is_damaged: bool,
}

impl Segment {
    fn add(&mut self, slot: Slot, place: RecordPlace) {
        self.records += 1;
        self.record_bytes += u64::from(place.bytes);
        self.payload_bytes += u64::from(place.body_bytes);
        self.slots.push(slot);
        self.last_slot = self.last_slot.max(slot);
    }

    fn remove(&mut self, place: RecordPlace) {
        self.records = self.records.saturating_sub(1);
        self.record_bytes = self.record_bytes.saturating_sub(u64::from(place.bytes));
        self.payload_bytes = self.payload_bytes.saturating_sub(u64::from(place.body_bytes));
    }

    /// True if nothing in the segment is needed.
    pub(super) const fn is_dead(&self) -> bool {
        self.records == 0 && self.snapshot_bytes == 0 && !self.is_damaged
    }
}

/// The segments by their numbers.
#[derive(Debug, Default)]
pub(super) struct SegmentTable {
    segments: BTreeMap<u32, Segment>,
    sums: Sizes,
}

impl Deref for SegmentTable {
    type Target = BTreeMap<u32, Segment>;

    fn deref(&self) -> &Self::Target {
        &self.segments
    }
}

impl SegmentTable {
    pub(super) fn insert(&mut self, number: u32, segment: Segment) {
        self.segments.entry(number).or_default();
        self.change(number, |new| *new = segment);
    }

    pub(super) fn remove(&mut self, number: u32) {
        if let Some(segment) = self.segments.remove(&number) {
            self.sums.count(&segment, u64::sub);
        }
    }

    /// Changes a segment; `None` if there is none of this number.
    pub(super) fn change(&mut self, number: u32, change: impl FnOnce(&mut Segment)) -> Option<()> {
        let segment = self.segments.get_mut(&number)?;
        self.sums.count(segment, u64::sub);
        change(segment);
        self.sums.count(segment, u64::add);
        Some(())
    }

    /// Counts a record that `slot` needs.
    pub(super) fn add_record(&mut self, slot: Slot, place: RecordPlace) {
        let known = self.change(place.segment, |segment| segment.add(slot, place));
        known.expect("records are placed in known segments");
    }

    /// Counts a record as dead.
    pub(super) fn drop_record(&mut self, place: RecordPlace) {
        self.change(place.segment, |segment| segment.remove(place));
    }

    pub(super) fn forget_damage(&mut self) {
        self.segments.values_mut().for_each(|segment| segment.is_damaged = false);
    }

    /// The space of the segments, of which the current one ends at `cursor`.
    pub(super) fn usage(&self, cursor: u32) -> LogUsage {
        let Sizes { sealed, allocated, records, payload, snapshots, memory } = self.sums;
        LogUsage {
            payload_bytes: payload,
            record_bytes: records,
            snapshot_bytes: snapshots,
            dead_bytes: (sealed + u64::from(cursor)).saturating_sub(records + snapshots),
            allocated_bytes: allocated,
            segments: self.segments.len() as u64,
            index_bytes: memory,
            ..LogUsage::default()
        }
    }

    pub(super) fn check_invariants(&self) {
        let mut sums = Sizes::default();
        self.segments.values().for_each(|segment| sums.count(segment, u64::add));
        assert_eq!(sums, self.sums, "sizes of the segments");
    }
}

/// Sums of bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Sizes {
    sealed: u64,
    allocated: u64,
    records: u64,
    payload: u64,
    snapshots: u64,
    memory: u64,
}

impl Sizes {
    /// Adds or subtracts the sizes of `segment`.
    fn count(&mut self, segment: &Segment, operation: impl Fn(u64, u64) -> u64) {
        self.sealed = operation(self.sealed, segment.end.into());
        self.allocated = operation(self.allocated, segment.allocated_bytes);
        self.records = operation(self.records, segment.record_bytes);
        self.payload = operation(self.payload, segment.payload_bytes);
        self.snapshots = operation(self.snapshots, segment.snapshot_bytes);
        self.memory = operation(self.memory, segment.slots.memory_bytes() as u64);
    }
}
