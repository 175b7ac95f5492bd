//! Every command of the manual is run: page by page and in order, in a folder like a reader's.

use super::shell::Shell;
use super::start::{PROGRAM, missing};
use distkv_store::node::launcher::reserve;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::process::Command;

/// A part of a command, what replaces it, and why. A command is not run if nothing does.
const CHANGES: [(&str, Option<&str>, &str); 18] = [
    ("docker ", None, "needs an engine and a registry"),
    ("distkv sweep", Some("distkv sweep --dry-run"), "takes five minutes; sweep.rs runs one"),
    ("cargo run --release -- reproduce", Some("distkv reproduce --dry-run"), "takes 12 minutes"),
    ("cargo ", None, "builds for minutes, or runs this test; client.rs runs the examples"),
    ("scripts/package.sh", None, "builds the program"),
    (
        "distkv reproduce --profile paper",
        Some("distkv reproduce --dry-run --profile paper"),
        "takes hours",
    ),
    ("distkv plot --results", None, "needs a run; published.rs draws one"),
    ("--rate 1000000 --duration 5", Some("--rate 1000 --duration 1"), "needs a free machine"),
    ("sudo ", None, "changes the machine"),
    ("--plant", None, "has to fail, which tests/simulated/seeds.rs checks"),
    ("--seeds 1000", Some("--seeds 5"), "takes minutes"),
    ("--duration 10", Some("--duration 1 -p recordcount=100"), "takes 10 s"),
    ("distkv reproduce --only", Some("distkv reproduce --dry-run --only"), "takes minutes"),
    ("distkv reproduce --code", Some("distkv reproduce --dry-run --code"), "takes minutes"),
    (
        "distkv reproduce --experiments",
        Some("distkv reproduce --dry-run --experiments"),
        "takes minutes; study.rs runs the tutorial",
    ),
    ("distkv compare", None, "needs a run; published.rs compares one"),
    ("pdflatex", None, "needs a run; study.rs compiles the tutorial"),
    ("redis-cli -h 10.0.0.9", Some("redis-cli -u redis://10.0.0.9:6379"), "has a port of its own"),
];

/// What the reader of a page has done before.
const BEFORE: [(&str, &[&str]); 3] = [
    ("docs/generator.md", &["distkv cluster --nodes 3 --proxy 127.0.0.1:6379"]),
    (
        "docs/operating.md",
        &[
            "distkv cluster --nodes 3",
            "distkv kv put hello world",
            "ln -s distkv-cluster/cluster.toml .",
            "distkv node --cluster cluster.toml --id 3 --address 10.0.0.4:7400 --data node-3",
            "distkv node --cluster cluster.toml --id 4 --address 10.0.0.5:7400 --data node-4",
            "distkv cluster --nodes 1 --data new",
        ],
    ),
    ("docs/proxy.md", &["ln -s distkv-cluster/cluster.toml .", "echo secret > password"]),
];

#[test]
#[ignore = "long"]
fn every_command_of_the_manual_works() {
    let folders = ["docs", "docs/internals"].map(|folder| std::fs::read_dir(folder).unwrap());
    let pages = folders.into_iter().flatten().map(|page| page.unwrap().path());
    let pages = pages.filter(|page| page.extension().is_some_and(|end| end == "md"));
    let mut used = BTreeSet::new();
    for page in pages.chain(["README.md".into()]) {
        run(&page.display().to_string(), &mut used);
    }
    for (part, ..) in CHANGES {
        assert!(used.contains(part), "no command of the manual has '{part}' any more");
    }
}

/// Runs the commands of a page. `used` gets the parts that were found in them.
fn run(page: &str, used: &mut BTreeSet<&str>) {
    let commands = commands(&std::fs::read_to_string(page).unwrap());
    if commands.is_empty() {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    // The two directories are of stopped nodes.
    let files = ["experiments", "workloads", "tests/released/node-0", "tests/released/node-2"];
    let copied = Command::new("cp").arg("-r").args(files).arg(dir.path()).status().unwrap();
    assert!(copied.success());
    let mut shell = Shell::new(dir.path(), Path::new(PROGRAM).parent().unwrap());
    let mut addresses = BTreeMap::new();
    let before = BEFORE.iter().filter(|(of, _)| *of == page).flat_map(|(_, before)| *before);
    let before = before.map(|command| (0, (*command).to_owned()));
    for (line, command) in before.chain(commands) {
        let Some(command) = changed(command, used) else { continue };
        let command = of_this_machine(&command, &mut addresses);
        assert!(!command.contains("10.0.0."), "{page}:{line} is for other machines: {command}");
        match shell.run(&command) {
            Ok(_) => {}
            Err((Some(127), said)) if !command.starts_with("distkv ") => missing(&said),
            Err((code, said)) => {
                panic!("{page}:{line}: {command}\nended with exit code {code:?}:\n{said}")
            }
        }
    }
}

/// The commands in the fenced blocks that name no language, each with its line.
fn commands(page: &str) -> Vec<(usize, String)> {
    let mut found: Vec<(usize, String)> = Vec::new();
    let (mut block, mut is_continued) = (None, false);
    for (at, line) in page.lines().enumerate() {
        if let Some(language) = line.trim().strip_prefix("```") {
            block = if block.is_none() { Some(language) } else { None };
        } else if block == Some("") {
            match found.last_mut() {
                Some((_, command)) if is_continued => *command += &format!("\n{line}"),
                Some(_) | None => found.push((at + 1, line.to_owned())),
            }
            is_continued = line.ends_with('\\');
        }
    }
    found
}

/// The command with its [`CHANGES`]; `None` if it is not run.
fn changed(mut command: String, used: &mut BTreeSet<&str>) -> Option<String> {
    for (part, instead, _) in CHANGES {
        if command.contains(part) {
            used.insert(part);
            command = command.replace(part, instead?);
        }
    }
    Some(command)
}

/// The command with a free address of this machine in place of each one in it.
fn of_this_machine(command: &str, addresses: &mut BTreeMap<String, SocketAddr>) -> String {
    let is_other = |letter: char| !letter.is_ascii_digit() && letter != '.' && letter != ':';
    let mut changed = command.to_owned();
    for address in command.split(is_other).filter(|part| part.parse::<SocketAddr>().is_ok()) {
        let own = addresses.entry(address.to_owned()).or_insert_with(free_address);
        changed = changed.replace(address, &own.to_string());
    }
    changed
}

/// An address that is free for a node (UDP) and for a load balancer (TCP).
fn free_address() -> SocketAddr {
    loop {
        let held = reserve(Ipv4Addr::LOCALHOST.into()).unwrap();
        let address = held.local_addr().unwrap();
        if TcpListener::bind(address).is_ok() {
            return address;
        }
    }
}
