//! Drawing of a ratio over two parameters: a field for each measured place in the colour of its winner,
//! and a border between the places of the two winners.

use super::legend::{Entry, Sample};
use super::lines::parameter_label;
use super::scale::{Axis, Scale, Tick};
use super::sheet::{Panel, SheetPart};
use super::style::{NOTE, TEXT, text_style, text_width};
use super::{Area, Drawn, inline_svg};
use crate::data::{Cell, FigureData, Surface, legend_name};
use crate::stats::Estimate;
use plotters::prelude::{PathElement, Rectangle, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, RGBColor, WHITE};

/// The colours of places at which the series is better, and of those at which its baseline is.
const SERIES: RGBColor = RGBColor(213, 94, 0);
const BASELINE: RGBColor = RGBColor(0, 114, 178);
/// From this factor on, above or below 1, the colour has its full strength.
const FULL_FACTOR: f64 = 4.0;

pub(super) fn part<'a>(data: &'a FigureData, surface: &'a Surface) -> (Vec<Entry>, SheetPart<'a>) {
    let ticks = |axis: usize, places: &[(f64, String)]| {
        let names = data.axes[axis].values.iter().zip(places).enumerate();
        let name = |(index, (plain, shown)): (usize, (&(String, _), &(f64, String)))| {
            (index as f64, legend_name(&data.axes[axis].tick(&plain.0), plain.0 != shown.1))
        };
        names.map(name).collect::<Vec<Tick>>()
    };
    let axis = |ticks: Vec<Tick>, label: String| Axis {
        scale: Scale::names(ticks.len()),
        ticks,
        label,
        is_named: true,
    };
    let (side, sign) = match data.metric.more_is_better() {
        Some(is_more) => ("better", if is_more { 1.0 } else { -1.0 }),
        None => ("more", 1.0),
    };
    let gain = move |cell: &Cell| sign * cell.ratio.value().ln();
    let field = |colour: RGBColor, name: &str| Entry {
        sample: Sample::Band(colour.mix(0.5)),
        name: format!("{side}: {name}"),
    };
    // The panel of a publication shares the legend of ours.
    let is_ours = !crate::published::is_published(data, &surface.series);
    let sides = [field(SERIES, &surface.series), field(BASELINE, &surface.baseline)];
    let border = Entry { sample: Sample::Contour, name: "break-even".to_owned() };
    let sides = sides.into_iter().filter(|_| is_ours);
    let legend = sides.chain((!surface.is_on_one_side()).then_some(border)).collect();
    let (xs, ys) = (ticks(0, &surface.xs), ticks(1, &surface.ys));
    let x_label = parameter_label(data, &surface.x_label);
    let y_label = data.adjusted.y.label.clone().unwrap_or_else(|| surface.y_label.clone());
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        for cell in &surface.cells {
            draw_field(area, panel, cell, gain(cell))?;
        }
        draw_border(area, panel, surface)?;
        draw_numbers(area, panel, surface)
    };
    let part = SheetPart::new(axis(xs, x_label), axis(ys, y_label), 0, body);
    (legend, part)
}

fn draw_field(area: &Area<'_>, panel: &Panel<'_>, cell: &Cell, gain: f64) -> Drawn {
    let (x, y) = (cell.x as f64, cell.y as f64);
    let strength = (gain / FULL_FACTOR.ln()).clamp(-1.0, 1.0);
    let colour = if strength > 0.0 { SERIES } else { BASELINE };
    let corners = [panel.at(x - 0.5, y - 0.5), panel.at(x + 0.5, y + 0.5)];
    area.draw(&Rectangle::new(corners, colour.mix(0.6 * strength.abs()).filled()))?;
    area.draw(&Rectangle::new(corners, WHITE.stroke_width(8)))
}

/// Draws the edges between neighbours whose ratios are on opposite sides of 1.
fn draw_border(area: &Area<'_>, panel: &Panel<'_>, surface: &Surface) -> Drawn {
    for cell in &surface.cells {
        let is_opposite = |x: usize, y: usize| {
            let other = surface.at(x, y, crate::data::Level::Median);
            other.is_some_and(|other| (other > 1.0) != (cell.ratio.value() > 1.0))
        };
        let (right, top) = (cell.x as f64 + 0.5, cell.y as f64 + 0.5);
        let edges = [
            (is_opposite(cell.x + 1, cell.y), panel.at(right, top - 1.0)),
            (is_opposite(cell.x, cell.y + 1), panel.at(right - 1.0, top)),
        ];
        for (_, from) in edges.into_iter().filter(|edge| edge.0) {
            area.draw(&PathElement::new([from, panel.at(right, top)], BLACK.stroke_width(16)))?;
        }
    }
    Ok(())
}

/// Writes the ratio at each place, in brackets if its interval includes 1.
fn draw_numbers(area: &Area<'_>, panel: &Panel<'_>, surface: &Surface) -> Drawn {
    let place = panel.x_at(1.0) - panel.x_at(0.0);
    for cell in &surface.cells {
        let at = panel.at(cell.x as f64, cell.y as f64);
        inline_svg::point(area, at)?;
        let Estimate { median, low, high, .. } = cell.ratio;
        let number = if median >= 1.95 { format!("{median:.1}x") } else { format!("{median:.2}x") };
        let text = match (low, high) {
            (Some(low), Some(high)) if low <= 1.0 && high >= 1.0 => format!("({number})"),
            (Some(_) | None, _) => number,
        };
        let fits = text_width(&text, TEXT) + 120 < place;
        let size = if fits { TEXT } else { NOTE };
        area.draw(&Text::new(text, at, text_style(size, HPos::Center, VPos::Center)))?;
    }
    Ok(())
}
