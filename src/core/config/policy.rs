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

/// A policy family, which determines the quorum sizes.
///
/// Each variant also stands for the policy of the same name. Logs and messages store the family as
/// a number. [`NamedPolicy`](super::NamedPolicy) covers all policies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Policy {
    /// Full replication with majority quorums.
    Replicate,
    /// RS-Paxos: one shard per node and an enlarged prepare quorum. It tolerates floor((N-k)/2)
    /// failures.
    RsPaxos,
    /// CRaft: one shard per node, with a fallback to full replication when too few nodes are
    /// available. The prepare quorum is a majority or k nodes, whichever is larger.
    Craft,
    /// Crossword: c consecutive shards per node, with k = F + 1 and a majority prepare quorum. The
    /// leader chooses c for each value from its size and from network measurements, and increases c
    /// when nodes fail.
    Crossword,
    /// Full replication for values below a size threshold, and one shard per node for larger
    /// values. Nodes receive additional shards while other nodes are slow or down. The prepare
    /// quorum is the same as for `craft`.
    Hybrid,
}

impl Policy {
    /// The default policy for new clusters. It does not wait for slow nodes, and it saves bandwidth
    /// and storage for large values.
    pub const DEFAULT: Self = Self::Hybrid;

    /// All policy families.
    pub const ALL: [Self; 5] =
        [Self::Replicate, Self::RsPaxos, Self::Craft, Self::Crossword, Self::Hybrid];

    /// Returns the name used in configuration files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Replicate => "replicate",
            Self::RsPaxos => "rs-paxos",
            Self::Craft => "craft",
            Self::Crossword => "crossword",
            Self::Hybrid => "hybrid",
        }
    }

    /// Returns true if a node may receive shards in addition to its home shard, so that a write
    /// needs fewer nodes.
    pub const fn grows_assignments(self) -> bool {
        match self {
            Self::Craft | Self::Crossword | Self::Hybrid => true,
            Self::Replicate | Self::RsPaxos => false,
        }
    }

    /// Returns true if the assignment of shards adapts to the measured latencies of the nodes.
    pub const fn is_adaptive(self) -> bool {
        match self {
            Self::Crossword | Self::Hybrid => true,
            Self::Replicate | Self::RsPaxos | Self::Craft => false,
        }
    }

    /// Returns the default k for a cluster of `nodes` nodes.
    pub const fn default_k(self, nodes: u32) -> u32 {
        match self {
            Self::Replicate => 1,
            Self::RsPaxos | Self::Craft | Self::Crossword | Self::Hybrid => failures(nodes) + 1,
        }
    }

    /// Returns the largest k that [`default_code`] selects for a cluster of `nodes` nodes, or
    /// `None` if k is always [`Self::default_k`].
    ///
    /// `craft` and `hybrid` also accept a larger k, but then tolerate fewer failures than majority
    /// quorums do.
    pub const fn largest_k(self, nodes: u32) -> Option<u32> {
        match self {
            Self::Replicate | Self::Crossword => None,
            Self::RsPaxos => Some(nodes),
            Self::Craft | Self::Hybrid => Some(failures(nodes) + 1),
        }
    }
}

/// Returns the default code for a cluster of `nodes` nodes.
///
/// The code retains `k` unless it exceeds [`Policy::largest_k`], so that old and new values need
/// the same number of nodes.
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
    /// Number of acknowledgements needed to choose a value when each node holds one shard.
    pub accept: u32,
    /// Minimum number of live nodes needed for progress, given the policy's fallback.
    pub working: u32,
    /// Number of node failures tolerated.
    pub tolerated: u32,
}

impl Quorums {
    /// Computes the quorum sizes for `policy` and `code` in a cluster of `nodes` nodes.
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

    /// Returns the number of acknowledgements needed to choose a value with `k` data shards when
    /// each node receives `c` consecutive shards, starting at its home shard.
    ///
    /// Any set of `a` nodes holds at least `a + c - 1` distinct shards, and N - Q1 of the nodes
    /// that acknowledged the value may fail.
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
