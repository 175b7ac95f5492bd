//! Builds cumulative distributions: of latencies, or of the samples that trials have recorded.

use super::grid::Grid;
use crate::figures::{Distribution, Plot};
use crate::trials::Trial;
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::stats::Estimate;

/// The number of quantiles that stand for a histogram.
const QUANTILES: u32 = 200;

/// None if no series has a sample of `metric`.
pub fn build(metric: &Metric, grid: &Grid<'_>) -> Option<Plot> {
    let mut distributions = Vec::new();
    for (series, group) in grid.groups.iter().enumerate() {
        distributions.extend(match metric.latency() {
            Some((operation, _)) => from_latencies(series, operation, &group.trials()),
            None => from_samples(series, &metric.to_string(), &group.trials()),
        });
    }
    if distributions.is_empty() { None } else { Some(Plot::Distributions(distributions)) }
}

fn from_samples(series: usize, name: &str, trials: &[&Trial]) -> Option<Distribution> {
    let mut values = Vec::new();
    for trial in trials {
        // The samples are those of the run, or of the first phase that has any.
        let mut phases = trial.run().into_iter().chain(&trial.result().phases);
        if let Some(samples) = phases.find_map(|phase| phase.samples.get(name)) {
            values.extend(samples.iter().copied().filter(|value| value.is_finite()));
        }
    }
    values.sort_by(f64::total_cmp);
    let median = Estimate::of(&values)?;
    Some(Distribution { series, values, median })
}

fn from_latencies(series: usize, operation: &str, trials: &[&Trial]) -> Option<Distribution> {
    let mut histograms = trials.iter().filter_map(|trial| trial.result().latencies(operation));
    let mut pooled = histograms.next()?;
    let mut medians = vec![Statistic::Whole.of(&pooled)];
    for histogram in histograms {
        medians.push(Statistic::Whole.of(&histogram));
        pooled.add(histogram).ok()?;
    }
    let values = (1..=QUANTILES)
        .map(|step| Statistic::Percentile(f64::from(100 * step) / f64::from(QUANTILES)).of(&pooled))
        .collect();
    // The median is that of the curve. The medians of single trials only give its interval.
    let median = Statistic::Whole.of(&pooled);
    let of_trials = Estimate::of_mean(&medians)?;
    let low = of_trials.low.map(|low| low.min(median));
    let high = of_trials.high.map(|high| high.max(median));
    Some(Distribution { series, values, median: Estimate { median, low, high, ..of_trials } })
}
