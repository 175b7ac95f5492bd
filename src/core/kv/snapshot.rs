//! The encoding of a state: the larger part of an index snapshot.
//!
//! It holds keys with versions and lengths, and sessions with their results, but no values.
//! Everything is sorted, so that equal states have equal bytes. Integers are little-endian, and a
//! count precedes each list.
//!
//! A million keys take long enough to stall clients, so a snapshot can be written a few keys at a
//! time while later slots are applied. The state then remembers what changed keys had before.

use super::key_index::KeyIndex;
use super::session::Session;
use super::state::{Applied, Entry, State};
use super::stored_key::StoredKey;
use crate::types::{DecodeError, Reader, Slot, Writer};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

/// What is left to write of the keys as they were at an earlier slot.
#[derive(Debug, Default)]
pub(super) struct UnwrittenKeys {
    /// The slot of the snapshot.
    slot: Slot,
    /// The last key that was written.
    after: Option<StoredKey>,
    /// For each later slot that wrote a key, the entry which that key had at `slot`, unless it was
    /// removed in between. A key's version leads here, so a put needs no search.
    replaced: Vec<Option<Entry>>,
    /// Removed keys behind `after`, with the entries that they had at `slot`.
    removed: BTreeMap<StoredKey, Entry>,
}

impl UnwrittenKeys {
    /// Notes that `slot` wrote a key which had the entry `before`.
    pub(super) fn note_write(&mut self, slot: Slot, before: Option<Entry>) {
        let earlier = before.and_then(|entry| self.earlier(entry));
        self.replaced.resize(self.position(slot), None);
        self.replaced.push(earlier);
    }

    /// Notes that `key`, which had the entry `before`, was removed.
    pub(super) fn note_removal(&mut self, key: &[u8], before: Entry) {
        if self.after.as_deref().is_none_or(|after| after < key) {
            self.removed.extend(self.earlier(before).map(|entry| (StoredKey::new(key), entry)));
        }
    }

    /// The snapshot's entry for a key that has `entry` now.
    fn earlier(&self, entry: Entry) -> Option<Entry> {
        if entry.version <= self.slot {
            Some(entry)
        } else {
            self.replaced[self.position(entry.version)]
        }
    }

    fn position(&self, later: Slot) -> usize {
        usize::try_from(later.0 - self.slot.0 - 1).expect("each has an element in memory")
    }
}

impl State {
    /// Appends the encoded state of the settled slot to `to`.
    pub fn write_snapshot(&self, to: &mut Writer) {
        self.write_head(to);
        for (key, entry) in self.after(None) {
            write_key(to, key, entry);
        }
        self.write_sessions(to);
    }

    /// Appends the first part of the encoded state to `to`, and returns its last part. The keys
    /// between the two come from [`Self::write_keys`], as they are now.
    pub(crate) fn begin_snapshot(&mut self, to: &mut Writer) -> Writer {
        self.write_head(to);
        self.unwritten = Some(UnwrittenKeys { slot: self.settled(), ..UnwrittenKeys::default() });
        let mut sessions = Writer::new();
        self.write_sessions(&mut sessions);
        sessions
    }

    /// The length of the keys and their entries in a snapshot of this moment.
    pub(crate) fn bytes_of_keys(&self) -> usize {
        self.keys.len() * KEY_BYTES_MIN + self.keys.bytes()
    }

    /// Appends up to `keys_max` more keys of the snapshot that was begun last. False after the last
    /// one.
    pub(crate) fn write_keys(&mut self, to: &mut Writer, keys_max: usize) -> bool {
        let Some(unwritten) = &mut self.unwritten else { return false };
        let from = unwritten.after.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let mut rows = self.keys.rows_from(from).peekable();
        for _ in 0..keys_max {
            let next = rows.peek().map(|(key, _)| key);
            let removed = unwritten.removed.first_entry();
            let removed = removed.filter(|first| next.is_none_or(|next| first.key() <= next));
            let (key, entry) = if let Some(removed) = removed {
                let (key, entry) = removed.remove_entry();
                (key, Some(entry))
            } else if let Some((key, entry)) = rows.next() {
                (key.clone(), unwritten.earlier(*entry))
            } else {
                self.unwritten = None;
                return false;
            };
            if let Some(entry) = entry {
                write_key(to, &key, entry);
            }
            unwritten.after = Some(key);
        }
        true
    }

    /// The entries of all keys by ascending version, to compare a snapshot with a log.
    pub(crate) fn by_version(&self) -> Vec<Entry> {
        self.keys.by_version()
    }

    /// The versions of all keys, in any order.
    pub(crate) fn versions(&self) -> impl Iterator<Item = Slot> {
        self.keys.unordered().map(|(_, entry)| entry.version)
    }

    /// The keys whose versions are wanted, in the same order.
    pub(crate) fn keys_by_version(&self, wanted: impl Fn(Slot) -> bool) -> Vec<(StoredKey, Entry)> {
        let rows = self.keys.unordered().filter(|(_, entry)| wanted(entry.version));
        let mut rows: Vec<_> = rows.cloned().collect();
        rows.sort_unstable_by_key(|(_, entry)| entry.version);
        rows
    }

    fn write_head(&self, to: &mut Writer) {
        to.u64(self.settled().0);
        to.u64(self.settled_digest());
        to.u32(count(self.keys.len()));
    }

    fn write_sessions(&self, to: &mut Writer) {
        to.u32(count(self.sessions.len()));
        let mut sessions: Vec<(&u64, &Session)> = self.sessions.iter().collect();
        sessions.sort_unstable_by_key(|(id, _)| **id);
        for (id, session) in sessions {
            to.u64(*id);
            to.u64(session.last_used.0);
            to.u64(session.floor);
            to.u32(session.window);
            to.u32(count(session.results.len()));
            for (sequence, (slot, applied)) in &session.results {
                to.u64(*sequence);
                to.u64(slot.0);
                write_applied(to, *applied);
            }
        }
    }

    /// Decodes the output of [`Self::write_snapshot`].
    pub fn read_snapshot(from: &mut Reader) -> Result<Self, DecodeError> {
        let mut state = Self::new();
        state.is_unchecked.set(true);
        state.applied = Slot(from.counter("applied")?);
        state.digest = from.u64("state digest")?;
        state.read_keys(from)?;
        let mut sessions: Vec<(u64, Session)> = Vec::new();
        for _ in 0..from.count("sessions", SESSION_BYTES_MIN)? {
            let id = from.u64("session")?;
            let session = read_session(from)?;
            if sessions.last().is_some_and(|(last, _)| *last >= id) {
                return Err(DecodeError::Invalid { field: "session", value: id });
            }
            sessions.push((id, session));
        }
        sessions.sort_by_key(|(_, session)| session.last_used);
        state.sessions.extend(sessions);
        Ok(state)
    }

    /// Reads the keys straight into the index, so that no second list of them takes memory.
    fn read_keys(&mut self, from: &mut Reader) -> Result<(), DecodeError> {
        let (mut last, mut result) = (None, Ok(()));
        let rows = (0..from.count("keys", KEY_BYTES_MIN)?).map(|_| {
            let key = StoredKey::new(&from.bytes("key")?);
            let entry = Entry {
                version: Slot(from.counter("version")?),
                payload_bytes: from.u32("payload_bytes")?,
                fingerprint: from.u32("fingerprint")?,
            };
            if entry.version > self.applied {
                return Err(DecodeError::Invalid { field: "version", value: entry.version.0 });
            }
            if last.replace(key.clone()).is_some_and(|last| last >= key) {
                return Err(DecodeError::Invalid { field: "key order", value: key.len() as u64 });
            }
            self.live_bytes += key.len() as u64 + u64::from(entry.payload_bytes);
            Ok((key, entry))
        });
        let valid = rows.map_while(|row| row.map_err(|error| result = Err(error)).ok());
        self.keys = KeyIndex::of_ascending(valid);
        result
    }
}

fn write_key(to: &mut Writer, key: &[u8], entry: Entry) {
    to.small(key);
    to.u64(entry.version.0);
    to.u32(entry.payload_bytes);
    to.u32(entry.fingerprint);
}

fn read_session(from: &mut Reader) -> Result<Session, DecodeError> {
    let (last_used, floor) = (Slot(from.counter("last_used")?), from.u64("floor")?);
    let window = from.u32("session_window")?;
    let count = from.count("results", RESULT_BYTES)?;
    if count > window as usize {
        return Err(DecodeError::Invalid { field: "results", value: count as u64 });
    }
    let mut results = VecDeque::new();
    for _ in 0..count {
        let sequence = from.u64("sequence")?;
        if results.back().is_some_and(|(last, _)| *last >= sequence) {
            return Err(DecodeError::Invalid { field: "sequence", value: sequence });
        }
        let slot = Slot(from.counter("slot")?);
        results.push_back((sequence, (slot, read_applied(from)?)));
    }
    Ok(Session { last_used, floor, window, results })
}

fn write_applied(to: &mut Writer, applied: Applied) {
    let (kind, number) = applied.numbers();
    to.u8(kind);
    to.u64(number);
}

fn read_applied(from: &mut Reader) -> Result<Applied, DecodeError> {
    let (kind, number) = (from.u8("applied")?, from.u64("applied")?);
    let applied = match kind {
        1 => Applied::SessionOpened { session: number },
        2 => Applied::Written { version: number },
        3 if number == 0 => Applied::NotFound,
        4 => Applied::Mismatch { current: number },
        5 if number == 0 => Applied::SessionUnknown,
        6 if number == 0 => Applied::Stale,
        7 => Applied::Counted { count: number },
        other => {
            return Err(DecodeError::Invalid { field: "applied", value: u64::from(other) });
        }
    };
    Ok(applied)
}

fn count(length: usize) -> u32 {
    u32::try_from(length).expect("far fewer keys and sessions than 2^32 fit into memory")
}

const KEY_BYTES_MIN: usize = 4 + 8 + 4 + 4;
const SESSION_BYTES_MIN: usize = 8 + 8 + 8 + 4 + 4;
const RESULT_BYTES: usize = 8 + 8 + 1 + 8;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kv::Operation;
    use crate::kv::state::tests::{Log, OPEN, put};
    use crate::rng::Rng;
    use crate::types::Bytes;

    fn bytes_of(writer: Writer) -> Vec<u8> {
        writer.finish().concat()
    }

    #[test]
    fn keys_out_of_order_or_of_later_slots_are_refused() {
        for (second, version, wanted) in [
            ("c", 9, None),
            ("b", 9, Some("key order")),
            ("a", 9, Some("key order")),
            ("c", 10, Some("version")),
        ] {
            let mut to = Writer::new();
            [9, 0].into_iter().for_each(|head| to.u64(head));
            to.u32(2);
            for (key, version) in [("b", Slot(1)), (second, Slot(version))] {
                write_key(
                    &mut to,
                    key.as_bytes(),
                    Entry { version, payload_bytes: 0, fingerprint: 0 },
                );
            }
            to.u32(0);
            match (State::read_snapshot(&mut Reader::new(to.into_bytes())), wanted) {
                (Ok(state), None) => assert_eq!(state.key_count(), 2),
                (Err(DecodeError::Invalid { field, .. }), _) => assert_eq!(Some(field), wanted),
                other => panic!("{other:?}"),
            }
        }
    }

    #[test]
    fn a_snapshot_written_in_steps_is_that_of_its_first_moment() {
        const KEYS: [&str; 12] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"];
        let mut rng = Rng::new(1);
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        let mut sequence = 0;
        let mut change = |log: &mut Log, rng: &mut Rng| {
            let key = KEYS[rng.below(KEYS.len() as u64) as usize];
            let delete = Operation::Delete { key: Bytes::from_static(key.as_bytes()) };
            sequence += 1;
            log.apply(1, sequence, if rng.chance(0.5) { put(key) } else { delete });
        };
        for _ in 0..500 {
            (0..rng.below(8)).for_each(|_| change(&mut log, &mut rng));
            let (mut whole, mut steps) = (Writer::new(), Writer::new());
            log.state.write_snapshot(&mut whole);
            let sessions = log.state.begin_snapshot(&mut steps);
            while log.state.write_keys(&mut steps, 1 + rng.below(3) as usize) {
                (0..rng.below(4)).for_each(|_| change(&mut log, &mut rng));
            }
            assert_eq!([bytes_of(steps), bytes_of(sessions)].concat(), bytes_of(whole));
        }
    }
}
