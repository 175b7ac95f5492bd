//! Tests of a run's folder: its definitions, its verdicts, and its report while it runs.

use super::*;
use crate::analysis::predictions::{Claims, Decided};
use crate::model::RunState;
use distkv_experiment::sample::sample;
use distkv_experiment::spec::{BUILT_IN, BUILT_IN_PRICES};
use distkv_experiment::{Plan, Request, Trial, TrialConfig};
use std::collections::BTreeSet;

/// A folder with one result for each of `experiments`.
fn run_of(experiments: &[&str]) -> tempfile::TempDir {
    let run = tempfile::tempdir().unwrap();
    std::fs::create_dir(run.path().join("definitions")).unwrap();
    std::fs::create_dir(run.path().join("trials")).unwrap();
    for id in experiments {
        sample(id, 0, TrialConfig::default(), 900).write(&run.path().join("trials")).unwrap();
    }
    run
}

fn built_in() -> Definitions {
    Definitions::read(Path::new("no-such-folder")).unwrap()
}

fn plan(out: &Path, only: &str, change: impl FnOnce(&mut Request)) -> Plan {
    let mut request = Request::new("paper");
    (request.out, request.only) = (Some(out.to_owned()), vec![only.to_owned()]);
    change(&mut request);
    Plan::new(request, |_| false, &|_| ()).unwrap()
}

#[test]
fn claims_of_experiments_without_results_are_left_out_and_counted() {
    let built_in = Claims::built_in().unwrap();
    let decided_from = |experiments: &[&str]| {
        let run = run_of(experiments);
        let tables = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap().decide();
        let json = std::fs::read_to_string(run.path().join("claims.json")).unwrap();
        (tables.unwrap(), serde_json::from_str::<Vec<Decided>>(&json).unwrap().len())
    };
    let all = &built_in.claims;
    let ([claims, checks], count) = decided_from(&["E1"]);
    assert_eq!(count, all.iter().filter(|claim| claim.experiment == "E1").count());
    for (text, is_check) in [(claims, false), (checks, true)] {
        let others = all.iter().filter(|claim| claim.experiment != "E1");
        let others = others.filter(|claim| claim.check == is_check).count();
        let last = format!("|\n\nLeft out, because this run has no results for them: {others}.\n");
        assert!(text.ends_with(&last), "{text}");
    }
    let ids: Vec<&str> = all.iter().map(|claim| claim.experiment.as_str()).collect();
    let (tables, count) = decided_from(&ids);
    assert_eq!(count, all.len());
    assert!(tables.iter().all(|text| text.ends_with("|\n")), "{tables:?}");
    let ([claims, _], count) = decided_from(&["E20"]);
    assert!(count == 0 && claims.starts_with("Left out, "), "{claims}");
}

#[test]
fn prices_of_the_user_take_the_place_of_those_built_in() {
    let folder = tempfile::tempdir().unwrap();
    let currency = || Definitions::prices_at(folder.path()).unwrap().currency;
    assert_eq!(currency(), "USD");
    std::fs::create_dir(folder.path().join("claims")).unwrap();
    let own = BUILT_IN_PRICES.replace("USD", "EUR");
    std::fs::write(folder.path().join("claims/prices.toml"), own).unwrap();
    assert_eq!(currency(), "EUR");
}

#[test]
fn the_usual_files_come_first_and_a_figure_of_another_file_gets_an_id_of_its_own() {
    let run = run_of(&["E1"]);
    let mine = run.path().join("mine");
    std::fs::create_dir_all(mine.join("claims")).unwrap();
    let prices = BUILT_IN_PRICES.replace("USD", "EUR");
    std::fs::write(mine.join("claims/prices.toml"), prices).unwrap();
    let text = BUILT_IN
        .iter()
        .find(|file| file.0.ends_with("noise-floor.toml"))
        .unwrap()
        .1
        .replacen("id = \"AA\"", "id = \"MINE\"", 1);
    std::fs::write(mine.join("aa.toml"), text).unwrap();
    sample("MINE", 0, TrialConfig::default(), 900).write(&run.path().join("trials")).unwrap();
    let own = vec![("--experiments".to_owned(), mine.display().to_string())];
    let state = RunState { options: [("MINE".to_owned(), own)].into(), unfinished: None };
    state.write(run.path()).unwrap();
    let input = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap().definitions;
    assert_eq!(input.prices.currency, "USD");
    assert_eq!(input.claims.claims.len(), Claims::built_in().unwrap().claims.len());
    let has_figure = |id: &str, figure: &str| {
        let mut all = input.experiments.iter();
        all.any(|one| one.id == id && one.figures.iter().any(|spec| spec.id == figure))
    };
    assert!(has_figure("AA", "aa-throughput") && has_figure("MINE", "MINE-aa-throughput"));
}

#[test]
fn every_claim_has_a_name_of_its_own_which_its_verdict_shows() {
    let run = run_of(&["E1"]);
    let folder = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap();
    let Definitions { claims, wordings, .. } = &folder.definitions;
    assert_eq!(
        BTreeSet::from_iter(wordings.values().flat_map(|wording| &wording.name)).len(),
        claims.claims.len()
    );
    assert!(folder.decide().unwrap()[0].contains(" per node (large-puts) | E1 |"));
    let json = std::fs::read_to_string(run.path().join("claims.json")).unwrap();
    assert!(json.contains("\"name\": \"large-puts\""), "{json}");
}

#[test]
fn a_page_is_there_before_the_run_is_over_and_says_how_far_it_is() {
    let out = run_of(&["E1"]);
    let mut plan = plan(out.path(), "value-size", |_| ());
    let done = plan.existing[0].trial.clone();
    plan.trials = [0, 1].map(|repeat| Trial { repeat, ..done.clone() }).into();
    let defined = built_in();
    let mut run = LiveReport::begin(&plan, &defined).unwrap();
    run.next_drawing = std::time::Instant::now();
    run.draw_if_due();
    let page = || std::fs::read_to_string(out.path().join("report.html")).unwrap();
    assert!(page().contains("Under way: 1 of 2 trials are there, 50 %."));
    run.end(true).unwrap();
    assert!(page().contains("Stopped: 1 of 2 trials are there, 50 %."));
    let unfinished = RunState::read(out.path()).unwrap().unfinished.unwrap();
    assert!(unfinished.experiments.iter().eq(["E1"]));
    run.end(false).unwrap();
    let state = RunState::read(out.path()).unwrap();
    assert!(state.unfinished.is_none() && state.options.keys().eq(["E1"]), "{state:?}");
}

#[test]
fn options_that_select_some_points_leave_those_of_the_whole_experiment() {
    let out = tempfile::tempdir().unwrap();
    let stored_after = |sets: &[&str], claim_repeats: u32| {
        let plan = plan(out.path(), "ycsb", |request| {
            request.set = sets.iter().map(ToString::to_string).collect();
            request.claim_repeats = Some(claim_repeats);
        });
        LiveReport::begin(&plan, &built_in()).unwrap();
        let stored = RunState::read(out.path()).unwrap().options["E8"].clone();
        let shown =
            stored.into_iter().filter(|one| ["--set", "--claim-repeats"].contains(&&*one.0));
        shown.map(|option| option.1).collect::<Vec<String>>()
    };
    assert_eq!(stored_after(&["workload=a"], 3), ["workload=a", "3"]);
    assert_eq!(stored_after(&["repeats=1"], 10), ["repeats=1", "10"], "it has all workloads");
    assert_eq!(stored_after(&["workload=a", "repeats=6"], 3), ["repeats=1", "10"]);
    assert_eq!(stored_after(&["repeats=2"], 3), ["repeats=2", "10"]);
}

#[test]
fn trials_from_before_the_peaks_are_read_with_the_copy_of_their_file() {
    let file = |fixed: &str, duration_ms: u32| {
        format!(
            "id = 'X'\nfixed = {{ {fixed} }}\n\
             cases = [{{ policy = 'craft', duration_ms = {duration_ms} }}, \
             {{ policy = 'replicate' }}]"
        )
    };
    let run = run_of(&[]);
    let (copies, new) = (run.path().join("definitions/x"), run.path().join("x.toml"));
    std::fs::create_dir(&copies).unwrap();
    std::fs::write(copies.join("x.toml"), file("", 1500)).unwrap();
    std::fs::write(&new, file("peak = true", 750)).unwrap();
    let mut request = Request::new("paper");
    (request.out, request.experiments) = (Some(run.path().join("other")), copies);
    for trial in Plan::new(request, |_| false, &|_| ()).unwrap().trials {
        sample("X", trial.repeat, trial.config, 900).write(&run.path().join("trials")).unwrap();
    }
    let notice = |text: &str| panic!("{text}");
    let folder = RunFolder::read(run.path(), Some(&new), |_| true, &notice).unwrap();
    let policies = folder.trials.iter().map(|trial| &trial.parameters().policy);
    assert_eq!(BTreeSet::from_iter(policies).len(), 2);
}
