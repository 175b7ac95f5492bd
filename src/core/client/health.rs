//! The health and load of each node, as a client sees it, and the choice of a node for an eventual
//! read.
//!
//! The choice is the better of two random nodes (Mitzenmacher, "The Power of Two Choices"), by
//! latency and outstanding requests. Load thus spreads and never moves to one node all at once. A
//! slow node gets only an occasional read, through which it can return. A silent one gets none: the
//! machine itself asks it until it answers.

use super::ClientMachine;
use super::long_waits::Watch;
use super::operation::{PendingOperation, Token};
use crate::kv::Op;
use crate::time::{Duration, Instant};
use crate::types::{Bytes, NodeId, ReadMode};
use std::net::SocketAddr;

/// The load of a node, as a client sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeLoad {
    /// Id of the node.
    pub node: NodeId,
    /// Recent latency of eventual reads; zero if unknown.
    pub latency: Duration,
    /// Number of requests that it has not answered.
    pub outstanding: usize,
    /// True if the node was silent and has not answered since.
    pub is_suspected: bool,
}

/// The state of one node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NodeHealth {
    /// True if the node is no longer a member.
    pub(super) is_gone: bool,
    /// Time of the last message from it.
    pub(super) heard: Instant,
    /// Hints to the node are ignored until then; [`Instant::ZERO`] if it has answered since.
    pub(super) suspected: Instant,
    /// The machine's own question to the node, as long as the node is suspected.
    pub(super) trial: Option<Token>,
    /// The node lags, and gets no puts or reads that others can take until then.
    pub(super) behind_until: Instant,
    /// The node is asked last for shards until then.
    pub(super) lacks_until: Instant,
    /// The length of the last such time; zero if the node has sent a shard since.
    pub(super) rest: Duration,
    pub(super) watch: Watch,
    /// Number of attempts without a reply.
    outstanding: usize,
    /// Since when there has always been at least one such attempt.
    busy_since: Instant,
    /// Smoothed latency of eventual reads; `None` before the first.
    latency: Option<Duration>,
    measured: Instant,
}

impl NodeHealth {
    /// Records that an attempt is sent.
    pub(super) fn begin(&mut self, now: Instant) {
        if self.outstanding == 0 {
            self.busy_since = now;
        }
        self.outstanding += 1;
    }

    /// Records that an attempt has ended.
    pub(super) const fn end(&mut self) {
        self.outstanding -= 1;
    }

    /// Records that an eventual read took this long. The latency is a mean over time, not over
    /// reads, so a trial after a long pause counts in full.
    pub(super) fn observe(&mut self, now: Instant, took: Duration) {
        let whole = SMOOTHING.as_nanos();
        let new = now.since(self.measured).as_nanos().min(whole);
        let old = self.latency.unwrap_or(took).as_nanos();
        let nanos = (old * (whole - new) + took.as_nanos() * new) / whole;
        self.latency = Some(Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX)));
        self.measured = now;
    }

    /// The recent latency of reads; zero if it is unknown.
    pub(super) fn latency(&self) -> Duration {
        self.latency.unwrap_or_default()
    }

    /// The expected wait of another read. Silence counts before any attempt is given up.
    fn cost(&self, now: Instant) -> u128 {
        if self.outstanding == 0 {
            return self.latency().as_nanos();
        }
        let silence = now.since(self.heard.max(self.busy_since));
        // A node of unknown latency gets one read at a time.
        let latency = self.latency.unwrap_or(Duration::MAX).max(silence);
        latency.as_nanos() * (self.outstanding as u128 + 1)
    }

    /// True unless the node is silent or lags.
    fn is_usable(&self, now: Instant) -> bool {
        self.suspected == Instant::ZERO && self.behind_until <= now
    }

    /// True if the node is idle and has not been measured recently.
    fn is_due(&self, now: Instant) -> bool {
        let is_old = self.latency.is_none() || self.measured + SMOOTHING <= now;
        self.outstanding == 0 && self.is_usable(now) && is_old
    }
}

impl ClientMachine {
    /// The load of each member, as this client sees it.
    pub fn loads(&self) -> impl Iterator<Item = NodeLoad> {
        let members = self.members.iter().zip(&self.health);
        members.filter(|(_, health)| !health.is_gone).map(|(member, health)| NodeLoad {
            node: member.id,
            latency: health.latency(),
            outstanding: health.outstanding,
            is_suspected: health.suspected > Instant::ZERO,
        })
    }

    /// Marks a member as silent, and asks it until it answers. No caller's read waits for that.
    pub(super) fn suspect(&mut self, now: Instant, member: usize, until: Instant) {
        let health = &mut self.health[member];
        (health.suspected, health.latency) = (until, None);
        if health.trial.is_none() {
            let op = Op::Scan { start: Bytes::new(), limit: 0 };
            let trial = PendingOperation::new(0, op, Some(member), NEVER);
            let token = self.insert(trial.reading(ReadMode::Eventual, None));
            self.health[member].trial = Some(token);
            self.back_off(now, token);
        }
    }

    /// Notes an answer from `address`.
    pub(super) fn hear(&mut self, now: Instant, address: SocketAddr) {
        for place in 0..self.members.len() {
            if self.members[place].address == address {
                self.health[place].heard = now;
                self.trust(place);
            }
        }
    }

    /// Ends the suspicion of a member that has answered or left.
    pub(super) fn trust(&mut self, member: usize) {
        self.health[member].suspected = Instant::ZERO;
        if let Some(trial) = self.health[member].trial.take() {
            self.withdraw(trial);
        }
    }

    /// The place of the member that gets a read which any node can answer.
    pub(super) fn choose_reader(&mut self, now: Instant, mode: ReadMode) -> usize {
        let mut usable = self.places(|health| health.is_usable(now));
        if self.rng.below(TRIAL_IN) == 0 {
            let due = self.places(|health| health.is_due(now));
            if let Some(tried) = self.draw(&due) {
                return tried;
            }
        }
        if usable.is_empty() {
            usable = self.places(|_| true);
        }
        let Some(one) = self.draw(&usable) else { return self.guess };
        usable.retain(|place| *place != one);
        let other = self.draw(&usable).unwrap_or(one);
        if self.read_cost(now, other, mode) < self.read_cost(now, one, mode) { other } else { one }
    }

    /// What it costs to send `member` a read in `mode`, or a part of one.
    pub(super) fn read_cost(&self, now: Instant, member: usize, mode: ReadMode) -> u128 {
        let health = &self.health[member];
        // The strong reads of all nodes wait for messages of the leader, so its queue must stay short.
        let is_spared =
            self.leader == Some(member) && mode != ReadMode::Eventual && health.outstanding > 0;
        health.cost(now) * if is_spared { LEADER_WEIGHT } else { 1 }
    }

    /// The place of the member that gets a large put. Members take turns, because all links must carry
    /// as much. A slow one is passed over while it has far more open requests than most.
    pub(super) fn choose_entry_node(&mut self, now: Instant) -> usize {
        let mut usable = self.places(|health| health.is_usable(now));
        let open = |place: &usize| self.health[*place].outstanding;
        let mut counts = Vec::from_iter(usable.iter().map(open));
        counts.sort_unstable();
        let median = counts.get(counts.len().saturating_sub(1) / 2).copied().unwrap_or(0);
        usable.retain(|place| open(place) <= 2 * median + 1);
        let next = match self.entry_nodes.last {
            Some(last) => usable.iter().find(|place| **place > last).or(usable.first()).copied(),
            None => self.draw(&usable),
        };
        self.entry_nodes.last = next;
        next.unwrap_or(self.guess)
    }

    /// Places of the members for which `is_wanted` holds.
    fn places(&self, is_wanted: impl Fn(&NodeHealth) -> bool) -> Vec<usize> {
        let all = self.health.iter().enumerate();
        let wanted = all.filter(|(_, health)| !health.is_gone && is_wanted(health));
        wanted.map(|(place, _)| place).collect()
    }

    fn draw(&mut self, places: &[usize]) -> Option<usize> {
        let at = self.rng.below(places.len().max(1) as u64);
        places.get(usize::try_from(at).unwrap_or(0)).copied()
    }

    /// Panics if attempts are miscounted.
    pub(super) fn check_health(&self) {
        for (place, health) in self.health.iter().enumerate() {
            let states = self.operations.values().map(|operation| operation.state);
            let there = states.filter(|state| state.member() == Some(place)).count();
            let there = there + self.direct.requests_at(place);
            assert_eq!(health.outstanding, there, "attempts at {}", self.members[place].id);
            let is_suspected = health.suspected > Instant::ZERO;
            assert_eq!(health.trial.is_some(), is_suspected, "{}", self.members[place].id);
        }
    }
}

/// The period over which latency is averaged.
const SMOOTHING: Duration = Duration::from_millis(100);
/// One in this many reads tries an idle node.
const TRIAL_IN: u64 = 32;
/// Costs grow with the square of a queue, so this leaves the leader a quarter of a follower's queue.
const LEADER_WEIGHT: u128 = 16;
/// The deadline of questions to silent nodes.
const NEVER: Instant = Instant::from_nanos(u64::MAX);
