//! Operations on large values that wait in the client until a node has room for them.
//!
//! A node refuses a write only after all of its value has arrived, and a read perhaps after it has
//! gathered the value. Retries would repeat that work, and their growing pauses would let newer
//! operations pass older ones for seconds.
//!
//! Invariant: the started values are within the bound, or there is only one. A node can still be
//! busy with the operations of other machines.

use super::operation::Token;
use crate::config::InFlightLimit;
use crate::time::{Duration, Instant};
use std::collections::{BTreeMap, BTreeSet};

/// The deadline and the token of an operation.
type Name = (Instant, Token);

/// The large writes or the large reads that have not ended.
#[derive(Debug)]
pub(super) struct Backlog {
    held: BTreeSet<Name>,
    /// With the lengths of their values, and the times of their starts.
    started: BTreeMap<Name, (usize, Instant)>,
    started_bytes: usize,
    limit: InFlightLimit,
}

impl Backlog {
    pub(super) const fn new(limit: InFlightLimit) -> Self {
        Self { held: BTreeSet::new(), started: BTreeMap::new(), started_bytes: 0, limit }
    }

    /// Holds an operation until [`Self::start_next`] returns it. False if it need not wait: it has
    /// its room already, or is cheap to repeat.
    pub(super) fn hold(&mut self, name: Name, value_bytes: usize) -> bool {
        let is_held = value_bytes > SMALL_BYTES_MAX && !self.started.contains_key(&name);
        if is_held {
            self.held.insert(name);
        }
        is_held
    }

    /// The oldest operation, if there is room for it. Those with less than half of their `timeout`
    /// left come last: under lasting overload, all would otherwise start too late to be answered.
    pub(super) fn start_next(
        &mut self,
        now: Instant,
        timeout: Duration,
        value_bytes: impl Fn(Token) -> usize,
    ) -> Option<Token> {
        let newest = self.held.last().filter(|(deadline, _)| *deadline > now)?;
        let mut timely = self.held.range((now + timeout / 2, Token(0))..);
        let name = *timely.next().unwrap_or(newest);
        let bytes = value_bytes(name.1);
        if !self.started.is_empty() && self.started_bytes + bytes > self.limit.bytes() {
            return None;
        }
        self.held.remove(&name);
        self.started.insert(name, (bytes, now));
        self.started_bytes += bytes;
        Some(name.1)
    }

    /// Lets the limit learn from an operation that has succeeded at `member`, before it ends.
    pub(super) fn note_done(&mut self, now: Instant, member: usize, name: Name) {
        if let Some((bytes, began)) = self.started.get(&name) {
            self.limit.note_ended(now, member, *began, *bytes);
        }
    }

    /// Forgets an operation. False if it was not here.
    pub(super) fn end(&mut self, name: Name) -> bool {
        let started = self.started.remove(&name);
        self.started_bytes -= started.map_or(0, |(bytes, _)| bytes);
        started.is_some() || self.held.remove(&name)
    }

    pub(super) fn check_invariants(&self) {
        let bytes: usize = self.started.values().map(|(bytes, _)| bytes).sum();
        assert_eq!(bytes, self.started_bytes, "started bytes");
        let is_within = self.started_bytes <= self.limit.most_bytes() || self.started.len() == 1;
        assert!(is_within, "started values over their bound");
    }
}

/// By default, the leader's queue has so many bytes for each of its places.
pub(super) const SMALL_BYTES_MAX: usize = 8 << 10;
