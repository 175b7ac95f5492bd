//! Puts that come to depend on a full disk (rule 27), and leaders whose own disk is full.

use super::cluster::{Cluster, Flight};
use crate::config::Policy;
use crate::paxos::candidate::promises::Withdrawal;
use crate::paxos::{Message, Role, Room};
use crate::types::{NodeSet, Slot};

const MIB: usize = 1 << 20;

/// Three nodes with the code 2+1: the leader, one with `free_bytes` left, and a third.
fn with_a_full_disk(free_bytes: usize) -> (Cluster, [u8; 3]) {
    let mut cluster = Cluster::new(Policy::Craft, 2, 3);
    let leader = cluster.elect();
    let (full, third) = ((leader + 1) % 3, (leader + 2) % 3);
    cluster.paxos_mut(full).handle_space(true);
    cluster.paxos_mut(full).last_room.note_free(Some(free_bytes as u64), 1 << 30);
    cluster.pass(300, |_| false);
    (cluster, [leader, full, third])
}

#[test]
fn a_put_without_room_is_withdrawn_and_the_delete_behind_it_is_chosen() {
    let (mut cluster, [leader, full, third]) = with_a_full_disk(MIB);
    cluster.propose(leader, "answered", 90);
    cluster.pass(100, |_| false);
    cluster.crash(third);
    cluster.propose(leader, "put", 90);
    cluster.propose(leader, "delete", 0);
    // No put is admitted in the first moments of the next leadership either.
    cluster.paxos_mut(leader).health.reported_full.insert(full);
    let ballot = cluster.paxos(leader).promised();
    let is_later_reply = |flight: &Flight| {
        let Message::HeartbeatReply { ballot: promised, .. } = flight.message else { return false };
        promised > ballot
    };
    while cluster.paxos(leader).promised() == ballot || cluster.leader() != Some(leader) {
        cluster.pass(25, is_later_reply);
    }
    assert_eq!(cluster.paxos(leader).room(), Room::Soon);
    cluster.pass(2000, |_| false);
    assert_eq!(cluster.texts(leader), ["answered", "delete"]);
    assert_eq!(cluster.paxos(leader).room(), Room::Lacking);
}

#[test]
fn a_put_of_an_earlier_leader_is_never_withdrawn_and_takes_the_last_room_if_it_fits() {
    for (free_bytes, texts) in [(4 * MIB, &["answered", "delete"][..]), (MIB / 2, &[])] {
        let (mut cluster, [leader, _, third]) = with_a_full_disk(free_bytes);
        cluster.propose(leader, "answered", MIB);
        cluster.settle(|_| false);
        assert_eq!(cluster.texts(leader), ["answered"]);
        cluster.crash(leader);
        while cluster.leader() != Some(third) {
            // The full node's own campaigns fail.
            let is_prepare = |flight: &Flight| matches!(flight.message, Message::PreVote { .. });
            cluster.pass(25, |flight| flight.from != third && is_prepare(flight));
        }
        cluster.propose(third, "delete", 0);
        cluster.pass(10_000, |_| false);
        assert_eq!(cluster.texts(third), texts);
    }
}

#[test]
fn a_put_that_a_leader_in_between_has_chosen_is_not_withdrawn() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let first = cluster.elect();
    cluster.pass(300, |_| false);
    let ballot = cluster.paxos(first).promised();
    cluster.propose(first, "put", 90);
    cluster.settle(|flight| flight.to == first);
    let is_cut = |flight: &Flight| flight.from == first || flight.to == first;
    let second = loop {
        cluster.tick_for(&[(first + 1) % 3, (first + 2) % 3], 25);
        cluster.settle(is_cut);
        if let Some(leader) = cluster.leader().filter(|leader| *leader != first) {
            break leader;
        }
    };
    let third = 3 - first - second;
    assert_eq!((cluster.texts(second), cluster.texts(third)), (vec!["put".to_owned()], vec![]));
    cluster.crash(second);
    cluster.tick_for(&[], 2000);
    let mut above = cluster.paxos(third).promised();
    (above.round, above.node) = (above.round + 1, first);
    let paxos = cluster.paxos_mut(first);
    paxos.campaign(above, ballot);
    let Role::Candidate(candidacy) = &mut paxos.role else { panic!("it campaigns") };
    candidacy.withdrawal = Some(Withdrawal { ballot, commit: Slot::ZERO });
    cluster.drain(first);
    cluster.settle(|_| false);
    assert_eq!(cluster.texts(first), ["put"]);
}

#[test]
#[cfg(mutants)]
fn a_leader_that_withdraws_a_chosen_put_is_found() {
    use crate::mutant::{Mutant, breaking};
    let (outcome, reached) = breaking(
        &[Mutant::WithdrawsChosenPut],
        a_put_that_a_leader_in_between_has_chosen_is_not_withdrawn,
    );
    assert!(outcome.is_err() && reached > 0);
}

#[test]
fn a_leader_with_a_full_disk_refuses_no_put_for_good_while_the_others_have_room() {
    let mut cluster = Cluster::new(Policy::Craft, 3, 5);
    let full = cluster.elect();
    cluster.pass(300, |_| false);
    cluster.paxos_mut(full).handle_space(true);
    assert_eq!(cluster.paxos(full).room(), Room::Soon);
    // The next leader hears only a bare quorum at first, with the full node in it.
    let now = cluster.now;
    cluster.paxos_mut(full).transfer(now, (full + 1) % 5);
    cluster.drain(full);
    let late = [(full + 3) % 5, (full + 4) % 5];
    cluster.pass(100, |flight| late.contains(&flight.from));
    let next = cluster.leader().unwrap();
    assert_eq!((next, cluster.paxos(next).room()), ((full + 1) % 5, Room::Soon));
    cluster.pass(100, |_| false);
    assert_eq!(cluster.paxos(next).room(), Room::Enough);
}

#[test]
fn a_leader_with_a_full_disk_tries_each_successor_in_turn() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 5);
    let full = cluster.elect();
    cluster.pass(300, |_| false);
    cluster.propose(full, "put", 90);
    cluster.paxos_mut(full).handle_space(true);
    // The put reaches nobody, so all followers stay equally good, and every transfer times out.
    let is_accept = |flight: &Flight| matches!(flight.message, Message::Accept { .. });
    let mut successors = Vec::new();
    for _ in 0..120 {
        cluster.pass(25, is_accept);
        let leader = cluster.paxos(full).view().leading().unwrap();
        successors.extend(leader.transfer.map(|transfer| transfer.to));
    }
    successors.dedup();
    let distinct = NodeSet::from_iter(successors.iter().copied());
    assert!(
        successors.len() >= 3 && distinct.count() as usize == successors.len(),
        "{successors:?}"
    );
    cluster.pass(10_000, |_| false);
    assert!(cluster.leader().is_some_and(|leader| leader != full));
}
