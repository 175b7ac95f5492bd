//! Servers that speak the Redis protocol as targets: Redis, Valkey, KeyDB, …, and DistKV's load
//! balancers.
//!
//! Everything runs on the generator's thread. Commands are collected while the generator submits
//! operations, and those of each connection are sent in one system call. If a connection is lost,
//! its outstanding operations fail, and the next operation reconnects. If there are several servers
//! and the last one cannot be reached, the connection moves to the next server. Failed operations
//! are not retried, because retries would hide the behaviour of the store.

pub(super) mod resp;
pub(super) mod server;

use super::StoreOptions;
use super::target::{Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use crate::cancel::CancelFlag;
use distkv_core::types::{Bytes, ReadMode};
use distkv_store::system::timer::{set_timer, timer_fd};
use resp::{Answer, Malformed, push_command};
use rustix::buffer::spare_capacity;
use rustix::event::epoll::{self, CreateFlags, Event, EventData, EventFlags};
use rustix::time::Timespec;
use server::Server;
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind, Write as _};
use std::net::TcpStream;
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

/// The way to find keys in their order, which Redis does not keep for plain strings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scans {
    /// No support for scans.
    None,
    /// By a sorted set of all keys, to which every put adds its key, as in YCSB's binding.
    Index,
    /// By a command of DistKV's load balancers.
    Range,
}

/// Sessions that share connections to one or more servers.
#[derive(Debug)]
pub(super) struct RedisTarget {
    servers: Vec<Server>,
    scans: Scans,
    timeout: Duration,
    cancel: Option<CancelFlag>,
    epoll: OwnedFd,
    timer: OwnedFd,
    timer_set_for: Option<Instant>,
    connections: Vec<Connection>,
    /// The bytes of the last read. All connections share this buffer, because thousands of buffers
    /// would not stay in the processor's cache.
    received: Vec<u8>,
    /// Connections with commands for which no attempt to send was made yet.
    unsent: Vec<usize>,
    /// Selects the connections in turn if there are more connections than sessions.
    round_robin: usize,
    /// The current operation of each session. Answers to earlier operations are ignored.
    current: Vec<Option<Current>>,
    submitted: u64,
    /// No operation times out before this time.
    next_timeout: Option<Instant>,
    ended: Vec<TargetCompletion>,
    error_texts: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug)]
struct Current {
    number: u64,
    due: Instant,
}

#[derive(Debug, Default)]
struct Connection {
    stream: Option<TcpStream>,
    /// The beginning of an answer whose rest has not arrived.
    input: Vec<u8>,
    output: Vec<u8>,
    sent_bytes: usize,
    /// True if the system had no room for all of the output. An event then reports when there is
    /// room.
    waits_for_room: bool,
    /// Operations in the order of their answers.
    calls: VecDeque<Call>,
}

#[derive(Debug)]
struct Call {
    client: usize,
    number: u64,
    expected: ExpectedAnswer,
}

/// The kind of answer that an operation expects next.
#[derive(Debug)]
enum ExpectedAnswer {
    Value,
    VersionedValue,
    Write,
    /// A write to the store and one to the index. Holds the outcome of the first write once it is
    /// known.
    IndexedWrite(Option<TargetOutcome>),
    Keys,
    ValuesOfKeys,
    Range,
}

impl RedisTarget {
    /// Opens `connections` connections, spread evenly over `servers`. Sessions share them evenly.
    pub fn open(
        servers: Vec<Server>,
        connections: usize,
        scans: Scans,
        options: &StoreOptions,
    ) -> io::Result<Self> {
        let (epoll, timer) = (epoll::create(CreateFlags::CLOEXEC)?, timer_fd()?);
        epoll::add(&epoll, &timer, EventData::new_u64(TIMER), EventFlags::IN)?;
        let mut target = Self {
            servers,
            scans,
            timeout: options.timeout,
            cancel: options.cancel.clone(),
            epoll,
            timer,
            timer_set_for: None,
            connections: (0..connections.max(1)).map(|_| Connection::default()).collect(),
            received: Vec::new(),
            unsent: Vec::new(),
            round_robin: 0,
            current: vec![None; options.clients],
            submitted: 0,
            next_timeout: None,
            ended: Vec::new(),
            error_texts: BTreeMap::new(),
        };
        for place in 0..target.connections.len() {
            target.connect(place)?;
        }
        Ok(target)
    }

    fn connect(&mut self, place: usize) -> io::Result<()> {
        let mut connected = Err(io::Error::other("no server is specified"));
        for offset in 0..self.servers.len() {
            let server = (place + offset) % self.servers.len();
            connected = self.servers[server].connect();
            if connected.is_ok() {
                break;
            }
        }
        let stream = connected?;
        epoll::add(&self.epoll, &stream, EventData::new_u64(place as u64), EventFlags::IN)?;
        self.connections[place].stream = Some(stream);
        Ok(())
    }

    /// The connection for the next operation of session `client`.
    fn place(&mut self, client: usize) -> usize {
        let count = self.connections.len();
        if count <= self.current.len() {
            return client % count;
        }
        self.round_robin += 1;
        self.round_robin % count
    }

    fn ask(&mut self, place: usize, call: Call, command: &[&[u8]]) {
        let connection = &mut self.connections[place];
        if connection.output.is_empty() {
            self.unsent.push(place);
        }
        push_command(&mut connection.output, command);
        connection.calls.push_back(call);
    }

    fn send(&mut self, place: usize) {
        let connection = &mut self.connections[place];
        let Some(stream) = &mut connection.stream else { return };
        match stream.write(&connection.output[connection.sent_bytes..]) {
            Ok(bytes) => connection.sent_bytes += bytes,
            Err(error) if is_passing(&error) => {}
            Err(_) => return self.lose(place),
        }
        let is_done = connection.sent_bytes == connection.output.len();
        if is_done {
            connection.output.clear();
            connection.sent_bytes = 0;
        }
        if connection.waits_for_room == is_done {
            connection.waits_for_room = !is_done;
            let flags = if is_done { EventFlags::IN } else { EventFlags::IN | EventFlags::OUT };
            let data = EventData::new_u64(place as u64);
            if epoll::modify(&self.epoll, stream, data, flags).is_err() {
                self.lose(place);
            }
        }
    }

    fn receive(&mut self, place: usize) {
        let connection = &mut self.connections[place];
        let Some(stream) = &connection.stream else { return };
        self.received.clear();
        self.received.reserve(READ_BYTES);
        match rustix::io::read(stream, spare_capacity(&mut self.received)) {
            Ok(bytes) if bytes > 0 => {}
            Err(error) if is_passing(&error.into()) => return,
            Ok(_) | Err(_) => return self.lose(place),
        }
        let mut input = std::mem::take(&mut connection.input);
        let received = std::mem::take(&mut self.received);
        let has_begun = !input.is_empty();
        if has_begun {
            input.extend_from_slice(&received);
        }
        let mut rest = if has_begun { &input[..] } else { &received[..] };
        loop {
            let answered = match Answer::read(rest) {
                Ok(Some((answer, after))) => {
                    rest = after;
                    self.answered(place, answer)
                }
                Ok(None) => break,
                Err(malformed) => Err(malformed),
            };
            if answered.is_err() {
                return self.lose(place);
            }
        }
        let rest_bytes = rest.len();
        if has_begun {
            input.drain(..input.len() - rest_bytes);
        } else {
            input.extend_from_slice(&received[received.len() - rest_bytes..]);
        }
        self.connections[place].input = input;
        self.received = received;
    }

    fn answered(&mut self, place: usize, answer: Answer<'_>) -> Result<(), Malformed> {
        if let Answer::Refusal(text) = answer
            && let TargetOutcome::Error { kind, .. } = refused(text)
        {
            let said = || String::from_utf8_lossy(text).into_owned();
            self.error_texts.entry(kind.into_owned()).or_insert_with(said);
        }
        let calls = &mut self.connections[place].calls;
        let Call { client, number, expected } = calls.pop_front().ok_or(Malformed)?;
        let outcome = match (expected, answer) {
            (ExpectedAnswer::IndexedWrite(None), answer) => {
                let expected =
                    ExpectedAnswer::IndexedWrite(Some(outcome(&ExpectedAnswer::Write, answer)));
                calls.push_front(Call { client, number, expected });
                return Ok(());
            }
            (ExpectedAnswer::IndexedWrite(Some(written)), answer) => {
                both(written, outcome(&ExpectedAnswer::Write, answer))
            }
            (ExpectedAnswer::Keys, Answer::Array(keys)) if !keys.is_empty() => {
                let keys = keys.iter().map(|key| {
                    let Answer::Text(key) = key else { return Err(Malformed) };
                    Ok(*key)
                });
                let command: Result<Vec<_>, _> =
                    std::iter::once(Ok(b"MGET".as_slice())).chain(keys).collect();
                self.ask(
                    place,
                    Call { client, number, expected: ExpectedAnswer::ValuesOfKeys },
                    &command?,
                );
                return Ok(());
            }
            (expected, answer) => outcome(&expected, answer),
        };
        self.end(client, number, outcome);
        Ok(())
    }

    fn end(&mut self, client: usize, number: u64, outcome: TargetOutcome) {
        let Some(current) = self.current.get_mut(client) else { return };
        if current.is_some_and(|current| current.number == number) {
            *current = None;
            let completed_at = Instant::now();
            self.ended.push(TargetCompletion { client, outcome, served_at: None, completed_at });
        }
    }

    fn lose(&mut self, place: usize) {
        for call in std::mem::take(&mut self.connections[place]).calls {
            self.end(call.client, call.number, TargetOutcome::failed("connection-lost", true));
        }
    }

    /// Ends the operations that have reached their time limit.
    fn give_up(&mut self, now: Instant) {
        if self.next_timeout.is_none_or(|at| now < at) {
            return;
        }
        self.next_timeout = None;
        for client in 0..self.current.len() {
            let Some(Current { number, due }) = self.current[client] else { continue };
            if due <= now {
                self.end(client, number, TargetOutcome::Timeout);
            } else {
                self.next_timeout = Some(self.next_timeout.map_or(due, |at| at.min(due)));
            }
        }
    }

    /// Handles events. Waits for the first one until `until`, unless completions are ready.
    fn take_events(&mut self, until: Instant) -> io::Result<()> {
        let left = until.saturating_duration_since(Instant::now());
        let is_waiting = self.ended.is_empty() && !left.is_zero();
        if is_waiting && self.timer_set_for != Some(until) {
            set_timer(&self.timer, left)?;
            self.timer_set_for = Some(until);
        }
        let mut events: Vec<Event> = Vec::with_capacity(EVENTS_AT_ONCE);
        let at_once = Timespec { tv_sec: 0, tv_nsec: 0 };
        let timeout = (!is_waiting).then_some(&at_once);
        match epoll::wait(&self.epoll, spare_capacity(&mut events), timeout) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
        for event in events {
            let (flags, data) = (event.flags, event.data.u64());
            if data == TIMER {
                self.timer_set_for = None;
                continue;
            }
            let place = usize::try_from(data).map_err(io::Error::other)?;
            if flags.contains(EventFlags::OUT) {
                self.send(place);
            }
            if flags != EventFlags::OUT {
                self.receive(place);
            }
        }
        Ok(())
    }
}

impl Target for RedisTarget {
    fn set_read_mode(&mut self, mode: ReadMode) {
        let wanted = mode == ReadMode::Eventual;
        let is_changed = |server: &Server| server.is_read_only != wanted && server.is_balancer();
        if self.servers.iter().all(is_changed) {
            self.servers.iter_mut().for_each(|server| server.is_read_only = wanted);
            // The next operation connects again.
            (0..self.connections.len()).for_each(|place| self.lose(place));
        }
    }

    fn take_error_texts(&mut self) -> BTreeMap<String, String> {
        std::mem::take(&mut self.error_texts)
    }

    fn submit(&mut self, client: usize, op: TargetOp) {
        let (number, due) = (self.submitted, Instant::now() + self.timeout);
        self.submitted += 1;
        let place = self.place(client);
        if self.current.len() <= client {
            self.current.resize(client + 1, None);
        }
        self.current[client] = Some(Current { number, due });
        self.next_timeout.get_or_insert(due);
        if self.connections[place].stream.is_none() && self.connect(place).is_err() {
            return self.end(client, number, TargetOutcome::failed("no-connection", false));
        }
        let scans = self.scans;
        let mut ask = |expected: ExpectedAnswer, command: &[&[u8]]| {
            self.ask(place, Call { client, number, expected }, command);
        };
        match (op, scans) {
            // The answer includes the version, from which a history shows whether reads went back
            // in time.
            (TargetOp::Read { key }, Scans::Range) => {
                ask(ExpectedAnswer::VersionedValue, &[b"DISTKV", b"GETV", &key]);
            }
            (TargetOp::Read { key }, _) => ask(ExpectedAnswer::Value, &[b"GET", &key]),
            (TargetOp::Put { key, value }, Scans::Index) => {
                ask(ExpectedAnswer::IndexedWrite(None), &[b"SET", &key, &value]);
                push_command(&mut self.connections[place].output, &[b"ZADD", INDEX, b"0", &key]);
            }
            (TargetOp::Put { key, value }, _) => {
                ask(ExpectedAnswer::Write, &[b"SET", &key, &value]);
            }
            (TargetOp::Delete { key }, Scans::Index) => {
                ask(ExpectedAnswer::IndexedWrite(None), &[b"DEL", &key]);
                push_command(&mut self.connections[place].output, &[b"ZREM", INDEX, &key]);
            }
            (TargetOp::Delete { key }, _) => ask(ExpectedAnswer::Write, &[b"DEL", &key]),
            (TargetOp::Scan { start, limit }, _) => {
                let limit = limit.to_string();
                if scans == Scans::Range {
                    let command =
                        [b"DISTKV".as_slice(), b"RANGE", &start, b"", b"LIMIT", limit.as_bytes()];
                    return ask(ExpectedAnswer::Range, &command);
                }
                let from = [b"[", &start[..]].concat();
                let command = [
                    b"ZRANGEBYLEX".as_slice(),
                    INDEX,
                    &from,
                    b"+",
                    b"LIMIT",
                    b"0",
                    limit.as_bytes(),
                ];
                ask(ExpectedAnswer::Keys, &command);
            }
        }
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        TargetError::check(self.cancel.as_ref())?;
        loop {
            while let Some(place) = self.unsent.pop() {
                self.send(place);
            }
            let until = self.next_timeout.map_or(deadline, |at| at.min(deadline));
            self.take_events(until).map_err(|error| TargetError { reason: error.to_string() })?;
            self.give_up(Instant::now());
            if !self.ended.is_empty() || Instant::now() >= deadline {
                completions.append(&mut self.ended);
                return Ok(());
            }
        }
    }
}

fn outcome(expected: &ExpectedAnswer, answer: Answer<'_>) -> TargetOutcome {
    match (expected, answer) {
        (_, Answer::Refusal(text)) => refused(text),
        (ExpectedAnswer::Value, Answer::Text(value)) => {
            TargetOutcome::Value { value: Some(Bytes::copy_from_slice(value)), version: None }
        }
        (ExpectedAnswer::Value | ExpectedAnswer::VersionedValue, Answer::Null) => {
            TargetOutcome::Value { value: None, version: None }
        }
        (ExpectedAnswer::VersionedValue, Answer::Array(items)) => match items[..] {
            [Answer::Text(value), Answer::Number(version)] => TargetOutcome::Value {
                value: Some(Bytes::copy_from_slice(value)),
                version: u64::try_from(version).ok(),
            },
            _ => TargetOutcome::failed("wrong-answer", true),
        },
        (ExpectedAnswer::Write, Answer::Text(_) | Answer::Number(_)) => {
            TargetOutcome::Done { version: None }
        }
        (
            ExpectedAnswer::Keys | ExpectedAnswer::ValuesOfKeys | ExpectedAnswer::Range,
            Answer::Array(items),
        ) => {
            // A key whose value was deleted in the meantime is not a row.
            let lengths = items.iter().filter_map(|item| match item {
                Answer::Text(value) => Some(value.len() as u64),
                Answer::Array(row) => match row[..] {
                    [Answer::Text(_), Answer::Text(value), _] => Some(value.len() as u64),
                    _ => None,
                },
                Answer::Number(_) | Answer::Null | Answer::Refusal(_) => None,
            });
            let (row_count, value_bytes) =
                lengths.fold((0, 0), |(count, sum), length| (count + 1, sum + length));
            TargetOutcome::Rows { row_count, value_bytes }
        }
        _ => TargetOutcome::failed("wrong-answer", true),
    }
}

/// The outcome of a write that also changes the index. If only one of the two writes was refused,
/// the other took effect.
fn both(value: TargetOutcome, index: TargetOutcome) -> TargetOutcome {
    match (value, index) {
        (TargetOutcome::Error { kind, is_ambiguous }, TargetOutcome::Error { .. }) => {
            TargetOutcome::Error { kind, is_ambiguous }
        }
        (TargetOutcome::Error { kind, .. }, _) | (_, TargetOutcome::Error { kind, .. }) => {
            TargetOutcome::Error { kind, is_ambiguous: true }
        }
        (written, _) => written,
    }
}

/// An error with the code that the server gives, such as OOM, MISCONF, LOADING or WRONGTYPE.
fn refused(text: &[u8]) -> TargetOutcome {
    let text = String::from_utf8_lossy(text);
    let (code, details) = text.split_once(' ').unwrap_or((&text, ""));
    if details.starts_with(UNKNOWN) {
        return TargetOutcome::failed("outcome-unknown", true);
    }
    TargetOutcome::failed(code.to_ascii_lowercase(), false)
}

fn is_passing(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted)
}

/// The start of the message that DistKV's load balancers send for a write without an answer in
/// time.
const UNKNOWN: &str = "outcome unknown";
/// The name of the sorted set of all keys.
const INDEX: &[u8] = b"distkv:index";
/// Identifies the timer in events, in which connections are identified by their index.
const TIMER: u64 = u64::MAX;
const EVENTS_AT_ONCE: usize = 256;
const READ_BYTES: usize = 64 << 10;
