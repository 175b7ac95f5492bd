//! The entries of all keys, by key and in the order of the keys.
//!
//! Entries lie in hash tables, because a search in a tree of a million keys waits for memory at each
//! level, on every node. The tree of keys beside them changes only when a key comes or goes.
//! Invariant: both hold the same keys, and nothing depends on the order of a table.

use super::state::Entry;
use super::stored_key::StoredKey;
use hashbrown::HashTable;
use std::collections::BTreeSet;
use std::hint::black_box;
use std::ops::Bound;
use xxhash_rust::xxh3::xxh3_64;

#[derive(Debug)]
pub(super) struct KeyIndex {
    /// A table that grows moves all its entries at once, so each has a small share of the keys.
    tables: Vec<HashTable<(StoredKey, Entry)>>,
    order: BTreeSet<StoredKey>,
    /// The length of all keys together.
    bytes: usize,
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self { tables: vec![HashTable::new(); TABLES], order: BTreeSet::new(), bytes: 0 }
    }
}

impl KeyIndex {
    /// The index of ascending `keys` with their `entries`. One table after the other is filled,
    /// while it is in the processor's cache.
    pub(super) fn of_ascending(keys: Vec<StoredKey>, entries: Vec<Entry>) -> Self {
        let mut shares = vec![Vec::new(); TABLES];
        for (key, entry) in keys.iter().zip(entries) {
            shares[place_of(key).0].push((key.clone(), entry));
        }
        let fill = |share: Vec<(StoredKey, Entry)>| {
            let mut table = HashTable::with_capacity(share.len());
            for row in share {
                table.insert_unique(hash_of(&row), row, hash_of);
            }
            table
        };
        Self {
            tables: shares.into_iter().map(fill).collect(),
            bytes: keys.iter().map(|key| key.len()).sum(),
            order: keys.into_iter().collect(),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.order.len()
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// All entries in any order. Unlike [`Self::from`], this searches for no key.
    pub(super) fn unordered(&self) -> impl Iterator<Item = &(StoredKey, Entry)> {
        self.tables.iter().flatten()
    }

    /// All entries by ascending version.
    pub(super) fn by_version(&self) -> Vec<Entry> {
        let mut entries = Vec::with_capacity(self.len());
        entries.extend(self.unordered().map(|(_, entry)| *entry));
        entries.sort_unstable_by_key(|entry| entry.version);
        entries
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<Entry> {
        let (table, hash) = place_of(key);
        self.tables[table].find(hash, |(other, _)| **other == *key).map(|(_, entry)| *entry)
    }

    /// Brings the entries of `keys` into the processor's cache. The second loop is so short that
    /// several of its reads wait for memory at once.
    pub(super) fn prefetch<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        let places: Vec<(usize, u64)> = keys.map(place_of).collect();
        for (table, hash) in places {
            let found = self.tables[table].find(hash, |_| true);
            black_box(found.map(|(key, entry)| (key.len(), entry.version)));
        }
    }

    /// Sets the entry of `key`, and returns the one that it had.
    pub(super) fn insert(&mut self, key: &[u8], entry: Entry) -> Option<Entry> {
        let (table, hash) = place_of(key);
        let table = &mut self.tables[table];
        if let Some((_, old)) = table.find_mut(hash, |(other, _)| **other == *key) {
            return Some(std::mem::replace(old, entry));
        }
        // The key is copied: it is a slice of a whole message and would keep that in memory.
        let key = StoredKey::new(key);
        self.bytes += key.len();
        self.order.insert(key.clone());
        table.insert_unique(hash, (key, entry), hash_of);
        None
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Entry> {
        let (table, hash) = place_of(key);
        let table = &mut self.tables[table];
        let ((key, entry), _) = table.find_entry(hash, |(other, _)| **other == *key).ok()?.remove();
        if table.len() < table.capacity() / 8 {
            table.shrink_to(2 * table.len(), hash_of);
        }
        self.bytes -= key.len();
        self.order.remove(&key);
        Some(entry)
    }

    /// The keys behind a bound, ascending.
    pub(super) fn keys_from(&self, bound: Bound<&[u8]>) -> impl Iterator<Item = &[u8]> + use<'_> {
        self.order.range((bound.map(StoredKey::new), Bound::Unbounded)).map(|key| &**key)
    }

    /// The same keys with their entries.
    pub(super) fn from(
        &self,
        bound: Bound<&[u8]>,
    ) -> impl Iterator<Item = (&[u8], Entry)> + use<'_> {
        self.keys_from(bound).map(|key| (key, self.get(key).expect("every key has an entry")))
    }

    /// Panics if a table has a key that is not in order. [`Self::from`] finds the opposite.
    pub(super) fn check_invariants(&self) {
        let entries: usize = self.tables.iter().map(HashTable::len).sum();
        assert_eq!(entries, self.order.len(), "entries and keys in order");
        let bytes: usize = self.order.iter().map(|key| key.len()).sum();
        assert_eq!(bytes, self.bytes, "bytes of keys");
    }
}

/// The table and the hash of a key. A table itself uses the lowest and the highest bits.
fn place_of(key: &[u8]) -> (usize, u64) {
    let hash = xxh3_64(key);
    (hash.to_le_bytes()[5].into(), hash)
}

fn hash_of((key, _): &(StoredKey, Entry)) -> u64 {
    xxh3_64(key)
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
            if version % 1000 == 500 {
                let keys = map.keys().map(|key| StoredKey::new(key)).collect();
                index = KeyIndex::of_ascending(keys, map.values().copied().collect());
            }
            index.check_invariants();
        }
        let by_version: BTreeMap<Slot, Entry> = map.values().map(|e| (e.version, *e)).collect();
        assert!(by_version.into_values().eq(index.by_version()));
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
        let room: usize = index.tables.iter().map(HashTable::capacity).sum();
        assert!(room < 10_000, "room for {room} entries");
    }
}
