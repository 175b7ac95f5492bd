//! `distkv compare`: tells which points got worse between two runs, and which claims were reproduced.

use super::CliError;
use super::EXPERIMENTS_DIR;
use super::output::notice;
use distkv_experiment::atomic_file::{check_writable, write_generated};
use distkv_experiment::metric::Metric;
use distkv_report::folder::{Definitions, compare_points, compare_predictions, compare_verdicts};
use distkv_report::{
    Agreement, CompareVerdict, Criterion, Prices, RunComparison, reproduction_table,
};
use std::path::{Path, PathBuf};

/// Compare two runs: regressions, and which predictions were reproduced.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv compare results/before results/after\n  \
    distkv compare results/published results/paper --claims\n  \
    distkv compare results/a results/b --metric put_p99 --threshold 10%\n  \
    distkv compare results/before results/after --again results/before-again\n\nIn CI, make both \
    runs with the same --seed and at least three repeats. --again distinguishes a regression from \
    a machine that has become slower.\nExit codes: 0 no point is worse, 1 some point is worse, \
    2 the runs cannot be compared. With --claims, 1 means that a prediction was not reproduced.")]
pub struct CompareArgs {
    /// Results directory of the first run, from 'distkv reproduce'
    pub first: PathBuf,
    /// Results directory of the second run
    pub second: PathBuf,
    /// Compare only the predictions, which have the same points in every profile
    #[arg(long, conflicts_with_all = ["again", "metric", "threshold", "prices"])]
    pub claims: bool,
    /// List all points and predictions, and not only those that have changed
    #[arg(long)]
    pub all: bool,
    /// A prediction is not reproduced if its confidence intervals show that the ratios differ by
    /// more than this
    #[arg(long, value_name = "PERCENT", default_value = "15%", value_parser = percent)]
    pub tolerance: f64,
    /// A second run of the first build, to measure the machine's noise
    #[arg(long, value_name = "DIR")]
    pub again: Option<PathBuf>,
    /// Metric to compare, such as throughput, put_p99, get_p50 or cpu_per_operation
    #[arg(long, default_value = "throughput")]
    pub metric: Metric,
    /// Smaller differences count as equal
    #[arg(long, value_name = "PERCENT", default_value = "5%", value_parser = percent)]
    pub threshold: f64,
    /// Also list the cost of an operation at each point, with the prices of CPU, disk and network in
    /// this file [without FILE: experiments/claims/prices.toml]
    #[arg(long, value_name = "FILE")]
    pub prices: Option<Option<PathBuf>>,
    /// Write the comparison to this file, as JSON
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// The error has exit code 1 when the second run falls short, and 2 when the runs cannot be compared.
pub fn run(args: &CompareArgs) -> Result<(), CliError> {
    if args.claims {
        let count = judge_claims(args).map_err(|error| error.with_exit_code(2))?;
        if count > 0 {
            bail!("the second run did not reproduce {count} of the predictions");
        }
        return Ok(());
    }
    let comparison = print_changes(args).map_err(|error| error.with_exit_code(2))?;
    let exit_code = explain_failure(args, &comparison);
    println!("{}", comparison.tally());
    exit_code.map_or(Ok(()), |code| Err(CliError::reported(code)))
}

/// Prints which claims were reproduced, and returns the number of those that were not.
fn judge_claims(args: &CompareArgs) -> Result<usize, CliError> {
    let rows = compare_predictions(&args.first, &args.second, args.tolerance)?;
    let count = |agreement: Agreement| rows.iter().filter(|row| row.agreement == agreement).count();
    if count(Agreement::NotMeasured) == rows.len() {
        bail!(
            "the runs have no prediction in common: measure some with 'distkv reproduce --only \
             NAME', without --set; 'distkv reproduce --list' prints their names"
        );
    }
    print!("{}", reproduction_table(&rows));
    if let Some(file) = &args.json {
        write_generated(file, (serde_json::to_string_pretty(&rows)? + "\n").as_bytes())?;
    }
    if count(Agreement::Reproduced) + count(Agreement::NotReproduced) == 0 {
        bail!(
            "no prediction has enough paired trials for a verdict: continue the runs with a \
             larger --budget"
        );
    }
    Ok(count(Agreement::NotReproduced))
}

/// Compares the points of the runs, and prints all of the comparison except its tally.
fn print_changes(args: &CompareArgs) -> Result<RunComparison, CliError> {
    let CompareArgs { first, second, metric, threshold, .. } = args;
    if let Some(file) = &args.json {
        check_writable(file)?;
    }
    let prices = args.prices.as_ref().map(|file| read_prices(file.as_deref())).transpose()?;
    let Some(is_more_better) = metric.more_is_better() else {
        bail!(
            "neither higher nor lower values of this metric are better: choose a different \
             --metric"
        );
    };
    let criterion = Criterion { metric, is_more_better, threshold: *threshold };
    let comparison = compare_points(first, second, args.again.as_deref(), criterion, &notice)?;
    if comparison.compared.is_empty() {
        bail!(
            "{} and {} have no valid trial in common that has the metric: run both with the same \
             experiments, profile and --set; to compare values of a parameter, make it an axis of \
             one experiment, such as value_bytes = [1024, 65536] under [axes]",
            first.display(),
            second.display()
        );
    }
    if let Some(file) = &args.json {
        let json = serde_json::to_string_pretty(&comparison.compared)? + "\n";
        write_generated(file, json.as_bytes())?;
    }
    if let Some(prices) = &prices {
        println!("{}", comparison.cost_table(prices));
    }
    print_predictions(args);
    match comparison.table(args.all).as_str() {
        "" => println!("No ratio of {metric} shows a change; --all lists them."),
        table => print!("Ratios of {metric}, the second run over the first:\n{table}"),
    }
    Ok(comparison)
}

/// Prints the predictions that were not reproduced, or with `--all` every one.
fn print_predictions(args: &CompareArgs) {
    // Points can be compared in runs without verdicts, too.
    let mut rows = compare_verdicts(&args.first, &args.second, args.tolerance).unwrap_or_default();
    rows.retain(|row| args.all || row.agreement == Agreement::NotReproduced);
    if rows.iter().any(|row| row.agreement != Agreement::NotMeasured) {
        println!("Predictions, which --claims compares alone:\n{}", reproduction_table(&rows));
    }
}

/// Returns the exit code of a comparison that fails, and says what to do about it.
fn explain_failure(args: &CompareArgs, comparison: &RunComparison) -> Option<u8> {
    if comparison.count(CompareVerdict::Worse) > 0 {
        if args.again.is_none() {
            println!(
                "The machine itself may have changed between the runs. To find out, run the\n\
                 first build again, and pass its results to --again."
            );
        }
        Some(1)
    } else if !comparison.missing.is_empty() {
        eprintln!("error: some points have valid trials in the first run and none in the second");
        Some(2)
    } else if !comparison.has_intervals() {
        eprintln!(
            "error: no point has enough trials for a verdict: make both runs with --set repeats=3"
        );
        Some(2)
    } else {
        None
    }
}

fn read_prices(file: Option<&Path>) -> Result<Prices, CliError> {
    let Some(file) = file else { return Ok(Definitions::prices_at(Path::new(EXPERIMENTS_DIR))?) };
    let text = distkv_store::system::text::read(file).map_err(CliError::in_file(file))?;
    Ok(Prices::parse(&file.display().to_string(), &text)?)
}

#[derive(Debug, thiserror::Error)]
#[error("'{0}': write a percentage, such as 5%")]
struct InvalidPercentage(String);

/// Reads a percentage as a share.
fn percent(text: &str) -> Result<f64, InvalidPercentage> {
    match text.trim_end_matches('%').parse::<f64>().map(|number| number / 100.0) {
        Ok(share) if (0.0..=10.0).contains(&share) => Ok(share),
        Ok(_) | Err(_) => Err(InvalidPercentage(text.to_owned())),
    }
}
