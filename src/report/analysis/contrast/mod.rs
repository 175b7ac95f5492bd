//! Contrasts: the ratios between a system and its baseline under the same route and otherwise equal
//! parameters. They are what an experiment reports if its file has no written answer.

mod from_dataset;
mod from_rows;
#[cfg(test)]
mod tests;

use super::caveat::Weakness;
use super::comparison::Standing;
use super::dataset::Condition;
use crate::format::Bounded;
use distkv_experiment::stats::Estimate;

/// An interval is wide if it extends further above its ratio than this share.
const MARGIN_MAX: f64 = 0.25;

/// The contrasts of one experiment or figure.
#[derive(Clone, Debug, Default)]
pub struct Contrasts {
    pub quantity: Quantity,
    /// One for each system that has a baseline.
    pub systems: Vec<Contrast>,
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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Quantity {
    /// Whatever the main figure shows.
    #[default]
    Plotted,
    Throughput(Load),
    PeakThroughput(Load),
    MedianLatency,
}

/// The kinds of operation at all points together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    Writes,
    Reads,
    Mixed,
}

#[derive(Clone, Debug)]
pub struct Contrast {
    /// The name of the system.
    pub subject: String,
    /// The name of its baseline.
    pub reference: String,
    /// This is never empty.
    pub ratios: Vec<Ratio>,
    /// A failure that only the baseline survives.
    pub weakness: Option<Weakness>,
}

/// The ratio in one scenario.
#[derive(Clone, Debug)]
pub struct Ratio {
    pub conditions: Vec<Condition>,
    pub estimate: Estimate,
    pub bounded: Bounded,
}

/// How the ratios of a contrast can be summarised.
#[derive(Debug)]
pub enum Summary<'a> {
    /// No ratio can be told from 1, and the intervals are too wide to call the systems equal.
    Noise,
    /// The `clear` ratios are alike, so that their range describes them.
    Range { clear: Vec<&'a Ratio>, noisy: Vec<&'a Ratio> },
    /// The clear ratios differ in their direction, their bound or their route.
    Extremes { highest: &'a Ratio, lowest: &'a Ratio, noisy: Vec<&'a Ratio> },
}

impl Contrasts {
    /// True if there are ratios, and all of them are within the noise.
    pub fn are_noise(&self) -> bool {
        !self.systems.is_empty() && self.ratios().all(Ratio::is_noise)
    }

    /// The share by which the widest interval extends above its ratio; 0 without intervals.
    pub fn margin(&self) -> f64 {
        self.systems.iter().map(Contrast::margin).fold(0.0, f64::max)
    }

    /// True if a ratio that differs from 1 is nevertheless imprecise.
    pub fn has_wide_interval(&self) -> bool {
        self.ratios().any(|ratio| !ratio.is_noise() && ratio.margin() > MARGIN_MAX)
    }

    pub fn ratios(&self) -> impl Iterator<Item = &Ratio> {
        self.systems.iter().flat_map(|contrast| &contrast.ratios)
    }
}

impl Contrast {
    pub fn summary(&self) -> Summary<'_> {
        let (noisy, clear): (Vec<&Ratio>, Vec<&Ratio>) =
            self.ratios.iter().partition(|ratio| ratio.is_noise());
        let Some(&first) = clear.first() else { return Summary::Noise };
        let mut highest = first;
        let mut lowest = first;
        for &ratio in &clear[1..] {
            if ratio.value() > highest.value() {
                highest = ratio;
            } else if ratio.value() <= lowest.value() {
                lowest = ratio;
            }
        }
        if clear.iter().all(|ratio| ratio.is_like(first)) {
            Summary::Range { clear, noisy }
        } else {
            Summary::Extremes { highest, lowest, noisy }
        }
    }

    /// The share by which the widest interval extends above its ratio; 0 without intervals.
    pub fn margin(&self) -> f64 {
        self.ratios.iter().map(Ratio::margin).fold(0.0, f64::max)
    }
}

impl Ratio {
    pub const fn value(&self) -> f64 {
        self.estimate.median
    }

    fn margin(&self) -> f64 {
        match self.estimate.high {
            Some(high) if self.value() > 0.0 => high / self.value() - 1.0,
            Some(_) | None => 0.0,
        }
    }

    pub fn is_noise(&self) -> bool {
        let interval = self.estimate.low.zip(self.estimate.high);
        interval.is_some_and(|(low, high)| (low..=high).contains(&1.0))
            && self.standing() != Standing::Tied
    }

    /// Here a system is ahead if its value is greater, whether or not that is better.
    fn standing(&self) -> Standing {
        Standing::new(&self.estimate, self.value().ln())
    }

    fn is_like(&self, other: &Self) -> bool {
        let direction = |ratio: &Self| match ratio.standing() {
            Standing::Uncertain => Standing::Tied,
            standing @ (Standing::Ahead | Standing::Behind | Standing::Tied) => standing,
        };
        direction(self) == direction(other)
            && self.bounded == other.bounded
            && self.routes().eq(other.routes())
    }

    fn routes(&self) -> impl Iterator<Item = &Condition> {
        let conditions = self.conditions.iter();
        conditions.filter(|condition| condition.is_of("write_to") || condition.is_of("read_from"))
    }
}
