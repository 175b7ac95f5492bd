//! The plan of a run: its first round of trials, its time budget, and everything else that is known
//! before it starts.

use super::outdated::earlier_ids;
use super::request::{Request, repeat_few_sections};
use super::{PlannedComparison, Reuse, plan, planned_comparisons};
use crate::machine::{guard, provenance, restrictions};
use crate::measure::skipped;
use crate::model::conditions::{Distortion, distortions};
use crate::model::result::TrialResult;
use crate::model::trial::{Parameters, Trial, TrialTarget};
use crate::model::{parallel, quantity};
use crate::results::atomic_file::ResultError;
use crate::results::effort::{Efforts, budget_text, exact_budget_text};
use crate::spec::figure::{FigureKind, FigureSpec};
use crate::spec::overrides::Overrides;
use crate::spec::study::Study;
use crate::spec::{Experiment, SpecError, kept, seed_of_repeat};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

/// The reason why a request cannot be planned.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    /// An experiment cannot be run as written.
    #[error(transparent)]
    Spec(#[from] SpecError),
    /// The existing results cannot be read.
    #[error(transparent)]
    Results(#[from] ResultError),
    /// The request is invalid, for the given reason.
    #[error("{0}")]
    Refused(String),
}

/// The trials of a run, and everything else that is known before it starts.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The request that was planned.
    pub request: Request,
    /// The study of its experiments.
    pub(super) study: Study,
    /// The selected experiments, as written in their files.
    pub files: Vec<Experiment>,
    /// The same experiments with the profile and `--set` applied. Those that the profile omits have
    /// no repetitions.
    pub experiments: Vec<Experiment>,
    /// The changes made by `--set`.
    pub overrides: Overrides,
    /// The trials of the first round, in order. With `--share`, only the trials of that share.
    pub trials: Vec<Trial>,
    /// The comparisons into which `trials` fall.
    pub(super) comparisons: Vec<PlannedComparison>,
    /// The results directory.
    pub out: PathBuf,
    /// The results that are already in the directory.
    pub existing: Vec<TrialResult>,
    /// The code or input that has changed since a result was measured, by the id of each such result
    /// of the planned experiments.
    pub outdated: BTreeMap<String, String>,
    /// The earlier ids that planned experiments have in the existing results.
    pub(super) earlier_ids: BTreeSet<String>,
    /// The time spent so far on the directory's experiments, and what is now requested of them.
    pub efforts: Efforts,
    /// The ids of the experiments to which the runner adds repetitions.
    pub open: BTreeSet<String>,
    /// The ids of the experiments whose trials must run whole.
    whole: BTreeSet<String>,
    /// The ids of the experiments that are sections of the chapter.
    pub(super) sections: BTreeSet<String>,
}

impl Plan {
    /// Plans `request` without writing any file.
    ///
    /// Trials for which `decides_claim` returns true may get more repetitions. `notice` receives
    /// messages for the user.
    pub fn new(
        request: Request,
        decides_claim: impl Fn(&Trial) -> bool,
        notice: &dyn Fn(&str),
    ) -> Result<Self, PlanError> {
        let all = Experiment::of_study(&request.experiments, &request.study()?)?;
        Self::among(&all, request, &decides_claim, notice)
    }

    /// Like [`Self::new`], if `all` experiments at the path of `request` have been read already.
    pub fn among(
        all: &[Experiment],
        mut request: Request,
        decides_claim: &dyn Fn(&Trial) -> bool,
        notice: &dyn Fn(&str),
    ) -> Result<Self, PlanError> {
        let mut files = request.chosen(all)?;
        request.name_if_all_are_omitted(&mut files);
        let plan = Self::of_files(request, files.clone(), decides_claim, notice)?;
        let kept = files.iter_mut().map(|file| file.keep_costs_of(plan.usable()));
        if plan.request.reuse == Reuse::Own || kept.filter(|is_kept| *is_kept).count() == 0 {
            return Ok(plan);
        }
        notice(
            "the simulation keeps this directory's earlier calibration; --fresh uses the current \
             one",
        );
        Self::of_files(plan.request, files, decides_claim, &|_| ())
    }

    fn of_files(
        request: Request,
        mut files: Vec<Experiment>,
        decides_claim: &dyn Fn(&Trial) -> bool,
        notice: &dyn Fn(&str),
    ) -> Result<Self, PlanError> {
        repeat_few_sections(&mut files);
        let mut overrides = Overrides::default();
        let open = files.iter().filter(|file| request.is_open(file));
        let mut open: BTreeSet<String> = open.map(|file| file.id.clone()).collect();
        let experiments =
            files.iter().map(|file| request.applied(file, open.contains(&file.id), &mut overrides));
        let experiments = experiments.collect::<Result<Vec<_>, _>>()?;
        // Experiments with overrides decide no claim, so their trials need no extra repeats.
        let needs = |trial: &Trial| {
            let id = &trial.experiment;
            !overrides.is_of(id) && !open.contains(id) && decides_claim(trial)
        };
        let mut trials = plan(&experiments, request.seed, request.repeats_for_claims(), needs)?;
        for file in files.iter().filter(|file| request.is_for_claims(file)) {
            trials.retain(|trial| trial.experiment != file.id || request.wants(file, trial));
        }
        let sections = files.iter().filter(|file| file.is_section);
        let sections: BTreeSet<String> = sections.map(|file| file.id.clone()).collect();
        trials.sort_by_key(|trial| !sections.contains(&trial.experiment));
        open.retain(|id| trials.iter().any(|trial| trial.experiment == *id));
        if let Some(reason) = problem(&request, &experiments, &overrides, &trials) {
            return Err(PlanError::Refused(reason));
        }
        let running = experiments.iter().filter(|experiment| experiment.repeats > 0);
        parallel::map(running, Experiment::ignored).iter().flatten().for_each(|line| notice(line));
        let traces = crate::spec::traces::notes(trials.iter().map(|trial| &trial.config));
        traces.iter().for_each(|line| notice(line));
        let unserved = trials.iter().filter_map(|trial| trial.config.cannot_serve());
        BTreeSet::from_iter(unserved).iter().for_each(|why| notice(&format!("omitted: {why}")));
        if let Some(share) = request.share {
            trials = share.of(trials);
        }
        let study = request.study()?;
        let out = request.directory(&study, &overrides);
        let folder = out.join("trials");
        let existing =
            if folder.is_dir() { TrialResult::read_noting(&folder, notice)? } else { Vec::new() };
        if existing.iter().any(|one| one.provenance.hosts.is_empty() == request.hosts.is_some()) {
            return Err(PlanError::Refused(format!(
                "{}: single-machine and multi-machine results cannot be mixed: choose a different \
                 --out",
                out.display()
            )));
        }
        let is_whole = |file: &&Experiment| {
            !file.turns.unwrap_or_else(|| !file.figures.iter().any(needs_whole_trials))
        };
        let whole = files.iter().filter(is_whole).map(|file| file.id.clone()).collect();
        let efforts = Efforts::read(&out)?;
        let earlier_ids = earlier_ids(&request, &out, &trials, &existing)?;
        let mut plan = Self {
            request,
            study,
            files,
            experiments,
            overrides,
            comparisons: planned_comparisons(&trials),
            trials,
            out,
            existing,
            outdated: BTreeMap::new(),
            earlier_ids,
            efforts,
            open,
            whole,
            sections,
        };
        if !plan.existing.is_empty() {
            plan.outdated = plan.changes(&plan.existing, &provenance::collect(&plan.out));
        }
        plan.check_setting(notice)?;
        plan.note_wanted();
        plan.check_budget()?;
        Ok(plan)
    }

    /// Refuses a run that would leave sections of another setting beside its own.
    fn check_setting(&self, notice: &dyn Fn(&str)) -> Result<(), PlanError> {
        let planned: BTreeSet<&str> = self.trials.iter().map(|trial| &*trial.experiment).collect();
        let uses_study = |file: &Experiment| planned.contains(&*file.id) && file.is_section;
        if !self.request.setting.is_empty() && !self.files.iter().any(uses_study) {
            let option = &self.request.setting[0].0;
            notice(&format!("{option} has no effect, because this run has no section; use --set"));
        }
        if kept::studies(&self.out).iter().all(|earlier| earlier.has_setting_of(&self.study)) {
            return Ok(());
        }
        let out = self.out.display();
        let mut earlier = self.existing.iter().map(|result| &*result.trial.experiment);
        if let Some(id) = earlier.find(|id| !planned.contains(id)) {
            return Err(PlanError::Refused(format!(
                "{out} has trials of {id} from a run with another setting: choose a different --out"
            )));
        }
        notice(&format!("{out}: the new setting replaces the earlier one in the report"));
        Ok(())
    }

    /// Enters into the efforts what this run wants of its experiments.
    fn note_wanted(&mut self) {
        let begun: BTreeSet<String> = self.kept().map(|one| one.trial.experiment.clone()).collect();
        let retired = self.existing.iter().filter(|one| self.retires(one));
        let retired: BTreeSet<String> = retired.map(|one| one.trial.experiment.clone()).collect();
        for file in self
            .files
            .iter()
            .filter(|one| self.trials.iter().any(|trial| trial.experiment == one.id))
        {
            let is_new = !begun.contains(&file.id) || !self.efforts.0.contains_key(&file.id);
            let effort = self.efforts.0.entry(file.id.clone()).or_default();
            if !begun.contains(&file.id) || retired.contains(&file.id) {
                (effort.seconds, effort.expected_seconds) = (0.0, 0.0);
            }
            if self.open.contains(&file.id) {
                effort.precision = Some(self.request.wanted_precision());
            }
            // Figures that an earlier run was asked for stay in the report.
            let listed =
                file.profile.get(&self.request.profile).and_then(|profile| profile.figures.clone());
            let is_listed = !self.request.names(file) && (is_new || effort.figures.is_some());
            effort.figures = if is_listed { listed } else { None };
            // So do claims. Where repeats are fixed, further claims cost no time.
            let has_run = self.existing.iter().any(|one| one.trial.experiment == file.id);
            let earlier = if has_run { effort.claims.take() } else { Some(Vec::new()) };
            let asked = file.claims_of(&self.request.profile);
            let asked = asked.filter(|_| !self.request.names(file) && self.open.contains(&file.id));
            effort.claims = earlier.zip(asked).map(|(earlier, asked)| {
                let own = asked.iter().filter(|_| !self.request.is_for_claims(file)).cloned();
                let named = self.request.claims.iter().filter(|claim| claim.experiment == file.id);
                let all =
                    earlier.into_iter().chain(own).chain(named.map(|claim| claim.name.clone()));
                BTreeSet::from_iter(all).into_iter().collect()
            });
        }
    }

    /// Refuses a budget that is too small for what is left of the first round.
    fn check_budget(&self) -> Result<(), PlanError> {
        let Some(budget) = self.request.budget else { return Ok(()) };
        let left = self.expected_time_left(|_| true);
        let least = self.spent(&self.efforts) + left;
        if left.is_zero() || least <= budget + self.time_beyond_budget() {
            return Ok(());
        }
        let also = self.check_space().err().map(|full| format!(". In addition, {full}"));
        let also = also.unwrap_or_default();
        let name =
            if self.request.has_default_budget { "the default budget of" } else { "--budget" };
        Err(PlanError::Refused(format!(
            "{name} {} is too small for a first round of every point: give at least --budget {}, \
             or ask for fewer experiments or values{also}",
            exact_budget_text(budget),
            budget_text(least)
        )))
    }

    /// The time by which the first round may exceed the budget.
    pub(super) fn time_beyond_budget(&self) -> Duration {
        if self.request.has_default_budget { self.spent(&self.efforts) } else { Duration::ZERO }
    }

    /// Returns the time spent on this run's experiments, according to `efforts`.
    pub fn spent(&self, efforts: &Efforts) -> Duration {
        let ids: BTreeSet<&str> = self.trials.iter().map(|one| one.experiment.as_str()).collect();
        efforts.spent(ids)
    }

    /// Returns the expected time of the first round, counting only comparisons in which
    /// `is_counted` returns true for a trial that is to be measured.
    pub fn expected_time(&self, is_counted: impl Fn(&Trial) -> bool) -> Duration {
        let time = |all: Vec<&Trial>| {
            let points: Vec<Parameters> = all.iter().map(|one| one.config.clone()).collect();
            self.time_of(&all[0].experiment, &points)
        };
        self.measured(is_counted).map(time).sum()
    }

    /// Like [`Self::expected_time`], without the trials whose results are kept.
    pub fn expected_time_left(&self, is_counted: impl Fn(&Trial) -> bool) -> Duration {
        let is_kept = self.is_kept();
        self.expected_time(|trial| is_counted(trial) && !is_kept(trial))
    }

    /// Returns a test of whether a planned trial has a result that this run will use.
    fn is_kept(&self) -> impl Fn(&Trial) -> bool {
        let valid = self.usable().filter(|result| result.is_valid());
        let ids: BTreeSet<&str> = valid.map(|result| result.id.as_str()).collect();
        move |trial| !ids.is_empty() && ids.contains(trial.id().as_str())
    }

    /// Returns the disk space that the largest comparison needs, in bytes, including the reserve
    /// that nodes keep free.
    pub fn needed_bytes(&self) -> u64 {
        let bytes = |all: Vec<&Trial>| {
            let configs: Vec<Parameters> = all.iter().map(|one| one.config.clone()).collect();
            let together =
                if self.is_interleaved(&all[0].experiment, &configs) { all.len() } else { 1 };
            configs.chunks(together).map(guard::needed_together).max()
        };
        self.measured(|_| true).filter_map(bytes).max().unwrap_or(0)
    }

    /// Returns the trials that take their results from those of another experiment.
    pub fn shared_trials(&self) -> impl Iterator<Item = &Trial> {
        self.members(true).flatten()
    }

    /// Returns all other trials.
    pub fn own_trials(&self) -> impl Iterator<Item = &Trial> {
        self.members(false).flatten()
    }

    /// The trials of each comparison that is shared, or of each that is not.
    fn members(
        &self,
        is_shared: bool,
    ) -> impl Iterator<Item = impl Iterator<Item = &Trial> + Clone> {
        let chosen = self.comparisons.iter().filter(move |one| one.is_shared == is_shared);
        chosen.map(|comparison| comparison.members.iter().map(|index| &self.trials[*index]))
    }

    /// The trials to be measured of each comparison in which `is_counted` holds for one of them.
    fn measured(&self, is_counted: impl Fn(&Trial) -> bool) -> impl Iterator<Item = Vec<&Trial>> {
        let is_on_hosts = self.request.hosts.is_some();
        let is_run = move |trial: &&Trial| skipped(&trial.config, is_on_hosts).is_none();
        self.members(false)
            .filter(move |all| all.clone().any(|trial| is_counted(trial) && is_run(&trial)))
            .map(move |all| all.filter(is_run).collect())
    }

    /// True if these points of one comparison of an experiment are interleaved.
    pub(super) fn is_interleaved(&self, experiment: &str, points: &[Parameters]) -> bool {
        !self.whole.contains(experiment) && Parameters::can_all_be_interleaved(points)
    }

    /// The expected time of one trial of each of these points of an experiment.
    pub(super) fn time_of(&self, experiment: &str, points: &[Parameters]) -> Duration {
        Parameters::time_together(points, self.is_interleaved(experiment, points))
    }

    /// Returns the valid results of planned trials that this run will use.
    pub fn kept(&self) -> impl Iterator<Item = &TrialResult> {
        let planned = if self.existing.is_empty() { BTreeSet::new() } else { self.ids() };
        self.usable().filter(move |one| one.is_valid() && planned.contains(&one.id))
    }

    fn usable(&self) -> impl Iterator<Item = &TrialResult> + Clone {
        self.existing.iter().filter(|result| !self.retires(result))
    }

    fn retires(&self, result: &TrialResult) -> bool {
        self.request.reuse != Reuse::All && self.outdated.contains_key(&result.id)
    }

    /// Returns the conditions of this machine that will distort the remaining trials.
    pub fn distortions(&self) -> Vec<Distortion> {
        let is_kept = self.is_kept();
        let real: Vec<&Parameters> = self
            .measured(|_| true)
            .flatten()
            .filter(|trial| !is_kept(trial))
            .map(|trial| &trial.config)
            .filter(|point| point.target != TrialTarget::Sim)
            .collect();
        if self.request.hosts.is_some() || real.is_empty() {
            return Vec::new();
        }
        let machine = provenance::collect(&self.out);
        let mut withheld = restrictions::withheld(&machine);
        // A memory limit changes no result while the nodes' files easily fit into the page cache.
        if self.needed_bytes() <= machine.memory_bytes / 2 {
            withheld.remove(quantity::MACHINE_MEMORY_BYTES);
        }
        distortions(&machine, &withheld, real.iter().any(|point| point.uses_disk()))
    }

    /// Stores the overrides in the results directory.
    ///
    /// # Errors
    /// Returns an error if the directory has trials of these experiments with different overrides.
    pub fn claim_folder(&self) -> Result<(), SpecError> {
        self.overrides_of_folder()?.write(&self.out)
    }

    pub(super) fn overrides_of_folder(&self) -> Result<Overrides, SpecError> {
        let ran = |id: &str| self.existing.iter().any(|one| one.trial.experiment == id);
        self.overrides.added_to(&self.out, &self.experiments, ran)
    }

    /// Returns a filter for the results that belong in the figures after this run.
    ///
    /// It accepts all results of other experiments. Of this run's experiments, it accepts the
    /// planned points, including all repetitions from earlier runs.
    pub fn drawn(&self) -> impl Fn(&TrialResult) -> bool {
        let mut known = self.experiments.clone();
        if self.overrides == Overrides::default() && !self.request.set.is_empty() {
            // `--set` has only selected trials of the files, and the others still count.
            let whole = |file: &Experiment| file.clone().under_profile(&self.request.profile).ok();
            known.extend(self.files.iter().filter_map(whole));
        }
        let points = |one: &Experiment| {
            let all = one.points().unwrap_or_default();
            Vec::from_iter(all.iter().map(|point| (one.id.clone(), point.point_key())))
        };
        let (points, ids) = (known.iter().flat_map(points).collect::<BTreeSet<_>>(), self.ids());
        move |TrialResult { id, trial, .. }| {
            let is_repeat = trial.config.seed == seed_of_repeat(self.request.seed, trial.repeat)
                && points.contains(&(trial.experiment.clone(), trial.point_key()));
            is_repeat || ids.contains(id) || self.files.iter().all(|own| own.id != trial.experiment)
        }
    }

    /// Returns the reasons why results of planned trials are invalid, each with its count, most
    /// frequent first.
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

    /// The first violation of linearizability among the folder's results, also those set aside.
    pub fn violation(&self) -> Option<String> {
        ["trials", crate::model::result::SET_ASIDE].map(|name| self.out.join(name)).iter().find_map(
            |folder| {
                TrialResult::read_usable(folder).ok()?.0.iter().find_map(|result| {
                    let found = crate::model::remarks::violation(result)?;
                    Some(format!("trial {} in {}: {found}", result.id, folder.display()))
                })
            },
        )
    }

    pub(super) fn ids(&self) -> BTreeSet<String> {
        self.trials.iter().map(Trial::id).collect()
    }
}

/// True for a figure that pauses would falsify: one over time, of disk use, or of index snapshots.
fn needs_whole_trials(figure: &FigureSpec) -> bool {
    figure.kind == FigureKind::Timeline || figure.y.row().is_some_and(|row| row.needs_whole_trials)
}

/// The reason why a plan would not do what was asked: a `--set` has no effect, an experiment in
/// `--only` has no trial, or nothing would run.
fn problem(
    request: &Request,
    experiments: &[Experiment],
    overrides: &Overrides,
    trials: &[Trial],
) -> Option<String> {
    for claim in &request.claims {
        let has = |side| {
            trials
                .iter()
                .any(|trial| trial.experiment == claim.experiment && trial.config.has(side))
        };
        if overrides.is_of(&claim.experiment) {
            return Some(format!(
                "--only {}: trials that --set changes cannot test a prediction",
                claim.name
            ));
        }
        if !claim.sides.iter().all(has) {
            let (name, profile) = (&claim.name, &request.profile);
            return Some(format!(
                "--only {name}: this run of the profile {profile} lacks its points; --profile \
                 paper has those of all predictions"
            ));
        }
    }
    let running = || experiments.iter().filter(|experiment| experiment.repeats > 0);
    let is_taken =
        |set: &&String| running().any(|experiment| experiment.has_taken(set).unwrap_or(true));
    if let Some(set) = request.set.iter().find(|set| !trials.is_empty() && !is_taken(set)) {
        let why = "no trial would use it, because another setting overrides it";
        return Some(format!("{set}: {why}: omit it"));
    }
    let has_any = |id: &&str| trials.iter().any(|trial| trial.experiment == *id);
    let wanted = experiments
        .iter()
        .filter(|experiment| trials.is_empty() || !request.follows_profile(experiment));
    let ids = wanted.map(|experiment| experiment.id.as_str());
    let idle: Vec<&str> = ids.filter(|id| !has_any(id)).collect();
    if !idle.is_empty() {
        let why = "its axes and repeats yield none in this profile";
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
    fn interruptions_use_up_a_given_budget_but_not_the_first_round_of_a_default_one() {
        let request = Request {
            only: vec!["chapter-storage".to_owned()],
            out: Some("no-such-folder".into()),
            budget: Some(Duration::from_mins(10)),
            ..Request::new("quick")
        };
        let mut plan = Plan::new(request, |_| false, &|_| ()).unwrap();
        plan.efforts.0.entry("chapter-storage".to_owned()).or_default().seconds = 700.0;
        assert!(plan.check_budget().is_err());
        plan.request.has_default_budget = true;
        assert!(plan.check_budget().is_ok());
        plan.request.budget = Some(Duration::from_secs(1));
        assert!(plan.check_budget().is_err());
    }

    #[test]
    #[ignore = "long"]
    fn what_a_profile_leaves_out_runs_only_by_its_name() {
        let repeats = Vec::from_iter(chosen("paper", &[], &[]).iter().map(|one| one.1));
        assert_eq!(repeats, [[3; 37].as_slice(), &[1]].concat());
        let usual = chosen("quick", &[], &[]);
        let thrice: Vec<_> = usual.into_iter().map(|(id, _)| (id, 3)).collect();
        assert_eq!(chosen("quick", &[], &["repeats=3"]), thrice);
        assert_eq!(
            chosen("quick", &["kernel-links"], &["repeats=3"]),
            [("kernel-links".to_owned(), 3)]
        );
        assert_eq!(chosen("paper", &["sync-thread"], &[]), [("sync-thread".to_owned(), 3)]);
    }

    #[test]
    fn a_profile_asks_its_own_claims_unless_the_experiment_is_named() {
        let dir = tempfile::tempdir().unwrap();
        let text = "id = 'chapter-x'\nfigures = []\nprofile.quick.claims = ['gain']";
        std::fs::write(dir.path().join("chapter-x.toml"), text).unwrap();
        let asked = |profile: &str, only: &[&str]| {
            let (only, out) = (only.iter().map(ToString::to_string).collect(), Some("none".into()));
            let experiments = dir.path().to_owned();
            let request = Request { experiments, only, out, ..Request::new(profile) };
            Plan::new(request, |_| false, &|_| ()).unwrap().efforts.0["chapter-x"].claims.clone()
        };
        assert_eq!(asked("quick", &[]), Some(vec!["gain".to_owned()]));
        assert_eq!(asked("quick", &["chapter"]), asked("quick", &[]));
        assert_eq!([asked("quick", &["chapter-x"]), asked("paper", &[])], [None, None]);
    }

    #[test]
    fn the_supplement_of_a_section_runs_only_in_paper_as_written_or_by_its_name() {
        let dir = tempfile::tempdir().unwrap();
        let text = "id = 'chapter-x'\nfigures = []\nsupplement.fixed.clients = 2";
        std::fs::write(dir.path().join("chapter-x.toml"), text).unwrap();
        let run = |profile: &str, only: &[&str], set: &[&str]| {
            let owned = |texts: &[&str]| texts.iter().map(ToString::to_string).collect();
            let (experiments, out) = (dir.path().to_owned(), Some("no-such-folder".into()));
            let (only, set) = (owned(only), owned(set));
            let request = Request { experiments, only, set, out, ..Request::new(profile) };
            let mut trials = Plan::new(request, |_| false, &|_| ()).unwrap().trials;
            trials.dedup_by_key(|trial| trial.experiment.clone());
            Vec::from_iter(trials.into_iter().map(|trial| trial.experiment))
        };
        assert_eq!(run("paper", &[], &[]), ["chapter-x", "x-supplement"]);
        assert_eq!(run("quick", &["x-supplement"], &[]), ["x-supplement"]);
        assert_eq!(run("quick", &[], &[]), ["chapter-x"]);
        assert_eq!(run("paper", &["chapter"], &[]), ["chapter-x"]);
        assert_eq!(run("paper", &["x"], &[]), ["chapter-x"]);
        assert_eq!(run("paper", &[], &["clients=5"]), ["chapter-x"]);
    }

    #[test]
    fn a_file_that_is_given_alone_runs_whole_in_every_profile() {
        let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("experiments");
        for (name, profile) in
            [("chapter-failures", "quick"), ("speed", "quick"), ("speed", "paper")]
        {
            let plan = |experiments: PathBuf, only: Vec<String>| {
                let out = Some("none".into());
                let request = Request { experiments, only, out, ..Request::new(profile) };
                Plan::new(request, |_| false, &|_| ()).unwrap()
            };
            let alone = plan(folder.join(format!("{name}.toml")), Vec::new());
            let named = plan(folder.clone(), vec![name.to_owned()]);
            assert_eq!((alone.trials, alone.efforts), (named.trials, named.efforts), "{name}");
        }
    }
}
