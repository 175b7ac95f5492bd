//! The shards that a member keeps in memory until the leader proposes their value (rule 28).
//!
//! They are buffered, not held: nothing counts them. They stay until the value is chosen, because the
//! leader may recall them. Invariant: they are within their [`Bounds`], or of a single value.

use super::{Action, Bounds, Context, Spreading, take_request};
use crate::paxos::ShardedValue;
use crate::paxos::acceptor::Acceptor;
use crate::paxos::message::{DispersalId, DispersalMessage, RequestId};
use crate::time::Instant;
use crate::types::{Ballot, NodeSet, Shard, ShardSet, Slot, ValueMeta};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(in crate::paxos) struct Buffer {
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

impl Buffer {
    pub(super) fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    /// The buffered shards of `id`, if the home shard is among them.
    pub(in crate::paxos) fn value(&self, id: DispersalId) -> Option<&ShardedValue> {
        self.places.get(&id).filter(|place| place.has_home)?.value.as_ref()
    }

    /// The shards of any dispersal, for a mutant.
    pub(in crate::paxos) fn first_value(&self) -> Option<&ShardedValue> {
        self.places.values().find_map(|place| place.value.as_ref())
    }

    /// The first proposed slot whose shards are still to come from one of `senders`.
    pub(in crate::paxos) fn first_awaited(&self, senders: NodeSet) -> Option<Slot> {
        let places = self.places.iter();
        let awaited = places.filter(|(id, place)| !place.has_home && senders.contains(id.entry));
        awaited.filter_map(|(_, place)| Some(place.proposed.as_ref()?.slot())).min()
    }

    /// The place of `id`, if it has room for `bytes` more.
    fn place(
        &mut self,
        id: DispersalId,
        ballot: Ballot,
        bytes: usize,
        until: Instant,
        bounds: Bounds,
    ) -> Option<&mut Place> {
        let own = self.places.get(&id).map(Place::bytes);
        let is_alone = self.bytes == own.unwrap_or(0);
        let fits = bytes == 0 || is_alone || self.bytes + bytes <= bounds.bytes;
        let has_place = own.is_some() || self.places.len() < bounds.count;
        if !has_place || !fits {
            return None;
        }
        let place = Place { ballot, until, value: None, has_home: false, proposed: None };
        let place = self.places.entry(id).or_insert(place);
        place.until = until;
        Some(place)
    }

    pub(super) fn note_proposed(
        &mut self,
        id: DispersalId,
        meta: &ValueMeta,
        until: Instant,
        bounds: Bounds,
    ) {
        if let Some(place) = self.place(id, meta.id.origin, 0, until, bounds) {
            place.proposed = Some(meta.clone());
        }
    }

    pub(super) fn forget(&mut self, request: RequestId) {
        for place in take_request(&mut self.places, request) {
            self.bytes -= place.bytes();
        }
    }

    /// Drops the shards that have waited too long, whose leader is deposed, or whose value is chosen
    /// and accepted here. A node that is behind applies such values much later.
    pub(super) fn expire(&mut self, now: Instant, acceptor: &Acceptor) {
        let is_chosen = |meta: &ValueMeta| {
            let entry = acceptor.entries().get(meta.slot());
            entry.is_some_and(|entry| entry.is_chosen && entry.meta.id == meta.id)
        };
        let is_over = |_: &DispersalId, place: &mut Place| {
            place.until <= now
                || place.ballot < acceptor.promised
                || place.proposed.as_ref().is_some_and(is_chosen)
        };
        for (_, place) in self.places.extract_if(.., is_over) {
            self.bytes -= place.bytes();
        }
    }

    pub(super) fn check_invariants(&self, bounds: Bounds) {
        let bytes: usize = self.places.values().map(Place::bytes).sum();
        assert_eq!(bytes, self.bytes, "buffered bytes");
        let is_single = self.places.values().filter(|place| place.bytes() > 0).count() == 1;
        assert!(self.bytes <= bounds.bytes || is_single, "buffered shards over their bound");
        assert!(self.places.len() <= bounds.count, "too many dispersals are buffered");
    }
}

impl Spreading {
    /// Buffers the shards of `value`, and has them accepted if it is proposed already. Returns all that
    /// this node now has of it; `None` without room or the home shard, or if its leader is deposed.
    pub(super) fn keep_shards(
        &mut self,
        now: Instant,
        context: Context<'_>,
        id: DispersalId,
        value: ShardedValue,
        is_first: bool,
        actions: &mut Vec<Action>,
    ) -> Option<ShardSet> {
        let ShardedValue { meta, mut shards } = value;
        let ballot = meta.id.origin;
        if ballot < context.view.acceptor.promised {
            return None;
        }
        let bounds = self.bounds(context.view, context.health.links.has_far_member());
        let place =
            self.buffer.place(id, ballot, bytes_of(&shards), context.kept_until(now), bounds)?;
        let kept = place.value.get_or_insert(ShardedValue { meta, shards: Vec::new() });
        shards.retain(|new| kept.shards.iter().all(|old| old.index != new.index));
        let added = bytes_of(&shards);
        kept.shards.append(&mut shards);
        let indexes = kept.shards.iter().map(|shard| shard.index).collect();
        place.has_home |= is_first;
        if let Some(meta) = &place.proposed
            && context.view.follows(ballot)
        {
            actions.push(Action::AcceptBuffered { id, meta: meta.clone() });
        }
        let has_home = place.has_home;
        self.buffer.bytes += added;
        has_home.then_some(indexes)
    }

    /// Tells the leader of `ballot` what [`Self::keep_shards`] has returned.
    pub(super) fn report_buffered(
        &mut self,
        id: DispersalId,
        ballot: Ballot,
        shards: Option<ShardSet>,
    ) {
        if let Some(shards) = shards {
            self.tell(ballot.owner().0, id, DispersalMessage::Buffered { ballot, shards });
        }
    }
}

fn bytes_of(shards: &[Shard]) -> usize {
    shards.iter().map(|shard| shard.bytes.len()).sum()
}
