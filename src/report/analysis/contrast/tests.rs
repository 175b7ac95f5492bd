//! Tests of contrasts, from a table and from a figure.

use super::*;
use crate::analysis::configurations::Configurations;
use crate::analysis::costs::Prices;
use crate::analysis::figure::FigureAnalysis;
use crate::analysis::samples::LossSweep;
use crate::comparisons::Weakness;
use crate::figures::samples;
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::sample::sample;
use distkv_experiment::{DiskFailures, Experiment, TrialResult};

fn from_rows(experiment: &Experiment, results: &[TrialResult]) -> Contrasts {
    let trials = Trial::from_results(results);
    let points = PointTable::new(&trials);
    let prices = Prices::built_in().unwrap();
    let rows = Configurations::new(experiment, &points.of("X"), DiskFailures::default(), &prices);
    Contrasts::from_configurations(&rows.unwrap())
}

fn of_sweep(sweep: &LossSweep) -> Contrasts {
    from_rows(&sweep.experiment, &sweep.results)
}

#[test]
fn ratios_are_a_range_only_if_they_have_one_direction() {
    let ahead = of_sweep(&LossSweep::new(&[("craft", &[2.9, 2.5])]));
    assert!(
        matches!(Summary::new(&ahead.systems[0]), Summary::Range { clear, .. } if clear.len() == 2)
    );

    let mixed = of_sweep(&LossSweep::new(&[("craft", &[1.3, 1.8, 0.99])]));
    let Summary::Extremes { highest, lowest, .. } = Summary::new(&mixed.systems[0]) else {
        panic!("{mixed:?}")
    };
    assert!(
        (highest.ratio.value() - 1.8).abs() < 0.01 && (lowest.ratio.value() - 0.99).abs() < 0.01
    );
}

#[test]
fn a_wide_interval_is_noise_only_if_it_includes_one() {
    let is_noise = |found: &Contrasts| matches!(Summary::new(&found.systems[0]), Summary::Noise);
    assert!(is_noise(&of_sweep(&LossSweep::noisy(&[("craft", &[1.4])]))));
    let large = of_sweep(&LossSweep::noisy(&[("craft", &[9.0])]));
    assert!(!is_noise(&large) && large.has_wide_interval());
    let equal = of_sweep(&LossSweep::new(&[("craft", &[1.0])]));
    assert!(!is_noise(&equal) && !equal.has_wide_interval());
}

#[test]
fn a_contrast_knows_of_a_failure_that_only_its_baseline_survives() {
    let contrasts = of_sweep(&LossSweep::new(&[("rs-paxos", &[2.0])]));
    let expected = Weakness::ToleratesFewer { subject: 1, baseline: 2 };
    assert_eq!(contrasts.systems[0].weakness, Some(expected));
}

#[test]
fn erasure_coding_is_not_credited_with_the_speedup_of_a_route() {
    for axes in [
        "x = 'value_bytes'\nseries = ['policy', 'write_to']",
        "kind = 'bars'\nx = 'write_to'\nseries = ['policy']",
    ] {
        let text = format!(
            "id = 'X'\nbaseline = 'replicate'\nrepeats = 1\n\
             axes = {{ policy = ['craft', 'replicate'], write_to = ['leader', 'any'] }}\n\
             [[figures]]\nid = 'f'\ntitle = 'T'\ny = 'throughput'\n{axes}"
        );
        let experiment = Experiment::parse("x.toml", &text).unwrap();
        let mut results = Vec::new();
        for trial in experiment.trials(1).unwrap() {
            let values = trial.config.by_name();
            let of_code = if values["policy"] == "craft" { 2.0 } else { 1.0 };
            let of_route = if values["write_to"] == "any" { 4.0 } else { 1.0 };
            let mut result = sample("X", trial.repeat, trial.config, 1000);
            result.phases[1].throughput_ops_per_s = 10.0 * of_code * of_route;
            results.push(result);
        }
        let figure = samples::figure(&experiment, &results);
        let analysis = FigureAnalysis::new(&figure);
        for contrasts in
            [from_rows(&experiment, &results), Contrasts::from_figure(&analysis.datasets[0], &[])]
        {
            let ratios: Vec<f64> =
                contrasts.outcomes().map(|outcome| outcome.ratio.value().round()).collect();
            assert_eq!(ratios, [2.0, 2.0], "{axes}: {contrasts:?}");
        }
    }
}

#[test]
fn without_a_baseline_all_ratios_of_a_system_have_the_reference_that_it_names() {
    let throughput = |name: &str| match name {
        "Replication (5x)" => 1.0,
        "EC 3+2" => 2.0,
        "EC 3+2 (Hybrid)" => 6.0,
        other => panic!("{other}"),
    };
    // The order of the systems depends on the data, so each of them is missing in turn.
    for missing_policy in ["replicate", "craft", "hybrid"] {
        for missing_loss in [0.0, 1.0] {
            let mut sweep = LossSweep::new(&[("craft", &[2.0, 2.0]), ("hybrid", &[6.0, 6.0])]);
            sweep.experiment.baseline = None;
            sweep.results.retain(|result| {
                let parameters = result.trial.config.clone();
                parameters.policy != missing_policy || parameters.loss_percent != missing_loss
            });
            let figures = sweep.figures();
            let analysis = FigureAnalysis::new(&figures[0]);
            let contrasts = Contrasts::from_figure(&analysis.datasets[0], &[]);
            assert_eq!(contrasts.systems.len(), 2, "{contrasts:?}");
            for contrast in &contrasts.systems {
                let expected: f64 = throughput(&contrast.subject) / throughput(&contrast.reference);
                for Outcome { ratio, .. } in &contrast.outcomes {
                    assert!((ratio.value() / expected - 1.0).abs() < 0.01, "{contrast:?}");
                }
            }
        }
    }
}

#[test]
fn a_simulation_has_no_contrast_between_backends() {
    let text = "id = 'X'\nbaseline = 'rusty-erasure'\nrepeats = 1\nfixed.target = 'sim'\n\
        axes.backend = ['rusty-erasure', 'reed-solomon-simd']\n[[figures]]\nid = 'f'\ntitle = 'T'\n\
        x = 'value_bytes'\ny = 'throughput'\nseries = ['backend']";
    let experiment = Experiment::parse("x.toml", text).unwrap();
    let planned = experiment.trials(1).unwrap().into_iter();
    let results: Vec<TrialResult> =
        planned.map(|trial| sample("X", 0, trial.config, 900)).collect();
    let figure = samples::figure(&experiment, &results);
    let trials = Trial::from_results(&results);
    let (analysis, table) = (FigureAnalysis::new(&figure), PointTable::new(&trials));
    assert!(Contrasts::from_figure(&analysis.datasets[0], &table.of("X")).systems.is_empty());
    assert!(from_rows(&experiment, &results).systems.is_empty());
}

#[test]
fn an_open_loop_knows_which_systems_are_overloaded() {
    let mut sweep = LossSweep::with_fixed("offered_ops_per_s = 100", &[("craft", &[1.0])]);
    for result in sweep.results.iter_mut().filter(|result| result.trial.config.policy != "craft") {
        result.phases[1].not_started = 500;
    }
    let loads = of_sweep(&sweep).offered_loads;
    let [load] = &loads[..] else { panic!("{loads:?}") };
    assert_eq!(load.overloaded, ["Replication (5x)"]);
    assert_eq!(load.sustaining, ["EC 3+2"]);
    assert!(load.conditions[0].is_of("offered_ops_per_s"));
    assert!(of_sweep(&LossSweep::new(&[("craft", &[1.0])])).offered_loads.is_empty());
}
