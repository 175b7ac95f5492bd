//! The answers that a run begins its report with, and ends with in the terminal: for each experiment
//! its question, what was measured, and its main figure.

use super::claims::{ShownClaim, counted};
use crate::caption::capitalised;
use crate::data::FigureData;
use crate::published::{flexraft, thesis};
use crate::sentences;
use distkv_experiment::effort::{Efforts, budget_text};
use distkv_experiment::spec::Experiment;
use distkv_experiment::spec::catalogue::Catalogue;
use std::time::Duration;

/// The answer of one experiment.
pub(super) struct Answered<'a> {
    /// Empty for claims whose experiment is unknown.
    pub experiment: &'a str,
    pub question: String,
    /// What its main figure shows; empty if it has none.
    pub text: String,
    /// Its figures with `paper = true`, or else its first one.
    pub figures: Vec<&'a FigureData>,
    pub claims: Vec<&'a ShownClaim<'a>>,
}

impl<'a> Answered<'a> {
    /// The answers of all experiments that have a figure or a claim, in the order of the catalogue.
    pub fn all(
        (experiments, catalogue): (&'a [Experiment], &Catalogue),
        figures: &[&'a FigureData],
        verdicts: &'a [ShownClaim<'a>],
    ) -> Vec<Self> {
        let mut sorted = Vec::from_iter(experiments);
        sorted.sort_by_key(|one| catalogue.rank(&one.id));
        let claims = || verdicts.iter().filter(|one| !one.is_check());
        let answer_of = |one: &'a Experiment| {
            let own = || figures.iter().copied().filter(|data| data.experiment == one.id);
            let mut figures = Vec::from_iter(own().filter(|data| data.adjusted.paper));
            figures.extend(own().next().filter(|_| figures.is_empty()));
            let claims = Vec::from_iter(claims().filter(|claim| claim.experiment() == one.id));
            let text = figures.first().map(|data| sentences::answer(data));
            let entry = catalogue.get(&one.id);
            let tolerance = entry.and_then(|entry| entry.tolerance);
            let agreement = tolerance.and_then(|share| crate::agreement::findings(own(), share));
            let published = thesis::findings(own()).or_else(|| flexraft::findings(own()));
            let remark = entry.and_then(|entry| entry.remark.clone()).filter(|_| text.is_some());
            let text = published.or(agreement).or(text).into_iter().chain(remark);
            let text = Vec::from_iter(text).join("\n");
            let question = catalogue.question(&one.id).map(str::to_owned);
            let question = question.unwrap_or_else(|| format!("{}: {}.", one.id, one.title));
            Self { experiment: &one.id, question, text, figures, claims }
        };
        let is_unknown = |one: &&ShownClaim<'_>| {
            experiments.iter().all(|experiment| experiment.id != one.experiment())
        };
        let others = Self {
            experiment: "",
            question: "Other claims.".to_owned(),
            text: String::new(),
            figures: Vec::new(),
            claims: claims().filter(is_unknown).collect(),
        };
        let all = sorted.into_iter().map(answer_of).chain([others]);
        all.filter(|one| one.figures.len() + one.claims.len() > 0).collect()
    }

    /// The question and the text, and below them a line for each claim that was measured.
    fn lines(&self) -> Vec<String> {
        let measured = self.claims.iter().filter(|claim| claim.answer().is_some());
        let head = format!("{} {}", self.question, self.text).trim_end().to_owned();
        head.replace('\n', "\n  ")
            .lines()
            .map(str::to_owned)
            .chain(measured.map(|claim| format!("  {}", claim.line())))
            .collect()
    }

    /// The question with its first claim, or with its text.
    fn line(&self) -> String {
        match &self.lines()[..] {
            [_, first, ..] => format!("{} {}", self.question, first.trim_start()),
            lines => lines.concat(),
        }
    }
}

/// The budget with which the undecided claims and checks are expected to get their answers; None if
/// none lacks only time.
pub(super) fn next_budget(verdicts: &[ShownClaim<'_>], efforts: &Efforts) -> Option<String> {
    let more =
        verdicts.iter().filter_map(ShownClaim::more_time).reduce(Duration::saturating_add)?;
    Some(budget_text(efforts.spent(efforts.0.keys().map(String::as_str)).saturating_add(more)))
}

/// The answers in at most `most` lines, with the tally of the claims.
pub(super) fn text(
    answers: &[Answered<'_>],
    verdicts: &[ShownClaim<'_>],
    efforts: &Efforts,
    most: usize,
) -> String {
    let tally = |what: &str, is_check: bool| {
        let own = Vec::from_iter(verdicts.iter().filter(|one| one.is_check() == is_check));
        let counts = counted(&own).into_iter().map(|(name, count)| name.replace('_', " ") + &count);
        (!own.is_empty()).then(|| format!("{what} ({})", Vec::from_iter(counts).join(", ")))
    };
    let tallies =
        Vec::from_iter([tally("claims", false), tally("checks", true)].into_iter().flatten());
    let more =
        next_budget(verdicts, efforts).map(|budget| format!("; to go on: --budget {budget}"));
    let tally =
        (!tallies.is_empty()).then(|| capitalised(&tallies.join(", ")) + &more.unwrap_or_default());
    let room = most.saturating_sub(usize::from(tally.is_some())).max(1);
    let mut lines: Vec<String> = answers.iter().flat_map(Answered::lines).collect();
    if lines.len() > room {
        lines = answers.iter().map(Answered::line).collect();
    }
    if lines.len() > room {
        let left = lines.drain(room - 1..).count();
        lines.push(format!("The report has {left} more answers."));
    }
    lines.into_iter().chain(tally).map(|line| line + "\n").collect()
}
