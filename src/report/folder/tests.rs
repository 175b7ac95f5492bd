//! Tests of a run's folder: its definitions, its verdicts, and its report while it runs.

use super::*;
use crate::analysis::predictions::{Claims, Decided};
use crate::model::{RunState, Unfinished};
use distkv_experiment::sample::sample;
use distkv_experiment::{BUILT_IN, BUILT_IN_PRICES, Parameters, Plan, Request, Trial};
use serde_json::Value;
use std::collections::BTreeSet;

/// A folder with one result for each of `experiments`.
fn run_of(experiments: &[&str]) -> tempfile::TempDir {
    let run = tempfile::tempdir().unwrap();
    std::fs::create_dir(run.path().join("definitions")).unwrap();
    std::fs::create_dir(run.path().join("trials")).unwrap();
    for id in experiments {
        sample(id, 0, Parameters::default(), 900).write(&run.path().join("trials")).unwrap();
    }
    run
}

fn built_in() -> Definitions {
    Definitions::read(Path::new("no-such-folder")).unwrap()
}

fn plan(out: &Path, only: &str, change: impl FnOnce(&mut Request)) -> Plan {
    let mut request = Request::new("paper");
    request.out = Some(out.to_owned());
    request.only = vec![only.to_owned()];
    change(&mut request);
    Plan::new(request, |_| false, &|_| ()).unwrap()
}

/// The tables of claims and of checks, and the rows of `claims.json`, of a [`run_of`].
fn decide(experiments: &[&str]) -> ([String; 2], Vec<Decided>) {
    let run = run_of(experiments);
    let tables = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap().decide().unwrap();
    let json = std::fs::read_to_string(run.path().join("claims.json")).unwrap();
    (tables, serde_json::from_str(&json).unwrap())
}

/// The numbers in the lines of a Markdown document that are no rows of its table. The snapshot of
/// `output::claims` has their wording.
fn numbers_outside_table(markdown: &str) -> Vec<usize> {
    let prose = markdown.lines().filter(|line| !line.starts_with('|'));
    let words = prose.flat_map(|line| line.split(|letter: char| !letter.is_ascii_digit()));
    words.filter_map(|word| word.parse().ok()).collect()
}

#[test]
#[ignore = "long"]
fn claims_of_experiments_without_results_are_left_out_and_counted() {
    let built_in = Claims::built_in().unwrap();
    let defined = &built_in.claims;
    let ([claims, checks], rows) = decide(&["value-size-supplement"]);
    assert_eq!(
        rows.len(),
        defined.iter().filter(|claim| claim.experiment == "value-size-supplement").count()
    );
    for (text, is_check) in [(claims, false), (checks, true)] {
        let others = defined.iter().filter(|claim| claim.experiment != "value-size-supplement");
        let left_out = others.filter(|claim| claim.check == is_check).count();
        let (_, below_table) = text.rsplit_once("|\n\n").unwrap();
        assert_eq!(numbers_outside_table(below_table), [left_out], "{text}");
    }

    let ids: Vec<&str> = defined.iter().map(|claim| claim.experiment.as_str()).collect();
    let (tables, rows) = decide(&ids);
    assert_eq!(rows.len(), defined.len());
    assert!(tables.iter().all(|text| text.ends_with("|\n")), "{tables:?}");

    let ([claims, _], rows) = decide(&["kernel-links"]);
    assert!(rows.is_empty() && !claims.contains('|'), "{claims}");
    assert_eq!(numbers_outside_table(&claims), [built_in.prediction_count()], "{claims}");
}

#[test]
fn prices_of_the_user_take_the_place_of_those_built_in() {
    let folder = tempfile::tempdir().unwrap();
    let currency = || Definitions::prices_at(folder.path()).unwrap().currency;
    assert_eq!(currency(), "USD");
    std::fs::create_dir(folder.path().join("claims")).unwrap();
    let prices = BUILT_IN_PRICES.replace("USD", "EUR");
    std::fs::write(folder.path().join("claims/prices.toml"), prices).unwrap();
    assert_eq!(currency(), "EUR");
}

#[test]
fn the_usual_files_come_first_and_a_figure_of_another_file_gets_an_id_of_its_own() {
    let run = run_of(&["value-size-supplement"]);
    let mine = run.path().join("mine");
    std::fs::create_dir_all(mine.join("claims")).unwrap();
    let prices = BUILT_IN_PRICES.replace("USD", "EUR");
    std::fs::write(mine.join("claims/prices.toml"), prices).unwrap();
    let (_, text) = BUILT_IN.iter().find(|(name, _)| name.ends_with("noise-floor.toml")).unwrap();
    let text = text.replacen("id = \"noise-floor\"", "id = \"MINE\"", 1);
    std::fs::write(mine.join("mine.toml"), text).unwrap();
    sample("MINE", 0, Parameters::default(), 900).write(&run.path().join("trials")).unwrap();
    let options = vec![("--experiments".to_owned(), mine.display().to_string())];
    let state = RunState { options: [("MINE".to_owned(), options)].into(), unfinished: None };
    state.write(run.path()).unwrap();
    let input = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap().definitions;
    assert_eq!(input.prices.currency, "USD");
    assert_eq!(input.claims.claims.len(), Claims::built_in().unwrap().claims.len());
    let has_figure = |id: &str, figure: &str| {
        let mut experiments = input.experiments.iter().filter(|experiment| experiment.id == id);
        experiments.any(|experiment| experiment.figures.iter().any(|spec| spec.id == figure))
    };
    assert!(
        has_figure("noise-floor", "noise-floor-throughput")
            && has_figure("MINE", "MINE-noise-floor-throughput")
    );
}

#[test]
fn every_claim_has_a_name_of_its_own_which_its_verdict_shows() {
    let run = run_of(&["value-size-supplement"]);
    let folder = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap();
    let claims = &folder.definitions.claims;
    let names: BTreeSet<&String> = claims.claims.iter().map(|claim| &claim.name).collect();
    assert_eq!(names.len(), claims.claims.len());

    let [table, _] = folder.decide().unwrap();
    let json = std::fs::read_to_string(run.path().join("claims.json")).unwrap();
    let rows: Vec<Value> = serde_json::from_str(&json).unwrap();
    let row = rows.iter().find(|row| row["name"] == "large-puts").unwrap();
    assert_eq!(row["experiment"], "value-size-supplement");
    let statement = row["claim"].as_str().unwrap();
    let line = table.lines().find(|line| line.contains("large-puts")).unwrap();
    assert!(line.contains(statement) && line.contains("| value-size-supplement |"), "{line}");
}

/// The line of a run's page that shows its progress.
fn progress_line(run: &Path) -> String {
    let page = std::fs::read_to_string(run.join("report.html")).unwrap();
    page.lines().find(|line| line.contains("id=\"state\"")).unwrap().to_owned()
}

#[test]
#[ignore = "long"]
fn a_page_is_there_before_the_run_is_over_and_says_how_far_it_is() {
    let out = run_of(&["chapter-value-size"]);
    let mut plan = plan(out.path(), "value-size", |_| ());
    let done = plan.existing[0].trial.clone();
    plan.trials = (0..2).map(|repeat| Trial { repeat, ..done.clone() }).collect();
    let defined = built_in();
    let mut run = LiveReport::begin(&plan, &defined).unwrap();
    run.next_drawing = std::time::Instant::now();
    run.draw_if_due();
    let unfinished = || RunState::read(out.path()).unwrap().unfinished.unwrap();
    let experiments = ["chapter-value-size".to_owned()].into();
    let under_way = Unfinished { done: 1, planned: 2, stopped: false, experiments };
    assert_eq!(unfinished(), under_way);
    let line_under_way = progress_line(out.path());
    run.end(true).unwrap();
    assert_eq!(unfinished(), Unfinished { stopped: true, ..under_way });
    let line_stopped = progress_line(out.path());
    insta::assert_snapshot!("progress", format!("{line_under_way}\n{line_stopped}"));
    run.end(false).unwrap();
    let state = RunState::read(out.path()).unwrap();
    assert!(
        state.unfinished.is_none() && state.options.keys().eq(["chapter-value-size"]),
        "{state:?}"
    );
}

#[test]
fn options_that_select_some_points_leave_those_of_the_whole_experiment() {
    let out = tempfile::tempdir().unwrap();
    let stored_after = |sets: &[&str], claim_repeats: u32| {
        let plan = plan(out.path(), "packet-loss", |request| {
            request.set = sets.iter().map(ToString::to_string).collect();
            request.claim_repeats = Some(claim_repeats);
        });
        LiveReport::begin(&plan, &built_in()).unwrap();
        let stored = RunState::read(out.path()).unwrap().options["chapter-packet-loss"].clone();
        let shown =
            stored.into_iter().filter(|(name, _)| name == "--set" || name == "--claim-repeats");
        shown.map(|(_, value)| value).collect::<Vec<String>>()
    };
    assert_eq!(stored_after(&["loss_percent=5"], 3), ["loss_percent=5", "3"]);
    assert_eq!(stored_after(&["repeats=1"], 10), ["repeats=1", "10"], "it has all loss rates");
    assert_eq!(stored_after(&["loss_percent=5", "repeats=6"], 3), ["repeats=1", "10"]);
    assert_eq!(stored_after(&["repeats=2"], 3), ["repeats=2", "10"]);
}

/// A later run replaces the copy of the predictions, while the copy of an experiment stays.
#[test]
fn an_experiment_whose_file_and_predictions_are_gone_keeps_its_verdicts() {
    let run = run_of(&["gone"]);
    let copies = run.path().join("definitions/experiments");
    std::fs::create_dir(&copies).unwrap();
    std::fs::write(copies.join("gone.toml"), "id = 'gone'").unwrap();
    let stored = r#"[{ "name": "mine", "experiment": "gone", "verdict": "fails", "ratio": 0.5 }]"#;
    std::fs::write(run.path().join("claims.json"), stored).unwrap();
    RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap().decide().unwrap();
    let kept = verdicts::read_predictions(run.path()).unwrap();
    let kept: Vec<_> = kept.iter().map(|kept| (kept.name.as_str(), kept.ratio)).collect();
    assert_eq!(kept, [("mine", Some(0.5))]);
}

#[test]
fn measured_trials_keep_their_default_figures_whatever_has_become_of_their_workload_file() {
    let run = run_of(&[]);
    let [file, workload] = ["x.toml", "mine"].map(|name| run.path().join(name));
    let text = "id = 'X'\nfixed.workload = 'mine'\naxes.policy = ['craft', 'replicate']";
    std::fs::write(&file, text).unwrap();
    std::fs::write(&workload, "recordcount=30\nreadproportion=0.5\nupdateproportion=0.5").unwrap();
    let planned = Definitions::read(&file).unwrap().experiments.remove(0);
    for trial in planned.trials(1).unwrap() {
        sample("X", trial.repeat, trial.config, 900).write(&run.path().join("trials")).unwrap();
    }
    std::fs::write(&workload, "recordcount=many").unwrap();
    let notice = |text: &str| panic!("{text}");
    let folder = RunFolder::read(run.path(), Some(&file), |_| true, &notice).unwrap();
    assert_eq!(folder.trials.len(), 6);
    let read = folder.definitions.experiments[0].figures.iter().map(|spec| &spec.title);
    assert!(planned.has_figure("x-get-p50"));
    assert!(read.eq(planned.figures.iter().map(|spec| &spec.title)));
}

#[test]
fn an_experiment_whose_original_is_gone_is_read_from_its_copy_with_its_predictions() {
    let run = run_of(&["E1", "chapter-codes"]);
    let copies = run.path().join("definitions/experiments");
    std::fs::create_dir_all(copies.join("claims")).unwrap();
    std::fs::write(copies.join("value-size.toml"), "id = 'E1'\ntitle = 'Copy'").unwrap();
    let claim = "[[claims]]\nid = 'T1'\nname = 'large-puts'\nclaim = 'c'\nsource = 's'\n\
        experiment = 'E1'\nmetric = 'throughput'\nabove = {}\n\
        direction = 'at_least'\nthreshold = 1";
    std::fs::write(copies.join("claims/claims.toml"), claim).unwrap();
    let folder = RunFolder::read(run.path(), None, |_| true, &|text| panic!("{text}")).unwrap();
    let Definitions { experiments, claims, .. } = folder.definitions;
    assert!(experiments.iter().any(|one| one.id == "E1" && one.title == "Copy"));
    assert!(experiments.iter().any(|one| one.id == "chapter-codes" && one.is_section));
    let named = claims.claims.iter().filter(|claim| claim.name == "large-puts");
    assert!(named.map(|claim| &claim.experiment).eq(["E1"]));
}

#[test]
fn a_section_from_before_studies_is_read_from_its_copy_and_keeps_its_verdicts() {
    let run = run_of(&["chapter-codes", "chapter-load"]);
    let copies = run.path().join("definitions/experiments");
    std::fs::create_dir_all(&copies).unwrap();
    let copy = |id: &str, more: &str| {
        let text = format!("id = '{id}'\ntitle = 'Copy'\n{more}");
        std::fs::write(copies.join(format!("{id}.toml")), text).unwrap();
    };
    copy("chapter-codes", "");
    copy("chapter-load", "follows_setting = true");
    let row = r#"[{"name": "old", "experiment": "chapter-codes", "verdict": "holds", "ratio": 2}]"#;
    std::fs::write(run.path().join("claims.json"), row).unwrap();
    let folder = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap();
    let copied = folder.definitions.experiments.iter().filter(|found| found.title == "Copy");
    assert!(copied.map(|found| &found.id).eq(["chapter-codes"]));
    folder.decide().unwrap();
    assert_eq!(verdicts::read_predictions(run.path()).unwrap()[0].name, "old");
}

#[test]
fn an_experiment_that_no_file_defines_gets_default_figures_and_keeps_its_verdicts() {
    let run = run_of(&["E1"]);
    let row = r#"[{"id": "T1", "experiment": "E1", "verdict": "holds", "ratio": 2.5}]"#;
    std::fs::write(run.path().join("claims.json"), row).unwrap();
    let folder = RunFolder::read(run.path(), None, |_| true, &|_| ()).unwrap();
    let figures = crate::figures::build_all(
        &folder.asked_experiments(),
        &crate::points::PointTable::new(&folder.trials),
    )
    .unwrap();
    assert!(figures.iter().any(|figure| figure.id == "e1-throughput"));
    folder.decide().unwrap();
    let kept = verdicts::read_predictions(run.path()).unwrap();
    assert!(kept.iter().map(|kept| (&*kept.name, kept.ratio)).eq([("T1", Some(2.5))]));
}
