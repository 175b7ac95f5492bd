//! A few disjoint, named sets of slots, stored as bitmaps. Dense sets take about one bit per slot.

use super::Slot;
use hashbrown::HashMap;
use hashbrown::hash_map::Entry;
use rustc_hash::FxBuildHasher;

/// Disjoint sets of slots, each under a name. A group goes with its last slot.
#[derive(Debug)]
pub(crate) struct SlotGroups<K>(Vec<Group<K>>);

#[derive(Debug)]
struct Group<K> {
    name: K,
    count: u64,
    /// A bit for each of 64 neighbouring slots. No word is zero.
    words: HashMap<u64, u64, FxBuildHasher>,
}

impl<K> Default for SlotGroups<K> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<K: Copy + PartialEq> SlotGroups<K> {
    /// Adds `slot` to the group `name`. It must be in no other one.
    pub(crate) fn insert(&mut self, slot: Slot, name: K) {
        let at = self.0.iter().rposition(|group| group.name == name).unwrap_or_else(|| {
            self.0.push(Group { name, count: 0, words: HashMap::default() });
            self.0.len() - 1
        });
        let (group, (number, bit)) = (&mut self.0[at], position(slot));
        let word = group.words.entry(number).or_default();
        group.count += u64::from(*word & bit == 0);
        *word |= bit;
    }

    pub(crate) fn remove(&mut self, slot: Slot) {
        let (number, bit) = position(slot);
        for (at, group) in self.0.iter_mut().enumerate().rev() {
            if let Entry::Occupied(mut word) = group.words.entry(number)
                && word.get() & bit != 0
            {
                *word.get_mut() &= !bit;
                if *word.get() == 0 {
                    word.remove();
                }
                group.count -= 1;
                if group.count == 0 {
                    self.0.remove(at);
                }
                return;
            }
        }
    }

    /// Returns the name of the group that has `slot`.
    pub(crate) fn name_of(&self, slot: Slot) -> Option<K> {
        let (number, bit) = position(slot);
        let has_it =
            |group: &&Group<K>| group.words.get(&number).is_some_and(|word| word & bit != 0);
        self.0.iter().rfind(has_it).map(|group| group.name)
    }

    /// Returns the name of each group with the number of its slots.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (K, u64)> {
        self.0.iter().map(|group| (group.name, group.count))
    }

    /// Returns the slots of the wanted groups, in any order.
    pub(crate) fn slots(&self, is_wanted: impl Fn(K) -> bool) -> impl Iterator<Item = Slot> {
        let groups = self.0.iter().filter(move |group| is_wanted(group.name));
        groups.flat_map(|group| &group.words).flat_map(|(&number, &word)| {
            (0..64).filter(move |at| word >> at & 1 == 1).map(move |at| Slot(64 * number + at))
        })
    }
}

const fn position(slot: Slot) -> (u64, u64) {
    (slot.0 / 64, 1 << (slot.0 % 64))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::{BTreeMap, BTreeSet};

    #[test]
    fn groups_agree_with_a_map() {
        let (mut groups, mut twin) = (SlotGroups::default(), BTreeMap::new());
        for step in 0..3000_u64 {
            let slot = Slot(step * step % 211);
            if step % 3 == 0 || step > 2500 {
                groups.remove(slot);
                twin.remove(&slot);
            } else {
                groups.insert(slot, slot.0 % 5);
                twin.insert(slot, slot.0 % 5);
            }
            assert_eq!(groups.name_of(slot), twin.get(&slot).copied());
            assert!(groups.slots(|_| true).collect::<BTreeSet<_>>().iter().eq(twin.keys()));
            for (name, count) in groups.counts() {
                assert_eq!(count, twin.values().filter(|other| **other == name).count() as u64);
            }
        }
        assert_eq!(groups.counts().count(), 0);
    }
}
