//! Time lines, and distributions of samples.

use super::grid::{Grid, Group};
use distkv_bench::Phase;
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::result::TrialResult;
use distkv_experiment::stats::{Estimate, median};
use std::collections::{BTreeMap, BTreeSet};

/// One series over the time of the run.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Timeline {
    pub name: String,
    pub simulated: bool,
    pub points: Vec<TimelineEstimate>,
    /// Events as (seconds, name) in order; medians over trials that had the same events.
    pub events: Vec<(f64, String)>,
}

pub use crate::figures::TimelinePoint as TimelineEstimate;

/// The samples of one series.
#[derive(Clone, Debug)]
pub struct Distribution {
    /// Name in the legend.
    pub name: String,
    /// True for simulated trials.
    pub simulated: bool,
    /// All samples of all trials, sorted; never empty. Of latencies, these are equally spaced
    /// quantiles of all trials' histograms together.
    pub values: Vec<f64>,
    /// Median of the samples, with its interval.
    pub median: Estimate,
}

impl Distribution {
    /// The least value with at least this share of samples at or below it.
    pub fn quantile(&self, share: f64) -> f64 {
        let count = self.values.len() as f64;
        let is_enough = |index: &usize| (index + 1) as f64 >= share * count - 1e-9;
        let index = (0..self.values.len()).find(is_enough);
        self.values[index.unwrap_or(self.values.len() - 1)]
    }
}

pub(super) fn timelines(spec: &FigureSpec, grid: &Grid<'_>) -> Vec<Timeline> {
    let timeline = |group: &Group<'_>| Timeline {
        name: group.legend_name(),
        simulated: group.simulated,
        points: timeline_points(&spec.y, &trials(group)),
        events: events(&trials(group)),
    };
    let all = grid.groups.iter().map(timeline);
    all.filter(|timeline| !timeline.points.is_empty()).collect()
}

pub(super) fn distributions(spec: &FigureSpec, grid: &Grid<'_>) -> Vec<Distribution> {
    if let Some((operation, _)) = spec.y.latency() {
        return grid.groups.iter().filter_map(|group| latencies(operation, group)).collect();
    }
    let name = spec.y.to_string();
    let distribution_of = |group: &Group<'_>| {
        // The samples of the phase `run`, or of the first phase that has any.
        let samples = trials(group).into_iter().filter_map(|trial| {
            let run = trial.phase(Phase::Run).and_then(|run| run.samples.get(&name));
            run.or_else(|| trial.phases.iter().find_map(|phase| phase.samples.get(&name)))
        });
        let samples = samples.flatten();
        let mut values: Vec<f64> = samples.copied().filter(|value| value.is_finite()).collect();
        values.sort_by(f64::total_cmp);
        let median = Estimate::of(&values)?;
        Some(Distribution { name: group.legend_name(), simulated: group.simulated, values, median })
    };
    grid.groups.iter().filter_map(distribution_of).collect()
}

/// Number of the quantiles that stand for a histogram.
const QUANTILES: u32 = 200;

fn latencies(operation: &str, group: &Group<'_>) -> Option<Distribution> {
    let mut all = trials(group).into_iter().filter_map(|trial| trial.latencies(operation));
    let mut sum = all.next()?;
    let mut medians = vec![Statistic::Whole.of(&sum)];
    for one in all {
        medians.push(Statistic::Whole.of(&one));
        sum.add(one).ok()?;
    }
    let at =
        |step: u32| Statistic::Percentile(f64::from(100 * step) / f64::from(QUANTILES)).of(&sum);
    // The median is that of the curve. The medians of single trials only give its interval.
    let (median, of_trials) = (Statistic::Whole.of(&sum), Estimate::of_mean(&medians)?);
    let (low, high) =
        (of_trials.low.map(|low| low.min(median)), of_trials.high.map(|high| high.max(median)));
    Some(Distribution {
        name: group.legend_name(),
        simulated: group.simulated,
        values: (1..=QUANTILES).map(at).collect(),
        median: Estimate { median, low, high, ..of_trials },
    })
}

fn trials<'a>(group: &Group<'a>) -> Vec<&'a TrialResult> {
    group.cells.values().flat_map(|cell| cell.values().copied()).collect()
}

/// Intervals of several trials are matched by their start.
fn timeline_points(metric: &Metric, trials: &[&TrialResult]) -> Vec<TimelineEstimate> {
    let mut bins: BTreeMap<u64, (u64, Vec<f64>)> = BTreeMap::new();
    for trial in trials {
        let timeline = trial.phase(Phase::Run).map_or(&[][..], |run| run.timeline.as_slice());
        // Only the last interval has another length.
        let step = timeline.first().map_or(1, |first| first.interval_ms.max(1));
        for point in timeline.iter().filter(|point| point.interval_ms > 0) {
            // The intervals of several trials may start a little apart, so starts are rounded.
            let bin = bins.entry((point.at_ms + step / 2) / step * step).or_default();
            bin.0 = bin.0.max(point.interval_ms);
            bin.1.extend(metric.at(point));
        }
    }
    let point = |(at_ms, (interval_ms, values)): (u64, (u64, Vec<f64>))| {
        Some(TimelineEstimate {
            from_seconds: at_ms as f64 / 1000.0,
            to_seconds: (at_ms + interval_ms) as f64 / 1000.0,
            y: Estimate::of(&values)?,
        })
    };
    bins.into_iter().filter_map(point).collect()
}

/// The first words that the names of an event share; each trial may name another node.
fn common_name(names: &BTreeSet<&str>) -> String {
    let mut names = names.iter();
    let first = names.next().copied().unwrap_or_default();
    let words = |name: &str| name.split(' ').map(str::to_owned).collect::<Vec<_>>();
    let shared = names.fold(words(first), |shared, name| {
        let of_both = shared.iter().zip(words(name)).take_while(|(one, other)| *one == other);
        let count = of_both.count();
        shared.into_iter().take(count).collect()
    });
    match shared.is_empty() {
        true => first.to_owned(),
        false => shared.join(" ").trim_end_matches(':').to_owned(),
    }
}

/// The events of the trials that have as many events as the first trial with any.
fn events(trials: &[&TrialResult]) -> Vec<(f64, String)> {
    let lists: Vec<_> =
        trials.iter().filter_map(|trial| Some(&trial.phase(Phase::Run)?.events)).collect();
    let Some(first) = lists.iter().find(|list| !list.is_empty()) else { return Vec::new() };
    let alike = || lists.iter().filter(|list| list.len() == first.len());
    let at = |index: usize| {
        let times: Vec<f64> = alike().map(|list| list[index].at_ms as f64 / 1000.0).collect();
        let names: BTreeSet<&str> = alike().map(|list| list[index].name.as_str()).collect();
        Some((median(&times)?, common_name(&names)))
    };
    (0..first.len()).filter_map(at).collect()
}
