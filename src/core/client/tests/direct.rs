//! Tests of direct reads in a cluster that does not know them.

use super::*;

#[test]
fn older_nodes_are_asked_for_shards_only_now_and_then() {
    let mut cluster = ScriptedCluster::new(1, 1, 0.0);
    cluster.client.set_read_mode(ReadMode::Eventual);
    cluster.client.set_read_from(ReadFrom::Shards);
    for expected_count in [1, 2] {
        for _ in 0..10 {
            cluster.client.submit(cluster.now, 0, Op::Get { key: key("k") }).unwrap();
            assert_eq!(cluster.finish(), [ClientOutcome::Done(Outcome::NotFound)]);
        }
        assert_eq!(cluster.command_count, expected_count);
        cluster.run_for(cluster.client.timeouts.client_direct_pause);
    }
}
