//! Decides every claim of a run: it holds, it fails, or its ratio is near its threshold.
//!
//! Where the number of repeats is fixed, Student's t decides. Claims and checks are then one family,
//! whose p values are corrected by Holm's method.
//!
//! Where the runner chooses the number of pairs, a confidence sequence decides, which allows it to
//! stop at any time. The interval of each of c claims has alpha = 0.05 / c (Bonferroni's
//! correction), so that all intervals hold together. Checks are corrected as a separate family.
//!
//! Each family consists of all its entries in the file of claims, so that no verdict depends on
//! what else was run.

use super::{
    Claim, Claims, Evidence, FurtherPairs, Outcome, Prediction, Reason, StatedThreshold, Threshold,
};
use crate::names::store_title;
use crate::points::PointTable;
use crate::statistics::paired::{SIGNIFICANT, holm, is_informative};
use crate::statistics::sequential::{Known, Sequence};
use distkv_experiment::Parameters;
use distkv_experiment::effort::{Effort, Efforts};
use std::time::Duration;

/// Decides the claims of a run, in the order of their file. A claim is left out if its experiment
/// has no trials, or has chosen its repeats without the claim's points.
pub fn decide(claims: &Claims, table: &PointTable<'_>, efforts: &Efforts) -> Vec<Prediction> {
    let mut predictions = decide_family(claims, table, efforts);
    predictions.retain(|prediction| !table.of(&prediction.experiment).is_empty());
    predictions
}

/// A claim with its evidence.
struct Case<'a> {
    claim: &'a Claim,
    evidence: Evidence<'a>,
    is_aside: bool,
}

fn decide_family(claims: &Claims, table: &PointTable<'_>, efforts: &Efforts) -> Vec<Prediction> {
    let cases: Vec<Case<'_>> = claims
        .claims
        .iter()
        .map(|claim| Case {
            claim,
            evidence: Evidence::new(claim, table),
            is_aside: !is_asked(claim, efforts),
        })
        .collect();
    let p_values: Vec<f64> = cases.iter().map(|case| case.p_value(efforts)).collect();
    let mut predictions = Vec::new();
    for (case, p_holm) in cases.iter().zip(holm(&p_values)) {
        let Case { claim, evidence, .. } = case;
        let Some(precision) = efforts.precision(&claim.experiment) else {
            predictions.push(case.decide_by_t_test(p_holm, cases.len()));
            continue;
        };
        if evidence.is_hopeless || evidence.has_all_points(claim) {
            let family_size =
                if claim.check { claims.check_count() } else { claims.prediction_count() };
            let alpha = SIGNIFICANT / family_size as f64;
            let sequence = Sequence { threshold: claim.threshold, alpha, precision };
            predictions.push(case.decide_by_sequence(&sequence, &efforts.0[&claim.experiment]));
        }
    }
    predictions
}

/// False if the run's profile names the claims of the experiment, and this one is not among them.
fn is_asked(claim: &Claim, efforts: &Efforts) -> bool {
    let effort = efforts.0.get(&claim.experiment);
    let Some(names) = effort.and_then(|effort| effort.claims.as_ref()) else { return true };
    names.iter().any(|name| claim.is_named(name))
}

impl Case<'_> {
    /// Its p value for Holm's correction. Claims without a t-test belong to the family too, with
    /// p = 1. Otherwise a run with fewer trials would decide more.
    fn p_value(&self, efforts: &Efforts) -> f64 {
        let has_fixed_repeats = efforts.precision(&self.claim.experiment).is_none();
        match self.evidence.tested {
            Some(tested) if has_fixed_repeats => tested.p,
            Some(_) | None => 1.0,
        }
    }

    fn decide_by_t_test(&self, p_holm: f64, family_size: usize) -> Prediction {
        let mut prediction = self.prediction(p_holm < SIGNIFICANT);
        if let Some(tested) = self.evidence.tested {
            prediction.interval = tested.telling(UNCORRECTED_ALPHA);
            prediction.corrected_interval = tested.telling(SIGNIFICANT / family_size as f64);
            prediction.p_holm = Some(p_holm);
        }
        prediction
    }

    fn decide_by_sequence(&self, sequence: &Sequence, effort: &Effort) -> Prediction {
        let evidence = &self.evidence;
        let known = evidence.tested.map_or(Known::Open, |tested| sequence.known(&tested));
        let mut prediction = self.prediction(known == Known::Apart);
        if let Some(tested) = evidence.tested {
            prediction.interval = tested.sequential(UNCORRECTED_ALPHA).filter(is_informative);
            prediction.corrected_interval =
                tested.sequential(sequence.alpha).filter(is_informative);
        }
        // The runner repeats a point without this partner for the sake of other claims.
        prediction.pairs.left_out -= evidence.one_sided;
        match known {
            Known::Near => {
                prediction.outcome = Outcome::NearThreshold;
                prediction.reason = Some(Reason::NearThreshold { precision: sequence.precision });
            }
            Known::Open if !evidence.is_hopeless => {
                let further = FurtherPairs {
                    points: evidence
                        .points
                        .iter()
                        .map(|trial| trial.parameters().clone())
                        .collect(),
                    count: sequence.more_pairs(evidence.tested.as_ref(), evidence.pairs.used),
                };
                let time = expected_time(&further, effort);
                prediction.further_time = Some(time);
                prediction.further_pairs = Some(further);
                if evidence.pairs.used > 0 {
                    prediction.reason = Some(Reason::NeedsMoreTime(time));
                }
            }
            Known::Open | Known::Apart => {}
        }
        prediction
    }

    /// The prediction without its intervals. `is_significant` says that a test has told the ratio
    /// from the threshold.
    fn prediction(&self, is_significant: bool) -> Prediction {
        let Self { claim, evidence, .. } = self;
        let threshold = Threshold { direction: claim.direction, value: claim.threshold };
        let outcome = match evidence.tested {
            Some(tested) if is_significant => {
                significant_outcome(tested.ratio, threshold, claim.bound)
            }
            Some(_) | None => Outcome::Undecided,
        };
        let mut reason = evidence.reason.clone();
        if reason.is_none() && outcome == Outcome::Undecided {
            reason = Some(Reason::IntervalCoversThreshold);
        }
        Prediction {
            name: claim.name.clone(),
            statement: claim.claim.clone(),
            answer_template: claim.answer.clone(),
            source: claim.source.clone(),
            experiment: claim.experiment.clone(),
            figure: None,
            is_check: claim.check,
            is_aside: self.is_aside,
            threshold: StatedThreshold::Typed(threshold),
            bound: claim.bound,
            outcome,
            has_unknown_verdict: false,
            reason,
            ratio: evidence.ratio,
            interval: None,
            corrected_interval: None,
            p_holm: None,
            pairs: evidence.pairs,
            store: evidence.points.iter().find_map(|trial| store_title(trial)),
            is_simulated: evidence.is_simulated,
            further_time: None,
            further_pairs: None,
        }
    }
}

/// The outcome for a ratio that differs significantly from its threshold.
fn significant_outcome(ratio: f64, threshold: Threshold, bound: Option<f64>) -> Outcome {
    if !threshold.is_met_by(ratio) {
        Outcome::DoesNotHold
    } else if bound.is_some_and(|bound| (ratio / bound).ln().abs() <= BOUND_FACTOR_MAX.ln()) {
        Outcome::ReachesItsBound
    } else {
        Outcome::Holds
    }
}

/// The time that the pairs take at the pace of this run, rounded up to the next second.
fn expected_time(further: &FurtherPairs, effort: &Effort) -> Duration {
    let per_pair = effort.forecast(Parameters::time_together(&further.points, true));
    Duration::from_secs(per_pair.mul_f64(further.count as f64).as_secs() + 1)
}

/// Largest factor between a ratio and its bound at which the ratio still reaches the bound: the
/// measured ratio includes headers and answers.
const BOUND_FACTOR_MAX: f64 = 1.1;
/// Probability that an interval for one claim alone misses the true ratio.
const UNCORRECTED_ALPHA: f64 = 0.05;
