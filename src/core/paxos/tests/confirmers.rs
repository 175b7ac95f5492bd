//! Heartbeats for reads go to few nodes while these are quick, and no read waits long for that.

use super::cluster::{Cluster, Flight};
use crate::config::Policy;
use crate::paxos::Message;
use crate::paxos::spreading::confirmers::{QUICK, QUICK_RUN};
use crate::rng::Rng;
use crate::time::Duration;
use crate::types::NodeSet;

const MOMENT: Duration = Duration::from_micros(10);

fn elected(nodes: u8) -> (Cluster, u8) {
    let mut cluster = Cluster::new(Policy::Replicate, 1, nodes);
    let leader = cluster.elect();
    cluster.pass(200, |_| false);
    (cluster, leader)
}

/// A cluster whose leader asks few nodes.
fn quick(nodes: u8) -> (Cluster, u8) {
    let (mut cluster, leader) = elected(nodes);
    for _ in 0..QUICK_RUN {
        read(&mut cluster, leader, MOMENT);
    }
    (cluster, leader)
}

/// The nodes to which a heartbeat is on its way.
fn asked(cluster: &Cluster) -> NodeSet {
    let is_heartbeat = |flight: &&Flight| matches!(flight.message, Message::Heartbeat { .. });
    cluster.flights.iter().filter(is_heartbeat).map(|flight| flight.to).collect()
}

/// Begins a read, and returns the heartbeat that must confirm it.
fn begin(cluster: &mut Cluster, leader: u8) -> u64 {
    let (sequence, _) = cluster.paxos_mut(leader).read_point().unwrap();
    cluster.drain(leader);
    sequence
}

/// Confirms a read over links of `round_trip`, and returns the nodes that were asked.
fn read(cluster: &mut Cluster, leader: u8, round_trip: Duration) -> NodeSet {
    let (sequence, asked) = (begin(cluster, leader), asked(cluster));
    cluster.now = cluster.now + round_trip;
    cluster.settle(|_| false);
    assert!(cluster.paxos(leader).confirmed_sequence() >= sequence);
    asked
}

/// Lets time pass up to the leader's timers, but no further than `span`.
fn wait(cluster: &mut Cluster, leader: u8, span: Duration) {
    let until = cluster.now + span;
    while cluster.paxos(leader).poll_timeout() <= until {
        cluster.tick(cluster.paxos(leader).poll_timeout().since(cluster.now));
    }
    cluster.now = until;
}

#[test]
fn on_quick_links_only_as_many_nodes_are_asked_as_must_answer() {
    for nodes in [3, 5, 9] {
        let (mut cluster, leader) = quick(nodes);
        assert_eq!(read(&mut cluster, leader, MOMENT).count(), u32::from(nodes / 2));
    }
}

#[test]
fn on_slow_links_all_nodes_are_asked() {
    let (mut cluster, leader) = elected(5);
    for _ in 0..2 * QUICK_RUN {
        assert_eq!(read(&mut cluster, leader, QUICK).count(), 4);
    }
}

#[test]
fn a_periodic_heartbeat_goes_to_all_and_finds_the_quickest_anew() {
    let (mut cluster, leader) = quick(5);
    let before = read(&mut cluster, leader, MOMENT);
    cluster.tick(cluster.config.timing.heartbeat());
    assert_eq!(asked(&cluster).count(), 4);
    let others = asked(&cluster).without(before);
    cluster.flights.make_contiguous().sort_by_key(|flight| before.contains(flight.to));
    cluster.settle(|_| false);
    assert_eq!(read(&mut cluster, leader, MOMENT), others);
}

#[test]
fn when_a_node_that_is_asked_dies_all_are_asked_soon_and_for_long() {
    let (mut cluster, leader) = quick(5);
    let dead = read(&mut cluster, leader, MOMENT).iter().next().unwrap();
    cluster.crash(dead);
    let sequence = begin(&mut cluster, leader);
    cluster.settle(|_| false);
    assert!(cluster.paxos(leader).confirmed_sequence() < sequence, "one answer confirms nothing");
    wait(&mut cluster, leader, QUICK);
    assert_eq!(asked(&cluster).count(), 4);
    cluster.settle(|_| false);
    assert!(cluster.paxos(leader).confirmed_sequence() >= sequence);
    // The repeat was the first heartbeat of the run.
    for _ in 1..QUICK_RUN {
        assert_eq!(read(&mut cluster, leader, MOMENT).count(), 4);
    }
    let few = read(&mut cluster, leader, MOMENT);
    assert!(few.count() == 2 && !few.contains(dead), "{few:?}");
}

#[test]
fn a_lost_heartbeat_behind_one_that_is_confirmed_is_repeated_too() {
    let (mut cluster, leader) = quick(5);
    let (first, second) = (begin(&mut cluster, leader), begin(&mut cluster, leader));
    cluster
        .settle(|f| matches!(f.message, Message::Heartbeat { sequence, .. } if sequence > first));
    assert_eq!(cluster.paxos(leader).confirmed_sequence(), first);
    wait(&mut cluster, leader, QUICK);
    cluster.settle(|_| false);
    assert!(cluster.paxos(leader).confirmed_sequence() >= second);
}

#[test]
fn a_node_that_is_not_asked_still_learns_the_commit() {
    let (mut cluster, leader) = quick(5);
    cluster.propose(leader, "a", 10);
    cluster.settle(|_| false);
    assert_eq!(read(&mut cluster, leader, MOMENT).count(), 2);
    let commit = cluster.config.timing.commit();
    wait(&mut cluster, leader, commit);
    cluster.settle(|_| false);
    assert!((0..5).all(|node| cluster.texts(node) == ["a"]));
}

#[test]
fn over_lossy_links_few_reads_wait_because_few_were_asked() {
    for loss in [0.002, 0.01, 0.05] {
        let (mut cluster, leader) = quick(5);
        let (mut rng, mut waits) = (Rng::new(1), 0);
        for _ in 0..10 * QUICK_RUN {
            let (sequence, asked) = (begin(&mut cluster, leader), asked(&cluster));
            while let Some(flight) = cluster.flights.pop_front() {
                if !rng.chance(loss) {
                    cluster.deliver(flight);
                }
            }
            if cluster.paxos(leader).confirmed_sequence() < sequence {
                waits += u32::from(asked.count() < 4);
                wait(&mut cluster, leader, QUICK);
                cluster.settle(|_| false);
            }
        }
        assert!((1..=10).contains(&waits), "{waits} reads waited at a loss of {loss}");
    }
}

#[test]
fn reads_share_a_heartbeat_while_confirmations_wait_in_queues() {
    let (mut cluster, leader) = elected(5);
    read(&mut cluster, leader, Duration::from_millis(20));
    let first = begin(&mut cluster, leader);
    let later = [begin(&mut cluster, leader), begin(&mut cluster, leader)];
    assert_eq!(later, [first + 1; 2]);
    cluster.flights.clear();
    wait(&mut cluster, leader, Duration::from_millis(4));
    assert_eq!(asked(&cluster), NodeSet::EMPTY);
    wait(&mut cluster, leader, Duration::from_millis(1));
    assert_eq!(asked(&cluster).count(), 4);
}
