//! The names of process roles, operations and recorded quantities in results, and the units of
//! metrics.
//!
//! The code that writes results and the code that plots them share these names. The name of a
//! quantity includes its unit.

pub use super::metric::table::names::*;
use crate::text;
pub use distkv_core::resources::NODE;
use std::fmt;

/// The process role of a DistKV load balancer.
pub(crate) const BALANCER: &str = "balancer";
/// The process role of a load generator.
pub(crate) const GENERATOR: &str = "generator";
/// The process role of a server of another store.
pub const STORE: &str = "store";

/// The operation kind for a write of a whole record, an insert, or an update of one field.
pub const PUT: &str = "put";
/// The operation kind for a read of one record.
pub const GET: &str = "get";
/// The operation kind for a read of several records in key order.
pub const SCAN: &str = "scan";
/// The name that stands for all kinds of operation together, as in a timeline.
pub const ALL_KINDS: &str = "all";
/// The operation kind for a read-modify-write of one record.
pub const RMW: &str = "rmw";
/// All kinds of operation, in the order in which tables list them.
pub const OPERATION_KINDS: [&str; 4] = [PUT, GET, SCAN, RMW];

/// The read request of an update that replaces one field.
pub(crate) const UPDATE_READ: &str = "update_read";
/// The write request of an update that replaces one field.
pub(crate) const UPDATE_PUT: &str = "update_put";
/// The read request of a read-modify-write.
pub(crate) const RMW_READ: &str = "rmw_read";
/// The write request of a read-modify-write.
pub(crate) const RMW_PUT: &str = "rmw_put";

/// The number of elections in a phase that had no fault which could cause one.
pub const UNPLANNED_ELECTIONS: &str = "unplanned_elections";
/// The number of a trial's faults that could not be injected.
pub(crate) const FAULTS_NOT_DONE: &str = "faults_not_done";

/// The stages of a write, in order. Their sum is the time that the write spent in the leader.
pub const STAGES: [&str; 6] = [
    STAGE_QUEUE_US,
    STAGE_ENCODE_US,
    STAGE_WIRE_US,
    STAGE_SYNC_US,
    STAGE_QUORUM_US,
    STAGE_APPLY_US,
];
/// The number of values that all nodes decoded from shards.
pub(crate) const DECODES: &str = "decodes";

/// The unit of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say what they are")]
pub enum Unit {
    /// A plain count, without a symbol.
    Count,
    /// A fraction from 0 to 1.
    Share,
    /// A ratio of two values of one metric.
    Times,
    Percent,
    PercentOfBytes,
    Bytes,
    /// Bytes per byte of user data.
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
    /// Returns the symbol that figures show for the unit, which is empty for a plain count.
    pub fn symbol(self) -> String {
        text!(match self {
            Self::Count => return String::new(),
            Self::Share => "unit-share",
            Self::Times => "unit-times",
            Self::Percent => "unit-percent",
            Self::PercentOfBytes => "unit-percent-of-bytes",
            Self::Bytes => "unit-bytes",
            Self::PerByte => "unit-per-byte",
            Self::GigabytesPerSecond => "unit-gigabytes-per-second",
            Self::Microseconds => "unit-microseconds",
            Self::MicrosecondsPerOperation => "unit-microseconds-per-operation",
            Self::Milliseconds => "unit-milliseconds",
            Self::Seconds => "unit-seconds",
            Self::OperationsPerSecond => "unit-operations-per-second",
            Self::PerOperation => "unit-per-operation",
        })
    }
}

impl fmt::Display for Unit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.symbol())
    }
}
