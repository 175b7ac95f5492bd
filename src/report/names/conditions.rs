//! The words for the values of parameters: on axes, above panels, and for the setup in captions.

use super::systems::{CLUSTER_SHAPE, is_single_server};
use crate::trials::{Trial, same};
use distkv_core::netem::LinkModel;
use distkv_experiment::language::decimal;
use distkv_experiment::{Parameter, Parameters, TrialKind, terms, text};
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

/// The bandwidth of a trial as a phrase: `50 Mbit/s per node`, or `unlimited bandwidth`.
pub fn bandwidth_text(trial: &Trial) -> String {
    let value = condition_text("rate_mbit", trial.value("rate_mbit"));
    let has_own_links =
        trial.parameters().link_model().is_some_and(|model| model != LinkModel::Shared);
    if has_own_links { text!("setting-per-node", value = value) } else { value }
}

/// The size of a trial's values, or the range of their sizes.
pub fn value_size_text(trial: &Trial) -> String {
    let parameters = trial.parameters();
    let range = parameters.value_range().unwrap_or([parameters.value_bytes; 2]);
    let [low, high] = range.map(|bytes| parameter_text("value_bytes", &bytes.into()));
    if low == high { low } else { text!("range", low = low, high = high) }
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

/// The value of `key` as figures name it among the `others` that are shown. A workload goes without
/// its folder, unless that is needed to tell it from another.
pub fn shown_value<'a>(
    key: &str,
    value: &Value,
    others: impl IntoIterator<Item = &'a Value>,
) -> Value {
    if key == "workload"
        && let Some(name) = workload_name(value)
        && others
            .into_iter()
            .all(|other| other == value || workload_name(other).as_ref() != Some(&name))
    {
        return name.into();
    }
    value.clone()
}

fn workload_name(value: &Value) -> Option<String> {
    let path = value.as_str()?;
    if ["-", "/dev/stdin"].contains(&path) || path.contains("/fd/") {
        return Some(text!("setting-piped-workload"));
    }
    path.rsplit('/').next().map(str::to_owned)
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

/// The range of the offered loads, if all `trials` have one.
fn offered_range(trials: &[&Trial]) -> Option<Setting> {
    let loads = trials.iter().map(|trial| trial.parameters().offered_ops_per_s);
    let (least, most) = (loads.clone().reduce(f64::min)?, loads.reduce(f64::max)?);
    let text = text!("setting-offered-range", low = decimal(least), high = decimal(most));
    (least > 0.0).then(|| Setting { key: OFFERED.to_owned(), value: Value::Null, text })
}

const OFFERED: &str = "offered_ops_per_s";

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
        // Without its load, an open loop would read like a closed one.
        return if key == OFFERED { offered_range(trials) } else { None };
    }
    let common = |text: fn(&Trial) -> String| {
        let first = text(trials[0]);
        trials.iter().all(|trial| text(trial) == first).then_some(first)
    };
    let text = match key {
        "value_bytes" if kind == TrialKind::Codec => {
            text!("setting-shards", value = parameter_text(key, value))
        }
        "value_bytes" => {
            text!("phrase-value-bytes", raw = plain_value(value), value = common(value_size_text)?)
        }
        "rate_mbit" => common(bandwidth_text).unwrap_or_else(|| condition_text(key, value)),
        _ => Parameter::named(key).caption_text(&shown_value(key, value, &[]))?,
    };
    Some(Setting { key: key.to_owned(), value: value.clone(), text })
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
