//! The result of one trial, which is stored as JSON in the format of `docs/result.schema.json`.
//!
//! Results contain complete histograms, and the percentiles stored with them are derived from
//! those.

use super::facts::HostFacts;
use super::quantity;
use super::trial::Trial;
use distkv_bench::{
    Latencies, Phase, decode_histogram, encode_histogram, nearest_count, recorded_values,
    value_at_percentile,
};
use distkv_core::resources::is_zero;
pub use distkv_core::resources::{Leadership, NodeResources};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The version of the result format. Files of any other version are rejected.
pub const SCHEMA_VERSION: u32 = 2;
/// The subdirectory of a results directory for invalid results whose trials were run again.
pub const SET_ASIDE: &str = "invalid";
/// The subdirectory of a results directory for valid results that were measured again, because a
/// trial that they are compared with had to be.
pub(crate) const REPLACED: &str = "replaced";
/// The subdirectory of a results directory for the results of earlier code or inputs.
pub(crate) const OUTDATED: &str = "outdated";

/// The key in [`Provenance::crate_versions`] for the origin of a simulated trial's costs.
pub const CALIBRATION_KEY: &str = "calibration";

/// The name of the only phase of a trial of kind `codec`.
pub(crate) const LIBRARY_PHASE: &str = "library";

/// The name of the phase in which a trial with `peak` measures its highest throughput.
pub(crate) const PEAK_PHASE: &str = "peak";

/// The name of the phases that are the steps of a load curve.
pub(crate) const STEP_PHASE: &str = "step";

/// The complete result of one trial.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(title = "DistKV trial result"))]
pub struct TrialResult {
    /// The version of this format.
    #[cfg_attr(test, schemars(extend("const" = SCHEMA_VERSION)))]
    pub schema_version: u32,
    /// The trial's id, which is a hash of its configuration.
    #[cfg_attr(test, schemars(pattern("^[0-9a-f]{32}$")))]
    pub id: String,
    /// The trial's experiment, repetition and parameters, including the seed.
    pub trial: Trial,
    /// The binary, machine and time of the measurement.
    pub provenance: Provenance,
    /// The phases in order: `load`, `run` and, if the trial measures a peak, `peak`. The first
    /// trial of a point with a peak also has one `step` for each client count of its load curve.
    /// Trials of kind `failover`, `rejoin` or `replace`, and trials of a custom store, have only
    /// `run`. Trials of kind `codec` have at most `library`, which holds the speeds of the library
    /// alone. A trial that ended with an error has no phases.
    pub phases: Vec<PhaseResult>,
    /// The encoding and decoding speeds, for a trial of kind `codec`.
    pub codec: Option<CodecResult>,
    /// The reasons why the trial is invalid; empty if it is valid.
    pub invalid_reasons: Vec<String>,
    /// The experiment for which this result was originally measured, if it is reused from another
    /// one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared_with: Option<String>,
}

/// The binary, machine and time of a measurement.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Provenance {
    /// The commit of the source code, or `unknown` if the checkout no longer matches the build.
    pub commit: String,
    /// Whether the build had uncommitted changes.
    pub dirty: bool,
    /// A digest of all source files of the build; absent in older results.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// A digest of the code that determines the results of trials, without the code that only draws
    /// or words them; absent in older results.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measuring_code: Option<String>,
    /// The digests of a custom store's scripts, programs and other input files, by path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub command_files: BTreeMap<String, String>,
    /// The versions of this crate and of the crates that affect performance. In a simulated trial,
    /// the key `calibration` names the machine and the date of the calibration.
    pub crate_versions: BTreeMap<String, String>,
    /// The compiler's version and flags, or null if they were unknown at build time. Older results
    /// lack the flags.
    pub rustc: Option<String>,
    /// The version of the measured store, as reported by its binary; absent for DistKV.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store_version: Option<String>,
    /// The processor model.
    pub cpu_model: String,
    /// The number of logical cores available to the run.
    pub cores: u32,
    /// The memory available to the run, in bytes.
    pub memory_bytes: u64,
    /// The kernel release.
    pub kernel: String,
    /// The CPU frequency governor; `unknown` in most virtual machines.
    pub governor: String,
    /// The device that holds the data directory.
    pub disk: String,
    /// The file system that holds the data directory.
    pub file_system: String,
    /// The durability mode.
    pub durability: String,
    /// Whether all nodes ran on one machine.
    pub shared_machine: bool,
    /// Whether the trial was simulated. A simulation runs the real protocol code with a simulated
    /// network, disks and clock.
    pub simulated: bool,
    /// The start of the trial in UTC, in RFC 3339 format.
    pub started_at: String,
    /// The hosts of a multi-machine run. The other hardware fields then describe the first host
    /// that runs nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<HostFacts>,
}

impl Provenance {
    /// Returns the digest of the measuring code, or that of all sources for an older result.
    pub fn code(&self) -> Option<&String> {
        self.measuring_code.as_ref().or(self.source.as_ref())
    }

    /// Returns true if both have the same measuring code, built in the same way, and the same
    /// contents in all files that both of their commands use.
    pub fn has_code_of(&self, other: &Self) -> bool {
        let is_same = |(path, ours)| other.command_files.get(path).is_none_or(|its| its == ours);
        (self.code(), &self.rustc) == (other.code(), &other.rustc)
            && self.command_files.iter().all(is_same)
    }
}

/// The measurements of one phase of a trial.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PhaseResult {
    /// The name of the phase: `load`, `run`, `peak`, `step` or `library`.
    pub name: String,
    /// The measured time, in seconds. It excludes the warm-up, and includes the time needed for
    /// data that had not yet reached the followers.
    pub seconds: f64,
    /// The number of successful operations.
    pub operations: u64,
    /// The number of successful operations per second.
    pub throughput_ops_per_s: f64,
    /// The total size of the values that successful operations wrote, in bytes; 0 if the value size
    /// changed during the run.
    pub user_bytes_written: u64,
    /// The total size of the live values at the end of the phase, in bytes.
    pub live_user_bytes: u64,
    /// The number of failed operations. They are excluded from the throughput.
    pub errors: u64,
    /// The number of operations that timed out. They are excluded from the throughput.
    pub timeouts: u64,
    /// The number of scheduled operations that found no free session before the phase ended; absent
    /// if there were none. They are excluded from the throughput.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub not_started: u64,
    /// The latency by kind of operation: `put`, `get`, `scan` or `rmw`. In an open loop, it is
    /// measured from each operation's scheduled start, and includes the waiting times of operations
    /// that were never started.
    pub latency: BTreeMap<String, StoredLatency>,
    /// The latency measured from when each operation was sent, by kind; present only in an open
    /// loop.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub service_latency: BTreeMap<String, StoredLatency>,
    /// The latency of the individual requests of compound operations, measured from when each was
    /// sent: `update_read`, `update_put`, `rmw_read` and `rmw_put`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub part_latency: BTreeMap<String, StoredLatency>,
    /// The latency of operations that failed or timed out, by kind, measured from when each was
    /// sent.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_latency: BTreeMap<String, StoredLatency>,
    /// The delay with which the load generator itself started operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag: Option<StoredLatency>,
    /// The key distribution, such as `uniform`, `zipfian` or `latest`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distribution: Option<String>,
    /// The form of an update: `put` writes a whole record without reading it, and `ycsb` replaces
    /// one field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update: Option<String>,
    /// Whether the throughput was free of drift; absent if this was not tested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steady: Option<bool>,
    /// The leader at the start of the phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_at_start: Option<Leadership>,
    /// The leader at the end of the phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_at_end: Option<Leadership>,
    /// The loads that a capacity search offered, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub probes: Vec<Probe>,
    /// The resources that each process used in this phase. Storage is measured at the end of the
    /// phase.
    pub nodes: Vec<NodeResources>,
    /// The intervals of the phase, in order; empty if no timeline was recorded.
    pub timeline: Vec<TimelinePoint>,
    /// The faults and other changes applied to the cluster during the phase, in order.
    pub events: Vec<TimelineEvent>,
    /// The quantities that have one value per measured event, by name.
    pub samples: BTreeMap<String, Vec<f64>>,
    /// The quantities that have a single value, by name.
    pub numbers: BTreeMap<String, f64>,
}

/// One interval of a phase's timeline.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimelinePoint {
    /// The start of the interval, in milliseconds since the start of the phase.
    pub at_ms: u64,
    /// The length of the interval, in milliseconds.
    pub interval_ms: u64,
    /// The number of successful operations in the interval, by kind.
    pub operations: BTreeMap<String, u64>,
    /// The number of operations that failed or timed out in the interval.
    pub errors: u64,
    /// The median latency of all operations, in microseconds; 0 if none succeeded.
    pub p50_us: u64,
    /// The 99th-percentile latency of all operations, in microseconds; 0 if none succeeded.
    pub p99_us: u64,
    /// The errors and latencies in the interval, by kind of operation.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub kinds: BTreeMap<String, TimelineKind>,
}

/// One load that a capacity search offered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Probe {
    /// The offered load, in operations per second.
    pub load_ops_per_s: f64,
    /// Whether the latency objective was met at this load.
    pub held: bool,
    /// The reason why the objective was missed; empty if it was met.
    pub reason: String,
    /// The 99th-percentile latency of the slowest kind of operation, in microseconds from the
    /// scheduled start.
    pub p99_us: u64,
}

/// The errors and latencies of one kind of operation in one interval of a timeline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimelineKind {
    /// The number of operations that failed or timed out.
    pub errors: u64,
    /// The median latency, in microseconds; 0 if no operation succeeded.
    pub p50_us: u64,
    /// The 99th-percentile latency, in microseconds; 0 if no operation succeeded.
    pub p99_us: u64,
}

/// A fault or another change applied to the cluster during a phase.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimelineEvent {
    /// The time since the start of the phase, in milliseconds.
    pub at_ms: u64,
    /// A description of the change, such as `kill n1`, `restart n2`, `50 Mbit/s` or `heal`.
    pub name: String,
}

/// A histogram of latencies in whole microseconds, with its statistics.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "LatencySummary"))]
pub struct StoredLatency {
    /// The number of recorded latencies.
    pub count: u64,
    /// The mean, in microseconds.
    pub mean_us: f64,
    /// The minimum, in microseconds.
    pub min_us: u64,
    /// The maximum, in microseconds.
    pub max_us: u64,
    /// The median, in microseconds.
    pub p50_us: u64,
    /// The 90th percentile, in microseconds.
    pub p90_us: u64,
    /// The 99th percentile, in microseconds.
    pub p99_us: u64,
    /// The 99.9th percentile, in microseconds.
    pub p999_us: u64,
    /// The complete histogram in the HdrHistogram V2 format, encoded in base64.
    pub histogram_v2_base64: String,
}

/// The speed of erasure coding without a cluster. A GB is 10^9 bytes of payload.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CodecResult {
    /// The encoding speed, in GB of payload per second.
    pub encode_gb_per_s: f64,
    /// The decoding speed, in GB of payload per second, with m data shards lost (or all k, if m >
    /// k).
    pub decode_gb_per_s: f64,
    /// The number of encoding operations measured.
    pub encodes: u64,
    /// The number of decoding operations measured.
    pub decodes: u64,
}

impl TrialResult {
    /// Returns true if the trial is valid.
    pub fn is_valid(&self) -> bool {
        self.invalid_reasons.is_empty()
    }

    /// Returns the result of a phase, which is given as a [`Phase`] or by its name.
    pub fn phase(&self, phase: impl fmt::Display) -> Option<&PhaseResult> {
        let name = phase.to_string();
        self.phases.iter().find(|result| result.name == name)
    }

    /// The result as if the trial had run with the clients of its peak; None if it has no peak.
    pub fn at_peak(&self) -> Option<Self> {
        self.as_run(self.phase(PEAK_PHASE)?)
    }

    /// The same for each step of the load curve that the trial has measured, if any.
    pub fn load_curve(&self) -> Vec<Self> {
        let steps = self.phases.iter().filter(|phase| phase.name == STEP_PHASE);
        steps.filter_map(|step| self.as_run(step)).collect()
    }

    fn as_run(&self, phase: &PhaseResult) -> Option<Self> {
        let mut parameters = self.trial.config.clone();
        parameters.clients = phase.clients()?;
        // Only the peak itself is a peak.
        parameters.peak &= phase.name == PEAK_PHASE;
        if let Some(records) = phase.numbers.get(quantity::CURVE_RECORDS_COUNT) {
            parameters.records = nearest_count(*records);
        }
        let mut phase = PhaseResult { name: Phase::Run.to_string(), ..phase.clone() };
        // The conditions of the machine hold for the whole trial, but only its run records them.
        for name in
            [quantity::FOREIGN_SHARE, quantity::MACHINE_CORES_COUNT, quantity::MACHINE_MEMORY_BYTES]
        {
            if let Some(number) = self.phase(Phase::Run).and_then(|run| run.numbers.get(name)) {
                phase.numbers.insert(name.to_owned(), *number);
            }
        }
        Some(Self {
            schema_version: self.schema_version,
            id: self.id.clone(),
            trial: Trial { config: parameters, ..self.trial.clone() },
            provenance: self.provenance.clone(),
            phases: vec![phase],
            codec: None,
            invalid_reasons: self.invalid_reasons.clone(),
            shared_with: self.shared_with.clone(),
        })
    }

    /// Returns a copy of this result for `trial`, which must have the same parameters and
    /// repetition.
    pub(crate) fn shared_with(&self, trial: &Trial, id: String) -> Self {
        let shared_with =
            Some(self.shared_with.clone().unwrap_or_else(|| self.trial.experiment.clone()));
        Self { id, trial: trial.clone(), shared_with, ..self.clone() }
    }
}

impl PhaseResult {
    /// Returns the phase that `name` denotes, or `None` if it is neither the load nor the run
    /// phase.
    pub fn phase(&self) -> Option<Phase> {
        [Phase::Load, Phase::Run].into_iter().find(|phase| phase.to_string() == self.name)
    }

    /// The clients of a peak or of a step.
    pub(crate) fn clients(&self) -> Option<u32> {
        u32::try_from(nearest_count(*self.numbers.get(quantity::CLIENTS_COUNT)?)).ok()
    }

    /// Returns the resources of all processes except load generators: nodes, load balancers, and
    /// the servers of another store.
    pub fn storing(&self) -> impl Iterator<Item = &NodeResources> {
        self.nodes.iter().filter(|process| process.role != quantity::GENERATOR)
    }

    /// Returns the sum of `bytes` over [`Self::storing`], or `None` if the servers of another store
    /// did not count these bytes.
    pub fn counted_bytes(&self, bytes: fn(&NodeResources) -> u64) -> Option<u64> {
        let sum: u64 = self.storing().map(bytes).sum();
        (sum > 0 || self.storing().all(|process| process.role != quantity::STORE)).then_some(sum)
    }

    /// Returns the number of successful operations in the whole phase.
    ///
    /// Unlike `operations`, this includes operations that completed after the measured window, as
    /// the nodes' resource counters do.
    pub fn served(&self) -> u64 {
        let is_open = !self.service_latency.is_empty();
        let latency = if is_open { &self.service_latency } else { &self.latency };
        latency.values().map(|summary| summary.count).sum::<u64>().max(self.operations)
    }

    /// Returns true if the leader and its round are the same at the start and the end of the phase.
    ///
    /// Only then do the leader's metrics describe a single node.
    pub fn has_one_leader(&self) -> bool {
        self.leader_at_start == self.leader_at_end
    }
}

impl TimelineEvent {
    /// The words between the action of a fault and the reason why it could not be injected.
    pub(crate) const NOT_DONE: &str = ": not done, ";

    /// The reason why this fault could not be injected, if it could not.
    pub fn refusal(&self) -> Option<&str> {
        self.name.split_once(Self::NOT_DONE).map(|(_, reason)| reason)
    }
}

impl StoredLatency {
    /// Summarises a histogram of microseconds.
    ///
    /// # Errors
    /// This function never returns an error.
    pub fn of(histogram: &Histogram<u64>) -> Result<Self, String> {
        Ok(Self {
            count: histogram.len(),
            mean_us: histogram.mean(),
            min_us: histogram.min(),
            max_us: histogram.max(),
            p50_us: value_at_percentile(histogram, 50.0),
            p90_us: value_at_percentile(histogram, 90.0),
            p99_us: value_at_percentile(histogram, 99.0),
            p999_us: value_at_percentile(histogram, 99.9),
            histogram_v2_base64: encode_histogram(histogram),
        })
    }

    /// Decodes the complete histogram.
    pub fn histogram(&self) -> Result<Histogram<u64>, String> {
        decode_histogram(&self.histogram_v2_base64).map_err(|error| error.to_string())
    }
}

impl From<&Latencies> for StoredLatency {
    fn from(nanos: &Latencies) -> Self {
        let micros = converted(nanos, |value| (nanos.median_equivalent(value) + 500) / 1000);
        Self::of(&micros).expect("every histogram has a summary")
    }
}

/// Returns a copy of `histogram` in another unit, with each value converted by `to`.
pub fn converted(histogram: &Histogram<u64>, to: impl Fn(u64) -> u64) -> Histogram<u64> {
    let mut made = Histogram::new(histogram.sigfig()).expect("the other has as many digits");
    for (value, count) in recorded_values(histogram) {
        made.record_n(to(value), count).expect("it grows with what it holds");
    }
    made
}

/// The measurements of a trial.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TrialOutcome {
    /// The phases in order, as in [`TrialResult::phases`].
    pub phases: Vec<PhaseResult>,
    /// The encoding and decoding speeds, for a trial of kind `codec`.
    pub codec: Option<CodecResult>,
    /// The reasons why the trial is invalid; empty if it is valid.
    pub invalid: Vec<String>,
}
