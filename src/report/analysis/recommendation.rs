//! The best systems in a situation that an experiment file names.

use super::comparison::Outcome;
use super::dataset::{Dataset, Observation};
use crate::comparisons::Standing;
use std::collections::BTreeSet;

/// The observations of one situation, by merit.
pub struct Ranking<'a> {
    /// The best one, followed by those that are not clearly behind it.
    pub leading: Vec<&'a Observation<'a>>,
    /// The best one that is clearly behind.
    pub next: Option<&'a Observation<'a>>,
}

impl<'a> Ranking<'a> {
    /// None unless there is a choice among systems with one observation each, and the metric has a
    /// better direction.
    pub fn new(dataset: &Dataset<'_>, mut candidates: Vec<&'a Observation<'a>>) -> Option<Self> {
        let systems: BTreeSet<usize> = candidates.iter().map(|found| found.system).collect();
        if systems.len() < candidates.len() {
            return None;
        }
        candidates.retain(|candidate| candidate.row.is_served());
        let sign = if dataset.is_more_better()? { -1.0 } else { 1.0 };
        candidates.sort_by(|left, right| (sign * left.value()).total_cmp(&(sign * right.value())));
        let [best, _, ..] = candidates[..] else { return None };
        let is_behind = |other: &&Observation<'_>| {
            let outcome = Outcome::between(dataset, best, Some(other), false);
            outcome.is_some_and(|Outcome { ratio, is_less_better, .. }| {
                ratio.standing_as_measured(is_less_better) == Standing::Ahead
            })
        };
        let (behind, leading): (Vec<_>, Vec<_>) = candidates.into_iter().partition(is_behind);
        Some(Self { leading, next: behind.first().copied() })
    }
}
