//! `distkv sweep`: writes the experiment for some lists of values, and runs it as `reproduce` does.

use super::output::notice;
use super::reproduce::{PlanStyle, gain_kernel_links, plan_and_print, reserve, run_plan};
use super::signals::while_reading_input;
use super::{CliError, quantity};
use distkv_bench::CancelFlag;
use distkv_core::coding::NamedBackend;
use distkv_experiment::effort::Efforts;
use distkv_experiment::{
    DiskFailures, Parameters, Plan, Request, Reuse, Sweep, TrialLauncher, sets_repeats,
};
use distkv_report::folder::{Definitions, RunFolder, catalogue_of_run};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Compare erasure coding with replication under conditions that you choose.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  \
    distkv sweep --workload a,b --value 64KiB --rate 200mbit\n  \
    distkv sweep --code 2+1,3+2,6+3 --loss 0,1%,5% --value 64KiB --rate 200mbit --out mine\n  \
    distkv sweep --backend reed-solomon-erasure,reed-solomon-simd,rusty-erasure\n  \
    distkv sweep --tolerate 2 --workload cachelib\n  \
    distkv sweep --sites east-us,central-us,west-europe\n  \
    distkv sweep --nodes 3,5,9 --set target=sim --set placement=apart\n\n\
    All combinations of the lists are measured. Run the same command again to resume.")]
pub struct SweepArgs {
    /// Erasure codes as K+M, each on K+M nodes [default: 3+2]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    code: Vec<String>,
    /// Numbers of nodes; half of them, rounded down, hold parity: 2+2 on four nodes, 3+2 on five
    #[arg(long, value_name = "LIST", num_args = 1..)]
    nodes: Vec<String>,
    /// Packet loss between nodes, in percent: 0,1%,5%
    #[arg(long, value_name = "LIST", num_args = 1..)]
    loss: Vec<String>,
    #[arg(long, value_name = "LIST", num_args = 1.., help = super::cluster::backend_help())]
    backend: Vec<String>,
    #[arg(long, value_name = "LIST", num_args = 1..)]
    #[arg(help = super::policy_help(" [default: craft, which erasure-codes all values]"))]
    policy: Vec<String>,
    /// Sizes of the values, or of a workload's records: 512,4KiB,200kB [default: 64KiB, or the
    /// workload's own]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    value: Vec<String>,
    /// Write routes for values of 4 KiB or more: leader or any [default: leader]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    write_to: Vec<String>,
    /// Read routes: leader, any, or shards (direct reads) [default: leader]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    read_from: Vec<String>,
    /// Bandwidths per node, in Mbit/s: 200mbit,1gbit [default: 0, no limit]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    rate: Vec<String>,
    /// Scope of the bandwidth limit: duplex (each direction of each node), shared (all traffic
    /// together) or egress (only what each node sends) [default: duplex]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    links: Vec<String>,
    /// One-way delays between nodes, in milliseconds: 0,500us,5ms
    #[arg(long, value_name = "LIST", num_args = 1..)]
    delay: Vec<String>,
    /// Sites, assigned to the nodes round-robin, such as east-us,central-us,west-europe; repeat the
    /// option to compare placements (see docs/regions.md)
    #[arg(long, value_name = "LIST")]
    sites: Vec<String>,
    /// Table of round-trip times between your own sites [default: seven cloud regions]
    #[arg(long, value_name = "FILE", requires = "sites")]
    round_trips: Option<String>,
    /// Sites of the leader [default: the first of --sites]
    #[arg(long, value_name = "LIST", num_args = 1.., requires = "sites")]
    leader_site: Vec<String>,
    /// Sites of the clients [default: the first of --sites]
    #[arg(long, value_name = "LIST", num_args = 1.., requires = "sites")]
    client_site: Vec<String>,
    /// Numbers of clients [default: 8, followed by a search for each system's peak throughput]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    clients: Vec<String>,
    /// Workloads instead of the write-only default: traces, YCSB files, the letters a to f, or
    /// built-in ones such as cachelib
    #[arg(long, value_name = "LIST", num_args = 1..)]
    workload: Vec<String>,
    /// Replay a trace with its original timing, sped up by these factors: 1,10 [default: as fast as
    /// possible]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    speed: Vec<String>,
    /// Measure the steady state with this much data: 100MB,1GB [default: a fresh store with 8 MiB]
    #[arg(long, value_name = "LIST", num_args = 1..)]
    data: Vec<String>,
    /// Any other parameter of experiments, such as read_share=0,50% or target=sim; may be repeated
    #[arg(long, value_name = "KEY=LIST")]
    set: Vec<String>,
    /// Compare codes that tolerate this many failures; without --code they are chosen for you
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(0..32))]
    tolerate: Option<u8>,
    /// The code, policy or backend to compare with; 1+2 means three-way replication [default:
    /// replication with the same fault tolerance]
    #[arg(long, value_name = "NAME")]
    baseline: Option<String>,
    /// Annual failure rate of a disk, for the probability of data loss [default: 0.405%]
    #[arg(long, value_name = "SHARE", value_parser = quantity::failure_rate)]
    failure_rate: Option<f64>,
    /// Time until a failed disk is replaced and rebuilt, such as 12h [default: 6.5d]
    #[arg(long, value_name = "DAYS", value_parser = quantity::days)]
    replacement_time: Option<f64>,
    #[command(flatten)]
    axes: super::plot::AxesArgs,
    /// Directory for results and figures [default: one in results/ for each question]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Time budget for all trials; a larger budget continues an earlier run [default: 10m, or 5m
    /// with --clients, or 20m with --data]
    #[arg(long, value_name = "TIME", value_parser = quantity::budget)]
    budget: Option<Duration>,
    /// Add repeats until every throughput has this relative precision [default: 10%]
    #[arg(long, value_name = "PERCENT", value_parser = quantity::precision)]
    precision: Option<f64>,
    /// Seed of the workloads and of the order of the trials
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Also rerun trials that were measured on another kind of machine, and use the current
    /// calibration; the old results move to DIR/outdated
    #[arg(long)]
    fresh: bool,
    /// Keep using the results of earlier code or scripts, instead of measuring them again
    #[arg(long, conflicts_with = "fresh")]
    keep: bool,
    /// Run on the machines of this file instead of this one (see docs/machines.md)
    #[arg(long, value_name = "FILE")]
    pub hosts: Option<PathBuf>,
    /// If another run is measuring on this machine, wait for it instead of failing
    #[arg(long)]
    wait: bool,
    /// Print the experiment file, the expected time and the predicted results, and run nothing
    #[arg(long)]
    dry_run: bool,
}

impl SweepArgs {
    fn question(&self) -> Sweep {
        // The shell splits a list at its spaces. That may separate a number from its unit, so numbers
        // are joined by spaces again, and names by commas.
        let lists = [
            ("code", self.code.join(" ")),
            ("nodes", self.nodes.join(" ")),
            ("loss_percent", self.loss.join(" ")),
            ("backend", self.backend.join(",")),
            ("policy", self.policy.join(",")),
            ("value_bytes", self.value.join(" ")),
            ("write_to", self.write_to.join(",")),
            ("read_from", self.read_from.join(",")),
            ("rate_mbit", self.rate.join(" ")),
            ("links", self.links.join(",")),
            ("delay_ms", self.delay.join(" ")),
            ("sites", self.sites.join(";")),
            ("round_trips", self.round_trips.clone().unwrap_or_default()),
            ("leader_site", self.leader_site.join(",")),
            ("client_site", self.client_site.join(",")),
            ("clients", self.clients.join(" ")),
            ("workload", self.workload.join(",")),
            ("trace_speed", without_factor_signs(&self.speed.join(" "))),
            ("stored_bytes", self.data.join(" ")),
        ];
        let given = lists
            .iter()
            .filter(|(_, list)| !list.is_empty())
            .map(|(key, list)| format!("{key}={list}"));
        let default = DiskFailures::default();
        Sweep {
            set: given.chain(self.set.clone()).collect(),
            baseline: self.baseline.clone(),
            tolerate: self.tolerate,
            disks: DiskFailures {
                failure_rate: self.failure_rate.unwrap_or(default.failure_rate),
                replacement_days: self.replacement_time.unwrap_or(default.replacement_days),
            },
        }
    }

    /// The request for a run into the folder `out`, still without the path of its experiment.
    fn request(&self, out: &Path) -> Request {
        let mut request = Request::new("quick");
        request.out = Some(out.to_owned());
        request.hosts.clone_from(&self.hosts);
        request.budget = Some(self.budget.unwrap_or_else(|| self.default_budget()));
        request.has_default_budget = self.budget.is_none();
        request.precision = self.precision;
        request.seed = self.seed;
        request.reuse = Reuse::of_options(self.keep, self.fresh);
        request.set = self.set.iter().filter(|text| sets_repeats(text)).cloned().collect();
        request
    }

    fn default_budget(&self) -> Duration {
        let minutes = if !self.data.is_empty() {
            20
        } else if self.clients.is_empty() {
            // The load curve and the peak about double a trial's time.
            10
        } else {
            5
        };
        Duration::from_secs(60 * minutes)
    }
}

/// Runs the sweep through `launcher` until it is done or `cancel` is set.
pub fn run(
    args: SweepArgs,
    launcher: &mut dyn TrialLauncher,
    cancel: &CancelFlag,
) -> Result<(), CliError> {
    let sweep = args.question();
    // This comes first, because a pipe among the files can be read only once.
    if args.hosts.is_none() && sweep.asks_for_kernel_links() {
        gain_kernel_links(args.out.as_deref());
    }
    for loss in args.loss.join(" ").split(',').flat_map(quantity::percent) {
        loss.remark("--loss", "percent", |percent| percent > 0.0 && percent < 1.0);
    }
    refuse_offered_load(&args.rate.join(","))?;
    if args.hosts.is_none() {
        for backend in args.backend.join(",").split(',').flat_map(str::parse) {
            NamedBackend::check_processor(backend).map_err(CliError::new)?;
        }
    }
    let text = while_reading_input(|| sweep.experiment(&notice))?;
    if args.dry_run {
        println!("{text}");
    }
    let out = match &args.out {
        Some(out) => out.clone(),
        None => Sweep::default_folder(&text, args.hosts.as_deref()),
    };
    let mut request = args.request(&out);
    // The plan is made from a draft, so that a sweep that is refused, or only tried, leaves its folder
    // as it is.
    let draft = tempfile::tempdir().map_err(|error| {
        CliError::new(format!("{error}; set TMPDIR to a writable temporary directory"))
    })?;
    Definitions::prices_at(&out).map_err(CliError::new)?;
    request.experiments = Sweep::draft(&text, draft.path(), &out)?;
    let drafted = Definitions::read(&request.experiments)?;
    let contents = FolderContents::read(&out);
    let mut plan = plan_and_print(&drafted, request.clone(), launcher, PlanStyle::Brief)?;
    drop(draft);
    let wanted = args.axes.wanted();
    for experiment in &plan.experiments {
        experiment
            .asked_figures(plan.trials.iter(), wanted.x.as_deref(), &wanted.metrics)
            .map_err(CliError::new)?;
    }
    if args.dry_run {
        print_forecast(&plan);
        return Ok(());
    }
    let drafted_points = all_points(&drafted);
    let _locks = reserve(&plan, args.wait, cancel)?;
    request.experiments = Sweep::write(&text, &out)?;
    let defined = Definitions::read(&request.experiments)?;
    if FolderContents::read(&out) != contents || all_points(&defined) != drafted_points {
        // Another run has written here since the plan was made, or the trials have changed.
        plan = defined.plan(request, &|_| ())?;
    } else {
        replace_draft(&mut plan, request.experiments);
    }
    run_plan(&plan, &defined, launcher, cancel)?;
    if wanted.x.is_some() || !wanted.metrics.is_empty() {
        let _text = catalogue_of_run(&out, None, &|_| ())?.enter();
        let folder = RunFolder::read(&out, None, plan.drawn(), &notice)?;
        super::plot::print_drawn(&folder.draw(&wanted)?);
    }
    println!("experiment: {}", plan.request.experiments.display());
    Ok(())
}

/// Prints what the cost model expects of each point.
fn print_forecast(plan: &Plan) {
    let first_repeat = plan.trials.iter().filter(|trial| trial.repeat == 0);
    let points: Vec<&Parameters> = first_repeat.map(|trial| &trial.config).collect();
    // The cores of other hosts are unknown before the run.
    let cores = match plan.request.hosts {
        Some(_) => None,
        None => std::thread::available_parallelism().ok().map(usize::from),
    };
    print!("{}", distkv_report::forecast(&points, cores));
}

/// A list of factors such as `1x,2.5x` as plain numbers.
fn without_factor_signs(list: &str) -> String {
    let mut plain = String::new();
    for character in list.chars() {
        if character != 'x' || !plain.ends_with(|last: char| last.is_ascii_digit()) {
            plain.push(character);
        }
    }
    plain
}

/// Refuses operations per second, which are the `--rate` of `distkv bench`.
fn refuse_offered_load(rates: &str) -> Result<(), CliError> {
    for text in rates.split(',').filter(|text| quantity::rate(text).is_err()) {
        if let Some(load) = distkv_bench::units::rate(text) {
            bail!(
                "--rate {text}: the --rate of a sweep is a bandwidth, such as 200mbit; for an \
                 offered load, give --set offered_ops_per_s={load}"
            );
        }
    }
    Ok(())
}

/// The points of a sweep. They may differ from those of its draft: a workload file beside an
/// experiment's file takes precedence over one of the same name in the working directory, and a
/// file may be edited while the sweep waits.
fn all_points(definitions: &Definitions) -> Vec<BTreeSet<String>> {
    definitions.experiments.iter().map(distkv_experiment::Experiment::all_points).collect()
}

/// What a plan reads from its folder, in a form that is cheap to compare.
#[derive(PartialEq)]
struct FolderContents {
    efforts: Option<Efforts>,
    /// The files of the results, each with the time of its last change.
    results: BTreeMap<PathBuf, Option<SystemTime>>,
}

impl FolderContents {
    /// Ignores errors, which the planning reports.
    fn read(out: &Path) -> Self {
        let mut results = BTreeMap::new();
        if let Ok(entries) = std::fs::read_dir(out.join("trials")) {
            for entry in entries.flatten() {
                results
                    .insert(entry.path(), entry.metadata().and_then(|file| file.modified()).ok());
            }
        }
        Self { efforts: Efforts::read(out).ok(), results }
    }
}

/// Lets a plan that was made from the draft refer to the sweep's `file`.
fn replace_draft(plan: &mut Plan, file: PathBuf) {
    for experiment in plan.files.iter_mut().chain(&mut plan.experiments) {
        experiment.file = file.display().to_string();
    }
    plan.request.experiments = file;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_spellings_of_bench_are_accepted_or_explained() {
        assert_eq!(without_factor_signs("1x,2.5x 10 max"), "1,2.5 10 max");
        assert!(refuse_offered_load("").is_ok() && refuse_offered_load("500,1Gbit/s").is_ok());
        let error = refuse_offered_load("10mbit,5k/s").unwrap_err().to_string();
        assert!(error.contains("offered_ops_per_s=5000"), "{error}");
    }
}
