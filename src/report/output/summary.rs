//! `summary.md`, which has the answers of a run with their methods, and the warnings about its trials.
//! Figures are linked relative to its folder.

use crate::analysis::agreement::compares_stores;
use crate::figures::{Figure, diagnostics};
use crate::format::escape::markdown;
use crate::format::ratio_text;
use crate::format::table::{Field, Table};
use crate::model::{ExperimentReport, Report};
use crate::names::metric_label;
use crate::text::caption::{full_method, note_in_trials};
use crate::text::{predictions, quality};
use crate::trials::Note;
use std::fmt::Write as _;

/// Whether the summary has the costs of operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Costs {
    Shown,
    Hidden,
}

pub fn text(report: &Report<'_>, costs: Costs) -> String {
    let mut text = "# Results\n".to_owned();
    for warning in quality::warnings(&report.quality) {
        push_paragraph(&mut text, &markdown(&warning));
    }
    for experiment in report.answered() {
        let answer = &experiment.answer;
        push_paragraph(&mut text, &format!("## {}", markdown(&experiment.heading())));
        push_paragraph(&mut text, &markdown(&answer.sentences.join(" ")));
        if let Some(table) = &answer.table {
            push_table(&mut text, table);
        }
        if !answer.notes.is_empty() {
            push_paragraph(&mut text, &markdown(&answer.notes.join(" ")));
        }
        push_paragraph(&mut text, "<details><summary>Figures, method and predictions</summary>");
        push_paragraph(&mut text, &method(experiment, costs));
        text.push_str("</details>\n");
    }
    text.push_str(&about_the_numbers(report));
    if costs == Costs::Shown {
        push_paragraph(&mut text, &format!("Prices: {}.", markdown(&report.prices.source)));
    }
    text
}

/// All that stands behind an answer: its figures, trials, predictions, ratios and costs.
fn method(experiment: &ExperimentReport<'_>, costs: Costs) -> String {
    let mut text = String::new();
    for (report, finding) in experiment.findings() {
        let figure = report.figure;
        let _ = writeln!(
            text,
            "- [{}](figures/{}.svg): {} Method: {}.",
            markdown(&figure.title),
            figure.id,
            markdown(finding),
            markdown(&full_method(figure))
        );
    }
    push_paragraph(&mut text, &trial_counts(experiment));
    let expectation = &experiment.experiment.claim;
    if !expectation.is_empty() {
        push_paragraph(&mut text, &format!("Expected before the run: {}", markdown(expectation)));
    }
    for message in diagnostics::messages(experiment.problems.iter().copied()) {
        push_paragraph(&mut text, &format!("Note on {}.", markdown(&message)));
    }
    for table in [predictions::table(&experiment.predictions), ratios_table(experiment)] {
        if !table.rows.is_empty() {
            push_table(&mut text, &table);
        }
    }
    if let Some(table) = &experiment.costs
        && costs == Costs::Shown
    {
        push_paragraph(&mut text, "An operation takes, on all nodes together:");
        push_table(&mut text, table);
    }
    if let Some(configurations) = &experiment.configurations {
        push_table(&mut text, &configurations.table.without_empty_columns());
        push_paragraph(&mut text, &markdown(&configurations.notes()));
    }
    text
}

fn trial_counts(experiment: &ExperimentReport<'_>) -> String {
    let ExperimentReport { trial_count, invalid_count, repeated_count, .. } = experiment;
    let counts = format!("{trial_count} trials, {invalid_count} invalid and left out");
    if *repeated_count == 0 {
        return format!("{counts}.");
    }
    format!("{counts}; {repeated_count} more were invalid and run again (`invalid/`).")
}

fn ratios_table(experiment: &ExperimentReport<'_>) -> Table {
    // Stores are compared by their speedups, which the answer's table has.
    let figures = experiment.figures.iter().map(|report| report.figure);
    let rows = figures.filter(|figure| !compares_stores(figure)).flat_map(ratio_rows);
    Table::for_people(["figure", "measured", "at", "series", "baseline", "ratio"], rows)
}

fn ratio_rows(figure: &Figure) -> Vec<Vec<Field>> {
    let doubt = match figure.origin().notes.get(&Note::BEYOND_BOUND) {
        Some(count) => format!(" ({})", note_in_trials(Note::BEYOND_BOUND, *count)),
        None => String::new(),
    };
    let mut rows = Vec::new();
    for ratio in figure.ratios() {
        let sign = ratio.bounded.sign();
        rows.push(vec![
            Field::plain(&figure.title),
            Field::Text(metric_label(figure.metric())),
            Field::Text(ratio.position),
            Field::plain(&ratio.series),
            Field::plain(figure.baseline_name()),
            Field::Text(format!("{sign}{}{doubt}", ratio_text(&ratio.estimate))),
        ]);
    }
    rows
}

fn about_the_numbers(report: &Report<'_>) -> String {
    let environment = &report.environment;
    let machines = if environment.trial_count == 0 || environment.has_shared_machine {
        "All nodes share one machine: ratios on bare loopback are not those of a cluster."
    } else {
        "Nodes run on machines of their own."
    };
    let mut text = format!(
        "\n## About the numbers\n\n\
         Numbers are geometric means over trials, with 95 % intervals in brackets. {machines}\n"
    );
    if environment.simulated_count > 0 {
        let simulated = environment.simulated_count;
        let _ = writeln!(text, "{simulated} of {} trials were simulated.", environment.trial_count);
    }
    let paragraphs = [
        quality::histories(&report.quality),
        report.quality.noise_floor.as_ref().map(quality::noise_floor),
        report.quality.simulation.as_ref().map(quality::model_error),
    ];
    for paragraph in paragraphs.into_iter().flatten() {
        push_paragraph(&mut text, &paragraph);
    }
    text
}

/// Adds an empty line, and then `paragraph`.
fn push_paragraph(text: &mut String, paragraph: &str) {
    let _ = writeln!(text, "\n{paragraph}");
}

fn push_table(text: &mut String, table: &Table) {
    text.push('\n');
    text.push_str(&table.markdown());
}
