//! Multi-Paxos over erasure-coded values, as a pure machine: acceptor, candidate, leader, learner.
//!
//! A value is opaque: a header, which every node stores, and a payload cut into shards. Nodes are
//! named by id; the machine knows no sockets and no clients. The list of members is itself a chosen
//! log entry.
//!
//! Invariants: state is durable before a message speaks of it (`effects`, rule 9); one function
//! decides what is chosen (`choice`); applied slots are contiguous.
//! Source: Lamport, Paxos Made Simple; RS-Paxos (HPDC 2014); CRaft (FAST 2020); docs/protocol.md.

mod acceptor;
mod assignment;
mod candidate;
mod catch_up;
mod choice;
mod coders;
mod dispersal;
mod features;
mod leader;
mod links;
mod members;
mod message;

mod slot_window;
#[cfg(test)]
mod tests;

pub use crate::old_names::paxos::*;
pub use acceptor::effects::Ticket;
pub use candidate::Reach;
pub use catch_up::gather::Gathered;
pub(crate) use catch_up::reports::{LinkReport, is_near_rate};
pub use choice::is_chosen;
pub(crate) use dispersal::Ending;
pub(crate) use features::{Feature, Features};
pub(crate) use leader::chain::{Hop, Route};
pub(crate) use leader::offers::Offered;
pub(crate) use leader::room::Room;
pub(crate) use links::Links;
pub(crate) use members::closing::Obstacle;
pub(crate) use members::roll_call::{Absentees, RollCall};
pub(crate) use members::surplus::held_by_all;
pub use members::{ChangeAnswer, MemberStanding, OLD_COPY};
#[cfg(test)]
pub(crate) use message::Advice;
pub use message::{Ack, Envelope, Message, Promise, PromiseEntry, ShardedValue, Want};
pub(crate) use message::{DispersalId, DispersalMessage};
pub(crate) use slot_window::{SlotWindow, capacity_kept};

use crate::coding::Backend;
use crate::config::{ClusterConfig, EpochConfig, Epochs, Limits, NamedPolicy, Quorums, Settings};
use crate::events::Events;
use crate::mutant::{Mutant, breaks};
use crate::storage::{Recovered, StoredValue};
use crate::time::Instant;
use crate::types::{Ballot, NodeId, NodeSet, Record, Shape, Slot, ValueMeta};
use acceptor::Acceptor;
use acceptor::effects::Effects;
use acceptor::promising::Promising;
use candidate::Elections;
use candidate::promises::Candidacy;
use catch_up::CatchingUp;
use catch_up::gather::Gathers;
use catch_up::hedging::LastAnswer;
use catch_up::restore::Restoring;
use catch_up::serving::Servings;
use coders::Coders;
pub use coders::{CodingTimes, Stopwatch};
use leader::Leader;
use leader::lease::Granted;
use members::KnownNodes;
use std::collections::{BTreeMap, VecDeque};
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
    PreCandidate { ballot: Ballot, granted: crate::types::NodeSet },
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
    pub(crate) events: Events,
    is_low: bool,
    pub(crate) last_room: acceptor::last_room::LastRoom,
    /// No later slot has shards that a leader has sent to this node.
    last_payload: Slot,
    pub(crate) census: members::redundancy::Census,
    pub(crate) features: features::PeerFeatures,
    /// The peers that have said that their promises do not count in some slots (rule 13).
    pub(crate) doubting: NodeSet,
    /// The peers whose last greeting told of a full disk. A new leader knows no more than that.
    pub(crate) told_full: NodeSet,
    pub(crate) links: Links,
    pub(crate) reports: catch_up::reports::LinkReports,
    /// True if this node sends the members about as much as it has lately sent at most.
    pub(crate) is_sending_fully: bool,
    /// The followers that this node has just left out or lost. The replica drops their queued values.
    pub(crate) unserved: NodeSet,
    /// The highest slot up to which each peer has reported its shards as held.
    once_held: BTreeMap<u8, Slot>,
    repairing: members::Repairing,

    acceptor: Acceptor,
    effects: Effects,
    role: Role,
    /// The ballot of the leader that this node follows; its own ballot while it leads.
    leader: Option<Ballot>,
    elections: Elections,
    granted: Granted,
    promising: Promising,
    dispersals: dispersal::Dispersals,

    gathers: Gathers,
    gathered: VecDeque<Gathered>,
    repaired: VecDeque<(Slot, Shape)>,
    restoring: Restoring,
    servings: Servings,
    /// Peers that left a request for shards unanswered. An answer takes a peer off this list.
    silent: NodeSet,
    last_answers: BTreeMap<u8, LastAnswer>,
    /// Slots to fetch, by id of the peer that is asked.
    wants: BTreeMap<u8, Vec<Want>>,
    catching_up: CatchingUp,

    /// Log reads that the driver has not answered yet, in order.
    reads: VecDeque<(Slot, ReadPurpose)>,
    outputs: VecDeque<Output>,
    rebuilt_count: u64,
    late_request_count: u64,
}

impl Paxos {
    /// Starts `node` from what its log recovered; a node that `config` does not name is a newcomer.
    /// `base` is the slot of its index snapshot with the epochs up to it; without one the node
    /// starts from the cluster file.
    pub fn new(
        config: Arc<ClusterConfig>,
        node: NodeId,
        backend: Backend,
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
            coders: Coders::new(backend.into()),
            is_traced,
            events: Events::default(),
            is_low: false,
            last_room: Default::default(),
            last_payload: Slot::ZERO,
            census: Default::default(),
            features: Default::default(),
            doubting: NodeSet::EMPTY,
            told_full: NodeSet::EMPTY,
            links: Links::default(),
            reports: Default::default(),
            is_sending_fully: false,
            unserved: NodeSet::EMPTY,
            once_held: BTreeMap::new(),
            repairing: members::Repairing::No,
            acceptor,
            effects: Effects::new(marked),
            role: Role::Follower,
            leader: None,
            elections: Elections::new(now, seed),
            granted: Granted::at_start(now, config.timing.lease()),
            promising: Promising::default(),
            dispersals: dispersal::Dispersals::new(settings.entered.clone()),
            gathers: Gathers::new(settings.in_flight.clone()),
            gathered: VecDeque::new(),
            repaired: VecDeque::new(),
            restoring: Restoring::new(base),
            servings: Servings::default(),
            silent: NodeSet::EMPTY,
            last_answers: BTreeMap::new(),
            wants: BTreeMap::new(),
            catching_up: CatchingUp::new(now),
            reads: VecDeque::new(),
            outputs: VecDeque::new(),
            rebuilt_count: 0,
            late_request_count: 0,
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
                let said = (applied, durable, is_low);
                self.handle_heartbeat_reply(now, from, ballot, sequence, said);
            }
            Message::Probe { epoch, applied } => self.handle_probe(from, epoch, applied),
            Message::Members { applied, configuration, first_place } => {
                self.handle_members(now, applied, configuration, first_place);
            }
            // The replica handles this message: it knows which data directory is meant.
            Message::Refused { .. } => {}
            Message::Fetch { wants } => self.handle_fetch(now, from, wants),
            Message::Shards { applied, floor, missing, entries } => {
                self.handle_shards(now, from, (applied, floor), &missing, entries);
            }
            Message::FetchIndex { slot, part } => self.handle_fetch_index(now, from, slot, part),
            Message::IndexPart { slot, part, parts, bytes } => {
                self.handle_index_part(now, from, (slot, part, parts), bytes);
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
            ReadPurpose::Gather => self.continue_gather(now, slot, stored),
            ReadPurpose::Serve => self.continue_serving(slot, stored),
        }
    }

    /// Handles every timer that is due.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.tick_stragglers(now);
        self.tick_leader(now);
        self.tick_lateness(now);
        self.tick_election(now);
        self.tick_hedging(now);
        self.tick_gather(now);
    }

    /// When to call [`Self::handle_timeout`].
    pub fn poll_timeout(&self) -> Instant {
        let role = self.leader_timeout().unwrap_or_else(|| self.election_timeout());
        let is_gathering = !self.gathers.is_empty()
            || self.acceptor.commit > self.acceptor.applied
            || self.is_restoring();
        let gathers = is_gathering.then_some(self.catching_up.at);
        let others = [gathers, self.hedging_timeout()];
        others.into_iter().flatten().fold(role, Instant::min)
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
        self.serve_pending_wants(now);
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
        self.flush_gathers();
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
        asked.chain(self.servings.next_slots())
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

    /// If the disk is below its reserve, the last slot that may have shards from a leader.
    pub(crate) fn full_after(&self) -> Option<Slot> {
        self.is_low.then_some(self.last_payload)
    }

    /// Panics when a relation between fields is broken.
    pub fn check_invariants(&self) {
        self.acceptor.check_invariants();
        self.effects.check_invariants();
        self.check_dispersals();
        match &self.role {
            Role::Leader(leader) => {
                leader.check_invariants();
                assert_eq!(leader.ballot, self.acceptor.promised, "leads below its promise");
            }
            Role::Candidate(candidacy) => {
                assert_eq!(candidacy.ballot, self.acceptor.promised, "campaigns below its promise");
            }
            Role::Follower | Role::PreCandidate { .. } => {}
        }
        let requests = self.servings.request_count();
        assert!(requests <= 2 * self.limits().gathers, "too many requests for shards");
        assert!(
            self.servings.pending_count() <= self.pending_wants_max(),
            "too many requests for what is not applied"
        );
        self.gathers.check_invariants(self.limits());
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
        self.leader == Some(ballot)
    }

    /// The epoch in force: on a leader for new proposals, else after the last applied slot.
    pub fn epoch(&self) -> EpochConfig {
        match &self.role {
            Role::Leader(leader) => *leader.rules(),
            Role::Follower | Role::PreCandidate { .. } | Role::Candidate(_) => {
                *self.acceptor.rules()
            }
        }
    }

    /// The policy in force. A leader that has not applied its epoch yet may miss its name.
    pub(crate) fn policy(&self) -> NamedPolicy {
        NamedPolicy::of(self.epoch().policy, self.acceptor.epochs.policy_name.as_deref())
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

    /// The number of values rebuilt from shards of peers since the start.
    pub fn rebuilt_count(&self) -> u64 {
        self.rebuilt_count
    }

    /// The number of requests for a value's shards that were made because a peer was late. If that
    /// peer answers after all, each costs at most the value's bytes once more.
    pub fn late_request_count(&self) -> u64 {
        self.late_request_count
    }
}
