//! Contrasts: the ratios between a system and its baseline under the same route and otherwise equal
//! parameters. They are what an experiment reports if its file has no written answer.

mod from_configurations;
mod from_figure;
#[cfg(test)]
mod tests;

use super::comparison::{Comparison, Outcome};
use super::dataset::Condition;
use crate::comparisons::Standing;
use crate::comparisons::baseline::ROUTE;
use distkv_experiment::metric::Metric;

/// An interval is wide if it extends further above its ratio than this share.
const MARGIN_MAX: f64 = 0.25;

/// The contrasts of one experiment or figure.
#[derive(Clone, Debug, Default)]
pub struct Contrasts {
    pub quantity: Quantity,
    /// One for each system that has a baseline.
    pub systems: Vec<Comparison>,
    /// The name of the system, if a table of configurations has no other.
    pub only_system: Option<String>,
    /// One for each scenario of such a table that has an offered load, in the table's order.
    pub offered_loads: Vec<OfferedLoad>,
}

/// Which systems keep up with an open loop in one scenario.
#[derive(Clone, Debug)]
pub struct OfferedLoad {
    /// They include the load, even if it does not vary.
    pub conditions: Vec<Condition>,
    pub sustaining: Vec<String>,
    pub overloaded: Vec<String>,
}

/// What the ratios compare.
#[derive(Clone, Debug, Default)]
pub enum Quantity {
    /// Whatever the main figure shows.
    #[default]
    Plotted,
    /// The throughput or its peak. The share is 0 if all points only write, and 1 if they only read.
    Throughput {
        metric: Metric,
        read_share: Option<f64>,
    },
    MedianLatency,
}

/// How the ratios of a comparison can be summarised.
#[derive(Debug)]
pub enum Summary<'a> {
    /// No ratio can be told from 1, and the intervals are too wide to call the systems equal.
    Noise,
    /// The `clear` ratios are alike, so that their range describes them.
    Range { clear: Vec<&'a Outcome>, noisy: Vec<&'a Outcome> },
    /// The clear ratios differ in their direction, their bound or their route.
    Extremes { highest: &'a Outcome, lowest: &'a Outcome, noisy: Vec<&'a Outcome> },
}

impl Contrasts {
    /// True if a ratio that differs from 1 is nevertheless imprecise.
    pub fn has_wide_interval(&self) -> bool {
        self.outcomes()
            .any(|Outcome { ratio, .. }| !ratio.is_noise() && ratio.margin() > MARGIN_MAX)
    }

    pub fn outcomes(&self) -> impl Iterator<Item = &Outcome> {
        self.systems.iter().flat_map(|comparison| &comparison.outcomes)
    }
}

impl<'a> Summary<'a> {
    pub fn new(comparison: &'a Comparison) -> Self {
        let (noisy, clear): (Vec<&Outcome>, Vec<&Outcome>) =
            comparison.outcomes.iter().partition(|outcome| outcome.ratio.is_noise());
        let Some(&first) = clear.first() else { return Self::Noise };
        let mut highest = first;
        let mut lowest = first;
        for &outcome in &clear[1..] {
            if outcome.ratio.value() > highest.ratio.value() {
                highest = outcome;
            } else if outcome.ratio.value() <= lowest.ratio.value() {
                lowest = outcome;
            }
        }
        if clear.iter().all(|outcome| are_alike(outcome, first)) {
            Self::Range { clear, noisy }
        } else {
            Self::Extremes { highest, lowest, noisy }
        }
    }
}

fn are_alike(left: &Outcome, right: &Outcome) -> bool {
    let direction = |outcome: &Outcome| match outcome.ratio.standing_as_measured(false) {
        Standing::Uncertain => Standing::Tied,
        standing @ (Standing::Ahead | Standing::Behind | Standing::Tied) => standing,
    };
    direction(left) == direction(right)
        && left.ratio.bounded == right.ratio.bounded
        && routes(left).eq(routes(right))
}

fn routes(outcome: &Outcome) -> impl Iterator<Item = &Condition> {
    let conditions = outcome.conditions.iter();
    conditions.filter(|condition| condition.is_of(ROUTE) || condition.is_of("read_from"))
}
