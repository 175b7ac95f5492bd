//! Made-up trials and their figures, for the tests of this layer and those above it.

use super::{Figure, build_all};
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::quantity::CLIENTS_COUNT;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, TrialResult};
use std::path::{Path, PathBuf};

pub fn figures_of(experiments: &[Experiment], results: &[TrialResult]) -> Vec<Figure> {
    build_all(experiments, &PointTable::new(&Trial::from_results(results))).unwrap()
}

/// Some built-in experiments, and their figures from one made-up trial of each point.
pub fn built_in(ids: &[&str]) -> (Vec<Experiment>, Vec<Figure>) {
    with_figures(Experiment::built_in().unwrap(), ids)
}

/// The same for experiments of release 0.1.2, which have further kinds of figures.
pub fn released(ids: &[&str]) -> (Vec<Experiment>, Vec<Figure>) {
    with_figures(released_experiments(), ids)
}

pub fn released_experiments() -> Vec<Experiment> {
    let copies = "../../tests/released/load-curves/results/definitions/experiments";
    Experiment::all_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join(copies)).unwrap()
}

/// The directory of the published run.
pub fn published_run() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../results/published")
}

fn with_figures(mut experiments: Vec<Experiment>, ids: &[&str]) -> (Vec<Experiment>, Vec<Figure>) {
    experiments.retain(|experiment| ids.contains(&experiment.id.as_str()));
    assert_eq!(experiments.len(), ids.len(), "{ids:?}");
    let mut results = Vec::new();
    for experiment in &experiments {
        let once = Experiment { repeats: 1, ..experiment.clone() };
        for trial in once.trials(1).unwrap() {
            results.push(sample(&trial.experiment, 0, trial.config, 900));
        }
    }
    let figures = figures_of(&experiments, &results);
    (experiments, figures)
}

/// An experiment that compares EC 3+2 with five-way replication. `figure` completes its one figure.
pub fn experiment(figure: &str) -> Experiment {
    let text = format!(
        "id = 'X'\nbaseline = 'replicate'\nrepeats = 2\nfixed.nodes = 5\n\
         axes.policy = ['replicate', 'craft']\n\
         [[figures]]\nid = 'x'\ntitle = 'x'\nseries = ['policy']\n{figure}\n"
    );
    Experiment::parse("x.toml", &text).unwrap()
}

/// Two repeats of both systems of [`experiment`] at each value size and bandwidth. Erasure coding is
/// twice as fast.
pub fn results(conditions: &[(u64, f64)]) -> Vec<TrialResult> {
    let mut results = Vec::new();
    for &(value_bytes, rate_mbit) in conditions {
        for (policy, code, us) in [("replicate", "1+4", 1000), ("craft", "3+2", 500)] {
            for repeat in 0..2_u32 {
                let parameters = distkv_experiment::Parameters {
                    policy: policy.to_owned(),
                    code: code.to_owned(),
                    value_bytes,
                    rate_mbit,
                    seed: u64::from(repeat),
                    ..distkv_experiment::Parameters::default()
                };
                results.push(sample("X", repeat, parameters, us + u64::from(repeat)));
            }
        }
    }
    results
}

/// Adds a third repeat to [`results`], with which points have intervals.
pub fn add_third_repeat(results: &mut Vec<TrialResult>) {
    let first = results.iter().filter(|result| result.trial.repeat == 0);
    let mut third: Vec<TrialResult> = first.cloned().collect();
    for result in &mut third {
        result.trial.repeat = 2;
    }
    results.extend(third);
}

/// The first figure of `experiment`.
pub fn figure(experiment: &Experiment, results: &[TrialResult]) -> Figure {
    figures_of(std::slice::from_ref(experiment), results).remove(0)
}

/// The load curves of two value sizes, with 1, 2 and 4 clients. Each client adds 100 ops/s, up to 150
/// with replication and 300 with erasure coding.
pub fn load_curve() -> Figure {
    let text = "id = 'X'\nrepeats = 1\nfixed.peak = true\n\
        axes.policy = ['replicate', 'craft']\naxes.value_bytes = [1024, 4096]";
    let experiments = [Experiment::parse("x.toml", text).unwrap()];
    let mut trials = Vec::new();
    for trial in experiments[0].trials(1).unwrap() {
        let peak = if trial.config.policy == "craft" { 300.0 } else { 150.0 };
        let mut result = sample("X", 0, trial.config, 900);
        for clients in [1.0, 2.0, 4.0] {
            let mut step = result.phases[1].clone();
            step.name = "step".to_owned();
            step.throughput_ops_per_s = f64::min(100.0 * clients, peak);
            step.numbers.insert(CLIENTS_COUNT.to_owned(), clients);
            result.phases.push(step);
        }
        trials.push(Trial::new(result));
    }
    let figures = build_all(&experiments, &PointTable::new(&trials)).unwrap();
    figures.into_iter().find(Figure::is_load_curve).unwrap()
}
