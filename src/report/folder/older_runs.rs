//! Reads the runs of versions up to 0.1.2: the points that count, and the names by which their
//! definitions refer to systems and bounds.

use crate::trials::Trial;
use distkv_experiment::folder::DEFAULT_EXPERIMENTS_DIR;
use distkv_experiment::{DefinedPoints, Experiment, PROFILES, kept, parallel};
use std::path::Path;

/// The values of `of` and `over` in the built-in files of those versions, with what they select.
const SYSTEMS: [(&str, &str); 5] = [
    ("coded 3+2", "EC 3+2"),
    ("coded 3+2 + copy at the leader", "policy=craft leader_copy=true"),
    ("hybrid 3+2", "EC 3+2 (Hybrid)"),
    ("crossword 3+2", "Crossword 3+2"),
    ("bare 1+4", "policy=bare"),
];

/// The `names` of those files that have become the defaults, which the catalogue can translate.
const DEFAULT_NAMES: [(&str, &str); 6] = [
    (", leader writes", ""),
    (", any-node writes", " with any-node writes"),
    ("this run", "this work"),
    ("the thesis", "Wibisono (2025)"),
    ("percentile (%)", "percentile"),
    ("Lower bound n/k", "Calculated: (k+m)/k"),
];

/// The English name of a bandwidth bound, without its system.
const BANDWIDTH_BOUND: &str = "Bandwidth bound";
/// The keys of `names` that stood for bandwidth bounds begin with this.
const BOUND_KEY: &str = "link, ";
/// What followed in those keys, with the system as the name of its bound has it.
const BOUNDS: [(&str, &str); 4] = [
    ("full copies", "replication"),
    ("full copies via any node", "replication, any-node writes"),
    ("3+2", "EC 3+2"),
    ("3+2 via any node", "EC 3+2, any-node writes"),
];

/// Adds the points of the `experiments` to `defined`, where a run of 0.1.1 or 0.1.2 has not
/// recorded them. Its folder may still hold the trials of an earlier sweep, or of a file that was
/// edited before the last run.
///
/// Earlier versions had other defaults, and a workload file may have changed since. With those, and
/// if no trial has a point of the experiment, all trials count.
pub(super) fn add_points(
    defined: &mut DefinedPoints,
    experiments: &[Experiment],
    trials: &[Trial],
) {
    let unrecorded = experiments.iter().filter(|experiment| !defined.has(&experiment.id));
    let found = parallel::map(unrecorded, |experiment| {
        let own = || trials.iter().filter(|trial| trial.experiment() == experiment.id);
        if own().next().is_none() || !own().all(can_be_expanded_again) {
            return None;
        }
        let profiles = PROFILES.map(|profile| (profile, experiment.points_under(profile)));
        let is_defined =
            |trial: &Trial| profiles.iter().any(|(_, keys)| keys.contains(trial.point_key()));
        own().any(is_defined).then_some((&experiment.id, profiles))
    });
    for (id, profiles) in found.into_iter().flatten() {
        for (profile, keys) in profiles {
            defined.insert(id, profile, &keys);
        }
    }
}

/// Removes the `present` sections that the run in `dir` has measured before there were studies. They
/// had other points then, so their copies take their place.
pub(super) fn remove_replaced_sections(present: &mut Vec<Experiment>, dir: &Path) {
    let copies = kept::copies_in(&dir.join(kept::copies_of(Path::new(DEFAULT_EXPERIMENTS_DIR))));
    let is_older =
        |id: &str| copies.iter().any(|copy| copy.id == id && copy.follows_setting.is_none());
    present.retain(|section| section.follows_setting.is_none() || !is_older(&section.id));
}

fn can_be_expanded_again(trial: &Trial) -> bool {
    let version = trial.result().provenance.crate_versions.get("distkv");
    let parameters = trial.parameters();
    version.is_some_and(|version| version != "0.1.0")
        && parameters.workload_file.is_none()
        && parameters.trace.is_none()
}

/// Makes the sentences of a run's copy of an `experiment` select the systems that they are about.
/// Bounds get their default names, except for those that share one entry of the legend.
pub(super) fn migrate_names(experiment: &mut Experiment) {
    for names in experiment.figures.iter_mut().map(|figure| &mut figure.adjusted.names) {
        for (stored, system) in BOUNDS {
            if let Some(given) = names.remove(&format!("{BOUND_KEY}{stored}"))
                && given == BANDWIDTH_BOUND
            {
                names.insert(format!("{BANDWIDTH_BOUND}, {system}"), given);
            }
        }
        names.retain(|key, given| {
            !key.starts_with(BOUND_KEY) && !DEFAULT_NAMES.contains(&(key, given))
        });
    }
    let mut renamed = SYSTEMS.to_vec();
    renamed.retain(|(stored, _)| !gives_name(experiment, stored));
    let blocks = experiment.answers.iter_mut().chain(&mut experiment.findings);
    for block in blocks.chain(&mut experiment.catches) {
        for name in block.of.iter_mut().chain(&mut block.over) {
            if let Some((_, present)) = renamed.iter().find(|(stored, _)| stored == name) {
                (*present).clone_into(name);
            }
        }
    }
}

/// True if the file itself calls a series `name`, by a label or in the `names` of a figure.
fn gives_name(experiment: &Experiment, name: &str) -> bool {
    let of_cases = experiment.cases.iter().filter_map(|case| case.get("label"));
    let mut labels = of_cases.chain(experiment.axes.get("label").into_iter().flatten());
    let mut given = experiment.figures.iter().flat_map(|figure| figure.adjusted.names.values());
    labels.any(|label| label.as_str() == Some(name)) || given.any(|given| given == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_trials_of_an_earlier_definition_do_not_count() {
        let earlier = Experiment::parse("x.toml", "id = 'x'\naxes.clients = [1, 2]").unwrap();
        let last = Experiment::parse("x.toml", "id = 'x'\naxes.clients = [2]").unwrap();
        let excluded = |version: &str| {
            let trial = |point| {
                let mut result = distkv_experiment::sample::sample("x", 0, point, 900);
                result.provenance.crate_versions.insert("distkv".to_owned(), version.to_owned());
                Trial::new(result)
            };
            let trials: Vec<Trial> = earlier.points().unwrap().into_iter().map(trial).collect();
            let mut defined = DefinedPoints::default();
            add_points(&mut defined, std::slice::from_ref(&last), &trials);
            trials.iter().map(|trial| defined.excludes("x", trial.point_key())).collect::<Vec<_>>()
        };
        assert_eq!(excluded("0.1.2"), [true, false]);
        assert_eq!(excluded("0.1.0"), [false, false]);
    }

    fn migrated(names: &str) -> Experiment {
        let text = format!(
            "id = 'x'\naxes.policy = ['craft', 'hybrid']\n\
             [[answer]]\nof = 'hybrid 3+2'\nover = 'coded 3+2'\notherwise = 'It has {{ratio}}x.'\n\
             [[figures]]\nid = 'x'\ntitle = 'x'\nx = 'value_bytes'\ny = 'throughput'\n\
             series = ['policy']\nnames = {{ {names} }}\n"
        );
        let mut experiment = Experiment::parse("x.toml", &text).unwrap();
        migrate_names(&mut experiment);
        experiment
    }

    #[test]
    fn stored_names_become_those_of_the_legends() {
        let experiment =
            migrated("'link, 3+2' = 'Bandwidth bound', 'link, coded' = 'what the links allow'");
        let answer = &experiment.answers[0];
        assert_eq!(answer.of.as_deref(), Some("EC 3+2 (Hybrid)"));
        assert_eq!(answer.over.as_deref(), Some("EC 3+2"));
        assert!(experiment.figures[0].adjusted.names.keys().eq(["Bandwidth bound, EC 3+2"]));
    }

    #[test]
    fn a_name_that_the_file_gives_stays() {
        let experiment = migrated("craft = 'coded 3+2'");
        assert_eq!(experiment.answers[0].over.as_deref(), Some("coded 3+2"));
    }
}
