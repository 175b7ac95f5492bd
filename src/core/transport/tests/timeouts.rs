//! How long acknowledgements wait for answers, and senders for acknowledgements.

use super::*;
use crate::transport::lossless::{FIRST_PACKETS, PACKETS_AFTER_LOSS};

const MS: Duration = Duration::from_millis(1);

/// Sends one message every 50 ms, and returns the number of bytes that were sent again.
fn trickle(network: &mut TestNetwork, messages: u64) -> u64 {
    let before = network.node(A).stats().bytes_retransmitted;
    for number in 0..messages {
        network.send(A, B, message(number, 100));
        network.run_for(Duration::from_millis(50));
    }
    network.node(A).stats().bytes_retransmitted - before
}

#[test]
fn a_round_trip_that_grows_is_learned_from_lone_messages() {
    let mut network = TestNetwork::new(lan(), &TransportConfig::default(), 9);
    assert_eq!(trickle(&mut network, 20), 0);
    let slow = LinkConfig { delay_ms: 4.0, ..LinkConfig::default() };
    for (from, to) in [(A, B), (B, A)] {
        network.netem.set_link(address(from), address(to), slow.clone());
    }
    trickle(&mut network, 10);
    assert_eq!(trickle(&mut network, 50), 0, "8 ms are known by now");
}

#[test]
fn acknowledgements_that_are_held_long_are_waited_for() {
    // The delay is that of a node whose disk takes 8 ms to sync.
    let config = TransportConfig::default();
    let mut network = TestNetwork::new(lan(), &config, 9);
    network.start(B, 2002, &TransportConfig { ack_delay_us: 8000, ..config });
    trickle(&mut network, 10);
    assert_eq!(trickle(&mut network, 50), 0);
}

fn warmed(config: &TransportConfig) -> TestNetwork {
    let mut network = TestNetwork::new(lan(), config, 9);
    assert_eq!(trickle(&mut network, FIRST_PACKETS * 2), 0, "the sender must be the first to wait");
    network
}

/// Sends a request that is answered after 10 ms. True if it had an acknowledgement of its own.
fn is_acknowledged_alone(network: &mut TestNetwork, bytes: usize) -> bool {
    let before = network.node(B).stats().acks_sent;
    let timeouts = network.node(A).stats().probe_timeouts;
    network.send(A, B, message(0, bytes));
    network.run_for(MS * 10);
    network.send(B, A, message(0, 8));
    network.run_for(MS * 50);
    assert_eq!(network.node(A).stats().probe_timeouts, timeouts);
    network.node(B).stats().acks_sent > before
}

/// The time that a message takes if all is lost for `outage`.
fn time_with_loss(network: &mut TestNetwork, outage: Duration) -> Duration {
    let (start, count) = (network.now, network.message_count(B));
    network.path_bytes = 0;
    network.send(A, B, message(0, 100));
    network.run_for(outage);
    network.path_bytes = usize::MAX;
    network.run_until(MS * 1000, |network| network.message_count(B) > count);
    let took = network.now.since(start);
    network.run_for(MS * 50);
    took
}

#[test]
fn only_a_short_message_on_a_tried_path_waits_for_its_answer() {
    let config = TransportConfig::default();
    assert!(is_acknowledged_alone(&mut TestNetwork::new(lan(), &config, 9), 100));
    let mut network = warmed(&config);
    assert!(!is_acknowledged_alone(&mut network, 100));
    assert!(is_acknowledged_alone(&mut network, 10_000));
    let off = TransportConfig { lossless_ack_delay_us: 0, ..config.clone() };
    let hasty = TransportConfig { max_pto_us: 8000, ..config };
    assert!([off, hasty].iter().all(|config| is_acknowledged_alone(&mut warmed(config), 100)));
}

#[test]
fn only_the_first_timeout_of_the_first_loss_is_long() {
    let mut network = warmed(&TransportConfig::default());
    // The first retransmission is lost, too.
    let first = time_with_loss(&mut network, MS * 28);
    assert!(first < MS * 35, "{first:?}");
    for _ in 0..2 {
        let next = time_with_loss(&mut network, MS);
        assert!(next < MS * 4, "{next:?}");
        assert_eq!(trickle(&mut network, FIRST_PACKETS * 2), 0);
    }
    assert!(is_acknowledged_alone(&mut network, 100));
    assert_eq!(trickle(&mut network, PACKETS_AFTER_LOSS), 0);
    assert!(!is_acknowledged_alone(&mut network, 100));
}

#[test]
fn a_sender_that_does_not_wait_repeats_a_message_once() {
    let config = TransportConfig::default();
    let mut network = TestNetwork::new(lan(), &config, 9);
    network.start(A, 1002, &TransportConfig { lossless_ack_delay_us: 0, ..config });
    trickle(&mut network, FIRST_PACKETS);
    assert_eq!(trickle(&mut network, 10), 10 * 100);
}

#[test]
fn waiting_acknowledgements_can_be_sent_at_once() {
    let mut network = warmed(&TransportConfig::default());
    network.send(A, B, message(0, 100));
    for queued in [1, 0] {
        network.run_for(MS * 5);
        assert_eq!(network.node(A).peer_stats(address(B)).unwrap().queued_messages, queued);
        network.node(B).acknowledge_all();
    }
}
