//! The network of a timed cluster: the links between nodes, those of the client, and a partition.

use super::TimedConfig;
use distkv_core::config::Member;
use distkv_core::netem::{
    CardConfig, CardOverride, LinkConfig, LinkModel, LinkOverride, NetemConfig, Topology,
};
use distkv_core::types::NodeId;
use std::net::SocketAddr;

/// A partition.
#[derive(Clone, Debug, Default)]
pub(super) struct PartitionSides {
    /// Nodes that are separated from the others.
    pub(super) side: Vec<NodeId>,
    /// Nodes that the client does not reach.
    pub(super) from_client: Vec<NodeId>,
}

/// What sets the links of single nodes apart, by id. An empty list sets none apart.
#[derive(Clone, Debug, Default)]
pub(super) struct UnequalNodes {
    pub(super) rate_shares: Vec<f64>,
    /// These are added to all links of a node to other nodes.
    pub(super) delays_ms: Vec<f64>,
}

/// The links of nodes and of the client are as configured, with the delay of the wire. Cut links are
/// down.
pub(super) fn network(
    config: &TimedConfig,
    (partition, unequal): (&PartitionSides, &UnequalNodes),
    (client, client_link): (SocketAddr, &LinkConfig),
) -> NetemConfig {
    let wire = LinkConfig { delay_ms: config.costs.wire_us / 1e3, ..LinkConfig::default() };
    let between =
        LinkConfig { delay_ms: config.link.delay_ms + wire.delay_ms, ..config.link.clone() };
    let of = |list: &[f64], node: &Member| list.get(usize::from(node.id.0)).copied();
    let delay_ms = |node: &Member| of(&unequal.delays_ms, node).unwrap_or(0.0);
    let own_rate_mbit = |node: &Member| {
        of(&unequal.rate_shares, node)
            .filter(|share| *share < 1.0)
            .map(|share| share * config.rate_mbit)
    };
    // In this model, only a link can limit what a node receives.
    let is_egress = Topology::of(&config.cluster).is_ok_and(|of| of.model == LinkModel::Egress);
    let members = &config.cluster.members;
    let pairs = members.iter().flat_map(|from| members.iter().map(move |to| (from, to)));
    let links = pairs.filter(|(from, to)| from.id != to.id).map(|(from, to)| LinkOverride {
        from: Some(from.address),
        to: Some(to.address),
        link: LinkConfig {
            down: partition.side.contains(&from.id) != partition.side.contains(&to.id),
            delay_ms: between.delay_ms + delay_ms(from) + delay_ms(to),
            rate_mbit: own_rate_mbit(to).filter(|_| is_egress).unwrap_or(between.rate_mbit),
            ..between.clone()
        },
    });
    let ends = members.iter().flat_map(|node| {
        let down = partition.from_client.contains(&node.id);
        let link = LinkConfig {
            down,
            delay_ms: client_link.delay_ms + wire.delay_ms,
            ..client_link.clone()
        };
        [(client, node.address), (node.address, client)].map(|(from, to)| LinkOverride {
            from: Some(from),
            to: Some(to),
            link: link.clone(),
        })
    });
    let card = |rate_mbit: f64| crate::scenario::card(&config.cluster, rate_mbit);
    let slow = members.iter().filter_map(|member| {
        Some(CardOverride { node: member.address, card: card(own_rate_mbit(member)?) })
    });
    NetemConfig {
        links: links.chain(ends).collect(),
        link: wire.clone(),
        card: card(config.rate_mbit),
        cards: slow.chain([CardOverride { node: client, card: CardConfig::default() }]).collect(),
        max_queued_bytes: 4 << 30,
        ..NetemConfig::default()
    }
}
