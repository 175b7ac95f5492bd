//! Groups of writes, which take effect wholly or not at all (rule 32).
//!
//! Each write of a group has a slot of its own, so that a key's version still names the slot with
//! its value. The writes are staged until the last one, whose slot executes them all. Any other slot
//! in between discards them.
//!
//! Invariant: the staged writes are those of the slots after [`State::settled`], and have changed
//! neither keys nor sessions. A snapshot is that of the settled slot, so it never waits for a group.

use super::{Applied, Command, Execution, State};
use crate::types::{Slot, ValueMeta};

impl State {
    /// Returns the last slot whose effect is known. It is below the applied slot while a group is
    /// incomplete, and the keys are those of this slot.
    pub const fn settled(&self) -> Slot {
        Slot(self.applied.0 - self.staged.len() as u64)
    }

    /// Returns the digest as it was at the settled slot.
    pub(super) const fn settled_digest(&self) -> u64 {
        if self.staged.is_empty() { self.digest } else { self.digest_before_staged }
    }

    /// Returns the next staged write that the last applied slot has executed or discarded.
    pub(crate) fn poll_settled(&mut self) -> Option<(ValueMeta, Execution)> {
        self.newly_settled.pop_front()
    }

    /// Stages `command` if more of its group is to come, or rejects it if a part is missing. Returns
    /// `None` if the command is to be executed, together with the staged writes.
    pub(super) fn stage(&mut self, command: &Command, value: &ValueMeta) -> Option<Applied> {
        let name = |command: &Command| {
            (command.session, command.sequence, command.constraints.part.map(|part| part.count))
        };
        let index = command.constraints.part.map_or(0, |part| part.index as usize);
        let is_next = index == self.staged.len()
            && self.staged.last().is_none_or(|(last, _)| name(last) == name(command));
        if !is_next {
            self.discard_staged();
        }
        match command.constraints.part {
            Some(_) if index > 0 && !is_next => Some(Applied::OutOfOrder),
            Some(part) if !part.is_last() => {
                self.digest_before_staged = self.settled_digest();
                self.staged.push((command.clone(), value.clone()));
                Some(Applied::Staged)
            }
            Some(_) | None => None,
        }
    }

    /// Executes the staged writes, and then `command`, which completes their group.
    pub(super) fn execute_group(&mut self, command: &Command, value: &ValueMeta) -> Execution {
        let is_change =
            |execution: &Execution| matches!(execution.applied, Applied::Written { .. });
        let mut count = 0;
        for (command, value) in std::mem::take(&mut self.staged) {
            let execution = self.execute(&command.operation, &value);
            count += u64::from(is_change(&execution));
            self.newly_settled.push_back((value, execution));
        }
        let last = self.execute(&command.operation, value);
        Execution {
            applied: Applied::Counted { count: count + u64::from(is_change(&last)) },
            ..last
        }
    }

    pub(super) fn discard_staged(&mut self) {
        for (_, value) in self.staged.drain(..) {
            let execution = Execution::of(value.slot(), Applied::OutOfOrder);
            self.newly_settled.push_back((value, execution));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::state::tests::{Log, OPEN, put};
    use super::*;
    use crate::kv::{Constraints, Operation, Part};
    use crate::types::{Bytes, Reader, Writer};

    fn part(log: &mut Log, sequence: u64, index: u32, operation: Operation) -> Applied {
        let constraints = Constraints { after: None, part: Some(Part { index, count: 3 }) };
        log.apply_with(1, sequence, operation, constraints)
    }

    fn versions(log: &Log) -> Vec<u64> {
        log.state.after(None).map(|(_, entry)| entry.version.0).collect()
    }

    /// The newly settled slots, and whether each holds a current value.
    fn settled(log: &mut Log) -> Vec<(u64, bool)> {
        let all = std::iter::from_fn(|| log.state.poll_settled());
        all.map(|(value, execution)| (value.slot().0, execution.is_current)).collect()
    }

    #[test]
    fn a_group_takes_effect_at_its_last_slot_and_only_once() {
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        for is_first in [true, false] {
            let before = (log.state.applied(), versions(&log));
            assert_eq!(part(&mut log, 1, 0, put("a")), Applied::Staged);
            let absent = Operation::Delete { key: Bytes::from_static(b"absent") };
            assert_eq!(part(&mut log, 1, 1, absent), Applied::Staged);
            assert_eq!((log.state.settled(), versions(&log)), before);
            assert_eq!(part(&mut log, 1, 2, put("b")), Applied::Counted { count: 2 });
            assert_eq!(settled(&mut log), [(before.0.0 + 1, is_first), (before.0.0 + 2, false)]);
            assert_eq!((log.state.settled(), versions(&log)), (log.state.applied(), vec![2, 4]));
        }
    }

    #[test]
    fn a_snapshot_within_a_group_leads_to_the_same_state() {
        // The first group is abandoned, and the second is completed.
        let parts = [(1, 0, "a"), (1, 1, "b"), (2, 0, "c"), (2, 1, "d"), (2, 2, "e")];
        let after = |count: usize| {
            let mut log = Log::new();
            log.apply(0, 0, OPEN);
            for (sequence, index, key) in &parts[..count] {
                part(&mut log, *sequence, *index, put(key));
            }
            log
        };
        for (count, settled_count) in [(1, 0), (2, 0), (3, 2), (4, 2)] {
            let mut to = Writer::new();
            after(count).state.write_snapshot(&mut to);
            let mut log = after(settled_count);
            let mut from = Reader::new(to.finish().concat().into());
            log.state = State::read_snapshot(&mut from).unwrap();
            assert_eq!(log.state.applied(), Slot(1 + settled_count as u64));
            for (sequence, index, key) in &parts[settled_count..] {
                part(&mut log, *sequence, *index, put(key));
            }
            assert_eq!(log.state.digest(), after(parts.len()).state.digest(), "after {count}");
            assert_eq!(versions(&log), [4, 5, 6]);
        }
    }

    #[test]
    fn an_interrupted_group_has_no_effect_and_can_be_repeated() {
        let mut log = Log::new();
        log.apply(0, 0, OPEN);
        part(&mut log, 1, 0, put("a"));
        log.apply(1, 2, put("other"));
        assert_eq!(settled(&mut log), [(2, false)]);
        assert_eq!(part(&mut log, 1, 1, put("b")), Applied::OutOfOrder);
        assert_eq!(part(&mut log, 1, 2, put("c")), Applied::OutOfOrder);
        // Neither a part of another group nor a later part of the same one continues it.
        for (sequence, index) in [(3, 1), (1, 2)] {
            part(&mut log, 1, 0, put("a"));
            assert_eq!(part(&mut log, sequence, index, put("b")), Applied::OutOfOrder);
        }
        assert_eq!(versions(&log), [3]);
        for (index, key) in [(0, "a"), (0, "a"), (1, "b"), (2, "c")] {
            part(&mut log, 1, index, put(key));
        }
        assert_eq!(versions(&log), [11, 12, 13, 3]);
    }
}
