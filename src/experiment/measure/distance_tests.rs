//! Trials in virtual time on far, lossy and long fat paths.

use super::*;
use crate::Experiment;
use crate::model::bottleneck::Bottleneck;
use crate::model::result::{PhaseResult, TrialResult};
use crate::systems::simulated::SimulatedStore;
use distkv_core::resources::{BYTES_BETWEEN_SITES, IN_FLIGHT_WAIT_NANOS};

const USUAL: &str = "target = 'sim'\nplacement = 'apart'\nrecords = 32\nvalue_bytes = 16384\n\
    warmup_ms = 2000\nduration_ms = 2000\nseed = 3";
const SITES: &str = "sites = ['east-us', 'central-us', 'west-europe']";

/// The result of a trial with these lines of an experiment file.
pub(super) fn result(policy: &str, lines: &str) -> TrialResult {
    let mut experiment: Experiment = toml::from_str("id = 'X'").unwrap();
    for text in [USUAL, lines, &format!("policy = '{policy}'")] {
        experiment.fixed.extend(text.parse::<toml::Table>().unwrap());
    }
    let (trial, cancel) = (experiment.points().unwrap().remove(0), CancelFlag::default());
    let mut store = SimulatedStore::start(&trial, &cancel).unwrap();
    let outcome = load::run(&mut store, &trial, None, &cancel).unwrap();
    assert_eq!(outcome.invalid, [""; 0]);
    let mut result = crate::model::sample::sample("X", 0, trial, 900);
    (result.phases, result.provenance.simulated) = (outcome.phases, true);
    result
}

fn run(policy: &str, lines: &str) -> PhaseResult {
    result(policy, lines).phases.remove(1)
}

fn number(result: &TrialResult, metric: &str) -> f64 {
    metric.parse::<crate::model::metric::Metric>().unwrap().of(result).unwrap()
}

fn assert_median(run: &PhaseResult, kind: &str, least_ms: f64) {
    let ms = run.latency[kind].p50_us as f64 / 1e3;
    assert!((least_ms..1.05 * least_ms).contains(&ms), "{kind}: {ms} ms, not {least_ms}");
}

#[test]
fn operations_wait_for_the_nearest_nodes_that_suffice() {
    for (policy, put_ms) in [("replicate", 33.0), ("craft", 85.0), ("hybrid", 33.0)] {
        let run = run(policy, &format!("{SITES}\nread_share = 0.5\ncache_bytes = 0"));
        assert_median(&run, quantity::PUT, put_ms);
        assert_median(&run, quantity::GET, 33.0);
    }
}

#[test]
fn every_repeat_has_its_leader_at_its_site_and_a_chain_that_passes_near_nodes_first() {
    for seed in 0..8 {
        let lines = format!(
            "sites = 'east-us,japan-east,west-europe'\nclients = 1\nrecords = 4\nseed = {seed}"
        );
        for policy in ["replicate", "chain"] {
            assert_median(&run(policy, &lines), quantity::PUT, 85.0);
        }
    }
}

#[test]
fn a_rare_long_sync_does_not_depose_a_distant_leader() {
    let lines = "delay_ms = 10\nclients = 2\nrecords = 4\nvalue_bytes = 1000\nduration_ms = 30000\n\
        disk_tail_ms = 900\ndisk_tail_percent = 0.5";
    let elections = |sync_thread| {
        let run = run("replicate", &format!("{lines}\nsync_thread = '{sync_thread}'"));
        run.numbers.get(quantity::UNPLANNED_ELECTIONS).copied()
    };
    assert!(elections("never").is_some(), "a leader that waits for such a sync is deposed");
    assert_eq!(elections("auto"), None);
}

#[test]
fn every_repeat_fails_the_same_nodes_and_its_bound_knows_them() {
    for seed in 0..4 {
        let lines = format!("{SITES}\nnodes = 3\nfailed_nodes = 1\nrecords = 4\nseed = {seed}");
        let result = result("replicate", &lines);
        assert_median(&result.phases[1], quantity::PUT, 85.0);
        assert_eq!(result.trial.config.least_round_trips_ms(true).round(), 85.0);
    }
}

#[test]
fn storage_is_that_of_the_shards_that_stay_with_the_passing_peak_beside_it() {
    let result = result("hybrid", &format!("{SITES}\nrecords = 128\nduration_ms = 100"));
    let [kept, passing] =
        ["records_after_load", "records_passing_peak"].map(|one| number(&result, one));
    assert!((1.67..1.75).contains(&kept) && passing > 2.5, "{kept} {passing}");
}

#[test]
fn puts_at_far_entry_nodes_are_limited_by_the_round_trips() {
    for policy in ["replicate", "craft"] {
        let result = result(policy, &format!("{SITES}\nwrite_to = 'any'"));
        assert_eq!(Bottleneck::of(&result), Some(Bottleneck::RoundTrips), "{policy}");
        let usual_ms = 1e3 * result.trial.config.usual_round_trip_seconds(1.0);
        let share = usual_ms / number(&result, "put_mean");
        assert!((0.8..1.2).contains(&share), "{policy}: {share}");
    }
}

#[test]
#[ignore = "long"]
fn gathered_reads_and_the_peak_of_puts_at_any_node_come_near_their_bounds() {
    let links = "rate_mbit = 50\nvalue_bytes = 65536\nwarmup_ms = 200\nrecords = 128";
    let reads = "read_share = 1.0\nread_from = 'any'\ncache_bytes = 262144\nclients = 64";
    // The share of a single trial varies by 0.03 with the seed.
    let reads =
        [1, 2, 3, 4].map(|seed| result("craft", &format!("{links}\n{reads}\nseed = {seed}")));
    let puts = result("craft", &format!("{links}\nwrite_to = 'any'\npeak = true"));
    let reached = |one: &TrialResult| number(one, "throughput") / number(one, "bound_ops_per_s");
    let of_reads = reads.iter().map(reached).sum::<f64>() / 4.0;
    let shares = [of_reads, reached(&puts.at_peak().unwrap()), reached(&puts)];
    assert!(
        shares[..2].iter().all(|share| (0.75..1.0).contains(share)) && shares[2] < 0.7,
        "{shares:?}"
    );
}

#[test]
fn a_follower_waits_for_the_read_index_of_a_far_leader() {
    let lines =
        "delay_ms = 110\nread_share = 1.0\nread_from = 'any'\nclients = 20\nvalue_bytes = 64";
    let run = run("replicate", lines);
    assert!(run.latency[quantity::GET].p99_us < 460_000, "{:?}", run.latency);
}

#[test]
fn the_leader_counts_the_time_for_which_its_bytes_in_flight_are_full() {
    let [free, full] = [0, 20_000].map(|bound| {
        let run = run("replicate", &format!("{SITES}\nclients = 8\nmax_in_flight_bytes = {bound}"));
        let waited: u64 =
            run.nodes.iter().filter_map(|node| node.count(IN_FLIGHT_WAIT_NANOS)).sum();
        waited as f64 / 1e9 / run.seconds
    });
    assert!(free < 0.01 && (0.9..1.1).contains(&full), "{free} {full}");
}

#[test]
fn a_far_follower_does_not_stay_first_in_a_chain() {
    for at in 0..5 {
        let of_nodes =
            |own, others| Vec::from_iter((0..5).map(|id| if id == at { own } else { others }));
        let far = run("chain", &format!("clients = 1\nnode_delays_ms = {:?}", of_nodes(50, 1)));
        assert!(far.latency[quantity::PUT].p50_us < 20_000, "{at}: {:?}", far.latency);
    }
}

#[test]
#[ignore = "long"]
fn a_follower_with_a_slow_link_does_not_stay_first_in_a_chain() {
    for slow in 0..5 {
        let shares = Vec::from_iter((0..5).map(|id| if id == slow { 0.2 } else { 1.0 }));
        let lines = format!("rate_mbit = 50\nvalue_bytes = 65536\nnode_rate_shares = {shares:?}");
        let run = run("chain", &format!("{lines}\nwarmup_ms = 4000"));
        // The slow link carries 19 values a second.
        let leads = run.nodes.iter().any(|node| node.leader && node.node == slow);
        assert!(leads || run.throughput_ops_per_s > 35.0, "{slow}: {}", run.throughput_ops_per_s);
    }
}

#[test]
#[ignore = "long"]
fn a_node_that_lags_does_not_fetch_the_copies_that_are_on_their_way() {
    let lines =
        "write_to = 'any'\nrate_mbit = 50\nvalue_bytes = 262144\nclients = 24\nduration_ms = 10000";
    let run = run("replicate", lines);
    let received: u64 = run.nodes.iter().map(|node| node.bytes_received).sum();
    let copies = received as f64 / run.user_bytes_written as f64;
    assert!((5.0..5.7).contains(&copies), "{copies}");
}

#[test]
fn the_bytes_of_far_followers_and_clients_cross_between_sites() {
    let run = run("replicate", &format!("{SITES}\nclient_site = 'west-us'"));
    assert_median(&run, quantity::PUT, 73.0 + 33.0);
    let bytes: u64 = run.nodes.iter().filter_map(|node| node.count(BYTES_BETWEEN_SITES)).sum();
    let values = bytes as f64 / run.user_bytes_written as f64;
    assert!((4.0..4.5).contains(&values), "{values}");
}

#[test]
fn sites_and_the_delays_of_single_nodes_outlast_a_healing() {
    let heal = "faults = [{ at_ms = 0, do = 'heal' }]";
    assert_median(&run("craft", &format!("{SITES}\n{heal}")), quantity::PUT, 85.0);
    let far = format!("node_delays_ms = [0, 0, 6, 6, 43]\n{heal}");
    assert_median(&run("craft", &far), quantity::PUT, 86.0);
}

#[test]
fn a_node_has_its_share_of_the_rate() {
    let run = run("craft", "rate_mbit = 100\nnode_rate_shares = [1, 1, 1, 1, 0.1]");
    let of_link = run.throughput_ops_per_s * 16384.0 / 3.0 / 1.25e6;
    assert!((0.8..1.0).contains(&of_link), "{of_link}");
}

#[test]
#[ignore = "long"]
fn hybrid_is_near_the_better_of_copies_and_craft() {
    for lines in [
        "node_delays_ms = [0, 0, 6, 6, 43]\nrate_mbit = 200",
        "node_disk_delays_ms = [0, 0, 0, 0, 10]\nrate_mbit = 200\nvalue_bytes = 65536",
        "delay_ms = 10\nloss_percent = 1\nduration_ms = 6000",
        "delay_ms = 10\nloss_percent = 1\nrate_mbit = 200\nvalue_bytes = 65536",
        "delay_ms = 50\nloss_percent = 1\nduration_ms = 20000",
    ] {
        let [copies, craft, hybrid] =
            ["replicate", "craft", "hybrid"].map(|policy| run(policy, lines).throughput_ops_per_s);
        assert!(hybrid > 0.9 * copies.max(craft), "{lines}: {copies} {craft} {hybrid}");
    }
}

#[test]
#[ignore = "long"]
fn windows_and_the_bytes_in_flight_follow_a_long_path_up_to_their_bounds() {
    let path = "delay_ms = 200\nclients = 256\nvalue_bytes = 262144\ndatagram_bytes = 8160\n\
        records = 256\nwarmup_ms = 8000";
    let mib_per_round_trip =
        |policy, bound| run(policy, &format!("{path}\n{bound}")).throughput_ops_per_s * 0.4 / 4.0;
    assert!(mib_per_round_trip("craft", "") > 40.0);
    assert!(mib_per_round_trip("craft", "max_in_flight_bytes = 16777216") <= 16.0);
    assert!(mib_per_round_trip("replicate", "max_window_bytes = 8388608") <= 8.0);
}

#[test]
#[ignore = "long"]
fn gets_and_puts_at_any_node_follow_a_long_path_and_count_their_waits() {
    let path = "delay_ms = 100\nclients = 192\nvalue_bytes = 262144\ndatagram_bytes = 8160\n\
        records = 1024\ncache_bytes = 0\nwarmup_ms = 5000";
    // All clients together have 48 MiB under way, and an operation at a follower takes two round trips.
    let loads = [
        ("read_share = 1.0", 40.0),
        ("read_share = 1.0\nread_from = 'any'", 20.0),
        ("write_to = 'any'", 20.0),
    ];
    for (load, least_mib) in loads {
        let [free, full] = [0, 1 << 20].map(|bound| {
            let run = run("craft", &format!("{path}\n{load}\nmax_in_flight_bytes = {bound}"));
            let waited = run.nodes.iter().filter_map(|node| node.count(IN_FLIGHT_WAIT_NANOS)).max();
            (run.throughput_ops_per_s * 0.2 / 4.0, waited.unwrap() as f64 / 1e9 / run.seconds)
        });
        assert!(free.0 > least_mib && free.1 < 0.8, "{load}: {free:?}");
        assert!(full.0 < 10.0 && full.1 > 0.8, "{load}: {full:?}");
    }
}
