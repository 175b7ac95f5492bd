//! The table of points: a row for each configuration under each set of conditions.
//!
//! Figures, tables, sentences and `results.json` take their numbers from these rows, so they agree.
//! A row computes a number when it is first asked for it, and keeps it. All numbers come from the
//! valid trials alone, in the order of their repeats.

mod cost;
mod faults;
mod latency;
mod load;
mod point;
mod storage;
#[cfg(test)]
mod tests;

pub use cost::Cost;
pub use faults::FaultEffect;
pub use latency::PooledLatency;
pub use load::{HarnessLimit, Operations, Peak};
pub use point::Point;
pub use storage::{Storage, StorageBasis};

use crate::trials::Trial;
use std::collections::BTreeMap;

/// The points of a run.
#[derive(Debug)]
pub struct PointTable<'a> {
    by_experiment: BTreeMap<&'a str, Vec<Point<'a>>>,
}

impl<'a> PointTable<'a> {
    /// Groups `trials`, valid or not, into points.
    pub fn new(trials: impl IntoIterator<Item = &'a Trial>) -> Self {
        let mut groups: BTreeMap<_, Vec<&Trial>> = BTreeMap::new();
        for trial in trials {
            let key = (trial.experiment(), trial.point_key(), trial.is_simulated());
            groups.entry(key).or_default().push(trial);
        }
        let mut by_experiment: BTreeMap<&str, Vec<Point<'a>>> = BTreeMap::new();
        for ((experiment, ..), trials) in groups {
            by_experiment.entry(experiment).or_default().push(Point::new(trials));
        }
        Self { by_experiment }
    }

    /// The points of the experiment with this id, in the order of their keys.
    pub fn of(&self, experiment: &str) -> Vec<&Point<'a>> {
        self.by_experiment.get(experiment).into_iter().flatten().collect()
    }

    pub fn all(&self) -> impl Iterator<Item = &Point<'a>> {
        self.by_experiment.values().flatten()
    }
}
