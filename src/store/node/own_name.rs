//! Checks the host name by which a node finds its own address.

use super::server::NodeError;
use distkv_core::config::ClusterConfig;
use distkv_core::types::NodeId;
use std::net::SocketAddr;

/// Refuses a host name that leads to loopback while other members are elsewhere. Debian and Ubuntu
/// give each machine's own name such an address.
pub(super) fn check_own_name(
    cluster: &ClusterConfig,
    node: NodeId,
    address: SocketAddr,
) -> Result<(), NodeError> {
    let is_alone = cluster.members.iter().all(|member| member.address.ip().is_loopback());
    match cluster.names.get(&node).filter(|_| address.ip().is_loopback() && !is_alone) {
        Some(name) => Err(NodeError::LocalName { node, name: name.clone(), address }),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_leads_to_loopback_is_refused_where_others_are_elsewhere() {
        let text = "policy = 'replicate'\ncode = '1+1'\n[[node]]\nid = 0\naddress = 'db0:7400'\n\
                    [[node]]\nid = 1\naddress = '10.0.0.2:7400'\n";
        let check = |text: &str, own: &str| {
            let cluster = ClusterConfig::from_toml_with(text, &|_, _| own.parse().ok()).unwrap();
            check_own_name(&cluster, NodeId(0), cluster.address(NodeId(0)).unwrap())
        };
        let error = check(text, "127.0.1.1:7400").unwrap_err().to_string();
        let parts = ["db0:7400", "127.0.1.1:7400", "/etc/hosts"];
        assert!(parts.iter().all(|part| error.contains(part)), "{error}");
        check(text, "10.0.0.1:7400").unwrap();
        check(&text.replace("10.0.0.2", "127.0.0.1"), "127.0.1.1:7400").unwrap();
        // An address that the file gives itself is meant.
        check(&text.replace("db0", "127.0.1.1"), "").unwrap();
    }
}
