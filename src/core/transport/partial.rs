//! One incomplete message: a buffer into which its fragments are written. Only gaps are zeroed.

use crate::transport::config::TransportConfig;
use crate::transport::inbox::Taken;
use crate::transport::outbox::reassembly_charge;
use crate::transport::ranges::RangeSet;

#[derive(Debug)]
pub(super) struct Partial {
    pub bytes: Vec<u8>,
    pub total: u32,
    /// The part of the buffer that is allocated, and charged to the bound of all peers.
    reserved: u32,
    received: RangeSet,
    received_bytes: u64,
}

/// Most ranges of a message of `total` bytes, so that tracking them costs little beside its
/// reassembly charge. A fragment that adds no range is always accepted, so a sender that begins
/// with the oldest one always makes progress.
fn ranges_max(total: u32, config: &TransportConfig) -> usize {
    (RANGES_MIN + (total / PIECE_BYTES) as usize).min(config.max_tracked_ranges)
}

const RANGES_MIN: usize = 16;
/// Every datagram of a real network holds more than this.
const PIECE_BYTES: u32 = 1024;

impl Partial {
    pub fn new(total: u32) -> Self {
        Self {
            bytes: Vec::new(),
            reserved: 0,
            total,
            received: RangeSet::default(),
            received_bytes: 0,
        }
    }

    /// The message's share of `held`, the memory of all peers' incomplete messages.
    pub fn held_bytes(&self) -> u64 {
        if self.reserved == 0 { 0 } else { reassembly_charge(self.reserved) }
    }

    /// Makes room for the bytes below `end`. False if `held` would exceed its bound.
    ///
    /// A paused sender gets only about what it has sent, so that thousands can wait. Such shares
    /// leave room for the longest message: otherwise none of them might ever be completed.
    pub fn reserve(
        &mut self,
        end: usize,
        is_paused: bool,
        held: &mut u64,
        config: &TransportConfig,
    ) -> bool {
        if end <= self.reserved as usize {
            return true;
        }
        let others = *held - self.held_bytes();
        let free = config.max_reassembly_bytes as u64 - others;
        let share = u32::try_from(end.next_power_of_two()).unwrap_or(u32::MAX).min(self.total);
        let leaves_room = reassembly_charge(share) + config.max_message_bytes as u64 <= free;
        let wanted = if is_paused && leaves_room { share } else { self.total };
        if reassembly_charge(wanted) > free {
            return false;
        }
        self.bytes.reserve_exact(wanted as usize - self.bytes.len());
        self.reserved = wanted;
        *held = others + self.held_bytes();
        true
    }

    pub fn is_whole(&self) -> bool {
        self.received_bytes == u64::from(self.total)
    }

    pub fn check_invariants(&self, id: u64, config: &TransportConfig) {
        assert!(self.bytes.len() <= self.reserved as usize, "message {id} too long");
        let most = ranges_max(self.total, config);
        assert!(self.received.range_count() <= most, "message {id} is in too many pieces");
        self.received.check_invariants();
    }

    pub fn write(
        &mut self,
        total: u32,
        offset: u32,
        fragment: &[u8],
        config: &TransportConfig,
    ) -> Taken {
        if total != self.total {
            return Taken::Invalid;
        }
        let (start, end) = (offset as usize, offset as usize + fragment.len());
        if self.received.range_count() >= ranges_max(total, config)
            && self.received.would_add_range(start as u64, end as u64)
        {
            return Taken::Refused;
        }
        if start == self.bytes.len() {
            self.bytes.extend_from_slice(fragment);
        } else {
            if self.bytes.len() < end {
                self.bytes.resize(end, 0);
            }
            self.bytes[start..end].copy_from_slice(fragment);
        }
        let fresh = self.received.insert(start as u64, end as u64);
        self.received_bytes += fresh;
        if fresh == 0 { Taken::Duplicate } else { Taken::Partly }
    }
}
