//! Direct reads return the right value whatever happens between their two steps (rule 30).

use super::*;
use distkv_core::kv::{Admin, Outcome};
use distkv_core::rng::Rng;
use distkv_core::storage::survey;
use distkv_core::types::{DigestKind, ReadFrom, Slot};

const KEY: Bytes = Bytes::from_static(b"key");
/// The time between the two steps. Session 0 reads, and session 1 acts meanwhile.
const INTERLUDE: Duration = Duration::from_secs(20);

/// A cluster without caches, whose key has [`value`] 1.
fn start(policy: Policy, k: u8, adjust: impl FnOnce(&mut ClusterConfig)) -> TimedCluster {
    let mut config = TimedConfig { sessions: 8, ..config(policy, k, 5) };
    config.operation_timeout = 3 * INTERLUDE;
    let file = Arc::make_mut(&mut config.cluster);
    (file.limits.cache_bytes, file.limits.snapshot_slots) = (0, 8);
    adjust(file);
    let mut cluster = TimedCluster::start(config).unwrap();
    cluster.set_read_from(ReadFrom::Shards);
    idle(&mut cluster, 2);
    put(&mut cluster, KEY, value(1));
    idle(&mut cluster, 5);
    cluster
}

fn value(number: u64) -> Bytes {
    let mut bytes = vec![0; 30_001];
    Rng::new(number).fill(&mut bytes);
    bytes.into()
}

fn idle(cluster: &mut TimedCluster, seconds: u64) {
    assert_eq!(cluster.run_until(cluster.now() + Duration::from_secs(seconds)).unwrap(), None);
}

fn outcome(cluster: &mut TimedCluster, session: usize) -> Outcome {
    let ended = cluster.run_until(cluster.now() + 3 * INTERLUDE).unwrap().unwrap();
    cluster.client.machine.check_invariants();
    assert_eq!(
        (ended.session_index, cluster.client.machine.stats().garbage_messages),
        (session, 0)
    );
    let ClientOutcome::Done(outcome) = ended.outcome else { panic!("{ended:?}") };
    outcome
}

fn ask(cluster: &mut TimedCluster, op: Op) -> Outcome {
    cluster.submit(1, op, ReadMode::default()).unwrap();
    outcome(cluster, 1)
}

fn put(cluster: &mut TimedCluster, key: Bytes, value: Bytes) {
    ask(cluster, Op::Put { key, value });
}

fn value_in(outcome: Outcome) -> Option<Bytes> {
    let Outcome::Value { value, .. } = outcome else { return None };
    Some(value)
}

/// The shards that each node has sent to clients.
fn served(cluster: &TimedCluster) -> Vec<u64> {
    cluster.resources().iter().map(|node| node.counts["served_shards"]).collect()
}

/// Reads the key, with `act` between the two steps. Returns the value, and whether a node gathered it.
fn read_across(
    cluster: &mut TimedCluster,
    mode: ReadMode,
    act: impl FnOnce(&mut TimedCluster),
) -> (Option<Bytes>, bool) {
    let rebuilt = |cluster: &TimedCluster| -> u64 {
        cluster.resources().iter().map(|node| node.counts["cache_misses"]).sum()
    };
    cluster.client.machine.stretch_direct_reads(ReadFrom::LEAST_BYTES, INTERLUDE);
    let before: u64 = served(cluster).iter().sum();
    cluster.submit(0, Op::Get { key: KEY }, mode).unwrap();
    idle(cluster, 1);
    assert_eq!(served(cluster).iter().sum::<u64>(), before + 1, "the first step is over");
    act(cluster);
    let before = rebuilt(cluster);
    (value_in(outcome(cluster, 0)), rebuilt(cluster) > before)
}

/// Flips a bit in the shard that `node` has of the first value.
fn damage(cluster: &mut TimedCluster, node: usize, version: Slot) {
    let node = &mut cluster.nodes[node].node;
    let records = survey(&node.disk, &node.log_options());
    let record = records.iter().find(|record| record.slot == Some(version)).unwrap();
    assert!(node.disk.corrupt_at(&record.file, record.offset + record.bytes / 2, 1));
}

#[test]
fn a_value_that_is_overwritten_deleted_or_recoded_meanwhile_is_read_anew() {
    for mode in ReadMode::ALL {
        let cluster = &mut start(Policy::Craft, 3, |_| {});
        assert_eq!(read_across(cluster, mode, |_| {}), (Some(value(1)), false));
        let overwrite = |cluster: &mut TimedCluster| put(cluster, KEY, value(2));
        assert_eq!(read_across(cluster, mode, overwrite), (Some(value(2)), true));
        let recode = |cluster: &mut TimedCluster| {
            let policy = Admin::Policy { policy: Policy::Craft, k: 2, m: 3, hybrid_bytes: None };
            ask(cluster, Op::Admin(policy));
            put(cluster, KEY, value(2));
        };
        assert_eq!(read_across(cluster, mode, recode), (Some(value(2)), true));
        let delete = |cluster: &mut TimedCluster| _ = ask(cluster, Op::Delete { key: KEY });
        assert_eq!(read_across(cluster, mode, delete).0, None);
    }
}

#[test]
fn compaction_and_a_change_of_members_do_not_disturb_a_read() {
    let cluster = &mut start(Policy::Craft, 3, |_| {});
    let compact = |cluster: &mut TimedCluster| {
        (0..400).for_each(|number| put(cluster, Bytes::from_static(b"other"), value(number)));
        idle(cluster, 10);
        let on_disk = |node| survey(&node, &cluster.nodes[0].node.log_options());
        let first = on_disk(cluster.nodes[0].node.disk.clone()).into_iter();
        assert!(first.filter(|one| one.slot.is_some()).all(|one| one.segment > 1), "nothing moved");
    };
    assert_eq!(read_across(cluster, ReadMode::default(), compact), (Some(value(1)), false));
    let remove = |cluster: &mut TimedCluster| {
        let leaves = (cluster.leader().unwrap().0 + 1) % 5;
        ask(cluster, Op::Admin(Admin::Change { joins: None, leaves: Some(leaves), k: 2, m: 2 }));
    };
    assert_eq!(read_across(cluster, ReadMode::default(), remove), (Some(value(1)), false));
}

#[test]
fn other_holders_stand_in_for_damaged_and_dead_ones() {
    for (first, second) in [(0, 1), (1, 2), (2, 3), (3, 4), (4, 0)] {
        let cluster = &mut start(Policy::Craft, 3, |file| file.digest = DigestKind::Blake3);
        let Outcome::Value { version, .. } = ask(cluster, Op::Get { key: KEY }) else { panic!() };
        let fail = |cluster: &mut TimedCluster| {
            idle(cluster, INTERLUDE.as_secs() - 2);
            damage(cluster, first, Slot(version));
            cluster.pause(NodeId(second));
        };
        let began = cluster.now();
        assert_eq!(read_across(cluster, ReadMode::Eventual, fail), (Some(value(1)), false));
        assert!(cluster.now().since(began) < INTERLUDE + Duration::from_millis(100));
    }
}

#[test]
fn a_read_takes_k_shards_with_every_backend_and_code() {
    for backend in distkv_core::coding::NamedBackend::all() {
        for (policy, k) in [(Policy::RsPaxos, 3), (Policy::Craft, 2), (Policy::Hybrid, 4)] {
            let cluster = &mut start(policy, k, |file| file.backend = backend.to_string());
            for _ in 0..200 {
                assert_eq!(value_in(ask(cluster, Op::Get { key: KEY })), Some(value(1)));
            }
            let served = served(cluster);
            assert_eq!(served.iter().sum::<u64>(), 200 * u64::from(k), "{backend}: {served:?}");
            let has_parity = served[usize::from(k)..].iter().any(|count| *count > 0);
            assert_eq!(has_parity, backend.name() != "reed-solomon-simd", "{backend}: {served:?}");
        }
    }
}

#[test]
fn small_copied_and_cached_values_and_scans_come_whole() {
    let coded = &mut start(Policy::Craft, 3, |_| {});
    ask(coded, Op::Scan { start: KEY, limit: 1 });
    put(coded, KEY, value(2).slice(..4095));
    assert_eq!(value_in(ask(coded, Op::Get { key: KEY })), Some(value(2).slice(..4095)));
    let copied = &mut start(Policy::Replicate, 1, |_| {});
    assert_eq!(value_in(ask(copied, Op::Get { key: KEY })), Some(value(1)));
    let cached = &mut start(Policy::Craft, 3, |file| file.limits.cache_bytes = 1 << 20);
    cached.set_read_from(ReadFrom::Any);
    (0..300).for_each(|_| _ = ask(cached, Op::Get { key: KEY }));
    cached.set_read_from(ReadFrom::Shards);
    assert_eq!(value_in(ask(cached, Op::Get { key: KEY })), Some(value(1)));
    assert_eq!([coded, copied, cached].map(|cluster| served(cluster)), [[0; 5]; 3]);
}

#[test]
fn reads_beyond_the_clients_memory_are_gathered() {
    let cluster = &mut start(Policy::Craft, 3, |file| file.limits.reading_bytes = 70_000);
    // The first answer opens the client's window for all eight reads.
    ask(cluster, Op::Get { key: KEY });
    cluster.client.machine.stretch_direct_reads(ReadFrom::LEAST_BYTES, INTERLUDE);
    for session in 0..8 {
        cluster.submit(session, Op::Get { key: KEY }, ReadMode::Eventual).unwrap();
    }
    let mut gathered_count = 0;
    while cluster.run_until(cluster.now() + INTERLUDE / 2).unwrap().is_some() {
        cluster.client.machine.check_invariants();
        gathered_count += 1;
    }
    assert_eq!(gathered_count, 6);
}
