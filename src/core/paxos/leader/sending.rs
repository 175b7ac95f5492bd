//! What a leader sends its followers: values in flight, perhaps again, commits and heartbeats.

use super::{Leader, PeerState, cut, place_of};
use crate::config::Timeouts;
use crate::mutant::{Mutant, breaks};
use crate::paxos::acceptor::is_near;
use crate::paxos::assignment::due;
use crate::paxos::message::{Message, ShardedValue};
use crate::paxos::{Paxos, Role};
use crate::time::Instant;
use crate::types::{NodeSet, Slot};
use std::collections::BTreeMap;

/// What is sent again, and to whom.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::paxos) enum Resend {
    /// Overdue values, to all nodes.
    Overdue,
    /// All values in flight, to all nodes, because an assignment has changed.
    Everything,
    /// All values in flight, to these nodes, which may have missed some.
    To(NodeSet),
    /// The same for nodes that were dead or left out. They get no more shards than are needed.
    Back(NodeSet),
    /// The values above a slot, to one node that has come near enough to accept them.
    Above(u8, Slot),
    /// One value, to all nodes, because the leader has recalled it.
    Only(Slot),
}

impl Paxos {
    /// Sends everything in flight again to a peer that restarted, or whose queue was full.
    pub(in crate::paxos) fn send_again_to(&mut self, now: Instant, node: u8) {
        self.send_again(now, Resend::To(NodeSet::one(node)));
    }

    /// Sets the sending time of the oldest message still on its way to `node`; `None` if all have
    /// arrived or were given up. A leader's driver calls this before [`Self::handle_timeout`].
    pub fn handle_under_way(&mut self, node: u8, since: Option<Instant>) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(peer) = leader.peers.get_mut(&node)
        {
            peer.under_way_since = since;
        }
    }

    /// Sends values in flight again. The transport is reliable while both sides live, and repeated
    /// values slow down a slow link. So each repetition waits twice as long as the last one, and a
    /// value that is still on its way is not repeated. A slot too far above what a node has applied
    /// is sent when the node has come near enough ([`Resend::Above`]), whatever time has passed.
    pub(in crate::paxos) fn send_again(&mut self, now: Instant, what: Resend) {
        if what == Resend::Back(NodeSet::EMPTY) {
            return;
        }
        let Timeouts { handed_over, accept_resend: timeout, .. } = self.settings.timeouts;
        let (own, ahead_slots) = (self.own, self.limits().accept_ahead_slots);

        let Role::Leader(leader) = &mut self.role else { return };
        let (mut to_self, mut dispersed) = (Vec::new(), Vec::new());
        // A node that comes back would get all that is in flight before the first value that needs it.
        let back = if let Resend::Back(nodes) = what { nodes } else { NodeSet::EMPTY };
        let relieved: Vec<NodeSet> = match what {
            Resend::Back(_) | Resend::Above(..) => {
                let open = leader.in_flight.iter().filter(|(_, proposal)| !proposal.is_chosen);
                open.map(|(_, open)| leader.relieved(back, open.meta.code, open.c)).collect()
            }
            Resend::Overdue | Resend::Everything | Resend::To(_) | Resend::Only(_) => Vec::new(),
        };
        let Leader { configuration, peers, in_flight, delays, chain, .. } = &mut **leader;
        for (at, proposal) in in_flight.open_mut().enumerate() {
            let to_whom = match what {
                Resend::Overdue if now < proposal.send_again_at => continue,
                Resend::Overdue => {
                    // The transport had the value soon after it was proposed, if not at once.
                    without_under_way(peers, proposal.sent_at + handed_over)
                        .without(chain.awaiting(proposal.meta.slot()))
                }
                Resend::Only(slot) if proposal.meta.slot() != slot => continue,
                Resend::Everything | Resend::Only(_) => NodeSet::ALL,
                // Its holders choose it, and a recall would cost more than a later fetch.
                Resend::Back(_) if proposal.dispersed.is_some() => continue,
                Resend::To(nodes) | Resend::Back(nodes) => nodes,
                Resend::Above(_, slot) if proposal.meta.slot() <= slot => continue,
                Resend::Above(node, _) => NodeSet::one(node),
            };
            delays.handle_sent_again(proposal.meta.slot(), to_whom);
            let epoch = proposal.meta.epoch;
            let mut is_sent = false;
            for (to, peer) in peers.iter_mut().map(|(to, peer)| (*to, peer)) {
                let home = place_of(configuration, &self.acceptor.epochs, epoch, to);
                let held = proposal.acks.of(to);
                let is_relieved = relieved.get(at).is_some_and(|nodes| nodes.contains(to));
                let c = if is_relieved { 1 } else { proposal.c };
                let missing = due(proposal.meta.code, home, c, held);
                let is_able =
                    peer.is_able() && is_near(peer.applied, proposal.meta.slot(), ahead_slots);
                if missing.is_empty() || !is_able || !to_whom.contains(to) {
                    continue;
                }
                if proposal.dispersed.is_some() {
                    dispersed.push(proposal.meta.id);
                    break;
                }
                let shards = cut(&proposal.shards, missing);
                let value = ShardedValue { meta: proposal.meta.clone(), shards };
                if to == own {
                    to_self.push(value);
                } else {
                    proposal.sent_at = now;
                    peer.outgoing.push(value);
                    is_sent = true;
                }
            }
            match what {
                Resend::Overdue => {
                    proposal.tries =
                        (proposal.tries + u32::from(is_sent)).min(TIMEOUT_DOUBLINGS_MAX);
                    proposal.send_again_at = now + timeout * (1 << proposal.tries);
                }
                Resend::Above(..) if is_sent => {
                    proposal.send_again_at = proposal.send_again_at.min(now + timeout);
                }
                Resend::Everything
                | Resend::To(_)
                | Resend::Back(_)
                | Resend::Above(..)
                | Resend::Only(_) => {}
            }
        }
        let ballot = leader.ballot;
        for value in to_self {
            self.accept_own(ballot, value);
        }
        dispersed.into_iter().for_each(|value| self.recall(now, value));
    }

    /// Notes that `node` has applied up to `applied`, and sends it what is now near enough.
    pub(in crate::paxos) fn come_nearer(&mut self, now: Instant, node: u8, applied: Slot) {
        let ahead_slots = self.limits().accept_ahead_slots;
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(peer) = leader.peers.get_mut(&node).filter(|peer| applied > peer.applied) else {
            return;
        };
        let reached = Slot(peer.applied.0.saturating_add(ahead_slots));
        if peer.is_too_far {
            peer.flow.note_fetched(now, applied.0 - peer.applied.0);
        }
        peer.applied = applied;
        if reached.next() < leader.next_slot && !breaks(Mutant::OffersByClock) {
            self.send_again(now, Resend::Above(node, reached));
        }
    }

    /// Turns the collected entries into messages, few for each peer.
    pub(in crate::paxos) fn flush_leader(&mut self, now: Instant) {
        let lease = self.config.timing.lease();
        let tell_at = now + self.config.timing.commit();
        let page_bytes = self.limits().page_bytes;
        let own = self.own;
        self.come_nearer(now, own, self.acceptor.applied);
        let Role::Leader(leader) = &mut self.role else { return };
        let (ballot, commit) = (leader.ballot, leader.commit);
        let is_due = std::mem::take(&mut leader.is_heartbeat_due);
        let asked = leader.confirmers.take_receivers(now, is_due);
        let is_telling = leader.tell_at.is_some_and(|at| at <= now);
        let mut is_waiting = false;
        let ready = &mut self.effects.ready;
        let commit_for = |to: u8| match self.reports.of(to) {
            Some(_) => commit,
            None => leader.chain.commit_for_older(to, commit),
        };
        for (to, peer) in leader.peers.iter_mut().filter(|(to, _)| **to != own) {
            let commit = commit_for(*to);
            let is_heartbeat = asked.is_some_and(|asked| asked.contains(*to))
                && peer.deliveries.before(commit) == commit;
            let is_untold = peer.is_able() && peer.told < commit && !is_heartbeat;
            if !peer.outgoing.is_empty() || is_untold && is_telling {
                // About as many entries will follow.
                let room = Vec::with_capacity(peer.outgoing.len());
                let entries = std::mem::replace(&mut peer.outgoing, room);
                let pages = Message::Accept { ballot, commit, entries }.paged(page_bytes);
                ready.extend(pages.into_iter().map(|page| (*to, page)));
                peer.told = commit;
            } else if is_heartbeat {
                peer.told = commit;
            }
            is_waiting |= peer.is_able() && peer.told < commit;
        }
        leader.tell_at = is_waiting.then(|| leader.tell_at.unwrap_or(tell_at));
        if let Some(asked) = asked {
            leader.sequence += 1;
            let sequence = leader.sequence;
            leader.heartbeats.push(sequence, now, lease);
            leader.confirmers.note_sent(now, sequence);
            let others = leader.peers.iter().filter(|(to, _)| **to != own && asked.contains(**to));
            ready.extend(others.map(|(to, peer)| {
                // The follower fetches what this commit covers (rule 29).
                let commit = peer.deliveries.before(commit_for(*to));
                (*to, Message::Heartbeat { ballot, sequence, commit })
            }));
        }
    }
}

/// The nodes to which nothing that was sent up to `given_at` is still on its way.
fn without_under_way(peers: &BTreeMap<u8, PeerState>, given_at: Instant) -> NodeSet {
    let has_all = |peer: &PeerState| peer.under_way_since.is_none_or(|since| since > given_at);
    peers.iter().filter(|(_, peer)| has_all(peer)).map(|(node, _)| *node).collect()
}

const TIMEOUT_DOUBLINGS_MAX: u32 = 5;
