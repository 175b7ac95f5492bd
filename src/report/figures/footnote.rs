//! The clauses of the footnote below a drawing. The `names` of a figure can replace each.

use super::published::Publication;
use super::{Figure, Origin, Plot, XKind, break_even};
use crate::format::{alternatives, trials_text};
use crate::names::event_name;
use crate::trials::Note;
use distkv_experiment::stats::TRIALS_MIN;
use distkv_experiment::text;

/// What a reader needs even without the caption: the meaning of marks, what is missing, and where the
/// machine was no cluster or distorted the trials.
pub fn clauses(figure: &Figure) -> Vec<String> {
    let origin = figure.origin();
    let mut parts = marks(figure);
    parts.extend(about_ratios(figure, &origin));
    let panel = figure.first_panel();
    let has_tail = matches!(panel.plot, Plot::Distributions)
        || panel.points().is_some_and(|points| points.x_kind == XKind::Percentile);
    if origin.simulated && has_tail {
        parts.push(text!("footnote-simulated-tails"));
    }
    let missing = figure.missing_points();
    if !missing.is_empty() {
        parts.push(text!("footnote-missing", points = missing.join(", ")));
    }
    for (note, count) in &origin.notes {
        if is_in_footnote(*note) {
            parts.push(note_in_trials(*note, *count));
        }
    }
    if origin.shared_machine {
        parts.push(text!("footnote-one-machine"));
    }
    parts.extend(figure.publication().map(Publication::credit));
    parts.extend(origin.machines.iter().map(|count| text!("footnote-machines", count = *count)));
    parts
}

/// The numbered events of a timeline. They stand in its legend, which a bare figure has too.
pub fn events(figure: &Figure) -> Option<String> {
    let Plot::Timelines(timelines) = &figure.first_panel().plot else { return None };
    let events: Vec<String> = (1..)
        .zip(timelines.most_events())
        .map(|(number, event)| {
            format!("({number}) {}", figure.style.shown(&event_name(&event.name)))
        })
        .collect();
    (!events.is_empty()).then(|| events.join(", "))
}

/// A clause for each kind of mark in the drawing.
pub fn marks(figure: &Figure) -> Vec<String> {
    let mut clauses = Vec::new();
    clauses.extend(hollow_clause(figure));
    if figure.all_points().any(|point| point.has(Note::UNAVAILABLE)) {
        clauses.push(text!("footnote-calculated-zero"));
    }
    if let Some([from, to]) = figure.style.y.range
        && has_bars(figure)
        && (from > 0.0 || figure.all_points().any(|point| point.y.value() > to))
    {
        clauses.push(text!("footnote-broken-bars"));
    }
    clauses
}

/// The reasons why some points are hollow, if any are.
pub fn hollow_clause(figure: &Figure) -> Option<String> {
    let is_present = |note: &Note| figure.all_points().any(|point| point.has(*note));
    let hollow: Vec<Note> = Note::HOLLOW.into_iter().filter(is_present).collect();
    let clause = if has_bars(figure) { "footnote-hollow-bars" } else { "footnote-hollow-points" };
    let mut reasons = Vec::new();
    for note in hollow {
        let is_overload = [Note::NOT_STARTED, Note::BEHIND].contains(&note);
        reasons.push(if is_overload { text!("footnote-overload") } else { note.term() });
    }
    reasons.dedup();
    (!reasons.is_empty()).then(|| text!(clause, reasons = alternatives(&reasons)))
}

fn has_bars(figure: &Figure) -> bool {
    figure.first_panel().points().is_some_and(|points| points.as_bars)
}

/// What a reader of ratios must know about their baseline and their intervals.
fn about_ratios(figure: &Figure, origin: &Origin) -> Vec<String> {
    let mut parts = Vec::new();
    if break_even::is_shown_by(figure) {
        parts.push(text!("footnote-no-difference"));
    } else if matches!(figure.first_panel().plot, Plot::Surface(_))
        && origin.trials_max >= TRIALS_MIN
    {
        parts.push(text!("footnote-parentheses"));
    }
    if figure.style.ratio && !figure.baseline_sizes().is_empty() {
        let sizes = figure.baseline_sizes().iter();
        let sizes: Vec<String> = sizes
            .map(|size| text!("footnote-baseline-size", nodes = size.nodes, system = &size.system))
            .collect();
        parts.push(text!("footnote-baseline-sizes", sizes = sizes.join(", ")));
    }
    parts
}

/// A note with the number of trials that have it.
pub fn note_in_trials(note: Note, count: usize) -> String {
    text!("footnote-note", note = note.term(), trials = trials_text(count))
}

/// True if the footnote mentions `note`.
pub fn is_in_footnote(note: Note) -> bool {
    is_lasting_distortion(note)
        || [Note::BEYOND_BOUND, Note::TOO_FEW_OPERATIONS, Note::STORED_BEFORE_FAILURES]
            .contains(&note)
}

/// True for a property of the machine or the build. Other processes come and go, and the report
/// warns of them where they have affected a result.
pub fn is_lasting_distortion(note: Note) -> bool {
    note.is_distortion() && note != Note::OTHER_PROCESSES
}
