//! The `[[answer]]`, `[[finding]]` and `[[catch]]` blocks of an experiment file, resolved against a
//! run's figures.

use super::template::Placeholders;
use super::{Draft, Evidence, table};
use crate::analysis::comparison::Trend;
use crate::analysis::dataset::Dataset;
use crate::analysis::figure::FigureAnalysis;
use crate::analysis::selection::{Selected, Selection};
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
    selected: Option<Selected<'a>>,
    /// True if it is written for any setting, so that it may have only one point.
    is_general: bool,
}

impl<'a> Blocks<'a> {
    pub fn resolve(evidence: Evidence<'a>) -> Self {
        let experiment = evidence.experiment;
        if !plots_main_metric(experiment, evidence.figures[0].figure) {
            return Self::default();
        }
        let resolve = |wording| Block::resolve(wording, evidence);
        Self {
            answers: experiment.answers.iter().map(resolve).collect(),
            findings: experiment.findings.iter().map(resolve).collect(),
            caveats: experiment.catches.iter().map(resolve).collect(),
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
        self.findings.iter().filter(|block| !block.wording.summary).filter_map(Block::sentence)
    }

    /// The sentences for the summary of the chapter; None if the file has no block for it.
    pub fn summary(&self) -> Option<Vec<String>> {
        let blocks: Vec<_> = self.findings.iter().filter(|block| block.wording.summary).collect();
        (!blocks.is_empty()).then(|| blocks.into_iter().filter_map(Block::sentence).collect())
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
        let selected = selection.as_ref().and_then(Selection::comparison);
        Self {
            wording,
            figure: figure.unwrap_or(evidence.figures[0]),
            selection,
            selected,
            is_general: evidence.experiment.is_general_section(),
        }
    }

    /// None if the run lacks its numbers.
    pub fn placeholders(&self) -> Option<Placeholders<'_, 'a>> {
        let Selection { dataset, at, .. } = self.selection.as_ref()?;
        let Selected { comparison, facts } = self.selected.as_ref()?;
        Some(Placeholders { dataset, at, comparison, facts })
    }

    /// None if it has no sentence for what the run shows.
    fn sentence(&self) -> Option<String> {
        let Some(placeholders) = self.placeholders() else {
            return self.wording.unmeasured.clone();
        };
        let Placeholders { comparison, facts, .. } = placeholders;
        let filled = |template: &str| {
            let spans_points =
                ["{lowest_at}", "{last_at}"].iter().any(|end| template.contains(end));
            let has_no_range = self.is_general && spans_points && comparison.outcomes.len() == 1;
            if has_no_range { None } else { placeholders.fill(template) }
        };
        let usual = text_for(self.wording, comparison.trend())
            .filter(|_| facts.all_pass(&self.wording.when));
        usual.and_then(filled).or_else(|| filled(self.wording.instead.as_deref()?))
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

pub(super) fn named_dataset<'a>(
    wording: &Wording,
    figure: &'a FigureAnalysis<'a>,
) -> Option<&'a Dataset<'a>> {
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
