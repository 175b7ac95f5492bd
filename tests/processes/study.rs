//! A study of one's own, from `distkv init` to its translated chapter.

use super::start::{PROGRAM, missing, told};
use std::fs;
use std::path::Path;
use std::process::Command;

/// Runs a command in `dir`, which must end with `code`, and returns all that it printed.
fn distkv(dir: &Path, line: &str, code: i32) -> String {
    let mut command = Command::new(PROGRAM);
    command.args(line.split_whitespace()).current_dir(dir).env("TMPDIR", dir);
    let (ended, said) = told(&mut command);
    assert_eq!(ended, Some(code), "{line}: {said}");
    said
}

/// The first block of this `language` that follows `heading` on a `page` of the manual.
fn example(page: &str, heading: &str, language: &str) -> String {
    let page = fs::read_to_string(page).unwrap();
    let (_, rest) = page.split_once(heading).unwrap();
    let (_, rest) = rest.split_once(&format!("```{language}\n")).unwrap();
    rest.split("```").next().unwrap().to_owned()
}

#[test]
fn the_study_of_the_manual_is_planned() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, study) = (dir.path(), dir.path().join("my-study"));
    distkv(dir, "init my-study", 0);
    for (file, heading, language) in [
        ("study.toml", "## Choosing the sections", "toml"),
        ("my-reads.toml", "## A section of your own", "toml"),
        ("text.ftl", "## Editing or translating", "ftl"),
    ] {
        fs::write(study.join(file), example("docs/study.md", heading, language)).unwrap();
    }
    assert!(distkv(dir, "init my-study", 0).contains("study.toml: kept"));
    let plan = distkv(dir, "reproduce --experiments my-study --profile paper --dry-run", 0);
    let names = plan.lines().filter_map(|line| line.split(' ').next());
    let expected =
        ["chapter-break-even", "chapter-load", "my-reads", "chapter-ycsb", "chapter-storage"];
    assert!(names.skip(2).take(5).eq(expected), "{plan}");
    fs::write(study.join("text.ftl"), "\nrivals-storage = { $speedup }").unwrap();
    let said = distkv(dir, "reproduce --experiments my-study/study.toml --dry-run", 1);
    assert!(said.contains("text.ftl, line 2: '$speedup'"), "{said}");
}

#[test]
#[ignore = "long"]
fn the_tutorial_ends_in_a_pdf() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    let block = |heading, language| example("docs/getting-started.md", heading, language);
    let command = |heading, language| block(heading, language).replace("distkv ", "");
    distkv(dir, &command("## 2.", ""), 0);
    fs::write(dir.join("my-study/study.toml"), block("## 2.", "toml")).unwrap();
    distkv(dir, &format!("{} --set target=sim --set repeats=1", command("## 3.", "")), 0);
    assert!(distkv(dir, &command("## 4.", "sh"), 0).contains("leader's link"));
    fs::write(dir.join("thesis.tex"), block("## 5.", "latex")).unwrap();
    for is_last in [false, true] {
        let latex = Command::new("pdflatex").arg("thesis.tex").current_dir(dir).output();
        let Ok(output) = latex else { return missing("pdflatex is not installed") };
        let said = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && !(is_last && said.contains("undefined")), "{said}");
    }
}

#[test]
fn a_dry_run_names_a_figure_that_a_simulation_cannot_draw() {
    let dir = tempfile::tempdir().unwrap();
    let said = distkv(dir.path(), "reproduce --only stages,storage --set target=sim --dry-run", 0);
    assert!(said.contains("figure chapter-stages: not drawn"), "{said}");
    let study = "sections = ['stages', 'storage']\nsetting.target = 'sim'";
    fs::write(dir.path().join("study.toml"), study).unwrap();
    let said = distkv(dir.path(), "reproduce --experiments study.toml --dry-run", 0);
    assert!(said.contains("figure chapter-stages: not drawn"), "{said}");
}

#[test]
#[ignore = "long"]
fn a_study_is_drawn_again_with_its_own_setting_and_its_present_text_and_sections() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, study) = (dir.path(), dir.path().join("s"));
    let write = |name: &str, text: &str| fs::write(study.join(name), text).unwrap();
    let chapter =
        |run: &str| fs::read_to_string(dir.join(run).join("paper/evaluation.tex")).unwrap();
    distkv(dir, "init s", 0);
    write("study.toml", "sections = ['storage', 'latency']\nsetting.target = 'sim'");
    let run = "reproduce --experiments s --set repeats=1 --out r";
    let said = distkv(dir, &format!("{run} --code 4+3"), 0);
    assert!(said.contains("EC 4+3") && said.contains("seven-way replication"), "{said}");
    assert!(!chapter("r").contains("changed to") && chapter("r").contains("Results are simulated"));
    let summary = fs::read_to_string(dir.join("r/summary.md")).unwrap();
    let opening = summary.split("\n## ").next().unwrap();
    assert!(opening.contains("Results are simulated") && !opening.contains("4+2"), "{opening}");
    let said = distkv(dir, &format!("{run} --only storage"), 1);
    assert!(said.contains("chapter-latency from a run with another setting"), "{said}");
    write("study.toml", "sections = ['storage']\nsetting.code = '2+1'");
    write("text.ftl", "decimal-mark = ,\nstorage-overhead = { $of } braucht { $value }.");
    let said = distkv(dir, "plot --results r --paper", 0);
    assert!(said.contains("EC 4+3 braucht 1,8"), "{said}");
    assert!(!chapter("r").contains("chapter-latency"));
    let page = fs::read_to_string(dir.join("r/report.html")).unwrap();
    assert!(page.contains("--experiments r/definitions/s ") && !page.contains("--experiments s "));
    fs::remove_dir_all(&study).unwrap();
    fs::rename(dir.join("r"), dir.join("moved")).unwrap();
    distkv(dir, "plot --results moved --paper", 0);
    assert!(chapter("moved").contains("chapter-latency") && !chapter("moved").contains("braucht"));
}
