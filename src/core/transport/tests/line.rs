//! Many clients that send long messages to one node.

use super::*;
use crate::transport::line::{ASK_INTERVAL, GRANT_TIME};

const LONG: usize = 300_000;

/// Clients that the node `A` has met.
fn crowd(count: u16, link: LinkConfig, config: &TransportConfig, seed: u64) -> TestNetwork {
    let mut network = TestNetwork::new(link, config, seed);
    network.node(A).expect(vec![address(B)]);
    admit(&mut network, 0, Duration::ZERO);
    for port in CLIENT..CLIENT + count {
        network.start(port, port.into(), config);
        network.send(port, A, message(0, 8));
    }
    network.run_for(Duration::from_secs(3));
    network.events.clear();
    network
}

fn crowd_nearby(count: u16) -> TestNetwork {
    crowd(count, lan(), &TransportConfig::for_ethernet(), 1)
}

/// Lets the clients send a long message each, one after the other, while there is no room.
fn line_up(network: &mut TestNetwork, count: u16) -> Vec<MessageId> {
    let send = |number: u16| {
        let id = network.send(CLIENT + number, A, message(number.into(), LONG));
        admit(network, 0, Duration::from_millis(2));
        id
    };
    (0..count).map(send).collect()
}

fn admit(network: &mut TestNetwork, room_bytes: usize, span: Duration) {
    let now = network.now;
    network.node(A).admit(now, room_bytes);
    network.run_for(span);
}

/// The numbers of the messages that have arrived, in their order.
fn arrived(network: &TestNetwork) -> Vec<u8> {
    network.messages(A).iter().map(|bytes| bytes[0]).collect()
}

#[test]
fn clients_wait_with_little_traffic_and_memory_and_are_served_in_order() {
    // Less than half of the messages would fit the bound whole.
    let config = TransportConfig {
        max_message_bytes: LONG,
        max_reassembly_bytes: 11 * LONG,
        initial_window_datagrams: 64,
        ..TransportConfig::for_ethernet()
    };
    let mut network = crowd(30, lan(), &config, 1);
    line_up(&mut network, 30);
    network.run_for(2 * config.give_up());
    let stats = network.node(A).stats();
    // The first 16 clients were met before there was a crowd, and send a whole window.
    let most_bytes = 16 * config.window_of(config.initial_window_datagrams)
        + 30 * HEAD_BYTES as usize
        + LONG / 2;
    assert!(stats.bytes_received < most_bytes as u64, "{stats:?}");
    assert_eq!(stats.refused_datagrams, 0);
    assert!(network.events.values().all(Vec::is_empty), "nothing arrives, nobody is unreachable");
    admit(&mut network, 1, GRANT_TIME);
    assert_eq!(arrived(&network), (0..30).collect::<Vec<u8>>());
    check_exactly_once(network.messages(A), &[LONG; 30]);
}

#[test]
fn members_and_short_messages_do_not_wait() {
    let mut network = crowd_nearby(20);
    line_up(&mut network, 2);
    network.send(CLIENT, A, message(7, 100));
    network.send(CLIENT + 2, A, message(8, HEAD_BYTES as usize));
    network.send(B, A, message(9, LONG));
    network.run_for(GRANT_TIME);
    assert_eq!(arrived(&network), [7, 8, 9]);
}

#[test]
fn a_client_keeps_its_place_for_its_next_message_unless_it_leaves() {
    let mut network = crowd_nearby(3);
    let ids = line_up(&mut network, 3);
    network.node(CLIENT).cancel(address(A), ids[0]);
    network.node(CLIENT + 1).leave();
    network.run_for(GRANT_TIME);
    network.send(CLIENT, A, message(7, LONG));
    network.run_for(GRANT_TIME);
    admit(&mut network, 1, GRANT_TIME / 2);
    assert_eq!(arrived(&network), [7, 2]);
}

#[test]
fn a_dead_client_holds_up_the_line_for_one_grant_or_not_at_all_if_it_has_stopped_asking() {
    for (dead_for, costs) in [(Duration::ZERO, GRANT_TIME), (3 * ASK_INTERVAL, Duration::ZERO)] {
        let mut network = crowd_nearby(2);
        line_up(&mut network, 2);
        network.nodes.remove(&address(CLIENT));
        network.run_for(dead_for);
        admit(&mut network, 1, costs);
        assert_eq!(network.message_count(A), 0);
        network.run_for(GRANT_TIME / 4);
        assert_eq!(arrived(&network), [1]);
    }
}

#[test]
fn a_grant_lasts_while_its_message_arrives_over_the_nodes_own_full_link() {
    for (is_link_full, expected) in [(true, vec![0, 1]), (false, vec![0, 1, 2, 3])] {
        // Each message takes 2.4 s, and here the clients do not share a link.
        let link = LinkConfig { rate_mbit: 1.0, ..lan() };
        let mut network = crowd(4, link, &TransportConfig::for_ethernet(), 1);
        line_up(&mut network, 4);
        network.run_for(Duration::from_millis(300));
        network.node(A).set_link_full(is_link_full);
        admit(&mut network, LONG + 1, Duration::from_millis(3500));
        let mut arrived = arrived(&network);
        arrived.sort_unstable();
        assert_eq!(arrived, expected);
    }
}

#[test]
fn a_waiting_client_learns_of_a_grant_that_was_lost_and_of_a_dead_node() {
    let mut network = crowd_nearby(2);
    line_up(&mut network, 2);
    network.path_bytes = 0;
    admit(&mut network, 1, Duration::ZERO);
    network.path_bytes = usize::MAX;
    admit(&mut network, 0, ASK_INTERVAL + GRANT_TIME);
    assert_eq!(arrived(&network), [0]);
    // The next question is due after 300 ms, and only then is an answer owed.
    network.nodes.remove(&address(A));
    for (span, count) in [(ASK_INTERVAL + GRANT_TIME, 0), (ASK_INTERVAL, 1)] {
        network.run_for(span);
        assert_eq!(
            network.count(CLIENT + 1, &TransportEvent::Unreachable { peer: address(A) }),
            count
        );
    }
}

#[test]
fn heavy_loss_leaves_two_grants_and_good_samples_bring_back_more() {
    let mut network = crowd_nearby(40);
    let ids = line_up(&mut network, 40);
    for number in 0..600 {
        network.path_bytes = if number % 2 == 0 { 0 } else { usize::MAX };
        network.send(CLIENT, A, message(0, 8));
        network.settle();
    }
    network.run_for(Duration::from_micros(150));
    admit(&mut network, usize::MAX, Duration::from_micros(100));
    let senders = |network: &TestNetwork| {
        let sends = |(port, id): &(u16, &MessageId)| {
            let client = &network.nodes[&address(*port)];
            client.is_unsent(address(A), **id) && !client.is_in_line(address(A), **id)
        };
        (CLIENT..).zip(&ids).filter(sends).count()
    };
    assert_eq!(senders(&network), 2);
    network.run_until(GRANT_TIME, |network| senders(network) > 5);
}

#[test]
fn lost_bytes_wait_for_the_grant_too() {
    let mut network = crowd_nearby(1);
    network.path_bytes = 0;
    network.send(CLIENT, A, message(0, 80_000));
    network.settle();
    network.path_bytes = usize::MAX;
    network.run_for(GRANT_TIME);
    assert!(network.node(A).stats().bytes_received < 2 * u64::from(HEAD_BYTES));
    admit(&mut network, 1, GRANT_TIME);
    check_exactly_once(network.messages(A), &[80_000]);
}

#[test]
fn every_message_arrives_once_over_a_bad_network_while_the_room_changes() {
    for seed in 0..20 {
        let mut rng = Rng::new(seed);
        let loss = [0.0, 0.03, 0.3][seed as usize % 3];
        let link = LinkConfig { loss, delay_ms: 1.0, jitter_ms: 1.0, ..LinkConfig::default() };
        let config = TransportConfig {
            max_message_bytes: LONG,
            max_reassembly_bytes: 2 * LONG,
            ..TransportConfig::for_ethernet()
        };
        let mut network = crowd(20, link, &config, seed);
        let sizes = mixed_sizes(&mut rng, 300);
        for (number, bytes) in (0..).zip(&sizes) {
            network.send(CLIENT + rng.below(20) as u16, A, message(number, *bytes));
            let room_bytes = if rng.chance(0.9) { 0 } else { LONG };
            admit(&mut network, room_bytes, Duration::from_micros(rng.below(1000)));
        }
        admit(&mut network, 1, Duration::from_secs(25));
        check_exactly_once(network.messages(A), &sizes);
    }
}

#[test]
fn heads_leave_room_to_complete_a_message() {
    let config = TransportConfig {
        max_message_bytes: LONG,
        max_reassembly_bytes: LONG * 3 / 2,
        ..TransportConfig::for_ethernet()
    };
    let mut network = crowd(40, lan(), &config, 1);
    for number in 0..20 {
        network.send(CLIENT + 20 + number, A, message(number.into(), LONG));
    }
    network.run_for(GRANT_TIME);
    admit(&mut network, 1, Duration::from_secs(25));
    check_exactly_once(network.messages(A), &[LONG; 20]);
}

#[test]
fn the_window_that_was_told_last_counts_in_any_order_of_arrival() {
    let mut network = crowd_nearby(1);
    let id = line_up(&mut network, 1)[0];
    network.send(CLIENT, A, message(1, 8));
    network.run_for(Duration::from_micros(200));
    // A pause, a grant, and a message without a window.
    let now = network.now;
    let sent = [0, 1, 1].map(|room_bytes| {
        network.node(A).admit(now, room_bytes);
        network.send(A, CLIENT, message(0, 8));
        network.node(A).poll_transmit(now).unwrap().contents
    });
    let waits = [2, 1, 0].map(|at| {
        network.node(CLIENT).handle_datagram(now, address(A), &sent[at]);
        network.node(CLIENT).is_in_line(address(A), id)
    });
    assert_eq!(waits, [true, false, false]);
}

#[test]
fn time_in_the_line_is_not_silence_of_the_node() {
    let mut network = crowd_nearby(1);
    line_up(&mut network, 1);
    network.run_for(ASK_INTERVAL - GRANT_TIME);
    network.path_bytes = 0;
    network.send(CLIENT, A, message(1, 8));
    network.run_for(GRANT_TIME);
    assert_eq!(network.count(CLIENT, &TransportEvent::Unreachable { peer: address(A) }), 0);
}
