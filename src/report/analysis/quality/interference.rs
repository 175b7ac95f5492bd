//! Interference, such as CPU steal or other processes, and whether it has affected a result.

use crate::trials::{Note, Trial, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::LINK_USE_SHARE;
use std::collections::BTreeMap;

/// Interference affects a point if it lowers the point's throughput by more than this factor.
const TOLERATED_SLOWDOWN: f64 = 1.05;
/// A trial that uses this share of a link is network-bound, and would be no faster with more CPU time.
const SATURATED_LINK_SHARE: f64 = 0.9;

/// The valid trials that one kind of interference has disturbed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interference {
    pub trials: usize,
    /// The points that it has slowed down, or of which that cannot be ruled out.
    pub affected_points: usize,
}

impl Interference {
    /// None if none of the `valid` trials has `remark`.
    pub(super) fn new(valid: &[&Trial], remark: Note) -> Option<Self> {
        let trials = valid.iter().filter(|trial| trial.has_remark(remark)).count();
        if trials == 0 {
            return None;
        }
        let mut points: BTreeMap<(&str, &str), Vec<&Trial>> = BTreeMap::new();
        for trial in valid {
            points.entry((trial.experiment(), trial.point_key())).or_default().push(trial);
        }
        let affected_points = points.values().filter(|point| is_affected(point, remark)).count();
        Some(Self { trials, affected_points })
    }
}

/// True if the trials of a point give a higher throughput without those that have `remark`.
fn is_affected(point: &[&Trial], remark: Note) -> bool {
    let (disturbed, quiet): (Vec<&Trial>, Vec<&Trial>) =
        point.iter().partition(|trial| trial.has_remark(remark));
    if disturbed.is_empty() {
        return false;
    }
    let slowdown = |metric: Metric| Some(mean_log(&quiet, &metric)? - mean_log(point, &metric)?);
    let metrics = [Metric::Throughput, peak_metric()];
    match metrics.into_iter().filter_map(slowdown).reduce(f64::max) {
        Some(greatest) => greatest > TOLERATED_SLOWDOWN.ln(),
        // There is nothing to compare them with.
        None => !disturbed.into_iter().all(is_network_bound),
    }
}

/// The logarithm of the geometric mean; None if no trial has a positive value.
fn mean_log(trials: &[&Trial], metric: &Metric) -> Option<f64> {
    let values = trials.iter().filter_map(|trial| trial.measure(metric));
    let logs: Vec<f64> = values.filter(|value| *value > 0.0).map(f64::ln).collect();
    if logs.is_empty() { None } else { Some(logs.iter().sum::<f64>() / logs.len() as f64) }
}

fn is_network_bound(trial: &Trial) -> bool {
    let share = trial.measure(&Metric::Quantity(LINK_USE_SHARE.to_owned()));
    share.is_some_and(|share| share >= SATURATED_LINK_SHARE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::quantity::FOREIGN_SHARE;
    use distkv_experiment::sample::sample;

    fn trial(latency_us: u64, foreign_share: f64) -> Trial {
        let mut result = sample("X", 0, TrialConfig::default(), latency_us);
        result.phases[1].numbers.insert(FOREIGN_SHARE.to_owned(), foreign_share);
        Trial::new(result)
    }

    #[test]
    fn a_point_is_affected_if_it_is_slower_or_has_no_quiet_trial() {
        let affected = |trials: &[&Trial]| {
            Interference::new(trials, Note::OTHER_PROCESSES).map(|found| found.affected_points)
        };
        let quiet = trial(1000, 0.0);
        assert_eq!(affected(&[&quiet]), None);
        assert_eq!(affected(&[&quiet, &quiet, &trial(1050, 0.3)]), Some(0));
        assert_eq!(affected(&[&quiet, &quiet, &trial(1500, 0.3)]), Some(1));
        assert_eq!(affected(&[&quiet, &quiet, &trial(500, 0.3)]), Some(0));
        assert_eq!(affected(&[&trial(1000, 0.3)]), Some(1));
    }
}
