//! A leader's inputs: acknowledgements, answers to heartbeats, and its timer.

use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::message::Ack;
use crate::paxos::spreading::Resend;
use crate::paxos::{Paxos, PeerView, Role};
use crate::time::Instant;
use crate::types::{Ballot, NodeSet, Slot};

/// What a node says of itself in its answer to a heartbeat.
#[derive(Clone, Copy)]
pub(in crate::paxos) struct Reply {
    pub(in crate::paxos) applied: Slot,
    pub(in crate::paxos) durable: Slot,
    pub(in crate::paxos) is_low: bool,
}

impl Paxos {
    pub(in crate::paxos) fn handle_accepted(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        applied: Slot,
        acks: &[Ack],
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        if ballot > leader.ballot || !enforced(Rule::AcksOfThisBallot, ballot == leader.ballot) {
            return;
        }
        let Some(known) = leader.peers.get(&from).map(|peer| peer.applied) else { return };
        let (followers, replicator) = (&mut self.health.followers, &mut self.spreading.replicator);
        let is_first = followers.hear(now, from);
        let is_peer = from != self.own;
        if is_peer && applied > known {
            if is_first {
                // This peer is sent everything below, and not only what has come near enough.
                leader.note_applied(from, applied);
            }
            // The slots are chosen, but perhaps with other values than this ballot's, so they are
            // fetched (rule 10).
            self.acceptor.hear_chosen(applied);
        }
        for ack in acks {
            if is_peer {
                replicator.note_arrived(now, ack.slot(), from);
                followers.note_arrived(now, ack.slot(), from);
            }
            if let Some(proposal) = leader.count(from, ack, |open| replicator.sends_copies(open)) {
                replicator.note_counted(now, proposal);
                if proposal.meta.payload_bytes > 0 {
                    followers.note_space(now, from);
                }
            }
        }
        self.advance_commit();
        if is_peer {
            self.note_applied(now, from, applied);
        }
        if is_first {
            self.send_again(now, Resend::To(NodeSet::one(from)));
        }
    }

    /// Takes a promise that came after the decision as a sign of life, and nothing else (rule 6).
    pub(in crate::paxos) fn hear_late_promise(&mut self, now: Instant, from: u8, ballot: Ballot) {
        if self.leader == Some(ballot) {
            self.handle_accepted(now, from, ballot, Slot::ZERO, &[]);
        }
    }

    /// Moves the commit over the next slots that are chosen.
    pub(in crate::paxos) fn advance_commit(&mut self) {
        let Role::Leader(leader) = &mut self.role else { return };
        let before = leader.commit;
        leader.choose_applied(&self.acceptor);
        while let Some(slot) = leader.commit_next() {
            self.spreading.replicator.note_chosen(slot);
        }
        if leader.commit > before {
            self.acceptor.learn_commit(leader.ballot, leader.commit);
        }
    }

    pub(in crate::paxos) fn handle_heartbeat_reply(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        sequence: u64,
        reply: Reply,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        if !leader.count_reply(from, ballot, sequence, reply.durable) {
            return;
        }
        if breaks(Mutant::LeaseFromReply) {
            leader.heartbeats.push(sequence, now, self.config.timing.lease());
        }
        self.health.followers.note_disk(now, from, reply.is_low);
        self.spreading.replicator.note_confirmers(now, leader, &self.health);
        self.handle_accepted(now, from, ballot, reply.applied, &[]);
    }

    /// What a linearizable read must wait for: the heartbeat that confirms this leadership (compare
    /// [`Self::confirmed_sequence`]), and the read index, the slot that must be applied. `None` if
    /// this node does not lead.
    pub fn read_point(&mut self) -> Option<(u64, Slot)> {
        let point = self.view().leading()?.read_point();
        self.spreading.replicator.want_heartbeat();
        Some(point)
    }

    /// The newest heartbeat confirmed by more than N - Q1 nodes; 0 if this node does not lead. It
    /// is also 0 while a configuration is applied but not yet in force at the leader: other members
    /// may have decided later slots already.
    pub fn confirmed_sequence(&self) -> u64 {
        self.view().leading().map_or(0, |leader| leader.confirmed(self.acceptor.applied))
    }

    /// What a leader knows of the others.
    pub fn peers(&self) -> Vec<PeerView> {
        let Some(leader) = self.view().leading() else { return Vec::new() };
        let (alive, low) = (self.health.followers.alive(), self.health.followers.low());
        let others = leader.peers.iter().filter(|(node, _)| **node != self.own);
        let views = others.map(|(node, peer)| PeerView {
            node: *node,
            is_alive: alive.contains(*node),
            applied: peer.applied,
            durable: peer.durable,
            is_low: low.contains(*node),
        });
        views.collect()
    }

    /// A leader's periodic work: heartbeat, who is alive, step-down, what must be sent again.
    pub(in crate::paxos) fn tick_leader(&mut self, now: Instant) {
        let Role::Leader(leader) = &mut self.role else { return };
        if now < leader.heartbeat_at {
            return;
        }
        let timeouts = &self.settings.timeouts;
        let overslept = now.since(leader.heartbeat_at);
        leader.heartbeat_at =
            now + self.health.links.heartbeat_interval(&self.config.timing, timeouts);
        leader.is_heartbeat_due = true;
        leader.commit_history.note(now, leader.commit, timeouts.keeping_up);
        self.spreading.replicator.note_links(&self.health, timeouts);
        let (health, view, _) = self.health_mut();
        let roll = health.review_followers(now, view, overslept);

        let Role::Leader(leader) = &mut self.role else { return };
        if !enforced(Rule::LeaderHearsQuorum, leader.can_work_with(roll.heard)) {
            return self.step_down(now, "too few nodes are reachable");
        }
        let alive = self.health.followers.alive().without(NodeSet::one(self.own));
        let timeout = self.settings.timeouts.lacking_slots;
        if leader.is_lacking(now, self.acceptor.applied, alive, timeout) {
            // The node that had applied the missing slot is gone. Because of its promise, this
            // leader has not recovered what the others accepted there. A new campaign does so.
            return self.campaign_again(now, "no node has the values chosen before its election");
        }
        self.serve_anew(now, roll.change);
        self.send_again(now, Resend::Overdue);
        self.mark_durable();
        self.leave_full_disk(now);
        self.leave_if_behind(now);
        self.withdraw_without_room(now);
    }

    /// Ends this leadership, and asks for promises at a higher ballot at once.
    pub(in crate::paxos) fn campaign_again(&mut self, now: Instant, why: &str) {
        let Some(released) = self.view().leading().map(|leader| leader.ballot) else { return };
        self.step_down(now, why);
        self.campaign(self.next_ballot(), released);
    }

    /// When the next timer of a leader is due.
    pub(in crate::paxos) fn leader_timeout(&self) -> Option<Instant> {
        let heartbeat_at = self.view().leading()?.heartbeat_at;
        Some(
            self.spreading
                .replicator
                .poll_timeout()
                .map_or(heartbeat_at, |at| at.min(heartbeat_at)),
        )
    }
}
