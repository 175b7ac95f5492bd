//! The utilisation of links, as the counters of a run show it.

use super::cost::CostModel;
use super::quantity;
use super::result::{NodeResources, PhaseResult};
use super::trial::Parameters;
use distkv_core::netem::LinkModel;
use std::fmt;

/// Cores of the machine that a simulation's nodes share.
pub(crate) const SHARED_CORES: u32 = 2;
/// From this utilisation on, a resource is saturated.
pub(crate) const FULL: f64 = 0.8;
/// Links count as equally busy if one has at least this share of the other's utilisation.
const ALIKE: f64 = 0.9;

/// The utilisation of a node's link in each direction.
#[derive(Clone, Copy, Debug)]
pub(super) struct NodeLink {
    /// None in another store, which does not name its leader.
    pub is_leader: Option<bool>,
    pub outbound: f64,
    pub inbound: f64,
}

/// The links with the highest utilisation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BusiestLinks {
    /// The link that all nodes and clients share.
    Shared,
    /// The link of the leader alone.
    Leader(Direction),
    /// The link of a single follower.
    Follower(Direction),
    /// The links of so many nodes.
    Nodes(usize, Direction),
}

/// A direction of a node's link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// From the node.
    Outbound,
    /// To the node.
    Inbound,
    /// Both directions alike.
    Both,
}

impl NodeLink {
    fn busier(self) -> f64 {
        self.outbound.max(self.inbound)
    }
}

impl BusiestLinks {
    pub(super) fn among(links: &[NodeLink]) -> Self {
        let least = ALIKE * links.iter().map(|link| link.busier()).fold(0.0, f64::max);
        let busiest: Vec<&NodeLink> = links.iter().filter(|link| link.busier() >= least).collect();
        let direction = match (
            busiest.iter().any(|link| link.outbound >= least),
            busiest.iter().any(|link| link.inbound >= least),
        ) {
            (true, true) => Direction::Both,
            (true, false) => Direction::Outbound,
            (false, _) => Direction::Inbound,
        };
        match busiest[..] {
            [NodeLink { is_leader: Some(true), .. }] => Self::Leader(direction),
            [NodeLink { is_leader: Some(false), .. }] => Self::Follower(direction),
            _ => Self::Nodes(busiest.len(), direction),
        }
    }

    /// None for the shared link.
    pub const fn direction(self) -> Option<Direction> {
        match self {
            Self::Shared => None,
            Self::Leader(direction) | Self::Follower(direction) | Self::Nodes(_, direction) => {
                Some(direction)
            }
        }
    }
}

impl fmt::Display for BusiestLinks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Shared => f.write_str("shared link"),
            Self::Leader(direction) => write!(f, "leader's link, {direction}"),
            Self::Follower(direction) => write!(f, "follower's link, {direction}"),
            Self::Nodes(1, direction) => write!(f, "one node's link, {direction}"),
            Self::Nodes(count, direction) => write!(f, "{count} nodes' links, {direction}"),
        }
    }
}

impl fmt::Display for Direction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Outbound => "out",
            Self::Inbound => "in",
            Self::Both => "both",
        })
    }
}

/// The utilisation of the busiest link in a `run` of `trial`, and the links that have it; None
/// without a bandwidth limit.
pub(crate) fn link_use(trial: &Parameters, run: &PhaseResult) -> Option<(f64, BusiestLinks)> {
    if trial.link_model()? == LinkModel::Shared {
        let bytes = busiest_bytes(trial, run)?;
        return Some((link_share(bytes, trial.rate_mbit, run), BusiestLinks::Shared));
    }
    // A slow follower that no write waits for falls behind, and limits nothing.
    let needed_share = CostModel::new(trial).map_or(0.0, |model| model.needed_rate_share());
    let needed = linked(run)
        .filter(|node| node.leader || trial.rate_share(node.node as usize) >= needed_share);
    let links: Vec<NodeLink> = needed.filter_map(|node| node_link(trial, run, node)).collect();
    Some((links.iter().map(|link| link.busier()).reduce(f64::max)?, BusiestLinks::among(&links)))
}

/// The bytes on the shared link, or else the most that a node has sent or received.
pub(super) fn busiest_bytes(trial: &Parameters, run: &PhaseResult) -> Option<f64> {
    let bytes = linked(run).map(|node| wire_bytes(trial, run, node));
    match trial.link_model() {
        // The kernel counts the links of other stores, with the clients' bytes.
        Some(LinkModel::Shared) if !trial.measures_distkv() => {
            bytes.map(|[_, received]| received).reduce(f64::max)
        }
        Some(LinkModel::Shared) => {
            Some(bytes.map(|[sent, _]| sent).sum::<f64>() + run.user_bytes_written as f64)
        }
        Some(LinkModel::Egress) => bytes.map(|[sent, _]| sent).reduce(f64::max),
        Some(_) | None => bytes.flatten().reduce(f64::max),
    }
}

/// The utilisation of the link of `node`; None without a bandwidth limit.
pub(super) fn node_link(
    trial: &Parameters,
    run: &PhaseResult,
    node: &NodeResources,
) -> Option<NodeLink> {
    let is_egress = trial.link_model()? == LinkModel::Egress;
    let mbit = trial.rate_mbit * trial.rate_share(node.node as usize);
    let [outbound, inbound] = wire_bytes(trial, run, node).map(|b| link_share(b, mbit, run));
    let is_leader = trial.measures_distkv().then_some(node.leader);
    Some(NodeLink { is_leader, outbound, inbound: if is_egress { 0.0 } else { inbound } })
}

/// The bytes that `node` has sent and received, including the headers that its link counts.
pub(super) fn wire_bytes(trial: &Parameters, run: &PhaseResult, node: &NodeResources) -> [f64; 2] {
    let header_bytes = trial.link_model().map_or(0, LinkModel::header_bytes) as f64;
    // A node does not count the datagrams that it receives. They have the mean size of those sent.
    let bytes: u64 = linked(run).map(|node| node.bytes_sent).sum();
    let datagrams: u64 = linked(run).map(|node| node.datagrams_sent).sum();
    let headers = datagrams as f64 * header_bytes / bytes.max(1) as f64;
    [
        node.bytes_sent as f64 + node.datagrams_sent as f64 * header_bytes,
        node.bytes_received as f64 * (1.0 + headers),
    ]
}

/// The processes that have a link of their own, and have counted its bytes.
pub(super) fn linked(run: &PhaseResult) -> impl Iterator<Item = &NodeResources> {
    run.nodes.iter().filter(|process| match process.role.as_str() {
        quantity::STORE => process.bytes_received > 0,
        role => role == quantity::NODE,
    })
}

/// Counters also cover the operations that ended after the window, so they can exceed its room.
fn link_share(bytes: f64, mbit: f64, run: &PhaseResult) -> f64 {
    (bytes / (mbit * 125e3 * run.seconds)).min(1.0)
}
