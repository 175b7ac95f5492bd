//! The file `points.json` of a run: the points that each experiment had when it was last run.
//!
//! A folder keeps the trials of earlier versions of an experiment, so that going back to one
//! measures nothing again. This record tells readers which trials count, so they expand no file.

use super::{Experiment, PROFILES};
use crate::model::parallel;
use crate::model::trial::Trial;
use crate::results::atomic_file::{ResultError, read_json_or_default, write_generated};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use xxhash_rust::xxh3::xxh3_64;

/// The digests of the points of each profile, by experiment. Runs of versions up to 0.1.2 have none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct DefinedPoints(BTreeMap<String, PointsByProfile>);

type PointsByProfile = BTreeMap<String, BTreeSet<String>>;

impl DefinedPoints {
    /// Reads the record of the results directory `dir`. It is empty if `dir` has none.
    pub fn read(dir: &Path) -> Result<Self, ResultError> {
        read_json_or_default(&dir.join(FILE))
    }

    /// True if the experiment `id` was recorded without the point that has this `key`.
    pub fn excludes(&self, id: &str, key: &str) -> bool {
        self.0.get(id).is_some_and(|profiles| {
            let digest = digest(key);
            !profiles.values().any(|points| points.contains(&digest))
        })
    }

    /// True if the points of the experiment `id` are recorded.
    pub fn has(&self, id: &str) -> bool {
        self.0.contains_key(id)
    }

    /// Notes that the experiment `id` has the points with these `keys` under `profile`.
    pub fn insert(&mut self, id: &str, profile: &str, keys: &BTreeSet<String>) {
        let digests = keys.iter().map(|key| digest(key)).collect();
        self.0.entry(id.to_owned()).or_default().insert(profile.to_owned(), digests);
    }

    /// The first of `quick` and `paper` under which the experiment `id` has all points of `keys`.
    pub fn narrowest_profile(&self, id: &str, keys: &BTreeSet<&str>) -> Option<&'static str> {
        let profiles = self.0.get(id)?;
        let digests: BTreeSet<String> = keys.iter().map(|key| digest(key)).collect();
        let has_all = |name: &&str| profiles.get(*name).is_some_and(|all| digests.is_subset(all));
        PROFILES.into_iter().find(has_all)
    }

    /// Replaces the record of these `experiments` in `dir`. They must have their overrides.
    ///
    /// The `planned` trials of `profile` always count, even if a workload file has just changed.
    pub(crate) fn record(
        dir: &Path,
        experiments: &[Experiment],
        profile: &str,
        planned: &[Trial],
    ) -> Result<(), ResultError> {
        let expanded = parallel::map(experiments, |experiment| {
            let profiles = experiment.profile.keys().map(|name| {
                let mut keys = experiment.points_under(name);
                if name == profile {
                    let own = planned.iter().filter(|trial| trial.experiment == experiment.id);
                    keys.extend(own.map(Trial::point_key));
                }
                (name.clone(), keys.iter().map(|key| digest(key)).collect())
            });
            (experiment.id.clone(), profiles.collect())
        });
        let mut all = Self::read(dir)?;
        all.0.extend(expanded);
        all.write(dir)
    }

    /// Records that no trial of the experiment `id` counts until it is run again.
    pub(super) fn withdraw(dir: &Path, id: &str) -> Result<(), ResultError> {
        let mut all = Self::read(dir)?;
        all.0.insert(id.to_owned(), PointsByProfile::new());
        all.write(dir)
    }

    /// Copies the record of `from` to the directory `to`, where withdrawn trials count again.
    pub(crate) fn copy(from: &Path, to: &Path) -> Result<(), ResultError> {
        let mut all = Self::read(from)?;
        all.0.retain(|_, profiles| !profiles.is_empty());
        all.write(to)
    }

    fn write(&self, dir: &Path) -> Result<(), ResultError> {
        write_generated(&dir.join(FILE), format!("{}\n", serde_json::json!(self)).as_bytes())
    }
}

fn digest(key: &str) -> String {
    format!("{:016x}", xxh3_64(key.as_bytes()))
}

const FILE: &str = "points.json";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::trial::Parameters;

    #[test]
    fn the_last_record_of_each_experiment_counts() {
        let dir = tempfile::tempdir().unwrap();
        let record = |text: &str| {
            let experiment = Experiment::parse("x.toml", text).unwrap();
            DefinedPoints::record(dir.path(), std::slice::from_ref(&experiment), "quick", &[])
                .unwrap();
            experiment.points().unwrap().iter().map(Parameters::point_key).collect::<Vec<_>>()
        };
        let read = || DefinedPoints::read(dir.path()).unwrap();
        let earlier = record("id = 'X'\nfixed.clients = 1");
        let keys = record("id = 'X'\naxes.clients = [2, 3]\nprofile.quick.axes.clients = [2]");
        record("id = 'Y'");
        assert!(read().excludes("X", &earlier[0]) && !read().excludes("X", &keys[1]));
        assert!(!read().excludes("unrecorded", &earlier[0]));
        let profile = |key: &str| read().narrowest_profile("X", &[key].into());
        let profiles = [&keys[0], &keys[1], &earlier[0]].map(|key| profile(key));
        assert_eq!(profiles, [Some("quick"), Some("paper"), None]);

        DefinedPoints::withdraw(dir.path(), "X").unwrap();
        assert!(read().excludes("X", &keys[0]));
        let copy = tempfile::tempdir().unwrap();
        DefinedPoints::copy(dir.path(), copy.path()).unwrap();
        let copied = DefinedPoints::read(copy.path()).unwrap();
        assert!(copied.has("Y") && !copied.has("X"));
    }
}
