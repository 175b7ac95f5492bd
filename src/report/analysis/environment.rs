//! Where the trials of a run come from: their machines, builds and days.

use crate::format::fixed_text;
use crate::names::store_title;
use crate::trials::Trial;
use distkv_experiment::facts::machines;
use distkv_experiment::{CALIBRATION_KEY, Provenance, text};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub struct Environment {
    pub trial_count: usize,
    pub simulated_count: usize,
    /// True if some trial, simulated or not, had all its nodes on one machine.
    pub has_shared_machine: bool,
    /// True if some measured trial had.
    pub has_measured_on_shared_machine: bool,
    /// The numbers of machines of the other measured trials.
    pub machine_counts: BTreeSet<usize>,
    pub has_uncommitted_changes: bool,
    /// The number of builds, told apart by their source where that is known.
    pub build_count: usize,
    /// The digests with which each file of a custom store was measured, by path.
    pub command_files: BTreeMap<String, BTreeSet<String>>,
    /// The builds as a citation names them.
    pub cited_builds: BTreeSet<Build>,
    /// The versions of each crate with which some trial ran.
    pub crate_versions: BTreeMap<String, BTreeSet<String>>,
    /// The year in which the last trial started.
    pub year: String,
    /// The number of trials with each value of each property.
    pub properties: BTreeMap<Property, BTreeMap<String, usize>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Build {
    Commit(String),
    /// The digest of the source stands in for a commit that is unknown.
    SourceDigest(String),
}

/// A property of a trial's machine or build.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    Commit,
    SourceDigest,
    Compiler,
    Versions,
    OtherStore,
    Cpu,
    Memory,
    Kernel,
    Governor,
    Disk,
    FileSystem,
    Durability,
    Placement,
    Target,
    Day,
}

impl Environment {
    pub fn new<'a>(trials: impl IntoIterator<Item = &'a Trial>) -> Self {
        let trials: Vec<&Trial> = trials.into_iter().collect();
        let mut environment = Self { trial_count: trials.len(), ..Self::default() };
        let mut builds = BTreeSet::new();
        for &trial in &trials {
            let provenance = &trial.result().provenance;
            builds.insert(provenance.code().unwrap_or(&provenance.commit));
            environment.add(provenance);
            for (property, value) in properties(trial) {
                if !value.is_empty() {
                    let values = environment.properties.entry(property).or_default();
                    *values.entry(value).or_default() += 1;
                }
            }
        }
        environment.build_count = builds.len();
        let last_start = trials.iter().map(|trial| &trial.result().provenance.started_at).max();
        let year = last_start.and_then(|start| start.split('-').next());
        year.unwrap_or_default().clone_into(&mut environment.year);
        environment
    }

    fn add(&mut self, provenance: &Provenance) {
        for (path, digest) in &provenance.command_files {
            self.command_files.entry(path.clone()).or_default().insert(digest.clone());
        }
        self.has_shared_machine |= provenance.shared_machine;
        if provenance.simulated {
            self.simulated_count += 1;
        } else if provenance.shared_machine {
            self.has_measured_on_shared_machine = true;
        } else {
            self.machine_counts.insert(machines(&provenance.hosts));
        }
        for (name, version) in &provenance.crate_versions {
            if name != CALIBRATION_KEY {
                self.crate_versions.entry(name.clone()).or_default().insert(version.clone());
            }
        }
        self.has_uncommitted_changes |= provenance.dirty && known_commit(provenance).is_some();
        self.cited_builds.insert(match (known_commit(provenance), &provenance.source) {
            (None, Some(digest)) => Build::SourceDigest(digest.clone()),
            (Some(_), _) | (None, None) => Build::Commit(provenance.commit.clone()),
        });
    }
}

/// The commit of the binary. None if its checkout was gone or had changed at the time of the trial;
/// `dirty` then says nothing about the build.
fn known_commit(provenance: &Provenance) -> Option<&str> {
    if provenance.commit == "unknown" { None } else { Some(&provenance.commit) }
}

/// The value of each property; empty if it is unknown.
fn properties(trial: &Trial) -> [(Property, String); 15] {
    let provenance = &trial.result().provenance;
    let commit = match known_commit(provenance) {
        Some(commit) if provenance.dirty => text!("property-changed-commit", commit = commit),
        Some(commit) => commit.to_owned(),
        None => String::new(),
    };
    let versions = provenance.crate_versions.iter();
    let versions: Vec<String> =
        versions.map(|(name, version)| format!("{name} {version}")).collect();
    let placement = match machines(&provenance.hosts) {
        0 | 1 if provenance.shared_machine => text!("property-shared-machine"),
        0 | 1 => text!("property-own-machines"),
        count => text!("property-machines", count = count),
    };
    let memory_gib = provenance.memory_bytes as f64 / f64::from(1 << 30);
    let target = if provenance.simulated { "property-simulated" } else { "property-measured" };
    let model = provenance.cpu_model.replace("(R)", "").replace("(TM)", "");
    let day = provenance.started_at.split('T').next().unwrap_or_default();
    [
        (Property::Commit, commit),
        (Property::SourceDigest, provenance.source.clone().unwrap_or_default()),
        (Property::Compiler, provenance.rustc.clone().unwrap_or_default()),
        (Property::Versions, versions.join(", ")),
        (Property::OtherStore, other_store(trial).unwrap_or_default()),
        (Property::Cpu, text!("property-processor", model = model, cores = provenance.cores)),
        (Property::Memory, text!("property-gibibytes", number = fixed_text(memory_gib, 1))),
        (Property::Kernel, provenance.kernel.clone()),
        (Property::Governor, provenance.governor.clone()),
        (Property::Disk, provenance.disk.clone()),
        (Property::FileSystem, provenance.file_system.clone()),
        (Property::Durability, provenance.durability.clone()),
        (Property::Placement, placement),
        (Property::Target, text!(target)),
        (Property::Day, day.to_owned()),
    ]
}

fn other_store(trial: &Trial) -> Option<String> {
    let version = trial.result().provenance.store_version.as_ref()?;
    match trial.parameters().own_store_name() {
        // The version that a script prints may have any form, so it stays whole.
        Some(name) => Some(format!("{name} {version}")),
        None => store_title(trial),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;

    fn dirty_build(commit: &str) -> Environment {
        let mut result = sample("X", 0, Parameters::default(), 900);
        result.provenance.commit = commit.to_owned();
        result.provenance.dirty = true;
        result.provenance.source = Some("d1".to_owned());
        Environment::new(&[Trial::new(result)])
    }

    #[test]
    fn each_version_of_a_crate_is_listed_once() {
        let trials =
            [("1.0", false), ("1.0", true), ("1.1", false)].map(|(version, is_simulated)| {
                let mut result = sample("X", 0, Parameters::default(), 900);
                result.provenance.crate_versions =
                    [("codec".to_owned(), version.to_owned())].into();
                if is_simulated {
                    result
                        .provenance
                        .crate_versions
                        .insert(CALIBRATION_KEY.to_owned(), "c".to_owned());
                }
                Trial::new(result)
            });
        let versions = BTreeSet::from(["1.0".to_owned(), "1.1".to_owned()]);
        assert_eq!(
            Environment::new(&trials).crate_versions,
            [("codec".to_owned(), versions)].into()
        );
    }

    #[test]
    fn a_checkout_that_changed_after_the_build_is_not_taken_for_a_changed_build() {
        let known = dirty_build("c1");
        assert!(known.has_uncommitted_changes);
        assert!(known.properties[&Property::Commit].keys().all(|text| text != "c1"));
        assert_eq!(known.cited_builds, [Build::Commit("c1".to_owned())].into());
        let unknown = dirty_build("unknown");
        assert!(!unknown.has_uncommitted_changes);
        assert!(!unknown.properties.contains_key(&Property::Commit));
        assert_eq!(unknown.cited_builds, [Build::SourceDigest("d1".to_owned())].into());
    }
}
