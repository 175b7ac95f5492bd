//! Dispersed puts that wait at the leader until enough members hold their shards (rule 28).
//!
//! A value that was proposed earlier would let one slow entry node hold up all later slots. Invariant:
//! one message opens an offer, and it is closed once. So a declined put is never proposed.

use super::Leader;
use super::proposal::Acks;
use super::recall::Dispersed;
use crate::paxos::acceptor::is_sound;
use crate::paxos::dispersal::take_request;
use crate::paxos::message::{Advice, DispersalId, DispersalMessage};
use crate::paxos::{Paxos, Role, ShardedValue, is_chosen};
use crate::time::Instant;
use crate::types::{Ballot, NodeSet, ShardSet, ValueId};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

#[derive(Debug, Default)]
pub(in crate::paxos) struct Offers {
    known: BTreeMap<DispersalId, Offer>,
    ready: VecDeque<Offered>,
    /// The advice that each entry node follows, and the length of its last value.
    advised: BTreeMap<u8, (Advice, u32)>,
}

#[derive(Debug)]
struct Offer {
    /// The shards that each node has in its memory.
    held: Acks,
    /// The client that waits; `None` before the offer is opened, and after it is closed.
    client: Option<SocketAddr>,
    /// The time of the last report of its shards, and that at which it is forgotten.
    reported_at: Instant,
    until: Instant,
}

/// A dispersed put that may be proposed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Offered {
    pub(crate) id: DispersalId,
    pub(crate) client: SocketAddr,
    pub(crate) payload_bytes: usize,
}

impl Offers {
    pub(in crate::paxos) fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// The shards that each node holds of the puts that are not ready yet, with the time of the last
    /// report of them.
    pub(super) fn open(&self) -> impl Iterator<Item = (&Acks, Instant)> {
        let open = self.known.values().filter(|offer| offer.client.is_some());
        open.map(|offer| (&offer.held, offer.reported_at))
    }

    pub(in crate::paxos) fn forget(&mut self, request: (u64, u64)) {
        take_request(&mut self.known, request).for_each(drop);
    }
}

impl Leader {
    /// The nodes that new values are sent to and that count as alive, with the newcomer.
    fn able(&self) -> NodeSet {
        let able = self.peers.iter().filter(|(_, peer)| peer.is_able());
        able.map(|(node, _)| *node).collect::<NodeSet>().without(self.lateness.late)
    }
}

impl Paxos {
    /// Handles the leader's own shards of a put, which are `held` if they found room.
    pub(in crate::paxos) fn handle_offer(
        &mut self,
        now: Instant,
        (id, ballot): (DispersalId, Ballot),
        held: Option<ShardSet>,
        (advice, client, payload_bytes): (Advice, Option<SocketAddr>, u32),
    ) {
        let is_intact = self.held_value(id).is_some_and(|own| is_sound(&own.meta, &own.shards));
        let (Some(held), Some(offer)) = (held.filter(|_| is_intact), self.offer(now, id, ballot))
        else {
            return client.into_iter().for_each(|_| self.decline_offer(id));
        };
        offer.client = offer.client.or(client);
        if let Role::Leader(leader) = &mut self.role {
            leader.offers.advised.insert(id.entry, (advice, payload_bytes));
        }
        self.advise(id);
        self.handle_holding(now, (id, ballot), self.own, held);
    }

    pub(in crate::paxos) fn handle_holding(
        &mut self,
        now: Instant,
        (id, ballot): (DispersalId, Ballot),
        from: u8,
        held: ShardSet,
    ) {
        let Some(offer) = self.offer(now, id, ballot) else { return };
        offer.held.add(from, held);
        let Some(meta) = self.held_value(id).map(|own| &own.meta) else { return };
        let (k, payload_bytes) = (meta.code.k().into(), meta.payload_bytes as usize);
        let Role::Leader(leader) = &mut self.role else { return };
        let (able, prepare) = (leader.able(), leader.rules().quorums().prepare);
        let Some(offer) = leader.offers.known.get_mut(&id) else { return };
        let of = |node: u8| if able.contains(node) { offer.held.of(node) } else { ShardSet::EMPTY };
        let held = Vec::from_iter(leader.configuration.members.iter().map(|seat| of(seat.id.0)));
        if let Some(client) = offer.client.take_if(|_| is_chosen(&held, prepare, k)) {
            leader.offers.ready.push_back(Offered { id, client, payload_bytes });
        }
    }

    /// The offer `id`, unless it is for another leader or finds no room.
    fn offer(&mut self, now: Instant, id: DispersalId, ballot: Ballot) -> Option<&mut Offer> {
        let (until, most) = (now + self.patience() * 2, self.limits().waiting_requests);
        let Role::Leader(leader) = &mut self.role else { return None };
        let known = &mut leader.offers.known;
        if ballot != leader.ballot || known.len() >= most && !known.contains_key(&id) {
            return None;
        }
        let offer = known.entry(id).or_insert(Offer {
            held: Acks::default(),
            client: None,
            reported_at: now,
            until,
        });
        (offer.reported_at, offer.until) = (now, until);
        Some(offer)
    }

    /// Tells the entry node of `id` what the leader knows, if that has changed.
    fn advise(&mut self, id: DispersalId) {
        let policy = self.policy();
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(&(followed, bytes)) = leader.offers.advised.get(&id.entry) else { return };
        let c = policy.pick(&leader.policy_input(), bytes as usize).c;
        let seats: NodeSet = leader.peers.keys().copied().collect();
        let advice = Advice { able: NodeSet::ALL.without(seats.without(leader.able())), c };
        if advice != followed {
            leader.offers.advised.insert(id.entry, (advice, bytes));
            let ballot = leader.ballot;
            self.tell(id.entry, id, DispersalMessage::Advise { ballot, advice });
        }
    }

    pub(in crate::paxos) fn tick_offers(&mut self, now: Instant) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.offers.known.retain(|_, offer| offer.until > now);
        let waiting = leader.offers.known.iter().filter(|(_, offer)| offer.client.is_some());
        let by_entry = BTreeMap::from_iter(waiting.map(|(id, _)| (id.entry, *id)));
        by_entry.into_values().for_each(|id| self.advise(id));
    }

    pub(in crate::paxos) fn handle_overdue(&mut self, id: DispersalId) {
        let Role::Leader(leader) = &mut self.role else { return };
        if leader.offers.known.get_mut(&id).and_then(|offer| offer.client.take()).is_some() {
            self.decline_offer(id);
        }
    }

    /// Returns the next put that enough members hold. The caller proposes or declines it.
    pub(crate) fn poll_offered(&mut self) -> Option<Offered> {
        let Role::Leader(leader) = &mut self.role else { return None };
        leader.offers.ready.pop_front()
    }

    /// Tells the entry node that `id` will not be proposed.
    pub(crate) fn decline_offer(&mut self, id: DispersalId) {
        self.tell(id.entry, id, DispersalMessage::Declined);
    }

    /// Proposes a dispersed put in the next slot, if [`Self::can_propose`].
    pub(crate) fn propose_offer(&mut self, now: Instant, id: DispersalId) -> Option<ValueId> {
        let own = self.held_value(id).cloned();
        let Role::Leader(leader) = &mut self.role else { return None };
        let offer = leader.offers.known.get(&id)?;
        let Some(ShardedValue { mut meta, shards }) =
            own.filter(|own| own.meta.epoch == leader.rules().epoch)
        else {
            self.decline_offer(id);
            return None;
        };
        meta.id.slot = leader.next_slot;
        let held = || leader.peers.keys().map(|node| (*node, offer.held.of(*node)));
        let holders = held().filter(|(_, held)| !held.is_empty()).map(|(node, _)| node).collect();
        let most = held().map(|(_, held)| held.count()).max().unwrap_or(1);
        let c = u8::try_from(most).unwrap_or(u8::MAX).min(meta.code.k());
        let value = meta.id;
        self.start(now, meta, shards, c, Some(Dispersed::new(id, holders)));
        Some(value)
    }
}
