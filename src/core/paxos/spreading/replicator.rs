//! What a leader keeps to send its values: the assignment of each, the queue to each follower, and the
//! measurements by which the policy decides.
//!
//! An assignment grows while a value is in flight if too few nodes are alive for it (rule 7).

use super::Context;
use super::chain::{Chain, Relay, Route};
use super::confirmers::Confirmers;
use super::offers::Offers;
use super::recall::Dispersed;
use crate::config::policies::PolicyInput;
use crate::config::policies::delay_model::DelayModel;
use crate::config::{AdmissionWindow, InFlightLimit, Limits, Permit, Settings, Timeouts, Timing};
use crate::paxos::assignment::grown;
use crate::paxos::health::Health;
use crate::paxos::health::followers::Followers;
use crate::paxos::leader::Leader;
use crate::paxos::leader::proposal::{Proposal, Proposed};
use crate::paxos::slot_window::SlotWindow;
use crate::paxos::view::View;
use crate::time::{Duration, Instant};
use crate::types::{NODES_MAX, NodeSet, Slot};
use std::collections::BTreeMap;

#[derive(Debug)]
pub(in crate::paxos) struct Replicator {
    /// One entry for each of the leader's proposals in flight.
    pub(super) open: SlotWindow<Sending>,
    /// By node id, as far as the highest one needs.
    outboxes: Vec<Outbox>,
    /// The upper limit of the bytes in flight.
    limit: InFlightLimit,
    /// Admits the values whose shards the leader sends itself.
    pub(super) window: AdmissionWindow,
    /// True while the leader's own link is saturated. More shards would only lower the throughput.
    is_saturated: bool,
    /// The time at which the value of the last chosen slot was proposed.
    chosen_at: Instant,
    pub(super) delays: DelayModel,
    pub(super) chain: Chain,
    pub(super) offers: Offers,
    confirmers: Confirmers,
    /// The time at which the commit is sent to nodes that no Accept has told of it.
    notify_at: Option<Instant>,
    /// The time of the next check for late followers; `None` while no value depends on a single one.
    next_check: Option<Instant>,
}

/// How one proposal is sent.
#[derive(Debug)]
pub(super) struct Sending {
    /// The number of shards that each node is sent. It only grows.
    pub(super) c: u8,
    pub(super) dispersed: Option<Box<Dispersed>>,
    /// Its share of the admission window, until it is chosen. A dispersed value needs none.
    pub(super) permit: Option<Permit>,
    pub(super) proposed_at: Instant,
    /// The time of its last acknowledgement.
    pub(super) acked_at: Instant,
    /// The time at which the value was last sent.
    pub(super) sent_at: Instant,
    /// The time at which it is sent again to nodes that have not acknowledged it.
    pub(super) send_again_at: Instant,
    /// The number of times that it was sent again.
    pub(super) tries: u32,
}

#[derive(Debug, Default)]
struct Outbox {
    entries: Vec<Proposed>,
    /// The last commit that the node was sent.
    sent_commit: Slot,
}

/// The contents of an Accept for one follower.
#[derive(Debug)]
pub(in crate::paxos) struct Batch {
    pub(in crate::paxos) to: u8,
    pub(in crate::paxos) commit: Slot,
    pub(in crate::paxos) entries: Vec<Proposed>,
}

/// The same for a chain of followers.
pub(in crate::paxos) struct RelayedBatch {
    pub(in crate::paxos) route: Route,
    pub(in crate::paxos) commit: Slot,
    pub(in crate::paxos) entries: Vec<Proposed>,
}

/// Assignments, and the capacity for new values.
impl Replicator {
    pub(in crate::paxos) fn new(now: Instant, settings: &Settings) -> Self {
        Self {
            open: SlotWindow::default(),
            outboxes: Vec::new(),
            limit: settings.in_flight.clone(),
            window: settings.window(),
            is_saturated: false,
            chosen_at: now,
            delays: DelayModel::new(NODES_MAX.into()),
            chain: Chain::default(),
            offers: Offers::default(),
            confirmers: Confirmers::default(),
            notify_at: None,
            next_check: None,
        }
    }

    /// The state by which the policy decides.
    pub(in crate::paxos) fn policy_input<'a>(
        &'a self,
        leader: &'a Leader,
        followers: &Followers,
    ) -> PolicyInput<'a> {
        let able = followers.able().intersection(leader.configuration.ids());
        let is_at_capacity = self.is_saturated || followers.is_any_pressed();
        PolicyInput {
            epoch: leader.rules(),
            quorums: leader.rules().quorums(),
            alive: able.without(followers.lateness.late()),
            in_flight_bytes: leader.in_flight.bytes(),
            delays: if is_at_capacity { DelayModel::NONE } else { &self.delays },
        }
    }

    /// True if `payload_bytes` more may be in flight. One value alone may exceed the bound.
    pub(in crate::paxos) fn has_capacity(
        &self,
        leader: &Leader,
        limits: &Limits,
        payload_bytes: usize,
    ) -> bool {
        let (count, slots) = (leader.in_flight.count(), limits.in_flight_slots);
        // On a long path the slots grow with the bytes, but stay well within what followers accept.
        let may_grow =
            count / slots < self.limit.growth() && (count as u64) < limits.accept_ahead_slots / 4;
        let has_bytes =
            count == 0 || leader.in_flight.bytes() + payload_bytes <= self.limit.bytes();
        (count < slots || may_grow) && has_bytes
    }

    /// True if the leader's link has room for another value (rule 31).
    pub(in crate::paxos) fn is_window_open(&self, view: View<'_>, health: &Health) -> bool {
        // A relayed value is in flight until it has passed a quorum, one link after another.
        let hops = if view.policy().is_relayed() { view.epoch().quorums().prepare } else { 1 };
        let depth = hops as usize + 1;
        self.window.is_open(depth) && !self.is_link_backed_up(view, health, depth)
    }

    /// True if the values that the average follower has yet to receive keep the link busy long enough.
    fn is_link_backed_up(&self, view: View<'_>, health: &Health, depth: usize) -> bool {
        let round_trip = health.links.longest_round_trip();
        let most_bytes = self.window.bytes_in(view.timeouts.admitted_unsent + round_trip * 3);
        if self.window.admitted_bytes() < most_bytes {
            return false;
        }
        let (mut able_count, mut count, mut bytes) = (0, 0, 0);
        for (_, follower) in health.followers.iter().filter(|(_, follower)| follower.is_able()) {
            able_count += 1;
            let Some(since) = follower.under_way_since else { continue };
            let permits = self.open.iter().filter_map(|(_, sending)| sending.permit.as_ref());
            for permit in permits.filter(|permit| permit.admitted_at() >= since) {
                (count, bytes) = (count + 1, bytes + permit.bytes());
            }
        }
        count > depth * able_count && bytes >= most_bytes * able_count
    }

    /// Enlarges the assignments in flight as far as the nodes alive need it. True if some member now
    /// needs more shards: because one has grown, or because it was relieved and others are `lost`.
    pub(in crate::paxos) fn reassign(&mut self, context: Context<'_>, lost: NodeSet) -> bool {
        let (Some(leader), followers) = (context.view.leading(), &context.health.followers) else {
            return false;
        };
        let input = self.policy_input(leader, followers);
        let mut larger = Vec::new();
        for proposal in leader.in_flight.open() {
            let slot = proposal.meta.slot();
            let Some(sending) = self.open.get(slot) else { continue };
            let c = grown(&input, proposal.meta.code, sending.c);
            if c > sending.c {
                larger.push((slot, c));
            }
        }
        for (slot, c) in &larger {
            if let Some(sending) = self.open.get_mut(*slot) {
                sending.c = *c;
            }
        }
        let relieved = followers.catching_up().intersection(followers.able());
        let has_relieved = !relieved.intersection(leader.configuration.ids()).is_empty()
            || context.view.policy().copies_to_quorum()
                && self.open.iter().any(|(_, sending)| sending.c > 1);
        !larger.is_empty() || !lost.is_empty() && has_relieved
    }

    /// True if the nodes are sent full copies of `proposal`.
    pub(in crate::paxos) fn sends_copies(&self, proposal: &Proposal) -> bool {
        self.open
            .get(proposal.meta.slot())
            .is_some_and(|sending| sending.c >= proposal.meta.code.k())
    }

    pub(in crate::paxos) fn has_offers(&self) -> bool {
        !self.offers.is_empty()
    }

    pub(super) fn check_invariants(&self, leader: &Leader) {
        let proposed = leader.in_flight.iter().map(|(slot, _)| slot);
        assert!(
            self.open.iter().map(|(slot, _)| slot).eq(proposed),
            "other slots sent than proposed"
        );
        self.window.check_invariants(self.open.iter().filter_map(|(_, one)| one.permit.as_ref()));
    }
}

/// Measurements.
impl Replicator {
    /// Notes an acknowledgement of `slot` by the follower `from`, whether it still counts or not.
    pub(in crate::paxos) fn note_arrived(&mut self, now: Instant, slot: Slot, from: u8) {
        self.delays.handle_acknowledged(now, slot, from);
        self.chain.note_arrived(now, slot, from);
    }

    /// Notes that the leader has counted an acknowledgement of `proposal`.
    pub(in crate::paxos) fn note_counted(&mut self, now: Instant, proposal: &Proposal) {
        let Some(sending) = self.open.get_mut(proposal.meta.slot()) else { return };
        sending.acked_at = now;
        if proposal.is_chosen {
            if let Some(permit) = sending.permit.take() {
                self.window.complete(now, permit);
            }
            self.limit.note_ended(
                now,
                0,
                sending.proposed_at,
                proposal.meta.payload_bytes as usize,
            );
        }
    }

    /// Notes that the commit has moved to `slot`.
    pub(in crate::paxos) fn note_chosen(&mut self, slot: Slot) {
        if let Some((_, sending)) = self.open.pop_first_if(|first, _| first == slot) {
            self.chosen_at = sending.proposed_at;
            if let Some(permit) = sending.permit {
                self.window.release(permit);
            }
        }
        self.delays.handle_chosen(slot);
    }

    pub(in crate::paxos) fn note_links(&mut self, health: &Health, timeouts: &Timeouts) {
        let links = &health.links;
        self.is_saturated = health.is_saturated;
        self.delays.handle_round_trips(links.round_trips.iter().map(|(time, _)| *time));
        self.limit.note_round_trip(0, links.shortest_round_trip());
        self.window.set_round_trip(links.loaded_round_trip());
        self.window.set_queueing_time(if self.has_offers() {
            timeouts.admitted_queue_dispersed
        } else {
            timeouts.admitted_queue
        });
    }

    pub(in crate::paxos) const fn chosen_at(&self) -> Instant {
        self.chosen_at
    }

    /// The upper limit of the bytes in flight.
    pub(in crate::paxos) fn limit_bytes(&self) -> usize {
        self.limit.bytes()
    }

    /// The followers to which `slot` is on its way along a chain.
    pub(in crate::paxos) fn awaiting_relay(&self, slot: Slot) -> NodeSet {
        self.chain.awaiting(slot)
    }

    /// The members for which the first open value or a dispersed put waits, although a working quorum
    /// has had it for longer than `least`. Only adaptive policies are meant to do without them.
    pub(in crate::paxos) fn last_to_answer(
        &self,
        now: Instant,
        leader: &Leader,
        least: Duration,
    ) -> NodeSet {
        let mut missing = NodeSet::EMPTY;
        if !leader.rules().policy.is_adaptive() {
            return missing;
        }
        let first = leader.in_flight.iter().zip(self.open.iter()).next();
        let first =
            first.map(|((_, proposal), (_, sending))| (proposal.acks.nodes(), sending.acked_at));
        for (holders, answered_at) in first.into_iter().chain(self.offers.open().take(OFFERS_SEEN))
        {
            if leader.can_work_with(holders) && now.since(answered_at) > least {
                missing = missing.union(leader.configuration.ids().without(holders));
            }
        }
        missing
    }

    /// Schedules a check for late followers.
    pub(in crate::paxos) fn watch(&mut self, now: Instant, timeouts: &Timeouts) {
        self.next_check.get_or_insert(now + timeouts.lateness_check);
    }

    /// Runs that check on the chain, and returns the followers that some value will no longer reach.
    /// `None` if no check is due.
    pub(in crate::paxos) fn check_chain(
        &mut self,
        now: Instant,
        context: Context<'_>,
    ) -> Option<NodeSet> {
        let (leader, health) = (context.view.leading()?, context.health);
        self.next_check.take_if(|at| *at <= now)?;
        let mut relays = BTreeMap::new();
        for ((node, follower), answers) in health.followers.iter().zip(leader.peers.values()) {
            let is_catching_up = health.reports.is_catching_up(node);
            relays.insert(node, Relay { follower, answers, is_catching_up });
        }
        let grace = health.links.common_grace(context.view.timeouts);
        let cut_off = self.chain.bypass_late(now, &relays, context.view.timeouts, grace);
        if leader.in_flight.bytes() > 0 || self.chain.is_busy() || health.followers.holds_back() {
            self.watch(now, context.view.timeouts);
        }
        Some(cut_off)
    }

    pub(in crate::paxos) fn poll_timeout(&self) -> Option<Instant> {
        [self.notify_at, self.next_check, self.confirmers.poll_timeout()]
            .into_iter()
            .flatten()
            .min()
    }
}

/// The contents of Accepts and heartbeats.
impl Replicator {
    fn outbox(&mut self, node: u8) -> &mut Outbox {
        let at = usize::from(node);
        if self.outboxes.len() <= at {
            self.outboxes.resize_with(at + 1, Outbox::default);
        }
        &mut self.outboxes[at]
    }

    pub(super) fn queue(&mut self, to: u8, value: Proposed) {
        self.outbox(to).entries.push(value);
    }

    /// Drops what waits for nodes that have lost their seats.
    pub(in crate::paxos) fn forget_nodes(&mut self, gone: NodeSet) {
        for node in gone.iter() {
            *self.outbox(node) = Outbox::default();
        }
    }

    pub(in crate::paxos) const fn notify_commit(&mut self, now: Instant) {
        self.notify_at = Some(now);
    }

    /// Takes the values that wait for each follower. A follower also gets a batch without values if it
    /// has waited long enough for the commit, and is not among those `asked` by a heartbeat that has
    /// it.
    pub(in crate::paxos) fn take_batches(
        &mut self,
        now: Instant,
        leader: &Leader,
        health: &Health,
        timing: &Timing,
        asked: Option<NodeSet>,
    ) -> Vec<Batch> {
        let is_notifying = self.notify_at.is_some_and(|at| at <= now);
        let (mut batches, mut is_waiting) = (Vec::new(), false);
        for (to, follower) in
            health.followers.iter().filter(|(to, _)| *to != leader.ballot.owner().0)
        {
            let commit = self.commit_for(health, to, leader.commit);
            let is_in_heartbeat = asked.is_some_and(|asked| asked.contains(to))
                && follower.deliveries.before(commit) == commit;
            let outbox = self.outbox(to);
            let needs_commit =
                follower.is_able() && outbox.sent_commit < commit && !is_in_heartbeat;
            if !outbox.entries.is_empty() || needs_commit && is_notifying {
                // About as many entries will follow.
                let next_entries = Vec::with_capacity(outbox.entries.len());
                batches.push(Batch {
                    to,
                    commit,
                    entries: std::mem::replace(&mut outbox.entries, next_entries),
                });
                outbox.sent_commit = commit;
            } else if is_in_heartbeat {
                outbox.sent_commit = commit;
            }
            is_waiting |= follower.is_able() && outbox.sent_commit < commit;
        }
        self.notify_at = is_waiting.then(|| self.notify_at.unwrap_or(now + timing.commit()));
        batches
    }

    /// Returns the next values that followers are to pass on.
    pub(in crate::paxos) fn poll_relayed(
        &mut self,
        leader: &Leader,
        health: &Health,
    ) -> Option<RelayedBatch> {
        let (route, entries) = self.chain.pop_outgoing()?;
        let mut commit = leader.commit;
        for hop in &route {
            commit = self.commit_for(health, hop.node, commit);
        }
        Some(RelayedBatch { route, commit, entries })
    }

    /// The part of `commit` that `to` is told. Deliveries are not tracked while its report is
    /// missing, so it must not hear of values that a chain still brings.
    fn commit_for(&self, health: &Health, to: u8, commit: Slot) -> Slot {
        match health.reports.of(to) {
            Some(_) => commit,
            None => self.chain.commit_for_unreported(to, commit),
        }
    }

    /// The commit in a heartbeat to `to`, which fetches what that covers (rule 29).
    pub(in crate::paxos) fn commit_in_heartbeat(
        &self,
        leader: &Leader,
        health: &Health,
        to: u8,
    ) -> Slot {
        let commit = self.commit_for(health, to, leader.commit);
        health.followers.get(to).map_or(commit, |follower| follower.deliveries.before(commit))
    }

    /// Notes that a read waits for a heartbeat that was not sent yet.
    pub(in crate::paxos) const fn want_heartbeat(&mut self) {
        self.confirmers.is_wanted = true;
    }

    /// The nodes that get a heartbeat now, if any. `is_due` means that all nodes must get one.
    pub(in crate::paxos) fn take_receivers(
        &mut self,
        now: Instant,
        is_due: bool,
    ) -> Option<NodeSet> {
        self.confirmers.take_receivers(now, is_due)
    }

    pub(in crate::paxos) fn note_heartbeat(&mut self, now: Instant, sequence: u64) {
        self.confirmers.note_sent(now, sequence);
    }

    /// Notes who has answered the heartbeat that is being timed, if these are enough.
    pub(in crate::paxos) fn note_confirmers(
        &mut self,
        now: Instant,
        leader: &Leader,
        health: &Health,
    ) {
        let Some(timed) = self.confirmers.timed() else { return };
        let own = leader.ballot.owner().0;
        let others = leader.voters().filter(|(node, peer)| *node != own && peer.confirmed >= timed);
        let others: NodeSet = others.map(|(node, _)| node).collect();
        if others.count() >= leader.confirmers_needed() {
            let round_trip = health.links.longest_round_trip();
            self.confirmers.note_confirmed(now, others, leader.sequence, round_trip);
        }
    }
}

/// Number of pending writes that are inspected to find the slowest follower.
const OFFERS_SEEN: usize = 16;
