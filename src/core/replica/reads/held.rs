//! Queues confirmed reads, in order, until there is memory for them or the next loop iteration begins.
//!
//! A short request can ask for a long answer. If one iteration served all such reads, the node
//! would send for so long that it handled no write, and followers would elect another leader. If it
//! refused them instead, their retries would back off, and newer reads would overtake them for seconds.
//!
//! Rule: a held read keeps no version, and is served on the state of that later time. This state is
//! no older than the confirmed one, and has only chosen writes, so each read mode keeps its promise.

use super::{Caller, Reads, Replica};
use crate::config::Limits;
use crate::kv::{Op, Refusal};
use crate::time::Instant;

#[derive(Debug)]
pub(super) struct Held {
    caller: Caller,
    op: Op,
    /// The size of its answer when it was held, or of the first rows of a scan.
    pub(super) bytes: usize,
    refuse_at: Instant,
}

impl Replica {
    pub(super) fn hold_read(&mut self, now: Instant, caller: Caller, op: Op, bytes: usize) {
        let refuse_at = self.read_give_up_at(now);
        self.reads.held.push_back(Held { caller, op, bytes, refuse_at });
    }

    /// Serves the held reads that fit this iteration, and refuses those that have waited too long.
    pub(super) fn serve_held(&mut self, now: Instant) {
        while let Some(held) = self.reads.held.pop_front_if(|held| held.refuse_at <= now) {
            self.refuse(now, held.caller, Refusal::Busy);
        }
        while self.reads.iteration_bytes < ITERATION_BYTES
            && self.reads.awaits_iteration(&self.config.cluster.limits)
            && let Some(first) = self.reads.held.pop_front()
        {
            // The others stand aside, or the first would queue behind them.
            let others = std::mem::take(&mut self.reads.held);
            self.serve(now, first.caller, first.op, self.read_give_up_at(now));
            // A read whose answer has outgrown the room keeps its place.
            if let Some(again) = std::mem::replace(&mut self.reads.held, others).pop_front() {
                self.reads.held.push_front(Held { refuse_at: first.refuse_at, ..again });
            }
        }
    }
}

impl Reads {
    /// The size of the longest answer that this iteration may still begin.
    pub(super) fn iteration_room(&self, limits: &Limits) -> usize {
        let is_open = self.iteration_bytes < ITERATION_BYTES && !self.awaits_iteration(limits);
        if is_open { usize::MAX } else { SHORT_BYTES_MAX }
    }

    /// Counts an answer of `bytes` for this iteration. False if it must wait for a later one.
    pub(super) fn join_iteration(&mut self, bytes: usize, limits: &Limits) -> bool {
        let joins = bytes <= self.iteration_room(limits);
        if joins && bytes > SHORT_BYTES_MAX {
            self.iteration_bytes += bytes;
        }
        joins
    }

    /// Notes that the driver has taken all outputs.
    pub(in crate::replica) const fn end_iteration(&mut self) {
        self.iteration_bytes = 0;
    }

    pub(super) fn held_timeout(&self, limits: &Limits) -> Option<Instant> {
        let first = self.held.front()?;
        Some(if self.awaits_iteration(limits) { Instant::ZERO } else { first.refuse_at })
    }

    pub(super) fn awaits_iteration(&self, limits: &Limits) -> bool {
        self.held.front().is_some_and(|first| self.has_room(first.bytes, limits))
    }
}

/// An iteration begins as many bytes of long answers as it proposes, so neither starves the other.
const ITERATION_BYTES: usize = crate::replica::BATCH_BYTES;
/// Answers of about one datagram never wait for an iteration.
pub(super) const SHORT_BYTES_MAX: usize = 8 << 10;
