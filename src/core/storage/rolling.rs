//! Ends a segment and starts the next one, if possible by reusing the file of a dead segment.
//!
//! Overwriting a file is cheaper than filling a new one, for which the system must allocate pages
//! and sync metadata. So the file of one dead segment is kept as a spare for the next segment.
//!
//! Invariants: a file becomes the spare only when the durable start of a segment no longer lists
//! it, because a crash may leave the next segment without a start. Only a log with a secret (see
//! `record`) has a spare, because recovery searches the file's old contents for records, and
//! clients chose those bytes. A spare does not outlast the process, or a shortage of space.

use super::disk::{Disk, DiskError};
use super::error::LogError;
use super::log::{Backing, Log};
use super::options::SEGMENT_BYTES_MIN;
use super::record::{EncodedRecord, TRAILER_BYTES, Trailer};
use super::segment_table::Segment;
use super::segments::{SegmentLog, file_name};
use crate::types::{Record, Slot};

/// The file of a dead segment. It has no segment's name, so that no recovery takes it for the log.
pub(super) const SPARE: &str = "spare";

impl<D: Disk> Log<D> {
    /// True if appending `records` may start a new segment, which takes several syncs.
    pub(crate) fn may_roll_over(&self, records: &[Record]) -> bool {
        let Backing::Disk(log) = &self.backing else { return false };
        let most_bytes = |record: &Record| match record {
            Record::Accept { meta, shards, .. } => {
                let body: usize =
                    shards.iter().map(|shard| shard.bytes.len() + SHARD_EXTRA_BYTES).sum();
                body + meta.header.len() + RECORD_EXTRA_BYTES
            }
            Record::Index { bytes, .. } => bytes.len() + STATE_BYTES,
            Record::Chosen { .. } | Record::Progress { .. } => RECORD_EXTRA_BYTES,
            Record::Promise { .. } | Record::Peer { .. } | Record::Refused { .. } => STATE_BYTES,
        };
        let bytes: usize = records.iter().map(most_bytes).sum();
        log.cursor as usize + bytes + STATE_BYTES > log.capacity as usize
    }
}

impl<D: Disk> SegmentLog<D> {
    /// The length of new segments. It is a small part of the live data, because the open segment
    /// and the spare hold little of use. Each new segment costs syncs, so a small log that is
    /// overwritten gets longer ones. Lengths are powers of two, so that spares fit.
    pub(super) fn usual_bytes(&self) -> u64 {
        let by_size = self.segments.usage(self.cursor).record_bytes / LIVE_PARTS;
        let by_load = self.dropped_bytes.min(BUSY_BYTES);
        let bytes = by_size.max(by_load).max(SMALL_BYTES);
        (1_u64 << bytes.ilog2()).min(self.options.segment_bytes.into())
    }

    /// Starts the next segment, with room for a record of `record_bytes`, and deletes dead
    /// segments. The records of the last segment must be durable.
    pub(super) fn open_segment(&mut self, record_bytes: u64) -> Result<(), LogError> {
        let several =
            (RECORDS_MIN * record_bytes).next_power_of_two().min(self.options.segment_bytes.into());
        self.open_sized(record_bytes, self.usual_bytes().max(several))
    }

    /// As [`Self::open_segment`], with the length `wanted_bytes` if that is enough.
    pub(super) fn open_sized(
        &mut self,
        record_bytes: u64,
        wanted_bytes: u64,
    ) -> Result<(), LogError> {
        let dead = self.segments.iter().filter(|(_, segment)| segment.is_dead());
        let mut dead: Vec<(u32, u64)> =
            dead.map(|(n, segment)| (*n, segment.allocated_bytes)).collect();
        // Segments die in bursts, and new files are slower than reused ones. So a busy log leaves
        // dead segments to later starts while it is within its bound, or shorter than one longest
        // segment.
        let allowed_bytes = self.busy_bound_bytes().max(self.options.segment_bytes.into());
        if self.segments.usage(0).allocated_bytes <= allowed_bytes
            && self.dropped_bytes > 0
            && !self.room()?.is_short
        {
            let fitting = dead.iter().position(|(_, bytes)| *bytes > wanted_bytes / 2);
            dead.truncate(fitting.map_or(usize::MAX, |at| at + 1));
        }
        for (number, _) in &dead {
            self.segments.remove(*number);
        }
        self.state.segments = self.segments.iter().map(|(n, s)| (*n, s.end)).collect();
        let opening = EncodedRecord::state(&self.state, true);
        let copies = [opening.clone(), EncodedRecord::filler(self.known_reach()), opening];
        self.state.segments.clear();
        let doubt = self.doubt.map(EncodedRecord::doubt);
        let head_bytes: u64 = copies.iter().chain(&doubt).map(EncodedRecord::record_bytes).sum();
        let least = u64::from(SEGMENT_BYTES_MIN).max(head_bytes + record_bytes + 2 * TRAILER_BYTES);
        let usual = wanted_bytes.max(least);
        // Dead segments are deleted after this one is created, so it is as short as possible if
        // space is short.
        let is_short = self.disk.free_bytes()?.is_some_and(|free| free < 2 * usual);
        let mut bytes = if is_short { least } else { usual };
        self.current += 1;
        self.name = file_name(self.current);
        (self.cursor, self.written, self.synced) = (0, 0, 0);
        self.trailer = Trailer { was_blank: self.spare_bytes.is_none(), ..Trailer::default() };
        let created = match self.spare_bytes.take() {
            Some(_) => self.disk.reuse(SPARE, &self.name, bytes),
            None => self.disk.create(&self.name, bytes),
        };
        match created {
            // Other programs may have used the space since it was checked.
            Err(DiskError::NoSpace { .. }) if bytes > least => {
                bytes = least;
                self.disk.delete(SPARE)?;
                self.disk.create(&self.name, bytes)?;
            }
            created => created?,
        }
        self.capacity = u32::try_from(bytes).map_err(|_| LogError::RecordTooLong {
            slot: Slot::ZERO,
            bytes,
            max: self.options.record_bytes_max,
        })?;
        let segment = Segment { allocated_bytes: bytes, ..Segment::default() };
        self.segments.insert(self.current, segment);
        for encoded in copies.iter().chain(&doubt) {
            self.put(encoded);
        }
        self.flush()?;
        self.sync_file()?;
        self.synced = self.cursor;
        self.keep_spare(&mut dead, wanted_bytes)?;
        let dead: Vec<String> = dead.into_iter().map(|(number, _)| file_name(number)).collect();
        Ok(self.disk.delete_all(&dead)?)
    }

    /// Ends the current segment: makes all of it durable and frees its unused space.
    pub(super) fn seal(&mut self) -> Result<(), LogError> {
        self.flush()?;
        self.sync_file()?;
        let (current, end) = (self.current, self.cursor);
        self.segments.change(current, |segment| segment.end = end);
        if u64::from(self.capacity) > u64::from(end) + GIVEN_BACK_BYTES_MIN.min(end.into()) {
            self.segments.change(current, |segment| segment.allocated_bytes = end.into());
            self.disk.truncate(&file_name(current), end.into())?;
        }
        Ok(())
    }

    /// Takes the longest of the `dead` segments that has at most the usual length, and at least
    /// half of it.
    fn keep_spare(&mut self, dead: &mut Vec<(u32, u64)>, usual: u64) -> Result<(), LogError> {
        let fitting = dead.iter().filter(|(_, bytes)| (usual / 2..=usual).contains(bytes));
        let Some(&(number, bytes)) = fitting.max_by_key(|(_, bytes)| *bytes) else { return Ok(()) };
        if !self.binding.is_secret || self.room()?.is_short {
            return Ok(());
        }
        match self.disk.set_aside(&file_name(number), SPARE, bytes) {
            // The log does without a spare.
            Err(DiskError::NoSpace { .. }) => return Ok(()),
            kept => kept?,
        }
        self.spare_bytes = Some(bytes);
        dead.retain(|(other, _)| *other != number);
        Ok(())
    }

    pub(super) fn delete_spare(&mut self) -> Result<(), DiskError> {
        if self.spare_bytes.is_some() {
            self.disk.delete(SPARE)?;
            self.spare_bytes = None;
        }
        Ok(())
    }

    /// True if less than `least` bytes are free, even without the spare; `None` if unknown.
    pub(super) fn is_below(&mut self, least: u64) -> Result<Option<bool>, DiskError> {
        let is_below = self.disk.free_bytes()?.map(|free| free < least);
        if is_below == Some(true) && self.spare_bytes.is_some() {
            self.delete_spare()?;
            return self.is_below(least);
        }
        Ok(is_below)
    }
}

/// Generous lengths of a record's head, of a shard's part of it, and of the repeated state.
const RECORD_EXTRA_BYTES: usize = 256;
const SHARD_EXTRA_BYTES: usize = 16;
const STATE_BYTES: usize = 8 << 10;
/// Freeing less than this is not worth a system call, unless it is most of the segment.
const GIVEN_BACK_BYTES_MIN: u64 = 64 << 10;
/// The length of the segments of a small log.
pub(super) const SMALL_BYTES: u64 = 1 << 20;
/// The least length of segments while values are overwritten.
const BUSY_BYTES: u64 = 4 << 20;
/// A segment takes at most this part of the live data, unless the log is small.
const LIVE_PARTS: u64 = 16;
/// A segment that a long record begins has room for so many of them.
const RECORDS_MIN: u64 = 4;
