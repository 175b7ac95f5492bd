//! The answer of an experiment in words: one sentence, its caveats, and a small table.
//!
//! Every sentence is written whole, here or in an experiment file, and has placeholders for names
//! and numbers. The data chooses it and fills them. It says what was measured, and never why.

pub(super) mod agreement;
pub(super) mod caveats;
mod decision;
pub(super) mod generic;
mod phrases;
mod published;
pub(super) mod reliability;
pub(super) mod sentence;
mod table;
mod template;
#[cfg(test)]
mod tests;
mod written;

use crate::analysis::dataset::Dataset;
use crate::analysis::figure::FigureAnalysis;
use crate::figures::Figure;
use crate::format::listed;
use crate::format::table::Table;
use crate::trials::Trial;
use decision::{Decision, Statement};
use distkv_experiment::Experiment;
use distkv_experiment::spec::catalogue::Entry;
use sentence::Sentence;
use written::{Blocks, Written};

/// An answer in words and numbers.
#[derive(Clone, Debug, Default)]
pub struct AnswerText {
    /// The sentence that answers the question, and then those of the caveats.
    pub sentences: Vec<String>,
    pub table: Option<Table>,
    /// What a reader of the table must know.
    pub notes: Vec<String>,
}

/// An answer that does not yet say how reliable its trials are.
struct Draft {
    sentences: Vec<Sentence>,
    table: Option<Table>,
    notes: Vec<String>,
}

/// The answer of `experiment` from its `figures` and its `trials`. The first figure is the main
/// one, and is no load curve.
pub fn answer(
    experiment: &Experiment,
    entry: Option<&Entry>,
    figures: &[&FigureAnalysis<'_>],
    trials: &[&Trial],
) -> AnswerText {
    let datasets: Vec<&Dataset<'_>> =
        figures.iter().flat_map(|analysis| &analysis.datasets).collect();
    let blocks = match entry {
        // The sentences of a file speak of its own setup.
        Some(entry) if !experiment.has_overridden_parameters() => Blocks::resolve(entry, figures),
        Some(_) | None => Blocks::default(),
    };
    let draft = special_answer(figures, &blocks).unwrap_or_else(|| {
        comparing_answer(&Decision::new(experiment, &blocks, &datasets, trials), figures)
    });

    let main_figure = figures[0].figure;
    let mut sentences = reliability::qualified(main_figure, &draft.sentences);
    sentences.extend(reliability::remedy_for_peaks(main_figure));
    let mut notes = draft.notes;
    if let Some(name) = blocks.unknown_system(&datasets) {
        let known: Vec<&str> = datasets[0].systems.iter().map(|system| &*system.name).collect();
        let known = listed(&known);
        notes.push(format!("The file's sentences name '{name}', but the series are {known}."));
    }
    notes.extend(entry.and_then(|entry| entry.remark.clone()));
    AnswerText { sentences, table: draft.table, notes }
}

/// The answer of an experiment that repeats a publication or asks for agreement; None for any
/// other.
fn special_answer(figures: &[&FigureAnalysis<'_>], blocks: &Blocks<'_>) -> Option<Draft> {
    let figures: Vec<&Figure> = figures.iter().map(|analysis| analysis.figure).collect();
    let mut draft = published::thesis(&figures)
        .or_else(|| published::flexraft(&figures))
        .or_else(|| agreement::answer(&figures))?;
    draft.sentences.extend(blocks.caveat().map(Written::sentence));
    Some(draft)
}

/// The words and the table for `decision`.
fn comparing_answer(decision: &Decision<'_>, figures: &[&FigureAnalysis<'_>]) -> Draft {
    let mut sentences = vec![match &decision.statement {
        Statement::Written(written) => written.sentence(),
        Statement::Generic(comparison) => generic::verdict(comparison),
        Statement::ValueRange(dataset) => generic::value_range(dataset),
    }];
    sentences.extend(decision.written_caveat.map(Written::sentence));
    let mut shown = figures[0];
    if let Some(comparison) = decision.statement.comparison() {
        for caveat in &decision.caveats {
            sentences.push(caveats::sentence(comparison, caveat));
        }
        let id = &comparison.dataset.figure.id;
        shown = figures.iter().find(|analysis| analysis.figure.id == *id).unwrap_or(&shown);
    }
    let (table, notes) = table::build(shown, decision.block);
    Draft { sentences, table, notes }
}
