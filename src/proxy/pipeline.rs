//! Runs the pipelined commands of one connection: it limits their memory and time, and keeps their
//! answers in order.
//!
//! The first command has a memory budget of its own. Later commands run at the same time within a
//! window of bytes, which counts their arguments and what they are expected to read. A command's
//! timeout counts from its start, or from when the store last served an earlier command. So a long
//! pipeline does not fail while it advances, and all its commands fail together when the cluster is
//! unreachable.

use crate::budget::Charge;
use crate::commands::{Command, CommandExecutor, Verb};
use crate::input::memory_of;
use crate::order::Order;
use crate::proxy::{CommandContext, Store};
use crate::reply::{Protocol, Reply};
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::{AbortHandle, Abortable, BoxFuture, FutureExt as _, ready};
use futures_util::stream::FuturesOrdered;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// The commands that have begun and whose answers have not been taken.
pub struct Pipeline<S> {
    context: Arc<CommandContext<S>>,
    order: Order,
    running: FuturesOrdered<BoxFuture<'static, Done>>,
    /// One entry for each command in `running`.
    entries: VecDeque<Entry>,
    /// When the store last served a command.
    served_at: Instant,
    /// No command is overdue before this time. It is moved only when it is reached.
    check_at: Option<Instant>,
    /// Bytes that the next command is expected to read, judged by the last ones.
    expected_bytes: usize,
}

/// The result of a command that has ended.
pub struct Done {
    /// The answer to the command.
    pub reply: Reply,
    /// The protocol version at the time when the command arrived.
    pub protocol: Protocol,
    /// Bytes that the command has read from the store; None if it did not ask for any.
    read_bytes: Option<usize>,
    /// When the store served the command, if it did.
    served_at: Option<Instant>,
    /// The memory of the values in the answer.
    _charges: Option<[Charge; 2]>,
}

struct Entry {
    /// When a command of the store began, and the handle that ends it.
    limit: Option<(Instant, AbortHandle)>,
    _charge: Option<Charge>,
}

impl<S: Store> Pipeline<S> {
    /// The pipeline of a new connection.
    pub fn new(context: Arc<CommandContext<S>>) -> Self {
        Self {
            order: Order::default(),
            running: FuturesOrdered::new(),
            entries: VecDeque::new(),
            served_at: Instant::now(),
            check_at: None,
            expected_bytes: context.window.max() / FIRST_READS,
            context,
        }
    }

    /// True if no command is under way.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Takes the memory with which a command may begin.
    ///
    /// # Errors
    /// The bytes that it needs, if they are not available now.
    pub fn admit(&self, command: &Command, arguments: &[Bytes]) -> Result<Charge, usize> {
        let mut bytes = match command.verb {
            // Short local commands, such as PING and QUIT, are answered at any load.
            Verb::Local(_) => memory_of(arguments).saturating_sub(COMMAND_BYTES),
            Verb::Read(_) | Verb::Write(_) => {
                let further_keys = command.keys.of(arguments).skip(1).count();
                memory_of(arguments) + COMMAND_BYTES + further_keys * KEY_BYTES
            }
        };
        let budget = if self.is_empty() { &self.context.budget } else { &self.context.window };
        if !self.is_empty() && command.verb.reads() {
            bytes += self.expected_bytes;
        }
        let charge = Charge::new(Arc::clone(budget));
        if charge.set(bytes) { Ok(charge) } else { Err(bytes) }
    }

    /// Begins a command of the store.
    pub fn start(
        &mut self,
        command: &'static Command,
        arguments: Vec<Bytes>,
        (protocol, is_eventual): (Protocol, bool),
        charge: Charge,
    ) {
        let guard = self.order.next(command.keys, &arguments, self.is_empty());
        let number = self.context.first.load(Ordering::Relaxed) + self.entries.len() as u64;
        let executor = CommandExecutor::new(Arc::clone(&self.context), number, is_eventual);
        let (began, (abort, registration)) = (Instant::now(), AbortHandle::new_pair());
        self.check_at.get_or_insert(began + self.time_limit());
        self.entries.push_back(Entry { limit: Some((began, abort)), _charge: Some(charge) });
        self.running.push_back(Box::pin(async move {
            let work = async {
                if let Some(guard) = &guard {
                    guard.wait().await;
                }
                executor.run(command.verb, arguments).await
            };
            let reply = executor.conclude(Abortable::new(work, registration).await.ok());
            drop(guard);
            let (metrics, ended) = (&executor.context.proxy.metrics, Instant::now());
            let is_write = matches!(command.verb, Verb::Write(_));
            let times = if is_write { &metrics.writes } else { &metrics.reads };
            times.record(ended - began);
            let served_at = (!matches!(reply, Reply::Error(_))).then_some(ended);
            let read_bytes = executor.read_bytes();
            Done { reply, protocol, read_bytes, served_at, _charges: Some(executor.into_charges()) }
        }));
    }

    /// Puts an answer that needs no store behind those of the commands under way.
    pub fn push(&mut self, reply: Reply, protocol: Protocol, charge: Option<Charge>) {
        self.entries.push_back(Entry { limit: None, _charge: charge });
        let done = Done { reply, protocol, read_bytes: None, served_at: None, _charges: None };
        self.running.push_back(ready(done).boxed());
    }

    /// Waits for the end of the first command. Nothing is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Done> {
        let done = self.running.next().await?;
        self.entries.pop_front();
        self.order.end_first();
        if let Some(served_at) = done.served_at {
            self.served_at = self.served_at.max(served_at);
            self.context.served.fetch_add(1, Ordering::Relaxed);
        }
        if let Some(bytes) = done.read_bytes {
            self.expected_bytes = bytes.max(self.expected_bytes - self.expected_bytes / 4);
        }
        self.context.first.fetch_add(1, Ordering::Relaxed);
        if !self.is_empty() {
            self.context.advanced.notify_waiters();
        }
        Some(done)
    }

    /// When to call [`Self::handle_timeout`].
    pub const fn poll_timeout(&self) -> Option<Instant> {
        self.check_at
    }

    /// Ends the commands whose time is up.
    pub fn handle_timeout(&mut self, now: Instant) {
        if self.check_at.is_none_or(|at| now < at) {
            return;
        }
        self.check_at = None;
        for (began, abort) in self.entries.iter().filter_map(|entry| entry.limit.as_ref()) {
            let deadline = self.served_at.max(*began) + self.time_limit();
            if deadline > now {
                self.check_at = Some(deadline);
                return;
            }
            abort.abort();
        }
    }

    fn time_limit(&self) -> Duration {
        self.context.proxy.settings.patience + GRACE
    }
}

/// Memory that a command is charged for in addition to its arguments.
const COMMAND_BYTES: usize = 1 << 10;
/// Memory for the result of each key after the first one of a command.
const KEY_BYTES: usize = 128;
/// A new connection begins with only so many reads at a time, because its values may be long.
const FIRST_READS: usize = 16;
/// A request to the store has the same time-out, and its own error says more. It gets this lead.
const GRACE: Duration = Duration::from_millis(100);
