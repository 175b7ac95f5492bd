//! The launcher that runs trials from here.
//!
//! It runs each trial by the module for its kind. For a trial under load, `cluster_plan.rs` makes
//! the cluster's configuration and the workload, and `plain.rs` starts, loads, measures and stops
//! the store.

use super::cluster_plan::config_at;
use super::codec;
use super::command;
use super::external::MeasuredStore;
use super::failover::{FailoverError, FailoverPlan, Kill, run_failover};
use super::hosts::Site;
use super::measured::failed;
use super::outcome::{TrialError, TrialLauncher, TrialOutcome};
use super::plain;
use super::repair;
use super::trial::{CancelFlag, TrialConfig, TrialKind};
use crate::quantity;
use crate::result::PhaseResult;
use distkv_bench::Phase;
use distkv_core::coding::{Backend, Coder};
use distkv_store::system::process::own_program;
use std::path::{Path, PathBuf};
use thiserror::Error;

/// The reason why a launcher cannot be created.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum LauncherError {
    #[error("cannot find this program's own file, which the nodes are to run: {0}")]
    Executable(std::io::Error),
}

/// Runs trials on clusters of processes of one executable, with the load from this process.
#[derive(Clone, Debug)]
pub struct ProcessLauncher {
    site: Site,
    has_supervisor: bool,
}

impl ProcessLauncher {
    /// A launcher whose nodes run this program.
    pub fn of_this_program() -> Result<Self, LauncherError> {
        let executable = own_program().map_err(LauncherError::Executable)?;
        Ok(Self::new(executable))
    }

    /// A launcher whose nodes run `executable`, a `distkv` program, on this machine.
    pub const fn new(executable: PathBuf) -> Self {
        Self::at(Site::here(executable))
    }

    /// A launcher whose nodes run at `site`.
    pub const fn at(site: Site) -> Self {
        Self { site, has_supervisor: false }
    }

    /// Lets the `distkv` program supervise the programs of `command` stores, so that nothing that
    /// they start outlives this process.
    #[must_use]
    pub const fn with_supervisor(mut self) -> Self {
        self.has_supervisor = true;
        self
    }
}

impl TrialLauncher for ProcessLauncher {
    fn run(
        &mut self,
        trial: &TrialConfig,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        if let Some(fault) = trial.fault() {
            return Err(TrialError::Failed(fault));
        }
        if let Some(note) = trial.not_simulated() {
            return Err(TrialError::Skipped(note));
        }
        let site = &self.site;
        if !trial.measures_distkv() && site.executable().is_none() {
            let note = "no store but distkv is started on several machines";
            return Err(TrialError::Skipped(note.to_owned()));
        }
        match trial.kind {
            TrialKind::Codec => measure_codec(trial, cancel),
            TrialKind::Failover => measure_failover(site, trial, dir, cancel),
            TrialKind::Rejoin | TrialKind::Replace => {
                repair::measure(site, trial, &dir.join("cluster"), cancel)
            }
            TrialKind::Cluster if trial.measured_store() == Some(MeasuredStore::Command) => {
                command::measure(
                    trial,
                    site.executable().filter(|_| self.has_supervisor),
                    dir,
                    cancel,
                )
            }
            TrialKind::Cluster | TrialKind::Capacity => plain::measure(site, trial, dir, cancel),
        }
    }
}

fn measure_failover(
    site: &Site,
    trial: &TrialConfig,
    dir: &Path,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let config = config_at(site, trial)?;
    let plan = FailoverPlan {
        kills: usize::try_from(trial.kills).map_err(failed)?,
        value_bytes: usize::try_from(trial.value_bytes).map_err(failed)?,
        seed: trial.seed,
        nice: trial.nice,
    };
    // The cluster makes its own folder.
    let report = run_failover(site, config, &dir.join("cluster"), plan, cancel, |_, _| {});
    let report = report.map_err(|error| match error {
        FailoverError::Cancelled => TrialError::Cancelled,
        FailoverError::Launch(_)
        | FailoverError::Driver(_)
        | FailoverError::Submit(_)
        | FailoverError::Stuck { .. } => failed(error),
    })?;
    let all = |of: fn(&Kill) -> f64| report.kills.iter().map(of).collect::<Vec<f64>>();
    let samples = [
        (quantity::NEW_LEADER_MS.to_owned(), all(|kill| kill.leader_ms)),
        (quantity::FIRST_COMMIT_MS.to_owned(), all(|kill| kill.commit_ms)),
        (quantity::FIRST_READ_MS.to_owned(), all(|kill| kill.read_ms)),
    ];
    let run = PhaseResult {
        name: Phase::Run.to_string(),
        operations: report.kills.len() as u64,
        samples: samples.into(),
        ..PhaseResult::default()
    };
    Ok(TrialOutcome { phases: vec![run], ..TrialOutcome::default() })
}

fn measure_codec(trial: &TrialConfig, cancel: &CancelFlag) -> Result<TrialOutcome, TrialError> {
    let backend: Backend = trial.backend.parse().map_err(failed)?;
    let code = trial.parsed_code().map_err(failed)?;
    codec::measure(&mut Coder::new(backend, code), trial, cancel)
}
