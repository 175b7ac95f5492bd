//! Leader election: randomised timeouts, pre-vote, candidacy and stepping down.
//!
//! Elections decide nothing about what is chosen. A node campaigns only if as many nodes agree as a
//! leader needs to work, and no node agrees while it hears a live leader. So a node that was cut
//! off, or that alone cannot hear the leader, disturbs nobody.

pub(super) mod promises;
pub(super) mod voters;

use super::acceptor::barred::FOR_ADMISSION;
use super::acceptor::effects::Effect;
use super::message::Message;
use super::spreading::{Replicator, Resend};
use super::{Paxos, Role};
use crate::events::Level;
use crate::mutant::{Mutant, breaks};
use crate::rng::Rng;
use crate::time::{Duration, Instant};
use crate::types::{Ballot, NodeSet, Slot};
use promises::Candidacy;
use std::collections::BTreeMap;

/// When this node campaigns, at which ballots, and with what success.
#[derive(Debug)]
pub(super) struct Elections {
    /// Draws election timeouts, and nothing else: the rest of the machine has no random choices.
    rng: Rng,
    /// The time of the next campaign, unless a leader is heard before.
    at: Instant,
    leader_heard: Option<Instant>,
    /// The highest round seen in refusals.
    round_seen: u64,
    /// The number of pre-votes that this node has asked for since its start.
    pre_votes: u64,
    campaigns: u64,
    won: u64,
    /// The number of failed campaigns since this node last followed a leader or led.
    vain_campaigns: u32,
}

impl Elections {
    pub(super) fn new(now: Instant, seed: u64) -> Self {
        Self {
            rng: Rng::new(seed),
            at: now,
            leader_heard: None,
            round_seen: 0,
            pre_votes: 0,
            campaigns: 0,
            won: 0,
            vain_campaigns: 0,
        }
    }

    /// Notes that this node follows a leader. It then grants no votes for an election timeout.
    pub(super) fn hear_leader(&mut self, now: Instant) {
        self.leader_heard = Some(now);
        self.vain_campaigns = 0;
    }

    /// Notes that the leader has given up, so that votes may be granted at once.
    pub(super) fn forget_leader(&mut self) {
        self.leader_heard = None;
    }

    /// Notes that this node leads.
    pub(super) fn note_won(&mut self) {
        self.won += 1;
        self.vain_campaigns = 0;
    }

    /// True if several campaigns in a row have failed.
    pub(super) fn is_failing(&self) -> bool {
        self.vain_campaigns >= VAIN_CAMPAIGNS_MAX
    }
}

impl Paxos {
    pub(super) fn reset_election(&mut self, now: Instant) {
        let elections = &mut self.elections;
        // After failed campaigns this node waits longer, and leaves time to the others.
        let shortest = self.settings.timeouts.election * (1 << elections.vain_campaigns);
        let spread = u64::try_from(shortest.as_nanos()).unwrap_or(u64::MAX);
        let extra = Duration::from_nanos(elections.rng.below(spread.max(1)));
        elections.at = now + shortest + extra;
    }

    /// When [`Self::tick_election`] is due.
    pub(super) fn election_timeout(&self) -> Instant {
        self.elections.at + self.election_grace()
    }

    /// A campaign in progress keeps the full grace, since its promises share the links.
    fn election_grace(&self) -> Duration {
        if self.leader.is_some() || matches!(self.role, Role::PreCandidate { .. }) {
            self.health.links.election_grace(&self.settings.timeouts)
        } else {
            self.grace()
        }
    }

    /// A ballot of this node above all that it has promised or seen in refusals.
    pub(super) fn next_ballot(&self) -> Ballot {
        let round = self.elections.round_seen.max(self.acceptor.promised.round);
        Ballot { round, node: 0 }.next_for(self.node)
    }

    /// The number of elections that this node has won since its start.
    pub fn elections_won(&self) -> u64 {
        self.elections.won
    }

    /// The number of campaigns since the start. If it is far above the elections won in the whole
    /// cluster, candidates keep overtaking each other.
    pub fn campaigns(&self) -> u64 {
        self.elections.campaigns
    }

    /// Returns to following. The next leader finds the values in flight at the acceptors.
    pub(super) fn step_down(&mut self, now: Instant, why: &str) {
        let ballot = match &self.role {
            Role::Follower => return,
            Role::PreCandidate { ballot, .. } => *ballot,
            Role::Candidate(candidacy) => candidacy.ballot,
            Role::Leader(leader) => leader.ballot,
        };
        self.trace(|| format!("abandons {ballot}: {why}"));
        if matches!(self.role, Role::Leader(_)) {
            self.events.push(Level::Info, format!("steps down from {ballot}: {why}"));
        }
        if self.leader == Some(ballot) {
            self.leader = None;
        }
        self.note_vain_campaign();
        if let Role::Leader(_) = std::mem::replace(&mut self.role, Role::Follower) {
            self.health.followers = Default::default();
            self.spreading.replicator = Replicator::new(now, &self.settings);
        }
        self.reset_election(now);
    }

    /// True while a long promise may be under way to or from this node. Another campaign would only
    /// have it sent again.
    fn is_electing(&self) -> bool {
        match self.role {
            Role::Candidate(_) => self.health.is_receiving_from(NodeSet::ALL),
            Role::Follower if self.leader.is_none() => {
                self.health.links.receivers.contains(self.promised().owner().0)
            }
            Role::Follower | Role::PreCandidate { .. } | Role::Leader(_) => false,
        }
    }

    /// Counts a campaign that ends without a leadership. Following or leading resets the count.
    fn note_vain_campaign(&mut self) {
        if matches!(self.role, Role::Candidate(_)) {
            let vain = &mut self.elections.vain_campaigns;
            *vain = (*vain + 1).min(VAIN_CAMPAIGNS_MAX);
        }
    }

    /// True if the leader's heartbeats probably wait behind a value that is still arriving. That
    /// happens when a queue builds up faster than it can be measured.
    fn is_receiving_from_leader(&self, now: Instant) -> bool {
        let is_recent = |heard: Instant| now.since(heard) < self.settings.timeouts.grace_max;
        let senders = self.health.links.active_senders;
        self.elections.leader_heard.is_some_and(is_recent)
            && self.leader.is_some_and(|ballot| senders.contains(ballot.owner().0))
    }

    pub(super) fn tick_election(&mut self, now: Instant) {
        if now < self.election_timeout() || matches!(self.role, Role::Leader(_)) {
            return;
        }
        if self.is_electing() {
            return self.reset_election(now);
        }
        if self.is_receiving_from_leader(now) {
            self.elections.at = self.elections.at + self.settings.timeouts.election_postponed;
            return;
        }
        self.leader = None;
        self.note_vain_campaign();
        self.reset_election(now);
        self.probe();
        if self.is_barred {
            return self.ask_for_admission();
        }
        if !self.view().has_vote() {
            return self.step_down(now, "is not a member");
        }
        if self.acceptor.is_stateless() || self.catch_up.restoring.is_under_way() {
            return;
        }
        let ballot = self.next_ballot();
        let asked = if breaks(Mutant::SkipsPreVote) { NodeSet::ALL } else { NodeSet::EMPTY };
        let granted = asked.union(NodeSet::one(self.own));
        self.role = Role::PreCandidate { ballot, granted };
        self.trace(|| format!("starts a pre-vote at {ballot}"));
        // A late answer was true at an earlier time, so it does not count for this question.
        self.elections.pre_votes += 1;
        self.broadcast(&Message::PreVote { ballot, number: self.elections.pre_votes });
        self.try_campaign(now);
    }

    pub(super) fn handle_pre_vote(&mut self, now: Instant, from: u8, ballot: Ballot, number: u64) {
        if self.is_barred {
            // The answer names no promise, because a barred node cannot admit another one.
            let promised = Ballot::ZERO;
            let reply = Message::PreVoteReply { ballot, number, is_granted: false, promised };
            return self.send(from, reply);
        }
        if self.is_turned_away(from) {
            return;
        }
        let promised = self.acceptor.promised;
        if number == FOR_ADMISSION {
            // A node that takes part vouches for the asker, even before its own first promise.
            let promised = promised.max(Ballot { round: 1, node: 0 });
            let reply = Message::PreVoteReply { ballot, number, is_granted: false, promised };
            return self.send(from, reply);
        }
        let hears_leader = match &self.role {
            Role::Leader(_) => true,
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => {
                self.elections.leader_heard.is_some_and(|heard| {
                    now.since(heard)
                        < self.settings.timeouts.election
                            + self.health.links.election_grace(&self.settings.timeouts)
                })
            }
        };
        let is_bound = self.granted.binds(now, Ballot::ZERO);
        let is_stateless = self.acceptor.is_stateless();
        let is_granted =
            ballot > promised && !hears_leader && !is_bound && !is_stateless && !self.is_electing();
        self.send(from, Message::PreVoteReply { ballot, number, is_granted, promised });
        if is_stateless && !hears_leader {
            // Perhaps no node can lead without this vote, so this node restores its state at once.
            // If it hears a leader, the asker may just be cut off, and this node catches up as
            // usual.
            let next = self.acceptor.applied.next();
            self.run_catch_up(now, |catch_up, context| {
                catch_up.start_restore(now, context, from, next)
            });
        }
    }

    pub(super) fn handle_pre_vote_reply(
        &mut self,
        now: Instant,
        from: u8,
        number: u64,
        is_granted: bool,
        promised: Ballot,
    ) {
        if number == FOR_ADMISSION {
            return;
        }
        self.elections.round_seen = self.elections.round_seen.max(promised.round);
        let Role::PreCandidate { granted, .. } = &mut self.role else { return };
        if number == self.elections.pre_votes && is_granted {
            granted.insert(from);
            self.try_campaign(now);
        }
    }

    fn try_campaign(&mut self, now: Instant) {
        let Role::PreCandidate { ballot, granted } = &self.role else { return };
        let ballot = *ballot;
        // A candidate that could win but not work would block others. Its own lease binds this
        // node, too.
        let is_bound = self.granted.binds(now, Ballot::ZERO);
        let granted = granted.intersection(self.acceptor.epochs.current.ids());
        if granted.count() < self.quorums().working || is_bound {
            return;
        }
        self.campaign(ballot, Ballot::ZERO);
    }

    /// Campaigns at `ballot`. The leader of `released` has given up its lease.
    pub(super) fn campaign(&mut self, ballot: Ballot, released: Ballot) {
        if ballot <= self.acceptor.promised {
            return;
        }
        // Rule 9: the candidate's own ballot is durable before its first Prepare.
        self.elections.campaigns += 1;
        self.promise(ballot);
        self.effects.hold(Effect::Prepare { ballot });
        self.role = Role::Candidate(Candidacy {
            ballot,
            attempt: 1,
            is_asking: false,
            released,
            withdrawal: None,
            promises: BTreeMap::new(),
        });
    }

    /// Asks for promises, once the candidate's ballot is durable.
    pub(super) fn start_prepare(&mut self, now: Instant, ballot: Ballot) {
        let Role::Candidate(candidacy) = &mut self.role else { return };
        if candidacy.ballot != ballot {
            return;
        }
        candidacy.is_asking = true;
        let (attempt, released) = (candidacy.attempt, candidacy.released);
        self.trace(|| format!("campaigns at {ballot}"));
        self.broadcast(&Message::Prepare { ballot, attempt, released });
        let own = self.own;
        self.start_promise(now, own, ballot, attempt);
    }

    pub(super) fn handle_nack(&mut self, now: Instant, promised: Ballot) {
        self.elections.round_seen = self.elections.round_seen.max(promised.round);
        let own = match &self.role {
            Role::Candidate(candidacy) => candidacy.ballot,
            Role::Leader(leader) => leader.ballot,
            Role::Follower | Role::PreCandidate { .. } => return,
        };
        if promised > own {
            self.step_down(now, "a higher ballot was promised");
        }
    }

    pub(super) fn handle_heartbeat(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        sequence: u64,
        commit: Slot,
    ) {
        if !self.follow(now, from, ballot) {
            return;
        }
        self.grant_lease(now, ballot);
        self.acceptor.learn_commit(ballot, commit);
        self.run_catch_up(now, |catch_up, context| catch_up.hear_missed(context, ballot, commit));
        self.mark_durable();
        let (applied, is_low) = (self.acceptor.applied, self.is_low);
        let durable = self.durable();
        self.send(from, Message::HeartbeatReply { ballot, sequence, applied, durable, is_low });
    }

    /// Sends a restarted peer again what it may have forgotten.
    pub fn handle_peer_restarted(&mut self, now: Instant, node: u8) {
        let message = match &mut self.role {
            Role::Follower => return,
            Role::Leader(leader) => {
                // Its disk may have lost what it held.
                if let Some(peer) = leader.peers.get_mut(&node) {
                    peer.durable = Slot::ZERO;
                }
                self.health.followers.note_restarted(node);
                return self.send_again(now, Resend::To(NodeSet::one(node)));
            }
            Role::PreCandidate { ballot, .. } => {
                Message::PreVote { ballot: *ballot, number: self.elections.pre_votes }
            }
            Role::Candidate(candidacy) => {
                candidacy.attempt += 1;
                if !candidacy.is_asking {
                    // Rule 9: this peer is asked with the others, when the ballot is durable.
                    return;
                }
                Message::Prepare {
                    ballot: candidacy.ballot,
                    attempt: candidacy.attempt,
                    released: candidacy.released,
                }
            }
        };
        self.send(node, message);
    }

    /// For an observer: the highest ballot, slot and heartbeat of this node that others can answer.
    pub fn reach(&self) -> Reach {
        let sequence = match &self.role {
            Role::Leader(leader) => leader.sequence,
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => 0,
        };
        Reach { ballot: self.acceptor.promised, slot: self.last(), sequence }
    }

    /// For an observer: true if this node, as candidate or leader, counts an answer of `node` to
    /// anything beyond `reach`.
    pub fn counts(&self, node: u8, reach: Reach) -> bool {
        match &self.role {
            Role::Follower | Role::PreCandidate { .. } => false,
            Role::Candidate(candidacy) => {
                candidacy.ballot > reach.ballot && candidacy.promises.contains_key(&node)
            }
            Role::Leader(leader) => {
                let peer = leader.peers.get(&node);
                let is_new = leader.ballot > reach.ballot;
                let mut later = leader.in_flight.iter().filter(|(slot, _)| *slot > reach.slot);
                peer.is_some_and(|peer| peer.confirmed > reach.sequence)
                    || is_new && self.health.followers.have_spoken().contains(node)
                    || later.any(|(_, proposal)| !proposal.acks.of(node).is_empty())
            }
        }
    }
}

/// How far a node has got: in ballots, slots, and heartbeats of its leadership.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// The highest ballot that the node has promised.
    pub ballot: Ballot,
    /// The last slot that it has accepted.
    pub slot: Slot,
    /// The number of the last heartbeat that it has sent.
    pub sequence: u64,
}

impl Reach {
    /// The higher value of the two in each field.
    #[must_use]
    pub fn max(self, other: Self) -> Self {
        Self {
            ballot: self.ballot.max(other.ballot),
            slot: self.slot.max(other.slot),
            sequence: self.sequence.max(other.sequence),
        }
    }
}

/// The most doublings of the election timeout after failed campaigns.
const VAIN_CAMPAIGNS_MAX: u32 = 2;
