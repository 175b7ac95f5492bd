//! The `[[answer]]`, `[[finding]]` and `[[catch]]` blocks of an experiment file, resolved against a
//! run's figures.

use super::sentence::Sentence;
use super::template::Template;
use crate::analysis::comparison::{Comparison, Selection, Trend};
use crate::analysis::dataset::Dataset;
use crate::analysis::figure::FigureAnalysis;
use crate::figures::ids;
use crate::trials::ParameterList;
use distkv_experiment::{Experiment, Wording};

#[derive(Default)]
pub struct Blocks<'a> {
    pub answers: Vec<Block<'a>>,
    findings: Vec<Block<'a>>,
    caveats: Vec<Block<'a>>,
}

pub struct Block<'a> {
    pub wording: &'a Wording,
    /// The comparison that it names with its dataset, if the run has its numbers.
    pub comparison: Option<(&'a Dataset<'a>, Comparison)>,
    /// Its sentence for the trend of that comparison, if it has one.
    template: Option<Template>,
}

/// A sentence of the file that applies to this run.
#[derive(Clone, Copy)]
pub enum Written<'a> {
    Measured { template: &'a Template, dataset: &'a Dataset<'a>, comparison: &'a Comparison },
    Unmeasured(&'a str),
}

impl<'a> Blocks<'a> {
    pub fn resolve(experiment: &'a Experiment, figures: &[&'a FigureAnalysis<'a>]) -> Self {
        let resolve = |wording| Block::resolve(wording, figures);
        Self {
            answers: experiment.answers.iter().map(resolve).collect(),
            findings: experiment.findings.iter().map(resolve).collect(),
            caveats: experiment.catches.iter().map(resolve).collect(),
        }
    }

    pub fn all(&self) -> impl Iterator<Item = &Block<'a>> {
        self.answers.iter().chain(&self.findings).chain(&self.caveats)
    }

    /// The sentences of all findings that apply.
    pub fn findings(&self) -> impl Iterator<Item = Sentence> {
        self.findings.iter().filter_map(Block::written).map(Written::sentence)
    }

    /// The first caveat that applies.
    pub fn caveat(&self) -> Option<Written<'_>> {
        self.caveats.iter().find_map(Block::written)
    }

    /// The first name of a system that no dataset has, and that its block does not expect to lack.
    pub fn unknown_system(&self, datasets: &[&Dataset<'_>]) -> Option<&'a str> {
        let has_answer = self.answers.iter().any(|block| block.written().is_some());
        for Block { wording, .. } in self.answers.iter().chain(&self.caveats) {
            if wording.unmeasured.is_some() {
                continue;
            }
            for name in wording.of.iter().chain(&wording.over) {
                // A narrow profile may lack the subject of one answer, and then takes another.
                let is_optional = has_answer
                    && self.answers.iter().any(|block| block.wording.of.as_ref() == Some(name));
                let is_known = datasets.iter().any(|dataset| dataset.system_named(name).is_some());
                if !is_known && !is_optional {
                    return Some(name);
                }
            }
        }
        None
    }
}

impl<'a> Block<'a> {
    fn resolve(wording: &'a Wording, figures: &[&'a FigureAnalysis<'a>]) -> Self {
        let comparison = named_comparison(wording, figures);
        let text = comparison.as_ref().and_then(|(_, found)| text_for(wording, found.trend()));
        Self { wording, comparison, template: text.map(Template::parse) }
    }

    /// True if its sentence speaks of the points at which the subject is not ahead.
    pub fn mentions_weak_points(&self) -> bool {
        self.template.as_ref().is_some_and(Template::mentions_weak_points)
    }

    /// None if it has no sentence for what the run shows.
    pub fn written(&self) -> Option<Written<'_>> {
        match &self.comparison {
            Some((dataset, comparison)) => {
                Some(Written::Measured { template: self.template.as_ref()?, dataset, comparison })
            }
            None => self.wording.unmeasured.as_deref().map(Written::Unmeasured),
        }
    }
}

impl Written<'_> {
    pub fn sentence(self) -> Sentence {
        match self {
            Self::Measured { template, dataset, comparison } => template.fill(dataset, comparison),
            Self::Unmeasured(text) => Sentence::parse(text),
        }
    }
}

/// The values that the `at` of a block asks for.
pub fn wanted_values(wording: &Wording) -> ParameterList {
    let values = wording.at.iter();
    values.map(|(key, value)| (key, serde_json::to_value(value).unwrap_or_default())).collect()
}

fn named_comparison<'a>(
    wording: &Wording,
    figures: &[&'a FigureAnalysis<'a>],
) -> Option<(&'a Dataset<'a>, Comparison)> {
    let dataset = named_dataset(wording, figures)?;
    let mut selection = Selection { at: wanted_values(wording), ..Selection::default() };
    if let Some(name) = &wording.of {
        selection.subject = Some(dataset.system_named(name)?);
    }
    if let Some(name) = &wording.over {
        selection.reference = Some(dataset.system_named(name)?);
    }
    Some((dataset, Comparison::new(dataset, &selection)?))
}

fn named_dataset<'a>(
    wording: &Wording,
    figures: &[&'a FigureAnalysis<'a>],
) -> Option<&'a Dataset<'a>> {
    let with_id = |id: &str| figures.iter().copied().find(|analysis| analysis.figure.id == id);
    let id = wording.figure.as_ref().unwrap_or(&figures[0].figure.id);
    let preferred = if wording.below_peak {
        // The main figure may be that of the peak.
        ids::without_peak(id).and_then(with_id)
    } else {
        with_id(&ids::peak(id))
    };
    let analysis = preferred.or_else(|| with_id(id))?;
    let Some(column) = &wording.panel else { return analysis.written_datasets().first() };
    analysis.written_datasets().iter().find(|dataset| {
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
