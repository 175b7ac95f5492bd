//! Timelines, with the bands of their intervals and their numbered events.

use super::{PlotKind, value_and_interval};
use crate::figures::{Event, Line, Panel, Row, Timelines};
use crate::render::plot::canvas::font::{NOTE_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Dash, Position, TextStyle, to_units};
use crate::render::plot::context::{PanelContext, StyledSeries};
use crate::render::plot::marks::{self, Fill};
use crate::render::plot::sheet::{
    Axis, Content, Frame, HEADER_ROW_HEIGHT, Sample, Scale, ScaleStart, Subplot,
};
use crate::render::plot::style::GRID_COLOUR;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{Color as _, RGBColor};

impl PlotKind for Timelines {
    fn y_values(&self, panel: &Panel) -> Vec<f64> {
        panel.rows.iter().flat_map(|point| value_and_interval(&point.y)).collect()
    }

    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a> {
        let x = time_axis(context);
        let events = place_events(self.most_events(), &x, context.estimated_width);
        Subplot {
            title: None,
            x,
            y: context.metric_axis(),
            legend: context.series.iter().map(|series| series.legend_entry(Sample::Line)).collect(),
            header_rows: events.iter().map(|event| event.row + 1).max().unwrap_or(0),
            content: Box::new(Curves {
                timelines: &context.lines,
                series: &context.series,
                events,
                // An error share holds until the next known one: clients that wait try nothing.
                as_steps: context.panel.metric == Metric::ErrorShare,
            }),
        }
    }
}

struct Curves<'a> {
    timelines: &'a [Line<'a>],
    series: &'a [StyledSeries<'a>],
    events: Vec<EventMark>,
    as_steps: bool,
}

/// An event as a number above the frame, which the legend explains.
#[derive(Debug, PartialEq)]
struct EventMark {
    seconds: f64,
    number: usize,
    row: i32,
}

impl Content for Curves<'_> {
    /// In files, a band hides those behind it. So the edges of all bands are drawn on top.
    fn draw_background(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        if self.as_steps {
            return;
        }
        let mut bands = Vec::new();
        for (timeline, series) in self.timelines.iter().zip(self.series) {
            let outlines = contiguous_runs(timeline.rows).filter_map(|run| band(frame, run));
            bands.extend(outlines.map(|outline| (series, outline)));
        }
        for (series, outline) in &bands {
            canvas.start_series(series.index);
            canvas.fill_polygon(outline, series.style.colour.mix(0.18));
        }
        for (series, outline) in &bands {
            canvas.start_series(series.index);
            canvas.polyline(outline, series.style.colour.mix(0.45).stroke_width(4));
        }
        canvas.end_series();
    }

    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        for event in &self.events {
            event.draw(canvas, frame);
        }
        canvas.polyline(&frame.horizontal_line(frame.rect.top), GRID_COLOUR.stroke_width(3));
        for line_index in 0..self.timelines.len() {
            self.draw_timeline(canvas, frame, line_index);
        }
        canvas.end_series();
    }
}

impl Curves<'_> {
    fn draw_timeline(&self, canvas: &mut Canvas, frame: &Frame<'_>, line_index: usize) {
        let points = self.timelines[line_index].rows;
        let StyledSeries { index, style, .. } = self.series[line_index];
        let position = |point: &Row| frame.position(midpoint(point), point.y.value());

        canvas.start_series(index);
        for point in points {
            canvas.annotate_point(frame.rect.clamp(position(point)));
        }
        if self.as_steps {
            frame.draw_line(canvas, &step_path(frame, points), style);
        } else {
            for run in contiguous_runs(points) {
                let path: Vec<Position> = run.iter().map(position).collect();
                frame.draw_line(canvas, &path, style);
            }
        }

        // The markers of the timelines are staggered, so that they do not hide each other.
        let step = points.len().div_ceil(MARKER_COUNT).max(1);
        let first = line_index * step / self.timelines.len();
        for point in points.iter().skip(first).step_by(step) {
            if frame.contains(midpoint(point), point.y.value()) {
                marks::draw_marker(canvas, position(point), style, Fill::for_series(style));
            }
        }
    }
}

impl EventMark {
    /// Draws a line through the frame, with the number on top.
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        let x = frame.x_at(self.seconds);
        let top = Position::new(x, frame.rect.top - 10 - HEADER_ROW_HEIGHT * self.row);
        let line = [Position::new(x, frame.rect.bottom), top];
        canvas.line(&line, Dash::Dashed { length: 40, gap: 30 }, EVENT_COLOUR.stroke_width(7));
        let style = TextStyle::new(NOTE_SIZE, HPos::Center, VPos::Bottom);
        canvas.text(&self.number.to_string(), top.offset(0, -8), style);
    }
}

fn time_axis(context: &PanelContext<'_>) -> Axis {
    let points = context.panel.rows.iter();
    let spec = &context.panel.style.x;
    let scale = if spec.range.is_none() && spec.scale.is_none() {
        Scale::between(0.0, points.map(Row::x_end).fold(1.0, f64::max))
    } else {
        let times: Vec<f64> = points.map(midpoint).collect();
        Scale::new(&times, ScaleStart::Zero, spec)
    };
    let tick_count = if context.estimated_width > 4000 { 12 } else { Axis::DEFAULT_TICK_COUNT };
    let label = context.x_label(&text!("drawn-time"), Some(Unit::Seconds.symbol()));
    Axis::with_tick_count(scale, label, tick_count)
}

/// Puts the number of each event on the axis into the lowest row where it touches no other number.
fn place_events(events: &[Event], axis: &Axis, axis_width: i32) -> Vec<EventMark> {
    let mut row_ends: Vec<i32> = Vec::new();
    let mut marks = Vec::new();
    for (number, event) in (1_usize..).zip(events) {
        if !axis.contains(event.seconds) {
            continue;
        }
        let x = to_units(axis.scale.fraction(event.seconds) * f64::from(axis_width));
        let half_width = text_width(&number.to_string(), NOTE_SIZE) / 2 + 12;
        let row = row_ends.iter().position(|end| *end <= x - half_width).unwrap_or(row_ends.len());
        match row_ends.get_mut(row) {
            Some(end) => *end = x + half_width,
            None => row_ends.push(x + half_width),
        }
        let row = i32::try_from(row).unwrap_or(0);
        marks.push(EventMark { seconds: event.seconds, number, row });
    }
    marks
}

/// A path that stays level from each interval to the next one, also across gaps.
fn step_path(frame: &Frame<'_>, points: &[Row]) -> Vec<Position> {
    let mut path = Vec::new();
    for (index, point) in points.iter().enumerate() {
        let until = points.get(index + 1).map_or(point.x_end(), |next| next.x);
        path.push(frame.position(point.x, point.y.value()));
        path.push(frame.position(until, point.y.value()));
    }
    path
}

/// The outline of the intervals of a run, if it has several points on the axis and all have one.
fn band(frame: &Frame<'_>, run: &[Row]) -> Option<Vec<Position>> {
    let mut outline = Vec::new();
    let mut upper_edge = Vec::new();
    for point in run.iter().filter(|point| frame.x.contains(midpoint(point))) {
        outline.push(frame.corner(midpoint(point), point.y.low?));
        upper_edge.push(frame.corner(midpoint(point), point.y.high?));
    }
    let has_width = outline.len() >= 2;
    outline.extend(upper_edge.into_iter().rev());
    has_width.then_some(outline)
}

/// The runs of adjacent points: a line is interrupted where an interval has no number.
fn contiguous_runs(points: &[Row]) -> impl Iterator<Item = &[Row]> {
    points.chunk_by(|point, next| next.x - point.x_end() < 1e-6)
}

fn midpoint(point: &Row) -> f64 {
    f64::midpoint(point.x, point.x_end())
}

const EVENT_COLOUR: RGBColor = RGBColor(110, 110, 110);
/// The number of markers along a timeline, enough to tell timelines apart in grey.
const MARKER_COUNT: usize = 8;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_on_the_axis_are_numbered_in_order_and_no_number_touches_another() {
        let event = |seconds| Event { seconds, name: "kill the leader".to_owned() };
        let axis = Axis::numeric(Scale::between(0.0, 10.0), String::new());
        assert_eq!(
            place_events(&[event(1.0), event(1.1), event(8.0), event(12.0)], &axis, 2500),
            [
                EventMark { seconds: 1.0, number: 1, row: 0 },
                EventMark { seconds: 1.1, number: 2, row: 1 },
                EventMark { seconds: 8.0, number: 3, row: 0 },
            ]
        );
    }
}
