//! `distkv reproduce`: runs the experiments and draws their figures.

use super::CliError;
#[doc(hidden)]
pub use super::CliError as ReproduceError;
use super::EXPERIMENTS_DIR;
use super::output::notice;
use super::quantity;
use crate::experiment::effort::budget_text;
use crate::experiment::guard::Alone;
use crate::experiment::hosts::in_user_namespace;
use crate::experiment::runner::{self, RunTally};
use crate::experiment::share::Share;
use crate::experiment::trial::Shaper;
use crate::experiment::{CancelFlag, Experiment, Plan, Request, Trial, TrialLauncher};
use crate::report::folder::{Definitions, LiveReport, RunFolder, Wanted};
use clap::ValueEnum;
use distkv_store::system::quoting::shell_word;
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::time::Duration;

/// Run the experiments and draw their figures, or resume such a run.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv reproduce --profile quick\n  \
    distkv reproduce --list\n  \
    distkv reproduce --only value-size,storage --out results/two\n  \
    distkv reproduce --only packet-loss --set value_bytes=65536 --set repeats=5\n  \
    distkv reproduce --only small-puts --budget 5m --precision 3%\n  \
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
    /// Print the experiments with their questions and claims, and run nothing
    #[arg(long)]
    pub list: bool,
    /// Run only these experiments, such as value-size,storage, those of these figures, or the trials of
    /// these claims; an id such as E1 includes E1-storage and the like
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Override a parameter of every experiment, such as value=64KiB, delay=5ms or repeats=3, or
    /// with a list, as loss=0,1%,5%; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Time for all trials, such as 30m; the same command with a larger budget goes on from there
    /// [default: 12m with quick, 2h with paper]
    #[arg(long, value_name = "TIME", value_parser = quantity::budget, conflicts_with = "share")]
    pub budget: Option<Duration>,
    /// Repeats are added until intervals reach at most so far from their estimates, such as 5%
    /// [default: 10% with quick, 5% with paper]
    #[arg(long, value_name = "PERCENT", conflicts_with = "share")]
    #[arg(value_parser = quantity::precision)]
    pub precision: Option<f64>,
    /// Least number of repeats of trials that decide a claim; with this or '--set repeats=N' the
    /// numbers are fixed, and the run adds no repeats by itself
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
    /// If another run measures on this machine, wait for its end instead of failing
    #[arg(long)]
    pub wait: bool,
    /// Print the plan and the expected time, and run nothing
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ProfileName {
    /// Nine questions in thirteen minutes
    Quick,
    /// All questions in two hours, for results to publish
    Paper,
    /// The grid of the thesis on a shared link, beside its published figures, in twenty minutes
    Thesis,
}

impl From<ReproduceArgs> for Request {
    fn from(args: ReproduceArgs) -> Self {
        let mut request = Self::new(match args.profile {
            ProfileName::Quick => "quick",
            ProfileName::Paper => "paper",
            ProfileName::Thesis => "thesis",
        });
        request.experiments = args.experiments;
        request.out = args.out;
        request.only = args.only;
        request.set = args.set;
        request.share = args.share;
        request.claim_repeats = args.claim_repeats;
        request.seed = args.seed;
        request.fresh = args.fresh;
        request.hosts = args.hosts;
        request.budget = args.budget;
        request.precision = args.precision;
        request
    }
}

/// Runs the selected experiments through `launcher` until they are done or `cancel` is set.
pub fn run(
    args: ReproduceArgs,
    launcher: &mut dyn TrialLauncher,
    cancel: &CancelFlag,
) -> Result<(), CliError> {
    let defined = Definitions::read(&args.experiments)?;
    if args.list {
        print_catalogue(&defined);
        return Ok(());
    }
    let ReproduceArgs { dry_run, wait, .. } = args;
    let request = Request::from(args);
    if request.hosts.is_none() && !rustix::process::geteuid().is_root() {
        let trials = defined.plan(request.clone(), &|_| ())?.trials;
        if trials.iter().any(|trial| trial.parameters().shaper == Shaper::Kernel) {
            gain_kernel_links();
        }
    }
    let mut plan = plan_and_print(&defined, request.clone(), launcher)?;
    if dry_run {
        return Ok(());
    }
    let _locks = reserve(&plan, wait, cancel)?;
    if wait {
        // The other run may have measured some of these trials.
        plan = defined.plan(request, &|_| ())?;
    }
    run_plan(&plan, &defined, launcher, cancel)
}

/// Starts this program again in a user namespace, if that lets it make links of the kernel. Otherwise
/// it continues, and skips the trials that need them.
pub(super) fn gain_kernel_links() {
    if let Some(mut command) = in_user_namespace() {
        notice("for its links, the run enters a user namespace, which has only a loopback");
        notice(&format!("that failed: {}", command.exec()));
    }
}

/// Takes the locks of a plan. If it `waits`, it does so when the runs that have them have ended.
pub(super) fn reserve(
    plan: &Plan,
    waits: bool,
    cancel: &CancelFlag,
) -> Result<Vec<Alone>, CliError> {
    if !waits {
        return Ok(plan.reserve()?);
    }
    match plan.reserve_in_turn(cancel, || notice("waiting for the end of another run"))? {
        Some(locks) => Ok(locks),
        None => bail!("stopped while waiting; nothing was run"),
    }
}

/// Plans a request, prints the plan, and refuses what cannot be run.
pub(super) fn plan_and_print(
    defined: &Definitions,
    request: Request,
    launcher: &dyn TrialLauncher,
) -> Result<Plan, CliError> {
    let plan = defined.plan(request, &notice)?;
    Definitions::check_figures(&plan, &notice)?;
    println!("profile {}, seed {}", plan.request.profile, plan.request.seed);
    print_plan(&plan);
    print_done(&plan);
    plan.check()?;
    let mut counts_by_reason = BTreeMap::<String, usize>::new();
    for reason in plan.trials.iter().filter_map(|trial| launcher.skips(&trial.config)) {
        *counts_by_reason.entry(reason).or_default() += 1;
    }
    let skipped: usize = counts_by_reason.values().sum();
    if skipped > 0 && skipped == plan.trials.len() && plan.existing.is_empty() {
        let reasons: Vec<String> = counts_by_reason.into_keys().collect();
        bail!("no trial can run here: {}", reasons.join("; "));
    }
    for (reason, count) in counts_by_reason {
        println!("{count} of these trials will be skipped: {reason}");
    }
    Ok(plan)
}

/// Runs a plan and draws its report. The caller must hold its locks.
pub(super) fn run_plan(
    plan: &Plan,
    defined: &Definitions,
    launcher: &mut dyn TrialLauncher,
    cancel: &CancelFlag,
) -> Result<(), CliError> {
    let Plan { request, out, .. } = plan;
    print_first(plan);
    if request.hosts.is_some() {
        for line in launcher.prepare(plan.needed_bytes())? {
            println!("{line}");
        }
    }
    plan.claim_folder()?;
    let mut report = LiveReport::begin(plan, defined)?;
    for distortion in plan.distortions() {
        eprintln!("warning: {}", distortion.warning);
    }
    let end = plan.run(launcher, cancel, &mut report);
    let noted =
        report.end(end.as_ref().map_or(true, |end| end.tally.cancelled || end.is_cut_short));
    let end = end?;
    noted?;
    if end.is_cut_short {
        notice("the budget ran out within the first round; a larger --budget goes on from here");
    }
    print_tally(plan, end.tally)?;
    if request.share.is_none() {
        let folder = RunFolder::read(out, None, plan.drawn(), &notice)?;
        folder.decide()?;
        super::plot::print_drawn(&folder.draw(&Wanted::default())?);
    }
    if let Some(violation) = plan.violation() {
        bail!("the store gave a wrong answer, so keep this folder and report it: {violation}");
    }
    Ok(())
}

const FOREIGN: &str = "measured by another build of the program, or on another machine";

/// Prints each experiment with its name, id, and question or title, and the names of its claims.
fn print_catalogue(defined: &Definitions) {
    let Definitions { experiments, catalogue, claims, wordings, .. } = defined;
    let mut name_width = 0;
    let mut id_width = 0;
    for experiment in experiments {
        name_width = name_width.max(experiment.name().chars().count());
        id_width = id_width.max(experiment.id.chars().count());
    }
    let mut is_among_aside = false;
    for (experiment, entry) in experiments.iter().zip(&catalogue.entries) {
        if entry.is_aside && !is_among_aside {
            is_among_aside = true;
            println!("\nFor the store's engineers; no profile runs these:");
        }
        let about = entry.question.as_ref().unwrap_or(&experiment.title);
        println!("{:name_width$}  {:id_width$}  {about}", experiment.name(), experiment.id);
        let mut claim_names = Vec::new();
        for claim in &claims.claims {
            if claim.experiment == experiment.id && !claim.check {
                let name = wordings.get(&claim.id).and_then(|wording| wording.name.as_deref());
                claim_names.push(name.unwrap_or(&claim.id));
            }
        }
        if !claim_names.is_empty() {
            println!("{:name_width$}  {:id_width$}  claims: {}", "", "", claim_names.join(", "));
        }
    }
    println!("\nTo run an experiment or a claim: distkv reproduce --only NAME");
}

/// Prints how many planned trials are done already, and which builds have measured them.
fn print_done(plan: &Plan) {
    let (done, foreign) = plan.done();
    if !done.is_empty() {
        println!("there already: {} trials in {}", done.len(), plan.out.display());
    }
    if !foreign.is_empty() {
        let commits: BTreeSet<&str> = foreign
            .iter()
            .map(|result| result.provenance.commit.get(..8).unwrap_or("unknown"))
            .collect();
        let commits = commits.into_iter().collect::<Vec<_>>().join(", ");
        let what =
            if plan.request.fresh { "are run anew" } else { "are kept; --fresh runs them anew" };
        println!("{} of them {FOREIGN} (commit {commits}): they {what}", foreign.len());
    }
}

/// Prints how the trials have ended. A run that was stopped, or in which nothing counts, is an error.
fn print_tally(plan: &Plan, tally: RunTally) -> Result<(), CliError> {
    let RunTally { run, reused, shared, invalid, skipped, foreign, cancelled } = tally;
    let results = format!("--results {}", shell_word(plan.out.display()));
    let foreign_note = if foreign > 0 {
        format!("; {foreign} of them {FOREIGN}: --fresh runs them anew")
    } else {
        String::new()
    };
    println!(
        "\n{run} run, {shared} shared between experiments, {reused} there already, {invalid} \
         invalid, {skipped} skipped{foreign_note}"
    );
    if cancelled {
        bail!(
            "stopped; run the same command again to resume, or draw the figures so far with: \
             distkv plot {results}"
        );
    }
    if run + reused + shared == invalid && !plan.trials.is_empty() {
        let reasons = plan.invalid_reasons().into_iter().take(3);
        let mut details: Vec<_> =
            reasons.map(|(why, count)| format!("{count} invalid ({why})")).collect();
        if !details.is_empty() {
            details.push(format!("their files are in {}", plan.out.join("work").display()));
        }
        if skipped > 0 {
            details.push(format!("{skipped} skipped, for the reasons above"));
        }
        bail!("no trial gave a number that counts: {}", details.join(", "));
    }
    if plan.request.share.is_some() {
        println!("when all shares are done: distkv claims {results} && distkv plot {results}");
    }
    Ok(())
}

/// Prints a table of the planned trials with their expected time.
fn print_plan(plan: &Plan) {
    let Plan { experiments, trials, request, .. } = plan;
    let is_shared = runner::shared(trials);
    let mut count = 0;
    let mut total_seconds = 0;
    let mut measuring_seconds = 0;
    let width = experiments.iter().map(|experiment| experiment.name().len()).fold(11, usize::max);
    println!("{:width$}{:>7}{:>8}{:>9}   about", "experiment", "trials", "shared", "repeats");
    for experiment in experiments.iter().filter(|experiment| experiment.repeats > 0) {
        let mut new = Vec::new();
        let mut shared_count = 0;
        for (trial, is_shared) in trials.iter().zip(&is_shared) {
            if trial.experiment != experiment.id {
                continue;
            }
            if *is_shared {
                shared_count += 1;
            } else {
                new.push(trial.clone());
            }
        }
        let seconds = plan.expected_time(|trial| trial.experiment == experiment.id).as_secs();
        count += new.len();
        total_seconds += seconds;
        // Trials that will be skipped take no time.
        measuring_seconds += runner::measuring_time(&new).as_secs().min(seconds);
        let more = if plan.open.contains(&experiment.id) { "+" } else { "" };
        println!(
            "{:width$}{:>7}{:>8}{:>9}   {}   {}: {}",
            experiment.name(),
            new.len(),
            shared_count,
            format!("{}{more}", experiment.repeats),
            time_text(seconds),
            experiment.id,
            experiment.title
        );
    }
    let left_out = experiments.iter().filter(|experiment| experiment.repeats == 0);
    let left_out: Vec<&str> = left_out.map(Experiment::name).collect();
    if !left_out.is_empty() {
        println!("left out, unless --only names them: {}", left_out.join(", "));
    }
    println!("bytes of values: {}", value_sizes_text(trials));
    println!(
        "total: {} trials, {}, {} % of it measuring; it needs {} MiB of free disk",
        count,
        time_text(total_seconds).trim_start(),
        100 * measuring_seconds / total_seconds.max(1),
        plan.needed_bytes().div_ceil(1 << 20)
    );
    let unknown: BTreeSet<_> =
        trials.iter().filter_map(|trial| trial.parameters().store_of_unknown_start()).collect();
    for store in unknown {
        println!(
            "the time in which {store} starts is unknown, and comes on top for each of its trials"
        );
    }
    if !plan.open.is_empty() {
        println!(
            "+: then more repeats, until the answers are known to {} % or {} are spent",
            (request.wanted_precision() * 1e3).round() / 10.0,
            budget_text(request.allowed_time())
        );
    }
}

fn time_text(seconds: u64) -> String {
    format!("{:3} min {:02} s", seconds / 60, seconds % 60)
}

/// The distinct sizes of the trials' values, or their ranges, in ascending order.
fn value_sizes_text(trials: &[Trial]) -> String {
    let ranges: BTreeSet<[u64; 2]> = trials
        .iter()
        .map(Trial::parameters)
        .map(|point| point.value_range().unwrap_or([point.value_bytes; 2]))
        .collect();
    let mut texts = Vec::new();
    for [least, most] in ranges {
        texts.push(if least == most { least.to_string() } else { format!("{least} to {most}") });
    }
    texts.join(", ")
}

/// Prints where and when the first figures will appear.
fn print_first(plan: &Plan) {
    let Some(Trial { experiment: id, repeat, .. }) = plan.trials.first() else { return };
    let seconds =
        plan.expected_time(|trial| trial.experiment == *id && trial.repeat == *repeat).as_secs();
    let report = plan.out.join("report.html");
    println!("first figures: {id}, in about {seconds} s, in {}", report.display());
}

#[cfg(all(test, debug_assertions))]
mod tests {
    use super::*;
    use crate::experiment::launch::ProcessLauncher;
    use distkv_core::mutant::LaterMutant;

    #[test]
    fn a_planted_bug_fails_the_run_and_resuming_does_not_hide_it() {
        let dir = tempfile::tempdir().unwrap();
        let text = "id = 'X'\nrepeats = 1\n[fixed]\ntarget = 'sim'\nrecords = 3\nread_share = 0.5\n\
            duration_ms = 3000\nfailed_nodes = 1\npolicy = 'replicate'\nloss_percent = 20\n\
            [axes]\nread_from = ['leader', 'any']";
        std::fs::write(dir.path().join("x.toml"), text).unwrap();
        let run = |out: &str| {
            let mut request = Request::new("quick");
            request.experiments = dir.path().join("x.toml");
            request.out = Some(dir.path().join(out));
            let defined = Definitions::read(&request.experiments).unwrap();
            let plan = defined.plan(request, &|_| ()).unwrap();
            let mut launcher = ProcessLauncher::of_this_program().unwrap();
            run_plan(&plan, &defined, &mut launcher, &CancelFlag::default())
        };
        run("sound").unwrap();
        let (planted, reached) = LaterMutant::ReadsBeforeReadPoint.breaking(|| run("planted"));
        assert!(reached > 0 && planted.as_ref().unwrap().is_err(), "{reached}");
        for ended in [planted.unwrap(), run("planted")] {
            assert!(ended.unwrap_err().to_string().contains("NOT LINEARIZABLE: key "));
        }
    }
}
