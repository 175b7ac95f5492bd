//! Serving: values that peers gather are read from this node's log and sent page by page.
//!
//! Only applied slots are served, so everything served is chosen. A slot that is not applied yet is
//! reported as missing, and is served without another request if it is applied soon. Otherwise two
//! nodes that catch up side by side, each with a shard that the other lacks, would wait for each
//! other's timers in every slot.

use super::gather::GatherLoad;
use super::{Action, CatchUp, Context};
use crate::config::Limits;
use crate::paxos::message::{ShardedValue, Want};
use crate::paxos::view::View;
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
    #[cfg(test)]
    pub(in crate::paxos) fn request_count(&self) -> usize {
        self.requests.len()
    }

    /// The requested slots behind the one for which the log is being read.
    pub(in crate::paxos) fn next_slots(&self) -> impl Iterator<Item = Slot> {
        self.requests.iter().flat_map(|serving| &serving.wants).skip(1).map(|want| want.slot)
    }

    /// The number of requested slots that are not applied here yet.
    #[cfg(test)]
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

    pub(super) fn check_invariants(&self, limits: &Limits) {
        assert!(self.requests.len() <= requests_max(limits), "too many requests for shards");
        assert!(
            self.pending.len() <= pending_max(limits),
            "too many requests for what is not applied"
        );
    }
}

impl CatchUp {
    pub(in crate::paxos) fn handle_fetch(
        &mut self,
        now: Instant,
        context: Context<'_>,
        from: u8,
        mut wants: Vec<Want>,
    ) {
        let (view, servings) = (context.view, &mut self.servings);
        // A larger request would occupy memory here. The peer asks for the rest again.
        wants.truncate(WANTS_MAX);
        if servings.requests.len() >= requests_max(view.limits()) {
            // This node is busy. It names no floor, or the peer would ask for a snapshot.
            let (floor, missing) = (Slot::ZERO, wants.iter().map(|want| want.slot).collect());
            self.actions.push_back(Action::SendShards {
                to: from,
                floor,
                missing,
                entries: Vec::new(),
            });
            return;
        }
        let until = now + view.timeouts.pending_fetch;
        for want in wants.iter().filter(|want| want.slot > view.acceptor.applied) {
            let is_full = servings.pending.len() >= pending_max(view.limits());
            if !is_full || servings.pending.contains_key(&(want.slot, from)) {
                servings.pending.insert((want.slot, from), (until, *want));
            }
        }
        self.begin_serving(context, from, wants.into());
    }

    fn begin_serving(&mut self, context: Context<'_>, to: u8, wants: VecDeque<Want>) {
        let (missing, entries) = (Vec::new(), Vec::new());
        let requests = &mut self.servings.requests;
        requests.push_back(Serving { to, wants, missing, entries, entries_bytes: 0 });
        if requests.len() == 1 {
            self.advance_serving(context);
        }
    }

    /// Serves requested slots that have been applied since the request.
    pub(in crate::paxos) fn serve_pending(&mut self, now: Instant, context: Context<'_>) {
        for (to, wants) in self.servings.take_applied(now, context.view.acceptor.applied) {
            if self.servings.requests.len() < requests_max(context.view.limits()) {
                self.begin_serving(context, to, wants);
            }
        }
    }

    /// Reads the next slot of the first request, and sends each page when it is full or complete.
    fn advance_serving(&mut self, context: Context<'_>) {
        let (acceptor, limits) = (context.view.acceptor, context.view.limits());
        let most_bytes = self.gathers.read_limit.most_bytes().min(limits.reading_bytes);
        while let Some(serving) = self.servings.requests.front_mut() {
            // On a long path, the reads of a peer have more room.
            let least_bytes =
                if context.health.links.is_far(serving.to) { most_bytes / FAR_PARTS } else { 0 };
            if let Some((load, shard_bytes)) = self.servings.served.get(&serving.to)
                && *shard_bytes >= least_bytes
                && load.is_at_both_limits(limits)
            {
                // The peer has taken large values for small ones, and will ask for fewer. To read
                // them all would stop this node, and overflow the queue to the peer.
                serving.wants.clear();
            }
            while let Some(want) = serving.wants.pop_front_if(|want| want.slot > acceptor.applied) {
                serving.missing.push(want.slot);
            }
            match serving.wants.front() {
                Some(want) if serving.entries_bytes < limits.page_bytes => {
                    return self.actions.push_back(Action::ReadForPeer(want.slot));
                }
                Some(_) => self.actions.push_back(serving.take_page(acceptor.floor)),
                None => {
                    self.actions.push_back(serving.take_page(acceptor.floor));
                    self.servings.requests.pop_front();
                }
            }
        }
        self.servings.served.clear();
    }

    /// Handles the log's answer for a slot that a peer wants.
    pub(in crate::paxos) fn continue_serving(
        &mut self,
        context: Context<'_>,
        slot: Slot,
        stored: Option<StoredValue>,
    ) {
        let view = context.view;
        if let Some(serving) = self.servings.requests.front_mut()
            && let Some(want) = serving.wants.pop_front()
        {
            assert_eq!(want.slot, slot, "reads are answered in order");
            if let Some(stored) = stored {
                let (load, shard_bytes) = self.servings.served.entry(serving.to).or_default();
                load.add(stored.meta.payload_bytes as usize);
                *shard_bytes += stored.shards.iter().map(|shard| shard.bytes.len()).sum::<usize>();
                let value = wanted_of(view, stored, want);
                // A long value has a message to itself: with others it may not fit (rule 15).
                let is_over = serving.entries_bytes + value.wire_bytes() > view.limits().page_bytes;
                if is_over && !serving.entries.is_empty() {
                    self.actions.push_back(serving.take_page(view.acceptor.floor));
                }
                serving.entries_bytes += value.wire_bytes();
                serving.entries.push(value);
            } else {
                serving.missing.push(slot);
            }
        }
        self.advance_serving(context);
    }
}

impl Serving {
    /// Takes the collected page, to be sent to the peer that asked.
    fn take_page(&mut self, floor: Slot) -> Action {
        self.entries_bytes = 0;
        let missing = std::mem::take(&mut self.missing);
        let entries = std::mem::take(&mut self.entries);
        Action::SendShards { to: self.to, floor, missing, entries }
    }
}

/// The shards of `stored` that `want` asks for.
fn wanted_of(view: View<'_>, stored: StoredValue, want: Want) -> ShardedValue {
    let StoredValue { meta, mut shards, .. } = stored;
    if want.held == Some(meta.id) {
        shards.clear();
    } else if !want.is_all && shards.len() > 1 {
        let share = view.acceptor.epochs.share(meta.shape(), view.own);
        if shards.iter().any(|shard| share.contains(shard.index)) {
            shards.retain(|shard| share.contains(shard.index));
        }
    }
    // Any k shards rebuild the value, and more might not fit a message (rule 15).
    shards.truncate(meta.code.k().into());
    ShardedValue { meta, shards }
}

/// The most requests that are served at once.
const fn requests_max(limits: &Limits) -> usize {
    limits.gathers * 2
}

/// The most requests, from all peers together, that wait for slots to be applied.
pub(in crate::paxos) const fn pending_max(limits: &Limits) -> usize {
    limits.gathers * 4
}

/// The most slots that a node asks for in one message. So many fit the shortest limit on messages
/// that a cluster file may set (rule 15).
pub(super) const WANTS_PER_MESSAGE: usize = 128;
/// The most slots that are served of one message.
pub(in crate::paxos) const WANTS_MAX: usize = 2 * WANTS_PER_MESSAGE;

/// A far peer is served this part of the most that it may read. By default, that is half a queue.
const FAR_PARTS: usize = 4;
