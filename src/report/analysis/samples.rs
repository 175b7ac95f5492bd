//! Sweeps with made-up numbers, for the tests of this layer and those above it.

use super::comparison::Comparison;
use super::figure::FigureAnalysis;
use super::selection::Selection;
use crate::figures::{Figure, samples};
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, TrialResult};

/// Policies, each with its speedups over replication at 0, 1, 2... % packet loss.
type Speedups<'a> = [(&'a str, &'a [f64])];

/// The parameter that puts the nodes at three sites.
pub const THREE_SITES: &str = "sites = 'east-us,central-us,west-europe'";

/// A run with three trials of each point.
pub struct LossSweep {
    pub experiment: Experiment,
    pub results: Vec<TrialResult>,
}

impl LossSweep {
    /// The trials of a point differ by 2 %.
    pub fn new(speedups: &Speedups<'_>) -> Self {
        Self::with_fixed("", speedups)
    }

    /// The same with further `fixed` parameters.
    pub fn with_fixed(fixed: &str, speedups: &Speedups<'_>) -> Self {
        Self::build(fixed, 1.02, speedups)
    }

    /// The trials of a point differ by 50 %.
    pub fn noisy(speedups: &Speedups<'_>) -> Self {
        Self::build("", 1.5, speedups)
    }

    fn build(fixed: &str, noise: f64, speedups: &Speedups<'_>) -> Self {
        let mut policies: Vec<&str> = speedups.iter().map(|(policy, _)| *policy).collect();
        policies.push("replicate");
        let (_, of_first_policy) = speedups[0];
        let losses: Vec<usize> = (0..of_first_policy.len()).collect();
        let text = format!(
            "id = 'X'\nbaseline = 'replicate'\nrepeats = 3\nfixed = {{ {fixed} }}\n\
             axes = {{ policy = {policies:?}, loss_percent = {losses:?} }}\n[[figures]]\nid = 'f'\n\
             title = 'T'\nx = 'loss_percent'\ny = 'throughput'\nseries = ['policy']"
        );
        let experiment = Experiment::parse("x.toml", &text).unwrap();
        let mut results = Vec::new();
        for trial in experiment.trials(1).unwrap() {
            let parameters = &trial.config;
            let mut throughput = 100.0;
            if let Some((_, by_loss)) = speedups.iter().find(|(name, _)| *name == parameters.policy)
            {
                let Some(speedup) = by_loss.get(parameters.loss_percent as usize) else { continue };
                throughput = throughput * speedup * noise.powf(f64::from(trial.repeat) - 1.0);
            }
            let mut result = sample("X", trial.repeat, trial.config, 1000);
            result.phases[1].throughput_ops_per_s = throughput;
            results.push(result);
        }
        Self { experiment, results }
    }

    pub fn figures(&self) -> Vec<Figure> {
        samples::figures_of(std::slice::from_ref(&self.experiment), &self.results)
    }

    /// Calls `assertions` with the comparison of the best system.
    pub fn check(&self, assertions: impl FnOnce(&Comparison)) {
        assertions(&compare(&self.figures()[0], &self.results, "").unwrap());
    }
}

/// The comparison that a block with these `keys` selects from `figure`, which plots `results`.
pub fn compare(figure: &Figure, results: &[TrialResult], keys: &str) -> Option<Comparison> {
    let trials = Trial::from_results(results);
    let table = PointTable::new(&trials);
    let analysis = FigureAnalysis::new(figure);
    let wording = toml::from_str(keys).unwrap();
    let selection = Selection::new(&analysis.datasets[0], &table.of(&figure.experiment), &wording);
    Some(selection.comparison()?.comparison)
}
