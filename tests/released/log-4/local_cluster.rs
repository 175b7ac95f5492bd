//! Starts a cluster of three nodes in a temporary directory and uses it.

use distkv::client::{AsyncClient, ClientOptions};
use distkv::node::ThreadCluster;

/// Run it with `cargo run --example local_cluster`.
#[tokio::main(flavor = "current_thread")]
pub async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    let client = AsyncClient::connect(cluster.config(), ClientOptions::default())?;

    let first = client.put("greeting", "hello").await?;
    assert_eq!(client.get("greeting").await?, Some((first, "hello".into())));

    // Only who knows the latest version writes; others are told it.
    let second = client.compare_and_set("greeting", first, "hello again").await?;
    let late = client.compare_and_set("greeting", first, "too late").await?;
    assert_eq!(late.err(), second.ok());
    println!("version {first} says hello, and {second:?} says it again");
    Ok(())
}
