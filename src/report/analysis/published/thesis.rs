//! Tells from a run's figures which findings of the thesis it reproduces.

use super::has_series_of;
use crate::figures::published::thesis::{self, CODED, LARGE_BYTES, Latencies, REPLICATED};
use crate::figures::published::{Publication, PublishedSystem};
use crate::figures::{Figure, Panel};
use distkv_experiment::metric::Statistic;
use distkv_experiment::quantity::{GET, PUT};
use std::ops::RangeInclusive;

/// Our results for the experiment of the thesis.
#[derive(Debug)]
pub struct Reproduction {
    /// The findings for which the run has points.
    pub tested: Vec<TestedFinding>,
    /// The latencies of our large writes on slow links, over their calculated bounds.
    pub over_bound: Vec<f64>,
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
#[derive(Clone, Copy)]
struct Sample {
    rate_mbit: f64,
    is_large: bool,
    ours: Latencies,
    theirs: Latencies,
    bounds: Latencies,
}

impl Reproduction {
    /// None unless these are the figures of the thesis's experiment.
    pub fn new(figures: &[&Figure]) -> Option<Self> {
        let writes = operation_samples(figures, PUT)?;
        let reads = operation_samples(figures, GET).unwrap_or_default();
        let (large, small): (Vec<Sample>, Vec<Sample>) =
            writes.into_iter().partition(|sample| sample.is_large);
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
        Some(Self { tested: tested.into_iter().flatten().collect(), over_bound })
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
    /// None unless both we and the thesis have both systems there, and both have a bound.
    fn new(panel: &Panel, position: usize) -> Option<Self> {
        let value_bytes = panel.label.as_ref()?.value.as_f64()?;
        let rate_mbit = panel.x_axis.values[position].value.as_f64()?;
        Some(Self {
            rate_mbit,
            is_large: value_bytes >= LARGE_BYTES,
            ours: Latencies {
                coded: our_latency(panel, CODED, position)?,
                replicated: our_latency(panel, REPLICATED, position)?,
            },
            theirs: thesis::latencies(&panel.metric, rate_mbit, value_bytes)?,
            bounds: bounds_at(panel, position)?,
        })
    }
}

/// The samples of the first figure that has any of the mean latency of `operation` over the
/// bandwidth. Such a figure has a panel for each value size.
fn operation_samples(figures: &[&Figure], operation: &str) -> Option<Vec<Sample>> {
    for figure in figures {
        if !has_series_of(figure, Publication::Thesis)
            || figure.metric().latency() != Some((operation, Statistic::Mean))
            || figure.x_axis().key != "rate_mbit"
        {
            continue;
        }
        let mut samples = Vec::new();
        for panel in &figure.panels {
            let positions = 0..panel.x_axis.values.len();
            samples.extend(positions.filter_map(|position| Sample::new(panel, position)));
        }
        if !samples.is_empty() {
            return Some(samples);
        }
    }
    None
}

fn at_rates(samples: &[Sample], rates_mbit: RangeInclusive<f64>) -> Vec<Sample> {
    samples.iter().filter(|sample| rates_mbit.contains(&sample.rate_mbit)).copied().collect()
}

fn our_latency(panel: &Panel, system: PublishedSystem, position: usize) -> Option<f64> {
    let mut lines = panel.points()?.lines.iter().filter(|line| {
        let series = &panel.series[line.series];
        // A series with further parameters is only one variant of the system.
        system.corresponds_to(series) && series.parameters.iter().count() == system.parameters.len()
    });
    Some(lines.find_map(|line| line.point_at(position))?.y.value())
}

fn bounds_at(panel: &Panel, position: usize) -> Option<Latencies> {
    let bounds = &panel.points()?.bounds;
    let coded = bounds.iter().find(|bound| !bound.is_of_replication)?;
    let replicated = bounds.iter().find(|bound| bound.is_of_replication)?;
    Some(Latencies { coded: coded.y_at(position)?, replicated: replicated.y_at(position)? })
}
