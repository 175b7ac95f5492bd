//! `results.json`: every point of a run with its numbers, in a form that needs no library to read.

use crate::choices::{is_stored_before_failures, passing_overhead, storage_overhead};
use crate::data::{notes_during, notes_of};
use crate::metric::{Metric, Statistic};
use crate::quantity::{ALL_KINDS, OPERATION_KINDS};
use crate::remarks::STORED_BEFORE_FAILURES;
use crate::result::{PhaseResult, ResultError, TrialResult, write_atomically};
use crate::stats::Estimate;
use crate::table::metric_name;
use crate::{load_curve, peak};
use distkv_bench::Phase;
use distkv_experiment::Experiment;
use distkv_experiment::spec::catalogue::Catalogue;
use distkv_experiment::spec::panel::Content;
use serde::Serialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const FORMAT: u32 = 1;

#[derive(Serialize)]
struct Point<'a> {
    experiment: &'a str,
    experiment_id: &'a str,
    parameters: Map<String, Value>,
    simulated: bool,
    trials: usize,
    invalid_trials: usize,
    notes: Vec<&'static str>,
    throughput_ops_per_s: Option<Number>,
    operations: Option<Operations>,
    /// None unless its trials have measured their peak.
    peak: Option<Peak>,
    /// By ascending client count; empty without a curve.
    load_curve: Vec<Step>,
    storage_overhead: Option<Number>,
    /// The overhead before surplus shards were dropped; None if there were none to wait for.
    storage_overhead_passing: Option<Number>,
    /// By kind of operation.
    latency: BTreeMap<&'static str, Latency>,
    /// What else the figures of its experiment show.
    metrics: BTreeMap<String, Number>,
}

#[derive(Serialize)]
struct Peak {
    ops_per_s: Number,
    /// The median over the trials.
    clients: Option<f64>,
    /// True if the harness has limited it, and not the store.
    is_lower_bound: bool,
    operations: Option<Operations>,
    notes: Vec<&'static str>,
}

/// One client count of a load curve.
#[derive(Serialize)]
struct Step {
    clients: u32,
    records: u64,
    ops_per_s: f64,
    /// The latencies of all kinds of operation together.
    mean_ms: Option<f64>,
    p50_ms: Option<f64>,
    p99_ms: Option<f64>,
    operations: Option<Operations>,
    notes: Vec<&'static str>,
}

/// How the operations of all trials together have ended.
#[derive(Serialize)]
struct Operations {
    succeeded: u64,
    /// With those that timed out.
    failed: u64,
    timed_out: u64,
    not_started: u64,
    /// The failed ones among those that were sent.
    failed_share: f64,
}

/// An estimate with its 95 % interval.
#[derive(Serialize)]
struct Number {
    value: f64,
    low: Option<f64>,
    high: Option<f64>,
}

/// The operations of all trials together.
#[derive(Serialize)]
struct Latency {
    count: u64,
    mean_ms: f64,
    p50_ms: f64,
    p90_ms: Option<f64>,
    p99_ms: Option<f64>,
    p999_ms: Option<f64>,
    max_ms: f64,
    histogram: Vec<Bucket>,
}

/// The operations that took more than `gt_ms` and at most `le_ms`.
#[derive(Serialize)]
struct Bucket {
    gt_ms: f64,
    le_ms: f64,
    count: u64,
}

/// Writes the file into `out`, with one point on each line, and returns its path.
pub(crate) fn write(
    out: &Path,
    (experiments, catalogue): (&[Experiment], &Catalogue),
    results: &[TrialResult],
) -> Result<PathBuf, ResultError> {
    let mut lines = Vec::new();
    for experiment in experiments {
        let mut points: BTreeMap<String, Vec<&TrialResult>> = BTreeMap::new();
        for result in results.iter().filter(|result| result.trial.experiment == experiment.id) {
            points.entry(result.trial.point_key()).or_default().push(result);
        }
        let panels = catalogue.get(&experiment.id).into_iter().flat_map(|one| one.panels.values());
        let of_panels = panels.flatten().filter_map(|panel| match &panel.content {
            Content::Measured(metric) => Some(metric),
            Content::Calculated(_) => None,
        });
        let shown = experiment.figures.iter().flat_map(|figure| figure.metrics());
        let metrics = Vec::from_iter(shown.chain(of_panels));
        for trials in points.values() {
            let point = Point::of(experiment, &metrics, trials);
            lines.push(serde_json::to_string(&point).expect("all keys are texts"));
        }
    }
    let text = format!("{{\"format\": {FORMAT}, \"points\": [\n{}\n]}}\n", lines.join(",\n"));
    let path = out.join("results.json");
    write_atomically(&path, text.as_bytes())?;
    Ok(path)
}

impl<'a> Point<'a> {
    fn of(experiment: &'a Experiment, metrics: &[&Metric], all: &[&TrialResult]) -> Self {
        let valid = Vec::from_iter(all.iter().copied().filter(|result| result.is_valid()));
        let mut parameters = all[0].trial.parameters().for_figures();
        parameters.retain(|key, _| !["seed", "costs", "copies"].contains(&key.as_str()));
        let latency = |kind: &'static str| Some((kind, Latency::of(kind, &valid)?));
        let others =
            metrics.iter().filter(|one| one.latency().is_none() && ***one != Metric::Throughput);
        let other = |metric: &&Metric| Some((metric_name(metric), metric.estimate(&valid)?.into()));
        let mut notes = notes_of(&valid);
        if is_stored_before_failures(&valid) {
            notes.insert(0, STORED_BEFORE_FAILURES);
        }
        let at_peak = Vec::from_iter(valid.iter().filter_map(|result| result.at_peak()));
        Self {
            experiment: experiment.name(),
            experiment_id: &experiment.id,
            parameters,
            simulated: all[0].provenance.simulated,
            trials: valid.len(),
            invalid_trials: all.len() - valid.len(),
            notes,
            operations: Operations::of(valid.iter().copied()),
            load_curve: load_curve::steps(&valid)
                .values()
                .filter_map(|all| Step::of(all))
                .collect(),
            throughput_ops_per_s: Metric::Throughput.estimate(&valid).map(Number::from),
            storage_overhead: storage_overhead(&valid).map(Number::from),
            storage_overhead_passing: passing_overhead(&valid).map(Number::from),
            peak: peak::metric().estimate(&valid).map(|rate| Peak {
                ops_per_s: rate.into(),
                clients: peak::clients(&valid),
                is_lower_bound: peak::is_lower_bound(&peak::metric(), valid.iter().copied()),
                operations: Operations::of(&at_peak),
                notes: notes_during(&peak::metric(), &valid),
            }),
            latency: OPERATION_KINDS.into_iter().filter_map(latency).collect(),
            metrics: others.filter_map(other).collect(),
        }
    }
}

impl Step {
    /// The step that these `trials` have measured, each as its run.
    fn of(trials: &[TrialResult]) -> Option<Self> {
        let (parameters, all) = (trials.first()?.trial.parameters(), Vec::from_iter(trials));
        let value = |metric: Metric| Some(metric.estimate(&all)?.value());
        Some(Self {
            clients: parameters.clients,
            records: parameters.records,
            ops_per_s: value(Metric::Throughput)?,
            mean_ms: value(Metric::Quantity(format!("{ALL_KINDS}_mean"))),
            p50_ms: value(Metric::percentile(ALL_KINDS, 50.0)),
            p99_ms: value(Metric::percentile(ALL_KINDS, 99.0)),
            operations: Operations::of(trials),
            notes: notes_of(&all),
        })
    }
}

impl Operations {
    /// None unless the `trials` have put a store under load.
    fn of<'a>(trials: impl IntoIterator<Item = &'a TrialResult>) -> Option<Self> {
        let loaded = trials.into_iter().filter(|trial| Metric::Throughput.of(trial).is_some());
        let runs = Vec::from_iter(loaded.filter_map(|trial| trial.phase(Phase::Run)));
        let sum = |count: fn(&PhaseResult) -> u64| runs.iter().map(|run| count(run)).sum::<u64>();
        let (succeeded, failed) = (sum(|run| run.operations), sum(|run| run.errors + run.timeouts));
        (!runs.is_empty()).then(|| Self {
            succeeded,
            failed,
            timed_out: sum(|run| run.timeouts),
            not_started: sum(|run| run.not_started),
            failed_share: failed as f64 / (succeeded + failed).max(1) as f64,
        })
    }
}

impl From<Estimate> for Number {
    fn from(estimate: Estimate) -> Self {
        Self { value: estimate.value(), low: estimate.low, high: estimate.high }
    }
}

impl Latency {
    fn of(kind: &str, trials: &[&TrialResult]) -> Option<Self> {
        let all =
            trials.iter().filter_map(|one| one.latencies(kind)).reduce(|sum, one| sum + one)?;
        let mut counts: BTreeMap<(u64, u64), u64> = BTreeMap::new();
        for step in all.iter_recorded() {
            *counts.entry(bucket_us(step.value_iterated_to())).or_default() +=
                step.count_at_value();
        }
        let ms = |us: u64| us as f64 / 1000.0;
        let bucket = |((to, width), count): ((u64, u64), u64)| Bucket {
            gt_ms: ms(to - width),
            le_ms: ms(to),
            count,
        };
        let tail = |percent: f64| {
            let statistic = Statistic::Percentile(percent);
            (!statistic.is_greatest_of(all.len())).then(|| statistic.of(&all))
        };
        Some(Self {
            count: all.len(),
            mean_ms: Statistic::Mean.of(&all),
            p50_ms: Statistic::Whole.of(&all),
            p90_ms: tail(90.0),
            p99_ms: tail(99.0),
            p999_ms: tail(99.9),
            max_ms: ms(all.max()),
            histogram: counts.into_iter().map(bucket).collect(),
        })
    }
}

/// The upper end and the width of the bucket of a latency. The end has two significant digits.
fn bucket_us(us: u64) -> (u64, u64) {
    let digits = us.saturating_sub(1).max(1).ilog10();
    let width = 10_u64.pow(digits.saturating_sub(1));
    (us.max(1).next_multiple_of(width), width)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::sample::sample;

    #[test]
    fn a_bucket_holds_its_latency_and_is_at_most_a_tenth_wide() {
        for (us, bucket) in
            [(0, (1, 1)), (100, (100, 1)), (101, (110, 10)), (12_345, (13_000, 1000))]
        {
            assert_eq!(bucket_us(us), bucket, "{us}");
        }
    }

    #[test]
    fn a_point_has_its_valid_trials_in_plain_numbers() {
        let experiment = Experiment::parse("x.toml", "id = 'X'\naxes.clients = [8]").unwrap();
        let trial = |(repeat, us)| sample("X", repeat, TrialConfig::default(), us);
        let mut results = [(0, 900), (1, 2000), (2, 50_000)].map(trial);
        (results[0].phases[1].errors, results[1].phases[1].timeouts) = (300, 200);
        results[2].invalid_reasons.push("late".to_owned());
        let out = tempfile::tempdir().unwrap();
        let path = write(out.path(), (&[experiment], &Catalogue::default()), &results).unwrap();
        let json: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let [point] = &json["points"].as_array().unwrap()[..] else { panic!("{json}") };
        assert_eq!(
            [&point["trials"], &point["invalid_trials"], &point["parameters"]["k"]],
            [2, 1, 3]
        );
        let counts = ["succeeded", "failed", "timed_out"].map(|name| &point["operations"][name]);
        assert_eq!(counts, [2000, 500, 200]);
        assert_eq!(point["operations"]["failed_share"], 0.2);
        let stored = Metric::RecordsAfterLoad.of(&results[0]).unwrap();
        assert_eq!(point["storage_overhead"]["value"], stored);
        let buckets = point["latency"]["put"]["histogram"].as_array().unwrap();
        let count: u64 = buckets.iter().map(|bucket| bucket["count"].as_u64().unwrap()).sum();
        let measured: u64 = results[..2].iter().map(|one| one.phases[1].latency["put"].count).sum();
        assert_eq!((count, &point["latency"]["put"]["count"]), (measured, &measured.into()));
        assert!(buckets.iter().all(|bucket| bucket["le_ms"].as_f64().unwrap() < 50.0), "{point}");
    }
}
