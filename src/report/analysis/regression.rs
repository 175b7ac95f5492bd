//! The comparison of two runs, point by point.
//!
//! A point is a configuration without its seed; trials of one repeat are paired. All points are one
//! family for Holm's correction. A difference below the threshold counts as equal, whatever its p
//! value.

use crate::comparisons::Ratio;
use crate::format::Bounded;
use crate::points::{Cost, Point, PointTable};
use crate::statistics::paired::{PAIRS_MIN, SIGNIFICANT, Tested, holm};
use crate::trials::Trial;
use distkv_experiment::Parameters;
use distkv_experiment::metric::Metric;
use distkv_experiment::stats::{Estimate, median};
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// The comparison of two runs at one point that both contain.
#[derive(Clone, Debug, Serialize)]
pub struct Compared {
    /// The experiment, and the parameters that differ from their defaults.
    pub point: String,
    /// The experiment, and the parameters that tell the point from its others.
    #[serde(skip)]
    pub short_name: String,
    /// The second run over the first. It has no interval if there are fewer than three pairs, or if
    /// the limits would differ by a factor of more than 100.
    #[serde(flatten, serialize_with = "serialize_ratio")]
    pub(crate) ratio: Ratio,
    /// The p-value after Holm's correction over all points.
    pub p_holm: Option<f64>,
    /// The verdict on the second run relative to the first.
    pub verdict: CompareVerdict,
    /// The cost of an operation in the first and in the second run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cost: Option<[Cost; 2]>,
}

/// The verdict on the second run, relative to the first, at one point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CompareVerdict {
    /// Significantly better, and by more than the threshold.
    Better,
    /// Significantly worse, and by more than the threshold.
    Worse,
    /// The entire confidence interval lies within the threshold.
    Equal,
    /// The data supports none of the other verdicts.
    Undecided,
}

/// What two runs are compared by.
#[derive(Clone, Copy, Debug)]
pub struct Criterion<'a> {
    /// The metric that is compared.
    pub metric: &'a Metric,
    /// True if higher values of the metric are better.
    pub is_more_better: bool,
    /// The difference below which runs are equal, as a share: 0.05 for five percent.
    pub threshold: f64,
}

/// The result of comparing two runs.
#[derive(Clone, Debug)]
pub struct RunComparison {
    /// The points that both runs have.
    pub compared: Vec<Compared>,
    /// The short names of the points that only the first run has, by experiment.
    pub missing: BTreeMap<String, Vec<String>>,
    /// The difference below which runs are equal, as a share.
    pub threshold: f64,
}

/// A point of one run, with what names it in both runs.
struct Named<'a> {
    experiment: &'a str,
    parameters: ParameterTexts,
    point: &'a Point<'a>,
}

/// The change at a point of both runs, before all p values are corrected together.
struct Change {
    point: String,
    short_name: String,
    /// It stands for the ratio if there are too few pairs for a test.
    median_ratio: f64,
    pair_count: usize,
    has_same_trials: bool,
    /// Some if every pair rises from 0, or every pair falls to 0.
    step_at_zero: Option<Direction>,
    tested: Option<Tested>,
    cost: Option<[Cost; 2]>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Up,
    Down,
}

impl RunComparison {
    /// Compares every point that the runs `first` and `second` both have.
    ///
    /// `again` is a second run of the first binary, and may be empty. The difference between the
    /// two runs of that binary shows how much the machine itself may have changed between runs,
    /// which repeats within a run cannot show.
    ///
    /// `renamed` has the present ids of those experiments of `first` that had another one.
    pub(crate) fn new(
        [first, second, again]: [&PointTable<'_>; 3],
        renamed: &BTreeMap<String, String>,
        criterion: Criterion<'_>,
    ) -> Self {
        let [first, second, again] =
            [first, second, again].map(|table| named_points(table, renamed));
        let metric = criterion.metric;
        let short_names = short_names(first.iter().chain(&second));
        let mut changes = Vec::new();
        let mut missing: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (name, before) in &first {
            if known_values(before.point, metric).is_empty() {
                continue;
            }
            let drift =
                again.get(name).map_or(0.0, |again| drift(before.point, again.point, metric));
            let short_name = &short_names[name.as_str()];
            let change = |after: &Named<'_>| {
                Change::new([name, short_name], [before.point, after.point], metric, drift)
            };
            match second.get(name).and_then(change) {
                Some(change) => changes.push(change),
                None => missing
                    .entry(before.experiment.to_owned())
                    .or_default()
                    .push(short_name.clone()),
            }
        }
        let p_values: Vec<f64> =
            changes.iter().filter_map(|change| Some(change.tested?.p)).collect();
        let mut corrected = holm(&p_values).into_iter();
        let mut compared = Vec::new();
        for change in changes {
            let p_holm = if change.tested.is_some() { corrected.next() } else { None };
            compared.push(change.judge(p_holm, criterion));
        }
        Self { compared, missing, threshold: criterion.threshold }
    }

    /// The number of points with this verdict.
    pub fn count(&self, verdict: CompareVerdict) -> usize {
        self.compared.iter().filter(|point| point.verdict == verdict).count()
    }

    /// The number of points that only the first run has.
    pub fn missing_count(&self) -> usize {
        self.missing.values().map(Vec::len).sum()
    }

    /// True if some point has enough trials for a verdict.
    pub fn has_intervals(&self) -> bool {
        self.compared.iter().any(|point| point.interval().is_some())
    }

    /// True if `point` is worse or better, or is undecided although its ratio is beyond the threshold
    /// and no interval puts it down to noise.
    pub(crate) fn has_changed(&self, point: &Compared) -> bool {
        match point.verdict {
            CompareVerdict::Better | CompareVerdict::Worse => true,
            CompareVerdict::Equal => false,
            CompareVerdict::Undecided => {
                point.ratio.value().ln().abs() > self.threshold.ln_1p() && !point.ratio.may_be_one()
            }
        }
    }
}

impl Compared {
    /// The 95 % confidence interval of its ratio.
    pub(crate) fn interval(&self) -> Option<[f64; 2]> {
        interval(&self.ratio)
    }
}

fn interval(Ratio { estimate, .. }: &Ratio) -> Option<[f64; 2]> {
    Some([estimate.low?, estimate.high?])
}

fn serialize_ratio<S: Serializer>(ratio: &Ratio, to: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Fields {
        ratio: f64,
        interval: Option<[f64; 2]>,
    }
    Fields { ratio: ratio.value(), interval: interval(ratio) }.serialize(to)
}

impl Change {
    /// None if the two runs have no repeat of the point in common.
    fn new(
        [name, short_name]: [&str; 2],
        [before, after]: [&Point<'_>; 2],
        metric: &Metric,
        drift: f64,
    ) -> Option<Self> {
        let mut pairs = Vec::new();
        let mut systematic_error: f64 = 0.0;
        let mut has_same_trials = true;
        for [(old_trial, old), (new_trial, new)] in paired(before, after, metric) {
            // Two values of 0 are equal.
            pairs.push(if new == 0.0 && old == 0.0 { (1.0, 1.0) } else { (new, old) });
            let slack = metric.slack(old_trial.result()) + metric.slack(new_trial.result());
            systematic_error = systematic_error.max(slack);
            has_same_trials = has_same_trials && new_trial.result() == old_trial.result();
        }
        let ratios: Vec<f64> = pairs.iter().map(|(new, old)| new / old).collect();
        let costs = before.cost().zip(after.cost());
        Some(Self {
            point: name.to_owned(),
            short_name: short_name.to_owned(),
            median_ratio: median(&ratios).or_else(|| ratios.first().copied())?,
            pair_count: pairs.len(),
            has_same_trials,
            step_at_zero: step_at_zero(&pairs),
            tested: Tested::of(&pairs, 1.0, systematic_error + drift),
            cost: costs.map(|(before, after)| [before, after]),
        })
    }

    fn judge(self, p_holm: Option<f64>, criterion: Criterion<'_>) -> Compared {
        let interval = if self.has_same_trials {
            Some([1.0, 1.0])
        } else {
            self.tested.and_then(|tested| tested.telling(0.05))
        };
        let estimate = Estimate {
            median: self.tested.map_or(self.median_ratio, |tested| tested.ratio),
            low: interval.map(|[low, _]| low),
            high: interval.map(|[_, high]| high),
            trials: self.pair_count,
        };
        Compared {
            ratio: Ratio { estimate, bounded: Bounded::Exact },
            p_holm,
            verdict: self.verdict(p_holm, criterion),
            cost: self.cost,
            point: self.point,
            short_name: self.short_name,
        }
    }

    fn verdict(&self, p_holm: Option<f64>, criterion: Criterion<'_>) -> CompareVerdict {
        let upper = 1.0 + criterion.threshold;
        let lower = 1.0 / upper;
        let is_within = |ratio: f64| (lower..=upper).contains(&ratio);
        // If both runs have the same trials, nothing is uncertain.
        if self.has_same_trials && is_within(1.0) {
            return CompareVerdict::Equal;
        }
        let Some(Tested { ratio, low, high, .. }) = self.tested else {
            return self
                .step_at_zero
                .map_or(CompareVerdict::Undecided, |step| criterion.rate(step));
        };
        let is_significant = p_holm.is_some_and(|p| p < SIGNIFICANT);
        if is_within(low) && is_within(high) {
            CompareVerdict::Equal
        } else if is_significant && (low > upper || high < lower) {
            criterion.rate(if ratio > 1.0 { Direction::Up } else { Direction::Down })
        } else {
            CompareVerdict::Undecided
        }
    }
}

impl Criterion<'_> {
    /// The verdict on a change that is certain.
    const fn rate(self, direction: Direction) -> CompareVerdict {
        match (direction, self.is_more_better) {
            (Direction::Up, true) | (Direction::Down, false) => CompareVerdict::Better,
            (Direction::Up, false) | (Direction::Down, true) => CompareVerdict::Worse,
        }
    }
}

/// A short name for each of the `points`, by its full name.
fn short_names<'a>(
    points: impl Iterator<Item = (&'a String, &'a Named<'a>)>,
) -> BTreeMap<&'a str, String> {
    let mut experiments: BTreeMap<&str, BTreeMap<&str, &ParameterTexts>> = BTreeMap::new();
    for (name, point) in points {
        experiments.entry(point.experiment).or_default().insert(name, &point.parameters);
    }
    let mut names = BTreeMap::new();
    for (experiment, points) in experiments {
        let keys = distinguishing_keys(&points.values().copied().collect::<Vec<_>>());
        for (full_name, texts) in points {
            let values = keys.iter().filter_map(|key| {
                let text = texts.get(*key)?.trim_matches('"');
                (!text.is_empty()).then(|| format!(" {key}={text}"))
            });
            names.insert(full_name, experiment.to_owned() + &values.collect::<String>());
        }
    }
    names
}

/// The parameters that tell `points` apart, without those that follow from the ones before them.
fn distinguishing_keys<'a>(points: &[&'a ParameterTexts]) -> Vec<&'a str> {
    let changed = points.iter().flat_map(|texts| texts.keys().map(String::as_str));
    let mut keys: Vec<&str> = changed.collect::<BTreeSet<_>>().into_iter().collect();
    keys.retain(|key| points.iter().any(|texts| texts.get(*key) != points[0].get(*key)));
    keys.sort_by_key(|key| {
        let place = |list: &[&str]| list.iter().position(|listed| listed == key);
        (place(&LEADING_KEYS).unwrap_or(usize::MAX), place(&FITTED_KEYS))
    });
    let mut chosen = Vec::new();
    let mut told_apart = 1;
    for key in keys {
        chosen.push(key);
        let rows = points.iter().map(|texts| chosen.iter().map(|key| texts.get(*key)).collect());
        let count = rows.collect::<BTreeSet<Vec<_>>>().len();
        if count == told_apart {
            chosen.pop();
        }
        told_apart = count;
    }
    chosen
}

/// The parameters with which the name of a point begins.
const LEADING_KEYS: [&str; 6] = ["store", "policy", "code", "workload", "value_bytes", "rate_mbit"];
/// The parameters that files usually fit to the others.
const FITTED_KEYS: [&str; 7] =
    ["label", "clients", "records", "cache_bytes", "datagram_bytes", "duration_ms", "warmup_ms"];

/// The values of parameters as text, by their names.
type ParameterTexts = BTreeMap<String, String>;

/// The name of a point: its experiment, and the parameters that differ from their defaults.
fn point_name(experiment: &str, parameters: &ParameterTexts) -> String {
    static DEFAULTS: LazyLock<ParameterTexts> = LazyLock::new(|| Parameters::default().texts());
    let changed: Vec<String> = parameters
        .iter()
        .filter(|(key, text)| DEFAULTS.get(*key) != Some(text))
        .map(|(key, text)| format!("{key}={text}"))
        .collect();
    format!("{experiment} {}", changed.join(" "))
}

/// The points of a run, by their names. These leave out the costs of a simulation, so that runs with
/// different calibrations can be compared.
fn named_points<'a>(
    table: &'a PointTable<'a>,
    renamed: &'a BTreeMap<String, String>,
) -> BTreeMap<String, Named<'a>> {
    let named = |point: &'a Point<'a>| {
        let id = point.first_trial().experiment();
        let experiment = renamed.get(id).map_or(id, String::as_str);
        let parameters = point.parameters().texts();
        (point_name(experiment, &parameters), Named { experiment, parameters, point })
    };
    table.all().filter(|point| !point.trials.is_empty()).map(named).collect()
}

/// The trials of `point` that have enough operations for `metric`, with their values, by repeat.
fn known_values<'a>(point: &Point<'a>, metric: &Metric) -> BTreeMap<u32, (&'a Trial, f64)> {
    let measured = point.measured(metric);
    let values = point.trials.iter().zip(&measured.values);
    values
        .filter(|(trial, _)| !metric.lacks_operations(trial.result()))
        .filter_map(|(trial, value)| Some((trial.repeat(), (*trial, (*value)?))))
        .collect()
}

/// The trials of each repeat that a point has in both runs. Unlike the pairs within one run, these
/// may be of different builds.
fn paired<'a>(
    first: &Point<'a>,
    second: &Point<'a>,
    metric: &Metric,
) -> Vec<[(&'a Trial, f64); 2]> {
    let earlier = known_values(first, metric);
    let later = known_values(second, metric).into_iter();
    later.filter_map(|(repeat, later)| Some([*earlier.get(&repeat)?, later])).collect()
}

/// The mean ratio of two runs of one binary, as the absolute value of its logarithm.
fn drift(first: &Point<'_>, again: &Point<'_>, metric: &Metric) -> f64 {
    let pairs = paired(first, again, metric).into_iter();
    let ratios = pairs.map(|[(_, original), (_, repeated)]| repeated / original);
    let logarithms: Vec<f64> = ratios.map(f64::ln).filter(|log| log.is_finite()).collect();
    (logarithms.iter().sum::<f64>() / (logarithms.len() as f64).max(1.0)).abs()
}

/// A change from 0 or to 0 has no ratio to test, but is certain if there are enough `pairs` of a
/// new and an old value, and all of them show it.
fn step_at_zero(pairs: &[(f64, f64)]) -> Option<Direction> {
    if pairs.len() < PAIRS_MIN {
        None
    } else if pairs.iter().all(|&(new, old)| new > 0.0 && old <= 0.0) {
        Some(Direction::Up)
    } else if pairs.iter().all(|&(new, old)| new <= 0.0 && old > 0.0) {
        Some(Direction::Down)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::sample::sample;
    use distkv_experiment::{TrialKind, TrialResult};

    const THROUGHPUT: Criterion<'static> =
        Criterion { metric: &Metric::Throughput, is_more_better: true, threshold: 0.05 };

    /// Five repeats of one point whose operations take about `us` microseconds.
    fn run(us: u64) -> Vec<TrialResult> {
        let result = |repeat: u32| {
            let config = Parameters { seed: u64::from(repeat), ..Parameters::default() };
            sample("E1", repeat, config, us + u64::from(repeat))
        };
        (0..5).map(result).collect()
    }

    fn compare(
        first: &[TrialResult],
        second: &[TrialResult],
        criterion: Criterion<'_>,
    ) -> RunComparison {
        compare_with_drift([first, second, &[]], criterion)
    }

    fn compare_with_drift(runs: [&[TrialResult]; 3], criterion: Criterion<'_>) -> RunComparison {
        let trials = runs.map(Trial::from_results);
        RunComparison::new(
            trials.each_ref().map(PointTable::new).each_ref(),
            &BTreeMap::new(),
            criterion,
        )
    }

    fn verdict_on(second: &[TrialResult]) -> CompareVerdict {
        compare(&run(1000), second, THROUGHPUT).compared[0].verdict
    }

    #[test]
    fn a_slower_run_is_worse_and_the_same_is_equal() {
        assert_eq!(verdict_on(&run(1000)), CompareVerdict::Equal);
        assert_eq!(verdict_on(&run(1500)), CompareVerdict::Worse);
        assert_eq!(verdict_on(&run(700)), CompareVerdict::Better);
        assert_eq!(verdict_on(&run(1500)[..1]), CompareVerdict::Undecided);
    }

    #[test]
    fn a_drop_to_zero_is_worse_only_if_all_pairs_show_it() {
        let mut stalled = run(1000);
        for phase in stalled.iter_mut().flat_map(|result| &mut result.phases) {
            phase.throughput_ops_per_s = 0.0;
        }
        assert_eq!(verdict_on(&stalled), CompareVerdict::Worse);
        stalled[1] = run(1000).remove(1);
        assert_eq!(verdict_on(&stalled), CompareVerdict::Undecided);
    }

    #[test]
    fn a_point_that_the_second_run_lacks_is_named() {
        let comparison = compare(&run(1000), &[], THROUGHPUT);
        assert!(comparison.compared.is_empty());
        assert_eq!(comparison.missing.len(), 1);
    }

    #[test]
    fn a_point_is_named_by_plain_parameters() {
        let given = serde_json::json!({ "label": "mine", "rest_ms": 5, "seed": 3 });
        let results =
            [sample("E1", 0, serde_json::from_value(given).unwrap(), 900), run(900).remove(0)];
        let compared = compare(&results, &results, THROUGHPUT).compared;
        assert_eq!(compared[1].point, "E1 label=\"mine\" rest_ms=5");
        let short_names = compared.iter().map(|point| &point.short_name);
        assert!(short_names.eq(["E1 rest_ms=0", "E1 rest_ms=5"]), "the label adds nothing");
    }

    #[test]
    fn a_run_is_equal_to_itself_whatever_was_measured() {
        let config = |kind| Parameters { kind, ..Parameters::default() };
        let mut stalled = sample("E15", 0, config(TrialKind::Cluster), 900);
        stalled.phases[1].throughput_ops_per_s = 0.0;
        let failover = sample("E9", 0, config(TrialKind::Failover), 900);
        let mut results =
            vec![stalled.clone(), failover, sample("E1", 0, config(TrialKind::Cluster), 900)];
        results.extend(run(1000));
        for threshold in [0.05, 0.0] {
            let RunComparison { compared, missing, .. } =
                compare(&results, &results, Criterion { threshold, ..THROUGHPUT });
            // Trials that kill the leader have no throughput, and are not reported as missing.
            assert!(compared.len() == 2 && missing.is_empty(), "{compared:?} {missing:?}");
            for point in compared {
                assert_eq!(point.verdict, CompareVerdict::Equal, "{point:?}");
            }
        }
        // Two different trials without throughput are one pair, which decides nothing.
        let mut other = stalled.clone();
        other.provenance.started_at = "later".to_owned();
        let point = compare(&[stalled], &[other], THROUGHPUT).compared.remove(0);
        assert_eq!(point.ratio.value(), 1.0);
        assert_eq!(point.verdict, CompareVerdict::Undecided);
    }

    #[test]
    fn errors_where_there_were_none_are_worse() {
        let mut failing = run(1000);
        for result in &mut failing {
            result.phases[1].errors = 50;
        }
        let errors = Criterion { metric: &Metric::ErrorShare, is_more_better: false, ..THROUGHPUT };
        let verdict = |first: &[TrialResult], second: &[TrialResult]| {
            let RunComparison { compared, missing, .. } = compare(first, second, errors);
            assert!(missing.is_empty(), "{missing:?}");
            compared[0].verdict
        };
        assert_eq!(verdict(&run(1000), &failing), CompareVerdict::Worse);
        assert_eq!(verdict(&failing, &run(1000)), CompareVerdict::Better);
        assert_eq!(verdict(&run(1000), &run(1000)), CompareVerdict::Equal);
    }

    #[test]
    fn a_machine_that_has_drifted_is_no_slower_binary() {
        let first = run(1000);
        let second = run(1100);
        let verdict = |again: &[TrialResult]| {
            compare_with_drift([&first, &second, again], THROUGHPUT).compared[0].verdict
        };
        assert_eq!(verdict(&[]), CompareVerdict::Worse);
        assert_eq!(verdict(&run(1000)), CompareVerdict::Worse);
        assert_ne!(verdict(&run(1095)), CompareVerdict::Worse);
    }
}
