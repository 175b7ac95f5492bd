//! The setup that the figures of a run share. It stands once, and their captions leave it out.

use super::sentences;
use crate::figures::{Figure, Origin};
use crate::format::listed;
use crate::trials::Note;
use serde_json::Value;
use std::collections::BTreeSet;

/// The defaults that [`is_default`] recognises.
const DEFAULTS: &str = "Unless a figure or its caption says otherwise, clients only write, nodes \
                        call fsync before they acknowledge a write, and links are full-duplex";
const NAMES: &str = "EC k+m is CRaft's protocol with a Reed-Solomon code of k data shards and m \
                     parity shards";

/// A paragraph on what holds for all `figures`.
pub fn shared_setup<'a>(figures: impl IntoIterator<Item = &'a Figure>) -> String {
    let origins: Vec<Origin> = figures.into_iter().map(Figure::origin).collect();
    let mut parts = Vec::new();
    // Trials of a codec have no durability, and no cluster.
    if origins.iter().any(|origin| !origin.durability.is_empty()) {
        parts.extend([NAMES.to_owned(), DEFAULTS.to_owned()]);
    }
    parts.extend(placement(&origins));
    parts.push("Points and bars are geometric means over trials".to_owned());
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

/// True for a property of the machine or the build. Other processes come and go, and the report
/// warns of them where they have affected a result.
pub(super) fn is_lasting_distortion(note: Note) -> bool {
    note.is_distortion() && note != Note::OTHER_PROCESSES
}

/// Where the nodes of the measured trials ran.
fn placement(origins: &[Origin]) -> Option<String> {
    let has_shared_machine = origins.iter().any(|origin| origin.shared_machine);
    let counts: BTreeSet<&usize> = origins.iter().flat_map(|origin| &origin.machines).collect();
    let counts: Vec<String> = counts.into_iter().map(usize::to_string).collect();
    match (has_shared_machine, counts.is_empty()) {
        (false, true) => None,
        (true, true) => Some("All nodes share one machine".to_owned()),
        (false, false) => Some(format!("Nodes run on {} machines", listed(&counts))),
        (true, false) => {
            Some(format!("Nodes share one machine, or run on {} machines", listed(&counts)))
        }
    }
}
