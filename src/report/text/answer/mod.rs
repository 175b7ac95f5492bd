//! The answer of an experiment in words: its sentences, at most one caveat, and a small table.
//!
//! Every sentence is written whole, here or in an experiment file, and has placeholders for names
//! and numbers. The data chooses it and fills them. It says what was measured, and never why.

mod agreement;
mod break_even;
mod caveats;
mod decision;
mod generic;
mod named;
mod phrases;
mod published;
mod reliability;
mod sentence;
mod stages;
mod table;
mod template;
#[cfg(test)]
mod tests;
mod written;

use super::configurations::{ConfigurationTable, GroupedTable};
use super::results::NamedResult;
use crate::analysis::contrast::Contrasts;
use crate::analysis::dataset::Dataset;
use crate::analysis::figure::FigureAnalysis;
use crate::figures::{Figure, ids};
use crate::format::listed;
use crate::format::table::Table;
use crate::points::Point;
use decision::Decision;
use distkv_experiment::Experiment;
use sentence::Sentence;
use written::{Blocks, Written};

/// All that an answer is made from.
#[derive(Clone, Copy)]
pub struct Evidence<'a> {
    pub experiment: &'a Experiment,
    /// The first is the main one, and has a dataset.
    pub figures: &'a [&'a FigureAnalysis<'a>],
    pub points: &'a [&'a Point<'a>],
    pub contrasts: &'a Contrasts,
    /// The table of a sweep, which replaces that of the main figure.
    pub sweep_table: Option<&'a ConfigurationTable>,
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
}

impl AnswerText {
    /// The sentences without the advice on options, which is of no use to the reader of a paper.
    pub fn for_print(&self) -> Vec<&str> {
        let facts =
            self.sentences.iter().filter_map(|text| text.split(generic::MORE_TRIALS).next());
        facts.map(str::trim_end).filter(|text| !text.is_empty()).collect()
    }
}

/// An answer that does not yet say how reliable its trials are.
#[derive(Default)]
struct Draft {
    sentences: Vec<Sentence>,
    caveat: Option<Sentence>,
    table: Option<Table>,
    terminal_table: Option<GroupedTable>,
    notes: Vec<String>,
}

pub fn answer(evidence: Evidence<'_>) -> AnswerText {
    let Evidence { experiment, figures, points, .. } = evidence;
    let main = figures[0].figure;
    let mut blocks = if plots_main_metric(experiment, main) {
        Blocks::resolve(experiment, figures)
    } else {
        Blocks::default()
    };
    let results = named::results(&blocks);
    // The sentences of a file speak of its own setup.
    if experiment.has_overridden_parameters() {
        blocks = Blocks::default();
    }
    let own = special_answer(figures, points, &blocks)
        .or_else(|| written_answer(evidence, &blocks))
        .or_else(|| stages_answer(evidence));
    let Draft { mut sentences, caveat, table, terminal_table, mut notes } = match own {
        Some(mut draft) => {
            draft.sentences[0] = reliability::marked(main, &draft.sentences[0]);
            draft
        }
        None => generic_answer(evidence, &blocks),
    };
    sentences.extend(blocks.findings());
    notes.extend(reliability::shared_cores(main, points, evidence.sweep_table.is_some()));
    notes.extend(reliability::lower_bounds(main));
    notes.extend(unknown_system(figures, &blocks));
    notes.extend(experiment.remark.clone());
    // The answer itself covers the main figure.
    let others = figures[1..].iter().flat_map(|analysis| break_even::locations(analysis.figure));
    notes.extend(others.map(|sentence| sentence.to_string()));
    let caveat = reliability::implausibility(main).or(caveat);
    let sentences = sentences.iter().chain(&caveat).map(Sentence::to_string).collect();
    AnswerText { sentences, has_caveat: caveat.is_some(), results, table, terminal_table, notes }
}

/// False if `figure` stands in for a main figure that is not drawn, and plots another metric than
/// the one that the file's sentences name.
fn plots_main_metric(experiment: &Experiment, figure: &Figure) -> bool {
    let specs = &experiment.figures;
    let id = ids::without_peak(&figure.id).unwrap_or(&figure.id);
    let main = specs.iter().find(|spec| spec.adjusted.paper).or(specs.first());
    let drawn = specs.iter().find(|spec| spec.id == id);
    main.zip(drawn).is_none_or(|(main, drawn)| main.y == drawn.y)
}

/// The answer of an experiment that repeats a publication or asks for agreement; None for any
/// other.
fn special_answer(
    figures: &[&FigureAnalysis<'_>],
    points: &[&Point<'_>],
    blocks: &Blocks<'_>,
) -> Option<Draft> {
    let figures: Vec<&Figure> = figures.iter().map(|analysis| analysis.figure).collect();
    let draft = break_even::answer(figures[0])
        .or_else(|| published::thesis(&figures, points))
        .or_else(|| published::flexraft(&figures))
        .or_else(|| agreement::answer(&figures))?;
    Some(Draft { caveat: blocks.caveat().map(Written::sentence), ..draft })
}

/// The answer that the experiment file has written; None if none of its blocks applies.
fn written_answer(evidence: Evidence<'_>, blocks: &Blocks<'_>) -> Option<Draft> {
    let Decision { block, statement, caveat } = Decision::new(blocks)?;
    let id = block.comparison.as_ref().map(|(dataset, _)| &dataset.figure.id);
    let named = evidence.figures.iter().find(|analysis| Some(&analysis.figure.id) == id);
    let shown = named.unwrap_or(&evidence.figures[0]);
    let (table, notes) = table::build(shown.written_datasets(), Some(block.wording));
    Some(Draft { sentences: vec![statement], caveat, table, terminal_table: None, notes })
}

/// The answer of a section with stacked bars; None for any other experiment.
fn stages_answer(evidence: Evidence<'_>) -> Option<Draft> {
    let main = evidence.figures[0];
    let sentences = stages::sentences(main.figure);
    if !evidence.experiment.is_section || sentences.is_empty() {
        return None;
    }
    let (table, notes) = table::build(&main.datasets, None);
    Some(Draft { sentences, table, notes, ..Draft::default() })
}

/// A sentence for each system, and the table of the sweep or else that of the main figure.
fn generic_answer(evidence: Evidence<'_>, blocks: &Blocks<'_>) -> Draft {
    let Evidence { contrasts, figures, .. } = evidence;
    let main = figures[0];
    let mut sentences = generic::sentences(contrasts, &main.datasets[0]);
    // A written caveat speaks of the systems of the written answer.
    let written =
        if blocks.answers.is_empty() { blocks.caveat().map(Written::sentence) } else { None };
    let weakness = contrasts.systems.iter().find_map(|contrast| {
        Some(caveats::weakness(contrast.weakness?, &contrast.subject, &contrast.reference))
    });
    let overload = generic::overload(&contrasts.offered_loads, &main.datasets[0]);
    let mut caveat = written.or(weakness);
    if caveat.is_some() {
        sentences.extend(overload);
    } else {
        caveat = overload.or_else(|| generic::advice(contrasts));
    }
    let mut draft = Draft { sentences, caveat, ..Draft::default() };
    match evidence.sweep_table {
        Some(sweep_table) => {
            let narrow = sweep_table.narrow();
            draft.table = Some(narrow.table);
            draft.terminal_table = Some(narrow.grouped);
            draft.notes = narrow.notes;
        }
        None => (draft.table, draft.notes) = table::build(&main.datasets, None),
    }
    draft.notes.extend(generic::common_routes(evidence.points));
    draft.notes.extend(reliability::provenance(main.figure));
    draft
}

/// The note on a block that names a system which the run lacks.
fn unknown_system(figures: &[&FigureAnalysis<'_>], blocks: &Blocks<'_>) -> Option<String> {
    let datasets: Vec<&Dataset<'_>> =
        figures.iter().flat_map(|analysis| &analysis.datasets).collect();
    let name = blocks.unknown_system(&datasets)?;
    let known: Vec<&str> = datasets[0].systems.iter().map(|system| &*system.name).collect();
    Some(format!("The file's sentences name '{name}', but the series are {}.", listed(&known)))
}
