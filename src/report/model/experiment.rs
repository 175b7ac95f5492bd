//! The results of one experiment: its points, figures, answer and predictions.

use super::{FigureReport, Given, Run, commands};
use crate::analysis::configurations::Configurations;
use crate::analysis::figure::FigureAnalysis;
use crate::analysis::predictions::Prediction;
use crate::figures::diagnostics::FigureProblem;
use crate::figures::{build_metric_panels, ids};
use crate::format::table::Table;
use crate::points::Point;
use crate::text::answer::{AnswerText, Evidence, answer};
use crate::text::configurations::ConfigurationTable;
use crate::text::costs::cost_table;
use crate::text::{environment, predictions};
use crate::trials::Trial;
use distkv_experiment::{Experiment, PROFILES, text};
use std::collections::BTreeSet;

pub struct ExperimentReport<'a> {
    pub experiment: &'a Experiment,
    pub question: Option<&'a str>,
    /// The place of its answer in the summary of the chapter.
    pub headline: Option<u32>,
    pub trial_count: usize,
    pub invalid_count: usize,
    /// The number of further trials that were invalid and were repeated.
    pub repeated_count: usize,
    /// The time that it has taken. Older runs and shares have not recorded it.
    pub seconds: Option<f64>,
    /// The narrowest profile that has all its measured points.
    pub profile: Option<&'static str>,
    /// The profile that its user gave, if that says more than [`Self::profile`].
    pub given_profile: Option<&'a str>,
    /// The options that give it the trials and the repeats that it has.
    pub options: Vec<Given>,
    pub points: Vec<&'a Point<'a>>,
    /// Its main figures come first. The answer is about the very first.
    pub figures: Vec<&'a FigureReport<'a>>,
    pub problems: Vec<&'a FigureProblem>,
    pub answer: AnswerText,
    /// Its table of configurations, if its file asks for one.
    pub configurations: Option<ConfigurationTable>,
    /// That table for all figures of its file, if the run was asked for only some. The page shows it.
    pub unasked_configurations: Option<ConfigurationTable>,
    pub costs: Option<Table>,
    /// Its predictions, without sanity checks.
    pub predictions: Vec<&'a Prediction>,
}

impl<'a> ExperimentReport<'a> {
    pub(super) fn new(run: &Run<'a>, experiment: &'a Experiment) -> Self {
        let id = experiment.id.as_str();
        let points = run.points.of(id);
        let figures = main_figures_first(run.figures, id);
        let predictions: Vec<&Prediction> = run
            .predictions
            .iter()
            .filter(|prediction| !prediction.is_check && prediction.experiment == id)
            .collect();
        let mut asked = [experiment.clone()];
        run.efforts.keep_wanted_figures(&mut asked);
        let [asked] = &asked;
        let rows = configuration_rows(run, asked, &points);
        let configurations = configuration_table(run, asked, &points, rows.as_ref());
        let unasked_configurations = if asked.figures.len() < experiment.figures.len() {
            let rows = configuration_rows(run, experiment, &points);
            configuration_table(run, experiment, &points, rows.as_ref())
        } else {
            None
        };
        let analyses: Vec<&FigureAnalysis<'_>> =
            figures.iter().map(|report| &report.analysis).collect();
        let answer = if analyses.is_empty() {
            answer_from_predictions(&predictions)
        } else {
            let configurations = rows.as_ref().zip(configurations.as_ref());
            answer(Evidence {
                experiment: asked,
                figures: &analyses,
                points: &points,
                configurations,
            })
        };
        let profile = narrowest_profile(run, experiment, &points);
        // Several profiles can have the same points, so the one that the user gave counts. But
        // `quick` may have run last in a folder that also holds the points of a wider profile.
        let given_profile = run.state.option(id, "--profile").filter(|name| *name != PROFILES[0]);
        Self {
            experiment,
            question: experiment.question.as_deref(),
            headline: experiment.headline,
            trial_count: points.iter().flat_map(|point| point.all_trials()).count(),
            invalid_count: points.iter().map(|point| point.invalid.len()).sum(),
            repeated_count: run.set_aside.iter().filter(|trial| trial.experiment() == id).count(),
            seconds: run.efforts.0.get(id).map(|effort| effort.seconds),
            profile,
            given_profile,
            options: commands::options_with_repeats(run, experiment, profile, &points),
            costs: cost_table(experiment, &points, run.prices),
            points,
            figures,
            problems: run.problems.iter().filter(|problem| problem.experiment == id).collect(),
            answer,
            configurations,
            unasked_configurations,
            predictions,
        }
    }

    /// True if there is a sentence to show.
    pub const fn has_answer(&self) -> bool {
        !self.answer.sentences.is_empty()
    }

    /// Its question, or else its id and title.
    pub fn heading(&self) -> String {
        let Experiment { id, title, .. } = self.experiment;
        match self.question {
            Some(question) => question.to_owned(),
            None if title == id => id.clone(),
            None => format!("{id}: {title}"),
        }
    }

    pub fn valid_trials(&self) -> impl Iterator<Item = &'a Trial> {
        self.points.iter().flat_map(|point| point.trials.iter().copied())
    }

    /// Its numbers of trials in words.
    pub fn trial_counts(&self) -> String {
        environment::trial_counts(self.trial_count, self.invalid_count, self.repeated_count)
    }
}

/// Those of `experiments` that have trials, in their order.
pub(super) fn measured<'r, 'a>(
    experiments: &'r [ExperimentReport<'a>],
) -> Vec<&'r ExperimentReport<'a>> {
    experiments.iter().filter(|report| report.trial_count > 0).collect()
}

/// The figures of an experiment. The main ones have `paper = true`, and give way to their peak.
fn main_figures_first<'a>(
    all: &'a [FigureReport<'a>],
    experiment: &str,
) -> Vec<&'a FigureReport<'a>> {
    let has_peak = |id: &str| all.iter().any(|other| other.figure.id == ids::peak(id));
    let mut figures: Vec<_> =
        all.iter().filter(|report| report.figure.experiment == experiment).collect();
    figures.sort_by_key(|report| !report.figure.style.paper || has_peak(&report.figure.id));
    figures
}

/// None unless the file of `experiment` asks for a table of configurations, as that of a sweep does.
fn configuration_rows<'a>(
    run: &Run<'a>,
    experiment: &Experiment,
    points: &[&'a Point<'a>],
) -> Option<Configurations<'a>> {
    Configurations::new(experiment, points, experiment.disks?, run.prices)
}

/// The table of `rows`, or else that of a figure with panels.
fn configuration_table(
    run: &Run<'_>,
    experiment: &Experiment,
    points: &[&Point<'_>],
    rows: Option<&Configurations<'_>>,
) -> Option<ConfigurationTable> {
    if let Some(disks) = experiment.disks {
        return Some(ConfigurationTable::new(rows?, disks, run.prices));
    }
    let spec = experiment.figures.iter().find(|spec| !spec.panels.is_empty())?;
    // The table does not depend on which figures the report shows.
    let figure = build_metric_panels(experiment, spec, points)?;
    ConfigurationTable::from_panels(&figure, &spec.panels)
}

/// The answer of an experiment without figures.
fn answer_from_predictions(predictions: &[&Prediction]) -> AnswerText {
    if predictions.is_empty() {
        return AnswerText::default();
    }
    let measured = predictions.iter().find_map(|prediction| predictions::sentence(prediction));
    AnswerText::from_sentence(measured.unwrap_or_else(|| text!("answer-no-results")))
}

/// The first profile that has all of these `points`.
fn narrowest_profile(
    run: &Run<'_>,
    experiment: &Experiment,
    points: &[&Point<'_>],
) -> Option<&'static str> {
    if points.is_empty() {
        return Some(PROFILES[0]);
    }
    let measured: BTreeSet<&str> =
        points.iter().map(|point| point.first_trial().point_key()).collect();
    if !run.defined.has(&experiment.id) {
        // The oldest runs have not recorded their points.
        let has_all = |profile: &&str| {
            let keys = experiment.points_under(profile);
            !experiment.is_undefined && measured.iter().all(|key| keys.contains(*key))
        };
        return PROFILES.into_iter().find(has_all);
    }
    run.defined.narrowest_profile(&experiment.id, &measured)
}
