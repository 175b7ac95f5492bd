//! Runs the trials of experiments, resumes interrupted runs, and stops cleanly.
//!
//! A [`request`] becomes a [`plan`](mod@plan), whose first round has every point. The runner measures
//! one [`comparison`] after the other, and then adds more within its [`budget`].
//!
//! How a trial runs is up to the launcher. A valid result with the trial's id is reused, unless it is
//! [`outdated`]. A trial with an invalid result is run again. A failed trial is kept as a result with
//! the reason. One that was suspended, whose leader left its site or whose disk filled up is repeated
//! at once.

mod admission;
pub mod agent;
pub(super) mod budget;
pub mod calibrate;
mod comparison;
mod curves;
pub(super) mod fleet;
mod outdated;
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
use crate::model::trial::Trial;
use crate::model::trial::compared::comparisons;
use crate::results::atomic_file::ResultError;
use crate::spec::{Experiment, SpecError, limits};
use std::collections::HashMap;
use std::path::PathBuf;
use std::time::Duration;
use thiserror::Error;

/// The number of trials with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunTally {
    /// The trials that this run measured.
    pub run: usize,
    /// The trials that already had a valid result.
    pub reused: usize,
    /// The trials that took their result from another experiment of the same run.
    pub shared: usize,
    /// The trials that this run measured and found invalid.
    pub invalid: usize,
    /// The trials that were skipped because a prerequisite is missing.
    pub skipped: usize,
    /// The reused or shared results that come from another build or another machine.
    pub foreign: usize,
    /// Whether the run was cancelled.
    pub cancelled: bool,
}

/// The existing valid results that may be used instead of running a trial.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reuse {
    /// Any result with the trial's parameters, even if other code or inputs produced it.
    All,
    /// Only results of the present measuring code and inputs. The others are moved to
    /// the subdirectory `outdated`.
    #[default]
    Current,
    /// Like [`Self::Current`], but only results from this kind of machine.
    Own,
}

impl Reuse {
    /// Returns the choice that the options `--keep` and `--fresh` express.
    pub const fn of_options(keep: bool, fresh: bool) -> Self {
        match (keep, fresh) {
            (true, _) => Self::All,
            (false, true) => Self::Own,
            (false, false) => Self::Current,
        }
    }
}

/// An error that ends the run.
#[derive(Debug, Error)]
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

/// Returns the trials of all experiments, sorted by repetition, so that a run that ends early has
/// complete repetitions of every experiment.
///
/// Trials for which `needs` returns true get at least `needed` repetitions.
pub fn plan(
    experiments: &[Experiment],
    seed: u64,
    needed: u32,
    needs: impl Fn(&Trial) -> bool,
) -> Result<Vec<Trial>, SpecError> {
    let mut trials = Vec::new();
    for experiment in experiments.iter().filter(|experiment| needed.max(experiment.repeats) > 0) {
        let more = Experiment { repeats: needed.max(experiment.repeats), ..experiment.clone() };
        let of_all = |trial: &Trial| trial.repeat < experiment.repeats;
        let own = more.trials(seed)?.into_iter();
        trials.extend(own.filter(|trial| of_all(trial) || needs(trial)));
        limits::check_total(trials.len())?;
    }
    trials.sort_by_key(|trial| trial.repeat);
    Ok(trials)
}

/// The trials of one repeat of the points that are compared with each other.
#[derive(Clone, Debug)]
struct PlannedComparison {
    /// The indices of its trials.
    members: Vec<usize>,
    /// Whether they take the results of earlier trials of another experiment with the same
    /// parameters and repetition. If any of them must be measured, all are, because the machine may
    /// have changed since.
    is_shared: bool,
}

/// Groups `trials` into comparisons, in the order of their first trials.
fn planned_comparisons(trials: &[Trial]) -> Vec<PlannedComparison> {
    let mut first = HashMap::new();
    let could_share: Vec<bool> = trials
        .iter()
        .map(|trial| {
            *first.entry(trial.content()).or_insert(&trial.experiment) != &trial.experiment
        })
        .collect();
    let planned = |members: Vec<usize>| PlannedComparison {
        is_shared: members.iter().all(|index| could_share[*index]),
        members,
    };
    comparisons(trials).into_iter().map(planned).collect()
}

/// Returns the expected total time of `trials` if they run sequentially.
pub fn estimated_time(trials: &[Trial]) -> Duration {
    trials.iter().map(|trial| trial.config.estimated_time()).sum()
}

/// Returns the expected total measurement time of `trials`, without startup, load phase and
/// warm-up.
pub fn measuring_time(trials: &[Trial]) -> Duration {
    trials.iter().map(|trial| trial.config.measuring_time()).sum()
}
