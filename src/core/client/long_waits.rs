//! Decides whether to keep waiting for a request that reached its node but is not answered yet.
//!
//! On a slow link, sending such a request again would double the work that it waits for. A node
//! answers every request unless it loses its leadership or a queue overflows. So the client asks
//! the node for its status from time to time, and keeps waiting while the node leads at the same
//! ballot.

use super::ClientMachine;
use super::backlog::SMALL_BYTES_MAX;
use super::operation::{OperationState, PendingOperation, Token};
use crate::kv::{NodeStatus, Op, Role};
use crate::time::{Duration, Instant};
use crate::types::{Ballot, Slot};

/// What the statuses of a node have shown.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Watch {
    /// The machine's open question, and the earliest time for the next one.
    pub question: Option<Token>,
    ask_at: Instant,
    told_at: Option<Instant>,
    leads_at: Option<Ballot>,
    /// The last slot that it knew to be chosen, and the last time at which that had grown.
    chosen: Slot,
    advanced_at: Instant,
    /// The last time at which the node was found to have dropped the writes that it had.
    deposed_at: Instant,
}

impl Watch {
    /// True if the node led at its last status.
    pub const fn is_leading(&self) -> bool {
        self.leads_at.is_some()
    }

    pub fn note(&mut self, now: Instant, status: &NodeStatus) {
        let leads_at = (status.role == Role::Leader).then_some(status.ballot);
        if leads_at.is_none() || self.leads_at.is_some_and(|before| Some(before) != leads_at) {
            self.deposed_at = now;
        }
        if self.told_at.is_some() && status.chosen > self.chosen {
            self.advanced_at = now;
        }
        (self.told_at, self.leads_at, self.chosen) = (Some(now), leads_at, status.chosen);
    }
}

/// What has become of a request that is unanswered for an election timeout or more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Prospect {
    Unknown,
    /// The node has it, and has a reason to take long.
    InProgress,
    /// The node will not answer it.
    Dropped,
}

impl ClientMachine {
    /// Judges the attempt of `token`, and asks its node for news if that is due.
    pub(super) fn watch(&mut self, now: Instant, token: Token) -> Prospect {
        let operation = &self.operations[&token];
        let OperationState::Sent { member, message, at } = operation.state else {
            return Prospect::Unknown;
        };
        let (config, address) = (&self.config, self.members[member].address);
        let is_logged = operation.is_write() || operation.is_open();
        if now < at + self.timeouts.client_silence
            || !(is_logged || operation.is_read())
            || operation.fixed_member.is_some()
            || self.transport.has_arrived(address, message) != Some(true)
        {
            return Prospect::Unknown;
        }
        let watch = self.health[member].watch;
        if is_logged && watch.deposed_at > at {
            return Prospect::Dropped;
        }
        // A value may be long, and a write may wait behind others that the leader is choosing. Without
        // a queue on the path, the operation keeps half of its time for another attempt.
        let is_queued = is_logged && now < watch.advanced_at + config.attempt_timeout;
        let bytes = if operation.is_read() { self.read_bytes } else { operation.op.value_bytes() };
        let may_take_long =
            (is_queued || bytes > SMALL_BYTES_MAX) && now < at + config.operation_timeout / 2;
        let has_reason = may_take_long || self.transport.lag(now, address) >= SLOW_LAG;
        // A node refuses the reads that it drops, so for them any answer is news enough.
        let is_read = operation.is_read();
        let told_at = if is_read { Some(self.health[member].heard) } else { watch.told_at };
        let is_alive = told_at.is_some_and(|told| told > at && now < told + config.attempt_timeout);
        let is_answering =
            is_read && self.transport.is_receiving(now, address, config.attempt_timeout / 2);
        // The questions also measure the queue. Without a sign of one, a failover gets its time first.
        let is_wanted = (has_reason || now >= at + config.attempt_timeout / 2) && !is_answering;
        if is_wanted && watch.question.is_none() && now >= watch.ask_at {
            let (ask_at, deadline) =
                (now + config.attempt_timeout / 4, now + config.attempt_timeout);
            let question =
                self.insert(PendingOperation::new(0, Op::Status, Some(member), deadline));
            self.health[member].watch = Watch { question: Some(question), ask_at, ..watch };
            self.start_attempt(now, question);
        }
        if has_reason && is_alive { Prospect::InProgress } else { Prospect::Unknown }
    }
}

/// A queue of this length shows that the node's link is full.
const SLOW_LAG: Duration = Duration::from_millis(20);
