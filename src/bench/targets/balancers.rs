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
    /// Addresses of the load balancers. A connection moves to the next address if its own cannot be
    /// reached.
    pub addresses: Vec<SocketAddr>,
    /// Number of connections to all load balancers together. Sessions share them evenly. If there
    /// are more connections than sessions, each operation takes the next connection.
    pub connections: usize,
    /// The consistency of reads. `eventual` reads are answered by any node; all others are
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
