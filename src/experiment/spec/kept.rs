//! Copies the study, text, experiments, workloads, claims, prices and costs of a run into its folder
//! of results, so that the folder can be used without the originals.
//!
//! `definitions/` has a folder for each path of experiments that was run. The originals are used
//! while they exist and the results have not been moved, so that edits take effect. Otherwise the
//! copies are used.

use super::folder::{CALIBRATION_FILE, DEFAULT_EXPERIMENTS_DIR, folder_of, is_toml};
use super::study::{OPTIONS, RECORD, Study};
use super::traces::kept_name;
use super::{BUILT_IN, BUILT_IN_CLAIMS, BUILT_IN_PRICES, Experiment, SpecError, supplement};
use crate::language;
use crate::model::calibration::Calibration;
use crate::model::trial::{CALIBRATION, Parameters, Trial};
use crate::results::atomic_file::{ResultError, remove_generated, write_generated};
use crate::results::files::PACK_BYTES_MAX;

use distkv_store::system::quoting::file_name_part;
use distkv_store::system::text;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

const FOLDER: &str = "definitions";
/// This file has a digest of the path at which the results were made.
const PLACE: &str = "place";

/// The copy of a workload, of a trace or of round trips cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {source}")]
pub(super) struct UnreadableCopy {
    path: PathBuf,
    source: io::Error,
}

/// The path within the folder `out` that stands for the experiments at `given`; None if these count.
pub fn in_place_of(out: &Path, given: &Path) -> Option<PathBuf> {
    let copies = copies_of(given);
    let beside = PathBuf::from(given.file_name().unwrap_or_default());
    let is_moved = match text::read(&out.join(&copies).join(PLACE)) {
        Ok(made_at) => made_at != place(out),
        // The only copy that older versions made is the file of a sweep.
        Err(_) => beside == Path::new(super::sweep::FILE),
    };
    let has_original = given == Path::new(DEFAULT_EXPERIMENTS_DIR) || given.exists();
    let copy = if out.join(&beside).is_file() { beside } else { copies };
    ((is_moved || !has_original) && out.join(&copy).exists()).then_some(copy)
}

/// The path within the folder `out` from which to repeat its run of the experiments at `given` with
/// these `options`; None if `given` still serves. It does not if its study was edited since.
pub fn to_repeat(out: &Path, given: &Path, options: &[(String, String)]) -> Option<PathBuf> {
    let copies = copies_of(given);
    let mut setting = options.to_vec();
    setting.retain(|(name, _)| OPTIONS.contains(&name.as_str()));
    let present = Study::at(given).and_then(|study| study.with_options(&setting));
    let is_edited = Study::recorded_in(&out.join(&copies)).ok().flatten().is_some_and(|recorded| {
        let mut sections = recorded.sections.iter().flatten();
        !present.is_ok_and(|now| {
            now.has_setting_of(&recorded) && sections.all(|section| now.lists(section))
        })
    });
    in_place_of(out, given).or_else(|| is_edited.then_some(copies))
}

/// True if a run has put its copies into `folder`.
pub(super) fn has_copies(folder: &Path) -> bool {
    folder.join(PLACE).is_file()
}

/// The study with which the run in `out` is presented, if its experiments are read from `path`.
///
/// The setting is that of the trials, which were run from the path `given`.
///
/// # Errors
/// Fails if the study or the run's record of it cannot be read.
pub fn study_of(out: &Path, given: &Path, path: &Path) -> Result<Study, SpecError> {
    let present = Study::at(path)?;
    for folder in std::iter::once(out.join(copies_of(given))).chain(folders(out)) {
        if let Some(recorded) = Study::recorded_in(&folder)? {
            return Ok(Study { sections: present.sections, ..recorded });
        }
    }
    Ok(present)
}

/// The studies of all runs in `out`.
pub(crate) fn studies(out: &Path) -> Vec<Study> {
    folders(out).flat_map(|folder| Study::recorded_in(&folder)).flatten().collect()
}

/// The experiments of the run in `out` that now have one of the `ids`, each with that id. An
/// experiment is recognised by the name of its file, and a supplement by that of its section.
pub fn renamed(out: &Path, ids: &BTreeSet<&str>) -> BTreeMap<String, String> {
    let mut renamed = BTreeMap::new();
    for copy in folders(out).flat_map(|folder| copies_in(&folder)) {
        let names = [copy.name().to_owned(), supplement::id_of(copy.name())];
        if !ids.contains(copy.id.as_str())
            && let Some(present) = names.into_iter().find(|name| ids.contains(name.as_str()))
        {
            renamed.insert(copy.id, present);
        }
    }
    renamed
}

/// Copies all that defines the `trials` of the `experiments` at `given` into the folder `out`.
pub(crate) fn write(
    out: &Path,
    given: &Path,
    study: &Study,
    experiments: &[Experiment],
    trials: &[Trial],
) -> Result<(), ResultError> {
    let to = out.join(copies_of(given));
    let mut files = BTreeMap::from([(PLACE.to_owned(), place(out).into_bytes())]);
    for (name, built_in) in [
        ("claims/claims.toml", BUILT_IN_CLAIMS),
        ("claims/prices.toml", BUILT_IN_PRICES),
        (CALIBRATION_FILE, CALIBRATION),
    ] {
        files.insert(
            name.to_owned(),
            text::read(&folder_of(given).join(name)).map_or(built_in.into(), String::into_bytes),
        );
    }
    let copy = Calibration::read(&to.join(CALIBRATION_FILE));
    if copy.is_ok_and(|copy| trials.iter().any(|trial| trial.config.costs == Some(copy.costs))) {
        files.remove(CALIBRATION_FILE);
    }
    match text::read(&folder_of(given).join(language::FILE)) {
        Ok(catalogue) => files.extend([(language::FILE.to_owned(), catalogue.into_bytes())]),
        Err(_) => remove_generated(&to.join(language::FILE))?,
    }
    let earlier = copies_in(&to);
    for experiment in experiments {
        if !trials.iter().any(|trial| trial.experiment == experiment.id) {
            continue;
        }
        if let Some(text) = original_text(experiment) {
            files.insert(name_of_copy(experiment, &earlier) + ".toml", text);
        }
        for (name, text) in experiment.files_of_round_trips() {
            files.insert(workload_file(&name), serde_json::json!(text).to_string().into());
        }
    }
    let points: Vec<&Parameters> = trials.iter().map(|trial| &trial.config).collect();
    for workload in points.iter().filter_map(|point| point.workload_file.as_ref()) {
        files.insert(
            workload_file(&workload.file),
            format!("{:#}\n", serde_json::json!(workload)).into(),
        );
    }
    for point in &points {
        let Some(trace) = point.replayed() else { continue };
        files
            .entry(trace_file(point))
            .or_insert_with(|| serde_json::to_vec(&*trace).unwrap_or_default());
    }
    for (name, bytes) in files {
        write_within(&to, &name, &bytes)?;
    }
    write_record(&to, study)
}

/// Records `study` in the folder of copies `to`, with only those files as sections that are there.
fn write_record(to: &Path, study: &Study) -> Result<(), ResultError> {
    let mut study = study.clone();
    if let Some(sections) = &mut study.sections {
        sections.retain_mut(|name| {
            if let Some((_, file)) = name.rsplit_once('/') {
                *name = file.to_owned();
            }
            !is_toml(Path::new(name)) || to.join(name).is_file()
        });
    }
    write_generated(&to.join(RECORD), format!("{}\n", serde_json::json!(study)).as_bytes())
}

/// All experiments in a `folder` of copies; none if one of them cannot be read.
pub fn copies_in(folder: &Path) -> Vec<Experiment> {
    let mut copies = Experiment::all_for(folder, &Study::default(), &[]).unwrap_or_default();
    copies.retain(|copy| Path::new(&copy.file).starts_with(folder));
    copies
}

/// The name for the copy of `experiment` among the `earlier` copies. Each id has one file, whatever
/// its original is called at present.
fn name_of_copy(experiment: &Experiment, earlier: &[Experiment]) -> String {
    let (name, id) = (experiment.file_stem(), experiment.file_id());
    match earlier.iter().find(|copy| copy.id == id) {
        Some(copy) => copy.file_stem().to_owned(),
        None if earlier.iter().all(|copy| copy.file_stem() != name) => name.to_owned(),
        None => format!("{name}-{}", file_name_part(id)),
    }
}

/// The text of the experiment's file, or else of the built-in file of that name.
fn original_text(experiment: &Experiment) -> Option<Vec<u8>> {
    if Path::new(&experiment.file).is_file()
        && let Ok(text) = text::read(Path::new(&experiment.file))
    {
        return Some(text.into_bytes());
    }
    let (_, text) = BUILT_IN.iter().find(|(file, _)| *file == experiment.file)?;
    Some(text.as_bytes().to_vec())
}

/// Writes the file `name` below `folder`, with the folders on its way, and returns its path.
pub(super) fn write_within(
    folder: &Path,
    name: &str,
    bytes: &[u8],
) -> Result<PathBuf, ResultError> {
    let path = folder.join(name);
    let folder = path.parent().unwrap_or(folder);
    fs::create_dir_all(folder)
        .map_err(|source| ResultError::Io { path: folder.to_owned(), source })?;
    write_generated(&path, bytes).map(|()| path)
}

impl Experiment {
    /// The copy of the workload `name`, if this experiment is a copy itself. The file of a sweep has
    /// its copies below it, and uses them unless it `has_original`.
    pub(super) fn kept_file(&self, name: &str, has_original: bool) -> Option<PathBuf> {
        if name.is_empty() {
            return None;
        }
        let file = Path::new(&self.file);
        let folder = file.parent()?;
        let mut candidates = vec![folder.join(workload_file(name))];
        if !has_original {
            candidates.push(folder.join(copies_of(file)).join(workload_file(name)));
        }
        candidates.into_iter().find(|path| path.is_file())
    }
}

/// The calibrations of which the folder `out` has copies, and the built-in one.
pub(crate) fn calibrations(out: &Path) -> Vec<Calibration> {
    let copies = folders(out).flat_map(|folder| Calibration::read(&folder.join(CALIBRATION_FILE)));
    copies.chain(Calibration::built_in()).collect()
}

/// Reads the copy of a workload or of a trace.
pub(super) fn read<T: serde::de::DeserializeOwned>(path: &Path) -> Result<T, UnreadableCopy> {
    let parsed = fs::File::open(path)
        .and_then(|file| text::read_from(file, PACK_BYTES_MAX))
        .and_then(|text| Ok(serde_json::from_str(&text)?));
    parsed.map_err(|source| UnreadableCopy { path: path.to_owned(), source })
}

/// The folders of copies in `out`, one for each path of experiments.
fn folders(out: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(out.join(FOLDER)).into_iter().flatten().flatten();
    entries.map(|entry| entry.path())
}

/// The path, within a folder of results, of the copies of the experiments at `given`.
pub fn copies_of(given: &Path) -> PathBuf {
    let name = given.file_stem().unwrap_or(DEFAULT_EXPERIMENTS_DIR.as_ref());
    Path::new(FOLDER).join(file_name_part(&name.to_string_lossy()))
}

/// The file for the part of a trace that `point` replays.
fn trace_file(point: &Parameters) -> String {
    workload_file(&kept_name(&point.workload, point.trace_operations, point.trace_speed))
}

fn workload_file(name: &str) -> String {
    let last = file_name_part(name.rsplit('/').next().unwrap_or(name));
    format!("workloads/{last}-{:06x}.json", xxh3_64(name.as_bytes()) >> 40)
}

fn place(out: &Path) -> String {
    let whole = fs::canonicalize(out).unwrap_or_default();
    format!("{:016x}\n", xxh3_64(whole.as_os_str().as_encoded_bytes()))
}
