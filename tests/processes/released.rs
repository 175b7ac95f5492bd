//! The data directories and files of earlier releases open whole.
//!
//! Commit 6e9627b wrote `tests/released`: three stopped nodes with the code 2+1 and an index
//! snapshot, an export, a history, and a result of the load generator. Later releases wrote nodes
//! with the same rows:
//!
//! - 4a5afaf7 wrote `log-4`.
//! - 6f548c75 wrote `named-policy`, whose logs and index snapshots name the policy `flexraft`.
//! - 8a138071 wrote `dispersal`, where followers took the long row.
//! - 19aa13a3 (0.1.1) wrote `direct-reads`.
//! - 5ef560c8 (0.1.2) wrote `load-curves`, whose results are two experiments of its published run.

use super::start::{PROGRAM, await_status, distkv, said, set, start, until};
use distkv_bench::BenchReport;
use distkv_core::config::{ClusterConfig, Policy};
use distkv_core::kv::NodeStatus;
use distkv_core::types::{Bytes, NodeId};
use distkv_experiment::TrialResult;
use distkv_store::client::Client;
use distkv_store::node::launcher::{LocalCluster, loopback_members};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

pub fn released(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(name)
}

pub fn copied(release: &Path, node: u8, into: &Path) -> PathBuf {
    let (from, to) = (release.join(format!("node-{node}")), into.join(format!("node-{node}")));
    std::fs::create_dir(&to).unwrap();
    for file in std::fs::read_dir(from).unwrap() {
        let file = file.unwrap();
        std::fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
    to
}

#[test]
fn the_clusters_of_all_releases_start_with_their_rows() {
    starts_with_its_rows(&released(""), "craft");
    starts_with_its_rows(&released("log-4"), "craft");
    starts_with_its_rows(&released("named-policy"), "flexraft");
    starts_with_its_rows(&released("dispersal"), "hybrid");
    starts_with_its_rows(&released("direct-reads"), "hybrid");
    starts_with_its_rows(&released("load-curves"), "hybrid");
}

fn starts_with_its_rows(release: &Path, policy: &str) {
    let dir = tempfile::tempdir().unwrap();
    (0..3).for_each(|node| drop(copied(release, node, dir.path())));
    let text = std::fs::read_to_string(release.join("cluster.toml")).unwrap();
    let mut config = ClusterConfig::from_toml(&text).unwrap();
    config.members = loopback_members(3, None).unwrap();
    let mut cluster = LocalCluster::start(Path::new(PROGRAM), config, dir.path()).unwrap();
    cluster.wait_for_leader(Duration::from_secs(60)).unwrap();
    let mut client = Client::new(cluster.cluster(), Duration::from_secs(20)).unwrap();
    assert_eq!(client.get(b"key1").unwrap().unwrap().1, "value 51 of key 1".as_bytes());
    assert_eq!(client.get(b"big").unwrap().unwrap().1.len(), 20_000);
    assert_eq!(client.get(b"key3").unwrap(), None);
    let written = client.put(b"key3", Bytes::from_static(b"again")).unwrap();
    assert_eq!(client.get(b"key3").unwrap().unwrap().0, written);
    let leader =
        NodeStatus::of_leader(client.statuses().unwrap().into_iter().filter_map(|of| of.1));
    assert_eq!(leader.unwrap().policy, policy);
    assert!(cluster.stop().is_empty());
}

#[test]
fn the_files_of_the_first_release_are_read() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| released(name).display().to_string();
    let checked = distkv(&["check", &path("history.jsonl")]);
    assert!(checked.status.success(), "{}", said(&checked.stderr));
    let result = dir.path().join("r.json").display().to_string();
    let workload = path("workload");
    let ran = distkv(&[
        "bench",
        "--workload",
        &workload,
        "--operations",
        "50",
        "--dry-run",
        "--json",
        &result,
    ]);
    assert!(ran.status.success(), "{}", said(&ran.stderr));
    let report = std::fs::read_to_string(released("bench.json")).unwrap();
    let report: BenchReport = serde_json::from_str(&report).unwrap();
    assert_eq!(report.phases[1].operations, 30);
    assert_eq!(TrialResult::read_all(&released("results-2/trials")).unwrap().len(), 1);
    let cluster = start(dir.path(), Policy::Replicate, (1, 0), |_| ());
    let file = cluster.cluster_file().display().to_string();
    let imported = distkv(&["import", "--cluster", &file, &path("all.rows")]);
    assert!(imported.status.success(), "{}", said(&imported.stderr));
    let found = distkv(&["kv", "--cluster", &file, "get", "key1"]);
    assert_eq!(said(&found.stdout), "value 51 of key 1");
}

/// The first release kept no settings, so its directories start with any cluster file.
#[test]
fn a_wrong_cluster_file_leaves_no_trace_in_a_directory_without_settings() {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = start(dir.path(), Policy::Craft, (2, 1), |_| ());
    let mut client = Client::new(cluster.cluster(), Duration::from_secs(20)).unwrap();
    for _ in 0..30 {
        client.put(b"key", Bytes::from_static(b"value")).unwrap();
    }
    let (node, data) = (NodeId(2), cluster.data_dir(NodeId(2)));
    cluster.kill(node).unwrap();
    for file in ["settings", "settings.copy"] {
        std::fs::remove_file(data.join(file)).unwrap();
    }
    // With a full disk, the node would take an index snapshot at once.
    let mut wrong = ClusterConfig::clone(cluster.cluster());
    (wrong.policy, wrong.code) = (Policy::Replicate, "1+2".parse().unwrap());
    set(&mut wrong, "storage", &[("reserve_bytes", 1 << 60)]);
    let (file, log) = (dir.path().join("wrong.toml"), dir.path().join("wrong.log"));
    std::fs::write(&file, wrong.to_toml()).unwrap();
    let mut command = Command::new(PROGRAM);
    command.args(["node", "--id", "2", "--cluster"]).arg(&file).arg("--data").arg(&data);
    let mut process = command.stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap();
    let has_met = || std::fs::read_to_string(&log).unwrap().contains("does not hear n1");
    let met_within = (0..600).position(|_| {
        std::thread::sleep(Duration::from_millis(100));
        has_met()
    });
    std::thread::sleep(Duration::from_millis(500));
    process.kill().and_then(|()| process.wait()).unwrap();
    assert!(met_within.is_some(), "{}", std::fs::read_to_string(&log).unwrap());

    cluster.start_node(node).unwrap();
    let policy = await_status(&mut client, "n2 follows", |known| {
        let own = known.iter().find(|status| status.node == node.0 && status.leader.is_some());
        own.map(|status| status.policy.clone())
    });
    assert_eq!(policy, "craft");
    until("the settings are kept", Duration::from_secs(20), || data.join("settings").exists());
}
