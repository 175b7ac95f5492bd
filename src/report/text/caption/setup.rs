//! The setup that the figures of a run share. It stands once, and their captions leave it out.

use super::{sentences, trial_counts};
use crate::figures::footnote::is_lasting_distortion;
use crate::figures::{Figure, Mechanism, Origin, Panel};
use crate::format::listed;
use crate::trials::Note;
use serde_json::Value;
use std::collections::BTreeSet;

/// The defaults that [`is_default`] recognises.
pub const DEFAULTS: &str = "Unless a figure or its caption says otherwise, clients only write, \
                            nodes call fsync before they acknowledge a write, and links are \
                            full-duplex";
const NAMES: &str = "EC k+m is an erasure code with k data shards and m parity shards; DistKV \
                     uses a Reed-Solomon code with CRaft's protocol";
pub const ARROWHEADS: &str = "An error bar that ends in an arrowhead extends beyond the axis";

/// A paragraph on what holds for all `figures`.
pub fn shared_setup<'a>(figures: impl IntoIterator<Item = &'a Figure>) -> String {
    let figures: Vec<&Figure> = figures.into_iter().collect();
    let origins: Vec<Origin> = figures.iter().map(|figure| figure.origin()).collect();
    let mut parts = Vec::new();
    // Trials of a codec have no durability, and no cluster.
    if origins.iter().any(|origin| !origin.durability.is_empty()) {
        parts.push(NAMES.to_owned());
        let mechanisms: BTreeSet<Mechanism> =
            origins.iter().flat_map(|origin| origin.mechanisms.iter().copied()).collect();
        parts.extend(mechanisms.into_iter().map(|mechanism| definition(mechanism).to_owned()));
        parts.push(DEFAULTS.to_owned());
    }
    parts.extend(placement(&origins));
    parts.extend(statistics(&origins));
    if figures.iter().flat_map(|figure| &figure.panels).any(has_outlying_interval) {
        parts.push(ARROWHEADS.to_owned());
    }
    let notes = origins.iter().flat_map(|origin| origin.notes.keys().copied());
    let distortions: BTreeSet<Note> = notes.filter(|note| is_lasting_distortion(*note)).collect();
    if !distortions.is_empty() {
        let terms: Vec<&str> = distortions.into_iter().map(Note::term).collect();
        parts.push(format!("Caveats: {}", terms.join("; ")));
    }
    sentences(&parts)
}

/// True if the shared setup says that `key` has this `value`.
pub(super) fn is_default(key: &str, value: &Value) -> bool {
    match key {
        "read_share" => *value == 0.0,
        "durability" => value == "sync",
        "links" => value == "duplex",
        _ => false,
    }
}

pub const fn definition(mechanism: Mechanism) -> &'static str {
    match mechanism {
        Mechanism::Hybrid => {
            "Hybrid replicates small values, and sends extra shards of large ones where that saves \
             time"
        }
        Mechanism::AnyNodeWrites => {
            "With any-node writes, any node, not only the leader, receives a value and \
             distributes it"
        }
        Mechanism::DirectReads => "With direct reads, the client fetches the shards itself",
    }
}

/// What the points are, and of how many trials.
fn statistics(origins: &[Origin]) -> Option<String> {
    let all = origins.iter().cloned().reduce(Origin::merged)?;
    Some(if all.trials_max <= 1 {
        "Each point or bar is from a single trial".to_owned()
    } else {
        format!("Points and bars are geometric means over {}", trial_counts(&all))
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
    match cores.last() {
        None => "one machine".to_owned(),
        Some(1) => "one machine with a single core".to_owned(),
        Some(_) => format!("one machine with {} cores", counts.join(" or ")),
    }
}

/// Where the nodes of the measured trials ran.
fn placement(origins: &[Origin]) -> Option<String> {
    let has_shared_machine = origins.iter().any(|origin| origin.shared_machine);
    let counts: BTreeSet<&usize> = origins.iter().flat_map(|origin| &origin.machines).collect();
    let counts: Vec<String> = counts.into_iter().map(usize::to_string).collect();
    let machine = shared_machine(origins);
    match (has_shared_machine, counts.is_empty()) {
        (false, true) => None,
        (true, true) => Some(format!("All nodes share {machine}")),
        (false, false) => Some(format!("Nodes run on {} machines", listed(&counts))),
        (true, false) => {
            Some(format!("Nodes share {machine}, or run on {} machines", listed(&counts)))
        }
    }
}
