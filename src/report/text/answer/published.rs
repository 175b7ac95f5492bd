//! The answers of experiments that repeat what others have published.

use super::Draft;
use super::sentence::Sentence;
use crate::analysis::published::flexraft::{Fit, Fits};
use crate::analysis::published::thesis::{Finding, Reproduced, Reproduction, TestedFinding};
use crate::figures::Figure;
use crate::format::factor_range;
use crate::format::table::{Field, Table};

/// Up to this error, our ratios agree with those of the FlexRaft paper.
const AGREEING_PERCENT_MAX: f64 = 10.0;

/// Which findings of the thesis we reproduce; None unless these are the figures of its experiment.
pub fn thesis(figures: &[&Figure]) -> Option<Draft> {
    let Reproduction { tested, over_bound } = Reproduction::new(figures)?;
    let count = tested.iter().filter(|test| test.reproduced() == Reproduced::Yes).count();
    let missed = tested.iter().find(|test| test.reproduced() == Reproduced::No);
    let example = missed.or(tested.first())?;
    let sentences = vec![
        Sentence::new(format!(
            "We reproduce {count} of the {} findings that we tested",
            tested.len()
        )),
        Sentence::new(format!(
            "Where the thesis finds that {}, our coding takes {} times as long as copies",
            finding_text(example.finding),
            range_text(&example.ours)
        )),
    ];
    let headings = ["The thesis finds that", "ours too", "same winner", "our ratio", "its ratio"];
    let table = Table::for_people(headings, tested.iter().map(finding_row));
    Some(Draft { sentences, table: Some(table), notes: thesis_notes(&over_bound) })
}

fn finding_row(test: &TestedFinding) -> Vec<Field> {
    let reproduced = match test.reproduced() {
        Reproduced::Yes => "yes",
        Reproduced::Partly => "partly",
        Reproduced::No => "no",
    };
    vec![
        Field::plain(finding_text(test.finding)),
        Field::plain(reproduced),
        Field::Text(format!("{} of {}", test.same_winner_count(), test.ours.len())),
        Field::Text(range_text(&test.ours)),
        Field::Text(range_text(&test.theirs)),
    ]
}

const fn finding_text(finding: Finding) -> &'static str {
    match finding {
        Finding::CodingWinsOnSlowLinks => "coding writes large values faster up to 25 Mbit/s",
        Finding::CodingStopsPaying => "coding stops paying between 40 and 70 Mbit/s",
        Finding::ReplicationWinsOnFastLinks => "copies write large values faster at 10 Gbit/s",
        Finding::ReplicationWinsForSmallValues => "copies write 1 KiB faster from 10 Mbit/s on",
        Finding::ReplicationReadsFaster => "copies read faster",
    }
}

fn thesis_notes(over_bound: &[f64]) -> Vec<String> {
    let mut notes = vec![
        "A ratio is the mean latency of coding over that of copies, and names the winner \
         even within the noise. For writes, arithmetic gives 0.6."
            .to_owned(),
        "The thesis's client sends its values in base64, and the answers to it are not \
         limited. Ours cross the link, and have no cache."
            .to_owned(),
    ];
    let least = over_bound.iter().copied().reduce(f64::min);
    let greatest = over_bound.iter().copied().reduce(f64::max);
    if let Some((least, greatest)) = least.zip(greatest) {
        notes.push(format!(
            "From 200 kB on and at 1 to 70 Mbit/s, our writes take {least:.2} to {greatest:.2} \
             times what arithmetic allows."
        ));
    }
    notes
}

/// How far we agree with the FlexRaft paper; None unless a figure has its latencies and ours.
pub fn flexraft(figures: &[&Figure]) -> Option<Draft> {
    let Fits { large, small } = Fits::new(figures)?;
    let mut sentences = Vec::new();
    let mut rows = Vec::new();
    if let Some(fit) = large {
        sentences.push(large_values_sentence(&fit));
        rows.push(fit_row("from 1 MiB on", &fit));
    }
    if let Some(fit) = small {
        sentences.push(Sentence::new(format!(
            "Below 1 MiB, our latencies are {} times those of the paper",
            range_text(&fit.ratios)
        )));
        rows.push(fit_row("below 1 MiB", &fit));
    }
    if sentences.is_empty() {
        return None;
    }
    let table =
        Table::for_people(["values", "error of ratios (%)", "our latency over theirs"], rows);
    Some(Draft { sentences, table: Some(table), notes: Vec::new() })
}

fn large_values_sentence(fit: &Fit) -> Sentence {
    let percent = error_percent(fit);
    Sentence::new(if percent <= AGREEING_PERCENT_MAX {
        format!(
            "Yes, from 1 MiB on: our ratios between the policies are within {percent} % of \
             the paper's"
        )
    } else {
        format!(
            "No: even from 1 MiB on, our ratios between the policies differ by up to {percent} % \
             from the paper's"
        )
    })
}

fn fit_row(sizes: &str, fit: &Fit) -> Vec<Field> {
    let percent = error_percent(fit);
    vec![
        Field::plain(sizes),
        Field::Named(percent.into(), percent.to_string()),
        Field::Text(range_text(&fit.ratios)),
    ]
}

fn error_percent(fit: &Fit) -> f64 {
    (100.0 * fit.error).ceil()
}

fn range_text(ratios: &[f64]) -> String {
    factor_range(ratios.iter().copied())
}
