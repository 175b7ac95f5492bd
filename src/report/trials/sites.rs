//! What the loss of a site does to a cluster.

use distkv_experiment::Parameters;

/// The most nodes that are down when one site is lost; None without sites.
pub fn nodes_down_without_a_site(parameters: &Parameters) -> Option<usize> {
    let layout = parameters.site_layout()?;
    let failed = parameters.absent_nodes();
    let down_without = |site: &str| {
        let nodes = 0..parameters.nodes;
        nodes.filter(|node| failed.contains(node) || layout.site_of(*node) == site).count()
    };
    (0..parameters.nodes).map(|node| down_without(layout.site_of(node))).max()
}

/// True if the cluster keeps serving without any one site; None without sites, and for another store.
pub fn service_survives_a_site(parameters: &Parameters) -> Option<bool> {
    Some(nodes_down_without_a_site(parameters)? <= parameters.tolerated()? as usize)
}
