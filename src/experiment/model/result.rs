//! The result of one trial as JSON, in the format of `docs/result.schema.json`.
//!
//! Histograms are kept whole, and the percentiles beside them are derived from them.

use super::facts::HostFacts;
use super::quantity;
use super::trial::Trial;
use distkv_bench::{
    Latencies, Phase, decode_histogram, encode_histogram, nearest_count, value_at_percentile,
};
use distkv_core::resources::is_zero;
pub use distkv_core::resources::{Leadership, NodeResources};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// Version of the format. Files of another version are refused.
pub const SCHEMA_VERSION: u32 = 2;
/// Folder of a results directory for invalid results whose trials were run again.
pub const SET_ASIDE: &str = "invalid";
/// Folder of a results directory for valid results that were measured anew on request.
pub const REPLACED: &str = "replaced";

/// The key in [`Provenance::crate_versions`] for the origin of a simulated trial's costs.
#[doc(hidden)]
pub const CALIBRATION_KEY: &str = "calibration";

/// The name of the only phase of a trial of kind `codec`.
pub(crate) const LIBRARY_PHASE: &str = "library";

/// The name of the phase in which a trial with `peak` measures its highest throughput.
pub(crate) const PEAK_PHASE: &str = "peak";

/// The name of the phases that are the steps of a load curve.
pub(crate) const STEP_PHASE: &str = "step";

/// The whole result of one trial.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(title = "DistKV trial result"))]
pub struct TrialResult {
    /// Version of this format.
    #[cfg_attr(test, schemars(extend("const" = SCHEMA_VERSION)))]
    pub schema_version: u32,
    /// Hash of the trial's configuration.
    #[cfg_attr(test, schemars(pattern("^[0-9a-f]{32}$")))]
    pub id: String,
    /// Experiment, repeat and configuration, seed included.
    pub trial: Trial,
    /// Program, machine and time of the measurement.
    pub provenance: Provenance,
    /// The phases: `load`, `run`, and then `peak` if the trial has that. The first trial of such a
    /// point ends with a `step` for each client count of its load curve. Trials of kind `failover`,
    /// `rejoin` and `replace`, and those of the store `command`, have only `run`. Trials of kind
    /// `codec` have at most `library`, with the speeds of the library alone. Those that ended with an
    /// error have none.
    pub phases: Vec<PhaseResult>,
    /// Codec speeds, for a codec trial.
    pub codec: Option<CodecResult>,
    /// Reasons why the trial does not count; empty if it is valid.
    pub invalid_reasons: Vec<String>,
    /// The experiment that this result was measured for, if it was another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared_with: Option<String>,
}

/// Program, machine and time of a result.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Provenance {
    /// Commit of the source, or `unknown` if the checkout no longer matches the build.
    pub commit: String,
    /// True if the build had uncommitted changes.
    pub dirty: bool,
    /// Digest of all source files of the build; missing in older results.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// Versions of this crate and of those whose speed matters. In a simulated trial, `calibration`
    /// names the machine and the day of its costs.
    pub crate_versions: BTreeMap<String, String>,
    /// Version and flags of the compiler, or null if it was unknown at build time. Older results lack
    /// the flags.
    pub rustc: Option<String>,
    /// Version of the other store that was measured, as its program reports it; missing for our
    /// own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store_version: Option<String>,
    /// Processor model.
    pub cpu_model: String,
    /// Logical cores that the run could use.
    pub cores: u32,
    /// Memory that the run could use.
    pub memory_bytes: u64,
    /// Kernel release.
    pub kernel: String,
    /// Frequency governor; `unknown` in most virtual machines.
    pub governor: String,
    /// Device of the data directory.
    pub disk: String,
    /// File system of the data directory.
    pub file_system: String,
    /// Durability mode.
    pub durability: String,
    /// True if all nodes share one machine.
    pub shared_machine: bool,
    /// True for simulated trials: the protocol code is real, the network, disks and time are
    /// virtual.
    pub simulated: bool,
    /// Start of the trial in UTC, as RFC 3339.
    pub started_at: String,
    /// The machines of a run on several hosts. The hardware described above is that of the first
    /// host with nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<HostFacts>,
}

/// What was measured in one phase of a trial.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PhaseResult {
    /// `load`, `run`, `peak`, `step` or `library`.
    pub name: String,
    /// Seconds: measured time, without the warm-up, and with the time for what followers still owed.
    pub seconds: f64,
    /// Operations that succeeded.
    pub operations: u64,
    /// Operations that succeeded, per second.
    pub throughput_ops_per_s: f64,
    /// Bytes of the values that successful operations wrote; 0 if the size of values changed during
    /// the run.
    pub user_bytes_written: u64,
    /// Bytes of the values that are live at the end.
    pub live_user_bytes: u64,
    /// Number of operations that failed; they do not count in the throughput.
    pub errors: u64,
    /// Number of operations without an answer in time; they do not count in the throughput.
    pub timeouts: u64,
    /// Number of operations that were due, but had no free session before the phase ended; they do
    /// not count in the throughput. Absent if there were none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub not_started: u64,
    /// Latency by kind of operation: `put`, `get`, `scan`, `rmw`. In an open loop it counts from
    /// when operations were due, and includes the waits of operations that were not started.
    pub latency: BTreeMap<String, StoredLatency>,
    /// The same latency from when operations were sent; only in an open loop.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub service_latency: BTreeMap<String, StoredLatency>,
    /// Latency of the requests that are parts of an operation, from when they were sent:
    /// `update_read`, `update_put`, `rmw_read`, `rmw_put`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub part_latency: BTreeMap<String, StoredLatency>,
    /// Latency of operations that failed or timed out, by kind, from when they were sent.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_latency: BTreeMap<String, StoredLatency>,
    /// Delay with which the generator itself started operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag: Option<StoredLatency>,
    /// Distribution of the keys: `uniform`, `zipfian`, `latest`, ...
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distribution: Option<String>,
    /// Form of an update: `put` writes a whole record without a read, `ycsb` replaces one field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update: Option<String>,
    /// True if throughput did not drift; missing if that was not judged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steady: Option<bool>,
    /// Leader at the start of the phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_at_start: Option<Leadership>,
    /// Leader at the end of the phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_at_end: Option<Leadership>,
    /// Every load that a search for a capacity offered, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub probes: Vec<Probe>,
    /// Resources that each process used in this phase. Storage is as at the phase's end.
    pub nodes: Vec<NodeResources>,
    /// The phase in intervals, in order; empty if no time line was kept.
    pub timeline: Vec<TimelinePoint>,
    /// Faults and other changes made to the cluster during the phase, in order.
    pub events: Vec<TimelineEvent>,
    /// One value for each measured event, by the name of its quantity.
    pub samples: BTreeMap<String, Vec<f64>>,
    /// Single numbers, by the name of their quantity.
    pub numbers: BTreeMap<String, f64>,
}

/// One interval of a phase.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimelinePoint {
    /// Start of the interval, since the phase's start.
    pub at_ms: u64,
    /// Length of the interval.
    pub interval_ms: u64,
    /// Operations that succeeded in the interval, by kind.
    pub operations: BTreeMap<String, u64>,
    /// Operations that failed or timed out in the interval.
    pub errors: u64,
    /// Median latency of all kinds, 0 if no operation succeeded.
    pub p50_us: u64,
    /// Microseconds: 99th percentile of the latency of all kinds of operations; 0 if none succeeded.
    pub p99_us: u64,
    /// Errors and latencies in the interval, by kind of operation.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub kinds: BTreeMap<String, TimelineKind>,
}

/// One load that a search for a capacity offered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Probe {
    /// Offered load, in operations per second.
    pub load_ops_per_s: f64,
    /// True if the load held the latency objective.
    pub held: bool,
    /// Why the load did not hold; empty if it did.
    pub reason: String,
    /// Microseconds: 99th percentile of the latency from when operations were due, for the slowest
    /// kind of operation.
    pub p99_us: u64,
}

/// One kind of operation in one interval of a time line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimelineKind {
    /// Operations that failed or timed out.
    pub errors: u64,
    /// Median latency, 0 if no operation succeeded.
    pub p50_us: u64,
    /// 99th percentile of the latency, 0 if no operation succeeded.
    pub p99_us: u64,
}

/// A fault or another change made to the cluster during a phase.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimelineEvent {
    /// Time since the start of the phase.
    pub at_ms: u64,
    /// What was done, such as `kill n1`, `restart n2`, `50 Mbit/s` or `heal`.
    pub name: String,
}

/// A histogram of latencies in whole microseconds, with its statistics.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "LatencySummary"))]
pub struct StoredLatency {
    /// Number of measured values.
    pub count: u64,
    /// Microseconds: mean.
    pub mean_us: f64,
    /// Microseconds: minimum.
    pub min_us: u64,
    /// Microseconds: maximum.
    pub max_us: u64,
    /// Microseconds: median.
    pub p50_us: u64,
    /// Microseconds: 90th percentile.
    pub p90_us: u64,
    /// Microseconds: 99th percentile.
    pub p99_us: u64,
    /// Microseconds: 99.9th percentile.
    pub p999_us: u64,
    /// The whole histogram: HdrHistogram V2 in base64.
    pub histogram_v2_base64: String,
}

/// Speed of the codec alone. GB is 10^9 bytes of payload.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CodecResult {
    /// GB/s (10^9 bytes) of payload encoded.
    pub encode_gb_per_s: f64,
    /// Payload bytes decoded per second with m data shards lost (or all k, when m > k).
    pub decode_gb_per_s: f64,
    /// Number of encodings measured.
    pub encodes: u64,
    /// Number of decodings measured.
    pub decodes: u64,
}

impl TrialResult {
    /// True if the result counts.
    pub fn is_valid(&self) -> bool {
        self.invalid_reasons.is_empty()
    }

    /// The result of a phase, which is a [`Phase`] or its name.
    pub fn phase(&self, phase: impl fmt::Display) -> Option<&PhaseResult> {
        let name = phase.to_string();
        self.phases.iter().find(|result| result.name == name)
    }

    /// The result as if the trial had run with the clients of its peak; None if it has no peak.
    #[doc(hidden)]
    pub fn at_peak(&self) -> Option<Self> {
        self.as_run(self.phase(PEAK_PHASE)?)
    }

    /// The same for each step of the load curve that the trial has measured, if any.
    #[doc(hidden)]
    pub fn load_curve(&self) -> Vec<Self> {
        let steps = self.phases.iter().filter(|phase| phase.name == STEP_PHASE);
        steps.filter_map(|step| self.as_run(step)).collect()
    }

    fn as_run(&self, phase: &PhaseResult) -> Option<Self> {
        let mut parameters = self.trial.parameters();
        parameters.clients = phase.clients()?;
        // Only the peak itself is a peak.
        parameters.peak &= phase.name == PEAK_PHASE;
        if let Some(records) = phase.numbers.get(quantity::CURVE_RECORDS_COUNT) {
            parameters.records = nearest_count(*records);
        }
        Some(Self {
            schema_version: self.schema_version,
            id: self.id.clone(),
            trial: Trial { config: parameters.into(), ..self.trial.clone() },
            provenance: self.provenance.clone(),
            phases: vec![PhaseResult { name: Phase::Run.to_string(), ..phase.clone() }],
            codec: None,
            invalid_reasons: self.invalid_reasons.clone(),
            shared_with: self.shared_with.clone(),
        })
    }

    /// The parameters by which the trial's bounds are computed, with the measured rates of hosts.
    #[doc(hidden)]
    pub fn with_measured_links(&self) -> super::trial::Parameters {
        super::bottleneck::with_measured_links(self)
    }

    /// This result for `trial`, which has the same parameters and repeat.
    pub fn shared_with(&self, trial: &Trial, id: String) -> Self {
        let shared_with =
            Some(self.shared_with.clone().unwrap_or_else(|| self.trial.experiment.clone()));
        Self { id, trial: trial.clone(), shared_with, ..self.clone() }
    }
}

impl PhaseResult {
    /// The phase that `name` stands for; None if no phase has this name.
    pub fn phase(&self) -> Option<Phase> {
        [Phase::Load, Phase::Run].into_iter().find(|phase| phase.to_string() == self.name)
    }

    /// The clients of a peak or of a step.
    pub(crate) fn clients(&self) -> Option<u32> {
        u32::try_from(nearest_count(*self.numbers.get(quantity::CLIENTS_COUNT)?)).ok()
    }

    /// All processes but the generators: nodes, load balancers, and servers of another store.
    pub fn storing(&self) -> impl Iterator<Item = &NodeResources> {
        self.nodes.iter().filter(|process| process.role != quantity::GENERATOR)
    }

    /// The sum of `bytes` over [`Self::storing`]; None if servers of another store did not count
    /// them.
    pub fn counted_bytes(&self, bytes: fn(&NodeResources) -> u64) -> Option<u64> {
        let sum: u64 = self.storing().map(bytes).sum();
        (sum > 0 || self.storing().all(|process| process.role != quantity::STORE)).then_some(sum)
    }

    /// Successful operations of the whole phase. Unlike `operations`, they include those that ended
    /// after the window, as the nodes' resources do.
    pub fn served(&self) -> u64 {
        let is_open = !self.service_latency.is_empty();
        let latency = if is_open { &self.service_latency } else { &self.latency };
        latency.values().map(|summary| summary.count).sum::<u64>().max(self.operations)
    }

    /// True if the leader and its round are the same at both ends of the phase. Only then do the
    /// leader's numbers belong to one node.
    pub fn has_one_leader(&self) -> bool {
        self.leader_at_start == self.leader_at_end
    }
}

impl StoredLatency {
    /// Summary of a histogram of microseconds.
    ///
    /// # Errors
    /// Never fails: every histogram has a summary.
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

    /// Decodes the whole histogram.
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

/// A copy of `histogram` in another unit, to which `to` converts each value.
pub fn converted(histogram: &Histogram<u64>, to: impl Fn(u64) -> u64) -> Histogram<u64> {
    let mut made = Histogram::new(histogram.sigfig()).expect("the other has as many digits");
    for step in histogram.iter_recorded() {
        let added = made.record_n(to(step.value_iterated_to()), step.count_at_value());
        added.expect("it grows with what it holds");
    }
    made
}

/// The measurements of a trial.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TrialOutcome {
    /// The phases in order: load and run.
    pub phases: Vec<PhaseResult>,
    /// Codec speeds, for a codec trial.
    pub codec: Option<CodecResult>,
    /// Reasons why the trial does not count; empty if it is valid.
    pub invalid: Vec<String>,
}
