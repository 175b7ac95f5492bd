//! Drawing of a ratio over two parameters: a coloured field for each measured place, the line where
//! the ratio is 1, and the band where the interval of the ratio includes 1.

use super::legend::{Entry, Sample};
use super::lines::{short_text, x_label};
use super::marks::At;
use super::scale::{Axis, Scale, Tick};
use super::sheet::{Panel, SheetPart};
use super::style::{NOTE, TEXT, text_style, text_width};
use super::{Area, Drawn, inline_svg};
use crate::data::{FigureData, Level, Surface};
use crate::stats::Estimate;
use plotters::prelude::{PathElement, Rectangle, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, RGBAColor, RGBColor, WHITE};

const MORE: RGBColor = RGBColor(213, 94, 0);
const LESS: RGBColor = RGBColor(0, 114, 178);
/// From this factor on, above or below 1, the colour has its full strength.
const FULL_FACTOR: f64 = 4.0;
/// Steps of the fine grid between two measured places.
const FINE: u32 = 24;

fn band() -> RGBAColor {
    BLACK.mix(0.28)
}

pub(super) fn part<'a>(data: &'a FigureData, surface: &'a Surface) -> (Vec<Entry>, SheetPart<'a>) {
    let ticks = |places: &[(f64, String)]| {
        let name = |(index, place): (usize, &(f64, String))| (index as f64, short_text(&place.1));
        places.iter().enumerate().map(name).collect::<Vec<Tick>>()
    };
    let axis = |ticks: Vec<Tick>, label: String| Axis {
        scale: Scale::names(ticks.len()),
        ticks,
        label,
        is_named: true,
    };
    // The legend has no entry for a line or band that is not drawn.
    let entry = |is_there: bool, sample: Sample, name: &str| {
        is_there.then(|| Entry { sample, name: name.to_owned() })
    };
    let legend = [
        entry(!surface.is_on_one_side(), Sample::Contour, "break-even (1x)"),
        entry(has_band(surface), Sample::Band(band()), "95 % CI holds 1"),
    ];
    let (xs, ys) = (ticks(&surface.xs), ticks(&surface.ys));
    let x_label = x_label(data, &surface.x_label, &xs);
    let y_label = data.adjusted.y.label.clone().unwrap_or_else(|| without_bytes(&surface.y_label));
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        draw_fields(area, panel, surface)?;
        draw_band(area, panel, surface)?;
        draw_contour(area, panel, surface)?;
        draw_numbers(area, panel, surface)
    };
    let part = SheetPart::new(axis(xs, x_label), axis(ys, y_label), 0, body);
    (legend.into_iter().flatten().collect(), part)
}

/// The label without its unit, because sizes have their unit at each tick.
fn without_bytes(label: &str) -> String {
    label.trim_end_matches(" (bytes)").to_owned()
}

fn draw_fields(area: &Area<'_>, panel: &Panel<'_>, surface: &Surface) -> Drawn {
    for cell in &surface.cells {
        let (x, y) = (cell.x as f64, cell.y as f64);
        let strength = (cell.ratio.value().ln() / FULL_FACTOR.ln()).clamp(-1.0, 1.0);
        let colour = if strength > 0.0 { MORE } else { LESS };
        let corners = [panel.at(x - 0.5, y - 0.5), panel.at(x + 0.5, y + 0.5)];
        area.draw(&Rectangle::new(corners, colour.mix(0.75 * strength.abs()).filled()))?;
        area.draw(&Rectangle::new(corners, WHITE.stroke_width(8)))?;
    }
    Ok(())
}

/// Draws the band in rows of a fine grid, with adjacent cells joined to one rectangle.
fn draw_band(area: &Area<'_>, panel: &Panel<'_>, surface: &Surface) -> Drawn {
    let step = 1.0 / f64::from(FINE);
    for row in 0..fine_steps(surface.ys.len()) {
        let y = f64::from(row) * step;
        let mut from = None;
        let last = fine_steps(surface.xs.len());
        for column in 0..=last {
            let x = f64::from(column) * step;
            let inside = column < last && is_in_band(surface, x + step / 2.0, y + step / 2.0);
            match (inside, from) {
                (true, None) => from = Some(x),
                (false, Some(start)) => {
                    let corners = [panel.at(start, y), panel.at(x, y + step)];
                    area.draw(&Rectangle::new(corners, band().filled()))?;
                    from = None;
                }
                (true, Some(_)) | (false, None) => {}
            }
        }
    }
    Ok(())
}

/// True if the interval of the ratio includes 1 at this place.
fn is_in_band(surface: &Surface, x: f64, y: f64) -> bool {
    let low = surface.log_ratio(x, y, Level::Low);
    let high = surface.log_ratio(x, y, Level::High);
    matches!((low, high), (Some(low), Some(high)) if low <= 0.0 && high >= 0.0)
}

fn has_band(surface: &Surface) -> bool {
    let step = 1.0 / f64::from(FINE);
    let middles =
        |places: usize| (0..fine_steps(places)).map(move |at| (f64::from(at) + 0.5) * step);
    middles(surface.ys.len()).any(|y| middles(surface.xs.len()).any(|x| is_in_band(surface, x, y)))
}

fn fine_steps(places: usize) -> u32 {
    u32::try_from(places.saturating_sub(1)).unwrap_or(0) * FINE
}

/// The line where the median of the ratio is 1, by marching squares.
fn draw_contour(area: &Area<'_>, panel: &Panel<'_>, surface: &Surface) -> Drawn {
    let step = 1.0 / f64::from(FINE);
    let log =
        |x: u32, y: u32| surface.log_ratio(f64::from(x) * step, f64::from(y) * step, Level::Median);
    for y in 0..fine_steps(surface.ys.len()) {
        for x in 0..fine_steps(surface.xs.len()) {
            let corners = [(x, y), (x + 1, y), (x + 1, y + 1), (x, y + 1)];
            let crossings: Vec<At> = (0..4)
                .filter_map(|side| {
                    let (from, to) = (corners[side], corners[(side + 1) % 4]);
                    let (one, two) = (log(from.0, from.1)?, log(to.0, to.1)?);
                    let share = ((one > 0.0) != (two > 0.0)).then(|| one / (one - two))?;
                    let between = |a: u32, b: u32| {
                        step * (f64::from(a) + share * (f64::from(b) - f64::from(a)))
                    };
                    Some(panel.at(between(from.0, to.0), between(from.1, to.1)))
                })
                .collect();
            for pair in crossings.chunks_exact(2) {
                area.draw(&PathElement::new(pair.to_vec(), BLACK.stroke_width(16)))?;
            }
        }
    }
    Ok(())
}

/// Writes the ratio at each place, on a white background over the line; in brackets if its interval
/// includes 1.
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
        let half = text_width(&text, size) / 2 + 14;
        let height = if fits { 66 } else { 52 };
        let corners = [(at.0 - half, at.1 - height), (at.0 + half, at.1 + height)];
        area.draw(&Rectangle::new(corners, WHITE.mix(0.8).filled()))?;
        area.draw(&Text::new(text, at, text_style(size, HPos::Center, VPos::Center)))?;
    }
    Ok(())
}
