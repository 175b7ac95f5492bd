//! One trial's result, with what follows from it.

use super::{Note, ParameterValues};
use distkv_bench::Phase;
use distkv_experiment::bottleneck::Bottleneck;
use distkv_experiment::conditions::Distortion;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{ALL_KINDS, PEAK_OPS_PER_S, RECORDS_PASSING_PEAK, TURNS_COUNT};
use distkv_experiment::remarks::{Assessment, NOT_JUDGED};
use distkv_experiment::{Parameters, PhaseResult, TrialResult};
use serde_json::Value;
use std::sync::OnceLock;

/// A result, and all that the report derives from it alone. Each fact is derived at most once.
#[derive(Clone, Debug)]
pub struct Trial {
    result: TrialResult,
    values: OnceLock<ParameterValues>,
    figure_values: OnceLock<ParameterValues>,
    point_key: OnceLock<String>,
    assessment: OnceLock<Assessed>,
    at_peak: OnceLock<Option<Box<Trial>>>,
    load_curve: OnceLock<Vec<Trial>>,
}

/// What the runner's rules say about a trial, with its remarks and notes typed.
#[derive(Clone, Debug)]
struct Assessed {
    facts: Assessment,
    remarks: Vec<Note>,
    notes: Vec<Note>,
}

/// The throughput at the peak of a trial's load curve.
pub fn peak_metric() -> Metric {
    Metric::Quantity(PEAK_OPS_PER_S.to_owned())
}

impl Trial {
    pub fn new(result: TrialResult) -> Self {
        Self {
            result,
            values: OnceLock::new(),
            figure_values: OnceLock::new(),
            point_key: OnceLock::new(),
            assessment: OnceLock::new(),
            at_peak: OnceLock::new(),
            load_curve: OnceLock::new(),
        }
    }

    /// A trial for a copy of each result.
    pub fn from_results<'a>(results: impl IntoIterator<Item = &'a TrialResult>) -> Vec<Self> {
        results.into_iter().cloned().map(Self::new).collect()
    }

    pub const fn result(&self) -> &TrialResult {
        &self.result
    }

    pub const fn parameters(&self) -> &Parameters {
        &self.result.trial.config
    }

    /// The id of its experiment.
    pub fn experiment(&self) -> &str {
        &self.result.trial.experiment
    }

    pub const fn repeat(&self) -> u32 {
        self.result.trial.repeat
    }

    pub fn is_valid(&self) -> bool {
        self.result.is_valid()
    }

    pub const fn is_simulated(&self) -> bool {
        self.result.provenance.simulated
    }

    /// The measured phase.
    pub fn run(&self) -> Option<&PhaseResult> {
        self.result.phase(Phase::Run)
    }

    pub fn measure(&self, metric: &Metric) -> Option<f64> {
        metric.of(&self.result)
    }

    /// The number of operations of one kind, or of all kinds, whose latency its run has recorded.
    pub fn operation_count(&self, kind: &str) -> u64 {
        let latencies = self.run().into_iter().flat_map(|run| &run.latency);
        let wanted = latencies.filter(|(own, _)| *own == kind || kind == ALL_KINDS);
        wanted.map(|(_, latency)| latency.count).sum()
    }

    /// A text that is equal for all repeats of one point.
    pub fn point_key(&self) -> &str {
        self.point_key.get_or_init(|| self.result.trial.point_key())
    }

    /// Its parameters by name.
    pub fn values(&self) -> &ParameterValues {
        self.values.get_or_init(|| self.parameters().by_name())
    }

    /// [`Self::values`], and the derived parameters that figures may name: `k`, `m` and `copies`.
    pub fn figure_values(&self) -> &ParameterValues {
        self.figure_values.get_or_init(|| self.parameters().for_figures())
    }

    /// One of [`Self::figure_values`]; null if there is none of that name.
    pub fn value(&self, key: &str) -> &Value {
        self.figure_values().get(key).unwrap_or(&Value::Null)
    }

    /// The runner's remarks on its run.
    pub fn remarks(&self) -> &[Note] {
        &self.assessment().remarks
    }

    pub fn has_remark(&self, remark: Note) -> bool {
        self.remarks().contains(&remark)
    }

    /// Its remarks, and what else a point says of a trial, such as its bottleneck.
    pub fn notes(&self) -> &[Note] {
        &self.assessment().notes
    }

    pub fn bottleneck(&self) -> Option<Bottleneck> {
        self.assessment().facts.bottleneck
    }

    /// True if its run was too short for the test of a drifting throughput.
    pub fn is_drift_unknown(&self) -> bool {
        self.assessment().facts.notes.contains(&NOT_JUDGED)
    }

    /// The conditions of its machine that distort it.
    pub fn distortions(&self) -> &[Distortion] {
        &self.assessment().facts.distortions
    }

    /// The number of operations of its trace that failed or had another answer than in the trace.
    pub fn operations_unlike_trace(&self) -> u64 {
        self.assessment().facts.unlike_trace
    }

    /// The parameters from which its bounds are computed, with the measured bandwidth of hosts.
    pub fn with_measured_links(&self) -> &Parameters {
        &self.assessment().facts.with_measured_links
    }

    /// True if an open loop offered more than the store could serve.
    pub fn is_overloaded(&self) -> bool {
        self.assessment().facts.is_overrun
    }

    /// True if it ran in interleaved time slices.
    pub fn is_interleaved(&self) -> bool {
        self.run().is_some_and(|run| run.numbers.contains_key(TURNS_COUNT))
    }

    /// The trial as if it had run with the clients of its peak; None if it has no peak.
    pub fn at_peak(&self) -> Option<&Self> {
        let peak = || self.result.at_peak().map(|result| Box::new(Self::new(result)));
        self.at_peak.get_or_init(peak).as_deref()
    }

    /// True if it has a peak that the harness, and not the store, has limited.
    pub fn is_peak_lower_bound(&self) -> bool {
        self.at_peak().is_some_and(Self::is_lower_bound)
    }

    /// The same for a trial [at its peak](Self::at_peak).
    pub fn is_lower_bound(&self) -> bool {
        self.assessment().facts.is_lower_bound
    }

    /// The trial as it was while `metric` was measured, which decides its bottleneck and its notes.
    pub fn during(&self, metric: &Metric) -> &Self {
        if *metric == peak_metric() { self.at_peak().unwrap_or(self) } else { self }
    }

    /// Each step of its load curve as a trial of its own.
    pub fn load_curve(&self) -> &[Self] {
        let steps = || self.result.load_curve().into_iter().map(Self::new).collect();
        self.load_curve.get_or_init(steps)
    }

    /// True if `metric` is the storage after the load, and nodes of this trial fail later.
    pub fn is_measured_before_failures(&self, metric: &Metric) -> bool {
        let name = metric.to_string();
        let is_of_load = name.ends_with("_after_load") || name == RECORDS_PASSING_PEAK;
        is_of_load && (self.parameters().failed_nodes > 0 || !self.parameters().faults.is_empty())
    }

    /// True if the two trials may form a pair. False if the run was resumed between them with other
    /// code or on another machine, whose difference would count for one of them, and false for
    /// different link models.
    pub fn can_pair_with(&self, other: &Self) -> bool {
        let link_models = self.parameters().link_model().zip(other.parameters().link_model());
        if link_models.is_some_and(|(ours, theirs)| ours != theirs) {
            return false;
        }
        let ours = &self.result.provenance;
        let theirs = &other.result.provenance;
        ours.has_code_of(theirs)
            && ours.cpu_model == theirs.cpu_model
            && ours.cores == theirs.cores
            && ours.file_system == theirs.file_system
    }

    fn assessment(&self) -> &Assessed {
        self.assessment.get_or_init(|| {
            let facts = Assessment::new(&self.result);
            let remarks = facts.remarks.iter().copied().map(Note::from_key).collect();
            // This holds for nearly all trials, so the report states it once.
            let own = facts.notes.iter().filter(|note| **note != NOT_JUDGED);
            let notes = own.copied().map(Note::from_key).collect();
            Assessed { facts, remarks, notes }
        })
    }
}
