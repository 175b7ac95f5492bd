//! Finds the catalogue of text for a run: the file `text.ftl` beside its experiments.

use super::FolderError;
use crate::model::RunState;
use distkv_experiment::folder::{DEFAULT_EXPERIMENTS_DIR, folder_of};
use distkv_experiment::kept;
use distkv_experiment::language::{self, Catalogue};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Returns the catalogue beside the `experiments`, or the English one if there is none.
///
/// # Errors
/// Fails if that catalogue is invalid.
pub fn catalogue_at(experiments: &Path, notice: &dyn Fn(&str)) -> Result<Catalogue, FolderError> {
    first_of([folder_of(experiments).to_owned()], notice)
}

/// Returns the catalogue for the run in `dir`: that beside the `given` experiments, or else the first
/// beside those that it was run from.
///
/// # Errors
/// Fails if that catalogue or the state of the run is invalid.
pub fn catalogue_of_run(
    dir: &Path,
    given: Option<&Path>,
    notice: &dyn Fn(&str),
) -> Result<Catalogue, FolderError> {
    if let Some(path) = given {
        return catalogue_at(path, notice);
    }
    let state = RunState::read(dir)?;
    let path_of =
        |id: &String| state.option(id, "--experiments").unwrap_or(DEFAULT_EXPERIMENTS_DIR);
    let paths: BTreeSet<&str> = state.options.keys().map(path_of).collect();
    let folders = paths.into_iter().map(Path::new).map(|path| {
        let copy = kept::in_place_of(dir, path).map(|copy| dir.join(copy));
        folder_of(copy.as_deref().unwrap_or(path)).to_owned()
    });
    first_of(folders, notice)
}

fn first_of(
    folders: impl IntoIterator<Item = PathBuf>,
    notice: &dyn Fn(&str),
) -> Result<Catalogue, FolderError> {
    let mut files = folders.into_iter().map(|folder| folder.join(language::FILE));
    Ok(match files.find(|file| file.is_file()) {
        Some(file) => Catalogue::read(&file, notice)?,
        None => Catalogue::english(),
    })
}
