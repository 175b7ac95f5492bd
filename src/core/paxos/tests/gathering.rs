//! How much is gathered in a round trip, and from whom, over links with a delay.

use super::super::Message;
use super::cluster::{Cluster, Flight};
use crate::config::{EpochConfig, Policy};
use crate::time::Duration;
use crate::types::{Bytes, Slot};

/// Five nodes, of which one is away at first.
struct Delayed {
    cluster: Cluster,
    leader: u8,
    away: u8,
    /// The number of values that each node has sent to gathers.
    served: [usize; 5],
}

const IN_FLIGHT_BYTES: usize = 100_000;

impl Delayed {
    fn new(policy: Policy, k: u8) -> Self {
        let mut config = Cluster::config(policy, k, 5);
        let limits = &mut config.limits;
        (limits.page_bytes, limits.in_flight_bytes) = (IN_FLIGHT_BYTES, IN_FLIGHT_BYTES);
        limits.accept_ahead_slots = 2000;
        let mut cluster = Cluster::with_config(config, 7);
        let leader = cluster.elect();
        cluster.pass(300, |_| false);
        let away = (leader + 1) % 5;
        cluster.crash(away);
        cluster.pass(1000, |_| false);
        Self { cluster, leader, away, served: [0; 5] }
    }

    fn propose(&mut self, count: usize, value_bytes: usize) {
        let (now, paxos) = (self.cluster.now, self.cluster.paxos_mut(self.leader));
        for _ in 0..count {
            paxos.propose(now, Bytes::from("a"), &vec![7; value_bytes].into()).unwrap();
        }
        self.cluster.drain(self.leader);
    }

    fn choose(&mut self, count: usize, value_bytes: usize) {
        self.propose(count, value_bytes);
        self.cluster.pass(100, |_| false);
    }

    /// Lets 5 ms pass, after which the messages under way arrive together.
    fn hop(&mut self) {
        let now = self.cluster.now;
        for Flight { from, to, message } in std::mem::take(&mut self.cluster.flights) {
            if let Message::Shards { entries, .. } = &message {
                self.served[usize::from(from)] += entries.len();
            }
            if let Some(paxos) = &mut self.cluster.nodes[usize::from(to)].paxos {
                paxos.handle_message(now, from, message);
            }
        }
        self.cluster.tick(Duration::from_millis(5));
        (0..5).for_each(|node| self.cluster.sync(node));
    }

    fn lag(&self) -> u64 {
        self.cluster.paxos(self.leader).applied().0 - self.cluster.paxos(self.away).applied().0
    }

    /// Takes the answers to gathers off the links.
    fn take_answers(&mut self) -> Vec<Flight> {
        let is_answer = |flight: &Flight| matches!(flight.message, Message::Shards { .. });
        let (answers, others): (Vec<_>, _) = self.cluster.flights.drain(..).partition(is_answer);
        self.cluster.flights = others.into();
        answers
    }

    /// Begins a read of `slot` at the leader, and returns the two answers undelivered.
    fn read(&mut self, slot: u64) -> Vec<Flight> {
        let (now, paxos) = (self.cluster.now, self.cluster.paxos_mut(self.leader));
        assert!(paxos.gather_payload(now, Slot(slot), 0));
        self.cluster.drain(self.leader);
        self.hop();
        let answers = self.take_answers();
        assert_eq!(answers.len(), 2);
        answers
    }

    /// All nodes with one shard each of ten values.
    fn coded() -> Self {
        let mut all = Self::new(Policy::Craft, 3);
        all.cluster.start(all.away);
        all.cluster.pass(500, |_| false);
        all.choose(10, 3000);
        all
    }

    fn late_count(&self) -> u64 {
        self.cluster.paxos(self.leader).late_request_count()
    }
}

#[test]
fn a_node_catches_up_under_load_without_a_pause_and_spares_the_leader() {
    for (policy, k, shards) in
        [(Policy::Replicate, 1, 1), (Policy::Craft, 3, 3), (Policy::Hybrid, 3, 1)]
    {
        let mut all = Delayed::new(policy, k);
        (0..5).for_each(|_| all.choose(500, 30));
        all.cluster.start(all.away);
        // Less than a resend time passes, with 100 new values in each round trip.
        for _ in 0..48 {
            all.propose(50, 30);
            all.hop();
        }
        assert!(all.lag() <= 100, "{policy}: {} slots behind", all.lag());
        let served = all.served;
        let most = served.into_iter().max().unwrap();
        assert!(served[usize::from(all.leader)] < most / 10, "{policy}: {served:?}");
        // The three other followers take turns.
        let sum = served.iter().sum::<usize>();
        assert!(sum > most * 27 / 10 && sum < (2500 + 48 * 50) * shards, "{policy}: {served:?}");
        for _ in 0..10 {
            all.propose(50, 30);
            all.hop();
        }
        assert_eq!(all.served, served, "{policy}: the leader sends the new values");
    }
}

#[test]
fn catching_up_ends_where_the_leader_has_begun_to_send() {
    let mut all = Delayed::new(Policy::Replicate, 1);
    all.choose(1000, 30);
    all.cluster.start(all.away);
    let (away, mut first_sent) = (all.away, None);
    for _ in 0..40 {
        all.propose(1, 30);
        // One value arrives; the later ones stay on a slow link.
        all.cluster.flights.retain(|flight| {
            let Message::Accept { entries, .. } = &flight.message else { return true };
            let slot = entries.last().map(|value| value.meta.slot()).filter(|_| flight.to == away);
            slot.is_none_or(|slot| slot == *first_sent.get_or_insert(slot))
        });
        all.hop();
    }
    assert_eq!(Some(all.cluster.paxos(away).applied()), first_sent);
}

#[test]
fn large_values_behind_small_ones_are_served_a_few_at_a_time() {
    let mut all = Delayed::new(Policy::Craft, 3);
    all.choose(400, 10);
    all.choose(300, IN_FLIGHT_BYTES / 10);
    all.cluster.start(all.away);
    let mut asked_count = 0;
    // Requests that a peer has cut short are repeated twice, since one peer holds only a shard.
    for _ in 0..500 {
        all.hop();
        let mut bytes = [0; 5];
        for flight in &all.cluster.flights {
            if let Message::Shards { entries, .. } = &flight.message {
                let lengths = entries.iter().map(|value| value.meta.payload_bytes as usize);
                bytes[usize::from(flight.from)] += lengths.sum::<usize>();
            } else if let Message::Fetch { wants } = &flight.message {
                asked_count += wants.len();
            }
        }
        assert!(bytes.iter().all(|sum| *sum <= IN_FLIGHT_BYTES * 21 / 10), "{bytes:?}");
    }
    assert_eq!(all.lag(), 0);
    assert!(asked_count <= 3 * (400 + 2 * 300), "{asked_count} requests");
}

#[test]
fn values_that_wait_for_their_epoch_leave_room_for_earlier_ones() {
    let mut all = Delayed::new(Policy::Craft, 3);
    all.choose(400, 10);
    all.choose(100, IN_FLIGHT_BYTES / 10);
    let hybrid = EpochConfig { policy: Policy::Hybrid, ..all.cluster.config.epoch() };
    all.cluster.propose_epoch(all.leader, hybrid).unwrap();
    all.cluster.pass(100, |_| false);
    all.choose(300, IN_FLIGHT_BYTES / 10);
    all.cluster.start(all.away);
    // The window shrinks by the later values, while most of the earlier large ones are lost.
    all.cluster.pass(600, |flight| {
        let Message::Shards { entries, .. } = &flight.message else { return false };
        entries.iter().any(|value| (410..490).contains(&value.meta.slot().0))
    });
    all.cluster.pass(3000, |_| false);
    assert_eq!(all.lag(), 0);
}

#[test]
fn a_request_is_not_repeated_while_earlier_ones_are_answered() {
    let mut all = Delayed::coded();
    let answers: Vec<_> = (1..=10).map(|slot| all.read(slot)).collect();
    for pair in answers {
        all.cluster.flights.extend(pair);
        all.cluster.pass(200, |_| false);
    }
    assert_eq!(all.late_count(), 0);
}

#[test]
fn a_lost_request_is_repeated_although_later_ones_are_answered() {
    let mut all = Delayed::coded();
    all.read(1);
    for slot in 2..=7 {
        let pair = all.read(slot);
        all.cluster.flights.extend(pair);
        all.cluster.pass(100, |_| false);
    }
    let paxos = all.cluster.paxos_mut(all.leader);
    assert_eq!(std::iter::from_fn(|| paxos.poll_gathered()).count(), 7);
}

#[test]
fn a_request_is_not_repeated_while_long_answers_come_in() {
    let mut all = Delayed::coded();
    let answers = all.read(1);
    for (receiving, late_count) in [(2, 0), (0, 2)] {
        let senders = answers.iter().take(receiving).map(|flight| flight.from).collect();
        all.cluster.paxos_mut(all.leader).handle_receiving(senders);
        all.cluster.pass(1000, |_| false);
        assert_eq!(all.late_count(), late_count);
    }
}
