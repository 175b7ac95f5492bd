//! `distkv explain`: shows each throughput beside its bound, its prediction and its bottleneck.

use super::CliError;
use super::output::notice;
use distkv_report::folder::RunFolder;
use std::path::PathBuf;

/// Show what limits each point of a run, and what the cost model predicts for it.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv explain results/quick\n  \
    distkv explain results/quick chapter-rivals\n  \
    distkv explain results/quick chapter-rivals --point 3\n\n\
    A run with several experiments gets a line for each, unless you name one. No file is changed.")]
pub struct ExplainArgs {
    /// Results directory of 'distkv reproduce' or 'distkv sweep'
    #[arg(value_name = "DIR", default_value = "results/quick")]
    results: PathBuf,
    /// The experiment or section whose points are listed
    experiment: Option<String>,
    /// Show the link, the CPU and the disk of each node at the point with this number
    #[arg(long, value_name = "N")]
    point: Option<usize>,
}

pub fn run(args: &ExplainArgs) -> Result<(), CliError> {
    let folder = RunFolder::read(&args.results, None, |_| true, &notice)?;
    print!("{}", folder.explain(args.experiment.as_deref(), args.point).map_err(CliError::new)?);
    Ok(())
}
