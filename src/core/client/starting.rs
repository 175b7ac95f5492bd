//! Takes a submitted operation to its first attempt.
//!
//! An operation on a large value may first wait in a backlog, until the nodes have room for it. A
//! write may then wait for its session to be opened, and for a free sequence number.

use super::operation::{OperationState, PendingOperation, Token};
use super::{ClientMachine, SubmitError};
use crate::kv::{Op, Outcome};
use crate::time::Instant;
use crate::types::ReadFrom;

impl ClientMachine {
    pub(super) fn admit(
        &mut self,
        now: Instant,
        mut operation: PendingOperation,
    ) -> Result<Token, SubmitError> {
        let (index, sessions) = (operation.session, self.sessions.len());
        let Some(session) = self.sessions.get_mut(index) else {
            return Err(SubmitError::NoSession { index, sessions });
        };
        if session.outstanding >= self.config.cluster.limits.session_window {
            return Err(SubmitError::WindowFull { index, outstanding: session.outstanding });
        }
        session.outstanding += 1;
        self.stats.submitted += 1;
        operation.seen = session.seen;
        operation.read_from = self.read_from;
        operation.is_direct =
            self.read_from == ReadFrom::Shards && matches!(operation.op, Op::Get { .. });
        operation.is_spread = self.is_for_entry_node(&operation.op);
        let token = self.insert(operation);
        if !self.hold(now, token) {
            self.start(now, token);
        }
        Ok(token)
    }

    /// Leaves the next attempt to a backlog. False if the operation need not wait there.
    pub(super) fn hold(&mut self, now: Instant, token: Token) -> bool {
        let Some(operation) = self.operations.get_mut(&token) else { return false };
        let Some(deadline) = operation.deadline() else { return false };
        let is_held = if operation.is_read() {
            self.large_reads.hold((deadline, token), self.read_bytes)
        } else {
            // A value that is too long is refused anyway.
            let bytes = operation.op.value_bytes();
            bytes <= self.config.cluster.limits.value_bytes
                && self.large_writes.hold((deadline, token), bytes)
        };
        if is_held {
            operation.state = OperationState::Held;
            self.set_timer(token, deadline);
            self.start_held(now);
        }
        is_held
    }

    /// Gives the room of an operation to the held ones.
    pub(super) fn free_room(&mut self, now: Instant, token: Token, deadline: Option<Instant>) {
        let Some(deadline) = deadline else { return };
        if self.large_writes.end((deadline, token)) || self.large_reads.end((deadline, token)) {
            self.start_held(now);
        }
    }

    /// Starts the held operations that the nodes have room for.
    fn start_held(&mut self, now: Instant) {
        let timeout = self.config.operation_timeout;
        while let Some(token) = self
            .large_writes
            .start_next(now, timeout, |token| self.operations[&token].op.value_bytes())
        {
            self.start(now, token);
        }
        while let Some(token) = self.large_reads.start_next(now, timeout, |_| self.read_bytes) {
            self.start(now, token);
        }
    }

    /// Learns from an answer how much the next reads will return.
    pub(super) fn note_read_bytes(&mut self, outcome: &Outcome) {
        let bytes = if let Outcome::Value { value, .. } = outcome {
            value.len()
        } else if let Outcome::Rows(rows) = outcome {
            rows.iter().map(|row| row.key.len() + row.value.len()).sum()
        } else {
            0
        };
        self.read_bytes = (3 * self.read_bytes + bytes) / 4;
    }

    /// Sends an operation, or queues a write in its session.
    pub(super) fn start(&mut self, now: Instant, token: Token) {
        let operation = &mut self.operations[&token];
        if !operation.is_write() {
            return self.start_attempt(now, token);
        }
        operation.state = OperationState::Queued;
        let (index, deadline) = (operation.session, operation.deadline().unwrap_or(now));
        self.sessions[index].waiting.push_back(token);
        self.set_timer(token, deadline);
        self.start_waiting(now, index);
    }

    pub(super) fn insert(&mut self, operation: PendingOperation) -> Token {
        let token = Token(self.next_token);
        self.next_token += 1;
        self.operations.insert(token, operation);
        token
    }

    /// Sends the waiting operations of a session, as far as its window allows. Opens the session
    /// first.
    pub(super) fn start_waiting(&mut self, now: Instant, index: usize) {
        let window = self.config.cluster.limits.session_window as u64;
        loop {
            let session = &mut self.sessions[index];
            if session.waiting.is_empty() {
                return;
            }
            let Some(id) = session.id else {
                if session.opening.is_none() {
                    let operation =
                        PendingOperation::new(index, Op::OpenSession, None, Instant::ZERO);
                    let token = self.insert(operation);
                    self.sessions[index].opening = Some(token);
                    self.start_attempt(now, token);
                }
                return;
            };
            let Some(sequence) = session.take_sequence(window) else { return };
            let Some(token) = session.waiting.pop_front() else { return };
            if let Some(operation) = self.operations.get_mut(&token) {
                operation.request = Some((id, sequence));
            }
            self.by_request.insert((id, sequence), token);
            self.start_attempt(now, token);
        }
    }
}
