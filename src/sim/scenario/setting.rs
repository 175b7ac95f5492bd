//! Settings in which the cluster file of one node differs from the others' for a time.

use super::address_of;
use distkv_core::config::{ClusterConfig, Member, Policy, default_code};
use distkv_core::types::{NODES_MAX, NodeId};
use serde::{Deserialize, Serialize};

/// A setting of a cluster file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Setting {
    /// `backend`.
    #[default]
    Backend,
    /// `policy`, and `code` if the other policy needs another one.
    Policy,
    /// `limits.value_bytes`.
    ValueBytes,
    /// `timing.lease_ms`.
    Lease,
    /// `timing.heartbeat_ms`, which each node may choose.
    Heartbeat,
    /// The list of nodes, without its second half.
    FewerNodes,
    /// The list of nodes, with one that does not exist.
    MoreNodes,
    /// `durability = "memory"`.
    Memory,
    /// `durability = "sync"` where the others have `os`. Each node may choose between these.
    Sync,
}

impl Setting {
    /// All of them.
    pub const ALL: [Self; 9] = [
        Self::Backend,
        Self::Policy,
        Self::ValueBytes,
        Self::Lease,
        Self::Heartbeat,
        Self::FewerNodes,
        Self::MoreNodes,
        Self::Memory,
        Self::Sync,
    ];

    /// True if nodes with different values must refuse each other (rule 18).
    pub(crate) const fn is_agreed(self) -> bool {
        match self {
            Self::Backend
            | Self::Policy
            | Self::ValueBytes
            | Self::Lease
            | Self::FewerNodes
            | Self::MoreNodes
            | Self::Memory => true,
            Self::Heartbeat | Self::Sync => false,
        }
    }

    /// True if the node compares this setting of the file with the one that its directory keeps.
    /// Older directories keep none, so peers must find the other differences. A list of a single
    /// node leaves no peer that could refuse the node.
    pub(crate) const fn is_kept(self) -> bool {
        match self {
            Self::FewerNodes | Self::Memory | Self::Sync => true,
            Self::Backend
            | Self::Policy
            | Self::ValueBytes
            | Self::Lease
            | Self::Heartbeat
            | Self::MoreNodes => false,
        }
    }

    /// The name of the fault, for the totals.
    pub(crate) const fn kind(self) -> &'static str {
        match self {
            Self::Backend => "another backend in a cluster file",
            Self::Policy => "another policy in a cluster file",
            Self::ValueBytes => "another bound on values in a cluster file",
            Self::Lease => "another lease in a cluster file",
            Self::Heartbeat => "another heartbeat in a cluster file",
            Self::FewerNodes => "fewer nodes in a cluster file",
            Self::MoreNodes => "more nodes in a cluster file",
            Self::Memory => "durability memory in a cluster file",
            Self::Sync => "durability sync in a cluster file",
        }
    }

    /// Gives the setting another valid value.
    pub(crate) fn change(self, file: &mut ClusterConfig) {
        let (limits, timing) = (&mut file.limits, &mut file.timing);
        match self {
            Self::Backend => {
                let is_first = file.backend == "reed-solomon-erasure";
                let backend = if is_first { "rusty-erasure" } else { "reed-solomon-erasure" };
                backend.clone_into(&mut file.backend);
            }
            Self::Policy => {
                let is_replicated = file.policy == Policy::Replicate;
                file.policy = if is_replicated { Policy::RsPaxos } else { Policy::Replicate };
                fit_code(file);
            }
            Self::ValueBytes => limits.value_bytes -= 1,
            Self::Lease => {
                timing.lease_ms = if timing.lease_ms == 0 { timing.election_ms } else { 0 };
            }
            Self::Heartbeat => timing.heartbeat_ms = (timing.heartbeat_ms / 2).max(1),
            Self::FewerNodes => {
                let left = file.members.len().div_ceil(2);
                file.members.truncate(left);
                fit_code(file);
            }
            Self::MoreNodes => {
                let is_free = |id: &u8| file.members.iter().all(|member| member.id.0 != *id);
                let id = (0..NODES_MAX).rev().find(is_free).expect("few nodes and many ids");
                let address = address_of(file.members.len());
                file.members.push(Member { id: NodeId(id), address });
                file.members.sort_by_key(|member| member.id);
                fit_code(file);
            }
            Self::Memory => "memory".clone_into(&mut file.durability),
            Self::Sync => "sync".clone_into(&mut file.durability),
        }
    }
}

/// Gives the file a code for its policy and its number of nodes.
fn fit_code(file: &mut ClusterConfig) {
    let nodes = u8::try_from(file.members.len()).unwrap_or(u8::MAX);
    file.code = default_code(file.policy, file.code.k(), nodes).unwrap_or(file.code);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Scenario;
    use distkv_core::config::Agreed;

    #[test]
    fn another_value_is_valid_and_differs_where_all_must_agree() {
        for seed in 0..200 {
            let mut own = Scenario::draw(seed).cluster;
            // A single node cannot be missing.
            if own.members.len() == 1 {
                continue;
            }
            "os".clone_into(&mut own.durability);
            for setting in Setting::ALL {
                let mut other = own.clone();
                setting.change(&mut other);
                assert_ne!(own, other, "{setting:?} in seed {seed}");
                let (here, there) = (Agreed::of(&other), Agreed::of(&own));
                let difference = here.difference(&there);
                assert_eq!(difference.is_some(), setting.is_agreed(), "{difference:?}");
                if setting.is_kept() {
                    assert_eq!(here.misfit(&there), difference, "{setting:?}");
                }
                let checked = other.checked();
                assert!(checked.is_ok(), "{setting:?} in seed {seed}: {checked:?}");
            }
        }
    }
}
