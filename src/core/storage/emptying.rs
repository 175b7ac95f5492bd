//! Emptying a segment: its live records are copied to the end of the log, a few in each step.
//!
//! The index has their places, so dead records are read only in short gaps between live ones. A
//! step announces the reads of the next one, because old records are rarely in the system's cache
//! and every client would wait for the device.
//!
//! Invariants: a segment lists the slot of each of its live records; a record is copied whole, with
//! its ballot and any damage, and only while the index names it.

use super::disk::Disk;
use super::error::LogError;
use super::index::RecordPlace;
use super::record::{Body, EncodedRecord, Kind};
use super::segment_table::Segment;
use super::segments::{SegmentLog, file_name};
use crate::types::{Bytes, Slot};
use std::ops::{Range, RangeInclusive};

/// The slots of a segment's records, dead ones included, as runs of consecutive slots. They keep
/// the order of their appends, so that neighbours in the file can share a read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SlotRuns(Vec<(u64, u64)>);

impl SlotRuns {
    pub(super) fn push(&mut self, slot: Slot) {
        match self.0.last_mut() {
            Some((_, last)) if *last + 1 == slot.0 => *last = slot.0,
            Some(_) | None => self.0.push((slot.0, slot.0)),
        }
    }

    pub(super) const fn memory_bytes(&self) -> usize {
        self.0.capacity() * size_of::<(u64, u64)>()
    }
}

/// A segment that is being emptied.
#[derive(Debug)]
pub(super) struct Emptying {
    pub segment: u32,
    /// The slots that are yet to be looked up.
    slots: std::iter::Flatten<std::vec::IntoIter<RangeInclusive<u64>>>,
    /// Each slot counts with so many dead bytes, so that all steps add up to the segment's length.
    dead_bytes_per_slot: u64,
    /// The reads of the next step.
    announced: Vec<Span>,
}

/// Live records that lie so close together that they share a read.
#[derive(Debug)]
struct Span {
    offsets: Range<u32>,
    records: Vec<(Slot, RecordPlace)>,
}

impl Emptying {
    pub(super) fn new(number: u32, segment: &Segment) -> Self {
        let runs = segment.slots.0.iter();
        let count: u64 = runs.clone().map(|(first, last)| last - first + 1).sum();
        let runs: Vec<_> = runs.map(|&(first, last)| first..=last).collect();
        let dead_bytes = u64::from(segment.end).saturating_sub(segment.record_bytes);
        Self {
            segment: number,
            slots: runs.into_iter().flatten(),
            dead_bytes_per_slot: (dead_bytes / count.max(1)).max(1),
            announced: Vec::new(),
        }
    }

    fn add(&mut self, slot: Slot, place: RecordPlace) {
        let offsets = place.offset..place.offset + place.bytes;
        let is_near = |span: &&mut Span| {
            offsets.start.checked_sub(span.offsets.end).is_some_and(|gap| gap <= GAP_BYTES_MAX)
                && offsets.end - span.offsets.start <= SPAN_BYTES_MAX
        };
        if let Some(span) = self.announced.last_mut().filter(is_near) {
            span.offsets.end = offsets.end;
            span.records.push((slot, place));
        } else {
            self.announced.push(Span { offsets, records: vec![(slot, place)] });
        }
    }
}

impl<D: Disk> SegmentLog<D> {
    /// Copies the records that the last step announced.
    pub(super) fn copy_announced(&mut self) -> Result<(), LogError> {
        let Some(Emptying { segment, announced, .. }) = &mut self.emptying else { return Ok(()) };
        let segment = *segment;
        for Span { offsets, records } in std::mem::take(announced) {
            let read = self.read_segment(segment, offsets.clone())?;
            // A file that was cut ends before the span does.
            let at = |offset: u32| read.len().min((offset - offsets.start) as usize);
            for (slot, from) in records {
                if self.index.places(slot).contains(&from) {
                    let record = read.slice(at(from.offset)..at(from.offset + from.bytes));
                    self.copy(slot, from, &record)?;
                }
            }
        }
        Ok(())
    }

    /// Announces the live records in about `budget_bytes` more of the segment, and returns that
    /// length. Without any slot left, the emptying ends.
    pub(super) fn announce_next(&mut self, budget_bytes: u64) -> u64 {
        let Some(emptying) = &mut self.emptying else { return 0 };
        let (number, mut examined) = (emptying.segment, 0);
        while examined < budget_bytes
            && let Some(slot) = emptying.slots.next().map(Slot)
        {
            examined += emptying.dead_bytes_per_slot;
            for place in self.index.places(slot).iter().filter(|place| place.segment == number) {
                examined += u64::from(place.bytes);
                emptying.add(slot, *place);
            }
        }
        for Span { offsets, .. } in &emptying.announced {
            self.disk.read_ahead(&file_name(number), offsets.start.into(), offsets.len());
        }
        if examined == 0 {
            self.emptying = None;
            // Whoever reads the slot of a record that stayed will find its damage. Here the segment
            // is only set aside, so that others get their turn.
            self.segments.change(number, |segment| segment.is_damaged |= segment.records > 0);
        }
        examined
    }

    /// Copies one record as it is on the disk, unless its head is damaged or its body is cut.
    fn copy(&mut self, slot: Slot, from: RecordPlace, record: &Bytes) -> Result<(), LogError> {
        let Some((prefix, head, body)) = self.split(from, record) else { return Ok(()) };
        let body_bytes = prefix.body_bytes as usize;
        if body_bytes > body.len() {
            return Ok(());
        }
        let encoded = EncodedRecord {
            kind: Kind::Accept,
            slot,
            head: head.into(),
            body: Body::Bytes(body.slice(..body_bytes)),
            body_bytes: body_bytes as u64,
        };
        let to = self.place(&encoded)?;
        self.segments.drop_record(from);
        self.segments.add_record(slot, to);
        self.index.replace(slot, from, to);
        Ok(())
    }
}

/// Reading so many dead bytes costs a device about as much as another request.
const GAP_BYTES_MAX: u32 = 32 << 10;
/// By default, Linux may fetch no more than this for one announcement.
const SPAN_BYTES_MAX: u32 = 128 << 10;
