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
    /// Writes a complete value, whether or not the key exists.
    Put { key: Bytes, value: Bytes },
    /// Reads up to `limit` rows in key order, starting at `start`.
    Scan { start: Bytes, limit: usize },
    /// Removes a key.
    Delete { key: Bytes },
}

/// The outcome of an operation. A version is the slot of the write, if the store reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum TargetOutcome {
    /// The result of a read. `value` is `None` if the key does not exist.
    Value { value: Option<Bytes>, version: Option<u64> },
    /// A put or delete took effect.
    Done { version: Option<u64> },
    /// The result of a scan.
    Rows { row_count: usize, value_bytes: u64 },
    /// The operation was rejected or failed.
    Error {
        /// A short, stable name under which the error is counted, such as `unavailable`.
        kind: Cow<'static, str>,
        /// True if the operation may have taken effect, or may still take effect later.
        is_ambiguous: bool,
    },
    /// The operation timed out. It may have taken effect.
    Timeout,
}

impl TargetOutcome {
    /// Creates an error outcome that is counted under `kind`.
    pub fn failed(kind: impl Into<Cow<'static, str>>, is_ambiguous: bool) -> Self {
        Self::Error { kind: kind.into(), is_ambiguous }
    }

    /// Returns true for errors and timeouts.
    pub const fn is_bad(&self) -> bool {
        matches!(self, Self::Error { .. } | Self::Timeout)
    }
}

/// The completion of one operation.
#[derive(Clone, Debug)]
pub struct TargetCompletion {
    /// The session for which the operation was submitted.
    pub client: usize,
    /// The outcome of the operation.
    pub outcome: TargetOutcome,
    /// The log slot at which the operation was served, if the store reports it.
    pub served_at: Option<u64>,
    /// The time at which the response arrived, rather than the time at which it was collected.
    pub completed_at: Instant,
}

/// A failure of the target as a whole. Failures of individual operations are reported as outcomes.
#[derive(Debug, Error)]
#[error("the store is no longer reachable: {reason}; check that its nodes are running")]
pub struct TargetError {
    /// The message from the store or the operating system.
    pub reason: String,
}

impl TargetError {
    /// Returns an error, which aborts the phase, if `cancel` is set.
    pub fn check(cancel: Option<&CancelFlag>) -> Result<(), Self> {
        match cancel.is_some_and(CancelFlag::is_cancelled) {
            true => Err(Self { reason: "stopped on request".to_owned() }),
            false => Ok(()),
        }
    }
}

/// The interface between the load generator and a store.
///
/// The generator submits operations for many sessions, each with at most one operation in flight,
/// and then waits for completions. A target must complete every operation exactly once, if
/// necessary with [`TargetOutcome::Timeout`].
pub trait Target {
    /// Sets the consistency level of subsequent reads. Has no effect on stores with only one level.
    fn set_read_mode(&mut self, _mode: ReadMode) {}

    /// Selects which nodes serve subsequent strongly consistent reads. Has no effect on
    /// single-server stores.
    fn set_read_from(&mut self, _from: ReadFrom) {}

    /// Selects which nodes accept subsequent writes. Affects only DistKV.
    fn set_write_to(&mut self, _to: WriteTo) {}

    /// Allows up to `attempts` attempts for each put before it counts as failed, if the store's
    /// client supports this. It is meant for the load phase, where a missing record would
    /// invalidate the measurements that follow.
    fn set_put_attempts(&mut self, _attempts: u32) {}

    /// Partitions every session from the given nodes. Has no effect if clients do not connect to
    /// nodes directly.
    fn set_cut(&mut self, _nodes: &[NodeId]) {}

    /// Starts `op` for the session `client`, which has no operation in flight.
    ///
    /// The target may simply queue the operation, because the generator calls [`Target::wait`]
    /// after each batch of submissions.
    fn submit(&mut self, client: usize, op: TargetOp);

    /// Waits until at least one operation completes or `deadline` passes, and appends any
    /// completions to `completions`.
    ///
    /// # Errors
    /// Returns [`TargetError`] if no further operation can complete.
    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError>;

    /// Returns and clears the store's message for the first error of each kind since the last call,
    /// keyed by the name of the kind.
    fn take_error_texts(&mut self) -> BTreeMap<String, String> {
        BTreeMap::new()
    }

    /// Returns the current time on the target's clock, to which all timestamps refer. This is the
    /// system clock unless the store is simulated.
    fn now(&self) -> Instant {
        Instant::now()
    }

    /// Returns true if [`Target::now`] is simulated time, which does not advance while the
    /// generator uses the CPU.
    fn has_virtual_time(&self) -> bool {
        false
    }
}

/// An in-memory map that completes every operation immediately.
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
    /// Creates an empty store.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the number of keys.
    pub fn key_count(&self) -> usize {
        self.rows.len()
    }

    /// Returns the value of `key`.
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
