//! Tests of what figures say about missing, failed and disturbed trials.

use super::*;
use crate::caption::{note, sentence};
use crate::findings::contest::{Contest, Quantity};
use crate::findings::duel::{Duel, Lead};
use crate::table::Table;
use distkv_experiment::TrialConfig;
use distkv_experiment::quantity;
use distkv_experiment::remarks;
use distkv_experiment::result::{StoredLatency, TrialResult};
use distkv_experiment::sample::sample;

fn experiment(figure: &str) -> Experiment {
    let text = format!(
        "id = \"X\"\ntitle = \"t\"\nclaim = \"c\"\nbaseline = \"replicate\"\nrepeats = 2\n[fixed]\n\
         nodes = 5\n[axes]\npolicy = [\"replicate\", \"craft\"]\n[[figures]]\nid = \"x\"\n\
         title = \"x\"\nseries = [\"policy\"]\n{figure}\n"
    );
    Experiment::parse("x.toml", &text).unwrap()
}

fn results(at: &[(u64, f64)]) -> Vec<TrialResult> {
    let mut all = Vec::new();
    for (value_bytes, rate_mbit) in at {
        for (policy, us) in [("replicate", 1000), ("craft", 500)] {
            for repeat in 0..2_u32 {
                let config = TrialConfig {
                    policy: policy.to_owned(),
                    code: if policy == "craft" { "3+2" } else { "1+4" }.to_owned(),
                    value_bytes: *value_bytes,
                    rate_mbit: *rate_mbit,
                    seed: u64::from(repeat),
                    ..TrialConfig::default()
                };
                all.push(sample("X", repeat, config, us + u64::from(repeat)));
            }
        }
    }
    all
}

fn at_repeat(mut result: TrialResult, repeat: u32) -> TrialResult {
    result.trial.repeat = repeat;
    result
}

fn figure(experiment: &Experiment, results: &[TrialResult]) -> FigureData {
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    FigureData::of(experiment, &experiment.figures[0], &rows).unwrap().unwrap()
}

#[test]
fn a_missing_cell_of_a_surface_is_named_by_both_axes() {
    let experiment = experiment(
        "kind = \"surface\"\nx = \"value_bytes\"\ny_axis = \"rate_mbit\"\ny = \"throughput\"",
    );
    let mut all = results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
    let is_it = |result: &TrialResult| {
        let config = &result.trial.config;
        config.policy == "craft" && config.value_bytes == 1024 && config.rate_mbit > 50.0
    };
    for result in all.iter_mut().filter(|result| is_it(result)) {
        result.invalid_reasons = vec!["the generator was late".to_owned()];
    }
    let data = figure(&experiment, &all);
    assert_eq!(data.absent, ["craft at 1 KiB and 100 Mbit/s"]);
    assert!(note(&data).contains("no valid trial: craft at 1 KiB and 100 Mbit/s"));
    let has_brackets = |all: &[TrialResult]| note(&figure(&experiment, all)).contains("brackets");
    assert!(!has_brackets(&all), "two trials have no interval");
    let third = all.iter().filter(|result| result.trial.repeat == 0).cloned();
    let third: Vec<TrialResult> = third.map(|result| at_repeat(result, 2)).collect();
    all.extend(third);
    assert!(has_brackets(&all));
}

#[test]
fn no_trial_is_missed_where_no_series_has_anything_to_show() {
    let experiment = experiment("x = \"value_bytes\"\ny = \"get_p99\"");
    let mut all = results(&[(1024, 0.0), (4096, 0.0)]);
    let is_craft = |result: &TrialResult| result.trial.config.policy == "craft";
    for result in all.iter_mut().filter(|result| is_craft(result)) {
        result.invalid_reasons = vec!["the generator was late".to_owned()];
    }
    for result in &mut all {
        let is_read = result.trial.config.value_bytes == 4096;
        let latency = result.phases[1].latency.remove("put").unwrap();
        result.phases[1].latency.insert(if is_read { "get" } else { "put" }.to_owned(), latency);
    }
    assert_eq!(figure(&experiment, &all).absent, ["craft at 4 KiB"]);
}

#[test]
fn what_was_not_served_is_hollow_and_what_disturbed_a_trial_is_said() {
    let experiment = experiment("x = \"value_bytes\"\ny = \"throughput\"");
    let mut all = results(&[(1024, 0.0), (4096, 0.0), (16384, 0.0)]);
    for result in all.iter_mut().filter(|result| result.trial.config.policy == "craft") {
        let run = &mut result.phases[1];
        match (result.trial.config.value_bytes, result.trial.repeat) {
            // The store served nothing: it failed, but the trial is valid.
            (1024, _) => (run.operations, run.throughput_ops_per_s) = (0, 0.0),
            (4096, 1) => run.not_started = 1,
            (16384, 1) => {
                run.numbers.insert(quantity::UNPLANNED_ELECTIONS.to_owned(), 2.0);
            }
            _ => {}
        }
    }
    let data = figure(&experiment, &all);
    let Plot::Points(points) = &data.plot else { panic!("{:?}", data.plot) };
    let craft = points.series.iter().find(|line| line.name == "coded 3+2").unwrap();
    let seen: Vec<_> = craft.points.iter().map(|at| (at.hollow, at.notes.clone())).collect();
    let expected = [
        (true, vec![ERRORS, remarks::NOT_JUDGED]),
        (true, vec![remarks::NOT_JUDGED, remarks::NOT_STARTED, "limit not identified"]),
        (false, vec![remarks::NOT_JUDGED, remarks::ELECTION, "limit not identified"]),
    ];
    assert_eq!(seen, expected);
    assert!(craft.points[0].y.median.abs() < 1e-9, "no throughput is drawn as none");
    let said = note(&data);
    assert!(said.contains("hollow: errors > 1 % or operations not started"), "{said}");
    assert!(said.contains("unplanned election in one trial"), "{said}");
    assert!(Table::of(&data).csv().contains("unplanned election"));
}

#[test]
fn the_latency_of_a_load_that_is_too_much_is_hollow_and_has_no_ratio() {
    let experiment = experiment("x = \"value_bytes\"\ny = \"put_p50\"");
    let mut all = results(&[(1024, 0.0), (4096, 0.0)]);
    for result in &mut all {
        let run = &mut result.phases[1];
        let done = run.operations as f64 / run.seconds;
        let is_late =
            result.trial.config.value_bytes == 4096 && result.trial.config.policy == "replicate";
        result.trial.config.offered_ops_per_s = if is_late { 2.0 * done } else { done };
    }
    let data = figure(&experiment, &all);
    let Plot::Points(points) = &data.plot else { panic!("{:?}", data.plot) };
    let hollow = |name: &str| -> Vec<bool> {
        let line = points.series.iter().find(|line| line.name == name).unwrap();
        line.points.iter().map(|point| point.hollow).collect()
    };
    assert_eq!((hollow("5 copies"), hollow("coded 3+2")), (vec![false, true], vec![false, false]));
    let at: Vec<&str> = data.ratios.iter().map(|ratio| ratio.x_text.as_str()).collect();
    assert_eq!(at, ["1 KiB"], "the queue's length is no property of the store");
    let said = note(&data);
    assert!(said.contains("hollow: more offered than served"), "{said}");
}

#[test]
fn a_percentile_of_few_operations_is_left_out_and_two_trials_have_no_interval() {
    let experiment = experiment("x = \"value_bytes\"\ny = \"put_p999\"");
    let mut all = results(&[(1024, 0.0), (4096, 0.0)]);
    for result in all.iter_mut().filter(|result| result.trial.config.value_bytes == 4096) {
        let mut few = hdrhistogram::Histogram::<u64>::new(3).unwrap();
        few.record_n(700, 100).unwrap();
        result.phases[1].latency.insert(quantity::PUT.to_owned(), StoredLatency::of(&few).unwrap());
    }
    let data = figure(&experiment, &all);
    let said = note(&data);
    assert!(said.contains("too few operations for this percentile, in 4 trials"), "{said}");
    let table = Table::of(&data);
    assert!(!table.csv().contains("95 %"), "{}", table.csv());
}

#[test]
fn a_map_counts_the_points_that_each_side_wins() {
    let experiment = experiment(
        "kind = \"surface\"\nx = \"value_bytes\"\ny_axis = \"rate_mbit\"\ny = \"throughput\"",
    );
    let mut all = results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
    let leads = |all: &[TrialResult]| {
        let data = figure(&experiment, all);
        let contests = Contest::all(&data);
        let duel = Duel::of(&contests[0], None, None, &[]).unwrap();
        [Lead::Ahead, Lead::Behind].map(|lead| duel.with(lead).count())
    };
    assert_eq!(leads(&all), [4, 0]);
    let is_it = |result: &&mut TrialResult| {
        result.trial.config.policy == "craft" && result.trial.config.rate_mbit > 50.0
    };
    for result in all.iter_mut().filter(is_it) {
        result.phases[1].throughput_ops_per_s /= 4.0;
    }
    assert_eq!(leads(&all), [2, 2]);
}

#[test]
fn a_caption_of_cases_tells_of_the_worst_wherever_it_stands() {
    let experiment = experiment(
        "kind = \"bars\"\nx = \"label\"\nx_label = \"failed nodes\"\ny = \"throughput\"",
    );
    let mut all = Vec::new();
    for (label, share) in [("0", 1.0), ("1", 0.25), ("2", 0.5)] {
        for mut result in results(&[(1024, 0.0)]) {
            result.trial.config.label = label.to_owned();
            if result.trial.config.policy == "craft" {
                result.phases[1].throughput_ops_per_s *= share;
            }
            all.push(result);
        }
    }
    insta::assert_snapshot!(sentence(&figure(&experiment, &all)));
}

#[test]
fn an_interval_of_capacities_has_the_bracket_of_each_search_in_it() {
    let experiment = experiment("x = \"value_bytes\"\ny = \"capacity_ops_per_s\"");
    let mut all = results(&[(1024, 0.0)]);
    // Two pairs have no interval, so there is a third one.
    let third = all.iter().filter(|result| result.trial.repeat == 0).cloned();
    let third: Vec<TrialResult> = third.map(|result| at_repeat(result, 2)).collect();
    all.extend(third);
    for result in &mut all {
        let held = if result.trial.config.policy == "craft" { 200.0 } else { 100.0 };
        let numbers = &mut result.phases[1].numbers;
        numbers.insert(quantity::CAPACITY_OPS_PER_S.to_owned(), held);
        numbers.insert(quantity::CAPACITY_ABOVE_OPS_PER_S.to_owned(), held * 1.04);
    }
    let data = figure(&experiment, &all);
    let Plot::Points(points) = &data.plot else { panic!("{:?}", data.plot) };
    let is_near = |one: f64, other: f64| (one / other - 1.0).abs() < 1e-9;
    for line in &points.series {
        let held = if line.name == "coded 3+2" { 200.0 } else { 100.0 };
        let y = line.points[0].y;
        assert!(is_near(y.median, held * 1.04_f64.sqrt()), "the middle: {y:?}");
        assert!(is_near(y.low.unwrap(), held) && is_near(y.high.unwrap(), held * 1.04), "{y:?}");
    }
    // Both capacities of a ratio may be off.
    let ratio = data.ratios[0].ratio;
    assert!(is_near(ratio.median, 2.0) && is_near(ratio.high.unwrap(), 2.0 * 1.04), "{ratio:?}");
}

#[test]
fn the_few_trials_of_some_points_are_told_from_the_many_of_others() {
    let experiment = experiment("x = \"value_bytes\"\ny = \"throughput\"");
    let mut all = results(&[(1024, 0.0), (4096, 0.0)]);
    let few = figure(&experiment, &all);
    assert!(note(&few).contains("geometric mean of 2 trials, no interval;"), "{}", note(&few));
    let first = all[0].clone();
    for repeat in 2..6_u32 {
        all.push(sample("X", repeat, first.trial.config.clone(), 1000 + u64::from(repeat)));
    }
    let mixed = figure(&experiment, &all);
    let end = "geometric mean of 2 to 6 trials, 95 % CI from 3 trials on";
    assert!(note(&mixed).contains(end), "{}", note(&mixed));
    let table = Table::of(&mixed);
    assert!(table.read_by_people().0.contains(&"95 % low"));
    let csv = table.csv();
    assert!(csv.contains(",6,95 %,") && csv.contains(",2,,"), "{csv}");
}

#[test]
fn a_parameter_is_a_number_in_a_column_of_its_own_whatever_the_repeats() {
    let figure_of = |all: &[TrialResult]| {
        let experiment = experiment("x = \"value_bytes\"\ny = \"put_p50\"\nbound = \"link\"");
        Table::of(&figure(&experiment, all)).csv()
    };
    let mut all = results(&[(1024, 200.0), (1 << 20, 200.0)]);
    let twice = figure_of(&all);
    all.retain(|result| result.trial.repeat == 0);
    let once = figure_of(&all);
    let header = "policy,value_bytes,put_p50_ms,low,high,trials,interval,source,notes";
    for (text, trials) in [(twice, "2"), (once, "1")] {
        let mut lines = text.lines();
        assert_eq!(lines.next(), Some(header));
        for line in lines {
            let fields: Vec<&str> = line.split(',').collect();
            assert!(["1024", "1048576"].contains(&fields[1]), "{line}");
            assert!(fields[2].parse::<f64>().is_ok(), "{line}");
            let is_theory = fields[7] == "theory";
            assert_eq!(fields[5], if is_theory { "" } else { trials }, "{line}");
        }
    }
}

#[test]
fn the_answer_on_offered_load_names_the_highest_that_was_served() {
    let mut all = Vec::new();
    // A made-up trial serves 1,000 operations in 1.5 s.
    for offered in [300.0, 600.0, 5000.0] {
        for mut result in results(&[(1024, 0.0)]) {
            result.trial.config.offered_ops_per_s = offered;
            result.phases[1].not_started = u64::from(offered > 1000.0);
            all.push(result);
        }
    }
    let data = figure(&experiment("x = 'offered_ops_per_s'\ny = 'put_p99'"), &all);
    let contest = &Contest::all(&data)[0];
    let served = Vec::from_iter(contest.entries.iter().map(|entry| entry.value.value()));
    assert_eq!((contest.quantity, served), (Quantity::ServedLoad, vec![600.0; 2]));
}

#[test]
fn one_redis_server_stands_apart_from_the_copies_under_its_own_name() {
    let file =
        "id = 'X'\nrepeats = 1\naxes.store = ['distkv', 'redis']\nfixed.policy = 'replicate'";
    let experiment = Experiment::parse("x.toml", file).unwrap();
    let trials = experiment.trials(1).unwrap().into_iter();
    let all = Vec::from_iter(trials.map(|trial| sample("X", 0, trial.config, 900)));
    let data = figure(&experiment, &all);
    assert_eq!(data.series_names(), ["5 copies", "redis (1 server)"]);
    assert_eq!((data.axes[0].key.as_str(), data.ratios.len()), ("store", 1));
}

#[test]
fn a_tick_leaves_out_the_unit_that_its_axis_names() {
    for (key, value, tick) in [
        ("rate_mbit", serde_json::json!(200), "200"),
        ("rate_mbit", serde_json::json!(0), "no limit"),
        ("nodes", serde_json::json!(5), "5"),
        ("value_bytes", serde_json::json!(65536), "64 KiB"),
        ("label", serde_json::json!("N=5 ms"), "N=5 ms"),
    ] {
        let text = parameter_text(key, &value);
        let axis = AxisValues { key: key.to_owned(), values: vec![(text.clone(), value)] };
        assert_eq!(axis.tick(&text), tick);
    }
}
