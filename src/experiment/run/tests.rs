//! Tests of the runner, with a launcher that starts nothing.

use super::*;
use crate::model::error::{DISK_FULL, LEADER_MOVED, TrialError};
use crate::model::result::{OUTDATED, Provenance, SET_ASIDE, TrialOutcome, TrialResult};
use crate::model::sample::sample;
use crate::model::trial::Parameters;
use crate::{Guide, Plan, Request, TrialLauncher, Wish};
use distkv_bench::CancelFlag;
use std::path::Path;

#[derive(Default)]
struct Fake {
    runs: usize,
    cancel_at: Option<usize>,
    fail_at: Option<usize>,
    spoilt_at: Option<(usize, &'static str)>,
}

impl TrialLauncher for Fake {
    fn run(
        &mut self,
        trial: &Parameters,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        assert!(dir.is_dir());
        self.runs += 1;
        if self.cancel_at == Some(self.runs) {
            cancel.cancel();
            return Err(TrialError::Cancelled);
        }
        if self.fail_at == Some(self.runs) {
            return Err(TrialError::Failed("no leader".to_owned()));
        }
        if let Some((_, why)) = self.spoilt_at.filter(|(at, _)| *at == self.runs) {
            return Err(TrialError::Failed(why.to_owned()));
        }
        let phases = sample("E1", 0, trial.clone(), 900).phases;
        Ok(TrialOutcome { phases, ..TrialOutcome::default() })
    }
}

struct NoWishes;

impl Guide for NoWishes {
    fn wishes(&self, _experiment: &str, _results: &[TrialResult]) -> Vec<Wish> {
        Vec::new()
    }

    fn after_comparison(&mut self) {}
}

/// The number of trials of [`run`]. Each is a comparison of its own.
const TRIALS: usize = 6;

fn run(fake: &mut Fake, out: &Path, reuse: Reuse) -> Result<RunTally, RunError> {
    let plan = planned(&["repeats = 2\naxes.clients = [1, 2, 3]"], out, reuse);
    Ok(plan.run(fake, &CancelFlag::default(), &mut NoWishes)?.tally)
}

/// The plan for experiment files with these texts, as `reproduce` makes it.
fn planned(texts: &[&str], out: &Path, reuse: Reuse) -> Plan {
    let files = tempfile::tempdir().unwrap();
    for (text, id) in texts.iter().zip('A'..) {
        let file = files.path().join(format!("{id}.toml"));
        std::fs::write(file, format!("id = '{id}'\n{text}")).unwrap();
    }
    let (experiments, out) = (files.path().to_owned(), Some(out.to_owned()));
    let request = Request { experiments, out, reuse, ..Request::new("quick") };
    Plan::new(request, |_| false, &|_| ()).unwrap()
}

#[test]
fn what_is_needed_is_repeated_after_the_whole_repeats() {
    let mut experiment = Experiment::built_in().unwrap().remove(0);
    experiment.set("repeats=2").unwrap();
    let whole = experiment.trials(1).unwrap();
    let like = |trial: &Trial| Parameters { seed: 0, ..trial.config.clone() };
    let wanted = like(&whole[0]);
    let more = plan(&[experiment], 1, 4, |trial| like(trial) == wanted).unwrap();
    assert_eq!(more[..whole.len()], whole);
    let repeats: Vec<u32> = more[whole.len()..].iter().map(|trial| trial.repeat).collect();
    assert_eq!(repeats, [2, 3]);
}

#[test]
fn an_interrupted_run_resumes_and_runs_each_trial_once() {
    let out = tempfile::tempdir().unwrap();
    let mut first = Fake { cancel_at: Some(4), ..Fake::default() };
    let tally = run(&mut first, out.path(), Reuse::Current).unwrap();
    assert_eq!((tally.run, tally.cancelled), (3, true));
    let mut second = Fake::default();
    let tally = run(&mut second, out.path(), Reuse::Current).unwrap();
    assert_eq!((tally.reused, tally.run), (3, TRIALS - 3));
    assert_eq!(second.runs, TRIALS - 3);
}

#[test]
fn a_packed_run_resumes_with_its_missing_and_invalid_trials() {
    let out = tempfile::tempdir().unwrap();
    let folder = out.path().join("trials");
    let mut first = Fake { fail_at: Some(2), cancel_at: Some(4), ..Fake::default() };
    run(&mut first, out.path(), Reuse::Current).unwrap();
    crate::results::files::tests::pack(&folder);
    let tally = run(&mut Fake::default(), out.path(), Reuse::Current).unwrap();
    assert_eq!((tally.reused, tally.run), (2, TRIALS - 2));
    let results = TrialResult::read_all(&folder).unwrap();
    assert!(results.len() == TRIALS && results.iter().all(TrialResult::is_valid));
}

#[test]
fn results_are_shared_only_for_whole_comparisons() {
    let policies = "repeats = 1\naxes.policy = ['craft', 'crossword']";
    // Only one of the two libraries was measured before, so that both are run.
    let backends = "repeats = 1\naxes.backend = ['rusty-erasure', 'reed-solomon-simd']";
    let out = tempfile::tempdir().unwrap();
    let plan = planned(&[policies, backends, policies], out.path(), Reuse::Current);
    assert!(plan.shared_trials().eq(&plan.trials[4..]));
    let tally =
        plan.run(&mut Fake::default(), &CancelFlag::default(), &mut NoWishes).unwrap().tally;
    assert_eq!((tally.run, tally.shared), (4, 2));
}

/// Runs all trials, and changes the provenance of one result.
fn run_with_one_changed(out: &Path, change: fn(&mut Provenance)) -> TrialResult {
    run(&mut Fake::default(), out, Reuse::Current).unwrap();
    let mut other = TrialResult::read_all(&out.join("trials")).unwrap().remove(0);
    change(&mut other.provenance);
    other.write(&out.join("trials")).unwrap();
    other
}

#[test]
fn results_of_other_code_are_measured_again_unless_they_are_kept() {
    for is_packed in [false, true] {
        let out = tempfile::tempdir().unwrap();
        let other = run_with_one_changed(out.path(), |of| of.measuring_code = Some("old".into()));
        if is_packed {
            crate::results::files::tests::pack(&out.path().join("trials"));
        }
        let again = |reuse| run(&mut Fake::default(), out.path(), reuse).unwrap();
        let tally = again(Reuse::All);
        assert_eq!((tally.reused, tally.foreign, tally.run), (TRIALS, 1, 0));
        let tally = again(Reuse::Current);
        assert_eq!((tally.reused, tally.foreign, tally.run), (TRIALS - 1, 0, 1));
        assert_eq!(again(Reuse::Current).run, 0, "once is enough");
        let copy = out.path().join(OUTDATED).join("1");
        assert!(TrialResult::read_all(&copy.join("trials")).unwrap().contains(&other));
        assert_eq!(run(&mut Fake::default(), &copy, Reuse::All).unwrap().reused, TRIALS);
    }
}

#[test]
fn an_interrupted_run_leaves_no_outdated_result_beside_its_new_ones() {
    let out = tempfile::tempdir().unwrap();
    let folder = out.path().join("trials");
    run(&mut Fake::default(), out.path(), Reuse::Current).unwrap();
    for mut result in TrialResult::read_all(&folder).unwrap() {
        result.provenance.command_files.insert("edited.sh".to_owned(), "0".to_owned());
        result.write(&folder).unwrap();
    }
    run(&mut Fake { cancel_at: Some(3), ..Fake::default() }, out.path(), Reuse::Current).unwrap();
    let left = TrialResult::read_all(&folder).unwrap();
    assert!(left.len() == 2 && left.iter().all(|one| one.provenance.command_files.is_empty()));
}

#[test]
fn results_of_another_machine_are_counted_and_measured_again_on_request() {
    let out = tempfile::tempdir().unwrap();
    run_with_one_changed(out.path(), |of| of.cpu_model = "another".to_owned());
    let again = |reuse| run(&mut Fake::default(), out.path(), reuse).unwrap();
    let tally = again(Reuse::Current);
    assert_eq!((tally.reused, tally.foreign, tally.run), (TRIALS, 1, 0));
    assert_eq!(again(Reuse::Own).run, 1);
}

#[test]
fn a_trial_whose_disk_filled_up_or_whose_leader_moved_is_kept_as_invalid_and_repeated() {
    for why in [DISK_FULL, LEADER_MOVED] {
        let out = tempfile::tempdir().unwrap();
        let mut fake = Fake { spoilt_at: Some((2, why)), ..Fake::default() };
        let tally = run(&mut fake, out.path(), Reuse::Current).unwrap();
        assert_eq!((fake.runs, tally.run, tally.invalid), (TRIALS + 1, TRIALS, 0));
        let set_aside = TrialResult::read_all(&out.path().join(SET_ASIDE)).unwrap();
        assert_eq!(set_aside[0].invalid_reasons, [why]);
    }
}

#[test]
fn the_files_of_a_killed_trial_are_removed_and_other_files_stay() {
    let out = tempfile::tempdir().unwrap();
    let [killed, other] = [&"a".repeat(32), "notes"].map(|name| out.path().join("work").join(name));
    for dir in [&killed, &other] {
        std::fs::create_dir_all(dir.join("node-0")).unwrap();
    }
    run(&mut Fake::default(), out.path(), Reuse::Current).unwrap();
    assert!(!killed.exists() && other.exists());
}

#[test]
fn a_folder_that_cannot_be_written_is_named_before_the_first_trial() {
    let out = tempfile::tempdir().unwrap();
    std::fs::write(out.path().join("figures"), "a file").unwrap();
    let mut fake = Fake::default();
    let error = run(&mut fake, out.path(), Reuse::Current).unwrap_err();
    assert!(error.to_string().contains("figures") && fake.runs == 0, "{error}");
}

#[test]
fn a_failed_trial_is_kept_with_its_reason_and_run_again_next_time() {
    let out = tempfile::tempdir().unwrap();
    let mut fake = Fake { fail_at: Some(2), ..Fake::default() };
    let tally = run(&mut fake, out.path(), Reuse::Current).unwrap();
    assert_eq!((tally.run, tally.invalid), (TRIALS, 1));
    let results = TrialResult::read_all(&out.path().join("trials")).unwrap();
    let invalid: Vec<_> = results.iter().filter(|result| !result.is_valid()).collect();
    assert_eq!(invalid[0].invalid_reasons, ["no leader"]);
    let tally = run(&mut fake, out.path(), Reuse::Current).unwrap();
    assert_eq!((tally.run, tally.invalid), (1, 0));
    let set_aside = TrialResult::read_all(&out.path().join(SET_ASIDE)).unwrap();
    assert_eq!(set_aside.len(), 1);
    assert_eq!(set_aside[0].invalid_reasons, ["no leader"]);
}

#[test]
fn outdated_results_that_a_run_cannot_replace_stay_and_are_named() {
    let out = tempfile::tempdir().unwrap();
    let folder = out.path().join("trials");
    let texts = [
        "repeats = 1\nfixed.clients = 1",
        "repeats = 1\n[fixed]\nstore = 'Mine'\ncommand = 'true'\nneeds = 'no-such-program'",
        "repeats = 1\nfixed.clients = 2",
    ];
    let plan = planned(&texts, out.path(), Reuse::Current);
    plan.run(&mut Fake::default(), &CancelFlag::default(), &mut NoWishes).unwrap();
    for mut result in TrialResult::read_all(&folder).unwrap() {
        result.provenance.measuring_code = Some("old".into());
        result.write(&folder).unwrap();
    }
    let plan = planned(&texts[..2], out.path(), Reuse::Current);
    assert_eq!(plan.left_outdated(), ["B", "C"].into());
    let end = plan.run(&mut Fake::default(), &CancelFlag::default(), &mut NoWishes).unwrap();
    assert_eq!((end.tally.run, TrialResult::read_all(&folder).unwrap().len()), (1, 3));
}

#[test]
fn an_installed_program_outdates_only_the_results_of_this_machine() {
    let runs_after = |change: fn(&mut Provenance)| {
        let out = tempfile::tempdir().unwrap();
        run_with_one_changed(out.path(), change);
        run(&mut Fake::default(), out.path(), Reuse::Current).unwrap().run
    };
    fn use_program(of: &mut Provenance) {
        of.command_files.insert("/usr/bin/env".to_owned(), "0".to_owned());
    }
    assert_eq!(runs_after(use_program), 1);
    let elsewhere = |of: &mut Provenance| {
        use_program(of);
        of.cpu_model = "another".to_owned();
    };
    assert_eq!(runs_after(elsewhere), 0);
}
