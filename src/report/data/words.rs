//! The words that figures have for parameters: on axes, in legends, and for the set-up in captions.
//!
//! Readers know "coded 3+2" and "5 copies", where experiment files say `craft` and `replicate`.

use super::grid::{parameter_text, same};
use super::{AxisValues, FigureData, SeriesKey};
use distkv_core::netem::LinkModel;
use distkv_core::types::Code;
use distkv_experiment::result::TrialResult;
use distkv_experiment::trial::{DISTKV, TrialKind};
use distkv_experiment::{Parameter, Parameters, StoreKind};
use serde_json::Value;

/// A parameter's value as a place on an axis.
pub(crate) fn place_text(key: &str, value: &Value) -> String {
    let text = parameter_text(key, value);
    match (key, text.as_str()) {
        ("policy", "replicate") => "copies".to_owned(),
        ("policy", "craft") => "coded".to_owned(),
        ("policy", "rs-paxos") => "RS-Paxos".to_owned(),
        ("workload", _) if text.len() == 1 => text.to_uppercase(),
        ("code", _) => copies(&text).unwrap_or(text),
        _ => text,
    }
}

/// The value of `key` as figures name it among `all` that are shown. A workload goes without its
/// folder, unless that is needed to tell it from another.
pub(crate) fn shown_value(key: &str, value: &Value, all: &[Value]) -> Value {
    let name = |value: &Value| {
        let path = value.as_str().filter(|_| key == "workload")?;
        let is_pipe = ["-", "/dev/stdin"].contains(&path) || path.contains("/fd/");
        Some(if is_pipe { "pipe" } else { path.rsplit('/').next()? }.to_owned())
    };
    let is_unique =
        |own: &String| all.iter().all(|one| one == value || name(one).as_ref() != Some(own));
    name(value).filter(is_unique).map_or_else(|| value.clone(), Value::from)
}

impl AxisValues {
    /// The text of the place `text` at its tick, where the label of the axis names the unit.
    pub(crate) fn tick(&self, text: &str) -> String {
        let Some((_, value)) = self.values.iter().find(|place| place.0 == text) else {
            return text.to_owned();
        };
        let parameter = Parameter::named(&self.key);
        text.replacen(&parameter.value_text(value), &parameter.tick_text(value), 1)
    }
}

const ROUTES: [&str; 2] = ["write_to", "read_from"];

/// A parameter's value as the name of a panel, which has no axis to say what a bare number means.
pub(crate) fn panel_text(key: &str, value: &Value) -> String {
    let text = place_text(key, value);
    match value.as_f64() {
        Some(share) if key == "read_share" => format!("{} % reads", (share * 1e4).round() / 100.0),
        None if ROUTES.contains(&key) => {
            text.replace("at any", "at any node").replace("at leader", "at the leader")
        }
        None if key.ends_with("_site") => Parameter::named(key).caption_text(value).unwrap_or(text),
        _ if text.is_empty()
            || value.is_boolean()
            || value.is_number() && text.parse::<f64>().is_ok() =>
        {
            format!(
                "{} = {}",
                key.replace('_', " "),
                if text.is_empty() { value.to_string() } else { text }
            )
        }
        Some(_) | None => text,
    }
}

/// It ends the name of a simulated series.
pub(super) const SIMULATED: &str = " (sim)";

/// A name with the mark of a simulated series, if it is one.
pub(crate) fn legend_name(name: &str, simulated: bool) -> String {
    match (simulated, name) {
        (true, "sim") => "simulated".to_owned(),
        (true, _) => format!("{name}{SIMULATED}"),
        (false, _) => name.to_owned(),
    }
}

/// The name of a system in a sentence: that of the series `key`, or else the one for its `parameters`,
/// which lack the conditions of that series, and have what the x axis adds.
pub(crate) fn system_name(
    data: &FigureData,
    key: &SeriesKey,
    parameters: Option<&[(String, Value)]>,
) -> String {
    let is_any_code = |name: &str| name == place_text("policy", &"craft".into());
    let as_noun = |name: &str| if is_any_code(name) { "coding" } else { name }.to_owned();
    let Some(parameters) = parameters else { return as_noun(key.plain_name()) };
    let own = |name: &str| parameters.iter().find(|one| one.0 == name).map(|one| &one.1);
    let known = |name: &str| own(name).or_else(|| data.common_value(name));
    let code = known("code").map(|code| place_text("code", code));
    let is_copies = known("code").and_then(|code| copies(code.as_str()?)).is_some();
    let policy = known("policy").and_then(Value::as_str).unwrap_or("craft");
    let is_ours = policy.parse::<distkv_core::config::NamedPolicy>().is_ok();
    // The name of another store has its code if the series has that, and one server has none.
    let is_named =
        policy == StoreKind::Redis.name() || key.parameters.iter().any(|one| one.0 == "code");
    let (system, said): (String, &[&str]) = match code {
        _ if parameters.is_empty() => (String::new(), &[]),
        _ if is_named && !is_ours => (key.plain_name().to_owned(), &OF_CLUSTER),
        Some(code) if !is_ours || own("store").is_some() => {
            (format!("{} with {code}", key.plain_name()), &["policy", "store", "code"])
        }
        _ if own("policy").or(own("code")).is_none() => (String::new(), &[]),
        Some(code) if is_copies && ["replicate", "craft"].contains(&policy) => {
            (code, &["policy", "code", "copies"])
        }
        Some(code) => {
            (format!("{} {code}", place_text("policy", &policy.into())), &["policy", "code"])
        }
        None => (as_noun(&place_text("policy", &policy.into())), &["policy"]),
    };
    let is_said = |name: &str| said.contains(&name) || name == "store" && !said.is_empty();
    let rest = parameters.iter().filter(|(name, _)| !is_said(name));
    let parts = [system].into_iter().chain(rest.map(|(name, value)| parameter_text(name, value)));
    Vec::from_iter(parts.filter(|part| !part.is_empty())).join(", ")
}

/// The parameters of a cluster, which say nothing about a single server.
const OF_CLUSTER: [&str; 7] = ["policy", "store", "code", "nodes", "k", "m", "copies"];

/// A number with the words that say what it is, such as `1 % loss`; None for a name.
pub(crate) fn condition(key: &str, value: &Value) -> Option<String> {
    let number = value.as_f64()?;
    let phrase = Parameter::named(key).caption_text(value).filter(|_| key != "read_share");
    let phrase = phrase
        .unwrap_or_else(|| panel_text(key, value))
        .replace(" between nodes", "")
        .replace('_', " ");
    Some(if key == "rate_mbit" && number > 0.0 { format!("links of {phrase}") } else { phrase })
}

/// `5 copies` for the code `1+4`; None for a code that is no replication.
fn copies(code: &str) -> Option<String> {
    let count = code.parse::<Code>().ok().filter(|code| code.k() == 1)?.n();
    Some(if count == 1 { "1 copy".to_owned() } else { format!("{count} copies") })
}

/// The name of a series in the legend, from the `keys` that name it and its `trials`. None if it is
/// not named by its system or its code.
pub(crate) fn legend(keys: &[String], values: &[Value], trials: &[&TrialResult]) -> Option<String> {
    let has = |key: &str| keys.iter().any(|known| known == key);
    let first = &trials.first()?.trial.parameters();
    let code = trials
        .iter()
        .all(|result| result.trial.parameters().code == first.code)
        .then_some(&first.code);
    let policy = place_text("policy", &first.policy.as_str().into());
    let is_ours = first.policy.parse::<distkv_core::config::NamedPolicy>().is_ok();
    let (system, said): (String, &[&str]) = match code {
        _ if is_one_server(trials[0]) && (has("policy") || has("store")) => {
            (format!("{} (1 server)", store_name(trials[0])?), &OF_CLUSTER)
        }
        _ if !is_ours && (has("policy") || has("store")) => {
            (store_name(trials[0])?, &["policy", "store"])
        }
        Some(_) if has("policy") && first.is_relayed() => {
            (format!("{policy} of {}", first.nodes), &["policy", "code"])
        }
        Some(code) if is_ours && (has("policy") || has("code")) => {
            let kind = if has("policy") { &policy } else { "coded" };
            let copies = copies(code).filter(|_| !has("policy") || first.policy == "replicate");
            (copies.unwrap_or_else(|| format!("{kind} {code}")), &["policy", "code"])
        }
        None if has("policy") => (policy, &["policy"]),
        Some(_) | None => return None,
    };
    let is_said = |key: &str| said.contains(&key) || key == "store" && first.store == DISTKV;
    let rest = keys.iter().zip(values).filter(|(key, _)| !is_said(key));
    let rest =
        rest.filter(|(key, _)| code.is_none() || !["k", "m", "copies"].contains(&key.as_str()));
    // Copies use no coding library.
    let rest = rest.filter(|(key, value)| {
        *key != "backend"
            || copies(&first.code).is_none()
            || **value != Parameters::default().backend
    });
    let rest = rest
        .map(|(key, value)| {
            if value.is_number() || key.ends_with("_site") {
                panel_text(key, value)
            } else {
                parameter_text(key, value)
            }
        })
        .filter(|part| !part.is_empty());
    Some(rest.fold(system, |name, part| {
        format!("{name}{}{part}", if part.starts_with('+') { " " } else { ", " })
    }))
}

fn is_one_server(result: &TrialResult) -> bool {
    result.trial.parameters().external_store() == Some(StoreKind::Redis)
}

/// The other store that a trial measured, with its version: `etcd 3.4.23`. None if it measured none.
pub(crate) fn store_name(result: &TrialResult) -> Option<String> {
    let trial = result.trial.parameters();
    let name =
        trial.own_store_name().or_else(|| Some(trial.external_store()?.name().to_owned()))?;
    let said = result.provenance.store_version.as_deref().unwrap_or_default();
    let mut words = said.split([' ', '=']);
    let version = words.find(|word| word.starts_with(|first: char| first.is_ascii_digit()));
    Some(version.map_or_else(|| name.clone(), |version| format!("{name} {version}")))
}

/// Parameters that a caption names even if they have their default.
const ALWAYS: [&str; 6] = ["nodes", "code", "value_bytes", "clients", "rate_mbit", "links"];

/// The set-up that all `trials` have in common, each parameter as an axis with one value.
pub(super) fn set_up(trials: &[&TrialResult]) -> Vec<AxisValues> {
    let all: Vec<_> = trials.iter().map(|result| result.trial.parameters().by_name()).collect();
    let (Some(first), usual) = (all.first(), Parameters::default().by_name()) else {
        return Vec::new();
    };
    let is_codec = trials[0].trial.parameters().kind == TrialKind::Codec;
    let ranges =
        Vec::from_iter(trials.iter().map(|result| result.trial.parameters().value_range()));
    let always = if is_codec { &ALWAYS[1..3] } else { &ALWAYS[..] };
    let changed = first.keys().filter(|key| first.get(*key) != usual.get(*key)).map(String::as_str);
    let is_store = |key: &str| key == "policy" && first.get(key) == first.get("store");
    let changed = changed.filter(|key| !always.contains(key) && !is_store(key));
    let common = |key: &str| {
        if key == "links" {
            return links(trials);
        }
        if OF_CLUSTER[2..].contains(&key) && trials.iter().all(|result| is_one_server(result)) {
            return None;
        }
        let has_clients =
            matches!(trials[0].trial.parameters().kind, TrialKind::Cluster | TrialKind::Capacity);
        let value = first.get(key).filter(|_| key != "clients" || has_clients)?;
        let is_common = all.iter().all(|other| other.get(key).is_some_and(|own| same(own, value)));
        let phrase = match key {
            "value_bytes" if is_codec => format!("shards of {}", parameter_text(key, value)),
            "value_bytes" if ranges.iter().any(Option::is_some) => {
                let range = ranges[0].filter(|_| ranges.iter().all(|other| *other == ranges[0]))?;
                let mut ends = Vec::from(range.map(|bytes| parameter_text(key, &bytes.into())));
                ends.dedup();
                format!("values of {}", ends.join(" to "))
            }
            _ => Parameter::named(key).caption_text(&shown_value(key, value, &[]))?,
        };
        is_common.then(|| AxisValues { key: key.to_owned(), values: vec![(phrase, value.clone())] })
    };
    always.iter().copied().chain(changed).filter_map(common).collect()
}

/// What the rate limits, if that is the same in all `trials` that have one.
fn links(trials: &[&TrialResult]) -> Option<AxisValues> {
    let mut models = trials.iter().filter_map(|result| result.trial.parameters().link_model());
    let model = models.next().filter(|first| models.all(|other| other == *first))?;
    let phrase = if model == LinkModel::Duplex {
        "each node's link limited in both directions"
    } else if model == LinkModel::Shared {
        "one limited link for all nodes and clients"
    } else {
        "only each node's sending limited"
    };
    Some(AxisValues {
        key: "links".to_owned(),
        values: vec![(phrase.to_owned(), serde_json::json!(model))],
    })
}
