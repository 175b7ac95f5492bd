//! Finds the longest datagram that the path to a peer carries, by probing. It needs no help from
//! routers.
//!
//! Datagrams begin with a length that every path carries. When there is more to send than fits, a
//! probe (a ping with padding) tests the longest length allowed, and a binary search follows. Any
//! peer acknowledges a probe like any datagram, and a lost probe loses no data. If the system
//! refuses a datagram, or only long ones are lost, datagrams become short again. Lengths that
//! failed are retried from time to time. Over loopback, no probe is needed.
//!
//! Source: RFC 8899 (datagram path MTU discovery), with the search of `quinn-proto`.

use crate::mutant::{Mutant, breaks};
use crate::time::{Duration, Instant};
use std::net::SocketAddr;

/// What is known of a path. Invariant: `bytes < too_long <= ceiling_bytes + 1`.
#[derive(Clone, Debug)]
pub(super) struct Mtu {
    /// The longest datagram that may be sent now.
    bytes: usize,
    /// The shortest length that failed or is not allowed.
    too_long: usize,
    ceiling_bytes: usize,
    /// There was more to send than fits a datagram.
    is_wanted: bool,
    probe: Option<Probe>,
    /// The last probe that timed out. It may only have waited in a queue.
    late: Option<Probe>,
    /// Number of lost probes of the present length.
    lost_probes: u32,
    /// When lengths that failed are tried again.
    again_at: Option<Instant>,
    /// The last packet longer than [`BASE_BYTES`] that is known to have arrived, and the number of
    /// such packets lost since.
    arrived: u64,
    lost_count: u32,
}

/// A probe in flight.
#[derive(Clone, Copy, Debug)]
struct Probe {
    bytes: usize,
    packet_number: u64,
    /// When the probe counts as lost.
    due: Instant,
}

impl Mtu {
    pub fn new(to: SocketAddr, ceiling_bytes: usize) -> Self {
        let is_local = to.ip().to_canonical().is_loopback() || breaks(Mutant::TrustsPaths);
        Self {
            bytes: if is_local { ceiling_bytes } else { ceiling_bytes.min(BASE_BYTES) },
            too_long: ceiling_bytes + 1,
            ceiling_bytes,
            is_wanted: false,
            probe: None,
            late: None,
            lost_probes: 0,
            again_at: None,
            arrived: 0,
            lost_count: 0,
        }
    }

    /// The longest datagram that may be sent now.
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Records that a full datagram was sent, so longer ones would help.
    pub const fn want(&mut self) {
        self.is_wanted = true;
    }

    /// Starts the search again after a restart of the peer: probes may have been lost because it
    /// was gone.
    pub const fn look_again(&mut self) {
        (self.too_long, self.again_at) = (self.ceiling_bytes + 1, None);
        (self.probe, self.lost_probes, self.lost_count) = (None, 0, 0);
    }

    /// The length to probe now, if a probe is due.
    pub fn next_probe(&mut self, now: Instant) -> Option<usize> {
        if self.probe.is_some() || !self.is_wanted || self.bytes == self.ceiling_bytes {
            return None;
        }
        if self.again_at.is_some_and(|at| at <= now) {
            self.look_again();
        }
        if self.too_long > self.ceiling_bytes {
            return Some(self.ceiling_bytes);
        }
        if self.too_long - self.bytes <= STEP_BYTES {
            // The search is finished. Later traffic may start it again.
            self.is_wanted = false;
            self.again_at.get_or_insert(now + AGAIN);
            return None;
        }
        Some(self.bytes.midpoint(self.too_long))
    }

    /// Records a probe. It may take `timeout`, and longer after lost ones.
    pub fn on_probe_sent(
        &mut self,
        now: Instant,
        bytes: usize,
        packet_number: u64,
        timeout: Duration,
    ) {
        let due = now + timeout * (1 << self.lost_probes);
        self.probe = Some(Probe { bytes, packet_number, due });
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn deadline(&self) -> Option<Instant> {
        self.probe.map(|probe| probe.due)
    }

    /// Handles a probe that is due. Its length fails only after several losses.
    pub fn handle_timeout(&mut self, now: Instant) {
        let Some(probe) = self.probe.take_if(|probe| probe.due <= now) else { return };
        self.late = Some(probe);
        self.lost_probes += 1;
        if self.lost_probes >= PROBES_MAX {
            self.refuse(probe.bytes);
        }
    }

    /// Handles acknowledged packet `ranges`.
    pub fn on_ack(&mut self, mut ranges: impl Iterator<Item = (u64, u64)>) {
        let probes = [self.probe, self.late].into_iter().flatten();
        let among =
            |(start, end)| probes.clone().find(|probe| (start..end).contains(&probe.packet_number));
        let Some(Probe { bytes, .. }) = ranges.find_map(among) else { return };
        (self.probe, self.late, self.lost_probes, self.lost_count) = (None, None, 0, 0);
        if bytes < self.too_long {
            self.bytes = self.bytes.max(bytes);
        }
    }

    /// Records that a packet with contents has arrived.
    pub fn on_arrived(&mut self, packet_number: u64, bytes: usize) {
        if bytes > BASE_BYTES && packet_number >= self.arrived {
            (self.arrived, self.lost_count) = (packet_number, 0);
        }
    }

    /// Records that a packet was lost, or has been unanswered for long.
    pub fn on_lost(&mut self, packet_number: u64, bytes: usize) {
        if bytes > BASE_BYTES && packet_number > self.arrived {
            self.lost_count += 1;
        }
    }

    /// Makes datagrams short again if so many long ones in a row were lost that the path no longer
    /// carries them. If the losses were chance, the first probe will show it.
    pub fn give_way(&mut self) {
        if self.lost_count >= LOST_MAX && self.bytes > BASE_BYTES && !breaks(Mutant::TrustsPaths) {
            (self.bytes, self.is_wanted) = (BASE_BYTES, true);
            self.look_again();
        }
    }

    /// Handles the system's refusal to send a datagram of `bytes`. Returns true if it was more than
    /// a probe, and all datagrams become shorter.
    pub fn on_refused(&mut self, bytes: usize) -> bool {
        if bytes <= LEAST_BYTES || bytes >= self.too_long {
            return false;
        }
        if self.probe.is_some_and(|probe| probe.bytes >= bytes) {
            self.probe = None;
        }
        let is_shorter = bytes <= self.bytes;
        if is_shorter {
            self.bytes = if bytes > BASE_BYTES { BASE_BYTES } else { LEAST_BYTES };
            self.is_wanted = true;
        }
        self.refuse(bytes);
        is_shorter
    }

    pub fn check_invariants(&self) {
        let Self { bytes, too_long, ceiling_bytes, .. } = *self;
        assert!(bytes < too_long && too_long <= ceiling_bytes + 1, "{bytes} < {too_long}");
    }

    fn refuse(&mut self, bytes: usize) {
        (self.too_long, self.lost_probes) = (bytes, 0);
    }
}

/// Every path carries this length, even the smallest IPv6 packet with a seal.
const BASE_BYTES: usize = 1200;
/// The shortest length that may be configured, for when the system refuses even the base.
const LEAST_BYTES: usize = 512;
/// A smaller gain is not worth another probe.
const STEP_BYTES: usize = 16;
/// Number of lost probes after which a length counts as too long.
const PROBES_MAX: u32 = 3;
/// Number of long datagrams lost in a row that rules out chance: at 30 % loss, one case in 15,000.
const LOST_MAX: u32 = 8;
/// Time after which lengths that failed are tried again.
const AGAIN: Duration = Duration::from_secs(60);
