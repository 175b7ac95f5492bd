//! Names of roles, operation kinds, samples and numbers in results, and the units of metrics.
//!
//! The code that writes results and the code that draws them share these names. A name includes its
//! unit.

pub use super::metric::table::names::*;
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

/// Number: elections in a phase without a fault that could cause one.
pub const UNPLANNED_ELECTIONS: &str = "unplanned_elections";
/// Number: faults of a trial that could not be carried out.
pub const FAULTS_NOT_DONE: &str = "faults_not_done";

/// All stages of a write, in order. Their sum is the time that the write spent within the leader.
pub const STAGES: [&str; 6] = [
    STAGE_QUEUE_US,
    STAGE_ENCODE_US,
    STAGE_WIRE_US,
    STAGE_SYNC_US,
    STAGE_QUORUM_US,
    STAGE_APPLY_US,
];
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
            Self::OperationsPerSecond => "ops/s",
            Self::PerOperation => "per op",
        }
    }
}

impl fmt::Display for Unit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.symbol())
    }
}
