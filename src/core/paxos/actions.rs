//! Runs the parts that steer, and carries out the actions that they return.
//!
//! These actions are all that `health`, `spreading` and `catch_up` can do to consensus (rule 8). Those
//! that reach the acceptor need a proof which the parts cannot make: a slot that the leader has
//! proposed, a proposal that a leader has `Announced`, or a value that is `Chosen` and `Rebuilt`.

use super::catch_up::{self, CatchUp};
use super::coders::Coders;
use super::health::ChangeOfFollowers;
use super::message::{DispersalId, DispersalMessage, Message};
use super::spreading::{self, Notice, Plan, Resend, Route};
use super::{Output, Paxos, ReadPurpose, Role};
use crate::time::Instant;
use crate::types::{ShardSet, Slot};

/// A message that spreads a value by another way than from the leader to each follower.
#[derive(Debug)]
pub(crate) enum Spread {
    Dispersal {
        to: u8,
        id: DispersalId,
        message: DispersalMessage,
    },
    /// An Accept that followers are to pass on, of any length.
    Relayed {
        route: Route,
        accept: Message,
    },
}

/// Catching up.
impl Paxos {
    /// Gives `catch_up` an input, and lets it go on until it has nothing left to do. Each action is
    /// carried out before its next step, which therefore sees what the action has applied.
    pub(super) fn run_catch_up<T>(
        &mut self,
        now: Instant,
        input: impl FnOnce(&mut CatchUp, catch_up::Context<'_>) -> T,
    ) -> T {
        let (catch_up, context, _) = self.catch_up_mut();
        let answer = input(catch_up, context);
        loop {
            let (catch_up, context, coders) = self.catch_up_mut();
            let Some(action) = catch_up.poll_action(now, context, coders) else { return answer };
            self.act_for_catch_up(now, action);
        }
    }

    fn act_for_catch_up(&mut self, now: Instant, action: catch_up::Action) {
        use catch_up::Action;
        match action {
            Action::ReadForGather(slot) => self.read_applied(slot, ReadPurpose::Gather),
            Action::ReadForPeer(slot) => self.read_applied(slot, ReadPurpose::Serve),
            Action::ReadIndex { slot, part } => {
                self.outputs.push_back(Output::ReadIndex { slot, part });
            }
            Action::SendShards { to, floor, missing, entries } => {
                let applied = self.acceptor.applied;
                let is_chosen = entries.iter().all(|value| value.meta.slot() <= applied);
                assert!(is_chosen, "a slot above {applied} is served");
                self.send(to, Message::Shards { applied, floor, missing, entries });
            }
            Action::FetchIndex { from, slot, part } => {
                self.send(from, Message::FetchIndex { slot, part });
            }
            Action::SendIndexPart { to, part } => self.send(to, part.into()),
            Action::Probe => self.probe(),
            Action::StepDown(why) => self.step_down(now, why),
            Action::YieldTo(id) => self.yield_to_chosen(now, id),
            Action::Learn(value) => self.learn_accepted(now, &value),
            Action::Keep { value, stands_in } => self.keep(now, value, stands_in),
            Action::RecordAgain { value, repair, stands_in } => {
                self.record_again(value, repair, stands_in);
            }
            Action::Warn { what, peer, details } => {
                self.trace(|| format!("{what}: {details}"));
                self.events.warn_sparingly(what, peer, || details);
            }
            Action::Trace(line) => self.trace(|| line),
        }
    }
}

/// The spreading of values.
impl Paxos {
    /// Gives `spreading` an input, and carries out the actions that it returns.
    pub(super) fn run_spreading(
        &mut self,
        now: Instant,
        input: impl FnOnce(
            &mut spreading::Spreading,
            spreading::Context<'_>,
            &mut Coders,
        ) -> Vec<spreading::Action>,
    ) {
        use spreading::Action;
        let (spreading, context, coders) = self.spreading_mut();
        for action in input(spreading, context, coders) {
            match action {
                Action::AcceptOwn { slot, shards } => self.accept_own(slot, shards),
                Action::AcceptBuffered { id, proposal } => {
                    self.accept_buffered(now, id, proposal);
                }
                Action::Recalled(value) => {
                    let Role::Leader(leader) = &mut self.role else { continue };
                    let slot = value.meta().slot();
                    leader.in_flight.complete(value, &mut self.coders);
                    self.send_again(now, Resend::Only(slot));
                }
                Action::CampaignAgain(why) => self.campaign_again(now, why),
                Action::GiveUpSlot(slot) => {
                    let Role::Leader(leader) = &mut self.role else { continue };
                    leader.in_flight.replace_by_no_op(slot, &mut self.coders);
                    self.send_again(now, Resend::Only(slot));
                }
                Action::Trace(line) => self.trace(|| line),
            }
        }
    }

    /// Sends the new proposal in `slot` to the followers, and returns the shards for the leader itself.
    pub(super) fn spread(&mut self, now: Instant, slot: Slot, plan: Plan) -> ShardSet {
        let (spreading, context, _) = self.spreading_mut();
        let Some(sent) = spreading.start(now, context, slot, plan) else { return ShardSet::EMPTY };
        self.health.note_proposed(sent.delivery, sent.able);
        sent.own
    }

    pub(super) fn send_again(&mut self, now: Instant, what: Resend) {
        self.run_spreading(now, |spreading, context, coders| {
            spreading.send_again(now, context, coders, what)
        });
    }

    /// Notes that `node` has applied up to `applied`, and sends it what is now near enough.
    pub(super) fn note_applied(&mut self, now: Instant, node: u8, applied: Slot) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(before) = leader.note_applied(node, applied) else { return };
        self.health.note_fetched(now, node, applied.0 - before.0);
        if let Some(what) = Resend::after_progress(leader, &self.config.limits, node, before) {
            self.send_again(now, what);
        }
    }

    /// Turns what the leader has collected for each peer into messages.
    pub(super) fn flush_leader(&mut self, now: Instant) {
        self.note_applied(now, self.own, self.acceptor.applied);
        let Role::Leader(leader) = &mut self.role else { return };
        let (replicator, ready) = (&mut self.spreading.replicator, &mut self.effects.ready);
        let asked = replicator.take_receivers(now, std::mem::take(&mut leader.is_heartbeat_due));
        for batch in replicator.take_batches(now, leader, &self.health, &self.config.timing, asked)
        {
            let accept = leader.accept(batch.commit, batch.entries);
            for page in accept.paged(self.config.limits.page_bytes) {
                ready.push_back((batch.to, page));
            }
        }
        let Some(asked) = asked else { return };
        leader.begin_heartbeat(now, self.config.timing.lease());
        replicator.note_heartbeat(now, leader.sequence);
        for to in leader.seats().intersection(asked).iter().filter(|to| *to != self.own) {
            let commit = replicator.commit_in_heartbeat(leader, &self.health, to);
            ready.push_back((to, leader.heartbeat(commit)));
        }
    }

    /// Returns the next message about a dispersal or, after those, for a chain.
    pub(crate) fn poll_spread(&mut self) -> Option<Spread> {
        if let Some(outgoing) = self.spreading.poll_outgoing() {
            let message = match outgoing.notice {
                Notice::Accept { value, is_counted } => {
                    DispersalMessage::AcceptBuffered { meta: value.into_value().meta, is_counted }
                }
                Notice::Step(message) => {
                    let is_accept = matches!(message, DispersalMessage::AcceptBuffered { .. });
                    assert!(!is_accept, "only a proposal makes an Accept");
                    message
                }
            };
            return Some(Spread::Dispersal { to: outgoing.to, id: outgoing.id, message });
        }
        let Role::Leader(leader) = &self.role else { return None };
        let relayed = self.spreading.replicator.poll_relayed(leader, &self.health)?;
        let accept = leader.accept(relayed.commit, relayed.entries);
        Some(Spread::Relayed { route: relayed.route, accept })
    }

    /// Handles a message of the node `from` about the dispersal `id`.
    pub(crate) fn handle_dispersal(
        &mut self,
        now: Instant,
        from: u8,
        id: DispersalId,
        message: DispersalMessage,
    ) {
        if self.is_barred || !self.contacts().contains(from) {
            return;
        }
        if let DispersalMessage::AcceptBuffered { meta, is_counted } = message {
            return self.handle_accept_buffered(now, from, id, meta, is_counted);
        }
        self.run_spreading(now, |spreading, context, coders| {
            spreading.handle_message(now, context, coders, from, id, message)
        });
    }
}

/// The health of followers, and what follows from it for the values in flight.
impl Paxos {
    /// Decides for which followers clients wait, and which are left out.
    pub(super) fn tick_stragglers(&mut self, now: Instant) {
        // Only when a timer is due has the driver told what is under way.
        if self.leader_timeout().is_none_or(|due| due > now) {
            return;
        }
        let (health, view, spreading) = self.health_mut();
        let Some(change) = health.check_stragglers(now, view, &spreading.replicator) else {
            return;
        };
        if self.health.followers.is_any_awaited() {
            self.spreading.replicator.watch(now, &self.settings.timeouts);
        }
        for node in change.lost.iter() {
            let what = "sends no values to a follower that is slower than the others";
            self.events.warn_sparingly(what, Some(node), || format!("n{node}; check its link"));
        }
        if !change.lost.union(change.back).is_empty() {
            self.serve_anew(now, change);
        }
    }

    /// Sends the values in flight to followers that are back, and more shards in place of lost ones.
    pub(super) fn serve_anew(&mut self, now: Instant, change: ChangeOfFollowers) {
        // On a lost follower's return, its old values would come before the first one that needs it.
        self.health.unserved = self.health.unserved.union(change.lost);
        let (spreading, context, _) = self.spreading_mut();
        let needs_more = spreading.replicator.reassign(context, change.lost);
        self.send_again(
            now,
            if needs_more { Resend::Everything } else { Resend::Back(change.back) },
        );
    }

    /// Sends more shards in place of late followers, and whole values around late relays.
    pub(super) fn tick_lateness(&mut self, now: Instant) {
        let (spreading, context, _) = self.spreading_mut();
        let Some(cut_off) = spreading.replicator.check_chain(now, context) else { return };
        let (health, view, spreading) = self.health_mut();
        let late = health.followers.find_late(now, view, &spreading.replicator);
        let (spreading, context, _) = self.spreading_mut();
        if !late.is_empty() && spreading.replicator.reassign(context, late) {
            self.trace(|| format!("sends more shards in place of {late:?}"));
            self.send_again(now, Resend::Everything);
        } else if !cut_off.is_empty() {
            self.trace(|| format!("bypasses a relay to reach {cut_off:?}"));
            self.send_again(now, Resend::To(cut_off));
        }
        self.run_spreading(now, |spreading, context, coders| {
            spreading.tick_recalls(now, context, coders)
        });
    }
}
