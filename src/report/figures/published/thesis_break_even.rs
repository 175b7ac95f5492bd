//! Puts the break-even plot of all the thesis's measurements beside ours.

use super::thesis::{self, CODED, REPLICATED};
use super::{Publication, add_panel};
use crate::figures::break_even::{BreakEven, MeasuredPoint};
use crate::figures::{
    Axis, AxisValue, Coordinate, Figure, Origin, Panel, Place, Plot, Row, Surface, exactly,
};
use crate::names::number_value;
use crate::statistics::latency_model::Sample;
use crate::trials::Trial;

/// True if these trials compare the systems of the thesis under its conditions: one client that
/// only writes, on one shared link without delay or loss.
pub fn is_its_setup(coded: &Trial, replicated: &Trial) -> bool {
    let has = |trial: &Trial, policy: &str, code: &str| {
        trial.value("policy") == policy && trial.value("code") == code
    };
    let parameters = coded.parameters();
    has(coded, "craft", "2+3")
        && has(replicated, "replicate", "1+4")
        && coded.value("links") == "shared"
        && coded.value("write_to") == "leader"
        && parameters.clients == 1
        && parameters.workload.is_empty()
        && parameters.sites.is_empty()
        && ["read_share", "delay_ms", "loss_percent", "failed_nodes"]
            .into_iter()
            .all(|key| coded.value(key).as_f64() == Some(0.0))
}

/// Adds the thesis's panel to a figure with one panel, if the thesis has published its metric.
pub fn add_to(figure: &mut Figure) {
    let samples = thesis::samples(figure.metric());
    if samples.is_empty() {
        return;
    }
    add_panel(figure, published_panel(figure.first_panel(), &samples));
}

/// The break-even plot of published `samples`. They have no intervals, and are taken as stated.
pub fn plot(samples: &[Sample]) -> BreakEven {
    let point =
        |sample: &Sample| MeasuredPoint { sample: *sample, outcome: sample.stated_outcome() };
    BreakEven::new(samples.iter().map(point).collect())
}

fn published_panel(ours: &Panel, samples: &[Sample]) -> Panel {
    let plot = plot(samples);
    let rates = plot.rates();
    let sizes = plot.sizes();
    let mut panel = Panel {
        x_axis: with_values(&ours.x_axis, &rates),
        y_axis: Some(with_values(ours.surface_y_axis(), &sizes)),
        origin: Origin::default(),
        ..ours.clone()
    };
    let series = Publication::Thesis.add_series(&mut panel, CODED);
    let cell = |sample: &Sample| {
        let position = rates.partition_point(|rate| *rate < sample.conditions.rate_mbit);
        let y = sizes.partition_point(|size| *size < sample.conditions.value_bytes);
        let ratio = exactly(sample.subject_ms / sample.baseline_ms);
        Row { position, ..Row::new(series, Place::Cell(y), ratio) }
    };
    panel.rows = samples.iter().map(cell).collect();
    panel.plot = Plot::Surface(Surface {
        series,
        baseline: Some(Publication::Thesis.add_series(&mut panel, REPLICATED)),
        xs: coordinates(&rates),
        ys: coordinates(&sizes),
        break_even: Some(Box::new(plot)),
    });
    panel
}

fn with_values(axis: &Axis, numbers: &[f64]) -> Axis {
    let axis_value = |number: &f64| AxisValue::new(&axis.key, number_value(*number));
    Axis { values: numbers.iter().map(axis_value).collect(), ..axis.clone() }
}

fn coordinates(values: &[f64]) -> Vec<Coordinate> {
    values.iter().map(|&value| Coordinate { value, is_simulated: false }).collect()
}
