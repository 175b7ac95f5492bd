//! Beyond saturation, only the latency grows, and control operations still work (rule 31).
//!
//! Each case prints one row of a table. `DISTKV_CASE` selects the cases whose names have all its words:
//! `DISTKV_CASE='chain any' cargo test -p distkv-sim overload -- --include-ignored --nocapture`.

use super::load::{Load, POLICIES, Policies, Setup, check_cases};
use super::*;
use distkv_core::kv::{Admin, Refusal};
use distkv_core::types::{ReadFrom, WriteTo};

const WARM_UP: Duration = Duration::from_secs(10);
const MINUTE: Duration = Duration::from_secs(60);
const MIXED_SIZES: [usize; 5] = [100, 1000, 8 << 10, 64 << 10, 256 << 10];
const ROUTES: [WriteTo; 2] = [WriteTo::Leader, WriteTo::Any];

/// Five nodes at 10 Mbit/s, with values of 64 KiB.
fn slow(policy: &'static str, write_to: WriteTo) -> Setup {
    Setup { rate_mbit: 10.0, key_count: 60, ..Setup::of(policy, write_to) }
}

/// A cluster after `clients` have loaded it for a while with values of these `sizes`.
fn loaded(setup: Setup, clients: usize, sizes: &[usize]) -> Load {
    let setup = Setup { value_bytes: *sizes.iter().max().unwrap(), ..setup };
    let mut load = Load::idle(setup, |config| config.sessions = clients + 1);
    load.value_sizes = sizes.to_vec();
    if setup.read_from.is_some() {
        load.fill();
        load.read_percent = Some(100);
    }
    load.set_clients(clients);
    load.run(WARM_UP);
    load
}

/// Every policy with every route of writes, and with every route of reads.
fn cases() -> Vec<(String, Setup)> {
    let mut setups = Vec::new();
    for (policy, code) in POLICIES {
        setups.extend(ROUTES.map(|write_to| Setup { code, ..slow(policy, write_to) }));
        let reading = |from| Setup { code, read_from: Some(from), ..slow(policy, WriteTo::Leader) };
        setups.extend([ReadFrom::Leader, ReadFrom::Any, ReadFrom::Shards].map(reading));
    }
    setups.into_iter().map(|setup| (setup.to_string(), setup)).collect()
}

/// Runs a case with 32 and with 512 clients, prints its row, and returns what falls short.
fn shortfalls(name: &str, setup: Setup) -> Vec<String> {
    let mut missed = Vec::new();
    // A minute has few writes at the leader, and its bytes differ from the next one's by a tenth.
    let has_few = setup.write_to == WriteTo::Leader && setup.read_from.is_none();
    let span = if has_few { 4 * MINUTE } else { MINUTE };
    let [saturated, overloaded] = [32, 512].map(|clients| {
        let mut load = loaded(setup, clients, &MIXED_SIZES);
        let campaigns = load.total("campaigns");
        load.run(span);
        let busy = ClientOutcome::Failed(Refusal::Busy);
        let unclear = load.failures.iter().filter(|outcome| **outcome != busy).count();
        let unclear_a_minute = unclear as f64 / span.div_duration_f64(MINUTE);
        let aims = [
            (load.total("campaigns") == campaigns, "the leader changes"),
            (clients > 32 || load.failures.is_empty(), "operations fail that had time enough"),
            (unclear_a_minute < load.throughput_over(span), "over a second's work is in doubt"),
        ];
        let unmet = aims.into_iter().filter(|(is_met, _)| !is_met);
        missed.extend(unmet.map(|(_, what)| format!("{name}, {clients} clients: {what}")));
        load.goodput_over(span) * 8e-6
    });
    println!("{name:62} {saturated:7.2} {overloaded:7.2}");
    if overloaded < 0.9 * saturated {
        missed.push(format!("{name}: the throughput falls"));
    }
    missed
}

fn overload(policies: Policies) {
    println!("{:62}      32     512", "Mbit/s of mixed values, by clients");
    check_cases(cases(), policies, shortfalls);
}

#[test]
#[ignore = "long"]
fn the_default_policy_keeps_its_throughput_on_every_route() {
    overload(Policies::Default);
}

#[test]
#[ignore = "long"]
fn every_other_policy_keeps_its_throughput_on_every_route() {
    overload(Policies::Others);
}

#[test]
#[ignore = "long"]
fn a_client_that_only_waits_neither_retries_nor_changes_its_route() {
    // Each waits for 5 to 15 s, which is several times the timeout of an attempt.
    for (write_to, bytes, clients) in [
        (WriteTo::Leader, 4000, 512),
        (WriteTo::Leader, 64 << 10, 128),
        (WriteTo::Any, 12_000, 512),
        (WriteTo::Any, 64 << 10, 256),
    ] {
        let mut load = loaded(slow("hybrid", write_to), clients, &[bytes]);
        let retries = load.retry_count();
        load.run(2 * WARM_UP);
        let counts =
            (load.retry_count() - retries, load.total("returned_puts"), load.failures.len());
        assert_eq!(counts, (0, 0, 0), "{clients} clients with {bytes} B, {write_to:?}");
    }
}

#[test]
#[ignore = "long"]
fn writes_that_cannot_meet_their_deadline_fail_for_certain_and_leave_the_link_to_the_others() {
    // A minute has only 45 such writes, and differs from the next by a tenth.
    let span = 5 * MINUTE;
    let [saturated, overloaded] = [8, 512].map(|clients| {
        let mut load = loaded(slow("craft", WriteTo::Leader), clients, &[1 << 20]);
        load.run(span);
        load
    });
    let (peak, rate) = (saturated.rate_over(span), overloaded.rate_over(span));
    assert!(rate > 0.9 * peak, "{rate} writes/s, and {peak} with eight clients");
    let busy = ClientOutcome::Failed(Refusal::Busy);
    let unclear = overloaded.failures.iter().filter(|outcome| **outcome != busy).count();
    assert!(overloaded.failures.len() > 4500 && unclear == 0, "{unclear} outcomes are unknown");
}

#[test]
#[ignore = "long"]
fn more_clients_never_give_less_throughput_under_loss() {
    for (policy, loss) in [("replicate", 0.05), ("replicate", 0.1), ("hybrid", 0.1)] {
        let [few, many] = [8, 128].map(|clients| {
            let setup =
                Setup { rate_mbit: 0.0, value_bytes: 16 << 10, ..slow(policy, WriteTo::Leader) };
            let mut load = Load::idle(setup, |config| {
                config.sessions = clients + 1;
                config.link = LinkConfig { loss, delay_ms: 10.0, ..LinkConfig::default() };
                config.transport.datagram_bytes = 1472;
                config.placement = Placement::Shared { cores: 1 };
            });
            load.set_clients(clients);
            load.run(Duration::from_secs(3));
            load.rate_over(Duration::from_secs(1))
        });
        // Round trips limit the few clients, and nothing limits the many but the processor.
        assert!(many > 4.0 * few, "{policy} at {loss}: {few} with 8 clients, {many} with 128");
    }
}

#[test]
fn writes_resume_soon_after_the_death_of_an_overloaded_leader() {
    for policy in ["replicate", "hybrid"] {
        for write_to in ROUTES {
            let mut load = loaded(slow(policy, write_to), 48, &[64 << 10]);
            let died_at = load.cluster.now();
            load.cluster.kill(load.cluster.leader().unwrap());
            load.run(WARM_UP);
            let stop = load.longest_stop(died_at);
            assert!(stop < Duration::from_secs(4), "{}: {stop:?}", load.setup);
            assert_eq!(load.failures, [], "{}", load.setup);
        }
    }
}

#[test]
fn the_leadership_is_transferred_under_full_load() {
    for policy in ["replicate", "hybrid"] {
        for write_to in ROUTES {
            let mut load = loaded(slow(policy, write_to), 32, &[64 << 10]);
            let (successor, asked_at) = (load.follower(), load.cluster.now());
            load.ask(Admin::Transfer { to: successor.0 });
            load.run(WARM_UP / 2);
            assert_eq!(load.cluster.leader(), Some(successor), "{}", load.setup);
            let stop = load.longest_stop(asked_at);
            assert!(stop < Duration::from_secs(2), "{}: {stop:?}", load.setup);
        }
    }
}

#[test]
fn a_leader_with_a_slow_link_names_itself_and_leaves_no_follower_out() {
    for write_to in ROUTES {
        let mut load = loaded(slow("hybrid", write_to), 16, &[64 << 10]);
        let leader = load.cluster.leader().unwrap();
        load.slow_down(leader, 0.1);
        load.run(2 * WARM_UP);
        // A sudden slowdown may also cost it an election.
        for _ in 0..20 {
            load.run(Duration::from_secs(1));
            let is_named = load.bottlenecks() == [leader];
            assert!(is_named || load.cluster.leader() != Some(leader), "{write_to:?}");
            assert!(load.lags().iter().all(|(node, _)| *node == leader), "{:?}", load.lags());
        }
    }
}

#[test]
fn no_node_is_named_as_the_bottleneck_when_all_links_are_saturated_or_idle() {
    let load = loaded(slow("hybrid", WriteTo::Any), 48, &[64 << 10]);
    assert_eq!(load.bottlenecks(), []);
    let mut load = loaded(slow("hybrid", WriteTo::Leader), 48, &[64 << 10]);
    assert_eq!(load.bottlenecks(), [load.cluster.leader().unwrap()]);
    load.set_clients(0);
    load.run(WARM_UP);
    assert_eq!(load.bottlenecks(), []);
}

/// A cluster whose follower has missed `count` values of 16 KiB, and is still down.
fn with_absent_follower(count: u64, adjust: impl FnOnce(&mut TimedConfig)) -> (Load, NodeId) {
    let setup = Setup { rate_mbit: 0.0, value_bytes: 16 << 10, ..slow("hybrid", WriteTo::Leader) };
    let mut load = Load::idle(Setup { key_count: count, ..setup }, adjust);
    let follower = load.follower();
    load.cluster.kill(follower);
    load.fill();
    (load, follower)
}

#[test]
#[ignore = "long"]
fn reads_avoid_a_lagging_member() {
    for read_from in [ReadFrom::Any, ReadFrom::Shards] {
        let (mut load, follower) = with_absent_follower(2000, |config| {
            Arc::make_mut(&mut config.cluster).limits.cache_bytes = 0;
        });
        load.cluster.set_network(LinkConfig::default(), 50.0);
        load.slow_down(follower, 0.1);
        load.cluster.set_read_from(read_from);
        load.read_percent = Some(100);
        load.set_clients(1);
        load.run(WARM_UP);
        let without = load.read_count(WARM_UP / 2);
        load.cluster.restart(follower).unwrap();
        load.run(WARM_UP + WARM_UP / 2);
        let with = load.read_count(WARM_UP);
        assert_eq!(load.lags().len(), 1);
        assert!(with > without * 2 * 3 / 4, "{read_from:?}: {with} in 10 s, {without} in 5 s");
    }
}

#[test]
fn short_writes_are_not_throttled_like_the_long_values_that_a_member_fetches() {
    let (mut load, follower) = with_absent_follower(3000, |config| {
        Arc::make_mut(&mut config.cluster).limits.accept_ahead_slots = 1000;
    });
    load.cluster.set_network(LinkConfig { delay_ms: 5.0, ..LinkConfig::default() }, 10.0);
    // New keys, so that the member still needs the old values.
    (load.value_sizes, load.setup.key_count) = (vec![100], 1 << 40);
    load.set_clients(4);
    load.run(WARM_UP / 2);
    let without = load.rate_over(WARM_UP / 4);
    load.cluster.restart(follower).unwrap();
    load.run(WARM_UP);
    let with = load.rate_over(WARM_UP / 2);
    assert_eq!(load.lags().len(), 1);
    assert!(with > 0.6 * without, "{with} writes/s, and {without} without the member");
}
