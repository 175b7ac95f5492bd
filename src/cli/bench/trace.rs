//! A trace as the workload of `distkv bench`.

use super::{BenchArgs, CliError, StoreAddress, Warmup, output, read_cluster_file};
use distkv_bench::{PhaseReport, Trace, TracePart, Workload};

/// Reads the trace that `--workload` names, if it names one, and says what it has read.
pub(super) fn read(args: &BenchArgs) -> Result<Option<(Trace, Workload)>, CliError> {
    let Some(path) = args.workload.iter().find(|path| Trace::is_at(path)) else {
        if args.speed.is_some()
            && args.workload.iter().all(|path| Workload::load(path, &[]).is_ok())
        {
            bail!("--speed needs a trace as --workload; for a YCSB workload, use --rate");
        }
        return Ok(None);
    };
    let name = path.display().to_string();
    // A file that is no trace either is refused as such, before the options are.
    Trace::check_format(path).map_err(CliError::new)?;
    for (is_given, option) in [
        (args.workload.len() > 1, "a second --workload"),
        (!args.properties.is_empty(), "-p"),
        (args.warmup == Warmup::Steady, "--warmup steady"),
        (args.hosts.is_some(), "--hosts"),
    ] {
        if is_given {
            bail!(
                "{name}: a trace is replayed once, unmodified, by a single generator, so omit \
                 {option}"
            );
        }
    }
    let operations = args.operations.unwrap_or(OPERATIONS);
    let mut part = TracePart::first(if operations == 0 { u64::MAX } else { operations });
    part.seconds = args.speed.map(|_| f64::INFINITY);
    if super::store(args) == StoreAddress::Distkv {
        let cluster = read_cluster_file(&crate::cli::cluster_file(args.cluster.as_ref()))?;
        part.value_bytes = cluster.limits.value_bytes as u64;
    }
    let trace = Trace::read(path, part).map_err(CliError::new)?;
    trace.notes.iter().for_each(|line| output::note(format_args!("{name}: {line}")));
    let mut workload = trace.facts().workload(&name);
    if args.operations.is_none() && workload.operation_count == OPERATIONS {
        output::note(format_args!(
            "{name}: --operations N replays the first N operations, and 0 replays all"
        ));
    }
    workload.offered = args.speed.and_then(|speed| trace.offered(speed));
    Ok(Some((trace, workload)))
}

/// Takes the throughput from a `run` of a trace that has measured too few operations for one. It is an
/// error if a warm-up has taken them.
pub(super) fn judge_length(run: &mut PhaseReport, operations: u64) -> Option<CliError> {
    if run.operations > 1 || run.failed() > 0 {
        return None;
    }
    (run.throughput, run.bytes_per_second) = (0.0, 0.0);
    let is_warmed = run.warmup_seconds > 0.0 && operations > 1;
    let why = if is_warmed {
        format!(
            "the warm-up has consumed the trace's {operations} operations; omit or shorten \
             --warmup"
        )
    } else {
        "measuring throughput needs more than one operation; replay more of the trace, or a \
         longer one"
            .into()
    };
    run.invalid.push(why.clone());
    is_warmed.then(|| CliError::new(why))
}

pub(super) fn speed(text: &str) -> Result<f64, &'static str> {
    let factor = text.trim_end_matches('x').parse().ok();
    factor
        .filter(|factor| (1e-6..=1e9).contains(factor))
        .ok_or("write a factor above 0, as 1 or 2.5")
}

/// The part of a trace that is used by default.
const OPERATIONS: u64 = 1_000_000;
