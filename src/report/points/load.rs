//! How a point behaves under load: the outcomes of its operations, and its peak.

use super::Point;
use super::point::notes_of;
use crate::trials::{Note, Trial, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::PEAK_CLIENTS_COUNT;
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
    /// True if the harness, and not the store, has limited it in at least half of the trials.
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

impl Operations {
    /// None unless the `trials` have put a store under load.
    pub fn from_trials(trials: &[&Trial]) -> Option<Self> {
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
    pub(super) fn new(point: &Point<'_>) -> Option<Self> {
        let metric = peak_metric();
        let throughput = point.estimate(&metric)?;
        let trials = || point.trials.iter();
        let at_peak: Vec<&Trial> = trials().filter_map(|trial| trial.at_peak()).collect();
        let limited = trials().filter(|trial| trial.is_peak_lower_bound()).count();
        let is_lower_bound = limited > 0 && 2 * limited >= at_peak.len();
        let mut notes = notes_of(&trials().map(|trial| trial.during(&metric)).collect::<Vec<_>>());
        if is_lower_bound {
            notes.insert(0, Note::LOWER_BOUND);
        }
        let mut clients = point.measurements(&Metric::Quantity(PEAK_CLIENTS_COUNT.to_owned()));
        clients.sort_by(f64::total_cmp);
        Some(Self {
            throughput,
            clients: clients.get(clients.len() / 2).copied(),
            is_lower_bound,
            operations: Operations::from_trials(&at_peak),
            notes,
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

/// The remarks for which a peak is a lower bound. The first one that a peak has counts.
const HARNESS_LIMITS: [(Note, HarnessLimit); 4] = [
    (Note::PEAK_OF_LOAD_LINK, HarnessLimit::LoadHostLink),
    (Note::PEAK_OF_GENERATOR, HarnessLimit::LoadGenerator),
    (Note::PEAK_OF_RECORDS, HarnessLimit::Records),
    (Note::MOST_CLIENTS, HarnessLimit::Clients),
];
