//! Lines, markers, intervals and filled bars in units of the sheet.

use super::style::{Look, Pattern, Shape};
use super::{Area, Drawn};
use plotters::element::DashedPathElement;
use plotters::prelude::{Circle, PathElement, Polygon, Rectangle};
use plotters::style::{BLACK, Color as _, RGBColor, WHITE};

/// A place on the sheet.
pub(super) type At = (i32, i32);

/// Fill of a marker or a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fill {
    Full,
    /// Errors above the bound, or a load that was not served in full.
    Hollow,
    /// Simulated: open, with a dot.
    Dotted,
}

/// Dash and gap of the theoretical lines.
const BOUND_DASHES: [(i32, i32); 4] = [(18, 22), (60, 26), (110, 40), (30, 60)];

#[expect(clippy::cast_possible_truncation, reason = "clamped to far beyond the drawing")]
pub(super) fn to_units(value: f64) -> i32 {
    value.round().clamp(-1e6, 1e6) as i32
}

pub(super) fn line(area: &Area<'_>, path: &[At], look: Look) -> Drawn {
    let style = look.colour.stroke_width(if look.simulated { 8 } else { 14 });
    dashed(area, path, look.dash, style)
}

/// Draws a theoretical line.
pub(super) fn bound(area: &Area<'_>, path: &[At], index: usize) -> Drawn {
    dashed(area, path, BOUND_DASHES[index % BOUND_DASHES.len()], BLACK.stroke_width(9))
}

pub(super) fn dashed(
    area: &Area<'_>,
    path: &[At],
    (dash, gap): (i32, i32),
    style: plotters::style::ShapeStyle,
) -> Drawn {
    if path.len() < 2 {
        return Ok(());
    }
    match dash {
        0 => area.draw(&PathElement::new(path.to_vec(), style)),
        dash => area.draw(&DashedPathElement::new(path.to_vec(), dash, gap, style)),
    }
}

/// Draws the interval of an estimate, if it has one. An end beyond the axis is an arrowhead.
pub(super) fn estimate(
    area: &Area<'_>,
    panel: &super::sheet::Panel<'_>,
    (x, half): (i32, i32),
    estimate: &crate::stats::Estimate,
    colour: RGBColor,
) -> Drawn {
    let (Some(low), Some(high)) = (estimate.low, estimate.high) else { return Ok(()) };
    let style = colour.stroke_width(9);
    area.draw(&PathElement::new([(x, panel.y_at(low)), (x, panel.y_at(high))], style))?;
    for (end, back) in [(low, -45), (high, 45)] {
        let (y, back) = (panel.y_at(end), if panel.y.holds(end) { 0 } else { back });
        area.draw(&PathElement::new([(x - half, y + back), (x, y), (x + half, y + back)], style))?;
    }
    Ok(())
}

pub(super) fn marker(area: &Area<'_>, (x, y): At, look: Look, fill: Fill) -> Drawn {
    let inside = match fill {
        Fill::Full => look.colour.filled(),
        Fill::Hollow | Fill::Dotted => WHITE.filled(),
    };
    let edge = look.colour.stroke_width(12);
    if look.shape == Shape::Circle {
        area.draw(&Circle::new((x, y), 34, inside))?;
        area.draw(&Circle::new((x, y), 34, edge))?;
    } else {
        let shape = outline(look.shape).iter().map(|(dx, dy)| (x + dx, y + dy)).collect::<Vec<_>>();
        area.draw(&Polygon::new(shape.clone(), inside))?;
        let closed: Vec<_> = shape.iter().chain(&shape[..2]).copied().collect();
        area.draw(&PathElement::new(closed, edge))?;
    }
    if fill == Fill::Dotted {
        area.draw(&Circle::new((x, y), 11, look.colour.filled()))?;
    }
    Ok(())
}

fn outline(shape: Shape) -> &'static [At] {
    match shape {
        Shape::Circle => &[],
        Shape::Square => &[(-30, -30), (30, -30), (30, 30), (-30, 30)],
        Shape::Up => &[(0, -41), (37, 28), (-37, 28)],
        Shape::Diamond => &[(0, -43), (43, 0), (0, 43), (-43, 0)],
        Shape::Down => &[(0, 41), (37, -28), (-37, -28)],
        Shape::Pentagon => &[(0, -38), (36, -12), (22, 31), (-22, 31), (-36, -12)],
        Shape::Plus => &[
            (-14, -38),
            (14, -38),
            (14, -14),
            (38, -14),
            (38, 14),
            (14, 14),
            (14, 38),
            (-14, 38),
            (-14, 14),
            (-38, 14),
            (-38, -14),
            (-14, -14),
        ],
    }
}

/// Draws a bar between two corners; light, with an edge in its colour, if `fill` is not full.
pub(super) fn bar(area: &Area<'_>, one: At, two: At, look: Look, fill: Fill) -> Drawn {
    let (left, right) = (one.0.min(two.0), one.0.max(two.0));
    let (top, bottom) = (one.1.min(two.1), one.1.max(two.1));
    let corners = [(left, top), (right, bottom)];
    let ink = match fill {
        Fill::Full => {
            area.draw(&Rectangle::new(corners, look.colour.filled()))?;
            WHITE
        }
        Fill::Hollow => {
            area.draw(&Rectangle::new(corners, WHITE.filled()))?;
            look.colour
        }
        Fill::Dotted => {
            area.draw(&Rectangle::new(corners, tint(look.colour).filled()))?;
            look.colour
        }
    };
    // A plain pattern would be invisible on a light bar, so the bar has dots.
    if look.pattern == Pattern::Plain && fill != Fill::Full {
        for at in dots((left, top), (right, bottom)) {
            area.draw(&Circle::new(at, 9, ink.filled()))?;
        }
    }
    for path in hatching(look.pattern, (left, top), (right, bottom)) {
        area.draw(&PathElement::new(path, ink.stroke_width(9)))?;
    }
    let edge = if fill == Fill::Full { BLACK.stroke_width(4) } else { look.colour.stroke_width(9) };
    area.draw(&Rectangle::new(corners, edge))
}

/// A quarter of the colour and three quarters of white.
fn tint(colour: RGBColor) -> RGBColor {
    let light = |part: u8| 191 + part / 4;
    RGBColor(light(colour.0), light(colour.1), light(colour.2))
}

const HATCH_STEP: i32 = 52;

/// Dots on every second place of a grid.
fn dots(from: At, to: At) -> Vec<At> {
    let inside = |from: i32, to: i32| strokes(from + 10, to - 10, 34);
    let row = |y: i32| inside(from.0, to.0).map(move |x| (x, y));
    inside(from.1, to.1).flat_map(row).filter(|(x, y)| (x / 34 + y / 34) % 2 == 0).collect()
}

/// The pieces of a path that lie within a rectangle (Liang and Barsky).
pub(super) fn clipped(path: &[At], from: At, to: At) -> Vec<Vec<At>> {
    let mut pieces: Vec<Vec<At>> = Vec::new();
    for pair in path.windows(2) {
        let [one, two] = [pair[0], pair[1]].map(|(x, y)| (f64::from(x), f64::from(y)));
        let (dx, dy) = (two.0 - one.0, two.1 - one.1);
        let (mut first, mut last) = (0.0_f64, 1.0_f64);
        for (step, room) in [
            (-dx, one.0 - f64::from(from.0)),
            (dx, f64::from(to.0) - one.0),
            (-dy, one.1 - f64::from(from.1)),
            (dy, f64::from(to.1) - one.1),
        ] {
            if step < 0.0 {
                first = first.max(room / step);
            } else if step > 0.0 {
                last = last.min(room / step);
            } else if room < 0.0 {
                last = -1.0;
            }
        }
        if first > last {
            continue;
        }
        let at = |share: f64| (to_units(one.0 + share * dx), to_units(one.1 + share * dy));
        match pieces.last_mut() {
            Some(piece) if piece.last() == Some(&at(first)) => piece.push(at(last)),
            Some(_) | None => pieces.push(vec![at(first), at(last)]),
        }
    }
    pieces
}

fn hatching(pattern: Pattern, from: At, to: At) -> Vec<[At; 2]> {
    let level = |step| strokes(from.1, to.1, step).map(|y| [(from.0, y), (to.0, y)]).collect();
    let upright = |step| strokes(from.0, to.0, step).map(|x| [(x, from.1), (x, to.1)]).collect();
    match pattern {
        Pattern::Plain => Vec::new(),
        Pattern::Rising => diagonals(from, to, true),
        Pattern::Falling => diagonals(from, to, false),
        Pattern::Crossed => {
            let mut both = diagonals(from, to, true);
            both.extend(diagonals(from, to, false));
            both
        }
        Pattern::Level => level(HATCH_STEP),
        Pattern::Upright => upright(HATCH_STEP),
        Pattern::Wide => level(2 * HATCH_STEP),
    }
}

fn strokes(from: i32, to: i32, step: i32) -> impl Iterator<Item = i32> {
    (from / step + 1..).map(move |index| index * step).take_while(move |at| *at < to)
}

/// The lines x + y = c, or x - y = c, inside the rectangle.
fn diagonals(from: At, to: At, rising: bool) -> Vec<[At; 2]> {
    let sign = if rising { 1 } else { -1 };
    let ends = [from.0 + sign * from.1, from.0 + sign * to.1, to.0 + sign * from.1];
    let ends = [ends[0], ends[1], ends[2], to.0 + sign * to.1];
    let least = ends.iter().copied().min().unwrap_or(0);
    let most = ends.iter().copied().max().unwrap_or(0);
    let mut paths = Vec::new();
    for c in strokes(least, most, HATCH_STEP) {
        // x = c - sign * y, with y in the rectangle.
        let (one, two) = (c - sign * from.1, c - sign * to.1);
        let (left, right) = (one.min(two).max(from.0), one.max(two).min(to.0));
        if left < right {
            paths.push([(left, sign * (c - left)), (right, sign * (c - right))]);
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_cut_where_it_leaves_the_panel() {
        let path = [(0, 5), (10, 5), (10, 25), (20, 25), (20, 5), (30, 5)];
        let pieces = clipped(&path, (5, 0), (25, 15));
        assert_eq!(pieces, [[(5, 5), (10, 5), (10, 15)], [(20, 15), (20, 5), (25, 5)]]);
        assert_eq!(clipped(&path, (0, 0), (30, 30)), [path.to_vec()]);
        assert!(clipped(&path, (40, 0), (50, 30)).is_empty());
    }

    #[test]
    fn a_plain_bar_on_white_has_dots_inside_it() {
        let all = dots((100, 200), (340, 900));
        assert!(all.len() > 50);
        assert!(all.iter().all(|(x, y)| (105..335).contains(x) && (205..895).contains(y)));
    }

    #[test]
    fn hatching_stays_inside_its_bar() {
        let (from, to) = ((100, 200), (340, 900));
        for pattern in [Pattern::Rising, Pattern::Falling, Pattern::Crossed, Pattern::Level] {
            let paths = hatching(pattern, from, to);
            assert!(paths.len() > 5, "{pattern:?}");
            for (x, y) in paths.into_iter().flatten() {
                assert!((from.0..=to.0).contains(&x) && (from.1..=to.1).contains(&y));
            }
        }
        assert!(hatching(Pattern::Rising, (10, 10), (10, 40)).is_empty());
    }
}
