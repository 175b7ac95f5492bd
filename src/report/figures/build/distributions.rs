//! Builds cumulative distributions: of latencies, or of the samples that trials have recorded.

use super::baselines::Baselines;
use super::grid::{Cell, Grid};
use super::panel::Content;
use crate::figures::{Line, Place, Plot, Row, exactly};
use crate::trials::Trial;
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::stats::Estimate;

/// The number of quantiles that stand for a histogram.
const QUANTILES: u32 = 200;

/// The quantiles that tables list.
const LISTED: [(f64, &str); 4] = [(0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (1.0, "maximum")];

struct Distribution {
    /// All samples of all trials, sorted; never empty. Of latencies, these are equally spaced
    /// quantiles of all trials' histograms together.
    values: Vec<f64>,
    median: Estimate,
}

pub fn build(metric: &Metric, grid: &Grid<'_>, baselines: &Baselines<'_, '_>) -> Content {
    let mut rows = Vec::new();
    let mut summaries = Vec::new();
    for (series, group) in grid.groups.iter().enumerate() {
        let distribution = match metric.latency() {
            Some((operation, _)) => from_latencies(operation, &group.trials()),
            None => from_samples(&metric.to_string(), &group.trials()),
        };
        let Some(Distribution { values, median }) = distribution else { continue };
        let row = |place, y| baselines.row(series, Cell::at(0), place, y);
        let start = rows.len();
        for (index, &value) in values.iter().enumerate() {
            let x = (index + 1) as f64 / values.len() as f64;
            rows.push(Row { x, ..row(Place::Sample, exactly(value)) });
        }
        let line = Line { series, rows: &rows[start..] };
        for (share, name) in LISTED {
            summaries.push(row(Place::Quantile(name), exactly(line.quantile(share))));
        }
        summaries.push(row(Place::Median, median));
    }
    Content { plot: Plot::Distributions, rows, summaries }
}

fn from_samples(name: &str, trials: &[&Trial]) -> Option<Distribution> {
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
    Some(Distribution { values, median })
}

fn from_latencies(operation: &str, trials: &[&Trial]) -> Option<Distribution> {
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
    Some(Distribution { values, median: Estimate { median, low, high, ..of_trials } })
}
