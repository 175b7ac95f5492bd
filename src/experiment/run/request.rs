//! From what a user asks for to the plan of a run, and from the plan to its results.

use super::share::Share;
use super::{Reuse, RunError, RunTally, is_of_same_build, plan, run_observed};
use crate::machine::{provenance, restrictions};
use crate::measure::TrialLauncher;
use crate::model::conditions::{Distortion, distortions};
use crate::model::result::TrialResult;
use crate::model::trial::{Trial, TrialTarget};
use crate::results::atomic_file::ResultError;
use crate::spec::catalogue::Catalogue;
use crate::spec::folder::USUAL;
use crate::spec::overrides::Overrides;
use crate::spec::{Experiment, SpecError};
use distkv_bench::CancelFlag;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// What a run is asked to do. The fields are the options of `distkv reproduce`.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the help of the command describes them")]
pub struct Request {
    pub profile: String,
    pub experiments: PathBuf,
    pub out: Option<PathBuf>,
    pub only: Vec<String>,
    pub set: Vec<String>,
    pub claim_repeats: Option<u32>,
    pub seed: u64,
    pub fresh: bool,
    pub hosts: Option<PathBuf>,
    pub share: Option<Share>,
}

impl Request {
    /// A request for all that `profile` runs of the usual experiments.
    pub fn new(profile: &str) -> Self {
        Self {
            profile: profile.to_owned(),
            experiments: USUAL.into(),
            out: None,
            only: Vec::new(),
            set: Vec::new(),
            claim_repeats: None,
            seed: 1,
            fresh: false,
            hosts: None,
            share: None,
        }
    }

    /// The options that determine the trials, as names and values.
    pub fn options(&self) -> Vec<(String, String)> {
        let option = |name: &str, value: String| (name.to_owned(), value);
        let mut options = vec![option("--profile", self.profile.clone())];
        if self.experiments != Path::new(USUAL) {
            options.push(option("--experiments", self.experiments.display().to_string()));
        }
        options.extend(self.set.iter().map(|set| option("--set", set.clone())));
        options.push(option("--claim-repeats", self.repeats_for_claims().to_string()));
        options.push(option("--seed", self.seed.to_string()));
        options.extend(self.hosts.iter().map(|file| option("--hosts", file.display().to_string())));
        options
    }

    /// Claims are tested together, with a correction for their number. Three pairs of trials hardly
    /// ever decide one.
    fn repeats_for_claims(&self) -> u32 {
        let is_set = self.set.iter().any(|text| text.trim_start().starts_with("repeats"));
        self.claim_repeats.unwrap_or(if self.profile == "paper" && !is_set { 8 } else { 0 })
    }

    /// The experiments that are asked for, as in their files.
    fn chosen(&self) -> Result<Vec<Experiment>, PlanError> {
        let (all, catalogue) = Catalogue::read(&self.experiments)?;
        let only = || self.only.iter().map(|name| name.trim());
        if let Some(name) = only().find(|name| !all.iter().any(|one| one.is_selected(&all, name))) {
            let remedy = "'distkv reproduce --list' shows those there are";
            return Err(PlanError::Refused(format!("no experiment '{name}'; {remedy}")));
        }
        let is_chosen = |one: &&Experiment| match self.only.is_empty() {
            true => catalogue.get(&one.id).is_none_or(|entry| !entry.is_aside),
            false => only().any(|name| one.is_selected(&all, name)),
        };
        Ok(all.iter().filter(is_chosen).cloned().collect())
    }

    /// The experiment of `file` under the profile and `--set`, whose changes go to `overrides`.
    fn applied(
        &self,
        file: &Experiment,
        overrides: &mut Overrides,
    ) -> Result<Experiment, SpecError> {
        let mut experiment = file.clone().under_profile(&self.profile)?;
        // An experiment that the profile leaves out runs if `--only` names it, and not because of
        // `--set repeats`.
        let is_left_out = experiment.repeats == 0 && self.only.is_empty();
        experiment.repeats = experiment.repeats.max(1);
        overrides.apply(&mut experiment, &self.set)?;
        if is_left_out {
            experiment.repeats = 0;
        }
        Ok(experiment)
    }
}

/// Why a request has no plan.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PlanError {
    /// An experiment cannot be run as written.
    #[error(transparent)]
    Spec(#[from] SpecError),
    /// The results that are there already cannot be read.
    #[error(transparent)]
    Results(#[from] ResultError),
    /// The request makes no sense, for this reason.
    #[error("{0}")]
    Refused(String),
}

/// The trials of a run, and all else that is known before it begins.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// What was asked for.
    pub request: Request,
    /// The chosen experiments as in their files.
    pub files: Vec<Experiment>,
    /// The same under the profile and `--set`; those that the profile leaves out have no repeats.
    pub experiments: Vec<Experiment>,
    /// What `--set` has changed.
    pub overrides: Overrides,
    /// The trials in their order; with a share, only its own.
    pub trials: Vec<Trial>,
    /// The folder of the results.
    pub out: PathBuf,
    /// The results that are there already.
    pub existing: Vec<TrialResult>,
}

impl Plan {
    /// Plans `request`, and writes nothing. Trials for which `decides_claim` holds may get more
    /// repeats. `notice` gets what the user should know beside the plan.
    pub fn new(
        request: Request,
        decides_claim: impl Fn(&Trial) -> bool,
        notice: &dyn Fn(&str),
    ) -> Result<Self, PlanError> {
        let (files, mut overrides) = (request.chosen()?, Overrides::default());
        let path = &request.experiments;
        if !crate::spec::folder::resolved(path).exists() && path != Path::new(USUAL) {
            notice(&format!("{}: not found; using the built-in experiments", path.display()));
        }
        let experiments = files.iter().map(|file| request.applied(file, &mut overrides));
        let experiments = experiments.collect::<Result<Vec<_>, _>>()?;
        // Experiments with overrides decide no claim, so their trials need no extra repeats.
        let needs = |trial: &Trial| !overrides.is_of(&trial.experiment) && decides_claim(trial);
        let mut trials = plan(&experiments, request.seed, request.repeats_for_claims(), needs)?;
        if let Some(reason) = fault(&request, &experiments, &trials) {
            return Err(PlanError::Refused(reason));
        }
        if let Some(share) = request.share {
            trials = share.of(trials);
        }
        let hosts = request.hosts.as_ref().and_then(|file| file.file_stem());
        let hosts = hosts.map_or_else(String::new, |stem| format!("-{}", stem.to_string_lossy()));
        let name = format!("{}{hosts}{}", request.profile, overrides.suffix());
        let out = request.out.clone().unwrap_or_else(|| Path::new("results").join(name));
        let folder = out.join("trials");
        let existing =
            if folder.is_dir() { TrialResult::read_noting(&folder, notice)? } else { Vec::new() };
        if existing.iter().any(|one| one.provenance.hosts.is_empty() == request.hosts.is_some()) {
            return Err(PlanError::Refused(format!(
                "{}: results of one machine and of several cannot be mixed: give another --out",
                out.display()
            )));
        }
        Ok(Self { request, files, experiments, overrides, trials, out, existing })
    }

    /// The valid results of planned trials that are there already, and those among them that
    /// another build or machine has measured.
    pub fn done(&self) -> (Vec<&TrialResult>, Vec<&TrialResult>) {
        let (planned, now) = (self.ids(), provenance::collect(&self.out));
        let valid =
            || self.existing.iter().filter(|one| one.is_valid() && planned.contains(&one.id));
        (
            valid().collect(),
            valid().filter(|one| !is_of_same_build(&one.provenance, &now)).collect(),
        )
    }

    /// The conditions of this machine that will distort the trials.
    pub fn distortions(&self) -> Vec<Distortion> {
        let real = || self.trials.iter().filter(|trial| trial.config.target != TrialTarget::Sim);
        if self.request.hosts.is_some() || real().next().is_none() {
            return Vec::new();
        }
        let machine = provenance::collect(&self.out);
        let use_disk = real().any(|trial| trial.config.uses_disk());
        distortions(&machine, &restrictions::withheld(&machine), use_disk)
    }

    /// Stores the overrides beside the results.
    ///
    /// # Errors
    /// If the folder has trials of these experiments with other overrides.
    pub fn claim_folder(&self) -> Result<(), SpecError> {
        let ran = |id: &str| self.existing.iter().any(|one| one.trial.experiment == id);
        self.overrides.note(&self.out, &self.experiments, ran)
    }

    /// Runs the trials, after [`Self::claim_folder`] and with the machine to itself
    /// ([`alone`](crate::machine::guard::alone)). Calls `after_trial` whenever a new result is on disk,
    /// while nothing is measured.
    pub fn run(
        &self,
        launcher: &mut dyn TrialLauncher,
        cancel: &CancelFlag,
        after_trial: &mut dyn FnMut(),
    ) -> Result<RunTally, RunError> {
        let reuse = if self.request.fresh { Reuse::Own } else { Reuse::All };
        run_observed(reuse, &self.trials, launcher, &self.out, cancel, after_trial)
    }

    /// Tells which results belong in the figures after this run: all of other experiments, and of
    /// its own the planned points, with all repeats that earlier runs have made.
    pub fn drawn(&self) -> impl Fn(&TrialResult) -> bool {
        let mut known = self.experiments.clone();
        if self.overrides == Overrides::default() && !self.request.set.is_empty() {
            // `--set` has only selected trials of the files, and the others still count.
            let whole = |file: &Experiment| file.clone().under_profile(&self.request.profile).ok();
            known.extend(self.files.iter().filter_map(whole));
        }
        let mut ids = self.ids();
        for experiment in known {
            let own = self.existing.iter().filter(|one| one.trial.experiment == experiment.id);
            let repeats = own.map(|one| one.trial.repeat + 1).max().unwrap_or(0);
            let trials = Experiment { repeats, ..experiment }.trials(self.request.seed);
            ids.extend(trials.unwrap_or_default().iter().map(Trial::id));
        }
        move |result| {
            ids.contains(&result.id)
                || self.files.iter().all(|own| own.id != result.trial.experiment)
        }
    }

    /// The reasons why results of planned trials are invalid, each with its count, the most frequent
    /// first.
    pub fn invalid_reasons(&self) -> Vec<(String, usize)> {
        let (results, _) = TrialResult::read_usable(&self.out.join("trials")).unwrap_or_default();
        let (planned, mut counts) = (self.ids(), BTreeMap::new());
        for result in results.into_iter().filter(|result| planned.contains(&result.id)) {
            if let Some(reason) = result.invalid_reasons.into_iter().next() {
                *counts.entry(reason).or_default() += 1;
            }
        }
        let mut counts: Vec<(String, usize)> = counts.into_iter().collect();
        counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        counts
    }

    fn ids(&self) -> BTreeSet<String> {
        self.trials.iter().map(Trial::id).collect()
    }
}

/// The reason why a plan would not do what was asked: a `--set` has no effect, an experiment in
/// `--only` has no trial, or nothing would run.
fn fault(request: &Request, experiments: &[Experiment], trials: &[Trial]) -> Option<String> {
    let is_taken = |set: &&String| experiments.iter().any(|one| one.has_taken(set).unwrap_or(true));
    if let Some(set) = request.set.iter().find(|set| !is_taken(set)) {
        let why = "no trial would use it, because another setting overrides it";
        return Some(format!("{set}: {why}: omit it"));
    }
    let has_any = |id: &&str| trials.iter().any(|trial| trial.experiment == *id);
    let ids = experiments.iter().map(|experiment| experiment.id.as_str());
    let idle: Vec<&str> = ids.filter(|id| !has_any(id)).collect();
    if !idle.is_empty() && (trials.is_empty() || !request.only.is_empty()) {
        let why = "by its axes and repeats, it has none in this profile";
        return Some(format!("no trial to run: {}: {why}", idle.join(", ")));
    }
    let notes: Option<BTreeSet<_>> = trials.iter().map(|one| one.config.not_simulated()).collect();
    Some(format!("no trial to run: {}", Vec::from_iter(notes?).join("; ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The built-in experiments that `profile` runs with these options, and their repeats.
    fn chosen(profile: &str, only: &[&str], set: &[&str]) -> Vec<(String, u32)> {
        let owned = |texts: &[&str]| texts.iter().map(ToString::to_string).collect();
        let (only, set, out) = (owned(only), owned(set), Some("no-such-folder".into()));
        let request = Request { only, set, out, ..Request::new(profile) };
        let all = Plan::new(request, |_| false, &|_| ()).unwrap().experiments.into_iter();
        all.filter(|one| one.repeats > 0).map(|one| (one.id, one.repeats)).collect()
    }

    #[test]
    fn what_a_profile_leaves_out_runs_only_by_its_name() {
        assert_eq!(chosen("paper", &[], &[]).len(), 17);
        let usual = chosen("quick", &[], &[]);
        let thrice: Vec<_> = usual.into_iter().map(|(id, _)| (id, 3)).collect();
        assert_eq!(chosen("quick", &[], &["repeats=3"]), thrice);
        assert_eq!(chosen("quick", &["E20"], &["repeats=3"]), [("E20".to_owned(), 3)]);
        assert_eq!(chosen("paper", &["equal-storage"], &[]), [("E1-storage".to_owned(), 3)]);
    }

    #[test]
    fn a_name_or_figure_selects_its_experiment_and_an_id_its_parts_too() {
        let selected_by = |name: &str| -> Vec<String> {
            chosen("quick", &[name], &[]).into_iter().map(|(id, _)| id).collect()
        };
        assert_eq!(selected_by("e18"), ["E18", "E18-size"]);
        assert_eq!(selected_by("slow-disk"), ["E18"]);
        assert_eq!(selected_by("e18-throughput"), ["E18"]);
        assert_eq!(selected_by("E18-size-throughput"), ["E18-size"]);
        assert_eq!(selected_by("E18-e18-throughput"), ["E18"], "as in a report");
        assert_eq!(selected_by("E12-reads"), ["E12-reads"], "a figure and an experiment");
    }
}
