//! What a user asks of a run, and the experiments that this selects.

use super::Reuse;
use super::plan::PlanError;
use super::share::Share;
use crate::model::trial::Trial;
use crate::results::effort::exact_budget_text;
use crate::spec::folder::{DEFAULT_EXPERIMENTS_DIR, folder_of};
use crate::spec::overrides::{Overrides, name_suffix};
use crate::spec::selection::CHAPTER;
use crate::spec::study::Study;
use crate::spec::{Experiment, PROFILES, SpecError, first_round};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A prediction or sanity check that `--only` selects, with its points.
#[derive(Clone, Debug)]
pub struct ClaimPoints {
    /// The name of the prediction or sanity check.
    pub name: String,
    /// The id of its experiment.
    pub experiment: String,
    /// The parameters that select each of its points.
    pub sides: Vec<BTreeMap<String, toml::Value>>,
}

/// The request for a run. The fields correspond to the options of `distkv reproduce`.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the help of the command describes them")]
pub struct Request {
    pub profile: String,
    pub experiments: PathBuf,
    pub out: Option<PathBuf>,
    pub only: Vec<String>,
    pub set: Vec<String>,
    /// The options that change the study, such as `--code`, with their values.
    pub setting: Vec<(String, String)>,
    pub claim_repeats: Option<u32>,
    pub seed: u64,
    pub reuse: Reuse,
    pub hosts: Option<PathBuf>,
    pub share: Option<Share>,
    pub budget: Option<Duration>,
    /// True if `budget` is a default, and not the user's. The time of earlier runs then does not
    /// count against the first round, so that the same command can always complete it.
    pub has_default_budget: bool,
    /// The requested precision as a fraction, such as 0.05 for 5 %.
    pub precision: Option<f64>,
    /// The predictions and sanity checks that `--only` named. The other names remain in `only`.
    pub claims: Vec<ClaimPoints>,
    /// The ids of experiments that get no trials, although the profile has them.
    pub omitted: Vec<String>,
}

impl Request {
    /// Creates a request for everything that `profile` runs from the default experiments.
    pub fn new(profile: &str) -> Self {
        Self {
            profile: profile.to_owned(),
            experiments: DEFAULT_EXPERIMENTS_DIR.into(),
            out: None,
            only: Vec::new(),
            set: Vec::new(),
            setting: Vec::new(),
            claim_repeats: None,
            seed: 1,
            reuse: Reuse::default(),
            hosts: None,
            share: None,
            budget: None,
            has_default_budget: false,
            precision: None,
            claims: Vec::new(),
            omitted: Vec::new(),
        }
    }

    /// Returns the command-line options that determine the trials, as names and values.
    pub fn options(&self) -> Vec<(String, String)> {
        let option = |name: &str, value: String| (name.to_owned(), value);
        let mut options = vec![option("--profile", self.profile.clone())];
        if self.experiments != Path::new(DEFAULT_EXPERIMENTS_DIR) {
            options.push(option("--experiments", self.experiments.display().to_string()));
        }
        options.extend(self.setting.iter().cloned());
        options.extend(self.set.iter().map(|set| option("--set", set.clone())));
        options
            .extend(self.claim_repeats.map(|count| option("--claim-repeats", count.to_string())));
        options.extend(self.budget.map(|time| option("--budget", exact_budget_text(time))));
        let percent = |share: f64| format!("{}%", (share * 1e6).round() / 1e4);
        options.extend(self.precision.map(|share| option("--precision", percent(share))));
        options.push(option("--seed", self.seed.to_string()));
        options.extend(self.hosts.iter().map(|file| option("--hosts", file.display().to_string())));
        options
    }

    /// Returns the study of the experiments, as the options have changed it.
    ///
    /// # Errors
    /// Fails if the study or an option is invalid.
    pub fn study(&self) -> Result<Study, SpecError> {
        Study::at(&self.experiments)?.with_options(&self.setting)
    }

    /// The results directory. Its default name has all that must not be mixed in one directory.
    pub(super) fn directory(&self, study: &Study, overrides: &Overrides) -> PathBuf {
        let mut parts = vec![self.profile.clone()];
        if study.has_sections()
            && let Ok(folder) = folder_of(&self.experiments).canonicalize()
        {
            parts.extend(folder.file_name().map(|name| name.display().to_string()));
        }
        let hosts = self.hosts.as_deref().and_then(Path::file_stem);
        parts.extend(hosts.map(|name| name.display().to_string()));
        let setting = self.setting.iter();
        let setting =
            setting.map(|(name, text)| format!("{}={text}", name.trim_start_matches('-')));
        let name = parts.join("-") + &name_suffix(setting) + &overrides.suffix();
        self.out.clone().unwrap_or_else(|| Path::new("results").join(name))
    }

    /// Returns the run's time budget, including the time that earlier runs have spent on its
    /// experiments.
    ///
    /// A supplement after the chapter has an additional budget, which
    /// [`super::plan::Plan::allowed_time`] includes.
    pub fn allowed_time(&self) -> Duration {
        self.budget.unwrap_or(Duration::from_secs(match self.profile.as_str() {
            "paper" => 7200,
            "thesis" => 1200,
            // With the time to draw, the run ends within twelve minutes.
            _ => 705,
        }))
    }

    /// Returns the requested distance from an estimate to the ends of its confidence interval, as a
    /// fraction of the estimate.
    pub fn wanted_precision(&self) -> f64 {
        self.precision.unwrap_or(if self.profile == "paper" { 0.05 } else { 0.1 })
    }

    fn sets_repeats(&self) -> bool {
        self.set.iter().any(|text| text.trim_start().starts_with("repeats"))
    }

    /// True if the runner chooses the number of repeats of this experiment. Shares cannot, because
    /// none knows the results of the others.
    pub(super) fn is_open(&self, experiment: &Experiment) -> bool {
        let is_fixed = self.sets_repeats() || self.claim_repeats.is_some() || self.share.is_some();
        let is_asked = self.budget.is_some()
            || self.precision.is_some()
            || self.claims.iter().any(|claim| claim.experiment == experiment.id);
        !is_fixed && (is_asked || !experiment.has_repeats_under(&self.profile))
    }

    /// The repeats for claims where the number is fixed. Claims are tested together, with a
    /// correction for their number, so three pairs of trials hardly ever decide one.
    pub(super) fn repeats_for_claims(&self) -> u32 {
        let usual = if self.profile == "paper" && !self.sets_repeats() { 8 } else { 0 };
        self.claim_repeats.unwrap_or(usual)
    }

    /// Returns true if `only` names `experiment` or one of its figures. The experiment must be
    /// among the selected ones.
    pub fn names(&self, experiment: &Experiment) -> bool {
        let is_for_claim = self.claims.iter().any(|claim| claim.experiment == experiment.id);
        let is_it =
            |name: &String| experiment.is_selected(std::slice::from_ref(experiment), name.trim());
        !self.only.is_empty()
            && !self.follows_profile(experiment)
            && (!is_for_claim || self.only.iter().any(is_it))
    }

    /// True if the profile decides what this chosen experiment measures: without `--only`, or if
    /// that selects it merely as a part of the chapter.
    pub(super) fn follows_profile(&self, experiment: &Experiment) -> bool {
        let names = self.only.iter().map(|name| name.trim());
        let selecting: Vec<&str> = names
            .filter(|name| experiment.is_selected(std::slice::from_ref(experiment), name))
            .collect();
        let is_chapter = |name: &str| name.eq_ignore_ascii_case(CHAPTER);
        let is_part_of_chapter =
            matches!(selecting[..], [name] if is_chapter(name)) && !is_chapter(&experiment.id);
        self.is_for_all() || is_part_of_chapter
    }

    /// If the profile omits all chosen `files`, then `--experiments` has named them, but not
    /// their supplements.
    pub(super) fn name_if_all_are_omitted(&mut self, files: &mut Vec<Experiment>) {
        let is_omitted = |file: &Experiment| {
            file.profile.get(&self.profile).is_some_and(|profile| profile.repeats == Some(0))
        };
        if self.is_for_all() && files.iter().all(is_omitted) {
            files.retain(|file| file.supplement_of.is_none());
            self.only = files.iter().map(|file| file.id.clone()).collect();
        }
    }

    /// Returns true if the selected `experiment` runs only to test some of its predictions or
    /// sanity checks.
    pub fn is_for_claims(&self, experiment: &Experiment) -> bool {
        !self.claims.is_empty() && !self.names(experiment) && !self.follows_profile(experiment)
    }

    /// True if the trial, which is of this chosen experiment, is wanted.
    pub(super) fn wants(&self, experiment: &Experiment, trial: &Trial) -> bool {
        let own = self.claims.iter().filter(|claim| claim.experiment == experiment.id);
        !self.is_for_claims(experiment)
            || own.flat_map(|claim| &claim.sides).any(|side| trial.config.has(side))
    }

    /// Those of `all` experiments that are asked for, as in their files.
    pub(super) fn chosen(&self, all: &[Experiment]) -> Result<Vec<Experiment>, PlanError> {
        let only = || self.only.iter().map(|name| name.trim());
        if let Some(name) = only().find(|name| !all.iter().any(|one| one.is_selected(all, name))) {
            let remedy = "'distkv reproduce --list' lists them";
            return Err(PlanError::Refused(format!(
                "no experiment or prediction '{name}'; {remedy}"
            )));
        }
        let is_claimed =
            |one: &Experiment| self.claims.iter().any(|claim| claim.experiment == one.id);
        let has_profile = |one: &Experiment| one.profile.contains_key(&self.profile);
        let is_chosen = |one: &&Experiment| match self.is_for_all() {
            // Every file has the usual profiles; any other profile is that of the files which name it.
            true if !PROFILES.contains(&&*self.profile) && all.iter().any(has_profile) => {
                has_profile(one)
            }
            true => !one.is_aside,
            false => is_claimed(one) || only().any(|name| one.is_selected(all, name)),
        };
        Ok(all.iter().filter(is_chosen).cloned().collect())
    }

    /// True without `--only`.
    fn is_for_all(&self) -> bool {
        self.only.is_empty() && self.claims.is_empty()
    }

    /// The experiment of `file` under the profile and `--set`, whose changes go to `overrides`.
    pub(super) fn applied(
        &self,
        file: &Experiment,
        is_open: bool,
        overrides: &mut Overrides,
    ) -> Result<Experiment, SpecError> {
        let mut experiment = file.clone().under_profile(&self.profile)?;
        // An experiment that the profile leaves out runs if `--only` names it, and not because of
        // `--set repeats`.
        let is_claimed = self.claims.iter().any(|claim| claim.experiment == file.id);
        let is_left_out = experiment.repeats == 0 && self.follows_profile(file) && !is_claimed;
        if is_left_out || self.omitted.contains(&file.id) {
            return Ok(Experiment { repeats: 0, ..experiment });
        }
        experiment.repeats = experiment.repeats.max(if is_open { first_round() } else { 1 });
        // Changed trials test no prediction, and these experiments have no other purpose.
        let is_for_predictions =
            file.supplement_of.is_some() || file.has_built_in_id() && file.figures.is_empty();
        if is_for_predictions && self.follows_profile(file) && !is_claimed {
            let is_changed = experiment.set_all(&self.set).unwrap_or(true);
            return Ok(if is_changed {
                Experiment { repeats: 0, ..experiment }
            } else {
                experiment
            });
        }
        overrides.apply(&mut experiment, &self.set)?;
        Ok(experiment)
    }
}

/// Built-in sections have single trials so that the whole chapter ends in time. A run of a few sections
/// has the time for confidence intervals.
pub(super) fn repeat_few_sections(files: &mut [Experiment]) {
    const SECTIONS_MAX: usize = 5;
    if files.iter().filter(|file| file.is_section).count() > SECTIONS_MAX {
        return;
    }
    for file in files.iter_mut().filter(|file| file.is_section && file.has_built_in_id()) {
        for profile in file.profile.values_mut() {
            profile.repeats.take_if(|repeats| *repeats == 1);
        }
    }
}
