//! Plans the steps of a replay, and the values to load before them.
//!
//! Invariant: after the load, every step gets the answer that the file has for it, whatever the store
//! held before. A hit reads its own key if the load or the last put has left a value of its size there.
//! Otherwise the file lacks a write, or has one that the store cannot do, such as an append. Then the
//! hit reads a stand-in: a further key that is loaded with that size, and never written. A miss reads a
//! key that no trace writes.

use super::{Action, KEYS_MAX, OPERATIONS_MAX, Step, Trace, TracePart, times, too_large};
use std::collections::HashMap;

pub(super) struct Plan {
    /// The time of the steps that are added next.
    pub seconds: f64,
    part: TracePart,
    trace: Trace,
    /// By the file's numbers of keys.
    key_bytes: Vec<u16>,
    own: Vec<Own>,
    /// By the file's key, and the size.
    stand_ins: HashMap<(u32, u32), u32>,
    stand_in_reads: u64,
    bytes: u64,
    /// The operations on values beyond the store's limit.
    too_long: u64,
    is_full: bool,
}

/// A key of the file in the store that replays it.
#[derive(Clone, Copy, Default)]
struct Own {
    number: Option<u32>,
    /// True once it is loaded or written.
    is_set: bool,
    bytes: Option<u32>,
}

impl Plan {
    /// An empty plan for about so many `steps` on keys with these lengths.
    pub fn new(part: TracePart, steps: usize, key_bytes: Vec<u16>) -> Self {
        let seconds = Vec::with_capacity(if part.seconds.is_some() { steps } else { 0 });
        Self {
            seconds: 0.0,
            part,
            trace: Trace { run: Vec::with_capacity(steps), seconds, ..Trace::default() },
            own: vec![Own::default(); key_bytes.len()],
            key_bytes,
            stand_ins: HashMap::new(),
            stand_in_reads: 0,
            bytes: 0,
            too_long: 0,
            is_full: false,
        }
    }

    /// True if a step has found no room.
    pub const fn is_full(&self) -> bool {
        self.is_full
    }

    pub fn get(&mut self, key: u32, bytes: u32) {
        let Some(mut number) = self.admit(key, bytes) else { return };
        self.load(key, number, bytes);
        if self.own[key as usize].bytes != Some(bytes) {
            self.stand_in_reads += 1;
            number = *self.stand_ins.entry((key, bytes)).or_insert_with(|| {
                let number = self.trace.add_key(self.key_bytes[key as usize]);
                self.trace.load.push(Step(Action::Put, number, bytes));
                number
            });
        }
        self.push(Step(Action::Get, number, bytes));
    }

    pub fn miss(&mut self, key: u32) {
        let Some(number) = self.admit(key, 0) else { return };
        self.push(Step(Action::Miss, number, 0));
    }

    pub fn put(&mut self, key: u32, bytes: u32) {
        let Some(number) = self.admit(key, bytes) else { return };
        self.own[key as usize] = Own { number: Some(number), is_set: true, bytes: Some(bytes) };
        self.push(Step(Action::Put, number, bytes));
    }

    /// Deletes a key that `held` a value of so many bytes.
    pub fn delete(&mut self, key: u32, held: Option<u32>) {
        let Some(number) = self.admit(key, 0) else { return };
        if let Some(bytes) = held.filter(|bytes| u64::from(*bytes) <= self.part.value_bytes) {
            // Nothing reads this value, so the limit on bytes must count it here.
            self.bytes += if self.own[key as usize].is_set { 0 } else { bytes.into() };
            self.load(key, number, bytes);
        }
        self.own[key as usize] = Own { number: Some(number), is_set: true, bytes: None };
        self.push(Step(Action::Delete, number, 0));
    }

    /// The store's number of `key`, unless a step with so many `bytes` is left out.
    fn admit(&mut self, key: u32, bytes: u32) -> Option<u32> {
        if u64::from(bytes) > self.part.value_bytes {
            self.too_long += u64::from(!self.is_full);
            return None;
        }
        self.is_full |= self.trace.run.len() as u64 >= self.part.operations
            || self.bytes >= self.part.bytes
            || self.is_too_large();
        let (number, key_bytes) =
            (&mut self.own[key as usize].number, self.key_bytes[key as usize]);
        (!self.is_full).then(|| *number.get_or_insert_with(|| self.trace.add_key(key_bytes)))
    }

    /// Loads the key, unless it is loaded or written already.
    fn load(&mut self, key: u32, number: u32, bytes: u32) {
        let own = &mut self.own[key as usize];
        if !own.is_set {
            (own.is_set, own.bytes) = (true, Some(bytes));
            self.trace.load.push(Step(Action::Put, number, bytes));
        }
    }

    fn push(&mut self, step: Step) {
        self.bytes += u64::from(step.2);
        self.trace.run.push(step);
        self.trace.seconds.extend(self.part.seconds.map(|_| self.seconds));
    }

    const fn is_too_large(&self) -> bool {
        self.trace.run.len() > OPERATIONS_MAX || self.trace.key_bytes.len() > KEYS_MAX
    }

    /// The trace with the notes on its counts, or the reason why nothing can be replayed.
    pub fn finish(mut self, has_sizes: bool) -> Result<Trace, String> {
        let (too_long, limit) = (self.too_long, self.part.value_bytes);
        let left_out = (too_long > 0).then(|| {
            let what = "operations on values beyond the store's limit";
            format!("left out: {too_long} {what} of {limit} bytes")
        });
        if self.is_too_large() {
            return Err(too_large());
        }
        if self.trace.load.is_empty() && self.trace.run.iter().all(|step| step.0 != Action::Put) {
            let why = match has_sizes || too_long > 0 {
                true => "it has neither writes nor read hits",
                false => "no get or put has a value size",
            };
            let why = format!("{why}, so nothing can be replayed");
            return Err(Vec::from_iter([why].into_iter().chain(left_out)).join("; "));
        }
        self.trace.load.sort_unstable_by_key(|step| step.1);
        times::from_zero(&mut self.trace.seconds);
        let (reads, values) = (self.stand_in_reads, self.stand_ins.len());
        let bytes: u64 = self.stand_ins.keys().map(|(_, bytes)| u64::from(*bytes)).sum();
        let stand_ins = (reads > 0).then(|| {
            format!(
                "{reads} hits have a size that matches no preceding put; they read {values} \
                 additional values of {bytes} bytes, which are also preloaded"
            )
        });
        let notes = self.trace.sentences(values).into_iter().chain(stand_ins).chain(left_out);
        Ok(Trace { notes: notes.collect(), ..self.trace })
    }
}
