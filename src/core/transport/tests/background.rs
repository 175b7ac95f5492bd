//! Background messages have their share of a busy path, and all of an idle one.

use super::*;

/// The ordinary and the background messages that a link of 10 Mbit/s delivers in four seconds, if so
/// many of each are queued at once.
fn delivered(message_bytes: usize, (ordinary, background): (usize, usize)) -> [usize; 2] {
    let link = LinkConfig { rate_mbit: 10.0, delay_ms: 1.0, ..LinkConfig::default() };
    let mut network = TestNetwork::new(link, &TransportConfig::for_ethernet(), 1);
    let (now, message) = (network.now, [Bytes::from(vec![1; message_bytes])]);
    for _ in 0..background {
        network.node(A).send_with_share(now, address(B), &message, Some(40)).unwrap();
    }
    for _ in 0..ordinary {
        network.send(A, B, vec![0; message_bytes]);
    }
    network.run_for(Duration::from_secs(4));
    [0, 1].map(|kind| network.messages(B).iter().filter(|message| message[0] == kind).count())
}

#[test]
fn a_busy_path_is_shared_and_an_idle_one_is_filled() {
    for message_bytes in [650, 20_000] {
        let many = 10_000_000 / message_bytes;
        let [alone, _] = delivered(message_bytes, (many, 0));
        let [_, idle] = delivered(message_bytes, (0, many));
        assert!(idle * 100 >= alone * 90, "{message_bytes}: {idle} against {alone}");
        let [ordinary, background] = delivered(message_bytes, (many, many));
        let share = 100 * background / (ordinary + background);
        assert!((38..=48).contains(&share), "{message_bytes}: {ordinary} and {background}");
    }
}
