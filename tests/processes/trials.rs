//! Trials with real nodes, started as a user starts them: what their results must say.

use super::start::{PROGRAM, told};
use distkv_experiment::failover::FailoverReport;
use distkv_experiment::{Parameters, PhaseResult, TrialResult, quantity};
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};
use tempfile::TempDir;

/// A folder with one experiment in it.
fn folder_with(experiment: &str) -> TempDir {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    std::fs::create_dir(dir.path().join("experiments")).unwrap();
    std::fs::write(dir.path().join("experiments/x.toml"), experiment).unwrap();
    dir
}

/// Runs a command of distkv in that folder: did it succeed, and what did it say?
fn run_in(dir: &Path, arguments: &[&str]) -> (bool, String) {
    // One at a time; with a lock of their own, since nothing here asks for quiet.
    static ONE: Mutex<()> = Mutex::new(());
    let _one = ONE.lock().unwrap_or_else(PoisonError::into_inner);
    let mut command = Command::new(PROGRAM);
    let (code, said) = told(command.current_dir(dir).env("TMPDIR", dir).args(arguments));
    (code == Some(0), said)
}

/// The results of all trials of one experiment file, in any order.
pub(super) fn reproduce(experiment: &str) -> Vec<TrialResult> {
    let dir = folder_with(experiment);
    let out = dir.path().join("out");
    let (is_done, said) = run_in(dir.path(), &["reproduce", "--out", "out"]);
    assert!(is_done, "{said}");
    let trials = std::fs::read_dir(out.join("trials")).unwrap();
    let results = trials.map(|file| {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        serde_json::from_str(&text).unwrap()
    });
    results.collect()
}

/// The parameters and runs of short trials that differ in `x`. `tables` continue `[fixed]`.
pub(super) fn short_runs(x: &str, tables: &str) -> Vec<(Parameters, PhaseResult)> {
    let results = reproduce(&format!(
        "id = 'X'\ntitle = 'x'\nclaim = 'none'\nrepeats = 1\n\
         [fixed]\nwarmup_ms = 0\nduration_ms = 500\n{tables}\n[profile.quick]\n[profile.paper]\n\
         [[figures]]\nid = 'x'\ntitle = 'x'\nkind = 'bars'\nx = '{x}'\ny = 'throughput'\n"
    ));
    let run = |mut result: TrialResult| (result.trial.config, result.phases.pop().unwrap());
    results.into_iter().map(run).collect()
}

/// The measured phase of a valid trial.
fn run_of(result: &TrialResult) -> &PhaseResult {
    assert!(result.is_valid(), "{:?}", result.invalid_reasons);
    result.phases.iter().find(|phase| phase.name == "run").unwrap()
}

#[test]
fn the_stages_of_a_put_are_parts_of_its_latency() {
    let results = reproduce(
        "id = \"X\"\ntitle = \"stages\"\nclaim = \"none\"\nbaseline = \"replicate\"\nrepeats = 1\n\
         [fixed]\nnodes = 3\ncode = \"2+1\"\nclients = 1\nrecords = 4\nvalue_bytes = 65536\n\
         warmup_ms = 0\nduration_ms = 500\n[axes]\npolicy = [\"replicate\", \"craft\"]\n\
         [profile.quick]\n[profile.paper]\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
         kind = \"stacked\"\nx = \"policy\"\nparts = [\"stage_queue_us\", \"stage_sync_us\"]\n",
    );
    assert_eq!(results.len(), 2);
    for result in &results {
        let run = run_of(result);
        let stage = |name: &str| run.numbers[name];
        let within: f64 = quantity::STAGES.iter().map(|name| stage(name)).sum();
        let seen = run.latency[quantity::PUT].mean_us;
        // Of the same operations: the leader's part cannot be longer than the whole.
        assert!(within > 0.0 && within <= seen, "{within} of {seen}: {:?}", run.numbers);
        let positive = [quantity::STAGE_ENCODE_US, quantity::STAGE_SYNC_US];
        assert!(positive.iter().all(|name| stage(name) > 0.0), "{:?}", run.numbers);
    }
}

/// An experiment of one comparison, whose `cases` are fast enough for turns on any machine.
pub(super) fn comparison(cases: &str) -> String {
    format!(
        "id = 'X'\ntitle = 'x'\nclaim = 'none'\nrepeats = 1\nfigures = []\ncases = [{cases}]\n\
         [fixed]\nnodes = 3\ncode = '2+1'\ndurability = 'memory'\nclients = 1\nrecords = 4\n\
         value_bytes = 16384\nwarmup_ms = 500\nduration_ms = 3000\nsegment_bytes = 1048576\n\
         [profile.quick]\n"
    )
}

/// Asserts that the trials were measured together, in as many turns each, and returns their runs.
pub(super) fn runs_in_turns(results: &[TrialResult]) -> Vec<&PhaseResult> {
    let runs: Vec<&PhaseResult> = results.iter().map(run_of).collect();
    for (result, run) in results.iter().zip(&runs) {
        let turns = run.numbers[quantity::TURNS_COUNT];
        assert!(turns > 1.0 && turns == runs[0].numbers[quantity::TURNS_COUNT], "{turns}");
        assert_eq!(result.provenance.started_at, results[0].provenance.started_at);
        assert!(run.operations > 0 && run.errors + run.timeouts == 0, "{run:?}");
    }
    runs
}

#[test]
#[ignore = "long"]
fn clusters_in_turns_count_only_their_own_bytes_and_a_file_can_keep_them_whole() {
    let file = comparison("{ policy = 'replicate' }, { policy = 'craft' }");
    let results = reproduce(&file);
    for (result, run) in results.iter().zip(runs_in_turns(&results)) {
        let leader = run.nodes.iter().find(|process| process.leader).unwrap();
        let sent = leader.bytes_sent as f64 / run.user_bytes_written as f64;
        let needed = if result.trial.config.policy == "craft" { 1.0 } else { 2.0 };
        assert!((needed..1.3 * needed).contains(&sent), "{sent} for {needed}");
    }
    let whole = reproduce(&format!("turns = false\n{}", file.replace("3000", "600")));
    assert!(whole.iter().all(|one| !run_of(one).numbers.contains_key(quantity::TURNS_COUNT)));
    assert_eq!((results.len(), whole.len()), (2, 2));
}

#[test]
#[ignore = "long"]
fn a_slow_disk_shows_in_long_syncs_and_not_in_long_turns() {
    let runs = short_runs(
        "sync_thread",
        "nodes = 1\npolicy = 'replicate'\nclients = 1\nrecords = 1\nnode_disk_delays_ms = [101]\n\
         [axes]\nsync_thread = ['never', 'always']",
    );
    assert_eq!(runs.len(), 2);
    for (_, run) in runs {
        let node = run.nodes.iter().find(|process| process.leader).unwrap();
        assert_eq!(node.counts["syncs_over_100ms"], node.syncs, "{node:?}");
        assert!(node.counts["turns_over_100ms"] < run.operations, "{node:?}");
    }
}

#[test]
fn only_a_trial_with_snapshots_tells_what_they_cost() {
    let results = reproduce(
        "id = 'X'\ntitle = 'x'\nclaim = 'none'\nrepeats = 1\nfigures = []\n\
         [fixed]\nnodes = 1\npolicy = 'replicate'\nrecords = 500\nvalue_bytes = 1024\n\
         overwrite_rounds = 4\n[axes]\ngarbage_bytes = [0, 65536]\n\
         [profile.quick]\n[profile.paper]\n",
    );
    assert_eq!(results.len(), 2);
    for result in &results {
        let (run, has_snapshots) = (run_of(result), result.trial.config.garbage_bytes > 0);
        assert_eq!(run.numbers.contains_key(quantity::SNAPSHOT_DELAY_US), has_snapshots, "{run:?}");
    }
}

#[test]
#[ignore = "long"]
fn generators_share_the_clients_but_no_socket() {
    let file = "id = \"X\"\ntitle = \"sockets\"\nclaim = \"none\"\nrepeats = 1\n\
         [fixed]\nnodes = 1\npolicy = \"replicate\"\nclients = 8\nvalue_bytes = 100\n\
         warmup_ms = 0\nduration_ms = 500\n[axes]\ngenerators = [1, 99]\n\
         [profile.quick]\n[profile.paper]\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
         kind = \"bars\"\nx = \"generators\"\ny = \"throughput\"\n";
    let mut seen = Vec::new();
    for result in reproduce(file) {
        // These counts hold even if a busy machine has let the generators begin apart.
        let run = result.phases.iter().find(|phase| phase.name == "run").unwrap();
        assert_eq!(run.nodes.len(), 2, "the threads' CPU time must count once");
        let node = run.nodes.iter().find(|process| process.leader).unwrap();
        let puts = run.latency[quantity::PUT].count;
        assert!(node.bytes_written < puts * 1000, "the puts of all threads must count");
        seen.push((result.trial.config.generators, node.datagrams_sent >= puts));
    }
    seen.sort_unstable();
    assert_eq!(seen, [(1, false), (8, true)], "only answers to one socket share datagrams");

    let dir = folder_with(&file.replace("[fixed]", "[fixed]\noverwrite_rounds = 1"));
    let (is_done, said) = run_in(dir.path(), &["reproduce", "--out", "out"]);
    assert!(!is_done && said.contains("generators: only for"), "{said}");
}

#[test]
#[ignore = "long"]
fn a_capacity_is_bracketed_and_below_what_the_link_lets_through() {
    let results = reproduce(
        "id = \"X\"\ntitle = \"capacity\"\nclaim = \"none\"\nbaseline = \"replicate\"\n\
         repeats = 1\n[fixed]\nkind = \"capacity\"\nnodes = 3\npolicy = \"replicate\"\n\
         clients = 64\nrecords = 4\n\
         value_bytes = 16384\nrate_mbit = 20\noffered_ops_per_s = 40\np99_objective_ms = 250\n\
         warmup_ms = 100\nduration_ms = 500\n[profile.quick]\n[profile.paper]\n[[figures]]\n\
         id = \"x\"\ntitle = \"x\"\nkind = \"bars\"\nx = \"policy\"\ny = \"capacity_ops_per_s\"\n",
    );
    assert_eq!(results.len(), 1);
    let run = run_of(&results[0]);
    let held = run.numbers[quantity::CAPACITY_OPS_PER_S];
    let over = run.numbers[quantity::CAPACITY_ABOVE_OPS_PER_S];
    assert!(held < over && over <= held * 1.05, "{held} and {over}");
    assert!(run.latency[quantity::PUT].p99_us <= 250_000, "{:?}", run.latency);
    // A leader sends each value twice; half as much again is what a short probe may burst.
    let link = 20e6 / 8.0 / (2.0 * 16384.0);
    assert!(held <= link * 1.5, "{held} op/s held, the link lets {link} through");
}

#[test]
fn nodes_that_come_back_or_come_new_are_sent_what_they_lack() {
    let results = reproduce(
        "id = \"X\"\ntitle = \"repair\"\nclaim = \"none\"\nbaseline = \"replicate\"\nrepeats = 1\n\
         [fixed]\nnodes = 5\nrecords = 20\nvalue_bytes = 65536\nkills = 2\n\
         [axes]\nkind = [\"rejoin\", \"replace\"]\npolicy = [\"replicate\", \"craft\"]\n\
         [profile.quick]\n[profile.paper]\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
         kind = \"bars\"\nx = \"policy\"\ny = \"repair_bytes\"\nseries = [\"kind\"]\n",
    );
    assert_eq!(results.len(), 4);
    for result in &results {
        let run = run_of(result);
        let (seconds, bytes) =
            (&run.samples[quantity::REPAIR_SECONDS], &run.samples[quantity::REPAIR_BYTES]);
        assert_eq!((seconds.len(), bytes.len()), (2, 2));
        assert!(seconds.iter().all(|seconds| *seconds > 0.0), "{seconds:?}");
        // Every value once, whole or as k shards, and not much else. On a busy machine a peer may
        // be late, and another one is asked in its place.
        let live = 20.0 * 65536.0;
        for (bytes, late) in bytes.iter().zip(&run.samples[quantity::REPAIR_LATE_COUNT]) {
            let most = live * 1.5 + late * 65536.0;
            assert!((live..most).contains(bytes), "{bytes} B, {late} requests for late peers");
        }
    }
}

#[test]
#[ignore = "long"]
fn eventual_reads_say_how_stale_they_were() {
    let results = reproduce(
        "id = \"X\"\ntitle = \"staleness\"\nclaim = \"none\"\nrepeats = 1\n\
         [fixed]\nnodes = 3\ncode = \"2+1\"\nclients = 8\nrecords = 2\nvalue_bytes = 512\n\
         read_share = 0.5\nwarmup_ms = 100\nduration_ms = 500\n\
         [axes]\nread_mode = [\"linearizable\", \"eventual\"]\n\
         [profile.quick]\n[profile.paper]\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
         kind = \"bars\"\nx = \"read_mode\"\ny = \"throughput\"\n",
    );
    let seen: Vec<Option<f64>> = results
        .iter()
        .map(|result| run_of(result).numbers.get(quantity::STALE_SHARE).copied())
        .collect();
    assert!(seen.contains(&None), "linearizable reads are not watched: {seen:?}");
    let stale = seen.into_iter().flatten().next().unwrap();
    // With two keys that are written all the time some are, and not all.
    assert!(stale > 0.0 && stale < 0.9, "{stale}");
    let eventual = results.iter().map(run_of).find(|run| !run.samples.is_empty()).unwrap();
    assert!(eventual.samples[quantity::STALENESS_MS].iter().all(|age| *age > 0.0));
}

#[test]
#[ignore = "long"]
fn clients_go_on_while_a_balancer_dies_and_comes_back() {
    let results = reproduce(
        "id = \"X\"\ntitle = \"balancers\"\nclaim = \"none\"\nrepeats = 1\nfigures = []\n\
         [fixed]\nnodes = 3\ncode = \"2+1\"\nclients = 16\nrecords = 16\nvalue_bytes = 512\n\
         front = \"balancer\"\nbalancers = 2\nconnections = 16\ninterval_ms = 100\n\
         warmup_ms = 100\nduration_ms = 8000\n\
         faults = [{ at_ms = 500, do = \"kill balancer\" }, { at_ms = 1000, do = \"restart\" }]\n\
         [profile.quick]\n[profile.paper]\n",
    );
    let run = run_of(&results[0]);
    let names: Vec<&str> = run.events.iter().map(|event| event.name.as_str()).collect();
    assert_eq!(names, ["kill balancer 0", "restart balancer 0"]);
    let later = run.timeline.iter().filter(|point| point.at_ms >= run.events[1].at_ms);
    let count: u64 = later.flat_map(|point| point.operations.values()).sum();
    assert!(count > 0, "nothing goes on after the restart: {:?}", run.timeline);
    let unused = run.numbers[quantity::IDLE_SHARE] + run.numbers[quantity::STOLEN_SHARE];
    assert!((0.0..1.0).contains(&unused), "{:?}", run.numbers);
}

#[test]
#[ignore = "long"]
fn everything_that_can_happen_happens_in_virtual_time_too() {
    let faults = [
        "partition leader",
        "heal",
        "pause leader",
        "resume",
        "policy replicate 1+4",
        "kill follower",
        "restart",
        "partition followers",
        "loss 1",
        "delay 1",
        "rate 100",
        "heal",
    ];
    let step = |(at, action): (usize, &&str)| {
        format!("{{ at_ms = {}, do = \"{action}\" }}", 500 + 700 * at)
    };
    let steps: Vec<String> = faults.iter().enumerate().map(step).collect();
    let results = reproduce(&format!(
        "id = \"X\"\ntitle = \"faults\"\nclaim = \"none\"\nrepeats = 1\n[fixed]\ntarget = \"sim\"\n\
         nodes = 5\nclients = 4\nrecords = 4\nvalue_bytes = 512\nread_share = 0.5\nwarmup_ms = 0\n\
         client_side = \"majority\"\nduration_ms = 10000\nfaults = [{}]\n[axes]\ncode = [\"3+2\"]\n\
         [profile.quick]\n[profile.paper]\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
         kind = \"timeline\"\ny = \"throughput\"\nseries = [\"code\"]\n",
        steps.join(", ")
    ));
    let run = run_of(&results[0]);
    let happened: Vec<&str> =
        run.events.iter().map(|event| event.name.split(' ').next().unwrap()).collect();
    let asked: Vec<&str> = faults.iter().map(|action| action.split(' ').next().unwrap()).collect();
    // A rate is named by its number.
    let is_named = |(happened, asked): (&&str, &&str)| happened.trim_end_matches(':') == *asked;
    let named = happened.iter().zip(&asked).filter(|pair| is_named(*pair)).count();
    assert_eq!((happened.len(), named), (faults.len(), faults.len() - 1), "{happened:?}");
    assert_eq!(run.samples[quantity::HEAL_MS].len(), 2);
    let last = run.timeline.last().unwrap();
    assert!(last.operations.values().sum::<u64>() > 0, "nothing goes on in the end: {last:?}");
}

#[test]
fn what_is_set_has_its_own_place_and_its_figures_follow() {
    let text = "id = \"X\"\ntitle = \"one thing changed\"\nclaim = \"none\"\nrepeats = 1\n\
         [fixed]\nkind = \"codec\"\nduration_ms = 5\n[axes]\nvalue_bytes = [1024, 2048]\n\
         [profile.quick]\n[profile.paper]\n[[figures]]\nid = \"x\"\ntitle = \"1 KiB\"\n\
         kind = \"bars\"\nx = \"backend\"\ny = \"encode_speed\"\nonly = { value_bytes = 1024 }\n";
    let dir = folder_with(text);
    let file = |name: &str| std::fs::read_to_string(dir.path().join(name)).unwrap();
    let set = "results/quick-value_bytes=4096";
    let (is_done, said) = run_in(dir.path(), &["reproduce", "--set", "value_bytes=4096"]);
    assert!(is_done && said.contains(&format!("in {set}/report.html")), "{said}");
    let (summary, drawn) = (format!("{set}/summary.md"), format!("{set}/figures/x.svg"));
    let (summary, first) = (file(&summary), file(&drawn));
    assert!(summary.contains("changed to 4 KiB values"), "{summary}");
    let again = run_in(dir.path(), &["plot", "--results", set]);
    assert!(again.0 && file(&drawn) == first, "{}", again.1);
    // Another value would be drawn into the same points.
    let (is_done, said) =
        run_in(dir.path(), &["reproduce", "--set", "value_bytes=8192", "--out", set]);
    assert!(!is_done && said.contains("choose a different --out"), "{said}");
    // One of the file's own values is a part of the experiment.
    let (is_done, said) = run_in(dir.path(), &["reproduce", "--set", "value_bytes=1024"]);
    assert!(is_done && !file("results/quick/summary.md").contains("changed to"), "{said}");
    // What the file said before is not drawn into what it says now.
    let changed = text.replace("duration_ms = 5", "duration_ms = 6");
    std::fs::write(dir.path().join("experiments/x.toml"), changed).unwrap();
    let (is_done, said) = run_in(dir.path(), &["reproduce"]);
    assert!(is_done, "{said}");
    let (is_done, said) = run_in(dir.path(), &["plot", "--results", "results/quick"]);
    assert!(is_done && said.contains("X: ignoring one trial whose parameters"), "{said}");
}

#[test]
fn what_is_not_simulated_is_skipped_in_virtual_time_and_the_rest_runs() {
    let dir = folder_with(
        "id = \"X\"\ntitle = \"transports\"\nclaim = \"none\"\nrepeats = 1\n[fixed]\nnodes = 3\n\
         code = \"2+1\"\nrecords = 4\nclients = 1\nwarmup_ms = 0\nduration_ms = 50\n[axes]\n\
         transport = [\"plain\", \"sealed\"]\n[profile.quick]\n[profile.paper]\n[[figures]]\n\
         id = \"x\"\ntitle = \"x\"\nkind = \"bars\"\nx = \"transport\"\ny = \"throughput\"\n",
    );
    let (is_done, said) = run_in(dir.path(), &["reproduce", "--set", "target=sim"]);
    assert!(is_done && said.contains("Trials: 1 run, 1 skipped."), "{said}");
    assert!(said.contains("encrypted transport: skipped"), "{said}");
}

/// One trial in virtual time, of a moment.
const SMALL: &str = "id = \"X\"\ntitle = \"small\"\nclaim = \"none\"\nrepeats = 1\nfigures = []\n\
    [fixed]\ntarget = \"sim\"\nnodes = 3\ncode = \"2+1\"\nrecords = 4\nduration_ms = 50\n\
    [axes]\npolicy = [\"craft\"]\n[profile.quick]\n[profile.paper]\n";

#[test]
fn what_cannot_be_done_as_asked_is_refused_by_the_plan() {
    let dir = folder_with(SMALL);
    let at = |name: &str| dir.path().join(name);
    std::fs::create_dir(at("empty")).unwrap();
    std::fs::create_dir(at("two")).unwrap();
    std::fs::write(at("two/x.toml"), SMALL).unwrap();
    std::fs::write(at("two/x (copy).toml"), SMALL).unwrap();
    std::fs::write(at("idle.toml"), SMALL.replace("[\"craft\"]", "[]")).unwrap();
    let refused: [(&[&str], &str); 18] = [
        (&["--budget", "1s"], "give at least --budget 2s"),
        (&["--budget", "30"], "as 90s, 30m or 2h"),
        (&["--precision", "0.05"], "as 5%"),
        (&["--budget", "1h", "--share", "1/2"], "cannot be used with"),
        (&["--experiments", "empty"], "empty: no experiment"),
        (&["--experiments", "gone.toml"], "gone.toml: "),
        (&["--experiments", "two"], "x (copy).toml"),
        (&["--experiments", "idle.toml"], "X: its axes"),
        (&["--only", "E1"], "no experiment or prediction 'E1'"),
        (&["--only", ""], "no experiment or prediction ''"),
        (&["--set", "policy=raft"], "policy: 'raft'"),
        (&["--set", "backend=isal"], "backend"),
        (&["--set", "durability=fsync"], "durability 'fsync'"),
        (&["--set", "value_bytes=64XB"], "error: value_bytes=64XB: "),
        (&["--set", "loss=1"], "loss_percent"),
        (&["--set", "kind=codec"], "not simulated"),
        (&["--set", "target=processes", "--set", "placement=apart"], "placement=apart: no trial"),
        (&["--set", "seed=5"], "--seed"),
    ];
    for (arguments, reason) in refused {
        let command = [&["reproduce", "--dry-run"][..], arguments].concat();
        let (is_done, said) = run_in(dir.path(), &command);
        assert!(!is_done && said.contains(reason), "{arguments:?}: {said}");
    }
    for set in ["value_bytes=64KiB", "loss=1%", "delay=5ms"] {
        let (is_done, said) = run_in(dir.path(), &["reproduce", "--dry-run", "--set", set]);
        assert!(is_done, "{said}");
    }
    let one = ["reproduce", "--dry-run", "--experiments", "experiments/x.toml"];
    let (is_done, said) = run_in(dir.path(), &one);
    assert!(is_done && said.contains("total: 1 trial,"), "{said}");
    assert!(!at("results").exists(), "a plan leaves nothing");
}

#[test]
fn numbers_of_other_measuring_code_are_measured_again_unless_they_are_kept() {
    let dir = folder_with(SMALL);
    let reproduce = |more: &[&str]| {
        let command = [&["reproduce", "--out", "r"][..], more].concat();
        let (is_done, said) = run_in(dir.path(), &command);
        assert!(is_done, "{said}");
        said
    };
    assert!(!reproduce(&[]).contains("before a change"));
    let trials = dir.path().join("r/trials");
    let mut result = TrialResult::read_all(&trials).unwrap().remove(0);
    result.provenance.source = Some("another".to_owned());
    result.write(&trials).unwrap();
    assert!(reproduce(&[]).contains("Trials: 1 reused."), "only the drawing code has changed");
    result.provenance.measuring_code = Some("another".to_owned());
    result.write(&trials).unwrap();
    // What a Mac leaves beside each file that it copies, and what was copied twice.
    std::fs::write(trials.join(format!("._{}.json", result.id)), b"\0\x05\x16\x07Mac").unwrap();
    let own = trials.join(format!("{}.json", result.id));
    std::fs::copy(own, trials.join(format!("{} copy.json", result.id))).unwrap();
    let said = reproduce(&["--keep"]);
    assert!(
        said.contains("Trials: 1 reused.") && said.contains("1 trial from before a change"),
        "{said}"
    );
    assert!(said.contains("copy.json: a copy of") && !said.contains("._"), "{said}");
    let said = reproduce(&[]);
    assert!(said.contains("1 run") && said.contains("to be measured again"), "{said}");
    let kept = TrialResult::read_all(&dir.path().join("r/outdated/1/trials")).unwrap();
    assert_eq!((kept.len(), &kept[0].provenance), (1, &result.provenance));
    assert!(!reproduce(&[]).contains("before a change"));
    let (is_equal, said) = run_in(dir.path(), &["compare", "r", "r", "--json", "/dev/stdout"]);
    assert!(is_equal && said.contains("\"verdict\": \"equal\""), "{said}");
    assert!(said.contains("Points: 0 worse, 0 better, ") && !said.contains("USD"), "{said}");
}

#[test]
fn files_of_earlier_runs_stop_neither_a_run_nor_its_report() {
    let dir = folder_with(SMALL);
    let at = |name: &str| dir.path().join(name);
    let reproduce = |path: &str| {
        let command = ["reproduce", "--out", "r", "--experiments", path];
        let (is_done, said) = run_in(dir.path(), &command);
        assert!(is_done, "{path}: {said}");
        said
    };
    std::fs::write(at("y.toml"), SMALL.replace("\"X\"", "\"Y\"")).unwrap();
    reproduce("y.toml");
    std::fs::write(at("y.toml"), "id = ").unwrap();
    let said = reproduce("experiments");
    assert!(said.contains("y.toml: "), "{said}");
    assert!(!said.contains("no experiment file defines Y"), "the run has a copy: {said}");
    std::fs::remove_file(at("y.toml")).unwrap();
    // Another file may use an id again for other trials.
    std::fs::write(at("x.toml"), SMALL.replace("craft", "replicate")).unwrap();
    let said = reproduce("x.toml");
    assert!(!said.contains("not found") && said.contains("1 run"), "{said}");
}

#[test]
fn a_run_in_which_nothing_counts_fails_and_says_why() {
    // Where nearly every datagram is lost nobody leads.
    let dir = folder_with(&SMALL.replace("records = 4", "records = 4\nloss_percent = 99.9"));
    for _ in 0..2 {
        let (is_done, said) = run_in(dir.path(), &["reproduce", "--out", "r"]);
        assert!(!is_done && said.contains("no trial produced a valid result: 1 invalid"), "{said}");
    }
    let out = dir.path().join("not-a-folder");
    std::fs::write(&out, "text").unwrap();
    let (is_done, said) = run_in(dir.path(), &["reproduce", "--out", "not-a-folder"]);
    assert!(!is_done && said.contains("not-a-folder") && !said.contains("1 invalid"), "{said}");
}

#[test]
fn leaders_killed_before_ctrl_c_were_measured() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let json = dir.path().join("failover.json");
    let mut command = Command::new(PROGRAM);
    command.args(["failover", "--kills", "1000", "--nodes", "3", "--json", "failover.json"]);
    command.current_dir(dir.path()).env("TMPDIR", dir.path()).stderr(Stdio::piped());
    let mut failover = command.stdout(Stdio::null()).spawn().unwrap();
    let mut lines = BufReader::new(failover.stderr.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().starts_with("kill 2:")));
    let pid = failover.id().to_string();
    assert!(Command::new("kill").args(["-TERM", &pid]).status().unwrap().success());
    // Read to its end, so that the program is not held up.
    let last = lines.map(Result::unwrap).last().unwrap();
    assert!(!failover.wait().unwrap().success() && last.contains("cancelled"), "{last}");
    let report = std::fs::read_to_string(&json).unwrap();
    let report: FailoverReport = serde_json::from_str(&report).unwrap();
    assert!((2..1000).contains(&report.kills.len()), "{}", report.kills.len());
    // The lock of whoever measures stays there.
    let left = std::fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().path());
    assert!(left.into_iter().all(|path| path.is_file()), "the cluster's folder is gone");
}

#[test]
#[ignore = "long"]
fn the_example_of_another_store_stands_beside_ours() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let (from, to) = (Path::new(env!("CARGO_MANIFEST_DIR")).join("examples"), dir.path());
    std::fs::create_dir(to.join("examples")).unwrap();
    for file in ["other_store.toml", "sqlite_store.py"] {
        std::fs::copy(from.join(file), to.join("examples").join(file)).unwrap();
    }
    let example = ["reproduce", "--experiments", "examples/other_store.toml", "--out", "r"];
    let (is_done, said) = run_in(to, &example);
    assert!(is_done, "{said}");
    let results = TrialResult::read_all(&to.join("r/trials")).unwrap();
    let of = |policy: &str| {
        let has = |result: &&TrialResult| result.trial.config.policy == policy;
        run_of(results.iter().find(has).unwrap())
    };
    let (other, ours) = (of("SQLite"), of("craft"));
    assert_eq!(other.latency[quantity::PUT].count, other.operations);
    assert_eq!(other.live_user_bytes, ours.live_user_bytes);
    let drawn = std::fs::read_to_string(to.join("r/figures/other-throughput.csv")).unwrap();
    assert!(["replicate", "craft", "SQLite"].iter().all(|name| drawn.contains(name)), "{drawn}");
}
