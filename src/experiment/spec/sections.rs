//! Finds the experiments that a study lists as its sections.

use super::defaults::PointSource;
use super::folder::{folder_of, is_toml, read};
use super::selection::SECTION_PREFIX;
use super::{BUILT_IN, Experiment, SpecError, study};
use crate::model::spelling::suggestion;
use std::path::{Path, PathBuf};

/// Returns the `listed` sections of the study in `folder`, which has these `files`.
///
/// A run that is presented may have trials of experiments that are no longer listed. These follow as
/// experiments that are no sections.
pub(super) fn listed_in(
    folder: &Path,
    listed: &[String],
    files: &[PathBuf],
    source: PointSource<'_>,
) -> Result<Vec<Experiment>, SpecError> {
    let mut experiments = Vec::new();
    for (name, order) in listed.iter().zip(0..) {
        match find(folder, name) {
            Ok(found) if experiments.iter().any(|known: &Experiment| known.file == found.file) => {
                return Err(problem(folder, format!("sections: '{name}' is listed twice")));
            }
            Ok(experiment) => experiments.push(as_section(experiment, name, order)),
            // A run has copies only of what it has measured.
            Err(_) if matches!(source, PointSource::Measured(_)) && is_gone(folder, name) => {}
            Err(error) => return Err(error),
        }
    }
    let PointSource::Measured(trials) = source else {
        return if experiments.is_empty() {
            Err(problem(folder, "sections: the list is empty".to_owned()))
        } else {
            Ok(experiments)
        };
    };
    let built_in = BUILT_IN.iter().flat_map(|(file, text)| Experiment::from_toml(file, text));
    for unlisted in files.iter().flat_map(|file| read(file)).chain(built_in) {
        if trials.iter().any(|trial| trial.experiment == unlisted.id)
            && experiments.iter().all(|known| known.id != unlisted.id)
        {
            experiments.push(Experiment { is_section: false, ..unlisted });
        }
    }
    Ok(experiments)
}

/// Returns the experiment of a single `file`, which is a section if its study lists it.
pub(super) fn single(file: &Path, listed: &[String]) -> Result<Experiment, SpecError> {
    let experiment = read(file)?;
    Ok(match listed.iter().zip(0..).find(|(name, _)| folder_of(file).join(name) == file) {
        Some((name, order)) => as_section(experiment, name, order),
        None => experiment,
    })
}

/// A file of the user's follows the setting unless it says otherwise. A built-in one runs in every
/// profile once it is listed.
fn as_section(mut experiment: Experiment, name: &str, order: i64) -> Experiment {
    let is_own = is_toml(Path::new(name));
    if !is_own {
        for profile in experiment.profile.values_mut() {
            profile.repeats.take_if(|repeats| *repeats == 0);
        }
    }
    let follows_setting = experiment.follows_setting.or(Some(is_own));
    Experiment { is_section: true, order: Some(order), follows_setting, ..experiment }
}

/// A file in `folder` with the name of a built-in one replaces it.
fn find(folder: &Path, name: &str) -> Result<Experiment, SpecError> {
    if is_toml(Path::new(name)) {
        return read(&folder.join(name));
    }
    let Some((file, text)) = BUILT_IN.iter().find(|(file, _)| names(file).contains(&name)) else {
        let hint = suggestion(name, BUILT_IN.iter().map(|(file, _)| names(file)[0]));
        let reason = format!("sections: '{name}' is not built in, and is no file NAME.toml{hint}");
        return Err(problem(folder, reason));
    };
    let own = folder.join(Path::new(file).file_name().unwrap_or_default());
    if own.is_file() { read(&own) } else { Experiment::from_toml(file, text) }
}

/// The short and the full name of a built-in `file`.
fn names(file: &str) -> [&str; 2] {
    let stem = Path::new(file).file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
    [stem.strip_prefix(SECTION_PREFIX).unwrap_or(stem), stem]
}

fn is_gone(folder: &Path, name: &str) -> bool {
    is_toml(Path::new(name)) && !folder.join(name).exists()
}

fn problem(folder: &Path, reason: String) -> SpecError {
    SpecError::Value { file: folder.join(study::FILE).display().to_string(), reason }
}
