//! Tests of what figures record about missing, failed and disturbed trials.

use super::samples::{add_third_repeat, experiment, figure, figures_of, results};
use super::*;
use crate::points::PointTable;
use crate::trials::{Note, Trial};
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, StoredLatency, TrialResult, quantity, remarks};
use serde_json::json;

const SURFACE: &str = "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'";

fn coded(results: &mut [TrialResult]) -> impl Iterator<Item = &mut TrialResult> {
    results.iter_mut().filter(|result| result.trial.config.policy == "craft")
}

fn invalidate(result: &mut TrialResult) {
    result.invalid_reasons = vec!["the generator was late".to_owned()];
}

/// The points of the series with this policy.
fn points<'a>(panel: &'a Panel, policy: &str) -> &'a [Row] {
    let has_policy = |line: &Line<'_>| {
        panel.series[line.series].parameters.get("policy") == Some(&json!(policy))
    };
    panel.lines().into_iter().find(has_policy).unwrap().rows
}

#[test]
fn names_replace_every_label() {
    let block = "x = 'value_bytes'\ny = 'throughput'\nfacet = 'rate_mbit'\n\
        names = { 'Replication (5x)' = 'replikasi', 'EC 3+2' = 'kode', '1 KiB' = 'kecil', \
        '10 Mbit/s' = 'lambat', 'value size' = 'ukuran', 'write throughput' = 'laju' }";
    let figure = figure(&experiment(block), &results(&[(1024, 10.0), (1024, 100.0)]));
    assert_eq!(figure.legend(), ["replikasi", "kode"]);
    assert_eq!(figure.first_panel().x_tick(0), "kecil");
    assert_eq!(figure.x_axis().label, "ukuran");
    assert_eq!(figure.first_panel().name(), "lambat");
    assert_eq!(figure.y_quantity().name, "laju");
}

#[test]
fn two_series_with_one_given_name_stay_apart() {
    let block = "x = 'value_bytes'\ny = 'throughput'\nnames = { craft = 'x', replicate = 'x' }";
    let figure = figure(&experiment(block), &results(&[(1024, 0.0)]));
    assert_eq!(figure.legend(), ["x [Replication (5x)]", "x [EC 3+2]"]);
}

#[test]
fn a_missing_cell_of_a_surface_is_named_by_both_axes() {
    let mut results = results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
    for result in coded(&mut results) {
        if result.trial.config.value_bytes == 1024 && result.trial.config.rate_mbit > 50.0 {
            invalidate(result);
        }
    }
    let figure = figure(&experiment(SURFACE), &results);
    assert_eq!(figure.missing_points(), ["EC 3+2 at 1 KiB values and 100 Mbit/s"]);
    assert_eq!(figure.invalid_count(), 2);
    let cells = figure.first_panel().rows.iter().map(|row| (row.position, row.y_position()));
    assert!(cells.eq([(0, 0), (1, 0), (1, 1)]));
}

#[test]
fn only_simulated_columns_of_a_surface_are_marked() {
    let mut results = results(&[(1024, 10.0), (4096, 10.0)]);
    for result in &mut results {
        result.provenance.simulated = result.trial.config.value_bytes == 4096;
    }
    let figure = figure(&experiment(SURFACE), &results);
    let Plot::Surface(surface) = &figure.first_panel().plot else { panic!("{figure:?}") };
    assert!(surface.xs.iter().map(|column| column.is_simulated).eq([false, true]));
}

#[test]
fn no_trial_is_missed_where_no_series_has_anything_to_show() {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    coded(&mut results).for_each(invalidate);
    for result in results.iter_mut().filter(|result| result.trial.config.value_bytes == 4096) {
        let latency = result.phases[1].latency.remove("put").unwrap();
        result.phases[1].latency.insert("get".to_owned(), latency);
    }
    let figure = figure(&experiment("x = 'value_bytes'\ny = 'get_p99'"), &results);
    assert_eq!(figure.missing_points(), ["EC 3+2 at 4 KiB values"]);
}

#[test]
fn what_was_not_served_is_hollow_and_what_disturbed_a_trial_is_noted() {
    let mut results = results(&[(1024, 0.0), (4096, 0.0), (16384, 0.0)]);
    for result in coded(&mut results) {
        let run = &mut result.phases[1];
        match (result.trial.config.value_bytes, result.trial.repeat) {
            // The store served nothing: it failed, but the trial is valid.
            (1024, _) => {
                run.operations = 0;
                run.throughput_ops_per_s = 0.0;
            }
            (4096, 1) => run.not_started = 1,
            (16384, 1) => {
                run.numbers.insert(quantity::UNPLANNED_ELECTIONS.to_owned(), 2.0);
            }
            _ => {}
        }
    }
    let figure = figure(&experiment("x = 'value_bytes'\ny = 'throughput'"), &results);
    let points = points(figure.first_panel(), "craft");
    let election = Note::from_key(remarks::ELECTION);
    let bottleneck = Note::from_key("limited by the round trips");
    assert!(points.iter().map(Row::is_hollow).eq([true, true, false]));
    assert_eq!(points[0].notes, [Note::ERRORS]);
    assert_eq!(points[1].notes, [Note::NOT_STARTED, bottleneck]);
    assert_eq!(points[2].notes, [election, bottleneck]);
    assert!(points[0].y.median.abs() < 1e-9, "no throughput is drawn as none");
    assert_eq!(figure.origin().notes[&election], 1);
}

#[test]
fn the_latency_under_overload_is_hollow_and_has_no_ratio() {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    for result in &mut results {
        let served = result.phases[1].operations as f64 / result.phases[1].seconds;
        let config = &mut result.trial.config;
        let is_overloaded = config.value_bytes == 4096 && config.policy == "replicate";
        config.offered_ops_per_s = if is_overloaded { 2.0 * served } else { served };
    }
    let figure = figure(&experiment("x = 'value_bytes'\ny = 'put_p50'"), &results);
    let replicated = points(figure.first_panel(), "replicate");
    assert!(replicated.iter().map(Row::is_hollow).eq([false, true]));
    assert!(replicated[1].has(Note::BEHIND));
    let coded = points(figure.first_panel(), "craft");
    assert!(coded.iter().all(|point| !point.is_hollow()));
    let have_ratios = coded.iter().map(|point| point.ratio.is_some());
    assert!(have_ratios.eq([true, false]), "the queue's length is no property of the store");
}

#[test]
fn a_percentile_of_few_operations_is_left_out_and_two_trials_have_no_interval() {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    for result in results.iter_mut().filter(|result| result.trial.config.value_bytes == 4096) {
        let mut few = hdrhistogram::Histogram::<u64>::new(3).unwrap();
        few.record_n(700, 100).unwrap();
        result.phases[1].latency.insert(quantity::PUT.to_owned(), StoredLatency::of(&few).unwrap());
    }
    let figure = figure(&experiment("x = 'value_bytes'\ny = 'put_p999'"), &results);
    assert_eq!(figure.origin().notes[&Note::TOO_FEW_OPERATIONS], 4);
    assert_eq!(figure.all_points().count(), 2);
    assert!(figure.all_points().all(|point| point.position == 0 && point.y.low.is_none()));
}

#[test]
fn an_interval_of_capacities_includes_the_bracket_of_each_search() {
    let capacity = |policy: &str| if policy == "craft" { 200.0 } else { 100.0 };
    let mut results = results(&[(1024, 0.0)]);
    add_third_repeat(&mut results);
    for result in &mut results {
        let held = capacity(&result.trial.config.policy);
        let numbers = &mut result.phases[1].numbers;
        numbers.insert(quantity::CAPACITY_OPS_PER_S.to_owned(), held);
        numbers.insert(quantity::CAPACITY_ABOVE_OPS_PER_S.to_owned(), held * 1.04);
    }
    let figure = figure(&experiment("x = 'value_bytes'\ny = 'capacity_ops_per_s'"), &results);
    let is_near = |found: f64, expected: f64| (found / expected - 1.0).abs() < 1e-9;
    for policy in ["replicate", "craft"] {
        let held = capacity(policy);
        let y = points(figure.first_panel(), policy)[0].y;
        assert!(is_near(y.median, held * 1.04_f64.sqrt()), "the middle: {y:?}");
        assert!(is_near(y.low.unwrap(), held) && is_near(y.high.unwrap(), held * 1.04), "{y:?}");
    }
    // Both capacities of a ratio may be off.
    let ratio = points(figure.first_panel(), "craft")[0].ratio.unwrap().estimate;
    assert!(is_near(ratio.median, 2.0) && is_near(ratio.high.unwrap(), 2.0 * 1.04), "{ratio:?}");
}

#[test]
fn one_redis_server_stands_apart_from_replication_under_its_own_name() {
    let file =
        "id = 'X'\nrepeats = 1\naxes.store = ['distkv', 'redis']\nfixed.policy = 'replicate'";
    let experiment = Experiment::parse("x.toml", file).unwrap();
    let trials = experiment.trials(1).unwrap().into_iter();
    let results: Vec<TrialResult> = trials.map(|trial| sample("X", 0, trial.config, 900)).collect();
    let figure = figure(&experiment, &results);
    assert_eq!(figure.legend(), ["Replication (5x)", "Redis (1 server)"]);
    assert_eq!(figure.x_axis().key, "store");
    assert_eq!(figure.all_points().filter(|point| point.ratio.is_some()).count(), 1);
}

#[test]
fn a_tick_leaves_out_the_unit_that_its_axis_names() {
    for (key, value, tick) in [
        ("rate_mbit", json!(200), "200"),
        ("rate_mbit", json!(0), "unlimited"),
        ("nodes", json!(5), "5"),
        ("value_bytes", json!(65536), "64 KiB"),
        ("label", json!("N=5 ms"), "N=5 ms"),
    ] {
        assert_eq!(AxisValue::new(key, value).tick, tick);
    }
}

#[test]
fn positions_with_the_same_text_keep_their_own_ratios() {
    let mut results = results(&[(1_000_001, 0.0), (1_000_002, 0.0)]);
    for result in coded(&mut results).filter(|result| result.trial.config.value_bytes % 2 == 0) {
        result.phases[1].throughput_ops_per_s *= 2.0;
    }
    let spec = "x = 'value_bytes'\ny = 'throughput'\nratio = true";
    let figure = figures_of(&[experiment(spec)], &results).remove(0);
    let [first, second] = points(figure.first_panel(), "craft") else { panic!("{figure:?}") };
    assert!((second.y.value() / first.y.value() - 2.0).abs() < 1e-9, "{first:?} {second:?}");
}

#[test]
fn a_load_curve_has_a_line_for_each_system_and_a_point_for_each_number_of_clients() {
    let figure = samples::load_curve();
    assert!(figure.is_load_curve());
    assert_eq!(ids::without_load_curve(&figure.id).unwrap(), "x-throughput");
    assert_eq!(figure.split, Some(Split::Parameter("value_bytes".to_owned())));
    let [_, second] = &figure.panels[..] else { panic!("{figure:?}") };
    for (policy, expected) in
        [("replicate", [100.0, 150.0, 150.0]), ("craft", [100.0, 200.0, 300.0])]
    {
        let points = points(second, policy);
        assert!(points.iter().map(|point| point.x.round()).eq(expected), "{points:?}");
        assert!(points.iter().map(|point| second.x_value(point).value.clone()).eq([1, 2, 4]));
    }
}

#[test]
fn two_trials_of_one_point_and_repeat_are_refused() {
    let mut results = results(&[(1024, 0.0)]);
    let mut other = results[0].clone();
    other.trial.config.duration_ms += 1;
    other.id = other.trial.id();
    results.push(other);
    let experiments = [experiment("x = 'value_bytes'\ny = 'throughput'")];
    let built = build_all(&experiments, &PointTable::new(&Trial::from_results(&results)));
    let Err(FigureError::Mixed { one, other, .. }) = built else { panic!("{built:?}") };
    assert_eq!([one, other], [results[0].id.clone(), results[4].id.clone()]);
}
