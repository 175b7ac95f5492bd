//! A simulated node: the driver of a real node on a simulated disk.
//!
//! Like a real node, it waits for some syncs and works during others. It runs on its own clock,
//! while its callers use the world's time. If its disk fails the node ends (rule 9), and its caller
//! starts it again.

use super::NEVER;
use super::clock::{Clock, ClockSetting};
use super::outsider::seal_config;
use crate::Plant;
use distkv_core::config::{ClusterConfig, SyncThread};
use distkv_core::driver::{Network, NodeDriver, NodeDriverConfig, Responder};
use distkv_core::mutant;
use distkv_core::netem::CardRoom;
use distkv_core::replica::{Executed, Replica, ReplicaConfig};
use distkv_core::resources::NodeResources;
use distkv_core::rng::Rng;
use distkv_core::storage::{
    DiskError, Durability, Log, LogError, LogOptions, LogUsage, OpenError, Recovered, SimDisk,
    StoredValue, TripKind,
};
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::{Transmit, TransportConfig};
use distkv_core::types::{Bytes, NodeId, Slot};
use std::collections::{BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;

/// The parts of a node. All but the last three fields are the same for all nodes.
#[derive(Clone, Debug)]
pub(crate) struct NodeConfig {
    pub(crate) cluster: Arc<ClusterConfig>,
    pub(crate) transport: TransportConfig,
    pub(crate) pace: Pace,
    pub(crate) segment_bytes: u32,
    pub(crate) plant: Plant,
    pub(crate) is_traced: bool,
    pub(crate) id: NodeId,
    pub(crate) address: SocketAddr,
    pub(crate) clock: ClockSetting,
}

/// The source of durations.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Pace {
    /// A sync takes a random time up to this, and everything else no time. Each step is checked and
    /// observed.
    Drawn(Duration),
    /// The caller decides when a sync has ended ([`SimNode::end_sync_at`]), by the work of the
    /// step. The node waits for the syncs that this setting does not give to the disk's thread.
    ByCaller(SyncThread),
}

pub(crate) struct SimNode {
    pub(crate) id: NodeId,
    pub(crate) address: SocketAddr,
    config: NodeConfig,
    /// The settings of its log that do not follow from `config`.
    pub(crate) log_settings: LogOptions,
    /// The mode in which its log was written. A node that stays down may have a file with another one.
    durability: Durability,
    pub(crate) clock: Clock,
    pub(crate) disk: SimDisk,
    running: Option<Running>,
    pub(crate) paused_until: Option<Instant>,
    pub(crate) extra_sync: Duration,
    /// Number of syncs that `extra_sync` has made longer.
    pub(crate) slowed_count: u64,
    /// Set if its disk is to fail.
    armed: Option<ArmedTrip>,
    /// Set if its disk is to fail at its next start.
    armed_at_start: Option<ArmedTrip>,
    /// The kinds of faults that were injected and have not caused a [`Death`] since.
    pub(crate) new_faults: BTreeSet<&'static str>,
    /// True if it was told that its disk is nearly full, whatever the disk says.
    is_low: bool,
    pub(crate) boots: u64,
    /// True if it never starts again.
    pub(crate) is_gone: bool,
    /// True if its data directory was lost, so that it is not the same node any more.
    pub(super) is_forgetful: bool,
    /// True if it is no longer a member.
    pub(crate) is_leaving: bool,
    /// True if its directory does not fit its cluster file, so that it does not start.
    pub(crate) is_unfit: bool,
    rng: Rng,
}

/// A disk that is to fail, and the death that follows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ArmedTrip {
    pub(crate) after: u64,
    pub(crate) trip: TripKind,
    pub(crate) death: Death,
}

/// The end of a process.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Death {
    pub(crate) kind: &'static str,
    pub(crate) is_power_cut: bool,
    pub(crate) down: Duration,
}

struct Running {
    driver: NodeDriver<SimDisk>,
    inbox: VecDeque<(SocketAddr, Vec<u8>)>,
    /// The end of the sync under way, in the world's time, and whether the node waits for it.
    syncing: Option<(Instant, bool)>,
    /// Until this time of the world, the log works beside the replica.
    log_busy_until: Option<Instant>,
}

/// The results of a step that concern the caller.
#[derive(Default)]
pub(crate) struct StepOutput {
    pub(crate) received_bytes: u64,
    pub(crate) appended_bytes: u64,
    pub(crate) has_sync: bool,
    /// True if that sync is one for the disk's thread.
    pub(crate) is_sync_elsewhere: bool,
    /// The further syncs that the log has waited for: beside the replica, and on its thread.
    pub(crate) background_sync_count: u64,
    pub(crate) blocking_sync_count: u64,
    pub(crate) transmits: Vec<Transmit>,
    pub(super) traces: Vec<String>,
    /// Set if its disk has failed: the node must be stopped.
    pub(super) death: Option<Death>,
    /// True if something had waited for the end of a pause.
    pub(super) is_late: bool,
}

impl SimNode {
    pub(crate) fn new(config: NodeConfig, rng: Rng) -> Self {
        Self {
            id: config.id,
            address: config.address,
            clock: Clock::new(config.clock),
            durability: config.cluster.durability_mode(),
            config,
            log_settings: LogOptions::default(),
            disk: SimDisk::new(),
            running: None,
            paused_until: None,
            extra_sync: Duration::ZERO,
            slowed_count: 0,
            armed: None,
            armed_at_start: None,
            new_faults: BTreeSet::new(),
            is_low: false,
            boots: 0,
            is_gone: false,
            is_forgetful: false,
            is_leaving: false,
            is_unfit: false,
            rng,
        }
    }

    pub(crate) const fn config(&self) -> &NodeConfig {
        &self.config
    }

    pub(crate) const fn is_up(&self) -> bool {
        self.running.is_some()
    }

    pub(crate) fn replica(&self) -> Option<&Replica> {
        self.running.as_ref().map(|running| &running.driver.replica)
    }

    /// The machines that are checked after each step.
    pub(crate) fn machines(&mut self) -> (&mut Replica, &mut Log<SimDisk>) {
        let running = self.running.as_mut().expect("it runs");
        (&mut running.driver.replica, &mut running.driver.log)
    }

    pub(crate) fn resources(&self) -> Option<NodeResources> {
        self.running.as_ref().map(|running| running.driver.resources())
    }

    pub(crate) fn log_usage(&self) -> Option<LogUsage> {
        self.running.as_ref().map(|running| running.driver.log.usage())
    }

    /// The next notice for its operator.
    pub(crate) fn poll_notice(&mut self) -> Option<String> {
        self.running.as_mut()?.driver.replica.poll_notice()
    }

    pub(crate) fn poll_executed(&mut self) -> Option<Executed> {
        self.running.as_mut()?.driver.replica.poll_executed()
    }

    pub(crate) fn log_options(&self) -> LogOptions {
        let cluster = &self.config.cluster;
        LogOptions {
            cluster: cluster.cluster,
            node: self.id,
            durability: self.durability,
            segment_bytes: self.config.segment_bytes,
            scan_bytes: 64 << 10,
            ..self.log_settings
        }
    }

    /// Starts the process from the contents of the disk. Returns its death if the disk fails
    /// meanwhile.
    pub(crate) fn start(&mut self, world: Instant) -> Result<Option<Death>, String> {
        let now = self.clock.local(world);
        if let Some(armed) = self.armed_at_start.take() {
            self.arm(armed);
        }
        self.durability = self.config.cluster.durability_mode();
        let incarnation = self.rng.next_u64() | 1;
        let opened = Log::open_brief(self.disk.clone(), self.log_options(), incarnation);
        let (log, recovered) = match opened {
            Ok(opened) => opened,
            Err(error) => return self.death_of(&StorageError::Open(error)).map(Some),
        };
        let config = ReplicaConfig {
            cluster: Arc::clone(&self.config.cluster),
            node: self.id,
            transport: self.config.transport.clone(),
            seal: seal_config(&self.config.cluster, Some(self.address), &mut self.rng),
            is_traced: self.config.is_traced,
            is_observed: matches!(self.config.pace, Pace::Drawn(_)),
        };
        let replica = Replica::new(config, recovered, now, self.rng.next_u64())
            .map_err(|error| format!("{} cannot start: {error}", self.id))?;
        let mut driver = NodeDriver::new(replica, log, DRIVER, now);
        if let Pace::ByCaller(sync_thread) = self.config.pace {
            driver = driver.with_sync_thread(sync_thread);
        }
        driver.tell_low(now, self.is_low);
        self.boots += 1;
        self.running =
            Some(Running { driver, inbox: VecDeque::new(), syncing: None, log_busy_until: None });
        Ok(None)
    }

    /// Does what a process does last at a clean shutdown. A disk that fails makes this a crash.
    pub(crate) fn close(&mut self) {
        if let Some(mut running) = self.running.take() {
            let _ = running.driver.close();
        }
    }

    /// Ends the process, and with `is_power_cut` the machine as well.
    pub(crate) fn stop(&mut self, is_power_cut: bool) {
        self.running = None;
        self.paused_until = None;
        self.armed = None;
        if is_power_cut {
            self.disk.power_cut(&mut self.rng);
        } else {
            self.disk.crash(&mut self.rng);
        }
    }

    /// True if its data is lost to the cluster for good.
    pub(crate) const fn is_lost(&self) -> bool {
        self.is_gone || self.is_forgetful
    }

    /// Removes its data directory while it is down.
    pub(crate) fn lose_directory(&mut self) {
        self.disk.wipe();
        self.is_forgetful = true;
    }

    /// Sets the cluster file of its next start.
    pub(crate) fn set_cluster(&mut self, cluster: Arc<ClusterConfig>) {
        self.config.cluster = cluster;
    }

    /// Replaces its data directory by an earlier state while it is down. To its peers the directory
    /// is lost.
    pub(crate) fn replace_directory(&mut self, copy: SimDisk) {
        self.disk = copy;
        self.is_forgetful = true;
    }

    /// True if it will always know which directory `node` has, even after a power cut.
    pub(crate) fn remembers(&self, node: NodeId) -> bool {
        if self.replica().is_some_and(|own| own.joined_knowing(node)) {
            return true;
        }
        match self.reopened(true) {
            Some((_, recovered)) => recovered.peers.contains_key(&node),
            None => self.replica().is_some_and(|own| own.has_met(node)),
        }
    }

    /// Opens a copy of its log, as a start would. The copy is taken after the end of the process
    /// or, with `is_durable`, after the worst end that its durability mode survives. `None` if
    /// nothing is on a disk.
    pub(crate) fn reopened(&self, is_durable: bool) -> Option<(Log<SimDisk>, Recovered)> {
        let options = self.log_options();
        let mut disk = match options.durability {
            Durability::Memory => return None,
            Durability::Sync if is_durable => self.disk.durable(),
            Durability::Sync | Durability::Os => self.disk.duplicate(),
        };
        disk.untrip();
        disk.set_unreadable(false);
        disk.set_free_bytes(None);
        Log::open(disk, options, 1).ok()
    }

    /// What a start on `disk` would recover.
    pub(crate) fn opened(&self, disk: SimDisk) -> Option<Recovered> {
        Log::open(disk, self.log_options(), 1).ok().map(|(_, recovered)| recovered)
    }

    /// The value of a slot in a log without a disk.
    pub(crate) fn read_in_memory(&mut self, slot: Slot) -> Option<StoredValue> {
        let running = self.running.as_mut()?;
        running.driver.log.read(slot).ok().flatten()
    }

    /// Lets its disk fail after a number of operations.
    pub(crate) fn arm(&mut self, armed: ArmedTrip) {
        self.disk.trip_after(armed.after, armed.trip, self.rng.fork());
        self.armed = Some(armed);
    }

    /// Like [`Self::arm`], but counted from its next start.
    pub(crate) fn arm_at_start(&mut self, armed: ArmedTrip) {
        self.armed_at_start = Some(armed);
    }

    /// Cancels all faults of the node.
    pub(crate) fn mend(&mut self, world: Instant) {
        self.disk.untrip();
        self.disk.set_unreadable(false);
        self.disk.set_free_bytes(None);
        self.armed = None;
        self.armed_at_start = None;
        self.paused_until = None;
        self.extra_sync = Duration::ZERO;
        self.set_space_low(world, false);
    }

    pub(crate) fn set_space_low(&mut self, world: Instant, is_low: bool) {
        self.is_low = is_low;
        let now = self.clock.local(world);
        if let Some(running) = &mut self.running {
            running.driver.tell_low(now, is_low);
        }
    }

    pub(crate) fn receive(&mut self, from: SocketAddr, bytes: Vec<u8>) {
        if let Some(running) = &mut self.running
            && running.inbox.len() < INBOX_MAX
        {
            running.inbox.push_back((from, bytes));
        }
    }

    /// Sets the end of the sync under way.
    pub(crate) fn end_sync_at(&mut self, at: Instant) {
        let syncing = self.running.as_mut().and_then(|running| running.syncing.as_mut());
        if let Some((done_at, _)) = syncing {
            *done_at = at;
        }
    }

    /// Sets the end of the work that the log does beside the replica.
    pub(crate) fn free_log_at(&mut self, at: Instant) {
        if let Some(running) = &mut self.running {
            running.log_busy_until = Some(at);
        }
    }

    /// The next time at which the node has work, in the world's time.
    pub(crate) fn timeout(&self) -> Option<Instant> {
        let running = self.running.as_ref()?;
        let at = match (running.log_busy_until, running.syncing) {
            (None, Some((done_at, true))) => done_at,
            _ if !running.inbox.is_empty() => Instant::ZERO,
            (Some(until), _) => until.min(self.clock.world(running.driver.poll_replica_timeout()?)),
            (None, syncing) => {
                let due = self.clock.world(running.driver.poll_timeout()?);
                syncing.map_or(due, |(done_at, _)| due.min(done_at))
            }
        };
        Some(self.paused_until.map_or(at, |until| at.max(until)))
    }

    /// Runs one iteration of the driver's loop. `room` is the room in its network card.
    pub(crate) fn step(&mut self, world: Instant, room: CardRoom) -> Result<StepOutput, String> {
        let mut output = StepOutput::default();
        if self.paused_until.is_some_and(|until| world < until) {
            return Ok(output);
        }
        let (paused_until, due) = (self.paused_until.take(), self.timeout());
        output.is_late = paused_until.zip(due).is_some_and(|(until, at)| at < until);
        match self.run_iteration(world, room, &mut output) {
            Ok(()) => {}
            Err(error) => output.death = Some(self.death_of(&StorageError::Log(error))?),
        }
        #[cfg(test)]
        crate::digests::note(world, &self.disk.written_digest().to_le_bytes());
        Ok(output)
    }

    fn run_iteration(
        &mut self,
        world: Instant,
        room: CardRoom,
        output: &mut StepOutput,
    ) -> Result<(), LogError> {
        let now = self.clock.local(world);
        // Clocks round. Without the extra time, a node could wake up too early again and again
        // while its card is still full.
        let ready_at = self.clock.local(room.ready_at) + Duration::from_micros(1);
        let room = CardRoom { ready_at, ..room };
        let Some(running) = &mut self.running else { return Ok(()) };
        running.log_busy_until.take_if(|until| *until <= world);
        match running.syncing.filter(|_| running.log_busy_until.is_none()) {
            Some((done_at, _)) if world >= done_at => {
                running.syncing = None;
                running.driver.end_sync(|| now)?;
            }
            Some((_, true)) => return Ok(()),
            _ => {}
        }
        while let Some((from, bytes)) = running.inbox.pop_front() {
            output.received_bytes += bytes.len() as u64;
            running.driver.replica.handle_datagram(now, from, &bytes);
            if running.driver.replica.is_batch_full() {
                break;
            }
        }
        if running.driver.replica.poll_timeout().is_some_and(|at| at <= now) {
            running.driver.replica.handle_timeout(now);
        }
        let mut wire = Wire { now, room, output };
        if running.log_busy_until.is_some() {
            running.driver.responder().respond(&mut wire);
            return Ok(());
        }
        let is_by_caller = matches!(self.config.pace, Pace::ByCaller(_));
        let before = is_by_caller.then(|| running.driver.log.usage());
        running.driver.turn(&mut wire)?;
        if let Some(before) = before {
            let after = running.driver.log.usage();
            output.appended_bytes = after.bytes_written - before.bytes_written;
            output.blocking_sync_count = after.syncs - before.syncs - output.background_sync_count;
        }
        if let (Pace::Drawn(longest), 1..) = (self.config.pace, output.background_sync_count) {
            running.log_busy_until =
                Some(world + drawn(&mut self.rng, longest * 3) + self.extra_sync);
        }
        if let Some(ticket) = running.driver.syncing().filter(|_| running.syncing.is_none()) {
            (output.has_sync, output.is_sync_elsewhere) = (true, !running.driver.is_sync_small());
            self.slowed_count += u64::from(self.extra_sync > Duration::ZERO);
            running.syncing = Some(match self.config.pace {
                // A power cut before the end may keep, lose or tear the writes.
                Pace::Drawn(longest) => {
                    let done_at = world + drawn(&mut self.rng, longest) + self.extra_sync;
                    (done_at, self.rng.chance(0.5))
                }
                Pace::ByCaller(_) => (NEVER, !output.is_sync_elsewhere),
            });
            if self.config.plant == Plant::AckBeforeSync {
                running.driver.replica.handle_persisted(now, ticket);
                running.driver.turn(&mut Wire { now, room, output })?;
            }
        }
        // With a broken rule, the checkers outside must find the fault.
        if !is_by_caller && !mutant::is_any() {
            running.driver.check_invariants();
        }
        Ok(())
    }

    /// The death that follows a failed disk operation: that of the fault, or that of a full or
    /// unreadable disk. Any other failure is an error.
    fn death_of(&mut self, trouble: &StorageError) -> Result<Death, String> {
        if self.disk.has_tripped()
            && let Some(armed) = self.armed.take()
        {
            return Ok(armed.death);
        }
        if trouble.is_no_space() || self.disk.is_unreadable() {
            let kind = if trouble.is_no_space() { "disk full" } else { "disk unreadable" };
            return Ok(Death { kind, is_power_cut: false, down: RETRY_INTERVAL });
        }
        if trouble.disk().is_some_and(DiskError::is_of_reading) {
            return Err(format!("{} was stopped by a sector that cannot be read", self.id));
        }
        Err(match trouble {
            StorageError::Log(error) => format!("{}: {error}", self.id),
            StorageError::Open(error) => format!("{} cannot open its log: {error}", self.id),
        })
    }
}

/// The driver's network. The caller delivers the datagrams.
struct Wire<'a> {
    now: Instant,
    room: CardRoom,
    output: &'a mut StepOutput,
}

impl Network<SimDisk> for Wire<'_> {
    fn now(&self) -> Instant {
        self.now
    }

    fn room(&mut self) -> CardRoom {
        self.room
    }

    fn send(&mut self, transmit: Transmit) {
        self.room.bytes = self.room.bytes.saturating_sub(transmit.contents.len());
        self.output.transmits.push(transmit);
    }

    /// The simulator's faults need no commands.
    fn control(&mut self, _command: &Bytes) -> Vec<u8> {
        Vec::new()
    }

    fn trace(&mut self, line: String) {
        self.output.traces.push(line);
    }

    /// The work is done at once. Its time passes afterwards, and the node answers meanwhile.
    fn wait_for_disk<T: Send>(
        &mut self,
        log: &mut Log<SimDisk>,
        _responder: Responder<'_>,
        work: impl FnOnce(&mut Log<SimDisk>) -> T + Send,
    ) -> T {
        let before = log.usage().syncs;
        let result = work(log);
        self.output.background_sync_count += log.usage().syncs - before;
        result
    }
}

/// A random duration of a sync, up to `longest`.
fn drawn(rng: &mut Rng, longest: Duration) -> Duration {
    let micros = u64::try_from(longest.as_micros()).unwrap_or(u64::MAX);
    Duration::from_micros(rng.range(20, micros.max(20)))
}

enum StorageError {
    Log(LogError),
    Open(OpenError),
}

impl StorageError {
    const fn disk(&self) -> Option<&DiskError> {
        match self {
            Self::Log(LogError::Disk(error))
            | Self::Open(OpenError::Disk(error) | OpenError::Log(LogError::Disk(error))) => {
                Some(error)
            }
            Self::Log(_) | Self::Open(_) => None,
        }
    }

    const fn is_no_space(&self) -> bool {
        matches!(self.disk(), Some(DiskError::NoSpace { .. }))
    }
}

/// Datagrams that fit into a socket's buffer.
const INBOX_MAX: usize = 4096;
/// Segments are small, so that many are reclaimed.
pub(crate) const SEGMENT_BYTES: u32 = 64 << 10;
const DRIVER: NodeDriverConfig = NodeDriverConfig {
    reserve_bytes: 3 * SEGMENT_BYTES as u64,
    space_interval: Duration::from_millis(200),
};
/// Time until a node that a full or unreadable disk has stopped starts again.
const RETRY_INTERVAL: Duration = Duration::from_millis(300);
