//! Writes that have reached a node and wait, in their order, for room on its link (rule 31).
//!
//! Invariant: the queue is within `waiting_requests` and `waiting_bytes`.

use super::Caller;
use crate::config::Limits;
use crate::kv::Request;
use crate::time::Instant;
use crate::transport::HEAD_BYTES;
use std::collections::VecDeque;

#[derive(Debug, Default)]
pub(super) struct WriteQueue {
    writes: VecDeque<Waiting<Request>>,
    pub(super) bytes: usize,
    /// The bytes of the values that needed a send grant. Only these hold back further grants.
    long_bytes: usize,
}

#[derive(Debug)]
pub(super) struct Waiting<T> {
    pub(super) arrived: Instant,
    pub(super) caller: Caller,
    pub(super) write: T,
}

impl WriteQueue {
    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.writes.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    pub(super) fn front(&self) -> Option<&Waiting<Request>> {
        self.writes.front()
    }

    pub(super) const fn long_bytes(&self) -> usize {
        self.long_bytes
    }

    /// Appends a write. Returns false, and drops it, if the queue is full.
    pub(super) fn push(&mut self, waiting: Waiting<Request>, limits: &Limits) -> bool {
        let value_bytes = waiting.write.op.value_bytes();
        if self.writes.len() >= limits.waiting_requests
            || self.bytes + value_bytes > limits.waiting_bytes
        {
            return false;
        }
        self.bytes += value_bytes;
        self.long_bytes += long_bytes(value_bytes);
        self.writes.push_back(waiting);
        true
    }

    pub(super) fn pop(&mut self) -> Option<Waiting<Request>> {
        let waiting = self.writes.pop_front()?;
        let value_bytes = waiting.write.op.value_bytes();
        self.bytes -= value_bytes;
        self.long_bytes -= long_bytes(value_bytes);
        Some(waiting)
    }

    pub(super) fn check_invariants(&self, limits: &Limits) {
        assert!(self.writes.len() <= limits.waiting_requests, "too many waiting requests");
        assert!(self.bytes <= limits.waiting_bytes, "waiting requests over their bytes");
        let sizes = self.writes.iter().map(|waiting| waiting.write.op.value_bytes());
        assert_eq!(sizes.clone().sum::<usize>(), self.bytes, "bytes of waiting requests");
        assert_eq!(sizes.map(long_bytes).sum::<usize>(), self.long_bytes, "bytes of long values");
    }
}

const fn long_bytes(value_bytes: usize) -> usize {
    if value_bytes > HEAD_BYTES as usize { value_bytes } else { 0 }
}
