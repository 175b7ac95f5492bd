//! The shards that a member keeps in memory until the leader proposes their value (rule 28).
//!
//! They are buffered, not held: nothing counts them. They stay until the value is chosen, because the
//! leader may recall them. Invariant: they are within their [`Bounds`], or of a single value.

use super::{Action, Bounds, Context, Spreading, take_request};
use crate::paxos::ShardedValue;
use crate::paxos::acceptor::Acceptor;
use crate::paxos::acceptor::dispersed::{Announced, Coding};
use crate::paxos::message::{DispersalId, DispersalMessage, RequestId};
use crate::time::Instant;
use crate::types::{Ballot, NodeSet, Shard, ShardSet, Slot};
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
    coding: Option<Coding>,
    /// True once the first message has come. Later ones may overtake it, and lack the home shard.
    has_home: bool,
    proposed: Option<Announced>,
}

impl Place {
    fn value(&self) -> Option<&ShardedValue> {
        self.coding.as_ref().map(Coding::value)
    }

    fn bytes(&self) -> usize {
        self.value().map_or(0, |value| bytes_of(&value.shards))
    }
}

impl Buffer {
    pub(super) fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    /// The buffered shards of `id`, if the home shard is among them.
    pub(in crate::paxos) fn value(&self, id: DispersalId) -> Option<&ShardedValue> {
        self.places.get(&id).filter(|place| place.has_home)?.value()
    }

    /// The shards of any dispersal, for a mutant.
    pub(in crate::paxos) fn first_value(&self) -> Option<&ShardedValue> {
        self.places.values().find_map(Place::value)
    }

    /// The first proposed slot whose shards are still to come from one of `senders`.
    pub(in crate::paxos) fn first_awaited(&self, senders: NodeSet) -> Option<Slot> {
        let places = self.places.iter();
        let awaited = places.filter(|(id, place)| !place.has_home && senders.contains(id.entry));
        awaited.filter_map(|(_, place)| Some(place.proposed.as_ref()?.meta().slot())).min()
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
        let place = Place { ballot, until, coding: None, has_home: false, proposed: None };
        let place = self.places.entry(id).or_insert(place);
        place.until = until;
        Some(place)
    }

    pub(super) fn note_proposed(
        &mut self,
        id: DispersalId,
        proposal: Announced,
        until: Instant,
        bounds: Bounds,
    ) {
        if let Some(place) = self.place(id, proposal.meta().id.origin, 0, until, bounds) {
            place.proposed = Some(proposal);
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
        let is_chosen = |proposal: &Announced| {
            let meta = proposal.meta();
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
        let ballot = value.meta.id.origin;
        if ballot < context.view.acceptor.promised {
            return None;
        }
        let bounds = self.bounds(context.view, context.health.links.has_far_member());
        let until = context.kept_until(now);
        let place = self.buffer.place(id, ballot, bytes_of(&value.shards), until, bounds)?;
        let before = place.bytes();
        let coding = place.coding.get_or_insert_with(|| Coding::new(value.meta.clone()));
        if !coding.add(value) {
            return None;
        }
        let indexes = coding.value().shards.iter().map(|shard| shard.index).collect();
        let added = place.bytes() - before;
        place.has_home |= is_first;
        if let Some(proposal) = &place.proposed
            && context.view.follows(ballot)
        {
            actions.push(Action::AcceptBuffered { id, proposal: proposal.clone() });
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
            self.notify(ballot.owner().0, id, DispersalMessage::Buffered { ballot, shards });
        }
    }
}

fn bytes_of(shards: &[Shard]) -> usize {
    shards.iter().map(|shard| shard.bytes.len()).sum()
}
