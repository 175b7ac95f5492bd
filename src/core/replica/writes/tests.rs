//! Writes at a leader: their bounds, batches and sessions.

use super::*;
use crate::kv::Read;
use crate::replica::testing::{
    address, answers, client_side, key_of, leader_alone, put_values, set_limits,
};
use crate::replica::{BATCH_ANSWERS, BATCH_BYTES, Output};

impl Writes {
    /// Breaks an invariant, to test that it is checked.
    pub(in crate::replica) fn miscount(&mut self) {
        self.waiting.bytes += 1;
    }
}

pub(super) fn put(sequence: u64, bytes: usize) -> Request {
    let op = Op::Put { key: key_of(1), value: vec![7; bytes].into() };
    Request { session: 1, sequence, answered_below: 0, read: Read::default(), op }
}

/// Lets everything that the leader has proposed become durable at `now`.
pub(super) fn persist(replica: &mut Replica, now: Instant) {
    while let Some(output) = replica.poll_output(now) {
        if let Output::Persist { ticket, .. } = output {
            replica.handle_persisted(now, ticket);
        }
    }
}

/// A leader that has chosen a long value at once, so that only the limits bound what it admits.
fn fast_leader() -> (Instant, Replica) {
    let (now, mut replica) = leader_alone();
    replica.handle_request(now, address(8), put(1, 4 << 20), Default::default());
    persist(&mut replica, now);
    (now, replica)
}

#[test]
fn a_leader_proposes_one_window_in_order_and_only_new_sessions_pass_the_rest() {
    let (now, mut replica) = leader_alone();
    for sequence in 1..=100 {
        replica.handle_request(now, address(9), put(sequence, 10_000), Default::default());
    }
    let open = Request { session: 0, op: Op::OpenSession, ..put(200, 0) };
    replica.handle_request(now, address(9), open, Default::default());
    let proposed = replica.writes.proposed.iter().map(|(_, write)| write.caller.sequence);
    // Before its first measurement, the window has 500 kB.
    assert_eq!(Vec::from_iter(proposed), Vec::from_iter((1..=50).chain([200])));
    persist(&mut replica, now);
    assert!(!replica.writes.has_waiting() && replica.writes.known.is_empty());
}

#[test]
fn a_waiting_write_is_dropped_when_its_own_client_reports_it_expired() {
    let (now, mut replica) = leader_alone();
    for sequence in 1..=53 {
        replica.handle_request(now, address(9), put(sequence, 10_000), Default::default());
    }
    for (from, sequence) in [(9, 1), (9, 51), (8, 52)] {
        let op = Op::Control { command: Inquiry::Expired.encode() };
        let report = Request { op, ..put(sequence, 0) };
        replica.handle_request(now, address(from), report, Default::default());
    }
    replica.writes.check_invariants(&replica.config.cluster.limits);
    assert_eq!((replica.writes.proposed.len(), replica.writes.known.len()), (50, 52));
    let waiting = std::iter::from_fn(|| replica.writes.waiting.pop());
    assert_eq!(Vec::from_iter(waiting.map(|write| write.caller.sequence)), [52, 53]);
}

#[test]
fn a_deposed_leader_gives_up_the_puts_whose_clients_would_wait_for_it() {
    let (now, mut replica) = leader_alone();
    replica.handle_request(now, address(9), put(1, 9000), Route::default());
    replica.handle_request(now, address(9), put(2, 9000), Route::ANY_NODE);
    replica.drop_writes(now);
    let answers = answers(&mut replica, now, &mut client_side(), address(9));
    let given_up = Outcome::Controlled { answer: Bytes::from_static(crate::kv::GIVEN_UP) };
    let told = Vec::from_iter(answers.into_iter().map(|answer| (answer.sequence, answer.outcome)));
    assert_eq!(told, [(2, given_up)]);
}

#[test]
fn writes_that_wait_are_bounded_in_number_and_bytes() {
    let (now, mut replica) = leader_alone();
    set_limits(&mut replica, |limits| {
        (limits.waiting_requests, limits.waiting_bytes) = (10, 5000);
    });
    let mut sequence = 0;
    // Nothing is persisted, so the window fills and stays full.
    let mut put = |replica: &mut Replica, bytes: usize| {
        sequence += 1;
        let op = Op::Put { key: Bytes::from_static(b"key"), value: Bytes::from(vec![7; bytes]) };
        let request =
            Request { session: 1, sequence, answered_below: 0, read: Read::default(), op };
        replica.handle_request(now, address(9), request, Default::default());
        replica.writes.check_invariants(&replica.config.cluster.limits);
        replica.writes.waiting.len()
    };
    while put(&mut replica, 1) == 0 {}
    let waiting: Vec<usize> = (0..12).map(|_| put(&mut replica, 1)).collect();
    assert_eq!(waiting, [2, 3, 4, 5, 6, 7, 8, 9, 10, 10, 10, 10]);
    assert_eq!(replica.writes.known.len(), replica.writes.proposed.len() + 10);

    set_limits(&mut replica, |limits| limits.waiting_requests = 100);
    let waiting: Vec<usize> = [3000, 3000, 1500].map(|bytes| put(&mut replica, bytes)).into();
    assert_eq!(waiting, [11, 11, 12], "the second is over the bytes");
}

#[test]
fn a_batch_is_full_after_many_answers_until_the_driver_has_taken_them() {
    let (now, mut replica) = leader_alone();
    let mut answer = |count: usize| {
        for sequence in 1..=count as u64 {
            let (read, op) = (Read::default(), Op::Delete { key: key_of(1) });
            let request = Request { session: 99, sequence, answered_below: 0, read, op };
            replica.handle_request(now, address(9), request, Default::default());
        }
        let mut is_full = false;
        while let Some(output) = replica.poll_output(now) {
            if let Output::Persist { ticket, .. } = output {
                replica.handle_persisted(now, ticket);
                is_full |= replica.is_batch_full();
            }
        }
        assert!(!replica.is_batch_full());
        is_full
    };
    assert_eq!([answer(BATCH_ANSWERS - 1), answer(BATCH_ANSWERS)], [false, true]);
}

#[test]
fn a_batch_is_full_after_a_few_large_values_until_the_driver_has_taken_them() {
    let (now, mut replica) = fast_leader();
    for sequence in 1..=4 {
        assert!(!replica.is_batch_full());
        let op = Op::Put { key: key_of(1), value: vec![7; BATCH_BYTES / 4].into() };
        let read = Read::default();
        let request = Request { session: 99, sequence, answered_below: 0, read, op };
        replica.handle_request(now, address(9), request, Default::default());
    }
    assert!(replica.is_batch_full());
    while replica.poll_output(now).is_some() {}
    assert!(!replica.is_batch_full());
}

#[test]
fn a_scan_may_begin_behind_the_longest_key() {
    // An export continues behind the last key of a page, and the successor of the longest key
    // is one byte longer.
    let (_, replica) = leader_alone();
    let longest = replica.config.cluster.limits.key_bytes;
    let refusal = |op: Op| op.refusal(&replica.config.cluster.limits);
    let key = |bytes: usize| Bytes::from(vec![7; bytes]);
    let scan = |bytes: usize| refusal(Op::Scan { start: key(bytes), limit: 1 });
    let put = |bytes: usize| refusal(Op::Put { key: key(bytes), value: Bytes::new() });
    assert_eq!([put(longest), scan(longest), scan(longest + 1)], [None; 3]);
    assert_eq!([put(longest + 1), scan(longest + 2)], [Some(Refusal::KeyBound); 2]);
}

#[test]
fn nothing_is_proposed_in_a_session_that_is_anothers() {
    let (now, mut replica) = leader_alone();
    put_values(&mut replica, 5, 1);
    let mut propose = |sequence: u64| {
        let op = Op::Delete { key: key_of(2) };
        let read = Read::default();
        let request = Request { session: 1, sequence, answered_below: 0, read, op };
        let before = replica.writes.proposed.len();
        replica.handle_request(now, address(9), request, Default::default());
        replica.writes.proposed.len() - before
    };
    assert_eq!([propose(1 << 40), propose(6)], [0, 1]);
}

#[test]
fn a_session_that_is_asked_for_again_is_opened_once() {
    let (now, mut replica) = leader_alone();
    let mut open = |sequence: u64, from: u8| {
        let (read, op) = (Read::default(), Op::OpenSession);
        let request = Request { session: 0, sequence, answered_below: 0, read, op };
        replica.handle_request(now, address(from), request, Default::default());
        replica.writes.proposed.len() + replica.writes.waiting.len()
    };
    // Nothing is persisted, so each attempt arrives while the first one is in progress.
    let before = open(7, 9);
    assert_eq!(
        [open(7, 9), open(7, 9), open(8, 9), open(7, 8)].map(|count| count - before),
        [0, 0, 1, 2]
    );
}

#[test]
fn long_values_arrive_while_they_fill_less_than_half_of_the_queue_whatever_short_ones_fill() {
    let (now, mut replica) = fast_leader();
    set_limits(&mut replica, |limits| limits.waiting_bytes = 12 << 20);
    // Nothing is persisted, so the window fills and stays full.
    for sequence in 100.. {
        replica.handle_request(now, address(9), put(sequence, 8000), Default::default());
        if replica.writes.waiting.bytes > 7 << 20 {
            break;
        }
    }
    let arrives = |replica: &mut Replica, id: u8| {
        let mut client = client_side();
        client.send(now, address(0), &put(id.into(), 1 << 20).encode()).unwrap();
        while let Some(sent) = client.poll_transmit(now) {
            sent.datagrams().for_each(|bytes| replica.handle_datagram(now, address(id), bytes));
            assert_eq!(answers(replica, now, &mut client, address(id)), [], "nothing is refused");
        }
        replica.check_invariants();
        replica.writes.known.contains_key(&(1, id.into(), None))
    };
    assert!(arrives(&mut replica, 10));
    set_limits(&mut replica, |limits| limits.waiting_bytes = 20 << 20);
    assert_eq!((11..40).filter(|id| arrives(&mut replica, *id)).count(), 9);
}
