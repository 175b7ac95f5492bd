//! `results.json`: every point of a run with its numbers, in a form that needs no library to read.
//!
//! The structs here are its format: their fields are its keys, in order. The table of
//! points documents what the numbers mean.

use crate::model::Report;
use crate::names::metric_column;
use crate::points::{self, PooledLatency};
use crate::text::{faults, quality};
use crate::trials::{Note, ParameterValues};
use distkv_experiment::Experiment;
use distkv_experiment::atomic_file::{ResultError, write_generated};
use distkv_experiment::bottleneck::{Bottleneck, BusiestLinks, limit_words};
use distkv_experiment::cost::NodeTraffic;
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use distkv_experiment::panel::Content;
use distkv_experiment::quantity::{ALL_KINDS, OPERATION_KINDS};
use distkv_experiment::stats::Estimate;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const FORMAT: u32 = 1;

#[derive(Serialize)]
struct Point<'a> {
    experiment: &'a str,
    experiment_id: &'a str,
    parameters: ParameterValues,
    simulated: bool,
    trials: usize,
    invalid_trials: usize,
    notes: Vec<&'static str>,
    throughput_ops_per_s: Option<Number>,
    #[serde(flatten)]
    explanation: Explanation,
    operations: Option<Operations>,
    peak: Option<Peak>,
    load_curve: Vec<Step>,
    storage_overhead: Option<Number>,
    storage_overhead_passing: Option<Number>,
    latency: BTreeMap<&'static str, Latency>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    faults: Vec<Fault>,
    metrics: BTreeMap<String, Number>,
}

/// A fault, and the outage after it.
#[derive(Serialize)]
struct Fault {
    name: String,
    at_ms: u64,
    trials: usize,
    trials_with_outage: usize,
    outage_ms: Option<f64>,
    is_lower_bound: bool,
}

#[derive(Serialize)]
struct Peak {
    ops_per_s: Number,
    clients: Option<f64>,
    is_lower_bound: bool,
    #[serde(flatten)]
    explanation: Explanation,
    operations: Option<Operations>,
    notes: Vec<&'static str>,
}

/// Why a throughput is what it is.
#[derive(Serialize)]
struct Explanation {
    bottleneck: Option<Limit>,
    prediction: Option<Predicted>,
    bound_share: Option<f64>,
}

#[derive(Serialize)]
struct Limit {
    resource: Option<&'static str>,
    direction: Option<String>,
}

#[derive(Serialize)]
struct Predicted {
    bound_ops_per_s: Option<f64>,
    ops_per_s: Option<f64>,
    bottleneck: Option<Limit>,
    quorum: usize,
    write_ms: Option<f64>,
    read_ms: Option<f64>,
    links: Vec<NodeTraffic>,
}

#[derive(Serialize)]
struct Step {
    clients: u32,
    records: u64,
    ops_per_s: f64,
    mean_ms: Option<f64>,
    p50_ms: Option<f64>,
    p99_ms: Option<f64>,
    operations: Option<Operations>,
    notes: Vec<&'static str>,
}

#[derive(Serialize)]
struct Operations {
    succeeded: u64,
    failed: u64,
    timed_out: u64,
    not_started: u64,
    failed_share: f64,
}

/// An estimate with its 95 % interval.
#[derive(Serialize)]
struct Number {
    value: f64,
    low: Option<f64>,
    high: Option<f64>,
}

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

/// Writes the file into `out`, and returns its path.
pub fn write(out: &Path, report: &Report<'_>) -> Result<PathBuf, ResultError> {
    let experiments = report.experiments.iter();
    let points = experiments.flat_map(|results| {
        results.points.iter().map(|point| Point::new(results.experiment, point))
    });
    let path = out.join("results.json");
    write_generated(&path, text(points, quality::drift(&report.quality).as_slice()).as_bytes())?;
    Ok(path)
}

/// The text of the file, with one point on each line.
fn text<'a>(points: impl Iterator<Item = Point<'a>>, notes: &[String]) -> String {
    let line = |point| serde_json::to_string(&point).expect("all keys are strings");
    let lines: Vec<String> = points.map(line).collect();
    let notes = serde_json::json!(notes);
    format!(
        "{{\"format\": {FORMAT}, \"notes\": {notes}, \"points\": [\n{}\n]}}\n",
        lines.join(",\n")
    )
}

impl<'a> Point<'a> {
    fn new(experiment: &'a Experiment, point: &points::Point<'_>) -> Self {
        let mut parameters = point.first_trial().figure_values().clone();
        parameters.retain(|key, _| !["seed", "costs", "copies"].contains(&key.as_str()));
        let storage = point.storage();
        let mut notes = keys(point.notes());
        if storage.is_before_failures {
            notes.insert(0, Note::STORED_BEFORE_FAILURES.key());
        }
        let latency = |kind| Some((kind, Latency::from(&PooledLatency::new(point, kind)?)));
        let number = |metric| Some((metric_column(metric), point.estimate(metric)?.into()));
        Self {
            experiment: experiment.name(),
            experiment_id: &experiment.id,
            parameters,
            simulated: point.is_simulated(),
            trials: point.trials.len(),
            invalid_trials: point.invalid.len(),
            notes,
            throughput_ops_per_s: point.throughput().map(Number::from),
            explanation: Explanation::new(point),
            operations: points::Operations::from_trials(&point.trials).map(Operations::from),
            peak: Peak::new(point),
            load_curve: point.load_curve().iter().filter_map(Step::new).collect(),
            storage_overhead: storage.overhead.map(Number::from),
            storage_overhead_passing: storage.transient_overhead.map(Number::from),
            latency: OPERATION_KINDS.into_iter().filter_map(latency).collect(),
            faults: faults(point),
            metrics: further_metrics(experiment).into_iter().filter_map(number).collect(),
        }
    }
}

impl Peak {
    fn new(point: &points::Point<'_>) -> Option<Self> {
        let peak = point.peak()?;
        Some(Self {
            explanation: Explanation::new(&point.at_peak()?),
            ops_per_s: peak.throughput.into(),
            clients: peak.clients,
            is_lower_bound: peak.is_lower_bound,
            operations: peak.operations.map(Operations::from),
            notes: keys(&peak.notes),
        })
    }
}

impl Explanation {
    fn new(point: &points::Point<'_>) -> Self {
        let prediction = point.prediction().map(|prediction| Predicted {
            bound_ops_per_s: prediction.bound_ops_per_s,
            ops_per_s: prediction.ops_per_s,
            bottleneck: prediction.bottleneck.map(Limit::from),
            quorum: prediction.quorum,
            write_ms: prediction.write_ms,
            read_ms: prediction.read_ms,
            links: prediction.links.clone(),
        });
        let bottleneck = point.bottleneck().map(Limit::from);
        Self { bottleneck, prediction, bound_share: point.bound_share() }
    }
}

impl From<Bottleneck> for Limit {
    fn from(bottleneck: Bottleneck) -> Self {
        let direction = bottleneck.links().and_then(BusiestLinks::direction);
        Self {
            resource: limit_words(bottleneck.key()),
            direction: direction.map(|to| to.to_string()),
        }
    }
}

impl Step {
    /// The latencies are of all kinds of operation together.
    fn new(step: &points::Point<'_>) -> Option<Self> {
        let mean_latency = step.estimate(&Metric::Quantity(format!("{ALL_KINDS}_mean")));
        let percentiles = step.percentiles(ALL_KINDS);
        Some(Self {
            clients: step.parameters().clients,
            records: step.parameters().records,
            ops_per_s: step.throughput()?.value(),
            mean_ms: mean_latency.map(|latency| latency.value()),
            p50_ms: percentiles.p50_ms,
            p99_ms: percentiles.p99_ms,
            operations: points::Operations::from_trials(&step.trials).map(Operations::from),
            notes: keys(step.notes()),
        })
    }
}

impl From<points::Operations> for Operations {
    fn from(operations: points::Operations) -> Self {
        Self {
            succeeded: operations.succeeded,
            failed: operations.failed,
            timed_out: operations.timed_out,
            not_started: operations.not_started,
            failed_share: operations.failed_share(),
        }
    }
}

impl From<Estimate> for Number {
    fn from(estimate: Estimate) -> Self {
        Self { value: estimate.value(), low: estimate.low, high: estimate.high }
    }
}

impl From<&PooledLatency> for Latency {
    fn from(latency: &PooledLatency) -> Self {
        let buckets = latency.histogram.iter().map(|(bucket, &count)| Bucket {
            gt_ms: milliseconds(bucket.above_us),
            le_ms: milliseconds(bucket.up_to_us),
            count,
        });
        Self {
            count: latency.count,
            mean_ms: latency.mean_ms,
            p50_ms: latency.p50_ms,
            p90_ms: latency.p90_ms,
            p99_ms: latency.p99_ms,
            p999_ms: latency.p999_ms,
            max_ms: milliseconds(latency.max_us),
            histogram: buckets.collect(),
        }
    }
}

/// The metrics of the experiment's figures, apart from throughput and latencies, which every point
/// has.
fn further_metrics(experiment: &Experiment) -> Vec<&Metric> {
    let mut metrics: Vec<&Metric> =
        experiment.figures.iter().flat_map(|figure| figure.metrics()).collect();
    for panel in experiment.figures.iter().flat_map(|figure| &figure.panels) {
        match &panel.content {
            Content::Measured(metric) => metrics.push(metric),
            Content::Calculated(_) => {}
        }
    }
    metrics.retain(|metric| metric.latency().is_none() && **metric != Metric::Throughput);
    metrics
}

/// Empty for trials from before outages were measured.
fn faults(point: &points::Point<'_>) -> Vec<Fault> {
    let effects = point.faults();
    if effects.iter().any(|effect| effect.injected_count > 0 && !effect.is_measured) {
        return Vec::new();
    }
    let fault = |effect: &points::FaultEffect<'_>| Fault {
        name: in_english(|| faults::name(effect.step)),
        at_ms: effect.step.at_ms,
        trials: effect.injected_count,
        trials_with_outage: effect.outages_ms.len(),
        outage_ms: effect.outage_ms().or((effect.injected_count > 0).then_some(0.0)),
        is_lower_bound: effect.is_unended,
    };
    effects.iter().map(fault).collect()
}

fn keys(notes: &[Note]) -> Vec<&'static str> {
    notes.iter().map(|note| note.key()).collect()
}

fn milliseconds(us: u64) -> f64 {
    us as f64 / 1000.0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trials::Trial;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;
    use serde_json::Value;

    #[test]
    fn a_point_has_its_valid_trials_in_plain_numbers() {
        let experiment = Experiment::parse("x.toml", "id = 'X'\naxes.clients = [8]").unwrap();
        let result = |repeat, us| sample("X", repeat, Parameters::default(), us);
        let mut results = [result(0, 900), result(1, 2000), result(2, 50_000)];
        results[0].phases[1].errors = 300;
        results[1].phases[1].timeouts = 200;
        results[2].invalid_reasons.push("late".to_owned());
        let trials = Trial::from_results(&results);
        let text =
            text(std::iter::once(Point::new(&experiment, &points::Point::new(&trials))), &[]);
        let json: Value = serde_json::from_str(&text).unwrap();
        let [point] = &json["points"].as_array().unwrap()[..] else { panic!("{json}") };
        assert_eq!(point["trials"], 2);
        assert_eq!(point["invalid_trials"], 1);
        assert_eq!(point["parameters"]["k"], 3);
        assert_eq!(point["prediction"]["quorum"], 5);
        assert_eq!(point["prediction"]["links"].as_array().unwrap().len(), 5);
        assert!(point["bottleneck"]["resource"].is_string() && point["bound_share"].is_null());
        assert_eq!(point["operations"]["succeeded"], 2000);
        assert_eq!(point["operations"]["failed"], 500);
        assert_eq!(point["operations"]["timed_out"], 200);
        assert_eq!(point["operations"]["failed_share"], 0.2);
        let stored = Metric::RecordsAfterLoad.of(&results[0]).unwrap();
        assert_eq!(point["storage_overhead"]["value"], stored);

        let puts = &point["latency"]["put"];
        let buckets = puts["histogram"].as_array().unwrap();
        let counted: u64 = buckets.iter().map(|bucket| bucket["count"].as_u64().unwrap()).sum();
        let measured: u64 =
            results[..2].iter().map(|result| result.phases[1].latency["put"].count).sum();
        assert_eq!(counted, measured);
        assert_eq!(puts["count"], measured);
        assert!(buckets.iter().all(|bucket| bucket["le_ms"].as_f64().unwrap() < 50.0), "{point}");
    }
}
