//! Points as markers, which lines join if x is a number.

use super::{PointPlot, point_fill};
use crate::figures::{Point, XKind};
use crate::render::plot::canvas::{Canvas, Position};
use crate::render::plot::marks;
use crate::render::plot::sheet::{Axis, Content, Frame, Sample, Subplot};
use plotters::style::Color as _;

pub(super) fn subplot(plot: PointPlot<'_>, y: Axis) -> Subplot<'_> {
    let is_joined = plot.points.categories().is_none();
    let sample = if is_joined { Sample::Line } else { Sample::Marker };
    let series = plot.visible_series().into_iter();
    let mut legend: Vec<_> = series.map(|series| series.legend_entry(sample)).collect();
    legend.extend(plot.bounds_legend());
    Subplot {
        title: None,
        x: plot.x_axis(),
        y,
        legend,
        header_rows: plot.hint_rows(),
        content: Box::new(Lines { plot, is_joined }),
    }
}

struct Lines<'a> {
    plot: PointPlot<'a>,
    is_joined: bool,
}

impl Content for Lines<'_> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        self.plot.draw_hint(canvas, frame);
        self.plot.draw_baseline(canvas, frame);
        self.plot.draw_bounds(canvas, frame, 0.35);
        let markers = self.markers(frame);
        for line_index in 0..self.plot.points.lines.len() {
            self.draw_series(canvas, frame, line_index, &markers);
        }
        canvas.end_series();
    }
}

/// The place of a point on the canvas.
struct Marker<'a> {
    line_index: usize,
    point: &'a Point,
    position: Position,
}

impl<'a> Lines<'a> {
    fn draw_series(
        &self,
        canvas: &mut Canvas,
        frame: &Frame<'_>,
        line_index: usize,
        markers: &[Marker<'_>],
    ) {
        let series = self.plot.context.series[line_index];
        canvas.start_series(series.index);
        // A line keeps its exact course, because a shift would make it cross bounds and other lines.
        if self.is_joined {
            let points = self.plot.points.lines[line_index].points.iter();
            let path: Vec<_> =
                points.map(|point| frame.position(point.x, point.y.value())).collect();
            frame.draw_line(canvas, &path, series.style);
        }
        for &Marker { point, position, .. } in
            markers.iter().filter(|marker| marker.line_index == line_index)
        {
            canvas.annotate_point(frame.rect.clamp(position));
            if frame.contains(point.x, point.y.value()) {
                frame.draw_error_bar(canvas, &point.y, position.x, 28, series.style.colour);
                self.draw_throughput_interval(canvas, frame, line_index, point);
                marks::draw_marker(canvas, position, series.style, point_fill(point, series.style));
            }
        }
    }

    /// Draws the horizontal error bar of a point of a load curve.
    fn draw_throughput_interval(
        &self,
        canvas: &mut Canvas,
        frame: &Frame<'_>,
        line_index: usize,
        point: &Point,
    ) {
        let context = self.plot.context;
        let series = &context.panel.series[self.plot.points.lines[line_index].series];
        let Some(throughput) = context.figure.throughput_at(series, point) else { return };
        let Some((low, high)) = throughput.low.zip(throughput.high) else { return };
        let style = context.series[line_index].style.colour.stroke_width(9);
        let ends = [low, high].map(|x| frame.rect.clamp(frame.position(x, point.y.value())));
        canvas.polyline(&ends, style);
        for end in ends {
            canvas.polyline(&[end.offset(0, -28), end.offset(0, 28)], style);
        }
    }

    /// The markers of all points, in their order. Those of one category stand side by side, and so
    /// do those that would hide each other at one value of a parameter.
    fn markers(&self, frame: &Frame<'_>) -> Vec<Marker<'a>> {
        let points = self.plot.points;
        let mut markers = Vec::new();
        for (line_index, line) in points.lines.iter().enumerate() {
            for point in &line.points {
                let position = frame.position(point.x, point.y.value());
                markers.push(Marker { line_index, point, position });
            }
        }
        if self.is_joined && points.x_kind != XKind::Number {
            return markers;
        }
        let mut sorted: Vec<&mut Marker<'_>> = markers.iter_mut().collect();
        sorted.sort_by_key(|marker| (marker.position.x, marker.position.y));
        let gaps = sorted.windows(2).map(|pair| pair[1].position.x - pair[0].position.x);
        let least_gap = gaps.filter(|gap| *gap > 0).min().unwrap_or(frame.rect.width());
        let is_piled = |upper: Position, lower: Position| {
            upper.x == lower.x && (!self.is_joined || lower.y - upper.y < MIN_DISTANCE)
        };
        for pile in sorted.chunk_by_mut(|upper, lower| is_piled(upper.position, lower.position)) {
            pile.sort_by_key(|marker| marker.line_index);
            let count = i32::try_from(pile.len()).unwrap_or(i32::MAX);
            let step = if self.is_joined {
                let x = pile[0].position.x;
                let margin = i32::min(x - frame.rect.left, frame.rect.right - x) - 20;
                let room = i32::min(least_gap * 6 / 10, 2 * margin);
                (room / (count - 1).max(1)).clamp(0, MAX_STEP)
            } else {
                frame.category_width() * 7 / 10 / count
            };
            for (index, marker) in (0..).zip(pile) {
                marker.position.x += (2 * index + 1 - count) * step / 2;
            }
        }
        markers
    }
}

/// Markers that are closer than this hide each other.
const MIN_DISTANCE: i32 = 40;
/// About the width of a marker.
const MAX_STEP: i32 = 65;
