//! Reads the folders of two runs, to compare their points or their predictions.

use super::read::current_trials;
use super::{FolderError, RunFolder};
use crate::analysis::predictions::{Prediction, claims_json};
use crate::analysis::regression::{Criterion, RunComparison};
use crate::analysis::reproduction::{ComparedRun, Reproduction, Setups, compare};
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::facts::machines;
use distkv_experiment::{DefinedPoints, kept};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

/// Compares the points of the run in the directory `second` with those of the run in `first`.
/// `again` is a second run of the first binary, which shows the drift of the machine.
pub fn compare_points(
    first: &Path,
    second: &Path,
    again: Option<&Path>,
    criterion: Criterion<'_>,
    notice: &dyn Fn(&str),
) -> Result<RunComparison, FolderError> {
    let before = read_trials(first, notice)?;
    let after = read_trials(second, notice)?;
    let again = again.map(|dir| read_trials(dir, notice)).transpose()?.unwrap_or_default();
    let ids: BTreeSet<&str> = after.iter().map(Trial::experiment).collect();
    let has_other_ids = before.iter().any(|trial| !ids.contains(trial.experiment()));
    let renamed = if has_other_ids { kept::renamed(first, &ids) } else { BTreeMap::new() };
    let tables = [&before, &after, &again].map(PointTable::new);
    Ok(RunComparison::new(tables.each_ref(), &renamed, criterion))
}

/// Reads the trials of a run. Gives a notice if several builds or named hosts measured them.
fn read_trials(dir: &Path, notice: &dyn Fn(&str)) -> Result<Vec<Trial>, FolderError> {
    let trials = current_trials(dir, &DefinedPoints::read(dir)?, &|_| true, notice)?;
    let origins = || trials.iter().map(|trial| &trial.result().provenance);
    let builds: BTreeSet<_> = origins().map(|origin| origin.code()).collect();
    let dir = dir.display();
    if builds.len() > 1 {
        notice(&format!("{dir}: contains trials from {} different builds", builds.len()));
    }
    let counts: BTreeSet<usize> = origins().map(|origin| machines(&origin.hosts)).collect();
    for count in counts.into_iter().filter(|count| *count > 0) {
        notice(&format!("{dir}: machines with nodes: {count}"));
    }
    Ok(trials)
}

/// Determines whether the run in the directory `second` reproduces each prediction that the run in
/// `first` measured. Sanity checks are excluded.
pub fn compare_predictions(
    first: &Path,
    second: &Path,
    tolerance: f64,
) -> Result<Vec<Reproduction>, FolderError> {
    let read =
        |run| read_verdicts(run).map(|read| ComparedRun { setups: read_setups(run), ..read });
    Ok(compare(&read(first)?, &read(second)?, tolerance))
}

/// Like [`compare_predictions`], but reads no trials, and so finds no differences between setups.
pub fn compare_verdicts(
    first: &Path,
    second: &Path,
    tolerance: f64,
) -> Result<Vec<Reproduction>, FolderError> {
    Ok(compare(&read_verdicts(first)?, &read_verdicts(second)?, tolerance))
}

fn read_verdicts(run: &Path) -> Result<ComparedRun, FolderError> {
    let predictions = read_predictions(run)
        .map_err(|source| FolderError::UnreadableVerdicts { run: run.to_owned(), source })?;
    Ok(ComparedRun { predictions, setups: Setups::default() })
}

fn read_predictions(run: &Path) -> io::Result<Vec<Prediction>> {
    let text = distkv_store::system::text::read_data(&run.join(claims_json::FILE_NAME))?;
    Ok(claims_json::read_complete(&text)?)
}

/// A folder may have only verdicts, so one whose trials cannot be read has no setups.
fn read_setups(run: &Path) -> Setups {
    match RunFolder::read(run, None, |_| true, &|_| ()) {
        Ok(folder) => Setups::new(&folder.definitions.claims, &folder.trials),
        Err(_) => Setups::default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::reproduction::Agreement;

    #[test]
    fn a_folder_needs_verdicts_but_no_trials() {
        let run = tempfile::tempdir().unwrap();
        let compared = || compare_predictions(run.path(), run.path(), 0.15);
        assert!(compared().is_err());
        let rows = r#"[{"id": "T1", "claim": "c", "source": "s", "experiment": "E1", "pairs": 6,
            "verdict": "holds", "ratio": 2.1, "threshold": "at least 2", "simulated": false}]"#;
        std::fs::write(run.path().join(claims_json::FILE_NAME), rows).unwrap();
        assert_eq!(compared().unwrap()[0].agreement, Agreement::Reproduced);
    }
}
