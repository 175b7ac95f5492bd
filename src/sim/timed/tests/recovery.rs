//! A cluster under continuing full load returns to full health after a disturbance (rule 29).
//!
//! Each case prints one row of a table. `DISTKV_CASE` selects the cases whose names have all its words:
//! `DISTKV_CASE='chain any' cargo test -p distkv-sim recovery -- --include-ignored --nocapture`.

use super::load::{Load, POLICIES, Policies, Setup, check_cases};
use super::*;
use distkv_core::kv::{Admin, Lag};
use distkv_core::types::{ReadFrom, WriteTo};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disturbance {
    Restart,
    Pause,
    SlowLink,
    NewLeader,
    Replacement,
    Burst,
    TwoRestarts,
}

const DISTURBANCES: [Disturbance; 6] = [
    Disturbance::Restart,
    Disturbance::Pause,
    Disturbance::SlowLink,
    Disturbance::NewLeader,
    Disturbance::Replacement,
    Disturbance::Burst,
];

/// Mbit/s, the length of a value, and the number of keys. With few keys the member that was away
/// takes a snapshot, and with many it fetches every slot.
const LOADS: [(f64, usize, u64); 6] = [
    (10.0, 64 << 10, 300),
    (50.0, 64 << 10, 300),
    (10.0, 8 << 10, 1 << 20),
    (20.0, 256 << 10, 40),
    (10.0, 64 << 10, 1 << 20),
    (10.0, 1 << 10, 2000),
];

const OUTAGE: Duration = Duration::from_secs(20);
/// The time over which a throughput is measured.
const SPAN: Duration = Duration::from_secs(10);
const RECOVERY_MAX: Duration = Duration::from_secs(120);

/// Every policy on both routes with every disturbance. The loads take turns, and the fastest links,
/// which cost most to simulate, have a restart with two policies. Three codes also have direct reads.
fn cases() -> Vec<(Setup, Disturbance)> {
    let mut cases = Vec::new();
    for (row, (policy, code)) in POLICIES.into_iter().enumerate() {
        for (column, write_to) in [WriteTo::Leader, WriteTo::Any].into_iter().enumerate() {
            let setup = |(rate_mbit, value_bytes, key_count)| Setup {
                policy,
                code,
                write_to,
                read_from: None,
                rate_mbit,
                value_bytes,
                key_count,
            };
            for (turn, disturbance) in DISTURBANCES.into_iter().enumerate() {
                cases.push((setup(LOADS[(row + column + turn) % LOADS.len()]), disturbance));
            }
            if column == 1
                && [("craft", 3), ("hybrid", 3), ("craft", 4)].contains(&(policy, code.0))
            {
                let reading =
                    Setup { read_from: Some(ReadFrom::Shards), ..setup((20.0, 64 << 10, 100)) };
                cases.extend(DISTURBANCES.map(|disturbance| (reading, disturbance)));
            }
            // RS-Paxos 3+2 takes no puts while two are away.
            if policy != "rs-paxos" {
                cases.push((setup(LOADS[2 + 2 * column]), Disturbance::TwoRestarts));
            }
            if code.0 + code.1 == 5 && ["chain", "hybrid"].contains(&policy) && column == 1 {
                cases.push((setup((200.0, 64 << 10, 1000)), Disturbance::Restart));
            }
        }
    }
    cases
}

/// Disturbs the cluster for the time of an outage, and ends the disturbance.
fn disturb(load: &mut Load, disturbance: Disturbance) {
    let (leader, follower) = (load.cluster.leader().unwrap(), load.follower());
    let two = load.two_followers();
    match disturbance {
        Disturbance::Restart | Disturbance::Replacement => load.cluster.kill(follower),
        Disturbance::TwoRestarts => two.into_iter().for_each(|node| load.cluster.kill(node)),
        Disturbance::NewLeader => load.cluster.kill(leader),
        Disturbance::Pause => load.cluster.pause(follower),
        Disturbance::SlowLink => load.slow_down(follower, 0.1),
        Disturbance::Burst => load.set_clients(4 * load.setup.client_count()),
    }
    load.run(OUTAGE);
    match disturbance {
        Disturbance::Restart => load.cluster.restart(follower).unwrap(),
        Disturbance::TwoRestarts => {
            two.into_iter().for_each(|node| load.cluster.restart(node).unwrap());
        }
        Disturbance::NewLeader => load.cluster.restart(leader).unwrap(),
        Disturbance::Pause => load.cluster.resume(),
        Disturbance::SlowLink => load.slow_down(follower, 1.0),
        Disturbance::Burst => load.set_clients(load.setup.client_count()),
        Disturbance::Replacement => {
            let (k, m) = load.setup.code;
            let joins = Some(load.start_newcomer());
            load.ask(Admin::Change { joins, leaves: Some(follower.0), k, m });
        }
    }
}

/// Runs a case, prints its row, and returns what falls short.
fn shortfalls(name: &str, setup: Setup, disturbance: Disturbance) -> Vec<String> {
    let mut load = Load::start(setup);
    load.run(SPAN / 2);
    load.run(SPAN);
    let (healthy, was_level) = (load.rate_over(SPAN), load.is_level());
    let healthy_reads = load.read_count(SPAN);
    disturb(&mut load, disturbance);
    let (returned, outage) = (load.cluster.now(), load.rate_over(SPAN));
    let level_after = load.run_while(RECOVERY_MAX, |load| !load.is_level());
    // A shorter time would have too few puts for a rate.
    load.run((SPAN / 2).saturating_sub(level_after));
    let catching_up = load.rate_over(load.cluster.now().since(returned));
    let (chosen, left) = (load.chosen(), RECOVERY_MAX.saturating_sub(level_after + SPAN));
    load.run(SPAN);
    load.run_while(left, |load| load.rate_over(SPAN) < 0.9 * healthy || load.has_surplus(chosen));
    let (after, stop) = (load.rate_over(SPAN), load.longest_stop(returned));
    println!(
        "{name:62} {healthy:7.1} {outage:7.1} {catching_up:7.1} {after:7.1} {:5.1} {:4}",
        stop.as_secs_f64(),
        level_after.as_secs()
    );
    // By Little's law, this is the usual latency. A burst may lower it before it ends.
    let latency = setup.client_count() as f64 / healthy.min(outage);
    let aims = [
        (was_level, "equal members drift apart"),
        (stop.as_secs_f64() <= 2f64.max(2.0 * latency), "puts stop"),
        (catching_up >= 0.5 * outage.min(healthy), "catching up takes more than half"),
        (level_after < RECOVERY_MAX && load.is_level(), "a member stays behind"),
        (after >= 0.9 * healthy, "the throughput stays low"),
        (!load.has_surplus(chosen), "surplus shards stay"),
        (10 * load.read_count(SPAN) >= 8 * healthy_reads, "the reads stay few"),
        (load.failures.is_empty(), "operations fail"),
    ];
    let missed = aims.into_iter().filter(|(is_met, _)| !is_met);
    missed.map(|(_, what)| format!("{name}: {what}")).collect()
}

fn recover(policies: Policies) {
    let named = cases().into_iter().map(|case| (format!("{} {:?}", case.0, case.1), case));
    println!("{:62} healthy  outage  behind   after  stop  level", "puts a second, and seconds");
    check_cases(named.collect(), policies, |name, case| shortfalls(name, case.0, case.1));
}

#[test]
#[ignore = "long"]
fn the_default_policy_recovers_on_both_routes() {
    recover(Policies::Default);
}

#[test]
#[ignore = "long"]
fn every_other_policy_recovers_on_both_routes() {
    recover(Policies::Others);
}

#[test]
#[ignore = "long"]
fn a_chain_has_its_rate_at_once_after_a_pause() {
    let second = Duration::from_secs(1);
    let setup = Setup { rate_mbit: 50.0, ..Setup::of("chain", WriteTo::Leader) };
    // The rate of a single second varies by 5 % with the seed.
    let mut loads = [1, 2, 3, 4].map(|seed| Load::idle(setup, |config| config.seed = seed));
    let mut rate_after = |clients: usize, span: Duration| {
        let rates = loads.iter_mut().map(|load| {
            load.set_clients(clients);
            load.run(span);
            load.rate_over(second)
        });
        rates.sum::<f64>() / 4.0
    };
    let usual = rate_after(setup.client_count(), 3 * second);
    for pause in [second, 3 * second, 20 * second] {
        rate_after(0, pause);
        // In the first second, the values of all clients must first reach the leader.
        for least in [0.6, 0.95] {
            let rate = rate_after(setup.client_count(), second);
            assert!(rate >= least * usual, "{rate} after {pause:?}, and usually {usual}");
        }
    }
}

#[test]
#[ignore = "long"]
fn a_member_that_is_behind_takes_no_puts_gets_no_value_twice_and_says_that_it_gains() {
    let setup = Setup { key_count: 1 << 20, ..Setup::of("replicate", WriteTo::Any) };
    let mut load = Load::start(setup);
    let follower = load.follower();
    load.run(SPAN / 2);
    let before = load.chosen();
    load.cluster.kill(follower);
    load.run(SPAN);
    load.cluster.restart(follower).unwrap();
    load.run(SPAN / 2);
    let entered = load.count(follower, "entered_puts");
    load.run(SPAN / 2);
    let [(node, lag)] = load.lags()[..] else { panic!("{:?}", load.lags()) };
    assert!(node == follower && lag.gain > Some(0) && lag.slow_link.is_none(), "{lag:?}");
    assert!(lag.bytes.abs_diff(lag.values << 16) < lag.bytes / 10, "{lag:?}");
    assert_eq!(load.count(follower, "entered_puts"), entered);
    load.run_while(RECOVERY_MAX, |load| !load.is_level());
    let needed = (load.chosen().0 - before.0) << 16;
    let received = load.cluster.usage(follower).unwrap().transport.bytes_received;
    assert!(load.is_level() && received < needed + needed / 8, "{received} for {needed}");
}

#[test]
fn two_members_that_return_together_leave_the_leaders_link_to_the_clients() {
    let setup =
        Setup { rate_mbit: 8.0, value_bytes: 16 << 10, ..Setup::of("hybrid", WriteTo::Leader) };
    let mut load = Load::start(Setup { key_count: 1 << 20, ..setup });
    load.run(SPAN / 2);
    disturb(&mut load, Disturbance::TwoRestarts);
    let outage = load.rate_over(SPAN);
    for turn in 0..12 {
        load.run(SPAN / 5);
        let rate = load.rate_over(SPAN / 5);
        assert!(rate >= 0.5 * outage, "{rate} in turn {turn}, and {outage} in the outage");
    }
    assert!(load.is_level(), "{:?}", load.lags());
}

#[test]
#[ignore = "long"]
fn two_members_catch_up_with_a_chain_that_could_fill_their_links() {
    let setup =
        Setup { rate_mbit: 10.0, value_bytes: 8 << 10, ..Setup::of("chain", WriteTo::Leader) };
    for seed in [2, 4] {
        let mut load =
            Load::idle(Setup { key_count: 1 << 20, ..setup }, |config| config.seed = seed);
        load.set_clients(setup.client_count());
        load.run(SPAN / 2 + SPAN);
        disturb(&mut load, Disturbance::TwoRestarts);
        load.run_while(RECOVERY_MAX, |load| !load.is_level());
        assert!(load.is_level(), "seed {seed}: {:?}", load.lags());
    }
}

#[test]
fn a_node_is_added_under_full_load() {
    let mut load = Load::start(Setup { rate_mbit: 10.0, ..Setup::of("hybrid", WriteTo::Any) });
    load.run(SPAN);
    let (joins, began) = (Some(load.start_newcomer()), load.cluster.now());
    load.ask(Admin::Change { joins, leaves: None, k: 3, m: 3 });
    load.run_while(RECOVERY_MAX, |load| !load.is_level());
    assert!(load.is_level() && load.failures.is_empty(), "{:?}", load.cluster.statuses());
    assert!(load.longest_stop(began) < Duration::from_secs(2), "{:?}", load.longest_stop(began));
}

#[test]
fn a_member_whose_link_turns_slow_is_named_steadily_with_what_it_lacks() {
    let setup =
        Setup { rate_mbit: 8.0, value_bytes: 16 << 10, ..Setup::of("hybrid", WriteTo::Any) };
    let mut load = Load::start(Setup { key_count: 1 << 20, ..setup });
    let follower = load.follower();
    load.run(SPAN / 2);
    load.slow_down(follower, 0.125);
    let before = load.chosen();
    load.run(SPAN);
    for second in 0..20 {
        let [(node, lag)] = load.lags()[..] else { panic!("after {second} s: {:?}", load.lags()) };
        let since = load.chosen().0 - before.0;
        assert!(node == follower && lag.values > since / 8, "{lag:?} of {since}");
        load.run(Duration::from_secs(1));
    }
}

/// The puts a second while a follower has this share of the others' bandwidth, or none.
fn rate_with_slow_follower(setup: Setup, share: f64) -> f64 {
    let mut load = Load::start(setup);
    let follower = load.follower();
    load.run(SPAN / 2);
    if share > 0.0 {
        load.slow_down(follower, share);
    } else {
        load.cluster.kill(follower);
    }
    load.run(SPAN);
    load.run(SPAN * 3);
    if share == 0.1 {
        let is_named = |(node, lag): &(NodeId, Lag)| *node == follower && lag.slow_link.is_some();
        assert!(matches!(&load.lags()[..], [one] if is_named(one)), "{setup}: {:?}", load.lags());
    }
    load.rate_over(SPAN * 3)
}

#[test]
#[ignore = "long"]
fn a_member_that_is_slow_for_good_is_named_and_costs_about_as_much_as_one_that_is_away() {
    for policy in ["replicate", "chain", "rs-paxos", "crossword", "hybrid"] {
        for write_to in [WriteTo::Leader, WriteTo::Any] {
            let setup = Setup::of(policy, write_to);
            let [away, tenth, half] = [0.0, 0.1, 0.5].map(|of| rate_with_slow_follower(setup, of));
            println!("{setup}: {away:.1} without it, {tenth:.1} at a tenth, {half:.1} at a half");
            assert!(tenth >= 0.8 * away && half >= 0.7 * away, "{setup}");
        }
    }
}
