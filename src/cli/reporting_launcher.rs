//! The report of an unfinished run: `report.html` with the figures so far, drawn between trials.
//!
//! Invariant: nothing is drawn while a trial measures, and the report is on the disk before the
//! next trial starts. The files of single figures are written only at the end of the run.

use super::plot::Input;
use super::results::RunResults;
use super::{CliError, claims};
use crate::experiment::spec::Experiment;
use crate::experiment::{CancelFlag, Trial, TrialConfig, TrialError, TrialLauncher, TrialOutcome};
use crate::report::data::{FigureData, Row};
use crate::report::page::{self, Given, RunState, Unfinished};
use crate::report::result::{Provenance, ResultError, TrialResult};
use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

/// A launcher that draws the report before a trial, if the last drawing is long enough ago.
pub(super) struct ReportingLauncher<'a> {
    launcher: &'a mut dyn TrialLauncher,
    out: &'a Path,
    experiments_dir: &'a Path,
    /// All trials of this run. None for a share, which does not know the progress of the others.
    planned: Option<&'a [Trial]>,
    next: Instant,
}

/// Time until the first drawing, and the shortest time between two drawings.
const FIRST: Duration = Duration::from_secs(20);
/// Drawing takes at most one part in `SHARE` of the time of a run.
const SHARE: u32 = 50;

impl<'a> ReportingLauncher<'a> {
    pub(super) fn new(
        launcher: &'a mut dyn TrialLauncher,
        (out, experiments_dir): (&'a Path, &'a Path),
        planned: Option<&'a [Trial]>,
    ) -> Self {
        Self { launcher, out, experiments_dir, planned, next: Instant::now() + FIRST }
    }

    /// Stores the options of those `experiments` that have trials, which the report shows in the
    /// commands under its figures, [`joined`] with those of earlier calls.
    pub(super) fn begin(
        &self,
        experiments: &[Experiment],
        options: &[Given],
    ) -> Result<(), CliError> {
        let mut state = RunState::read(self.out)?;
        // The experiments as in their files. `experiments` have the profile and `--set` applied.
        let mut whole = Experiment::all_in(self.experiments_dir)?;
        whole.retain(|one| {
            experiments.iter().any(|chosen| chosen.id == one.id)
                && self.planned.is_none_or(|all| all.iter().any(|trial| trial.experiment == one.id))
        });
        for one in whole {
            let earlier = state.options.get(&one.id);
            let all = earlier.map(|earlier| joined(&one, options, earlier));
            state.options.insert(one.id, all.unwrap_or_else(|| options.to_vec()));
        }
        if self.planned.is_none() {
            state.unfinished = None;
        }
        std::fs::create_dir_all(self.out)
            .map_err(|source| ResultError::Io { path: self.out.to_owned(), source })?;
        state.write(self.out)?;
        Ok(())
    }

    /// Notes the end of the run. If the run was stopped, draws the figures so far.
    pub(super) fn end(&self, is_stopped: bool) -> Result<(), ResultError> {
        self.note(is_stopped.then_some(true))?;
        if is_stopped && self.planned.is_some() {
            self.draw();
        }
        Ok(())
    }

    /// Stores the progress of the run. `is_stopped` is None if the run is complete.
    fn note(&self, is_stopped: Option<bool>) -> Result<(), ResultError> {
        let Some(planned) = self.planned else { return Ok(()) };
        let mut state = RunState::read(self.out)?;
        let trials = self.out.join("trials");
        let (packed, _) = TrialResult::read_packs(&trials).unwrap_or_default();
        let is_there =
            |id: &String| packed.contains_key(id) || trials.join(format!("{id}.json")).exists();
        state.unfinished = is_stopped.map(|stopped| Unfinished {
            done: planned.iter().map(Trial::id).filter(is_there).count(),
            planned: planned.len(),
            stopped,
            experiments: planned.iter().map(|trial| trial.experiment.clone()).collect(),
        });
        state.write(self.out)
    }

    /// Draws the report. An error does not end the run, because the final drawing reports it.
    fn draw(&self) {
        let _ = self.drawn();
    }

    fn drawn(&self) -> Result<(), CliError> {
        let Input { run, claims, prices } = Input::of(self.out, None, |_| true)?;
        let RunResults { experiments, overrides, results, .. } = run;
        let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
        let specs = experiments.iter().flat_map(|one| one.figures.iter().map(move |f| (one, f)));
        let figures = specs.filter_map(|(one, spec)| FigureData::of(one, spec, &rows).ok()?);
        let figures: Vec<FigureData> = figures.collect();
        let out = self.out;
        claims::decide_all(out, &claims, &overrides, &results)?;
        page::write_priced(out, out, &experiments, &figures, &results, &prices, &claims)?;
        Ok(())
    }
}

impl TrialLauncher for ReportingLauncher<'_> {
    fn prepare(&mut self, disk_bytes: u64) -> Result<Vec<String>, TrialError> {
        self.launcher.prepare(disk_bytes)
    }

    fn provenance(&self, here: Provenance) -> Provenance {
        self.launcher.provenance(here)
    }

    fn run(
        &mut self,
        trial: &TrialConfig,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        let started = Instant::now();
        let is_due = self.planned.is_some() && started >= self.next;
        if is_due && self.note(Some(false)).is_ok() {
            self.draw();
            self.next = Instant::now() + FIRST.max(started.elapsed() * SHARE);
        }
        self.launcher.run(trial, dir, cancel)
    }
}

/// The options that give an experiment the trials of two calls: `earlier` if `options` only select
/// some of its points, otherwise `options`. Both have the larger number of repeats for claims.
fn joined(experiment: &Experiment, options: &[Given], earlier: &[Given]) -> Vec<Given> {
    let values = |given: &[Given], name: &str| -> Vec<String> {
        given.iter().filter(|one| one.0 == name).map(|one| one.1.clone()).collect()
    };
    let points = |given: &[Given]| {
        let set = Experiment { overridden: values(given, "--set"), ..experiment.clone() };
        let profiles = values(given, "--profile");
        profiles.first().map_or_else(BTreeSet::new, |name| set.points_under(name))
    };
    let has_same = |name: &str| values(options, name) == values(earlier, name);
    if !["--profile", "--experiments", "--seed", "--hosts"].into_iter().all(has_same) {
        return options.to_vec();
    }
    let (some, all) = (points(options), points(earlier));
    let is_part = some.len() < all.len() && some.is_subset(&all);
    let mut joined = if is_part { earlier.to_vec() } else { options.to_vec() };
    let repeats = [options, earlier].into_iter().flat_map(|given| values(given, CLAIM_REPEATS));
    let most = repeats.max_by_key(|count| count.parse::<u32>().ok()).unwrap_or_default();
    for own in joined.iter_mut().filter(|own| own.0 == CLAIM_REPEATS) {
        own.1.clone_from(&most);
    }
    joined
}

const CLAIM_REPEATS: &str = "--claim-repeats";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::sample::sample;

    struct Idle;

    impl TrialLauncher for Idle {
        fn run(
            &mut self,
            _: &TrialConfig,
            _: &Path,
            _: &CancelFlag,
        ) -> Result<TrialOutcome, TrialError> {
            Err(TrialError::Cancelled)
        }
    }

    #[test]
    fn a_page_is_there_before_the_run_is_over_and_says_how_far_it_is() {
        let out = tempfile::tempdir().unwrap();
        std::fs::create_dir(out.path().join("trials")).unwrap();
        let result = sample("E1", 0, TrialConfig::default(), 900);
        result.write(&out.path().join("trials")).unwrap();
        let planned = [0, 1].map(|repeat| Trial { repeat, ..result.trial.clone() });
        let mut idle = Idle;
        let folders = (out.path(), Path::new("not there"));
        let mut run = ReportingLauncher::new(&mut idle, folders, Some(planned.as_slice()));
        run.next = Instant::now();
        run.begin(&Experiment::built_in().unwrap(), &[]).unwrap();
        let page = || std::fs::read_to_string(out.path().join("report.html")).unwrap();
        assert!(run.run(&TrialConfig::default(), out.path(), &CancelFlag::default()).is_err());
        assert!(page().contains("Under way: 1 of 2 trials are there, 50 %."));
        run.end(true).unwrap();
        assert!(page().contains("Stopped: 1 of 2 trials are there, 50 %."));
        let unfinished = RunState::read(out.path()).unwrap().unfinished.unwrap();
        assert!(unfinished.experiments.iter().eq(["E1"]));
        run.end(false).unwrap();
        let state = RunState::read(out.path()).unwrap();
        assert!(state.unfinished.is_none() && state.options.keys().eq(["E1"]), "{state:?}");
    }

    #[test]
    fn options_that_select_some_points_leave_those_of_the_whole_experiment() {
        let out = tempfile::tempdir().unwrap();
        let mut idle = Idle;
        let run = ReportingLauncher::new(&mut idle, (out.path(), Path::new("not there")), None);
        let mut experiments = Experiment::built_in().unwrap();
        experiments.retain(|experiment| experiment.id == "E8");
        let stored_after = |sets: &[&str]| {
            let sets = sets.iter().map(|set| ("--set", *set));
            let options = [("--profile", "paper")].into_iter().chain(sets);
            let options = options.map(|(name, value)| (name.to_owned(), value.to_owned()));
            run.begin(&experiments, &options.collect::<Vec<Given>>()).unwrap();
            let stored = RunState::read(out.path()).unwrap().options["E8"].clone();
            stored.into_iter().skip(1).map(|option| option.1).collect::<Vec<String>>()
        };
        assert_eq!(stored_after(&["workload=a"]), ["workload=a"]);
        assert_eq!(stored_after(&["repeats=1"]), ["repeats=1"], "it has all workloads");
        assert_eq!(stored_after(&["workload=a", "repeats=6"]), ["repeats=1"]);
        assert_eq!(stored_after(&["repeats=2"]), ["repeats=2"]);
        let given = |count: &str| [(CLAIM_REPEATS.to_owned(), count.to_owned())];
        assert_eq!(joined(&experiments[0], &given("3"), &given("10")), given("10"));
    }
}
