//! Operations that wait in the client until the cluster can finish them in time (rule 31).
//!
//! An operation that waits here costs no bandwidth, and fails for certain if its deadline passes. One
//! that is sent too early holds up the others, and may end with an unknown outcome.
//!
//! Invariants: operations start in their order, except those that are unlikely to meet their deadline.
//! The started values are within the window and the upper limit, or there is only one.

use super::operation::Token;
use crate::config::{AdmissionWindow, InFlightLimit, Permit};
use crate::time::{Duration, Instant};
use std::collections::BTreeSet;

/// The deadline and the token of an operation.
type Name = (Instant, Token);

/// The operations that share a backlog. Short writes have their own, so that they pass long ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    Read,
    ShortWrite,
    LongWrite,
}

/// The operations of one class that have not ended.
#[derive(Debug)]
pub(super) struct Backlog {
    class: Class,
    held: BTreeSet<Name>,
    window: AdmissionWindow,
    limit: InFlightLimit,
    /// The longest recent time from the start of an operation to its answer, at the present window.
    latency: Duration,
    /// The number of operations that were in flight before the last answer.
    depth: usize,
    timeout: Duration,
}

/// How an operation has ended.
#[derive(Clone, Copy, Debug)]
pub(super) enum Ending {
    /// `bytes` is the length of the value that was written or read.
    Answered {
        member: usize,
        bytes: usize,
    },
    Expired,
    Other,
}

impl Class {
    pub(super) const ALL: [Self; 3] = [Self::Read, Self::ShortWrite, Self::LongWrite];
}

impl Backlog {
    /// A backlog for operations that have `timeout` in all, and may queue at the nodes for
    /// `queueing_time` of it.
    pub(super) fn new(
        class: Class,
        limit: InFlightLimit,
        queueing_time: Duration,
        timeout: Duration,
    ) -> Self {
        let mut window = AdmissionWindow::new(queueing_time).with_target_max(timeout / 2);
        if class == Class::Read {
            // The lengths of the answers are unknown, and many clients may start at once.
            window = window.starting_at(2 * READ_WEIGHT);
        }
        Self {
            class,
            held: BTreeSet::new(),
            window,
            limit,
            latency: Duration::ZERO,
            depth: 1,
            timeout,
        }
    }

    /// Admits an operation on `bytes`, or holds it until [`Self::start_next`] returns it.
    pub(super) fn admit(&mut self, now: Instant, name: Name, bytes: usize) -> Option<Permit> {
        if self.held.is_empty() && self.has_room(bytes) {
            return Some(self.window.admit(now, self.weight(bytes)));
        }
        self.held.insert(name);
        None
    }

    /// Admits the oldest operation that has twice the recent latency left, or else the newest. Under
    /// lasting overload, all would otherwise start too late to be answered.
    pub(super) fn start_next(
        &mut self,
        now: Instant,
        value_bytes: impl Fn(Token) -> usize,
    ) -> Option<(Token, Permit)> {
        let newest = self.held.last().filter(|(deadline, _)| *deadline > now)?;
        let needed = (self.latency * 2).min(self.timeout);
        let name = *self.held.range((now + needed, Token(0))..).next().unwrap_or(newest);
        let is_hopeless = name.0 < now + needed / 2 && self.window.admitted_count() > 0;
        // The latency was measured with `depth` writes in flight. An operation with just enough time
        // for it would be late if a larger window let several more start at once.
        let is_burst = self.class == Class::LongWrite
            && self.held.first() != Some(&name)
            && self.window.admitted_count() > self.depth;
        let bytes = value_bytes(name.1);
        if is_hopeless || is_burst || !self.has_room(bytes) {
            return None;
        }
        self.held.remove(&name);
        Some((name.1, self.window.admit(now, self.weight(bytes))))
    }

    fn has_room(&self, bytes: usize) -> bool {
        let count = self.window.admitted_count();
        let is_within = match self.class {
            Class::Read => (count + 1) * bytes <= self.limit.bytes(),
            Class::ShortWrite => true,
            Class::LongWrite => self.window.admitted_bytes() + bytes <= self.limit.bytes(),
        };
        count == 0 || is_within && self.window.is_open(1)
    }

    /// The share of the window that an operation on `bytes` takes. The length of a read is only a
    /// guess that changes with every answer, so all reads weigh the same.
    fn weight(&self, bytes: usize) -> usize {
        if self.class == Class::Read { READ_WEIGHT } else { bytes }
    }

    /// Forgets an operation that has not started.
    pub(super) fn remove(&mut self, name: Name) {
        self.held.remove(&name);
    }

    /// Takes back the room of an operation that has started.
    pub(super) fn end(&mut self, now: Instant, permit: Permit, ending: Ending) {
        match ending {
            Ending::Answered { member, bytes } => {
                self.latency = self.window.latency_now(now, &permit).max(self.latency * 15 / 16);
                self.depth = self.window.admitted_count();
                if bytes > SMALL_BYTES_MAX {
                    self.limit.note_ended(now, member, permit.admitted_at(), bytes);
                }
                self.window.complete_with_length(now, permit, bytes);
            }
            Ending::Expired => self.window.expire(permit),
            Ending::Other => self.window.release(permit),
        }
    }

    pub(super) fn check_invariants<'a>(&self, permits: impl Iterator<Item = &'a Permit>) {
        self.window.check_invariants(permits);
        let (bytes, count) = (self.window.admitted_bytes(), self.window.admitted_count());
        let is_bounded = self.class == Class::LongWrite && count > 1;
        assert!(!is_bounded || bytes <= self.limit.most_bytes(), "started values over their bound");
    }
}

/// By default, the leader's queue has so many bytes for each of its places.
pub(super) const SMALL_BYTES_MAX: usize = 8 << 10;
const READ_WEIGHT: usize = 64 << 10;
