//! Puts long values at any node, and reads a pack of trials whose nodes have sites.

use distkv::experiment::result::TrialResult;
use distkv::node::ThreadCluster;
use distkv::{Client, WriteTo};
use std::path::Path;
use std::time::Duration;

/// `results` is the folder of a sweep of the code 2+1 over two sites.
pub fn main(results: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    let client = Client::connect(cluster.config(), Duration::from_secs(30))?;
    client.set_write_to(WriteTo::Any);
    for byte in 0..6_u8 {
        let version = client.put("long", vec![byte; 20_000])?;
        assert_eq!(client.get("long")?.map(|entry| entry.version), Some(version));
    }

    let trials = TrialResult::read_all(&results.join("trials"))?;
    assert_eq!(trials.len(), 3);
    for result in trials {
        assert_eq!(result.trial.config.parameters()["sites"], "east-us,central-us");
    }
    Ok(())
}
