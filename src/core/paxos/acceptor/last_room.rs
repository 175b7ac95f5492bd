//! Decides which values an acceptor still stores when its disk is almost full (rule 27).
//!
//! The last part of the disk's reserve is kept for deletes and for cleaning the log. A leader can
//! withdraw its own new values, so they get none of this space. A value that the leader recovered
//! from an earlier ballot must be chosen before any later slot. The acceptor stores such a value if
//! it fits, but only when the leader sends it again, which shows that the other nodes do not suffice.

use crate::types::{Ballot, Slot, ValueId};

#[derive(Debug, Default)]
pub(in crate::paxos) struct LastRoom {
    /// The bytes that recovered values may still take; `None` while the disk has more than its last
    /// room.
    left_bytes: Option<u64>,
    /// The last recovered value that was refused.
    refused: (Ballot, Slot),
}

impl LastRoom {
    /// Notes the free space of the disk, if that is known.
    pub(in crate::paxos) fn note_free(&mut self, free_bytes: Option<u64>, reserve_bytes: u64) {
        let free_bytes = free_bytes.filter(|free| *free < (reserve_bytes / 4).min(LAST_ROOM_BYTES));
        self.left_bytes = free_bytes.map(|free| free.saturating_sub(DELETES_BYTES));
    }

    /// True if `bytes` of the value `id` may be recorded for the leader of `ballot`.
    pub(super) fn admits(&mut self, ballot: Ballot, id: ValueId, bytes: u64) -> bool {
        let Some(left_bytes) = self.left_bytes.filter(|_| bytes > 0) else { return true };
        if id.origin == ballot {
            return false;
        }
        let is_taken = (ballot, id.slot) <= self.refused && bytes <= left_bytes;
        self.refused = self.refused.max((ballot, id.slot));
        if is_taken {
            self.left_bytes = Some(left_bytes - bytes);
        }
        is_taken
    }
}

/// Room for the longest value, and for what comes between two looks at the free space.
const LAST_ROOM_BYTES: u64 = 48 << 20;
/// A few of the shortest segments, which no value may take.
const DELETES_BYTES: u64 = 256 << 10;
