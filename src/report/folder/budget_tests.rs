//! Tests of whole runs that choose their repeats, with a launcher that makes its numbers up.

use super::*;
use crate::analysis::predictions::claims_json::{Decided, Verdict};
use crate::model::{FigureReport, Report};
use distkv_core::rng::Rng;
use distkv_experiment::result::TrialResult;
use distkv_experiment::runner::RunTally;
use distkv_experiment::sample::sample;
use distkv_experiment::{
    CancelFlag, Request, TrialConfig, TrialError, TrialLauncher, TrialOutcome,
};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

/// Coding is three times as fast with 1 KiB, half as fast with 2 KiB, and else as fast as copies.
struct Noisy {
    rng: Rng,
    /// The trials that were measured together.
    together: Vec<Vec<TrialConfig>>,
    cancel_at: Option<usize>,
    fails: fn(&TrialConfig) -> bool,
}

impl Default for Noisy {
    fn default() -> Self {
        Self { rng: Rng::new(1), together: Vec::new(), cancel_at: None, fails: |_| false }
    }
}

impl TrialLauncher for Noisy {
    fn run(
        &mut self,
        trial: &TrialConfig,
        _: &Path,
        _: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        if (self.fails)(trial) {
            return Err(TrialError::Failed("no leader".to_owned()));
        }
        let us = match (trial.policy.as_str(), trial.value_bytes) {
            ("craft", 1024) => 1000,
            ("craft", 2048) => 6000,
            _ => 3000,
        };
        let us = us + self.rng.below(us / if trial.value_bytes == 4096 { 5 } else { 100 });
        Ok(TrialOutcome {
            phases: sample("X", 0, trial.clone(), us).phases,
            ..TrialOutcome::default()
        })
    }

    fn run_in_turns(
        &mut self,
        trials: &[(&TrialConfig, &Path)],
        cancel: &CancelFlag,
    ) -> Vec<Result<TrialOutcome, TrialError>> {
        self.together.push(trials.iter().map(|trial| trial.0.clone()).collect());
        if self.cancel_at == Some(self.together.len()) {
            cancel.cancel();
            return vec![Err(TrialError::Cancelled); trials.len()];
        }
        trials.iter().map(|(trial, dir)| self.run(trial, dir, cancel)).collect()
    }
}

const EXPERIMENT: &str = "id = 'X'\ntitle = 'x'\nquestion = 'Does it pay?'\nclaim = 'x'\n\
    baseline = 'replicate'\n[fixed]\nsegment_bytes = 1048576\n[axes]\n\
    policy = ['replicate', 'craft']\nvalue_bytes = [1024, 2048, 4096]\n[profile.quick]\n\
    figures = ['gain']\n[[figures]]\nid = 'gain'\ntitle = 'x'\nx = 'value_bytes'\n\
    y = 'throughput'\nseries = ['policy']\nratio = true\n[[figures]]\nid = 'tail'\ntitle = 'x'\n\
    x = 'value_bytes'\ny = 'put_p95'\nseries = ['policy']\n";

struct Bench(tempfile::TempDir);

impl Bench {
    /// A folder with the experiment and a claim for each size, the last for one that it lacks.
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let claim = |bytes: u32| {
            format!(
                "[[claims]]\nid = 'C{bytes}'\nname = 'of-{bytes}'\nclaim = 'c'\nsource = 's'\n\
                 answer = 'Coding is {{}} times as fast'\nexperiment = 'X'\nmetric = 'throughput'\n\
                 at = {{ value_bytes = {bytes} }}\nabove = {{ policy = 'craft' }}\n\
                 below = {{ policy = 'replicate' }}\ndirection = 'at_least'\nthreshold = 1\n"
            )
        };
        std::fs::create_dir(dir.path().join("claims")).unwrap();
        let claims = [1024, 2048, 4096, 8192].map(claim).concat();
        std::fs::write(dir.path().join("claims/claims.toml"), claims).unwrap();
        std::fs::write(dir.path().join("x.toml"), EXPERIMENT).unwrap();
        Self(dir)
    }

    fn out(&self) -> PathBuf {
        self.0.path().join("out")
    }

    /// Runs as `distkv reproduce` does. Returns the tally and the end of the terminal's text.
    fn run(
        &self,
        launcher: &mut Noisy,
        change: impl FnOnce(&mut Request),
    ) -> Result<(RunTally, String), String> {
        let mut request = Request::new("quick");
        (request.experiments, request.out) = (self.0.path().to_owned(), Some(self.out()));
        change(&mut request);
        let defined = Definitions::read(self.0.path()).unwrap();
        let plan = defined.plan(request, &|_| ()).map_err(|error| error.to_string())?;
        let mut report = LiveReport::begin(&plan, &defined).unwrap();
        let tally = plan.run(launcher, &CancelFlag::default(), &mut report).unwrap().tally;
        let folder = RunFolder::read(&plan.out, None, plan.drawn(), &|_| ()).unwrap();
        folder.decide().unwrap();
        Ok((tally, folder.draw(&Wanted::default()).unwrap().text))
    }

    /// The outcome and the pairs of each claim.
    fn outcomes(&self) -> Vec<(String, u64)> {
        let text = std::fs::read_to_string(self.out().join("claims.json")).unwrap();
        // A program of the last release reads the file, too.
        serde_json::from_str::<Vec<Decided>>(&text).unwrap();
        let rows: Vec<Value> = serde_json::from_str(&text).unwrap();
        let read_row = |row: &Value| {
            (row["outcome"].as_str().unwrap().to_owned(), row["pairs"].as_u64().unwrap())
        };
        rows.iter().map(read_row).collect()
    }
}

#[test]
fn every_claim_gets_an_answer_and_pairs_go_where_it_is_open() {
    let (bench, mut launcher) = (Bench::new(), Noisy::default());
    let (_, text) = bench.run(&mut launcher, |request| request.precision = Some(0.08)).unwrap();
    let (outcomes, pairs): (Vec<String>, Vec<u64>) = bench.outcomes().into_iter().unzip();
    assert_eq!(outcomes, ["holds", "does_not_hold", "near_threshold"]);
    assert!(pairs[0] <= 6 && pairs[1] <= 6 && pairs[2] > 10, "{pairs:?}");
    let is_pair =
        |both: &Vec<TrialConfig>| both.len() == 2 && both[0].value_bytes == both[1].value_bytes;
    assert!(launcher.together.iter().all(is_pair));
    assert_eq!(launcher.together.len() as u64, pairs.iter().sum::<u64>());
    insta::assert_snapshot!(text);
    let has = |id: &str| bench.out().join(format!("figures/{id}.svg")).exists();
    assert!(has("gain") && !has("tail"), "the profile names its figures");
    let again = bench.run(&mut launcher, |request| request.precision = Some(0.08)).unwrap();
    assert_eq!((again.0.run, again.1), (0, text));
    bench.run(&mut launcher, |request| request.only = vec!["x".to_owned()]).unwrap();
    assert!(has("tail"));
}

#[test]
fn a_claim_is_undecided_only_until_a_larger_budget_goes_on() {
    let (bench, mut launcher) = (Bench::new(), Noisy::default());
    let budget =
        |seconds| move |request: &mut Request| request.budget = Some(Duration::from_secs(seconds));
    let refused = bench.run(&mut launcher, budget(5)).unwrap_err();
    let least = refused.split("at least --budget ").nth(1).unwrap().split('s').next().unwrap();
    let least: u64 = least.parse().unwrap();
    assert!(bench.run(&mut launcher, budget(least - 1)).is_err() && !bench.out().exists());
    let first = bench.run(&mut launcher, |request| {
        budget(least)(request);
        request.set = vec!["repeats=3".to_owned()];
    });
    assert_eq!(first.unwrap().0.run, 18, "the number of repeats is fixed");
    // The first round is said to have taken the whole of the usual budget.
    let mut efforts = Efforts::read(&bench.out()).unwrap();
    efforts.0.get_mut("X").unwrap().seconds = 720.0;
    efforts.write(&bench.out()).unwrap();
    let (tally, text) = bench.run(&mut launcher, |_| ()).unwrap();
    assert_eq!((tally.run, bench.outcomes()), (0, vec![("undecided".to_owned(), 3); 3]));
    assert!(text.contains(" --budget "), "{text}");
    let (tally, text) = bench.run(&mut launcher, budget(3600)).unwrap();
    assert!(tally.reused == 18 && tally.run > 0 && !text.contains("--budget"), "{text}");
    assert!(bench.outcomes().iter().all(|(outcome, _)| outcome != "undecided"));
}

#[test]
fn only_takes_a_claim_by_its_name_or_id() {
    let (bench, mut launcher) = (Bench::new(), Noisy::default());
    let only =
        |name: &'static str| move |request: &mut Request| request.only = vec![name.to_owned()];
    bench.run(&mut launcher, only("of-2048")).unwrap();
    assert_eq!(bench.outcomes(), [("does_not_hold".to_owned(), 5)]);
    assert_eq!(bench.run(&mut launcher, only("c2048")).unwrap().0.run, 0);
    assert!(launcher.together.iter().flatten().all(|trial| trial.value_bytes == 2048));
    assert!(bench.run(&mut launcher, only("of-8192")).unwrap_err().contains("lacks its points"));
    assert!(bench.run(&mut launcher, only("of-1")).unwrap_err().contains("no such claim"));
}

#[test]
fn a_stop_loses_only_the_pair_under_way_and_half_a_pair_is_measured_again_whole() {
    let (bench, mut launcher) = (Bench::new(), Noisy { cancel_at: Some(5), ..Noisy::default() });
    let fixed = |request: &mut Request| request.claim_repeats = Some(0);
    let (tally, _) = bench.run(&mut launcher, fixed).unwrap();
    assert_eq!((tally.run, tally.cancelled), (8, true));
    // A kill may come between the two files of a pair.
    let half = TrialResult::read_all(&bench.out().join("trials")).unwrap().remove(0);
    std::fs::remove_file(bench.out().join(format!("trials/{}.json", half.id))).unwrap();
    let (tally, _) = bench.run(&mut launcher, fixed).unwrap();
    assert_eq!((tally.reused, tally.run), (6, 12));
    assert_eq!(TrialResult::read_all(&bench.out().join("replaced")).unwrap().len(), 1);
}

#[test]
fn a_point_that_always_fails_is_given_up() {
    let fails = |trial: &TrialConfig| trial.policy == "craft" && trial.value_bytes == 1024;
    let (bench, mut launcher) = (Bench::new(), Noisy { fails, ..Noisy::default() });
    let (tally, _) = bench.run(&mut launcher, |_| ()).unwrap();
    assert_eq!((tally.invalid, &bench.outcomes()[0]), (5, &("undecided".to_owned(), 0)));
}

#[test]
fn quick_asks_nine_questions_in_fourteen_figures_and_leaves_time_for_its_claims() {
    let defined = Definitions::read(Path::new("no-such-folder")).unwrap();
    let plan_of = |profile: &str| {
        let mut request = Request::new(profile);
        request.out = Some("no-such-folder".into());
        let plan = defined.plan(request, &|_| ()).unwrap();
        let first_round = plan.expected_time(|_| true);
        assert!(first_round < plan.request.allowed_time() * 2 / 3, "{profile}: {first_round:?}");
        plan
    };
    assert_eq!(plan_of("paper").open.len(), 21);
    let mut plan = plan_of("quick");
    Definitions::check_figures(&plan, &|notice| panic!("{notice}")).unwrap();
    plan.efforts.keep_wanted_figures(&mut plan.experiments);
    let run = plan.experiments.iter().filter(|one| plan.open.contains(&one.id) && one.repeats == 3);
    let figures: Vec<usize> = run.map(|one| one.figures.len()).collect();
    assert!(figures.len() == 9 && figures.iter().sum::<usize>() <= 14, "{figures:?}");
    let claims = defined.claims.claims.iter().filter(|claim| {
        let has = |side| {
            plan.trials
                .iter()
                .any(|trial| trial.experiment == claim.experiment && trial.config.has(side))
        };
        !claim.check && claim.sides().iter().all(has)
    });
    let asked: Vec<&String> = claims.map(|claim| &claim.experiment).collect();
    assert!(asked.len() <= 17 && plan.open.iter().all(|id| asked.contains(&id)), "{asked:?}");
}

#[test]
fn committed_runs_keep_their_verdicts_and_have_short_answers() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for name in
        ["tests/released/results-packed", "tests/released/results-budget", "results/published"]
    {
        let dir = root.join(name);
        let out = tempfile::tempdir().unwrap();
        let mut folder = RunFolder::read(&dir, None, |_| true, &|_| ()).unwrap();
        folder.dir = out.path();
        folder.decide().unwrap();
        let before = stored_verdicts(&dir);
        let now = stored_verdicts(out.path());
        assert!(before.is_subset(&now), "{name}: {:?}", before.difference(&now));
        let figures = folder.figures(&folder.definitions.experiments).unwrap();
        let check = |report: &Report<'_>| {
            let mut answered = report.answered();
            answered.retain(|experiment| !experiment.figures.is_empty());
            assert!(!answered.is_empty(), "{name}");
            for sentences in answered.iter().map(|experiment| &experiment.answer.sentences) {
                let is_short = |text: &String| text.split(' ').count() <= 32 && !text.contains(';');
                assert!(sentences.len() <= 3 && sentences.iter().all(is_short), "{sentences:?}");
            }
            Ok(())
        };
        folder.with_report(&FigureReport::for_all(&figures), &[], check).unwrap();
    }
}

fn stored_verdicts(dir: &Path) -> BTreeSet<(String, Verdict, usize)> {
    let text = std::fs::read_to_string(dir.join("claims.json")).unwrap();
    let rows: Vec<Decided> = serde_json::from_str(&text).unwrap();
    rows.into_iter().map(|row| (row.id, row.verdict, row.pairs)).collect()
}
