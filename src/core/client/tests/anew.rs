//! Clients that outlive their cluster: a new one has the same addresses and assigns the same ids.

use super::*;

#[test]
fn what_another_client_wrote_answers_nobody_who_outlived_the_cluster() {
    let mut cluster = ScriptedCluster::new(10, 1, 0.0);
    cluster.put(0, "a", "1");
    cluster.finish();
    let ids: Vec<u64> = cluster.sessions.keys().copied().collect();
    cluster.set_up_anew();
    let other = ClientMachine::new(cluster.client.config.clone(), 2, 10);
    let survivor = std::mem::replace(&mut cluster.client, other);
    cluster.client_address = address(8);
    for value in ["1", "2", "3"] {
        cluster.put(0, "b", value);
        cluster.finish();
    }
    assert!(cluster.sessions.keys().eq(&ids), "it was given the same session");
    (cluster.client, cluster.client_address) = (survivor, address(9));
    cluster.put(0, "a", "2");
    assert_eq!(cluster.finish(), [ClientOutcome::Done(Outcome::Written { version: 4 })]);
    assert_eq!(cluster.rows.get(&key("a")), Some(&(4, key("2"))));
}

#[test]
fn what_was_seen_of_one_cluster_is_not_asked_of_the_next() {
    let mut cluster = ScriptedCluster::new(11, 1, 0.0);
    for _ in 0..9 {
        cluster.put(0, "a", "1");
    }
    cluster.finish();
    cluster.set_up_anew();
    cluster.client.set_read_mode(ReadMode::Eventual);
    // The first read learns from the leader that the cluster is new; the second can go to any node.
    for is_known in [false, true] {
        let before = cluster.client.stats().refusals;
        cluster.client.submit(cluster.now, 0, Op::Get { key: key("a") }).unwrap();
        assert_eq!(cluster.finish(), [ClientOutcome::Done(Outcome::NotFound)]);
        assert_eq!(cluster.client.stats().refusals == before, is_known);
    }
}
