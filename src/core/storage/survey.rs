//! Finds the records on a simulated disk that a test may damage, and what each damage would cost.
//!
//! A simulator that damages stored data must know what remains. Only records that are certainly
//! durable and lie before the synced mark are listed: damage behind the mark looks like a torn
//! write and is outside the failure model. The survey changes nothing.

use super::identity::IdentityFile;
use super::options::LogOptions;
use super::record::{Contents, Kind, LogState, PREFIX_BYTES};
use super::recovery::Tail;
use super::scan::Scanned;
use super::segments::{SegmentLog, file_name, segment_files};
use super::sim_disk::SimDisk;
use crate::types::Slot;
use std::collections::BTreeMap;

/// The location and role of a record on a simulated disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredRecord {
    /// The name of the file that contains the record.
    pub file: String,
    /// The number of the segment that contains the record.
    pub segment: u32,
    /// The offset of the record in the file, in bytes.
    pub offset: u64,
    /// The length of the record in bytes.
    pub bytes: u64,
    /// The slot of the accepted value, or `None` for a record that is stored twice or is
    /// dispensable.
    pub slot: Option<Slot>,
    /// Whether the record is part of an index snapshot. Losing such a record may cost the node its
    /// key-value state.
    pub is_index: bool,
    /// The last slot known to be chosen before this record. If the record's prefix is corrupted,
    /// the node cannot trust any higher slot.
    pub chosen_before: Slot,
}

impl StoredRecord {
    /// The length in bytes of the record prefix, without which a record cannot be recognised.
    pub const START_BYTES: u64 = PREFIX_BYTES as u64;
}

/// Returns the records on `disk` that a test may corrupt, in the order in which they were written.
/// The result is empty if the disk has no recoverable log.
#[must_use]
pub fn survey(disk: &SimDisk, options: &LogOptions) -> Vec<StoredRecord> {
    let mut disk = disk.durable();
    let Ok(Some(identity)) = IdentityFile::read(&mut disk) else { return Vec::new() };
    let mut log = SegmentLog::new(disk, options.clone(), identity.binding());
    let Some(ends) = ends(&mut log) else { return Vec::new() };
    let (mut found, mut chosen) = (Vec::new(), Slot::ZERO);
    for (segment, end) in ends {
        list(&mut log, (segment, end), &mut chosen, &mut found);
    }
    found
}

/// The segments that count, and the offsets up to which they are certainly durable.
fn ends(log: &mut SegmentLog<SimDisk>) -> Option<BTreeMap<u32, u32>> {
    let mut files = segment_files(&mut log.disk).ok()?;
    while let Some((number, bytes)) = files.pop_last() {
        let limit = u32::try_from(bytes).unwrap_or(u32::MAX);
        let Some(tail) = Tail::find(log, number, limit).ok()? else { continue };
        let mut ends = tail.opening?.segments;
        ends.insert(number, tail.synced);
        return Some(ends);
    }
    None
}

fn list(
    log: &mut SegmentLog<SimDisk>,
    (segment, end): (u32, u32),
    chosen: &mut Slot,
    into: &mut Vec<StoredRecord>,
) {
    let mut scanner = log.scan(segment, end);
    while let Ok(found) = scanner.next() {
        let (offset, bytes, prefix, contents) = match found {
            Scanned::Record { offset, bytes, prefix, contents } => {
                (offset, bytes, prefix, contents)
            }
            Scanned::DamagedHead { .. } | Scanned::Gap { .. } => continue,
            Scanned::End => return,
        };
        if prefix.kind != Kind::Filler {
            into.push(StoredRecord {
                file: file_name(segment),
                segment,
                offset: offset.into(),
                bytes: bytes.into(),
                slot: matches!(contents, Contents::Accept(_)).then_some(prefix.slot),
                is_index: matches!(contents, Contents::Index(_)),
                chosen_before: *chosen,
            });
        }
        if let Contents::Chosen(slot) | Contents::State(LogState { chosen: slot, .. }) = contents {
            *chosen = slot.max(*chosen);
        }
    }
}
