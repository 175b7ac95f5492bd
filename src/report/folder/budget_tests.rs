//! Tests of whole runs that choose their repeats, with a launcher that makes its numbers up.

use super::*;
use crate::analysis::predictions::Outcome;
use crate::analysis::predictions::claims_json::{self, Verdict};
use crate::figures::build_all;
use crate::model::{FigureReport, Report};
use crate::points::PointTable;
use distkv_bench::CancelFlag;
use distkv_core::rng::Rng;
use distkv_experiment::sample::sample;
use distkv_experiment::{
    Parameters, Plan, PlanError, Request, RunTally, TrialError, TrialLauncher, TrialOutcome,
    TrialResult, estimated_time,
};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

/// Coding is three times as fast with 1 KiB, half as fast with 2 KiB, and else as fast as copies.
struct Noisy {
    /// A generator for each policy and size, because the order of the trials depends on their times.
    noise: BTreeMap<(String, u64), Rng>,
    /// The trials that were measured together.
    together: Vec<Vec<Parameters>>,
    cancel_at: Option<usize>,
    fails: fn(&Parameters) -> bool,
}

impl Default for Noisy {
    fn default() -> Self {
        Self { noise: BTreeMap::new(), together: Vec::new(), cancel_at: None, fails: |_| false }
    }
}

impl TrialLauncher for Noisy {
    fn run(
        &mut self,
        trial: &Parameters,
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
        let point = (trial.policy.clone(), trial.value_bytes);
        let seed = point.1 + point.0.len() as u64;
        let rng = self.noise.entry(point).or_insert_with(|| Rng::new(seed));
        let us = us + rng.below(us / if trial.value_bytes == 4096 { 5 } else { 100 });
        Ok(TrialOutcome {
            phases: sample("X", 0, trial.clone(), us).phases,
            ..TrialOutcome::default()
        })
    }

    fn run_in_turns(
        &mut self,
        trials: &[(&Parameters, &Path)],
        cancel: &CancelFlag,
    ) -> Vec<Result<TrialOutcome, TrialError>> {
        self.together.push(trials.iter().map(|&(config, _)| config.clone()).collect());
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

/// The claim that coding is at least as fast as replication with values of this size.
fn claim_at(bytes: u32) -> String {
    format!(
        "[[claims]]\nid = 'C{bytes}'\nname = 'of-{bytes}'\nclaim = 'c'\nsource = 's'\n\
         answer = 'Coding is {{}} times as fast'\nexperiment = 'X'\nmetric = 'throughput'\n\
         at = {{ value_bytes = {bytes} }}\nabove = {{ policy = 'craft' }}\n\
         below = {{ policy = 'replicate' }}\ndirection = 'at_least'\nthreshold = 1\n"
    )
}

/// A row of `claims.json`, as far as these tests read it.
#[derive(Debug, Deserialize)]
struct ClaimRow {
    outcome: Outcome,
    pairs: usize,
    more_seconds: Option<u64>,
}

#[derive(Debug)]
struct FinishedRun {
    tally: RunTally,
    /// The end of the terminal's text.
    text: String,
}

struct Bench {
    dir: tempfile::TempDir,
}

impl Bench {
    /// A folder with the experiment and a claim for each size, the last for one that it lacks.
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("claims")).unwrap();
        let claims: String = [1024, 2048, 4096, 8192].into_iter().map(claim_at).collect();
        std::fs::write(dir.path().join("claims/claims.toml"), claims).unwrap();
        std::fs::write(dir.path().join("x.toml"), EXPERIMENT).unwrap();
        Self { dir }
    }

    fn out(&self) -> PathBuf {
        self.dir.path().join("out")
    }

    /// Runs as `distkv reproduce` does.
    fn run(
        &self,
        launcher: &mut Noisy,
        change: impl FnOnce(&mut Request),
    ) -> Result<FinishedRun, PlanError> {
        let mut request = Request::new("quick");
        request.experiments = self.dir.path().into();
        request.out = Some(self.out());
        change(&mut request);
        let defined = Definitions::read(self.dir.path()).unwrap();
        let plan = defined.plan(request, &|_| ())?;
        let mut report = LiveReport::begin(&plan, &defined).unwrap();
        let tally = plan.run(launcher, &CancelFlag::default(), &mut report).unwrap().tally;
        let folder = RunFolder::read(&plan.out, None, plan.drawn(), &|_| ()).unwrap();
        folder.decide().unwrap();
        Ok(FinishedRun { tally, text: folder.draw(&Wanted::default()).unwrap().text })
    }

    /// The reason for which a request is refused.
    fn refusal(&self, launcher: &mut Noisy, change: impl FnOnce(&mut Request)) -> String {
        let result = self.run(launcher, change);
        let Err(PlanError::Refused(reason)) = result else { panic!("{result:?}") };
        reason
    }

    fn claims(&self) -> Vec<ClaimRow> {
        let text = std::fs::read_to_string(self.out().join("claims.json")).unwrap();
        serde_json::from_str(&text).unwrap()
    }

    fn outcomes(&self) -> Vec<Outcome> {
        self.claims().iter().map(|row| row.outcome).collect()
    }

    fn pairs(&self) -> Vec<usize> {
        self.claims().iter().map(|row| row.pairs).collect()
    }
}

#[test]
fn every_claim_gets_an_answer_and_pairs_go_where_it_is_open() {
    let bench = Bench::new();
    let mut launcher = Noisy::default();
    let text = bench.run(&mut launcher, |request| request.precision = Some(0.08)).unwrap().text;
    assert_eq!(bench.outcomes(), [Outcome::Holds, Outcome::DoesNotHold, Outcome::NearThreshold]);
    let pairs = bench.pairs();
    assert!(pairs[0] <= 6 && pairs[1] <= 6 && pairs[2] > 10, "{pairs:?}");
    let is_pair =
        |both: &Vec<Parameters>| both.len() == 2 && both[0].value_bytes == both[1].value_bytes;
    assert!(launcher.together.iter().all(is_pair));
    assert_eq!(launcher.together.len(), pairs.iter().sum::<usize>());
    insta::assert_snapshot!(text);
    let has = |id: &str| bench.out().join(format!("figures/{id}.svg")).exists();
    assert!(has("gain") && !has("tail"), "the profile names its figures");
    let again = bench.run(&mut launcher, |request| request.precision = Some(0.08)).unwrap();
    assert_eq!(again.tally.run, 0);
    assert_eq!(again.text, text);
    bench.run(&mut launcher, |request| request.only = vec!["x".to_owned()]).unwrap();
    assert!(has("tail"));
}

#[test]
fn a_claim_is_undecided_only_until_a_larger_budget_goes_on() {
    let bench = Bench::new();
    let mut launcher = Noisy::default();
    let budget =
        |seconds| move |request: &mut Request| request.budget = Some(Duration::from_secs(seconds));
    let refusal = bench.refusal(&mut launcher, budget(5));
    // The refusal names the given budget, and then the least one that would do.
    let (_, advice) = refusal.rsplit_once("--budget ").unwrap();
    let (least, _) = advice.split_once('s').unwrap();
    let least: u64 = least.parse().unwrap();
    assert!(bench.run(&mut launcher, budget(least - 1)).is_err() && !bench.out().exists());
    let first = bench.run(&mut launcher, |request| {
        budget(least)(request);
        request.set = vec!["repeats=3".to_owned()];
    });
    assert_eq!(first.unwrap().tally.run, 18, "the number of repeats is fixed");
    // The first round is said to have taken the whole of the usual budget.
    let mut efforts = Efforts::read(&bench.out()).unwrap();
    efforts.0.get_mut("X").unwrap().seconds = 720.0;
    efforts.write(&bench.out()).unwrap();
    let FinishedRun { tally, text } = bench.run(&mut launcher, |_| ()).unwrap();
    assert_eq!(tally.run, 0);
    assert_eq!(bench.outcomes(), [Outcome::Undecided; 3]);
    assert_eq!(bench.pairs(), [3; 3]);
    assert!(bench.claims().iter().any(|row| row.more_seconds.is_some()));
    assert!(text.contains(" --budget "), "{text}");
    let FinishedRun { tally, text } = bench.run(&mut launcher, budget(3600)).unwrap();
    assert!(tally.reused == 18 && tally.run > 0 && !text.contains("--budget"), "{text}");
    assert!(!bench.outcomes().contains(&Outcome::Undecided));
}

#[test]
fn only_takes_a_claim_by_its_name_or_id() {
    let bench = Bench::new();
    let mut launcher = Noisy::default();
    let only =
        |name: &'static str| move |request: &mut Request| request.only = vec![name.to_owned()];
    bench.run(&mut launcher, only("of-2048")).unwrap();
    assert_eq!(bench.outcomes(), [Outcome::DoesNotHold]);
    assert_eq!(bench.pairs(), [5]);
    assert_eq!(bench.run(&mut launcher, only("c2048")).unwrap().tally.run, 0);
    assert!(launcher.together.iter().flatten().all(|trial| trial.value_bytes == 2048));
    let without_points = bench.refusal(&mut launcher, only("of-8192"));
    let unknown = bench.refusal(&mut launcher, only("of-1"));
    insta::assert_snapshot!("refused_claims", format!("{without_points}\n{unknown}"));
}

#[test]
fn a_stop_loses_only_the_pair_under_way_and_half_a_pair_is_measured_again_whole() {
    let bench = Bench::new();
    let mut launcher = Noisy { cancel_at: Some(5), ..Noisy::default() };
    let fixed = |request: &mut Request| request.claim_repeats = Some(0);
    let tally = bench.run(&mut launcher, fixed).unwrap().tally;
    assert_eq!(tally.run, 8);
    assert!(tally.cancelled);
    // A kill may come between the two files of a pair.
    let half = TrialResult::read_all(&bench.out().join("trials")).unwrap().remove(0);
    std::fs::remove_file(bench.out().join(format!("trials/{}.json", half.id))).unwrap();
    let tally = bench.run(&mut launcher, fixed).unwrap().tally;
    assert_eq!(tally.reused, 6);
    assert_eq!(tally.run, 12);
    assert_eq!(TrialResult::read_all(&bench.out().join("replaced")).unwrap().len(), 1);
}

#[test]
fn a_point_that_always_fails_is_given_up() {
    let fails = |trial: &Parameters| trial.policy == "craft" && trial.value_bytes == 1024;
    let bench = Bench::new();
    let mut launcher = Noisy { fails, ..Noisy::default() };
    let tally = bench.run(&mut launcher, |_| ()).unwrap().tally;
    assert_eq!(tally.invalid, 5);
    assert_eq!(bench.outcomes()[0], Outcome::Undecided);
    assert_eq!(bench.pairs()[0], 0);
}

fn built_in_plan(profile: &str, only: &[&str]) -> (Definitions, Plan) {
    let defined = Definitions::read(Path::new("no-such-folder")).unwrap();
    let mut request = Request::new(profile);
    request.out = Some("no-such-folder".into());
    request.only = only.iter().map(ToString::to_string).collect();
    let plan = defined.plan(request, &|_| ()).unwrap();
    (defined, plan)
}

#[test]
fn quick_begins_with_the_question_of_the_thesis_and_covers_every_axis() {
    let (_, plan) = built_in_plan("quick", &[]);
    Definitions::check_figures(&plan, &|notice| panic!("{notice}")).unwrap();
    let run = plan.experiments.iter().filter(|experiment| experiment.repeats > 0);
    let names: Vec<&str> = run.map(|experiment| &experiment.id["chapter-".len()..]).collect();
    assert_eq!(
        names.join(" "),
        "break-even thesis bandwidth load latency stages value-size codes cluster-size backends \
         ycsb storage rivals packet-loss failures leader-failure regions"
    );
}

#[test]
#[ignore = "long"]
fn a_section_that_an_override_spoils_is_omitted_unless_it_is_named() {
    let defined = Definitions::read(Path::new("no-such-folder")).unwrap();
    let plan = |only: &[&str]| {
        let mut request = Request::new("paper");
        request.out = Some("no-such-folder".into());
        request.only = only.iter().map(ToString::to_string).collect();
        request.set = vec!["workload=a".to_owned()];
        defined.plan(request, &|_| ()).unwrap()
    };
    let whole = plan(&["chapter"]);
    Definitions::check_figures(&whole, &|_| ()).unwrap();
    let has = |id: &str| whole.trials.iter().any(|trial| trial.experiment == id);
    assert!(has("chapter-load") && !has("chapter-value-size"));
    assert!(Definitions::check_figures(&plan(&["chapter-value-size"]), &|_| ()).is_err());
}

/// Six pairs take as long again as the three of the first round.
#[test]
#[ignore = "long"]
fn each_part_of_a_profile_has_time_for_six_pairs_of_every_prediction() {
    let (defined, plan) = built_in_plan("paper", &[]);
    for (is_chapter, minutes) in [(true, 120), (false, 90)] {
        let is_in_part = |id: &str| id.starts_with("chapter-") == is_chapter;
        let mut predictions = defined.claims.clone();
        predictions.claims.retain(|claim| {
            let asked = plan.efforts.0.get(&claim.experiment).and_then(|of| of.claims.as_ref());
            !claim.check && asked.is_none_or(|names| names.contains(&claim.name))
        });
        let first_round = plan.expected_time(|trial| is_in_part(&trial.experiment));
        let paired = plan.trials.iter().filter(|trial| is_in_part(&trial.experiment));
        let paired: Vec<_> = paired.filter(|trial| predictions.need(trial)).cloned().collect();
        let pairs = estimated_time(&paired);
        assert_eq!(pairs.is_zero(), is_chapter, "the supplement has all predictions");
        let budget = Duration::from_mins(minutes);
        assert!(first_round + pairs < budget * 5 / 6, "{first_round:?} + {pairs:?}");
    }
}

#[test]
#[ignore = "long"]
fn paper_plans_the_points_of_every_prediction_outside_the_engineering_experiments() {
    let (defined, plan) = built_in_plan("paper", &[]);
    for claim in defined.claims.claims.iter().filter(|claim| !claim.check) {
        if defined.experiments.iter().any(|one| one.id == claim.experiment && one.is_aside) {
            continue;
        }
        for side in claim.sides() {
            let mut own = plan.trials.iter().filter(|trial| trial.experiment == claim.experiment);
            assert!(own.any(|trial| trial.config.has(&side)), "{}: {side:?}", claim.name);
        }
    }
}

#[test]
fn the_chapter_gets_all_its_repeats_before_the_supplement_begins() {
    let bench = Bench::new();
    let section = EXPERIMENT
        .replace("id = 'X'", "id = 'chapter-y'\nsection = 1")
        .replace("[1024, 2048, 4096]", "[512]")
        .replace("'gain'", "'section-gain'")
        .replace("'tail'", "'section-tail'");
    std::fs::write(bench.dir.path().join("y.toml"), section).unwrap();
    let mut launcher = Noisy::default();
    bench.run(&mut launcher, |request| "paper".clone_into(&mut request.profile)).unwrap();
    let is_section: Vec<bool> =
        launcher.together.iter().map(|trials| trials[0].value_bytes == 512).collect();
    let count = is_section.iter().take_while(|is_section| **is_section).count();
    assert!(count >= 6 && count < is_section.len(), "{is_section:?}");
    assert!(!is_section[count..].contains(&true), "{is_section:?}");
}

#[test]
#[ignore = "long"]
fn committed_runs_keep_their_verdicts_and_have_short_answers() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for name in
        ["tests/released/results-packed", "tests/released/results-budget", "results/published"]
    {
        let dir = root.join(name);
        let out = tempfile::tempdir().unwrap();
        let mut folder = RunFolder::read(&dir, None, |_| true, &|_| ()).unwrap();
        std::fs::copy(dir.join("claims.json"), out.path().join("claims.json")).unwrap();
        folder.dir = out.path();
        folder.decide().unwrap();
        let before = stored_verdicts(&dir);
        let now = stored_verdicts(out.path());
        assert!(before.is_subset(&now), "{name}: {:?}", before.difference(&now));
        let points = &PointTable::new(&folder.trials);
        let figures = build_all(&folder.definitions.experiments, points).unwrap();
        let check = |report: &Report<'_>| {
            assert_short_answers(name, report);
            Ok(())
        };
        folder.with_report(points, &FigureReport::for_all(&figures), &[], check).unwrap();
    }
}

fn assert_short_answers(run_name: &str, report: &Report<'_>) {
    let mut answered = report.answered();
    answered.retain(|experiment| !experiment.figures.is_empty());
    assert!(!answered.is_empty(), "{run_name}");
    for experiment in answered {
        let sentences = &experiment.answer.sentences;
        let is_short = |text: &str| text.split(' ').count() <= 32 && !text.contains(';');
        // An entry of the catalogue may have several sentences.
        assert!(sentences.iter().flat_map(|text| text.split(". ")).all(is_short), "{sentences:?}");
        // A section of the chapter has a whole paragraph.
        assert!(experiment.experiment.is_section || sentences.len() <= 3, "{sentences:?}");
    }
}

fn stored_verdicts(dir: &Path) -> BTreeSet<(String, Verdict, usize)> {
    let text = std::fs::read_to_string(dir.join("claims.json")).unwrap();
    let rows = claims_json::read_complete(&text).unwrap();
    rows.iter().map(|row| row.to_decided()).map(|row| (row.name, row.verdict, row.pairs)).collect()
}
