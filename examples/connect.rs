//! Connects to a running cluster and increments a counter on each run.
#![allow(clippy::disallowed_methods)]

use distkv::{Client, Swap};

/// Start `distkv cluster`, then run `cargo run --example connect`. An optional argument names a
/// different cluster file.
pub fn main() -> Result<(), Box<dyn std::error::Error>> {
    let file = std::env::args().nth(1).unwrap_or_else(|| "distkv-cluster/cluster.toml".to_owned());
    println!("this is run {}", count(&Client::open(file)?)?);
    Ok(())
}

/// Atomically increments the counter, retrying if another client changes it concurrently.
pub fn count(client: &Client) -> Result<u64, Box<dyn std::error::Error>> {
    loop {
        let (runs, version) = match client.get("runs")? {
            Some(entry) => (str::from_utf8(&entry.value)?.parse::<u64>()? + 1, Some(entry.version)),
            None => (1, None),
        };
        if let Swap::Written(_) = client.compare_and_set("runs", version, runs.to_string())? {
            return Ok(runs);
        }
    }
}
