//! Tells from the points of a run's figures which findings of the thesis it reproduces.

use super::has_series_of;
use crate::figures::published::thesis::{self, CODED, LARGE_BYTES, Latencies, REPLICATED};
use crate::figures::published::{Publication, PublishedSystem};
use crate::figures::{Figure, Panel, Plot};
use crate::points::Point;
use distkv_experiment::cost::CostModel;
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::quantity::{GET, PUT};
use std::ops::RangeInclusive;

/// Our results for the experiment of the thesis.
#[derive(Debug)]
pub struct Reproduction {
    /// The findings for which the run has points.
    pub tested: Vec<TestedFinding>,
    /// The latencies of our large writes on slow links, over their calculated bounds.
    pub over_bound: Vec<f64>,
    /// The largest write on the fastest link, if its latencies in the thesis are far above what the
    /// link explains, and more so with erasure coding.
    pub processing: Option<Sample>,
}

/// What the thesis has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    CodingWinsOnSlowLinks,
    CodingStopsPaying,
    ReplicationWinsOnFastLinks,
    ReplicationWinsForSmallValues,
    ReplicationReadsFaster,
}

/// The latency of erasure coding over that of replication, at the points of one finding; never
/// empty.
#[derive(Debug)]
pub struct TestedFinding {
    pub finding: Finding,
    pub ours: Vec<f64>,
    pub theirs: Vec<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reproduced {
    Yes,
    Partly,
    No,
}

/// The mean latencies of both systems at one bandwidth and value size.
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    pub rate_mbit: f64,
    pub value_bytes: f64,
    pub ours: Latencies,
    pub theirs: Latencies,
    pub bounds: Latencies,
}

impl Reproduction {
    /// None unless these are the figures of the thesis's experiment.
    pub fn new(figures: &[&Figure], points: &[&Point<'_>]) -> Option<Self> {
        let writes = operation_samples(figures, points, PUT)?;
        let reads = operation_samples(figures, points, GET).unwrap_or_default();
        let (large, small): (Vec<Sample>, Vec<Sample>) =
            writes.into_iter().partition(|sample| sample.value_bytes >= LARGE_BYTES);
        let mut over_bound = Vec::new();
        for Sample { ours, bounds, .. } in at_rates(&large, 1.0..=70.0) {
            over_bound.push(ours.coded / bounds.coded);
            over_bound.push(ours.replicated / bounds.replicated);
        }
        let mut past_break_even = at_rates(&large, 40.0..=70.0);
        past_break_even.retain(|sample| sample.theirs.ratio() > 1.0);
        let tested = [
            TestedFinding::new(Finding::CodingWinsOnSlowLinks, &at_rates(&large, 1.0..=25.0)),
            TestedFinding::new(Finding::CodingStopsPaying, &past_break_even),
            TestedFinding::new(Finding::ReplicationWinsOnFastLinks, &at_rates(&large, 1e4..=1e4)),
            TestedFinding::new(
                Finding::ReplicationWinsForSmallValues,
                &at_rates(&small, 10.0..=1e4),
            ),
            TestedFinding::new(Finding::ReplicationReadsFaster, &reads),
        ];
        let processing =
            at_rates(&large, 1e4..=1e4).pop().filter(|Sample { theirs, bounds, ours, .. }| {
                theirs.coded > 10.0 * bounds.coded && theirs.ratio() > 2.0 * ours.ratio()
            });
        Some(Self { tested: tested.into_iter().flatten().collect(), over_bound, processing })
    }
}

impl TestedFinding {
    /// None without samples.
    fn new(finding: Finding, samples: &[Sample]) -> Option<Self> {
        if samples.is_empty() {
            return None;
        }
        Some(Self {
            finding,
            ours: samples.iter().map(|sample| sample.ours.ratio()).collect(),
            theirs: samples.iter().map(|sample| sample.theirs.ratio()).collect(),
        })
    }

    /// The number of points at which we have the same winner as the thesis.
    pub fn same_winner_count(&self) -> usize {
        let pairs = self.ours.iter().zip(&self.theirs);
        pairs.filter(|(ours, theirs)| (**ours < 1.0) == (**theirs < 1.0)).count()
    }

    pub fn reproduced(&self) -> Reproduced {
        let fifths = 5 * self.same_winner_count();
        if fifths >= 4 * self.ours.len() {
            Reproduced::Yes
        } else if fifths <= self.ours.len() {
            Reproduced::No
        } else {
            Reproduced::Partly
        }
    }
}

impl Sample {
    /// The sample of `points`, which all have one bandwidth and value size. None unless both we and
    /// the thesis have both systems there, and both have a bound.
    fn new(metric: &Metric, points: &[&Point<'_>]) -> Option<Self> {
        let first = points.first()?;
        let rate_mbit = first.parameters().rate_mbit;
        let value_bytes = first.value("value_bytes").as_f64()?;
        let coded = point_of(CODED, points)?;
        let replicated = point_of(REPLICATED, points)?;
        let is_write = metric.latency()?.0 == PUT;
        let bound = |point: &Point<'_>| {
            CostModel::new(point.first_trial().with_measured_links())?.least_latency_ms(is_write)
        };
        Some(Self {
            rate_mbit,
            value_bytes,
            ours: Latencies {
                coded: coded.estimate(metric)?.value(),
                replicated: replicated.estimate(metric)?.value(),
            },
            theirs: thesis::latencies(metric, rate_mbit, value_bytes)?,
            bounds: Latencies { coded: bound(coded)?, replicated: bound(replicated)? },
        })
    }
}

/// The samples of the first figure that has any of the mean latency of `operation` over the
/// bandwidth, in a panel for each value size or in a map for each operation.
fn operation_samples(
    figures: &[&Figure],
    points: &[&Point<'_>],
    operation: &str,
) -> Option<Vec<Sample>> {
    for figure in figures.iter().filter(|figure| has_series_of(figure, Publication::Thesis)) {
        let mut samples = Vec::new();
        for panel in &figure.panels {
            let is_map = figure.has_several_metrics() && matches!(panel.plot, Plot::Surface(_));
            if (is_map || panel.points().is_some())
                && panel.metric.latency() == Some((operation, Statistic::Mean))
                && panel.x_axis.key == "rate_mbit"
            {
                samples.extend(panel_samples(panel, points));
            }
        }
        if !samples.is_empty() {
            return Some(samples);
        }
    }
    None
}

fn panel_samples(panel: &Panel, points: &[&Point<'_>]) -> Vec<Sample> {
    let mut plotted = points.to_vec();
    plotted.retain(|point| panel.origin.has(point));
    let conditions = |point: &&Point<'_>| {
        (point.parameters().value_bytes, point.parameters().rate_mbit.to_bits())
    };
    plotted.sort_by_key(conditions);
    let points = plotted.chunk_by(|left, right| conditions(left) == conditions(right));
    points.filter_map(|points| Sample::new(&panel.metric, points)).collect()
}

/// The measured point of `system`, or else its simulated one.
fn point_of<'a>(system: PublishedSystem, points: &[&'a Point<'a>]) -> Option<&'a Point<'a>> {
    let mut own = points.to_vec();
    own.retain(|point| system.parameters.iter().all(|(key, value)| point.value(key) == value));
    own.into_iter().min_by_key(|point| point.is_simulated())
}

fn at_rates(samples: &[Sample], rates_mbit: RangeInclusive<f64>) -> Vec<Sample> {
    samples.iter().filter(|sample| rates_mbit.contains(&sample.rate_mbit)).copied().collect()
}
