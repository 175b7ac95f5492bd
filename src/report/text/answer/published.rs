//! The answers of experiments that repeat what others have published.

use super::Draft;
use super::phrases::{self, Sign};
use crate::analysis::published::flexraft::{Fit, Fits};
use crate::analysis::published::thesis::{
    Finding, Reproduced, Reproduction, Sample, TestedFinding,
};
use crate::figures::Figure;
use crate::format::table::{Field, Table};
use crate::format::{Bounded, amount_text, listed, marks, ratio_number};
use crate::names::{rate_text, size_text};
use crate::points::Point;
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;

/// Up to this error, our ratios agree with those of the FlexRaft paper.
const AGREEING_PERCENT_MAX: f64 = 10.0;

/// Which findings of the thesis we reproduce; None if the run has tested none.
pub(super) fn thesis(figures: &[&Figure], points: &[&Point<'_>]) -> Option<Draft> {
    let Reproduction { tested, over_bound, processing } = Reproduction::new(figures, points)?;
    if tested.is_empty() {
        return None;
    }
    let (confirmed, others): (Vec<_>, Vec<_>) =
        tested.iter().partition(|test| test.reproduced() == Reproduced::Yes);
    let findings: Vec<String> = confirmed.iter().map(|test| finding_text(test.finding)).collect();
    let mut sentences = vec![text!(
        "thesis-tally",
        thesis = marks::thesis(),
        reproduced = confirmed.len(),
        tested = tested.len(),
        findings = listed(&findings),
    )];
    for test in &others {
        let (finding, ratio) = (finding_text(test.finding), range_text(&test.ours, Sign::Times));
        sentences.push(text!(
            "thesis-differs",
            thesis = marks::thesis(),
            finding = finding,
            ratio = ratio
        ));
    }
    sentences.extend(processing.filter(|_| !others.is_empty()).map(processing_text));
    let headings = [
        text!("thesis-column-finding", thesis = text!("thesis-name")),
        text!("thesis-column-reproduced"),
        text!("thesis-column-agreeing"),
        text!("thesis-column-our-ratio"),
        text!("thesis-column-its-ratio"),
    ];
    let table = Some(Table::for_people(headings, tested.iter().map(finding_row)));
    let printed_notes = thesis_notes(&over_bound);
    let notes = [&[text!("thesis-note-ratios")], &printed_notes[..]].concat();
    Some(Draft { sentences, table, notes, printed_notes, ..Draft::default() })
}

/// Why the findings differ, from the latencies on a link that hardly delays a write.
fn processing_text(Sample { rate_mbit, value_bytes, ours, theirs, bounds }: Sample) -> String {
    let ms = |amount| amount_text(amount, Unit::Milliseconds);
    text!(
        "thesis-processing",
        thesis = marks::thesis(),
        bandwidth = rate_text(rate_mbit, &[rate_mbit]),
        size = size_text(value_bytes, &[value_bytes]),
        bound = ms(bounds.coded),
        their_coded = ms(theirs.coded),
        their_replicated = ms(theirs.replicated),
        our_coded = ms(ours.coded),
        our_replicated = ms(ours.replicated),
    )
}

fn finding_row(test: &TestedFinding) -> Vec<Field> {
    let reproduced = match test.reproduced() {
        Reproduced::Yes => text!("cell-yes"),
        Reproduced::Partly => text!("cell-partly"),
        Reproduced::No => text!("cell-no"),
    };
    let cells = [
        finding_text(test.finding),
        reproduced,
        text!("thesis-agreeing", agreeing = test.same_winner_count(), count = test.ours.len()),
        range_text(&test.ours, Sign::None),
        range_text(&test.theirs, Sign::None),
    ];
    cells.map(Field::Text).into()
}

fn finding_text(finding: Finding) -> String {
    text!(match finding {
        Finding::CodingWinsOnSlowLinks => "thesis-finding-slow-links",
        Finding::CodingStopsPaying => "thesis-finding-break-even",
        Finding::ReplicationWinsOnFastLinks => "thesis-finding-fast-links",
        Finding::ReplicationWinsForSmallValues => "thesis-finding-small-values",
        Finding::ReplicationReadsFaster => "thesis-finding-reads",
    })
}

fn thesis_notes(over_bound: &[f64]) -> Vec<String> {
    let mut notes = Vec::new();
    let ends = [f64::min, f64::max].map(|end| over_bound.iter().copied().reduce(end));
    if let [Some(low), Some(high)] = ends {
        notes.push(text!("thesis-note-bound", low = ratio_number(low), high = ratio_number(high)));
    }
    notes.push(text!("thesis-note-responses", thesis = marks::thesis()));
    notes
}

/// How far we agree with the FlexRaft paper; None unless a figure has its latencies and ours.
pub(super) fn flexraft(figures: &[&Figure]) -> Option<Draft> {
    let Fits { large, small } = Fits::new(figures)?;
    let mut sentences = Vec::new();
    let mut rows = Vec::new();
    if let Some(fit) = large {
        let percent = error_percent(&fit);
        let id = if percent <= AGREEING_PERCENT_MAX { "flexraft-yes" } else { "flexraft-no" };
        sentences.push(text!(id, percent = percent));
        rows.push(fit_row(text!("flexraft-row-large"), &fit));
    }
    if let Some(fit) = small {
        sentences.push(text!("flexraft-small", ratio = range_text(&fit.ratios, Sign::Times)));
        rows.push(fit_row(text!("flexraft-row-small"), &fit));
    }
    if sentences.is_empty() {
        return None;
    }
    let headings = ["flexraft-column-size", "flexraft-column-error", "flexraft-column-latency"];
    let table = Table::for_people(headings.map(|id| text!(id)), rows);
    Some(Draft { sentences, table: Some(table), ..Draft::default() })
}

fn fit_row(sizes: String, fit: &Fit) -> Vec<Field> {
    let percent = error_percent(fit);
    vec![
        Field::Text(sizes),
        Field::Named(percent.into(), percent.to_string()),
        Field::Text(range_text(&fit.ratios, Sign::Times)),
    ]
}

fn error_percent(fit: &Fit) -> f64 {
    (100.0 * fit.error).ceil()
}

fn range_text(ratios: &[f64], sign: Sign) -> String {
    phrases::factors(ratios, Bounded::Exact, sign)
}
