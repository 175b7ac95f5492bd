//! What a reader must know about the trials of a figure before trusting a sentence about it.

use crate::figures::{Figure, Plot};
use crate::points::Point;
use crate::trials::{Note, peak_metric};
use distkv_experiment::text;

/// The parts of the harness that can cut a peak short, each with the message on how to lift it.
const PEAK_LIMITS: [(Note, &str); 4] = [
    (Note::PEAK_OF_GENERATOR, "limit-lift-generator"),
    (Note::PEAK_OF_LOAD_LINK, "limit-lift-load-link"),
    (Note::MOST_CLIENTS, "limit-lift-clients"),
    (Note::PEAK_OF_RECORDS, "limit-lift-records"),
];

/// A limit to what some trials show.
pub struct Limit {
    pub fact: String,
    /// Sentences on the options that lift it.
    advice: Vec<String>,
}

impl Limit {
    pub fn with_advice(&self) -> String {
        [std::slice::from_ref(&self.fact), &self.advice].concat().join(" ")
    }
}

/// The limits of the trials of `figure`. Only a sweep has the options that lift those of the machine.
pub fn limits(figure: &Figure, points: &[&Point<'_>], is_sweep: bool) -> Vec<Limit> {
    let limits = [provenance(figure), shared_cores(figure, points, is_sweep), lower_bounds(figure)];
    limits.into_iter().flatten().collect()
}

/// The warning that the numbers of `figure` cannot be right.
pub fn implausibility(figure: &Figure) -> Option<String> {
    Some(text!("limit-beyond-bound", count = *figure.origin().notes.get(&Note::BEYOND_BOUND)?))
}

pub fn provenance(figure: &Figure) -> Option<Limit> {
    let is_simulated = figure.series().iter().all(|series| series.is_simulated());
    // One trial of a distribution still has many samples.
    let has_single_trials = figure.origin().trials_max == 1
        && !matches!(figure.first_panel().plot, Plot::Distributions);
    let id = match (is_simulated, has_single_trials) {
        (true, true) => "limit-simulated-single-trials",
        (true, false) => "limit-simulated",
        (false, true) => "limit-single-trials",
        (false, false) => return None,
    };
    Some(Limit { fact: text!(id), advice: Vec::new() })
}

fn lower_bounds(figure: &Figure) -> Option<Limit> {
    let notes = figure.origin().notes;
    if !has_peaks(figure) || !notes.contains_key(&Note::LOWER_BOUND) {
        return None;
    }
    let limits = PEAK_LIMITS.into_iter().filter(|(note, _)| notes.contains_key(note));
    let advice = limits.map(|(_, remedy)| text!(remedy)).collect();
    Some(Limit { fact: text!("limit-lower-bounds"), advice })
}

fn shared_cores(figure: &Figure, points: &[&Point<'_>], is_sweep: bool) -> Option<Limit> {
    if !has_peaks(figure) || !figure.origin().notes.contains_key(&Note::PEAK_OF_CORES) {
        return None;
    }
    // A surface has no points.
    let is_common = figure.all_points().next().is_some()
        && figure.all_points().all(|point| point.has(Note::PEAK_OF_CORES));
    let trials = points.iter().flat_map(|point| &point.trials);
    let mut limited = trials.filter_map(|trial| trial.at_peak());
    let trial = limited.find(|trial| trial.has_remark(Note::PEAK_OF_CORES))?;
    let cores = if trial.is_simulated() { 0 } else { trial.result().provenance.cores };
    let fact = if is_common { "limit-all-peaks-cpu-bound" } else { "limit-some-peaks-cpu-bound" };
    let is_limited = trial.parameters().rate_mbit > 0.0;
    let remedy = if is_limited { "limit-lower-the-rate" } else { "limit-set-a-rate" };
    let advice = if is_sweep { vec![text!(remedy)] } else { Vec::new() };
    Some(Limit { fact: text!(fact, cores = cores), advice })
}

fn has_peaks(figure: &Figure) -> bool {
    figure.panels.iter().any(|panel| panel.metric == peak_metric())
}
