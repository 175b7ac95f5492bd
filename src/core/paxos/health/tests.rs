//! The judgement of followers, by itself.

use super::followers::{Presence, Progress};
use super::*;
use crate::config::Policy;
use crate::paxos::view::testing::{leader, node, value};
use crate::time::Duration;
use crate::types::{ShardSet, Slot};

fn at(millis: u64) -> Instant {
    Instant::ZERO + Duration::from_millis(millis)
}

fn set<const N: usize>(nodes: [u8; N]) -> NodeSet {
    nodes.into_iter().collect()
}

fn health_after_promises_of(promised: NodeSet) -> Health {
    let mut health = Health::default();
    health.begin_leading(at(0), set([0, 1, 2, 3, 4]), promised);
    health
}

#[test]
fn a_follower_is_expected_then_missing_then_alive_then_dead() {
    let (paxos, mut health) = (node(Policy::Craft, 0), health_after_promises_of(set([0, 1, 2])));
    let review = |health: &mut Health, millis| {
        let change = health.review_followers(at(millis), paxos.view(), Duration::ZERO).change;
        (health.followers.all[&4].presence, change.lost.contains(4))
    };
    assert_eq!(review(&mut health, 399), (Presence::Expected, false));
    assert_eq!(review(&mut health, 400), (Presence::Missing, false));
    assert!(health.followers.hear(at(500), 4) && health.followers.able().contains(4));
    assert_eq!(review(&mut health, 899), (Presence::Alive, false));
    assert_eq!(review(&mut health, 900), (Presence::Dead, true));
}

#[test]
fn followers_are_not_blamed_for_the_time_in_which_the_leader_stood_still() {
    let (paxos, all) = (node(Policy::Craft, 0), set([0, 1, 2, 3, 4]));
    for (overslept_ms, heard) in [(0, set([0])), (900, all)] {
        let overslept = Duration::from_millis(overslept_ms);
        let review =
            health_after_promises_of(all).review_followers(at(1000), paxos.view(), overslept);
        assert_eq!(review.heard, heard);
    }
}

#[test]
fn a_follower_that_was_too_far_behind_counts_again_at_half_the_distance() {
    let (mut paxos, mut health) = (node(Policy::Craft, 0), health_after_promises_of(NodeSet::ALL));
    let ahead = paxos.config.limits.accept_ahead_slots;
    leader(&mut paxos).commit = Slot(2 * ahead);
    let mut progress_at = |distance: u64| {
        let answers = leader(&mut paxos).peers.get_mut(&1).unwrap();
        (answers.confirmed, answers.applied) = (1, Slot(2 * ahead + 1 - distance));
        health.review_followers(at(1), paxos.view(), Duration::ZERO);
        health.followers.all[&1].progress
    };
    let found = [ahead, ahead + 1, ahead, ahead / 2].map(&mut progress_at);
    assert_eq!(
        found,
        [Progress::Replicating, Progress::TooFar, Progress::TooFar, Progress::Replicating]
    );
}

#[test]
fn full_disks_are_spared_only_while_the_others_can_choose_values() {
    let paxos = node(Policy::Craft, 0);
    for (full, able) in [(set([3, 4]), set([0, 1, 2])), (set([2, 3, 4]), set([0, 1, 2, 3, 4]))] {
        let mut health = health_after_promises_of(NodeSet::ALL);
        full.iter().for_each(|node| health.followers.note_disk(at(1), node, true));
        health.review_followers(at(1), paxos.view(), Duration::ZERO);
        assert_eq!(health.followers.able(), able);
    }
}

#[test]
fn a_silent_follower_is_late_once_a_quorum_has_the_value_and_a_false_alarm_doubles_its_time() {
    let (mut paxos, mut health) = (node(Policy::Hybrid, 0), health_after_promises_of(NodeSet::ALL));
    let (value, followers) = (value(&mut paxos, 1), &mut health.followers);
    leader(&mut paxos).propose(value);
    let mut late_after = |acked: u8, silence_ms: u64| {
        leader(&mut paxos).in_flight.acknowledge(Slot(1), acked, ShardSet::one(acked));
        followers.note_silence(4, Duration::from_millis(silence_ms));
        let late = followers.find_late(at(0), paxos.view(), &paxos.spreading.replicator);
        followers.hear(at(0), 4);
        late.contains(4)
    };
    assert!(!late_after(0, 20) && !late_after(1, 20), "two nodes are no quorum");
    let found = [19, 20, 39, 40].map(|silence_ms| late_after(2, silence_ms));
    assert_eq!(found, [false, true, false, true]);
}
