//! One message that is being sent: its bytes, and the frames that carry them.

use crate::time::Instant;
use crate::transport::line::HEAD_BYTES;
use crate::transport::ranges::RangeSet;
use crate::transport::wire;
use bytes::Bytes;

/// A fragment smaller than this is not worth its header, unless it is a message's last.
const MIN_FRAGMENT_BYTES: usize = 256;

#[derive(Debug)]
enum Parts {
    One(Bytes),
    Many(Vec<Bytes>),
}

#[derive(Debug)]
pub(super) struct Outgoing {
    parts: Parts,
    pub total: u32,
    pub queued_at: Instant,
    /// Offset of the first unsent byte, for messages larger than a datagram.
    pub next_offset: u32,
    /// The bytes below this offset may be sent during a pause.
    pub head_end: u32,
    pub is_large: bool,
    pub acked: RangeSet,
    pub acked_bytes: u64,
}

impl Outgoing {
    pub fn new(now: Instant, parts: &[Bytes], total_bytes: usize, is_large: bool) -> Self {
        let parts = match parts {
            [one] => Parts::One(one.clone()),
            many => Parts::Many(many.iter().filter(|part| !part.is_empty()).cloned().collect()),
        };
        Self {
            parts,
            total: u32::try_from(total_bytes).expect("bounded by max_message_bytes <= 2^30"),
            queued_at: now,
            next_offset: 0,
            head_end: HEAD_BYTES,
            is_large,
            acked: RangeSet::default(),
            acked_bytes: 0,
        }
    }

    pub fn put_whole(&self, out: &mut Vec<u8>, id: u64, room: usize) -> bool {
        if self.total as usize + wire::WHOLE_OVERHEAD_BYTES > room {
            return false;
        }
        let length = u16::try_from(self.total).expect("a whole message fits a datagram");
        wire::put_whole_head(out, id, length);
        match &self.parts {
            Parts::One(part) => out.extend_from_slice(part),
            Parts::Many(parts) => parts.iter().for_each(|part| out.extend_from_slice(part)),
        }
        true
    }

    /// Appends as much of `offset..offset + length` as fits. Returns the number of bytes; 0 if too
    /// few fit.
    pub fn put_fragment(
        &self,
        out: &mut Vec<u8>,
        id: u64,
        offset: u32,
        length: u32,
        room: usize,
    ) -> u32 {
        let room = room.saturating_sub(wire::FRAGMENT_OVERHEAD_BYTES).min(usize::from(u16::MAX));
        let fits = room.min(length as usize);
        if fits < (length as usize).min(MIN_FRAGMENT_BYTES) || fits == 0 {
            return 0;
        }
        let fits_u16 = u16::try_from(fits).expect("limited to u16::MAX above");
        wire::put_fragment_head(out, id, self.total, offset, fits_u16);
        match &self.parts {
            Parts::One(part) => {
                out.extend_from_slice(&part[offset as usize..offset as usize + fits]);
            }
            Parts::Many(parts) => copy_range(out, parts, offset as usize, fits),
        }
        u32::from(fits_u16)
    }
}

fn copy_range(out: &mut Vec<u8>, parts: &[Bytes], mut offset: usize, mut length: usize) {
    for part in parts {
        if offset >= part.len() {
            offset -= part.len();
            continue;
        }
        let take = length.min(part.len() - offset);
        out.extend_from_slice(&part[offset..offset + take]);
        (offset, length) = (0, length - take);
        if length == 0 {
            return;
        }
    }
    assert_eq!(length, 0, "the parts are shorter than the message");
}
