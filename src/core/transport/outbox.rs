//! The messages to one peer: queued, partly sent, or waiting for acknowledgement.
//!
//! Each byte of a message is either unsent, or named by an item in flight or in the retransmission
//! queue, or acknowledged. Messages that fit a datagram are sent whole and precede larger ones.
//! Larger ones come first in every fourth datagram, so neither kind starves the other. Background
//! messages have a queue of their own, which comes first in its share of the datagrams and last in the
//! others. This module knows neither packets nor timers.

use crate::time::Instant;
use crate::transport::SendError;
use crate::transport::config::TransportConfig;
use crate::transport::line::HEAD_BYTES;
use crate::transport::outgoing::Outgoing;
use crate::transport::wire;
use bytes::Bytes;
use std::collections::VecDeque;
use std::net::SocketAddr;

/// Reassembly charge of a message beyond its bytes.
const REASSEMBLY_OVERHEAD_BYTES: u64 = 512;

/// The contents of a packet, which are sent again if the packet is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Item {
    Whole { id: u64 },
    Range { id: u64, offset: u32, length: u32 },
    Reset { id: u64 },
}

/// The queues of messages that are sent in fragments.
#[derive(Clone, Copy)]
enum Queue {
    Large,
    Background,
}

/// Bytes that a receiver must reserve for an incomplete message of `total` bytes.
pub(super) fn reassembly_charge(total: u32) -> u64 {
    u64::from(total) + REASSEMBLY_OVERHEAD_BYTES
}

/// The send side of one peer.
#[derive(Debug)]
pub(super) struct Outbox {
    base_id: u64,
    /// Messages below this may have been dropped.
    dropped_below: u64,
    messages: VecDeque<Option<Outgoing>>,
    live_count: usize,
    live_bytes: usize,
    small: VecDeque<u64>,
    large: VecDeque<u64>,
    /// Background messages. They are sent in fragments, whatever their length.
    background: VecDeque<u64>,
    /// The percentage of datagrams that they are assured of, and what they have saved of it.
    background_share: u8,
    background_credit: u8,
    retransmit: VecDeque<Item>,
    /// Lost ranges that wait for the end of a pause.
    deferred: VecDeque<Item>,
    /// Reassembly charge of large messages that are partly sent or not completely acknowledged.
    started_bytes: u64,
    peer_window_bytes: u64,
    /// The peer has said that long messages must wait for a send grant.
    is_paused: bool,
    announced_floor: u64,
    /// Longer messages are sent in fragments.
    whole_bytes_max: usize,
    /// Counts to four. Large messages go first when it is 0.
    rotation: u8,
}

impl Outbox {
    /// An empty outbox, for datagrams of `datagram_bytes` at first.
    pub fn new(first_id: u64, datagram_bytes: usize, config: &TransportConfig) -> Self {
        Self {
            base_id: first_id,
            dropped_below: first_id,
            messages: VecDeque::new(),
            live_count: 0,
            live_bytes: 0,
            small: VecDeque::new(),
            large: VecDeque::new(),
            background: VecDeque::new(),
            background_share: 0,
            background_credit: 0,
            retransmit: VecDeque::new(),
            deferred: VecDeque::new(),
            started_bytes: 0,
            peer_window_bytes: config.max_reassembly_bytes_per_peer as u64,
            is_paused: false,
            announced_floor: 0,
            whole_bytes_max: whole_limit(datagram_bytes),
            rotation: 0,
        }
    }

    pub fn next_id(&self) -> u64 {
        self.base_id + self.messages.len() as u64
    }

    pub fn is_empty(&self) -> bool {
        self.live_count == 0 && self.retransmit.is_empty()
    }

    pub fn live_count(&self) -> usize {
        self.live_count
    }

    pub fn live_bytes(&self) -> usize {
        self.live_bytes
    }

    /// When the oldest message that is not completely acknowledged was queued.
    pub fn oldest_queued_at(&self) -> Option<Instant> {
        self.messages.front()?.as_ref().map(|message| message.queued_at)
    }

    /// Changes the length of datagrams. Short messages that no longer fit become the next large ones;
    /// fragments are cut when they are sent.
    pub fn set_datagram_bytes(&mut self, bytes: usize) {
        if self.whole_bytes_max == whole_limit(bytes) {
            return;
        }
        self.whole_bytes_max = whole_limit(bytes);
        let most_bytes = self.whole_bytes_max;
        // A message that has begun stays first, because its bytes may fill the peer's window.
        let first_free = usize::from(self.next_large().is_some_and(|id| !self.is_waiting(id)));
        for id in std::mem::take(&mut self.small).into_iter().rev() {
            let Some(message) = self.message(id) else { continue };
            message.is_large = message.total as usize > most_bytes;
            if message.is_large {
                self.large.insert(first_free, id);
            } else {
                self.small.push_front(id);
            }
        }
        for at in 0..self.retransmit.len() {
            self.retransmit[at] = self.cut(self.retransmit[at]);
        }
    }

    /// Converts a whole message that no longer fits a datagram to a range that covers all of it.
    fn cut(&self, item: Item) -> Item {
        match item {
            Item::Whole { id } => match slot(self.base_id, &self.messages, id) {
                Some(message) if message.total as usize > self.whole_bytes_max => {
                    Item::Range { id, offset: 0, length: message.total }
                }
                Some(_) | None => item,
            },
            Item::Range { .. } | Item::Reset { .. } => item,
        }
    }

    /// Takes the peer's receive window. 0 is a pause, in which the last window bounds the heads.
    pub fn set_peer_window(&mut self, bytes: u32) {
        self.is_paused = bytes == 0;
        if bytes > 0 {
            self.peer_window_bytes = u64::from(bytes);
            return self.retransmit.append(&mut self.deferred);
        }
        self.retransmit.retain(|item| {
            let waits = matches!(item, Item::Range { offset, .. } if *offset >= HEAD_BYTES);
            self.deferred.extend(waits.then_some(*item));
            !waits
        });
    }

    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Allows one more byte or lost range, whose acknowledgement will have the present window.
    pub fn ask_for_grant(&mut self) {
        let first = self.large.front().or(self.background.front()).copied();
        if let Some(message) = first.and_then(|id| self.message(id)) {
            message.head_end = message.head_end.max(message.next_offset + 1);
        }
        while !self.has_sendable()
            && let Some(item) = self.deferred.pop_front()
        {
            self.retransmit.push_back(item);
        }
    }

    /// Queues a message, in the background if it has a `share`.
    ///
    /// # Errors
    /// [`SendError`] when the message or the queue exceeds its bound.
    pub fn push(
        &mut self,
        now: Instant,
        to: SocketAddr,
        parts: &[Bytes],
        share: Option<u8>,
        config: &TransportConfig,
    ) -> Result<u64, SendError> {
        let total_bytes = checked_total(parts, config)?;
        if self.live_bytes + total_bytes > config.max_send_bytes_per_peer
            || self.messages.len() >= config.max_messages_per_peer
        {
            return Err(SendError::QueueFull { to, queued_bytes: self.live_bytes });
        }
        let id = self.next_id();
        let is_large = share.is_some() || total_bytes > self.whole_bytes_max;
        match share {
            Some(share) => {
                self.background_share = share.min(100);
                self.background.push_back(id);
            }
            None if is_large => self.large.push_back(id),
            None => self.small.push_back(id),
        }
        self.live_count += 1;
        self.live_bytes += total_bytes;
        self.messages.push_back(Some(Outgoing::new(now, parts, total_bytes, is_large)));
        Ok(id)
    }

    /// Drops a message. Returns true if it was still unacknowledged.
    pub fn cancel(&mut self, id: u64) -> bool {
        let Some(message) = self.message(id) else { return false };
        // The receiver may hold a fragment and must be told to drop it. A whole message leaves
        // nothing.
        let must_reset = message.is_large && message.next_offset > 0;
        self.remove(id);
        if must_reset {
            self.retransmit.push_back(Item::Reset { id });
        }
        for queue in [&mut self.small, &mut self.large, &mut self.background] {
            if queue.len() > 64 && queue.len() > 2 * self.live_count {
                let (base, messages) = (self.base_id, &self.messages);
                queue.retain(|id| slot(base, messages, *id).is_some());
            }
        }
        true
    }

    /// Drops everything and returns the number of messages.
    pub fn clear(&mut self) -> usize {
        let dropped = self.live_count;
        self.base_id = self.next_id();
        self.dropped_below = self.base_id;
        self.messages.clear();
        self.small.clear();
        self.large.clear();
        self.background.clear();
        self.retransmit.clear();
        self.deferred.clear();
        self.is_paused = false;
        (self.live_count, self.live_bytes, self.started_bytes) = (0, 0, 0);
        dropped
    }

    /// True if [`Self::fill`] would write something into an empty datagram.
    pub fn has_sendable(&mut self) -> bool {
        self.skip_stale();
        !self.retransmit.is_empty()
            || !self.small.is_empty()
            || self.next_in(Queue::Large).is_some()
            || self.next_in(Queue::Background).is_some()
    }

    /// True if a message of several datagrams is partly sent or unacknowledged.
    pub const fn has_started(&self) -> bool {
        self.started_bytes > 0
    }

    /// True if bytes wait that were never sent.
    pub fn has_unsent(&self) -> bool {
        !self.small.is_empty() || !self.large.is_empty() || !self.background.is_empty()
    }

    /// The lowest message that may still be mentioned.
    pub const fn floor(&self) -> u64 {
        self.base_id
    }

    /// True if a message that fits a datagram waits to be sent.
    pub fn has_small(&self) -> bool {
        !self.small.is_empty()
    }

    /// True if the message is neither completely acknowledged nor given up.
    pub fn has(&self, id: u64) -> bool {
        slot(self.base_id, &self.messages, id).is_some()
    }

    /// True if the message was dropped, or acknowledged before others were dropped.
    pub const fn may_be_dropped(&self, id: u64) -> bool {
        id < self.dropped_below
    }

    /// True if a part of the message was never put into a datagram and the message was not dropped.
    pub fn is_unsent(&self, id: u64) -> bool {
        let waits = |queue: &VecDeque<u64>| queue.front().is_some_and(|first| *first <= id);
        slot(self.base_id, &self.messages, id).is_some_and(|message| {
            if message.is_large { message.next_offset < message.total } else { waits(&self.small) }
        })
    }

    /// The bytes of a large message that were never sent, and its length.
    pub fn unsent_large_bytes(&self, id: u64) -> Option<(usize, usize)> {
        let message = slot(self.base_id, &self.messages, id).filter(|message| message.is_large)?;
        Some(((message.total - message.next_offset) as usize, message.total as usize))
    }

    /// The large message that is sent next.
    pub fn next_large(&self) -> Option<u64> {
        self.large.front().copied()
    }

    /// The large messages of which no part was sent.
    pub fn large_ids(&self) -> Vec<u64> {
        self.large.iter().copied().filter(|id| self.is_waiting(*id)).collect()
    }

    /// True if no part of the message was put into a datagram, and it was not dropped.
    pub fn is_waiting(&self, id: u64) -> bool {
        let message = slot(self.base_id, &self.messages, id);
        message.is_some_and(|message| message.next_offset == 0) && self.is_unsent(id)
    }

    /// Appends frames to `out`, up to a total length of `limit`, and their contents to `items`.
    /// Returns the number of retransmitted payload bytes.
    pub fn fill(&mut self, out: &mut Vec<u8>, limit: usize, items: &mut VecDeque<Item>) -> usize {
        let has_retransmission = !self.retransmit.is_empty();
        // The floor must not push a lost fragment out of one datagram. Pings carry it instead.
        let kept_bytes = match self.retransmit.front() {
            Some(Item::Range { length, .. }) if self.fits_alone(*length) => {
                *length as usize + wire::FRAGMENT_OVERHEAD_BYTES
            }
            Some(_) | None => 0,
        };
        if (has_retransmission || self.announced_floor != self.base_id)
            && out.len() + wire::ID_FRAME_BYTES + kept_bytes <= limit
        {
            self.announced_floor = self.base_id;
            wire::put_floor(out, self.base_id);
        }
        let retransmitted =
            if has_retransmission { self.fill_retransmissions(out, limit, items) } else { 0 };
        let has_background = !self.background.is_empty();
        if has_background {
            self.background_credit += self.background_share;
        }
        if self.background_credit >= 100 {
            self.background_credit -= 100;
            self.fill_from(Queue::Background, out, limit, items);
        }
        self.rotation = self.rotation.wrapping_add(1) % 4;
        if self.rotation == 0 {
            self.fill_from(Queue::Large, out, limit, items);
            self.fill_small(out, limit, items);
        } else {
            self.fill_small(out, limit, items);
            self.fill_from(Queue::Large, out, limit, items);
        }
        if has_background {
            self.fill_from(Queue::Background, out, limit, items);
        }
        retransmitted
    }

    /// Handles that an item has arrived.
    pub fn on_acked(&mut self, item: Item) {
        let (id, offset, length) = match item {
            Item::Whole { id } => {
                self.remove(id);
                return;
            }
            Item::Reset { .. } => return,
            Item::Range { id, offset, length } => (id, offset, length),
        };
        let Some(message) = self.message(id) else { return };
        let (start, end) = (u64::from(offset), u64::from(offset) + u64::from(length));
        message.acked_bytes += message.acked.insert(start, end);
        if message.acked_bytes == u64::from(message.total) {
            self.remove(id);
        }
    }

    /// Handles that an item was lost.
    pub fn on_lost(&mut self, item: Item) {
        let is_live = match item {
            Item::Whole { id } | Item::Range { id, .. } => self.message(id).is_some(),
            Item::Reset { .. } => true,
        };
        if is_live {
            self.retransmit.push_back(self.cut(item));
        }
    }

    /// Panics if the counters and the messages disagree.
    pub fn check_invariants(&self, config: &TransportConfig) {
        let (mut bytes, mut count, mut started_bytes) = (0, 0, 0);
        for message in self.messages.iter().flatten() {
            bytes += message.total as usize;
            count += 1;
            if message.is_large && message.next_offset > 0 {
                started_bytes += reassembly_charge(message.total);
            }
            message.acked.check_invariants();
            assert!(message.acked_bytes < u64::from(message.total).max(1), "done but kept");
        }
        assert_eq!(bytes, self.live_bytes, "queued bytes");
        assert_eq!(count, self.live_count, "queued messages");
        assert_eq!(started_bytes, self.started_bytes, "started bytes");
        assert!(self.live_bytes <= config.max_send_bytes_per_peer, "send queue over its bound");
        assert!(self.messages.len() <= config.max_messages_per_peer, "too many messages");
        assert!(self.messages.front().is_none_or(Option::is_some), "floor lags behind");
    }

    fn message(&mut self, id: u64) -> Option<&mut Outgoing> {
        let at = usize::try_from(id.checked_sub(self.base_id)?).ok()?;
        self.messages.get_mut(at)?.as_mut()
    }

    fn remove(&mut self, id: u64) {
        let Some(at) = id.checked_sub(self.base_id).and_then(|at| usize::try_from(at).ok()) else {
            return;
        };
        let Some(message) = self.messages.get_mut(at).and_then(Option::take) else { return };
        self.live_count -= 1;
        self.live_bytes -= message.total as usize;
        if message.is_large && message.next_offset > 0 {
            self.started_bytes -= reassembly_charge(message.total);
        }
        while let Some(None) = self.messages.front() {
            self.messages.pop_front();
            self.base_id += 1;
        }
    }

    /// Removes cancelled and acknowledged messages from the fronts of the queues.
    fn skip_stale(&mut self) {
        let (base, messages) = (self.base_id, &self.messages);
        for queue in [&mut self.small, &mut self.large, &mut self.background] {
            while queue.pop_front_if(|id| slot(base, messages, *id).is_none()).is_some() {}
        }
        while let Some(front) = self.retransmit.front() {
            let is_live = match *front {
                Item::Whole { id } => slot(base, messages, id).is_some(),
                Item::Range { id, offset, length } => slot(base, messages, id).is_some_and(|m| {
                    !m.acked.covers(u64::from(offset), u64::from(offset) + u64::from(length))
                }),
                Item::Reset { .. } => true,
            };
            if is_live {
                return;
            }
            self.retransmit.pop_front();
        }
    }

    /// The message at the front of `queue`, if flow control allows more of it, and the offset up to
    /// which it does.
    fn next_in(&self, queue: Queue) -> Option<(u64, u32)> {
        let id = match queue {
            Queue::Large => *self.large.front()?,
            Queue::Background => *self.background.front()?,
        };
        let message = slot(self.base_id, &self.messages, id)?;
        let admitted = message.next_offset > 0
            || self.started_bytes == 0
            || self.started_bytes + reassembly_charge(message.total) <= self.peer_window_bytes;
        let end = if self.is_paused { message.head_end.min(message.total) } else { message.total };
        (admitted && message.next_offset < end).then_some((id, end))
    }

    /// True if a fragment of `length` fits a datagram without other frames.
    const fn fits_alone(&self, length: u32) -> bool {
        length as usize + wire::FRAGMENT_OVERHEAD_BYTES
            <= self.whole_bytes_max + wire::WHOLE_OVERHEAD_BYTES + wire::ID_FRAME_BYTES
    }

    fn fill_retransmissions(
        &mut self,
        out: &mut Vec<u8>,
        limit: usize,
        items: &mut VecDeque<Item>,
    ) -> usize {
        let mut retransmitted = 0;
        loop {
            self.skip_stale();
            let Some(item) = self.retransmit.front().copied() else { return retransmitted };
            let room = limit - out.len();
            let sent = match item {
                Item::Reset { id } if room >= wire::ID_FRAME_BYTES => {
                    wire::put_reset(out, id);
                    item
                }
                Item::Whole { id } => {
                    let Some(message) = self.message(id) else { continue };
                    if !message.put_whole(out, id, room) {
                        return retransmitted;
                    }
                    retransmitted += message.total as usize;
                    item
                }
                // Two pieces would be lost twice as often.
                Item::Range { length, .. }
                    if self.fits_alone(length)
                        && length as usize + wire::FRAGMENT_OVERHEAD_BYTES > room =>
                {
                    return retransmitted;
                }
                Item::Range { id, offset, length } => {
                    let Some(message) = self.message(id) else { continue };
                    let sent = message.put_fragment(out, id, offset, length, room);
                    if sent == 0 {
                        return retransmitted;
                    }
                    retransmitted += sent as usize;
                    Item::Range { id, offset, length: sent }
                }
                Item::Reset { .. } => return retransmitted,
            };
            items.push_back(sent);
            self.retransmit.pop_front();
            if let (Item::Range { id, offset, length }, Item::Range { length: sent, .. }) =
                (item, sent)
                && sent < length
            {
                let rest = Item::Range { id, offset: offset + sent, length: length - sent };
                self.retransmit.push_front(rest);
                return retransmitted;
            }
        }
    }

    fn fill_small(&mut self, out: &mut Vec<u8>, limit: usize, items: &mut VecDeque<Item>) {
        while let Some(id) = self.small.front().copied() {
            let room = limit - out.len();
            if let Some(message) = self.message(id) {
                if !message.put_whole(out, id, room) {
                    return;
                }
                items.push_back(Item::Whole { id });
            }
            self.small.pop_front();
        }
    }

    fn fill_from(
        &mut self,
        queue: Queue,
        out: &mut Vec<u8>,
        limit: usize,
        items: &mut VecDeque<Item>,
    ) {
        loop {
            self.skip_stale();
            let Some((id, end)) = self.next_in(queue) else { return };
            let room = limit - out.len();
            let Some(message) = self.message(id) else { return };
            let (offset, total) = (message.next_offset, message.total);
            let sent = message.put_fragment(out, id, offset, end - offset, room);
            if sent == 0 {
                return;
            }
            message.next_offset += sent;
            items.push_back(Item::Range { id, offset, length: sent });
            if offset == 0 {
                self.started_bytes += reassembly_charge(total);
            }
            if offset + sent == total {
                match queue {
                    Queue::Large => self.large.pop_front(),
                    Queue::Background => self.background.pop_front(),
                };
            }
        }
    }
}

/// Longest message that is sent in one frame: it fills a datagram, with room for a floor and a ping.
const fn whole_limit(datagram_bytes: usize) -> usize {
    datagram_bytes
        - wire::HEADER_BYTES
        - wire::WHOLE_OVERHEAD_BYTES
        - wire::ID_FRAME_BYTES
        - wire::PING_BYTES
}

fn checked_total(parts: &[Bytes], config: &TransportConfig) -> Result<usize, SendError> {
    let bytes = parts.iter().fold(0_usize, |sum, part| sum.saturating_add(part.len()));
    let limit_bytes = config.max_message_bytes;
    if bytes > limit_bytes { Err(SendError::TooLarge { bytes, limit_bytes }) } else { Ok(bytes) }
}

fn slot(base: u64, messages: &VecDeque<Option<Outgoing>>, id: u64) -> Option<&Outgoing> {
    messages.get(usize::try_from(id.checked_sub(base)?).ok()?)?.as_ref()
}
