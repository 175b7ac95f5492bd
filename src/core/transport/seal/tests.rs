//! Tests of sealing alone, datagram by datagram. `transport/tests` has those with whole transports.

use super::peers::WAITING_BYTES_MAX;
use super::*;
use crate::rng::Rng;

const A: u16 = 1;
const B: u16 = 2;
/// Port of a client.
const C: u16 = 9;

fn address(port: u16) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], port))
}

fn keys() -> Keys {
    Keys::new([1; 32], [2; 32])
}

fn at(ms: u64) -> Instant {
    Instant::ZERO + Duration::from_millis(ms)
}

/// Settings for a port: a node below 9, and a client from there on.
fn config(port: u16, keys: Keys, start: u8) -> SealConfig {
    let listens_at = (port < C).then(|| address(port));
    SealConfig::new(keys, listens_at, [port as u8 ^ start.wrapping_mul(16); 32])
}

fn seal(port: u16) -> Seal {
    made(config(port, keys(), 0))
}

fn made(config: SealConfig) -> Seal {
    let mut seal = Seal::new(config, 7, 64);
    if seal.config.listens_at.is_some() {
        seal.expect(&[address(A), address(B)]);
    }
    seal
}

fn batch(to: u16, datagrams: &[&[u8]]) -> Transmit {
    let segment_bytes = datagrams[0].len();
    Transmit { to: address(to), segment_bytes, contents: datagrams.concat() }
}

/// All datagrams that `seal` has to send.
fn drain(seal: &mut Seal) -> Vec<Vec<u8>> {
    let transmits = std::iter::from_fn(|| seal.poll_transmit());
    transmits.flat_map(|t| segments(&t)).collect()
}

fn segments(transmit: &Transmit) -> Vec<Vec<u8>> {
    transmit.datagrams().map(<[u8]>::to_vec).collect()
}

/// Delivers a datagram and returns its contents.
fn hand(seal: &mut Seal, now: Instant, from: u16, bytes: &[u8]) -> Option<(Party, Vec<u8>)> {
    let mut out = Vec::new();
    let (party, bytes) = seal.handle_datagram(now, address(from), bytes, &mut out)?;
    seal.check_invariants();
    Some((party, out[..bytes].to_vec()))
}

/// Exchanges datagrams until neither side has more, and returns the contents that arrived at
/// either.
fn settle(now: Instant, a: (&mut Seal, u16), b: (&mut Seal, u16)) -> Vec<(u16, Party, Vec<u8>)> {
    let mut got = Vec::new();
    loop {
        let (from_a, from_b) = (drain(a.0), drain(b.0));
        if from_a.is_empty() && from_b.is_empty() {
            return got;
        }
        for bytes in from_a {
            got.extend(hand(b.0, now, a.1, &bytes).map(|(party, bytes)| (b.1, party, bytes)));
        }
        for bytes in from_b {
            got.extend(hand(a.0, now, b.1, &bytes).map(|(party, bytes)| (a.1, party, bytes)));
        }
    }
}

/// `from` and `to` with a session between them.
fn joined(from: u16, to: u16) -> (Seal, Seal) {
    let (mut a, mut b) = (seal(from), seal(to));
    assert_eq!(a.handle_transmit(at(1), batch(to, &[b"first"])), None, "it waits");
    let party = if from < C { Party::Member } else { Party::Client };
    let got = settle(at(1), (&mut a, from), (&mut b, to));
    assert_eq!(got, [(to, party, b"first".to_vec())]);
    (a, b)
}

/// Seals `bytes` for `to`, with an existing session.
fn sealed(seal: &mut Seal, now: Instant, to: u16, bytes: &[u8]) -> Vec<u8> {
    seal.handle_transmit(now, batch(to, &[bytes])).expect("there is a session").contents
}

#[test]
fn a_batch_stays_a_batch_and_comes_out_as_it_was() {
    let (mut a, mut b) = joined(A, B);
    let (full, rest) = ([7; 1000], [8; 90]);
    let out = a.handle_transmit(at(2), batch(B, &[&full, &full, &rest])).unwrap();
    assert_eq!((out.to, out.segment_bytes), (address(B), 1000 + SEAL_BYTES));
    assert_eq!(out.contents.len(), 2090 + 3 * SEAL_BYTES);
    let got: Vec<_> = segments(&out).iter().map(|s| hand(&mut b, at(2), A, s).unwrap().1).collect();
    assert_eq!(got, [full.to_vec(), full.to_vec(), rest.to_vec()]);
    // The answer uses the session that the other side began.
    let back = sealed(&mut b, at(3), A, b"back");
    assert_eq!(hand(&mut a, at(3), B, &back), Some((Party::Member, b"back".to_vec())));
}

#[test]
fn each_datagram_is_taken_once_in_any_order() {
    let (mut a, mut b) = joined(A, B);
    let mut datagrams: Vec<_> = (0..200_u8).map(|n| sealed(&mut a, at(2), B, &[n])).collect();
    let mut rng = Rng::new(1);
    for last in (1..datagrams.len()).rev() {
        datagrams.swap(last, rng.below(last as u64 + 1) as usize);
    }
    for round in 0..3 {
        let taken = datagrams.iter().filter(|bytes| hand(&mut b, at(3), A, bytes).is_some());
        assert_eq!(taken.count(), if round == 0 { 200 } else { 0 });
    }
    assert_eq!(b.stats().replayed, 400);
}

#[test]
fn whatever_is_changed_or_sent_from_elsewhere_is_refused() {
    let (mut a, mut b) = joined(A, B);
    let good = sealed(&mut a, at(2), B, b"good");
    for bit in 0..good.len() * 8 {
        let mut bad = good.clone();
        bad[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(hand(&mut b, at(2), A, &bad), None, "bit {bit}");
    }
    for cut in 0..good.len() {
        assert_eq!(hand(&mut b, at(2), A, &good[..cut]), None, "cut at {cut}");
    }
    // A reflected datagram, and a redirected one.
    assert_eq!(hand(&mut a, at(2), B, &good), None);
    assert_eq!(hand(&mut b, at(2), C, &good), None);
    // None of these has used up the valid datagram.
    assert_eq!(hand(&mut b, at(2), A, &good), Some((Party::Member, b"good".to_vec())));
}

#[test]
fn a_first_message_is_worth_nothing_elsewhere() {
    let (mut a, mut b) = (seal(A), seal(B));
    a.begin(at(1), address(B));
    let first = drain(&mut a).remove(0);
    // Returned to its sender in the name of its receiver; from another address; to another node.
    let mut other = made(config(3, keys(), 0));
    assert_eq!((hand(&mut a, at(1), B, &first), drain(&mut a)), (None, Vec::new()));
    assert_eq!((hand(&mut b, at(1), 5, &first), drain(&mut b)), (None, Vec::new()));
    assert_eq!((hand(&mut other, at(1), A, &first), drain(&mut other)), (None, Vec::new()));
    assert_eq!([&a, &b, &other].map(|seal| seal.stats().misdirected), [1; 3]);
    hand(&mut b, at(1), A, &first);
    assert_eq!(drain(&mut b).len(), 1);
    // A client's address is unknown in advance: whoever sends the first message from it gets the
    // answer.
    let mut client = seal(C);
    client.begin(at(1), address(B));
    let first = drain(&mut client).remove(0);
    for (port, answers) in [(C, 1), (C + 1, 0), (C, 1)] {
        hand(&mut b, at(1), port, &first);
        assert_eq!(drain(&mut b).len(), answers);
    }
}

#[test]
fn who_has_not_the_key_gets_no_answer_and_is_named_once() {
    let mut b = seal(B);
    let foreign = Keys::new([8; 32], [9; 32]);
    for port in [A, C, A, C + 1, C] {
        let mut stranger = made(config(port, foreign.clone(), 0));
        stranger.begin(at(1), address(B));
        let first = drain(&mut stranger).remove(0);
        assert_eq!((hand(&mut b, at(1), port, &first), drain(&mut b)), (None, Vec::new()));
    }
    // The same key, but another cluster.
    let mut other = Seal::new(config(C, keys(), 0), 8, 64);
    other.begin(at(1), address(B));
    assert_eq!(hand(&mut b, at(1), C, &drain(&mut other).remove(0)), None);
    assert_eq!((b.stats().foreign, drain(&mut b)), (6, Vec::new()));
    assert_eq!(hand(&mut b, at(1), 32, b"\x5C\xD1 and more"), None);
    let header = wire::Header {
        purpose: wire::Purpose::Hello,
        sender_epoch: 1,
        receiver_epoch: 0,
        packet_number: 0,
    };
    assert_eq!(hand(&mut b, at(1), 33, &wire::control(&header, 0, wire::binding_of(7))), None);
    assert_eq!(b.take_stranger(), Some(Stranger::Unsealed { from: address(33) }));
    assert_eq!(b.take_stranger(), Some(Stranger::OtherKey { from: address(A) }));
    assert_eq!(b.take_stranger(), None);
}

#[test]
fn who_has_the_clients_key_is_no_member() {
    let (mut client, mut node) = joined(C, B);
    let asked = sealed(&mut client, at(2), B, b"ask");
    assert_eq!(hand(&mut node, at(2), C, &asked), Some((Party::Client, b"ask".to_vec())));
    // The liar has the clients' key only, and claims to be a node, at its own address or at a
    // member's.
    let only_clients = Keys { members: Some(Key::new([2; 32])), ..keys() };
    for port in [A, 5] {
        let mut liar = made(config(port, only_clients.clone(), 1));
        liar.begin(at(3), address(B));
        assert_eq!(hand(&mut node, at(3), port, &drain(&mut liar).remove(0)), None);
        assert!(drain(&mut node).is_empty());
    }
    // As a client at a member's address, it gets no answer either.
    let mut liar = made(config(C, keys(), 1));
    liar.begin(at(4), address(B));
    assert_eq!(hand(&mut node, at(4), A, &drain(&mut liar).remove(0)), None);
    assert!(drain(&mut node).is_empty());
}

#[test]
fn operators_are_told_from_clients_where_they_have_a_key() {
    let all = keys().with_operators([3; 32]);
    let mut node = made(config(B, all.clone(), 0));
    let says = |node: &mut Seal, (port, start): (u16, u8), keys: Keys| {
        let mut client = made(config(port, keys, start));
        client.handle_transmit(at(1), batch(B, &[b"ask"]));
        let got = settle(at(1), (&mut client, port), (node, B));
        assert!(got.iter().all(|got| *got == (B, Party::Client, b"ask".to_vec())));
        (client, !got.is_empty())
    };
    let (mut client, _) = says(&mut node, (C, 0), all.for_clients());
    assert!(!node.may_operate(address(C)) && !node.may_operate(address(C + 1)));
    // A datagram sealed by the former client does not count for the operator who now has its
    // address.
    let late = sealed(&mut client, at(1), B, b"change");
    assert!(says(&mut node, (C, 1), all.for_operators()).1);
    assert!(node.may_operate(address(C)));
    assert_eq!(hand(&mut node, at(2), C, &late), None);
    // With a key file without an operators' key, clients may change the cluster, and a peer with
    // that key is a stranger.
    let mut older = seal(B);
    assert!(says(&mut older, (C, 2), all.for_clients()).1 && older.may_operate(address(C)));
    assert!(!says(&mut older, (C + 1, 2), all.for_operators()).1);
    assert_eq!(older.take_stranger(), None, "one handshake may have been damaged");
    assert!(!says(&mut older, (C + 1, 3), all.for_operators()).1);
    assert_eq!(older.take_stranger(), Some(Stranger::OtherKey { from: address(C + 1) }));
}

#[test]
fn a_client_takes_no_living_members_place() {
    // The newcomer is not a member yet, so no node knows its address.
    let mut newcomer = made(config(5, keys(), 0));
    let mut node = seal(B);
    newcomer.handle_transmit(at(1), batch(B, &[b"probe"]));
    assert_eq!(settle(at(1), (&mut newcomer, 5), (&mut node, B)).len(), 1);
    let mut thief = made(config(C, keys(), 1));
    thief.handle_transmit(at(2), batch(B, &[b"mine"]));
    assert!(settle(at(2), (&mut thief, 5), (&mut node, B)).is_empty());
    let answer = sealed(&mut node, at(3), 5, b"secret");
    assert_eq!(hand(&mut thief, at(3), B, &answer), None);
    assert_eq!(hand(&mut newcomer, at(3), B, &answer), Some((Party::Member, b"secret".to_vec())));
}

#[test]
fn replayed_first_messages_change_nothing() {
    let (mut a, mut b) = (seal(A), seal(B));
    a.handle_transmit(at(1), batch(B, &[b"first"]));
    let first = drain(&mut a).remove(0);
    hand(&mut b, at(1), A, &first);
    let answer = drain(&mut b).remove(0);
    // The answer may have been lost, so the same one is sent again.
    hand(&mut b, at(1), A, &first);
    assert_eq!(drain(&mut b), std::slice::from_ref(&answer));
    hand(&mut a, at(1), B, &answer);
    assert_eq!(settle(at(1), (&mut a, A), (&mut b, B)).len(), 1);
    let (sessions, before) = (b.sessions.len(), sealed(&mut b, at(2), A, b"before"));
    for ms in 0..1000 {
        hand(&mut b, at(2 + ms), A, &first);
        hand(&mut a, at(2 + ms), B, &answer);
    }
    assert_eq!((drain(&mut b), b.sessions.len(), b.stats().replayed), (Vec::new(), sessions, 1000));
    assert!(hand(&mut a, at(2000), B, &before).is_some());
    let after = sealed(&mut b, at(2000), A, b"after");
    assert!(hand(&mut a, at(2000), B, &after).is_some());
}

#[test]
fn a_flood_costs_no_memory_and_no_session() {
    let (mut a, mut b) = joined(A, B);
    // First messages that an attacker recorded before the last start.
    let recorded = (0..600_u64).map(|number| {
        let mut client = made(config(C, keys(), 0));
        client.random = ChaCha20Rng::seed_from_u64(number);
        client.begin(at(1), address(B));
        drain(&mut client).remove(0)
    });
    for (port, first) in (1000..).zip(recorded) {
        hand(&mut b, at(2), port, &first);
    }
    assert!(b.sessions.len() <= UNCONFIRMED_MAX + 1 && b.peers.len() == 1);
    let mut rng = Rng::new(5);
    for _ in 0..20_000 {
        let mut garbage = vec![0; rng.range(0, 200) as usize];
        rng.fill(&mut garbage);
        if let Some(kind) = garbage.first_mut() {
            *kind = rng.range(0, 5) as u8;
        }
        assert_eq!(hand(&mut b, at(3), A, &garbage), None);
    }
    assert!(b.peers.len() == 1 && b.outputs.len() <= OUTPUTS_MAX);
    let good = sealed(&mut a, at(4), B, b"still here");
    assert!(hand(&mut b, at(4), A, &good).is_some());
}

#[test]
fn both_may_begin_at_once() {
    let (mut a, mut b) = (seal(A), seal(B));
    for round in 0..5 {
        // From the second round on, both sides renew an existing session.
        let now = at(round * 10_000);
        a.begin(now, address(B));
        b.begin(now, address(A));
        settle(now, (&mut a, A), (&mut b, B));
        for _ in 0..3 {
            let (from_a, from_b) = (sealed(&mut a, now, B, b"a"), sealed(&mut b, now, A, b"b"));
            assert!(hand(&mut b, now, A, &from_a).is_some(), "round {round}");
            assert!(hand(&mut a, now, B, &from_b).is_some(), "round {round}");
        }
        assert!(a.sessions.len() <= 2 && b.sessions.len() <= 2);
    }
}

#[test]
fn sessions_are_renewed_and_lose_nothing() {
    let renewing = |port| {
        let mut config = config(port, keys(), 0);
        config.renew_datagrams = 10;
        made(config)
    };
    // The client begins every handshake, even if only the node has much to send.
    let (mut client, mut node) = (renewing(C), renewing(B));
    client.handle_transmit(at(1), batch(B, &[b"ask"]));
    settle(at(1), (&mut client, C), (&mut node, B));
    for ms in 2..1000 {
        let answer = sealed(&mut node, at(ms), C, b"answer");
        assert!(hand(&mut client, at(ms), B, &answer).is_some());
        if ms % 4 == 0 {
            let ask = sealed(&mut client, at(ms), B, b"ask");
            // The old session opens datagrams in flight while the new one is made.
            let late = sealed(&mut node, at(ms), C, b"late");
            settle(at(ms), (&mut client, C), (&mut node, B));
            assert!(hand(&mut node, at(ms), C, &ask).is_some(), "{ms}");
            assert!(hand(&mut client, at(ms), B, &late).is_some(), "{ms}");
        }
    }
    assert!(client.stats().sessions > 20 && client.sessions.len() <= 2);
    // Age alone also causes a renewal.
    let (mut a, mut b) = joined(A, B);
    sealed(&mut a, at(700_000), B, b"old");
    settle(at(700_000), (&mut a, A), (&mut b, B));
    assert_eq!((a.stats().sessions, b.stats().sessions), (2, 2));
}

#[test]
fn a_session_that_nobody_renews_comes_to_its_end() {
    let mut config = config(A, keys(), 0);
    config.renew_datagrams = 10;
    let (mut a, mut b) = (made(config), seal(B));
    a.handle_transmit(at(1), batch(B, &[b"first"]));
    settle(at(1), (&mut a, A), (&mut b, B));
    let sealed = (2..100).filter(|ms| a.handle_transmit(at(*ms), batch(B, &[b"more"])).is_some());
    assert_eq!(sealed.count(), 39);
    // The waiting datagrams arrive when the other side answers again.
    assert_eq!(settle(at(100), (&mut a, A), (&mut b, B)).len(), 98 - 39);
}

#[test]
fn nothing_of_before_a_restart_counts() {
    let (mut a, mut b) = joined(A, B);
    let (before, back) = (sealed(&mut a, at(2), B, b"a"), sealed(&mut b, at(2), A, b"b"));
    let mut b = made(config(B, keys(), 1));
    assert_eq!(hand(&mut b, at(3), A, &before), None);
    a.begin(at(4), address(B));
    settle(at(4), (&mut a, A), (&mut b, B));
    assert_eq!(hand(&mut b, at(5), A, &before), None);
    // An earlier datagram of B is still opened once, because B did send it.
    assert!(hand(&mut a, at(5), B, &back).is_some());
    let after = sealed(&mut b, at(5), A, b"after");
    assert!(hand(&mut a, at(5), B, &after).is_some());
}

#[test]
fn what_waits_for_a_session_is_bounded() {
    let mut a = seal(A);
    for ms in 0..400 {
        assert_eq!(a.handle_transmit(at(ms), batch(B, &[&[0; 8000]])), None);
        a.check_invariants();
    }
    let waiting = WAITING_BYTES_MAX / 8000;
    assert_eq!(a.stats().dropped, 400 - waiting as u64);
    // The first message is repeated at growing intervals.
    assert!((3..6).contains(&drain(&mut a).len()));
    // A node begins no handshake with an address that is not a member's.
    assert_eq!(a.handle_transmit(at(1), batch(C, &[b"hello"])), None);
    assert!(drain(&mut a).is_empty() && a.peers.len() == 1);
}

#[test]
fn a_full_table_forgets_who_was_silent_longest() {
    let (_, mut node) = joined(A, B);
    for number in 0..200 {
        let port = C + number;
        let mut client = made(config(port, keys(), 0));
        let now = at(10 + u64::from(number));
        client.handle_transmit(now, batch(B, &[b"ask"]));
        assert_eq!(settle(now, (&mut client, port), (&mut node, B)).len(), 1);
    }
    assert!(node.peers.len() <= 64 && node.peers.contains_key(&address(A)));
    assert!(node.peers.contains_key(&address(C + 199)) && !node.peers.contains_key(&address(C)));
}
