//! Tests of the bounds, the order and the refusals of reads.

use super::*;
use crate::kv::Read;
use crate::replica::testing::{
    address, answers, client_side, first_of_three, key_of, put_values, set_limits,
};
use crate::storage::Recovered;

impl Reads {
    /// Breaks an invariant, to test that it is checked.
    pub(in crate::replica) fn miscount(&mut self) {
        self.open_bytes += 1;
    }
}

/// Reads the key that `slot` wrote. Returns true if the read is open, false if it was refused.
fn get(replica: &mut Replica, slot: u64) -> bool {
    let before = replica.reads.open.len();
    let caller = Caller { address: address(9), session: 1, sequence: slot };
    let give_up_at = replica.read_give_up_at(Instant::ZERO);
    replica.serve(Instant::ZERO, caller, Op::Get { key: key_of(slot) }, give_up_at);
    replica.reads.check_invariants(&replica.config.cluster.limits);
    replica.reads.open.len() > before
}

#[test]
fn values_that_reads_wait_for_are_bounded() {
    let mut replica = first_of_three();
    set_limits(&mut replica, |limits| limits.reading_bytes = 35_000);
    put_values(&mut replica, 9, 10_000);
    let opened = (2..=6).filter(|slot| get(&mut replica, *slot)).count();
    assert_eq!(opened, 3, "a fourth would be over the bound");

    // An answered read frees its space.
    replica.take_value(Instant::ZERO, Slot(2), &Bytes::from(vec![0; 10_000]));
    assert!(get(&mut replica, 5));
    assert!(!get(&mut replica, 6));

    // A read larger than the bound is served when no other is open.
    let open: Vec<u64> = replica.reads.open.keys().copied().collect();
    for id in open {
        replica.close(id);
    }
    set_limits(&mut replica, |limits| limits.reading_bytes = 5_000);
    assert!(get(&mut replica, 7));
    assert!(!get(&mut replica, 8));
}

#[test]
fn an_eventual_read_is_refused_behind_and_where_nobody_has_the_value() {
    let mut replica = first_of_three();
    put_values(&mut replica, 3, 100);
    let (from, mut side) = (address(9), client_side());
    let mut sequence = 0;
    let mut ask = |replica: &mut Replica, at_least: u64| {
        sequence += 1;
        let read = Read { mode: ReadMode::Eventual, at_least: Slot(at_least) };
        let op = Op::Get { key: key_of(2) };
        let request = Request { session: 1, sequence, answered_below: 0, read, op };
        replica.handle_request(Instant::ZERO, from, request);
        answers(replica, Instant::ZERO, &mut side, from)
    };
    let refused: Vec<Outcome> =
        ask(&mut replica, 4).into_iter().map(|answer| answer.outcome).collect();
    assert_eq!(refused, [Outcome::Refused(Refusal::Behind)], "its client has seen more");

    // The state has the key, but no node can supply a shard of the value.
    assert!(ask(&mut replica, 3).is_empty(), "it is looked for");
    let give_up_at = replica.read_give_up_at(Instant::ZERO);
    replica.tick_reads(Instant::ZERO + give_up_at.since(Instant::ZERO) / 2);
    assert!(answers(&mut replica, Instant::ZERO, &mut side, from).is_empty(), "not before");
    replica.tick_reads(give_up_at);
    let refused = answers(&mut replica, give_up_at, &mut side, from);
    let outcomes: Vec<&Outcome> = refused.iter().map(|answer| &answer.outcome).collect();
    assert_eq!(outcomes, [&Outcome::Refused(Refusal::Unavailable)]);
}

#[test]
fn a_node_that_has_lost_its_state_is_behind() {
    let recovered = Recovered { boot: 2, incarnation: 7, floor: Slot(9), ..Recovered::default() };
    let config = first_of_three().config.clone();
    let mut replica = Replica::new(config, recovered, Instant::ZERO, 1).unwrap();
    let (from, mut side) = (address(9), client_side());
    let read = Read { mode: ReadMode::Eventual, ..Read::default() };
    let op = Op::Get { key: key_of(2) };
    let request = Request { session: 1, sequence: 1, answered_below: 0, read, op };
    replica.handle_request(Instant::ZERO, from, request);
    let answers = answers(&mut replica, Instant::ZERO, &mut side, from);
    let outcomes: Vec<&Outcome> = answers.iter().map(|answer| &answer.outcome).collect();
    assert_eq!(outcomes, [&Outcome::Refused(Refusal::Behind)]);
}

#[test]
fn values_are_gathered_in_the_order_of_their_first_reads() {
    let mut replica = first_of_three();
    put_values(&mut replica, 9, 100);
    let epochs = replica.paxos.applied_epochs().clone();
    assert!(replica.paxos.install(Instant::ZERO, Slot(9), epochs));
    assert!([7, 9, 3, 7].into_iter().all(|slot| get(&mut replica, slot)));
    replica.advance_reads(Instant::ZERO);
    assert_eq!(replica.reads.begun, [7, 9, 3].map(|slot| (Slot(slot), 100)));
}

#[test]
fn a_read_is_refused_if_its_answer_does_not_fit_the_queue_to_its_client() {
    let mut replica = first_of_three();
    put_values(&mut replica, 2, 10 << 20);
    replica.cache.insert(Slot(2), Bytes::from(vec![0; 10 << 20]));
    // The queue takes six such answers. None of them is sent whole without acknowledgements.
    assert!((0..8).all(|_| !get(&mut replica, 2)));
    let answers = answers(&mut replica, Instant::ZERO, &mut client_side(), address(9));
    let outcomes: Vec<&Outcome> = answers.iter().map(|answer| &answer.outcome).collect();
    assert_eq!(outcomes, [&Outcome::Refused(Refusal::Busy); 2]);
}
