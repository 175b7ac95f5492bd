//! `results.json`: every point of a run with its numbers, in a form that needs no library to read.

use crate::choices::{passing_overhead, storage_overhead};
use crate::data::{notes_during, notes_of};
use crate::metric::{Metric, Statistic};
use crate::peak;
use crate::quantity::OPERATION_KINDS;
use crate::result::{ResultError, TrialResult, write_atomically};
use crate::stats::Estimate;
use crate::table::metric_name;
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
    /// None unless its trials have searched for their peak.
    peak: Option<Peak>,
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
    notes: Vec<&'static str>,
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
        Self {
            experiment: experiment.name(),
            experiment_id: &experiment.id,
            parameters,
            simulated: all[0].provenance.simulated,
            trials: valid.len(),
            invalid_trials: all.len() - valid.len(),
            notes: notes_of(&valid),
            throughput_ops_per_s: Metric::Throughput.estimate(&valid).map(Number::from),
            storage_overhead: storage_overhead(&valid).map(Number::from),
            storage_overhead_passing: passing_overhead(&valid).map(Number::from),
            peak: peak::metric().estimate(&valid).map(|rate| Peak {
                ops_per_s: rate.into(),
                clients: peak::clients(&valid),
                notes: notes_during(&peak::metric(), &valid),
            }),
            latency: OPERATION_KINDS.into_iter().filter_map(latency).collect(),
            metrics: others.filter_map(other).collect(),
        }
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
        results[2].invalid_reasons.push("late".to_owned());
        let out = tempfile::tempdir().unwrap();
        let path = write(out.path(), (&[experiment], &Catalogue::default()), &results).unwrap();
        let json: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let [point] = &json["points"].as_array().unwrap()[..] else { panic!("{json}") };
        assert_eq!(
            [&point["trials"], &point["invalid_trials"], &point["parameters"]["k"]],
            [2, 1, 3]
        );
        let stored = Metric::RecordsAfterLoad.of(&results[0]).unwrap();
        assert_eq!(point["storage_overhead"]["value"], stored);
        let buckets = point["latency"]["put"]["histogram"].as_array().unwrap();
        let count: u64 = buckets.iter().map(|bucket| bucket["count"].as_u64().unwrap()).sum();
        let measured: u64 = results[..2].iter().map(|one| one.phases[1].latency["put"].count).sum();
        assert_eq!((count, &point["latency"]["put"]["count"]), (measured, &measured.into()));
        assert!(buckets.iter().all(|bucket| bucket["le_ms"].as_f64().unwrap() < 50.0), "{point}");
    }
}
