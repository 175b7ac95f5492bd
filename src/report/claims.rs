//! Claims from `claims.toml` and their verdicts, decided from results alone.
//!
//! A claim compares a ratio of one metric at two points (or one number) with a threshold that was
//! committed before the run. A check is decided in the same way but is no finding: it tests that
//! the harness and the code do what arithmetic or their design predicts.
//!
//! Where the number of repeats is fixed, claims and checks are one family, whose p values are
//! corrected by Holm's method. Where the runner chooses it, [`crate::answer`] decides. A claim that
//! the trials do not decide is undecided, with the reason.

pub use super::claims_table::{TOO_FEW, markdown};

use super::baseline::ParameterValues;
use super::metric::Metric;
use super::paired::{PAIRS_MIN, SIGNIFICANT, Tested, holm, stand_together};
use super::remarks::{BEYOND_BOUND, STOLEN, UNSTEADY, remarks};
use super::result::TrialResult;
use distkv_experiment::Trial;
use distkv_experiment::trial::has_values;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use thiserror::Error;

/// The words that `claims.toml` has for a claim, beside those of its [`Claim`].
#[derive(Clone, Debug, Default, Deserialize)]
#[non_exhaustive]
pub struct Wording {
    /// The id of the claim.
    pub id: String,
    /// Its name for people.
    pub name: Option<String>,
    /// A sentence that tells what was measured, with `{}` in the place of the ratio.
    pub answer: Option<String>,
}

/// The wordings of claims by their ids.
pub type Wordings = BTreeMap<String, Wording>;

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
    /// Interval of the ratio that holds together with those of all other claims, at 95 %.
    pub corrected: Option<[f64; 2]>,
    /// Side and threshold in words: `at least 1.5`.
    pub threshold: String,
    /// The p value, corrected over all claims; None if the runner chose the number of pairs.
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
    /// The problem and its place.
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

    /// Like [`Self::parse`], and also returns the wordings of the claims.
    pub(crate) fn parse_named(file: &str, text: &str) -> Result<(Self, Wordings), ClaimsFileError> {
        let wrong = |reason| ClaimsFileError { file: file.to_owned(), reason };
        let blocks: ClaimsFile = toml::from_str(text).map_err(|error| wrong(error.to_string()))?;
        let (claims, named): (_, Vec<_>) = blocks.claims.into_iter().map(ClaimBlock::split).unzip();
        let read = Self { claims };
        let has_no_size =
            |claim: &&Claim| claim.bound.is_some_and(|bound| bound.is_nan() || bound <= 0.0);
        if let Some(Claim { id, .. }) = read.claims.iter().find(has_no_size) {
            return Err(wrong(format!("{id}: bound must be above 0")));
        }
        let wordings = named.into_iter().map(|one| (one.id.clone(), one));
        let wordings: Wordings = wordings.collect();
        let has_no_place =
            |one: &&Wording| one.answer.as_ref().is_some_and(|answer| !answer.contains("{}"));
        if let Some(Wording { id, .. }) = wordings.values().find(has_no_place) {
            return Err(wrong(format!("{id}: answer needs {{}} where the ratio is to stand")));
        }
        Ok((read, wordings))
    }

    /// True if a claim needs this trial. Checks are simple enough to need only the first
    /// `CHECK_REPEATS` repeats of each point.
    pub fn need(&self, trial: &Trial) -> bool {
        let needs = |claim: &Claim| {
            let is_wanted = !claim.check || trial.repeat < CHECK_REPEATS;
            is_wanted && claim.is_about(trial)
        };
        self.claims.iter().any(needs)
    }

    /// Decides all claims together, from trials whose number was fixed before they ran.
    pub fn decide(&self, results: &[TrialResult]) -> Vec<Decided> {
        self.decide_fixed(&self.find(results), |_| true)
    }

    /// What the results say about each claim.
    pub(crate) fn find<'a>(&self, results: &'a [TrialResult]) -> Vec<Found<'a>> {
        let rows: Vec<_> =
            results.iter().map(|one| (one, one.trial.parameters().by_name())).collect();
        self.claims.iter().map(|claim| claim.find(&rows)).collect()
    }

    /// The verdicts by Student's t, which hold for the claims whose number of pairs `is_fixed`.
    pub(crate) fn decide_fixed(
        &self,
        found: &[Found<'_>],
        is_fixed: impl Fn(&Claim) -> bool,
    ) -> Vec<Decided> {
        let all = || self.claims.iter().zip(found);
        // Claims without a test belong to the family too, with p = 1. Otherwise a run with fewer
        // trials would decide more.
        let ps = all().map(|(claim, found)| found.tested.filter(|_| is_fixed(claim)));
        let ps: Vec<f64> = ps.map(|tested| tested.map_or(1.0, |tested| tested.p)).collect();
        let decide = |((claim, found), p): ((&Claim, &Found<'_>), f64)| {
            let interval = |alpha: f64| found.tested?.telling(alpha);
            let intervals = [ALONE, SIGNIFICANT / ps.len() as f64].map(interval);
            let p_holm = found.tested.map(|_| p);
            Decided { p_holm, ..claim.verdict(found, p < SIGNIFICANT, intervals) }
        };
        all().zip(holm(&ps)).map(decide).collect()
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClaimsFile {
    claims: Vec<ClaimBlock>,
}

/// A claim as its file has it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClaimBlock {
    id: String,
    name: Option<String>,
    claim: String,
    answer: Option<String>,
    source: String,
    experiment: String,
    metric: Metric,
    #[serde(default)]
    at: Select,
    above: Select,
    below: Option<Select>,
    direction: Direction,
    threshold: f64,
    #[serde(default)]
    check: bool,
    bound: Option<f64>,
}

impl ClaimBlock {
    fn split(self) -> (Claim, Wording) {
        let claim = Claim {
            id: self.id.clone(),
            claim: self.claim,
            source: self.source,
            experiment: self.experiment,
            metric: self.metric,
            at: self.at,
            above: self.above,
            below: self.below,
            direction: self.direction,
            threshold: self.threshold,
            check: self.check,
            bound: self.bound,
        };
        (claim, Wording { id: self.id, name: self.name, answer: self.answer })
    }
}

/// What the results say about a claim, before the correction for all claims.
#[derive(Default)]
pub(crate) struct Found<'a> {
    pub tested: Option<Tested>,
    /// Geometric mean and number of the pairs, if there are too few for a test.
    few: Option<(f64, usize)>,
    why: Option<String>,
    /// True if no further pair could lead to a test.
    pub is_hopeless: bool,
    /// A trial of each of the claim's points that has one, valid or not.
    pub points: Vec<&'a TrialResult>,
    simulated: bool,
    left_out: usize,
    /// Those of the repeats left out in which one side was not run at all.
    pub one_sided: usize,
    drifted: usize,
    stolen: usize,
    /// The pairs with a trial that is beyond its bound.
    pub beyond: usize,
}

/// A result with its parameters.
type Row<'a> = (&'a TrialResult, ParameterValues);

/// The values measured at one point of a claim, by repeat.
#[derive(Default)]
struct Side<'a> {
    measured: BTreeMap<u32, Measured<'a>>,
    /// The selected trials by repeat, valid or not.
    tried: BTreeMap<u32, &'a TrialResult>,
}

/// The value that one trial measured.
struct Measured<'a> {
    result: &'a TrialResult,
    value: f64,
    /// See [`Metric::slack`].
    systematic_error: f64,
    simulated: bool,
}

impl Claim {
    /// The parameters that select each of its points.
    pub(crate) fn sides(&self) -> Vec<Select> {
        let sides = [&self.above].into_iter().chain(&self.below);
        sides
            .map(|side| self.at.iter().chain(side).map(|(k, v)| (k.clone(), v.clone())).collect())
            .collect()
    }

    /// True if the trial is of one of its points.
    fn is_about(&self, trial: &Trial) -> bool {
        self.experiment == trial.experiment
            && self.sides().iter().any(|side| trial.parameters().has(side))
    }

    fn find<'a>(&self, results: &[Row<'a>]) -> Found<'a> {
        let above = self.of_repeats(results, &self.above);
        let below = self.below.as_ref().map(|select| self.of_repeats(results, select));
        let (above, below) = match (above, below.transpose()) {
            (Ok(above), Ok(below)) => (above, below),
            (Err(why), _) | (_, Err(why)) => {
                return Found { why: Some(why), is_hopeless: true, ..Found::default() };
            }
        };
        let (mut pairs, mut systematic_error): (Vec<(f64, f64)>, f64) = (Vec::new(), 0.0);
        let mut remarks_of_pairs = Vec::new();
        for (repeat, one) in &above.measured {
            let other = below.as_ref().map(|below| {
                below.measured.get(repeat).filter(|other| stand_together(one.result, other.result))
            });
            match other {
                Some(None) => continue,
                Some(Some(other)) => {
                    pairs.push((one.value, other.value));
                    remarks_of_pairs.push([remarks(one.result), remarks(other.result)].concat());
                    systematic_error =
                        systematic_error.max(one.systematic_error + other.systematic_error);
                }
                None => {
                    pairs.push((one.value, 1.0));
                    remarks_of_pairs.push(remarks(one.result));
                    systematic_error = systematic_error.max(one.systematic_error);
                }
            }
        }
        let sides = || [&above].into_iter().chain(&below).map(|side| &side.tried);
        let tried: BTreeSet<&u32> = sides().flat_map(BTreeMap::keys).collect();
        let points = sides().filter_map(|tried| tried.values().next().copied()).collect();
        let left_out = tried.len() - pairs.len();
        let one_sided =
            tried.iter().filter(|at| sides().any(|side| !side.contains_key(at))).count();
        // A ratio with 0 means nothing, and without these pairs the ratio would cover successes
        // only.
        if pairs.iter().any(|(above, below)| *above <= 0.0 || *below <= 0.0) {
            let is_of_work = [Metric::Throughput, crate::peak::metric()].contains(&self.metric);
            let what = if is_of_work { "completed nothing" } else { "measured 0" };
            let why = Some(format!("a trial {what}: no ratio"));
            return Found {
                why,
                left_out,
                one_sided,
                points,
                is_hopeless: true,
                ..Found::default()
            };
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
        let tested = Tested::of_bracketed(&pairs, self.threshold, systematic_error);
        let [drifted, stolen, beyond] = [UNSTEADY, STOLEN, BEYOND_BOUND]
            .map(|remark| remarks_of_pairs.iter().filter(|all| all.contains(&remark)).count());
        // Valid trials without the metric stay without it.
        let has_metric = |side: &Side<'_>| {
            !side.measured.is_empty() || !side.tried.values().any(|result| result.is_valid())
        };
        let is_hopeless =
            self.threshold <= 0.0 || ![&above].into_iter().chain(&below).all(has_metric);
        Found {
            tested,
            few,
            why,
            is_hopeless,
            points,
            simulated,
            left_out,
            one_sided,
            drifted,
            stolen,
            beyond,
        }
    }

    /// The values of the trials that match `select`, by repeat. The error names two trials that
    /// match in the same repeat.
    fn of_repeats<'a>(&self, results: &[Row<'a>], select: &Select) -> Result<Side<'a>, String> {
        let mut chosen: BTreeMap<u32, &TrialResult> = BTreeMap::new();
        let mut tried = BTreeMap::new();
        for (result, parameters) in results {
            let is_wanted = result.trial.experiment == self.experiment
                && has_values(parameters, &self.at)
                && has_values(parameters, select);
            if !is_wanted {
                continue;
            }
            tried.insert(result.trial.repeat, *result);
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
            let value = self.metric.known_of(result)?;
            let (systematic_error, simulated) =
                (self.metric.slack(result), result.provenance.simulated);
            Some((repeat, Measured { result, value, systematic_error, simulated }))
        };
        Ok(Side { measured: chosen.into_iter().filter_map(measured).collect(), tried })
    }

    /// The verdict, where `is_sure` says that a test has told the ratio from the threshold. The
    /// intervals are that of the claim alone, and that among all claims.
    pub(crate) fn verdict(
        &self,
        found: &Found<'_>,
        is_sure: bool,
        [interval, corrected]: [Option<[f64; 2]>; 2],
    ) -> Decided {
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
        let why = found.why.clone().or_else(|| (verdict == Verdict::Undecided).then(unsure));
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
            interval,
            corrected,
            threshold: format!("{side} {}", self.threshold),
            p_holm: None,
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
pub(crate) const ALONE: f64 = 0.05;

/// Parameters in which two trials differ.
fn differing(one: &TrialResult, two: &TrialResult) -> Vec<String> {
    let [one, two] = [one, two].map(|result| result.trial.parameters().by_name());
    one.into_iter().filter(|(key, value)| two.get(key) != Some(value)).map(|(key, _)| key).collect()
}

#[cfg(test)]
mod tests;
