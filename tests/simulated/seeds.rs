//! Seeds of the simulator that must pass, and a deliberate bug that must be found.

use super::checkers::checker;
use distkv_core::config::NamedPolicy;
use distkv_sim::{Plant, Scenario, ScenarioFile, Totals, run, run_scenario};
use std::process::Command;
use std::sync::LazyLock;

/// The number of seeds in every test run. `distkv sim` runs any number.
const SEEDS: u64 = 75;

fn pass(seed: u64) -> Totals {
    run(seed, Plant::None, None).unwrap_or_else(|failure| {
        panic!("{}\nreplay: distkv sim --seed {seed} --trace", failure.what)
    })
}

#[test]
#[ignore = "long"]
fn no_policy_loses_a_value_even_if_it_picks_at_random() {
    let later = NamedPolicy::all().filter(|policy| policy.name() != policy.family().name());
    for policy in later.chain("random".parse()) {
        for seed in 0..8 {
            let scenario = Scenario::draw_with(seed, Some(policy));
            assert_eq!(scenario.cluster.named_policy(), policy);
            if let Err(failure) = run_scenario(scenario, seed, Plant::None, None) {
                panic!("{}\nreplay: distkv sim --seed {seed} --policy {policy}", failure.what);
            }
        }
    }
}

#[test]
#[ignore = "long"]
fn seeds_pass_with_every_checker_on() {
    let mut totals = Totals::default();
    for seed in 0..SEEDS {
        let of_seed = pass(seed);
        // If most directories are lost, nothing needs to be served any more.
        let is_stopped = of_seed.effects.contains_key("most directories lost");
        let operations = of_seed.operations.values().sum::<u64>();
        assert!(operations >= 200 || is_stopped, "seed {seed} did too little");
        assert!(of_seed.faults.values().sum::<u64>() >= 5, "seed {seed} met too few faults");
        for (kind, met) in &of_seed.effects {
            let tried = of_seed.faults.get(kind).unwrap_or(&0);
            assert!(met <= tried, "seed {seed}: {met} of {tried} '{kind}' had an effect");
        }
        totals.add(&of_seed);
    }
    let served = totals.outcomes.get("served").copied().unwrap_or(0);
    let operations: u64 = totals.operations.values().sum();
    assert!(served * 2 > operations, "hardly anything was served: {totals:?}");
    for kind in ["crash", "power cut", "power cut of all", "pause", "disk low", "partition"] {
        assert!(totals.faults.get(kind).is_some_and(|count| *count > 0), "no {kind} was tried");
    }
    // A fault that was injected need not have had an effect.
    for (kind, count) in totals.faults.iter().filter(|(_, count)| **count >= 5) {
        let met = totals.effects.get(kind).copied().unwrap_or(0);
        assert!(met > 0, "{kind} was tried {count} times and never met anything");
    }
    // Effects of the network, the clocks and power cuts are no faults of the list. Each kind of
    // them must occur as well.
    for counts in [&totals.network, &totals.clocks, &totals.power_cut_writes] {
        let never: Vec<_> = counts.iter().filter(|(_, count)| **count == 0).collect();
        assert!(never.is_empty() && !counts.is_empty(), "never happened: {never:?} of {counts:?}");
    }
    let (searched, gave_up) = (totals.searched, totals.gave_up);
    assert!(searched > SEEDS, "only {searched} keys were searched");
    assert!(gave_up * 20 < searched, "the search gave up on {gave_up} of {searched} keys");
    assert!(totals.rebuilt > 0, "no value was rebuilt from shards");
}

/// The first seed from 125 on that finds an acknowledgement before the sync.
static PLANTED: LazyLock<u64> = LazyLock::new(|| {
    // A checker outside the machines must find it, since their own assertions and errors prove
    // nothing.
    let is_found = |seed| {
        let outcome = std::panic::catch_unwind(|| run(seed, Plant::AckBeforeSync, None));
        outcome.is_ok_and(|outcome| outcome.is_err_and(|failure| checker(&failure.what).is_some()))
    };
    (125..325).find(|seed| is_found(*seed)).expect("200 seeds did not find it")
});

#[test]
fn an_acknowledgement_before_the_sync_is_found() {
    // The seed must pass without the bug, or any other fault would count.
    pass(*PLANTED);
}

#[test]
fn a_command_that_overtakes_an_earlier_one_of_its_connection_is_found() {
    let failure = (0..100).find_map(|seed| run(seed, Plant::Overtake, None).err());
    let failure = failure.expect("100 seeds did not find it");
    assert!(failure.what.starts_with("a command overtook an earlier one"), "{}", failure.what);
    pass(failure.seed);
}

#[test]
fn a_value_applied_on_one_node_reaches_the_next_leader() {
    // Seed 23744, shrunk. The deposed leader had applied four slots in the first epoch with k = 2.
    // The next leader lacked them, proposed nothing there (rule 5), and fetched them for ever. The
    // cause was not proved, and with today's messages the seed takes another course and passes. The
    // test `a_value_that_the_old_leader_alone_applied_reaches_the_next` (paxos/tests/shown.rs)
    // guards the rule.
    pass_scenario(include_str!("scenarios/applied_on_one_node.toml"));
}

#[test]
fn a_member_that_lost_a_record_of_before_its_time_goes_on() {
    // Seed 11733, shrunk. A node learnt its place only from the configuration that named it as the
    // newcomer. After it had become a member, nothing told it its place, and it could gather
    // nothing.
    pass_scenario(include_str!("scenarios/lost_record_of_a_newcomer.toml"));
}

#[test]
fn an_old_copy_is_refused_by_peers_that_restart_later() {
    // Seed 1000031, shrunk. It fails if peers keep the refusal in memory only.
    pass_scenario(include_str!("scenarios/restart_after_an_old_copy.toml"));
}

#[test]
fn an_old_copy_at_another_address_is_refused_by_peers_that_restart_later() {
    // Seed 10007024. After their restart, the peers that knew the copy ignored its address. It was
    // not barred, and promised to two peers that had never met it.
    pass_scenario(include_str!("scenarios/restart_after_an_old_copy_has_moved.toml"));
}

#[test]
fn an_old_copy_stays_refused_when_all_nodes_restart() {
    // Seed 7100822. One peer had refused the copy, and was cut off when the others restarted. They
    // had forgotten the node's progress, and the copy had forgotten the refusal.
    let totals = pass_scenario(include_str!("scenarios/old_copy_and_a_restart_of_all_nodes.toml"));
    assert_eq!(totals.effects.get("old copy of a directory"), Some(&1));
}

#[test]
fn the_operator_does_not_believe_a_deposed_leader() {
    // Seed 10010711. A paused leader showed the members of before a change, so the simulator
    // stopped the newcomer, and then expected progress with too few members.
    pass_scenario(include_str!("scenarios/paused_leader_during_a_change.toml"));
}

#[test]
fn a_follower_gets_a_snapshot_while_a_group_is_open() {
    // Seed 2231280388, shrunk. The group cannot end without the follower, which needs a snapshot.
    pass_scenario(include_str!("scenarios/snapshot_within_a_group.toml"));
}

#[test]
fn the_shortest_segments_give_back_their_unused_ends() {
    // It fails if segments of 64 KiB that are sealed early keep their whole length at rest.
    pass_scenario(include_str!("scenarios/short_segments_at_rest.toml"));
}

#[test]
fn the_last_follower_of_a_chain_fetches_a_value_that_was_lost_on_its_way() {
    // It fails if the leader waits without a bound for a last follower that catches up.
    pass_scenario(include_str!("scenarios/value_lost_at_the_end_of_a_chain.toml"));
}

#[test]
fn the_disk_of_a_node_that_stays_down_for_its_file_still_counts() {
    // It fails if the checker reads that disk by the durability mode of the wrong file.
    pass_scenario(include_str!("scenarios/down_with_another_durability.toml"));
}

fn pass_scenario(text: &str) -> Totals {
    let file = ScenarioFile::from_toml(text).unwrap_or_else(|error| panic!("{error}"));
    let outcome = run_scenario(file.scenario, file.seed, Plant::None, None);
    outcome.unwrap_or_else(|failure| panic!("{}", failure.what))
}

#[test]
#[ignore = "long"]
fn a_failure_is_made_small_saved_and_replayed() {
    let dir = tempfile::tempdir().unwrap();
    let saved = dir.path().join("small.toml");
    let sim = |args: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_distkv")).arg("sim").args(args).output();
        let output = output.unwrap();
        let text = [output.stdout, output.stderr].concat();
        (output.status.code(), String::from_utf8(text).unwrap())
    };
    let plant = ["--plant", "ack-before-sync"];
    let file = saved.to_str().unwrap();
    let first = PLANTED.to_string();
    let seeds = ["--seeds", "2", "--start", &first, "--shrink", "20", "--save", file];
    let (code, text) = sim(&[&seeds[..], &plant].concat());
    assert_eq!(code, Some(1), "{text}");
    let replay = format!("distkv sim --scenario {file} --trace --plant ack-before-sync");
    assert!(text.contains(&replay) && text.contains("seeds failed, the first is"), "{text}");
    let scenario = ["--scenario", file, "--shrink", "0"];
    let (code, text) = sim(&[&scenario[..], &plant].concat());
    assert_eq!(code, Some(1), "what was saved fails as well: {text}");
    let (code, text) = sim(&scenario);
    assert_eq!(code, Some(0), "and passes without the bug: {text}");
    assert!(text.contains("1 seeds in ") && text.contains("operations"), "{text}");
}

/// The kinds of fault whose keys in JSON differ from their names in the text.
const FAULT_TERMS: [(&str, &str); 8] = [
    ("aimed at a moment", "fault at a critical moment"),
    ("aimed at an entry node", "fault at an entry node"),
    ("change by a client", "unauthorized change by a client"),
    ("change given up", "membership change cancelled"),
    ("cluster set up anew", "cluster recreated"),
    ("crash while cleaning", "crash during compaction"),
    ("paths take less", "path MTU reduced"),
    ("power cut of all", "power cut of all nodes"),
];

#[test]
#[ignore = "long"]
fn totals_are_told_by_kind_the_same_as_text_and_as_json() {
    let sim = |args: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_distkv")).arg("sim").args(args).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    let text = sim(&["--seeds", "3"]);
    let json: serde_json::Value = serde_json::from_str(&sim(&["--seeds", "3", "--json"])).unwrap();
    let count = |key: &str, kind: &str| json[key][kind].as_u64().unwrap_or(0);
    let faults = json["faults"].as_object().unwrap();
    assert!(faults.len() > 5, "{faults:?}");
    for (kind, tried) in faults {
        let met = count("faults_with_effect", kind);
        let term =
            FAULT_TERMS.iter().find(|(key, _)| key == kind).map_or(kind.as_str(), |(_, term)| term);
        let line = format!("{:>7} {term}, {met} with an effect", tried.as_u64().unwrap());
        assert!(text.contains(&line), "'{line}' is not in\n{text}");
    }
    for name in ["operations", "network", "clocks"] {
        let line = text.lines().find(|line| line.starts_with(name)).unwrap();
        for (kind, count) in json[name].as_object().unwrap() {
            assert!(line.contains(&format!("{count} {kind}")), "{kind} is not in '{line}'");
        }
    }
    assert!(text.contains("invariants after ") && text.contains("order of all operations"));
}
