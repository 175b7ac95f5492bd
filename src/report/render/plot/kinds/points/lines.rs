//! Points as markers, which lines join if x is a number.

use super::{PointPlot, point_fill, regimes};
use crate::figures::Row;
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
    legend.extend(regimes::legend(plot));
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
        regimes::draw(self.plot, canvas, frame);
        self.plot.draw_baseline(canvas, frame);
        self.plot.draw_bounds(canvas, frame, 0.35);
        let markers = self.markers(frame);
        self.draw_own_bounds(canvas, frame, &markers);
        self.draw_error_bars(canvas, frame, &markers);
        for line_index in 0..self.plot.context.lines.len() {
            self.draw_series(canvas, frame, line_index, &markers);
        }
        canvas.end_series();
    }
}

/// The place of a point on the canvas.
struct Marker<'a> {
    line_index: usize,
    point: &'a Row,
    position: Position,
    /// Its size as a percentage of the usual one.
    percent: i32,
}

impl<'a> Lines<'a> {
    /// Draws the bound of each series in its colour: along its line, above its marker in a category,
    /// or upright in a load curve.
    fn draw_own_bounds(&self, canvas: &mut Canvas, frame: &Frame<'_>, markers: &[Marker<'_>]) {
        let mut paths: Vec<(usize, Vec<Position>)> = Vec::new();
        for (series, limit) in self.plot.throughput_limits() {
            let x = frame.x_at(limit);
            paths.push((
                series,
                [frame.rect.top, frame.rect.bottom].map(|y| Position::new(x, y)).into(),
            ));
        }
        for bound in &self.plot.points.bounds {
            let Some(series) = bound.series else { continue };
            if self.is_joined {
                let path = bound.points.iter().map(|point| frame.position(point.x, point.y));
                paths.push((series, path.collect()));
                continue;
            }
            for marker in markers.iter().filter(|marker| marker.point.series == series) {
                let Some(y) = bound.y_at(marker.point.position) else { continue };
                let centre = Position::new(marker.position.x, frame.y_at(y));
                paths.push((series, vec![centre.offset(-75, 0), centre.offset(75, 0)]));
            }
        }
        for (series, path) in paths {
            let Some(line_index) = self.plot.line_of(series) else { continue };
            let colour = self.plot.context.series[line_index].style.edge_colour();
            for piece in frame.rect.clip(&path) {
                marks::draw_own_bound(canvas, &piece, colour);
            }
        }
    }

    /// The intervals lie behind all lines and markers.
    fn draw_error_bars(&self, canvas: &mut Canvas, frame: &Frame<'_>, markers: &[Marker<'_>]) {
        let are_wide = self.plot.has_wide_intervals(frame);
        for Marker { line_index, point, position, .. } in markers {
            if !frame.contains(point.x, point.y.value()) {
                continue;
            }
            let series = self.plot.context.series[*line_index];
            canvas.start_series(series.index);
            if are_wide {
                frame.draw_faint_error_bar(
                    canvas,
                    &point.y,
                    position.x,
                    series.style.edge_colour(),
                );
            } else {
                frame.draw_error_bar(canvas, &point.y, position.x, 28, series.style.colour);
                self.draw_throughput_interval(canvas, frame, *line_index, point);
            }
        }
    }

    fn draw_series(
        &self,
        canvas: &mut Canvas,
        frame: &Frame<'_>,
        line_index: usize,
        markers: &[Marker<'_>],
    ) {
        let series = self.plot.context.series[line_index];
        canvas.start_series(series.index);
        if self.is_joined {
            let points = self.plot.context.lines[line_index].rows.iter();
            let path: Vec<_> =
                points.map(|point| frame.position(point.x, point.y.value())).collect();
            frame.draw_line(canvas, &path, series.style);
        }
        for &Marker { point, position, percent, .. } in
            markers.iter().filter(|marker| marker.line_index == line_index)
        {
            canvas.annotate_point(frame.rect.clamp(position));
            if frame.contains(point.x, point.y.value()) {
                let fill = point_fill(point, series.style);
                marks::draw_scaled_marker(canvas, position, series.style, fill, percent);
            }
        }
    }

    /// Draws the horizontal error bar of a point of a load curve.
    fn draw_throughput_interval(
        &self,
        canvas: &mut Canvas,
        frame: &Frame<'_>,
        line_index: usize,
        point: &Row,
    ) {
        let context = self.plot.context;
        let series = &context.panel.series[point.series];
        let Some(throughput) = context.figure.throughput_at(series, point) else { return };
        let Some((low, high)) = throughput.low.zip(throughput.high) else { return };
        let style = context.series[line_index].style.colour.stroke_width(9);
        let ends = [low, high].map(|x| frame.rect.clamp(frame.position(x, point.y.value())));
        canvas.polyline(&ends, style);
        for end in ends {
            canvas.polyline(&[end.offset(0, -28), end.offset(0, 28)], style);
        }
    }

    /// The markers of all points, in their order. On a numeric axis each stands at its exact x.
    fn markers(&self, frame: &Frame<'_>) -> Vec<Marker<'a>> {
        let mut markers = Vec::new();
        for (line_index, line) in self.plot.context.lines.iter().enumerate() {
            for point in line.rows {
                let mut position = frame.position(point.x, point.y.value());
                if !self.is_joined {
                    position.x += self.offset_in_category(frame, line_index, point);
                }
                markers.push(Marker { line_index, point, position, percent: 100 });
            }
        }
        enlarge_hidden(&mut markers);
        markers
    }

    /// The systems of a category stand side by side. A published number stands in line with ours.
    fn offset_in_category(&self, frame: &Frame<'_>, line_index: usize, point: &Row) -> i32 {
        let place = |index: usize| {
            let style = self.plot.context.series[index].style;
            (style.colour, style.marker, style.open_half)
        };
        let mut places = Vec::new();
        for (index, line) in self.plot.context.lines.iter().enumerate() {
            if line.row_at(point.position).is_some() && !places.contains(&place(index)) {
                places.push(place(index));
            }
        }
        let count = i32::try_from(places.len()).unwrap_or(i32::MAX);
        let own = (0..).zip(&places).find(|(_, other)| **other == place(line_index));
        let index = own.map_or(0, |(index, _)| index);
        (2 * index + 1 - count) * (frame.category_width() * 7 / 10 / count) / 2
    }
}

/// Enlarges each marker that later ones would hide, so that it shows around them.
fn enlarge_hidden(markers: &mut [Marker<'_>]) {
    for index in 0..markers.len() {
        let Marker { line_index, position, .. } = markers[index];
        let hides = |later: &&Marker<'_>| {
            let distance =
                (later.position.x - position.x).abs().max((later.position.y - position.y).abs());
            later.line_index != line_index && distance < MIN_DISTANCE
        };
        markers[index].percent = match markers[index + 1..].iter().filter(hides).count() {
            0 => 100,
            1 => 135,
            _ => 165,
        };
    }
}

/// Markers that are closer than this hide each other.
const MIN_DISTANCE: i32 = 20;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::{Place, exactly};

    #[test]
    fn a_hidden_marker_grows_and_keeps_its_place() {
        let point = Row::new(0, Place::Point, exactly(1.0));
        let mut markers = [(0, 500), (1, 505), (2, 800)].map(|(line_index, y)| Marker {
            line_index,
            point: &point,
            position: Position::new(300, y),
            percent: 100,
        });
        enlarge_hidden(&mut markers);
        assert_eq!(markers.each_ref().map(|marker| marker.percent), [135, 100, 100]);
        assert!(markers.iter().all(|marker| marker.position.x == 300));
    }
}
