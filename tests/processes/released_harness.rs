//! Results of the harness from commits c588f4ba and 19aa13a3 still work.
//!
//! The first ran `x.toml` in `tests/released/labelled`. Its results have parameters and a workload
//! as JSON behind their labels. `results-budget` has some trials of the run that it published.

use super::released::released;
use super::start::{PROGRAM, told};
use super::sweep::Folder;
use distkv_experiment::TrialResult;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

#[test]
fn stored_trials_keep_their_ids_when_they_are_written_with_plain_fields() {
    for run in [released("labelled"), released("results-budget")] {
        let results = TrialResult::read_all(&run.join("trials")).unwrap();
        assert!(results.iter().any(|result| result.trial.config.rest_ms > 0), "from a label");
        for TrialResult { id, trial, .. } in results {
            let written = json!(trial);
            assert!(!written["config"]["label"].as_str().unwrap().contains('\n'), "{id}");
            for (name, value) in trial.config.by_name() {
                assert_eq!(written["config"][&name], value, "{name} of {id}");
            }
            assert_eq!(trial, serde_json::from_str(&written.to_string()).unwrap());
            assert_eq!(trial.id(), id);
        }
    }
}

#[test]
fn a_run_with_parameters_behind_its_labels_resumes_and_keeps_its_cells() {
    let old = released("labelled");
    let folder = Folder::with("x.toml", &fs::read_to_string(old.join("x.toml")).unwrap());
    fs::create_dir_all(folder.0.path().join("r/trials")).unwrap();
    for (from, to) in [("workload", "workload"), ("trials/all.json.gz", "r/trials/all.json.gz")] {
        fs::copy(old.join(from), folder.0.path().join(to)).unwrap();
    }
    for tally in ["Trials: 2 run, 2 reused.", "Trials: 4 reused."] {
        let said = folder.run("reproduce --experiments x.toml --out r --set repeats=2 --keep", 0);
        assert!(said.contains(tally), "{said}");
    }
    let table = folder.read("r/trials.csv");
    for row in fs::read_to_string(old.join("trials.csv")).unwrap().lines() {
        // These trials have too few operations for their high percentiles, which are now left out.
        let is_kept = |((old, new), name): ((&str, &str), &str)| {
            old == new || new.is_empty() && name.contains("_p99")
        };
        let is_it =
            |new: &str| row.split(',').zip(new.split(',')).zip(table.split(',')).all(is_kept);
        assert!(table.lines().any(is_it), "{row}\n{table}");
    }
}

#[test]
fn a_run_of_version_0_1_1_is_redrawn_with_all_its_files_and_numbers() {
    is_redrawn_whole("direct-reads/results");
}

#[test]
fn a_run_of_version_0_1_2_is_redrawn_with_all_its_files_and_numbers() {
    is_redrawn_whole("load-curves/results");
}

#[test]
fn the_appendix_repeats_experiments_that_are_no_longer_built_in_from_their_copies() {
    let out = tempfile::tempdir().unwrap();
    let mut plot = Command::new(PROGRAM);
    plot.args(["plot", "--paper", "--results"]).arg(released("load-curves/results"));
    let (code, said) = told(plot.arg("--out").arg(out.path()));
    assert_eq!(code, Some(0), "{said}");
    let text = fs::read_to_string(out.path().join("paper/appendix.tex")).unwrap().replace("{}", "");
    assert!(text.contains("definitions/experiments --seed 1"), "{text}");
}

fn is_redrawn_whole(run: &str) {
    let (old, new) = (released(run), tempfile::tempdir().unwrap());
    let mut plot = Command::new(PROGRAM);
    let (code, said) =
        told(plot.args(["plot", "--results"]).arg(&old).arg("--out").arg(new.path()));
    assert_eq!(code, Some(0), "{said}");

    let read = |dir: &Path, name: &Path| fs::read_to_string(dir.join(name)).unwrap();
    for figure in fs::read_dir(old.join("figures")).unwrap() {
        let name = Path::new("figures").join(figure.unwrap().file_name());
        let [before, now] = [&old, new.path()].map(|dir| read(dir, &name));
        assert!(now.starts_with(before.lines().next().unwrap()), "{}:\n{now}", name.display());
    }
    let [before, now] = [&old, new.path()]
        .map(|dir| serde_json::from_str::<Value>(&read(dir, Path::new("results.json"))).unwrap());
    let has_peak = |point: &Value| point["peak"]["ops_per_s"]["value"].is_number();
    assert!(before["points"].as_array().unwrap().iter().any(has_peak), "{before}");
    assert_contains(&now, &before, "results.json");
}

/// Asserts that `new` has every value of `old` at the same path. Only notes may be reworded.
fn assert_contains(new: &Value, old: &Value, path: &str) {
    match old {
        Value::Object(fields) => {
            for (name, value) in fields.iter().filter(|(name, _)| *name != "notes") {
                assert_contains(&new[name], value, &format!("{path}/{name}"));
            }
        }
        Value::Array(items) => {
            assert_eq!(new.as_array().map(Vec::len), Some(items.len()), "{path}");
            for (index, item) in items.iter().enumerate() {
                assert_contains(&new[index], item, &format!("{path}/{index}"));
            }
        }
        // The order of a sum may change its last digit.
        Value::Number(number) => {
            let (old, new) = (number.as_f64().unwrap(), new.as_f64().expect(path));
            assert!((new - old).abs() <= 1e-12 * old.abs(), "{path}: {new} was {old}");
        }
        _ => assert_eq!(new, old, "{path}"),
    }
}
