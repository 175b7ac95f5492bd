//! The evaluation chapter of a made-up run: its sections, numbers, threats and first screen.

use crate::folder::{Definitions, RunFolder, Wanted};
use distkv_experiment::TrialResult;
use distkv_experiment::sample::sample;
use std::fs;
use std::path::Path;
use tempfile::TempDir;

/// An experiment with the figures `ID` and `ID-latency`.
fn experiment(id: &str, keys: &str) -> String {
    format!(
        "id = '{id}'\nquestion = 'Is {id} fast?'\nbaseline = 'replicate'\nrepeats = 3\n\
         axes.policy = ['replicate', 'craft']\naxes.value_bytes = [1024, 4096]\n{keys}\n\
         [[answer]]\nname = 'speedup'\nahead = 'In {id}, EC 3+2 has {{ratio}}x the throughput.'\n\
         [[figures]]\nid = '{id}'\ntitle = 'Throughput'\nx = 'value_bytes'\ny = 'throughput'\n\
         series = ['policy']\nwidth = 'text'\npaper = true\n\
         [[figures]]\nid = '{id}-latency'\ntitle = 'Latency'\nx = 'value_bytes'\ny = 'put_p50'\n\
         series = ['policy']\n"
    )
}

/// Draws a run of the experiments with these ids and further keys. Erasure coding is twice as fast.
fn drawn(experiments: &[(&str, &str)]) -> TempDir {
    let run = tempfile::tempdir().unwrap();
    drawn_as(run.path(), experiments, 2);
    run
}

/// The same in the folder `run`. All other policies are `speedup` times as fast as replication.
pub fn drawn_as(run: &Path, experiments: &[(&str, &str)], speedup: u64) {
    let [files, trials] = ["files", "trials"].map(|name| run.join(name));
    fs::create_dir_all(&files).unwrap();
    fs::create_dir(&trials).unwrap();
    for (id, keys) in experiments {
        fs::write(files.join(format!("{id}.toml")), experiment(id, keys)).unwrap();
    }
    for experiment in Definitions::read(&files).unwrap().experiments {
        for trial in experiment.trials(1).unwrap() {
            let us = if trial.config.policy == "replicate" { 100_000 } else { 100_000 / speedup };
            let us = us + u64::from(trial.repeat) * us / 100;
            sample(&experiment.id, trial.repeat, trial.config, us).write(&trials).unwrap();
        }
    }
    let wanted = Wanted { paper: true, ..Wanted::default() };
    RunFolder::read(run, Some(&files), |_| true, &|_| ()).unwrap().draw(&wanted).unwrap();
}

/// A character for which pdflatex has no glyph, and a named result that the run lacks.
const UNUSUAL: &str = "remark = 'It is \u{6f22}.'\n\
    finding = [{ name = 'absent', at = { value_bytes = 1 }, otherwise = 'It is {ratio}x.' }]";

/// A run with the sections `chapter-loss` and `chapter-size`, and the further question `other`.
pub fn with_sections() -> TempDir {
    drawn(&[
        ("other", "order = 1"),
        ("chapter-size", &format!("section = 2\nheadline = 1\n{UNUSUAL}")),
        ("chapter-loss", "section = 1\nheadline = 2\nfixed.loss_percent = 1"),
    ])
}

fn read(run: impl AsRef<Path>, file: &str) -> String {
    fs::read_to_string(run.as_ref().join(file)).unwrap()
}

fn figure_ids(latex: &str) -> Vec<&str> {
    let lines = latex.lines();
    lines.filter_map(|line| line.strip_prefix("\\distkvgraphic{")?.strip_suffix('}')).collect()
}

fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no '{part}' in:\n{rest}")).1;
    }
}

#[test]
fn the_sections_come_first_everywhere_and_all_other_figures_are_in_the_supplement() {
    let run = with_sections();
    let evaluation = read(&run, "paper/evaluation.tex");
    assert_eq!(figure_ids(&evaluation), ["distkv-systems", "chapter-loss", "chapter-size"]);
    let label = "\\label{tab:chapter-loss}";
    assert!(read(&run, "paper/tables.tex").contains(label) && !evaluation.contains(label));
    assert_eq!(
        figure_ids(&read(&run, "paper/supplement.tex")),
        ["other", "other-latency", "chapter-loss-latency", "chapter-size-latency"]
    );
    assert_in_order(
        &evaluation,
        &["three data shards", "Threats", "packet loss (Figure~\\ref{fig:chapter-loss})"],
    );
    assert!(!evaluation.contains("Chain") && !evaluation.contains("Muhamad"), "{evaluation}");
    let numbers = read(&run, "paper/numbers.tex");
    for name in ["size/speedup", "loss/craft/4kib/ratio", "other/speedup/best"] {
        assert!(numbers.contains(&format!("{{{name}}}{{2.0\\ensuremath")), "{name}:\n{numbers}");
    }
    for file in ["report.html", "summary.md"] {
        let summary =
            "full copies. In chapter-size, EC 3+2 has 2.0x the throughput. In chapter-loss";
        let questions = ["Is chapter-loss fast?", "Is chapter-size fast?", "Is other fast?"];
        assert_in_order(&read(&run, file), &[&[summary][..], &questions].concat());
    }
    // Three trials that are 1 % apart have a standard error of 0.57 %, and t is 4.3.
    assert_in_order(&read(&run, "summary.md"), &["Precision", "chapter-loss", "\u{b1}2.5 %"]);
}

#[test]
fn a_run_without_sections_has_its_main_figures_in_the_evaluation_and_no_summary() {
    // The table of this figure must not replace the file of the same name.
    let run = drawn(&[("evaluation", "")]);
    for file in ["paper/evaluation.tex", "paper/main.tex"] {
        let text = read(&run, file);
        assert_eq!(figure_ids(&text), ["evaluation"]);
        assert!(!text.contains("evaluation.tex}"), "{text}");
    }
    assert_eq!(figure_ids(&read(&run, "paper/supplement.tex")), ["evaluation-latency"]);
    assert!(!read(&run, "report.html").contains("id=\"summary\""));
}

#[test]
fn a_section_that_compares_with_the_thesis_cites_it() {
    let keys = "section = 1\nbeside_thesis = true";
    let evaluation = read(drawn(&[("chapter-size", keys)]), "paper/evaluation.tex");
    assert_in_order(&evaluation, &["those of \\distkvthesis{}", "\\footnote{Muhamad"]);
}

#[test]
fn the_introduction_and_the_setup_describe_the_measured_cluster() {
    let keys = "section = 1\nfixed.code = '4+3'";
    let evaluation = read(drawn(&[("chapter-size", keys)]), "paper/evaluation.tex");
    let parts = ["EC~4+3 denotes", "four data shards", "seven-way replication", "{7 nodes.}"];
    assert_in_order(&evaluation, &parts);
    assert!(!evaluation.contains("3+2 denotes") && !evaluation.contains("five"), "{evaluation}");
}

#[test]
fn a_cause_is_named_only_if_the_trials_pass_its_tests() {
    let findings = "finding = [\
        { when = ['of_quorum > over_quorum'], otherwise = 'It needs {of_quorum} of {of_nodes}.' },\
        { when = ['both_network_bound'], otherwise = 'Links.', instead = 'No link, {range}x.' },\
        { otherwise = 'The bound is {of_bound}.' },\
        { where = ['of_value_bytes > 2000'], otherwise = 'Only {of_value_bytes} count.' },\
    ]";
    let findings = findings.replace("{ w", "{ over = 'policy=replicate', w");
    let text = read(drawn(&[("chapter-size", &findings)]), "summary.md");
    assert_in_order(&text, &["It needs 5 of 5 nodes. No link, 2.0x. Only 4 KiB count."]);
}

#[test]
fn the_summary_recommends_the_best_system_and_names_both_in_a_tie() {
    let keys = "part = 'Is it fast?'\n\
        situation = [{ text = 'Values of {value_bytes}', at = { value_bytes = 'highest' } }]";
    for (speedup, row) in
        [(2, ["EC 3+2 ", "Replication (5x): "]), (1, [" or ", "none clearly behind"])]
    {
        let run = tempfile::tempdir().unwrap();
        drawn_as(run.path(), &[("chapter-loss", keys), ("chapter-size", keys)], speedup);
        for file in ["summary.md", "report.html"] {
            let text = read(&run, file).replace('<', " <");
            assert_in_order(&text, &["Values of 4 KiB", row[0], row[1], "Is chapter-loss fast?"]);
        }
        let evaluation = read(&run, "paper/evaluation.tex");
        assert_eq!(evaluation.matches("{Is it fast?}{").count(), 1);
        let parts =
            ["{Systems and cost", "{Is it fast?}", "{Validation", "{Summary}", "Values of 4~KiB"];
        assert_in_order(&evaluation, &parts);
    }
}

#[test]
fn the_summary_marks_a_result_that_the_cpu_limits() {
    let keys = "situation = [{ text = 'Large values', at = { value_bytes = 'highest' } }]";
    let run = drawn(&[("chapter-loss", keys), ("chapter-size", keys)]);
    let trials = run.path().join("trials");
    for mut result in TrialResult::read_all(&trials).unwrap() {
        if result.trial.config.policy == "replicate" {
            result.phases[1].nodes[0].cpu_seconds = result.phases[1].seconds;
            result.write(&trials).unwrap();
        }
    }
    let folder = RunFolder::read(run.path(), Some(&run.path().join("files")), |_| true, &|_| ());
    folder.unwrap().draw(&Wanted::default()).unwrap();
    let summary = read(&run, "summary.md");
    let row = summary.lines().find(|line| line.starts_with("| Large values")).unwrap();
    assert!(
        row.ends_with("ops/s (CPU- or disk-bound) |") && row.matches("CPU").count() == 1,
        "{row}"
    );
}
