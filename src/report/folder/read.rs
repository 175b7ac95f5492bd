//! Reads the folder of a run. Its trials describe themselves, and the run has recorded which of them
//! count, so experiment files only contribute figures, sentences and predictions.

use super::{Definitions, FolderError, RunFolder, older_runs};
use crate::format::trials_text;
use crate::model::{RunState, option_value};
use crate::trials::Trial;
use distkv_core::config::NamedPolicy;
use distkv_experiment::atomic_file::ResultError;
use distkv_experiment::effort::Efforts;
use distkv_experiment::{
    DISTKV, DefinedPoints, Experiment, Overrides, SET_ASIDE, TrialResult, seed_of_repeat,
};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

impl<'a> RunFolder<'a> {
    /// Reads the results in `dir` that satisfy `is_wanted`.
    ///
    /// The experiments are read from `given`, or, if it is `None`, from the path from which each
    /// was run. `notice` is called for everything that is excluded, both now and when figures are
    /// drawn.
    ///
    /// # Errors
    /// Fails if the results or the experiments cannot be read, or if no result belongs to an
    /// experiment at `given`, since the report would then be empty.
    pub fn read(
        dir: &'a Path,
        given: Option<&Path>,
        is_wanted: impl Fn(&TrialResult) -> bool,
        notice: &'a dyn Fn(&str),
    ) -> Result<Self, FolderError> {
        let mut defined = DefinedPoints::read(dir)?;
        let mut trials = current_trials(dir, &defined, &is_wanted, notice)?;
        let set_aside = read_trials(&dir.join(SET_ASIDE), &is_wanted, notice)?;
        note_unknown_policies(&trials, notice);
        let overrides = Overrides::read(dir)?;
        let mut definitions = Definitions::for_run(dir, given, &trials, notice)?;
        overrides.let_follow(&mut definitions.experiments);
        older_runs::add_points(&mut defined, &definitions.experiments, &trials);
        remove_other_points(&mut trials, &defined, notice);
        let efforts = Efforts::read(dir)?;
        let mut folder =
            Self { dir, definitions, overrides, efforts, defined, trials, set_aside, notice };
        folder.resolve_unknown_experiments(given.is_some())?;
        Ok(folder)
    }

    /// Derives the experiments that no file defines from their trials. If the user chose the
    /// experiments, leaves the others out instead, and refuses a run that has none of the chosen.
    fn resolve_unknown_experiments(&mut self, is_chosen: bool) -> Result<(), FolderError> {
        let ids: BTreeSet<&str> = self.trials.iter().map(Trial::experiment).collect();
        let defined = &mut self.definitions.experiments;
        let (known, unknown): (Vec<&str>, Vec<&str>) =
            ids.into_iter().partition(|id| defined.iter().any(|experiment| experiment.id == *id));
        let error = FolderError::UnknownExperiments {
            dir: self.dir.to_owned(),
            ids: unknown.iter().map(|id| (*id).to_owned()).collect(),
        };
        if is_chosen || unknown.is_empty() {
            return if known.is_empty() { Err(error) } else { Ok(()) };
        }
        (self.notice)(&format!("drawing default figures: {error}"));
        for id in unknown {
            let trials = self.trials.iter().map(|trial| &trial.result().trial);
            defined.push(Experiment::from_trials(id, trials));
            // The figures that its run was asked for are unknown, too.
            self.efforts.0.entry(id.to_owned()).and_modify(|effort| effort.figures = None);
        }
        Ok(())
    }
}

/// The wanted trials of the run in `dir`, without those that a later run has superseded.
pub(super) fn current_trials(
    dir: &Path,
    defined: &DefinedPoints,
    is_wanted: &dyn Fn(&TrialResult) -> bool,
    notice: &dyn Fn(&str),
) -> Result<Vec<Trial>, FolderError> {
    let mut trials = read_trials(&dir.join("trials"), is_wanted, notice)?;
    if trials.is_empty() {
        return Err(FolderError::NoResults { dir: dir.to_owned() });
    }
    remove_other_points(&mut trials, defined, notice);
    if trials.is_empty() {
        return Err(FolderError::OnlySuperseded { dir: dir.to_owned() });
    }
    remove_other_seeds(&mut trials, &RunState::read(dir)?, notice);
    Ok(trials)
}

/// The wanted trials in `folder`; none if it does not exist.
fn read_trials(
    folder: &Path,
    is_wanted: &dyn Fn(&TrialResult) -> bool,
    notice: &dyn Fn(&str),
) -> Result<Vec<Trial>, ResultError> {
    if !folder.is_dir() {
        return Ok(Vec::new());
    }
    let results = TrialResult::read_noting(folder, notice)?;
    Ok(results.into_iter().filter(is_wanted).map(Trial::new).collect())
}

/// Removes the trials of points that their experiment no longer had when it was last run. Figures
/// would mix them with those that have replaced them.
fn remove_other_points(trials: &mut Vec<Trial>, defined: &DefinedPoints, notice: &dyn Fn(&str)) {
    let is_excluded = |trial: &mut Trial| {
        defined.has(trial.experiment()) && defined.excludes(trial.experiment(), trial.point_key())
    };
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for trial in trials.extract_if(.., is_excluded) {
        *counts.entry(trial.experiment().to_owned()).or_default() += 1;
    }
    for (id, count) in counts {
        let trials = trials_text(count);
        notice(&format!("{id}: ignoring {trials} whose parameters its last run no longer had"));
    }
}

/// Where runs with several seeds have measured the same repeat of a point, removes the trials of all
/// but the last run of that experiment.
fn remove_other_seeds(trials: &mut Vec<Trial>, state: &RunState, notice: &dyn Fn(&str)) {
    for (id, options) in &state.options {
        let Some(Ok(seed)) = option_value(options, "--seed").map(str::parse) else { continue };
        let has_other_seed = |trial: &Trial| {
            trial.experiment() == id
                && trial.parameters().seed != seed_of_repeat(seed, trial.repeat())
        };
        let removed = trials.iter().filter(|trial| has_other_seed(trial)).count();
        if removed > 0 && has_repeat_twice(trials, id) {
            trials.retain(|trial| !has_other_seed(trial));
            notice(&format!(
                "{id}: ignoring {removed} trials with seeds other than {seed}; to plot them, run \
                 it again with their --seed"
            ));
        }
    }
}

fn note_unknown_policies(trials: &[Trial], notice: &dyn Fn(&str)) {
    let policies: BTreeSet<&str> = trials
        .iter()
        .map(Trial::parameters)
        .filter(|parameters| parameters.store == DISTKV)
        .map(|parameters| parameters.policy.as_str())
        .collect();
    for policy in policies.into_iter().filter(|policy| policy.parse::<NamedPolicy>().is_err()) {
        notice(&format!(
            "this binary lacks the policy {policy}, so its code and fault tolerance are omitted: \
             plot these results with the binary that measured them"
        ));
    }
}

/// True if two trials of `experiment` have the same point and repeat.
fn has_repeat_twice(trials: &[Trial], experiment: &str) -> bool {
    let mut seen = BTreeSet::new();
    let mut trials = trials.iter().filter(|trial| trial.experiment() == experiment);
    trials.any(|trial| !seen.insert((trial.point_key(), trial.repeat())))
}
