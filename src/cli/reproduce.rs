//! `distkv reproduce`: runs the experiments and draws their figures.

mod plan_text;
mod setting;

pub(super) use plan_text::PlanStyle;

use self::setting::SettingArgs;
use super::output::notice;
use super::quantity;
use super::signals::{exit_if_signalled, while_reading_input};
use super::{CliError, EXPERIMENTS_DIR, check_experiments_exist};
use clap::ValueEnum;
use distkv_bench::CancelFlag;
use distkv_experiment::folder::without_study_file;
use distkv_experiment::guard::Alone;
use distkv_experiment::{
    Experiment, Plan, Request, Reuse, RunTally, Shaper, Share, TrialLauncher, in_user_namespace,
    is_writable_in_user_namespace,
};
use distkv_report::folder::{
    Definitions, LiveReport, RunFolder, Wanted, catalogue_at, catalogue_of_run,
};
use distkv_store::system::quoting::shell_word;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Run the experiments and draw their figures, or resume such a run.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv reproduce --profile quick\n  \
    distkv reproduce --list\n  \
    distkv reproduce --code 4+3 --rate 100mbit --value 32KiB\n  \
    distkv reproduce --experiments my-study\n  \
    distkv reproduce --only value-size,storage --out results/two\n  \
    distkv reproduce --only packet-loss --set value_bytes=65536 --set repeats=5\n  \
    distkv reproduce --only small-puts --budget 5m --precision 3%\n  \
    distkv reproduce --profile paper --only chapter --dry-run\n  \
    distkv reproduce --hosts hosts.toml\n\n\
    With another default point, or if --set gives a value that the experiment files do not\n\
    have, the results go to results/PROFILE-KEY=VALUE.")]
pub struct ReproduceArgs {
    /// Number of points and length of the trials
    #[arg(long, value_enum, default_value = "quick")]
    pub profile: ProfileName,
    /// Directory for results and figures [default: results/PROFILE, with a suffix for a study, its
    /// default point, --hosts and --set]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Experiment file, directory of such files, or study of 'distkv init'; if the default does not
    /// exist, the built-in experiments are used
    #[arg(long, value_name = "PATH", default_value = EXPERIMENTS_DIR)]
    pub experiments: PathBuf,
    /// List the experiments with their questions and predictions, and run nothing
    #[arg(long)]
    pub list: bool,
    /// With --list, include the engineering experiments, which no profile runs
    #[arg(long, requires = "list")]
    pub all: bool,
    /// Run only these experiments, such as value-size,storage, those of these figures, or the
    /// trials of these predictions; 'chapter' selects all sections, whose prefix 'chapter-' is
    /// optional
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub only: Vec<String>,
    #[command(flatten)]
    pub setting: Box<SettingArgs>,
    /// Override a parameter of every experiment, such as value=64KiB, delay=5ms or repeats=3, or
    /// with a list, as loss=0,1%,5%; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Time budget for all trials, such as 30m; the same command with a larger budget continues the
    /// run [default: 12m with quick; with paper, 2h and 90m more for the supplement]
    #[arg(long, value_name = "TIME", value_parser = quantity::budget, conflicts_with = "share")]
    pub budget: Option<Duration>,
    /// Add repeats until every confidence interval is within this distance of its estimate, such as
    /// 5% [default: 10% with quick, 5% with paper]
    #[arg(long, value_name = "PERCENT", conflicts_with = "share")]
    #[arg(value_parser = quantity::precision)]
    pub precision: Option<f64>,
    /// Minimum number of repeats of the trials that test a prediction; with this or '--set
    /// repeats=N', the run adds no repeats automatically
    #[arg(long, value_name = "N")]
    pub claim_repeats: Option<u32>,
    /// Seed of the workloads and of the order of the trials
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Also rerun trials that were measured on another kind of machine, and use the current
    /// calibration; the old results move to DIR/outdated
    #[arg(long)]
    pub fresh: bool,
    /// Keep using the results of earlier code or scripts, instead of measuring them again
    #[arg(long, conflicts_with = "fresh")]
    pub keep: bool,
    /// Run on the machines of this file instead of this one (see docs/machines.md)
    #[arg(long, value_name = "FILE")]
    pub hosts: Option<PathBuf>,
    /// Run one share of the trials, such as 2/4, while other processes run the others with the same
    /// --out; draw the figures with 'distkv plot' at the end
    #[arg(long, value_name = "NUMBER/COUNT")]
    pub share: Option<Share>,
    /// If another run is measuring on this machine, wait for it instead of failing
    #[arg(long)]
    pub wait: bool,
    /// Print the plan and the expected time, and run nothing
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ProfileName {
    /// A coarse evaluation chapter in twelve minutes
    Quick,
    /// The evaluation chapter in two hours and its supplement in 90 minutes, for results to publish
    Paper,
    /// The parameter grid of the thesis on a shared link, next to its published figures, in twenty
    /// minutes
    Thesis,
}

impl From<ReproduceArgs> for Request {
    fn from(args: ReproduceArgs) -> Self {
        let mut request = Self::new(match args.profile {
            ProfileName::Quick => "quick",
            ProfileName::Paper => "paper",
            ProfileName::Thesis => "thesis",
        });
        request.experiments = without_study_file(&args.experiments).to_owned();
        request.setting = args.setting.options();
        request.out = args.out;
        request.only = args.only;
        request.set = args.set;
        request.share = args.share;
        request.claim_repeats = args.claim_repeats;
        request.seed = args.seed;
        request.reuse = Reuse::of_options(args.keep, args.fresh);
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
    let ReproduceArgs { list, all, dry_run, wait, .. } = args;
    check_experiments_exist(&args.experiments)?;
    let request = Request::from(args);
    let mut defined = while_reading_input(|| Definitions::for_request(&request))?;
    if list {
        print_catalogue(&defined, all);
        return Ok(());
    }
    // A program that starts again in a user namespace would repeat the notices, so they wait.
    let notices = RefCell::new(Vec::new());
    let defer = |text: &str| notices.borrow_mut().push(text.to_owned());
    let planned = while_reading_input(|| defined.plan(request.clone(), &defer));
    if let Ok(plan) = &planned
        && request.hosts.is_none()
        && plan.trials.iter().any(|trial| trial.config.shaper == Shaper::Kernel)
    {
        gain_kernel_links(request.out.as_deref());
    }
    notices.take().iter().for_each(|text| notice(text));
    let mut plan = planned?;
    check_and_print(&plan, launcher, PlanStyle::Table)?;
    if dry_run {
        return Ok(());
    }
    let _locks = reserve(&plan, wait, cancel)?;
    if wait {
        // The other run may have measured some of these trials, and files may have changed.
        defined = Definitions::for_request(&request)?;
        plan = defined.plan(request, &|_| ())?;
    }
    plan_text::print_first_figures(&plan);
    run_plan(&plan, &defined, launcher, cancel)
}

/// Starts this program again in a user namespace, if that lets it create kernel links and write its
/// results to `out`. Otherwise it continues, and skips the trials that need those links.
pub(super) fn gain_kernel_links(out: Option<&Path>) {
    let Some(mut command) = in_user_namespace() else { return };
    let out = out.unwrap_or(Path::new("results"));
    if rustix::process::geteuid().is_root() && !is_writable_in_user_namespace(out) {
        return notice(&format!(
            "kernel links need a user namespace, in which root cannot write to {}; run as the \
             owner of that directory (with Docker: --user), or choose another --out",
            out.display()
        ));
    }
    notice("to set up its links, the run enters a user namespace with only a loopback interface");
    // The new program would not know of a signal that this one has received.
    exit_if_signalled();
    notice(&format!("cannot enter the user namespace: {}", command.exec()));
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
    match plan.reserve_in_turn(cancel, || notice("waiting for another run to finish"))? {
        Some(locks) => Ok(locks),
        None => bail!("stopped while waiting; nothing was run"),
    }
}

/// Plans a request, prints the plan, and refuses what cannot be run.
pub(super) fn plan_and_print(
    defined: &Definitions,
    request: Request,
    launcher: &dyn TrialLauncher,
    style: PlanStyle,
) -> Result<Plan, CliError> {
    let plan = defined.plan(request, &notice)?;
    check_and_print(&plan, launcher, style)?;
    Ok(plan)
}

fn check_and_print(
    plan: &Plan,
    launcher: &dyn TrialLauncher,
    style: PlanStyle,
) -> Result<(), CliError> {
    // A mistake in the text must not wait for the end of the run.
    catalogue_at(&plan.request.experiments, &notice)?;
    Definitions::check_figures(plan, &notice)?;
    plan_text::print(plan, style);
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
    Ok(())
}

/// Runs a plan and draws its report. The caller must hold its locks.
pub(super) fn run_plan(
    plan: &Plan,
    defined: &Definitions,
    launcher: &mut dyn TrialLauncher,
    cancel: &CancelFlag,
) -> Result<(), CliError> {
    let Plan { request, out, .. } = plan;
    if request.hosts.is_some() {
        for line in launcher.prepare(plan.needed_bytes())? {
            println!("{line}");
        }
    }
    plan.move_outdated(launcher)?;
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
        notice("the budget ran out during the first round; a larger --budget continues the run");
    }
    print_tally(plan, end.tally)?;
    if request.share.is_none() {
        let _text = catalogue_of_run(out, None, &|_| ())?.enter();
        let folder = RunFolder::read(out, None, plan.drawn(), &notice)?;
        folder.decide()?;
        let mut wanted = Wanted::default();
        wanted.paper = true;
        wanted.pdf = true;
        super::plot::print_drawn(&folder.draw(&wanted)?);
        let left = Vec::from_iter(plan.left_outdated()).join(", ");
        if !left.is_empty() {
            eprintln!(
                "warning: the report includes outdated trials of {left}, which this run did not \
                 select or had to skip; their code or inputs have changed since"
            );
        }
    }
    if let Some(violation) = plan.violation() {
        bail!(
            "the store returned an incorrect result, so keep this directory and report it: \
             {violation}"
        );
    }
    Ok(())
}

/// Prints each experiment with its question or title, and the names of its predictions. Those of a
/// supplement stand with the experiment of its file.
fn print_catalogue(Definitions { experiments, claims, .. }: &Definitions, is_all: bool) {
    let (engineering, profiled): (Vec<&Experiment>, Vec<&Experiment>) = experiments
        .iter()
        .filter(|experiment| experiment.supplement_of.is_none())
        .partition(|experiment| experiment.is_aside);
    let names = profiled.iter().chain(&engineering).map(|one| one.name().chars().count());
    let width = names.max().unwrap_or(0);
    let print_predictions = |label: &str, id: &str| {
        let own = claims.claims.iter().filter(|claim| claim.experiment == id && !claim.check);
        let names: Vec<&str> = own.map(|claim| claim.name.as_str()).collect();
        if !names.is_empty() {
            println!("{:width$}    {label}: {}", "", names.join(", "));
        }
    };
    let print = |experiment: &Experiment| {
        let Experiment { id, question, title, .. } = experiment;
        println!("{:width$}  {}", experiment.name(), question.as_ref().unwrap_or(title));
        print_predictions("predictions", id);
        for supplement in experiments.iter().filter(|one| one.supplement_of.as_ref() == Some(id)) {
            print_predictions("in the supplement", &supplement.id);
        }
    };
    profiled.into_iter().for_each(print);
    if is_all && !engineering.is_empty() {
        println!(
            "
Engineering experiments, which no profile runs:"
        );
        engineering.iter().copied().for_each(print);
    }
    println!(
        "
To run an experiment or test a prediction: distkv reproduce --only NAME"
    );
    if !is_all && !engineering.is_empty() {
        println!("To list the engineering experiments too: distkv reproduce --list --all");
    }
}

/// Prints how the trials have ended. A run that was stopped, or in which nothing counts, is an error.
fn print_tally(plan: &Plan, tally: RunTally) -> Result<(), CliError> {
    let RunTally { run, reused, shared, invalid, skipped, cancelled, .. } = tally;
    let results = format!("--results {}", shell_word(plan.out.display()));
    if let Some(counts) = tally_text(tally, plan.request.reuse) {
        println!("\n{counts}");
    }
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
        bail!("no trial produced a valid result: {}", details.join(", "));
    }
    if plan.request.share.is_some() {
        println!("when all shares are done: distkv claims {results} && distkv plot {results}");
    }
    Ok(())
}

/// The numbers of trials by how they have ended, without zeros. None if no trial has ended.
fn tally_text(tally: RunTally, reuse: Reuse) -> Option<String> {
    let counts = [
        (tally.run, "run"),
        (tally.shared, "shared between experiments"),
        (tally.reused, "reused"),
        (tally.invalid, "invalid"),
        (tally.skipped, "skipped"),
    ];
    let parts: Vec<String> = counts
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, what)| format!("{count} {what}"))
        .collect();
    if parts.is_empty() {
        return None;
    }
    let mut text = format!("Trials: {}.", parts.join(", "));
    if tally.foreign > 0 {
        let remedy = if reuse == Reuse::All {
            "without --keep, those of other code run again"
        } else {
            "--fresh reruns them"
        };
        text += &format!(" Other code or another machine measured {}; {remedy}.", tally.foreign);
    }
    Some(text)
}

#[cfg(all(test, mutants))]
mod tests {
    use super::*;
    use distkv_core::mutant::{Mutant, breaking};
    use distkv_experiment::ProcessLauncher;

    #[test]
    fn the_tally_has_no_counts_of_zero() {
        let tally = RunTally { run: 12, invalid: 1, ..RunTally::default() };
        assert_eq!(
            tally_text(tally, Reuse::Current).as_deref(),
            Some("Trials: 12 run, 1 invalid.")
        );
        assert_eq!(tally_text(RunTally::default(), Reuse::Current), None);
    }

    #[test]
    #[ignore = "long"]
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
        let (planted, reached) = breaking(&[Mutant::ReadsBeforeReadPoint], || run("planted"));
        assert!(reached > 0 && planted.as_ref().unwrap().is_err(), "{reached}");
        for ended in [planted.unwrap(), run("planted")] {
            assert!(ended.unwrap_err().to_string().contains("NOT LINEARIZABLE: key "));
        }
    }
}
