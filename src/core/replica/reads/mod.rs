//! Reads: confirmed by heartbeats, by a lease, or not at all, and then served with their values.
//!
//! A read is served from one state: keys and versions are taken at once, and the values of these
//! versions afterwards, from the cache or from k shards. A version that is superseded meanwhile may
//! be gone on every node. The read is then repeated on a later state.
//!
//! Rule: a linearizable read returns the version that its key has once the read is confirmed and
//! its read index is applied. The value that the key has on arrival is gathered meanwhile, and is
//! the answer if the version is still the same. Invariant: no read without `served_at` is answered.

pub(super) mod ahead;
mod direct;
#[cfg(test)]
mod early_tests;
mod held;
pub(super) mod read_index;
#[cfg(test)]
mod tests;

use super::Replica;
use super::cache::Cache;
use super::writes::Caller;
use crate::config::{Limits, Timeouts};
use crate::kv::{Entry, Op, Outcome, Refusal, Request, Route, Row, Wanted};
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::time::Instant;
use crate::types::{Bytes, ReadMode, Slot};
use hashlink::LinkedHashMap;
use rustc_hash::FxBuildHasher;
use std::collections::{BTreeMap, VecDeque};

/// The reads in progress.
#[derive(Debug, Default)]
pub(super) struct Reads {
    /// Reads that are not yet confirmed, in order of arrival.
    unconfirmed: VecDeque<Unconfirmed>,
    indexes: read_index::ReadIndexes,
    /// Confirmed reads that are not yet served, oldest first.
    held: VecDeque<held::Held>,
    pub(super) of_shards: direct::ShardReads,
    /// Size of the long answers that this loop iteration has begun.
    iteration_bytes: usize,
    /// Reads that have their versions and wait for values. Some are in `unconfirmed`, too.
    open: BTreeMap<u64, OpenRead>,
    /// Size of the answers to the open reads.
    open_bytes: usize,
    next_open: u64,
    /// Lower bound for the earliest `retry_at` of the open reads.
    tick_at: Option<Instant>,
    /// The open reads that wait for the value of each slot.
    by_slot: BTreeMap<Slot, Vec<u64>>,
    /// Slots in `by_slot` whose values are not being gathered yet, with the lengths of these. They
    /// keep the order of their arrival, or reads of low slots would starve the others.
    to_gather: LinkedHashMap<Slot, usize, FxBuildHasher>,
    /// The same for the gathers that have begun since the log was last read.
    pub(super) begun: Vec<(Slot, usize)>,
    /// True if the last unconfirmed read had no room to gather its value early, and so
    /// takes another long round trip.
    lacks_early_room: bool,
}

#[derive(Debug)]
struct Unconfirmed {
    caller: Caller,
    op: Op,
    sequence: u64,
    slot: Slot,
    /// The open read that gathers its value early.
    early: Option<u64>,
    /// Set on a follower, where `slot` is beyond all others until the leader has named it.
    question: Option<read_index::Awaited>,
}

#[derive(Debug)]
struct OpenRead {
    caller: Caller,
    op: Op,
    /// The applied slot of the state that it reads; `None` until the read is confirmed.
    served_at: Option<Slot>,
    rows: Vec<OpenRow>,
    missing: usize,
    /// When to check whether its versions are still current.
    retry_at: Instant,
    give_up_at: Instant,
}

impl OpenRead {
    fn bytes(&self) -> usize {
        self.rows.iter().map(|row| row.bytes).sum()
    }
}

#[derive(Debug)]
struct OpenRow {
    key: Bytes,
    version: Slot,
    /// Size of the row with its value, which may still be missing.
    bytes: usize,
    value: Option<Bytes>,
}

impl OpenRow {
    /// A row of the answer, with its value if that is in the cache.
    fn new(key: Bytes, entry: Entry, cache: &mut Cache) -> Self {
        let (version, bytes) = (entry.version, entry.payload_bytes as usize);
        let value = if bytes == 0 { Some(Bytes::new()) } else { cache.find(version) };
        Self { bytes: row_bytes(&key, entry), key, version, value }
    }
}

/// The keys and entries of an answer with rows, and its size.
type Page = (Vec<(Bytes, Entry)>, usize);

impl Replica {
    pub(super) fn handle_read_request(
        &mut self,
        now: Instant,
        caller: Caller,
        request: Request,
        route: Route,
    ) {
        let Request { read, op, .. } = request;
        // Without a place for requests that wait, one read is still served.
        if self.reads.count() >= self.config.cluster.limits.waiting_requests.max(1) {
            return self.refuse(now, caller, Refusal::Busy);
        }
        // Others answer these reads sooner, and this node needs its link to catch up (rule 29).
        if route.is_for_any_node && self.is_behind() && !self.is_leader() {
            return self.refuse(now, caller, Refusal::Behind);
        }
        // A node that has lost its index snapshot has applied less than its own floor.
        let applied = self.state.applied();
        let is_recent =
            applied >= self.paxos.floor() && self.state.shown(applied.0) >= read.at_least.0;
        match read.mode {
            ReadMode::Linearizable => {}
            ReadMode::Lease if self.paxos.holds_lease(now) => {
                let give_up_at = self.read_give_up_at(now);
                return self.serve(now, caller, op, give_up_at);
            }
            // Without a lease, the read is confirmed like a linearizable one.
            ReadMode::Lease => {}
            ReadMode::Eventual if !enforced(Rule::ReadsNeverGoBack, is_recent) => {
                return self.refuse(now, caller, Refusal::Behind);
            }
            ReadMode::Eventual => {
                let give_up_at = self.read_give_up_at(now);
                return self.serve(now, caller, op, give_up_at);
            }
        }
        match self.paxos.read_point() {
            Some((sequence, slot)) => {
                let early = self.open_early(now, caller, &op);
                let read = Unconfirmed { caller, op, sequence, slot, early, question: None };
                self.reads.unconfirmed.push_back(read);
            }
            None if route.is_for_any_node && self.can_ask_leader() => {
                self.await_read_index(now, caller, op)
            }
            None => {
                let leader = self.paxos.leader().map(|node| node.0);
                self.refuse(now, caller, Refusal::NotLeader { leader });
            }
        }
    }

    /// Serves the reads that are confirmed and applied, and starts to gather missing values.
    pub(super) fn advance_reads(&mut self, now: Instant) {
        self.give_read_indexes(now);
        if !self.reads.unconfirmed.is_empty() {
            let confirmed = self.paxos.confirmed_sequence();
            let applied = self.state.applied();
            while let Some(first) = self.reads.unconfirmed.front()
                && first.slot <= applied
                && enforced(Rule::ReadsAreConfirmed, first.sequence <= confirmed)
            {
                if let Some(read) = self.reads.unconfirmed.pop_front() {
                    self.serve_confirmed(now, read);
                }
            }
        }
        while let Some(gathered) = self.paxos.poll_gathered() {
            self.cache.insert(gathered.slot, gathered.payload.clone());
            self.take_value(now, gathered.slot, &gathered.payload);
        }
        self.serve_held(now);
        while let Some((slot, payload_bytes)) = self.reads.to_gather.front()
            && self.paxos.gather_payload(now, *slot, *payload_bytes)
        {
            self.reads.begun.extend(self.reads.to_gather.pop_front());
        }
    }

    fn read_give_up_at(&self, now: Instant) -> Instant {
        now + self.timeouts().read
    }

    /// Begins to gather the value that an unconfirmed read would return now, and returns the id of
    /// the open read. Such reads use at most half of each limit, so that confirmed reads have room.
    /// On a long path they may queue for a gather, since their wait would cost a whole round trip.
    fn open_early(&mut self, now: Instant, caller: Caller, op: &Op) -> Option<u64> {
        self.reads.lacks_early_room = false;
        let Op::Get { key } = op else { return None };
        let entry = self.state.entry(key)?;
        if entry.payload_bytes == 0 || self.cache.holds(entry.version) {
            return None;
        }
        if self.sends_shards(caller, entry) {
            return None;
        }
        let (limits, reads) = (&self.config.cluster.limits, &self.reads);
        let (bytes, limit) = (row_bytes(key, entry), self.paxos.read_limit());
        let is_far = self.has_far_member() && limit.is_of_long_path();
        // The read counts twice among those that wait: it is unconfirmed, and open.
        let waiting = reads.count() + 2;
        let has_room = waiting <= limits.waiting_requests / 2
            && reads.by_slot.len() < limits.gathers / 2
            && (is_far || reads.open_bytes <= limits.in_flight_bytes / 2)
            && reads.open_bytes + bytes <= limits.reading_bytes / 2;
        let must_wait = !has_room || reads.awaits_iteration(limits);
        self.reads.lacks_early_room = !has_room && is_far;
        if must_wait {
            return None;
        }
        let (id, row) = (self.reads.next_open, OpenRow::new(key.clone(), entry, &mut self.cache));
        self.open(now, caller, op.clone(), self.read_give_up_at(now), vec![row]);
        self.reads.open.get_mut(&id)?.served_at = None;
        Some(id)
    }

    /// Serves a read whose read index is confirmed and applied.
    fn serve_confirmed(&mut self, now: Instant, read: Unconfirmed) {
        let give_up_at = self.read_give_up_at(now);
        if let Some(id) = read.early
            && let Some(open) = self.reads.open.get_mut(&id)
        {
            let version = |key: &Bytes| self.state.entry(key).map(|entry| entry.version);
            if open.rows.iter().all(|row| version(&row.key) == Some(row.version)) {
                (open.served_at, open.give_up_at) = (Some(self.state.applied()), give_up_at);
                return self.answer_complete(now, id);
            }
            self.close(id);
        }
        self.serve(now, read.caller, read.op, give_up_at);
    }

    fn serve(&mut self, now: Instant, caller: Caller, op: Op, give_up_at: Instant) {
        match &op {
            Op::Get { key } => self.serve_get(now, caller, key.clone(), give_up_at),
            Op::Scan { start, limit } => {
                let page = self.page(self.state.range(start), *limit);
                self.serve_page(now, caller, op, give_up_at, page);
            }
            Op::ScanPinned { pin, start, limit } => {
                match self.state.pinned_range(*pin, start).map(|rows| self.page(rows, *limit)) {
                    Some(page) => self.serve_page(now, caller, op, give_up_at, page),
                    None => self.refuse(now, caller, Refusal::Stale),
                }
            }
            Op::GetAll { keys } => {
                let entries =
                    keys.iter().filter_map(|key| Some((key.clone(), self.state.entry(key)?)));
                let found: Vec<_> = entries.collect();
                let bytes = found.iter().map(|(key, entry)| row_bytes(key, *entry)).sum();
                if bytes > self.config.cluster.limits.value_bytes && found.len() > 1 {
                    return self.refuse(now, caller, Refusal::ValueBound);
                }
                self.serve_page(now, caller, op, give_up_at, (found, bytes));
            }
            Op::Count { keys } => {
                let count =
                    keys.iter().filter(|key| self.state.entry(key).is_some()).count() as u64;
                self.reply(now, caller, self.state.applied(), Outcome::Counted { count });
            }
            Op::OpenSession
            | Op::Group { .. }
            | Op::Put { .. }
            | Op::Delete { .. }
            | Op::CompareAndSet { .. }
            | Op::CompareAndDelete { .. }
            | Op::Status
            | Op::Admin(_)
            | Op::Control { .. } => {}
        }
    }

    /// The first of `rows` that fit one answer, and their size.
    fn page<'a>(&self, rows: impl Iterator<Item = (&'a [u8], Entry)>, limit: u32) -> Page {
        let limits = &self.config.cluster.limits;
        let (mut bytes, room) = (0, self.reads.iteration_room(limits));
        let mut found = Vec::new();
        for (key, entry) in rows.take(limit.min(limits.scan_rows) as usize) {
            // A reply is one message, so it ends early rather than exceed the longest value.
            if bytes + row_bytes(key, entry) > limits.value_bytes && !found.is_empty() {
                break;
            }
            bytes += row_bytes(key, entry);
            // The scan will be held, and then walk its range anew.
            if bytes > room {
                break;
            }
            found.push((Bytes::copy_from_slice(key), entry));
        }
        (found, bytes)
    }

    fn serve_page(
        &mut self,
        now: Instant,
        caller: Caller,
        op: Op,
        give_up_at: Instant,
        (found, bytes): Page,
    ) {
        if !self.reads.join_iteration(bytes, &self.config.cluster.limits) {
            return self.hold_read(now, caller, op, bytes);
        }
        let row = |(key, entry)| OpenRow::new(key, entry, &mut self.cache);
        let rows = found.into_iter().map(row).collect();
        self.open(now, caller, op, give_up_at, rows);
    }

    fn serve_get(&mut self, now: Instant, caller: Caller, key: Bytes, give_up_at: Instant) {
        let entry = self.state.entry(&key);
        // Only a key's present value can be read, also in parts (rule 30).
        if let Wanted::Shard { version, .. } = caller.wanted
            && entry.is_none_or(|entry| entry.version != version && !breaks(Mutant::MixesVersions))
        {
            return self.refuse(now, caller, Refusal::Stale);
        }
        let Some(entry) = entry else {
            return self.reply(now, caller, self.state.applied(), Outcome::NotFound);
        };
        let sends_shards = self.sends_shards(caller, entry);
        // A read of the log blocks the loop, and so never counts as a short answer.
        let least_bytes = if sends_shards { held::SHORT_BYTES_MAX + 1 } else { 0 };
        let bytes = row_bytes(&key, entry).max(least_bytes);
        if !self.reads.join_iteration(bytes, &self.config.cluster.limits) {
            return self.hold_read(now, caller, Op::Get { key }, bytes);
        }
        if sends_shards {
            return self.queue_shard_read(caller, key, entry);
        }
        let row = OpenRow::new(key.clone(), entry, &mut self.cache);
        if let Some(value) = row.value {
            let outcome = Outcome::Value { version: row.version.0, value };
            return self.reply(now, caller, self.state.applied(), outcome);
        }
        self.open(now, caller, Op::Get { key }, give_up_at, vec![row]);
    }

    fn open(
        &mut self,
        now: Instant,
        caller: Caller,
        op: Op,
        give_up_at: Instant,
        rows: Vec<OpenRow>,
    ) {
        let served_at = Some(self.state.applied());
        let retry_at = now + self.timeouts().fetch;
        let missing = rows.iter().filter(|row| row.value.is_none()).count();
        let open = OpenRead { caller, op, served_at, rows, missing, retry_at, give_up_at };
        if missing == 0 {
            return self.answer_read(now, open);
        }
        let bytes = open.bytes();
        if !self.reads.has_room(bytes, &self.config.cluster.limits) {
            // Confirmed reads come first. The others are served anew once they are confirmed.
            let early = self.reads.unconfirmed.iter().filter_map(|read| read.early);
            for id in early.collect::<Vec<u64>>() {
                self.close(id);
            }
        }
        if !self.reads.has_room(bytes, &self.config.cluster.limits) {
            return self.hold_read(now, caller, open.op, bytes);
        }
        let id = self.reads.next_open;
        self.reads.next_open += 1;
        for row in open.rows.iter().filter(|row| row.value.is_none()) {
            self.reads.by_slot.entry(row.version).or_default().push(id);
            // Unlike `insert`, this leaves a slot in its place.
            self.reads.to_gather.replace(row.version, row.bytes - row.key.len() - ROW_BYTES);
        }
        self.reads.tick_at = Some(self.reads.tick_at.map_or(retry_at, |at| at.min(retry_at)));
        self.reads.open_bytes += bytes;
        self.reads.open.insert(id, open);
    }

    fn take_value(&mut self, now: Instant, slot: Slot, value: &Bytes) {
        self.reads.to_gather.remove(&slot);
        for id in self.reads.by_slot.remove(&slot).unwrap_or_default() {
            let Some(open) = self.reads.open.get_mut(&id) else { continue };
            for row in open.rows.iter_mut().filter(|row| row.version == slot) {
                if row.value.is_none() {
                    row.value = Some(value.clone());
                    open.missing -= 1;
                }
            }
            self.answer_complete(now, id);
        }
    }

    /// Answers an open read if it is confirmed and has all its values.
    fn answer_complete(&mut self, now: Instant, id: u64) {
        let open = self.reads.open.get(&id);
        if open.is_some_and(|open| open.missing == 0 && open.served_at.is_some())
            && let Some(open) = self.reads.remove(id)
        {
            self.answer_read(now, open);
        }
    }

    fn answer_read(&mut self, now: Instant, open: OpenRead) {
        let Some(served_at) = open.served_at else { return };
        let mut rows = open.rows.into_iter().filter_map(|row| {
            let value = row.value?;
            Some(Row { key: row.key, version: row.version.0, value })
        });
        let outcome =
            if matches!(open.op, Op::Scan { .. } | Op::ScanPinned { .. } | Op::GetAll { .. }) {
                Outcome::Rows(rows.collect())
            } else {
                match rows.next() {
                    Some(Row { version, value, .. }) => Outcome::Value { version, value },
                    None => Outcome::NotFound,
                }
            };
        self.reply(now, open.caller, served_at, outcome);
    }

    /// Refuses reads whose values cannot be gathered in time, and repeats those whose versions were
    /// superseded.
    pub(super) fn tick_reads(&mut self, now: Instant) {
        if self.read_index_timeout().is_some_and(|at| at <= now) {
            self.drop_unconfirmed(now);
        }
        if self.reads.tick_at.is_none_or(|at| at > now) {
            return;
        }
        let Timeouts { fetch, read_extension, .. } = *self.timeouts();
        let due = self.reads.open.iter().filter(|(_, open)| open.retry_at <= now);
        let due: Vec<u64> = due.map(|(id, _)| *id).collect();
        for id in due {
            let Some(open) = self.reads.open.get_mut(&id) else { continue };
            if open.rows.iter().any(|row| self.paxos.are_shards_coming(now, row.version)) {
                open.give_up_at = open.give_up_at.max(now + read_extension);
            }
            let is_over = open.give_up_at <= now;
            open.retry_at = (now + fetch).min(open.give_up_at);
            let state = &self.state;
            let is_superseded = open.rows.iter().any(|row| {
                let current = state.entry(&row.key).map(|entry| entry.version);
                row.value.is_none() && current != Some(row.version)
            });
            // A pin keeps its values, so a repetition would ask for the same ones.
            let is_pinned = matches!(open.op, Op::ScanPinned { .. });
            if !is_over && (is_pinned || !is_superseded) {
                continue;
            }
            // An unconfirmed read is served anew once it is confirmed.
            let open = self.close(id).filter(|open| open.served_at.is_some());
            let Some(open) = open else { continue };
            if is_over {
                self.refuse(now, open.caller, Refusal::Unavailable);
            } else {
                self.serve(now, open.caller, open.op, open.give_up_at);
            }
        }
        self.reads.tick_at = self.reads.open.values().map(|open| open.retry_at).min();
    }

    /// Removes an open read and its requests for values.
    fn close(&mut self, id: u64) -> Option<OpenRead> {
        let open = self.reads.remove(id)?;
        for row in open.rows.iter().filter(|row| row.value.is_none()) {
            let is_last = self.reads.by_slot.get_mut(&row.version).is_some_and(|waiting| {
                waiting.retain(|other| *other != id);
                waiting.is_empty()
            });
            if is_last {
                self.reads.by_slot.remove(&row.version);
                self.reads.to_gather.remove(&row.version);
                self.paxos.cancel_gather(row.version);
            }
        }
        Some(open)
    }

    pub(super) fn reads_timeout(&self) -> Option<Instant> {
        let held = self.reads.held_timeout(&self.config.cluster.limits);
        self.reads.tick_at.into_iter().chain(held).chain(self.read_index_timeout()).min()
    }

    /// Refuses the unconfirmed reads after a change of role, or when no read index comes.
    pub(super) fn drop_unconfirmed(&mut self, now: Instant) {
        let leader = self.paxos.leader().map(|node| node.0);
        self.reads.indexes.owed.clear();
        for read in std::mem::take(&mut self.reads.unconfirmed) {
            if let Some(id) = read.early {
                self.close(id);
            }
            self.refuse(now, read.caller, Refusal::NotLeader { leader });
        }
    }
}

impl Reads {
    /// True if a read waits for room among the values that are gathered.
    pub(super) fn lacks_room(&self, limits: &Limits) -> bool {
        !self.to_gather.is_empty()
            || self.lacks_early_room && !self.unconfirmed.is_empty()
            || !self.held.is_empty() && !self.awaits_iteration(limits)
    }

    fn count(&self) -> usize {
        self.unconfirmed.len() + self.held.len() + self.open.len() + self.of_shards.count()
    }

    /// A read above the bound is served alone.
    fn has_room(&self, bytes: usize, limits: &Limits) -> bool {
        self.open.is_empty() || self.open_bytes + bytes <= limits.reading_bytes
    }

    fn remove(&mut self, id: u64) -> Option<OpenRead> {
        let open = self.open.remove(&id)?;
        self.open_bytes -= open.bytes();
        Some(open)
    }

    pub(super) fn check_invariants(&self, limits: &Limits) {
        assert!(self.count() <= limits.waiting_requests.max(1), "too many waiting reads");
        let bytes: usize = self.open.values().map(OpenRead::bytes).sum();
        assert_eq!(bytes, self.open_bytes, "bytes of open reads");
        let is_within = bytes <= limits.reading_bytes || self.open.len() == 1;
        assert!(is_within, "open reads over their bound");
        for slot in self.to_gather.keys() {
            assert!(self.by_slot.contains_key(slot), "no open read needs {slot}");
        }
        for (slot, waiting) in &self.by_slot {
            assert!(
                waiting.iter().any(|id| self.open.contains_key(id)),
                "all reads that wait for {slot} are closed"
            );
        }
        for open in self.open.values() {
            let missing = open.rows.iter().filter(|row| row.value.is_none()).count();
            assert_eq!(missing, open.missing, "rows without a value");
        }
    }
}

const fn row_bytes(key: &[u8], entry: Entry) -> usize {
    entry.payload_bytes as usize + key.len() + ROW_BYTES
}

/// Size of a row beside its key and value, in a message and while it waits.
const ROW_BYTES: usize = Op::KEY_OVERHEAD_BYTES;
