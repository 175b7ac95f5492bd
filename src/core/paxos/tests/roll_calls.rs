//! No change takes effect without the nodes that it needs (rule 26).

use super::cluster::Cluster;
use crate::config::{EpochConfig, Policy};
use crate::paxos::{Absentees, ChangeAnswer, Obstacle};
use crate::types::{Code, NodeSet};

#[test]
fn a_removal_waits_for_a_member_that_has_just_failed_and_closes_when_it_returns() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let leader = cluster.elect();
    cluster.pass(300, |_| false);
    let (leaves, failed) = ((leader + 1) % 3, (leader + 2) % 3);
    cluster.crash(failed);
    assert!(matches!(
        cluster.change(leader, None, Some(leaves), (1, 1)),
        ChangeAnswer::Proposed(_)
    ));
    cluster.pass(15_000, |_| false);
    assert!(cluster.configuration(leader).is_member(leaves) && cluster.can_propose(leader));
    let absent = Absentees { silent: NodeSet::one(failed), ..Absentees::default() };
    assert_eq!(cluster.paxos(leader).obstacle(cluster.now), Some(Obstacle::Quorum(absent)));
    cluster.start(failed);
    cluster.pass(3000, |_| false);
    assert!(!cluster.configuration(leader).is_member(leaves));
}

#[test]
fn only_nodes_count_that_have_answered_since_and_can_vote_and_store() {
    let mut cluster = Cluster::new(Policy::Hybrid, 3, 5);
    let leader = cluster.elect();
    cluster.pass(300, |_| false);
    let [a, b] = [1, 2].map(|step| NodeSet::one((leader + step) % 5));
    let shortfall = |cluster: &mut Cluster, k: u8, is_heard: bool| {
        let now = cluster.configuration(leader);
        let after = now.with_rules(EpochConfig { code: Code::new(k, 5 - k).unwrap(), ..now.rules });
        let call = cluster.paxos_mut(leader).call_roll().unwrap();
        cluster.drain(leader);
        cluster.settle(|flight| !is_heard && a.contains(flight.from));
        cluster.paxos(leader).shortfall(&after, cluster.paxos(leader).answered(call))
    };
    let none = Absentees::default();
    assert_eq!(shortfall(&mut cluster, 5, true), None);
    assert_eq!(shortfall(&mut cluster, 5, false), Some(Absentees { silent: a, ..none }));
    assert_eq!(shortfall(&mut cluster, 4, false), None);
    cluster.paxos_mut(leader).health.doubting = b;
    assert_eq!(shortfall(&mut cluster, 5, true), Some(Absentees { damaged: b, ..none }));
    cluster.paxos_mut(leader).health.doubting = NodeSet::EMPTY;
    cluster.paxos_mut((leader + 2) % 5).handle_space(true);
    assert_eq!(shortfall(&mut cluster, 5, true), Some(Absentees { full: b, ..none }));
    (3..5).for_each(|step| cluster.paxos_mut((leader + step) % 5).handle_space(true));
    assert_eq!(shortfall(&mut cluster, 5, true), None, "puts are refused already");
}
