//! A follower that takes a put: it codes the value by the policy, and gives each member its shards.
//!
//! It keeps all shards until the put has ended, to send more of them in place of silent members. A
//! dispersal is offered to one leader only.
//!
//! Invariant: the kept values are within their bounds, or there is only one.

use super::precedence::{LONG_VALUE_BYTES, Subject};
use super::{Action, Bounds, Context, Spreading, take_request};
use crate::config::policies::delay_model::DelayModel;
use crate::config::policies::{Pick, PolicyInput};
use crate::config::{AdmissionWindow, Permit};
use crate::paxos::ShardedValue;
use crate::paxos::assignment::{due, grown};
use crate::paxos::coders::Coders;
use crate::paxos::leader::proposal::ShardsByNode;
use crate::paxos::message::{Advice, DispersalId, DispersalMessage, RequestId};
use crate::paxos::view::View;
use crate::time::Instant;
use crate::types::{Ballot, Bytes, NodeSet, ShardSet, Slot, ValueId};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

/// A client's put at its entry node.
pub(crate) struct Put {
    pub(crate) id: DispersalId,
    /// The leader answers this address too. Nothing here sends to it.
    pub(crate) client: SocketAddr,
    pub(crate) header: Bytes,
    pub(crate) payload: Bytes,
}

/// A dispersal that has ended before its request was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ended {
    pub(crate) id: DispersalId,
    pub(crate) ending: Ending,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The leader will never propose it.
    Declined,
    /// The entry node waits no longer. The put may still take effect.
    GivenUp,
    /// Its leader is gone. The put may still take effect, and may be offered to the next one. `slot`
    /// is where it was proposed.
    Interrupted { slot: Option<Slot> },
}

#[derive(Debug)]
pub(super) struct Entered {
    puts: BTreeMap<DispersalId, EnteredPut>,
    /// The sum of their payloads.
    bytes: usize,
    /// Admits the puts that are not proposed yet, whose shards need this node's link.
    window: AdmissionWindow,
    /// The last advice, and the ballot of the leader that gave it.
    advice: Option<(Ballot, Advice)>,
    ended: VecDeque<Ended>,
}

#[derive(Debug)]
struct EnteredPut {
    stage: Stage,
    /// Its share of the admission window, until it is proposed.
    permit: Option<Permit>,
    /// The value with all its shards.
    value: ShardedValue,
    client: SocketAddr,
    /// The shards for each node. It only grows.
    c: u8,
    sent: ShardsByNode,
    began: Instant,
    /// The last time at which shards were on their way.
    moved_at: Instant,
}

/// In every stage, the put ends when its request is applied, when it is declined, or by its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The members get their shards. This node has last told the leader of its own at `reported_at`.
    HandingOut { reported_at: Instant },
    /// The leader was asked to decline the put, unless it is ready by now.
    Overdue,
    /// The leader's Accept has come.
    Proposed { slot: Slot },
}

impl EnteredPut {
    const fn bytes(&self) -> usize {
        self.value.meta.payload_bytes as usize
    }
}

impl Entered {
    pub(super) const fn new(window: AdmissionWindow) -> Self {
        Self { puts: BTreeMap::new(), bytes: 0, window, advice: None, ended: VecDeque::new() }
    }

    pub(super) fn note_proposed(&mut self, now: Instant, id: DispersalId, slot: Slot) {
        if let Some(put) = self.puts.get_mut(&id) {
            put.stage = Stage::Proposed { slot };
            if let Some(permit) = put.permit.take() {
                self.window.complete(now, permit);
            }
        }
    }

    /// Releases the capacity of a put that has ended.
    fn release(&mut self, put: EnteredPut) {
        self.bytes -= put.bytes();
        if let Some(permit) = put.permit {
            self.window.release(permit);
        }
    }

    pub(super) fn note_advice(&mut self, ballot: Ballot, advice: Advice) {
        // Without shards for the leader, nothing would be offered, and so no advice be corrected.
        if advice.able.contains(ballot.owner().0) {
            self.advice = Some((ballot, advice));
        }
    }

    pub(super) fn end(&mut self, id: DispersalId, ending: Ending) {
        if let Some(put) = self.puts.remove(&id) {
            self.release(put);
            self.ended.push_back(Ended { id, ending });
        }
    }

    /// The data shards of a put that this node has taken.
    pub(super) fn data_shards(&self, id: DispersalId) -> Option<ShardedValue> {
        let ShardedValue { meta, shards } = &self.puts.get(&id)?.value;
        Some(ShardedValue::cut(meta, shards, ShardSet::first(meta.code.k().into())))
    }

    /// The advice of the present leader.
    fn advice(&self, view: View<'_>) -> Advice {
        match self.advice {
            Some((ballot, advice)) if view.follows(ballot) => advice,
            Some(_) | None => Advice::NONE,
        }
    }

    /// What this follower knows that a policy needs. Only the leader measures delays.
    fn policy_input<'a>(&self, view: View<'a>, reached: NodeSet) -> PolicyInput<'a> {
        let current = &view.acceptor.epochs.current;
        PolicyInput {
            epoch: &current.rules,
            quorums: current.rules.quorums(),
            alive: reached.intersection(self.advice(view).able).intersection(current.ids()),
            in_flight_bytes: self.bytes,
            delays: DelayModel::NONE,
        }
    }

    pub(super) fn check_invariants(&self, bounds: Bounds) {
        let bytes: usize = self.puts.values().map(EnteredPut::bytes).sum();
        assert_eq!(bytes, self.bytes, "bytes of entered puts");
        assert!(bytes <= bounds.bytes || self.puts.len() == 1, "too many entered bytes");
        assert!(self.puts.len() <= bounds.count, "too many entered puts");
        self.window.check_invariants(self.puts.values().filter_map(|put| put.permit.as_ref()));
    }
}

impl Context<'_> {
    /// True if this node may take a put now, while it hears the members `reached`.
    pub(in crate::paxos) fn can_disperse(self, reached: NodeSet) -> bool {
        let view = self.view;
        let Some(ballot) = view.followed() else { return false };
        let members = view.acceptor.epochs.current.ids();
        let reached = reached.intersection(members);
        view.has_vote()
            && !view.is_low
            && !view.config.leader_copy
            && reached.contains(ballot.owner().0)
            && reached.count() >= view.epoch().quorums().working
    }
}

impl Spreading {
    /// The number of puts that this node has taken, and that have not ended.
    pub(crate) fn entered_count(&self) -> usize {
        self.entered.puts.len()
    }

    /// True if this node may take another put of `payload_bytes`: its link has room for the shards
    /// (rule 31), and the members have the memory. Each entry node has an equal part of that.
    pub(in crate::paxos) fn has_capacity_for_put(
        &self,
        context: Context<'_>,
        payload_bytes: usize,
    ) -> bool {
        let (Entered { puts, bytes, .. }, view) = (&self.entered, context.view);
        let is_far = context.health.links.has_far_member();
        // Near members have no room for more, however long their disks take.
        let unusable = if is_far { 0 } else { self.entered_limit.added_bytes() };
        let part =
            (self.entered_limit.bytes() - unusable) / usize::from(view.acceptor.rules().nodes);
        let bounds = self.bounds(view, is_far);
        let has_memory = *bytes < part && bytes + payload_bytes <= bounds.bytes;
        puts.len() < bounds.count && (puts.is_empty() || has_memory) && self.is_entry_window_open()
    }

    pub(crate) const fn is_entry_window_open(&self) -> bool {
        self.entered.window.is_open(PIPELINE_DEPTH)
    }

    /// The bytes that this node admits within `waiting_queue`, as the leader or as an entry node.
    pub(in crate::paxos) fn bytes_admitted_soon(&self, view: View<'_>) -> usize {
        let is_leader = view.leading().is_some();
        let window = if is_leader { &self.replicator.window } else { &self.entered.window };
        window.bytes_in(view.timeouts.waiting_queue).max(window.bytes())
    }

    /// Forgets the puts of an applied request, and lets the limit learn from them.
    pub(super) fn forget_entered(
        &mut self,
        now: Instant,
        context: Context<'_>,
        request: RequestId,
    ) {
        let nodes = usize::from(context.view.acceptor.rules().nodes);
        for put in Vec::from_iter(take_request(&mut self.entered.puts, request)) {
            self.entered_limit.note_round_trip(0, context.health.links.shortest_round_trip());
            self.entered_limit.note_ended(now, 0, put.began, put.bytes() * nodes);
            self.entered.release(put);
        }
    }

    /// Codes `put` and sends the shards to the members `reached`, if [`Context::can_disperse`].
    pub(in crate::paxos) fn disperse(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
        put: Put,
        reached: NodeSet,
    ) -> Vec<Action> {
        let (view, mut actions) = (context.view, Vec::new());
        let Some(origin) = view.followed() else { return actions };
        let Put { id, client, header, payload } = put;
        let input = self.entered.policy_input(view, reached);
        let Pick { code, c } = view.policy().pick(&input, payload.len());
        let unordered = ValueId { origin, slot: Slot::ZERO };
        self.entered.window.set_round_trip(context.health.links.loaded_round_trip());
        let put = EnteredPut {
            permit: Some(self.entered.window.admit(now, payload.len())),
            stage: Stage::HandingOut { reported_at: now },
            value: coders.new_value(
                view.config,
                view.epoch().epoch,
                unordered,
                code,
                header,
                &payload,
            ),
            client,
            // The leader knows of delays, for which its policy may send more.
            c: c.max(self.entered.advice(view).c.min(code.k())),
            sent: ShardsByNode::default(),
            began: now,
            moved_at: now,
        };
        self.entered.bytes += put.bytes();
        self.entered.puts.insert(id, put);
        self.hand_out(now, context, id, reached, &mut actions);
        actions
    }

    /// Sends each live member the shards that it has not been sent, and more if others are silent.
    fn hand_out(
        &mut self,
        now: Instant,
        context: Context<'_>,
        id: DispersalId,
        reached: NodeSet,
        actions: &mut Vec<Action>,
    ) {
        let view = context.view;
        let (input, advice) = (self.entered.policy_input(view, reached), self.entered.advice(view));
        let Some(put) = self.entered.puts.get_mut(&id) else { return };
        let (code, ballot) = (put.value.meta.code, put.value.meta.id.origin);
        put.c = grown(&input, code, put.c);
        let mut busy = NodeSet::EMPTY;
        if put.c > 1 {
            busy = reached
                .iter()
                .filter(|node| context.health.reports.is_catching_up(*node))
                .collect();
        }
        let relieved = context.relieved(&input, busy, code, put.c);
        let is_alone = put.bytes() >= LONG_VALUE_BYTES && input.in_flight_bytes < 2 * put.bytes();
        if is_alone && put.sent.nodes().is_empty() {
            let needed = input.quorums.acks_needed(code.k().into(), put.c.into());
            let (subject, candidates) =
                (Subject::Dispersal(id.request), input.alive.without(relieved));
            self.precedence.begin(
                &context.health.links,
                subject,
                context.senders(),
                candidates,
                needed,
            );
        }
        let mut own = None;
        for to in reached.intersection(advice.able).iter() {
            let Some(home) = view.acceptor.epochs.current.place(to) else { continue };
            let c = if relieved.contains(to) { 1 } else { put.c };
            let missing = due(code, home, c, put.sent.of(to));
            if missing.is_empty() {
                continue;
            }
            let is_first = put.sent.of(to).is_empty();
            put.sent.add(to, missing);
            put.moved_at = now;
            let value = ShardedValue::cut(&put.value.meta, &put.value.shards, missing);
            if to == view.own {
                own = Some((value, is_first));
            } else {
                let client = is_first.then_some(put.client);
                let notice =
                    super::Notice::Step(DispersalMessage::Disperse { value, advice, client });
                self.outgoing.push_back(super::Outgoing { to, id, notice });
            }
        }
        if let Some((value, is_first)) = own {
            let shards = self.keep_shards(now, context, id, value, is_first, actions);
            self.report_buffered(id, ballot, shards);
        }
    }

    /// Looks after the puts that this node has taken. `is_moving` tells if shards are on their way.
    pub(in crate::paxos) fn tick_entered(
        &mut self,
        now: Instant,
        context: Context<'_>,
        reached: NodeSet,
        is_moving: impl Fn(DispersalId) -> bool,
    ) -> Vec<Action> {
        let (view, max_wait, mut actions) = (context.view, context.max_wait(), Vec::new());
        let overdue = view.timeouts.dispersal_overdue + context.grace();
        for id in Vec::from_iter(self.entered.puts.keys().copied()) {
            let Some(put) = self.entered.puts.get_mut(&id) else { continue };
            // A proposed put waits for the slots before it, however long their values take.
            let is_open =
                matches!(put.stage, Stage::Proposed { slot } if slot > view.acceptor.commit);
            if is_open || is_moving(id) {
                put.moved_at = now;
            }
            let (ballot, waited) = (put.value.meta.id.origin, now.since(put.moved_at));
            if view.followed() != Some(ballot) {
                let slot = if let Stage::Proposed { slot } = put.stage { Some(slot) } else { None };
                self.entered.end(id, Ending::Interrupted { slot });
                continue;
            }
            if waited >= max_wait {
                self.entered.end(id, Ending::GivenUp);
                continue;
            }
            // In the other stages, the next step is the leader's.
            let Stage::HandingOut { reported_at } = put.stage else { continue };
            if now.since(reported_at) >= max_wait && waited < overdue {
                // A long value takes longer to the others than this node's own shards are buffered.
                put.stage = Stage::HandingOut { reported_at: now };
                let value = ShardedValue { meta: put.value.meta.clone(), shards: Vec::new() };
                let shards = self.keep_shards(now, context, id, value, false, &mut actions);
                self.report_buffered(id, ballot, shards);
            } else if waited >= overdue || put.value.meta.epoch != view.acceptor.rules().epoch {
                put.stage = Stage::Overdue;
                self.notify(ballot.owner().0, id, DispersalMessage::Overdue);
            } else {
                self.hand_out(now, context, id, reached, &mut actions);
            }
        }
        actions
    }

    pub(in crate::paxos) fn poll_ended(&mut self) -> Option<Ended> {
        self.entered.ended.pop_front()
    }
}

/// The shards of one put are sent while the leader orders the previous one.
const PIPELINE_DEPTH: usize = 2;
