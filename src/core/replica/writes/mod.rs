//! Client requests: refused, answered from stored results, proposed, or queued.

mod changes;
#[cfg(test)]
mod constraint_tests;
pub(super) mod entry;
mod groups;
mod parking;
mod queue;
#[cfg(test)]
mod tests;

use super::{Executed, Output, Replica};
use crate::config::Limits;
use crate::kv::{
    Admin, After, Applied, Bounds, Command, Constraints, Execution, GIVEN_UP, Inquiry, Mark, Op,
    Operation, Outcome, Refusal, Request, Response, Route, Wanted,
};
use crate::paxos::{Offered, RequestId, RoleName, Room, SlotWindow};
use crate::time::{Duration, Instant};
use crate::types::{Bytes, Slot, ValueId, ValueMeta, pack};
use groups::OpenGroup;
use hashbrown::HashMap;
use parking::{Parked, Parking};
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
    /// The predecessor of its write.
    pub(super) after: Option<After>,
}

/// Identifies a repeated request by session and sequence, and by address while the session is not
/// yet open. (Otherwise each repetition would open another session and evict the oldest, perhaps
/// one in use.)
type Name = (u64, u64, Option<SocketAddr>);

impl Caller {
    pub(super) const fn new(address: SocketAddr, session: u64, sequence: u64) -> Self {
        Self { address, session, sequence, wanted: Wanted::Value, is_patient: false, after: None }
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
    /// Writes that wait for their predecessors. They do not count as `known`, because the next
    /// attempt may name no predecessor.
    parking: Parking,
    group: Option<OpenGroup>,
    last_proposed: Slot,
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
    /// False if more of its group follows.
    is_last: bool,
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
        let caller =
            Caller { wanted, after: route.after, ..Caller::new(address, session, sequence) };
        if let Some(refusal) = request.op.refusal(&self.config.cluster.limits) {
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
            Op::Get { .. }
            | Op::Scan { .. }
            | Op::ScanPinned { .. }
            | Op::GetAll { .. }
            | Op::Count { .. } => self.handle_read_request(now, caller, request, route),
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
            | Op::CompareAndDelete { .. }
            | Op::Group { .. } => self.handle_write_request(now, caller, request, route),
        }
    }

    /// True if every member, and the learner, can read commands with constraints (rule 34).
    fn may_constrain(&self) -> bool {
        self.state.has_constraints
            || self.paxos.contacts().without(self.paxos.features().with_constraints).is_empty()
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
        let is_constrained = caller.after.is_some()
            || request.op.has_several_keys()
            || matches!(request.op.mark(), Some(Mark::RaiseVersions(_)));
        let is_taken = route.is_for_any_node || self.is_leader();
        if is_constrained && is_taken && !self.may_constrain() {
            return self.refuse(now, caller, Refusal::OlderVersion);
        }
        if self.paxos.role() != RoleName::Leader {
            if route.is_for_any_node && !request.op.has_several_keys() {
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
        let is_next = !self.writes.has_waiting()
            || request.op == Op::OpenSession && self.writes.group.is_none();
        let waiting = Waiting { arrived: now, caller, write: request };
        if is_next && self.paxos.can_propose(value_bytes) {
            return self.propose_whole(now, waiting);
        }
        self.queue_whole(now, waiting);
    }

    fn queue_whole(&mut self, now: Instant, waiting: Waiting<Request>) {
        let caller = waiting.caller;
        if !self.writes.waiting.push(waiting, &self.config.cluster.limits) {
            return self.refuse(now, caller, Refusal::Busy);
        }
        self.writes.known.insert(caller.name(), None);
    }

    /// Drops a write that still waits here, because its client no longer does.
    pub(super) fn withdraw(&mut self, caller: Caller) {
        self.entry.waiting.remove(caller);
        if self.writes.waiting.remove(caller) {
            self.writes.known.remove(&caller.name());
        }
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
            let command = Command::decode(offered.header.clone());
            let after = command.ok().and_then(|command| command.constraints.after);
            let caller = Caller { after, ..Caller::new(offered.client, session, sequence) };
            self.queue_dispersed(Waiting { arrived: now, caller, write: offered });
        }
    }

    fn queue_dispersed(&mut self, waiting: Waiting<Offered>) {
        if self.writes.offered.len() >= self.config.cluster.limits.waiting_requests
            || self.state.is_anothers(waiting.caller.session, waiting.caller.sequence)
        {
            self.paxos.decline_offer(waiting.write.id);
        } else {
            self.writes.offered.push_back(waiting);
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
        if let Some(predecessor) = self.missing_predecessor(caller) {
            self.writes.known.remove(&caller.name());
            let write = Parked::Whole(write);
            return self.park(now, predecessor, Waiting { arrived, caller, write });
        }
        if let Op::Group { writes } = write.op {
            self.writes.known.insert(caller.name(), None);
            self.writes.group = Some(OpenGroup::new(caller, write.answered_below, writes));
            self.continue_group(now, None);
            return;
        }
        // This records that all members read constraints, for leaders that some have not greeted.
        let is_marked = write.op == Op::OpenSession && self.may_constrain();
        let after = if is_marked { Some(After::NOTHING) } else { caller.after };
        let Some((command, payload)) = command_of(write, after, self.session_bounds()) else {
            return;
        };
        let encoded = self.paxos.coding_times().encode_nanos;
        let Some(id) = self.paxos.propose(now, command.encode(), &payload) else { return };
        let encode = Duration::from_nanos(self.paxos.coding_times().encode_nanos - encoded);
        self.stages.proposed(id.slot, (arrived, now), encode);
        let (value_bytes, payload) = (payload.len(), Some(payload));
        self.note_proposed(now, value_bytes, Proposed { id, caller, payload, is_last: true });
    }

    fn propose_dispersed(&mut self, now: Instant, waiting: Waiting<Offered>) {
        let Waiting { arrived, caller, write } = waiting;
        // The entry node answers when another attempt of the request is applied.
        if self.writes.known.contains_key(&caller.name()) {
            return;
        }
        if let Some(predecessor) = self.missing_predecessor(caller) {
            let write = Parked::Dispersed(write);
            return self.park(now, predecessor, Waiting { arrived, caller, write });
        }
        let Some(id) = self.paxos.propose_offer(now, write.id) else { return };
        self.stages.proposed(id.slot, (arrived, now), Duration::ZERO);
        let proposed = Proposed { id, caller, payload: None, is_last: true };
        self.note_proposed(now, write.payload_bytes, proposed);
    }

    fn note_proposed(&mut self, now: Instant, value_bytes: usize, proposed: Proposed) {
        let (caller, slot, is_last) = (proposed.caller, proposed.id.slot, proposed.is_last);
        self.writes.proposed_bytes += value_bytes;
        self.writes.last_proposed = slot;
        self.writes.proposed.insert(slot, proposed);
        if is_last {
            self.writes.known.insert(caller.name(), Some(slot));
            self.unpark(now, (caller.session, caller.sequence));
        }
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
        self.expire_parked(now);
        if self.writes.has_waiting() {
            let lack_of_room = self.lack_of_room();
            while self.continue_group(now, lack_of_room) && self.propose_oldest(now, lack_of_room) {
            }
        }
        self.close_abandoned_group(now);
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
            while let Some((staged, execution)) = self.state.poll_settled() {
                self.settle(&staged, Some(execution));
            }
            if self.state.settled() == slot {
                self.settle(&meta, execution);
            }
            self.unpark_after(now, &meta);
            self.answer_write(now, &meta, execution);
            self.answer_entered(now, &meta, execution);
            if self.config.is_observed {
                self.executed.push_back(Executed { meta, execution });
            }
        }
    }

    /// Records which values a slot has made current or garbage.
    fn settle(&mut self, meta: &ValueMeta, execution: Option<Execution>) {
        if let Some(superseded) = execution.and_then(|execution| execution.superseded) {
            self.cache.remove(superseded.version);
        }
        self.note_garbage(meta, execution);
    }

    fn answer_write(&mut self, now: Instant, meta: &ValueMeta, execution: Option<Execution>) {
        let Some(proposed) = self.writes.proposed.remove(meta.slot()) else { return };
        if !proposed.is_last {
            if let Some(payload) =
                proposed.payload.filter(|_| proposed.id == meta.id && meta.payload_bytes > 0)
            {
                self.cache.insert(meta.slot(), payload);
            }
            return;
        }
        self.stages.answered(now, meta.slot());
        self.writes.answered_count += 1;
        self.writes.known.remove(&proposed.caller.name());
        // Another leader has used the slot for another value: the client will ask again.
        if proposed.id != meta.id {
            return;
        }
        let Some(execution) = execution else {
            let outcome = Outcome::Written { version: meta.slot().0 };
            return self.reply_with_slots(now, proposed.caller, meta.slot(), outcome);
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
        let patient =
            writes.proposed.iter().filter(|(_, put)| put.caller.is_patient && put.is_last);
        for (_, proposed) in patient {
            self.give_up(now, proposed.caller);
        }
        // Entry nodes notice the change by themselves.
        let whole = std::iter::from_fn(|| writes.waiting.pop()).map(|waiting| waiting.caller);
        let unproposed = writes.group.map(|group| group.caller).into_iter().chain(whole);
        for caller in unproposed
            .chain(writes.parking.callers())
            .chain(writes.change.map(|asked| asked.caller))
        {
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

    /// Answers a client. `outcome` names versions by their slots (rule 36).
    pub(super) fn reply(
        &mut self,
        now: Instant,
        to: Caller,
        served_at: Slot,
        mut outcome: Outcome,
    ) {
        outcome.map_versions(|slot| self.state.shown(slot));
        self.reply_with_slots(now, to, served_at, outcome);
    }

    /// Answers with `outcome` as it is, so that an operator gets the slot that a status shows.
    fn reply_with_slots(&mut self, now: Instant, to: Caller, served_at: Slot, outcome: Outcome) {
        let Caller { address, session, sequence, .. } = to;
        let served_at = Slot(self.state.shown(served_at.0));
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
        !self.waiting.is_empty() || !self.offered.is_empty() || self.group.is_some()
    }

    pub(super) fn check_invariants(&self, limits: &Limits) {
        self.waiting.check_invariants(limits);
        self.parking.check_invariants(limits);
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

/// The command of a single write, and its payload. `bounds` are those of a session that it opens.
fn command_of(request: Request, after: Option<After>, bounds: Bounds) -> Option<(Command, Bytes)> {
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
        Op::Get { .. }
        | Op::Scan { .. }
        | Op::GetAll { .. }
        | Op::Count { .. }
        | Op::Group { .. }
        | Op::ScanPinned { .. }
        | Op::Status
        | Op::Admin(_)
        | Op::Control { .. } => {
            return None;
        }
    };
    let constraints = Constraints { after, part: None };
    Some((Command { session, sequence, answered_below, operation, constraints }, payload))
}

fn is_put(op: &Op) -> bool {
    if let Op::Group { writes } = op {
        return writes.iter().any(|write| write.value.is_some());
    }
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
        Applied::Counted { count } => Outcome::Counted { count },
        // This is no refusal, because the slot may be that of an earlier attempt.
        Applied::Staged | Applied::OutOfOrder => {
            Outcome::Controlled { answer: Bytes::from_static(GIVEN_UP) }
        }
    }
}
