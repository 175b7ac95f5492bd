//! The model against calculations by hand.

use super::*;

/// One value takes a second on the links of this trial.
fn trial(lines: &str) -> Parameters {
    let mut trial: Parameters = toml::from_str(&lines.replace(", ", "\n")).unwrap();
    (trial.value_bytes, trial.rate_mbit, trial.clients) = (125_000, 1.0, 1);
    trial.normalise();
    trial
}

fn bound(trial: &Parameters) -> Option<f64> {
    CostModel::new(trial)?.link_ops_per_s()
}

#[test]
fn the_least_latency_is_that_of_the_nearest_nodes_that_suffice() {
    // From east-us, the followers are 0, 33, 33 and 85 ms away.
    let three = "sites = 'east-us,central-us,west-europe'";
    for (lines, put_and_get) in [
        (format!("{three}, policy = 'replicate'"), [33.0, 33.0]),
        (format!("{three}, policy = 'hybrid', read_mode = 'lease'"), [33.0, 0.0]),
        (format!("{three}, delay_ms = 1"), [87.0, 35.0]),
        (format!("{three}, code = '2+3', client_site = 'west-us'"), [106.0, 106.0]),
        (format!("{three}, leader_site = 'west-europe'"), [197.0, 170.0]),
        (format!("{three}, client_site = 'west-us', read_mode = 'eventual'"), [158.0, 42.0]),
        ("node_delays_ms = [0,0,6,6,43]".to_owned(), [86.0, 12.0]),
    ] {
        let least = [true, false].map(|is_put| trial(&lines).least_round_trips_ms(is_put));
        assert_eq!(least.map(f64::round), put_and_get, "{lines}");
    }
}

#[test]
fn the_bound_of_an_update_or_a_read_modify_write_counts_its_read() {
    // The leader sends four copies of each write, and answers every operation's read.
    for (letter, values) in [("a", 3.0), ("f", 3.5), ("b", 1.2), ("c", 1.0), ("d", 1.15)] {
        let trial = trial(&format!("policy = 'replicate', workload = '{letter}'"));
        let seconds = values * trial.value_bytes as f64 / 125e3;
        assert!((bound(&trial).unwrap() * seconds - 1.0).abs() < 1e-9, "{letter}");
        assert_eq!(trial.updates_read_first(), ["a", "b"].contains(&letter));
    }
    let far = trial("policy = 'replicate', workload = 'a', delay_ms = 10");
    assert_eq!([true, false].map(|is_put| far.least_round_trips_ms(is_put).round()), [40.0, 20.0]);
}

#[test]
fn the_bound_follows_policy_links_and_failed_nodes() {
    for (lines, seconds) in [
        ("policy = 'replicate'", 4.0),
        ("policy = 'replicate', failed_nodes = 2", 2.0),
        ("policy = 'replicate', links = 'shared'", 5.0),
        ("code = '2+3', links = 'shared'", 3.0),
        ("code = '2+3', links = 'shared', read_share = 1, cache_bytes = 0", 1.5),
        ("failed_nodes = 1", 7.0 / 3.0),
        ("failed_nodes = 2", 2.0),
        ("failed_nodes = 1, write_to = 'any', links = 'duplex'", 1.0),
        ("failed_nodes = 1, failed_nodes_return = true", 4.0 / 3.0),
        ("policy = 'hybrid', failed_nodes = 1", 2.0),
        ("policy = 'flexraft', failed_nodes = 1", 1.5),
        ("code = '5+0', links = 'duplex'", 1.0),
        ("write_to = 'any', links = 'duplex'", 7.0 / 15.0),
        ("write_to = 'any', links = 'duplex', nodes = 9, code = '6+3'", 7.0 / 27.0),
        ("write_to = 'any', links = 'duplex', policy = 'replicate'", 1.0),
        ("write_to = 'any', links = 'duplex', leader_copy = true", 4.0 / 3.0),
        ("write_to = 'any', links = 'shared'", 7.0 / 3.0),
        ("read_mode = 'eventual', read_share = 1", 0.2),
        ("read_from = 'any', read_share = 1, cache_bytes = 0", 1.0 / 3.0),
        ("read_from = 'shards', read_share = 1, cache_bytes = 0", 0.2),
    ] {
        assert!((bound(&trial(lines)).unwrap() * seconds - 1.0).abs() < 1e-9, "{lines}");
    }
    assert_eq!(bound(&trial("policy = 'rs-paxos', failed_nodes = 2")), None);
    let alone = trial("links = 'duplex', delay_ms = 10");
    let alone = CostModel::new(&alone).unwrap().least_latency_ms(true).unwrap();
    assert!((alone - (1000.0 + 4000.0 / 3.0 + 20.0)).abs() < 1e-6, "{alone}");
}

fn assert_near(found: f64, expected: f64, what: &str) {
    assert!((found / expected - 1.0).abs() < 0.005, "{what}: {found} is not {expected}");
}

fn prediction(lines: &str) -> Prediction {
    Prediction::new(&trial(&format!("links = 'duplex', {lines}"))).unwrap()
}

#[test]
fn each_system_has_its_traffic_its_quorum_and_its_transfers_until_commit() {
    for (lines, busiest, quorum, transfers) in [
        ("policy = 'replicate'", 4.0, 3, 3.0),
        ("policy = 'replicate', nodes = 7", 6.0, 4, 4.0),
        ("policy = 'chain'", 1.0, 3, 3.0),
        ("code = '2+3'", 2.0, 4, 2.5),
        ("code = '3+2'", 4.0 / 3.0, 5, 7.0 / 3.0),
        ("write_to = 'any'", 7.0 / 15.0, 5, 7.0 / 3.0),
        ("policy = 'rs-paxos'", 4.0 / 3.0, 4, 2.0),
        ("policy = 'crossword', failed_nodes = 1", 2.0, 4, 3.0),
        ("policy = 'flexraft', failed_nodes = 1", 1.5, 4, 2.5),
        ("policy = 'craft', failed_nodes = 1", 7.0 / 3.0, 3, 3.0),
    ] {
        let trial = trial(&format!("links = 'duplex', offered_ops_per_s = 0.01, {lines}"));
        let model = CostModel::new(&trial).unwrap();
        assert_near(model.link_ops_per_s().unwrap(), 1.0 / busiest, lines);
        assert_near(model.least_latency_ms(true).unwrap(), 1e3 * transfers, lines);
        assert_eq!(Prediction::new(&trial).unwrap().quorum, quorum, "{lines}");
    }
}

#[test]
fn a_prediction_counts_the_headers_of_every_datagram() {
    // A copy and its 190 B of headers fill 89 datagrams, which add 74 B each, and 19 B for each
    // further fragment. A follower's link carries nothing else inbound but acknowledgements.
    let copy = 125_190.0 + 89.0 * 74.0 + 88.0 * 19.0;
    let predicted = prediction("policy = 'replicate', datagram_bytes = 1472");
    assert_near(predicted.links[1].received, copy, "follower");
    // The leader acknowledges every fourth datagram of the client with 100 B.
    assert_near(predicted.links[0].sent, 4.0 * copy + 89.0 * 25.0, "leader");
    assert_near(predicted.write_ms.unwrap(), 3.0 * copy / 125.0, "latency");
    let lossy = prediction("policy = 'replicate', datagram_bytes = 1472, loss_percent = 10");
    assert_near(lossy.links[1].received, copy / 0.9, "retransmissions");
}

#[test]
fn the_predicted_bottleneck_is_the_lowest_limit() {
    for (lines, expected) in [
        ("policy = 'replicate'", "leader's link, out"),
        ("policy = 'replicate', links = 'shared'", "shared link"),
        ("policy = 'chain'", "clients' round trips"),
        ("policy = 'chain', clients_max = 8", "5 nodes' links, both"),
        ("write_to = 'any', clients_max = 32", "5 nodes' links, in"),
        ("code = '6+0', nodes = 6, clients_max = 8", "leader's link, in"),
        ("node_rate_shares = [1,1,1,1,0.1]", "follower's link, in"),
        ("policy = 'replicate', node_rate_shares = [1,1,1,1,0.1]", "leader's link, out"),
        ("offered_ops_per_s = 0.1", "offered load"),
        ("offered_ops_per_s = 1", "clients' round trips"),
        ("offered_ops_per_s = 1, clients_max = 8", "leader's link, out"),
    ] {
        let links = if lines.contains("links") { "" } else { ", links = 'duplex'" };
        let predicted = Prediction::new(&trial(&format!("{lines}{links}"))).unwrap();
        assert_eq!(predicted.bottleneck.unwrap().to_string(), expected, "{lines}");
    }
    let loopback = Prediction::new(&Parameters::default()).unwrap();
    assert_eq!((loopback.ops_per_s, loopback.bound_ops_per_s, loopback.quorum), (None, None, 5));
}

#[test]
fn a_scan_counts_its_rows_and_ends_at_the_last_key() {
    // Scans of E ask for 1 to 100 rows, which is 50.5 on average. Among 1,000 records, one of
    // length L loses L (L - 1) / 2,000 rows, and the mean of L (L - 1) is 3,333. Inserts are 5 %.
    let trial = trial("policy = 'replicate', workload = 'e', records = 1000");
    let values = 0.95 * (50.5 - 3333.0 / 2000.0) + 0.05 * 4.0;
    assert_near(bound(&trial).unwrap(), 125.0 / values, "scans");
}

#[test]
fn reads_miss_the_cache_by_its_size_the_popularity_of_keys_and_the_writes() {
    let missed = |lines: &str| {
        let trial = trial(&format!("records = 100, cache_bytes = 1260000, {lines}"));
        CostModel::new(&trial).unwrap().miss_share(Counting::Prediction, false)
    };
    assert_near(missed("read_share = 1"), 0.9, "ten of a hundred are cached");
    // The ten most popular keys get 56 % of the reads, and a cache by recency holds others too.
    let popular = missed("read_share = 1, distribution = 'zipfian-true'");
    assert!((0.44..0.65).contains(&popular), "{popular}");
    // Everything fits, but each of five nodes sees one read of a key for every five writes.
    let trial = trial("records = 4, read_share = 0.5, read_from = 'any'");
    let written = CostModel::new(&trial).unwrap().miss_share(Counting::Prediction, false);
    assert_near(written, 5.0 / 6.0, "overwritten values");
}

#[test]
fn a_write_along_a_chain_takes_each_hop_and_the_way_back() {
    let delays_ms = |lines: &str| 1e3 * trial(lines).usual_round_trip_seconds(1.0);
    assert_near(delays_ms("policy = 'chain', delay_ms = 10"), 30.0, "five nodes");
    assert_near(delays_ms("policy = 'chain', delay_ms = 10, nodes = 9"), 50.0, "nine nodes");
    // Four of five writes enter at a follower, and take a second round trip.
    assert_near(delays_ms("write_to = 'any', delay_ms = 10"), 36.0, "any-node writes");
}

#[test]
fn the_cpu_allows_more_with_more_cores_until_the_leader_fills_one() {
    let trial = trial("policy = 'replicate'");
    let [one, two, many, more] = [1, 2, 32, 64].map(|cores| cpu_ops_per_s(&trial, cores).unwrap());
    assert_near(two, 2.0 * one, "shared cores");
    assert!(many > two && many == more, "{two} {many} {more}");
}
