//! Everything that a peer can make grow has a bound, whatever the peer sends, except an index
//! snapshot: it is as long as the keys make it.

use super::super::message::{Promise, Want};
use super::super::{Message, Output, PromiseEntry, Role};
use super::cluster::{Cluster, Flight};
use crate::config::Policy;
use crate::types::{Ballot, Bytes, NodeId, Record, Slot};
use std::cell::Cell;

#[test]
fn proposals_under_way_are_bounded_in_slots_and_bytes() {
    let mut config = Cluster::config(Policy::Replicate, 1, 3);
    (config.limits.in_flight_slots, config.limits.in_flight_bytes) = (4, 1000);
    let mut cluster = Cluster::with_config(config, 1);
    let leader = cluster.elect();
    cluster.pass(300, |_| false);
    let can = |cluster: &Cluster, bytes: usize| cluster.paxos(leader).can_propose(bytes);
    for _ in 0..4 {
        assert!(can(&cluster, 100));
        cluster.propose(leader, "a", 100);
    }
    assert!(!can(&cluster, 0), "a fifth slot");
    cluster.pass(300, |_| false);
    // Nothing is in flight, so one value alone may exceed the bound.
    assert!(can(&cluster, 5000));
    cluster.propose(leader, "b", 600);
    assert!(can(&cluster, 400) && !can(&cluster, 401));
    cluster.pass(300, |_| false);
    assert!(can(&cluster, 401));
}

#[test]
fn requests_for_shards_beyond_the_bound_are_answered_without_them() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let leader = cluster.elect();
    cluster.propose(leader, "value", 100);
    cluster.pass(200, |_| false);
    let node = &mut cluster.nodes[usize::from(leader)];
    let (now, asker) = (cluster.now, (leader + 1) % 3);
    let paxos = node.paxos.as_mut().unwrap();
    let most = paxos.limits().gathers * 2;
    let want = Want { slot: Slot(1), is_all: true, held: None };
    // The node's log does not answer meanwhile.
    for _ in 0..most + 500 {
        paxos.handle_message(now, asker, Message::Fetch { wants: vec![want; 8] });
        paxos.check_invariants();
    }
    assert_eq!(paxos.catch_up.servings.request_count(), most);
    let (mut reads, mut refused) = (0, 0);
    while let Some(output) = paxos.poll_output(now) {
        match output {
            Output::Send { message: Message::Shards { entries, missing, .. }, .. } => {
                assert!(entries.is_empty() && missing.len() == 8);
                refused += 1;
            }
            Output::Read { .. } => reads += 1,
            Output::Persist { .. }
            | Output::ReadIndex { .. }
            | Output::Send { .. }
            | Output::Trace(_) => {}
        }
    }
    assert_eq!((reads, refused), (1, 500), "one read at a time, and each refusal is said");
}

#[test]
fn requests_for_what_is_not_applied_wait_in_bounded_number() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let leader = cluster.elect();
    cluster.pass(200, |_| false);
    let (now, asker) = (cluster.now, (leader + 1) % 3);
    let paxos = cluster.paxos_mut(leader);
    for slot in 1..5000 {
        let want = Want { slot: Slot(slot), is_all: true, held: None };
        paxos.handle_message(now, asker, Message::Fetch { wants: vec![want] });
        paxos.check_invariants();
    }
    assert_eq!(
        paxos.catch_up.servings.pending_count(),
        crate::paxos::catch_up::serving::pending_max(paxos.limits())
    );
    // Slots that are applied soon are served without another request.
    cluster.drain(leader);
    cluster.flights.clear();
    cluster.propose(leader, "value", 100);
    let served = Cell::new(0);
    cluster.settle(|flight| {
        let Message::Shards { entries, .. } = &flight.message else { return false };
        served.set(served.get() + entries.len());
        false
    });
    assert_eq!(served.get(), 1);
}

#[test]
fn an_index_snapshot_above_the_size_that_nodes_warn_of_is_taken_in() {
    let mut config = Cluster::config(Policy::Replicate, 1, 3);
    config.limits.index_bytes = 1;
    let mut cluster = Cluster::with_config(config, 7);
    let leader = cluster.elect();
    let (now, from) = (cluster.now, (leader + 1) % 3);
    let paxos = cluster.paxos_mut(leader);
    paxos.run_catch_up(now, |part, context| part.start_restore(now, context, from, Slot(1)));
    for part in 0..3 {
        let bytes = Bytes::from(vec![7; 3_000]);
        let message = Message::IndexPart { slot: Slot(90), part, parts: 3, bytes };
        paxos.handle_message(now, from, message);
    }
    assert_eq!(paxos.poll_restored().map(|index| index.bytes.len()), Some(9_000));
}

#[test]
fn a_request_for_very_many_slots_is_cut() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let leader = cluster.elect();
    cluster.pass(200, |_| false);
    let (now, asker) = (cluster.now, (leader + 1) % 3);
    let paxos = cluster.paxos_mut(leader);
    let most = crate::paxos::catch_up::serving::WANTS_MAX;
    let want = |slot| Want { slot: Slot(slot), is_all: true, held: None };
    let wants = (1000..200_000).map(want).collect();
    paxos.handle_message(now, asker, Message::Fetch { wants });
    let mut answered = 0;
    while let Some(output) = paxos.poll_output(now) {
        if let Output::Send { message: Message::Shards { missing, .. }, .. } = output {
            answered += missing.len();
        }
    }
    assert_eq!(answered, most);
}

#[test]
fn an_acceptor_records_nothing_that_is_too_far_ahead() {
    // Rule 13: a node that lost a record of an unknown slot is silent up to `accept_ahead_slots`
    // above its last one. That suffices because nothing further ahead was ever accepted.
    let mut config = Cluster::config(Policy::Replicate, 1, 3);
    config.limits.accept_ahead_slots = 9;
    for (ahead, is_taken) in [(9, true), (10, false), (1_000_000, false)] {
        let mut cluster = Cluster::with_config(config.clone(), 7);
        let leader = cluster.elect();
        cluster.pass(200, |_| false);
        cluster.propose(leader, "value", 100);
        let to = (leader + 1) % 3;
        let is_accept =
            |flight: &Flight| flight.to == to && matches!(flight.message, Message::Accept { .. });
        let at = cluster.flights.iter().position(is_accept).unwrap();
        let mut flight = cluster.flights.remove(at).unwrap();
        let Message::Accept { entries, .. } = &mut flight.message else { unreachable!() };
        let applied = cluster.paxos(to).applied();
        let slot = Slot(applied.0 + ahead);
        entries[0].meta.id.slot = slot;
        cluster.flights.clear();
        cluster.deliver(flight);
        cluster.sync(to);
        let node = &cluster.nodes[usize::from(to)];
        assert_eq!(node.durable.values.contains_key(&slot), is_taken, "{ahead} ahead");
        let has_acks = |flight: &Flight| {
            let Message::Accepted { acks, .. } = &flight.message else { return false };
            !acks.is_empty()
        };
        let is_told = cluster.flights.iter().any(has_acks);
        assert_eq!(is_told, is_taken, "{ahead} ahead");
    }
}

/// A cluster of three, a candidate in it that needs one more promise, and the message with the next
/// page of that promise, which tells of a value of 700 bytes.
fn candidate(promise_bytes: usize) -> (Cluster, u8, Flight) {
    let mut config = Cluster::config(Policy::Replicate, 1, 3);
    (config.limits.accept_ahead_slots, config.limits.promise_bytes) = (16, promise_bytes);
    let mut cluster = Cluster::with_config(config, 1);
    let old = cluster.elect();
    cluster.pass(200, |_| false);
    cluster.propose(old, "value", 700);
    // Both others accept it and do not learn that it is chosen.
    cluster
        .settle(|flight| flight.from == old && !matches!(flight.message, Message::Accept { .. }));
    cluster.crash(old);
    for _ in 0..2000 {
        cluster.tick(std::time::Duration::from_millis(5));
        while let Some(flight) = cluster.flights.pop_front() {
            if flight.from != flight.to && matches!(flight.message, Message::Promise(_)) {
                return (cluster, flight.to, flight);
            }
            cluster.deliver(flight);
        }
        (0..3).for_each(|rank| cluster.sync(rank));
    }
    panic!("nobody campaigns");
}

#[test]
fn a_promise_is_kept_up_to_its_bound_in_slots_and_bytes() {
    // The same page comes again and again, each time under another number. A new leader would have
    // to recover all that is kept.
    for (promise_bytes, kept) in [(5000, 8), (1 << 30, 17)] {
        let (mut cluster, to, flight) = candidate(promise_bytes);
        let now = cluster.now;
        let paxos = cluster.paxos_mut(to);
        let Message::Promise(first) = flight.message else { unreachable!() };
        for page in 0..1000 {
            let promise = Promise { page, is_last: false, ..first.clone() };
            paxos.handle_message(now, flight.from, Message::Promise(promise));
            paxos.check_invariants();
        }
        let Role::Candidate(candidacy) = &paxos.role else { panic!("it has too few promises") };
        assert_eq!(candidacy.promises[&flight.from].page_count(), kept, "{promise_bytes}");
    }
}

#[test]
fn what_no_acceptor_could_have_accepted_is_not_recovered() {
    let (mut cluster, to, mut flight) = candidate(1 << 30);
    let Message::Promise(promise) = &mut flight.message else { unreachable!() };
    let honest = promise.clone();
    promise.entries.push(PromiseEntry::Faulty { slot: Slot(1 << 60) });
    let now = cluster.now;
    let paxos = cluster.paxos_mut(to);
    // With this page a leader would propose a no-op for every slot up to the far one.
    paxos.handle_message(now, flight.from, flight.message);
    assert!(matches!(paxos.role, Role::Candidate(_)));
    paxos.handle_message(now, flight.from, Message::Promise(honest));
    assert!(matches!(paxos.role, Role::Leader(_)), "the honest page decides");
}

#[test]
fn an_accept_that_comes_again_while_the_disk_is_busy_is_written_once() {
    // The driver reads nothing while it syncs, so only what one loop iteration takes in
    // (`max_recv_rounds`) waits for a sync.
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let leader = cluster.elect();
    cluster.pass(200, |_| false);
    cluster.propose(leader, "value", 700);
    let is_accept = |flight: &Flight| matches!(flight.message, Message::Accept { .. });
    let at = cluster.flights.iter().position(is_accept).unwrap();
    let flight = cluster.flights.remove(at).unwrap();
    let now = cluster.now;
    let paxos = cluster.paxos_mut(flight.to);
    for _ in 0..1000 {
        paxos.handle_message(now, flight.from, flight.message.clone());
        paxos.check_invariants();
    }
    let mut written = 0;
    while let Some(output) = paxos.poll_output(now) {
        if let Output::Persist { records, .. } = output {
            let is_value = |record: &&Record| matches!(record, Record::Accept { .. });
            written += records.iter().filter(is_value).count();
        }
    }
    assert_eq!(written, 1);
}

#[test]
fn a_long_promise_waits_for_room_after_each_page() {
    let mut cluster = Cluster::new(Policy::Replicate, 1, 3);
    let leader = cluster.elect();
    cluster.pass(200, |_| false);
    let (to, asker) = ((leader + 1) % 3, (leader + 2) % 3);
    for text in ["a", "bb", "ccc"] {
        cluster.propose(leader, text, 700);
    }
    cluster.settle(|flight| !matches!(flight.message, Message::Accept { .. }));
    let (now, rank) = (cluster.now, usize::from(to));
    let ballot = Ballot { round: 9, node: 0 }.next_for(NodeId(asker));
    let released = cluster.paxos(leader).promised();
    let prepare = Message::Prepare { ballot, attempt: 1, released };
    cluster.paxos_mut(to).handle_message(now, asker, prepare);
    let mut pages = Vec::new();
    for _ in 0..20 {
        let node = &mut cluster.nodes[rank];
        let paxos = node.paxos.as_mut().unwrap();
        match paxos.poll_output(now) {
            Some(Output::Persist { ticket, .. }) => paxos.handle_persisted(now, ticket),
            Some(Output::Read { slot }) => {
                let stored = node.written.read(slot);
                paxos.handle_read(now, slot, stored);
            }
            Some(Output::Send { message: Message::Promise(promise), .. }) => {
                pages.push(promise.is_last);
            }
            Some(_) => {}
            // Nothing moves until the driver has room.
            None if paxos.promises_to() == Some(asker) => paxos.resume_promise(now),
            None => break,
        }
        assert!(pages.len() <= 3, "{pages:?}");
    }
    assert_eq!(pages, [false, false, true]);
}
