//! Parameters of a trial that have a few fixed values.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What a trial measures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum TrialKind {
    /// A fresh cluster of processes under load.
    #[default]
    Cluster,
    /// The erasure code alone, in this process.
    Codec,
    /// Failover of a fresh cluster whose leaders are killed one after the other (E9).
    Failover,
    /// The highest offered load of a fresh cluster that holds a latency objective (E11).
    Capacity,
    /// Repair of killed followers that return after all records were overwritten (E10).
    Rejoin,
    /// Repair of a cluster whose followers are lost, each replaced by a new node (E10).
    Replace,
}

/// The execution environment of a trial.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum TrialTarget {
    /// Real processes, on this machine or on others.
    #[default]
    Processes,
    /// A cluster in virtual time; its results are marked as simulated.
    Sim,
}

/// The machines of a simulated trial's nodes. For real trials, the value is always `Shared`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum PlacementKind {
    /// All nodes on one machine, as in the real trials that validate the simulation.
    #[default]
    Shared,
    /// Each node on its own machine.
    Apart,
}

/// The nodes that clients reach during a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum ClientSide {
    /// All nodes: a partition affects only the network between nodes.
    #[default]
    Both,
    /// Only the nodes on the smaller side.
    Minority,
    /// Only the nodes on the larger side.
    Majority,
}

impl ClientSide {
    pub(crate) const fn operation_timeout(self) -> Duration {
        match self {
            Self::Both => Duration::from_secs(30),
            Self::Minority | Self::Majority => Duration::from_secs(1),
        }
    }
}

/// Protection of datagrams on the network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum TransportKind {
    /// Datagrams are not sealed.
    #[default]
    Plain,
    /// Datagrams are sealed with keys that the trial makes.
    Sealed,
}

impl TransportKind {
    /// True if datagrams are not sealed. A configuration omits this value, so that results without
    /// this parameter keep their ids.
    #[allow(clippy::trivially_copy_pass_by_ref)] // serde passes a reference.
    pub fn is_plain(&self) -> bool {
        *self == Self::Plain
    }
}

/// What a cluster has in common with its baseline, beside the conditions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub enum BaselineBy {
    /// The number of nodes.
    Nodes,
    /// The number of failures that it tolerates.
    Tolerance,
    /// Nothing: clusters of all sizes have the same baseline.
    Name,
}

/// What limits the rate of a trial's links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub enum Shaper {
    /// The nodes themselves.
    Emulator,
    /// Linux's traffic control, in network namespaces of the trial's own. It needs root or user
    /// namespaces.
    Kernel,
}
