//! Decides which block of an experiment file gives the answer, and with which caveat.

use super::sentence::Sentence;
use super::written::{Block, Blocks, Written};
use super::{caveats, generic};
use crate::analysis::caveat::Caveat;
use crate::analysis::comparison::Trend;
use crate::analysis::contrast::Quantity;

pub struct Decision<'a> {
    pub block: &'a Block<'a>,
    pub statement: Sentence,
    pub caveat: Option<Sentence>,
}

impl<'a> Decision<'a> {
    /// The first answer of the file that applies, or else its first comparison if that is
    /// uncertain. None if the file has no say.
    pub fn new(blocks: &'a Blocks<'a>) -> Option<Self> {
        let written = blocks.answers.iter().find_map(|block| Some((block, block.written()?)));
        let (block, statement) = match written {
            Some((block, written)) => (block, written.sentence()),
            None => {
                let first = blocks.answers.first()?;
                let (dataset, comparison) = first.comparison.as_ref()?;
                if comparison.trend() != Trend::Uncertain {
                    return None;
                }
                (first, generic::sentence(comparison, Quantity::Plotted, dataset))
            }
        };
        let caveat = blocks.caveat().map(Written::sentence).or_else(|| {
            let (dataset, comparison) = block.comparison.as_ref()?;
            let considers_points =
                dataset.is_more_better().is_some() && !block.mentions_weak_points();
            Some(caveats::sentence(dataset, comparison, Caveat::new(comparison, considers_points)?))
        });
        Some(Self { block, statement, caveat })
    }
}
