//! Measures a cluster in virtual time. Replicas, logs, transport and client machine are the real
//! ones, and each loop iteration, sync and datagram has a cost.
//!
//! It measures speed; it injects no faults and checks no history, which is the work of the seeds. A
//! node handles everything that has arrived when its thread gets a core, as a real one does, so
//! that batches form by themselves. It is busy while it computes and during small syncs. Caches,
//! interrupts, other processes and the noise of a real disk are not modelled. Equal configurations
//! and seeds give equal results.

mod costs;
mod machine;
mod network;
#[cfg(test)]
pub(crate) mod tests;

pub use costs::{Costs, Placement};

use super::Plant;
use super::world::NEVER;
use crate::world::clock::ClockSetting;
use crate::world::node::{NodeConfig, Pace, SimNode, StepOutput};
use costs::{Work, micros_of};
use distkv_core::client::{ClientConfig, ClientMachine, Completion, SubmitError};
use distkv_core::config::{ClusterConfig, SyncThread};
use distkv_core::kv::{NodeStatus, Op};
use distkv_core::netem::{LinkConfig, Netem, Topology};
use distkv_core::resources::{BYTES_BETWEEN_SITES, NodeResources};
use distkv_core::rng::Rng;
use distkv_core::storage::{LogOptions, LogUsage, SlowSyncs, SyncDelays};
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::{Transmit, TransportConfig, TransportStats};
use distkv_core::types::{Durability, NodeId, ReadMode};
use machine::Machine;
use network::{PartitionSides, UnequalNodes, network};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::net::SocketAddr;
use std::sync::Arc;

/// The settings of a measurement.
#[derive(Clone, Debug)]
pub struct TimedConfig {
    /// The cluster; its durability decides whether syncs take time.
    pub cluster: Arc<ClusterConfig>,
    /// Transport settings of nodes and clients.
    pub transport: TransportConfig,
    /// Settings of every link between two nodes.
    pub link: LinkConfig,
    /// Bandwidth of each node in Mbit/s; 0 for no limit.
    pub rate_mbit: f64,
    /// Length of a log segment.
    pub segment_bytes: u32,
    /// What syncs take longer than `costs` says.
    pub slow_syncs: SlowSyncs,
    /// The costs of work.
    pub costs: Costs,
    /// The machines on which the nodes run.
    pub placement: Placement,
    /// Number of sessions of the client.
    pub sessions: usize,
    /// Time after which an operation ends, done or not.
    pub operation_timeout: Duration,
    /// Seed of all random events.
    pub seed: u64,
}

/// The resources that a node has used since its start.
#[derive(Clone, Debug, Default)]
pub struct NodeUsage {
    /// CPU time.
    pub cpu: Duration,
    /// Iterations of its loop.
    pub turns: u64,
    /// Counters of its transport.
    pub transport: TransportStats,
    /// Usage of its log.
    pub log: LogUsage,
}

/// A cluster and its client.
pub struct TimedCluster {
    config: TimedConfig,
    now: Instant,
    machines: Vec<Machine>,
    nodes: Vec<TimedNode>,
    client: TimedClient,
    by_address: BTreeMap<SocketAddr, usize>,
    netem: Netem,
    /// Results of computations that are not on the wire yet, by time and order.
    outbox: BinaryHeap<Reverse<(Instant, u64)>>,
    parcels: BTreeMap<u64, (SocketAddr, Vec<Transmit>)>,
    parcels_made: u64,
    partition: PartitionSides,
    unequal: UnequalNodes,
}

struct TimedNode {
    node: SimNode,
    delays: SyncDelays,
    machine: usize,
    due: Instant,
    /// True if its process is paused, so that datagrams wait.
    is_paused: bool,
    busy_until: Instant,
    /// Bytes written since the last sync began.
    unsynced_bytes: u64,
    cpu: Duration,
    iterations: u64,
}

impl TimedNode {
    const fn new(node: SimNode, delays: SyncDelays, machine: usize) -> Self {
        Self {
            node,
            delays,
            machine,
            due: Instant::ZERO,
            is_paused: false,
            busy_until: Instant::ZERO,
            unsynced_bytes: 0,
            cpu: Duration::ZERO,
            iterations: 0,
        }
    }
}

struct TimedClient {
    machine: ClientMachine,
    address: SocketAddr,
    link: LinkConfig,
    due: Instant,
    busy_until: Instant,
    cpu: Duration,
    work: Work,
}

impl TimedCluster {
    /// Starts every node on an empty disk.
    ///
    /// # Errors
    /// Describes a node that cannot start, or impossible costs.
    pub fn start(config: TimedConfig) -> Result<Self, String> {
        Self::start_with_log(config, &LogOptions::default())
    }

    /// Like [`Self::start`], with those settings of the logs that `config` lacks.
    pub fn start_with_log(config: TimedConfig, log: &LogOptions) -> Result<Self, String> {
        config.costs.validate()?;
        let mut rng = Rng::new(config.seed ^ 0x007E_57ED);
        let members = &config.cluster.members;
        let machine_count = match config.placement {
            Placement::Shared { .. } => 1,
            Placement::Apart => members.len(),
        };
        let cores = match config.placement {
            Placement::Shared { cores } => usize::try_from(cores).unwrap_or(1),
            Placement::Apart => 2,
        };
        let together = members.len() / machine_count;
        let sync_thread = SyncThread::of(&config.cluster)?.fitted(&config.cluster, together, cores);
        let address = SocketAddr::from(([10, 255, 0, 1], 9000));
        let mut by_address = BTreeMap::new();
        let mut nodes = Vec::new();
        for (rank, member) in members.iter().enumerate() {
            by_address.insert(member.address, rank);
            let node = NodeConfig {
                cluster: Arc::clone(&config.cluster),
                transport: config.transport.clone(),
                pace: Pace::ByCaller(sync_thread),
                segment_bytes: config.segment_bytes,
                plant: Plant::None,
                is_traced: false,
                id: member.id,
                address: member.address,
                clock: ClockSetting::default(),
            };
            let mut node = SimNode::new(node, rng.fork());
            node.log_settings.clone_from(log);
            if node.start(Instant::ZERO)?.is_some() {
                return Err(format!("{}: an empty disk gave up", member.id));
            }
            let delays = config.slow_syncs.of_node(member.id, config.seed);
            nodes.push(TimedNode::new(node, delays, rank.min(machine_count - 1)));
        }
        let mut client = ClientConfig::new(
            Arc::clone(&config.cluster),
            config.transport.clone(),
            config.sessions,
        );
        client.operation_timeout = config.operation_timeout;
        client.attempt_timeout = client.attempt_timeout.min(config.operation_timeout);
        let mut topology = Topology::of(&config.cluster)?;
        let client = TimedClient {
            machine: ClientMachine::new(client, 1, rng.next_u64()),
            address,
            link: topology.client_link.take().unwrap_or_default(),
            due: Instant::ZERO,
            busy_until: Instant::ZERO,
            cpu: Duration::ZERO,
            work: Work::default(),
        };
        let machines = vec![Machine::new(cores, &config.costs); machine_count];
        let (partition, unequal) = (PartitionSides::default(), UnequalNodes::default());
        let links = network(&config, (&partition, &unequal), (address, &client.link));
        let mut netem = Netem::new(links, rng.next_u64()).with_topology(topology, None);
        netem.set_nodes(&by_address.keys().copied().collect::<Vec<_>>());
        Ok(Self {
            config,
            now: Instant::ZERO,
            machines,
            nodes,
            client,
            by_address,
            netem,
            outbox: BinaryHeap::new(),
            parcels: BTreeMap::new(),
            parcels_made: 0,
            partition,
            unequal,
        })
    }

    /// The present virtual time.
    pub const fn now(&self) -> Instant {
        self.now
    }

    /// Submits an operation for a session.
    ///
    /// # Errors
    /// [`SubmitError`] if the session has an operation outstanding, or does not exist.
    pub fn submit(&mut self, session: usize, op: Op, mode: ReadMode) -> Result<(), SubmitError> {
        let bytes = match &op {
            Op::Put { value, .. } | Op::CompareAndSet { value, .. } => value.len() as u64,
            Op::Get { .. }
            | Op::Delete { .. }
            | Op::CompareAndDelete { .. }
            | Op::Scan { .. }
            | Op::GetAll { .. }
            | Op::Count { .. }
            | Op::Group { .. }
            | Op::ScanPinned { .. }
            | Op::OpenSession
            | Op::Status
            | Op::Control { .. }
            | Op::Admin(_) => 0,
        };
        self.client.machine.submit_read(self.now, session, op, mode)?;
        self.client.work.operations += 1;
        self.client.work.operation_bytes += bytes;
        self.client.due = self.now.max(self.client.busy_until);
        Ok(())
    }

    /// Lets time pass until an operation has ended, or until `deadline`.
    ///
    /// # Errors
    /// Describes a failure that a log or a node cannot survive.
    pub fn run_until(&mut self, deadline: Instant) -> Result<Option<Completion>, String> {
        loop {
            if let Some(completion) = self.client.machine.poll_completion() {
                return Ok(Some(completion));
            }
            let next = self.next_event();
            if next > deadline {
                self.now = self.now.max(deadline);
                return Ok(None);
            }
            self.now = self.now.max(next);
            self.post();
            self.deliver();
            self.step_nodes()?;
            self.step_client();
        }
    }

    /// The node that leads, if one does.
    pub fn leader(&self) -> Option<NodeId> {
        NodeStatus::of_leader(self.statuses()).map(|status| NodeId(status.node))
    }

    /// The status of each node.
    pub fn statuses(&self) -> Vec<NodeStatus> {
        let replicas = self.nodes.iter().filter_map(|timed| timed.node.replica());
        replicas.map(|replica| replica.status(self.now)).collect()
    }

    /// The resources that a node has used.
    pub fn usage(&self, node: NodeId) -> Option<NodeUsage> {
        let timed = self.nodes.iter().find(|timed| timed.node.id == node)?;
        Some(NodeUsage {
            cpu: timed.cpu,
            turns: timed.iterations,
            transport: timed.node.replica()?.transport_stats(),
            log: timed.node.log_usage()?,
        })
    }

    /// The resources that each running node has used, as a trial measures them.
    pub fn resources(&self) -> Vec<NodeResources> {
        let used = |timed: &TimedNode| {
            let (cpu_seconds, turns) = (timed.cpu.as_secs_f64(), timed.iterations);
            // A deposed leader that is paused or cut off still believes that it leads.
            let leader = self.leader() == Some(timed.node.id);
            let mut used = NodeResources { leader, cpu_seconds, turns, ..timed.node.resources()? };
            let crossed = self.netem.bytes_between_sites(timed.node.address);
            used.counts.extend(crossed.map(|bytes| (BYTES_BETWEEN_SITES.to_owned(), bytes)));
            Some(used)
        };
        self.nodes.iter().filter_map(used).collect()
    }

    /// Kills the node's process. Data that it had handed to the disk stays.
    pub fn kill(&mut self, node: NodeId) {
        if let Some(timed) = self.nodes.iter_mut().find(|timed| timed.node.id == node) {
            timed.node.stop(false);
            (timed.due, timed.is_paused) = (NEVER, false);
        }
    }

    /// Pauses the node's process until [`Self::resume`].
    pub fn pause(&mut self, node: NodeId) {
        if let Some(timed) = self.nodes.iter_mut().find(|timed| timed.node.id == node) {
            (timed.due, timed.is_paused) = (NEVER, true);
        }
    }

    /// Resumes all paused nodes.
    pub fn resume(&mut self) {
        for timed in self.nodes.iter_mut().filter(|timed| timed.is_paused) {
            (timed.due, timed.is_paused) = (self.now.max(timed.busy_until), false);
        }
    }

    /// Separates the nodes of `side` from the others, and the client from `unreached`. Earlier cuts
    /// are healed.
    pub fn part(&mut self, side: Vec<NodeId>, unreached: Vec<NodeId>) {
        self.partition = PartitionSides { side, from_client: unreached };
        self.set_network(self.config.link.clone(), self.config.rate_mbit);
    }

    /// Starts a node that was killed.
    pub fn restart(&mut self, node: NodeId) -> Result<(), String> {
        let now = self.now;
        if let Some(timed) = self.nodes.iter_mut().find(|timed| timed.node.id == node)
            && !timed.node.is_up()
        {
            timed.node.start(now)?;
            (timed.due, timed.busy_until) = (now, now);
        }
        Ok(())
    }

    /// Changes the network: the settings of every link between two nodes, and the bandwidth of each
    /// node.
    pub fn set_network(&mut self, link: LinkConfig, rate_mbit: f64) {
        (self.config.link, self.config.rate_mbit) = (link, rate_mbit);
        let wanted = network(
            &self.config,
            (&self.partition, &self.unequal),
            (self.client.address, &self.client.link),
        );
        for link in &wanted.links {
            if let (Some(from), Some(to)) = (link.from, link.to) {
                self.netem.set_link(from, to, link.link.clone());
            }
        }
        for timed in &self.nodes {
            self.netem.set_card(timed.node.address, wanted.card_of(timed.node.address));
        }
    }

    /// Gives each node, by id, a share of the bandwidth and a delay on its links to other nodes.
    pub fn set_unequal_nodes(&mut self, rate_shares: Vec<f64>, delays_ms: Vec<f64>) {
        self.unequal = UnequalNodes { rate_shares, delays_ms };
        self.set_network(self.config.link.clone(), self.config.rate_mbit);
    }

    /// Lets nodes and client forget their congestion windows, as if the links were new.
    pub fn forget_paths(&mut self) {
        let running = self.nodes.iter_mut().filter(|timed| timed.node.is_up());
        running.for_each(|timed| timed.node.machines().0.forget_paths());
        self.client.machine.forget_paths();
    }

    /// Sets the nodes that may answer the reads that follow.
    pub fn set_read_from(&mut self, from: distkv_core::types::ReadFrom) {
        self.client.machine.set_read_from(from);
    }

    /// Sets the nodes that may take the puts that follow.
    pub fn set_write_to(&mut self, to: distkv_core::types::WriteTo) {
        self.client.machine.set_write_to(to);
    }

    fn next_event(&self) -> Instant {
        let mut next = self.client.due;
        for timed in &self.nodes {
            next = next.min(timed.due);
        }
        if let Some(Reverse((at, _))) = self.outbox.peek() {
            next = next.min(*at);
        }
        self.netem.poll_timeout().map_or(next, |at| next.min(at))
    }

    /// Hands the datagrams of finished computations to the network.
    fn post(&mut self) {
        while let Some(Reverse((at, number))) = self.outbox.peek().copied() {
            if at > self.now {
                return;
            }
            self.outbox.pop();
            let Some((from, transmits)) = self.parcels.remove(&number) else { continue };
            for transmit in transmits {
                for datagram in transmit.datagrams() {
                    self.netem.handle_datagram(at, from, transmit.to, datagram.to_vec());
                }
            }
        }
    }

    fn pack(&mut self, at: Instant, from: SocketAddr, transmits: Vec<Transmit>) {
        if !transmits.is_empty() {
            self.outbox.push(Reverse((at, self.parcels_made)));
            self.parcels.insert(self.parcels_made, (from, transmits));
            self.parcels_made += 1;
        }
    }

    fn deliver(&mut self) {
        let wake = micros_of(self.config.costs.wake_us);
        while let Some(delivery) = self.netem.poll_deliver(self.now) {
            #[cfg(test)]
            crate::digests::note(self.now, &delivery.bytes);
            let Some(rank) = self.by_address.get(&delivery.to) else {
                let client = &mut self.client;
                client.machine.handle_datagram(self.now, delivery.from, &delivery.bytes);
                client.due = client.due.min((self.now + wake).max(client.busy_until));
                continue;
            };
            let timed = &mut self.nodes[*rank];
            timed.node.receive(delivery.from, delivery.bytes);
            if timed.is_paused {
                continue;
            }
            // A sleeping thread must wake up first. A busy one looks again when it is done.
            let wanted = timed.node.timeout().unwrap_or(NEVER);
            let ready =
                if timed.busy_until >= self.now { timed.busy_until } else { self.now + wake };
            timed.due = timed.due.min(wanted.max(ready));
        }
    }

    fn step_nodes(&mut self) -> Result<(), String> {
        for rank in 0..self.nodes.len() {
            let timed = &mut self.nodes[rank];
            if timed.due > self.now {
                continue;
            }
            let free_at = self.machines[timed.machine].free_at();
            if free_at > self.now {
                timed.due = free_at;
                continue;
            }
            let room = self.netem.card_room(self.now, timed.node.address);
            let output = timed.node.step(self.now, room)?;
            self.charge(rank, output);
        }
        Ok(())
    }

    /// Counts the cost of a loop iteration, and sends its datagrams at its end.
    fn charge(&mut self, rank: usize, output: StepOutput) {
        let costs = self.config.costs;
        let is_durable = self.config.cluster.durability_mode() == Durability::Sync;
        let timed = &mut self.nodes[rank];
        let sent: usize = output.transmits.iter().map(|transmit| transmit.contents.len()).sum();
        let span = costs.iteration(Work {
            datagrams_sent: output.transmits.iter().map(|one| one.datagrams().len() as u64).sum(),
            network_bytes: output.received_bytes + sent as u64,
            disk_bytes: output.appended_bytes,
            syncs: u64::from(output.has_sync && is_durable),
            ..Work::default()
        });
        let machine = &mut self.machines[timed.machine];
        let computed = machine.compute(self.now, span);
        let mut after_syncs = |from: Instant, count: u64| {
            (0..count).fold(from, |at, _| machine.sync(at, 0, &costs) + timed.delays.draw())
        };
        let end = after_syncs(computed, output.blocking_sync_count);
        let log_free_at = after_syncs(end, output.background_sync_count);
        if log_free_at > end {
            timed.node.free_log_at(log_free_at);
        }
        timed.busy_until = end;
        timed.cpu += span;
        timed.iterations += 1;
        timed.unsynced_bytes += output.appended_bytes;
        if output.has_sync {
            let bytes = std::mem::take(&mut timed.unsynced_bytes);
            // The disk's thread must wake up for the sync, and the node's after it.
            let wake = micros_of(if output.is_sync_elsewhere { costs.wake_us } else { 0.0 });
            let done = if is_durable {
                machine.sync(log_free_at + wake, bytes, &costs) + timed.delays.draw() + wake
            } else {
                end
            };
            timed.node.end_sync_at(done);
        }
        timed.due = timed.node.timeout().unwrap_or(NEVER).max(end);
        let from = timed.node.address;
        self.pack(end, from, output.transmits);
    }

    fn step_client(&mut self) {
        let is_shared = matches!(self.config.placement, Placement::Shared { .. });
        if self.client.due > self.now {
            return;
        }
        if is_shared && self.machines[0].free_at() > self.now {
            self.client.due = self.machines[0].free_at();
            return;
        }
        let now = self.now;
        let client = &mut self.client;
        if client.machine.poll_timeout().is_some_and(|due| due <= now) {
            client.machine.handle_timeout(now);
        }
        let mut transmits = Vec::new();
        while let Some(transmit) = client.machine.poll_transmit(now) {
            transmits.push(transmit);
        }
        let work = std::mem::take(&mut client.work);
        let mut end = now;
        if is_shared && work.operations > 0 {
            // The cost of an operation includes its datagrams, its loop iteration and its bytes.
            let costs = Costs { turn_us: 0.0, ..self.config.costs };
            let span = costs.iteration(work);
            client.cpu += span;
            end = self.machines[0].compute(now, span);
        }
        client.busy_until = end;
        client.due = client.machine.poll_timeout().unwrap_or(NEVER).max(end);
        let from = client.address;
        self.pack(end, from, transmits);
    }
}
