//! Multi-Paxos over erasure-coded values, as a pure machine: acceptor, candidate, leader, learner.
//!
//! A value is opaque: a header, which every node stores, and a payload cut into shards. Nodes are
//! named by id, and the machine opens no socket. The list of members is itself a chosen log entry.
//!
//! What counts is in `acceptor`, `candidate`, `leader`, `learner`, `members` and `choice`. The parts
//! `health`, `spreading` and `catch_up` only steer: they read the rest through a `view`, and return
//! `actions` (rule 8). docs/internals/architecture.md lists what consensus still trusts them for.
//!
//! Invariants: state is durable before a message speaks of it (`effects`, rule 9); one function
//! decides what is chosen (`choice`); applied slots are contiguous.
//! Source: Lamport, Paxos Made Simple; RS-Paxos (HPDC 2014); CRaft (FAST 2020);
//! docs/internals/protocol.md.

mod acceptor;
mod actions;
mod assignment;
mod candidate;
mod catch_up;
mod choice;
mod coders;
mod features;
mod forwarding;
mod health;
mod leader;
mod learner;
mod members;
mod message;
mod slot_window;
mod spreading;
#[cfg(test)]
mod tests;
mod view;

pub use acceptor::effects::Ticket;
pub(crate) use actions::Spread;
pub use assignment::planned_assignment;
pub use candidate::Reach;
pub(crate) use candidate::voters::VoterReport;
pub use catch_up::gather::Gathered;
pub use choice::is_chosen;
pub(crate) use features::Features;
pub(crate) use forwarding::PeerReport;
pub(crate) use health::{LinkReport, Links, is_near_rate};
pub(crate) use leader::room::Room;
pub(crate) use members::closing::Obstacle;
pub(crate) use members::roll_call::{Absentees, RollCall};
pub(crate) use members::surplus::held_by_all;
pub use members::{ChangeAnswer, MemberStanding, OLD_COPY};
#[cfg(test)]
pub(crate) use message::Advice;
pub use message::{Ack, Envelope, Message, Promise, PromiseEntry, ShardedValue, Want};
pub(crate) use message::{DispersalId, DispersalMessage, RequestId};
pub(crate) use slot_window::{SlotWindow, capacity_kept};
pub(crate) use spreading::{Ended, Ending, Hop, Offered, Put, Route, Subject};

use crate::coding::NamedBackend;
use crate::config::{ClusterConfig, EpochConfig, Epochs, Limits, NamedPolicy, Quorums, Settings};
use crate::events::{Event, Events, Level};
use crate::mutant::{Mutant, breaks};
use crate::storage::{Recovered, StoredValue};
use crate::time::Instant;
use crate::types::{Ballot, NodeId, NodeSet, Record, Slot, ValueMeta};
use acceptor::Acceptor;
use acceptor::effects::Effects;
use acceptor::last_room::LastRoom;
use acceptor::promising::Promising;
use candidate::Elections;
use candidate::promises::Candidacy;
use candidate::voters::Voters;
use catch_up::CatchUp;
use catch_up::gather::Answer;
use catch_up::restore::IndexPart;
use coders::Coders;
pub use coders::{CodingTimes, Stopwatch};
use features::PeerFeatures;
use health::Health;
use leader::Leader;
use leader::leading::Reply;
use leader::lease::Granted;
use members::KnownNodes;
use members::redundancy::Census;
use spreading::Spreading;
use std::collections::VecDeque;
use std::sync::Arc;

/// A request of the machine to its driver.
#[derive(Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Output {
    /// Make these records durable in this order, then call [`Paxos::handle_persisted`].
    Persist { ticket: Ticket, records: Vec<Record> },
    /// Read a slot from the log, then call [`Paxos::handle_read`]. Reads are answered in order.
    Read { slot: Slot },
    /// Read a part of the latest index snapshot from the log, then call
    /// [`Paxos::handle_index_read`]. Reads are answered in order.
    ReadIndex { slot: Slot, part: u32 },
    /// Send a message to another node.
    Send { to: u8, message: Message },
    /// Write a line to the trace.
    Trace(String),
}

/// The role of a node in elections, with its state.
#[derive(Debug)]
enum Role {
    Follower,
    PreCandidate { ballot: Ballot, granted: NodeSet },
    Candidate(Candidacy),
    Leader(Box<Leader>),
}

/// A role without its state, for status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleName {
    /// Follows a leader, or waits for one.
    Follower,
    /// Asks for votes or promises.
    Candidate,
    /// Leads and proposes values.
    Leader,
}

/// What a leader knows of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerView {
    /// The id of the peer.
    pub node: u8,
    /// True if the peer was heard within the election timeout.
    pub is_alive: bool,
    /// The last slot that the peer reported as applied.
    pub applied: Slot,
    /// The last slot up to which the peer reported its shards as durable.
    pub durable: Slot,
    /// True if the peer's disk is nearly full.
    pub is_low: bool,
}

#[derive(Clone, Copy, Debug)]
enum ReadPurpose {
    Promise { job: u64 },
    Gather,
    Serve,
}

/// The protocol state of one node.
#[derive(Debug)]
pub struct Paxos {
    config: Arc<ClusterConfig>,
    settings: Settings,
    node: NodeId,
    /// The id in `node`, as messages and node sets use it.
    own: u8,
    known: KnownNodes,
    /// True if this node may not take part, or does not know yet that it may (rule 16).
    is_barred: bool,
    coders: Coders,
    is_traced: bool,
    /// For the operator. The replica adds its own, so that all are in one order.
    events: Events,
    is_low: bool,
    last_room: LastRoom,
    /// No later slot has shards that a leader has sent to this node.
    last_payload: Slot,
    census: Census,
    features: PeerFeatures,
    repairing: members::Repairing,
    /// The slot of this node's latest durable index snapshot.
    stored_index: Slot,

    acceptor: Acceptor,
    effects: Effects,
    role: Role,
    /// The ballot of the leader that this node follows; its own ballot while it leads.
    leader: Option<Ballot>,
    elections: Elections,
    voters: Voters,
    granted: Granted,
    promising: Promising,

    health: Health,
    spreading: Spreading,
    catch_up: CatchUp,

    /// Log reads that the driver has not answered yet, in order.
    reads: VecDeque<(Slot, ReadPurpose)>,
    outputs: VecDeque<Output>,
}

impl Paxos {
    /// Starts `node` from what its log recovered; a node that `config` does not name is a newcomer.
    /// `base` is the slot of its index snapshot with the epochs up to it; without one the node
    /// starts from the cluster file.
    pub fn new(
        config: Arc<ClusterConfig>,
        node: NodeId,
        backend: NamedBackend,
        (recovered, base): (Recovered, Option<(Slot, Epochs)>),
        now: Instant,
        seed: u64,
        is_traced: bool,
    ) -> Self {
        let chosen = recovered.chosen;
        let (base, epochs) = base.unwrap_or_else(|| (Slot::ZERO, Epochs::of_file(&config)));
        let known = KnownNodes::new(recovered.peers.clone());
        let accept_ahead_slots = config.limits.accept_ahead_slots;
        let acceptor =
            Acceptor::new(recovered, accept_ahead_slots, (base, epochs.under_file(&config)));
        // Records of applied slots may be lost. Such a slot counts again once it is durable again.
        let marked = match chosen.min(acceptor.applied) {
            applied if applied < chosen && breaks(Mutant::CountsLost) => chosen,
            applied => applied,
        };
        let settings = Settings::of(&config);
        let mut paxos = Self {
            node,
            own: node.0,
            known,
            is_barred: false,
            coders: Coders::new(backend),
            is_traced,
            events: Events::default(),
            is_low: false,
            last_room: Default::default(),
            last_payload: Slot::ZERO,
            census: Default::default(),
            features: Default::default(),
            stored_index: base,
            repairing: members::Repairing::No,
            acceptor,
            effects: Effects::new(marked),
            role: Role::Follower,
            leader: None,
            elections: Elections::new(now, seed),
            voters: Voters::default(),
            granted: Granted::at_start(now, config.timing.lease()),
            promising: Promising::default(),
            health: Health::default(),
            spreading: Spreading::new(now, &settings),
            catch_up: CatchUp::new(now, &settings),
            reads: VecDeque::new(),
            outputs: VecDeque::new(),
            config,
            settings,
        };
        paxos.last_payload = paxos.last();
        paxos.reset_election(now);
        // Every node contacts all others at once. A node that loses its data directory later is
        // then refused by all of them, not only by those that had a reason to talk to it (rule 12).
        paxos.probe();
        paxos
    }

    /// Handles a message from the node `from`.
    pub fn handle_message(&mut self, now: Instant, from: u8, message: Message) {
        if from == self.own || !self.is_heard(from, &message) || self.is_barred_from(&message) {
            return;
        }
        match message {
            Message::PreVote { ballot, number } => {
                self.handle_pre_vote(now, from, ballot, number);
            }
            Message::PreVoteReply { ballot: _, number, is_granted, promised } => {
                self.handle_pre_vote_reply(now, from, number, is_granted, promised);
            }
            Message::Prepare { ballot, attempt, released } => {
                self.handle_prepare(now, from, ballot, attempt, released);
            }
            Message::Promise(promise) => {
                if matches!(self.role, Role::Candidate(_)) {
                    self.reset_election(now);
                }
                self.handle_promise(now, from, promise);
            }
            Message::Accept { ballot, commit, entries } => {
                self.handle_accept(now, from, ballot, commit, entries);
            }
            Message::Accepted { ballot, applied, acks } => {
                self.handle_accepted(now, from, ballot, applied, &acks);
            }
            Message::TakeOver { ballot } => self.handle_take_over(now, from, ballot),
            Message::Nack { promised } => self.handle_nack(now, promised),
            Message::Heartbeat { ballot, sequence, commit } => {
                self.handle_heartbeat(now, from, ballot, sequence, commit);
            }
            Message::HeartbeatReply { ballot, sequence, applied, durable, is_low } => {
                let said = Reply { applied, durable, is_low };
                self.handle_heartbeat_reply(now, from, ballot, sequence, said);
            }
            Message::Probe { epoch, applied } => self.handle_probe(from, epoch, applied),
            Message::Members { applied, configuration, first_place } => {
                self.handle_members(now, applied, configuration, first_place);
            }
            // The replica handles this message: it knows which data directory is meant.
            Message::Refused { .. } => {}
            Message::Fetch { wants } => {
                self.run_catch_up(now, |part, context| {
                    part.handle_fetch(now, context, from, wants)
                });
            }
            Message::Shards { applied, floor, missing, entries } => {
                self.handle_shards(now, Answer { from, applied, floor, missing }, entries);
            }
            Message::FetchIndex { slot, part } => self.run_catch_up(now, |catch_up, context| {
                catch_up.handle_fetch_index(now, context.view, from, slot, part);
            }),
            Message::IndexPart { slot, part, parts, bytes } => {
                let sent = IndexPart { slot, part, parts, bytes };
                self.run_catch_up(now, |part, context| {
                    part.handle_index_part(now, context, from, sent)
                });
            }
        }
    }

    /// Notes that every record up to `ticket` is durable.
    pub fn handle_persisted(&mut self, now: Instant, ticket: Ticket) {
        self.effects.handle_persisted(ticket);
        self.release_durable(now);
    }

    /// Handles the answer to the oldest unanswered [`Output::Read`].
    pub fn handle_read(&mut self, now: Instant, slot: Slot, stored: Option<StoredValue>) {
        let Some((asked, purpose)) = self.reads.pop_front() else { return };
        assert_eq!(asked, slot, "reads are answered in order");
        let stored = stored.filter(|stored| stored.meta.slot() == slot);
        match purpose {
            ReadPurpose::Promise { job } => self.continue_promise(now, job, slot, stored),
            ReadPurpose::Gather => self.handle_gather_read(now, slot, stored),
            ReadPurpose::Serve => {
                self.run_catch_up(now, |part, context| part.continue_serving(context, slot, stored))
            }
        }
    }

    /// Handles every timer that is due.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.tick_stragglers(now);
        self.tick_leader(now);
        self.tick_lateness(now);
        self.tick_election(now);
        self.run_catch_up(now, |catch_up, _| catch_up.tick_hedging(now));
        self.run_catch_up(now, |catch_up, context| catch_up.tick(now, context));
    }

    /// When to call [`Self::handle_timeout`].
    pub fn poll_timeout(&self) -> Instant {
        let role = self.leader_timeout().unwrap_or_else(|| self.election_timeout());
        self.catch_up.poll_timeout(self.view()).map_or(role, |at| at.min(role))
    }

    /// Returns the next output. Messages precede records: followers work while this node syncs.
    pub fn poll_output(&mut self, now: Instant) -> Option<Output> {
        if let Some(output) = self.pop_output() {
            return Some(output);
        }
        self.pass_barrier(now);
        self.advance_transfer(now);
        self.advance_change(now);
        // Effects that wait for no record are released at once.
        self.release_durable(now);
        self.run_catch_up(now, |catch_up, context| catch_up.serve_pending(now, context));
        if let Some((to, message)) = self.poll_message(now) {
            return Some(Output::Send { to, message });
        }
        if let Some(output) = self.pop_output() {
            return Some(output);
        }
        let (ticket, records) = self.effects.take_batch(self.acceptor.applied)?;
        Some(Output::Persist { ticket, records })
    }

    /// Returns the next message with its receiver, even if other outputs wait before it.
    pub(crate) fn poll_message(&mut self, now: Instant) -> Option<(u8, Message)> {
        self.flush_leader(now);
        while let Some((to, wants)) = self.catch_up.poll_fetch() {
            self.send(to, Message::Fetch { wants });
        }
        self.effects.ready.pop_front()
    }

    /// Takes the next output. The records of a slot go out before a read of it; otherwise the log
    /// would answer from an older record, perhaps of another value.
    fn pop_output(&mut self) -> Option<Output> {
        if let Some(Output::Read { slot }) = self.outputs.front()
            && self.effects.is_unwritten(*slot)
            && let Some((ticket, records)) = self.effects.take_batch(self.acceptor.applied)
        {
            return Some(Output::Persist { ticket, records });
        }
        self.outputs.pop_front()
    }

    /// Returns the next chosen value, in slot order, for the replica to apply.
    pub fn poll_chosen(&mut self) -> Option<ValueMeta> {
        self.acceptor.pop_chosen()
    }

    /// The values that [`Self::poll_chosen`] returns next.
    pub(crate) fn next_chosen(&self) -> impl ExactSizeIterator<Item = &ValueMeta> {
        self.acceptor.next_chosen()
    }

    /// The slots that are read after that of the oldest unanswered [`Output::Read`], as far as they
    /// are known.
    pub(crate) fn next_reads(&self) -> impl Iterator<Item = Slot> {
        let asked = self.reads.iter().skip(1).map(|(slot, _)| *slot);
        asked.chain(self.catch_up.servings.next_slots())
    }

    /// The number of records that the driver has not taken yet.
    pub(crate) fn unwritten_count(&self) -> usize {
        self.effects.unwritten_count()
    }

    /// Makes a record durable that the replica hands in.
    pub fn persist(&mut self, record: Record) {
        self.effects.persist(record);
    }

    /// Sets whether free disk space is below the reserve. Heartbeat replies tell the leader.
    pub fn handle_space(&mut self, is_low: bool) {
        self.is_low = is_low;
    }

    /// Notes the free space of the disk, if that is known, of whose reserve the last part is kept.
    pub(crate) fn handle_free_bytes(&mut self, free_bytes: Option<u64>, reserve_bytes: u64) {
        self.last_room.note_free(free_bytes, reserve_bytes);
    }

    /// Adds an event of the replica to those of this machine.
    pub(crate) fn report(&mut self, level: Level, text: String) {
        self.events.push(level, text);
    }

    /// As [`Self::report`], for a warning that may be due very often.
    pub(crate) fn warn_sparingly(
        &mut self,
        what: &'static str,
        peer: Option<u8>,
        details: impl FnOnce() -> String,
    ) {
        self.events.warn_sparingly(what, peer, details);
    }

    pub(crate) fn poll_event(&mut self) -> Option<Event> {
        self.events.pop()
    }

    /// If the disk is below its reserve, the last slot that may have shards from a leader.
    pub(crate) fn full_after(&self) -> Option<Slot> {
        self.is_low.then_some(self.last_payload)
    }

    /// Panics when a relation between fields is broken.
    pub fn check_invariants(&self) {
        self.acceptor.check_invariants();
        self.effects.check_invariants();
        self.spreading.check_invariants(self.view());
        self.catch_up.check_invariants(self.limits());
        match &self.role {
            Role::Leader(leader) => {
                leader.check_invariants();
                let followers = self.health.followers.select(|_| true);
                assert_eq!(followers, leader.seats(), "other followers than seats");
                assert_eq!(leader.ballot, self.acceptor.promised, "leads below its promise");
            }
            Role::Candidate(candidacy) => {
                assert_eq!(candidacy.ballot, self.acceptor.promised, "campaigns below its promise");
            }
            Role::Follower | Role::PreCandidate { .. } => {}
        }
    }

    pub(crate) const fn settings(&self) -> &Settings {
        &self.settings
    }

    fn limits(&self) -> &Limits {
        &self.config.limits
    }

    fn send(&mut self, to: u8, message: Message) {
        assert!(to != self.own, "a node does not send to itself");
        self.effects.ready.push_back((to, message));
    }

    fn broadcast(&mut self, message: &Message) {
        for to in self.voters_and_newcomer() {
            self.effects.ready.push_back((to, message.clone()));
        }
    }

    fn read(&mut self, slot: Slot, purpose: ReadPurpose) {
        self.reads.push_back((slot, purpose));
        self.outputs.push_back(Output::Read { slot });
    }
}

impl Paxos {
    /// This node's role.
    pub fn role(&self) -> RoleName {
        match &self.role {
            Role::Follower => RoleName::Follower,
            Role::PreCandidate { .. } | Role::Candidate(_) => RoleName::Candidate,
            Role::Leader(_) => RoleName::Leader,
        }
    }

    /// The leader that this node knows.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader.map(Ballot::owner)
    }

    /// True if this node has heard from the leader of `ballot` itself, and still follows it.
    pub(crate) fn follows(&self, ballot: Ballot) -> bool {
        self.view().follows(ballot)
    }

    /// What the programs of the peers can do.
    pub(crate) const fn features(&self) -> &PeerFeatures {
        &self.features
    }

    /// The epoch in force: on a leader for new proposals, else after the last applied slot.
    pub fn epoch(&self) -> EpochConfig {
        *self.view().epoch()
    }

    /// The policy in force. A leader that has not applied its epoch yet may miss its name.
    pub(crate) fn policy(&self) -> NamedPolicy {
        self.view().policy()
    }

    /// The epoch in force after the last applied slot, and the earlier ones.
    pub fn applied_epochs(&self) -> &Epochs {
        &self.acceptor.epochs
    }

    fn quorums(&self) -> Quorums {
        self.epoch().quorums()
    }

    /// The highest ballot that this node has promised.
    pub fn promised(&self) -> Ballot {
        self.acceptor.promised
    }

    /// The last applied slot. All slots before it are applied, too.
    pub fn applied(&self) -> Slot {
        self.acceptor.applied
    }

    /// The last slot up to which all slots are known to be chosen.
    pub fn commit(&self) -> Slot {
        match &self.role {
            Role::Leader(leader) => leader.commit.max(self.acceptor.commit),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => self.acceptor.commit,
        }
    }

    /// The last slot with an accepted value.
    pub fn last(&self) -> Slot {
        let last = self.acceptor.entries().iter().next_back().map(|(slot, _)| slot);
        last.unwrap_or(self.acceptor.applied)
    }
}
