//! `distkv claims`: decides each claim from the results of a run.

use super::output::notice;
use super::{CliError, check_experiments_exist};
use distkv_report::folder::RunFolder;
use std::path::PathBuf;

/// Test the predictions of the experiments against the results of a run.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv claims\n  distkv claims --results results/paper\n\n\
    Writes the verdicts to DIR/claims.json and DIR/claims.md, and those of the harness's sanity\n\
    checks to DIR/checks.md. The predictions and their thresholds are in\n\
    experiments/claims/claims.toml; without that file, the built-in ones are used.")]
pub struct ClaimsArgs {
    /// Results directory of 'distkv reproduce'
    #[arg(long, value_name = "DIR", default_value = "results/quick")]
    pub results: PathBuf,
    /// Experiment file, or directory of such files, with their predictions in claims/claims.toml
    /// [default: those that the run was made with]
    #[arg(long, value_name = "PATH")]
    pub experiments: Option<PathBuf>,
}

pub fn run(args: &ClaimsArgs) -> Result<(), CliError> {
    if let Some(path) = &args.experiments {
        check_experiments_exist(path)?;
    }
    let folder = RunFolder::read(&args.results, args.experiments.as_deref(), |_| true, &notice)?;
    let [claims, checks] = folder.decide()?;
    print!("{claims}");
    if !checks.is_empty() {
        print!("\nSanity checks of the harness:\n\n{checks}");
    }
    Ok(())
}
