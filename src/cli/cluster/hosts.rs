//! `distkv cluster --hosts`: runs the nodes of a cluster on several machines, until Ctrl-C.
//!
//! At the end, the nodes' data and the local cluster file for clients are removed.

use super::{ClusterArgs, START_TIMEOUT, configuration, description, usage};
use crate::cli::CliError;
use crate::experiment::CancelFlag;
use crate::experiment::hosts::Fleet;
use crate::node::launcher::{CLUSTER_FILE, LocalCluster};
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, Instant};

pub(super) fn run(args: &ClusterArgs, hosts: &Path, cancel: &CancelFlag) -> Result<(), CliError> {
    let file = args.data.join(CLUSTER_FILE);
    if file.exists() {
        let file = file.display();
        bail!("{file} exists, and --hosts only starts new clusters: give another --data");
    }
    let mut fleet = Fleet::new(hosts)?;
    let mut out = std::io::stdout();
    for line in fleet.look(0)? {
        let _ = writeln!(out, "{line}");
    }
    let site = fleet.site();
    let mut config = configuration(args, |nodes| site.members(nodes))?;
    site.fit_timeouts(&mut config).map_err(CliError::new)?;
    let mut cluster = site.start(config.clone(), 0, &args.data)?;
    let leader = cluster.wait_for_leader(START_TIMEOUT)?;
    let leader = args.sites.place_leader(cluster.cluster(), leader)?;
    // Writes only the files of the cluster: no node runs here.
    let written = LocalCluster::open(Path::new(""), 0, config, &args.data)?;
    let _ = write!(out, "{leader} leads {}\n{}", description(cluster.cluster()), usage(&file));
    let _ = out.flush();
    let mut checked = Instant::now();
    while !cancel.is_cancelled() {
        std::thread::sleep(Duration::from_millis(100));
        if checked.elapsed() >= CHECK_EVERY {
            checked = Instant::now();
            if let Err(error) = cluster.check() {
                // The other nodes go on.
                let _ = writeln!(std::io::stderr(), "error: {error}");
            }
        }
    }
    for node in cluster.stop() {
        let _ = writeln!(std::io::stderr(), "warning: {node} did not shut down in time");
    }
    let keys = written.cluster().key_file.as_ref().map(|name| args.data.join(name));
    for file in [Some(file), keys].into_iter().flatten() {
        let _ = std::fs::remove_file(file);
    }
    // Fails if the directory holds other files, which then stay.
    let _ = std::fs::remove_dir(&args.data);
    Ok(())
}

/// Checks are rare, because each one asks every host.
const CHECK_EVERY: Duration = Duration::from_secs(2);
