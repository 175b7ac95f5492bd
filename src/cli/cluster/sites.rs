//! The options of `distkv cluster` that place its nodes at emulated sites.

use crate::cli::CliError;
use crate::config::ClusterConfig;
use crate::experiment::let_lead;
use crate::experiment::sites::{RoundTrips, SiteLayout};
use crate::netem::{Sites, Topology};
use crate::types::NodeId;
use distkv_store::client::Client;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone, Debug, clap::Args)]
pub struct SiteArgs {
    /// Emulate the distances between these sites, which the nodes take in turn, such as
    /// east-us,central-us,west-europe (see docs/regions.md)
    #[arg(long, value_name = "LIST")]
    sites: Option<String>,
    /// A table of the round trips between sites of your own [default: seven regions of a cloud]
    #[arg(long, value_name = "FILE", requires = "sites")]
    round_trips: Option<PathBuf>,
    /// Site of the node that leads at first [default: the first of --sites]
    #[arg(long, value_name = "SITE", requires = "sites")]
    leader_site: Option<String>,
    /// Site of all clients [default: the first of --sites]
    #[arg(long, value_name = "SITE", requires = "sites")]
    client_site: Option<String>,
}

impl SiteArgs {
    /// The emulated sites of the nodes of `config`, and the node that is to lead; None without --sites.
    pub(super) fn placed(&self, config: &ClusterConfig) -> Result<Option<(Sites, u8)>, CliError> {
        let Some(sites) = &self.sites else { return Ok(None) };
        let table =
            self.round_trips.as_deref().map_or_else(|| RoundTrips::of_text(""), RoundTrips::read);
        let [leader, clients] =
            [&self.leader_site, &self.client_site].map(|site| site.as_deref().unwrap_or_default());
        let layout = table.and_then(|table| SiteLayout::new(sites, (leader, clients), &table));
        let layout = layout.map_err(CliError::new)?;
        let leader = layout.first_leader(config.epoch().nodes).map_err(CliError::new)?;
        Ok(Some((layout.emulated(&config.members), leader)))
    }

    /// Hands the leadership from the `elected` node to the one at the leader's site, and returns that.
    pub(super) fn place_leader(
        &self,
        config: &Arc<ClusterConfig>,
        elected: NodeId,
    ) -> Result<NodeId, CliError> {
        let Some((_, leader)) = self.placed(config)? else { return Ok(elected) };
        let mut operator = Client::new(config, Duration::from_secs(5)).map_err(CliError::new)?;
        let_lead(leader, &mut operator).map_err(CliError::new)?;
        Ok(NodeId(leader))
    }
}

/// A line with the site of each node and of the clients; empty if the cluster has no sites.
pub(super) fn description(config: &ClusterConfig) -> String {
    let Ok(Topology { sites: Some(sites), .. }) = Topology::of(config) else {
        return String::new();
    };
    let nodes = Vec::from_iter(config.members.iter().map(|member| {
        let own = sites.nodes.iter().find(|node| node.address == member.address);
        format!("{} in {}", member.id, own.map_or(&sites.clients, |node| &node.site))
    }));
    format!("\nEmulated sites: {}, clients in {}", nodes.join(", "), sites.clients)
}
