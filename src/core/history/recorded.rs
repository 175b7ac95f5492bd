//! Recorded lines as one history, and all checkers over it.
//!
//! Keys and digests become numbers, and every operation remembers its line. Some stores have no
//! slots or no versions. Answers without a slot, and keys with a write without a version (written
//! as 0), are checked by the search alone. Invariant: each file has its own client numbers; all
//! files share one clock.

use super::eventual;
use super::line::{Line, LineError, LineOp, LineOutcome, LineRow};
use super::linear::{Search, search_from};
use super::order::{History, Outcome, RecordedOperation, Request, Violation};
use crate::time::Instant;
use crate::types::ReadMode;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::ops::Bound;

/// A history assembled from the lines of any number of history files.
#[derive(Clone, Debug, Default)]
pub struct Recorded {
    entries: Vec<FileEntry>,
    files: Vec<String>,
    keys: Names,
    digests: Names,
    scans: Vec<Scan>,
    scans_without_rows: u64,
    is_preloaded: bool,
    is_recoded: bool,
    /// Truncated files, by their index.
    early_ends: Vec<(usize, FileEnd)>,
}

/// The reason why a history file ends prematurely.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileEnd {
    /// The run was interrupted. The file contains every operation up to the interruption.
    BrokenOff,
    /// The end of the file is missing, because the writer was killed or the file was truncated.
    Missing,
}

/// An answered scan. It counts as a read of every key from its start to its last row. Keys behind
/// the last row are not covered, because a reply may end early. A scan without rows covers every
/// key from its start on.
#[derive(Clone, Debug)]
struct Scan {
    read: FileEntry,
    start: String,
    /// Version and digest of each row, by key.
    rows: BTreeMap<String, (u64, u64)>,
}

/// The coverage of a successful check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    /// Number of operations. A scan counts as one read of every key that it covers.
    pub operations: usize,
    /// Number of distinct keys.
    pub keys: usize,
    /// Number of operations without a response.
    pub unknown: usize,
    /// Number of responses without a slot, which the slot-based check does not cover.
    pub without_slot: usize,
    /// Number of eventual reads, which are checked for monotonicity but not for real-time order.
    pub eventual: usize,
    /// Number of scans with recorded rows.
    pub scans: u64,
    /// Number of scans without recorded rows, which are not checked.
    pub scans_without_rows: u64,
    /// The keys for which the search for a linearization was abandoned.
    pub gave_up: Vec<String>,
    /// The names of the files that end prematurely, each with the reason.
    pub early_ends: Vec<(String, FileEnd)>,
}

/// An operation, with the line that recorded it and the checker that judges it.
#[derive(Clone, Debug)]
struct FileEntry {
    operation: RecordedOperation,
    checker: Checker,
    file: usize,
    line: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Checker {
    /// The order check: the slot is known, or none is needed.
    Order,
    /// The search: answered, but without a slot.
    Search,
    /// The check of eventual reads: answered, but without a slot.
    Eventual,
}

/// Numbers texts from 1 on.
#[derive(Clone, Debug, Default)]
struct Names {
    numbers: BTreeMap<String, u64>,
    texts: Vec<String>,
}

impl Recorded {
    /// Sets whether the store held keys before the history began. By default, the store is assumed
    /// to have been empty.
    pub fn set_preloaded(&mut self, is_preloaded: bool) {
        self.is_preloaded = is_preloaded;
    }

    /// Sets whether values may have received new versions without a recorded write, as happens when
    /// they are recoded. If so, subsequent lines are checked by their values alone.
    pub fn set_recoded(&mut self, is_recoded: bool) {
        self.is_recoded = is_recoded;
    }

    /// Starts a new file. Subsequent lines belong to this file, which has its own client ids.
    pub fn begin_file(&mut self, name: &str) {
        self.files.push(name.to_owned());
    }

    /// Marks the current file as ending prematurely.
    pub fn end_file(&mut self, end: FileEnd) {
        self.early_ends.push((self.files.len().saturating_sub(1), end));
    }

    /// Returns the names of the files that end prematurely, each with the reason.
    pub fn early_ends(&self) -> Vec<(String, FileEnd)> {
        let named = |(file, end): &(usize, FileEnd)| Some((self.files.get(*file)?.clone(), *end));
        self.early_ends.iter().filter_map(named).collect()
    }

    /// Adds line `number` of the current file.
    ///
    /// # Errors
    /// [`LineError`] if the fields of the line are inconsistent.
    pub fn push(&mut self, number: u64, line: &Line) -> Result<(), LineError> {
        let unversioned = self.is_recoded.then(|| line.without_versions());
        let line = unversioned.as_ref().unwrap_or(line);
        if self.files.is_empty() {
            self.begin_file("history");
        }
        let returned = line.return_ns.unwrap_or(line.invoke_ns);
        if returned < line.invoke_ns {
            return Err(LineError::Backwards { invoked: line.invoke_ns, returned });
        }
        if line.op == LineOp::Scan && (line.rows.is_none() || line.outcome != LineOutcome::Ok) {
            self.scans_without_rows += 1;
            return Ok(());
        }
        let missing = |field| LineError::Missing { op: line.op, outcome: line.outcome, field };
        if line.outcome == LineOutcome::Ok && line.return_ns.is_none() {
            return Err(missing("return_ns"));
        }
        let request = self.request(line)?;
        let outcome = self.outcome(line, &request);
        let (mut slot, mut has_slot) = (line.slot.unwrap_or(0), line.slot.is_some());
        if let Outcome::Written { version } = outcome {
            if line.slot.is_some_and(|slot| slot != version) {
                return Err(LineError::Slot { slot, version });
            }
            (slot, has_slot) = (version, version > 0);
        }
        // Without the version that was read, the slot proves nothing.
        has_slot &= !matches!(outcome, Outcome::Found { version: 0, .. });
        let is_answered = !matches!(outcome, Outcome::Unknown | Outcome::Refused);
        let is_read = matches!(line.op, LineOp::Get | LineOp::Scan);
        let is_eventual = line.mode == ReadMode::Eventual && is_read;
        let checker = match (is_answered && !has_slot, is_eventual) {
            (false, _) => Checker::Order,
            (true, false) => Checker::Search,
            (true, true) => Checker::Eventual,
        };
        let file = self.files.len() - 1;
        let operation = RecordedOperation {
            client: client_number(file, line.client),
            key: self.keys.number(&line.key),
            request,
            mode: line.mode,
            invoked: Instant::from_nanos(line.invoke_ns),
            returned: Instant::from_nanos(returned),
            slot,
            outcome,
        };
        let entry = FileEntry { operation, checker, file, line: number };
        match &line.rows {
            Some(rows) if line.op == LineOp::Scan => self.push_scan(entry, &line.key, rows),
            Some(_) | None => {
                self.entries.push(entry);
                Ok(())
            }
        }
    }

    fn push_scan(
        &mut self,
        read: FileEntry,
        start: &str,
        found: &[LineRow],
    ) -> Result<(), LineError> {
        let mut rows = BTreeMap::new();
        for row in found {
            let last = rows.last_key_value().map(|(key, _): (&String, _)| key.as_str());
            if row.key.as_str() < start || last.is_some_and(|last| last >= row.key.as_str()) {
                return Err(LineError::Rows { start: start.to_owned(), key: row.key.clone() });
            }
            self.keys.number(&row.key);
            rows.insert(row.key.clone(), (row.version, self.digests.number(&row.value_digest)));
        }
        self.scans.push(Scan { read, start: start.to_owned(), rows });
        Ok(())
    }

    /// The history with every scan expanded to reads; possible only when all keys are known.
    fn expanded(&self) -> Self {
        let mut whole = self.clone();
        for Scan { read, start, rows } in &self.scans {
            let last = rows.last_key_value();
            let end = last.map_or(Bound::Unbounded, |(last, _)| Bound::Included(last.as_str()));
            let covered = self.keys.numbers.range::<str, _>((Bound::Included(start.as_str()), end));
            whole.entries.extend(covered.map(|(text, key)| {
                let found = rows.get(text).copied();
                let outcome = found.map_or(Outcome::Absent, |(version, digest)| Outcome::Found {
                    version,
                    digest,
                });
                let operation = RecordedOperation { key: *key, outcome, ..read.operation.clone() };
                FileEntry { operation, ..read.clone() }
            }));
        }
        whole
    }

    fn request(&mut self, line: &Line) -> Result<Request, LineError> {
        let missing = |field| LineError::Missing { op: line.op, outcome: line.outcome, field };
        Ok(match line.op {
            LineOp::Get | LineOp::Scan => Request::Get,
            LineOp::Delete => Request::Delete,
            LineOp::Put | LineOp::Cas => {
                let text = line.value_digest.as_deref().ok_or(missing("value_digest"))?;
                let digest = self.digests.number(text);
                if line.op == LineOp::Put {
                    return Ok(Request::Put { digest });
                }
                let expected = line.expected.ok_or(missing("expected"))?;
                Request::CompareAndSet { expected, digest }
            }
        })
    }

    fn outcome(&mut self, line: &Line, request: &Request) -> Outcome {
        let is_cas = matches!(request, Request::CompareAndSet { .. });
        match (line.outcome, request) {
            (LineOutcome::Unknown, _) => Outcome::Unknown,
            (LineOutcome::Fail, _) => match line.version {
                Some(current) if is_cas => Outcome::Mismatch { current },
                Some(_) | None => Outcome::Refused,
            },
            (LineOutcome::Ok, Request::Get) => match line.value_digest.as_deref() {
                Some(text) => {
                    let digest = self.digests.number(text);
                    Outcome::Found { version: line.version.unwrap_or(0), digest }
                }
                None => Outcome::Absent,
            },
            (LineOutcome::Ok, Request::Delete) => {
                line.version.map_or(Outcome::Absent, |version| Outcome::Written { version })
            }
            (LineOutcome::Ok, Request::Put { .. } | Request::CompareAndSet { .. }) => {
                Outcome::Written { version: line.version.or(line.slot).unwrap_or(0) }
            }
        }
    }

    /// Runs all checkers and returns a summary of their coverage.
    ///
    /// # Errors
    /// A description of the violation, including the key and the offending operations with their
    /// line numbers.
    pub fn check(&self) -> Result<Summary, String> {
        let expanded = (!self.scans.is_empty()).then(|| self.expanded());
        let whole = expanded.as_ref().unwrap_or(self);
        whole.verdict().map_err(|violation| whole.describe(&violation))
    }

    fn verdict(&self) -> Result<Summary, Violation> {
        let preloaded_below = self.preloaded_below();
        let entries_of =
            |checker: Checker| self.entries.iter().filter(move |entry| entry.checker == checker);
        let is_unversioned =
            |entry: &&FileEntry| matches!(entry.operation.outcome, Outcome::Written { version: 0 });
        let unversioned: BTreeSet<u64> =
            self.entries.iter().filter(is_unversioned).map(|entry| entry.operation.key).collect();
        // For the other keys, only operations without effect lack a slot, and they explain nothing.
        let known = entries_of(Checker::Order).map(|entry| &entry.operation);
        let known = known.filter(|operation| !unversioned.contains(&operation.key));
        let operations = known.cloned().collect();
        let history = History { operations, preloaded_below };
        history.check()?;
        let strong: Vec<&RecordedOperation> = self
            .entries
            .iter()
            .map(|entry| &entry.operation)
            .filter(|operation| !operation.is_eventual())
            .collect();
        let weak: Vec<&RecordedOperation> =
            entries_of(Checker::Eventual).map(|entry| &entry.operation).collect();
        eventual::check(&weak, &strong, preloaded_below)?;
        let mut by_key: BTreeMap<u64, Vec<&RecordedOperation>> = BTreeMap::new();
        for &operation in &strong {
            by_key.entry(operation.key).or_default().push(operation);
        }
        let mut gave_up = Vec::new();
        for (key, operations) in &by_key {
            match search_from(operations, &self.initial(operations), STEPS_MAX) {
                Search::Linearizable => {}
                Search::GaveUp => gave_up.push(self.keys.text(*key).to_owned()),
                Search::NotLinearizable { stuck } => {
                    let what = "no linearization exists for this key: none of these can come next";
                    return Err(Violation { what: what.to_owned(), operations: stuck });
                }
            }
        }
        let is_unknown = |entry: &&FileEntry| entry.operation.outcome == Outcome::Unknown;
        Ok(Summary {
            operations: self.entries.len(),
            keys: self.keys.texts.len(),
            unknown: self.entries.iter().filter(is_unknown).count(),
            without_slot: entries_of(Checker::Search).count(),
            eventual: self.entries.len() - strong.len(),
            scans: self.scans.len() as u64,
            scans_without_rows: self.scans_without_rows,
            gave_up,
            early_ends: self.early_ends(),
        })
    }

    /// Versions above the lowest slot at which a leader served anything belong to this history.
    /// Lower ones may be older.
    fn preloaded_below(&self) -> u64 {
        if !self.is_preloaded {
            return 0;
        }
        // A follower may serve a much older state.
        let strong = self.entries.iter().filter(|entry| !entry.operation.is_eventual());
        let served = strong.map(|entry| entry.operation.slot).filter(|slot| *slot > 0);
        served.min().map_or(u64::MAX, |first| first + 1)
    }

    /// The states that a key may have had before the history: absent, a value whose version is
    /// older, or a value that was read before anybody wrote it.
    fn initial(&self, operations: &[&RecordedOperation]) -> Vec<Option<u64>> {
        let mut states = vec![None];
        if !self.is_preloaded {
            return states;
        }
        let preloaded_below = self.preloaded_below();
        let mut found = BTreeSet::new();
        // When each digest was first written, and when it was first read.
        let (mut written, mut read) = (BTreeMap::new(), BTreeMap::new());
        let earliest = |times: &mut BTreeMap<u64, Instant>, digest: u64, at: Instant| {
            times.entry(digest).and_modify(|first| *first = at.min(*first)).or_insert(at);
        };
        for operation in operations {
            if let Outcome::Found { version, digest } = operation.outcome {
                earliest(&mut read, digest, operation.returned);
                // Without slots, no version is known to be older.
                if preloaded_below < u64::MAX && version < preloaded_below {
                    found.insert(digest);
                }
            }
            if let Request::Put { digest } | Request::CompareAndSet { digest, .. } =
                operation.request
            {
                earliest(&mut written, digest, operation.invoked);
            }
        }
        let before = read.into_iter().filter(|(digest, returned)| {
            written.get(digest).is_none_or(|invoked| returned < invoked)
        });
        found.extend(before.map(|(digest, _)| digest));
        // A value that nobody read.
        states.push(Some(0));
        states.extend(found.into_iter().map(Some));
        states
    }

    fn describe(&self, violation: &Violation) -> String {
        let first = violation.operations.first();
        let mut text = match first {
            Some(operation) => {
                format!("key '{}': {}", self.keys.text(operation.key), violation.what)
            }
            None => violation.what.clone(),
        };
        for operation in &violation.operations {
            let is_it = |entry: &&FileEntry| {
                let other = &entry.operation;
                (other.client, other.invoked, other.key, &other.request)
                    == (operation.client, operation.invoked, operation.key, &operation.request)
            };
            text.push_str("\n  ");
            if let Some(entry) = self.entries.iter().find(is_it) {
                let _ = write!(text, "{}:{}: ", self.files[entry.file], entry.line);
            }
            text.push_str(&self.describe_operation(operation));
        }
        text
    }

    fn describe_operation(&self, operation: &RecordedOperation) -> String {
        let digest = |digest: u64| self.digests.text(digest);
        let asked = match operation.request {
            Request::Get => "get".to_owned(),
            Request::Put { digest: value } => format!("put {}", digest(value)),
            Request::Delete => "delete".to_owned(),
            Request::CompareAndSet { expected, digest: value } => {
                format!("cas from version {expected} to {}", digest(value))
            }
        };
        let answered = match operation.outcome {
            Outcome::Found { version: 0, digest: value } => format!("found {}", digest(value)),
            Outcome::Found { version, digest: value } => {
                format!("found version {version}, {}", digest(value))
            }
            Outcome::Absent => "found nothing".to_owned(),
            Outcome::Written { version: 0 } => "done".to_owned(),
            Outcome::Written { version } => format!("done as version {version}"),
            Outcome::Mismatch { current } => format!("not done: version {current} was there"),
            Outcome::Unknown => "no answer".to_owned(),
            Outcome::Refused => "refused".to_owned(),
        };
        let slot = match operation.slot {
            0 => String::new(),
            slot => format!(" at slot {slot}"),
        };
        format!(
            "client {} '{}' {asked}: {answered}{slot}, {} ns to {} ns",
            operation.client & CLIENT_MASK,
            self.keys.text(operation.key),
            operation.invoked.as_nanos(),
            operation.returned.as_nanos()
        )
    }
}

impl Names {
    fn number(&mut self, text: &str) -> u64 {
        if let Some(number) = self.numbers.get(text) {
            return *number;
        }
        self.texts.push(text.to_owned());
        let number = self.texts.len() as u64;
        self.numbers.insert(text.to_owned(), number);
        number
    }

    fn text(&self, number: u64) -> &str {
        let index = usize::try_from(number).ok().and_then(|number| number.checked_sub(1));
        index.and_then(|index| self.texts.get(index)).map_or("?", String::as_str)
    }
}

/// A number that is unique over all files.
fn client_number(file: usize, client: u64) -> u64 {
    (file as u64) << CLIENT_BITS | client & CLIENT_MASK
}

const CLIENT_BITS: u32 = 40;
const CLIENT_MASK: u64 = (1 << CLIENT_BITS) - 1;

/// States that the search visits for one key before it gives up.
const STEPS_MAX: usize = 300_000;
