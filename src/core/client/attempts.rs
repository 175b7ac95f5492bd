//! The attempts of a client's operations: sending, giving up, backing off, and moving to another
//! node.

use super::ClientMachine;
use super::backlog::{Ending, SMALL_BYTES_MAX};
use super::long_waits::Prospect;
use super::operation::{ClientOutcome, OperationState, PendingOperation, Token};
use crate::kv::{Inquiry, Op, Read, Refusal, Request, Route, Wanted};
use crate::time::{Duration, Instant};
use crate::transport::{MessageId, SendError};
use crate::types::{Bytes, ReadMode, Slot};
use std::net::SocketAddr;

impl ClientMachine {
    pub(super) fn start_attempt(&mut self, now: Instant, token: Token) {
        let may_spread = self.may_spread_writes(now);
        let Some(operation) = self.operations.get_mut(&token) else { return };
        operation.is_spread &= may_spread;
        if self.leader.is_none() {
            // Only such a read shows which node leads, and that node is to be spared.
            operation.read_from = crate::types::ReadFrom::Leader;
        }
        if self.is_leaderless && operation.is_long_write_to_leader() {
            // Followers would receive the value only to refuse it, on links that the election needs.
            self.send_scout(now);
            self.operations[&token].state = OperationState::Waiting;
            return self.set_timer(token, now + self.timeouts.client_silence);
        }
        let mode = operation.read_mode;
        let member = match operation.fixed_member {
            Some(member) => member,
            None if operation.is_anywhere() => self.choose_reader(now, mode),
            None if operation.is_spread => self.choose_entry_node(now),
            None => self.guess,
        };
        // The leader takes a put as ever, and may drop it without an answer.
        self.operations[&token].is_spread &= self.leader != Some(member);
        self.attempt_at(now, token, member);
    }

    pub(super) fn attempt_at(&mut self, now: Instant, token: Token, member: usize) {
        let is_recognized = self.is_recognized(self.members[member].address);
        let Some(ordered) = self.operations.get(&token).map(|operation| operation.ordered) else {
            return;
        };
        let Ok(after) = self.constraint(now, token) else { return };
        self.wake_successor(now, ordered, token);
        let operation = &mut self.operations[&token];
        operation.is_constrained = after.is_some();
        let request = *operation.request.get_or_insert_with(|| {
            let request = (0, self.next_sequence);
            self.next_sequence += 1;
            self.by_request.insert(request, token);
            request
        });
        let to = self.members[member].address;
        let answered_below = self.sessions[operation.session].answered_below(request);
        let (session, sequence) = request;
        let op = operation.op.clone();
        let at_least = operation.at_least.unwrap_or(self.sessions[operation.session].seen);
        let read = Read { mode: operation.read_mode, at_least };
        let request = Request { session, sequence, answered_below, read, op };
        let is_for_any_node =
            operation.is_spread || operation.is_anywhere() && read.mode != ReadMode::Eventual;
        let wanted = if operation.is_direct { self.direct.wanted(now) } else { Wanted::Value };
        operation.is_direct = wanted != Wanted::Value;
        let parts = if is_recognized {
            request.encode_on(Route { is_for_any_node, wanted, after })
        } else {
            Request { op: Op::Status, ..request }.encode()
        };
        match self.transport.send(now, to, &parts) {
            Ok(message) => {
                self.stats.attempts += 1;
                operation.state = OperationState::Sent { member, message, at: now };
                self.health[member].begin(now);
                self.await_answer(now, token);
            }
            Err(SendError::TooLarge { .. }) => {
                self.end(now, token, Slot::ZERO, ClientOutcome::Failed(Refusal::ValueBound));
            }
            Err(
                SendError::QueueFull { .. }
                | SendError::AllQueuesFull { .. }
                | SendError::TooManyPeers { .. },
            ) => {
                self.back_off(now, token);
            }
        }
    }

    fn await_answer(&mut self, now: Instant, token: Token) {
        let silence = if self.is_new() {
            self.timeouts.client_first_answer
        } else if self.operations.get(&token).is_some_and(|operation| operation.is_spread) {
            self.timeouts.client_entry_check
        } else {
            self.timeouts.client_silence
        };
        self.set_timer(token, now + self.config.attempt_timeout.min(silence));
    }

    /// Schedules another attempt after a wait with jitter, which doubles each time up to its
    /// maximum.
    pub(super) fn back_off(&mut self, now: Instant, token: Token) {
        let Some(operation) = self.operations.get_mut(&token) else { return };
        if operation.refusals >= REFRESH_REFUSALS {
            self.refresh(now, self.guess);
        }
        let Some(operation) = self.operations.get_mut(&token) else { return };
        let doublings = operation.refusals.min(16);
        operation.refusals += 1;
        operation.state = OperationState::Waiting;
        let longest = self.config.backoff_max.max(self.config.backoff_min);
        let wait = (self.config.backoff_min * (1 << doublings)).min(longest);
        let nanos = u64::try_from(wait.as_nanos()).unwrap_or(u64::MAX).max(1000);
        let jittered = nanos / 2 + self.rng.below(nanos / 2 + 1);
        self.set_timer(token, now + Duration::from_nanos(jittered));
    }

    /// Sets the operation's only timer to `at`, or to its deadline if that is earlier.
    pub(super) fn set_timer(&mut self, token: Token, at: Instant) {
        let Some(operation) = self.operations.get_mut(&token) else { return };
        let at = operation.deadline().map_or(at, |deadline| at.min(deadline));
        if let Some(old) = operation.timer.replace(at) {
            self.timers.remove(&(old, token));
        }
        self.timers.insert((at, token));
    }

    /// Tells `member` that a value which may wait there is no longer worth its bandwidth.
    fn report_expired(&mut self, now: Instant, token: Token, member: usize) {
        let write = self.operations.get(&token).filter(|operation| operation.op.value_bytes() > 0);
        let Some((session, sequence)) = write.and_then(|write| write.request) else { return };
        let (read, op) = (Read::default(), Op::Control { command: Inquiry::Expired.encode() });
        let report = Request { session, sequence, answered_below: 0, read, op };
        // If the queue is full, the write is merely carried out.
        let _ = self.transport.send(now, self.members[member].address, &report.encode());
    }

    pub(super) fn handle_timer(&mut self, now: Instant, token: Token) {
        let Some(operation) = self.operations.get_mut(&token) else { return };
        operation.timer = None;
        if operation.is_due(now) {
            if let OperationState::Sent { member, .. } = operation.state {
                self.report_expired(now, token, member);
                self.lose_attempt(now, token);
            }
            let Some(operation) = self.operations.get(&token) else { return };
            let outcome = self.outcome_without_answer(operation);
            return self.end(now, token, Slot::ZERO, outcome);
        }
        let state = operation.state;
        if operation.is_spread && state.member().is_some() {
            return self.watch_entry_node(now, token, state);
        }
        let is_on_its_way = self.is_on_its_way(now, state);
        let prospect = self.watch(now, token);
        let Some(operation) = self.operations.get_mut(&token) else { return };
        match state {
            OperationState::Held | OperationState::Queued => {}
            OperationState::Following => self.resume(now, token),
            OperationState::Fetching { sequence } => self.handle_fetch_timer(now, sequence),
            OperationState::Sent { .. } if prospect == Prospect::InProgress => {
                self.set_timer(token, now + self.config.attempt_timeout / 4);
            }
            OperationState::Sent { .. } if prospect == Prospect::Dropped => {
                self.lose_attempt(now, token);
                self.try_again(now, token);
            }
            // The time of an attempt begins when its request has arrived. A long one would never
            // arrive over a slow link if it were sent again from its beginning.
            OperationState::Sent { member, message, .. } if is_on_its_way => {
                operation.state = OperationState::Sent { member, message, at: now };
                self.await_answer(now, token);
            }
            OperationState::Sent { member, at, .. } if now < at + self.config.attempt_timeout => {
                let silence = self.timeouts.client_silence;
                let mut next = now + self.timeouts.client_doubt;
                if now >= at + silence {
                    self.doubt_silent(now, member, at, next);
                } else {
                    // The wait doubles, since the nodes may only be far away.
                    next = (now + now.since(at)).min(at + silence);
                    if operation.fixed_member.is_none() {
                        self.seek_live_member(now, member, next);
                    }
                }
                self.set_timer(token, next.min(at + self.config.attempt_timeout));
            }

            OperationState::Sent { member, message, .. }
                if self.is_moving(now, member, message) =>
            {
                self.set_timer(token, now + self.config.attempt_timeout / 4);
            }
            OperationState::Sent { .. } => {
                self.lose_attempt(now, token);
                self.try_again(now, token);
            }
            OperationState::Waiting => self.try_again(now, token),
        }
    }

    /// The outcome at the deadline. A write that has waited for its session all the time has the
    /// reason for which that was not opened.
    fn outcome_without_answer(&self, operation: &PendingOperation) -> ClientOutcome {
        let opening = self.sessions[operation.session].opening;
        let opening = opening.and_then(|token| self.operations.get(&token));
        let is_unsent = operation.state == OperationState::Queued && !operation.is_uncertain;
        let Some(opening) = opening.filter(|_| is_unsent) else {
            return operation.outcome_without_answer();
        };
        // A node that has the request and has not refused it takes itself for the leader.
        if let OperationState::Sent { member, message, .. } = opening.state
            && self.transport.has_arrived(self.members[member].address, message) == Some(true)
        {
            let leader = Some(self.members[member].id.0);
            return ClientOutcome::Failed(Refusal::NotLeader { leader });
        }
        opening.last_refusal.map_or(operation.outcome_without_answer(), ClientOutcome::Failed)
    }

    /// Asks another member who leads, if `member` has been silent since `at` and is taken for the
    /// leader: others elect a new one long before an attempt is given up. The election may not be
    /// over, so the question may be repeated from `next` on.
    fn doubt_silent(&mut self, now: Instant, member: usize, at: Instant, next: Instant) {
        if member == self.guess && self.health[member].heard <= at {
            self.refresh(now, self.next_after(now, member));
            self.refresh_at = self.refresh_at.min(next);
        }
    }

    /// True if the request waits for a send grant, or its node is taking it in over a full link.
    fn is_on_its_way(&self, now: Instant, state: OperationState) -> bool {
        let OperationState::Sent { member, message, .. } = state else { return false };
        let peer = self.members[member].address;
        let lag = self.transport.lag(now, peer);
        self.transport.is_in_line(peer, message)
            || !lag.is_zero() && self.transport.is_sending(now, peer, message, lag * 4)
    }

    /// True if the request is still being sent, or a large reply is still arriving. The transport
    /// reports a peer that goes silent meanwhile.
    fn is_moving(&self, now: Instant, member: usize, message: MessageId) -> bool {
        let peer = self.members[member].address;
        let lately = self.config.attempt_timeout / 2;
        self.transport.is_sending(now, peer, message, lately)
            || self.transport.is_receiving(now, peer, lately)
    }

    /// Ends the attempt in flight. Returns its member, message and time of sending.
    pub(super) fn take_attempt(&mut self, token: Token) -> Option<(usize, MessageId, Instant)> {
        let operation = self.operations.get_mut(&token)?;
        let OperationState::Sent { member, message, at } = operation.state else { return None };
        operation.state = OperationState::Waiting;
        self.health[member].end();
        Some((member, message, at))
    }

    /// Drops an operation of the machine's own, whose answer is no longer needed.
    pub(super) fn withdraw(&mut self, token: Token) {
        self.cancel_attempt(token);
        self.forget(token);
    }

    /// Ends the attempt in flight, and stops sending its request.
    pub(super) fn cancel_attempt(&mut self, token: Token) {
        if let Some((member, message, _)) = self.take_attempt(token) {
            self.transport.cancel(self.members[member].address, message);
        }
    }

    /// Gives up the attempt in flight. It may still take effect.
    pub(super) fn lose_attempt(&mut self, now: Instant, token: Token) {
        let Some((member, message, at)) = self.take_attempt(token) else { return };
        let Some(operation) = self.operations.get_mut(&token) else { return };
        if operation.is_anywhere() {
            self.health[member].observe(now, now.since(at));
        }
        (operation.is_uncertain, operation.is_spread) = (true, false);
        operation.choose_mode(false);
        self.stats.attempts_lost += 1;
        self.transport.cancel(self.members[member].address, message);
        // A member that answers other requests is slow, not gone.
        let heard = self.health[member].heard;
        if heard <= at || now >= heard + self.config.attempt_timeout {
            self.is_leaderless |= self.leader == Some(member);
            self.suspect(now, member, now + self.config.attempt_timeout / 2);
            self.move_on_from(now, member);
        }
    }

    /// Follows a new leader: an earlier one will hardly answer the requests that it has.
    pub(super) fn follow(&mut self, now: Instant, leader: usize) {
        let was_leaderless = std::mem::take(&mut self.is_leaderless);
        self.guess = leader;
        if self.leader.replace(leader) != Some(leader) {
            self.redirect_attempts(now, leader);
        }
        if was_leaderless {
            let waiting = self.operations.iter().filter(|(_, operation)| {
                operation.state == OperationState::Waiting && operation.is_long_write_to_leader()
            });
            for token in Vec::from_iter(waiting.map(|(token, _)| *token)) {
                self.start_attempt(now, token);
            }
        }
    }

    fn redirect_attempts(&mut self, now: Instant, leader: usize) {
        let is_other = |member: usize| self.members[member].address != self.members[leader].address;
        let is_elsewhere = |operation: &PendingOperation| {
            operation.fixed_member.is_none()
                && !operation.is_anywhere()
                && !operation.is_spread
                && operation.state.member().is_some_and(is_other)
        };
        let elsewhere = self.operations.iter().filter(|(_, operation)| is_elsewhere(operation));
        let elsewhere: Vec<Token> = elsewhere.map(|(token, _)| *token).collect();
        for token in elsewhere {
            self.lose_attempt(now, token);
            self.guess = leader;
            self.start_attempt(now, token);
        }
    }

    pub(super) fn try_again(&mut self, now: Instant, token: Token) {
        let Some(operation) = self.operations.get(&token) else { return };
        // A session is opened only while an operation waits for it.
        if operation.is_open() && self.sessions[operation.session].waiting.is_empty() {
            self.sessions[operation.session].opening = None;
            self.forget(token);
            return;
        }
        let was_busy = operation.last_refusal == Some(Refusal::Busy) && self.scout != Some(token);
        let is_weighed_again = was_busy && operation.is_read() && operation.fixed_member.is_none();
        if let Some(member) = operation.fixed_member
            && self.health[member].trial == Some(token)
        {
            if self.health[member].is_gone {
                return self.trust(member);
            }
            // Without requests of callers, nothing else shows that the member has left.
            if now >= self.renew_at {
                self.refresh(now, self.guess);
            }
        }
        // Reads may have been sent before any answer showed how large they are.
        if is_weighed_again {
            self.free_room(now, token, Ending::Other);
            if self.hold(now, token) {
                return;
            }
        }
        self.start_attempt(now, token);
    }

    /// Chooses another member than `member` to ask next, preferably one that answers.
    pub(super) fn move_on_from(&mut self, now: Instant, member: usize) {
        if self.guess == member {
            self.guess = self.next_after(now, member);
        }
    }

    pub(super) fn next_after(&self, now: Instant, member: usize) -> usize {
        let members = self.members.len();
        let others = (1..members).map(|step| (member + step) % members);
        let mut others = others.filter(|other| !self.health[*other].is_gone);
        let next = others.clone().next().unwrap_or((member + 1) % members);
        others.find(|other| !self.is_avoided(now, *other)).unwrap_or(next)
    }

    /// True if `member` is not to be asked, whoever names it. Followers go on naming a dead leader for
    /// an election timeout, so then it must first have answered the question of `suspect`.
    pub(super) fn is_avoided(&self, now: Instant, member: usize) -> bool {
        let suspected = self.health[member].suspected;
        now < suspected || self.is_leaderless && suspected > Instant::ZERO
    }

    /// Handles the loss of a peer: its requests go to another one, except large writes at a silent
    /// leader. Hints to it are ignored for a while.
    pub(super) fn handle_lost_peer(&mut self, now: Instant, peer: SocketAddr, has_restarted: bool) {
        for place in 0..self.members.len() {
            if self.members[place].address == peer {
                self.lose_member(now, place, has_restarted);
            }
        }
    }

    /// Returns the operations that have an attempt in flight to `member`.
    pub(super) fn attempts_at(&self, member: usize) -> Vec<Token> {
        let there = self
            .operations
            .iter()
            .filter(|(_, operation)| operation.state.member() == Some(member));
        there.map(|(token, _)| *token).collect()
    }

    fn lose_member(&mut self, now: Instant, lost: usize, has_restarted: bool) {
        let until = if has_restarted { now } else { now + self.config.attempt_timeout / 2 };
        self.suspect(now, lost, until);
        self.move_on_from(now, lost);
        let may_lead = !has_restarted && self.leader == Some(lost);
        self.is_leaderless |= may_lead;
        for token in self.attempts_at(lost) {
            if may_lead && self.operations[&token].op.value_bytes() > SMALL_BYTES_MAX {
                self.operations[&token].is_spread = false;
                self.send_scout(now);
            } else {
                self.lose_attempt(now, token);
                self.back_off(now, token);
            }
        }
        self.lose_shard_requests(now, lost);
    }

    /// Looks for a leader with an empty read. Large writes stay with the silent one until another
    /// answers: it may only be overloaded, and followers would receive them just to refuse them.
    fn send_scout(&mut self, now: Instant) {
        if self.scout.is_none() {
            let op = Op::Scan { start: Bytes::new(), limit: 0 };
            let scout = PendingOperation::new(0, op, None, now + self.config.attempt_timeout);
            let token = self.insert(scout.reading(ReadMode::Linearizable, None));
            self.scout = Some(token);
            self.back_off(now, token);
        }
    }
}

/// Number of refusals after which an operation makes the machine ask for the members.
const REFRESH_REFUSALS: u32 = 3;
