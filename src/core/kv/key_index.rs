//! The entries of all keys, by key and in the order of the keys.
//!
//! Entries lie in hash tables, because a search in a tree of a million keys waits for memory at each
//! level, on every node. The tree of keys beside them changes only when a key comes or goes.
//! Invariant: both hold the same keys, and nothing depends on the order of a table.

use super::state::Entry;
use super::stored_key::StoredKey;
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use std::ops::Bound;
use xxhash_rust::xxh3::xxh3_64;

#[derive(Debug)]
pub(super) struct KeyIndex {
    /// A table that grows moves all its entries at once, so each has a small share of the keys.
    tables: Vec<FxHashMap<StoredKey, Entry>>,
    order: BTreeSet<StoredKey>,
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self { tables: vec![FxHashMap::default(); TABLES], order: BTreeSet::new() }
    }
}

impl KeyIndex {
    pub(super) fn len(&self) -> usize {
        self.order.len()
    }

    pub(super) fn last(&self) -> Option<&[u8]> {
        self.order.last().map(|key| &**key)
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<Entry> {
        self.tables[table_of(key)].get(key).copied()
    }

    /// Sets the entry of `key`, and returns the one that it had.
    pub(super) fn insert(&mut self, key: &[u8], entry: Entry) -> Option<Entry> {
        let table = &mut self.tables[table_of(key)];
        if let Some(old) = table.get_mut(key) {
            return Some(std::mem::replace(old, entry));
        }
        // The key is copied: it is a slice of a whole message and would keep that in memory.
        let key = StoredKey::new(key);
        self.order.insert(key.clone());
        table.insert(key, entry)
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Entry> {
        let table = &mut self.tables[table_of(key)];
        let (key, entry) = table.remove_entry(key)?;
        if table.len() < table.capacity() / 8 {
            table.shrink_to(2 * table.len());
        }
        self.order.remove(&key);
        Some(entry)
    }

    /// The keys behind a bound, ascending.
    pub(super) fn from<'a>(
        &'a self,
        bound: Bound<&[u8]>,
    ) -> impl Iterator<Item = (&'a [u8], Entry)> + use<'a> {
        let keys = self.order.range::<StoredKey, _>((bound.map(StoredKey::new), Bound::Unbounded));
        keys.map(|key| (&**key, self.get(key).expect("every key in order has an entry")))
    }

    /// Panics if a table has a key that is not in order. [`Self::from`] finds the opposite.
    pub(super) fn check_invariants(&self) {
        let entries: usize = self.tables.iter().map(FxHashMap::len).sum();
        assert_eq!(entries, self.order.len(), "entries and keys in order");
    }
}

fn table_of(key: &[u8]) -> usize {
    usize::from(xxh3_64(key).to_le_bytes()[0])
}

/// One table for each value of a byte.
const TABLES: usize = 256;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;
    use crate::types::Slot;
    use std::collections::BTreeMap;

    fn entry(version: u64) -> Entry {
        Entry { version: Slot(version), payload_bytes: 0, fingerprint: 0 }
    }

    #[test]
    fn it_answers_like_a_sorted_map() {
        let (mut index, mut map, mut rng) = (KeyIndex::default(), BTreeMap::new(), Rng::new(1));
        for version in 0..5000 {
            // Keys are short or long, and some differ only by zeros at their end.
            let mut key = vec![0; [1, 2, 30, 31, 100][rng.below(5) as usize]];
            key[0] = rng.below(60) as u8;
            assert_eq!(index.get(&key), map.get(&key).copied());
            if rng.chance(0.6) {
                let entry = entry(version);
                assert_eq!(index.insert(&key, entry), map.insert(key.clone(), entry));
            } else {
                assert_eq!(index.remove(&key), map.remove(&key));
            }
            for bound in [Bound::Included(&key[..]), Bound::Excluded(&key[..])] {
                let wanted = map.range::<[u8], _>((bound, Bound::Unbounded));
                assert!(index.from(bound).take(3).eq(wanted.take(3).map(|(k, e)| (&k[..], *e))));
            }
            index.check_invariants();
        }
        assert_eq!(index.len(), map.len());
    }

    #[test]
    fn tables_share_the_keys_and_give_memory_back() {
        let mut index = KeyIndex::default();
        let key = |number: u64| format!("user{number}").into_bytes();
        for number in 0..100_000 {
            index.insert(&key(number), entry(number));
        }
        assert!(index.tables.iter().all(|table| table.len() < 2 * 100_000 / TABLES));
        for number in 1000..100_000 {
            index.remove(&key(number));
        }
        let room: usize = index.tables.iter().map(FxHashMap::capacity).sum();
        assert!(room < 10_000, "room for {room} entries");
    }
}
