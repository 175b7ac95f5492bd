//! The limits and times of a node, with defaults for a local network.

use super::ConfigError;
use crate::time::Duration;
use serde::{Deserialize, Serialize};

/// Upper bounds. Every queue, window, batch and cache of a node has one here.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Limits {
    /// Longest key in bytes.
    pub key_bytes: usize,
    /// Longest value in bytes.
    pub value_bytes: usize,
    /// Sessions kept; the one idle longest is evicted first.
    pub sessions: usize,
    /// Results kept per session.
    pub session_window: usize,
    /// Slots proposed and not yet chosen. Long paths raise it with `in_flight_bytes`, up to a quarter
    /// of `accept_ahead_slots`.
    pub in_flight_slots: usize,
    /// A node accepts values at most this far above its last applied slot, which bounds its
    /// promises.
    pub accept_ahead_slots: u64,
    /// Payload bytes proposed and not yet chosen (one value may exceed it alone). Long paths raise it
    /// up to `transport.max_in_flight_bytes`. Gathers have about the same bounds.
    pub in_flight_bytes: usize,
    /// Writes that wait for a free slot, and reads that wait to be answered; beyond that, clients
    /// are told `busy`.
    pub waiting_requests: usize,
    /// Total size of the waiting requests.
    pub waiting_bytes: usize,
    /// Total size of the keys and values that reads wait for (one read may exceed it alone).
    pub reading_bytes: usize,
    /// Size of the cache of recent, decoded values.
    pub cache_bytes: usize,
    /// Values gathered from peers at the same time for reads and repairs. Catching up may gather as
    /// many again.
    pub gathers: usize,
    /// Most rows that one scan returns.
    pub scan_rows: u32,
    /// Shard bytes in one page of a promise, or in one reply to a fetch.
    pub page_bytes: usize,
    /// Bytes of values that a candidate keeps of one node's promise. It cannot be elected with
    /// larger ones, so after several failed campaigns it keeps all.
    pub promise_bytes: usize,
    /// Slots between index snapshots, or half the number of keys if that is more. Snapshots make
    /// restarts fast.
    pub snapshot_slots: u64,
    /// An index snapshot begins when the superseded bytes in the log reach a sixteenth of this, or
    /// of the live values if they are more. The log can then free their space.
    pub garbage_bytes: u64,
    /// Slots kept before the latest index snapshot while a member lacks them, so that it can catch
    /// up slot by slot. Fewer are kept if their superseded values exceed both `garbage_bytes`
    /// and the size of the live values.
    pub kept_slots: u64,
    /// Size of the index from which a node warns that peers need twice the memory to take it over.
    pub index_bytes: usize,
    /// Shard bytes read per second while lost shards are restored after an index snapshot from a
    /// peer, or surplus shards are dropped.
    pub repair_bytes_per_second: u64,
    /// Shard bytes that the scrub reads and verifies per second; 0 turns it off.
    pub scrub_bytes_per_second: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            key_bytes: 1024,
            value_bytes: 16 << 20,
            sessions: 4096,
            session_window: 64,
            in_flight_slots: 1024,
            accept_ahead_slots: 16_384,
            in_flight_bytes: 8 << 20,
            waiting_requests: 4096,
            waiting_bytes: 32 << 20,
            reading_bytes: 128 << 20,
            cache_bytes: 16 << 20,
            gathers: 1024,
            scan_rows: 1000,
            page_bytes: 1 << 20,
            promise_bytes: 1 << 30,
            snapshot_slots: 100_000,
            garbage_bytes: 64 << 20,
            kept_slots: 4096,
            index_bytes: 1 << 30,
            repair_bytes_per_second: 32 << 20,
            scrub_bytes_per_second: 1 << 20,
        }
    }
}

impl Limits {
    /// Most shard bytes in a message between nodes: a page of several values, or one value.
    pub fn message_bytes(&self) -> usize {
        self.page_bytes.max(self.value_bytes)
    }

    /// The longest message that the transport must carry: shards with a key and a header.
    pub fn longest_message(&self) -> usize {
        self.message_bytes().saturating_add(self.key_bytes).saturating_add(OVERHEAD_BYTES)
    }

    /// Checks that a node can work with these limits.
    pub fn check(&self) -> Result<(), ConfigError> {
        let positive = [
            ("limits.key_bytes", self.key_bytes),
            ("limits.value_bytes", self.value_bytes),
            ("limits.sessions", self.sessions),
            ("limits.session_window", self.session_window),
            ("limits.in_flight_slots", self.in_flight_slots),
            ("limits.in_flight_bytes", self.in_flight_bytes),
            ("limits.gathers", self.gathers),
            ("limits.page_bytes", self.page_bytes),
            ("limits.promise_bytes", self.promise_bytes),
            ("limits.index_bytes", self.index_bytes),
            ("limits.scan_rows", self.scan_rows as usize),
            (
                "limits.accept_ahead_slots",
                usize::try_from(self.accept_ahead_slots).unwrap_or(usize::MAX),
            ),
        ];
        for (key, value) in positive {
            if value == 0 {
                return Err(ConfigError::Value { key, problem: "must be above 0".to_owned() });
            }
        }
        if self.snapshot_slots == 0 || self.repair_bytes_per_second == 0 {
            let problem = "snapshot_slots and repair_bytes_per_second must be above 0".to_owned();
            return Err(ConfigError::Value { key: "limits", problem });
        }
        // A new leader must receive everything that the last one had in flight.
        let under_way_bytes = self.in_flight_bytes.max(self.value_bytes);
        if self.promise_bytes < under_way_bytes {
            let problem = format!(
                "{} must be at least {under_way_bytes}, the larger of limits.in_flight_bytes and \
                 limits.value_bytes, or no leader can be elected while that much data is in \
                 flight",
                self.promise_bytes
            );
            return Err(ConfigError::Value { key: "limits.promise_bytes", problem });
        }
        if self.key_bytes > 1 << 16 {
            let problem = format!("{} is above the maximum of 65536", self.key_bytes);
            return Err(ConfigError::Value { key: "limits.key_bytes", problem });
        }
        if self.value_bytes > 16 << 20 {
            let problem = format!("{} is above the maximum of 16777216", self.value_bytes);
            return Err(ConfigError::Value { key: "limits.value_bytes", problem });
        }
        Ok(())
    }
}

/// Intervals and timeouts, in milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Timing {
    /// Interval between a leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Longest delay of a commit. If no other message carries it to the followers by then, it is
    /// sent alone: reads at followers wait for it.
    pub commit_ms: u64,
    /// Shortest election timeout; the longest is twice as long.
    pub election_ms: u64,
    /// An unanswered fetch goes to all nodes after this time, and an Accept is sent again after
    /// eight times as long. Both waits double each time.
    pub resend_ms: u64,
    /// Duration of the lease that a node grants by answering a heartbeat. It refuses other
    /// candidates meanwhile. 0 turns leases off.
    pub lease_ms: u64,
    /// Largest relative difference in speed between two clocks of the cluster, as a fraction. A
    /// leader shortens its lease by as much.
    pub clock_drift: f64,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            heartbeat_ms: 50,
            commit_ms: 1,
            election_ms: 400,
            resend_ms: 250,
            lease_ms: 300,
            clock_drift: 0.01,
        }
    }
}

impl Timing {
    /// Longest delay of a commit message.
    pub const fn commit(&self) -> Duration {
        Duration::from_millis(self.commit_ms)
    }

    /// Interval between a leader's heartbeats.
    pub const fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.heartbeat_ms)
    }

    /// Shortest election timeout.
    pub const fn election(&self) -> Duration {
        Duration::from_millis(self.election_ms)
    }

    /// Wait before an unanswered message is sent again.
    pub const fn resend(&self) -> Duration {
        Duration::from_millis(self.resend_ms)
    }

    /// How long a granted lease binds a node.
    pub const fn lease(&self) -> Duration {
        Duration::from_millis(self.lease_ms)
    }

    /// The part of a lease that the leader may use, given the clock drift.
    pub fn usable_lease(&self) -> Duration {
        self.lease().mul_f64((1.0 - self.clock_drift).clamp(0.0, 1.0))
    }

    /// Checks that the times fit each other.
    ///
    /// # Errors
    /// [`ConfigError::Value`] when heartbeats are too rare for the election timeout.
    pub fn check(&self) -> Result<(), ConfigError> {
        if self.heartbeat_ms == 0 || self.resend_ms == 0 {
            let problem = "heartbeat_ms and resend_ms must be above 0".to_owned();
            return Err(ConfigError::Value { key: "timing", problem });
        }
        if self.election_ms < 3 * self.heartbeat_ms {
            let problem = format!(
                "{} must be at least three heartbeats of {} ms, or every lost heartbeat triggers \
                 an election",
                self.election_ms, self.heartbeat_ms
            );
            return Err(ConfigError::Value { key: "timing.election_ms", problem });
        }
        let is_lease_off = self.lease_ms == 0;
        if !is_lease_off && !(2 * self.heartbeat_ms..=self.election_ms).contains(&self.lease_ms) {
            let problem = format!(
                "{} must be 0 (no leases), or at least two heartbeats ({} ms) and at most the \
                 election timeout ({} ms)",
                self.lease_ms,
                2 * self.heartbeat_ms,
                self.election_ms
            );
            return Err(ConfigError::Value { key: "timing.lease_ms", problem });
        }
        if !(0.0..=0.5).contains(&self.clock_drift) {
            let problem = format!("{} must be a fraction from 0 to 0.5", self.clock_drift);
            return Err(ConfigError::Value { key: "timing.clock_drift", problem });
        }
        Ok(())
    }
}

/// Room for what a message holds beside keys and values.
const OVERHEAD_BYTES: usize = 4096;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promise_that_could_not_tell_of_a_value_is_refused_by_name() {
        let limits = Limits { promise_bytes: (16 << 20) - 1, ..Limits::default() };
        let error = limits.check().unwrap_err().to_string();
        assert!(error.contains("limits.promise_bytes") && error.contains("16777216"), "{error}");
        assert_eq!(Limits { value_bytes: 8 << 20, ..limits }.check(), Ok(()));
    }

    #[test]
    fn a_leader_uses_of_a_lease_what_is_left_by_the_fastest_clock() {
        let timing = |clock_drift| Timing { lease_ms: 300, clock_drift, ..Timing::default() };
        assert_eq!(timing(0.0).usable_lease(), Duration::from_millis(300));
        for drift in [0.01, 0.05, 0.2, 0.5] {
            // If the granter's clock runs fast by the allowed drift, its lease ends this early by
            // the leader's clock.
            let ends = Duration::from_millis(300).mul_f64(1.0 / (1.0 + drift));
            let used = timing(drift).usable_lease();
            assert!(used <= ends && used > ends.mul_f64(0.7), "{used:?} of {ends:?} at {drift}");
        }
    }
}
