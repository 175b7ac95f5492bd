//! How far the trials of a run can be trusted: what has distorted them, what their histories have
//! shown, their noise, and the error of the simulation.

mod interference;
mod noise;
mod simulation;

pub use interference::Interference;
pub use noise::NoiseFloor;
pub use simulation::{ModelError, Regime, Simulation};

use crate::points::{Point, PointTable};
use crate::trials::{Note, Trial};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{LINEARIZABLE_COUNT, STOLEN_SHARE};
use distkv_experiment::remarks::violation;
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
pub struct Quality {
    pub valid_count: usize,
    /// The number of valid trials that each condition of the machine has distorted, apart from
    /// [`Self::other_processes`].
    pub distortions: BTreeMap<Distortion, usize>,
    /// The number of valid trials whose throughput exceeds their bandwidth bound.
    pub beyond_bound_count: usize,
    /// The number of valid trials that were too short for the test of a drifting throughput.
    pub drift_unknown_count: usize,
    pub unlike_trace: Option<UnlikeTrace>,
    pub cpu_steal: Option<CpuSteal>,
    pub other_processes: Option<Interference>,
    pub histories: Histories,
    pub noise_floor: Option<NoiseFloor>,
    /// None if no trial was simulated.
    pub simulation: Option<Simulation>,
}

/// A condition of the machine or the build that distorts every trial.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Distortion {
    pub note: Note,
    /// The runner's warning, with the details and the remedy.
    pub warning: String,
}

/// The valid trials in which operations failed or had another answer than in their trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnlikeTrace {
    pub trials: usize,
    /// The greatest number of such operations in one trial.
    pub most_operations: u64,
}

/// The valid trials from which the host of a virtual machine withheld much CPU time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CpuSteal {
    pub interference: Interference,
    pub greatest_share: f64,
}

/// What the check for linearizability has found in the trials with faults.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Histories {
    pub checked_trials: usize,
    pub checked_operations: f64,
    /// The number of trials whose history is not linearizable.
    pub violations: usize,
}

impl Quality {
    pub fn new(points: &PointTable<'_>) -> Self {
        let valid: Vec<&Trial> = points.all().flat_map(|point| point.trials.clone()).collect();
        let mut distortions = BTreeMap::new();
        for distortion in valid.iter().flat_map(|trial| trial.distortions()) {
            let note = Note::from_key(distortion.remark);
            if note != Note::OTHER_PROCESSES {
                let warning = distortion.warning.clone();
                *distortions.entry(Distortion { note, warning }).or_default() += 1;
            }
        }
        let beyond_bound = valid.iter().filter(|trial| trial.has_remark(Note::BEYOND_BOUND));
        Self {
            valid_count: valid.len(),
            distortions,
            beyond_bound_count: beyond_bound.count(),
            drift_unknown_count: valid.iter().filter(|trial| trial.is_drift_unknown()).count(),
            unlike_trace: UnlikeTrace::new(&valid),
            cpu_steal: CpuSteal::new(&valid, points),
            other_processes: Interference::new(points, Note::OTHER_PROCESSES),
            histories: Histories::new(points),
            noise_floor: NoiseFloor::new(points),
            simulation: Simulation::new(points),
        }
    }
}

impl UnlikeTrace {
    fn new(trials: &[&Trial]) -> Option<Self> {
        let counts = trials.iter().map(|trial| trial.operations_unlike_trace());
        let counts: Vec<u64> = counts.filter(|count| *count > 0).collect();
        Some(Self { trials: counts.len(), most_operations: counts.into_iter().max()? })
    }
}

impl CpuSteal {
    fn new(trials: &[&Trial], points: &PointTable<'_>) -> Option<Self> {
        let shares =
            trials.iter().filter_map(|trial| trial.run()?.numbers.get(STOLEN_SHARE).copied());
        Some(Self {
            interference: Interference::new(points, Note::STOLEN)?,
            greatest_share: shares.reduce(f64::max)?,
        })
    }
}

impl Histories {
    fn new(points: &PointTable<'_>) -> Self {
        let trials = || points.all().flat_map(Point::all_trials);
        let metric = Metric::Quantity(LINEARIZABLE_COUNT.to_owned());
        // A trial that several experiments share counts once.
        let measured = trials().filter(|trial| trial.result().shared_with.is_none());
        let counts: Vec<f64> = measured.filter_map(|trial| trial.measure(&metric)).collect();
        Self {
            checked_trials: counts.len(),
            checked_operations: counts.iter().sum(),
            violations: trials().filter_map(|trial| violation(trial.result())).count(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;

    #[test]
    fn trials_on_a_busy_host_are_counted() {
        let trials = [0.01, 0.4, 0.2].map(|share| {
            let mut result = sample("X", 0, Parameters::default(), 900);
            result.phases[1].numbers.insert(STOLEN_SHARE.to_owned(), share);
            Trial::new(result)
        });
        let quality = Quality::new(&PointTable::new(&trials));
        assert_eq!(quality.valid_count, 3);
        let interference = Interference { trials: 2, affected_points: 0 };
        assert_eq!(quality.cpu_steal, Some(CpuSteal { interference, greatest_share: 0.4 }));
        assert_eq!(Quality::new(&PointTable::new(&trials[..1])).cpu_steal, None);
    }
}
