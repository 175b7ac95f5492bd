//! Limits and timers of the transport, each with a name, a unit and a default.
//!
//! Only the receive window is negotiated. Peers may differ in everything else, as long as neither
//! sends messages above the other's `max_message_bytes`.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The UDP payload of a full Ethernet frame.
pub(super) const ETHERNET_BYTES: usize = 1472;
pub(super) const USUAL_MAX_WINDOW_BYTES: usize = 32 << 20;

/// The settings of the transport. The defaults suit loopback and local networks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TransportConfig {
    /// Cluster id. Datagrams from other clusters are discarded as invalid.
    pub cluster_id: u64,
    /// Maximum UDP payload of a datagram in bytes: 1472 on Ethernet, and at most 65507. Eight
    /// datagrams of the default size fill one batch.
    pub datagram_bytes: usize,
    /// Maximum size of a message that is sent or received.
    pub max_message_bytes: usize,
    /// Maximum number of peers (nodes and clients) for which connection state is kept.
    pub max_peers: usize,
    /// Maximum bytes of queued and unacknowledged messages per peer.
    pub max_send_bytes_per_peer: usize,
    /// Maximum bytes of queued and unacknowledged messages across all peers. A peer with a short
    /// queue is exempt from this limit.
    pub max_send_bytes: usize,
    /// Maximum number of queued and unacknowledged messages per peer.
    pub max_messages_per_peer: usize,
    /// Maximum bytes of partially received messages from one peer. This is the largest receive
    /// window that is advertised to the peer.
    pub max_reassembly_bytes_per_peer: usize,
    /// Maximum bytes of partially received messages across all peers.
    pub max_reassembly_bytes: usize,
    /// Maximum bytes of received messages that await processing. Above this limit, incoming
    /// datagrams are dropped without acknowledgement.
    pub max_event_bytes: usize,
    /// Maximum number of packet ranges in one acknowledgement.
    pub max_ack_ranges: usize,
    /// Maximum number of disjoint ranges with which a receiver tracks a peer's packets, its message
    /// ids, or the received bytes of one message.
    pub max_tracked_ranges: usize,
    /// Maximum number of queued connection setup datagrams (hellos, challenges and responses).
    pub max_control_datagrams: usize,
    /// Initial congestion window in datagrams, each counted as at most 1472 bytes.
    pub initial_window_datagrams: usize,
    /// Minimum to which random packet loss can reduce the congestion window, in the same unit as
    /// `initial_window_datagrams`.
    pub min_window_datagrams: usize,
    /// Maximum congestion window. With the default value, the window is also limited to 2 MiB per
    /// millisecond of round-trip time or 4 MiB, whichever is larger.
    pub max_window_bytes: usize,
    /// Maximum time for which an acknowledgement is delayed so that it can be piggybacked on
    /// outgoing data.
    pub ack_delay_us: u64,
    /// Maximum acknowledgement delay for short messages on a path without recent packet loss,
    /// capped at half of `max_pto_us`. Recovery from the next loss can take this much longer. With
    /// 0, `ack_delay_us` applies.
    pub lossless_ack_delay_us: u64,
    /// Round-trip time that is assumed until the first measurement.
    pub initial_rtt_us: u64,
    /// Minimum retransmission timeout (probe timeout, PTO).
    pub min_pto_us: u64,
    /// Maximum retransmission timeout, and thus the retry interval for an unreachable peer. It is
    /// raised to twice the round-trip time if that is longer.
    pub max_pto_us: u64,
    /// Round-trip time below which packet pacing is disabled.
    pub pacing_min_rtt_us: u64,
    /// Minimum number of consecutive retransmission timeouts before a peer is considered
    /// unreachable. The condition of `unreachable_ms` must also hold.
    pub unreachable_after_ptos: u32,
    /// Minimum time without a new acknowledgement before a peer is considered unreachable.
    pub unreachable_ms: u64,
    /// Time without an acknowledgement after which the messages queued for a peer are discarded.
    pub give_up_ms: u64,
    /// Idle time after which the connection state of a peer with no queued messages is discarded.
    /// It must be at least twice `give_up_ms`, and longer than any delay of a datagram in the
    /// network.
    pub idle_ms: u64,
    /// Whether the nodes that complete a quorum get a large value first if the link is otherwise
    /// idle. With `false`, all followers share the link equally, as in most published systems.
    pub quorum_first: bool,
}

impl Default for TransportConfig {
    fn default() -> Self {
        Self {
            cluster_id: 0,
            datagram_bytes: 8160,
            max_message_bytes: 18 << 20,
            max_peers: 4096,
            max_send_bytes_per_peer: 64 << 20,
            max_send_bytes: 1 << 30,
            max_messages_per_peer: 1 << 17,
            max_reassembly_bytes_per_peer: 34 << 20,
            max_reassembly_bytes: 256 << 20,
            max_event_bytes: 64 << 20,
            max_ack_ranges: 64,
            max_tracked_ranges: 4096,
            max_control_datagrams: 64,
            initial_window_datagrams: 4,
            min_window_datagrams: 32,
            max_window_bytes: USUAL_MAX_WINDOW_BYTES,
            ack_delay_us: 1_000,
            lossless_ack_delay_us: 25_000,
            initial_rtt_us: 30_000,
            min_pto_us: 2_000,
            max_pto_us: 500_000,
            pacing_min_rtt_us: 1_000,
            unreachable_after_ptos: 3,
            unreachable_ms: 250,
            give_up_ms: 30_000,
            idle_ms: 600_000,
            quorum_first: true,
        }
    }
}

/// Why a transport configuration is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransportConfigError {
    /// A field is outside its range.
    #[error("transport: {field} = {value} must be in {low}..={high}")]
    OutOfRange {
        /// Name of the field.
        field: &'static str,
        /// The value that was given.
        value: u64,
        /// The smallest possible value.
        low: u64,
        /// The largest possible value.
        high: u64,
    },
}

impl TransportConfig {
    /// The defaults with the datagram size of an Ethernet path, for loss experiments.
    #[must_use]
    pub fn for_ethernet() -> Self {
        Self { datagram_bytes: ETHERNET_BYTES, ..Self::default() }
    }

    /// Checks every relation that the machine relies on.
    ///
    /// # Errors
    /// [`TransportConfigError`], which names the first field out of range, and the range.
    pub fn validate(&self) -> Result<(), TransportConfigError> {
        let message = self.max_message_bytes as u64;
        let u32_max = u64::from(u32::MAX);
        let datagram = self.datagram_bytes as u64;
        let checks: [(&'static str, u64, u64, u64); 21] = [
            ("datagram_bytes", datagram, 512, 65_507),
            ("max_message_bytes", message, 1, 1 << 30),
            ("max_peers", self.max_peers as u64, 1, 1 << 20),
            ("max_send_bytes_per_peer", self.max_send_bytes_per_peer as u64, message, u64::MAX),
            ("max_send_bytes", self.max_send_bytes as u64, message, u64::MAX),
            ("max_messages_per_peer", self.max_messages_per_peer as u64, 1, 1 << 24),
            (
                "max_reassembly_bytes_per_peer",
                self.max_reassembly_bytes_per_peer as u64,
                message,
                u32_max,
            ),
            ("max_reassembly_bytes", self.max_reassembly_bytes as u64, message, u64::MAX),
            ("max_event_bytes", self.max_event_bytes as u64, message, u64::MAX),
            ("max_ack_ranges", self.max_ack_ranges as u64, 1, 64),
            ("max_tracked_ranges", self.max_tracked_ranges as u64, 64, 1 << 20),
            ("max_control_datagrams", self.max_control_datagrams as u64, 1, 1 << 16),
            ("initial_window_datagrams", self.initial_window_datagrams as u64, 2, 1 << 16),
            ("min_window_datagrams", self.min_window_datagrams as u64, 2, 1 << 16),
            ("max_window_bytes", self.max_window_bytes as u64, 2 * datagram, 1 << 30),
            ("min_pto_us", self.min_pto_us, 1_000, self.max_pto_us),
            ("max_pto_us", self.max_pto_us, 1_000, 60_000_000),
            ("ack_delay_us", self.ack_delay_us, 0, self.max_pto_us),
            ("unreachable_after_ptos", u64::from(self.unreachable_after_ptos), 1, 1000),
            ("unreachable_ms", self.unreachable_ms, 0, self.give_up_ms),
            ("idle_ms", self.idle_ms, self.give_up_ms.saturating_mul(2), u64::MAX),
        ];
        for (field, value, low, high) in checks {
            if value < low || value > high {
                return Err(TransportConfigError::OutOfRange { field, value, low, high });
            }
        }
        Ok(())
    }

    pub(super) fn window_of(&self, datagrams: usize) -> usize {
        (datagrams * self.datagram_bytes.min(ETHERNET_BYTES)).min(self.max_window_bytes)
    }

    pub(super) fn ack_delay(&self) -> Duration {
        Duration::from_micros(self.ack_delay_us)
    }

    pub(super) fn lossless_ack_delay(&self) -> Duration {
        let longest = self.lossless_ack_delay_us.min(self.max_pto_us / 2);
        Duration::from_micros(longest).max(self.ack_delay())
    }

    pub(super) fn give_up(&self) -> Duration {
        Duration::from_millis(self.give_up_ms)
    }

    pub(super) fn idle(&self) -> Duration {
        Duration::from_millis(self.idle_ms)
    }
}
