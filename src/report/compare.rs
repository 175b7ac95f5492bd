//! Comparison of two runs, point by point.
//!
//! A point is a configuration without its seed; trials of one repeat are paired. All points are one
//! family for Holm's correction. A difference below the threshold counts as equal, whatever its p
//! value.

use super::cost::{Cost, by_point};
use super::metric::Metric;
use super::paired::{PAIRS_MIN, SIGNIFICANT, Tested, holm};
use super::result::TrialResult;
use super::stats::median;
use distkv_experiment::Parameters;
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// One point that both runs have.
#[derive(Clone, Debug, Serialize)]
pub struct Compared {
    /// The experiment, and the parameters that differ from their defaults.
    pub point: String,
    /// Ratio of the second run to the first.
    pub ratio: f64,
    /// 95 % interval; None for one or two pairs, or if the ends are a hundredfold apart.
    pub interval: Option<[f64; 2]>,
    /// The p value, corrected over all points.
    pub p_holm: Option<f64>,
    /// Which run is better, if the interval tells.
    pub verdict: CompareVerdict,
    /// Cost of an operation in the first run, and in the second.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cost: Option<[Cost; 2]>,
}

/// Verdict on the second run at a point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CompareVerdict {
    /// Better by more than the threshold, and not by chance.
    Better,
    /// Worse by more than the threshold, and not by chance.
    Worse,
    /// The whole interval is within the threshold.
    Equal,
    /// None of the other verdicts is certain.
    Undecided,
}

/// One trial of a point.
struct Measured<'a> {
    result: &'a TrialResult,
    value: f64,
    /// See [`Metric::slack`].
    systematic_error: f64,
}

/// Measurements by point and repeat.
type Points<'a> = BTreeMap<String, BTreeMap<u32, Measured<'a>>>;

/// A point of both runs, before all are corrected together.
struct Found {
    point: String,
    /// The median ratio of all pairs, which is used if there are too few for a test.
    middle: f64,
    is_same: bool,
    /// True if every pair rises from 0, false if every pair falls to 0, otherwise None.
    is_more: Option<bool>,
    tested: Option<Tested>,
}

/// Compares every point that both runs have; the second list names the points that only the first
/// run has.
///
/// `threshold` is a share: 0.05 for five percent. `again` is a second run of the first program. The
/// difference between the two runs of that program shows how much the machine itself may have
/// changed between runs, which repeats within a run cannot show.
pub fn compare(
    first: &[TrialResult],
    second: &[TrialResult],
    again: &[TrialResult],
    metric: &Metric,
    is_more_better: bool,
    threshold: f64,
) -> (Vec<Compared>, Vec<String>) {
    let costs = [first, second].map(|results| by_point(results, point_of));
    let [first, second, again] = [first, second, again].map(|results| points(results, metric));
    let (mut found, mut missing) = (Vec::new(), Vec::new());
    for (point, before) in first {
        let drift = again.get(&point).map_or(0.0, |again| drift(&before, again));
        let after = second.get(&point).into_iter().flatten();
        let pairs = after.filter_map(|(repeat, after)| Some((after, before.get(repeat)?)));
        match Found::of(&point, &pairs.collect::<Vec<_>>(), drift) {
            Some(both) => found.push(both),
            None => missing.push(point),
        }
    }
    let ps: Vec<f64> = found.iter().filter_map(|found| Some(found.tested.as_ref()?.p)).collect();
    let mut corrected = holm(&ps).into_iter();
    let judge = |Found { point, middle, is_same, is_more, tested }: Found| {
        let p = tested.and_then(|_| corrected.next());
        // If both runs have the same trials, nothing is uncertain.
        let interval = tested.map(|tested| [tested.low, tested.high]);
        let interval = if is_same { Some([1.0, 1.0]) } else { interval };
        let ratio = tested.map_or(middle, |tested| tested.ratio);
        let bounds = (1.0 / (1.0 + threshold), 1.0 + threshold);
        let is_within = |at: f64| at >= bounds.0 && at <= bounds.1;
        let is_sure = p.is_some_and(|p| p < SIGNIFICANT);
        let verdict_of = |is_more: bool| {
            if is_more == is_more_better { CompareVerdict::Better } else { CompareVerdict::Worse }
        };
        let verdict = match (interval, is_more) {
            (Some([low, high]), _) if is_within(low) && is_within(high) => CompareVerdict::Equal,
            (Some([low, high]), _) if is_sure && (low > bounds.1 || high < bounds.0) => {
                verdict_of(ratio > 1.0)
            }
            (None, Some(is_more)) => verdict_of(is_more),
            (Some(_), _) | (None, None) => CompareVerdict::Undecided,
        };
        let informative = || tested.and_then(|tested| tested.telling(0.05));
        let interval = if is_same { interval } else { informative() };
        let [before, after] = costs.each_ref().map(|costs| costs.get(&point).copied());
        let cost = before.zip(after).map(|(before, after)| [before, after]);
        Compared { point, ratio, interval, p_holm: p, verdict, cost }
    };
    (found.into_iter().map(judge).collect(), missing)
}

impl Found {
    /// Compares pairs `(after, before)`; None without pairs.
    fn of(point: &str, pairs: &[(&Measured<'_>, &Measured<'_>)], drift: f64) -> Option<Self> {
        // Two values of 0 are equal.
        let value = |(after, before): &(&Measured<'_>, &Measured<'_>)| {
            let is_nothing = after.value == 0.0 && before.value == 0.0;
            if is_nothing { (1.0, 1.0) } else { (after.value, before.value) }
        };
        let values: Vec<(f64, f64)> = pairs.iter().map(value).collect();
        let ratios: Vec<f64> = values.iter().map(|(after, before)| after / before).collect();
        let middle = median(&ratios).or_else(|| ratios.first().copied())?;
        let systematic_error =
            pairs.iter().map(|(after, before)| after.systematic_error + before.systematic_error);
        let systematic_error = systematic_error.fold(0.0, f64::max) + drift;
        // A change from 0 or to 0 has no ratio to test, but is certain if all of enough pairs show
        // it.
        let is_enough = values.len() >= PAIRS_MIN;
        let is_all = |is_so: fn(&(f64, f64)) -> bool| is_enough && values.iter().all(is_so);
        let is_gone = is_all(|(after, before)| *after <= 0.0 && *before > 0.0);
        let is_new = is_all(|(after, before)| *after > 0.0 && *before <= 0.0);
        Some(Self {
            point: point.to_owned(),
            middle,
            is_same: pairs.iter().all(|(after, before)| after.result == before.result),
            is_more: (is_gone || is_new).then_some(is_new),
            tested: Tested::of_bracketed(&values, 1.0, systematic_error),
        })
    }
}

/// The mean ratio of two runs of one program, as the absolute value of its logarithm.
fn drift(first: &BTreeMap<u32, Measured<'_>>, again: &BTreeMap<u32, Measured<'_>>) -> f64 {
    let log = |(repeat, one): (&u32, &Measured<'_>)| {
        let ratio = one.value / first.get(repeat)?.value;
        (ratio > 0.0 && ratio.is_finite()).then(|| ratio.ln())
    };
    let logs: Vec<f64> = again.iter().filter_map(log).collect();
    (logs.iter().sum::<f64>() / (logs.len() as f64).max(1.0)).abs()
}

fn points<'a>(results: &'a [TrialResult], metric: &Metric) -> Points<'a> {
    let mut points = Points::new();
    for result in results.iter().filter(|result| result.is_valid()) {
        let Some(value) = metric.known_of(result) else { continue };
        let measured = Measured { result, value, systematic_error: metric.slack(result) };
        points.entry(point_of(result)).or_default().insert(result.trial.repeat, measured);
    }
    points
}

/// The name of a trial's point: its experiment, and the parameters that differ from their defaults.
fn point_of(result: &TrialResult) -> String {
    static USUAL: LazyLock<BTreeMap<String, String>> =
        LazyLock::new(|| Parameters::default().texts());
    let texts = result.trial.parameters().texts();
    let differing = texts.iter().filter(|(key, text)| USUAL.get(*key) != Some(text));
    let named = Vec::from_iter(differing.map(|(key, text)| format!("{key}={text}")));
    format!("{} {}", result.trial.experiment, named.join(" "))
}

/// A short name for each point of `results`, by its full one: its experiment, and the parameters that
/// vary within that.
#[doc(hidden)]
pub fn short_names<'a>(results: impl Iterator<Item = &'a TrialResult>) -> BTreeMap<String, String> {
    let trials: BTreeMap<_, _> = results.map(|result| (point_of(result), &result.trial)).collect();
    let all =
        Vec::from_iter(trials.values().map(|one| (&one.experiment, one.parameters().texts())));
    let name = |(experiment, own): &(&String, BTreeMap<String, String>)| {
        let others = || all.iter().filter(|(id, _)| id == experiment).map(|(_, texts)| texts);
        let varied =
            own.iter().filter(|(key, text)| others().any(|all| all.get(*key) != Some(text)));
        varied.fold((*experiment).clone(), |name, (key, text)| {
            format!("{name} {key}={}", text.trim_matches('"'))
        })
    };
    trials.into_keys().zip(all.iter().map(name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::sample::sample;
    use distkv_experiment::{TrialConfig, TrialKind};

    fn run(us: u64) -> Vec<TrialResult> {
        let trial_of = |repeat: u32| {
            let config = TrialConfig { seed: u64::from(repeat), ..TrialConfig::default() };
            sample("E1", repeat, config, us + u64::from(repeat))
        };
        (0..5).map(trial_of).collect()
    }

    #[test]
    fn a_slower_run_is_worse_and_the_same_is_equal() {
        let verdict = |us| {
            compare(&run(1000), &run(us), &[], &Metric::Throughput, true, 0.05).0.remove(0).verdict
        };
        assert_eq!(verdict(1000), CompareVerdict::Equal);
        assert_eq!(verdict(1500), CompareVerdict::Worse);
        assert_eq!(verdict(700), CompareVerdict::Better);
        let mut gone = run(1000);
        for phase in gone.iter_mut().flat_map(|result| &mut result.phases) {
            phase.throughput_ops_per_s = 0.0;
        }
        let compared = compare(&run(1000), &gone, &[], &Metric::Throughput, true, 0.05);
        assert_eq!(compared.0[0].verdict, CompareVerdict::Worse, "nothing is worse than something");
        gone[1] = run(1000).remove(1);
        let compared = compare(&run(1000), &gone, &[], &Metric::Throughput, true, 0.05);
        assert_eq!(
            compared.0[0].verdict,
            CompareVerdict::Undecided,
            "and one trial decides nothing"
        );
        let single = &run(1500)[..1];
        let compared = compare(&run(1000), single, &[], &Metric::Throughput, true, 0.05);
        assert_eq!(compared.0[0].verdict, CompareVerdict::Undecided);
        let (rows, missing) = compare(&run(1000), &[], &[], &Metric::Throughput, true, 0.05);
        assert!(rows.is_empty() && missing.len() == 1, "what went missing is named");
    }

    #[test]
    fn a_point_is_named_by_plain_parameters() {
        let given = serde_json::json!({ "label": "mine", "rest_ms": 5, "seed": 3 });
        let result = sample("E1", 0, TrialConfig::from_parameters(given).unwrap(), 900);
        assert_eq!(point_of(&result), "E1 label=\"mine\" rest_ms=5");
        let names = short_names([&result, &run(900)[0]].into_iter());
        assert_eq!(
            Vec::from_iter(names.values()),
            ["E1 label= rest_ms=0", "E1 label=mine rest_ms=5"]
        );
    }

    #[test]
    fn a_run_is_equal_to_itself_whatever_was_measured() {
        let config = |kind| TrialConfig { kind, ..TrialConfig::default() };
        let mut stalled = sample("E15", 0, config(TrialKind::Cluster), 900);
        stalled.phases[1].throughput_ops_per_s = 0.0;
        let killed = sample("E9", 0, config(TrialKind::Failover), 900);
        let mut all =
            vec![stalled.clone(), killed, sample("E1", 0, config(TrialKind::Cluster), 900)];
        all.extend(run(1000));
        for threshold in [0.05, 0.0] {
            let (rows, missing) = compare(&all, &all, &[], &Metric::Throughput, true, threshold);
            // Trials that kill the leader have no throughput, and are not reported as missing
            // points.
            assert!(rows.len() == 2 && missing.is_empty(), "{rows:?} {missing:?}");
            assert!(rows.iter().all(|row| row.verdict == CompareVerdict::Equal), "{rows:?}");
        }
        // Two different trials without throughput are one pair, which decides nothing.
        let mut other = stalled.clone();
        other.provenance.started_at = "later".to_owned();
        let (rows, _) = compare(&[stalled], &[other], &[], &Metric::Throughput, true, 0.05);
        assert_eq!((rows[0].ratio, rows[0].verdict), (1.0, CompareVerdict::Undecided));
    }

    #[test]
    fn errors_where_there_were_none_are_worse() {
        let mut failing = run(1000);
        failing.iter_mut().for_each(|result| result.phases[1].errors = 50);
        let verdict = |first: &[TrialResult], second: &[TrialResult]| {
            let (rows, missing) = compare(first, second, &[], &Metric::ErrorShare, false, 0.05);
            assert!(missing.is_empty(), "{missing:?}");
            rows[0].verdict
        };
        assert_eq!(verdict(&run(1000), &failing), CompareVerdict::Worse);
        assert_eq!(verdict(&failing, &run(1000)), CompareVerdict::Better);
        assert_eq!(verdict(&run(1000), &run(1000)), CompareVerdict::Equal);
    }

    #[test]
    fn a_machine_that_has_drifted_is_no_slower_program() {
        let verdict = |again: &[TrialResult]| {
            let runs = (&run(1000), &run(1100));
            compare(runs.0, runs.1, again, &Metric::Throughput, true, 0.05).0.remove(0).verdict
        };
        assert_eq!(verdict(&[]), CompareVerdict::Worse);
        assert_eq!(verdict(&run(1000)), CompareVerdict::Worse);
        assert_ne!(verdict(&run(1095)), CompareVerdict::Worse);
    }
}
