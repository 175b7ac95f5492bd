//! One end of a host's pipe: sends requests, and matches the answers to them.

use super::wire::{self, Answer, Ask, Message, Refusal};
use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

type Answered = Result<Answer, Refusal>;

/// Sends requests and receives their answers, from any thread.
pub(crate) struct HostPipe {
    writer: Mutex<Box<dyn Write + Send>>,
    next: AtomicU64,
    /// Receivers of the answers by the number of the request; none after the pipe has ended.
    waiting: Mutex<Option<BTreeMap<u64, Sender<Answered>>>>,
    heard: Mutex<Instant>,
}

impl std::fmt::Debug for HostPipe {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HostPipe").field("is_open", &self.is_open()).finish_non_exhaustive()
    }
}

impl HostPipe {
    pub(crate) fn new(writer: Box<dyn Write + Send>) -> Self {
        Self {
            writer: Mutex::new(writer),
            next: AtomicU64::new(0),
            waiting: Mutex::new(Some(BTreeMap::new())),
            heard: Mutex::new(Instant::now()),
        }
    }

    /// True if the other end is there, as far as is known.
    pub(crate) fn is_open(&self) -> bool {
        held(&self.waiting).is_some()
    }

    /// True if the other end has been silent for so long that it must be gone.
    pub(crate) fn is_silent(&self) -> bool {
        held(&self.heard).elapsed() > SILENCE_MAX
    }

    /// Sends a message. An error is ignored, because the reader notices when the other end is gone.
    pub(crate) fn say(&self, message: &Message) {
        let _ = wire::write(&mut **held(&self.writer), message);
    }

    /// Closes the pipe, which ends the agent at the other end.
    pub(crate) fn close(&self) {
        *held(&self.writer) = Box::new(std::io::sink());
    }

    /// Sends a request. The receiver gets the answer, or is disconnected when the pipe ends.
    pub(crate) fn begin(&self, ask: Ask) -> Receiver<Answered> {
        let (sender, receiver) = channel();
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        if let Some(waiting) = held(&self.waiting).as_mut() {
            waiting.insert(number, sender);
        }
        self.say(&Message::Ask(number, ask));
        receiver
    }

    /// Sends a request and waits for its answer.
    pub(super) fn ask(&self, ask: Ask) -> Answered {
        let lost = |_| Refusal::new("no response: the connection is lost, or the machine hangs");
        self.begin(ask).recv_timeout(ANSWER_TIMEOUT).map_err(lost)?
    }

    /// Reads until the pipe ends, and gives each request to `on_ask`.
    pub(crate) fn read(&self, mut from: impl Read, mut on_ask: impl FnMut(u64, Ask)) {
        while let Ok(message) = wire::read(&mut from) {
            *held(&self.heard) = Instant::now();
            match message {
                Message::Alive => {}
                Message::Ask(number, ask) => on_ask(number, ask),
                Message::Answer(number, answer) => {
                    let waiting = held(&self.waiting).as_mut().and_then(|all| all.remove(&number));
                    // The sender of the request may have given up.
                    let _ = waiting.map(|waiting| waiting.send(answer));
                }
            }
        }
        *held(&self.waiting) = None;
    }
}

/// The way to send a request to any host.
#[derive(Clone, Debug)]
pub(crate) enum Pipes {
    /// From an agent, which has one pipe. The program that started it passes the request on.
    OfAgent(Arc<HostPipe>),
    /// From the program that started all agents.
    Own(HostPipes),
}

/// Pipes by the hosts' places in the hosts file; none for a lost host.
pub(crate) type HostPipes = Arc<Mutex<Vec<Option<Arc<HostPipe>>>>>;

impl Pipes {
    pub(crate) fn ask(&self, host: usize, ask: Ask) -> Answered {
        match self {
            Self::OfAgent(pipe) => pipe.ask(Ask::At(host, Box::new(ask))),
            Self::Own(host_pipes) => {
                let pipe = held(host_pipes).get(host).cloned().flatten();
                pipe.ok_or_else(|| Refusal::new("the connection is lost"))?.ask(ask)
            }
        }
    }
}

/// Locks a mutex, even one whose holder panicked: each change is one step, so nothing is half done.
pub(crate) fn held<T: ?Sized>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Interval between the signs of life that both ends send.
pub(crate) const ALIVE_EVERY: Duration = Duration::from_secs(5);
/// Silence after which the other end counts as gone: a pulled cable does not end a pipe.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// Longer than the time that nodes have to report or to stop.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(40);
