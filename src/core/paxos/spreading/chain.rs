//! The route of the policy `chain`: followers pass a value on, so that the leader sends it once.
//!
//! Every follower acknowledges to the leader, which so learns how far a value has come. A follower at
//! which values are late leaves the route for a while, gets them directly, and returns at its end.
//! Nothing here decides what is chosen (rule 24).
//! Source: van Renesse and Schneider, Chain Replication (OSDI 2004), for the route alone.

use crate::config::Timeouts;
use crate::paxos::health::Links;
use crate::paxos::health::followers::Follower;
use crate::paxos::leader::Answers;
use crate::paxos::leader::proposal::Proposed;
use crate::time::{Duration, Instant};
use crate::types::{NodeSet, Slot};
use std::collections::{BTreeMap, VecDeque};

/// The receivers of a relayed message in their order.
pub(crate) type Route = Vec<Hop>;

/// A receiver of a relayed message, with the index of its home shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hop {
    pub(crate) node: u8,
    pub(crate) home: u8,
}

#[derive(Debug, Default)]
pub(super) struct Chain {
    /// The route of the last value.
    order: Vec<u8>,
    /// The distance class of each follower, from a time without queues if there was one.
    classes: BTreeMap<u8, usize>,
    outgoing: VecDeque<(Route, Vec<Proposed>)>,
    passing: BTreeMap<Slot, Passing>,
    /// The followers that are left out.
    bypassed: NodeSet,
    /// The start and the length of each follower's last bypass.
    bypasses: BTreeMap<u8, (Instant, Duration)>,
    /// The followers that have been slow, with the time until which being near gains them no place.
    demoted: BTreeMap<u8, Instant>,
    /// The followers that are catching up, whose links are therefore busy.
    behind: NodeSet,
    /// The earliest time at which a slow first follower loses its place.
    rotate_at: Instant,
    /// The longest recent hop in which the first follower had no part. Their mean would be too short,
    /// because the acknowledgements of a busy chain come in bunches.
    later_hop: Duration,
    /// The queues on the leader's own link, which delay the first hop on any route.
    own_queues: Duration,
    /// The values in a row whose first hop took longer than those hops explain.
    slow_count: u32,
}

/// What the leader knows of a follower that may pass values on.
pub(super) struct Relay<'a> {
    pub(super) follower: &'a Follower,
    pub(super) answers: &'a Answers,
    pub(super) is_catching_up: bool,
}

/// A value on its way.
#[derive(Debug)]
struct Passing {
    /// The followers that it has yet to reach; never empty.
    ahead: Vec<u8>,
    /// The values that were on their way at its proposal.
    earlier_count: usize,
    /// The time of its proposal, or of its last arrival.
    moved_at: Instant,
    /// The first follower, and the time that the way to it took; `None` until it has arrived there.
    first_hop: Option<(u8, Duration)>,
    /// The time from which its next arrival is overdue.
    due_at: Instant,
}

impl Chain {
    /// Sends `value` through those of the `able` followers that are not bypassed, and returns these.
    pub(super) fn send(
        &mut self,
        now: Instant,
        value: Proposed,
        able: NodeSet,
        home: impl Fn(u8) -> u8,
        links: &Links,
    ) -> NodeSet {
        let (nodes, slot) = (able.without(self.bypassed), value.meta().slot());
        if nodes.count() < 2 {
            return NodeSet::EMPTY;
        }
        self.own_queues = links.common_lag * 2;
        self.order.retain(|node| nodes.contains(*node));
        self.order.extend(nodes.without(self.order.iter().copied().collect()).iter());
        for node in nodes.iter() {
            // A queue that stands for seconds can pass for a longer path.
            if !links.is_full() || !self.classes.contains_key(&node) {
                self.classes.insert(node, links.distance_class(node));
            }
        }
        // A majority must not wait for a detour over a far site, nor for a near follower that is slow
        // or behind. Followers of one class keep their order.
        let last_class = nodes.iter().map(|node| self.classes[&node]).max().unwrap_or(0);
        self.order.sort_by_key(|node| {
            let is_demoted = self.demoted.get(node).is_some_and(|until| now < *until);
            let class = if is_demoted { last_class } else { self.classes[node] };
            // A new order among those that are behind would give them other relays to fetch from.
            if self.behind.contains(*node) { last_class + 1 } else { class }
        });
        let ahead = self.order.clone();
        let hop = |to: &u8| Hop { node: *to, home: home(*to) % value.meta().code.n() };
        let route = Route::from_iter(ahead.iter().map(hop));
        match self.outgoing.back_mut() {
            Some((last, values)) if *last == route => values.push(value),
            Some(_) | None => self.outgoing.push_back((route, vec![value])),
        }
        let earlier_count = self.passing.len();
        let passing = Passing { ahead, earlier_count, moved_at: now, first_hop: None, due_at: now };
        self.passing.insert(slot, passing);
        nodes
    }

    /// Notes that `slot` has reached `node`, and so all followers before it.
    pub(super) fn note_arrived(&mut self, now: Instant, slot: Slot, node: u8) {
        let before =
            self.passing.range(..slot).next_back().map_or(now, |(_, earlier)| earlier.due_at);
        let passing_count = self.passing.len();
        let Some(value) = self.passing.get_mut(&slot) else { return };
        let Some(place) = value.ahead.iter().position(|next| *next == node) else { return };
        let hop = now.since(std::mem::replace(&mut value.moved_at, now));
        let is_first = value.first_hop.is_none();
        let (head, first_hop) = *value.first_hop.get_or_insert((value.ahead[0], hop));
        // A short value may have to wait behind a long one.
        value.due_at = before.max(now + first_hop * HOP_TIMES);
        if !self.order.iter().take(2).any(|early| *early == value.ahead[0]) {
            let sample = hop / u32::try_from(place + 1).unwrap_or(u32::MAX);
            self.later_hop = sample.max(self.later_hop * (HOP_MEMORY - 1) / HOP_MEMORY);
        }
        // Even on equal links, a value waits for earlier ones, and its acknowledgement for later ones.
        let others = u32::try_from(value.earlier_count.max(passing_count - 1)).unwrap_or(u32::MAX);
        let queued = self.later_hop * others * QUEUE_TIMES + self.own_queues;
        value.ahead.drain(..=place);
        if value.ahead.is_empty() {
            self.passing.remove(&slot);
        }
        // Either the first follower is slow, or the leader's own link. Another order tells which.
        let is_slow = |hop: Duration| first_hop > queued + hop * HOP_TIMES + SLOW_HEAD;
        if is_first {
            let count = self.slow_count.saturating_add(1);
            self.slow_count = if is_slow(self.later_hop) { count } else { 0 };
        }
        let is_due = self.slow_count >= SLOW_VALUES && now >= self.rotate_at;
        if is_due && is_slow(hop) && self.order.first() == Some(&head) {
            self.order.rotate_left(1);
            self.demoted.insert(head, now + BYPASS_MAX);
            (self.rotate_at, self.slow_count) = (now + first_hop * ROTATION_HOPS, 0);
        }
    }

    /// Takes followers out of the route if values are late there, and lets others return. Returns the
    /// followers that some value will no longer reach.
    pub(super) fn bypass_late(
        &mut self,
        now: Instant,
        peers: &BTreeMap<u8, Relay<'_>>,
        timeouts: &Timeouts,
        grace: Duration,
    ) -> NodeSet {
        for (node, (since, lasts)) in &self.bypasses {
            if peers.get(node).is_none_or(|peer| peer.follower.heard > *since + *lasts) {
                self.bypassed.remove(*node);
            }
        }
        self.behind =
            peers.iter().filter(|(_, peer)| peer.is_catching_up).map(|(node, _)| *node).collect();
        let late = self.late_followers(now, peers, timeouts, grace);
        for node in late.without(self.bypassed).iter() {
            let last =
                self.bypasses.get(&node).filter(|(at, lasted)| now < *at + *lasted * BYPASS_MEMORY);
            let lasts = last.map_or(timeouts.bypass, |(_, lasted)| BYPASS_MAX.min(*lasted * 2));
            self.bypasses.insert(node, (now, lasts));
            self.bypassed.insert(node);
            self.demoted.insert(node, now + lasts * BYPASS_MEMORY);
        }
        let mut cut_off = NodeSet::EMPTY;
        self.passing.retain(|_, Passing { ahead, .. }| {
            let kept = ahead.iter().take_while(|node| !late.contains(**node)).count();
            cut_off = cut_off.union(ahead.drain(kept..).collect());
            kept > 0
        });
        cut_off
    }

    fn late_followers(
        &mut self,
        now: Instant,
        peers: &BTreeMap<u8, Relay<'_>>,
        timeouts: &Timeouts,
        grace: Duration,
    ) -> NodeSet {
        let slack = timeouts.relay_slack + grace;
        let confirmed = peers.values().map(|peer| peer.answers.confirmed).max().unwrap_or(0);
        let (mut late, mut fetched) = (NodeSet::EMPTY, Vec::new());
        for (slot, value) in &mut self.passing {
            let next = value.ahead[0];
            let is_in_lagging_tail = value.ahead.len() <= (peers.len() / 2).max(1)
                && value.ahead.iter().all(|node| self.behind.contains(*node));
            let is_late = match peers.get(&next).filter(|peer| peer.follower.is_able()) {
                None => true,
                Some(peer) if peer.answers.applied >= *slot => {
                    fetched.push((*slot, next));
                    false
                }
                // Its link is busy, no majority waits for it, and a bypass would only fill the leader's
                // link too. But it may be catching up because this very value is lost.
                Some(_) if is_in_lagging_tail => now > value.due_at + BUSY_MAX,
                Some(_) if value.first_hop.is_some() => now > value.due_at + slack,
                // No time is known for the first hop, but the own transport sees all of it.
                Some(peer) => {
                    if peer.follower.under_way_since.is_some_and(|at| at <= value.moved_at + slack)
                    {
                        value.due_at = now;
                    }
                    // A burst of clients on the leader's own link delays the answers of all.
                    peer.follower.silence > slack && peer.answers.confirmed < confirmed
                        || now > value.due_at + timeouts.first_relay
                }
            };
            if is_late {
                late.insert(next);
            }
        }
        for (slot, node) in fetched {
            self.note_arrived(now, slot, node);
        }
        late
    }

    /// True while a value is on its way.
    pub(super) fn is_busy(&self) -> bool {
        !self.passing.is_empty()
    }

    /// The commit that a follower without a report is told. It fetches all that a commit covers.
    pub(super) fn commit_for_unreported(&self, node: u8, commit: Slot) -> Slot {
        let first = self.passing.range(..=commit).find(|(_, value)| value.ahead.contains(&node));
        first.map_or(commit, |(slot, _)| Slot(slot.0 - 1))
    }

    /// The followers to which `slot` is on its way.
    pub(super) fn awaiting(&self, slot: Slot) -> NodeSet {
        self.passing.get(&slot).iter().flat_map(|value| value.ahead.iter().copied()).collect()
    }

    /// Takes the next values to be sent, with their route.
    pub(super) fn pop_outgoing(&mut self) -> Option<(Route, Vec<Proposed>)> {
        self.outgoing.pop_front()
    }
}

/// A hop may take so many times as long as the first one, and `relay_slack` more.
const HOP_TIMES: u32 = 4;
/// The last followers may take so much longer while they catch up. A queue may hold seconds of values.
const BUSY_MAX: Duration = Duration::from_secs(30);
/// The time by which the first hop may exceed [`HOP_TIMES`] a later one.
const SLOW_HEAD: Duration = Duration::from_millis(60);
/// A first follower may be so many times as slow as the others. To leave it out of the route would cost
/// as much, because the leader then sends each value twice.
const QUEUE_TIMES: u32 = 2;
/// The first values of a burst are slow on any route.
const SLOW_VALUES: u32 = 6;
const BYPASS_MAX: Duration = Duration::from_secs(30);
/// The longest later hop fades by this part with each hop.
const HOP_MEMORY: u32 = 16;
/// A new order stays for so many first hops, in which time it shows whether it is better.
const ROTATION_HOPS: u32 = 32;
/// A bypass doubles if the last one began within so many of its lengths.
const BYPASS_MEMORY: u32 = 8;
