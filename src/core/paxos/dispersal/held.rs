//! The shards that a member keeps in memory until the leader proposes their value (rule 28).
//!
//! They stay until the value is chosen, because the leader may recall them. Invariant: they are
//! within `dispersal_bounds`, or of a single value.

use super::take_request;
use crate::mutant::LaterMutant;
use crate::paxos::message::{DispersalId, DispersalMessage};
use crate::paxos::{Paxos, ShardedValue};
use crate::time::Instant;
use crate::types::{Ballot, NodeSet, Shard, ShardSet, Slot, ValueId, ValueMeta};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Held {
    places: BTreeMap<DispersalId, Place>,
    bytes: usize,
}

/// The shards of a dispersal and its proposal, which arrive in any order.
#[derive(Debug)]
struct Place {
    /// The ballot of the leader for which the value was dispersed.
    ballot: Ballot,
    until: Instant,
    value: Option<ShardedValue>,
    /// True once the first message has come. Later ones may overtake it, and lack the home shard.
    has_home: bool,
    proposed: Option<ValueMeta>,
}

impl Place {
    fn bytes(&self) -> usize {
        self.value.as_ref().map_or(0, |value| bytes_of(&value.shards))
    }
}

impl Held {
    pub(super) fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    /// The place of `id`, if it has room for `bytes` more.
    fn place(
        &mut self,
        (id, ballot): (DispersalId, Ballot),
        bytes: usize,
        until: Instant,
        (most_count, most_bytes): (usize, usize),
    ) -> Option<&mut Place> {
        let own = self.places.get(&id).map(Place::bytes);
        let fits = self.bytes + bytes <= most_bytes || self.bytes == own.unwrap_or(0);
        let has_place = own.is_some() || self.places.len() < most_count;
        if !has_place || bytes > 0 && !fits {
            return None;
        }
        let place = Place { ballot, until, value: None, has_home: false, proposed: None };
        let place = self.places.entry(id).or_insert(place);
        place.until = until;
        Some(place)
    }

    pub(super) fn forget(&mut self, request: (u64, u64)) {
        let forgotten = take_request(&mut self.places, request);
        self.bytes -= forgotten.map(|place| place.bytes()).sum::<usize>();
    }

    /// Drops the shards that have waited too long, or whose value `is_chosen` and accepted here. A
    /// node that is behind applies such values much later.
    pub(super) fn expire(
        &mut self,
        now: Instant,
        promised: Ballot,
        is_chosen: impl Fn(ValueId) -> bool,
    ) {
        let is_over = |_: &DispersalId, place: &mut Place| {
            place.until <= now
                || place.ballot < promised
                || place.proposed.as_ref().is_some_and(|meta| is_chosen(meta.id))
        };
        let expired = self.places.extract_if(.., is_over);
        self.bytes -= expired.map(|(_, place)| place.bytes()).sum::<usize>();
    }

    pub(super) fn check_invariants(&self, (most_count, most_bytes): (usize, usize)) {
        assert_eq!(self.places.values().map(Place::bytes).sum::<usize>(), self.bytes, "held bytes");
        let is_single = self.places.values().filter(|place| place.bytes() > 0).count() == 1;
        assert!(self.bytes <= most_bytes || is_single, "held shards over their bound");
        assert!(self.places.len() <= most_count, "too many dispersals are held");
    }
}

impl Paxos {
    /// As [`Self::hold`], and tells the leader.
    pub(super) fn hold_and_report(
        &mut self,
        now: Instant,
        id: DispersalId,
        value: ShardedValue,
        is_first: bool,
    ) {
        let ballot = value.meta.id.origin;
        if let Some(held) = self.hold(now, id, value, is_first) {
            self.tell(ballot.owner().0, id, DispersalMessage::Holding { ballot, held });
        }
    }

    /// Keeps the shards of `value`, and accepts them if it is proposed already. Returns all that this
    /// node now holds of it; `None` without room or the home shard, or if its leader is deposed.
    pub(super) fn hold(
        &mut self,
        now: Instant,
        id: DispersalId,
        value: ShardedValue,
        is_first: bool,
    ) -> Option<ShardSet> {
        let (ShardedValue { meta, mut shards }, until) = (value, now + self.patience() * 2);
        let most = self.dispersal_bounds(self.has_far_member());
        let (ballot, held) = (meta.id.origin, &mut self.dispersals.held);
        if ballot < self.acceptor.promised {
            return None;
        }
        let place = held.place((id, ballot), bytes_of(&shards), until, most)?;
        let kept = place.value.get_or_insert(ShardedValue { meta, shards: Vec::new() });
        shards.retain(|new| kept.shards.iter().all(|old| old.index != new.index));
        let added = bytes_of(&shards);
        kept.shards.append(&mut shards);
        let indexes = kept.shards.iter().map(|shard| shard.index).collect();
        place.has_home |= is_first;
        let (proposed, has_home) = (place.proposed.clone(), place.has_home);
        held.bytes += added;
        if let Some(meta) = proposed.filter(|_| self.follows(ballot)) {
            self.accept_held(now, id, meta);
        }
        has_home.then_some(indexes)
    }

    /// The shards that this node holds of `id`, if its home shard is among them.
    pub(in crate::paxos) fn held_value(&self, id: DispersalId) -> Option<&ShardedValue> {
        self.dispersals.held.places.get(&id).filter(|place| place.has_home)?.value.as_ref()
    }

    /// Accepts the shards that this node holds of `meta`, or those that are yet to come.
    pub(super) fn handle_accept_held(
        &mut self,
        now: Instant,
        from: u8,
        id: DispersalId,
        meta: ValueMeta,
        is_counted: bool,
    ) {
        let (value, until) = (meta.id, now + self.patience() * 2);
        if !self.follow(now, from, value.origin) {
            return;
        }
        if value.slot <= self.acceptor.applied {
            // Only the answer that the slot is applied remains to be given (rule 10).
            let stale = vec![ShardedValue { meta, shards: Vec::new() }];
            return self.handle_accept(now, from, value.origin, Slot::ZERO, stale);
        }
        self.dispersals.entered.note_proposed(id);
        let most = self.dispersal_bounds(self.has_far_member());
        let held = &mut self.dispersals.held;
        if let Some(place) = held.place((id, value.origin), 0, until, most) {
            place.proposed = Some(meta.clone());
        }
        if !self.accept_held(now, id, meta) && is_counted {
            self.tell(from, id, DispersalMessage::Lacking { value });
        }
    }

    /// False if this node has no shards that were dispersed as `id` and made of the value `meta`.
    fn accept_held(&mut self, now: Instant, id: DispersalId, meta: ValueMeta) -> bool {
        let ballot = meta.id.origin;
        let unordered = ValueMeta { id: ValueId { slot: Slot::ZERO, ..meta.id }, ..meta.clone() };
        let own = self.held_value(id).filter(|held| held.meta == unordered);
        let first = self.dispersals.held.places.values().find_map(|place| place.value.as_ref());
        let other =
            first.filter(|held| held.meta != unordered && LaterMutant::AcceptsOtherShards.breaks());
        let Some(held) = other.or(own) else { return false };
        let value = ShardedValue { meta, shards: held.shards.clone() };
        self.handle_accept(now, ballot.owner().0, ballot, Slot::ZERO, vec![value]);
        true
    }

    /// The first proposed slot whose shards are still to come from one of `senders`.
    pub(in crate::paxos) fn first_awaited(&self, senders: NodeSet) -> Option<Slot> {
        let places = self.dispersals.held.places.iter();
        let awaited = places.filter(|(id, place)| !place.has_home && senders.contains(id.entry));
        awaited.filter_map(|(_, place)| Some(place.proposed.as_ref()?.slot())).min()
    }
}

fn bytes_of(shards: &[Shard]) -> usize {
    shards.iter().map(|shard| shard.bytes.len()).sum()
}
