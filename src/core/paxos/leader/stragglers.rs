//! The leader's regular look at followers that lag: what is on its way to each, how late that is, and
//! what follows for the values in flight (rule 29). `flow` decides for each follower.

use super::deliveries::Delivery;
use super::flow::{Delay, Flow, Look};
use super::{Leader, PeerState, Resend};
use crate::config::Timeouts;
use crate::paxos::assignment::relieved;
use crate::paxos::{LinkReport, Paxos, Role, is_near_rate};
use crate::time::{Duration, Instant};
use crate::types::{Code, NodeSet};

/// The times that a value may take to one follower.
#[derive(Clone, Copy)]
struct Allowance {
    /// The leader's transport has a value this long after its proposal at the latest.
    handed_over: Duration,
    /// Dispersed shards may come this late if there is a sign that they will not, and else this late.
    patience: Duration,
    lingering: Duration,
    /// The bytes a second that one sender can count on, if all others send too.
    rate: u64,
}

impl Allowance {
    fn transfer(&self, bytes: usize) -> Duration {
        Duration::from_millis(bytes as u64 * 1000 / self.rate.max(1)).min(self.lingering)
    }
}

impl Leader {
    /// True if new values must wait for a follower.
    pub(super) fn is_held_back(&self) -> bool {
        self.peers.values().any(|peer| peer.flow.holds_back())
    }

    /// The members that get only their home shard of a value of which the others get `c`. They catch
    /// up or have just come `back`, and the others can choose the value without them.
    pub(super) fn relieved(&self, back: NodeSet, code: Code, c: u8) -> NodeSet {
        if c == 1 {
            return NodeSet::EMPTY;
        }
        let peers = self.peers.iter().filter(|(_, peer)| peer.flow.is_catching_up);
        let busy = back.union(peers.map(|(node, _)| *node).collect());
        relieved(&self.policy_input(), busy, code, c)
    }

    /// True if some member may have been sent fewer shards than a failure of another one calls for.
    pub(super) fn has_relieved(&self) -> bool {
        self.voters().any(|(_, peer)| peer.flow.is_catching_up && peer.is_able())
    }

    /// The members for which the first open value or a dispersed put waits, although a working quorum
    /// has had it for longer than `least`. Only adaptive policies are meant to do without them.
    fn last_to_answer(&self, now: Instant, least: Duration) -> NodeSet {
        if !self.rules().policy.is_adaptive() {
            return NodeSet::EMPTY;
        }
        let (members, working) = (self.configuration.ids(), self.rules().quorums().working);
        let first = self.in_flight.iter().next().map(|(_, first)| (&first.acks, first.acked_at));
        let mut missing = NodeSet::EMPTY;
        for (acks, answered_at) in first.into_iter().chain(self.offers.open().take(OFFERS_SEEN)) {
            let holders: NodeSet = members.iter().filter(|id| !acks.of(*id).is_empty()).collect();
            if holders.count() >= working && now.since(answered_at) > least {
                missing = missing.union(members.without(holders));
            }
        }
        missing
    }

    /// Forgets the values that are no longer on their way to `node`.
    fn end_deliveries(&mut self, now: Instant, node: u8, allowed: Allowance) {
        // It is not the receiver's fault if the shards of such an entry node are late.
        let slow = self.peers.iter().filter(|(_, peer)| !peer.is_able() || peer.flow.is_doubted());
        let slow: NodeSet = slow.map(|(node, _)| *node).collect();
        let Some(peer) = self.peers.get_mut(&node) else { return };
        let is_coming = |value: &Delivery, is_overtaken: bool| {
            let age = now.since(value.proposed_at);
            let Some(entry) = value.entry else {
                let handed_over_at = value.proposed_at + allowed.handed_over;
                return now < handed_over_at
                    || peer.under_way_since.is_some_and(|since| since <= handed_over_at)
                    || self.chain.awaiting(value.slot).contains(node);
            };
            let is_unlikely = is_overtaken || slow.contains(entry);
            let wait = if is_unlikely { allowed.patience } else { allowed.lingering };
            age < wait + allowed.transfer(value.payload_bytes)
        };
        let count = peer.deliveries.expire(peer.applied, is_coming);
        peer.flow.note_arrived(now, count);
    }

    /// How late new values reach `peer`, which may take `slack` longer than the quorum.
    fn delay_of(&self, peer: &PeerState, slack: Duration) -> Delay {
        let (time, bytes) = peer.deliveries.behind(self.commit, self.chosen_at);
        let windows = bytes.saturating_sub(self.in_flight.bytes()) / self.in_flight_limit.bytes();
        if time > slack * 2 {
            Delay::VeryLate
        } else if time > slack || windows >= SLACK_WINDOWS {
            Delay::Late
        } else if time > slack / 4 || windows >= SLACK_WINDOWS / 4 {
            Delay::Trailing
        } else {
            Delay::Usual
        }
    }
}

impl Paxos {
    /// True if the path to `node` needs more than an equal share of a link. The paths from the leader
    /// do not get quite the same, which adds up. And new values must get past what `node` fetches.
    pub(crate) fn needs_wide_path(&self, node: u8) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        let peer = leader.peers.get(&node).filter(|peer| peer.is_able());
        peer.is_some_and(|peer| peer.flow.delay > Delay::Usual || peer.flow.is_catching_up)
    }

    /// Decides for which followers clients wait, and which are left out.
    pub(in crate::paxos) fn tick_stragglers(&mut self, now: Instant) {
        // Only when a timer is due has the driver told what is under way.
        let is_told = self.leader_timeout().is_some_and(|due| due <= now);
        let Timeouts { straggler_look, held_up_value, .. } = self.settings.timeouts;
        let Role::Leader(leader) = &mut self.role else { return };
        if !is_told || now < leader.stragglers_at {
            return;
        }
        leader.stragglers_at = now + straggler_look;
        let awaited = leader.last_to_answer(now, held_up_value);
        let (mut left, mut back) = (NodeSet::EMPTY, NodeSet::EMPTY);
        for node in leader.peers.keys().copied().collect::<NodeSet>().iter() {
            let report = self.reports.of(node);
            let look = report.and_then(|report| self.look_at(now, node, report, awaited));
            let Role::Leader(leader) = &mut self.role else { return };
            let Some(peer) = leader.peers.get_mut(&node) else { continue };
            let was_left_out = peer.flow.is_left_out();
            match look {
                Some(look) => peer.flow.advance(now, &look, &self.settings.timeouts),
                None => peer.flow = Flow::default(),
            }
            left.set(node, peer.flow.is_left_out() && !was_left_out);
            back.set(node, !peer.flow.is_left_out() && was_left_out);
            if look.is_none() || left.contains(node) {
                peer.deliveries.clear();
            }
            if peer.flow.is_awaited() {
                leader.lateness.watch(now, &self.settings.timeouts);
            }
        }
        if left.union(back).is_empty() {
            return;
        }
        self.unserved = self.unserved.union(left);
        for node in left.iter() {
            let what = "sends no values to a follower that is slower than the others";
            self.events.warn_sparingly(what, Some(node), || format!("n{node}; check its link"));
        }
        let Role::Leader(leader) = &mut self.role else { return };
        let needs_more = leader.grow_assignments() || !left.is_empty() && leader.has_relieved();
        self.send_again(now, if needs_more { Resend::Everything } else { Resend::Back(back) });
    }

    /// Brings the deliveries to `node` up to date, and returns the facts about it unless it is dead.
    fn look_at(
        &mut self,
        now: Instant,
        node: u8,
        report: LinkReport,
        awaited: NodeSet,
    ) -> Option<Look> {
        let (timeouts, lingering) = (&self.settings.timeouts, self.lingering());
        let round_trip = self.links.farthest(NodeSet::one(node)).unwrap_or_default().0;
        let of_path = self.grace() + round_trip * 4;
        let patience = timeouts.overtaken_shards + of_path;
        let is_relayed = self.policy().is_relayed();
        let Role::Leader(leader) = &mut self.role else { return None };
        let (handed_over, rate) = (timeouts.handed_over, report.intake / leader.peers.len() as u64);
        let allowed = Allowance { handed_over, patience, lingering, rate };
        leader.end_deliveries(now, node, allowed);
        let peer = leader.peers.get(&node).filter(|peer| peer.is_alive)?;
        let others = leader.voters().filter(|(id, other)| *id != node && other.is_able());
        let others_count = others.filter(|(_, other)| !other.is_low).count();
        let change = leader.configuration.change;
        let is_needed = change.is_some_and(|change| change.leaves.is_none_or(|id| id.0 != node));
        // A chain passes a late follower over. Slowed for it, the others would never seem faster.
        let is_chain = is_relayed && peer.deliveries.is_from_leader();
        let most = if is_chain { Delay::Trailing } else { Delay::VeryLate };
        let delay = leader.delay_of(peer, timeouts.straggler_slack + of_path).min(most);
        let holds_up_values = awaited.contains(node) && peer.is_able() && report.is_link_full;
        // Nearly always there is nothing to judge, and the comparison takes all reports.
        let is_plain = delay == Delay::Usual && !holds_up_values && !peer.is_too_far;
        let is_judged = !(is_needed || is_plain && peer.flow.is_plain());
        let usual = if is_judged { self.reports.usual_intake(node) } else { Some(0) };
        Some(Look {
            report,
            delay,
            // Among older programs, nothing would show that it is slow.
            is_there: usual.is_some() && !peer.is_low && peer.silence < timeouts.straggler_silence,
            is_too_far: peer.is_too_far,
            holds_up_values,
            is_fast: is_near_rate(report.intake, usual.unwrap_or(0)),
            is_sending_fully: self.is_sending_fully,
            can_be_spared: others_count >= leader.rules().quorums().working as usize,
            transfer: allowed.transfer(peer.deliveries.first_bytes()),
        })
    }
}

/// Beside those in flight, a follower may lack so many times as many bytes. By default, that is half of
/// what the transport queues for a peer.
const SLACK_WINDOWS: usize = 4;
/// So many of the waiting puts show for whom they wait.
const OFFERS_SEEN: usize = 16;
