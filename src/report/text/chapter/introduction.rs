//! Introduces the systems of a run to a reader who does not know them.

use crate::analysis::scope::Scope;
use crate::figures::{Figure, Mechanism};
use crate::format::{listed, number_text};
use crate::names::policy_text;
use crate::text::caption::setup::definition;
use distkv_core::types::Code;
use std::collections::BTreeSet;

const STORE: &str = "DistKV, a key-value store that orders its writes with Multi-Paxos";
/// The policies that the introduction describes, and what it says of each.
const POLICIES: [(&str, &str); 3] = [
    (
        "replicate",
        "Replication stores a full copy of each value on every node, and the leader sends that \
         copy to each follower.",
    ),
    (
        "chain",
        "Chain replication also stores full copies, but each node forwards the value to the next, \
         so the leader sends it only once. It is Multi-Paxos on the route of van Renesse and \
         Schneider (OSDI 2004), not their protocol.",
    ),
    (
        "craft",
        "Erasure coding follows the protocol of CRaft (Wang et al., FAST 2020): the leader sends \
         each follower only its own shard, and sends full copies while too many nodes are down for \
         that. Unlike CRaft's leader, ours stores only a shard.",
    ),
];
/// The policies that others have published, and their citations.
const PUBLISHED_POLICIES: [(&str, &str); 3] = [
    ("crossword", "Hu et al., arXiv:2509.07157"),
    ("flexraft", "Zhang, Kang and Lee, ICPP 2023"),
    ("rs-paxos", "Mu et al., HPDC 2014"),
];

/// One sentence on what the run compares, which explains the name of its code.
pub fn summary(scope: &Scope) -> String {
    match scope.usual_code() {
        Some(code) if scope.has_replication => format!(
            "This run compares erasure coding with replication in one key-value store: EC {code} \
             {}, one shard per node, whereas replication stores a full copy on every node.",
            shards(code)
        ),
        Some(code) => format!("This run measures erasure coding: EC {code} {}.", shards(code)),
        None => format!("This run {}.", subject(scope)),
    }
}

/// The paragraphs on what is compared, and on the systems that `figures` show.
pub fn paragraphs(scope: &Scope, figures: &[&Figure]) -> Vec<String> {
    let mut opening = vec![format!("This evaluation {}.", subject(scope))];
    if let Some(code) = scope.usual_code() {
        let overhead = number_text(f64::from(code.n()) / f64::from(code.k()));
        opening.push(format!(
            "EC {code} denotes a Reed-Solomon code that {}. Each node stores one shard, and any \
             {} shards restore the value, so the shards occupy {overhead}x its size.",
            shards(code),
            count_text(code.k().into())
        ));
    }
    if scope.code_count() > 1 {
        opening.push("Other codes are named likewise.".to_owned());
    }
    let paragraphs = [opening, systems(scope, figures)].map(|sentences| sentences.join(" "));
    paragraphs.into_iter().filter(|paragraph| !paragraph.is_empty()).collect()
}

fn subject(scope: &Scope) -> String {
    if scope.policies.is_empty() {
        "uses the benchmark harness of DistKV".to_owned()
    } else if scope.has_replication && scope.code_count() > 0 {
        format!("compares erasure coding (EC) with replication in {STORE}")
    } else {
        format!("measures {STORE}")
    }
}

fn systems(scope: &Scope, figures: &[&Figure]) -> Vec<String> {
    let has = |policy: &str| scope.policies.contains(policy);
    let described = POLICIES.iter().filter(|(policy, _)| has(policy));
    let mut sentences: Vec<String> = described.map(|(_, text)| (*text).to_owned()).collect();
    let published = PUBLISHED_POLICIES.into_iter().filter(|(policy, _)| has(policy));
    let published: Vec<String> =
        published.map(|(policy, source)| format!("{} ({source})", policy_text(policy))).collect();
    if !published.is_empty() {
        sentences.push(format!("We have also implemented {} in DistKV.", listed(&published)));
    }
    let mechanisms: BTreeSet<Mechanism> =
        figures.iter().flat_map(|figure| figure.origin().mechanisms).collect();
    for mechanism in mechanisms {
        if mechanism == Mechanism::AnyNodeWrites {
            sentences.push("With leader writes, the default, clients write to the leader.".into());
        }
        sentences.push(format!("{}.", definition(mechanism)));
    }
    if !scope.other_stores.is_empty() {
        let stores: Vec<&String> = scope.other_stores.iter().collect();
        sentences.push(format!("The measurements include {}.", listed(&stores)));
    }
    sentences
}

fn shards(code: Code) -> String {
    let parity = code.n() - code.k();
    format!(
        "splits each value into {} data shards and adds {} parity {}",
        count_text(code.k().into()),
        count_text(parity.into()),
        if parity == 1 { "shard" } else { "shards" }
    )
}

fn count_text(count: usize) -> String {
    const WORDS: [&str; 10] =
        ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
    WORDS.get(count).map_or_else(|| count.to_string(), |word| (*word).to_owned())
}
