//! The answer of an experiment in words: its sentences, at most one caveat, and a small table.
//!
//! An answer is either written for its question, or is the sentence of a sweep. The data chooses among
//! whole sentences and fills their placeholders. A sentence that says why depends on a
//! test of the counters.

mod agreement;
mod break_even;
mod named;
mod phrases;
mod published;
mod reliability;
mod situations;
mod sweep;
mod table;
mod template;
#[cfg(test)]
mod tests;
mod written;

use super::configurations::{ConfigurationTable, GroupedTable};
use super::faults;
use super::results::NamedResult;
use crate::analysis::configurations::Configurations;
use crate::analysis::figure::FigureAnalysis;
use crate::figures::Figure;
use crate::figures::break_even::BreakEvenPanel;
use crate::format::table::Table;
use crate::points::Point;
use distkv_experiment::{Experiment, text};
use std::collections::BTreeSet;
use written::Blocks;

pub use situations::Recommendation;

/// All that an answer is made from.
#[derive(Clone, Copy)]
pub struct Evidence<'a> {
    pub experiment: &'a Experiment,
    /// The first is the main one, and has a dataset.
    pub figures: &'a [&'a FigureAnalysis<'a>],
    pub points: &'a [&'a Point<'a>],
    /// The configurations of a sweep, and their table.
    pub configurations: Option<(&'a Configurations<'a>, &'a ConfigurationTable)>,
}

/// An answer in words and numbers.
#[derive(Clone, Debug, Default)]
pub struct AnswerText {
    /// The sentences that answer the question, and then the caveat.
    pub sentences: Vec<String>,
    /// True if the last sentence is a caveat.
    pub has_caveat: bool,
    /// The numbers that an author can quote by name, relative to the experiment.
    pub results: Vec<NamedResult>,
    pub table: Option<Table>,
    /// The form of that table for a terminal, if it is a sweep's.
    pub terminal_table: Option<GroupedTable>,
    /// What a reader of the table must know. In a terminal, each note starts a line.
    pub notes: Vec<String>,
    /// The note that its trials are simulated or single, which goes with any excerpt of it.
    pub provenance: Option<String>,
    /// What the summary of a chapter says about it.
    pub headline: Vec<String>,
    pub recommendations: Vec<Recommendation>,
    /// The index of the first of `sentences` that is about the measurements.
    pub first_result: usize,
    printed: Vec<String>,
}

impl AnswerText {
    pub fn from_sentence(sentence: String) -> Self {
        Self { sentences: vec![sentence.clone()], printed: vec![sentence], ..Self::default() }
    }

    /// The sentences and what limits their trials, without the advice on options, which is of no use
    /// to the reader of a paper.
    pub fn for_print(&self) -> Vec<&str> {
        self.printed.iter().map(String::as_str).collect()
    }
}

/// An answer without the further findings of its file, and without the facts about its trials.
#[derive(Default)]
struct Draft {
    sentences: Vec<String>,
    caveat: Option<String>,
    /// How to narrow its intervals.
    advice: Option<String>,
    table: Option<Table>,
    terminal_table: Option<GroupedTable>,
    notes: Vec<String>,
    /// Those of the notes that a paper prints as well.
    printed_notes: Vec<String>,
}

pub fn answer(evidence: Evidence<'_>) -> AnswerText {
    let Evidence { experiment, figures, points, configurations } = evidence;
    let main = figures[0].figure;
    let mut blocks = Blocks::resolve(evidence);
    let results = named::results(&blocks);
    // Such sentences speak of the setup of their file.
    if experiment.has_overridden_parameters() && !experiment.has_general_text() {
        blocks = Blocks::default();
    }
    let written = written_answer(evidence, &blocks);
    // A caveat that belongs to a written answer makes no sense after another one.
    let own_caveat =
        if written.is_some() || !blocks.has_answers() { blocks.caveat() } else { None };
    let Draft { mut sentences, caveat, advice, table, terminal_table, mut notes, printed_notes } =
        written.unwrap_or_else(|| sweep::answer(evidence));
    let headline = blocks.summary().unwrap_or_else(|| sentences.iter().take(1).cloned().collect());
    let first_result = usize::from(experiment.introduction.is_some());
    sentences.splice(0..0, experiment.introduction.clone());
    sentences.extend(blocks.findings());
    if let Some((configurations, _)) = configurations
        && experiment.is_sweep()
    {
        sentences.extend(faults::sentences(configurations));
    }
    sentences.extend(caveat.clone());
    let warning = reliability::implausibility(main);
    let has_caveat = [&caveat, &own_caveat, &warning, &advice].iter().any(|text| text.is_some());
    sentences.extend(own_caveat.into_iter().chain(warning));
    let mut seen = BTreeSet::new();
    sentences.retain(|sentence| seen.insert(sentence.clone()));

    let limits = reliability::limits(main, points, configurations.is_some());
    // The caption of a section's figure says that already.
    let single_trials = experiment.is_section.then(|| text!("limit-single-trials"));
    let facts = limits.iter().map(|limit| limit.fact.clone());
    let facts = facts.filter(|fact| Some(fact) != single_trials.as_ref());
    let printed = sentences.iter().cloned().chain(printed_notes).chain(facts).collect();
    sentences.extend(advice);
    notes.extend(limits.iter().map(reliability::Limit::with_advice));
    notes.extend(blocks.unknown_system(evidence));
    let (recommendations, problems) = situations::recommendations(evidence);
    notes.extend(problems);
    notes.extend(experiment.remark.clone());
    // The answer itself covers the main figure.
    notes.extend(figures[1..].iter().flat_map(|analysis| break_even::locations(analysis.figure)));
    let provenance = reliability::provenance(main).map(|limit| limit.fact);
    AnswerText {
        sentences,
        has_caveat,
        results,
        table,
        terminal_table,
        notes,
        provenance,
        headline,
        recommendations,
        first_result,
        printed,
    }
}

/// The answer that is written for the question of the experiment; None if it has none, or if the run
/// lacks its numbers.
fn written_answer(evidence: Evidence<'_>, blocks: &Blocks<'_>) -> Option<Draft> {
    let figures: Vec<&Figure> = evidence.figures.iter().map(|analysis| analysis.figure).collect();
    let main = figures[0];
    match *evidence.experiment {
        _ if !BreakEvenPanel::all(main).is_empty() => {
            break_even::answer(main, evidence.experiment.is_section)
        }
        Experiment { is_beside_thesis: true, .. } => published::thesis(&figures, evidence.points),
        Experiment { is_beside_flexraft: true, .. } => published::flexraft(&figures),
        Experiment { tolerance: Some(tolerance), .. } => agreement::answer(&figures, tolerance),
        _ => blocks.answer(),
    }
}
