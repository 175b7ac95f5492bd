//! Tests of verdicts on made-up trials, and of the claims that are built in.

use super::*;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, TrialConfig};

fn claims(threshold: f64) -> Claims {
    let text = format!(
        "[[claims]]\nid = \"T1\"\nclaim = \"c\"\nsource = \"s\"\nexperiment = \"E1\"\n\
         metric = \"throughput\"\nat = {{ value_bytes = 4096 }}\nabove = {{ policy = \"craft\" \
         }}\nbelow = {{ policy = \"replicate\" }}\ndirection = \"at_least\"\nthreshold = \
         {threshold}\n"
    );
    Claims::parse("x.toml", &text).unwrap()
}

fn results(repeats: u32) -> Vec<TrialResult> {
    let trial_of = |repeat: u32, policy: &str, us: u64| {
        let config = TrialConfig { policy: policy.to_owned(), ..TrialConfig::default() };
        sample("E1", repeat, config, us + 3 * u64::from(repeat))
    };
    (0..repeats).flat_map(|r| [trial_of(r, "craft", 500), trial_of(r, "replicate", 1000)]).collect()
}

#[test]
fn a_claim_needs_the_trials_of_its_two_points() {
    let claims = claims(1.5);
    let both: Vec<Trial> = results(1).into_iter().map(|result| result.trial).collect();
    assert!(both.iter().all(|trial| claims.need(trial)));
    for (policy, value_bytes) in [("hybrid", both[0].config.value_bytes), ("craft", 1)] {
        let config =
            TrialConfig { policy: policy.to_owned(), value_bytes, ..both[0].config.clone() };
        assert!(!claims.need(&Trial { config, ..both[0].clone() }));
    }
    let mut checks = claims.clone();
    checks.claims[0].check = true;
    let is_needed = |repeat: u32| {
        let trial = Trial { repeat, ..both[0].clone() };
        (claims.need(&trial), checks.need(&trial))
    };
    assert_eq!([is_needed(4), is_needed(5)], [(true, true), (true, false)]);
}

#[test]
fn a_ratio_of_two_holds_above_one_and_a_half_and_not_above_three() {
    for (threshold, verdict) in [(1.5, Verdict::Holds), (3.0, Verdict::DoesNotHold)] {
        let decided = claims(threshold).decide(&results(5)).remove(0);
        assert_eq!(decided.verdict, verdict, "{decided:?}");
        assert!((decided.ratio.unwrap() - 2.0).abs() < 0.05);
    }
    // Noisy trials with a ratio near the threshold.
    let mut noisy = results(5);
    for (result, factor) in noisy.iter_mut().zip([1.3, 1.0, 0.8, 1.1, 1.0, 0.9, 1.2, 1.0]) {
        result.phases[1].throughput_ops_per_s *= factor;
    }
    let undecided = claims(2.0).decide(&noisy).remove(0);
    assert_eq!(undecided.verdict, Verdict::Undecided);
    for (repeats, why) in [(0, "no results"), (1, "one pair"), (2, "2 pairs")] {
        let decided = claims(1.5).decide(&results(repeats)).remove(0);
        assert_eq!(decided.verdict, Verdict::Undecided);
        assert!(decided.why.unwrap().contains(why));
    }
}

#[test]
fn two_pairs_decide_nothing_and_have_no_interval() {
    let decided = claims(1.5).decide(&results(2));
    let Decided { verdict, interval, corrected, pairs, .. } = &decided[0];
    assert_eq!((*verdict, *pairs), (Verdict::Undecided, 2));
    assert_eq!((*interval, *corrected, decided[0].p_holm), (None, None, None));
    let table = markdown(&decided);
    assert!(table.contains("| 2.00 (too few pairs) | undecided: 2 pairs"), "{table}");
}

#[test]
fn what_arithmetic_predicts_is_held_against_its_bound() {
    let verdict = |bound: f64| {
        let mut claims = claims(1.5);
        claims.claims[0].bound = Some(bound);
        markdown(&claims.decide(&results(5)))
    };
    assert!(verdict(2.1).contains("| reaches its bound: 0.95 of 2.1 |"));
    assert!(verdict(4.0).contains("| holds: 0.50 of its bound, 4 |"));
    let text = "[[claims]]\nid = \"T9\"\nclaim = \"c\"\nsource = \"s\"\nexperiment = \"E1\"\n\
        metric = \"throughput\"\nabove = {}\ndirection = \"at_least\"\nthreshold = 1\n\
        bound = 0.0\n";
    let error = Claims::parse("x.toml", text).unwrap_err().to_string();
    assert_eq!(error, "x.toml: T9: bound must be above 0");
}

#[test]
fn to_call_a_claim_a_check_changes_no_verdict() {
    let mut both = claims(1.5);
    both.claims.extend(claims(2.0).claims);
    let before = both.decide(&results(5));
    both.claims[1].check = true;
    let after = both.decide(&results(5));
    assert!(!before[1].check && after[1].check);
    assert_eq!(before[0], after[0]);
    assert_eq!(Decided { check: false, ..after[1].clone() }, before[1]);
}

#[test]
fn a_corrected_interval_does_not_depend_on_the_thresholds() {
    let corrected = |threshold: f64| {
        let mut all = claims(threshold);
        all.claims.extend([1.8, 1.9].map(|other| claims(other).claims.remove(0)));
        all.decide(&results(6)).remove(0).corrected.unwrap()
    };
    assert_eq!(corrected(1.1), corrected(1.99));
}

#[test]
fn two_points_at_once_decide_nothing_and_are_named() {
    let mut twice = results(4);
    let mut other = twice[0].clone();
    (other.id, other.trial.config.clients) = ("another".to_owned(), 99);
    twice.push(other);
    let decided = claims(1.5).decide(&twice).remove(0);
    let why = decided.why.unwrap();
    assert_eq!((decided.verdict, decided.ratio), (Verdict::Undecided, None));
    assert!(why.contains("another") && why.ends_with("differ in clients"), "{why}");
}

#[test]
fn a_pair_that_is_left_out_is_counted() {
    let mut five = results(5);
    five[0].invalid_reasons.push("the generator was late".to_owned());
    five[3].phases.clear();
    let decided = claims(1.5).decide(&five);
    assert_eq!((decided[0].pairs, decided[0].left_out), (3, 2));
    assert!(markdown(&decided).contains("; without 2 of 5 repeats |"), "{decided:?}");
    assert!(!markdown(&claims(1.5).decide(&results(5))).contains("without"));
    // One trial was run by another build of the program: the difference between the builds
    // would count for one side of the pair.
    let mut resumed = results(5);
    resumed[2].provenance.source = Some("another".to_owned());
    let decided = claims(1.5).decide(&resumed).remove(0);
    assert_eq!((decided.pairs, decided.left_out), (4, 1));
}

#[test]
fn a_pair_with_a_trial_that_drifted_is_marked() {
    let mut five = results(5);
    for index in [0, 1, 5] {
        five[index].phases[1].steady = Some(false);
    }
    let decided = claims(1.5).decide(&five);
    assert_eq!((decided[0].pairs, decided[0].drifted), (5, 2), "two of them are one pair");
    let table = markdown(&decided);
    assert!(table.contains("; no steady state in 2 of 5 pairs | holds |"), "{table}");
    assert!(!markdown(&claims(1.5).decide(&results(5))).contains("steady"));
}

#[test]
fn a_pair_with_a_trial_whose_cores_were_stolen_is_marked() {
    let mut five = results(5);
    five[3].phases[1].numbers.insert(crate::quantity::STOLEN_SHARE.to_owned(), 0.4);
    let table = markdown(&claims(1.5).decide(&five));
    assert!(table.contains("); over 5 % of CPU time stolen in 1 of 5 pairs | holds |"), "{table}");
}

#[test]
fn every_built_in_claim_names_points_that_the_paper_profile_has() {
    let claims = Claims::built_in().unwrap().claims;
    let findings = claims.iter().filter(|claim| !claim.check).count();
    assert!((21..=31).contains(&findings), "{findings} are not few for each of 22 questions");
    let experiments = Experiment::built_in().unwrap();
    for claim in &claims {
        let named = experiments.iter().find(|known| known.id == claim.experiment);
        let experiment = named.unwrap_or_else(|| panic!("{}: no such experiment", claim.id));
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
            assert_eq!(points.count(), 1, "{}: {select:?} must be one point", claim.id);
        }
    }
}
