//! Parses a named policy, reads from any node, and reads the parameters of stored trials.

use distkv::config::NamedPolicy;
use distkv::experiment::result::TrialResult;
use distkv::node::ThreadCluster;
use distkv::{Client, ReadFrom};
use std::path::Path;
use std::time::Duration;

/// `results` is the folder of a sweep of the code 2+1.
pub fn main(results: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let policy: NamedPolicy = "flexraft".parse()?;
    assert_eq!((policy.name(), policy.family().name()), ("flexraft", "craft"));

    let dir = tempfile::tempdir()?;
    let cluster = ThreadCluster::start(3, dir.path())?;
    let client = Client::connect(cluster.config(), Duration::from_secs(30))?;
    client.set_read_from(ReadFrom::Any);
    let version = client.put("greeting", "hello")?;
    assert_eq!(client.get("greeting")?.map(|entry| entry.version), Some(version));

    let trials = TrialResult::read_all(&results.join("trials"))?;
    let sizes = trials.iter().map(|result| result.trial.config.typed());
    assert!(sizes.map(|of| (of.nodes, of.value_bytes)).eq([(3, 1024); 2]));
    Ok(())
}
