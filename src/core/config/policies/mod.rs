//! The policies by name: which code a new value gets, and how many shards each node is sent.
//!
//! A policy is a [`Definition`]: a row in the table here, or one that a program has registered. It
//! decides only what a leader sends. Its family fixes the quorums, and what counts as chosen follows
//! from the acknowledgements (rule 8). So a bad policy is slow, but loses no value.

mod craft;
mod crossword;
pub(crate) mod delay_model;
mod flexraft;
mod hybrid;
mod quorum_times;
mod random;
mod replicate;
mod rs_paxos;

pub(crate) use crossword::has_steps;

use super::{ConfigError, EpochConfig, Policy, Quorums};
use crate::time::Duration;
use crate::types::{Code, NodeSet};
use delay_model::DelayModel;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::str::FromStr;
use std::sync::OnceLock;

/// The first row of each family is the policy of the same name.
const BUILT_IN: &[Definition] = &[
    Definition::new("replicate", Policy::Replicate, replicate::pick),
    Definition::new("rs-paxos", Policy::RsPaxos, rs_paxos::pick),
    Definition { copies_to_quorum: true, ..Definition::new("craft", Policy::Craft, craft::pick) },
    Definition::new("crossword", Policy::Crossword, crossword::pick),
    Definition::new("hybrid", Policy::Hybrid, hybrid::pick),
    Definition::new("flexraft", Policy::Craft, flexraft::pick),
    Definition { is_relayed: true, ..Definition::new("chain", Policy::Replicate, replicate::pick) },
    Definition::new(random::NAME, Policy::Hybrid, random::pick),
];

static REGISTERED: OnceLock<Vec<Definition>> = OnceLock::new();

/// A policy: its name, its family, and the function that spreads each value.
#[derive(Clone, Copy, Debug)]
pub struct Definition {
    name: &'static str,
    family: Policy,
    pick: fn(&PolicyInput<'_>, usize) -> Pick,
    /// Its values take the route of `paxos/spreading/chain.rs`.
    is_relayed: bool,
    /// Only a quorum gets its full copies, and the other members get one shard each.
    copies_to_quorum: bool,
}

/// Any policy that this program has. It is parsed from its name, and stored as that.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct NamedPolicy {
    /// The place in the list of all policies, which also orders them.
    place: usize,
    definition: &'static Definition,
}

/// What a policy may look at when the leader has a new value.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct PolicyInput<'a> {
    /// The number of nodes, the cluster's code, and `hybrid_bytes`.
    pub epoch: &'a EpochConfig,
    /// The sizes of the quorums, and the number of failures tolerated.
    pub quorums: Quorums,
    /// The members that can accept a value now, the leader included.
    pub alive: NodeSet,
    /// The total length of the values that are not chosen yet.
    pub in_flight_bytes: usize,
    pub(crate) delays: &'a DelayModel,
}

/// How one value is spread over the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Pick {
    pub(crate) code: Code,
    /// The shards for each node. The leader sends more if too few nodes are alive for that.
    pub(crate) c: u8,
}

impl Definition {
    /// The policy `name`, which has lower-case letters, digits and hyphens. `family` fixes its
    /// quorums. The leader calls `pick` with the length of each new value, which is at least one.
    #[must_use]
    pub const fn new(
        name: &'static str,
        family: Policy,
        pick: fn(&PolicyInput<'_>, usize) -> Pick,
    ) -> Self {
        Self { name, family, pick, is_relayed: false, copies_to_quorum: false }
    }
}

/// Adds a program's own policies to the built-in ones. No name may be one of `reserved`.
///
/// # Errors
/// If a name is taken or malformed, or if policies were registered before.
pub fn register(own: &[Definition], reserved: &[&str]) -> Result<(), String> {
    for (place, Definition { name, .. }) in own.iter().enumerate() {
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if !name.starts_with(|c: char| c.is_ascii_lowercase()) || !name.chars().all(is_plain) {
            return Err(format!(
                "'{name}' is not a valid policy name: use lower-case letters, digits and hyphens, \
                 and begin with a letter"
            ));
        }
        let mut earlier = BUILT_IN.iter().chain(&own[..place]);
        if reserved.contains(name) || earlier.any(|other| other.name == *name) {
            return Err(format!("the name '{name}' is taken: give your policy another"));
        }
    }
    REGISTERED.set(own.to_vec()).map_err(|_| "policies can be registered only once".to_owned())
}

impl NamedPolicy {
    /// All policies, except the one that only tests have a use for.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        Self::listed().filter(|policy| policy.name() != random::NAME)
    }

    /// Its name in files and on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.definition.name
    }

    /// The family, which fixes its quorums and the codes that it allows.
    #[must_use]
    pub const fn family(self) -> Policy {
        self.definition.family
    }

    /// True if followers pass its values on, so that the leader sends each once.
    #[must_use]
    pub const fn is_relayed(self) -> bool {
        self.definition.is_relayed
    }

    /// True if only a quorum gets its full copies, and the other members get one shard each.
    #[must_use]
    pub const fn copies_to_quorum(self) -> bool {
        self.definition.copies_to_quorum
    }

    /// True if this program has added it to the built-in policies.
    #[must_use]
    pub const fn is_registered(self) -> bool {
        self.place >= BUILT_IN.len()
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
        let wanted = (self.definition.pick)(input, payload_bytes);
        let code = input.code_with(wanted.code.k().into());
        Pick { code, c: wanted.c.clamp(1, code.k()) }
    }

    pub(crate) fn find(name: &str) -> Option<Self> {
        Self::listed().find(|policy| policy.name() == name)
    }

    fn listed() -> impl Iterator<Item = Self> + Clone {
        let all = BUILT_IN.iter().chain(REGISTERED.get().into_iter().flatten());
        all.enumerate().map(|(place, definition)| Self { place, definition })
    }
}

impl PartialEq for NamedPolicy {
    fn eq(&self, other: &Self) -> bool {
        self.place == other.place
    }
}

impl Eq for NamedPolicy {}

impl PartialOrd for NamedPolicy {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for NamedPolicy {
    fn cmp(&self, other: &Self) -> Ordering {
        self.place.cmp(&other.place)
    }
}

impl Hash for NamedPolicy {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.place.hash(state);
    }
}

impl PolicyInput<'_> {
    /// Codes the value into `k` data shards, and sends each node `c` shards. A `k` of 1 means full
    /// copies. Both are cut down to what is possible: `k` to that of the cluster's code, `c` to `k`.
    #[must_use]
    pub fn spread(&self, k: u32, c: u32) -> Pick {
        Pick { code: self.code_with(k), c: u8::try_from(c).unwrap_or(u8::MAX) }
    }

    /// The expected time until the member `node` acknowledges so many bytes. Only the families
    /// `crossword` and `hybrid` measure that. It is zero in the others, and for the leader.
    #[must_use]
    pub fn expected_delay(&self, node: u8, bytes: usize) -> Duration {
        self.delays.expected(node, bytes)
    }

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
        Self::listed().find(|policy| policy.family() == family).expect("each family has a row")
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

    #[test]
    fn names_that_are_taken_or_malformed_are_not_registered() {
        let named = |name| Definition::new(name, Policy::Craft, craft::pick);
        for names in
            [["a", "chain"], ["a", "a"], ["a", "etcd"], ["a", "3+2"], ["", "a"], ["a", "B"]]
        {
            assert!(register(&names.map(named), &["etcd"]).is_err(), "{names:?}");
        }
        assert_eq!(NamedPolicy::find("a"), None);
    }
}
