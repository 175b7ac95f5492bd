//! The names of systems: in legends, in tables and in sentences.

use super::conditions::condition_text;
use super::given::with_given_parts;
use crate::comparisons::baseline::ROUTE;
use crate::trials::{ParameterList, Trial};
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::figure::Adjusted;
use distkv_experiment::{DISTKV, Parameters, StoreKind, terms, text};
use serde_json::Value;

/// The parameters of a cluster, which say nothing about a single server.
const CLUSTER: [&str; 7] = ["policy", "store", "code", "nodes", "k", "m", "copies"];
/// Those of them that give its size and its code.
pub(super) const CLUSTER_SHAPE: [&str; 5] = ["code", "nodes", "k", "m", "copies"];
/// The default policy, which is replication if its code is.
const CRAFT: &str = "craft";

/// The beginning of a name, and the parameters that it expresses.
struct Stem {
    text: String,
    covers: &'static [&'static str],
}

impl Stem {
    const fn new(text: String, covers: &'static [&'static str]) -> Self {
        Self { text, covers }
    }

    /// The stem with its write route, followed by the other `parameters` that it does not express.
    fn with<'a>(
        self,
        parameters: impl Iterator<Item = (&'a str, &'a Value)>,
        style: &Adjusted,
    ) -> String {
        let mut parts = vec![self.text];
        for (key, value) in parameters {
            // A simulated series has its mark, and a flag that is off needs none.
            let is_silent = key == "target" && value == "sim" || *value == false;
            if key == ROUTE && !parts[0].is_empty() {
                parts[0] = with_route(&parts[0], value, style);
            } else if !self.covers.contains(&key) && !is_silent {
                parts.push(condition_text(key, value));
            }
        }
        parts.retain(|part| !part.is_empty());
        parts.join(", ")
    }
}

/// The name of a `system` with its `route` of writes. Leader writes go without saying.
fn with_route(system: &str, route: &Value, style: &Adjusted) -> String {
    match style.names.get(&route_part(route)) {
        Some(given) => format!("{system}{given}"),
        None if route == "any" => terms::with_any_node_writes(system),
        None => system.to_owned(),
    }
}

/// The key by which the `names` of a figure give a `route` of writes its suffix.
pub fn route_part(route: &Value) -> String {
    format!(", {}", condition_text(ROUTE, route))
}

/// A name with the mark of a simulated series, if it is one.
pub fn legend_name(name: &str, is_simulated: bool) -> String {
    if !is_simulated || name == source_name(true) {
        name.to_owned()
    } else {
        text!("series-simulated", name = name)
    }
}

/// The name of a series that only its source tells from the others.
fn source_name(is_simulated: bool) -> String {
    condition_text("target", &if is_simulated { "sim" } else { "processes" }.into())
}

/// The name of the series that has these `parameters` and `trials`.
pub fn series_name(parameters: &ParameterList, trials: &[&Trial]) -> String {
    name_in_style(&Adjusted::default(), parameters, trials)
}

/// The same with the parts that the `names` of a figure replace.
pub fn given_series_name(
    style: &Adjusted,
    parameters: &ParameterList,
    trials: &[&Trial],
) -> String {
    with_given_parts(style, name_in_style(style, parameters, trials))
}

fn name_in_style(style: &Adjusted, parameters: &ParameterList, trials: &[&Trial]) -> String {
    let Some(trial) = trials.first() else { return String::new() };
    let first = trial.parameters();
    let has_one_code = trials.iter().all(|trial| trial.parameters().code == first.code);
    if let Some(stem) = series_stem(parameters, trials, has_one_code) {
        let telling = |(key, value): &(&str, &Value)| !is_implied(key, value, first, has_one_code);
        return stem.with(parameters.iter().filter(telling), style);
    }
    let terms = parameters.iter().map(|(key, value)| condition_text(key, value));
    let terms: Vec<String> = terms.filter(|term| !term.is_empty()).collect();
    if !terms.is_empty() {
        return terms.join(", ");
    }
    let system = |trial: &Trial| {
        store_title(trial).unwrap_or_else(|| terms::system_name(trial.parameters()))
    };
    let name = system(trial);
    if trials.iter().all(|trial| system(trial) == name) {
        name
    } else {
        source_name(trial.is_simulated())
    }
}

/// True if the name of the system of `trial` says that `key` has this `value`.
fn is_implied(key: &str, value: &Value, trial: &Parameters, has_one_code: bool) -> bool {
    match key {
        "store" => trial.store == DISTKV,
        "k" | "m" | "copies" => has_one_code,
        // Replication uses no coding backend.
        "backend" => is_replication(&trial.code) && *value == Parameters::default().backend,
        _ => false,
    }
}

fn is_replication(code: &str) -> bool {
    code.parse::<Code>().is_ok_and(|code| code.k() == 1)
}

/// None if the series is named neither by its system nor by its code.
fn series_stem(parameters: &ParameterList, trials: &[&Trial], has_one_code: bool) -> Option<Stem> {
    let trial = trials[0];
    let Parameters { policy, code, .. } = trial.parameters();
    let has_policy = parameters.contains("policy");
    let names_system = has_policy || parameters.contains("store");
    let is_ours = policy.parse::<NamedPolicy>().is_ok();
    if names_system && is_single_server(trial) {
        return Some(Stem::new(
            text!("series-single-server", store = store_title(trial)?),
            &CLUSTER,
        ));
    }
    if names_system && let Some(store) = store_title(trial) {
        return Some(Stem::new(store, &["policy", "store"]));
    }
    let has_one_policy = trials.iter().all(|trial| trial.parameters().policy == *policy);
    let text = match (has_policy, has_one_code) {
        (true, false) => return Some(Stem::new(terms::policy_name(policy), &["policy"])),
        (true, true) => terms::coded_system_name(policy, code),
        (false, true) if is_ours && parameters.contains("code") => {
            if has_one_policy && policy != CRAFT {
                terms::coded_system_name(policy, code)
            } else {
                terms::code_name(code)
            }
        }
        (false, _) => return None,
    };
    Some(Stem::new(text, &["policy", "store", "code"]))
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
    const SYSTEM: &[&str] = &["policy", "store", "code", "k", "m", "copies"];
    let Some(parameters) = parameters else { return series.to_owned() };
    let known = |key: &str| parameters.get(key).or_else(|| common_value(key))?.as_str();
    let policy = known("policy").unwrap_or(CRAFT);
    let is_ours = policy.parse::<NamedPolicy>().is_ok();
    // The name of another store has its code if the series has that, and one server has none.
    let is_complete = policy == StoreKind::Redis.name() || series_parameters.contains("code");
    let stem = match known("code") {
        _ if parameters.is_empty() => Stem::new(String::new(), &[]),
        _ if is_complete && !is_ours => Stem::new(series.to_owned(), &CLUSTER),
        Some(code) if !is_ours || parameters.contains("store") => Stem::new(
            text!("series-store-with-code", store = series, code = terms::code_name(code)),
            SYSTEM,
        ),
        _ if !parameters.contains("policy") && !parameters.contains("code") => {
            Stem::new(String::new(), &[])
        }
        Some(code) if policy == CRAFT => Stem::new(terms::code_name(code), SYSTEM),
        Some(code) => Stem::new(terms::coded_system_name(policy, code), SYSTEM),
        None => Stem::new(terms::policy_name(policy), &["policy", "store"]),
    };
    stem.with(parameters.iter(), &Adjusted::default())
}

pub(super) fn is_single_server(trial: &Trial) -> bool {
    trial.parameters().external_store() == Some(StoreKind::Redis)
}

/// The other store that a trial measured, with its version: `Redis 7.0.15`. None if it measured none.
pub fn store_title(trial: &Trial) -> Option<String> {
    let parameters = trial.parameters();
    let key = match parameters.own_store_name() {
        Some(name) => name,
        None => parameters.external_store()?.name().to_owned(),
    };
    Some(with_version(terms::policy_name(&key), trial))
}

fn with_version(name: String, trial: &Trial) -> String {
    let reported = trial.result().provenance.store_version.as_deref().unwrap_or_default();
    let mut words = reported.split([' ', '=']);
    match words.find(|word| word.starts_with(|first: char| first.is_ascii_digit())) {
        Some(version) => format!("{name} {version}"),
        None => name,
    }
}
