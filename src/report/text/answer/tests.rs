//! Snapshots of the wording. `INSTA_UPDATE=always cargo test` writes them again.

use super::*;
use crate::analysis::contrast::OfferedLoad;
use crate::analysis::dataset::Condition;
use crate::analysis::samples::{LossSweep, THREE_SITES};
use crate::figures::build_all;
use crate::figures::samples::published_run;
use crate::format::marks::without_marks;
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::quantity::{
    CLIENTS_COUNT, CURVE_RECORDS_COUNT, IDLE_SHARE, SEARCH_CUT_COUNT,
};
use distkv_experiment::sample::sample;
use distkv_experiment::{PhaseResult, TrialResult, Wording};

fn answer_from(experiment: &Experiment, figures: &[Figure], trials: &[Trial]) -> AnswerText {
    let figures = figures.iter().filter(|figure| figure.experiment == experiment.id);
    let mut analyses: Vec<FigureAnalysis<'_>> = figures.map(FigureAnalysis::new).collect();
    analyses.sort_by_key(|analysis| !analysis.figure.style.paper);
    let analyses: Vec<&FigureAnalysis<'_>> = analyses.iter().collect();
    let table = PointTable::new(trials);
    let points = &table.of(&experiment.id);
    let figures = &analyses;
    answer(Evidence { experiment, figures, points, configurations: None })
}

/// The answer of `sweep`, with the sentences of `written` if that is given.
fn sweep_answer(sweep: &LossSweep, written: Option<&Sentences>) -> AnswerText {
    let Sentences { answers, findings, catches } = written.cloned().unwrap_or_default();
    let experiment = Experiment { answers, findings, catches, ..sweep.experiment.clone() };
    answer_from(&experiment, &sweep.figures(), &Trial::from_results(&sweep.results))
}

/// The `[[answer]]`, `[[finding]]` and `[[catch]]` blocks of a file.
#[derive(Clone, Default)]
struct Sentences {
    answers: Vec<Wording>,
    findings: Vec<Wording>,
    catches: Vec<Wording>,
}

fn answer_and_caveat(answer: &str, caveat: &str) -> Sentences {
    let block = |text| vec![toml::from_str(text).unwrap()];
    Sentences { answers: block(answer), findings: Vec::new(), catches: block(caveat) }
}

fn plain(answer: &AnswerText) -> String {
    let table = answer.table.as_ref().map(Table::plain).unwrap_or_default();
    without_marks(&format!("{}\n{table}{}\n", answer.sentences.join("\n"), answer.notes.join(" ")))
}

#[test]
fn fixed_forms() {
    let sweeps = [
        LossSweep::new(&[("craft", &[2.3])]),
        LossSweep::new(&[("craft", &[0.7, 1.0, 1.3, 1.4])]),
        LossSweep::new(&[("craft", &[1.3, 1.0, 1.3])]),
        LossSweep::new(&[("craft", &[1.01, 0.72, 0.98])]),
        LossSweep::new(&[("craft", &[1.04, 0.98])]),
        LossSweep::noisy(&[("craft", &[1.4])]),
        LossSweep::noisy(&[("craft", &[9.0, 1.2, 0.1])]),
        LossSweep::new(&[("craft", &[2.0, 2.0]), ("hybrid", &[2.0, 2.02])]),
        LossSweep::new(&[("rs-paxos", &[2.0, 0.5])]),
        LossSweep::with_fixed(THREE_SITES, &[("rs-paxos", &[2.0])]),
    ];
    let text: String = sweeps.iter().map(|sweep| plain(&sweep_answer(sweep, None))).collect();
    insta::assert_snapshot!(text);
}

#[test]
fn with_more_than_three_systems_one_sentence_has_the_range_of_all() {
    let policies = ["craft", "hybrid", "crossword", "flexraft"].map(|name| (name, &[2.0][..]));
    assert_eq!(sweep_answer(&LossSweep::new(&policies[..3]), None).sentences.len(), 3);
    let answer = sweep_answer(&LossSweep::new(&policies), None);
    assert_eq!(answer.sentences, ["4 systems have 2.0x the throughput of Replication (5x)."]);
    assert!(answer.table.is_some(), "{answer:?}");
}

#[test]
fn the_sentences_of_a_file_are_chosen_by_the_trend_and_not_used_for_another_setup() {
    let written = answer_and_caveat(
        "from = 'From {from}: {ratio}x, {value} over {over_value}.'",
        "figure = 'absent'\nunmeasured = 'Not measured.'",
    );
    let mut rising = LossSweep::new(&[("craft", &[1.0, 1.3, 1.4])]);
    assert_eq!(
        sweep_answer(&rising, Some(&written)).sentences,
        ["From 1 % packet loss: 1.3x to 1.4x, 140 ops/s over 100 ops/s.", "Not measured."]
    );

    let ahead = LossSweep::new(&[("craft", &[2.0])]);
    let generic = sweep_answer(&ahead, None).sentences;
    assert_eq!(sweep_answer(&ahead, Some(&written)).sentences, generic);

    rising.experiment.overridden = vec!["clients=1".to_owned()];
    let generic = sweep_answer(&rising, None).sentences;
    assert_eq!(sweep_answer(&rising, Some(&written)).sentences, generic);
}

#[test]
fn every_finding_that_applies_stands_between_the_answer_and_the_caveat() {
    let mut written = answer_and_caveat("ahead = 'Answer.'", "ahead = 'Caveat.'");
    written.findings = [
        "of = 'policy=hybrid'\nover = 'policy=craft'\nahead = '{of}: {ratio}x.'",
        "behind = 'Behind.'",
        "of = 'policy=chain'\nahead = 'Absent.'",
        "of = 'policy=craft'\nahead = '{of}: {ratio}x.'",
    ]
    .map(|block| toml::from_str(block).unwrap())
    .into();
    let sweep = LossSweep::new(&[("craft", &[2.0]), ("hybrid", &[3.0])]);
    let answer = sweep_answer(&sweep, Some(&written));
    assert_eq!(answer.sentences, ["Answer.", "EC 3+2 (Hybrid): 1.5x.", "EC 3+2: 2.0x.", "Caveat."]);
    assert!(answer.has_caveat);
}

#[test]
fn a_sentence_names_its_systems_and_conditions_and_appears_once() {
    let block = "of = 'policy=craft'\nover = 'policy=replicate'\nat.loss_percent = 'highest'\n\
                 otherwise = '{over} trails {of} at {at}.'";
    let mut written = answer_and_caveat(block, "of = 'policy=chain'\notherwise = 'Absent.'");
    written.findings = written.answers.clone();
    let answer = sweep_answer(&LossSweep::new(&[("craft", &[2.0, 3.0])]), Some(&written));
    assert_eq!(answer.sentences, ["Five-way replication trails EC 3+2 at 1 % packet loss."]);
    assert!(answer.notes[0].contains("'policy=chain'"), "{answer:?}");
}

#[test]
fn a_section_keeps_its_sentences_after_a_change_and_has_no_note_on_absent_systems() {
    let mut experiments = Experiment::built_in().unwrap();
    experiments.retain(|experiment| experiment.id == "chapter-regions");
    let planned = Experiment { repeats: 1, ..experiments[0].clone() }.trials(1).unwrap();
    let results: Vec<TrialResult> = planned
        .into_iter()
        .filter(|trial| trial.config.policy != "hybrid")
        .map(|trial| sample(&trial.experiment, 0, trial.config, 900))
        .collect();
    let trials = Trial::from_results(&results);
    let figures = build_all(&experiments, &PointTable::new(&trials)).unwrap();
    let answer = answer_from(&experiments[0], &figures, &trials);
    assert!(answer.notes.iter().all(|note| !note.contains("hybrid")), "{answer:?}");
    experiments[0].overridden = vec!["clients=2".to_owned()];
    assert_eq!(answer_from(&experiments[0], &figures, &trials).sentences, answer.sentences);
}

#[test]
fn a_paper_gets_the_limits_of_the_trials_without_the_advice() {
    let bounded = sweep_answer(&with_limited_peaks(2.0, &["craft"]), None);
    assert_eq!(bounded.for_print()[1..], ["Some peaks are only lower bounds (\u{2265})."]);
    let mut simulated = LossSweep::new(&[("craft", &[2.0])]);
    for result in &mut simulated.results {
        result.provenance.simulated = true;
    }
    assert_eq!(sweep_answer(&simulated, None).for_print()[1..], ["Results are simulated."]);
    let noisy = sweep_answer(&LossSweep::noisy(&[("craft", &[1.4])]), None);
    assert!(noisy.sentences[1].contains("--budget"), "{noisy:?}");
    assert_eq!(noisy.for_print(), noisy.sentences[..1]);
}

#[test]
fn an_extreme_ratio_is_marked_if_it_is_within_the_noise() {
    let written =
        answer_and_caveat("otherwise = 'From {lowest}x to {highest}x.'", "figure = 'absent'");
    let first_sentence = |sweep| sweep_answer(&sweep, Some(&written)).sentences.remove(0);
    assert_eq!(first_sentence(LossSweep::new(&[("craft", &[1.2, 9.0])])), "From 1.2x to 9.0x.");
    assert_eq!(
        first_sentence(LossSweep::noisy(&[("craft", &[1.2, 9.0])])),
        "From 1.2x to 9.0x. The ratio of 1.2x is within the noise."
    );
}

#[test]
fn a_named_block_has_its_numbers_whether_or_not_its_sentence_applies() {
    let written =
        answer_and_caveat("name = 'gain'\nbehind = 'No.'", "name = 'lost'\nof = 'absent'");
    let mut sweep = LossSweep::new(&[("craft", &[2.0, 3.0])]);
    for overridden in [Vec::new(), vec!["clients=1".to_owned()]] {
        sweep.experiment.overridden = overridden;
        let results = sweep_answer(&sweep, Some(&written)).results;
        for (name, text) in [
            ("gain", "2.0x to 3.0x"),
            ("gain/best", "3.0x"),
            ("gain/worst", "2.0x"),
            ("gain/lowest", "2.0x"),
            ("gain/highest", "3.0x"),
            ("gain/value", "300 ops/s"),
            ("gain/over-value", "100 ops/s"),
            ("lost/best", ""),
        ] {
            assert!(results.contains(&NamedResult::new(name, text)), "{name}: {results:?}");
        }
    }
}

#[test]
fn a_sentence_about_throughput_is_not_filled_from_a_figure_of_latency() {
    let (experiments, mut figures) = crate::figures::samples::released(&["E4"]);
    figures.retain(|figure| figure.id == "e4-p99");
    let of_latency = plain(&answer_from(&experiments[0], &figures, &[]));
    assert!(of_latency.contains("p99 write latency"), "{of_latency}");
    let generic = Experiment { answers: Vec::new(), catches: Vec::new(), ..experiments[0].clone() };
    assert_eq!(of_latency, plain(&answer_from(&generic, &figures, &[])));
}

/// The published trials are real data for every built-in question.
#[test]
#[ignore = "long"]
fn answers_of_the_published_run() {
    let experiments = Experiment::built_in().unwrap();
    let results = TrialResult::read_noting(&published_run().join("trials"), &|_| ()).unwrap();
    let trials = Trial::from_results(&results);
    let figures = build_all(&experiments, &PointTable::new(&trials)).unwrap();
    let mut text = String::new();
    for experiment in &experiments {
        if figures.iter().any(|figure| figure.experiment == experiment.id) {
            let answer = answer_from(experiment, &figures, &trials);
            text += &format!("{}\n{}\n", experiment.question.as_ref().unwrap(), plain(&answer));
        }
    }
    insta::assert_snapshot!(text);
}

/// A sweep in which the number of records has limited the peaks of the `limited` policies.
fn with_limited_peaks(speedup: f64, limited: &[&str]) -> LossSweep {
    let mut sweep = LossSweep::with_fixed("peak = true", &[("craft", &[speedup])]);
    for result in &mut sweep.results {
        let is_limited = limited.contains(&result.trial.config.policy.as_str());
        let mut peak = PhaseResult { name: "peak".to_owned(), ..result.phases[1].clone() };
        peak.numbers.insert(CLIENTS_COUNT.to_owned(), 64.0);
        peak.numbers.insert(CURVE_RECORDS_COUNT.to_owned(), 100.0);
        peak.numbers.insert(SEARCH_CUT_COUNT.to_owned(), is_limited.into());
        result.phases.push(peak);
    }
    sweep
}

#[test]
fn a_limited_peak_is_a_lower_bound_that_can_win_but_neither_lose_nor_tie() {
    let mut text = String::new();
    for sweep in [
        with_limited_peaks(2.0, &["craft"]),
        with_limited_peaks(0.7, &["craft"]),
        with_limited_peaks(2.0, &["replicate"]),
        with_limited_peaks(0.7, &["replicate"]),
        with_limited_peaks(2.0, &["craft", "replicate"]),
    ] {
        text.push_str(&plain(&sweep_answer(&sweep, None)));
        for ratio in sweep.figures()[0].all_points().filter_map(|point| point.ratio) {
            text.push_str(ratio.bounded.sign());
        }
        text.push_str("\n\n");
    }
    insta::assert_snapshot!(text);
}

#[test]
fn the_peak_answers_and_says_if_the_shared_cores_have_ended_its_search() {
    let mut sweep = LossSweep::with_fixed("peak = true", &[("craft", &[1.1])]);
    for result in &mut sweep.results {
        let is_coded = result.trial.config.policy == "craft";
        let mut peak = PhaseResult { name: "peak".to_owned(), ..result.phases[1].clone() };
        peak.throughput_ops_per_s *= if is_coded { 4.0 } else { 2.0 };
        peak.numbers.insert(CLIENTS_COUNT.to_owned(), 128.0);
        peak.numbers.insert(IDLE_SHARE.to_owned(), if is_coded { 0.0 } else { 0.9 });
        result.phases.push(peak);
        result.provenance.shared_machine = true;
    }
    let text = plain(&sweep_answer(&sweep, None));
    insta::assert_snapshot!(text);

    let written =
        answer_and_caveat("otherwise = '{ratio}'", "below_peak = true\notherwise = '{ratio}'");
    assert_eq!(sweep_answer(&sweep, Some(&written)).sentences[..2], ["2.2", "1.10"]);
}

#[test]
fn overloads_and_the_routes_of_a_single_system() {
    let text = "id = 'X'\nrepeats = 1\naxes = { write_to = ['leader', 'any'] }\n[[figures]]\n\
                id = 'f'\ntitle = 'T'\nx = 'value_bytes'\ny = 'throughput'\nseries = ['write_to']";
    let experiment = Experiment::parse("x.toml", text).unwrap();
    let mut results = Vec::new();
    for trial in experiment.trials(1).unwrap() {
        let latency_us = if trial.config.by_name()["write_to"] == "any" { 1000 } else { 4000 };
        results.push(sample("X", 0, trial.config, latency_us));
    }
    let figure = crate::figures::samples::figure(&experiment, &results);
    let analysis = FigureAnalysis::new(&figure);
    let dataset = &analysis.datasets[0];
    let load = |offered: f64, overloaded_count: usize| {
        let mut overloaded = vec!["Replication (5x)".to_owned(), "EC 3+2".to_owned()];
        let sustaining = overloaded.split_off(overloaded_count);
        let conditions = vec![Condition::from_parameter("offered_ops_per_s", &offered.into())];
        OfferedLoad { conditions, sustaining, overloaded }
    };
    assert!(sweep::overload(&[load(20.0, 0)], dataset).is_empty());
    let sentences = [
        sweep::overload(&[load(20.0, 0), load(50.0, 1), load(200.0, 2)], dataset).join(" "),
        sweep::overload(&[load(30.0, 2), load(60.0, 2)], dataset).join(" "),
        sweep::value_range(dataset, Some("Replication (5x)")),
    ];
    insta::assert_snapshot!(sentences.join("\n"));
}

#[test]
fn a_route_that_all_trials_share_is_named() {
    let mut results = crate::figures::samples::results(&[(1024, 0.0)]);
    let note = |results: &[distkv_experiment::TrialResult]| {
        let trials = Trial::from_results(results);
        sweep::common_routes(&PointTable::new(&trials).of("X"))
    };
    assert_eq!(note(&results), None);
    for result in &mut results {
        let mut parameters = result.trial.config.clone();
        parameters.write_to = serde_json::from_value("any".into()).unwrap();
        result.trial.config = parameters;
    }
    assert_eq!(note(&results).unwrap(), "All results are with any-node writes.");
}
