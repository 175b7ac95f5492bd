//! Trials on several hosts: network namespaces here, reached by `ip netns exec` as others by `ssh`.
//!
//! Namespaces take root, and one test OpenSSH's server. Without them a test says so and passes;
//! with `DISTKV_REQUIRE_EXTERNAL=1`, which CI sets, it fails instead.

use super::start::{self, PROGRAM, missing, start, told};
use super::trials::{comparison, runs_in_turns};
use distkv_bench::BenchReport;
use distkv_core::config::Policy;
use distkv_experiment::TrialResult;
use distkv_experiment::metric::Metric;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// Namespaces with a network of their own between them; gone when dropped.
struct Hosts {
    names: Vec<String>,
    script: Child,
    dir: TempDir,
}

impl Hosts {
    /// The first `count` hosts of the script that users have. Instead of `distkv` it runs a shell,
    /// which prints the path of the hosts file and waits for the end of its input.
    fn make(count: usize) -> Option<Self> {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/namespaces.sh");
        let mut command = Command::new(script);
        // Messages of its commands are compared below.
        command.env("LC_ALL", "C").env("DISTKV", "sh");
        command.args(["none", "-c", "echo \"$2\"; exec cat", "sh"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut script = command.spawn().unwrap();
        let mut file = String::new();
        BufReader::new(script.stdout.take().unwrap()).read_line(&mut file).unwrap();
        if file.is_empty() {
            let why = String::from_utf8(script.wait_with_output().unwrap().stderr).unwrap();
            // Any other failure is one of the script.
            let lacks = ["Permission denied", "not permitted", "not found", "Read-only"];
            assert!(lacks.iter().any(|lack| why.contains(lack)), "{why}");
            missing(&format!("namespaces take root and ip: {}", why.trim()));
            return None;
        }
        let text = fs::read_to_string(file.trim()).unwrap();
        let names = text.split('"').filter_map(|part| part.strip_prefix("ip netns exec "));
        let names = names.take(count).map(str::to_owned).collect();
        let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        Some(Self { names, script, dir })
    }

    /// Writes their hosts file beside an experiment.
    fn write(&self, experiment: &str) {
        let host = |(index, name): (usize, &String)| {
            format!(
                "[[host]]\nname = \"h{0}\"\naddress = \"10.99.0.{0}\"\nreach = \"ip netns exec \
                 {name}\"\ndir = \"{1}\"\n",
                index + 1,
                self.dir.path().display()
            )
        };
        let text: String = self.names.iter().enumerate().map(host).collect();
        fs::write(self.dir.path().join("hosts.toml"), text).unwrap();
        fs::write(self.dir.path().join("x.toml"), experiment).unwrap();
    }

    fn reproduce(&self) -> Command {
        reproduce(self.dir.path())
    }
}

impl Drop for Hosts {
    fn drop(&mut self) {
        // This closes the input of the script, which then deletes them.
        let _ = self.script.wait();
    }
}

const ARGUMENTS: [&str; 7] =
    ["reproduce", "--hosts", "hosts.toml", "--experiments", "x.toml", "--out", "out"];

fn reproduce(dir: &Path) -> Command {
    let mut command = Command::new(PROGRAM);
    command.current_dir(dir).env("TMPDIR", dir);
    command.args(ARGUMENTS);
    command
}

fn run(mut command: Command) -> (bool, String) {
    let (code, said) = told(&mut command);
    (code == Some(0), said)
}

/// Processes of agents and nodes with their data in `dir`.
pub fn processes(dir: &Path) -> Vec<String> {
    let of_distkv = [" agent --dir ", " node "];
    let is_of = |line: &String| {
        line.contains(dir.to_str().unwrap()) && of_distkv.iter().any(|what| line.contains(what))
    };
    let all = procfs::process::all_processes().unwrap().flatten();
    all.flat_map(|process| process.cmdline())
        .map(|words| words.join(" ") + " ")
        .filter(is_of)
        .collect()
}

/// Folders with data of agents; the program stays, to be there the next time.
pub fn data(dir: &Path) -> Vec<PathBuf> {
    let inside = |dir: PathBuf| fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let begins = |path: &PathBuf, with: &str| {
        path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(with))
    };
    let folders = inside(dir.to_owned()).filter(|path| path.is_dir() && begins(path, "distkv-"));
    folders.flat_map(inside).flat_map(inside).filter(|path| !begins(path, "program-")).collect()
}

pub fn until(what: &str, is_so: impl Fn() -> bool) {
    start::until(what, Duration::from_secs(180), is_so);
}

/// One trial with a fault that changes nothing.
pub fn experiment(kind: &str, duration_ms: u32) -> String {
    format!(
        "id = \"X\"\ntitle = \"hosts\"\nclaim = \"none\"\nrepeats = 1\nfigures = []\n[fixed]\n\
         {kind}\nrecords = 4\nclients = 2\nvalue_bytes = 65536\nwarmup_ms = 100\nkills = 1\n\
         duration_ms = {duration_ms}\n\
         faults = [{{ at_ms = 50, do = \"heal\" }}]\n[axes]\n\
         policy = [\"craft\"]\n[profile.quick]\n[profile.paper]\n"
    )
}

/// A host on loopback, as a hosts file has it.
pub fn host(dir: &Path, number: u8, more: &str) -> String {
    let dir = dir.display();
    format!(
        "[[host]]\nname = \"h{number}\"\naddress = \"127.0.0.{number}\"\ndir = \"{dir}\"\n{more}\n"
    )
}

fn results(dir: &Path) -> Vec<TrialResult> {
    TrialResult::read_all(&dir.join("out/trials")).unwrap()
}

#[test]
#[ignore = "uses other programs"]
fn hosts_on_loopback_need_no_root_and_get_the_program_once() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let host = |number: u8, more: &str| host(dir.path(), number, more);
    // What runs a command here runs it there.
    let hosts =
        host(1, "") + &host(2, "reach = \"env\"") + &host(3, "role = \"load\"\nreach = \"nice\"");
    fs::write(dir.path().join("hosts.toml"), hosts).unwrap();
    fs::write(dir.path().join("x.toml"), experiment("nodes = 3\ncode = \"2+1\"", 300)).unwrap();
    let (is_done, said) = run(reproduce(dir.path()));
    assert!(is_done && said.contains("host h3: "), "{said}");
    let result = results(dir.path()).remove(0);
    assert_eq!(result.provenance.hosts.len(), 3);
    // They share `dir`, where a lock may hold on one host only, so none may look into another's.
    let own = dir.path().join(format!("distkv-{}", rustix::process::getuid().as_raw()));
    assert_eq!(fs::read_dir(own).unwrap().count(), 3);
    assert!(result.provenance.shared_machine, "three hosts of one boot are one machine");
    assert_eq!((processes(dir.path()), data(dir.path())), (vec![], vec![]));
    // The same trial without hosts, and one kind held against the other.
    let distkv = |arguments: &[&str]| {
        let mut command = Command::new(PROGRAM);
        command.args(arguments).current_dir(dir.path()).env("TMPDIR", dir.path());
        run(command)
    };
    let (is_done, said) = distkv(&["reproduce", "--experiments", "x.toml", "--out", "one"]);
    assert!(is_done, "{said}");
    let (_, said) = distkv(&["compare", "one", "out"]);
    assert!(said.contains("out: machines with nodes: 1\n") && said.contains("undecided"), "{said}");
    fs::write(dir.path().join("hosts.toml"), host(1, "reach = \"false\"") + &host(2, "")).unwrap();
    let (is_done, said) = run(reproduce(dir.path()));
    assert!(!is_done && said.contains("host h1: ") && said.contains("'false true'"), "{said}");
}

#[test]
#[ignore = "uses other programs"]
fn a_shared_link_runs_on_the_first_host_with_nodes() {
    let dir = tempfile::tempdir().unwrap();
    let roles = ["role = 'load'", "role = 'nodes'", "role = 'nodes'"];
    let hosts: String = (1..).zip(roles).map(|(at, role)| host(dir.path(), at, role)).collect();
    fs::write(dir.path().join("hosts.toml"), hosts).unwrap();
    let file = experiment("code = '2+1'\nlinks = 'shared'\nrate_mbit = 20", 1000);
    fs::write(dir.path().join("x.toml"), file).unwrap();
    let (is_done, said) = run(reproduce(dir.path()));
    assert!(is_done, "{said}");
    let result = results(dir.path()).remove(0);
    assert!(result.provenance.hosts.iter().map(|host| &host.name).eq(["h2"]));
    // Each write crosses the link once as a whole, and twice as a half: 20e6 / 8 / 131072 = 19.1.
    let throughput = Metric::Throughput.of(&result).unwrap();
    assert!(throughput > 0.0 && throughput < 22.0, "{throughput}");
}

#[test]
#[ignore = "uses other programs"]
fn clusters_take_turns_on_hosts_with_fixed_ports_and_two_generators() {
    let dir = tempfile::tempdir().unwrap();
    let roles = ["role = 'nodes'\nport = 17400", "role = 'load'", "role = 'load'"];
    let hosts = (1..).zip(roles).map(|(number, role)| host(dir.path(), number, role));
    fs::write(dir.path().join("hosts.toml"), String::from_iter(hosts)).unwrap();
    let file = comparison("{ policy = 'replicate' }, { policy = 'craft' }, { policy = 'hybrid' }");
    fs::write(dir.path().join("x.toml"), file.replace("clients = 1", "clients = 2")).unwrap();
    let (is_done, said) = run(reproduce(dir.path()));
    assert!(is_done, "{said}");
    let results = results(dir.path());
    let runs = runs_in_turns(&results);
    assert!(runs.len() == 3 && runs.iter().all(|run| run.nodes.len() == 5), "{runs:?}");
    assert_eq!((processes(dir.path()), data(dir.path())), (vec![], vec![]));
}

#[test]
#[ignore = "uses other programs"]
fn every_kind_of_trial_runs_on_five_hosts() {
    let Some(hosts) = Hosts::make(5) else { return };
    let dir = hosts.dir.path();
    for kind in ["cluster", "failover", "replace"] {
        hosts.write(&experiment(&format!("kind = \"{kind}\""), 300));
        let (is_done, said) = run(hosts.reproduce());
        assert!(is_done, "{kind}: {said}");
    }
    let all = results(dir);
    assert_eq!(all.len(), 3);
    for result in all {
        assert!(result.phase("run").is_some_and(|run| run.operations > 0), "{result:?}");
        let links = result.provenance.hosts.iter().map(|host| host.links.len());
        assert_eq!(links.collect::<Vec<_>>(), [4; 5]);
    }
    assert_eq!((processes(dir), data(dir)), (vec![], vec![]));
    let down = ["-n", &hosts.names[1], "link", "set", "eth0", "down"];
    assert!(Command::new("ip").args(down).status().unwrap().success());
    let (is_done, said) = run(hosts.reproduce());
    let blocked = "host h1: no UDP response from host h2 at 10.99.0.2:";
    assert!(!is_done && said.contains(blocked), "{said}");
}

#[test]
#[ignore = "uses other programs"]
fn a_lost_connection_leaves_no_process_and_no_data() {
    let Some(hosts) = Hosts::make(5) else { return };
    let dir = hosts.dir.path();
    let start = || -> Child {
        let mut command = hosts.reproduce();
        let started = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        let nodes = || processes(dir).iter().filter(|line| line.contains(" node ")).count();
        until("five nodes run", || nodes() == 5);
        started
    };
    hosts.write(&experiment("", 60_000));
    let mut killed = start();
    killed.kill().unwrap();
    killed.wait().unwrap();
    until("all are gone", || processes(dir).is_empty() && data(dir).is_empty());
    // One host alone: of its trial nothing counts, the next one has it again, and the first is rerun.
    hosts.write(&experiment("", 3000).replace("repeats = 1", "repeats = 2"));
    let mut started = start();
    let second = Command::new("ip").args(["netns", "pids", &hosts.names[1]]).output().unwrap();
    let pids = String::from_utf8(second.stdout).unwrap();
    let agent = pids.split_whitespace().next().unwrap();
    assert!(Command::new("kill").args(["-KILL", agent]).status().unwrap().success());
    assert!(started.wait().unwrap().success());
    let mut all = results(dir);
    all.sort_by_key(|result| result.trial.repeat);
    assert_eq!(all.iter().map(TrialResult::is_valid).collect::<Vec<_>>(), [false, true]);
    assert_eq!(processes(dir), Vec::<String>::new());
    let (is_done, said) = run(hosts.reproduce());
    assert!(is_done && results(dir).iter().all(TrialResult::is_valid), "{said}");
    assert!(said.contains("Trials: 1 run, 1 reused"), "{said}");
    assert_eq!(data(dir), Vec::<PathBuf>::new(), "what the killed agent left, too");
}

#[test]
#[ignore = "uses other programs"]
fn trials_wait_for_a_host_that_is_away() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let at = |name: &str| dir.path().join(name);
    let path = dir.path().display();
    let away = format!("reach = \"sh {path}/reach\"");
    let hosts = host(dir.path(), 1, "") + &host(dir.path(), 2, &away);
    fs::write(at("hosts.toml"), hosts).unwrap();
    // The agent takes the place of the shell that reaches it.
    let script = format!("[ ! -e {path}/away ] || exit 1\necho $$ > {path}/pid\nexec \"$@\"\n");
    fs::write(at("reach"), script).unwrap();
    let text = experiment("nodes = 3\ncode = \"2+1\"", 3000);
    fs::write(at("x.toml"), text.replace("repeats = 1", "repeats = 3")).unwrap();
    let mut command = reproduce(dir.path());
    let mut started = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let nodes = || processes(dir.path()).iter().filter(|line| line.contains(" node ")).count();
    until("three nodes run", || nodes() == 3);
    fs::write(at("away"), "").unwrap();
    let agent = fs::read_to_string(at("pid")).unwrap();
    assert!(Command::new("kill").args(["-KILL", agent.trim()]).status().unwrap().success());
    assert!(!started.wait().unwrap().success());
    let all = results(dir.path());
    assert!(all.len() == 1 && !all[0].is_valid(), "the others were not tried: {all:?}");
    fs::remove_file(at("away")).unwrap();
    let (is_done, said) = run(reproduce(dir.path()));
    let all = results(dir.path());
    assert!(is_done && all.len() == 3 && all.iter().all(TrialResult::is_valid), "{said}");
}

/// Hosts on loopback, which need no root: so many with nodes, and two for load.
fn write_loopback(dir: &Path, nodes: u8) {
    let role = |number| if number > nodes { "role = \"load\"" } else { "role = \"nodes\"" };
    let host = |number: u8| host(dir, number, role(number));
    fs::write(dir.join("hosts.toml"), (1..=nodes + 2).map(host).collect::<String>()).unwrap();
}

#[test]
#[ignore = "uses other programs"]
fn a_trial_is_loaded_by_generators_on_several_hosts() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    write_loopback(dir.path(), 1);
    let text = experiment("nodes = 3\ncode = \"2+1\"\noffered_ops_per_s = 100", 500);
    let text = text.replace("faults = [{ at_ms = 50, do = \"heal\" }]\n", "");
    fs::write(dir.path().join("x.toml"), text).unwrap();
    let (_, said) = run(reproduce(dir.path()));
    let result = results(dir.path()).remove(0);
    // On a busy machine they are late, and are judged for it.
    let is_lag = |why: &String| why.contains("generator");
    assert!(result.invalid_reasons.iter().all(is_lag), "{:?} {said}", result.invalid_reasons);
    let run = result.phase("run").unwrap();
    assert!(run.operations > 0 && run.numbers.contains_key("clock_within_ms"), "{run:?}");
    let generators = run.nodes.iter().filter(|process| process.role == "generator");
    assert_eq!(generators.map(|process| process.node).collect::<Vec<_>>(), [0, 1]);
    assert_eq!((processes(dir.path()), data(dir.path())), (vec![], vec![]));
}

#[test]
#[ignore = "uses other programs"]
fn bench_divides_its_operations_among_hosts() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    write_loopback(dir.path(), 1);
    let at = |name: &str| dir.path().join(name).display().to_string();
    let _cluster = start(&dir.path().join("cluster"), Policy::Craft, (2, 1), |_| {});
    let workload = concat!(env!("CARGO_MANIFEST_DIR"), "/workloads/workloadd");
    let mut command = Command::new(PROGRAM);
    command.args(["bench", "--hosts", &at("hosts.toml"), "--workload", workload]);
    command.args(["--cluster", &at("cluster/cluster.toml"), "-p", "recordcount=20"]);
    command.args(["--clients", "3", "--operations", "90", "-o", &at("r.json")]);
    let (is_done, said) = run(command);
    assert!(is_done, "{said}");
    let text = fs::read_to_string(at("r.json")).unwrap();
    let report: BenchReport = serde_json::from_str(&text).unwrap();
    let done: Vec<u64> = report.phases.iter().map(|phase| phase.operations).collect();
    assert_eq!(done, [20, 90], "{said}");
    assert_eq!(data(dir.path()), Vec::<PathBuf>::new());
}

/// OpenSSH's server on every host but the first, with keys of its own.
struct Daemons(Vec<Child>);

impl Daemons {
    fn start(hosts: &Hosts) -> Option<Self> {
        let sshd = Path::new("/usr/sbin/sshd");
        if !sshd.exists() {
            missing("openssh-server is not installed");
            return None;
        }
        let at = |name: &str| hosts.dir.path().join(name).display().to_string();
        for key in ["host-key", "user-key"] {
            let mut make = Command::new("ssh-keygen");
            make.args(["-q", "-t", "ed25519", "-N", "", "-f", &at(key)]);
            assert!(make.status().unwrap().success());
        }
        // Where it has never run as a service nobody has made this one.
        fs::create_dir_all("/run/sshd").unwrap();
        let start = |name: &String| {
            let mut command = Command::new("ip");
            command.args(["netns", "exec", name]).arg(sshd).args(["-D", "-f", "/dev/null"]);
            command.args(["-p", "2222", "-h", &at("host-key"), "-o", "PidFile=none"]);
            command.args(["-o", "UsePAM=no", "-o", "StrictModes=no", "-o"]);
            command.arg(format!("AuthorizedKeysFile={}", at("user-key.pub")));
            command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
        };
        Some(Self(hosts.names[1..].iter().map(start).collect()))
    }
}

impl Drop for Daemons {
    fn drop(&mut self) {
        for daemon in &mut self.0 {
            let _ = daemon.kill();
            let _ = daemon.wait();
        }
    }
}

#[test]
#[ignore = "uses other programs"]
fn hosts_are_reached_by_ssh() {
    let Some(hosts) = Hosts::make(3) else { return };
    let Some(_daemons) = Daemons::start(&hosts) else { return };
    let dir = hosts.dir.path();
    hosts.write(&experiment("nodes = 3\ncode = \"2+1\"", 300));
    let path = dir.display();
    let ssh = |number: usize| {
        format!(
            "ssh -p 2222 -i {path}/user-key -o BatchMode=yes -o StrictHostKeyChecking=no \
             -o ConnectionAttempts=20 -o UserKnownHostsFile={path}/known 10.99.0.{number}"
        )
    };
    let mut text = fs::read_to_string(dir.join("hosts.toml")).unwrap();
    for (index, name) in hosts.names.iter().enumerate().skip(1) {
        text = text.replace(&format!("ip netns exec {name}"), &ssh(index + 1));
    }
    // The run itself is on the first host.
    text = text.replace(&format!("reach = \"ip netns exec {}\"", hosts.names[0]), "");
    fs::write(dir.join("hosts.toml"), text).unwrap();
    let mut command = Command::new("ip");
    command.args(["netns", "exec", &hosts.names[0], PROGRAM]).args(ARGUMENTS);
    command.current_dir(dir).env("TMPDIR", dir);
    let (is_done, said) = run(command);
    assert!(is_done, "{said}");
    assert_eq!(results(dir)[0].provenance.hosts.len(), 3);
    until("all are gone", || processes(dir).is_empty() && data(dir).is_empty());
}
