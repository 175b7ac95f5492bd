//! The `[[answer]]`, `[[finding]]` and `[[catch]]` blocks of an experiment file, resolved against a
//! run's figures.

use super::template::Placeholders;
use super::{Draft, Evidence, table};
use crate::analysis::comparison::{Comparison, Trend};
use crate::analysis::dataset::Dataset;
use crate::analysis::figure::FigureAnalysis;
use crate::analysis::selection::Selection;
use crate::figures::{Figure, ids};
use crate::format::listed;
use distkv_experiment::{Experiment, Wording, text};

#[derive(Default)]
pub struct Blocks<'a> {
    answers: Vec<Block<'a>>,
    findings: Vec<Block<'a>>,
    caveats: Vec<Block<'a>>,
}

pub struct Block<'a> {
    pub wording: &'a Wording,
    /// The figure that it names, or else the main one.
    figure: &'a FigureAnalysis<'a>,
    /// None if the run lacks that figure or its panel.
    selection: Option<Selection<'a>>,
    /// None if the run lacks its numbers.
    comparison: Option<Comparison>,
    /// True if only its named numbers count.
    is_silent: bool,
}

impl<'a> Blocks<'a> {
    pub fn resolve(evidence: Evidence<'a>) -> Self {
        let experiment = evidence.experiment;
        if !plots_main_metric(experiment, evidence.figures[0].figure) {
            return Self::default();
        }
        let resolve = |wording| Block::resolve(wording, evidence);
        let mut blocks = Self {
            answers: experiment.answers.iter().map(resolve).collect(),
            findings: experiment.findings.iter().map(resolve).collect(),
            caveats: experiment.catches.iter().map(resolve).collect(),
        };
        if experiment.is_general_section() {
            blocks.silence_repetitions();
        }
        blocks
    }

    /// A section has blocks for any setting. In a small one, some of them make the same comparison,
    /// or would quote the range of a single point.
    fn silence_repetitions(&mut self) {
        let mut said = Vec::new();
        for block in self.answers.iter_mut().chain(&mut self.findings) {
            let Some(Placeholders { at, comparison, .. }) = block.placeholders() else { continue };
            let Some(template) = text_for(block.wording, comparison.trend()) else { continue };
            let names = [comparison.subject.clone(), comparison.reference.clone()];
            let topic = (names, at.clone(), &block.wording.panel);
            let has_no_range = template.contains("{lowest_at}") && comparison.outcomes.len() == 1;
            block.is_silent = has_no_range || said.contains(&topic);
            said.push(topic);
        }
    }

    pub fn all(&self) -> impl Iterator<Item = &Block<'a>> {
        self.answers.iter().chain(&self.findings).chain(&self.caveats)
    }

    pub const fn has_answers(&self) -> bool {
        !self.answers.is_empty()
    }

    /// The first answer that applies, with the table of its figure.
    pub(super) fn answer(&self) -> Option<Draft> {
        let (block, sentence) =
            self.answers.iter().find_map(|block| Some((block, block.sentence()?)))?;
        let at = block.selection.as_ref().map(|selection| selection.at.clone()).unwrap_or_default();
        let (table, notes) =
            table::build(block.figure.written_datasets(), &block.wording.columns, &at);
        Some(Draft { sentences: vec![sentence], table, notes, ..Draft::default() })
    }

    /// The sentences of all findings that apply.
    pub fn findings(&self) -> impl Iterator<Item = String> {
        self.findings.iter().filter_map(Block::sentence)
    }

    /// The first caveat that applies.
    pub fn caveat(&self) -> Option<String> {
        self.caveats.iter().find_map(Block::sentence)
    }

    /// The note on the first answer or caveat that names a system which its figure lacks. Sections
    /// have blocks for systems that a study need not have.
    pub fn unknown_system(&self, evidence: Evidence<'_>) -> Option<String> {
        if evidence.experiment.is_general_section() {
            return None;
        }
        // A narrow profile may lack the subject of one answer, and then takes another.
        let has_answer = self.answers.iter().any(|block| block.sentence().is_some());
        let answers = if has_answer { &[] } else { self.answers.as_slice() };
        answers.iter().chain(&self.caveats).find_map(Block::unknown_system)
    }
}

impl<'a> Block<'a> {
    fn resolve(wording: &'a Wording, evidence: Evidence<'a>) -> Self {
        let figure = named_figure(wording, evidence.figures);
        let dataset = figure.and_then(|figure| named_dataset(wording, figure));
        let selection = dataset.map(|dataset| Selection::new(dataset, evidence.points, wording));
        let comparison = selection.as_ref().and_then(Selection::comparison);
        Self {
            wording,
            figure: figure.unwrap_or(evidence.figures[0]),
            selection,
            comparison,
            is_silent: false,
        }
    }

    /// None if the run lacks its numbers.
    pub fn placeholders(&self) -> Option<Placeholders<'_>> {
        let Selection { dataset, at, .. } = self.selection.as_ref()?;
        Some(Placeholders { dataset, at, comparison: self.comparison.as_ref()? })
    }

    /// None if it has no sentence for what the run shows.
    fn sentence(&self) -> Option<String> {
        if self.is_silent {
            return None;
        }
        let Some(placeholders) = self.placeholders() else {
            return self.wording.unmeasured.clone();
        };
        Some(placeholders.fill(text_for(self.wording, placeholders.comparison.trend())?))
    }

    fn unknown_system(&self) -> Option<String> {
        let selection = self.selection.as_ref()?;
        let name = selection.unknown_system()?;
        let known: Vec<&str> =
            selection.dataset.systems.iter().map(|system| &*system.name).collect();
        let note = text!("answer-unknown-system", name = name, series = listed(&known));
        self.wording.unmeasured.is_none().then_some(note)
    }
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

fn named_figure<'a>(
    wording: &Wording,
    figures: &[&'a FigureAnalysis<'a>],
) -> Option<&'a FigureAnalysis<'a>> {
    let with_id = |id: &str| figures.iter().copied().find(|analysis| analysis.figure.id == id);
    let id = wording.figure.as_ref().unwrap_or(&figures[0].figure.id);
    let preferred = if wording.below_peak {
        // The main figure may be that of the peak.
        ids::without_peak(id).and_then(with_id)
    } else {
        with_id(&ids::peak(id))
    };
    preferred.or_else(|| with_id(id))
}

fn named_dataset<'a>(wording: &Wording, figure: &'a FigureAnalysis<'a>) -> Option<&'a Dataset<'a>> {
    let Some(column) = &wording.panel else { return figure.written_datasets().first() };
    figure.written_datasets().iter().find(|dataset| {
        dataset.first_panel().label.as_ref().is_some_and(|label| label.value == *column)
    })
}

fn text_for(wording: &Wording, trend: Trend) -> Option<&str> {
    let specific = match trend {
        Trend::Ahead => &wording.ahead,
        Trend::AheadFrom => &wording.from,
        Trend::Mixed => &wording.mixed,
        Trend::Behind => &wording.behind,
        Trend::Tied => &wording.level,
        Trend::Uncertain => &wording.uncertain,
    };
    specific.as_deref().or(wording.otherwise.as_deref())
}
