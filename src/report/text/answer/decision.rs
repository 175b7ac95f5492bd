//! Decides what an answer says: which comparison, in whose words, and with which caveats.

use super::written::{Blocks, Written};
use crate::analysis::caveat::{self, Caveat};
use crate::analysis::comparison::{Comparison, Trend};
use crate::analysis::dataset::Dataset;
use crate::trials::Trial;
use distkv_experiment::Experiment;
use distkv_experiment::spec::wording::Wording;

pub struct Decision<'a> {
    pub statement: Statement<'a>,
    /// The block of the experiment file that has chosen the statement, if any has.
    pub block: Option<&'a Wording>,
    /// The caveat of the experiment file, which replaces all others.
    pub written_caveat: Option<Written<'a>>,
    /// The caveats of the statement's comparison.
    pub caveats: Vec<Caveat<'a>>,
}

/// What the first sentence of an answer is.
pub enum Statement<'a> {
    Written(Written<'a>),
    /// The generic verdict on a comparison.
    Generic(Comparison<'a>),
    /// The range of the values of a dataset in which nothing is compared.
    ValueRange(&'a Dataset<'a>),
}

impl<'a> Decision<'a> {
    /// `datasets` are those of all figures of `experiment`, with the main one first.
    pub fn new(
        experiment: &Experiment,
        blocks: &'a Blocks<'a>,
        datasets: &[&'a Dataset<'a>],
        trials: &[&Trial],
    ) -> Self {
        let mut decision = Self::from_blocks(blocks).unwrap_or_else(|| Self::generic(datasets[0]));
        // A written caveat speaks of the systems of the written answer.
        if decision.block.is_some() || blocks.answers.is_empty() {
            decision.written_caveat = blocks.caveat();
        }
        if decision.written_caveat.is_none() {
            decision.caveats = decision.find_caveats(experiment, &datasets[1..], trials);
        }
        decision
    }

    const fn without_caveats(statement: Statement<'a>, block: Option<&'a Wording>) -> Self {
        Self { statement, block, written_caveat: None, caveats: Vec::new() }
    }

    /// The first answer of the file that applies, or else its first comparison if that is
    /// uncertain.
    fn from_blocks(blocks: &'a Blocks<'a>) -> Option<Self> {
        for block in &blocks.answers {
            if let Some(written) = block.written() {
                let statement = Statement::Written(written);
                return Some(Self::without_caveats(statement, Some(block.wording)));
            }
        }
        let first = blocks.answers.first()?;
        let comparison = first.comparison.as_ref()?;
        if comparison.trend() != Trend::Uncertain {
            return None;
        }
        Some(Self::without_caveats(Statement::Generic(comparison.clone()), Some(first.wording)))
    }

    fn generic(dataset: &'a Dataset<'a>) -> Self {
        let statement = match Comparison::for_best_system(dataset) {
            Some(comparison) => Statement::Generic(comparison),
            None => Statement::ValueRange(dataset),
        };
        Self::without_caveats(statement, None)
    }

    /// Only an answer that no block has chosen looks at the `others`, and at other systems.
    fn find_caveats(
        &self,
        experiment: &Experiment,
        others: &[&'a Dataset<'a>],
        trials: &[&Trial],
    ) -> Vec<Caveat<'a>> {
        let Some(comparison) = self.statement.comparison() else { return Vec::new() };
        let in_numbers = if self.block.is_none() {
            caveat::in_numbers(comparison, others).or_else(|| caveat::in_other_systems(comparison))
        } else if self.statement.mentions_weak_points() {
            None
        } else {
            caveat::in_numbers(comparison, &[])
        };
        let mut caveats: Vec<Caveat<'a>> = in_numbers.into_iter().collect();
        if let Some(failure) = caveat::in_failures(comparison, experiment, trials) {
            caveats.retain(|caveat| matches!(caveat, Caveat::Loses));
            caveats.push(failure);
        }
        caveats
    }
}

impl<'a> Statement<'a> {
    pub const fn comparison(&self) -> Option<&Comparison<'a>> {
        match self {
            Self::Written(Written::Measured { comparison, .. }) => Some(comparison),
            Self::Generic(comparison) => Some(comparison),
            Self::Written(Written::Unmeasured(_)) | Self::ValueRange(_) => None,
        }
    }

    fn mentions_weak_points(&self) -> bool {
        match self {
            Self::Written(Written::Measured { template, .. }) => template.mentions_weak_points(),
            Self::Written(Written::Unmeasured(_)) | Self::Generic(_) | Self::ValueRange(_) => false,
        }
    }
}
