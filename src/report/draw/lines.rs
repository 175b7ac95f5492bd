//! Drawing of points over x, joined by lines if x is a number.

use super::legend::{Entry, Sample};
use super::marks::{self, Fill};
use super::panels::Shared;
use super::scale::{Axis, Scale, Tick};
use super::sheet::{LANE, Panel, SheetPart};
use super::style::{Look, NOTE, text_style};
use super::{Area, Drawn, inline_svg};
use crate::caption::y_words;
use crate::data::{CALCULATED, FigureData, Point, Points};
use crate::load_curve;
use crate::metric::Unit;
use distkv_experiment::Parameter;
use distkv_experiment::figure_spec::{AxisSpec, PERCENTILE, ScaleKind};
use plotters::prelude::{PathElement, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _};
use std::collections::BTreeSet;

pub(super) fn part<'a>(
    data: &'a FigureData,
    points: &'a Points,
    shared: &'a Shared,
) -> (Vec<Entry>, SheetPart<'a>) {
    let sample = |look| match points.categories {
        Some(_) => Sample::Marker(look),
        None => Sample::Line(look),
    };
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        draw_hint(area, panel, (data, points), 0)?;
        draw_one(area, panel, data)?;
        draw_bounds(area, panel, (points, shared), 0.35)?;
        for (index, line) in points.series.iter().enumerate() {
            let look = shared.look(&line.name);
            let shift = shift(index, points, panel);
            let at = |point: &Point| {
                let (x, y) = panel.at(point.x, point.y.value());
                (x + shift, y)
            };
            inline_svg::series(area, Some(shared.index(&line.name)))?;
            if points.categories.is_none() {
                let path: Vec<_> = line.points.iter().map(at).collect();
                panel.line(&path, |piece| marks::line(area, piece, look))?;
            }
            for point in &line.points {
                inline_svg::point(area, panel.nearest(at(point)))?;
                if !panel.holds(point.x, point.y.value()) {
                    continue;
                }
                draw_point(area, panel, (point, at(point)), look)?;
            }
        }
        inline_svg::series(area, None)
    };
    let (x, y) = (x_axis(data, points, shared), y_axis(data, shared));
    (legend(points, shared, sample), SheetPart::new(x, y, hint_lanes(data, points), body))
}

/// The legend entries: the series, then the theoretical lines.
pub(super) fn legend(
    points: &Points,
    shared: &Shared,
    sample: impl Fn(Look) -> Sample,
) -> Vec<Entry> {
    let entry = |line: &crate::data::Series| Entry {
        sample: sample(shared.look(&line.name)),
        name: line.name.clone(),
    };
    let is_seen = |line: &&crate::data::Series| shared.is_seen(&line.points, points.as_bars);
    points.series.iter().filter(is_seen).map(entry).chain(theory(points, shared)).collect()
}

pub(super) fn theory(points: &Points, shared: &Shared) -> Vec<Entry> {
    let bounds = points.bounds.iter().filter(|bound| shared.crosses(&bound.points));
    let entry = |bound: &crate::bound::Bound| Entry {
        sample: Sample::Bound(shared.bound(&bound.name)),
        name: bound.name.clone(),
    };
    bounds.map(entry).collect()
}

/// The x axis, with a tick at every measured x.
pub(super) fn x_axis(data: &FigureData, points: &Points, shared: &Shared) -> Axis {
    if let Some(names) = &points.categories {
        let name = |(index, name): (usize, &String)| (index as f64, data.axes[0].tick(name));
        let ticks: Vec<Tick> = names.iter().enumerate().map(name).collect();
        let label = parameter_label(data, &points.x_label);
        return Axis { scale: Scale::names(names.len()), ticks, label, is_named: true };
    }
    let mut all: Vec<&Point> = points.series.iter().flat_map(|line| &line.points).collect();
    if points.x_key == load_curve::X_KEY {
        let rates = Vec::from_iter(all.iter().map(|point| point.x));
        let scale = Scale::linear(&rates, true);
        return Axis::of_amounts(scale, "throughput", Unit::OperationsPerSecond, 0.0);
    }
    all.sort_by(|one, other| one.x.total_cmp(&other.x));
    all.dedup_by(|one, other| one.x.total_cmp(&other.x).is_eq());
    let xs = Vec::from_iter(all.iter().map(|point| point.x).chain(shared.xs.iter().copied()));
    let mut adjusted = data.adjusted.x.clone();
    if points.x_key == PERCENTILE {
        adjusted = AxisSpec { scale: Some(ScaleKind::Log), ..adjusted };
        // Only the median and the nines have ticks.
        all.retain(|point| {
            point.x == 2.0 || (point.x.log10() - point.x.log10().round()).abs() < 1e-6
        });
    }
    let scale = Scale::adjusted(&xs, false, &adjusted);
    let is_seen = |point: &&&Point| (0.0..=1.0).contains(&scale.share(point.x));
    let ticks = all.iter().filter(is_seen).map(|point| (point.x, data.axes[0].tick(&point.x_text)));
    let ticks: Vec<Tick> = ticks.collect();
    let label = parameter_label(data, &points.x_label);
    Axis { scale, ticks, label, is_named: false }
}

/// The label of an x axis that shows a parameter, which has the label `usual`.
pub(super) fn parameter_label(data: &FigureData, usual: &str) -> String {
    let key = data.axes[0].key.as_str();
    x_label(data, usual, if key == PERCENTILE { Some("%") } else { Parameter::named(key).unit })
}

/// The label that the figure's file gives, with `unit` unless it has brackets of its own.
/// Otherwise `usual`.
pub(super) fn x_label(data: &FigureData, usual: &str, unit: Option<&str>) -> String {
    match (&data.adjusted.x.label, unit) {
        (Some(given), Some(unit)) if !given.contains('(') => format!("{given} ({unit})"),
        (Some(given), _) => given.clone(),
        (None, _) => usual.to_owned(),
    }
}

pub(super) fn y_axis(data: &FigureData, shared: &Shared) -> Axis {
    let (what, unit) = y_words(data);
    let scale = Scale::adjusted(&shared.ys, true, &data.adjusted.y);
    let mut axis = Axis::of_amounts(scale, &what, unit, shared.most);
    if unit == Unit::Count && shared.ys.iter().all(|count| count.fract() == 0.0) {
        axis.ticks.retain(|tick| tick.0.fract() == 0.0);
    }
    axis
}

/// Says which side is better, and that the numbers are not measured if so.
fn hint(data: &FigureData, points: &Points) -> Option<&'static str> {
    let mut all = points.series.iter().flat_map(|line| &line.points);
    match data.metric.more_is_better() {
        _ if all.all(|point| point.notes.contains(&CALCULATED)) => {
            Some("calculated; more is better")
        }
        _ if points.x_key == load_curve::X_KEY => Some("lower right is better"),
        _ if data.adjusted.ratio && data.tolerance().is_some() => Some("nearer to 1 is better"),
        Some(true) => Some("more is better"),
        Some(false) => Some("less is better"),
        None => None,
    }
}

pub(super) fn hint_lanes(data: &FigureData, points: &Points) -> i32 {
    hint(data, points).is_some().into()
}

/// Draws the hint above the panel, and above so many `lanes`.
pub(super) fn draw_hint(
    area: &Area<'_>,
    panel: &Panel<'_>,
    (data, points): (&FigureData, &Points),
    lanes: i32,
) -> Drawn {
    let Some(hint) = hint(data, points) else { return Ok(()) };
    let at = (i32::midpoint(panel.left, panel.right), panel.top - LANE * lanes - 25);
    area.draw(&Text::new(hint, at, text_style(NOTE, HPos::Center, VPos::Bottom)))
}

/// Draws the line at 1 if y is a ratio.
pub(super) fn draw_one(area: &Area<'_>, panel: &Panel<'_>, data: &FigureData) -> Drawn {
    if !data.adjusted.ratio || !panel.y.holds(1.0) {
        return Ok(());
    }
    let y = panel.y_at(1.0);
    area.draw(&PathElement::new([(panel.left, y), (panel.right, y)], BLACK.stroke_width(8)))
}

/// Draws the theoretical lines. If x is a name, each name has a short line of its own, `half` of a
/// category's width to either side, because there is nothing between two names.
pub(super) fn draw_bounds(
    area: &Area<'_>,
    panel: &Panel<'_>,
    (points, shared): (&Points, &Shared),
    half: f64,
) -> Drawn {
    for bound in &points.bounds {
        let index = shared.bound(&bound.name);
        let draw = |path: &[marks::At]| panel.line(path, |piece| marks::bound(area, piece, index));
        if points.categories.is_some() {
            for (x, y) in &bound.points {
                draw(&[panel.at(x - half, *y), panel.at(x + half, *y)])?;
            }
        } else {
            draw(&bound.points.iter().map(|(x, y)| panel.at(*x, *y)).collect::<Vec<_>>())?;
        }
    }
    Ok(())
}

pub(super) fn fill_of(point: &Point, look: Look) -> Fill {
    match (point.hollow, look.simulated || point.notes.contains(&CALCULATED)) {
        (true, _) => Fill::Hollow,
        (false, true) => Fill::Dotted,
        (false, false) => Fill::Full,
    }
}

/// The place of a series among those at one x, and their number. If no two series share an x, each is
/// alone there.
fn slot(index: usize, points: &Points) -> (usize, usize) {
    let xs = || points.series.iter().flat_map(|line| &line.points).map(|point| point.x.to_bits());
    let is_alone = xs().collect::<BTreeSet<_>>().len() == xs().count();
    if is_alone { (0, 1) } else { (index, points.series.len()) }
}

/// Horizontal shift of a series, so that series are side by side if x is a name. On an axis of numbers,
/// a shift would change the gaps between them.
fn shift(index: usize, points: &Points, panel: &Panel<'_>) -> i32 {
    let (index, count) = slot(index, points);
    let count = i32::try_from(count).unwrap_or(1);
    let step = match &points.categories {
        Some(_) if count > 1 => (panel.x_at(1.0) - panel.x_at(0.0)) * 7 / 10 / count,
        Some(_) | None => 0,
    };
    (2 * i32::try_from(index).unwrap_or(0) - (count - 1)) * step / 2
}

fn draw_point(
    area: &Area<'_>,
    panel: &Panel<'_>,
    (point, at): (&Point, (i32, i32)),
    look: Look,
) -> Drawn {
    marks::estimate(area, panel, (at.0, 28), &point.y, look.colour)?;
    marks::marker(area, at, look, fill_of(point, look))
}
