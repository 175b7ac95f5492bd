//! Puts the published latencies of the thesis beside those of the experiment `thesis`.

use super::{Publication, PublishedSystem, add_panel, point_beside, source_labels};
use crate::figures::{Figure, Origin, Panel, Plot, Row, exactly};
use crate::statistics::latency_model::{Conditions, Sample};
use distkv_experiment::metric::{Metric, Statistic};
use distkv_experiment::quantity::PUT;
use std::sync::LazyLock;

pub const CODED: PublishedSystem =
    PublishedSystem { system: ["craft", "2+3"], parameters: &[("policy", "craft")] };
pub const REPLICATED: PublishedSystem =
    PublishedSystem { system: ["replicate", "1+4"], parameters: &[("policy", "replicate")] };
/// From this size upwards, a value counts as large.
pub const LARGE_BYTES: f64 = 200e3;

/// The latencies of both systems under the same conditions, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub struct Latencies {
    pub coded: f64,
    pub replicated: f64,
}

impl Latencies {
    /// The latency of erasure coding over that of replication.
    pub fn ratio(self) -> f64 {
        self.coded / self.replicated
    }
}

/// A row of `thesis.csv`.
struct Measurement {
    is_write: bool,
    rate_mbit: f64,
    value_bytes: f64,
    mean: Latencies,
    median: Latencies,
}

static MEASUREMENTS: LazyLock<Vec<Measurement>> =
    LazyLock::new(|| include_str!("thesis.csv").lines().filter_map(Measurement::parse).collect());

impl Measurement {
    /// None for a comment and for the header.
    fn parse(line: &str) -> Option<Self> {
        let (operation, numbers) = line.split_once(',')?;
        let numbers: Vec<f64> =
            numbers.split(',').map(str::parse).collect::<Result<_, _>>().ok()?;
        let [rate_mbit, value_bytes, coded_mean, coded_median, copies_mean, copies_median] =
            numbers.try_into().ok()?;
        Some(Self {
            is_write: operation == "write",
            rate_mbit,
            value_bytes,
            mean: Latencies { coded: coded_mean, replicated: copies_mean },
            median: Latencies { coded: coded_median, replicated: copies_median },
        })
    }
}

/// What the thesis has for `metric` at this bandwidth and value size.
pub fn latencies(metric: &Metric, rate_mbit: f64, value_bytes: f64) -> Option<Latencies> {
    let (operation, statistic) = metric.latency()?;
    let measurement = MEASUREMENTS.iter().find(|measurement| {
        measurement.is_write == (operation == PUT)
            && measurement.rate_mbit.total_cmp(&rate_mbit).is_eq()
            && measurement.value_bytes.total_cmp(&value_bytes).is_eq()
    })?;
    if statistic == Statistic::Mean {
        Some(measurement.mean)
    } else if statistic == Statistic::Percentile(50.0) {
        Some(measurement.median)
    } else {
        None
    }
}

/// All that the thesis has for `metric`.
pub fn samples(metric: &Metric) -> Vec<Sample> {
    let is_write = metric.latency().is_some_and(|(operation, _)| operation == PUT);
    let sample = |&Measurement { rate_mbit, value_bytes, .. }| {
        let Latencies { coded, replicated } = latencies(metric, rate_mbit, value_bytes)?;
        let conditions = Conditions { value_bytes, rate_mbit };
        Some(Sample { conditions, subject_ms: coded, baseline_ms: replicated })
    };
    MEASUREMENTS.iter().filter(|row| row.is_write == is_write).filter_map(sample).collect()
}

/// Adds the published points to a figure of ours: as further series, or as further surfaces.
pub fn add_to(figure: &mut Figure) {
    if figure.has_several_metrics() {
        figure.panels =
            std::mem::take(&mut figure.panels).into_iter().flat_map(with_twin).collect();
    } else if figure.split.is_some() {
        figure.panels.iter_mut().for_each(add_lines);
    } else if let Some(published) = published_surface(figure.first_panel()) {
        add_panel(figure, published);
    }
}

/// One of several panels, followed by the surface of the thesis if that has its cells.
fn with_twin(mut ours: Panel) -> Vec<Panel> {
    let Some(mut published) = published_surface(&ours) else { return vec![ours] };
    let sources = source_labels(&ours.style);
    for (panel, source) in [&mut ours, &mut published].into_iter().zip(sources) {
        if let Some(label) = &mut panel.label {
            label.name = format!("{}, {}", label.name, source.name);
        }
    }
    if let Some(label) = &mut published.label {
        let column = label.value.as_str().unwrap_or_default();
        label.value = format!("{column}_{}", Publication::Thesis.name()).into();
    }
    vec![ours, published]
}

/// One of bandwidth and value size is on the x axis, and the other is the panel's.
fn add_lines(panel: &mut Panel) {
    if panel.points().is_none() {
        return;
    }
    let Some(of_panel) = panel.label.as_ref().and_then(|label| label.value.as_f64()) else {
        return;
    };
    let mut positions: Vec<&Row> = panel.rows.iter().collect();
    positions.sort_by_key(|point| point.position);
    positions.dedup_by_key(|point| point.position);
    let mut replicated = Vec::new();
    let mut coded = Vec::new();
    for ours in positions {
        let published = if panel.x_axis.key == "rate_mbit" {
            latencies(&panel.metric, ours.x, of_panel)
        } else {
            latencies(&panel.metric, of_panel, ours.x)
        };
        if let Some(published) = published {
            replicated.push(point_beside(ours, published.replicated));
            coded.push(point_beside(ours, published.coded));
        }
    }
    Publication::Thesis.add_line(panel, REPLICATED, replicated);
    Publication::Thesis.add_line(panel, CODED, coded);
}

/// The ratios that the thesis has for the cells of `ours`; None unless it has all.
fn published_surface(ours: &Panel) -> Option<Panel> {
    let Plot::Surface(mut surface) = ours.plot.clone() else { return None };
    for column in &mut surface.xs {
        column.is_simulated = false;
    }
    let mut panel = Panel { origin: Origin::default(), ..ours.clone() };
    surface.series = Publication::Thesis.add_series(&mut panel, CODED);
    surface.baseline = Some(Publication::Thesis.add_series(&mut panel, REPLICATED));
    for row in &mut panel.rows {
        let (x, y) = (surface.xs[row.position].value, surface.ys[row.y_position()].value);
        let ratio = exactly(latencies(&ours.metric, x, y)?.ratio());
        *row = Row { position: row.position, ..Row::new(surface.series, row.place, ratio) };
    }
    panel.plot = Plot::Surface(surface);
    Some(panel)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_row_of_the_published_data_is_read() {
        let lines = include_str!("thesis.csv").lines();
        let rows = lines.filter(|line| !line.starts_with('#')).skip(1).count();
        assert_eq!(MEASUREMENTS.len(), rows);
        let median = latencies(&"get_p50".parse().unwrap(), 0.256, 1024.0).unwrap();
        assert_eq!([median.coded, median.replicated], [86.5, 8.7]);
    }
}
