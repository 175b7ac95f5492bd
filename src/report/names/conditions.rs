//! The words for the values of parameters: on axes, above panels, and for the setup in captions.

use super::systems::{CLUSTER_SHAPE, is_single_server};
use crate::trials::{Trial, same};
use distkv_core::netem::LinkModel;
use distkv_experiment::figure::Adjusted;
use distkv_experiment::{Parameter, Parameters, TrialKind, terms};
use serde_json::Value;

/// A parameter that all trials of a figure share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    pub key: String,
    pub value: Value,
    /// The phrase that a caption has for it.
    pub text: String,
}

/// A parameter's value with its unit, where an axis or a heading names the parameter.
pub fn parameter_text(key: &str, value: &Value) -> String {
    Parameter::named(key).shown_text(value)
}

/// A parameter's value as a phrase that stands alone, such as `1 % packet loss`.
pub fn condition_text(key: &str, value: &Value) -> String {
    Parameter::named(key).term(value)
}

/// The name that the figure's `names` give to the `value` of a parameter, or else its default
/// `text`. They may refer to it by that text, or as the experiment file has it.
pub fn given_text(style: &Adjusted, value: &Value, text: String) -> String {
    let spellings = value_spellings(value, &text);
    spellings.iter().find_map(|spelling| style.names.get(spelling)).cloned().unwrap_or(text)
}

/// The `name` of a system with those of its parts replaced that the figure's `names` key by their
/// leading comma, such as `, leader writes`.
pub fn with_given_parts(style: &Adjusted, mut name: String) -> String {
    for (part, given) in style.names.iter().filter(|(key, _)| is_name_part(key)) {
        name = name.replace(part, given);
    }
    name
}

/// True if this key of `names` stands for a part of any name.
pub fn is_name_part(key: &str) -> bool {
    key.starts_with(", ")
}

/// The keys by which `names` may refer to a `value` whose default is `text`.
pub fn value_spellings(value: &Value, text: &str) -> Vec<String> {
    std::iter::once(text).chain(value.as_str()).map(str::to_owned).collect()
}

/// A value as an experiment file has it: 50, not 50.0, and a name without quotes.
pub fn plain_value(value: &Value) -> String {
    match (value.as_str(), value.as_f64()) {
        (Some(text), _) => text.to_owned(),
        (None, Some(number)) => number.to_string(),
        (None, None) => value.to_string(),
    }
}

/// A parameter as the label of an axis, with its unit.
pub fn axis_label(key: &str) -> String {
    Parameter::named(key).axis_text()
}

/// A policy without its code: `Chain replication`.
pub fn policy_text(policy: &str) -> String {
    terms::policy_name(policy)
}

/// The `text` of a position at its tick, where the label of the axis names the unit.
pub fn tick_text(key: &str, value: &Value, text: &str) -> String {
    let parameter = Parameter::named(key);
    match text.strip_prefix(&parameter.shown_text(value)) {
        Some(rest) => parameter.tick_text(value) + rest,
        None => text.to_owned(),
    }
}

/// The value of `key` as figures name it among the `others` that are shown. A workload goes without
/// its folder, unless that is needed to tell it from another.
pub fn shown_value<'a>(
    key: &str,
    value: &Value,
    others: impl IntoIterator<Item = &'a Value>,
) -> Value {
    if key == "workload"
        && let Some(name) = workload_name(value)
        && others.into_iter().all(|other| other == value || workload_name(other) != Some(name))
    {
        return name.into();
    }
    value.clone()
}

fn workload_name(value: &Value) -> Option<&str> {
    let path = value.as_str()?;
    if ["-", "/dev/stdin"].contains(&path) || path.contains("/fd/") {
        return Some("pipe");
    }
    path.rsplit('/').next()
}

/// Parameters that a caption names even if they have their default.
const ALWAYS_NAMED: [&str; 7] =
    ["nodes", "code", "value_bytes", "read_share", "clients", "rate_mbit", "links"];
/// The same for the trials of a codec.
const ALWAYS_NAMED_FOR_CODECS: [&str; 2] = ["code", "value_bytes"];

/// The setup that all `trials` have in common.
pub fn common_setup(trials: &[&Trial]) -> Vec<Setting> {
    let Some(first) = trials.first() else { return Vec::new() };
    let mut keys = if first.parameters().kind == TrialKind::Codec {
        ALWAYS_NAMED_FOR_CODECS.to_vec()
    } else {
        ALWAYS_NAMED.to_vec()
    };
    let defaults = Parameters::default().by_name();
    for (key, value) in first.values() {
        // The policy of another store is its name.
        let repeats_store = key == "policy" && first.values().get("store") == Some(value);
        if defaults.get(key) != Some(value) && !repeats_store && !keys.contains(&key.as_str()) {
            keys.push(key);
        }
    }
    keys.into_iter().filter_map(|key| common_setting(key, trials)).collect()
}

/// None if `trials` differ in `key`, or if it says nothing about them.
fn common_setting(key: &str, trials: &[&Trial]) -> Option<Setting> {
    if key == "links" {
        return common_links(trials);
    }
    let kind = trials[0].parameters().kind;
    let has_clients = matches!(kind, TrialKind::Cluster | TrialKind::Capacity);
    let has_no_cluster = trials.iter().all(|trial| is_single_server(trial));
    let has_workload = trials.iter().any(|trial| !trial.parameters().workload.is_empty());
    if key == "read_share" && (!has_clients || has_workload) {
        return None;
    }
    if key == "clients" && !has_clients || CLUSTER_SHAPE.contains(&key) && has_no_cluster {
        return None;
    }
    let value = trials[0].values().get(key)?;
    if !trials.iter().all(|trial| trial.values().get(key).is_some_and(|own| same(own, value))) {
        return None;
    }
    let has_range = |trial: &&Trial| trial.parameters().value_range().is_some();
    let text = match key {
        "value_bytes" if kind == TrialKind::Codec => {
            format!("{} shards", parameter_text(key, value))
        }
        "rate_mbit" if trials.iter().all(|trial| has_own_links(trial)) => {
            format!("{} per node", parameter_text(key, value))
        }
        "value_bytes" if trials.iter().any(has_range) => common_value_range(trials)?,
        _ => Parameter::named(key).caption_text(&shown_value(key, value, &[]))?,
    };
    Some(Setting { key: key.to_owned(), value: value.clone(), text })
}

fn common_value_range(trials: &[&Trial]) -> Option<String> {
    let range = trials[0].parameters().value_range()?;
    if trials.iter().any(|trial| trial.parameters().value_range() != Some(range)) {
        return None;
    }
    let mut ends: Vec<String> =
        range.into_iter().map(|bytes| parameter_text("value_bytes", &bytes.into())).collect();
    ends.dedup();
    Some(format!("{} values", ends.join(" to ")))
}

/// True if each node has a link with a limited bandwidth.
fn has_own_links(trial: &Trial) -> bool {
    trial.parameters().link_model().is_some_and(|model| model != LinkModel::Shared)
}

/// What the bandwidth limits, if that is the same in all `trials` that have a limit.
fn common_links(trials: &[&Trial]) -> Option<Setting> {
    let mut models = trials.iter().filter_map(|trial| trial.parameters().link_model());
    let model = models.next()?;
    if models.any(|other| other != model) {
        return None;
    }
    let value = serde_json::json!(model);
    Some(Setting { key: "links".to_owned(), text: condition_text("links", &value), value })
}
