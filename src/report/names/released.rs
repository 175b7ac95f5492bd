//! The names as released versions wrote them, such as `coded 3+2` and `5 copies`.
//!
//! Readers never see them. They are values in CSV and JSON files, and experiment files may refer to
//! a series by them, so they never change.

use super::systems::{CLUSTER, Stem, is_implied, is_single_server, store_name};
use crate::trials::{ParameterList, Trial};
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::{Parameter, Parameters, StoreKind};
use serde_json::Value;

/// The height of a stacked bar.
pub const SUM: &str = "sum";
/// The height of a stacked bar whose parts are times.
pub const SUM_OF_STAGES: &str = "time of an operation";

/// Formats the value of a parameter with its unit.
pub fn parameter_text(key: &str, value: &Value) -> String {
    Parameter::named(key).value_text(value)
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
            let who = if key == "leader_site" { "the leader" } else { "clients" };
            return format!("{who} in {text}");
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

/// A name with the mark of a simulated series, if it is one.
pub fn legend_name(name: &str, is_simulated: bool) -> String {
    if !is_simulated {
        name.to_owned()
    } else if name == "sim" {
        "simulated".to_owned()
    } else {
        format!("{name} (sim)")
    }
}

/// `5 copies` for the code `1+4`; None for a code that is no replication.
fn replication_name(code: &str) -> Option<String> {
    let code: Code = code.parse().ok()?;
    match (code.k(), code.n()) {
        (1, 1) => Some("1 copy".to_owned()),
        (1, copies) => Some(format!("{copies} copies")),
        _ => None,
    }
}

/// The name of the series that has these `parameters` and `trials`. None if it is named neither by its
/// system nor by its code.
pub fn series_name(parameters: &ParameterList, trials: &[&Trial]) -> Option<String> {
    let first = trials.first()?.parameters();
    let has_one_code = trials.iter().all(|trial| trial.parameters().code == first.code);
    let Stem { text: mut name, covers } = series_stem(parameters, trials[0], has_one_code)?;
    for (key, value) in parameters.iter() {
        if covers.contains(&key) || is_implied(key, value, first, has_one_code) {
            continue;
        }
        let part = if value.is_number() || key.ends_with("_site") {
            panel_text(key, value)
        } else {
            parameter_text(key, value)
        };
        if !part.is_empty() {
            name.push_str(if part.starts_with('+') { " " } else { ", " });
            name.push_str(&part);
        }
    }
    Some(name)
}

fn series_stem(parameters: &ParameterList, trial: &Trial, has_one_code: bool) -> Option<Stem> {
    let Parameters { policy, code, nodes, .. } = trial.parameters();
    let has_policy = parameters.contains("policy");
    let names_system = has_policy || parameters.contains("store");
    let is_ours = policy.parse::<NamedPolicy>().is_ok();
    if names_system && is_single_server(trial) {
        return Some(Stem::new(format!("{} (1 server)", store_name(trial)?), &CLUSTER));
    }
    if names_system && !is_ours {
        return Some(Stem::new(store_name(trial)?, &["policy", "store"]));
    }
    let policy_name = policy_text(policy);
    let text = match (has_policy, has_one_code) {
        (true, false) => return Some(Stem::new(policy_name, &["policy"])),
        (true, true) if trial.parameters().is_relayed() => format!("{policy_name} of {nodes}"),
        (true, true) => match replication_name(code) {
            Some(name) if policy == "replicate" => name,
            Some(_) | None => format!("{policy_name} {code}"),
        },
        (false, true) if is_ours && parameters.contains("code") => {
            replication_name(code).unwrap_or_else(|| format!("coded {code}"))
        }
        (false, _) => return None,
    };
    Some(Stem::new(text, &["policy", "code"]))
}

/// The name of a system in a sentence.
///
/// `series` is the name of its series, which has `series_parameters`. The `parameters` of the system
/// lack the conditions of that series, and have what the x axis adds; they are None if the series is
/// the system. `common_value` gives the parameters that do not vary in the figure.
pub fn system_name<'a>(
    series: &str,
    series_parameters: &ParameterList,
    parameters: Option<&'a ParameterList>,
    common_value: impl Fn(&str) -> Option<&'a Value>,
) -> String {
    let Some(parameters) = parameters else { return as_noun(series) };
    let known = |key: &str| parameters.get(key).or_else(|| common_value(key));
    let policy = known("policy").and_then(Value::as_str).unwrap_or("craft");
    let is_ours = policy.parse::<NamedPolicy>().is_ok();
    // The name of another store has its code if the series has that, and one server has none.
    let is_complete = policy == StoreKind::Redis.name() || series_parameters.contains("code");
    let stem = match known("code") {
        _ if parameters.is_empty() => Stem::new(String::new(), &[]),
        _ if is_complete && !is_ours => Stem::new(series.to_owned(), &CLUSTER),
        Some(code) if !is_ours || parameters.contains("store") => {
            let text = format!("{series} with {}", axis_text("code", code));
            Stem::new(text, &["policy", "store", "code"])
        }
        _ if !parameters.contains("policy") && !parameters.contains("code") => {
            Stem::new(String::new(), &[])
        }
        Some(code) => match code.as_str().and_then(replication_name) {
            Some(name) if ["replicate", "craft"].contains(&policy) => {
                Stem::new(name, &["policy", "store", "code", "copies"])
            }
            Some(_) | None => {
                let text = format!("{} {}", policy_text(policy), axis_text("code", code));
                Stem::new(text, &["policy", "store", "code"])
            }
        },
        None => Stem::new(as_noun(&policy_text(policy)), &["policy", "store"]),
    };
    let rest = parameters.iter().filter(|(key, _)| !stem.covers.contains(key));
    let mut parts = vec![stem.text];
    parts.extend(rest.map(|(key, value)| parameter_text(key, value)));
    parts.retain(|part| !part.is_empty());
    parts.join(", ")
}

/// A legend may have an adjective where a sentence needs a noun.
fn as_noun(name: &str) -> String {
    if name == policy_text("craft") { "coding".to_owned() } else { name.to_owned() }
}
