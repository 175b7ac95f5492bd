//! A cache of recent, decoded values, bounded in bytes. The least recently used is evicted first.

use crate::paxos::capacity_kept;
use crate::types::{Bytes, Slot};
use hashlink::LinkedHashMap;
use rustc_hash::FxBuildHasher;
use std::cell::Cell;

/// Values by the slot that wrote them.
#[derive(Debug)]
pub(super) struct Cache {
    max_bytes: usize,
    bytes: usize,
    /// The values in the order of their last use.
    values: LinkedHashMap<Slot, Bytes, FxBuildHasher>,
    hits: u64,
    misses: u64,
    /// True if the cache may have changed since its invariants were checked.
    is_unchecked: Cell<bool>,
}

impl Cache {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self {
            max_bytes,
            bytes: 0,
            values: LinkedHashMap::default(),
            hits: 0,
            misses: 0,
            is_unchecked: Cell::new(true),
        }
    }

    pub(super) fn insert(&mut self, slot: Slot, value: Bytes) {
        if charge(&value) > self.max_bytes {
            return;
        }
        self.is_unchecked.set(true);
        self.remove(slot);
        self.bytes += charge(&value);
        self.values.insert(slot, value);
        while self.bytes > self.max_bytes
            && let Some((&oldest, _)) = self.values.front()
        {
            self.remove(oldest);
        }
    }

    pub(super) fn find(&mut self, slot: Slot) -> Option<Bytes> {
        let found = self.values.to_back(&slot).cloned();
        self.hits += u64::from(found.is_some());
        self.misses += u64::from(found.is_none());
        found
    }

    /// Counts a get whose value is not here, and will not come here.
    pub(super) const fn count_miss(&mut self) {
        self.misses += 1;
    }

    /// True if the value is here. This does not count as a use.
    pub(super) fn holds(&self, slot: Slot) -> bool {
        self.values.contains_key(&slot)
    }

    pub(super) fn remove(&mut self, slot: Slot) {
        let Some(value) = self.values.remove(&slot) else { return };
        self.is_unchecked.set(true);
        self.bytes -= charge(&value);
        if capacity_kept(self.values.len(), self.values.capacity()) < self.values.capacity() {
            self.values.shrink_to_fit();
        }
    }

    /// Hits and misses since the start.
    pub(super) const fn counts(&self) -> (u64, u64) {
        (self.hits, self.misses)
    }

    /// The cost is linear in the values, but zero if nothing has changed since the last check.
    pub(super) fn check_invariants(&self) {
        if !self.is_unchecked.replace(false) {
            return;
        }
        assert_eq!(self.values.values().map(charge).sum::<usize>(), self.bytes, "cached bytes");
        assert!(self.bytes <= self.max_bytes, "cache over its bound");
    }

    /// Breaks an invariant, to test that it is checked.
    pub(super) fn miscount(&mut self) {
        self.bytes += 1;
        self.is_unchecked.set(true);
    }
}

/// The cost of a value: its bytes and its entry in the table.
fn charge(value: &Bytes) -> usize {
    value.len() + ENTRY_BYTES
}

const ENTRY_BYTES: usize = 128;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;

    #[test]
    fn the_least_recently_used_goes_first() {
        let mut cache = Cache::new(2 * (100 + ENTRY_BYTES));
        let value = Bytes::from(vec![1; 100]);
        cache.insert(Slot(1), value.clone());
        cache.insert(Slot(2), value.clone());
        assert!(cache.find(Slot(1)).is_some());
        cache.insert(Slot(3), value);
        cache.check_invariants();
        assert!(cache.find(Slot(2)).is_none());
        assert!(cache.find(Slot(1)).is_some() && cache.find(Slot(3)).is_some());
        cache.insert(Slot(4), Bytes::from(vec![1; 1000]));
        assert!(cache.find(Slot(4)).is_none());
        assert_eq!(cache.counts(), (3, 2));
    }

    #[test]
    fn the_order_is_that_of_a_plain_list() {
        let mut rng = Rng::new(4);
        let (mut cache, mut list) = (Cache::new(10 * ENTRY_BYTES), Vec::<Slot>::new());
        for _ in 0..5000 {
            let slot = Slot(rng.below(20));
            let known = list.iter().position(|other| *other == slot).map(|at| list.remove(at));
            match rng.below(3) {
                0 => cache.remove(slot),
                1 => {
                    cache.insert(slot, Bytes::new());
                    list.push(slot);
                    if list.len() > 10 {
                        list.remove(0);
                    }
                }
                _ => {
                    assert_eq!(cache.find(slot).is_some(), known.is_some());
                    list.extend(known);
                }
            }
            cache.check_invariants();
        }
    }

    #[test]
    fn large_values_take_the_memory_of_small_ones() {
        let mut cache = Cache::new(100_000 * ENTRY_BYTES);
        (0..100_000).for_each(|slot| cache.insert(Slot(slot), Bytes::new()));
        assert_eq!(cache.values.len(), 100_000);
        cache.insert(Slot(100_000), Bytes::from(vec![1; 99_000 * ENTRY_BYTES]));
        cache.check_invariants();
        assert_eq!(cache.values.len(), 1000);
        assert!(cache.values.capacity() < 20_000, "{}", cache.values.capacity());
    }
}
