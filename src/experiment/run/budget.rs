//! Carries out a plan. After the first round it adds repeats where results are still uncertain,
//! until all are certain enough or the time budget is spent.
//!
//! The runner knows neither claims nor figures. A [`Guide`] tells it which points need more
//! repeats, and [`Priorities`] which of these come first.

use super::comparison::{Runner, Way};
use super::parts::Part;
use super::plan::Plan;
use super::priority::{Offer, Priorities, Purpose, TimeLeft};
use super::{PlannedComparison, RunError, RunTally};
use crate::measure::TrialLauncher;
use crate::model::result::TrialResult;
use crate::model::trial::compared::comparisons;
use crate::model::trial::{Parameters, Trial, TrialTarget};
use crate::results::effort::Efforts;
use crate::spec::defined::DefinedPoints;
use crate::spec::limits::REPEATS_MAX;
use crate::spec::{kept, seed_of_repeat};
use distkv_bench::CancelFlag;
use distkv_core::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// An adviser that tells the runner which points need more repetitions.
pub trait Guide {
    /// Returns the further repetitions that `experiment` needs, given all its `results`.
    fn wishes(&self, experiment: &str, results: &[TrialResult]) -> Vec<Wish>;

    /// Handles new results after they have been written to disk. No measurement runs during the
    /// call.
    fn after_comparison(&mut self);
}

/// A request for one more repetition of some points.
#[derive(Clone, Debug, PartialEq)]
pub enum Wish {
    /// A prediction or sanity check is still undecided.
    Answer {
        /// The points that it compares.
        points: Vec<Parameters>,
        /// The expected number of further pairs of trials that it needs.
        pairs: usize,
        /// Whether it is a sanity check of the harness, which has lower priority than all
        /// predictions.
        is_check: bool,
    },
    /// The confidence interval of a figure's point is too wide.
    Narrower {
        /// The point. All points that it is compared with are repeated too.
        point: Box<Parameters>,
        /// The expected benefit of one more repetition, in a unit that is common to all points.
        gain: f64,
    },
}

/// The outcome of running a plan.
#[derive(Clone, Copy, Debug)]
pub struct RunEnd {
    /// The number of trials with each outcome.
    pub tally: RunTally,
    /// Whether the time budget ran out before the first round was complete.
    pub is_cut_short: bool,
}

/// Points are given up after so many added repeats in a row without a valid result.
const FAILURES_MAX: u32 = 2;

/// A repeat that could be run next.
struct Candidate {
    experiment: String,
    points: Vec<Parameters>,
    /// The points for whose sake it is run, without seeds.
    wished: Vec<String>,
    offer: Offer,
}

struct PlanRun<'a> {
    plan: &'a Plan,
    runner: Runner<'a>,
    guide: &'a mut dyn Guide,
    efforts: Efforts,
    /// The time up to which the efforts are counted.
    counted: Duration,
}

impl Plan {
    /// Runs the plan. The caller must have called [`Self::claim_folder`], and must hold the locks
    /// from [`Self::reserve`].
    pub fn run(
        &self,
        launcher: &mut dyn TrialLauncher,
        cancel: &CancelFlag,
        guide: &mut dyn Guide,
    ) -> Result<RunEnd, RunError> {
        self.remove_leftovers()?;
        let mut runner = Runner::new(self, launcher, cancel)?;
        let left = self.allowed_time().saturating_sub(self.spent(&self.efforts));
        for experiment in &self.experiments {
            let fixed = experiment.points_with_fixed_records().into_iter();
            runner.curves.with_fixed_records.extend(fixed.map(|key| (experiment.id.clone(), key)));
        }
        runner.progress.allowed = (!self.open.is_empty()).then_some(left);
        let (efforts, counted) = (self.efforts.clone(), Duration::ZERO);
        kept::write(&self.out, &self.request.experiments, &self.study, &self.files, &self.trials)?;
        self.record_points()?;
        let mut run = PlanRun { plan: self, runner, guide, efforts, counted };
        run.write_efforts()?;
        let is_cut_short = !run.all_parts()?;
        if self.trials.iter().any(|trial| !trial.config.command.is_empty()) {
            // A script may have been edited during the run.
            self.retire_outdated(&run.runner.machine)?;
        }
        Ok(RunEnd { tally: run.runner.tally, is_cut_short })
    }

    /// Records the points of the experiments that run. All shares of a run record the same.
    fn record_points(&self) -> Result<(), RunError> {
        let mut running = self.files.clone();
        running.retain(|file| {
            self.experiments.iter().any(|planned| planned.id == file.id && planned.repeats > 0)
                || self.trials.iter().any(|trial| trial.experiment == file.id)
        });
        self.overrides.let_follow(&mut running);
        Ok(DefinedPoints::record(&self.out, &running, &self.request.profile, &self.trials)?)
    }
}

impl PlanRun<'_> {
    /// Returns false if a budget that the user gave does not suffice for a first round.
    fn all_parts(&mut self) -> Result<bool, RunError> {
        let mut begun = BTreeSet::new();
        for part in self.plan.parts() {
            if !self.first_round(&(&part.experiments - &begun))? {
                return Ok(false);
            }
            if !self.plan.open.is_disjoint(&part.experiments) {
                self.add_repeats(&part)?;
            }
            begun.extend(part.experiments);
        }
        Ok(true)
    }

    /// Runs the planned trials of these experiments. Returns false if the budget does not suffice.
    fn first_round(&mut self, experiments: &BTreeSet<String>) -> Result<bool, RunError> {
        let Plan { trials, request, .. } = self.plan;
        let limit = request.budget.map(|budget| budget + self.plan.time_beyond_budget());
        for PlannedComparison { members, is_shared } in &self.plan.comparisons {
            if !experiments.contains(&trials[members[0]].experiment) {
                continue;
            }
            let own: Vec<Trial> = members.iter().map(|index| trials[*index].clone()).collect();
            if self.runner.is_cancelled() {
                break;
            }
            let is_spent = limit.is_some_and(|limit| self.plan.spent(&self.efforts) > limit);
            if is_spent && !self.runner.has_all(&own) {
                return Ok(false);
            }
            self.compare(&own, *is_shared)?;
        }
        Ok(true)
    }

    /// Gives the trials of one comparison their results, and counts the time that this takes.
    fn compare(&mut self, trials: &[Trial], may_share: bool) -> Result<Vec<TrialResult>, RunError> {
        let experiment = &trials[0].experiment;
        let points = trials.iter().filter(|trial| !self.runner.skips(trial));
        let points: Vec<Parameters> = points.map(|trial| trial.config.clone()).collect();
        let way = Way { may_share, interleaved: self.plan.is_interleaved(experiment, &points) };
        let (run_before, mut results) = (self.runner.tally.run, Vec::new());
        // Virtual time is the same at any moment, so a simulated trial needs its partners only for
        // their common ladder, or if other code measured them.
        let is_alone = trials[0].config.target == TrialTarget::Sim
            && !trials.iter().any(|trial| self.runner.has_outdated(trial))
            && !self
                .runner
                .curves
                .lacks_any(trials.iter().filter(|trial| !self.runner.skips(trial)));
        let together = if is_alone { 1 } else { trials.len() };
        for some in trials.chunks(together) {
            results.extend(self.runner.compare(some, way)?);
        }
        if self.runner.tally.run > run_before {
            let effort = self.efforts.0.entry(experiment.clone()).or_default();
            let now = self.runner.progress.clock.elapsed();
            effort.seconds += (now - std::mem::replace(&mut self.counted, now)).as_secs_f64();
            effort.expected_seconds += self.plan.time_of(experiment, &points).as_secs_f64();
            self.write_efforts()?;
            self.guide.after_comparison();
        }
        Ok(results)
    }

    /// Shares write no efforts, because several of them would write to one file.
    fn write_efforts(&self) -> Result<(), RunError> {
        if self.plan.request.share.is_none() {
            self.efforts.write(&self.plan.out)?;
        }
        Ok(())
    }

    /// Adds repeats to the experiments of `part` while something is open and there is time.
    fn add_repeats(&mut self, part: &Part) -> Result<(), RunError> {
        let mut results = self.open_results(part)?;
        let candidates = results.iter().flat_map(|(id, own)| self.candidates(id, own));
        let mut candidates: Vec<Candidate> = candidates.collect();
        let mut failures: BTreeMap<Vec<String>, u32> = BTreeMap::new();
        let mut priorities = Priorities::default();
        let allowed = self.plan.allowed_time();
        while !self.runner.is_cancelled() {
            let uncounted = self.runner.progress.clock.elapsed() - self.counted;
            let left = TimeLeft {
                of_part: part.time_left(&self.efforts).saturating_sub(uncounted),
                of_run: allowed.saturating_sub(self.plan.spent(&self.efforts) + uncounted),
            };
            candidates.retain(|candidate| {
                failures.get(&candidate.wished).is_none_or(|count| *count < FAILURES_MAX)
            });
            let offers: Vec<Offer> = candidates.iter().map(|candidate| candidate.offer).collect();
            let Some(index) = priorities.choose(&offers, left) else { break };
            let best = &candidates[index];
            let (id, own) =
                (best.experiment.clone(), results.entry(best.experiment.clone()).or_default());
            let new = self.repeat(best, own)?;
            let valid = new.iter().filter(|one| one.is_valid()).map(|one| one.trial.point_key());
            let has_failed =
                valid.filter(|point| best.wished.contains(point)).count() < best.wished.len();
            let count = failures.entry(best.wished.clone()).or_default();
            *count = if has_failed { *count + 1 } else { 0 };
            own.extend(new);
            candidates.retain(|one| one.experiment != id);
            candidates.extend(self.candidates(&id, own));
        }
        Ok(())
    }

    /// The results of the experiments that get more repeats, by experiment.
    fn open_results(&self, part: &Part) -> Result<BTreeMap<String, Vec<TrialResult>>, RunError> {
        let (all, _) = TrialResult::read_usable(&self.plan.out.join("trials"))?;
        let (is_drawn, mut open) = (self.plan.drawn(), BTreeMap::<_, Vec<_>>::new());
        for result in all {
            let id = &result.trial.experiment;
            if !self.plan.open.contains(id) || !part.experiments.contains(id) || !is_drawn(&result)
            {
                continue;
            }
            open.entry(id.clone()).or_default().push(result);
        }
        Ok(open)
    }

    /// The repeats that would fulfil the wishes for an experiment. Only planned points are repeated.
    fn candidates(&self, experiment: &str, results: &[TrialResult]) -> Vec<Candidate> {
        let planned =
            self.plan.trials.iter().filter(|one| one.experiment == experiment && one.repeat == 0);
        let planned =
            planned.filter(|trial| !self.runner.skips(trial)).map(|trial| trial.config.clone());
        let planned: Vec<_> =
            planned.map(|point| (point.point_key(), point.conditions(), point)).collect();
        let effort = self.efforts.0.get(experiment).cloned().unwrap_or_default();
        let mut valid_counts: BTreeMap<String, usize> = BTreeMap::new();
        for result in results.iter().filter(|result| result.is_valid()) {
            *valid_counts.entry(result.trial.point_key()).or_default() += 1;
        }
        let candidate = |wish: Wish| {
            let (wished, conditions): (Vec<String>, _) = match &wish {
                Wish::Answer { points, .. } => {
                    (points.iter().map(Parameters::point_key).collect(), None)
                }
                Wish::Narrower { point, .. } => (vec![point.point_key()], Some(point.conditions())),
            };
            let is_planned = |point: &String| planned.iter().any(|known| known.0 == *point);
            let own = planned
                .iter()
                .filter(|known| wished.contains(&known.0) || conditions.as_ref() == Some(&known.1));
            let points: Vec<Parameters> = own.map(|(.., point)| point.clone()).collect();
            let time = effort.forecast(self.plan.time_of(experiment, &points));
            let purpose = match wish {
                Wish::Answer { pairs: further_pairs, is_check, .. } => {
                    let counts = wished.iter().map(|point| valid_counts.get(point).copied());
                    let pairs = counts.min().flatten().unwrap_or(0);
                    Purpose::Verdict { is_check, pairs, further_pairs }
                }
                Wish::Narrower { gain, .. } => Purpose::Interval { gain },
            };
            if !wished.iter().all(is_planned) {
                return None;
            }
            let offer = Offer { purpose, time };
            Some(Candidate { experiment: experiment.to_owned(), points, wished, offer })
        };
        self.guide.wishes(experiment, results).into_iter().filter_map(candidate).collect()
    }

    /// Runs a candidate as a repeat that none of the trials in its comparisons has had.
    fn repeat(
        &mut self,
        Candidate { experiment, points, .. }: &Candidate,
        earlier: &[TrialResult],
    ) -> Result<Vec<TrialResult>, RunError> {
        let conditions: BTreeSet<String> = points.iter().map(Parameters::conditions).collect();
        let mut latest_first: Vec<&Trial> = earlier.iter().map(|result| &result.trial).collect();
        latest_first.sort_by_key(|trial| std::cmp::Reverse(trial.repeat));
        let last =
            latest_first.iter().find(|trial| conditions.contains(&trial.config.conditions()));
        let repeat = last.map_or(0, |trial| trial.repeat + 1);
        if u64::from(repeat) >= REPEATS_MAX {
            return Ok(Vec::new());
        }
        let seed = seed_of_repeat(self.plan.request.seed, repeat);
        let trial = |point: &Parameters| Trial {
            experiment: experiment.clone(),
            repeat,
            config: Parameters { seed, ..point.clone() },
        };
        let (mut trials, mut order) = (Vec::from_iter(points.iter().map(trial)), Rng::new(seed));
        trials.sort_by_cached_key(|_| order.next_u64());
        let mut results = Vec::new();
        for members in comparisons(&trials) {
            let own: Vec<Trial> = members.iter().map(|index| trials[*index].clone()).collect();
            results.extend(self.compare(&own, true)?);
        }
        Ok(results)
    }
}
