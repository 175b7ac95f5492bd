//! Resolution of the host names in the cluster file, both when the file is read and periodically
//! afterwards.
//!
//! A name resolves to the first address that the operating system returns. A name that does not
//! resolve yet does not prevent other members from starting: that member has an unreachable
//! placeholder address until a lookup succeeds.

use distkv_core::config::ClusterConfig;
use distkv_core::types::NodeId;
use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::net::{Ipv6Addr, SocketAddr, ToSocketAddrs as _};
use std::time::Duration;
use tokio::sync::mpsc;

/// Resolves `HOST:PORT` or `IP:PORT` to a socket address.
///
/// # Errors
/// Fails if `name` has neither form or the host does not resolve.
pub fn look_up(name: &str) -> io::Result<SocketAddr> {
    let none = || io::Error::new(io::ErrorKind::NotFound, "the name has no address");
    name.to_socket_addrs()?.next().ok_or_else(none)
}

/// Resolves a command-line argument like [`look_up`].
///
/// # Errors
/// Returns a message that lists the accepted forms.
pub fn parse(name: &str) -> Result<SocketAddr, String> {
    look_up(name).map_err(|error| format!("{error}; give IP:PORT or HOST:PORT"))
}

/// The address of a member. While its name has none, this is an address of the prefix that networks
/// discard (RFC 6666). `None` if `name` has the wrong form.
pub(super) fn look_up_member(id: NodeId, name: &str) -> Option<SocketAddr> {
    let (host, port) = name.rsplit_once(':')?;
    let port = port.parse().ok().filter(|_| !host.is_empty())?;
    let found = look_up(name);
    if let Err(error) = &found {
        let note = format_args!("note: {id}: {name}: {error}; the lookup will be retried");
        // Standard error may be a file on a full disk.
        let _ = writeln!(std::io::stderr(), "{note}");
    }
    let nowhere = Ipv6Addr::new(NOWHERE, 0, 0, 0, 0, 0, 0, u16::from(id.0) + 1);
    Some(found.unwrap_or_else(|_| (nowhere, port).into()))
}

/// False for the placeholder address of a member whose name has none.
pub(crate) fn leads_somewhere(address: &SocketAddr) -> bool {
    !matches!(address, SocketAddr::V6(address) if address.ip().segments()[0] == NOWHERE)
}

/// A stream of member addresses from periodic lookups of their host names.
#[derive(Debug)]
pub struct Lookups(Option<mpsc::Receiver<(NodeId, SocketAddr)>>);

impl Lookups {
    /// Starts resolving the host names of `cluster`, if any, periodically until the returned value
    /// is dropped.
    ///
    /// # Errors
    /// Fails if the background thread cannot be created.
    pub fn start(cluster: &ClusterConfig) -> io::Result<Self> {
        if cluster.names.is_empty() {
            return Ok(Self(None));
        }
        let (found, receiver) = mpsc::channel(1);
        let names = cluster.names.clone();
        let thread = std::thread::Builder::new().name("distkv-names".to_owned());
        thread.spawn(move || follow(&names, &found, INTERVAL))?;
        Ok(Self(Some(receiver)))
    }

    /// Waits for the next lookup result, whether or not the address has changed. Never completes if
    /// the cluster has no host names.
    pub async fn next(&mut self) -> (NodeId, SocketAddr) {
        if let Some(receiver) = &mut self.0
            && let Some(found) = receiver.recv().await
        {
            return found;
        }
        std::future::pending().await
    }
}

fn follow(
    names: &BTreeMap<NodeId, String>,
    found: &mpsc::Sender<(NodeId, SocketAddr)>,
    interval: Duration,
) {
    loop {
        std::thread::sleep(interval);
        for (node, name) in names {
            let Ok(address) = look_up(name) else { continue };
            if found.blocking_send((*node, address)).is_err() {
                return;
            }
        }
        if found.is_closed() {
            return;
        }
    }
}

/// The first segment of the prefix 100::/64.
const NOWHERE: u16 = 0x100;
/// About as long as name servers let clients cache an address that may change soon.
const INTERVAL: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_lead_to_addresses_and_missing_ones_nowhere() {
        assert!(look_up("localhost:7400").unwrap().ip().is_loopback());
        assert_eq!(look_up("127.0.0.1:7400").unwrap(), "127.0.0.1:7400".parse().unwrap());
        let missing = look_up_member(NodeId(3), "no-such-host.invalid:7400").unwrap();
        assert_eq!(missing, "[100::4]:7400".parse().unwrap());
        for wrong in ["", ":7400", "host", "host:", "host:port", "host:70000"] {
            assert_eq!(look_up_member(NodeId(3), wrong), None, "{wrong}");
        }
    }

    #[test]
    fn names_are_looked_up_until_nobody_asks() {
        let names = BTreeMap::from([(NodeId(1), "localhost:7400".to_owned())]);
        let (found, mut receiver) = mpsc::channel(1);
        let thread = std::thread::spawn(move || follow(&names, &found, Duration::from_millis(1)));
        for _ in 0..3 {
            let (node, address) = receiver.blocking_recv().unwrap();
            assert_eq!((node, address.port()), (NodeId(1), 7400));
        }
        drop(receiver);
        thread.join().unwrap();
    }
}
