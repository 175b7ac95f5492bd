//! The noise floor: the difference between trials that are equal except for their name.

use super::metric::Metric;
use super::result::TrialResult;
use std::collections::BTreeMap;

/// A paragraph on the noise of a run, from all pairs of equal trials; empty if there are none.
pub(super) fn paragraph(results: &[TrialResult]) -> String {
    let points = log_ratios(results);
    let logs = || points.iter().flatten();
    let Some(largest) = logs().map(|log| log.abs()).reduce(f64::max) else { return String::new() };
    // The true ratio is 1, so even a single pair has a deviation.
    let deviations = points
        .iter()
        .map(|logs| (logs.iter().map(|log| log * log).sum::<f64>() / logs.len() as f64).sqrt());
    format!(
        "\nNoise floor: in {} pairs, equal trials were run under two names. Their throughputs \
         differ by a factor of up to {:.2}. The deviation of their log ratio is {:.3} at the \
         quietest point and {:.3} at the noisiest.\n",
        logs().count(),
        largest.exp(),
        deviations.clone().fold(f64::INFINITY, f64::min),
        deviations.fold(0.0, f64::max),
    )
}

/// The log ratios of the throughputs under two names, for each point that has any.
fn log_ratios(results: &[TrialResult]) -> Vec<Vec<f64>> {
    let named = results.iter().filter(|r| r.is_valid() && !r.trial.parameters().label.is_empty());
    let mut points: BTreeMap<_, BTreeMap<u32, Vec<f64>>> = BTreeMap::new();
    for result @ TrialResult { trial, .. } in named {
        let mut unnamed = trial.parameters();
        unnamed.label.clear();
        let point = unnamed.point_key();
        let pair = points.entry((&trial.experiment, point)).or_default().entry(trial.repeat);
        pair.or_default().extend(Metric::Throughput.of(result).filter(|value| *value > 0.0));
    }
    let logs = points.into_values().map(|repeats| {
        let log = |pair: Vec<f64>| Some((pair.first()? / pair.get(1)?).ln());
        Vec::from_iter(repeats.into_values().filter_map(log))
    });
    logs.filter(|logs| !logs.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::sample::sample;

    #[test]
    fn every_pair_of_equal_trials_counts_even_a_single_one() {
        let pairs = [(0, 8, 1000), (1, 8, 1000), (2, 8, 1000), (0, 9, 1940)];
        let results = pairs.into_iter().flat_map(|(repeat, clients, us)| {
            [("A", 1000), ("B", us)].map(|(label, us)| {
                let config = TrialConfig { label: label.into(), clients, ..TrialConfig::default() };
                sample("AA", repeat, config, us)
            })
        });
        let results: Vec<TrialResult> = results.collect();
        let text = paragraph(&results);
        assert!(text.contains("in 4 pairs") && text.contains("up to 1.94."), "{text}");
        assert!(text.contains("0.000 at the quietest point and 0.663 at"), "{text}");
        assert_eq!(paragraph(&results[..1]), "");
    }
}
