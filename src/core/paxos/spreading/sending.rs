//! Which shards of a proposal each follower is sent, by which route, and when they are sent again.

use super::precedence::{LONG_VALUE_BYTES, Subject};
use super::recall::Dispersed;
use super::replicator::Sending;
use super::{Action, Context, Notice, Outgoing, Replicator, Spreading};
use crate::config::Limits;
use crate::mutant::{Mutant, breaks};
use crate::paxos::assignment::{due, leader_copy};
use crate::paxos::coders::Coders;
use crate::paxos::health::deliveries::Delivery;
use crate::paxos::leader::Leader;
use crate::paxos::leader::proposal::Proposal;
use crate::time::Instant;
use crate::types::{Code, NodeSet, ShardSet, Slot};

/// How a new proposal is to be sent.
pub(in crate::paxos) struct Plan {
    /// The number of shards for each node.
    pub(in crate::paxos) c: u8,
    /// Set if an entry node has sent the shards already.
    pub(in crate::paxos) dispersed: Option<Dispersed>,
}

/// A new proposal on its way.
pub(in crate::paxos) struct Started {
    /// The shards that the leader stores itself.
    pub(in crate::paxos) own: ShardSet,
    /// The nodes that it goes to.
    pub(in crate::paxos) able: NodeSet,
    pub(in crate::paxos) delivery: Delivery,
}

/// What is sent again, and to whom.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

impl Resend {
    /// What `node` needs now that it has applied more than `before`: the values that were too far
    /// ahead.
    pub(in crate::paxos) fn after_progress(
        leader: &Leader,
        limits: &Limits,
        node: u8,
        before: Slot,
    ) -> Option<Self> {
        let reached = Slot(before.0.saturating_add(limits.accept_ahead_slots));
        let has_more = reached.next() < leader.next_slot && !breaks(Mutant::OffersByClock);
        has_more.then_some(Self::Above(node, reached))
    }
}

impl Spreading {
    /// Sends the leader's new proposal in `slot` to the followers.
    pub(in crate::paxos) fn start(
        &mut self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        plan: Plan,
    ) -> Option<Started> {
        let (view, followers) = (context.view, &context.health.followers);
        let leader = view.leading()?;
        let proposal = leader.in_flight.get(slot)?;
        let (Plan { c, dispersed }, meta) = (plan, &proposal.meta);
        let able = followers.able_for(leader, slot, view.limits().accept_ahead_slots);
        let relieved = self.replicator.relieved(context, NodeSet::EMPTY, meta.code, c);
        let due_to = |node: u8| {
            let c = if relieved.contains(node) { 1 } else { c };
            due(meta.code, view.place_of(meta.epoch, node), c, ShardSet::EMPTY)
        };
        // Followers that disperse values of their own have no room on their links to relay others.
        let is_relayed = meta.code.k() == 1
            && meta.payload_bytes > 0
            && view.policy().is_relayed()
            && !self.replicator.has_offers();

        let mut direct = able.without(NodeSet::one(view.own));
        if let Some(dispersed) = &dispersed {
            self.announce(proposal, dispersed, std::mem::take(&mut direct));
        } else if is_relayed {
            direct = direct.without(self.replicator.relay(now, context, proposal, direct));
        }
        let payload_bytes = meta.payload_bytes as usize;
        let is_alone =
            payload_bytes >= LONG_VALUE_BYTES && leader.in_flight.bytes() < 2 * payload_bytes;
        if is_alone && dispersed.is_none() && !is_relayed {
            let input = self.replicator.policy_input(leader, followers);
            let needed = input.quorums.acks_needed(meta.code.k().into(), c.into());
            let (links, candidates) = (&context.health.links, input.alive.without(relieved));
            self.precedence.begin(
                links,
                Subject::Proposal(slot),
                context.senders(),
                candidates,
                needed,
            );
        }
        for to in direct.iter() {
            self.replicator.queue(to, proposal.with_shards(due_to(to)));
        }
        let own = if dispersed.is_some() {
            proposal.shards.iter().map(|shard| shard.index).collect()
        } else if view.config.leader_copy {
            // More shards on the leader do no harm: the choice rule counts what each node acknowledged.
            leader_copy(meta, view.place_of(meta.epoch, view.own), view.limits().message_bytes())
        } else {
            due_to(view.own)
        };
        if dispersed.is_some() || is_relayed || meta.code.k() > 1 {
            // A single follower can hold such a value up.
            self.replicator.watch(now, view.timeouts);
        }
        let entry = dispersed.as_ref().map(|dispersed| dispersed.id.entry);
        self.replicator.begin(now, context, proposal, Plan { c, dispersed });
        Some(Started {
            own,
            able,
            delivery: Delivery { slot, proposed_at: now, entry, payload_bytes },
        })
    }

    /// Sends the proposal of a dispersed value, without shards, to `nodes`.
    fn announce(&mut self, proposal: &Proposal, dispersed: &Dispersed, nodes: NodeSet) {
        for to in nodes.iter() {
            let value = proposal.with_shards(ShardSet::EMPTY);
            let notice = Notice::Accept { value, is_counted: dispersed.holders.contains(to) };
            self.outgoing.push_back(Outgoing { to, id: dispersed.id, notice });
        }
    }

    /// Sends values in flight again. The transport is reliable while both sides live, and repeated
    /// values slow down a slow link. So each repetition waits twice as long as the last one, and a
    /// value that is still on its way is not repeated. A slot too far above what a node has applied
    /// is sent when the node has come near enough ([`Resend::Above`]), whatever time has passed.
    pub(in crate::paxos) fn send_again(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
        what: Resend,
    ) -> Vec<Action> {
        let (mut actions, mut recalled) = (Vec::new(), Vec::new());
        let Some(leader) = context.view.leading() else { return actions };
        if what == Resend::Back(NodeSet::EMPTY) {
            return actions;
        }
        for proposal in leader.in_flight.open() {
            if !self.replicator.send_one_again(now, context, proposal, what, &mut actions) {
                recalled.push(proposal.meta.id);
            }
        }
        for value in recalled {
            self.recall(now, context, coders, value, &mut actions);
        }
        actions
    }
}

impl Replicator {
    /// Begins to keep the times of a new proposal.
    fn begin(&mut self, now: Instant, context: Context<'_>, proposal: &Proposal, plan: Plan) {
        let slot = proposal.meta.slot();
        if let Some(leader) = context.view.leading()
            && leader.rules().policy.is_adaptive()
        {
            let shard_bytes = proposal.shards.first().map_or(0, |shard| shard.bytes.len());
            // The load is that which this value meets.
            self.delays
                .handle_load(leader.in_flight.bytes() - proposal.meta.payload_bytes as usize);
            self.delays.handle_proposed(now, slot, shard_bytes * usize::from(plan.c));
        }
        let payload_bytes = proposal.meta.payload_bytes as usize;
        let is_sent_from_here = plan.dispersed.is_none() && payload_bytes > 0;
        let sending = Sending {
            c: plan.c,
            permit: is_sent_from_here.then(|| self.window.admit(now, payload_bytes)),
            dispersed: plan.dispersed.map(Box::new),
            proposed_at: now,
            acked_at: now,
            sent_at: now,
            send_again_at: now + context.view.timeouts.accept_resend,
            tries: 0,
        };
        self.open.insert(slot, sending);
    }

    /// Sends a copied value along a chain of some of the `able` followers, and returns these.
    fn relay(
        &mut self,
        now: Instant,
        context: Context<'_>,
        proposal: &Proposal,
        able: NodeSet,
    ) -> NodeSet {
        let view = context.view;
        let Some(leader) = view.leading() else { return NodeSet::EMPTY };
        // A node that has answered a heartbeat follows this ballot, and so takes a relayed Accept.
        let following = leader.peers.iter().filter(|(_, peer)| peer.confirmed > 0);
        let following: NodeSet = following.map(|(node, _)| *node).collect();
        let relays = able.intersection(following).intersection(view.features.greeted);
        let home = |node: u8| view.place_of(proposal.meta.epoch, node);
        self.chain.send(
            now,
            proposal.with_shards(ShardSet::one(0)),
            relays,
            home,
            &context.health.links,
        )
    }

    /// See [`Context::relieved`]. Members are busy if they catch up or have just come `back`.
    fn relieved(&self, context: Context<'_>, back: NodeSet, code: Code, c: u8) -> NodeSet {
        let (Some(leader), 2..) = (context.view.leading(), c) else { return NodeSet::EMPTY };
        let followers = &context.health.followers;
        context.relieved(
            &self.policy_input(leader, followers),
            back.union(followers.catching_up()),
            code,
            c,
        )
    }

    /// The nodes to which `what` sends the value in `slot`; `None` if it is not about that value.
    fn receivers(
        &self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        what: Resend,
    ) -> Option<NodeSet> {
        let sending = self.open.get(slot)?;
        match what {
            Resend::Overdue if now < sending.send_again_at => None,
            Resend::Overdue => {
                // The transport had the value soon after it was proposed, if not at once.
                let given_at = sending.sent_at + context.view.timeouts.handed_over;
                let followers = &context.health.followers;
                let idle =
                    followers.select(|one| one.under_way_since.is_none_or(|at| at > given_at));
                Some(idle.without(self.chain.awaiting(slot)))
            }
            Resend::Only(only) if slot != only => None,
            Resend::Everything | Resend::Only(_) => Some(NodeSet::ALL),
            // Its holders choose it, and a recall would cost more than a later fetch.
            Resend::Back(_) if sending.dispersed.is_some() => None,
            Resend::To(nodes) | Resend::Back(nodes) => Some(nodes),
            Resend::Above(_, reached) if slot <= reached => None,
            Resend::Above(node, _) => Some(NodeSet::one(node)),
        }
    }

    /// Sends each node the shards of `proposal` that it lacks. False if the value must be recalled
    /// for that.
    fn send_one_again(
        &mut self,
        now: Instant,
        context: Context<'_>,
        proposal: &Proposal,
        what: Resend,
        actions: &mut Vec<Action>,
    ) -> bool {
        let (view, meta, slot) = (context.view, &proposal.meta, proposal.meta.slot());
        let (Some(leader), Some(receivers), Some(sending)) =
            (view.leading(), self.receivers(now, context, slot, what), self.open.get(slot))
        else {
            return true;
        };
        let (c, is_dispersed) = (sending.c, sending.dispersed.is_some());
        self.delays.handle_sent_again(slot, receivers);
        // A node that comes back would get all that is in flight before the first value that needs it.
        let relieved = match what {
            Resend::Back(back) => self.relieved(context, back, meta.code, c),
            Resend::Above(..) => self.relieved(context, NodeSet::EMPTY, meta.code, c),
            Resend::Overdue | Resend::Everything | Resend::To(_) | Resend::Only(_) => {
                NodeSet::EMPTY
            }
        };
        let able =
            context.health.followers.able_for(leader, slot, view.limits().accept_ahead_slots);
        let (mut is_sent, mut needs_recall) = (false, false);
        for to in able.intersection(receivers).iter() {
            let c = if relieved.contains(to) { 1 } else { c };
            let missing = due(meta.code, view.place_of(meta.epoch, to), c, proposal.acks.of(to));
            if missing.is_empty() {
                continue;
            }
            if is_dispersed {
                needs_recall = true;
            } else if to == view.own {
                actions.push(Action::AcceptOwn { slot, shards: missing });
            } else {
                self.queue(to, proposal.with_shards(missing));
                is_sent = true;
            }
        }
        if let Some(sending) = self.open.get_mut(slot) {
            sending.note_sent_again(now, context, what, is_sent);
        }
        !needs_recall
    }
}

impl Sending {
    fn note_sent_again(&mut self, now: Instant, context: Context<'_>, what: Resend, is_sent: bool) {
        let timeout = context.view.timeouts.accept_resend;
        if is_sent {
            self.sent_at = now;
        }
        if what == Resend::Overdue {
            self.tries = (self.tries + u32::from(is_sent)).min(DOUBLINGS_MAX);
            self.send_again_at = now + timeout * (1 << self.tries);
        } else if is_sent && matches!(what, Resend::Above(..)) {
            // For this node it is the first time, so it need not wait for the doubled timeout.
            self.send_again_at = self.send_again_at.min(now + timeout);
        }
    }
}

/// The most doublings of the wait before a value is sent again.
const DOUBLINGS_MAX: u32 = 5;
