//! A DistKV cluster behind its load balancers, which speak the Redis protocol.

use super::redis::server::Server;
use super::redis::{RedisTarget, Scans};
use super::target::Target;
use super::{StoreAddressError, StoreOptions};
use distkv_core::types::ReadMode;
use std::net::SocketAddr;

/// The load balancers of one cluster.
#[derive(Clone, Debug)]
pub struct Balancers {
    /// The addresses of the load balancers. A connection fails over to the next address if its own
    /// is unreachable.
    pub addresses: Vec<SocketAddr>,
    /// The total number of connections to all load balancers. Sessions share them evenly. If there
    /// are more connections than sessions, operations use the connections in rotation.
    pub connections: usize,
    /// The consistency level of reads. `eventual` reads are served by any node, and all others are
    /// linearizable.
    pub read_mode: ReadMode,
}

impl Balancers {
    /// Opens all connections, and returns a target that uses them.
    pub fn open(&self, options: &StoreOptions) -> Result<Box<dyn Target>, StoreAddressError> {
        let servers = self.addresses.iter().map(|address| {
            let mut server = Server::new(vec![*address]);
            server.is_read_only = self.read_mode == ReadMode::Eventual;
            server
        });
        match RedisTarget::open(servers.collect(), self.connections, Scans::Range, options) {
            Ok(target) => Ok(Box::new(target)),
            Err(error) => {
                let names: Vec<String> = self.addresses.iter().map(ToString::to_string).collect();
                let store = format!("load balancers {}", names.join(", "));
                Err(StoreAddressError::Unreachable { store, reason: error.to_string() })
            }
        }
    }
}
