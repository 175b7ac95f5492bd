//! The contrasts of a figure, for experiments that have no table of configurations.

use super::Contrasts;
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::dataset::{Dataset, Observation};
use crate::comparisons::baseline::ROUTE;
use crate::figures::SameRoute;
use serde_json::Value;

impl Contrasts {
    /// `dataset` is that of the main figure of an experiment.
    pub fn from_figure(dataset: &Dataset<'_>) -> Self {
        let has_baseline = dataset.has_ratios() || dataset.baseline.is_some();
        let mut systems = Vec::new();
        for subject in 0..dataset.systems.len() {
            let mut compared = Vec::new();
            for observation in dataset.of_system(subject) {
                let reference = match observation.row.pairing.same_route {
                    // Without a baseline, the first system takes its place.
                    _ if !has_baseline => Some(first_system(dataset, observation)),
                    SameRoute::Baseline => None,
                    SameRoute::Series(series) => {
                        let Some(system) = system_in(dataset, series, observation) else {
                            continue;
                        };
                        Some(system)
                    }
                    SameRoute::Missing => continue,
                };
                let outcome = Outcome::new(dataset, observation, reference);
                let finite = outcome.filter(|outcome| outcome.ratio.value().is_finite());
                compared.extend(finite.map(|outcome| (reference, outcome)));
            }
            // Where the first system is missing, another takes its place. A contrast names only one.
            let first = compared.iter().filter_map(|(reference, _)| *reference).min();
            compared.retain(|(reference, _)| reference.is_none() || *reference == first);
            let (references, outcomes): (Vec<_>, Vec<_>) = compared.into_iter().unzip();
            let reference = references.first().copied().flatten();
            if let Some(found) = Comparison::from_outcomes(dataset, subject, reference, outcomes) {
                systems.push(Comparison { weakness: dataset.weakness(subject), ..found });
            }
        }
        Self { systems, ..Self::default() }
    }
}

/// The first system that has the scenario and the route of `observation`.
fn first_system(dataset: &Dataset<'_>, observation: &Observation<'_>) -> usize {
    let has_route = |other| route(dataset, other) == route(dataset, observation);
    (0..observation.system)
        .find(|system| dataset.observation(*system, observation.scenario).is_some_and(has_route))
        .unwrap_or(observation.system)
}

/// The only system that `series` shows in the scenario of `observation`.
fn system_in(dataset: &Dataset<'_>, series: usize, observation: &Observation<'_>) -> Option<usize> {
    let mut found = (0..dataset.systems.len())
        .filter_map(|system| dataset.observation(system, observation.scenario))
        .filter(|other| other.row.series == series);
    let first = found.next()?;
    found.next().is_none().then_some(first.system)
}

/// The route of writes, if the figure names it.
fn route<'d>(dataset: &'d Dataset<'_>, observation: &Observation<'_>) -> Option<&'d Value> {
    let mut conditions = dataset.conditions(observation).iter();
    let of_system = dataset.systems[observation.system].parameters.get(ROUTE);
    of_system.or_else(|| conditions.find_map(|condition| condition.value_of(ROUTE)))
}
