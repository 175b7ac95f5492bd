//! Counts its own runs in a cluster that is running already.
#![allow(clippy::disallowed_methods)]

use distkv::{Client, Swap};

/// Start `distkv cluster`, then run `cargo run --example connect`, or give it another cluster file.
pub fn main() -> Result<(), Box<dyn std::error::Error>> {
    let file = std::env::args().nth(1).unwrap_or_else(|| "distkv-cluster/cluster.toml".to_owned());
    println!("this is run {}", count(&Client::open(file)?)?);
    Ok(())
}

/// Adds one to a number that other programs may change at the same time.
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
