//! A history of client operations, and the check that one linear order explains it.
//!
//! Every answer names the slot at which it was served. The order is therefore known, and the check
//! is that it respects real time, that writes have distinct slots, and that every read returns the
//! latest write at or below its slot. A write without an answer may have happened once or not at
//! all. The cost is O(n log n) over all operations. [`super::search`] does not trust the slots.

use crate::time::Instant;
use crate::types::ReadMode;
use std::collections::BTreeMap;
use std::fmt;

/// The request of an operation.
///
/// Every write must have a distinct value digest. Version 0 denotes an absent key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Request {
    /// Reads a key.
    Get,
    /// Writes the value that has this digest.
    Put { digest: u64 },
    /// Removes the key.
    Delete,
    /// Writes the value if the key has the expected version.
    CompareAndSet { expected: u64, digest: u64 },
}

/// The outcome of a request.
///
/// The version of a value is the slot that wrote it. Version 0 denotes an absent key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Outcome {
    /// The key had this value.
    Found { version: u64, digest: u64 },
    /// The key was absent.
    Absent,
    /// The write or delete took effect.
    Written { version: u64 },
    /// The compare-and-set found a different version and had no effect.
    Mismatch { current: u64 },
    /// No response arrived. The operation may have taken effect.
    Unknown,
    /// The request was refused and had no effect.
    Refused,
}

/// One operation on one key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct RecordedOperation {
    pub client: u64,
    pub key: u64,
    pub request: Request,
    /// The consistency level that a read requested.
    pub mode: ReadMode,
    pub invoked: Instant,
    pub returned: Instant,
    /// The slot at which the request was served.
    pub slot: u64,
    /// The outcome of the operation.
    pub outcome: Outcome,
}

/// A violation of linearizability or monotonicity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// A one-sentence description of the violation.
    pub what: String,
    /// The operations that demonstrate the violation.
    pub operations: Vec<RecordedOperation>,
}

/// All operations of a run.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The operations, in any order.
    pub operations: Vec<RecordedOperation>,
    /// The version below which values may predate the history, or 0 if the store was initially
    /// empty.
    pub preloaded_below: u64,
}

impl RecordedOperation {
    /// Returns true if the operation is a put, a delete or a compare-and-set.
    pub const fn is_write(&self) -> bool {
        match self.request {
            Request::Get => false,
            Request::Put { .. } | Request::Delete | Request::CompareAndSet { .. } => true,
        }
    }

    /// Returns true if the operation is an eventual read, which may return stale data.
    pub fn is_eventual(&self) -> bool {
        !self.is_write() && self.mode == ReadMode::Eventual
    }

    /// The version that a compare-and-set met; `None` if the key was absent.
    const fn met(&self) -> Option<u64> {
        let met = match (&self.outcome, &self.request) {
            (Outcome::Mismatch { current }, _) => *current,
            (Outcome::Written { .. }, Request::CompareAndSet { expected, .. }) => *expected,
            (
                Outcome::Written { .. }
                | Outcome::Found { .. }
                | Outcome::Absent
                | Outcome::Unknown
                | Outcome::Refused,
                _,
            ) => 0,
        };
        if met == 0 { None } else { Some(met) }
    }

    /// Returns true if the operation received a response that includes a slot.
    pub const fn is_served(&self) -> bool {
        match self.outcome {
            Outcome::Unknown | Outcome::Refused => false,
            Outcome::Found { .. }
            | Outcome::Absent
            | Outcome::Written { .. }
            | Outcome::Mismatch { .. } => true,
        }
    }
}

impl History {
    /// Checks that the history is linearizable and that eventual reads are monotonic.
    ///
    /// # Errors
    /// The first [`Violation`] found.
    pub fn check(&self) -> Result<(), Violation> {
        self.check_real_time()?;
        self.check_monotonic()?;
        let mut keys: BTreeMap<u64, Vec<&RecordedOperation>> = BTreeMap::new();
        for operation in &self.operations {
            keys.entry(operation.key).or_default().push(operation);
        }
        let mut versions: BTreeMap<u64, &RecordedOperation> = BTreeMap::new();
        for operation in &self.operations {
            if let Outcome::Written { version } = operation.outcome
                && let Some(other) = versions.insert(version, operation)
            {
                return violation("two writes took effect at one slot", &[other, operation]);
            }
        }
        for operations in keys.values() {
            check_key(operations, self.preloaded_below, &versions)?;
        }
        Ok(())
    }

    /// Checks that an eventual read shows nothing older than the answers its client had before.
    fn check_monotonic(&self) -> Result<(), Violation> {
        let mut clients: BTreeMap<u64, Vec<&RecordedOperation>> = BTreeMap::new();
        for operation in self.operations.iter().filter(|operation| operation.is_served()) {
            clients.entry(operation.client).or_default().push(operation);
        }
        clients.into_values().try_for_each(|of_client| {
            judge_after_latest(of_client, |latest, operation| {
                if operation.is_eventual() && operation.slot < latest.slot {
                    return violation("an eventual read went back in time", &[latest, operation]);
                }
                Ok(())
            })
        })
    }

    /// Checks that an operation which ended before another began does not have the higher slot.
    fn check_real_time(&self) -> Result<(), Violation> {
        let strong = self.operations.iter().filter(|op| op.is_served() && !op.is_eventual());
        judge_after_latest(strong.collect(), |latest, operation| {
            // A write has its own slot, above those of all operations that had ended.
            let is_before = if operation.is_write() {
                operation.slot <= latest.slot
            } else {
                operation.slot < latest.slot
            };
            if is_before {
                let what = "an operation was served before one that had ended";
                return violation(what, &[latest, operation]);
            }
            Ok(())
        })
    }
}

/// Calls `judge` for each of `operations` (given in any order) together with the operation of the
/// highest slot among those that had returned before it was invoked.
fn judge_after_latest(
    operations: Vec<&RecordedOperation>,
    judge: impl Fn(&RecordedOperation, &RecordedOperation) -> Result<(), Violation>,
) -> Result<(), Violation> {
    let mut by_return = operations.clone();
    let mut by_invoke = operations;
    by_return.sort_by_key(|operation| operation.returned);
    by_invoke.sort_by_key(|operation| operation.invoked);
    let mut ended = by_return.into_iter().peekable();
    let mut latest: Option<&RecordedOperation> = None;
    for operation in by_invoke {
        while let Some(earlier) = ended.next_if(|other| other.returned < operation.invoked) {
            if latest.is_none_or(|latest| earlier.slot > latest.slot) {
                latest = Some(earlier);
            }
        }
        if let Some(latest) = latest {
            judge(latest, operation)?;
        }
    }
    Ok(())
}

/// The content of a version of a key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Written {
    Value(u64),
    /// An unread value, known because a compare-and-set met its version.
    Unread,
    Deleted,
}

/// The writes of one key: answered ones by slot, and unanswered ones.
struct KeyWrites<'a> {
    known: BTreeMap<u64, (Written, &'a RecordedOperation)>,
    unknown: Vec<&'a RecordedOperation>,
    /// Answers that found the key absent, by the slot after which it was absent.
    absent: BTreeMap<u64, &'a RecordedOperation>,
}

/// Checks the operations of one key. `versions` holds the writes of all keys by slot.
fn check_key(
    operations: &[&RecordedOperation],
    preloaded_below: u64,
    versions: &BTreeMap<u64, &RecordedOperation>,
) -> Result<(), Violation> {
    let mut writes =
        KeyWrites { known: BTreeMap::new(), unknown: Vec::new(), absent: BTreeMap::new() };
    for &operation in operations {
        match (&operation.outcome, &operation.request) {
            (Outcome::Unknown, _) if operation.is_write() => writes.unknown.push(operation),
            (
                Outcome::Written { version },
                Request::Put { digest } | Request::CompareAndSet { digest, .. },
            ) => {
                if *version != operation.slot {
                    return violation("a write was served at another slot", &[operation]);
                }
                writes.known.insert(*version, (Written::Value(*digest), operation));
            }
            (Outcome::Written { version }, Request::Delete) => {
                writes.known.insert(*version, (Written::Deleted, operation));
            }
            (Outcome::Written { .. }, Request::Get) => {
                return violation("a read was answered as a write", &[operation]);
            }
            (Outcome::Absent | Outcome::Mismatch { current: 0 }, _) => {
                writes.absent.insert(operation.slot, operation);
            }
            (
                Outcome::Unknown
                | Outcome::Refused
                | Outcome::Found { .. }
                | Outcome::Mismatch { .. },
                _,
            ) => {}
        }
    }
    writes.discover(operations, preloaded_below)?;
    writes.discover_met(operations, preloaded_below, versions)?;
    for &operation in operations {
        writes.check(operation)?;
    }
    Ok(())
}

impl<'a> KeyWrites<'a> {
    /// A read of a version without an acknowledged write proves that an unanswered write happened.
    fn discover(
        &mut self,
        operations: &[&'a RecordedOperation],
        preloaded_below: u64,
    ) -> Result<(), Violation> {
        let mut seen: BTreeMap<u64, (u64, &'a RecordedOperation)> = BTreeMap::new();
        for &read in operations {
            let Outcome::Found { version, digest } = read.outcome else { continue };
            if let Some((written, write)) = self.known.get(&version) {
                if *written != Written::Value(digest) {
                    return violation(
                        "a read returned other bytes than were written",
                        &[write, read],
                    );
                }
                continue;
            }
            if let Some((other, first)) = seen.insert(version, (digest, read)) {
                if other != digest {
                    return violation("one version was read with different bytes", &[first, read]);
                }
                continue;
            }
            let of_digest = |operation: &RecordedOperation| match operation.request {
                Request::Put { digest: written }
                | Request::CompareAndSet { digest: written, .. } => written == digest,
                Request::Get | Request::Delete => false,
            };
            let at = self.unknown.iter().position(|operation| of_digest(operation));
            if at.is_none() && version < preloaded_below {
                self.known.insert(version, (Written::Value(digest), read));
                continue;
            }
            let Some(at) = at else {
                return violation("a read returned a value that was never written there", &[read]);
            };
            // Exactly once: this write explains no other version.
            let write = self.unknown.remove(at);
            self.known.insert(version, (Written::Value(digest), write));
        }
        Ok(())
    }

    /// A version that a compare-and-set met must have been written by an answered or a read write,
    /// before the history began, or by an unanswered write. The earliest answers choose first among
    /// the unanswered ones. Which one they take does not matter: any write that an early answer
    /// could have met, every later answer could have met, too.
    fn discover_met(
        &mut self,
        operations: &[&'a RecordedOperation],
        preloaded_below: u64,
        versions: &BTreeMap<u64, &RecordedOperation>,
    ) -> Result<(), Violation> {
        let met = operations.iter().filter_map(|operation| Some((operation.met()?, *operation)));
        let mut met: Vec<(u64, &RecordedOperation)> = met.collect();
        met.sort_by_key(|(_, operation)| operation.returned);
        for (version, operation) in met {
            // A successful compare-and-set has a higher slot than the version that it met.
            let is_written = matches!(operation.outcome, Outcome::Written { .. });
            if version > operation.slot || (is_written && version == operation.slot) {
                return violation("a version from after the slot it was served at", &[operation]);
            }
            if self.known.contains_key(&version) {
                continue;
            }
            if let Some(other) = versions.get(&version) {
                let what = "a compare-and-set met the version of another key";
                return violation(what, &[other, operation]);
            }
            if version >= preloaded_below {
                let at = self.unknown.iter().position(|write| {
                    write.request != Request::Delete && write.invoked <= operation.returned
                });
                let Some(at) = at else {
                    let what = "a compare-and-set met a version that nobody wrote";
                    return violation(what, &[operation]);
                };
                // Exactly once: this write explains no other version.
                self.unknown.remove(at);
            }
            self.known.insert(version, (Written::Unread, operation));
        }
        Ok(())
    }

    /// The last known write at or below `slot`.
    fn latest(&self, slot: u64) -> Option<(u64, Written, &'a RecordedOperation)> {
        let (version, (written, operation)) = self.known.range(..=slot).next_back()?;
        Some((*version, *written, operation))
    }

    fn check(&self, operation: &RecordedOperation) -> Result<(), Violation> {
        match &operation.outcome {
            Outcome::Found { version, .. } => {
                self.check_begun(operation, *version)?;
                self.check_version(operation, *version)
            }
            Outcome::Absent => self.check_absent(operation, operation.slot),
            Outcome::Mismatch { current: 0 } => {
                self.check_absent(operation, operation.slot.saturating_sub(1))
            }
            Outcome::Mismatch { current } => {
                if let Request::CompareAndSet { expected, .. } = operation.request
                    && expected == *current
                {
                    return violation("a mismatch with the version expected", &[operation]);
                }
                self.check_version(operation, *current)
            }
            Outcome::Written { version } => {
                let Request::CompareAndSet { expected, .. } = operation.request else {
                    return Ok(());
                };
                if expected == 0 {
                    self.check_absent(operation, version.saturating_sub(1))
                } else {
                    self.check_expected(operation, expected)
                }
            }
            Outcome::Unknown | Outcome::Refused => Ok(()),
        }
    }

    /// Checks that the write of a value had begun before the read of it ended.
    fn check_begun(&self, read: &RecordedOperation, version: u64) -> Result<(), Violation> {
        match self.known.get(&version) {
            Some((_, write)) if write.is_write() && write.invoked > read.returned => {
                violation("a read returned a value before its write began", &[write, read])
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Checks that the key had `version` at the operation's slot: no known write lies in between.
    fn check_version(&self, operation: &RecordedOperation, version: u64) -> Result<(), Violation> {
        if version > operation.slot {
            return violation("a version from after the slot it was served at", &[operation]);
        }
        match self.latest(operation.slot) {
            Some((latest, _, write)) if latest > version => {
                return violation("a stale version, or a lost write", &[write, operation]);
            }
            Some((latest, Written::Deleted, write)) if latest == version => {
                let what = "a compare-and-set met the version of a delete";
                return violation(what, &[write, operation]);
            }
            Some(_) | None => {}
        }
        match self.absent.range(version..=operation.slot).next() {
            Some((_, absent)) => violation(
                "an older version is back after the key was found absent",
                &[absent, operation],
            ),
            None => Ok(()),
        }
    }

    /// Checks that a successful compare-and-set met the version that it expected.
    fn check_expected(
        &self,
        operation: &RecordedOperation,
        expected: u64,
    ) -> Result<(), Violation> {
        let before = operation.slot.saturating_sub(1);
        match self.latest(before) {
            Some((latest, _, write)) if latest > expected => {
                violation("a compare-and-set took effect over a newer version", &[write, operation])
            }
            Some((latest, Written::Deleted, write)) if latest == expected => {
                violation("a compare-and-set took effect on a deleted key", &[write, operation])
            }
            Some(_) | None => match self.absent.range(expected..=before).next() {
                Some((_, absent)) => violation(
                    "a compare-and-set took effect on a key that was absent",
                    &[absent, operation],
                ),
                None => Ok(()),
            },
        }
    }

    /// Checks that the key was absent at `slot`: the last known write is a delete, or an unanswered
    /// delete that began before the answer explains it.
    fn check_absent(&self, operation: &RecordedOperation, slot: u64) -> Result<(), Violation> {
        let write = match self.latest(slot) {
            Some((_, Written::Value(_) | Written::Unread, write)) => write,
            Some((_, Written::Deleted, _)) | None => return Ok(()),
        };
        let may_be_deleted = self
            .unknown
            .iter()
            .any(|other| other.request == Request::Delete && other.invoked <= operation.returned);
        if may_be_deleted {
            return Ok(());
        }
        violation("a key is absent that was written: a lost write", &[write, operation])
    }
}

pub(super) fn violation(what: &str, operations: &[&RecordedOperation]) -> Result<(), Violation> {
    let operations = operations.iter().map(|operation| (*operation).clone()).collect();
    Err(Violation { what: what.to_owned(), operations })
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        for operation in &self.operations {
            write!(f, "\n    {operation}")?;
        }
        Ok(())
    }
}

impl fmt::Display for RecordedOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = |at: Instant| at.as_nanos() as f64 / 1e9;
        write!(
            f,
            "client {} key {} {:?}{} -> {:?} at slot {}, {:.6} s to {:.6} s",
            self.client,
            self.key,
            self.request,
            if self.is_write() { String::new() } else { format!(" ({})", self.mode) },
            self.outcome,
            self.slot,
            seconds(self.invoked),
            seconds(self.returned)
        )
    }
}
