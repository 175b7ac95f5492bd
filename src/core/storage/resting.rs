//! Frees nearly all unused space of the log while hardly anything is written.
//!
//! It deletes the spare segment file, and empties segments to a tighter bound than under load. It
//! also moves an index snapshot that keeps a segment from being emptied, and ends an open segment
//! that is mostly unused. The invariants are those of `reclaim`. Each step frees more than it
//! wastes, so the work ends.

use super::disk::Disk;
use super::error::LogError;
use super::log::{Backing, Log};
use super::rolling::SMALL_BYTES;
use super::segments::SegmentLog;
use crate::types::{Record, Slot};

impl<D: Disk> Log<D> {
    /// Does one step of about `budget_bytes`, and returns false if nothing was left to do. The
    /// caller must not be writing an index snapshot.
    pub(crate) fn clean_at_rest(&mut self, budget_bytes: u64) -> Result<bool, LogError> {
        let Backing::Disk(log) = &mut self.backing else { return Ok(false) };
        log.check_alive()?;
        let result = log.clean_at_rest(budget_bytes);
        log.has_failed |= result.is_err();
        result
    }
}

impl<D: Disk> SegmentLog<D> {
    fn clean_at_rest(&mut self, budget_bytes: u64) -> Result<bool, LogError> {
        self.dropped_bytes = 0;
        self.delete_spare()?;
        let small_bytes = SMALL_BYTES.min(self.options.segment_bytes.into());
        let bound_bytes = self.bound_bytes(RESTING_MULTIPLE);
        if self.work_off(budget_bytes, bound_bytes)? > 0 {
            return Ok(true);
        }
        let (usage, room) = (self.segments.usage(self.cursor), self.room()?);
        if usage.allocated_bytes <= bound_bytes + small_bytes
            || !self.has_room_for(usage.snapshot_bytes, room)
        {
            return Ok(false);
        }
        let open = &self.segments[&self.current];
        let unused_bytes = open.allocated_bytes - open.record_bytes - open.snapshot_bytes;
        if unused_bytes + self.dead_segment_bytes() > small_bytes + small_bytes / 2 {
            self.seal()?;
            self.open_sized(0, small_bytes)?;
            return Ok(true);
        }
        self.move_snapshot(small_bytes / 2 + usage.snapshot_bytes)
    }

    /// Appends the latest index snapshot anew if that lets more than `gain_bytes` of a sealed
    /// segment be freed. The old copy counts until the new one is whole.
    fn move_snapshot(&mut self, gain_bytes: u64) -> Result<bool, LogError> {
        let Some((slot, places)) = self.index_snapshots.latest() else { return Ok(false) };
        let is_worth_it = self.segments.range(..self.current).any(|(_, segment)| {
            segment.snapshot_bytes > 0
                && u64::from(segment.end)
                    > segment.record_bytes + segment.snapshot_bytes + gain_bytes
        });
        if !is_worth_it {
            return Ok(false);
        }
        let mut records = Vec::new();
        for part in (0..).take(places.len()) {
            let Some((parts, bytes)) = self.read_index_part(slot, part)? else { return Ok(false) };
            records.push(Record::Index { slot, part, parts, bytes, floor: Slot::ZERO });
        }
        self.append(&records).map(|()| true)
    }
}

/// The size of a log at rest, as a multiple of its live records.
const RESTING_MULTIPLE: f64 = 1.08;
