//! The methods by which a driver reaches `health`, `spreading` and `catch_up`. Each only forwards.

use super::VoterReport;
use super::catch_up::gather::Gathered;
use super::health::{Health, LinkReport, Links};
use super::message::{DispersalId, Message, RequestId};
use super::spreading::{Ended, Offered, Put, Spreading};
use super::{Features, Paxos};
use crate::config::InFlightLimit;
use crate::storage::IndexSnapshot;
use crate::time::{Duration, Instant};
use crate::types::{Bytes, NodeSet, Shape, Slot};

/// What a peer's greeting says of its program, its disk and its link.
pub(crate) struct PeerReport {
    pub(crate) features: Features,
    /// True if its promises do not count in some slots (rule 13).
    pub(crate) is_doubting: bool,
    pub(crate) is_full: bool,
    pub(crate) link: Option<LinkReport>,
    /// Only a full greeting has this, and none of release 0.1.2.
    pub(crate) voter: Option<VoterReport>,
}

/// The health of links and peers.
impl Paxos {
    pub(crate) const fn health(&self) -> &Health {
        &self.health
    }

    /// The time by which silence may exceed the election timeout. It is zero on fast links.
    pub(crate) fn grace(&self) -> Duration {
        self.health.links.grace(&self.settings.timeouts)
    }

    pub(crate) fn handle_links(&mut self, links: Links) {
        self.health.links = links;
    }

    /// Sets the nodes whose large messages have come in part. The driver calls this before
    /// [`Self::handle_timeout`].
    pub const fn handle_receiving(&mut self, senders: NodeSet) {
        self.health.senders = senders;
    }

    /// Sets whether this node sends the members about as much as it has lately sent at most, and
    /// whether its link is saturated.
    pub(crate) const fn handle_link_use(&mut self, is_sending_fully: bool, is_saturated: bool) {
        (self.health.is_sending_fully, self.health.is_saturated) = (is_sending_fully, is_saturated);
    }

    pub(crate) fn handle_peer_report(&mut self, now: Instant, node: u8, report: &PeerReport) {
        self.features.note(node, report.features);
        self.health.reports.note(now, node, report.link);
        self.health.doubting.set(node, report.is_doubting);
        self.health.reported_full.set(node, report.is_full);
        if let Some(voter) = report.voter {
            self.handle_voter_report(now, node, voter);
        }
    }

    /// Sets the sending time of the oldest message still on its way to `node`; `None` if all have
    /// arrived or were given up. A leader's driver calls this before [`Self::handle_timeout`].
    pub fn handle_under_way(&mut self, node: u8, since: Option<Instant>) {
        self.health.followers.note_under_way(node, since);
    }

    /// Sets the time for which the transport of `node` has owed an acknowledgement.
    pub(crate) fn handle_silence(&mut self, node: u8, silence: Duration) {
        self.health.followers.note_silence(node, silence);
    }

    /// Takes the followers that this node has just left out or lost.
    pub(crate) fn take_unserved(&mut self) -> NodeSet {
        std::mem::take(&mut self.health.unserved)
    }
}

/// The spreading of values.
impl Paxos {
    pub(crate) const fn spreading(&self) -> &Spreading {
        &self.spreading
    }

    /// Tells the followers of the commit without the usual wait, because reads of theirs need it.
    pub(crate) fn tell_commit(&mut self, now: Instant) {
        self.spreading.replicator.notify_commit(now);
    }

    /// True if this node may take a put now, while it hears the members `reached`.
    pub(crate) fn can_disperse(&self, reached: NodeSet) -> bool {
        self.spreading_context().can_disperse(reached)
    }

    /// True if this node has the bandwidth and the memory for another put of `payload_bytes`.
    pub(crate) fn has_room_to_disperse(&self, payload_bytes: usize) -> bool {
        self.spreading.has_capacity_for_put(self.spreading_context(), payload_bytes)
    }

    /// The bytes that this node admits within `waiting_queue`.
    pub(crate) fn bytes_admitted_soon(&self) -> usize {
        self.spreading.bytes_admitted_soon(self.view())
    }

    /// Codes a put and sends its shards, if [`Self::can_disperse`].
    pub(crate) fn disperse(&mut self, now: Instant, put: Put, reached: NodeSet) {
        self.run_spreading(now, |spreading, context, coders| {
            spreading.disperse(now, context, coders, put, reached)
        });
    }

    /// Looks after the puts that this node has taken. `is_moving` tells if shards are on their way.
    pub(crate) fn tick_entered(
        &mut self,
        now: Instant,
        reached: NodeSet,
        is_moving: impl Fn(DispersalId) -> bool,
    ) {
        self.run_spreading(now, |spreading, context, _| {
            spreading.tick_entered(now, context, reached, is_moving)
        });
    }

    /// Drops what has waited too long, and advises the entry nodes that wait.
    pub(crate) fn tick_dispersals(&mut self, now: Instant) {
        let (spreading, context, _) = self.spreading_mut();
        spreading.expire(now, context);
    }

    /// Forgets all dispersals of a request that was applied.
    pub(crate) fn forget_dispersals(&mut self, now: Instant, request: RequestId) {
        let (spreading, context, _) = self.spreading_mut();
        spreading.forget(now, context, request);
    }

    /// Returns the next put of this entry node that has ended without being applied.
    pub(crate) fn poll_ended(&mut self) -> Option<Ended> {
        self.spreading.poll_ended()
    }

    /// Returns the next put that enough members have buffered. The caller proposes or declines it.
    pub(crate) fn poll_offered(&mut self) -> Option<Offered> {
        self.spreading.poll_offered()
    }

    /// Tells the entry node that `id` will not be proposed.
    pub(crate) fn decline_offer(&mut self, id: DispersalId) {
        self.spreading.decline(id);
    }

    /// The time for which the shards of a chosen value may still be on their way to a member.
    pub(crate) fn shard_deadline(&self) -> Duration {
        self.health.links.shard_deadline(&self.settings.timeouts)
    }
}

/// Catching up, and gathers for reads and repairs.
impl Paxos {
    /// Starts to gather the payload of an applied slot, which [`Self::poll_gathered`] returns.
    /// False if too many gathers are under way; the caller then asks again later.
    pub fn gather_payload(&mut self, now: Instant, slot: Slot, payload_bytes: usize) -> bool {
        let is_slow_to_decode = self.coders.backend.is_slow_to_decode();
        self.run_catch_up(now, |catch_up, context| {
            catch_up.gather_for_read(now, context, slot, payload_bytes, is_slow_to_decode)
        })
    }

    /// Asks peers for the shards of a read before the own log answers, so that all disks work at
    /// once. That log has `held_bytes` of the payload.
    pub(crate) fn ask_ahead(
        &mut self,
        now: Instant,
        slot: Slot,
        payload_bytes: usize,
        held_bytes: usize,
    ) {
        let (catch_up, context, _) = self.catch_up_mut();
        catch_up.ask_ahead(now, context, slot, payload_bytes, held_bytes);
    }

    /// Ends the gather of `slot` for a read that has given up.
    pub fn cancel_gather(&mut self, slot: Slot) {
        if slot <= self.acceptor.applied {
            self.catch_up.cancel_read(slot);
        }
    }

    /// Returns the next payload that was gathered for a read.
    pub fn poll_gathered(&mut self) -> Option<Gathered> {
        self.catch_up.poll_gathered()
    }

    /// True while the shards of `slot` are on their way, however slowly.
    pub(crate) fn are_shards_coming(&self, now: Instant, slot: Slot) -> bool {
        self.catch_up.are_shards_coming(now, self.catch_up_context(), slot)
    }

    /// The bytes that may be gathered for reads at once.
    pub(crate) const fn read_limit(&self) -> &InFlightLimit {
        self.catch_up.read_limit()
    }

    /// Ends the repair of `slot`, whose value is superseded.
    pub fn cancel_repair(&mut self, slot: Slot) {
        self.catch_up.cancel_repair(slot);
    }

    /// Returns the next slot whose shards were recorded anew, with the shape of its value.
    pub fn poll_repaired(&mut self) -> Option<(Slot, Shape)> {
        self.catch_up.poll_repaired()
    }

    /// The last chosen slot that counts as missed. Later ones may be on their way.
    pub(crate) fn missed_until(&self) -> Slot {
        self.catch_up.missed_until(self.catch_up_context())
    }

    /// The number of slots up to `until` whose values are not here, and about their bytes.
    pub(crate) fn missed(&self, until: Slot) -> (u64, u64) {
        self.catch_up.missed(self.view(), until)
    }

    /// The mean length of the values that this node has lately accepted or fetched.
    pub(crate) fn usual_value_bytes(&self) -> u32 {
        self.catch_up.missed.usual_bytes()
    }

    /// Notes that the follower `from` has passed a value on.
    pub(crate) const fn note_relay(&mut self, now: Instant, from: u8) {
        self.catch_up.note_relay(now, from);
    }

    /// Lets other members get the next long value first (rule 37).
    pub(crate) const fn rotate_precedence(&mut self) {
        self.spreading.rotate_precedence();
    }

    /// The percentage of a busy path that `message` is assured of, if it helps `to` to catch up.
    pub(crate) fn background_share(&self, to: u8, message: &Message) -> Option<u8> {
        super::catch_up::background_share(&self.health, to, message)
    }

    /// Asks for a snapshot if that and the live values are less than the missed slots (rule 29).
    pub(crate) fn restore_if_shorter(&mut self, now: Instant) {
        self.run_catch_up(now, |catch_up, context| catch_up.restore_if_shorter(now, context));
    }

    /// True if a peer is fetching this node's snapshot. Replacing it would make the peer start
    /// again.
    pub fn is_serving_index(&self, now: Instant) -> bool {
        self.catch_up.restoring.is_serving(now, &self.settings.timeouts)
    }

    /// The slot that the next snapshot must cover for a peer that no log can help any more; zero if
    /// no peer has asked.
    pub fn wanted_index(&self) -> Slot {
        self.catch_up.restoring.wanted()
    }

    /// The number of parts received of an index snapshot, and of all parts; `None` if none is
    /// coming.
    pub fn restore_progress(&self) -> Option<(u32, u32)> {
        self.catch_up.restoring.progress()
    }

    /// Returns an index snapshot that has come whole. The caller takes it in with
    /// [`Self::install`], or drops it.
    pub fn poll_restored(&mut self) -> Option<IndexSnapshot> {
        self.catch_up.restoring.take_ready()
    }

    /// Handles the answer to the oldest unanswered [`super::Output::ReadIndex`]: the number of parts,
    /// and the part that was asked for.
    pub fn handle_index_read(&mut self, part_read: Option<(u32, Bytes)>) {
        if let Some((to, part)) = self.catch_up.restoring.handle_read(part_read) {
            self.send(to, part.into());
        }
    }

    /// The number of values rebuilt from shards of peers since the start.
    pub fn rebuilt_count(&self) -> u64 {
        self.catch_up.rebuilt_count
    }

    /// The number of requests for a value's shards that were made because a peer was late. If that
    /// peer answers after all, each costs at most the value's bytes once more.
    pub fn late_request_count(&self) -> u64 {
        self.catch_up.late_request_count
    }
}
