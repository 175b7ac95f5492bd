//! Which values a pass of the scrub visits, and in which order.
//!
//! A repair after a peer's snapshot visits only the values that this node may lack, by slot. That is
//! their order in the peers' logs, so one read from a disk serves many small values.

use crate::kv::{Entry, State, StoredKey};
use crate::types::Slot;
use std::collections::VecDeque;

#[derive(Debug)]
pub(in crate::replica) enum Walk {
    /// All keys, of which `seen` were visited, up to `last`.
    Keys { last: Option<StoredKey>, seen: u64 },
    /// The values that are left, some of which may be superseded by now.
    Missed(VecDeque<(StoredKey, Entry)>),
}

impl Walk {
    pub(in crate::replica) const ALL: Self = Self::Keys { last: None, seen: 0 };

    pub(in crate::replica) fn missed(state: &State, is_missed: impl Fn(Slot) -> bool) -> Self {
        Self::Missed(state.keys_by_version(is_missed).into())
    }

    /// The next key, with its entry unless the value to visit is superseded.
    pub(super) fn next(&mut self, state: &State) -> Option<(StoredKey, Option<Entry>)> {
        match self {
            Self::Keys { last, seen } => {
                let (key, entry) = state.after(last.as_deref()).next()?;
                *seen += 1;
                Some((last.insert(StoredKey::new(key)).clone(), Some(entry)))
            }
            Self::Missed(left) => {
                let (key, missed) = left.pop_front()?;
                let entry = state.entry(&key).filter(|entry| entry.version == missed.version);
                Some((key, entry))
            }
        }
    }

    /// The values that come next.
    pub(super) fn ahead<'a>(&'a self, state: &'a State) -> Box<dyn Iterator<Item = Entry> + 'a> {
        match self {
            Self::Keys { last, .. } => {
                Box::new(state.after(last.as_deref()).map(|(_, entry)| entry))
            }
            Self::Missed(left) => Box::new(left.iter().map(|(_, entry)| *entry)),
        }
    }

    /// How many of the state's `keys` need no further visit.
    pub(super) fn done_of(&self, keys: u64) -> u64 {
        match self {
            Self::Keys { seen, .. } => keys.min(*seen),
            Self::Missed(left) => keys.saturating_sub(left.len() as u64),
        }
    }
}
