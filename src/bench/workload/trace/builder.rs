//! Builds a trace from the rows of a file in any format, until the limit on its size is reached. It
//! also works out which keys must be loaded before the replay.

use super::{Action, Step, Trace, TracePart};
use crate::workload::VALUE_BYTES_MAX;
use distkv_core::config::Limits;
use std::collections::{BTreeMap, HashMap};

/// One operation of a file.
pub(super) struct Row<'a> {
    pub line: u64,
    /// The operation as the file calls it, in lower case.
    pub name: &'a [u8],
    /// None if the store has nothing like it.
    pub action: Option<Action>,
    /// The digest and the length of the key.
    pub key: (u128, u64),
    /// The length of the value, if the file tells it. A read of 0 bytes has found nothing.
    pub bytes: Option<u64>,
    pub count: u64,
    pub seconds: f64,
}

#[derive(Clone, Copy, Default)]
struct Key {
    is_written: bool,
    /// True if it may have been found before it was written.
    is_loaded: bool,
    /// The first length of its value that is known.
    bytes: Option<u32>,
}

pub(super) struct Builder {
    part: TracePart,
    trace: Trace,
    numbers: HashMap<[u8; 16], u32>,
    keys: Vec<Key>,
    bytes: u64,
    /// The line at which the part was full.
    ended_at: Option<u64>,
    /// For each name that is no plain operation: what it became, its count, and its first line.
    others: BTreeMap<Vec<u8>, (Option<Action>, u64, u64)>,
    /// The operations on values beyond the limit, and the keys that were shortened.
    too_long: [u64; 2],
}

impl Builder {
    pub fn new(mut part: TracePart) -> Self {
        part.operations = part.operations.min(1 << 30);
        part.value_bytes = part.value_bytes.min(VALUE_BYTES_MAX);
        let (trace, numbers, keys, others) = Default::default();
        Self { part, trace, numbers, keys, others, bytes: 0, ended_at: None, too_long: [0; 2] }
    }

    pub const fn needs_times(&self) -> bool {
        self.part.seconds.is_some()
    }

    pub const fn is_full(&self) -> bool {
        self.ended_at.is_some()
    }

    pub fn push(&mut self, row: &Row<'_>) {
        let times = &self.trace.seconds;
        // Records of several threads may be slightly out of order.
        let seconds = times.last().map_or(row.seconds, |last| last.max(row.seconds));
        let is_late = self
            .part
            .seconds
            .zip(times.first())
            .is_some_and(|(most, first)| seconds - first >= most);
        let room = self.part.operations - self.trace.run.len() as u64;
        let bytes = row.bytes.filter(|bytes| *bytes <= self.part.value_bytes);
        let count = match row.action {
            _ if is_late || self.bytes >= self.part.bytes => 0,
            Some(_) if bytes == row.bytes => row.count.min(room),
            Some(_) | None => row.count.min(u32::MAX.into()),
        };
        if count < row.count {
            self.ended_at = Some(row.line);
        }
        if count == 0 {
            return;
        }
        self.count_name(row, count);
        let Some(action) = row.action else { return };
        if bytes != row.bytes {
            self.too_long[0] += count;
            return;
        }
        self.bytes += bytes.unwrap_or(0) * count;
        let bytes = bytes.and_then(|bytes| u32::try_from(bytes).ok());
        let number = self.number(row.key);
        let key = &mut self.keys[number as usize];
        key.is_loaded |= !key.is_written && action != Action::Put && bytes != Some(0);
        key.is_written |= action != Action::Get;
        key.bytes = key.bytes.or(bytes.filter(|bytes| *bytes > 0 || action == Action::Put));
        for _ in 0..count {
            self.trace.run.push(Step(action, number, bytes.unwrap_or(0)));
            self.trace.seconds.extend(self.part.seconds.map(|_| seconds));
        }
    }

    fn count_name(&mut self, row: &Row<'_>, count: u64) {
        if matches!(row.name, b"get" | b"set" | b"put" | b"del" | b"delete") && row.action.is_some()
        {
            return;
        }
        let has_room = self.others.len() < NAMES_MAX
            || row.action.is_some()
            || self.others.contains_key(row.name);
        let is_word =
            row.name.len() <= 20 && row.name.iter().all(|c| c.is_ascii_lowercase() || *c == b'_');
        let name = if has_room && is_word { row.name } else { b"others" };
        match self.others.get_mut(name) {
            Some(known) => known.1 += count,
            None => drop(self.others.insert(name.to_vec(), (row.action, count, row.line))),
        }
    }

    fn number(&mut self, (digest, bytes): (u128, u64)) -> u32 {
        *self.numbers.entry(digest.to_le_bytes()).or_insert_with(|| {
            let most = Limits::default().key_bytes as u64;
            self.too_long[1] += u64::from(bytes > most);
            self.keys.push(Key::default());
            self.trace.add_key(bytes.min(most).try_into().unwrap_or(u16::MAX))
        })
    }

    /// The trace of a file in this `format`, or the reason why nothing can be replayed.
    pub fn finish(mut self, format: &str) -> Result<Trace, String> {
        let mut changes = self.changes();
        let mut sizes = Vec::from_iter(self.keys.iter().filter_map(|key| key.bytes));
        sizes.sort_unstable();
        let Some(median) = sizes.get(sizes.len() / 2) else {
            changes.insert(
                0,
                "no get or put tells the size of a value, so nothing can be replayed".to_owned(),
            );
            return Err(changes.join("; "));
        };
        let loaded = || (0..).zip(&self.keys).filter(|(_, key)| key.is_loaded);
        self.trace.load = loaded()
            .map(|(number, key)| Step(Action::Put, number, key.bytes.unwrap_or(*median)))
            .collect();
        let guessed = loaded().filter(|(_, key)| key.bytes.is_none()).count();
        changes.extend((guessed > 0).then(|| {
            format!("{guessed} keys of unknown size are loaded with the median, {median} bytes")
        }));
        if self.trace.load.is_empty() && self.trace.run.iter().all(|step| step.0 != Action::Put) {
            return Err("it neither puts nor finds a value, so nothing can be replayed".to_owned());
        }
        self.trace.play();
        from_zero(&mut self.trace.seconds);
        let used = self.ended_at.map_or("all of it is used".to_owned(), |line| {
            format!("only the part up to line {line} is used")
        });
        let notes = [format!("{format}; {used}")].into_iter().chain(self.trace.sentences());
        Ok(Trace { notes: notes.chain(changes).collect(), ..self.trace })
    }

    /// What was mapped and what was left out.
    fn changes(&self) -> Vec<String> {
        let (mut mapped, mut left_out) = (Vec::new(), Vec::new());
        for (name, (action, count, line)) in &self.others {
            let name = name.escape_ascii();
            match action {
                Some(action) => mapped.push(format!("{count} {name} to {action:?}").to_lowercase()),
                None => left_out.push(format!("{count} {name} (from line {line})")),
            }
        }
        let ([values, keys], limit) = (self.too_long, self.part.value_bytes);
        left_out.extend((values > 0).then(|| {
            format!("{values} operations on values beyond the store's limit of {limit} bytes")
        }));
        mapped.extend((keys > 0).then(|| format!("{keys} longer keys to the store's limit")));
        let lists = [("mapped", mapped), ("left out", left_out)]
            .into_iter()
            .filter(|list| !list.1.is_empty());
        lists.map(|(what, all)| format!("{what}: {}", all.join(", "))).collect()
    }
}

/// Lets times begin at 0. If all are whole seconds, each second's operations are spread over it.
fn from_zero(times: &mut [f64]) {
    let first = times.first().copied().unwrap_or(0.0);
    let spread = if times.iter().all(|at| at.fract() == 0.0) { 1.0 } else { 0.0 };
    for equal in times.chunk_by_mut(|one, next| one.total_cmp(next).is_eq()) {
        let step = spread / equal.len() as f64;
        for (index, at) in equal.iter_mut().enumerate() {
            *at = ((*at - first + step * index as f64).min(1e9) * 1e6).round() / 1e6;
        }
    }
}

/// Further names of unknown operations are counted together.
const NAMES_MAX: usize = 16;
