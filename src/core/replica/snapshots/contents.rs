//! The encoding of an index snapshot, in the log and between nodes.
//!
//! Layout: version, configurations, the slots taken over from a peer's snapshot, the state, and
//! XXH3-64 of all bytes before. The digest detects accidental changes only: the sending peer is
//! trusted.

use crate::config::Epochs;
use crate::kv::State;
use crate::types::{Bytes, DecodeError, Reader, Record, Slot, Writer};
use std::fmt;
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

/// The contents of an index snapshot.
#[derive(Debug)]
pub struct SnapshotContents {
    /// The configurations up to its last slot, with the members and homes of all values.
    pub epochs: Epochs,
    /// The slots (after the first, up to the second) that the writer took over from a peer's
    /// snapshot and has not scrubbed yet. It may lack its shards of values in them.
    pub skipped: Option<(Slot, Slot)>,
    /// Keys, versions and sessions.
    pub state: State,
}

/// Encodes a snapshot.
#[must_use]
pub fn encode_index(epochs: &Epochs, skipped: Option<(Slot, Slot)>, state: &State) -> Bytes {
    let mut to = head(epochs, skipped, state);
    state.write_snapshot(&mut to);
    let mut bytes = to.finish().concat();
    bytes.extend_from_slice(&xxh3_64(&bytes).to_le_bytes());
    bytes.into()
}

fn head(epochs: &Epochs, skipped: Option<(Slot, Slot)>, state: &State) -> Writer {
    let mut to = Writer::new();
    let policy = epochs.stored_policy_name();
    let version = match policy {
        _ if state.has_constraints => VERSION_WITH_CONSTRAINTS,
        Some(_) => VERSION_WITH_POLICY,
        None => VERSION,
    };
    to.u8(version);
    epochs.write(&mut to);
    if version >= VERSION_WITH_POLICY {
        to.small(policy.map_or(&[], |name| name.as_bytes()));
    }
    if version >= VERSION_WITH_CONSTRAINTS {
        to.u64(state.offset);
    }
    to.u8(u8::from(skipped.is_some()));
    if let Some((from, until)) = skipped {
        to.u64(from.0);
        to.u64(until.0);
    }
    to
}

/// Encodes the snapshot of one moment a few keys at a time, in parts of equal length. Each part is
/// given out when it is full, so that no node holds a second copy of its index.
pub(super) struct IndexEncoder {
    slot: Slot,
    /// The length of the whole snapshot, since each part names the number of all.
    bytes: usize,
    part_bytes: usize,
    digest: Box<Xxh3>,
    /// The number of complete parts.
    count: u32,
    /// The complete parts that were not given out yet.
    complete: Vec<Record>,
    /// The part that is not full yet.
    open: Vec<u8>,
    /// What follows the keys.
    sessions: Vec<Bytes>,
}

impl IndexEncoder {
    pub(super) fn new(
        epochs: &Epochs,
        skipped: Option<(Slot, Slot)>,
        state: &mut State,
        part_bytes: usize,
    ) -> Self {
        let mut to = head(epochs, skipped, state);
        let sessions = state.begin_snapshot(&mut to).finish();
        let first = to.finish();
        let others: usize = first.iter().chain(&sessions).map(Bytes::len).sum();
        let bytes = others + state.bytes_of_keys() + DIGEST_BYTES;
        let mut encoder = Self {
            slot: state.settled(),
            bytes,
            part_bytes,
            digest: Box::default(),
            count: 0,
            complete: Vec::new(),
            open: Vec::with_capacity(bytes.min(part_bytes)),
            sessions,
        };
        encoder.take(first);
        encoder
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn parts(&self) -> u32 {
        u32::try_from(self.bytes.div_ceil(self.part_bytes)).expect("an index is below 4 TiB")
    }

    pub(super) fn is_done(&self) -> bool {
        self.count == self.parts()
    }

    /// Encodes up to `keys_max` keys, and returns the parts that are complete.
    pub(super) fn step(&mut self, state: &mut State, keys_max: usize) -> Vec<Record> {
        let mut to = Writer::new();
        let has_more = state.write_keys(&mut to, keys_max);
        self.take(to.finish());
        if !has_more {
            let sessions = std::mem::take(&mut self.sessions);
            self.take(sessions);
            self.append(&self.digest.digest().to_le_bytes());
        }
        assert_eq!(self.is_done(), !has_more, "a snapshot has the length that was calculated");
        std::mem::take(&mut self.complete)
    }

    fn take(&mut self, from: Vec<Bytes>) {
        for bytes in from {
            self.digest.update(&bytes);
            self.append(&bytes);
        }
    }

    fn append(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let length = self.length_of(self.count);
            assert!(length > 0, "a snapshot is longer than calculated");
            let (first, rest) = bytes.split_at((length - self.open.len()).min(bytes.len()));
            self.open.extend_from_slice(first);
            if self.open.len() == length {
                let next = Vec::with_capacity(self.length_of(self.count + 1));
                self.complete.push(Record::Index {
                    slot: self.slot,
                    part: self.count,
                    parts: self.parts(),
                    bytes: std::mem::replace(&mut self.open, next).into(),
                    floor: Slot::ZERO,
                });
                self.count += 1;
            }
            bytes = rest;
        }
    }

    /// The length of a part; 0 behind the last one.
    fn length_of(&self, part: u32) -> usize {
        self.bytes.saturating_sub(part as usize * self.part_bytes).min(self.part_bytes)
    }
}

impl fmt::Debug for IndexEncoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("IndexEncoder").field("count", &self.count).finish_non_exhaustive()
    }
}

impl SnapshotContents {
    /// Parses what [`encode_index`] wrote.
    ///
    /// # Errors
    /// [`DecodeError`] for any other bytes.
    pub fn decode(bytes: &Bytes) -> Result<Self, DecodeError> {
        let Some(end) = bytes.len().checked_sub(DIGEST_BYTES) else {
            return Err(DecodeError::Truncated { field: "index snapshot" });
        };
        if bytes[end..] != xxh3_64(&bytes[..end]).to_le_bytes() {
            return Err(DecodeError::Invalid { field: "index digest", value: end as u64 });
        }
        let mut from = Reader::new(bytes.slice(..end));
        let version = from.u8("index version")?;
        if !(VERSION..=VERSION_WITH_CONSTRAINTS).contains(&version) {
            let value = u64::from(version);
            return Err(DecodeError::Invalid { field: "index version", value });
        }
        let mut epochs = Epochs::read(&mut from)?;
        if version >= VERSION_WITH_POLICY {
            let name = from.text("policy")?;
            epochs.policy_name =
                (version == VERSION_WITH_POLICY || !name.is_empty()).then_some(name);
        }
        let has_constraints = version >= VERSION_WITH_CONSTRAINTS;
        let offset = if has_constraints { from.counter("offset")? } else { 0 };
        let skipped = match from.u8("skipped")? {
            0 => None,
            1 => Some((Slot(from.counter("skipped from")?), Slot(from.counter("skipped to")?))),
            other => {
                return Err(DecodeError::Invalid { field: "skipped", value: u64::from(other) });
            }
        };
        let mut state = State::read_snapshot(&mut from)?;
        (state.has_constraints, state.offset) = (has_constraints, offset);
        from.finish()?;
        Ok(Self { epochs, skipped, state })
    }
}

/// Version of the layout.
const VERSION: u8 = 3;
/// The layout with the name of a policy behind the configurations. Only such a policy needs it.
const VERSION_WITH_POLICY: u8 = 4;
/// The layout of a log that has had the commands of rule 34. The name may be empty, and the offset of
/// the versions follows it.
const VERSION_WITH_CONSTRAINTS: u8 = 5;
const DIGEST_BYTES: usize = 8;
