//! The bottlenecks of trials with made-up counters.

use super::*;
use crate::model::facts::{HostFacts, LinkFacts};
use crate::model::quantity;
use crate::model::result::NodeResources;
use crate::model::sample::sample;
use crate::model::trial::Parameters;
use crate::model::utilisation::NodeLink;
use distkv_core::netem::LinkModel;
use distkv_core::resources::{IN_FLIGHT_WAIT_NANOS, SYNC_NANOS, WINDOW_WAIT_NANOS};

fn words(result: &TrialResult) -> &'static str {
    limit_words(Bottleneck::of(result).unwrap().key()).unwrap()
}

/// The limit of `puts` of 64 KiB in a second, in which the leader has counted four seconds in each
/// of `waits`, and one follower has received `received` bytes.
fn limit_of(trial: Parameters, puts: u32, waits: &[&str], received: u64) -> &'static str {
    let mut result = sample("X", 0, Parameters { value_bytes: 65536, ..trial }, 900);
    let run = &mut result.phases[1];
    run.seconds = 1.0;
    run.throughput_ops_per_s = puts.into();
    run.user_bytes_written = u64::from(puts) * 65536;
    run.numbers.clear();
    let node = |node| NodeResources {
        role: quantity::NODE.to_owned(),
        node,
        leader: node == 0,
        ..Default::default()
    };
    run.nodes = (0..5).map(node).collect();
    run.nodes[0].counts.extend(waits.iter().map(|wait| (wait.to_string(), 4_000_000_000)));
    run.nodes[3].bytes_received = received;
    words(&result)
}

#[test]
fn only_what_was_full_is_named() {
    let far = |clients| Parameters {
        clients,
        delay_ms: 43.0,
        rate_mbit: 1000.0,
        links: LinkModel::Duplex,
        ..Parameters::default()
    };
    let window = WINDOW_WAIT_NANOS;
    let in_flight = IN_FLIGHT_WAIT_NANOS;
    assert_eq!(limit_of(far(8), 90, &[], 0), "the round trips");
    assert_eq!(limit_of(far(8), 40, &[], 0), "not identified");
    assert_eq!(limit_of(far(256), 1400, &[], 0), "not identified");
    assert_eq!(limit_of(far(256), 1400, &[in_flight], 0), "the bytes in flight");
    assert_eq!(limit_of(far(256), 700, &[window, in_flight], 0), "the send windows");
    assert_eq!(limit_of(far(256), 700, &[window], 120_000_000), "a follower's link");
}

#[test]
fn the_measured_link_of_a_host_is_a_limit_unless_the_run_has_exceeded_it() {
    let judged = |mbit_per_s: f64| {
        let trial =
            Parameters { policy: "replicate".into(), code: "1+4".into(), ..Parameters::default() };
        let mut result = sample("X", 0, trial, 900);
        let links = [("other".to_owned(), LinkFacts { round_trip_us: 100.0, mbit_per_s })].into();
        result.provenance.hosts =
            vec![HostFacts { has_nodes: true, links, ..HostFacts::default() }; 5];
        // The leader sends 1,000 values of 4 KiB to four followers in 1.5 s, which is 87 Mbit/s.
        for node in &mut result.phases[1].nodes {
            node.bytes_sent = if node.leader { 4000 * 4096 } else { 0 };
        }
        (words(&result), bound_ops_per_s(&result).map(f64::round))
    };
    assert_eq!(judged(100.0), ("the leader's link", Some(763.0)));
    assert_eq!(judged(1000.0), ("the round trips", Some(7629.0)));
    assert_eq!(judged(50.0), ("the round trips", None));
}

#[test]
fn the_link_of_a_load_host_is_named_if_it_fills_before_those_of_the_nodes() {
    let judged = |load_mbit: &[f64], leader_bytes: u64| {
        let mut result = sample("X", 0, Parameters::default(), 900);
        let host = |has_load: bool, mbit_per_s| HostFacts {
            has_load,
            has_nodes: !has_load,
            links: [("other".to_owned(), LinkFacts { round_trip_us: 100.0, mbit_per_s })].into(),
            ..HostFacts::default()
        };
        result.provenance.hosts = vec![host(false, 100.0); 5];
        result.provenance.hosts.extend(load_mbit.iter().map(|mbit| host(true, *mbit)));
        // The clients send 1,000 values of 4 KiB in 1.5 s, which is 22 Mbit/s.
        result.phases[1].throughput_ops_per_s = 1000.0 / 1.5;
        for node in &mut result.phases[1].nodes {
            node.bytes_sent = if node.leader { leader_bytes } else { 0 };
        }
        words(&result)
    };
    assert_eq!(judged(&[25.0], 0), "the load host's link");
    assert_eq!(judged(&[25.0], 4000 * 4096), "the leader's link");
    assert_eq!([judged(&[50.0], 0), judged(&[25.0, 25.0], 0)], ["not identified"; 2]);
}

#[test]
fn the_bounds_of_far_clients_and_the_reads_of_followers_follow_from_arithmetic() {
    let far = |clients, client_delay_ms| Parameters {
        clients,
        client_delay_ms,
        delay_ms: 50.0,
        read_share: 1.0,
        ..Parameters::default()
    };
    // A client machine has 1,024 such gets in flight at most, and a window holds 512.
    assert_eq!(limit_of(far(2000, 0.0), 9000, &[], 0), "the bytes in flight");
    assert_eq!(limit_of(far(1000, 0.0), 9000, &[], 0), "the round trips");
    assert_eq!(limit_of(far(1000, 100.0), 2400, &[], 0), "the send windows");
    let at_any = Parameters { read_from: distkv_core::types::ReadFrom::Any, ..far(20, 0.0) };
    assert_eq!(limit_of(at_any, 100, &[], 0), "the round trips");
}

#[test]
fn a_disk_is_named_only_if_writes_must_wait_for_it() {
    let judged = |policy: &str| {
        let mut trial = Parameters { policy: policy.into(), clients: 64, ..Parameters::default() };
        trial.normalise();
        let mut result = sample("X", 0, trial, 900);
        let run = &mut result.phases[1];
        run.numbers.clear();
        run.nodes.iter_mut().for_each(|node| node.cpu_seconds = 0.0);
        let follower = run.nodes.iter_mut().rfind(|node| !node.leader).unwrap();
        follower.counts.insert(SYNC_NANOS.to_owned(), 1_400_000_000);
        Bottleneck::of(&result).unwrap()
    };
    assert_eq!(judged("craft"), Bottleneck::Disk);
    assert_ne!(judged("replicate"), Bottleneck::Disk);
}

#[test]
fn the_busiest_links_have_a_place_and_a_direction() {
    let named = |uses: &[[f64; 2]]| {
        let link = |(place, &[outbound, inbound]): (usize, &[f64; 2])| NodeLink {
            is_leader: Some(place == 0),
            outbound,
            inbound,
        };
        BusiestLinks::among(&uses.iter().enumerate().map(link).collect::<Vec<_>>()).to_string()
    };
    assert_eq!(named(&[[1.0, 0.8], [0.0, 0.85]]), "leader's link, out");
    assert_eq!(named(&[[0.5, 0.4], [0.0, 0.95]]), "follower's link, in");
    assert_eq!(named(&[[0.9, 0.95], [0.9, 0.9], [0.0, 0.3]]), "2 nodes' links, both");
}

#[test]
fn a_slow_follower_is_named_only_if_writes_must_wait_for_it() {
    let judged = |policy: &str, code: &str| {
        let trial = Parameters {
            policy: policy.to_owned(),
            code: code.to_owned(),
            clients: 64,
            rate_mbit: 100.0,
            links: LinkModel::Duplex,
            node_rate_shares: vec![1.0, 1.0, 1.0, 0.1, 1.0],
            ..Parameters::default()
        };
        limit_of(trial, 20, &[], 1_250_000)
    };
    assert_eq!(judged("craft", "3+2"), "a follower's link");
    assert_eq!(judged("replicate", "1+4"), "not identified");
}

#[test]
fn a_full_link_is_named_even_if_a_short_run_has_served_its_offered_load() {
    let offered = Parameters {
        offered_ops_per_s: 100.0,
        rate_mbit: 100.0,
        links: LinkModel::Duplex,
        ..Parameters::default()
    };
    assert_eq!(limit_of(offered.clone(), 100, &[], 11_000_000), "the offered load");
    assert_eq!(limit_of(offered, 100, &[], 12_500_000), "a follower's link");
}
