//! The archive that `scripts/package.sh` makes, on a machine without Rust.

use super::shell::Shell;
use super::start::PROGRAM;
use std::process::Command;

#[test]
fn the_archive_is_complete_and_its_program_works() {
    let dir = tempfile::tempdir().unwrap();
    let mut package = Command::new("scripts/package.sh");
    let packed = package.arg(dir.path()).env("PROGRAM", PROGRAM).output().unwrap();
    assert!(packed.status.success(), "{packed:?}");
    let mut shell = Shell::new(dir.path(), &dir.path().join("unpacked/bin"));
    let [.., found] = [
        "mkdir unpacked",
        "tar -xzf distkv-*.tar.gz -C unpacked --strip-components=1",
        "ls unpacked/{bin/distkv,man/man1/distkv-cluster.1,completions/distkv.bash}",
        "ls unpacked/{experiments/chapter-value-size.toml,workloads/workloada,docs/operating.md}",
        "ls unpacked/{LICENSE-MIT,LICENSE-APACHE,src/report/fonts/LICENSE-DejaVu.txt}",
        "grep '^tokio 1.* MIT$' unpacked/LICENSE-LIBRARIES.txt",
        "grep 'Copyright (c) Tokio Contributors' unpacked/LICENSE-LIBRARIES.txt",
        "distkv --version",
        "distkv plot --results unpacked/results/published --only other-stores --out drawn",
        "distkv cluster --nodes 3",
        "distkv kv put hello world",
        "distkv kv get hello",
    ]
    .map(|command| {
        let ended = shell.run(command);
        ended.unwrap_or_else(|(code, said)| panic!("{command}: exit code {code:?}\n{said}"))
    });
    assert_eq!(found, "world");
}
