//! The method of a figure, which has what its caption leaves out, and the footnote of its drawing.

use super::{conditions, trial_counts};
use crate::figures::footnote::{self, is_in_footnote, note_in_trials};
use crate::figures::{Figure, Origin, Plot, Row, wording};
use crate::format::alternatives;
use crate::trials::Note;
use distkv_experiment::stats::{RANGE_BELOW, TRIALS_MIN};
use distkv_experiment::{Parameter, text};

/// The [`method`] followed by the [`footnote`].
pub fn full_method(figure: &Figure) -> String {
    clauses(vec![method(figure), events(figure), clauses(footnote::clauses(figure))])
}

/// The setup, the statistics, and the notes on the trials that the footnote lacks.
fn method(figure: &Figure) -> String {
    let origin = figure.origin();
    let setup: Vec<&str> = figure.setup().iter().map(|setting| setting.text.as_str()).collect();
    let mut parts = vec![setup.join(", ")];
    if !origin.durability.is_empty() {
        parts.push(durability(&origin));
    }
    if origin.notes.contains_key(&Note::INTERLEAVED) {
        parts.push(Note::INTERLEAVED.to_string());
    }
    parts.push(statistics(figure, &origin));
    parts.extend(deterministic_points(figure));
    parts.extend(pooled_points(figure));
    let is_told_otherwise = [Note::NOT_STARTED, Note::BEHIND, Note::INTERLEAVED];
    for (note, count) in &origin.notes {
        if !is_told_otherwise.contains(note) && !is_in_footnote(*note) {
            parts.push(note_in_trials(*note, *count));
        }
    }
    if origin.builds > 1 {
        parts.push(text!("method-builds", count = origin.builds));
    }
    clauses(parts)
}

/// The setup in one sentence, for a table that stands without its figure. A given caption replaces it.
pub fn setup_sentence(figure: &Figure) -> String {
    if let Some(given) = figure.style.names.get(wording::CAPTION) {
        return given.clone();
    }
    let origin = figure.origin();
    let parts = vec![
        conditions(figure, &origin).join(", "),
        statistics(figure, &origin),
        events(figure),
        clauses(footnote::clauses(figure)),
    ];
    text!("method-setup", clauses = clauses(parts))
}

/// The footnote of the drawing, with the clauses that the figure's `names` replace.
pub fn footnote(figure: &Figure) -> String {
    clauses(footnote::clauses(figure).iter().map(|clause| figure.style.shown(clause)).collect())
}

/// What the figure's numbers are, and of how many trials.
fn statistics(figure: &Figure, origin: &Origin) -> String {
    let plot = &figure.first_panel().plot;
    let is_timeline = matches!(plot, Plot::Timelines(_));
    let entry = if matches!(plot, Plot::Distributions) {
        "method-samples"
    } else if origin.trials_max == 1 {
        "method-one-trial"
    } else if is_timeline && origin.has_some_ranges() {
        "method-median-some-ranges"
    } else if is_timeline && origin.has_only_ranges() {
        "method-median-range"
    } else if is_timeline {
        "method-median"
    } else if origin.trials_max < TRIALS_MIN {
        "method-mean-no-interval"
    } else if origin.trials_min < TRIALS_MIN {
        "method-mean-some-intervals"
    } else {
        "method-mean"
    };
    let least = if is_timeline { RANGE_BELOW } else { TRIALS_MIN };
    text!(entry, trials = trial_counts(origin), least = least)
}

fn events(figure: &Figure) -> String {
    footnote::events(figure)
        .map(|events| text!("method-events", events = events))
        .unwrap_or_default()
}

fn durability(origin: &Origin) -> String {
    let term = |mode: &String| Parameter::named("durability").term(&mode.as_str().into());
    let modes: Vec<String> = origin.durability.iter().map(term).collect();
    text!("method-durability", modes = alternatives(&modes))
}

fn deterministic_points(figure: &Figure) -> Option<String> {
    let total = figure.all_points().count();
    match figure.all_points().filter(|point| point.y.is_exact()).count() {
        0 => None,
        count if count == total => Some(Note::DETERMINISTIC.to_string()),
        count => Some(text!("method-deterministic", count = count, total = total)),
    }
}

fn pooled_points(figure: &Figure) -> Option<String> {
    let is_pooled = |point: &&Row| point.has(Note::POOLED);
    let first = figure.panels.iter().find_map(|panel| {
        let point = panel.rows.iter().find(is_pooled)?;
        Some(&panel.x_value(point).text)
    })?;
    let others = figure.all_points().filter(is_pooled).count() - 1;
    Some(text!("method-pooled", position = first, others = others))
}

/// Joins the `parts` that are not empty.
fn clauses(mut parts: Vec<String>) -> String {
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}
