//! Simulates the read-modify-write commands of load balancers, such as increments.
//!
//! The real balancer's state machine decides each step. It computes the new value from the old one,
//! or removes the key. The client gets the old value, which the history records as a read just
//! before the write. So the history is valid only if no other write came in between, which shows
//! that each answered change counts once.

use super::{OpenOperation, SessionPlace, index};
use crate::world::World;
use distkv_core::client::ClientOutcome;
use distkv_core::history::{Outcome, RecordedOperation, Request};
use distkv_core::kv::{self, ChangeStep, KeyChange, Op, value_digest};
use distkv_core::types::{Bytes, ReadMode, Slot};
use std::convert::Infallible;

/// A change under way.
pub(crate) struct OpenChange {
    /// Decides the new value, together with the old one.
    number: u64,
    state: KeyChange,
    /// The value that it writes; `None` if it removes the key.
    value: Option<Bytes>,
    /// The read as which the answer is recorded.
    answer: RecordedOperation,
}

impl World {
    /// Begins a change of a key, with a number that no other write has.
    pub(super) fn begin_change(&mut self, from: SessionPlace, key: u64, number: u64) {
        let answer = self.operation(from, key, Request::Get, ReadMode::Linearizable);
        let last = self.clients[from.0].changes.entry(key).or_default();
        let state = last.begin(&self.keys[index(key)], self.now);
        let seen = state.old().map_or(0, |(version, _)| *version);
        self.step_change(from, OpenChange { number, state, value: None, answer }, seen);
    }

    /// Gives a session's change, if it has one, the answer to its last request.
    pub(super) fn continue_change(
        &mut self,
        from: SessionPlace,
        served_at: Slot,
        outcome: &ClientOutcome,
    ) {
        let Some(mut change) = self.session(from).change.take() else { return };
        change.state = match outcome {
            ClientOutcome::Done(kv::Outcome::Value { version, value }) => {
                KeyChange::Read(Some((*version, value.clone())))
            }
            ClientOutcome::Done(kv::Outcome::NotFound) => KeyChange::Read(None),
            ClientOutcome::Done(kv::Outcome::Mismatch { .. }) => KeyChange::Begun,
            ClientOutcome::Done(kv::Outcome::Written { version }) => {
                if let Some(value) = &change.value {
                    let key = change.answer.key;
                    let last = self.clients[from.0].changes.entry(key).or_default();
                    let until = change.answer.invoked + self.scenario.cluster.timing.election();
                    last.remember(&self.keys[index(key)], *version, value, until);
                }
                return self.answer_change(change, version - 1);
            }
            ClientOutcome::Done(_) | ClientOutcome::Unknown | ClientOutcome::Failed(_) => return,
        };
        self.step_change(from, change, served_at.0);
    }

    /// Takes the next step of a change that has seen the state of the slot `seen`.
    fn step_change(&mut self, from: SessionPlace, mut change: OpenChange, seen: u64) {
        let old = change.state.old().map(|(_, value)| value_digest(value));
        let number = change.number ^ old.unwrap_or(0);
        // Some changes remove the key, like GETDEL.
        let step = if change.number.is_multiple_of(8) {
            change.state.next_removal()
        } else {
            // Some leave an old value as it is, like SETNX.
            let is_new = old.is_none() || !number.is_multiple_of(4);
            let new = is_new.then(|| self.value_of(number));
            let Ok(step) = change.state.next(|_| Ok::<_, Infallible>(new));
            step
        };
        let request = match &step {
            ChangeStep::Read => Request::Get,
            ChangeStep::Write { expected, value } => {
                change.value = Some(value.clone());
                Request::CompareAndSet { expected: *expected, digest: number }
            }
            ChangeStep::Delete { .. } => Request::Delete,
            ChangeStep::End => return self.answer_change(change, seen),
        };
        let (key, mode) = (change.answer.key, ReadMode::Linearizable);
        // The answer is the state that this request meets.
        change.answer.invoked = self.now;
        self.session(from).change = Some(change);
        let ChangeStep::Delete { expected } = step else {
            return self.issue_on_key(from, key, request, mode);
        };
        let op = Op::CompareAndDelete { key: self.keys[index(key)].clone(), expected };
        let operation = self.operation(from, key, request, mode);
        self.submit(from, "compare-and-delete", op, mode, OpenOperation::Key(operation));
    }

    /// Records the old value as read in the state of `slot`.
    fn answer_change(&mut self, change: OpenChange, slot: u64) {
        let outcome = match change.state.old() {
            Some((version, value)) => {
                Outcome::Found { version: *version, digest: value_digest(value) }
            }
            None => Outcome::Absent,
        };
        self.keep(RecordedOperation { returned: self.now, slot, outcome, ..change.answer });
    }
}
