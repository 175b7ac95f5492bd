//! Introduces the systems of a run to a reader who does not know them.

use crate::analysis::scope::Scope;
use crate::figures::{Figure, Mechanism};
use crate::format::marks::Mark;
use crate::format::{listed, number_text};
use crate::names::condition_text;
use crate::text::caption::{self, setup::definition};
use crate::trials::peak_metric;
use distkv_core::types::Code;
use distkv_experiment::language::{find, in_english};
use distkv_experiment::terms::{code_name, coded_system_in_sentence, policy_name};
use distkv_experiment::{Experiment, text};
use std::collections::BTreeSet;

/// All that the introduction is made from.
pub struct Introduction<'a> {
    pub scope: &'a Scope,
    /// What the sections in the run's own setting cover. The examples are taken from these.
    pub usual: &'a Scope,
    /// The policy under evaluation, if a study names one.
    pub system: Option<&'a str>,
    pub figures: &'a [&'a Figure],
}

/// One sentence on what the run compares, which explains the name of its code.
pub fn summary(scope: &Scope) -> String {
    match scope.usual_code() {
        Some(code) if scope.has_replication() => about_code("summary-of-comparison", code),
        Some(code) => about_code("summary-of-coding", code),
        None if scope.policies.is_empty() => text!("summary-of-harness"),
        None => text!("summary-of-store"),
    }
}

/// The sentence on the default point of `experiments`, unless they have none or were moved from it.
pub fn default_point<'a>(experiments: impl Iterator<Item = &'a Experiment>) -> Option<String> {
    let following: Vec<_> = experiments.filter(|found| !found.setting.is_empty()).collect();
    let setting = &following.first()?.setting;
    let value = |key: &str| serde_json::to_value(setting.get(key)?).ok();
    let is_shared = value("links").is_some_and(|links| links == "shared");
    let has_limit = value("rate_mbit")?.as_f64()? > 0.0 && !is_shared;
    let mut overrides = following.iter().flat_map(|found| &found.overridden);
    let is_of_point = |set: &String| {
        ["code", "nodes", "value", "rate", "links", "workload"]
            .iter()
            .any(|key| set.starts_with(key))
    };
    if !has_limit || overrides.any(is_of_point) {
        return None;
    }
    let nodes = value("code")?.as_str()?.parse::<Code>().ok()?.n();
    let conditions = [
        condition_text("nodes", &nodes.into()),
        condition_text("value_bytes", &value("value_bytes")?),
        condition_text("rate_mbit", &value("rate_mbit")?),
    ];
    Some(text!("method-default", conditions = listed(&conditions)))
}

impl Introduction<'_> {
    /// The sentences on what is compared.
    pub fn opening(&self) -> Vec<String> {
        let scope = self.scope;
        let id = if scope.policies.is_empty() {
            "introduction-of-harness"
        } else if scope.has_replication() && scope.code_count() > 0 {
            "introduction-of-comparison"
        } else {
            "introduction-of-store"
        };
        let mut sentences = vec![text!(id, citation = Mark::Citation.on("lamport1998"))];
        let Some(code) = self.usual.usual_code().or_else(|| scope.usual_code()) else {
            return sentences;
        };
        sentences.push(about_code("introduction-code", code));
        if scope.code_count() > 1 {
            sentences.push(text!("introduction-other-codes"));
        }
        sentences
    }

    /// The sentences on the systems that were measured.
    pub fn systems(&self) -> Vec<String> {
        let mut sentences = self.policies();
        let mechanisms: BTreeSet<Mechanism> =
            self.figures.iter().flat_map(|figure| figure.origin().mechanisms).collect();
        for mechanism in mechanisms {
            if mechanism == Mechanism::AnyNodeWrites {
                sentences.push(text!("introduction-leader-writes"));
            }
            sentences.push(caption::sentences(&[definition(mechanism)]));
        }
        if !self.scope.other_stores.is_empty() {
            let stores: Vec<&String> = self.scope.other_stores.iter().collect();
            sentences.push(text!("introduction-other-stores", stores = listed(&stores)));
        }
        sentences
    }

    /// The sentences on how the systems were measured.
    pub fn method(&self) -> Vec<String> {
        let mut sentences = vec![text!("method-trials")];
        if self
            .figures
            .iter()
            .flat_map(|figure| &figure.panels)
            .any(|panel| panel.metric == peak_metric())
        {
            sentences.push(text!("method-peaks"));
        }
        if self.scope.has_any_node_reads {
            sentences.push(text!("method-reads"));
        }
        if self.scope.has_workloads {
            sentences.push(text!("method-workloads", citation = Mark::Citation.on("cooper2010")));
        }
        sentences.push(text!("method-bottlenecks"));
        sentences
    }

    fn code_of(&self, policy: &str) -> Option<Code> {
        self.usual.code_of(policy).or_else(|| self.scope.code_of(policy))
    }

    fn policies(&self) -> Vec<String> {
        let policies = &self.scope.policies;
        let mut sentences = Vec::new();
        if policies.contains("replicate") {
            let replication = self.name_of("replicate");
            sentences.push(text!("introduction-replicate", replication = replication));
        }
        if policies.contains("chain") {
            sentences
                .push(text!("introduction-chain", citation = Mark::Citation.on("vanrenesse2004")));
        }
        if let Some(code) = self.code_of("craft")
            && code.k() > 1
        {
            let (code, citation) = (code_name(&code.to_string()), Mark::Citation.on("wang2020"));
            sentences.push(text!("introduction-craft", code = code, citation = citation));
        }
        let sources = [("crossword", "hu2025"), ("flexraft", "zhang2023"), ("rs-paxos", "mu2014")];
        let published: Vec<String> = sources
            .into_iter()
            .filter(|(policy, _)| policies.contains(*policy))
            .map(|(policy, key)| {
                text!(&format!("introduction-source-{policy}"), citation = Mark::Citation.on(key))
            })
            .collect();
        if !published.is_empty() {
            sentences.push(text!("introduction-published", systems = listed(&published)));
        }
        for policy in policies.iter().filter(|policy| is_own(policy)) {
            let (name, system) = (policy_name(policy), self.name_of(policy));
            sentences.push(text!("introduction-own-policy", policy = name, system = system));
        }
        if let Some(policy) = self.system.filter(|policy| policies.contains(*policy)) {
            sentences.push(text!("introduction-evaluated", system = self.name_of(policy)));
        }
        sentences
    }

    /// The name of the system that `policy` is in most sections.
    fn name_of(&self, policy: &str) -> String {
        let code = self.code_of(policy).map(|code| code.to_string());
        coded_system_in_sentence(policy, &code.unwrap_or_default())
    }
}

/// True for a policy that a user has added.
fn is_own(policy: &str) -> bool {
    in_english(|| find(&format!("policy-{policy}"), &[])).is_none()
}

/// The entry `id`, which explains `code`.
fn about_code(id: &str, code: Code) -> String {
    let parity = code.n() - code.k();
    text!(
        id,
        code = code_name(&code.to_string()),
        data = text!("introduction-count", count = code.k()),
        parity = text!("introduction-count", count = parity),
        parity_count = parity,
        citation = Mark::Citation.on("reed1960"),
        overhead = number_text(f64::from(code.n()) / f64::from(code.k())),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trials::Trial;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;

    #[test]
    fn a_policy_of_the_user_is_introduced_and_no_system_that_was_not_measured() {
        let parameters = Parameters {
            policy: "cautious".to_owned(),
            code: "4+3".to_owned(),
            nodes: 7,
            ..Parameters::default()
        };
        let scope = &Scope::new(&[Trial::new(sample("X", 0, parameters, 900))]);
        let introduction =
            Introduction { scope, usual: scope, system: Some("cautious"), figures: &[] };
        let [policy, system] = introduction.systems().try_into().unwrap();
        assert!(policy.contains("our own policy cautious"), "{policy}");
        assert_eq!(system, "The system under evaluation is EC 4+3 (cautious).");
    }
}
