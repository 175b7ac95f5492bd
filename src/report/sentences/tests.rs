//! Snapshots of the words. `INSTA_UPDATE=always cargo test` writes them anew.

use super::*;
use crate::findings::tests::Run;
use crate::quantity::{CLIENTS_COUNT, CURVE_RECORDS_COUNT, SEARCH_CUT_COUNT};
use crate::result::PhaseResult;
use distkv_experiment::spec::catalogue::Catalogue;
use std::path::Path;

fn text(said: &Said) -> String {
    let table = said.table.as_ref().map(Table::plain).unwrap_or_default();
    format!("{}\n{table}{}\n", said.sentences.join("\n"), said.notes.join(" "))
}

#[test]
fn fixed_forms() {
    let runs = [
        Run::of(&[("craft", &[2.3])]),
        Run::of(&[("craft", &[0.7, 1.0, 1.3, 1.4])]),
        Run::of(&[("craft", &[1.3, 1.0, 1.3])]),
        Run::of(&[("craft", &[1.01, 0.72, 0.98])]),
        Run::of(&[("craft", &[1.04, 0.98])]),
        Run::with("", 1.5, &[("craft", &[1.4])]),
        Run::of(&[("craft", &[2.0, 2.0]), ("hybrid", &[2.0, 2.02])]),
        Run::of(&[("rs-paxos", &[2.0, 0.5])]),
        Run::with("sites = 'east-us,central-us,west-europe'", 1.02, &[("rs-paxos", &[2.0])]),
    ];
    let said = |run: &Run| text(&answer(&run.experiment, None, &[&run.figure], &run.results));
    insta::assert_snapshot!(String::from_iter(runs.iter().map(said)) + &caption(&runs[1].figure));
}

#[test]
fn the_sentences_of_a_file_are_chosen_by_the_outcome_and_not_used_for_another_set_up() {
    let said = |gains, set: &[&str]| {
        let mut run = Run::of(&[("craft", gains)]);
        run.experiment.overridden = set.iter().map(|one| (*one).to_owned()).collect();
        let mut entry = Catalogue::built_in().unwrap().1.entries.remove(0);
        let block = |text| vec![toml::from_str::<Wording>(text).unwrap()];
        entry.answers = block("from = 'From {from}: {ratio}, {value} over {over_value}.'");
        entry.catches = block("figure = 'absent'\nunmeasured = 'Not measured.'");
        answer(&run.experiment, Some(&entry), &[&run.figure], &run.results).sentences
    };
    let written = ["From 1 % loss: 1.3 to 1.4, 140 op/s over 100 op/s.", "Not measured."];
    assert_eq!(said(&[1.0, 1.3, 1.4], &[]), written);
    assert_eq!(said(&[2.0], &[]), [finding(&Run::of(&[("craft", &[2.0])]).figure)]);
    assert!(said(&[1.0, 1.3, 1.4], &["clients=1"]).iter().all(|one| !written.contains(&&**one)));
}

/// The published trials are real data for every built-in question.
#[test]
#[ignore = "long"]
fn answers_of_the_published_runs() {
    let published = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../results/published");
    let (experiments, catalogue) = Catalogue::built_in().unwrap();
    let mut all = String::new();
    for folder in ["", "thesis", "kernel-links", "other-stores"] {
        let trials = published.join(folder).join("trials");
        let results = TrialResult::read_noting(&trials, &|_| ()).unwrap();
        let figures = crate::figure::listed_data((&experiments, &catalogue), &results).unwrap();
        for experiment in &experiments {
            let mut own =
                Vec::from_iter(figures.iter().filter(|one| one.experiment == experiment.id));
            own.sort_by_key(|figure| !figure.adjusted.paper);
            if let Some(entry) = catalogue.get(&experiment.id).filter(|_| !own.is_empty()) {
                let said = answer(experiment, Some(entry), &own, &results);
                all += &format!("{}\n{}\n", entry.question.as_ref().unwrap(), text(&said));
            }
        }
    }
    insta::assert_snapshot!(all);
}

#[test]
fn a_limited_peak_is_a_lower_bound_that_can_win_but_neither_lose_nor_tie() {
    let said = |gain: f64, limited: &[&str]| {
        let Run { experiment, mut results, .. } =
            Run::with("peak = true", 1.02, &[("craft", &[gain])]);
        for result in &mut results {
            let mut peak = PhaseResult { name: "peak".to_owned(), ..result.phases[1].clone() };
            let is_limited = limited.contains(&result.trial.parameters().policy.as_str());
            let numbers = [
                (CLIENTS_COUNT, 64.0),
                (CURVE_RECORDS_COUNT, 100.0),
                (SEARCH_CUT_COUNT, is_limited.into()),
            ];
            peak.numbers.extend(numbers.map(|(name, number)| (name.to_owned(), number)));
            result.phases.push(peak);
        }
        let figures = crate::figure::data_of(std::slice::from_ref(&experiment), &results).unwrap();
        let signs = figures[0].ratio_signs().concat();
        text(&answer(&experiment, None, &Vec::from_iter(&figures), &results)) + &signs + "\n\n"
    };
    let cases: [(f64, &[&str]); 5] = [
        (2.0, &["craft"]),
        (0.7, &["craft"]),
        (2.0, &["replicate"]),
        (0.7, &["replicate"]),
        (2.0, &["craft", "replicate"]),
    ];
    insta::assert_snapshot!(cases.map(|(gain, limited)| said(gain, limited)).concat());
}

#[test]
fn the_peak_answers_and_says_if_the_shared_cores_have_ended_its_search() {
    let Run { experiment, mut results, .. } = Run::with("peak = true", 1.02, &[("craft", &[1.1])]);
    for result in &mut results {
        let is_coded = result.trial.parameters().policy == "craft";
        let mut peak = result.phases[1].clone();
        peak.name = "peak".to_owned();
        peak.throughput_ops_per_s *= if is_coded { 4.0 } else { 2.0 };
        peak.numbers.insert(crate::quantity::CLIENTS_COUNT.to_owned(), 128.0);
        peak.numbers
            .insert(crate::quantity::IDLE_SHARE.to_owned(), if is_coded { 0.0 } else { 0.9 });
        result.phases.push(peak);
        result.provenance.shared_machine = true;
    }
    let figures = crate::figure::data_of(std::slice::from_ref(&experiment), &results).unwrap();
    let said = answer(&experiment, None, &Vec::from_iter(&figures), &results);
    insta::assert_snapshot!(
        text(&said) + &String::from_iter(figures.iter().map(|one| caption(one) + "\n"))
    );

    let mut entry = Catalogue::built_in().unwrap().1.entries.remove(0);
    let block = |text| vec![toml::from_str::<Wording>(text).unwrap()];
    entry.answers = block("otherwise = '{ratio}'");
    entry.catches = block("below_peak = true\notherwise = '{ratio}'");
    let said = answer(&experiment, Some(&entry), &Vec::from_iter(&figures), &results);
    assert_eq!(said.sentences[..2], ["2.2", "1.10"]);
}
