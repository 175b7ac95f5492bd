//! Tests of studies: their files, their roles, and the loads that follow from their settings.

use super::study::Study;
use super::*;
use crate::model::cost::CostModel;
use crate::{Plan, Request};
use distkv_core::types::WriteTo;

fn options(text: &str) -> Vec<(String, String)> {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.chunks(2).map(|pair| (pair[0].to_owned(), pair[1].to_owned())).collect()
}

/// The points of the built-in `section` in the profile `paper`, with these options of a run.
fn points(section: &str, given: &str) -> Vec<Parameters> {
    let study = Study::default().with_options(&options(given)).unwrap();
    let all = Experiment::of_study(Path::new("no-such-folder"), &study).unwrap();
    let experiment = all.into_iter().find(|found| found.short_id() == section).unwrap();
    experiment.under_profile("paper").unwrap().points().unwrap()
}

fn distinct<T: Ord>(points: &[Parameters], value: impl Fn(&Parameters) -> T) -> Vec<T> {
    points.iter().map(value).collect::<BTreeSet<T>>().into_iter().collect()
}

fn study_in(dir: &Path, text: &str) -> Result<Vec<Experiment>, String> {
    std::fs::write(dir.join(study::FILE), text).unwrap();
    Experiment::all_in(dir).map_err(|error| error.to_string())
}

const SEVEN: &str = "--code 4+3 --rate 100mbit --value 32KiB";

#[test]
fn every_section_has_the_default_point() {
    for section in ["stages", "load", "rivals", "value-size", "codes", "cluster-size"]
        .into_iter()
        .chain(["packet-loss", "ycsb", "latency", "failures", "regions"])
    {
        let is_default = |point: &Parameters| {
            (&*point.policy, &*point.code, point.value_bytes) == ("craft", "4+3", 32768)
                && point.rate_mbit == 100.0
        };
        assert!(points(section, SEVEN).iter().any(is_default), "{section}");
    }
    assert_eq!(distinct(&points("failures", SEVEN), |point| point.failed_nodes), [0, 1, 2, 3]);
    assert_eq!(distinct(&points("latency", SEVEN), |point| point.nodes), [7]);
}

#[test]
fn the_sections_of_the_thesis_and_the_predictions_keep_their_points() {
    for section in ["break-even", "thesis", "section-predictions", "value-size-supplement"] {
        assert_eq!(points(section, &format!("{SEVEN} --loss 1")), points(section, ""), "{section}");
    }
}

#[test]
fn a_code_is_compared_with_the_replication_that_tolerates_as_many_failures() {
    let mut replicated = points("codes", "--code 8+4");
    replicated.retain(|point| point.policy == "replicate");
    assert_eq!(distinct(&replicated, |point| point.nodes), [3, 5, 7, 9]);
    let mut coded = points("cluster-size", "--code 2+3");
    coded.retain(|point| point.policy == "craft");
    assert_eq!(distinct(&coded, |point| point.code.clone()), ["2+1", "2+3", "4+3", "5+4"]);
}

#[test]
fn another_policy_makes_craft_a_baseline_unless_the_baselines_are_named() {
    let policies = |given| distinct(&points("latency", given), |point| point.policy.clone());
    assert_eq!(policies("--policy crossword"), ["chain", "craft", "crossword", "replicate"]);
    assert_eq!(policies("--policy crossword --baseline craft"), ["craft", "crossword"]);
}

#[test]
fn a_section_leaves_out_the_codes_that_a_policy_refuses() {
    let mut all = points("codes", "--policy crossword");
    all.retain(|point| point.policy == "crossword");
    assert_eq!(distinct(&all, |point| point.code.clone()), ["2+1", "3+2", "4+3"]);
}

#[test]
fn the_offered_load_is_a_tenth_of_what_the_slowest_system_carries() {
    for given in ["", SEVEN, "--rate 10 --value 1MiB"] {
        let all = points("latency", given);
        let bounds =
            all.iter().map(|point| CostModel::new(point).unwrap().link_ops_per_s().unwrap());
        let share = all[0].offered_ops_per_s / bounds.fold(f64::INFINITY, f64::min);
        assert!((0.095..0.105).contains(&share), "{given}: {share}");
        assert!(all.iter().all(|point| point.offered_ops_per_s == all[0].offered_ops_per_s));
    }
}

#[test]
fn clients_and_lengths_follow_from_the_setting_and_are_equal_for_all_systems() {
    let loads = |given| {
        let mut all = points("packet-loss", given);
        all.retain(|point| point.delay_ms == 0.0);
        distinct(&all, |point| (point.clients, point.duration_ms))
    };
    assert_eq!(loads(""), [(32, 2500)]);
    // Replication writes 50e6 / 8 / (4 * 262144) = 5.96 values per second, so 120 take 20.1 s.
    assert_eq!(loads("--value 256KiB"), [(8, 20_250)]);
    assert_eq!(distinct(&points("load", ""), |point| point.clients), [1, 2, 4, 8, 16, 32]);
}

#[test]
fn short_values_have_no_series_with_any_node_writes() {
    let all = points("value-size", "");
    let any_node = all.iter().filter(|point| point.write_to == WriteTo::Any);
    assert_eq!(any_node.map(|point| point.value_bytes).min(), Some(4096));
}

#[test]
fn a_study_has_the_sections_that_it_lists() {
    let dir = tempfile::tempdir().unwrap();
    let own = "id = 'mine'\n[axes]\npolicy = ['$baselines', '$system']\n[fixed]\nread_share = 1.0";
    std::fs::write(dir.path().join("mine.toml"), own).unwrap();
    std::fs::write(dir.path().join("draft.toml"), "not TOML").unwrap();
    let text = "sections = ['stages', 'mine.toml', 'load']\n[setting]\nnodes = 7\nrate = '1gbit'";
    let all = study_in(dir.path(), text).unwrap();
    let ids: Vec<&str> = all.iter().map(|experiment| &*experiment.id).collect();
    assert_eq!(ids, ["chapter-stages", "mine", "chapter-load"]);
    assert_eq!(all[0].clone().under_profile("quick").unwrap().repeats, first_round());
    let points = all[1].points().unwrap();
    assert_eq!(distinct(&points, |point| point.code.clone()), ["1+6", "4+3"]);
    assert!(points.iter().all(|point| point.rate_mbit == 1000.0 && point.value_bytes == 16384));
}

#[test]
fn the_template_is_the_default_study() {
    let dir = tempfile::tempdir().unwrap();
    let listed = study_in(dir.path(), &Study::template().unwrap()).unwrap();
    assert!(Study::at(dir.path()).unwrap().has_setting_of(&Study::default()));
    let sections = |all: Vec<Experiment>| -> Vec<String> {
        all.into_iter().filter(|found| found.is_section).map(|found| found.id).collect()
    };
    assert_eq!(sections(listed), sections(Experiment::built_in().unwrap()));
}

#[test]
fn a_mistake_in_a_study_is_named() {
    let dir = tempfile::tempdir().unwrap();
    for (text, expected) in [
        ("sections = ['lod']", "'load'"),
        ("sections = ['gone.toml']", "gone.toml"),
        ("sections = []", "empty"),
        ("sections = ['load', 'chapter-load']", "listed twice"),
        ("baselines = ['craft']", "a baseline other than itself"),
        ("baselines = ['chian']", "chain"),
        ("[setting]\ncode = '4+3'\nnodes = 5", "4+3"),
        ("[setting]\npolicy = 'chain'", "uses no erasure code"),
        ("[setting]\nrate = [10, 20]", "takes one value"),
        ("[setting]\nclients = 4", "each section chooses"),
        ("[setting]\nvalu = 4", "unknown key 'valu'"),
    ] {
        let error = study_in(dir.path(), text).unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn an_experiment_that_does_not_run_refuses_nothing() {
    for set in [&["value=32KiB"][..], &["rate=100mbit"], &["nodes=7", "code=4+3"]] {
        let set = set.iter().map(ToString::to_string).collect();
        let request = Request { set, out: Some("no-such-folder".into()), ..Request::new("quick") };
        assert!(!Plan::new(request, |_| false, &|_| ()).unwrap().trials.is_empty());
    }
}

/// The built-in `section` in the profile `paper`, with `--set`.
fn planned(section: &str, set: &str) -> Plan {
    let (only, set) = (vec![section.to_owned()], vec![set.to_owned()]);
    let request =
        Request { only, set, out: Some("no-such-folder".into()), ..Request::new("paper") };
    Plan::new(request, |_| false, &|_| ()).unwrap()
}

#[test]
fn a_system_that_is_selected_keeps_the_load_that_it_has_beside_the_others() {
    let plan = planned("latency", "policy=craft");
    assert!(!plan.overrides.is_of("chapter-latency"));
    let [point] = &plan.experiments[0].points().unwrap()[..] else { panic!("one point") };
    assert!(points("latency", "").contains(point));
}

#[test]
fn a_section_loses_the_text_that_an_override_may_have_made_false() {
    let followed = |set| {
        let mut plan = planned("rivals", set);
        plan.overrides.let_follow(&mut plan.experiments);
        plan.experiments.remove(0)
    };
    let has_captions = |section: &Experiment| {
        section.figures[0].panels.iter().any(|panel| panel.caption.is_some())
    };
    let (kept, changed) = (followed("rate=10mbit"), followed("read_from=leader"));
    assert!(kept.has_general_text() && has_captions(&kept));
    assert!(!changed.has_general_text() && !has_captions(&changed));
    assert!(changed.figures[0].title.starts_with("Trade-off, changed to "));
}

#[test]
fn an_erasure_coded_baseline_has_the_code_of_the_system() {
    let all = points("storage", "--baseline rs-paxos");
    assert!(all.iter().all(|point| point.baseline_by == crate::BaselineBy::Nodes));
}

#[test]
fn each_setting_has_its_own_directory() {
    let request = Request { setting: options(SEVEN), ..Request::new("quick") };
    let plan = Plan::new(request, |_| false, &|_| ()).unwrap();
    assert_eq!(plan.out, Path::new("results/quick-code=4+3-rate=100mbit-value=32KiB"));
    let dir = tempfile::tempdir().unwrap();
    let experiments = dir.path().join("loss-0.5");
    std::fs::create_dir(&experiments).unwrap();
    study_in(&experiments, "sections = ['storage']").unwrap();
    let plan = Plan::new(Request { experiments, ..Request::new("quick") }, |_| false, &|_| ());
    assert_eq!(plan.unwrap().out, Path::new("results/quick-loss-0.5"));
}
