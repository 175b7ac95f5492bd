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

fn table_of_claims() -> String {
    let row = |claim: &Value| {
        let [name, threshold, outcome] =
            ["name", "threshold", "outcome"].map(|key| claim[key].as_str().unwrap());
        let [ratio, low, high] = [&claim["ratio"], &claim["corrected"][0], &claim["corrected"][1]]
            .map(|number| number.as_f64().map_or("none".to_owned(), |of| format!("{of:.2}")));
        let (pairs, outcome) = (&claim["pairs"], outcome.replace('_', " "));
        let interval = if low == "none" { low } else { format!("{low}-{high}") };
        format!("| `{name}` | {threshold} | {ratio} | {interval} | {pairs} | {outcome} |\n")
    };
    "| Claim | Threshold | Ratio | Interval | Pairs | Verdict |\n\
     | --- | --- | ---: | ---: | ---: | --- |\n"
        .to_owned()
        + &String::from_iter(claims().iter().map(row))
}

#[test]
fn the_published_table_of_claims_is_that_of_the_run() {
    const PAGE: &str = "docs/results.md";
    const START: &str = "<!-- generated: verdicts -->\n";
    let old = fs::read_to_string(PAGE).unwrap();
    let (before, rest) = old.split_once(START).unwrap();
    let after = &rest[rest.find("<!-- end -->").unwrap()..];
    let new = format!("{before}{START}{}\n{after}", table_of_claims());
    if std::env::var_os("DISTKV_WRITE_SCHEMA").is_some() {
        return fs::write(PAGE, new).unwrap();
    }
    assert!(old == new, "{PAGE} is out of date: run this with DISTKV_WRITE_SCHEMA=1");
}

#[test]
fn the_page_of_results_shows_every_main_figure() {
    let page = fs::read_to_string("docs/results.md").unwrap();
    let folders = ["figures", "backends/figures"].map(|folder| format!("{RUN}/{folder}"));
    let files = folders.iter().flat_map(|folder| fs::read_dir(folder).unwrap());
    let files = files.map(|file| file.unwrap().path().display().to_string());
    let figures = Vec::from_iter(files.filter(|file| file.ends_with(".svg")));
    assert!(figures.len() == 20 && figures.iter().all(|file| page.contains(file)), "{figures:?}");
    let readme = fs::read_to_string("README.md").unwrap();
    assert!(figures.iter().any(|file| readme.contains(file)), "README.md shows no figure");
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
        for cell in row.trim_end_matches(" |").split(" | ") {
            let words = cell.replace(" (", &format!(" points at {rate} (ratios of "));
            assert!(said.contains(&words), "{words} is not in:\n{said}");
        }
    }
}

#[test]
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
    assert!(code == Some(2) && said.contains("no claim in common"), "{said}");
}

#[test]
#[ignore = "long"]
fn the_appendix_has_two_pages_with_the_command_and_a_figure_for_each_claim() {
    let dir = tempfile::tempdir().unwrap();
    let plot = ["plot", "--paper", "--results", RUN, "--out"];
    let (code, said) = told(Command::new(PROGRAM).args(plot).arg(dir.path()));
    assert_eq!(code, Some(0), "{said}");
    let text = fs::read_to_string(dir.path().join("paper/appendix.tex")).unwrap().replace("{}", "");
    for part in ["logical cores", "reproduce --profile paper", "e1-gain (Fig. 1)", "e19-p99"] {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
    // The folder has moved, so the command names the experiments of which it has copies.
    assert!(text.contains("--only value-size,") && text.contains("rivals"), "{text}");
    assert!(["unknown", "& none"].iter().all(|part| !text.contains(part)), "{text}");
    assert!(claims().iter().all(|claim| text.contains(claim["name"].as_str().unwrap())));
    let mut latex = Command::new("pdflatex");
    latex.args(["-halt-on-error", "appendix.tex"]).current_dir(dir.path().join("paper"));
    let Ok(output) = latex.output() else { return missing("pdflatex is not installed") };
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(said.contains("appendix.pdf (2 pages") && !said.contains("Overfull"), "{said}");
}
