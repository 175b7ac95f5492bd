//! Dispersed puts that wait at the leader until enough members have buffered their shards (rule 28).
//!
//! A value that was proposed earlier would let one slow entry node hold up all later slots. Invariant:
//! one message opens an offer, and it is closed once. So a declined put is never proposed.

use super::recall::Dispersed;
use super::{Context, Plan, Spreading, take_request};
use crate::paxos::acceptor::is_sound;
use crate::paxos::health::followers::Followers;
use crate::paxos::is_chosen;
use crate::paxos::leader::Leader;
use crate::paxos::leader::proposal::ShardsByNode;
use crate::paxos::message::{Advice, DispersalId, DispersalMessage, RequestId};
use crate::time::Instant;
use crate::types::{Ballot, Bytes, NodeSet, ShardSet};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

#[derive(Debug, Default)]
pub(super) struct Offers {
    known: BTreeMap<DispersalId, Offer>,
    ready: VecDeque<Offered>,
    /// By entry node.
    advised: BTreeMap<u8, Advised>,
}

#[derive(Debug)]
struct Offer {
    stage: Stage,
    /// The shards that each node has in its memory.
    buffered: ShardsByNode,
    /// The time of the last report of its shards, and that at which it is forgotten.
    reported_at: Instant,
    until: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Members have reported their shards, and the leader's own have not come.
    Unopened,
    /// The client waits for enough members.
    Open { client: SocketAddr },
    /// The put is ready to be proposed, or declined.
    Closed,
}

/// The advice that an entry node follows, and the length of its last value.
#[derive(Clone, Copy, Debug)]
struct Advised {
    advice: Advice,
    payload_bytes: u32,
}

/// What comes to the leader with its own shards of a put.
pub(super) struct Opening {
    pub(super) ballot: Ballot,
    /// All that the leader has buffered of it; `None` if they found no room.
    pub(super) shards: Option<ShardSet>,
    pub(super) advice: Advice,
    /// Only the first message names the client.
    pub(super) client: Option<SocketAddr>,
    pub(super) payload_bytes: u32,
}

/// A dispersed put that may be proposed.
#[derive(Clone, Debug)]
pub(crate) struct Offered {
    pub(crate) id: DispersalId,
    pub(crate) client: SocketAddr,
    pub(crate) payload_bytes: usize,
    pub(crate) header: Bytes,
}

impl Offer {
    const fn is_open(&self) -> bool {
        matches!(self.stage, Stage::Open { .. })
    }
}

impl Offers {
    pub(super) fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// For each put that is not ready yet, the nodes that have shards of it, and the time of the last
    /// report.
    pub(super) fn open(&self) -> impl Iterator<Item = (NodeSet, Instant)> {
        let open = self.known.values().filter(|offer| offer.is_open());
        open.map(|offer| (offer.buffered.nodes(), offer.reported_at))
    }

    pub(super) fn forget(&mut self, request: RequestId) {
        take_request(&mut self.known, request).for_each(drop);
    }

    /// The offer `id`, unless it is for another leader or finds no room.
    fn offer(
        &mut self,
        now: Instant,
        context: Context<'_>,
        id: DispersalId,
        ballot: Ballot,
    ) -> Option<&mut Offer> {
        let is_full = self.known.len() >= context.view.limits().waiting_requests;
        if ballot != context.view.leading()?.ballot || is_full && !self.known.contains_key(&id) {
            return None;
        }
        let until = context.kept_until(now);
        let buffered = ShardsByNode::default();
        let new = Offer { stage: Stage::Unopened, buffered, reported_at: now, until };
        let offer = self.known.entry(id).or_insert(new);
        (offer.reported_at, offer.until) = (now, until);
        Some(offer)
    }
}

impl Spreading {
    /// Handles the leader's own shards of a put.
    pub(super) fn handle_offer(
        &mut self,
        now: Instant,
        context: Context<'_>,
        id: DispersalId,
        opening: Opening,
    ) {
        let Opening { ballot, shards, advice, client, payload_bytes } = opening;
        let is_intact = self.buffer.value(id).is_some_and(|own| is_sound(&own.meta, &own.shards));
        let offer = self.replicator.offers.offer(now, context, id, ballot);
        let (Some(offer), Some(shards), true) = (offer, shards, is_intact) else {
            if client.is_some() {
                self.decline(id);
            }
            return;
        };
        if let (Stage::Unopened, Some(client)) = (offer.stage, client) {
            offer.stage = Stage::Open { client };
        }
        self.replicator.offers.advised.insert(id.entry, Advised { advice, payload_bytes });
        self.advise(context, id);
        self.handle_buffered(now, context, context.view.own, id, ballot, shards);
    }

    /// Notes that the node `from` has buffered `shards`, and closes the offer if that is enough.
    pub(super) fn handle_buffered(
        &mut self,
        now: Instant,
        context: Context<'_>,
        from: u8,
        id: DispersalId,
        ballot: Ballot,
        shards: ShardSet,
    ) {
        let Some(offer) = self.replicator.offers.offer(now, context, id, ballot) else { return };
        offer.buffered.add(from, shards);
        let (Stage::Open { client }, Some(own), Some(leader)) =
            (offer.stage, self.buffer.value(id), context.view.leading())
        else {
            return;
        };
        // The choice rule only predicts here whether the acknowledgements will suffice.
        let able = counted_on(&context.health.followers);
        let of =
            |node: u8| if able.contains(node) { offer.buffered.of(node) } else { ShardSet::EMPTY };
        let buffered =
            Vec::from_iter(leader.configuration.members.iter().map(|seat| of(seat.id.0)));
        if is_chosen(&buffered, leader.rules().quorums().prepare, own.meta.code.k().into()) {
            offer.stage = Stage::Closed;
            let payload_bytes = own.meta.payload_bytes as usize;
            let header = own.meta.header.clone();
            self.replicator.offers.ready.push_back(Offered { id, client, payload_bytes, header });
        }
    }

    /// Tells the entry node of `id` what the leader knows, if that has changed.
    fn advise(&mut self, context: Context<'_>, id: DispersalId) {
        let (Some(leader), followers) = (context.view.leading(), &context.health.followers) else {
            return;
        };
        let Some(&followed) = self.replicator.offers.advised.get(&id.entry) else { return };
        let input = self.replicator.policy_input(leader, followers);
        let c = context.view.policy().pick(&input, followed.payload_bytes as usize).c;
        // Nodes without a seat count as able, so that the advice is the usual one while all are well.
        let unable = leader.seats().without(counted_on(followers));
        let advice = Advice { able: NodeSet::ALL.without(unable), c };
        if advice != followed.advice {
            self.replicator.offers.advised.insert(id.entry, Advised { advice, ..followed });
            self.notify(id.entry, id, DispersalMessage::Advise { ballot: leader.ballot, advice });
        }
    }

    /// Forgets old offers, and advises each entry node that waits.
    pub(super) fn tick_offers(&mut self, now: Instant, context: Context<'_>) {
        let known = &mut self.replicator.offers.known;
        known.retain(|_, offer| offer.until > now);
        let waiting = known.iter().filter(|(_, offer)| offer.is_open());
        let by_entry = BTreeMap::from_iter(waiting.map(|(id, _)| (id.entry, *id)));
        for id in by_entry.into_values() {
            self.advise(context, id);
        }
    }

    pub(super) fn handle_overdue(&mut self, id: DispersalId) {
        if let Some(offer) = self.replicator.offers.known.get_mut(&id)
            && offer.is_open()
        {
            offer.stage = Stage::Closed;
            self.decline(id);
        }
    }

    pub(in crate::paxos) fn poll_offered(&mut self) -> Option<Offered> {
        self.replicator.offers.ready.pop_front()
    }

    /// Tells the entry node that `id` will not be proposed.
    pub(in crate::paxos) fn decline(&mut self, id: DispersalId) {
        self.notify(id.entry, id, DispersalMessage::Declined);
    }

    /// How the offer `id` is spread already; `None` if it is forgotten.
    pub(in crate::paxos) fn plan_for_offer(
        &self,
        leader: &Leader,
        id: DispersalId,
    ) -> Option<Plan> {
        let buffered = &self.replicator.offers.known.get(&id)?.buffered;
        let most = leader.seats().iter().map(|node| buffered.of(node).count()).max().unwrap_or(1);
        let k = self.buffer.value(id).map_or(1, |own| own.meta.code.k());
        let dispersed = Dispersed::new(id, buffered.nodes().intersection(leader.seats()));
        Some(Plan { c: u8::try_from(most).unwrap_or(u8::MAX).min(k), dispersed: Some(dispersed) })
    }
}

/// The nodes that new values are sent to and that are not late, with the newcomer.
fn counted_on(followers: &Followers) -> NodeSet {
    followers.able().without(followers.lateness.late())
}
