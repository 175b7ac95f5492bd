//! Paragraphs on how far the trials of a run can be trusted.

use crate::analysis::quality::{ModelError, NoiseFloor, Quality, Regime, Simulation};
use crate::trials::Note;
use distkv_experiment::remarks::VIOLATION;

/// What the histories have shown, followed by the [`warnings`].
pub fn histories_and_warnings(quality: &Quality) -> Vec<String> {
    histories(quality).into_iter().chain(warnings(quality)).collect()
}

/// A paragraph for each condition that has distorted valid trials.
pub fn warnings(quality: &Quality) -> Vec<String> {
    let mut counts = quality.distortions.clone();
    if quality.beyond_bound_count > 0 {
        let warning =
            format!("Their throughput is {}, so do not rely on their points.", Note::BEYOND_BOUND);
        counts.insert(warning, quality.beyond_bound_count);
    }
    if let Some(unlike) = quality.unlike_trace {
        let warning = format!(
            "Up to {} of their operations failed or had another answer than in the trace.",
            unlike.most_operations
        );
        counts.insert(warning, unlike.trials);
    }
    let total = quality.valid_count;
    let mut paragraphs: Vec<String> = counts
        .iter()
        .map(|(warning, count)| format!("Warning for {count} of {total} trials: {warning}"))
        .collect();
    paragraphs.extend(cpu_steal(quality));
    paragraphs.extend(quality.simulation.as_ref().and_then(simulated_costs));
    paragraphs
}

/// None if the run has no trials with faults.
pub fn histories(quality: &Quality) -> Option<String> {
    let histories = quality.histories;
    if histories.violations > 0 {
        let count = histories.violations;
        Some(format!("The histories of {count} trials with faults are {VIOLATION}."))
    } else if histories.checked_trials > 0 {
        Some(format!(
            "In {} trials with faults, {} operations were found linearizable.",
            histories.checked_trials, histories.checked_operations
        ))
    } else {
        None
    }
}

pub fn cpu_steal(quality: &Quality) -> Option<String> {
    let steal = quality.cpu_steal?;
    Some(format!(
        "The host of this virtual machine was busy: {} in {} of {} trials, up to {:.0} %. \
         That distorts speeds and their ratios. Measure again later, with a new --out.",
        Note::STOLEN,
        steal.trials,
        quality.valid_count,
        steal.greatest_share * 100.0
    ))
}

pub fn noise_floor(noise: &NoiseFloor) -> String {
    format!(
        "Noise floor: in {} pairs, equal trials were run under two names. Their throughputs \
         differ by a factor of up to {:.2}. The deviation of their log ratio is {:.3} at the \
         quietest point and {:.3} at the noisiest.",
        noise.pairs, noise.greatest_factor, noise.least_deviation, noise.greatest_deviation,
    )
}

pub fn model_error(simulation: &Simulation) -> String {
    let errors: Vec<String> = simulation.errors.iter().map(error_in_regime).collect();
    let finding = if errors.is_empty() {
        "its error is unknown here, because no simulated point was also measured".to_owned()
    } else {
        let errors = errors.join(", ");
        format!("where a point was also measured, simulated over measured throughput is {errors}")
    };
    format!(
        "Simulation: {finding}. The interval of a simulated point covers different seeds, \
         but not the error of the model."
    )
}

fn error_in_regime(error: &ModelError) -> String {
    let ModelError { regime, points, least, median, greatest } = error;
    let regime = match regime {
        Regime::EmulatedLinks => "over emulated links",
        Regime::Loopback => "on bare loopback",
    };
    format!("{regime} {median:.2}x ({least:.2} to {greatest:.2}, {points} points)")
}

/// The machine whose costs were simulated, and the trials that rest on them.
fn simulated_costs(simulation: &Simulation) -> Option<String> {
    let mut sentences = Vec::new();
    let machines: Vec<&str> = simulation.calibrations.iter().map(String::as_str).collect();
    let machines = machines.join(", and of ");
    if !machines.is_empty() {
        sentences.push(format!("Virtual time has the costs of {machines}."));
    }
    if simulation.unpredictive_count > 0 {
        sentences.push(format!(
            "{} of {} simulated trials are no prediction, because the network is not known \
             to be their limit.",
            simulation.unpredictive_count, simulation.valid_count
        ));
    }
    if sentences.is_empty() { None } else { Some(sentences.join(" ")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::quality::{CpuSteal, Histories, UnlikeTrace};

    #[test]
    fn wording() {
        let error =
            |regime| ModelError { regime, points: 2, least: 0.9, median: 1.0, greatest: 1.1 };
        let mut simulation = Simulation {
            valid_count: 4,
            unpredictive_count: 1,
            calibrations: ["machine A".to_owned(), "machine B".to_owned()].into(),
            errors: vec![error(Regime::EmulatedLinks), error(Regime::Loopback)],
        };
        let mut quality = Quality {
            valid_count: 9,
            distortions: [("The disk is in memory.".to_owned(), 9)].into(),
            beyond_bound_count: 1,
            unlike_trace: Some(UnlikeTrace { trials: 2, most_operations: 30 }),
            cpu_steal: Some(CpuSteal { trials: 2, greatest_share: 0.4 }),
            histories: Histories { checked_trials: 3, checked_operations: 500.0, violations: 0 },
            noise_floor: None,
            simulation: Some(simulation.clone()),
        };
        let mut paragraphs = histories_and_warnings(&quality);
        quality.histories.violations = 2;
        paragraphs.extend(histories(&quality));
        paragraphs.push(model_error(&simulation));
        simulation.errors.clear();
        paragraphs.push(model_error(&simulation));
        paragraphs.push(noise_floor(&NoiseFloor {
            pairs: 4,
            greatest_factor: 1.94,
            least_deviation: 0.0,
            greatest_deviation: 0.663,
        }));
        insta::assert_snapshot!(paragraphs.join("\n"));
    }
}
