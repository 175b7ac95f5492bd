//! Analytical bounds, which are plotted alongside the measured values.
//!
//! A bound is calculated from the configurations of the trials. The only measured input is the sync
//! latency, for which the lowest value among the trials is used. A bound that has several values at
//! one x is not drawn.

use crate::figures::bounds::TrialsAt;
use crate::trials::Trial;
use distkv_experiment::figure_spec::BoundKind;
use distkv_experiment::metric::Metric;
use distkv_experiment::result::TrialResult;

/// The line of an analytical bound.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// Name in the legend.
    pub name: String,
    /// The points (x, y), sorted by x.
    pub points: Vec<(f64, f64)>,
}

/// Returns the bounds of `kind` for `metric`, where `cells` holds the trials at each x. If the
/// bound depends on the code, replication and erasure coding have separate lines.
pub fn bounds(kind: BoundKind, metric: &Metric, cells: &[(f64, Vec<&TrialResult>)]) -> Vec<Bound> {
    let trials: Vec<Vec<Trial>> =
        cells.iter().map(|(_, results)| Trial::from_results(results.iter().copied())).collect();
    let mut columns = Vec::new();
    for (position, (x, _)) in cells.iter().enumerate() {
        columns.push(TrialsAt { position, x: *x, trials: trials[position].iter().collect() });
    }
    crate::figures::bounds::bounds(kind, metric, &columns).iter().map(Bound::from_model).collect()
}
