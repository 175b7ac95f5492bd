//! Makes the released types from a figure.

use super::{BASELINES, LOAD_CURVE_X, MEASURED_BY, TOLERANCE};
use crate::figures::bounds::Bound;
use crate::figures::{
    Axis, BaselineSize, Coordinate, Figure, Origin, Panel, Plot, Points, Series, StackedBars,
    Surface, XKind,
};
use crate::names::{Setting, legend_name};
use crate::old_names::data as released;
use crate::old_names::data::{AxisValues, FigureData, SeriesKey};

impl FigureData {
    pub(in crate::old_names) fn from_figure(figure: &Figure) -> Self {
        let mut data = Self::from_panel(figure, figure.first_panel());
        data.adjusted = figure.style.clone();
        let Some(split) = &figure.split else { return data };
        let mut facets = Vec::new();
        data.ratios.clear();
        for panel in &figure.panels {
            let of_panel = Self::from_panel(figure, panel);
            for ratio in &of_panel.ratios {
                let x_text = format!("{}, {}", ratio.x_text, panel.name());
                data.ratios.push(released::Ratio { x_text, ..ratio.clone() });
            }
            let value = panel.label.as_ref().map(|label| label.value.clone()).unwrap_or_default();
            facets.push(released::Facet { value, name: panel.name().to_owned(), data: of_panel });
        }
        data.plot = released::Plot::Facets(facets);
        data.adjusted.facet = Some(split.key().to_owned());
        data.baseline = figure.has_baseline().then(|| figure.baseline_name().to_owned());
        data.origin = origin(figure.origin());
        data.invalid_count = figure.invalid_count();
        data.absent = figure.missing_points();
        data.keys = figure.series().into_iter().map(series_key).collect();
        data.axes = axes(figure, figure.first_panel(), figure.setup(), figure.baseline_sizes());
        data
    }

    fn from_panel(figure: &Figure, panel: &Panel) -> Self {
        Self {
            id: figure.id.clone(),
            experiment: figure.experiment.clone(),
            title: figure.title.clone(),
            metric: panel.metric.clone(),
            plot: plot(panel),
            baseline: panel.baseline.as_ref().map(|baseline| baseline.name.clone()),
            ratios: ratios(panel),
            origin: origin(panel.origin.clone()),
            invalid_count: panel.invalid_count,
            absent: panel.missing_points.clone(),
            keys: panel.series.iter().map(series_key).collect(),
            axes: axes(figure, panel, &panel.setup, panel.baseline_sizes()),
            adjusted: panel.style.clone(),
        }
    }
}

impl crate::old_names::bound::Bound {
    pub(in crate::old_names) fn from_model(bound: &Bound) -> Self {
        let points = bound.points.iter().map(|point| (point.x, point.y)).collect();
        Self { name: bound.key.clone(), points }
    }
}

fn series_key(series: &Series) -> SeriesKey {
    let parameters = series.parameters.iter();
    let mut parameters: Vec<_> =
        parameters.map(|(key, value)| (key.to_owned(), value.clone())).collect();
    if let Some(publication) = series.publication() {
        parameters.push((MEASURED_BY.to_owned(), publication.name().into()));
    }
    SeriesKey { name: series.legend.clone(), simulated: series.is_simulated(), parameters }
}

fn origin(origin: Origin) -> released::Origin {
    released::Origin {
        trials_min: origin.trials_min,
        trials_max: origin.trials_max,
        shared_machine: origin.shared_machine,
        machines: origin.machines,
        simulated: origin.simulated,
        builds: origin.builds,
        durability: origin.durability,
        remarks: origin.notes.into_iter().map(|(note, count)| (note.key(), count)).collect(),
    }
}

fn axes<'a>(
    figure: &Figure,
    panel: &Panel,
    setup: impl IntoIterator<Item = &'a Setting>,
    sizes: &[BaselineSize],
) -> Vec<AxisValues> {
    let mut axes = Vec::new();
    for axis in std::iter::once(&panel.x_axis).chain(&panel.y_axis) {
        let values = axis.values.iter().map(|x| (x.text.clone(), x.value.clone())).collect();
        axes.push(AxisValues { key: axis.key.clone(), values });
    }
    for Setting { key, value, text } in setup {
        axes.push(AxisValues { key: key.clone(), values: vec![(text.clone(), value.clone())] });
    }
    if let Some(tolerance) = figure.tolerance {
        let values = vec![(String::new(), tolerance.into())];
        axes.push(AxisValues { key: TOLERANCE.to_owned(), values });
    }
    if !sizes.is_empty() {
        let values = sizes.iter().map(|size| (size.system.clone(), size.nodes.into())).collect();
        axes.push(AxisValues { key: BASELINES.to_owned(), values });
    }
    axes
}

fn ratios(panel: &Panel) -> Vec<released::Ratio> {
    let Some(points) = panel.points() else { return Vec::new() };
    let has_numbers = panel.x_axis.values.iter().all(|x| x.value.is_number());
    let mut ratios = Vec::new();
    for line in &points.lines {
        for point in &line.points {
            let Some(ratio) = point.ratio else { continue };
            let on_axis = panel.x_value(point);
            let x = match on_axis.value.as_f64() {
                _ if points.x_kind == XKind::Percentile => point.x,
                Some(number) if has_numbers => number,
                Some(_) | None => point.position as f64,
            };
            let series = panel.series[line.series].legend.clone();
            ratios.push(released::Ratio { series, x, x_text: on_axis.text.clone(), ratio });
        }
    }
    ratios
}

fn plot(panel: &Panel) -> released::Plot {
    match &panel.plot {
        Plot::Points(plot) => released::Plot::Points(points(panel, plot)),
        Plot::Stacked(bars) => released::Plot::Stacked(stacked_bars(panel, bars)),
        Plot::Surface(plot) => released::Plot::Surface(surface(panel, plot)),
        Plot::Timelines(timelines) => {
            let timelines = timelines.iter().map(|timeline| released::Timeline {
                name: panel.series[timeline.series].legend.clone(),
                simulated: panel.series[timeline.series].is_simulated(),
                points: timeline.points.clone(),
                events: timeline.events.iter().map(|at| (at.seconds, at.name.clone())).collect(),
            });
            released::Plot::Timeline(timelines.collect())
        }
        Plot::Distributions(distributions) => {
            let distributions = distributions.iter().map(|distribution| released::Distribution {
                name: panel.series[distribution.series].legend.clone(),
                simulated: panel.series[distribution.series].is_simulated(),
                values: distribution.values.clone(),
                median: distribution.median,
            });
            released::Plot::Distributions(distributions.collect())
        }
    }
}

fn points(panel: &Panel, points: &Points) -> released::Points {
    let text = |position: &usize| panel.x_axis.values[*position].text.clone();
    let mut all_series = Vec::new();
    for line in &points.lines {
        let points = line.points.iter().map(|point| released::Point {
            x: point.x,
            x_text: text(&point.position),
            y: point.y,
            hollow: point.is_hollow,
            notes: point.notes.iter().map(|note| note.key()).collect(),
        });
        let series = &panel.series[line.series];
        all_series.push(released::Series {
            name: series.legend.clone(),
            simulated: series.is_simulated(),
            points: points.collect(),
        });
    }
    let is_load_curve = points.x_kind == XKind::Throughput;
    released::Points {
        x_key: if is_load_curve { LOAD_CURVE_X } else { &panel.x_axis.key }.to_owned(),
        x_label: panel.x_axis.label.clone(),
        categories: points.categories().map(|positions| positions.iter().map(text).collect()),
        as_bars: points.as_bars,
        series: all_series,
        bounds: points.bounds.iter().map(crate::old_names::bound::Bound::from_model).collect(),
    }
}

fn stacked_bars(panel: &Panel, bars: &StackedBars) -> released::StackedBars {
    let unit = bars.quantity.unit;
    let stacks = bars.stacks.iter().map(|stack| released::Stack {
        category: stack.position,
        bar: stack.series,
        parts: stack.parts.clone(),
        total: stack.total,
    });
    released::StackedBars {
        x_label: panel.x_axis.label.clone(),
        y_what: bars.written_quantity.clone(),
        unit: unit.to_string(),
        unit_of_parts: unit,
        y_label: bars.heading.clone(),
        categories: panel.x_axis.values.iter().map(|x| x.text.clone()).collect(),
        bars: panel.series.iter().map(|series| series.legend.clone()).collect(),
        parts: bars
            .written_parts
            .iter()
            .map(|name| released::BarPart { name: name.clone() })
            .collect(),
        stacks: stacks.collect(),
    }
}

fn surface(panel: &Panel, surface: &Surface) -> released::Surface {
    let y_axis = panel.surface_y_axis();
    released::Surface {
        series: panel.series[surface.series].legend.clone(),
        baseline: surface.baseline_name(&panel.series).to_owned(),
        simulated: panel.series[surface.series].is_simulated(),
        x_label: panel.x_axis.label.clone(),
        y_label: y_axis.label.clone(),
        xs: coordinates(&panel.x_axis, &surface.xs),
        ys: coordinates(y_axis, &surface.ys),
        cells: surface.cells.clone(),
    }
}

fn coordinates(axis: &Axis, coordinates: &[Coordinate]) -> Vec<(f64, String)> {
    let both = coordinates.iter().zip(&axis.values);
    both.map(|(at, on_axis)| (at.value, legend_name(&on_axis.text, at.is_simulated))).collect()
}
