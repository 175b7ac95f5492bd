//! A recorded trace as a workload: the first part of a file, with numbers in place of its keys.
//!
//! [`source`] recognises the format, [`table`] and [`monitor`] read its lines, and [`builder`] collects
//! their operations. [`keyspace`] works out what the recorded store answered to each, and [`plan`]
//! finds steps to which any store answers the same. The result has no key and no value of the file.

mod builder;
mod cells;
mod facts;
mod keyspace;
mod lines;
mod monitor;
mod plan;
mod source;
mod table;
pub(crate) mod tally;
#[cfg(test)]
mod tests;
mod times;

pub use cells::Cells;
pub use facts::TraceFacts;

use super::kinds::Phase;
use super::offered::OfferedLoad;
use super::pipe::is_pipe;
use distkv_core::config::Limits;
use distkv_core::types::Bytes;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// A trace that cannot be read. The text names the file, the line and the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("workload {0}")]
pub struct TraceError(String);

/// The part of a file that is used. It ends at the first limit that it reaches.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TracePart {
    /// The most operations.
    pub operations: u64,
    /// The most bytes that they read and write.
    pub bytes: u64,
    /// The most time of the trace; None if its times are not needed.
    pub seconds: Option<f64>,
    /// Operations on longer values are left out.
    pub value_bytes: u64,
}

impl TracePart {
    /// The first `operations`, for a store with the usual limits.
    pub fn first(operations: u64) -> Self {
        let value_bytes = Limits::default().value_bytes as u64;
        Self { operations, bytes: u64::MAX, seconds: None, value_bytes }
    }
}

/// Operations to replay, and the keys to load before them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Trace {
    load: Vec<Step>,
    run: Vec<Step>,
    /// The time of each step of the run; empty if the times were not asked for.
    seconds: Vec<f64>,
    /// The length of each key, by its number.
    key_bytes: Vec<u16>,
    /// What was read, mapped and left out, in sentences for the terminal.
    #[serde(skip)]
    pub notes: Vec<String>,
    /// True if the file has more than was used.
    #[serde(skip)]
    pub is_cut: bool,
}

/// An action, the number of its key, and the bytes of the value that it puts or finds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Step(pub Action, pub u32, pub u32);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Action {
    Get,
    /// A get that finds nothing.
    Miss,
    Put,
    Delete,
}

impl Trace {
    /// True if `path` is a file or a pipe with anything but YCSB's properties.
    pub fn is_at(path: &Path) -> bool {
        (path.is_file() || is_pipe(path)) && source::is_trace(path)
    }

    /// Refuses a file in none of the formats of traces.
    pub fn check_format(path: &Path) -> Result<(), TraceError> {
        source::open(path).map(drop).map_err(|why| TraceError(format!("{}: {why}", path.display())))
    }

    /// Reads no more of the file than `part`.
    pub fn read(path: &Path, part: TracePart) -> Result<Self, TraceError> {
        let mut builder = builder::Builder::new(part);
        let read = source::read(path, &mut builder).and_then(|format| builder.finish(format));
        read.map_err(|why| TraceError(format!("{}: {why}", path.display())))
    }

    /// The trace for a trial, with its run `count` times in a row. Each pass has new keys in place of
    /// those that the run creates, or leaves otherwise than they were loaded. The load gains a value
    /// for each key that the run creates, so that it shows the space which the trace's data needs.
    #[must_use]
    pub fn for_trial(mut self, count: u64) -> Self {
        let (keys, steps) = (self.key_bytes.len(), self.run.len());
        let (loaded, left) = (self.stored(&[]), self.stored(&self.run));
        for pass in 0..count.max(1) {
            let mut twins = vec![None; keys];
            for at in 0..steps {
                let Step(action, key, bytes) = self.run[at];
                let (loaded, twin) = (loaded[key as usize], &mut twins[key as usize]);
                let needs_twin = match pass {
                    0 => loaded.is_none() && action == Action::Put,
                    _ => loaded.is_none() || loaded != left[key as usize],
                };
                if needs_twin && twin.is_none() {
                    let number = *twin.insert(self.add_key(self.key_bytes[key as usize]));
                    let value = if pass == 0 { Some(bytes) } else { loaded };
                    self.load.extend(value.map(|bytes| Step(Action::Put, number, bytes)));
                }
                if pass > 0 {
                    self.run.push(Step(action, twin.unwrap_or(key), bytes));
                }
            }
        }
        self
    }

    /// The bytes of the values that are loaded.
    pub fn loaded_bytes(&self) -> u64 {
        self.load.iter().map(|step| u64::from(step.2)).sum()
    }

    /// The trace in pieces that are small enough for a message, to be joined by [`Self::append`].
    pub fn pieces(&self) -> impl Iterator<Item = Self> {
        fn piece<T: Clone>(all: &[T], index: usize) -> Vec<T> {
            all.chunks(PIECE_STEPS).nth(index).unwrap_or_default().to_vec()
        }
        let longest = self.run.len().max(self.load.len()).max(self.key_bytes.len());
        (0..longest.div_ceil(PIECE_STEPS)).map(|index| Self {
            load: piece(&self.load, index),
            run: piece(&self.run, index),
            seconds: piece(&self.seconds, index),
            key_bytes: piece(&self.key_bytes, index),
            ..Self::default()
        })
    }

    /// Adds the next of the [pieces](Self::pieces).
    pub fn append(&mut self, piece: Self) {
        self.load.extend(piece.load);
        self.run.extend(piece.run);
        self.seconds.extend(piece.seconds);
        self.key_bytes.extend(piece.key_bytes);
    }

    /// The trace's own times, `speed` times as fast; None if it was read without them.
    pub fn offered(&self, speed: f64) -> Option<OfferedLoad> {
        (!self.seconds.is_empty()).then(|| OfferedLoad::Trace {
            file: "the trace".to_owned(),
            count: self.seconds.len() as u64,
            due_seconds: self.seconds.iter().map(|at| (at / speed).min(1e9)).collect(),
        })
    }

    pub(crate) fn steps(&self, phase: Phase) -> &[Step] {
        if phase == Phase::Load { &self.load } else { &self.run }
    }

    /// The key of a step: its number, padded to the length of the original. That of a miss has a
    /// sign before it, so that nothing writes it.
    pub(crate) fn key(&self, Step(action, number, _): Step) -> Bytes {
        let sign = if action == Action::Miss { "-" } else { "" };
        let width = usize::from(self.key_bytes[number as usize]).saturating_sub(sign.len());
        format!("{sign}{number:.<width$x}").into()
    }

    fn add_key(&mut self, bytes: u16) -> u32 {
        self.key_bytes.push(bytes);
        u32::try_from(self.key_bytes.len() - 1).expect("a part has a limited length")
    }

    /// The length of each key's value after the load and these `steps`.
    fn stored(&self, steps: &[Step]) -> Vec<Option<u32>> {
        let mut stored = vec![None; self.key_bytes.len()];
        for Step(action, key, bytes) in self.load.iter().chain(steps) {
            match action {
                Action::Put => stored[*key as usize] = Some(*bytes),
                Action::Delete => stored[*key as usize] = None,
                Action::Get | Action::Miss => {}
            }
        }
        stored
    }
}

/// `1 hit` or `2 hits`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    let ending = if count == 1 {
        ""
    } else if noun.ends_with('s') {
        "es"
    } else {
        "s"
    };
    format!("{count} {noun}{ending}")
}

fn too_large() -> String {
    let [operations, keys] = [OPERATIONS_MAX, KEYS_MAX].map(|most| most / 1_000_000);
    format!(
        "the limit is {operations} million operations and {keys} million keys; select fewer with \
         --operations, or with trace_operations in a trial"
    )
}

/// With these limits, a trace is read within 2 GB of memory.
const OPERATIONS_MAX: usize = 20_000_000;
const KEYS_MAX: usize = 10_000_000;
const PIECE_STEPS: usize = 1 << 18;
