//! Decides which block of an experiment file gives the answer, and with which caveat.

use super::sentence::Sentence;
use super::written::{Block, Blocks, Written};
use super::{caveats, generic};
use crate::analysis::caveat::{self, Caveat};
use crate::analysis::comparison::{Comparison, Trend};
use crate::analysis::contrast::{Contrast, Quantity};
use crate::trials::Trial;
use distkv_experiment::Experiment;

pub struct Decision<'a> {
    pub block: &'a Block<'a>,
    pub statement: Sentence,
    pub caveat: Option<Sentence>,
}

impl<'a> Decision<'a> {
    /// The first answer of the file that applies, or else its first comparison if that is
    /// uncertain. None if the file has no say.
    pub fn new(experiment: &Experiment, blocks: &'a Blocks<'a>, trials: &[&Trial]) -> Option<Self> {
        let written = blocks.answers.iter().find_map(|block| Some((block, block.written()?)));
        let (block, statement) = match written {
            Some((block, written)) => (block, written.sentence()),
            None => {
                let first = blocks.answers.first()?;
                (first, uncertain_statement(first.comparison.as_ref()?)?)
            }
        };
        let caveat = blocks.caveat().map(Written::sentence).or_else(|| {
            let comparison = block.comparison.as_ref()?;
            let found = find_caveat(comparison, block.mentions_weak_points(), experiment, trials)?;
            Some(caveats::sentence(comparison, found))
        });
        Some(Self { block, statement, caveat })
    }
}

fn uncertain_statement(comparison: &Comparison<'_>) -> Option<Sentence> {
    if comparison.trend() != Trend::Uncertain {
        return None;
    }
    let contrast = Contrast::from_comparison(comparison);
    Some(generic::sentence(&contrast, Quantity::Plotted, comparison.dataset))
}

/// A point at which the subject is behind counts most, and then a failure that it does not survive.
fn find_caveat(
    comparison: &Comparison<'_>,
    has_named_weak_points: bool,
    experiment: &Experiment,
    trials: &[&Trial],
) -> Option<Caveat> {
    let in_numbers = if has_named_weak_points { None } else { caveat::in_numbers(comparison) };
    if in_numbers == Some(Caveat::Behind) || comparison.reference.is_some() {
        return in_numbers;
    }
    let weakness = caveat::weakness(comparison.dataset, comparison.subject, experiment, trials);
    weakness.map(Caveat::Weaker).or(in_numbers)
}
