//! Names points by their system and by the parameters in which they differ.

use super::parameters::{Parameter, Parameters};
use super::terms::system_name;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// What tells a point from the others of its experiment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointName {
    /// The policy with its code, or another store.
    pub system: String,
    /// The further parameters that differ among the points.
    pub conditions: Vec<Condition>,
}

/// A parameter in the name of a point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The name of the parameter.
    pub key: String,
    /// Its value at the point.
    pub value: Value,
    /// The phrase for readers, such as `1 % packet loss`.
    pub text: String,
}

/// Names the `points` of one experiment. A label appears only where nothing else tells points
/// apart, because it mostly repeats the parameters in other words.
pub fn name_points(points: &[&Parameters]) -> Vec<PointName> {
    let values: Vec<Map<String, Value>> = points.iter().map(|point| point.by_name()).collect();
    let differs = |key: &&String| values.iter().any(|own| own.get(*key) != values[0].get(*key));
    let keys: BTreeSet<&String> =
        values.iter().take(1).flat_map(Map::keys).filter(differs).collect();
    let mut names: Vec<PointName> = points
        .iter()
        .map(|point| PointName { system: system_name(point), conditions: Vec::new() })
        .collect();
    for key in keys {
        // A parameter counts if it varies among the points to which it applies.
        let shown: Vec<usize> = (0..points.len()).filter(|at| is_shown(key, points[*at])).collect();
        if shown.iter().all(|at| values[*at][key] == values[shown[0]][key]) {
            continue;
        }
        for at in shown {
            let value = values[at][key].clone();
            let text = Parameter::named(key).term(&value);
            if value != "" && !text.is_empty() {
                names[at].conditions.push(Condition { key: key.clone(), value, text });
            }
        }
    }
    add_labels(points, &mut names);
    names
}

fn add_labels(points: &[&Parameters], names: &mut [PointName]) {
    let mut namesakes: BTreeMap<Vec<String>, Vec<usize>> = BTreeMap::new();
    for (at, name) in names.iter().enumerate() {
        let texts = name.conditions.iter().map(|condition| &condition.text);
        namesakes.entry(texts.chain([&name.system]).cloned().collect()).or_default().push(at);
    }
    for alike in namesakes.values() {
        let is_ambiguous = alike.iter().any(|at| points[*at].label != points[alike[0]].label);
        for &at in alike.iter().filter(|at| is_ambiguous && !points[**at].label.is_empty()) {
            let text = points[at].label.clone();
            let label = Condition { key: "label".to_owned(), value: text.clone().into(), text };
            names[at].conditions.insert(0, label);
        }
    }
}

/// True if the parameter `key` adds something to the name of the system at `point`.
fn is_shown(key: &str, point: &Parameters) -> bool {
    let is_informative = match key {
        // The names of the other systems imply these two.
        "code" => point.measures_command(),
        "nodes" => point.measures_command() || point.external_store().is_some(),
        // A workload has its own sizes.
        "value_bytes" => point.workload.is_empty() || point.resize_records,
        _ => !UNNAMED.contains(&key),
    };
    is_informative && Parameter::named(key).applies_to(point)
}

/// Parameters that the system's name implies, that only tune a trial, or that are too long.
const UNNAMED: [&str; 15] = [
    "label",
    "needs",
    "round_trips",
    "policy",
    "store",
    "kind",
    "seed",
    "costs",
    "faults",
    "command",
    "records",
    "warmup_ms",
    "duration_ms",
    "datagram_bytes",
    "links",
];
