//! The bytes that a message takes on a link, by the formats of the transport and of the messages.

use super::{CostModel, Counting};

/// The sizes of the parts of messages that are not payload.
pub(super) mod header {
    /// YCSB's keys have a prefix and a number of up to 19 digits. Four more bytes give their
    /// length.
    const KEY: f64 = 27.0;
    /// Every message of a client or to it has a frame, a kind, and the numbers of its request.
    const OF_CLIENT: f64 = 11.0 + 26.0;
    /// A put, or a get with its read mode.
    pub const REQUEST: f64 = OF_CLIENT + KEY + 7.0;
    /// The response to a request, with a version and a length.
    pub const RESPONSE: f64 = OF_CLIENT + 12.0;
    /// A row in the response to a scan.
    pub const ROW: f64 = KEY + 12.0;
    /// A value in a message between nodes: its id, code, digest and command, and one shard's
    /// header.
    pub const VALUE: f64 = 17.0 + 14.0 + 16.0 + (30.0 + KEY) + 17.0;
    /// The id of a value and a set of shards, in an acknowledgement or in a request for shards.
    pub const VALUE_ID: f64 = 25.0;
    /// The frame, the sender, the ballot and the slot of a message between nodes.
    pub(super) const ENVELOPE: f64 = 11.0 + 32.0;
}

/// The cost of one message.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Wire {
    pub bytes: f64,
    /// The transport's acknowledgements, which travel the other way.
    pub reverse_bytes: f64,
    pub datagrams: f64,
}

/// A message, of which `batch` travel together.
#[derive(Clone, Copy, Debug)]
pub(super) struct Message {
    /// The payload, as a multiple of a value.
    pub values: f64,
    pub header_bytes: f64,
    pub is_between_nodes: bool,
    pub batch: f64,
}

impl CostModel<'_> {
    pub(super) fn wire(&self, message: Message, counting: Counting) -> Wire {
        let trial = self.trial;
        if counting == Counting::Bound {
            return Wire { bytes: message.values * trial.value_bytes as f64, ..Wire::default() };
        }
        let (envelope, loss_percent) = if message.is_between_nodes {
            (header::ENVELOPE, trial.loss_percent)
        } else {
            (0.0, trial.client_loss_percent)
        };
        let own_bytes = message.values * self.mix.stored_bytes + message.header_bytes;
        let batch_bytes = message.batch * own_bytes + envelope + ACK_FRAME_BYTES;
        let seal_bytes = if trial.transport.is_plain() { 0.0 } else { SEAL_BYTES };
        let head_bytes = DATAGRAM_HEADER_BYTES + seal_bytes;
        let room = f64::from(trial.datagram_bytes) - head_bytes - FRAGMENT_BYTES;
        let datagrams = (batch_bytes / room).ceil();
        let overhead = head_bytes + trial.links.header_bytes() as f64;
        let bytes = batch_bytes + datagrams * overhead + (datagrams - 1.0) * FRAGMENT_BYTES;
        let acks = datagrams / DATAGRAMS_PER_ACK;
        // Each lost datagram is sent again.
        let sendings = 100.0 / (100.0 - loss_percent).max(1.0) / message.batch;
        Wire {
            bytes: sendings * bytes,
            reverse_bytes: sendings * acks * (overhead + ACK_FRAME_BYTES),
            datagrams: sendings * (datagrams + acks),
        }
    }
}

const DATAGRAM_HEADER_BYTES: f64 = 32.0;
const FRAGMENT_BYTES: f64 = 19.0;
const ACK_FRAME_BYTES: f64 = 26.0;
const SEAL_BYTES: f64 = 28.0;
/// A receiver delays its acknowledgement by so many of the gaps between datagrams.
const DATAGRAMS_PER_ACK: f64 = 4.0;
