//! Puts whose shards a follower hands out, so that only their order passes the leader (rule 28).
//!
//! The follower that took the put is its entry node (`entry`). Members keep its shards in memory
//! (`held`) and tell the leader, which proposes the value without shards once enough of them do
//! (`leader/offers`). If the value then needs more shards, the leader recalls it (`leader/recall`).
//!
//! Invariant: a member accepts only shards that were made of the proposed value, and never without its
//! home shard. Nothing here is durable, and nothing decides what is chosen.
//! Source: S-Paxos (SRDS 2012), which separates the dissemination of values from their ordering.

mod entry;
mod held;
#[cfg(test)]
mod tests;

pub(crate) use entry::Ending;

use super::message::{DispersalId, DispersalMessage};
use super::{Paxos, Role};
use crate::config::InFlightLimit;
use crate::time::{Duration, Instant};
use crate::types::Ballot;
use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;

/// This node's part in all dispersals.
#[derive(Debug)]
pub(super) struct Dispersals {
    entered: entry::Entered,
    held: held::Held,
    outgoing: VecDeque<(u8, DispersalId, DispersalMessage)>,
    /// The number of values that this node has recalled as the leader.
    pub(super) recalled_count: u64,
    /// The bytes that all entry nodes may take, by what this one has seen.
    limit: InFlightLimit,
}

impl Dispersals {
    pub(super) fn new(limit: InFlightLimit) -> Self {
        let (entered, held) = Default::default();
        Self { entered, held, outgoing: VecDeque::new(), recalled_count: 0, limit }
    }
}

impl Paxos {
    /// Handles a message of the node `from` about the dispersal `id`.
    pub(crate) fn handle_dispersal(
        &mut self,
        now: Instant,
        from: u8,
        (id, message): (DispersalId, DispersalMessage),
    ) {
        if self.is_barred || !self.contacts().contains(from) {
            return;
        }
        match message {
            DispersalMessage::Disperse { value, advice, client } => {
                let (ballot, payload_bytes) = (value.meta.id.origin, value.meta.payload_bytes);
                if ballot.owner() != self.node {
                    return self.hold_and_report(now, id, value, client.is_some());
                }
                let held = self.hold(now, id, value, client.is_some());
                self.handle_offer(now, (id, ballot), held, (advice, client, payload_bytes));
            }
            DispersalMessage::Holding { ballot, held } => {
                self.handle_holding(now, (id, ballot), from, held);
            }
            DispersalMessage::Advise { ballot, advice } => self.handle_advice(ballot, advice),
            DispersalMessage::Overdue => self.handle_overdue(id),
            DispersalMessage::Declined => self.end_entered(id, Ending::Declined),
            DispersalMessage::AcceptHeld { meta, is_counted } => {
                self.handle_accept_held(now, from, id, meta, is_counted);
            }
            DispersalMessage::Lacking { value } => self.recall(now, value),
            DispersalMessage::Recall { value, is_all } => {
                let all = is_all.then(|| self.entered_value(id)).flatten();
                let shards = all.or_else(|| self.held_value(id).cloned());
                self.tell(from, id, DispersalMessage::Recalled { value, shards });
            }
            DispersalMessage::Recalled { value, shards } => {
                let shards = shards.map(|sharded| sharded.shards).unwrap_or_default();
                self.handle_recalled(now, from, value, shards);
            }
        }
    }

    /// Returns the next message about a dispersal, with its receiver.
    pub(crate) fn poll_dispersal(&mut self) -> Option<(u8, DispersalId, DispersalMessage)> {
        self.dispersals.outgoing.pop_front()
    }

    pub(super) fn tell(&mut self, to: u8, id: DispersalId, message: DispersalMessage) {
        self.dispersals.outgoing.push_back((to, id, message));
    }

    /// True if this node holds or awaits anything of a dispersal.
    pub(crate) fn has_dispersals(&self) -> bool {
        let has_offers = matches!(&self.role, Role::Leader(leader) if !leader.offers.is_empty());
        has_offers || self.entered_count() > 0 || !self.dispersals.held.is_empty()
    }

    /// Forgets all dispersals of a request that was applied.
    pub(crate) fn forget_dispersals(&mut self, now: Instant, request: (u64, u64)) {
        self.forget_entered(now, request);
        self.dispersals.held.forget(request);
        if let Role::Leader(leader) = &mut self.role {
            leader.offers.forget(request);
        }
    }

    /// Drops what has waited too long, and advises the entry nodes that wait.
    pub(crate) fn tick_dispersals(&mut self, now: Instant) {
        let entries = self.acceptor.entries();
        self.dispersals.held.expire(now, self.acceptor.promised, |id| {
            entries.get(id.slot).is_some_and(|entry| entry.is_chosen && entry.meta.id == id)
        });
        self.tick_offers(now);
    }

    /// The number of dispersed values that this node has recalled as the leader.
    pub(crate) const fn recalled_count(&self) -> u64 {
        self.dispersals.recalled_count
    }

    /// The time for which an entry node waits for a put whose shards are delivered.
    pub(super) fn patience(&self) -> Duration {
        self.settings.timeouts.dispersal + self.grace()
    }

    /// The time for which the shards of a chosen value may still be on their way to a member. Then the
    /// entry node drops them, and the member fetches the value (rule 29).
    pub(crate) fn lingering(&self) -> Duration {
        self.settings.timeouts.lingering + self.grace() * 2
    }

    /// The ballot of the leader that this node follows, unless it has promised a higher one.
    pub(super) fn followed(&self) -> Option<Ballot> {
        let is_follower = matches!(self.role, Role::Follower);
        self.leader.filter(|ballot| is_follower && *ballot == self.acceptor.promised)
    }

    /// The most puts that this node keeps as their entry node, and their most bytes. The shards that
    /// it holds have the same bounds. If some member `is_far`, all entry nodes may take more.
    fn dispersal_bounds(&self, is_far: bool) -> (usize, usize) {
        let added = if is_far { self.dispersals.limit.most_bytes() } else { 0 };
        (self.limits().waiting_requests, self.limits().waiting_bytes.saturating_add(added))
    }

    pub(super) fn check_dispersals(&self) {
        let most = self.dispersal_bounds(true);
        self.dispersals.entered.check_invariants(most);
        self.dispersals.held.check_invariants(most);
    }
}

/// Takes all dispersals of `request` out of `table`.
pub(super) fn take_request<T>(
    table: &mut BTreeMap<DispersalId, T>,
    request: (u64, u64),
) -> impl Iterator<Item = T> {
    table.extract_if(ids_of(request), |_, _| true).map(|(_, taken)| taken)
}

fn ids_of(request: (u64, u64)) -> RangeInclusive<DispersalId> {
    let id = |entry: u8, number: u64| DispersalId { request, entry, number };
    id(0, 0)..=id(u8::MAX, u64::MAX)
}
