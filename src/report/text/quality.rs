//! Paragraphs on how far the trials of a run can be trusted.

use crate::analysis::quality::{Interference, ModelError, NoiseFloor, Quality, Regime, Simulation};
use crate::format::trials_text;
use crate::trials::Note;
use distkv_experiment::remarks::VIOLATION;

/// Something that a reader of a run's numbers must know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remark {
    /// What happened, for any reader.
    pub fact: String,
    /// The fact with any advice, for whoever has made the run. None if it affects no result.
    pub warning: Option<String>,
}

impl Remark {
    fn plain(fact: String) -> Self {
        Self { warning: Some(fact.clone()), fact }
    }

    fn with_advice(fact: String, advice: &str) -> Self {
        Self { warning: Some(format!("Warning: {fact} {advice}")), fact }
    }

    /// A remark on `interference`, which is a warning only if that has affected a result.
    fn about_interference(fact: &str, interference: Interference, advice: &str) -> Self {
        let points = match interference.affected_points {
            0 => return Self { fact: format!("{fact}."), warning: None },
            1 => "one point".to_owned(),
            count => format!("{count} points"),
        };
        Self::with_advice(format!("{fact}, which may have distorted {points}."), advice)
    }
}

/// What the histories have shown, followed by the [`warnings`].
pub fn histories_and_warnings(quality: &Quality) -> Vec<String> {
    histories(quality).into_iter().chain(warnings(quality)).collect()
}

/// A paragraph for each condition that affects a result, with advice for the author of the run.
pub fn warnings(quality: &Quality) -> Vec<String> {
    remarks(quality).into_iter().filter_map(|remark| remark.warning).collect()
}

/// What the histories have shown and under which conditions the trials ran, without any advice.
pub fn facts(quality: &Quality) -> Vec<String> {
    let facts = remarks(quality).into_iter().map(|remark| remark.fact);
    histories(quality).into_iter().chain(facts).collect()
}

fn remarks(quality: &Quality) -> Vec<Remark> {
    let total = quality.valid_count;
    let mut remarks = Vec::new();
    for (distortion, count) in &quality.distortions {
        remarks.push(Remark {
            fact: format!("Caveat for {count} of {total} trials: {}.", distortion.note),
            warning: Some(format!("Warning for {count} of {total} trials: {}", distortion.warning)),
        });
    }
    if quality.beyond_bound_count > 0 {
        let count = quality.beyond_bound_count;
        let fact = format!("Throughput is {} in {count} of {total} trials.", Note::BEYOND_BOUND);
        remarks.push(Remark::with_advice(fact, "Do not rely on these points."));
    }
    if let Some(unlike) = quality.unlike_trace {
        let fact = format!(
            "In {} of {total} trials, up to {} operations failed or returned a different result \
             than in the trace.",
            unlike.trials, unlike.most_operations
        );
        remarks.push(Remark { warning: Some(format!("Warning: {fact}")), fact });
    }
    remarks.extend(other_processes(quality));
    remarks.extend(cpu_steal(quality));
    remarks.extend(quality.simulation.as_ref().and_then(simulated_costs).map(Remark::plain));
    remarks
}

/// None if the run has no trials with faults.
pub fn histories(quality: &Quality) -> Option<String> {
    let histories = quality.histories;
    if histories.violations > 0 {
        let trials = trials_text(histories.violations);
        Some(format!("In {trials} with faults, the history is {VIOLATION}."))
    } else if histories.checked_trials > 0 {
        Some(format!(
            "In {} with faults, {} operations were found linearizable.",
            trials_text(histories.checked_trials),
            histories.checked_operations
        ))
    } else {
        None
    }
}

fn other_processes(quality: &Quality) -> Option<Remark> {
    let interference = quality.other_processes?;
    let fact = format!(
        "Other processes used more than 10 % of the CPU time in {} of {} trials",
        interference.trials, quality.valid_count
    );
    let advice = "Stop them, and measure again with a new --out.";
    Some(Remark::about_interference(&fact, interference, advice))
}

pub fn cpu_steal(quality: &Quality) -> Option<Remark> {
    let steal = quality.cpu_steal?;
    let fact = format!(
        "CPU steal exceeded 5 % in {} of {} trials (at most {:.0} %)",
        steal.interference.trials,
        quality.valid_count,
        steal.greatest_share * 100.0
    );
    let advice = "Measure again later, with a new --out.";
    Some(Remark::about_interference(&fact, steal.interference, advice))
}

/// None if all trials were long enough to be tested for drift.
pub fn drift(quality: &Quality) -> Option<String> {
    let (count, total) = (quality.drift_unknown_count, quality.valid_count);
    (count > 0)
        .then(|| format!("Drift was not judged in {count} of {total} trials, which are too short."))
}

pub fn noise_floor(noise: &NoiseFloor) -> String {
    format!(
        "Noise floor: in {} pairs of identical trials, throughput differs by up to {:.2}x. The \
         standard deviation of the log ratio ranges from {:.3} at the quietest point to {:.3} at \
         the noisiest.",
        noise.pairs, noise.greatest_factor, noise.least_deviation, noise.greatest_deviation,
    )
}

pub fn model_error(simulation: &Simulation) -> String {
    let errors: Vec<String> = simulation.errors.iter().map(error_in_regime).collect();
    let error = if errors.is_empty() {
        "The simulation's error is unknown, because no simulated point was also measured".to_owned()
    } else {
        format!("The median ratio of simulated to measured throughput is {}", errors.join(" and "))
    };
    format!(
        "{error}. The confidence interval of a simulated point covers different seeds, but not \
         the error of the model."
    )
}

fn error_in_regime(error: &ModelError) -> String {
    let ModelError { regime, points, least, median, greatest } = error;
    let regime = match regime {
        Regime::EmulatedLinks => "on emulated links",
        Regime::Loopback => "on loopback",
    };
    format!("{median:.2}x {regime} ({least:.2} to {greatest:.2}, {points} points)")
}

/// The machine whose costs were simulated, and the trials that depend on them.
fn simulated_costs(simulation: &Simulation) -> Option<String> {
    let mut sentences = Vec::new();
    let machines: Vec<&str> = simulation.calibrations.iter().map(String::as_str).collect();
    let machines = machines.join(", and of ");
    if !machines.is_empty() {
        sentences.push(format!("The simulation uses the CPU and disk costs of {machines}."));
    }
    if simulation.unpredictive_count > 0 {
        sentences.push(format!(
            "{} of {} simulated trials are {}, because they are not known to be network-bound.",
            simulation.unpredictive_count,
            simulation.valid_count,
            Note::NO_PREDICTION
        ));
    }
    if sentences.is_empty() { None } else { Some(sentences.join(" ")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::quality::{CpuSteal, Distortion, Histories, UnlikeTrace};

    fn disturbed(affected_points: usize) -> Quality {
        let interference = Interference { trials: 2, affected_points };
        let in_memory = Distortion {
            note: Note::from_key("data in memory, not on a disk"),
            warning: "The files are on tmpfs. Choose another --out.".to_owned(),
        };
        Quality {
            drift_unknown_count: 0,
            valid_count: 9,
            distortions: [(in_memory, 9)].into(),
            beyond_bound_count: 1,
            unlike_trace: Some(UnlikeTrace { trials: 2, most_operations: 30 }),
            cpu_steal: Some(CpuSteal { interference, greatest_share: 0.4 }),
            other_processes: Some(interference),
            histories: Histories { checked_trials: 3, checked_operations: 500.0, violations: 0 },
            noise_floor: None,
            simulation: None,
        }
    }

    #[test]
    fn noise_is_a_warning_only_if_it_affects_a_result_and_facts_give_no_advice() {
        for (affected_points, is_warning) in [(0, false), (3, true)] {
            let quality = disturbed(affected_points);
            for remark in [cpu_steal(&quality), other_processes(&quality)] {
                assert_eq!(remark.unwrap().warning.is_some(), is_warning);
            }
            assert_eq!(facts(&quality).len(), 6);
            assert!(facts(&quality).iter().all(|fact| !fact.contains("--out")));
        }
    }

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
        let mut quality = Quality { simulation: Some(simulation.clone()), ..disturbed(1) };
        let mut paragraphs = histories_and_warnings(&quality);
        paragraphs.extend(facts(&quality));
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
