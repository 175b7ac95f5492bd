//! The commands that reproduce a figure, repeat a run, or add trials to it.

use super::experiment::measured;
use super::{CLAIM_REPEATS, ExperimentReport, Given, Run, option_value};
use crate::figures::Figure;
use crate::points::Point;
use distkv_experiment::folder::DEFAULT_EXPERIMENTS_DIR;
use distkv_experiment::{Experiment, PROFILES, kept, sets_repeats};
use distkv_store::system::quoting::shell_word;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The least number of repeats that the command for more trials asks for predictions, if the run has
/// had no such number.
const FIRST_CLAIM_REPEATS: u32 = 8;

/// An experiment, and the narrowest profile that has its measured points.
#[derive(Clone, Copy)]
struct Measured<'a> {
    experiment: &'a Experiment,
    profile: Option<&'static str>,
}

impl<'a> From<&ExperimentReport<'a>> for Measured<'a> {
    fn from(report: &ExperimentReport<'a>) -> Self {
        Self { experiment: report.experiment, profile: report.profile }
    }
}

pub(super) fn for_figure(run: &str, experiment: &ExperimentReport<'_>, figure: &Figure) -> String {
    let mut options = experiment.options.clone();
    options.push(given("--only", &figure.id));
    reproduce(&options, &second_folder(run))
}

/// The options of `experiment`, with as many repeats as its `points` have. `run.json` has only the
/// options of the last call.
pub(super) fn options_with_repeats(
    run: &Run<'_>,
    experiment: &Experiment,
    profile: Option<&'static str>,
    points: &[&Point<'_>],
) -> Vec<Given> {
    let mut options = common_options(run, &[Measured { experiment, profile }]);
    if let Some(repeats) = repeats(run, experiment, points) {
        options.retain(|(name, value)| {
            let gives_repeats = name == CLAIM_REPEATS || name == "--set" && sets_repeats(value);
            !gives_repeats
        });
        options.extend(repeats);
    }
    options
}

/// `repeats` for all points, and `--claim-repeats` for those that decide predictions. None if more
/// trials are to come, or if the runner chooses their number.
fn repeats(run: &Run<'_>, experiment: &Experiment, points: &[&Point<'_>]) -> Option<Vec<Given>> {
    if run.state.is_in_progress(&experiment.id) || run.efforts.precision(&experiment.id).is_some() {
        return None;
    }
    // Experiments with overrides decide no prediction.
    let decides = experiment.overridden.is_empty();
    let count = |point: &&Point<'_>| point.all_trials().map(|trial| trial.repeat() + 1).max();
    let is_needed = |point: &&&Point<'_>| run.claims.need(&point.first_trial().result().trial);
    let needed = points.iter().filter(|point| decides && is_needed(point));
    let for_predictions = needed.filter_map(count).max().unwrap_or(0);
    let least = points.iter().filter_map(count).min()?;
    let mut options = vec![given("--set", format!("repeats={least}"))];
    if for_predictions > least {
        options.push(given(CLAIM_REPEATS, for_predictions));
    }
    Some(options)
}

/// The command that adds trials to the run, so that more predictions are decided. A command reads only
/// one path of experiments: this one reads that of the first prediction.
pub(super) fn for_more(
    run: &Run<'_>,
    experiments: &[ExperimentReport<'_>],
    budget: Option<&str>,
) -> String {
    let path_of = |id: &str| run.state.option(id, "--experiments");
    let path = run.predictions.first().and_then(|first| path_of(&first.experiment));
    let chosen: Vec<Measured<'_>> = experiments
        .iter()
        .filter(|report| report.trial_count > 0 && path_of(&report.experiment.id) == path)
        .map(Measured::from)
        .collect();
    let chosen_experiments = || chosen.iter().map(|measured| measured.experiment);
    let mut options = common_options(run, &chosen);
    options.retain(|(name, _)| name != CLAIM_REPEATS && name != "--budget");
    // A whole profile names none of its experiments, and so draws only its own figures.
    let is_whole_profile = chosen_experiments().any(|experiment| {
        run.efforts.0.get(&experiment.id).is_some_and(|effort| effort.figures.is_some())
    });
    if chosen.len() < experiments.len() && !is_whole_profile {
        let ids: Vec<&str> =
            chosen_experiments().map(|experiment| experiment.id.as_str()).collect();
        options.push(given("--only", ids.join(",")));
    }
    if let Some(budget) = budget {
        options.push(given("--budget", budget));
    } else {
        let so_far = chosen_experiments()
            .filter_map(|experiment| run.state.option(&experiment.id, CLAIM_REPEATS))
            .filter_map(|count| count.parse::<u32>().ok())
            .filter(|count| *count > 0)
            .max();
        options.push(given(CLAIM_REPEATS, so_far.map_or(FIRST_CLAIM_REPEATS, |count| 2 * count)));
    }
    reproduce(&options, &run.name())
}

/// The commands that install DistKV, repeat the experiments that have trials, and check the outcome.
pub(super) fn to_repeat(run: &Run<'_>, experiments: &[ExperimentReport<'_>]) -> Vec<String> {
    let has_etcd = run.trials.iter().any(|trial| trial.parameters().store == "etcd");
    let features = if has_etcd { " --features etcd" } else { "" };
    let mut commands = vec![format!("cargo install --locked --path .{features}")];
    let mut calls: BTreeMap<Vec<Given>, Vec<&str>> = BTreeMap::new();
    for report in measured(experiments) {
        let options = common_options(run, &[report.into()]);
        calls.entry(options).or_default().push(report.experiment.name());
    }
    let first = run.name();
    let second = second_folder(&first);
    for (mut options, names) in calls {
        if !selects_exactly(run, &options, &names) {
            options.push(given("--only", names.join(",")));
        }
        commands.push(reproduce(&options, &second));
    }
    let has_predictions = run.predictions.iter().any(|prediction| !prediction.is_check);
    let claims = if has_predictions { " --claims" } else { "" };
    commands.push(format!("distkv compare {} {}{claims}", shell_word(first), shell_word(&second)));
    commands
}

/// True if `options` run the experiments with these `names`, and no others.
fn selects_exactly(run: &Run<'_>, options: &[Given], names: &[&str]) -> bool {
    let profile = option_value(options, "--profile").unwrap_or_default();
    let profile_has_these_names = |experiments: &[Experiment]| {
        let in_profile = experiments.iter().filter(|experiment| {
            let adjusted = Experiment::clone(experiment).under_profile(profile);
            !experiment.is_aside && adjusted.is_ok_and(|adjusted| adjusted.repeats > 0)
        });
        let expected: BTreeSet<&str> = in_profile.map(Experiment::name).collect();
        expected == names.iter().copied().collect()
    };
    // A copy of the default experiments lacks those that were not run, so ask the built-in ones.
    let default_dir = Path::new(DEFAULT_EXPERIMENTS_DIR);
    if option_value(options, "--experiments").is_none()
        && kept::in_place_of(run.dir, default_dir).is_some()
    {
        return Experiment::built_in().is_ok_and(|all| profile_has_these_names(&all));
    }
    profile_has_these_names(run.experiments)
}

/// The options that all `chosen` experiments were run with. If the profile is not among them, it is
/// derived from the trials, and `--set` from the experiments.
fn common_options(run: &Run<'_>, chosen: &[Measured<'_>]) -> Vec<Given> {
    let mut options = recorded_options(run, chosen);
    if option_value(&options, "--profile").is_none() {
        return derived_options(chosen);
    }
    let recorded = options.clone();
    for (name, path) in &mut options {
        if name == "--experiments"
            && let Some(copy) = kept::to_repeat(run.dir, Path::new(path), &recorded)
        {
            *path = Path::new(&run.name()).join(copy).display().to_string();
        }
    }
    if option_value(&options, "--experiments").is_none() && needs_default_copies(run) {
        let copies = kept::copies_of(Path::new(DEFAULT_EXPERIMENTS_DIR));
        options.insert(1, given("--experiments", Path::new(&run.name()).join(copies).display()));
    }
    options
}

/// True if the run's copies of the default experiments include one that is not built in.
fn needs_default_copies(run: &Run<'_>) -> bool {
    let copies = run.dir.join(kept::copies_of(Path::new(DEFAULT_EXPERIMENTS_DIR)));
    run.experiments.iter().any(|experiment| {
        Path::new(&experiment.file).starts_with(&copies) && !experiment.has_built_in_id()
    })
}

/// The options that `run.json` has for all `chosen` experiments.
fn recorded_options(run: &Run<'_>, chosen: &[Measured<'_>]) -> Vec<Given> {
    let lists: Option<BTreeSet<&Vec<Given>>> =
        chosen.iter().map(|measured| run.state.options.get(&measured.experiment.id)).collect();
    let lists = lists.unwrap_or_default();
    let mut common = lists.first().map(|first| (*first).clone()).unwrap_or_default();
    common.retain(|option| lists.iter().all(|list| list.contains(option)));
    common
}

fn derived_options(chosen: &[Measured<'_>]) -> Vec<Given> {
    let mut options = Vec::new();
    let profiles: Option<Vec<&str>> = chosen.iter().map(|measured| measured.profile).collect();
    // The widest profile includes the points of all narrower ones.
    if let Some(profiles) = profiles
        && let Some(widest) = PROFILES.into_iter().rev().find(|name| profiles.contains(name))
    {
        options.push(given("--profile", widest));
    }
    let assignments: BTreeSet<&String> =
        chosen.iter().flat_map(|measured| &measured.experiment.overridden).collect();
    options.extend(assignments.into_iter().map(|assignment| given("--set", assignment)));
    options
}

fn given(name: &str, value: impl ToString) -> Given {
    (name.to_owned(), value.to_string())
}

/// The folder for a repetition of the run in `first`.
fn second_folder(first: &str) -> String {
    format!("{}-again", first.trim_end_matches('/'))
}

fn reproduce(options: &[Given], out: &str) -> String {
    let options: String =
        options.iter().map(|(name, value)| format!(" {name} {}", shell_word(value))).collect();
    format!("distkv reproduce{options} --out {}", shell_word(out))
}
