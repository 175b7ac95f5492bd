//! How a point behaves under load: the outcomes of its operations, its peak and its load curve.

use super::Percentiles;
use crate::trials::{Note, Trial, TrialGroup, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::ALL_KINDS;
use distkv_experiment::stats::Estimate;

/// The outcomes of the operations of all trials together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Operations {
    pub succeeded: u64,
    /// This includes those that timed out.
    pub failed: u64,
    pub timed_out: u64,
    pub not_started: u64,
}

/// The highest throughput that a point has reached with any number of clients.
#[derive(Clone, Debug)]
pub struct Peak {
    /// In operations per second.
    pub throughput: Estimate,
    /// The median over the trials.
    pub clients: Option<f64>,
    /// True if the harness, and not the store, has limited it.
    pub is_lower_bound: bool,
    pub operations: Option<Operations>,
    pub notes: Vec<Note>,
}

/// The part of the harness that has limited a peak.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HarnessLimit {
    LoadHostLink,
    LoadGenerator,
    Records,
    Clients,
}

/// One number of clients on a load curve.
#[derive(Clone, Debug)]
pub struct LoadStep {
    pub clients: u32,
    pub records: u64,
    pub ops_per_s: f64,
    /// The mean latency of all kinds of operation together.
    pub mean_ms: Option<f64>,
    /// These are of all kinds together, too.
    pub percentiles: Percentiles,
    pub operations: Option<Operations>,
    pub notes: Vec<Note>,
}

impl Operations {
    /// None unless the `trials` have put a store under load.
    pub(super) fn from_trials(trials: &[&Trial]) -> Option<Self> {
        let loaded = trials.iter().filter(|trial| trial.measure(&Metric::Throughput).is_some());
        let mut total: Option<Self> = None;
        for run in loaded.filter_map(|trial| trial.run()) {
            let total = total.get_or_insert_default();
            total.succeeded += run.operations;
            total.failed += run.errors + run.timeouts;
            total.timed_out += run.timeouts;
            total.not_started += run.not_started;
        }
        total
    }

    /// The share of the failed operations among those that were sent.
    pub fn failed_share(&self) -> f64 {
        self.failed as f64 / (self.succeeded + self.failed).max(1) as f64
    }
}

impl Peak {
    pub(super) fn from_trials(trials: &TrialGroup<'_>) -> Option<Self> {
        let metric = peak_metric();
        let throughput = trials.estimate(&metric)?;
        let at_peak: Vec<&Trial> = trials.iter().filter_map(|trial| trial.at_peak()).collect();
        Some(Self {
            throughput,
            clients: trials.peak_clients(),
            is_lower_bound: trials.is_lower_bound(&metric),
            operations: Operations::from_trials(&at_peak),
            notes: trials.notes_during(&metric),
        })
    }

    /// The reason for which it is a lower bound; None if it is not one.
    pub fn harness_limit(&self) -> Option<HarnessLimit> {
        if !self.is_lower_bound {
            return None;
        }
        let (_, limit) = HARNESS_LIMITS.iter().find(|(note, _)| self.notes.contains(note))?;
        Some(*limit)
    }
}

impl LoadStep {
    /// Each of the `trials` has this step as its run.
    pub(super) fn from_trials(trials: &TrialGroup<'_>) -> Option<Self> {
        let parameters = trials.first()?.parameters();
        let mean_latency = trials.estimate(&Metric::Quantity(format!("{ALL_KINDS}_mean")));
        Some(Self {
            clients: parameters.clients,
            records: parameters.records,
            ops_per_s: trials.estimate(&Metric::Throughput)?.value(),
            mean_ms: mean_latency.map(|latency| latency.value()),
            percentiles: Percentiles::from_trials(trials, ALL_KINDS),
            operations: Operations::from_trials(trials),
            notes: trials.notes(),
        })
    }
}

/// The remarks for which a peak is a lower bound. The first one that a peak has counts.
const HARNESS_LIMITS: [(Note, HarnessLimit); 4] = [
    (Note::PEAK_OF_LOAD_LINK, HarnessLimit::LoadHostLink),
    (Note::PEAK_OF_GENERATOR, HarnessLimit::LoadGenerator),
    (Note::PEAK_OF_RECORDS, HarnessLimit::Records),
    (Note::MOST_CLIENTS, HarnessLimit::Clients),
];
