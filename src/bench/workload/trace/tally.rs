//! Counts the operations, hits, misses and bytes of a trace, or of a store's answers to it.

use super::{Action, Trace, counted};
use std::fmt;

/// Counts of operations that succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub operations: u64,
    pub hits: u64,
    pub misses: u64,
    pub read_bytes: u64,
    pub written_bytes: u64,
    /// The reads that had another answer than in the trace.
    pub differences: u64,
}

impl Tally {
    pub fn add(&mut self, action: Action, bytes: u64) {
        self.operations += 1;
        match action {
            Action::Get => (self.hits, self.read_bytes) = (self.hits + 1, self.read_bytes + bytes),
            Action::Miss => self.misses += 1,
            Action::Put => self.written_bytes += bytes,
            Action::Delete => {}
        }
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { operations, hits, misses, read_bytes, written_bytes, .. } = self;
        let [operations, hits, misses] =
            [(operations, "operation"), (hits, "hit"), (misses, "miss")]
                .map(|(count, noun)| counted(*count, noun));
        write!(
            f,
            "{operations}, {hits}, {misses}, {read_bytes} bytes read, {written_bytes} bytes written"
        )
    }
}

impl Trace {
    pub(crate) fn tally(&self) -> Tally {
        let mut tally = Tally::default();
        self.run.iter().for_each(|step| tally.add(step.0, step.2.into()));
        tally
    }
}
