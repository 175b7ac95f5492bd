//! Runs a [`Replica`] on any disk and network, so that real and simulated nodes share the same loop.
//!
//! A loop iteration ([`NodeDriver::turn`]) does what the replica asks, and begins a sync of the
//! records that were appended. While that sync runs, more iterations may follow; their records wait
//! for the next sync. Messages that tell of unsynced state stay inside the replica until the sync
//! has ended (rule 9). After a failed write or sync the driver must be dropped.

mod backlog;

pub use backlog::Responder;

use crate::config::SyncThread;
use crate::netem::CardRoom;
use crate::replica::{BATCH_BYTES, Output, Replica, Ticket};
use crate::resources::{NODE, NodeResources, SURPLUS_VALUES, SYNC_NANOS};
use crate::storage::{Disk, Log, LogError, OpenError, StoredValue};
use crate::time::{Duration, Instant};
use crate::transport::Transmit;
use crate::types::{Bytes, Record};
use backlog::Backlog;

/// What a driver with the disk `D` needs of the network, the clock and the operator.
pub trait Network<D> {
    /// The node's clock.
    fn now(&self) -> Instant;

    /// What may be sent now, and when to ask again if that is nothing.
    fn room(&mut self) -> CardRoom;

    /// Sends datagrams.
    fn send(&mut self, transmit: Transmit);

    /// Answers an operator's command for the network itself.
    fn control(&mut self, command: &Bytes) -> Vec<u8>;

    /// Takes a line of the trace.
    fn trace(&mut self, line: String);

    /// Runs `work`, which may wait long for the disk. Meanwhile, `responder` should get the input.
    fn wait_for_disk<T: Send>(
        &mut self,
        log: &mut Log<D>,
        _responder: Responder<'_>,
        work: impl FnOnce(&mut Log<D>) -> T + Send,
    ) -> T {
        work(log)
    }
}

/// Bounds of a driver.
#[derive(Clone, Copy, Debug)]
pub struct NodeDriverConfig {
    /// Free space that a disk must have for new values.
    pub reserve_bytes: u64,
    /// Interval between two looks at the free space.
    pub space_interval: Duration,
}

/// Drives a replica with its log.
#[derive(Debug)]
pub struct NodeDriver<D> {
    /// The machine. Datagrams and timers go to it directly, before an iteration.
    pub replica: Replica,
    /// Where the machine's records are kept.
    pub log: Log<D>,
    config: NodeDriverConfig,
    sync_thread: SyncThread,
    /// The last batch that was appended since the last sync began, and the size of these batches.
    appended: Option<Ticket>,
    appended_size: SyncSize,
    /// The last batch that the present sync covers, and its size.
    syncing: Option<Ticket>,
    syncing_size: SyncSize,
    /// The start of the latest sync, and the duration of the last finished one.
    sync_began: Instant,
    sync_took: Duration,
    /// The total duration of all finished syncs.
    sync_time: Duration,
    /// The duration of the last append that may have started a segment.
    roll_over_took: Duration,
    backlog: Backlog,
    /// The card accepts nothing until then.
    held_until: Option<Instant>,
    space_due: Instant,
    /// Shard bytes appended since the last look at the free space.
    unchecked_bytes: usize,
    /// The space counts as short, whatever the disk says.
    is_told_low: bool,
    /// Live records may be moved: something was synced, or space is short.
    is_compaction_due: bool,
    /// The time of the next step that gives space back, and whether the last one found work.
    upkeep_at: Instant,
    has_upkeep: bool,
    /// True once the replica knows which shards the log had at the start.
    has_told_found: bool,
}

impl<D: Disk> NodeDriver<D> {
    /// A driver that looks at the free space in its first iteration.
    #[must_use]
    pub fn new(replica: Replica, log: Log<D>, config: NodeDriverConfig, now: Instant) -> Self {
        Self {
            replica,
            log,
            config,
            sync_thread: SyncThread::Auto,
            appended: None,
            appended_size: SyncSize::EMPTY,
            syncing: None,
            syncing_size: SyncSize::EMPTY,
            sync_began: now,
            sync_took: Duration::ZERO,
            sync_time: Duration::ZERO,
            roll_over_took: Duration::ZERO,
            backlog: Backlog::default(),
            held_until: None,
            space_due: now,
            unchecked_bytes: 0,
            is_told_low: false,
            is_compaction_due: false,
            upkeep_at: now,
            has_upkeep: false,
            has_told_found: false,
        }
    }

    /// Sets the syncs that [`Self::is_sync_small`] leaves to another thread.
    #[must_use]
    pub const fn with_sync_thread(mut self, sync_thread: SyncThread) -> Self {
        self.sync_thread = sync_thread;
        self
    }

    /// Does everything that the replica asks, and begins a sync if there is something to sync and none
    /// runs.
    ///
    /// # Errors
    /// [`LogError`] when the disk fails.
    pub fn turn(&mut self, network: &mut impl Network<D>) -> Result<(), LogError> {
        if !std::mem::replace(&mut self.has_told_found, true) {
            self.replica.handle_found(network.now(), &self.log.take_found());
        }
        self.check_space(network.now());
        loop {
            self.drain(network)?;
            if self.syncing.is_some() || self.appended.is_none() {
                break;
            }
            let begun = self.log.begin_sync()?;
            self.syncing = self.appended.take();
            self.syncing_size = std::mem::take(&mut self.appended_size);
            self.sync_began = network.now();
            if begun {
                break;
            }
            // This durability mode waits for no disk.
            self.end_sync(|| network.now())?;
        }
        if std::mem::take(&mut self.is_compaction_due) {
            // The work is in proportion to what was written, so that nobody waits for long.
            self.with_log(network, self.is_disk_slow(), Log::compact_in_step)?;
        }
        if network.now() >= self.upkeep_at && self.backlog.is_empty() {
            self.keep_up(network)?;
        }
        Ok(())
    }

    /// Drops some surplus shards or, if there are none, frees their space or cleans at rest.
    fn keep_up(&mut self, network: &mut impl Network<D>) -> Result<(), LogError> {
        self.replica.look_for_surplus(|slot| self.log.surplus_after(slot));
        let (now, is_slow) = (network.now(), self.is_disk_slow());
        let rate = self.replica.healing_bytes_per_second(now);
        let (until, step_bytes) = (self.replica.surplus_until(), rate / UPKEEP_STEPS_PER_SECOND);
        // The step itself asks the replica, so it cannot run beside it.
        if is_slow && !self.log.surplus().is_empty() {
            self.with_log(network, true, |log| log.make_room_for_surplus(until, step_bytes))?;
            if !self.backlog.is_empty() {
                return Ok(());
            }
        }
        let replica = &self.replica;
        let kept = |stored: &StoredValue| replica.kept_shards(stored);
        let read_bytes = self.log.drop_surplus(replica.surplus_until(), step_bytes, kept)?;
        let is_idle = self.syncing.is_none();
        let may_clean = is_idle && replica.is_resting(now) && !replica.has_snapshot_work();
        self.has_upkeep = self.with_log(network, is_slow && is_idle, |log| {
            let has_worked = read_bytes > 0
                || is_idle && log.free_surplus(CLEANED_BYTES)?
                || may_clean && log.clean_at_rest(CLEANED_BYTES)?;
            if has_worked && is_idle {
                // Otherwise all copies would wait for the sync of the next client.
                log.sync()?;
            }
            Ok::<_, LogError>(has_worked)
        })?;
        let pause = Duration::from_micros(
            (read_bytes * 1_000_000 / rate).max(1_000_000 / UPKEEP_STEPS_PER_SECOND),
        );
        // On a slow disk, this work leaves at least half of the time to heartbeats and reads.
        self.upkeep_at = now + pause.max(2 * network.now().since(now));
        Ok(())
    }

    /// The last batch of the sync that runs.
    #[must_use]
    pub const fn syncing(&self) -> Option<Ticket> {
        self.syncing
    }

    /// True if waiting for the sync that runs costs less than the work that could be done meanwhile
    /// is worth. A follower has little to do until its leader hears of the sync, and on shared cores
    /// a leader's work would only delay the followers. On a slow disk both must keep up heartbeats.
    #[must_use]
    pub fn is_sync_small(&self) -> bool {
        let may_wait = match self.sync_thread {
            SyncThread::Always => return false,
            SyncThread::Never => return true,
            SyncThread::Auto | SyncThread::OwnCores => !self.replica.is_leader(),
            SyncThread::SharedCores => true,
        };
        let SyncSize { values, bytes, payload_bytes } = self.syncing_size;
        // One large value, or a client's full window, can end a batch. A leader that waited would
        // take in the rest too late, and few values would share each sync.
        let is_large = bytes >= QUICK_BYTES_MIN || payload_bytes >= BATCH_BYTES;
        if self.replica.is_leader() && (is_large || self.replica.is_receiving()) {
            return false;
        }
        // Peers would take the silence of a long wait for a queue on the link, or for a failure. Any
        // sync may be slow, and waking a thread is negligible compared with a long round trip.
        if self.sync_took >= LONG_SYNC || self.replica.has_far_member() {
            return false;
        }
        let is_quick = self.sync_took < QUICK_SYNC && bytes < QUICK_BYTES_MIN;
        bytes < BYTES_MIN && (values < VALUES_MIN || may_wait && is_quick)
    }

    /// Waits for the sync that runs, and tells the replica; another iteration sends what it held back.
    /// The clock is read after the wait, or the sync would count as time of what follows it.
    ///
    /// # Errors
    /// [`LogError`] when the sync failed.
    pub fn end_sync(&mut self, now: impl FnOnce() -> Instant) -> Result<(), LogError> {
        let Some(ticket) = self.syncing.take() else { return Ok(()) };
        self.log.end_sync()?;
        self.is_compaction_due = true;
        let now = now();
        self.sync_took = now.since(self.sync_began);
        self.sync_time += self.sync_took;
        self.replica.handle_position(self.log.position());
        self.replica.handle_persisted(now, ticket);
        Ok(())
    }

    /// Prepares the log for a clean shutdown, and stores the latest progress of the peers.
    ///
    /// # Errors
    /// [`OpenError`] when the disk fails. The log then remains as durable as it was.
    pub fn close(&mut self) -> Result<(), OpenError> {
        // On a full disk, a failed append would keep the log from being synced.
        let progress = self.replica.take_progress().filter(|_| !self.replica.is_low());
        self.log.append(progress.as_slice())?;
        self.log.make_durable()
    }

    /// When the next iteration is due, unless something arrives or a sync ends before.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        if !self.backlog.is_empty() {
            return Some(Instant::ZERO);
        }
        let upkeep_at = self.has_upkeep.then_some(self.upkeep_at);
        let timers = [self.poll_replica_timeout(), upkeep_at, Some(self.space_due)];
        timers.into_iter().flatten().min()
    }

    /// When [`Responder::respond`] is due, unless something arrives before.
    #[must_use]
    pub fn poll_replica_timeout(&self) -> Option<Instant> {
        self.replica.poll_timeout().into_iter().chain(self.held_until).min()
    }

    /// From now on the space counts as short, or as the disk says.
    pub fn tell_low(&mut self, now: Instant, is_low: bool) {
        self.is_told_low = is_low;
        self.replica.handle_space(now, is_low);
        self.space_due = now;
    }

    /// The resources that the node has used since its start. The caller adds those of the process.
    #[must_use]
    pub fn resources(&self) -> NodeResources {
        let (replica, log) = (&self.replica, self.log.usage());
        let transport = replica.transport_stats();
        let counts = replica.counters().into_iter().map(|(name, count, _)| (name.into(), count));
        let sync_nanos = self.sync_time.as_nanos().try_into().unwrap_or(u64::MAX);
        let counts = counts.chain([(SYNC_NANOS.into(), sync_nanos)]);
        let surplus = self.log.surplus().len() as u64;
        NodeResources {
            role: NODE.to_owned(),
            node: u32::from(replica.node().0),
            leader: replica.is_leader(),
            ballot_round: replica.promised().round,
            bytes_sent: transport.bytes_sent,
            datagrams_sent: transport.datagrams_sent,
            bytes_received: transport.bytes_received,
            bytes_retransmitted: transport.bytes_retransmitted,
            bytes_written: log.bytes_written,
            syncs: log.syncs,
            payload_bytes: log.payload_bytes,
            record_bytes: log.record_bytes,
            allocated_bytes: log.allocated_bytes,
            counts: counts.chain((surplus > 0).then(|| (SURPLUS_VALUES.into(), surplus))).collect(),
            ..NodeResources::default()
        }
    }

    /// Panics if an invariant of the machine or the log is broken.
    pub fn check_invariants(&self) {
        self.replica.check_invariants();
        self.log.check_invariants();
    }

    /// The node without its log, for a caller that lets the disk's time pass by itself.
    pub const fn responder(&mut self) -> Responder<'_> {
        let Self { replica, backlog, held_until, .. } = self;
        Responder { replica, backlog, held_until }
    }

    /// Runs `work` on the log. If it `may_wait` long for the disk, the node keeps responding.
    fn with_log<T: Send>(
        &mut self,
        network: &mut impl Network<D>,
        may_wait: bool,
        work: impl FnOnce(&mut Log<D>) -> T + Send,
    ) -> T {
        let Self { replica, backlog, held_until, log, .. } = self;
        if !may_wait {
            return work(log);
        }
        network.wait_for_disk(log, Responder { replica, backlog, held_until }, work)
    }

    /// True if the few syncs of a new segment would be noticed as silence.
    fn is_disk_slow(&self) -> bool {
        self.sync_took >= SLOW_SYNC || self.roll_over_took >= SLOW_SYNC * 4
    }

    fn drain(&mut self, network: &mut impl Network<D>) -> Result<(), LogError> {
        self.responder().hold(network);
        let mut announced_count = 0;
        // What comes in meanwhile waits for the next iteration, so that this one ends.
        for _ in 0..self.backlog.len() {
            let Some(output) = self.backlog.pop() else { break };
            self.carry_out(network, output, &mut announced_count)?;
        }
        while let Some(output) = self.responder().next_for_log(network) {
            if self.backlog.is_empty() {
                self.carry_out(network, output, &mut announced_count)?;
            } else {
                self.backlog.push(output);
            }
        }
        Ok(())
    }

    /// Does what `output` asks of the log. `announced_count` reads are known to the disk already.
    fn carry_out(
        &mut self,
        network: &mut impl Network<D>,
        output: Output,
        announced_count: &mut usize,
    ) -> Result<(), LogError> {
        match output {
            Output::Persist { ticket, records } => {
                self.append(network, &records)?;
                self.appended = Some(ticket);
            }
            Output::Read { ticket, slot } => {
                self.ask_ahead(network);
                // A slot that cannot be read is damaged, and the replica repairs it.
                let stored = self.log.read(slot)?;
                *announced_count = match *announced_count {
                    0 => self.announce_reads(),
                    count => count - 1,
                };
                self.replica.handle_read(network.now(), ticket, stored);
            }
            Output::ReadIndex { slot, part } => {
                let part = self.log.read_index_part(slot, part)?;
                self.replica.handle_index_read(network.now(), part);
            }
            Output::Reclaim { floor, slots, is_last: false, .. } => {
                self.log.drop_slots(floor, &slots)?;
            }
            Output::Reclaim { floor, slots, is_sound, is_last: true } => {
                let is_slow = self.is_disk_slow();
                self.with_log(network, is_slow, |log| log.reclaim(floor, &slots, is_sound))?;
            }
            Output::Transmit(_) | Output::Control { .. } | Output::Trace(_) => {
                unreachable!("the responder has handled these")
            }
        }
        Ok(())
    }

    fn append(
        &mut self,
        network: &mut impl Network<D>,
        records: &[Record],
    ) -> Result<(), LogError> {
        for record in records {
            self.unchecked_bytes += record_bytes(record);
            self.appended_size.add(record);
        }
        if !self.log.may_roll_over(records) {
            return self.log.append(records);
        }
        let began = network.now();
        self.with_log(network, true, |log| log.append(records))?;
        self.roll_over_took = network.now().since(began);
        Ok(())
    }

    /// Sends what peers can work on while this node reads its log.
    fn ask_ahead(&mut self, network: &mut impl Network<D>) {
        let now = network.now();
        if self.replica.ask_ahead(now, |slot| self.log.held_bytes(slot)) {
            while let Some(transmit) = self.replica.poll_transmit(now) {
                network.send(transmit);
                self.responder().hold(network);
            }
        }
    }

    /// Announces the reads that follow the present one, and returns their number.
    fn announce_reads(&mut self) -> usize {
        let slots = self.replica.reads_to_announce(self.log.disk_mut().has_missed_cache());
        for slot in &slots {
            self.log.read_ahead(*slot);
        }
        slots.len()
    }

    fn check_space(&mut self, now: Instant) {
        let is_due = now >= self.space_due || self.unchecked_bytes >= SPACE_CHECK_BYTES;
        // Below the reserve, one value may not fit into what another program has left since the last
        // look, and a write that fails stops the node.
        if is_due || self.replica.is_low() {
            self.replica.handle_free_bytes(self.log.free_bytes(), self.config.reserve_bytes);
        }
        if !is_due {
            return;
        }
        self.space_due = now + self.config.space_interval;
        self.unchecked_bytes = 0;
        // A disk that does not tell is not short of space.
        if let Ok(Some(is_low)) = self.log.is_low(self.config.reserve_bytes) {
            self.replica.handle_space(now, is_low || self.is_told_low);

            // Space may become free although nothing is written any more.
            self.is_compaction_due |= is_low;
        }
    }
}

fn record_bytes(record: &Record) -> usize {
    match record {
        Record::Accept { shards, .. } => shards.iter().map(|shard| shard.bytes.len()).sum(),
        Record::Index { bytes, .. } => bytes.len(),
        Record::Promise { .. }
        | Record::Chosen { .. }
        | Record::Peer { .. }
        | Record::Progress { .. }
        | Record::Refused { .. } => 0,
    }
}

/// What a sync covers.
#[derive(Clone, Copy, Debug, Default)]
struct SyncSize {
    values: usize,
    /// Bytes of shards and index snapshots.
    bytes: usize,
    /// The length of the whole values.
    payload_bytes: usize,
}

impl SyncSize {
    const EMPTY: Self = Self { values: 0, bytes: 0, payload_bytes: 0 };

    fn add(&mut self, record: &Record) {
        self.bytes += record_bytes(record);
        if let Record::Accept { meta, .. } = record {
            self.values += 1;
            self.payload_bytes += meta.payload_bytes as usize;
        }
    }
}

/// The most steps in a second that give space back, and the bytes that one examines at rest.
const UPKEEP_STEPS_PER_SECOND: u64 = 50;
const CLEANED_BYTES: u64 = 1 << 20;
/// Below so many values a sync is small, unless it has so many bytes.
const VALUES_MIN: usize = 4;
const BYTES_MIN: usize = 1 << 20;
/// Below so many bytes, a sync on a quick disk is small for a node that may wait.
const QUICK_BYTES_MIN: usize = 256 << 10;
/// A disk is slow if its last sync took so long.
const QUICK_SYNC: Duration = Duration::from_millis(2);
/// Beside a sync of this length, waking a thread costs nothing.
const LONG_SYNC: Duration = Duration::from_millis(5);
/// From this length on, the log does all work that may sync beside the replica.
const SLOW_SYNC: Duration = Duration::from_millis(20);
/// The free space is checked after so many shard bytes, too.
const SPACE_CHECK_BYTES: usize = 8 << 20;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica::testing::{address, client_side, first_of_three, leader_alone, value_of};
    use crate::storage::{LogOptions, SimDisk};
    use crate::types::{Ballot, Code};

    /// A network that loses everything, at one moment.
    struct Nowhere(Instant);

    impl<D> Network<D> for Nowhere {
        fn now(&self) -> Instant {
            self.0
        }

        fn room(&mut self) -> CardRoom {
            CardRoom { bytes: usize::MAX, ready_at: Instant::ZERO }
        }

        fn send(&mut self, _transmit: Transmit) {}

        fn control(&mut self, _command: &Bytes) -> Vec<u8> {
            Vec::new()
        }

        fn trace(&mut self, _line: String) {}
    }

    fn driver_of(replica: Replica) -> NodeDriver<SimDisk> {
        let (log, _) = Log::open(SimDisk::new(), LogOptions::default(), 1).unwrap();
        let bounds = NodeDriverConfig { reserve_bytes: 0, space_interval: Duration::from_secs(1) };
        NodeDriver::new(replica, log, bounds, Instant::ZERO)
    }

    #[test]
    fn a_leader_does_not_wait_for_the_sync_of_a_few_large_values() {
        // The length of a value, k, the number of values, and whether a leader waits.
        for (bytes, k, count, waits) in [
            (1 << 20, 5, 1, false),
            (512 << 10, 5, 2, false),
            (256 << 10, 1, 1, false),
            (256 << 10, 3, 2, true),
        ] {
            let meta = value_of(2, Code::new(k, 2).unwrap(), bytes);
            let record = Record::Accept { ballot: Ballot::ZERO, meta, shards: Vec::new() };
            for (replica, waits) in [(leader_alone().1, waits), (first_of_three(), true)] {
                let mut driver = driver_of(replica).with_sync_thread(SyncThread::SharedCores);
                (0..count).for_each(|_| driver.syncing_size.add(&record));
                driver.syncing_size.bytes = count * bytes as usize / usize::from(k);
                assert_eq!(driver.is_sync_small(), waits, "{count} of {bytes} B, k = {k}");
            }
        }
    }

    #[test]
    fn a_leader_does_not_wait_for_a_sync_while_a_message_is_arriving() {
        let (now, replica) = leader_alone();
        let (mut driver, mut client) = (driver_of(replica), client_side());
        client.send(now, address(0), &[vec![7; 2000].into()]).unwrap();
        let waits: Vec<bool> = client
            .poll_transmit(now)
            .unwrap()
            .datagrams()
            .map(|bytes| {
                driver.replica.handle_datagram(now, address(9), bytes);
                driver.is_sync_small()
            })
            .collect();
        assert_eq!(waits, [false, true]);
    }

    #[test]
    fn a_node_below_its_reserve_looks_at_the_free_space_in_every_iteration() {
        let mut disk = SimDisk::new();
        let (log, _) = Log::open(disk.clone(), LogOptions::default(), 1).unwrap();
        let bounds =
            NodeDriverConfig { reserve_bytes: 48 << 20, space_interval: Duration::from_secs(1) };
        let mut driver = NodeDriver::new(first_of_three(), log, bounds, Instant::ZERO);
        for free in [40 << 20, 2 << 20] {
            disk.set_free_bytes(Some(free));
            driver.turn(&mut Nowhere(Instant::ZERO)).unwrap();
            assert_eq!(driver.replica.free_bytes, Some(free));
        }
    }

    #[test]
    fn values_appended_during_a_sync_count_for_the_next() {
        let mut driver = driver_of(first_of_three());
        // What the replica would have asked for.
        let append = |driver: &mut NodeDriver<SimDisk>, round: u64, values, bytes| {
            let ballot = Ballot { round, node: 1 };
            driver.log.append(&[Record::Promise { ballot }]).unwrap();
            driver.appended = Some(Ticket(0));
            driver.appended_size = SyncSize { values, bytes, payload_bytes: bytes };
        };
        append(&mut driver, 1, 1, QUICK_BYTES_MIN);
        driver.turn(&mut Nowhere(Instant::ZERO)).unwrap();
        assert!(driver.syncing().is_some() && driver.is_sync_small());
        append(&mut driver, 2, VALUES_MIN, QUICK_BYTES_MIN);
        driver.turn(&mut Nowhere(Instant::ZERO)).unwrap();
        assert!(driver.is_sync_small(), "the first sync runs still");
        driver.end_sync(|| Instant::ZERO).unwrap();
        driver.turn(&mut Nowhere(Instant::ZERO)).unwrap();
        assert!(driver.syncing().is_some() && !driver.is_sync_small());
        driver.end_sync(|| Instant::ZERO).unwrap();
        append(&mut driver, 3, VALUES_MIN, 1);
        driver.turn(&mut Nowhere(Instant::ZERO)).unwrap();
        assert!(driver.is_sync_small(), "the node follows");
        driver.end_sync(|| Instant::ZERO + QUICK_SYNC).unwrap();
        append(&mut driver, 4, VALUES_MIN, 1);
        driver.turn(&mut Nowhere(Instant::ZERO)).unwrap();
        assert!(!driver.is_sync_small(), "the disk is slow");
    }
}
