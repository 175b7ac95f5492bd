//! The findings of a run: the first questions of a reader, each answered from the data of a figure.
//!
//! The answers follow from the data alone: if coding loses in a run, the answer says so. The private
//! modules decide what a figure shows, and have no words for it.

pub(crate) mod agreement;
pub(crate) mod catch;
pub(crate) mod contest;
pub(crate) mod duel;
#[cfg(test)]
pub(crate) mod tests;

pub use crate::old_names::findings::*;

use super::data::{FigureData, Plot};
use super::sentences::finding;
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

/// The name of the part of stacked bars that has the greatest mean share of its bar, and that share.
pub(crate) fn largest_part(figure: &FigureData) -> Option<(&str, f64)> {
    let Plot::Stacked(bars) = &figure.plot else { return None };
    let share = |part: usize| {
        let each = bars.stacks.iter().filter(|stack| stack.total.value() > 0.0);
        let each = each.filter_map(|stack| Some(stack.parts[part]?.value() / stack.total.value()));
        each.sum::<f64>() / bars.stacks.len() as f64
    };
    let all = bars.parts.iter().enumerate().map(|(at, part)| (part.name.as_str(), share(at)));
    all.max_by(|one, other| one.1.total_cmp(&other.1))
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
    let answered = |figure: &'a FigureData| {
        let question = catalogue.question(&figure.experiment).map(str::to_owned);
        let question =
            question.unwrap_or_else(|| format!("{}: {}.", figure.experiment, figure.title));
        Finding { question, answer: finding(figure), figure }
    };
    sorted.into_iter().take(COUNT).map(answered).collect()
}
