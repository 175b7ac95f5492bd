//! Runs the trials of experiments, resumes interrupted runs, and stops cleanly.
//!
//! A [`request`] becomes a [`plan`](mod@plan), whose first round has every point. The runner measures
//! one [`comparison`] after the other, and then adds more within its [`budget`].
//!
//! How a trial runs is up to the launcher. A valid result with the trial's id is reused, even if
//! another build of the program measured it, unless the caller asks otherwise. A trial with an
//! invalid result is run again. A failed trial is kept as a result with the reason. One that was
//! suspended is repeated at once.

mod admission;
pub mod agent;
pub(super) mod budget;
pub mod calibrate;
mod comparison;
mod curves;
pub(super) mod fleet;
mod parts;
pub(super) mod plan;
mod point_names;
mod priority;
pub(super) mod progress;
pub(super) mod request;
pub mod share;
#[cfg(test)]
mod tests;

use crate::machine::guard::GuardError;
use crate::model::result::Provenance;
use crate::model::trial::Trial;
use crate::model::trial::compared::comparisons;
use crate::results::atomic_file::ResultError;
use crate::spec::{Experiment, SpecError, limits};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use thiserror::Error;

/// Numbers of trials by how they ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunTally {
    /// Trials run now.
    pub run: usize,
    /// Trials with a valid result from before.
    pub reused: usize,
    /// Trials whose result another experiment of the same run has.
    pub shared: usize,
    /// Trials run now whose results do not count.
    pub invalid: usize,
    /// Trials skipped because something that they need is missing.
    pub skipped: usize,
    /// Reused or shared results from another build of the program or another machine.
    pub foreign: usize,
    /// True if the run was stopped before its end.
    pub cancelled: bool,
}

/// The valid results that may stand for a trial that is to be run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reuse {
    /// All results with the trial's parameters: a changed figure must not cost hours of
    /// measurements.
    #[default]
    All,
    /// Only results of this build of the program on this machine. The others are moved to
    /// [`REPLACED`](crate::result::REPLACED).
    Own,
}

/// True if two results have the same sources, compiler and CPU model, so that one may stand for the
/// other. The digest of the sources includes the code that only draws.
pub fn is_of_same_build(one: &Provenance, other: &Provenance) -> bool {
    (&one.source, &one.rustc, &one.cpu_model) == (&other.source, &other.rustc, &other.cpu_model)
}

/// An error that ends the run.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum RunError {
    #[error(transparent)]
    Spec(#[from] SpecError),
    #[error(transparent)]
    Result(#[from] ResultError),
    #[error(transparent)]
    Guard(#[from] GuardError),
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: std::io::Error },
}

/// The trials of all experiments, sorted by repeat, so that a run that ends early has whole repeats
/// of everything. Trials for which `needs` is true have at least `needed` repeats.
pub fn plan(
    experiments: &[Experiment],
    seed: u64,
    needed: u32,
    needs: impl Fn(&Trial) -> bool,
) -> Result<Vec<Trial>, SpecError> {
    let mut trials = Vec::new();
    for experiment in experiments {
        let more = Experiment { repeats: needed.max(experiment.repeats), ..experiment.clone() };
        let of_all = |trial: &Trial| trial.repeat < experiment.repeats;
        let own = more.trials(seed)?.into_iter();
        trials.extend(own.filter(|trial| of_all(trial) || needs(trial)));
        limits::check_total(trials.len())?;
    }
    trials.sort_by_key(|trial| trial.repeat);
    Ok(trials)
}

/// Marks the trials that take the result of an earlier trial of another experiment with the same
/// parameters and repeat. If any of the trials that it is compared with is run anew, so is the
/// trial itself: the machine may have changed since the earlier result.
pub fn shared(trials: &[Trial]) -> Vec<bool> {
    let mut first = BTreeMap::new();
    let could_be: Vec<bool> = trials
        .iter()
        .map(|trial| {
            *first.entry(trial.content()).or_insert(&trial.experiment) != &trial.experiment
        })
        .collect();
    let mut is_shared = vec![false; trials.len()];
    for members in comparisons(trials) {
        let is_old = members.iter().all(|index| could_be[*index]);
        members.into_iter().for_each(|index| is_shared[index] = is_old);
    }
    is_shared
}

/// Expected time of all trials, if they run one by one.
pub fn estimated_time(trials: &[Trial]) -> Duration {
    trials.iter().map(|trial| trial.parameters().estimated_time()).sum()
}

/// Expected time in which the trials measure, without start-up, load and warm-up.
pub fn measuring_time(trials: &[Trial]) -> Duration {
    trials.iter().map(|trial| trial.parameters().measuring_time()).sum()
}
