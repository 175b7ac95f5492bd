//! The report of an unfinished run: `report.html` with the figures so far, drawn between trials.
//!
//! Invariant: nothing is drawn while a trial measures, and the report is on the disk before the
//! next trial starts. The files of single figures are written only at the end of the run.

use super::{Definitions, FolderError, RunFolder, catalogue_of_run};
use crate::model::{CLAIM_REPEATS, Given, RunState, Unfinished, option_value, option_values};
use distkv_experiment::atomic_file::ResultError;
use distkv_experiment::{Experiment, Plan, Trial, TrialResult, study};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// The time until the first drawing, and the shortest time between two drawings.
const DRAWING_INTERVAL: Duration = Duration::from_secs(20);
/// The pause after a drawing is at least so many times as long as the drawing took.
const PAUSE_FACTOR: u32 = 50;

/// A writer that keeps `run.json` and the report up to date during a run.
///
/// A process that runs only a share of the trials (`--share`) records only its options, because it
/// does not know the progress of the other processes.
pub struct LiveReport<'a> {
    pub(super) plan: &'a Plan,
    pub(super) definitions: &'a Definitions,
    /// The time from which the report is drawn again.
    pub(super) next_drawing: Instant,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Progress {
    Running,
    Stopped,
    Complete,
}

impl<'a> LiveReport<'a> {
    /// Records the options of the planned experiments, which the report includes in the command
    /// below each figure.
    pub fn begin(plan: &'a Plan, defined: &'a Definitions) -> Result<Self, ResultError> {
        let mut state = RunState::read(&plan.out)?;
        let options = plan.request.options();
        let is_share = plan.request.share.is_some();
        for experiment in &plan.files {
            if is_share || plan.trials.iter().any(|trial| trial.experiment == experiment.id) {
                let merged = match state.options.get(&experiment.id) {
                    Some(earlier) => merged_options(experiment, &options, earlier),
                    None => options.clone(),
                };
                state.options.insert(experiment.id.clone(), merged);
            }
        }
        if is_share {
            state.unfinished = None;
        }
        std::fs::create_dir_all(&plan.out)
            .map_err(|source| ResultError::Io { path: plan.out.clone(), source })?;
        state.write(&plan.out)?;
        Ok(Self { plan, definitions: defined, next_drawing: Instant::now() + DRAWING_INTERVAL })
    }

    /// Records the end of the run. If the run was stopped early, draws the figures for the results
    /// so far.
    pub fn end(&self, is_stopped: bool) -> Result<(), ResultError> {
        self.update(if is_stopped { Progress::Stopped } else { Progress::Complete })
    }

    /// Draws the report if the last drawing is long enough ago.
    pub(super) fn draw_if_due(&mut self) {
        let started = Instant::now();
        if started >= self.next_drawing {
            // An error does not end the run, because its end reports the same.
            let _ = self.update(Progress::Running);
            let pause = DRAWING_INTERVAL.max(started.elapsed() * PAUSE_FACTOR);
            self.next_drawing = Instant::now() + pause;
        }
    }

    /// Stores the progress of the run, and draws an unfinished one.
    fn update(&self, progress: Progress) -> Result<(), ResultError> {
        if self.plan.request.share.is_some() {
            return Ok(());
        }
        let mut state = RunState::read(&self.plan.out)?;
        state.unfinished = match progress {
            Progress::Running | Progress::Stopped => Some(self.unfinished(progress)),
            Progress::Complete => None,
        };
        state.write(&self.plan.out)?;
        if progress != Progress::Complete {
            // There may be no result yet.
            let _ = self.draw();
        }
        Ok(())
    }

    fn unfinished(&self, progress: Progress) -> Unfinished {
        let folder = self.plan.out.join("trials");
        let (packed, _) = TrialResult::read_packs(&folder).unwrap_or_default();
        let has_result =
            |id: &String| packed.contains_key(id) || folder.join(format!("{id}.json")).exists();
        let planned = &self.plan.trials;
        Unfinished {
            done: planned.iter().map(Trial::id).filter(has_result).count(),
            planned: planned.len(),
            stopped: progress == Progress::Stopped,
            experiments: planned.iter().map(|trial| trial.experiment.clone()).collect(),
        }
    }

    fn draw(&self) -> Result<(), FolderError> {
        let _text = catalogue_of_run(&self.plan.out, None, &|_| ())?.enter();
        let folder = RunFolder::read(&self.plan.out, None, self.plan.drawn(), &|_| ())?;
        folder.decide()?;
        folder.draw_progress()
    }
}

/// The options that give an experiment the trials of two calls: `earlier` if `later` only select some
/// of its points, otherwise `later`. Both get the larger number of repeats for predictions.
fn merged_options(experiment: &Experiment, later: &[Given], earlier: &[Given]) -> Vec<Given> {
    let is_same = |name: &str| option_values(later, name) == option_values(earlier, name);
    let deciding = ["--profile", "--experiments", "--seed", "--hosts"];
    if !deciding.into_iter().chain(study::OPTIONS).all(is_same) {
        return later.to_vec();
    }
    let later_points = selected_points(experiment, later);
    let earlier_points = selected_points(experiment, earlier);
    let is_part =
        later_points.len() < earlier_points.len() && later_points.is_subset(&earlier_points);
    let mut merged = if is_part { earlier.to_vec() } else { later.to_vec() };
    let most_repeats = [later, earlier]
        .into_iter()
        .filter_map(|options| option_value(options, CLAIM_REPEATS))
        .max_by_key(|count| count.parse::<u32>().ok());
    if let Some(most) = most_repeats
        && let Some((_, count)) = merged.iter_mut().find(|(name, _)| name == CLAIM_REPEATS)
    {
        most.clone_into(count);
    }
    merged
}

/// The keys of the points that `experiment` has under `options`.
fn selected_points(experiment: &Experiment, options: &[Given]) -> BTreeSet<String> {
    let Some(profile) = option_value(options, "--profile") else { return BTreeSet::new() };
    let overridden = option_values(options, "--set").into_iter().map(str::to_owned).collect();
    Experiment { overridden, ..experiment.clone() }.points_under(profile)
}
