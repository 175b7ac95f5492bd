//! The method of a figure, which has what its caption leaves out, and the footnote of its drawing.

use super::{conditions, trial_counts};
use crate::figures::footnote::{self, is_in_footnote, note_in_trials};
use crate::figures::{Figure, Origin, Plot, Row, wording};
use crate::trials::Note;
use distkv_experiment::Parameter;
use distkv_experiment::stats::{RANGE_BELOW, TRIALS_MIN};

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
        parts.push(format!("trials from {} builds, each ratio within one build", origin.builds));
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
    format!("Setup: {}.", clauses(parts))
}

/// The footnote of the drawing, with the clauses that the figure's `names` replace.
pub fn footnote(figure: &Figure) -> String {
    clauses(footnote::clauses(figure).iter().map(|clause| figure.style.shown(clause)).collect())
}

/// The name of the intervals of a timeline: that of a median of few trials is their range.
const fn interval_name(has_only_ranges: bool) -> &'static str {
    if has_only_ranges { "range" } else { "95 % CI" }
}

/// What the figure's numbers are, and of how many trials.
fn statistics(figure: &Figure, origin: &Origin) -> String {
    let trials = trial_counts(origin);
    let plot = &figure.first_panel().plot;
    let is_timeline = matches!(plot, Plot::Timelines(_));
    if matches!(plot, Plot::Distributions) {
        format!("samples of {trials}")
    } else if origin.trials_max == 1 {
        "one trial each, no interval".to_owned()
    } else if is_timeline && origin.has_some_ranges() {
        format!("median of {trials}, 95 % CI, or range if fewer than {RANGE_BELOW} trials")
    } else if is_timeline {
        format!("median of {trials}, {}", interval_name(origin.has_only_ranges()))
    } else if origin.trials_max < TRIALS_MIN {
        format!("geometric mean of {trials}, no interval")
    } else if origin.trials_min < TRIALS_MIN {
        format!("geometric mean of {trials}, 95 % CI for {TRIALS_MIN} or more trials")
    } else {
        format!("geometric mean of {trials}, 95 % CI")
    }
}

fn events(figure: &Figure) -> String {
    footnote::events(figure).map(|events| format!("events: {events}")).unwrap_or_default()
}

fn durability(origin: &Origin) -> String {
    let term = |mode: &String| Parameter::named("durability").term(&mode.as_str().into());
    let modes: Vec<String> = origin.durability.iter().map(term).collect();
    format!("durability: {}", modes.join(" or "))
}

fn deterministic_points(figure: &Figure) -> Option<String> {
    let total = figure.all_points().count();
    match figure.all_points().filter(|point| point.y.is_exact()).count() {
        0 => None,
        count if count == total => Some(Note::DETERMINISTIC.to_string()),
        count => Some(format!("{count} of {total} points are {}", Note::DETERMINISTIC)),
    }
}

fn pooled_points(figure: &Figure) -> Option<String> {
    let is_pooled = |point: &&Row| point.has(Note::POOLED);
    let first = figure.panels.iter().find_map(|panel| {
        let point = panel.rows.iter().find(is_pooled)?;
        Some(&panel.x_value(point).text)
    })?;
    match figure.all_points().filter(is_pooled).count() - 1 {
        0 => Some(format!("at {first}: {}", Note::POOLED)),
        more => Some(format!("at {first} and {more} more: {}", Note::POOLED)),
    }
}

/// Joins the `parts` that are not empty.
fn clauses(mut parts: Vec<String>) -> String {
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}
