//! The page `report.html`: one screen with all answers, a section for each with its figures, table and
//! method, the environment, and the checks. Each figure is there once, with its data and command.
//!
//! The page is one file that fetches nothing: styles, script and figures are inline, and its
//! content security policy forbids all else. The same files of a run give the same bytes.

pub(crate) mod appendix;
mod environment;
mod figures;
mod shown;
mod state;

pub use crate::analysis::predictions::ClaimsError;
pub use state::{Given, RunState, Unfinished};

use super::answers::{Answered, Sources};
use super::claims::{Claims, ClaimsFileError};
use super::cost::Prices;
use super::data::FigureData;
use super::draw;
use super::figure::FigureError;
use super::findings::built_in_catalogue;
use super::result::TrialResult;
use super::result::{ResultError, write_atomically};
use crate::analysis::predictions::{Prediction, claims_json, need_trials, next_budget};
use crate::table::Table;
use crate::text::predictions;
use askama::Template;
use askama::filters::Escaper;
use distkv_experiment::effort::Efforts;
use distkv_experiment::spec::catalogue::Catalogue;
use distkv_experiment::spec::recorded::WorkloadSource;
use distkv_experiment::spec::{Experiment, PROFILES, kept};
use distkv_store::system::quoting::shell_word;
use figures::Figure;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use thiserror::Error;

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = include_str!("page.js");

/// The page cannot be written.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum PageError {
    #[error(transparent)]
    Claims(#[from] ClaimsError),
    #[error(transparent)]
    Figure(#[from] FigureError),
    #[error(transparent)]
    File(#[from] ResultError),
    #[error(transparent)]
    Prices(#[from] ClaimsFileError),
}

/// Writes `report.html` into the directory of a run and returns its path. The page includes the
/// run's `claims.json` and `run.json` if they exist.
pub fn write(
    run: &Path,
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
) -> Result<PathBuf, PageError> {
    write_to(run, run, experiments, figures, results)
}

/// Same as [`write()`], but writes the page into the directory `out`.
pub fn write_to(
    out: &Path,
    run: &Path,
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
) -> Result<PathBuf, PageError> {
    let (prices, claims) = (Prices::built_in()?, Claims::built_in()?);
    write_priced(out, run, experiments, figures, results, &prices, &claims)
}

/// Same as [`write_to`], with other prices and claims than the built-in ones.
pub fn write_priced(
    out: &Path,
    run: &Path,
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
    prices: &Prices,
    stated_claims: &Claims,
) -> Result<PathBuf, PageError> {
    let listed = (experiments, &built_in_catalogue(), WorkloadSource::Files);
    write_listed(out, run, listed, figures, results, prices, stated_claims)
}

/// Same as [`write_priced`], with the catalogue of the experiments.
pub(crate) fn write_listed(
    out: &Path,
    run: &Path,
    (experiments, catalogue, workloads): (&[Experiment], &Catalogue, WorkloadSource<'_>),
    figures: &[FigureData],
    results: &[TrialResult],
    prices: &Prices,
    stated_claims: &Claims,
) -> Result<PathBuf, PageError> {
    let (mut drawn, theme) = (Vec::new(), draw::Theme::of(figures, experiments));
    for data in figures {
        drawn.push((data, theme.for_page(data, true)?));
    }
    let claims = crate::folder::stored_claims_json(run)?;
    let claims = claims.as_deref();
    let content =
        Content { run, experiments, figures: &drawn, results, claims, prices, stated_claims };
    let page =
        page_of(&content, &RunState::read(run)?, &Efforts::read(run)?, catalogue, workloads)?;
    let path = out.join("report.html");
    write_atomically(&path, page.as_bytes())?;
    Ok(path)
}

/// The input of the page.
#[derive(Clone, Copy, Debug)]
pub struct Content<'a> {
    /// Directory of the run, which the commands on the page name.
    pub run: &'a Path,
    /// All experiments, before a profile is applied.
    pub experiments: &'a [Experiment],
    /// Figures with their SVG.
    pub figures: &'a [(&'a FigureData, String)],
    /// All results, invalid ones too.
    pub results: &'a [TrialResult],
    /// The text of `claims.json`, when there is one.
    pub claims: Option<&'a str>,
    /// Prices of what operations take.
    pub prices: &'a Prices,
    /// The claims of `claims.toml`, whose trials may have more repeats.
    pub stated_claims: &'a Claims,
}

/// The whole page of a finished run.
pub fn html(content: &Content<'_>) -> Result<String, ClaimsError> {
    page_of(
        content,
        &RunState::default(),
        &Efforts::default(),
        &built_in_catalogue(),
        WorkloadSource::Files,
    )
}

fn page_of(
    content: &Content<'_>,
    state: &RunState,
    efforts: &Efforts,
    catalogue: &Catalogue,
    workloads: WorkloadSource<'_>,
) -> Result<String, ClaimsError> {
    let Content { experiments, results, prices, .. } = *content;
    let data: Vec<&FigureData> = content.figures.iter().map(|figure| figure.0).collect();
    let predictions = &claims_json::read(content.claims)?;
    let sources = Sources { experiments, catalogue, results, prices, predictions };
    let answers = Answered::all(sources, &data);
    let page = Page { content, state, efforts, predictions, workloads };
    let is_elsewhere = |one: &&Prediction| {
        one.is_check || answers.iter().all(|answer| answer.experiment.id != one.experiment)
    };
    let html = Html {
        run: content.run_name(),
        unfinished: state.unfinished.as_ref(),
        results,
        prices,
        tallies: predictions::tallies(predictions).join(" "),
        more: need_trials(predictions).then(|| page.command_for_more()),
        checks: predictions::table(&Vec::from_iter(predictions.iter().filter(is_elsewhere))),
        sections: answers.iter().map(|answer| page.section(answer)).collect(),
    };
    Ok(html.to_string() + "\n")
}

#[derive(Template)]
#[template(path = "page.html")]
struct Html<'a> {
    run: String,
    unfinished: Option<&'a Unfinished>,
    results: &'a [TrialResult],
    prices: &'a Prices,
    tallies: String,
    /// The command that adds trials for what is undecided.
    more: Option<String>,
    /// The checks, and the claims of unknown experiments.
    checks: Table,
    sections: Vec<Section<'a>>,
}

/// The section of one experiment.
struct Section<'a> {
    answer: &'a Answered<'a>,
    trials: usize,
    invalid: usize,
    profile: Option<&'a str>,
    predictions: Table,
    costs: Option<Table>,
    /// The figure beside its table, and all others.
    first: Option<Figure<'a>>,
    further: Vec<Figure<'a>>,
}

impl Content<'_> {
    /// The directory as given; of an absolute path only the last part, because the page is passed
    /// on.
    fn run_name(&self) -> String {
        let last = self.run.file_name().filter(|_| self.run.is_absolute());
        last.map_or_else(|| self.run.display().to_string(), |name| name.display().to_string())
    }
}

/// The data that the parts of the page share.
struct Page<'a> {
    content: &'a Content<'a>,
    state: &'a RunState,
    efforts: &'a Efforts,
    predictions: &'a [Prediction],
    workloads: WorkloadSource<'a>,
}

impl Page<'_> {
    /// The command that reproduces a figure of an experiment. It names a new directory, because the
    /// directory of this run has all trials already.
    fn command(&self, experiment: &Experiment, figure: &FigureData) -> String {
        let out = shell_word(format!("{}-again", self.content.run_name().trim_end_matches('/')));
        let mut options = self.options(&[experiment]);
        if let Some(repeats) = self.repeats(experiment) {
            let is_other = |(name, value): &Given| {
                name != CLAIM_REPEATS
                    && (name != "--set" || !value.trim_start().starts_with("repeats"))
            };
            options.retain(is_other);
            options.extend(repeats);
        }
        let (options, id) = (written(&options), shell_word(&figure.id));
        format!("distkv reproduce{options} --only {id} --out {out}")
    }

    /// The options that give this experiment as many repeats as its results have: `repeats` for all
    /// points, `--claim-repeats` for those that decide claims. `run.json` has only the options of
    /// the last call. None if more trials are to come, or if the runner chooses their number.
    fn repeats(&self, experiment: &Experiment) -> Option<Vec<Given>> {
        if self.state.is_under_way(&experiment.id)
            || self.efforts.precision(&experiment.id).is_some()
        {
            return None;
        }
        let mut counts: BTreeMap<String, u32> = BTreeMap::new();
        let mut needed = 0;
        // Experiments with overrides decide no claim.
        let decides = experiment.overridden.is_empty();
        let trials = self.content.results.iter().map(|result| &result.trial);
        for trial in trials.filter(|trial| trial.experiment == experiment.id) {
            let count = counts.entry(trial.point_key()).or_default();
            *count = (*count).max(trial.repeat + 1);
            if decides && self.content.stated_claims.need(trial) {
                needed = needed.max(trial.repeat + 1);
            }
        }
        let least = *counts.values().min()?;
        let mut options = vec![("--set".to_owned(), format!("repeats={least}"))];
        if needed > least {
            options.push((CLAIM_REPEATS.to_owned(), needed.to_string()));
        }
        Some(options)
    }

    /// The command that adds trials to this run, so that more claims are decided. A command reads
    /// only one path of experiments: this one reads that of the first claim.
    fn command_for_more(&self) -> String {
        let file_of = |id: &str| {
            self.state.options.get(id)?.iter().find(|option| option.0 == "--experiments")
        };
        let first = self.predictions.first().map(|one| one.experiment.as_str());
        let file = first.and_then(file_of);
        let is_run = |one: &&Experiment| {
            file_of(&one.id) == file
                && self.content.results.iter().any(|result| result.trial.experiment == one.id)
        };
        let chosen: Vec<&Experiment> = self.content.experiments.iter().filter(is_run).collect();
        let mut options = self.options(&chosen);
        let had = chosen.iter().filter_map(|one| self.state.options.get(&one.id)).flatten();
        let had = had.filter(|option| option.0 == CLAIM_REPEATS);
        let had = had.filter_map(|option| option.1.parse::<u32>().ok()).max();
        let had = had.filter(|had| *had > 0);
        let budget =
            next_budget(self.predictions, self.efforts).map(distkv_experiment::effort::budget_text);
        options.retain(|option| option.0 != CLAIM_REPEATS && option.0 != "--budget");
        // A whole profile names none of its experiments, and so draws only its own figures.
        let has_list = |one: &&Experiment| {
            self.efforts.0.get(&one.id).is_some_and(|effort| effort.figures.is_some())
        };
        if chosen.len() < self.content.experiments.len() && !chosen.iter().any(has_list) {
            // The id of an experiment would select its parts, too; that of a figure does not.
            let id = |one: &&Experiment| {
                one.figures.first().map_or(&one.id, |figure| &figure.id).clone()
            };
            let ids: Vec<String> = chosen.iter().map(id).collect();
            options.push(("--only".to_owned(), ids.join(",")));
        }
        options.push(match budget {
            Some(budget) => ("--budget".to_owned(), budget),
            None => (CLAIM_REPEATS.to_owned(), had.map_or(8, |had| 2 * had).to_string()),
        });
        let out = shell_word(self.content.run_name());
        format!("distkv reproduce{} --out {out}", written(&options))
    }

    /// The options that all the experiments were run with. If the profile is not among them, it is
    /// derived from the trials, and `--set` from the experiments.
    fn options(&self, chosen: &[&Experiment]) -> Vec<Given> {
        let given: BTreeSet<_> = chosen.iter().map(|one| self.state.options.get(&one.id)).collect();
        let first = given.first().copied().flatten().into_iter().flatten();
        let common = first.filter(|one| given.iter().flatten().all(|other| other.contains(one)));
        let mut common: Vec<Given> = common.cloned().collect();
        for (_, path) in common.iter_mut().filter(|option| option.0 == "--experiments") {
            if let Some(own) =
                kept::in_place_of_with(self.content.run, Path::new(path), self.workloads)
            {
                *path = Path::new(&self.content.run_name()).join(own).display().to_string();
            }
        }
        if common.iter().any(|option| option.0 == "--profile") {
            return common;
        }
        let profile = |one: &&Experiment| {
            let ours = self.content.results.iter().filter(|r| r.trial.experiment == one.id);
            environment::profile_of(one, ours, self.workloads)
        };
        // The widest profile, which includes the points of all narrower ones.
        let profiles: Option<Vec<&str>> = chosen.iter().map(profile).collect();
        let widest =
            profiles.and_then(|all| PROFILES.into_iter().rev().find(|name| all.contains(name)));
        let profile = widest.map(|name| ("--profile".to_owned(), name.to_owned()));
        let set: BTreeSet<&String> = chosen.iter().flat_map(|one| &one.overridden).collect();
        let set = set.into_iter().map(|set| ("--set".to_owned(), set.clone()));
        profile.into_iter().chain(set).collect()
    }

    fn section<'a>(&'a self, answer: &'a Answered<'a>) -> Section<'a> {
        let (Content { figures, results, prices, .. }, experiment) =
            (self.content, answer.experiment);
        let mut shown = answer.main.iter().chain(&answer.further).filter_map(|data| {
            let (data, svg) = figures.iter().find(|figure| figure.0.id == data.id)?;
            let (command, finding) = (self.command(experiment, data), answer.finding(data));
            Some(Figure { experiment, data, svg, command, finding })
        });
        let ours = || results.iter().filter(|result| result.trial.experiment == experiment.id);
        // Several profiles can have the same points, so the one that the user gave counts. But
        // `quick` may have run last in a folder that also holds the points of a wider profile.
        let mut given = self.state.options.get(&experiment.id).into_iter().flatten();
        let given = given.find(|option| option.0 == "--profile").map(|option| option.1.as_str());
        let given = given.filter(|name| *name != PROFILES[0]);
        Section {
            answer,
            trials: ours().count(),
            invalid: ours().filter(|result| !result.is_valid()).count(),
            profile: environment::profile_of(experiment, ours(), self.workloads)
                .map(|first| given.unwrap_or(first)),
            predictions: predictions::table(&answer.predictions),
            costs: crate::cost_table::of(experiment, results, prices),
            first: shown.next(),
            further: shown.collect(),
        }
    }
}

const CLAIM_REPEATS: &str = "--claim-repeats";

fn written(options: &[Given]) -> String {
    options.iter().map(|(name, value)| format!(" {name} {}", shell_word(value))).collect()
}

/// Escapes all text in the templates (`askama.toml`). Unlike Askama's own escaper it leaves
/// apostrophes, so that commands stay readable in the page's source.
#[derive(Clone, Copy)]
pub(crate) struct NamedEntities;

impl Escaper for NamedEntities {
    fn write_escaped_str<W: fmt::Write>(&self, mut to: W, text: &str) -> fmt::Result {
        to.write_str(&escaped(text))
    }
}

pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
