//! What a reader must know about the trials of a figure before trusting a sentence about it.

use super::sentence::Sentence;
use crate::figures::{Figure, Plot};
use crate::format::trials_text;
use crate::points::Point;
use crate::trials::{Note, peak_metric};

/// A part of the harness that can cut a peak short.
struct PeakLimit {
    note: Note,
    /// How to lift it.
    remedy: &'static str,
}

const PEAK_LIMITS: [PeakLimit; 4] = [
    PeakLimit {
        note: Note::PEAK_OF_GENERATOR,
        remedy: "add a load generator with --set generators=2",
    },
    PeakLimit {
        note: Note::PEAK_OF_LOAD_LINK,
        remedy: "add a host with the role 'load', since the load generator's link is saturated",
    },
    PeakLimit {
        note: Note::MOST_CLIENTS,
        remedy: "use --set clients=N --set peak=true, which tries up to 4N clients",
    },
    PeakLimit { note: Note::PEAK_OF_RECORDS, remedy: "use --set records=N, 8 per reading client" },
];

/// `sentence`, with a remark in brackets if `figure` is simulated or rests on single trials.
pub fn marked(figure: &Figure, sentence: &Sentence) -> Sentence {
    let remark = match (is_simulated(figure), has_single_trials(figure)) {
        (true, true) => "simulated, one trial",
        (true, false) => "simulated",
        (false, true) => "one trial",
        (false, false) => return sentence.clone(),
    };
    sentence.with_remark(remark)
}

/// The same facts as a sentence of their own.
pub fn provenance(figure: &Figure) -> Option<String> {
    let text = match (is_simulated(figure), has_single_trials(figure)) {
        (true, true) => "Results are simulated, with one trial per point.",
        (true, false) => "Results are simulated.",
        (false, true) => "Each point has one trial.",
        (false, false) => return None,
    };
    Some(text.to_owned())
}

/// The warning that the numbers of `figure` cannot be right.
pub fn implausibility(figure: &Figure) -> Option<Sentence> {
    let count = *figure.origin().notes.get(&Note::BEYOND_BOUND)?;
    Some(Sentence::new(format!(
        "These results are unreliable: the throughput exceeds the bandwidth bound in {}",
        trials_text(count)
    )))
}

/// Says how to lift the limits for which peaks of `figure` are lower bounds.
pub fn lower_bounds(figure: &Figure) -> Option<String> {
    let notes = figure.origin().notes;
    if !has_peaks(figure) || !notes.contains_key(&Note::LOWER_BOUND) {
        return None;
    }
    let limits = PEAK_LIMITS.iter().filter(|limit| notes.contains_key(&limit.note));
    let remedies: Vec<&str> = limits.map(|limit| limit.remedy).collect();
    Some(format!("To lift the limit (\u{2265}), {}.", remedies.join(", and ")))
}

/// Says if the cores of a shared machine have limited the peaks of `figure`. Only a sweep has the
/// options that the advice names.
pub fn shared_cores(figure: &Figure, points: &[&Point<'_>], is_sweep: bool) -> Option<String> {
    if !has_peaks(figure) || !figure.origin().notes.contains_key(&Note::PEAK_OF_CORES) {
        return None;
    }
    // A surface has no points.
    let is_common = figure.all_points().next().is_some()
        && figure.all_points().all(|point| point.has(Note::PEAK_OF_CORES));
    let which = if is_common { "These" } else { "Some" };
    let trials = points.iter().flat_map(|point| &point.trials);
    let mut limited = trials.filter_map(|trial| trial.at_peak());
    let trial = limited.find(|trial| trial.has_remark(Note::PEAK_OF_CORES))?;
    let cores = match trial.result().provenance.cores {
        count if count == 0 || trial.is_simulated() => "one machine".to_owned(),
        1 => "1 core".to_owned(),
        count => format!("{count} cores"),
    };
    let advice = if !is_sweep {
        ""
    } else if trial.parameters().rate_mbit > 0.0 {
        " Use a lower --rate, or --hosts, to measure the network."
    } else {
        " Use --rate or --hosts to measure the network."
    };
    Some(format!("{which} peaks are CPU-bound, and all nodes share {cores}.{advice}"))
}

fn has_peaks(figure: &Figure) -> bool {
    figure.panels.iter().any(|panel| panel.metric == peak_metric())
}

fn is_simulated(figure: &Figure) -> bool {
    figure.series().iter().all(|series| series.is_simulated())
}

/// One trial of a distribution still has many samples.
fn has_single_trials(figure: &Figure) -> bool {
    figure.origin().trials_max == 1 && !matches!(figure.first_panel().plot, Plot::Distributions)
}
