//! The names of systems: in legends, in tables and in sentences.

use super::conditions::{axis_text, panel_text, parameter_text, policy_text};
use crate::trials::{ParameterList, Trial};
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::trial::DISTKV;
use distkv_experiment::{Parameters, StoreKind};
use serde_json::Value;

/// The parameters of a cluster, which say nothing about a single server.
const CLUSTER: [&str; 7] = ["policy", "store", "code", "nodes", "k", "m", "copies"];
/// Those of them that give its size and its code.
pub(super) const CLUSTER_SHAPE: [&str; 5] = ["code", "nodes", "k", "m", "copies"];

/// The beginning of a name, and the parameters that it expresses.
struct Stem {
    text: String,
    covers: &'static [&'static str],
}

impl Stem {
    const fn new(text: String, covers: &'static [&'static str]) -> Self {
        Self { text, covers }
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
pub(super) fn replication_name(code: &str) -> Option<String> {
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
        let is_implied = match key {
            "store" => first.store == DISTKV,
            "k" | "m" | "copies" => has_one_code,
            // Replication uses no coding backend.
            "backend" => {
                replication_name(&first.code).is_some() && *value == Parameters::default().backend
            }
            _ => false,
        };
        if is_implied || covers.contains(&key) {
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

pub(super) fn is_single_server(trial: &Trial) -> bool {
    trial.parameters().external_store() == Some(StoreKind::Redis)
}

/// The other store that a trial measured, with its version: `etcd 3.4.23`. None if it measured none.
pub fn store_name(trial: &Trial) -> Option<String> {
    let name = match trial.parameters().own_store_name() {
        Some(name) => name,
        None => trial.parameters().external_store()?.name().to_owned(),
    };
    let reported = trial.result().provenance.store_version.as_deref().unwrap_or_default();
    let mut words = reported.split([' ', '=']);
    match words.find(|word| word.starts_with(|first: char| first.is_ascii_digit())) {
        Some(version) => Some(format!("{name} {version}")),
        None => Some(name),
    }
}
