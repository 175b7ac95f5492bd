//! Writes that have reached a node and wait for room on its link (rule 31).
//!
//! Long values may queue for seconds, so short writes have a lane of their own.
//!
//! Invariants: the queue is within `waiting_requests` and `waiting_bytes`. Each lane keeps its order.
//! Short writes pass the first long value until they weigh as much, so neither lane starves. No write
//! passes its predecessor.

use super::Caller;
use crate::config::Limits;
use crate::kv::Request;
use crate::time::Instant;
use crate::transport::HEAD_BYTES;
use std::collections::VecDeque;

#[derive(Debug, Default)]
pub(super) struct WriteQueue {
    short: VecDeque<Waiting<Request>>,
    /// The long values, and the writes that must follow them.
    long: VecDeque<Waiting<Request>>,
    /// The weight of the short writes that have passed the first long one.
    passed_bytes: usize,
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
    pub(super) fn len(&self) -> usize {
        self.short.len() + self.long.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The write that [`Self::pop`] returns.
    pub(super) fn front(&self) -> Option<&Waiting<Request>> {
        if self.is_short_next() { self.short.front() } else { self.long.front() }
    }

    fn is_short_next(&self) -> bool {
        let (Some(short), Some(long)) = (self.short.front(), self.long.front()) else {
            return self.long.is_empty();
        };
        short.arrived < long.arrived || self.passed_bytes < long.write.op.value_bytes()
    }

    pub(super) const fn long_bytes(&self) -> usize {
        self.long_bytes
    }

    /// Appends a write. Returns false, and drops it, if the queue is full.
    pub(super) fn push(&mut self, waiting: Waiting<Request>, limits: &Limits) -> bool {
        let value_bytes = waiting.write.op.value_bytes();
        if self.len() >= limits.waiting_requests || self.bytes + value_bytes > limits.waiting_bytes
        {
            return false;
        }
        self.bytes += value_bytes;
        self.long_bytes += long_bytes(value_bytes);
        let Caller { session, after, .. } = waiting.caller;
        let follows_long = after.is_some_and(|after| {
            let mut earlier = self.long.iter().rev().map(|earlier| earlier.caller);
            earlier.any(|earlier| (earlier.session, earlier.sequence) == (session, after.sequence))
        });
        if long_bytes(value_bytes) > 0 || follows_long {
            self.long.push_back(waiting);
        } else {
            self.short.push_back(waiting);
        }
        true
    }

    pub(super) fn pop(&mut self) -> Option<Waiting<Request>> {
        let is_short = self.is_short_next();
        let waiting = if is_short { self.short.pop_front() } else { self.long.pop_front() }?;
        let value_bytes = waiting.write.op.value_bytes();
        let has_passed = is_short && !self.long.is_empty();
        self.passed_bytes =
            if has_passed { self.passed_bytes + value_bytes + WRITE_BYTES } else { 0 };
        self.subtract(value_bytes);
        Some(waiting)
    }

    /// Drops the write of `caller`. Returns false if it does not wait here.
    pub(super) fn remove(&mut self, caller: Caller) -> bool {
        let is_it = |waiting: &Waiting<Request>| {
            waiting.caller.name() == caller.name() && waiting.caller.address == caller.address
        };
        let take = |lane: &mut VecDeque<_>| lane.remove(lane.iter().position(is_it)?);
        let removed = take(&mut self.long).or_else(|| take(&mut self.short));
        removed.map(|waiting| self.subtract(waiting.write.op.value_bytes())).is_some()
    }

    const fn subtract(&mut self, value_bytes: usize) {
        self.bytes -= value_bytes;
        self.long_bytes -= long_bytes(value_bytes);
    }

    pub(super) fn check_invariants(&self, limits: &Limits) {
        assert!(self.len() <= limits.waiting_requests, "too many waiting requests");
        assert!(self.bytes <= limits.waiting_bytes, "waiting requests over their bytes");
        let sizes =
            self.short.iter().chain(&self.long).map(|waiting| waiting.write.op.value_bytes());
        assert_eq!(sizes.clone().sum::<usize>(), self.bytes, "bytes of waiting requests");
        assert_eq!(sizes.map(long_bytes).sum::<usize>(), self.long_bytes, "bytes of long values");
    }
}

const fn long_bytes(value_bytes: usize) -> usize {
    if value_bytes > HEAD_BYTES as usize { value_bytes } else { 0 }
}

/// What a write costs the link beside its value.
const WRITE_BYTES: usize = 512;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kv::After;
    use crate::replica::testing::address;
    use crate::replica::writes::tests::put;

    /// The order in which writes leave, given as their lengths and predecessors.
    fn order(writes: &[(usize, Option<u64>)]) -> Vec<u64> {
        let (mut queue, limits) = (WriteQueue::default(), Limits::default());
        for (sequence, (bytes, after)) in (1..).zip(writes) {
            let after = after.map(|sequence| After { sequence, needs_match: false });
            let caller = Caller { after, ..Caller::new(address(9), 1, sequence) };
            let (arrived, write) = (Instant::from_nanos(sequence), put(sequence, *bytes));
            assert!(queue.push(Waiting { arrived, caller, write }, &limits));
            queue.check_invariants(&limits);
        }
        std::iter::from_fn(|| queue.pop()).map(|waiting| waiting.caller.sequence).collect()
    }

    #[test]
    fn short_writes_pass_a_long_value_until_they_weigh_as_much() {
        let [long, short] = [(20_000, None), (10_000, None)];
        assert_eq!(order(&[long, long, short, short, short]), [3, 4, 1, 5, 2]);
    }

    #[test]
    fn no_write_passes_its_predecessor() {
        let writes = [(20_000, None), (10, Some(1)), (10, Some(2)), (10, None), (10, Some(4))];
        assert_eq!(order(&writes), [4, 5, 1, 2, 3]);
    }
}
