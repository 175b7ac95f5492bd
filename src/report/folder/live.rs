//! The report of an unfinished run: `report.html` with the figures so far, drawn between trials.
//!
//! Invariant: nothing is drawn while a trial measures, and the report is on the disk before the
//! next trial starts. The files of single figures are written only at the end of the run.

use super::{Definitions, FolderError, RunFolder};
use crate::figure;
use crate::page::{Given, RunState, Unfinished};
use crate::result::{ResultError, TrialResult};
use distkv_experiment::{Experiment, Plan, Trial};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// Keeps `run.json` and the report of a run up to date. Of a share it keeps only the options, because
/// a share does not know the progress of the others.
pub struct LiveReport<'a> {
    pub(super) plan: &'a Plan,
    pub(super) defined: &'a Definitions,
    /// The time from which the report is drawn again.
    pub(super) next: Instant,
}

/// Time until the first drawing, and the shortest time between two drawings.
const FIRST: Duration = Duration::from_secs(20);
/// Drawing takes at most one part in `SHARE` of the time of a run.
const SHARE: u32 = 50;

impl<'a> LiveReport<'a> {
    /// Stores the options of the planned experiments, which the report shows in the commands under
    /// its figures.
    pub fn begin(plan: &'a Plan, defined: &'a Definitions) -> Result<Self, ResultError> {
        let (mut state, options) = (RunState::read(&plan.out)?, plan.request.options());
        let is_share = plan.request.share.is_some();
        let has_trials =
            |one: &&Experiment| plan.trials.iter().any(|trial| trial.experiment == one.id);
        for one in plan.files.iter().filter(|one| is_share || has_trials(one)) {
            let all = state.options.get(&one.id).map(|earlier| joined(one, &options, earlier));
            state.options.insert(one.id.clone(), all.unwrap_or_else(|| options.clone()));
        }
        if is_share {
            state.unfinished = None;
        }
        std::fs::create_dir_all(&plan.out)
            .map_err(|source| ResultError::Io { path: plan.out.clone(), source })?;
        state.write(&plan.out)?;
        Ok(Self { plan, defined, next: Instant::now() + FIRST })
    }

    /// Draws the report if the last drawing is long enough ago.
    pub(super) fn draw_if_due(&mut self) {
        let started = Instant::now();
        if started >= self.next {
            // An error does not end the run, because its end reports the same.
            let _ = self.update(Some(false));
            self.next = Instant::now() + FIRST.max(started.elapsed() * SHARE);
        }
    }

    /// Notes the end of the run. If the run was stopped, draws the figures so far.
    pub fn end(&self, is_stopped: bool) -> Result<(), ResultError> {
        self.update(is_stopped.then_some(true))
    }

    /// Stores the progress of the run, and draws an unfinished one. `is_stopped` is None if the run is
    /// complete.
    fn update(&self, is_stopped: Option<bool>) -> Result<(), ResultError> {
        let Plan { request, trials: planned, out, .. } = self.plan;
        if request.share.is_some() {
            return Ok(());
        }
        let mut state = RunState::read(out)?;
        let trials = out.join("trials");
        let (packed, _) = TrialResult::read_packs(&trials).unwrap_or_default();
        let is_there =
            |id: &String| packed.contains_key(id) || trials.join(format!("{id}.json")).exists();
        state.unfinished = is_stopped.map(|stopped| Unfinished {
            done: planned.iter().map(Trial::id).filter(is_there).count(),
            planned: planned.len(),
            stopped,
            experiments: planned.iter().map(|trial| trial.experiment.clone()).collect(),
        });
        state.write(out)?;
        if is_stopped.is_some() {
            // There may be no result yet.
            let _ = self.draw_page();
        }
        Ok(())
    }

    fn draw_page(&self) -> Result<(), FolderError> {
        let folder = RunFolder::read(&self.plan.out, None, self.plan.drawn(), &|_| ())?;
        folder.decide()?;
        let defined = (&folder.defined.experiments[..], &folder.defined.catalogue);
        crate::results_json::write(&self.plan.out, defined, &folder.results)?;
        let listed = (&folder.wanted_experiments()[..], &folder.defined.catalogue);
        let figures = figure::listed_data(listed, &folder.results)?;
        Ok(folder.write_page(&self.plan.out, &figures).map(drop)?)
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
    let most = repeats.max_by_key(|count| count.parse::<u32>().ok());
    for (own, most) in joined.iter_mut().filter(|own| own.0 == CLAIM_REPEATS).zip(most) {
        own.1 = most;
    }
    joined
}

const CLAIM_REPEATS: &str = "--claim-repeats";
