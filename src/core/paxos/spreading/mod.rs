//! How the shards of a value reach the members: from the leader (`sending`), along a `chain`, or from
//! the follower that took the put (rule 28).
//!
//! A dispersed put has a stage at each node that takes part:
//!
//! ```text
//! entry node (`entry`)   HandingOut -> Proposed, or Overdue if the leader is silent
//! member (`buffer`)      its shards and the proposal come in any order; with both, it accepts
//! leader (`offers`)      Unopened -> Open -> Closed, when it is ready to be proposed or declined
//! leader (`recall`)      Awaited -> FromMembers -> FromEntry, if it needs further shards
//! ```
//!
//! Nothing here is durable, and nothing decides what is chosen (rule 8).
//! Source: S-Paxos (SRDS 2012), which separates the dissemination of values from their ordering.

mod buffer;
mod chain;
pub(super) mod confirmers;
mod entry;
mod offers;
mod precedence;
mod recall;
mod replicator;
mod sending;
#[cfg(test)]
mod tests;

pub(super) use buffer::Buffer;
pub(crate) use chain::{Hop, Route};
pub(crate) use entry::{Ended, Ending, Put};
pub(crate) use offers::Offered;
pub(crate) use precedence::Subject;
pub(super) use replicator::Replicator;
pub(super) use sending::{Plan, Resend};

use super::acceptor::dispersed::Announced;
use super::assignment::relieved;
use super::coders::{Coders, Rebuilt};
use super::health::Health;
use super::leader::proposal::Proposed;
use super::message::{DispersalId, DispersalMessage, RequestId};
use super::view::View;
use crate::config::policies::PolicyInput;
use crate::config::{InFlightLimit, Settings};
use crate::time::{Duration, Instant};
use crate::types::{Code, NodeSet, ShardSet, Slot, ValueId};
use std::collections::{BTreeMap, VecDeque};

/// This node's part in the spreading of all values.
#[derive(Debug)]
pub(crate) struct Spreading {
    /// Empty unless this node leads.
    pub(super) replicator: Replicator,
    pub(super) buffer: Buffer,
    entered: entry::Entered,
    /// The upper limit of the bytes that all entry nodes may take, by what this one has seen.
    entered_limit: InFlightLimit,
    outgoing: VecDeque<Outgoing>,
    precedence: precedence::Precedence,
    /// The number of values that this node has recalled as the leader.
    recalled_count: u64,
}

/// What the spreading of values may read.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) view: View<'a>,
    pub(super) health: &'a Health,
}

/// What the spreading of values asks of consensus.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// The leader's own acceptor is to record further shards of a proposal.
    AcceptOwn {
        slot: Slot,
        shards: ShardSet,
    },
    /// Shards of a dispersal have come after its proposal.
    AcceptBuffered {
        id: DispersalId,
        proposal: Announced,
    },
    /// A dispersed proposal is whole again.
    Recalled(Rebuilt),
    /// The leader is to leave its open slots to a new ballot, for this reason.
    CampaignAgain(&'static str),
    /// Only a mutant asks for this.
    GiveUpSlot(Slot),
    Trace(String),
}

/// A message about a dispersal that waits to be sent.
#[derive(Debug)]
pub(super) struct Outgoing {
    pub(super) to: u8,
    pub(super) id: DispersalId,
    pub(super) notice: Notice,
}

#[derive(Debug)]
pub(super) enum Notice {
    /// An Accept without shards. `is_counted` if the leader relies on the receiver to have its own.
    Accept { value: Proposed, is_counted: bool },
    /// Any other message.
    Step(DispersalMessage),
}

/// The most puts that a node keeps as their entry node, and their most bytes. Its buffer has the same.
#[derive(Clone, Copy, Debug)]
struct Bounds {
    count: usize,
    bytes: usize,
}

impl Context<'_> {
    fn grace(self) -> Duration {
        self.health.links.grace(self.view.timeouts)
    }

    /// The members that get only their home shard of a value of which the others get `c`, because
    /// those can choose it: the `busy` ones (rule 29), and all beyond a quorum if the policy says so.
    /// The sender and the leader belong to that quorum.
    fn relieved(self, input: &PolicyInput<'_>, busy: NodeSet, code: Code, c: u8) -> NodeSet {
        let busy = relieved(input, busy, code, c);
        let needed = input.quorums.acks_needed(code.k().into(), c.into());
        let free = input.alive.without(busy);
        if c == 1 || !self.view.policy().copies_to_quorum() || free.count() < needed {
            return busy;
        }
        let (links, senders) = (&self.health.links, self.senders().intersection(free));
        let count = needed.saturating_sub(senders.count());
        NodeSet::ALL.without(senders).without(links.nearest(
            free.without(senders),
            count,
            self.view.own,
        ))
    }

    /// This node, and the leader that it follows.
    fn senders(self) -> NodeSet {
        let leader = self.view.followed().map(|ballot| ballot.owner().0);
        leader.into_iter().chain([self.view.own]).collect()
    }

    /// The time for which an entry node waits for a put whose shards are delivered.
    fn max_wait(self) -> Duration {
        self.view.timeouts.dispersal + self.grace()
    }

    /// The time until which members and the leader remember a dispersal of which they hear `now`.
    fn kept_until(self, now: Instant) -> Instant {
        now + self.max_wait() * 2
    }
}

impl Spreading {
    pub(super) fn new(now: Instant, settings: &Settings) -> Self {
        Self {
            replicator: Replicator::new(now, settings),
            buffer: Buffer::default(),
            entered: entry::Entered::new(settings.window()),
            entered_limit: settings.entered.clone(),
            outgoing: VecDeque::new(),
            precedence: precedence::Precedence::default(),
            recalled_count: 0,
        }
    }

    /// Handles a message of the node `from` about the dispersal `id`.
    pub(super) fn handle_message(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
        from: u8,
        id: DispersalId,
        message: DispersalMessage,
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        match message {
            DispersalMessage::Disperse { value, advice, client } => {
                let (ballot, payload_bytes) = (value.meta.id.origin, value.meta.payload_bytes);
                let shards =
                    self.keep_shards(now, context, id, value, client.is_some(), &mut actions);
                if ballot.owner().0 == context.view.own {
                    let opening = offers::Opening { ballot, shards, advice, client, payload_bytes };
                    self.handle_offer(now, context, id, opening);
                } else {
                    self.report_buffered(id, ballot, shards);
                }
            }
            DispersalMessage::Buffered { ballot, shards } => {
                self.handle_buffered(now, context, from, id, ballot, shards);
            }
            DispersalMessage::Advise { ballot, advice } => self.entered.note_advice(ballot, advice),
            DispersalMessage::Overdue => self.handle_overdue(id),
            DispersalMessage::Declined => self.entered.end(id, Ending::Declined),
            // That is an Accept, which the acceptor handles.
            DispersalMessage::AcceptBuffered { .. } => {}
            DispersalMessage::Lacking { value } => {
                self.recall(now, context, coders, value, &mut actions);
            }
            DispersalMessage::Recall { value, is_all } => {
                let all = if is_all { self.entered.data_shards(id) } else { None };
                let shards = all.or_else(|| self.buffer.value(id).cloned());
                self.notify(from, id, DispersalMessage::Recalled { value, shards });
            }
            DispersalMessage::Recalled { value, shards } => {
                let shards = shards.map(|sharded| sharded.shards).unwrap_or_default();
                actions.extend(self.handle_recalled(context, coders, from, value, shards));
            }
        }
        actions
    }

    /// Notes that the leader has proposed the dispersal `id`.
    pub(super) fn note_proposed(
        &mut self,
        now: Instant,
        context: Context<'_>,
        id: DispersalId,
        proposal: Announced,
    ) {
        self.entered.note_proposed(now, id, proposal.meta().slot());
        let bounds = self.bounds(context.view, context.health.links.has_far_member());
        self.buffer.note_proposed(id, proposal, context.kept_until(now), bounds);
    }

    /// Tells the leader `to` that this node lacks the shards of `value`, on which it has relied.
    pub(super) fn report_lacking(&mut self, to: u8, id: DispersalId, value: ValueId) {
        self.notify(to, id, DispersalMessage::Lacking { value });
    }

    pub(super) fn poll_outgoing(&mut self) -> Option<Outgoing> {
        self.outgoing.pop_front()
    }

    fn notify(&mut self, to: u8, id: DispersalId, message: DispersalMessage) {
        self.outgoing.push_back(Outgoing { to, id, notice: Notice::Step(message) });
    }

    /// True if this node keeps or awaits anything of a dispersal.
    pub(crate) fn has_dispersals(&self) -> bool {
        self.replicator.has_offers() || self.entered_count() > 0 || !self.buffer.is_empty()
    }

    /// The number of dispersed values that this node has recalled as the leader.
    pub(crate) const fn recalled_count(&self) -> u64 {
        self.recalled_count
    }

    /// Forgets all dispersals of a request that was applied.
    pub(super) fn forget(&mut self, now: Instant, context: Context<'_>, request: RequestId) {
        self.forget_entered(now, context, request);
        self.buffer.forget(request);
        self.replicator.offers.forget(request);
    }

    /// Drops what has waited too long, and advises the entry nodes that wait.
    pub(super) fn expire(&mut self, now: Instant, context: Context<'_>) {
        self.buffer.expire(now, context.view.acceptor);
        self.tick_offers(now, context);
    }

    /// If some member `is_far`, all entry nodes may take more.
    fn bounds(&self, view: View<'_>, is_far: bool) -> Bounds {
        let added = if is_far { self.entered_limit.most_bytes() } else { 0 };
        let limits = view.limits();
        Bounds { count: limits.waiting_requests, bytes: limits.waiting_bytes.saturating_add(added) }
    }

    pub(super) fn check_invariants(&self, view: View<'_>) {
        let bounds = self.bounds(view, true);
        self.entered.check_invariants(bounds);
        self.buffer.check_invariants(bounds);
        if let Some(leader) = view.leading() {
            self.replicator.check_invariants(leader);
        }
    }
}

/// Takes all dispersals of `request` out of `table`.
fn take_request<T>(
    table: &mut BTreeMap<DispersalId, T>,
    request: RequestId,
) -> impl Iterator<Item = T> {
    let first = DispersalId { request, entry: 0, number: 0 };
    let last = DispersalId { request, entry: u8::MAX, number: u64::MAX };
    table.extract_if(first..=last, |_, _| true).map(|(_, taken)| taken)
}
