//! The main research questions of a run, each with the caption of the figure that answers it.

use super::built_in_catalogue;
use super::caption::sentence;
use super::data::FigureData;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// The number of findings: as many as a reader takes in at once.
const COUNT: usize = 5;

/// The report chapters and their experiments in older versions. The questions and their order are
/// now defined in the experiment files.
#[rustfmt::skip]
pub const STORY: [(&str, &[&str]); 4] = [
    ("When does coding pay?", &[
        "E2", "E18", "E18-size", "E19", "E1", "E6", "E6-seven", "E20", "E11-capacity", "E11",
        "E8", "E8-best", "E8-puts", "E8-floors", "E8-new", "E8-aged", "E8-aged-small",
        "E8-reads", "E8-unsynced", "E8-sockets", "E1-storage", "E1-data", "E1-growth",
        "E1-stalls", "E1-cores", "E1-direct", "E1-compaction", "E1-large", "E1-sockets", "S2",
        "S3", "S4",
    ]),
    ("What does it cost?", &[
        "E3", "S5", "E4", "E4-policies", "E4-sealed", "E12-reads", "E14", "E12", "E7", "E7-e2e",
        "E16", "E16-pipelines", "E16-latency", "E16-connections", "E16-reads",
    ]),
    ("What happens under failures?", &[
        "E9", "E9-time", "E10", "E10-many", "E10-repair", "E10-return", "E5", "E13", "E17",
        "E15", "E16-failures",
    ]),
    ("How is it checked?", &[
        "AA", "S1"
    ]),
];

/// A question with its answer.
#[derive(Clone, Debug)]
pub struct Finding<'a> {
    /// The text of the question.
    pub question: String,
    /// The caption of the figure.
    pub answer: String,
    /// The figure that answers the question.
    pub figure: &'a FigureData,
}

/// Returns the questions of the built-in experiments that `figures` answer.
///
/// Each of the first five experiments contributes one finding, from its figure with `paper = true`
/// or otherwise from its first figure. If an experiment has no question, the title of that figure
/// is used.
pub fn findings<'a>(figures: &[&'a FigureData]) -> Vec<Finding<'a>> {
    let catalogue = built_in_catalogue();
    let mut figures = figures.to_vec();
    figures.sort_by_key(|figure| (catalogue.rank(&figure.experiment), !figure.adjusted.paper));
    let mut experiments = BTreeSet::new();
    figures.retain(|figure| experiments.insert(&figure.experiment));
    let mut findings = Vec::new();
    for figure in figures.into_iter().take(COUNT) {
        let question = match catalogue.question(&figure.experiment) {
            Some(question) => question.to_owned(),
            None => format!("{}: {}.", figure.experiment, figure.title),
        };
        findings.push(Finding { question, answer: sentence(figure), figure });
    }
    findings
}

/// Formats the findings as a numbered list, which is empty if there are none.
pub fn list(figures: &[FigureData]) -> String {
    let figures: Vec<&FigureData> = figures.iter().collect();
    let mut text = String::new();
    for (number, Finding { question, answer, figure }) in (1..).zip(findings(&figures)) {
        let _ = writeln!(text, "{number}. {question} {answer} ({})", figure.id);
    }
    text
}

/// Returns the position of an experiment in [`STORY`].
pub fn rank(experiment: &str) -> usize {
    let ids = || STORY.iter().flat_map(|(_, ids)| *ids);
    ids().position(|id| *id == experiment).unwrap_or_else(|| ids().count())
}
