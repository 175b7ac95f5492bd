//! Copies the experiments, workloads, claims, prices and costs of a run into its folder of results,
//! so that the folder can be used without the originals.
//!
//! `definitions/` has a folder for each path of experiments that was run. The originals are used
//! while they exist and the results have not been moved, so that edits take effect. Otherwise the
//! copies are used.

use super::folder::{CALIBRATION_FILE, USUAL, folder_of, resolved};
use super::{BUILT_IN, BUILT_IN_CLAIMS, BUILT_IN_PRICES, Experiment};
use crate::model::calibration::Calibration;
use crate::model::trial::{CALIBRATION, Parameters, Trial};
use crate::results::atomic_file::{ResultError, write_atomically};

use distkv_bench::Trace;
use distkv_store::system::quoting::file_name_part;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

const FOLDER: &str = "definitions";
/// This file has a digest of the path at which the results were made.
const PLACE: &str = "place";

/// The path within the folder `out` that stands for the experiments at `given`; None if these count.
pub fn in_place_of(out: &Path, given: &Path) -> Option<PathBuf> {
    let (copies, beside) = (copies_of(given), PathBuf::from(given.file_name().unwrap_or_default()));
    let is_moved = match fs::read_to_string(out.join(&copies).join(PLACE)) {
        Ok(made_at) => made_at != place(out),
        // The only copy that older versions made is the file of a sweep.
        Err(_) => beside == Path::new(super::sweep::FILE),
    };
    let is_there = given == Path::new(USUAL) || resolved(given).exists();
    let own = if out.join(&beside).is_file() { beside } else { copies };
    ((is_moved || !is_there) && out.join(&own).exists()).then_some(own)
}

/// True if a version that keeps copies has run in the folder `out`.
pub fn has_copies(out: &Path) -> bool {
    out.join(FOLDER).exists()
}

/// The experiments of which the folder `out` has readable copies.
#[doc(hidden)]
pub fn experiments(out: &Path) -> Vec<Experiment> {
    let folders = fs::read_dir(out.join(FOLDER)).into_iter().flatten().flatten();
    folders.flat_map(|folder| Experiment::all_in(&folder.path()).unwrap_or_default()).collect()
}

/// Copies all that defines the `trials` of the `experiments` at `given` into the folder `out`.
pub(crate) fn write(
    out: &Path,
    given: &Path,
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
            fs::read(folder_of(given).join(name)).unwrap_or(built_in.into()),
        );
    }
    let copy = Calibration::read(&to.join(CALIBRATION_FILE));
    if copy.is_ok_and(|copy| trials.iter().any(|trial| trial.config.costs == Some(copy.costs))) {
        files.remove(CALIBRATION_FILE);
    }
    let earlier = Experiment::all_in(&to).unwrap_or_default();
    let earlier = || earlier.iter().filter(|one| Path::new(&one.file).starts_with(&to));
    for one in
        experiments.iter().filter(|one| trials.iter().any(|trial| trial.experiment == one.id))
    {
        // Each id has one file, whatever its original is called by now.
        let name = match earlier().find(|other| other.id == one.id) {
            Some(other) => other.name().to_owned(),
            None if earlier().all(|other| other.name() != one.name()) => one.name().to_owned(),
            None => format!("{}-{}", one.name(), file_name_part(&one.id)),
        };
        let built_in = || Some(BUILT_IN.iter().find(|known| known.0 == one.file)?.1.into());
        let text = Path::new(&one.file).is_file().then(|| fs::read(&one.file).ok()).flatten();
        files.extend(text.or_else(built_in).map(|text| (name + ".toml", text)));
        for (name, text) in one.files_of_round_trips() {
            files.insert(workload_file(&name), serde_json::json!(text).to_string().into());
        }
    }
    for workload in trials.iter().filter_map(|trial| trial.parameters().workload_file) {
        files.insert(
            workload_file(&workload.file),
            format!("{:#}\n", serde_json::json!(workload)).into(),
        );
    }
    for trial in trials.iter().map(|trial| trial.parameters()) {
        let Some(trace) = trial.replayed() else { continue };
        let name =
            super::traces::kept_name(&trial.workload, trial.trace_operations, trial.trace_speed);
        files
            .entry(workload_file(&name))
            .or_insert_with(|| serde_json::to_vec(&*trace).unwrap_or_default());
    }
    files.into_iter().try_for_each(|(name, bytes)| write_within(&to, &name, &bytes).map(drop))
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
    write_atomically(&path, bytes).map(|()| path)
}

impl Experiment {
    /// The copy of the workload `name`, if this experiment is a copy itself. The file of a sweep has
    /// its copies below it, and uses them unless it `has_original`.
    pub(super) fn kept_file(&self, name: &str, has_original: bool) -> Option<PathBuf> {
        let file = Path::new(&self.file);
        let folder = file.parent().filter(|_| !name.is_empty())?;
        let below = (!has_original).then(|| folder.join(copies_of(file)));
        [folder.to_owned()]
            .into_iter()
            .chain(below)
            .map(|parent| parent.join(workload_file(name)))
            .find(|path| path.is_file())
    }
}

/// True if the folder `out` has a copy of the very workload file or trace of `point`.
pub(super) fn has_workload_of(out: &Path, point: &Parameters) -> bool {
    let part = super::traces::kept_name(&point.workload, point.trace_operations, point.trace_speed);
    let mut folders = fs::read_dir(out.join(FOLDER)).into_iter().flatten().flatten();
    folders.any(|folder| match &point.trace {
        Some(facts) => read::<Trace>(&folder.path().join(workload_file(&part)))
            .is_ok_and(|kept| kept.facts().digest == facts.digest),
        None => {
            read(&folder.path().join(workload_file(&point.workload))).ok() == point.workload_file
        }
    })
}

/// The calibrations of which the folder `out` has copies, and the built-in one.
pub(crate) fn calibrations(out: &Path) -> Vec<Calibration> {
    let folders = fs::read_dir(out.join(FOLDER)).into_iter().flatten().flatten();
    let copies =
        folders.flat_map(|folder| Calibration::read(&folder.path().join(CALIBRATION_FILE)));
    copies.chain(Calibration::built_in()).collect()
}

/// Reads the copy of a workload or of a trace.
pub(super) fn read<T: serde::de::DeserializeOwned>(path: &Path) -> Result<T, String> {
    let parsed = fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
    parsed.map_err(|error| format!("{}: {error}", path.display()))
}

fn copies_of(given: &Path) -> PathBuf {
    Path::new(FOLDER)
        .join(file_name_part(&given.file_stem().unwrap_or(USUAL.as_ref()).to_string_lossy()))
}

fn workload_file(name: &str) -> String {
    let last = file_name_part(name.rsplit('/').next().unwrap_or(name));
    format!("workloads/{last}-{:06x}.json", xxh3_64(name.as_bytes()) >> 40)
}

fn place(out: &Path) -> String {
    let whole = fs::canonicalize(out).unwrap_or_default();
    format!("{:016x}\n", xxh3_64(whole.as_os_str().as_encoded_bytes()))
}
