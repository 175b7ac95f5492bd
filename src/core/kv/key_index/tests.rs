//! Tests of the index against a sorted map, and of its memory.

use super::*;
use crate::rng::Rng;
use crate::types::Slot;
use std::collections::BTreeMap;

fn entry(version: u64) -> Entry {
    Entry { version: Slot(version), payload_bytes: 0, fingerprint: 0 }
}

fn key_of(number: u64) -> Vec<u8> {
    format!("user{number:07}").into_bytes()
}

/// The rows that the leaves have memory for.
fn capacity(index: &KeyIndex) -> usize {
    index.leaves.iter().map(Vec::capacity).sum()
}

#[test]
fn it_answers_like_a_sorted_map() {
    let (mut index, mut map, mut rng) = (KeyIndex::default(), BTreeMap::new(), Rng::new(1));
    let (mut splits, mut dissolved) = (0, 0);
    for version in 0..30_000 {
        // Keys are empty, short or long, and some differ only by zeros at their end.
        let mut key = vec![rng.below(200) as u8];
        key.resize([0, 1, 2, 30, 31, 100][rng.below(6) as usize], 0);
        assert_eq!(index.get(&key), map.get(&key).copied());
        index.prefetch([&key[..]].into_iter());
        let leaves = index.starts.len();
        if rng.chance([0.9, 0.05][version as usize / 3000 % 2]) {
            let entry = entry(version);
            assert_eq!(index.insert(&key, entry), map.insert(key.clone(), entry));
        } else {
            assert_eq!(index.remove(&key), map.remove(&key));
        }
        splits += usize::from(index.starts.len() > leaves);
        dissolved += usize::from(index.starts.len() < leaves);
        for bound in [Bound::Included(&key[..]), Bound::Excluded(&key[..]), Bound::Unbounded] {
            let wanted = map.range::<[u8], _>((bound, Bound::Unbounded));
            assert!(index.from(bound).take(3).eq(wanted.take(3).map(|(k, e)| (&k[..], *e))));
        }
        if version % 7000 == 500 {
            let rows = map.iter().map(|(key, entry)| (StoredKey::new(key), *entry));
            index = KeyIndex::of_ascending(rows);
        }
        if version % 10 == 0 {
            index.check_invariants();
        }
    }
    assert!(splits > 20 && dissolved > 20, "{splits} splits, {dissolved} leaves dissolved");
    let by_version: BTreeMap<Slot, Entry> = map.values().map(|e| (e.version, *e)).collect();
    assert!(by_version.into_values().eq(index.by_version()));
    assert_eq!(index.len(), map.len());
}

#[test]
fn keys_with_the_same_tag_stay_apart_when_their_rows_move() {
    let twins = [b"twin186423".as_slice(), b"twin233929"];
    assert_eq!(Tag::of(twins[0]), Tag::of(twins[1]));
    for (first, second) in [(twins[0], twins[1]), (twins[1], twins[0])] {
        let mut index = KeyIndex::default();
        index.insert(first, entry(1));
        assert_eq!((index.get(second), index.remove(second)), (None, None));
        index.insert(second, entry(2));
        // A split sorts the rows, so in one of the two orders the twins change places.
        for number in 0..200 {
            index.insert(&key_of(number), entry(3));
        }
        assert_eq!([index.get(first), index.get(second)], [Some(entry(1)), Some(entry(2))]);
        assert_eq!(index.remove(second), Some(entry(2)));
        assert_eq!([index.get(first), index.get(second)], [Some(entry(1)), None]);
        index.check_invariants();
    }
}

#[test]
fn memory_follows_the_number_of_keys_in_any_order() {
    const KEYS: u64 = 100_000;
    for (stride, rows_max) in [(1, 101_000), (KEYS - 1, 101_000), (7919, 200_000)] {
        let mut index = KeyIndex::default();
        let numbers = (0..KEYS).map(|number| number * stride % KEYS);
        for number in numbers.clone() {
            index.insert(&key_of(number), entry(number));
        }
        assert!(capacity(&index) <= rows_max, "room for {} rows", capacity(&index));
        assert!(index.places.capacities().all(|room| room < 1000), "tables share the keys");
        for number in numbers.filter(|number| number % 100 != 0) {
            index.remove(&key_of(number));
        }
        index.check_invariants();
        let places: usize = index.places.capacities().sum();
        assert!(places < 10_000 && capacity(&index) < 4200, "{places}, {}", capacity(&index));
    }
}

#[test]
fn a_queue_of_keys_uses_its_leaves_again() {
    let mut index = KeyIndex::default();
    for number in 500..20_000 {
        index.insert(&key_of(number), entry(number));
        index.remove(&key_of(number - 500));
    }
    index.check_invariants();
    assert!(index.leaves.len() < 20, "{} leaves", index.leaves.len());
}
