//! The changes that `--set` made to experiments, which are stored with the results so that figures
//! can reflect them.
//!
//! All trials of an experiment in one results directory have the same overrides.

use super::{Experiment, SpecError, assignment_text};
use crate::results::atomic_file::write_generated;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;

/// The `--set` assignments of each experiment that has trials which its file does not define.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overrides(BTreeMap<String, Vec<String>>);

impl Overrides {
    /// Applies `assignments` to `experiment`. Stores them if they do more than select some of its
    /// trials.
    pub(crate) fn apply(
        &mut self,
        experiment: &mut Experiment,
        assignments: &[String],
    ) -> Result<(), SpecError> {
        if experiment.set_all(assignments)? {
            self.0.insert(experiment.id.clone(), in_one_form(assignments)?);
        }
        Ok(())
    }

    /// A suffix for the name of the results directory; empty if all trials are those of the files.
    pub(crate) fn suffix(&self) -> String {
        name_suffix(self.0.values().next().into_iter().flatten())
    }

    /// Reads the overrides that are stored in the results directory `dir`.
    pub fn read(dir: &Path) -> Result<Self, SpecError> {
        let file = dir.join(FILE);
        let unreadable = |reason: &dyn Display| {
            problem(
                &file,
                format_args!("{reason}; remove the directory, or choose a different one"),
            )
        };
        let text = match distkv_store::system::text::read(&file) {
            Ok(text) => text,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(Self::default());
            }
            Err(error) => return Err(unreadable(&error)),
        };
        let read = serde_json::from_str::<BTreeMap<String, Vec<String>>>(&text);
        let mut all = read.map_err(|error| unreadable(&error))?;
        for set in all.values_mut() {
            *set = in_one_form(set).map_err(|error| unreadable(&error))?;
        }
        Ok(Self(all))
    }

    /// The overrides of `dir` with those of `experiments`. `ran` says which have trials there.
    pub(crate) fn added_to(
        &self,
        dir: &Path,
        experiments: &[Experiment],
        ran: impl Fn(&str) -> bool,
    ) -> Result<Self, SpecError> {
        let mut all = Self::read(dir)?;
        for Experiment { id, .. } in experiments {
            let (had, wanted) = (all.0.get(id), self.0.get(id));
            if had != wanted && ran(id) {
                let name = |assignments: Option<&Vec<String>>| {
                    assignments
                        .map_or("as written".to_owned(), |set| format!("with {}", set.join(", ")))
                };
                let (had, wanted) = (name(had), name(wanted));
                let clash = format!("it has trials of {id} {had}, and these would be {wanted}");
                return Err(problem(dir, format_args!("{clash}: choose a different --out")));
            }
            match wanted {
                Some(wanted) => all.0.insert(id.clone(), wanted.clone()),
                None => all.0.remove(id),
            };
        }
        Ok(all)
    }

    /// Stores them in `dir`.
    pub(crate) fn write(&self, dir: &Path) -> Result<(), SpecError> {
        if *self != Self::read(dir)? {
            let json = serde_json::json!(self.0).to_string() + "\n";
            std::fs::create_dir_all(dir).map_err(|error| problem(dir, error))?;
            write_generated(&dir.join(FILE), json.as_bytes())
                .map_err(|error| problem(dir, error))?;
        }
        Ok(())
    }

    /// Returns true if `experiment` has trials that its file does not define.
    pub fn is_of(&self, experiment: &str) -> bool {
        self.0.contains_key(experiment)
    }

    /// Applies the overrides to the figures of `experiments`.
    pub fn let_follow(&self, experiments: &mut [Experiment]) {
        for experiment in experiments {
            if let Some(assignments) = self.0.get(&experiment.id) {
                experiment.follow(assignments);
            }
        }
    }
}

/// The `assignments` as the end of a directory's name.
pub(crate) fn name_suffix(assignments: impl Iterator<Item = impl AsRef<str>>) -> String {
    let plain = |c: char| if c.is_alphanumeric() || "=+._".contains(c) { c } else { '_' };
    let parts = assignments.map(|text| text.as_ref().chars().map(plain).collect::<String>());
    let name: String = parts.map(|part| format!("-{part}")).collect();
    name.chars().take(NAME_CHARS_MAX).collect()
}

/// The assignments in a normal form, without `repeats`. If a key occurs several times, its last
/// value counts.
fn in_one_form(assignments: &[String]) -> Result<Vec<String>, SpecError> {
    let mut by_key = BTreeMap::new();
    for assignment in assignments {
        let text = assignment_text(assignment)?;
        by_key.insert(text.split('=').next().unwrap_or_default().to_owned(), text);
    }
    by_key.remove("repeats");
    Ok(by_key.into_values().collect())
}

fn problem(path: &Path, reason: impl Display) -> SpecError {
    SpecError::Value { file: path.display().to_string(), reason: reason.to_string() }
}

const FILE: &str = "overrides.json";

/// The suffix is limited, because a whole time line of faults can be set.
const NAME_CHARS_MAX: usize = 100;

#[cfg(test)]
mod tests {
    use super::*;

    impl Overrides {
        fn note(
            &self,
            dir: &Path,
            all: &[Experiment],
            ran: fn(&str) -> bool,
        ) -> Result<(), SpecError> {
            self.added_to(dir, all, ran)?.write(dir)
        }
    }

    #[test]
    fn a_directory_has_one_set_of_overrides_for_each_experiment() {
        let dir = tempfile::tempdir().unwrap();
        let set = |assignment: &str| {
            let mut overrides = Overrides::default();
            let mut experiments = Experiment::built_in().unwrap();
            experiments
                .retain(|experiment| ["load-balancer", "reads"].contains(&experiment.id.as_str()));
            for experiment in &mut experiments {
                *experiment = experiment.clone().under_profile("paper").unwrap();
                overrides.apply(experiment, &[assignment.to_owned()]).unwrap();
            }
            (overrides, experiments)
        };
        let (none, _) = set("value_bytes=1024");
        assert_eq!((none.suffix().as_str(), none), ("", Overrides::default()), "a part of it");
        let (hundred, experiments) = set("rate_mbit=100");
        assert_eq!(set("rate=100Mbit/s").0, hundred, "however it is written");
        assert_eq!(hundred.suffix(), "-rate_mbit=100");
        hundred.note(dir.path(), &experiments, |_| false).unwrap();
        hundred.note(dir.path(), &experiments, |_| true).unwrap();
        let read = Overrides::read(dir.path()).unwrap();
        assert_eq!(read, hundred);
        let mut drawn = experiments.clone();
        read.let_follow(&mut drawn);
        assert!(drawn[0].figures[0].title.ends_with(", changed to 100 Mbit/s"));
        // Figures would mix results of different values in one point.
        let (other, experiments) = set("rate_mbit=300");
        let error = other.note(dir.path(), &experiments, |_| true).unwrap_err().to_string();
        assert!(error.contains("rate_mbit=100") && error.contains("--out"), "{error}");
        let error = Overrides::default().note(dir.path(), &experiments, |_| true).unwrap_err();
        assert!(error.to_string().contains("as written"), "{error}");
    }
}
