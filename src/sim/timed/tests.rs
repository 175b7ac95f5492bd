//! What must follow from the costs alone, without a real machine to compare with.

mod bounds;
mod direct;
mod load;
mod overload;
mod recovery;
pub(crate) mod rivals;
mod slow;

use super::{Costs, Placement, TimedCluster, TimedConfig};
use distkv_core::client::ClientOutcome;
use distkv_core::config::{ClusterConfig, Member, Policy};
use distkv_core::kv::{NodeStatus, Op, Role};
use distkv_core::netem::LinkConfig;
use distkv_core::storage::SlowSyncs;
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::TransportConfig;
use distkv_core::types::{Bytes, Code, NodeId, ReadMode};
use std::net::SocketAddr;
use std::sync::Arc;

fn config(policy: Policy, k: u8, nodes: u8) -> TimedConfig {
    let member =
        |id: u8| Member { id: NodeId(id), address: SocketAddr::from(([10, 0, 0, id + 1], 9000)) };
    let code = Code::new(k, nodes - k).unwrap();
    let members = (0..nodes).map(member).collect();
    let cluster = ClusterConfig::new(7, policy, code, members).unwrap();
    TimedConfig {
        transport: TransportConfig { cluster_id: 7, ..TransportConfig::default() },
        cluster: Arc::new(cluster),
        link: LinkConfig::default(),
        rate_mbit: 0.0,
        segment_bytes: 1 << 20,
        slow_syncs: SlowSyncs::default(),
        costs: Costs::default(),
        placement: Placement::Apart,
        sessions: 1,
        operation_timeout: Duration::from_secs(30),
        seed: 1,
    }
}

/// Every session puts one value after another, until a second after the first put has ended.
/// Returns the number of puts in that second, and their mean latency.
fn puts(config: TimedConfig, value_bytes: usize) -> (u32, Duration) {
    let sessions = config.sessions;
    let mut cluster = TimedCluster::start(config).unwrap();
    let value = Bytes::from(vec![7; value_bytes]);
    let mut next = 0_u64;
    // The start of each session's put. First puts are not timed, because they wait for a leader.
    let mut started = vec![None; sessions];
    let mut put = |cluster: &mut TimedCluster, session: usize| {
        next += 1;
        let key = Bytes::from(format!("key-{}", next % 50));
        let op = Op::Put { key, value: value.clone() };
        cluster.submit(session, op, ReadMode::Linearizable).unwrap();
    };
    for session in 0..sessions {
        put(&mut cluster, session);
    }
    let mut end = None;
    let (mut count, mut timed, mut sum) = (0, 0, Duration::ZERO);
    loop {
        let deadline = end.unwrap_or(Instant::ZERO + Duration::from_secs(30));
        let Some(completion) = cluster.run_until(deadline).unwrap() else { break };
        let session = completion.session_index;
        count += u32::from(end.is_some());
        if let Some(started) = started[session] {
            timed += 1;
            sum += cluster.now().since(started);
        }
        end = end.or(Some(cluster.now() + Duration::from_secs(1)));
        started[session] = Some(cluster.now());
        put(&mut cluster, session);
    }
    assert!(timed > 0, "no put ended");
    (count, sum / timed)
}

#[test]
fn a_put_takes_its_round_trips_and_syncs() {
    let base = config(Policy::Craft, 3, 5);
    let mut slow_disk = base.clone();
    slow_disk.costs.sync_us += 1000.0;
    let mut far = base.clone();
    far.link.delay_ms = 5.0;
    let ((_, base), (_, slow_disk), (_, far)) =
        (puts(base, 1000), puts(slow_disk, 1000), puts(far, 1000));
    // A follower's sync is on the way of a put; the leader's runs beside it.
    let added = slow_disk.saturating_sub(base).as_secs_f64() * 1e3;
    assert!((0.95..2.1).contains(&added), "a sync of 1 ms more adds {added} ms to {base:?}");
    let added = far.saturating_sub(base).as_secs_f64() * 1e3;
    assert!((9.5..12.0).contains(&added), "5 ms each way add {added} ms");
}

#[test]
fn the_disks_thread_costs_a_lone_put_its_wake_ups_and_lets_large_batches_overlap() {
    let measure = |setting: &str, sessions, value_bytes| {
        let mut config = TimedConfig { sessions, ..config(Policy::Replicate, 1, 3) };
        let mut file = config.cluster.to_toml();
        file.push_str(&format!("[storage]\nsync_thread = '{setting}'\n"));
        config.cluster = Arc::new(ClusterConfig::from_toml(&file).unwrap());
        (config.costs.network_byte_ns, config.costs.sync_byte_ns) = (10.0, 20.0);
        puts(config, value_bytes)
    };
    let [never, auto, always] = ["never", "auto", "always"].map(|name| measure(name, 1, 1000).1);
    assert!(auto == never && always > never, "{never:?} {auto:?} {always:?}");
    let [never, auto] = ["never", "auto"].map(|name| measure(name, 128, 64 << 10).0);
    assert!(auto > never, "{auto} puts against {never}");
}

#[test]
fn a_leader_waits_for_syncs_of_several_values_only_on_shared_cores() {
    let latency = |cores| {
        let placement = Placement::Shared { cores };
        let mut config = TimedConfig { placement, sessions: 8, ..config(Policy::Replicate, 1, 1) };
        // The syncs of index snapshots would count, too.
        Arc::make_mut(&mut config.cluster).limits.garbage_bytes = 1 << 30;
        puts(config, 1000).1
    };
    // With a second core the disk's thread syncs, and both threads must wake up.
    let (one, two) = (latency(1), latency(2));
    assert!(two > one, "{one:?} with one core, {two:?} with two");
}

#[test]
#[ignore = "long"]
fn one_slow_disk_holds_up_a_code_that_waits_for_all_and_no_copies() {
    let mean = |policy, k, slow_node: usize| {
        let mut config = config(policy, k, 5);
        config.slow_syncs.node_delays_ms = vec![0.0; 5];
        config.slow_syncs.node_delays_ms[slow_node] = 20.0;
        puts(config, 1000).1
    };
    // A slow leader holds up everybody: it waits for its own small syncs.
    let slowed = |policy, k| {
        let is_slowed = |node: &usize| mean(policy, k, *node) > Duration::from_millis(19);
        (0..5).filter(is_slowed).count()
    };
    assert_eq!(slowed(Policy::Craft, 3), 5, "3+2 needs all five");
    assert!(slowed(Policy::Craft, 2) <= 1, "2+3 needs four");
    assert!(slowed(Policy::Replicate, 1) <= 1, "copies need three");
}

#[test]
fn a_leaders_card_bounds_copies_and_codes_as_theory_says() {
    let bytes = 64 << 10;
    let limited =
        |policy, k| TimedConfig { rate_mbit: 200.0, sessions: 16, ..config(policy, k, 5) };
    let (copies, _) = puts(limited(Policy::Replicate, 1), bytes);
    let (coded, _) = puts(limited(Policy::Craft, 3), bytes);
    let bound = |shares: f64| 25e6 / (bytes as f64 * shares);
    let (of_copies, of_code) =
        (f64::from(copies) / bound(4.0), f64::from(coded) / bound(4.0 / 3.0));
    assert!((0.75..1.02).contains(&of_copies), "{of_copies} of what the card lets through");
    assert!((0.75..1.02).contains(&of_code), "{of_code} of what the card lets through");
}

#[test]
fn puts_over_a_long_way_are_not_answered_together() {
    // The card sends eight puts in 28 ms, less than their round trip of 50 ms. One put among eight
    // therefore takes little longer than a single one.
    let far = |sessions| {
        let link = LinkConfig { delay_ms: 25.0, ..LinkConfig::default() };
        TimedConfig { link, rate_mbit: 200.0, sessions, ..config(Policy::Craft, 3, 5) }
    };
    let ((_, alone), (_, among_eight)) = (puts(far(1), 64 << 10), puts(far(8), 64 << 10));
    let added = among_eight.saturating_sub(alone);
    assert!(added < Duration::from_millis(10), "{added:?} more than the {alone:?} of one alone");
}

#[test]
#[ignore = "long"]
fn it_is_the_same_each_time_and_a_shared_machine_is_slower() {
    let busy = |placement| TimedConfig { placement, sessions: 32, ..config(Policy::Craft, 3, 5) };
    let (first, second) = (puts(busy(Placement::Apart), 4000), puts(busy(Placement::Apart), 4000));
    assert_eq!(first, second);
    // One core, because two are enough for this load and would show no difference.
    let shared = puts(busy(Placement::Shared { cores: 1 }), 4000);
    assert!(shared.0 < first.0, "{shared:?} on one machine, {first:?} on five");
}

/// True if a put succeeds within `limit`.
fn is_put(cluster: &mut TimedCluster, limit: Duration) -> bool {
    let op = Op::Put { key: Bytes::from_static(b"key"), value: Bytes::from_static(b"value") };
    cluster.submit(0, op, ReadMode::Linearizable).unwrap();
    let until = cluster.now() + limit;
    let ended = cluster.run_until(until).unwrap();
    ended.is_some_and(|ended| matches!(ended.outcome, ClientOutcome::Done(_)))
}

#[test]
fn a_leader_that_is_cut_off_or_stands_still_is_replaced() {
    let limit = Duration::from_secs(10);
    for is_paused in [false, true] {
        let mut cluster = TimedCluster::start(config(Policy::Craft, 3, 5)).unwrap();
        assert!(is_put(&mut cluster, limit));
        let old = cluster.leader().unwrap();
        if is_paused {
            cluster.pause(old);
        } else {
            let side = vec![old, NodeId((old.0 + 1) % 5)];
            cluster.part(side.clone(), side);
        }
        assert!(is_put(&mut cluster, limit), "paused: {is_paused}");
        let new = cluster.leader().unwrap();
        assert_ne!(new, old);
        // It follows when it can hear again.
        if is_paused {
            cluster.resume();
        } else {
            cluster.part(Vec::new(), Vec::new());
        }
        assert!(is_put(&mut cluster, limit));
        cluster.run_until(cluster.now() + limit).unwrap();
        let is_leader = |status: &NodeStatus| status.role == Role::Leader;
        assert_eq!(cluster.statuses().iter().filter(|status| is_leader(status)).count(), 1);
    }
}

#[test]
fn a_client_at_the_smaller_side_waits_until_it_is_healed() {
    let mut config = config(Policy::Craft, 3, 5);
    config.operation_timeout = Duration::from_secs(1);
    let mut cluster = TimedCluster::start(config).unwrap();
    assert!(is_put(&mut cluster, Duration::from_secs(10)));
    let leader = cluster.leader().unwrap();
    let side = vec![leader, NodeId((leader.0 + 1) % 5)];
    let others = (0..5).map(NodeId).filter(|node| !side.contains(node)).collect();
    cluster.part(side, others);
    for _ in 0..3 {
        assert!(!is_put(&mut cluster, Duration::from_secs(2)), "two of five are no quorum");
    }
    cluster.part(Vec::new(), Vec::new());
    assert!((0..3).any(|_| is_put(&mut cluster, Duration::from_secs(2))));
}

#[test]
fn overwriting_the_same_keys_for_minutes_takes_bounded_space() {
    // An hour of it is experiment S5.
    let (mut config, segment_bytes) = (config(Policy::Craft, 3, 5), 64 << 10);
    config.segment_bytes = segment_bytes;
    let mut cluster = ClusterConfig::clone(&config.cluster);
    (cluster.limits.garbage_bytes, cluster.limits.kept_slots) = (64 << 10, 10);
    config.cluster = Arc::new(cluster);
    let mut cluster = TimedCluster::start(config).unwrap();
    let value = Bytes::from(vec![7; 3000]);
    let (keys, puts, mut most) = (50, 3000_u64, 0);
    for put in 0..puts {
        let op = Op::Put { key: format!("key-{}", put % keys).into(), value: value.clone() };
        cluster.submit(0, op, ReadMode::Linearizable).unwrap();
        let ended = cluster.run_until(cluster.now() + Duration::from_secs(30)).unwrap();
        assert!(ended.is_some_and(|ended| matches!(ended.outcome, ClientOutcome::Done(_))));
        cluster.run_until(cluster.now() + Duration::from_millis(100)).unwrap();
        let usages = (0..5).filter_map(|id| cluster.usage(NodeId(id)));
        most = most.max(usages.map(|usage| usage.log.allocated_bytes).max().unwrap_or(0));
    }
    assert!(cluster.now() > Instant::ZERO + Duration::from_secs(300));
    // Garbage until a snapshot, twice what lives, open segments.
    let record_bytes = 1000 + 200;
    let bound = (64 << 10) + 2 * keys * record_bytes + 6 * u64::from(segment_bytes);
    let written = puts * record_bytes;
    assert!(written > 5 * bound, "{written} bytes written say nothing about a bound of {bound}");
    assert!(most < bound, "{most} bytes on a disk, bound {bound}");
}

#[test]
fn a_node_that_missed_thousands_of_values_repairs_them_within_seconds() {
    let (keys, missed) = (3000_u64, NodeId(4));
    let mut config = TimedConfig { sessions: 64, ..config(Policy::Craft, 3, 5) };
    let mut cluster = ClusterConfig::clone(&config.cluster);
    (cluster.limits.snapshot_slots, cluster.limits.kept_slots) = (100, 10);
    config.cluster = Arc::new(cluster);
    let mut cluster = TimedCluster::start(config).unwrap();
    assert!(is_put(&mut cluster, Duration::from_secs(10)));
    cluster.kill(missed);
    let put = |cluster: &mut TimedCluster, session: usize, key: u64| {
        let op = Op::Put { key: format!("key-{key}").into(), value: Bytes::from(vec![7; 1000]) };
        cluster.submit(session, op, ReadMode::Linearizable).unwrap();
    };
    (1..64).for_each(|session| put(&mut cluster, session, session as u64));
    for key in 64..keys + 63 {
        let ended = cluster.run_until(cluster.now() + Duration::from_secs(30)).unwrap().unwrap();
        assert!(matches!(ended.outcome, ClientOutcome::Done(_)));
        if key < keys {
            put(&mut cluster, ended.session_index, key);
        }
    }
    cluster.restart(missed).unwrap();
    let restarted = cluster.now();
    let repaired = |cluster: &TimedCluster| {
        let statuses = cluster.statuses();
        let status = statuses.iter().find(|status| status.node == missed.0).unwrap();
        status.storage.repairing.is_none().then_some(status.storage.repaired_count)
    };
    // Slots after the snapshot of the peer that answers first bring their shards with them.
    while repaired(&cluster).is_none_or(|count| count < keys / 3) {
        let passed = cluster.now().since(restarted);
        assert!(passed < Duration::from_secs(10), "{:?}", repaired(&cluster));
        cluster.run_until(cluster.now() + Duration::from_millis(100)).unwrap();
    }
}

#[test]
fn a_node_that_comes_back_receives_little_more_than_it_needs_of_each_missed_value() {
    let (values, shard_bytes) = (100, 10_000);
    let mut cluster = TimedCluster::start(config(Policy::Craft, 3, 5)).unwrap();
    assert!(is_put(&mut cluster, Duration::from_secs(10)));
    let away = NodeId((cluster.leader().unwrap().0 + 1) % 5);
    cluster.kill(away);
    for put in 0..values {
        let value = Bytes::from(vec![7; 3 * shard_bytes]);
        let op = Op::Put { key: format!("key-{}", put % 10).into(), value };
        cluster.submit(0, op, ReadMode::Linearizable).unwrap();
        let ended = cluster.run_until(cluster.now() + Duration::from_secs(30)).unwrap();
        assert!(ended.is_some_and(|ended| matches!(ended.outcome, ClientOutcome::Done(_))));
    }
    cluster.restart(away).unwrap();
    cluster.run_until(cluster.now() + Duration::from_secs(2)).unwrap();
    let mut applied: Vec<_> = cluster.statuses().iter().map(|status| status.applied).collect();
    applied.dedup();
    assert_eq!(applied.len(), 1, "it has not caught up: {applied:?}");
    // Any three shards rebuild a value.
    let received = cluster.usage(away).unwrap().transport.message_bytes_received;
    let shards = received as f64 / (values * shard_bytes) as f64;
    assert!(shards < 3.5, "{shards} shards for each value");
}

#[test]
fn clients_follow_the_next_leader_before_they_give_up_the_last_one() {
    for seed in 1..=20 {
        let sessions = 8;
        let mut cluster =
            TimedCluster::start(TimedConfig { sessions, seed, ..config(Policy::Craft, 3, 5) })
                .unwrap();
        let put = |cluster: &mut TimedCluster, session: usize| {
            let (key, value) = (Bytes::from(vec![session as u8; 8]), Bytes::from_static(b"v"));
            cluster.submit(session, Op::Put { key, value }, ReadMode::Linearizable).unwrap();
        };
        let answer = |cluster: &mut TimedCluster| {
            let deadline = cluster.now() + Duration::from_secs(30);
            let ended = cluster.run_until(deadline).unwrap().expect("it is answered");
            assert!(matches!(ended.outcome, ClientOutcome::Done(_)), "{ended:?}");
            ended.session_index
        };
        (0..sessions).for_each(|session| put(&mut cluster, session));
        for _ in 0..100 {
            let session = answer(&mut cluster);
            put(&mut cluster, session);
        }
        cluster.kill(cluster.leader().unwrap());
        let killed = cluster.now();
        for _ in 0..sessions {
            answer(&mut cluster);
        }
        let pause = cluster.now().since(killed);
        // An attempt is given up after 2 s.
        assert!(pause < Duration::from_millis(1700), "seed {seed}: {pause:?}");
    }
}
