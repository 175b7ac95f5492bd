//! Points as markers, which lines join if x is a number.

use super::{PointPlot, point_fill};
use crate::figures::Point;
use crate::render::plot::canvas::{Canvas, Position};
use crate::render::plot::marks;
use crate::render::plot::sheet::{Axis, Content, Frame, Sample, Subplot};
use std::collections::BTreeSet;

pub(super) fn subplot(plot: PointPlot<'_>, y: Axis) -> Subplot<'_> {
    let is_joined = plot.points.categories().is_none();
    let mut legend = plot.series_legend(if is_joined { Sample::Line } else { Sample::Marker });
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
        self.plot.draw_hint(canvas, frame, 0);
        self.plot.draw_baseline(canvas, frame);
        self.plot.draw_bounds(canvas, frame, 0.35);
        for line_index in 0..self.plot.points.lines.len() {
            self.draw_series(canvas, frame, line_index);
        }
        canvas.end_series();
    }
}

impl Lines<'_> {
    fn draw_series(&self, canvas: &mut Canvas, frame: &Frame<'_>, line_index: usize) {
        let points = &self.plot.points.lines[line_index].points;
        let series = self.plot.context.series[line_index];
        let shift = self.horizontal_shift(frame, line_index);
        let position = |point: &Point| frame.position(point.x, point.y.value()).offset(shift, 0);
        let path: Vec<Position> = points.iter().map(position).collect();

        canvas.start_series(series.index);
        if self.is_joined {
            frame.draw_line(canvas, &path, series.style);
        }
        for (point, position) in points.iter().zip(path) {
            canvas.annotate_point(frame.rect.clamp(position));
            if frame.contains(point.x, point.y.value()) {
                frame.draw_error_bar(canvas, &point.y, position.x, 28, series.style.colour);
                marks::draw_marker(canvas, position, series.style, point_fill(point, series.style));
            }
        }
    }

    /// The shift that puts series side by side if they share a category. On an axis of numbers, a
    /// shift would change the gaps between the points.
    fn horizontal_shift(&self, frame: &Frame<'_>, line_index: usize) -> i32 {
        let points = self.plot.points;
        let distinct_xs: BTreeSet<u64> = points.all().map(|point| point.x.to_bits()).collect();
        if self.is_joined || distinct_xs.len() == points.all().count() {
            return 0;
        }
        let line_count = i32::try_from(points.lines.len()).unwrap_or(1);
        let line_index = i32::try_from(line_index).unwrap_or(0);
        let step = frame.category_width() * 7 / 10 / line_count;
        (2 * line_index - (line_count - 1)) * step / 2
    }
}
