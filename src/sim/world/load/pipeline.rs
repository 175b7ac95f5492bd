//! The connections of clients, which pipeline their commands at a load balancer. The balancer's own
//! machines decide which commands are read, which ones wait, and when a connection ends.

use super::{Client, SessionPlace};
use crate::scenario::Plant;
use crate::world::World;
use distkv_core::history::{RecordedOperation, Request};
use distkv_core::kv::{Flow, FlowLimits, KeyOrder};
use distkv_core::time::{Duration, Instant};
use distkv_core::types::ReadMode;
use std::collections::{BTreeMap, VecDeque};

/// A key, the request, and the consistency of a read. Without a request it is a scan from the key
/// on.
type Command = (u64, Option<Request>, ReadMode);

/// One connection.
pub(crate) struct Connection {
    flow: Flow,
    order: KeyOrder,
    /// The commands that have not run yet, by their place in the order, each with the index of its
    /// session.
    waiting: BTreeMap<u64, (usize, Command)>,
    /// The places of those that are still in the socket, each with the time of its sending.
    unread: VecDeque<(u64, Instant)>,
}

/// The answered operations of a connection by cluster and key, each with the place of its command.
pub(crate) type Answered = BTreeMap<(usize, u64), Vec<(u64, RecordedOperation)>>;

impl Connection {
    /// True if the command has been read, and the earlier ones allow it to run.
    fn may_run(&self, position: u64, plant: Plant) -> bool {
        let is_read = self.unread.front().is_none_or(|(first, _)| position < *first);
        is_read && (self.order.may_run(position) || plant == Plant::Overtake)
    }
}

impl Client {
    /// The next timer of a stopping load balancer's connections. Other timers only need to fire at
    /// some time, and do so with the client's next step.
    pub(crate) fn drain_timeout(&self) -> Option<Instant> {
        self.stopped_at?;
        self.connections.values().map(|connection| connection.flow.poll_timeout()).min()
    }

    /// The connection of a session. A client without one connects.
    fn connection(&mut self, now: Instant, session: usize) -> &mut Connection {
        let (limits, is_stopping) = (self.flow_limits(), self.stopped_at.is_some());
        self.connections.entry(self.sessions[session].id).or_insert_with(|| {
            let mut flow = Flow::new(now, limits);
            if is_stopping {
                flow.handle_stop(now);
            }
            let (waiting, unread) = (BTreeMap::new(), VecDeque::new());
            Connection { flow, order: KeyOrder::default(), waiting, unread }
        })
    }

    /// The idle limit is shorter than any failover. From its first stop on, a load balancer takes
    /// fewer commands than its clients send.
    fn flow_limits(&self) -> FlowLimits {
        let commands = if self.was_stopped { 2 } else { usize::MAX };
        FlowLimits { commands, unsent_bytes: usize::MAX, idle: Some(Duration::from_millis(50)) }
    }
}

impl World {
    /// Sends a session's command, which runs as soon as its connection allows it.
    pub(super) fn begin_command(&mut self, from: SessionPlace, command: Command) {
        let client = &mut self.clients[from.0];
        let connection = client.connection(self.now, from.1);
        let position = connection.order.begin(command.1.is_some().then_some([command.0]));
        connection.waiting.insert(position, (from.1, command));
        connection.unread.push_back((position, self.now));
        client.sessions[from.1].position = Some(position);
        self.run_commands(from);
    }

    /// Reads the commands of a session's connection as far as its limits allow, and runs those that
    /// need not wait.
    fn run_commands(&mut self, from: SessionPlace) {
        loop {
            let connection = self.clients[from.0].connection(self.now, from.1);
            while connection.flow.may_read() && connection.unread.pop_front().is_some() {
                connection.flow.handle_command();
                connection.flow.handle_input(self.now, COMMAND_BYTES);
            }
            let mut positions = connection.waiting.keys().copied();
            let next = positions.find(|position| connection.may_run(*position, self.plant));
            let Some((at, command)) =
                next.and_then(|position| connection.waiting.remove(&position))
            else {
                return;
            };
            self.run_command((from.0, at), command);
        }
    }

    fn run_command(&mut self, from: SessionPlace, (key, request, mode): Command) {
        match request {
            None => self.issue_scan(from, key, mode),
            // The clients of a load balancer know no versions.
            Some(Request::CompareAndSet { digest, .. }) if self.clients[from.0].is_balancer() => {
                self.begin_change(from, key, digest);
            }
            Some(request) => self.issue_on_key(from, key, request, mode),
        }
        self.end_command(from);
    }

    /// Ends a session's command unless a request of it is under way, and runs those that waited for
    /// it.
    pub(super) fn end_command(&mut self, from: SessionPlace) {
        let client = &mut self.clients[from.0];
        let session = &mut client.sessions[from.1];
        let Some(position) = session.position.take_if(|_| session.current.is_none()) else {
            return;
        };
        let Connection { flow, order, .. } = client.connection(self.now, from.1);
        order.end(position);
        flow.handle_answer(self.now, COMMAND_BYTES);
        flow.handle_sent(self.now, COMMAND_BYTES, true);
        self.run_commands(from);
    }

    /// Tells a load balancer to stop, as SIGTERM does.
    pub(crate) fn stop_balancer(&mut self, client: usize) {
        let at = client % self.clients.len();
        let client = &mut self.clients[at];
        if client.is_balancer() && client.stopped_at.is_none() {
            (client.stopped_at, client.was_stopped) = (Some(self.now), true);
            client.connections.values_mut().for_each(|open| open.flow.handle_stop(self.now));
            self.clients_are_due();
        }
    }

    /// Fires the timers of a client's connections, and restarts a stopping load balancer when all
    /// of them are finished. Fails if a connection ends while a command of it is owed an answer.
    pub(crate) fn step_connections(&mut self, at: usize) -> Result<(), String> {
        let now = self.now;
        let Client { connections, sessions, stopped_at, .. } = &mut self.clients[at];
        for (id, Connection { flow, unread, .. }) in connections.iter_mut() {
            let cut = flow.handle_timeout(now, false);
            // A client that is cut off connects again, so its state stays.
            if cut.is_none() && !flow.is_finished() {
                continue;
            }
            // Commands that were sent after a stop may stay unread: they have no effect.
            let is_late =
                |(_, sent_at): &&(u64, Instant)| stopped_at.is_some_and(|at| *sent_at >= at);
            let open =
                sessions.iter().filter(|session| session.id == *id && session.position.is_some());
            if open.count() > unread.iter().filter(is_late).count() {
                return Err(format!("a connection ended without an answer: {id}, by {cut:?}"));
            }
        }
        if stopped_at.is_some() && connections.values().all(|open| open.flow.is_finished()) {
            self.totals.note_effect("load balancer stopped");
            self.restart_client(at);
        }
        Ok(())
    }

    /// Keeps the answered operations of a session's command for the check of its connection. They
    /// are in the history from the index `first` on.
    pub(super) fn keep_answered(&mut self, from: SessionPlace, first: usize) {
        let cluster = self.former_clusters.len();
        let client = &mut self.clients[from.0];
        let session = &client.sessions[from.1];
        let Some(position) = session.position else { return };
        let answered = client.answered.entry(session.id).or_default();
        for operation in self.history.operations[first..].iter().filter(|op| op.is_served()) {
            answered
                .entry((cluster, operation.key))
                .or_default()
                .push((position, operation.clone()));
        }
    }
}

/// The length of every command and answer. A stopping balancer reads eight more from a client that
/// never pauses.
const COMMAND_BYTES: usize = 1 << 20;
