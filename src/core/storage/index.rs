//! An index from slots to records. It takes about 17 bytes for a new slot, and under 200 for an old
//! one whose neighbours are all dropped. A value that is spread over several records takes more.
//!
//! It knows places, not contents. [`SlotEntry`] decides which records belong to a slot's value, in
//! the same way for appending and for replaying: a record with the same value id joins (rule 2), and
//! one with another id replaces the value if its ballot is not lower.

use super::index_page::{PAGE_SLOTS, Page};
use crate::mutant::{Mutant, breaks};
use crate::types::{Ballot, ShardSet, Slot, ValueId};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The place of a record in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RecordPlace {
    pub segment: u32,
    pub offset: u32,
    /// Length of the whole record.
    pub bytes: u32,
    /// Length of the body, which holds a value's shards.
    pub body_bytes: u32,
}

/// One record of a slot's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ValuePart {
    pub place: RecordPlace,
    pub ballot: Ballot,
    pub shards: ShardSet,
}

/// A slot's value with the records that hold it, oldest first; at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SlotEntry {
    pub ballot: Ballot,
    pub id: ValueId,
    pub parts: Vec<ValuePart>,
}

impl SlotEntry {
    pub(super) fn new(id: ValueId, part: ValuePart) -> Self {
        Self { ballot: part.ballot, id, parts: vec![part] }
    }

    /// Takes in a later record, of the value `id`. Returns the records that are no longer needed.
    pub(super) fn join(&mut self, id: ValueId, part: ValuePart) -> Vec<ValuePart> {
        let is_less = !part.shards.contains_all(self.shards());
        if self.id != id || (is_less && breaks(Mutant::ReplacesShards)) {
            // Ballots only grow in the log, so a record at a lower one replaces nothing.
            if part.ballot < self.ballot {
                return vec![part];
            }
            return std::mem::replace(self, Self::new(id, part)).parts;
        }
        self.ballot = self.ballot.max(part.ballot);
        self.parts.push(part);
        let (mut kept, mut dropped) = (Vec::with_capacity(self.parts.len()), Vec::new());
        let mut later = ShardSet::EMPTY;
        for part in self.parts.drain(..).rev() {
            let is_covered = later.contains_all(part.shards)
                && kept.iter().any(|k: &ValuePart| k.ballot >= part.ballot);
            if is_covered {
                dropped.push(part);
            } else {
                later = later.union(part.shards);
                kept.push(part);
            }
        }
        kept.reverse();
        self.parts = kept;
        dropped
    }

    /// The shards that its records name.
    pub(super) fn shards(&self) -> ShardSet {
        self.parts.iter().fold(ShardSet::EMPTY, |set, part| set.union(part.shards))
    }
}

/// The index from slots to places.
#[derive(Debug, Default)]
pub(super) struct SlotIndex {
    /// The newest page comes first, because the tree searches each of its nodes from the front.
    pages: BTreeMap<Reverse<u64>, Page>,
    /// The capacity of all pages.
    capacity: usize,
    spread: BTreeMap<Slot, Vec<RecordPlace>>,
    slots: usize,
}

impl SlotIndex {
    /// The places of a slot's records, oldest first; empty without a value.
    pub(super) fn places(&self, slot: Slot) -> &[RecordPlace] {
        let (page, at) = position(slot);
        match self.pages.get(&page).map(|page| page.get(at)) {
            None | Some(&NONE) => &[],
            Some(&SPREAD) => self.spread.get(&slot).map_or(&[], Vec::as_slice),
            Some(place) => std::slice::from_ref(place),
        }
    }

    /// Sets the places of a slot's records.
    pub(super) fn set(&mut self, slot: Slot, parts: &[ValuePart]) {
        let place = match parts {
            [] => NONE,
            [one] => one.place,
            [..] => SPREAD,
        };
        let (number, at) = position(slot);
        let page = self.pages.entry(number).or_default();
        self.capacity -= page.capacity();
        let old = page.replace(at, place);
        if page.is_empty() {
            self.pages.remove(&number);
        } else {
            self.capacity += page.capacity();
        }
        self.slots += usize::from(place != NONE);
        self.slots -= usize::from(old != NONE);
        if parts.len() > 1 {
            self.spread.insert(slot, parts.iter().map(|part| part.place).collect());
        } else if old == SPREAD {
            self.spread.remove(&slot);
        }
    }

    /// Records that a record was copied to another place.
    pub(super) fn replace(&mut self, slot: Slot, from: RecordPlace, to: RecordPlace) {
        let (page, at) = position(slot);
        let Some(page) = self.pages.get_mut(&page) else { return };
        if *page.get(at) == from {
            page.replace(at, to);
        } else if let Some(places) = self.spread.get_mut(&slot) {
            for place in places.iter_mut().filter(|place| **place == from) {
                *place = to;
            }
        }
    }

    /// Number of slots with a value.
    pub(super) const fn slots(&self) -> usize {
        self.slots
    }

    /// Calculated size in memory: pages, their tree nodes, and slots with several records.
    pub(super) fn memory_bytes(&self) -> usize {
        let spread: usize = self
            .spread
            .values()
            .map(|places| 48 + places.capacity() * size_of::<RecordPlace>())
            .sum();
        // A tree that grows at one end has half-empty nodes.
        let tree = 2 * self.pages.len() * (size_of::<u64>() + size_of::<Page>());
        tree + self.capacity * size_of::<RecordPlace>() + spread
    }
}

const fn position(slot: Slot) -> (Reverse<u64>, u64) {
    (Reverse(slot.0 / PAGE_SLOTS), slot.0 % PAGE_SLOTS)
}

/// Segments are numbered from 1, so neither of these is a real place.
pub(super) const NONE: RecordPlace = RecordPlace { segment: 0, offset: 0, bytes: 0, body_bytes: 0 };
const SPREAD: RecordPlace = RecordPlace { segment: 0, offset: 1, bytes: 0, body_bytes: 0 };

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;

    fn part(segment: u32, offset: u32) -> ValuePart {
        let place = RecordPlace { segment, offset, ..NONE };
        ValuePart { place, ballot: Ballot { round: 1, node: 0 }, shards: ShardSet::EMPTY }
    }

    #[test]
    fn it_answers_like_a_map_while_its_pages_fill_and_empty() {
        let (mut index, mut map, mut rng) = (SlotIndex::default(), BTreeMap::new(), Rng::new(1));
        for step in 0..20_000 {
            let slot = Slot(rng.below(2 * PAGE_SLOTS));
            let is_set = rng.chance([1.0, 0.2, 0.6, 0.0][step as usize / 2500 % 4]);
            let count = if is_set { 1 + u32::from(rng.chance(0.1)) } else { 0 };
            let mut parts: Vec<_> = (1..=count).map(|segment| part(segment, step)).collect();
            index.set(slot, &parts);
            if let Some(moved) = parts.last_mut().filter(|_| rng.chance(0.3)) {
                index.replace(slot, moved.place, part(9, step).place);
                *moved = part(9, step);
            }
            map.insert(slot, parts.iter().map(|part| part.place).collect::<Vec<_>>());
            assert!(map.iter().all(|(slot, places)| index.places(*slot) == places), "{step}");
            assert_eq!(index.slots(), map.values().filter(|places| !places.is_empty()).count());
        }
        assert_eq!((index.slots(), index.memory_bytes()), (0, 0));
    }

    #[test]
    fn its_memory_follows_the_live_slots_however_many_were_dropped_between_them() {
        for (distance, bytes_max) in [(1, 17), (10, 42), (250, 200), (5000, 200)] {
            let mut index = SlotIndex::default();
            (0..100_000).for_each(|slot| index.set(Slot(slot), &[part(1, 0)]));
            for slot in (0..100_000).filter(|slot| slot % distance != 0) {
                index.set(Slot(slot), &[]);
            }
            let bytes = index.memory_bytes() / index.slots();
            assert!((16..=bytes_max).contains(&bytes), "{bytes} B for every {distance}th slot");
        }
    }
}
