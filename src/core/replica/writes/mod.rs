//! Client requests: refused, answered from stored results, proposed, or queued.

mod changes;
pub(super) mod entry;
mod queue;
#[cfg(test)]
mod tests;

use super::{Executed, Output, Replica};
use crate::config::Limits;
use crate::kv::{
    Admin, Applied, Bounds, Command, Execution, Inquiry, Op, Operation, Outcome, Refusal, Request,
    Response, Route, Wanted,
};
use crate::paxos::{Offered, RequestId, RoleName, Room, SlotWindow};
use crate::time::{Duration, Instant};
use crate::types::{Bytes, Slot, ValueId, ValueMeta, pack};
use hashbrown::HashMap;
use queue::{Waiting, WriteQueue};
use rustc_hash::FxBuildHasher;
use std::collections::VecDeque;
use std::net::SocketAddr;

/// The client that waits for a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Caller {
    pub(super) address: SocketAddr,
    pub(super) session: u64,
    pub(super) sequence: u64,
    /// What it wants of a get.
    pub(super) wanted: Wanted,
    /// True if it has sent a put for any node, and so waits as long as it hears this one.
    pub(super) is_patient: bool,
}

/// Identifies a repeated request by session and sequence, and by address while the session is not
/// yet open. (Otherwise each repetition would open another session and evict the oldest, perhaps
/// one in use.)
type Name = (u64, u64, Option<SocketAddr>);

impl Caller {
    pub(super) const fn new(address: SocketAddr, session: u64, sequence: u64) -> Self {
        Self { address, session, sequence, wanted: Wanted::Value, is_patient: false }
    }

    fn name(&self) -> Name {
        (self.session, self.sequence, (self.session == 0).then_some(self.address))
    }
}

/// The client that waits for the answer to a driver command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ControlCaller(Caller);

/// The writes in progress on the leader.
#[derive(Debug, Default)]
pub(super) struct Writes {
    /// Proposed writes, by slot.
    proposed: SlotWindow<Proposed>,
    /// All proposed or waiting writes, with the slot once there is one. Nothing depends on their
    /// order.
    known: HashMap<Name, Option<Slot>, FxBuildHasher>,
    /// Accepted writes that are not yet proposed, because the window is full.
    waiting: WriteQueue,
    /// The same for puts whose shards the members hold. Such a put counts as `known` only once it is
    /// proposed, so that a client that turns to the leader does not depend on it.
    offered: VecDeque<Waiting<Offered>>,
    /// The operator's change that waits for its roll call.
    change: Option<changes::Asked>,
    /// Payload proposed, and writes answered, since the driver last took an output.
    pub(super) proposed_bytes: usize,
    pub(super) answered_count: usize,
}

#[derive(Debug)]
struct Proposed {
    id: ValueId,
    caller: Caller,
    /// `None` if the value was dispersed.
    payload: Option<Bytes>,
}

impl Replica {
    pub(super) fn handle_request(
        &mut self,
        now: Instant,
        address: SocketAddr,
        request: Request,
        route: Route,
    ) {
        let (session, sequence, wanted) = (request.session, request.sequence, route.wanted);
        let caller = Caller { wanted, ..Caller::new(address, session, sequence) };
        if let Some(refusal) = self.refusal(&request) {
            return self.refuse(now, caller, refusal);
        }
        if let Op::Control { command } = &request.op
            && let Some(inquiry) = Inquiry::decode(command)
        {
            return self.handle_inquiry(now, caller, &inquiry);
        }
        let is_change = matches!(request.op, Op::Admin(_) | Op::Control { .. });
        if is_change && !self.transport.may_operate(address) {
            let reason = format!("{}: {NO_OPERATOR}", self.config.node);
            return self.decline(now, caller, reason);
        }
        match &request.op {
            Op::Status => {
                let outcome = Outcome::Status(Box::new(self.status(now)));
                self.reply(now, caller, self.state.applied(), outcome);
            }
            Op::Get { .. } | Op::Scan { .. } => {
                self.handle_read_request(now, caller, request, route)
            }
            Op::Admin(admin) => self.handle_admin(now, caller, admin.clone(), None),
            Op::Control { command } => {
                if let Some((admin, name)) = Admin::decode_named(command) {
                    return self.handle_admin(now, caller, admin, Some(name));
                }
                let caller = ControlCaller(caller);
                self.controls.push_back(Output::Control { caller, command: command.clone() });
            }
            Op::OpenSession
            | Op::Put { .. }
            | Op::Delete { .. }
            | Op::CompareAndSet { .. }
            | Op::CompareAndDelete { .. } => self.handle_write_request(now, caller, request, route),
        }
    }

    /// Why a request is refused whoever leads; `None` if it is valid.
    fn refusal(&self, request: &Request) -> Option<Refusal> {
        let limits = &self.config.cluster.limits;
        let is_bad_key = |key: &Bytes| key.is_empty() || key.len() > limits.key_bytes;
        match &request.op {
            Op::OpenSession | Op::Status | Op::Admin(_) | Op::Control { .. } => None,
            Op::Get { key } | Op::Delete { key } | Op::CompareAndDelete { key, .. } => {
                is_bad_key(key).then_some(Refusal::KeyBound)
            }
            // The successor of the longest key is one byte longer.
            Op::Scan { start, .. } => {
                (start.len() > limits.key_bytes + 1).then_some(Refusal::KeyBound)
            }
            Op::Put { key, value } | Op::CompareAndSet { key, value, .. } => {
                if is_bad_key(key) {
                    Some(Refusal::KeyBound)
                } else {
                    (value.len() > limits.value_bytes).then_some(Refusal::ValueBound)
                }
            }
        }
    }

    fn handle_write_request(
        &mut self,
        now: Instant,
        caller: Caller,
        request: Request,
        route: Route,
    ) {
        let name = caller.name();
        if caller.session != 0
            && let Some((slot, applied)) = self.state.result(name.0, name.1)
        {
            return self.reply(now, caller, slot, outcome_of(applied));
        }
        if self.paxos.role() != RoleName::Leader {
            if route.is_for_any_node {
                return self.enter(now, caller, request);
            }
            return self.refer_to_leader(now, caller);
        }
        let caller = Caller { is_patient: route.is_for_any_node, ..caller };
        // The request is already in progress: the answer goes to the address that sent it last.
        if let Some(slot) = self.writes.known.get(&name) {
            if let Some(proposed) = slot.and_then(|slot| self.writes.proposed.get_mut(slot)) {
                proposed.caller = caller;
            }
            return;
        }
        // A client that had this session id in an earlier cluster must open another session.
        if self.state.is_anothers(name.0, name.1) {
            return self.refuse(now, caller, Refusal::SessionUnknown);
        }
        if let Some(refusal) = self.lack_of_room().filter(|_| is_put(&request.op)) {
            return self.refuse(now, caller, refusal);
        }
        let value_bytes = request.op.value_bytes();
        // The first write of a session would otherwise wait twice.
        let is_next = !self.writes.has_waiting() || request.op == Op::OpenSession;
        let waiting = Waiting { arrived: now, caller, write: request };
        if is_next && self.paxos.can_propose(value_bytes) {
            return self.propose_whole(now, waiting);
        }
        if !self.writes.waiting.push(waiting, &self.config.cluster.limits) {
            return self.refuse(now, caller, Refusal::Busy);
        }
        self.writes.known.insert(name, None);
    }

    fn refer_to_leader(&mut self, now: Instant, caller: Caller) {
        self.refuse(now, caller, self.not_leader());
    }

    fn not_leader(&self) -> Refusal {
        Refusal::NotLeader { leader: self.paxos.leader().map(|node| node.0) }
    }

    /// Lets the dispersed puts that enough members hold wait for their slots.
    fn queue_offered(&mut self, now: Instant) {
        while let Some(offered) = self.paxos.poll_offered() {
            let RequestId { session, sequence } = offered.id.request;
            let caller = Caller::new(offered.client, session, sequence);
            if self.writes.offered.len() >= self.config.cluster.limits.waiting_requests
                || self.state.is_anothers(session, sequence)
            {
                self.paxos.decline_offer(offered.id);
            } else {
                self.writes.offered.push_back(Waiting { arrived: now, caller, write: offered });
            }
        }
    }

    /// Why the disks cannot take a put now, if they cannot. Deletes are always taken.
    fn lack_of_room(&self) -> Option<Refusal> {
        match self.paxos.room() {
            Room::Enough => None,
            Room::Soon => Some(Refusal::Busy),
            Room::Lacking => Some(Refusal::DiskFull),
        }
    }

    fn propose_whole(&mut self, now: Instant, waiting: Waiting<Request>) {
        let Waiting { arrived, caller, write } = waiting;
        let Some((command, payload)) = command_of(write, self.session_bounds()) else { return };
        let encoded = self.paxos.coding_times().encode_nanos;
        let Some(id) = self.paxos.propose(now, command.encode(), &payload) else { return };
        let encode = Duration::from_nanos(self.paxos.coding_times().encode_nanos - encoded);
        self.stages.proposed(id.slot, (arrived, now), encode);
        self.writes.note_proposed(payload.len(), Proposed { id, caller, payload: Some(payload) });
    }

    fn propose_dispersed(&mut self, now: Instant, waiting: Waiting<Offered>) {
        let Waiting { arrived, caller, write } = waiting;
        // The entry node answers when another attempt of the request is applied.
        if self.writes.known.contains_key(&caller.name()) {
            return;
        }
        let Some(id) = self.paxos.propose_offer(now, write.id) else { return };
        self.stages.proposed(id.slot, (arrived, now), Duration::ZERO);
        self.writes.note_proposed(write.payload_bytes, Proposed { id, caller, payload: None });
    }

    /// The limits of the leader that opens a session. The log carries them to the other nodes.
    fn session_bounds(&self) -> Bounds {
        let limits = &self.config.cluster.limits;
        let fitted = |limit: usize| u32::try_from(limit).unwrap_or(u32::MAX);
        Bounds { sessions: fitted(limits.sessions), session_window: fitted(limits.session_window) }
    }

    /// Proposes or disperses waiting writes while there is room, and lets clients send more.
    pub(super) fn admit_waiting(&mut self, now: Instant) {
        self.enter_waiting(now);
        self.queue_offered(now);
        if self.writes.has_waiting() {
            let lack_of_room = self.lack_of_room();
            while self.propose_oldest(now, lack_of_room) {}
        }
        let long_bytes = self.writes.waiting.long_bytes() + self.entry.waiting.long_bytes();
        // The other half is for short values, the last grant, and what comes without a grant.
        let half = (self.config.cluster.limits.waiting_bytes / 2).max(1);
        let room = half.min(self.paxos.bytes_admitted_soon()).saturating_sub(long_bytes);
        let health = self.paxos.health();
        self.transport.set_link_full(health.links.is_congested || health.is_saturated);
        self.transport.admit(now, room);
    }

    /// Proposes or refuses the oldest waiting write, and returns false if it has to wait. A dispersed
    /// put passes the writes that wait only for the leader's link.
    fn propose_oldest(&mut self, now: Instant, lack_of_room: Option<Refusal>) -> bool {
        let offered_at = self.writes.offered.front().map(|offered| offered.arrived);
        let whole = self.writes.waiting.front();
        if let Some(whole) = whole.filter(|whole| offered_at.is_none_or(|at| whole.arrived <= at)) {
            let (caller, value_bytes) = (whole.caller, whole.write.op.value_bytes());
            if let Some(refusal) = lack_of_room.filter(|_| is_put(&whole.write.op)) {
                self.writes.waiting.pop();
                self.writes.known.remove(&caller.name());
                self.refuse(now, caller, refusal);
                return true;
            }
            if self.paxos.can_propose(value_bytes)
                && let Some(whole) = self.writes.waiting.pop()
            {
                self.propose_whole(now, whole);
                return true;
            }
            if !self.paxos.can_order(value_bytes) {
                return false;
            }
        }
        let is_due = |offered: &mut Waiting<Offered>| {
            lack_of_room.is_some() || self.paxos.can_order(offered.write.payload_bytes)
        };
        let Some(offered) = self.writes.offered.pop_front_if(is_due) else { return false };
        match lack_of_room {
            Some(_) => self.paxos.decline_offer(offered.write.id),
            None => self.propose_dispersed(now, offered),
        }
        true
    }

    /// True if a write waits for anything but the leader's link.
    pub(super) fn is_write_at_limit(&self) -> bool {
        let first = self.writes.waiting.front();
        first.is_some_and(|first| !self.paxos.can_order(first.write.op.value_bytes()))
            || !self.writes.offered.is_empty()
    }

    /// Executes the chosen slots and answers the clients that wait here.
    pub(super) fn apply_chosen(&mut self, now: Instant) {
        self.state.prefetch(self.paxos.next_chosen());
        while let Some(meta) = self.paxos.poll_chosen() {
            let slot = meta.slot();
            let execution =
                self.state.apply(&meta).unwrap_or_else(|error| panic!("{slot}: {error}"));
            if let Some(superseded) = execution.and_then(|execution| execution.superseded) {
                self.cache.remove(superseded.version);
            }
            self.note_garbage(&meta, execution);
            self.answer_write(now, &meta, execution);
            self.answer_entered(now, &meta, execution);
            if self.config.is_observed {
                self.executed.push_back(Executed { meta, execution });
            }
        }
    }

    fn answer_write(&mut self, now: Instant, meta: &ValueMeta, execution: Option<Execution>) {
        let Some(proposed) = self.writes.proposed.remove(meta.slot()) else { return };
        self.stages.answered(now, meta.slot());
        self.writes.answered_count += 1;
        self.writes.known.remove(&proposed.caller.name());
        // Another leader has used the slot for another value: the client will ask again.
        if proposed.id != meta.id {
            return;
        }
        let Some(execution) = execution else {
            let outcome = Outcome::Written { version: meta.slot().0 };
            return self.reply(now, proposed.caller, meta.slot(), outcome);
        };
        match proposed.payload {
            Some(payload) if execution.slot == meta.slot() && meta.payload_bytes > 0 => {
                self.cache.insert(meta.slot(), payload);
            }
            // Only the entry node can reach this client.
            None if !self.transport.knows(proposed.caller.address) => return,
            Some(_) | None => {}
        }
        self.reply(now, proposed.caller, execution.slot, outcome_of(execution.applied));
    }

    /// Handles the loss of leadership. Proposed writes may still be chosen, so their clients get no
    /// answer and ask again, or are told so if they would not. Waiting writes are refused.
    pub(super) fn drop_writes(&mut self, now: Instant) {
        let mut writes = std::mem::take(&mut self.writes);
        self.stages.clear();
        for (_, proposed) in writes.proposed.iter().filter(|(_, put)| put.caller.is_patient) {
            self.give_up(now, proposed.caller);
        }
        // Entry nodes notice the change by themselves.
        let whole = std::iter::from_fn(|| writes.waiting.pop()).map(|waiting| waiting.caller);
        for caller in whole.chain(writes.change.map(|asked| asked.caller)) {
            self.refer_to_leader(now, caller);
        }
    }

    /// Handles the driver's answer to [`Output::Control`].
    pub fn handle_controlled(&mut self, now: Instant, caller: ControlCaller, answer: Vec<u8>) {
        let outcome = Outcome::Controlled { answer: answer.into() };
        self.reply(now, caller.0, self.state.applied(), outcome);
    }

    /// Refuses a change in words.
    fn decline(&mut self, now: Instant, caller: Caller, reason: String) {
        let answer = pack(&Err::<(), String>(reason)).into();
        self.reply(now, caller, self.state.applied(), Outcome::Controlled { answer });
    }

    pub(super) fn refuse(&mut self, now: Instant, caller: Caller, refusal: Refusal) {
        let applied = self.state.applied();
        self.reply(now, caller, applied, Outcome::Refused(refusal));
    }

    pub(super) fn reply(&mut self, now: Instant, to: Caller, served_at: Slot, outcome: Outcome) {
        let Caller { address, session, sequence, .. } = to;
        let response = Response { session, sequence, served_at, outcome };
        if let Err(error) = self.transport.send(now, address, &response.encode()) {
            self.trace(|| format!("no answer to {address}: {error}"));
            // Without an answer the client would wait for its timeout. A refusal may still fit.
            if matches!(response.outcome, Outcome::Value { .. } | Outcome::Rows(_)) {
                self.refuse(now, to, Refusal::Busy);
            }
        }
    }
}

impl Writes {
    /// True if a write waits for room among the slots in flight.
    fn has_waiting(&self) -> bool {
        !self.waiting.is_empty() || !self.offered.is_empty()
    }

    fn note_proposed(&mut self, value_bytes: usize, proposed: Proposed) {
        self.proposed_bytes += value_bytes;
        self.known.insert(proposed.caller.name(), Some(proposed.id.slot));
        self.proposed.insert(proposed.id.slot, proposed);
    }

    pub(super) fn check_invariants(&self, limits: &Limits) {
        self.waiting.check_invariants(limits);
        assert!(self.offered.len() <= limits.waiting_requests, "too many waiting offers");
        for (slot, proposed) in self.proposed.iter() {
            assert_eq!(slot, proposed.id.slot, "misfiled write");
        }
        for slot in self.known.values().flatten() {
            assert!(self.proposed.get(*slot).is_some(), "{slot} is known and not proposed");
        }
    }
}

const NO_OPERATOR: &str = "only operators may change this cluster, and your key file has no \
    operators' key: create one with 'distkv keys --operator-of cluster.keys operator.keys' where \
    the nodes' key file is, and name it in your cluster file (key_file)";

/// The command of a write, and its payload. `bounds` are those of a session that it opens.
fn command_of(request: Request, bounds: Bounds) -> Option<(Command, Bytes)> {
    let Request { session, sequence, answered_below, op, .. } = request;
    let (operation, payload) = match op {
        Op::OpenSession => (Operation::OpenSession(bounds), Bytes::new()),
        Op::Put { key, value } => (Operation::Put { key }, value),
        Op::Delete { key } => (Operation::Delete { key }, Bytes::new()),
        Op::CompareAndSet { key, expected, value } => {
            (Operation::CompareAndSet { key, expected }, value)
        }
        Op::CompareAndDelete { key, expected } => {
            (Operation::CompareAndDelete { key, expected }, Bytes::new())
        }
        Op::Get { .. } | Op::Scan { .. } | Op::Status | Op::Admin(_) | Op::Control { .. } => {
            return None;
        }
    };
    Some((Command { session, sequence, answered_below, operation }, payload))
}

const fn is_put(op: &Op) -> bool {
    matches!(op, Op::Put { .. } | Op::CompareAndSet { .. })
}

fn outcome_of(applied: Applied) -> Outcome {
    match applied {
        Applied::SessionOpened { session } => Outcome::SessionOpened { session },
        Applied::Written { version } => Outcome::Written { version },
        Applied::NotFound => Outcome::NotFound,
        Applied::Mismatch { current } => Outcome::Mismatch { current },
        Applied::SessionUnknown => Outcome::Refused(Refusal::SessionUnknown),
        Applied::Stale => Outcome::Refused(Refusal::Stale),
    }
}
