//! What a reader must know about the trials of a figure before trusting a sentence about it.

use super::sentence::Sentence;
use crate::figures::{Figure, Origin, Plot};
use crate::format::{listed, trials_text};
use crate::trials::{Note, peak_metric};

/// Something other than the store that can limit a peak.
struct PeakLimit {
    note: Note,
    cause: &'static str,
    /// How to lift it.
    remedy: Option<&'static str>,
}

const PEAK_LIMITS: [PeakLimit; 5] = [
    PeakLimit { note: Note::PEAK_OF_CORES, cause: "the cores that all nodes share", remedy: None },
    PeakLimit {
        note: Note::PEAK_OF_GENERATOR,
        cause: "the load generator",
        remedy: Some("add generators with --set generators=2"),
    },
    PeakLimit {
        note: Note::PEAK_OF_LOAD_LINK,
        cause: "the link of the load host",
        remedy: Some("add a host with the role 'load' to the hosts file"),
    },
    PeakLimit {
        note: Note::MOST_CLIENTS,
        cause: "the number of clients",
        remedy: Some(
            "give --set clients=N --set peak=true, which allows four times N clients (with reads, \
             also --set records= eight times N)",
        ),
    },
    PeakLimit {
        note: Note::PEAK_OF_RECORDS,
        cause: "the number of records",
        remedy: Some("give --set records=N, with eight records for each client that reads"),
    },
];

/// The `sentences` about `figure`, with marks on the first and followed by warnings. Empty without
/// any sentence.
pub fn qualified(figure: &Figure, sentences: &[Sentence]) -> Vec<String> {
    let Some((first, rest)) = sentences.split_first() else { return Vec::new() };
    let origin = figure.origin();
    let marks = marks(figure, &origin);
    let first = if marks.is_empty() { first.clone() } else { first.with_remark(&marks.join(", ")) };
    let mut texts = vec![first.to_string()];
    texts.extend(rest.iter().map(Sentence::to_string));
    texts.extend(limits_of_peaks(figure, &origin));
    if let Some(count) = origin.notes.get(&Note::BEYOND_BOUND) {
        texts.push(format!(
            "Do not rely on it: the throughput is {} in {}.",
            Note::BEYOND_BOUND,
            trials_text(*count)
        ));
    }
    texts
}

/// Tells how to lift the limits for which peaks of `figure` are lower bounds.
pub fn remedy_for_peaks(figure: &Figure) -> Option<String> {
    let notes = figure.origin().notes;
    if !notes.contains_key(&Note::LOWER_BOUND) {
        return None;
    }
    let limits = PEAK_LIMITS.iter().filter(|limit| notes.contains_key(&limit.note));
    let remedies: Vec<&str> = limits.filter_map(|limit| limit.remedy).collect();
    Some(format!("To lift the limit, {}.", remedies.join(", and ")))
}

fn marks(figure: &Figure, origin: &Origin) -> Vec<&'static str> {
    let mut marks = Vec::new();
    if figure.series().iter().all(|series| series.is_simulated()) {
        marks.push("simulated");
    }
    let has_samples = matches!(figure.first_panel().plot, Plot::Distributions(_));
    if origin.trials_max == 1 && !has_samples {
        marks.push("one trial");
    }
    marks
}

/// Says if the harness or its machine has limited some peaks.
fn limits_of_peaks(figure: &Figure, origin: &Origin) -> Vec<String> {
    let mut causes = Vec::new();
    for PeakLimit { note, cause, .. } in &PEAK_LIMITS {
        if let Some(count) = origin.notes.get(note) {
            causes.push(format!("by {cause} in {}", trials_text(*count)));
        }
    }
    let has_peaks = figure.panels.iter().any(|panel| panel.metric == peak_metric());
    if !has_peaks || causes.is_empty() {
        return Vec::new();
    }
    let mut sentences = vec![format!("The peak was limited {}.", listed(&causes))];
    if origin.notes.contains_key(&Note::LOWER_BOUND) {
        let rest = if figure.has_baseline() { ", and two such peaks have no ratio" } else { "" };
        sentences.push(format!("A peak with \u{2265} is a lower bound{rest}."));
    }
    sentences
}
