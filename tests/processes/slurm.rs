//! The experiments as jobs of Slurm: a cluster of several `slurmd` on loopback, in a folder of its own.
//!
//! It takes `slurmctld`, `slurmd` and `munged`. Without them the test says so and passes; with
//! `DISTKV_REQUIRE_EXTERNAL=1`, which CI sets, it fails instead.

use super::hosts::{data, experiment, processes, until};
use super::start::{PROGRAM, missing};
use distkv_experiment::TrialResult;
use std::fs::{self, File, Permissions};
use std::io::Read as _;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// Its daemons; dropped, they end, and all jobs before them.
struct Slurm {
    daemons: Vec<Child>,
    dir: TempDir,
}

impl Slurm {
    fn start(nodes: usize) -> Option<Self> {
        for program in ["/usr/sbin/munged", "/usr/sbin/slurmctld", "/usr/sbin/slurmd"] {
            if !Path::new(program).exists() {
                missing(&format!("{program} is missing: install slurm-wlm"));
                return None;
            }
        }
        let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let mut slurm = Self { daemons: Vec::new(), dir };
        slurm.write_files(nodes);
        let at = |name: &str| slurm.path(name);
        let files = ["key-file", "socket", "pid-file", "log-file", "seed-file"];
        let files = files.map(|file| format!("--{file}={}", at(&format!("munge.{file}"))));
        // Without force, munged refuses a directory that other users cannot enter, such as a home.
        let flags = ["--foreground", "--force"].map(str::to_owned);
        slurm.daemon("/usr/sbin/munged", &[&flags[..], &files[..]].concat());
        until("munged listens", || Path::new(&slurm.path("munge.socket")).exists());
        slurm.daemon("/usr/sbin/slurmctld", &["-D".to_owned()]);
        for node in 1..=nodes {
            slurm.daemon("/usr/sbin/slurmd", &["-D".to_owned(), format!("-Nn{node}")]);
        }
        until("all nodes are idle", || {
            slurm.says("sinfo", &["-ho%D %t"]) == format!("{nodes} idle")
        });
        Some(slurm)
    }

    fn path(&self, name: &str) -> String {
        self.dir.path().join(name).display().to_string()
    }

    fn write_files(&self, nodes: usize) {
        let dir = self.dir.path().display();
        let sockets = (0..=nodes).map(|_| TcpListener::bind("127.0.0.1:0").unwrap());
        let sockets: Vec<TcpListener> = sockets.collect();
        let port = |index: usize| sockets[index].local_addr().unwrap().port();
        let machine = fs::read_to_string("/proc/sys/kernel/hostname").unwrap();
        let machine = machine.trim();
        let user = Command::new("id").arg("-un").output().unwrap().stdout;
        let user = String::from_utf8(user).unwrap();
        let mut text = format!(
            "ClusterName=tried\nSlurmctldHost={machine}(127.0.0.1)\nSlurmctldPort={}\n\
             AuthInfo=socket={dir}/munge.socket,cred_expire=5\nSlurmUser={user}SlurmdUser={user}\
             StateSaveLocation={dir}/state\nSlurmdSpoolDir={dir}/spool-%n\n\
             SlurmctldPidFile={dir}/slurmctld.pid\nSlurmdPidFile={dir}/slurmd-%n.pid\n\
             CommunicationParameters=NoCtldInAddrAny,NoInAddrAny\n\
             ProctrackType=proctrack/linuxproc\nTaskPlugin=task/none\n\
             MpiDefault=none\nSelectType=select/linear\nMailProg=/bin/true\n\
             SchedulerParameters=sched_interval=1\nPartitionName=all Nodes=ALL Default=YES\n",
            port(0)
        );
        for node in 1..=nodes {
            text += &format!(
                "NodeName=n{node} NodeHostname={machine} NodeAddr=127.0.0.1 Port={}\n",
                port(node)
            );
        }
        fs::write(self.path("slurm.conf"), text).unwrap();
        fs::create_dir(self.path("state")).unwrap();
        fs::create_dir(self.path("bin")).unwrap();
        let mut key = [0; 32];
        File::open("/dev/urandom").unwrap().read_exact(&mut key).unwrap();
        fs::write(self.path("munge.key-file"), key).unwrap();
        fs::set_permissions(self.path("munge.key-file"), Permissions::from_mode(0o600)).unwrap();
        // What machines have for themselves: an address, and a folder for what is temporary.
        let shown = "[ \"$2\" != node ] || exec echo \"NodeAddr=127.0.0.${3#n} Port=1\"";
        let noted = format!("[ \"$1\" != requeue ] || echo \"$2\" >> {dir}/requeued");
        self.write_program("scontrol", &format!("{shown}\n{noted}\nexec /usr/bin/scontrol \"$@\""));
        self.write_program(
            "distkv",
            &format!(
                "export TMPDIR={dir}/tmp-$SLURM_JOB_ID\nmkdir -p \"$TMPDIR\"\nexec {PROGRAM} \"$@\""
            ),
        );
    }

    fn write_program(&self, name: &str, script: &str) {
        let path = self.path(&format!("bin/{name}"));
        fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(&path, Permissions::from_mode(0o755)).unwrap();
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        let path = format!("{}:{}", self.path("bin"), std::env::var("PATH").unwrap());
        command.current_dir(self.dir.path()).env("SLURM_CONF", self.path("slurm.conf"));
        command.env("PATH", path).env("DISK", self.dir.path()).stdin(Stdio::null());
        command
    }

    fn daemon(&mut self, program: &str, arguments: &[String]) {
        let log = self.path(&format!("log-{}", self.daemons.len()));
        let log = File::create(log).unwrap();
        let mut command = self.command(program);
        command.args(arguments).stdout(log.try_clone().unwrap()).stderr(log);
        self.daemons.push(command.spawn().unwrap());
    }

    fn says(&self, program: &str, arguments: &[&str]) -> String {
        let output = self.command(program).args(arguments).output().unwrap();
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    /// Submits the example with `options` before it, and gives the number of the job.
    fn submit(&self, options: &[&str]) -> String {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/slurm.sh");
        let mut all = vec!["--parsable", "--nodes=2", "--time=10"];
        all.extend(options);
        all.extend([script, "--experiments", "x.toml"]);
        let job = self.says("sbatch", &all);
        assert!(job.parse::<u32>().is_ok(), "'{job}'");
        job
    }

    fn until_done(&self) {
        until("no job is left", || self.says("squeue", &["-h"]).is_empty());
    }

    /// What all jobs have said.
    fn said(&self) -> String {
        let files = fs::read_dir(self.dir.path()).unwrap().map(|entry| entry.unwrap().path());
        let files = files.filter(|path| path.extension().is_some_and(|end| end == "out"));
        files.map(|path| fs::read_to_string(path).unwrap()).collect()
    }
}

impl Drop for Slurm {
    fn drop(&mut self) {
        let _ = self.command("scancel").args(["--partition=all", "--quiet"]).status();
        // Its steps end with their jobs, and not with the daemons.
        for _ in 0..100 {
            if self.says("squeue", &["-h"]).is_empty() {
                break;
            }
            std::thread::sleep(std::time::Duration::from_millis(100));
        }
        for daemon in self.daemons.iter_mut().rev() {
            let _ = daemon.kill();
            let _ = daemon.wait();
        }
    }
}

#[test]
#[ignore = "uses other programs"]
fn a_job_resumes_after_its_time_and_an_array_divides_the_trials() {
    let Some(slurm) = Slurm::start(4) else { return };
    let dir = slurm.dir.path();
    let write = |repeats: u32| {
        let text = experiment("nodes = 3\ncode = \"2+1\"", 300);
        let text = text.replace("repeats = 1", &format!("repeats = {repeats}"));
        fs::write(dir.join("x.toml"), text).unwrap();
    };
    let there = || {
        let folder = dir.join("results/slurm/trials");
        if folder.is_dir() { TrialResult::read_all(&folder).unwrap() } else { Vec::new() }
    };
    let is_whole = |count: u32| {
        let mut repeats: Vec<u32> = there().iter().map(|result| result.trial.repeat).collect();
        repeats.sort_unstable();
        let is_valid = there().iter().all(TrialResult::is_valid);
        assert!(repeats == (0..count).collect::<Vec<_>>() && is_valid, "{}", slurm.said());
    };
    write(2);
    slurm.submit(&["--array=1-2"]);
    slurm.until_done();
    is_whole(2);
    assert_eq!(slurm.said().matches("\nTrials: 1 run").count(), 2, "{}", slurm.said());
    let first = there();
    write(5);
    let job = slurm.submit(&["--array=7"]);
    until("a third result is there", || there().len() > 2);
    // As Slurm does two minutes before the job's time is up.
    slurm.says("scancel", &["--batch", "--signal=USR1", &job]);
    slurm.until_done();
    is_whole(5);
    let requeued = fs::read_to_string(dir.join("requeued")).unwrap();
    assert_eq!(requeued, format!("{job}_7\n"), "the task alone, though it has the array's number");
    assert!(first.iter().all(|result| there().contains(result)), "they are not run again");
    let said = slurm.said();
    assert!(said.contains("stopped; run the same") && !said.contains(": invalid"), "{said}");
    assert_eq!((processes(dir), data(dir)), (vec![], vec![]));
}
