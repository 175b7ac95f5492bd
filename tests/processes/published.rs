//! The published run: what the manual says of it, its appendix, and its comparison with another run.

use super::start::{PROGRAM, missing, told};
use serde_json::Value;
use std::collections::HashMap;
use std::fs;
use std::process::Command;

const RUN: &str = "results/published";

fn claims() -> Vec<Value> {
    let text = fs::read_to_string(format!("{RUN}/claims.json")).unwrap();
    let all: Vec<Value> = serde_json::from_str(&text).unwrap();
    all.into_iter().filter(|one| one["check"] != true).collect()
}

/// The numbers in the table row of `page` that begins with `name`, as they are written.
fn table_row(page: &str, name: &str) -> Vec<String> {
    let text = fs::read_to_string(page).unwrap();
    let row = text.lines().find_map(|line| line.strip_prefix(&format!("| {name} | "))).unwrap();
    row.trim_end_matches(" |").split(" | ").map(String::from).collect()
}

/// The value of the point of `figure` that has all `conditions`.
fn value_in_figure(figure: &str, conditions: &[(&str, &str)]) -> f64 {
    let text = fs::read_to_string(format!("{RUN}/figures/{figure}.csv")).unwrap();
    let (header, rows) = text.split_once('\n').unwrap();
    let row = rows
        .lines()
        .map(|row| header.split(',').zip(row.split(',')).collect::<HashMap<_, _>>())
        .find(|row| conditions.iter().all(|(name, value)| row[name] == *value));
    let row = row.unwrap_or_else(|| panic!("{figure} has no row with {conditions:?}"));
    row["value"].parse().unwrap()
}

fn assert_rounded_from(cells: &[String], values: &[f64]) {
    assert_eq!(cells.len(), values.len(), "{cells:?}");
    for (cell, value) in cells.iter().zip(values) {
        let digits = cell.split_once('.').map_or(0, |(_, fraction)| fraction.len());
        assert_eq!(*cell, format!("{value:.digits$}"), "{cells:?}");
    }
}

#[test]
fn the_table_of_choices_is_from_the_summary_of_the_run() {
    let summary = fs::read_to_string(format!("{RUN}/summary.md")).unwrap();
    let page = fs::read_to_string("docs/results.md").unwrap();
    let table = page.lines().skip_while(|line| !line.starts_with("| Situation and goal |"));
    let rows: Vec<&str> = table.skip(2).take_while(|line| !line.is_empty()).collect();
    assert!(!rows.is_empty());
    for row in rows {
        assert!(summary.contains(row), "{row}");
    }
}

#[test]
fn the_table_of_the_readme_is_that_of_the_run() {
    for (name, figure, condition) in [
        (
            "Peak writes per second (16 KiB values, 50 Mbit/s per node)",
            "chapter-codes",
            ("write_to", "leader"),
        ),
        ("Bytes stored per byte of data", "chapter-storage", ("quantity", "")),
    ] {
        let systems = [("replicate", "1+4"), ("craft", "2+3"), ("craft", "3+2")];
        let values = systems.map(|(policy, code)| {
            let point = [("policy", policy), ("code", code), ("source", "measured"), condition];
            value_in_figure(figure, &point)
        });
        assert_rounded_from(&table_row("README.md", name), &values);
    }
}

#[test]
fn the_captions_of_a_question_of_agreement_name_no_winner() {
    for (experiment, statistics) in
        [("kernel-links", "a single trial"), ("other-stores", "confidence intervals")]
    {
        let dir = tempfile::tempdir().unwrap();
        let plot = ["plot", "--paper", "--results", RUN, "--only", experiment, "--out"];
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
fn the_appendix_has_two_pages_with_the_command_and_every_claim() {
    let dir = tempfile::tempdir().unwrap();
    let plot = ["plot", "--paper", "--results", RUN, "--out"];
    let (code, said) = told(Command::new(PROGRAM).args(plot).arg(dir.path()));
    assert_eq!(code, Some(0), "{said}");
    let text = fs::read_to_string(dir.path().join("paper/appendix.tex")).unwrap().replace("{}", "");
    for part in ["logical cores", "reproduce --profile paper", "slow-disk-throughput"] {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
    assert!(!text.contains("unknown"), "{text}");
    // The predictions about sections have points of their own, which no figure shows.
    assert_eq!(text.matches("& none").count(), 26, "{text}");
    assert!(claims().iter().all(|claim| text.contains(claim["name"].as_str().unwrap())));
    let mut latex = Command::new("pdflatex");
    latex.args(["-halt-on-error", "appendix.tex"]).current_dir(dir.path().join("paper"));
    let Ok(output) = latex.output() else { return missing("pdflatex is not installed") };
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(said.contains("appendix.pdf (2 pages") && !said.contains("Overfull"), "{said}");
}
