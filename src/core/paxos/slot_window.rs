//! Values by slot, for a window of slots that moves upward.
//!
//! Values come in at the end and leave at the front, at the same cost however many there are. Slots
//! may be missing, and be filled later.

use crate::types::Slot;
use std::collections::VecDeque;

/// Values in the order of their slots.
#[derive(Debug)]
pub(crate) struct SlotWindow<T>(VecDeque<(Slot, T)>);

impl<T> SlotWindow<T> {
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn get(&self, slot: Slot) -> Option<&T> {
        self.place(slot).ok().map(|place| &self.0[place].1)
    }

    pub(crate) fn get_mut(&mut self, slot: Slot) -> Option<&mut T> {
        self.place(slot).ok().map(|place| &mut self.0[place].1)
    }

    /// Stores the value of `slot`, in place of the one that is there.
    pub(crate) fn insert(&mut self, slot: Slot, value: T) {
        match self.place(slot) {
            Ok(place) => self.0[place].1 = value,
            Err(place) => self.0.insert(place, (slot, value)),
        }
    }

    pub(crate) fn remove(&mut self, slot: Slot) -> Option<T> {
        let place = self.place(slot).ok()?;
        self.0.remove(place).map(|(_, value)| value)
    }

    /// Takes the first value out if `is_due` says so.
    pub(crate) fn pop_first_if(
        &mut self,
        is_due: impl FnOnce(Slot, &T) -> bool,
    ) -> Option<(Slot, T)> {
        let first = self.0.pop_front_if(|(slot, value)| is_due(*slot, value));
        self.0.shrink_to(capacity_kept(self.0.len(), self.0.capacity()));
        first
    }

    /// The values with their slots, ascending.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (Slot, &T)> {
        self.0.iter().map(|(slot, value)| (*slot, value))
    }

    /// The values up to `last`, ascending.
    pub(crate) fn up_to(&mut self, last: Slot) -> impl Iterator<Item = &mut T> {
        self.within(Slot::ZERO, last)
    }

    /// The values from `first` up to `last`, ascending.
    pub(crate) fn within(&mut self, first: Slot, last: Slot) -> impl Iterator<Item = &mut T> {
        let (Ok(start) | Err(start)) = self.place(first);
        let values = self.0.range_mut(start..).take_while(move |(slot, _)| *slot <= last);
        values.map(|(_, value)| value)
    }

    /// The place of `slot`, or the one at which it is missing.
    fn place(&self, slot: Slot) -> Result<usize, usize> {
        let Some((first, _)) = self.0.front() else { return Err(0) };
        if self.0.back().is_some_and(|(last, _)| *last < slot) {
            return Err(self.0.len());
        }
        // Few slots are missing, so the distance from the first one is nearly always the place.
        let distance = usize::try_from(slot.0.saturating_sub(first.0)).unwrap_or(usize::MAX);
        match self.0.get(distance) {
            Some((found, _)) if *found == slot => Ok(distance),
            Some(_) | None => self.0.binary_search_by_key(&slot, |(slot, _)| *slot),
        }
    }
}

impl<T> Default for SlotWindow<T> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

/// The capacity that a queue of `len` values keeps. One that was long for a while, as during the
/// replay of a log, gives its memory back, at a constant cost per removal.
pub(crate) fn capacity_kept(len: usize, capacity: usize) -> usize {
    let needed = len.max(CAPACITY_MIN);
    // Less than half is kept: allocators may ignore a smaller step.
    if capacity > 3 * needed { needed + needed / 2 } else { capacity }
}

/// Queues of so many values are common, and shrink no further.
const CAPACITY_MIN: usize = 4096;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;
    use std::collections::BTreeMap;

    #[test]
    fn a_window_agrees_with_a_tree() {
        let mut rng = Rng::new(3);
        let (mut window, mut tree) = (SlotWindow::default(), BTreeMap::new());
        for round in 0..20_000_u64 {
            let slot = Slot(round / 4 + rng.below(20));
            match rng.below(8) {
                0..3 => {
                    window.insert(slot, round);
                    tree.insert(slot, round);
                }
                3..5 => {
                    let popped = window.pop_first_if(|first, _| first < slot);
                    let is_due = tree.first_key_value().is_some_and(|(first, _)| *first < slot);
                    assert_eq!(popped, if is_due { tree.pop_first() } else { None });
                }
                5 => {
                    window.up_to(slot).for_each(|value| *value += 1);
                    tree.range_mut(..=slot).for_each(|(_, value)| *value += 1);
                }
                6 => assert_eq!(window.remove(slot), tree.remove(&slot)),
                _ => {
                    assert_eq!(window.get(slot), tree.get(&slot));
                    assert_eq!(window.get_mut(slot), tree.get_mut(&slot));
                }
            }
            assert!(window.iter().eq(tree.iter().map(|(slot, value)| (*slot, value))), "{round}");
            assert_eq!(window.len(), tree.len());
        }
    }

    #[test]
    fn a_window_that_was_long_gives_its_memory_back() {
        let mut window = SlotWindow::default();
        (0..100_000).for_each(|slot| window.insert(Slot(slot), slot));
        while window.pop_first_if(|_, _| true).is_some() {
            assert!(window.0.capacity() <= 3 * window.len().max(CAPACITY_MIN));
        }
    }
}
