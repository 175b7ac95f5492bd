//! The load generator, which runs YCSB workloads against any store that implements [`Target`].
//!
//! A [`Workload`] is read from property files. [`run_phase`] runs it with many client sessions on
//! one thread, either as a closed loop or as an open loop with a target rate. The resulting
//! [`Measurement`] is serialised as a [`BenchReport`]. Failed operations are excluded from the
//! throughput, and their latencies are recorded separately. Only the [`targets`] module depends on
//! specific stores.
//!
//! The workload model is YCSB's core workload, with the same property names and defaults.
//! Additional properties are named `distkv.*`.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

mod cancel;
pub mod coding;
pub mod dates;
mod engine;
mod metrics;
mod output;
pub mod targets;
pub mod units;
mod workload;

pub use cancel::CancelFlag;
pub use engine::phase::{BenchError, PhaseConfig, PhaseEnd, Progress};
pub use engine::warmup::warm_up_until_steady;
pub use engine::{measure_phase, run_phase};
pub use metrics::details::PhaseDetails;
pub use metrics::latencies::value_at_percentile;
pub use metrics::latencies::{
    HistogramError, Latencies, LatencySummary, decode_histogram, encode_histogram, recorded_values,
};
pub use metrics::measurement::nearest_count;
pub use metrics::measurement::{Measurement, Timing, counter};
pub use metrics::series::{KindPoint, SeriesPoint};
pub use metrics::staleness::{Ages, Watched};
pub use metrics::steady;
pub use output::history::{HistoryError, HistoryWriter};
pub use output::history_file::{ReadError, read_file, read_lines};
pub use output::hlog::{IntervalLogError, LogUnit, write_interval_log};
pub use output::merge::MergeError;
pub use output::recorder::{HistoryRecorder, RecordedTarget};
pub use output::report::WarmupReport;
pub use output::report::{BenchReport, ErrorCount, MetricReport, PhaseReport};
pub use targets::target::{
    MemoryTarget, Target, TargetCompletion, TargetError, TargetOp, TargetOutcome,
};
pub use workload::choices::{
    Arrivals, InsertOrder, Interval, LengthDistribution, RecordFormat, RequestDistribution,
    ScanDistribution, UpdateMode,
};
pub use workload::distributions::{
    AcknowledgedCounter, KeyChooser, Length, ParetoLengths, TrueZipfian, Zipfian,
};
pub use workload::keys::fnv_hash;
pub use workload::kinds::OperationKind;
pub use workload::kinds::Phase;
pub use workload::offered::{OfferedError, OfferedLoad, RateStep};
pub use workload::pipe::is_pipe;
pub use workload::properties::{Origin, Properties, PropertiesError, Property};
pub use workload::trace::{Cells, Trace, TraceError, TraceFacts, TracePart};
pub use workload::{
    CLIENTS_MAX, OwnInserts, Proportions, VALUE_BYTES_MAX, WORKLOADS, Workload, WorkloadError,
    WorkloadWarning, built_in_workload,
};
