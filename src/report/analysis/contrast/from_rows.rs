//! The contrasts of a table of configurations, from paired trials.

use super::{Contrast, Contrasts, Load, Quantity, Ratio};
use crate::analysis::caveat::Weakness;
use crate::analysis::configurations::{Configurations, Row};
use crate::analysis::point::PointSummary;
use crate::trials::peak_metric;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{ALL_KINDS, GET, OPERATION_KINDS, PUT};

impl Contrasts {
    pub fn from_rows(configurations: &Configurations<'_>) -> Self {
        // Systems that serve a fixed offered load all have the same throughput.
        if configurations.points().all(|point| point.parameters().offered_ops_per_s > 0.0) {
            let systems = contrasts(configurations, &Metric::Quantity(format!("{ALL_KINDS}_p50")));
            if !systems.is_empty() {
                return Self { quantity: Quantity::MedianLatency, systems };
            }
        }
        let load = load(configurations);
        let (quantity, metric) = if configurations.compares_peaks() {
            (Quantity::PeakThroughput(load), peak_metric())
        } else {
            (Quantity::Throughput(load), Metric::Throughput)
        };
        Self { quantity, systems: contrasts(configurations, &metric) }
    }
}

fn contrasts(configurations: &Configurations<'_>, metric: &Metric) -> Vec<Contrast> {
    let rows = &configurations.rows;
    let mut pairs: Vec<[&Row<'_>; 2]> = Vec::new();
    let mut contrasts: Vec<Contrast> = Vec::new();
    for index in configurations.order_by_scenario() {
        let row = &rows[index];
        let Some(speedup) = configurations.ratio_to_reference(row, metric) else { continue };
        let reference = &rows[speedup.baseline];
        let known = pairs.iter().position(|[subject, baseline]| {
            subject.identity == row.identity && baseline.identity == reference.identity
        });
        let position = known.unwrap_or(pairs.len());
        if known.is_none() {
            pairs.push([row, reference]);
            contrasts.push(Contrast {
                subject: row.short_name.clone(),
                reference: reference.short_name.clone(),
                ratios: Vec::new(),
                weakness: None,
            });
        }
        let contrast = &mut contrasts[position];
        contrast.ratios.push(Ratio {
            conditions: configurations.scenario(row),
            estimate: speedup.ratio,
            bounded: speedup.bounded,
        });
        let weakness = Weakness::new(row.point.parameters(), reference.point.parameters());
        contrast.weakness = contrast.weakness.or(weakness);
    }
    contrasts
}

fn load(configurations: &Configurations<'_>) -> Load {
    let has_only = |point: &PointSummary<'_>, only: &str| {
        OPERATION_KINDS.iter().all(|kind| point.has_operations(kind) == (*kind == only))
    };
    if configurations.points().all(|point| has_only(point, PUT)) {
        Load::Writes
    } else if configurations.points().all(|point| has_only(point, GET)) {
        Load::Reads
    } else {
        Load::Mixed
    }
}
