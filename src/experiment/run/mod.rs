//! Runs the trials of experiments in order, resumes interrupted runs, and stops cleanly.
//!
//! How a trial runs is up to the launcher. A valid result with the trial's id is reused, even if
//! another build of the program measured it, unless the caller asks otherwise. A trial with an
//! invalid result is run again. A failed trial is kept as a result with the reason. One that was
//! suspended is repeated at once.

pub mod agent;
pub mod calibrate;
pub(super) mod fleet;
pub(super) mod progress;
pub(super) mod request;
pub mod share;
#[cfg(test)]
mod tests;

use crate::machine::guard::{self, GuardError};
use crate::machine::provenance;
use crate::machine::restrictions::{OtherPrograms, withheld};
use crate::machine::suspension::{SUSPENDED, watched};
use crate::measure::TrialLauncher;
use crate::model::error::TrialError;
use crate::model::result::{
    Provenance, REPLACED, SCHEMA_VERSION, SET_ASIDE, TrialOutcome, TrialResult,
};
use crate::model::trial::store::{MeasuredStore, StoreKind};
use crate::model::trial::{Trial, TrialConfig, TrialTarget};
use crate::model::{quantity, steady};
use crate::results::atomic_file::{ResultError, check_writable, write_atomically};
use crate::spec::{Experiment, SpecError, limits};
use distkv_bench::{CancelFlag, Phase};
use progress::Progress;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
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
    /// [`REPLACED`].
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
    let with = |is_old: bool| trials.iter().zip(&could_be).filter(move |(_, old)| **old == is_old);
    let anew: BTreeSet<String> = with(false).map(|(trial, _)| comparison_group(trial)).collect();
    trials
        .iter()
        .zip(&could_be)
        .map(|(one, old)| *old && !anew.contains(&comparison_group(one)))
        .collect()
}

/// A text that is equal for all trials that are compared with each other.
fn comparison_group(trial: &Trial) -> String {
    let mut common = trial.config.parameters();
    common.retain(|key, _| !COMPARED.contains(&key.as_str()));
    serde_json::json!([trial.experiment, trial.repeat, common]).to_string()
}

/// Parameters whose values are compared with each other.
const COMPARED: [&str; 14] = [
    "backend",
    "balancers",
    "code",
    "connections",
    "direct_writes",
    "front",
    "generators",
    "label",
    "leader_copy",
    "policy",
    "read_mode",
    "store",
    "sync_thread",
    "transport",
];

/// Expected time of all trials.
pub fn estimated_time(trials: &[Trial]) -> Duration {
    trials.iter().map(|trial| trial.config.estimated_time()).sum()
}

/// Expected time in which the trials measure, without start-up, load and warm-up.
pub fn measuring_time(trials: &[Trial]) -> Duration {
    trials.iter().map(|trial| trial.config.measuring_time()).sum()
}

/// Runs `trials`, with results in `<out>/trials` and work files in `<out>/work`. The caller must
/// have this machine for itself ([`crate::machine::guard::alone`]). The result of a [`shared`] trial is
/// written for both experiments.
///
/// # Errors
/// [`RunError`] if the disk is too small or a result cannot be written. A failed trial is no error.
pub fn run(
    trials: &[Trial],
    launcher: &mut dyn TrialLauncher,
    out: &Path,
    cancel: &CancelFlag,
) -> Result<RunTally, RunError> {
    run_reusing(Reuse::All, trials, launcher, out, cancel)
}

/// Like [`run`], with the earlier results that `reuse` allows.
pub fn run_reusing(
    reuse: Reuse,
    trials: &[Trial],
    launcher: &mut dyn TrialLauncher,
    out: &Path,
    cancel: &CancelFlag,
) -> Result<RunTally, RunError> {
    run_observed(reuse, trials, launcher, out, cancel, &mut || {})
}

/// Like [`run_reusing`]. Calls `after_trial` when a measured result is on disk and nothing runs.
fn run_observed(
    reuse: Reuse,
    trials: &[Trial],
    launcher: &mut dyn TrialLauncher,
    out: &Path,
    cancel: &CancelFlag,
    after_trial: &mut dyn FnMut(),
) -> Result<RunTally, RunError> {
    let results_dir = out.join("trials");
    check_folders(out)?;
    guard::check_space(out, trials)?;
    let machine = launcher.provenance(provenance::collect(&out.join("work")));
    let (mut packed, _) = TrialResult::read_packs(&results_dir)?;
    let mut had: BTreeMap<String, TrialResult> = BTreeMap::new();
    let mut progress = Progress::new(trials);
    let mut tally = RunTally::default();
    let is_shared = shared(trials);
    for (index, trial) in trials.iter().enumerate() {
        if cancel.is_cancelled() {
            tally.cancelled = true;
            break;
        }
        let id = trial.id();
        let file = results_dir.join(format!("{id}.json"));
        let is_foreign = |result: &TrialResult| !is_of_same_build(&result.provenance, &machine);
        let aside = match TrialResult::read(&file).ok().or_else(|| packed.remove(&id)) {
            Some(result) if !result.is_valid() => SET_ASIDE,
            Some(result) if result.id == id && (reuse == Reuse::All || !is_foreign(&result)) => {
                tally.foreign += usize::from(is_foreign(&result));
                had.entry(trial.content()).or_insert(result);
                tally.reused += 1;
                progress.advance(index, "reused");
                continue;
            }
            // The file may hold a measurement, so it is moved and not overwritten.
            Some(_) | None => REPLACED,
        };
        if let Some(other) = had.get(&trial.content()).filter(|_| is_shared[index]) {
            set_aside(&file, out, aside, &id)?;
            other.shared_with(trial, id).write(&results_dir)?;
            tally.foreign += usize::from(is_foreign(other));
            tally.shared += 1;
            progress.advance(index, &format!("as in {}", other.trial.experiment));
            continue;
        }
        // Nodes refuse puts on a disk that is nearly full, and the trial would measure that.
        guard::check_space(out, std::slice::from_ref(trial))?;
        let note = |text: &str| progress.note(index, text);
        let result = match run_unsuspended(trial, launcher, out, &machine, cancel, note)? {
            TrialEnd::Result(result) => result,
            TrialEnd::Skipped(note) => {
                tally.skipped += 1;
                progress.advance(index, &note);
                continue;
            }
            TrialEnd::Cancelled => {
                tally.cancelled = true;
                break;
            }
        };
        set_aside(&file, out, aside, &id)?;
        result.write(&results_dir)?;
        tally.run += 1;
        tally.invalid += usize::from(!result.is_valid());
        if result.is_valid() {
            had.insert(trial.content(), (*result).clone());
        }
        progress.advance(index, &outcome_text(&result));
        after_trial();
    }
    progress.finish();
    Ok(tally)
}

/// Moves the file of a trial that was run again to `folder`, if it has one. Attempts before the
/// valid one are part of the findings. A packed result stays in its pack.
fn set_aside(file: &Path, out: &Path, folder: &str, id: &str) -> Result<(), RunError> {
    if !file.exists() {
        return Ok(());
    }
    let kept = free_name(&out.join(folder), id)?;
    std::fs::rename(file, &kept).map_err(|source| RunError::Io { path: kept, source })
}

/// A path in `dir` for one more result of the trial `id`.
fn free_name(dir: &Path, id: &str) -> Result<PathBuf, RunError> {
    make_dir(dir)?;
    let mut names = (1..).map(|number: u32| dir.join(format!("{id}-{number}.json")));
    Ok(names.find(|path| !path.exists()).unwrap_or_default())
}

/// How one trial ended.
enum TrialEnd {
    Result(Box<TrialResult>),
    Skipped(String),
    Cancelled,
}

/// Runs one trial, and again if it was suspended. The spoilt attempts are kept as invalid results.
fn run_unsuspended(
    trial: &Trial,
    launcher: &mut dyn TrialLauncher,
    out: &Path,
    machine: &Provenance,
    cancel: &CancelFlag,
    note: impl Fn(&str),
) -> Result<TrialEnd, RunError> {
    for _ in 1..SUSPENDED_ATTEMPTS {
        let end = run_one(trial, launcher, out, machine, cancel)?;
        let TrialEnd::Result(result) = &end else { return Ok(end) };
        let Some(why) = result.invalid_reasons.iter().find(|why| why.starts_with(SUSPENDED)) else {
            return Ok(end);
        };
        let kept = free_name(&out.join(SET_ASIDE), &result.id)?;
        write_atomically(&kept, serde_json::json!(result).to_string().as_bytes())?;
        note(&format!("{why}, so the trial is repeated"));
    }
    run_one(trial, launcher, out, machine, cancel)
}

const SUSPENDED_ATTEMPTS: u32 = 3;

/// Runs a trial, and adds to its outcome what happened to the machine meanwhile.
fn observed(
    config: &TrialConfig,
    machine: &Provenance,
    run: impl FnOnce() -> Result<TrialOutcome, TrialError>,
) -> Result<TrialOutcome, TrialError> {
    let others = OtherPrograms::now();
    let (ran, suspended) = watched(run);
    let mut outcome = match ran {
        Err(TrialError::Failed(why)) => {
            TrialOutcome { invalid: vec![why], ..TrialOutcome::default() }
        }
        ran => ran?,
    };
    if config.target == TrialTarget::Sim {
        return Ok(outcome);
    }
    outcome.invalid.splice(..0, suspended);
    let run = outcome.phases.iter_mut().find(|phase| phase.phase() == Some(Phase::Run));
    if let Some(run) = run.filter(|_| machine.hosts.is_empty()) {
        run.numbers.extend(withheld(machine));
        // The processes that a user's program starts cannot be told from those of others.
        let share = others.share_since().filter(|_| !is_command(config));
        run.numbers.extend(share.map(|share| (quantity::FOREIGN_SHARE.to_owned(), share)));
    }
    Ok(outcome)
}

fn is_command(config: &TrialConfig) -> bool {
    config.measured_store() == Some(MeasuredStore::Command)
}

/// Runs one trial in a fresh directory.
fn run_one(
    trial: &Trial,
    launcher: &mut dyn TrialLauncher,
    out: &Path,
    machine: &Provenance,
    cancel: &CancelFlag,
) -> Result<TrialEnd, RunError> {
    let id = trial.id();
    let dir = out.join("work").join(&id);
    remove_dir(&dir)?;
    make_dir(&dir)?;
    let started_at = provenance::now_rfc3339();
    let run = || launcher.run(&trial.config, &dir, cancel);
    let mut outcome = match observed(&trial.config, machine, run) {
        Ok(outcome) => outcome,
        Err(TrialError::Cancelled) => {
            remove_dir(&dir)?;
            return Ok(TrialEnd::Cancelled);
        }
        Err(TrialError::Skipped(note) | TrialError::Failed(note)) => {
            remove_dir(&dir)?;
            return Ok(TrialEnd::Skipped(note));
        }
    };
    steady::note(&trial.config, &mut outcome.phases);
    if outcome.invalid.is_empty() {
        remove_dir(&dir)?;
    } else if !is_command(&trial.config) {
        // The directory of a user's program stays whole, because its logs may have any name.
        keep_logs(&dir)?;
    }
    let provenance = Provenance {
        durability: trial.config.durability.clone(),
        simulated: trial.config.target == TrialTarget::Sim,
        store_version: trial.config.external_store().and_then(StoreKind::version),
        started_at,
        ..machine.clone()
    };
    Ok(TrialEnd::Result(Box::new(TrialResult {
        schema_version: SCHEMA_VERSION,
        id,
        trial: trial.clone(),
        provenance,
        phases: outcome.phases,
        codec: outcome.codec,
        invalid_reasons: outcome.invalid,
        shared_with: None,
    })))
}

fn outcome_text(result: &TrialResult) -> String {
    match result.invalid_reasons.first() {
        Some(reason) => format!("invalid: {reason}"),
        None => match (result.phase(Phase::Run), &result.codec) {
            (Some(run), _) => format!("{:.0} op/s", run.throughput_ops_per_s),
            (None, Some(codec)) => format!("encode {:.2} GB/s", codec.encode_gb_per_s),
            (None, None) => "done".to_owned(),
        },
    }
}

/// Creates the folders of a run and checks that its files can be written, before hours of trials.
fn check_folders(out: &Path) -> Result<(), RunError> {
    for folder in ["trials", "work", "figures"].map(|name| out.join(name)) {
        make_dir(&folder)?;
        check_writable(&folder.join("any"))?;
    }
    Ok(check_writable(&out.join("summary.md"))?)
}

fn make_dir(dir: &Path) -> Result<(), RunError> {
    std::fs::create_dir_all(dir).map_err(|source| RunError::Io { path: dir.to_owned(), source })
}

/// Removes the nodes' data of a failed trial. Their logs explain the failure, and stay.
fn keep_logs(dir: &Path) -> Result<(), RunError> {
    let failed = |source| RunError::Io { path: dir.to_owned(), source };
    for entry in std::fs::read_dir(dir).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if path.ends_with("cluster") {
            keep_logs(&path)?;
        } else if path.is_dir() {
            remove_dir(&path)?;
        }
    }
    Ok(())
}

fn remove_dir(dir: &Path) -> Result<(), RunError> {
    match std::fs::remove_dir_all(dir) {
        Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
            Err(RunError::Io { path: dir.to_owned(), source })
        }
        Ok(()) | Err(_) => Ok(()),
    }
}
