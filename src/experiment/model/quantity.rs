//! Names of roles, operation kinds, samples and numbers in results, and the units of metrics.
//!
//! The code that writes results and the code that draws them share these names. A name includes its
//! unit.

pub use distkv_core::resources::NODE;
use std::fmt;

/// Role of a process: one of our load balancers.
pub const BALANCER: &str = "balancer";
/// Role of a process: a load generator.
pub const GENERATOR: &str = "generator";
/// Role of a process: a server of another store.
pub const STORE: &str = "store";

/// Kind of operation: the write of a whole record, an insert, or an update of one field.
pub const PUT: &str = "put";
/// Kind of operation: the read of a record.
pub const GET: &str = "get";
/// Kind of operation: the read of several records in key order.
pub const SCAN: &str = "scan";
/// Kind of operation in a time line that does not tell the kinds apart.
pub const ALL_KINDS: &str = "all";
/// Kind of operation: the read of a record and then its write.
pub const RMW: &str = "rmw";
/// All kinds of operation, in the order of tables.
pub const OPERATION_KINDS: [&str; 4] = [PUT, GET, SCAN, RMW];

/// Part of an operation: the read of an update that replaces one field.
pub const UPDATE_READ: &str = "update_read";
/// Part of an operation: the put of an update that replaces one field.
pub const UPDATE_PUT: &str = "update_put";
/// Part of an operation: the read of a read-modify-write.
pub const RMW_READ: &str = "rmw_read";
/// Part of an operation: the put of a read-modify-write.
pub const RMW_PUT: &str = "rmw_put";

/// Sample: time from a leader's kill until a put submitted after the kill is acknowledged.
pub const FIRST_COMMIT_MS: &str = "first_commit_ms";
/// Sample: time from a leader's kill to the first answer of a node that leads at a higher ballot.
pub const NEW_LEADER_MS: &str = "new_leader_ms";
/// Sample: time from a leader's kill until a linearizable read submitted after the kill is
/// answered.
pub const FIRST_READ_MS: &str = "first_read_ms";
/// Sample: time from a node's return until it holds all its data.
pub const REPAIR_SECONDS: &str = "repair_seconds";
/// Sample: bytes that all other nodes sent for the repair of one.
pub const REPAIR_BYTES: &str = "repair_bytes";
/// Sample: requests for shards that a repaired node made because a peer was late. Each may add up
/// to one value to [`REPAIR_BYTES`].
pub const REPAIR_LATE_COUNT: &str = "repair_late_count";
/// Sample: staleness of a read, as the time since a newer value was acknowledged.
pub const STALENESS_MS: &str = "staleness_ms";
/// Sample: time from a `heal` until every client had an operation succeed that it submitted after
/// it.
pub const HEAL_MS: &str = "heal_ms";

/// Number: allocated disk space over live user bytes, after `rest_ms` without load.
pub const ALLOCATED_AT_REST: &str = "allocated_at_rest";
/// Number: 99th percentile of the generator's lateness.
pub const LAG_P99_US: &str = "lag_p99_us";
/// Number: share of the run's turns in which the generator was late or out of CPU, 0 to 1.
pub const LATE_SHARE: &str = "late_share";
/// Number: turns of the run, if it was measured in turns with other trials.
pub const TURNS_COUNT: &str = "turns_count";
/// Number: CPU time of the generator per operation.
pub const GENERATOR_CPU_US_PER_OP: &str = "generator_cpu_us_per_op";
/// Number: share of time in which the cores of the first generator's machine had no work, 0 to 1.
pub const IDLE_SHARE: &str = "idle_share";
/// Number: share of those cores' time that the host of a virtual machine withheld, 0 to 1.
pub const STOLEN_SHARE: &str = "stolen_share";
/// Number: share of those cores' time that other programs took in user mode, 0 to 1.
pub const FOREIGN_SHARE: &str = "foreign_share";
/// Number: cores of the machine, if the run could use only some of them.
pub const MACHINE_CORES_COUNT: &str = "machine_cores_count";
/// Number: memory of the machine, if the run could use only some of it.
pub const MACHINE_MEMORY_BYTES: &str = "machine_memory_bytes";
/// Number: uncertainty of the offsets between the clocks of several generators' hosts.
pub const CLOCK_WITHIN_MS: &str = "clock_within_ms";
/// Number: share of lookups in the leader's cache that found the value, 0 to 1.
pub const CACHE_HIT_RATE: &str = "cache_hit_rate";
/// Number: the highest offered load that held the latency objective. Figures and claims use the
/// geometric mean of this number and [`CAPACITY_ABOVE_OPS_PER_S`].
pub const CAPACITY_OPS_PER_S: &str = "capacity_ops_per_s";
/// Number: the lowest offered load that did not hold the latency objective.
pub const CAPACITY_ABOVE_OPS_PER_S: &str = "capacity_above_ops_per_s";
/// Number: clients of the run, if the trial searched for their number.
pub const CLIENTS_COUNT: &str = "clients_count";
/// Number: elections in a phase without a fault that could cause one.
pub const UNPLANNED_ELECTIONS: &str = "unplanned_elections";
/// Number: faults of a trial that could not be carried out.
pub const FAULTS_NOT_DONE: &str = "faults_not_done";
/// Derived: geometric mean of a run's throughputs in the stretches between its faults.
pub const STRETCHES_OPS_PER_S: &str = "stretches_ops_per_s";
/// Derived: share of intervals in which an operation succeeded, 0 to 1. The intervals are those
/// between the first and the last fault or, with fewer than two faults, those of the whole run.
pub const AVAILABILITY: &str = "availability";
/// Derived: mean time to decode a value from shards, over the median time of a read, 0 to 1.
pub const DECODE_SHARE: &str = "decode_share";
/// Number: share of reads that returned an older value than one acknowledged before them, 0 to 1.
pub const STALE_SHARE: &str = "stale_share";
/// Number: share of the time in which the leader worked on index snapshots, 0 to 1.
pub const SNAPSHOT_TIME_SHARE: &str = "snapshot_time_share";
/// Number: the rate of writes in that time over their rate in the rest of the phase.
pub const SNAPSHOT_THROUGHPUT_SHARE: &str = "snapshot_throughput_share";
/// Number, for a closed loop: the mean time that an operation took longer then, or 0.
pub const SNAPSHOT_DELAY_US: &str = "snapshot_delay_us";

/// Number, mean per write at the leader: wait for room among the slots in flight.
pub const STAGE_QUEUE_US: &str = "stage_queue_us";
/// Number, mean per write at the leader: time to make the shards and their digests.
pub const STAGE_ENCODE_US: &str = "stage_encode_us";
/// Number, mean per write at the leader: time until the last shard was handed to the network.
pub const STAGE_WIRE_US: &str = "stage_wire_us";
/// Number, mean per write at the leader: time until the leader's own shards were written and
/// durable.
pub const STAGE_SYNC_US: &str = "stage_sync_us";
/// Number, mean per write at the leader: time from the end of all these stages to a quorum's
/// answers.
pub const STAGE_QUORUM_US: &str = "stage_quorum_us";
/// Number, mean per write at the leader: time from the choice of the value until the answer was
/// handed to the network.
pub const STAGE_APPLY_US: &str = "stage_apply_us";
/// All stages of a write, in order. Their sum is the time that the write spent within the leader.
pub const STAGES: [&str; 6] = [
    STAGE_QUEUE_US,
    STAGE_ENCODE_US,
    STAGE_WIRE_US,
    STAGE_SYNC_US,
    STAGE_QUORUM_US,
    STAGE_APPLY_US,
];
/// Number, mean per value decoded from shards, on all nodes: time to decode it.
pub const STAGE_DECODE_US: &str = "stage_decode_us";
/// Number: values decoded from shards, on all nodes.
pub const DECODES: &str = "decodes";

/// The unit of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say what they are")]
pub enum Unit {
    /// A plain count, without a symbol.
    Count,
    /// A share from 0 to 1.
    Share,
    /// A ratio of two values of one metric.
    Times,
    Percent,
    PercentOfBytes,
    Bytes,
    /// Bytes for each byte of the user.
    PerByte,
    GigabytesPerSecond,
    Microseconds,
    MicrosecondsPerOperation,
    Milliseconds,
    Seconds,
    OperationsPerSecond,
    PerOperation,
}

impl Unit {
    /// The unit as figures show it; empty for a plain count.
    pub const fn symbol(self) -> &'static str {
        match self {
            Self::Count => "",
            Self::Share => "0 to 1",
            Self::Times => "x",
            Self::Percent => "%",
            Self::PercentOfBytes => "% of bytes",
            Self::Bytes => "B",
            Self::PerByte => "B/B",
            Self::GigabytesPerSecond => "GB/s",
            Self::Microseconds => "\u{b5}s",
            Self::MicrosecondsPerOperation => "\u{b5}s/op",
            Self::Milliseconds => "ms",
            Self::Seconds => "s",
            Self::OperationsPerSecond => "op/s",
            Self::PerOperation => "per op",
        }
    }
}

impl fmt::Display for Unit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.symbol())
    }
}
