//! Reads a figure from the released types, which a program may have changed or written itself.
//!
//! A name that the data does not explain becomes a series or a position without parameters.

use super::{BASELINES, LOAD_CURVE_X, MEASURED_BY, TOLERANCE};
use crate::figures::bounds::BoundPoint;
use crate::figures::published::Publication;
use crate::figures::{
    Axis, AxisValue, Baseline, BaselineSize, Coordinate, Distribution, Event, Figure, Line,
    ListedRatio, Origin, Overall, Panel, PanelLabel, Plot, Point, Points, Series, Source, Split,
    Stack, StackedBars, Surface, Timeline, XKind,
};
use crate::format::Bounded;
use crate::names::{Quantity, Setting, axis_label, legend_name, policy_text, stacked_name};
use crate::old_names::data as released;
use crate::old_names::data::{AxisValues, FigureData, SeriesKey};
use crate::trials::Note;
use distkv_experiment::figure_spec::PERCENTILE;
use distkv_experiment::spec::panel::Calculated;
use serde_json::Value;

impl FigureData {
    pub(in crate::old_names) fn to_figure(&self) -> Figure {
        let mut split = None;
        let mut panels = Vec::new();
        if let released::Plot::Facets(facets) = &self.plot {
            let key = self.adjusted.facet.clone().unwrap_or_default();
            let fixed = [Split::Metric, Split::Source].into_iter().find(|split| split.key() == key);
            split = Some(fixed.unwrap_or(Split::Parameter(key)));
            for facet in facets {
                let label = PanelLabel { value: facet.value.clone(), name: facet.name.clone() };
                panels.push(Panel { label: Some(label), ..PanelReader::read(&facet.data) });
            }
        }
        if panels.is_empty() {
            panels.push(PanelReader::read(self));
        }
        let tolerance = self.axes.iter().find(|axis| axis.key == TOLERANCE);
        let mut figure = Figure {
            id: self.id.clone(),
            experiment: self.experiment.clone(),
            title: self.title.clone(),
            style: self.adjusted.clone(),
            tolerance: tolerance.and_then(|axis| axis.values.first()?.1.as_f64()),
            split,
            panels,
            overall: None,
            extras: crate::figures::Extras::default(),
        };
        if figure.split.is_some() {
            figure.overall = Some(self.overall(&figure));
        }
        figure
    }

    /// What the fields beside the panels say about all of them. `figure` has these panels.
    fn overall(&self, figure: &Figure) -> Overall {
        let y_axis = figure.first_panel().y_axis.clone();
        let reader = PanelReader { y_axis, ..PanelReader::new(self) };
        Overall {
            metric: self.metric.clone(),
            baseline: reader.baseline(),
            ratios: self.listed_ratios(&figure.ratios()),
            setup: reader.setup(),
            origin: origin(self.origin.clone()),
            invalid_count: self.invalid_count,
            missing_points: self.absent.clone(),
        }
    }

    /// Only the ratios `of_panels` know whether they are bounds. A renamed ratio is taken for the
    /// one at its index.
    fn listed_ratios(&self, of_panels: &[ListedRatio]) -> Vec<ListedRatio> {
        let mut ratios = Vec::new();
        for (index, ratio) in self.ratios.iter().enumerate() {
            let original = of_panels
                .iter()
                .find(|listed| listed.series == ratio.series && listed.position == ratio.x_text)
                .or(of_panels.get(index));
            ratios.push(ListedRatio {
                series: ratio.series.clone(),
                position: ratio.x_text.clone(),
                metric: original.and_then(|listed| listed.metric.clone()),
                estimate: ratio.ratio,
                bounded: original.map_or(Bounded::new(false, false), |listed| listed.bounded),
            });
        }
        ratios
    }
}

struct PanelReader<'a> {
    data: &'a FigureData,
    series: Vec<Series>,
    x_axis: Axis,
    y_axis: Option<Axis>,
}

impl<'a> PanelReader<'a> {
    fn new(data: &'a FigureData) -> Self {
        Self {
            data,
            series: data.keys.iter().map(|key| series(key, data)).collect(),
            x_axis: axis(data.axes.first()),
            y_axis: None,
        }
    }

    fn read(data: &'a FigureData) -> Panel {
        let mut reader = Self::new(data);
        let plot = reader.plot();
        let is_metric = |calculated: &Calculated| {
            data.metric.to_string() == format!("{}_count", calculated.name())
        };
        let calculated = [Calculated::AbsentNodes, Calculated::YearlyNines].into_iter();
        Panel {
            label: None,
            metric: data.metric.clone(),
            calculated: calculated.into_iter().find(is_metric),
            style: data.adjusted.clone(),
            baseline: reader.baseline(),
            setup: reader.setup(),
            series: reader.series,
            x_axis: reader.x_axis,
            x_notes: Vec::new(),
            y_axis: reader.y_axis,
            plot,
            origin: origin(data.origin.clone()),
            invalid_count: data.invalid_count,
            missing_points: data.absent.clone(),
        }
    }

    fn setup(&self) -> Vec<Setting> {
        let drawn_axes = if self.y_axis.is_some() { 2 } else { 1 };
        let mut setup = Vec::new();
        for AxisValues { key, values } in self.data.axes.iter().skip(drawn_axes) {
            if let Some((text, value)) = values.first()
                && ![BASELINES, TOLERANCE].contains(&key.as_str())
            {
                setup.push(Setting { key: key.clone(), value: value.clone(), text: text.clone() });
            }
        }
        setup
    }

    fn baseline(&self) -> Option<Baseline> {
        let name = self.data.baseline.clone()?;
        let mut sizes = Vec::new();
        let listed = self.data.axes.iter().filter(|axis| axis.key == BASELINES);
        for (system, nodes) in listed.flat_map(|axis| &axis.values) {
            let nodes = nodes.as_u64().and_then(|nodes| nodes.try_into().ok()).unwrap_or(0);
            sizes.push(BaselineSize { nodes, system: system.clone() });
        }
        Some(Baseline { selector: self.selector(&name), released_name: name.clone(), name, sizes })
    }

    /// The value by which the experiment file selects the baseline that has this `name`.
    fn selector(&self, name: &str) -> String {
        let of_series = self.series.iter().flat_map(|series| series.parameters.iter());
        let on_axis = self.x_axis.values.iter().map(|x| &x.value);
        let values: Vec<&str> =
            of_series.map(|(_, value)| value).chain(on_axis).filter_map(Value::as_str).collect();
        let written = self.name_before_renaming(name);
        if let Some(value) = values.iter().find(|value| policy_text(value) == written) {
            return (*value).to_owned();
        }
        let is_replication = (written.ends_with(" copies")
            || written.starts_with(&policy_text("replicate")))
            && values.contains(&"replicate");
        if is_replication { "replicate" } else { written }.to_owned()
    }

    /// Undoes the `names` of the figure's block.
    fn name_before_renaming<'n>(&'n self, name: &'n str) -> &'n str {
        let mut names = self.data.adjusted.names.iter();
        names.find(|(_, given)| *given == name).map_or(name, |(original, _)| original)
    }

    fn plot(&mut self) -> Plot {
        match &self.data.plot {
            released::Plot::Points(points) => Plot::Points(self.points(points)),
            released::Plot::Stacked(bars) => Plot::Stacked(self.stacked_bars(bars)),
            released::Plot::Surface(surface) => Plot::Surface(self.surface(surface)),
            released::Plot::Timeline(timelines) => {
                Plot::Timelines(timelines.iter().map(|line| self.timeline(line)).collect())
            }
            released::Plot::Distributions(distributions) => {
                let distributions = distributions.iter().map(|distribution| Distribution {
                    series: self.series_named(&distribution.name, distribution.simulated),
                    values: distribution.values.clone(),
                    median: distribution.median,
                });
                Plot::Distributions(distributions.collect())
            }
            // A panel has no panels of its own.
            released::Plot::Facets(_) => Plot::Points(Points {
                x_kind: XKind::Number,
                as_bars: false,
                lines: Vec::new(),
                bounds: Vec::new(),
            }),
        }
    }

    fn points(&mut self, points: &released::Points) -> Points {
        self.x_axis.label.clone_from(&points.x_label);
        let x_kind = match &points.categories {
            Some(names) => XKind::Category(names.iter().map(|name| self.position(name)).collect()),
            None if points.x_key == LOAD_CURVE_X => XKind::Throughput,
            None if points.x_key == PERCENTILE => XKind::Percentile,
            None => XKind::Number,
        };
        let lines: Vec<Line> = points.series.iter().map(|series| self.line(series)).collect();
        let mut bounds = Vec::new();
        for bound in &points.bounds {
            let mut bound_points = Vec::new();
            for &(x, y) in &bound.points {
                let mut measured = lines.iter().flat_map(|line| &line.points);
                let position = match measured.find(|point| (point.x - x).abs() < 1e-9) {
                    Some(point) => point.position,
                    None => self.position(&x.to_string()),
                };
                bound_points.push(BoundPoint { position, x, y });
            }
            let key = self.name_before_renaming(&bound.name);
            let mut restored =
                super::bound_names::bound(key, self.data.adjusted.ratio, bound_points);
            restored.rename(&self.data.adjusted);
            bounds.push(restored);
        }
        Points { x_kind, as_bars: points.as_bars, lines, bounds }
    }

    fn line(&mut self, line: &released::Series) -> Line {
        let series = self.series_named(&line.name, line.simulated);
        let mut points = Vec::new();
        for point in &line.points {
            let mut ratios = self.data.ratios.iter();
            let ratio = ratios.find(|at| at.series == line.name && at.x_text == point.x_text);
            let is_named_baseline = self.data.baseline.as_ref() == Some(&self.series[series].name);
            points.push(Point {
                position: self.position(&point.x_text),
                x: point.x,
                y: point.y,
                ratio: ratio.map(|ratio| ratio.ratio),
                is_baseline: ratio.is_none() && is_named_baseline,
                is_hollow: point.hollow,
                notes: point.notes.iter().copied().map(Note::from_key).collect(),
            });
        }
        Line { series, points }
    }

    fn stacked_bars(&mut self, bars: &released::StackedBars) -> StackedBars {
        self.x_axis.label.clone_from(&bars.x_label);
        // The plot has a group for each value of the axis and a bar for each series, so these must
        // be exactly the listed ones, in their order.
        let mut values = Vec::new();
        for name in &bars.categories {
            let position = self.position(name);
            values.push(self.x_axis.values[position].clone());
        }
        self.x_axis.values = values;
        let mut series = Vec::new();
        for name in &bars.bars {
            let index = self.series_named(name, false);
            series.push(self.series[index].clone());
        }
        self.series = series;
        let stacks = bars.stacks.iter().map(|stack| Stack {
            position: stack.category,
            series: stack.bar,
            parts: stack.parts.clone(),
            total: stack.total,
        });
        let style = &self.data.adjusted;
        StackedBars {
            quantity: Quantity { name: stacked_name(&bars.y_what, style), unit: bars.unit_kind() },
            heading: bars.y_label.clone(),
            parts: bars.parts.iter().map(|part| stacked_name(&part.name, style)).collect(),
            written_quantity: bars.y_what.clone(),
            written_parts: bars.parts.iter().map(|part| part.name.clone()).collect(),
            stacks: stacks.collect(),
        }
    }

    fn timeline(&mut self, timeline: &released::Timeline) -> Timeline {
        let events = timeline.events.iter().cloned();
        Timeline {
            series: self.series_named(&timeline.name, timeline.simulated),
            points: timeline.points.clone(),
            events: events.map(|(seconds, name)| Event { seconds, name }).collect(),
        }
    }

    fn surface(&mut self, surface: &released::Surface) -> Surface {
        let mut y_axis = axis(self.data.axes.get(1));
        y_axis.label.clone_from(&surface.y_label);
        self.x_axis.label.clone_from(&surface.x_label);
        let xs = coordinates(&mut self.x_axis, &surface.xs);
        let ys = coordinates(&mut y_axis, &surface.ys);
        self.y_axis = Some(y_axis);
        let series = self.series_named(&surface.series, surface.simulated);
        let baseline = match surface.baseline.as_str() {
            "its baseline" => None,
            name => Some(self.series_named(name, surface.simulated)),
        };
        Surface { series, baseline, xs, ys, cells: surface.cells.clone(), break_even: None }
    }

    fn series_named(&mut self, legend: &str, is_simulated: bool) -> usize {
        if let Some(index) = self.series.iter().position(|series| series.legend == legend) {
            return index;
        }
        let key =
            SeriesKey { name: legend.to_owned(), simulated: is_simulated, parameters: Vec::new() };
        self.series.push(series(&key, self.data));
        self.series.len() - 1
    }

    fn position(&mut self, text: &str) -> usize {
        let values = &mut self.x_axis.values;
        if let Some(position) = values.iter().position(|x| x.text == text) {
            return position;
        }
        values.push(AxisValue { value: Value::Null, text: text.to_owned() });
        values.len() - 1
    }
}

fn series(key: &SeriesKey, data: &FigureData) -> Series {
    let is_named_by = |publication: &Publication| {
        key.parameters.contains(&(MEASURED_BY.to_owned(), publication.name().into()))
    };
    let source = match Publication::ALL.into_iter().find(is_named_by) {
        Some(publication) => Source::Published(publication),
        None if key.simulated => Source::Simulated,
        None => Source::Measured,
    };
    let mark = legend_name("", key.simulated);
    let name = key.name.strip_suffix(&mark).unwrap_or(&key.name);
    Series {
        legend: key.name.clone(),
        name: name.to_owned(),
        released_name: name.to_owned(),
        source,
        parameters: key.parameters.iter().filter(|(key, _)| key != MEASURED_BY).cloned().collect(),
        is_renamed: data.adjusted.names.values().any(|given| given == name),
    }
}

fn axis(axis: Option<&AxisValues>) -> Axis {
    let key = axis.map(|axis| axis.key.clone()).unwrap_or_default();
    let values = axis.into_iter().flat_map(|axis| axis.values.clone());
    let values = values.map(|(text, value)| AxisValue { value, text }).collect();
    Axis { label: axis_label(&key), key, values }
}

/// The coordinates of a surface along `axis`, whose values become those of the coordinates.
fn coordinates(axis: &mut Axis, released: &[(f64, String)]) -> Vec<Coordinate> {
    let known_values = std::mem::take(&mut axis.values);
    let mut coordinates = Vec::new();
    for (number, text) in released {
        let simulated = known_values.iter().find(|known| *text == legend_name(&known.text, true));
        // A known value keeps its type, so that an integer is not exported as a float.
        let known = known_values.iter().find(|known| known.value.as_f64() == Some(*number));
        axis.values.push(AxisValue {
            value: known.map_or_else(|| (*number).into(), |known| known.value.clone()),
            text: simulated.map_or(text, |known| &known.text).clone(),
        });
        coordinates.push(Coordinate { value: *number, is_simulated: simulated.is_some() });
    }
    coordinates
}

fn origin(origin: released::Origin) -> Origin {
    let notes = origin.remarks.into_iter().map(|(key, count)| (Note::from_key(key), count));
    Origin {
        trials_min: origin.trials_min,
        trials_max: origin.trials_max,
        shared_machine: origin.shared_machine,
        machines: origin.machines,
        simulated: origin.simulated,
        builds: origin.builds,
        durability: origin.durability,
        notes: notes.collect(),
        ..Origin::default()
    }
}

#[cfg(test)]
mod tests;
