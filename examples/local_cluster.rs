//! Starts a three-node cluster in a temporary directory and accesses it with the async client.

use distkv::node::ThreadCluster;
use distkv::{AsyncClient, Swap};
use std::time::Duration;

/// Run this example with `cargo run --example local_cluster`.
#[tokio::main(flavor = "current_thread")]
pub async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    let client = AsyncClient::connect(cluster.config(), Duration::from_secs(30))?;

    let first = client.put("greeting", "hello").await?;
    let second = client.put("greeting", "hello again").await?;
    // A compare-and-set with an outdated version writes nothing and reports the current version.
    let late = client.compare_and_set("greeting", Some(first), "too late").await?;
    assert_eq!(late, Swap::Conflict(Some(second)));
    for entry in client.scan("", 10).await? {
        println!("{:?} is {:?} at version {}", entry.key, entry.value, entry.version);
    }
    Ok(())
}
