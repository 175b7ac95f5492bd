//! The values that a parameter takes, in the order in which axes, panels and legends show them.

use crate::points::Point;
use crate::trials::same;
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::{BaselineBy, Experiment};
use serde_json::Value;
use std::collections::HashMap;

/// The order of known names other than policies.
const ORDER: [&str; 10] = [
    "reed-solomon-erasure",
    "reed-solomon-simd",
    "rusty-erasure",
    "linearizable",
    "lease",
    "eventual",
    "distkv",
    "etcd",
    "redis",
    "memory",
];

/// What sorts a value that is no number.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NameRank {
    /// Of a code: the failures tolerated where these choose the baseline, then n and k.
    code: Option<(Option<u32>, u8, u8)>,
    customary: usize,
    in_file: Option<usize>,
    text: String,
}

/// The distinct values of `key` among `points`: numbers by size, codes after their baselines, known
/// names in the order that readers expect, and others in that of the experiment's file.
pub fn measured_values(experiment: &Experiment, key: &str, points: &[&Point<'_>]) -> Vec<Value> {
    let mut values: Vec<&Value> = Vec::new();
    for value in points.iter().map(|point| point.value(key)) {
        if !values.iter().any(|known| same(known, value)) {
            values.push(value);
        }
    }
    let in_file = values_in_file(experiment, key);
    let rank = |value: &Value| {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let code = text.parse::<Code>().ok();
        NameRank {
            code: code.map(|code| (tolerated(key, value, points), code.n(), code.k())),
            customary: customary_rank(&text),
            in_file: position(&in_file, value),
            text,
        }
    };
    values.sort_by(|left, right| match left.as_f64().zip(right.as_f64()) {
        Some((left, right)) => left.total_cmp(&right),
        None => rank(left).cmp(&rank(right)),
    });
    values.into_iter().cloned().collect()
}

/// The failures that a code tolerates, if its baseline is the replication that tolerates as many.
fn tolerated(key: &str, code: &Value, points: &[&Point<'_>]) -> Option<u32> {
    points
        .iter()
        .filter(|point| point.value(key) == code)
        .map(|point| point.parameters())
        .filter(|parameters| parameters.baseline_by == BaselineBy::Tolerance)
        .filter_map(|parameters| parameters.tolerated())
        .max()
}

/// The index of `value` among `values`.
pub fn position(values: &[Value], value: &Value) -> Option<usize> {
    values.iter().position(|known| same(known, value))
}

/// The rank of a name in the order that readers expect: the policies, then [`ORDER`], then all others.
pub fn customary_rank(name: &str) -> usize {
    let mut known = NamedPolicy::all().map(NamedPolicy::name).chain(ORDER);
    known.position(|known| known == name).unwrap_or(usize::MAX)
}

/// All values of a parameter in an experiment file, over all profiles.
pub fn values_in_file(experiment: &Experiment, key: &str) -> Vec<Value> {
    let profiles = || experiment.profile.values();
    let tables = std::iter::once(&experiment.fixed)
        .chain(&experiment.cases)
        .chain(profiles().map(|profile| &profile.fixed))
        .chain(profiles().flat_map(|profile| &profile.cases));
    let axes = std::iter::once(&experiment.axes).chain(profiles().map(|profile| &profile.axes));
    let mut values: Vec<Value> = tables
        .filter_map(|table| table.get(key))
        .chain(axes.filter_map(|axes| axes.get(key)).flatten())
        .filter_map(|value| serde_json::to_value(value).ok())
        .collect();
    if key == "code" {
        // The code of full replication follows from the number of nodes.
        for nodes in values_in_file(experiment, "nodes").iter().filter_map(Value::as_u64) {
            values.push(format!("1+{}", nodes.saturating_sub(1)).into());
        }
    }
    values
}

/// The `points` with each value of `key`, in the order of these values. For an empty `key`, all
/// points have the same null value.
pub fn split_by<'a>(
    experiment: &Experiment,
    key: &str,
    points: &[&'a Point<'a>],
) -> Vec<(Value, Vec<&'a Point<'a>>)> {
    let values = measured_values(experiment, key, points).into_iter();
    let mut groups: Vec<_> = values.map(|value| (value, Vec::new())).collect();
    // Many points share a value, so its group is searched for once.
    let mut places = HashMap::new();
    for &point in points {
        let own = point.value(key);
        let search = || groups.iter().position(|(value, _)| same(own, value));
        if let Some(place) = *places.entry(own).or_insert_with(search) {
            groups[place].1.push(point);
        }
    }
    groups
}
