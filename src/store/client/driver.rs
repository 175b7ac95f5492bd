//! Drives a client machine with a socket, a timer and a clock.

use crate::system::clock::Clock;
use crate::system::keys::{KeyFileError, seal_config};
use crate::system::names::{Lookups, leads_somewhere};
use crate::system::process::random_u64;
use crate::system::socket::{NodeSocket, SocketConfig, SocketError};
use crate::system::tables::{TableError, transport_config};
use crate::system::timer::Timer;
use distkv_core::client::{ClientConfig, ClientMachine, Completion, SubmitError, Token};
use distkv_core::config::ClusterConfig;
use distkv_core::kv::Op;
use distkv_core::types::{Bytes, NodeId, ReadFrom, ReadMode, Slot, WriteTo};
use std::future::{Future, pending};
use std::net::SocketAddr;
use std::panic::resume_unwind;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use thiserror::Error;
use tokio::runtime::{Builder, Handle, Runtime};

/// The reason why a client could not start or continue running.
#[derive(Debug, Error)]
pub enum DriverError {
    /// A table in the cluster file is invalid.
    #[error(transparent)]
    Table(#[from] TableError),
    /// The encryption keys are missing or unusable.
    #[error("client: {0}")]
    Keys(#[from] KeyFileError),
    /// The socket could not be opened.
    #[error("client: {0}")]
    Socket(#[from] SocketError),
    /// The runtime or the timer failed.
    #[error("client: {0}")]
    System(#[from] std::io::Error),
}

/// A driver that runs one [`ClientMachine`] and all of its sessions on the caller's thread.
#[derive(Debug)]
pub struct ClientDriver {
    // Dropped before the runtime: its drop tells the nodes that the client leaves.
    io: ClientIo,
    runtime: OwnRuntime,
}

/// A client machine with its socket, timer and clock. It belongs to the runtime in which it was
/// created.
#[derive(Debug)]
pub(super) struct ClientIo {
    socket: NodeSocket,
    timer: Timer,
    clock: Clock,
    machine: ClientMachine,
    /// Addresses of nodes behind a partition: datagrams to and from them are dropped.
    cut: Vec<SocketAddr>,
    lookups: Lookups,
}

impl ClientDriver {
    /// Creates a driver with `sessions` sessions, whose operations time out after
    /// `operation_timeout`.
    ///
    /// # Errors
    /// Returns [`DriverError`] if a socket cannot be opened or the cluster configuration is
    /// invalid.
    pub fn new(
        cluster: &Arc<ClusterConfig>,
        sessions: usize,
        operation_timeout: Duration,
    ) -> Result<Self, DriverError> {
        Self::with(cluster, sessions, |config| end_after(config, operation_timeout))
    }

    /// Creates a driver with `sessions` sessions, and calls `change` to adjust the default
    /// configuration, such as its timeouts.
    ///
    /// # Errors
    /// Returns [`DriverError`] if a socket cannot be opened or the cluster configuration is
    /// invalid.
    pub fn with(
        cluster: &Arc<ClusterConfig>,
        sessions: usize,
        change: impl FnOnce(&mut ClientConfig),
    ) -> Result<Self, DriverError> {
        let runtime = Builder::new_current_thread().enable_io().build()?;
        let io = {
            let _guard = runtime.enter();
            ClientIo::new(cluster, sessions, change)?
        };
        Ok(Self { io, runtime: OwnRuntime(Some(runtime)) })
    }

    /// Sets the consistency level of subsequent reads.
    pub fn set_read_mode(&mut self, mode: ReadMode) {
        self.io.machine.set_read_mode(mode);
    }

    /// Selects which nodes may serve subsequent strongly consistent reads.
    pub fn set_read_from(&mut self, from: ReadFrom) {
        self.io.machine.set_read_from(from);
    }

    /// Selects which nodes may accept subsequent writes.
    pub fn set_write_to(&mut self, to: WriteTo) {
        self.io.machine.set_write_to(to);
    }

    /// Emulates a network partition between the client and `nodes` by dropping all datagrams to and
    /// from them. An empty list heals the partition.
    pub fn set_cut(&mut self, nodes: &[NodeId]) {
        let known = self.io.machine.known_nodes().iter();
        let cut = known.filter(|member| nodes.contains(&member.id)).map(|member| member.address);
        self.io.cut = cut.collect();
    }

    /// Submits an operation, which the next call to [`Self::wait`] sends.
    ///
    /// # Errors
    /// Returns [`SubmitError`] if the session window is full.
    pub fn submit(&mut self, session_index: usize, op: Op) -> Result<Token, SubmitError> {
        self.io.machine.submit(self.io.clock.now(), session_index, op)
    }

    /// Submits a status query for `node` that times out after `timeout`.
    ///
    /// # Errors
    /// Returns [`SubmitError`] if the session window is full or the node is unknown.
    pub fn submit_status(
        &mut self,
        session_index: usize,
        node: NodeId,
        timeout: Duration,
    ) -> Result<Token, SubmitError> {
        self.io.machine.submit_status(self.io.clock.now(), session_index, node, timeout)
    }

    /// Submits a control command for the driver of `node`.
    ///
    /// # Errors
    /// Returns [`SubmitError`] if the session window is full or the node is unknown.
    pub fn submit_control(
        &mut self,
        session_index: usize,
        node: NodeId,
        command: Bytes,
    ) -> Result<Token, SubmitError> {
        self.io.machine.submit_control(self.io.clock.now(), session_index, node, command)
    }

    /// Performs I/O until at least one operation completes or `deadline` passes, and calls `handle`
    /// for each completion.
    ///
    /// # Errors
    /// Returns [`DriverError::System`] if the runtime fails.
    pub fn wait(
        &mut self,
        deadline: Instant,
        handle: impl FnMut(Completion),
    ) -> Result<(), DriverError> {
        if Handle::try_current().is_err() {
            return self.wait_here(deadline, handle);
        }
        // Tokio does not let a runtime block a thread of an async program, so another thread waits.
        let mut ended = Vec::new();
        let waited = std::thread::scope(|scope| {
            let wait = || self.wait_here(deadline, |completion| ended.push(completion));
            scope.spawn(wait).join()
        });
        ended.into_iter().for_each(handle);
        waited.unwrap_or_else(|panic| resume_unwind(panic))
    }

    fn wait_here(
        &mut self,
        deadline: Instant,
        handle: impl FnMut(Completion),
    ) -> Result<(), DriverError> {
        let runtime = self.runtime.0.as_ref().expect("it is there until the driver is dropped");
        let waited = runtime.block_on(self.io.wait(deadline, pending(), handle));
        // Everything is sent now, because much time may pass before the caller waits again.
        self.io.send(self.io.clock.now());
        Ok(waited?)
    }

    /// Returns the client state machine.
    #[must_use]
    pub const fn machine(&self) -> &ClientMachine {
        &self.io.machine
    }
}

/// Sets the time after which operations end, answered or not.
pub(super) fn end_after(config: &mut ClientConfig, timeout: Duration) {
    config.operation_timeout = timeout;
    // Questions to silent nodes have no deadline, so their attempts must take some time.
    config.attempt_timeout = config.attempt_timeout.min(timeout).max(Duration::from_millis(1));
}

/// A runtime that does not wait for its tasks when it is dropped. Tokio forbids this wait in async
/// programs.
#[derive(Debug)]
struct OwnRuntime(Option<Runtime>);

impl Drop for OwnRuntime {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

impl ClientIo {
    /// A client machine with `sessions` sessions. Must be called within a tokio runtime.
    pub(super) fn new(
        cluster: &Arc<ClusterConfig>,
        sessions: usize,
        change: impl FnOnce(&mut ClientConfig),
    ) -> Result<Self, DriverError> {
        let transport = transport_config(cluster)?;
        let mut config = ClientConfig::new(Arc::clone(cluster), transport, sessions);
        config.seal = seal_config(cluster, None)?;
        change(&mut config);
        let first = cluster.members.iter().map(|member| member.address).find(leads_somewhere);
        let any = SocketAddr::from(match first {
            Some(address) if address.ip().is_loopback() => (address.ip(), 0),
            Some(SocketAddr::V6(_)) => (std::net::Ipv6Addr::UNSPECIFIED.into(), 0),
            Some(SocketAddr::V4(_)) | None => (std::net::Ipv4Addr::UNSPECIFIED.into(), 0),
        });
        let (socket, timer) =
            (NodeSocket::bind(any, SocketConfig::default(), None)?, Timer::new()?);
        let machine = ClientMachine::new(config, random_u64(), random_u64());
        let lookups = Lookups::start(cluster)?;
        Ok(Self { socket, timer, clock: Clock::new(), machine, cut: Vec::new(), lookups })
    }

    /// Starts an operation in the session with the fewest outstanding. Reads see no state older
    /// than `at_least`.
    pub(super) fn submit_shared(
        &mut self,
        op: Op,
        mode: ReadMode,
        at_least: Slot,
    ) -> Result<Token, SubmitError> {
        let session = self.machine.idlest_session();
        self.machine.submit_read_since(self.clock.now(), session, op, mode, at_least)
    }

    pub(super) fn with_machine<T>(
        &mut self,
        work: impl FnOnce(&mut ClientMachine, distkv_core::time::Instant) -> T,
    ) -> T {
        work(&mut self.machine, self.clock.now())
    }

    /// Ends an operation that nobody waits for.
    pub(super) fn cancel(&mut self, token: Token) {
        self.machine.cancel(self.clock.now(), token);
    }

    pub(super) const fn machine(&self) -> &ClientMachine {
        &self.machine
    }

    /// Sends and receives until at least one operation has ended, `woken` ends, or `deadline`
    /// passes. Messages that the last datagrams cause are sent by the next call, so that no
    /// completed operation waits for them.
    pub(super) async fn wait(
        &mut self,
        deadline: Instant,
        woken: impl Future<Output = ()>,
        mut handle: impl FnMut(Completion),
    ) -> std::io::Result<()> {
        let deadline = self.clock.instant(deadline);
        let mut by_others = pin!(woken);
        loop {
            self.run_iteration();
            let mut is_any = false;
            while let Some(completion) = self.machine.poll_completion() {
                handle(completion);
                is_any = true;
            }
            if is_any || self.clock.now() >= deadline {
                return Ok(());
            }
            let due = self.machine.poll_timeout().map_or(deadline, |due| due.min(deadline));
            let due = self.clock.system(due);
            tokio::select! {
                biased;
                woken = self.socket.readable() => woken?,
                woken = self.socket.writable() => woken?,
                () = &mut by_others => return Ok(()),
                (node, address) = self.lookups.next() => {
                    self.machine.handle_lookup(self.clock.now(), node, address);
                }
                // The timer is last, because setting it may cost a system call. It ends at once if
                // there is something to send.
                woken = self.timer.wait(Some(due)) => woken?,
            }
        }
    }

    /// Sends, then receives, so that no new request waits behind answers that have arrived.
    fn run_iteration(&mut self) {
        self.send(self.clock.now());
        let now = self.clock.now();
        let (machine, cut) = (&mut self.machine, &self.cut);
        self.socket.recv_batch(|from, bytes| {
            if !cut.contains(&from) {
                machine.handle_datagram(now, from, bytes);
            }
        });
        let now = self.clock.now();
        if self.machine.poll_timeout().is_some_and(|due| due <= now) {
            self.machine.handle_timeout(now);
        }
    }

    fn send(&mut self, now: distkv_core::time::Instant) {
        while let Some(transmit) = self.machine.poll_transmit(now) {
            if !self.cut.contains(&transmit.to) {
                self.socket.send(now, transmit);
            }
        }
        self.socket.flush();
        while let Some((to, bytes)) = self.socket.take_refused() {
            self.machine.handle_refused(to, bytes);
        }
    }
}

impl Drop for ClientIo {
    /// Acknowledges the last messages, and tells the nodes that the client leaves. Otherwise they
    /// would retransmit to a closed port, and keep an entry for the client meanwhile.
    fn drop(&mut self) {
        self.machine.acknowledge_all();
        self.send(self.clock.now());
        self.machine.leave();
        self.send(self.clock.now());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::client::ClientOutcome;
    use distkv_core::config::{Member, Policy};
    use distkv_core::kv::{Outcome, Request, Response};
    use distkv_core::transport::{Transport, TransportEvent};
    use distkv_core::types::Code;
    use std::net::UdpSocket;

    /// A node without any keys.
    struct Node {
        socket: UdpSocket,
        transport: Transport,
        clock: Clock,
        client: Option<SocketAddr>,
    }

    impl Node {
        /// Handles a datagram, if one arrives, and answers the reads in it.
        fn run_iteration(&mut self) {
            let mut buffer = [0; 65_536];
            let Ok((bytes, from)) = self.socket.recv_from(&mut buffer) else { return };
            let now = self.clock.now();
            self.client = Some(from);
            self.transport.handle_datagram(now, from, &buffer[..bytes]);
            while let Some(event) = self.transport.poll_event() {
                let TransportEvent::Message { from, bytes, .. } = event else { continue };
                let Request { session, sequence, op, .. } = Request::decode(bytes).unwrap();
                if !matches!(op, Op::Get { .. }) {
                    continue;
                }
                let (served_at, outcome) = (Slot(1), Outcome::NotFound);
                let reply = Response { session, sequence, served_at, outcome }.encode();
                self.transport.send(now, from, &reply).unwrap();
            }
            while let Some(transmit) = self.transport.poll_transmit(now) {
                for datagram in transmit.datagrams() {
                    self.socket.send_to(datagram, transmit.to).unwrap();
                }
            }
        }

        fn unacknowledged(&self) -> usize {
            let stats = self.client.and_then(|client| self.transport.peer_stats(client));
            stats.expect("it has spoken").queued_messages
        }
    }

    #[test]
    fn the_last_answer_is_acknowledged_by_a_client_that_ends() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
        let address = socket.local_addr().unwrap();
        let members = vec![Member { id: NodeId(0), address }];
        let code = Code::new(1, 0).unwrap();
        let cluster = ClusterConfig::new(1, Policy::Replicate, code, members).unwrap();
        let cluster = Arc::new(cluster);
        let transport = Transport::new(transport_config(&cluster).unwrap(), 7, 7);
        let mut node = Node { socket, transport, clock: Clock::new(), client: None };

        let mut driver = ClientDriver::new(&cluster, 1, Duration::from_secs(60)).unwrap();
        // After the first answer the client also asks for the members, and so acknowledges that
        // answer. Only the second one is unacknowledged when the client ends.
        let mut outcomes = Vec::new();
        for count in 1..=2 {
            driver.submit(0, Op::Get { key: Bytes::from_static(b"key") }).unwrap();
            while outcomes.len() < count {
                let soon = Instant::now() + Duration::from_millis(1);
                driver.wait(soon, |completion| outcomes.push(completion.outcome)).unwrap();
                if outcomes.len() < count {
                    node.run_iteration();
                }
            }
        }
        assert_eq!(outcomes, [const { ClientOutcome::Done(Outcome::NotFound) }; 2]);
        drop(driver);
        // Everything that the client sent before its end has arrived by now.
        for _ in 0..100 {
            if node.unacknowledged() == 0 {
                return;
            }
            node.run_iteration();
        }
        panic!("the node would send its answer again and again");
    }
}
