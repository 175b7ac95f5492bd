//! Tests of verdicts on made-up trials, and of the claims that are built in.

use super::reason::AmbiguousSelection;
use super::*;
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::effort::{Effort, Efforts};
use distkv_experiment::quantity::STOLEN_SHARE;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, Parameters, Trial as PlannedTrial, TrialResult};

fn claims(threshold: f64) -> Claims {
    let text = format!(
        "[[claims]]\nname = \"fast\"\nclaim = \"c\"\nsource = \"s\"\nexperiment = \"X\"\n\
         metric = \"throughput\"\nat = {{ value_bytes = 4096 }}\nabove = {{ policy = \"craft\" \
         }}\nbelow = {{ policy = \"replicate\" }}\ndirection = \"at_least\"\nthreshold = \
         {threshold}\n"
    );
    Claims::parse("x.toml", &text).unwrap()
}

fn results(repeats: u32) -> Vec<TrialResult> {
    let trial_of = |repeat: u32, policy: &str, us: u64| {
        let config = Parameters { policy: policy.to_owned(), ..Parameters::default() };
        sample("X", repeat, config, us + 3 * u64::from(repeat))
    };
    (0..repeats).flat_map(|r| [trial_of(r, "craft", 500), trial_of(r, "replicate", 1000)]).collect()
}

fn decided(claims: &Claims, results: &[TrialResult]) -> Vec<Prediction> {
    decide(claims, &PointTable::new(&Trial::from_results(results)), &Efforts::default())
}

/// The verdict on a claim that the ratio is at least `threshold`.
fn prediction(threshold: f64, results: &[TrialResult]) -> Prediction {
    decided(&claims(threshold), results).remove(0)
}

#[test]
fn a_claim_needs_the_trials_of_its_two_points() {
    let claims = claims(1.5);
    let both: Vec<PlannedTrial> = results(1).into_iter().map(|result| result.trial).collect();
    assert!(both.iter().all(|trial| claims.need(trial)));
    for (policy, value_bytes) in [("hybrid", both[0].config.value_bytes), ("craft", 1)] {
        let config =
            Parameters { policy: policy.to_owned(), value_bytes, ..both[0].config.clone() };
        assert!(!claims.need(&PlannedTrial { config, ..both[0].clone() }));
    }
    let mut checks = claims.clone();
    checks.claims[0].check = true;
    let is_needed = |repeat: u32| {
        let trial = PlannedTrial { repeat, ..both[0].clone() };
        (claims.need(&trial), checks.need(&trial))
    };
    assert_eq!([is_needed(4), is_needed(5)], [(true, true), (true, false)]);
}

#[test]
fn a_ratio_of_two_holds_above_one_and_a_half_and_not_above_three() {
    for (threshold, outcome) in [(1.5, Outcome::Holds), (3.0, Outcome::DoesNotHold)] {
        let decided = prediction(threshold, &results(5));
        assert_eq!(decided.outcome, outcome, "{decided:?}");
        assert!((decided.ratio.unwrap() - 2.0).abs() < 0.05);
    }
    // Noisy trials with a ratio near the threshold.
    let mut noisy = results(5);
    for (result, factor) in noisy.iter_mut().zip([1.3, 1.0, 0.8, 1.1, 1.0, 0.9, 1.2, 1.0]) {
        result.phases[1].throughput_ops_per_s *= factor;
    }
    let undecided = prediction(2.0, &noisy);
    assert_eq!(undecided.outcome, Outcome::Undecided);
    assert_eq!(undecided.reason, Some(Reason::IntervalCoversThreshold));
    for (repeats, reason) in
        [(0, Reason::NoResults), (1, Reason::TooFewPairs(1)), (2, Reason::TooFewPairs(2))]
    {
        let mut results = results(repeats);
        let elsewhere = Parameters { value_bytes: 1, ..Parameters::default() };
        results.push(sample("X", 0, elsewhere, 1000));
        let decided = prediction(1.5, &results);
        assert_eq!(decided.outcome, Outcome::Undecided);
        assert_eq!(decided.reason, Some(reason));
    }
}

#[test]
fn two_pairs_decide_nothing_and_have_no_interval() {
    let decided = prediction(1.5, &results(2));
    assert_eq!(decided.outcome, Outcome::Undecided);
    assert_eq!(decided.pairs.used, 2);
    assert!((decided.ratio.unwrap() - 2.0).abs() < 0.005);
    assert_eq!(decided.interval, None);
    assert_eq!(decided.corrected_interval, None);
    assert_eq!(decided.p_holm, None);
}

#[test]
fn what_arithmetic_predicts_is_held_against_its_bound() {
    for (bound, outcome, share) in
        [(2.1, Outcome::ReachesItsBound, 0.95), (4.0, Outcome::Holds, 0.5)]
    {
        let mut claims = claims(1.5);
        claims.claims[0].bound = Some(bound);
        let decided = decided(&claims, &results(5)).remove(0);
        assert_eq!(decided.outcome, outcome);
        assert!((decided.share_of_bound().unwrap() - share).abs() < 0.005, "{decided:?}");
    }
}

#[test]
fn to_call_a_claim_a_check_changes_no_verdict() {
    let mut both = claims(1.5);
    both.claims.extend(claims(2.0).claims);
    let before = decided(&both, &results(5));
    both.claims[1].check = true;
    let after = decided(&both, &results(5));
    assert!(!before[1].is_check && after[1].is_check);
    assert_eq!(before[0], after[0]);
    assert_eq!(Prediction { is_check: false, ..after[1].clone() }, before[1]);
}

#[test]
fn a_corrected_interval_does_not_depend_on_the_thresholds() {
    let corrected = |threshold: f64| {
        let mut family = claims(threshold);
        family.claims.extend(claims(1.8).claims);
        family.claims.extend(claims(1.9).claims);
        decided(&family, &results(6))[0].corrected_interval.unwrap()
    };
    assert_eq!(corrected(1.1), corrected(1.99));
}

#[test]
fn two_points_at_once_decide_nothing_and_are_named() {
    let mut twice = results(4);
    let mut other = twice[0].clone();
    other.id = "another".to_owned();
    other.trial.config.clients = 99;
    twice.push(other);
    let decided = prediction(1.5, &twice);
    assert_eq!(decided.outcome, Outcome::Undecided);
    assert_eq!(decided.ratio, None);
    let ambiguity = AmbiguousSelection {
        trial_id: "another".to_owned(),
        other_id: twice[0].id.clone(),
        differing: vec!["clients".to_owned()],
    };
    assert_eq!(decided.reason, Some(Reason::Ambiguous(ambiguity)));
}

#[test]
fn a_pair_that_is_left_out_is_counted() {
    let none = PairCounts::default();
    assert_eq!(prediction(1.5, &results(5)).pairs, PairCounts { used: 5, ..none });
    let mut five = results(5);
    five[0].invalid_reasons.push("the generator was late".to_owned());
    five[3].phases.clear();
    assert_eq!(prediction(1.5, &five).pairs, PairCounts { used: 3, left_out: 2, ..none });
    // One trial was run by another build of the program: the difference between the builds
    // would count for one side of the pair.
    let mut resumed = results(5);
    resumed[2].provenance.source = Some("another".to_owned());
    assert_eq!(prediction(1.5, &resumed).pairs, PairCounts { used: 4, left_out: 1, ..none });
}

#[test]
fn a_pair_with_a_trial_that_drifted_is_marked() {
    let mut five = results(5);
    for index in [0, 1, 5] {
        five[index].phases[1].steady = Some(false);
    }
    let decided = prediction(1.5, &five);
    let expected = PairCounts { used: 5, drifted: 2, ..PairCounts::default() };
    assert_eq!(decided.pairs, expected, "two of the trials are one pair");
    assert_eq!(decided.outcome, Outcome::Holds);
}

#[test]
fn a_pair_with_a_trial_whose_cores_were_stolen_is_marked() {
    let mut five = results(5);
    five[3].phases[1].numbers.insert(STOLEN_SHARE.to_owned(), 0.4);
    let decided = prediction(1.5, &five);
    assert_eq!(decided.pairs, PairCounts { used: 5, stolen: 1, ..PairCounts::default() });
    assert_eq!(decided.outcome, Outcome::Holds);
}

#[test]
fn a_sequence_asks_for_further_pairs_until_it_has_an_answer() {
    let effort = Effort { precision: Some(0.05), ..Effort::default() };
    let efforts = Efforts([("X".to_owned(), effort)].into());
    let sequential = |threshold: f64, results: &[TrialResult]| {
        decide(&claims(threshold), &PointTable::new(&Trial::from_results(results)), &efforts)
    };
    let open = sequential(1.5, &results(2)).remove(0);
    assert_eq!(open.reason, open.further_time.map(Reason::NeedsMoreTime));
    assert_eq!(open.further_pairs.unwrap().points.len(), 2);
    let held = sequential(1.5, &results(8)).remove(0);
    assert_eq!(held.outcome, Outcome::Holds);
    assert!(held.further_pairs.is_none() && held.p_holm.is_none());
    let near = sequential(held.ratio.unwrap(), &results(8)).remove(0);
    assert_eq!(near.outcome, Outcome::NearThreshold);
    assert_eq!(near.reason, Some(Reason::NearThreshold { precision: 0.05 }));
    assert!(sequential(1.5, &results(1)[..1]).is_empty(), "one of its points was not run");
}

#[test]
fn every_built_in_claim_names_points_that_the_paper_profile_has() {
    let claims = Claims::built_in().unwrap().claims;
    let findings = claims.iter().filter(|claim| !claim.check).count();
    assert!((21..=38).contains(&findings), "{findings} are not few for each of 26 questions");
    let experiments = Experiment::built_in().unwrap();
    for claim in &claims {
        let named = experiments.iter().find(|known| known.id == claim.experiment);
        let experiment = named.unwrap_or_else(|| panic!("{}: no such experiment", claim.name));
        let mut experiment = experiment.clone().under_profile("paper").unwrap();
        if claim.check {
            // A check may be of an experiment that runs only by its name.
            experiment.repeats = 1;
        }
        let trials = experiment.trials(1).unwrap();
        for select in [Some(&claim.above), claim.below.as_ref()].into_iter().flatten() {
            let points = trials.iter().filter(|trial| {
                trial.repeat == 0 && trial.config.has(&claim.at) && trial.config.has(select)
            });
            assert_eq!(points.count(), 1, "{}: {select:?} must be one point", claim.name);
        }
    }
}

#[test]
fn every_point_of_a_built_in_supplement_serves_a_prediction() {
    let claims = Claims::built_in().unwrap();
    for experiment in Experiment::built_in().unwrap() {
        if experiment.supplement_of.is_some() {
            for trial in experiment.trials(1).unwrap() {
                assert!(claims.need(&trial), "{trial:?}");
            }
        }
    }
}
