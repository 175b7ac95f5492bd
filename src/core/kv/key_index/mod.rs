//! The entries of all keys, by key and in the order of the keys.
//!
//! With a million keys, each step to another address waits for memory. So neighbouring keys lie
//! together in leaves, which snapshots and scans read one after another, and a hash table leads from
//! a key straight to its row. The tree of leaves is searched only for a new key or a range.
//!
//! Invariants: a leaf has the keys from its start up to the next leaf's; leaf 0 starts at the empty
//! key, and every other one in use has at least [`ROWS_MIN`] rows; each row has one place.

mod places;

use super::state::Entry;
use super::stored_key::StoredKey;
use places::{Place, Places, Tag};
use std::collections::BTreeMap;
use std::hint::black_box;
use std::ops::{Bound, RangeBounds as _};

pub(super) type Row = (StoredKey, Entry);

#[derive(Debug)]
pub(super) struct KeyIndex {
    /// The rows of a leaf are in no order, so that a new one neither reads nor moves the others.
    leaves: Vec<Vec<Row>>,
    /// The numbers of the leaves in use, by the lowest key that each may have.
    starts: BTreeMap<StoredKey, usize>,
    /// The numbers of the other leaves.
    unused: Vec<usize>,
    places: Places,
    count: usize,
    /// The length of all keys together.
    bytes: usize,
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self {
            leaves: vec![Vec::new()],
            starts: BTreeMap::from([(StoredKey::new(&[]), 0)]),
            unused: Vec::new(),
            places: Places::default(),
            count: 0,
            bytes: 0,
        }
    }
}

impl KeyIndex {
    /// The index of `rows` with ascending keys.
    pub(super) fn of_ascending(mut rows: impl Iterator<Item = Row>) -> Self {
        let mut index = Self::default();
        let rest = loop {
            let mut some = Vec::with_capacity(ROWS_MAX / 2);
            some.extend(rows.by_ref().take(ROWS_MAX / 2));
            index.bytes += some.iter().map(|(key, _)| key.len()).sum::<usize>();
            let is_first = index.count == 0;
            index.count += some.len();
            if some.len() < ROWS_MAX / 2 {
                break some;
            }
            let number = if is_first { 0 } else { index.start_leaf(some[0].0.clone()) };
            index.leaves[number] = some;
        };
        let numbered = index.leaves.iter().enumerate();
        index.places = Places::of(numbered.flat_map(|(number, leaf)| places_of(number, leaf)));
        rest.into_iter().for_each(|row| index.add(row));
        index
    }

    pub(super) const fn len(&self) -> usize {
        self.count
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// All rows in any order.
    pub(super) fn unordered(&self) -> impl Iterator<Item = &Row> {
        self.leaves.iter().flatten()
    }

    /// All entries by ascending version.
    pub(super) fn by_version(&self) -> Vec<Entry> {
        let mut entries = Vec::with_capacity(self.len());
        entries.extend(self.unordered().map(|(_, entry)| *entry));
        entries.sort_unstable_by_key(|entry| entry.version);
        entries
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<Entry> {
        self.find(key).map(|place| self.row(place).1)
    }

    /// Brings the rows of `keys` into the processor's cache. The later loops are so short that
    /// several of their reads wait for memory at once.
    pub(super) fn prefetch<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        let tags: Vec<Tag> = keys.map(Tag::of).collect();
        let places = tags.into_iter().filter_map(|tag| self.places.find(tag, |_| true));
        for place in places.collect::<Vec<Place>>() {
            let (key, entry) = self.row(place);
            black_box((key.len(), entry.version));
        }
    }

    /// Sets the entry of `key`, and returns the one that it had.
    pub(super) fn insert(&mut self, key: &[u8], entry: Entry) -> Option<Entry> {
        if let Some(place) = self.find(key) {
            let (_, old) = &mut self.leaves[place.leaf()][place.row()];
            return Some(std::mem::replace(old, entry));
        }
        self.count += 1;
        self.bytes += key.len();
        // The key is copied: it is a slice of a whole message and would keep that in memory.
        self.add((StoredKey::new(key), entry));
        None
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Entry> {
        let place = self.find(key)?;
        self.count -= 1;
        self.bytes -= key.len();
        self.places.remove(Tag::of(key), place);
        let leaf = &mut self.leaves[place.leaf()];
        let (key, entry) = leaf.swap_remove(place.row());
        if let Some((moved, _)) = leaf.get(place.row()) {
            self.places.change(Tag::of(moved), Place::new(place.leaf(), leaf.len()), place);
        }
        if leaf.len() < ROWS_MIN && place.leaf() != 0 {
            self.dissolve(&key);
        }
        Some(entry)
    }

    /// The rows behind a bound, ascending.
    pub(super) fn rows_from(&self, bound: Bound<&[u8]>) -> impl Iterator<Item = &Row> + use<'_> {
        let bound = bound.map(StoredKey::new);
        let start = bound.as_ref().map(|key| self.leaf_for(key).0);
        let leaves = match start {
            Bound::Included(start) | Bound::Excluded(start) => self.starts.range(start..),
            Bound::Unbounded => self.starts.range(..),
        };
        let wanted = (bound, Bound::Unbounded);
        leaves.flat_map(move |(_, number)| {
            let mut rows: Vec<&Row> = self.leaves[*number].iter().collect();
            rows.retain(|(key, _)| wanted.contains(key));
            // A stable sort profits from the rows that the last split has left in order.
            rows.sort_by_key(|(key, _)| key);
            rows
        })
    }

    /// The keys of these rows as bytes, with their entries.
    pub(super) fn from(
        &self,
        bound: Bound<&[u8]>,
    ) -> impl Iterator<Item = (&[u8], Entry)> + use<'_> {
        self.rows_from(bound).map(|(key, entry)| (&**key, *entry))
    }

    pub(super) fn check_invariants(&self) {
        assert_eq!(self.starts.len() + self.unused.len(), self.leaves.len(), "leaves");
        for number in self.starts.values().copied() {
            let rows = &self.leaves[number];
            assert!(number == 0 || rows.len() >= ROWS_MIN, "a leaf of {} rows", rows.len());
            for (row, (key, _)) in rows.iter().enumerate() {
                assert_eq!(self.find(key), Some(Place::new(number, row)), "place of {key:?}");
                assert_eq!(self.leaf_for(key).1, number, "leaf of {key:?}");
            }
        }
        let keys = || self.rows_from(Bound::Unbounded).map(|(key, _)| key);
        assert!(keys().is_sorted_by(|a, b| a < b), "keys out of order");
        let counts = [keys().count(), self.unordered().count(), self.places.len()];
        assert_eq!(counts, [self.count; 3], "keys in order, rows and places");
        assert_eq!(keys().map(|key| key.len()).sum::<usize>(), self.bytes, "bytes of keys");
    }

    fn find(&self, key: &[u8]) -> Option<Place> {
        self.places.find(Tag::of(key), |place| *self.row(place).0 == *key)
    }

    fn row(&self, place: Place) -> &Row {
        &self.leaves[place.leaf()][place.row()]
    }

    /// The start and the number of the leaf to which `key` belongs.
    fn leaf_for(&self, key: &StoredKey) -> (&StoredKey, usize) {
        let (start, number) =
            self.starts.range(..=key).next_back().expect("no key is below leaf 0");
        (start, *number)
    }

    /// Adds the row of a key that has none.
    fn add(&mut self, row: Row) {
        let (_, number) = self.leaf_for(&row.0);
        let leaf = &mut self.leaves[number];
        self.places.insert(Tag::of(&row.0), Place::new(number, leaf.len()));
        leaf.push(row);
        if leaf.len() == ROWS_MAX {
            self.split(number);
        }
    }

    fn start_leaf(&mut self, start: StoredKey) -> usize {
        let number = self.unused.pop().unwrap_or_else(|| {
            self.leaves.push(Vec::new());
            self.leaves.len() - 1
        });
        self.starts.insert(start, number);
        number
    }

    /// Moves the upper half of a full leaf to a new one, and sorts the rows of both.
    fn split(&mut self, number: usize) {
        let full = std::mem::take(&mut self.leaves[number]);
        let mut rows: Vec<(usize, &Row)> = full.iter().enumerate().collect();
        rows.sort_by_key(|(_, (key, _))| key);
        let (lower, upper) = rows.split_at(ROWS_MAX / 2);
        let (_, (start, _)) = upper[0];
        for (leaf, half) in [(number, lower), (self.start_leaf(start.clone()), upper)] {
            self.leaves[leaf] = half.iter().map(|(_, row)| Row::clone(row)).collect();
            // With the tags at hand, several changes wait for memory at once.
            let places: Vec<_> = places_of(leaf, &self.leaves[leaf]).collect();
            for ((old_row, _), (tag, to)) in half.iter().zip(places) {
                self.places.change(tag, Place::new(number, *old_row), to);
            }
        }
    }

    /// Gives the rows of the leaf for `key` to the leaf before it.
    fn dissolve(&mut self, key: &StoredKey) {
        let (start, number) = self.leaf_for(key);
        self.starts.remove(&start.clone());
        let leaf = std::mem::take(&mut self.leaves[number]);
        places_of(number, &leaf).for_each(|(tag, place)| self.places.remove(tag, place));
        self.unused.push(number);
        leaf.into_iter().for_each(|row| self.add(row));
    }
}

/// The tags and places of the `rows` of a leaf.
fn places_of(leaf: usize, rows: &[Row]) -> impl Iterator<Item = (Tag, Place)> {
    rows.iter().enumerate().map(move |(row, (key, _))| (Tag::of(key), Place::new(leaf, row)))
}

/// A leaf is split when it has so many rows.
const ROWS_MAX: usize = 64;
const ROWS_MIN: usize = ROWS_MAX / 4;

#[cfg(test)]
mod tests;
