//! The load generator with real servers of other stores. If a server is not installed, a test
//! reports this and passes; with `DISTKV_REQUIRE_EXTERNAL=1`, which CI sets, it fails.
use super::start::missing;
use super::trials::{comparison, reproduce, runs_in_turns, short_runs};
use distkv_bench::CancelFlag;
use distkv_bench::{Phase, PhaseConfig, PhaseReport, Properties, Target, Workload, run_phase};
use distkv_core::types::Durability;
use distkv_experiment::{ExternalStore, Running, StoreKind, quantity};
use std::path::Path;
use std::time::Duration;

/// False, with a notice, if a store is not installed and not required.
fn is_there(kind: StoreKind) -> bool {
    let Some(why) = kind.missing() else { return true };
    // Only a build with the feature `etcd` can measure that store.
    if kind.is_built() {
        missing(&why)
    } else {
        eprintln!("note: {why}")
    }
    false
}

fn started(kind: StoreKind, nodes: u8, dir: &Path) -> Option<Running> {
    let running = ExternalStore::start(kind, nodes, Durability::Sync, 0, None, dir).unwrap();
    assert_eq!(running.is_some(), is_there(kind));
    running
}

fn workload(text: &str) -> Workload {
    let properties = Properties::parse("w", text).unwrap();
    Workload::from_properties(&properties).unwrap().0
}

fn run(target: &mut dyn Target, workload: &Workload, phase: Phase, count: u64) -> PhaseReport {
    let config = PhaseConfig { clients: 8, operations: Some(count), ..PhaseConfig::default() };
    run_phase(target, workload, phase, &config, None, &mut |_| {}).unwrap()
}

/// A load of reads, updates, inserts, scans and read-modify-writes, in which every value read is
/// verified.
const MIXED: &str = "recordcount=200\nfieldcount=3\nfieldlength=50\ndataintegrity=true\n\
    readproportion=.3\nupdateproportion=.3\ninsertproportion=.1\nscanproportion=.1\n\
    readmodifywriteproportion=.2\nmaxscanlength=20\nrequestdistribution=zipfian";

fn a_mixed_load_runs_without_an_error(kind: StoreKind, nodes: u8) {
    let dir = tempfile::tempdir().unwrap();
    let Some(mut running) = started(kind, nodes, dir.path()) else { return };
    assert!(kind.version().is_some_and(|version| version.contains('.')));
    let pids = running.pids();
    let workload = workload(MIXED);
    let mut target = running.target(8, Duration::from_secs(10), true, None).unwrap();
    let load = run(target.as_mut(), &workload, Phase::Load, 0);
    assert_eq!((load.operations, load.failures), (200, 0), "{:?}", load.errors);
    let report = run(target.as_mut(), &workload, Phase::Run, 1000);
    assert_eq!((report.operations, report.failures), (1000, 0), "{:?}", report.errors);
    let scans = report.metrics.iter().find(|metric| metric.metric.to_string() == "SCAN").unwrap();
    assert!(scans.latency.as_ref().unwrap().count > 50);
    assert!(report.bytes_per_second > 0.0);
    running.check().unwrap();
    let resources = running.resources();
    assert_eq!(resources.len(), pids.len());
    for used in &resources {
        assert_eq!(used.role, "store");
        assert!(used.cpu_seconds > 0.0 && used.peak_rss_bytes > 1 << 20, "{used:?}");
        assert!(used.bytes_sent > 10_000, "{used:?}");
        assert!(used.bytes_written > 30_000 && used.allocated_bytes > 30_000, "{used:?}");
    }
    drop(running);
    for pid in pids {
        assert!(!Path::new(&format!("/proc/{pid}")).exists(), "{pid} is left behind");
    }
}

#[test]
#[ignore = "uses other programs"]
fn redis_takes_a_mixed_load() {
    a_mixed_load_runs_without_an_error(StoreKind::Redis, 3);
}

#[test]
#[ignore = "uses other programs"]
fn etcd_takes_a_mixed_load() {
    a_mixed_load_runs_without_an_error(StoreKind::Etcd, 3);
}

#[test]
#[ignore = "uses other programs"]
fn a_store_has_the_durability_that_its_result_names() {
    for (kind, modes) in [(StoreKind::Redis, "memory os sync"), (StoreKind::Etcd, "os sync")] {
        if !is_there(kind) {
            continue;
        }
        let mut named = Vec::new();
        let tables = format!(
            "store = '{}'\nnodes = 1\nclients = 1\nvalue_bytes = 100\noverwrite_rounds = 10\n\
             [axes]\ndurability = ['sync', 'os', 'memory']",
            kind.name()
        );
        for (config, run) in short_runs("durability", &tables) {
            // After a sync, the next put makes a whole page dirty again.
            let seen = match run.storing().next().unwrap().bytes_written / run.operations {
                0 => "memory",
                1..4096 => "os",
                _ => "sync",
            };
            assert_eq!(seen, config.durability, "{:?}", run.nodes);
            named.push(seen);
        }
        named.sort_unstable();
        assert_eq!(named.join(" "), modes);
    }
}

#[test]
#[ignore = "uses other programs"]
fn a_trial_of_etcd_has_its_read_mode_and_its_generators() {
    if !is_there(StoreKind::Etcd) {
        return;
    }
    let runs = short_runs(
        "generators",
        "store = 'etcd'\nnodes = 3\nclients = 3\nvalue_bytes = 65536\nrecords = 1\n\
         read_share = 1.0\n[[cases]]\nread_mode = 'eventual'\n[[cases]]\ngenerators = 3",
    );
    assert_eq!(runs.len(), 2);
    for (config, run) in runs {
        let serving = run.storing().filter(|member| member.bytes_sent > run.operations * 4096);
        let is_merged = run.numbers.contains_key(quantity::CLOCK_WITHIN_MS);
        let expected = if config.generators == 1 { (3, false) } else { (1, true) };
        assert_eq!((serving.count(), is_merged), expected, "{:?}", run.nodes);
    }
}

#[test]
#[ignore = "uses other programs"]
fn values_that_were_written_by_others_fail_the_integrity_check() {
    let dir = tempfile::tempdir().unwrap();
    let Some(running) = started(StoreKind::Redis, 1, dir.path()) else { return };
    let mut target = running.target(8, Duration::from_secs(10), false, None).unwrap();
    let other = workload(&format!("{MIXED}\nscanproportion=0\nreadproportion=.4\nfieldlength=51"));
    assert_eq!(run(target.as_mut(), &other, Phase::Load, 0).failures, 0);
    let reads = workload(
        "recordcount=200\nfieldcount=3\nfieldlength=50\ndataintegrity=true\n\
         readproportion=1\nupdateproportion=0",
    );
    let report = run(target.as_mut(), &reads, Phase::Run, 100);
    assert_eq!((report.operations, report.failures), (0, 100));
    assert_eq!(report.errors[0].kind, "integrity");
}

#[test]
#[ignore = "uses other programs"]
fn a_server_that_goes_away_is_errors_and_no_hang() {
    let dir = tempfile::tempdir().unwrap();
    let Some(running) = started(StoreKind::Redis, 1, dir.path()) else { return };
    let mut target = running.target(8, Duration::from_secs(5), false, None).unwrap();
    let puts = workload(
        "recordcount=100\nfieldcount=1\nreadproportion=0\nupdateproportion=1\ndistkv.update=put",
    );
    run(target.as_mut(), &puts, Phase::Load, 0);
    drop(running);
    let report = run(target.as_mut(), &puts, Phase::Run, 100);
    assert_eq!((report.operations, report.failures), (0, 100));
    let kinds: Vec<_> = report.errors.iter().map(|error| error.kind.as_str()).collect();
    assert!(kinds.iter().all(|kind| ["connection-lost", "no-connection"].contains(kind)));
}

#[test]
#[ignore = "uses other programs"]
fn a_cancelled_phase_breaks_off() {
    let dir = tempfile::tempdir().unwrap();
    let Some(running) = started(StoreKind::Redis, 1, dir.path()) else { return };
    let cancel = CancelFlag::default();
    let mut target =
        running.target(1, Duration::from_secs(5), false, Some(cancel.clone())).unwrap();
    cancel.cancel();
    let config = PhaseConfig { operations: Some(10), ..PhaseConfig::default() };
    let workload = workload("recordcount=10");
    let ended = run_phase(target.as_mut(), &workload, Phase::Load, &config, None, &mut |_| {});
    assert!(ended.unwrap_err().to_string().contains("stopped on request"));
}

#[test]
#[ignore = "uses other programs"]
fn a_history_of_redis_can_be_checked() {
    use distkv_bench::HistoryWriter;
    let dir = tempfile::tempdir().unwrap();
    let Some(running) = started(StoreKind::Redis, 1, dir.path()) else { return };
    let mut target = running.target(8, Duration::from_secs(10), false, None).unwrap();
    let file = dir.path().join("h.jsonl");
    let mut history = HistoryWriter::create(&file).unwrap();
    let workload = workload("recordcount=20\nreadproportion=.5\nupdateproportion=.5");
    for phase in [Phase::Load, Phase::Run] {
        let config = PhaseConfig { clients: 8, operations: Some(500), ..PhaseConfig::default() };
        let history = Some(&mut history);
        run_phase(target.as_mut(), &workload, phase, &config, history, &mut |_| {}).unwrap();
    }
    let mut recorded = distkv_core::history::Recorded::default();
    distkv_bench::read_file(&file, &mut recorded).unwrap();
    let summary = recorded.check().unwrap();
    assert!(summary.operations > 520 && summary.without_slot == summary.operations, "{summary:?}");
}

#[test]
#[ignore = "uses other programs"]
fn a_put_that_redis_refused_a_part_of_may_have_happened() {
    use distkv_bench::{TargetOp, TargetOutcome};
    let dir = tempfile::tempdir().unwrap();
    let Some(running) = started(StoreKind::Redis, 1, dir.path()) else { return };
    let ended = |has_scans: bool, key: &'static [u8]| {
        let mut target = running.target(1, Duration::from_secs(10), has_scans, None).unwrap();
        let (key, value) = (key.into(), b"value".as_slice().into());
        target.submit(0, TargetOp::Put { key, value });
        let mut completions = Vec::new();
        while completions.is_empty() {
            let deadline = std::time::Instant::now() + Duration::from_secs(1);
            target.wait(&mut completions, deadline).unwrap();
        }
        completions.remove(0).outcome
    };
    // The index of keys is now a string, so the store refuses additions to it, but accepts the
    // value.
    assert_eq!(ended(false, b"distkv:index"), TargetOutcome::Done { version: None });
    let outcome = ended(true, b"key");
    let expected = TargetOutcome::Error { kind: "wrongtype".into(), is_ambiguous: true };
    assert_eq!(outcome, expected);
}

#[test]
#[ignore = "uses other programs"]
fn other_stores_take_turns_with_ours() {
    let kinds = [StoreKind::Etcd, StoreKind::Redis].into_iter().filter(|kind| is_there(*kind));
    let cases: Vec<String> = kinds.map(|kind| format!("{{ store = '{}' }}", kind.name())).collect();
    if cases.is_empty() {
        return;
    }
    // etcd has no durability `memory`, and a comparison has one durability.
    let file = comparison(&format!("{}, {{ cache_bytes = 65536 }}", cases.join(", ")));
    let file = file.replace("'memory'", "'sync'").replace("16384", "100").replace("3000", "6000");
    assert_eq!(runs_in_turns(&reproduce(&file)).len(), cases.len() + 1);
}
