//! Results on disk: a file for each trial, which is written whole or not at all, or a pack.
//!
//! A pack is a file `*.json.gz` with results one after another, as `cat *.json | gzip` makes it.
//! Packs are only read. A trial that runs again gets a file, which counts instead of the packed one.

use super::atomic_file::{ResultError, write_atomically};
use super::pack_parts::PackParts;
use crate::model::parallel;
use crate::model::result::{SCHEMA_VERSION, TrialResult};
use distkv_store::system::text;
use flate2::read::MultiGzDecoder;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

/// The size limit of an unpacked pack, and of the copy of a trace.
pub(crate) const PACK_BYTES_MAX: u64 = 4 << 30;

impl TrialResult {
    /// Writes `<dir>/<id>.json` atomically and returns its path.
    pub fn write(&self, dir: &Path) -> Result<PathBuf, ResultError> {
        let path = dir.join(format!("{}.json", self.id));
        let text = serde_json::to_string_pretty(self).map_err(|error| no_result(&path, error))?;
        write_atomically(&path, text.as_bytes())?;
        Ok(path)
    }

    /// Reads one result file.
    pub fn read(path: &Path) -> Result<Self, ResultError> {
        let text = text::read_data(path).map_err(|error| unreadable(path, error))?;
        checked(path, serde_json::from_str(&text))
    }

    /// Reads all results in a directory, and returns an error if any file is unusable.
    pub fn read_all(dir: &Path) -> Result<Vec<Self>, ResultError> {
        let (results, others) = Self::read_usable(dir)?;
        others.into_iter().next().map_or(Ok(results), Err)
    }

    /// Reads all results in a directory, and also returns an error for each unusable `*.json` file
    /// or pack (`*.json.gz`).
    ///
    /// Results from individual files come first, sorted by file name. Packed results follow, sorted
    /// by id.
    pub(crate) fn read_usable(dir: &Path) -> Result<(Vec<Self>, Vec<ResultError>), ResultError> {
        let (mut packed, mut others) = Self::read_packs(dir)?;
        let mut results = Vec::new();
        let paths = files(dir, ".json")?;
        let parsed = parallel::map(&paths, |path| Self::read(path));
        for (path, result) in paths.into_iter().zip(parsed) {
            match result {
                Ok(Self { id, .. }) if is_copy(&path, &id) => {
                    others.push(ResultError::Copy { path, id });
                }
                Ok(result) => {
                    packed.remove(&result.id);
                    results.push(result);
                }
                Err(error) => others.push(error),
            }
        }
        results.extend(packed.into_values());
        Ok((results, others))
    }

    /// Reads the usable results in a directory, and reports the first few skipped files to
    /// `notice`.
    pub fn read_noting(dir: &Path, notice: &dyn Fn(&str)) -> Result<Vec<Self>, ResultError> {
        const NAMED_MAX: usize = 5;
        let (results, others) = Self::read_usable(dir)?;
        others.iter().take(NAMED_MAX).for_each(|other| notice(&format!("skipped: {other}")));
        if others.len() > NAMED_MAX {
            notice(&format!(
                "skipped: {} more files in {}",
                others.len() - NAMED_MAX,
                dir.display()
            ));
        }
        Ok(results)
    }

    /// Reads the packs (`*.json.gz`) in a directory, and returns their results by id with an error
    /// for each unusable pack.
    ///
    /// If several results have the same id, the last one is kept.
    pub fn read_packs(
        dir: &Path,
    ) -> Result<(BTreeMap<String, Self>, Vec<ResultError>), ResultError> {
        let (mut by_id, mut others) = (BTreeMap::new(), Vec::new());
        for path in files(dir, ".json.gz")? {
            match read_pack(&path) {
                Ok(results) => by_id.extend(results.into_iter().map(|one| (one.id.clone(), one))),
                Err(error) => others.push(error),
            }
        }
        Ok((by_id, others))
    }
}

/// The results of a pack: all or none, because the checksum is at its end.
fn read_pack(path: &Path) -> Result<Vec<TrialResult>, ResultError> {
    let file = File::open(path).map_err(|error| unreadable(path, error))?;
    // One thread unpacks the next part while the others parse theirs.
    let parts = PackParts::new(text::decoded(MultiGzDecoder::new(file)));
    let parsed = parallel::try_map(parts, |part| -> Result<Vec<TrialResult>, ResultError> {
        let text = part
            .and_then(|bytes| text::read_from(bytes.as_slice(), PACK_BYTES_MAX))
            .map_err(|error| unreadable(path, error))?;
        let results = serde_json::Deserializer::from_str(&text).into_iter();
        results.map(|result| checked(path, result)).collect()
    })?;
    Ok(parsed.into_iter().flatten().collect())
}

/// What was parsed from `path`, if it is a result of this version of the format.
pub(super) fn checked(
    path: &Path,
    read: serde_json::Result<TrialResult>,
) -> Result<TrialResult, ResultError> {
    let result = read.map_err(|error| no_result(path, error))?;
    if result.schema_version != SCHEMA_VERSION {
        return Err(no_result(path, format_args!("it is of version {}", result.schema_version)));
    }
    Ok(result)
}

/// The files in `dir` with this ending, by name. Hidden files are skipped: macOS leaves a `._NAME`
/// beside each file that it copies.
pub(crate) fn files(dir: &Path, ending: &str) -> Result<Vec<PathBuf>, ResultError> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(dir).map_err(|error| unreadable(dir, error))? {
        let name = entry.map_err(|error| unreadable(dir, error))?.file_name();
        let text = name.to_string_lossy();
        if text.ends_with(ending) && !text.starts_with('.') {
            paths.push(dir.join(&name));
        }
    }
    paths.sort();
    Ok(paths)
}

/// True if the file is a copy (`ID (1).json`, `ID copy.json`) of a result beside it.
fn is_copy(path: &Path, id: &str) -> bool {
    let own = path.with_file_name(format!("{id}.json"));
    own != path && own.exists()
}

fn unreadable(path: &Path, source: io::Error) -> ResultError {
    ResultError::Io { path: path.to_owned(), source }
}

fn no_result(path: &Path, reason: impl Display) -> ResultError {
    ResultError::Format { path: path.to_owned(), reason: reason.to_string() }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::model::sample::sample;
    use crate::model::trial::Parameters;
    use std::process::Command;

    /// Packs the result files in `dir` as a user would.
    pub(crate) fn pack(dir: &Path) {
        let script = "cat *.json | gzip >> all.json.gz && rm *.json";
        let status = Command::new("sh").args(["-c", script]).current_dir(dir).status();
        assert!(status.unwrap().success());
    }

    #[test]
    fn packed_results_count_once_and_the_latest_of_a_trial_counts() {
        let dir = tempfile::tempdir().unwrap();
        let write = |repeat: u32, micros: u64| {
            let result = sample("E1", repeat, Parameters::default(), micros);
            result.write(dir.path()).unwrap();
            result
        };
        let read = || TrialResult::read_all(dir.path()).unwrap();
        let (first, second) = (write(0, 900), write(1, 900));
        let as_files = read();
        pack(dir.path());
        assert_eq!(read(), as_files);
        let again = write(0, 500);
        assert!(again.id == first.id && again != first);
        assert_eq!(read(), [again.clone(), second]);
        pack(dir.path());
        assert!(read().len() == 2 && read().contains(&again));
    }

    #[test]
    fn a_damaged_pack_is_named_and_none_of_it_counts() {
        let dir = tempfile::tempdir().unwrap();
        sample("E1", 0, Parameters::default(), 900).write(dir.path()).unwrap();
        pack(dir.path());
        let path = dir.path().join("all.json.gz");
        let whole = std::fs::read(&path).unwrap();
        let mut wrong_checksum = whole.clone();
        wrong_checksum[whole.len() - 8] ^= 1;
        for damaged in [&whole[..whole.len() / 2], &wrong_checksum, b"{}"] {
            std::fs::write(&path, damaged).unwrap();
            let (results, others) = TrialResult::read_usable(dir.path()).unwrap();
            assert!(results.is_empty() && others.len() == 1, "{others:?}");
            assert!(others[0].to_string().contains("all.json.gz"), "{others:?}");
        }
    }
}
