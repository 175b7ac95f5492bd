//! The datagrams to one peer, in batches that one system call sends.

use super::Peer;
use crate::time::Instant;
use crate::transport::LocalEnd;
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
        let mut out = self.carry.take().unwrap_or_default();
        let mut segment_bytes = out.len();
        let mut segments = usize::from(!out.is_empty());
        // Size of the sealed batch with one more full datagram.
        let (datagram_bytes, seal_bytes) = (self.mtu.bytes(), shared.seal_bytes);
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
        self.mtu.on_probe_sent(bytes, packet_number, now + self.rtt.pto(0, &shared.config));
        Some(bytes)
    }

    /// Appends one datagram with its checksum. Returns false if there is nothing to send now.
    fn build(&mut self, now: Instant, out: &mut Vec<u8>, shared: &mut LocalEnd) -> bool {
        let config = &shared.config;
        let (window_bytes, datagram_bytes) = (self.congestion.window_bytes(), self.mtu.bytes());
        let fits = self.in_flight.bytes_in_flight() + datagram_bytes <= window_bytes;
        let has_data = (fits || self.probes > 0) && self.outbox.has_sendable();
        self.paced_until = None;
        if has_data && self.probes == 0 {
            self.paced_until = self.pacer.blocked_until(now);
        }
        let has_data = has_data && self.paced_until.is_none();
        if !has_data && !self.inbox.is_ack_due(now) {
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
        let limit = start + datagram_bytes;
        let header = Header {
            purpose: Purpose::Data,
            sender_epoch: shared.local_epoch,
            receiver_epoch: self.remote_epoch.unwrap_or(0),
            packet_number: self.in_flight.next_packet_number(),
        };
        wire::put_header(out, &header);
        let tells_below = self.inbox.put_ack(now, out, limit, shared.held_bytes, config);
        let items_before = self.in_flight.items_mut().len();
        if has_data {
            let items = self.in_flight.items_mut();
            let retransmitted = self.outbox.fill(out, limit, items);
            shared.stats.bytes_retransmitted += retransmitted as u64;
        }
        let has_items = self.in_flight.items_mut().len() > items_before;
        if !has_items && tells_below.is_none() {
            out.truncate(start);
            return false;
        }
        // Segments of equal length make long batches: small gaps are padded, but little bandwidth
        // is wasted.
        let gap = limit - out.len();
        if has_items && gap <= datagram_bytes / 16 && self.outbox.has_sendable() {
            out.resize(limit, 0);
            self.mtu.want();
        }
        let bytes = out.len() - start;
        if has_items {
            self.note_wait(now);
            self.pacer.on_sent(now, bytes, &self.rtt, window_bytes, config);
            self.probes = self.probes.saturating_sub(1);
        } else {
            shared.stats.acks_sent += 1;
        }
        self.in_flight.on_sent(now, bytes, tells_below, &self.rtt, &shared.config);
        wire::seal(&mut out[start..], shared.binding);
        true
    }
}
