//! The difference between simulated and measured trials, by regime: where the link is the limit,
//! and where the CPU is. One number for both would be true of neither.

use super::metric::Metric;
use super::remarks::{NO_PREDICTION, remarks};
use super::result::{CALIBRATION_KEY, TrialResult};
use super::stats::median;
use distkv_experiment::trial::TrialTarget;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

const REGIMES: [&str; 2] = ["over emulated links", "on bare loopback"];

/// A paragraph on the error of the simulation, from points that were both simulated and measured;
/// empty if nothing was simulated.
pub(super) fn paragraph(results: &[TrialResult]) -> String {
    if !results.iter().any(|result| result.provenance.simulated) {
        return String::new();
    }
    let mut said = Vec::new();
    for (regime, ratios) in REGIMES.into_iter().zip(ratios(results)) {
        let low = ratios.iter().copied().reduce(f64::min);
        let high = ratios.iter().copied().reduce(f64::max);
        if let (Some(low), Some(middle), Some(high)) = (low, median(&ratios), high) {
            let mut text = String::new();
            let _ = write!(
                text,
                "{regime} {middle:.2}x ({low:.2} to {high:.2}, {} points)",
                ratios.len()
            );
            said.push(text);
        }
    }
    let model = if said.is_empty() {
        "its error is unknown here, because no simulated point was also measured".to_owned()
    } else {
        format!(
            "where a point was also measured, simulated over measured throughput is {}",
            said.join(", ")
        )
    };
    format!(
        "\nSimulation: {model}. The interval of a simulated point covers different seeds, \
         but not the error of the model.\n"
    )
}

/// A paragraph on the machine whose costs were simulated, and on the trials that rest on them.
pub(super) fn costs(results: &[TrialResult]) -> String {
    let simulated = || results.iter().filter(|one| one.is_valid() && one.provenance.simulated);
    let origins = simulated().filter_map(|one| one.provenance.crate_versions.get(CALIBRATION_KEY));
    let origins =
        Vec::from_iter(BTreeSet::from_iter(origins.map(String::as_str))).join(", and of ");
    let mut sentences = Vec::new();
    sentences
        .extend((!origins.is_empty()).then(|| format!("Virtual time has the costs of {origins}.")));
    let marked = simulated().filter(|one| remarks(one).contains(&NO_PREDICTION)).count();
    sentences.extend((marked > 0).then(|| {
        format!(
            "{marked} of {} simulated trials are no prediction, because the network is not known \
             to be their limit.",
            simulated().count()
        )
    }));
    if sentences.is_empty() { String::new() } else { format!("\n{}\n", sentences.join(" ")) }
}

/// Simulated throughput divided by measured throughput, as medians, for each point that has both;
/// by regime.
fn ratios(results: &[TrialResult]) -> [Vec<f64>; 2] {
    let mut points: BTreeMap<String, (usize, [Vec<f64>; 2])> = BTreeMap::new();
    for result in results.iter().filter(|result| result.is_valid()) {
        let Some(value) = Metric::Throughput.of(result) else { continue };
        let config = &result.trial.parameters();
        let is_linked = config.rate_mbit > 0.0
            || config.least_round_trips_ms(true) > 0.0
            || config.loss_percent > 0.0;
        let mut same = config.clone();
        same.target = TrialTarget::Processes;
        same.normalise();
        let point = points.entry(result.trial.experiment.clone() + &same.point_key());
        let (_, values) = point.or_insert_with(|| (usize::from(!is_linked), Default::default()));
        values[usize::from(config.target == TrialTarget::Sim)].push(value);
    }
    let mut found: [Vec<f64>; 2] = Default::default();
    for (regime, [measured, simulated]) in points.into_values() {
        if let (Some(measured), Some(simulated)) = (median(&measured), median(&simulated))
            && measured > 0.0
        {
            found[regime].push(simulated / measured);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::sample::sample;
    use distkv_sim::timed::Costs;

    #[test]
    fn how_far_simulation_is_off_is_said_by_regime() {
        let trial_of = |target: TrialTarget, rate_mbit: f64, bytes: u64, us: u64| {
            let config =
                TrialConfig { target, rate_mbit, value_bytes: bytes, ..TrialConfig::default() };
            // As in result files, simulated trials name their costs.
            let costs = (target == TrialTarget::Sim).then(Costs::default);
            let mut result = sample("S1", 0, TrialConfig { costs, ..config }, us);
            result.provenance.simulated = target == TrialTarget::Sim;
            result
        };
        let (sim, real) = (TrialTarget::Sim, TrialTarget::Processes);
        let mut results = vec![trial_of(real, 0.0, 1000, 1000), trial_of(real, 200.0, 1000, 1000)];
        assert_eq!(paragraph(&results), "");
        results.push(trial_of(sim, 0.0, 4000, 1000));
        assert!(paragraph(&results).contains("no simulated point was also measured"));
        results.extend([trial_of(sim, 0.0, 1000, 500), trial_of(sim, 200.0, 1000, 1000)]);
        results.extend([trial_of(real, 200.0, 4000, 1000), trial_of(sim, 200.0, 4000, 2000)]);
        let ratio = |faster: &TrialResult, slower: &TrialResult| {
            Metric::Throughput.of(faster).unwrap() / Metric::Throughput.of(slower).unwrap()
        };
        let [linked, bare] = ratios(&results);
        assert_eq!(bare, [ratio(&results[3], &results[0])]);
        assert_eq!(linked.len(), 2);
        let text = paragraph(&results);
        assert!(text.contains("over emulated links") && text.contains("2 points"), "{text}");
        assert!(text.contains("on bare loopback") && text.contains("1 points"), "{text}");
    }
}
