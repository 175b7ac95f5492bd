//! A floor is a baseline only if it does all the work that it claims.

use super::*;
use crate::measure::load;
use crate::model::result::PhaseResult;
use crate::model::trial::store::MeasuredStore;

fn trial(store: &str, policy: &str) -> Parameters {
    let (store, policy) = (store.to_owned(), policy.to_owned());
    let mut trial = Parameters { store, policy, value_bytes: 3000, ..Parameters::default() };
    (trial.records, trial.duration_ms) = (PUTS, 0);
    trial.normalise();
    trial
}

/// The load of a trial, which has a known number of puts.
fn load(trial: &Parameters) -> PhaseResult {
    load_into(tempfile::tempdir().unwrap().path(), trial)
}

fn load_into(dir: &Path, trial: &Parameters) -> PhaseResult {
    let Some(MeasuredStore::Floor(kind, _)) = trial.measured_store() else { panic!("no floor") };
    let cancel = CancelFlag::default();
    let mut floor = start(kind, trial, dir, &cancel).unwrap();
    let mut outcome = load::run(&mut floor, trial, None, &cancel).unwrap();
    assert_eq!(outcome.invalid, [""; 0]);
    assert_eq!(outcome.phases[0].operations, PUTS);
    outcome.phases.remove(0)
}

#[test]
fn a_coded_put_is_answered_after_every_node_has_synced_its_share() {
    for store in ["bare", "disk", "bare-new", "disk-new"] {
        let nodes = load(&Parameters { clients: 1, ..trial(store, "craft") }).nodes;
        let written: Vec<_> = nodes.iter().map(|node| (node.bytes_written, node.syncs)).collect();
        assert_eq!(written, [(PUTS * 1100, PUTS); 5], "{store}");
        let is_sent = nodes[0].bytes_sent >= 4 * PUTS * 1100;
        assert_eq!(is_sent, store.starts_with("bare"), "{store}: {}", nodes[0].bytes_sent);
    }
}

/// The number of written bytes in each of the first four new files; `None` for a missing one.
fn written_in(dir: &Path) -> [Option<usize>; 4] {
    let written = |bytes: Vec<u8>| bytes.into_iter().filter(|byte| *byte != 0).count();
    ["1", "2", "3", "4"].map(|name| std::fs::read(dir.join(name)).ok().map(written))
}

#[test]
fn new_files_hold_every_share() {
    for store in ["bare-new", "disk-new"] {
        let dir = tempfile::tempdir().unwrap();
        let trial = Parameters { clients: 1, segment_bytes: 22_500, ..trial(store, "craft") };
        load_into(dir.path(), &trial);
        let written = written_in(&dir.path().join("floor-4"));
        assert_eq!(written, [Some(22_000), Some(22_000), Some(11_000), None], "{store}");
    }
}

#[test]
fn a_copied_put_is_answered_after_a_majority_has_written_it() {
    // Values of several datagrams, and several of them under way.
    let trial = Parameters { clients: 2, value_bytes: 70_000, ..trial("bare", "replicate") };
    let nodes = load(&Parameters { durability: "os".to_owned(), ..trial }).nodes;
    assert!(nodes.iter().filter(|node| node.bytes_written == PUTS * 70_100).count() >= 3);
    assert!(nodes.iter().all(|node| node.syncs == 0));
}

#[test]
fn unsynced_bytes_are_sent_to_the_disk_before_they_are_overwritten() {
    // A share is 1 MiB with its header, and a quarter of a node's file holds four.
    let value_bytes = 3 * ((1 << 20) - HEADER_BYTES as u64);
    let trial = Parameters { clients: 1, value_bytes, ..trial("disk", "craft") };
    let nodes = load(&Parameters { durability: "os".to_owned(), ..trial }).nodes;
    let written: Vec<_> = nodes.iter().map(|node| (node.bytes_written, node.syncs)).collect();
    assert_eq!(written, [(PUTS << 20, PUTS / 4); 5]);
}

#[test]
fn each_code_is_a_series_of_its_own() {
    for (policy, name) in [("replicate", "bare 1+4"), ("craft", "bare 3+2")] {
        let mut trial = trial("bare", policy);
        assert_eq!((trial.policy.as_str(), trial.problem()), (name, None));
        trial.normalise();
        assert_eq!(trial.policy, name);
    }
}

#[test]
fn loads_that_a_floor_would_distort_are_refused() {
    let reads = Parameters { read_share: 0.5, ..trial("disk", "craft") };
    assert!(reads.problem().unwrap().contains("read_share"));
    let unsynced = Parameters { durability: "os".to_owned(), ..trial("disk-new", "craft") };
    assert!(unsynced.problem().unwrap().contains("only durability sync"));
    let many = Parameters { clients: 1000, value_bytes: 16 << 20, ..trial("bare", "craft") };
    let started = start(FloorKind::Bare, &many, Path::new(""), &CancelFlag::default());
    assert!(matches!(started, Err(TrialError::Skipped(note)) if note.contains("rmem_max")));
}

const PUTS: u64 = 50;
