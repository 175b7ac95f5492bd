//! The log on a disk: it appends to one segment file at a time and indexes the records of every
//! slot.
//!
//! Invariants: every segment but the last is completely durable; a segment is written during one
//! run of the node; it starts with two copies of the state that deleted segments held; `synced <=
//! written <= cursor`; every write ends with a trailer. After a failed write or sync the log answers
//! nothing.

use super::disk::{Disk, DiskError};
use super::emptying::Emptying;
use super::error::LogError;
use super::index::{RecordPlace, SlotEntry, SlotIndex, ValuePart};
use super::index_snapshots::IndexSnapshots;
use super::log::LogUsage;
use super::options::LogOptions;
use super::readable;
use super::record::{
    AcceptHead, Binding, Contents, EncodedRecord, IndexHead, Kind, LogState, PREFIX_BYTES, Prefix,
    TRAILER_BYTES, Trailer, WriteBuffer, decode_head,
};
use super::scan::Scanner;
use super::segment_table::SegmentTable;
use super::stored::{DoubtBounds, StoredValue};
use crate::types::{Bytes, NODES_MAX, Record, Shape, Shard, ShardSet, Slot, SlotGroups};
use bytes::BytesMut;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The log on a disk.
#[derive(Debug)]
pub(super) struct SegmentLog<D> {
    pub disk: D,
    pub options: LogOptions,
    pub binding: Binding,
    /// The state that each new segment repeats. Its list of segments is built when it is written.
    pub state: LogState,
    pub segments: SegmentTable,
    /// The highest accepted slot.
    pub reach: Slot,
    /// Set if lost records may have been of later slots.
    pub doubt: Option<DoubtBounds>,
    pub index: SlotIndex,
    pub index_snapshots: IndexSnapshots,
    pub emptying: Option<Emptying>,
    /// Slots with several shards that were not visited yet.
    pub surplus: BTreeSet<Slot>,
    /// The bytes of records that had surplus shards, and whose space was not given back yet.
    pub shed_bytes: u64,
    /// The shards that the start has found, until the node takes this list.
    pub found: SlotGroups<(Shape, ShardSet)>,
    /// The bytes of records that were dropped since the log last rested.
    pub dropped_bytes: u64,
    /// Length of the spare file, if there is one.
    pub spare_bytes: Option<u64>,
    /// Number of the segment being written; 0 before the first.
    pub current: u32,
    /// Name of its file.
    pub name: String,
    /// Offset of the next record.
    pub cursor: u32,
    /// Offset up to which records were written to the disk.
    pub written: u32,
    /// Offset up to which records count as durable.
    pub synced: u32,
    /// Offset up to which the sync that runs makes records durable, and the `position` after it.
    pub syncing: Option<(u32, u64)>,
    /// The position up to which a durable record states that the log is durable. Neither a power
    /// failure nor damage to the last sync's records makes the log end before it.
    pub position: u64,
    /// The position that the last write has stated as durable.
    pub stated: u64,
    /// The trailer for the bytes up to `written`.
    pub trailer: Trailer,
    /// Length of the current segment.
    pub capacity: u32,
    buffer: WriteBuffer,
    /// The buffer of [`Self::place_new`].
    head: BytesMut,
    pub has_failed: bool,
    pub bytes_written: u64,
    pub syncs: u64,
}

impl<D: Disk> SegmentLog<D> {
    /// A log without segments; call [`Self::open_segment`] next.
    pub(super) fn new(disk: D, options: LogOptions, binding: Binding) -> Self {
        Self {
            disk,
            options,
            binding,
            state: LogState::default(),
            segments: SegmentTable::default(),
            reach: Slot::ZERO,
            doubt: None,
            index: SlotIndex::default(),
            index_snapshots: IndexSnapshots::default(),
            emptying: None,
            surplus: BTreeSet::new(),
            shed_bytes: 0,
            found: SlotGroups::default(),
            dropped_bytes: 0,
            spare_bytes: None,
            current: 0,
            name: String::new(),
            cursor: 0,
            written: 0,
            synced: 0,
            syncing: None,
            position: 0,
            stated: 0,
            trailer: Trailer::default(),
            capacity: 0,
            buffer: WriteBuffer::default(),
            head: BytesMut::new(),
            has_failed: false,
            bytes_written: 0,
            syncs: 0,
        }
    }

    pub(super) fn append(&mut self, records: &[Record]) -> Result<(), LogError> {
        self.check_alive()?;
        for record in records {
            self.check_length(record)?;
        }
        for record in records {
            let result = self.append_one(record);
            if result.is_err() {
                self.has_failed = true;
                return result;
            }
        }
        Ok(())
    }

    pub(super) fn read(&mut self, slot: Slot) -> Result<Option<StoredValue>, LogError> {
        self.check_alive()?;
        let places = self.index.places(slot).to_vec();
        let mut merged: Option<StoredValue> = None;
        let mut shards: BTreeMap<u8, Shard> = BTreeMap::new();
        let mut damaged = ShardSet::EMPTY;
        for place in places {
            let Some((head, body)) = self.load(place)? else { continue };
            let (intact, bad) = head.cut(&body);
            damaged = damaged.union(bad);
            for shard in intact {
                shards.entry(shard.index).or_insert(shard);
            }
            let ballot = merged.as_ref().map_or(head.ballot, |m| m.ballot.max(head.ballot));
            let (meta, shards) = (head.meta, Vec::new());
            merged = Some(StoredValue { ballot, meta, shards, damaged: ShardSet::EMPTY });
        }
        Ok(merged.map(|mut value| {
            value.damaged = damaged.without(shards.keys().copied().collect());
            value.shards = shards.into_values().collect();
            value
        }))
    }

    pub(super) fn read_ahead(&mut self, slot: Slot) {
        for &RecordPlace { segment, offset, bytes, .. } in self.index.places(slot) {
            self.disk.read_ahead(&file_name(segment), offset.into(), bytes as usize);
        }
    }

    pub(super) fn usage(&self) -> LogUsage {
        let usage = self.segments.usage(self.cursor);
        LogUsage {
            allocated_bytes: usage.allocated_bytes + self.spare_bytes.unwrap_or(0),
            slots: self.index.slots() as u64,
            index_bytes: usage.index_bytes + self.index.memory_bytes() as u64,
            bytes_written: self.bytes_written,
            syncs: self.syncs,
            ..usage
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(
            self.synced <= self.written && self.written <= self.cursor,
            "synced {} <= written {} <= cursor {}",
            self.synced,
            self.written,
            self.cursor
        );
        assert!(self.cursor <= self.capacity, "{} <= {}", self.cursor, self.capacity);
        assert_eq!(
            self.buffer.bytes(),
            (self.cursor - self.written) as usize,
            "what is kept back lies between written and cursor"
        );
        assert!(self.segments.contains_key(&self.current), "the current segment is known");
        let held: u64 = self.index_snapshots.places().map(|place| u64::from(place.bytes)).sum();
        assert_eq!(held, self.usage().snapshot_bytes, "bytes of index snapshots");
        self.segments.check_invariants();
    }

    /// Reads a value's record as it is on the disk; `None` if it is damaged.
    pub(super) fn load(
        &mut self,
        place: RecordPlace,
    ) -> Result<Option<(AcceptHead, Bytes)>, LogError> {
        let Some((Contents::Accept(head), body)) = self.record(place)? else { return Ok(None) };
        Ok(Some((head, body)))
    }

    /// A scan over the first `limit` bytes of a segment.
    pub(super) fn scan(&mut self, segment: u32, limit: u32) -> Scanner<'_, D> {
        Scanner::new(&mut self.disk, self.binding, (segment, limit), self.options.scan_bytes)
    }

    /// Reads a record and its padded body; `None` if prefix or head is damaged.
    fn record(&mut self, place: RecordPlace) -> Result<Option<(Contents, Bytes)>, LogError> {
        if place.segment == self.current && place.offset + place.bytes > self.written {
            self.flush()?;
        }
        let record = self.read_segment(place.segment, place.offset..place.offset + place.bytes)?;
        let Some((prefix, head, body)) = self.split(place, &record) else { return Ok(None) };
        Ok(decode_head(&prefix, head).ok().map(|contents| (contents, body)))
    }

    /// Reads written bytes; none if the file is missing.
    pub(super) fn read_segment(&mut self, segment: u32, at: Range<u32>) -> Result<Bytes, LogError> {
        match readable::read_at(&mut self.disk, &file_name(segment), at.start.into(), at.len()) {
            Err(DiskError::Missing { .. }) => Ok(Bytes::new()),
            read => Ok(read?.bytes),
        }
    }

    /// The prefix, the head and the padded body of a record; `None` if prefix or head is damaged.
    pub(super) fn split(&self, at: RecordPlace, record: &Bytes) -> Option<(Prefix, Bytes, Bytes)> {
        let prefix = Prefix::decode(record, self.binding.place(at.segment, at.offset))?;
        let head = PREFIX_BYTES..PREFIX_BYTES + prefix.head_bytes as usize;
        let is_intact = prefix.matches(record.get(head.clone())?);
        is_intact.then(|| (prefix, record.slice(head.clone()), record.slice(head.end..)))
    }

    fn append_one(&mut self, record: &Record) -> Result<(), LogError> {
        match record {
            Record::Promise { ballot } => {
                self.state.promised = self.state.promised.max(*ballot);
                self.append_twice(record)
            }
            Record::Peer { node, incarnation } => {
                self.state.peers.insert(*node, *incarnation);
                self.append_twice(record)
            }
            Record::Progress { peers } => {
                self.state.progress.extend(peers);
                self.place_new(record).map(drop)
            }
            Record::Refused { by } => {
                self.state.refused_by = Some(*by);
                self.append_twice(record)
            }
            Record::Chosen { slot } => {
                self.state.chosen = self.state.chosen.max(*slot);
                self.place_new(record)?;
                self.place(&EncodedRecord::reach(self.known_reach())).map(drop)
            }
            Record::Accept { ballot, meta, shards } => {
                self.state.promised = self.state.promised.max(*ballot);
                self.reach = self.reach.max(meta.slot());
                let old = self.entry(meta.slot())?;
                let place = self.place_new(record)?;
                let set = shards.iter().map(|shard| shard.index).collect();
                let part = ValuePart { place, ballot: *ballot, shards: set };
                self.segments.add_record(meta.slot(), place);
                let Some(mut entry) = old else {
                    self.set_parts(meta.slot(), &[part]);
                    return Ok(());
                };
                for part in entry.join(meta.id, part) {
                    self.segments.drop_record(part.place);
                }
                self.set_parts(meta.slot(), &entry.parts);
                Ok(())
            }
            Record::Index { slot, part, parts, bytes, floor } => {
                let encoded = EncodedRecord::new(record, BytesMut::new());
                if *floor > Slot::ZERO {
                    // The floor takes effect with the next record, so nothing may come between it
                    // and the part.
                    let floor = EncodedRecord::floor(*floor);
                    self.make_room(floor.record_bytes() + encoded.record_bytes())?;
                    self.put(&floor);
                }
                let place = self.place(&encoded)?;
                let digest = xxhash_rust::xxh3::xxh3_64(bytes);
                let head = IndexHead { slot: *slot, part: *part, parts: *parts, digest };
                self.keep_index_part(&head, place);
                if *floor == Slot::ZERO {
                    return Ok(());
                }
                self.state.floor = self.state.floor.max(*floor);
                self.repeat_state()
            }
        }
    }

    /// Records a part of an index snapshot, and releases the parts that it replaces.
    pub(super) fn keep_index_part(&mut self, head: &IndexHead, place: RecordPlace) {
        self.segments
            .change(place.segment, |segment| segment.snapshot_bytes += u64::from(place.bytes));
        for gone in self.index_snapshots.add(head, place) {
            self.segments
                .change(gone.segment, |segment| segment.snapshot_bytes -= u64::from(gone.bytes));
        }
    }

    /// One part of the latest complete index snapshot, and the number of parts. `None` if that
    /// snapshot is not of `slot`, or the part is damaged.
    pub(super) fn read_index_part(
        &mut self,
        slot: Slot,
        part: u32,
    ) -> Result<Option<(u32, Bytes)>, LogError> {
        self.check_alive()?;
        let Some((_, places)) = self.index_snapshots.latest().filter(|(latest, _)| *latest == slot)
        else {
            return Ok(None);
        };
        let count = u32::try_from(places.len()).expect("parts are counted in 32 bits");
        let Some(place) = places.get(part as usize).copied() else { return Ok(None) };
        let Some((Contents::Index(head), body)) = self.record(place)? else { return Ok(None) };
        let body = body.slice(..body.len().min(place.body_bytes as usize));
        let is_intact = xxhash_rust::xxh3::xxh3_64(&body) == head.digest;
        Ok((is_intact && head.part == part).then_some((count, body)))
    }

    /// Appends the record, and at some distance a second copy of everything that must not be lost.
    fn append_twice(&mut self, record: &Record) -> Result<(), LogError> {
        self.place_new(record)?;
        self.repeat_state()
    }

    /// Repeats the promises, peers and floor at some distance from their first copies.
    fn repeat_state(&mut self) -> Result<(), LogError> {
        self.place(&EncodedRecord::filler(self.known_reach()))?;
        self.place(&EncodedRecord::state(&self.state, false)).map(drop)
    }

    /// The highest accepted slot, which bounds the slots of lost records (see `doubts`); `None`
    /// while it is in doubt.
    pub(super) fn known_reach(&self) -> Option<Slot> {
        self.doubt.is_none().then_some(self.reach)
    }

    /// The entry of a slot according to its undamaged records.
    fn entry(&mut self, slot: Slot) -> Result<Option<SlotEntry>, LogError> {
        if self.index.places(slot).is_empty() {
            return Ok(None);
        }
        let mut entry: Option<SlotEntry> = None;
        for place in self.index.places(slot).to_vec() {
            let Some((head, _)) = self.load(place)? else { continue };
            let (ballot, shards) = (head.ballot, head.shard_set());
            let part = ValuePart { place, ballot, shards };
            match &mut entry {
                Some(entry) => drop(entry.join(head.meta.id, part)),
                None => entry = Some(SlotEntry::new(head.meta.id, part)),
            }
        }
        Ok(entry)
    }

    /// Encodes a record and appends it. All heads share a buffer, which saves an allocation each.
    pub(super) fn place_new(&mut self, record: &Record) -> Result<RecordPlace, LogError> {
        let mut head = std::mem::take(&mut self.head);
        head.clear();
        let encoded = EncodedRecord::new(record, head);
        let place = self.place(&encoded);
        self.head = encoded.head;
        place
    }

    pub(super) fn place(&mut self, encoded: &EncodedRecord<'_>) -> Result<RecordPlace, LogError> {
        self.make_room(encoded.record_bytes())?;
        let place = self.put(encoded);
        if self.buffer.bytes() >= self.options.write_buffer_bytes {
            self.flush()?;
        }
        Ok(place)
    }

    /// Ensures that the next `bytes` go into one segment.
    pub(super) fn make_room(&mut self, bytes: u64) -> Result<(), LogError> {
        if u64::from(self.cursor) + bytes + TRAILER_BYTES > u64::from(self.capacity) {
            self.seal()?;
            self.open_segment(bytes)?;
        }
        Ok(())
    }

    pub(super) fn put(&mut self, encoded: &EncodedRecord<'_>) -> RecordPlace {
        let bytes = u32::try_from(encoded.record_bytes()).expect("checked against the capacity");
        let body_bytes = u32::try_from(encoded.body_bytes).expect("a part of the record");
        let place = RecordPlace { segment: self.current, offset: self.cursor, bytes, body_bytes };
        encoded.put(&mut self.buffer, self.synced, self.binding.place(place.segment, place.offset));
        self.cursor += bytes;
        place
    }

    pub(super) fn flush(&mut self) -> Result<(), LogError> {
        if self.buffer.bytes() == 0 {
            return Ok(());
        }
        let mut parts = self.take_buffered();
        self.put(&EncodedRecord::trailer(&self.trailer));
        parts.append(&mut self.take_buffered());
        self.stated = position(self.current, self.synced);
        self.bytes_written += u64::from(self.cursor - self.written);
        let result = self.disk.write_at(&self.name, self.written.into(), &parts);
        self.has_failed |= result.is_err();
        self.written = self.cursor;
        Ok(result?)
    }

    /// Takes the bytes that wait to be written, and adds them to the parity.
    fn take_buffered(&mut self) -> Vec<Bytes> {
        let mut offset = self.cursor as usize - self.buffer.bytes();
        let parts = self.buffer.take();
        for part in &parts {
            self.trailer.parity.add(offset, part);
            offset += part.len();
        }
        parts
    }

    pub(super) fn check_alive(&self) -> Result<(), LogError> {
        if self.has_failed { Err(LogError::Poisoned) } else { Ok(()) }
    }

    fn check_length(&self, record: &Record) -> Result<(), LogError> {
        let Record::Accept { meta, shards, .. } = record else { return Ok(()) };
        let body: u64 = shards.iter().map(|shard| shard.bytes.len() as u64).sum();
        let bytes = body + meta.header.len() as u64 + ACCEPT_HEAD_BYTES_MAX;
        let max = self.options.record_bytes_max;
        if bytes > u64::from(max) {
            return Err(LogError::RecordTooLong { slot: meta.slot(), bytes, max });
        }
        Ok(())
    }
}

/// The position in the log of an offset in a segment.
pub(super) const fn position(segment: u32, offset: u32) -> u64 {
    (segment as u64) << u32::BITS | offset as u64
}

/// Name of a segment's file.
pub(super) fn file_name(segment: u32) -> String {
    format!("log-{segment:010}.seg")
}

/// The lengths of the segment files, by number.
pub(super) fn segment_files<D: Disk>(disk: &mut D) -> Result<BTreeMap<u32, u64>, DiskError> {
    let number = |name: &str| name.strip_prefix("log-")?.strip_suffix(".seg")?.parse().ok();
    let files = disk.list()?;
    Ok(files.iter().filter_map(|file| Some((number(&file.name)?, file.bytes))).collect())
}

/// An upper bound for the head of an accept record without the value's header: the prefix, and for
/// each shard its index, length and two digests.
const ACCEPT_HEAD_BYTES_MAX: u64 = 128 + NODES_MAX as u64 * (1 + 4 + 2 * 16);
const _: () = assert!(Kind::Accept as u8 == 3, "kinds are part of the format");
