//! Starts a cluster of three nodes in a temporary directory, and uses it with the async client.

use distkv::node::ThreadCluster;
use distkv::{AsyncClient, Swap};
use std::time::Duration;

/// Run it with `cargo run --example local_cluster`.
#[tokio::main(flavor = "current_thread")]
pub async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    let client = AsyncClient::connect(cluster.config(), Duration::from_secs(30))?;

    let first = client.put("greeting", "hello").await?;
    let second = client.put("greeting", "hello again").await?;
    // A writer with an old version is told the current one.
    let late = client.compare_and_set("greeting", Some(first), "too late").await?;
    assert_eq!(late, Swap::Conflict(Some(second)));
    for entry in client.scan("", 10).await? {
        println!("{:?} is {:?} at version {}", entry.key, entry.value, entry.version);
    }
    Ok(())
}
