//! Tells for each prediction of one run whether another run has reproduced it.
//!
//! Predictions are ratios within a run, so they carry over to other machines far better than
//! absolute numbers do.

use super::predictions::{Claims, Decided, Evidence, Prediction};
use crate::points::PointTable;
use crate::statistics::paired::PAIRS_MIN;
use crate::trials::{ParameterValues, Trial};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Whether a second run reproduces the result of a prediction in the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Agreement {
    /// The ratios are within the tolerance, and the verdicts do not contradict each other.
    Reproduced,
    /// The intervals show that the ratios differ by more than the tolerance.
    NotReproduced,
    /// There are too few pairs to distinguish a difference from noise.
    Undecided,
    /// The second run has no ratio for the prediction.
    NotMeasured,
}

/// The results of one prediction in two runs.
#[derive(Clone, Debug, Serialize)]
pub struct Reproduction {
    /// The name of the prediction.
    pub name: String,
    /// Whether the runs agree.
    pub agreement: Agreement,
    /// The fraction by which the larger ratio may exceed the smaller one.
    pub tolerance: f64,
    /// The result in the first run.
    pub first: Decided,
    /// The result in the second run.
    pub second: Option<Decided>,
    /// The differences between the setups of the two runs, such as `links: egress, then duplex`.
    pub differences: Vec<String>,
    /// The names of what differs.
    #[serde(skip)]
    pub(crate) differing: BTreeSet<String>,
}

/// What is compared of one run.
#[derive(Debug)]
pub struct ComparedRun {
    pub predictions: Vec<Prediction>,
    pub setups: Setups,
}

/// The parameters and the machine of each claim's points, by the name of the claim. It is empty for a
/// run of which only the verdicts are known.
#[derive(Debug, Default)]
pub struct Setups(BTreeMap<String, Vec<ParameterValues>>);

/// A parameter, or a property of the machine, in which two runs differ.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Difference {
    key: String,
    /// The key with both values.
    description: String,
}

/// Judges every prediction that the `first` run has measured. Checks are left out.
pub fn compare(first: &ComparedRun, second: &ComparedRun, tolerance: f64) -> Vec<Reproduction> {
    let mut reproductions = Vec::new();
    for prediction in &first.predictions {
        if prediction.is_check || prediction.ratio.is_none() {
            continue;
        }
        let repeated = second.predictions.iter().find(|other| is_same_claim(prediction, other));
        let differences = first.setups.differences(&second.setups, &prediction.name);
        reproductions.push(Reproduction {
            name: prediction.name.clone(),
            agreement: match repeated {
                Some(repeated) => agreement(prediction, repeated, tolerance),
                None => Agreement::NotMeasured,
            },
            tolerance,
            first: prediction.to_decided(),
            second: repeated.map(Prediction::to_decided),
            differing: differences.iter().map(|difference| difference.key.clone()).collect(),
            differences: differences.into_iter().map(|difference| difference.description).collect(),
        });
    }
    reproductions
}

impl Setups {
    /// The setups of those claims of which `trials` has every point.
    pub fn new(claims: &Claims, trials: &[Trial]) -> Self {
        let table = PointTable::new(trials);
        let mut setups = BTreeMap::new();
        for claim in &claims.claims {
            let evidence = Evidence::new(claim, &table);
            if evidence.has_all_points(claim) {
                setups.insert(claim.name.clone(), evidence.points.into_iter().map(setup).collect());
            }
        }
        Self(setups)
    }

    fn differences(&self, second: &Self, claim_name: &str) -> BTreeSet<Difference> {
        let mut differences = BTreeSet::new();
        for (ours, theirs) in self.points(claim_name).iter().zip(second.points(claim_name)) {
            for (key, value) in ours {
                let other = &theirs[key];
                if value != other {
                    let description = format!("{key}: {value}, then {other}").replace('"', "");
                    differences.insert(Difference { key: key.clone(), description });
                }
            }
        }
        differences
    }

    fn points(&self, claim_name: &str) -> &[ParameterValues] {
        self.0.get(claim_name).map_or(&[], Vec::as_slice)
    }
}

fn setup(trial: &Trial) -> ParameterValues {
    let machine = &trial.result().provenance;
    let mut setup = trial.values().clone();
    setup.retain(|key, _| !["seed", "costs", "label"].contains(&key.as_str()));
    setup.insert("processor".to_owned(), machine.cpu_model.as_str().into());
    setup.insert("cores".to_owned(), machine.cores.into());
    setup.insert("file system".to_owned(), machine.file_system.as_str().into());
    setup
}

/// The experiments may differ, because a prediction can move to another one with its points.
fn is_same_claim(first: &Prediction, second: &Prediction) -> bool {
    first.name == second.name
        && first.threshold == second.threshold
        && first.is_simulated == second.is_simulated
}

fn agreement(first: &Prediction, second: &Prediction, tolerance: f64) -> Agreement {
    let Some((first_ratio, second_ratio)) = first.ratio.zip(second.ratio) else {
        return Agreement::NotMeasured;
    };
    let change = (second_ratio / first_ratio).ln().abs();
    let allowed = tolerance.ln_1p();
    if let Some((first_interval, second_interval)) = first.interval.zip(second.interval) {
        // The interval of the change follows from those of two independent ratios.
        let half_width = log_width(first_interval).hypot(log_width(second_interval)) / 2.0;
        if change - half_width > allowed {
            return Agreement::NotReproduced;
        }
    }
    let is_opposite = (first.outcome.has_held() && second.outcome.has_failed())
        || (first.outcome.has_failed() && second.outcome.has_held());
    let has_enough_pairs = first.pairs.used.min(second.pairs.used) >= PAIRS_MIN;
    if change <= allowed && !is_opposite && has_enough_pairs {
        Agreement::Reproduced
    } else {
        Agreement::Undecided
    }
}

fn log_width([low, high]: [f64; 2]) -> f64 {
    (high / low).ln()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::predictions::claims_json;
    use serde_json::{Value, json};

    fn run(changes: &Value) -> ComparedRun {
        let mut row = json!({
            "name": "fast", "claim": "c", "source": "s", "experiment": "X", "verdict": "holds",
            "ratio": 2.1, "interval": [2.05, 2.15], "threshold": "at least 2", "pairs": 6,
            "simulated": false,
        });
        row.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let predictions = claims_json::read_complete(&json!([row]).to_string()).unwrap();
        ComparedRun { predictions, setups: Setups::default() }
    }

    #[test]
    fn a_claim_is_reproduced_by_a_close_ratio_without_the_opposite_verdict() {
        let first = run(&json!({}));
        for (second, expected) in [
            (json!({ "ratio": 2.4, "interval": [2.3, 2.5] }), Agreement::Reproduced),
            (json!({ "ratio": 2.0, "verdict": "undecided" }), Agreement::Reproduced),
            (json!({ "ratio": 2.5, "interval": [2.4, 2.6] }), Agreement::Undecided),
            (json!({ "ratio": 2.6, "interval": [2.5, 2.7] }), Agreement::NotReproduced),
            (json!({ "ratio": 1.95, "verdict": "does_not_hold" }), Agreement::Undecided),
            (json!({ "ratio": 2.5, "interval": [2.1, 3.0] }), Agreement::Undecided),
            (json!({ "pairs": 1, "interval": null }), Agreement::Undecided),
            (json!({ "id": "T1", "experiment": "E1" }), Agreement::Reproduced),
            (json!({ "name": "other" }), Agreement::NotMeasured),
            (json!({ "ratio": null }), Agreement::NotMeasured),
            (json!({ "simulated": true }), Agreement::NotMeasured),
            (json!({ "threshold": "at least 1" }), Agreement::NotMeasured),
        ] {
            assert_eq!(compare(&first, &run(&second), 0.15)[0].agreement, expected, "{second}");
        }
        let check = run(&json!({ "check": true }));
        assert!(compare(&check, &check, 0.15).is_empty());
    }
}
