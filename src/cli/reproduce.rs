//! `distkv reproduce`: runs the experiments and draws their figures.

use super::CliError;
#[doc(hidden)]
pub use super::CliError as ReproduceError;
use super::overrides::Overrides;
use super::reporting_launcher::ReportingLauncher;
use super::results::read_with_notices;
use super::{EXPERIMENTS_DIR, claims, plot};
use crate::experiment::folder::folder_of;
use crate::experiment::runner::{self, Reuse, RunTally};
use crate::experiment::share::Share;
use crate::experiment::spec::Experiment;
use crate::experiment::trial::TrialTarget;
use crate::experiment::{CancelFlag, Trial, TrialLauncher, conditions, guard, provenance};
use crate::report::page::Given;
use crate::report::result::TrialResult;
use crate::report::{figure, findings, summary};
use clap::ValueEnum;
use distkv_store::system::quoting::shell_word;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Run the experiments and draw their figures; run it again to resume after an interruption.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv reproduce --profile quick\n  \
    distkv reproduce --only E1,E3 --out results/e1e3\n  \
    distkv reproduce --only E5 --set value_bytes=65536 --set repeats=5\n  \
    distkv reproduce --profile paper --dry-run\n  \
    distkv reproduce --hosts hosts.toml\n\n\
    If --set gives a value that the experiment files do not have, the results go to\n\
    results/PROFILE-KEY=VALUE, and the titles of the figures name the change.")]
pub struct ReproduceArgs {
    /// Number of points and length of the trials
    #[arg(long, value_enum, default_value = "quick")]
    pub profile: ProfileName,
    /// Directory for results and figures [default: results/PROFILE, with a suffix for --hosts and
    /// --set]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Experiment file, or directory of such files; if missing, the built-in ones are used
    #[arg(long, value_name = "PATH", default_value = EXPERIMENTS_DIR)]
    pub experiments: PathBuf,
    /// Run only these experiments, such as E1,E3, or those of these figures; E1 includes E1-storage
    /// and the like
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Override a parameter of every experiment, such as value=64KiB, loss=1%, delay=5ms or repeats=3;
    /// may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Least number of repeats of trials that decide a claim [default: 8 with '--profile paper', unless
    /// repeats is set]
    #[arg(long, value_name = "N")]
    pub claim_repeats: Option<u32>,
    /// Seed of the workloads and of the order of the trials
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Run trials again that another build or another machine has measured; their old results go to
    /// DIR/replaced
    #[arg(long)]
    pub fresh: bool,
    /// Run on the machines of this file instead of this one (see docs/machines.md)
    #[arg(long, value_name = "FILE")]
    pub hosts: Option<PathBuf>,
    /// Run one share of the trials, such as 2/4, while other processes run the others with the same
    /// --out; draw the figures with 'distkv plot' at the end
    #[arg(long, value_name = "NUMBER/COUNT")]
    pub share: Option<Share>,
    /// Print the plan and the expected time, and run nothing
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ProfileName {
    /// About ten minutes on two cores
    Quick,
    /// Several hours, for results to publish
    Paper,
}

impl ProfileName {
    const fn name(self) -> &'static str {
        match self {
            Self::Quick => "quick",
            Self::Paper => "paper",
        }
    }
}

impl ReproduceArgs {
    /// The options that determine the trials; `needed` is the number of repeats for claims.
    fn options(&self, needed: u32) -> Vec<Given> {
        let option = |name: &str, value: String| (name.to_owned(), value);
        let mut options = vec![option("--profile", self.profile.name().to_owned())];
        if self.experiments != Path::new(EXPERIMENTS_DIR) {
            options.push(option("--experiments", self.experiments.display().to_string()));
        }
        options.extend(self.set.iter().map(|set| option("--set", set.clone())));
        options.push(option("--claim-repeats", needed.to_string()));
        options.push(option("--seed", self.seed.to_string()));
        let hosts = self.hosts.iter().map(|file| option("--hosts", file.display().to_string()));
        options.extend(hosts);
        options
    }

    /// Claims are tested together, with a correction for their number. Three pairs of trials hardly
    /// ever decide one.
    fn default_claim_repeats(&self) -> u32 {
        let is_set = self.set.iter().any(|text| text.trim_start().starts_with("repeats"));
        if self.profile == ProfileName::Paper && !is_set { 8 } else { 0 }
    }
}

/// Runs the selected experiments through `launcher` until they are done or `cancel` is set.
#[expect(clippy::needless_pass_by_value, reason = "the shape of every subcommand")]
pub fn run(
    args: ReproduceArgs,
    launcher: &mut dyn TrialLauncher,
    cancel: &CancelFlag,
) -> Result<(), CliError> {
    let (experiments, overrides) = selected(&args)?;
    let hosts = args.hosts.as_ref().and_then(|file| file.file_stem());
    let hosts = hosts.map_or_else(String::new, |stem| format!("-{}", stem.to_string_lossy()));
    let name = format!("{}{hosts}{}", args.profile.name(), overrides.suffix());
    let out = args.out.clone().unwrap_or_else(|| Path::new("results").join(name));
    let claims = claims::of_files(folder_of(&args.experiments))?;
    let needed = args.claim_repeats.unwrap_or_else(|| args.default_claim_repeats());
    // Experiments with overrides decide no claim, so their trials need no extra repeats.
    let needs = |trial: &Trial| !overrides.is_of(&trial.experiment) && claims.need(trial);
    let trials = runner::plan(&experiments, args.seed, needed, needs)?;
    check_plan(&args, &experiments, &trials)?;
    check_figures(&args.experiments, &experiments, &overrides)?;
    let trials = if let Some(share) = args.share { share.of(trials) } else { trials };
    println!("profile {}, seed {}", args.profile.name(), args.seed);
    print_plan(&experiments, &trials);
    let folder = out.join("trials");
    let existing = if folder.is_dir() { read_with_notices(&folder)? } else { vec![] };
    let planned: BTreeSet<String> = trials.iter().map(Trial::id).collect();
    let results = format!("--results {}", shell_word(out.display()));
    print_existing(&existing, &planned, &out, args.fresh);
    // Figures would mix the results of one machine with those of several.
    if existing.iter().any(|one| one.provenance.hosts.is_empty() == args.hosts.is_some()) {
        let out = out.display();
        bail!("{out}: results of one machine and of several cannot be mixed: give another --out");
    }
    if args.dry_run {
        return Ok(());
    }
    let _alone = guard::alone()?;
    print_first(&trials, &out);
    if args.hosts.is_some() {
        let disk_bytes = guard::largest_bytes(trials.iter().map(|trial| &trial.config));
        launcher.prepare(disk_bytes)?.iter().for_each(|line| println!("{line}"));
    }
    overrides
        .note(&out, &experiments, |id| existing.iter().any(|one| one.trial.experiment == id))?;
    let reuse = if args.fresh { Reuse::Own } else { Reuse::All };
    let folders = (out.as_path(), args.experiments.as_path());
    let own = Some(trials.as_slice()).filter(|_| args.share.is_none());
    let mut launcher = ReportingLauncher::new(launcher, folders, own);
    launcher.begin(&experiments, &args.options(needed))?;
    if args.hosts.is_none() {
        warn_of_machine(&trials, &out);
    }
    let tally = runner::run_reusing(reuse, &trials, &mut launcher, &out, cancel);
    let ended = launcher.end(tally.as_ref().map_or(true, |tally| tally.cancelled));
    let RunTally { run, reused, shared, invalid, skipped, foreign, cancelled } = tally?;
    ended?;
    println!(
        "{run} run, {shared} shared between experiments, {reused} there already, {invalid} \
         invalid, {skipped} skipped"
    );
    if foreign > 0 {
        println!("{foreign} of them {FOREIGN}: --fresh runs them anew");
    }
    if cancelled {
        bail!(
            "stopped; run the same command again to resume, or draw the figures so far with: \
             distkv plot {results}"
        );
    }
    if run + reused + shared == invalid && !trials.is_empty() {
        bail!("no trial gave a number that counts: {}", reasons(&out, &planned, skipped));
    }
    if args.share.is_some() {
        println!("when all shares are done: distkv claims {results} && distkv plot {results}");
        return Ok(());
    }
    // Uses only the planned points of this run's experiments, and all results of other experiments.
    let mut drawn = planned;
    drawn.extend(known_trials(&experiments, args.seed, &existing));
    if overrides == Overrides::default() && !args.set.is_empty() {
        // `--set` has only selected trials of the files, and the others still count.
        let whole = ReproduceArgs { set: Vec::new(), ..args.clone() };
        drawn.extend(known_trials(&selected(&whole)?.0, args.seed, &existing));
    }
    let figures = plot::draw(&out, |result| {
        drawn.contains(&result.id)
            || !experiments.iter().any(|own| own.id == result.trial.experiment)
    })?;
    print!("{}", summary::brief(&figures));
    println!("report: {}", out.join("report.html").display());
    println!("summary: {}", out.join("summary.md").display());
    Ok(())
}

const FOREIGN: &str = "measured by another build of the program, or on another machine";

/// Refuses a plan that would run nothing, and experiments in `--only` that have no trial.
fn check_plan(
    args: &ReproduceArgs,
    experiments: &[Experiment],
    trials: &[Trial],
) -> Result<(), CliError> {
    let has_any = |id: &String| trials.iter().any(|trial| trial.experiment == *id);
    let idle = experiments.iter().map(|experiment| &experiment.id).filter(|id| !has_any(id));
    let idle: Vec<&str> = idle.map(String::as_str).collect();
    if !idle.is_empty() && (trials.is_empty() || !args.only.is_empty()) {
        let why = "by its axes and repeats, it has none in this profile";
        bail!("no trial to run: {}: {why}", idle.join(", "));
    }
    let notes: Option<BTreeSet<_>> = trials.iter().map(|one| one.config.not_simulated()).collect();
    if let Some(notes) = notes {
        let notes: Vec<String> = notes.into_iter().collect();
        bail!("no trial to run: {}", notes.join("; "));
    }
    Ok(())
}

/// Refuses a figure that cannot be drawn, and names those that this run will not draw whole.
fn check_figures(
    path: &Path,
    experiments: &[Experiment],
    overrides: &Overrides,
) -> Result<(), CliError> {
    let mut planned: Vec<Experiment> =
        experiments.iter().filter(|one| one.repeats > 0).cloned().collect();
    overrides.let_follow(&mut planned);
    for file in Experiment::all_in(path)? {
        let Some(planned) = planned.iter().find(|one| one.id == file.id) else { continue };
        let notices =
            figure::check_plan(planned, &file).map_err(CliError::in_file(file.file.as_ref()))?;
        notices.iter().for_each(|notice| eprintln!("{notice}"));
    }
    Ok(())
}

/// Warns of conditions of this machine that will distort the trials.
fn warn_of_machine(trials: &[Trial], out: &Path) {
    let mut real = trials.iter().filter(|trial| trial.config.target != TrialTarget::Sim).peekable();
    if real.peek().is_some() {
        let machine = provenance::collect(out);
        let use_disk = real.any(|trial| trial.config.uses_disk());
        for distortion in
            conditions::distortions(&machine, &conditions::withheld(&machine), use_disk)
        {
            eprintln!("warning: {}", distortion.warning);
        }
    }
}

/// The ids of the trials of `experiments`, with as many repeats as `existing` results have. Earlier
/// calls may have run more repeats, which still count.
fn known_trials(experiments: &[Experiment], seed: u64, existing: &[TrialResult]) -> Vec<String> {
    let ids = |experiment: &Experiment| {
        let own = existing.iter().filter(|one| one.trial.experiment == experiment.id);
        let repeats = own.map(|one| one.trial.repeat + 1).max().unwrap_or(0);
        let trials = Experiment { repeats, ..experiment.clone() }.trials(seed);
        trials.unwrap_or_default().iter().map(Trial::id).collect::<Vec<_>>()
    };
    experiments.iter().flat_map(ids).collect()
}

/// Prints how many planned trials are done already, and which builds have measured them.
fn print_existing(
    existing: &[TrialResult],
    planned: &BTreeSet<String>,
    out: &Path,
    is_fresh: bool,
) {
    let valid = existing.iter().filter(|one| one.is_valid() && planned.contains(&one.id));
    let valid: Vec<&TrialResult> = valid.collect();
    if valid.is_empty() {
        return;
    }
    println!("there already: {} trials in {}", valid.len(), out.display());
    let now = provenance::collect(out);
    let is_foreign = |one: &&&TrialResult| !runner::is_of_same_build(&one.provenance, &now);
    let foreign: Vec<_> = valid.iter().filter(is_foreign).collect();
    if foreign.is_empty() {
        return;
    }
    let commits: BTreeSet<&str> =
        foreign.iter().map(|one| one.provenance.commit.get(..8).unwrap_or("unknown")).collect();
    let commits = commits.into_iter().collect::<Vec<_>>().join(", ");
    let count = foreign.len();
    let what = if is_fresh { "they are run anew" } else { "they are kept; --fresh runs them anew" };
    println!("{count} of them {FOREIGN} (commit {commits}): {what}");
}

/// Why the planned trials do not count, the most frequent reason first.
fn reasons(out: &Path, planned: &BTreeSet<String>, skipped: usize) -> String {
    let results = read_with_notices(&out.join("trials")).unwrap_or_default();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for result in results.iter().filter(|result| planned.contains(&result.id)) {
        *counts.entry(result.invalid_reasons.first().map_or("", String::as_str)).or_default() += 1;
    }
    let mut counts: Vec<(&str, usize)> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let mut said: Vec<String> = counts
        .iter()
        .take(3)
        .map(|(reason, count)| format!("{count} invalid ({reason})"))
        .collect();
    if !said.is_empty() {
        said.push(format!("their files are in {}", out.join("work").display()));
    }
    if skipped > 0 {
        said.push(format!("{skipped} skipped, for the reasons above"));
    }
    said.join(", ")
}

/// Prints a table of the planned trials with their expected time.
fn print_plan(experiments: &[Experiment], trials: &[Trial]) {
    let is_shared = runner::shared(trials);
    let time = |seconds: u64| format!("{:3} min {:02} s", seconds / 60, seconds % 60);
    let (mut count, mut total, mut measuring) = (0, 0, 0);
    println!("{:11}{:>7}{:>8}{:>9}   about", "experiment", "trials", "shared", "repeats");
    for experiment in experiments.iter().filter(|experiment| experiment.repeats > 0) {
        let own = trials.iter().zip(&is_shared).filter(|(one, _)| one.experiment == experiment.id);
        let (shared, new): (Vec<_>, Vec<_>) = own.partition(|(_, is_shared)| **is_shared);
        let new: Vec<Trial> = new.into_iter().map(|(trial, _)| trial.clone()).collect();
        let seconds = runner::estimated_time(&new).as_secs();
        count += new.len();
        total += seconds;
        measuring += runner::measuring_time(&new).as_secs();
        println!(
            "{:11}{:>7}{:>8}{:>9}   {}   {}",
            experiment.id,
            new.len(),
            shared.len(),
            experiment.repeats,
            time(seconds),
            experiment.title
        );
    }
    let left_out = experiments.iter().filter(|experiment| experiment.repeats == 0);
    let left_out: Vec<&str> = left_out.map(|experiment| experiment.id.as_str()).collect();
    if !left_out.is_empty() {
        println!("left out, unless --only names them: {}", left_out.join(", "));
    }
    println!(
        "total: {} trials, {}, {} % of it measuring; it needs {} MiB of free disk",
        count,
        time(total).trim_start(),
        100 * measuring / total.max(1),
        guard::needed_bytes(trials).div_ceil(1 << 20)
    );
}

/// Prints where and when the first figures will appear.
fn print_first(trials: &[Trial], out: &Path) {
    let Some(Trial { experiment: id, repeat, .. }) = trials.first() else { return };
    let is_first = |trial: &&Trial| (&trial.experiment, trial.repeat) == (id, *repeat);
    let first: Vec<Trial> = trials.iter().filter(is_first).cloned().collect();
    let seconds = runner::estimated_time(&first).as_secs();
    let report = out.join("report.html");
    println!("first figures: {id}, in about {seconds} s, in {}", report.display());
}

fn selected(args: &ReproduceArgs) -> Result<(Vec<Experiment>, Overrides), CliError> {
    let mut all = Experiment::all_in(&args.experiments)?;
    if !args.experiments.exists() && args.experiments != Path::new(EXPERIMENTS_DIR) {
        eprintln!("{}: not found; using the built-in experiments", args.experiments.display());
    }
    // Experiments that answer a reader's first questions run first.
    all.sort_by_key(|experiment| findings::rank(&experiment.id));
    let only: Vec<&str> = args.only.iter().map(|name| name.trim()).collect();
    for name in &only {
        if !all.iter().any(|experiment| experiment.is_selected(&all, name)) {
            let known = all.iter().map(|experiment| experiment.id.clone()).collect::<Vec<_>>();
            bail!("no experiment '{name}'; there are {}", known.join(", "));
        }
    }
    let mut overrides = Overrides::default();
    let mut chosen = Vec::new();
    for experiment in &all {
        let is_named = |name: &&str| experiment.is_selected(&all, name);
        if only.is_empty() || only.iter().any(is_named) {
            let mut experiment = experiment.clone().under_profile(args.profile.name())?;
            // An experiment that the profile leaves out runs if `--only` names it, and only then:
            // `--set repeats` must not bring E20, which needs hosts, into a run on one machine.
            let is_left_out = experiment.repeats == 0 && only.is_empty();
            experiment.repeats = experiment.repeats.max(1);
            overrides.apply(&mut experiment, &args.set)?;
            if is_left_out {
                experiment.repeats = 0;
            }
            chosen.push(experiment);
        }
    }
    for assignment in &args.set {
        let mut taken = chosen.iter().map(|experiment| experiment.has_taken(assignment));
        if !taken.any(|is_taken| is_taken.unwrap_or(true)) {
            bail!(
                "{assignment}: no trial would use it, because another setting overrides it: omit it"
            );
        }
    }
    Ok((chosen, overrides))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The built-in experiments that `quick` runs with these options, and their repeats.
    fn chosen(only: &[&str], set: &[&str]) -> Vec<(String, u32)> {
        let owned = |texts: &[&str]| texts.iter().map(ToString::to_string).collect();
        let args = ReproduceArgs {
            profile: ProfileName::Quick,
            out: None,
            experiments: PathBuf::from("no-such-folder"),
            only: owned(only),
            set: owned(set),
            claim_repeats: None,
            seed: 1,
            fresh: false,
            hosts: None,
            share: None,
            dry_run: true,
        };
        let all = selected(&args).unwrap().0.into_iter();
        all.filter(|one| one.repeats > 0).map(|one| (one.id, one.repeats)).collect()
    }

    #[test]
    fn more_repeats_bring_in_no_experiment_that_the_profile_leaves_out() {
        let usual = chosen(&[], &[]);
        assert!(usual.iter().all(|(id, _)| id != "E20"));
        let thrice: Vec<_> = usual.into_iter().map(|(id, _)| (id, 3)).collect();
        assert_eq!(chosen(&[], &["repeats=3"]), thrice);
        assert_eq!(chosen(&["E20"], &["repeats=3"]), [("E20".to_owned(), 3)]);
    }

    #[test]
    fn a_figure_selects_its_experiment_and_an_experiment_its_parts_too() {
        let selected_by = |name: &str| -> Vec<String> {
            chosen(&[name], &[]).into_iter().map(|(id, _)| id).collect()
        };
        assert_eq!(selected_by("e18"), ["E18", "E18-size"]);
        assert_eq!(selected_by("e18-throughput"), ["E18"]);
        assert_eq!(selected_by("E18-size-throughput"), ["E18-size"]);
        assert_eq!(selected_by("E18-e18-throughput"), ["E18"], "as in a report");
        assert_eq!(selected_by("E12-reads"), ["E12-reads"], "a figure and an experiment");
    }
}
