//! The model of a run's results. Every output reads nothing else. It is computed once.

mod chapter;
mod commands;
mod evidence;
mod experiment;
mod state;

pub use chapter::{Chapter, Section, Summary};
pub use evidence::{SupportingFigure, View};
pub use experiment::ExperimentReport;
pub use state::{CLAIM_REPEATS, Given, RunState, Unfinished, option_value, option_values};

use crate::analysis::costs::Prices;
use crate::analysis::environment::Environment;
use crate::analysis::figure::FigureAnalysis;
use crate::analysis::predictions::{self, Claims, Prediction};
use crate::analysis::quality::Quality;
use crate::figures::Figure;
use crate::figures::diagnostics::FigureProblem;
use crate::format::table::Field;
use crate::points::PointTable;
use crate::text::caption::{Caption, full_method, shared_setup};
use crate::text::ratios;
use crate::trials::Trial;
use distkv_experiment::effort::{Efforts, budget_text};
use distkv_experiment::{DefinedPoints, Experiment};
use std::path::Path;

/// All that a report is made from.
#[derive(Clone, Copy)]
pub struct Run<'a> {
    /// The folder of the run, which commands name.
    pub dir: &'a Path,
    /// The experiments as their files define them, before a profile is applied.
    pub experiments: &'a [Experiment],
    pub defined: &'a DefinedPoints,
    pub claims: &'a Claims,
    pub prices: &'a Prices,
    /// All trials, including invalid ones.
    pub trials: &'a [Trial],
    /// The table of the points of these trials.
    pub points: &'a PointTable<'a>,
    /// The invalid trials that were repeated.
    pub set_aside: &'a [Trial],
    pub figures: &'a [FigureReport<'a>],
    pub problems: &'a [FigureProblem],
    /// The predictions and sanity checks, as they were decided.
    pub predictions: &'a [Prediction],
    pub state: &'a RunState,
    pub efforts: &'a Efforts,
}

/// The results of a run.
pub struct Report<'a> {
    /// The folder of the run, as a reader may see it.
    pub name: String,
    /// In the order of their definitions, with or without trials.
    pub experiments: Vec<ExperimentReport<'a>>,
    pub figures: &'a [FigureReport<'a>],
    /// What holds for all figures, and their captions leave out.
    pub setup: String,
    pub predictions: &'a [Prediction],
    /// For each of `predictions`, the figure that shows it.
    pub figures_of_predictions: Vec<Option<SupportingFigure<'a>>>,
    pub invalid_trials: Vec<&'a Trial>,
    pub quality: Quality,
    pub environment: Environment,
    pub prices: &'a Prices,
    pub unfinished: Option<&'a Unfinished>,
    /// The budget with which the undecided predictions are expected to be decided.
    pub next_budget: Option<String>,
    /// The command that adds trials; None unless they may decide a prediction.
    pub command_for_more: Option<String>,
    /// The commands that install DistKV, repeat the run, and check the outcome.
    pub commands_to_repeat: Vec<String>,
}

/// A figure with its analysis and its texts.
pub struct FigureReport<'a> {
    pub figure: &'a Figure,
    pub analysis: FigureAnalysis<'a>,
    pub caption: Caption,
    /// Its whole setup, its statistics and the notes on its trials, as clauses.
    pub method: String,
    /// Its ratios to the baseline, under [`ratios::headings`].
    pub ratio_rows: Vec<Vec<Field>>,
}

impl<'a> Report<'a> {
    pub fn new(run: Run<'a>) -> Self {
        let experiments: Vec<ExperimentReport<'a>> = run
            .experiments
            .iter()
            .map(|experiment| ExperimentReport::new(&run, experiment))
            .collect();
        let next_budget = predictions::next_budget(run.predictions, run.efforts).map(budget_text);
        let command_for_more = predictions::need_trials(run.predictions)
            .then(|| commands::for_more(&run, &experiments, next_budget.as_deref()));
        Self {
            name: run.name(),
            figures: run.figures,
            setup: shared_setup(run.figures.iter().map(|report| report.figure)),
            predictions: run.predictions,
            figures_of_predictions: evidence::figures_of_predictions(&run),
            invalid_trials: run.trials.iter().filter(|trial| !trial.is_valid()).collect(),
            quality: Quality::new(run.points),
            environment: Environment::new(run.trials),
            prices: run.prices,
            unfinished: run.state.unfinished.as_ref(),
            next_budget,
            command_for_more,
            commands_to_repeat: commands::to_repeat(&run, &experiments),
            experiments,
        }
    }

    /// The experiments that have an answer: first the sections of the chapter, then those with a
    /// question, each kind in their order.
    pub fn answered(&self) -> Vec<&ExperimentReport<'a>> {
        let mut answered: Vec<_> =
            self.experiments.iter().filter(|report| report.has_answer()).collect();
        answered.sort_by_key(|report| {
            // Sections may come from several paths, each of which is sorted by itself.
            let Experiment { is_section, order, .. } = *report.experiment;
            (!is_section, is_section.then(|| order.unwrap_or(i64::MAX)), report.question.is_none())
        });
        answered
    }

    /// True if some section of the evaluation chapter has a figure.
    pub fn has_sections(&self) -> bool {
        self.experiments
            .iter()
            .any(|report| report.experiment.is_section && !report.figures.is_empty())
    }

    /// The index among the [`Self::answered`] of the first that follows the sections; None if the run
    /// has only sections, or none.
    pub fn first_after_chapter(&self) -> Option<usize> {
        let index = self.answered().iter().position(|report| !report.experiment.is_section)?;
        if index > 0 { Some(index) } else { None }
    }

    /// The experiments that have trials, in their order.
    pub fn measured(&self) -> Vec<&ExperimentReport<'a>> {
        experiment::measured(&self.experiments)
    }

    /// The command that reproduces `figure` of `experiment`. It names a new folder, because that of
    /// this run has all trials already.
    pub fn command_for(&self, experiment: &ExperimentReport<'_>, figure: &Figure) -> String {
        commands::for_figure(&self.name, experiment, figure)
    }
}

impl<'a> FigureReport<'a> {
    pub fn new(figure: &'a Figure) -> Self {
        Self {
            figure,
            analysis: FigureAnalysis::new(figure),
            caption: Caption::new(figure),
            method: full_method(figure),
            ratio_rows: ratios::rows(figure),
        }
    }

    pub fn for_all(figures: &'a [Figure]) -> Vec<Self> {
        figures.iter().map(Self::new).collect()
    }
}

impl Run<'_> {
    /// The folder as given; of an absolute path only the last part, because reports are passed on.
    fn name(&self) -> String {
        match self.dir.file_name() {
            Some(name) if self.dir.is_absolute() => name.display().to_string(),
            Some(_) | None => self.dir.display().to_string(),
        }
    }
}
