//! The leader's periodic check of followers that lag: what is on its way to each, and how late that is
//! (rule 29). `flow` decides for each follower.

use super::deliveries::Delivery;
use super::flow::{Delay, Flow, Observation};
use super::followers::{Follower, Followers, Progress};
use super::{ChangeOfFollowers, Health, is_near_rate};
use crate::paxos::leader::Leader;
use crate::paxos::spreading::Replicator;
use crate::paxos::view::View;
use crate::time::{Duration, Instant};
use crate::types::NodeSet;

/// The times that a value may take to one follower.
#[derive(Clone, Copy)]
struct Allowance {
    /// The leader's transport has a value this long after its proposal at the latest.
    handed_over: Duration,
    /// Deadline for dispersed shards that later ones have overtaken, or whose entry node seems to
    /// have failed.
    deadline_if_lost: Duration,
    /// Deadline for all other dispersed shards.
    deadline: Duration,
    /// The bytes a second that one sender can count on, if all others send too.
    rate: u64,
    /// True if the follower has reported that it receives next to nothing.
    is_idle: bool,
}

impl Allowance {
    fn transfer(&self, bytes: usize) -> Duration {
        Duration::from_millis(bytes as u64 * 1000 / self.rate.max(1)).min(self.deadline)
    }
}

impl Health {
    /// Decides for which followers clients wait, and which are left out. `None` if no check is due.
    pub(in crate::paxos) fn check_stragglers(
        &mut self,
        now: Instant,
        view: View<'_>,
        replicator: &Replicator,
    ) -> Option<ChangeOfFollowers> {
        let leader = view.leading()?;
        if now < self.followers.next_check {
            return None;
        }
        self.followers.next_check = now + view.timeouts.straggler_check;
        let skew = self.skew(view);
        self.followers.skew = skew;
        let awaited = replicator.last_to_answer(now, leader, view.timeouts.held_up_value + skew);
        let mut change = ChangeOfFollowers::default();
        for node in leader.seats().iter() {
            let observed = self.observe(now, view, replicator, node, awaited.contains(node));
            let Some(follower) = self.followers.all.get_mut(&node) else { continue };
            let was_left_out = follower.flow.is_left_out();
            match observed {
                Some(observed) => follower.flow.advance(now, &observed, view.timeouts),
                None => follower.flow = Flow::default(),
            }
            change.lost.set(node, follower.flow.is_left_out() && !was_left_out);
            change.back.set(node, !follower.flow.is_left_out() && was_left_out);
            if observed.is_none() || change.lost.contains(node) {
                follower.deliveries.clear();
            }
        }
        Some(change)
    }

    /// The time by which a long value may reach one follower later than an equal one, since paths
    /// never get quite the same share of a full link.
    fn skew(&self, view: View<'_>) -> Duration {
        let bytes = self.followers.usual_payload_bytes as u64;
        // Nearly always this is negligible, and the rate takes all reports.
        let matters = bytes >= SKEWED_BYTES && self.links.is_full();
        let rate = matters.then(|| self.reports.usual_intake(view.own)).flatten();
        let skew = rate.map(|rate| Duration::from_millis(bytes * 2000 / rate.max(1)));
        skew.unwrap_or_default().min(view.timeouts.grace_max)
    }

    /// Brings the deliveries to `node` up to date, and returns the facts about it, unless it is dead or
    /// sends no reports. `is_awaited` if a value waits for it alone.
    fn observe(
        &mut self,
        now: Instant,
        view: View<'_>,
        replicator: &Replicator,
        node: u8,
        is_awaited: bool,
    ) -> Option<Observation> {
        let (leader, report, timeouts) = (view.leading()?, self.reports.of(node)?, view.timeouts);
        let round_trip = self.links.farthest(NodeSet::one(node)).unwrap_or_default().0;
        let of_path = self.links.grace(timeouts) + round_trip * 4 + self.followers.skew;
        let allowed = Allowance {
            handed_over: timeouts.handed_over,
            deadline_if_lost: timeouts.overtaken_shards + of_path,
            deadline: self.links.shard_deadline(timeouts),
            rate: report.intake / leader.peers.len() as u64,
            is_idle: report.intake < IDLE_INTAKE && !report.is_saturated,
        };
        self.followers.end_deliveries(now, leader, replicator, node, allowed);
        let follower = self.followers.get(node).filter(|follower| follower.is_alive())?;
        let mut delay = delay_of(follower, leader, replicator, timeouts.straggler_slack + of_path);
        let is_fast_and_catching_up = || {
            report.is_catching_up
                && is_near_rate(report.intake, self.reports.usual_intake(node).unwrap_or(0))
        };
        let is_chained = view.policy().is_relayed() && follower.deliveries.is_from_leader();
        if is_chained && !is_fast_and_catching_up() {
            // A chain passes a late follower over. Slowed for it, the others would never seem faster.
            // But a chain at full rate leaves an equal follower no bandwidth for catching up.
            delay = delay.min(Delay::Trailing);
        }
        let holds_up_values = is_awaited && follower.is_able() && report.is_saturated;
        let is_too_far = follower.progress == Progress::TooFar;
        let change = leader.configuration.change;
        let is_needed = change.is_some_and(|change| change.leaves.is_none_or(|id| id.0 != node));
        // Nearly always there is nothing to judge, and the comparison takes all reports.
        let is_plain =
            delay == Delay::Usual && !holds_up_values && !is_too_far && follower.flow.is_plain();
        let usual = if is_needed || is_plain { Some(0) } else { self.reports.usual_intake(node) };
        // Where all links are saturated, the shares of equal followers vary widely.
        let is_far_slower = report.is_saturated && report.intake < usual.unwrap_or(0) / 3 * 2;
        let fetching = self.followers.select(|other| other.is_able() && other.flow.is_catching_up);
        let with_space = self.followers.able().without(self.followers.low());
        Some(Observation {
            report,
            delay,
            // Without reports of the others, nothing would show that it is slow.
            is_there: usual.is_some()
                && !follower.is_low
                && follower.silence < timeouts.straggler_silence,
            is_too_far,
            holds_up_values,
            is_fast: is_near_rate(report.intake, usual.unwrap_or(0)),
            is_leader_limiting: self.is_sending_fully || self.is_saturated && !is_far_slower,
            is_serving: !report.is_catching_up && !fetching.is_empty(),
            can_be_spared: leader.can_work_with(with_space.without(NodeSet::one(node))),
            transfer: allowed.transfer(follower.deliveries.first_bytes()),
        })
    }
}

impl Followers {
    /// Forgets the values that are no longer on their way to `node`.
    fn end_deliveries(
        &mut self,
        now: Instant,
        leader: &Leader,
        replicator: &Replicator,
        node: u8,
        allowed: Allowance,
    ) {
        // It is not the receiver's fault if the shards of such an entry node are late.
        let slow = self.select(|follower| !follower.is_able() || follower.flow.is_doubted());
        let (Some(follower), Some(answers)) = (self.all.get_mut(&node), leader.peers.get(&node))
        else {
            return;
        };
        let is_coming = |value: &Delivery, is_overtaken: bool| {
            let Some(entry) = value.entry else {
                let handed_over_at = value.proposed_at + allowed.handed_over;
                return now < handed_over_at
                    || follower.under_way_since.is_some_and(|since| since <= handed_over_at)
                    || replicator.awaiting_relay(value.slot).contains(node);
            };
            let age = now.since(value.proposed_at);
            if allowed.is_idle && age > allowed.deadline_if_lost + REPORT_DELAY {
                return false;
            }
            let is_unlikely = is_overtaken || slow.contains(entry);
            let wait = if is_unlikely { allowed.deadline_if_lost } else { allowed.deadline };
            age < wait + allowed.transfer(value.payload_bytes)
        };
        let weight = follower.deliveries.expire(answers.applied, is_coming);
        follower.flow.note_arrived(now, weight);
    }
}

/// How late new values reach `follower`, which may take `slack` longer than the quorum.
fn delay_of(
    follower: &Follower,
    leader: &Leader,
    replicator: &Replicator,
    slack: Duration,
) -> Delay {
    let (time, bytes) = follower.deliveries.behind(leader.commit, replicator.chosen_at());
    let windows = bytes.saturating_sub(leader.in_flight.bytes()) / replicator.limit_bytes();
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

/// Beside those in flight, a follower may lack so many times as many bytes. By default, that is half of
/// what the transport queues for a peer.
const SLACK_WINDOWS: usize = 4;
/// Shorter values take less than a tenth of a second, even at 10 Mbit/s.
const SKEWED_BYTES: u64 = 100_000;
/// The bytes a second that heartbeats and greetings alone do not reach.
const IDLE_INTAKE: u64 = 8000;
/// A report covers the last second, and comes once a second.
const REPORT_DELAY: Duration = Duration::from_secs(2);
