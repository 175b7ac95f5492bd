//! The template of a program with a policy of its own, used as its manual says.
//!
//! This test is that program whenever [`AS_PROGRAM`] is set, and so starts itself for each command.
#![allow(clippy::disallowed_methods, clippy::unwrap_used, missing_docs)]

#[path = "../examples/own-policy/src/main.rs"]
mod template;

use distkv::types::Code;
use distkv_core::config::{ClusterConfig, Policy};
use distkv_experiment::TrialResult;
use distkv_experiment::metric::Metric;
use distkv_store::node::launcher::{CLUSTER_FILE, loopback_members};
use libtest_mimic::{Arguments, Trial};
use std::path::Path;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

const AS_PROGRAM: &str = "DISTKV_TEST_AS_PROGRAM";
const USUAL: &str = env!("CARGO_BIN_EXE_distkv");

fn main() -> ExitCode {
    if std::env::var_os(AS_PROGRAM).is_some() {
        return template::main();
    }
    let trial = |name: &str, test: fn(&Path, &Path)| {
        Trial::test(name, move || {
            let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
            test(&std::env::current_exe()?, dir.path());
            Ok(())
        })
    };
    let trials = vec![
        trial("it_is_simulated", it_is_simulated),
        trial("it_is_measured_again_after_an_edit", it_is_measured_again_after_an_edit)
            .with_ignored_flag(true),
        trial("it_has_a_bound_of_its_own", it_has_a_bound_of_its_own).with_ignored_flag(true),
        trial("a_node_without_it_is_named", a_node_without_it_is_named),
    ];
    // A process that starts while a program is written would keep that file busy.
    let arguments = Arguments { test_threads: Some(1), ..Arguments::from_args() };
    libtest_mimic::run(&arguments, trials).exit_code()
}

fn command(program: &Path, dir: &Path, line: &str) -> Command {
    let mut command = Command::new(program);
    command.args(line.split_whitespace()).current_dir(dir).env(AS_PROGRAM, "1").env("TMPDIR", dir);
    command
}

/// Runs a command, which must end with `code`, and returns all that it printed.
fn run(program: &Path, dir: &Path, line: &str, code: i32) -> String {
    let output = command(program, dir, line).output().unwrap();
    let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{line}: {said}");
    said
}

fn it_is_simulated(own: &Path, dir: &Path) {
    run(own, dir, "sim --policy cautious --seeds 3", 0);
    let said = run(USUAL.as_ref(), dir, "sim --policy cautious --seeds 3", 2);
    assert!(said.contains("'cautious' is not one of"), "{said}");
}

fn it_is_measured_again_after_an_edit(own: &Path, dir: &Path) {
    let line = "sweep --policy cautious --out run --set target=sim --set repeats=1 \
        --set records=16 --set warmup_ms=20 --set duration_ms=100";
    run(own, dir, line, 0);
    let said = run(USUAL.as_ref(), dir, "plot --results run --out elsewhere", 0);
    assert!(said.contains("this binary lacks the policy cautious"), "{said}");
    let results = TrialResult::read_all(&dir.join("run/trials")).unwrap();
    let result = results.iter().find(|one| one.trial.config.policy == "cautious").unwrap();
    // Each of four followers gets half of a value, since five nodes less three make k = 2.
    let sent = Metric::WireLeader.of(result).unwrap();
    assert!((1.9..2.2).contains(&sent), "{sent}");
    assert!(run(own, dir, line, 0).contains("\nTrials: 2 reused."));
    let edited = dir.join("edited");
    std::fs::copy(own, &edited).unwrap();
    std::fs::write(&edited, [std::fs::read(own).unwrap(), vec![0]].concat()).unwrap();
    assert!(run(&edited, dir, line, 0).contains("\nTrials: 2 run."));
}

fn it_has_a_bound_of_its_own(own: &Path, dir: &Path) {
    let experiment = "id = 'x'\nbaseline = 'replicate'\nrepeats = 1\n\
        axes.policy = ['replicate', 'craft', 'cautious']\n\
        fixed = { target = 'sim', rate_mbit = 50, records = 16, duration_ms = 100 }\n\
        [[figures]]\nid = 'x'\ntitle = 'x'\nx = 'nodes'\ny = 'throughput'\nseries = ['policy']\n\
        ratio = true\nbound = 'link'\n";
    std::fs::write(dir.join("x.toml"), experiment).unwrap();
    run(own, dir, "reproduce --experiments x.toml --out run", 0);
    let csv = std::fs::read_to_string(dir.join("run/figures/x.csv")).unwrap();
    let row = csv.lines().find(|row| row.contains("Analytical model, EC 3+2 (cautious)"));
    // The leader sends four halves of a value, where replication sends four copies.
    let speedup: f64 = row.expect(&csv).split(',').nth(2).unwrap().parse().unwrap();
    assert!((speedup - 2.0).abs() < 0.01, "{csv}");
}

struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).unwrap();
    }
}

fn a_node_without_it_is_named(own: &Path, dir: &Path) {
    let members = loopback_members(3, None).unwrap();
    let config = ClusterConfig::new(7, Policy::Craft, Code::new(2, 1).unwrap(), members).unwrap();
    std::fs::create_dir(dir.join("distkv-cluster")).unwrap();
    std::fs::write(dir.join("distkv-cluster").join(CLUSTER_FILE), config.to_toml()).unwrap();
    let start = |program: &Path, id: u8| {
        let line = format!("node --cluster distkv-cluster/{CLUSTER_FILE} --id {id} --data d{id}");
        let log = std::fs::File::create(dir.join(format!("log{id}"))).unwrap();
        Node(command(program, dir, &line).stdout(Stdio::null()).stderr(log).spawn().unwrap())
    };
    let first = [0, 1, 2].map(|id| start(own, id));
    run(own, dir, "status --wait 60s", 0);
    drop(first);
    let _kept = [start(own, 0), start(own, 1)];
    run(own, dir, "kv --timeout 60s put key value", 0);
    let said = run(own, dir, "admin policy cautious", 1);
    assert!(said.contains("n2 has not reported support for the policy cautious"), "{said}");
    let usual = start(USUAL.as_ref(), 2);
    run(own, dir, "status --wait 60s", 0);
    let said = run(own, dir, "admin policy cautious", 1);
    assert!(said.contains("the binary of n2 lacks the policy cautious"), "{said}");
    drop(usual);
    let upgraded = start(own, 2);
    run(own, dir, "status --wait 60s", 0);
    run(own, dir, "admin policy cautious", 0);
    drop(upgraded);
    let _downgraded = start(USUAL.as_ref(), 2);
    run(own, dir, "kv put key value", 0);
    let deadline = Instant::now() + Duration::from_secs(60);
    while !run(own, dir, "status --wait 60s", 0).contains("n2 lacks the policy cautious") {
        assert!(Instant::now() < deadline, "status does not name the node");
    }
    let log = std::fs::read_to_string(dir.join("log2")).unwrap();
    assert!(log.contains("lacks the policy cautious, and would use craft"), "{log}");
}
