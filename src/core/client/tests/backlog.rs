//! Clients with more operations on large values than a node has room for.

use super::*;

/// A cluster whose leader has room for 30,000 bytes, and a client with ten open sessions.
fn narrow() -> ScriptedCluster {
    with_client(|config| {
        let limits = &mut Arc::make_mut(&mut config.cluster).limits;
        (limits.in_flight_bytes, limits.waiting_bytes) = (10_000, 30_000);
    })
}

/// Lets short reads open the window of reads, so that only the limits bound those that follow.
fn warmed_up(mut cluster: ScriptedCluster) -> ScriptedCluster {
    for _ in 0..3 {
        read(&mut cluster, &Op::Get { key: "absent".into() });
        cluster.finish();
    }
    cluster
}

fn with_client(change: impl Fn(&mut ClientConfig)) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(1, 10, 0.0);
    let mut config = cluster.client.config.clone();
    change(&mut config);
    cluster.client = ClientMachine::new(config, 1, 1);
    put(&mut cluster, 10, 1);
    cluster.finish();
    cluster.applied = 0;
    cluster
}

/// Puts a value of `bytes` in each of the first sessions.
fn put(cluster: &mut ScriptedCluster, sessions: usize, bytes: usize) -> Vec<Token> {
    (0..sessions).map(|session| cluster.put(session, "k", &"v".repeat(bytes))).collect()
}

/// The operations in the order in which they end. All must succeed.
fn order(cluster: &mut ScriptedCluster) -> Vec<Token> {
    cluster.run_for(Duration::from_secs(5));
    let tokens = cluster.completions.iter().map(|(_, completion)| completion.token).collect();
    assert!(cluster.finish().iter().all(|outcome| matches!(outcome, ClientOutcome::Done(_))));
    tokens
}

#[test]
fn large_writes_wait_for_room_and_small_ones_pass_them() {
    let without_queue = with_client(|config| {
        let limits = &mut Arc::make_mut(&mut config.cluster).limits;
        (limits.in_flight_bytes, limits.waiting_bytes) = (50_000, 0);
    });
    for (mut cluster, count) in [(narrow(), 3), (without_queue, 5)] {
        cluster.manner = Manner::Silent;
        put(&mut cluster, 10, 10_000);
        put(&mut cluster, 10, 8000);
        cluster.run_for(Duration::from_millis(100));
        assert_eq!(cluster.applied, count + 10);
        cluster.manner = Manner::Serves;
        assert_eq!((order(&mut cluster).len(), cluster.applied), (20, 20));
    }
}

#[test]
fn values_above_the_bound_go_one_by_one_in_their_order_also_in_new_sessions() {
    let mut cluster = narrow();
    cluster.sessions.clear();
    let tokens = put(&mut cluster, 10, 40_000);
    assert_eq!(order(&mut cluster), tokens);
}

#[test]
fn writes_that_are_unlikely_to_meet_their_deadline_come_last() {
    let mut cluster = narrow();
    cluster.manner = Manner::Refuses(Refusal::Busy);
    let old = put(&mut cluster, 3, 30_000);
    cluster.run_for(Duration::from_secs(12));
    let new = put(&mut cluster, 2, 30_000);
    cluster.manner = Manner::Serves;
    // The first one has taken 12 s, and the other old ones have less than twice that left.
    assert_eq!(order(&mut cluster), [old[0], new[0], new[1], old[2], old[1]]);
}

#[test]
fn writes_that_have_waited_long_keep_their_order_while_the_cluster_is_quick_enough() {
    let mut cluster = narrow();
    cluster.manner = Manner::Refuses(Refusal::Busy);
    let old = put(&mut cluster, 3, 30_000);
    cluster.run_for(Duration::from_secs(5));
    let new = put(&mut cluster, 2, 30_000);
    cluster.manner = Manner::Serves;
    assert_eq!(order(&mut cluster), [old, new].concat());
}

#[test]
fn a_held_write_that_is_cancelled_or_too_late_fails_for_certain() {
    let mut cluster = narrow();
    let nodes = std::mem::replace(&mut cluster.nodes, vec![None, None, None]);
    let tokens = put(&mut cluster, 3, 30_000);
    cluster.client.cancel(cluster.now, tokens[1]);
    let busy = ClientOutcome::Failed(Refusal::Busy);
    assert_eq!(cluster.finish(), [busy.clone(), ClientOutcome::Unknown, busy]);
    cluster.nodes = nodes;
    let tokens = put(&mut cluster, 2, 30_000);
    assert_eq!(order(&mut cluster), tokens, "the room is free again");
}

/// Submits ten reads, and returns how many of them are sent at once.
fn read(cluster: &mut ScriptedCluster, op: &Op) -> u64 {
    let before = cluster.client.stats.attempts;
    for session in 0..10 {
        cluster.client.submit(cluster.now, session, op.clone()).unwrap();
    }
    cluster.client.stats.attempts - before
}

#[test]
fn reads_wait_for_room_while_answers_are_large() {
    let gathering =
        with_client(|config| Arc::make_mut(&mut config.cluster).limits.reading_bytes = 25 << 20);
    let (get, scan) = (Op::Get { key: "k".into() }, Op::Scan { start: "k".into(), limit: 1 });
    for (cluster, op, count) in [(narrow(), get, 8), (gathering, scan, 6)] {
        let mut cluster = warmed_up(cluster);
        put(&mut cluster, 1, 4 << 20);
        cluster.finish();
        assert_eq!((read(&mut cluster, &op), order(&mut cluster).len()), (10, 10));
        assert_eq!((read(&mut cluster, &op), order(&mut cluster).len()), (count, 10));
        cluster.rows.clear();
        assert_eq!((read(&mut cluster, &op), order(&mut cluster).len()), (count, 10));
        assert_eq!(read(&mut cluster, &op), 10, "the answers are small again");
    }
}

fn held_count(cluster: &ScriptedCluster) -> usize {
    let states = cluster.client.operations.values().map(|operation| operation.state);
    states.filter(|state| *state == OperationState::Held).count()
}

#[test]
fn large_reads_wait_for_room_at_a_busy_node_but_not_behind_unavailable_values() {
    let mut cluster = warmed_up(narrow());
    read(&mut cluster, &Op::Get { key: "k".into() });
    cluster.client.read_bytes = 10 << 20;
    for (refusal, count) in [(Refusal::Busy, 7), (Refusal::Unavailable, 0)] {
        cluster.manner = Manner::Refuses(refusal);
        cluster.run_for(Duration::from_secs(1));
        assert_eq!(held_count(&cluster), count, "{refusal:?}");
    }
    cluster.manner = Manner::Serves;
    assert_eq!(order(&mut cluster).len(), 10);
}

#[test]
fn one_large_answer_delays_many_small_ones_by_a_few_round_trips() {
    let mut cluster = warmed_up(narrow());
    cluster.client.note_read_bytes(&Outcome::Value { version: 1, value: vec![0; 16 << 20].into() });
    let sent: u64 = (0..50).map(|_| read(&mut cluster, &Op::Get { key: "k".into() })).sum();
    cluster.run_for(Duration::from_millis(3));
    assert_eq!((sent, held_count(&cluster)), (8, 0));
}

#[test]
fn a_new_client_starts_with_a_small_window_and_opens_it_within_a_round_trip() {
    let (mut cluster, get) = (narrow(), Op::Get { key: "k".into() });
    assert_eq!((read(&mut cluster, &get), order(&mut cluster).len()), (2, 10));
    assert_eq!(read(&mut cluster, &get), 10);
}
