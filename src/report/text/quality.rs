//! Paragraphs on how far the trials of a run can be trusted.

use crate::analysis::quality::{Interference, ModelError, NoiseFloor, Quality, Regime, Simulation};
use crate::format::{fixed_text, listed, trials_text};
use distkv_experiment::text;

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

    /// `entry` is that of the warning, which quotes the fact.
    fn with_warning(fact: String, entry: &str) -> Self {
        Self { warning: Some(text!(entry, fact = &fact)), fact }
    }

    /// A remark on `interference`, which is a warning only if that has affected a result.
    fn about_interference(fact: String, interference: Interference, warning: &str) -> Self {
        if interference.affected_points == 0 {
            return Self { fact, warning: None };
        }
        Self::with_warning(fact, warning)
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
        let note = distortion.note.term();
        let warning = &distortion.warning;
        remarks.push(Remark {
            fact: text!("quality-caveat", count = count, total = total, note = note),
            warning: Some(text!(
                "quality-caveat-warning",
                count = count,
                total = total,
                warning = warning
            )),
        });
    }
    if quality.beyond_bound_count > 0 {
        let fact = text!("quality-beyond-bound", count = quality.beyond_bound_count, total = total);
        remarks.push(Remark::with_warning(fact, "quality-beyond-bound-warning"));
    }
    if let Some(unlike) = quality.unlike_trace {
        let fact = text!(
            "quality-unlike-trace",
            count = unlike.trials,
            total = total,
            operations = unlike.most_operations
        );
        remarks.push(Remark::with_warning(fact, "quality-warning"));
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
        Some(text!("quality-violations", trials = trials_text(histories.violations)))
    } else if histories.checked_trials > 0 {
        Some(text!(
            "quality-linearizable",
            trials = trials_text(histories.checked_trials),
            operations = fixed_text(histories.checked_operations, 0)
        ))
    } else {
        None
    }
}

fn other_processes(quality: &Quality) -> Option<Remark> {
    let interference = quality.other_processes?;
    let fact = text!(
        "quality-other-processes",
        count = interference.trials,
        total = quality.valid_count,
        points = interference.affected_points
    );
    Some(Remark::about_interference(fact, interference, "quality-other-processes-warning"))
}

pub fn cpu_steal(quality: &Quality) -> Option<Remark> {
    let steal = quality.cpu_steal?;
    let fact = text!(
        "quality-steal",
        count = steal.interference.trials,
        total = quality.valid_count,
        percent = fixed_text(steal.greatest_share * 100.0, 0),
        points = steal.interference.affected_points
    );
    Some(Remark::about_interference(fact, steal.interference, "quality-steal-warning"))
}

/// None if all trials were long enough to be tested for drift.
pub fn drift(quality: &Quality) -> Option<String> {
    let (count, total) = (quality.drift_unknown_count, quality.valid_count);
    (count > 0).then(|| text!("quality-drift", count = count, total = total))
}

pub fn noise_floor(noise: &NoiseFloor) -> String {
    text!(
        "quality-noise-floor",
        pairs = noise.pairs,
        factor = fixed_text(noise.greatest_factor, 2),
        least = fixed_text(noise.least_deviation, 3),
        greatest = fixed_text(noise.greatest_deviation, 3)
    )
}

pub fn model_error(simulation: &Simulation) -> String {
    let errors: Vec<String> = simulation.errors.iter().map(error_in_regime).collect();
    let id = if errors.is_empty() { "quality-model-error-unknown" } else { "quality-model-error" };
    [text!(id, ratios = listed(&errors)), text!("quality-simulated-intervals")].join(" ")
}

fn error_in_regime(error: &ModelError) -> String {
    let [least, median, greatest] =
        [error.least, error.median, error.greatest].map(|ratio| fixed_text(ratio, 2));
    let id = match error.regime {
        Regime::EmulatedLinks => "quality-ratio-on-links",
        Regime::Loopback => "quality-ratio-on-loopback",
    };
    text!(id, median = median, least = least, greatest = greatest, points = error.points)
}

/// The machine whose costs were simulated, and the trials that depend on them.
fn simulated_costs(simulation: &Simulation) -> Option<String> {
    let mut sentences = Vec::new();
    let machines: Vec<&String> = simulation.calibrations.iter().collect();
    if !machines.is_empty() {
        sentences.push(text!("quality-calibration", machines = listed(&machines)));
    }
    if simulation.unpredictive_count > 0 {
        let (count, total) = (simulation.unpredictive_count, simulation.valid_count);
        sentences.push(text!("quality-outside-model", count = count, total = total));
    }
    if sentences.is_empty() { None } else { Some(sentences.join(" ")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::quality::{CpuSteal, Distortion, Histories, UnlikeTrace};
    use crate::trials::Note;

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
