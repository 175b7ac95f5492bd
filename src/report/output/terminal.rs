//! What a run prints at its end: the answers, the predictions, and the warnings.

use crate::analysis::predictions::Prediction;
use crate::format::marks::without_marks;
use crate::format::table::TERMINAL_WIDTH;
use crate::format::wrapped;
use crate::model::{ExperimentReport, FigureReport, Report, Summary};
use crate::text::{predictions, quality};
use distkv_experiment::text;
use distkv_store::system::quoting::one_line;
use std::fmt::Write as _;
use std::io::IsTerminal as _;

/// The summary takes the place of more sections than these.
const SECTIONS_MAX: usize = 3;

/// The answers, with the tally of the predictions. Those that failed are listed, and all if there is
/// one question.
pub fn report(report: &Report<'_>) -> String {
    let answered = report.answered();
    let mut answers: Vec<String> = answered.iter().map(|experiment| answer(experiment)).collect();
    let section_count = answered.iter().filter(|results| results.experiment.is_section).count();
    if section_count > SECTIONS_MAX
        && let Some(found) = Summary::new(report).filter(|found| !found.recommendations.is_empty())
    {
        answers.drain(..section_count);
        answers.push(summary(&found));
    } else if let Some(index) = report.first_after_chapter() {
        answers.insert(index, text!("report-supplement-follows") + "\n\n");
    }
    let mut text = answers.concat();
    let listed: Vec<&Prediction> = answered
        .iter()
        .flat_map(|experiment| experiment.predictions.iter().copied())
        .filter(|prediction| answered.len() == 1 || prediction.outcome.has_failed())
        .collect();
    if !listed.is_empty() {
        let _ = writeln!(text, "{}", predictions::brief_table(&listed).plain());
    }
    let mut lines = predictions::tallies(report.predictions);
    if let Some(budget) = &report.next_budget {
        lines.push(text!("verdict-more-budget", budget = budget));
    }
    // Scripts search for whole warnings, and so do unit tests, which may run in a terminal.
    let wraps = !cfg!(test) && std::io::stdout().is_terminal();
    for warning in quality::histories_and_warnings(&report.quality) {
        if wraps {
            lines.extend(wrapped(&warning, TERMINAL_WIDTH));
        } else {
            lines.push(warning);
        }
    }
    for line in lines {
        let _ = writeln!(text, "{line}");
    }
    text
}

/// A line for each figure.
pub fn findings(figures: &[FigureReport<'_>]) -> String {
    figures.iter().map(|report| format!("{}: {}\n", report.figure.id, report.caption)).collect()
}

/// The answer of one experiment, which ends with an empty line.
fn answer(experiment: &ExperimentReport<'_>) -> String {
    let answer = &experiment.answer;
    let mut text = format!("{}\n", one_line(&experiment.heading()));
    for sentence in &answer.sentences {
        text.push_str(&paragraph(sentence));
    }
    if let Some(table) = &answer.terminal_table {
        text.push('\n');
        text.extend(table.lines().iter().map(|line| indented(line)));
    } else if let Some(table) = &answer.table {
        text.push('\n');
        text.extend(table.plain().lines().map(indented));
    }
    if !answer.notes.is_empty() {
        text.push('\n');
        text.extend(answer.notes.iter().map(|note| paragraph(note)));
    }
    text + "\n"
}

/// The findings of a chapter, and the system to choose in each situation.
fn summary(summary: &Summary<'_>) -> String {
    let mut text =
        format!("{}\n{}\n", text!("summary-title"), paragraph(&summary.sentences.join(" ")));
    for (_, row) in &summary.recommendations {
        let choice = text!("summary-choice", choice = &row.choice, result = &row.result);
        text.push_str(&paragraph(&row.situation));
        text.extend(
            wrapped(&one_line(&choice), TERMINAL_WIDTH - 6)
                .iter()
                .map(|line| format!("      {line}\n")),
        );
    }
    text + "\n"
}

fn paragraph(text: &str) -> String {
    wrapped(&one_line(&without_marks(text)), TERMINAL_WIDTH)
        .iter()
        .map(|line| indented(line))
        .collect()
}

fn indented(line: &str) -> String {
    if line.is_empty() { "\n".to_owned() } else { format!("  {line}\n") }
}
