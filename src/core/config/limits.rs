//! The limits and times of a node, with defaults for a local network.

use super::ConfigError;
use crate::time::Duration;
use serde::{Deserialize, Serialize};

/// The resource limits of a node: the `[limits]` table of the cluster file.
///
/// They bound every queue, window, batch and cache of the node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Limits {
    /// Maximum key size in bytes.
    pub key_bytes: usize,
    /// Maximum value size in bytes.
    pub value_bytes: usize,
    /// Maximum number of client sessions. When the limit is reached, the least recently used
    /// session is evicted.
    pub sessions: usize,
    /// Number of results retained per session, so that a retried request is answered without being
    /// executed twice.
    pub session_window: usize,
    /// Maximum number of log slots that are proposed but not yet chosen. On high-latency paths, the
    /// limit grows in proportion to the limit on bytes in flight, up to a quarter of
    /// `accept_ahead_slots`.
    pub in_flight_slots: usize,
    /// Maximum number of slots beyond its last applied slot in which a node accepts values. This
    /// bounds the size of the promise that the node sends during an election.
    pub accept_ahead_slots: u64,
    /// Maximum payload bytes that are proposed but not yet chosen. A single value may exceed the
    /// limit. On high-latency paths, the limit grows up to `transport.max_in_flight_bytes`. A
    /// similar limit applies to the values that a node is fetching from its peers.
    pub in_flight_bytes: usize,
    /// Maximum number of queued writes and, separately, of pending reads. Further requests are
    /// refused with `busy`.
    pub waiting_requests: usize,
    /// Maximum total size of the values of queued writes.
    pub waiting_bytes: usize,
    /// Maximum total size of the keys and values of pending reads. A single read may exceed the
    /// limit.
    pub reading_bytes: usize,
    /// Size of the cache of recently decoded values.
    pub cache_bytes: usize,
    /// Maximum number of values whose shards a node fetches from its peers concurrently for reads
    /// and repairs. A lagging node may fetch the same number in addition to catch up.
    pub gathers: usize,
    /// Maximum number of rows that a scan returns.
    pub scan_rows: u32,
    /// Maximum shard bytes in one message between nodes, such as a page of a promise or a reply to
    /// a fetch. A single value may exceed the limit.
    pub page_bytes: usize,
    /// Maximum bytes of values that a candidate retains from one node's promise during an election.
    /// Larger promises would prevent its election, so the candidate ignores the limit after several
    /// failed attempts.
    pub promise_bytes: usize,
    /// Number of slots between index snapshots, which shorten restarts. The interval is raised to
    /// half the number of keys if that is larger.
    pub snapshot_slots: u64,
    /// Threshold for reclaiming the space of overwritten and deleted values. A node takes an index
    /// snapshot, after which the log can free that space, when such values reach 1/16 of this
    /// setting or of the live data, whichever is larger.
    pub garbage_bytes: u64,
    /// Maximum number of slots retained before the latest index snapshot so that a lagging member
    /// can catch up from the log. Fewer are retained if their overwritten and deleted values exceed
    /// both `garbage_bytes` and the size of the live data.
    pub kept_slots: u64,
    /// Index size at which a node logs a warning. A peer needs about twice the index size in memory
    /// to load a snapshot of the index.
    pub index_bytes: usize,
    /// Maximum rate at which a node reads shards to restore missing shards (for example, after
    /// installing a peer's index snapshot) or to drop surplus shards.
    pub repair_bytes_per_second: u64,
    /// Rate at which the background scrub reads and verifies stored shards. 0 disables scrubbing.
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
    /// Returns the maximum shard bytes in a message between nodes, which carries either a page of
    /// several values or a single value.
    pub fn message_bytes(&self) -> usize {
        self.page_bytes.max(self.value_bytes)
    }

    /// Returns the size in bytes of the largest message that the transport must carry, including
    /// the shards, the key and the header.
    pub fn longest_message(&self) -> usize {
        self.message_bytes().saturating_add(self.key_bytes).saturating_add(OVERHEAD_BYTES)
    }

    /// Validates the limits.
    ///
    /// # Errors
    /// [`ConfigError::Value`] if a limit is out of range or inconsistent with another limit.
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

/// The intervals and timeouts of a node: the `[timing]` table of the cluster file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Timing {
    /// Interval between the leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Maximum time for which the leader waits to piggyback a commit notification on another
    /// message before sending it separately. Reads at followers wait for this notification.
    pub commit_ms: u64,
    /// Minimum election timeout. A follower that does not hear from the leader starts an election
    /// after a random time between one and two times this value.
    pub election_ms: u64,
    /// Base retry interval between nodes. An unanswered request for shards is repeated after one
    /// interval, and an unacknowledged Accept after eight. Both delays double with each retry.
    pub resend_ms: u64,
    /// Duration of the read lease that a node grants to the leader by answering a heartbeat. The
    /// node votes for no other candidate until the lease expires. 0 disables leases.
    pub lease_ms: u64,
    /// Maximum relative difference between the clock rates of any two nodes (0.01 is 1 %). The
    /// leader shortens its lease by this fraction.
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
    /// Returns the maximum delay of a commit notification.
    pub const fn commit(&self) -> Duration {
        Duration::from_millis(self.commit_ms)
    }

    /// Returns the interval between the leader's heartbeats.
    pub const fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.heartbeat_ms)
    }

    /// Returns the minimum election timeout.
    pub const fn election(&self) -> Duration {
        Duration::from_millis(self.election_ms)
    }

    /// Returns the base retry interval for unanswered messages.
    pub const fn resend(&self) -> Duration {
        Duration::from_millis(self.resend_ms)
    }

    /// Returns the duration of a lease at the node that grants it.
    pub const fn lease(&self) -> Duration {
        Duration::from_millis(self.lease_ms)
    }

    /// Returns the duration for which the leader may rely on a lease, allowing for clock drift.
    pub fn usable_lease(&self) -> Duration {
        self.lease().mul_f64((1.0 - self.clock_drift).clamp(0.0, 1.0))
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// [`ConfigError::Value`] if a setting is out of range or inconsistent with another, for
    /// example if the election timeout is shorter than three heartbeat intervals.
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
