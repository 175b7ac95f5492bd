//! Every policy comes near what its links allow, and nothing stalls it.

use super::load::{Load, Setup};
use super::*;
use distkv_core::types::WriteTo;

const SECOND: Duration = Duration::from_secs(1);

fn at_50_mbit(policy: &'static str, code: (u8, u8), write_to: WriteTo) -> Setup {
    Setup { code, rate_mbit: 50.0, key_count: 8, ..Setup::of(policy, write_to) }
}

/// The seconds that a value takes on a link, without headers.
fn transfer(setup: Setup) -> f64 {
    setup.value_bytes as f64 * 8e-6 / setup.rate_mbit
}

/// The latencies of `count` puts on idle links, in transfers of the value with 7 % for headers.
fn idle_puts(load: &mut Load, count: usize) -> Vec<f64> {
    let value = Bytes::from(vec![7; load.setup.value_bytes]);
    let put = |_| {
        let (began, op) = (load.cluster.now(), Op::Put { key: "key".into(), value: value.clone() });
        load.cluster.submit(0, op, ReadMode::default()).unwrap();
        let ended = load.cluster.run_until(began + SECOND * 30).unwrap().unwrap();
        assert!(matches!(ended.outcome, ClientOutcome::Done(_)));
        let took = load.cluster.now().since(began).as_secs_f64();
        load.run(SECOND / 4);
        took / transfer(load.setup) / 1.07
    };
    (0..count).map(put).collect()
}

fn median(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_by(f64::total_cmp);
    numbers[numbers.len() / 2]
}

/// The throughput of a saturated cluster as a share of its bound, if a put takes `transfers`.
fn share_of_bound(load: &mut Load, transfers: f64) -> f64 {
    load.set_clients(load.setup.client_count());
    load.run(SECOND * 10);
    load.rate_over(SECOND * 7) * transfer(load.setup) * transfers
}

#[test]
fn an_idle_put_takes_only_the_transfers_that_its_quorum_needs() {
    let copied = [(1, 2), (1, 4), (1, 8)].map(|code| [("replicate", code), ("chain", code)]);
    let coded = [("craft", (2, 3)), ("craft", (3, 6)), ("flexraft", (2, 3)), ("hybrid", (3, 2))];
    for (policy, (k, m)) in copied.into_iter().flatten().chain(coded) {
        for write_to in [WriteTo::Leader, WriteTo::Any] {
            let mut load = Load::idle(at_50_mbit(policy, (k, m), write_to), |_| {});
            let needed = 1.0 + f64::from((k + m - 1) / 2 + k - 1) / f64::from(k);
            let taken = median(idle_puts(&mut load, 25));
            assert!(taken < needed * 1.1, "{}: {taken} of {needed}", load.setup);
            let statuses = load.cluster.statuses();
            assert!(statuses.iter().all(|node| node.applied == load.chosen()), "{}", load.setup);
            assert_eq!(load.total("garbage_datagrams"), 0);
        }
    }
}

#[test]
fn without_quorum_first_an_idle_put_waits_for_all_copies() {
    let setup = at_50_mbit("replicate", (1, 4), WriteTo::Leader);
    let mut load = Load::idle(setup, |config| config.transport.quorum_first = false);
    assert!(median(idle_puts(&mut load, 9)) > 4.5);
}

#[test]
fn a_failed_or_slow_member_of_that_quorum_costs_a_few_puts_the_time_of_all_copies() {
    for (rank, is_killed) in (1..5).flat_map(|rank| [(rank, true), (rank, false)]) {
        let mut load = Load::idle(at_50_mbit("replicate", (1, 4), WriteTo::Leader), |_| {});
        idle_puts(&mut load, 4);
        let node = NodeId((load.cluster.leader().unwrap().0 + rank) % 5);
        if is_killed {
            load.cluster.kill(node);
        } else {
            load.slow_down(node, 0.1);
        }
        let taken = idle_puts(&mut load, 6);
        assert!(taken.iter().all(|one| *one < 5.5), "{node}: {taken:?}");
        assert!(taken[2..].iter().all(|one| *one < 3.3), "{node}: {taken:?}");
    }
}

#[test]
fn a_busy_single_client_leaves_no_follower_behind_and_loses_no_datagram() {
    let mut load = Load::idle(at_50_mbit("replicate", (1, 4), WriteTo::Leader), |_| {});
    load.set_clients(1);
    load.run(SECOND * 10);
    assert!(load.rate_over(SECOND * 5) * transfer(load.setup) * 4.0 > 0.88);
    assert!(load.is_level());
    assert_eq!(load.total("garbage_datagrams"), 0);
}

#[test]
fn links_are_full_in_both_directions() {
    for (policy, code, write_to, transfers) in
        [("chain", (1, 4), WriteTo::Leader, 1.0), ("craft", (3, 2), WriteTo::Any, 7.0 / 15.0)]
    {
        let setup = at_50_mbit(policy, code, write_to);
        let setup = Setup { rate_mbit: 100.0, value_bytes: 1 << 20, ..setup };
        let share = share_of_bound(&mut Load::idle(setup, |_| {}), transfers);
        assert!(share > 0.88, "{setup}: {share}");
    }
}

#[test]
#[ignore = "long"]
fn bunched_acknowledgements_of_short_datagrams_do_not_make_a_chain_send_in_bursts() {
    let setup = at_50_mbit("chain", (1, 4), WriteTo::Leader);
    let setup = Setup { rate_mbit: 100.0, value_bytes: 1 << 20, ..setup };
    let mut load = Load::idle(setup, |config| config.transport.datagram_bytes = 1472);
    load.set_clients(8);
    load.run(SECOND * 18);
    // Seeds give 0.83 to 0.88, and 0.74 to 0.82 with a pace that follows every sample.
    let share = load.rate_over(SECOND * 15) * transfer(setup);
    assert!(share > 0.83, "{share}");
}

#[test]
fn with_a_node_down_craft_sends_two_copies_and_a_shard_and_survives_the_loss_of_any() {
    for (second, write_to) in
        (2..5).flat_map(|rank| [(rank, WriteTo::Leader), (rank, WriteTo::Any)])
    {
        let mut load = Load::idle(at_50_mbit("craft", (3, 2), write_to), |_| {});
        let leader = load.cluster.leader().unwrap().0;
        load.cluster.kill(NodeId((leader + 1) % 5));
        load.run(SECOND);
        let share =
            share_of_bound(&mut load, if write_to == WriteTo::Any { 1.0 } else { 7.0 / 3.0 });
        assert!(share > 0.88, "{}: {share}", load.setup);
        let began = load.cluster.now();
        load.cluster.kill(NodeId((leader + second) % 5));
        load.run(SECOND * 8);
        let stop = load.longest_stop(began);
        assert!(stop < SECOND * 2, "{}: {stop:?} without n{second}", load.setup);
    }
}

#[test]
fn a_follower_with_a_slow_disk_stays_alive_while_it_starts_segments() {
    let setup = at_50_mbit("craft", (3, 2), WriteTo::Leader);
    let mut load = Load::idle(setup, |config| {
        config.slow_syncs.node_delays_ms = vec![0.0, 0.0, 0.0, 0.0, 200.0];
    });
    let leader = load.cluster.leader().unwrap();
    assert_ne!(leader, NodeId(4));
    load.set_clients(120);
    load.run(SECOND * 20);
    // The leader would send full copies in place of a silent follower.
    let sent = load.cluster.usage(leader).unwrap().transport.bytes_sent as f64;
    let written = load.goodput_over(SECOND * 20) * 20.0;
    assert!(written > 15e6 && sent < written * 4.0 / 3.0 * 1.2, "{sent} bytes for {written}");
}

#[test]
#[ignore = "long"]
fn a_busy_leader_sends_no_further_shards_while_a_slow_disk_starts_a_segment() {
    let [equal, slow] = [0.0, 200.0].map(|delay_ms| {
        let mut load = Load::idle(at_50_mbit("hybrid", (3, 2), WriteTo::Leader), |config| {
            (config.segment_bytes, config.transport.datagram_bytes) = (64 << 20, 1472);
            config.slow_syncs.node_delays_ms = vec![0.0, 0.0, 0.0, 0.0, delay_ms];
        });
        load.set_clients(120);
        // The window takes some seconds to open at this latency.
        load.run(SECOND * 20);
        load.rate_over(SECOND * 14)
    });
    assert!(slow > equal * 0.8, "{slow} of {equal}");
}

#[test]
fn adaptive_policies_do_not_wait_for_a_follower_whose_log_stalls() {
    for policy in ["hybrid", "crossword"] {
        let mut load = Load::idle(at_50_mbit(policy, (3, 2), WriteTo::Leader), |config| {
            config.slow_syncs.node_delays_ms = vec![0.0, 0.0, 0.0, 0.0, 500.0];
        });
        load.set_clients(8);
        let began = load.cluster.now();
        load.run(SECOND * 30);
        // The log stalls for several times `late_stalled`, which is 1.6 s.
        assert!(load.longest_stop(began) < SECOND * 2, "{policy}: {:?}", load.longest_stop(began));
    }
}

#[test]
fn puts_go_on_after_the_bandwidth_has_dropped_to_a_twentieth() {
    let setup = Setup { rate_mbit: 100.0, ..Setup::of("hybrid", WriteTo::Leader) };
    let mut load = Load::idle(setup, |config| {
        (config.sessions, config.operation_timeout) = (257, SECOND * 10);
    });
    load.set_clients(256);
    load.run(SECOND * 5);
    let began = load.cluster.now();
    load.cluster.set_network(LinkConfig::default(), 5.0);
    load.run(SECOND * 35);
    assert!(load.longest_stop(began) < SECOND * 5, "{:?}", load.longest_stop(began));
}
