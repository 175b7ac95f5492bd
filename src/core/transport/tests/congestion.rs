//! How the window answers queues, loss and paths that change.

use super::*;

/// A network in which A has more to send to B than any test has time for.
fn streaming(link: LinkConfig) -> TestNetwork {
    let mut network = TestNetwork::new(link, &TransportConfig::for_ethernet(), 5);
    (0..3).for_each(|_| {
        network.send(A, B, vec![0; 16 << 20]);
    });
    network
}

/// The rate at which B receives in the next seconds, in Mbit/s.
fn mbit(network: &mut TestNetwork, seconds: u32) -> f64 {
    let before = network.node(B).stats().bytes_received;
    network.run_for(Duration::from_secs(seconds.into()));
    (network.node(B).stats().bytes_received - before) as f64 / 125e3 / f64::from(seconds)
}

#[test]
fn a_long_queue_is_not_filled_however_long_the_link_is_full() {
    let mut network = streaming(LinkConfig { rate_mbit: 1.0, queue_bytes: 1_500_000, ..lan() });
    for _ in 0..30 {
        assert!(mbit(&mut network, 10) > 0.95);
        let peer = network.node(A).peer_stats(address(B)).unwrap();
        assert!(peer.smoothed_rtt < Some(Duration::from_millis(200)), "{peer:?}");
    }
    assert_eq!(network.node(A).stats().bytes_retransmitted, 0);
}

#[test]
fn a_queue_that_overflows_slows_the_sender() {
    for (queue_bytes, delay_ms) in [(64_000, 0.1), (64_000, 10.0), (20_000, 10.0)] {
        let mut network = streaming(LinkConfig { rate_mbit: 50.0, queue_bytes, delay_ms, ..lan() });
        let (rate, stats) = (mbit(&mut network, 5), network.netem.stats());
        assert!(
            rate > 30.0 && stats.overflowed * 20 < stats.sent,
            "{queue_bytes} B: {rate} {stats:?}"
        );
    }
}

#[test]
fn a_path_that_has_become_longer_is_not_taken_for_a_queue() {
    let link = LinkConfig { rate_mbit: 10.0, ..lan() };
    let mut network = streaming(link.clone());
    assert!(mbit(&mut network, 1) > 9.0);
    network.netem.set_default_link(LinkConfig { delay_ms: 100.0, ..link });
    mbit(&mut network, 20);
    let rate = mbit(&mut network, 5);
    assert!(rate > 8.0, "{rate}");
}

#[test]
fn on_a_lossy_path_a_lost_datagram_costs_about_a_round_trip() {
    let mut network =
        TestNetwork::new(LinkConfig { loss: 0.1, ..lan() }, &TransportConfig::for_ethernet(), 5);
    let mut times = Vec::new();
    for count in 1..=500 {
        let start = network.now;
        network.send(A, B, message(0, 5000));
        network.run_until(Duration::from_secs(1), |network| network.message_count(B) == count);
        times.push(network.now.since(start));
        network.run_for(Duration::from_millis(20));
    }
    times.sort();
    // A third of the messages lose a datagram. One way takes 100 microseconds.
    assert!(times[475] <= Duration::from_micros(300), "{:?}", &times[450..]);
}
