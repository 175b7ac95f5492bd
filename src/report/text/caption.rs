//! The method of a figure in words: its setup, its statistics and the meaning of its marks.

use crate::figures::{Figure, Origin, Plot, Point, Timeline, XKind};
use crate::format::trials_text;
use crate::trials::Note;
use distkv_experiment::Parameter;
use distkv_experiment::stats::{RANGE_BELOW, TRIALS_MIN};

/// The parameters that only tune the trials, and that a paper's caption leaves out.
const TUNING: [&str; 10] = [
    "round_trips",
    "records",
    "warmup_ms",
    "duration_ms",
    "interval_ms",
    "cache_bytes",
    "datagram_bytes",
    "links",
    "baseline_by",
    "trace_operations",
];

/// The [`method`] followed by the [`footnote`].
pub fn full_method(figure: &Figure) -> String {
    clauses(vec![method(figure), footnote(figure)])
}

/// The setup, the statistics, and the notes on the trials that the footnote lacks.
pub fn method(figure: &Figure) -> String {
    let origin = figure.origin();
    let setup: Vec<&str> = figure.setup().iter().map(|setting| setting.text.as_str()).collect();
    let mut parts = vec![setup.join(", ")];
    if !origin.durability.is_empty() {
        parts.push(durability(&origin, ", "));
    }
    if origin.notes.contains_key(&Note::INTERLEAVED) {
        parts.push(Note::INTERLEAVED.to_string());
    }
    parts.push(statistics(figure, &origin));
    parts.extend(deterministic_points(figure));
    parts.extend(pooled_points(figure));
    let is_told_otherwise = [Note::NOT_STARTED, Note::BEHIND, Note::INTERLEAVED, Note::NOT_JUDGED];
    for (note, count) in &origin.notes {
        if !is_told_otherwise.contains(note) && !is_in_footnote(*note) {
            parts.push(note_in_trials(*note, *count));
        }
    }
    if origin.builds > 1 {
        parts.push(format!("trials of {} builds, ratios within one", origin.builds));
    }
    clauses(parts)
}

/// The setup in one sentence for a paper's caption.
pub fn setup_sentence(figure: &Figure) -> String {
    let origin = figure.origin();
    let mut setup = Vec::new();
    // The only position on the x axis is part of the setup.
    let x_axis = figure.x_axis();
    if let Some(value) = x_axis.only_value() {
        setup.extend(Parameter::named(&x_axis.key).caption_text(value));
    }
    for setting in figure.setup() {
        if !TUNING.contains(&setting.key.as_str()) {
            setup.push(setting.text.clone());
        }
    }
    let mut parts = vec![setup.join(", ")];
    if origin.durability.iter().any(|mode| mode != "sync") {
        parts.push(durability(&origin, " or "));
    }
    parts.push(statistics(figure, &origin));
    parts.push(footnote(figure));
    format!("Set-up: {}.", clauses(parts))
}

/// What a reader needs even without the caption: the meaning of marks, what is missing, and where the
/// machine was no cluster or distorted the trials.
pub fn footnote(figure: &Figure) -> String {
    let origin = figure.origin();
    let mut parts = marks(figure, &origin);
    if origin.simulated {
        parts.push("sim: simulated".to_owned());
        let panel = figure.first_panel();
        let has_tail = matches!(panel.plot, Plot::Distributions(_))
            || panel.points().is_some_and(|points| points.x_kind == XKind::Percentile);
        if has_tail {
            parts.push("a simulated tail is no prediction".to_owned());
        }
    }
    let missing = figure.missing_points();
    if !missing.is_empty() {
        parts.push(format!("no valid trial: {}", missing.join(", ")));
    }
    for (note, count) in &origin.notes {
        if is_in_footnote(*note) {
            parts.push(note_in_trials(*note, *count));
        }
    }
    if origin.shared_machine {
        parts.push("all nodes share one machine".to_owned());
    }
    if let Some(publication) = figure.publication() {
        parts.push(format!("{}: {}", publication.name(), publication.credit()));
    }
    parts.extend(origin.machines.iter().map(|count| format!("{count} machines")));
    clauses(parts)
}

/// A note with the number of trials that have it.
pub fn note_in_trials(note: Note, count: usize) -> String {
    format!("{note} in {}", trials_text(count))
}

/// The name of the intervals of a timeline: that of a median of few trials is their range.
pub const fn interval_name(has_only_ranges: bool) -> &'static str {
    if has_only_ranges { "range" } else { "95 % CI" }
}

/// A clause for each kind of mark in the drawing.
fn marks(figure: &Figure, origin: &Origin) -> Vec<String> {
    let plot = &figure.first_panel().plot;
    let mut parts = Vec::new();
    if let Plot::Timelines(timelines) = plot {
        let numbered = (1..).zip(Timeline::most_events(timelines));
        let events: Vec<String> =
            numbered.map(|(number, event)| format!("{number}: {}", event.name)).collect();
        parts.push(events.join(", "));
    }
    let is_present = |note: &Note| figure.all_points().any(|point| point.has(*note));
    let hollow: Vec<Note> = Note::HOLLOW.into_iter().filter(is_present).collect();
    if !hollow.is_empty() {
        parts.push(format!("hollow: {}", Note::join(&hollow, " or ")));
    }
    if matches!(plot, Plot::Surface(_)) && origin.trials_max >= TRIALS_MIN {
        parts.push("in brackets: the 95 % CI holds 1".to_owned());
    }
    if figure.style.ratio && !figure.baseline_sizes().is_empty() {
        let sizes = figure.baseline_sizes().iter();
        let sizes: Vec<String> =
            sizes.map(|size| format!("{} for {}", size.nodes, size.system)).collect();
        parts.push(format!("nodes of the baseline: {}", sizes.join(", ")));
    }
    if let Some([from, to]) = figure.style.y.range
        && figure.first_panel().points().is_some_and(|points| points.as_bars)
        && (from > 0.0 || figure.all_points().any(|point| point.y.value() > to))
    {
        parts.push("broken bars go on beyond the axis".to_owned());
    }
    parts
}

/// What the figure's numbers are, and of how many trials.
fn statistics(figure: &Figure, origin: &Origin) -> String {
    let trials = if origin.trials_min == origin.trials_max {
        trials_text(origin.trials_min)
    } else {
        format!("{} to {} trials", origin.trials_min, origin.trials_max)
    };
    let plot = &figure.first_panel().plot;
    let is_timeline = matches!(plot, Plot::Timelines(_));
    if matches!(plot, Plot::Distributions(_)) {
        format!("events of {trials}")
    } else if origin.trials_max == 1 {
        "one trial each, no interval".to_owned()
    } else if is_timeline && origin.has_some_ranges() {
        format!("median of {trials}, 95 % CI, or under {RANGE_BELOW} trials their range")
    } else if is_timeline {
        format!("median of {trials}, {}", interval_name(origin.has_only_ranges()))
    } else if origin.trials_max < TRIALS_MIN {
        format!("geometric mean of {trials}, no interval")
    } else if origin.trials_min < TRIALS_MIN {
        format!("geometric mean of {trials}, 95 % CI from {TRIALS_MIN} trials on")
    } else {
        format!("geometric mean of {trials}, 95 % CI")
    }
}

fn durability(origin: &Origin, separator: &str) -> String {
    let modes: Vec<&str> = origin.durability.iter().map(String::as_str).collect();
    format!("durability {}", modes.join(separator))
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
    let is_pooled = |point: &&Point| point.has(Note::POOLED);
    let first = figure.panels.iter().find_map(|panel| {
        let point = panel.points()?.all().find(is_pooled)?;
        Some(&panel.x_value(point).text)
    })?;
    match figure.all_points().filter(is_pooled).count() - 1 {
        0 => Some(format!("at {first}: {}", Note::POOLED)),
        more => Some(format!("at {first} and {more} more: {}", Note::POOLED)),
    }
}

fn is_in_footnote(note: Note) -> bool {
    note.is_distortion()
        || [Note::BEYOND_BOUND, Note::TOO_FEW_OPERATIONS, Note::STORED_BEFORE_FAILURES]
            .contains(&note)
}

/// Joins the `parts` that are not empty.
fn clauses(mut parts: Vec<String>) -> String {
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{add_third_repeat, experiment, figure, results};
    use distkv_experiment::quantity::{PUT, UNPLANNED_ELECTIONS};
    use distkv_experiment::result::{StoredLatency, TrialResult};
    use distkv_experiment::sample::sample;

    const THROUGHPUT: &str = "x = 'value_bytes'\ny = 'throughput'";

    fn surface_with_a_missing_cell(has_intervals: bool) -> Figure {
        let mut results = results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
        if has_intervals {
            add_third_repeat(&mut results);
        }
        for TrialResult { trial, invalid_reasons, .. } in &mut results {
            let config = &trial.config;
            if config.policy == "craft" && config.value_bytes == 1024 && config.rate_mbit > 50.0 {
                invalid_reasons.push("the generator was late".to_owned());
            }
        }
        let spec = "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'";
        figure(&experiment(spec), &results)
    }

    fn disturbed() -> Figure {
        let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
        results[0].phases[1].errors = 100;
        results[1].phases[1].not_started = 1;
        results[2].phases[1].numbers.insert(UNPLANNED_ELECTIONS.to_owned(), 2.0);
        results[4].trial.config.offered_ops_per_s = 5000.0;
        figure(&experiment(THROUGHPUT), &results)
    }

    fn with_too_few_operations() -> Figure {
        let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
        let mut few = hdrhistogram::Histogram::<u64>::new(3).unwrap();
        few.record_n(700, 100).unwrap();
        for result in &mut results[4..] {
            result.phases[1].latency.insert(PUT.to_owned(), StoredLatency::of(&few).unwrap());
        }
        figure(&experiment("x = 'value_bytes'\ny = 'put_p999'"), &results)
    }

    fn with_unequal_repeats() -> Figure {
        let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
        let config = results[0].trial.config.clone();
        for repeat in 2..6 {
            results.push(sample("X", repeat, config.clone(), 1000 + u64::from(repeat)));
        }
        figure(&experiment(THROUGHPUT), &results)
    }

    #[test]
    fn wording() {
        let cases = [
            ("a surface without intervals", surface_with_a_missing_cell(false)),
            ("a surface with intervals", surface_with_a_missing_cell(true)),
            ("disturbed trials", disturbed()),
            ("too few operations", with_too_few_operations()),
            ("unequal repeats", with_unequal_repeats()),
        ];
        let texts = cases.map(|(case, figure)| {
            format!("{case}\n  {}\n  {}\n", full_method(&figure), setup_sentence(&figure))
        });
        insta::assert_snapshot!(texts.concat());
    }
}
