//! Collects the pairs of trials that bear on one claim, and tests their ratio.

use super::reason::AmbiguousSelection;
use super::{Claim, PairCounts, Reason};
use crate::comparisons::paired_trials;
use crate::points::{Point, PointTable};
use crate::statistics::paired::{PAIRS_MIN, Tested};
use crate::trials::{Note, Trial, peak_metric};
use distkv_experiment::has_values;
use distkv_experiment::metric::Metric;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// What the trials say about a claim, before the correction for all claims.
#[derive(Default)]
pub struct Evidence<'a> {
    /// A trial of each of the claim's points that has one, valid or not.
    pub points: Vec<&'a Trial>,
    pub(super) tested: Option<Tested>,
    /// The geometric mean over the pairs, even if they are too few for a test.
    pub(super) ratio: Option<f64>,
    pub(super) pairs: PairCounts,
    /// The number of repeats that are left out because one side was not run at all.
    pub(super) one_sided: usize,
    /// The reason why there is no test.
    pub(super) reason: Option<Reason>,
    /// True if no further pair could lead to a test.
    pub(super) is_hopeless: bool,
    pub(super) is_simulated: bool,
}

/// The values that a pair of trials has measured. A claim about a single number has no second trial.
struct Pair<'a> {
    trials: Vec<&'a Trial>,
    above: f64,
    below: f64,
}

impl<'a> Evidence<'a> {
    pub fn new(claim: &Claim, table: &PointTable<'a>) -> Self {
        Self::collect(claim, table).unwrap_or_else(|twins| Self {
            reason: Some(Reason::Ambiguous(ambiguity(twins))),
            is_hopeless: true,
            ..Self::default()
        })
    }

    /// True if every point of `claim` has a trial.
    pub fn has_all_points(&self, claim: &Claim) -> bool {
        self.points.len() == claim.sides().len()
    }

    fn collect(claim: &Claim, table: &PointTable<'a>) -> Result<Self, [&'a Trial; 2]> {
        let mut sides = Vec::new();
        for select in std::iter::once(&claim.above).chain(&claim.below) {
            let mut points = table.of(&claim.experiment);
            points.retain(|point| {
                has_values(point.values(), &claim.at) && has_values(point.values(), select)
            });
            let selected: Vec<_> = points.into_iter().map(Cow::Borrowed).collect();
            sides.push((!selected.is_empty()).then(|| Point::merged(selected)).transpose()?);
        }
        let sides: Vec<Option<&Point<'a>>> = sides.iter().map(Option::as_deref).collect();
        let pairs = form_pairs(&sides, &claim.metric);
        let mut evidence = Self::from_coverage(&sides, pairs.len());

        // A ratio with 0 means nothing, and without these pairs the ratio would cover successes
        // only.
        if pairs.iter().any(|pair| pair.above <= 0.0 || pair.below <= 0.0) {
            let is_throughput = claim.metric == Metric::Throughput || claim.metric == peak_metric();
            evidence.reason =
                Some(if is_throughput { Reason::NothingCompleted } else { Reason::MeasuredZero });
            evidence.is_hopeless = true;
            return Ok(evidence);
        }

        evidence.test(&pairs, claim);
        let count_with = |remark| pairs.iter().filter(|pair| pair.has_remark(remark)).count();
        evidence.pairs.drifted = count_with(Note::UNSTEADY);
        evidence.pairs.stolen = count_with(Note::STOLEN);
        evidence.pairs.beyond_bound = count_with(Note::BEYOND_BOUND);
        let has_metric =
            |point: &Point<'_>| known_values(point, &claim.metric).iter().any(Option::is_some);
        evidence.is_simulated =
            sides[0].is_some_and(|above| above.is_simulated() && has_metric(above));
        // Further trials would lack the metric too.
        let lacks_metric = |point: &&Point<'_>| !point.trials.is_empty() && !has_metric(point);
        evidence.is_hopeless = claim.threshold <= 0.0 || sides.iter().flatten().any(lacks_metric);
        Ok(evidence)
    }

    /// Evidence that says only which points and repeats were run.
    fn from_coverage(sides: &[Option<&Point<'a>>], pair_count: usize) -> Self {
        let repeats_of = |side: &Option<&Point<'_>>| -> BTreeSet<u32> {
            side.iter().flat_map(|point| point.all_trials()).map(Trial::repeat).collect()
        };
        let tried: Vec<BTreeSet<u32>> = sides.iter().map(repeats_of).collect();
        let repeats: BTreeSet<&u32> = tried.iter().flatten().collect();
        let is_one_sided = |repeat: &u32| tried.iter().any(|side| !side.contains(repeat));
        let earliest = |point: &&Point<'a>| point.all_trials().min_by_key(|trial| trial.repeat());
        Self {
            points: sides.iter().flatten().filter_map(earliest).collect(),
            pairs: PairCounts { left_out: repeats.len() - pair_count, ..PairCounts::default() },
            one_sided: repeats.iter().filter(|repeat| is_one_sided(repeat)).count(),
            ..Self::default()
        }
    }

    /// Estimates the ratio, and tests it against the threshold if there are enough pairs.
    fn test(&mut self, pairs: &[Pair<'_>], claim: &Claim) {
        let values: Vec<(f64, f64)> = pairs.iter().map(|pair| (pair.above, pair.below)).collect();
        let error = |pair: &Pair<'_>| {
            pair.trials.iter().map(|trial| claim.metric.slack(trial.result())).sum()
        };
        let systematic_error = pairs.iter().map(error).fold(0.0, f64::max);
        self.tested = Tested::of(&values, claim.threshold, systematic_error);
        if let Some(tested) = self.tested {
            self.ratio = Some(tested.ratio);
            self.pairs.used = tested.pairs;
        } else if values.is_empty() {
            self.reason = Some(Reason::NoResults);
        } else if values.len() < PAIRS_MIN {
            let log_sum: f64 = values.iter().map(|(above, below)| (above / below).ln()).sum();
            self.ratio = Some((log_sum / values.len() as f64).exp());
            self.pairs.used = values.len();
            self.reason = Some(Reason::TooFewPairs(values.len()));
        }
    }
}

impl Pair<'_> {
    fn has_remark(&self, remark: Note) -> bool {
        self.trials.iter().any(|trial| trial.has_remark(remark))
    }
}

/// The value of each valid trial, unless it is a percentile of too few operations.
fn known_values(point: &Point<'_>, metric: &Metric) -> Vec<Option<f64>> {
    let measured = point.measured(metric);
    let is_known = |trial: &Trial| !measured.is_pooled || !metric.lacks_operations(trial.result());
    let values = point.trials.iter().zip(&measured.values);
    values.map(|(trial, value)| value.filter(|_| is_known(trial))).collect()
}

/// `sides` has the point of the numerator and of any denominator, if they were run.
fn form_pairs<'a>(sides: &[Option<&Point<'a>>], metric: &Metric) -> Vec<Pair<'a>> {
    match *sides {
        [Some(point)] => {
            let values = point.trials.iter().zip(known_values(point, metric));
            let single = |(&trial, value): (&&'a Trial, Option<f64>)| {
                Some(Pair { trials: vec![trial], above: value?, below: 1.0 })
            };
            values.filter_map(single).collect()
        }
        [Some(above), Some(below)] => {
            let [ours, theirs] = [above, below].map(|point| known_values(point, metric));
            let pair = |(own, other): (usize, usize)| {
                let trials = vec![above.trials[own], below.trials[other]];
                Some(Pair { trials, above: ours[own]?, below: theirs[other]? })
            };
            paired_trials(above, below).into_iter().filter_map(pair).collect()
        }
        _ => Vec::new(),
    }
}

fn ambiguity([other, trial]: [&Trial; 2]) -> AmbiguousSelection {
    let differing =
        trial.values().iter().filter(|(key, value)| other.values().get(*key) != Some(value));
    AmbiguousSelection {
        trial_id: trial.result().id.clone(),
        other_id: other.result().id.clone(),
        differing: differing.map(|(key, _)| key.clone()).collect(),
    }
}
