//! Tests of what is found in sweeps whose numbers are made up.

use super::catch::{Catch, in_failures, in_numbers, in_other_rivals};
use super::contest::Contest;
use super::duel::{Duel, Lead, Outcome};
use crate::data::FigureData;
use crate::figure::data_of;
use crate::result::TrialResult;
use distkv_experiment::Experiment;
use distkv_experiment::sample::sample;

/// Some built-in experiments, and their figures from one made-up trial of each point.
pub(crate) fn built_in(ids: &[&str]) -> (Vec<Experiment>, Vec<FigureData>) {
    let mut experiments = Experiment::built_in().unwrap();
    experiments.retain(|one| ids.contains(&one.id.as_str()));
    let trials = experiments
        .iter()
        .flat_map(|one| Experiment { repeats: 1, ..one.clone() }.trials(1).unwrap());
    let results = Vec::from_iter(trials.map(|one| sample(&one.experiment, 0, one.config, 900)));
    let figures = data_of(&experiments, &results).unwrap();
    (experiments, figures)
}

/// A run of policies that have these multiples of the throughput of copies at 0, 1, 2... % loss.
pub(crate) struct Run {
    pub experiment: Experiment,
    pub results: Vec<TrialResult>,
    pub figure: FigureData,
}

impl Run {
    /// The three trials of a point differ by 2 %.
    pub fn of(gains: &[(&str, &[f64])]) -> Self {
        Self::with("", 1.02, gains)
    }

    /// The same with further `fixed` parameters, and trials that differ by the factor `noise`.
    pub fn with(fixed: &str, noise: f64, gains: &[(&str, &[f64])]) -> Self {
        let policies = Vec::from_iter(gains.iter().map(|one| one.0).chain(["replicate"]));
        let losses = Vec::from_iter(0..gains[0].1.len());
        let text = format!(
            "id = 'X'\nbaseline = 'replicate'\nrepeats = 3\nfixed = {{ {fixed} }}\n\
             axes = {{ policy = {policies:?}, loss_percent = {losses:?} }}\n[[figures]]\nid = 'f'\n\
             title = 'T'\nx = 'loss_percent'\ny = 'throughput'\nseries = ['policy']"
        );
        let experiment = Experiment::parse("x.toml", &text).unwrap();
        let mut results = Vec::new();
        for trial in experiment.trials(1).unwrap() {
            let point = trial.parameters();
            let own = gains.iter().find(|one| one.0 == point.policy);
            let gain = own.map_or(Some(&1.0), |own| own.1.get(point.loss_percent as u8 as usize));
            let Some(gain) = gain else { continue };
            let noise = own.map_or(1.0, |_| noise.powf(f64::from(trial.repeat) - 1.0));
            let mut result = sample("X", trial.repeat, trial.config, 1000);
            result.phases[1].throughput_ops_per_s = 100.0 * gain * noise;
            results.push(result);
        }
        let figure = data_of(std::slice::from_ref(&experiment), &results).unwrap().remove(0);
        Self { experiment, results, figure }
    }

    fn judged<T>(&self, judge: impl Fn(&Duel<'_>) -> T) -> T {
        judge(&Duel::of(&Contest::all(&self.figure)[0], None, None, &[]).unwrap())
    }
}

fn name(duel: &Duel<'_>, rival: usize) -> String {
    duel.contest.rivals[rival].parameters[0].1.as_str().unwrap().to_owned()
}

#[test]
fn each_course_of_gains_has_its_outcome() {
    for (gains, outcome) in [
        (&[1.3, 2.0][..], Outcome::Ahead),
        (&[0.7, 1.0, 1.3, 1.4], Outcome::From),
        (&[1.3, 1.0, 1.3], Outcome::Mixed),
        (&[1.3, 1.0, 0.7], Outcome::Mixed),
        (&[1.01, 0.72, 0.98], Outcome::Behind),
        (&[1.04, 0.98], Outcome::Level),
    ] {
        assert_eq!(
            Run::of(&[("craft", gains)]).judged(|duel| duel.outcome()),
            outcome,
            "{gains:?}"
        );
    }
}

#[test]
fn wide_intervals_give_neither_a_winner_nor_a_tie() {
    for gain in [1.0, 1.4] {
        let run = Run::with("", 1.5, &[("craft", &[gain])]);
        assert_eq!(run.judged(|duel| duel.outcome()), Outcome::Uncertain, "{gain}");
    }
}

#[test]
fn the_catch_is_the_point_that_is_lost_and_else_the_one_that_is_not_won() {
    let catch = |gains| {
        Run::of(&[("craft", gains)]).judged(|duel| {
            (in_numbers(duel, &[]).map(|one| format!("{one:?}")), duel.worst().entry.place)
        })
    };
    assert_eq!(catch(&[1.3, 1.0, 0.7, 1.4]), (Some("Loses".to_owned()), 2));
    assert_eq!(catch(&[1.3, 1.0, 1.4]), (Some("Ties".to_owned()), 1));
    assert_eq!(catch(&[1.3, 1.4]).0, None);
}

#[test]
fn the_best_rival_is_taken_and_those_as_good_share_its_lead() {
    let gains = [("craft", &[2.0, 2.0][..]), ("hybrid", &[2.0, 2.02]), ("crossword", &[1.5, 2.0])];
    let (best, peers) = Run::of(&gains).judged(|duel| {
        (
            name(duel, duel.of),
            Vec::from_iter(duel.peers().into_iter().map(|one| name(duel, one.over.unwrap()))),
        )
    });
    assert_eq!((best, peers), ("hybrid".to_owned(), vec!["craft".to_owned()]));
}

#[test]
fn a_point_that_a_third_rival_wins_is_a_catch() {
    let lost = Run::of(&[("craft", &[4.0, 2.0]), ("hybrid", &[1.5, 3.0])]).judged(|duel| {
        let Some(Catch::LosesTo(lost)) = in_numbers(duel, &[]) else { panic!("{duel:?}") };
        (name(duel, duel.of), name(duel, lost.over.unwrap()), lost.worst().entry.place)
    });
    assert_eq!(lost, ("craft".to_owned(), "hybrid".to_owned(), 1));
}

#[test]
fn a_tie_of_the_best_rival_does_not_hide_the_loss_of_another() {
    let lost = Run::of(&[("craft", &[0.5]), ("hybrid", &[1.0])]).judged(|duel| {
        let Some(Catch::OtherLoses(lost)) = in_other_rivals(duel) else { panic!("{duel:?}") };
        (duel.outcome(), name(duel, lost.of))
    });
    assert_eq!(lost, (Outcome::Level, "craft".to_owned()));
}

#[test]
fn a_rival_that_wins_once_or_is_measured_everywhere_comes_first() {
    let best = |gains| Run::of(gains).judged(|duel| name(duel, duel.of));
    assert_eq!(best(&[("craft", &[1.3, 0.4]), ("hybrid", &[1.0, 1.0])]), "craft");
    assert_eq!(best(&[("craft", &[1.5, 1.5]), ("hybrid", &[3.0])]), "craft");
}

#[test]
fn a_failure_that_only_the_baseline_survives_is_a_catch() {
    let catch = |fixed: &str, policy: &str| {
        let run = Run::with(fixed, 1.02, &[(policy, &[2.0])]);
        run.judged(|duel| match in_failures(duel, &run.experiment, &run.results) {
            Some(Catch::StopsWithoutSite) => Some(None),
            Some(Catch::ToleratesFewer { own, baseline }) => Some(Some([own, baseline])),
            _ => None,
        })
    };
    let sites = "sites = 'east-us,central-us,west-europe'";
    assert_eq!(catch(sites, "rs-paxos"), Some(None));
    assert_eq!(catch("", "rs-paxos"), Some(Some([1, 2])));
    assert_eq!([catch(sites, "craft"), catch("", "craft")], [None; 2]);
}

#[test]
fn a_policy_that_cannot_serve_has_no_throughput_and_loses() {
    let (_, figures) = built_in(&["E19"]);
    let figure = figures.iter().find(|figure| figure.id == "e19-throughput").unwrap();
    let contest = &Contest::all(figure)[0];
    let duel = Duel::of(contest, contest.rival_named("rs-paxos"), None, &[]).unwrap();
    let worst = duel.worst();
    assert_eq!((worst.lead, worst.ratio.value(), duel.rounds.len()), (Lead::Behind, 0.0, 3));
    assert_eq!(contest.places[worst.entry.place][0].value, "2");
    let back = Duel::of(contest, contest.rival_named("craft"), Some(duel.of), &[]).unwrap();
    assert_eq!((back.best().lead, back.best().entry.place), (Lead::Ahead, worst.entry.place));
}
