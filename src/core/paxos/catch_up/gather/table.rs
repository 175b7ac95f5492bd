//! The gathers under way, and the capacity for more.
//!
//! A gather takes a round trip, as a proposal does, so it has bounds of the same kind: a count for
//! small values, and bytes for large ones. A small count alone would limit reads and catching up to
//! a fraction of the rate at which values are chosen. The bytes of reads follow a long path.

use super::Gather;
use crate::config::{InFlightLimit, Limits};
use crate::types::Slot;
use std::collections::BTreeMap;

#[derive(Debug)]
pub(in crate::paxos) struct Gathers {
    all: BTreeMap<Slot, Gather>,
    /// Those for reads and repairs, and the repairs among them.
    for_applied: GatherLoad,
    repairs: GatherLoad,
    pub(in crate::paxos) read_limit: InFlightLimit,
}

/// Some gathers, with the sum of their payloads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::paxos) struct GatherLoad {
    count: usize,
    bytes: usize,
}

impl GatherLoad {
    pub(in crate::paxos) const fn add(&mut self, payload_bytes: usize) {
        self.count += 1;
        self.bytes += payload_bytes;
    }

    /// True if this reaches a node's byte limits both for reads and for catching up.
    pub(in crate::paxos) const fn is_at_both_limits(self, limits: &Limits) -> bool {
        self.count / 2 >= VALUES_MIN && self.bytes / 2 >= limits.in_flight_bytes
    }

    /// True if this is less than `count` gathers and `bytes`, both divided by `parts`.
    fn has_capacity(self, (count, bytes): (usize, usize), parts: usize) -> bool {
        self.count < (count / parts).max(1)
            && (self.count * parts < VALUES_MIN || self.bytes < bytes / parts)
    }
}

impl Gathers {
    pub(in crate::paxos) fn new(read_limit: InFlightLimit) -> Self {
        let none = GatherLoad::default();
        Self { all: BTreeMap::new(), for_applied: none, repairs: none, read_limit }
    }

    pub(in crate::paxos) fn get(&self, slot: Slot) -> Option<&Gather> {
        self.all.get(&slot)
    }

    /// A gather must be removed and inserted to change what it is for.
    pub(in crate::paxos) fn get_mut(&mut self, slot: Slot) -> Option<&mut Gather> {
        self.all.get_mut(&slot)
    }

    pub(in crate::paxos) fn iter(&self) -> impl Iterator<Item = (Slot, &Gather)> {
        self.all.iter().map(|(slot, gather)| (*slot, gather))
    }

    pub(in crate::paxos) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(in crate::paxos) fn insert(&mut self, slot: Slot, gather: Gather) {
        self.loads_of(&gather).for_each(|load| load.add(gather.payload_bytes));
        assert!(self.all.insert(slot, gather).is_none(), "{slot} is gathered twice");
    }

    pub(super) fn remove(&mut self, slot: Slot) -> Option<Gather> {
        let gather = self.all.remove(&slot)?;
        for load in self.loads_of(&gather) {
            load.count -= 1;
            load.bytes -= gather.payload_bytes;
        }
        Some(gather)
    }

    fn loads_of(&mut self, gather: &Gather) -> impl Iterator<Item = &mut GatherLoad> + use<'_> {
        let for_applied = gather.is_for_applied().then_some(&mut self.for_applied);
        for_applied.into_iter().chain(gather.repair.is_some().then_some(&mut self.repairs))
    }

    /// Ends the gathers of missed slots up to `applied`, which have come in another way.
    pub(in crate::paxos) fn end_missed(&mut self, applied: Slot) {
        self.all.retain(|slot, gather| gather.is_for_applied() || *slot > applied);
    }

    /// True if `slot` may be gathered for a read or a repair. Repairs have only a part of the capacity,
    /// because reads come first.
    pub(super) fn has_capacity(&self, slot: Slot, is_repair: bool, limits: &Limits) -> bool {
        // A long value beyond repair must not take the bytes of reads for ever.
        let reads =
            GatherLoad { bytes: self.for_applied.bytes - self.repairs.bytes, ..self.for_applied };
        let has_capacity = if is_repair {
            self.repairs.has_capacity((limits.gathers, limits.in_flight_bytes), REPAIR_PARTS)
        } else {
            reads.has_capacity((limits.gathers, self.read_limit.bytes()), 1)
        };
        self.get(slot).is_some_and(Gather::is_for_applied)
            || self.for_applied.count < limits.gathers && has_capacity
    }

    pub(super) const fn repair_count(&self) -> usize {
        self.repairs.count
    }

    /// The repairs whose requests were repeated.
    pub(in crate::paxos) fn stuck_repairs(&self) -> usize {
        self.all.values().filter(|gather| gather.repair.is_some() && gather.tries > 0).count()
    }

    pub(in crate::paxos) fn missed_count(&self) -> usize {
        self.all.len() - self.for_applied.count
    }

    pub(in crate::paxos) fn check_invariants(&self, limits: &Limits) {
        let load = |is_counted: fn(&&Gather) -> bool| {
            let sizes = self.all.values().filter(is_counted).map(|gather| gather.payload_bytes);
            GatherLoad { count: sizes.clone().count(), bytes: sizes.sum() }
        };
        assert_eq!(self.for_applied, load(|gather| gather.is_for_applied()), "load of gathers");
        assert_eq!(self.repairs, load(|gather| gather.repair.is_some()), "load of repairs");
        assert!(self.for_applied.count <= limits.gathers, "too many gathers for reads and repairs");
        assert!(self.missed_count() <= limits.gathers, "too many gathers of missed slots");
    }
}

/// So many values of any size are gathered at once: they are read, sent and decoded side by side.
pub(in crate::paxos) const VALUES_MIN: usize = 3;
/// Repairs have the least capacity of reads divided by this.
const REPAIR_PARTS: usize = 4;
