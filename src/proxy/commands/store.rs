//! The requests of commands to the store: reads in the mode that the connection has chosen, writes,
//! and changes by compare-and-set.
//!
//! Invariant: a command's error begins with `ERR outcome unknown` unless the command has written
//! nothing and never will.

use crate::budget::{Charge, RETRY_INTERVAL};
use crate::proxy::{CommandContext, Store};
use crate::reply::Reply;
use crate::request::TOO_LONG;
use bytes::Bytes;
use distkv_core::kv::{
    ChangeStep, Finding, Inquiry, KeyChange, LastChange, NodeStatus, Op, Outcome, Refusal, Row,
    Versioned,
};
use distkv_core::time::Instant;
use distkv_core::types::{ReadMode, Slot};
use distkv_store::client::{Answer, RequestError};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesOrdered;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::{Mutex, MutexGuard};

/// Runs a command that uses the store.
#[derive(Debug)]
pub struct CommandExecutor<S> {
    /// What the commands of its connection share.
    pub context: Arc<CommandContext<S>>,
    /// The number of the command on its connection.
    number: u64,
    /// True if any node may answer the command's reads.
    is_eventual: bool,
    /// The memory of values that the command has read as the first one of its connection.
    charge: Charge,
    /// The memory of values that it has read before that.
    early_charge: Charge,
    /// Number of reads, and the bytes that they returned.
    reads: AtomicUsize,
    read_bytes: AtomicUsize,
    /// Number of writes that were done, or may be.
    writes: AtomicUsize,
}

impl<S: Store> CommandExecutor<S> {
    /// The executor of the command with this number.
    pub fn new(context: Arc<CommandContext<S>>, number: u64, is_eventual: bool) -> Self {
        Self {
            number,
            is_eventual,
            charge: Charge::new(Arc::clone(&context.budget)),
            early_charge: Charge::new(Arc::clone(&context.buffers)),
            reads: AtomicUsize::new(0),
            read_bytes: AtomicUsize::new(0),
            writes: AtomicUsize::new(0),
            context,
        }
    }

    /// The reply of a command that ended with `ended`, or with None when its time was up.
    pub fn conclude(&self, ended: Option<Result<Reply, Reply>>) -> Reply {
        let has_written = self.writes.load(Ordering::Relaxed) > 0;
        match ended {
            Some(Ok(reply)) => reply,
            Some(Err(Reply::Error(text))) if has_written && text != UNKNOWN => {
                let cause = text.trim_start_matches("ERR ").split(": ").next().unwrap_or_default();
                Reply::error(format!("{PARTLY}, and the others failed: {cause}"))
            }
            Some(Err(error)) => error,
            None if has_written => Reply::error(UNKNOWN),
            None => Reply::error(LATE),
        }
    }

    /// Bytes that the command has read from the store; None if it has made no read.
    pub fn read_bytes(&self) -> Option<usize> {
        (self.reads.load(Ordering::Relaxed) > 0).then(|| self.read_bytes.load(Ordering::Relaxed))
    }

    /// The memory of the values that the command has read, which its reply may hold.
    pub fn into_charges(self) -> [Charge; 2] {
        [self.charge, self.early_charge]
    }

    /// Reads a key in the mode that the connection has chosen.
    pub(super) async fn get(&self, key: Bytes) -> Result<Option<Versioned>, Reply> {
        versioned(self.fetch(Op::Get { key }, self.is_eventual).await?)
    }

    /// The length of a key's value. The value is dropped at once, so that it needs no charge.
    pub(super) async fn length(&self, key: Bytes) -> Result<Option<usize>, Reply> {
        let found = versioned(self.read(&Op::Get { key }, self.is_eventual).await?)?;
        Ok(found.map(|(_, value)| value.len()))
    }

    /// Reads the latest value of a key, whatever mode the connection has chosen.
    pub(super) async fn latest(&self, key: Bytes) -> Result<Option<Versioned>, Reply> {
        versioned(self.fetch(Op::Get { key }, false).await?)
    }

    /// Up to `limit` rows from `start` on. There are fewer if rows are long, and none only at the
    /// end.
    pub(super) async fn rows(&self, start: Bytes, limit: u32) -> Result<Vec<Row>, Reply> {
        let outcome = self.fetch(Op::Scan { start, limit }, self.is_eventual).await?;
        let Outcome::Rows(rows) = outcome else { return Err(unexpected()) };
        Ok(rows)
    }

    /// The keys of [`Self::rows`], without a charge. They are copies, because slices would keep the
    /// values in memory.
    pub(super) async fn keys(&self, start: Bytes, limit: u32) -> Result<Vec<Bytes>, Reply> {
        if let Some(keys) = Box::pin(self.list(&start, limit)).await? {
            return Ok(keys);
        }
        let outcome = self.read(&Op::Scan { start, limit }, self.is_eventual).await?;
        let Outcome::Rows(rows) = outcome else { return Err(unexpected()) };
        Ok(rows.iter().map(|row| Bytes::copy_from_slice(&row.key)).collect())
    }

    /// Lists keys without reading their values, which may be long or beyond repair. Returns None if
    /// the node that answers runs an older program, or is behind a read that was made before.
    async fn list(&self, start: &[u8], limit: u32) -> Result<Option<Vec<Bytes>>, Reply> {
        self.read(&Op::Scan { start: Bytes::new(), limit: 0 }, self.is_eventual).await?;
        let at_least = Slot(self.context.seen.load(Ordering::Relaxed));
        let command = Inquiry::Keys { start: start.to_vec(), limit }.encode();
        if let Ok(answer) = self.context.proxy.store.run(Op::Control { command }).await
            && answer.served_at >= at_least
            && let Outcome::Controlled { answer } = self.seen(answer)
            && let Some(Finding::Keys(page)) = Finding::decode(&answer)
        {
            return Ok(Some(page.keys.into_iter().map(|(key, _)| key.into()).collect()));
        }
        Ok(None)
    }

    /// Reads, and charges the command for the result. If there is no memory for the result, it is
    /// dropped, and read again when there is.
    async fn fetch(&self, op: Op, is_eventual: bool) -> Result<Outcome, Reply> {
        let mut held_bytes = 0;
        loop {
            let outcome = self.read(&op, is_eventual).await?;
            let lacking = bytes_of(&outcome).saturating_sub(held_bytes);
            if self.try_hold(lacking) {
                return Ok(outcome);
            }
            drop(outcome);
            Box::pin(self.hold(lacking)).await?;
            held_bytes += lacking;
        }
    }

    /// The state of the leader, as far as one is known.
    pub(super) async fn status(&self) -> Result<Box<NodeStatus>, Reply> {
        match self.context.proxy.store.run(Op::Status).await {
            Ok(Answer { outcome: Outcome::Status(status), .. }) => Ok(status),
            Ok(_) => Err(unexpected()),
            Err(error) => Err(self.failed(error, false)),
        }
    }

    /// Refuses a key or a value that the store would refuse. A command on several keys checks them
    /// all before it writes one.
    pub(super) fn check_bounds(&self, key: &[u8], value: &[u8]) -> Result<(), Reply> {
        let proxy = &self.context.proxy;
        if key.is_empty() || key.len() > proxy.store.key_bytes() {
            return Err(Reply::error(BAD_KEY));
        }
        if value.len() > proxy.settings.value_bytes { Err(Reply::error(TOO_LONG)) } else { Ok(()) }
    }

    /// Runs one write. Returns its version, or None if the key does not exist or has another
    /// version.
    pub(super) async fn write(&self, op: Op) -> Result<Option<u64>, Reply> {
        // The write counts from now on, because the command may be ended while it waits.
        self.writes.fetch_add(1, Ordering::Relaxed);
        let answer = self.context.proxy.store.run(op).await;
        let may_be_done = match &answer {
            Ok(answer) => !matches!(answer.outcome, Outcome::NotFound | Outcome::Mismatch { .. }),
            Err(error) => *error == RequestError::Unknown,
        };
        self.writes.fetch_sub(usize::from(!may_be_done), Ordering::Relaxed);
        match self.seen(answer.map_err(|error| self.failed(error, true))?) {
            Outcome::Written { version } => Ok(Some(version)),
            Outcome::NotFound | Outcome::Mismatch { .. } => Ok(None),
            Outcome::SessionOpened { .. }
            | Outcome::Value { .. }
            | Outcome::Rows(_)
            | Outcome::Status(_)
            | Outcome::Refused(_)
            | Outcome::Done
            | Outcome::Controlled { .. } => Err(unexpected()),
        }
    }

    /// Writes the value that `new` returns for the present one (None if there is no key), unless it
    /// returns None. Returns the old value, and whether it was changed.
    pub(super) async fn change(
        &self,
        key: Bytes,
        new: impl Fn(Option<&Bytes>) -> Result<Option<Bytes>, Reply> + Send,
    ) -> Result<(Option<Bytes>, bool), Reply> {
        Box::pin(self.take_steps(key, move |change| change.next(&new))).await
    }

    /// Removes a key. Returns exactly the value that it had then.
    pub(super) async fn take(&self, key: Bytes) -> Result<Option<Bytes>, Reply> {
        let (old, _) = Box::pin(self.take_steps(key, |change| Ok(change.next_removal()))).await?;
        Ok(old)
    }

    /// Takes the steps that `next` names. Returns the old value, and whether it was changed.
    ///
    /// Callers box this future. Otherwise the future of every command, even GET, would be as large.
    async fn take_steps(
        &self,
        key: Bytes,
        next: impl Fn(&KeyChange) -> Result<ChangeStep, Reply> + Send,
    ) -> Result<(Option<Bytes>, bool), Reply> {
        let proxy = &self.context.proxy;
        let (mut last, mut held_bytes) = (proxy.locks.lock(&key).await, 0);
        let now = Instant::ZERO + proxy.started.elapsed();
        let mut change = last.begin(&key, now);
        // An attempt is a read and a write.
        for _ in 0..2 * ATTEMPTS_MAX {
            let step = next(&change)?;
            let old = change.old().map(|(_, value)| value.clone());
            change = match step {
                ChangeStep::Read => {
                    let outcome = self.read(&Op::Get { key: key.clone() }, false).await?;
                    let lacking = bytes_of(&outcome).saturating_sub(held_bytes);
                    held_bytes += lacking;
                    if self.try_hold(lacking) {
                        KeyChange::Read(versioned(outcome)?)
                    } else {
                        // The command that frees the memory may be waiting for this lock.
                        drop((outcome, last));
                        self.hold(lacking).await?;
                        last = proxy.locks.lock(&key).await;
                        KeyChange::Begun
                    }
                }
                ChangeStep::Write { expected, value } => {
                    let op = Op::CompareAndSet { key: key.clone(), expected, value: value.clone() };
                    if let Some(version) = self.write(op).await? {
                        let until = now + proxy.store.election_timeout();
                        last.remember(&key, version, &value, until);
                        return Ok((old, true));
                    }
                    KeyChange::Begun
                }
                ChangeStep::Delete { expected } => {
                    let op = Op::CompareAndDelete { key: key.clone(), expected };
                    if self.write(op).await?.is_some() {
                        return Ok((old, true));
                    }
                    KeyChange::Begun
                }
                ChangeStep::End => return Ok((old, false)),
            };
        }
        Err(Reply::error(CHANGED))
    }

    /// Charges the command for `bytes` more than its arguments, and waits until they are available.
    pub(super) async fn hold(&self, bytes: usize) -> Result<(), Reply> {
        loop {
            let advanced = self.context.advanced.notified();
            if self.try_hold(bytes) {
                return Ok(());
            }
            if !self.is_first() {
                advanced.await;
            } else if self.context.budget.used() + bytes <= self.context.budget.max() {
                tokio::time::sleep(RETRY_INTERVAL).await;
            } else {
                self.context.proxy.metrics.overloaded.add(1);
                return Err(Reply::error(TOO_LARGE));
            }
        }
    }

    fn try_hold(&self, bytes: usize) -> bool {
        bytes == 0 || if self.is_first() { &self.charge } else { &self.early_charge }.add(bytes)
    }

    fn is_first(&self) -> bool {
        self.context.first.load(Ordering::Relaxed) == self.number
    }

    /// Runs one read. It is tried again if its time passed while earlier commands were served.
    async fn read(&self, op: &Op, is_eventual: bool) -> Result<Outcome, Reply> {
        let CommandContext { proxy, seen, served, .. } = &*self.context;
        loop {
            let served_before = served.load(Ordering::Relaxed);
            let answer = if is_eventual {
                let at_least = Slot(seen.load(Ordering::Relaxed));
                proxy.store.read(op.clone(), ReadMode::Eventual, at_least).await
            } else {
                proxy.store.run(op.clone()).await
            };
            match answer {
                Ok(answer) => {
                    self.reads.fetch_add(1, Ordering::Relaxed);
                    self.read_bytes.fetch_add(bytes_of(&answer.outcome), Ordering::Relaxed);
                    return Ok(self.seen(answer));
                }
                Err(
                    RequestError::Unknown
                    | RequestError::Overloaded
                    | RequestError::Refused(Refusal::Busy),
                ) if served.load(Ordering::Relaxed) != served_before => {}
                Err(error) => return Err(self.failed(error, false)),
            }
        }
    }

    /// The reply for a request that the store did not carry out. Counts requests that were refused
    /// because too many were outstanding.
    fn failed(&self, error: RequestError, is_write: bool) -> Reply {
        if error == RequestError::Overloaded {
            self.context.proxy.metrics.overloaded.add(1);
        }
        failure(error, is_write)
    }

    fn seen(&self, answer: Answer) -> Outcome {
        self.context.seen.fetch_max(answer.served_at.0, Ordering::Relaxed);
        answer.outcome
    }
}

/// The results of `futures`, in their order. Only a few futures run at a time, and none begins
/// after one has failed.
pub(super) async fn each<T, F: Future<Output = Result<T, Reply>>>(
    mut futures: impl Iterator<Item = F>,
) -> Result<Vec<T>, Reply> {
    let (mut running, mut results, mut failure) = (FuturesOrdered::new(), Vec::new(), None);
    loop {
        while failure.is_none()
            && running.len() < OUTSTANDING_MAX
            && let Some(future) = futures.next()
        {
            running.push_back(future);
        }
        match running.next().await {
            Some(Ok(result)) => results.push(result),
            // The others are awaited, because only their ends show whether anything was written.
            Some(Err(error)) => failure = failure.or(Some(error)),
            None => return failure.map_or(Ok(results), Err),
        }
    }
}

fn versioned(outcome: Outcome) -> Result<Option<Versioned>, Reply> {
    if outcome == Outcome::NotFound {
        return Ok(None);
    }
    let Outcome::Value { version, value } = outcome else { return Err(unexpected()) };
    Ok(Some((version, value)))
}

/// Bytes of the keys and values in the result of a read.
fn bytes_of(outcome: &Outcome) -> usize {
    if let Outcome::Rows(rows) = outcome {
        return rows.iter().map(|row| row.key.len() + row.value.len()).sum();
    }
    if let Outcome::Value { value, .. } = outcome { value.len() } else { 0 }
}

/// Locks for keys that are changed through this proxy, so that each key has one change at a time.
/// With compare-and-set alone, all but one of several changes would have to try again. Each lock
/// remembers the last change made under it.
#[derive(Debug)]
pub struct Locks(Vec<Mutex<LastChange>>);

impl Default for Locks {
    fn default() -> Self {
        Self((0..LOCKS).map(|_| Mutex::default()).collect())
    }
}

impl Locks {
    async fn lock(&self, key: &Bytes) -> MutexGuard<'_, LastChange> {
        let mut hasher = DefaultHasher::new();
        key.hash(&mut hasher);
        self.0[usize::try_from(hasher.finish() % LOCKS as u64).unwrap_or(0)].lock().await
    }
}

/// The reply for a request that the store did not carry out.
fn failure(error: RequestError, is_write: bool) -> Reply {
    Reply::error(match error {
        RequestError::Unknown if is_write => UNKNOWN,
        RequestError::Unknown => "ERR no answer from the cluster in time",
        RequestError::Overloaded => "ERR overloaded: too many requests are in flight; try again",
        RequestError::Closed => "ERR the proxy has lost its connection to the cluster",
        RequestError::Refused(refusal) => match refusal {
            Refusal::KeyBound => BAD_KEY,
            Refusal::ValueBound => TOO_LONG,
            Refusal::DiskFull => "ERR the disks of the cluster are full: only deletes are accepted",
            Refusal::Busy => "ERR overloaded: the cluster is busy; try again",
            Refusal::NotLeader { .. } => {
                "ERR no leader of the cluster answers: nothing was done; try again"
            }
            Refusal::Unavailable => UNREADABLE,
            Refusal::Behind => "ERR too few nodes can be reached: nothing was done; try again",
            Refusal::SessionUnknown
            | Refusal::Stale
            | Refusal::Unsafe
            | Refusal::ChangeUnderWay
            | Refusal::IdUsed
            | Refusal::NotMember => "ERR the cluster refused the request: nothing was done",
        },
    })
}

/// The reply for an answer of the wrong kind, which the client library does not let through.
fn unexpected() -> Reply {
    Reply::error("ERR unexpected response from the cluster")
}

/// The reply for a command that has waited for memory until its time was up.
pub const NO_MEMORY: &str =
    "ERR overloaded: requests and responses in flight have reached the memory limit";
/// The reply for a command that can never have the memory that it needs.
pub const TOO_LARGE: &str = "ERR the command or its response needs more than a quarter of the \
    proxy's --max-memory: request fewer keys at a time";
const BAD_KEY: &str = "ERR the key is empty or longer than the cluster allows";
const UNKNOWN: &str = "ERR outcome unknown: no answer in time, and the write may have been applied \
    or may still be; read the key before retrying";
const UNREADABLE: &str = "ERR too few intact shards of a value can be reached: start the nodes \
    that are down, which may hold more; if all are up and none is overloaded, the value is \
    unrecoverable: SET or DEL its key";
const PARTLY: &str = "ERR outcome unknown: some of the keys may have been written";
const LATE: &str = "ERR no answer within the proxy's --timeout: nothing was done; check the \
    cluster with 'distkv status', or ask for less at a time";
/// Maximum number of requests that one command has outstanding.
const OUTSTANDING_MAX: usize = 64;
/// Maximum attempts at a change if other clients keep changing the key.
const ATTEMPTS_MAX: u32 = 100;
const CHANGED: &str = "ERR too many concurrent updates of the key: nothing was written";
const LOCKS: usize = 1024;
