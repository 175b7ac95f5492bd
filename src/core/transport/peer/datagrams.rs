//! The datagrams to one peer, in batches that one system call sends.

use super::Peer;
use crate::time::{Duration, Instant};
use crate::transport::LocalEnd;
use crate::transport::config::ETHERNET_BYTES;
use crate::transport::flight::SHORT_BYTES;
use crate::transport::wire::{self, Header, Purpose};

/// Most segments in a batch, which is sent by one system call.
const MAX_BATCH_SEGMENTS: usize = 64;
/// Most bytes in a batch: the largest UDP payload.
const MAX_BATCH_BYTES: usize = 65_507;
/// Largest datagram with only an acknowledgement, which has at most 64 ranges.
const ACK_BYTES: usize = 320;

impl Peer {
    /// The next batch: one datagram, and as many more as fit `most_bytes`.
    pub fn poll_batch(
        &mut self,
        now: Instant,
        most_bytes: usize,
        shared: &mut LocalEnd,
    ) -> Option<(Vec<u8>, usize)> {
        let most_bytes = most_bytes.min(MAX_BATCH_BYTES);
        // The length stays for the batch, although the message that yields may begin or end in it.
        let suitable = if self.next_yielding().is_some() {
            ETHERNET_BYTES
        } else {
            self.congestion.datagram_bytes()
        };
        self.datagram_bytes = self.mtu.bytes().min(suitable);
        self.outbox.set_datagram_bytes(self.datagram_bytes);
        let mut out = self.carry.take().or_else(|| self.copy.take()).unwrap_or_default();
        let mut segment_bytes = out.len();
        let mut segments = usize::from(!out.is_empty());
        // Size of the sealed batch with one more full datagram.
        let (datagram_bytes, seal_bytes) = (self.datagram_bytes, shared.seal_bytes);
        let next_bytes =
            |bytes: usize, segments: usize| bytes + datagram_bytes + (segments + 1) * seal_bytes;
        while segments < MAX_BATCH_SEGMENTS
            && (segments == 0 || next_bytes(out.len(), segments) <= most_bytes)
        {
            let start = out.len();
            if !self.build(now, &mut out, shared) {
                break;
            }
            let bytes = out.len() - start;
            if segments == 0 {
                segment_bytes = bytes;
            } else if bytes > segment_bytes {
                self.carry = Some(out.split_off(start));
                break;
            }
            segments += 1;
            if bytes < segment_bytes {
                break;
            }
        }
        if segments == 0 {
            (segment_bytes, segments) = (self.build_probe(now, &mut out, shared)?, 1);
        }
        self.last_active = now;
        shared.stats.datagrams_sent += segments as u64;
        shared.stats.batches_sent += 1;
        shared.stats.bytes_sent += out.len() as u64;
        if self.is_member {
            shared.member_bytes += out.len() as u64;
        }
        Some((out, segment_bytes))
    }

    /// Builds a probe for longer datagrams, if they would help and the peer answers. Returns its
    /// length.
    fn build_probe(&mut self, now: Instant, out: &mut Vec<u8>, shared: &LocalEnd) -> Option<usize> {
        let receiver_epoch = self.remote_epoch.filter(|_| self.in_flight.pto_count == 0)?;
        let bytes = self.mtu.next_probe(now)?;
        let packet_number = self.in_flight.next_packet_number();
        let (purpose, sender_epoch) = (Purpose::Data, shared.local_epoch);
        wire::put_header(out, &Header { purpose, sender_epoch, receiver_epoch, packet_number });
        wire::put_probe(out, bytes);
        wire::seal(out, shared.binding);
        // The probe carries no data, so its loss does not indicate congestion.
        self.in_flight.on_sent(now, bytes, None, &self.rtt, &shared.config);
        self.mtu.on_probe_sent(now, bytes, packet_number, self.rtt.pto(0, &shared.config));
        Some(bytes)
    }

    /// A datagram may be sent while fewer bytes than this are in flight.
    fn usable_bytes(&self, now: Instant) -> usize {
        self.congestion.usable_bytes(now).min(self.yielding_window().unwrap_or(usize::MAX))
    }

    /// True if data waits, and the window and the pace let it go.
    fn may_send_data(&mut self, now: Instant) -> bool {
        let fits = self.in_flight.bytes_in_flight() < self.usable_bytes(now);
        let has_data = (fits || self.probes > 0) && self.outbox.has_sendable();
        self.paced_until = self.pacer.blocked_until(now).filter(|_| has_data && self.probes == 0);
        if self.paced_until.is_some() {
            self.congestion.note_limiting();
        }
        has_data && self.paced_until.is_none()
    }

    /// Appends one datagram with its checksum. Returns false if there is nothing to send now.
    fn build(&mut self, now: Instant, out: &mut Vec<u8>, shared: &mut LocalEnd) -> bool {
        if let Some(copy) = self.copy.take() {
            out.extend(copy);
            return true;
        }
        let (config, datagram_bytes) = (&shared.config, self.datagram_bytes);
        let has_data = self.may_send_data(now);
        let is_held = !has_data && !self.is_unreachable && self.outbox.has_sendable();
        if let Some(since) = std::mem::replace(&mut self.held_since, is_held.then_some(now)) {
            shared.window_wait += now.since(since);
        }
        if self.in_flight.is_empty() {
            self.pings.due = None;
        }
        let is_ping = !has_data && self.pings.due.is_some_and(|due| due <= now);
        if !has_data && !is_ping && !self.inbox.is_ack_due(now) {
            return false;
        }
        if out.is_empty() {
            // Data is sent in large batches, acknowledgements in single datagrams. Headers and
            // padding need room too, or the buffer would be copied when it is nearly full.
            let frames = self.outbox.live_count() * wire::WHOLE_OVERHEAD_BYTES;
            let waiting = (self.outbox.live_bytes() + frames) / 8 * 9 + datagram_bytes;
            out.reserve(if has_data { waiting.min(MAX_BATCH_BYTES) } else { ACK_BYTES });
        }

        let start = out.len();
        let limit = start + datagram_bytes - wire::PING_BYTES;
        let header = Header {
            purpose: Purpose::Data,
            sender_epoch: shared.local_epoch,
            receiver_epoch: self.remote_epoch.unwrap_or(0),
            packet_number: self.in_flight.next_packet_number(),
        };
        wire::put_header(out, &header);
        let tells_below = self.inbox.put_ack(now, out, limit, shared.held_bytes, config);
        let items = self.in_flight.items_mut();
        let items_before = items.len();
        let resent_bytes = if has_data { self.outbox.fill(out, limit, items) } else { 0 };
        let mut is_doubled = false;
        if items.len() > items_before {
            is_doubled = self.finish_data(now, (out, start), resent_bytes > 0, shared);
        } else if is_ping {
            wire::put_floor(out, self.outbox.floor());
            wire::put_ping(out);
            self.pings.on_sent(now, self.rtt.smoothed);
        } else if tells_below.is_some() {
            shared.stats.acks_sent += 1;
        } else {
            out.truncate(start);
            return false;
        }
        shared.stats.bytes_retransmitted += resent_bytes as u64 * (1 + u64::from(is_doubled));
        self.in_flight.on_sent(now, out.len() - start, tells_below, &self.rtt, &shared.config);
        wire::seal(&mut out[start..], shared.binding);
        self.copy = is_doubled.then(|| out[start..].to_vec());
        true
    }

    /// Ends the datagram with data that begins at `start`. Returns true if it is to be sent twice: the
    /// path has room and loses packets at random, and the receiver waits for just this datagram.
    fn finish_data(
        &mut self,
        now: Instant,
        (out, start): (&mut Vec<u8>, usize),
        is_resent: bool,
        shared: &LocalEnd,
    ) -> bool {
        let (full_bytes, usable_bytes) = (self.datagram_bytes, self.usable_bytes(now));
        let has_more = self.outbox.has_sendable();
        // Segments of equal length make long batches: small gaps are padded, but little bandwidth
        // is wasted.
        let is_full = has_more && out.len() - start >= full_bytes - full_bytes / 16;
        let bytes = if is_full { full_bytes } else { out.len() - start };
        let in_flight = self.in_flight.bytes_in_flight() + bytes;
        let is_lossy = self.in_flight.is_lossy() || self.inbox.has_recent_gap();
        let is_tail = is_lossy && (!has_more || in_flight >= usable_bytes);
        let is_doubled = is_lossy
            && (is_resent || bytes <= SHORT_BYTES)
            && !self.outbox.has_unsent()
            && !self.congestion.is_overflowing()
            && !self.congestion.queueing.is_standing();
        if self.pings.asks(bytes, in_flight, usable_bytes, full_bytes) || is_tail {
            wire::put_ping(out);
        }
        if is_tail {
            self.pings.follow_tail(now);
            if is_doubled || has_more {
                self.pings.on_sent(now, self.rtt.smoothed);
            }
        }
        if is_full {
            out.resize(start + full_bytes, 0);
            self.mtu.want();
        }
        let window_bytes = self.congestion.window_bytes();
        if in_flight * 4 >= window_bytes {
            self.congestion.note_limiting();
        }
        self.note_wait(now);
        let burst_bytes = self.congestion.burst_bytes(&shared.config);
        if self.rtt.measured() >= Some(Duration::from_micros(shared.config.pacing_min_rtt_us)) {
            let rtt = self.congestion.steady_rtt().unwrap_or(self.rtt.smoothed);
            self.pacer.on_sent(now, bytes, rtt, (window_bytes, burst_bytes));
        }
        self.probes = self.probes.saturating_sub(1);
        is_doubled
    }
}
