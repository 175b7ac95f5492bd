//! Runs the trials of experiments in order, resumes interrupted runs, and stops cleanly.
//!
//! How a trial runs is up to the launcher. A valid result with the trial's id is reused, even if
//! another build of the program measured it, unless the caller asks otherwise. A trial with an
//! invalid result is run again. A failed trial is kept as a result with the reason.

use super::external::MeasuredStore;
use super::guard::{self, GuardError};
use super::outcome::{TrialError, TrialLauncher, TrialOutcome};
use super::progress::Progress;
use super::spec::{Experiment, SpecError};
use super::stores::StoreKind;
use super::trial::{CancelFlag, Trial, TrialTarget};
use super::{provenance, steady};
use crate::result::{
    Provenance, REPLACED, ResultError, SCHEMA_VERSION, SET_ASIDE, TrialResult, check_writable,
};
use distkv_bench::Phase;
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
/// have this machine for itself ([`super::guard::alone`]). The result of a [`shared`] trial is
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
    let results_dir = out.join("trials");
    check_folders(out)?;
    guard::check_space(out, trials)?;
    let machine = launcher.provenance(provenance::collect(out));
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
        let result = match run_one(trial, id.clone(), launcher, out, &machine, cancel)? {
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
    let dir = out.join(folder);
    make_dir(&dir)?;
    let mut names = (1..).map(|number: u32| dir.join(format!("{id}-{number}.json")));
    let Some(kept) = names.find(|path| !path.exists()) else { return Ok(()) };
    std::fs::rename(file, &kept).map_err(|source| RunError::Io { path: kept, source })
}

/// How one trial ended.
enum TrialEnd {
    Result(Box<TrialResult>),
    Skipped(String),
    Cancelled,
}

/// Runs one trial in a fresh directory.
fn run_one(
    trial: &Trial,
    id: String,
    launcher: &mut dyn TrialLauncher,
    out: &Path,
    machine: &Provenance,
    cancel: &CancelFlag,
) -> Result<TrialEnd, RunError> {
    let dir = out.join("work").join(&id);
    remove_dir(&dir)?;
    make_dir(&dir)?;
    let started_at = provenance::now_rfc3339();
    let mut outcome = match launcher.run(&trial.config, &dir, cancel) {
        Ok(outcome) => outcome,
        Err(TrialError::Cancelled) => {
            remove_dir(&dir)?;
            return Ok(TrialEnd::Cancelled);
        }
        Err(TrialError::Skipped(note)) => {
            remove_dir(&dir)?;
            return Ok(TrialEnd::Skipped(note));
        }
        Err(TrialError::Failed(reason)) => {
            TrialOutcome { invalid: vec![reason], ..TrialOutcome::default() }
        }
    };
    steady::note(&trial.config, &mut outcome.phases);
    if outcome.invalid.is_empty() {
        remove_dir(&dir)?;
    } else if trial.config.measured_store() != Some(MeasuredStore::Command) {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TrialConfig;
    use crate::sample::sample;

    #[derive(Default)]
    struct Fake {
        runs: usize,
        cancel_at: Option<usize>,
        fail_at: Option<usize>,
    }

    impl TrialLauncher for Fake {
        fn run(
            &mut self,
            trial: &TrialConfig,
            dir: &Path,
            cancel: &CancelFlag,
        ) -> Result<TrialOutcome, TrialError> {
            assert!(dir.is_dir());
            self.runs += 1;
            if self.cancel_at == Some(self.runs) {
                cancel.cancel();
                return Err(TrialError::Cancelled);
            }
            if self.fail_at == Some(self.runs) {
                return Err(TrialError::Failed("no leader".to_owned()));
            }
            let phases = sample("E1", 0, trial.clone(), 900).phases;
            Ok(TrialOutcome { phases, ..TrialOutcome::default() })
        }
    }

    fn trials() -> Vec<Trial> {
        let mut experiment = Experiment::built_in().unwrap().remove(0);
        experiment.set("value_bytes=4096").unwrap();
        experiment.set("repeats=2").unwrap();
        plan(&[experiment], 1, 0, |_| false).unwrap()
    }

    #[test]
    fn what_is_needed_is_repeated_after_the_whole_repeats() {
        let mut experiment = Experiment::built_in().unwrap().remove(0);
        experiment.set("repeats=2").unwrap();
        let whole = experiment.trials(1).unwrap();
        let like = |trial: &Trial| TrialConfig { seed: 0, ..trial.config.clone() };
        let wanted = like(&whole[0]);
        let more = plan(&[experiment], 1, 4, |trial| like(trial) == wanted).unwrap();
        assert_eq!(more[..whole.len()], whole);
        let repeats: Vec<u32> = more[whole.len()..].iter().map(|trial| trial.repeat).collect();
        assert_eq!(repeats, [2, 3]);
    }

    #[test]
    fn an_interrupted_run_resumes_and_runs_each_trial_once() {
        let out = tempfile::tempdir().unwrap();
        let trials = trials();
        let mut first = Fake { cancel_at: Some(4), ..Fake::default() };
        let tally = run(&trials, &mut first, out.path(), &CancelFlag::default()).unwrap();
        assert_eq!((tally.run, tally.cancelled), (3, true));
        let mut second = Fake::default();
        let tally = run(&trials, &mut second, out.path(), &CancelFlag::default()).unwrap();
        assert_eq!((tally.reused, tally.run), (3, trials.len() - 3));
        assert_eq!(second.runs, trials.len() - 3);
    }

    #[test]
    fn a_packed_run_resumes_with_its_missing_and_invalid_trials() {
        let out = tempfile::tempdir().unwrap();
        let (trials, folder) = (trials(), out.path().join("trials"));
        let mut first = Fake { fail_at: Some(2), cancel_at: Some(4), ..Fake::default() };
        run(&trials, &mut first, out.path(), &CancelFlag::default()).unwrap();
        crate::result_files::tests::pack(&folder);
        let tally = run(&trials, &mut Fake::default(), out.path(), &CancelFlag::default()).unwrap();
        assert_eq!((tally.reused, tally.run), (2, trials.len() - 2));
        let results = TrialResult::read_all(&folder).unwrap();
        assert!(results.len() == trials.len() && results.iter().all(TrialResult::is_valid));
    }

    #[test]
    fn results_are_shared_only_for_whole_comparisons() {
        let trial = |experiment: &str, backend: &str, policy: &str| Trial {
            experiment: experiment.to_owned(),
            repeat: 0,
            config: TrialConfig {
                backend: backend.to_owned(),
                policy: policy.to_owned(),
                ..TrialConfig::default()
            },
        };
        let trials = [
            trial("A", "rusty-erasure", "craft"),
            trial("A", "rusty-erasure", "crossword"),
            // Only one of the two libraries was measured before, so that both are run.
            trial("B", "rusty-erasure", "craft"),
            trial("B", "reed-solomon-simd", "craft"),
            trial("C", "rusty-erasure", "craft"),
            trial("C", "rusty-erasure", "crossword"),
        ];
        assert_eq!(shared(&trials), [false, false, false, false, true, true]);
        let out = tempfile::tempdir().unwrap();
        let tally = run(&trials, &mut Fake::default(), out.path(), &CancelFlag::default()).unwrap();
        assert_eq!((tally.run, tally.shared), (4, 2));
    }

    #[test]
    fn results_of_another_build_are_counted_and_run_anew_on_request() {
        let out = tempfile::tempdir().unwrap();
        let trials = trials();
        run(&trials, &mut Fake::default(), out.path(), &CancelFlag::default()).unwrap();
        let folder = out.path().join("trials");
        let mut other = TrialResult::read_all(&folder).unwrap().remove(0);
        other.provenance.source = Some("another".to_owned());
        other.write(&folder).unwrap();
        let again = |reuse: Reuse| {
            let (mut fake, cancel) = (Fake::default(), CancelFlag::default());
            run_reusing(reuse, &trials, &mut fake, out.path(), &cancel).unwrap()
        };
        let tally = again(Reuse::All);
        assert_eq!((tally.reused, tally.foreign, tally.run), (trials.len(), 1, 0));
        let tally = again(Reuse::Own);
        assert_eq!((tally.reused, tally.foreign, tally.run), (trials.len() - 1, 0, 1));
        assert_eq!(again(Reuse::Own).run, 0, "once is enough");
        let kept = TrialResult::read_all(&out.path().join(REPLACED)).unwrap();
        assert_eq!(kept, [other], "it was measured, and stays");
    }

    #[test]
    fn a_folder_that_cannot_be_written_is_named_before_the_first_trial() {
        let out = tempfile::tempdir().unwrap();
        std::fs::write(out.path().join("figures"), "a file").unwrap();
        let mut fake = Fake::default();
        let error = run(&trials(), &mut fake, out.path(), &CancelFlag::default()).unwrap_err();
        assert!(error.to_string().contains("figures") && fake.runs == 0, "{error}");
    }

    #[test]
    fn a_failed_trial_is_kept_with_its_reason_and_run_again_next_time() {
        let out = tempfile::tempdir().unwrap();
        let trials = trials();
        let mut fake = Fake { fail_at: Some(2), ..Fake::default() };
        let tally = run(&trials, &mut fake, out.path(), &CancelFlag::default()).unwrap();
        assert_eq!((tally.run, tally.invalid), (trials.len(), 1));
        let results = TrialResult::read_all(&out.path().join("trials")).unwrap();
        let invalid: Vec<_> = results.iter().filter(|result| !result.is_valid()).collect();
        assert_eq!(invalid[0].invalid_reasons, ["no leader"]);
        let tally = run(&trials, &mut fake, out.path(), &CancelFlag::default()).unwrap();
        assert_eq!((tally.run, tally.invalid), (1, 0));
        let set_aside = TrialResult::read_all(&out.path().join(SET_ASIDE)).unwrap();
        assert_eq!(set_aside.len(), 1);
        assert_eq!(set_aside[0].invalid_reasons, ["no leader"]);
    }
}
