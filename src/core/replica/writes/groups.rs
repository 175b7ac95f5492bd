//! Proposes the writes of a group in consecutive slots (rule 32).
//!
//! A group may be larger than the leader's window. Other writes then wait until its last part is
//! proposed.

use super::{Caller, Proposed, Replica};
use crate::kv::{Command, Constraints, Operation, Part, Refusal, Write};
use crate::time::Instant;
use crate::types::Bytes;
use std::collections::VecDeque;

/// A group of which some parts are not proposed yet.
#[derive(Debug)]
pub(super) struct OpenGroup {
    pub(super) caller: Caller,
    answered_below: u64,
    next: Part,
    writes: VecDeque<Write>,
}

impl OpenGroup {
    pub(super) fn new(caller: Caller, answered_below: u64, writes: Vec<Write>) -> Self {
        let count = u32::try_from(writes.len()).expect("larger groups are refused");
        Self { caller, answered_below, next: Part { index: 0, count }, writes: writes.into() }
    }
}

impl Replica {
    /// Proposes the next parts of the open group. Returns true if no group is open any more.
    pub(super) fn continue_group(&mut self, now: Instant, lack_of_room: Option<Refusal>) -> bool {
        while let Some(group) = &mut self.writes.group {
            let (caller, part) = (group.caller, group.next);
            let Some(Write { key, value }) = group.writes.front().cloned() else { break };
            if let Some(refusal) = lack_of_room.filter(|_| value.is_some()) {
                self.writes.known.remove(&caller.name());
                self.refuse(now, caller, refusal);
                break;
            }
            let operation =
                if value.is_some() { Operation::Put { key } } else { Operation::Delete { key } };
            let payload = value.unwrap_or_default();
            if !self.paxos.can_propose(payload.len()) {
                return false;
            }
            let command = Command {
                session: caller.session,
                sequence: caller.sequence,
                answered_below: group.answered_below,
                operation,
                constraints: Constraints { after: caller.after, part: Some(part) },
            };
            let Some(id) = self.paxos.propose(now, command.encode(), &payload) else {
                return false;
            };
            group.writes.pop_front();
            group.next.index += 1;
            let (value_bytes, payload) = (payload.len(), Some(payload));
            let proposed = Proposed { id, caller, payload, is_last: part.is_last() };
            self.note_proposed(now, value_bytes, proposed);
        }
        self.writes.group = None;
        true
    }

    /// Proposes a no-op after a group that will not be completed, such as one of an earlier leader.
    /// Until the next write, no index snapshot could otherwise cover its slots.
    pub(super) fn close_abandoned_group(&mut self, now: Instant) {
        let (writes, applied) = (&self.writes, self.state.applied());
        if self.state.settled() < applied
            && writes.group.is_none()
            && writes.last_proposed <= applied
            && self.paxos.can_propose(0)
            && let Some(id) = self.paxos.propose(now, Bytes::new(), &Bytes::new())
        {
            self.writes.last_proposed = id.slot;
        }
    }
}
