//! Compares one system with another in several scenarios: where it is ahead, and the trend of that.
//! The trend chooses among the sentences that an experiment file has written.

use super::dataset::{Condition, Dataset, Observation};
use crate::comparisons::{Ratio, Standing, Weakness};
use crate::figures::{Place, XKind};
use crate::format::Bounded;
use std::cmp::Ordering;

#[derive(Clone, Debug)]
pub struct Comparison {
    /// The name of the system that it is about.
    pub subject: String,
    /// The name of the system that the subject is compared with.
    pub reference: String,
    /// In the order of the scenarios; never empty.
    pub outcomes: Vec<Outcome>,
    /// A failure that only the reference survives. Only the contrasts of a sweep have one.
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

impl Comparison {
    /// The `outcomes` of two systems with these names; None if there are none.
    pub(super) fn from_outcomes(
        dataset: &Dataset<'_>,
        [subject, reference]: [String; 2],
        outcomes: Vec<Outcome>,
    ) -> Option<Self> {
        let first = &outcomes.first()?.conditions;
        let points = dataset.first_panel().points();
        let is_along_x = points.is_some_and(|points| points.x_kind == XKind::Number)
            && outcomes.iter().all(|Outcome { conditions, .. }| {
                conditions.first().is_some_and(|x| x.is_of(&dataset.x_axis().key))
                    && conditions.get(1..) == first.get(1..)
            });
        Some(Self { subject, reference, outcomes, weakness: None, is_along_x })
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

    /// The conditions of `outcome`, without those that several outcomes all share.
    pub fn own_conditions(&self, outcome: &Outcome) -> Vec<Condition> {
        let mut varying = outcome.conditions.clone();
        varying.retain(|condition| {
            self.outcomes.iter().any(|other| !other.conditions.contains(condition))
        });
        if varying.is_empty() { outcome.conditions.clone() } else { varying }
    }

    /// True if the scenarios lie along the x axis, and the subject is ahead at the last `count`.
    fn is_ahead_at_the_end(&self, count: usize) -> bool {
        let mut last = self.outcomes.iter().rev().take(count);
        self.is_along_x && last.all(|outcome| outcome.standing() == Standing::Ahead)
    }

    /// Greater is better. Being ahead anywhere counts most, and no system profits from lacking the
    /// points that are hard for it.
    pub(super) fn rank(&self) -> (bool, usize, f64) {
        (self.best().standing() == Standing::Ahead, self.outcomes.len(), self.mean_advantage())
    }

    pub(super) fn mean_advantage(&self) -> f64 {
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
        Self::between(dataset, observation, other, reference.is_none())
    }

    /// Compares `observation` with `other`. If `is_paired`, that is its baseline, which a figure of
    /// ratios does not plot.
    pub fn between(
        dataset: &Dataset<'_>,
        observation: &Observation<'_>,
        other: Option<&Observation<'_>>,
        is_paired: bool,
    ) -> Option<Self> {
        // Paired trials tell a system from its baseline more exactly than their two intervals do.
        let paired = if is_paired { observation.row.ratio } else { None };
        let ratio = match (paired, other) {
            (Some(paired), _) => paired,
            (None, Some(other)) if !std::ptr::eq(other, observation) => {
                // Where trials are paired, a missing ratio has a reason, unless one side is zero.
                let is_point = observation.row.place == Place::Point;
                if is_paired && is_point && observation.value() * other.value() != 0.0 {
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
    use crate::analysis::samples::{LossSweep, compare};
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

    /// The numbers of cells of a surface in which erasure coding is ahead, and behind.
    fn cells_ahead_and_behind(results: &[TrialResult]) -> (usize, usize) {
        let experiment = samples::experiment(
            "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'",
        );
        let figure = samples::figure(&experiment, results);
        let comparison = compare(&figure, results, "").unwrap();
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
