//! Starts a cluster of three nodes in a temporary directory and uses it without async.

use distkv::client::Client;
use distkv::node::ThreadCluster;
use std::time::Duration;

/// Run it with `cargo run --example blocking`.
pub fn main() -> Result<(), Box<dyn std::error::Error>> {
    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    // Every call returns after ten seconds at the latest.
    let mut client = Client::new(cluster.config(), Duration::from_secs(10))?;

    let version = client.put(b"greeting", "hello".into())?;
    assert_eq!(client.get(b"greeting")?, Some((version, "hello".into())));
    client.put(b"parting", "goodbye".into())?;
    for row in client.scan(b"", 10)? {
        println!("{:?} is {:?} at version {}", row.key, row.value, row.version);
    }
    client.delete(b"greeting")?;
    assert_eq!(client.get(b"greeting")?, None);
    Ok(())
}
