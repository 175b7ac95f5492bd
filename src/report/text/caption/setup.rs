//! The setup that the figures of a run share. It stands once, and their captions leave it out.

use super::{sentences, trial_counts};
use crate::figures::footnote::is_lasting_distortion;
use crate::figures::{Figure, Mechanism, Origin, Panel};
use crate::format::{alternatives, listed};
use crate::trials::Note;
use distkv_experiment::text;
use serde_json::Value;
use std::collections::BTreeSet;

/// A paragraph on what holds for all `figures`.
pub fn shared_setup<'a>(figures: impl IntoIterator<Item = &'a Figure>) -> String {
    let figures: Vec<&Figure> = figures.into_iter().collect();
    let origins: Vec<Origin> = figures.iter().map(|figure| figure.origin()).collect();
    let mut parts = Vec::new();
    // Trials of a codec have no durability, and no cluster.
    if origins.iter().any(|origin| !origin.durability.is_empty()) {
        parts.push(text!("shared-codes"));
        let mechanisms: BTreeSet<Mechanism> =
            origins.iter().flat_map(|origin| origin.mechanisms.iter().copied()).collect();
        parts.extend(mechanisms.into_iter().map(definition));
        parts.push(text!("shared-defaults"));
    }
    parts.extend(placement(&origins));
    parts.extend(statistics(&origins));
    if figures.iter().flat_map(|figure| &figure.panels).any(has_outlying_interval) {
        parts.push(text!("shared-arrowheads"));
    }
    let notes = origins.iter().flat_map(|origin| origin.notes.keys().copied());
    let distortions: BTreeSet<Note> = notes.filter(|note| is_lasting_distortion(*note)).collect();
    if !distortions.is_empty() {
        let terms: Vec<String> = distortions.into_iter().map(Note::term).collect();
        parts.push(text!("shared-caveats", notes = terms.join("; ")));
    }
    sentences(&parts)
}

/// True if the entry `shared-defaults` says that `key` has this `value`.
pub(super) fn is_default(key: &str, value: &Value) -> bool {
    match key {
        "read_share" => *value == 0.0,
        "durability" => value == "sync",
        "links" => value == "duplex",
        _ => false,
    }
}

pub fn definition(mechanism: Mechanism) -> String {
    match mechanism {
        Mechanism::Hybrid => text!("shared-hybrid"),
        Mechanism::AnyNodeWrites => text!("shared-any-node-writes"),
        Mechanism::DirectReads => text!("shared-direct-reads"),
    }
}

/// What the points are, and of how many trials.
fn statistics(origins: &[Origin]) -> Option<String> {
    let all = origins.iter().cloned().reduce(Origin::merged)?;
    Some(if all.trials_max <= 1 {
        text!("shared-one-trial")
    } else {
        text!("shared-means", trials = trial_counts(&all))
    })
}

/// True if the y axis need not include an end of some interval.
pub fn has_outlying_interval(panel: &Panel) -> bool {
    let Some(points) = panel.points() else { return false };
    let reach = panel.style.y.range.map_or_else(|| panel.interval_reach(), |[from, to]| from..=to);
    let mut ends = panel.rows.iter().flat_map(|point| [point.y.low, point.y.high]).flatten();
    // The axis of bars begins at 0, so it includes every lower end.
    ends.any(|end| end > *reach.end() || !points.as_bars && end < *reach.start())
}

/// The machine that all nodes shared, with its cores if they are known.
pub fn shared_machine(origins: &[Origin]) -> String {
    let cores: BTreeSet<u32> =
        origins.iter().flat_map(|origin| origin.shared_cores.iter().copied()).collect();
    let counts: Vec<String> = cores.iter().map(u32::to_string).collect();
    text!(
        "shared-machine",
        most = cores.last().copied().unwrap_or(0),
        cores = alternatives(&counts)
    )
}

/// Where the nodes of the measured trials ran.
fn placement(origins: &[Origin]) -> Option<String> {
    let has_shared_machine = origins.iter().any(|origin| origin.shared_machine);
    let counts: BTreeSet<&usize> = origins.iter().flat_map(|origin| &origin.machines).collect();
    let counts: Vec<String> = counts.into_iter().map(usize::to_string).collect();
    let entry = match (has_shared_machine, counts.is_empty()) {
        (false, true) => return None,
        (true, true) => "shared-on-one-machine",
        (false, false) => "shared-on-machines",
        (true, false) => "shared-on-one-or-several",
    };
    Some(text!(entry, machine = shared_machine(origins), counts = listed(&counts)))
}
