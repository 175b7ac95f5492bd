//! Finds the results that other code or other inputs produced, and moves them out of a run.
//!
//! Invariant: before a result is removed from `trials`, its experiment has been copied to
//! `outdated/N`, which is a results directory of its own.

use super::plan::{Plan, PlanError};
use super::request::Request;
use super::{Reuse, RunError};
use crate::machine::{guard, provenance};
use crate::measure::{TrialLauncher, skipped};
use crate::model::result::{OUTDATED, Provenance, TrialResult};
use crate::model::trial::{StoreKind, Trial};
use crate::results::files::files;
use crate::spec::defined::DefinedPoints;
use crate::spec::kept;
use crate::systems::command_files::{self, Outputs};
use distkv_store::system::generated;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

/// The code and the inputs as they are at present. Each input is examined once.
pub(super) struct Present<'a> {
    machine: &'a Provenance,
    outputs: Outputs,
    digests: BTreeMap<String, Option<String>>,
    versions: BTreeMap<&'static str, Option<String>>,
}

impl<'a> Present<'a> {
    pub fn new(machine: &'a Provenance, out: &Path) -> Self {
        Self {
            machine,
            outputs: Outputs::of(out),
            digests: BTreeMap::new(),
            versions: BTreeMap::new(),
        }
    }

    /// Names the code or the input that has changed since `result` was measured, if any has.
    pub fn change_since(&mut self, result: &TrialResult) -> Option<String> {
        let then = &result.provenance;
        if !then.has_code_of(self.machine) {
            return Some("the measuring code or its compiler".to_owned());
        }
        for (path, digest) in &then.command_files {
            let file = Path::new(path);
            if then.cpu_model != self.machine.cpu_model && command_files::is_installed(file) {
                continue;
            }
            let now =
                self.digests.entry(path.clone()).or_insert_with(|| command_files::digest(file));
            if now.as_ref() != Some(digest) && !self.outputs.contains(file) {
                return Some(path.clone());
            }
        }
        then.store_version.as_ref()?;
        let store: StoreKind = result.trial.config.external_store()?;
        // A store that is no longer installed cannot be measured again.
        let now = self.versions.entry(store.name()).or_insert_with(|| store.version());
        (now.is_some() && *now != then.store_version)
            .then(|| format!("the version of {}", store.name()))
    }
}

impl Plan {
    /// Returns what has changed for each outdated one of `results`, by id. Only valid results that
    /// this run can replace count.
    pub(super) fn changes(
        &self,
        results: &[TrialResult],
        machine: &Provenance,
    ) -> BTreeMap<String, String> {
        let (mut present, ids) = (Present::new(machine, &self.out), self.ids());
        let mut change = |result: &TrialResult| {
            // The other shares of a run may be on other machines.
            let is_own = self.request.share.is_none() || ids.contains(&result.id);
            let is_refused = self.request.reuse == Reuse::Own
                && is_own
                && result.provenance.cpu_model != machine.cpu_model;
            present.change_since(result).or_else(|| is_refused.then(|| "the machine".to_owned()))
        };
        let valid = results.iter().filter(|result| result.is_valid());
        let changed = valid.filter_map(|result| Some((result, change(result)?)));
        let own = changed.filter(|(result, _)| self.can_replace(result));
        own.map(|(result, what)| (result.id.clone(), what)).collect()
    }

    /// Returns the ids of the experiments with outdated results that this run cannot replace, because
    /// it does not select these experiments or would skip the trials.
    pub fn left_outdated(&self) -> BTreeSet<&str> {
        let machine = provenance::collect(&self.out);
        let mut present = Present::new(&machine, &self.out);
        let left = self.existing.iter().filter(|result| {
            result.is_valid() && present.change_since(result).is_some() && !self.can_replace(result)
        });
        left.map(|result| result.trial.experiment.as_str()).collect()
    }

    fn can_replace(&self, TrialResult { trial, .. }: &TrialResult) -> bool {
        let is_planned = self.earlier_ids.contains(&trial.experiment)
            || self.trials.iter().any(|planned| planned.experiment == trial.experiment);
        is_planned && skipped(&trial.config, self.request.hosts.is_some()).is_none()
    }

    /// Moves the outdated results away, as [`Self::run`] would. Call this before recording anything
    /// about the new run, so that they keep the options with which they were measured.
    pub fn move_outdated(&self, launcher: &mut dyn TrialLauncher) -> Result<(), RunError> {
        if self.outdated.is_empty() {
            return Ok(());
        }
        self.retire_outdated(&launcher.provenance(provenance::collect(&self.out)))
    }

    /// Moves the outdated results out of the run, unless the request keeps them.
    pub(super) fn retire_outdated(&self, machine: &Provenance) -> Result<(), RunError> {
        if self.request.reuse == Reuse::All {
            return Ok(());
        }
        let _other_shares_wait = guard::in_turn(&self.out)?;
        let trials = self.out.join("trials");
        let (results, _) = TrialResult::read_usable(&trials)?;
        let changes = self.changes(&results, machine);
        if changes.is_empty() {
            return Ok(());
        }
        let is_outdated = |result: &TrialResult| changes.contains_key(&result.id);
        let outdated = results.iter().filter(|result| is_outdated(result));
        let affected: BTreeSet<_> = outdated.map(|result| &result.trial.experiment).collect();
        let copy = new_copy(&self.out).map_err(failed(&self.out.join(OUTDATED)))?;
        DefinedPoints::copy(&self.out, &copy)?;
        for result in results.iter().filter(|one| affected.contains(&one.trial.experiment)) {
            result.write(&copy.join("trials"))?;
        }
        // A pack cannot lose single results, so its current ones get files of their own.
        let own_file = |result: &TrialResult| trials.join(format!("{}.json", result.id));
        let (packed, _) = TrialResult::read_packs(&trials)?;
        for result in packed.values().filter(|one| !is_outdated(one) && !own_file(one).exists()) {
            result.write(&trials)?;
        }
        for pack in files(&trials, ".json.gz")? {
            let to = copy.join(pack.file_name().unwrap_or_default());
            fs::rename(&pack, to).map_err(failed(&pack))?;
        }
        for file in files(&trials, ".json")? {
            if TrialResult::read(&file).is_ok_and(|result| is_outdated(&result)) {
                fs::remove_file(&file).map_err(failed(&file))?;
            }
        }
        let changed = Vec::from_iter(BTreeSet::from_iter(changes.into_values())).join(", ");
        // A failure cannot be reported anywhere.
        let _ = writeln!(
            io::stderr(),
            "the trials from before the change of {changed} are now in {}, which 'distkv plot \
             --results' draws, and which --out with --keep continues",
            copy.display()
        );
        Ok(())
    }
}

/// Returns the ids under which `existing` has results of experiments of the `planned` trials, if those
/// ids have changed since. `--keep` is refused then, because the id is a part of every trial.
pub(super) fn earlier_ids(
    request: &Request,
    out: &Path,
    planned: &[Trial],
    existing: &[TrialResult],
) -> Result<BTreeSet<String>, PlanError> {
    let ids: BTreeSet<&str> = planned.iter().map(|trial| trial.experiment.as_str()).collect();
    let stored: BTreeSet<&str> =
        existing.iter().map(|result| result.trial.experiment.as_str()).collect();
    if stored.is_subset(&ids) {
        return Ok(BTreeSet::new());
    }
    let mut renamed = kept::renamed(out, &ids);
    renamed.retain(|earlier, _| stored.contains(earlier.as_str()));
    if request.reuse == Reuse::All
        && let Some((earlier, present)) = renamed.first_key_value()
    {
        return Err(PlanError::Refused(format!(
            "{} has trials of {earlier}, which is now {present}: to continue them, add \
             --experiments {}; to measure again, omit --keep",
            out.display(),
            out.join(kept::copies_of(&request.experiments)).display()
        )));
    }
    Ok(renamed.into_keys().collect())
}

/// Creates the next directory in `out/outdated`, with all that describes the run's trials.
fn new_copy(out: &Path) -> io::Result<PathBuf> {
    let mut names = (1_u32..).map(|number| out.join(OUTDATED).join(number.to_string()));
    let copy = names.find(|path| !path.exists()).unwrap_or_default();
    fs::create_dir_all(copy.join("trials"))?;
    for name in ["definitions", "effort.json", "overrides.json", "run.json", generated::LIST] {
        copy_tree(&out.join(name), &copy.join(name))?;
    }
    Ok(copy)
}

/// Copies the file or the directory `from`, if it exists.
fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    match fs::read_dir(from) {
        Ok(entries) => {
            fs::create_dir(to)?;
            for entry in entries {
                let name = entry?.file_name();
                copy_tree(&from.join(&name), &to.join(&name))?;
            }
            Ok(())
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(_) => fs::copy(from, to).map(drop),
    }
}

fn failed(path: &Path) -> impl Fn(io::Error) -> RunError {
    move |source| RunError::Io { path: path.to_owned(), source }
}
