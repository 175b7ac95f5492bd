//! Compares one system with another in several scenarios: where it is ahead, and the trend of that.
//! The trend chooses among the sentences that an experiment file has written.

use super::dataset::{Condition, Dataset, Observation};
use crate::comparisons::{Ratio, Standing, Weakness};
use crate::figures::{Place, XKind};
use crate::format::Bounded;
use crate::trials::ParameterList;
use std::cmp::Ordering;

#[derive(Clone, Debug)]
pub struct Comparison {
    /// The name of the system that it is about.
    pub subject: String,
    /// The name of the system that the subject is compared with.
    pub reference: String,
    /// In the order of the scenarios; never empty.
    pub outcomes: Vec<Outcome>,
    /// A failure that only the reference survives, if that is the baseline.
    pub weakness: Option<Weakness>,
    /// True if the scenarios differ only along a numeric x axis.
    pub is_along_x: bool,
}

/// The two systems in one scenario.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub conditions: Vec<Condition>,
    pub ratio: Ratio,
    /// The value of the subject.
    pub value: f64,
    pub reference_value: f64,
    pub is_less_better: bool,
}

/// How the subject does at all points together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trend {
    /// It is ahead at every point.
    Ahead,
    /// It is ahead from one point of the x axis upwards.
    AheadFrom,
    /// It is ahead at some other points only.
    Mixed,
    /// It is behind somewhere, and ahead nowhere.
    Behind,
    Tied,
    Uncertain,
}

/// What to compare. The default is the best system with its baseline, in all scenarios.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// None for the best system.
    pub subject: Option<usize>,
    /// None for the baseline, or for the second best system if there is no baseline.
    pub reference: Option<usize>,
    /// Only the scenarios with these values count.
    pub at: ParameterList,
}

impl Comparison {
    /// None if `dataset` lacks the numbers for it.
    pub fn new(dataset: &Dataset<'_>, selection: &Selection) -> Option<Self> {
        if selection.reference.is_some() || dataset.has_ratios() || dataset.baseline.is_some() {
            return Self::best_against(dataset, selection.reference, selection);
        }
        // Against the second best, the best system has the least lead that is not negative.
        (0..dataset.systems.len())
            .filter_map(|reference| Self::best_against(dataset, Some(reference), selection))
            .filter(|found| selection.subject.is_some() || found.mean_advantage() >= 0.0)
            .min_by(|left, right| left.mean_advantage().total_cmp(&right.mean_advantage()))
    }

    /// The `outcomes` of the system `subject` against `reference`, or else against its baseline. None
    /// if there are none.
    pub(super) fn from_outcomes(
        dataset: &Dataset<'_>,
        subject: usize,
        reference: Option<usize>,
        outcomes: Vec<Outcome>,
    ) -> Option<Self> {
        let first = &outcomes.first()?.conditions;
        let points = dataset.first_panel().points();
        let is_along_x = points.is_some_and(|points| points.x_kind == XKind::Number)
            && outcomes.iter().all(|Outcome { conditions, .. }| {
                conditions.first().is_some_and(|x| x.is_of(&dataset.x_axis().key))
                    && conditions.get(1..) == first.get(1..)
            });
        Some(Self {
            subject: dataset.system_name(subject),
            reference: dataset.reference_name(reference),
            outcomes,
            weakness: dataset.weakness(subject).filter(|_| reference.is_none()),
            is_along_x,
        })
    }

    /// The best comparison with `reference` among the subjects that `selection` allows.
    fn best_against(
        dataset: &Dataset<'_>,
        reference: Option<usize>,
        selection: &Selection,
    ) -> Option<Self> {
        (0..dataset.systems.len())
            .filter(|subject| selection.subject.is_none_or(|selected| selected == *subject))
            .filter_map(|subject| Self::between(dataset, subject, reference, &selection.at))
            .reduce(|best, next| if next.rank() > best.rank() { next } else { best })
    }

    fn between(
        dataset: &Dataset<'_>,
        subject: usize,
        reference: Option<usize>,
        at: &ParameterList,
    ) -> Option<Self> {
        // A system that differs from the baseline in a further parameter of a panel has no pairs.
        let is_unpaired = dataset.panel.is_some()
            && dataset.of_system(subject).all(|found| found.row.ratio.is_none());
        let is_by_pairs = reference == dataset.baseline && !is_unpaired;
        let reference = if is_by_pairs { None } else { reference };
        let outcomes = dataset
            .of_system(subject)
            .filter(|observation| dataset.is_at(observation.scenario, at))
            .filter_map(|observation| Outcome::new(dataset, observation, reference))
            .collect();
        Self::from_outcomes(dataset, subject, reference, outcomes)
    }

    pub fn trend(&self) -> Trend {
        let ahead_count = self.count(Standing::Ahead);
        if ahead_count == self.outcomes.len() {
            Trend::Ahead
        } else if ahead_count > 0 && self.is_ahead_at_the_end(ahead_count) {
            Trend::AheadFrom
        } else if ahead_count > 0 {
            Trend::Mixed
        } else if self.count(Standing::Behind) > 0 {
            Trend::Behind
        } else if self.count(Standing::Tied) == self.outcomes.len() {
            Trend::Tied
        } else {
            Trend::Uncertain
        }
    }

    /// The number of points with this `standing`.
    pub fn count(&self, standing: Standing) -> usize {
        self.outcomes.iter().filter(|point| point.standing() == standing).count()
    }

    /// The points that decide the trend: those where it is ahead, or else behind, or else all.
    pub fn deciding_points(&self) -> Vec<&Outcome> {
        for standing in [Standing::Ahead, Standing::Behind] {
            if self.count(standing) > 0 {
                return self.outcomes.iter().filter(|point| point.standing() == standing).collect();
            }
        }
        self.outcomes.iter().collect()
    }

    /// Its best point. One where it is ahead comes before one that is uncertain.
    pub fn best(&self) -> &Outcome {
        let rank = |point: &Outcome| (point.standing() == Standing::Ahead, point.advantage());
        let better = |best, point| if rank(point) > rank(best) { point } else { best };
        self.outcomes.iter().fold(&self.outcomes[0], better)
    }

    /// Its worst point. One where it is behind comes first, and one where it is ahead last.
    pub fn worst(&self) -> &Outcome {
        let rank = |point: &Outcome| {
            (
                point.standing() != Standing::Behind,
                point.standing() == Standing::Ahead,
                point.advantage(),
            )
        };
        let worse = |worst, point| if rank(point) < rank(worst) { point } else { worst };
        self.outcomes.iter().fold(&self.outcomes[0], worse)
    }

    /// The point with the lowest ratio, however uncertain it is.
    pub fn lowest(&self) -> &Outcome {
        self.outcomes.iter().min_by(by_ratio).unwrap_or(&self.outcomes[0])
    }

    /// The point with the highest ratio, however uncertain it is.
    pub fn highest(&self) -> &Outcome {
        self.outcomes.iter().max_by(by_ratio).unwrap_or(&self.outcomes[0])
    }

    /// True if the scenarios lie along the x axis, and the subject is ahead at the last `count`.
    fn is_ahead_at_the_end(&self, count: usize) -> bool {
        let mut last = self.outcomes.iter().rev().take(count);
        self.is_along_x && last.all(|outcome| outcome.standing() == Standing::Ahead)
    }

    /// Greater is better. Being ahead anywhere counts most, and no system profits from lacking the
    /// points that are hard for it.
    fn rank(&self) -> (bool, usize, f64) {
        (self.best().standing() == Standing::Ahead, self.outcomes.len(), self.mean_advantage())
    }

    fn mean_advantage(&self) -> f64 {
        self.outcomes.iter().map(|point| point.advantage()).sum::<f64>()
            / self.outcomes.len() as f64
    }
}

fn by_ratio(left: &&Outcome, right: &&Outcome) -> Ordering {
    left.ratio.value().total_cmp(&right.ratio.value())
}

impl Outcome {
    /// Compares `observation` with the system `reference`, or else with its baseline. None if they
    /// have no ratio.
    pub fn new(
        dataset: &Dataset<'_>,
        observation: &Observation<'_>,
        reference: Option<usize>,
    ) -> Option<Self> {
        let system = reference.or(dataset.baseline);
        let other = system.and_then(|system| dataset.observation(system, observation.scenario));
        // Paired trials tell a system from its baseline more exactly than their two intervals do.
        let ratio = match (observation.row.ratio.filter(|_| reference.is_none()), other) {
            (Some(paired), _) => paired,
            (None, Some(other)) if other.system != observation.system => {
                // Where trials are paired, a missing ratio has a reason, unless one side is zero.
                let is_paired = reference.is_none() && observation.row.place == Place::Point;
                if is_paired && observation.value() * other.value() != 0.0 {
                    return None;
                }
                unpaired_ratio(observation, other)?
            }
            (None, _) => return None,
        };
        Some(Self {
            conditions: dataset.conditions(observation).to_vec(),
            ratio,
            value: observation.value(),
            // If the dataset lacks the value, the ratio implies it.
            reference_value: other.map_or(observation.value() / ratio.value(), Observation::value),
            is_less_better: dataset.is_more_better() == Some(false),
        })
    }

    pub fn standing(&self) -> Standing {
        self.ratio.standing(self.is_less_better)
    }

    fn advantage(&self) -> f64 {
        self.ratio.advantage(self.is_less_better)
    }
}

/// Two lower bounds say nothing about their ratio.
fn unpaired_ratio(dividend: &Observation<'_>, divisor: &Observation<'_>) -> Option<Ratio> {
    if dividend.is_lower_bound() && divisor.is_lower_bound() {
        return None;
    }
    let bounded = Bounded::new(dividend.is_lower_bound(), divisor.is_lower_bound());
    Ratio::unpaired(&dividend.row.y, &divisor.row.y, bounded)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::figure::FigureAnalysis;
    use crate::analysis::samples::LossSweep;
    use crate::figures::samples;
    use distkv_experiment::TrialResult;

    #[test]
    fn each_sequence_of_speedups_has_its_trend() {
        for (speedups, trend) in [
            (&[1.3, 2.0][..], Trend::Ahead),
            (&[0.7, 1.0, 1.3, 1.4], Trend::AheadFrom),
            (&[1.3, 1.0, 1.3], Trend::Mixed),
            (&[1.3, 1.0, 0.7], Trend::Mixed),
            (&[1.01, 0.72, 0.98], Trend::Behind),
            (&[1.04, 0.98], Trend::Tied),
        ] {
            LossSweep::new(&[("craft", speedups)])
                .check(|comparison| assert_eq!(comparison.trend(), trend, "{speedups:?}"));
        }
    }

    #[test]
    fn wide_intervals_give_neither_a_winner_nor_a_tie() {
        for speedup in [1.0, 1.4] {
            LossSweep::noisy(&[("craft", &[speedup])])
                .check(|comparison| assert_eq!(comparison.trend(), Trend::Uncertain, "{speedup}"));
        }
    }

    #[test]
    fn a_system_that_wins_once_or_is_measured_everywhere_comes_first() {
        for sweep in [
            LossSweep::new(&[("craft", &[1.3, 0.4]), ("hybrid", &[1.0, 1.0])]),
            LossSweep::new(&[("craft", &[1.5, 1.5]), ("hybrid", &[3.0])]),
        ] {
            sweep.check(|comparison| assert_eq!(comparison.subject, "EC 3+2"));
        }
    }

    #[test]
    fn a_policy_that_cannot_serve_has_no_throughput_and_loses() {
        let (_, figures) = samples::published(&["E19"]);
        let figure = figures.iter().find(|figure| figure.id == "e19-throughput").unwrap();
        let analysis = FigureAnalysis::new(figure);
        let dataset = &analysis.datasets[0];
        let rs_paxos = dataset.system_named("rs-paxos").unwrap();
        let of_rs_paxos = Selection { subject: Some(rs_paxos), ..Selection::default() };
        let comparison = Comparison::new(dataset, &of_rs_paxos).unwrap();
        let worst = comparison.worst();
        assert_eq!(comparison.outcomes.len(), 3);
        assert_eq!(worst.standing(), Standing::Behind);
        assert_eq!(worst.ratio.value(), 0.0);
        assert_eq!(worst.conditions[0].value_of("label").unwrap(), "2");

        let selection = Selection {
            subject: dataset.system_named("craft"),
            reference: Some(rs_paxos),
            ..Selection::default()
        };
        let reverse = Comparison::new(dataset, &selection).unwrap();
        assert_eq!(reverse.best().standing(), Standing::Ahead);
        assert_eq!(reverse.best().conditions, worst.conditions);
    }

    /// The numbers of cells of a surface in which erasure coding is ahead, and behind.
    fn cells_ahead_and_behind(results: &[TrialResult]) -> (usize, usize) {
        let experiment = samples::experiment(
            "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'",
        );
        let figure = samples::figure(&experiment, results);
        let analysis = FigureAnalysis::new(&figure);
        let comparison = Comparison::new(&analysis.datasets[0], &Selection::default()).unwrap();
        (comparison.count(Standing::Ahead), comparison.count(Standing::Behind))
    }

    #[test]
    fn a_surface_counts_the_cells_that_each_side_wins() {
        let mut results =
            samples::results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
        assert_eq!(cells_ahead_and_behind(&results), (4, 0));
        for result in &mut results {
            if result.trial.config.policy == "craft" && result.trial.config.rate_mbit > 50.0 {
                result.phases[1].throughput_ops_per_s /= 4.0;
            }
        }
        assert_eq!(cells_ahead_and_behind(&results), (2, 2));
    }
}
