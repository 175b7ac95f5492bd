//! Tests of paths that only carry datagrams up to some length, which may change.

use super::*;

/// UDP payload of an IPv4 packet.
fn payload(packet_bytes: usize) -> usize {
    packet_bytes - 28
}

fn network(packet_bytes: usize, ceiling: usize, keys: Option<Keys>) -> TestNetwork {
    let config = TransportConfig { datagram_bytes: ceiling, ..TransportConfig::default() };
    let mut network = TestNetwork::with_keys(lan(), &config, 5, keys);
    network.path_bytes = payload(packet_bytes);
    network
}

/// The longest datagram that A sends to B, seal included.
fn datagram_bytes(network: &mut TestNetwork) -> usize {
    let seal_bytes = network.node(A).shared.seal_bytes;
    network.node(A).peer_stats(address(B)).unwrap().datagram_bytes + seal_bytes
}

/// Sends messages of many lengths. All must arrive within `timeout`, and so must later short ones.
fn check_delivery(network: &mut TestNetwork, timeout: Duration) {
    let before = network.message_count(B);
    let sizes = [100, 1190, 1300, 1440, 5000, 8100, 100_000, 10];
    for (number, bytes) in (0..).zip(sizes) {
        network.send(A, B, message(number, bytes));
    }
    network.run_until(timeout, |network| network.message_count(B) == before + sizes.len());
    check_exactly_once(network.messages(B).split_off(before), &sizes);
}

const PATHS: [(usize, usize); 7] = [
    (1280, 1472),
    (1450, 1472),
    (1500, 1472),
    (1500, 8160),
    (9000, 8160),
    (9000, 8972),
    (9000, 65_507),
];

#[test]
fn datagrams_grow_to_what_the_path_takes() {
    for (packet_bytes, ceiling) in PATHS {
        for keys in [None, Some(Keys::new([1; 32], [2; 32]))] {
            for is_refused in [false, true] {
                let mut network = network(packet_bytes, ceiling, keys.clone());
                network.is_refused = is_refused;
                for _ in 0..20 {
                    check_delivery(&mut network, Duration::from_millis(200));
                    network.run_for(Duration::from_millis(20));
                }
                let (found, most) =
                    (datagram_bytes(&mut network), payload(packet_bytes).min(ceiling));
                let is_found = found <= most && found + 16 >= most;
                assert!(is_found, "{found} of {most}, refused: {is_refused}");
                assert_eq!(network.node(A).stats().bytes_retransmitted, 0, "probes carry nothing");
            }
        }
    }
}

#[test]
fn the_longest_datagrams_are_reached_in_a_few_round_trips() {
    let mut network = network(9000, 8160, None);
    network.send(A, B, message(0, 100));
    network.run_for(Duration::from_millis(10));
    let start = network.now;
    network.send(A, B, message(1, 200_000));
    network.run_until(Duration::from_millis(10), |network| datagram_bytes(network) == 8160);
    assert!(network.now.since(start) <= Duration::from_micros(600), "three of 200 us");
}

#[test]
fn a_path_that_changes_is_followed_and_messages_are_cut_anew() {
    for is_refused in [false, true] {
        let mut network = network(9000, 8160, None);
        network.is_refused = is_refused;
        check_delivery(&mut network, Duration::from_millis(100));
        network.run_for(Duration::from_millis(10));
        assert_eq!(datagram_bytes(&mut network), 8160);
        for packet_bytes in [1450, 1280, 1500] {
            network.path_bytes = payload(packet_bytes);
            // Some messages are cut for the longer path and already in flight.
            for _ in 0..20 {
                check_delivery(&mut network, Duration::from_millis(300));
            }
            let found = datagram_bytes(&mut network);
            assert!((1200..=payload(packet_bytes)).contains(&found), "{found} of {packet_bytes}");
        }
        network.path_bytes = usize::MAX;
        network.run_for(Duration::from_secs(61));
        check_delivery(&mut network, Duration::from_millis(100));
        network.run_for(Duration::from_millis(10));
        check_delivery(&mut network, Duration::from_millis(100));
        assert_eq!(datagram_bytes(&mut network), 8160, "looked for again");
    }
}

#[test]
fn a_datagram_that_the_system_refuses_shortens_the_next_at_once() {
    let mut network = network(9000, 8160, None);
    network.is_refused = true;
    check_delivery(&mut network, Duration::from_millis(100));
    check_delivery(&mut network, Duration::from_millis(100));
    network.path_bytes = payload(1450);
    // Delivery must not wait for a timeout: the shortest is 2 ms.
    check_delivery(&mut network, Duration::from_millis(2));
    // If even the base length is too long, shorter datagrams are used.
    network.path_bytes = 600;
    check_delivery(&mut network, Duration::from_millis(4));
    assert!((512..=600).contains(&datagram_bytes(&mut network)));
}

#[test]
fn over_loopback_the_longest_go_as_soon_as_the_window_has_room() {
    for (initial_window_datagrams, bytes) in [(4, 2048), (12, 8160)] {
        let config = TransportConfig { initial_window_datagrams, ..TransportConfig::default() };
        let mut node = Transport::new(config, 1, 1);
        let to = SocketAddr::from(([127, 0, 0, 1], 9));
        node.send(Instant::ZERO, to, &[Bytes::from(vec![7; 50_000])]).unwrap();
        assert_eq!(node.poll_transmit(Instant::ZERO).unwrap().segment_bytes, bytes);
    }
}
