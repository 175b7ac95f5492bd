//! The families of policies: their codes and quorums, and which combinations are refused.
//!
//! A policy picks the code and the assignment for each value. When a value is chosen depends only
//! on the prepare quorum Q1 and k, for all policies alike. Source: RS-Paxos (HPDC 2014), CRaft
//! (FAST 2020), Crossword (arXiv:2509.07157).

use super::ConfigError;
use crate::types::Code;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// A family of policies, which fixes the quorums, and the policy of the same name. Logs and messages
/// hold its number. [`NamedPolicy`](super::NamedPolicy) has all policies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Policy {
    /// Full copies and majority quorums.
    Replicate,
    /// One shard per node and a larger prepare quorum; tolerates floor((N-k)/2) failures.
    RsPaxos,
    /// One shard per node, and full copies when too few nodes are alive. The prepare quorum is a
    /// majority, or k nodes if that is more.
    Craft,
    /// k = F + 1, a majority prepare quorum, and c consecutive shards per node. c is set for each
    /// value from its size and the measured links, and grows when nodes fail.
    Crossword,
    /// Full copies of values below a size. Of larger ones each node is sent one shard, and more
    /// while nodes are slow or missing. The prepare quorum is that of `craft`.
    Hybrid,
}

impl Policy {
    /// The policy of new clusters. It waits for no slow node, and saves links and disks where
    /// values are large.
    pub const DEFAULT: Self = Self::Hybrid;

    /// All families.
    pub const ALL: [Self; 5] =
        [Self::Replicate, Self::RsPaxos, Self::Craft, Self::Crossword, Self::Hybrid];

    /// Its name in files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Replicate => "replicate",
            Self::RsPaxos => "rs-paxos",
            Self::Craft => "craft",
            Self::Crossword => "crossword",
            Self::Hybrid => "hybrid",
        }
    }

    /// True if a node may be sent more than its home shard, so that fewer nodes suffice.
    pub const fn grows_assignments(self) -> bool {
        match self {
            Self::Craft | Self::Crossword | Self::Hybrid => true,
            Self::Replicate | Self::RsPaxos => false,
        }
    }

    /// True if the shards that each node is sent follow the measured delays of the nodes.
    pub const fn is_adaptive(self) -> bool {
        match self {
            Self::Crossword | Self::Hybrid => true,
            Self::Replicate | Self::RsPaxos | Self::Craft => false,
        }
    }

    /// The default k in a cluster of `nodes`.
    pub const fn default_k(self, nodes: u32) -> u32 {
        match self {
            Self::Replicate => 1,
            Self::RsPaxos | Self::Craft | Self::Crossword | Self::Hybrid => failures(nodes) + 1,
        }
    }

    /// The largest k that [`default_code`] picks in a cluster of `nodes`; `None` if k is always
    /// [`Self::default_k`]. `craft` and `hybrid` also take a larger k, which tolerates fewer
    /// failures than a majority would.
    pub const fn largest_k(self, nodes: u32) -> Option<u32> {
        match self {
            Self::Replicate | Self::Crossword => None,
            Self::RsPaxos => Some(nodes),
            Self::Craft | Self::Hybrid => Some(failures(nodes) + 1),
        }
    }
}

/// The default code for a cluster of `nodes`. It keeps `k` up to [`Policy::largest_k`], so that old
/// and new values need equally many nodes.
pub fn default_code(policy: Policy, k: u8, nodes: u8) -> Result<Code, ConfigError> {
    let count = u32::from(nodes);
    let largest = policy.largest_k(count);
    let k = largest.map_or(policy.default_k(count), |largest| largest.min(k.into()));
    let k = u8::try_from(k).unwrap_or(u8::MAX);
    Code::new(k, nodes.saturating_sub(k))
        .map_err(|error| ConfigError::Value { key: "code", problem: error.to_string() })
}

/// F, the number of failures that majorities tolerate.
const fn failures(nodes: u32) -> u32 {
    nodes.saturating_sub(1) / 2
}

/// The quorum sizes of a configuration epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Quorums {
    /// Number of nodes, N.
    pub nodes: u32,
    /// The prepare quorum, Q1.
    pub prepare: u32,
    /// Acknowledgements that choose a value when each node holds one shard.
    pub accept: u32,
    /// Nodes that must be alive for progress, in the policy's best fallback.
    pub working: u32,
    /// Number of failures tolerated.
    pub tolerated: u32,
}

impl Quorums {
    /// The quorums of `policy` with `code` in a cluster of `nodes`.
    pub fn of(policy: Policy, code: Code, nodes: u32) -> Self {
        let majority = nodes / 2 + 1;
        let k = u32::from(code.k());
        let prepare = match policy {
            Policy::Replicate | Policy::Crossword => majority,
            // The home shards of any prepare quorum must rebuild a value.
            Policy::Craft | Policy::Hybrid => majority.max(k),
            Policy::RsPaxos => (nodes + k).div_ceil(2),
        };
        // k single shards remain after any N - Q1 acceptors are lost.
        let accept = k + nodes.saturating_sub(prepare);
        let working = if policy.grows_assignments() { prepare } else { prepare.max(accept) };
        Self { nodes, prepare, accept, working, tolerated: nodes.saturating_sub(working) }
    }

    /// Acknowledgements that choose a value of `k` when each node is sent `c` consecutive shards
    /// from its home on. Any a nodes cover at least a + c - 1 shards, and N - Q1 of the nodes may
    /// be lost.
    pub const fn acks_needed(&self, k: u32, c: u32) -> u32 {
        self.nodes - self.prepare + 1 + k.saturating_sub(c)
    }
}

/// Refuses unsafe combinations and names the inequality that fails.
pub(super) fn check(policy: Policy, code: Code, nodes: u32) -> Result<(), ConfigError> {
    let (k, q) = (u32::from(code.k()), Quorums::of(policy, code, nodes));
    let f = failures(nodes);
    let unsafe_because =
        |inequality: String, advice: String| Err(ConfigError::Unsafe { inequality, advice });
    match policy {
        Policy::Replicate => Ok(()),
        Policy::RsPaxos if q.prepare + q.accept < q.nodes + k || q.accept > q.nodes => {
            unsafe_because(
                format!("Q1 + Q2 - N >= k fails: {} + {} - {nodes} < {k}", q.prepare, q.accept),
                "use a smaller k".to_owned(),
            )
        }
        Policy::Crossword if k != f + 1 => unsafe_because(
            format!("crossword needs k = F + 1: {k} is not {f} + 1 with N = {nodes}"),
            format!("use the code {}+{} or the policy craft", f + 1, nodes - f - 1),
        ),
        Policy::RsPaxos | Policy::Craft | Policy::Crossword | Policy::Hybrid => Ok(()),
    }
}

impl fmt::Display for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Policy {
    type Err = ConfigError;

    fn from_str(text: &str) -> Result<Self, ConfigError> {
        Self::ALL.into_iter().find(|policy| policy.name() == text).ok_or_else(|| {
            let names = Self::ALL.map(Self::name).join(", ");
            ConfigError::Policy { text: text.to_owned(), names }
        })
    }
}
