//! Collects the operations of a file in any format, until the limit on their number, bytes or time is
//! reached. It numbers their keys, and counts all that is mapped or left out.

use super::keyspace::{Key, Keyspace};
use super::plan::Plan;
use super::times::{self, Unit};
use super::{KEYS_MAX, OPERATIONS_MAX, Trace, TracePart, too_large};
use crate::workload::VALUE_BYTES_MAX;
use distkv_core::config::Limits;
use std::collections::{BTreeMap, HashMap};
use xxhash_rust::xxh3::{xxh3_64, xxh3_128_with_seed};

/// One operation of a file, which it may repeat.
#[derive(Clone, Copy)]
pub(super) struct Row<'a> {
    pub line: u64,
    /// The operation as the file calls it, in lower case.
    pub name: &'a [u8],
    /// None if the store has nothing like it.
    pub verb: Option<Verb>,
    pub key: Name,
    /// The hash of which the key is a field.
    pub hash: Option<Name>,
    /// True if the recorded store was emptied before, so that it has no key that the file did not put.
    pub is_flushed: bool,
    /// The length of the value, if the file tells it. A read of 0 bytes has found nothing.
    pub bytes: Option<u64>,
    pub expiry: Expiry,
    pub count: u64,
    pub seconds: Option<f64>,
}

/// The digest and the length of a key.
#[derive(Clone, Copy)]
pub(super) struct Name {
    pub digest: u128,
    pub bytes: u64,
}

impl Name {
    /// The name of a field of this hash, which has so many `bytes`.
    pub fn with_field(self, field: &[u8], bytes: u64) -> Self {
        let digest = xxh3_128_with_seed(field, xxh3_64(&self.digest.to_le_bytes()));
        Self { digest, bytes: self.bytes + bytes }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Get,
    Put,
    /// A put if the key has no value.
    Add,
    /// A put if it has one.
    Replace,
    Append,
    Delete,
    /// It only changes the key's expiry, and asks nothing of the store.
    Expire,
}

/// The change to the time at which a key expires. Numbers are seconds from the operation on.
#[derive(Clone, Copy)]
pub(super) enum Expiry {
    Keep,
    Never,
    After(f32, Condition),
}

/// When a new expiry replaces that which a key has.
#[derive(Clone, Copy)]
pub(super) enum Condition {
    Always,
    IfNone,
    IfAny,
    IfLater,
    IfEarlier,
}

impl Expiry {
    #[expect(clippy::cast_possible_truncation, reason = "seven digits are enough for a lifetime")]
    pub const fn after(seconds: f64, condition: Condition) -> Self {
        Self::After(seconds as f32, condition)
    }
}

/// A row with the number of its key.
#[derive(Clone, Copy)]
pub(super) struct Operation {
    pub verb: Verb,
    pub key: u32,
    pub bytes: Option<u32>,
    pub expiry: Expiry,
    pub seconds: f64,
}

/// The name of an operation, and what it became unless it is left out.
type Mapping = (Vec<u8>, Option<&'static str>);

pub(super) struct Builder {
    /// What the reader of the format has found out.
    pub unit: Option<Unit>,
    pub has_time_column: bool,
    pub is_cut_off: bool,
    part: TracePart,
    operations: Vec<Operation>,
    numbers: HashMap<[u8; 16], u32>,
    keys: Vec<Key>,
    /// The operations and bytes so far, without those that only [`Keyspace`] can tell.
    asked: u64,
    bytes: u64,
    /// The earliest and the latest time so far.
    times: [f64; 2],
    last_time: Option<f64>,
    has_risen: bool,
    /// The first line without a time.
    untimed: Option<u64>,
    /// The line at which the part was full.
    ended_at: Option<u64>,
    /// For each name that is no plain operation: its count and its first line.
    others: BTreeMap<Mapping, (u64, u64)>,
    shortened_keys: u64,
}

impl Builder {
    pub fn new(mut part: TracePart) -> Self {
        part.value_bytes = part.value_bytes.min(VALUE_BYTES_MAX);
        Self {
            unit: None,
            has_time_column: false,
            is_cut_off: false,
            part,
            operations: Vec::new(),
            numbers: HashMap::new(),
            keys: Vec::new(),
            asked: 0,
            bytes: 0,
            times: [f64::INFINITY, f64::NEG_INFINITY],
            last_time: None,
            has_risen: false,
            untimed: None,
            ended_at: None,
            others: BTreeMap::new(),
            shortened_keys: 0,
        }
    }

    pub const fn needs_times(&self) -> bool {
        self.part.seconds.is_some()
    }

    pub const fn is_full(&self) -> bool {
        self.ended_at.is_some()
    }

    /// Takes as much of `row` as fits into the part.
    pub fn push(&mut self, row: &Row<'_>) -> Result<(), String> {
        let (part, seconds) = (self.part, row.seconds.or(self.last_time).unwrap_or(0.0));
        self.times = [self.times[0].min(seconds), self.times[1].max(seconds)];
        let is_late = part.seconds.is_some_and(|most| self.times[1] - self.times[0] >= most);
        // The part of a file that is not in order may go on behind such a line.
        if is_late && self.has_risen && seconds < self.times[1] && !self.is_full() {
            let back = times::span_text(self.times[1] - seconds);
            return Err(format!(
                "line {}: the timestamp decreases by {back}; sort the file by time",
                row.line
            ));
        }
        self.has_risen |= self.last_time.is_some_and(|last| seconds > last);
        self.last_time = row.seconds.or(self.last_time);
        let bytes = row.bytes.filter(|_| row.verb != Some(Verb::Delete)).unwrap_or(0);
        let is_asked =
            row.verb.is_some_and(|verb| verb != Verb::Expire) && bytes <= part.value_bytes;
        let bytes_left = part.bytes.saturating_sub(self.bytes);
        let count = match is_asked {
            _ if is_late || bytes_left == 0 || self.is_full() => 0,
            true => {
                row.count.min(part.operations - self.asked).min(bytes_left.div_ceil(bytes.max(1)))
            }
            false => row.count,
        };
        if count < row.count {
            self.ended_at.get_or_insert(row.line);
        }
        if count == 0 {
            return Ok(());
        }
        self.count_name(row, count);
        let Some(verb) = row.verb else { return Ok(()) };
        let room = OPERATIONS_MAX - self.operations.len();
        let copies = usize::try_from(count).ok().filter(|count| *count <= room);
        let copies = copies.filter(|_| self.keys.len() <= KEYS_MAX);
        let copies = copies.ok_or_else(|| format!("line {}: {}", row.line, too_large()))?;
        if is_asked {
            (self.asked, self.bytes) = (self.asked + count, self.bytes + bytes * count);
        }
        self.untimed = self.untimed.or(row.seconds.is_none().then_some(row.line));
        let hash = row.hash.map(|hash| self.number(hash, None, row.is_flushed));
        let key = self.number(row.key, hash, row.is_flushed);
        let bytes = row.bytes.map(|bytes| u32::try_from(bytes).unwrap_or(u32::MAX));
        // Doubling would take memory far beyond the limit.
        if self.operations.capacity() - self.operations.len() < copies {
            self.operations.reserve_exact(copies.max(self.operations.len() / 4).min(room));
        }
        let operation = Operation { verb, key, bytes, expiry: row.expiry, seconds };
        self.operations.extend(std::iter::repeat_n(operation, copies));
        Ok(())
    }

    fn count_name(&mut self, row: &Row<'_>, count: u64) {
        let became = row.verb.map(|verb| match verb {
            Verb::Get => "get",
            Verb::Put | Verb::Add | Verb::Replace | Verb::Append => "put",
            Verb::Delete => "delete",
            Verb::Expire => "later misses",
        });
        if matches!(row.name, b"get" | b"set" | b"put" | b"del" | b"delete") && became.is_some() {
            return;
        }
        let is_word =
            row.name.len() <= 20 && row.name.iter().all(|c| c.is_ascii_lowercase() || *c == b'_');
        let mut entry = (if is_word { row.name } else { b"others" }.to_vec(), became);
        if became.is_none() && self.others.len() >= NAMES_MAX && !self.others.contains_key(&entry) {
            entry.0 = b"others".to_vec();
        }
        let (known, _) = self.others.entry(entry).or_insert((0, row.line));
        *known = known.saturating_add(count);
    }

    fn number(&mut self, name: Name, hash: Option<u32>, is_flushed: bool) -> u32 {
        *self.numbers.entry(name.digest.to_le_bytes()).or_insert_with(|| {
            let most = Limits::default().key_bytes as u64;
            self.shortened_keys += u64::from(name.bytes > most);
            let bytes = name.bytes.min(most).try_into().unwrap_or(u16::MAX);
            self.keys.push(Key::new(bytes, hash, is_flushed));
            u32::try_from(self.keys.len() - 1).expect("the keys are limited")
        })
    }

    /// The trace of a file in this `format`, or the reason why nothing can be replayed.
    pub fn finish(mut self, format: &str) -> Result<Trace, String> {
        let (changes, mut operations) = (self.changes(), std::mem::take(&mut self.operations));
        self.numbers = HashMap::new();
        self.keys.shrink_to_fit();
        let order = times::sort(&mut operations);
        let mut plan = Plan::new(
            self.part,
            operations.len(),
            Vec::from_iter(self.keys.iter().map(|key| key.bytes)),
        );
        let keys = std::mem::take(&mut self.keys);
        let mut keyspace = Keyspace::new(keys, &operations, self.part.value_bytes);
        let mut span = 0.0;
        for operation in &operations {
            plan.seconds = operation.seconds;
            keyspace.apply(operation, &mut plan);
            if plan.is_full() {
                break;
            }
            span = operation.seconds - operations[0].seconds;
        }
        drop(operations);
        let used = match (self.ended_at, plan.is_full()) {
            (None, false) => "all of it is used".to_owned(),
            (Some(line), false) => format!("only the part up to line {line} is used"),
            (None, true) => "only its first operations are used".to_owned(),
            (Some(line), true) => {
                format!("only the first operations of the part up to line {line} are used")
            }
        };
        let is_cut = self.is_full() || plan.is_full();
        let (guesses, times) = (keyspace.guesses(), self.times_note(span, order));
        let mut trace = plan
            .finish(keyspace.has_sizes())
            .map_err(|why| Vec::from_iter([why].into_iter().chain(changes.clone())).join("; "))?;
        trace.notes.insert(0, format!("{format}; {used}"));
        trace.notes.extend(times.into_iter().chain(changes).chain(guesses));
        Ok(Trace { is_cut, ..trace })
    }

    fn times_note(&self, span: f64, order: Option<String>) -> Option<String> {
        let untimed = self.untimed.filter(|_| self.has_time_column).map(|line| {
            format!(
                "line {line} is the first without a readable time, and such lines keep their place"
            )
        });
        let span = self
            .unit
            .map(|unit| format!("its times, read as {}, span {}", unit.1, times::span_text(span)));
        [span, order, untimed].into_iter().flatten().reduce(|all, one| all + "; " + &one)
    }

    /// What was mapped and what was left out.
    fn changes(&self) -> Vec<String> {
        let (mut mapped, mut left_out) = (Vec::new(), Vec::new());
        for ((name, became), (count, line)) in &self.others {
            let name = name.escape_ascii();
            match became {
                Some(became) => mapped.push(format!("{count} {name} to {became}")),
                None => left_out.push(format!("{count} {name} (from line {line})")),
            }
        }
        left_out.extend(self.is_cut_off.then(|| "the last line, which is truncated".to_owned()));
        let keys = self.shortened_keys;
        mapped.extend((keys > 0).then(|| format!("{keys} longer keys to the store's limit")));
        let lists = [("mapped", mapped), ("left out", left_out)];
        let lists = lists.into_iter().filter(|list| !list.1.is_empty());
        lists.map(|(what, all)| format!("{what}: {}", all.join(", "))).collect()
    }
}

/// Further names of unknown operations are counted together.
const NAMES_MAX: usize = 32;
