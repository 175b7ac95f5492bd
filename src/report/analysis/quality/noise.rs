//! The noise floor: the difference between trials that are equal except for their label.

use crate::points::PointTable;
use distkv_experiment::Parameters;
use distkv_experiment::metric::Metric;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug)]
pub struct NoiseFloor {
    pub pairs: usize,
    /// The greatest factor between the throughputs of a pair.
    pub greatest_factor: f64,
    /// The deviation of the log ratio at the quietest point.
    pub least_deviation: f64,
    /// The same at the noisiest point.
    pub greatest_deviation: f64,
}

impl NoiseFloor {
    /// The noise in all pairs of equal trials; None if there are no such pairs.
    pub(super) fn new(table: &PointTable<'_>) -> Option<Self> {
        let points = log_ratios(table);
        let greatest = points.iter().flatten().map(|log| log.abs()).reduce(f64::max)?;
        let deviations: Vec<f64> = points.iter().map(|logs| deviation_from_zero(logs)).collect();
        Some(Self {
            pairs: points.iter().map(Vec::len).sum(),
            greatest_factor: greatest.exp(),
            least_deviation: deviations.iter().copied().fold(f64::INFINITY, f64::min),
            greatest_deviation: deviations.iter().copied().fold(0.0, f64::max),
        })
    }
}

/// The true ratio is 1, so even a single pair has a deviation.
fn deviation_from_zero(logs: &[f64]) -> f64 {
    (logs.iter().map(|log| log * log).sum::<f64>() / logs.len() as f64).sqrt()
}

/// The log ratios of the throughputs under two labels, for each point that has any.
fn log_ratios(table: &PointTable<'_>) -> Vec<Vec<f64>> {
    let mut points: BTreeMap<(&str, String), BTreeMap<u32, Vec<f64>>> = BTreeMap::new();
    for point in table.all().filter(|point| !point.parameters().label.is_empty()) {
        let unlabelled = Parameters { label: String::new(), ..point.parameters().clone() };
        let repeats =
            points.entry((point.first_trial().experiment(), unlabelled.point_key())).or_default();
        for (trial, throughput) in
            point.trials.iter().zip(&point.measured(&Metric::Throughput).values)
        {
            repeats
                .entry(trial.repeat())
                .or_default()
                .extend(throughput.filter(|rate| *rate > 0.0));
        }
    }
    let log_ratio = |pair: &Vec<f64>| Some((pair.first()? / pair.get(1)?).ln());
    points
        .values()
        .map(|repeats| repeats.values().filter_map(log_ratio).collect::<Vec<f64>>())
        .filter(|logs| !logs.is_empty())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trials::Trial;
    use distkv_experiment::sample::sample;

    #[test]
    fn every_pair_of_equal_trials_counts_even_a_single_one() {
        let mut trials = Vec::new();
        for (repeat, clients, us) in [(0, 8, 1000), (1, 8, 1000), (2, 8, 1000), (0, 9, 1940)] {
            for (label, us) in [("A", 1000), ("B", us)] {
                let config = Parameters { label: label.into(), clients, ..Parameters::default() };
                trials.push(Trial::new(sample("AA", repeat, config, us)));
            }
        }
        let noise = NoiseFloor::new(&PointTable::new(&trials)).unwrap();
        assert_eq!(noise.pairs, 4);
        assert!((noise.greatest_factor - 1.94).abs() < 0.005, "{noise:?}");
        assert!(noise.least_deviation < 0.0005, "{noise:?}");
        assert!((noise.greatest_deviation - 1.94_f64.ln()).abs() < 0.0005, "{noise:?}");
        assert!(NoiseFloor::new(&PointTable::new(&trials[..1])).is_none());
    }
}
