//! The policies by name: which code a new value gets, and how many shards each node is sent.
//!
//! A policy is a file with a function `pick`, and a row in [`TABLE`]. It decides only what a leader
//! sends. Its family fixes the quorums, and what counts as chosen follows from the acknowledgements
//! (rule 8). So a bad policy is slow, but loses no value.

mod craft;
mod crossword;
pub(crate) mod delay_model;
mod flexraft;
mod hybrid;
mod random;
mod replicate;
mod rs_paxos;

pub(crate) use crossword::has_steps;

use super::{ConfigError, EpochConfig, Policy, Quorums};
use crate::types::{Code, NodeSet};
use delay_model::DelayModel;
use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// The first row of each family is the policy of the same name.
const TABLE: &[Row] = &[
    Row { name: "replicate", family: Policy::Replicate, pick: replicate::pick },
    Row { name: "rs-paxos", family: Policy::RsPaxos, pick: rs_paxos::pick },
    Row { name: "craft", family: Policy::Craft, pick: craft::pick },
    Row { name: "crossword", family: Policy::Crossword, pick: crossword::pick },
    Row { name: "hybrid", family: Policy::Hybrid, pick: hybrid::pick },
    Row { name: "flexraft", family: Policy::Craft, pick: flexraft::pick },
    Row { name: CHAIN, family: Policy::Replicate, pick: replicate::pick },
    Row { name: random::NAME, family: Policy::Hybrid, pick: random::pick },
];

/// Full copies on the route of `paxos/leader/chain.rs`.
const CHAIN: &str = "chain";

struct Row {
    name: &'static str,
    family: Policy,
    /// Spreads a value of so many bytes, which are at least one.
    pick: fn(&PolicyInput<'_>, usize) -> Pick,
}

/// Any policy that this program has. It is parsed from its name, and stored as that.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct NamedPolicy(usize);

/// What a policy may look at.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PolicyInput<'a> {
    pub(crate) epoch: &'a EpochConfig,
    pub(crate) quorums: Quorums,
    /// The members that can accept a value now, the leader included.
    pub(crate) alive: NodeSet,
    /// The sum of the payloads in flight.
    pub(crate) in_flight_bytes: usize,
    /// The delays of the nodes, which only the families `crossword` and `hybrid` measure.
    pub(crate) delays: &'a DelayModel,
}

/// How one value is spread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pick {
    pub(crate) code: Code,
    /// The shards for each node. The leader sends more if too few nodes are alive for that.
    pub(crate) c: u8,
}

impl NamedPolicy {
    /// All policies, except the one that only tests have a use for.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        (0..TABLE.len()).map(Self).filter(|policy| policy.name() != random::NAME)
    }

    /// Its name in files and on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        TABLE[self.0].name
    }

    /// The family, which fixes its quorums and the codes that it allows.
    #[must_use]
    pub const fn family(self) -> Policy {
        TABLE[self.0].family
    }

    /// True if followers pass its values on, so that the leader sends each once.
    #[doc(hidden)]
    #[must_use]
    pub fn is_relayed(self) -> bool {
        self.name() == CHAIN
    }

    /// The name that is stored beside the family; `None` if the family says it all.
    pub(crate) fn own_name(self) -> Option<&'static str> {
        Some(self.name()).filter(|name| *name != self.family().name())
    }

    /// The policy `name` of `family`. A program without it takes the family's own, which is safe.
    pub(crate) fn of(family: Policy, name: Option<&str>) -> Self {
        let named = name.and_then(Self::find).filter(|policy| policy.family() == family);
        named.unwrap_or_else(|| family.into())
    }

    /// Spreads a new value. Whatever the policy asks for, the code has a shard for each node and at
    /// most the epoch's k, so that every prepare quorum can rebuild the value.
    pub(crate) fn pick(self, input: &PolicyInput<'_>, payload_bytes: usize) -> Pick {
        if payload_bytes == 0 {
            return replicate::pick(input, 0);
        }
        let wanted = (TABLE[self.0].pick)(input, payload_bytes);
        let code = input.code_with(wanted.code.k().into());
        Pick { code, c: wanted.c.clamp(1, code.k()) }
    }

    fn find(name: &str) -> Option<Self> {
        TABLE.iter().position(|row| row.name == name).map(Self)
    }
}

impl PolicyInput<'_> {
    /// The code with `k` data shards, or with the nearest number that the epoch allows.
    fn code_with(&self, k: u32) -> Code {
        let k = u8::try_from(k).unwrap_or(u8::MAX).clamp(1, self.epoch.code.k());
        Code::new(k, self.epoch.nodes - k).unwrap_or(self.epoch.code)
    }
}

/// The smallest c with which the nodes alive can choose a value of `code`; k if no c suffices.
pub(crate) fn least_c(input: &PolicyInput<'_>, code: Code) -> u8 {
    let alive = input.alive.count();
    let enough = |c: &u8| input.quorums.acks_needed(u32::from(code.k()), u32::from(*c)) <= alive;
    (1..=code.k()).find(enough).unwrap_or(code.k())
}

impl From<Policy> for NamedPolicy {
    fn from(family: Policy) -> Self {
        Self(TABLE.iter().position(|row| row.family == family).expect("each family has a row"))
    }
}

impl FromStr for NamedPolicy {
    type Err = ConfigError;

    fn from_str(text: &str) -> Result<Self, ConfigError> {
        Self::find(text).ok_or_else(|| {
            let names = Self::all().map(Self::name).collect::<Vec<_>>().join(", ");
            ConfigError::Policy { text: text.to_owned(), names }
        })
    }
}

crate::types::known_by_name!(NamedPolicy);

/// The most nodes for which the choice rule decides overlapping shards exactly, by trying.
pub(crate) const EXACT_NODES_MAX: usize = 12;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_each_family_begins_with_its_own_policy() {
        for policy in NamedPolicy::all() {
            assert_eq!(policy.name().parse(), Ok(policy));
            assert_eq!(NamedPolicy::from(policy.family()).name(), policy.family().name());
        }
        assert_eq!(NamedPolicy::of(Policy::Craft, Some("of-a-fork")), Policy::Craft.into());
    }
}
