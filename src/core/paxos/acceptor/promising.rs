//! Phase 1 at the acceptor: it reads back what it accepted and sends it in pages (rules 6, 13).

use crate::config::Configuration;
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::message::{Message, Promise, PromiseEntry, ShardedValue};
use crate::paxos::{Paxos, ReadPurpose};
use crate::storage::StoredValue;
use crate::time::Instant;
use crate::types::{Ballot, ShardSet, Slot};
use std::collections::VecDeque;

/// The promise that this node prepares. There is one at a time, for the latest candidate.
#[derive(Debug, Default)]
pub(in crate::paxos) struct Promising {
    job: Option<PromiseJob>,
    /// The number of jobs started so far.
    job_count: u64,
    /// The ballot and attempt that the latest job answers.
    answered: (Ballot, u64),
}

impl Promising {
    /// Gives up a promise that is not complete.
    pub(in crate::paxos) fn cancel(&mut self) {
        self.job = None;
    }
}

/// A promise on its way. Its slots are read back one after the other.
#[derive(Debug)]
struct PromiseJob {
    /// The number of the job, which tells its reads from those of jobs that it has replaced.
    id: u64,
    to: u8,
    ballot: Ballot,
    attempt: u64,
    page: u32,
    applied: Slot,
    configuration: Configuration,
    /// What the first pages say of damaged slots, as far as it is on no page yet.
    damaged: VecDeque<PromiseEntry>,
    /// The slots that are still to be read.
    slots: VecDeque<Slot>,
    entries: Vec<PromiseEntry>,
    entries_bytes: usize,
    /// True after each page, until there is room for the next one on its way.
    is_paused: bool,
    /// The ballot and the shards of the slot that is being read, as of the request.
    expected: Option<(Ballot, ShardSet)>,
}

impl Paxos {
    pub(in crate::paxos) fn handle_prepare(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        attempt: u64,
        released: Ballot,
    ) {
        if self.is_turned_away(from) {
            return;
        }
        let promised = self.acceptor.promised;
        if ballot < promised || ballot.owner().0 != from {
            self.send(from, Message::Nack { promised });
            return;
        }
        if self.acceptor.is_stateless() {
            self.trace(|| format!("its state is lost: no promise for {ballot}"));
            return;
        }
        if ballot > promised && self.granted.binds(now, released) {
            self.trace(|| format!("bound by a lease: no promise for {ballot}"));
            return;
        }
        if ballot > promised {
            self.promise(ballot);
            self.step_down(now, "a candidate has a higher ballot");
            self.leader = None;
            self.reset_election(now);
        }
        self.effects.hold(super::effects::Effect::Promise { to: from, ballot, attempt });
    }

    /// Reads back what was accepted, once the promise is durable, and then answers.
    pub(in crate::paxos) fn start_promise(
        &mut self,
        now: Instant,
        to: u8,
        ballot: Ballot,
        attempt: u64,
    ) {
        // Each attempt has one answer, even if asked twice: pages of two answers do not fit
        // together.
        if ballot != self.acceptor.promised || (ballot, attempt) <= self.promising.answered {
            return;
        }
        self.promising.answered = (ballot, attempt);
        let mut damaged = VecDeque::new();
        let doubts = self.acceptor.doubts();
        let is_long = doubts.named().len() > FAULTY_NAMED_MAX;
        if (doubts.is_blind() || is_long) && !breaks(Mutant::HidesDamage) {
            damaged.push_back(PromiseEntry::AllFaulty);
        }
        let faulty = doubts.named().iter().filter(|_| !is_long && !breaks(Mutant::HidesDamage));
        damaged.extend(faulty.map(|slot| PromiseEntry::Faulty { slot: *slot }));
        self.promising.job_count += 1;
        let applied = self.acceptor.applied;
        let is_told = to == self.own || applied == Slot::ZERO || !breaks(Mutant::HidesApplied);
        let job = PromiseJob {
            id: self.promising.job_count,
            to,
            ballot,
            attempt,
            page: 0,
            applied: if is_told { applied } else { Slot::ZERO },
            configuration: self.acceptor.epochs.current.clone(),
            damaged,
            slots: self
                .acceptor
                .entries()
                .iter()
                .map(|(slot, _)| slot)
                .filter(|slot| !doubts.named().contains(slot))
                .collect(),
            entries: Vec::new(),
            entries_bytes: 0,
            is_paused: false,
            expected: None,
        };
        // Only the latest promise is worth sending.
        self.promising.cancel();
        self.advance_promise(now, job);
    }

    /// The node that waits for the next page of a promise, once the driver has the last one.
    pub fn promises_to(&self) -> Option<u8> {
        let job = self.promising.job.as_ref().filter(|job| job.is_paused)?;
        self.effects.ready.is_empty().then_some(job.to)
    }

    /// Continues a promise whose last page was sent. The driver calls this when there is room for
    /// the next page, because a page that is refused is not sent again.
    pub fn resume_promise(&mut self, now: Instant) {
        if let Some(mut job) = self.promising.job.take_if(|job| job.is_paused) {
            job.is_paused = false;
            self.advance_promise(now, job);
        }
    }

    fn advance_promise(&mut self, now: Instant, mut job: PromiseJob) {
        while !job.is_paused
            && let Some(entry) = job.damaged.pop_front()
        {
            self.add_entry(now, &mut job, entry);
        }
        if job.is_paused {
            self.promising.job = Some(job);
            return;
        }
        match job.slots.pop_front() {
            Some(slot) => {
                let purpose = ReadPurpose::Promise { job: job.id };
                job.expected = self.newest_record(slot);
                self.promising.job = Some(job);
                self.read(slot, purpose);
            }
            None => self.send_page(now, &mut job, true),
        }
    }

    /// The ballot and the shards that the log's records of `slot` must show.
    fn newest_record(&self, slot: Slot) -> Option<(Ballot, ShardSet)> {
        let entry = self.acceptor.entries().get(slot);
        let entry = entry.filter(|entry| !entry.is_chosen || !breaks(Mutant::AnswersOlderOfChosen));
        entry.map(|entry| (entry.ballot, entry.held))
    }

    /// Handles the log's answer for one slot of a promise.
    pub(in crate::paxos) fn continue_promise(
        &mut self,
        now: Instant,
        id: u64,
        slot: Slot,
        stored: Option<StoredValue>,
    ) {
        // A new attempt may begin while the job before still waits for a read. The answer to that
        // read is ignored, or it would stand for a slot that the new job has yet to read.
        let Some(mut job) = self.promising.job.take_if(|job| job.id == id) else { return };
        let claimed_by = |stored: &StoredValue| {
            let intact: ShardSet = stored.shards.iter().map(|shard| shard.index).collect();
            intact.union(stored.damaged)
        };
        // A slot may have several records. If the newest is lost, the log answers with an older
        // one, which must not count (rule 13). A busy log may answer late, and then lacks what was
        // accepted since the request. That came after the promise, which need not report it.
        let states = [job.expected, self.newest_record(slot)];
        let stored = stored.filter(|stored| {
            let is_newest = states.iter().any(|state| {
                state.is_none_or(|(ballot, held)| {
                    stored.ballot >= ballot && claimed_by(stored).contains_all(held)
                })
            });
            enforced(Rule::NewestRecordAnswers, is_newest)
        });
        let entry = match stored {
            Some(stored) => {
                // Damaged shards are claimed, since they may have counted, but not held, so that
                // they are accepted again.
                self.acceptor.lose_shards(slot, stored.damaged);
                let claimed = claimed_by(&stored);
                let mut value = ShardedValue { meta: stored.meta, shards: stored.shards };
                // With k shards the value can be rebuilt, and fits a message.
                value.shards.truncate(usize::from(value.meta.code.k()));
                PromiseEntry::Accepted { ballot: stored.ballot, claimed, value }
            }
            None => {
                self.acceptor.lose(slot);
                PromiseEntry::Faulty { slot }
            }
        };
        self.add_entry(now, &mut job, entry);
        self.advance_promise(now, job);
    }

    /// Adds an entry to the open page, or to the next one if the page would be too long.
    fn add_entry(&mut self, now: Instant, job: &mut PromiseJob, entry: PromiseEntry) {
        let bytes = match &entry {
            PromiseEntry::Accepted { value, .. } => ENTRY_BYTES + value.wire_bytes(),
            PromiseEntry::Faulty { .. } | PromiseEntry::AllFaulty => ENTRY_BYTES,
        };
        if job.entries_bytes + bytes > self.limits().page_bytes && !job.entries.is_empty() {
            self.send_page(now, job, false);
        }
        job.entries_bytes += bytes;
        job.entries.push(entry);
    }

    fn send_page(&mut self, now: Instant, job: &mut PromiseJob, is_last: bool) {
        let promise = Promise {
            ballot: job.ballot,
            attempt: job.attempt,
            page: job.page,
            is_last,
            applied: job.applied,
            configuration: job.configuration.clone(),
            entries: std::mem::take(&mut job.entries),
        };
        job.page += 1;
        job.entries_bytes = 0;
        job.is_paused = !is_last && job.to != self.own;
        if job.to == self.own {
            let own = self.own;
            self.handle_promise(now, own, promise);
        } else {
            self.send(job.to, Message::Promise(promise));
        }
    }
}

/// Size of an entry without its value: kind, ballot and claimed shards.
const ENTRY_BYTES: usize = 1 + 9 + 8;
/// The most faulty slots that a promise names. With more of them it calls every slot faulty.
const FAULTY_NAMED_MAX: usize = 4096;
