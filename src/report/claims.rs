//! Claims from `claims.toml` and their verdicts, decided from results alone.
//!
//! A claim compares a ratio of one metric at two points (or one number) with a threshold that was
//! committed before the run. A check is decided in the same way but is no finding: it tests that
//! the harness and the code do what arithmetic or their design predicts.
//!
//! Claims and checks of a run are one family, whose p values are corrected together, so that no
//! verdict depends on which of the two a claim is called. A claim that the trials do not decide is
//! undecided, with the reason.

pub use super::claims_table::{TOO_FEW, markdown};

use super::metric::Metric;
use super::paired::{PAIRS_MIN, SIGNIFICANT, Tested, holm, holm_levels, stand_together};
use super::remarks::{STOLEN, UNSTEADY, remarks};
use super::result::TrialResult;
use distkv_experiment::Trial;
use distkv_experiment::spec::parse_apart;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use thiserror::Error;
use toml::Spanned;
use toml::de::DeValue;

/// The names of claims by their ids.
pub type Names = BTreeMap<String, String>;

type Select = BTreeMap<String, toml::Value>;

/// The contents of `claims.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Claims {
    /// The claims in the order of the file.
    pub claims: Vec<Claim>,
}

/// A statement about an experiment, with the threshold that decides it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Claim {
    /// Identifier: `T1` from the thesis, `P1` from a paper.
    pub id: String,
    /// The claim in words.
    pub claim: String,
    /// Source of the claim.
    pub source: String,
    /// The experiment whose trials decide the claim.
    pub experiment: String,
    /// The metric that is compared.
    pub metric: Metric,
    /// Parameters of both points.
    #[serde(default)]
    pub at: Select,
    /// Parameters of the point in the numerator.
    pub above: Select,
    /// Parameters of the point in the denominator; None if the number itself is compared with the
    /// threshold.
    #[serde(default)]
    pub below: Option<Select>,
    /// The side of the threshold on which the ratio must be.
    pub direction: Direction,
    /// Threshold for the ratio (or the number).
    pub threshold: f64,
    /// True for a check, which is no finding: it states what the harness or the code must do, or
    /// repeats another claim.
    #[serde(default)]
    pub check: bool,
    /// The best ratio (or number) that arithmetic allows.
    #[serde(default)]
    pub bound: Option<f64>,
}

/// The side of the threshold on which a claim holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Direction {
    /// The threshold or more.
    AtLeast,
    /// The threshold or less.
    AtMost,
}

/// Outcome of a claim, in the order of a tally.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The ratio is significantly on the claimed side of the threshold.
    Holds,
    /// The claim holds, and the ratio is within a tenth of the best that arithmetic allows.
    ReachesItsBound,
    /// The ratio is significantly on the other side.
    DoesNotHold,
    /// The ratio is not significantly on either side.
    Undecided,
}

/// A claim with its verdict, as in `claims.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Decided {
    /// Identifier of the claim.
    pub id: String,
    /// The claim in words.
    pub claim: String,
    /// Source of the claim.
    pub source: String,
    /// The experiment whose trials decide the claim.
    pub experiment: String,
    /// Whether it holds, by the corrected interval.
    pub verdict: Verdict,
    /// True for a check, which is no finding.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub check: bool,
    /// The best ratio that arithmetic allows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound: Option<f64>,
    /// Measured ratio: the geometric mean over pairs.
    pub ratio: Option<f64>,
    /// 95 % interval of the ratio, for this claim alone; None for too few pairs, and if its ends
    /// are a hundredfold apart.
    pub interval: Option<[f64; 2]>,
    /// Interval of the ratio at the level at which this claim is tested among all claims. This
    /// interval decides.
    pub corrected: Option<[f64; 2]>,
    /// Side and threshold in words: `at least 1.5`.
    pub threshold: String,
    /// The p value, corrected over all claims.
    pub p_holm: Option<f64>,
    /// Number of pairs of trials.
    pub pairs: usize,
    /// Number of repeats that were run but form no pair, for example because a trial is invalid or
    /// lacks the metric.
    #[serde(default)]
    pub left_out: usize,
    /// Number of pairs with a trial that was in no steady state: its throughput drifted.
    #[serde(default)]
    pub drifted: usize,
    /// Number of pairs with a trial from which the machine's host withheld much CPU time.
    #[serde(default)]
    pub stolen: usize,
    /// The reason why the claim is undecided.
    pub why: Option<String>,
    /// True if the trials were simulated, in virtual time.
    pub simulated: bool,
}

/// A file of claims, or the file of prices beside it, cannot be read.
#[derive(Debug, Error)]
#[error("{file}: {reason}")]
pub struct ClaimsFileError {
    /// Name of the file.
    pub file: String,
    /// The fault and its place.
    pub reason: String,
}

impl Claims {
    /// The claims that are built into the program.
    pub fn built_in() -> Result<Self, ClaimsFileError> {
        let text = distkv_experiment::spec::BUILT_IN_CLAIMS;
        Self::parse("experiments/claims/claims.toml", text)
    }

    /// Reads the text of a claims file.
    pub fn parse(file: &str, text: &str) -> Result<Self, ClaimsFileError> {
        Ok(Self::parse_named(file, text)?.0)
    }

    /// Like [`Self::parse`], and also returns the names of the claims.
    pub(crate) fn parse_named(file: &str, text: &str) -> Result<(Self, Names), ClaimsFileError> {
        #[derive(Deserialize)]
        struct Named {
            id: String,
            name: Option<String>,
        }
        let wrong = |reason| ClaimsFileError { file: file.to_owned(), reason };
        let read = parse_apart::<Self, BTreeMap<String, Vec<Named>>>(text, |table| {
            if let Some(DeValue::Array(all)) = table.get_mut("claims").map(Spanned::get_mut) {
                for claim in all.iter_mut() {
                    if let DeValue::Table(claim) = claim.get_mut() {
                        claim.remove("name");
                    }
                }
            }
        });
        let (read, named) = read.map_err(|error| wrong(error.to_string()))?;
        let has_no_size =
            |claim: &&Claim| claim.bound.is_some_and(|bound| bound.is_nan() || bound <= 0.0);
        if let Some(Claim { id, .. }) = read.claims.iter().find(has_no_size) {
            return Err(wrong(format!("{id}: bound must be above 0")));
        }
        let names = named.into_values().flatten().filter_map(|one| Some((one.id, one.name?)));
        Ok((read, names.collect()))
    }

    /// True if a claim needs this trial. Checks are simple enough to need only the first
    /// `CHECK_REPEATS` repeats of each point.
    pub fn need(&self, trial: &Trial) -> bool {
        let is_at =
            |claim: &Claim| has(trial, &claim.above) || claim.below.iter().any(|b| has(trial, b));
        let needs = |claim: &Claim| {
            let is_wanted = !claim.check || trial.repeat < CHECK_REPEATS;
            let is_of = claim.experiment == trial.experiment && has(trial, &claim.at);
            is_wanted && is_of && is_at(claim)
        };
        self.claims.iter().any(needs)
    }

    /// Decides all claims together.
    pub fn decide(&self, results: &[TrialResult]) -> Vec<Decided> {
        let found: Vec<Found> = self.claims.iter().map(|claim| claim.find(results)).collect();
        let mut ps: Vec<f64> = found.iter().filter_map(|found| Some(found.tested?.p)).collect();
        // Claims without a test belong to the family too, with p = 1. Otherwise a run with fewer
        // trials would decide more.
        ps.resize(found.len(), 1.0);
        let mut corrected = holm(&ps).into_iter().zip(holm_levels(&ps));
        let decide = |(claim, found): (&Claim, Found)| {
            let among_all = found.tested.and_then(|_| corrected.next());
            claim.verdict(found, among_all)
        };
        self.claims.iter().zip(found).map(decide).collect()
    }
}

/// What the results say about a claim, before the correction for all claims.
#[derive(Default)]
struct Found {
    tested: Option<Tested>,
    /// Geometric mean and number of the pairs, if there are too few for a test.
    few: Option<(f64, usize)>,
    why: Option<String>,
    simulated: bool,
    left_out: usize,
    drifted: usize,
    stolen: usize,
}

/// The values measured at one point of a claim, by repeat.
#[derive(Default)]
struct Side<'a> {
    measured: BTreeMap<u32, Measured<'a>>,
    /// Repeats with a selected trial, valid or not.
    tried: BTreeSet<u32>,
}

/// The value that one trial measured.
struct Measured<'a> {
    of: &'a TrialResult,
    value: f64,
    /// See [`Metric::slack`].
    slack: f64,
    simulated: bool,
}

impl Claim {
    fn find(&self, results: &[TrialResult]) -> Found {
        let above = self.of_repeats(results, &self.above);
        let below = self.below.as_ref().map(|select| self.of_repeats(results, select));
        let (above, below) = match (above, below.transpose()) {
            (Ok(above), Ok(below)) => (above, below),
            (Err(why), _) | (_, Err(why)) => {
                return Found { why: Some(why), ..Found::default() };
            }
        };
        let (mut pairs, mut slack): (Vec<(f64, f64)>, f64) = (Vec::new(), 0.0);
        let mut remarks_of_pairs = Vec::new();
        for (repeat, one) in &above.measured {
            let other = below.as_ref().map(|below| {
                below.measured.get(repeat).filter(|other| stand_together(one.of, other.of))
            });
            match other {
                Some(None) => continue,
                Some(Some(other)) => {
                    pairs.push((one.value, other.value));
                    remarks_of_pairs.push([remarks(one.of), remarks(other.of)].concat());
                    slack = slack.max(one.slack + other.slack);
                }
                None => {
                    pairs.push((one.value, 1.0));
                    remarks_of_pairs.push(remarks(one.of));
                    slack = slack.max(one.slack);
                }
            }
        }
        let others = below.iter().flat_map(|below| &below.tried);
        let tried: BTreeSet<&u32> = above.tried.iter().chain(others).collect();
        let left_out = tried.len() - pairs.len();
        // A ratio with 0 means nothing, and without these pairs the ratio would cover successes
        // only.
        if pairs.iter().any(|(above, below)| *above <= 0.0 || *below <= 0.0) {
            let is_of_work = self.metric == Metric::Throughput;
            let what = if is_of_work { "completed nothing" } else { "measured 0" };
            let why = Some(format!("a trial {what}: no ratio"));
            return Found { why, left_out, ..Found::default() };
        }
        let why = match pairs.len() {
            0 => Some("no results".to_owned()),
            1 => Some("one pair of trials decides nothing".to_owned()),
            count if count < PAIRS_MIN => Some(format!("{count} pairs of trials decide nothing")),
            _ => None,
        };
        let logs = pairs.iter().map(|(above, below)| (above / below).ln()).sum::<f64>();
        let few = (1..PAIRS_MIN).contains(&pairs.len());
        let few = few.then(|| ((logs / pairs.len() as f64).exp(), pairs.len()));
        let simulated = above.measured.values().any(|one| one.simulated);
        let tested = Tested::of_bracketed(&pairs, self.threshold, slack);
        let [drifted, stolen] = [UNSTEADY, STOLEN]
            .map(|remark| remarks_of_pairs.iter().filter(|all| all.contains(&remark)).count());
        Found { tested, few, why, simulated, left_out, drifted, stolen }
    }

    /// The values of the trials that match `select`, by repeat. The error names two trials that
    /// match in the same repeat.
    fn of_repeats<'a>(
        &self,
        results: &'a [TrialResult],
        select: &Select,
    ) -> Result<Side<'a>, String> {
        let mut chosen: BTreeMap<u32, &TrialResult> = BTreeMap::new();
        let mut tried = BTreeSet::new();
        for result in results {
            let is_wanted = result.trial.experiment == self.experiment
                && has(&result.trial, &self.at)
                && has(&result.trial, select);
            if !is_wanted {
                continue;
            }
            tried.insert(result.trial.repeat);
            if !result.is_valid() {
                continue;
            }
            if let Some(other) = chosen.insert(result.trial.repeat, result) {
                let (one, two) = (&result.id, &other.id);
                let keys = differing(result, other).join(", ");
                return Err(format!(
                    "trials {one} and {two} are both selected: they differ in {keys}"
                ));
            }
        }
        let measured = |(repeat, result): (u32, &'a TrialResult)| {
            let value = self.metric.of(result)?;
            let (slack, simulated) = (self.metric.slack(result), result.provenance.simulated);
            Some((repeat, Measured { of: result, value, slack, simulated }))
        };
        Ok(Side { measured: chosen.into_iter().filter_map(measured).collect(), tried })
    }

    /// `among_all` holds the p value corrected for all claims, and the level at which this one is
    /// tested.
    fn verdict(&self, found: Found, among_all: Option<(f64, f64)>) -> Decided {
        let p = among_all.map(|(p, _)| p);
        let is_sure = p.is_some_and(|p| p < SIGNIFICANT);
        let is_right = |ratio: f64| match self.direction {
            Direction::AtLeast => ratio >= self.threshold,
            Direction::AtMost => ratio <= self.threshold,
        };
        let reaches =
            |ratio: f64| self.bound.is_some_and(|bound| (ratio / bound).ln().abs() <= REACHED.ln());
        let verdict = match found.tested {
            Some(tested) if is_sure && is_right(tested.ratio) && reaches(tested.ratio) => {
                Verdict::ReachesItsBound
            }
            Some(tested) if is_sure && is_right(tested.ratio) => Verdict::Holds,
            Some(_) if is_sure => Verdict::DoesNotHold,
            Some(_) | None => Verdict::Undecided,
        };
        let unsure = || "the interval, corrected for all claims, covers the threshold".to_owned();
        let why = found.why.or_else(|| (verdict == Verdict::Undecided).then(unsure));
        let side = match self.direction {
            Direction::AtLeast => "at least",
            Direction::AtMost => "at most",
        };
        Decided {
            id: self.id.clone(),
            claim: self.claim.clone(),
            source: self.source.clone(),
            experiment: self.experiment.clone(),
            verdict,
            check: self.check,
            bound: self.bound,
            ratio: found.tested.map(|tested| tested.ratio).or(found.few.map(|few| few.0)),
            interval: found.tested.and_then(|tested| tested.telling(ALONE)),
            corrected: found.tested.and_then(|tested| tested.telling(among_all?.1)),
            threshold: format!("{side} {}", self.threshold),
            p_holm: p,
            pairs: found.tested.map_or(found.few.map_or(0, |few| few.1), |t| t.pairs),
            left_out: found.left_out,
            drifted: found.drifted,
            stolen: found.stolen,
            why,
            simulated: found.simulated,
        }
    }
}

impl Decided {
    /// The measured ratio divided by the best that arithmetic allows.
    pub fn of_bound(&self) -> Option<f64> {
        Some(self.ratio? / self.bound?)
    }
}

/// Largest number of repeats that a check needs.
const CHECK_REPEATS: u32 = 5;
/// Largest factor between a ratio and its bound at which the ratio still reaches the bound: the
/// measured ratio includes headers and answers.
const REACHED: f64 = 1.1;
/// Probability that an interval for one claim alone misses the true ratio.
const ALONE: f64 = 0.05;

/// Parameters in which two trials differ.
fn differing(one: &TrialResult, two: &TrialResult) -> Vec<String> {
    let [one, two] = [one, two].map(|result| result.trial.config.parameters());
    one.into_iter().filter(|(key, value)| two.get(key) != Some(value)).map(|(key, _)| key).collect()
}

/// True if the trial has these parameters.
fn has(trial: &Trial, select: &Select) -> bool {
    let config = trial.config.parameters();
    select.iter().all(|(key, wanted)| {
        let wanted = serde_json::to_value(wanted).unwrap_or_default();
        let found = config.get(key).unwrap_or(&Value::Null);
        match (found.as_f64(), wanted.as_f64()) {
            (Some(found), Some(wanted)) => found.total_cmp(&wanted).is_eq(),
            (None, _) | (_, None) => *found == wanted,
        }
    })
}

#[cfg(test)]
mod tests;
