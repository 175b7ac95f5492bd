//! Names the points of a run for its progress: the system, and the parameters that its experiment
//! varies.

use crate::model::naming::{PointName, name_points};
use crate::model::trial::{Parameters, Trial};
use std::collections::{BTreeMap, BTreeSet};

/// The names of all planned points, by experiment and [`Trial::point_key`].
pub(super) struct PointNames(BTreeMap<String, BTreeMap<String, PointName>>);

impl PointNames {
    pub(super) fn new(trials: &[Trial]) -> Self {
        let mut points = BTreeMap::<String, BTreeMap<String, &Parameters>>::new();
        for trial in trials {
            let own = points.entry(trial.experiment.clone()).or_default();
            own.entry(trial.point_key()).or_insert(&trial.config);
        }
        let named = |(id, points): (String, BTreeMap<String, &Parameters>)| {
            let names = name_points(&points.values().copied().collect::<Vec<_>>());
            (id, points.into_keys().zip(names).collect())
        };
        Self(points.into_iter().map(named).collect())
    }

    /// The name of `trials`, which belong to one experiment and are measured together: their
    /// systems, and their common conditions. The experiment comes first if the run has several.
    pub(super) fn of(&self, trials: &[&Trial]) -> String {
        let Some(Trial { experiment, .. }) = trials.first() else { return String::new() };
        let names: Vec<&PointName> = trials
            .iter()
            .filter_map(|trial| self.0.get(experiment)?.get(&trial.point_key()))
            .collect();
        let Some(first) = names.first() else { return experiment.clone() };
        let systems: BTreeSet<&str> = names.iter().map(|name| name.system.as_str()).collect();
        let mut text = if systems.len() > 2 {
            format!("{} systems", systems.len())
        } else {
            systems.into_iter().collect::<Vec<_>>().join(" vs ")
        };
        for condition in &first.conditions {
            if names.iter().all(|name| name.conditions.contains(condition)) {
                text = format!("{text}, {}", condition.text);
            }
        }
        if self.0.len() > 1 { format!("{experiment}: {text}") } else { text }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trial(experiment: &str, point: Parameters) -> Trial {
        Trial { experiment: experiment.to_owned(), repeat: 0, config: point }
    }

    fn lossy(policy: &str, code: &str, loss_percent: f64) -> Trial {
        let (policy, code) = (policy.to_owned(), code.to_owned());
        trial("A", Parameters { policy, code, loss_percent, ..Parameters::default() })
    }

    fn names(trials: &[Trial]) -> Vec<String> {
        let names = PointNames::new(trials);
        trials.iter().map(|trial| names.of(&[trial])).collect()
    }

    #[test]
    fn a_name_has_the_system_and_the_parameters_that_its_experiment_varies() {
        let trials = [lossy("craft", "3+2", 5.0), lossy("replicate", "1+4", 1.0)];
        assert_eq!(
            names(&trials),
            ["EC 3+2, 5 % packet loss", "Replication (5x), 1 % packet loss"]
        );
    }

    #[test]
    fn a_run_of_several_experiments_names_the_experiment() {
        let trials = [("A", 1), ("A", 32), ("B", 8)]
            .map(|(id, clients)| trial(id, Parameters { clients, ..Parameters::default() }));
        assert_eq!(names(&trials), ["A: EC 3+2, 1 client", "A: EC 3+2, 32 clients", "B: EC 3+2"]);
    }

    #[test]
    fn a_label_appears_only_if_nothing_else_tells_points_apart() {
        let trials = [("coded", 1), ("before", 8), ("after", 8)].map(|(label, clients)| {
            trial("A", Parameters { label: label.to_owned(), clients, ..Parameters::default() })
        });
        let wanted = ["EC 3+2, 1 client", "EC 3+2, before, 8 clients", "EC 3+2, after, 8 clients"];
        assert_eq!(names(&trials), wanted);
    }

    #[test]
    fn interleaved_trials_have_one_name() {
        let trials = [
            lossy("replicate", "1+4", 5.0),
            lossy("craft", "3+2", 5.0),
            lossy("hybrid", "3+2", 5.0),
            lossy("craft", "3+2", 1.0),
        ];
        let names = PointNames::new(&trials);
        let trials: Vec<&Trial> = trials.iter().collect();
        assert_eq!(names.of(&trials[..2]), "EC 3+2 vs Replication (5x), 5 % packet loss");
        assert_eq!(names.of(&trials[..3]), "3 systems, 5 % packet loss");
    }
}
