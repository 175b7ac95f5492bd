//! The caveats of a comparison: a scenario or a metric in which its winner loses, or a failure that
//! it does not survive.

use super::comparison::{Comparison, Standing, Trend};
use super::dataset::{Dataset, System};
use crate::figures::ids;
use crate::names::Setting;
use crate::trials::sites::service_survives_a_site;
use crate::trials::{ParameterValues, Trial, baseline, matches, peak_metric};
use distkv_experiment::{Experiment, Parameters};

/// What speaks against the subject of a comparison, or what the comparison would hide.
#[derive(Debug)]
pub enum Caveat<'a> {
    /// It is behind at the worst point.
    Loses,
    /// It is behind at the worst point of this comparison, which is about another metric.
    LosesInMetric(Comparison<'a>),
    /// It is behind at the worst point of this comparison with a third system.
    LosesToThird(Comparison<'a>),
    /// Another system is behind its baseline at the worst point of this comparison.
    OtherLoses(Comparison<'a>),
    /// It stops when a site is lost, and its baseline does not.
    StopsWithoutSite,
    /// It tolerates fewer node failures than its baseline.
    ToleratesFewer { subject: u32, baseline: u32 },
    /// It is neither ahead nor behind at the worst point.
    DoesNotWin,
}

/// The most important caveat in the numbers. `others` have the other metrics of the same trials.
pub fn in_numbers<'a>(
    comparison: &Comparison<'a>,
    others: &[&'a Dataset<'a>],
) -> Option<Caveat<'a>> {
    let is_ahead_somewhere =
        matches!(comparison.trend(), Trend::Ahead | Trend::AheadFrom | Trend::Mixed);
    if comparison.dataset.is_more_better().is_none() || !is_ahead_somewhere {
        return None;
    }
    if is_behind_somewhere(comparison) {
        return Some(Caveat::Loses);
    }
    if let Some(lost) = others.iter().find_map(|other| loss_in(other, comparison)) {
        return Some(Caveat::LosesInMetric(lost));
    }
    if let Some(lost) = comparison.with_third_systems().into_iter().find(is_behind_somewhere) {
        return Some(Caveat::LosesToThird(lost));
    }
    if comparison.worst().standing == Standing::Ahead { None } else { Some(Caveat::DoesNotWin) }
}

/// The heaviest loss of any system against its baseline, unless that system is the subject.
pub fn in_other_systems<'a>(comparison: &Comparison<'a>) -> Option<Caveat<'a>> {
    let dataset = comparison.dataset;
    dataset.is_more_better()?;
    let heaviest = (0..dataset.systems.len())
        .filter_map(|system| Comparison::with_baseline(dataset, system))
        .filter(is_behind_somewhere)
        .min_by(|left, right| left.worst().advantage.total_cmp(&right.worst().advantage))?;
    if heaviest.subject == comparison.subject { None } else { Some(Caveat::OtherLoses(heaviest)) }
}

/// A failure that the baseline survives, and the subject does not. `trials` are those of
/// `experiment`.
pub fn in_failures<'a>(
    comparison: &Comparison<'a>,
    experiment: &Experiment,
    trials: &[&Trial],
) -> Option<Caveat<'a>> {
    if comparison.reference.is_some() {
        return None;
    }
    let selector = experiment.baseline.as_deref()?;
    let id = &comparison.dataset.figure.id;
    let spec =
        experiment.figures.iter().find(|spec| spec.id == *id || ids::peak(&spec.id) == *id)?;
    let shown: Vec<&str> =
        spec.parameters().map(String::as_str).chain(["policy", "code"]).collect();
    let subject = &comparison.dataset.systems[comparison.subject];
    let points = distinct_points(trials);
    for point in &points {
        if !point.trial.is_selected(&experiment.id, spec) || !is_trial_of(subject, point.trial) {
            continue;
        }
        let candidates = points.iter().map(|other| (&other.parameters, &other.values));
        if let Some(baseline) = baseline::find(selector, &shown, &point.values, candidates).found()
            && let Some(caveat) = weaker_tolerance(&point.parameters, baseline)
        {
            return Some(caveat);
        }
    }
    None
}

fn is_behind_somewhere(comparison: &Comparison<'_>) -> bool {
    comparison.worst().standing == Standing::Behind
}

/// The comparison of the same subject with its baseline in `other`, if it clearly loses there.
fn loss_in<'a>(other: &'a Dataset<'a>, comparison: &Comparison<'_>) -> Option<Comparison<'a>> {
    if comparison.reference.is_some()
        || other.is_more_better().is_none()
        || !is_other_metric(other, comparison.dataset)
    {
        return None;
    }
    let subject = &comparison.dataset.systems[comparison.subject];
    let index = other.systems.iter().position(|system| system == subject)?;
    let found = Comparison::with_baseline(other, index)?;
    // Among so many numbers, some of those without an interval would be behind by chance.
    let worst = found.worst();
    let is_reliable = worst.ratio.low.is_some() && worst.observation.flaws.is_empty();
    if worst.standing == Standing::Behind && is_reliable { Some(found) } else { None }
}

/// True if `other` is a panel, which has a name, or differs from `dataset` only in its metric. A
/// sentence could not tell another figure's setup from this one's.
fn is_other_metric(other: &Dataset<'_>, dataset: &Dataset<'_>) -> bool {
    let is_peak = *dataset.metric() == peak_metric();
    let is_relevant = |setting: &&Setting| setting.key != "clients" || !is_peak;
    let setup = dataset.setup().into_iter().filter(is_relevant);
    let other_setup = other.setup().into_iter().filter(is_relevant);
    other.panel.is_some() || other.metric() != dataset.metric() && setup.eq(other_setup)
}

/// What the repeats of a point have in common.
struct Point<'t> {
    /// The first of them.
    trial: &'t Trial,
    /// Its parameters without the seed.
    parameters: Parameters,
    values: ParameterValues,
}

fn distinct_points<'t>(trials: &[&'t Trial]) -> Vec<Point<'t>> {
    let mut points: Vec<Point<'t>> = Vec::new();
    for trial in trials {
        let mut parameters = trial.parameters().clone();
        parameters.seed = 0;
        if points.iter().all(|known| known.parameters != parameters) {
            points.push(Point { trial, values: parameters.by_name(), parameters });
        }
    }
    points
}

fn is_trial_of(system: &System, trial: &Trial) -> bool {
    system.parameters.iter().all(|(key, wanted)| {
        trial.figure_values().get(key).is_some_and(|value| matches(value, wanted))
    })
}

fn weaker_tolerance<'a>(subject: &Parameters, baseline: &Parameters) -> Option<Caveat<'a>> {
    if service_survives_a_site(subject) == Some(false)
        && service_survives_a_site(baseline) == Some(true)
    {
        return Some(Caveat::StopsWithoutSite);
    }
    let subject = subject.tolerated()?;
    let baseline = baseline.tolerated()?;
    if subject < baseline { Some(Caveat::ToleratesFewer { subject, baseline }) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::samples::{LossSweep, THREE_SITES, policy};

    #[test]
    fn the_caveat_is_the_point_that_is_lost_and_else_the_one_that_is_not_won() {
        LossSweep::new(&[("craft", &[1.3, 1.0, 0.7, 1.4])]).check(|comparison| {
            assert!(matches!(in_numbers(comparison, &[]), Some(Caveat::Loses)));
            assert_eq!(comparison.worst().observation.scenario, 2);
        });
        LossSweep::new(&[("craft", &[1.3, 1.0, 1.4])]).check(|comparison| {
            assert!(matches!(in_numbers(comparison, &[]), Some(Caveat::DoesNotWin)));
            assert_eq!(comparison.worst().observation.scenario, 1);
        });
        LossSweep::new(&[("craft", &[1.3, 1.4])])
            .check(|comparison| assert!(in_numbers(comparison, &[]).is_none()));
    }

    #[test]
    fn a_point_that_a_third_system_wins_is_a_caveat() {
        LossSweep::new(&[("craft", &[4.0, 2.0]), ("hybrid", &[1.5, 3.0])]).check(|comparison| {
            let Some(Caveat::LosesToThird(lost)) = in_numbers(comparison, &[]) else {
                panic!("{comparison:?}")
            };
            assert_eq!(policy(comparison, comparison.subject), "craft");
            assert_eq!(policy(comparison, lost.reference.unwrap()), "hybrid");
            assert_eq!(lost.worst().observation.scenario, 1);
        });
    }

    #[test]
    fn a_tie_of_the_best_system_does_not_hide_the_loss_of_another() {
        LossSweep::new(&[("craft", &[0.5]), ("hybrid", &[1.0])]).check(|comparison| {
            let Some(Caveat::OtherLoses(lost)) = in_other_systems(comparison) else {
                panic!("{comparison:?}")
            };
            assert_eq!(comparison.trend(), Trend::Tied);
            assert_eq!(policy(comparison, lost.subject), "craft");
        });
    }

    fn check_failures(fixed: &str, policy: &str, is_expected: fn(&Option<Caveat<'_>>) -> bool) {
        let sweep = LossSweep::with_fixed(fixed, &[(policy, &[2.0])]);
        let trials = Trial::from_results(&sweep.results);
        let trials: Vec<&Trial> = trials.iter().collect();
        sweep.check(|comparison| {
            let caveat = in_failures(comparison, &sweep.experiment, &trials);
            assert!(is_expected(&caveat), "{policy} with '{fixed}': {caveat:?}");
        });
    }

    #[test]
    fn a_failure_that_only_the_baseline_survives_is_a_caveat() {
        check_failures(THREE_SITES, "rs-paxos", |found| {
            matches!(found, Some(Caveat::StopsWithoutSite))
        });
        check_failures("", "rs-paxos", |found| {
            matches!(found, Some(Caveat::ToleratesFewer { subject: 1, baseline: 2 }))
        });
        check_failures(THREE_SITES, "craft", |found| found.is_none());
        check_failures("", "craft", |found| found.is_none());
    }
}
