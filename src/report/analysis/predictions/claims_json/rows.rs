//! The released types of the rows of `claims.json`.

use crate::analysis::predictions::Outcome;
use serde::{Deserialize, Serialize};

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

/// A claim with its answer: a row of `claims.json`.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Answer {
    /// The claim, its numbers and its verdict.
    #[serde(flatten)]
    pub decided: Decided,
    /// How it has ended.
    pub outcome: Outcome,
    /// Its name for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The sentence of its answer, with `{}` in the place of the ratio.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<String>,
    /// The other store that it measures, with its version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub store: Option<String>,
    /// The number of its pairs with a trial that is beyond the bound of arithmetic, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub beyond_bound: Option<usize>,
    /// The time that an answer is expected to take, if the budget ran out before.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub more_seconds: Option<u64>,
    /// True if the run's profile does not ask it, so that it gets no repeats and is not shown.
    #[serde(rename = "aside", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_aside: bool,
}

impl Decided {
    /// The measured ratio divided by the best that arithmetic allows.
    pub fn of_bound(&self) -> Option<f64> {
        Some(self.ratio? / self.bound?)
    }

    /// The verdict as an outcome. It cannot tell that a ratio is near its threshold.
    pub(crate) const fn outcome(&self) -> Outcome {
        match self.verdict {
            Verdict::Holds => Outcome::Holds,
            Verdict::ReachesItsBound => Outcome::ReachesItsBound,
            Verdict::DoesNotHold => Outcome::DoesNotHold,
            Verdict::Undecided => Outcome::Undecided,
        }
    }
}

impl Verdict {
    pub(super) const fn from_outcome(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Holds => Self::Holds,
            Outcome::ReachesItsBound => Self::ReachesItsBound,
            Outcome::DoesNotHold => Self::DoesNotHold,
            Outcome::NearThreshold | Outcome::Undecided => Self::Undecided,
        }
    }
}
