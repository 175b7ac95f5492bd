//! The places of neighbouring slots, in memory that shrinks as they are dropped.
//!
//! Old pages keep only the values of rarely written keys. With pages of a fixed size, the index
//! would grow with the number of writes, not of values.
//!
//! Invariants: the n-th place belongs to the n-th listed slot; at least half of the places are used.

use super::index::{NONE, RecordPlace};

#[derive(Debug, Default)]
pub(super) struct Page {
    /// One bit for each slot, which is set if the slot has an element of `places`.
    listed: u128,
    /// A dropped slot has [`NONE`] at first, so that a drop rarely moves the others.
    places: Vec<RecordPlace>,
    used_count: usize,
}

impl Page {
    pub(super) fn get(&self, at: u64) -> &RecordPlace {
        self.search(at).map_or(&NONE, |index| &self.places[index])
    }

    /// Sets the place of the slot `at` of this page, and returns the one that it had.
    pub(super) fn replace(&mut self, at: u64, place: RecordPlace) -> RecordPlace {
        let index = self.search(at).unwrap_or_else(|index| {
            self.listed |= 1 << at;
            self.places.insert(index, NONE);
            index
        });
        let old = std::mem::replace(&mut self.places[index], place);
        self.used_count += usize::from(place != NONE);
        self.used_count -= usize::from(old != NONE);
        if 2 * self.used_count < self.places.len() {
            self.shrink();
        }
        old
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.used_count == 0
    }

    /// The number of places that it has memory for.
    pub(super) const fn capacity(&self) -> usize {
        self.places.capacity()
    }

    /// The index of a listed slot, or else the index that it would get.
    const fn search(&self, at: u64) -> Result<usize, usize> {
        let bit = 1 << at;
        let index = (self.listed & (bit - 1)).count_ones() as usize;
        if self.listed & bit == 0 { Err(index) } else { Ok(index) }
    }

    fn shrink(&mut self) {
        let mut left = self.listed;
        self.places.retain(|place| {
            let bit = 1 << left.trailing_zeros();
            left ^= bit;
            if *place == NONE {
                self.listed ^= bit;
            }
            *place != NONE
        });
        self.places.shrink_to_fit();
    }
}

pub(super) const PAGE_SLOTS: u64 = u128::BITS as u64;
