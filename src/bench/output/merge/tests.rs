//! Tests that the merged results of two generators equal the result of a single one.

use super::*;
use crate::metrics::collector::{Recorder, Sample};
use crate::workload::kinds::OperationKind;
use crate::{OfferedLoad, Phase, PhaseReport, Properties, Workload, counter, decode_histogram};
use std::borrow::Cow;
use std::time::{Duration, Instant};

/// (metric, seconds since the start of the window, latency in µs, failed)
type Op = (OperationKind, f64, u64, bool);

fn ops() -> Vec<Op> {
    let mut rng = distkv_core::rng::Rng::new(3);
    let mut all: Vec<Op> = (0..5000)
        .map(|index| {
            let metric = if rng.chance(0.3) { OperationKind::Update } else { OperationKind::Read };
            (metric, f64::from(index) / 1000.0, 100 + rng.below(100_000), rng.chance(0.02))
        })
        .collect();
    // Sorted by the time of their end, as a generator records them.
    let end_micros = |op: &Op| (op.1 * 1e6) as u64 + op.2;
    all.sort_by_key(end_micros);
    all
}

fn report(ops: &[Op], clients: usize) -> BenchReport {
    let from = Instant::now();
    let window = Duration::from_secs(6);
    let mut recorder = Recorder::new(from, Some(from + window), Duration::from_secs(1), true);
    for (kind, at, micros, failed) in ops {
        let invoked = from + Duration::from_secs_f64(*at);
        let timeout = Cow::Borrowed("timeout");
        recorder.lag(Duration::from_micros(micros / 1000));
        recorder.operation(&Sample {
            kind: *kind,
            due: invoked.checked_sub(Duration::from_micros(50)).unwrap(),
            invoked,
            completed: invoked + Duration::from_micros(*micros),
            bytes: 7,
            error: failed.then_some(&timeout),
        });
    }
    let properties = Properties::parse("w", "recordcount=10").unwrap();
    let (workload, _) = Workload::from_properties(&properties).unwrap();
    BenchReport {
        phases: vec![PhaseReport {
            window_start_unix: 1000.0,
            target_rate: Some(clients as f64 * 100.0),
            offered: Some(OfferedLoad::Constant(clients as f64 * 100.0)),
            ..recorder.finish(Phase::Run, window).0.into()
        }],
        ..BenchReport::new(workload, clients as u64, clients)
    }
}

#[test]
fn two_generators_merge_to_what_one_would_have_measured() {
    let all = ops();
    let (odd, even): (Vec<_>, Vec<_>) =
        all.iter().enumerate().partition(|(index, _)| index % 2 == 1);
    let strip = |part: Vec<(usize, &Op)>| part.into_iter().map(|(_, op)| *op).collect::<Vec<_>>();
    let parts = [report(&strip(odd), 1), report(&strip(even), 2)];
    let merged = BenchReport::merge(&parts).unwrap();
    assert_eq!(merged.merged_seeds, [1, 2]);
    let mut one = report(&all, 3);
    // Equal histograms may differ in size and thus in text, so their values and counts are
    // compared.
    one.seed = 1;
    one.merged_seeds = vec![1, 2];
    let values = |report: &BenchReport| {
        let mut phase = report.phases[0].clone();
        for kind in phase.series.iter_mut().flat_map(|point| &mut point.kinds) {
            kind.histogram = kind.histogram.take().map(|text| contents(&text));
        }
        phase
    };
    let (found, expected) = (values(&merged), values(&one));
    assert!((found.bytes_per_second - expected.bytes_per_second).abs() < 1e-6);
    assert_eq!(found.metrics.len(), 2);
    assert_eq!(found.series.len(), 6);
    assert!(found.metrics == expected.metrics, "latencies differ");
    assert!(found.series == expected.series, "series differ");
    assert!(found.lag_histogram == expected.lag_histogram, "lags differ");
    assert_eq!((found.errors, found.lag), (expected.errors, expected.lag));
    assert_eq!((found.operations, found.failures), (expected.operations, expected.failures));
    assert_eq!((found.target_rate, found.offered), (expected.target_rate, expected.offered));
    assert_eq!(found.throughput.to_bits(), expected.throughput.to_bits());
}

/// The values of a histogram with their counts.
fn contents(text: &str) -> String {
    let histogram = decode_histogram(text).unwrap();
    let values = histogram.iter_recorded();
    values.map(|v| format!("{}:{} ", v.value_iterated_to(), v.count_at_value())).collect()
}

#[test]
fn a_released_result_keeps_its_text_and_merged_alone_its_series() {
    let released = include_str!("../../../../tests/released/bench.json");
    let report: BenchReport = serde_json::from_str(released).unwrap();
    // The second phase has numbers of 17 digits, which may change in the last one.
    let first = BenchReport { phases: report.phases[..1].to_vec(), ..report.clone() };
    let text = serde_json::to_string(&first).unwrap();
    let released: String = released.split_whitespace().collect();
    assert!(released.starts_with(text.strip_suffix("]}").unwrap()), "{text}");
    let merged = BenchReport::merge(std::slice::from_ref(&report)).unwrap();
    for (merged, one) in merged.phases.iter().zip(&report.phases) {
        assert_eq!(merged.series, one.series);
    }
}

#[test]
fn windows_that_began_later_are_shifted() {
    let all = ops();
    let mut parts = [report(&all, 1), report(&all, 2)];
    parts[1].phases[0].window_start_unix += 2.1;
    let merged = BenchReport::merge(&parts).unwrap().phases.remove(0);
    assert_eq!(merged.series.len(), 8);
    let count = |part: &BenchReport, at: usize| part.phases[0].series[at].operations;
    assert_eq!(merged.series[0].operations, count(&parts[0], 0));
    assert_eq!(merged.series[2].operations, count(&parts[0], 2) + count(&parts[1], 0));
    assert!((merged.wall_seconds - 8.1).abs() < 1e-9);
}

#[test]
fn results_of_different_runs_are_refused() {
    let all = ops();
    let mut parts = [report(&all, 1), report(&all, 2)];
    parts[1].target = "redis://h:1".to_owned();
    let error = BenchReport::merge(&parts).unwrap_err().to_string();
    assert!(error.contains("result 2") && error.contains("target"), "{error}");
    assert!(matches!(BenchReport::merge(&[]), Err(MergeError::Nothing)));
}

#[test]
fn no_generator_counts_twice() {
    let all = ops();
    let parts = [report(&all, 1), report(&all, 2)];
    let merged = BenchReport::merge(&parts).unwrap();
    let [one, two] = parts;
    let twice = |reports: &[&BenchReport]| {
        let reports: Vec<_> = reports.iter().map(|report| (*report).clone()).collect();
        BenchReport::merge(&reports).err().and_then(|error| error.index())
    };
    assert_eq!(twice(&[&one, &two, &one]), Some(3));
    assert_eq!(twice(&[&merged, &two]), Some(2));
    let old = BenchReport { merged_of: Vec::new(), ..merged.clone() };
    assert_eq!(twice(&[&one, &old]), Some(2));
    // Another run with the same seed counts as another generator.
    let mut later = one.clone();
    later.phases[0].window_start_unix += 0.001;
    assert_eq!(twice(&[&merged, &later]), None);
}

#[test]
fn a_measurement_is_read_back_whole_and_a_count_that_one_part_lacks_is_unknown() {
    let mut one = Measurement::from(report(&ops(), 1).phases.remove(0));
    one.counts.extend([(counter::THREAD_CPU_NANOS.into(), 1_234_567_891), ("parcels".into(), 7)]);
    assert_eq!(one.count(counter::VALUE_BYTES), 7 * one.count(counter::OPERATIONS));
    let written = PhaseReport::from(one.clone());
    assert_eq!(written.counts, [("parcels".to_owned(), 7)].into());
    let text = serde_json::to_string(&written).unwrap();
    let read = Measurement::from(serde_json::from_str::<PhaseReport>(&text).unwrap());
    assert_eq!((&read.counts, &read.errors), (&one.counts, &one.errors));
    assert!(read.latencies == one.latencies && read.lag == one.lag, "histograms differ");

    let mut other = one.clone();
    other.counts.remove(counter::THREAD_CPU_NANOS);
    let sum = Measurement::sum(&[one, other]).unwrap();
    assert_eq!((sum.count("parcels"), sum.cpu_us_per_operation()), (14, None));
}
