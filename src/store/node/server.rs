//! One node: a loop that feeds the [`NodeDriver`] with datagrams, timers and orders of operators.
//!
//! An iteration handles the waiting datagrams and due timers, then lets the driver do the resulting
//! work. The loop blocks during a small sync. A large sync runs on another thread, while the loop
//! handles further requests. A failed write or sync stops the node (rule 9).

use super::health::{self, Question};
use super::iterations::{IterationEnd, Iterations};
use super::log::{self, LogFailure};
use super::own_name::check_own_name;
use super::report::{NodeReport, ReportError};
use super::settings;
use super::wire::{Wire, emulated_now};
use crate::system::FileDisk;
use crate::system::clock::{self, Clock};
use crate::system::control::NetemControl;
use crate::system::keys::{KeyFileError, seal_config};
use crate::system::names::Lookups;
use crate::system::process::{self, ProcessUsage};
use crate::system::socket::{NodeSocket, SocketConfig, SocketError};
use crate::system::tables::{self, NodeTables, TableError};
use crate::system::timer::Timer;
use distkv_core::config::ClusterConfig;
use distkv_core::driver::{NodeDriver, NodeDriverConfig};
use distkv_core::events::{Event, Level};
use distkv_core::netem::{LinkModel, Netem, Topology};
use distkv_core::replica::{Counter, Replica, ReplicaConfig, ReplicaError};
use distkv_core::resources::NodeResources;
use distkv_core::storage::LogError;
use distkv_core::time::{Duration, Instant};
use distkv_core::types::{Durability, NodeId};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use thiserror::Error;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Notify, mpsc, oneshot};

/// The options of a node.
#[derive(Clone, Debug)]
pub struct NodeOptions {
    /// The configuration of the cluster.
    pub cluster: Arc<ClusterConfig>,
    /// The id of the node.
    pub node: NodeId,
    /// The listen address, for a node that is not in the cluster file.
    pub address: Option<SocketAddr>,
    /// The data directory, created if it is missing.
    pub data_dir: PathBuf,
    /// Whether to print a line for each event to standard error.
    pub is_traced: bool,
    /// The address of the HTTP monitoring endpoints, or `None` to disable them.
    pub http: Option<SocketAddr>,
}

/// The reason why a node failed to start or stopped.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum NodeError {
    #[error(
        "node {node} is not in the cluster file, which has {known}: such a node needs --address \
         IP:PORT at each start; a new node is added with 'distkv admin add-node' or \
         'replace-node'"
    )]
    NoSuchNode { node: u8, known: String },
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("{node}: {source}")]
    Keys { node: NodeId, source: KeyFileError },
    #[error("{node}: {source}")]
    Socket { node: NodeId, source: SocketError },
    #[error(
        "{node}: {name} resolves to {address} on this machine, which other machines cannot reach: \
         correct the line of that name in /etc/hosts, or write IP:PORT in the cluster file"
    )]
    LocalName { node: NodeId, name: String, address: SocketAddr },
    #[error("{node}: cannot listen on {address}: {source}")]
    Http { node: NodeId, address: SocketAddr, source: std::io::Error },
    #[error("{node}: data directory {dir}: {reason}")]
    Data { node: NodeId, dir: String, reason: String },
    #[error("{node}: {source}")]
    Replica { node: NodeId, source: ReplicaError },
    #[error("{node}: {source}; it recovers all acknowledged writes at its next start")]
    Log { node: NodeId, source: LogFailure },
    #[error("{node}: {source}")]
    System { node: NodeId, source: std::io::Error },
    #[error(transparent)]
    Report(#[from] ReportError),
}

/// Runs a node until it receives SIGTERM or SIGINT.
///
/// The node logs through `tracing`. Events go to standard error unless the application has
/// installed a subscriber.
///
/// # Errors
/// Returns [`NodeError`] if the node cannot start or its durable log fails.
pub fn run(options: NodeOptions) -> Result<(), NodeError> {
    crate::system::logging::to_standard_error();
    run_under(options, Supervisor::of_system, || {})
}

/// Runs a node until its supervisor stops it. Calls `started` once the node has started.
pub(super) fn run_under(
    options: NodeOptions,
    supervisor: impl FnOnce() -> std::io::Result<Supervisor>,
    started: impl FnOnce(),
) -> Result<(), NodeError> {
    let node = options.node;
    let system = move |source| NodeError::System { node, source };
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_io().build().map_err(system)?;
    runtime.block_on(async {
        let server = Server::start(options, supervisor().map_err(system)?)?;
        started();
        server.serve().await
    })
}

struct Server {
    options: NodeOptions,
    clock: Clock,
    socket: NodeSocket,
    driver: NodeDriver<FileDisk>,
    /// Notified when a sync on another thread has ended.
    synced: Arc<Notify>,
    timer: Timer,
    supervisor: Supervisor,
    questions: Option<mpsc::Receiver<Question>>,
    control: NetemControl,
    lookups: Lookups,
    reports_written: u64,
    iterations: Iterations,
    /// When the log's files are next looked for.
    files_due: Instant,
    /// True while the directory has no record of its settings, and the peers have not confirmed them.
    awaits_settings: bool,
}

/// The source of orders to stop, or to write a report.
pub(super) enum Supervisor {
    /// Signals, for a node that is a process of its own. Each has a task that passes it on: to poll
    /// all three at every wait would take a tenth of a follower's instructions.
    Signals(mpsc::Receiver<SignalKind>),
    /// The program, for a node on one of its threads. The node stops when the sender is dropped.
    Program(oneshot::Receiver<()>),
}

impl Supervisor {
    fn of_system() -> std::io::Result<Self> {
        let (sender, signals) = mpsc::channel(1);
        for kind in [SignalKind::terminate(), SignalKind::interrupt(), REPORT_SIGNAL] {
            let (mut signal, sender) = (signal(kind)?, sender.clone());
            tokio::spawn(async move {
                while signal.recv().await.is_some() && sender.send(kind).await.is_ok() {}
            });
        }
        Ok(Self::Signals(signals))
    }

    async fn next(&mut self) -> Wake {
        match self {
            Self::Signals(signals) => match signals.recv().await {
                Some(REPORT_SIGNAL) => Wake::Report,
                Some(_) | None => Wake::Stop,
            },
            Self::Program(stop) => {
                // An error only means that the sender was dropped.
                let _ = stop.await;
                Wake::Stop
            }
        }
    }

    /// Prints a line if the node is a process of its own. A program with nodes on its threads keeps
    /// standard output for itself.
    fn say(&self, line: std::fmt::Arguments<'_>) {
        if matches!(self, Self::Signals(_)) {
            say(std::io::stdout(), line);
        }
    }
}

/// Why a wait ended.
enum Wake {
    Input,
    Synced,
    Stop,
    Report,
    Question(Question),
    Found(NodeId, SocketAddr),
}

impl Server {
    fn start(options: NodeOptions, supervisor: Supervisor) -> Result<Self, NodeError> {
        let (cluster, node) = (&options.cluster, options.node);
        let system = move |source| NodeError::System { node, source };
        let Some(address) = cluster.address(node).or(options.address) else {
            let ids: Vec<String> = cluster.members.iter().map(|m| m.id.0.to_string()).collect();
            return Err(NodeError::NoSuchNode { node: node.0, known: ids.join(", ") });
        };
        check_own_name(cluster, node, address)?;
        let seal = seal_config(cluster, Some(address))
            .map_err(|source| NodeError::Keys { node, source })?;
        tables::check_processor(cluster)?;
        let tables = NodeTables::parse(cluster, node, address)?;
        let (reserve_bytes, sync_thread) = (tables.reserve_bytes, tables.sync_thread);
        let driver = NodeDriverConfig { reserve_bytes, space_interval: SPACE_CHECK_INTERVAL };
        let control =
            NetemControl::new(Arc::clone(cluster), node, address, tables.allows_netem_control);
        // The socket is bound first: a second process for this node must not touch its data.
        let clock = Clock::new();
        let socket = bind(cluster, &tables, node, address, clock)?;
        let http = options.http.map(|address| {
            let questions = health::listen(address);
            questions.map_err(|source| NodeError::Http { node, address, source })
        });
        let questions = http.transpose()?;
        settings::check(&options.data_dir, cluster)
            .map_err(|reason| data_error(&options, reason))?;
        let (log, recovered) =
            log::open(&tables, &options.data_dir).map_err(|reason| data_error(&options, reason))?;
        settings::check_met(&options.data_dir, cluster, node, &recovered)
            .map_err(|reason| data_error(&options, reason))?;
        let config = ReplicaConfig {
            cluster: Arc::clone(cluster),
            node,
            transport: tables.transport,
            seal,
            is_traced: options.is_traced,
            is_observed: false,
        };
        let (boot, has_values) = (recovered.boot, !recovered.entries.is_empty());
        let now = clock.now();
        let mut replica = Replica::new(config, recovered, now, process::random_u64())
            .map_err(|source| NodeError::Replica { node, source })?;
        // Recorded only now, because a failed start must not record the settings that made it fail.
        // Values without a record of their settings may have been written under others.
        let awaits_settings = has_values && !settings::is_kept(&options.data_dir);
        if !awaits_settings {
            keep_settings(&options)?;
        }
        replica.measure_stages(clock::nanos);
        let data = options.data_dir.display();
        supervisor.say(format_args!("{node} listens on {address}, data in {data}, start {boot}"));
        Ok(Self {
            timer: Timer::new().map_err(system)?,
            lookups: Lookups::start(&options.cluster).map_err(system)?,
            driver: NodeDriver::new(replica, log, driver, now).with_sync_thread(sync_thread),
            synced: Arc::default(),
            options,
            clock,
            socket,
            supervisor,
            questions,
            control,
            reports_written: 0,
            iterations: Iterations::default(),
            files_due: now,
            awaits_settings,
        })
    }

    async fn serve(mut self) -> Result<(), NodeError> {
        let mut began = self.clock.now();
        loop {
            self.run_iteration()?;
            if self.awaits_settings && self.driver.replica.has_confirmed_settings(began) {
                self.awaits_settings = false;
                keep_settings(&self.options)?;
            }
            self.count_iteration(began);
            let wake = self.wait().await?;
            began = self.clock.now();
            match wake {
                Wake::Input => {}
                Wake::Synced => self.end_sync()?,
                Wake::Found(node, address) => {
                    self.driver.replica.handle_lookup(self.clock.now(), node, address);
                }
                Wake::Question(question) => {
                    let gauges = health::redundancy(&self.driver.replica);
                    // The receiver is gone if the HTTP request has timed out.
                    let _ = question.send((self.report(), self.counters(), gauges));
                }
                Wake::Report => self.try_report(),
                Wake::Stop => {
                    // Writes that the present sync covers are still answered.
                    self.end_sync()?;
                    self.run_iteration()?;
                    self.count_iteration(began);
                    self.check_files()?;
                    if let Err(error) = self.driver.close() {
                        tracing::error!("{}: {error}", self.options.node);
                    }
                    self.try_report();
                    self.supervisor.say(format_args!("{} stops", self.options.node));
                    return Ok(());
                }
            }
        }
    }

    fn count_iteration(&mut self, began: Instant) {
        let (now, disk) = (self.clock.now(), self.driver.log.disk_mut());
        self.iterations.count(IterationEnd {
            now,
            worked: now.since(began).saturating_sub(std::mem::take(&mut disk.waited)),
            long_syncs: disk.long_syncs,
            writes: self.driver.replica.stage_times().writes,
            has_snapshot_work: self.driver.replica.has_snapshot_work(),
        });
    }

    /// Writes the report. A full disk must not stop the node, nor make a clean stop fail.
    fn try_report(&mut self) {
        if let Err(error) = self.write_report() {
            tracing::error!("{}: {error}", self.options.node);
        }
    }

    /// Handles the waiting input, and does all work that results from it.
    fn run_iteration(&mut self) -> Result<(), NodeError> {
        let node = self.options.node;
        // More sockets cost system calls in every round, so only a crowd gets them.
        if self.driver.replica.has_crowd() {
            self.socket.separate(self.driver.replica.member_addresses());
            self.socket.spread();
        }
        if let Some(netem) = self.socket.netem_mut() {
            netem.set_nodes(self.driver.replica.member_addresses());
        }
        let (clock, socket, control) = (self.clock, &mut self.socket, &mut self.control);
        Wire { clock, node, socket, control }.feed(&mut self.driver.replica);
        let now = self.clock.now();
        if now >= self.files_due {
            self.files_due = now + SPACE_CHECK_INTERVAL;
            self.check_files()?;
            if self.options.cluster.durability_mode() != Durability::Memory {
                super::ballast::make_if_missing(&self.options.data_dir);
            }
        }
        self.run_driver().map_err(|error| self.log_error(&error))?;
        while let Some(Event { level, text, .. }) = self.driver.replica.poll_event() {
            if level == Level::Info {
                tracing::info!("{node}: {text}");
            } else {
                tracing::warn!("{node}: {text}");
            }
        }
        let now = emulated_now(&mut self.socket, self.clock);
        self.socket.deliver_due(now);
        while let Some((to, bytes)) = self.socket.take_refused() {
            self.driver.replica.handle_refused(to, bytes);
        }
        Ok(())
    }

    /// Lets the driver work until it waits for input, or for a sync on another thread.
    fn run_driver(&mut self) -> Result<(), LogError> {
        let (clock, node) = (self.clock, self.options.node);
        let mut wire = Wire { clock, node, socket: &mut self.socket, control: &mut self.control };
        let was_syncing = self.driver.syncing().is_some();
        loop {
            self.driver.turn(&mut wire)?;
            if was_syncing || self.driver.syncing().is_none() {
                return Ok(());
            }
            if !self.driver.is_sync_small() {
                self.driver.log.disk_mut().sync_elsewhere(&self.synced);
                return Ok(());
            }
            self.driver.end_sync(|| clock.now())?;
        }
    }

    fn end_sync(&mut self) -> Result<(), NodeError> {
        let ended = self.driver.end_sync(|| self.clock.now());
        ended.map_err(|error| self.log_error(&error))
    }

    fn check_files(&mut self) -> Result<(), NodeError> {
        let checked = self.driver.log.disk_mut().check_files();
        checked.map_err(|reason| data_error(&self.options, reason))
    }

    fn log_error(&mut self, error: &LogError) -> NodeError {
        if let Err(cause) = self.check_files() {
            return cause;
        }
        let (dir, reason) = (self.options.data_dir.display().to_string(), error.to_string());
        NodeError::Log { node: self.options.node, source: LogFailure { dir, reason } }
    }

    async fn wait(&mut self) -> Result<Wake, NodeError> {
        let node = self.options.node;
        let system = move |source| NodeError::System { node, source };
        let timers = [self.driver.poll_timeout(), self.socket.poll_timeout()];
        let deadline = timers.into_iter().flatten().min();
        // Work is left, so nothing below waits. The runtime would learn of no datagram or signal.
        if deadline == Some(Instant::ZERO) {
            tokio::task::yield_now().await;
        }
        let deadline = deadline.map(|at| self.clock.system(at));
        let is_syncing = self.driver.syncing().is_some();
        let woken = tokio::select! {
            biased;
            order = self.supervisor.next() => return Ok(order),
            () = self.synced.notified(), if is_syncing => return Ok(Wake::Synced),
            Some(question) = next(&mut self.questions) => return Ok(Wake::Question(question)),
            (node, address) = self.lookups.next() => return Ok(Wake::Found(node, address)),
            woken = self.socket.readable() => woken,
            woken = self.socket.writable() => woken,
            woken = self.timer.wait(deadline) => woken,
        };
        woken.map_err(system)?;
        Ok(Wake::Input)
    }

    fn write_report(&mut self) -> Result<(), NodeError> {
        self.reports_written += 1;
        Ok(self.report().write(&self.options.data_dir)?)
    }

    /// The counters of the replica, the socket, the disk and this loop.
    fn counters(&self) -> Vec<Counter> {
        let mut all = self.driver.replica.counters();
        let dropped = self.socket.stats().datagrams_dropped;
        all.push((
            "dropped_datagrams",
            dropped,
            "Datagrams that the operating system refused to send.",
        ));
        all.extend(self.socket.bytes_between_sites().map(|bytes| {
            let help = "Bytes sent to other emulated sites, or received from clients there.";
            (distkv_core::resources::BYTES_BETWEEN_SITES, bytes, help)
        }));
        all.extend(self.iterations.counters());
        all
    }

    fn report(&self) -> NodeReport {
        let counts = self.counters().into_iter().map(|(name, count, _)| (name.to_owned(), count));
        let (now, replica) = (self.clock.now(), &self.driver.replica);
        let ProcessUsage { cpu_seconds, peak_rss_bytes, .. } = process::usage(None);
        let turns = self.iterations.total;
        let mut resources =
            NodeResources { cpu_seconds, peak_rss_bytes, turns, ..self.driver.resources() };
        resources.counts.extend(counts);
        let (digest_slot, digest) = replica.state_digest();
        let (cache_hits, cache_misses) = replica.cache_counts();
        NodeReport {
            reports_written: self.reports_written,
            pid: std::process::id(),
            uptime_seconds: now.since(Instant::ZERO).as_secs_f64(),
            cpu_seconds,
            peak_rss_bytes,
            turns,
            datagrams_sent: resources.datagrams_sent,
            bytes_sent: resources.bytes_sent,
            bytes_received: resources.bytes_received,
            bytes_retransmitted: resources.bytes_retransmitted,
            garbage_datagrams: replica.transport_stats().garbage_datagrams,
            datagrams_dropped: self.socket.stats().datagrams_dropped,
            send_errors: self.socket.stats().send_errors,
            log: self.driver.log.usage(),
            stages: replica.stage_times(),
            coding: replica.coding_times(),
            cache_hits,
            cache_misses,
            resources,
            digest_slot: digest_slot.0,
            state_digest: format!("{digest:016x}"),
            status: replica.status(now),
        }
    }
}

/// Opens the node's socket, with its part of the emulated network if there is one.
fn bind(
    cluster: &ClusterConfig,
    tables: &NodeTables,
    node: NodeId,
    address: SocketAddr,
    clock: Clock,
) -> Result<NodeSocket, NodeError> {
    let topology = &tables.topology;
    let mut ips = cluster.members.iter().map(|member| member.address.ip());
    if topology.model == LinkModel::Shared && ips.any(|ip| ip != address.ip() && !ip.is_loopback())
    {
        let problem = "model 'shared' needs all nodes on one machine: use 'duplex'".to_owned();
        return Err(TableError { table: "netem", problem }.into());
    }
    let has_input = *topology != Topology::default();
    let netem = tables.netem.clone().map(|(config, seed)| {
        let netem = Netem::new(config, seed ^ (u64::from(node.0) << 32));
        netem.with_topology(topology.clone(), has_input.then_some(address))
    });
    let mut socket = NodeSocket::bind(address, SocketConfig::default(), netem)
        .map_err(|source| NodeError::Socket { node, source })?;
    if has_input {
        // The port tells clusters apart that run side by side.
        let name = cluster.cluster << 16 | u64::from(cluster.members[0].address.port());
        let shared_link = (topology.model == LinkModel::Shared).then_some(name);
        socket
            .emulate_input(clock, shared_link)
            .map_err(|source| NodeError::System { node, source })?;
    }
    Ok(socket)
}

/// The next request for a report. Waits forever if the node has no HTTP endpoints.
async fn next(questions: &mut Option<mpsc::Receiver<Question>>) -> Option<Question> {
    match questions {
        Some(questions) => questions.recv().await,
        None => std::future::pending().await,
    }
}

fn keep_settings(options: &NodeOptions) -> Result<(), NodeError> {
    settings::keep(&options.data_dir, &options.cluster)
        .map_err(|error| data_error(options, format!("settings: {error}")))
}

fn data_error(options: &NodeOptions, reason: String) -> NodeError {
    NodeError::Data { node: options.node, dir: options.data_dir.display().to_string(), reason }
}

const REPORT_SIGNAL: SignalKind = SignalKind::user_defined1();
const SPACE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Prints a line. Errors are ignored, so that a full disk or a closed pipe does not stop the node.
pub(super) fn say(mut to: impl std::io::Write, line: std::fmt::Arguments<'_>) {
    let _ = writeln!(to, "{line}");
}
