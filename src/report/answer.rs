//! Decides every claim of a run: it holds, it does not, or its ratio is near its threshold.
//!
//! Where the runner chooses the number of pairs, a confidence sequence decides, which allows it to
//! stop at any time. The interval of each of c claims has alpha = 0.05 / c (Bonferroni's
//! correction), so that all intervals hold together. Checks are corrected as a separate family.
//! Each family consists of all its entries in the file of claims, so that no verdict depends on
//! what else was run.

use crate::claims::{ALONE, Claim, Claims, Decided, Found, Verdict, Wordings};
use crate::data::store_name;
use crate::paired::{SIGNIFICANT, is_informative};
use crate::result::TrialResult;
use crate::sequential::{Known, Sequence};
use distkv_experiment::Parameters;
use distkv_experiment::effort::{Effort, Efforts, budget_text};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How a claim has ended, in the order of a tally.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Outcome {
    /// As [`Verdict::Holds`].
    Holds,
    /// As [`Verdict::ReachesItsBound`].
    ReachesItsBound,
    /// As [`Verdict::DoesNotHold`].
    DoesNotHold,
    /// The interval includes the threshold, and has the wanted precision. The verdict is
    /// [`Verdict::Undecided`].
    NearThreshold,
    /// The trials so far give no answer.
    Undecided,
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
    pub(crate) is_aside: bool,
    /// The points and the number of further pairs for which that time is needed.
    #[serde(skip)]
    pub(crate) more: Option<(Vec<Parameters>, usize)>,
}

impl Claims {
    /// Answers all claims. None stands for one whose experiment chose its repeats without its points.
    pub(crate) fn answer(
        &self,
        results: &[TrialResult],
        efforts: &Efforts,
        wordings: &Wordings,
    ) -> Vec<Option<Answer>> {
        let found = self.find(results);
        let fixed =
            self.decide_fixed(&found, |claim| efforts.precision(&claim.experiment).is_none());
        let answer = |((claim, found), fixed): ((&Claim, &Found<'_>), Decided)| {
            let wording = wordings.get(&claim.id).cloned().unwrap_or_default();
            let asked = efforts.0.get(&claim.experiment).and_then(|effort| effort.claims.as_ref());
            let is_it = |name: &String| *name == claim.id || Some(name) == wording.name.as_ref();
            let mut answer = Answer {
                is_aside: asked.is_some_and(|names| !names.iter().any(is_it)),
                outcome: outcome_of(fixed.verdict),
                decided: fixed,
                name: wording.name,
                answer: wording.answer,
                store: found.points.iter().find_map(|result| store_name(result)),
                beyond_bound: Some(found.beyond).filter(|pairs| *pairs > 0),
                more_seconds: None,
                more: None,
            };
            let Some(precision) = efforts.precision(&claim.experiment) else { return Some(answer) };
            let family = self.claims.iter().filter(|other| other.check == claim.check).count();
            let alpha = SIGNIFICANT / family as f64;
            let sequence = Sequence { threshold: claim.threshold, alpha, precision };
            answer.decide_by(&sequence, claim, found, &efforts.0[&claim.experiment]);
            (found.is_hopeless || found.points.len() == claim.sides().len()).then_some(answer)
        };
        self.claims.iter().zip(&found).zip(fixed).map(answer).collect()
    }
}

impl Answer {
    fn decide_by(
        &mut self,
        sequence: &Sequence,
        claim: &Claim,
        found: &Found<'_>,
        effort: &Effort,
    ) {
        let known = found.tested.map_or(Known::Open, |tested| sequence.known(&tested));
        let interval = |alpha: f64| found.tested?.sequential(alpha).filter(is_informative);
        self.decided =
            claim.verdict(found, known == Known::Apart, [ALONE, sequence.alpha].map(interval));
        // The runner repeats a point without this partner for the sake of other claims.
        self.decided.left_out -= found.one_sided;
        self.outcome = outcome_of(self.decided.verdict);
        if known == Known::Near {
            let percent = (sequence.precision * 1e3).round() / 10.0;
            self.outcome = Outcome::NearThreshold;
            self.decided.why = Some(format!("near the threshold, and known to within {percent} %"));
        } else if known == Known::Open && !found.is_hopeless {
            let points: Vec<Parameters> =
                found.points.iter().map(|result| result.trial.parameters()).collect();
            let pairs = sequence.more_pairs(found.tested.as_ref(), self.decided.pairs);
            let pair = effort.forecast(Parameters::time_together(&points, true));
            let time = Duration::from_secs(pair.mul_f64(pairs as f64).as_secs() + 1);
            self.more_seconds = Some(time.as_secs());
            self.more = Some((points, pairs));
            if self.decided.pairs > 0 {
                self.decided.why = Some(format!("it needs about {} more", budget_text(time)));
            }
        }
    }
}

pub(crate) const fn outcome_of(verdict: Verdict) -> Outcome {
    match verdict {
        Verdict::Holds => Outcome::Holds,
        Verdict::ReachesItsBound => Outcome::ReachesItsBound,
        Verdict::DoesNotHold => Outcome::DoesNotHold,
        Verdict::Undecided => Outcome::Undecided,
    }
}
