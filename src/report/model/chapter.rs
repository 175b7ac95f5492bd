//! Divides the results of a run into the evaluation chapter and its supplement.

use super::{ExperimentReport, FigureReport, Report};
use crate::analysis::environment::Environment;
use crate::analysis::scope::Scope;
use crate::analysis::systems::{SystemCost, usual_systems};
use crate::figures::Figure;
use crate::format::table::{Field, Table};
use crate::text::answer::Recommendation;
use crate::text::chapter::introduction;
use crate::trials::Trial;
use distkv_experiment::text;

pub struct Chapter<'a> {
    /// The experiments that are sections, each with one figure. If the run has none, these
    /// are all experiments, each with its main figures.
    pub sections: Vec<Section<'a>>,
    /// The other experiments, followed by the further figures of the sections.
    pub supplement: Vec<Section<'a>>,
    /// What the valid trials of the sections cover.
    pub scope: Scope,
    /// The same without the sections that keep the setup of the original thesis.
    pub usual_scope: Scope,
    /// Where these trials come from.
    pub environment: Environment,
    /// The systems of its default point.
    pub systems: Vec<SystemCost>,
}

pub struct Section<'a> {
    pub results: &'a ExperimentReport<'a>,
    /// Never empty.
    pub figures: Vec<&'a FigureReport<'a>>,
    /// True if an earlier section has the answer and the main figures of this experiment.
    pub is_continuation: bool,
}

/// The findings of a chapter in a few sentences.
pub struct Summary<'a> {
    pub sentences: Vec<String>,
    /// The system to choose in each situation, with the experiment that shows it.
    pub recommendations: Vec<(&'a ExperimentReport<'a>, &'a Recommendation)>,
    /// The experiment whose figure stands beside them.
    pub first: &'a ExperimentReport<'a>,
}

impl<'a> Chapter<'a> {
    pub fn new(report: &'a Report<'a>) -> Self {
        let has_sections = report.has_sections();
        let has_marked = report.figures.iter().any(|shown| shown.figure.style.paper);
        let mut sections = Vec::new();
        let mut supplement = Vec::new();
        let mut continuations = Vec::new();
        for results in report.answered().into_iter().filter(|results| !results.figures.is_empty()) {
            if has_sections && !results.experiment.is_section {
                let figures = results.figures.clone();
                supplement.push(Section { results, figures, is_continuation: false });
                continue;
            }
            let (mut figures, mut further) = (vec![results.figures[0]], Vec::new());
            for &shown in &results.figures[1..] {
                let is_main = !has_sections && (shown.figure.style.paper || !has_marked);
                if is_main { figures.push(shown) } else { further.push(shown) }
            }
            sections.push(Section { results, figures, is_continuation: false });
            if !further.is_empty() {
                continuations.push(Section { results, figures: further, is_continuation: true });
            }
        }
        supplement.append(&mut continuations);
        let trials: Vec<&Trial> =
            sections.iter().flat_map(|section| section.results.valid_trials()).collect();
        let scope = Scope::new(trials.iter().copied());
        let own = sections.iter().filter(|section| !section.results.experiment.is_beside_thesis);
        let usual: Vec<&Trial> = own.flat_map(|section| section.results.valid_trials()).collect();
        let usual_scope = Scope::new(usual.iter().copied())
            .in_study_of(sections.iter().map(|section| section.results.experiment));
        let systems = usual_scope.usual_code().map(|code| usual_systems(&usual, code));
        let (systems, environment) = (systems.unwrap_or_default(), Environment::new(trials));
        Self { sections, supplement, scope, usual_scope, environment, systems }
    }

    /// The figures of the sections, in the order of their numbers.
    pub fn figures(&self) -> Vec<&'a Figure> {
        let reports = self.sections.iter().flat_map(|section| &section.figures);
        reports.map(|report| report.figure).collect()
    }
}

impl Section<'_> {
    /// What the trials that `figure` plots cover.
    pub fn scope_of(&self, figure: &Figure) -> Scope {
        let ids = figure.origin().trial_ids;
        Scope::new(self.results.valid_trials().filter(|trial| ids.contains(&trial.result().id)))
    }
}

impl<'a> Summary<'a> {
    /// What is compared, and the answers of the sections that have the key `headline`, or else that of
    /// the first section. None for a run without sections.
    pub fn new(report: &'a Report<'a>) -> Option<Self> {
        let mut chosen = report.answered();
        chosen.retain(|results| results.experiment.is_section && !results.figures.is_empty());
        if chosen.iter().any(|results| results.headline.is_some()) {
            chosen.retain(|results| results.headline.is_some());
            chosen.sort_by_key(|results| results.headline);
        } else {
            chosen.truncate(1);
        }
        let first = *chosen.first()?;
        let scope = Scope::new(first.valid_trials()).in_study_of([first.experiment].into_iter());
        let mut sentences = vec![introduction::summary(&scope)];
        sentences.extend(chosen.iter().flat_map(|results| results.answer.headline.clone()));
        let mut limits: Vec<_> =
            chosen.iter().map(|results| results.answer.provenance.clone()).collect();
        limits.dedup();
        if let [common] = &limits[..] {
            sentences.extend(common.clone());
        } else {
            let is_simulated = first.figures[0].figure.origin().simulated;
            sentences.extend(is_simulated.then(|| text!("limit-simulated")));
            let has_one_trial = |results: &&ExperimentReport<'_>| {
                results.figures[0].figure.origin().trials_max == 1
            };
            sentences
                .extend(chosen.iter().any(has_one_trial).then(|| text!("summary-single-trials")));
        }
        let of_experiment = |results: &'a ExperimentReport<'a>| {
            results.answer.recommendations.iter().map(move |found| (results, found))
        };
        let mut sources = report.answered();
        sources.sort_by_key(|results| !std::ptr::eq(*results, first));
        let recommendations = sources.into_iter().flat_map(of_experiment).collect();
        Some(Self { sentences, recommendations, first })
    }

    pub fn headings() -> [String; 4] {
        ["situation", "choice", "result", "runner-up"]
            .map(|id| text!(&format!("summary-column-{id}")))
    }

    /// The recommendations; None if there are none.
    pub fn table(&self) -> Option<Table> {
        let rows =
            self.recommendations.iter().map(|(_, row)| row.cells().map(Field::Text).to_vec());
        (!self.recommendations.is_empty()).then(|| Table::for_people(Self::headings(), rows))
    }
}
