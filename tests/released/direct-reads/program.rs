//! Reads an erasure-coded value directly from the nodes, and reads trials that have a peak.

use distkv::experiment::result::TrialResult;
use distkv::node::ThreadCluster;
use distkv::{Client, ReadFrom};
use std::path::Path;
use std::time::Duration;

/// `results` is the directory of a sweep of the code 2+1 and its baseline.
pub fn main(results: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    let client = Client::connect(cluster.config(), Duration::from_secs(30))?;
    client.set_read_from(ReadFrom::Shards);
    for byte in 0..6_u8 {
        let value = vec![byte; 100_000];
        let version = client.put("large", value.clone())?;
        let entry = client.get("large")?.ok_or("the key is missing")?;
        assert_eq!((entry.version, &entry.value[..]), (version, &value[..]));
    }

    let trials = TrialResult::read_all(&results.join("trials"))?;
    assert_eq!(trials.len(), 6);
    for result in trials {
        assert!(result.phases.iter().any(|phase| phase.name == "peak"));
    }
    Ok(())
}
