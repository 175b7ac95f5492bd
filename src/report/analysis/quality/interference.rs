//! Interference, such as CPU steal or other processes, and whether it has affected a result.

use crate::points::PointTable;
use crate::trials::{Note, Trial, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{ALL_KINDS, LINK_USE_SHARE};

/// Interference affects a point if it slows the point down by more than this factor.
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
    /// None if no valid trial of the `points` has `remark`.
    pub(super) fn new(points: &PointTable<'_>, remark: Note) -> Option<Self> {
        let valid = points.all().flat_map(|point| &point.trials);
        let trials = valid.filter(|trial| trial.has_remark(remark)).count();
        let affected_points =
            points.all().filter(|point| is_affected(&point.trials, remark)).count();
        (trials > 0).then_some(Self { trials, affected_points })
    }
}

/// True if the trials of a point are faster without those that have `remark`. An open loop has a
/// fixed throughput, so its median latency counts too.
fn is_affected(point: &[&Trial], remark: Note) -> bool {
    let (disturbed, quiet): (Vec<&Trial>, Vec<&Trial>) =
        point.iter().partition(|trial| trial.has_remark(remark));
    if disturbed.is_empty() {
        return false;
    }
    // A geometric mean cannot include a throughput of zero.
    if quiet.iter().any(|trial| has_throughput(trial))
        && !disturbed.iter().all(|trial| has_throughput(trial))
    {
        return true;
    }
    let slowdown = |metric: Metric| Some(mean_log(&quiet, &metric)? - mean_log(point, &metric)?);
    let metrics = [Metric::Throughput, peak_metric()];
    let mut slowdowns: Vec<f64> = metrics.into_iter().filter_map(slowdown).collect();
    if disturbed[0].parameters().offered_ops_per_s > 0.0 {
        let latency = Metric::Quantity(format!("{ALL_KINDS}_p50"));
        slowdowns.extend(slowdown(latency).map(|decrease| -decrease));
    }
    match slowdowns.into_iter().reduce(f64::max) {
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

fn has_throughput(trial: &Trial) -> bool {
    trial.measure(&Metric::Throughput).is_some_and(|throughput| throughput > 0.0)
}

fn is_network_bound(trial: &Trial) -> bool {
    let share = trial.measure(&Metric::Quantity(LINK_USE_SHARE.to_owned()));
    share.is_some_and(|share| share >= SATURATED_LINK_SHARE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::Parameters;
    use distkv_experiment::quantity::{CLIENTS_COUNT, FOREIGN_SHARE};
    use distkv_experiment::sample::sample;

    fn trial(latency_us: u64, foreign_share: f64) -> Trial {
        let mut result = sample("X", 0, Parameters::default(), latency_us);
        result.phases[1].numbers.insert(FOREIGN_SHARE.to_owned(), foreign_share);
        Trial::new(result)
    }

    fn with_throughput(offered: f64, throughput: f64, latency_us: u64, foreign: f64) -> Trial {
        let mut parameters = trial(latency_us, foreign).parameters().clone();
        parameters.offered_ops_per_s = offered;
        let mut result = sample("X", 0, parameters, latency_us);
        result.phases[1].throughput_ops_per_s = throughput;
        result.phases[1].numbers.insert(FOREIGN_SHARE.to_owned(), foreign);
        Trial::new(result)
    }

    #[test]
    fn the_peak_of_a_disturbed_trial_is_disturbed_too() {
        let mut result = trial(1000, 0.3).result().clone();
        let mut peak = trial(1000, 0.0).result().phases[1].clone();
        peak.name = "peak".to_owned();
        peak.numbers.remove(FOREIGN_SHARE);
        peak.numbers.insert(CLIENTS_COUNT.to_owned(), 64.0);
        result.phases.push(peak);
        assert!(Trial::new(result).at_peak().unwrap().has_remark(Note::OTHER_PROCESSES));
    }

    #[test]
    fn an_open_loop_is_affected_if_its_median_latency_rises() {
        let affected = |offered, latency_us| {
            let quiet = with_throughput(offered, 100.0, 1000, 0.0);
            let disturbed = with_throughput(offered, 100.0, latency_us, 0.3);
            is_affected(&[&quiet, &disturbed], Note::OTHER_PROCESSES)
        };
        assert!(affected(100.0, 2000));
        assert!(!affected(100.0, 1020) && !affected(100.0, 500) && !affected(0.0, 2000));
    }

    #[test]
    fn a_disturbed_trial_that_completed_nothing_is_a_slowdown() {
        let quiet = with_throughput(0.0, 100.0, 1000, 0.0);
        let stalled = with_throughput(0.0, 0.0, 1000, 0.3);
        assert!(is_affected(&[&quiet, &quiet, &stalled], Note::OTHER_PROCESSES));
    }

    #[test]
    fn a_point_is_affected_if_it_is_slower_or_has_no_quiet_trial() {
        let affected = |trials: &[&Trial]| {
            let points = PointTable::new(trials.iter().copied());
            Interference::new(&points, Note::OTHER_PROCESSES).map(|found| found.affected_points)
        };
        let quiet = trial(1000, 0.0);
        assert_eq!(affected(&[&quiet]), None);
        assert_eq!(affected(&[&quiet, &quiet, &trial(1050, 0.3)]), Some(0));
        assert_eq!(affected(&[&quiet, &quiet, &trial(1500, 0.3)]), Some(1));
        assert_eq!(affected(&[&quiet, &quiet, &trial(500, 0.3)]), Some(0));
        assert_eq!(affected(&[&trial(1000, 0.3)]), Some(1));
    }
}
