//! The interface between the load generator and a store: operations are submitted, and completions
//! collected.
//!
//! The engine runs on one thread. It submits operations for many sessions, each with at most one
//! outstanding, and then waits for completions. A target completes every operation exactly once, at
//! the latest with [`TargetOutcome::Timeout`]. [`MemoryTarget`] is a store in this process, for
//! tests and for measuring the cost of the generator itself. It does not model a cluster.

use crate::cancel::CancelFlag;
use distkv_core::types::{Bytes, NodeId, ReadFrom, ReadMode, WriteTo};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::time::Instant;
use thiserror::Error;

/// One operation on the store.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum TargetOp {
    /// Reads the value of a key.
    Read { key: Bytes },
    /// Writes a whole value, whether the key exists or not.
    Put { key: Bytes, value: Bytes },
    /// Reads up to `limit` rows in key order from `start` on.
    Scan { start: Bytes, limit: usize },
    /// Removes a key.
    Delete { key: Bytes },
}

/// The outcome of an operation. A version is the slot of the write, if the store reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum TargetOutcome {
    /// The answer to a read; `None` if the key does not exist.
    Value { value: Option<Bytes>, version: Option<u64> },
    /// A put or delete took effect.
    Done { version: Option<u64> },
    /// The answer to a scan.
    Rows { row_count: usize, value_bytes: u64 },
    /// The operation was refused or failed.
    Error {
        /// A short, stable name under which it is counted, such as `unavailable`.
        kind: Cow<'static, str>,
        /// True if the operation may have taken effect, or may yet do so.
        is_ambiguous: bool,
    },
    /// No answer came within the target's time limit. The operation may have taken effect.
    Timeout,
}

impl TargetOutcome {
    /// An error that is counted as `kind`.
    pub fn failed(kind: impl Into<Cow<'static, str>>, is_ambiguous: bool) -> Self {
        Self::Error { kind: kind.into(), is_ambiguous }
    }

    /// True for errors and timeouts.
    pub const fn is_bad(&self) -> bool {
        matches!(self, Self::Error { .. } | Self::Timeout)
    }
}

/// The end of one operation.
#[derive(Clone, Debug)]
pub struct TargetCompletion {
    /// The session for which the operation was submitted.
    pub client: usize,
    /// The outcome of the operation.
    pub outcome: TargetOutcome,
    /// The slot at which the answer was served, if the store reports it.
    pub served_at: Option<u64>,
    /// The time at which the answer arrived, not the time of its collection.
    pub completed_at: Instant,
}

/// A failure of the whole target. Single operations fail through their outcome.
#[derive(Debug, Error)]
#[error("the store is no longer reachable: {reason}; check that its nodes are running")]
pub struct TargetError {
    /// What the store or the system said.
    pub reason: String,
}

impl TargetError {
    /// Ends a phase with an error once `cancel` is set.
    pub fn check(cancel: Option<&CancelFlag>) -> Result<(), Self> {
        match cancel.is_some_and(CancelFlag::is_cancelled) {
            true => Err(Self { reason: "stopped on request".to_owned() }),
            false => Ok(()),
        }
    }
}

/// A store under measurement.
pub trait Target {
    /// Sets the consistency of later reads. Has no effect on stores with only one kind of read.
    fn set_read_mode(&mut self, _mode: ReadMode) {}

    /// Sets the nodes that answer later strong reads. Has no effect on stores of one server.
    fn set_read_from(&mut self, _from: ReadFrom) {}

    /// Sets the nodes that take later puts. Has an effect only on DistKV.
    fn set_write_to(&mut self, _to: WriteTo) {}

    /// Lets the store's client, if it can, try every put up to `attempts` times before the put
    /// counts as failed. This is for loading, where a missing record spoils everything that
    /// follows.
    fn set_put_attempts(&mut self, _attempts: u32) {}

    /// Cuts every session off from these nodes. Has no effect if clients do not connect to nodes.
    fn set_cut(&mut self, _nodes: &[NodeId]) {}

    /// Starts `op` for session `client`, which has no operation outstanding. The target may only
    /// queue it: the engine calls [`Target::wait`] after each burst of submissions.
    fn submit(&mut self, client: usize, op: TargetOp);

    /// Appends completions. Returns as soon as there is one, or at `deadline` without any.
    ///
    /// # Errors
    /// [`TargetError`] if no operation can complete any more.
    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError>;

    /// Takes what the store has said at the first error of each kind since the last call, by the
    /// names of the kinds.
    fn take_error_texts(&mut self) -> BTreeMap<String, String> {
        BTreeMap::new()
    }

    /// The target's clock, which all times refer to. It is the system's, unless the store is
    /// simulated in virtual time.
    fn now(&self) -> Instant {
        Instant::now()
    }

    /// True if [`Target::now`] is virtual time, in which the CPU time of the generator causes no
    /// delay.
    fn has_virtual_time(&self) -> bool {
        false
    }
}

/// A map in this process, which completes every operation at once.
#[derive(Debug, Default)]
pub struct MemoryTarget {
    rows: HashMap<Bytes, (Bytes, u64)>,
    /// The keys of `rows`, for scans. Reads use the hash map, because a search by order takes
    /// several times as long, and a dry run should spend its time in the generator.
    order: BTreeSet<Bytes>,
    version: u64,
    queue: VecDeque<(usize, TargetOp)>,
}

impl MemoryTarget {
    /// An empty store.
    pub fn new() -> Self {
        Self::default()
    }

    /// Number of keys.
    pub fn key_count(&self) -> usize {
        self.rows.len()
    }

    /// The value of `key`.
    pub fn value(&self, key: &[u8]) -> Option<&Bytes> {
        self.rows.get(key).map(|(value, _)| value)
    }

    fn apply(&mut self, op: TargetOp) -> TargetOutcome {
        match op {
            TargetOp::Read { key } => {
                let row = self.rows.get(&key);
                TargetOutcome::Value {
                    value: row.map(|(value, _)| value.clone()),
                    version: row.map(|(_, version)| *version),
                }
            }
            TargetOp::Put { key, value } => {
                self.version += 1;
                let row = (value, self.version);
                match self.rows.get_mut(&key) {
                    Some(known) => *known = row,
                    None => {
                        self.order.insert(key.clone());
                        self.rows.insert(key, row);
                    }
                }
                TargetOutcome::Done { version: Some(self.version) }
            }
            TargetOp::Scan { start, limit } => {
                let keys = self.order.range(start..).take(limit);
                let rows = keys.filter_map(|key| self.rows.get(key));
                let (row_count, value_bytes) = rows
                    .fold((0, 0), |(count, bytes), row| (count + 1, bytes + row.0.len() as u64));
                TargetOutcome::Rows { row_count, value_bytes }
            }
            TargetOp::Delete { key } => {
                self.version += 1;
                self.rows.remove(&key);
                self.order.remove(&key);
                TargetOutcome::Done { version: Some(self.version) }
            }
        }
    }
}

impl Target for MemoryTarget {
    fn submit(&mut self, client: usize, op: TargetOp) {
        self.queue.push_back((client, op));
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        if self.queue.is_empty() {
            std::thread::sleep(deadline.saturating_duration_since(Instant::now()));
        }
        while let Some((client, op)) = self.queue.pop_front() {
            let outcome = self.apply(op);
            let (served_at, completed_at) = (Some(self.version), Instant::now());
            completions.push(TargetCompletion { client, outcome, served_at, completed_at });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::rng::Rng;

    #[test]
    fn what_is_put_is_read_scanned_in_order_and_gone_when_deleted() {
        let mut rng = Rng::new(1);
        let (mut target, mut twin) = (MemoryTarget::new(), BTreeMap::new());
        let rows = |twin: &BTreeMap<Bytes, Bytes>, start: &Bytes| {
            let rows = twin.range(start.clone()..).take(5);
            rows.fold((0, 0), |(count, bytes), (_, value)| (count + 1, bytes + value.len() as u64))
        };
        for number in 0..5000 {
            let key = Bytes::from(format!("key{}", rng.below(50)));
            match rng.below(4) {
                0 => {
                    let value = Bytes::from(vec![0; number % 97]);
                    twin.insert(key.clone(), value.clone());
                    target.apply(TargetOp::Put { key, value });
                }
                1 => {
                    twin.remove(&key);
                    target.apply(TargetOp::Delete { key });
                }
                2 => {
                    let (row_count, value_bytes) = rows(&twin, &key);
                    let scan = TargetOp::Scan { start: key, limit: 5 };
                    let expected = TargetOutcome::Rows { row_count, value_bytes };
                    assert_eq!(target.apply(scan), expected);
                }
                _ => assert_eq!(target.value(&key), twin.get(&key)),
            }
            assert_eq!(target.key_count(), twin.len());
        }
    }
}
