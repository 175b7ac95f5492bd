//! The words for the values of parameters: on axes, above panels, and for the setup in captions.

use super::systems::{CLUSTER_SHAPE, is_single_server, replication_name};
use crate::trials::{Trial, same};
use distkv_core::netem::LinkModel;
use distkv_experiment::{Parameter, Parameters, TrialKind};
use serde_json::Value;

/// A parameter that all trials of a figure share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    pub key: String,
    pub value: Value,
    /// The phrase that a caption has for it.
    pub text: String,
}

/// A parameter's value with its unit, for tables, legends and sentences.
pub fn parameter_text(key: &str, value: &Value) -> String {
    Parameter::named(key).value_text(value)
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

/// A parameter's value as a position on an axis.
pub fn axis_text(key: &str, value: &Value) -> String {
    let text = parameter_text(key, value);
    match (key, value.as_str()) {
        ("policy", Some("replicate")) => "copies".to_owned(),
        ("policy", Some("craft")) => "coded".to_owned(),
        ("policy", Some("rs-paxos")) => "RS-Paxos".to_owned(),
        ("workload", _) if text.len() == 1 => text.to_uppercase(),
        ("code", Some(code)) => replication_name(code).unwrap_or(text),
        _ => text,
    }
}

pub fn policy_text(policy: &str) -> String {
    axis_text("policy", &policy.into())
}

/// The `text` of a position at its tick, where the label of the axis names the unit.
pub fn tick_text(key: &str, value: &Value, text: &str) -> String {
    let parameter = Parameter::named(key);
    text.replacen(&parameter.value_text(value), &parameter.tick_text(value), 1)
}

/// The value of `key` as figures name it among the `others` that are shown. A workload goes without
/// its folder, unless that is needed to tell it from another.
pub fn shown_value(key: &str, value: &Value, others: &[Value]) -> Value {
    if key == "workload"
        && let Some(name) = workload_name(value)
        && others.iter().all(|other| other == value || workload_name(other) != Some(name))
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

/// A parameter's value as the name of a panel, which has no axis to say what a bare number means.
pub fn panel_text(key: &str, value: &Value) -> String {
    let text = axis_text(key, value);
    match value.as_f64() {
        Some(share) if key == "read_share" => {
            return format!("{} % reads", (share * 1e4).round() / 100.0);
        }
        None if ["write_to", "read_from"].contains(&key) => {
            return text.replace("at any", "at any node").replace("at leader", "at the leader");
        }
        None if key.ends_with("_site") => {
            return Parameter::named(key).caption_text(value).unwrap_or(text);
        }
        Some(_) | None => {}
    }
    let name = key.replace('_', " ");
    let is_bare = value.is_boolean() || value.is_number() && text.parse::<f64>().is_ok();
    if text.is_empty() {
        format!("{name} = {value}")
    } else if is_bare {
        format!("{name} = {text}")
    } else {
        text
    }
}

/// A number with the words that say what it is, such as `1 % loss`; None for a name.
pub fn condition_text(key: &str, value: &Value) -> Option<String> {
    let number = value.as_f64()?;
    let phrase = match Parameter::named(key).caption_text(value) {
        Some(phrase) if key != "read_share" => phrase,
        Some(_) | None => panel_text(key, value),
    };
    let phrase = phrase.replace(" between nodes", "").replace('_', " ");
    if key == "rate_mbit" && number > 0.0 {
        return Some(format!("links of {phrase}"));
    }
    Some(phrase)
}

/// Parameters that a caption names even if they have their default.
const ALWAYS_NAMED: [&str; 6] = ["nodes", "code", "value_bytes", "clients", "rate_mbit", "links"];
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
            format!("shards of {}", parameter_text(key, value))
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
    Some(format!("values of {}", ends.join(" to ")))
}

/// What the bandwidth limits, if that is the same in all `trials` that have a limit.
fn common_links(trials: &[&Trial]) -> Option<Setting> {
    let mut models = trials.iter().filter_map(|trial| trial.parameters().link_model());
    let model = models.next()?;
    if models.any(|other| other != model) {
        return None;
    }
    let text = if model == LinkModel::Duplex {
        "each node's link limited in both directions"
    } else if model == LinkModel::Shared {
        "one limited link for all nodes and clients"
    } else {
        "only each node's sending limited"
    };
    let value = serde_json::json!(model);
    Some(Setting { key: "links".to_owned(), value, text: text.to_owned() })
}
