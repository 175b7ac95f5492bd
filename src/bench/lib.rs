//! The load generator: runs YCSB workloads against any store that implements [`Target`].
//!
//! A [`Workload`] is read from property files. [`run_phase`] runs it in many sessions on one
//! thread, as a closed loop or, at a target rate, as an open one. Its [`Measurement`] is written as a
//! [`BenchReport`]. Failed operations count neither in the throughput nor in the latency of
//! successful ones. Only the module [`targets`] depends on particular stores. Source: YCSB's core
//! workload, whose property names and defaults are kept; additional ones are called `distkv.*`.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

mod arrivals;
mod cancel;
mod choices;
mod details;
mod division;
mod engine;
mod generator;
mod history;
mod history_file;
mod interval_log;
mod keys;
mod latencies;
mod measure;
mod measurement;
mod merge;
mod offered;
mod phase;
mod plan;
mod properties;
mod record;
mod report;
mod runs;
mod staleness;
mod target;
pub mod targets;
mod timer_slack;
pub mod units;
mod validity;
mod warmup;
mod workload;
mod workload_reader;

pub use cancel::CancelFlag;
pub use choices::{
    Arrivals, InsertOrder, Interval, LengthDistribution, RecordFormat, RequestDistribution,
    ScanDistribution, UpdateMode,
};
pub use details::PhaseDetails;
pub use engine::run_phase_in_detail;
pub use generator::{AcknowledgedCounter, KeyChooser, Length, ParetoLengths, TrueZipfian, Zipfian};
/// The earlier name of [`HistoryWriter`].
pub use history::HistoryWriter as History;
pub use history::{HistoryError, HistoryWriter};
pub use history_file::{ReadError, read_file, read_lines};
pub use interval_log::{IntervalLogError, LogUnit, write_interval_log, write_interval_log_from};
pub use keys::fnv_hash;
pub use latencies::{
    HistogramError, Latencies, LatencySummary, decode_histogram, encode_histogram,
};
/// The name of [`OperationKind`] in programs written for version 0.1.0.
pub use measure::OperationKind as Metric;
pub use measure::{KindPoint, OperationKind, SeriesPoint};
#[doc(hidden)]
pub use measurement::nearest_count;
pub use measurement::{Measurement, Timing, counter};
pub use merge::MergeError;
pub use offered::{OfferedError, OfferedLoad, RateStep};
pub use phase::{BenchError, PhaseConfig, PhaseEnd, Progress};
pub use plan::Phase;
pub use properties::{Origin, Properties, PropertiesError, Property};
pub use report::{BenchReport, ErrorCount, MetricReport, PhaseReport};
pub use runs::{run_phase, run_phase_after, run_phase_until};
pub use staleness::{Ages, Watched};
pub use target::{MemoryTarget, Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
pub use warmup::{WarmupReport, mann_kendall, warm_up_until_steady, warm_up_until_stopped};
pub use workload::{
    CLIENTS_MAX, OwnInserts, Proportions, VALUE_BYTES_MAX, WORKLOADS, Workload, WorkloadError,
    WorkloadWarning, built_in_workload,
};
