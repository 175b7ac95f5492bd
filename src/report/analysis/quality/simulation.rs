//! The difference between simulated and measured trials, by regime: where the network is the limit,
//! and where the CPU is. One number for both would be true of neither.

use crate::points::{Point, PointTable};
use crate::trials::{Note, Trial};
use distkv_experiment::metric::Metric;
use distkv_experiment::stats::median;
use distkv_experiment::{CALIBRATION_KEY, Parameters, TrialTarget};
use std::collections::{BTreeMap, BTreeSet};

/// The simulated trials of a run.
#[derive(Clone, Debug)]
pub struct Simulation {
    pub valid_count: usize,
    /// The valid ones that the network is not known to have limited.
    pub unpredictive_count: usize,
    /// The machines whose costs were simulated.
    pub calibrations: BTreeSet<String>,
    /// For each regime with points that were both simulated and measured.
    pub errors: Vec<ModelError>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Regime {
    EmulatedLinks,
    Loopback,
}

/// Simulated over measured throughput at the points of one regime.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ModelError {
    pub regime: Regime,
    pub points: usize,
    pub least: f64,
    pub median: f64,
    pub greatest: f64,
}

/// The throughputs of one point.
struct Throughputs {
    regime: Regime,
    measured: Vec<f64>,
    simulated: Vec<f64>,
}

impl Simulation {
    /// None if no trial was simulated.
    pub(super) fn new(table: &PointTable<'_>) -> Option<Self> {
        if !table.all().any(Point::is_simulated) {
            return None;
        }
        let valid = || {
            table
                .all()
                .filter(|point| point.is_simulated())
                .flat_map(|point| &point.trials)
                .copied()
        };
        let calibration =
            |trial: &Trial| trial.result().provenance.crate_versions.get(CALIBRATION_KEY).cloned();
        Some(Self {
            valid_count: valid().count(),
            unpredictive_count: valid().filter(|t| t.has_remark(Note::NO_PREDICTION)).count(),
            calibrations: valid().filter_map(calibration).collect(),
            errors: ratios(table).into_iter().filter_map(ModelError::new).collect(),
        })
    }
}

impl Regime {
    fn new(parameters: &Parameters) -> Self {
        let is_emulated = parameters.rate_mbit > 0.0
            || parameters.least_round_trips_ms(true) > 0.0
            || parameters.loss_percent > 0.0;
        if is_emulated { Self::EmulatedLinks } else { Self::Loopback }
    }
}

impl ModelError {
    fn new((regime, ratios): (Regime, Vec<f64>)) -> Option<Self> {
        Some(Self {
            regime,
            points: ratios.len(),
            least: ratios.iter().copied().reduce(f64::min)?,
            median: median(&ratios)?,
            greatest: ratios.iter().copied().reduce(f64::max)?,
        })
    }
}

/// The median simulated throughput over the median measured one, for each point that has both.
fn ratios(table: &PointTable<'_>) -> BTreeMap<Regime, Vec<f64>> {
    let mut points: BTreeMap<(&str, String), Throughputs> = BTreeMap::new();
    for point in table.all() {
        let parameters = point.parameters();
        let mut as_measured = Parameters { target: TrialTarget::Processes, ..parameters.clone() };
        as_measured.normalise();
        let key = (point.first_trial().experiment(), as_measured.point_key());
        let twins = points.entry(key).or_insert_with(|| Throughputs {
            regime: Regime::new(parameters),
            measured: Vec::new(),
            simulated: Vec::new(),
        });
        let throughputs = point.measurements(&Metric::Throughput);
        match parameters.target {
            TrialTarget::Sim => twins.simulated.extend(throughputs),
            TrialTarget::Processes => twins.measured.extend(throughputs),
        }
    }
    let mut ratios: BTreeMap<Regime, Vec<f64>> = BTreeMap::new();
    for point in points.values() {
        if let Some((simulated, measured)) = median(&point.simulated).zip(median(&point.measured))
            && measured > 0.0
        {
            ratios.entry(point.regime).or_default().push(simulated / measured);
        }
    }
    ratios
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;
    use distkv_sim::timed::Costs;

    fn trial(target: TrialTarget, rate_mbit: f64, value_bytes: u64, us: u64) -> Trial {
        let is_simulated = target == TrialTarget::Sim;
        // As in result files, simulated trials name their costs.
        let costs = is_simulated.then(Costs::default);
        let config = Parameters { target, rate_mbit, value_bytes, costs, ..Parameters::default() };
        let mut result = sample("S1", 0, config, us);
        result.provenance.simulated = is_simulated;
        Trial::new(result)
    }

    #[test]
    fn the_error_of_the_simulation_is_found_by_regime() {
        use TrialTarget::{Processes, Sim};
        let mut trials =
            vec![trial(Processes, 0.0, 1000, 1000), trial(Processes, 200.0, 1000, 1000)];
        assert!(Simulation::new(&PointTable::new(&trials)).is_none());
        trials.push(trial(Sim, 0.0, 4000, 1000));
        assert_eq!(Simulation::new(&PointTable::new(&trials)).unwrap().errors, []);
        trials.extend([trial(Sim, 0.0, 1000, 500), trial(Sim, 200.0, 1000, 1000)]);
        trials.extend([trial(Processes, 200.0, 4000, 1000), trial(Sim, 200.0, 4000, 2000)]);
        let errors = Simulation::new(&PointTable::new(&trials)).unwrap().errors;
        let [links, loopback] = errors[..] else { panic!("{errors:?}") };
        assert_eq!((links.regime, links.points), (Regime::EmulatedLinks, 2));
        assert_eq!((loopback.regime, loopback.points), (Regime::Loopback, 1));
        let throughput = |index: usize| trials[index].measure(&Metric::Throughput).unwrap();
        assert_eq!(loopback.median, throughput(3) / throughput(0));
    }
}
