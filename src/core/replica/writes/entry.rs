//! Puts that a follower takes from clients, and the transport of messages about them (rule 28).
//!
//! The follower answers its client when it has applied the request. The leader answers too if it knows
//! that client, which saves half a round trip.

use super::queue::{Waiting, WriteQueue};
use super::{Caller, Replica, command_of, outcome_of};
use crate::config::Limits;
use crate::kv::{Command, Execution, GIVEN_UP, Outcome, Refusal, Request, Route};
use crate::paxos::{DispersalId, DispersalMessage, Ended, Ending, Put, RequestId};
use crate::replica::peers::message::PeerMessage;
use crate::time::Instant;
use crate::transport::MessageId;
use crate::types::{Bytes, Content, Epoch, NodeId, NodeSet, Slot, ValueMeta};
use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// An address that no leader knows.
const NO_CLIENT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

#[derive(Debug, Default)]
pub(in crate::replica) struct Entry {
    /// The puts that wait for room on this node's link, or for a new leader.
    pub(super) waiting: WriteQueue,
    /// The puts whose leader has changed. They come before any that are `waiting`, in the order of
    /// their slots. No new put is taken meanwhile, so they stay within the bounds of `taken`.
    interrupted: VecDeque<Interrupted>,
    /// The applied slot, and the last time at which it grew or no leader was known.
    recovery: (Slot, Instant),
    /// The last time at which this node followed a leader.
    followed_at: Option<Instant>,
    /// The puts that this node has taken.
    taken: BTreeMap<RequestId, Taken>,
    /// The shards of applied puts that were not sent yet, with the time of that, the oldest first.
    lingering: VecDeque<(Instant, SocketAddr, MessageId)>,
    /// The number of puts taken since the start, and of those that ended without being applied.
    pub(in crate::replica) taken_count: u64,
    pub(in crate::replica) returned_count: u64,
    /// The number of dispersals since the start, which gives each its name.
    dispersal_count: u64,
    /// The time of the next look; `None` while this node has no part in any dispersal.
    pub(in crate::replica) look_at: Option<Instant>,
}

#[derive(Debug)]
struct Interrupted {
    caller: Caller,
    request: Request,
    /// The slot in which the last leader had proposed it.
    slot: Option<Slot>,
}

#[derive(Debug)]
struct Taken {
    caller: Caller,
    request: Request,
    /// True if an earlier dispersal may still take effect, so that the put must not be refused.
    is_repeated: bool,
    /// The epoch by which it was coded.
    epoch: Epoch,
    /// The messages with its shards, and their receivers.
    sent: Vec<(u8, SocketAddr, MessageId)>,
}

impl Entry {
    fn interrupt(&mut self, now: Instant, put: Interrupted) {
        let order = |put: &Interrupted| (put.slot.is_none(), put.slot);
        let place = self.interrupted.partition_point(|earlier| order(earlier) <= order(&put));
        self.interrupted.insert(place, put);
        self.recovery.1 = now;
    }

    pub(in crate::replica) fn has_taken(&self, request: RequestId) -> bool {
        self.taken.contains_key(&request)
    }

    pub(in crate::replica) fn has_waiting(&self) -> bool {
        !self.interrupted.is_empty() || !self.waiting.is_empty()
    }

    pub(in crate::replica) fn check_invariants(&self, limits: &Limits) {
        self.waiting.check_invariants(limits);
    }
}

impl Replica {
    /// Handles a put that has come to this follower as its entry node.
    pub(super) fn enter(&mut self, now: Instant, caller: Caller, request: Request) {
        let value_bytes = request.op.value_bytes();
        let is_next = !self.entry.has_waiting() && !self.must_wait_at_entry(now, value_bytes);
        if is_next || self.is_behind() {
            return self.take_put(now, caller, request, false);
        }
        let waiting = Waiting { arrived: now, caller, write: request };
        if !self.entry.waiting.push(waiting, &self.config.cluster.limits) {
            self.refuse(now, caller, Refusal::Busy);
        }
    }

    /// Takes the waiting puts for which there is room. A node that has become the leader proposes
    /// those that it has never dispersed.
    pub(super) fn enter_waiting(&mut self, now: Instant) {
        if self.paxos.leader().is_some() {
            self.entry.followed_at = Some(now);
        }
        while let Some(first) = self.entry.interrupted.front() {
            let (slot, value_bytes) = (first.slot, first.request.op.value_bytes());
            if self.awaits_recovery(now, slot) || self.must_wait_at_entry(now, value_bytes) {
                return;
            }
            if let Some(Interrupted { caller, request, .. }) = self.entry.interrupted.pop_front() {
                self.take_put(now, caller, request, true);
            }
        }
        while let Some(first) = self.entry.waiting.front()
            && !self.must_wait_at_entry(now, first.write.op.value_bytes())
            && let Some(Waiting { caller, write, .. }) = self.entry.waiting.pop()
        {
            if self.is_leader() {
                self.handle_write_request(now, caller, write, Route::ANY_NODE);
            } else {
                self.take_put(now, caller, write, false);
            }
        }
    }

    /// True while a new leader is choosing the slots up to `slot` again. A put that was proposed there
    /// is probably among them, and further shards would only delay it.
    fn awaits_recovery(&mut self, now: Instant, slot: Option<Slot>) -> bool {
        let (applied, has_leader) = (self.state.applied(), self.paxos.leader().is_some());
        if applied != self.entry.recovery.0 || !has_leader {
            self.entry.recovery = (applied, now);
        }
        let patience = self.timeouts().dispersal_overdue + self.paxos.grace();
        has_leader && slot > Some(applied) && now < self.entry.recovery.1 + patience
    }

    /// True if a put of `value_bytes` has to wait for room, or for the end of an election. Its client
    /// would otherwise send it again, and then to the leader.
    fn must_wait_at_entry(&self, now: Instant, value_bytes: usize) -> bool {
        if self.is_leader() || self.is_behind() {
            return false;
        }
        if self.paxos.leader().is_none() {
            let patience = self.timeouts().dispersal + self.paxos.grace();
            return self.entry.followed_at.is_some_and(|at| now < at + patience);
        }
        !self.paxos.has_room_to_disperse(value_bytes)
    }

    /// Disperses a put, or refers its client to another node.
    fn take_put(&mut self, now: Instant, caller: Caller, request: Request, is_repeated: bool) {
        let name = RequestId { session: caller.session, sequence: caller.sequence };
        // The request may have been applied while it waited.
        if let Some((slot, applied)) = self.state.result(name.session, name.sequence) {
            return self.reply(now, caller, slot, outcome_of(applied));
        }
        if let Some(taken) = self.entry.taken.get_mut(&name) {
            taken.caller = caller;
            taken.is_repeated |= is_repeated;
            return;
        }
        // A put that this node has taken before, and cannot take again, goes back to its client.
        let returned_count = u64::from(is_repeated);
        if self.is_behind() {
            self.entry.returned_count += returned_count;
            return self.turn_away(now, caller, Refusal::Behind, is_repeated);
        }
        let reached = self.reached(now);
        let Some((command, payload)) =
            command_of(request.clone(), caller.after, self.session_bounds())
                .filter(|(_, payload)| !payload.is_empty() && self.paxos.can_disperse(reached))
                .filter(|_| !self.state.has_passed(name.session, name.sequence))
        else {
            self.entry.returned_count += returned_count;
            return self.turn_away(now, caller, self.not_leader(), is_repeated);
        };
        self.entry.taken_count += u64::from(!is_repeated);
        self.entry.dispersal_count += 1;
        let number = self.greetings.life.wrapping_add(self.entry.dispersal_count);
        let id = DispersalId { request: name, entry: self.config.node.0, number };
        let epoch = self.paxos.epoch().epoch;
        self.entry
            .taken
            .insert(name, Taken { caller, request, is_repeated, epoch, sent: Vec::new() });
        self.writes.proposed_bytes += payload.len();
        // The leader must not answer a repeated put, because it might refuse it.
        let client = if is_repeated { NO_CLIENT } else { caller.address };
        let put = Put { id, client, header: command.encode(), payload };
        self.paxos.disperse(now, put, reached);
    }

    /// Refuses a put, unless it `may_take_effect`: a refusal promises that nothing has changed.
    fn turn_away(&mut self, now: Instant, caller: Caller, refusal: Refusal, may_take_effect: bool) {
        if may_take_effect {
            self.give_up(now, caller);
        } else {
            self.refuse(now, caller, refusal);
        }
    }

    /// Tells a client that its put may or may not take effect, and that no answer will follow.
    pub(super) fn give_up(&mut self, now: Instant, caller: Caller) {
        let outcome = Outcome::Controlled { answer: Bytes::from_static(GIVEN_UP) };
        self.reply(now, caller, self.state.applied(), outcome);
    }

    /// This node, its leader, and the others that take shards from it and are not silent. Silence
    /// counts only beyond that of most nodes, because a queue on the own link delays them all.
    fn reached(&mut self, now: Instant) -> NodeSet {
        let able = self.paxos.contacts().intersection(self.paxos.features().greeted);
        let mut silences = Vec::from_iter(able.iter().filter_map(|node| {
            let address = self.greeted_address(now, node)?;
            Some((self.transport.silence(now, address), node))
        }));
        silences.sort_unstable();
        let usual = silences.get(silences.len().saturating_sub(1) / 2).map(|(silence, _)| *silence);
        let timeout = self.timeouts().lateness(self.paxos.epoch().policy, true);
        silences.retain(|(silence, node)| {
            *silence < usual.unwrap_or_default() + timeout
                || self.paxos.leader() == Some(NodeId(*node))
        });
        silences.into_iter().map(|(_, node)| node).chain([self.config.node.0]).collect()
    }

    /// Ends the dispersals of the request that was applied as `meta`.
    pub(super) fn answer_entered(
        &mut self,
        now: Instant,
        meta: &ValueMeta,
        execution: Option<Execution>,
    ) {
        let has_puts =
            self.paxos.spreading().has_dispersals() || !self.entry.interrupted.is_empty();
        if !has_puts || meta.payload_bytes == 0 {
            return;
        }
        let (Content::Command, Ok(command), Some(execution)) =
            (meta.content(), Command::decode(meta.header.clone()), execution)
        else {
            return;
        };
        let name = RequestId { session: command.session, sequence: command.sequence };
        self.paxos.forget_dispersals(now, name);
        if let Some(taken) = self.entry.taken.remove(&name) {
            for (_, address, message) in taken.sent {
                if self.transport.is_waiting(address, message) {
                    self.entry.lingering.push_back((now, address, message));
                }
            }
            self.answer_put(now, taken.caller, execution, taken.is_repeated);
        }
        let is_applied = |put: &Interrupted| {
            (put.caller.session, put.caller.sequence) == (name.session, name.sequence)
        };
        if let Some(place) = self.entry.interrupted.iter().position(is_applied)
            && let Some(put) = self.entry.interrupted.remove(place)
        {
            self.answer_put(now, put.caller, execution, true);
        }
    }

    /// A repeated put may be refused only because its session has ended since it took effect.
    fn answer_put(
        &mut self,
        now: Instant,
        caller: Caller,
        execution: Execution,
        is_repeated: bool,
    ) {
        let outcome = outcome_of(execution.applied);
        if is_repeated && matches!(outcome, Outcome::Refused(_)) {
            self.give_up(now, caller);
        } else {
            self.reply(now, caller, execution.slot, outcome);
        }
    }

    /// Answers the clients whose puts have ended otherwise, and makes sure that a look follows.
    pub(in crate::replica) fn advance_entry(&mut self, now: Instant) {
        while let Some(Ended { id, ending }) = self.paxos.poll_ended() {
            let Some(taken) = self.entry.taken.remove(&id.request) else { continue };
            let Taken { caller, request, is_repeated, epoch, sent } = taken;
            self.trace(|| format!("ends the dispersal of {:?}: {ending:?}", id.request));
            for (_, address, message) in sent {
                self.transport.cancel(address, message);
            }
            let refusal = match ending {
                Ending::Interrupted { slot } => {
                    self.entry.interrupt(now, Interrupted { caller, request, slot });
                    continue;
                }
                // A new epoch declines the puts of all entry nodes at once, which would fill the
                // leader's link. Here they need only be coded anew.
                Ending::Declined if epoch != self.paxos.epoch().epoch => Refusal::Busy,
                Ending::Declined | Ending::GivenUp => self.not_leader(),
            };
            self.entry.returned_count += 1;
            self.turn_away(now, caller, refusal, is_repeated || ending == Ending::GivenUp);
        }
        let is_busy = self.paxos.spreading().has_dispersals()
            || !self.entry.lingering.is_empty()
            || self.entry.has_waiting();
        if self.entry.look_at.is_none() && is_busy {
            self.entry.look_at = Some(now + self.timeouts().dispersal_check);
        }
    }

    pub(in crate::replica) fn tick_entry(&mut self, now: Instant) {
        if self.entry.look_at.take_if(|at| *at <= now).is_none() {
            return;
        }
        self.paxos.tick_dispersals(now);
        self.drop_lingering(now);
        if self.entry.taken.is_empty() {
            return;
        }
        self.tell_links(now);
        let (reached, taken, transport) = (self.reached(now), &self.entry.taken, &self.transport);
        let is_under_way = |(node, address, message): &(u8, SocketAddr, MessageId)| {
            reached.contains(*node) && transport.has_arrived(*address, *message).is_none()
        };
        self.paxos.tick_entered(now, reached, |id| {
            taken.get(&id.request).is_some_and(|taken| taken.sent.iter().any(is_under_way))
        });
    }

    /// Drops the shards of applied puts that have waited so long that their member fetches the value.
    fn drop_lingering(&mut self, now: Instant) {
        let most = self.paxos.shard_deadline();
        while let Some(&(since, address, message)) = self.entry.lingering.front() {
            if self.transport.is_waiting(address, message) {
                if now.since(since) < most {
                    // The paths of one link do not get quite equal shares, and this one lags.
                    if now.since(since) >= self.timeouts().shard_widening {
                        self.transport.widen(now, address);
                    }
                    return;
                }
                self.transport.cancel(address, message);
            }
            self.entry.lingering.pop_front();
        }
    }

    /// Sends a message about a dispersal. A put whose message is lost ends by its time.
    pub(in crate::replica) fn send_dispersal(
        &mut self,
        now: Instant,
        to: u8,
        id: DispersalId,
        message: DispersalMessage,
    ) {
        let Some(address) = self.greeted_address(now, to) else { return };
        if !self.paxos.features().greeted.contains(to) {
            return;
        }
        let has_shards = matches!(message, DispersalMessage::Disperse { .. });
        if let Some(sent) = self.send_at(now, to, address, &PeerMessage::Dispersal(id, message))
            && has_shards
            && let Some(taken) = self.entry.taken.get_mut(&id.request)
        {
            taken.sent.push((to, address, sent));
        }
    }

    /// Handles a message of the node `from` about the dispersal `id`.
    pub(in crate::replica) fn handle_dispersal(
        &mut self,
        now: Instant,
        from: NodeId,
        id: DispersalId,
        message: DispersalMessage,
    ) {
        // Shards that come after their request was applied would only take room.
        let RequestId { session, sequence } = id.request;
        let is_offer = matches!(
            message,
            DispersalMessage::Disperse { .. } | DispersalMessage::Buffered { .. }
        );
        if !is_offer || !self.state.has_passed(session, sequence) {
            self.paxos.handle_dispersal(now, from.0, id, message);
        }
    }

    /// The number of puts that this node has taken as their entry node, and not answered yet.
    #[must_use]
    pub fn entered_puts(&self) -> usize {
        self.paxos.spreading().entered_count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica::testing::{address, answers, client_side, first_of_five_coded, value_of};
    use crate::replica::writes::tests::put;
    use crate::types::Code;

    const NOW: Instant = Instant::ZERO;

    fn caller(sequence: u64) -> Caller {
        Caller::new(address(9), 1, sequence)
    }

    /// A follower without a leader, whose put with the sequence 1 was interrupted.
    fn with_interrupted_put() -> Replica {
        let mut replica = first_of_five_coded();
        let interrupted = Interrupted { caller: caller(1), request: put(1, 9000), slot: None };
        replica.entry.interrupt(NOW, interrupted);
        replica
    }

    fn outcomes(replica: &mut Replica) -> Vec<Outcome> {
        let answers = answers(replica, NOW, &mut client_side(), address(9));
        answers.into_iter().map(|answer| answer.outcome).collect()
    }

    fn given_up() -> Outcome {
        Outcome::Controlled { answer: Bytes::from_static(GIVEN_UP) }
    }

    #[test]
    fn a_put_that_an_earlier_leader_may_have_chosen_is_never_refused() {
        let mut replica = with_interrupted_put();
        replica.enter(NOW, caller(2), put(2, 9000));
        replica.enter_waiting(NOW);
        let refused = Outcome::Refused(Refusal::NotLeader { leader: None });
        assert_eq!(outcomes(&mut replica), [given_up(), refused]);
    }

    #[test]
    fn an_interrupted_put_whose_session_has_ended_is_not_refused_either() {
        let mut replica = with_interrupted_put();
        let (command, _) = command_of(put(1, 9000), None, replica.session_bounds()).unwrap();
        let value = value_of(1, Code::new(3, 2).unwrap(), 9000);
        let meta = ValueMeta { header: command.encode(), ..value };
        let execution = replica.state.apply(&meta).unwrap();
        assert_eq!(execution.unwrap().applied, crate::kv::Applied::SessionUnknown);
        replica.answer_entered(NOW, &meta, execution);
        assert_eq!(outcomes(&mut replica), [given_up()]);
        assert!(!replica.entry.has_waiting());
    }
}
