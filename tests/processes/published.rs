//! The published run: what the manual says of it, its appendix, and its comparison with another run.

use super::start::{PROGRAM, missing, told};
use serde_json::Value;
use std::fs;
use std::process::Command;

const RUN: &str = "results/published";

fn claims() -> Vec<Value> {
    let text = fs::read_to_string(format!("{RUN}/claims.json")).unwrap();
    let all: Vec<Value> = serde_json::from_str(&text).unwrap();
    all.into_iter().filter(|one| one["check"] != true).collect()
}

#[test]
fn the_published_table_of_the_rivals_is_that_of_the_run() {
    let page = fs::read_to_string("docs/results.md").unwrap();
    let numbers = fs::read_to_string(format!("{RUN}/figures/e23-rivals.csv")).unwrap();
    let head: Vec<&str> = numbers.lines().next().unwrap().split(',').collect();
    let value = head.iter().position(|name| *name == "value").unwrap();
    let columns = ["puts_per_s", "put_at_1_ms", "put_at_20_ms", "reads_per_s", "sent_per"];
    for (name, label) in [
        ("Replication (5x)", "5 copies"),
        ("Replication (3x)", "3 copies"),
        ("Chain replication (5x)", "chain"),
        ("Replication (5x), any-node writes", "5 copies via any node"),
        ("EC 3+2", "coded 3+2"),
        ("EC 3+2, any-node writes, direct reads", "coded 3+2 via any node"),
    ] {
        let row = page.lines().find_map(|line| line.strip_prefix(&format!("| {name} | "))).unwrap();
        let cells = Vec::from_iter(row.trim_end_matches(" |").split(" | "));
        assert_eq!(cells.len(), columns.len(), "{row}");
        for (cell, quantity) in cells.into_iter().zip(columns) {
            let mut rows = numbers.lines().map(|line| Vec::from_iter(line.split(',')));
            let row = rows.find(|row| row[0].starts_with(quantity) && row[1] == label).unwrap();
            let measured: f64 = row[value].parse().unwrap();
            let digits = cell.split_once('.').map_or(0, |(_, fraction)| fraction.len());
            assert_eq!(cell, format!("{measured:.digits$}"), "{name}: {quantity}");
        }
    }
}

#[test]
fn the_published_table_of_the_kernels_links_follows_from_its_trials() {
    let dir = tempfile::tempdir().unwrap();
    let plot = ["plot", "--results", &format!("{RUN}/kernel-links"), "--out"];
    let (code, said) = told(Command::new(PROGRAM).args(plot).arg(dir.path()));
    assert_eq!(code, Some(0), "{said}");
    let page = fs::read_to_string("docs/results.md").unwrap().replace("1,000", "1000");
    for rate in ["10 Mbit/s", "200 Mbit/s", "1000 Mbit/s"] {
        let row = page.lines().find_map(|line| line.strip_prefix(&format!("| {rate} | "))).unwrap();
        // A cell reads "14 of 15 (0.98 to 1.12)", and the answer has a row for each metric.
        let cells = row.trim_end_matches(" |").split(" | ").map(|cell| {
            let words = Vec::from_iter(cell.split([' ', '(', ')']).filter(|word| !word.is_empty()));
            [words[2], words[0], words[3], words[5]].join(" ")
        });
        let rows = said.lines().filter_map(|line| line.split_once(&format!(", {rate} ")));
        let rows = rows.map(|(_, numbers)| Vec::from_iter(numbers.split_whitespace()).join(" "));
        assert_eq!(Vec::from_iter(cells), Vec::from_iter(rows), "{said}");
    }
}

#[test]
fn the_captions_of_a_question_of_agreement_name_no_winner() {
    for (folder, statistics) in
        [("kernel-links", "a single trial"), ("other-stores", "confidence intervals")]
    {
        let dir = tempfile::tempdir().unwrap();
        let plot = ["plot", "--paper", "--results", &format!("{RUN}/{folder}"), "--out"];
        let (code, said) = told(Command::new(PROGRAM).args(plot).arg(dir.path()));
        assert_eq!(code, Some(0), "{said}");
        let text = fs::read_to_string(dir.path().join("paper/main.tex")).unwrap();
        assert!(text.contains("\\caption[") && text.contains(statistics), "{text}");
        let text: String = text.lines().filter(|line| line.starts_with("\\caption[")).collect();
        for judgement in [" won ", "best", "agree", "gains"] {
            assert!(!text.contains(judgement), "{judgement} is in:\n{text}");
        }
    }
}

#[test]
#[ignore = "long"]
fn compare_names_the_claim_that_a_run_has_not_reproduced() {
    let dir = tempfile::tempdir().unwrap();
    let compare = |rows: &[Value], options: &[&str]| {
        fs::write(dir.path().join("claims.json"), Value::from(rows).to_string()).unwrap();
        told(Command::new(PROGRAM).args(["compare", "--claims", RUN]).arg(dir.path()).args(options))
    };
    let mut rows = claims();
    let (code, said) = compare(&rows, &[]);
    assert!(
        code == Some(0) && said.contains(&format!("15 %: {} reproduced.", rows.len())),
        "{said}"
    );
    (rows[0]["ratio"], rows[0]["interval"]) = (2.2.into(), [2.1, 2.3].into());
    let (code, said) = compare(&rows, &[]);
    assert!(code == Some(1) && said.contains("NOT reproduced  large-puts"), "{said}");
    assert_eq!(compare(&rows, &["--tolerance", "50%"]).0, Some(0));
    let (code, said) = compare(&[], &[]);
    assert!(code == Some(2) && said.contains("no prediction in common"), "{said}");
}

#[test]
#[ignore = "long"]
fn the_appendix_has_two_pages_with_the_command_and_a_figure_for_each_claim() {
    let dir = tempfile::tempdir().unwrap();
    let plot = ["plot", "--paper", "--results", RUN, "--out"];
    let (code, said) = told(Command::new(PROGRAM).args(plot).arg(dir.path()));
    assert_eq!(code, Some(0), "{said}");
    let text = fs::read_to_string(dir.path().join("paper/appendix.tex")).unwrap().replace("{}", "");
    for part in ["logical cores", "reproduce --profile paper", "e1-gain (Fig. 2)", "e19-p99"] {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
    // The folder has moved, so the command names the experiments of which it has copies.
    assert!(text.contains("--only value-size,") && text.contains("rivals"), "{text}");
    assert!(!text.contains("unknown"), "{text}");
    // The figure of the baselines is at 50 Mbit/s, and four predictions are about 200 Mbit/s.
    assert_eq!(text.matches("& none").count(), 4, "{text}");
    assert!(claims().iter().all(|claim| text.contains(claim["name"].as_str().unwrap())));
    let mut latex = Command::new("pdflatex");
    latex.args(["-halt-on-error", "appendix.tex"]).current_dir(dir.path().join("paper"));
    let Ok(output) = latex.output() else { return missing("pdflatex is not installed") };
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(said.contains("appendix.pdf (2 pages") && !said.contains("Overfull"), "{said}");
}
