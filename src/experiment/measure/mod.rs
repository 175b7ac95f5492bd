//! How one trial is measured: the trait of all launchers, and the one for this machine.
//!
//! Each kind of trial has a module. [`load`] starts, loads, measures and stops a store, alone or in
//! [`time_slices`] with others.

mod busy;
pub(super) mod capacity;
pub mod codec;
pub(super) mod command;
#[cfg(test)]
mod distance_tests;
pub mod failover;
pub(super) mod faults;
mod history;
pub(super) mod load;
#[cfg(test)]
mod model_tests;
mod outages;
pub(super) mod phase;
pub(super) mod repair;
pub mod supervisor;
#[cfg(test)]
mod tests;
mod time_slices;

use crate::hosts::{Site, kernel};
use crate::machine::costs::machine_costs;
use crate::model::calibration::CalibrationError;
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::result::{PhaseResult, Provenance, TrialOutcome};
use crate::model::trial::{Front, Parameters, Shaper, TrialKind};
use crate::systems::processes::config_at;
use distkv_bench::{CancelFlag, Phase};
use distkv_sim::timed::Costs;
use distkv_store::system::process::own_program;
use failover::{FailoverPlan, Kill};
use std::path::{Path, PathBuf};
use thiserror::Error;

/// The reason why a launcher cannot be created.
#[derive(Debug, Error)]
pub enum LauncherError {
    #[error("cannot find this binary, which is needed to start the nodes: {0}")]
    Executable(std::io::Error),
}

/// A launcher that runs each node as a process of one binary, and generates the load in this
/// process.
#[derive(Clone, Debug)]
pub struct ProcessLauncher {
    site: Site,
    has_supervisor: bool,
}

impl ProcessLauncher {
    /// Creates a launcher whose nodes run the current binary.
    pub fn of_this_program() -> Result<Self, LauncherError> {
        let executable = own_program().map_err(LauncherError::Executable)?;
        Ok(Self::new(executable))
    }

    /// Creates a launcher whose nodes run the `distkv` binary `executable` on this machine.
    pub const fn new(executable: PathBuf) -> Self {
        Self::at(Site::here(executable))
    }

    /// Creates a launcher whose nodes run at `site`.
    pub const fn at(site: Site) -> Self {
        Self { site, has_supervisor: false }
    }

    /// Makes the `distkv` binary supervise the commands of custom stores, so that no process they
    /// start outlives this one.
    #[must_use]
    pub const fn with_supervisor(mut self) -> Self {
        self.has_supervisor = true;
        self
    }
}

impl TrialLauncher for ProcessLauncher {
    fn run(
        &mut self,
        trial: &Parameters,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        if let Some(problem) = trial.problem() {
            return Err(TrialError::Failed(problem));
        }
        if let Some(note) = self.skips(trial) {
            return Err(TrialError::Skipped(note));
        }
        self.site.with_links(trial, |site| match trial.kind {
            TrialKind::Codec => codec::CodecPlan::of(trial)?.run(None, cancel),
            TrialKind::Failover => measure_failover(site, trial, dir, cancel),
            TrialKind::Rejoin | TrialKind::Replace => {
                repair::measure(site, trial, &dir.join("cluster"), cancel)
            }
            TrialKind::Cluster if trial.measures_command() => command::measure(
                trial,
                site.executable().filter(|_| self.has_supervisor),
                site.kernel_links(),
                dir,
                cancel,
            ),
            TrialKind::Cluster | TrialKind::Capacity => {
                load::measure(site, trial, dir, None, cancel)
            }
        })
    }

    fn skips(&self, trial: &Parameters) -> Option<String> {
        skipped(trial, self.site.executable().is_none())
    }

    fn run_in_turns(
        &mut self,
        trials: &[(&Parameters, &Path)],
        cancel: &CancelFlag,
    ) -> Vec<Result<TrialOutcome, TrialError>> {
        let can = |trial: &Parameters| {
            (trial.can_be_interleaved() || trial.is_simulated_with_peak())
                && trial.problem().or_else(|| self.skips(trial)).is_none()
        };
        if trials.len() < 2 || !trials.iter().all(|(trial, _)| can(trial)) {
            return trials.iter().map(|(trial, dir)| self.run(trial, dir, cancel)).collect();
        }
        let sites = self.site.for_clusters(trials.len());
        time_slices::side_by_side(trials.len(), trials[0].0.seed, |index, seat| {
            let (trial, dir) = trials[index];
            if trial.kind == TrialKind::Codec {
                return codec::CodecPlan::of(trial)?.run(Some(&seat), cancel);
            }
            sites[index]
                .with_links(trial, |site| load::measure(site, trial, dir, Some(&seat), cancel))
        })
    }
}

/// The reason why a trial is skipped on this machine or on several hosts, if it is.
pub(crate) fn skipped(trial: &Parameters, is_on_hosts: bool) -> Option<String> {
    let is_kernel = trial.shaper == Shaper::Kernel;
    let of_hosts = || match trial.front {
        _ if !trial.measures_distkv() => Some("only distkv can be started on several machines"),
        _ if is_kernel => Some("shaper kernel: skipped on several hosts"),
        Front::Balancer => Some("load balancers: skipped on several hosts"),
        Front::Direct => None,
    };
    let note = trial.not_simulated();
    note.or_else(|| of_hosts().filter(|_| is_on_hosts).map(str::to_owned))
        .or_else(|| trial.external_store()?.missing())
        .or_else(|| command::missing(trial))
        .or_else(|| trial.cannot_serve())
        .or_else(|| trial.too_far())
        .or_else(|| is_kernel.then(|| kernel::UNAVAILABLE.clone())?)
}

fn measure_failover(
    site: &Site,
    trial: &Parameters,
    dir: &Path,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let config = config_at(site, trial)?;
    // The cluster makes its own folder.
    let (kills, recorder) = failover::of_trial(
        site.start(config, trial.nice, &dir.join("cluster"))?,
        failover_plan(trial)?,
        busy::Busy::of(trial)?,
        cancel,
    )?;
    let all = |time: fn(&Kill) -> f64| kills.iter().map(time).collect::<Vec<f64>>();
    let samples = [
        (quantity::NEW_LEADER_MS.to_owned(), all(|kill| kill.leader_ms)),
        (quantity::FIRST_COMMIT_MS.to_owned(), all(|kill| kill.commit_ms)),
        (quantity::FIRST_READ_MS.to_owned(), all(|kill| kill.read_ms)),
    ];
    let run = PhaseResult {
        name: Phase::Run.to_string(),
        operations: kills.len() as u64,
        samples: samples.into(),
        ..PhaseResult::default()
    };
    let mut outcome = TrialOutcome { phases: vec![run], ..TrialOutcome::default() };
    history::judge(&recorder, distkv_core::types::ReadMode::Linearizable, &mut outcome);
    Ok(outcome)
}

fn failover_plan(trial: &Parameters) -> Result<FailoverPlan, TrialError> {
    Ok(FailoverPlan {
        kills: usize::try_from(trial.kills).map_err(failed)?,
        value_bytes: usize::try_from(trial.value_bytes).map_err(failed)?,
        seed: trial.seed,
        nice: trial.nice,
    })
}

/// A way of running trials, such as on this machine or on several machines.
pub trait TrialLauncher {
    /// Checks the machines before the first measurement, if there are several, and returns remarks
    /// about them.
    ///
    /// `disk_bytes` is the disk space that the largest trial needs on all machines together.
    fn prepare(&mut self, disk_bytes: u64) -> Result<Vec<String>, TrialError> {
        let _ = disk_bytes;
        Ok(Vec::new())
    }

    /// Returns the provenance of this launcher's results, given `here`, the provenance of this
    /// process.
    fn provenance(&self, here: Provenance) -> Provenance {
        here
    }

    /// Measures the simulation costs of a node's machine that need no trial: its disk, a thread
    /// wake-up, and the network to any other machines.
    ///
    /// `dir` is a local directory on the disk to be measured.
    fn machine_costs(&mut self, dir: &Path) -> Result<Costs, CalibrationError> {
        machine_costs(dir)
    }

    /// Runs `trial` with its files under `dir`. No process is left running, whatever the outcome.
    ///
    /// # Errors
    /// Returns [`TrialError::Cancelled`] soon after `cancel` is set, [`TrialError::Skipped`] if the
    /// trial cannot run here, and [`TrialError::Failed`] for any other failure.
    fn run(
        &mut self,
        trial: &Parameters,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError>;

    /// Returns the reason why `trial` would be skipped, if that is known in advance.
    fn skips(&self, trial: &Parameters) -> Option<String> {
        let _ = trial;
        None
    }

    /// Runs the trials of one comparison, each with its files under its own path, and returns their
    /// outcomes in the same order.
    ///
    /// Where possible, a launcher keeps all their stores running and loads them in interleaved time
    /// slices. The default implementation runs the trials sequentially.
    fn run_in_turns(
        &mut self,
        trials: &[(&Parameters, &Path)],
        cancel: &CancelFlag,
    ) -> Vec<Result<TrialOutcome, TrialError>> {
        trials.iter().map(|(trial, dir)| self.run(trial, dir, cancel)).collect()
    }
}
