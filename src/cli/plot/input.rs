//! The results in a directory, with the files that define their figures, claims and prices: those
//! that the user names or, without them, those that each experiment was run from.

use crate::cli::results::{RunResults, read};
use crate::cli::{CliError, EXPERIMENTS_DIR, claims};
use crate::experiment::folder::folder_of;
use crate::experiment::spec::Experiment;
use crate::report::claims::Claims;
use crate::report::cost::Prices;
use crate::report::page::RunState;
use crate::report::result::TrialResult;
use distkv_store::system::quoting::file_name_part;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

pub(crate) struct Input {
    pub(crate) run: RunResults,
    pub(crate) claims: Claims,
    pub(crate) prices: Prices,
}

/// What experiment files and the files beside them define.
type Definitions = (Vec<Experiment>, Claims, Prices);

impl Input {
    /// The results in `dir` for which `is_wanted` holds, with the experiments in `given`. Without
    /// it, each experiment is read from the path that `run.json` names.
    ///
    /// # Errors
    /// Also if none of the results is of a known experiment: a new report would not show them.
    pub(crate) fn of(
        dir: &Path,
        given: Option<&Path>,
        is_wanted: impl Fn(&TrialResult) -> bool,
    ) -> Result<Self, CliError> {
        let mut run = read(dir, is_wanted)?;
        let (experiments, claims, prices) = match given {
            Some(path) => defined_in(path)?,
            None => defined_by_run(dir, &run.results)?,
        };
        run.define(experiments);
        let input = Self { run, claims, prices };
        input.check(dir, given.is_some())?;
        Ok(input)
    }

    /// Refuses a run without any known experiment. If some are unknown, prints a notice, unless the
    /// user chose the experiments.
    fn check(&self, dir: &Path, is_chosen: bool) -> Result<(), CliError> {
        let ids = self.run.results.iter().map(|result| result.trial.experiment.as_str());
        let ids: BTreeSet<&str> = ids.collect();
        let is_known = |id: &&str| self.run.experiments.iter().any(|one| one.id == **id);
        let (known, unknown): (Vec<&str>, Vec<&str>) = ids.into_iter().partition(is_known);
        let problem = format!(
            "{}: no experiment file defines {}: give its path as --experiments",
            dir.display(),
            unknown.join(", ")
        );
        if known.is_empty() {
            return Err(CliError::new(problem));
        }
        if !unknown.is_empty() && !is_chosen {
            eprintln!("{problem}");
        }
        Ok(())
    }
}

/// The definitions for `results`, which are in `dir`. Each experiment and its claims are from the
/// path that it was run from. All else is from the first of these paths, whichever was run last:
/// from the usual one if any experiment was run from there.
fn defined_by_run(dir: &Path, results: &[TrialResult]) -> Result<Definitions, CliError> {
    let usual = Path::new(EXPERIMENTS_DIR);
    let options = RunState::read(dir)?.options;
    let given = |id: &str| options.get(id)?.iter().find(|option| option.0 == "--experiments");
    let ids = results.iter().map(|result| result.trial.experiment.as_str());
    let known: BTreeMap<&str, &Path> =
        ids.map(|id| (id, given(id).map_or(usual, |option| Path::new(&option.1)))).collect();
    let paths: BTreeSet<(bool, &Path)> =
        known.values().map(|path| (folder_of(path) != usual, *path)).collect();
    let first = paths.first().map_or(usual, |first| first.1);
    let path_of = |id: &str| known.get(id).copied().unwrap_or(first);
    let (mut experiments, mut claims, mut prices) = (Vec::new(), Vec::new(), Prices::built_in()?);
    for (_, path) in paths {
        let Some((own, stated, priced)) = readable(path) else { continue };
        experiments.extend(own.into_iter().filter(|one| path_of(&one.id) == path));
        claims.extend(stated.claims.into_iter().filter(|one| path_of(&one.experiment) == path));
        if path == first {
            prices = priced;
        }
    }
    // Figures are stored by their ids, which are unique only among the files of one path.
    let mut taken = BTreeSet::new();
    for one in &mut experiments {
        for figure in &mut one.figures {
            if !taken.insert(figure.id.to_ascii_lowercase()) {
                figure.id = format!("{}-{}", file_name_part(&one.id), figure.id);
            }
        }
    }
    Ok((experiments, Claims { claims }, prices))
}

/// The definitions in `path` or, if it is missing or broken, those in the usual path. Prints a
/// notice for each path that cannot be read.
fn readable(path: &Path) -> Option<Definitions> {
    let usual = Path::new(EXPERIMENTS_DIR);
    let found = if path == usual || path.exists() {
        defined_in(path)
    } else {
        Err(CliError::new(format_args!("{}: not found", path.display())))
    };
    match found {
        Ok(found) => Some(found),
        Err(error) => {
            eprintln!("{error}");
            if path == usual { None } else { readable(usual) }
        }
    }
}

fn defined_in(path: &Path) -> Result<Definitions, CliError> {
    Ok((Experiment::all_in(path)?, claims::of_files(path)?, claims::prices_of(path)?))
}
