//! Clients whose leader goes silent.

use super::*;
use crate::replica::testing::first_of_three;

#[test]
fn a_dead_leader_is_left_and_its_writes_are_applied_once() {
    for seed in 0..10 {
        let mut cluster = ScriptedCluster::new(seed, 8, 0.0);
        for session in 0..8 {
            cluster.put(session, "k", "before");
        }
        assert_eq!(cluster.finish().len(), 8);
        cluster.manner = Manner::Silent;
        for session in 0..8 {
            cluster.put(session, "k", "during");
        }
        cluster.run_for(Duration::from_millis(5));
        cluster.nodes[1] = None;
        // Followers name the dead leader for some time.
        cluster.run_for(Duration::from_millis(800));
        (cluster.leader, cluster.hint, cluster.manner) = (2, Some(2), Manner::Serves);
        let started = cluster.now;
        let outcomes = cluster.finish();
        let is_done = |outcome: &ClientOutcome| matches!(outcome, ClientOutcome::Done(_));
        assert!(outcomes.iter().all(is_done), "seed {seed}: {outcomes:?}");
        assert_eq!(cluster.applied, 16, "seed {seed}");
        let took = cluster.now.since(started);
        assert!(took < Duration::from_millis(2500), "seed {seed}: {took:?} to find the new leader");
    }
}

#[test]
fn a_new_leader_is_found_soon_after_its_election_and_with_few_questions() {
    for (sessions, elected_ms) in [(1, 450), (1, 600), (64, 450), (64, 850)] {
        let mut cluster = ScriptedCluster::new(1, sessions, 0.0);
        cluster.status = Some(first_of_three().status(cluster.now));
        for manner in [Manner::Serves, Manner::Silent] {
            cluster.run_for(Duration::from_secs(1));
            cluster.finish();
            (cluster.manner, cluster.refreshes) = (manner, [0; 3]);
            for session in 0..sessions {
                cluster.put(session, "k", "v");
            }
        }
        // The leader acknowledges the requests first, so the transport does not report it.
        cluster.run_for(Duration::from_millis(50));
        cluster.nodes[1] = None;
        cluster.run_for(Duration::from_millis(elected_ms - 50));
        (cluster.leader, cluster.hint, cluster.manner) = (2, Some(2), Manner::Serves);
        cluster.run_for(Duration::from_millis(110));
        assert_eq!(cluster.completions.len(), sessions, "elected after {elected_ms} ms");
        assert!(cluster.refreshes.iter().sum::<u64>() <= 6, "{:?}", cluster.refreshes);
    }
}

/// A cluster to whose known leader a large put is about to be sent.
fn with_large_put() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(1, 1, 0.0);
    cluster.put(0, "k", "before");
    cluster.finish();
    cluster.run_for(Duration::from_secs(3));
    cluster.put(0, "k", &"v".repeat(1 << 20));
    cluster
}

#[test]
fn a_large_value_goes_only_to_a_node_that_has_answered_as_the_leader() {
    for next in [1, 2] {
        let mut cluster = with_large_put();
        let silent = cluster.nodes[1].take();
        cluster.run_for(Duration::from_millis(700));
        cluster.nodes[1] = silent.filter(|_| next == 1);
        (cluster.leader, cluster.hint) = (next.into(), Some(next));
        cluster.run_for(Duration::from_millis(600));
        assert_eq!((cluster.completions.len(), cluster.applied), (1, 2), "n{next} leads");
        let nodes = cluster.nodes.iter().flatten();
        let received: u64 = nodes.map(|node| node.stats().bytes_received).sum();
        assert!(received < 3 << 19, "{received} B, n{next} leads");
    }
}

#[test]
fn a_leader_in_whose_line_a_write_waits_is_not_doubted() {
    let mut cluster = with_large_put();
    let attempts = cluster.client.stats().attempts;
    for (room_bytes, seconds, applied) in [(0, 5, 1), (1, 1, 2)] {
        cluster.nodes[1].as_mut().unwrap().admit(cluster.now, room_bytes);
        cluster.run_for(Duration::from_secs(seconds));
        assert_eq!((cluster.applied, cluster.client.stats().attempts), (applied, attempts));
    }
}

#[test]
fn a_large_value_is_sent_to_one_follower_at_most_during_an_election() {
    let mut cluster = with_large_put();
    (cluster.leader, cluster.hint) = (usize::MAX, None);
    cluster.run_for(Duration::from_secs(3));
    (cluster.leader, cluster.hint) = (2, Some(2));
    cluster.run_for(Duration::from_millis(600));
    assert_eq!((cluster.completions.len(), cluster.applied), (1, 2));
    let nodes = cluster.nodes.iter().flatten();
    let received: u64 = nodes.map(|node| node.stats().bytes_received).sum();
    assert!(received < 5 << 19, "{received} B");
}
