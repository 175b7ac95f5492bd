//! One node as one machine: the Paxos machine, state machine, transport and coding behind one
//! interface.
//!
//! A driver (the real node or the simulator) owns the log, the socket and the clock. It passes in
//! datagrams, persisted tickets, read results and time. After a burst of inputs it drains
//! [`Replica::poll_output`] to `None`, sends datagrams at once and appends records. It then syncs
//! the log once, calls [`Replica::handle_persisted`] with the last ticket, drains again, and waits
//! for input or for [`Replica::poll_timeout`].

mod admission;
mod cache;
mod healing;
mod inquiries;
mod lag;
mod notices;
mod objections;
mod peers;
mod reads;
mod receive;
mod scrub;
mod shares;
mod snapshots;
mod stages;
mod status;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod writes;

pub use crate::paxos::{CodingTimes, Stopwatch, Ticket};
pub use snapshots::contents::{SnapshotContents, encode_index};
pub use stages::StageTimes;
pub use status::{Counter, LATE_SHARD_REQUESTS};
pub use writes::ControlCaller;

use crate::coding::NamedBackend;
use crate::config::{Agreed, ClusterConfig, Timeouts};
use crate::events::Level;
use crate::kv::{Command, CommandError, Execution, State};
use crate::paxos::{self, Paxos, RoleName, Spread};
use crate::storage::{REPLACE, Recovered, StoredValue};
use crate::time::{Duration, Instant};
use crate::transport::seal::SealConfig;
use crate::transport::{Transport, TransportConfig, TransportConfigError};
use crate::types::{
    Ballot, Bytes, Content, DecodeError, Epoch, NODES_MAX, NodeId, NodeSet, Record, Slot, ValueMeta,
};
use admission::Admission;
use cache::Cache;
use healing::Healing;
use peers::copies::Copies;
use peers::greeting::Greetings;
use reads::Reads;
use scrub::Scrub;
use snapshots::{Restored, Snapshots};
use stages::Stages;
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use thiserror::Error;
use writes::Writes;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The configuration of a replica.
#[derive(Clone, Debug)]
pub struct ReplicaConfig {
    /// The cluster file.
    pub cluster: Arc<ClusterConfig>,
    /// Id of the node: a member, or a newcomer that the cluster file does not name.
    pub node: NodeId,
    /// The transport's settings.
    pub transport: TransportConfig,
    /// Keys for sealing; `None` if the cluster has none.
    pub seal: Option<SealConfig>,
    /// If true, [`Output::Trace`] lines are built.
    pub is_traced: bool,
    /// If true, executed slots are kept for [`Replica::poll_executed`].
    pub is_observed: bool,
}

/// An executed slot: its value and its effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executed {
    /// The chosen value, without its payload.
    pub meta: ValueMeta,
    /// The effect of the command; `None` if the value is no command.
    pub execution: Option<Execution>,
}

/// Identifies a read of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReadTicket(pub u64);

/// Why a node cannot start.
#[derive(Debug, Error)]
pub enum ReplicaError {
    /// The cluster file names an unknown coding backend.
    #[error("cluster file: backend: {reason}")]
    Backend {
        /// What is wrong, and which backends exist.
        reason: String,
    },
    /// The `[transport]` table has an impossible value.
    #[error("cluster file: {error}")]
    Transport {
        /// The impossible value, with its range.
        error: TransportConfigError,
    },
    /// A recovered command cannot be parsed.
    #[error(transparent)]
    Command(#[from] CommandError),
    /// The index snapshot is intact, but cannot be parsed.
    #[error(
        "the index snapshot of slot {slot} is incompatible with this version or cluster file \
         ({error}): start the version that wrote it, or {REPLACE}"
    )]
    Index {
        /// Slot of the snapshot.
        slot: Slot,
        /// The field that does not parse.
        error: DecodeError,
    },
}

/// What a replica asks of its driver.
#[derive(Debug)]
pub enum Output {
    /// Append these records, and call `handle_persisted(ticket)` once they are durable. A later
    /// ticket covers all earlier ones.
    Persist {
        /// Identifies the batch.
        ticket: Ticket,
        /// The records to append, in order; never empty.
        records: Vec<Record>,
    },
    /// Read the record of a slot and call `handle_read`.
    Read {
        /// Identifies the read.
        ticket: ReadTicket,
        /// The slot to read.
        slot: Slot,
    },
    /// Read a part of the log's latest index snapshot and call `handle_index_read`, in the order of
    /// these outputs.
    ReadIndex {
        /// Slot of the snapshot.
        slot: Slot,
        /// Index of the part, from 0.
        part: u32,
    },
    /// Let the log drop these slots, all at or below `floor` (rule 14).
    Reclaim {
        /// A durable index snapshot covers every slot up to this one.
        floor: Slot,
        /// Slots whose values are no longer needed.
        slots: Vec<Slot>,
        /// True if damage puts no accepted slot of this node in doubt.
        is_sound: bool,
        /// True if no more slots follow soon, so that freeing their space is worth the work.
        is_last: bool,
    },
    /// Send these datagrams.
    Transmit(crate::transport::Transmit),
    /// A line for the trace; built only if [`ReplicaConfig::is_traced`].
    Trace(String),
    /// A client's command for the driver itself. Answer it with `handle_controlled`.
    Control {
        /// The client to answer.
        caller: ControlCaller,
        /// The command, in the driver's own encoding.
        command: Bytes,
    },
}

/// The machine of one node.
#[derive(Debug)]
pub struct Replica {
    config: ReplicaConfig,
    incarnation: u64,
    boot: u64,
    backend: NamedBackend,
    paxos: Paxos,
    state: State,
    transport: Transport,
    cache: Cache,
    writes: Writes,
    entry: writes::entry::Entry,
    reads: Reads,
    stages: Stages,
    /// Addresses of nodes that the log does not name; at most [`NODES_MAX`].
    strangers: BTreeMap<u8, SocketAddr>,
    /// When each node last sent a message from its own address.
    heard_at: BTreeMap<u8, Instant>,
    started_at: Instant,
    admission: Admission,
    greetings: Greetings,
    copies: Copies,
    healing: Healing,
    looks: lag::Looks,
    /// Messages to nodes that this process has not greeted yet, the last one first.
    awaiting_greeting: VecDeque<(u8, paxos::Message)>,
    snapshots: Snapshots,
    scrub: Scrub,
    shares: shares::Shares,
    /// The ballot at which this node led at the last check.
    led: Option<Ballot>,
    /// The time for which some operation has waited at an upper limit of the values in flight, and
    /// the time up to which that is counted while one waits.
    waited: Duration,
    waits_since: Option<Instant>,
    /// Records for the driver, held back until the messages are sent.
    batch: Option<(Ticket, Vec<Record>)>,
    /// Bytes that the driver can send now; 0 holds all datagrams back.
    room_bytes: usize,
    /// What some long messages yield the link to.
    urgent: Option<peers::yielding::Urgent>,
    read_tickets: VecDeque<(ReadTicket, Slot, LogReader)>,
    next_read: u64,
    garbage_count: u64,
    /// Messages for members only, from senders without the members' key.
    false_member_count: u64,
    is_low: bool,
    /// The free space of the disk, if it is known.
    pub(crate) free_bytes: Option<u64>,
    traces: VecDeque<String>,
    /// Messages for the operator; a handful at most.
    notices: VecDeque<String>,
    /// Peers whose messages are too long for this node, as the operator was told.
    too_long_from: NodeSet,
    /// True once the operator was told that this node's host name leads elsewhere.
    has_told_name: bool,
    /// The policy in force, if this program lacks it and has said so.
    lacked_policy: Option<String>,
    /// True if a repair was outstanding at the last check.
    was_repairing: bool,
    /// The standing of this node at the last check.
    stood: paxos::MemberStanding,
    /// The epochs whose members the transport expects.
    expects: Option<(Epoch, Epoch)>,
    /// Executed slots for an observer; empty without one.
    executed: VecDeque<Executed>,
    /// Commands for the driver; at most those of a burst of datagrams.
    controls: VecDeque<Output>,
}

/// The component that reads the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LogReader {
    Paxos,
    Scrub,
    /// A direct read.
    Client,
}

impl Replica {
    /// A node with the state that its log recovered. `seed` determines election timeouts and
    /// challenges.
    ///
    /// # Errors
    /// [`ReplicaError`] when the configuration is impossible, or a recovered command cannot be
    /// parsed.
    pub fn new(
        config: ReplicaConfig,
        recovered: Recovered,
        now: Instant,
        seed: u64,
    ) -> Result<Self, ReplicaError> {
        let cluster = Arc::clone(&config.cluster);
        let backend: NamedBackend = cluster
            .backend
            .parse()
            .map_err(|error| ReplicaError::Backend { reason: format!("{error}") })?;
        for entry in &recovered.entries {
            if entry.meta.content() == Content::Command {
                Command::decode(entry.meta.header.clone())?;
            }
        }
        let mut transport = config.transport.clone();
        transport.cluster_id = cluster.cluster;
        transport.validate().map_err(|error| ReplicaError::Transport { error })?;
        let (incarnation, boot) = (recovered.incarnation, recovered.boot);
        // The transport needs a number that is not 0 and differs between two runs at one address.
        // `seed` is part of it because an old copy of a directory repeats boot counters.
        let run = [boot.to_le_bytes(), seed.to_le_bytes()].concat();
        let epoch = xxh3_64_with_seed(&run, incarnation).max(1);
        let cache = Cache::new(cluster.limits.cache_bytes);
        let (node, is_traced) = (config.node, config.is_traced);
        let seal = config.seal.clone();
        let admission = Admission::new(now, &recovered, cluster.rank(node).is_some());
        let greetings = Greetings::new(now, Agreed::of(&cluster), epoch);
        let (copies, refused_by) = (Copies::new(&recovered), recovered.refused_by);
        let Restored { state, base, snapshots } = Restored::new(&recovered, &cluster.limits)?;
        let damage = notices::damage_of(&recovered);
        let recovered = (recovered, base);
        let mut replica = Self {
            config,
            incarnation,
            boot,
            backend,
            paxos: Paxos::new(cluster, node, backend, recovered, now, seed, is_traced),
            state,
            transport: Transport::with_seal(transport, epoch, seed, seal),
            cache,
            writes: Writes::default(),
            entry: Default::default(),
            reads: Reads::default(),
            stages: Stages::default(),
            strangers: BTreeMap::new(),
            heard_at: BTreeMap::new(),
            started_at: now,
            admission,
            greetings,
            copies,
            healing: Healing::new(now),
            looks: lag::Looks::default(),
            awaiting_greeting: VecDeque::new(),
            snapshots,
            scrub: Scrub::new(now),
            shares: shares::Shares::default(),
            led: None,
            waited: Duration::ZERO,
            waits_since: None,
            batch: None,
            room_bytes: usize::MAX,
            urgent: None,
            read_tickets: VecDeque::new(),
            next_read: 0,
            garbage_count: 0,
            false_member_count: 0,
            is_low: false,
            free_bytes: None,
            traces: VecDeque::new(),
            notices: VecDeque::new(),
            too_long_from: NodeSet::EMPTY,
            has_told_name: false,
            lacked_policy: None,
            was_repairing: false,
            stood: paxos::MemberStanding::Member,
            expects: None,
            executed: VecDeque::new(),
            controls: VecDeque::new(),
        };
        if let Some(text) = damage {
            replica.paxos.report(Level::Warning, text);
        }
        if let Some(by) = refused_by {
            replica.notice_refused(by, true);
        }
        replica.greet_all(now);
        replica.advance(now);
        // The walk is chosen after the replay, which tells superseded values from lost ones.
        replica.scrub.walk = replica.snapshots.walk(&replica.state);
        Ok(replica)
    }

    /// Handles one datagram; invalid ones are counted.
    pub fn handle_datagram(&mut self, now: Instant, from: SocketAddr, bytes: &[u8]) {
        let invalid_before = self.transport.invalid_frames();
        self.transport.handle_datagram(now, from, bytes);
        if self.transport.invalid_frames() > invalid_before {
            self.notice_too_long(from);
        }
        self.handle_events(now);
        self.send_after_greetings(now);
        self.advance(now);
    }

    /// True if a leader has proposed or answered so many values that its driver should drain the
    /// outputs before it passes in more. Followers and clients then work on these meanwhile.
    #[must_use]
    pub fn is_batch_full(&self) -> bool {
        self.is_leader() && self.paxos.unwritten_count() >= BATCH_RECORDS
            || self.writes.proposed_bytes >= BATCH_BYTES
            || self.writes.answered_count >= BATCH_ANSWERS
    }

    /// Handles that everything up to `ticket` is durable.
    pub fn handle_persisted(&mut self, now: Instant, ticket: Ticket) {
        self.stages.persisted(now, ticket);
        self.paxos.handle_persisted(now, ticket);
        self.advance(now);
    }

    /// Handles the answer to [`Output::ReadIndex`]: the number of parts and the one asked for, or
    /// `None` if it is missing or damaged. Answers come in the order of the outputs.
    pub fn handle_index_read(&mut self, now: Instant, part: Option<(u32, Bytes)>) {
        self.paxos.handle_index_read(part);
        self.advance(now);
    }

    /// Handles the answer to [`Output::Read`]: `None` if the slot's record is missing or
    /// unreadable. Answers come in the order of the outputs.
    pub fn handle_read(&mut self, now: Instant, ticket: ReadTicket, stored: Option<StoredValue>) {
        let Some((expected, slot, reader)) = self.read_tickets.pop_front() else { return };
        assert_eq!(ticket, expected, "reads are answered in order");
        self.reads.begun.clear();
        // Up to the floor, the log may hold values that were never chosen. Only the state knows the
        // chosen ones.
        let floor = self.paxos.floor();
        let is_chosen = |meta| self.state.is_current(meta) || self.state.pins.has_value(meta);
        let is_known =
            slot > floor || stored.as_ref().is_some_and(|stored| is_chosen(&stored.meta));
        let stored = stored.filter(|_| is_known);
        if reader != LogReader::Scrub
            && let Some(stored) = stored.as_ref().filter(|stored| !stored.damaged.is_empty())
        {
            self.scrub_soon(now, stored);
        }
        match reader {
            LogReader::Paxos => self.paxos.handle_read(now, slot, stored),
            LogReader::Client => self.handle_shard_read(now, stored),
            LogReader::Scrub => self.handle_scrubbed(now, slot, stored),
        }
        self.advance(now);
    }

    /// Handles that the free disk space fell below the reserve, or rose above it again.
    pub fn handle_space(&mut self, now: Instant, is_low: bool) {
        if is_low && !self.is_low {
            // Garbage is dropped now instead of after the next snapshot. A full disk accepts no
            // writes, so that snapshot may never become due.
            self.forget_covered();
        }
        match (std::mem::replace(&mut self.is_low, is_low), is_low) {
            (false, true) => {
                let text = "has a nearly full disk, and takes no puts: delete keys or add space";
                self.paxos.report(Level::Warning, text.to_owned());
            }
            (true, false) => self.paxos.report(Level::Info, "has disk space again".to_owned()),
            (false, false) | (true, true) => {}
        }
        self.paxos.handle_space(is_low);
        self.paxos.leave_full_disk(now);
    }

    /// True if the free disk space is below the reserve.
    pub(crate) const fn is_low(&self) -> bool {
        self.is_low
    }

    /// Handles the free space of the disk. The last part of the reserve is kept for deletes and for
    /// cleaning.
    pub(crate) fn handle_free_bytes(&mut self, free_bytes: Option<u64>, reserve_bytes: u64) {
        self.free_bytes = free_bytes;
        self.paxos.handle_free_bytes(free_bytes, reserve_bytes);
    }

    /// Handles every timer that is due.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.transport.handle_timeout(now);
        self.handle_events(now);
        self.tell_under_way(now);
        self.tick_admission(now);
        self.paxos.handle_timeout(now);
        self.drop_queued_values();
        self.tick_entry(now);
        self.tick_reads(now);
        self.tick_scrub(now);
        self.advance(now);
    }

    /// The next output, or `None`. Datagrams come before records, so that the other nodes work
    /// while this one syncs. The scrub's reads come last.
    pub fn poll_output(&mut self, now: Instant) -> Option<Output> {
        (self.writes.proposed_bytes, self.writes.answered_count) = (0, 0);
        if let Some(line) = self.traces.pop_front() {
            return Some(Output::Trace(line));
        }
        if let Some(control) = self.controls.pop_front() {
            return Some(control);
        }
        if let Some(reclaim) = self.snapshots.poll_reclaim(&mut self.paxos) {
            return Some(reclaim);
        }
        if let Some(read) = self.continue_scrub_reads() {
            return Some(read);
        }
        self.ask_read_index(now);
        while self.batch.is_none() {
            self.resume_promise(now);
            match self.paxos.poll_output(now) {
                Some(paxos::Output::Send { to, message }) => self.send(now, to, message),
                Some(paxos::Output::Persist { ticket, mut records }) => {
                    records.extend(self.take_progress());
                    self.batch = Some((ticket, records));
                }
                Some(paxos::Output::Read { slot }) => {
                    return Some(self.read(slot, LogReader::Paxos));
                }
                Some(paxos::Output::ReadIndex { slot, part }) => {
                    return Some(Output::ReadIndex { slot, part });
                }
                Some(paxos::Output::Trace(line)) => return Some(Output::Trace(line)),
                None => break,
            }
            // `poll_output` releases messages that were held back, also those to this node itself.
            // They may have chosen a value.
            self.advance(now);
        }
        while let Some(spread) = self.paxos.poll_spread() {
            match spread {
                Spread::Dispersal { to, id, message } => self.send_dispersal(now, to, id, message),
                Spread::Relayed { route, accept } => self.relay(now, &route, accept),
            }
        }
        if let Some(transmit) = self.poll_transmit(now) {
            return Some(Output::Transmit(transmit));
        }
        let ticket = self.batch.as_ref().map(|(ticket, _)| *ticket);
        self.stages.drained(now, &self.transport, ticket);
        if let Some((ticket, records)) = self.batch.take() {
            return Some(Output::Persist { ticket, records });
        }
        // These reads follow the records, since they would take one that is not written yet for lost.
        if let Some(slot) = self.reads.of_shards.poll_read() {
            return Some(self.read(slot, LogReader::Client));
        }
        self.reads.end_iteration();
        self.scrub.poll_read().map(|slot| self.read(slot, LogReader::Scrub))
    }

    /// Sets how many bytes the driver can send now. Further datagrams wait, and small ones go
    /// first. Invariant: waiting datagrams do not make [`Self::poll_timeout`] due; the driver knows
    /// when it can send more, and drains then.
    pub const fn hold_transmits(&mut self, room_bytes: usize) {
        self.room_bytes = room_bytes;
    }

    /// The next executed slot, for an observer; see [`ReplicaConfig::is_observed`].
    pub fn poll_executed(&mut self) -> Option<Executed> {
        self.executed.pop_front()
    }

    /// When to call [`Self::handle_timeout`].
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        let mut at = self.paxos.poll_timeout();
        let transport = &self.transport;
        let is_held = self.room_bytes == 0;
        let sends = if is_held { transport.next_timer() } else { transport.poll_timeout() };
        let others =
            [sends, self.reads_timeout(), self.scrub_timeout(), self.snapshots.poll_timeout()];
        for other in others.into_iter().flatten().chain(self.entry.look_at) {
            at = at.min(other);
        }
        Some(at)
    }

    const fn timeouts(&self) -> &Timeouts {
        &self.paxos.settings().timeouts
    }

    fn read(&mut self, slot: Slot, reader: LogReader) -> Output {
        self.next_read += 1;
        let ticket = ReadTicket(self.next_read);
        self.read_tickets.push_back((ticket, slot, reader));
        Output::Read { ticket, slot }
    }

    /// Takes every step that the last input has made possible.
    fn advance(&mut self, now: Instant) {
        self.apply_chosen(now);
        self.judge(now);
        self.advance_lag(now);
        self.advance_healing(now);
        self.notice_standing();
        self.notice_policy();
        self.notice_repair();
        self.expect_members();
        self.take_in_restored(now);
        self.continue_repairs(now);
        self.advance_shares(now);
        let is_unchecked = self.unchecked_values().is_some();
        self.paxos.handle_repair(self.snapshots.is_repair_outstanding() || is_unchecked);
        let led = (self.paxos.role() == RoleName::Leader).then(|| self.paxos.promised());
        if led != self.led {
            self.led = led;
            self.drop_writes(now);
            self.drop_unconfirmed(now);
        }
        self.advance_reads(now);
        self.advance_roll_call(now);
        self.admit_waiting(now);
        // On a local network, gathers and entry nodes are full only when something else is slow.
        let waits = self.is_write_at_limit()
            || self.has_far_member()
                && (self.entry.has_waiting() && self.paxos.spreading().is_entry_window_open()
                    || self.reads.lacks_room(&self.config.cluster.limits));
        if let Some(since) = std::mem::replace(&mut self.waits_since, waits.then_some(now)) {
            self.waited += now.since(since);
        }
        self.advance_entry(now);
        self.advance_snapshots(now);
    }

    fn expect_members(&mut self) {
        // The known epoch counts, too: a newcomer is told the members long before it has applied
        // the entry that admitted it.
        let epochs = Some((self.paxos.epoch().epoch, self.paxos.known_epoch()));
        if self.expects != epochs {
            self.expects = epochs;
            let addresses = (0..NODES_MAX).filter_map(|node| self.paxos.address(node));
            self.transport.expect(addresses.collect());
        }
    }

    fn trace(&mut self, line: impl FnOnce() -> String) {
        if self.config.is_traced {
            self.traces.push_back(line());
        }
    }

    /// Panics if an invariant is broken.
    pub fn check_invariants(&self) {
        self.paxos.check_invariants();
        self.transport.check_invariants();
        self.state.check_invariants();
        self.cache.check_invariants();
        let limits = &self.config.cluster.limits;
        self.writes.check_invariants(limits);
        self.entry.check_invariants(limits);
        self.reads.check_invariants(limits);
        self.snapshots.check_invariants();
        assert!(self.counted_values() <= self.state.key_count(), "superseded values are counted");
        assert_eq!(self.state.applied(), self.paxos.applied(), "applied and not executed");
    }

    /// Breaks an invariant, to test that it is checked.
    pub fn miscount(&mut self) {
        self.cache.miscount();
    }
}

/// So many values share a sync at little cost each, and take the leader about two milliseconds.
const BATCH_RECORDS: usize = 256;
/// So many bytes keep a disk busy for several times the fixed cost of a sync.
pub(crate) const BATCH_BYTES: usize = 1 << 20;
/// So many answers take a client about a millisecond.
const BATCH_ANSWERS: usize = 128;
