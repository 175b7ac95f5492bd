//! The simulator itself: equal seeds are equal runs.

use super::world::World;
use super::{Fault, Plant, Scenario, Setting, run, run_scenario};
use distkv_core::time::Duration;
use std::collections::BTreeSet;

#[test]
fn one_seed_twice_is_the_same_run() {
    for seed in [4, 5] {
        let first = run(seed, Plant::None, None).unwrap_or_else(|failure| panic!("{failure:?}"));
        let second = run(seed, Plant::None, Some(Box::new(|_| {})))
            .unwrap_or_else(|failure| panic!("{failure:?}"));
        assert_eq!(first.trace_hash, second.trace_hash);
        assert!(first.operations.values().sum::<u64>() >= 200);
        assert!(first.faults.values().sum::<u64>() >= 5);
    }
}

#[test]
fn every_kind_of_fault_is_drawn() {
    let scenarios = (0..2000).map(Scenario::draw);
    let kinds: BTreeSet<&str> = scenarios
        .flat_map(|scenario| scenario.faults.into_iter().map(|(_, fault)| fault.kind()))
        .collect();
    // Every name of `Fault::kind` but "membership change", which only scenario files have: the
    // swarm changes members by adding, replacing and removing nodes.
    assert_eq!(kinds.len(), 57, "{kinds:?}");
}

#[test]
#[ignore = "long"]
fn a_file_that_differs_is_refused_or_does_no_harm() {
    let is_usual = |scenario: &Scenario| {
        scenario.cluster.members.len() > 2 && scenario.cluster.durability == "os"
    };
    let usual = (0..).map(Scenario::draw).find(is_usual).unwrap();
    for setting in Setting::ALL {
        let fault = Fault::OtherSettings { node: 1, setting, span: Duration::from_secs(2) };
        let faults = vec![(Duration::from_secs(1), fault)];
        let scenario = Scenario { faults, ..usual.clone() };
        let totals = run_scenario(scenario, 1, Plant::None, None);
        let totals = totals.unwrap_or_else(|failure| panic!("{setting:?}: {failure:?}"));
        assert_eq!(totals.effects.get(setting.kind()), Some(&1), "{setting:?}");
    }
}

#[test]
fn a_client_that_asks_for_a_change_is_refused() {
    let mut scenario = (0..).map(Scenario::draw).find(|scenario| scenario.is_sealed).unwrap();
    scenario.faults = vec![(Duration::from_secs(2), Fault::ClientOperates {})];
    let totals = run_scenario(scenario, 1, Plant::None, None);
    let totals = totals.unwrap_or_else(|failure| panic!("{failure:?}"));
    assert_eq!(totals.effects.get("change by a client"), Some(&1));
}

#[test]
fn clocks_stay_within_what_leases_allow() {
    for seed in 0..300 {
        let scenario = Scenario::draw(seed);
        let rates: Vec<f64> =
            scenario.clocks.iter().map(|clock| 1.0 + clock.drift_ppm as f64 / 1e6).collect();
        let drift = scenario.cluster.timing.clock_drift;
        for fast in &rates {
            for slow in &rates {
                assert!(slow / fast >= 1.0 - drift, "seed {seed}: {slow} and {fast} for {drift}");
            }
        }
    }
}

#[test]
fn the_invariants_of_every_machine_are_checked_in_every_run() {
    let machines: [Breach<World>; 4] = [
        ("cached bytes", |world| world.nodes[0].machines().0.miscount()),
        ("bytes of index snapshots", |world| world.nodes[0].machines().1.miscount()),
        ("one timer per operation", |world| world.clients[0].machine.miscount()),
        ("bytes under way", |world| world.netem.miscount()),
    ];
    for (complaint, miscount) in machines {
        let mut world = World::new(Scenario::draw(3), 3, Plant::None, None);
        world.start_nodes().unwrap();
        miscount(&mut world);
        let said = complaint_of(|| world.go_on().unwrap());
        assert!(said.contains(complaint), "{said} instead of {complaint}");
    }
}

/// A part of the message expected from a check, and the change that breaks the invariant.
type Breach<T> = (&'static str, fn(&mut T));

/// The message of the assertion that fails in `check`.
fn complaint_of(check: impl FnOnce()) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(check));
    let panic = panic.expect_err("no assertion has failed");
    panic.downcast_ref::<String>().cloned().unwrap_or_default()
}
