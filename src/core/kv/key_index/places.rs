//! Hash tables from keys to the places of their rows, with eight bytes for each.
//!
//! They hold a tag instead of the key. Keys may share a tag, so the caller compares the row's key.
//! Nothing depends on the order of a table.

use super::ROWS_MAX;
use hashbrown::HashTable;
use xxhash_rust::xxh3::xxh3_64;

#[derive(Debug)]
pub(super) struct Places {
    /// A table that grows moves all its entries at once, so each has a small share of the keys.
    tables: Vec<HashTable<(u32, Place)>>,
}

/// Forty bits of a key's hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Tag {
    table: u8,
    bits: u32,
}

/// The numbers of a leaf and of a row in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Place(u32);

impl Default for Places {
    fn default() -> Self {
        Self { tables: vec![HashTable::new(); TABLES] }
    }
}

impl Places {
    /// Fills one table after the other, while it is in the processor's cache.
    pub(super) fn of(all: impl Iterator<Item = (Tag, Place)>) -> Self {
        let mut shares = vec![Vec::new(); TABLES];
        all.for_each(|(tag, place)| shares[usize::from(tag.table)].push((tag.bits, place)));
        let fill = |share: Vec<(u32, Place)>| {
            let mut table = HashTable::with_capacity(share.len());
            for listed in share {
                table.insert_unique(hash_of(&listed), listed, hash_of);
            }
            table
        };
        Self { tables: shares.into_iter().map(fill).collect() }
    }

    pub(super) fn len(&self) -> usize {
        self.tables.iter().map(HashTable::len).sum()
    }

    pub(super) fn find(&self, tag: Tag, is_wanted: impl Fn(Place) -> bool) -> Option<Place> {
        let table = &self.tables[usize::from(tag.table)];
        let found = table.find(widen(tag.bits), |(bits, at)| *bits == tag.bits && is_wanted(*at));
        found.map(|(_, place)| *place)
    }

    pub(super) fn insert(&mut self, tag: Tag, place: Place) {
        self.table(tag).insert_unique(widen(tag.bits), (tag.bits, place), hash_of);
    }

    /// While a leaf's rows move, two may have the same tag and place. Either may change then.
    pub(super) fn change(&mut self, tag: Tag, from: Place, to: Place) {
        let found = self.table(tag).find_mut(widen(tag.bits), |listed| *listed == (tag.bits, from));
        found.expect("each row has a place").1 = to;
    }

    pub(super) fn remove(&mut self, tag: Tag, place: Place) {
        let table = self.table(tag);
        let found = table.find_entry(widen(tag.bits), |listed| *listed == (tag.bits, place));
        found.expect("each row has a place").remove();
        if table.len() < table.capacity() / 8 {
            table.shrink_to(2 * table.len(), hash_of);
        }
    }

    #[cfg(test)]
    pub(super) fn capacities(&self) -> impl Iterator<Item = usize> {
        self.tables.iter().map(HashTable::capacity)
    }

    fn table(&mut self, tag: Tag) -> &mut HashTable<(u32, Place)> {
        &mut self.tables[usize::from(tag.table)]
    }
}

impl Tag {
    pub(super) fn of(key: &[u8]) -> Self {
        let [bits @ .., table, _, _, _] = xxh3_64(key).to_le_bytes();
        Self { table, bits: u32::from_le_bytes(bits) }
    }
}

impl Place {
    pub(super) fn new(leaf: usize, row: usize) -> Self {
        Self(u32::try_from(leaf * ROWS_MAX + row).expect("a node has under a billion keys"))
    }

    pub(super) const fn leaf(self) -> usize {
        self.0 as usize / ROWS_MAX
    }

    pub(super) const fn row(self) -> usize {
        self.0 as usize % ROWS_MAX
    }
}

/// A table uses the lowest and the highest bits of a hash.
fn widen(bits: u32) -> u64 {
    u64::from(bits) << 32 | u64::from(bits)
}

fn hash_of((bits, _): &(u32, Place)) -> u64 {
    widen(*bits)
}

/// One table for each value of a byte.
const TABLES: usize = 256;
