//! Holds the value records that recovery has read, until it knows which of them are still valid.
//!
//! A log has millions of such records, so they determine how much memory a start needs. They are
//! kept in pages that are freed one by one. Records of settled slots are kept without their headers.

use super::disk::Disk;
use super::index::{SlotEntry, ValuePart};
use super::segments::SegmentLog;
use super::stored::{RecoveredEntry, SettledEntry};
use crate::types::{Code, Epoch, Slot, ValueId, ValueMeta};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct ReplayedValues {
    /// The records of neighbouring slots, in the order of writing.
    pages: BTreeMap<u64, Vec<ReplayedRecord>>,
    /// The last slot that becomes a [`SettledEntry`].
    settled: Option<Slot>,
}

struct ReplayedRecord {
    id: ValueId,
    part: ValuePart,
    value: ReplayedValue,
}

enum ReplayedValue {
    Whole(Box<ValueMeta>),
    Settled { payload_bytes: u32, fingerprint: u32, epoch: Epoch, code: Code },
}

impl ReplayedValues {
    pub(super) const fn new(settled: Option<Slot>) -> Self {
        Self { pages: BTreeMap::new(), settled }
    }

    pub(super) fn add(&mut self, meta: ValueMeta, part: ValuePart) {
        let ValueMeta { id, payload_bytes, epoch, code, .. } = meta;
        let value = if self.settled.is_some_and(|last| id.slot <= last) {
            ReplayedValue::Settled { payload_bytes, fingerprint: meta.fingerprint(), epoch, code }
        } else {
            ReplayedValue::Whole(Box::new(meta))
        };
        self.pages.entry(page_of(id.slot)).or_default().push(ReplayedRecord { id, part, value });
    }

    pub(super) fn remove(&mut self, slot: Slot) {
        if let Some(page) = self.pages.get_mut(&page_of(slot)) {
            page.retain(|record| record.id.slot != slot);
        }
    }

    /// Removes the records of the slots above `last`, and returns these slots.
    pub(super) fn remove_above(&mut self, last: Slot) -> BTreeSet<Slot> {
        let pages = self.pages.range_mut(page_of(last)..).map(|(_, page)| page);
        let removed = pages.flat_map(|page| page.extract_if(.., |record| record.id.slot > last));
        removed.map(|record| record.id.slot).collect()
    }

    /// Enters the records that count into `log`, and returns the values by ascending slots.
    pub(super) fn install<D: Disk>(
        self,
        log: &mut SegmentLog<D>,
    ) -> (Vec<SettledEntry>, Vec<RecoveredEntry>) {
        // A list that grows leaves its smaller copies behind, which allocators give back late.
        let records = self.pages.values().flatten();
        let whole = records
            .clone()
            .filter(|record| matches!(record.value, ReplayedValue::Whole(_)))
            .count();
        let mut settled = Vec::with_capacity(records.count() - whole);
        let mut entries = Vec::with_capacity(whole);
        for mut page in self.pages.into_values() {
            // The sort is stable, so the records of a slot stay in the order of writing.
            page.sort_by_key(|record| record.id.slot);
            let mut records = page.into_iter().peekable();
            while let Some(ReplayedRecord { id, part, mut value }) = records.next() {
                let (slot, mut entry) = (id.slot, SlotEntry::new(id, part));
                while let Some(later) = records.next_if(|later| later.id.slot == slot) {
                    let before = entry.id;
                    entry.join(later.id, later.part);
                    if entry.id != before {
                        value = later.value;
                    }
                }
                log.set_parts(slot, &entry.parts);
                entry.parts.iter().for_each(|part| log.segments.add_record(slot, part.place));
                match value {
                    ReplayedValue::Whole(meta) => {
                        let (ballot, shards) = (entry.ballot, entry.shards());
                        log.found.insert(slot, (meta.shape(), shards));
                        entries.push(RecoveredEntry { ballot, meta: *meta, shards });
                    }
                    ReplayedValue::Settled { payload_bytes, fingerprint, epoch, code } => {
                        log.found.insert(slot, ((epoch, code), entry.shards()));
                        settled.push(SettledEntry { slot, payload_bytes, fingerprint });
                    }
                }
            }
        }
        (settled, entries)
    }
}

const fn page_of(slot: Slot) -> u64 {
    slot.0 / SLOTS_PER_PAGE
}

/// A damaged record costs a search of one page.
const SLOTS_PER_PAGE: u64 = 256;
