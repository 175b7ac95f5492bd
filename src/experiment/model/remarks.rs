//! Remarks on valid trials: caveats that affect how their numbers should be read.

use super::bottleneck::{
    Bottleneck, bound_ops_per_s, has_full_generator, has_shared_cores, measured_links,
    rests_on_costs,
};
pub use super::bottleneck::{LIMITED_BY, limit_words};
use super::conditions::{self, Distortion};
use super::quantity;
use super::result::{PhaseResult, TrialResult};
use super::trial::{Parameters, TrialKind};
use distkv_bench::{Phase, nearest_count};
use distkv_core::config::NamedPolicy;
use std::collections::BTreeMap;

/// The remark for an election that no fault of the trial was meant to cause.
pub const ELECTION: &str = "unplanned election";
/// The remark for a fault that could not be injected.
pub(crate) const NOT_DONE: &str = "a fault was not carried out";
/// The remark for scheduled operations that were still waiting for a free session when the run
/// ended.
pub const NOT_STARTED: &str = "operations not started";

/// The remark for a trial that emulates slower syncs than the real disks have.
pub(crate) const SLOW_DISKS: &str = "emulated slow disks";

/// The remark for a run in which more operations were scheduled than completed.
///
/// Latencies measured from the scheduled start are then dominated by queueing. They grow with the
/// duration of the run and say nothing else about the store.
pub const BEHIND: &str = "more offered than served";

/// The remark for a throughput that was still rising or falling during the measurement.
pub const UNSTEADY: &str = "no steady state";

/// The remark for a search that chose the highest client count it tried, so that more clients might
/// perform better.
pub const MOST_CLIENTS: &str = "best with the most clients tried";

/// At the peak, the cores that all nodes share were full. Nodes on their own machines may reach more.
pub const PEAK_OF_CORES: &str = "search ended by the shared cores";
/// At the peak, a load generator was full. The store may reach more.
pub const PEAK_OF_GENERATOR: &str = "search ended by the generator";
/// At the peak, the link of a host that makes the load was full. The store may reach more.
pub const PEAK_OF_LOAD_LINK: &str = "search ended by the load host's link";
/// More clients would have needed more records than the trial may have.
pub const PEAK_OF_RECORDS: &str = "search ended by the number of records";
/// An update of the workload is a get and then a put, and its latency is that of both.
pub const READING_UPDATES: &str = "updates read the record first";
/// The storage is that after the load, which the trial's failures follow.
pub const STORED_BEFORE_FAILURES: &str = "storage measured before the failures";
/// The nodes had not dropped all surplus shards when the storage was measured.
const SURPLUS_LEFT: &str = "surplus shards were not dropped";

/// The remark for a load generator that used much of the CPU time of the machine that it shares
/// with the store.
pub(crate) const BUSY_GENERATOR: &str = "generator took over a quarter of the processor time";

/// The remark for a load generator that was behind schedule or CPU-bound for most of the run.
pub(crate) const LATE_GENERATOR: &str = "generator late or out of CPU";

/// The remark for significant CPU steal during the run.
pub const STOLEN: &str = "over 5 % of CPU time stolen";
/// The remark for a throughput above the bandwidth bound, which indicates an error in the harness
/// or its model.
pub const BEYOND_BOUND: &str = "beyond the bound of arithmetic";
/// Operations of a trace failed, or reads had other answers than in the trace.
pub(crate) const UNLIKE_TRACE: &str = "answers differ from the trace";
/// More was acknowledged than the links can bring to all nodes, of which some are meant to be slow.
const LAGGING_NODE: &str = "a slow node fell behind";
/// A simulated trial was not limited by its network, and so depends on the modelled cores and disk.
pub const NO_PREDICTION: &str = "no prediction";
/// The time line has too few intervals to tell a drift from chance.
pub const NOT_JUDGED: &str = "drift not judged";

/// The beginning of the reason for a trial whose clients saw what no correct store does.
pub const VIOLATION: &str = "NOT LINEARIZABLE";

/// All that the functions of this module say about one result.
#[derive(Clone, Debug, PartialEq)]
pub struct Assessment {
    /// See [`remarks`].
    pub remarks: Vec<&'static str>,
    /// See [`notes`].
    pub notes: Vec<&'static str>,
    /// What limited its throughput.
    pub bottleneck: Option<Bottleneck>,
    /// See [`distortions`].
    pub distortions: Vec<Distortion>,
    /// See [`is_lower_bound`].
    pub is_lower_bound: bool,
    /// See [`is_overrun`].
    pub is_overrun: bool,
    /// The number of operations of the trial's trace that failed or had another answer than in it.
    pub unlike_trace: u64,
    /// The trial's parameters, with the measured bandwidth of its hosts if none is emulated.
    pub with_measured_links: Parameters,
}

impl Assessment {
    /// Assesses `result`.
    pub fn new(result: &TrialResult) -> Self {
        let parameters = &result.trial.config;
        let bottleneck = Bottleneck::of(result);
        let remarks = remarks_with(result, bottleneck);
        let mut notes = remarks.clone();
        if parameters.updates_read_first() {
            notes.push(READING_UPDATES);
        }
        notes.extend(bottleneck.map(Bottleneck::key));
        let is_drift_unknown = result.phase(Phase::Run).is_some_and(|run| run.steady.is_none());
        if is_drift_unknown && super::steady::is_tested(parameters) {
            notes.push(NOT_JUDGED);
        }
        Self {
            notes,
            bottleneck,
            distortions: distortions(result),
            is_lower_bound: has_load_curve(result) && names_harness_limit(&remarks),
            is_overrun: names_overrun(&remarks),
            unlike_trace: unlike_trace(result).unwrap_or(0),
            with_measured_links: measured_links(result).into_owned(),
            remarks,
        }
    }
}

/// What the check of the trial's history has found wrong, if anything.
pub fn violation(result: &TrialResult) -> Option<&String> {
    result.invalid_reasons.iter().find(|reason| reason.starts_with(VIOLATION))
}

/// Returns true if `completed` is fewer operations than a store would complete in `seconds` if it
/// kept up with Poisson arrivals at `ops_per_s`.
pub(crate) fn fell_behind(ops_per_s: f64, seconds: f64, completed: u64) -> bool {
    let due = ops_per_s * seconds;
    (completed as f64) < 0.95 * due - 3.0 * due.sqrt()
}

/// Returns true if the offered load of an open loop exceeded what the store could serve.
pub fn is_overrun(result: &TrialResult) -> bool {
    names_overrun(&remarks(result))
}

fn names_overrun(remarks: &[&str]) -> bool {
    remarks.iter().any(|remark| [BEHIND, NOT_STARTED].contains(remark))
}

/// None if the trial has replayed no trace.
fn unlike_trace(result: &TrialResult) -> Option<u64> {
    let numbers = &result.phase(Phase::Run)?.numbers;
    let reads = nearest_count(*numbers.get(quantity::TRACE_DIFFERENCES)?);
    let operations = result.trial.config.trace.as_ref()?.operations as f64;
    let unanswered = operations - numbers.get(quantity::TRACE_ANSWERS)?;
    Some(reads + nearest_count(unanswered))
}

/// Returns all remarks on a trial's run.
pub fn remarks(result: &TrialResult) -> Vec<&'static str> {
    remarks_with(result, Bottleneck::of(result))
}

fn remarks_with(result: &TrialResult, bottleneck: Option<Bottleneck>) -> Vec<&'static str> {
    let parameters = &result.trial.config;
    let Some(run) = result.phase(Phase::Run) else { return Vec::new() };
    let has = |name: &str| run.numbers.get(name).is_some_and(|count| *count > 0.0);
    // With faults and in a search for a capacity, falling behind is what the trial measures.
    let is_judged = parameters.kind == TrialKind::Cluster && parameters.faults.is_empty();
    let offered = parameters.offered_rate();
    let is_behind = is_judged && offered > 0.0 && fell_behind(offered, run.seconds, run.operations);
    let found = run.numbers.get(quantity::CLIENTS_COUNT).copied().unwrap_or(0.0);
    // The search doubles the number until it would exceed `clients_max`.
    let is_at_limit = parameters.clients_max > parameters.clients
        && 2.0 * found > f64::from(parameters.clients_max);
    let stolen = run.numbers.get(quantity::STOLEN_SHARE).copied().unwrap_or(0.0);
    // The measured rate of a host's link is too rough for this check, and so is a mean scan length.
    // A user's policy may send less than it picks without measurements.
    let is_exact = (result.provenance.hosts.is_empty() || parameters.link_model().is_some())
        && !parameters.has_scans()
        && !parameters.policy.parse().is_ok_and(NamedPolicy::is_registered);
    let is_beyond = is_exact
        && bound_ops_per_s(result)
            .is_some_and(|most| run.throughput_ops_per_s > BOUND_TOLERANCE * most);
    let surplus_left =
        result.phase(Phase::Load).and_then(|load| load.numbers.get(quantity::SURPLUS_LEFT_COUNT));
    let is_peak = parameters.peak && parameters.clients_max == 0 && found > 0.0;
    let is_of_cpu = is_peak && bottleneck == Some(Bottleneck::Cpu);
    let is_of_generator = is_of_cpu && has_full_generator(result);
    let lacks_records = has(quantity::RECORDS_CUT_COUNT);
    let candidates = [
        (is_beyond && !parameters.has_unequal_nodes(), BEYOND_BOUND),
        (is_beyond && parameters.has_unequal_nodes(), LAGGING_NODE),
        (rests_on_costs(result, bottleneck), NO_PREDICTION),
        (unlike_trace(result).is_some_and(|count| count > 0), UNLIKE_TRACE),
        (has(quantity::UNPLANNED_ELECTIONS), ELECTION),
        (has(quantity::FAULTS_NOT_DONE), NOT_DONE),
        (run.not_started > 0, NOT_STARTED),
        (is_behind, BEHIND),
        (run.steady == Some(false) || has(quantity::UNSETTLED_COUNT), UNSTEADY),
        (parameters.has_slow_disks(), SLOW_DISKS),
        (is_at_limit || has(quantity::SEARCH_CUT_COUNT) && !lacks_records, MOST_CLIENTS),
        (lacks_records, PEAK_OF_RECORDS),
        (is_peak && bottleneck == Some(Bottleneck::LoadHostLink), PEAK_OF_LOAD_LINK),
        (is_of_generator, PEAK_OF_GENERATOR),
        (is_of_cpu && !is_of_generator && has_shared_cores(result), PEAK_OF_CORES),
        (surplus_left.is_some_and(|count| *count > 0.0), SURPLUS_LEFT),
        (is_generator_busy(result, run), BUSY_GENERATOR),
        (run.numbers.get(quantity::LATE_SHARE).is_some_and(|share| *share > 0.5), LATE_GENERATOR),
        (stolen > STOLEN_SHARE_MAX, STOLEN),
    ];
    let mut remarks = Vec::new();
    for (applies, remark) in candidates {
        if applies {
            remarks.push(remark);
        }
    }
    remarks.extend(distortions(result).iter().map(|distortion| distortion.remark));
    remarks
}

/// The [`remarks`], and what else a point says of a trial: its limit, and that its drift is unknown.
pub fn notes(result: &TrialResult) -> Vec<&'static str> {
    Assessment::new(result).notes
}

/// True if the harness, and not the store, has limited a trial [at its peak](TrialResult::at_peak), so
/// that the peak is a lower bound. The searches of version 0.1.1 also stopped at a calculated limit
/// where nothing was left to gain, so their peaks never count as such.
pub fn is_lower_bound(at_peak: &TrialResult) -> bool {
    has_load_curve(at_peak) && names_harness_limit(&remarks(at_peak))
}

/// False for a search of version 0.1.1, and for a trial without a search.
fn has_load_curve(result: &TrialResult) -> bool {
    let run = result.phase(Phase::Run);
    run.is_some_and(|run| run.numbers.contains_key(quantity::CURVE_RECORDS_COUNT))
}

fn names_harness_limit(remarks: &[&str]) -> bool {
    let limits = [MOST_CLIENTS, PEAK_OF_RECORDS, PEAK_OF_GENERATOR, PEAK_OF_LOAD_LINK];
    remarks.iter().any(|remark| limits.contains(remark))
}

/// Returns the conditions of the machine that distorted a trial. A simulated trial has none.
pub fn distortions(result: &TrialResult) -> Vec<Distortion> {
    if result.provenance.simulated {
        return Vec::new();
    }
    let none = BTreeMap::new();
    let numbers = result.phase(Phase::Run).map_or(&none, |run| &run.numbers);
    conditions::distortions(&result.provenance, numbers, result.trial.config.uses_disk())
}

fn is_generator_busy(result: &TrialResult, run: &PhaseResult) -> bool {
    let machine = &result.provenance;
    let generators = run.nodes.iter().filter(|process| process.role == quantity::GENERATOR);
    let used: f64 = generators.map(|process| process.cpu_seconds).sum();
    let whole = f64::from(machine.cores) * run.seconds;
    // Of several hosts, some may be for generators alone.
    machine.hosts.is_empty() && whole > 0.0 && used > BUSY_SHARE * whole
}

/// Token buckets and the ends of a window give a short run a little more than its share.
const BOUND_TOLERANCE: f64 = 1.03;
const BUSY_SHARE: f64 = 0.25;
const STOLEN_SHARE_MAX: f64 = 0.05;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::result::NodeResources;
    use crate::model::sample::sample;

    #[test]
    fn an_overrun_and_a_peak_that_lacks_records_are_assessed() {
        let parameters = Parameters { offered_ops_per_s: 1e6, ..Parameters::default() };
        let mut result = sample("X", 0, parameters, 900);
        let numbers = &mut result.phases[1].numbers;
        numbers.insert(quantity::CURVE_RECORDS_COUNT.to_owned(), 100.0);
        numbers.insert(quantity::RECORDS_CUT_COUNT.to_owned(), 1.0);
        let assessment = Assessment::new(&result);
        assert!(assessment.is_overrun && assessment.is_lower_bound, "{assessment:?}");
    }

    #[test]
    fn a_generator_that_takes_much_of_the_machine_is_noted() {
        let is_noted = |cores: u32, cpu_seconds: f64| {
            let mut result = sample("X", 0, Parameters::default(), 900);
            result.provenance.cores = cores;
            let role = quantity::GENERATOR.to_owned();
            let generator = NodeResources { role, cpu_seconds, ..NodeResources::default() };
            result.phases[1].nodes.push(generator);
            remarks(&result).contains(&BUSY_GENERATOR)
        };
        // The run lasts 1.5 s, so that two cores have 3 s.
        assert!(is_noted(2, 0.8) && !is_noted(2, 0.7) && !is_noted(4, 0.8));
    }
}
