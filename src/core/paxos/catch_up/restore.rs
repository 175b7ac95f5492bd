//! Index snapshots between nodes. A node installs a peer's snapshot if it misses slots that its
//! peers have dropped, that no live peer can give it, or that have more bytes than all live values. In
//! the last two cases a peer takes a new one.
//!
//! The bytes are opaque here. A snapshot covers applied slots, hence chosen ones, and a node that
//! takes it in has applied them. Its own log may hold values there that were never chosen, so these
//! slots all lie below the floor from then on. The parts come from one peer, in order. If the peer
//! replaces its snapshot meanwhile, the transfer starts again. A leader that needs a snapshot steps
//! down.

use crate::config::Epochs;
use crate::events::Level;
use crate::mutant::{Mutant, breaks, is_any};
use crate::paxos::acceptor::effects::Effect;
use crate::paxos::message::Message;
use crate::paxos::{Output, Paxos};
use crate::storage::IndexSnapshot;
use crate::time::{Duration, Instant};
use crate::types::{Bytes, Epoch, NodeSet, Record, Slot};
use std::collections::VecDeque;

/// Snapshots on their way in and out.
#[derive(Debug, Default)]
pub(in crate::paxos) struct Restoring {
    /// The slot of this node's latest durable snapshot.
    pub(in crate::paxos) stored: Slot,
    incoming: Option<IncomingSnapshot>,
    ready: Option<IndexSnapshot>,
    /// The peers that wait for a part, in the order of the reads.
    asked: VecDeque<(u8, Slot, u32)>,
    served_at: Option<Instant>,
    /// The highest applied slot that a peer asked to have covered by a snapshot.
    wanted: Slot,
    /// The peer that was asked last.
    last_asked: u8,
    /// A node that has a full disk or is too slow asks for no further snapshot before this time.
    rests_until: Instant,
}

#[derive(Debug)]
struct IncomingSnapshot {
    from: u8,
    /// The snapshot's slot; before the first part, the lowest one that would help.
    slot: Slot,
    /// The number of parts; 0 before the first one has come.
    parts: u32,
    received: Vec<Bytes>,
    try_again_at: Instant,
    tries: u32,
}

impl Restoring {
    /// Starts with a durable snapshot of `stored`; zero for none.
    pub(in crate::paxos) fn new(stored: Slot) -> Self {
        Self { stored, ..Self::default() }
    }

    /// True if a snapshot is being taken in.
    pub(in crate::paxos) const fn is_under_way(&self) -> bool {
        self.incoming.is_some() || self.ready.is_some()
    }

    /// True once a part has come.
    pub(super) fn has_begun(&self) -> bool {
        self.ready.is_some() || self.incoming.as_ref().is_some_and(|incoming| incoming.parts > 0)
    }
}

impl Paxos {
    /// Adds the records of an index snapshot of the applied state up to `slot`, or some of them in
    /// order. The snapshot counts as stored when the last of them are durable.
    pub fn persist_index(&mut self, slot: Slot, mut records: Vec<Record>, is_last: bool) {
        // No older snapshot may count after one that was installed: the log may hold values between
        // the two that were never chosen. Peers must not be told of these after a restart either.
        let base = self.effects.unstored_base().filter(|base| is_last && *base <= slot);
        if let Some(base) = base.filter(|_| !breaks(Mutant::ForgetsFloor))
            && let Some(Record::Index { floor, .. }) = records.last_mut()
        {
            *floor = base;
        }
        for record in records {
            self.effects.persist(record);
        }
        if is_last {
            self.effects.hold(Effect::Indexed { slot });
        }
    }

    /// The slot of this node's latest durable index snapshot; zero if there is none.
    pub fn stored_index(&self) -> Slot {
        self.restoring.stored
    }

    /// True if a peer is fetching this node's snapshot. Replacing it would make the peer start
    /// again.
    pub fn is_serving_index(&self, now: Instant) -> bool {
        let timeout = self.settings.timeouts.snapshot_serving;
        self.restoring.served_at.is_some_and(|at| now.since(at) < timeout)
    }

    /// The slot that the next snapshot must cover for a peer that no log can help any more; zero if
    /// no peer has asked.
    pub fn wanted_index(&self) -> Slot {
        self.restoring.wanted
    }

    /// The number of parts received of an index snapshot, and of all parts; `None` if none is
    /// coming.
    pub fn restore_progress(&self) -> Option<(u32, u32)> {
        let incoming = self.restoring.incoming.as_ref()?;
        Some((u32::try_from(incoming.received.len()).unwrap_or(u32::MAX), incoming.parts))
    }

    /// Returns an index snapshot that has come whole. The caller takes it in with
    /// [`Self::install`], or drops it.
    pub fn poll_restored(&mut self) -> Option<IndexSnapshot> {
        self.restoring.ready.take()
    }

    /// Takes every slot up to `slot` as applied by an index snapshot, with the last of `epochs` in
    /// force after it. The caller must store the snapshot as this node's own
    /// ([`Self::persist_index`]). False if the snapshot is not newer than the applied state.
    pub fn install(&mut self, now: Instant, slot: Slot, epochs: Epochs) -> bool {
        if slot <= self.acceptor.applied {
            return false;
        }
        self.step_down(now, "catches up by an index snapshot");
        self.promising.cancel();
        self.acceptor.install(slot, epochs.under_file(&self.config));
        self.effects.rebase(slot);
        self.gathers.end_missed(slot);
        self.trace(|| format!("applied up to {slot} by an index snapshot"));
        self.events.push(Level::Info, format!("has caught up to {slot} by an index snapshot"));
        self.catching_up.begin(self.acceptor.commit);
        true
    }

    /// Notes that the log may forget the slots up to `floor`.
    pub fn raise_floor(&mut self, floor: Slot) {
        assert!(floor <= self.acceptor.applied, "{floor} is not applied");
        // With a mutant active, the checkers outside must find the fault.
        let is_covered = floor <= self.restoring.stored || is_any();
        assert!(is_covered, "{floor} is above the durable snapshot {}", self.restoring.stored);
        self.acceptor.raise_floor(floor);
    }

    /// The last slot up to which all slots are settled, and may be missing or stale in the log.
    pub fn floor(&self) -> Slot {
        self.acceptor.floor
    }

    /// True if no accepted slot of this node is in doubt.
    pub fn is_sound(&self) -> bool {
        self.acceptor.doubts().is_empty()
    }

    /// The number of open slots in which this node has lost what it may have answered for; `None`
    /// if that can be any open slot. Its promises do not count there.
    pub fn doubted_slots(&self) -> Option<u64> {
        let doubts = self.acceptor.doubts();
        (!doubts.is_blind()).then_some(doubts.named().len() as u64)
    }

    /// Asks `from` for an index snapshot of `slot` or later, until that slot has come otherwise.
    pub(in crate::paxos) fn start_restore(&mut self, now: Instant, from: u8, slot: Slot) {
        if self.restoring.is_under_way() {
            return;
        }
        self.trace(|| format!("asks n{from} for an index snapshot"));
        self.restoring.last_asked = from;
        self.restoring.incoming = Some(IncomingSnapshot {
            from,
            slot,
            parts: 0,
            received: Vec::new(),
            try_again_at: now + self.settings.timeouts.fetch,
            tries: 0,
        });
        self.send(from, Message::FetchIndex { slot, part: 0 });
    }

    /// Asks a peer that `answered` for an index snapshot, if `slot` is the next one to apply. The
    /// slot was gathered in vain for long: records may be damaged while another peer is gone.
    pub(super) fn restore_in_place_of(&mut self, now: Instant, slot: Slot, answered: NodeSet) {
        let is_next = slot == self.acceptor.applied.next();
        if let Some(peer) = self.next_to_ask(answered).filter(|_| is_next) {
            self.start_restore(now, peer, slot);
        }
    }

    /// Catches up by index snapshots, because the disk has no room for shards (rule 22). They tell
    /// this node which of its values were superseded, so that it can free their space.
    pub(super) fn restore_without_room(&mut self, now: Instant) {
        if now >= self.restoring.rests_until {
            let asked = self.leader().map_or(self.contacts(), |leader| NodeSet::one(leader.0));
            self.restore_in_place_of(
                now,
                self.acceptor.applied.next(),
                asked.intersection(self.contacts()),
            );
        }
    }

    /// Asks for a snapshot if that and the live values are less than the missed slots (rule 29).
    pub(crate) fn restore_if_shorter(&mut self, now: Instant) {
        let (count, bytes) = self.missed(self.missed_until());
        let is_shorter = self.reports.state_bytes().is_some_and(|state| state < bytes);
        let is_due = now >= self.restoring.rests_until && self.followed().is_some();
        if !is_shorter || !is_due || self.home(Epoch(0)).is_none() {
            return;
        }
        let is_level = |id: &u8| self.reports.of(*id).is_some_and(|own| !own.is_catching_up);
        let peers: NodeSet = self.contacts().without(self.silent).iter().filter(is_level).collect();
        if let Some(peer) = self.next_to_ask(peers) {
            // A follower may not have applied the last of these slots yet.
            let slot = Slot(self.acceptor.applied.0 + count - count / 8);
            self.start_restore(now, peer, slot);
        }
    }

    /// The one of `peers` whose turn it is to give a snapshot.
    fn next_to_ask(&self, peers: NodeSet) -> Option<u8> {
        peers.iter().find(|id| *id > self.restoring.last_asked).or_else(|| peers.iter().next())
    }

    /// Asks a peer again that has not answered, and gives it up after some tries.
    pub(super) fn tick_restore(&mut self, now: Instant) {
        let (resend, applied) = (self.settings.timeouts.fetch, self.acceptor.applied);
        let is_coming = |incoming: &IncomingSnapshot| {
            // An older program queues its answer behind other messages.
            self.links.index_senders.contains(incoming.from)
                || self.reports.of(incoming.from).is_none()
                    && self.is_receiving_answer(incoming.from, incoming.try_again_at)
        };
        let is_coming = self.restoring.incoming.as_ref().is_some_and(is_coming);
        let incoming = self.restoring.incoming.as_mut().filter(|incoming| incoming.slot > applied);
        let Some(incoming) = incoming else {
            // The slots came otherwise.
            self.restoring.incoming = None;
            return;
        };
        if incoming.try_again_at > now || is_coming {
            return;
        }
        incoming.tries += 1;
        incoming.try_again_at = now + resend * (incoming.tries + 1);
        let (from, slot) = (incoming.from, incoming.slot);
        let part = u32::try_from(incoming.received.len()).unwrap_or(u32::MAX);
        if incoming.tries > TRIES_MAX {
            self.restoring.incoming = None;
            return;
        }
        self.send(from, Message::FetchIndex { slot, part });
    }

    /// True if [`Self::tick_restore`] has something to do.
    pub(in crate::paxos) fn is_restoring(&self) -> bool {
        self.restoring.incoming.is_some()
    }

    pub(in crate::paxos) fn handle_index_part(
        &mut self,
        now: Instant,
        from: u8,
        (slot, part, parts): (Slot, u32, u32),
        bytes: Bytes,
    ) {
        let applied = self.acceptor.applied;
        let next_try = now + self.settings.timeouts.fetch;
        let Some(incoming) =
            self.restoring.incoming.as_mut().filter(|incoming| incoming.from == from)
        else {
            return;
        };
        let is_first = part == 0 && (incoming.parts == 0 || incoming.slot != slot);
        let is_next = incoming.slot == slot && incoming.parts == parts;
        let is_next = is_next && part as usize == incoming.received.len();
        if parts == 0 || slot <= applied {
            // The peer has no snapshot, or none that helps. The next peer that is asked for slots
            // will say what it has.
            self.restoring.incoming = None;
            return;
        }
        if is_first {
            (incoming.slot, incoming.parts) = (slot, parts);
            incoming.received.clear();
        } else if !is_next {
            return;
        }
        incoming.received.push(bytes);
        (incoming.tries, incoming.try_again_at) = (0, next_try);
        let count = u32::try_from(incoming.received.len()).unwrap_or(u32::MAX);
        if count < parts {
            self.send(from, Message::FetchIndex { slot, part: count });
        } else if let Some(incoming) = self.restoring.incoming.take() {
            let total = incoming.received.iter().map(Bytes::len).sum();
            let mut whole = Vec::with_capacity(total);
            self.restoring.rests_until = now + PAUSE + Duration::from_micros(total as u64);
            // Each part is freed once it is copied.
            incoming.received.into_iter().for_each(|part| whole.extend_from_slice(&part));
            self.restoring.ready = Some(IndexSnapshot { slot, bytes: whole.into() });
        }
        if is_first {
            self.step_down(now, "is too far behind to lead");
        }
    }

    pub(in crate::paxos) fn handle_fetch_index(
        &mut self,
        now: Instant,
        from: u8,
        slot: Slot,
        part: u32,
    ) {
        let stored = self.restoring.stored;
        if stored == Slot::ZERO || stored < slot {
            if slot > Slot::ZERO && slot <= self.acceptor.applied {
                // The peer repeats its request, and finds the snapshot that this node takes now.
                self.restoring.wanted = self.restoring.wanted.max(slot);
                return;
            }
            let (part, parts, bytes) = (0, 0, Bytes::new());
            return self.send(from, Message::IndexPart { slot: stored, part, parts, bytes });
        }
        // Each peer has one read at a time.
        if self.restoring.asked.iter().any(|(node, _, _)| *node == from) {
            return;
        }
        self.restoring.served_at = Some(now);
        let part = if slot == stored { part } else { 0 };
        self.restoring.asked.push_back((from, stored, part));
        self.outputs.push_back(Output::ReadIndex { slot: stored, part });
    }

    /// Handles the answer to the oldest unanswered [`Output::ReadIndex`]: the number of parts, and
    /// the part that was asked for.
    pub fn handle_index_read(&mut self, part_read: Option<(u32, Bytes)>) {
        let Some((to, slot, part)) = self.restoring.asked.pop_front() else { return };
        let (parts, bytes) = part_read.unwrap_or((0, Bytes::new()));
        self.send(to, Message::IndexPart { slot, part, parts, bytes });
    }
}

/// The number of unanswered requests for a part after which a peer is given up.
const TRIES_MAX: u32 = 6;
/// The pause between the snapshots that a node chooses to take, beside a second for each megabyte.
const PAUSE: Duration = Duration::from_secs(1);
