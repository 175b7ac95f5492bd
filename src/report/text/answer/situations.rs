//! The `[[situation]]` blocks of an experiment file, each with the system that its run recommends.

use super::Evidence;
use super::phrases::{self, Sign};
use super::written::named_dataset;
use crate::analysis::dataset::Observation;
use crate::analysis::recommendation::Ranking;
use crate::analysis::selection::Selection;
use crate::figures::fill_placeholders;
use crate::format::alternatives;
use distkv_experiment::quantity::Unit;
use distkv_experiment::{Situation, Wording, text};

/// A row of the summary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recommendation {
    pub situation: String,
    /// The best system, and those that are not clearly behind it.
    pub choice: String,
    /// The value of the best system.
    pub result: String,
    /// The best system that is clearly behind, with its value.
    pub runner_up: String,
}

impl Recommendation {
    pub fn cells(&self) -> [String; 4] {
        [&self.situation, &self.choice, &self.result, &self.runner_up].map(String::clone)
    }
}

/// The recommendations, and a note on each situation of a user's file that has none.
pub(super) fn recommendations(evidence: Evidence<'_>) -> (Vec<Recommendation>, Vec<String>) {
    let (mut found, mut notes) = (Vec::new(), Vec::new());
    for situation in &evidence.experiment.situations {
        match recommendation(situation, evidence) {
            Some(row) => found.push(row),
            // A built-in file has situations for points that a profile or a study need not have.
            None if evidence.experiment.has_built_in_id() => {}
            None => notes.push(text!("summary-no-choice", situation = &situation.text)),
        }
    }
    (found, notes)
}

fn recommendation(situation: &Situation, evidence: Evidence<'_>) -> Option<Recommendation> {
    let Situation { text, panel, at } = situation.clone();
    let block = Wording { panel, at, ..Wording::default() };
    let dataset = named_dataset(&block, evidence.figures[0])?;
    let (observations, points): (Vec<_>, Vec<_>) =
        Selection::new(dataset, evidence.points, &block).observations().unzip();
    let Ranking { leading, next } = Ranking::new(dataset, observations)?;
    let name = |found: &&Observation<'_>| dataset.system_name(found.system);
    let value = |found: &Observation<'_>| {
        let sign = found.row.bounded().sign();
        format!("{sign}{}", phrases::value(dataset, found.value(), Sign::Times))
    };
    // A bottleneck limits speeds, and not the bytes that a system stores or sends.
    let is_speed = phrases::unit(dataset) != Unit::PerByte;
    let scoped = |found: &Observation<'_>, value: String| {
        if is_speed && found.row.is_machine_bound() {
            text!("summary-machine-bound", value = value)
        } else {
            value
        }
    };
    let names: Vec<String> = leading.iter().map(name).collect();
    let best = leading[0];
    let result = match best.row.y.trials {
        1 => text!("summary-single-trial", value = value(best)),
        _ => value(best),
    };
    Some(Recommendation {
        situation: fill_placeholders(&text, &points),
        choice: alternatives(&names),
        result: scoped(best, result),
        runner_up: match next {
            Some(next) => {
                text!("summary-runner-up", system = name(&next), value = scoped(next, value(next)))
            }
            None => text!("summary-no-runner-up"),
        },
    })
}
