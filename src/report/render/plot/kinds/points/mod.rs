//! Points over x, as lines or as bars, and what both forms have in common: the x axis, the legend,
//! the bounds and the hint on which side is better.

mod bars;
mod lines;
mod regimes;
mod values;

use super::{PlotKind, value_and_interval};
use crate::figures::{Panel, Points, Row, XKind, wording};
use crate::render::plot::canvas::font::NOTE_SIZE;
use crate::render::plot::canvas::{Canvas, Position, TextStyle};
use crate::render::plot::context::{PanelContext, StyledSeries};
use crate::render::plot::marks::{self, Fill};
use crate::render::plot::sheet::{
    Axis, Frame, HEADER_ROW_HEIGHT, LegendEntry, Sample, Scale, ScaleStart, Subplot, Tick,
};
use crate::render::plot::style::SeriesStyle;
use crate::trials::Note;
use distkv_experiment::figure::{AxisSpec, ScaleKind};
use distkv_experiment::quantity::Unit;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _};

impl PlotKind for Points {
    fn shared_x_values(&self, panel: &Panel) -> Vec<f64> {
        match self.x_kind {
            XKind::Percentile => panel.rows.iter().map(|point| point.x).collect(),
            XKind::Number | XKind::Category(_) | XKind::Throughput => Vec::new(),
        }
    }

    fn y_values(&self, panel: &Panel) -> Vec<f64> {
        // What lies beyond a given range of x takes no room on y.
        let is_shown =
            |x: f64| self.x_kind != XKind::Number || overlaps_range(&[x], &panel.style.x);
        let shown = panel.rows.iter().filter(|point| is_shown(point.x));
        let mut values: Vec<f64> = shown.clone().map(|point| point.y.value()).collect();
        let min = values.iter().copied().fold(f64::INFINITY, f64::min);
        let max = values.iter().copied().fold(0.0, f64::max);
        let reach = panel.interval_reach();
        let interval_ends = shown.flat_map(|point| value_and_interval(&point.y));
        values.extend(interval_ends.filter(|end| reach.contains(end)));
        // A line that runs far away from all points would flatten them, so it is clipped.
        let reach = min / BOUND_REACH_BELOW..=max * BOUND_REACH_ABOVE;
        let is_clipped = |y: &f64| self.x_kind == XKind::Number && !reach.contains(y);
        for bound in &self.bounds {
            let ys = bound.points.iter().filter(|point| is_shown(point.x)).map(|point| point.y);
            let is_out_of_reach = ys.clone().all(|y| is_clipped(&y));
            values.extend(ys.filter(|y| is_out_of_reach || !is_clipped(y)));
        }
        if values.is_empty() {
            values.extend(panel.rows.iter().map(|point| point.y.value()));
        }
        // A ratio is compared with 1, so the axis includes 1.
        if panel.style.ratio {
            values.push(1.0);
        }
        values
    }

    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a> {
        let plot = PointPlot { points: self, context };
        let y = context.metric_axis();
        // On a logarithmic axis the length of a bar means nothing.
        if self.as_bars && !y.scale.is_log {
            bars::subplot(plot, y)
        } else {
            lines::subplot(plot, y)
        }
    }
}

#[derive(Clone, Copy)]
struct PointPlot<'a> {
    points: &'a Points,
    context: &'a PanelContext<'a>,
}

impl<'a> PointPlot<'a> {
    fn rows(&self) -> std::slice::Iter<'a, Row> {
        self.context.panel.rows.iter()
    }

    fn x_axis(&self) -> Axis {
        let spec = &self.context.panel.style.x;
        match &self.points.x_kind {
            XKind::Category(positions) => self.context.category_axis(positions.iter().copied()),
            XKind::Number => self.measured_x_axis(spec, |_| true),
            XKind::Percentile => {
                let spec = AxisSpec { scale: Some(ScaleKind::Log), ..spec.clone() };
                // A short axis has room for all its percentiles.
                let is_short = self.rows().all(|point| (2.0..=200.1).contains(&point.x));
                self.measured_x_axis(&spec, if is_short { |_| true } else { is_median_or_nines })
            }
            XKind::Throughput => {
                let mut throughputs: Vec<f64> = self.rows().map(|point| point.x).collect();
                throughputs.extend(self.throughput_limits().map(|(_, limit)| limit));
                let scale = Scale::linear(&throughputs, ScaleStart::Zero);
                Axis::with_unit(
                    scale,
                    &self.context.fixed_text("drawn-throughput"),
                    Unit::OperationsPerSecond,
                    0.0,
                )
            }
        }
    }

    /// A numeric axis with a tick at every measured x for which `has_tick` is true.
    fn measured_x_axis(&self, spec: &AxisSpec, has_tick: fn(f64) -> bool) -> Axis {
        let mut points: Vec<&Row> = self.rows().collect();
        points.sort_by(|left, right| left.x.total_cmp(&right.x));
        points.dedup_by_key(|point| point.x.to_bits());
        let mut values: Vec<f64> = points.iter().map(|point| point.x).collect();
        values.extend(&self.context.shared_x_values);
        let scale = if self.points.x_kind == XKind::Number {
            Scale::without_clumps(&values, spec)
        } else {
            Scale::new(&values, ScaleStart::LeastValue, spec)
        };

        let x_axis = &self.context.panel.x_axis;
        let ticks = points
            .iter()
            .filter(|point| has_tick(point.x) && (0.0..=1.0).contains(&scale.fraction(point.x)))
            .map(|point| Tick { value: point.x, label: x_axis.values[point.position].tick.clone() })
            .collect();
        let mut label = self.context.parameter_label();
        if scale.is_evenly_spaced() {
            label = wording::not_to_scale(&self.context.figure.style, &label);
        }
        Axis { scale, ticks, label, is_categorical: false }
    }

    /// The series that are at least partly within the axes.
    fn visible_series(&self) -> Vec<&'a StyledSeries<'a>> {
        let mut visible = Vec::new();
        for (line, series) in self.context.lines.iter().zip(&self.context.series) {
            let xs: Vec<f64> = line.rows.iter().map(|point| point.x).collect();
            let mut ys: Vec<f64> = line.rows.iter().map(|point| point.y.value()).collect();
            // A bar reaches down to 0.
            if self.points.as_bars {
                ys.push(0.0);
            }
            if self.is_visible(&xs, &ys) {
                visible.push(series);
            }
        }
        visible
    }

    /// The legend entries of the bounds that are at least partly within the axes.
    fn bounds_legend(&self) -> Vec<LegendEntry> {
        let mut legend = Vec::new();
        for (bound, index) in self.points.bounds.iter().zip(&self.context.bound_indices) {
            let xs: Vec<f64> = bound.points.iter().map(|point| point.x).collect();
            let ys: Vec<f64> = bound.points.iter().map(|point| point.y).collect();
            if bound.series.is_none() && self.is_visible(&xs, &ys) {
                legend
                    .push(LegendEntry { sample: Sample::Bound(*index), label: bound.name.clone() });
            }
        }
        let has_own = self.points.bounds.iter().any(|bound| bound.series.is_some());
        if has_own || self.throughput_limits().next().is_some() {
            let label = self.context.fixed_text("bound-of-each");
            legend.insert(0, LegendEntry { sample: Sample::OwnBound, label });
        }
        legend
    }

    /// In a load curve, the series that have a bound on their throughput, each with its highest.
    fn throughput_limits(&self) -> impl Iterator<Item = (usize, f64)> {
        let throughputs = self.context.figure.extras.by_clients.first();
        let bounds = throughputs.and_then(Panel::points).into_iter().flat_map(|plot| &plot.bounds);
        bounds.filter_map(|bound| {
            Some((bound.series?, bound.points.iter().map(|point| point.y).reduce(f64::max)?))
        })
    }

    /// The index of the line that shows the series with this index.
    fn line_of(&self, series: usize) -> Option<usize> {
        self.context.lines.iter().position(|line| line.series == series)
    }

    /// True unless all of a line is beyond one end of an axis whose range the figure sets.
    fn is_visible(&self, xs: &[f64], ys: &[f64]) -> bool {
        let style = &self.context.figure.style;
        overlaps_range(xs, &style.x) && overlaps_range(ys, &style.y)
    }

    /// True if several intervals, and at least a quarter of all, span more than a quarter of the
    /// frame's height.
    fn has_wide_intervals(&self, frame: &Frame<'_>) -> bool {
        let intervals = self.rows().filter_map(|point| point.y.low.zip(point.y.high));
        let heights = intervals.map(|(low, high)| frame.y_at(low) - frame.y_at(high));
        let wide_count = heights.clone().filter(|height| 4 * height > frame.rect.height()).count();
        wide_count >= 3 && 4 * wide_count >= heights.count()
    }

    /// The entry that says which side is better, and that the numbers are not measured if so.
    fn hint(&self) -> Option<&'static str> {
        let PanelContext { figure, panel, .. } = self.context;
        if self.rows().all(|point| point.has(Note::CALCULATED)) {
            Some("drawn-calculated")
        } else if self.points.x_kind == XKind::Throughput {
            Some("drawn-lower-right-is-better")
        } else if panel.style.ratio && figure.tolerance.is_some() {
            Some("drawn-closer-to-one-is-better")
        } else if panel.metric.more_is_better()? {
            Some("drawn-higher-is-better")
        } else {
            Some("drawn-lower-is-better")
        }
    }

    fn hint_rows(&self) -> i32 {
        i32::from(self.hint().is_some())
    }

    /// Draws the hint in the top row above the frame.
    fn draw_hint(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        let Some(hint) = self.hint() else { return };
        let y = frame.rect.top - HEADER_ROW_HEIGHT * (frame.header_rows - 1) - 45;
        let style = TextStyle::new(NOTE_SIZE, HPos::Center, VPos::Bottom);
        canvas.text(&self.context.fixed_text(hint), Position::new(frame.rect.centre_x(), y), style);
    }

    /// Draws the line at 1 if y is a ratio.
    fn draw_baseline(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        if self.context.panel.style.ratio && frame.y.contains(1.0) {
            canvas.polyline(&frame.horizontal_line(frame.y_at(1.0)), BLACK.stroke_width(8));
        }
    }

    /// Draws the bounds. Each category has a short line of its own, which reaches `half_width` of a
    /// category's width to either side, because there is nothing between two categories.
    fn draw_bounds(&self, canvas: &mut Canvas, frame: &Frame<'_>, half_width: f64) {
        for (bound, index) in self.points.bounds.iter().zip(&self.context.bound_indices) {
            if bound.series.is_some() {
                continue;
            }
            let mut paths: Vec<Vec<Position>> = Vec::new();
            if self.points.categories().is_some() {
                for point in &bound.points {
                    let left = frame.position(point.x - half_width, point.y);
                    paths.push(vec![left, frame.position(point.x + half_width, point.y)]);
                }
            } else {
                paths.push(
                    bound.points.iter().map(|point| frame.position(point.x, point.y)).collect(),
                );
            }
            for piece in paths.iter().flat_map(|path| frame.rect.clip(path)) {
                marks::draw_bound(canvas, &piece, *index);
            }
        }
    }
}

fn point_fill(point: &Row, style: SeriesStyle) -> Fill {
    if point.is_hollow() { Fill::Hollow } else { Fill::for_series(style) }
}

/// True for the x of the percentiles that have a tick: 50, and 0, 90, 99, 99.9 and so on.
fn is_median_or_nines(x: f64) -> bool {
    x == 2.0 || (x.log10() - x.log10().round()).abs() < 1e-6
}

fn overlaps_range(values: &[f64], spec: &AxisSpec) -> bool {
    let [from, to] = spec.range.unwrap_or([f64::NEG_INFINITY, f64::INFINITY]);
    values.iter().any(|value| *value >= from) && values.iter().any(|value| *value <= to)
}

/// The y axis includes the points of a bound up to these factors below and above all points.
const BOUND_REACH_BELOW: f64 = 2.5;
const BOUND_REACH_ABOVE: f64 = 8.0;
