//! The network of a timed cluster: the links between nodes, those of the client, and a partition.

use super::TimedConfig;
use distkv_core::netem::{CardConfig, CardOverride, LinkConfig, LinkOverride, NetemConfig};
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

/// The links of nodes and of the client are as configured, with the delay of the wire. Cut links are
/// down.
pub(super) fn network(
    config: &TimedConfig,
    partition: &PartitionSides,
    (client, client_link): (SocketAddr, &LinkConfig),
) -> NetemConfig {
    let wire = LinkConfig { delay_ms: config.costs.wire_us / 1e3, ..LinkConfig::default() };
    let between =
        LinkConfig { delay_ms: config.link.delay_ms + wire.delay_ms, ..config.link.clone() };
    let members = &config.cluster.members;
    let pairs = members.iter().flat_map(|from| members.iter().map(move |to| (from, to)));
    let links = pairs.filter(|(from, to)| from.id != to.id).map(|(from, to)| LinkOverride {
        from: Some(from.address),
        to: Some(to.address),
        link: LinkConfig {
            down: partition.side.contains(&from.id) != partition.side.contains(&to.id),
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

    NetemConfig {
        links: links.chain(ends).collect(),
        link: wire.clone(),
        card: crate::scenario::card(&config.cluster, config.rate_mbit),
        cards: vec![CardOverride { node: client, card: CardConfig::default() }],
        max_queued_bytes: 4 << 30,
        ..NetemConfig::default()
    }
}
