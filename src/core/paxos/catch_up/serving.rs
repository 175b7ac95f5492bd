//! Serving: values that peers gather are read from this node's log and sent page by page.
//!
//! Only applied slots are served, so everything served is chosen. A slot that is not applied yet is
//! reported as missing, and is served without another request if it is applied soon. Otherwise two
//! nodes that catch up side by side, each with a shard that the other lacks, would wait for each
//! other's timers in every slot.

use super::gather::GatherLoad;
use crate::paxos::message::{Message, ShardedValue, Want};
use crate::paxos::{Paxos, ReadPurpose};
use crate::storage::StoredValue;
use crate::time::Instant;
use crate::types::Slot;
use std::collections::{BTreeMap, VecDeque};

/// A peer's request for slots.
#[derive(Debug)]
struct Serving {
    to: u8,
    wants: VecDeque<Want>,
    missing: Vec<Slot>,
    entries: Vec<ShardedValue>,
    entries_bytes: usize,
}

/// What peers have asked for and were not sent yet.
#[derive(Debug, Default)]
pub(in crate::paxos) struct Servings {
    /// The requests in the order of their coming. The log is read for the first one.
    requests: VecDeque<Serving>,
    /// Requested slots that are not applied here yet, with the time until which the peer waits.
    pending: BTreeMap<(Slot, u8), (Instant, Want)>,
    /// The values read for each peer since `requests` was empty, and the bytes of their shards.
    served: BTreeMap<u8, (GatherLoad, usize)>,
}

impl Servings {
    /// The number of requests that are being served.
    pub(in crate::paxos) fn request_count(&self) -> usize {
        self.requests.len()
    }

    /// The requested slots behind the one for which the log is being read.
    pub(in crate::paxos) fn next_slots(&self) -> impl Iterator<Item = Slot> {
        self.requests.iter().flat_map(|serving| &serving.wants).skip(1).map(|want| want.slot)
    }

    /// The number of requested slots that are not applied here yet.
    pub(in crate::paxos) fn pending_count(&self) -> usize {
        self.pending.len()
    }

    /// Takes out the pending slots that are applied now, by id of the peer that wants them.
    fn take_applied(&mut self, now: Instant, applied: Slot) -> BTreeMap<u8, VecDeque<Want>> {
        let mut due: BTreeMap<u8, VecDeque<Want>> = BTreeMap::new();
        if self.pending.first_key_value().is_none_or(|((slot, _), _)| *slot > applied) {
            return due;
        }
        let later = self.pending.split_off(&(applied.next(), 0));
        for ((_, to), (until, want)) in std::mem::replace(&mut self.pending, later) {
            // After this time the peer has asked again.
            if now <= until {
                due.entry(to).or_default().push_back(want);
            }
        }
        self.pending.retain(|_, (until, _)| now <= *until);
        due
    }
}

impl Paxos {
    pub(in crate::paxos) fn handle_fetch(&mut self, now: Instant, from: u8, mut wants: Vec<Want>) {
        // A larger request would occupy memory here. The peer asks for the rest again.
        wants.truncate(WANTS_MAX);
        if self.servings.requests.len() >= self.limits().gathers * 2 {
            // This node is busy. It names no floor, or the peer would ask for a snapshot.
            let (applied, floor) = (self.acceptor.applied, Slot::ZERO);
            let missing = wants.iter().map(|want| want.slot).collect();
            self.send(from, Message::Shards { applied, floor, missing, entries: Vec::new() });
            return;
        }
        self.keep_wants(now, from, &wants);
        self.begin_serving(from, wants.into());
    }

    fn begin_serving(&mut self, to: u8, wants: VecDeque<Want>) {
        let (missing, entries) = (Vec::new(), Vec::new());
        let requests = &mut self.servings.requests;
        requests.push_back(Serving { to, wants, missing, entries, entries_bytes: 0 });
        if requests.len() == 1 {
            self.advance_serving();
        }
    }

    fn keep_wants(&mut self, now: Instant, to: u8, wants: &[Want]) {
        let until = now + self.settings.timeouts.pending_fetch;
        for want in wants.iter().filter(|want| want.slot > self.acceptor.applied) {
            let is_full = self.servings.pending.len() >= self.pending_wants_max();
            if !is_full || self.servings.pending.contains_key(&(want.slot, to)) {
                self.servings.pending.insert((want.slot, to), (until, *want));
            }
        }
    }

    /// The most requests, from all peers together, that wait for slots to be applied.
    pub(in crate::paxos) fn pending_wants_max(&self) -> usize {
        self.config.limits.gathers * 4
    }

    /// Serves requested slots that have been applied since the request.
    pub(in crate::paxos) fn serve_pending_wants(&mut self, now: Instant) {
        for (to, wants) in self.servings.take_applied(now, self.acceptor.applied) {
            if self.servings.requests.len() < self.limits().gathers * 2 {
                self.begin_serving(to, wants);
            }
        }
    }

    /// Reads the next slot of the first request, and sends each page when it is full or complete.
    fn advance_serving(&mut self) {
        let most_bytes = self.gathers.read_limit.most_bytes().min(self.limits().reading_bytes);
        while let Some(serving) = self.servings.requests.front_mut() {
            // On a long path, the reads of a peer have more room.
            let least_bytes =
                if self.links.is_far(serving.to) { most_bytes / FAR_PARTS } else { 0 };
            let served = self.servings.served.get(&serving.to).filter(|to| to.1 >= least_bytes);
            if served.is_some_and(|(served, _)| served.fills_both_rooms(&self.config.limits)) {
                // The peer has taken large values for small ones, and will ask for fewer. To read
                // them all would stop this node, and overflow the queue to the peer.
                serving.wants.clear();
            }
            let (applied, floor) = (self.acceptor.applied, self.acceptor.floor);
            let page_bytes = self.config.limits.page_bytes;
            while serving.wants.front().is_some_and(|want| want.slot > applied) {
                serving.missing.extend(serving.wants.pop_front().map(|want| want.slot));
            }
            let is_done = serving.wants.is_empty();
            if is_done || serving.entries_bytes >= page_bytes {
                let (to, page) = serving.take_page(applied, floor);
                self.send(to, page);
                if is_done {
                    self.servings.requests.pop_front();
                }
                continue;
            }
            let slot = serving.wants[0].slot;
            self.read(slot, ReadPurpose::Serve);
            return;
        }
        self.servings.served.clear();
    }

    /// Handles the log's answer for a slot that a peer wants.
    pub(in crate::paxos) fn continue_serving(&mut self, slot: Slot, stored: Option<StoredValue>) {
        let (applied, floor) = (self.acceptor.applied, self.acceptor.floor);
        let page_bytes = self.config.limits.page_bytes;
        let mut page = None;
        if let Some(serving) = self.servings.requests.front_mut()
            && let Some(want) = serving.wants.pop_front()
        {
            assert_eq!(want.slot, slot, "reads are answered in order");
            match stored {
                Some(StoredValue { meta, mut shards, .. }) => {
                    let (served, shard_bytes) = self.servings.served.entry(serving.to).or_default();
                    served.add(meta.payload_bytes as usize);
                    *shard_bytes += shards.iter().map(|shard| shard.bytes.len()).sum::<usize>();
                    if want.held == Some(meta.id) {
                        shards.clear();
                    } else if !want.is_all && shards.len() > 1 {
                        let share = self.acceptor.epochs.share(meta.shape(), self.own);
                        if shards.iter().any(|shard| share.contains(shard.index)) {
                            shards.retain(|shard| share.contains(shard.index));
                        }
                    }
                    // Any k shards rebuild the value, and more might not fit a message (rule 15).
                    shards.truncate(meta.code.k().into());
                    let value = ShardedValue { meta, shards };
                    let value_bytes = value.wire_bytes();
                    // A long value has a message to itself: with others it may not fit (rule 15).
                    let is_over = serving.entries_bytes + value_bytes > page_bytes;
                    if is_over && !serving.entries.is_empty() {
                        page = Some(serving.take_page(applied, floor));
                    }
                    serving.entries_bytes += value_bytes;
                    serving.entries.push(value);
                }
                None => serving.missing.push(slot),
            }
        }
        if let Some((to, page)) = page {
            self.send(to, page);
        }
        self.advance_serving();
    }
}

impl Serving {
    /// Takes the collected page as a message to the peer that asked.
    fn take_page(&mut self, applied: Slot, floor: Slot) -> (u8, Message) {
        self.entries_bytes = 0;
        let missing = std::mem::take(&mut self.missing);
        let entries = std::mem::take(&mut self.entries);
        (self.to, Message::Shards { applied, floor, missing, entries })
    }
}

/// The most slots that a node asks for in one message. So many fit the shortest limit on messages
/// that a cluster file may set (rule 15).
pub(super) const WANTS_PER_MESSAGE: usize = 128;
/// The most slots that are served of one message.
pub(in crate::paxos) const WANTS_MAX: usize = 2 * WANTS_PER_MESSAGE;

/// A far peer is served this part of the most that it may read. By default, that is half a queue.
const FAR_PARTS: usize = 4;
