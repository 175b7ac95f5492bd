//! A cache of recent, decoded values, bounded in bytes. The least recently used is evicted first.

use crate::paxos::capacity_kept;
use crate::types::{Bytes, Slot};
use rustc_hash::FxHashMap;
use std::cell::Cell;
use std::iter::successors;

/// Values by the slot that wrote them.
#[derive(Debug)]
pub(super) struct Cache {
    max_bytes: usize,
    bytes: usize,
    /// Indexes of `ring`. No client chooses the keys, and nothing depends on their order.
    places: FxHashMap<Slot, usize>,
    /// The values in the order of their last use. [`ENDS`] holds none: it stands behind the newest
    /// value and before the oldest one.
    ring: Vec<CachedValue>,
    hits: u64,
    misses: u64,
    /// True if the cache may have changed since its invariants were checked.
    is_unchecked: Cell<bool>,
}

#[derive(Debug, Default)]
struct CachedValue {
    slot: Slot,
    value: Bytes,
    older: usize,
    newer: usize,
}

impl Cache {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self {
            max_bytes,
            bytes: 0,
            places: FxHashMap::default(),
            ring: vec![CachedValue::default()],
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
        let place = self.ring.len();
        self.ring.push(CachedValue { slot, value, ..CachedValue::default() });
        self.places.insert(slot, place);
        self.link(place);
        while self.bytes > self.max_bytes && !self.places.is_empty() {
            let oldest = self.ring[ENDS].newer;
            self.remove(self.ring[oldest].slot);
        }
    }

    pub(super) fn find(&mut self, slot: Slot) -> Option<Bytes> {
        let Some(&place) = self.places.get(&slot) else {
            self.misses += 1;
            return None;
        };
        self.is_unchecked.set(true);
        self.hits += 1;
        self.unlink(place);
        self.link(place);
        Some(self.ring[place].value.clone())
    }

    /// True if the value is here. This does not count as a use.
    pub(super) fn holds(&self, slot: Slot) -> bool {
        self.places.contains_key(&slot)
    }

    pub(super) fn remove(&mut self, slot: Slot) {
        let Some(place) = self.places.remove(&slot) else { return };
        self.is_unchecked.set(true);
        self.unlink(place);
        self.bytes -= charge(&self.ring.swap_remove(place).value);
        // The last value has taken the place, unless it was the one removed.
        if let Some(&CachedValue { slot, older, newer, .. }) = self.ring.get(place) {
            self.places.insert(slot, place);
            (self.ring[older].newer, self.ring[newer].older) = (place, place);
        }
        self.ring.shrink_to(capacity_kept(self.ring.len(), self.ring.capacity()));
        self.places.shrink_to(self.ring.capacity());
    }

    /// Takes a value out of the order.
    fn unlink(&mut self, place: usize) {
        let CachedValue { older, newer, .. } = self.ring[place];
        self.ring[older].newer = newer;
        self.ring[newer].older = older;
    }

    /// Puts a value into the order as the newest.
    fn link(&mut self, place: usize) {
        let newest = std::mem::replace(&mut self.ring[ENDS].older, place);
        self.ring[newest].newer = place;
        (self.ring[place].older, self.ring[place].newer) = (newest, ENDS);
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
        let values = self.places.values().map(|place| &self.ring[*place].value);
        assert_eq!(values.map(charge).sum::<usize>(), self.bytes, "cached bytes");
        assert!(self.bytes <= self.max_bytes, "cache over its bound");
        assert_eq!(self.ring.len(), self.places.len() + 1, "cached places");
        let next = |place: &usize| Some(self.ring[*place].newer).filter(|next| *next != ENDS);
        assert_eq!(successors(next(&ENDS), next).count(), self.places.len(), "cache order");
    }

    /// Breaks an invariant, to test that it is checked.
    pub(super) fn miscount(&mut self) {
        self.bytes += 1;
        self.is_unchecked.set(true);
    }
}

/// The cost of a value: its bytes and its entries in the table and the ring.
fn charge(value: &Bytes) -> usize {
    value.len() + ENTRY_BYTES
}

const ENTRY_BYTES: usize = 128;
/// The place in the ring between the newest value and the oldest one.
const ENDS: usize = 0;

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
        assert_eq!(cache.places.len(), 100_000);
        cache.insert(Slot(100_000), Bytes::from(vec![1; 99_000 * ENTRY_BYTES]));
        cache.check_invariants();
        assert_eq!(cache.places.len(), 1000);
        assert!(cache.ring.capacity() < 20_000, "{}", cache.ring.capacity());
    }
}
