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

/// A stored record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredRecord {
    /// Name of its file.
    pub file: String,
    /// Number of its segment.
    pub segment: u32,
    /// Its offset in the file.
    pub offset: u64,
    /// Its length in bytes.
    pub bytes: u64,
    /// The slot of an accepted value; `None` for a record that is stored twice or is dispensable.
    pub slot: Option<Slot>,
    /// True for a part of an index snapshot. Without it the node may lose its state.
    pub is_index: bool,
    /// The last slot known to be chosen before this record. If the prefix of the record is damaged,
    /// every slot above is in doubt.
    pub chosen_before: Slot,
}

impl StoredRecord {
    /// Length of the prefix, without which a record cannot be recognized.
    pub const START_BYTES: u64 = PREFIX_BYTES as u64;
}

/// The records of the log on `disk` that may be damaged, in the order of writing. Empty if there is
/// no log that a start would read.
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
