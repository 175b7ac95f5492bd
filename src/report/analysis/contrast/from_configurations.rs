//! The contrasts of a table of configurations, from paired trials.

use super::{Contrasts, OfferedLoad, Quantity};
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::configurations::{Configurations, Row};
use crate::analysis::dataset::Condition;
use crate::comparisons::Weakness;
use crate::points::Point;
use crate::trials::{Note, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{ALL_KINDS, GET, OPERATION_KINDS, PUT};

const OFFERED_LOAD: &str = "offered_ops_per_s";

impl Contrasts {
    pub fn from_configurations(configurations: &Configurations<'_>) -> Self {
        let rows = &configurations.rows;
        let has_one_system = rows.iter().all(|row| row.identity == rows[0].identity);
        let common = Self {
            only_system: has_one_system.then(|| rows[0].short_name.clone()),
            offered_loads: offered_loads(configurations),
            ..Self::default()
        };
        // Systems that serve a fixed offered load all have the same throughput.
        if configurations.points().all(|point| point.parameters().offered_ops_per_s > 0.0) {
            let systems = contrasts(configurations, &Metric::Quantity(format!("{ALL_KINDS}_p50")));
            if !systems.is_empty() {
                return Self { quantity: Quantity::MedianLatency, systems, ..common };
            }
        }
        let metric =
            if configurations.compares_peaks() { peak_metric() } else { Metric::Throughput };
        let systems = contrasts(configurations, &metric);
        let quantity = Quantity::Throughput { metric, read_share: read_share(configurations) };
        Self { quantity, systems, ..common }
    }
}

fn contrasts(configurations: &Configurations<'_>, metric: &Metric) -> Vec<Comparison> {
    let rows = &configurations.rows;
    let mut pairs: Vec<[&Row<'_>; 2]> = Vec::new();
    let mut contrasts: Vec<Comparison> = Vec::new();
    for index in configurations.order_by_scenario() {
        let row = &rows[index];
        let Some(reference) = row.reference.map(|index| &rows[index]) else { continue };
        let Some(outcome) = outcome(configurations, row, reference, metric) else { continue };
        let known = pairs.iter().position(|[subject, baseline]| {
            subject.identity == row.identity && baseline.identity == reference.identity
        });
        let position = known.unwrap_or(pairs.len());
        if known.is_none() {
            pairs.push([row, reference]);
            contrasts.push(Comparison {
                subject: row.short_name.clone(),
                reference: reference.short_name.clone(),
                outcomes: Vec::new(),
                is_along_x: false,
                weakness: None,
            });
        }
        let contrast = &mut contrasts[position];
        contrast.outcomes.push(outcome);
        let weakness = Weakness::new(row.point.parameters(), reference.point.parameters());
        contrast.weakness = contrast.weakness.or(weakness);
    }
    contrasts
}

fn outcome(
    configurations: &Configurations<'_>,
    row: &Row<'_>,
    reference: &Row<'_>,
    metric: &Metric,
) -> Option<Outcome> {
    if row.point.parameters().is_equivalent_to(reference.point.parameters()) {
        return None;
    }
    Some(Outcome {
        conditions: configurations.scenario(row),
        ratio: configurations.ratio_to_reference(row, metric)?,
        value: row.point.estimate(metric)?.value(),
        reference_value: reference.point.estimate(metric)?.value(),
        is_less_better: metric.more_is_better() == Some(false),
    })
}

fn offered_loads(configurations: &Configurations<'_>) -> Vec<OfferedLoad> {
    let mut loads: Vec<OfferedLoad> = Vec::new();
    for index in configurations.order_by_scenario() {
        let row = &configurations.rows[index];
        let offered = row.point.parameters().offered_ops_per_s;
        // A system whose operations fail neither sustains the load nor is known to be overloaded.
        if offered <= 0.0 || row.point.has_note(Note::ERRORS) {
            continue;
        }
        let mut conditions = configurations.scenario(row);
        if !conditions.iter().any(|condition| condition.is_of(OFFERED_LOAD)) {
            conditions.push(Condition::from_parameter(OFFERED_LOAD, &offered.into()));
        }
        let known = loads.iter().position(|load| load.conditions == conditions);
        let position = known.unwrap_or(loads.len());
        if known.is_none() {
            loads.push(OfferedLoad { conditions, sustaining: Vec::new(), overloaded: Vec::new() });
        }
        if row.point.has_unserved_operations() || row.point.has_note(Note::BEHIND) {
            loads[position].overloaded.push(row.short_name.clone());
        } else {
            loads[position].sustaining.push(row.short_name.clone());
        }
    }
    loads
}

fn read_share(configurations: &Configurations<'_>) -> Option<f64> {
    let has_only = |point: &Point<'_>, only: &str| {
        OPERATION_KINDS.iter().all(|kind| point.has_operations(kind) == (*kind == only))
    };
    if configurations.points().all(|point| has_only(point, PUT)) {
        Some(0.0)
    } else if configurations.points().all(|point| has_only(point, GET)) {
        Some(1.0)
    } else {
        None
    }
}
