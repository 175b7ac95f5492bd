//! Prints the plan of a run before it begins.

use distkv_experiment::effort::{budget_text, exact_budget_text};
use distkv_experiment::{Experiment, Plan, Reuse, Trial, measuring_time};
use distkv_report::terminal_table;
use std::collections::BTreeSet;

/// How much of a plan is printed.
#[derive(Clone, Copy, Debug)]
pub(in crate::cli) enum PlanStyle {
    /// A row for each experiment, and their total.
    Table,
    /// Two lines, for the single experiment of a sweep.
    Brief,
}

/// Prints the planned trials with their expected time.
pub(super) fn print(plan: &Plan, style: PlanStyle) {
    match style {
        PlanStyle::Table => print_table(plan),
        PlanStyle::Brief => print_brief(plan),
    }
    let unknown: BTreeSet<_> =
        plan.trials.iter().filter_map(|trial| trial.config.store_of_unknown_start()).collect();
    for store in unknown {
        println!("the estimate excludes the startup time of {store} in each of its trials");
    }
    print_outdated(plan);
}

/// Prints where and when the first figures will appear.
pub(super) fn print_first_figures(plan: &Plan) {
    let Some(Trial { experiment: id, repeat, .. }) = plan.trials.first() else { return };
    let seconds =
        plan.expected_time(|trial| trial.experiment == *id && trial.repeat == *repeat).as_secs();
    let report = plan.out.join("report.html");
    println!("first figures: {id}, in about {seconds} s, in {}", report.display());
}

fn print_brief(plan: &Plan) {
    let done = plan.kept().count();
    let mut parts = vec![trials_text(plan.trials.len())];
    if done > 0 {
        parts[0] += &format!(" ({done} done)");
    }
    let left = plan.expected_time_left(|_| true);
    if !left.is_zero() {
        parts.push(format!("about {}", time_text(left.as_secs().max(1))));
        parts.extend(disk_text(plan));
    }
    let ranges = value_ranges(&plan.trials);
    let sizes = ranges.iter().flatten();
    if let (Some(least), Some(most)) = (sizes.clone().min(), sizes.max()) {
        parts.push(format!("values of {} B", range_text([*least, *most])));
    }
    println!("Plan: {}.", parts.join(", "));
    let repeats = if plan.open.is_empty() {
        String::new()
    } else {
        format!("More repeats until {}. ", goal_text(plan))
    };
    println!("{repeats}Live report: {}", plan.out.join("report.html").display());
}

/// An experiment in the table of a plan.
struct Row<'a> {
    experiment: &'a Experiment,
    /// The trials that do not take their result from another experiment.
    own: Vec<Trial>,
    shared_count: usize,
    seconds: u64,
}

fn rows<'a>(plan: &'a Plan) -> Vec<Row<'a>> {
    let running = plan.experiments.iter().filter(|experiment| experiment.repeats > 0);
    let row = |experiment: &'a Experiment| {
        let is_of_it = |trial: &Trial| trial.experiment == experiment.id;
        Row {
            experiment,
            own: plan.own_trials().filter(|trial| is_of_it(trial)).cloned().collect(),
            shared_count: plan.shared_trials().filter(|trial| is_of_it(trial)).count(),
            seconds: plan.expected_time(is_of_it).as_secs(),
        }
    };
    running.map(row).collect()
}

fn print_table(plan: &Plan) {
    println!("profile {}, seed {}", plan.request.profile, plan.request.seed);
    let rows = rows(plan);
    let shared = if rows.iter().any(|row| row.shared_count > 0) { "shared" } else { "" };
    let count_text = |count: usize| if count == 0 { String::new() } else { count.to_string() };
    let headings = ["experiment", "trials", shared, "repeats", "expected time", ""];
    let mut table = vec![headings.map(str::to_owned)];
    for Row { experiment, own, shared_count, seconds } in &rows {
        let more = if plan.open.contains(&experiment.id) { "+" } else { "" };
        table.push([
            experiment.name().to_owned(),
            count_text(own.len()),
            count_text(*shared_count),
            format!("{}{more}", experiment.repeats),
            time_text(*seconds),
            experiment.title.clone(),
        ]);
    }
    print!("{}", terminal_table(table, &[1, 2, 3, 4]));
    let omitted = plan
        .experiments
        .iter()
        .filter(|experiment| experiment.repeats == 0 && experiment.supplement_of.is_none());
    let omitted: Vec<&str> = omitted.map(Experiment::name).collect();
    if !omitted.is_empty() {
        println!("omitted unless --only names them: {}", omitted.join(", "));
    }
    let sizes: Vec<String> = value_ranges(&plan.trials).into_iter().map(range_text).collect();
    println!("value sizes in bytes: {}", sizes.join(", "));
    println!("total: {}", total_text(plan, &rows));
    if !plan.open.is_empty() {
        println!("+: more repeats until {}", goal_text(plan));
    }
    print_writes(plan, &rows);
    let done = plan.kept().count();
    if done > 0 {
        println!("already measured: {} in {}", trials_text(done), plan.out.display());
    }
}

/// Prints how much the trials will wear the disks, if that is worth knowing.
fn print_writes(plan: &Plan, rows: &[Row<'_>]) {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let trials = rows.iter().flat_map(|row| &row.own);
    let gigabytes = trials.map(|trial| trial.config.written_bytes(cores)).sum::<f64>() / 1e9;
    if gigabytes >= 1.0 {
        let more = if plan.open.is_empty() { "" } else { ", and more with further repeats" };
        println!("written to disk: roughly {gigabytes:.0} GB{more}");
    }
}

fn total_text(plan: &Plan, rows: &[Row<'_>]) -> String {
    let seconds: u64 = rows.iter().map(|row| row.seconds).sum();
    // Trials that will be skipped take no time.
    let measuring_seconds: u64 =
        rows.iter().map(|row| measuring_time(&row.own).as_secs().min(row.seconds)).sum();
    let mut parts =
        vec![trials_text(rows.iter().map(|row| row.own.len()).sum()), time_text(seconds)];
    if measuring_seconds > 0 {
        parts.push(format!("{} % of it measuring", 100 * measuring_seconds / seconds));
    }
    parts.extend(disk_text(plan));
    parts.join(", ")
}

/// Prints what has changed since the existing trials were measured, and what becomes of them.
fn print_outdated(plan: &Plan) {
    let action = if plan.request.reuse == Reuse::All {
        "kept, but never paired with new trials"
    } else {
        "to be measured again, unless you add --keep"
    };
    for changed in BTreeSet::from_iter(plan.outdated.values()) {
        let trials = trials_text(plan.outdated.values().filter(|own| *own == changed).count());
        println!("{trials} from before a change of {changed}: {action}");
    }
}

/// The precision and the budget at which the run stops adding repeats.
fn goal_text(plan: &Plan) -> String {
    let percent = (plan.request.wanted_precision() * 1e3).round() / 10.0;
    let budget = match plan.request.budget {
        Some(given) => exact_budget_text(given),
        None => budget_text(plan.allowed_time()),
    };
    let goal = format!("±{percent} % or {budget}");
    match plan.allowed_time_of_chapter() {
        Some(time) => format!("{goal}, of which the chapter gets the first {}", budget_text(time)),
        None => goal,
    }
}

fn disk_text(plan: &Plan) -> Option<String> {
    let mib = plan.needed_bytes().div_ceil(1 << 20);
    (mib > 0).then(|| format!("{mib} MiB of disk"))
}

fn trials_text(count: usize) -> String {
    if count == 1 { "1 trial".to_owned() } else { format!("{count} trials") }
}

fn time_text(seconds: u64) -> String {
    match (seconds / 60, seconds % 60) {
        (0, seconds) => format!("{seconds} s"),
        (minutes, 0) => format!("{minutes} min"),
        (minutes, seconds) => format!("{minutes} min {seconds:02} s"),
    }
}

/// The smallest and largest value size of each trial.
fn value_ranges(trials: &[Trial]) -> BTreeSet<[u64; 2]> {
    let points = trials.iter().map(|trial| &trial.config);
    points.map(|point| point.value_range().unwrap_or([point.value_bytes; 2])).collect()
}

fn range_text([least, most]: [u64; 2]) -> String {
    if least == most { least.to_string() } else { format!("{least} to {most}") }
}
