//! Measures one comparison and stores its results, or finds them stored already.
//!
//! Invariant: the trials of a comparison are measured together. If one of them lacks a valid result,
//! all are run again, and their earlier results are set aside.

use super::curves::Curves;
use super::plan::Plan;
use super::progress::{Outcome, Progress};
use super::{Reuse, RunError, RunTally};
use crate::machine::restrictions::{OtherPrograms, withheld};
use crate::machine::suspension::{SUSPENDED, watched};
use crate::machine::{disk, guard, provenance};
use crate::measure::TrialLauncher;
use crate::model::error::{DISK_FULL, LEADER_MOVED, TrialError};
use crate::model::facts::HostFacts;
use crate::model::result::{CALIBRATION_KEY, PEAK_PHASE};
use crate::model::result::{
    Provenance, REPLACED, SCHEMA_VERSION, SET_ASIDE, TrialOutcome, TrialResult,
};
use crate::model::trial::store::StoreKind;
use crate::model::trial::{Parameters, Trial, TrialTarget};
use crate::model::{quantity, steady};
use crate::results::atomic_file::{check_writable, write_atomically};
use crate::spec::kept;
use crate::systems::command_files::CommandFiles;
use crate::systems::program::printed_version;
use distkv_bench::units::rate_text;
use distkv_bench::{CancelFlag, Phase};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A run under way.
pub(super) struct Runner<'a> {
    launcher: &'a mut dyn TrialLauncher,
    out: &'a Path,
    cancel: &'a CancelFlag,
    /// The ids of the outdated results that the request keeps.
    outdated: BTreeSet<String>,
    pub machine: Provenance,
    packed: BTreeMap<String, TrialResult>,
    /// The valid results of this run, by [`Trial::content`].
    had: BTreeMap<String, TrialResult>,
    pub curves: Curves,
    pub progress: Progress,
    pub tally: RunTally,
}

/// How a comparison may get its results.
#[derive(Clone, Copy)]
pub(super) struct Way {
    /// From another experiment of this run that has all of them.
    pub may_share: bool,
    /// Side by side, in alternating time slices.
    pub interleaved: bool,
}

/// How one trial ended, unless the run was cancelled: with a result, or skipped for a reason.
type TrialEnd = Result<TrialResult, String>;

impl<'a> Runner<'a> {
    /// Checks that `plan` can be run, and moves its outdated results away.
    pub fn new(
        plan: &'a Plan,
        launcher: &'a mut dyn TrialLauncher,
        cancel: &'a CancelFlag,
    ) -> Result<Self, RunError> {
        let Plan { out, trials: planned, request, .. } = plan;
        check_folders(out)?;
        guard::check_space(out, guard::needed_bytes(planned))?;
        let machine = launcher.provenance(provenance::collect(&out.join("work")));
        plan.retire_outdated(&machine)?;
        let kept = plan.outdated.keys().filter(|_| request.reuse == Reuse::All);
        Ok(Self {
            machine,
            outdated: kept.cloned().collect(),
            packed: TrialResult::read_packs(&out.join("trials"))?.0,
            had: BTreeMap::new(),
            curves: Curves::default(),
            progress: Progress::new(planned),
            tally: RunTally::default(),
            launcher,
            out,
            cancel,
        })
    }

    /// True if the run is to stop. The tally then says so.
    pub fn is_cancelled(&mut self) -> bool {
        self.tally.cancelled |= self.cancel.is_cancelled();
        self.tally.cancelled
    }

    /// True if the launcher is known to skip `trial`.
    pub fn skips(&self, trial: &Trial) -> bool {
        self.launcher.skips(&trial.config).is_some()
    }

    /// True if the stored result of `trial` is outdated, and in use nevertheless.
    pub fn has_outdated(&self, trial: &Trial) -> bool {
        !self.outdated.is_empty() && self.outdated.contains(&trial.id())
    }

    fn is_foreign(&self, result: &TrialResult) -> bool {
        self.outdated.contains(&result.id) || result.provenance.cpu_model != self.machine.cpu_model
    }

    /// True if nothing is left to measure of `trials`.
    pub fn has_all(&self, trials: &[Trial]) -> bool {
        trials.iter().all(|trial| self.stored(trial).is_some() || self.skips(trial))
    }

    /// Gives each of `trials` a result. Returns those that were not stored before.
    pub fn compare(&mut self, trials: &[Trial], way: Way) -> Result<Vec<TrialResult>, RunError> {
        let mut wanted = Vec::new();
        for trial in trials {
            match self.launcher.skips(&trial.config).filter(|_| self.stored(trial).is_none()) {
                Some(note) => drop(self.finish(trial, Err(note))?),
                None => wanted.push(trial),
            }
        }
        let stored: Option<Vec<_>> = wanted.iter().map(|trial| self.stored(trial)).collect();
        if let Some(stored) = stored {
            for result in stored {
                self.tally.foreign += usize::from(self.is_foreign(&result));
                self.tally.reused += 1;
                self.progress.advance(&result.trial, &Outcome::Reused);
                self.curves.note(&result);
                self.had.entry(result.trial.content()).or_insert(result);
            }
            return Ok(Vec::new());
        }
        let of_others = wanted.iter().map(|trial| self.had.get(&trial.content()).cloned());
        if let Some(others) = of_others.collect::<Option<Vec<_>>>().filter(|_| way.may_share) {
            return wanted
                .iter()
                .zip(others)
                .map(|(trial, other)| self.share(trial, &other))
                .collect();
        }
        wanted.retain(|trial| !self.skips(trial));
        self.curves.begin_comparison(&wanted);
        let is_simulated = wanted.iter().all(|trial| trial.config.is_simulated_with_peak());
        let is_side_by_side = is_simulated || way.interleaved && self.has_room_for(&wanted);
        let together = if is_side_by_side { wanted.len() } else { 1 };
        let mut results = Vec::new();
        for (index, some) in wanted.chunks(together.max(1)).enumerate() {
            let Some(ends) = self.measure_unspoilt(some)? else { break };
            // No earlier result may pair with a new one, even if the run ends before its trial.
            for partner in wanted.iter().filter(|_| index == 0) {
                self.set_aside(&partner.id())?;
            }
            for (trial, end) in some.iter().zip(ends) {
                results.extend(self.finish(trial, end)?);
            }
        }
        Ok(results)
    }

    fn file(&self, id: &str) -> PathBuf {
        self.out.join("trials").join(format!("{id}.json"))
    }

    /// The stored result that may stand for `trial`, if there is one.
    fn stored(&self, trial: &Trial) -> Option<TrialResult> {
        let id = trial.id();
        let found =
            TrialResult::read(&self.file(&id)).ok().or_else(|| self.packed.get(&id).cloned());
        found.filter(|result| result.is_valid() && result.id == id)
    }

    fn share(&mut self, trial: &Trial, other: &TrialResult) -> Result<TrialResult, RunError> {
        let result = other.shared_with(trial, trial.id());
        self.set_aside(&result.id)?;
        result.write(&self.out.join("trials"))?;
        self.tally.foreign += usize::from(self.is_foreign(other));
        self.tally.shared += 1;
        self.curves.note(&result);
        self.progress.advance(trial, &Outcome::Shared(&other.trial.experiment));
        Ok(result)
    }

    /// True if the disk has room for the stores of all `trials` at once.
    fn has_room_for(&self, trials: &[&Trial]) -> bool {
        let needed = needed_bytes(trials);
        let checked = guard::check_space(self.out, needed);
        if let (Err(_), [first, _, ..]) = (&checked, trials) {
            let mib = needed.div_ceil(1 << 20);
            let why = format!(
                "interleaving needs {mib} MiB of free disk, so the trials run sequentially"
            );
            self.progress.note(first, &why);
        }
        checked.is_ok()
    }

    /// Stores and counts the end of a trial.
    fn finish(&mut self, trial: &Trial, end: TrialEnd) -> Result<Option<TrialResult>, RunError> {
        let result = match end {
            Ok(result) => result,
            Err(note) => {
                self.tally.skipped += 1;
                self.progress.advance(trial, &Outcome::Skipped(&note));
                return Ok(None);
            }
        };
        result.write(&self.out.join("trials"))?;
        self.outdated.remove(&result.id);
        self.tally.run += 1;
        self.tally.invalid += usize::from(!result.is_valid());
        if result.is_valid() {
            self.had.insert(trial.content(), result.clone());
            self.curves.note(&result);
        }
        let outcome = match result.invalid_reasons.first() {
            Some(reason) => Outcome::Invalid(reason),
            None => Outcome::Measured(headline(&result)),
        };
        self.progress.advance(trial, &outcome);
        Ok(Some(result))
    }

    /// Moves the file of a trial out of the results, if it has one. It may hold a measurement, and
    /// attempts before the valid one are part of the findings. A packed result stays in its pack.
    fn set_aside(&self, id: &str) -> Result<(), RunError> {
        let file = self.file(id);
        if !file.exists() {
            return Ok(());
        }
        let is_invalid = TrialResult::read(&file).is_ok_and(|result| !result.is_valid());
        let kept = free_name(&self.out.join(if is_invalid { SET_ASIDE } else { REPLACED }), id)?;
        std::fs::rename(file, &kept).map_err(|source| RunError::Io { path: kept, source })
    }

    /// Measures `trials` together, and again if the run was suspended meanwhile, if a stall has moved
    /// a leader to another site, or if the disk filled up and has room again. The spoilt attempts are
    /// kept as invalid results. None if the run was cancelled.
    fn measure_unspoilt(&mut self, trials: &[&Trial]) -> Result<Option<Vec<TrialEnd>>, RunError> {
        for _ in 1..ATTEMPTS {
            let ends = self.measure(trials)?;
            let results = || ends.iter().flatten().flatten();
            let mut reasons = results().flat_map(|result| &result.invalid_reasons);
            let is_spoilt = |why: &&String| SPOILERS.iter().any(|start| why.starts_with(start));
            let Some(why) = reasons.find(is_spoilt) else { return Ok(ends) };
            if guard::check_space(self.out, needed_bytes(trials)).is_err() {
                return Ok(ends);
            }
            for result in results() {
                let kept = free_name(&self.out.join(SET_ASIDE), &result.id)?;
                write_atomically(&kept, serde_json::json!(result).to_string().as_bytes())?;
                self.progress.note(&result.trial, &format!("{why}, so the trial is repeated"));
            }
        }
        self.measure(trials)
    }

    /// Measures `trials` together, each in a fresh directory. None if the run was cancelled.
    fn measure(&mut self, trials: &[&Trial]) -> Result<Option<Vec<TrialEnd>>, RunError> {
        if self.is_cancelled() {
            return Ok(None);
        }
        self.progress.begin(trials);
        let configs = self.curves.launched(trials, self.out);
        // Nodes refuse puts on a disk that is nearly full, and the trial would measure that.
        let needed = needed_bytes(trials);
        guard::check_space(self.out, needed)?;
        let dirs: Vec<PathBuf> =
            trials.iter().map(|trial| self.out.join("work").join(trial.id())).collect();
        dirs.iter().try_for_each(|dir| remove_dir(dir).and_then(|()| make_dir(dir)))?;
        let placed: Vec<_> = configs.iter().zip(dirs.iter().map(PathBuf::as_path)).collect();
        let files =
            Vec::from_iter(trials.iter().map(|one| CommandFiles::find(&one.config, self.out)));
        let space = (needed > 0).then(|| disk::SpaceWatch::start(self.out, guard::RESERVE_BYTES));
        let (started_at, others) = (provenance::now_rfc3339(), OtherPrograms::now());
        let (outcomes, suspended) = watched(|| match placed[..] {
            [(config, dir)] => vec![self.launcher.run(config, dir, self.cancel)],
            _ => self.launcher.run_in_turns(&placed, self.cancel),
        });
        let foreign_share = others.share_since();
        let full = space.and_then(disk::SpaceWatch::end);
        let (is_full, spoilt) = (full.is_some(), full.or(suspended));
        if outcomes.iter().any(|outcome| matches!(outcome, Err(TrialError::Cancelled))) {
            self.tally.cancelled = true;
            return dirs.iter().try_for_each(|dir| remove_dir(dir)).map(|()| None);
        }
        let mut ends = Vec::new();
        for (((trial, dir), outcome), files) in trials.iter().zip(&dirs).zip(outcomes).zip(files) {
            let outcome = match outcome {
                Err(TrialError::Failed(why)) => {
                    Ok(TrialOutcome { invalid: vec![why], ..TrialOutcome::default() })
                }
                outcome => outcome.map_err(|skipped| skipped.to_string()),
            };
            let end = outcome.map(|mut outcome| {
                self.add_conditions(&trial.config, &mut outcome, spoilt.clone(), foreign_share);
                let mut result = self.result(trial, outcome, &started_at);
                if trial.config.measures_command() {
                    result.provenance.store_version = printed_version(dir);
                    result.provenance.command_files = files.into_inputs();
                }
                result
            });
            if end.as_ref().map_or(true, TrialResult::is_valid) {
                remove_dir(dir)?;
            } else if is_full || !trial.config.measures_command() {
                // The directory of a user's program stays whole, because its logs may have any name,
                // unless the disk needs the room.
                keep_logs(dir)?;
            }
            ends.push(end);
        }
        Ok(Some(ends))
    }

    /// Adds to the outcome of a real trial what happened to the machine meanwhile.
    fn add_conditions(
        &self,
        config: &Parameters,
        outcome: &mut TrialOutcome,
        spoilt: Option<String>,
        foreign_share: Option<f64>,
    ) {
        if config.target == TrialTarget::Sim {
            return;
        }
        outcome.invalid.splice(..0, spoilt);
        let run = outcome.phases.iter_mut().find(|phase| phase.phase() == Some(Phase::Run));
        if let Some(run) = run.filter(|_| self.machine.hosts.is_empty()) {
            run.numbers.extend(withheld(&self.machine));
            // The processes that a user's program starts cannot be told from those of others.
            let share = foreign_share.filter(|_| !config.measures_command());
            run.numbers.extend(share.map(|share| (quantity::FOREIGN_SHARE.to_owned(), share)));
        }
    }

    fn result(&self, trial: &Trial, mut outcome: TrialOutcome, started_at: &str) -> TrialResult {
        steady::note(&trial.config, &mut outcome.phases);
        let mut provenance = Provenance {
            durability: trial.config.durability.clone(),
            simulated: trial.config.target == TrialTarget::Sim,
            store_version: trial.config.external_store().and_then(StoreKind::version),
            started_at: started_at.to_owned(),
            ..self.machine.clone()
        };
        if trial.config.needs_one_machine()
            && let Some(only) = self.machine.hosts.iter().find(|host| host.has_nodes)
        {
            provenance.hosts =
                vec![HostFacts { has_load: true, links: BTreeMap::new(), ..only.clone() }];
            provenance.shared_machine = true;
        }
        if let Some(costs) = trial.config.costs {
            let own = kept::calibrations(self.out).into_iter().find(|one| one.costs == costs);
            let origin = own.map_or("an unknown machine".to_owned(), |one| one.origin());
            provenance.crate_versions.insert(CALIBRATION_KEY.to_owned(), origin);
        }
        TrialResult {
            schema_version: SCHEMA_VERSION,
            id: trial.id(),
            trial: trial.clone(),
            provenance,
            phases: outcome.phases,
            codec: outcome.codec,
            invalid_reasons: outcome.invalid,
            shared_with: None,
        }
    }
}

const ATTEMPTS: u32 = 3;
/// The beginnings of the reasons for which a trial is repeated at once.
const SPOILERS: [&str; 3] = [SUSPENDED, LEADER_MOVED, DISK_FULL];

fn needed_bytes(trials: &[&Trial]) -> u64 {
    guard::needed_together(trials.iter().map(|trial| &trial.config))
}

/// A path in `dir` for one more result of the trial `id`.
fn free_name(dir: &Path, id: &str) -> Result<PathBuf, RunError> {
    make_dir(dir)?;
    let mut names = (1..).map(|number: u32| dir.join(format!("{id}-{number}.json")));
    Ok(names.find(|path| !path.exists()).unwrap_or_default())
}

/// The main result of a valid trial, which is its peak throughput if it has one.
fn headline(result: &TrialResult) -> String {
    let Some(run) = result.phase(Phase::Run) else {
        return match &result.codec {
            Some(codec) => format!("encode {:.2} GB/s", codec.encode_gb_per_s),
            None => "done".to_owned(),
        };
    };
    if !result.trial.config.has_load() {
        return "done".to_owned();
    }
    let (prefix, phase) = result.phase(PEAK_PHASE).map_or(("", run), |peak| ("peak ", peak));
    format!("{prefix}{}", rate_text(phase.throughput_ops_per_s))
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

pub(super) fn remove_dir(dir: &Path) -> Result<(), RunError> {
    disk::free(dir).map_err(|source| RunError::Io { path: dir.to_owned(), source })
}
