//! Figures and files of a run in virtual time: right ratios, early refusals, and text that stays text.

use super::start::{PROGRAM, told};
use std::fs;
use std::process::Command;
use tempfile::TempDir;

const SIZES: &str = "id = 'X'\ntitle = 'x'\nclaim = 'x'\nbaseline = 'replicate'\nrepeats = 1\n\
    [profile.quick]\n[fixed]\ntarget = 'sim'\nplacement = 'apart'\nvalue_bytes = 65536\n\
    records = 16\nrate_mbit = 200\nduration_ms = 300\n";
const FIGURE: &str = "[[figures]]\nid = 'f'\ntitle = 'x'\nx = 'loss_percent'\n";

fn reproduce(text: &str) -> (TempDir, Option<i32>, String) {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    fs::write(dir.path().join("x.toml"), text).unwrap();
    let mut command = Command::new(PROGRAM);
    command.args(["reproduce", "--experiments", "x.toml", "--out", "r"]);
    let (code, said) = told(command.current_dir(dir.path()).env("TMPDIR", dir.path()));
    (dir, code, said)
}

fn file(dir: &TempDir, name: &str) -> String {
    fs::read_to_string(dir.path().join("r").join(name)).unwrap()
}

fn cases(all: &[(&str, u8, &str)]) -> String {
    let case = |(policy, nodes, code): &(&str, u8, &str)| {
        format!("[[cases]]\npolicy = '{policy}'\nnodes = {nodes}\ncode = '{code}'\n")
    };
    all.iter().map(case).collect()
}

#[test]
fn a_ratio_is_taken_against_copies_on_as_many_nodes_or_not_at_all() {
    let cases = cases(&[
        ("replicate", 3, "2+1"),
        ("craft", 3, "2+1"),
        ("craft", 5, "3+2"),
        ("replicate", 9, "5+4"),
        ("craft", 9, "5+4"),
    ]);
    let figure = "y = 'throughput'\nseries = ['policy', 'code']\nratio = true\n";
    let (dir, code, said) = reproduce(&format!("{SIZES}{cases}{FIGURE}{figure}"));
    assert_eq!(code, Some(0), "{said}");
    let table = file(&dir, "figures/f.csv");
    let ratio = |code: &str| {
        let row = table.lines().find(|row| row.split(',').nth(1) == Some(code))?;
        row.split(',').nth(3)?.parse::<f64>().ok()
    };
    // The leader's link allows a factor of k.
    assert!(ratio("2+1").is_some_and(|ratio| (1.5..2.1).contains(&ratio)), "{table}");
    assert!(ratio("5+4").is_some_and(|ratio| (3.5..5.1).contains(&ratio)), "{table}");
    assert_eq!(ratio("3+2"), None, "{table}");
    let summary = file(&dir, "summary.md");
    assert!(summary.contains("| Replication on as many nodes | 4."), "{summary}");
    assert!([said, summary].iter().all(|text| text.contains("has 5 nodes")));
}

#[test]
fn a_figure_that_cannot_be_drawn_is_refused_before_the_first_trial() {
    let two = cases(&[("replicate", 3, "2+1"), ("craft", 3, "2+1")]);
    let apart = cases(&[("replicate", 3, "2+1"), ("craft", 5, "3+2")]);
    for (cases, figure, named) in [
        (&two, "y = 'throughput'", "differ in code and system (policy)"),
        (&two, "y = 'get_p99'\nseries = ['policy']", "get_p99"),
        (&two, "y = 'sincs_per_op'\nseries = ['policy']", "sincs_per_op"),
        (&two, "y = 'encode_speed'\nseries = ['policy']", "encode_speed"),
        (&two, "y = 'throughput'\nseries = ['policy']\nonly = { nodes = 7 }", "nodes"),
        (&apart, "y = 'throughput'\nseries = ['policy']\nratio = true", "has 5 nodes"),
    ] {
        let (dir, code, said) = reproduce(&format!("{SIZES}{cases}{FIGURE}{figure}\n"));
        assert!(code == Some(1) && said.contains(named), "{figure}: {said}");
        assert!(!dir.path().join("r/trials").exists(), "{figure}");
    }
}

#[test]
fn a_users_text_stays_text_in_every_file() {
    let text = r"=1 <b>&|, \input{x} 5% $_#";
    let head = SIZES.replace("'x'", &format!("'{text}'")).replace("replicate", "plain");
    let cases = format!("[[cases]]\nlabel = 'plain'\n[[cases]]\nlabel = '{text}'\nclients = 2\n");
    let figure = FIGURE.replace("'x'", &format!("'{text}'"));
    let more = format!("y = 'throughput'\nseries = ['label']\nx_label = '{text}'\n");
    let (dir, code, said) = reproduce(&format!("{head}{cases}{figure}{more}"));
    assert_eq!(code, Some(0), "{said}");
    for (name, escaped, active) in [
        ("report.html", "&lt;b&gt;&amp;", "<b>&"),
        ("figures/f.svg", "<path ", "<b>"),
        ("summary.md", r"&lt;b>\&\|", "<b>"),
        ("figures/f.tex", r"5\% \$\_\#", r"\input{x}"),
        ("figures/f.csv", "\"'=1 <b>", "\"=1"),
        ("trials.csv", "\"'=1 <b>", "\"=1"),
    ] {
        let content = file(&dir, name);
        // A comment of LaTeX ends with its line.
        let content =
            content.strip_prefix('%').map_or(&*content, |rest| rest.split_once('\n').unwrap().1);
        assert!(content.contains(escaped) && !content.contains(active), "{name}: {content}");
    }
}
