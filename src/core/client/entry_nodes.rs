//! Spreads large puts over all nodes, which then hand out the shards (rule 28).
//!
//! A put has one attempt at such an entry node. If that fails, it goes to the leader, unless the node
//! is only busy or behind. The entry node answers every put while it lives, so the client waits as long
//! as it hears that node.

use super::ClientMachine;
use super::operation::{OperationState, PendingOperation, Token};
use crate::kv::Op;
use crate::time::Instant;
use crate::types::WriteTo;

#[derive(Debug)]
pub(super) struct EntryNodes {
    /// The length from which values go to any node.
    least_bytes: usize,
    /// The end of the pause after a node could not take a put. Each such put is sent twice.
    resume_at: Instant,
    /// The member that got the last put.
    pub(super) last: Option<usize>,
}

impl EntryNodes {
    pub(super) const NONE: Self =
        Self { least_bytes: usize::MAX, resume_at: Instant::ZERO, last: None };

    pub(super) fn takes(&self, op: &Op) -> bool {
        !op.has_several_keys() && op.value_bytes() >= self.least_bytes
    }
}

impl ClientMachine {
    /// Sets the nodes that may take the puts that follow.
    pub fn set_write_to(&mut self, to: WriteTo) {
        self.spread_writes_from(match to {
            WriteTo::Leader => usize::MAX,
            WriteTo::Any => WriteTo::LEAST_BYTES,
        });
    }

    /// Lets any node take values of `least_bytes` and more.
    pub fn spread_writes_from(&mut self, least_bytes: usize) {
        self.entry_nodes.least_bytes = least_bytes.max(1);
    }

    pub(super) fn is_for_entry_node(&self, op: &Op) -> bool {
        self.entry_nodes.takes(op) && !self.config.cluster.leader_copy
    }

    pub(super) fn may_spread_writes(&self, now: Instant) -> bool {
        now >= self.entry_nodes.resume_at
    }

    /// Sends all puts to the leader for a while, because a node could not take one.
    pub(super) fn pause_spreading(&mut self, now: Instant) {
        self.entry_nodes.resume_at = now + self.timeouts.client_entry_pause;
    }

    /// Sends no puts or reads to `member` for a while, because it lags (rule 29).
    pub(super) fn pass_over(&mut self, now: Instant, member: usize) {
        self.health[member].behind_until = now + self.timeouts.client_entry_behind;
    }

    /// Looks at the `attempt` of `token`, which is not answered yet.
    pub(super) fn watch_entry_node(&mut self, now: Instant, token: Token, attempt: OperationState) {
        let OperationState::Sent { member, message, .. } = attempt else { return };
        let interval = self.timeouts.client_entry_check;
        let (health, address) = (&self.health[member], self.members[member].address);
        let is_silent = self.transport.silence(now, address) >= interval
            && !self.transport.is_in_line(address, message);
        if is_silent {
            self.suspect(now, member, now + self.config.attempt_timeout / 2);
            self.lose_attempt(now, token);
            return self.try_again(now, token);
        }
        if health.watch.is_leading() {
            self.operations[&token].is_spread = false;
        }
        // A node shows its silence only while it owes an acknowledgement.
        if health.watch.question.is_none() && now >= health.heard + interval {
            let deadline = now + self.config.attempt_timeout;
            let question =
                self.insert(PendingOperation::new(0, Op::Status, Some(member), deadline));
            self.health[member].watch.question = Some(question);
            self.start_attempt(now, question);
        }
        self.set_timer(token, now + interval);
    }
}
