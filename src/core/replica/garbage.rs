//! The applied slots whose values are not current, and how many of them the log keeps.
//!
//! The latest garbage stays, so that a node that is a little behind catches up slot by slot. It is
//! bounded in slots and in bytes: beyond the size of the live values, an index snapshot and a
//! repair cost that node less.

use crate::config::Limits;
use crate::kv::State;
use crate::types::Slot;
use std::collections::BTreeSet;

/// Slots that are garbage and not yet dropped, with the lengths of their payloads.
#[derive(Debug, Default)]
pub(super) struct Garbage(Vec<(Slot, u32)>);

impl Garbage {
    pub(super) fn add(&mut self, slot: Slot, payload_bytes: u32) {
        self.0.push((slot, payload_bytes));
    }

    /// Adds the `candidates`. No slot that is `current` is added or stays.
    pub(super) fn add_except(
        &mut self,
        candidates: impl Iterator<Item = (Slot, u32)>,
        current: &BTreeSet<Slot>,
    ) {
        let is_garbage = |(slot, _): &(Slot, u32)| !current.contains(slot);
        self.0.retain(is_garbage);
        self.0.extend(candidates.filter(is_garbage));
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The lowest floor that leaves no more garbage in the log than `limits` allow.
    pub(super) fn floor(&self, state: &State, limits: &Limits) -> Slot {
        let by_count = Slot(state.applied().0.saturating_sub(limits.kept_slots));
        let bytes_max = KEPT_BYTES_MIN.max(limits.garbage_bytes).max(state.live_bytes());
        let mut above: Vec<_> = self.0.iter().filter(|(slot, _)| *slot > by_count).collect();
        above.sort_unstable();
        let mut kept_bytes = 0;
        let too_much = above.into_iter().rev().find(|(_, bytes)| {
            kept_bytes += u64::from(*bytes);
            kept_bytes > bytes_max
        });
        too_much.map_or(by_count, |(slot, _)| *slot)
    }

    /// Takes out the slots up to `floor`.
    pub(super) fn take_up_to(&mut self, floor: Slot) -> Vec<Slot> {
        // Only the few slots that stay are copied, because faults of new pages would stall clients.
        let kept = self.0.extract_if(.., |(slot, _)| *slot > floor).collect();
        std::mem::replace(&mut self.0, kept).into_iter().map(|(slot, _)| slot).collect()
    }
}

/// Four times what the transport queues for a peer by default: a node that is merely slow needs no
/// snapshot.
const KEPT_BYTES_MIN: u64 = 256 << 20;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kv::{Command, Operation};
    use crate::replica::Output;
    use crate::replica::testing::{first_of_three, key_of, leader_alone, put_values, value_of};
    use crate::time::Duration;
    use crate::types::Bytes;

    const MIB: u32 = 1 << 20;

    /// The floor after 5000 slots that are all garbage of `payload_bytes`, beside 4999 live values
    /// of `live_bytes` each.
    fn floor(payload_bytes: u32, live_bytes: u32, limits: &Limits) -> u64 {
        let mut replica = first_of_three();
        put_values(&mut replica, 5000, live_bytes);
        // Values are superseded in any order.
        let garbage = (0..5000).map(|at| (Slot(at * 7 % 5000 + 1), payload_bytes));
        Garbage(garbage.collect()).floor(&replica.state, limits).0
    }

    #[test]
    fn small_values_are_kept_by_number_and_large_ones_by_size() {
        let limits = Limits::default();
        assert_eq!(floor(1024, 0, &limits), 5000 - 4096);
        assert_eq!(floor(64 << 10, 0, &limits), 5000 - 4096);
        assert_eq!(floor(MIB, 0, &limits), 5000 - 256);
        assert_eq!(floor(16 * MIB, 0, &limits), 5000 - 16);
        assert_eq!(floor(MIB, 0, &Limits { kept_slots: 10, ..limits }), 5000 - 10);
    }

    #[test]
    fn more_is_kept_beside_more_live_bytes_or_where_more_garbage_is_allowed() {
        let limits = Limits::default();
        assert_eq!(floor(MIB, MIB / 4, &limits), 5000 - 4999 / 4);
        assert_eq!(floor(MIB, 0, &Limits { garbage_bytes: 1 << 30, ..limits }), 5000 - 1024);
    }

    #[test]
    fn a_node_drops_large_values_long_before_their_slots_are_many() {
        let (mut now, mut replica) = leader_alone();
        let open = value_of(1, replica.paxos.epoch().code, 0).header;
        let session = replica.paxos.propose(now, open, &Bytes::new()).expect("it leads").slot.0;
        let (value, mut dropped) = (Bytes::from(vec![7; 16 * MIB as usize]), 0);
        for sequence in 2..52 {
            let operation = Operation::Put { key: key_of(0) };
            let put = Command { session, sequence, answered_below: sequence, operation };
            replica.paxos.propose(now, put.encode(), &value).expect("it leads");
            // A snapshot takes a few steps of its timer.
            for _ in 0..5 {
                now = now + Duration::from_millis(1);
                replica.handle_timeout(now);
                while let Some(output) = replica.poll_output(now) {
                    if let Output::Persist { ticket, .. } = output {
                        replica.handle_persisted(now, ticket);
                    } else if let Output::Reclaim { slots, .. } = output {
                        dropped += slots.len();
                    }
                }
            }
        }
        assert_eq!(replica.state.key_count(), 1);
        // The third snapshot is of slot 48. It keeps the current value and 16 before it.
        assert_eq!(dropped, 48 - 17);
    }
}
