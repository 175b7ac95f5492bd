//! `summary.md`, which has the answers of a run with their methods, and the warnings about its trials.
//! Figures are linked relative to its folder.

use crate::analysis::precision::Precision;
use crate::figures::diagnostics;
use crate::format::escape::markdown;
use crate::format::table::{Field, Table};
use crate::model::{ExperimentReport, Report, Summary};
use crate::text::caption::trial_counts;
use crate::text::chapter::precision_cells;
use crate::text::{environment, predictions, quality, ratios};
use distkv_experiment::text;
use std::fmt::Write as _;

pub fn text(report: &Report<'_>) -> String {
    let mut text = format!("# {}\n", text!("report-results"));
    if let Some(summary) = Summary::new(report) {
        push_paragraph(&mut text, &markdown(&summary.sentences.join(" ")));
        if let Some(table) = summary.table() {
            push_table(&mut text, &table);
        }
    }
    for warning in quality::warnings(&report.quality) {
        push_paragraph(&mut text, &markdown(&warning));
    }
    for mark in environment::mixed_files(&report.environment) {
        push_paragraph(&mut text, &markdown(&text!("report-mixed", what = mark)));
    }
    let first_further = report.first_after_chapter();
    for (index, experiment) in report.answered().into_iter().enumerate() {
        if Some(index) == first_further {
            push_paragraph(&mut text, &format!("# {}", text!("report-further-questions")));
        }
        let answer = &experiment.answer;
        push_paragraph(&mut text, &format!("## {}", markdown(&experiment.heading())));
        push_paragraph(&mut text, &markdown(&answer.sentences.join(" ")));
        if let Some(table) = &answer.table {
            push_table(&mut text, table);
        }
        if !answer.notes.is_empty() {
            push_paragraph(&mut text, &markdown(&answer.notes.join(" ")));
        }
        push_paragraph(
            &mut text,
            &format!("<details><summary>{}</summary>", text!("report-details")),
        );
        push_paragraph(&mut text, &method(experiment));
        text.push_str("</details>\n");
    }
    text.push_str(&precision(report));
    text.push_str(&setup_and_statistics(report));
    let source = report.prices.source_text();
    push_paragraph(&mut text, &markdown(&text!("report-prices", source = source)));
    text
}

/// All that stands behind an answer: its figures, trials, predictions, ratios and costs.
fn method(experiment: &ExperimentReport<'_>) -> String {
    let mut text = String::new();
    for report in &experiment.figures {
        let _ = writeln!(
            text,
            "- **[{}](figures/{}.svg).** {}\n  - {}",
            markdown(&report.caption.lead),
            report.figure.id,
            markdown(&report.caption.body),
            markdown(&text!("report-method", method = &report.method))
        );
    }
    push_paragraph(&mut text, &experiment.trial_counts());
    let expectation = &experiment.experiment.claim;
    if !expectation.is_empty() {
        push_paragraph(&mut text, &markdown(&text!("report-hypothesis", hypothesis = expectation)));
    }
    for message in diagnostics::messages(experiment.problems.iter().copied()) {
        push_paragraph(&mut text, &markdown(&text!("report-problem", problem = message)));
    }
    for table in [predictions::table(&experiment.predictions), ratios_table(experiment)] {
        if !table.rows.is_empty() {
            push_table(&mut text, &table);
        }
    }
    if let Some(table) = &experiment.costs {
        push_paragraph(&mut text, &text!("report-costs"));
        push_table(&mut text, table);
    }
    if let Some(configurations) = &experiment.configurations {
        push_table(&mut text, &configurations.table.without_empty_columns());
        push_paragraph(&mut text, &markdown(&configurations.notes()));
    }
    text
}

fn ratios_table(experiment: &ExperimentReport<'_>) -> Table {
    let rows = experiment.figures.iter().flat_map(|report| report.ratio_rows.iter().cloned());
    Table::for_people(ratios::headings(), rows)
}

/// The intervals of each figure; empty if no figure has any.
fn precision(report: &Report<'_>) -> String {
    let mut rows = Vec::new();
    let mut has_intervals = false;
    for shown in report.answered().into_iter().flat_map(|experiment| &experiment.figures) {
        let precision = Precision::new(shown.figure);
        has_intervals |= precision != Precision::Unknown;
        let [median, widest] = precision_cells(precision);
        let trials = trial_counts(&shown.figure.origin());
        rows.push([shown.figure.id.clone(), trials, median, widest].map(Field::Text).to_vec());
    }
    if !has_intervals {
        return String::new();
    }
    let mut text = format!("\n## {}\n\n{}\n", text!("report-precision"), text!("precision-note"));
    let headings = [
        text!("report-column-figure"),
        text!("report-column-trials"),
        text!("report-column-median-interval"),
        text!("report-column-widest-interval"),
    ];
    push_table(&mut text, &Table::for_people(headings, rows));
    text
}

fn setup_and_statistics(report: &Report<'_>) -> String {
    let environment = &report.environment;
    let mut text = format!(
        "\n## {}\n\n{} {}\n",
        text!("report-statistics"),
        markdown(&report.setup),
        text!("report-intervals")
    );
    if environment.has_shared_machine {
        let _ = writeln!(text, "{}", text!("report-loopback"));
    }
    if environment.simulated_count > 0 {
        let (simulated, count) = (environment.simulated_count, environment.trial_count);
        let _ =
            writeln!(text, "{}", text!("report-simulated", simulated = simulated, count = count));
    }
    let paragraphs = [
        quality::histories(&report.quality),
        quality::drift(&report.quality),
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
