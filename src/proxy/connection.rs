//! One client's connection: reads its commands, runs them at the same time, and answers in order.
//!
//! [`Flow`] decides when input is read and when the connection ends. Commands, answers and long
//! input are charged to the proxy's budget.

use crate::budget::Charge;
use crate::commands::{Command, CommandExecutor, Local, NO_MEMORY, Verb, find};
use crate::connection_state::ConnectionState;
use crate::order::Order;
use crate::proxy::{CommandContext, Store};
use crate::reply::{KEPT_BYTES, Outbox, Protocol, Reply};
use crate::request::{Bounds, ITEM_BYTES, Parser};
use bytes::{Bytes, BytesMut};
use distkv_core::kv::{Cut, Flow, FlowLimits};
use distkv_core::time;
use futures_util::StreamExt as _;
use futures_util::future::{BoxFuture, FutureExt as _, ready};
use futures_util::stream::{FuturesOrdered, FuturesUnordered};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

/// Serves one client until it disconnects, is cut off, or the proxy stops.
pub async fn serve<S: Store>(
    stream: impl AsyncRead + AsyncWrite,
    context: Arc<CommandContext<S>>,
    state: ConnectionState,
    stopping: watch::Receiver<bool>,
) {
    let mut stop = stop_of(stopping.clone());
    let (mut reader, mut writer) = tokio::io::split(stream);
    let mut client = Client::new(context, state);
    if *stopping.borrow() {
        client.flow.handle_stop(client.now());
    }
    let mut timer = pin!(sleep_until(client.timeout()));
    loop {
        // The flag is read here, because a client that never pauses leaves no turn to `stop`.
        if !client.flow.is_stopping() && !matches!(stopping.has_changed(), Ok(false)) {
            client.flow.handle_stop(client.now());
        }
        client.take_commands();
        let may_read = client.make_room();
        if client.flow.is_finished() {
            break;
        }
        if timer.deadline() != client.timeout() {
            timer.as_mut().reset(client.timeout());
        }
        tokio::select! {
            biased;
            Some(done) = client.running.next(), if !client.running.is_empty() => {
                client.send(done);
            }
            // `front` runs only when this branch is polled, so all finished answers go out at once.
            written = async {
                match client.outbox.is_empty() {
                    true => writer.flush().await.map(|()| None),
                    false => writer.write(client.outbox.front()).await.map(Some),
                }
            }, if client.flow.is_sending() => match written {
                Ok(Some(bytes @ 1..)) => {
                    client.sent(bytes, matches!(writer.flush().now_or_never(), Some(Ok(()))));
                }
                Ok(None) => client.sent(0, true),
                Ok(Some(0)) | Err(_) => return,
            },
            read = reader.read_buf(&mut client.input), if may_read => {
                let Ok(bytes) = read else { return };
                client.received(bytes);
            }
            Some(()) = stop.next(), if !client.flow.is_stopping() => {
                client.flow.handle_stop(client.now());
            }
            () = &mut timer => {
                let metrics = &client.context.proxy.metrics;
                match client.flow.handle_timeout(client.now(), client.held_bytes() > ROOM_BYTES) {
                    Some(Cut::Idle) => return metrics.idle.add(1),
                    Some(Cut::Slow) => return metrics.slow.add(1),
                    None => client.free_input(),
                }
            }
        }
    }
    // Closing a socket with unread input would reset the connection and lose the last answers.
    let mut rest = vec![0; 4096];
    let ended = async {
        writer.shutdown().await?;
        while reader.read(&mut rest).await? > 0 {}
        std::io::Result::Ok(())
    };
    let _ = timeout(LINGER, ended).await;
}

/// A set of one future, which ends when the proxy stops. Each poll of `changed` takes a lock that
/// all threads share, and a set polls a future only after it was woken.
fn stop_of(mut stopping: watch::Receiver<bool>) -> FuturesUnordered<impl Future<Output = ()>> {
    let changed = async move {
        let _ = stopping.changed().await;
    };
    std::iter::once(changed).collect()
}

struct Client<S> {
    context: Arc<CommandContext<S>>,
    state: ConnectionState,
    flow: Flow,
    /// The origin of the time that `flow` is told.
    began: Instant,
    parser: Parser,
    input: BytesMut,
    /// Number of bytes by which `input` grows at a time.
    room_bytes: usize,
    /// Memory of `input` beyond `ROOM_BYTES`, which every client has without a charge.
    input_charge: Charge,
    order: Order,
    running: FuturesOrdered<BoxFuture<'static, Done>>,
    outbox: Outbox,
    /// Memory of `outbox` beyond `KEPT_BYTES`, which every client has without a charge: all threads
    /// share the budget, and most answers are short.
    outbox_charge: Charge,
}

/// The result of a command that has ended.
struct Done {
    reply: Reply,
    /// The protocol version at the time when the command arrived.
    protocol: Protocol,
    charge: Option<Charge>,
}

impl<S: Store> Client<S> {
    fn new(context: Arc<CommandContext<S>>, state: ConnectionState) -> Self {
        let idle = context.proxy.settings.idle_timeout;
        let limits = FlowLimits { commands: RUNNING_MAX, unsent_bytes: OUTBOX_BYTES, idle };
        Self {
            state,
            flow: Flow::new(time::Instant::ZERO, limits),
            began: Instant::now(),
            parser: Parser::default(),
            input: BytesMut::new(),
            room_bytes: ROOM_BYTES_MIN,
            input_charge: Charge::new(Arc::clone(&context.inputs)),
            order: Order::default(),
            running: FuturesOrdered::new(),
            outbox: Outbox::default(),
            outbox_charge: Charge::new(Arc::clone(&context.budget)),
            context,
        }
    }

    fn now(&self) -> time::Instant {
        time::Instant::ZERO + self.began.elapsed()
    }

    fn timeout(&self) -> Instant {
        self.began + self.flow.poll_timeout().since(time::Instant::ZERO)
    }

    /// Starts the commands that have arrived completely.
    fn take_commands(&mut self) {
        let value_bytes = self.context.proxy.settings.value_bytes.max(ROOM_BYTES);
        while self.flow.may_begin() && !self.input.is_empty() {
            let bounds = if self.state.is_authenticated {
                Bounds { items: ITEMS_MAX, bulk_bytes: value_bytes, beyond: "invalid" }
            } else {
                GUEST_BOUNDS
            };
            match self.parser.next(&mut self.input, bounds) {
                Ok(Some(arguments)) => self.start(arguments),
                Ok(None) => break,
                Err(error) => {
                    self.context.proxy.metrics.garbled.add(1);
                    self.answer(Reply::error(format!("ERR {error}")));
                    self.flow.ignore_input();
                }
            }
        }
    }

    /// Memory of the command that has not arrived completely.
    fn held_bytes(&self) -> usize {
        self.input.len() + self.parser.held_bytes()
    }

    /// Makes room for more input. Returns false if nothing may be read now.
    fn make_room(&mut self) -> bool {
        if !self.flow.may_read() {
            return false;
        }
        if !self.input_charge.set(self.held_bytes().saturating_sub(ROOM_BYTES)) {
            self.context.proxy.metrics.overloaded.add(1);
            self.answer(Reply::error(NO_MEMORY));
            self.flow.ignore_input();
            return false;
        }
        // Room for a long value grows as its bytes arrive, not when its length is announced.
        let wanted = self.parser.wanted_bytes(&self.input).min(self.input.len().max(ROOM_BYTES));
        if self.input.capacity() - self.input.len() < wanted.max(self.room_bytes / 4) {
            self.input.reserve(wanted.max(self.room_bytes));
        }
        true
    }

    /// Counts received bytes. A client that filled its buffer gets a larger one.
    fn received(&mut self, bytes: usize) {
        self.context.proxy.metrics.received_bytes.add(bytes as u64);
        self.flow.handle_input(self.now(), bytes);
        if self.input.len() == self.input.capacity() {
            self.room_bytes = ROOM_BYTES.min(2 * self.room_bytes);
        }
    }

    /// Frees the input buffer of a silent client.
    fn free_input(&mut self) {
        if self.flow.is_quiet() && self.input.is_empty() {
            self.input = BytesMut::new();
            self.room_bytes = ROOM_BYTES_MIN;
        }
    }

    fn start(&mut self, arguments: Vec<Bytes>) {
        let command = match find(&arguments) {
            Ok(command) => command,
            Err(_) if is_http(&arguments) => {
                self.context.proxy.metrics.garbled.add(1);
                self.flow.ignore_input();
                return;
            }
            Err(refusal) => return self.answer(refusal),
        };
        let proxy = &self.context.proxy;
        proxy.metrics.count(command);
        if !self.state.is_authenticated && !is_for_guests(command) {
            return self.answer(Reply::error("NOAUTH Authentication required."));
        }
        let charge = Charge::new(Arc::clone(&self.context.budget));
        let bytes = arguments.iter().map(|argument| argument.len() + ITEM_BYTES).sum::<usize>();
        // Short local commands, such as PING and QUIT, are answered at any load.
        let bytes = match command.verb {
            Verb::Local(_) => bytes.saturating_sub(COMMAND_BYTES),
            Verb::Read(_) | Verb::Write(_) => {
                let further_keys = command.keys.of(&arguments).skip(1).count();
                bytes + COMMAND_BYTES + further_keys * KEY_BYTES
            }
        };
        if bytes > 0 && !charge.add(bytes) {
            proxy.metrics.overloaded.add(1);
            return self.answer(Reply::error(NO_MEMORY));
        }
        if let Verb::Local(local) = command.verb {
            let reply = self.state.run(local, &arguments, &proxy.settings);
            self.end(reply, Some(charge));
            if self.state.is_over {
                self.flow.ignore_input();
            }
            return;
        }
        self.flow.handle_command();
        let turn = self.order.next(command.keys, &arguments, self.running.is_empty());
        let (protocol, is_eventual) = (self.state.protocol, self.state.is_eventual);
        let executor = CommandExecutor { context: Arc::clone(&self.context), is_eventual, charge };
        self.running.push_back(Box::pin(async move {
            let began = Instant::now();
            if let Some(turn) = &turn {
                turn.wait().await;
            }
            let reply = executor.run(command.verb, arguments).await;
            drop(turn);
            let metrics = &executor.context.proxy.metrics;
            let is_write = matches!(command.verb, Verb::Write(_));
            let times = if is_write { &metrics.writes } else { &metrics.reads };
            times.record(began.elapsed());
            Done { reply, protocol, charge: Some(executor.charge) }
        }));
    }

    /// Answers a command that does not wait for the store, in the order of the client's commands.
    fn answer(&mut self, reply: Reply) {
        self.end(reply, None);
    }

    fn end(&mut self, reply: Reply, charge: Option<Charge>) {
        self.flow.handle_command();
        let done = Done { reply, protocol: self.state.protocol, charge };
        if self.running.is_empty() {
            self.send(done);
        } else {
            self.running.push_back(ready(done).boxed());
        }
    }

    /// Sends the answer of the first command under way, which has ended.
    fn send(&mut self, done: Done) {
        self.order.end_first();
        if matches!(done.reply, Reply::Error(_)) {
            self.context.proxy.metrics.errors.add(1);
        }
        let unsent_bytes = self.outbox.len();
        self.outbox.push(&done.reply, done.protocol);
        self.flow.handle_answer(self.now(), self.outbox.len() - unsent_bytes);
        drop(done.charge);
        // The command's charge covered the answer until now. If another client took that memory in
        // between, the budget is exceeded by one answer.
        let _ = self.outbox_charge.set(self.outbox.len().saturating_sub(KEPT_BYTES));
    }

    fn sent(&mut self, bytes: usize, is_flushed: bool) {
        self.flow.handle_sent(self.now(), bytes, is_flushed);
        self.context.proxy.metrics.sent_bytes.add(bytes as u64);
        self.outbox.advance(bytes);
        let _ = self.outbox_charge.set(self.outbox.len().saturating_sub(KEPT_BYTES));
    }
}

/// True at the start of an HTTP request. A web page can send one with commands in its body, so the
/// connection ends there without an answer, as in Redis.
fn is_http(words: &[Bytes]) -> bool {
    let is_named = |name: &[u8]| words.first().is_some_and(|word| word.eq_ignore_ascii_case(name));
    is_named(b"post") || is_named(b"host:")
}

/// True for commands that need no password.
const fn is_for_guests(command: &Command) -> bool {
    matches!(command.verb, Verb::Local(Local::Auth | Local::Hello | Local::Quit | Local::Reset))
}

/// Redis' limits for clients that have not given the password.
const GUEST_BOUNDS: Bounds = Bounds { items: 10, bulk_bytes: 16 << 10, beyond: "unauthenticated" };
/// Maximum number of arguments of a command.
const ITEMS_MAX: usize = 1 << 20;
/// Maximum number of commands of one client under way.
const RUNNING_MAX: usize = 1024;
/// While this many bytes wait to be sent to a client, no more commands are taken from it.
const OUTBOX_BYTES: usize = 1 << 20;
/// Input buffer that every client has without a charge.
const ROOM_BYTES: usize = 64 << 10;
const ROOM_BYTES_MIN: usize = 2 << 10;
/// Memory that a command is charged for in addition to its arguments.
const COMMAND_BYTES: usize = 1 << 10;
/// Memory for the result of each key after the first one of a command.
const KEY_BYTES: usize = 128;
/// How long a client may take to close its side of the connection.
const LINGER: Duration = Duration::from_secs(2);
