//! The answers of experiments that repeat what others have published.

use super::Draft;
use super::phrases;
use super::sentence::Sentence;
use crate::analysis::published::flexraft::{Fit, Fits};
use crate::analysis::published::thesis::{Finding, Reproduced, Reproduction, TestedFinding};
use crate::figures::Figure;
use crate::format::Bounded;
use crate::format::table::{Field, Table};
use crate::points::Point;

/// Up to this error, our ratios agree with those of the FlexRaft paper.
const AGREEING_PERCENT_MAX: f64 = 10.0;

/// Which findings of the thesis we reproduce; None unless these are the figures of its experiment.
pub fn thesis(figures: &[&Figure], points: &[&Point<'_>]) -> Option<Draft> {
    let Reproduction { tested, over_bound } = Reproduction::new(figures, points)?;
    if tested.is_empty() {
        return None;
    }
    let (confirmed, others): (Vec<_>, Vec<_>) =
        tested.iter().partition(|test| test.reproduced() == Reproduced::Yes);
    let tally =
        format!("We reproduce {} of the {} findings that we tested", confirmed.len(), tested.len());
    let mut sentences = Vec::new();
    // The maps of the chapter are printed without the table of the findings.
    if figures[0].has_several_metrics() {
        let texts: Vec<&str> = confirmed.iter().map(|test| finding_text(test.finding)).collect();
        let list =
            if texts.is_empty() { String::new() } else { format!(": {}", texts.join(", and ")) };
        sentences.push(Sentence::new(tally + &list));
        sentences.extend(others.into_iter().map(measured_sentence));
    } else {
        let missed = others.into_iter().find(|test| test.reproduced() == Reproduced::No);
        sentences.push(Sentence::new(tally));
        sentences.push(measured_sentence(missed.or(tested.first())?));
    }
    let headings = ["finding of the thesis", "reproduced", "agreeing", "our ratio", "its ratio"];
    let table = Table::for_people(headings, tested.iter().map(finding_row));
    Some(Draft {
        sentences,
        table: Some(table),
        notes: thesis_notes(&over_bound),
        ..Draft::default()
    })
}

fn measured_sentence(test: &TestedFinding) -> Sentence {
    Sentence::new(format!(
        "Where the thesis finds that {}, we measure {} the latency of replication",
        finding_text(test.finding),
        range_text(&test.ours)
    ))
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
        Field::Text(ratios_text(&test.ours)),
        Field::Text(ratios_text(&test.theirs)),
    ]
}

const fn finding_text(finding: Finding) -> &'static str {
    match finding {
        Finding::CodingWinsOnSlowLinks => "EC writes large values faster up to 25 Mbit/s",
        Finding::CodingStopsPaying => "EC breaks even between 40 and 70 Mbit/s",
        Finding::ReplicationWinsOnFastLinks => "EC writes large values slower at 10 Gbit/s",
        Finding::ReplicationWinsForSmallValues => "EC writes 1 KiB slower from 10 Mbit/s upwards",
        Finding::ReplicationReadsFaster => "EC reads slower",
    }
}

fn thesis_notes(over_bound: &[f64]) -> Vec<String> {
    let mut notes = vec![
        "A ratio is the mean latency of erasure coding relative to that of replication. Points \
         agree if their ratios are on the same side of 1, even within the noise. For writes, the \
         analytical model gives 0.6x."
            .to_owned(),
        "In the thesis, the client sends its values in base64, and responses bypass the bandwidth \
         limit. Our responses are subject to it, and are not cached."
            .to_owned(),
    ];
    let least = over_bound.iter().copied().reduce(f64::min);
    let greatest = over_bound.iter().copied().reduce(f64::max);
    if let Some((least, greatest)) = least.zip(greatest) {
        notes.push(format!(
            "From 200 kB upwards and at 1 to 70 Mbit/s, our write latency is {least:.2}x to \
             {greatest:.2}x the bandwidth bound."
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
        rows.push(fit_row("1 MiB and above", &fit));
    }
    if let Some(fit) = small {
        sentences.push(Sentence::new(format!(
            "Below 1 MiB, our latencies are {} those of the paper",
            range_text(&fit.ratios)
        )));
        rows.push(fit_row("below 1 MiB", &fit));
    }
    if sentences.is_empty() {
        return None;
    }
    let table = Table::for_people(
        ["value size", "error of ratios (%)", "latency relative to the paper"],
        rows,
    );
    Some(Draft { sentences, table: Some(table), ..Draft::default() })
}

fn large_values_sentence(fit: &Fit) -> Sentence {
    let percent = error_percent(fit);
    Sentence::new(if percent <= AGREEING_PERCENT_MAX {
        format!(
            "Yes, from 1 MiB upwards: our ratios between the policies are within {percent} % of \
             the paper's"
        )
    } else {
        format!(
            "No: even from 1 MiB upwards, our ratios between the policies differ by up to \
             {percent} % from the paper's"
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
    phrases::factors(ratios.iter().copied(), Bounded::Exact, "x")
}

/// A range for a column whose heading says that these are ratios.
fn ratios_text(ratios: &[f64]) -> String {
    phrases::factors(ratios.iter().copied(), Bounded::Exact, "")
}
