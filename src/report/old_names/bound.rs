//! Theoretical bounds, drawn beside the measured values.
//!
//! A bound follows from the configurations of the trials alone, except for the time of a sync: that
//! is the least value that the trials measured. A bound with several values at one x is not drawn.

use crate::figures::bounds::TrialsAt;
use crate::trials::Trial;
use distkv_experiment::figure_spec::BoundKind;
use distkv_experiment::metric::Metric;
use distkv_experiment::result::TrialResult;

/// A theoretical line.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// Name in the legend.
    pub name: String,
    /// Points (x, y) in the order of x.
    pub points: Vec<(f64, f64)>,
}

/// The lines of `kind` for `metric`; `cells` are the trials at each x. If the bound depends on the
/// code, replication and coding have a line each.
pub fn bounds(kind: BoundKind, metric: &Metric, cells: &[(f64, Vec<&TrialResult>)]) -> Vec<Bound> {
    let trials: Vec<Vec<Trial>> =
        cells.iter().map(|(_, results)| Trial::from_results(results.iter().copied())).collect();
    let mut columns = Vec::new();
    for (position, (x, _)) in cells.iter().enumerate() {
        columns.push(TrialsAt { position, x: *x, trials: trials[position].iter().collect() });
    }
    crate::figures::bounds::bounds(kind, metric, &columns).iter().map(Bound::from_model).collect()
}
