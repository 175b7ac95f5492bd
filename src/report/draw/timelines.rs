//! Drawing of time lines with their events, and of cumulative distributions.

use super::legend::{Entry, Sample};
use super::lines::{x_label, y_axis};
use super::marks::{self, At, Fill};
use super::panels::Shared;
use super::scale::{Axis, Scale};
use super::sheet::{LANE, Panel, SheetPart};
use super::style::{GRID, Look, NOTE, text_style, text_width};
use super::{Area, Drawn, inline_svg};
use crate::caption::{events, label, said_unit};
use crate::data::{Distribution, FigureData, Timeline, TimelineEstimate};
use crate::metric::Metric;
use distkv_experiment::figure_spec::AxisSpec;
use plotters::prelude::{Polygon, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{Color as _, RGBColor};

const EVENT: RGBColor = RGBColor(110, 110, 110);
/// Number of markers along a time line, enough to tell time lines apart in grey.
const MARKERS: usize = 8;

pub(super) fn part<'a>(
    data: &'a FigureData,
    timelines: &'a [Timeline],
    shared: &'a Shared,
) -> (Vec<Entry>, SheetPart<'a>) {
    let points = || timelines.iter().flat_map(|timeline| &timeline.points);
    let until = points().map(|point| point.to_seconds).fold(1.0_f64, f64::max);
    let x = match &data.adjusted.x {
        AxisSpec { range: None, scale: None, .. } => Scale::between(0.0, until),
        given => Scale::adjusted(&points().map(middle).collect::<Vec<_>>(), true, given),
    };
    let wanted = if shared.room > 4000 { 12 } else { 5 };
    let ticks = x.ticks(wanted);
    let x = Axis { ticks, ..axis(x, x_label(data, "time (s)", Some("s"))) };
    let marks = numbered(events(timelines), &x, shared.room);
    // An error share is drawn until the next known one: clients that wait try nothing meanwhile.
    let is_state = data.metric == Metric::ErrorShare;
    let lanes = marks.iter().map(|mark| mark.2 + 1).max().unwrap_or(0);
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        draw_events(area, panel, &marks)?;
        for timeline in timelines.iter().filter(|_| !is_state) {
            inline_svg::series(area, Some(shared.index(&timeline.name)))?;
            for run in unbroken(&timeline.points) {
                draw_band(area, panel, run, shared.look(&timeline.name))?;
            }
        }
        for (index, timeline) in timelines.iter().enumerate() {
            let look = shared.look(&timeline.name);
            inline_svg::series(area, Some(shared.index(&timeline.name)))?;
            for point in &timeline.points {
                inline_svg::point(area, panel.nearest(panel.at(middle(point), point.y.value())))?;
            }
            let runs: Vec<Vec<At>> = match is_state {
                true => vec![steps(panel, &timeline.points)],
                false => {
                    let at = |point: &TimelineEstimate| panel.at(middle(point), point.y.value());
                    unbroken(&timeline.points).map(|run| run.iter().map(at).collect()).collect()
                }
            };
            for path in runs {
                panel.line(&path, |piece| marks::line(area, piece, look))?;
            }
            let step = timeline.points.len().div_ceil(MARKERS).max(1);
            let first = index * step / timelines.len();
            for point in timeline.points.iter().skip(first).step_by(step) {
                if panel.holds(middle(point), point.y.value()) {
                    let at = panel.at(middle(point), point.y.value());
                    marks::marker(area, at, look, fill(look))?;
                }
            }
        }
        inline_svg::series(area, None)
    };
    let names = timelines.iter().map(|timeline| timeline.name.as_str());
    (legend(names, shared), SheetPart::new(x, y_axis(data, shared), lanes, body))
}

/// A path that stays level from each interval to the next one, also across gaps.
fn steps(panel: &Panel<'_>, points: &[TimelineEstimate]) -> Vec<At> {
    let mut path = Vec::new();
    for (index, point) in points.iter().enumerate() {
        let until = points.get(index + 1).map_or(point.to_seconds, |next| next.from_seconds);
        path.push(panel.at(point.from_seconds, point.y.value()));
        path.push(panel.at(until, point.y.value()));
    }
    path
}

pub(super) fn distributions<'a>(
    data: &'a FigureData,
    all: &'a [Distribution],
    shared: &'a Shared,
) -> (Vec<Entry>, SheetPart<'a>) {
    let x = Scale::adjusted(&shared.xs, false, &data.adjusted.x);
    let y = Axis {
        ticks: [0.0, 0.25, 0.5, 0.75, 1.0].map(|share| (share, share.to_string())).into(),
        scale: Scale::between(0.0, 1.03),
        label: data.adjusted.y.label.clone().unwrap_or_else(|| "share of events".to_owned()),
        is_named: false,
    };
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        for one in all {
            let look = shared.look(&one.name);
            inline_svg::series(area, Some(shared.index(&one.name)))?;
            let count = one.values.len() as f64;
            let mut path: Vec<At> = vec![panel.at(one.values[0], 0.0)];
            for (index, value) in one.values.iter().enumerate() {
                path.push(panel.at(*value, index as f64 / count));
                path.push(panel.at(*value, (index + 1) as f64 / count));
                inline_svg::point(
                    area,
                    panel.nearest(panel.at(*value, (index + 1) as f64 / count)),
                )?;
            }
            path.push((panel.right.max(panel.x_at(one.quantile(1.0))), panel.y_at(1.0)));
            panel.line(&path, |piece| marks::line(area, piece, look))?;
            for share in [0.25, 0.5, 0.75, 1.0] {
                if panel.holds(one.quantile(share), share) {
                    marks::marker(area, panel.at(one.quantile(share), share), look, fill(look))?;
                }
            }
        }
        inline_svg::series(area, None)
    };
    let mut entries = legend(all.iter().map(|one| one.name.as_str()), shared);
    // Panels differ in the number of samples, and the values of latencies are quantiles.
    if shared.is_alone && data.metric.latency().is_none() {
        for (entry, one) in entries.iter_mut().zip(all) {
            entry.name += &format!(", n={}", one.values.len());
        }
    }
    let x = axis(x, x_label(data, &label(&data.metric), said_unit(data.metric.unit_kind())));
    (entries, SheetPart::new(x, y, 0, body))
}

fn legend<'a>(names: impl Iterator<Item = &'a str>, shared: &Shared) -> Vec<Entry> {
    let entry =
        |name: &str| Entry { sample: Sample::Line(shared.look(name)), name: name.to_owned() };
    names.map(entry).collect()
}

fn axis(scale: Scale, label: String) -> Axis {
    Axis { ticks: scale.ticks(5), scale, label, is_named: false }
}

fn fill(look: Look) -> Fill {
    if look.simulated { Fill::Dotted } else { Fill::Full }
}

fn middle(point: &TimelineEstimate) -> f64 {
    f64::midpoint(point.from_seconds, point.to_seconds)
}

/// The runs of adjacent points: a line is interrupted where an interval has no number.
fn unbroken(points: &[TimelineEstimate]) -> impl Iterator<Item = &[TimelineEstimate]> {
    points.chunk_by(|one, next| next.from_seconds - one.to_seconds < 1e-6)
}

fn draw_band(area: &Area<'_>, panel: &Panel<'_>, run: &[TimelineEstimate], look: Look) -> Drawn {
    let end = |point: &TimelineEstimate, end: Option<f64>| Some(panel.corner(middle(point), end?));
    let seen = || run.iter().filter(|point| panel.x.holds(middle(point)));
    let low: Option<Vec<At>> = seen().map(|point| end(point, point.y.low)).collect();
    let high: Option<Vec<At>> = seen().map(|point| end(point, point.y.high)).collect();
    let (Some(mut outline), Some(high)) = (low, high) else { return Ok(()) };
    outline.extend(high.into_iter().rev());
    if outline.len() < 4 {
        return Ok(());
    }
    area.draw(&Polygon::new(outline, look.colour.mix(0.18).filled()))
}

/// The mark of an event: (seconds, number, row).
type Mark = (f64, String, i32);

/// The events as numbers, which the footnote explains. Each number is in the lowest row where it
/// touches no other number. `room` is the approximate width of the panel.
fn numbered(events: &[(f64, String)], x: &Axis, room: i32) -> Vec<Mark> {
    let mut free_from: Vec<i32> = Vec::new();
    let mut marks = Vec::new();
    for (index, (seconds, _)) in events.iter().enumerate().filter(|event| x.holds(event.1.0)) {
        let text = (index + 1).to_string();
        let at = marks::to_units(x.scale.share(*seconds) * f64::from(room));
        let half = text_width(&text, NOTE) / 2 + 12;
        let free = free_from.iter().position(|free| *free <= at - half);
        let row = free.unwrap_or(free_from.len());
        if free.is_none() {
            free_from.push(0);
        }
        free_from[row] = at + half;
        marks.push((*seconds, text, i32::try_from(row).unwrap_or(0)));
    }
    marks
}

/// Draws a line for each event, with its number on top.
fn draw_events(area: &Area<'_>, panel: &Panel<'_>, events: &[Mark]) -> Drawn {
    for (seconds, text, row) in events {
        let x = panel.x_at(*seconds);
        let y = panel.top - 10 - LANE * row;
        marks::dashed(area, &[(x, panel.bottom), (x, y)], (40, 30), EVENT.stroke_width(7))?;
        let style = text_style(NOTE, HPos::Center, VPos::Bottom);
        area.draw(&Text::new(text.clone(), (x, y - 8), style))?;
    }
    let top = [(panel.left, panel.top), (panel.right, panel.top)];
    marks::dashed(area, &top, (0, 0), GRID.stroke_width(3))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_numbered_in_order_and_no_number_touches_another() {
        super::super::style::load_font().unwrap();
        let event = |seconds: f64| (seconds, "kill the leader".to_owned());
        let x = axis(Scale::between(0.0, 10.0), String::new());
        let marks = numbered(&[1.0, 1.1, 8.0, 12.0].map(event), &x, 2500);
        let seen: Vec<(&str, i32)> = marks.iter().map(|mark| (mark.1.as_str(), mark.2)).collect();
        assert_eq!(seen, [("1", 0), ("2", 1), ("3", 0)], "none beyond the axis");
    }
}
