//! New clients whose first member is dead, slow or far away.

use super::*;
use crate::netem::LinkOverride;
use crate::replica::testing::first_of_three;

/// A cluster whose client has sent a put for each of eight sessions to the member `first`.
fn asked_first(first: usize) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(1, 8, 0.0);
    cluster.status = Some(first_of_three().status(cluster.now));
    cluster.client.guess = first;
    for session in 0..8 {
        cluster.put(session, "k", "v");
    }
    cluster
}

fn milliseconds_to_finish(cluster: &mut ScriptedCluster) -> u128 {
    let outcomes = cluster.finish();
    assert!(outcomes.iter().all(|outcome| matches!(outcome, ClientOutcome::Done(_))));
    cluster.now.since(Instant::ZERO).as_millis()
}

#[test]
fn dead_members_cost_a_small_part_of_an_election_timeout() {
    for (dead, wanted) in [(&[2][..], 25..35), (&[2, 0], 50..60)] {
        let mut cluster = asked_first(2);
        dead.iter().for_each(|node| cluster.nodes[*node] = None);
        let took = milliseconds_to_finish(&mut cluster);
        assert!(wanted.contains(&took), "{took} ms without {dead:?}");
        assert_eq!((cluster.applied, cluster.client.stats().refusals), (8, 0));
    }
}

#[test]
fn an_eventual_read_moves_to_the_member_that_has_answered_even_without_a_leader() {
    for seed in 0..20 {
        let mut cluster = ScriptedCluster::new(seed, 1, 0.0);
        cluster.status = Some(first_of_three().status(cluster.now));
        (cluster.nodes[0], cluster.nodes[1], cluster.hint) = (None, None, None);
        let get = Op::Get { key: "k".into() };
        cluster.client.submit_read(cluster.now, 0, get, ReadMode::Eventual).unwrap();
        assert!(milliseconds_to_finish(&mut cluster) < 60, "seed {seed}");
    }
}

#[test]
fn a_slow_leader_that_has_acknowledged_keeps_the_request() {
    // Over the longer link, the client asks another member before the acknowledgement arrives.
    for (delay_ms, others_asked) in [(0.2, false), (20.0, true)] {
        let mut cluster = ScriptedCluster::new(1, 1, 0.0);
        cluster.status = Some(first_of_three().status(cluster.now));
        cluster.netem.set_default_link(LinkConfig { delay_ms, ..LinkConfig::default() });
        (cluster.client.guess, cluster.hint, cluster.manner) = (1, Some(0), Manner::Silent);
        cluster.client.submit(cluster.now, 0, Op::Get { key: "k".into() }).unwrap();
        cluster.run_for(Duration::from_millis(350));
        assert_eq!(cluster.refreshes[0] + cluster.refreshes[2] > 0, others_asked, "{delay_ms} ms");
        assert_eq!(cluster.client.stats().attempts_lost, 0, "{delay_ms} ms");
    }
}

#[test]
fn a_request_to_a_distant_leader_is_not_repeated_when_a_near_member_names_it() {
    let mut cluster = asked_first(1);
    let link = LinkConfig { delay_ms: 100.0, ..LinkConfig::default() };
    let links = vec![LinkOverride { from: Some(address(1)), to: None, link }];
    cluster.netem = Netem::new(NetemConfig { links, ..NetemConfig::default() }, 1);
    assert_eq!(milliseconds_to_finish(&mut cluster) / 10, 20);
    assert!(cluster.refreshes[2] > 0);
    assert_eq!(cluster.client.stats().attempts_lost, 0);
}

#[test]
fn a_distant_cluster_costs_a_few_questions_and_no_attempt() {
    for (first, round_trips) in [(1, 2), (0, 3)] {
        let mut cluster = asked_first(first);
        let link = LinkConfig { delay_ms: 75.0, ..LinkConfig::default() };
        cluster.netem = Netem::new(NetemConfig { link, ..NetemConfig::default() }, 1);
        assert_eq!(milliseconds_to_finish(&mut cluster) / 50, 3 * round_trips);
        assert_eq!(cluster.client.stats().attempts_lost, 0);
        assert!(cluster.refreshes.iter().sum::<u64>() <= 8, "{:?}", cluster.refreshes);
    }
}
