//! The folder of a run: reads its results, decides its claims, and draws its figures and report.

#[cfg(test)]
mod budget_tests;
mod definitions;
mod live;
pub(crate) mod reproduction;
#[cfg(test)]
mod tests;
mod verdicts;
mod wishes;

pub use definitions::Definitions;
pub use live::LiveReport;
pub(crate) use verdicts::stored_claims_json;

use crate::analysis::predictions::{claims_json, next_budget};
use crate::answers::{self, Answered, Sources};
use crate::claims::ClaimsFileError;
use crate::data::FigureData;
use crate::draw::Theme;
use crate::figure::{self, FigureError};
use crate::page::{self, PageError};
use crate::paper::{self, PaperError};
use crate::result::{ResultError, SET_ASIDE, TrialResult, write_atomically};
use crate::{hlog, load_curve, results_json, summary};
use distkv_core::config::NamedPolicy;
use distkv_experiment::Sweep;
use distkv_experiment::effort::Efforts;
use distkv_experiment::spec::overrides::Overrides;
use distkv_experiment::spec::recorded::{RecordedWorkloads, WorkloadSource};
use distkv_experiment::spec::{Experiment, SpecError, kept, seed_of_repeat};
use distkv_experiment::trial::DISTKV;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Why a folder cannot be read, decided or drawn.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum FolderError {
    #[error(transparent)]
    Spec(#[from] SpecError),
    #[error(transparent)]
    Claims(#[from] ClaimsFileError),
    #[error(transparent)]
    File(#[from] ResultError),
    #[error(transparent)]
    Figure(#[from] FigureError),
    #[error(transparent)]
    Page(#[from] PageError),
    #[error(transparent)]
    Paper(#[from] PaperError),
    #[error("{0}")]
    Other(String),
}

/// The results of a run, with the experiments as they were run.
pub struct RunFolder<'a> {
    dir: &'a Path,
    defined: Definitions,
    overrides: Overrides,
    efforts: Efforts,
    /// The selected trials, including invalid ones.
    results: Vec<TrialResult>,
    /// Invalid trials that were repeated.
    set_aside: Vec<TrialResult>,
    notice: &'a dyn Fn(&str),
    workloads: RecordedWorkloads,
}

/// What [`RunFolder::draw`] writes. By default these are all figures, the summary and the report.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Wanted {
    /// The folder to write to instead of the run's own.
    pub out: Option<PathBuf>,
    /// If not empty, only these figures or those of these experiments, and no summary or report.
    pub only: Vec<String>,
    /// Also the folder `paper`, for LaTeX.
    pub paper: bool,
    /// Also the folder `histograms`.
    pub hlog: bool,
    /// The parameter on the x axis. With it or with `metrics`, new figures are drawn, and nothing else.
    pub x: Option<String>,
    /// The metrics of these figures.
    pub metrics: Vec<crate::metric::Metric>,
    /// The width and the height of the figures in centimetres.
    pub size_cm: [Option<f64>; 2],
    /// True for figures in black and white.
    pub is_grey: bool,
}

impl Wanted {
    pub(crate) fn theme(&self, figures: &[FigureData], experiments: &[Experiment]) -> Theme {
        let mut theme = Theme::of(figures, experiments);
        (theme.size_cm, theme.is_grey) = (self.size_cm, self.is_grey);
        theme
    }
}

/// What [`RunFolder::draw`] has written.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Drawn {
    /// The answers, and warnings about their trials, in lines for a terminal.
    pub text: String,
    /// The files and folders for a reader, each with a word for it.
    pub places: Vec<(&'static str, PathBuf)>,
}

impl<'a> RunFolder<'a> {
    /// Reads the results in `dir` for which `is_wanted` holds, with the experiments at `given`.
    /// Without it, each experiment is read from the path that it was run from. `notice` gets a line for
    /// everything that is left out, now and when figures are drawn.
    ///
    /// # Errors
    /// Also if none of the results is of a known experiment: a new report would not show them.
    pub fn read(
        dir: &'a Path,
        given: Option<&Path>,
        is_wanted: impl Fn(&TrialResult) -> bool,
        notice: &'a dyn Fn(&str),
    ) -> Result<Self, FolderError> {
        let wanted_in = |name: &str| -> Result<Vec<TrialResult>, ResultError> {
            let folder = dir.join(name);
            let all = folder.is_dir().then(|| TrialResult::read_noting(&folder, notice));
            Ok(all.transpose()?.into_iter().flatten().filter(&is_wanted).collect())
        };
        let (results, set_aside) = (wanted_in("trials")?, wanted_in(SET_ASIDE)?);
        if results.is_empty() {
            let remedy = "run 'distkv reproduce --out DIR' first or give --results DIR";
            return Err(FolderError::Other(format!("{}: no results; {remedy}", dir.display())));
        }
        let ours =
            results.iter().map(|one| one.trial.parameters()).filter(|one| one.store == DISTKV);
        let mut unknown = BTreeSet::from_iter(ours.map(|parameters| parameters.policy));
        unknown.retain(|policy| policy.parse::<NamedPolicy>().is_err());
        for policy in unknown {
            notice(&format!(
                "this program lacks the policy {policy}, and so leaves out its code and what it \
                 tolerates: draw these results with the program that has measured them"
            ));
        }
        let overrides = Overrides::read(dir)?;
        let workloads = RecordedWorkloads::from_results(dir, &results);
        let source = WorkloadSource::Recorded(&workloads);
        let mut defined = match given {
            Some(path) => Definitions::read_with(path, source)?,
            None => Definitions::of_run(dir, &results, source, notice)?,
        };
        for experiment in &mut defined.experiments {
            experiment.keep_costs(&results);
        }
        overrides.let_follow(&mut defined.experiments);
        let efforts = Efforts::read(dir)?;
        let mut folder =
            Self { dir, defined, overrides, efforts, results, set_aside, notice, workloads };
        folder.note_unreadable_points();
        folder.keep_former_defaults();
        folder.remove_stale();
        if folder.results.is_empty() {
            let problem = "its sweep has no results yet; run the sweep again to resume it";
            return Err(FolderError::Other(format!("{}: {problem}", dir.display())));
        }
        folder.remove_other_seeds()?;
        folder.check_known(given.is_some())?;
        Ok(folder)
    }

    /// Draws what is `wanted`. Verdicts that the folder has stay as they are; a whole report in a
    /// folder without any gets them first.
    pub fn draw(&self, wanted: &Wanted) -> Result<Drawn, FolderError> {
        let is_new = wanted.x.is_some() || !wanted.metrics.is_empty();
        let (out, is_part) =
            (wanted.out.as_deref().unwrap_or(self.dir), is_new || !wanted.only.is_empty());
        if !is_part && wanted.out.is_none() && !out.join("claims.json").exists() {
            self.decide()?;
        }
        let Self { defined: Definitions { experiments, catalogue, prices, .. }, results, .. } =
            self;
        let chosen = if wanted.only.is_empty() {
            self.wanted_experiments()
        } else {
            selected(experiments, &wanted.only)?
        };
        let chosen = &if is_new { self.with_asked_figures(chosen, wanted)? } else { chosen };
        let mut figures = figure::listed_data((chosen, catalogue), results)?;
        figures.retain(|figure| load_curve::is_named(figure, &wanted.only));
        // A part of the figures keeps the looks of the whole.
        let whole = is_part
            .then(|| figure::listed_data((&self.wanted_experiments(), catalogue), results).ok())
            .flatten();
        let theme = wanted
            .theme(whole.as_ref().unwrap_or(&figures), experiments)
            .with(&figures, experiments);
        figure::write_all(&figures, &out.join("figures"), &theme)?;
        theme.lacking_letters(&figures).inspect(|line| (self.notice)(line));
        let expected = if is_part { chosen.clone() } else { self.expected(chosen, &figures) };
        figure::unmatched(&expected, results).iter().for_each(|line| (self.notice)(line));
        if is_new && figures.is_empty() {
            return Err(FolderError::Other(
                "--metric: no trial has enough values of it".to_owned(),
            ));
        } else if is_part && figures.is_empty() {
            let only = wanted.only.join(",");
            return Err(FolderError::Other(format!("--only {only}: there are no results for it")));
        }
        let mut places = Vec::new();
        if wanted.hlog {
            hlog::write_all(&out.join("histograms"), results)
                .map_err(|error| FolderError::Other(error.to_string()))?;
            places.push(("histograms", out.join("histograms")));
        }
        if wanted.paper {
            let has_main = !is_part || !out.join("paper/main.tex").exists();
            let (main, _) = paper::write_themed(out, &figures, &theme, has_main)?;
            places.push(("paper", main));
            if !is_part {
                places.push(("appendix", self.write_appendix(out, &figures)?));
            }
        }
        if is_part {
            places.insert(0, ("figures", out.join("figures")));
            return Ok(Drawn { text: summary::sentences(&figures), places });
        }
        distkv_experiment::trials_csv::write(out, results)?;
        let decided = stored_claims_json(self.dir)?;
        let predictions = &claims_json::read(decided.as_deref()).map_err(PageError::from)?;
        let sources = Sources { experiments: chosen, catalogue, results, prices, predictions };
        let answers = Answered::all(sources, &Vec::from_iter(&figures));
        for choices in answers.iter().flat_map(|answer| &answer.choices) {
            places.push(("table", choices.write(out)?));
        }
        let all = summary::of_answers(&answers, results, &self.set_aside, Some(prices));
        write_atomically(&out.join("summary.md"), all.as_bytes())?;
        places.push(("data", results_json::write(out, (experiments, catalogue), results)?));
        let main = main_figures(&figures).map(|id| out.join("figures").join(format!("{id}.svg")));
        places.extend(main.map(|path| ("figure", path)));
        places.push(("figures", out.join("figures")));
        places.push(("report", self.write_page(out, &figures)?));
        let warnings = (summary::histories(results) + &summary::warnings(results))
            .replace("\n\n", "\n")
            .trim_start()
            .to_owned();
        let budget =
            next_budget(predictions, &self.efforts).map(distkv_experiment::effort::budget_text);
        let text = answers::plain(&answers, predictions, budget.as_deref()) + &warnings;
        Ok(Drawn { text, places })
    }

    /// The `chosen` experiments with the figures that should be there. The usual figures of a user's
    /// program cover all that it might report, so only the `drawn` ones count.
    fn expected(&self, chosen: &[Experiment], drawn: &[FigureData]) -> Vec<Experiment> {
        let mut all = chosen.to_vec();
        for one in &mut all {
            let is_usual =
                self.defined.catalogue.get(&one.id).is_some_and(|entry| !entry.has_figures);
            let mut own = self.results.iter().filter(|result| result.trial.experiment == one.id);
            if is_usual && own.any(|result| result.trial.parameters().own_store_name().is_some()) {
                one.figures.retain(|spec| drawn.iter().any(|data| data.id == spec.id));
            }
        }
        all
    }

    /// Those of the `chosen` experiments that can show what is `wanted`, with the figures for it.
    fn with_asked_figures(
        &self,
        chosen: Vec<Experiment>,
        wanted: &Wanted,
    ) -> Result<Vec<Experiment>, FolderError> {
        let (mut able, mut problem) =
            (Vec::new(), "--only: there are no results for it".to_owned());
        for one in chosen.into_iter().filter(|one| !one.figures.is_empty()) {
            match one.asked_figures(
                self.results.iter().map(|result| &result.trial),
                wanted.x.as_deref(),
                &wanted.metrics,
            ) {
                Ok(figures) => {
                    able.extend((!figures.is_empty()).then_some(Experiment { figures, ..one }))
                }
                Err(why) => problem = why,
            }
        }
        if able.is_empty() { Err(FolderError::Other(problem)) } else { Ok(able) }
    }

    /// The experiments, each with the figures that its runs were asked for.
    fn wanted_experiments(&self) -> Vec<Experiment> {
        let mut experiments = self.defined.experiments.clone();
        self.efforts.keep_wanted_figures(&mut experiments);
        experiments
    }

    fn write_page(&self, out: &Path, figures: &[FigureData]) -> Result<PathBuf, PageError> {
        let Definitions { experiments, catalogue, claims, prices, .. } = &self.defined;
        let listed = (&experiments[..], catalogue, WorkloadSource::Recorded(&self.workloads));
        page::write_listed(out, self.dir, listed, figures, &self.results, prices, claims)
    }

    fn write_appendix(&self, out: &Path, figures: &[FigureData]) -> Result<PathBuf, PageError> {
        let Definitions { experiments, catalogue, claims, prices, .. } = &self.defined;
        let content = page::Content {
            run: self.dir,
            experiments,
            figures: &Vec::from_iter(figures.iter().map(|data| (data, String::new()))),
            results: &self.results,
            claims: None,
            prices,
            stated_claims: claims,
        };
        page::appendix::write(out, &content, catalogue, WorkloadSource::Recorded(&self.workloads))
    }

    /// An experiment without figures of its own gets those that its points call for.
    fn note_unreadable_points(&self) {
        let has_run =
            |one: &&Experiment| self.results.iter().any(|own| own.trial.experiment == one.id);
        for one in self.defined.experiments.iter().filter(has_run) {
            if let Err(why) = one.check_points_with(WorkloadSource::Recorded(&self.workloads)) {
                (self.notice)(&format!("{}: figures may be left out: {why}", one.file));
            }
        }
    }

    /// Reads an experiment with the links that were the default when its trials ran, and without peaks
    /// if its trials are older than these.
    fn keep_former_defaults(&mut self) {
        let workloads = WorkloadSource::Recorded(&self.workloads);
        for experiment in &mut self.defined.experiments {
            let own = self.results.iter().filter(|result| result.trial.experiment == experiment.id);
            let has_peaks = own.clone().any(|result| result.trial.parameters().peak);
            let own = BTreeSet::from_iter(own.map(|result| result.trial.point_key()));
            if own.is_empty() {
                continue;
            }
            let known = |one: &Experiment| (&one.all_points_with(workloads) & &own).len();
            if !has_peaks && experiment.asks_for_peaks() {
                *experiment = experiment.clone().without_peaks();
                // Such a file also had other durations, which the folder's copy still has.
                let mut copies = kept::experiments_with(self.dir, workloads).into_iter();
                if let Some(copy) =
                    copies.find(|copy| copy.id == experiment.id && known(copy) > known(experiment))
                {
                    *experiment = copy;
                }
            }
            let former = experiment.clone().with_former_links();
            let [new, old] =
                [&*experiment, &former].map(|one| &one.all_points_with(workloads) & &own);
            if new.len() < old.len() && new.is_subset(&old) {
                *experiment = former;
            }
        }
    }

    /// Removes trials whose parameters are no longer in the file of their experiment, if other trials
    /// match the file. The file was changed after they ran, and figures would show both in the same
    /// points. The trials of an earlier sweep never stand for those of the present one.
    fn remove_stale(&mut self) {
        let workloads = WorkloadSource::Recorded(&self.workloads);
        for experiment in &self.defined.experiments {
            let (id, known) = (&experiment.id, experiment.all_points_with(workloads));
            let is_own = |result: &TrialResult| result.trial.experiment == *id;
            let is_known = |result: &TrialResult| known.contains(&result.trial.point_key());
            let has_known = self.results.iter().any(|result| is_own(result) && is_known(result));
            if has_known || Sweep::has_replaced_one(self.dir, experiment) {
                let left = self.results.extract_if(.., |one| is_own(one) && !is_known(one)).count();
                if left > 0 {
                    let what = "trials of other parameters than in its file are left out";
                    (self.notice)(&format!("{id}: {left} {what}"));
                }
            }
        }
    }

    /// Where runs with several seeds have measured the same repeat of a point, removes the trials of
    /// all but the last run of that experiment.
    fn remove_other_seeds(&mut self) -> Result<(), FolderError> {
        for (id, options) in page::RunState::read(self.dir)?.options {
            let seed = options.iter().find(|option| option.0 == "--seed");
            let Some(Ok(seed)) = seed.map(|option| option.1.parse()) else { continue };
            let is_other = |one: &TrialResult| {
                one.trial.experiment == id
                    && one.trial.parameters().seed != seed_of_repeat(seed, one.trial.repeat)
            };
            let (own, mut seen) =
                (self.results.iter().filter(|one| one.trial.experiment == id), BTreeSet::new());
            let is_mixed = self.results.iter().any(is_other)
                && !own
                    .into_iter()
                    .all(|one| seen.insert((one.trial.point_key(), one.trial.repeat)));
            if is_mixed {
                let left = self.results.extract_if(.., |one| is_other(one)).count();
                (self.notice)(&format!(
                    "{id}: {left} trials of other seeds than {seed} are left out; to draw them, \
                     run it with their --seed again"
                ));
            }
        }
        Ok(())
    }

    /// Refuses a run without any known experiment. If some are unknown, gives a notice, unless the
    /// user chose the experiments.
    fn check_known(&self, is_chosen: bool) -> Result<(), FolderError> {
        let ids: BTreeSet<&str> = self.results.iter().map(|one| &*one.trial.experiment).collect();
        let is_known = |id: &&str| self.defined.experiments.iter().any(|one| one.id == **id);
        let (known, unknown): (Vec<&str>, Vec<&str>) = ids.into_iter().partition(is_known);
        let problem = format!(
            "{}: no experiment file defines {}: give its path as --experiments",
            self.dir.display(),
            unknown.join(", ")
        );
        if known.is_empty() {
            return Err(FolderError::Other(problem));
        }
        if !unknown.is_empty() && !is_chosen {
            (self.notice)(&problem);
        }
        Ok(())
    }
}

/// The experiments with only the figures that `only` names, directly or by their experiment.
fn selected(all: &[Experiment], only: &[String]) -> Result<Vec<Experiment>, FolderError> {
    // A figure at the peak, and a load curve, are drawn with the figure that they belong to.
    let plain = |name: &str| {
        let of_twin = name.strip_suffix(crate::peak::ENDING).map(str::to_owned);
        let id = of_twin.or_else(|| load_curve::plain_id(name));
        let has_figure = |id: &str| all.iter().any(|one| one.has_figure(id));
        let is_own = has_figure(name) && !name.ends_with(crate::peak::ENDING);
        id.filter(|id| has_figure(id) && !is_own).unwrap_or_else(|| name.to_owned())
    };
    let names = Vec::from_iter(only.iter().map(|name| plain(name.trim())));
    let only = || names.iter().map(String::as_str);
    let is_known =
        |name: &&str| all.iter().any(|one| !one.figures.is_empty() && one.is_selected(all, name));
    if let Some(name) = only().find(|name| !is_known(name)) {
        // Suggests the figures of the experiment that the name begins with, or else all experiments.
        let start = name.split('-').next().unwrap_or_default();
        let near = all.iter().filter(|one| one.is_named(start));
        let near: Vec<&str> = near.flat_map(|one| &one.figures).map(|f| f.id.as_str()).collect();
        let every: Vec<&str> = all.iter().map(Experiment::name).collect();
        let known = if near.is_empty() { every } else { near }.join(", ");
        let problem = format!("--only {name}: no such figure or experiment; there are {known}");
        return Err(FolderError::Other(problem));
    }
    let mut chosen = all.to_vec();
    for (experiment, whole) in chosen.iter_mut().zip(all) {
        experiment.figures.retain(|figure| {
            only().any(|name| {
                whole.is_selected(all, name)
                    && (!whole.has_figure(name) || figure.id.eq_ignore_ascii_case(name))
            })
        });
    }
    Ok(chosen)
}

/// Of the many figures of a sweep, those that its reader opens first.
fn main_figures(figures: &[FigureData]) -> impl Iterator<Item = &str> {
    let own = figures.iter().filter(|one| one.experiment == "sweep").map(|one| one.id.as_str());
    let is_drawn = |id: &str| figures.iter().any(|one| one.id == id);
    let twin = own.clone().next().map(crate::peak::twin_id).filter(|twin| is_drawn(twin));
    let first = twin.or(own.clone().next().map(str::to_owned)).unwrap_or_default();
    own.filter(move |id| {
        [&first, "sweep-load-curve", "sweep-latency-distribution", "sweep-storage"].contains(id)
    })
}
