//! The state machine: keys with versions, and the clients' sessions.
//!
//! It is deterministic: the same slots give the same state on every node, evictions included.
//! Values are not stored here; an [`Entry`] names the slot that holds one and its length. A
//! repeated request is answered from the results of its session and changes nothing. Each session's
//! own command says how many sessions and results are kept, so nodes with different limits agree.

use super::key_index::KeyIndex;
use super::pins::Pins;
use super::session::Session;
use super::snapshot::UnwrittenKeys;
use super::{Bounds, Command, CommandError, Constraints, Mark, Operation};
use crate::mutant::{Mutant, breaks};
use crate::types::{Bytes, Content, Slot, ValueMeta};
use hashlink::LinkedHashMap;
use rustc_hash::FxBuildHasher;
use std::cell::Cell;
use std::collections::VecDeque;
use std::hint::black_box;
use std::ops::Bound;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// The index entry of a key, which locates its value in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The slot that wrote the value, which is its version.
    pub version: Slot,
    /// Length of the value in bytes.
    pub payload_bytes: u32,
    /// The fingerprint of the value ([`ValueMeta::fingerprint`]). A log record with a different
    /// fingerprint belongs to another value.
    pub fingerprint: u32,
}

/// The effect of a command. The version of a key is the slot that wrote it, or 0 if the key is
/// absent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Applied {
    /// A session was opened.
    SessionOpened { session: u64 },
    /// The key was written or deleted.
    Written { version: u64 },
    /// The key to delete was absent.
    NotFound,
    /// The key did not have the expected version, so the command had no effect.
    Mismatch { current: u64 },
    /// The session was evicted or never opened. The command had no effect.
    SessionUnknown,
    /// The command is older than the results that the session retains. It had no effect now, but an
    /// earlier attempt may have taken effect.
    Stale,
    /// A group was executed, and `count` of its writes changed a key.
    Counted { count: u64 },
    /// The command waits for the rest of its group.
    Staged,
    /// The command's predecessor or a part of its group is missing. It had no effect and leaves no
    /// result, so a later attempt may still be executed.
    OutOfOrder,
}

impl Applied {
    /// The effect as two numbers, for the digest: its kind and its argument.
    pub(super) const fn numbers(self) -> (u8, u64) {
        match self {
            Self::SessionOpened { session } => (1, session),
            Self::Written { version } => (2, version),
            Self::NotFound => (3, 0),
            Self::Mismatch { current } => (4, current),
            Self::SessionUnknown => (5, 0),
            Self::Stale => (6, 0),
            Self::Counted { count } => (7, count),
            Self::Staged => (8, 0),
            Self::OutOfOrder => (9, 0),
        }
    }
}

/// The result of executing one slot's command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Execution {
    /// The effect of the command.
    pub applied: Applied,
    /// The slot at which the command took effect. For a repeated request, this is the slot of the
    /// original execution.
    pub slot: Slot,
    /// The entry that the command replaced or removed.
    pub superseded: Option<Entry>,
    /// Whether the slot now holds the current value of a key. If not, the log may discard the
    /// slot's value.
    pub is_current: bool,
}

/// The state machine: the keys, versions and sessions as of the last applied slot.
#[derive(Debug, Default)]
pub struct State {
    pub(super) applied: Slot,
    pub(super) keys: KeyIndex,
    /// The sessions in the order of their last use, which is the order of eviction.
    pub(super) sessions: LinkedHashMap<u64, Session, FxBuildHasher>,
    pub(super) live_bytes: u64,
    pub(super) digest: u64,
    /// The first writes of a group whose last one is still to come.
    pub(super) staged: Vec<(Command, ValueMeta)>,
    /// The digest before the first of them.
    pub(super) digest_before_staged: u64,
    /// The staged writes that the last slot has executed or discarded.
    pub(super) newly_settled: VecDeque<(ValueMeta, Execution)>,
    /// True once the log has had a command that waits for all members to support it (rule 34).
    pub(crate) has_constraints: bool,
    /// Memory for the bytes that the digest takes in next.
    mixed: Vec<u8>,
    /// The keys of a snapshot that is being written.
    pub(super) unwritten: Option<UnwrittenKeys>,
    /// The earlier states that exports read.
    pub(crate) pins: Pins,
    /// What clients see added to every slot, and so to every version (rule 36).
    pub(crate) offset: u64,
    /// True if the state may have changed since its invariants were checked.
    pub(super) is_unchecked: Cell<bool>,
}

impl State {
    /// Creates the empty state that precedes the first slot.
    pub fn new() -> Self {
        Self::default()
    }

    /// Executes the command of the next slot. Returns `None` for no-ops and configuration entries,
    /// which affect neither keys nor sessions.
    ///
    /// # Errors
    /// [`CommandError`] if the header cannot be decoded as a command. The node must then stop.
    ///
    /// # Panics
    /// If `value` does not belong to the next slot.
    pub fn apply(&mut self, value: &ValueMeta) -> Result<Option<Execution>, CommandError> {
        let (slot, header) = (value.slot(), &value.header);
        assert_eq!(slot, self.applied.next(), "slots are applied in order");
        self.applied = slot;
        *self.is_unchecked.get_mut() = true;
        self.newly_settled.clear();
        if Content::of(header) != Content::Command {
            self.discard_staged();
            self.mix(slot, header, None);
            return Ok(None);
        }
        let command = Command::decode(header.clone())?;
        self.has_constraints |= command.constraints != Constraints::default();
        if let Some(applied) = self.stage(&command, value) {
            self.mix(slot, header, Some(applied));
            return Ok(Some(Execution::of(slot, applied)));
        }
        let execution = match &command.operation {
            Operation::OpenSession(bounds) => Execution::of(slot, self.open_session(slot, *bounds)),
            Operation::Put { .. }
            | Operation::Delete { .. }
            | Operation::CompareAndSet { .. }
            | Operation::CompareAndDelete { .. } => self.apply_once(&command, value),
        };
        // A group that is repeated or refused is still staged.
        self.discard_staged();
        self.mix(slot, header, Some(execution.applied));
        Ok(Some(execution))
    }

    /// Reads the sessions and keys that `values` will change, and changes nothing. The processor
    /// overlaps these reads, whereas [`Self::apply`] would wait for memory at one after another.
    pub(crate) fn prefetch<'a>(&self, values: impl ExactSizeIterator<Item = &'a ValueMeta>) {
        if values.len() < 2 {
            return;
        }
        let values = values.take(PREFETCHED_MAX);
        let named: Vec<_> = values.filter_map(|value| Command::names(&value.header)).collect();
        for session in named.iter().filter_map(|(session, _)| self.sessions.get(session)) {
            black_box(session.results.back().copied());
        }
        self.keys.prefetch(named.iter().map(|(_, key)| *key));
    }

    fn open_session(&mut self, slot: Slot, bounds: Bounds) -> Applied {
        while self.sessions.len() >= bounds.sessions as usize && self.sessions.pop_front().is_some()
        {
        }
        let window = bounds.session_window;
        let session = Session { last_used: slot, floor: 0, window, results: VecDeque::new() };
        self.sessions.insert(slot.0, session);
        Applied::SessionOpened { session: slot.0 }
    }

    fn apply_once(&mut self, command: &Command, value: &ValueMeta) -> Execution {
        let (slot, id) = (value.slot(), command.session);
        let Some(session) = self.sessions.to_back(&id) else {
            if breaks(Mutant::GuessesEvicted) {
                return self.execute(&command.operation, value);
            }
            return Execution::of(slot, Applied::SessionUnknown);
        };
        session.last_used = slot;
        if let Some((slot, applied)) = session.result(command.sequence)
            && !breaks(Mutant::AppliesRepeats)
        {
            return Execution::of(slot, applied);
        }
        if let Some((highest, (slot, applied))) = session.results.back()
            && command.sequence < *highest
            && breaks(Mutant::RemembersHighestOnly)
        {
            return Execution::of(*slot, *applied);
        }
        if command.sequence < session.floor {
            return Execution::of(slot, Applied::Stale);
        }
        if command.constraints.after.is_some_and(|after| !session.allows(after)) {
            return Execution::of(slot, Applied::OutOfOrder);
        }
        let execution = match command.constraints.part {
            Some(_) => self.execute_group(command, value),
            None => self.execute(&command.operation, value),
        };
        if let Some(session) = self.sessions.get_mut(&id) {
            session.keep(command, slot, execution.applied);
        }
        execution
    }

    pub(super) fn execute(&mut self, operation: &Operation, value: &ValueMeta) -> Execution {
        let slot = value.slot();
        match operation {
            Operation::OpenSession(_) => Execution::of(slot, Applied::SessionUnknown),
            Operation::Put { key } => self.write(key, value),
            Operation::Delete { key } => self.remove(key, slot),
            Operation::CompareAndSet { key, expected } => match self.version(key) {
                current if self.shown(current) == *expected => self.write(key, value),
                current => Execution::of(slot, Applied::Mismatch { current }),
            },
            Operation::CompareAndDelete { key, expected } => {
                if let Some(mark) = Mark::of(key, *expected) {
                    self.follow(mark);
                }
                match self.version(key) {
                    current if self.shown(current) == *expected => self.remove(key, slot),
                    current => Execution::of(slot, Applied::Mismatch { current }),
                }
            }
        }
    }

    fn follow(&mut self, mark: Mark) {
        match mark {
            Mark::Pin(id) => self.pins.pin(id),
            Mark::Renew(id) => self.pins.renew(id),
            Mark::Release(id) => self.pins.release(id),
            Mark::RaiseVersions(offset) => {
                (self.offset, self.has_constraints) = (self.offset.max(offset), true);
            }
        }
    }

    /// Returns the number by which clients know `slot` and the version that it wrote (rule 36). The
    /// number 0 stands for an absent key, and stays.
    pub(crate) const fn shown(&self, slot: u64) -> u64 {
        if slot == 0 { 0 } else { slot + self.offset }
    }

    /// What a comparison meets; 0 for "absent".
    fn version(&self, key: &Bytes) -> u64 {
        let current = self.keys.get(key).map_or(0, |entry| entry.version.0);
        let is_mistaken = current > 0 && breaks(Mutant::MistakesVersion);
        current + u64::from(is_mistaken)
    }

    fn remove(&mut self, key: &Bytes, slot: Slot) -> Execution {
        let Some(entry) = self.keys.remove(key) else {
            return Execution::of(slot, Applied::NotFound);
        };
        self.live_bytes -= key.len() as u64 + u64::from(entry.payload_bytes);
        if let Some(unwritten) = &mut self.unwritten {
            unwritten.note_removal(key, entry);
        }
        self.pins.note_change(key, Some(entry), true);
        let applied = Applied::Written { version: slot.0 };
        Execution { superseded: Some(entry), ..Execution::of(slot, applied) }
    }

    fn write(&mut self, key: &Bytes, value: &ValueMeta) -> Execution {
        let (slot, payload_bytes) = (value.slot(), value.payload_bytes);
        let entry = Entry { version: slot, payload_bytes, fingerprint: value.fingerprint() };
        let superseded = self.keys.insert(key, entry);
        if let Some(unwritten) = &mut self.unwritten {
            unwritten.note_write(slot, superseded);
        }
        self.pins.note_change(key, superseded, false);
        self.live_bytes += u64::from(payload_bytes);
        match superseded {
            Some(old) => self.live_bytes -= u64::from(old.payload_bytes),
            None => self.live_bytes += key.len() as u64,
        }
        let applied = Applied::Written { version: slot.0 };
        Execution { superseded, is_current: true, ..Execution::of(slot, applied) }
    }

    /// Returns the slot and effect of an earlier request, if its result is still retained.
    pub fn result(&self, session: u64, sequence: u64) -> Option<(Slot, Applied)> {
        self.sessions.get(&session)?.result(sequence)
    }

    /// Returns the entry of `key`, if the key exists.
    pub fn entry(&self, key: &[u8]) -> Option<Entry> {
        self.keys.get(key)
    }

    /// Returns true if `value` is the current version of the key that it writes.
    pub fn is_current(&self, value: &ValueMeta) -> bool {
        self.current_key(value).is_some()
    }

    /// Returns the key whose current version is `value`, if any.
    pub fn current_key(&self, value: &ValueMeta) -> Option<Bytes> {
        if value.content() != Content::Command {
            return None;
        }
        let key = Command::decode(value.header.clone()).ok()?.operation.into_written_key()?;
        let entry = self.entry(&key)?;
        let is_it = entry.version == value.slot() && entry.fingerprint == value.fingerprint();
        is_it.then_some(key)
    }

    /// Iterates in ascending order over the keys greater than `key`, or over all keys if `key` is
    /// `None`.
    pub fn after(&self, key: Option<&[u8]>) -> impl Iterator<Item = (&[u8], Entry)> {
        self.keys.from(key.map_or(Bound::Unbounded, Bound::Excluded))
    }

    /// Iterates in ascending order over the keys greater than or equal to `start`.
    pub fn range(&self, start: &[u8]) -> impl Iterator<Item = (&[u8], Entry)> {
        self.keys.from(Bound::Included(start))
    }

    /// Returns the last applied slot.
    pub const fn applied(&self) -> Slot {
        self.applied
    }

    /// Returns the number of keys.
    pub fn key_count(&self) -> u64 {
        self.keys.len() as u64
    }

    /// Returns the number of sessions.
    pub fn session_count(&self) -> u64 {
        self.sessions.len() as u64
    }

    /// Returns the total size of all keys and current values in bytes.
    pub const fn live_bytes(&self) -> u64 {
        self.live_bytes
    }

    /// Returns a digest of all applied slots and their effects. Nodes that have applied the same
    /// slots have the same digest.
    pub const fn digest(&self) -> u64 {
        self.digest
    }

    fn mix(&mut self, slot: Slot, header: &[u8], applied: Option<Applied>) {
        // Setting up a hasher that takes parts costs more than hashing so few bytes.
        self.mixed.clear();
        self.mixed.extend_from_slice(&slot.0.to_le_bytes());
        self.mixed.extend_from_slice(header);
        if let Some(applied) = applied {
            let (kind, number) = applied.numbers();
            self.mixed.extend_from_slice(&u64::from(kind).to_le_bytes());
            self.mixed.extend_from_slice(&number.to_le_bytes());
        }
        self.digest = xxh3_64_with_seed(&self.mixed, self.digest);
    }

    /// Checks the internal invariants. This takes time linear in the size of the state, but returns
    /// immediately if nothing has changed since the last check.
    ///
    /// # Panics
    /// If the counters do not match the contents, or a limit is exceeded.
    pub fn check_invariants(&self) {
        if !self.is_unchecked.replace(false) {
            return;
        }
        self.keys.check_invariants();
        let mut live = 0;
        for (key, entry) in self.after(None) {
            live += key.len() as u64 + u64::from(entry.payload_bytes);
            assert!(entry.version <= self.applied, "version ahead");
        }
        assert_eq!(live, self.live_bytes, "live bytes");
        assert!(
            self.sessions.values().is_sorted_by_key(|session| session.last_used),
            "order of sessions"
        );
        for (id, session) in &self.sessions {
            assert!(session.results.len() <= session.window as usize, "window of {id}");
        }
    }
}

impl Execution {
    pub(super) const fn of(slot: Slot, applied: Applied) -> Self {
        Self { applied, slot, superseded: None, is_current: false }
    }
}

/// Computes the digest that represents a value in histories.
pub fn value_digest(value: &[u8]) -> u64 {
    xxh3_64(value)
}

/// More would push each other out of the processor's cache.
const PREFETCHED_MAX: usize = 1024;

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::types::{Ballot, Code, Digest, Epoch, Protection, Reader, ValueId, Writer};
    use xxhash_rust::xxh3::Xxh3;

    impl State {
        /// Breaks an invariant, to test that it is checked.
        pub(crate) fn miscount(&mut self) {
            self.live_bytes += 1;
            self.is_unchecked.set(true);
        }
    }

    pub(in crate::kv) const OPEN: Operation =
        Operation::OpenSession(Bounds { sessions: 2, session_window: 2 });

    pub(in crate::kv) struct Log {
        pub(in crate::kv) state: State,
        slot: u64,
    }

    impl Log {
        pub(in crate::kv) fn new() -> Self {
            Self { state: State::new(), slot: 0 }
        }

        pub(in crate::kv) fn apply(
            &mut self,
            session: u64,
            sequence: u64,
            operation: Operation,
        ) -> Applied {
            self.apply_with(session, sequence, operation, Constraints::default())
        }

        pub(in crate::kv) fn apply_with(
            &mut self,
            session: u64,
            sequence: u64,
            operation: Operation,
            constraints: Constraints,
        ) -> Applied {
            self.slot += 1;
            let command = Command { session, sequence, answered_below: 0, operation, constraints };
            let applied = self.state.apply(&value(self.slot, command.encode()));
            self.state.check_invariants();
            applied.unwrap().unwrap().applied
        }
    }

    fn value(slot: u64, header: Bytes) -> ValueMeta {
        let origin = Ballot { round: 1, node: 0 };
        ValueMeta {
            id: ValueId { origin, slot: Slot(slot) },
            epoch: Epoch(0),
            code: Code::new(1, 2).unwrap(),
            payload_bytes: 10,
            digest: Digest(u128::from(slot)),
            protection: Protection::default(),
            header,
        }
    }

    pub(in crate::kv) fn put(key: &'static str) -> Operation {
        Operation::Put { key: Bytes::from_static(key.as_bytes()) }
    }

    #[test]
    fn a_repeated_request_is_applied_once() {
        let mut log = Log::new();
        let opened = log.apply(0, 0, OPEN);
        assert_eq!(opened, Applied::SessionOpened { session: 1 });
        assert_eq!(log.apply(1, 1, put("a")), Applied::Written { version: 2 });
        assert_eq!(log.apply(1, 2, put("a")), Applied::Written { version: 3 });
        assert_eq!(log.apply(1, 1, put("a")), Applied::Written { version: 2 });
        assert_eq!(log.state.entry(b"a").unwrap().version, Slot(3));
    }

    #[test]
    fn a_later_request_does_not_stand_for_an_earlier_one() {
        // A no-op took the slot of sequence 1, sequence 2 was applied, and then 1 comes again.
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        assert_eq!(log.apply(1, 2, put("b")), Applied::Written { version: 2 });
        assert_eq!(log.apply(1, 1, put("a")), Applied::Written { version: 3 });
    }

    #[test]
    fn results_beyond_the_window_are_stale_not_guessed() {
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        for sequence in 1..=3 {
            log.apply(1, sequence, put("a"));
        }
        assert_eq!(log.apply(1, 1, put("a")), Applied::Stale);
        assert_eq!(log.state.entry(b"a").unwrap().version, Slot(4));
    }

    #[test]
    fn the_session_idle_longest_goes_first_and_is_refused() {
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        log.apply(0, 0, OPEN);
        log.apply(1, 1, put("a"));
        log.apply(0, 0, OPEN);
        assert_eq!(log.apply(2, 1, put("a")), Applied::SessionUnknown);
        assert_eq!(log.apply(1, 2, put("a")), Applied::Written { version: 6 });
    }

    #[test]
    fn each_session_says_itself_what_is_kept() {
        // As if leaders with different limits had opened them: the node's own limits play no part.
        let mut log = Log::new();
        let open =
            |sessions, session_window| Operation::OpenSession(Bounds { sessions, session_window });
        for _ in 0..3 {
            log.apply(0, 0, open(3, 1));
        }
        log.apply(0, 0, open(2, 2));
        assert_eq!(log.state.session_count(), 2);
        for sequence in 1..=2 {
            log.apply(3, sequence, put("a"));
            log.apply(4, sequence, put("a"));
        }
        assert_eq!(log.apply(3, 1, put("a")), Applied::Stale, "it keeps one result");
        assert_eq!(log.apply(4, 1, put("a")), Applied::Written { version: 6 }, "it keeps two");
        assert_eq!(log.apply(2, 1, put("a")), Applied::SessionUnknown);
    }

    #[test]
    fn compare_and_set_and_delete() {
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        let cas = |expected| Operation::CompareAndSet { key: Bytes::from_static(b"a"), expected };
        assert_eq!(log.apply(1, 1, cas(0)), Applied::Written { version: 2 });
        assert_eq!(log.apply(1, 2, cas(0)), Applied::Mismatch { current: 2 });
        let delete = Operation::Delete { key: Bytes::from_static(b"a") };
        assert_eq!(log.apply(1, 3, delete.clone()), Applied::Written { version: 4 });
        assert_eq!(log.apply(1, 4, delete), Applied::NotFound);
        let cad =
            |expected| Operation::CompareAndDelete { key: Bytes::from_static(b"a"), expected };
        assert_eq!(log.apply(1, 5, cad(2)), Applied::Mismatch { current: 0 });
        assert_eq!(log.apply(1, 6, cas(0)), Applied::Written { version: 7 });
        assert_eq!(log.apply(1, 7, cad(2)), Applied::Mismatch { current: 7 });
        assert_eq!(log.apply(1, 8, cad(7)), Applied::Written { version: 9 });
        assert_eq!((log.state.key_count(), log.state.live_bytes()), (0, 0));
    }

    #[test]
    fn a_digest_is_that_of_its_parts_in_order() {
        for bytes in [0, 50, 300, 700] {
            let (mut state, header) = (State { digest: 9, ..State::new() }, vec![7_u8; bytes]);
            state.mix(Slot(3), &header, Some(Applied::Mismatch { current: 5 }));
            let mut twin = Xxh3::with_seed(9);
            twin.update(&3_u64.to_le_bytes());
            twin.update(&header);
            twin.update(&4_u64.to_le_bytes());
            twin.update(&5_u64.to_le_bytes());
            assert_eq!(state.digest(), twin.digest(), "{bytes}");
        }
    }

    #[test]
    fn a_snapshot_gives_the_same_state() {
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        log.apply(0, 0, OPEN);
        log.apply(1, 1, put("a"));
        log.apply(2, 7, put("b"));
        log.apply(2, 8, put("a"));
        log.apply(1, 2, Operation::Delete { key: Bytes::from_static(b"b") });
        let mut to = Writer::new();
        log.state.write_snapshot(&mut to);
        let snapshot: Bytes = to.finish().concat().into();
        for cut in 0..snapshot.len() {
            assert!(State::read_snapshot(&mut Reader::new(snapshot.slice(..cut))).is_err());
        }
        let mut reader = Reader::new(snapshot);
        let mut copy = State::read_snapshot(&mut reader).unwrap();
        reader.finish().unwrap();
        copy.check_invariants();
        assert_eq!(copy.applied(), log.state.applied());
        // Later commands have the same effect on both, repeats and evictions included.
        let later = [(1, 1, put("a")), (2, 9, put("c")), (0, 0, OPEN)];
        for (session, sequence, operation) in later {
            log.slot += 1;
            let command = Command {
                session,
                sequence,
                answered_below: 0,
                operation,
                constraints: Default::default(),
            };
            let value = value(log.slot, command.encode());
            assert_eq!(copy.apply(&value).unwrap(), log.state.apply(&value).unwrap());
            copy.check_invariants();
        }
        assert_eq!(copy.digest(), log.state.digest());
        assert!(copy.after(None).eq(log.state.after(None)));
        assert_eq!(copy.live_bytes(), log.state.live_bytes());
    }
}
