//! The findings of a run: the first questions of a reader, each answered from the data of a figure.
//!
//! The answers follow from the data alone: if coding loses in a run, the answer says so.

pub use crate::old_names::findings::*;

use super::data::FigureData;
use super::sentences::answer;
use distkv_experiment::spec::catalogue::Catalogue;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// A question with its answer.
#[derive(Clone, Debug)]
pub struct Finding<'a> {
    /// The question in words.
    pub question: String,
    /// The answer with its numbers.
    pub answer: String,
    /// The figure that the numbers are from.
    pub figure: &'a FigureData,
}

/// Number of findings: as many as a reader takes in at once.
const COUNT: usize = 5;

/// The answers that these figures give to the questions of the built-in experiments.
pub fn findings<'a>(figures: &[&'a FigureData]) -> Vec<Finding<'a>> {
    by_catalogue(&built_in_catalogue(), figures)
}

/// The findings as a numbered list; empty when there is none.
pub fn list(figures: &[FigureData]) -> String {
    let mut text = String::new();
    for (one, number) in findings(&Vec::from_iter(figures)).iter().zip(1..) {
        let Finding { question, answer, figure } = one;
        let _ = writeln!(text, "{number}. {question} {answer} ({})", figure.id);
    }
    text
}

pub(crate) fn built_in_catalogue() -> Catalogue {
    Catalogue::built_in().map(|built_in| built_in.1).unwrap_or_default()
}

/// A finding for each of the first experiments, from its figure with `paper = true` or else its
/// first. The title of that figure stands in for a missing question.
fn by_catalogue<'a>(catalogue: &Catalogue, figures: &[&'a FigureData]) -> Vec<Finding<'a>> {
    let mut sorted = figures.to_vec();
    sorted.sort_by_key(|data| (catalogue.rank(&data.experiment), !data.adjusted.paper));
    let mut told = BTreeSet::new();
    sorted.retain(|data| told.insert(&data.experiment));
    let finding = |figure: &'a FigureData| {
        let question = catalogue.question(&figure.experiment).map(str::to_owned);
        let question =
            question.unwrap_or_else(|| format!("{}: {}.", figure.experiment, figure.title));
        Finding { question, answer: answer(figure), figure }
    };
    sorted.into_iter().take(COUNT).map(finding).collect()
}
