//! The contrasts of a figure, for experiments that have no table of configurations.

use super::Contrasts;
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::dataset::{Dataset, Observation};
use crate::comparisons::baseline::ROUTE;
use crate::figures::SameRoute;
use crate::points::Point;
use serde_json::Value;

impl Contrasts {
    /// `dataset` is that of the main figure of the experiment that has these `points`.
    pub fn from_figure(dataset: &Dataset<'_>, points: &[&Point<'_>]) -> Self {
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
                if let Some(outcome) = Outcome::new(dataset, observation, reference)
                    && outcome.ratio.value().is_finite()
                    && !is_equivalent(dataset, observation, reference, points)
                {
                    compared.push((reference, outcome));
                }
            }
            // Where the first system is missing, another takes its place. A contrast names only one.
            let first = compared.iter().filter_map(|(reference, _)| *reference).min();
            compared.retain(|(reference, _)| reference.is_none() || *reference == first);
            let (references, outcomes): (Vec<_>, Vec<_>) = compared.into_iter().unzip();
            let reference = references.first().copied().flatten();
            let names = [dataset.system_name(subject), dataset.reference_name(reference)];
            if let Some(found) = Comparison::from_outcomes(dataset, names, outcomes) {
                systems.push(Comparison { weakness: dataset.weakness(subject), ..found });
            }
        }
        Self { systems, ..Self::default() }
    }
}

/// True if the trials of `observation` ignore all that tells them from the system `reference`, or
/// else from the baseline.
fn is_equivalent(
    dataset: &Dataset<'_>,
    observation: &Observation<'_>,
    reference: Option<usize>,
    points: &[&Point<'_>],
) -> bool {
    let system = reference.or(dataset.baseline);
    let other = system.and_then(|system| dataset.observation(system, observation.scenario));
    let pair = other.and_then(|other| other.point(points)).zip(observation.point(points));
    pair.is_some_and(|(theirs, ours)| ours.parameters().is_equivalent_to(theirs.parameters()))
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
