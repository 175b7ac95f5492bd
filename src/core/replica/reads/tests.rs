//! Tests of the bounds, the order and the refusals of reads.

use super::*;
use crate::kv::Read;
use crate::replica::testing::{
    address, answers, client_side, first_of_three, key_of, overwrite, put_values, set_limits,
};
use crate::storage::Recovered;

impl Reads {
    /// Breaks an invariant, to test that it is checked.
    pub(in crate::replica) fn miscount(&mut self) {
        self.open_bytes += 1;
    }
}

/// Reads the key that `slot` wrote. Returns true if the read is open.
fn get(replica: &mut Replica, slot: u64) -> bool {
    let before = replica.reads.open.len();
    let caller = Caller::new(address(9), 1, slot);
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
    assert!(!get(&mut replica, 9), "older reads wait for the space");
    advance(&mut replica, Instant::ZERO);
    assert_eq!(open_slots(&replica), [3, 4, 5]);

    // A read larger than the bound is served when no other is open.
    let open: Vec<u64> = replica.reads.open.keys().copied().collect();
    for id in open {
        replica.close(id);
    }
    set_limits(&mut replica, |limits| limits.reading_bytes = 5_000);
    advance(&mut replica, Instant::ZERO);
    assert_eq!(open_slots(&replica), [6]);
}

fn open_slots(replica: &Replica) -> Vec<u64> {
    replica.reads.open.values().map(|open| open.rows[0].version.0).collect()
}

fn end_iteration(replica: &mut Replica) {
    while replica.poll_output(Instant::ZERO).is_some() {}
}

/// Advances the reads. The protocol gathers only slots that it knows to be applied.
fn advance(replica: &mut Replica, now: Instant) {
    let epochs = replica.paxos.applied_epochs().clone();
    replica.paxos.install(now, replica.state.applied(), epochs);
    replica.advance_reads(now);
}

#[test]
fn long_answers_are_begun_in_order_and_a_few_in_each_iteration() {
    let mut replica = first_of_three();
    put_values(&mut replica, 9, 600_000);
    overwrite(&mut replica, 9, 100);
    assert_eq!([2, 3, 8, 9].map(|slot| get(&mut replica, slot)), [true, true, false, true]);
    let caller = Caller::new(address(9), 1, 1);
    replica.serve(Instant::ZERO, caller, Op::Scan { start: key_of(7), limit: 1 }, Instant::ZERO);
    advance(&mut replica, Instant::ZERO);
    assert_eq!(open_slots(&replica), [2, 3, 10]);

    end_iteration(&mut replica);
    assert_eq!(replica.reads_timeout(), Some(Instant::ZERO), "the next iteration needs no input");
    assert!(!get(&mut replica, 4));
    overwrite(&mut replica, 8, 600_000);
    advance(&mut replica, Instant::ZERO);
    assert_eq!(open_slots(&replica), [2, 3, 10, 11, 7]);
}

#[test]
fn a_scan_that_must_wait_for_an_iteration_looks_at_few_rows_and_later_gets_all() {
    let mut replica = first_of_three();
    put_values(&mut replica, 9, 5000);
    assert!(replica.reads.join_iteration(1 << 20, &Limits::default()));
    let caller = Caller::new(address(9), 1, 1);
    replica.serve(Instant::ZERO, caller, Op::Scan { start: key_of(2), limit: 8 }, Instant::ZERO);
    assert_eq!(replica.reads.held[0].bytes / 5000, 2);
    end_iteration(&mut replica);
    advance(&mut replica, Instant::ZERO);
    assert_eq!(replica.reads.open[&0].rows.len(), 8);
}

#[test]
fn a_held_read_keeps_its_place_if_its_value_has_grown() {
    let mut replica = first_of_three();
    set_limits(&mut replica, |limits| limits.reading_bytes = 2500);
    put_values(&mut replica, 5, 1000);
    assert_eq!([2, 3, 4, 5].map(|slot| get(&mut replica, slot)), [true, true, false, false]);
    overwrite(&mut replica, 4, 2000);
    for (answered, open) in [(2, 3), (3, 6), (6, 5)] {
        replica.take_value(Instant::ZERO, Slot(answered), &Bytes::new());
        advance(&mut replica, Instant::ZERO);
        assert_eq!(open_slots(&replica), [open]);
    }
}

#[test]
fn held_reads_are_bounded_in_number_and_time_and_let_cached_ones_pass() {
    let mut replica = first_of_three();
    set_limits(&mut replica, |limits| (limits.reading_bytes, limits.waiting_requests) = (1, 3));
    put_values(&mut replica, 6, 10_000);
    replica.cache.insert(Slot(4), Bytes::from(vec![0; 10_000]));
    for slot in 2..=6 {
        let read = Read { mode: ReadMode::Eventual, ..Read::default() };
        let op = Op::Get { key: key_of(slot) };
        let request = Request { session: 1, sequence: slot, answered_below: 0, read, op };
        replica.handle_request(Instant::ZERO, address(9), request, Default::default());
    }
    assert!(replica.reads_timeout() > Some(Instant::ZERO), "an iteration would find no room");
    let (mut side, late) = (client_side(), replica.read_give_up_at(Instant::ZERO));
    let mut busy_at = |now| {
        advance(&mut replica, now);
        let all = answers(&mut replica, now, &mut side, address(9)).into_iter();
        all.map(|answer| (answer.sequence, answer.outcome == Outcome::Refused(Refusal::Busy)))
            .collect()
    };
    let [first, second]: [BTreeMap<u64, bool>; 2] = [busy_at(Instant::ZERO), busy_at(late)];
    assert_eq!(first, [(4, false), (6, true)].into());
    assert_eq!(second, [(3, true), (5, true)].into());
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
        replica.handle_request(Instant::ZERO, from, request, Default::default());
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
    replica.handle_request(Instant::ZERO, from, request, Default::default());
    let answers = answers(&mut replica, Instant::ZERO, &mut side, from);
    let outcomes: Vec<&Outcome> = answers.iter().map(|answer| &answer.outcome).collect();
    assert_eq!(outcomes, [&Outcome::Refused(Refusal::Behind)]);
}

#[test]
fn values_are_gathered_in_the_order_of_their_first_reads() {
    let mut replica = first_of_three();
    put_values(&mut replica, 9, 100);
    assert!([7, 9, 3, 7].into_iter().all(|slot| get(&mut replica, slot)));
    advance(&mut replica, Instant::ZERO);
    assert_eq!(replica.reads.begun, [7, 9, 3].map(|slot| (Slot(slot), 100)));
}

#[test]
fn a_read_is_refused_if_its_answer_does_not_fit_the_queue_to_its_client() {
    let mut replica = first_of_three();
    put_values(&mut replica, 2, 10 << 20);
    replica.cache.insert(Slot(2), Bytes::from(vec![0; 10 << 20]));
    // The queue takes six such answers. None of them is sent whole without acknowledgements.
    for _ in 0..8 {
        replica.reads.end_iteration();
        assert!(!get(&mut replica, 2));
    }
    let answers = answers(&mut replica, Instant::ZERO, &mut client_side(), address(9));
    let outcomes: Vec<&Outcome> = answers.iter().map(|answer| &answer.outcome).collect();
    assert_eq!(outcomes, [&Outcome::Refused(Refusal::Busy); 2]);
}
