//! The `distkv` command line: arguments to calls, errors to exit codes.
//!
//! Each subcommand is a module with its arguments and a `run`. Exit codes: 0 for success, 1 for a
//! failure, which is printed to standard error, and 2 for invalid arguments, or for input that
//! `check` and `compare` cannot judge. The doc comments of arguments are the help texts.

#[macro_use]
mod output;
#[macro_use]
mod error;

mod admin;
mod agent;
mod bench;
mod bench_steps;
mod calibrate;
mod carry;
mod check;
mod claims;
mod cluster;
mod compare;
mod explain;
mod failover;
mod help;
mod init;
mod keys;
mod kv;
#[cfg(feature = "manual")]
mod manual;
mod node;
mod plot;
mod proxy;
mod quantity;
mod reproduce;
mod salvage;
mod signals;
mod sim;
mod status;
mod supervise;
mod sweep;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use distkv_core::config::{ClusterConfig, NamedPolicy, Policy};
use distkv_core::types::Code;
use distkv_experiment::{Fleet, ProcessLauncher, TrialLauncher};
use distkv_store::system::distance::stretched;
use distkv_store::system::process::{own_program, restore_name};
use distkv_store::system::quoting::{abridged, shell_word};
pub use error::CliError;
use signals::{cancel_on_signal, cancel_or_exit_on_signal, exit_at_once, exit_with, on_stop};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

/// A distributed key-value store (Multi-Paxos with erasure coding) and its benchmark harness.
#[derive(Debug, Parser)]
#[command(version, about, after_help = EXAMPLES)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Cluster(cluster::ClusterArgs),
    Node(node::NodeArgs),
    Proxy(proxy::ProxyArgs),
    Keys(keys::KeysArgs),
    Kv(kv::KvArgs),
    Status(status::StatusArgs),
    Bench(Box<bench::BenchArgs>),
    Failover(failover::FailoverArgs),
    Calibrate(calibrate::CalibrateArgs),
    Claims(claims::ClaimsArgs),
    Compare(compare::CompareArgs),
    Explain(explain::ExplainArgs),
    Check(check::CheckArgs),
    Admin(admin::AdminArgs),
    Export(carry::ExportArgs),
    Import(carry::ImportArgs),
    Salvage(salvage::SalvageArgs),
    Sim(Box<sim::SimArgs>),
    Reproduce(reproduce::ReproduceArgs),
    Init(init::InitArgs),
    Sweep(Box<sweep::SweepArgs>),
    #[command(hide = true)]
    Agent(agent::AgentArgs),
    #[command(hide = true)]
    Supervise(supervise::SuperviseArgs),
    Plot(plot::PlotArgs),
    #[cfg(feature = "manual")]
    #[command(hide = true, after_help = "Example:\n  distkv manual .")]
    Manual(manual::ManualArgs),
}

impl Command {
    /// True if the command installs its own handlers for Ctrl-C and SIGTERM.
    const fn handles_signals(&self) -> bool {
        match self {
            Self::Cluster(_)
            | Self::Node(_)
            | Self::Proxy(_)
            | Self::Bench(_)
            | Self::Failover(_)
            | Self::Calibrate(_)
            | Self::Export(_)
            | Self::Import(_)
            | Self::Salvage(_)
            | Self::Sim(_)
            | Self::Reproduce(_)
            | Self::Sweep(_)
            | Self::Agent(_)
            | Self::Supervise(_) => true,
            Self::Keys(_)
            | Self::Kv(_)
            | Self::Status(_)
            | Self::Claims(_)
            | Self::Compare(_)
            | Self::Explain(_)
            | Self::Check(_)
            | Self::Admin(_)
            | Self::Init(_)
            | Self::Plot(_) => false,
            #[cfg(feature = "manual")]
            Self::Manual(_) => false,
        }
    }
}

/// The directory in which `distkv cluster` writes the cluster file, and other commands look for it.
pub const DEFAULT_CLUSTER_DIR: &str = "distkv-cluster";

/// The directory of the experiment files, relative to the root of a checkout.
pub const EXPERIMENTS_DIR: &str = distkv_experiment::folder::DEFAULT_EXPERIMENTS_DIR;

/// Refuses a mistyped `--experiments`, which would select the built-in experiments.
fn check_experiments_exist(path: &Path) -> Result<(), CliError> {
    if !path.exists() && path != Path::new(EXPERIMENTS_DIR) {
        bail!("{}: no such file or directory", path.display());
    }
    Ok(())
}

pub fn main() -> ExitCode {
    distkv_experiment::provenance::set_build(crate::build_info::describe);
    restore_name();
    let matches = help::arranged(Cli::command()).try_get_matches();
    let parsed =
        matches.and_then(|matches| Cli::from_arg_matches(&matches)).unwrap_or_else(|error| {
            let plain = error.to_string();
            if error.use_stderr() && abridged(&plain) != plain {
                eprintln!("{}", plain.trim_end());
                std::process::exit(error.exit_code());
            }
            error.exit()
        });
    match run(parsed.command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            if !error.is_reported() {
                eprintln!("error: {error}");
            }
            ExitCode::from(error.exit_code())
        }
    }
}

fn run(command: Command) -> Result<(), CliError> {
    if rustix::process::getpid().is_init() && !command.handles_signals() {
        // The kernel applies no default action to process 1, the first process of a container.
        on_stop(|signal| exit_with(signal))?;
    }
    match command {
        Command::Cluster(args) => cluster::run(&args, &cancel_on_signal()?)?,
        Command::Node(args) => node::run(args)?,
        Command::Proxy(args) => proxy::run(&args, &cancel_on_signal()?)?,
        Command::Keys(args) => keys::run(&args)?,
        Command::Kv(args) => kv::run(&args)?,
        Command::Status(args) => status::run(&args)?,
        Command::Bench(args) => bench::run(&args, &cancel_on_signal()?)?,
        Command::Failover(args) => failover::run(&args, &cancel_on_signal()?)?,
        Command::Claims(args) => claims::run(&args)?,
        Command::Compare(args) => compare::run(&args)?,
        Command::Explain(args) => explain::run(&args)?,
        Command::Calibrate(args) => {
            let (cancel, mut launcher) = (cancel_on_signal()?, launcher(args.hosts.as_deref())?);
            calibrate::run(&args, &mut *launcher, &cancel)?;
        }
        Command::Check(args) => check::run(&args)?,
        Command::Admin(args) => admin::run(&args)?,
        Command::Export(args) => carry::run_export(&args, &cancel_or_exit_on_signal()?)?,
        Command::Import(args) => carry::run_import(&args, &cancel_or_exit_on_signal()?)?,
        Command::Salvage(args) => {
            on_stop(|_| exit_at_once())?;
            salvage::run(&args)?;
        }
        Command::Sim(args) => sim::run(&args, &cancel_on_signal()?)?,
        Command::Reproduce(args) => {
            let (cancel, mut launcher) = (cancel_on_signal()?, launcher(args.hosts.as_deref())?);
            reproduce::run(args, &mut *launcher, &cancel)?;
        }
        Command::Sweep(args) => {
            let (cancel, mut launcher) = (cancel_on_signal()?, launcher(args.hosts.as_deref())?);
            sweep::run(*args, &mut *launcher, &cancel)?;
        }
        Command::Agent(args) => agent::run(&args)?,
        Command::Supervise(args) => supervise::run(&args)?,
        Command::Init(args) => init::run(&args)?,
        Command::Plot(args) => plot::run(args)?,
        #[cfg(feature = "manual")]
        Command::Manual(args) => manual::run(&args, Cli::command())?,
    }
    Ok(())
}

/// The launcher of trials: on this machine, or on the machines of a hosts file.
fn launcher(hosts: Option<&Path>) -> Result<Box<dyn TrialLauncher>, CliError> {
    Ok(match hosts {
        Some(file) => Box::new(Fleet::new(file)?),
        None => Box::new(ProcessLauncher::of_this_program()?.with_supervisor()),
    })
}

/// The file of this program, which is also started for each node.
fn this_program() -> Result<PathBuf, CliError> {
    own_program().map_err(|error| {
        CliError::new(format_args!("cannot find the path of this binary: {error}"))
    })
}

/// The time for which a command waits for an answer: the `given` one, or ten seconds, which grow with
/// the distances in the cluster.
fn deadline(given: Option<quantity::Quantity>, cluster: &ClusterConfig) -> Duration {
    let usual = stretched(cluster.timing.election(), Duration::from_secs(10));
    given.map_or(usual, quantity::Quantity::seconds)
}

/// The help text of an option that names a policy.
fn policy_help(default: &str) -> String {
    let names: Vec<_> = NamedPolicy::all().map(NamedPolicy::name).collect();
    format!("Replication policy: {}{default}", names.join(", "))
}

/// The code written as K+M in `text`, or else the policy's default for a cluster of `nodes`.
fn code_of(text: Option<&str>, policy: Policy, nodes: u8) -> Result<Code, CliError> {
    let k = u8::try_from(policy.default_k(u32::from(nodes))).unwrap_or(u8::MAX);
    Ok(match text {
        Some(text) => text.parse()?,
        None => Code::new(k, nodes.saturating_sub(k))?,
    })
}

/// The given cluster file, or the default one.
fn cluster_file(given: Option<&PathBuf>) -> PathBuf {
    let default =
        || Path::new(DEFAULT_CLUSTER_DIR).join(distkv_store::node::launcher::CLUSTER_FILE);
    given.cloned().unwrap_or_else(default)
}

/// The option that names a cluster file in a printed command; empty for the default file.
fn cluster_option(file: &Path) -> String {
    if file == cluster_file(None) {
        return String::new();
    }
    format!(" --cluster {}", shell_word(file.display()))
}

const EXAMPLES: &str = "\
Examples:
  Run two YCSB workloads with erasure coding and with replication (one minute):
    distkv sweep --workload a,b --value 64KiB --rate 200mbit --budget 1m
  Run the built-in experiments and draw their figures (twelve minutes):
    distkv reproduce --profile quick
  Start five nodes on this machine; then, in another terminal, write and read a key:
    distkv cluster --nodes 5 --code 3+2
    distkv kv put hello world
    distkv kv get hello

'distkv COMMAND -h' shows the common options of a command, and --help all of them.";

#[cfg(test)]
mod tests {
    use super::*;

    /// The calls of this program in a shell script, split into words.
    fn calls(text: &str) -> Vec<Vec<String>> {
        let mut found = Vec::new();
        for line in text.replace("\\\n", " ").lines() {
            let line = line.trim_start().trim_start_matches("$ ");
            let is_call = line.starts_with("distkv ") && !line.contains("$(");
            if !is_call {
                continue;
            }
            let (mut words, mut word, mut quote) = (Vec::new(), String::new(), None);
            for letter in line.chars() {
                match (quote, letter) {
                    (Some(open), letter) if letter == open => quote = None,
                    (None, '\'' | '"') => quote = Some(letter),
                    (None, '#' | '|' | '>' | '<' | ';' | '&') if word.is_empty() => break,
                    (None, ' ') if word.is_empty() => {}
                    (None, ' ') => words.push(std::mem::take(&mut word)),
                    _ => word.push(letter),
                }
            }
            words.extend((!word.is_empty()).then_some(word));
            found.push(words);
        }
        found
    }

    #[test]
    fn every_command_in_the_manual_and_in_examples_is_understood() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let folders = ["docs", "docs/internals"].map(|folder| root.join(folder));
        let pages = folders.iter().flat_map(|folder| std::fs::read_dir(folder).unwrap());
        let pages = pages.map(|page| page.unwrap().path());
        let pages = pages.filter(|page| page.extension().is_some_and(|end| end == "md"));
        let mut texts: Vec<(String, String)> = Vec::new();
        for page in pages.chain([root.join("README.md")]) {
            let text = std::fs::read_to_string(&page).unwrap();
            // Every second part stands between code fences.
            let code = text.split("```").skip(1).step_by(2).collect();
            texts.push((page.display().to_string(), code));
        }
        for command in Cli::command().get_subcommands() {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            texts.push((format!("help of {}", command.get_name()), help));
        }
        let mut count = 0;
        for (place, text) in texts {
            for call in calls(&text) {
                count += 1;
                if let Err(error) = Cli::try_parse_from(&call) {
                    panic!("{place}: {}: {error}", call.join(" "));
                }
            }
        }
        assert!(count > 100, "{count} calls were found");
    }

    #[test]
    fn the_command_line_is_consistent() {
        help::arranged(Cli::command()).debug_assert();
    }

    #[test]
    fn every_subcommand_shows_examples() {
        for command in Cli::command().get_subcommands() {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            assert!(help.contains("Example"), "{} has no example", command.get_name());
        }
    }
}
