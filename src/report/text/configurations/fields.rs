//! The cells of the table of configurations that are more than a number.

use crate::analysis::configurations::{DataSurvival, Row, Sites};
use crate::comparisons::Ratio;
use crate::format::table::Field;
use crate::format::{Bounded, number_text, ratio_number};
use crate::points::{HarnessLimit, Peak};
use crate::trials::Note;
use distkv_experiment::language::{decimal, in_english};
use distkv_experiment::quantity::RMW;
use distkv_experiment::stats::Estimate;
use distkv_experiment::{terms, text};

/// The name of a row, with each reason not to take its numbers as they are.
pub fn configuration(row: &Row<'_>, compares_peaks: bool) -> Field {
    let english = in_english(|| marked(&row.english_name, row, compares_peaks));
    Field::Named(english.into(), marked(&row.name, row, compares_peaks))
}

/// The name of a row, which programs read in English.
pub fn name(row: &Row<'_>) -> Field {
    Field::Named(row.english_name.as_str().into(), row.name.clone())
}

/// The message `id`, which programs read in English.
pub fn word(id: &str) -> Field {
    Field::Named(in_english(|| text!(id)).into(), text!(id))
}

/// `name` with the marks of `row`.
pub fn marked(name: &str, row: &Row<'_>, compares_peaks: bool) -> String {
    let mut marks = Vec::new();
    if row.point.has_note(Note::ERRORS) {
        marks.push(Note::ERRORS.term());
    } else if row.point.has_unserved_operations() || row.point.has_note(Note::BEHIND) {
        marks.push(Note::BEHIND.term());
    }
    let notes = row.main_notes(compares_peaks);
    // The terms of these two are too long for a cell, so the sentences around the table give them.
    if notes.contains(&Note::BEYOND_BOUND) {
        marks.push(text!("configurations-above-bound"));
    }
    if notes.contains(&Note::NO_PREDICTION) {
        marks.push(text!("configurations-no-prediction"));
    }
    marks.iter().fold(name.to_owned(), |name, mark| {
        text!("configurations-marked", system = name, mark = mark)
    })
}

/// The notes of a row, without its bottleneck, which has a column of its own.
pub fn notes(row: &Row<'_>) -> Field {
    let mut notes = row.point.notes().to_vec();
    notes.retain(|note| note.bottleneck().is_none());
    if row.point.storage().is_before_failures {
        notes.push(Note::STORED_BEFORE_FAILURES);
    }
    Field::Text(Note::join_keys(&notes, "; "))
}

/// How far the interval of `throughput` extends above it, rounded up.
pub fn margin_percent(throughput: Estimate) -> Option<f64> {
    Some((100.0 * (throughput.high? / throughput.value() - 1.0)).ceil())
}

/// A throughput with its margin, or else with the sign of a lower bound: `261 ±1 %`, `≥ 2,020`.
pub fn throughput(estimate: Estimate, is_lower_bound: bool) -> Field {
    let number = with_separators(&number_text(estimate.value()));
    let text = match margin_percent(estimate) {
        _ if is_lower_bound => with_sign(Bounded::AtLeast, number),
        Some(percent) => format!("{number} \u{b1}{percent} %"),
        None => number,
    };
    Field::Named(estimate.value().into(), text)
}

pub fn speedup(speedup: Option<Ratio>) -> Field {
    speedup.map_or(Field::Empty, |speedup| factor(speedup.value(), speedup.bounded))
}

/// A ratio that people read as a factor: `2.93x`.
pub fn factor(ratio: f64, bounded: Bounded) -> Field {
    Field::Named(ratio.into(), with_sign(bounded, text!("factor", number = ratio_number(ratio))))
}

/// A calculated number, which people read with all its digits.
pub fn exact(number: Option<f64>) -> Field {
    number.map_or(Field::Empty, |number| Field::Named(number.into(), decimal(number)))
}

/// The resource that is named among `notes`.
pub fn bottleneck(notes: &[Note]) -> Field {
    let named = notes.iter().find_map(|note| Some((note.bottleneck()?, note.term())));
    named.map_or(Field::Empty, |(key, term)| Field::Named(key.into(), term.to_owned()))
}

pub fn peak_limit(peak: &Peak) -> Field {
    let (key, id) = match peak.harness_limit() {
        Some(HarnessLimit::LoadHostLink) => {
            ("the load host's link", "configurations-limit-load-link")
        }
        Some(HarnessLimit::LoadGenerator) => {
            ("the load generator", "configurations-limit-generator")
        }
        Some(HarnessLimit::Records) => ("the number of records", "configurations-limit-records"),
        Some(HarnessLimit::Clients) => ("the limit on clients", "configurations-limit-clients"),
        None => return bottleneck(&peak.notes),
    };
    Field::Named(key.into(), text!(id))
}

/// What survives the failure of any one site, in one cell.
pub fn site_survival(sites: Sites) -> Field {
    word(match sites.data_survival {
        _ if sites.service_survives => "cell-yes",
        DataSurvival::Complete => "configurations-survives-data",
        DataSurvival::OlderValues => "configurations-survives-older-data",
        DataSurvival::Lost => "cell-no",
    })
}

/// A kind of operation in a heading.
pub fn operation(kind: &str) -> String {
    if kind == RMW {
        text!("configurations-read-modify-write")
    } else {
        terms::operation_name(kind)
    }
}

fn with_sign(bounded: Bounded, number: String) -> String {
    if bounded == Bounded::Exact { number } else { format!("{} {number}", bounded.sign()) }
}

/// A whole `number` with a mark before each three digits. Any other stays as it is.
fn with_separators(number: &str) -> String {
    let mark = text!("thousands-mark");
    if !number.bytes().all(|byte| byte.is_ascii_digit()) || mark == text!("decimal-mark") {
        return number.to_owned();
    }
    let mut text = String::new();
    for (index, digit) in number.chars().enumerate() {
        if index > 0 && (number.len() - index).is_multiple_of(3) {
            text.push_str(&mark);
        }
        text.push(digit);
    }
    text
}
