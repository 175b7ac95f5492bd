//! What experiment files and the files beside them define: figures, questions, claims and prices.

use super::{FolderError, older_runs};
use crate::analysis::costs::Prices;
use crate::analysis::predictions::{Claim, Claims, ClaimsFileError};
use crate::figures::diagnostics::check_plan;
use crate::model::RunState;
use crate::trials::Trial;
use distkv_experiment::folder::{DEFAULT_EXPERIMENTS_DIR, folder_of};
use distkv_experiment::{
    BUILT_IN_CLAIMS, BUILT_IN_PRICES, ClaimPoints, Experiment, Plan, PlanError, Request,
    Trial as PlannedTrial, kept, parallel,
};
use distkv_store::system::quoting::file_name_part;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

/// A set of experiments with their predictions and prices.
#[derive(Clone, Debug)]
pub struct Definitions {
    /// The experiments, in their order.
    pub experiments: Vec<Experiment>,
    /// The predictions and sanity checks about the experiments.
    pub claims: Claims,
    /// The resource prices.
    pub(crate) prices: Prices,
}

/// The trials in the directory of a run, and a path of experiments that they were run from.
#[derive(Clone, Copy)]
struct Measured<'a> {
    dir: &'a Path,
    given: &'a Path,
    trials: &'a [&'a PlannedTrial],
}

impl Definitions {
    /// Reads the experiments at `path`, together with the accompanying predictions and prices, or
    /// the built-in ones if there are none.
    pub fn read(path: &Path) -> Result<Self, FolderError> {
        Self::with_claims(path, Experiment::all_in(path)?)
    }

    /// Like [`Self::read`], for the experiments and the setting of `request`.
    pub fn for_request(request: &Request) -> Result<Self, FolderError> {
        let path = &request.experiments;
        Self::with_claims(path, Experiment::of_study(path, &request.study()?)?)
    }

    /// Reads the prices that accompany the experiments at `path`, or the built-in prices if there
    /// are none.
    pub fn prices_at(path: &Path) -> Result<Prices, ClaimsFileError> {
        read_beside(path, "prices.toml", BUILT_IN_PRICES, Prices::parse)
    }

    /// Plans the trials for `request`. Its `only` list may also select predictions by name.
    pub fn plan(&self, mut request: Request, notice: &dyn Fn(&str)) -> Result<Plan, PlanError> {
        for given in std::mem::take(&mut request.only) {
            match self.claim_named(given.trim()) {
                Some(claim) => request.claims.push(ClaimPoints {
                    name: claim.name.clone(),
                    experiment: claim.experiment.clone(),
                    sides: claim.sides(),
                }),
                None => request.only.push(given),
            }
        }
        self.note_unknown_claims(&request.profile, notice);
        let decides_claim = |trial: &PlannedTrial| self.claims.need(trial);
        let plan = Plan::among(&self.experiments, request.clone(), &decides_claim, notice)?;
        request.omitted = self.sections_spoilt_by_overrides(&plan, notice);
        if request.omitted.is_empty() {
            return Ok(plan);
        }
        Plan::among(&self.experiments, request, &decides_claim, &|_| ())
    }

    /// The ids of the sections whose figure `--set` has made impossible, unless `--only` names them.
    /// A section may fit other parameters to the one that was set, such as its clients to each size.
    fn sections_spoilt_by_overrides(&self, plan: &Plan, notice: &dyn Fn(&str)) -> Vec<String> {
        let mut experiments = plan.experiments.clone();
        plan.overrides.let_follow(&mut experiments);
        let mut spoilt = Vec::new();
        for (planned, file) in experiments.iter().zip(&plan.files) {
            if file.is_section
                && planned.repeats > 0
                && plan.overrides.is_of(&file.id)
                && !plan.request.names(file)
                && check_plan(planned, file).is_err()
            {
                notice(&format!("{}: omitted, because --set would merge its points", file.id));
                spoilt.push(file.id.clone());
            }
        }
        spoilt
    }

    /// Checks that the figures of `plan` can be drawn, and calls `notice` for each figure that this
    /// run will leave incomplete.
    pub fn check_figures(plan: &Plan, notice: &dyn Fn(&str)) -> Result<(), FolderError> {
        let mut experiments = plan.experiments.clone();
        plan.overrides.let_follow(&mut experiments);
        plan.efforts.keep_wanted_figures(&mut experiments);
        let running =
            experiments.iter().zip(&plan.files).filter(|(planned, _)| planned.repeats > 0);
        let checked = parallel::map(running, |(planned, file)| {
            check_plan(planned, file)
                .map_err(|source| FolderError::UndrawablePlan { file: file.file.clone(), source })
        });
        for lines in checked {
            lines?.iter().for_each(|line| notice(line));
        }
        Ok(())
    }

    /// Like [`Self::read`], for presenting the trials of a `run`.
    fn read_for(path: &Path, run: Measured<'_>) -> Result<Self, FolderError> {
        let study = kept::study_of(run.dir, run.given, path)?;
        Self::with_claims(path, Experiment::all_for(path, &study, run.trials)?)
    }

    /// Adds the predictions and the prices to the `experiments` at `path`.
    fn with_claims(path: &Path, experiments: Vec<Experiment>) -> Result<Self, FolderError> {
        let mut claims = read_beside(path, "claims.toml", BUILT_IN_CLAIMS, Claims::parse)?;
        for experiment in &experiments {
            if experiment.claims.is_empty() {
                continue;
            }
            // Claims about other experiments would only widen the intervals of a user's own.
            claims.claims.retain(|claim| experiments.iter().any(|one| one.id == claim.experiment));
            let mut table = toml::Table::new();
            table.insert("claims".to_owned(), experiment.claims.clone().into());
            let origin = format!("the claims of {}", experiment.file);
            claims.claims.extend(Claims::parse(&origin, &table.to_string())?.claims);
        }
        Ok(Self { experiments, claims, prices: Self::prices_at(path)? })
    }

    /// The definitions for `trials`, which are in `dir`. Each experiment and its claims are from the
    /// path that it was run from. All else is from the first of these paths, whichever was run last:
    /// from the default one if any experiment was run from there. A `given` path replaces them all.
    pub(super) fn for_run(
        dir: &Path,
        given: Option<&Path>,
        trials: &[Trial],
        notice: &dyn Fn(&str),
    ) -> Result<Self, FolderError> {
        let trials: Vec<&PlannedTrial> = trials.iter().map(|trial| &trial.result().trial).collect();
        let run_from = |given| Measured { dir, given, trials: &trials };
        if let Some(path) = given {
            return Self::read_for(path, run_from(path));
        }
        let default_dir = Path::new(DEFAULT_EXPERIMENTS_DIR);
        let state = RunState::read(dir)?;
        let mut paths_by_id = BTreeMap::new();
        for id in trials.iter().map(|trial| trial.experiment.as_str()) {
            paths_by_id
                .insert(id, state.option(id, "--experiments").map_or(default_dir, Path::new));
        }
        let mut paths: Vec<&Path> = paths_by_id.values().copied().collect();
        paths.sort_by_key(|path| (folder_of(path) != default_dir, *path));
        paths.dedup();
        let first = paths.first().copied().unwrap_or(default_dir);
        let mut definitions = Self {
            experiments: Vec::new(),
            claims: Claims { claims: Vec::new() },
            prices: Prices::built_in()?,
        };
        for &path in &paths {
            let copy = kept::in_place_of(dir, path).map(|copy| dir.join(copy));
            let Some(mut found) =
                Self::read_or_default(copy.as_deref().unwrap_or(path), run_from(path), notice)
            else {
                continue;
            };
            if copy.is_some() {
                found.experiments.iter_mut().for_each(older_runs::migrate_names);
            } else if path == default_dir {
                older_runs::remove_replaced_sections(&mut found.experiments, dir);
            }
            if path == first {
                definitions.prices = found.prices.clone();
            }
            definitions.adopt(found, |id| paths_by_id.get(id).copied().unwrap_or(first) == path);
        }
        paths_by_id.retain(|id, _| definitions.experiments.iter().all(|known| known.id != *id));
        for path in paths {
            let lacking: Vec<&str> =
                paths_by_id.iter().filter(|(_, own)| **own == path).map(|(id, _)| *id).collect();
            if !lacking.is_empty()
                && let Ok(copy) = Self::read_for(&dir.join(kept::copies_of(path)), run_from(path))
            {
                definitions.adopt_from_copy(copy, &lacking);
            }
        }
        definitions.make_figure_ids_unique();
        Ok(definitions)
    }

    /// The definitions at `path` or, if it is missing or broken, those at the default path.
    fn read_or_default(path: &Path, run: Measured<'_>, notice: &dyn Fn(&str)) -> Option<Self> {
        let default_dir = Path::new(DEFAULT_EXPERIMENTS_DIR);
        if path == default_dir || path.exists() {
            match Self::read_for(path, run) {
                Ok(definitions) => return Some(definitions),
                Err(error) => notice(&error.to_string()),
            }
        } else {
            notice(&format!("{}: not found", path.display()));
        }
        if path == default_dir { None } else { Self::read_or_default(default_dir, run, notice) }
    }

    /// Takes from `other` all about the experiments whose id `is_wanted`.
    fn adopt(&mut self, mut other: Self, is_wanted: impl Fn(&str) -> bool) {
        other.experiments.retain(|experiment| is_wanted(&experiment.id));
        self.experiments.extend(other.experiments);
        other.claims.claims.retain(|claim| is_wanted(&claim.experiment));
        self.claims.claims.extend(other.claims.claims);
    }

    /// Takes the experiments `ids`, whose originals are gone, from a run's `copy`. Their claims
    /// replace those of the same names, which have moved to other experiments since.
    fn adopt_from_copy(&mut self, mut copy: Self, ids: &[&str]) {
        copy.experiments.iter_mut().for_each(older_runs::migrate_names);
        for id in ids {
            for stored in copy.claims.claims.iter().filter(|stored| stored.experiment == *id) {
                self.claims.claims.retain(|claim| claim.name != stored.name);
            }
        }
        self.adopt(copy, |id| ids.contains(&id));
    }

    /// Figures are stored by their ids, which are unique only among the files of one path.
    fn make_figure_ids_unique(&mut self) {
        let mut taken = BTreeSet::new();
        for experiment in &mut self.experiments {
            for figure in &mut experiment.figures {
                if taken.insert(figure.id.to_ascii_lowercase()) {
                    continue;
                }
                figure.id = format!("{}-{}", file_name_part(&experiment.id), figure.id);
            }
        }
    }

    /// The claim with this name, unless that selects an experiment or a figure.
    fn claim_named(&self, name: &str) -> Option<&Claim> {
        let experiments = &self.experiments;
        if experiments.iter().any(|experiment| experiment.is_selected(experiments, name)) {
            return None;
        }
        self.claims.claims.iter().find(|claim| {
            claim.is_named(name)
                && experiments.iter().any(|experiment| experiment.id == claim.experiment)
        })
    }

    /// Gives a notice for each claim that `profile` asks of an experiment which does not have it.
    fn note_unknown_claims(&self, profile: &str, notice: &dyn Fn(&str)) {
        for experiment in &self.experiments {
            let mut known: Vec<&Claim> = self.claims.claims.iter().collect();
            known.retain(|claim| claim.experiment == experiment.id);
            // A file of claims may be for other experiments altogether.
            if known.is_empty() {
                continue;
            }
            for name in experiment.claims_of(profile).into_iter().flatten() {
                if !known.iter().any(|claim| claim.is_named(name)) {
                    let id = &experiment.id;
                    notice(&format!(
                        "{id}: its profile asks the claim '{name}', which it does not have"
                    ));
                }
            }
        }
    }
}

/// Parses the file `name` in the folder of claims, or `built_in` if there is no such file.
fn read_beside<T>(
    experiments: &Path,
    name: &str,
    built_in: &str,
    parse: fn(&str, &str) -> Result<T, ClaimsFileError>,
) -> Result<T, ClaimsFileError> {
    let path = folder_of(experiments).join("claims").join(name);
    let file = path.display().to_string();
    match distkv_store::system::text::read(&path) {
        Ok(text) => parse(&file, &text),
        Err(error) if error.kind() == ErrorKind::NotFound => parse(name, built_in),
        Err(error) => Err(ClaimsFileError { file, reason: error.to_string() }),
    }
}
