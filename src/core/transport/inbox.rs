//! The receive side of one peer: the packets and messages seen, and incomplete messages.
//!
//! A message is delivered at most once: its id is remembered in a range, and everything below the
//! sender's floor counts as seen. Memory is bounded: a datagram with a frame that would exceed a
//! bound is not acknowledged, so its sender tries again. Its other frames are accepted, and
//! recognized when they come again.

use crate::time::{Duration, Instant};
use crate::transport::config::TransportConfig;
use crate::transport::line::HEAD_BYTES;
use crate::transport::lossless::Run;
use crate::transport::one_way::Timestamp;
use crate::transport::outbox::reassembly_charge;
use crate::transport::partial::Partial;
use crate::transport::ranges::RangeSet;
use crate::transport::wire;
use bytes::Bytes;
use std::collections::btree_map::{BTreeMap, Entry};

/// A packet missing among this many recent ones shows that the path is losing packets.
const RECENT_PACKETS: u64 = 128;
/// So many packets are acknowledged at once, and half as many within a long message.
pub(super) const UNACKED_MAX: usize = 16;

/// Whether a packet number is new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    New,
    Duplicate,
}

/// The result of a message frame.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Taken {
    Complete(Bytes),
    Partly,
    Duplicate,
    /// A bound is reached, so the datagram must not be acknowledged.
    Refused,
    /// The frame contradicts an earlier one, or exceeds the message limit.
    Invalid,
}

/// How soon a packet must be acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    Never,
    /// It has only new, whole messages, whose answers can carry the acknowledgement.
    WithAnswer,
    /// It has a part of a long message, of which more will follow.
    WithNext,
    Soon,
    /// Its sender has asked by a ping.
    Now,
}

/// Packets that arrived after later ones, so that earlier acknowledgements do not name them.
#[derive(Clone, Copy, Debug)]
struct Late {
    lowest: u64,
    /// The first of our packets whose acknowledgement names them.
    named_from: u64,
}

/// The receive side of one peer.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    packets: RangeSet,
    run: Run,
    /// Packets below this number are no longer tracked, and count as duplicates.
    packet_floor: u64,
    /// The peer knows that packets below this number arrived, so they are not acknowledged again.
    told_below: u64,
    late: Option<Late>,
    done: RangeSet,
    partial: BTreeMap<u64, Partial>,
    /// The reassembly charge of these messages at their full lengths.
    partial_bytes: u64,
    /// Whether the peer should wait for a send grant, and whether the last acknowledgement said so.
    is_paused: bool,
    has_told_pause: bool,
    unacked_count: usize,
    ack_now: bool,
    /// A ping waits for the next acknowledgement.
    is_asked: bool,
    /// The last acknowledgement must be sent a second time.
    is_repeating: bool,
    ack_deadline: Option<Instant>,
    largest_received_at: Instant,
}

impl Inbox {
    /// Tells whether the packet was seen before.
    pub fn arrival(&self, number: u64) -> Arrival {
        if number < self.packet_floor || self.packets.contains(number) {
            Arrival::Duplicate
        } else {
            Arrival::New
        }
    }

    /// True if the packet was sent after all packets that have arrived.
    pub fn is_newest(&self, number: u64) -> bool {
        self.packets.end().is_none_or(|end| end <= number)
    }

    /// The packets that were sent after all that have arrived, up to and including this one.
    pub fn sent_since(&self, number: u64) -> u64 {
        self.packets.end().map_or(1, |end| number.saturating_add(1).saturating_sub(end))
    }

    /// Records a packet whose frames were all accepted. `next_own` is the number of our next
    /// packet.
    pub fn on_packet(
        &mut self,
        now: Instant,
        number: u64,
        next_own: u64,
        (urgency, least_delay): (Urgency, Duration),
        config: &TransportConfig,
    ) {
        let (end, gap) = (self.packets.end(), now.since(self.largest_received_at));
        let in_order = end.is_none_or(|end| end == number);
        if end.is_none_or(|end| end <= number) {
            self.largest_received_at = now;
        } else {
            let lowest = self.late.map_or(number, |late| late.lowest.min(number));
            self.late = Some(Late { lowest, named_from: next_own });
            self.told_below = self.told_below.min(number);
        }
        self.packets.insert(number, number + 1);
        if self.packets.range_count() > config.max_tracked_ranges
            && let Some(floor) = self.packets.pop_lowest()
        {
            self.packet_floor = floor;
        }
        if let Some(newest) = self.packets.descending().next() {
            self.run.note(newest);
        }
        if urgency != Urgency::Never {
            self.unacked_count += 1;
            self.is_asked |= urgency == Urgency::Now;
            self.ack_now |= !in_order || self.is_asked || self.unacked_count >= UNACKED_MAX;
            let [short, long] = [config.ack_delay(), config.lossless_ack_delay()]
                .map(|delay| delay.max(least_delay));
            let due = now
                + match urgency {
                    Urgency::WithAnswer if self.run.lets_receiver_wait() => long,
                    // On a slow link, an acknowledgement for each packet would take 6 % of the rate.
                    Urgency::WithNext => (gap * 4).clamp(short, long),
                    Urgency::Never | Urgency::WithAnswer | Urgency::Soon | Urgency::Now => short,
                };
            self.ack_deadline = Some(self.ack_deadline.map_or(due, |earlier| earlier.min(due)));
        }
    }

    /// Makes an acknowledgement that waits due now.
    pub const fn hurry(&mut self) {
        self.ack_now |= self.ack_deadline.is_some();
    }

    /// Acknowledges again, because a duplicate shows that its acknowledgement was lost.
    pub fn on_duplicate_packet(&mut self) {
        if self.packets.end().is_some() {
            self.ack_now = true;
        }
    }

    /// Records that the peer has our packet `own`, which acknowledged what had arrived below `end`.
    pub fn on_told(&mut self, own: u64, end: u64) {
        let told_below = match self.late {
            Some(late) if own < late.named_from => end.min(late.lowest),
            Some(_) | None => {
                self.late = None;
                end
            }
        };
        self.told_below = self.told_below.max(told_below);
    }

    /// Accepts a message that came in one frame.
    pub fn take_whole(
        &mut self,
        id: u64,
        bytes: &[u8],
        held: &mut u64,
        config: &TransportConfig,
    ) -> Taken {
        if bytes.len() > config.max_message_bytes {
            return Taken::Invalid;
        }
        if self.done.contains(id) {
            return Taken::Duplicate;
        }
        if !self.mark_done(id, config) {
            return Taken::Refused;
        }
        if !self.partial.is_empty() {
            self.remove_partial(id, held);
        }
        Taken::Complete(Bytes::copy_from_slice(bytes))
    }

    /// Accepts a fragment. `total_partial_bytes` is the size of all peers' incomplete messages.
    pub fn take_fragment(
        &mut self,
        (id, total, offset): (u64, u32, u32),
        fragment: &[u8],
        total_partial_bytes: &mut u64,
        config: &TransportConfig,
    ) -> Taken {
        if total as usize > config.max_message_bytes {
            return Taken::Invalid;
        }
        if self.done.contains(id) {
            return Taken::Duplicate;
        }
        let (end, is_paused) = (offset as usize + fragment.len(), self.is_paused);
        let mut reserve =
            |partial: &mut Partial| partial.reserve(end, is_paused, total_partial_bytes, config);
        let partial = match self.partial.entry(id) {
            Entry::Occupied(occupied) => occupied.into_mut(),
            Entry::Vacant(vacant) => {
                let (mut partial, charged) =
                    (Partial::new(total), self.partial_bytes + reassembly_charge(total));
                if charged > config.max_reassembly_bytes_per_peer as u64 || !reserve(&mut partial) {
                    return Taken::Refused;
                }
                self.partial_bytes = charged;
                vacant.insert(partial)
            }
        };
        if !reserve(partial) {
            return Taken::Refused;
        }
        let taken = partial.write(total, offset, fragment, config);
        if !partial.is_whole() || matches!(taken, Taken::Refused | Taken::Invalid) {
            return taken;
        }
        if !self.mark_done(id, config) {
            return Taken::Refused;
        }
        match self.remove_partial(id, total_partial_bytes) {
            Some(partial) => Taken::Complete(Bytes::from(partial.bytes)),
            None => Taken::Duplicate,
        }
    }

    /// Handles that the sender cancelled `id`. Returns false if a bound is reached.
    pub fn on_reset(&mut self, id: u64, held: &mut u64, config: &TransportConfig) -> bool {
        if !self.mark_done(id, config) {
            return false;
        }
        self.remove_partial(id, held);
        true
    }

    /// Handles that the sender will not mention messages below `floor` again.
    pub fn on_floor(&mut self, floor: u64, held: &mut u64) {
        self.done.insert(0, floor);
        while let Some((&id, _)) = self.partial.first_key_value()
            && id < floor
        {
            self.remove_partial(id, held);
        }
    }

    /// Drops every incomplete message.
    pub fn drop_partials(&mut self, held: &mut u64) {
        *held -= self.held_bytes();
        self.partial_bytes = 0;
        self.partial.clear();
    }

    /// Drops the state of the peer's incarnation.
    pub fn clear(&mut self, held: &mut u64) {
        self.drop_partials(held);
        *self = Self::default();
    }

    pub fn has_partials(&self) -> bool {
        !self.partial.is_empty()
    }

    /// The first bytes of each incomplete message. Those that have not arrived are zero or missing.
    pub fn partial_heads(&self) -> impl Iterator<Item = &[u8]> {
        self.partial.values().map(|partial| partial.bytes.as_slice())
    }

    pub fn has_partial(&self, id: u64) -> bool {
        self.partial.contains_key(&id)
    }

    /// The id and length of the oldest incomplete message that needs a send grant.
    pub fn first_long(&self) -> Option<(u64, usize)> {
        let (id, partial) = self.partial.iter().find(|(_, partial)| partial.total > HEAD_BYTES)?;
        Some((*id, partial.total as usize))
    }

    /// Sets whether acknowledgements tell the peer to wait. The end of a pause is told at once.
    pub const fn set_paused(&mut self, is_paused: bool) {
        self.ack_now |= self.has_told_pause && !is_paused;
        self.is_paused = is_paused;
    }

    /// True if an acknowledgement must be sent now, with or without data. On a path without
    /// losses, whole messages are acknowledged with their answer: a separate datagram would cost
    /// both sides a system call, and the peer a wake-up.
    pub fn is_ack_due(&self, now: Instant) -> bool {
        let is_awaited = if self.has_partials() {
            self.unacked_count >= UNACKED_MAX / 2
        } else {
            self.unacked_count >= 2 && self.has_recent_gap()
        };
        self.ack_now || is_awaited || self.ack_deadline.is_some_and(|deadline| deadline <= now)
    }

    /// When an acknowledgement will be due.
    pub fn ack_deadline(&self) -> Option<Instant> {
        self.ack_deadline
    }

    /// Appends an acknowledgement if one is due and fits. It covers all that arrived below the
    /// number returned, except what the peer already knows; 0 if it had no room for all of that.
    pub fn put_ack(
        &mut self,
        now: Instant,
        out: &mut Vec<u8>,
        limit: usize,
        held: u64,
        config: &TransportConfig,
    ) -> Option<u64> {
        let wanted = self.ack_now || self.ack_deadline.is_some();
        let room = (limit - out.len()).saturating_sub(wire::ACK_BASE_BYTES);
        if !wanted || out.len() + wire::ACK_BASE_BYTES > limit {
            return None;
        }
        let ranges = (1 + room / wire::ACK_RANGE_BYTES).min(config.max_ack_ranges);
        let times = (Timestamp::of(self.largest_received_at), now.since(self.largest_received_at));
        let free = (config.max_reassembly_bytes as u64).saturating_sub(held) + self.partial_bytes;
        let window = free.min(config.max_reassembly_bytes_per_peer as u64);
        // Only a pause is told as 0, because only its end is told without being asked.
        let window =
            if self.is_paused { 0 } else { u32::try_from(window.max(1)).unwrap_or(u32::MAX) };
        self.has_told_pause = self.is_paused;
        let is_whole = wire::put_ack(out, (&self.packets, self.told_below), times, window, ranges);
        (self.ack_deadline, self.unacked_count) = (None, 0);
        // One acknowledgement answers a whole burst. On a path with losses it is sent twice,
        // because losing it would cost the sender a timeout.
        let may_be_last = std::mem::take(&mut self.is_asked) || !self.has_partials();
        self.is_repeating = !self.is_repeating && may_be_last && self.has_recent_gap();
        self.ack_now = self.is_repeating;
        if is_whole { self.packets.end() } else { Some(0) }
    }

    /// The memory of the incomplete messages.
    pub fn held_bytes(&self) -> u64 {
        self.partial.values().map(Partial::held_bytes).sum()
    }

    pub fn check_invariants(&self, config: &TransportConfig) {
        self.packets.check_invariants();
        self.done.check_invariants();
        assert!(self.packets.range_count() <= config.max_tracked_ranges, "packet ranges");
        assert!(self.told_below <= self.packets.end().unwrap_or(0), "ack of an unseen packet");
        assert!(self.done.range_count() <= config.max_tracked_ranges + 1, "message ranges");
        let charged: u64 = self.partial.values().map(|p| reassembly_charge(p.total)).sum();
        assert_eq!(charged, self.partial_bytes, "reassembly bytes");
        assert!(charged <= config.max_reassembly_bytes_per_peer as u64, "reassembly bound");
        for (id, partial) in &self.partial {
            assert!(!self.done.contains(*id), "message {id} is done and incomplete");
            partial.check_invariants(*id, config);
        }
    }

    pub fn has_recent_gap(&self) -> bool {
        let mut ranges = self.packets.descending();
        match (ranges.next(), ranges.next()) {
            (Some((_, end)), Some((_, below))) => end - below <= RECENT_PACKETS,
            (_, None) | (None, _) => false,
        }
    }

    fn mark_done(&mut self, id: u64, config: &TransportConfig) -> bool {
        if self.done.range_count() >= config.max_tracked_ranges
            && self.done.would_add_range(id, id + 1)
        {
            return false;
        }
        self.done.insert(id, id + 1);
        true
    }

    fn remove_partial(&mut self, id: u64, held: &mut u64) -> Option<Partial> {
        let partial = self.partial.remove(&id)?;
        self.partial_bytes -= reassembly_charge(partial.total);
        *held -= partial.held_bytes();
        Some(partial)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ranges in the acknowledgement that would be sent now.
    fn named(inbox: &mut Inbox) -> Vec<(u64, u64)> {
        let (config, purpose) = (TransportConfig::for_ethernet(), wire::Purpose::Data);
        let mut out = Vec::new();
        let header = wire::Header { purpose, sender_epoch: 1, receiver_epoch: 1, packet_number: 0 };
        wire::put_header(&mut out, &header);
        inbox.ack_now = true;
        inbox.put_ack(Instant::ZERO, &mut out, 1400, 0, &config).unwrap();
        wire::seal(&mut out, 0);
        match wire::parse(&out, 0).unwrap().frames().next() {
            Some(wire::Frame::Ack(ack)) => ack.ranges().collect(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn what_the_peer_has_heard_is_not_named_again_and_what_came_late_is() {
        let config = TransportConfig::for_ethernet();
        let mut inbox = Inbox::default();
        let take = |inbox: &mut Inbox, number: u64, next_own: u64| {
            inbox.on_packet(
                Instant::ZERO,
                number,
                next_own,
                (Urgency::Soon, Duration::ZERO),
                &config,
            );
            inbox.check_invariants(&config);
        };
        for number in [0, 2, 4, 6] {
            take(&mut inbox, number, 0);
        }
        let all = vec![(6, 7), (4, 5), (2, 3), (0, 1)];
        assert_eq!(named(&mut inbox), all);
        // That acknowledgement was in our packet 0, and another one in packet 1. Packets 3 and 8
        // arrive before the peer has either.
        take(&mut inbox, 3, 2);
        take(&mut inbox, 8, 2);
        inbox.on_told(1, 7);
        assert_eq!(named(&mut inbox), [(8, 9), (6, 7), (2, 5)]);
        // Only later acknowledgements name packet 3.
        inbox.on_told(0, 7);
        assert_eq!(named(&mut inbox), [(8, 9), (6, 7), (2, 5)]);
        inbox.on_told(2, 9);
        assert_eq!(named(&mut inbox), [(8, 9)]);
        take(&mut inbox, 9, 3);
        take(&mut inbox, 1, 3);
        assert_eq!(named(&mut inbox), [(8, 10), (6, 7), (0, 5)]);
        inbox.check_invariants(&config);
    }

    #[test]
    fn an_acknowledgement_waits_for_an_answer_unless_the_sender_may_be_waiting_for_it() {
        let (config, now) = (TransportConfig::for_ethernet(), Instant::ZERO);
        let after = |packets: std::ops::Range<u64>, mut inbox: Inbox| {
            packets.for_each(|number| {
                inbox.on_packet(now, number, 0, (Urgency::Soon, Duration::ZERO), &config)
            });
            inbox
        };
        let most = UNACKED_MAX as u64;
        let whole = after(0..most - 1, Inbox::default());
        assert!(!whole.is_ack_due(now) && whole.is_ack_due(now + config.ack_delay()));
        assert!(after(0..most, Inbox::default()).is_ack_due(now));

        let mut incomplete = Inbox::default();
        assert_eq!(incomplete.take_fragment((0, 9, 0), &[1], &mut 0, &config), Taken::Partly);
        assert!(after(0..most / 2, incomplete).is_ack_due(now));

        let mut lossy = after(2..3, after(0..1, Inbox::default()));
        while lossy.put_ack(now, &mut Vec::new(), 1400, 0, &config).is_some() {}
        assert!(after(3..5, lossy).is_ack_due(now));
    }

    #[test]
    fn an_acknowledgement_without_room_for_all_tells_of_nothing_below() {
        // Ranges that are left out must be named in a later acknowledgement.
        let config = TransportConfig::for_ethernet();
        let mut inbox = Inbox::default();
        for number in 0..config.max_ack_ranges as u64 {
            inbox.on_packet(Instant::ZERO, 2 * number, 0, (Urgency::Soon, Duration::ZERO), &config);
        }
        let tells_below = |inbox: &mut Inbox| {
            inbox.ack_now = true;
            inbox.put_ack(Instant::ZERO, &mut Vec::new(), 1400, 0, &config)
        };
        assert_eq!(tells_below(&mut inbox), inbox.packets.end());
        inbox.on_packet(
            Instant::ZERO,
            2 * config.max_ack_ranges as u64,
            0,
            (Urgency::Soon, Duration::ZERO),
            &config,
        );
        assert_eq!(tells_below(&mut inbox), Some(0));
        inbox.on_told(0, 2);
        assert_eq!(tells_below(&mut inbox), inbox.packets.end());
    }

    #[test]
    fn a_message_in_many_pieces_takes_little_more_than_its_bytes_and_arrives() {
        let config = TransportConfig::for_ethernet();
        let (mut inbox, mut held) = (Inbox::default(), 0);
        let bytes: Vec<u8> = (0..8192_u32).map(|at| (at % 251) as u8).collect();
        let total = 8192;
        let mut take = |inbox: &mut Inbox, at: usize, end: usize| {
            inbox.take_fragment((7, total, at as u32), &bytes[at..end], &mut held, &config)
        };
        // Every other byte, as no honest sender would send it.
        let mut refused = 0;
        for at in (0..8192).step_by(2) {
            refused += usize::from(take(&mut inbox, at, at + 1) == Taken::Refused);
            inbox.check_invariants(&config);
        }
        assert_eq!(refused, 4096 - 24);
        // The refused bytes are sent again, the oldest first.
        for at in (0..7000).step_by(1000) {
            assert_eq!(take(&mut inbox, at, at + 1000), Taken::Partly, "{at}");
        }
        let last = take(&mut inbox, 7000, 8192);
        assert_eq!(last, Taken::Complete(Bytes::from(bytes.clone())));
        assert_eq!(held, 0);
    }
}
