//! A recorded trace as a workload: the first part of a file, with numbers in place of its keys.
//!
//! [`source`] streams the file, [`table`] and [`monitor`] read its lines, and [`builder`] numbers the
//! keys and finds those that must be loaded. Nothing that they return has a key or a value of the file.

mod builder;
mod facts;
mod monitor;
mod source;
mod table;
#[cfg(test)]
mod tests;

pub use facts::TraceFacts;

use super::kinds::Phase;
use super::offered::OfferedLoad;
use distkv_core::config::Limits;
use distkv_core::types::Bytes;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// A trace that cannot be read. The text names the file, the line and the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("trace {0}")]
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
}

/// An action, the number of its key, and the bytes of the value that it puts or finds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Step(pub Action, pub u32, pub u32);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Action {
    Get,
    /// A get of a key that does not exist then.
    Miss,
    Put,
    Delete,
}

impl Trace {
    /// True if the file at `path` is meant as a trace, and not as YCSB's properties.
    pub fn is_at(path: &Path) -> bool {
        path.is_file() && source::is_trace(path)
    }

    /// Reads no more of the file than `part`.
    pub fn read(path: &Path, part: TracePart) -> Result<Self, TraceError> {
        let mut builder = builder::Builder::new(part);
        let read = source::read(path, &mut builder).and_then(|format| builder.finish(format));
        read.map_err(|why| TraceError(format!("{}: {why}", path.display())))
    }

    /// The trace for a trial, with its run `count` times in a row. Keys that are not loaded are new in
    /// each pass, so that misses remain misses. The load gains a value for each key that the run
    /// creates, so that it shows the space which the trace's data needs.
    #[must_use]
    pub fn for_trial(mut self, count: u64) -> Self {
        let (keys, steps) = (self.key_bytes.len(), self.run.len());
        let mut is_loaded = vec![false; keys];
        self.load.iter().for_each(|step| is_loaded[step.1 as usize] = true);
        for pass in 0..count.max(1) {
            let mut twins = vec![None; keys];
            for at in 0..steps {
                let Step(action, key, bytes) = self.run[at];
                let (is_own, twin) = (is_loaded[key as usize], &mut twins[key as usize]);
                if pass == 0 && (is_own || action != Action::Put || twin.is_some()) {
                    continue;
                }
                let key = if is_own {
                    key
                } else {
                    *twin.get_or_insert_with(|| self.add_key(self.key_bytes[key as usize]))
                };
                if pass == 0 { &mut self.load } else { &mut self.run }
                    .push(Step(action, key, bytes));
            }
        }
        self.play();
        self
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

    /// The stand-in of a key: its number, padded to the length of the original.
    pub(crate) fn key(&self, number: u32) -> Bytes {
        format!("{number:.<0$x}", usize::from(self.key_bytes[number as usize])).into()
    }

    fn add_key(&mut self, bytes: u16) -> u32 {
        self.key_bytes.push(bytes);
        u32::try_from(self.key_bytes.len() - 1).expect("a part has a limited length")
    }

    /// Lets every read expect what the steps before it have left.
    fn play(&mut self) {
        let mut stored = vec![None; self.key_bytes.len()];
        for Step(action, key, bytes) in self.load.iter_mut().chain(&mut self.run) {
            let value = &mut stored[*key as usize];
            match action {
                Action::Put => *value = Some(*bytes),
                Action::Delete => (*value, *bytes) = (None, 0),
                Action::Get | Action::Miss => {
                    (*action, *bytes) =
                        value.map_or((Action::Miss, 0), |found| (Action::Get, found));
                }
            }
        }
    }
}
