//! The experiment file of a sweep: its text, and its place among the results.

use super::{CLUSTER_KEYS, FILE, Sweep};
use crate::model::calibration::Calibration;
use crate::model::result::REPLACED;
use crate::results::atomic_file::{ResultError, remove_generated};
use crate::spec::DiskFailures;
use crate::spec::defined::DefinedPoints;
use crate::spec::folder::{CALIBRATION_FILE, DEFAULT_EXPERIMENTS_DIR};
use crate::spec::kept::write_within;
use crate::spec::{Experiment, SpecError, Values};
use distkv_store::system::text as text_file;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::path::{Path, PathBuf};
use toml::Value;
use xxhash_rust::xxh3::xxh3_64;

/// The file with exactly these `combinations` of what was `asked`.
pub(super) fn text(asked: &Experiment, combinations: Vec<Values>, disks: DiskFailures) -> String {
    let mut cases = combinations;
    for case in &mut cases {
        case.retain(|key, _| !asked.fixed.contains_key(key));
    }
    // A condition is an axis if each of its values occurs with all the rest.
    let mut axes = Values::new();
    for key in asked.axes.keys().filter(|key| !CLUSTER_KEYS.contains(&key.as_str())) {
        let mut rest = cases.clone();
        let values = distinct(rest.iter_mut().filter_map(|case| case.remove(key)));
        let rest = distinct(rest);
        if values.len() * rest.len() == cases.len() {
            axes.insert(key.clone(), values.into());
            cases = rest;
        }
    }
    let mut head = Values::new();
    if let Some(baseline) = &asked.baseline {
        head.insert("baseline".to_owned(), baseline.as_str().into());
    }
    if asked.repeats > 0 {
        head.insert("repeats".to_owned(), asked.repeats.into());
    }
    let head = lines(&head);
    let cases: String =
        cases.into_iter().map(|case| format!("  {},\n", Value::from(case))).collect();
    let axes = lines(&axes);
    let fixed = lines(&asked.fixed);
    let DiskFailures { failure_rate, replacement_days } = disks;
    format!(
        "# To make this sweep an experiment of your own, change a copy of this file and run:\n\
         #   distkv reproduce --experiments FILE --out DIR\n\
         id = \"sweep\"\nquestion = \"@question-of-sweep\"\n\
         {head}cases = [\n{cases}]\n\n[axes]\n{axes}\n[fixed]\n{fixed}\n\
         [disks]\nfailure_rate = {failure_rate}\nreplacement_days = {replacement_days}\n"
    )
}

fn lines(table: &Values) -> String {
    table.iter().map(|(key, value)| format!("{key} = {value}\n")).collect()
}

/// The `items` in their order, without those that are written like an earlier one.
fn distinct<T: Debug>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut seen = BTreeSet::new();
    items.into_iter().filter(|item| seen.insert(format!("{item:?}"))).collect()
}

impl Sweep {
    /// Returns the default results directory for a sweep's [experiment](Self::experiment). The same
    /// trials always get the same directory.
    pub fn default_folder(text: &str, hosts: Option<&Path>) -> PathBuf {
        let trials = text.split("[disks]").next().unwrap_or_default();
        format!("results/sweep-{:06x}", xxh3_64(format!("{trials}{hosts:?}").as_bytes()) >> 40)
            .into()
    }

    /// Like [`Self::write`] into the empty folder `draft`, with the calibration that `out` has.
    pub fn draft(text: &str, draft: &Path, out: &Path) -> Result<PathBuf, SpecError> {
        let calibration = out.join(CALIBRATION_FILE);
        if calibration.exists() {
            Calibration::read(&calibration).map_err(|error| SpecError::Value {
                file: calibration.display().to_string(),
                reason: error.to_string(),
            })?;
            let copied = text_file::read(&calibration).unwrap_or_default();
            write_within(draft, CALIBRATION_FILE, copied.as_bytes()).map_err(super::refused)?;
        }
        Self::write(text, draft).map_err(super::refused)
    }

    /// Writes a sweep's [experiment](Self::experiment) into the directory `out`, together with the
    /// user's calibration and prices, and returns the file's path.
    ///
    /// An existing file with different contents is saved in `out/replaced`. Its summaries are
    /// removed and its trials no longer count, because they could be mistaken for the new sweep's.
    pub fn write(text: &str, out: &Path) -> Result<PathBuf, ResultError> {
        let write = |name: &str, bytes: &[u8]| write_within(out, name, bytes);
        for name in [CALIBRATION_FILE, "claims/prices.toml"] {
            if !out.join(name).exists()
                && let Ok(copied) = text_file::read(&Path::new(DEFAULT_EXPERIMENTS_DIR).join(name))
            {
                write(name, copied.as_bytes())?;
            }
        }
        if let Ok(old) = text_file::read(&out.join(FILE)).map(String::into_bytes)
            && old != text.as_bytes()
        {
            write(&format!("{REPLACED}/{:08x}-{FILE}", xxh3_64(&old) >> 32), &old)?;
            DERIVED.iter().try_for_each(|name| remove_generated(&out.join(name)))?;
            DefinedPoints::withdraw(out, "sweep")?;
        }
        write(FILE, text.as_bytes())
    }
}

/// The summary files of a sweep. `distkv plot` regenerates them.
const DERIVED: [&str; 7] = [
    "results.json",
    "summary.md",
    "report.html",
    "trials.csv",
    "sweep-table.csv",
    "sweep-table.json",
    "sweep-table.tex",
];
