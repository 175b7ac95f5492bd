//! The names that readers see for systems, sites, operations and remarks.
//!
//! Files keep the keys that these names stand for. The id of each name in the catalogue is made of
//! its key.

use super::trial::Parameters;
use crate::language::{self, Argument};
use crate::text;
use distkv_core::types::{Code, WriteTo};
use distkv_store::system::quoting::one_line;

/// The system that a trial measures: `EC 3+2`, `Replication (5x)` or `etcd`.
pub fn system_name(trial: &Parameters) -> String {
    other_store(trial).unwrap_or_else(|| coded_system_name(&trial.policy, &trial.code))
}

/// The same inside a sentence, with its write route: `seven-way replication`, `chain replication`
/// or `EC 4+3 with any-node writes`.
pub fn system_in_sentence(trial: &Parameters) -> String {
    let system =
        other_store(trial).unwrap_or_else(|| coded_system_in_sentence(&trial.policy, &trial.code));
    if trial.write_to == WriteTo::Any { with_any_node_writes(&system) } else { system }
}

/// The system that `policy` is with `code`.
pub fn coded_system_name(policy: &str, code: &str) -> String {
    let Ok(parsed) = code.parse::<Code>() else { return policy_name(policy) };
    coded_entry("system", policy, parsed).unwrap_or_else(|| {
        let id = if parsed.k() == 1 { "own-replicated-system" } else { "own-coded-system" };
        text!(id, policy = policy_name(policy), code = code, nodes = parsed.n())
    })
}

/// The same inside a sentence.
pub fn coded_system_in_sentence(policy: &str, code: &str) -> String {
    let in_sentence = code.parse().ok().and_then(|code| coded_entry("in-sentence", policy, code));
    in_sentence.unwrap_or_else(|| coded_system_name(policy, code))
}

/// The name of a `system` whose nodes all accept writes. With leader writes, it has no suffix.
pub fn with_any_node_writes(system: &str) -> String {
    text!("series-any-node-writes", system = system)
}

/// The system that `policy` is with any code. The policy of another store is that store's name.
pub fn policy_name(policy: &str) -> String {
    name("policy", policy)
}

/// A code without a policy: `EC 3+2`, or `Replication (5x)` for `1+4`.
pub fn code_name(code: &str) -> String {
    match code.parse::<Code>() {
        Ok(parsed) if parsed.k() == 1 => coded_system_name("replicate", code),
        Ok(_) => coded_system_name("craft", code),
        Err(_) => one_line(code),
    }
}

/// The names of `sites`, which have commas between them. A site of the user's keeps its name.
pub(super) fn site_names(sites: &str) -> String {
    let names: Vec<String> = sites.split(',').map(|site| name("site", site.trim())).collect();
    names.join(", ")
}

/// A kind of operation, or a part of one: `write` for `put`.
pub fn operation_name(kind: &str) -> String {
    name("operation", kind)
}

/// The remark that files have as `key`.
pub fn note(key: &str) -> String {
    name("note", key)
}

/// `text` with its first character in upper case.
pub fn capitalised(text: &str) -> String {
    let mut characters = text.chars();
    match characters.next() {
        Some(first) => first.to_uppercase().chain(characters).collect(),
        None => String::new(),
    }
}

/// The entry for `key`, if there is one. Its id is the `topic` and the words of the key, with hyphens.
pub(crate) fn entry(topic: &str, key: &str, arguments: &[(&str, Argument<'_>)]) -> Option<String> {
    let words = key.split(|character: char| !character.is_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    language::find(&format!("{topic}-{}", words.join("-").to_lowercase()), arguments)
}

/// The entry for `key`, or else the key itself.
fn name(topic: &str, key: &str) -> String {
    entry(topic, key, &[]).unwrap_or_else(|| one_line(key))
}

fn coded_entry(topic: &str, policy: &str, code: Code) -> Option<String> {
    entry(topic, policy, &[("code", code.to_string().into()), ("nodes", code.n().into())])
}

/// The name of the store that `trial` measures, unless it has a policy.
fn other_store(trial: &Parameters) -> Option<String> {
    match trial.own_store_name() {
        Some(name) => Some(policy_name(&name)),
        None => Some(policy_name(trial.external_store()?.name())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::config::NamedPolicy;
    use std::collections::BTreeSet;

    #[test]
    fn every_policy_has_a_name_of_its_own() {
        let code = "3+2".parse().unwrap();
        let mut names = BTreeSet::new();
        for policy in NamedPolicy::all() {
            assert!(names.insert(coded_entry("system", policy.name(), code).unwrap()), "{policy}");
            assert!(entry("policy", policy.name(), &[]).is_some(), "{policy}");
        }
    }

    #[test]
    fn a_system_is_named_with_its_code_or_its_replicas() {
        assert_eq!(system_name(&Parameters::default()), "EC 3+2");
        assert_eq!(coded_system_name("chain", "1+4"), "Chain replication (5x)");
        assert_eq!(code_name("1+2"), "Replication (3x)");
        assert_eq!(coded_system_name("cautious", "4+3"), "EC 4+3 (cautious)");
        assert_eq!(coded_system_name("cautious", "1+6"), "Replication (7x, cautious)");
    }

    #[test]
    fn a_sentence_names_a_system_with_its_route() {
        assert_eq!(coded_system_in_sentence("replicate", "1+6"), "seven-way replication");
        assert_eq!(coded_system_in_sentence("chain", "1+6"), "chain replication");
        let trial = Parameters { write_to: WriteTo::Any, ..Parameters::default() };
        assert_eq!(system_in_sentence(&trial), "EC 3+2 with any-node writes");
    }
}
