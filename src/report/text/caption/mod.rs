//! The caption of a figure, which says what is plotted and under which conditions.
//!
//! A caption quotes no result and names no winner, because a generic sentence cannot know what a
//! figure is there to show. What all figures share is in the [`shared_setup`].

mod method;
pub mod setup;
mod sites;
#[cfg(test)]
mod tests;

pub use crate::figures::footnote::note_in_trials;
pub use method::{footnote, full_method, setup_sentence};
pub use setup::shared_setup;

use super::break_even;
use crate::figures::footnote::marks;
use crate::figures::published::Publication;
use crate::figures::{Figure, Origin, Panel, Plot, Series, wording};
use crate::format::marks::thesis;
use crate::format::{amount_text, capitalised, listed, trials_text};
use crate::names::condition_text;
use crate::trials::{Note, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{GET, Unit};
use distkv_experiment::stats::{Estimate, TRIALS_MIN};
use distkv_experiment::{Parameter, text};
use serde_json::Value;
use std::fmt;

/// The parameters that only tune the trials, and that only the method names.
const TUNING: [&str; 9] = [
    "round_trips",
    "records",
    "warmup_ms",
    "duration_ms",
    "interval_ms",
    "cache_bytes",
    "datagram_bytes",
    "baseline_by",
    "trace_operations",
];
/// The parameters that take effect only after the records are loaded.
const OF_RUN_PHASE: [&str; 7] = [
    "overwrite_rounds",
    "random_overwrites",
    "distribution",
    "offered_ops_per_s",
    "read_share",
    "read_from",
    "read_mode",
];
const STORAGE_AFTER_LOAD: [Metric; 3] =
    [Metric::PayloadAfterLoad, Metric::RecordsAfterLoad, Metric::AllocatedAfterLoad];
const STORAGE_AFTER_RUN: [Metric; 3] =
    [Metric::PayloadAfterRun, Metric::RecordsAfterRun, Metric::AllocatedAfterRun];
/// A caption names up to this many missing points, and only counts more.
const NAMED_MISSING_POINTS: usize = 2;
/// A caption repeats what the drawing says only if it then has at most this many words.
const WORDS_MAX: usize = 40;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caption {
    /// What is plotted, without a full stop. It is also the entry in a list of figures.
    pub lead: String,
    /// Sentences with the conditions, the kind of interval and the meaning of each mark.
    pub body: String,
}

impl Caption {
    pub fn new(figure: &Figure) -> Self {
        let lead = figure.title.trim_end_matches('.').to_owned();
        if let Some(given) = figure.style.names.get(wording::CAPTION) {
            return Self { lead, body: given.clone() };
        }
        let origin = figure.origin();
        let mut parts = vec![conditions(figure, &origin).join(", ")];
        parts.extend(sites::round_trips(figure));
        parts.extend(super::faults::caption(&figure.extras.faults));
        let reading_index = parts.len();
        let break_even = break_even::reading(figure);
        let is_reading_needed = break_even.is_some() || figure.is_load_curve();
        parts.extend(figure.extras.caption.iter().cloned());
        parts.push(statistics(figure, &origin));
        parts.extend(marks(figure));
        parts.extend(omissions(figure, &origin));
        parts.extend(figure.publication().map(Publication::citation));
        parts.extend(thesis_caveat(figure));
        if let Some(reading) = break_even.or_else(|| reading(figure)) {
            let words: usize =
                parts.iter().chain([&lead, &reading]).map(|text| word_count(text)).sum();
            // The drawing names the baseline of its ratios too.
            if words <= WORDS_MAX || is_reading_needed {
                parts.insert(reading_index, reading);
            }
        }
        Self { lead, body: sentences(&parts) }
    }
}

/// The number of words and numbers in `text`.
fn word_count(text: &str) -> usize {
    text.split(' ').filter(|word| word.contains(char::is_alphanumeric)).count()
}

impl fmt::Display for Caption {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}. {}", self.lead, self.body)
    }
}

/// The conditions of all points, apart from those that the [`shared_setup`] states.
fn conditions(figure: &Figure, origin: &Origin) -> Vec<String> {
    let mut conditions = Vec::new();
    // The only position on the x axis is a condition too.
    let x_axis = figure.x_axis();
    if let Some(value) = x_axis.only_value() {
        conditions.extend(Parameter::named(&x_axis.key).caption_text(value));
    }
    let plots_only =
        |metrics: &[Metric]| figure.panels.iter().all(|panel| metrics.contains(&panel.metric));
    let is_after_load = plots_only(&STORAGE_AFTER_LOAD);
    for setting in figure.setup() {
        let key = setting.key.as_str();
        if is_after_load && OF_RUN_PHASE.contains(&key) {
            continue;
        }
        if !TUNING.contains(&key) && !setup::is_default(key, &setting.value) {
            conditions.push(match setting.value.as_u64() {
                Some(count) if key == "nodes" => text!("caption-nodes", count = count),
                Some(_) | None => setting.text.clone(),
            });
        }
    }
    sites::merge_common_site(figure, &mut conditions);
    conditions.extend(repaired_volume(figure));
    if is_after_load {
        conditions.push(text!("caption-after-loading"));
    } else if plots_only(&STORAGE_AFTER_RUN) {
        let has_overwrites =
            figure.common_value("overwrite_rounds").is_some_and(|rounds| *rounds != 0.0);
        conditions.push(text!(if has_overwrites {
            "caption-after-overwrites"
        } else {
            "caption-after-run"
        }));
    } else if plots_only(&[peak_metric()]) {
        conditions.push(text!("caption-peak"));
    }
    let modes: Vec<Value> = origin.durability.iter().map(|mode| mode.as_str().into()).collect();
    if let [mode] = modes.as_slice()
        && !setup::is_default("durability", mode)
    {
        conditions.push(Parameter::named("durability").term(mode));
    }
    if origin.simulated && figure.series().into_iter().all(Series::is_simulated) {
        conditions.push(condition_text("target", &"sim".into()));
    }
    conditions.retain(|condition| !condition.is_empty());
    conditions
}

/// The user data in the cluster, if the figure shows a repair, whose time and traffic grow with it.
fn repaired_volume(figure: &Figure) -> Option<String> {
    if !figure.metric().to_string().starts_with("repair_") {
        return None;
    }
    let number = |key| figure.common_value(key)?.as_f64();
    let bytes = number("records")? * number("value_bytes")?;
    Some(text!("caption-data", amount = amount_text(bytes, Unit::Bytes)))
}

/// What the plotted numbers are, where the axes may not say it.
fn reading(figure: &Figure) -> Option<String> {
    let panel = figure.first_panel();
    if let Plot::Surface(surface) = &panel.plot {
        Some(text!(
            "caption-cells",
            metric = figure.metric_text(),
            system = &panel.series[surface.series].name,
            baseline = surface.baseline_name(panel),
        ))
    } else if !figure.extras.by_clients.is_empty() {
        let counts: Vec<String> = panel.x_axis.values.iter().map(|x| x.value.to_string()).collect();
        Some(text!("caption-client-counts", counts = listed(&counts)))
    } else if figure.is_load_curve() {
        Some(text!("caption-doubling-clients"))
    } else if figure.style.ratio {
        let baseline = match &panel.baseline {
            Some(baseline) if !figure.has_several_baselines() => baseline.in_sentence.clone(),
            Some(_) | None => figure.baseline_name(),
        };
        Some(text!("caption-relative-to", baseline = baseline))
    } else {
        None
    }
}

/// Why the read latencies of the thesis can lie below the bandwidth bound.
fn thesis_caveat(figure: &Figure) -> Option<String> {
    let has_read_bound = |panel: &Panel| {
        panel.metric.latency().is_some_and(|(operation, _)| operation == GET)
            && panel.points().is_some_and(|points| !points.bounds.is_empty())
    };
    (figure.publication() == Some(Publication::Thesis) && figure.panels.iter().any(has_read_bound))
        .then(|| text!("caption-thesis-reads", thesis = thesis()))
}

/// The kind of interval, or the reason why there is none.
fn statistics(figure: &Figure, origin: &Origin) -> String {
    let has_interval = |estimate: &Estimate| estimate.low.is_some() && !estimate.is_exact();
    let entry = match &figure.first_panel().plot {
        Plot::Distributions => "caption-pooled-samples",
        Plot::Surface(surface) if surface.break_even.is_some() => {
            return break_even::criterion(figure);
        }
        _ if origin.trials_max <= 1 => "caption-one-trial",
        Plot::Timelines(_) if origin.has_only_ranges() => "caption-bands-of-ranges",
        Plot::Timelines(_) if origin.has_some_ranges() => "caption-bands-of-both",
        Plot::Timelines(_) => "caption-bands",
        _ if origin.trials_max < TRIALS_MIN => "caption-few-trials",
        Plot::Surface(_) => "caption-parentheses",
        Plot::Stacked(_) => "caption-error-bars-of-total",
        Plot::Points(_) if figure.all_points().all(|point| point.y.is_exact()) => {
            "caption-identical"
        }
        Plot::Points(_) if !figure.all_points().any(|point| has_interval(&point.y)) => {
            "caption-no-intervals"
        }
        Plot::Points(_) if origin.trials_min < TRIALS_MIN => "caption-some-error-bars",
        Plot::Points(_) => "caption-error-bars",
    };
    text!(entry, trials = trial_counts(origin), least = TRIALS_MIN)
}

/// `3 trials`, or `3 to 7 trials`.
pub fn trial_counts(origin: &Origin) -> String {
    if origin.trials_min == origin.trials_max {
        trials_text(origin.trials_min)
    } else {
        text!("caption-trial-range", least = origin.trials_min, most = origin.trials_max)
    }
}

/// What a reader might look for in vain.
fn omissions(figure: &Figure, origin: &Origin) -> Vec<String> {
    let mut clauses = Vec::new();
    let missing = figure.missing_points();
    if missing.len() > NAMED_MISSING_POINTS {
        clauses.push(text!("caption-missing-count", count = missing.len()));
    } else if !missing.is_empty() {
        clauses.push(text!("caption-missing", points = listed(&missing)));
    }
    if origin.notes.contains_key(&Note::TOO_FEW_OPERATIONS) {
        clauses.push(text!("caption-too-few-samples"));
    }
    if origin.notes.contains_key(&Note::STORED_BEFORE_FAILURES) {
        clauses.push(text!("caption-stored-before-failures"));
    }
    clauses
}

/// Makes a sentence of each of the `parts` that is not empty.
pub fn sentences(parts: &[String]) -> String {
    let filled = parts.iter().filter(|part| !part.is_empty());
    let sentences: Vec<String> = filled.map(|part| capitalised(part) + ".").collect();
    sentences.join(" ")
}
