//! Tests of captions and methods.

use super::*;
use crate::figures::samples::{add_third_repeat, built_in, experiment, figure, released, results};
use distkv_experiment::quantity::{PUT, UNPLANNED_ELECTIONS};
use distkv_experiment::sample::sample;
use distkv_experiment::{StoredLatency, TrialResult};

const THROUGHPUT: &str = "x = 'value_bytes'\ny = 'throughput'";

fn surface_with_a_missing_cell(has_intervals: bool) -> Figure {
    let mut results = results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
    if has_intervals {
        add_third_repeat(&mut results);
    }
    for TrialResult { trial, invalid_reasons, .. } in &mut results {
        let config = &trial.config;
        if config.policy == "craft" && config.value_bytes == 1024 && config.rate_mbit > 50.0 {
            invalid_reasons.push("the generator was late".to_owned());
        }
    }
    let spec = "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'";
    figure(&experiment(spec), &results)
}

fn disturbed() -> Figure {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    results[0].phases[1].errors = 100;
    results[1].phases[1].not_started = 1;
    results[2].phases[1].numbers.insert(UNPLANNED_ELECTIONS.to_owned(), 2.0);
    results[4].trial.config.offered_ops_per_s = 5000.0;
    figure(&experiment(THROUGHPUT), &results)
}

fn with_too_few_operations() -> Figure {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    let mut few = hdrhistogram::Histogram::<u64>::new(3).unwrap();
    few.record_n(700, 100).unwrap();
    for result in &mut results[4..] {
        result.phases[1].latency.insert(PUT.to_owned(), StoredLatency::of(&few).unwrap());
    }
    figure(&experiment("x = 'value_bytes'\ny = 'put_p999'"), &results)
}

fn with_unequal_repeats() -> Figure {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    let config = results[0].trial.config.clone();
    for repeat in 2..6 {
        results.push(sample("X", repeat, config.clone(), 1000 + u64::from(repeat)));
    }
    figure(&experiment(THROUGHPUT), &results)
}

#[test]
fn wording() {
    let cases = [
        ("a surface without intervals", surface_with_a_missing_cell(false)),
        ("a surface with intervals", surface_with_a_missing_cell(true)),
        ("disturbed trials", disturbed()),
        ("too few operations", with_too_few_operations()),
        ("unequal repeats", with_unequal_repeats()),
    ];
    let texts = cases.map(|(case, figure)| {
        let caption = Caption::new(&figure);
        format!("{case}\n  {caption}\n  {}\n  {}\n", full_method(&figure), setup_sentence(&figure))
    });
    insta::assert_snapshot!(texts.concat() + &shared_setup([&disturbed()]));
}

#[test]
fn a_caption_does_not_depend_on_which_system_is_ahead() {
    let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
    add_third_repeat(&mut results);
    let ahead = Caption::new(&figure(&experiment(THROUGHPUT), &results));
    for result in results.iter_mut().filter(|result| result.trial.config.policy == "craft") {
        result.phases[1].throughput_ops_per_s /= 4.0;
    }
    assert_eq!(Caption::new(&figure(&experiment(THROUGHPUT), &results)), ahead);
}

#[test]
fn built_in_captions_are_short_and_have_no_raw_parameters() {
    let (_, figures) = built_in(&["at-size", "slow-disk", "changing", "reads", "flexraft-paper"]);
    assert!(!figures.is_empty());
    for figure in &figures {
        let Caption { lead, body } = Caption::new(figure);
        // The sample trials are faster than their links allow.
        let (body, _) = body.split_once(" Hollow").unwrap_or((&body, ""));
        assert!(word_count(&lead) + word_count(body) <= 46, "{}: {body}", figure.id);
        assert!(!body.contains(['=', '_']), "{}: {body}", figure.id);
    }
}

#[test]
fn captions_say_when_storage_was_measured_and_which_baseline_a_code_has() {
    let (_, figures) = released(&["E3", "E4"]);
    let find = |id: &str| figures.iter().find(|figure| figure.id == id).unwrap();
    let loaded = Caption::new(find("e3-disk")).body;
    assert!(loaded.contains("after loading") && !loaded.contains("overwrites"), "{loaded}");
    let gain = Caption::new(find("e4-gain")).body;
    assert!(gain.contains("to replication that tolerates as many failures"), "{gain}");
    let panel = find("e3-disk").first_panel();
    assert_eq!([panel.x_tick(0), panel.x_tick(1)], ["3 replicas", "2+1"]);
}

#[test]
fn captions_state_the_repaired_volume_and_the_round_trips() {
    let (_, figures) = built_in(&["chapter-regions"]);
    let body = |id: &str| Caption::new(figures.iter().find(|figure| figure.id == id).unwrap()).body;
    let placed = body("chapter-regions");
    assert!(placed.contains("leader in East US. Round-trip times are up to 0, 73 and 238 ms."));
    let (experiments, _) = built_in(&["repair"]);
    let mut results = Vec::new();
    for trial in experiments[0].trials(1).unwrap() {
        let mut result = sample(&trial.experiment, trial.repeat, trial.config, 900);
        result.phases[1].samples.insert("repair_seconds".to_owned(), vec![2.0]);
        results.push(result);
    }
    let repair = figure(&experiments[0], &results);
    assert!(Caption::new(&repair).body.contains("52.4 MB of data"), "{}", Caption::new(&repair));
    assert_eq!(repair.first_panel().name(), "idle cluster");
}

#[test]
fn names_replace_a_whole_caption() {
    let block = format!("{THROUGHPUT}\nnames = {{ x = 'Laju', caption = 'Lima simpul.' }}");
    let figure = figure(&experiment(&block), &results(&[(1024, 0.0)]));
    assert_eq!(Caption::new(&figure).to_string(), "Laju. Lima simpul.");
    assert_eq!(setup_sentence(&figure), "Lima simpul.");
}

#[test]
fn the_setup_defines_only_the_mechanisms_that_occur() {
    let (_, figures) = released(&["E4"]);
    let setup = |id: &str| shared_setup(figures.iter().filter(|figure| figure.id == id));
    assert!(setup("e4-gain-any").contains("With any-node writes"));
    assert!(!setup("e4-gain").contains("any-node"));
}
