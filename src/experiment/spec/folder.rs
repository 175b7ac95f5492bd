//! Resolves a path to experiments: those in a directory, the one in a file, or the built-in ones.

use super::catalogue::in_order;
use super::defaults::PointSource;
use super::study::{Study, is_study_file};
use super::{Experiment, SpecError, sections};
use crate::model::calibration::Calibration;
use crate::model::parallel;
use crate::model::trial::Trial;
use crate::results::effort::Efforts;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

impl Efforts {
    /// Removes from `experiments` the figures that their runs did not request.
    pub fn keep_wanted_figures(&self, experiments: &mut [Experiment]) {
        for experiment in experiments {
            if let Some(ids) = self.0.get(&experiment.id).and_then(|effort| effort.figures.as_ref())
            {
                let is_it = |figure: &str, id: &String| {
                    figure.eq_ignore_ascii_case(id) || figure == format!("{}-{id}", experiment.id)
                };
                experiment.figures.retain(|figure| ids.iter().any(|id| is_it(&figure.id, id)));
            }
        }
    }
}

impl Experiment {
    /// Reads the experiments at `path`, and returns them in their order.
    ///
    /// The path is a single file or a directory, whose subdirectory `engineering` is included. If
    /// the directory does not exist, or holds only a calibration or predictions, the built-in
    /// experiments are used. Experiment files can thus be changed or added without rebuilding the
    /// binary. A directory with a study has the sections that the study lists.
    ///
    /// # Errors
    /// Returns a [`SpecError`] as [`Experiment::parse`] does, and also if a file cannot be read, a
    /// directory has no experiment, or two experiments have the same id.
    pub fn all_in(path: &Path) -> Result<Vec<Self>, SpecError> {
        Self::of_study(path, &Study::at(path)?)
    }

    /// Like [`Self::all_in`], with a `study` that options may have changed.
    ///
    /// # Errors
    /// Those of [`Self::all_in`].
    pub fn of_study(path: &Path, study: &Study) -> Result<Vec<Self>, SpecError> {
        let mut experiments = Self::read_all(path, study, PointSource::File)?;
        let calibration = folder_of(path).join(CALIBRATION_FILE);
        if calibration.is_file() {
            let read = Calibration::read(&calibration);
            let costs = read.map_err(|error| unreadable(&calibration, &error))?.costs;
            for experiment in &mut experiments {
                experiment.calibrate(&costs)?;
            }
        }
        Ok(experiments)
    }

    /// Like [`Self::all_in`], for presenting the `trials` of a run, which decide the default figures.
    ///
    /// It expands no experiment and reads no workload, so the result is not for planning a run.
    pub fn all_for(path: &Path, study: &Study, trials: &[&Trial]) -> Result<Vec<Self>, SpecError> {
        Self::read_all(path, study, PointSource::Measured(trials))
    }

    fn read_all(
        path: &Path,
        study: &Study,
        source: PointSource<'_>,
    ) -> Result<Vec<Self>, SpecError> {
        let files = files_of(path)?;
        let written = match &study.sections {
            Some(listed) if path.is_dir() => sections::listed_in(path, listed, &files, source)?,
            Some(listed) => vec![sections::single(path, listed)?],
            None if files.is_empty() => return Self::built_in_for(study, source),
            None => parallel::try_map(&files, |file| read(file))?,
        };
        let parsed =
            parallel::try_map(written, |experiment| experiment.with_supplement(study, source))?;
        let experiments = in_order(parsed.into_iter().flatten().collect(), path);
        check_ids(&experiments)?;
        Ok(experiments)
    }
}

/// Returns the directory of a study if `path` is its file, and otherwise `path`.
pub fn without_study_file(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if is_study_file(path) && folder.as_os_str().is_empty() => Path::new("."),
        Some(folder) if is_study_file(path) => folder,
        Some(_) | None => path,
    }
}

pub(super) fn read(file: &Path) -> Result<Experiment, SpecError> {
    let text = distkv_store::system::text::read(file).map_err(|error| unreadable(file, &error))?;
    Experiment::from_toml(&file.display().to_string(), &text)
}

/// Returns the directory that holds the predictions and the calibration for the experiments at
/// `path`.
///
/// This is `path` itself or, for a file, its directory. For the subdirectory `engineering`, it is
/// the parent directory.
pub fn folder_of(path: &Path) -> &Path {
    let is_file = path.is_file() || is_toml(path) && !path.is_dir();
    let folder = if is_file { path.parent().unwrap_or(path) } else { path };
    if folder.ends_with(ENGINEERING) { folder.parent().unwrap_or(folder) } else { folder }
}

/// The files with experiments; empty for the built-in ones.
fn files_of(path: &Path) -> Result<Vec<PathBuf>, SpecError> {
    if !path.is_dir() {
        let is_file = path.exists() || is_toml(path);
        return Ok(if is_file { vec![path.to_owned()] } else { Vec::new() });
    }
    let mut files = Vec::new();
    for folder in [path, &path.join(ENGINEERING)].into_iter().filter(|folder| folder.is_dir()) {
        let entries = std::fs::read_dir(folder).and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let entries = entries.map_err(|error| unreadable(folder, &error))?;
        files.extend(entries.iter().map(std::fs::DirEntry::path).filter(|file| is_toml(file)));
    }
    let has_study = files.extract_if(.., |file| is_study_file(file)).count() > 0;
    files.sort();
    // A folder from `distkv calibrate` has costs but no experiments. The default folder may belong
    // to something else, so it may be empty, too.
    let is_for_built_in =
        has_study || [CALIBRATION_FILE, CLAIMS_FILE].iter().any(|name| path.join(name).is_file());
    if files.is_empty() && !is_for_built_in && path != Path::new(DEFAULT_EXPERIMENTS_DIR) {
        let reason = "no experiment (*.toml) in this directory".to_owned();
        return Err(SpecError::Value { file: path.display().to_string(), reason });
    }
    Ok(files)
}

/// True for a `*.toml` file that is not hidden: macOS and editors leave hidden copies behind.
pub(super) fn is_toml(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    !name.starts_with(b".") && path.extension().is_some_and(|extension| extension == "toml")
}

/// Refuses an id that is used twice. Two experiments with one id would be drawn as one, and of two
/// figures with one id the second would overwrite the first.
fn check_ids(experiments: &[Experiment]) -> Result<(), SpecError> {
    let mut known: BTreeMap<(&str, String), &str> = BTreeMap::new();
    for experiment in experiments {
        let file = &experiment.file;
        let figures = experiment.figures.iter().map(|figure| ("figure", &figure.id));
        for (what, id) in [("experiment", &experiment.id)].into_iter().chain(figures) {
            if let Some(other) = known.insert((what, id.to_ascii_lowercase()), file) {
                let reason =
                    format!("{what} '{id}' is in {other} too: give one of them a different id");
                return Err(SpecError::Value { file: file.clone(), reason });
            }
        }
    }
    Ok(())
}

pub(super) fn unreadable(file: &Path, error: &dyn std::fmt::Display) -> SpecError {
    SpecError::Syntax { file: file.display().to_string(), reason: error.to_string() }
}

/// The costs in virtual time, in the folder of the experiments.
pub(super) const CALIBRATION_FILE: &str = "calibration.json";
const CLAIMS_FILE: &str = "claims/claims.toml";
/// The directory of the experiment files, relative to the root of a checkout.
pub const DEFAULT_EXPERIMENTS_DIR: &str = "experiments";
/// The subfolder of those that no profile runs.
pub(super) const ENGINEERING: &str = "engineering";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_means_what_is_there() {
        let dir = tempfile::tempdir().unwrap();
        let at = |name: &str| dir.path().join(name);
        let write = |name: &str, text: &str| std::fs::write(at(name), text).unwrap();
        let error = |path: &Path| Experiment::all_in(path).unwrap_err().to_string();
        let ids = |path: &Path| {
            let experiments = Experiment::all_in(path).unwrap().into_iter();
            experiments.map(|experiment| experiment.id).collect::<Vec<String>>()
        };
        let built_in_count = Experiment::built_in().unwrap().len();
        assert!(error(dir.path()).contains("no experiment"));
        assert!(error(&at("gone.toml")).contains("gone.toml"));
        assert_eq!(ids(&at("gone")).len(), built_in_count);
        write(CALIBRATION_FILE, include_str!("../experiments/calibration.json"));
        assert_eq!(ids(dir.path()).len(), built_in_count, "costs alone");
        let text = crate::spec::noise_floor();
        write("one.toml", text);
        write("._one.toml", "\0\u{5}\u{16}\u{7}Mac OS X");
        assert_eq!(
            (ids(&at("one.toml")), ids(dir.path())),
            (ids(dir.path()), vec!["noise-floor".to_owned()])
        );
        let experiment = &Experiment::all_in(&at("one.toml")).unwrap()[0];
        assert!(experiment.fixed.contains_key("costs"), "the costs beside it are its own");
        write("one (copy).toml", text);
        let copied = error(dir.path());
        let names = ["one.toml", "one (copy).toml", "experiment 'noise-floor'"];
        assert!(names.iter().all(|name| copied.contains(name)), "{copied}");
        write("one (copy).toml", &text.replacen("id = \"noise-floor\"", "id = \"mine\"", 1));
        assert!(error(dir.path()).contains("figure '"), "one would be drawn over the other");
    }
}
